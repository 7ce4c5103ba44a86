/* Learns which field is the commit index, and how it counts. */
#include "meaning/samples.h"

/* How often a reading of the field contradicts the log, and how often it could have. */
struct misfits {
    unsigned falls, snapshots; /* It falls when a snapshot is taken. */
    unsigned overruns, rises;  /* A leader raises it beyond its log. */
};

static int64_t commit_of(const struct learning *l, const struct sample *x, const struct layout_field *f,
                         bool is_relative)
{
    const uint64_t shift = is_relative ? (uint64_t)first_index_of(l, x) - (uint64_t)first_index_of(l, l->origin) : 0;
    return (int64_t)((uint64_t)of(l->s, x, f) + shift + (uint64_t)l->out->commit_shift);
}

bool entry_is_committed(const struct learning *l, const struct sample *x, uint64_t index)
{
    return l->out->commit && (int64_t)index <= commit_of(l, x, l->out->commit, l->out->is_commit_relative);
}

static struct misfits misfits_count(const struct learning *l, const struct layout_field *f, bool is_relative)
{
    const struct samples *s = l->s;
    const bool has_log = l->out->has_log;
    struct misfits m = {0};
    EACH_SAMPLE (s, x) {
        if (!x->previous)
            continue;
        const int64_t commit = commit_of(l, x, f, is_relative);
        const bool is_compacted = has_log ? first_index_of(l, x) > first_index_of(l, x->previous)
                                          : rise_of_log(s, x, LENGTH) < 0 && is_leading(l, x);
        const bool is_raised = has_log && is_leading(l, x) && rise_of(s, x, f) > 0;
        m.snapshots += is_compacted;
        m.falls += is_compacted && commit < commit_of(l, x->previous, f, is_relative);
        m.rises += is_raised;
        m.overruns += is_raised && commit > last_index_of(l, x);
    }
    return m;
}

/* A bug breaks a rule now and then, and must be reported. A field that breaks it most of the time counts differently.
 */
static bool counts_differently(struct misfits m)
{
    return 2 * m.falls > m.snapshots || 2 * m.overruns > m.rises;
}

bool is_dummy_dropped(const struct learning *l)
{
    EACH_SAMPLE (l->s, x) {
        const bool stays_leader = x->previous && is_leading(l, x) && is_leading(l, x->previous);
        if (!l->commit || !stays_leader || rise_of_log(l->s, x, LENGTH) >= 0)
            continue;
        const bool has_kept_commit = rise_of(l->s, x, l->commit) >= 0;
        if (!of_log(l->s, x, LENGTH) || (has_kept_commit && first_index_of(l, x) > commit_of(l, x, l->commit, false)))
            return true;
    }
    return false;
}

void commit_learn(const struct learning *l)
{
    struct learned *out = l->out;
    if (l->s->is_numbered) { /* The log's numbers already follow the commit index. */
        out->commit = l->commit;
        return;
    }
    const bool can_be_relative = out->has_log && (out->base || out->index) && !out->slip;
    for (const struct layout_field *f = l->commit; f && !out->commit; f = layout_next(l->s->layout, MEANS_COMMIT, f)) {
        const bool is_absolute = !counts_differently(misfits_count(l, f, false));
        out->is_commit_relative = !is_absolute && can_be_relative && !counts_differently(misfits_count(l, f, true));
        out->commit = is_absolute || out->is_commit_relative ? f : NULL;
    }
    if (out->is_commit_relative)
        out->relative_shift = (out->base ? out->first_shift : out->index_shift + 1) - first_index_of(l, l->origin);
    out->doubts_commit = l->commit && !out->commit;
}
