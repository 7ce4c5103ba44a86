/* The functions in a program's symbol table. They name what has no DWARF, and are much quicker to search. */
#include <ctype.h>
#include <fcntl.h>
#include <gelf.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"
#include "values/resolve.h"

struct symbols {
    int fd;
    Elf *elf;
    struct symbol {
        const char *name;
        uint64_t address;
    } *symbol;
    size_t count;
};

static void table_read(struct symbols *s, Elf_Scn *section, const GElf_Shdr *header, uint64_t base)
{
    Elf_Data *data = elf_getdata(section, NULL);
    GElf_Sym symbol;
    for (int i = 0; data && gelf_getsym(data, i, &symbol); i++) {
        const char *name = elf_strptr(s->elf, header->sh_link, symbol.st_name);
        if (name && symbol.st_value && GELF_ST_TYPE(symbol.st_info) == STT_FUNC)
            *ARRAY_ADD(s->symbol, s->count) = (struct symbol){name, base + symbol.st_value};
    }
}

static const struct symbols *symbols_of(struct program *p)
{
    if (p->symbols)
        return p->symbols;

    struct symbols *s = p->symbols = xcalloc(1, sizeof *s);
    GElf_Shdr header;
    elf_version(EV_CURRENT);
    s->fd = p->files ? open(p->file->file, O_RDONLY | O_CLOEXEC) : -1;
    s->elf = s->fd >= 0 ? elf_begin(s->fd, ELF_C_READ_MMAP, NULL) : NULL;
    for (Elf_Scn *section = NULL; s->elf && (section = elf_nextscn(s->elf, section)) != NULL;) {
        if (gelf_getshdr(section, &header) && header.sh_type == SHT_SYMTAB)
            table_read(s, section, &header, p->file->base);
    }
    return s;
}

void symbols_free(struct symbols *s)
{
    if (!s)
        return;
    elf_end(s->elf);
    if (s->fd >= 0)
        close(s->fd);
    free(s->symbol);
    free(s);
}

/* A name follows its length, as in "4Node4vote". Rust's older mangling makes one name of a type with its path and its
 * arguments, as in "12Log$LT$T$GT$" and "_$LT$impl$u20$kv..Log$LT$T$GT$$GT$". */
static bool is_whole_name(const char *mangled, const char *at, size_t length)
{
    const char *digits = at;
    while (digits > mangled && isdigit((unsigned char)digits[-1]))
        digits--;
    for (const char *first = digits; first < at; first++) {
        if (strtoul(first, NULL, 10) == length)
            return true;
    }
    const bool begins_name = digits < at || (at > mangled && (at[-1] == '.' || at[-1] == '$'));
    return begins_name && (at[length] == '$' || at[length] == '.');
}

bool symbol_has_path(const char *mangled, const char *path, size_t length)
{
    const char *at = mangled;
    for (const char *end = path + length; path < end; path += strspn(path, ":")) {
        const size_t name = strcspn(path, ":<");
        while (name && (at = memmem(at, strlen(at), path, name)) != NULL && !is_whole_name(mangled, at, name))
            at++;
        if (!at)
            return false;

        at += name;
        path += name;
        for (int depth = 0; *path && (depth || *path == '<'); path++)
            depth += (*path == '<') - (*path == '>');
    }
    return true;
}

bool symbols_have_path(struct program *p, const char *path)
{
    const struct symbols *s = symbols_of(p);
    for (size_t i = 0; i < s->count; i++) {
        if (!strcmp(s->symbol[i].name, path) || symbol_has_path(s->symbol[i].name, path, strlen(path)))
            return true;
    }
    return false;
}

void symbols_resolve(struct program *p, const char *part, struct sites *out)
{
    const struct symbols *s = symbols_of(p);
    for (size_t i = 0; i < s->count; i++) {
        if (strstr(s->symbol[i].name, part) && !sites_have(out, s->symbol[i].address))
            site_add(out, s->symbol[i].address)->is_opaque = true;
    }
}

/* The older mangling ends with the name and a hash. The newer one has the name at its end, or before the type
 * arguments or the crate that made the instance. */
static bool has_rust_name(const char *mangled, const char *name)
{
    const size_t length = strlen(name);
    const bool is_older = mangled[1] == 'Z';
    for (const char *at = mangled; (at = strstr(at, name)) != NULL; at++) {
        const char *rest = at + length;
        const bool is_last = is_older ? text_starts(rest, "17h") : !isdigit((unsigned char)*rest);
        if (is_last && isdigit((unsigned char)at[-1]) && is_whole_name(mangled, at, length))
            return true;
    }
    return false;
}

void symbols_resolve_rust(struct program *p, const char *const *names, const char *const *skipped, struct sites *out)
{
    const struct symbols *s = symbols_of(p);
    for (const struct symbol *f = s->symbol; f < s->symbol + s->count; f++) {
        const char *const *name = names;
        if (!text_starts(f->name, "_ZN") && !text_starts(f->name, "_RNv") && !text_starts(f->name, "_RINv"))
            continue;
        while (*name && !has_rust_name(f->name, *name))
            name++;
        if (*name && !text_mentions_any(f->name, skipped) && !sites_have(out, f->address))
            site_add(out, f->address)->is_opaque = true;
    }
}

const char *symbol_at(struct program *p, uint64_t address)
{
    const struct symbols *s = symbols_of(p);
    for (size_t i = 0; i < s->count; i++) {
        if (s->symbol[i].address == address)
            return s->symbol[i].name;
    }
    return NULL;
}
