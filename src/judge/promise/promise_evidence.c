/* What only a workload's run shows about its failure: the files of a lost value, the faults, and the actions.
 * conclude/choice.c ranks the causes. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "cause/inside.h"
#include "log/last_lines.h"
#include "promise/fault_story.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "promise/requests.h"
#include "reasons/incident_words.h"
#include "stall/stall.h"
#include "util/rates.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/conclusion.h"

#define DAMAGES_SHOWN 2
#define NEEDED_SHOWN 5
#define ACTIONS_SHOWN 3
#define ACTIONS_WITHIN (10 * SECOND) /* of the failure; a final check says nothing about the last action */

struct promise_inquiry {
    struct promise *promise;
    struct conclusion *conclusion;
    const struct run *run;
    struct fault_story story;
    const char *node; /* that broke the promise; NULL: unknown */
};

/* What does not fit is left out. `event` may be "". */
__attribute__((format(printf, 4, 5))) static void promise_lead_add(struct promise *p, enum claim_evidence evidence,
                                                                   const char *event, const char *format, ...)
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

/* ---- files ---- */

static void loss_add(struct promise *p)
{
    struct loss_note note[LOSS_SUMMARY];
    char text[SENTENCE_MAX];
    const size_t count = loss_summary(p->loss, note);
    for (size_t i = 0; i < count; i++)
        promise_lead_add(p, note[i].evidence, i + 1 == count ? p->loss->stop : "", "%s",
                         sentence_text(&note[i].says, text, sizeof text));
}

/* Whether the snapshot had the value tells a bad Snapshot from a bad Restore. */
static void restore_add(const struct promise_inquiry *q, const struct lost_entry *x)
{
    char event[96], path[INCIDENT_TEXT];
    const struct flow_at *at = &x->seat[x->restorer].restored;
    const char *node = lost_entry_server(q->conclusion->model, x->restorer);
    const struct copy *c = lost_entry_snapshot_copy(x, q->conclusion->model, x->restorer);
    conclusion_name_event(q->run, at->process, at->sequence, event, sizeof event);
    if (c)
        promise_lead_add(q->promise, CLAIM_SEEN, event, "at the restore, the value was in %s's %s", node,
                         incident_path(c->path, path, sizeof path));
    else
        promise_lead_add(q->promise, CLAIM_POSSIBLE, event,
                         "a snapshot without the value: DRD saw its bytes in no snapshot file of %s, but they may be "
                         "compressed or encoded",
                         node);
}

/* ---- faults ---- */

/* The action of the workload that had begun at that time, and whose end it reported later. NULL: there is none. */
static const struct workload_line *action_during(const struct workload_log *log, uint64_t time)
{
    const struct workload_line *open = NULL;
    for (const struct workload_event *e = log->event; e < log->event + log->events; e++) {
        const bool is_result = e->line.verb == WORKLOAD_DONE || e->line.verb == WORKLOAD_FAILED;
        const bool ends_it = open && is_result && text_is(e->line.name, open->name);
        if (e->time > time && (ends_it || e->line.verb == WORKLOAD_ACTION))
            return ends_it ? open : NULL;
        if (ends_it || e->line.verb == WORKLOAD_ACTION)
            open = ends_it ? NULL : &e->line;
    }
    return NULL;
}

static void fault_add(const struct promise_inquiry *q, enum claim_evidence evidence, const struct incident *fault)
{
    const struct fault_sentence says = fault_story_say(&q->story, fault);
    const bool stands_alone = incident_is_damage(fault) || fault->fault == FAULT_OPERATE;
    const struct workload_line *action =
        stands_alone ? NULL : action_during(&q->conclusion->failure.workload, fault->at.time);
    promise_lead_add(q->promise, evidence, says.event, "%s%s%s", says.text, action ? ", during the action " : "",
                     action ? action->name : "");
}

/* A fault after the loss of a value has not caused it. */
static void last_fault_add(const struct promise_inquiry *q, bool has_signals)
{
    const uint64_t until = q->promise->loss ? loss_time(q->promise->loss) : INCIDENT_NEVER;
    const struct incident *last = fault_story_last(&q->story, q->node, has_signals, until);
    if (last)
        fault_add(q, CLAIM_POSSIBLE, last);
}

/* The id of the Raft group that was violated or stuck at the end, if the servers have several groups. Otherwise "". */
static const char *troubled_group(const struct verdict *v)
{
    const struct stall *s = v->stalls && v->stalls->item[0].period.is_open ? v->stalls->item : NULL;
    if (!v->finding && (!s || s->period.kind == STALL_SIMULATION))
        return "";
    const struct raft_cluster *cluster = &v->model->cluster[v->finding ? v->finding->cluster : s->period.cluster];
    return cluster->named_group ? cluster->id : "";
}

/* Higher is nearer to the harm: on the node in question, in a file or directory that the promise's text names, in the
 * files of a group in trouble, noticed by the node. */
static int damage_rank(const struct promise_inquiry *q, const struct incident *i)
{
    const bool is_of_node = q->node && incident_is_of(i, q->node);
    const bool is_named = fault_story_overlap(&q->story, i, q->promise->headline) > 0;
    const bool is_of_group = fault_story_overlap(&q->story, i, troubled_group(&q->conclusion->verdict)) > 0;
    return 8 * is_of_node + 4 * is_named + 2 * is_of_group + (fault_story_complaint(&q->story, i) != NULL);
}

/* True: a file of q->node was damaged. */
static bool damage_add(const struct promise_inquiry *q)
{
    struct {
        const struct incident *damage;
        int rank;
    } best[DAMAGES_SHOWN + 1];
    size_t count = 0;
    for (const struct incident *i = NULL; (i = incidents_next(q->story.incidents, i, INCIDENT_FAULT, NULL));) {
        if (!incident_is_damage(i))
            continue;
        const int rank = damage_rank(q, i);
        size_t place = count < DAMAGES_SHOWN ? count : DAMAGES_SHOWN;
        for (; place && best[place - 1].rank <= rank; place--) /* Of equals, the latest comes first. */
            best[place] = best[place - 1];
        best[place].damage = i;
        best[place].rank = rank;
        count++;
    }
    for (size_t i = 0; i < count && i < DAMAGES_SHOWN; i++)
        fault_add(q, CLAIM_POSSIBLE, best[i].damage);
    if (count > DAMAGES_SHOWN)
        promise_lead_add(q->promise, CLAIM_POSSIBLE, "", "%zu more file%s damaged", count - DAMAGES_SHOWN,
                         count == DAMAGES_SHOWN + 1 ? " was" : "s were");
    return count && q->node && incident_is_of(best[0].damage, q->node);
}

/* `reruns` passed without each of the faults. Returns the evidence for those faults. */
static enum claim_evidence needed_heading_add(const struct promise_inquiry *q, size_t count, unsigned reruns)
{
    char text[32] = "";
    struct rates rates = {.without = {MIN(reruns, RATES_RUNS_MOST), 0}};
    store_fact(q->run->store, FAULTS_RATE_FACT, text, sizeof text);
    const bool has_rate = sscanf(text, "%3u %3u", &rates.with.runs, &rates.with.failed) == 2;
    const bool is_proved = has_rate && rates.with.failed <= rates.with.runs && rates_compare(rates) == RATES_PROVED;

    char faults[64] = "this fault";
    if (count > 1)
        snprintf(faults, sizeof faults, "each of these %zu faults", count);
    if (is_proved)
        promise_lead_add(q->promise, CLAIM_PROVED, "", "the failure needs %s:", faults);
    else
        promise_lead_add(q->promise, CLAIM_SEEN, "", "it did not recur in %u rerun%s without %s:", reruns,
                         text_plural(reruns), faults);
    return is_proved ? CLAIM_PROVED : CLAIM_SEEN;
}

static bool needed_add(const struct promise_inquiry *q)
{
    struct needed_fault needed[NEEDED_SHOWN];
    size_t count = 0;
    unsigned reruns = UINT_MAX;
    char *text = store_fact_text(q->run->store, FAULTS_NEEDED_FACT);
    char *rest = text;
    for (const char *line; (line = strsep(&rest, "\n"));) {
        struct needed_fault fault;
        if (!needed_fault_read(line, &fault))
            continue;
        reruns = MIN(reruns, fault.reruns);
        if (count++ < NEEDED_SHOWN)
            needed[count - 1] = fault;
    }

    const enum claim_evidence evidence = count ? needed_heading_add(q, count, reruns) : CLAIM_POSSIBLE;
    for (size_t i = 0; i < count && i < NEEDED_SHOWN; i++) {
        char time[TEXT_MAX];
        const struct incident *fault = fault_story_find(&q->story, needed[i].time, needed[i].words);
        if (fault)
            fault_add(q, evidence, fault);
        else
            promise_lead_add(q->promise, evidence, "", "\"%s\" at %s", needed[i].words,
                             incident_seconds(needed[i].time, time, sizeof time));
    }
    if (count > NEEDED_SHOWN)
        promise_lead_add(q->promise, evidence, "", "and %zu more", count - NEEDED_SHOWN);
    free(text);
    return count > 0;
}

/* Adds what reruns have proved, or that the run has no fault. True: nothing more is to be said about faults. */
static bool proof_add(const struct promise_inquiry *q)
{
    struct promise *p = q->promise;
    const struct inside_run *inside = q->conclusion->verdict.inside;
    if (needed_add(q))
        return p->is_reduced = true;
    if (inside && inside->faults) {
        p->is_reduced = inside->are_needed;
        promise_lead_add(p, CLAIM_POSSIBLE, "", "%s %zu fault%s inside the process (see FAULTS)",
                         inside->are_needed ? "in this run, the failure needs" : "DRD injected", inside->faults,
                         text_plural(inside->faults));
        return true;
    }

    for (const struct incident *i = NULL; (i = incidents_next(q->story.incidents, i, INCIDENT_FAULT, NULL));) {
        if (incident_is_injected(i))
            return false;
    }
    if (store_fact(q->run->store, "seed", NULL, 0)) { /* A recorded run may have faults that DRD does not see. */
        p->is_reduced = true;
        promise_lead_add(p, CLAIM_SEEN, "", "the failure needs no injected fault: none came before it");
    }
    return false; /* The workload itself may have stopped a node. */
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
        const char *node = last[i]->line.node;
        text_appendf(list, sizeof list, "%s%s%s%s (%s%s)", i ? ", " : "", last[i]->line.name, *node ? " on " : "", node,
                     text_short_duration(log->broken->time - last[i]->time, time), i ? "" : " earlier");
    }
    promise_lead_add(q->promise, CLAIM_POSSIBLE, "", "the last action%s: %s", text_plural(count), list);
}

/* ---- the node that made no progress ---- */

/* The node that the promise names, or else the node with the shortest log, if another has a longer one. */
static const char *lagging_node(const struct promise_inquiry *q)
{
    const struct raft_model *m = q->conclusion->model;
    int last = -1;
    uint64_t longest = 0;
    for (int i = 0; !q->node && (size_t)i < m->nodes; i++) {
        if (!m->node[i].speaks || m->node[i].cluster != m->node->cluster)
            continue;
        longest = MAX(longest, m->node[i].last);
        last = last < 0 || m->node[i].last < m->node[last].last ? i : last;
    }
    return last >= 0 && m->node[last].last < longest ? lost_entry_server(m, last) : q->node;
}

static void printed_add(const struct promise_inquiry *q, const char *node, const struct flow_at *at, const char *text)
{
    char event[96], time[TEXT_MAX];
    conclusion_name_event(q->run, at->process, at->sequence, event, sizeof event);
    promise_lead_add(q->promise, CLAIM_SEEN, event, "%s printed at %s: %s", node,
                     incident_seconds(at->time - q->story.begin, time, sizeof time), text);
}

/* Quotes its last error and its last line, from its last life. The screen has the lines of a node that exited. */
static void last_words_add(const struct promise_inquiry *q)
{
    const struct incidents *all = q->story.incidents;
    const char *node = lagging_node(q);
    const struct incident *start = NULL, *error = NULL;
    for (const struct incident *i = NULL; node && (i = incidents_next(all, i, INCIDENT_START, node));)
        start = i;
    if (!start || incidents_end_of(all, start->process))
        return;

    for (const struct incident *i = start; (i = incidents_next(all, i, INCIDENT_LOG_LINE, node));) {
        if (i->severity >= INCIDENT_ERROR && (!error || i->last.time > error->last.time))
            error = i;
    }
    if (error)
        printed_add(q, node, &error->at, error->text);

    const struct last_line *last;
    char quote[INCIDENT_TEXT];
    if (!incidents_last_lines(all, start->process, all->end, 1, &last) || (error && error->last.time >= last->at.time))
        return;
    last_line_quote(last, quote, sizeof quote);
    printed_add(q, node, &(struct flow_at){last->at.process, last->at.sequence, .time = last->at.time}, quote);
}

/* ---- all ---- */

/* A workload has clients that wait at any time, and a promise such as "one leader" shares words with a stall. So a
 * stall causes only a promise about progress. */
static void stalls_weigh(const struct promise_inquiry *q)
{
    struct stalls *all = q->conclusion->verdict.stalls;
    for (size_t i = 0; all && i < all->count; i++) {
        all->item[i].is_failure = false;
        if (!q->promise->is_about_progress || !all->item[i].period.is_open) {
            all->item[i].evidence = CLAIM_POSSIBLE;
            all->item[i].link = all->item[i].link == LINK_MESSAGE ? LINK_MESSAGE : LINK_NONE;
        }
    }
}

/* The first stop that is offered stays. A debugger shows nothing of the server at the workload's own line. */
static void stop_offer(struct promise *p, const char *label, const char *event)
{
    if (*p->stop || !strncmp(event, p->event, strcspn(p->event, "@") + 1))
        return;
    text_copy(event, p->stop, sizeof p->stop);
    p->stop_label = label;
}

static void event_offer(const struct promise_inquiry *q, const char *label, uint32_t process, uint64_t sequence)
{
    char event[96] = "";
    if (process)
        conclusion_name_event(q->run, process, sequence, event, sizeof event);
    stop_offer(q->promise, label, event);
}

static void stop_choose(const struct promise_inquiry *q)
{
    struct promise *p = q->promise;
    const struct account *a = q->conclusion->verdict.account;
    const struct lost_entry *x = p->entry;
    const struct copies_event *answer = lost_entry_is_early(x) ? &p->loss->copies.answer.sent : NULL;
    const struct flow_at *read = p->requests ? &p->requests->read.served.exchange.answered : NULL;
    if (answer && answer->process)
        event_offer(q, "stop at the answer", answer->process->number, answer->sequence);
    if (x && x->kind == LOST_BY_RESTORE)
        stop_offer(p, "stop at the restore", p->lead->event);
    for (const struct promise_lead *lead = p->lead; lead < p->lead + p->leads; lead++)
        stop_offer(p, p->loss && text_is(lead->event, p->loss->stop) ? "stop at the loss" : "stop in the node",
                   lead->event);
    if (x && x->rival)
        event_offer(q, "stop at the other commit", x->rival->at.process, x->rival->at.sequence);
    if (read)
        event_offer(q, "stop at the read", read->process, read->sequence);
    if (x && x->first)
        event_offer(q, "stop at the append", x->first->at.process, x->first->at.sequence);
    if (a->exits->count && a->endings)
        stop_offer(p, "stop at the exit", a->ending[0].event);
    for (size_t i = 0; i < a->answers; i++) {
        if (a->answer[i].is_answered && q->node && text_is(a->answer[i].node, q->node))
            stop_offer(p, "stop at its last answer", a->answer[i].event);
    }
}

void promise_explain(struct conclusion *c, const struct run *run)
{
    struct promise *p = c->verdict.promise;
    if (!p)
        return;

    struct promise_inquiry q = {p, c, run, .node = *p->line->node ? p->line->node : p->loss ? p->loss->node : NULL};
    fault_story_init(&q.story, c, run);
    stalls_weigh(&q);
    p->requests = promise_requests_find(p, run);

    /* Logs are truncated and compacted as a matter of course, so the end of a copy may mean nothing. */
    const enum lost_kind kind = p->entry ? p->entry->kind : LOST_UNEXPLAINED;
    const bool has_named_fault = p->loss && (p->loss->harmed || p->loss->suspect);
    const bool lacks_cause = kind == LOST_UNEXPLAINED || kind == LOST_UNSERVED;
    if (kind == LOST_BY_RESTORE)
        restore_add(&q, p->entry);
    else if (p->loss && !lost_entry_is_early(p->entry) && (!kind || has_named_fault || (lacks_cause && p->loss->kept)))
        loss_add(p);

    if (p->is_about_progress && !c->verdict.account->quoted)
        last_words_add(&q);

    const bool wants_faults = !proof_add(&q) && !has_named_fault && lacks_cause;
    const bool has_damage = wants_faults && damage_add(&q);
    if (!p->loss) /* A loss names the action during which it happened. */
        actions_add(&q);
    if (wants_faults && !has_damage && !c->verdict.account->exits->count)
        last_fault_add(&q, !names_actions(&c->failure.workload));
    stop_choose(&q);
    fault_story_fini(&q.story);
}
