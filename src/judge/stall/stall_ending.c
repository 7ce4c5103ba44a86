/* What ended a leadership: a message with a higher term, a transfer, a membership change, or none of them.
 * stall_term.c explains where a higher term came from. */
#include <string.h>
#include <sys/param.h>

#include "stall/stall_inquiry.h"

#define TRANSFER_LONGEST (3 * PROGRESS_SECOND) /* a leader that stays longer has given up its transfer */
#define ADOPTION_LONGEST PROGRESS_SECOND       /* from reading a term to storing it */

struct ending {
    enum ending_kind kind;
    const struct progress_reign *reign;
    const struct stall_deposal *deposal;
    const struct stall_transfer *transfer;
    const struct stall_change *removal;
};

/* The endings of several reigns, and those among them that are like the last one. */
struct series {
    struct ending last;
    uint64_t total;
    uint64_t alike;
    uint64_t of_one_rise; /* deposals whose terms are of the same series of elections as the last one's */
};

static struct ending ending_of(const struct stall_inquiry *q, const struct progress_reign *r, uint64_t time)
{
    const struct stall_ending *seen = stall_ending_of(&q->evidence->endings, r);
    const struct stall_deposal *d = &seen->deposal;
    const uint64_t transferred = seen->transfer.at.time;
    const bool is_in_time = d->at.time && d->at.time <= time;
    struct ending e = {.reign = r, .deposal = d, .transfer = &seen->transfer};
    e.removal = stall_demotion(q, stall_evidence_node(q->evidence, r->leader)->id, r->begin.time, time);

    if (e.removal)
        e.kind = ENDING_REMOVAL;
    else if (transferred && transferred <= time && transferred + TRANSFER_LONGEST >= time)
        e.kind = ENDING_TRANSFER;
    else if (is_in_time && (d->is_binding || (d->is_adopted && d->at.time + ADOPTION_LONGEST >= time)))
        e.kind = ENDING_DEPOSAL;
    return e;
}

static struct ending ending_of_period(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    if (!p->reign.term || p->reign.leader < 0 || p->reign_end == UINT64_MAX)
        return (struct ending){.reign = &p->reign};
    return ending_of(q, &p->reign, p->reign_end);
}

static bool reports_step_down(const char *line)
{
    return strcasestr(line, "stepping down") || strcasestr(line, "stepped down");
}

/* A leader whose lease runs out sends no message. A line of a server with several groups may be about any of them. */
void stall_ending_narrow(const struct stall_inquiry *q)
{
    struct stall_period *p = &q->stall->period;
    if (p->kind != STALL_LEADER_LOST || p->leader_is_down || q->model->cluster[p->cluster].named_group)
        return;

    const struct stall_window lost = stall_loss_time(p, p->reign_end);
    const char *leader = stall_name(q, p->reign.leader);
    for (const struct incident *i = NULL;
         lost.from && (i = incidents_next(q->incidents, i, INCIDENT_LOG_LINE, leader));) {
        const uint64_t time = i->at.time >= lost.from ? i->at.time : i->last.time;
        if (time < lost.from || time >= lost.to || !reports_step_down(i->text))
            continue;
        p->to = p->reign_end = p->reign.end = time;
        p->reign.is_end_stated = true;
        return;
    }
}

enum ending_kind stall_ending_kind(const struct stall_inquiry *q)
{
    return ending_of_period(q).kind;
}

/* ---- series ---- */

static void series_add(struct series *s, const struct ending *e)
{
    s->total++;
    if (e->kind != s->last.kind)
        return;

    if (e->kind == ENDING_DEPOSAL) {
        const struct term_rise *rise = &e->deposal->rise;
        const struct term_rise *last = &s->last.deposal->rise;
        if (rise->node < 0 || rise->node != last->node)
            return;
        s->of_one_rise += rise->first.time == last->first.time;
    }
    s->alike++;
}

/* The period's own ending, and the earlier ones of leaders that went on running. */
static void series_find(const struct stall_inquiry *q, struct series *s)
{
    const struct stall_period *p = &q->stall->period;
    const struct progress_cluster *c = &q->progress->cluster[p->cluster];
    *s = (struct series){.last = ending_of_period(q)};
    series_add(s, &s->last);
    for (size_t i = c->reigns; i-- > 1 && (p->kind != STALL_UNSTABLE || s->total < p->losses);) {
        const struct progress_reign *r = &c->reign[i - 1];
        const uint64_t time = MIN(r->end ? r->end : UINT64_MAX, r[1].begin.time);
        const struct raft_process *process = r->leader >= 0 ? stall_node_process(q->model, r->leader, time) : NULL;
        if (r->begin.time >= p->reign.begin.time || !process || process->number != r->begin.process)
            continue;
        const struct ending e = ending_of(q, r, time);
        series_add(s, &e);
    }
}

/* A node that keeps its term ahead of the cluster's deposes one leader after another. */
static bool has_disruptor(const struct series *s)
{
    return s->of_one_rise > 1 && 2 * s->of_one_rise >= s->total;
}

/* ---- reasons ---- */

static void add_deposal(const struct stall_inquiry *q, const struct ending *e)
{
    const struct stall_deposal *d = e->deposal;
    const struct stall_member sender = stall_member_of_id(q, d->from);
    stall_add(q, REASON_DEPOSED, .at = d->at, .node = stall_name(q, e->reign->leader), .peer = sender.name,
              .term = d->term, .other_term = e->reign->term, .text = raft_type_name(d->type));
    if (d->rise.node >= 0 && d->rise.node != sender.node)
        stall_add_more(q, REASON_TERM_ADOPTED, .node = sender.name, .peer = stall_name(q, d->rise.node));
}

static void add_transfer(const struct stall_inquiry *q, const struct ending *e)
{
    const struct stall_transfer *t = e->transfer;
    const struct stall_member target = stall_member_of_id(q, t->to);
    const char *leader = stall_name(q, e->reign->leader);
    stall_add(q, REASON_TRANSFERRED, .at = t->at, .node = leader, .peer = target.name, .from = t->at.time);
}

static void add_ending(const struct stall_inquiry *q, const struct ending *e)
{
    if (e->kind == ENDING_DEPOSAL)
        add_deposal(q, e);
    else if (e->kind == ENDING_TRANSFER)
        add_transfer(q, e);
    else if (e->kind == ENDING_REMOVAL)
        stall_add(q, REASON_LEADER_REMOVED, .at = e->removal->at, .node = stall_name(q, e->reign->leader),
                  .index = e->removal->index, .from = e->removal->at.time);
}

void stall_add_ending(const struct stall_inquiry *q)
{
    const struct ending e = ending_of_period(q);
    add_ending(q, &e);
}

bool stall_add_disruptor(const struct stall_inquiry *q)
{
    struct series s;
    series_find(q, &s);
    if (!has_disruptor(&s))
        return false;

    const struct stall_deposal *d = s.last.deposal;
    const char *name = stall_name(q, d->rise.node);
    const size_t first = q->stall->cause.count;
    stall_add(q, REASON_DISRUPTOR, .at = d->at, .node = name, .count = s.alike, .total = s.total);
    stall_add_standing(q, &d->rise);
    stall_add_rise(q, &d->rise);
    add_deposal(q, &s.last);
    stall_add_more(q, REASON_TERM_NOT_REACHED, .node = name);
    reasons_move(&q->stall->cause, first, 0);
    return true;
}
