#include "checks/record.h"

#include <stdarg.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "verdict/verdict.h"

__attribute__((format(printf, 4, 0))) static void gap_add(struct verdict *v, size_t cluster, enum gap_kind kind,
                                                          const char *format, va_list arguments)
{
    char *reason = xvasprintf(format, arguments);
    gaps_add(&v->record.gaps, kind, cluster, reason);
    free(reason);
    if (v->status == VERDICT_NONE && gaps_find_effect(&v->record.gaps, EFFECT_OPENS))
        v->status = VERDICT_UNKNOWN;
}

void verdict_gap_add(struct verdict *v, enum gap_kind kind, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    gap_add(v, GAP_ANY_CLUSTER, kind, format, arguments);
    va_end(arguments);
}

void verdict_cluster_gap_add(struct verdict *v, size_t cluster, enum gap_kind kind, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    gap_add(v, cluster, kind, format, arguments);
    va_end(arguments);
}

void verdict_gap_set(struct verdict *v, enum gap_kind kind, const char *reason)
{
    gaps_remove(&v->record.gaps, kind);
    verdict_gap_add(v, kind, "%s", reason);
}

const char *verdict_gap(const struct verdict *v, enum gap_kind kind)
{
    const struct gap *gap = gaps_find(&v->record.gaps, kind);
    return gap ? gap->reason : NULL;
}

/* A workload's own word comes first: its run may also be incomplete, or lack nodes, for the same reason. */
static const struct gap *unchecking_gap(const struct verdict *v)
{
    const struct gaps *all = &v->record.gaps;
    const struct gap *unplanned = gaps_find(all, GAP_WORKLOAD) ?: gaps_find(all, GAP_QUIT);
    const struct gap *possible = v->claims.failure == CLAIM_VIOLATION ? gaps_find(all, GAP_POSSIBLE) : NULL;
    const struct gap *first = unplanned ?: gaps_find_effect(all, EFFECT_UNCHECKS);
    return first ?: possible;
}

const char *verdict_unchecked(const struct verdict *v)
{
    const struct gap *gap = unchecking_gap(v);
    return gap ? gap->reason : NULL;
}

bool verdict_is_unplanned(const struct verdict *v)
{
    return verdict_gap(v, GAP_WORKLOAD) || verdict_gap(v, GAP_QUIT);
}

bool verdict_has_lost_source(const struct verdict *v)
{
    const struct gap *gap = v->outcome == RUN_UNCHECKED ? unchecking_gap(v) : NULL;
    return gap && (gap->kind == GAP_PROBE_FILE || gap->kind == GAP_STATE_LINES);
}

bool verdict_lacks_end(const struct verdict *v)
{
    return v->record.completion == COMPLETION_CUT_OFF || verdict_gap(v, GAP_UNFINISHED);
}

bool verdict_has_error(const struct verdict *v)
{
    if (v->outcome != RUN_UNCHECKED)
        return false;
    return verdict_has_lost_source(v) || verdict_gap(v, GAP_PROBE_REPLAY) || verdict_lacks_end(v);
}

const char *verdict_problem(const struct verdict *v)
{
    static const enum gap_kind kinds[] = {GAP_PROBE_FILE, GAP_STATE_LINES, GAP_WATCH_IN_VAIN, GAP_NODES_MISSED,
                                          GAP_MARKS_LEFT_OUT};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (verdict_gap(v, kinds[i]))
            return verdict_gap(v, kinds[i]);
    }
    return NULL;
}

bool verdict_has_raft(const struct verdict *v)
{
    return !verdict_gap(v, GAP_NO_RAFT);
}

bool verdict_is_guessed(const struct verdict *v)
{
    return v->record.probes == PROBES_GUESSED;
}

void verdict_record_fini(struct verdict *v)
{
    free(v->record.evidence.node);
    gaps_fini(&v->record.gaps);
    missing_fini(&v->record.missing);
    v->record = (struct check_record){0};
}
