#include "conclude/candidates.h"

#include "account/reruns.h"
#include "cause/cause.h"
#include "cause/safety.h"
#include "clients/checked.h"
#include "clues/clues.h"
#include "conclude/reproduce.h"
#include "conclude/states.h"
#include "failure/threads.h"
#include "hang/hang.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "stall/span.h"
#include "util/text.h"
#include "verdict/names.h"

bool verdict_has_failed(const struct verdict *v)
{
    return v->account->failed || stalls_failure(v->stalls);
}

/* ---- workloads ---- */

bool exhaustion_claim(const struct verdict *v, struct claim *out)
{
    (void)out;
    return v->exhaustion && !v->finding;
}

bool unchecked_claim(const struct verdict *v, struct claim *out)
{
    (void)out;
    const bool has_result = v->account->failed || v->finding;
    return verdict_is_unplanned(v) && !has_result;
}

bool unchecked_last_claim(const struct verdict *v, struct claim *out)
{
    (void)out;
    return v->outcome == RUN_UNCHECKED && !verdict_is_unplanned(v) && !v->account->failed;
}

/* A violation that leads to the loss is the deeper cause. So may any violation be, if the loss has no other. */
bool loss_claim(const struct verdict *v, struct claim *out)
{
    (void)out;
    const struct promise *p = v->promise;
    if (!p || !p->loss)
        return false;
    if (lost_entry_follows_violation(p->entry, v) && !p->is_documented)
        return false;

    if (!p->entry || p->entry->kind == LOST_UNEXPLAINED) {
        const bool do_files_suffice = !verdict_violation(v) || p->loss->harmed || p->is_documented;
        return p->loss->evidence == CLAIM_SEEN && do_files_suffice;
    }
    const bool lacks_cause = p->entry->kind == LOST_UNSERVED && !p->entry->next_time;
    const bool has_violation = verdict_violation(v) && v->finding->cluster == p->entry->cluster;
    return !(lacks_cause && has_violation);
}

/* ---- progress ---- */

/* What began after the death of a node is no cause of that death. */
static bool follows_crash(const struct verdict *v, uint64_t time)
{
    const struct store_process *crashed = v->claims.failure == CLAIM_CRASH ? v->account->node : NULL;
    return crashed && !v->promise && time > crashed->end;
}

/* The step at which a member last refused a request that its leader repeats, if there is such a loop. */
static void stall_loop_stop(const struct verdict *v, const struct stall_period *p, char out[CLAIM_EVENT])
{
    if (!p->loop.rounds || p->member < 0)
        return;

    const struct raft_witness step = {.sequence = p->loop.at.sequence,
                                      .process = p->loop.at.process,
                                      .node = (uint16_t)p->member,
                                      .how = RAFT_HOW_HEARD,
                                      .part = p->loop.part};
    verdict_short_event(v, &step, out, CLAIM_EVENT);
    verdict_step_name(v, &step, out, CLAIM_EVENT);
}

bool stall_claim(const struct verdict *v, struct claim *out)
{
    const bool has_stall = v->stalls && v->stalls->count && !v->stalls->is_brief;
    if (!has_stall)
        return false;
    const struct stall *s = &v->stalls->item[0];
    if (s->evidence == CLAIM_POSSIBLE || stall_is_unfounded(s, v->model) || stall_follows_shutdown(s))
        return false;
    if (follows_crash(v, s->period.from + STALL_LASTING)) /* Each election begins as a short stall. */
        return false;

    out->stall = s;
    if (!verdict_has_failed(v) &&
        !s->period.is_open) /* An operator wants to know of a past stall, and a test does not. */
        return v->stalls->has_no_test;
    stall_loop_stop(v, &s->period, out->stop);
    return true;
}

bool clue_claim(const struct verdict *v, struct claim *out)
{
    (void)out;
    const bool has_cause = v->clues && reasons_have_line(&v->clues->section[CLUE_CAUSE]);
    return has_cause && verdict_has_failed(v) && !follows_crash(v, v->clues->section[CLUE_CAUSE].item->at.time);
}

bool thread_claim(const struct verdict *v, struct claim *out)
{
    if (!v->account->threads || verdict_has_failed(v))
        return false;
    const struct failure_item *item = &v->account->thread[0]->item;
    event_name(store_process_find(v->process, v->processes, item->process), item->event, out->stop, sizeof out->stop);
    return true;
}

bool slow_claim(const struct verdict *v, struct claim *out)
{
    if (!v->clues || !v->clues->is_slow_headline || follows_crash(v, v->clues->section[CLUE_SLOW].item->at.time))
        return false;

    struct reasons renamed;
    verdict_short_reasons(v, &v->clues->section[CLUE_SLOW], &renamed);
    if (event_is_of_node(v, renamed.item->event))
        text_copy(renamed.item->event, out->stop, sizeof out->stop);
    reasons_fini(&renamed);
    return true;
}

bool death_claim(const struct verdict *v, struct claim *out)
{
    const struct store_process *p = v->account->death.process;
    if (!p || verdict_has_failed(v))
        return false;
    event_name(p, p->events ? p->events - 1 : 0, out->stop, sizeof out->stop);
    return true;
}

/* ---- safety ---- */

static void decision_stop_set(const struct verdict *v, struct claim *out)
{
    struct raft_witness at;
    if (verdict_stop(v, &at))
        verdict_stop_event(v, &at, out->stop, sizeof out->stop);
}

bool difference_claim(const struct verdict *v, struct claim *out)
{
    if (v->claims.failure != CLAIM_DIFFERENCE)
        return false;
    text_copy(states_culprit(v->states->shown[0])->event, out->stop, sizeof out->stop);
    return true;
}

bool violation_claim(const struct verdict *v, struct claim *out)
{
    const struct verdict *violation = verdict_violation(v);
    if (!violation)
        return false;
    const struct verdict linked = verdict_without_unlinked_rule(violation);
    decision_stop_set(&linked, out);
    return true;
}

/* A violation that the cluster survived is not what an operator came for. In a test, it stays the title. */
bool outage_claim(const struct verdict *v, struct claim *out)
{
    const bool has_survived = v->finding && v->status == VERDICT_VIOLATED && v->worked_until;
    return has_survived && stall_claim(v, out) && v->stalls->has_no_test;
}

/* A rule that a failed test does not depend on is no subject, unless DRD injected faults, or the rule kept
 * a node from following its leader. */
bool rule_claim(const struct verdict *v, struct claim *out)
{
    if (v->finding || !v->cause.rule_break)
        return false;

    decision_stop_set(v, out);
    if (cause_explains_check(&v->cause, v->finding) || v->cause.explains_crash || verdict_is_rule_under_faults(v))
        return true;
    const bool has_failed = verdict_has_failed(v) || hangs_event(v->hangs);
    if (has_failed && v->cause.rule_break->is_lasting && !v->is_after_failure && !v->is_rule_apart)
        return true;
    return !has_failed;
}

bool operation_claim(const struct verdict *v, struct claim *out)
{
    if (!v->checked)
        return false;

    const struct unexplained *u = v->checked->subject;
    const struct store_process *p = store_process_find(v->process, v->processes, u->process);
    if (p && u->answered)
        event_name(p, u->answered, out->stop, sizeof out->stop);
    return true;
}

/* ---- threads ---- */

bool deadlock_claim(const struct verdict *v, struct claim *out)
{
    if (!v->hangs || !v->hangs->names_failure)
        return false;
    text_copy(v->hangs->deadlock->deadlock.event, out->stop, sizeof out->stop);
    return true;
}

bool leak_claim(const struct verdict *v, struct claim *out)
{
    (void)out;
    return v->hangs && v->hangs->leaked.waiter;
}

bool race_claim(const struct verdict *v, struct claim *out)
{
    (void)out;
    return v->account->failed && failure_race(v->account->failure, v->account->item);
}

bool reruns_claim(const struct verdict *v, struct claim *out)
{
    const struct account *a = v->account;
    if (!a->diagnosis || reruns_cause(a) == RERUNS_NONE)
        return false;

    for (size_t i = 0; reruns_prove_pause(a->diagnosis) && i < a->holds.lasts; i++) {
        if (text_is(a->holds.last[i].place, a->diagnosis->delay[0].place))
            text_copy(a->holds.event[i], out->stop, sizeof out->stop);
    }
    return true;
}
