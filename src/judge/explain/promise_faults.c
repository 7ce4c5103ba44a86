#include "explain/promise_faults.h"

#include <stdlib.h>
#include <string.h>

#include "explain/conclusion.h"
#include "explain/incident_words.h"
#include "explain/inside.h"
#include "util/text.h"
#include "util/units.h"

#define DAMAGES_SHOWN 2
#define NEEDED_SHOWN 5
#define COMPONENT_SHORTEST 5           /* bytes; a shorter part of a path is in many lines by accident */
#define COMPLAINT_SHOWN 90             /* columns */
#define SAME_MOMENT (20 * MILLISECOND) /* Two clocks give a fault times that are this close. */
#define COMPLAINT_WITHIN (10 * SECOND) /* of the damage: the node restarts, and reads its files */

struct fault_words {
    char text[PROMISE_LEAD_TEXT];
};

static bool is_fault(const struct incident *i)
{
    return i->kind == INCIDENT_FAULT && i->fault != FAULT_HEAL && i->fault != FAULT_REFUSE;
}

static bool is_damage(const struct incident *i)
{
    return i->kind == INCIDENT_FAULT && i->fault == FAULT_DAMAGE;
}

static bool is_same_moment(uint64_t a, uint64_t b)
{
    return a <= b + SAME_MOMENT && b <= a + SAME_MOMENT;
}

/* ---- damage ---- */

/* A fault's record has only the base name of its file. NULL: the run does not have the path. */
static const struct disk_effect *effect_of(const struct promise_inquiry *q, const struct incident *damage)
{
    for (const struct disk_effect *e = q->effects.item; e < q->effects.item + q->effects.count; e++) {
        const bool is_by_damage = e->kind == DISK_FLIPPED || e->kind == DISK_TRUNCATED;
        if (is_by_damage && incident_is_of(damage, e->node) && is_same_moment(e->time, damage->at.time))
            return e;
    }
    return NULL;
}

static bool was_logged_before(const struct promise_inquiry *q, const struct incident *line, uint64_t time)
{
    for (const struct incident *i = q->incidents->item; i < line && i->at.time < time; i++) {
        if (i->kind == INCIDENT_LOG_LINE && i->shape == line->shape)
            return true;
    }
    return false;
}

/* How much of the damaged file's path a text mentions: the bytes of those components. */
static size_t path_overlap(const struct promise_inquiry *q, const struct incident *damage, const char *text)
{
    const struct disk_effect *effect = effect_of(q, damage);
    size_t overlap = 0;
    for (const char *p = effect ? effect->path : ""; *p; p += *p == '/') {
        const size_t length = strcspn(p, "/");
        if (length >= COMPONENT_SHORTEST && memmem(text, strlen(text), p, length))
            overlap += length;
        p += length;
    }
    return overlap;
}

/* A node complains about all its damaged files at each start. Returns the damage that the line fits best, or NULL. */
static const struct incident *damage_of_line(const struct promise_inquiry *q, const struct incident *line)
{
    static const char *const words[] = {"corrupt", "checksum", "crc", "malformed", "unexpected EOF", NULL};
    const struct incident *best = NULL;
    size_t most = 0;
    for (const struct incident *i = q->incidents->item; i < line; i++) {
        if (!is_damage(i) || !incident_is_of(i, line->process->node))
            continue;
        const size_t overlap = path_overlap(q, i, line->text);
        if (overlap >= most) {
            best = i;
            most = overlap;
        }
    }
    if (!best)
        return NULL;

    const struct disk_effect *effect = effect_of(q, best);
    if (effect && text_mentions_any(line->text, (const char *[]){effect->path, NULL}))
        return best;
    const bool is_fresh =
        line->at.time <= best->at.time + COMPLAINT_WITHIN && !was_logged_before(q, line, best->at.time);
    return text_mentions_any(line->text, words) && (most || is_fresh) ? best : NULL;
}

/* The node's first complaint about that damage. NULL: there is none. */
static const struct incident *complaint_find(const struct promise_inquiry *q, const struct incident *damage)
{
    for (const struct incident *i = damage + 1; i < q->incidents->item + q->incidents->count; i++) {
        if (i->kind == INCIDENT_LOG_LINE && incident_is_of(damage, i->process->node) && damage_of_line(q, i) == damage)
            return i;
    }
    return NULL;
}

/* ---- words ---- */

/* "n2 had a power failure at 3.3 s" */
static struct fault_words fault_words(const struct promise_inquiry *q, const struct incident *i)
{
    struct fault_words w;
    char time[TEXT_MAX];
    char part[INCIDENT_TEXT];
    const struct disk_effect *effect = is_damage(i) ? effect_of(q, i) : NULL;
    const bool is_of_one = i->kind == INCIDENT_FAULT && !strchr(i->text, ' ');
    incident_seconds(i->at.time > q->begin ? i->at.time - q->begin : 0, time, sizeof time);
    if (effect)
        snprintf(w.text, sizeof w.text, "a fault %s %s's %s at %s",
                 effect->kind == DISK_FLIPPED ? "flipped a bit in" : "truncated", effect->node,
                 incident_path(effect->path, part, sizeof part), time);
    else if (i->kind == INCIDENT_END)
        snprintf(w.text, sizeof w.text, "%s got %s from %s at %s", i->process->node,
                 text_signal(i->signal, part, sizeof part), incident_actor(i->other, i->other_is_server), time);
    else if (is_of_one && incident_is_down(i))
        snprintf(w.text, sizeof w.text, "%s %s at %s", i->text,
                 i->fault == FAULT_KILL ? "was killed" : "had a power failure", time);
    else
        snprintf(w.text, sizeof w.text, "the fault \"%s\" was injected at %s", i->detail, time);
    return w;
}

static void fault_add(const struct promise_inquiry *q, enum claim_evidence evidence, const struct incident *i)
{
    const struct incident *complaint = is_damage(i) ? complaint_find(q, i) : NULL;
    if (!complaint) {
        promise_lead_add(q->promise, evidence, "", "%s", fault_words(q, i).text);
        return;
    }

    char event[96];
    char *quote = text_visible(complaint->text, strlen(complaint->text), COMPLAINT_SHOWN);
    account_name_event(q->run, complaint->at.process, complaint->at.sequence, event, sizeof event);
    promise_lead_add(q->promise, evidence, event, "%s; %s then logged \"%s\"", fault_words(q, i).text,
                     complaint->process->node, quote);
    free(quote);
}

/* ---- leads ---- */

/* The id of the Raft group that was violated or stuck at the end, if the servers have several groups. Otherwise "". */
static const char *troubled_group(const struct verdict *v)
{
    const struct stall *s = v->stalls && v->stalls->item[0].period.is_open ? v->stalls->item : NULL;
    if (!v->finding && (!s || s->period.kind == STALL_SIMULATION))
        return "";
    const struct raft_cluster *cluster = &v->model->cluster[v->finding ? v->finding->cluster : s->period.cluster];
    return cluster->named_group ? cluster->id : "";
}

/* Higher is nearer to the harm: on the node in question, in the files of a group in trouble, noticed by the node. */
static int damage_rank(const struct promise_inquiry *q, const struct incident *i)
{
    const bool is_of_node = q->node && incident_is_of(i, q->node);
    const bool is_of_group = path_overlap(q, i, troubled_group(&q->conclusion->verdict)) > 0;
    return 4 * is_of_node + 2 * is_of_group + (complaint_find(q, i) != NULL);
}

void promise_add_damage(const struct promise_inquiry *q)
{
    struct {
        const struct incident *damage;
        int rank;
    } best[DAMAGES_SHOWN + 1];
    size_t count = 0;
    for (const struct incident *i = q->incidents->item; i < q->incidents->item + q->incidents->count; i++) {
        if (!is_damage(i))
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
}

/* Damage needs its node to be down, so the kill before it is no fault of its own. */
static bool prepares_damage(const struct promise_inquiry *q, const struct incident *kill)
{
    for (const struct incident *i = kill; i < q->incidents->item + q->incidents->count && i->at.time < kill->until;
         i++) {
        if (is_damage(i) && !strcmp(i->text, kill->text))
            return true;
    }
    return false;
}

/* A node forgets state when it goes down, so that outranks a later fault that only delays it. */
void promise_add_last_fault(const struct promise_inquiry *q, bool has_actions)
{
    const struct incident *last = NULL;
    for (const struct incident *i = q->incidents->item; i < q->incidents->item + q->incidents->count; i++) {
        const bool is_signal = i->kind == INCIDENT_END && i->signal && !has_actions;
        if ((!is_fault(i) && !is_signal) || is_damage(i) || (q->node && !incident_is_of(i, q->node)))
            continue;
        if (incident_is_down(i) ? !prepares_damage(q, i) : !last || !incident_is_down(last))
            last = i;
    }
    if (last)
        fault_add(q, CLAIM_POSSIBLE, last);
}

static const struct incident *fault_find(const struct promise_inquiry *q, uint64_t time, const char *words)
{
    struct fault f;
    if (!fault_read(&f, words, NULL))
        return NULL;
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_FAULT, NULL));) {
        if (i->fault == f.kind && !strcmp(i->text, f.names) && is_same_moment(i->at.time, q->begin + time))
            return i;
    }
    return NULL;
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
        promise_lead_add(q->promise, CLAIM_PROVED, "", "reruns kept the promise without this fault:");
    else if (count)
        promise_lead_add(q->promise, CLAIM_PROVED, "",
                         "reruns kept the promise without any one of these %zu faults:", count);
    for (size_t i = 0; i < count && i < NEEDED_SHOWN; i++) {
        char time[TEXT_MAX];
        const struct incident *fault = fault_find(q, needed[i].time, needed[i].words);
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
        promise_lead_add(
            p, inside->are_needed ? CLAIM_PROVED : CLAIM_POSSIBLE, "", "%s %zu fault%s inside the process (see FAULTS)",
            inside->are_needed ? "the failure needs" : "DRD injected", inside->faults, inside->faults == 1 ? "" : "s");
        return true;
    }

    for (const struct incident *i = q->incidents->item; i < q->incidents->item + q->incidents->count; i++) {
        if (is_fault(i))
            return false;
    }
    if (store_fact(q->run->store, "seed", NULL, 0)) { /* A recorded run may have faults that DRD does not see. */
        p->is_reduced = true;
        promise_lead_add(p, CLAIM_SEEN, "", "the failure needs no injected fault: none came before it");
    }
    return false; /* The workload itself may have stopped a node. */
}
