#include "log/complaints.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/search.h"
#include "util/units.h"

#define COMPLAINTS_MOST 16384
#define LINES_MOST 64 /* of one template */
#define LINES_LEAST 4
#define BYTES_MOST (16u << 20)
#define SERIES_PAUSE (5 * SECOND)
#define SERIES_GAPS 8 /* a pause that ends a series is longer than so many usual gaps */

static uint64_t key_of(const struct complaint *c)
{
    const uint64_t parts[] = {c->template.shape, c->source, c->level, c->is_of_shutdown};
    return map_key(parts, sizeof parts);
}

static void index_put(struct complaints *all, size_t i)
{
    map_put(&all->index, key_of(&all->item[i]), (void *)(uintptr_t)(i + 1)); /* NOLINT(performance-no-int-to-ptr) */
}

static size_t line_bytes(const struct complaint_line *line)
{
    return sizeof *line + strlen(line->raw);
}

/* Keeps the first quarter of the allowed lines, and the latest. */
static void lines_trim(struct complaints *all, struct complaint *c, size_t most)
{
    if (c->lines <= most)
        return;
    struct complaint_line *gap = c->line + most / 4;
    const size_t excess = c->lines - most;
    for (size_t i = 0; i < excess; i++) {
        all->bytes -= line_bytes(&gap[i]);
        free(gap[i].raw);
    }
    memmove(gap, gap + excess, (most - most / 4) * sizeof *gap);
    c->lines = most;
}

static void series_forget(struct complaints *all, struct complaint *c)
{
    all->bytes -= c->series.raw ? line_bytes(&c->series) : 0;
    free(c->series.raw);
}

/* A server that could not reach its peers at its start logs the same line again when one of them fails. */
static bool is_new_series(const struct complaint *c, uint64_t time)
{
    if (!c->count || time < c->last.time + SERIES_PAUSE)
        return false;
    if (c->series_count == 1)
        return c->count == 1;
    const uint64_t span = c->last.time - MIN(c->last.time, complaint_series(c)->at.time);
    return time - c->last.time > SERIES_GAPS * (span / (c->series_count - 1));
}

static void complaint_fini(struct complaints *all, struct complaint *c)
{
    lines_trim(all, c, 0);
    free(c->line);
    series_forget(all, c);
}

/* Harmless templates go before all others. */
static uint64_t keep_rank(const struct complaint *c)
{
    return c->seen + (c->level ? UINT64_MAX / 2 : 0);
}

/* Drops a quarter of the templates: those that were not seen for the longest time. The first quarter stays. */
static void templates_evict(struct complaints *all)
{
    const size_t quarter = all->count / 4;
    uint64_t *rank = xcalloc(all->count, sizeof *rank);
    for (size_t i = quarter; i < all->count; i++)
        rank[i - quarter] = keep_rank(&all->item[i]);
    qsort(rank, all->count - quarter, sizeof *rank, number_order);

    size_t kept = 0;
    map_fini(&all->index);
    all->index = (struct map){0};
    for (size_t i = 0; i < all->count; i++) {
        if (i >= quarter && keep_rank(&all->item[i]) < rank[quarter]) {
            complaint_fini(all, &all->item[i]);
            continue;
        }
        all->item[kept] = all->item[i];
        index_put(all, kept++);
    }
    all->evicted += all->count - kept;
    all->count = kept;
    free(rank);
}

static void make_room(struct complaints *all)
{
    while (all->bytes > BYTES_MOST && LINES_MOST >> all->halvings > LINES_LEAST) {
        all->halvings++;
        for (size_t i = 0; i < all->count; i++)
            lines_trim(all, &all->item[i], LINES_MOST >> all->halvings);
    }
    if (all->bytes > BYTES_MOST || all->count == COMPLAINTS_MOST)
        templates_evict(all);
}

void complaints_see(struct complaints *all, uint32_t source, const char *line, const struct problem *problem,
                    struct complaint_place place, bool is_of_shutdown)
{
    struct complaint fresh = {.source = source,
                              .level = problem->level,
                              .is_log = problem->is_log,
                              .is_of_shutdown = is_of_shutdown,
                              .first = place};
    if (!*problem->message)
        return;

    make_room(all);
    fresh.template = log_template_read(problem->message);
    const uintptr_t known = (uintptr_t)map_get(&all->index, key_of(&fresh));
    if (!known) {
        fresh.words = log_words_read(problem->message);
        *ARRAY_ADD(all->item, all->count) = fresh;
        index_put(all, all->count - 1);
    }

    struct complaint *c = &all->item[known ? known - 1 : all->count - 1];
    if (is_new_series(c, place.time)) {
        series_forget(all, c);
        c->series = (struct complaint_line){place, xstrdup(line)};
        c->series_count = 0;
        all->bytes += line_bytes(&c->series);
    }
    struct complaint_line *kept = ARRAY_ADD(c->line, c->lines);
    *kept = (struct complaint_line){place, xstrdup(line)};
    all->bytes += line_bytes(kept);
    c->count++;
    c->series_count++;
    c->last = place;
    c->seen = ++all->seen;
    lines_trim(all, c, LINES_MOST >> all->halvings);
}

void complaints_add_source(struct complaints *all, struct complaint_source source)
{
    size_t i = 0;
    size_t nodes = 0;
    for (; i < all->sources && strcmp(all->source[i].node, source.node) != 0; i++)
        nodes = MAX(nodes, all->source[i].node_number + 1);
    source.node_number = i < all->sources ? all->source[i].node_number : nodes;
    *ARRAY_ADD(all->source, all->sources) = source;
}

void complaints_fini(struct complaints *all)
{
    for (size_t i = 0; i < all->count; i++)
        complaint_fini(all, &all->item[i]);
    free(all->item);
    free(all->source);
    map_fini(&all->index);
    *all = (struct complaints){0};
}

const struct complaint_line *complaint_series(const struct complaint *c)
{
    return c->series.raw ? &c->series : c->line;
}

bool complaint_lasts(const struct complaint *c, uint64_t end)
{
    const uint64_t span = c->last.time - MIN(c->last.time, complaint_series(c)->at.time);
    const uint64_t pause = c->series_count >= COMPLAINT_REPEATS ? 2 * span / (c->series_count - 1) : 0;
    return c->series_count > 1 && span >= SECOND && c->last.time + MAX(pause, 2 * SECOND) >= end;
}

uint64_t complaint_lines_in(const struct complaint *c, uint64_t from, uint64_t until,
                            const struct complaint_line **first)
{
    size_t begin = 0;
    while (begin < c->lines && c->line[begin].at.time < from)
        begin++;
    size_t end = begin;
    while (end < c->lines && c->line[end].at.time <= until)
        end++;
    *first = c->line + begin;

    const size_t gap = c->lines / 4; /* where lines_trim removes lines */
    return end - begin + (begin < gap && gap < end ? c->count - c->lines : 0);
}
