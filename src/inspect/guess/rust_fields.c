#include "guess/rust_fields.h"

#include <dwarf.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "guess/signature.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/rust_value.h"

#define DEPTH_MOST 3    /* of structs inside the node's */
#define NESTING_MOST 8  /* the same with wrappers */
#define WRAPPERS_MOST 8 /* around one value */
#define NAME_BYTES_MOST 32
#define CONTENT_DEPTH 4 /* value_text prints no deeper */

/* ---- types ---- */

static bool is_string(const struct type *t)
{
    return text_is(t->name, "String") || text_is(t->name, "&str");
}

static bool is_owning_pointer(const struct type *t)
{
    static const char *const names[] = {"Arc<", "Rc<", "alloc::boxed::Box<", NULL};
    const bool is_thin = t->size == sizeof(uint64_t);
    return t->kind == TYPE_POINTER && is_thin && text_starts_any(t->name, names);
}

static bool is_tuple(const struct type *t)
{
    return t->fields && text_is(t->field->name, "__0");
}

static bool is_list(const struct type *t)
{
    return t->kind == TYPE_SEQUENCE || (t->kind == TYPE_MAP && t->layout == MAP_RING);
}

/* Newtypes and atomics have the size of their number. */
static struct type *unwrapped(struct type *t)
{
    return value_unwrapped(value_at(t, 0)).type;
}

static struct type *option_content(struct type *t)
{
    for (size_t i = 0; rust_is_option(t) && i < t->fields; i++) {
        if (type_ready(t->field[i].type)->fields)
            return type_ready(t->field[i].type->field->type);
    }
    return NULL;
}

static bool can_be_name(struct type *t)
{
    const bool is_bytes = unwrapped(t)->kind == TYPE_ARRAY && t->size <= NAME_BYTES_MOST;
    return type_is_number(unwrapped(t)) || is_string(unwrapped(t)) || is_bytes || text_starts(t->name, "SocketAddr");
}

/* Equal values of such a type are printed alike on all nodes. A raw pointer or a hash table may not be. */
static bool is_comparable(struct type *t, int depth)
{
    t = type_ready(t);
    if (type_is_number(t) || t->kind == TYPE_BOOL || t->kind == TYPE_FLOAT || value_is_text(value_at(t, 0)))
        return true;
    if (depth == CONTENT_DEPTH)
        return false;
    if (t->kind == TYPE_SEQUENCE || t->kind == TYPE_ARRAY || is_owning_pointer(t))
        return is_comparable(t->element, depth + 1);
    for (size_t i = 0; i < t->fields; i++) {
        if (!is_comparable(t->field[i].type, depth + (t->kind == TYPE_STRUCT)))
            return false;
    }
    return t->kind == TYPE_STRUCT || t->kind == TYPE_VARIANT;
}

/* The namespaces at the top of a unit, in their order. A type's crate is the last one before it. */
struct unit_roots {
    size_t count;
    Dwarf_Die root[];
};

static const char *crate_of(struct map *units, struct type *t)
{
    struct unit_roots *u = map_get(units, (uintptr_t)t->die.cu);
    Dwarf_Die unit, child;
    if (!u && dwarf_diecu(&t->die, &unit, NULL, NULL)) {
        u = xcalloc(1, sizeof *u);
        for (int end = dwarf_child(&unit, &child); !end; end = dwarf_siblingof(&child, &child)) {
            if (dwarf_tag(&child) != DW_TAG_namespace)
                continue;
            u = xrealloc(u, sizeof *u + (u->count + 1) * sizeof *u->root);
            u->root[u->count++] = child;
        }
        map_put(units, (uintptr_t)t->die.cu, u);
    }
    size_t i = u ? u->count : 0;
    while (i && u->root[i - 1].addr > t->die.addr)
        i--;
    return i ? dwarf_diename(&u->root[i - 1]) ?: "" : "";
}

enum rust_role rust_role_of(const char *name)
{
    size_t length;
    name = rust_short_name(name, &length);
    char own[SIMPLE_NAME];
    snprintf(own, sizeof own, "%.*s", (int)length, name);
    if (name_is_usual(own, MEANS_FOLLOWER))
        return RUST_FOLLOWER;
    if (name_is_usual(own, MEANS_CANDIDATE))
        return RUST_CANDIDATE;
    return name_is_usual(own, MEANS_LEADER) ? RUST_LEADER : RUST_NO_ROLE;
}

static bool is_role_enum(struct type *t)
{
    unsigned roles = 0;
    for (size_t i = 0; (type_is_number(t) || t->kind == TYPE_VARIANT) && i < t->fields; i++)
        roles |= 1u << rust_role_of(t->field[i].name);
    return roles >> RUST_FOLLOWER & 1 && roles >> RUST_LEADER & 1;
}

/* As the field `role: R` of Node<R>. */
static bool is_role_argument(const struct type *outer, const struct type *t)
{
    size_t length;
    const char *name = rust_short_name(t->name, &length);
    const char *arguments = strchr(outer->name, '<');
    return rust_role_of(t->name) && arguments && memmem(arguments, strlen(arguments), name, length);
}

/* Returns a bit for each of the meanings that decide whether a type can be a node. */
static unsigned meanings_find(struct type *t, int depth)
{
    static const enum meaning wanted[] = {MEANS_TERM, MEANS_VOTE, MEANS_COMMIT};
    unsigned found = 0;
    t = type_ready(t);
    if (depth == NESTING_MOST)
        return 0;
    if (is_owning_pointer(t))
        return meanings_find(t->element, depth + 1);
    for (size_t i = 0; (t->kind == TYPE_STRUCT || is_role_enum(t)) && i < t->fields && t->field[i].type; i++) {
        for (size_t k = 0; k < sizeof wanted / sizeof *wanted; k++)
            found |= (unsigned)name_suggests(t->field[i].name, wanted[k]) << wanted[k];
        found |= meanings_find(t->field[i].type, depth + 1);
    }
    return found;
}

bool rust_type_is_promising(struct type *t)
{
    const unsigned found = meanings_find(t, 0);
    return (found & 1u << MEANS_TERM) && found != 1u << MEANS_TERM;
}

/* ---- paths ---- */

/* A value inside the node. */
struct place {
    struct type *type;
    char path[LAYOUT_PATH];
    size_t short_length; /* The path up to here finds the same fields; 0: only the whole path does. */
    struct type *lock;   /* at that length */
    unsigned pointers;   /* to follow after the path */
    char owner[LAYOUT_PATH];
    bool is_too_long;
};

static void place_enter(struct place *p, const struct type_field *f)
{
    uint64_t offset;
    const size_t used =
        p->short_length && type_field_find(p->lock, f->name, &offset) == f ? p->short_length : strlen(p->path);
    const char *name = f->name + (text_starts(f->name, "__") ? 2 : 0);
    p->is_too_long |= (size_t)snprintf(p->path + used, sizeof p->path - used, ".%s", name) >= sizeof p->path - used;
    p->type = type_ready(f->type);
    p->short_length = p->pointers = 0;
}

static void place_write(const struct place *p, char out[LAYOUT_PATH])
{
    const size_t stars = p->pointers;
    memset(out, '*', stars);
    text_copy(p->path, out + stars, LAYOUT_PATH - stars);
}

/* The guards of a RefCell and of tokio's RwLock point to the content, and other guards to the lock. */
static void lock_enter(struct place *p)
{
    uint64_t offset;
    struct type *lock = p->type;
    const size_t length = strlen(p->path);
    place_write(p, p->owner);
    place_enter(p, rust_lock_cell(lock));
    place_enter(p, p->type->field);
    if (text_starts(lock->name, "RefCell<") || type_field_find(lock, "mr", &offset))
        place_write(p, p->owner);
    p->lock = lock;
    p->short_length = length;
}

static void wrappers_enter(struct place *p)
{
    for (int depth = 0; depth < WRAPPERS_MOST; depth++) {
        const struct type_field *only = rust_only_field(p->type);
        if (is_owning_pointer(p->type)) {
            p->type = type_ready(p->type->element);
            p->pointers++;
        } else if (rust_lock_content(p->type)) {
            lock_enter(p);
        } else if (text_starts(p->type->name, "Atomic")) {
            place_write(p, p->owner);
            return;
        } else if (only && is_tuple(p->type) && !can_be_name(p->type)) {
            place_enter(p, only);
        } else {
            return;
        }
    }
}

/* ---- the plain struct ---- */

struct level {
    struct type *plain;
    char path[LAYOUT_PATH];
    unsigned depth;
};

static struct type *plain_make(struct type *like)
{
    return type_make(like->owner, TYPE_STRUCT, "", like->size);
}

static void plain_add(struct type *plain, const char *name, struct type *t)
{
    *ARRAY_ADD(plain->field, plain->fields) = (struct type_field){xstrdup(name), .type = t};
}

static struct rust_leaf *leaf_add(struct rust_fields *f, const struct level *in, const char *name,
                                  const struct place *p, struct type *plain)
{
    struct rust_leaf *leaf = ARRAY_ADD(f->leaf, f->leaves);
    *leaf = (struct rust_leaf){.type = p->type};
    snprintf(leaf->plain, sizeof leaf->plain, "%.100s.%.50s", in->path, name);
    place_write(p, leaf->real);
    text_copy(p->owner, leaf->owner, sizeof leaf->owner);
    plain_add(in->plain, name, plain);
    return leaf;
}

/* Frees `expression`. */
static void leaf_rewrite(struct rust_leaf *leaf, char *expression)
{
    text_copy(expression, leaf->real, sizeof leaf->real);
    free(expression);
}

static void role_add(struct rust_fields *f, const struct level *in, const struct place *p)
{
    uint64_t offset;
    struct rust_leaf *leaf =
        leaf_add(f, in, type_field_find(in->plain, "role", &offset) ? "mode" : "role", p, &type_text);
    leaf_rewrite(leaf, xasprintf("type(%s)", leaf->real));
}

static struct type *entry_of(struct type *list)
{
    struct type *entry = type_ready(list->element);
    return is_owning_pointer(entry) ? type_ready(entry->element) : entry;
}

/* A tuple has no names. If it is a number and something else, they are the term and the command. */
static bool is_term_pair(struct type *entry)
{
    return entry->fields == 2 && is_tuple(entry) && type_is_number(unwrapped(entry->field[0].type)) &&
           !type_is_number(unwrapped(entry->field[1].type));
}

static struct type *plain_entry(struct type *entry)
{
    struct type *plain = plain_make(entry);
    for (size_t i = 0; entry->kind == TYPE_STRUCT && i < entry->fields; i++) {
        struct type *t = type_ready(entry->field[i].type);
        const char *name = is_term_pair(entry) ? (i ? "command" : "term") : entry->field[i].name;
        if (type_is_number(unwrapped(t)) && !unwrapped(t)->fields)
            plain_add(plain, name, &type_uint);
        else if (text_is(t->name, "Bytes") || is_comparable(t, 0))
            plain_add(plain, name, &type_text);
    }
    return plain;
}

static void struct_add(struct rust_fields *f, const struct level *in, const struct place *p);

static bool is_part(const struct rust_fields *f, struct type *t)
{
    static const char *const words[] = {"RaftLog", "HardState", "Persistent", "Volatile", "Storage", NULL};
    if (t->kind != TYPE_STRUCT || !t->fields || is_tuple(t))
        return false;
    return text_is(crate_of(f->units, t), f->crate) || (!strchr(t->name, '<') && text_mentions_any(t->name, words));
}

static void part_add(struct rust_fields *f, const struct level *in, const char *name, const struct place *p)
{
    struct level inner = {plain_make(p->type), .depth = in->depth + 1};
    snprintf(inner.path, sizeof inner.path, "%.100s.%.50s", in->path, name);
    struct_add(f, &inner, p);
    plain_add(in->plain, name, inner.plain);
}

static void field_add(struct rust_fields *f, const struct level *in, const struct place *outer,
                      const struct type_field *field)
{
    struct place p = *outer;
    place_enter(&p, field);
    wrappers_enter(&p);
    if (p.is_too_long)
        return;

    const char *name = field->name;
    struct type *t = p.type, *inner = unwrapped(t), *optional = option_content(t);
    const bool is_index = optional && type_is_number(unwrapped(optional)) && strstr(name, "commit");
    if (is_role_enum(t) || is_role_argument(outer->type, t)) {
        role_add(f, in, &p);
    } else if (is_index) { /* None stands before the first entry. */
        struct rust_leaf *leaf = leaf_add(f, in, name, &p, &type_int);
        leaf_rewrite(leaf, xasprintf("(%s == None ? -1 : %s + 0)", leaf->real, leaf->real));
    } else if (type_is_number(inner) || inner->kind == TYPE_BOOL) {
        leaf_add(f, in, name, &p,
                 inner->kind == TYPE_BOOL  ? &type_bool
                 : inner->kind == TYPE_INT ? &type_int
                                           : &type_uint);
    } else if (can_be_name(optional ?: t)) {
        leaf_add(f, in, name, &p, &type_text);
    } else if (is_list(t) && entry_of(t)->kind == TYPE_STRUCT) {
        p.pointers = 0;
        leaf_add(f, in, name, &p, type_slice_of(t->owner, plain_entry(entry_of(t))));
    } else if (t->kind == TYPE_MAP && !t->is_set && type_is_number(unwrapped(t->key))) {
        struct type *map = type_make(t->owner, TYPE_MAP, "", t->size);
        map->key = &type_uint;
        map->element = plain_entry(entry_of(t));
        p.pointers = 0;
        leaf_add(f, in, name, &p, map);
    } else if (in->depth < DEPTH_MOST && is_part(f, t)) {
        part_add(f, in, name, &p);
    }
}

static void struct_add(struct rust_fields *f, const struct level *in, const struct place *p)
{
    for (size_t i = 0; i < p->type->fields; i++)
        field_add(f, in, p, &p->type->field[i]);
}

/* ---- an enum with a node for each role ---- */

static void variant_add(struct rust_fields *f, const struct type_field *variant)
{
    struct place p = {type_ready(variant->type), .path = LAYOUT_NODE};
    f->plain = plain_make(p.type);
    wrappers_enter(&p);
    if (p.type->kind == TYPE_STRUCT)
        struct_add(f, &(struct level){f->plain, .path = LAYOUT_NODE}, &p);
}

static bool has_real(const struct rust_fields *f, const char *real)
{
    for (size_t i = 0; i < f->leaves; i++) {
        if (text_is(f->leaf[i].real, real))
            return true;
    }
    return false;
}

static void plain_remove(struct type *plain, const char *path)
{
    const size_t length = strcspn(path, ".");
    for (size_t i = 0; i < plain->fields; i++) {
        struct type_field *field = &plain->field[i];
        if (strlen(field->name) != length || strncmp(field->name, path, length) != 0)
            continue;
        if (path[length])
            plain_remove(field->type, path + length + 1);
        else
            *field->name = 0;
    }
}

/* A field access opens the variant at hand, so the node has the fields that all roles have. */
static void variants_add(struct rust_fields *f, struct type *t)
{
    for (const struct type_field *variant = t->field; variant < t->field + t->fields; variant++) {
        struct rust_fields other = {.crate = f->crate, .units = f->units};
        if (!rust_role_of(variant->name))
            continue;
        variant_add(f->plain ? &other : f, variant);
        for (size_t i = 0; other.plain && i < f->leaves; i++) {
            if (!has_real(&other, f->leaf[i].real) || text_starts(f->leaf[i].real, "type("))
                plain_remove(f->plain, f->leaf[i].plain + strlen(LAYOUT_NODE "."));
        }
        rust_fields_fini(&other);
    }
    role_add(f, &(struct level){f->plain, .path = LAYOUT_NODE}, &(struct place){t, .path = LAYOUT_NODE});
}

void rust_fields_read(struct rust_fields *f, struct type *t, struct map *units)
{
    *f = (struct rust_fields){.crate = crate_of(units, t), .units = units};
    if (t->kind == TYPE_VARIANT && is_role_enum(t)) {
        variants_add(f, t);
        return;
    }
    f->plain = plain_make(t);
    if (t->kind == TYPE_STRUCT)
        struct_add(f, &(struct level){f->plain, .path = LAYOUT_NODE}, &(struct place){t, .path = LAYOUT_NODE});
}

void rust_fields_fini(struct rust_fields *f)
{
    free(f->leaf);
}

/* ---- back to the real type ---- */

const struct rust_leaf *rust_leaf_find(const struct rust_fields *f, const struct layout_field *restored)
{
    for (size_t i = 0; restored && i < f->leaves; i++) {
        if (text_is(f->leaf[i].real, restored->path))
            return &f->leaf[i];
    }
    return NULL;
}

/* The crate `bytes` shares its buffers, so only the bytes themselves are alike on all nodes. */
static void entry_restore(struct type *entry, struct layout *l)
{
    uint64_t offset;
    const struct type_field *content = l->entry_content ? type_field_find(entry, l->entry_content, &offset) : NULL;
    if (is_term_pair(entry)) {
        l->entry_term = "0";
        l->entry_content = l->entry_content ? "1" : NULL;
    } else if (content && text_is(content->type->name, "Bytes")) {
        char *text = xasprintf("%s.ptr[:e.%s.len]", content->name, content->name);
        l->entry_content = type_make(entry->owner, TYPE_OPAQUE, text, 0)->name; /* lasts as long as the other names */
        free(text);
    }
}

void rust_layout_restore(const struct rust_fields *f, struct layout *l)
{
    for (struct layout_field *field = l->field; field < l->field + l->fields; field++) {
        size_t i = f->leaves;
        while (i > 0 && !text_is(f->leaf[i - 1].plain, field->path))
            i--;
        if (i)
            text_copy(f->leaf[i - 1].real, field->path, sizeof field->path);
    }
    const struct rust_leaf *log = rust_leaf_find(f, layout_find(l, MEANS_LOG) ?: layout_find(l, MEANS_LOG_MAP));
    if (log)
        entry_restore(entry_of(log->type), l);
}
