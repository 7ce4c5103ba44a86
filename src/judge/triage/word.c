/* The verdict of a run in a word or two, for drd ls. */
#include "triage/word.h"

#include "explain/conclusion.h"
#include "explain/stall.h"

static const char *hang_word(const struct verdict *v)
{
    if (v->hangs && v->hangs->names_failure)
        return "deadlock";

    const struct stall *stall = stalls_failure(v->stalls);
    if (!stall || stall->period.kind == STALL_LEADER_LOST)
        return "failed";
    return stall->period.kind == STALL_MEMBER ? "behind" : "stuck";
}

static const char *healthy_word(const struct conclusion *c)
{
    const struct verdict *v = &c->verdict;
    if (v->unchecked)
        return "unknown";
    if (v->status == VERDICT_NONE)
        return "none found";

    const bool has_raft = v->model->nodes || v->is_unread;
    return has_raft || c->failure.command.end == FAILURE_END_UNKNOWN ? "unknown" : "passed";
}

const char *triage_word(const struct conclusion *c)
{
    switch (c->kind) {
    case CONCLUSION_VIOLATION: return c->verdict.autopsy ? "problems" : "violated";
    case CONCLUSION_CRASH: return "failed (crash)";
    case CONCLUSION_HANG: return hang_word(&c->verdict);
    case CONCLUSION_CHECK: return c->verdict.promise ? "promise broken" : "failed";
    case CONCLUSION_RULE: return "rule";
    case CONCLUSION_HEALTHY: break;
    }
    return healthy_word(c);
}
