/* The lines at an address, from Go's table or from DWARF. A unit of Rust has thousands of functions, so its scopes are
 * indexed once instead of being searched for each address. */
#include <dwarf.h>
#include <stdlib.h>

#include "code/internal.h"
#include "program/scopes.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define DEPTH_MOST 200 /* A damaged file could go round in circles. */
#define LINES_MOST 32
#define NO_SCOPE SIZE_MAX

/* Addresses in the file that belong to a unit or to a scope. */
struct unit_range {
    uint64_t from, to;
    size_t owner;
};

/* A function, or an inlined copy. */
struct scope {
    Dwarf_Die die;
    size_t caller;
    bool is_read;
    struct code_line declaration; /* Its file is NULL if the function is not followed. */
};

struct code_unit {
    Dwarf_Die die;
    const char *directory;
    bool is_indexed;
    Dwarf_Files *files;
    struct scope *scope;
    struct unit_range *range; /* by address; a caller comes before its callees */
    size_t scopes, ranges;
};

struct place {
    bool is_library; /* The innermost line is not followed. */
    size_t lines;
    struct code_line line[];
};

static int range_order(const void *a, const void *b)
{
    const struct unit_range *x = a;
    const struct unit_range *y = b;
    return x->from != y->from ? number_order(a, b) : NUMBER_ORDER(x->owner, y->owner);
}

/* The linker leaves the code that it has dropped at the lowest addresses. */
static bool ranges_add(Dwarf_Die *die, size_t owner, struct unit_range **range, size_t *count)
{
    const size_t before = *count;
    Dwarf_Addr base, from, to;
    for (ptrdiff_t at = 0; (at = dwarf_ranges(die, at, &base, &from, &to)) > 0;)
        if (from > 1 && from < to)
            *ARRAY_ADD(*range, *count) = (struct unit_range){from, to, owner};
    return *count > before;
}

static void units_read(struct code *c, struct code_image *image)
{
    Dwarf_Die die;
    image->has_read_units = true;
    if (followed_image(c, image))
        image->dwarf = dwarf_begin_elf(image->debug ? image->debug : image->elf, DWARF_C_READ, NULL);
    for (Dwarf_CU *cu = NULL; image->dwarf && !dwarf_get_units(image->dwarf, cu, &cu, NULL, NULL, &die, NULL);) {
        const char *directory = scopes_directory(&die);
        if (dwarf_srclang(&die) != DW_LANG_Go && ranges_add(&die, image->units, &image->range, &image->ranges))
            *ARRAY_ADD(image->unit, image->units) =
                (struct code_unit){.die = die, .directory = directory ? directory : "."};
    }
    if (image->ranges)
        qsort(image->range, image->ranges, sizeof *image->range, range_order);
}

static void scopes_index(struct code_unit *u, Dwarf_Die *parent, size_t caller, unsigned depth)
{
    Dwarf_Die die;
    if (depth == DEPTH_MOST || dwarf_child(parent, &die))
        return;
    do {
        const int tag = dwarf_tag(&die);
        const bool is_inlined = tag == DW_TAG_inlined_subroutine && caller != NO_SCOPE;
        size_t inner = tag == DW_TAG_subprogram ? NO_SCOPE : caller;
        if ((tag == DW_TAG_subprogram || is_inlined) && ranges_add(&die, u->scopes, &u->range, &u->ranges)) {
            *ARRAY_ADD(u->scope, u->scopes) = (struct scope){.die = die, .caller = inner};
            inner = u->scopes - 1;
        }
        scopes_index(u, &die, inner, depth + 1);
    } while (!dwarf_siblingof(&die, &die));
}

/* A unit without a followed file gets no scopes. */
static void unit_index(struct code *c, struct code_unit *u)
{
    Dwarf_Die body;
    size_t files;
    u->is_indexed = true;
    if (!scopes_body(&u->die, &body) || dwarf_getsrcfiles(&body, &u->files, &files))
        return;

    bool is_followed = false;
    for (size_t i = 0; i < files && !is_followed; i++) {
        const char *path = dwarf_filesrc(u->files, i, NULL, NULL);
        is_followed = path && !text_is(path, "???") && followed_file(c, u->directory, path);
    }
    if (is_followed)
        scopes_index(u, &body, NO_SCOPE, 0);
    if (u->ranges)
        qsort(u->range, u->ranges, sizeof *u->range, range_order);
}

/* Also turns the address into that of the file. */
static struct code_unit *unit_at(struct code *c, uint64_t *address)
{
    struct code_image *image = images_at(c, *address);
    if (!image)
        return NULL;
    if (!image->has_read_units)
        units_read(c, image);

    *address -= image->base;
    const size_t i = COUNT_BEFORE(at, image->ranges, image->range[at].from <= *address);
    struct code_unit *u = i && *address < image->range[i - 1].to ? &image->unit[image->range[i - 1].owner] : NULL;
    if (u && !u->is_indexed)
        unit_index(c, u);
    return u;
}

static unsigned number_of(Dwarf_Die *die, unsigned name)
{
    Dwarf_Attribute attribute;
    Dwarf_Word number = 0;
    dwarf_formudata(dwarf_attr_integrate(die, name, &attribute), &number);
    return (unsigned)number;
}

static const char *row_file(struct code_unit *u, Dwarf_Die *die)
{
    Dwarf_Addr base, from, to;
    return dwarf_ranges(die, 0, &base, &from, &to) > 0 ? dwarf_linesrc(dwarf_getsrc_die(&u->die, from), NULL, NULL)
                                                       : NULL;
}

static bool scope_is_followed(struct code *c, struct code_unit *u, struct scope *s)
{
    char buffer[1024];
    struct code_line *d = &s->declaration;
    if (s->is_read)
        return d->file != NULL;

    const char *file = scopes_declaration_file(&s->die); /* A lambda of C++ has none. */
    s->is_read = true;
    d->file = followed_file(c, u->directory, file ? file : row_file(u, &s->die));
    if (!d->file)
        return false;

    const char *name = scopes_name(&u->die, &s->die, buffer, sizeof buffer);
    d->function = code_intern(c, name ? name : "", name ? strlen(name) : 0);
    d->line = number_of(&s->die, DW_AT_decl_line);
    if (!followed_function(c, d))
        d->file = NULL;
    return d->file != NULL;
}

/* The last range that begins before the address is of the scope there, or of one of its callees. */
static size_t scope_at(struct code_unit *u, uint64_t address)
{
    const size_t i = COUNT_BEFORE(at, u->ranges, u->range[at].from <= address);
    size_t s = i ? u->range[i - 1].owner : NO_SCOPE;
    while (s != NO_SCOPE && dwarf_haspc(&u->scope[s].die, address) <= 0)
        s = u->scope[s].caller;
    return s;
}

static void dwarf_place_read(struct code *c, uint64_t address, struct place *p)
{
    struct code_unit *u = unit_at(c, &address);
    if (!u || !u->ranges)
        return;

    Dwarf_Line *row = dwarf_getsrc_die(&u->die, address);
    int number = 0;
    int column = 0;
    dwarf_lineno(row, &number);
    dwarf_linecol(row, &column);
    struct code_line line = {
        .file = dwarf_linesrc(row, NULL, NULL), .line = (unsigned)number, .column = (unsigned)column};
    for (size_t i = scope_at(u, address); i != NO_SCOPE && p->lines < LINES_MOST; i = u->scope[i].caller) {
        struct scope *s = &u->scope[i];
        const bool is_followed = scope_is_followed(c, u, s);
        const char *file = is_followed ? followed_file(c, u->directory, line.file) : NULL;
        p->is_library |= !p->lines && !file && (line.line || !is_followed);
        if (file)
            p->line[p->lines++] = (struct code_line){s->declaration.function, file, line.line, line.column};
        else if (is_followed) /* The line is in a library's macro. */
            p->line[p->lines++] = (struct code_line){s->declaration.function, s->declaration.file, 0, 0};

        line.file = dwarf_filesrc(u->files, number_of(&s->die, DW_AT_call_file), NULL, NULL);
        line.line = number_of(&s->die, DW_AT_call_line);
        line.column = number_of(&s->die, DW_AT_call_column);
    }
}

static bool go_place_read(struct code *c, uint64_t pc, struct place *p)
{
    struct go_scope scope;
    unsigned depth = 0;
    for (; pc && depth < LINES_MOST && go_scope(c->program->go, pc, &scope); pc = scope.caller, depth++) {
        const char *file = followed_file(c, NULL, scope.file);
        p->is_library |= !depth && !file;
        if (file)
            p->line[p->lines++] =
                (struct code_line){code_intern(c, scope.function, strlen(scope.function)), file, scope.line, 0};
    }
    return depth != 0;
}

static const struct place *place_at(struct code *c, uint64_t pc)
{
    struct place *p = map_get(&c->places, pc);
    if (p)
        return p;

    p = xcalloc(1, sizeof *p + LINES_MOST * sizeof *p->line);
    if (!c->program->go || !go_place_read(c, pc, p))
        dwarf_place_read(c, pc, p);
    p = xrealloc(p, sizeof *p + p->lines * sizeof *p->line);
    map_put(&c->places, pc, p);
    return p;
}

size_t code_lines_at(struct code *c, uint64_t pc, const struct code_line **lines)
{
    const struct place *p = place_at(c, pc);
    *lines = p->line;
    return p->lines;
}

bool code_is_inlined_library(struct code *c, uint64_t pc)
{
    const struct place *p = place_at(c, pc);
    return p->is_library && (p->lines || (code_function_at(c, pc) && code_function_at(c, pc)->is_followed));
}

bool lines_any_followed(struct code *c, const struct code_function *f)
{
    const struct go_program *go = c->program->go;
    struct pclntab_function entry;
    if (go && pclntab_find(&go->table, f->from, &entry)) {
        for (struct pclntab_lines l = pclntab_lines(&go->table, &entry); pclntab_lines_next(&go->table, &l);)
            if (followed_file(c, NULL, l.file))
                return true;
        return false;
    }

    uint64_t from = f->from;
    struct code_unit *u = unit_at(c, &from);
    if (!u)
        return false;
    for (size_t i = COUNT_BEFORE(at, u->ranges, u->range[at].from < from);
         i < u->ranges && u->range[i].from - from < f->to - f->from; i++)
        if (scope_is_followed(c, u, &u->scope[u->range[i].owner]))
            return true;
    return false;
}

void lines_close(struct code_image *image)
{
    for (size_t i = 0; i < image->units; i++) {
        free(image->unit[i].scope);
        free(image->unit[i].range);
    }
    free(image->unit);
    free(image->range);
    dwarf_end(image->dwarf);
}
