#include "changes/line_table.h"

#include <dwarf.h>
#include <gelf.h>
#include <stdlib.h>

#include "program/cxx.h"
#include "program/hold_lines.h"
#include "program/owner.h"
#include "program/scopes.h"
#include "program/unit_lines.h"
#include "syntax/go_functions.h"
#include "syntax/scan.h"
#include "trace/instruction.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "values/resolve.h"

#define DEPTH_MOST 64 /* namespaces and types in each other; a damaged file could go round in circles */
#define NAME_SIZE 256

struct reading {
    const struct run_files *run;
    const char *object;
    const struct go_program *go; /* NULL while DWARF is read */
    const char *directory;       /* of the DWARF unit */
    struct line_table table;
    struct map by_name;    /* a file_table, or `unchanged` */
    struct map by_pointer; /* the same by the address of the name, within one unit */
};

static struct file_table unchanged;

static struct file_table *table_add(struct reading *r, struct tracked_file *f)
{
    for (size_t i = 0; i < r->table.files; i++) {
        if (r->table.file[i]->file == f)
            return r->table.file[i];
    }
    struct file_table *t = *ARRAY_ADD(r->table.file, r->table.files) = xcalloc(1, sizeof *t);
    t->file = f;
    return t;
}

static struct file_table *name_resolve(struct reading *r, const char *name)
{
    char path[PATH_MAX];
    const bool joins = *name != '/' && r->directory && *r->directory == '/';
    snprintf(path, sizeof path, "%s%s%s", joins ? r->directory : "", joins ? "/" : "", name);
    struct file_table *t = map_get(&r->by_name, map_text_key(path));
    if (t)
        return t;

    /* A dependency may be in the repository, as Go's folder vendor is. */
    const enum code_owner owner = r->go ? program_owner(r->go, name, NULL) : unit_owner(r->directory, name, NULL);
    const bool may_be_tracked = !owner_is_library(owner) || run_files_has_object(r->run, path);
    struct tracked_file *f = may_be_tracked ? run_files_find_changed(r->run, r->object, path) : NULL;
    t = f ? table_add(r, f) : &unchanged;
    map_put(&r->by_name, map_text_key(path), t);
    return t;
}

/* NULL if the file has not changed. Accepts NULL. */
static struct file_table *table_find(struct reading *r, const char *name)
{
    struct file_table *t = name ? map_get(&r->by_pointer, (uintptr_t)name) : &unchanged;
    if (!t)
        map_put(&r->by_pointer, (uintptr_t)name, t = name_resolve(r, name));
    return t == &unchanged ? NULL : t;
}

static void row_add(void *reading, const struct unit_line *at)
{
    struct file_table *t = table_find(reading, at->path);
    if (t && at->line)
        *ARRAY_ADD(t->row, t->rows) = (struct line_address){at->line, at->is_statement, at->address};
}

/* ---- Go ---- */

/* "(*raft).step", from the text between "func" and the name. */
static char *go_name_make(const char *line, const struct go_definition *d)
{
    const char *end = d->is_method ? memrchr(line, ')', (size_t)(d->name - line)) : NULL;
    if (!end)
        return xstrndup(d->name, d->length);

    const char *type = syntax_word_before(line, memchr(line, '[', (size_t)(end - line)) ?: end);
    const bool is_pointer = memchr(line, '*', (size_t)(end - line));
    return xasprintf(is_pointer ? "(*%.*s).%.*s" : "%.*s.%.*s", (int)syntax_word_length(type), type, (int)d->length,
                     d->name);
}

/* Go's table lacks the first line of a function that is inlined everywhere, so the text gives the functions. */
static void go_functions_add(struct file_table *t)
{
    char *code = syntax_blank_prose(SYNTAX_GO, xstrdup(t->file->text));
    const char *start = code;
    unsigned line = 1;
    for (struct go_definition d = {0}; go_definition_next(code, &d);) {
        if (d.is_closure)
            continue;
        for (const char *end; (end = strchr(start, '\n')) && end < d.name; line++)
            start = end + 1;
        *ARRAY_ADD(t->function, t->functions) = (struct declaration){line, .name = go_name_make(start, &d)};
    }
    free(code);
}

/* Go's table marks no statements. A stretch that only prepares registers may run although its line does not. */
static void go_row_add(struct reading *r, const struct pclntab_lines *l)
{
    const size_t size = l->end - l->start;
    const uint8_t *code = table_find(r, l->file) ? go_bytes(r->go, l->start, size + INSTRUCTION_MOST) : NULL;
    const struct go_stretch s = code ? go_stretch_read(code, size) : (struct go_stretch){0};
    row_add(r, &(struct unit_line){l->start + s.begin, l->end, l->file, l->line, !s.is_shuffle});

    /* A loop is entered at its condition, in the middle of a stretch. */
    struct instruction i;
    for (size_t at = 0; code && at < size && (i = instruction_read(code + at)).length; at += i.length) {
        if (i.flow == FLOW_BRANCH)
            row_add(r, &(struct unit_line){l->start + at, l->end, l->file, l->line, true});
    }
}

static void go_read(struct reading *r)
{
    const struct pclntab *table = &r->go->table;
    struct pclntab_function f;
    for (uint64_t i = 0; pclntab_function_at(table, i, &f); i++) {
        for (struct pclntab_lines l = pclntab_lines(table, &f); pclntab_lines_next(table, &l);)
            go_row_add(r, &l);
    }
    for (size_t i = 0; i < r->table.files; i++)
        go_functions_add(r->table.file[i]);
    r->table.has_lines = true;
}

/* ---- C, C++ and Rust ---- */

static void function_add(struct reading *r, Dwarf_Die *unit, Dwarf_Die *die)
{
    const char *name = dwarf_diename(die);
    const bool is_written = name && *name != '{' && !dwarf_hasattr_integrate(die, DW_AT_artificial);
    int line;
    if (!is_written || dwarf_hasattr(die, DW_AT_declaration) || dwarf_decl_line(die, &line))
        return;
    struct file_table *t = table_find(r, scopes_declaration_file(die));
    if (!t)
        return;

    char whole[NAME_SIZE];
    Dwarf_Attribute attribute;
    const char *symbol = dwarf_formstring(dwarf_attr_integrate(die, DW_AT_linkage_name, &attribute));
    const bool is_cxx = symbol && dwarf_srclang(unit) != DW_LANG_Rust && cxx_name(symbol, whole, sizeof whole);
    const bool is_template = is_cxx ? cxx_is_template(symbol) : !symbol && text_ends(name, ">");
    name = is_cxx ? whole : scopes_name(unit, die, whole, sizeof whole);
    Dwarf_Addr low;
    Dwarf_Addr high;
    const uint64_t size = dwarf_lowpc(die, &low) || dwarf_highpc(die, &high) ? 0 : high - low;
    *ARRAY_ADD(t->function, t->functions) = (struct declaration){(unsigned)line, size, xstrdup(name), is_template};
}

static void functions_add(struct reading *r, Dwarf_Die *unit, Dwarf_Die *parent, unsigned depth)
{
    Dwarf_Die die;
    if (depth > DEPTH_MOST || dwarf_child(parent, &die))
        return;
    do {
        if (dwarf_tag(&die) == DW_TAG_subprogram)
            function_add(r, unit, &die);
        else
            functions_add(r, unit, &die, depth + 1);
    } while (!dwarf_siblingof(&die, &die));
}

static bool unit_has_changes(struct reading *r, Dwarf_Die *unit)
{
    Dwarf_Files *files;
    size_t count;
    if (dwarf_srclang(unit) == DW_LANG_Go || unit_owner(r->directory, dwarf_diename(unit), NULL) == CODE_RUNTIME ||
        dwarf_getsrcfiles(unit, &files, &count))
        return false;

    r->table.has_lines = true;
    for (size_t i = 0; i < count; i++) {
        if (table_find(r, dwarf_filesrc(files, i, NULL, NULL)))
            return true;
    }
    return false;
}

static uint64_t text_start(Elf *elf)
{
    GElf_Shdr header;
    for (Elf_Scn *s = NULL; elf && (s = elf_nextscn(elf, s));) {
        if (gelf_getshdr(s, &header) && header.sh_flags & SHF_EXECINSTR)
            return header.sh_addr;
    }
    return 0;
}

static void dwarf_read(struct reading *r, const struct debug_object *o)
{
    const struct unit_lines lines = {text_start(o->code), true, row_add, r};
    Dwarf_Die unit;
    Dwarf_Die body;
    for (Dwarf_CU *at = NULL; !dwarf_get_units(o->dwarf, at, &at, NULL, NULL, &unit, NULL);) {
        r->directory = scopes_directory(&unit);
        map_fini(&r->by_pointer);
        if (!unit_has_changes(r, &unit) || !scopes_body(&unit, &body))
            continue;
        unit_lines_visit(&unit, &lines);
        functions_add(r, &unit, &body, 0);
    }
}

/* ---- all ---- */

static int row_order(const void *a, const void *b)
{
    const struct line_address *x = a;
    const struct line_address *y = b;
    if (x->line != y->line)
        return x->line < y->line ? -1 : 1;
    if (x->is_statement != y->is_statement)
        return x->is_statement ? -1 : 1;
    return NUMBER_ORDER(x->address, y->address);
}

/* A macro such as TEST defines several functions in one line. The largest is most likely the one with the body. */
static int function_order(const void *a, const void *b)
{
    const struct declaration *x = a;
    const struct declaration *y = b;
    if (x->line != y->line)
        return x->line < y->line ? -1 : 1;
    return x->size != y->size ? NUMBER_ORDER(x->size, y->size) : strcmp(x->name, y->name);
}

static bool is_in_template(const struct file_table *t, unsigned line)
{
    const size_t before = COUNT_BEFORE(at, t->functions, t->function[at].line <= line);
    return before && t->function[before - 1].is_template;
}

/* The compiler may move a part of a statement before its condition, so a part proves nothing. But when GCC 12 optimizes
 * a template, it marks none of its statements. And in Go, a line such as `continue` has nothing but such a part. */
static void table_settle(struct file_table *t)
{
    if (t->rows)
        qsort(t->row, t->rows, sizeof *t->row, row_order);
    if (t->functions)
        qsort(t->function, t->functions, sizeof *t->function, function_order);

    const bool is_go = syntax_language_of(t->file->path) == SYNTAX_GO;
    size_t kept = 0;
    for (const struct line_address *row = t->row; row < t->row + t->rows; row++) {
        const struct line_address *last = kept && t->row[kept - 1].line == row->line ? &t->row[kept - 1] : NULL;
        const bool is_needless = last && (last->is_statement != row->is_statement || last->address == row->address);
        if (!is_needless && (row->is_statement || is_go || is_in_template(t, row->line)))
            t->row[kept++] = *row;
    }
    t->rows = kept;
}

struct line_table line_table_read(const struct run_files *run, const struct tracer_object *object)
{
    const struct tracer_object unmoved = {object->path, object->file, 0, object->id};
    struct program *p = program_open(&unmoved, 1);
    struct reading r = {run, object->path, .go = p->go};
    if (r.go)
        go_read(&r);
    r.go = NULL;
    if (!p->go || program_has_package(p->go, "runtime/cgo"))
        program_read_dwarf(p);
    if (p->objects)
        dwarf_read(&r, p->object);
    program_close(p);
    map_fini(&r.by_name);
    map_fini(&r.by_pointer);

    for (size_t i = 0; i < r.table.files; i++)
        table_settle(r.table.file[i]);
    return r.table;
}

void line_table_fini(struct line_table *t)
{
    for (size_t i = 0; i < t->files; i++) {
        for (size_t k = 0; k < t->file[i]->functions; k++)
            free(t->file[i]->function[k].name);
        free(t->file[i]->function);
        free(t->file[i]->row);
        free(t->file[i]);
    }
    free(t->file);
}

size_t file_table_row(const struct file_table *t, unsigned line)
{
    return COUNT_BEFORE(at, t->rows, t->row[at].line < line);
}

bool file_table_has(const struct file_table *t, unsigned line)
{
    const size_t i = file_table_row(t, line);
    return i < t->rows && t->row[i].line == line;
}
