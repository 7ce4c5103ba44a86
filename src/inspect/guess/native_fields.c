/* Describes a node in C or C++ as a plain struct, without pointers, wrappers or base classes. probe/layout.c then reads
 * its names as it reads those of Go. Each field of the plain struct stands for a leaf, which has the real expression.
 */
#include <assert.h>
#include <ctype.h>
#include <stdlib.h>

#include "guess/native_shape.h"
#include "util/alloc.h"
#include "util/text.h"

#define DEPTH_MOST 4
#define LEVELS_MOST 12  /* the same with base classes */
#define LEAVES_MOST 600 /* A server may reach its whole program. */
#define BIT(meaning) (1u << MEANS_##meaning)

/* ---- names ---- */

static unsigned name_meanings(const char *name)
{
    static const enum meaning wanted[] = {MEANS_TERM, MEANS_VOTE, MEANS_COMMIT, MEANS_ID,
                                          MEANS_ROLE, MEANS_BASE, MEANS_LAST,   MEANS_LOG};
    unsigned found = 0;
    for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++)
        found |= (unsigned)name_suggests(name, wanted[i]) << wanted[i];
    return found;
}

/* Conventions put letters before a name, as in g_term, mTerm and m_nTerm. C has prefixes in place of namespaces. */
static const char *without_prefix(const char *name)
{
    name += strspn(name, "_");
    if (islower((unsigned char)name[0]) && name[1] == '_' && name[2])
        name += 2;
    if (islower((unsigned char)name[0]) && isupper((unsigned char)name[1]))
        name++;
    return text_without(name, "raft_");
}

/* The shortest name wins, so LEADER is not PRE_LEADER or LEADER_TRANSFER. */
static struct role_name enumerator_find(const struct type *t, enum meaning role)
{
    struct role_name best = {.value = MISSING};
    for (const struct type_field *f = t->field; f < t->field + t->fields; f++) {
        if (name_suggests(f->name, role) && (!*best.text || strlen(f->name) < strlen(best.text))) {
            text_copy(f->name, best.text, sizeof best.text);
            best.value = (int64_t)f->offset;
        }
    }
    return best;
}

static bool is_role_enum(const struct type *t)
{
    return enumerator_find(t, MEANS_LEADER).value != MISSING && enumerator_find(t, MEANS_FOLLOWER).value != MISSING;
}

/* ---- types ---- */

static bool has_vtable(struct catalog *c, struct type *t)
{
    for (int level = 0; t && t->fields && level < LEVELS_MOST; level++) {
        if (text_starts(t->field->name, "_vptr"))
            return true;
        t = *t->field->name ? NULL : catalog_struct(c, t->field->type);
    }
    return false;
}

/* The next struct that a pointer may really point to: a derived class, or a log behind a handle. */
static const struct catalog_item *cast_next(struct catalog *c, const struct type_field *f,
                                            const struct catalog_item *previous)
{
    struct type *base = type_ready(f->type)->kind == TYPE_POINTER ? catalog_target(c, f->type) : NULL;
    const bool is_interface = has_vtable(c, base);
    const bool is_log = catalog_is_handle(c, f->type) && name_is_usual(f->name, MEANS_LOG);
    if (!is_interface && !is_log)
        return NULL;
    for (size_t i = previous ? (size_t)(previous - c->structure) + 1 : 0; i < c->structures; i++) {
        const struct catalog_item *item = &c->structure[i];
        const bool is_named_log = strcasestr(item->name, "log") && !strcasestr(item->name, "entry");
        if (is_interface ? catalog_derives(c, item->type, base) : is_named_log)
            return item;
    }
    return NULL;
}

static bool is_linked(struct catalog *c, struct type *element)
{
    struct type *t = catalog_struct(c, element);
    for (size_t i = 0; t && i < t->fields; i++) {
        struct type *target = catalog_target(c, t->field[i].type);
        if (target && catalog_key(target) == catalog_key(t))
            return true;
    }
    return false;
}

static enum list_kind list_read(struct catalog *c, struct type *t, struct entry_shape *entry)
{
    if (t->kind == TYPE_STRUCT && !catalog_struct(c, t) && strstr(t->name, "list<"))
        return entry_shape_read(entry, c, type_first_parameter(t)) ? LIST_OTHER : LIST_NONE;
    if (!t->element || !entry_shape_read(entry, c, t->element))
        return LIST_NONE;
    if (t->kind == TYPE_ARRAY || t->kind == TYPE_POINTER)
        return t->kind == TYPE_POINTER && is_linked(c, t->element) ? LIST_OTHER : LIST_ARRAY;
    if (t->kind == TYPE_SEQUENCE || type_is_deque(t))
        return LIST_SIZED;
    return !t->is_set && native_number(c, t->key) ? LIST_MAP : LIST_OTHER;
}

/* Returns a bit for each meaning that a name suggests, in the struct or up to `depth` structs further. */
static unsigned meanings_reached(struct catalog *c, struct type *t, int depth)
{
    const uint64_t key = map_pair_key(catalog_key(t), (uint64_t)depth);
    const unsigned is_known = 1u << MEANINGS;
    unsigned found = (unsigned)(uintptr_t)map_get(&c->reaches, key);
    if (found)
        return found & ~is_known;

    map_put(&c->reaches, key, (void *)(uintptr_t)is_known);
    for (size_t i = 0; i < type_ready(t)->fields; i++) {
        const struct type_field *pointer = smart_pointer_member(t->field[i].type);
        const struct type_field *f = &(struct type_field){t->field[i].name, .type = (pointer ?: &t->field[i])->type};
        struct entry_shape entry;
        struct type *inner = catalog_target(c, f->type);
        found |= name_meanings(without_prefix(f->name));
        found |= list_read(c, type_ready(f->type), &entry) ? BIT(LOG) : 0;
        if (inner && (depth || !*f->name))
            found |= meanings_reached(c, inner, *f->name ? depth - 1 : depth);
        for (const struct catalog_item *cast = NULL; depth && (cast = cast_next(c, f, cast));)
            found |= meanings_reached(c, cast->type, depth - 1);
    }
    map_put(&c->reaches, key, (void *)(uintptr_t)(found | is_known));
    return found;
}

bool type_reaches_state(struct catalog *c, struct type *t)
{
    const unsigned found = meanings_reached(c, t, DEPTH_MOST - 1);
    return (found & BIT(TERM)) && (found & (BIT(VOTE) | BIT(COMMIT)));
}

/* ---- the plain struct ---- */

struct level {
    struct shape *shape;
    struct catalog *catalog;
    const struct level *outer;
    struct type *real, *plain;
    const char *path;              /* "" among the global variables */
    const char *interface, *class; /* as in a leaf */
    bool is_outside;
    int depth, levels;
};

static struct type *plain_add(const struct level *in, const char *name, enum type_kind kind)
{
    struct type *t = type_make(&in->shape->plain, kind, "", sizeof(uint64_t));
    *ARRAY_ADD(in->plain->field, in->plain->fields) = (struct type_field){xstrdup(name), .type = t};
    return t;
}

/* `element` is that of a sequence. Returns NULL if the path is too long. */
static struct leaf *leaf_add(const struct level *in, const char *name, const char *path, enum type_kind kind,
                             struct type *element)
{
    if (strlen(path) >= LAYOUT_PATH)
        return NULL;

    struct leaf *leaf = xcalloc(1, sizeof *leaf);
    struct type *plain = plain_add(in, name, kind);
    plain->element = element;
    leaf->is_outside = in->is_outside;
    leaf->depth = in->depth;
    text_copy(path, leaf->path, sizeof leaf->path);
    text_copy(in->interface ?: "", leaf->interface, sizeof leaf->interface);
    text_copy(in->class ?: "", leaf->class, sizeof leaf->class);
    map_put(&in->shape->leaves, (uintptr_t)plain, leaf);
    return leaf;
}

/* Adds a number or a text, which has no value if the condition `is_unset` holds. That may be NULL. */
static void scalar_add(const struct level *in, const char *name, struct type *t, const char *path, const char *is_unset)
{
    struct type *number = native_number(in->catalog, t);
    char *value = number ? xstrdup(path) : native_text(t, path);
    if (!value)
        return;

    char *whole = is_unset ? xasprintf("(%s ? %s : %s)", is_unset, number ? "-1" : "\"\"", value) : xstrdup(value);
    if (!number) {
        leaf_add(in, name, whole, TYPE_SEQUENCE, &type_byte);
    } else if (!is_role_enum(number)) {
        leaf_add(in, name, whole, is_unset ? TYPE_INT : number->kind, NULL);
    } else {
        const bool has_name = name_suggests(name, MEANS_ROLE);
        struct leaf *leaf = leaf_add(in, has_name ? name : "mode", whole, number->kind, NULL);
        if (leaf) {
            leaf->leader = enumerator_find(number, MEANS_LEADER);
            leaf->candidate = enumerator_find(number, MEANS_CANDIDATE);
        }
    }
    free(whole);
    free(value);
}

/* The struct of a peer or an address can be a vote. The replay shows which of its members is the id. */
static void vote_members_add(const struct level *in, const char *name, struct type *t, const char *path,
                             const char *is_unset)
{
    for (size_t i = 0; i < t->fields; i++) {
        const struct type_field *f = &t->field[i];
        char *member = xasprintf("%s.%s", path, f->name);
        if (name_meanings(without_prefix(f->name)) & BIT(ID))
            scalar_add(in, name, f->type, member, is_unset);
        free(member);
    }
}

static void value_add(const struct level *in, const char *name, struct type *t, const char *path)
{
    char *is_unset = NULL;
    char *held = NULL;
    if (t->kind == TYPE_VARIANT && text_starts(t->name, "optional<")) {
        is_unset = xasprintf("%s == None", path);
        held = xasprintf("(*%s).0", path);
        t = type_first_parameter(t);
    } else if (t->kind == TYPE_POINTER && !value_is_text(value_at(t, 0)) && name_meanings(name)) {
        is_unset = xasprintf("%s == nil", path);
        held = xasprintf("(*%s)", path);
        t = type_ready(t->element);
    }

    struct type *members = catalog_struct(in->catalog, t);
    if (members && name_is_usual(name, MEANS_VOTE))
        vote_members_add(in, name, members, held ?: path, is_unset);
    else
        scalar_add(in, name, t, held ?: path, is_unset);
    free(is_unset);
    free(held);
}

static bool holds_entries(struct catalog *c, struct type *t)
{
    for (size_t i = 0; i < t->fields; i++) {
        struct entry_shape entry;
        const enum list_kind kind = list_read(c, type_ready(t->field[i].type), &entry);
        if (kind != LIST_NONE && kind != LIST_OTHER)
            return true;
    }
    return false;
}

/* A pointer to a struct with a term is more often a part of the node than an array of entries. Such a part has the
 * vote, or has the log beside its snapshot's term. */
static bool may_point_to_entries(struct catalog *c, struct type *pointer, const struct entry_shape *entry)
{
    struct type *target = catalog_struct(c, pointer->element);
    if (!target)
        return true;
    const bool has_own_term = !strchr(entry->term, '.');
    const bool is_store = has_own_term && holds_entries(c, target);
    return !is_store && !(meanings_reached(c, target, 0) & BIT(VOTE));
}

static void list_add(const struct level *in, const char *name, struct type *t, const char *path)
{
    struct entry_shape entry;
    const enum type_kind target = t->kind == TYPE_POINTER ? type_ready(t->element)->kind : TYPE_OPAQUE;
    if (target == TYPE_SEQUENCE || target == TYPE_MAP) {
        char *held = xasprintf("(*%s)", path);
        list_add(in, name, t->element, held);
        free(held);
        return;
    }
    const enum list_kind kind = list_read(in->catalog, t, &entry);
    if (!kind || (t->kind == TYPE_POINTER && !may_point_to_entries(in->catalog, t, &entry)))
        return;

    struct type *element = type_make(&in->shape->plain, TYPE_STRUCT, "", sizeof(uint64_t));
    *ARRAY_ADD(element->field, element->fields) = (struct type_field){xstrdup("term"), .type = &type_int};
    struct leaf *leaf = leaf_add(in, name, path, TYPE_SEQUENCE, element);
    if (!leaf)
        return;
    leaf->list = kind;
    leaf->capacity = t->kind == TYPE_ARRAY ? t->count : 0;
    leaf->entry = xmemdup(&entry, sizeof entry);
}

static void struct_add(const struct level *in);

static bool is_on_path(const struct level *in, struct type *t)
{
    while (in && (!in->real || catalog_key(in->real) != catalog_key(t)))
        in = in->outer;
    return in != NULL;
}

/* `next` has the part's type and path. The fields of a base class, which has no name, join those of its class. */
static void part_add(const struct level *in, const char *name, struct level next)
{
    next.outer = in;
    next.depth += *name != 0;
    next.levels++;
    if (next.depth > DEPTH_MOST || next.levels > LEVELS_MOST || is_on_path(in, next.real))
        return;
    if (*name) {
        const unsigned found = meanings_reached(in->catalog, next.real, DEPTH_MOST - next.depth);
        const unsigned common = next.depth > 2 ? BIT(ID) | BIT(ROLE) : 0; /* Most structs have such a name. */
        const bool has_use = (found & ~common) || name_meanings(name);
        if (!has_use || (next.depth > 1 && in->shape->leaves.count > LEAVES_MOST))
            return;
        next.plain = plain_add(in, name, TYPE_STRUCT);
    }
    struct_add(&next);
}

static void casts_add(const struct level *in, const char *name, const struct type_field *f, const char *path)
{
    const bool is_interface = !catalog_is_handle(in->catalog, f->type);
    for (const struct catalog_item *cast = NULL; (cast = cast_next(in->catalog, f, cast));) {
        const bool is_role = is_interface && strcasestr(cast->name, "leader");
        char *text = is_role ? xasprintf("type(%s)", path) : xasprintf("as(%s, \"%s\")", path, cast->name);
        struct level next = *in;
        next.real = type_ready(cast->type);
        next.path = text;
        next.interface = is_interface ? path : in->interface;
        next.class = is_interface ? cast->name : in->class;
        if (is_role)
            leaf_add(in, "role", text, TYPE_SEQUENCE, &type_byte);
        else
            part_add(in, name, next);
        free(text);
    }
}

static void member_add(const struct level *in, const struct type_field *f, const char *path)
{
    const char *name = text_is(f->name, "_impl_") ? "" : without_prefix(f->name); /* It has protobuf's fields. */
    struct level next = *in;
    next.real = catalog_target(in->catalog, f->type);
    next.path = path;
    if (*name) {
        value_add(in, name, type_ready(f->type), path);
        list_add(in, name, type_ready(f->type), path);
    }
    if (next.real)
        part_add(in, name, next);
    casts_add(in, name, f, path);
}

static void field_add(const struct level *in, const struct type_field *f)
{
    if (f->name[expr_name_length(f->name)])
        return;

    const struct type_field *pointer = *f->name ? smart_pointer_member(f->type) : NULL;
    char *path = xasprintf("%s%s%s%s%s", in->path, *in->path && *f->name ? "." : "", f->name, pointer ? "." : "",
                           pointer ? pointer->name : "");
    member_add(in, &(struct type_field){f->name, .type = (pointer ?: f)->type}, path);
    free(path);
}

static void struct_add(const struct level *in)
{
    for (size_t i = 0; i < in->real->fields; i++)
        field_add(in, &in->real->field[i]);
}

/* A struct's node may have its id in a global variable, or in a global struct of options. */
static bool may_hold_id(struct catalog *c, const struct catalog_item *global)
{
    struct type *t = catalog_target(c, global->type);
    const unsigned found = t ? meanings_reached(c, t, 1) : name_meanings(without_prefix(global->name));
    return (found & BIT(ID)) && !(found & BIT(TERM));
}

static void globals_add(struct level in, bool only_ids)
{
    static const char *const hidden[] = {ENTRY_NAME, "i", LAYOUT_NODE, NULL}; /* by the names of a probe file */
    in.path = "";
    in.is_outside = only_ids;
    if (only_ids)
        in.plain = plain_add(&in, "globals", TYPE_STRUCT);
    for (size_t i = 0; i < in.catalog->globals; i++) {
        const struct catalog_item *g = &in.catalog->global[i];
        if (!text_is_any(g->name, hidden) && (!only_ids || may_hold_id(in.catalog, g)))
            field_add(&in, &(struct type_field){(char *)g->name, .type = g->type});
    }
}

const struct leaf *shape_leaf(const struct shape *s, const struct layout_field *f)
{
    const struct leaf *leaf = map_get(&s->leaves, (uintptr_t)f->type);
    assert(leaf);
    return leaf;
}

static void field_restore(const struct shape *s, struct layout_field *f)
{
    const struct leaf *leaf = shape_leaf(s, f);
    text_copy(leaf->path, f->path, sizeof f->path);
    f->has_role_names = *leaf->leader.text;
    f->leader = leaf->leader.value;
    f->candidate = leaf->candidate.value;
    if (f->kind == FIELD_ENTRIES && !f->cost[MEANS_LOG] && !s->layout.has_only_tail)
        f->cost[MEANS_LOG] = UNNAMED_LOG_COST;
    if (leaf->depth) /* A timer or an event loop stops without its node. */
        f->cost[MEANS_STOPPED] = f->cost[MEANS_RUNNING] = 0;
    for (int m = 0; leaf->is_outside && m < MEANINGS; m++) {
        if (m != MEANS_ID)
            f->cost[m] = 0;
    }
}

void shape_fields_read(struct shape *s, struct catalog *c, struct type *root)
{
    struct type *plain = type_make(&s->plain, TYPE_STRUCT, s->name, 0);
    const struct level top = {s, c, NULL, root, plain, .path = s->is_global ? s->name : LAYOUT_NODE};
    if (root)
        struct_add(&top);
    globals_add(top, root != NULL);

    layout_read(&s->layout, &(struct layout_reach){0}, plain);
    for (size_t i = 0; i < s->layout.fields; i++)
        field_restore(s, &s->layout.field[i]);
    s->score = layout_settle(&s->layout);
}
