#include "explain/promise_faults.h"

#include <stdlib.h>
#include <string.h>

#include "explain/conclusion.h"
#include "explain/incident_words.h"
#include "explain/inside.h"
#include "util/text.h"

#define DAMAGES_SHOWN 2
#define NEEDED_SHOWN 5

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
    const struct workload_line *action =
        incident_is_damage(fault) ? NULL : action_during(&q->conclusion->failure.workload, fault->at.time);
    promise_lead_add(q->promise, evidence, says.event, "%s%s%s", says.text, action ? ", during the action " : "",
                     action ? action->name : "");
}

void promise_add_last_fault(const struct promise_inquiry *q, bool has_signals)
{
    const struct incident *last = fault_story_last(&q->story, q->node, has_signals);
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

bool promise_add_damage(const struct promise_inquiry *q)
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

/* A line of FAULTS_NEEDED_FACT. */
struct needed_fault {
    uint64_t time;
    const char *words;
};

static bool needed_read(const char *line, struct needed_fault *out)
{
    char *rest;
    out->time = strtoull(line, &rest, 10);
    const uint64_t reruns = strtoull(rest, &rest, 10);
    out->words = rest + strspn(rest, " ");
    return reruns && *out->words;
}

static bool needed_add(const struct promise_inquiry *q)
{
    struct needed_fault needed[NEEDED_SHOWN];
    size_t count = 0;
    char *text = store_fact_text(q->run->store, FAULTS_NEEDED_FACT);
    char *rest = text;
    for (const char *line; (line = strsep(&rest, "\n"));) {
        struct needed_fault fault;
        if (needed_read(line, &fault) && count++ < NEEDED_SHOWN)
            needed[count - 1] = fault;
    }

    if (count == 1)
        promise_lead_add(q->promise, CLAIM_PROVED, "", "in this run, the failure needs this fault:");
    else if (count)
        promise_lead_add(q->promise, CLAIM_PROVED, "",
                         "in this run, the failure needs each of these %zu faults:", count);
    for (size_t i = 0; i < count && i < NEEDED_SHOWN; i++) {
        char time[TEXT_MAX];
        const struct incident *fault = fault_story_find(&q->story, needed[i].time, needed[i].words);
        if (fault)
            fault_add(q, CLAIM_PROVED, fault);
        else
            promise_lead_add(q->promise, CLAIM_PROVED, "", "\"%s\" at %s", needed[i].words,
                             incident_seconds(needed[i].time, time, sizeof time));
    }
    if (count > NEEDED_SHOWN)
        promise_lead_add(q->promise, CLAIM_PROVED, "", "and %zu more", count - NEEDED_SHOWN);
    free(text);
    return count > 0;
}

bool promise_add_needed_faults(const struct promise_inquiry *q)
{
    struct promise *p = q->promise;
    const struct inside_run *inside = q->conclusion->verdict.inside;
    if (needed_add(q))
        return p->is_reduced = true;
    if (inside && inside->faults) {
        p->is_reduced = inside->are_needed;
        promise_lead_add(p, CLAIM_POSSIBLE, "", "%s %zu fault%s inside the process (see FAULTS)",
                         inside->are_needed ? "in this run, the failure needs" : "DRD injected", inside->faults,
                         inside->faults == 1 ? "" : "s");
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
