#include "states/compare.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

#define NO_ANCHOR UINT32_MAX
#define PATH_MOST 4096 /* labels: the rest of a longer list or chain is compared, but its differences are not named */

/* A pair of items, and the way to it. */
struct trail {
    const struct trail *up;
    const struct item *item[2];
    const struct label *label;    /* NULL after a pointer */
    const struct trail *anchored; /* the trail at which the anchor is */
    uint32_t labels, anchor;
};

struct trail_queue {
    const struct trail **trail;
    size_t count, done;
};

struct comparer {
    const struct comparison *options;
    struct arena arena;
    struct map visited;
    /* Pointers are followed breadth first, so each object is named by its shortest path. */
    struct trail_queue unanchored, anchored;
    struct label *label;
};

static void inner_find(const struct trail *t, struct mismatch *m)
{
    size_t end = m->path.labels;
    for (; t && t->labels > m->anchor && !m->inner; t = t->up) {
        const struct item *item = t->item[0] ? t->item[0] : t->item[1];
        if (item->shape >= ITEM_SEQUENCE)
            end = t->labels;
        const char *name = t->label && t->label->kind == LABEL_FIELD ? t->label->text : "A";
        if (*name == '_' || (*name >= 'a' && *name <= 'z')) {
            m->inner_name = t->labels;
            m->inner = end;
        }
    }
}

static void mismatch_report(struct comparer *c, const struct trail *t)
{
    if (t->labels > PATH_MOST)
        return;
    struct mismatch m = {{c->label, t->labels}, .item = {t->item[0], t->item[1]}};
    m.anchor = t->anchor == NO_ANCHOR ? t->labels : t->anchor;
    for (const struct trail *at = t; at; at = at->up) {
        m.file = at->item[0] && at->item[0]->file ? at->item[0]->file : m.file;
        if (at->label)
            c->label[at->labels - 1] = *at->label;
        for (int i = 0; at != t && i < 2; i++)
            m.parent[i] = !m.parent[i] && at->item[i]->address ? at->item[i] : m.parent[i];
    }
    inner_find(t, &m);
    c->options->found(c->options->context, &m);
}

static bool number_value(const struct item *item, double *value)
{
    union {
        uint64_t bits;
        float small;
        double large;
    } number = {item->number};
    const bool is_float = item->type->kind == TYPE_FLOAT;
    if (is_float)
        *value = item->type->size == sizeof number.small ? (double)number.small : number.large;
    else
        *value = item->type->kind == TYPE_INT ? (double)(int64_t)item->number : (double)item->number;
    return is_float;
}

/* Decoding JSON into an interface turns an integer into a float. */
static bool numbers_equal(const struct item *a, const struct item *b)
{
    double value[2];
    if (a->type == b->type || !a->type || !b->type || number_value(a, &value[0]) == number_value(b, &value[1]))
        return a->number == b->number;
    return value[0] == value[1];
}

static bool is_empty_behind_pointers(const struct item *item)
{
    item = item_settle(item);
    return item_is_empty(item) && (item->shape != ITEM_TEXT || !item->is_indirect);
}

/* Whether the items are equal, apart from their children. */
static bool items_match(const struct item *a, const struct item *b)
{
    if (a->shape != b->shape)
        return false;
    switch (a->shape) {
    case ITEM_NUMBER: return numbers_equal(a, b);
    case ITEM_TIME: return a->number == b->number;
    case ITEM_TEXT: return a->count == b->count && !memcmp(a->text, b->text, a->count);
    case ITEM_RECORD:
        return a->count == b->count &&
               (a->type == b->type || (a->type && b->type && !strcmp(a->type->name, b->type->name)));
    case ITEM_SEQUENCE: return a->count == b->count;
    default: return true;
    }
}

static bool visit(struct comparer *c, const struct trail *t, const void *anchor, bool marks)
{
    const void *identity[3] = {t->item[0]->child, t->item[1]->child, anchor};
    const uint64_t key = map_key(identity, sizeof identity);
    const bool is_new = !map_get(&c->visited, key);
    if (is_new && marks)
        map_put(&c->visited, key, c);
    return is_new;
}

static bool has_recursion(const struct trail *t)
{
    const struct item *target = t->item[0]->child;
    int steps = 0;
    for (const struct trail *at = t->up; at && target->shape == ITEM_RECORD && steps < 8; at = at->up, steps++) {
        if (at->item[0]->shape == ITEM_RECORD && at->item[0]->type == target->type)
            return true;
    }
    return false;
}

/* An object that several anchors reach is compared under each, since only one of them may be saved. */
static void pointer_compare(struct comparer *c, struct trail *t)
{
    const struct item *a = t->item[0]->child;
    const struct item *b = t->item[1]->child;
    const bool is_shared = c->options->shares_memory && a->address && a->address == b->address;
    if (is_shared || !visit(c, t, NULL, false))
        return;
    if (has_recursion(t)) {
        t->anchor = t->anchored ? t->anchor : t->labels;
        t->anchored = t->anchored ? t->anchored : t;
    }
    if (!visit(c, t, t->anchored, true))
        return;

    const struct trail next = {t, {a, b}, NULL, t->anchored, t->labels, t->anchor};
    struct trail_queue *queue = t->anchored ? &c->anchored : &c->unanchored;
    *ARRAY_ADD(queue->trail, queue->count) = arena_copy(&c->arena, &next, sizeof next);
}

static void trail_compare(struct comparer *c, const struct trail *given);

static void children_compare(struct comparer *c, struct trail *t)
{
    const struct item *a = t->item[0];
    const struct item *b = t->item[1];
    if (a->shape != ITEM_RECORD && !t->anchored) {
        t->anchored = t;
        t->anchor = t->labels;
    }
    for (uint32_t i = 0, k = 0; i < a->count || k < b->count;) {
        int order = (i == a->count) - (k == b->count);
        if (!order && a->shape == ITEM_TABLE)
            order = label_compare(&a->child[i].label, &b->child[k].label);
        struct trail next = {t, {NULL, NULL}, NULL, t->anchored, t->labels + 1, t->anchor};
        if (order <= 0)
            next.item[0] = &a->child[i++];
        if (order >= 0)
            next.item[1] = &b->child[k++];
        next.label = &next.item[order > 0]->label;
        trail_compare(c, &next);
    }
}

static bool is_retyped(const struct item *a, const struct item *b)
{
    return a->type && b->type && strcmp(a->type->name, b->type->name) != 0;
}

static void common_fields_compare(struct comparer *c, const struct trail *t)
{
    for (const struct item *a = t->item[0]->child; a < t->item[0]->child + t->item[0]->count; a++) {
        for (const struct item *b = t->item[1]->child; b < t->item[1]->child + t->item[1]->count; b++) {
            if (!label_compare(&a->label, &b->label) && !is_retyped(a, b))
                trail_compare(c, &(struct trail){t, {a, b}, &a->label, t->anchored, t->labels + 1, t->anchor});
        }
    }
}

static void trail_compare(struct comparer *c, const struct trail *given)
{
    const struct item *a = given->item[0];
    const struct item *b = given->item[1];
    if (!a || !b) {
        const struct item *present = a ? a : b;
        if (present->label.kind != LABEL_TABLE || present->count) /* An empty bucket is like none. */
            mismatch_report(c, given);
        return;
    }

    const bool is_skipped = a->shape == ITEM_OPAQUE || b->shape == ITEM_OPAQUE || (a->file && c->options->skips_files);
    if (is_skipped || (is_empty_behind_pointers(a) && is_empty_behind_pointers(b)))
        return;
    if (c->options->has_two_programs && item_has_fields(a) && item_has_fields(b))
        common_fields_compare(c, arena_copy(&c->arena, given, sizeof *given));
    else if (!items_match(a, b))
        mismatch_report(c, given);
    else if (a->shape == ITEM_POINTER)
        pointer_compare(c, arena_copy(&c->arena, given, sizeof *given));
    else if (a->shape >= ITEM_RECORD)
        children_compare(c, arena_copy(&c->arena, given, sizeof *given));
}

void images_compare(const struct image *a, const struct image *b, const struct comparison *options)
{
    struct comparer c = {options, .label = xcalloc(PATH_MOST, sizeof *c.label)};
    trail_compare(&c, &(struct trail){.item = {&a->root, &b->root}, .anchor = NO_ANCHOR});
    while (c.unanchored.done < c.unanchored.count)
        trail_compare(&c, c.unanchored.trail[c.unanchored.done++]);
    while (c.anchored.done < c.anchored.count)
        trail_compare(&c, c.anchored.trail[c.anchored.done++]);

    free(c.unanchored.trail);
    free(c.anchored.trail);
    free(c.label);
    map_fini(&c.visited);
    arena_fini(&c.arena);
}
