#include "verdict/verdict.h"

const char *const verdict_status_names[3] = {
    [VERDICT_NONE] = "none", [VERDICT_VIOLATED] = "violated", [VERDICT_UNKNOWN] = "unknown"};

bool verdict_member(const struct verdict *v, size_t node)
{
    bool any = false;
    for (size_t i = 0; i < v->model->nodes && !any; i++)
        any = v->model->node[i].speaks;
    return !any || v->model->node[node].speaks;
}

unsigned verdict_doubts(const struct verdict *v)
{
    if (v->finding)
        return raft_finding_doubts(v->model, v->finding);
    return v->cause.rule_break ? raft_break_doubts(v->model, v->cause.rule_break) : 0;
}

enum claim_kind verdict_kind(const struct verdict *v)
{
    if (v->autopsy)
        return CLAIM_AUTOPSY;
    return v->finding ? CLAIM_VIOLATION : v->claims.failure;
}

bool verdict_is_rule_under_faults(const struct verdict *v)
{
    return v->inside && v->claims.failure == CLAIM_RULE;
}

const struct verdict *verdict_violation(const struct verdict *v)
{
    if (v->is_violation_apart)
        return v->other_violation;
    return v->finding ? v : NULL;
}

bool verdict_is_about_rule(const struct verdict *v)
{
    const enum claim_kind cause = claims_cause_kind(&v->claims);
    if (cause == CLAIM_VIOLATION)
        return !v->is_violation_apart && v->cause.evidence != CLAIM_POSSIBLE;
    return cause == CLAIM_RULE;
}

bool verdict_is_about_finding(const struct verdict *v)
{
    const enum claim_kind cause = claims_cause_kind(&v->claims);
    return cause == CLAIM_OUTAGE || (cause == CLAIM_VIOLATION && !v->is_violation_apart);
}
