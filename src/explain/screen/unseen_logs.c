/* What the first screen says if DRD saw no node's log. */
#include "screen/parts.h"
#include "verdict/checked.h"

bool unseen_logs_need_state(const struct diagnostic *d, const struct verdict *v)
{
    return d->evidence == CLAIM_POSSIBLE && checked_saw_no_log(v) && checked_may_be_own_raft(v);
}

void diagnostic_add_unseen_logs(struct diagnostic *d, const struct verdict *v)
{
    if (*v->debug_advice && !d->is_warning && d->evidence == CLAIM_POSSIBLE)
        diagnostic_note(d, NOTE_NEXT, "%s", v->debug_advice);
    if (d->is_warning || !checked_saw_no_log(v))
        return;

    if (checked_has_entries(v))
        diagnostic_note(d, NOTE_UNSEEN, "DRD saw no node's log. It only inferred the logs from messages.");
    else
        diagnostic_note(d, NOTE_UNSEEN, "DRD saw no node's log, so it compared no logs.");

    /* The advice fills its row, so that the example has a row of its own. */
    if (!*v->debug_advice && unseen_logs_need_state(d, v))
        diagnostic_note(d, NOTE_NEXT,
                        "let each node print this line (\"Check your own Raft\" in docs/own-raft.md): "
                        "DRD state id=2 term=3 vote=1 role=follower commit=2 log=1:a 2:b");
}
