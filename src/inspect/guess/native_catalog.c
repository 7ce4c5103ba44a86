#include "guess/native_catalog.h"

#include <dwarf.h>
#include <stdlib.h>

#include "program/owner.h"
#include "program/scopes.h"
#include "util/alloc.h"
#include "util/text.h"

#define SCOPES_MOST 8 /* namespaces and classes around a declaration */
#define BASES_MOST 8

bool catalog_is_own(struct catalog *c, Dwarf_Die *die)
{
    static char yes, no;
    Dwarf_Die unit;
    const char *file = scopes_declaration_file(die);
    if (!file || !dwarf_diecu(die, &unit, NULL, NULL))
        return dwarf_hasattr_integrate(die, DW_AT_decl_file);
    if (!map_get(&c->owners, (uintptr_t)file)) {
        const bool is_own = !owner_is_library(unit_owner(scopes_directory(&unit), file, NULL));
        map_put(&c->owners, (uintptr_t)file, is_own ? &yes : &no);
    }
    return map_get(&c->owners, (uintptr_t)file) == &yes;
}

uint64_t catalog_key(struct type *t)
{
    int line = 0;
    dwarf_decl_line(&t->die, &line);
    return map_pair_key(map_text_key(t->name), map_pair_key(t->size, (uint64_t)line));
}

struct type *catalog_struct(struct catalog *c, struct type *t)
{
    t = type_ready(t);
    if (t->kind != TYPE_STRUCT || !t->die.addr)
        return NULL;
    if (dwarf_tag(&t->die) == DW_TAG_union_type && t->fields > 1) /* It does not say which member is valid. */
        return NULL;
    if (!t->is_declared)
        return catalog_is_own(c, &t->die) ? t : NULL;

    struct type *definition = map_get(&c->definitions, map_text_key(t->name));
    return definition ? type_ready(definition) : NULL;
}

struct type *catalog_target(struct catalog *c, struct type *t)
{
    t = type_ready(t);
    return catalog_struct(c, t->kind == TYPE_POINTER ? t->element : t);
}

const struct type_field *smart_pointer_member(struct type *t)
{
    const struct type_field *found = NULL;
    t = type_ready(t);
    if (t->kind != TYPE_STRUCT || !strchr(t->name, '<') || t->size > 2 * sizeof(uint64_t))
        return NULL;
    for (size_t i = 0; i < t->fields; i++) {
        struct type *member = type_ready(t->field[i].type);
        if (member->kind == TYPE_INT || member->kind == TYPE_UINT) /* With a count, it is a list. */
            return NULL;
        if (!found && member->kind == TYPE_POINTER && member->element == type_first_parameter(t))
            found = &t->field[i];
    }
    return found;
}

bool catalog_is_handle(struct catalog *c, struct type *t)
{
    if (type_ready(t)->kind != TYPE_POINTER)
        return false;

    struct type *target = type_ready(t->element);
    if (target->kind == TYPE_POINTER) /* After `typedef void *raft_t`, functions may take a `raft_t *`. */
        return type_ready(target->element) == &type_opaque;
    return target == &type_opaque || (target->is_declared && !catalog_struct(c, target));
}

static bool derives(struct catalog *c, struct type *derived, const struct type *base, int depth)
{
    /* A cast keeps the address, so only the first base class counts. */
    const struct type_field *first = type_ready(derived)->fields ? derived->field : NULL;
    struct type *parent = first && !*first->name && !first->offset ? catalog_struct(c, first->type) : NULL;
    if (!parent || depth == BASES_MOST)
        return false;
    return text_is(parent->name, base->name) || derives(c, parent, base, depth + 1);
}

bool catalog_derives(struct catalog *c, struct type *derived, const struct type *base)
{
    return *base->name && derives(c, derived, base, 0);
}

static void struct_add(struct catalog *c, const char *name, struct type *t)
{
    if (map_get(&c->seen, catalog_key(t)))
        return;
    map_put(&c->seen, catalog_key(t), t);
    map_put(&c->definitions, map_text_key(name), t);
    *ARRAY_ADD(c->structure, c->structures) = (struct catalog_item){name, t, t->die.cu};
}

static void global_add(struct catalog *c, const char *name, Dwarf_Die *die)
{
    if (!dwarf_hasattr(die, DW_AT_location) || map_get(&c->seen, map_text_key(name)))
        return;
    map_put(&c->seen, map_text_key(name), c);
    *ARRAY_ADD(c->global, c->globals) = (struct catalog_item){name, type_of_dwarf(&c->program->types, die), die->cu};
}

static void scope_read(struct catalog *c, Dwarf_Die *scope, int depth);

static void declaration_read(struct catalog *c, Dwarf_Die *die, int depth)
{
    const int tag = dwarf_tag(die);
    const bool is_struct = tag == DW_TAG_structure_type || tag == DW_TAG_class_type;
    if (tag == DW_TAG_namespace && !text_is(dwarf_diename(die) ?: "", "std"))
        scope_read(c, die, depth + 1);
    if (!is_struct && tag != DW_TAG_typedef && tag != DW_TAG_variable)
        return;
    const char *name = dwarf_diename(die);
    if (!name || dwarf_hasattr(die, DW_AT_declaration) || !catalog_is_own(c, die))
        return;

    if (is_struct) {
        struct_add(c, name, type_of_die(&c->program->types, *die));
        scope_read(c, die, depth + 1);
    } else if (tag == DW_TAG_variable) {
        global_add(c, name, die);
    } else {
        struct type *named = type_of_dwarf(&c->program->types, die);
        if (named->kind == TYPE_STRUCT && !*named->name)
            struct_add(c, name, named);
    }
}

static void scope_read(struct catalog *c, Dwarf_Die *scope, int depth)
{
    Dwarf_Die child;
    for (int end = dwarf_child(scope, &child); !end && depth < SCOPES_MOST; end = dwarf_siblingof(&child, &child))
        declaration_read(c, &child, depth);
}

/* Finds the next unit of the project's own code. With -gsplit-dwarf, `body` is in another file. */
static bool own_unit_next(Dwarf *dwarf, Dwarf_CU **cu, Dwarf_Die *body)
{
    Dwarf_Die unit;
    while (!dwarf_get_units(dwarf, *cu, cu, NULL, NULL, &unit, NULL)) {
        if (!unit.addr || !scopes_body(&unit, body) || dwarf_srclang(body) == DW_LANG_Rust)
            continue;
        if (!owner_is_library(unit_owner(scopes_directory(&unit), dwarf_diename(body), NULL)))
            return true;
    }
    return false;
}

struct raft_words {
    bool has_term, has_election;
};

static bool words_find(struct raft_words *w, Dwarf *dwarf)
{
    static const char *const terms[] = {"term", "epoch", "ballot", NULL};
    static const char *const elections[] = {"vote", "voting", "follower", NULL};
    const char *name;
    for (size_t at = 0, length; (name = dwarf_getstring(dwarf, at, &length)) != NULL; at += length + 1) {
        if (text_starts(name, "_Z")) /* Mangled names are most of the table, and repeat the others. */
            continue;
        w->has_term = w->has_term || text_mentions_any(name, terms);
        w->has_election = w->has_election || text_mentions_any(name, elections);
        if (w->has_term && w->has_election)
            return true;
    }
    return false;
}

/* Most programs end here, after one look at the table of their names. Each .dwo file has a table of its own. */
static bool has_raft_words(Dwarf *dwarf)
{
    struct raft_words words = {0};
    const Dwarf *searched = NULL;
    Dwarf_Die body;
    for (Dwarf_CU *cu = NULL; own_unit_next(dwarf, &cu, &body);) {
        Dwarf *file = dwarf_cu_getdwarf(body.cu);
        if (file != searched && words_find(&words, file))
            return true;
        searched = file;
    }
    return false;
}

static void object_read(struct catalog *c, Dwarf *dwarf)
{
    Dwarf_Die body;
    if (!has_raft_words(dwarf))
        return;
    for (Dwarf_CU *cu = NULL; own_unit_next(dwarf, &cu, &body);)
        scope_read(c, &body, 0);
}

/* The distribution may have installed debug information, which takes a second to read for Python. */
static bool is_of_distribution(const struct tracer_object *file)
{
    static const char *const folders[] = {"/usr/bin/", "/usr/sbin/", "/usr/lib", "/bin/", "/sbin/", "/lib/", NULL};
    return text_starts_any(file->path, folders) || program_file_is_system(file);
}

/* Without an object, any file counts. */
static bool has_own_file(const struct program *p, const struct debug_object *o)
{
    for (size_t i = 0; i < p->files; i++) {
        if ((!o || p->file[i].base == o->base) && !is_of_distribution(&p->file[i]))
            return true;
    }
    return false;
}

bool catalog_read(struct catalog *c, struct program *p)
{
    *c = (struct catalog){.program = p};
    if (p->go || !has_own_file(p, NULL))
        return false;

    program_read_dwarf(p);
    for (size_t i = 0; i < p->objects; i++) {
        if (has_own_file(p, &p->object[i]))
            object_read(c, p->object[i].dwarf);
    }
    if (!c->structures && !c->globals) {
        map_fini(&c->owners);
        return false;
    }
    return true;
}

/* DRD does not read the units that -fdebug-types-section puts into a .dwo file. */
static bool has_split_types(Dwarf_Die *unit, Dwarf_Die *body)
{
    uint8_t type = 0;
    Dwarf_CU *cu = NULL;
    while (body->cu != unit->cu && type != DW_UT_split_type &&
           !dwarf_get_units(dwarf_cu_getdwarf(body->cu), cu, &cu, NULL, &type, NULL, NULL))
        continue;
    return type == DW_UT_split_type;
}

const char *catalog_unread_dwo(struct program *p)
{
    Dwarf_Attribute attribute;
    Dwarf_Die unit, body;
    if (p->go || !has_own_file(p, NULL))
        return NULL;

    program_read_dwarf(p);
    for (size_t i = 0; i < p->objects; i++) {
        for (Dwarf_CU *cu = NULL; !dwarf_get_units(p->object[i].dwarf, cu, &cu, NULL, NULL, &unit, NULL);) {
            if (!unit.addr || (scopes_body(&unit, &body) && !has_split_types(&unit, &body)))
                continue;
            const unsigned name = dwarf_hasattr(&unit, DW_AT_dwo_name) ? DW_AT_dwo_name : DW_AT_GNU_dwo_name;
            return dwarf_formstring(dwarf_attr(&unit, name, &attribute));
        }
    }
    return NULL;
}

void catalog_fini(struct catalog *c)
{
    map_fini(&c->seen);
    map_fini(&c->definitions);
    map_fini(&c->owners);
    map_fini(&c->reaches);
    free(c->structure);
    free(c->global);
}
