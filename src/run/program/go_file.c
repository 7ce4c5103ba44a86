/* Opens the ELF file of a Go program, and finds its function table and its runtime.moduledata. The resident engine uses
 * this too, and has no libelf. */
#include <elf.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "program/go.h"
#include "util/alloc.h"

#define TREES_CHECKED 32 /* functions whose inlined calls must make sense */

struct section {
    const char *name;
    uint64_t address, size; /* without the bias */
    uint8_t *bytes;         /* NULL if the file does not hold them */
    uint32_t type;
    bool is_code;
};

struct go_file {
    uint8_t *bytes; /* a private mapping */
    size_t size;
    struct section *section; /* those that are loaded */
    size_t sections;
};

/* ---- sections ---- */

/* NULL if the file does not have these bytes. */
static uint8_t *file_part(const struct go_file *f, uint64_t offset, uint64_t size)
{
    return offset <= f->size && size <= f->size - offset ? f->bytes + offset : NULL;
}

static void sections_read(struct go_file *f)
{
    const Elf64_Ehdr *file = (const Elf64_Ehdr *)file_part(f, 0, sizeof *file);
    if (!file || memcmp(file->e_ident, ELFMAG, SELFMAG) != 0 || file->e_ident[EI_CLASS] != ELFCLASS64)
        return;
    Elf64_Shdr h;
    const uint8_t *headers = file_part(f, file->e_shoff, file->e_shnum * sizeof h);
    if (!headers || file->e_shstrndx >= file->e_shnum)
        return;

    memcpy(&h, headers + file->e_shstrndx * sizeof h, sizeof h);
    const uint64_t names_size = h.sh_size;
    const char *names = (const char *)file_part(f, h.sh_offset, names_size);
    for (size_t i = 1; names && i < file->e_shnum; i++) {
        memcpy(&h, headers + i * sizeof h, sizeof h);
        const bool has_name = h.sh_name < names_size && memchr(names + h.sh_name, 0, names_size - h.sh_name);
        if (!has_name || !(h.sh_flags & SHF_ALLOC))
            continue;

        uint8_t *bytes = h.sh_type == SHT_NOBITS ? NULL : file_part(f, h.sh_offset, h.sh_size);
        *ARRAY_ADD(f->section, f->sections) = (struct section){.name = names + h.sh_name,
                                                               .address = h.sh_addr,
                                                               .size = h.sh_size,
                                                               .bytes = bytes,
                                                               .type = h.sh_type,
                                                               .is_code = h.sh_flags & SHF_EXECINSTR};
    }
}

static const struct section *section_named(const struct go_file *f, const char *name)
{
    for (size_t i = 0; i < f->sections; i++)
        if (!strcmp(f->section[i].name, name))
            return &f->section[i];
    return NULL;
}

static bool section_holds(const struct section *s, uint64_t address, size_t size)
{
    return s && s->bytes && address - s->address < s->size && size <= s->size - (address - s->address);
}

static const struct section *section_at(const struct go_file *f, uint64_t address, size_t size)
{
    for (size_t i = 0; i < f->sections; i++)
        if (section_holds(&f->section[i], address, size))
            return &f->section[i];
    return NULL;
}

const uint8_t *go_bytes(const struct go_program *g, uint64_t address, size_t size)
{
    const struct section *s = section_at(g->file, address - g->bias, size);
    return s ? s->bytes + (address - g->bias - s->address) : NULL;
}

uint64_t go_pointer(const struct go_program *g, uint64_t address)
{
    uint64_t word = 0;
    const uint8_t *bytes = go_bytes(g, address, sizeof word);
    if (bytes)
        memcpy(&word, bytes, sizeof word);
    return word ? word + g->bias : 0;
}

struct go_range go_data_from(const struct go_program *g, uint64_t address)
{
    const struct section *s = section_at(g->file, address - g->bias, 1);
    return (struct go_range){address, s && !s->is_code ? s->size - (address - g->bias - s->address) : 0};
}

/* Some linkers leave the pointers of a position-independent program zero. They are filled in the private mapping. */
static void relocate(const struct go_file *f, const struct section *table)
{
    const struct section *s = NULL;
    for (uint64_t at = 0; table->size - at >= sizeof(Elf64_Rela); at += sizeof(Elf64_Rela)) {
        Elf64_Rela r;
        memcpy(&r, table->bytes + at, sizeof r);
        if (r.r_info != R_X86_64_RELATIVE && r.r_info != R_AARCH64_RELATIVE)
            continue;
        if (!section_holds(s, r.r_offset, sizeof r.r_addend))
            s = section_at(f, r.r_offset, sizeof r.r_addend);

        uint8_t *pointer = s ? s->bytes + (r.r_offset - s->address) : NULL;
        if (pointer && memcmp(pointer, &r.r_addend, sizeof r.r_addend) != 0)
            memcpy(pointer, &r.r_addend, sizeof r.r_addend);
    }
}

/* ---- the table and the module ---- */

/* The module begins with the address of the table. The address of the names follows, since Go 1.16. */
static uint64_t module_find(const struct go_program *g, uint64_t table)
{
    const struct section *s = section_named(g->file, ".go.module"); /* since Go 1.26 */
    if (!s)
        s = section_named(g->file, ".noptrdata");
    if (!s || !s->bytes)
        return 0;

    const uint64_t head[2] = {table, table + g->table.names};
    size_t length = g->table.version == PCLNTAB_1_13 ? sizeof *head : sizeof head;
    const uint8_t *found = memmem(s->bytes, s->size, head, length);
    return found ? g->bias + s->address + (uint64_t)(found - s->bytes) : 0;
}

/* An external linker may put the table among other data. The table is aligned. */
static bool table_find_in(struct go_program *g, const struct section *s)
{
    for (uint64_t at = 0; s && s->bytes && at < s->size; at += 32) {
        if (s->bytes[at] < 0xf0 || !pclntab_open(&g->table, s->bytes + at, s->size - at))
            continue;
        g->module = module_find(g, s->address + at);
        if (g->module)
            return true;
    }
    return false;
}

static bool table_find(struct go_program *g)
{
    static const char *const names[] = {".gopclntab", ".data.rel.ro.gopclntab", ".data.rel.ro"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (table_find_in(g, section_named(g->file, names[i])))
            return true;
    return false;
}

/* Since Go 1.26 only the module has the address of the code: minpc and maxpc, as far apart as the table says. */
static bool text_find(struct go_program *g)
{
    struct pclntab *t = &g->table;
    if (t->text || t->version < PCLNTAB_1_18) {
        t->text += g->bias;
        return true;
    }

    struct pclntab_function first, last;
    if (!pclntab_function_at(t, 0, &first) || !pclntab_function_at(t, t->functions - 1, &last))
        return false;
    for (uint64_t i = 0; i < GO_MODULE_WORDS; i++) {
        uint64_t low = go_pointer(g, g->module + 8 * i);
        if (low && go_pointer(g, g->module + 8 * i + 8) - low == last.end - first.entry) {
            t->text = low - first.entry;
            return true;
        }
    }
    return false;
}

/* The first record of a tree names a function, and a call in the code of `f`. */
static bool tree_is_valid(const struct go_program *g, const struct pclntab_function *f, uint64_t tree)
{
    const uint8_t *record = go_bytes(g, tree, PCLNTAB_CALL);
    if (!record)
        return false;

    uint64_t caller;
    const char *name = pclntab_called(&g->table, f, record, &caller);
    const char *first_name = (const char *)g->table.bytes + g->table.names;
    bool is_whole_name = *name && (name == first_name || (name > first_name && !name[-1]));
    return is_whole_name && caller < f->end && !pclntab_call(&g->table, f, caller, tree);
}

static bool trees_are_at(const struct go_program *g, uint64_t trees)
{
    unsigned checked = 0;
    struct pclntab_function f;
    for (uint64_t i = 0; checked < TREES_CHECKED && pclntab_function_at(&g->table, i, &f); i++) {
        uint64_t tree = pclntab_tree(&g->table, &f, trees);
        if (tree && !tree_is_valid(g, &f, tree))
            return false;
        checked += tree != 0;
    }
    return checked > 0;
}

/* moduledata.gofunc has moved between versions with the same table format. Without it, inlined calls are not shown. */
static uint64_t trees_find(const struct go_program *g)
{
    if (g->table.version < PCLNTAB_1_18)
        return g->bias;
    for (uint64_t i = 0; i < GO_MODULE_WORDS; i++) {
        uint64_t candidate = go_pointer(g, g->module + 8 * i);
        if (go_data_from(g, candidate).size && trees_are_at(g, candidate))
            return candidate;
    }
    return 0;
}

/* ---- the program ---- */

static struct go_range range_of(const struct go_program *g, const char *name)
{
    const struct section *s = section_named(g->file, name);
    return s ? (struct go_range){g->bias + s->address, s->size} : (struct go_range){0};
}

static void root_read(struct go_program *g)
{
    static const char home[] = "runtime/proc.go";
    struct pclntab_function f;
    unsigned line;
    const char *file =
        pclntab_lookup(&g->table, "runtime.main", &f) ? pclntab_line(&g->table, &f, f.entry, &line) : NULL;
    const size_t length = file ? strlen(file) - strlen(home) : SIZE_MAX;
    if (length < sizeof g->root && !strcmp(file + length, home))
        memcpy(g->root, file, length);
}

/* Since Go 1.18 the section holds the text that `go version -m` prints. */
static void main_module_read(struct go_program *g, const struct section *info)
{
    static const char label[] = "\nmod\t";
    const uint8_t *line = info->bytes ? memmem(info->bytes, info->size, label, strlen(label)) : NULL;
    const uint8_t *name = line ? line + strlen(label) : NULL;
    const uint8_t *end = name ? memchr(name, '\t', info->size - (size_t)(name - info->bytes)) : NULL;
    if (end && (size_t)(end - name) < sizeof g->main_module)
        memcpy(g->main_module, name, (size_t)(end - name));
}

static bool program_read(struct go_program *g)
{
    struct go_file *f = g->file;
    sections_read(f);
    const struct section *info = section_named(f, ".go.buildinfo");
    if (!info)
        return false;

    for (size_t i = 0; i < f->sections; i++)
        if (f->section[i].type == SHT_RELA && f->section[i].bytes)
            relocate(f, &f->section[i]);
    if (!table_find(g) || !text_find(g))
        return false;

    g->trees = trees_find(g);
    root_read(g);
    main_module_read(g, info);
    g->variables[0] = range_of(g, ".data");
    g->variables[1] = range_of(g, ".bss");
    return true;
}

struct go_program *go_open(const char *path, uint64_t bias)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return NULL;

    struct go_program *g = xcalloc(1, sizeof *g);
    g->bias = bias;
    g->file = xcalloc(1, sizeof *g->file);
    const off_t size = lseek(fd, 0, SEEK_END);
    void *bytes = size > 0 ? mmap(NULL, (size_t)size, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    close(fd);
    if (bytes != MAP_FAILED)
        *g->file = (struct go_file){bytes, .size = (size_t)size};
    if (g->file->bytes && program_read(g))
        return g;
    go_close(g);
    return NULL;
}

void go_close(struct go_program *g)
{
    if (!g)
        return;
    if (g->file->bytes)
        munmap(g->file->bytes, g->file->size);
    free(g->file->section);
    free(g->file);
    free(g);
}
