#include "probe/layout.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define DEPTH_MOST 4          /* of named structs inside the node's */
#define LEVELS_MOST 8         /* the same with wrappers and base classes */
#define INTERFACES_MOST 2     /* in one path */
#define LEAPS_MOST 3          /* interfaces, and pointers whose names suggest no part of the node */
#define FIELDS_SEEN_MOST 1500 /* A server may reach its whole program. */
#define DEPTH_COST 3
#define REMOTE_COST 2
#define RARE_COST 10
#define TYPE_COST 12    /* Only the name of the field's type suggests the meaning. */
#define UNNAMED_MOST 96 /* fields. The rest of the room is for those that have a meaning. */
#define FULL_SCORE 30
#define RECORD_MOST 32 /* bytes */

#define KIND(kind) (1u << FIELD_##kind)
#define NAMES (KIND(NUMBER) | KIND(TEXT) | KIND(RECORD))
#define FLAGS (KIND(NUMBER) | KIND(BOOL))

/* The kinds of fields that can have each meaning. */
static const unsigned kinds[MEANINGS] = {
    [MEANS_TERM] = KIND(NUMBER),
    [MEANS_VOTE] = NAMES | KIND(OPTIONAL),
    [MEANS_VOTE_TERM] = KIND(NUMBER),
    [MEANS_COMMIT] = KIND(NUMBER),
    [MEANS_ID] = NAMES,
    [MEANS_GROUP] = NAMES,
    [MEANS_ROLE] = FLAGS | KIND(TEXT),
    [MEANS_STOPPED] = FLAGS,
    [MEANS_RUNNING] = FLAGS,
    [MEANS_BASE] = KIND(NUMBER),
    [MEANS_BASE_TERM] = KIND(NUMBER),
    [MEANS_LAST] = KIND(NUMBER),
    [MEANS_LAST_TERM] = KIND(NUMBER),
    [MEANS_LOCK] = KIND(LOCK),
    [MEANS_LOG] = KIND(ENTRIES),
    [MEANS_LOG_MAP] = KIND(ENTRY_MAP),
    [MEANS_STORAGE] = KIND(OBJECT),
};

/* The one value of a struct that guards, saves or watches it. */
static const char *const wrapped_names[] = {"v", "val", "value", "item", "inner", NULL};

/* ---- types ---- */

static struct type *pointed(struct type *t)
{
    t = type_ready(t);
    return t->kind == TYPE_POINTER ? type_ready(t->element) : t;
}

/* Atomics, cells and Rust's newtypes stand for the number in them. */
static struct type *unwrapped(struct type *t)
{
    if (t->kind != TYPE_STRUCT)
        return t;
    const bool is_wrapper =
        strstr(t->name, "tomic") || strstr(t->name, "Cell<") || (t->fields == 1 && !strcmp(t->field[0].name, "__0"));
    for (int level = 0; is_wrapper && level < LEVELS_MOST && t->kind == TYPE_STRUCT && t->fields; level++) {
        struct type *last = type_ready(t->field[t->fields - 1].type);
        if (last->size != t->size)
            break;
        t = last;
    }
    return t;
}

static bool is_number(struct type *t)
{
    t = unwrapped(type_ready(t));
    return t->kind == TYPE_INT || t->kind == TYPE_UINT;
}

/* The []byte of Go holds snapshots and other bulk. */
static bool is_text(struct type *t)
{
    return value_is_text(value_at(t, 0)) && !text_starts(t->name, "[]");
}

static bool is_lock(struct type *t)
{
    const char *dot = strchr(t->name, '.');
    return t->kind == TYPE_STRUCT && dot && (!strcmp(dot, ".Mutex") || !strcmp(dot, ".RWMutex"));
}

static bool is_function(struct type *t)
{
    return t->kind == TYPE_POINTER && t->address && !t->element && !text_starts(t->name, "chan") &&
           !text_starts(t->name, "<-") && !text_starts(t->name, "unsafe.");
}

static bool is_of_library(struct type *t)
{
    static const char *const packages[] = {"sync.", "time.", "os.", "context.", "rand.", "net.", "http.", NULL};
    return text_starts_any(t->name, packages) || strstr(t->name, "ogger") || is_lock(t);
}

bool layout_interface_is_general(const struct type *interface)
{
    static const char *const general[] = {"error",         "fmt.",      "io.",   "proto.", "protoiface.",
                                          "protoreflect.", "encoding.", "json.", "sort.",  NULL};
    return !interface->has_methods || text_starts_any(interface->name, general);
}

/* The indices of the structs that the interface may hold, and then SIZE_MAX. Many walks meet the same interface. */
static const size_t *holders_list(struct layout_reach *reach, struct type *interface)
{
    size_t *list = map_get(&reach->holders, (uintptr_t)interface), count = 0;
    if (list)
        return list;
    list = xmalloc((reach->helds + 1) * sizeof *list);
    for (size_t i = 0; !layout_interface_is_general(interface) && i < reach->helds; i++) {
        if (type_go_implements(reach->held[i], interface))
            list[count++] = i;
    }
    list[count] = SIZE_MAX;
    map_put(&reach->holders, (uintptr_t)interface, list);
    return list;
}

/* ---- entries ---- */

static const char *const content_words[] = {"command", "cmd", "data", "payload", "content", "value", "op", "msg", NULL};

enum entry_meaning layout_entry_meaning(const char *name)
{
    char simple[SIMPLE_NAME];
    name_simplify(name, simple);
    if (strstr(simple, "snap") || strstr(simple, "prev"))
        return ENTRY_OTHER;
    if (name_suggests(name, MEANS_ENTRY_TERM))
        return ENTRY_TERM;
    if (name_suggests(name, MEANS_ENTRY_INDEX))
        return ENTRY_INDEX;
    const bool is_command = text_starts_any(simple, content_words) || text_ends_any(simple, content_words);
    return is_command || text_is(simple, "key") || text_is(simple, "val") ? ENTRY_COMMAND : ENTRY_OTHER;
}

/* Protocol buffers keep a number behind a pointer. */
static const char *entry_number(struct type *entry, enum meaning m, size_t skipped)
{
    for (enum grade grade = GRADE_USUAL; entry->kind == TYPE_STRUCT && grade < GRADE_NEVER; grade++) {
        for (size_t i = 0; i < entry->fields; i++) {
            const struct type_field *f = &entry->field[i];
            if (name_grade(f->name, m) == grade && is_number(pointed(f->type)) && !skipped--)
                return f->name;
        }
    }
    return NULL;
}

static const char *entry_term(const char *own_term, struct type *entry)
{
    const char *name = entry_number(entry, MEANS_ENTRY_TERM, 0);
    for (size_t i = 0; !name && own_term && entry->kind == TYPE_STRUCT && i < entry->fields; i++) {
        const struct type_field *f = &entry->field[i];
        name = !strcasecmp(f->name, own_term) && is_number(f->type) ? f->name : NULL;
    }
    return name;
}

static bool has_number(const struct type *t, const char *ending)
{
    for (size_t i = 0; i < t->fields; i++) {
        if (text_ends_caseless(t->field[i].name, ending) && is_number(t->field[i].type))
            return true;
    }
    return false;
}

const char *layout_shared_name(struct type *t)
{
    static const char *const others[] = {"id", "index", "seq", "size", "count", "time", "port", "len", "pos", NULL};
    for (size_t i = 0; i < t->fields; i++) {
        struct type *list = type_ready(t->field[i].type);
        struct type *entry = list->kind == TYPE_SEQUENCE ? pointed(list->element) : &type_opaque;
        for (size_t k = 0; entry->kind == TYPE_STRUCT && entry != t && k < entry->fields; k++) {
            const struct type_field *f = &entry->field[k];
            if (is_number(f->type) && has_number(t, f->name) && !text_mentions_any(f->name, others))
                return f->name;
        }
    }
    return NULL;
}

/* An entry may keep its term in a part, such as the message that is sent. NULL: it has the term itself, or nowhere. */
static const struct type_field *entry_part(const char *own_term, struct type *entry)
{
    if (entry->kind != TYPE_STRUCT || entry_term(own_term, entry))
        return NULL;
    for (size_t i = 0; i < entry->fields; i++) {
        struct type *part = pointed(entry->field[i].type);
        if (strcasestr(part->name, "entry") && entry_term(own_term, part))
            return &entry->field[i];
    }
    return NULL;
}

/* The struct of a collection's elements; NULL if they have no term. */
static struct type *entry_of(struct layout_reach *reach, struct type *collection)
{
    struct type *entry = pointed(collection->element);
    if (entry->kind == TYPE_INTERFACE) {
        const size_t *i = holders_list(reach, entry);
        while (*i != SIZE_MAX && !entry_term(reach->term, reach->held[*i]))
            i++;
        return *i != SIZE_MAX ? reach->held[*i] : NULL;
    }
    return entry_term(reach->term, entry) || entry_part(reach->term, entry) ? entry : NULL;
}

static const char *entry_content(struct type *entry)
{
    for (size_t k = 0; content_words[k]; k++) {
        for (size_t i = 0; i < entry->fields; i++) {
            if (!strcasecmp(entry->field[i].name, content_words[k]))
                return entry->field[i].name;
        }
        for (size_t i = 0; i < entry->fields; i++) {
            const struct type_field *f = &entry->field[i];
            const bool is_plain = is_number(f->type) || type_ready(f->type)->kind == TYPE_BOOL;
            if (!is_plain && strcasestr(f->name, content_words[k]) == f->name)
                return f->name;
        }
    }
    for (size_t i = 0; i < entry->fields; i++) {
        struct type *t = type_ready(entry->field[i].type);
        if (t->kind == TYPE_INTERFACE || (entry->fields == 2 && value_is_text(value_at(t, 0))))
            return entry->field[i].name;
    }
    return NULL;
}

/* Whether the copies of a Go value are equal after a transport has encoded and decoded it. Channels, private fields,
 * the caches of protocol buffers and the monotonic clock of a time do not travel. */
static bool travels_whole(struct type *t, unsigned levels)
{
    t = type_ready(t);
    if (!t->address || t->kind == TYPE_INTERFACE || levels == DEPTH_MOST)
        return true;
    if (t->kind == TYPE_POINTER && !t->element)
        return false;
    for (size_t i = 0; i < t->fields; i++) {
        const struct type_field *f = &t->field[i];
        if (!isupper((unsigned char)*f->name) || text_starts(f->name, "XXX_") || !travels_whole(f->type, levels + 1))
            return false;
    }
    return !t->element || travels_whole(t->element, levels + 1);
}

static const char *comparable_content(struct type *entry)
{
    const char *name = entry_content(entry);
    uint64_t offset;
    return name && travels_whole(type_field_find(entry, name, &offset)->type, 0) ? name : NULL;
}

static const char *entry_path_keep(struct layout *l, size_t slot, const struct type_field *part, const char *name)
{
    if (!name)
        return NULL;
    snprintf(l->entry_path[slot], sizeof l->entry_path[slot], "%s%s%s", part ? part->name : "", part ? "." : "", name);
    return l->entry_path[slot];
}

static void entry_describe(struct layout *l, const struct layout_field *log)
{
    const struct type_field *part = log ? entry_part(l->own_term, log->entry) : NULL;
    struct type *entry = part ? pointed(part->type) : log ? log->entry : &type_opaque;
    for (size_t i = 0; i < LAYOUT_INDEXES; i++)
        l->entry_index[i] = entry_path_keep(l, i, part, entry_number(entry, MEANS_ENTRY_INDEX, i));
    l->entry_term = entry_path_keep(l, LAYOUT_INDEXES, part, entry_term(l->own_term, entry));
    l->entry_content = entry_path_keep(l, LAYOUT_INDEXES + 1, part, comparable_content(entry));
}

/* ---- fields ---- */

static bool kind_find(struct layout_reach *reach, struct layout_field *f)
{
    struct type *t = f->type, *target = pointed(t);
    const bool is_collection = t->kind == TYPE_SEQUENCE || (t->kind == TYPE_MAP && is_number(t->key));
    if (unwrapped(t)->kind == TYPE_BOOL)
        f->kind = FIELD_BOOL;
    else if (is_number(t))
        f->kind = FIELD_NUMBER;
    else if (is_text(t))
        f->kind = FIELD_TEXT;
    else if (is_lock(target))
        f->kind = FIELD_LOCK;
    else if (is_number(target) || is_text(target) || (t->kind == TYPE_VARIANT && !strncasecmp(t->name, "option", 6)))
        f->kind = FIELD_OPTIONAL;
    else if (is_collection && (f->entry = entry_of(reach, t)) != NULL)
        f->kind = t->kind == TYPE_MAP ? FIELD_ENTRY_MAP : FIELD_ENTRIES;
    else if (t->kind == TYPE_POINTER && target->kind == TYPE_STRUCT)
        f->kind = FIELD_OBJECT;
    else if (t->size <= RECORD_MOST && (t->kind == TYPE_ARRAY || strcasestr(t->name, "uuid")))
        f->kind = FIELD_RECORD;
    else
        return false;
    return true;
}

/* A struct inside the node's. */
struct nesting {
    const struct nesting *outer;
    struct type *type;
    char path[LAYOUT_PATH];
    char name[SIMPLE_NAME];
    unsigned depth, levels, interfaces, leaps;
    bool is_indirect, is_remote, is_foreign;
    bool has_entries;
    bool is_transport;              /* Only the node's address is of use there. */
    bool is_configuration;          /* It may have the index of a committed configuration. */
    const struct nesting *named_in; /* the struct that has the field `name`; NULL for the node */
};

struct walk {
    struct layout *layout;
    struct layout_reach *reach;
    bool has_unstable;
    size_t fields_seen;
};

/* A name inside a struct is tried with that struct's name in front too, so that `snapshot.index` is found like
 * `snapshotIndex`. */
static unsigned cost_of(enum meaning m, const struct nesting *in, const char *name)
{
    char whole[2 * SIMPLE_NAME];
    snprintf(whole, sizeof whole, "%s%s", in->name, name);
    const bool is_of_entry = m >= MEANS_BASE && m <= MEANS_LAST_TERM;
    const bool is_own = is_of_entry || m == MEANS_VOTE || !in->is_foreign;
    const unsigned cost = 1 + DEPTH_COST * in->depth + REMOTE_COST * in->is_remote;
    const bool is_log_end = m == MEANS_LAST || m == MEANS_LAST_TERM;
    if ((in->is_transport && m != MEANS_ID) || (is_log_end && strstr(in->name, "snap")))
        return 0;
    const bool is_of_log = is_of_entry || m == MEANS_COMMIT || m == MEANS_LOG || m == MEANS_LOG_MAP;
    if ((in->is_indirect && (m == MEANS_STOPPED || m == MEANS_RUNNING)) || (is_of_log && in->is_configuration))
        return 0;
    if ((is_own && name_is_usual(name, m)) || (*in->name && name_is_usual(whole, m)))
        return cost;
    const bool is_suggested = name_suggests(m == MEANS_LOG ? whole : name, m);
    const bool needs_usual = in->interfaces && (m == MEANS_TERM || m == MEANS_VOTE); /* It may hold anything. */
    return is_own && !needs_usual && is_suggested ? cost + RARE_COST : 0;
}

static bool path_join(const char *outer, const char *name, char out[LAYOUT_PATH])
{
    return snprintf(out, LAYOUT_PATH, "%s%s%s", outer, *name ? "." : "", name) < LAYOUT_PATH;
}

static bool path_enclose(char path[LAYOUT_PATH], const char *before, const char *after)
{
    char inner[LAYOUT_PATH];
    text_copy(path, inner, sizeof inner);
    return snprintf(path, LAYOUT_PATH, "%s%s%s", before, inner, after) < LAYOUT_PATH;
}

static bool has_meaning(const struct layout_field *f)
{
    for (int m = 0; m < MEANINGS; m++) {
        if (f->cost[m])
            return true;
    }
    return false;
}

/* Several structs that an interface may hold can have the same field. */
static void field_keep(struct layout *l, const struct layout_field *field)
{
    if (l->fields >= (has_meaning(field) ? LAYOUT_FIELDS : UNNAMED_MOST))
        return;
    for (const struct layout_field *f = l->field; field->is_remote && f < l->field + l->fields; f++) {
        if (text_is(f->path, field->path))
            return;
    }
    l->field[l->fields++] = *field;
}

static bool is_wrapped(const struct nesting *in, const char *name)
{
    return in->named_in && text_is_any(name, wrapped_names);
}

/* `cur Term` and `st NodeState` say what they are by their types. */
static void type_costs_add(const struct nesting *in, struct layout_field *field)
{
    static const enum meaning typed[] = {MEANS_TERM, MEANS_ROLE};
    const char *dot = strrchr(field->type->name, '.');
    char name[SIMPLE_NAME];
    if (!dot || in->is_foreign || in->is_transport || has_meaning(field))
        return;
    name_simplify(dot + 1, name);
    for (size_t i = 0; i < sizeof typed / sizeof *typed; i++) {
        if ((kinds[typed[i]] >> field->kind & 1) && name_is_usual(name, typed[i]))
            field->cost[typed[i]] = 1 + DEPTH_COST * in->depth + TYPE_COST;
    }
}

static bool has_entries(struct layout_reach *reach, struct type *t)
{
    for (size_t i = 0; i < t->fields; i++) {
        struct type *list = type_ready(t->field[i].type);
        if (list->kind == TYPE_SEQUENCE && entry_of(reach, list))
            return true;
    }
    return false;
}

/* An interface may hold an id. That of an atomic.Value holds a number or a text, and is nil until the first store. */
static bool held_value_open(struct layout_field *field, bool may_be_unset)
{
    char *test = xasprintf("(%s != nil ? *", field->path);
    const bool fits = may_be_unset ? path_enclose(field->path, test, " : \"\")") : path_enclose(field->path, "*", "");
    free(test);
    field->kind = FIELD_TEXT;
    return fits;
}

static void field_add(struct walk *w, const struct nesting *in, const struct type_field *f)
{
    struct layout_field field = {.type = type_ready(f->type), .is_remote = in->is_remote};
    char own[SIMPLE_NAME];
    name_simplify(f->name, own);
    w->layout->has_channel |= !in->is_remote && text_starts(field.type->name, "chan ");
    if (!*own || f->bits || f->name[expr_name_length(f->name)] || text_starts(field.type->name, "time.") ||
        !path_join(in->path, f->name, field.path))
        return;

    const struct nesting *named_in = is_wrapped(in, own) ? in->named_in : in;
    const char *name = named_in == in ? own : in->name;
    const bool may_hold_value = text_is(in->type->name, "atomic.Value") || (!in->depth && name_is_usual(own, MEANS_ID));
    const bool is_held = w->reach->reaches_far && field.type->kind == TYPE_INTERFACE && may_hold_value;
    if (is_held ? !held_value_open(&field, cost_of(MEANS_VOTE, named_in, name)) : !kind_find(w->reach, &field))
        return;
    const bool points_to_atomic = field.kind == FIELD_OPTIONAL && field.type->kind == TYPE_POINTER &&
                                  pointed(field.type)->kind == TYPE_STRUCT && is_number(pointed(field.type));
    if (points_to_atomic && path_enclose(field.path, "*", "")) {
        field.type = unwrapped(pointed(field.type));
        field.kind = FIELD_NUMBER;
    }

    for (int m = 0; m < MEANINGS; m++)
        field.cost[m] = kinds[m] >> field.kind & 1 ? cost_of(m, named_in, name) : 0;
    if (field.kind == FIELD_BOOL && !field.cost[MEANS_ROLE] && cost_of(MEANS_LEADS, named_in, name))
        field.cost[MEANS_ROLE] = cost_of(MEANS_LEADS, named_in, name) + RARE_COST;
    type_costs_add(in, &field);
    if (w->reach->term && !in->depth) {
        const enum meaning m = field.kind == FIELD_ENTRIES ? MEANS_LOG : MEANS_TERM;
        const bool is_shared = field.kind == FIELD_NUMBER && text_ends_caseless(f->name, w->reach->term);
        if (!field.cost[m] && (is_shared || m == MEANS_LOG))
            field.cost[m] = TYPE_COST + (m == MEANS_TERM && strcasecmp(f->name, w->reach->term) != 0);
    }
    field.is_signed_vote = field.cost[MEANS_VOTE] && field.type->kind == TYPE_INT;
    field.is_indirect = in->is_indirect || field.type->kind == TYPE_POINTER;
    const bool may_be_base = field.kind == FIELD_NUMBER && in->has_entries;
    if (has_meaning(&field) || (!is_held && (!in->is_remote || may_be_base)))
        field_keep(w->layout, &field);
}

/* A role that embeds the node has all of the node's methods too. */
static bool inherits_methods(struct type *t, struct type *interface)
{
    for (size_t i = 0; i < t->fields; i++) {
        struct type *base = pointed(t->field[i].type);
        const bool is_node = t->field[i].is_embedded && type_ready(t->field[i].type)->kind == TYPE_POINTER;
        if (is_node && base->kind == TYPE_STRUCT && type_go_implements(base, interface))
            return true;
    }
    return false;
}

static bool may_hold_leader(struct layout_reach *reach, struct type *interface)
{
    for (const size_t *i = holders_list(reach, interface); *i != SIZE_MAX; i++) {
        struct type *t = reach->held[*i];
        if (strcasestr(t->name, "leader") && !inherits_methods(t, interface))
            return true;
    }
    return false;
}

/* A role may be the type that an interface holds, or the function that handles the next message. */
static void dynamic_role_add(struct walk *w, const struct nesting *in, const struct type_field *f)
{
    static const char *const handlers[] = {"step", "tick", "state", "role", "handle", "loop", "run", NULL};
    struct layout_field field = {.type = type_ready(f->type), .kind = FIELD_TEXT, .is_remote = true};
    const bool is_interface = field.type->kind == TYPE_INTERFACE && field.type->has_methods;
    char name[SIMPLE_NAME];
    if (in->is_foreign || in->is_transport || (!is_interface && !is_function(field.type)))
        return;

    name_simplify(f->name, name);
    const unsigned cost = 1 + DEPTH_COST * in->depth + REMOTE_COST;
    if (is_interface && may_hold_leader(w->reach, field.type))
        field.cost[MEANS_ROLE] = cost;
    else if (is_interface ? cost_of(MEANS_ROLE, in, name) != 0 : text_starts_any(name, handlers))
        field.cost[MEANS_ROLE] = cost + TYPE_COST;
    if (has_meaning(&field) && path_join(in->path, f->name, field.path) && path_enclose(field.path, "type(", ")"))
        field_keep(w->layout, &field);
}

static bool is_on_path(const struct nesting *in, const struct type *t)
{
    while (in && in->type != t)
        in = in->outer;
    return in != NULL;
}

static void struct_add(struct walk *w, const struct nesting *in);

static void inner_add(struct walk *w, struct nesting *next, struct type *inner)
{
    const bool is_number_itself = is_number(inner) || unwrapped(inner)->kind == TYPE_BOOL;
    next->type = inner;
    if (inner->kind == TYPE_STRUCT && !is_number_itself && !is_of_library(inner) && !is_on_path(next->outer, inner)) {
        next->has_entries = next->is_remote && !next->is_transport && has_entries(w->reach, inner);
        struct_add(w, next);
    }
}

static bool names_a_value(const struct nesting *in, const char *name)
{
    for (int m = 0; m < MEANS_BASE_TERM; m++) {
        if (name_is_usual(name, m))
            return !in->is_foreign;
    }
    return name_is_usual(name, MEANS_LAST) || name_is_usual(name, MEANS_LAST_TERM);
}

static void part_add(struct walk *w, const struct nesting *in, const struct type_field *f)
{
    struct layout_reach *reach = w->reach;
    struct type *t = type_ready(f->type);
    struct nesting next = *in;
    char name[SIMPLE_NAME];
    name_simplify(f->name, name);
    next.outer = in;
    next.levels++;
    if (!is_wrapped(in, name)) {
        next.depth += !f->is_embedded || t->kind != TYPE_STRUCT;
        if (!f->is_embedded || strchr(in->type->name, '.')) { /* In Go, `Log Log` looks embedded. */
            text_copy(name, next.name, sizeof next.name);
            next.named_in = in;
            next.is_configuration |= text_starts(name, "configs") || text_starts(name, "configuration");
            next.is_foreign |= (!f->is_embedded || t->kind != TYPE_STRUCT) && name_suggests(name, MEANS_FOREIGN);
        }
    }
    if (next.depth > DEPTH_MOST || next.levels > LEVELS_MOST || !path_join(in->path, f->name, next.path))
        return;

    w->has_unstable |= text_is(name, "unstable") && pointed(t)->kind == TYPE_STRUCT;
    const bool is_outside = reach->reaches_far && name_suggests(name, MEANS_OUTSIDE);
    next.is_transport = is_outside && !in->depth && text_starts(name, "transport");
    const bool is_base = f->is_embedded && (!reach->reaches_far || !t->address); /* `pipe *pipe` looks embedded too. */
    const bool is_named_part = name_suggests(name, MEANS_PART) && !is_outside;
    const bool is_part = is_base || is_named_part || is_wrapped(in, name) || names_a_value(in, name);
    const bool may_be_part = reach->reaches_far && !next.is_foreign && (!is_outside || next.is_transport);
    next.is_indirect |= t->kind != TYPE_STRUCT;
    const bool is_leap = t->kind == TYPE_INTERFACE || (t->kind == TYPE_POINTER && !is_part);
    next.is_remote |= is_leap;
    next.leaps += is_leap;
    if (next.leaps > LEAPS_MOST || (next.leaps > 1 && w->fields_seen > FIELDS_SEEN_MOST))
        return;
    if (t->kind != TYPE_INTERFACE) {
        inner_add(w, &next, is_part || may_be_part ? pointed(t) : t);
        return;
    }
    if (!may_be_part || ++next.interfaces > INTERFACES_MOST)
        return;
    for (const size_t *i = holders_list(reach, t); *i != SIZE_MAX; i++)
        inner_add(w, &next, reach->held[*i]);
}

static void struct_add(struct walk *w, const struct nesting *in)
{
    const struct type *t = in->type;
    w->fields_seen += t->fields;
    for (size_t i = 0; i < t->fields; i++) {
        field_add(w, in, &t->field[i]);
        if (w->reach->reaches_far)
            dynamic_role_add(w, in, &t->field[i]);
    }
    for (size_t i = 0; !in->is_transport && i < t->fields; i++)
        part_add(w, in, &t->field[i]);
}

/* Messages and saved states have a term and a vote too, but few of the other parts. */
unsigned layout_settle(struct layout *l)
{
    const unsigned parts_least = 4;
    const bool has_end = layout_find(l, MEANS_LAST) && layout_find(l, MEANS_LAST_TERM);
    enum meaning log = layout_find(l, MEANS_LOG) ? MEANS_LOG : MEANS_LOG_MAP;
    entry_describe(l, layout_find(l, log));
    if (!layout_find(l, log) && has_end)
        log = MEANS_LAST;

    const enum meaning counted[] = {MEANS_TERM, MEANS_VOTE, MEANS_COMMIT, MEANS_ID, MEANS_ROLE, log};
    unsigned score = 0, parts = 0;
    for (size_t i = 0; i < sizeof counted / sizeof *counted; i++) {
        const struct layout_field *f = layout_find(l, counted[i]);
        score += f ? FULL_SCORE - f->cost[counted[i]] : 0;
        parts += f != NULL;
    }
    const bool is_shared = layout_find(l, MEANS_LOCK) || l->has_channel;
    const bool commits = layout_find(l, MEANS_COMMIT) && (layout_find(l, log) || layout_find(l, MEANS_ROLE));
    if (l->is_unnamed)
        return layout_find(l, MEANS_TERM) && layout_find(l, MEANS_LOG) ? score : 0;
    const bool decides = layout_find(l, MEANS_VOTE) || commits;
    return layout_find(l, MEANS_TERM) && decides && parts >= parts_least ? score + (is_shared ? FULL_SCORE : 0) : 0;
}

unsigned layout_read(struct layout *l, struct layout_reach *reach, struct type *t)
{
    struct walk w = {l, .reach = reach};
    l->type = type_ready(t);
    l->fields = 0;
    l->has_channel = false;
    l->is_unnamed = reach->term != NULL;
    text_copy(reach->term ? reach->term : "", l->own_term, sizeof l->own_term);
    if (l->type->kind != TYPE_STRUCT)
        return 0;
    struct_add(&w, &(struct nesting){.type = l->type, .path = LAYOUT_NODE});

    /* Libraries that follow etcd keep the end of the log apart from the storage, so no list has all of it. */
    l->has_only_tail = w.has_unstable;
    for (struct layout_field *f = l->field; w.has_unstable && f < l->field + l->fields; f++) {
        if (!strstr(f->path, ".unstable."))
            f->cost[MEANS_LOG] = f->cost[MEANS_LOG_MAP] = f->cost[MEANS_LAST] = f->cost[MEANS_BASE] = 0;
    }
    return layout_settle(l);
}

bool layout_is_message(const struct layout *l)
{
    static const char *const endings[] = {"args",   "request", "req",     "reply", "response",
                                          "resp",   "result",  "message", "msg",   "rpc",
                                          "status", "info",    "stats",   "event", NULL};
    const struct layout_field *lock = layout_find(l, MEANS_LOCK);
    uint64_t offset;
    char name[SIMPLE_NAME];
    if (type_field_find(l->type, "sizeCache", &offset) || type_field_find(l->type, "XXX_unrecognized", &offset))
        return true;
    if (l->has_channel || (lock && !lock->is_remote))
        return false;

    name_simplify(l->type->name, name);
    return text_ends_any(name, endings);
}
