/* Places the recordings in time. Each byte that was sent limits the offset between two clocks from one side, and an
 * answer limits it from the other. Recordings are placed one by one, the one with the narrowest limits first. */
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "merge/state.h"
#include "util/alloc.h"

#define RATE_MOST 1e-3     /* NTP corrects a clock by at most half of this */
#define CONFLICT_LEAST 1e5 /* ns by which limits must contradict each other to show a drift */
#define RUN_BEGIN 1e12     /* the time at which a merged run begins */

/* start + rate * at is at least, or at most, `value`. */
struct limit {
    double at, value;
    double error; /* of the recording at the other end */
    bool is_upper;
};

/* A recording that waits for its place. */
struct candidate {
    struct limit *limit;
    size_t limits;
    double low, high; /* of its start, with the errors of the others, and without a drift */
};

static double since_start(const struct recording *r, uint64_t local)
{
    return (double)(int64_t)(local - r->start);
}

double clocks_time(const struct recording *r, uint64_t local)
{
    return r->placement.start + since_start(r, local) * (1 + r->placement.rate);
}

/* The greatest time from the start of the receiver's recording to that of the sender's. */
static double lead_most(const struct merge_end *sender, const struct merge_end *receiver)
{
    struct traffic_delivery delivery[TRAFFIC_SEGMENTS];
    const size_t count = traffic_deliveries(&sender->traffic[FLOW_SENT], &receiver->traffic[FLOW_RECEIVED], delivery);
    double most = INFINITY;
    for (size_t i = 0; i < count; i++)
        most = MIN(most, since_start(receiver->recording, delivery[i].received) -
                             since_start(sender->recording, delivery[i].sent));
    return most;
}

void clocks_limits(const struct merge_end *a, const struct merge_end *b, double *low, double *high)
{
    *low = -lead_most(a, b);
    *high = lead_most(b, a);
}

/* ---- one recording ---- */

/* `end` belongs to the candidate, and its peer has its place. */
static void limits_add(struct candidate *c, const struct merge_end *end, enum flow_way way)
{
    const struct recording *placed = end->peer->recording;
    const bool sends = way == FLOW_SENT;
    const struct merge_end *sender = sends ? end : end->peer;
    struct traffic_delivery delivery[TRAFFIC_SEGMENTS];
    const size_t count =
        traffic_deliveries(&sender->traffic[FLOW_SENT], &sender->peer->traffic[FLOW_RECEIVED], delivery);

    for (size_t i = 0; i < count; i++) {
        const double at = since_start(end->recording, sends ? delivery[i].sent : delivery[i].received);
        const double value = clocks_time(placed, sends ? delivery[i].received : delivery[i].sent) - at;
        *ARRAY_ADD(c->limit, c->limits) = (struct limit){at, value, placed->placement.error, sends};
        if (sends)
            c->high = MIN(c->high, value + placed->placement.error);
        else
            c->low = MAX(c->low, value - placed->placement.error);
    }
}

struct range {
    double low, high;
};

static struct range range_at(const struct candidate *c, double rate, bool with_errors)
{
    struct range range = {-INFINITY, INFINITY};
    for (const struct limit *l = c->limit; l < c->limit + c->limits; l++) {
        const double start = l->value - rate * l->at;
        const double error = with_errors ? l->error : 0;
        if (l->is_upper)
            range.high = MIN(range.high, start + error);
        else
            range.low = MAX(range.low, start - error);
    }
    return range;
}

static double width_at(const struct candidate *c, double rate)
{
    const struct range range = range_at(c, rate, false);
    return range.high - range.low;
}

/* The width is a concave function of the rate, so a ternary search finds its maximum. A maximum at the edge means that
 * no drift explains the limits: the host may have been suspended. */
static double rate_fit(const struct candidate *c)
{
    if (c->high - c->low > -CONFLICT_LEAST)
        return 0;

    double low = -RATE_MOST, high = RATE_MOST;
    while (high - low > 1e-10) {
        const double third = (high - low) / 3;
        if (width_at(c, low + third) < width_at(c, high - third))
            low += third;
        else
            high -= third;
    }
    return fabs(low) < 0.99 * RATE_MOST ? low : 0;
}

static struct placement placement_fit(const struct candidate *c, const struct recording *root)
{
    struct placement p = {.rate = rate_fit(c), .root = root};
    const struct range range = range_at(c, p.rate, false);
    if (isinf(range.low) || isinf(range.high)) /* bytes went in one direction only */
        p.start = isinf(range.low) ? range.high : range.low;
    else
        p.start = (range.low + range.high) / 2;

    const struct range wide = range_at(c, p.rate, true);
    p.error = MAX(fabs(wide.high - p.start), fabs(p.start - wide.low));
    return p;
}

/* ---- all recordings ---- */

static size_t links_of(const struct recording *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->end_count; i++)
        count += r->ends[i]->peer != NULL;
    return count;
}

/* The waiting recording with the most links. NULL: all have their places. */
static struct recording *root_choose(struct merge *m)
{
    struct recording *best = NULL;
    for (struct recording *r = m->recording; r < m->recording + m->count; r++) {
        if (!r->placement.root && (!best || r->host.connections > best->host.connections))
            best = r;
    }
    return best;
}

/* NULL: no waiting recording has a limit. */
static struct recording *next_choose(struct merge *m, const struct candidate *candidate)
{
    const struct candidate *best = NULL;
    for (const struct candidate *c = candidate; c < candidate + m->count; c++) {
        if (c->limits && (!best || c->high - c->low < best->high - best->low))
            best = c;
    }
    return best ? &m->recording[best - candidate] : NULL;
}

static void neighbours_limit(struct merge *m, const struct recording *placed, struct candidate *candidate)
{
    for (size_t i = 0; i < placed->end_count; i++) {
        const struct merge_end *other = placed->ends[i]->peer;
        if (!other || other->recording->placement.root)
            continue;
        limits_add(&candidate[other->recording - m->recording], other, FLOW_SENT);
        limits_add(&candidate[other->recording - m->recording], other, FLOW_RECEIVED);
    }
}

void clocks_place(struct merge *m)
{
    struct candidate *candidate = xcalloc(m->count, sizeof *candidate);
    for (size_t i = 0; i < m->count; i++) {
        candidate[i] = (struct candidate){.low = -INFINITY, .high = INFINITY};
        m->recording[i].placement.root = NULL;
        m->recording[i].host.connections = links_of(&m->recording[i]);
    }

    for (struct recording *root; (root = root_choose(m));) {
        /* Only the time of day relates recordings that exchanged no bytes. */
        const double start = (double)root->wall_start - (double)m->recording[0].wall_start;
        root->placement = (struct placement){.start = start, .root = root};
        neighbours_limit(m, root, candidate);
        for (struct recording *r; (r = next_choose(m, candidate));) {
            struct candidate *c = &candidate[r - m->recording];
            r->placement = placement_fit(c, root);
            free(c->limit);
            *c = (struct candidate){.limits = 0};
            neighbours_limit(m, r, candidate);
        }
    }
    free(candidate);
}

static int64_t whole(double ns)
{
    return (int64_t)MAX(-0x1p61, MIN(0x1p61, ns));
}

void clocks_finish(struct merge *m)
{
    const struct recording *first = m->ordered[0];
    double earliest = INFINITY;
    for (size_t i = 0; i < m->count; i++)
        earliest = MIN(earliest, m->recording[i].placement.start);

    for (struct recording *r = m->recording; r < m->recording + m->count; r++) {
        const struct placement *p = &r->placement;
        const uint64_t start = (uint64_t)whole(p->start - earliest + RUN_BEGIN);
        r->host.clock = (struct host_clock){r->start, (int64_t)(start - r->start), whole(p->rate * 1e9)};

        const uint64_t later = (uint64_t)whole((p->start - first->placement.start) / (1 + first->placement.rate));
        r->host.monotonic_offset = (int64_t)(r->start - first->start - later);
        r->host.wall_offset = (int64_t)((uint64_t)r->wall_start - (uint64_t)first->wall_start - later);

        const double error = r == first ? 0 : p->error + first->placement.error;
        const bool is_known = p->root == first->placement.root && !isinf(error);
        r->host.error = is_known ? whole(error) : HOST_ERROR_UNKNOWN;
    }
}
