/* Finds the structs of a Go program that look like a Raft node, by the names of their fields. Most programs have none,
 * and are refused after one look at the field names of their own structs. */
#include "guess/structs.h"

#include <stdlib.h>
#include <string.h>

#include "probe/nodes.h"
#include "program/owner.h"
#include "util/alloc.h"
#include "util/text.h"

#define ALLOCATED_SCORE 60 /* A struct that is only part of another one has no births of its own. */
#define HOPS_MOST 3        /* structs between a node and its term */
#define HELD_MOST 256

struct own_struct {
    uint64_t descriptor;
    bool has_term; /* itself, or in a struct that it reaches */
    bool has_list;
    unsigned hops; /* to the struct with the term */
    bool is_through_interface;
    bool has_part; /* a field that a node's storage may have, or the name of a role */
};

struct search {
    struct program *program;
    enum code_owner owner; /* of the structs that count, besides the project's */
    bool is_implicit, wants_one;
    struct own_struct *own;
    size_t owns;
    bool has_term, has_decision; /* of any struct */
    struct layout_reach reach;
    struct node_struct **found;
    size_t founds;
};

/* ---- the project's structs ---- */

/* Without build information, every library counts as the project's. */
static bool has_shipped_file(const char *package)
{
    const struct probe_file *f;
    for (size_t i = 0; (f = probe_file_shipped(i)) != NULL; i++) {
        for (size_t k = 0; k < f->packages; k++) {
            if (text_is(f->package[k], package))
                return true;
        }
    }
    return false;
}

static bool is_own(const struct search *s, const char *package)
{
    const enum code_owner owner = package_owner(s->program->go, package);
    return owner == CODE_PROJECT || owner == s->owner;
}

/* Among all dependencies, some struct has any rare name. */
static bool names_term(const struct search *s, const char *name)
{
    return s->owner == CODE_PROJECT ? name_suggests(name, MEANS_TERM) : name_is_usual(name, MEANS_TERM);
}

static void fields_see(struct search *s, struct own_struct *o)
{
    static const char *const types_of_parts[] = {"leader", "log", "stor", NULL};
    static const char *const parts[] = {"vot", "commit", "entries", "ents", "log", "last", "addr", NULL};
    const struct go_types *types = &s->program->types.go;
    struct go_field field;
    struct go_type type = {0};
    for (uint64_t i = 0; go_field_at(types, o->descriptor, i, &field); i++) {
        const bool is_typed = go_type_read(types, field.type, &type) && text_ends(type.name, ".Term");
        o->has_list |= type.kind == GO_SLICE;
        o->has_term |= is_typed || names_term(s, field.name);
        o->has_part |= text_mentions_any(field.name, parts) && !strcasestr(field.name, "logger");
        s->has_decision =
            s->has_decision || name_suggests(field.name, MEANS_VOTE) || name_suggests(field.name, MEANS_COMMIT);
    }
    o->has_part |=
        go_type_read(types, o->descriptor, &type) && text_mentions_any(strchrnul(type.name, '.'), types_of_parts);
    s->has_term |= o->has_term;
}

static void own_list(struct search *s)
{
    static char yes, no;
    const struct go_types *types = &s->program->types.go;
    struct map packages = {0};
    for (uint64_t at = 0; (at = go_struct_find(types, NULL, at)) != 0;) {
        char package[GO_NAME];
        if (!go_struct_package(types, at, package))
            continue;
        const uint64_t key = map_text_key(package);
        if (!map_get(&packages, key))
            map_put(&packages, key, is_own(s, package) ? &yes : &no);
        if (map_get(&packages, key) == &no)
            continue;
        struct own_struct *o = ARRAY_ADD(s->own, s->owns);
        *o = (struct own_struct){.descriptor = at};
        fields_see(s, o);
    }
    map_fini(&packages);
}

static struct type *own_type(const struct search *s, const struct own_struct *o)
{
    return type_ready(type_of_go(&s->program->types, o->descriptor));
}

/* Whether a field of this type is the struct, points to it, or may hold it. */
static bool leads_to(struct type *field, struct type *target)
{
    field = type_ready(field);
    if (field->kind == TYPE_INTERFACE)
        return !layout_interface_is_general(field) && type_go_implements(target, field);
    const bool is_generic =
        field->kind == TYPE_STRUCT && field->fields && strchr(field->name, '['); /* atomic.Pointer */
    if (is_generic && leads_to(field->field[field->fields - 1].type, target))
        return true;
    return field == target || (field->kind == TYPE_POINTER && field->element == target);
}

static const struct type_field *field_to(const struct type *t, struct type *const *target, size_t targets)
{
    for (size_t i = 0; i < t->fields; i++) {
        for (size_t k = 0; k < targets; k++) {
            if (leads_to(t->field[i].type, target[k]))
                return &t->field[i];
        }
    }
    return NULL;
}

static void terms_spread(struct search *s)
{
    struct type **reached = xcalloc(s->owns, sizeof *reached);
    size_t count = 0, old = 0;
    for (const struct own_struct *o = s->own; o < s->own + s->owns; o++) {
        if (o->has_term)
            reached[count++] = own_type(s, o);
    }
    for (unsigned hop = 0; hop < HOPS_MOST; hop++) {
        const size_t end = count;
        for (struct own_struct *o = s->own; o < s->own + s->owns; o++) {
            const struct type_field *f = o->has_term ? NULL : field_to(own_type(s, o), reached + old, end - old);
            if (!f)
                continue;
            o->hops = hop + 1;
            o->is_through_interface = type_ready(f->type)->kind == TYPE_INTERFACE;
            o->has_term = true;
            reached[count++] = own_type(s, o);
        }
        old = end;
    }
    free(reached);
}

/* ---- those that look like a node ---- */

static void node_struct_free(struct node_struct *n)
{
    sites_fini(&n->methods);
    sites_fini(&n->births);
    free(n);
}

static bool node_struct_read(struct search *s, struct type *t, struct node_struct *n)
{
    const char *dot = strchr(t->name, '.');
    if (!dot || strchr(dot, '[') || !type_go_package(&s->program->types, t->address, n->package))
        return false;
    n->name = dot + 1;
    n->score = layout_read(&n->layout, &s->reach, t);
    return n->score && !layout_is_message(&n->layout) && !(s->is_implicit && has_shipped_file(n->package));
}

/* A struct that has its term from another one is a node only if it adds a part, or holds a role as an interface. */
static bool may_add_parts(const struct own_struct *o, const struct type *t)
{
    static const char *const words[] = {"commit", "vot", "state", "role", "log", "persist", "leader", NULL};
    bool adds = o->hops == 0 || o->is_through_interface;
    for (size_t i = 0; !adds && i < t->fields; i++)
        adds = text_mentions_any(t->field[i].name, words) && !strcasestr(t->field[i].name, "logger");
    return adds;
}

static void layouts_read(struct search *s)
{
    struct type *held[HELD_MOST];
    s->reach.reaches_far = true;
    s->reach.held = held;
    for (const struct own_struct *o = s->own; o < s->own + s->owns && s->reach.helds < HELD_MOST; o++) {
        if (o->has_term || o->has_part)
            held[s->reach.helds++] = own_type(s, o);
    }

    struct node_struct *n = xcalloc(1, sizeof *n);
    for (const struct own_struct *o = s->own; o < s->own + s->owns; o++) {
        if (!o->has_term || !may_add_parts(o, own_type(s, o)) || !node_struct_read(s, own_type(s, o), n))
            continue;
        *ARRAY_ADD(s->found, s->founds) = n;
        n = xcalloc(1, sizeof *n);
    }
    free(n);
    s->reach.helds = 0;
    map_free(&s->reach.holders);
    s->reach.holders = (struct map){0};
}

/* A node has methods to elect and to replicate, even if its fields have names of its author's own. */
static bool has_raft_methods(struct program *p, const struct node_struct *n)
{
    static const char *const elects[] = {"vot", "elect", "campaign", "ballot", "candida", NULL};
    static const char *const replicates[] = {"append", "replica", "heartbeat", "commit", "propos", "lead", NULL};
    char *prefix = xasprintf("%s.(*%s).", n->package, n->name);
    struct pclntab_function f;
    bool has_elects = false, has_replicates = false;
    for (uint64_t i = 0; pclntab_function_at(&p->go->table, i, &f); i++) {
        const char *name = pclntab_name(&p->go->table, &f);
        if (!text_starts(name, prefix))
            continue;
        has_elects |= text_mentions_any(name + strlen(prefix), elects);
        has_replicates |= text_mentions_any(name + strlen(prefix), replicates);
    }
    free(prefix);
    return has_elects && has_replicates;
}

/* Whatever a term is called, the node and its entries both have it. */
static void unnamed_read(struct search *s)
{
    struct node_struct *n = xcalloc(1, sizeof *n);
    for (const struct own_struct *o = s->own; o < s->own + s->owns; o++) {
        const char *term = o->has_list ? layout_shared_name(own_type(s, o)) : NULL;
        if (!term)
            continue;
        s->reach.term = term;
        if (!node_struct_read(s, own_type(s, o), n) || !has_raft_methods(s->program, n))
            continue;
        *ARRAY_ADD(s->found, s->founds) = n;
        n = xcalloc(1, sizeof *n);
    }
    free(n);
}

static bool has_better_part(const struct layout *outer, const struct layout *inner)
{
    static const enum meaning parts[] = {MEANS_VOTE, MEANS_ROLE, MEANS_COMMIT, MEANS_LOG, MEANS_ID};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        const struct layout_field *own = layout_find(outer, parts[i]), *other = layout_find(inner, parts[i]);
        if (own && (!other || own->cost[parts[i]] < other->cost[parts[i]]))
            return true;
    }
    return false;
}

/* A server, a test's harness or the state of a leader has its term from the node, and adds nothing that is checked. */
static bool only_points_to_node(const struct search *s, const struct node_struct *n)
{
    const struct type *t = n->layout.type;
    const char *term = strstr(layout_find(&n->layout, MEANS_TERM)->path, LAYOUT_NODE ".") + strlen(LAYOUT_NODE ".");
    for (const struct type_field *f = t->field; f < t->field + t->fields; f++) {
        const bool has_term = text_starts(term, f->name) && term[strlen(f->name)] == '.';
        for (size_t i = 0; has_term && type_ready(f->type)->kind != TYPE_STRUCT && i < s->founds; i++) {
            const struct layout *inner = &s->found[i]->layout;
            if (s->found[i] != n && leads_to(f->type, inner->type) && !has_better_part(&n->layout, inner))
                return true;
        }
    }
    return false;
}

static int by_score(const void *a, const void *b)
{
    const struct node_struct *one = *(struct node_struct *const *)a, *other = *(struct node_struct *const *)b;
    if (one->score != other->score)
        return one->score > other->score ? -1 : 1;
    return (one->layout.type->address > other->layout.type->address) -
           (one->layout.type->address < other->layout.type->address);
}

/* The linker keeps the types of a library longer than its code. */
static bool code_find(const struct search *s, struct node_struct *n)
{
    struct program *p = s->program;
    char *place = xasprintf("(*%s).*(" LAYOUT_NODE " *%s, ...)", n->name, n->name);
    resolve_place(p, place, n->package, NULL, &n->methods);
    free(place);
    if (s->wants_one && n->methods.count)
        return true;
    resolve_go_allocations(p, NULL, n->layout.type, LAYOUT_NODE, &n->births);
    n->score += n->births.count ? ALLOCATED_SCORE : 0;
    const struct layout_field *lock = layout_find(&n->layout, MEANS_LOCK);
    return n->methods.count || (n->births.count && lock && !lock->is_remote);
}

static void best_choose(struct search *s, struct node_structs *out)
{
    bool *is_outer = xcalloc(s->founds, sizeof *is_outer);
    qsort(s->found, s->founds, sizeof *s->found, by_score);
    for (size_t i = 0; i < s->founds; i++)
        is_outer[i] = only_points_to_node(s, s->found[i]);
    for (size_t i = 0; i < s->founds; i++) {
        if (!is_outer[i] && out->count < (s->wants_one ? 1 : NODE_STRUCTS_MOST) && code_find(s, s->found[i]))
            out->one[out->count++] = s->found[i];
        else
            node_struct_free(s->found[i]);
    }
    qsort(out->one, out->count, sizeof *out->one, by_score);
    free(is_outer);
}

static void search_run(struct search s, struct node_structs *out)
{
    own_list(&s);
    if (s.has_term && s.has_decision) {
        terms_spread(&s);
        layouts_read(&s);
    }
    if (!s.founds && s.owner == CODE_PROJECT)
        unnamed_read(&s);
    if (s.founds)
        best_choose(&s, out);
    map_free(&s.reach.holders);
    free(s.found);
    free(s.own);
}

static void structs_search(struct program *p, bool is_implicit, bool wants_one, struct node_structs *out)
{
    *out = (struct node_structs){0};
    if (!p->go || !p->types.go.program)
        return;
    search_run((struct search){p, CODE_PROJECT, is_implicit, .wants_one = wants_one}, out);
    if (!out->count && !is_implicit)
        search_run((struct search){p, CODE_DEPENDENCY, is_implicit, .wants_one = wants_one}, out);
}

bool node_struct_exists(struct program *p, bool is_implicit, char package[GO_NAME], char name[GO_NAME])
{
    struct node_structs found;
    structs_search(p, is_implicit, true, &found);
    const bool exists = found.count != 0;
    if (exists) {
        text_copy(found.one[0]->package, package, GO_NAME);
        text_copy(found.one[0]->name, name, GO_NAME);
    }
    node_structs_fini(&found);
    return exists;
}

void node_structs_find(struct program *p, bool is_implicit, struct node_structs *out)
{
    structs_search(p, is_implicit, false, out);
}

void node_structs_fini(struct node_structs *s)
{
    while (s->count)
        node_struct_free(s->one[--s->count]);
}
