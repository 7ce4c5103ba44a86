#include "log/phases.h"

#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/search.h"
#include "util/units.h"

#define START_UP_GAP SECOND
#define ELECTED_GAP (300 * MILLISECOND)
#define SILENT_START (60 * SECOND) /* a server that logs nothing for so long has no start-up in its log */
#define FIRST_ELECTION (15 * SECOND)
#define SHUTDOWN_LONGEST (10 * SECOND)
#define STOP_GAP (5 * SECOND)

static int by_life_and_time(const void *left, const void *right)
{
    const struct log_phase *a = left;
    const struct log_phase *b = right;
    if (a->life != b->life)
        return a->life > b->life ? 1 : -1;
    if (a->complaint->first.time != b->complaint->first.time)
        return a->complaint->first.time > b->complaint->first.time ? 1 : -1;
    return NUMBER_ORDER(a->complaint, b->complaint);
}

/* A server that starts logs one new template after another. It pauses for the first election, and then announces that
 * it serves. A program that was slow to log its first line gets longer pauses. */
static uint64_t ready_find(struct log_life *life, const struct log_phase *from, const struct log_phase *end)
{
    const struct log_phase *p = from;
    while (p < end && !p->complaint->is_log) /* A start script or a banner may come long before the log. */
        p++;
    from = p < end ? p : from;
    const uint64_t first = from->complaint->first.time;
    if (first > life->source->start + SILENT_START)
        return life->source->start;

    p = from;
    while (p < end && !p->complaint->words.names_leader)
        p++;
    const bool is_elected = p < end && p->complaint->first.time < first + FIRST_ELECTION;
    const uint64_t delay = first - MIN(first, life->source->start);
    const uint64_t gap = is_elected ? ELECTED_GAP : MAX(START_UP_GAP, delay / 2);

    p = is_elected ? p : from;
    life->elected = is_elected ? p->complaint->first.time : LOG_PHASE_NEVER;
    while (p + 1 < end && p[1].complaint->first.time <= p->complaint->first.time + gap)
        p++;
    return p->complaint->first.time;
}

static void stop_lower(struct log_life *life, const struct complaint_place *at)
{
    if (at->time > life->stop || (at->time == life->stop && at->sequence > life->stop_sequence))
        return;
    life->stop = at->time;
    life->stop_sequence = at->sequence;
}

static void life_read(struct log_life *life, const struct log_phase *from, const struct log_phase *end)
{
    life->first = from->complaint->first.time;
    for (const struct log_phase *p = from; p < end; p++)
        life->last = MAX(life->last, p->complaint->last.time);
    life->ready = ready_find(life, from, end);

    for (const struct log_phase *p = from; p < end; p++) {
        const struct complaint *c = p->complaint;
        if (c->is_of_shutdown)
            stop_lower(life, &c->first);
        else if (c->words.is_stop && c->last.time + SHUTDOWN_LONGEST >= life->last)
            stop_lower(life, &c->last);
        if (c->words.is_signal && c->last.time >= life->stop)
            life->signal = c->last.time;
    }
}

/* A test may stop a node as soon as the cluster works. The reaction of its peers is no part of their start-up. */
static void start_ups_cut(struct log_phases *all)
{
    for (struct log_life *life = all->life; life < all->life + all->lives; life++) {
        for (const struct log_life *other = all->life; other < all->life + all->lives; other++) {
            if (other->stop > life->elected)
                life->ready = MIN(life->ready, other->stop);
        }
    }
}

static uint64_t template_key(const struct log_phase *p)
{
    const uint64_t parts[] = {p->life->source->node_number, p->complaint->template.shape};
    return map_key(parts, sizeof parts);
}

static void new_templates_mark(struct log_phases *all)
{
    struct map known = {0}; /* the templates of the first lives */
    for (struct log_phase *p = all->item; p < all->item + all->count; p++) {
        if (p->life->is_first)
            map_put(&known, template_key(p), p);
    }
    for (struct log_phase *p = all->item; p < all->item + all->count; p++)
        p->is_new = p->complaint->first.time <= p->life->ready && !map_get(&known, template_key(p));
    map_fini(&known);
}

static void lives_order(struct log_phases *all)
{
    for (struct log_life *life = all->life; life < all->life + all->lives; life++) {
        life->is_first = life->is_latest = true;
        for (const struct log_life *other = all->life; other < all->life + all->lives; other++) {
            if (!other->last || other->source->node_number != life->source->node_number)
                continue;
            life->is_first &= other->first >= life->first;
            life->is_latest &= other->first <= life->last;
        }
        all->end = MAX(all->end, life->last + 1);
    }
}

/* An operator stops one node after another. */
static void end_find(struct log_phases *all)
{
    for (uint64_t before = 0; before != all->end;) {
        before = all->end;
        for (const struct log_life *life = all->life; life < all->life + all->lives; life++) {
            if (life->is_latest && life->last + STOP_GAP >= all->end)
                all->end = MIN(all->end, life->stop);
        }
    }
}

void log_phases_find(struct log_phases *out, const struct complaints *all)
{
    struct map by_number = {0};
    *out = (struct log_phases){.life = xcalloc(all->sources + 1, sizeof *out->life),
                               .lives = all->sources,
                               .item = xcalloc(all->count + 1, sizeof *out->item)};
    for (size_t i = 0; i < all->sources; i++) {
        out->life[i] = (struct log_life){
            .source = &all->source[i], .elected = LOG_PHASE_NEVER, .stop = LOG_PHASE_NEVER, .signal = LOG_PHASE_NEVER};
        map_put(&by_number, all->source[i].number, &out->life[i]);
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct log_life *life = map_get(&by_number, all->item[i].source);
        if (life)
            out->item[out->count++] = (struct log_phase){.complaint = &all->item[i], .life = life};
    }
    map_fini(&by_number);
    qsort(out->item, out->count, sizeof *out->item, by_life_and_time);

    for (size_t from = 0, end = 0; from < out->count; from = end) {
        while (end < out->count && out->item[end].life == out->item[from].life)
            end++;
        life_read(&out->life[out->item[from].life - out->life], out->item + from, out->item + end);
    }
    start_ups_cut(out);
    lives_order(out);
    end_find(out);
    new_templates_mark(out);
}

void log_phases_fini(struct log_phases *p)
{
    free(p->life);
    free(p->item);
}
