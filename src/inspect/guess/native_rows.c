/* Reads the fields of an object that may be a node. */
#include <stdlib.h>

#include "guess/native_survey.h"
#include "util/alloc.h"
#include "util/text.h"

#define IDLE_CHANGES_MOST 4 /* A field that changes more often in an idle node is a timer, a counter or a buffer. */

struct reading {
    struct watched *watched;
    const struct object *object;
    struct program *program;
};

void watched_init(struct watched *w, struct shape *s)
{
    *w = (struct watched){.shape = s};
    for (size_t i = 0; i < s->layout.fields; i++) {
        const struct leaf *leaf = shape_leaf(s, &s->layout.field[i]);
        w->field[i] = expr_parse(&(const char *){leaf->path}, NULL);
        if (!*leaf->class)
            continue;
        char *guard = xasprintf("type(%s) == \"%.*s\"", leaf->interface, (int)strcspn(leaf->class, "<"), leaf->class);
        w->guard[i] = expr_parse(&(const char *){guard}, NULL);
        free(guard);
    }
    extents_init(w);
}

struct object *object_add(struct watched *w, struct object o)
{
    o.state = xcalloc(w->extents + 1, sizeof *o.state);
    o.use = xcalloc(w->shape->entrances + 1, sizeof *o.use);
    return *ARRAY_ADD(w->object, w->objects) = xmemdup(&o, sizeof o);
}

static void object_free(struct object *o)
{
    for (size_t i = 0; i < o->rows; i++) {
        free(o->row[i]->value);
        free(o->row[i]->view);
        free(o->row[i]);
    }
    free(o->row);
    free(o->state);
    free(o->use);
    free(o);
}

void watched_fini(struct watched *w)
{
    for (size_t i = 0; i < LAYOUT_FIELDS; i++) {
        expr_free(w->field[i]);
        expr_free(w->guard[i]);
    }
    for (size_t i = 0; i < w->objects; i++)
        object_free(w->object[i]);
    free(w->object);
    map_free(&w->texts);
    extents_fini(w);
}

static bool name_find(void *reading, struct reader *r, const char *name, struct value *out)
{
    const struct reading *in = reading;
    if (in->object->type && text_is(name, LAYOUT_NODE)) {
        *out = value_at(in->object->type, in->object->address);
        return true;
    }
    return dwarf_static_find(in->program, name, name, out) || reader_fails(r, PROBLEM_NAME, NULL);
}

/* A program without RTTI does not show the class. Its fields are then judged by their values alone. */
static bool field_read(struct reading *in, struct reader *r, size_t field, struct value *out)
{
    const struct watched *w = in->watched;
    const struct expr_scope scope = {name_find, .context = in};
    bool has_class;
    if (w->guard[field] && expr_truth(w->guard[field], r, &scope, &has_class) && !has_class)
        return false;
    return w->field[field] && expr_eval(w->field[field], r, &scope, out);
}

static int64_t text_read(struct watched *w, struct reader *r, struct value v)
{
    const char *text;
    size_t length = 0;
    if (v.type->kind == TYPE_SEQUENCE && (!value_length(r, v, &length) || length > LAYOUT_PATH))
        return MISSING;
    if (!value_bytes(r, v, &text, &length) || !length)
        return MISSING;

    const uint64_t hash = map_key(text, length) >> 1;
    char quoted[2 * LEARNED_VALUE];
    if (!map_get(&w->texts, hash))
        map_put(&w->texts, hash, xstrdup(text_quote(text, length, quoted, sizeof quoted)));
    return (int64_t)hash;
}

/* The value of a list is its length. A large buffer is no id, and is not read. */
static int64_t value_read(struct watched *w, struct reader *r, const struct layout_field *f, struct value v)
{
    uint64_t number;
    bool is_signed;
    if (f->kind == FIELD_ENTRIES)
        return v.type->kind != TYPE_POINTER && value_length(r, v, &number) ? (int64_t)number : 0;
    if (f->kind == FIELD_TEXT)
        return field_is_unnamed(f) && v.type->size > LAYOUT_PATH ? MISSING : text_read(w, r, v);
    return value_integer(r, v, &number, &is_signed) ? (int64_t)number : MISSING;
}

struct row *row_read(struct watched *w, struct object *o, const struct hit *h, struct read_words *words)
{
    const struct layout *l = &w->shape->layout;
    struct reading in = {w, o, h->program};
    struct value v[LAYOUT_FIELDS];
    int64_t value[LAYOUT_FIELDS];
    for (size_t i = 0; i < l->fields; i++) {
        const bool is_restless = o->idle_changes[i] == IDLE_CHANGES_MOST && !l->field[i].cost[MEANS_TERM];
        h->reader->words = is_restless ? NULL : words;
        value[i] = field_read(&in, h->reader, i, &v[i]) ? value_read(w, h->reader, &l->field[i], v[i]) : MISSING;
        if (o->rows && value[i] != o->row[o->rows - 1]->value[i] && o->idle_changes[i] < IDLE_CHANGES_MOST)
            o->idle_changes[i]++;
    }
    h->reader->words = NULL;
    if (o->rows && !memcmp(value, o->row[o->rows - 1]->value, l->fields * sizeof *value))
        return NULL;

    struct row *row = *ARRAY_ADD(o->row, o->rows) = xmalloc(sizeof *row);
    *row = (struct row){o, .value = xmemdup(value, l->fields * sizeof *value)};
    row->view = xcalloc(w->extents + 1, sizeof *row->view);
    for (size_t i = 0; i < w->lists; i++) {
        if (row_value(w, row, w->list[i].field) != MISSING)
            extents_see(w, &w->list[i], row, h->reader, v[w->list[i].field - l->field]);
    }
    const struct layout_field *term = layout_find(l, MEANS_TERM);
    if (!o->term_address && row_value(w, row, term) > 0)
        o->term_address = v[term - l->field].address;
    return row;
}
