#include "log/digest.h"

#include <stdlib.h>
#include <sys/param.h>

#include "log/phases.h"
#include "util/alloc.h"
#include "util/units.h"

#define LOG_END_BONUS 1000 /* above all other weights */
#define LASTING_BONUS 30
#define ALARM_BONUS 30
#define SAME_MOMENT SECOND

struct topic {
    struct log_digest_item item;
    const struct log_life *life; /* of item.line */
    uint64_t nodes;              /* a bit for each */
    int weight;
};

struct digest {
    struct log_phases phases;
    uint64_t *starters; /* for each of phases.item: the nodes that logged its template in a healthy start */
    uint64_t *signal;   /* for each of phases.life: when it logged its stop signal, or 0 */
    struct topic *topic;
    size_t topics;
};

static uint64_t node_bit(const struct log_life *life)
{
    return UINT64_C(1) << life->source->node_number % LOG_DIGEST_NODES;
}

/* ---- routine lines ---- */

/* An error is no part of a healthy start unless the node went on to find a leader. */
static bool is_in_healthy_start(const struct log_phase *p)
{
    const enum problem_level worst = p->life->elected == LOG_PHASE_NEVER ? PROBLEM_WARNING : PROBLEM_ERROR;
    return p->complaint->first.time <= p->life->ready && p->complaint->level <= worst;
}

static void starters_find(struct digest *d)
{
    struct map first = {0}; /* by shape: where the nodes are collected */
    for (size_t i = 0; i < d->phases.count; i++) {
        const struct log_phase *p = &d->phases.item[i];
        uint64_t *nodes = map_get(&first, p->complaint->template.shape);
        if (!nodes)
            map_put(&first, p->complaint->template.shape, nodes = &d->starters[i]);
        *nodes |= is_in_healthy_start(p) ? node_bit(p->life) : 0;
    }
    for (size_t i = 0; i < d->phases.count; i++)
        d->starters[i] = *(uint64_t *)map_get(&first, d->phases.item[i].complaint->template.shape);
    map_fini(&first);
}

static bool have_all_peers(const struct digest *d, const struct log_life *life, uint64_t nodes)
{
    uint64_t peers = 0;
    for (const struct log_life *l = d->phases.life; l < d->phases.life + d->phases.lives; l++)
        peers |= l->last && l->source->program == life->source->program ? node_bit(l) : 0;
    return peers != node_bit(life) && !(peers & ~nodes);
}

static bool is_last_life(const struct digest *d, const struct log_life *life)
{
    for (const struct log_life *l = d->phases.life; l < d->phases.life + d->phases.lives; l++) {
        if (l->source->node_number == life->source->node_number && l->last && l->first > life->last)
            return false;
    }
    return true;
}

/* A recording may lack the signal itself, if it came from outside. */
static void signals_find(struct digest *d)
{
    for (const struct log_phase *p = d->phases.item; p < d->phases.item + d->phases.count; p++) {
        if (p->complaint->words.is_signal && p->complaint->last.time >= p->life->stop)
            d->signal[p->life - d->phases.life] = p->complaint->last.time;
    }
}

static bool is_in_shutdown(const struct digest *d, const struct log_phase *p)
{
    const uint64_t signal = d->signal[p->life - d->phases.life];
    const bool follows_signal = p->complaint->is_of_shutdown || (signal && p->complaint->first.time > signal);
    return follows_signal && p->complaint->level < PROBLEM_FATAL;
}

/* The number of routine lines with which a complaint begins. */
static size_t routine_count(const struct digest *d, const struct log_phase *p)
{
    const struct complaint *c = p->complaint;
    if (is_in_shutdown(d, p) && is_last_life(d, p->life))
        return c->lines;
    if (p->is_new || c->words.is_damage)
        return 0;
    if (!is_in_healthy_start(p) || !have_all_peers(d, p->life, d->starters[p - d->phases.item]))
        return 0;

    size_t count = 0;
    while (count < c->lines && c->line[count].at.time <= p->life->ready)
        count++;
    /* A complaint with many lines keeps only the first quarter and the latest, so a later count would be wrong. */
    const bool is_exact = c->lines == c->count || count < c->lines / 4 || count == c->lines;
    return is_exact ? count : 0;
}

/* ---- topics ---- */

static void topic_add(const struct digest *d, struct topic *t, const struct log_phase *p, size_t routine)
{
    const struct complaint *c = p->complaint;
    if (!t->life || c->line[routine].at.time < t->item.line->at.time) {
        t->life = p->life;
        t->item.complaint = c;
        t->item.line = &c->line[routine];
    }
    if (!(t->nodes & node_bit(p->life)))
        t->item.node[t->item.nodes++] = p->life->source->node;
    t->nodes |= node_bit(p->life);
    t->item.count += c->count - routine;
    t->item.lasts |= c->series_count >= COMPLAINT_REPEATS && complaint_lasts(c, MIN(p->life->last, p->life->stop)) &&
                     is_last_life(d, p->life);
    const int weight = complaint_weight(c) + (log_phase_is_alarming(p) ? ALARM_BONUS : 0);
    t->weight = MAX(t->weight, weight / (is_in_shutdown(d, p) ? 4 : 1));
}

static void topics_collect(struct digest *d, bool (*is_wanted)(const void *, const struct complaint *),
                           const void *context)
{
    struct map by_shape = {0};
    struct {
        struct topic *topic;
        uint64_t time;
    } end[LOG_DIGEST_NODES] = {0}; /* of each node's log */
    for (const struct log_phase *p = d->phases.item; p < d->phases.item + d->phases.count; p++) {
        const struct complaint *c = p->complaint;
        const size_t routine = c->level && is_wanted(context, c) ? routine_count(d, p) : c->lines;
        if (routine == c->lines)
            continue;
        struct topic *t = map_get(&by_shape, c->template.shape);
        if (!t)
            map_put(&by_shape, c->template.shape, t = &d->topic[d->topics++]);
        topic_add(d, t, p, routine);

        const size_t node = p->life->source->node_number % LOG_DIGEST_NODES;
        if (c->last.time >= end[node].time) {
            end[node].topic = t;
            end[node].time = c->last.time;
        }
    }
    map_fini(&by_shape);

    for (struct topic *t = d->topic; t < d->topic + d->topics; t++)
        t->weight += t->item.lasts ? LASTING_BONUS : 0;
    for (size_t i = 0; i < LOG_DIGEST_NODES; i++) {
        if (end[i].topic)
            end[i].topic->weight += LOG_END_BONUS;
    }
}

/* ---- the choice ---- */

/* How much less a topic adds once another is chosen. */
static int overlap(const struct topic *a, const struct topic *b)
{
    const struct log_template *x = &a->item.complaint->template;
    const struct log_template *y = &b->item.complaint->template;
    const uint64_t from = MIN(a->item.line->at.time, b->item.line->at.time);
    const uint64_t to = MAX(a->item.line->at.time, b->item.line->at.time);
    return 2 * (a->nodes == b->nodes) + 3 * (a->life == b->life) + 5 * (to - from < SAME_MOMENT) +
           15 * (x->opening == y->opening) + 10 * (x->ending == y->ending);
}

static int by_time(const void *left, const void *right)
{
    const struct complaint_place *a = &((const struct log_digest_item *)left)->line->at;
    const struct complaint_place *b = &((const struct log_digest_item *)right)->line->at;
    if (a->time != b->time)
        return a->time > b->time ? 1 : -1;
    if (a->process != b->process)
        return a->process > b->process ? 1 : -1;
    return (a->sequence > b->sequence) - (a->sequence < b->sequence);
}

/* Removes the heaviest topic. Among equals that is the earliest, which is the head of a burst. */
static struct log_digest_item best_take(struct digest *d)
{
    struct topic *best = d->topic;
    for (struct topic *t = d->topic; t < d->topic + d->topics; t++) {
        if (t->weight > best->weight || (t->weight == best->weight && by_time(&t->item, &best->item) < 0))
            best = t;
    }
    const struct topic taken = *best;
    *best = d->topic[--d->topics];
    for (struct topic *t = d->topic; t < d->topic + d->topics; t++)
        t->weight -= overlap(t, &taken);
    return taken.item;
}

struct log_digest log_digest_make(const struct complaints *all,
                                  bool (*is_wanted)(const void *context, const struct complaint *c),
                                  const void *context)
{
    struct digest d = {.starters = xcalloc(all->count + 1, sizeof *d.starters),
                       .signal = xcalloc(all->sources + 1, sizeof *d.signal),
                       .topic = xcalloc(all->count + 1, sizeof *d.topic)};
    log_phases_find(&d.phases, all);
    starters_find(&d);
    signals_find(&d);
    topics_collect(&d, is_wanted, context);

    struct log_digest out = {
        .chosen = MIN(d.topics, LOG_DIGEST_SHOWN), .count = MIN(d.topics, LOG_DIGEST_MOST), .total = d.topics};
    out.item = xcalloc(out.count + 1, sizeof *out.item);
    for (size_t i = 0; i < out.count; i++)
        out.item[i] = best_take(&d);
    qsort(out.item, out.chosen, sizeof *out.item, by_time);
    qsort(out.item + out.chosen, out.count - out.chosen, sizeof *out.item, by_time);

    log_phases_fini(&d.phases);
    free(d.starters);
    free(d.signal);
    free(d.topic);
    return out;
}
