/* Reads the ends of the lists in a node, and finds the field that counts an array's entries. That field rises exactly
 * when the next element is written. The commit index rises later, and a capacity earlier. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "guess/native_survey.h"
#include "util/alloc.h"
#include "util/text.h"

#define LISTS_MOST 4
#define BASES_MOST 2
#define MISSES_FORGIVEN 8 /* more than the fits; a node that is being set up may show anything */
#define LENGTH_MOST (1 << 24)
#define ELEMENT_BYTES 256 /* that a digest covers */
#define SLOTS 64
#define SIGHTED 4 /* entries at the end of a list that has grown */
#define SIGHTINGS_MOST 2000
#define MEMBER_ELEMENTS 64

/* ---- the extents to try ---- */

static struct expr *entry_field_parse(const char *path)
{
    char *text = xasprintf(ENTRY_NAME ".%s", path);
    struct expr *x = *path ? expr_parse(&(const char *){text}, NULL) : NULL;
    free(text);
    return x;
}

/* The field may be the next index, the number of entries, or the position of the last entry. */
static void counts_add(struct watched *w, const struct watched_list *list, const struct layout_field *base)
{
    const struct layout *l = &w->shape->layout;
    for (const struct layout_field *f = l->field; f < l->field + l->fields; f++) {
        const bool is_other = f->cost[MEANS_TERM] || f->cost[MEANS_VOTE] || f->cost[MEANS_ROLE];
        if (f->kind != FIELD_NUMBER || f == base || is_other || f->cost[MEANS_COMMIT])
            continue;
        for (int shift = -1; shift <= 1; shift++)
            *ARRAY_ADD(w->extent, w->extents) = (struct extent){list, f, base, .shift = shift};
    }
}

static void list_add(struct watched *w, const struct layout_field *f)
{
    const struct leaf *leaf = shape_leaf(w->shape, f);
    struct watched_list *list = &w->list[w->lists++];
    *list = (struct watched_list){f, leaf, entry_field_parse(leaf->entry->term),
                                  .index = entry_field_parse(leaf->entry->index)};
    for (size_t i = 0; i < leaf->entry->members; i++)
        list->member[i] = expr_parse(&(const char *){leaf->entry->member[i].text}, NULL);
    if (leaf->list != LIST_ARRAY) {
        *ARRAY_ADD(w->extent, w->extents) = (struct extent){.list = list};
        return;
    }

    const struct layout_field *base = NULL;
    counts_add(w, list, NULL);
    for (int i = 0; i < BASES_MOST && (base = layout_next(&w->shape->layout, MEANS_BASE, base)); i++)
        counts_add(w, list, base);
}

void extents_init(struct watched *w)
{
    *ARRAY_ADD(w->view, w->views) = (struct view){MISSING, MISSING, MISSING, MISSING, MISSING, MISSING, 0};
    w->list = xcalloc(LISTS_MOST, sizeof *w->list);
    for (const struct layout_field *f = NULL; (f = layout_next(&w->shape->layout, MEANS_LOG, f));) {
        if (w->lists < LISTS_MOST && shape_leaf(w->shape, f)->list != LIST_OTHER)
            list_add(w, f);
    }
}

void extents_fini(struct watched *w)
{
    for (size_t i = 0; i < w->lists; i++) {
        expr_free(w->list[i].term);
        expr_free(w->list[i].index);
        for (size_t k = 0; k < ENTRY_MEMBERS; k++)
            expr_free(w->list[i].member[k]);
    }
    for (size_t i = 0; i < w->extents; i++)
        free(w->extent[i].sighting);
    free(w->list);
    free(w->extent);
    free(w->view);
}

/* ---- elements ---- */

struct slot {
    bool is_read;
    int64_t position, term, index;
    uint64_t digest;
};

/* A list at one moment. Many extents end at the same elements. */
struct scan {
    const struct watched_list *list;
    struct reader *reader;
    struct value value;
    int64_t first_key;
    int64_t node_term; /* the highest value among the fields that may be the term */
    struct slot slot[SLOTS];
};

static bool entry_find(void *element, struct reader *r, const char *name, struct value *out)
{
    (void)r;
    (void)name;
    *out = *(const struct value *)element;
    return true;
}

static bool element_read(const struct scan *s, int64_t position, struct value *out)
{
    if (s->list->leaf->list != LIST_MAP)
        return value_element(s->reader, s->value, position, out);
    const struct value key = value_number(s->reader, &type_int, (uint64_t)s->first_key + (uint64_t)position);
    return s->first_key != MISSING && value_collection_find(s->reader, s->value, key, out);
}

static int64_t entry_number(const struct scan *s, const struct expr *x, struct value element)
{
    uint64_t number;
    return x && expr_number(x, s->reader, &(struct expr_scope){entry_find, .context = &element}, &number)
               ? (int64_t)number
               : MISSING;
}

static struct slot slot_read(struct scan *s, int64_t position)
{
    assert(position >= 0);
    struct slot *slot = &s->slot[position % SLOTS];
    struct value element;
    uint8_t bytes[ELEMENT_BYTES];
    if (slot->is_read && slot->position == position)
        return *slot;

    *slot = (struct slot){true, position, MISSING, MISSING, 0};
    if (!element_read(s, position, &element))
        return *slot;
    const size_t size = MIN(element.type->size, sizeof bytes);
    slot->term = entry_number(s, s->list->term, element);
    slot->index = entry_number(s, s->list->index, element);
    if (value_copy(s->reader, element, 0, bytes, size))
        slot->digest = map_pair_key(map_key(bytes, size), (uint64_t)slot->term);
    return *slot;
}

static bool is_term(int64_t term)
{
    return term > 0 && term < TERM_MOST;
}

/* The whole map is read only if its first key has changed. */
static void first_key_find(struct scan *s, int64_t previous)
{
    struct value element;
    struct value_pair *pair;
    size_t count;
    s->first_key = previous;
    if (element_read(s, 0, &element) && !element_read(s, -1, &element))
        return;

    s->first_key = MISSING;
    if (!value_map_read(s->reader, s->value, &pair, &count))
        return;
    for (size_t i = 0; i < count; i++) {
        uint64_t key;
        bool is_signed;
        if (value_integer(s->reader, pair[i].key, &key, &is_signed) && (!i || (int64_t)key < s->first_key))
            s->first_key = (int64_t)key;
    }
}

static struct view view_read(struct scan *s, int64_t length)
{
    if (!length)
        return (struct view){0, MISSING, MISSING, MISSING, MISSING, MISSING, 0};
    const struct slot first = slot_read(s, 0);
    const struct slot last = slot_read(s, length - 1);
    const uint64_t front = length > 1 ? map_pair_key(first.digest, slot_read(s, 1).digest) : 0;
    /* An unused element 0 may be a null pointer, or not initialized. */
    const int64_t first_term = is_term(first.term) ? first.term : 0;
    return (struct view){length,       first_term, length > 1 ? last.term : first_term, first.index, last.index,
                         s->first_key, front};
}

static uint64_t member_digest(const struct scan *s, const struct expr *x, struct value element)
{
    struct value v;
    struct buffer text = {0};
    if (!x || !expr_eval(x, s->reader, &(struct expr_scope){entry_find, .context = &element}, &v))
        return 0;
    value_text(s->reader, v, MEMBER_ELEMENTS, &text);
    const bool is_problem = !text.length || *text.data == '<';
    const uint64_t digest = is_problem ? 0 : map_key(text.data, text.length);
    free(text.data);
    return digest;
}

/* Older entries are read again, because a node may change a member later, such as a count of acknowledgements. */
static void sightings_add(struct scan *s, struct extent *x, const struct row *row, int64_t length)
{
    struct value element;
    for (int64_t at = MAX(0, length - SIGHTED); at < length && x->sightings < SIGHTINGS_MOST; at++) {
        struct sighting seen = {row, at, .term = slot_read(s, at).term};
        if (!is_term(seen.term) || !element_read(s, at, &element))
            continue;
        for (size_t i = 0; i < s->list->leaf->entry->members; i++)
            seen.member[i] = member_digest(s, s->list->member[i], element);
        *ARRAY_ADD(x->sighting, x->sightings) = seen;
    }
}

/* ---- the test ---- */

static int64_t length_of(const struct watched *w, const struct extent *x, const struct row *row)
{
    const int64_t count = row_value(w, row, x->count ?: x->list->field);
    const int64_t base = x->base ? row_value(w, row, x->base) : 0;
    if (count < -1 || count > LENGTH_MOST || base < -1 || base > LENGTH_MOST || count - base + x->shift < 0)
        return MISSING;
    return count - base + x->shift;
}

/* After a cut, the unused elements hold old entries, which a new entry may equal. After a full array comes other
 * memory, whose changes seldom look like a term that the node knows. */
static void count_test(struct scan *s, struct extent *x, struct extent_state *state, int64_t before, int64_t length)
{
    const struct slot next = slot_read(s, before);
    const bool is_written = next.digest != state->beyond && is_term(next.term);
    state->has_shrunk |= length < before;
    if (length <= before)
        x->misses += length == before && is_written && next.term <= s->node_term;
    else if (!is_term(slot_read(s, length - 1).term))
        x->misses += length > 1;
    else if (is_written)
        x->fits++;
    else
        x->misses += !state->has_shrunk && before;
}

static void extent_see(struct watched *w, struct scan *s, struct extent *x, struct row *row)
{
    struct extent_state *state = &row->object->state[x - w->extent];
    const struct view before = w->view[state->view];
    const int64_t length = length_of(w, x, row);
    const int64_t capacity = (int64_t)x->list->leaf->capacity ?: LENGTH_MOST;
    if (length == MISSING || length > capacity) {
        x->has_overflowed |= length > capacity && is_term(before.last_term);
        x->misses += is_term(before.last_term);
        state->view = 0;
        return;
    }

    if (x->list->leaf->list == LIST_MAP)
        first_key_find(s, before.first_key);
    const struct view now = view_read(s, length);
    if (!x->count)
        x->fits += is_term(now.last_term);
    else if (before.length != MISSING)
        count_test(s, x, state, before.length, length);
    state->beyond = x->count ? slot_read(s, length).digest : 0;
    if (x->fits > x->misses && length != before.length)
        sightings_add(s, x, row, length);
    if (memcmp(&now, &before, sizeof now) != 0) {
        state->view = (uint32_t)w->views;
        *ARRAY_ADD(w->view, w->views) = now;
    }
    row->view[x - w->extent] = state->view;
}

void extents_see(struct watched *w, const struct watched_list *list, struct row *row, struct reader *r, struct value v)
{
    struct scan s = {list, r, v, .first_key = MISSING};
    for (const struct layout_field *f = NULL; (f = layout_next(&w->shape->layout, MEANS_TERM, f));)
        s.node_term = MAX(s.node_term, row_value(w, row, f));
    for (struct extent *x = w->extent; x && x < w->extent + w->extents; x++) {
        if (x->list == list && x->misses <= x->fits + MISSES_FORGIVEN)
            extent_see(w, &s, x, row);
    }
}

static bool is_count_beside_list(const struct extent *x)
{
    const char *list = x->list->field->path;
    const char *dot = strrchr(list, '.');
    return x->count && dot && !strncmp(list, x->count->path, (size_t)(dot + 1 - list));
}

/* A count of saved records equals the log's length until the first cut, so the list's own struct comes first.
 * A run without a snapshot does not show whether the base counts. It does if the field is called the last index. */
static bool is_better(const struct extent *x, const struct extent *other)
{
    if (x->fits - x->misses != other->fits - other->misses)
        return x->fits - x->misses > other->fits - other->misses;
    if (is_count_beside_list(x) != is_count_beside_list(other))
        return is_count_beside_list(x);
    return x->count == other->count && x->base && !other->base && x->count->cost[MEANS_LAST];
}

const struct extent *extent_choose(const struct watched *w, const struct layout_field *list)
{
    const struct extent *best = NULL;
    for (size_t i = 0; i < w->extents; i++) {
        const struct extent *x = &w->extent[i];
        const bool fits = x->fits > 2 * x->misses && !x->has_overflowed;
        if (x->list->field == list && fits && (!best || is_better(x, best)))
            best = x;
    }
    return best;
}
