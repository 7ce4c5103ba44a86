/* Learns how a guessed node numbers its entries, and which field is its commit index. */
#include <stdlib.h>
#include <sys/param.h>

#include "meaning/samples.h"

/* ---- the log ---- */

/* How far a number is from its first value. */
static int64_t since_origin(const struct learning *l, const struct sample *x, const struct layout_field *f)
{
    return (int64_t)((uint64_t)of(l->s, x, f) - (uint64_t)of(l->s, l->origin, f));
}

/* When a node takes a snapshot, its log shrinks, and the base grows by as much. Only the first snapshot may differ by
 * one, since it may drop the dummy entry or make one: `slip` gets that difference. */
static long base_score(const struct learning *l, const struct layout_field *f, int64_t *slip)
{
    const struct samples *s = l->s;
    struct tally slips = {0};
    long fits = 0, others = 0;
    EACH_SAMPLE (s, x) {
        const int64_t step = rise_of(s, x, f);
        if (!step || of_log(s, x, LENGTH) == MISSING || of_log(s, x->previous, LENGTH) == MISSING)
            continue;
        const int64_t cut = -rise_of_log(s, x, LENGTH);
        const bool is_first = !since_origin(l, x->previous, f);
        const bool is_committed =
            since_origin(l, x, f) <= since_origin(l, x->previous, l->commit) || of(s, x, l->out->role) == l->leader;
        const bool is_near = step > 0 && cut > 0 && (is_first ? llabs(cut - step) <= 1 : cut == step);
        if (is_near && is_first && is_committed)
            tally_add(&slips, cut - step, 1);
        fits += is_near;
        others += !is_near;
    }
    *slip = tally_best(&slips) == MISSING ? 0 : tally_best(&slips);
    return fits ? 3 * fits - others + (f->cost[MEANS_BASE] != 0) : 0;
}

static bool changes_only_with(const struct samples *s, const struct layout_field *f, const struct layout_field *base)
{
    bool has_changed = false, has_base_changed = false;
    EACH_SAMPLE (s, x) {
        if (rise_of(s, x, f) && !rise_of(s, x, base))
            return false;
        has_changed |= rise_of(s, x, f) != 0;
        has_base_changed |= rise_of(s, x, base) != 0;
    }
    return has_changed == has_base_changed;
}

/* A name may also mean the snapshot's bytes. An index cannot outgrow all the entries that the logs have gained. */
static const struct layout_field *base_by_name(const struct samples *s)
{
    for (const struct layout_field *f = NULL; (f = layout_next(s->layout, MEANS_BASE, f));) {
        int64_t entries = 1;
        int64_t highest = 0;
        EACH_SAMPLE (s, x) {
            entries += MAX(0, x->previous ? rise_of_log(s, x, LENGTH) : of_log(s, x, LENGTH));
            highest = MAX(highest, of(s, x, f));
        }
        if (highest <= entries)
            return f;
    }
    return NULL;
}

/* In a short run, any small number may rise just when a follower cuts its log. A base does not move at other times. */
static bool may_be_base(const struct learning *l, const struct layout_field *f)
{
    const struct samples *s = l->s;
    if (f->kind != FIELD_NUMBER || f == l->commit)
        return false;
    for (const struct sample *x = s->first; x && s->is_merged && !f->cost[MEANS_BASE]; x = x->next) {
        const bool is_log_same = !rise_of_log(s, x, LENGTH) && !rise_of(s, x, l->commit);
        const bool is_beyond_commit = l->commit && rise_of(s, x, f) > 0 && of(s, x, f) > of(s, x, l->commit) + 1;
        if (!field_is_unnamed(f) || rise_of(s, x, f) < 0 || (rise_of(s, x, f) && is_log_same) || is_beyond_commit)
            return false;
    }
    return true;
}

/* How far the commit index is ahead of the log's end, apart from a constant. */
static int64_t commit_lead(const struct learning *l, const struct sample *x)
{
    const uint64_t end = (uint64_t)since_origin(l, x, l->out->base) + (uint64_t)of_log(l->s, x, LENGTH);
    return (int64_t)((uint64_t)of(l->s, x, l->commit) - end);
}

/* A sample at a call may show an append together with the first snapshot, and the slip then seems lower. But a leader
 * does not begin to commit beyond its log after that snapshot. */
static int64_t slip_raise(const struct learning *l, int64_t slip)
{
    int64_t before = commit_lead(l, l->origin);
    int64_t after = INT64_MIN;
    EACH_SAMPLE (l->s, x) {
        if (!is_leading(l, x) || of_log(l->s, x, LENGTH) == MISSING)
            continue;
        if (since_origin(l, x, l->out->base))
            after = MAX(after, commit_lead(l, x));
        else
            before = MAX(before, commit_lead(l, x));
    }
    const bool is_one_short = (uint64_t)after - (uint64_t)before == (uint64_t)slip + 1;
    return slip < 1 && is_one_short ? slip + 1 : slip;
}

static void base_learn(const struct learning *l)
{
    const struct samples *s = l->s;
    struct learned *out = l->out;
    int64_t slip = 0, own_slip = 0;
    long best = 0;
    EACH_FIELD (s, f) {
        const long score = may_be_base(l, f) ? base_score(l, f, &own_slip) : 0;
        if (score > best) {
            best = score;
            slip = own_slip;
            out->base = f;
        }
    }
    out->has_seen_base = out->base != NULL;
    out->base = out->base ? out->base : out->named_base;
    const int64_t first_base = out->base ? of(s, l->origin, out->base) : 0;
    if (first_base < -1 ||
        first_base > MAX(1, out->first_shift)) /* The run began after a snapshot, or this is something else. */
        out->base = NULL;
    if (!out->base)
        return;

    if (s->is_merged && l->commit)
        slip = slip_raise(l, slip);
    out->first_shift += slip - first_base;
    out->first_base = first_base;
    out->slip = slip;
    out->has_dummy = out->has_dummy ? slip <= 0 : slip < 0;
    for (const struct layout_field *f = NULL; !out->base_term && (f = layout_next(s->layout, MEANS_BASE_TERM, f));)
        out->base_term = f != l->term && changes_only_with(s, f, out->base) ? f : NULL;
}

/* An index counts every entry. Another number of an entry, such as that of its command, skips some. The first element
 * may be a dummy, so only the growth at the end is compared. Returns 0 if the field is no index. */
static long index_score(const struct samples *s, int field)
{
    long agrees = 0, differs = 0;
    EACH_SAMPLE (s, x) {
        const int64_t growth = rise_of_log(s, x, LENGTH);
        const bool has_both = x->previous && of_log(s, x, FIRST_INDEX + field) != MISSING &&
                              of_log(s, x->previous, FIRST_INDEX + field) != MISSING;
        if (!has_both || growth <= 0 || rise_of_log(s, x, FIRST_INDEX + field))
            continue;
        const bool is_same = rise_of_log(s, x, LAST_INDEX + field) == growth;
        agrees += is_same;
        differs += !is_same;
    }
    return differs ? 0 : agrees;
}

/* A new node has committed its dummy entry and nothing else. So its commit index is the dummy's index, which need not
 * be 0. If the dummy states a lower index, `stated`, the commit index counts elements. `stated` may be MISSING. */
static void dummy_index_learn(const struct learning *l, int64_t stated)
{
    const struct samples *s = l->s;
    const bool is_new = of(s, l->origin, l->term) <= 0 && of_log(s, l->origin, LENGTH) == 1;
    const int64_t commit = of(s, l->origin, l->commit);
    if (!l->out->has_dummy || !is_new || commit <= 0)
        return;
    if (stated == MISSING || stated == commit)
        l->out->first_shift = commit;
    else if (stated == 0 && commit == 1)
        l->out->commit_shift = -1;
}

static void index_learn(struct learning *l)
{
    const struct samples *s = l->s;
    int64_t lowest = INT64_MAX;
    long best = 0;
    for (int i = 0; i < LAYOUT_INDEXES; i++) {
        const long score = index_score(s, i);
        if (score > best) {
            best = score;
            l->index = i;
            l->out->index = s->layout->entry_index[i];
        }
    }
    EACH_SAMPLE (s, x) {
        const int64_t first = of_log(s, x, FIRST_INDEX + l->index);
        lowest = first != MISSING && first < lowest ? first : lowest;
    }
    if (l->out->index && lowest == 1 && !of_log(s, l->origin, LENGTH)) { /* The first entry may be of term 0. */
        l->out->has_dummy = false;
        l->out->first_shift = 1;
    }
    dummy_index_learn(l, l->out->index ? lowest : MISSING);
    l->out->index_shift = lowest >= -1 && lowest <= 1 ? l->out->first_shift - lowest : 0;
    l->out->counts_from_zero = l->out->index && l->out->index_shift == 1;
}

/* A leader's log shrinks only by a snapshot. If the guess cannot follow that, all later indices would be wrong. */
static bool has_unexplained_cut(const struct learning *l)
{
    const struct samples *s = l->s;
    const struct learned *out = l->out;
    const bool has_snapshot_term = out->base_term || out->has_dummy || out->shares_process;
    if ((out->base || out->index) && has_snapshot_term)
        return false;
    EACH_SAMPLE (s, x) {
        const bool may_lead = !l->out->role || of(s, x, l->out->role) == l->leader;
        const bool is_behind_commit = of_log(s, x, LENGTH) < of(s, x, l->commit) || rise_of(s, x, l->commit) < 0;
        if (may_lead && is_behind_commit && (rise_of_log(s, x, LENGTH) < 0 || !x->previous))
            return true;
    }
    return false;
}

bool is_leading(const struct learning *l, const struct sample *x)
{
    return l->out->role && of(l->s, x, l->out->role) == l->leader;
}

/* The indexes that the probe file will give to element 0 and to the last element. */
int64_t first_index_of(const struct learning *l, const struct sample *x)
{
    const struct learned *out = l->out;
    const uint64_t length = (uint64_t)of_log(l->s, x, LENGTH);
    const int64_t slip = of(l->s, x, out->base) == out->first_base ? out->slip : 0;
    if (out->base)
        return (int64_t)((uint64_t)of(l->s, x, out->base) + (uint64_t)(out->first_shift - slip));
    if (!out->index || !length)
        return x->previous && out->index ? 0 : out->first_shift;
    return (int64_t)((uint64_t)of_log(l->s, x, LAST_INDEX + l->index) - length + (uint64_t)out->index_shift + 1);
}

int64_t last_index_of(const struct learning *l, const struct sample *x)
{
    return (int64_t)((uint64_t)first_index_of(l, x) + (uint64_t)of_log(l->s, x, LENGTH) - 1);
}

/* A leader that drops the start of its list keeps the end. If the end seems to move, the guess counts wrongly. Only the
 * list itself shows the drop: the element in front is another one, or the guessed base has changed. A bug may
 * cut the end too, but not at most snapshots. */
static bool is_log_contradicted(const struct learning *l)
{
    const struct samples *s = l->s;
    unsigned drops = 0, with_end = 0;
    EACH_SAMPLE (s, x) {
        const struct sample *before = x->previous;
        if (!before || !is_leading(l, x) || !is_leading(l, before) || rise_of(s, x, l->term))
            continue;
        if (of_log(s, x, LENGTH) <= 0 || of_log(s, before, LENGTH) <= 0)
            continue;
        const bool has_base_moved = first_index_of(l, x) != first_index_of(l, before);
        const bool is_cut = rise_of_log(s, x, LENGTH) < 0;
        const bool is_start_dropped = has_base_moved || rise_of_log(s, x, FIRST_TERM) || rise_of(s, x, l->commit) < 0;
        drops += is_cut && is_start_dropped;
        with_end += is_cut && is_start_dropped && last_index_of(l, x) < last_index_of(l, before);
        if (has_base_moved && !rise_of_log(s, x, LENGTH) && !rise_of_log(s, x, FIRST_INDEX + l->index))
            return true;
    }
    return 2 * with_end >= drops && with_end;
}

bool has_nodes_in_one_process(const struct learning *l)
{
    struct map ids = {0};
    bool has = false, is_alone = true;
    EACH_SAMPLE (l->s, x) {
        const struct sample *other = x->previous ? NULL : map_get(&ids, x->process);
        is_alone &= of(l->s, x, l->out->id) == of(l->s, l->s->first, l->out->id);
        has |= other && of(l->s, other, l->out->id) != of(l->s, x, l->out->id);
        if (!x->previous)
            map_put(&ids, x->process, (void *)x);
    }
    map_fini(&ids);
    return has || (is_alone && l->out->role && !l->s->is_merged);
}

/* A leader raises the last index with entries of its own term. Some programs set such fields only for an election, or
 * for a snapshot, and commit beyond them. */
static bool follows_log_end(const struct learning *l, const struct layout_field *index, const struct layout_field *term)
{
    const struct samples *s = l->s;
    long agrees = 0;
    EACH_SAMPLE (s, x) {
        if (is_leading(l, x) && rise_of(s, x, index) > 0)
            agrees += of(s, x, term) == of(s, x, l->term) ? 2 : -1;
        if (is_leading(l, x) && rise_of(s, x, l->commit) > 0 && of(s, x, l->commit) > of(s, x, index) + 1)
            agrees--;
    }
    return agrees > 0;
}

static void log_end_learn(const struct learning *l)
{
    const struct layout *layout = l->s->layout;
    struct learned *out = l->out;
    if (!out->role || !out->shares_process)
        return;
    for (const struct layout_field *f = NULL; !out->last && (f = layout_next(layout, MEANS_LAST, f));) {
        for (const struct layout_field *t = NULL; !out->last && (t = layout_next(layout, MEANS_LAST_TERM, t));) {
            out->last = follows_log_end(l, f, t) ? f : NULL;
            out->last_term = out->last ? t : NULL;
        }
    }
    out->first_shift = out->last ? of(l->s, l->origin, out->last) < 0 : out->commit_shift;
    if (!out->last && !layout_find(layout, MEANS_LOG))
        out->log_map = layout_find(layout, MEANS_LOG_MAP);
}

static void tail_learn(const struct learning *l)
{
    const struct samples *s = l->s;
    const struct layout_field *offset = layout_find(s->layout, MEANS_BASE);
    long agrees = 0;
    EACH_SAMPLE (s, x) {
        if (offset && of_log(s, x, LENGTH) > 0)
            agrees += of_log(s, x, FIRST_INDEX) == of(s, x, offset) ? 1 : -1;
    }
    l->out->tail_offset = agrees > 0 && l->out->role && l->out->shares_process ? offset : NULL;
}

/* Whether element 0 ever has no term. That shows nothing if a node clears an entry in its place, after applying it. */
static bool first_lacks_term(const struct samples *s)
{
    bool lacks = false;
    EACH_SAMPLE (s, x) {
        if (of_log(s, x, FIRST_TERM) == MISSING || of_log(s, x, FIRST_TERM) > 0)
            continue;
        if (x->previous && of_log(s, x->previous, FIRST_TERM) > 0 && rise_of_log(s, x, LENGTH) >= 0)
            return false;
        lacks = true;
    }
    return lacks;
}

static void list_learn(struct learning *l)
{
    const struct samples *s = l->s;
    struct learned *out = l->out;
    const int64_t length = of_log(s, l->origin, LENGTH);
    out->has_dummy = (length == 1 && of(s, l->origin, l->term) <= 0) || first_lacks_term(s);
    out->commit_shift = l->commit && of(s, l->origin, l->commit) < 0 && !out->has_dummy;

    const bool is_preallocated = length > 1 && of_log(s, l->origin, LAST_TERM) <= 0;
    if (length == MISSING || is_preallocated)
        return;
    out->first_shift = !out->has_dummy;
    index_learn(l);
    out->named_base = base_by_name(s);
    const struct learned without_base = *out;
    base_learn(l);
    if (out->base && is_log_contradicted(l))
        *out = without_base;
    out->has_log = !has_unexplained_cut(l) && !is_log_contradicted(l);
}

/* A list that stays empty for the whole run while entries are committed is a queue or a cache, whatever its name. One
 * early commit does not show that, because it may be the bug. */
static bool is_list_idle(const struct learning *l)
{
    const struct samples *s = l->s;
    const bool is_numbered = s->is_numbered;
    bool has_commits = false;
    EACH_SAMPLE (s, x) {
        if (of_log(s, x, LAST_TERM) > 0 || (is_numbered && of_log(s, x, LENGTH) > 1))
            return false;
        if (is_numbered)
            has_commits |= of_log(s, x, LENGTH) != MISSING && of(s, x, l->commit) > 0;
        else
            has_commits |= rise_of(s, x, l->commit) > 0;
    }
    return has_commits;
}

static int64_t initial_entries_count(const struct learning *l)
{
    int64_t count = 0;
    for (const struct sample *x = l->s->first; x && l->out->role && !is_leading(l, x); x = x->next) {
        if (of_log(l->s, x, LAST_TERM) == 1 && last_index_of(l, x) > count)
            count = last_index_of(l, x);
    }
    return count;
}

void log_learn(struct learning *l)
{
    l->out->shares_process = has_nodes_in_one_process(l);
    if (l->s->is_numbered) {
        l->out->has_log = !is_list_idle(l);
        return;
    }
    if (l->s->layout->has_only_tail) {
        tail_learn(l);
        return;
    }
    list_learn(l);
    l->out->has_dummy &= l->out->base || !l->out->index || !is_dummy_dropped(l);
    l->out->has_log = l->out->has_log && !is_list_idle(l);
    if (l->out->has_log && l->out->shares_process)
        l->out->initial_entries = initial_entries_count(l);
    if (!l->out->has_log)
        log_end_learn(l);
    l->out->counts_from_zero = (l->out->counts_from_zero && l->out->has_log) || l->out->commit_shift == 1;
}
