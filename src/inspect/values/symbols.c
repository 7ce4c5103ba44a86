/* The functions in a program's symbol table. They name what has no DWARF, and are much quicker to search. */
#include <ctype.h>
#include <fcntl.h>
#include <gelf.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "program/rust.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"
#include "values/resolve.h"

#define RUST_NAME_MOST 1024

/* The full table of a file, or else the dynamic one. */
struct symbol_table {
    bool is_open;
    int fd;
    Elf *elf;
    Elf_Data *symbols, *names; /* NULL: the file has neither */
    uint64_t *key;             /* of each symbol's name without its version; listed at the first search by name */
};

struct symbols {
    struct symbol_table *table; /* for each file */
    size_t tables;
    bool is_listed;
    struct symbol {
        const char *name;
        uint64_t address;
    } *symbol; /* the functions of the program itself */
    size_t count;
};

static void table_open(struct symbol_table *t, const char *path)
{
    GElf_Shdr header;
    elf_version(EV_CURRENT);
    t->is_open = true;
    t->fd = open(path, O_RDONLY | O_CLOEXEC);
    t->elf = t->fd >= 0 ? elf_begin(t->fd, ELF_C_READ_MMAP, NULL) : NULL;
    for (Elf_Scn *section = NULL; t->elf && (section = elf_nextscn(t->elf, section)) != NULL;) {
        if (!gelf_getshdr(section, &header))
            continue;
        const bool is_better = header.sh_type == SHT_SYMTAB || (header.sh_type == SHT_DYNSYM && !t->symbols);
        Elf_Data *names = is_better ? elf_getdata(elf_getscn(t->elf, header.sh_link), NULL) : NULL;
        const bool has_names = names && names->d_buf && names->d_size;
        if (has_names && !((const char *)names->d_buf)[names->d_size - 1]) {
            t->symbols = elf_getdata(section, NULL);
            t->names = names;
        }
    }
}

static struct symbol_table *table_of(struct program *p, size_t file)
{
    if (!p->symbols) {
        p->symbols = xcalloc(1, sizeof *p->symbols);
        p->symbols->table = xcalloc(p->files + 1, sizeof *p->symbols->table);
        p->symbols->tables = p->files;
    }
    struct symbol_table *t = &p->symbols->table[file];
    if (file < p->files && !t->is_open)
        table_open(t, p->file[file].file);
    return t;
}

/* Returns the name of the next symbol that the file defines; NULL after the last. */
static const char *symbol_next(const struct symbol_table *t, int *index, GElf_Sym *symbol)
{
    while (t->symbols && gelf_getsym(t->symbols, (*index)++, symbol)) {
        if (symbol->st_value && symbol->st_shndx != SHN_UNDEF && symbol->st_name < t->names->d_size)
            return (const char *)t->names->d_buf + symbol->st_name;
    }
    return NULL;
}

/* Most files lack a name, and one search of their strings shows that. */
static bool table_mentions(const struct symbol_table *t, const char *name, size_t length)
{
    return t->names && memmem(t->names->d_buf, t->names->d_size, name, length);
}

static const struct symbols *symbols_of(struct program *p)
{
    const struct symbol_table *t = table_of(p, 0);
    struct symbols *s = p->symbols;
    const char *name;
    GElf_Sym symbol;
    for (int i = 0; !s->is_listed && (name = symbol_next(t, &i, &symbol)) != NULL;) {
        if (GELF_ST_TYPE(symbol.st_info) == STT_FUNC)
            *ARRAY_ADD(s->symbol, s->count) = (struct symbol){name, p->file->base + symbol.st_value};
    }
    s->is_listed = true;
    return s;
}

void symbols_free(struct symbols *s)
{
    if (!s)
        return;
    for (struct symbol_table *t = s->table; t < s->table + s->tables; t++) {
        free(t->key);
        elf_end(t->elf);
        if (t->is_open && t->fd >= 0)
            close(t->fd);
    }
    free(s->table);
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

static bool is_whole_word(const char *text, const char *at, size_t length)
{
    return (at == text || !text_is_in_word(at[-1])) && !text_is_in_word(at[length]);
}

static bool has_path(const char *text, const char *path, size_t length,
                     bool (*is_whole)(const char *text, const char *at, size_t length))
{
    const char *at = text;
    for (const char *end = path + length; path < end; path += strspn(path, ":")) {
        const size_t name = strcspn(path, ":<");
        while (name && (at = memmem(at, strlen(at), path, name)) != NULL && !is_whole(text, at, name))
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

/* A v0 symbol of Rust also has the names of its type arguments: Link<Node>::send is no Node::send. */
bool symbol_has_path(const char *mangled, const char *path, size_t length)
{
    char name[RUST_NAME_MOST];
    if (text_starts(mangled, "_R") && rust_name(mangled, name, sizeof name))
        return has_path(name, path, length, is_whole_word);
    return has_path(mangled, path, length, is_whole_name);
}

static bool table_has_path(const struct symbol_table *t, const char *path)
{
    const char *name;
    GElf_Sym symbol;
    if (!table_mentions(t, path, strcspn(path, ":<")))
        return false;
    for (int i = 0; (name = symbol_next(t, &i, &symbol)) != NULL;) {
        if (!strcmp(name, path) || has_path(name, path, strlen(path), is_whole_name))
            return true;
    }
    return false;
}

const struct tracer_object *symbols_file_of(struct program *p, const char *path)
{
    for (size_t i = 0; i < p->files; i++) {
        if (!program_file_is_system(&p->file[i]) && table_has_path(table_of(p, i), path))
            return &p->file[i];
    }
    return NULL;
}

/* Returns the number of keys. Each process of a test suite asks for the same 36 functions of libc. */
static size_t keys_list(struct symbol_table *t)
{
    const size_t count = t->symbols ? t->symbols->d_size / gelf_fsize(t->elf, ELF_T_SYM, 1, EV_CURRENT) : 0;
    const char *name;
    GElf_Sym symbol;
    if (t->key)
        return count;
    t->key = xcalloc(count + 1, sizeof *t->key);
    for (int next = 0; (name = symbol_next(t, &next, &symbol)) != NULL;)
        t->key[next - 1] = map_key(name, strcspn(name, "@"));
    return count;
}

static void function_sites_add(struct program *p, size_t file, const char *wanted, struct sites *out)
{
    struct symbol_table *t = table_of(p, file);
    const uint64_t key = map_key(wanted, strlen(wanted));
    for (size_t i = 0, count = keys_list(t); i < count; i++) {
        GElf_Sym symbol;
        if (t->key[i] != key || !gelf_getsym(t->symbols, (int)i, &symbol))
            continue;
        const uint64_t address = p->file[file].base + symbol.st_value;
        if (GELF_ST_TYPE(symbol.st_info) == STT_FUNC && !sites_have(out, address))
            site_add(out, address)->is_opaque = true;
    }
}

/* Source: the System V ABI for x86-64, 3.2.3. */
static void arguments_add(struct program *p, struct site *site, const char *signature)
{
    static const uint8_t registers[] = {RDI, RSI, RDX, RCX};
    site->is_opaque = false;
    site->can_return = true;
    site->base_offset = sizeof(uint64_t);
    for (size_t i = 0; i < sizeof registers && signature; i++, signature = strchr(signature, ',')) {
        signature += 1 + strspn(signature + 1, " ");
        struct type *pointer = type_pointer_to(&p->types, &type_opaque);
        struct variable *v = site_variable_add(site, signature, expr_name_length(signature), pointer);
        v->piece[v->pieces++] = (struct variable_piece){registers[i], sizeof(uint64_t), 0};
    }
}

void symbols_resolve_function(struct program *p, const char *name, const char *signature, struct sites *out)
{
    const struct tracer_object *file = symbols_file_of(p, name);
    const size_t before = out->count;
    if (file)
        function_sites_add(p, (size_t)(file - p->file), name, out);
    for (size_t i = before; i < out->count; i++)
        arguments_add(p, &out->site[i], signature);
}

void symbols_resolve_libc(struct program *p, const char *name, struct sites *out)
{
    bool is_static = true;
    for (size_t i = 1; i < p->files; i++) {
        if (!program_file_is_system(&p->file[i]) || strstr(p->file[i].path, "drd_loader"))
            continue;
        is_static = false;
        function_sites_add(p, i, name, out);
    }
    if (is_static)
        function_sites_add(p, 0, name, out);
}

void symbols_resolve(struct program *p, const char *part, struct sites *out)
{
    const struct symbols *s = symbols_of(p);
    for (size_t i = 0; i < s->count; i++) {
        if (strstr(s->symbol[i].name, part) && !sites_have(out, s->symbol[i].address))
            site_add(out, s->symbol[i].address)->is_opaque = true;
    }
}

void symbols_resolve_rust(struct program *p, const char *const *names, const char *const *skipped, struct sites *out)
{
    const struct symbols *s = symbols_of(p);
    for (const struct symbol *f = s->symbol; f < s->symbol + s->count; f++) {
        char name[RUST_NAME_MOST];
        if (!text_has_any(f->name, names) || !rust_name(f->name, name, sizeof name))
            continue;

        const char *colon = strrchr(name, ':');
        if (colon && text_is_any(colon + 1, names) && !text_has_any(name, skipped) && !sites_have(out, f->address))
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
