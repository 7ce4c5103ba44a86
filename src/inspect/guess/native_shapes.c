/* Finds the structs and global variables of a run's programs that look most like a Raft node. */
#include <stdlib.h>

#include "guess/native_shape.h"
#include "probe/apply.h"
#include "util/alloc.h"
#include "util/text.h"

struct found {
    struct shape *shape;
    const struct catalog_item *root;
    size_t order;
};

struct search {
    struct catalog catalog;
    struct found *found;
    size_t founds;
};

static void shape_free(struct shape *s)
{
    for (size_t i = 0; i < s->leaves.capacity; i++) {
        const struct leaf *leaf = s->leaves.slot[i].value;
        free(leaf ? leaf->entry : NULL);
    }
    map_free(&s->leaves);
    types_fini(&s->plain);
    free(s->entrance);
    free(s);
}

static const struct catalog_item *global_of(const struct catalog *c, const struct layout_field *f)
{
    const size_t length = expr_name_length(f->path);
    for (size_t i = 0; i < c->globals; i++) {
        const struct catalog_item *g = &c->global[i];
        if (text_bytes_are(f->path, length, g->name))
            return g;
    }
    return NULL;
}

/* Without a root, the shape is that of all global variables. */
static void shape_try(struct search *s, const struct catalog_item *root, bool is_global)
{
    struct type *t = root ? catalog_target(&s->catalog, root->type) : NULL;
    if (root && (!t || !type_reaches_state(&s->catalog, t)))
        return;

    struct shape *shape = xcalloc(1, sizeof *shape);
    shape->is_global = is_global;
    text_copy(root ? root->name : "", shape->name, sizeof shape->name);
    shape_fields_read(shape, &s->catalog, t);
    if (shape->score && !root)
        root = global_of(&s->catalog, layout_find(&shape->layout, MEANS_TERM));
    if (!shape->score || !root) {
        shape_free(shape);
        return;
    }
    const struct found f = {shape, root, s->founds};
    *ARRAY_ADD(s->found, s->founds) = f;
}

static int by_score(const void *a, const void *b)
{
    const struct found *one = a, *other = b;
    if (one->shape->score != other->shape->score)
        return one->shape->score > other->shape->score ? -1 : 1;
    return one->order < other->order ? -1 : 1;
}

/* Returns where the shape belongs among the best; SHAPES_MOST: nowhere. A client may link its server's code. */
static size_t rank_of(const struct shapes *best, const struct shape *s)
{
    size_t rank = 0;
    for (; rank < best->count && best->one[rank]->score >= s->score; rank++) {
        if (text_is(best->one[rank]->name, s->name) && best->one[rank]->is_global == s->is_global)
            return SHAPES_MOST;
    }
    return rank;
}

/* Messages that carry entries have longer names than the entry itself. */
static void likely_entry_find(struct shape *s, struct catalog *c)
{
    size_t shortest = SIZE_MAX;
    for (size_t i = 0; i < c->structures; i++) {
        const struct catalog_item *item = &c->structure[i];
        struct entry_shape entry;
        if (strcasestr(item->name, "entry") && strlen(item->name) < shortest &&
            entry_shape_read(&entry, c, item->type)) {
            shortest = strlen(item->name);
            s->likely_entry = entry;
        }
    }
}

static void shape_offer(struct shapes *best, struct catalog *c, const struct found *f)
{
    const size_t rank = rank_of(best, f->shape);
    if (rank < SHAPES_MOST)
        shape_entrances_find(f->shape, c, f->root);
    if (rank == SHAPES_MOST || (!f->shape->is_global && !f->shape->entrances)) {
        shape_free(f->shape);
        return;
    }
    likely_entry_find(f->shape, c);
    if (best->count == SHAPES_MOST)
        shape_free(best->one[--best->count]);
    memmove(&best->one[rank + 1], &best->one[rank], (best->count++ - rank) * sizeof *best->one);
    best->one[rank] = f->shape;
}

static bool program_see(void *shapes, struct program *p)
{
    struct search s = {0};
    /* A test runs `drd fault`, and DRD's own model of a node has all the names. */
    const char *name = text_base_name(p->file->path);
    if (text_is(name, "drd") || text_starts(name, "drd_") || !catalog_read(&s.catalog, p))
        return false;

    /* A global variable comes before its type, because a probe file needs no place to find it. */
    for (size_t i = 0; i < s.catalog.globals; i++)
        shape_try(&s, &s.catalog.global[i], true);
    for (size_t i = 0; i < s.catalog.structures; i++)
        shape_try(&s, &s.catalog.structure[i], false);
    shape_try(&s, NULL, true);
    if (s.founds)
        qsort(s.found, s.founds, sizeof *s.found, by_score);
    for (size_t i = 0; i < s.founds; i++)
        shape_offer(shapes, &s.catalog, &s.found[i]);
    free(s.found);
    catalog_fini(&s.catalog);
    return s.founds != 0;
}

bool shapes_find(struct shapes *out, const struct probe_request *r, bool *wanted)
{
    return probe_programs_each(r, program_see, out, wanted) && out->count;
}

void shapes_fini(struct shapes *s)
{
    while (s->count)
        shape_free(s->one[--s->count]);
}
