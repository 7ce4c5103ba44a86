#include "log/digest.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "log/phases.h"
#include "util/alloc.h"
#include "util/search.h"

/* A short report has about one screen of log lines. */
#define WARNINGS_SHOWN 18
#define HARMLESS_SHOWN 5
#define VARIANTS_SHOWN 2 /* Further templates with the same first words only get the room that is left. */

struct digest {
    struct log_phases phases;
    uint64_t from, until;
    uint64_t end;        /* `until`, or the time that LOG_DIGEST_END stands for */
    struct map starters; /* by shape: the nodes that logged it in a healthy start */
    struct map lines;    /* by opening_key: their number */
    struct map rows;     /* by shape */
    struct log_digest out;
};

/* The number that a map holds for a key. It begins as 0. */
static uint64_t *number_at(struct map *m, uint64_t key)
{
    uint64_t *number = map_get(m, key);
    if (!number)
        map_put(m, key, number = xcalloc(1, sizeof *number));
    return number;
}

static uint64_t opening_key(const struct log_phase *p)
{
    return p->complaint->template.opening + p->life->source->node_number;
}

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

static bool is_in_every_start(struct digest *d, const struct log_phase *p)
{
    uint64_t peers = 0;
    for (const struct log_life *l = d->phases.life; l < d->phases.life + d->phases.lives; l++)
        peers |= l->last && l->source->program == p->life->source->program ? node_bit(l) : 0;
    return peers != node_bit(p->life) && !(peers & ~*number_at(&d->starters, p->complaint->template.shape));
}

/* A log may have only whole seconds. Then the order of its lines shows that an error came before the stop. */
static bool is_error_just_before_stop(const struct log_phase *p)
{
    const struct complaint *c = p->complaint;
    return c->level >= PROBLEM_ERROR && c->first.time == p->life->stop && c->first.sequence < p->life->stop_sequence;
}

static bool is_in_shutdown(const struct log_phase *p)
{
    if (is_error_just_before_stop(p))
        return false;
    const bool follows_signal = p->complaint->is_of_shutdown || p->complaint->first.time >= p->life->signal;
    return follows_signal && p->complaint->level < PROBLEM_FATAL;
}

/* Servers complain about their own shutdown, and about that of their peers. */
static bool is_in_teardown(const struct digest *d, const struct log_phase *p)
{
    if (is_error_just_before_stop(p) && p->life->stop <= d->end)
        return false;
    const bool is_late = p->complaint->first.time >= d->end && p->life->stop != LOG_PHASE_NEVER;
    return p->life->is_latest && (is_in_shutdown(p) || (is_late && p->complaint->level < PROBLEM_FATAL));
}

static bool is_new(struct digest *d, const struct log_phase *p)
{
    if (p->complaint->is_of_shutdown || p->complaint->first.time > p->life->stop)
        return false;
    const bool is_after_start = p->complaint->first.time > p->life->ready;
    return (is_after_start || p->is_new || (d->from && p->life->is_first)) && !is_in_every_start(d, p);
}

/* The time from which the lines of a complaint count. LOG_PHASE_NEVER: none does. */
static uint64_t routine_end(struct digest *d, const struct log_phase *p)
{
    if (is_in_teardown(d, p))
        return LOG_PHASE_NEVER;
    if (!p->complaint->level)
        return is_new(d, p) ? 0 : LOG_PHASE_NEVER;
    if (p->is_new || p->complaint->words.is_damage)
        return 0;
    return is_in_healthy_start(p) && is_in_every_start(d, p) ? p->life->ready + 1 : 0;
}

/* ---- rows ---- */

/* An operator stops the servers one after the other, and each may have complained until its own stop. */
static bool lasts(const struct digest *d, const struct log_phase *p)
{
    const struct complaint *c = p->complaint;
    const uint64_t onset = complaint_series(c)->at.time;
    const bool is_in_period = onset >= d->from && onset <= d->until;
    const bool is_repeated_warning = c->level && c->series_count >= COMPLAINT_REPEATS;
    const uint64_t end = d->until == LOG_DIGEST_END ? p->life->last : d->until;
    const uint64_t stop = MIN(p->life->stop, p->life->source->stop ?: LOG_PHASE_NEVER);
    return is_repeated_warning && is_in_period && p->life->is_latest && complaint_lasts(c, MIN(end, stop));
}

static enum log_row_kind kind_of(struct digest *d, const struct log_phase *p)
{
    const struct complaint *c = p->complaint;
    if (!c->level)
        return *number_at(&d->lines, opening_key(p)) < COMPLAINT_REPEATS ? LOG_ROW_RARE : LOG_ROW_FREQUENT;
    if (lasts(d, p))
        return LOG_ROW_LASTING;
    if (is_in_shutdown(p) || (c->words.is_symptom && c->level < PROBLEM_FATAL))
        return LOG_ROW_USUAL;
    if (c->level >= PROBLEM_ERROR)
        return LOG_ROW_ERROR;
    const bool is_alarming = p->is_new || c->words.is_damage;
    return c->last.time > p->life->ready || is_alarming ? LOG_ROW_WARNING : LOG_ROW_USUAL;
}

static void node_add(struct log_row *row, const char *node)
{
    size_t i = 0;
    while (i < row->nodes && strcmp(row->node[i], node) != 0)
        i++;
    if (i == row->nodes && i < LOG_DIGEST_NODES)
        row->node[row->nodes++] = node;
}

/* Lasting warnings must come first, because their rows begin at the onset and leave out earlier series. */
static void row_add(struct digest *d, const struct log_phase *p)
{
    const struct complaint *c = p->complaint;
    const enum log_row_kind kind = kind_of(d, p);
    struct log_row *row = map_get(&d->rows, c->template.shape);
    const bool joins_lasting = row && row->kind == LOG_ROW_LASTING && kind != LOG_ROW_LASTING;
    const uint64_t routine = routine_end(d, p);
    const uint64_t from = joins_lasting ? row->line->at.time : d->from;
    const struct complaint_line *line;
    uint64_t count = complaint_lines_in(c, MAX(from, routine), d->until, &line);
    if (!count)
        return;

    if (kind == LOG_ROW_LASTING) {
        line = complaint_series(c);
        count = c->series_count;
    }
    if (!row) {
        map_put(&d->rows, c->template.shape, row = &d->out.row[d->out.count++]);
        row->kind = kind;
    }
    if (!row->line || line->at.time < row->line->at.time) {
        row->complaint = c;
        row->line = line;
    }
    row->kind = MIN(row->kind, kind);
    row->count += count;
    node_add(row, p->life->source->node);
}

/* ---- their order ---- */

static int by_time(const void *left, const void *right)
{
    const struct log_row *a = left;
    const struct log_row *b = right;
    if (a->line->at.time != b->line->at.time)
        return a->line->at.time > b->line->at.time ? 1 : -1;
    return NUMBER_ORDER(a->complaint, b->complaint);
}

static int by_rank(const void *left, const void *right)
{
    const struct log_row *a = left;
    const struct log_row *b = right;
    if (a->kind != b->kind)
        return a->kind > b->kind ? 1 : -1;
    if (a->distance != b->distance)
        return a->distance > b->distance ? 1 : -1;
    return by_time(a, b);
}

static void rows_rank(struct log_digest *out, uint64_t end)
{
    struct log_row *const last = out->row + out->count;
    for (struct log_row *row = out->row; row < last; row++) {
        row->distance = number_distance(row->line->at.time, end);
        for (const struct log_row *other = out->row; other < last && other->kind == LOG_ROW_LASTING; other++)
            row->distance = MIN(row->distance, number_distance(row->line->at.time, other->line->at.time));
    }
    qsort(out->row, out->count, sizeof *out->row, by_rank);

    struct map variants = {0};
    size_t warnings = WARNINGS_SHOWN;
    size_t harmless = HARMLESS_SHOWN;
    for (struct log_row *row = out->row; row < last; row++) {
        size_t *room = row->kind == LOG_ROW_RARE ? &harmless : &warnings;
        const uint64_t variant = (*number_at(&variants, row->complaint->template.opening))++;
        row->rank = (size_t)(row - out->row);
        row->is_shown = *room && variant < VARIANTS_SHOWN && row->kind != LOG_ROW_FREQUENT;
        *room -= row->is_shown;
    }
    map_free(&variants);
    for (struct log_row *row = out->row; row < last && warnings; row++) {
        if (row->is_shown || !row->complaint->level)
            continue;
        row->is_shown = true;
        warnings--;
    }
}

struct log_digest log_digest_make(const struct complaints *all, const char *node, uint64_t from, uint64_t until)
{
    struct digest d = {.from = from, .until = until, .out.row = xcalloc(all ? all->count + 1 : 1, sizeof *d.out.row)};
    if (!all)
        return d.out;

    log_phases_find(&d.phases, all);
    d.end = until == LOG_DIGEST_END ? d.phases.end : until + 1;
    for (const struct log_phase *p = d.phases.item; p < d.phases.item + d.phases.count; p++) {
        *number_at(&d.starters, p->complaint->template.shape) |= is_in_healthy_start(p) ? node_bit(p->life) : 0;
        *number_at(&d.lines, opening_key(p)) += p->complaint->count;
    }
    for (int lasting = 1; lasting >= 0; lasting--) {
        for (const struct log_phase *p = d.phases.item; p < d.phases.item + d.phases.count; p++) {
            if (lasts(&d, p) == lasting && (!node || !strcmp(node, p->life->source->node)))
                row_add(&d, p);
        }
    }
    rows_rank(&d.out, d.end);
    const size_t kept = MIN(d.out.count, LOG_DIGEST_MOST);
    d.out.left_out = all->evicted + d.out.count - kept;
    d.out.count = kept;
    qsort(d.out.row, d.out.count, sizeof *d.out.row, by_time);

    log_phases_fini(&d.phases);
    map_free(&d.starters);
    map_free(&d.lines);
    map_fini(&d.rows);
    return d.out;
}
