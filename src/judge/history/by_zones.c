/* The checker for reads and writes of distinct values (Gibbons and Korach, 1997).
 *
 * A write and the reads of its value must be adjacent in a linearization. Their zone reaches from their first answer to
 * their last call. The history is linearizable unless a read ends before its write begins, or two zones must each come
 * before the other. */
#include <stdlib.h>

#include "history/history.h"
#include "util/map.h"
#include "util/alloc.h"
#include "util/search.h"

struct zone {
    const struct history_op *write; /* NULL for the initial value */
    const struct history_op *first_answered, *last_called;
};

struct zones {
    struct zone *zone;
    size_t count;
    struct map by_value;
    struct zone *initial;
    uint64_t initial_value;
    bool has_early_read; /* a read of a written value that could also be a read of the initial value */
};

static const struct history_result unknown = {.answer = HISTORY_UNKNOWN};

static struct history_result violation(const struct history_op *first, const struct history_op *second)
{
    return (struct history_result){.answer = HISTORY_VIOLATED, .first = first, .second = second};
}

/* Only operations called up to `end` count, and only reads that were answered by then. */
static bool counts(const struct history_op *op, uint64_t end)
{
    return op->kind == HISTORY_WRITE ? op->call <= end : op->answer <= end && op->saw;
}

/* False: this checker does not apply. */
static bool writes_add(struct zones *z, const struct history *h, uint64_t end)
{
    for (size_t i = 0; i < h->ops; i++) {
        const struct history_op *op = &h->op[i];
        if (op->kind == HISTORY_READ || !counts(op, end))
            continue;
        bool is_plain_write = op->kind == HISTORY_WRITE && op->wrote && !op->saw && !op->may_expire;
        if (!is_plain_write || map_get(&z->by_value, op->wrote))
            return false;
        z->zone[z->count] = (struct zone){op, op, op};
        map_put(&z->by_value, op->wrote, &z->zone[z->count++]);
    }
    return true;
}

static void zone_extend(struct zone *zone, const struct history_op *read)
{
    if (!zone->first_answered || read->answer < zone->first_answered->answer)
        zone->first_answered = read;
    zone->last_called = zone->last_called && zone->last_called->call > read->call ? zone->last_called : read;
}

static struct history_result reads_add(struct zones *z, const struct history *h, uint64_t end)
{
    struct history_result result = {.answer = HISTORY_VALID};
    uint64_t first_write_answer = HISTORY_NEVER;
    for (size_t i = 0; i < h->ops; i++) {
        const struct history_op *op = &h->op[i];
        if (op->kind == HISTORY_WRITE && op->answer < first_write_answer)
            first_write_answer = op->answer;
        if (op->kind != HISTORY_READ || !counts(op, end))
            continue;

        struct zone *zone = map_get(&z->by_value, op->saw);
        z->has_early_read |= zone && op->call <= first_write_answer;
        if (zone && op->answer < zone->write->call)
            result = violation(zone->write, op);
        if (!zone && !z->initial) {
            z->initial = &z->zone[z->count++];
            z->initial_value = op->saw;
        }
        if (!zone && op->saw != z->initial_value)
            return violation(z->initial->first_answered, op);
        zone_extend(zone ? zone : z->initial, op);
    }
    return result;
}

static uint64_t zone_begin(const struct zone *zone)
{
    return zone->write ? zone->first_answered->answer : 0;
}

static int zone_compare(const void *a, const void *b)
{
    return history_compare(zone_begin(a), zone_begin(b));
}

static size_t zones_begun_before(const struct zone *zone, size_t count, uint64_t time)
{
    return COUNT_BEFORE(i, count, zone_begin(&zone[i]) < time);
}

/* The operation that was called last is a read. The other value had replaced what it returned. */
static struct history_result overlap(const struct zone *a, const struct zone *b)
{
    if (a->write && (!b->write || b->last_called->call > a->last_called->call))
        return violation(a->first_answered, b->last_called);
    return violation(b->first_answered, a->last_called);
}

static struct history_result zones_compare(struct zones *z)
{
    struct history_result result = {.answer = HISTORY_VALID};
    qsort(z->zone, z->count, sizeof *z->zone, zone_compare);

    /* latest[i] is the zone that ends last among the first i + 1. */
    size_t *latest = xcalloc(z->count + 1, sizeof *latest);
    for (size_t i = 0; i < z->count && result.answer == HISTORY_VALID; i++) {
        const struct zone *zone = &z->zone[i];
        size_t before = zones_begun_before(z->zone, i, zone->last_called->call);
        const struct zone *other = before ? &z->zone[latest[before - 1]] : NULL;
        if (other && zone_begin(zone) < other->last_called->call)
            result = overlap(other, zone);

        bool ends_later = !i || zone->last_called->call > z->zone[latest[i - 1]].last_called->call;
        latest[i] = ends_later ? i : latest[i - 1];
    }
    free(latest);
    return result;
}

static struct history_result check_until(const struct history *h, uint64_t end)
{
    struct zones z = {.zone = xcalloc(h->ops + 1, sizeof *z.zone)};
    struct history_result result = writes_add(&z, h, end) ? reads_add(&z, h, end) : unknown;
    if (result.answer == HISTORY_VALID)
        result = zones_compare(&z);
    /* The initial value may be one that is also written. Then values are not distinct. */
    if (result.answer == HISTORY_VIOLATED && z.has_early_read && !z.initial)
        result = unknown;

    map_fini(&z.by_value);
    free(z.zone);
    return result;
}

struct history_result history_check_zones(const struct history *h)
{
    uint64_t violated_at = HISTORY_NEVER;
    struct history_result result = check_until(h, violated_at);
    if (result.answer != HISTORY_VIOLATED)
        return result;

    /* Bisect for the first violation: later ones may only follow from it. */
    violated_at = h->op[h->ops - 1].call;
    for (uint64_t low = 0; low < violated_at;) {
        uint64_t middle = low + (violated_at - low) / 2;
        struct history_result earlier = check_until(h, middle);
        if (earlier.answer == HISTORY_VIOLATED) {
            result = earlier;
            violated_at = middle;
        } else {
            low = middle + 1;
        }
    }
    return result;
}
