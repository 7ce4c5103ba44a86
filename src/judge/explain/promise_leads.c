/* What led to a broken promise. Reruns prove a cause, and the history of a lost value or a wait shows one. Everything
 * else merely came before the failure, and is called possible. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "explain/conclusion.h"
#include "explain/ends.h"
#include "explain/incident_words.h"
#include "explain/loss.h"
#include "explain/names.h"
#include "explain/promise_faults.h"
#include "util/text.h"
#include "util/units.h"

#define ACTIONS_SHOWN 3
#define ACTIONS_WITHIN                                                                                                 \
    (10 * SECOND) /* of the failure; a check at the end of a run says nothing about the last action */

void promise_lead_add(struct promise *p, enum claim_evidence evidence, const char *event, const char *format, ...)
{
    if (p->leads == PROMISE_LEADS)
        return;
    struct promise_lead *lead = &p->lead[p->leads++];
    lead->evidence = evidence;
    text_copy(event, lead->event, sizeof lead->event);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(lead->text, sizeof lead->text, format, arguments);
    va_end(arguments);
}

static void loss_add(struct promise *p)
{
    struct loss_note note[LOSS_SUMMARY];
    char text[SENTENCE_MAX];
    const size_t count = loss_summary(p->loss, note);
    for (size_t i = 0; i < count; i++)
        promise_lead_add(p, note[i].evidence, i + 1 == count ? p->loss->stop : "", "%s",
                         sentence_text(&note[i].says, text, sizeof text));
}

/* ---- Raft ---- */

static bool is_before(const struct promise_inquiry *q, const struct raft_witness *w)
{
    return !moment_precedes(&q->conclusion->moment, q->run->store, w->process, w->sequence);
}

static void break_add_lead(const struct promise_inquiry *q, const struct raft_break *b, const char *violated)
{
    const struct verdict *v = &q->conclusion->verdict;
    const struct sentence says = verdict_short_sentence(v, &b->says);
    char text[SENTENCE_MAX];
    char event[96];
    verdict_short_event(v, &b->at, event, sizeof event);
    promise_lead_add(q->promise, CLAIM_POSSIBLE, event, "%s [%s]%s%s", sentence_text(&says, text, sizeof text),
                     raft_classes[b->class].id, *violated ? ", which violated " : "", violated);
}

/* A rule that was healed, such as by a late sync, has done no harm. The harm of a latent one would show as a
 * violation. */
static const struct raft_break *open_break_find(const struct promise_inquiry *q)
{
    const struct verdict *v = &q->conclusion->verdict;
    for (const struct raft_break *b = v->model->rule_break; b < v->model->rule_break + v->model->breaks; b++) {
        const char *node = v->model->node[b->at.node].name;
        const bool is_of_node = !q->node || text_is(node, q->node) || text_is(verdict_short_name(v, node), q->node);
        const bool may_harm = !b->likely && !b->harmless && !b->is_latent && b->healed.how == RAFT_HOW_NONE;
        if (is_of_node && may_harm && is_before(q, &b->at))
            return b;
    }
    return NULL;
}

/* No recorded events link a violation of Raft to what the workload checked. */
static void raft_add(const struct promise_inquiry *q)
{
    const struct verdict *v = &q->conclusion->verdict;
    const struct raft_finding *f = v->is_after_failure ? NULL : v->finding;
    const struct raft_break *cause = f && v->cause.evidence != CLAIM_POSSIBLE ? v->cause.rule_break : NULL;
    const struct raft_break *b = cause ? cause : open_break_find(q);
    const bool needs_headline = f && (!cause || f->is_of_databases); /* That of databases names the key. */
    if (b)
        break_add_lead(q, b, cause && !needs_headline ? raft_property_names[f->property].name : "");
    if (!needs_headline)
        return;

    char *headline = verdict_short_headline(v, f);
    promise_lead_add(q->promise, CLAIM_POSSIBLE, "", "%s", headline);
    free(headline);
}

/* ---- nodes that did not work ---- */

static void end_add(const struct promise_inquiry *q, const struct incident *end, int wait_status, const char *verb)
{
    const struct store_process *p = end->process;
    char status[32];
    char time[TEXT_MAX];
    char event[96];
    const struct incident *error = incidents_last_error(q->story.incidents, p);
    const struct flow_at *at = error ? &error->last : &end->at;
    ends_status(wait_status, status, sizeof status);
    account_name_event(q->run, at->process, at->sequence, event, sizeof event);
    promise_lead_add(q->promise, CLAIM_POSSIBLE, event, "%s %s (%s) at %s%s%s", p->node, verb, status,
                     incident_seconds(p->end - q->story.begin, time, sizeof time), error ? ": " : "",
                     error ? error->text : "");
}

/* The promise's node has exited with an error, and has not come back. */
static void exit_add(const struct promise_inquiry *q)
{
    const struct incident *last = NULL;
    for (const struct incident *i = NULL; q->node && (i = incidents_next(q->story.incidents, i, INCIDENT_END, NULL));) {
        if (text_is(i->process->node, q->node))
            last = i;
    }
    if (last && last->until == INCIDENT_NEVER && !last->signal && last->status > 0)
        end_add(q, last, last->status, "stopped with an error");
}

static void crash_add(const struct promise_inquiry *q)
{
    const struct conclusion_run *run = q->run;
    const struct failure_endings *endings = &q->conclusion->failure.endings;
    bool *member = conclusion_members(q->conclusion, run->process, run->processes);
    const long which = ends_panic(endings, run->process, run->processes, member);
    free(member);
    const struct store_process *p = which >= 0 ? &run->process[which] : NULL;
    const struct incident *end =
        p ? incidents_end_of(q->story.incidents, p) : NULL; /* NULL: it came after the failure. */
    if (end)
        end_add(q, end, endings->status[which], "crashed");
    if (!end || !q->node || !text_is(p->node, q->node))
        exit_add(q);
}

/* A workload has clients that wait at any time, and a promise such as "one leader" shares words with a stall. So a
 * stall causes only a promise whose text reports a wait. */
static void stalls_weigh(const struct promise_inquiry *q)
{
    struct stalls *all = q->conclusion->verdict.stalls;
    const bool is_about_progress = !*q->promise->line->data && link_reports_wait(q->promise->headline);
    for (size_t i = 0; all && i < all->count; i++) {
        all->item[i].is_failure = false;
        if (!is_about_progress || !all->item[i].period.is_open) {
            all->item[i].evidence = CLAIM_POSSIBLE;
            all->item[i].link = all->item[i].link == LINK_MESSAGE ? LINK_MESSAGE : LINK_NONE;
        }
    }
}

static void stall_add(const struct promise_inquiry *q)
{
    const struct verdict *v = &q->conclusion->verdict;
    const struct stall *s = v->stalls && !v->stalls->is_brief ? v->stalls->item : NULL;
    if (!s || !s->period.is_open || *q->promise->line->data)
        return;
    const bool is_member = s->period.kind == STALL_MEMBER && s->period.member >= 0;
    if (!s->link && !(is_member && q->node && text_is(v->model->node[s->period.member].name, q->node)))
        return;

    char headline[REASON_TEXT];
    char cause[REASON_TEXT];
    reasons_first_line(&s->headline, headline, sizeof headline);
    reasons_first_line(&s->cause, cause, sizeof cause);
    promise_lead_add(q->promise, s->evidence, s->cause.count ? s->cause.item->event : "", "%s %s", headline, cause);
}

static void deadlock_add(const struct promise_inquiry *q)
{
    const struct hangs *all = q->conclusion->verdict.hangs;
    if (all && all->deadlock && all->lines)
        promise_lead_add(q->promise, CLAIM_POSSIBLE, all->line[0].event, "%s", all->line[0].text);
}

/* ---- the workload's actions ---- */

static bool is_listed(const struct workload_event *const *list, size_t count, const struct workload_line *line)
{
    for (size_t i = 0; i < count; i++) {
        if (text_is(list[i]->line.name, line->name))
            return true;
    }
    return false;
}

static bool names_actions(const struct workload_log *log)
{
    for (size_t i = 0; i < log->events; i++) {
        if (log->event[i].line.verb == WORKLOAD_ACTION)
            return true;
    }
    return false;
}

static void actions_add(const struct promise_inquiry *q)
{
    const struct workload_log *log = &q->conclusion->failure.workload;
    const struct workload_event *last[ACTIONS_SHOWN];
    size_t count = 0;
    for (size_t i = (size_t)(log->broken - log->event); i-- > 0 && count < ACTIONS_SHOWN;) {
        const struct workload_event *e = &log->event[i];
        if (e->time + ACTIONS_WITHIN < log->broken->time && !q->promise->is_reduced)
            break;
        if (e->line.verb == WORKLOAD_ACTION && !is_listed(last, count, &e->line))
            last[count++] = e;
    }
    if (!count)
        return;

    char list[PROMISE_LEAD_TEXT] = "";
    for (size_t i = 0; i < count; i++) {
        char time[TEXT_MAX];
        const size_t used = strlen(list);
        const char *node = last[i]->line.node;
        snprintf(list + used, sizeof list - used, "%s%s%s%s (%s%s)", i ? ", " : "", last[i]->line.name,
                 *node ? " on " : "", node, text_short_duration(log->broken->time - last[i]->time, time),
                 i ? "" : " earlier");
    }
    promise_lead_add(q->promise, CLAIM_POSSIBLE, "", "the last action%s: %s", count == 1 ? "" : "s", list);
}

/* ---- all ---- */

/* A debugger shows nothing of the server at the workload's own line. */
static void stop_choose(const struct promise_inquiry *q)
{
    struct promise *p = q->promise;
    const struct account *a = q->conclusion->verdict.account;
    char workload[sizeof p->event];
    snprintf(workload, sizeof workload, "%.*s@", (int)strcspn(p->event, "@"), p->event);
    for (size_t i = 0; i < p->leads && !*p->stop; i++) {
        if (!text_starts(p->lead[i].event, workload))
            text_copy(p->lead[i].event, p->stop, sizeof p->stop);
    }
    p->stop_label =
        p->loss && *p->loss->stop && text_is(p->stop, p->loss->stop) ? "stop at the loss" : "stop in the node";
    for (size_t i = 0; i < a->answers && !*p->stop; i++) {
        if (a->answer[i].is_answered && q->node && text_is(a->answer[i].node, q->node)) {
            text_copy(a->answer[i].event, p->stop, sizeof p->stop);
            p->stop_label = "stop at its last answer";
        }
    }
}

void promise_explain(struct conclusion *c, const struct conclusion_run *run)
{
    struct promise *p = c->verdict.promise;
    if (!p)
        return;

    struct promise_inquiry q = {p, c, run, .node = *p->line->node ? p->line->node : p->loss ? p->loss->node : NULL};
    fault_story_init(&q.story, c, run);
    stalls_weigh(&q);

    if (p->loss)
        loss_add(p);
    const bool has_named_fault = p->loss && (p->loss->harmed || p->loss->suspect);
    const bool wants_faults = !promise_add_needed_faults(&q) && !has_named_fault;
    crash_add(&q);
    deadlock_add(&q);
    const bool has_damage = wants_faults && promise_add_damage(&q);
    const bool is_lost_by_damage = p->loss && p->loss->kind == LOSS_DAMAGED && p->loss->evidence == CLAIM_SEEN;
    if (!is_lost_by_damage)
        raft_add(&q);
    stall_add(&q);
    if (!has_named_fault)
        actions_add(&q);
    if (wants_faults && !has_damage)
        promise_add_last_fault(&q, !names_actions(&c->failure.workload));
    stop_choose(&q);
    fault_story_fini(&q.story);
    loss_add_section(p->loss, c->verdict.account);
}
