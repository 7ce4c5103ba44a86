/* Turns the rows of a shape into samples, and learns from them as for Go and Rust. A program in C or C++ offers more
 * wrong fields, such as those of buffers and of other classes, so the results are checked once more. */
#include <stdlib.h>
#include <sys/param.h>

#include "guess/draft.h"
#include "guess/native_survey.h"
#include "util/alloc.h"
#include "util/text.h"

struct lesson {
    const struct watched *watched;
    struct guess *guess;
    struct row **row; /* of all nodes, by time */
    size_t rows;
    struct samples *samples;
    struct learning learning;
};

/* ---- samples ---- */

static int by_time(const void *a, const void *b)
{
    const struct row *one = *(struct row *const *)a, *other = *(struct row *const *)b;
    if (one->object->run != other->object->run)
        return one->object->run < other->object->run ? -1 : 1;
    return one->order < other->order ? -1 : 1;
}

static void rows_collect(struct lesson *l)
{
    for (size_t i = 0; i < l->watched->objects; i++) {
        const struct object *o = l->watched->object[i];
        for (size_t k = o->from; k < o->until; k++)
            *ARRAY_ADD(l->row, l->rows) = o->row[k];
    }
    if (l->rows)
        qsort(l->row, l->rows, sizeof *l->row, by_time);
}

static void samples_make(struct lesson *l, const struct extent *x)
{
    const struct watched *w = l->watched;
    const size_t fields = w->shape->layout.fields;
    struct map latest = {0};
    int64_t value[LAYOUT_FIELDS + LOG_COLUMNS];
    l->samples = samples_create(&l->guess->layout);
    l->samples->is_merged = true;
    samples_texts_copy(l->samples, &w->texts);
    const bool has_indexes =
        x && x->list->leaf->list != LIST_MAP; /* A map is read by index, and has no last element. */
    for (size_t i = 0; i < LOG_COLUMNS; i++)
        value[fields + i] = MISSING;

    for (size_t i = 0; i < l->rows; i++) {
        struct row *row = l->row[i];
        const struct object *o = row->object;
        const struct view *v = row_view(w, row, x);
        const struct sample *previous = map_get(&latest, (uintptr_t)o);
        row->sample = NULL;
        if (x && v->length == MISSING) /* The node has not made its log yet. */
            continue;
        memcpy(value, row->value, fields * sizeof *value);
        value[fields + LENGTH] = v->length;
        value[fields + FIRST_TERM] = v->first_term;
        value[fields + LAST_TERM] = v->last_term;
        value[fields + FIRST_INDEX] = has_indexes ? v->first_index : MISSING;
        value[fields + LAST_INDEX] = has_indexes ? v->last_index : MISSING;
        row->sample = sample_add(l->samples, value, previous, o->run, map_pair_key(o->run, o->process));
        map_put(&latest, (uintptr_t)o, (void *)row->sample);
    }
    map_fini(&latest);
}

/* ---- the log ---- */

static void list_set(struct lesson *l, const struct extent *x)
{
    struct guess *g = l->guess;
    const struct layout *all = &l->watched->shape->layout;
    g->layout = *all;
    for (size_t i = 0; i < all->fields; i++) {
        if (!x || x->list->field != &all->field[i])
            g->layout.field[i].cost[MEANS_LOG] = 0;
    }
    text_copy(x ? x->list->leaf->entry->term : "", g->entry_term, sizeof g->entry_term);
    text_copy(x ? x->list->leaf->entry->index : "", g->entry_index[0], sizeof g->entry_index[0]);
    g->layout.entry_term = g->entry_term;
    g->layout.entry_index[0] = g->entry_index[0];
}

/* Tests the learned numbering. A queue or a message is mostly behind the commit index, and the entries of a ring stay
 * in their places when its start moves. */
static bool is_log_confirmed(const struct lesson *l, const struct extent *x)
{
    const struct learning *learning = &l->learning;
    const struct samples *s = l->samples;
    long covers = 0;
    long shifts = 0;
    for (size_t i = 0; i < l->watched->objects; i++) {
        const struct object *o = l->watched->object[i];
        for (size_t k = o->from + 1; k < o->until; k++) {
            const struct sample *now = o->row[k]->sample, *before = o->row[k - 1]->sample;
            const uint64_t front = row_view(l->watched, o->row[k], x)->front;
            if (!now || !before)
                continue;
            if (rise_of(s, now, learning->commit) > 0)
                covers += of(s, now, learning->commit) <= last_index_of(learning, now) + 1 ? 1 : -1;
            if (x->count && front && first_index_of(learning, now) != first_index_of(learning, before))
                shifts += front != row_view(l->watched, o->row[k - 1], x)->front ? 1 : -1;
        }
    }
    return covers >= 0 && shifts >= 0;
}

/* A leader's queue of messages loses all that it gains, again and again. A bug cuts a leader's log only now and then.
 */
static bool is_drained(const struct lesson *l)
{
    const struct learning *learning = &l->learning;
    int64_t gained = 0;
    int64_t lost = 0;
    size_t cuts = 0;
    EACH_SAMPLE (l->samples, x) {
        if (!x->previous || !is_leading(learning, x) || of_log(l->samples, x, LENGTH) == MISSING)
            continue;
        const bool has_same_start = first_index_of(learning, x) == first_index_of(learning, x->previous);
        if (!has_same_start || of_log(l->samples, x->previous, LENGTH) == MISSING)
            continue;
        const int64_t growth = rise_of_log(l->samples, x, LENGTH);
        gained += MAX(growth, 0);
        lost += MAX(-growth, 0);
        cuts += growth < 0;
    }
    return cuts > 1 && 2 * lost > gained;
}

/* The keys of a map must follow the learned numbering, and have no gaps. */
static bool key_shift_learn(const struct lesson *l, const struct extent *x)
{
    struct tally shifts = {0};
    long rows = 0;
    for (size_t i = 0; i < l->rows; i++) {
        const struct view *v = row_view(l->watched, l->row[i], x);
        if (v->first_key == MISSING)
            continue;
        const uint64_t shift = (uint64_t)v->first_key - (uint64_t)first_index_of(&l->learning, l->row[i]->sample);
        tally_add(&shifts, (int64_t)shift, v->last_term != MISSING);
        rows++;
    }
    l->guess->native.key_shift = shifts.value[0];
    return 8 * shifts.points[0] >= 7 * rows;
}

static char *list_expression(const struct extent *x)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fputs(x->list->leaf->path, out);
    if (x->count) {
        fprintf(out, "[:%s%s%s", x->count->path, x->base ? " - " : "", x->base ? x->base->path : "");
        guess_shift_write(x->shift, out);
        fputc(']', out);
    }
    fclose(out);
    return text;
}

static void all_learn(struct lesson *l, const struct extent *x)
{
    struct guess *g = l->guess;
    list_set(l, x);
    samples_make(l, x);
    l->learning = learn(l->samples, &g->learned);
}

/* A bug may give an entry a wrong index. So the position counts, unless the list has lost its first entries. */
static bool needs_indexes(const struct lesson *l)
{
    const struct learned *out = &l->guess->learned;
    EACH_SAMPLE (l->samples, x) {
        const bool is_entry = of_log(l->samples, x, FIRST_TERM) > 0;
        if (is_entry && of_log(l->samples, x, FIRST_INDEX) != out->first_shift - out->index_shift)
            return !out->base;
    }
    return false;
}

static bool log_try(struct lesson *l, const struct extent *x)
{
    struct native_draft *d = &l->guess->native;
    all_learn(l, x);
    if (!needs_indexes(l) && !l->guess->learned.is_commit_relative)
        l->guess->learned.index = NULL;
    d->is_map = x->list->leaf->list == LIST_MAP;
    const bool is_log = l->guess->learned.has_log && is_log_confirmed(l, x) && !is_drained(l);
    if (!is_log || (d->is_map && !key_shift_learn(l, x))) {
        samples_destroy(l->samples);
        return false;
    }
    d->list = list_expression(x);
    d->content = content_choose(x, &l->learning);
    text_copy(x->list->leaf->entry->undescribed, d->undescribed, sizeof d->undescribed);
    d->debug_option = x->list->leaf->entry->debug_option;
    return true;
}

/* The user then writes `log`. The line `entry` follows from the types. */
static void entry_suggest(const struct lesson *l)
{
    const struct shape *shape = l->watched->shape;
    const struct layout_field *list = layout_find(&shape->layout, MEANS_LOG);
    if (list && list->cost[MEANS_LOG] == UNNAMED_LOG_COST)
        list = NULL;
    const struct entry_shape *entry = list ? shape_leaf(shape, list)->entry : &shape->likely_entry;
    struct native_draft *d = &l->guess->native;
    d->list = list ? xstrdup(list->path) : NULL;
    text_copy(*entry->term ? entry->term : "term", l->guess->entry_term, sizeof l->guess->entry_term);
    for (size_t i = 0; !d->content && i < entry->members; i++)
        d->content = entry->member[i].is_named ? xstrdup(entry->member[i].text) : NULL;
}

static void log_choose(struct lesson *l)
{
    for (const struct layout_field *f = NULL; (f = layout_next(&l->watched->shape->layout, MEANS_LOG, f));) {
        const struct extent *x = extent_choose(l->watched, f);
        if (x && log_try(l, x))
            return;
    }
    all_learn(l, NULL);
    entry_suggest(l);
}

/* ---- the result ---- */

/* The file calls the roles as their enum does. */
static void roles_name(const struct lesson *l)
{
    struct learned *out = &l->guess->learned;
    if (!out->role || !out->role->has_role_names)
        return;
    const struct leaf *leaf = shape_leaf(l->watched->shape, out->role);
    text_copy(leaf->leader.text, out->leader, sizeof out->leader);
    text_copy(leaf->candidate.text, out->candidate, sizeof out->candidate);
}

/* Without an id, a node has the name of its process. */
static bool can_name_nodes(const struct lesson *l)
{
    const struct learned *out = &l->guess->learned;
    for (size_t i = 1; !out->id && i < l->rows; i++) {
        const struct object *one = l->row[i - 1]->object, *other = l->row[i]->object;
        if (one != other && one->process == other->process && one->run == other->run)
            return false;
    }
    return !out->has_clusters; /* The model tells only those of different processes apart. */
}

bool guess_native_learn(struct guess *g, struct watched *w)
{
    struct lesson l = {w, .guess = g};
    g->native.is_native = true;
    if (!lives_find(w))
        return false;

    rows_collect(&l);
    log_choose(&l);
    roles_name(&l);
    const bool has_names = can_name_nodes(&l);
    const bool has_role = field_changes(l.samples, g->learned.role);
    samples_destroy(l.samples);
    free(l.row);
    /* Many programs have a term and a state. Only a Raft also has votes or the paper's roles. */
    const bool has_roles = has_role && (*g->learned.candidate || g->learned.has_log);
    return has_names && (has_roles || g->learned.vote);
}
