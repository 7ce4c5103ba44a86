/* Finds the other end of each connection.
 *
 * Ends are compared in rounds, from the strongest sign to the weakest: equal addresses, an equal port of the client, an
 * equal address of the server, equal bytes. The bytes must agree in every round. Two ends are linked only if each is
 * clearly the best for the other. Links improve the estimate of the clocks, which then tells alike connections apart.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "merge/state.h"
#include "util/map.h"
#include "util/alloc.h"
#include "util/search.h"

#define IP 16           /* bytes of an address without its port */
#define WINDOW 64       /* an end is compared with this many ends before it in time, and as many after it */
#define PASSES_MOST 16  /* of rounds that begin again with the first */
#define BYTES_LEAST 8   /* that must be equal if the addresses are not */
#define BYTES_PROOF 256 /* With equal addresses, this many equal bytes count for more than any clock. */

enum round { ROUND_ADDRESSES, ROUND_CLIENT_PORT, ROUND_SERVER, ROUND_CONTENT, ROUND_FIRST_BYTES, ROUNDS };

struct fit {
    struct entry *entry; /* NULL: none */
    int rank;
    int64_t equal_bytes;
    double distance; /* between the times at which the two ends were opened; infinite: unknown */
};

struct entry {
    uint64_t key;
    double opened;
    struct merge_end *end;
    struct fit best, second;
};

struct matcher {
    struct merge *merge;
    struct map routes;  /* the links' dialed addresses, with the recording that answered */
    struct map anchors; /* for two recordings, the client end of the link with the most equal bytes */
    uint64_t links;
};

static bool is_same(const uint8_t *a, const uint8_t *b)
{
    return !memcmp(a, b, CONNECTION_ADDRESS);
}

static uint64_t route_key(const struct merge_end *client, const struct merge_end *server)
{
    return map_pair_key(map_key(client->server, CONNECTION_ADDRESS), (uintptr_t)server->recording);
}

static const struct traffic *to_server(const struct merge_end *end)
{
    return &end->traffic[end->is_client ? FLOW_SENT : FLOW_RECEIVED];
}

static const struct traffic *to_client(const struct merge_end *end)
{
    return &end->traffic[end->is_client ? FLOW_RECEIVED : FLOW_SENT];
}

/* ---- rounds ---- */

static uint64_t first_bytes_key(const struct merge_end *end)
{
    const struct traffic *t = to_server(end)->head_length == TRAFFIC_HEAD ? to_server(end) : to_client(end);
    return t->head_length == TRAFFIC_HEAD ? map_key(t->head, TRAFFIC_HEAD) : 0;
}

/* Ends with the same key are compared. 0: the end takes no part in this round. */
static uint64_t round_key(enum round round, const struct merge_end *end)
{
    const uint64_t server = map_key(end->server, CONNECTION_ADDRESS);
    const uint64_t first_bytes = first_bytes_key(end);
    switch (round) {
    case ROUND_ADDRESSES: return map_pair_key(map_key(end->client, CONNECTION_ADDRESS), server);
    case ROUND_CLIENT_PORT: return map_key(end->client + IP, CONNECTION_ADDRESS - IP);
    case ROUND_SERVER: return first_bytes ? map_pair_key(server, first_bytes) : 0;
    case ROUND_CONTENT:
        return merge_end_bytes(end) >= TRAFFIC_HEAD
                   ? map_pair_key(traffic_digest(to_server(end)), traffic_digest(to_client(end)))
                   : 0;
    default: return first_bytes;
    }
}

/* ---- two ends ---- */

static bool are_placed(const struct merge_end *a, const struct merge_end *b)
{
    return a->recording->placement.root == b->recording->placement.root;
}

/* How far two limits on the offset of these clocks may contradict each other: clocks drift. */
static double tolerance(const struct merge_end *a, const struct merge_end *b)
{
    const uint64_t x = a->recording->end - a->recording->start;
    const uint64_t y = b->recording->end - b->recording->start;
    return 5 * MERGE_MS + 5e-4 * (double)(x > y ? x : y);
}

static double placement_error(const struct merge_end *a, const struct merge_end *b)
{
    return a->recording->placement.error + b->recording->placement.error;
}

static bool is_proven(const struct merge_end *client, const struct merge_end *server, int64_t equal_bytes)
{
    return equal_bytes >= BYTES_PROOF && is_same(client->client, server->client) &&
           is_same(client->server, server->server);
}

static bool clocks_allow(const struct merge_end *client, const struct merge_end *server)
{
    double low, high;
    clocks_limits(client, server, &low, &high);
    if (low > high + tolerance(client, server))
        return false;
    if (!are_placed(client, server))
        return true;

    const double offset = server->recording->placement.start - client->recording->placement.start;
    const double slack = placement_error(client, server) + tolerance(client, server);
    return offset >= low - slack && offset <= high + slack;
}

static bool received_too_much(const struct merge_end *receiver, const struct merge_end *sender)
{
    return sender->is_closed && receiver->traffic[FLOW_RECEIVED].length > sender->traffic[FLOW_SENT].length;
}

static bool can_be_translated(const struct merge_end *client, const struct merge_end *server, int64_t equal_bytes)
{
    /* No translation changes only the client's port. Two executions of the same test differ in just that. */
    const bool is_another_connection =
        is_same(client->server, server->server) && !memcmp(client->client, server->client, IP);
    return equal_bytes >= BYTES_LEAST && !is_another_connection && !received_too_much(client, server) &&
           !received_too_much(server, client);
}

static int rank_of(const struct matcher *x, const struct merge_end *client, const struct merge_end *server)
{
    const bool is_known_route =
        is_same(client->server, server->server) || map_get(&x->routes, route_key(client, server));
    const bool is_whole = to_server(client)->length == to_server(server)->length &&
                          to_client(client)->length == to_client(server)->length;
    return 2 * is_known_route + is_whole;
}

/* False: they cannot be the ends of one connection. */
static bool fit_make(const struct matcher *x, const struct entry *a, const struct entry *b, struct fit *fit)
{
    const struct merge_end *client = a->end->is_client ? a->end : b->end;
    const struct merge_end *server = a->end->is_client ? b->end : a->end;
    const int64_t sent = traffic_compare(to_server(client), to_server(server));
    const int64_t answered = sent < 0 ? sent : traffic_compare(to_client(client), to_client(server));
    if (answered == TRAFFIC_DIFFERS)
        return false;

    fit->equal_bytes = sent + answered;
    fit->distance = are_placed(client, server) ? fabs(a->opened - b->opened) : INFINITY;
    fit->rank = rank_of(x, client, server);
    const bool is_direct = is_same(client->client, server->client) && is_same(client->server, server->server);
    if (!is_direct && !can_be_translated(client, server, fit->equal_bytes))
        return false;
    if (!fit->equal_bytes) /* Ports are used again, so only the time can confirm the addresses. */
        return fit->distance < 1000 * MERGE_MS + tolerance(client, server);
    return is_proven(client, server, fit->equal_bytes) || clocks_allow(client, server);
}

static bool is_better(const struct fit *a, const struct fit *b)
{
    if (!b->entry)
        return true;
    return a->rank != b->rank ? a->rank > b->rank : a->distance < b->distance;
}

static void fit_offer(struct entry *to, struct entry *other, struct fit fit)
{
    fit.entry = other;
    if (is_better(&fit, &to->best)) {
        to->second = to->best;
        to->best = fit;
    } else if (is_better(&fit, &to->second)) {
        to->second = fit;
    }
}

static bool has_clear_best(const struct entry *entry)
{
    const struct fit *best = &entry->best, *second = &entry->second;
    if (!second->entry || best->rank > second->rank)
        return true;

    /* The time at which an end was opened is known to 2 ms. */
    const double doubt = placement_error(entry->end, best->entry->end) + 2 * MERGE_MS;
    return isfinite(second->distance) && second->distance > 2 * (best->distance + doubt);
}

/* ---- a group of ends with the same key ---- */

static void group_compare(const struct matcher *x, struct entry *group, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        for (size_t k = i + 1; k < count && k <= i + WINDOW; k++) {
            struct entry *a = &group[i], *b = &group[k];
            struct fit fit;
            if (a->end->is_client == b->end->is_client || a->end->recording == b->end->recording)
                continue;
            if (!fit_make(x, a, b, &fit))
                continue;
            fit_offer(a, b, fit);
            fit_offer(b, a, fit);
        }
    }
}

/* Whether the entry and its best fit are to be linked. */
static bool is_decided(const struct entry *entry, size_t group_size)
{
    const struct entry *other = entry->best.entry;
    if (other->best.entry != entry || !has_clear_best(entry) || !has_clear_best(other))
        return false;
    return group_size <= WINDOW || isfinite(entry->best.distance); /* else a rival may be outside the window */
}

/* A weak link must not contradict a stronger one between the same recordings. */
static bool anchor_allows(struct matcher *x, struct merge_end *client, const struct merge_end *server)
{
    const struct merge_end *lower = client->recording < server->recording ? client : server;
    const struct merge_end *upper = lower == client ? server : client;
    const uint64_t key = map_pair_key((uintptr_t)lower->recording, (uintptr_t)upper->recording);
    const struct merge_end *anchor = map_get(&x->anchors, key);
    if (!anchor) {
        map_put(&x->anchors, key, client);
        return true;
    }
    if (anchor->recording != client->recording)
        anchor = anchor->peer;

    double low, high, anchor_low, anchor_high;
    clocks_limits(client, server, &low, &high);
    clocks_limits(anchor, anchor->peer, &anchor_low, &anchor_high);
    return low <= anchor_high + tolerance(client, server) && anchor_low <= high + tolerance(client, server);
}

static bool link_make(struct matcher *x, const struct entry *entry)
{
    struct merge_end *client = entry->end, *server = entry->best.entry->end;
    const int64_t equal_bytes = entry->best.equal_bytes;
    if (equal_bytes && !anchor_allows(x, client, server) && !is_proven(client, server, equal_bytes))
        return false;

    client->peer = server;
    server->peer = client;
    client->link = server->link = ++x->links;
    map_put(&x->routes, route_key(client, server), client);
    return true;
}

static int by_key_and_time(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    if (a->key != b->key)
        return a->key < b->key ? -1 : 1;
    return NUMBER_ORDER(a->opened, b->opened);
}

static int most_bytes_first(const void *left, const void *right)
{
    const struct entry *a = *(struct entry *const *)left;
    const struct entry *b = *(struct entry *const *)right;
    if (a->best.equal_bytes != b->best.equal_bytes)
        return a->best.equal_bytes > b->best.equal_bytes ? -1 : 1;
    return NUMBER_ORDER(a, b);
}

static size_t entries_collect(const struct merge *m, enum round round, struct entry **out)
{
    size_t count = 0;
    for (const struct recording *r = m->recording; r < m->recording + m->count; r++) {
        for (size_t i = 0; i < r->end_count; i++) {
            struct merge_end *end = r->ends[i];
            const uint64_t key = end->peer ? 0 : round_key(round, end);
            if (round == ROUND_ADDRESSES)
                end->is_ambiguous = false;
            if (key)
                *ARRAY_ADD(*out, count) = (struct entry){.key = key, .opened = clocks_time(r, end->opened), .end = end};
        }
    }
    if (count)
        qsort(*out, count, sizeof **out, by_key_and_time);
    return count;
}

/* Returns whether it made a link. */
static bool round_run(struct matcher *x, enum round round)
{
    struct entry *entry = NULL, **chosen = NULL;
    const size_t count = entries_collect(x->merge, round, &entry);
    size_t chosen_count = 0;
    for (size_t first = 0, size; first < count; first += size) {
        for (size = 1; first + size < count && entry[first + size].key == entry[first].key;)
            size++;
        group_compare(x, entry + first, size);
        for (struct entry *e = entry + first; e < entry + first + size; e++) {
            if (!e->best.entry)
                continue;
            if (!is_decided(e, size))
                e->end->is_ambiguous = true;
            else if (e->end->is_client)
                *ARRAY_ADD(chosen, chosen_count) = e;
        }
    }

    bool has_linked = false;
    if (chosen_count)
        qsort(chosen, chosen_count, sizeof *chosen, most_bytes_first);
    for (size_t i = 0; i < chosen_count; i++)
        has_linked |= link_make(x, chosen[i]);
    free(chosen);
    free(entry);
    return has_linked;
}

/* ---- coincidences ---- */

static bool was_recording(const struct recording *r, const struct merge_end *end)
{
    const double opened = clocks_time(end->recording, end->opened);
    return opened >= clocks_time(r, r->start) && opened <= clocks_time(r, r->end);
}

/* The bytes of the unmatched ends that have the same addresses as this linked one, but for the client's port. Only the
 * time counts in which the other recording ran. */
static uint64_t bytes_unmatched(const struct merge_end *linked)
{
    const struct recording *r = linked->recording;
    uint64_t bytes = 0;
    for (size_t i = 0; i < r->end_count; i++) {
        const struct merge_end *end = r->ends[i];
        const bool is_alike = end->is_client == linked->is_client && is_same(end->server, linked->server) &&
                              !memcmp(end->client, linked->client, IP);
        if (!end->peer && !end->is_ambiguous && is_alike && was_recording(linked->peer->recording, end))
            bytes += merge_end_bytes(end);
    }
    return bytes;
}

static bool is_on_route(const struct merge_end *end, const struct merge_end *client)
{
    return end->is_client && end->peer && end->peer->recording == client->peer->recording &&
           is_same(end->server, client->server);
}

/* Two executions of one test have some short connections with equal bytes. But then most of the bytes between the two
 * addresses are unmatched on both sides. */
static void route_check(const struct merge_end *client)
{
    const struct recording *r = client->recording;
    uint64_t matched = 0;
    for (size_t i = 0; i < r->end_count; i++)
        matched += is_on_route(r->ends[i], client) ? merge_end_bytes(r->ends[i]) : 0;
    if (matched >= bytes_unmatched(client) || matched >= bytes_unmatched(client->peer))
        return;
    for (size_t i = 0; i < r->end_count; i++)
        r->ends[i]->is_refuted |= is_on_route(r->ends[i], client);
}

static void coincidences_drop(struct recording *r)
{
    struct map checked = {0};
    for (size_t i = 0; i < r->end_count; i++) {
        struct merge_end *end = r->ends[i];
        if (!end->is_client || !end->peer || map_get(&checked, route_key(end, end->peer)))
            continue;
        map_put(&checked, route_key(end, end->peer), end);
        route_check(end);
    }
    map_fini(&checked);

    for (size_t i = 0; i < r->end_count; i++) {
        struct merge_end *end = r->ends[i];
        if (!end->is_refuted || !end->peer)
            continue;
        end->link = end->peer->link = 0;
        end->peer->peer = NULL;
        end->peer = NULL;
    }
}

void match_ends(struct merge *m)
{
    struct matcher x = {.merge = m};
    clocks_place(m);
    for (unsigned round = 0, passes = 0; round < ROUNDS;) {
        const bool has_linked = round_run(&x, round);
        if (has_linked)
            clocks_place(m);
        round = has_linked && ++passes < PASSES_MOST ? 0 : round + 1;
    }
    map_fini(&x.routes);
    map_fini(&x.anchors);

    for (size_t i = 0; i < m->count; i++)
        coincidences_drop(&m->recording[i]);
    clocks_place(m);
}
