/* What the first screen says about the parts of Raft that DRD did not read. */
#include "checks/checked.h"
#include "screen/parts.h"

#define WATCH_ADVICE                                                                                                   \
    "make a new run with --watch-state, which reads the logs (\"Check your own Raft\" in docs/own-raft.md)"

static bool would_watching_help(const struct verdict *v)
{
    return checked_saw_no_log(v) && checked_may_be_own_raft(v) && checked_may_be_watched(v);
}

bool diagnostic_is_at_crash(const struct diagnostic *d, const struct verdict *v)
{
    const bool has_line = v->claims.failure == CLAIM_CRASH && d->places && d->evidence == CLAIM_POSSIBLE;
    return has_line && !v->finding && !verdict_problem(v);
}

bool unseen_logs_need_state(const struct diagnostic *d, const struct verdict *v)
{
    const bool lacks_cause = d->evidence == CLAIM_POSSIBLE && !diagnostic_is_at_crash(d, v);
    return lacks_cause && checked_saw_no_log(v) && checked_may_be_own_raft(v);
}

/* The step that supplies what the project's own source of facts lacks. */
static const char *own_source_step(const struct verdict *v)
{
    switch (v->record.probes) {
    case PROBES_GUESSED: return "save the guess as drd.probes, and add what is missing (docs/probe-files.md)";
    case PROBES_NONE: return "let the nodes report what is missing (docs/own-raft.md)";
    default: return "add what is missing to the probe file (docs/probe-files.md)";
    }
}

static void step_add(struct diagnostic *d, const struct verdict *v, unsigned unread)
{
    const char *advice = verdict_gap(v, GAP_PROBE_FILE) ?: verdict_gap(v, GAP_DEBUG_INFORMATION);
    advice = advice ?: verdict_gap(v, GAP_CAPTURED_LINES);
    if (advice)
        diagnostic_note(d, NOTE_NEXT, "%s", advice);
    else if (would_watching_help(v))
        diagnostic_note(d, NOTE_NEXT, WATCH_ADVICE);
    else if (checked_saw_no_log(v) && v->record.is_watched && checked_has_watchable_process(v))
        diagnostic_note(d, NOTE_NEXT, "describe the log in drd.probes (\"Correct the guess\" in docs/own-raft.md)");
    else if (unseen_logs_need_state(d, v)) /* The advice fills its row, so that the example has a row of its own. */
        diagnostic_note(d, NOTE_NEXT,
                        "let each node print this line (\"Check your own Raft\" in docs/own-raft.md): "
                        "DRD state id=2 term=3 vote=1 role=follower commit=2 log=1:a 2:b");
    else if (unread)
        diagnostic_note(d, NOTE_NEXT, "%s", own_source_step(v));
}

void diagnostic_add_state_step(struct diagnostic *d, const struct verdict *v)
{
    const bool has_advice = verdict_gap(v, GAP_DEBUG_INFORMATION) || verdict_gap(v, GAP_CAPTURED_LINES);
    if (!has_advice) /* The caller lists all gaps. */
        step_add(d, v, v->model->nodes && checked_has_own_source(v) ? checked_parts_unread(v) : 0);
}

void diagnostic_add_unseen_logs(struct diagnostic *d, const struct verdict *v)
{
    if (d->is_warning || diagnostic_is_at_crash(d, v))
        return;

    const bool lacks_cause = d->evidence == CLAIM_POSSIBLE;
    const bool may_lack_parts = lacks_cause && v->model->nodes && checked_has_own_source(v);
    const unsigned unread = may_lack_parts ? checked_parts_unread(v) : 0;
    unsigned named = unread;
    if (checked_saw_no_log(v)) {
        named &= ~(unsigned)(SIGHT_LOG | SIGHT_COMMITS); /* Commits are compared by their entries. */
        diagnostic_note(d, NOTE_UNSEEN,
                        checked_has_entries(v) ? "DRD saw no node's log. It only inferred the logs from messages."
                                               : "DRD saw no node's log, so it compared no logs.");
    }

    char words[SIGHT_WORDS];
    if (named)
        diagnostic_note(d, NOTE_UNSEEN, "DRD saw no %s, so it did not check those.", sight_words(named, "or", words));
    if (lacks_cause)
        step_add(d, v, unread);
    else if (would_watching_help(v))
        diagnostic_note(d, NOTE_DETAIL, WATCH_ADVICE);
}
