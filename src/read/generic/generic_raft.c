/* Tells requests from other messages, pairs replies with them, and runs all steps of the interpretation. */
#include "generic/generic_parts.h"

#include <stdlib.h>
#include <sys/param.h>

#include "generic/generic_opaque.h"
#include "util/alloc.h"
#include "util/search.h"

#define OPEN_MOST 256    /* requests of one peer that a reply is compared with */
#define BURST_NS 1000000 /* Requests that were read this close together may have been answered in any order. */

/* ---- requests ---- */

/* Any node may send a "heartbeat" to show that it is alive. A leader has asked for votes in its term. */
static void heartbeats_check(struct generic *g)
{
    struct map stood = {0}, of_anybody = {0};
    EACH_MESSAGE (m, g) {
        const uint64_t key = KEY((uintptr_t)m->sent.node, m->term);
        if (m->type == RAFT_REQUEST_VOTE)
            map_put(&stood, key, m);
        m->is_bare = m->type == RAFT_APPEND_ENTRIES && !m->entries && !(m->has & SAYS(PREV_INDEX));
        if (m->is_bare && !map_get(&stood, key))
            map_put(&of_anybody, m->form, m);
    }
    EACH_MESSAGE (m, g) {
        if (m->is_bare && map_get(&of_anybody, m->form))
            m->type = RAFT_OTHER;
    }
    map_fini(&stood);
    map_fini(&of_anybody);
}

/* If a candidate asks in two ways for one term, the first is a pre-vote, whatever it is called. */
static void pre_votes_find(struct generic *g)
{
    struct map first = {0};
    const struct generic_message *sample = NULL;
    EACH_MESSAGE (m, g) {
        if (m->type != RAFT_REQUEST_VOTE || sample)
            continue;
        const uint64_t key = KEY((uintptr_t)m->sent.node, (uintptr_t)m->received.node, m->term);
        const struct generic_message *before = map_get(&first, key) ?: m;
        if (m->is_pre_vote)
            break;
        if (before->form != m->form || before->flags != m->flags)
            sample = before;
        map_put(&first, key, m);
    }
    EACH_MESSAGE (m, g)
        m->is_pre_vote |= sample && m->form == sample->form && m->flags == sample->flags;
    map_fini(&first);
}

/* ---- replies ---- */

/* The requests that one life of a node has read from one peer, in that order. */
struct lane {
    struct generic_message **request;
    size_t count;
};

/* `m` is a request or a reply. The answer to a call has a lane of its own. */
static uint64_t lane_key(const struct generic_message *m, bool is_of_call)
{
    const struct passage *asker = m->is_reply ? &m->received : &m->sent;
    const struct passage *asked = m->is_reply ? &m->sent : &m->received;
    return is_of_call ? KEY(m->connection, m->call)
                      : KEY((uintptr_t)asker->node, (uintptr_t)asked->node, asked->at.process);
}

static void lane_add(struct map *lanes, uint64_t key, struct generic_message *m)
{
    struct lane *l = map_get(lanes, key) ?: xcalloc(1, sizeof *l);
    struct generic_message **place = ARRAY_ADD(l->request, l->count);
    for (; place > l->request && place[-1]->received.order > m->received.order; place--)
        *place = place[-1];
    *place = m;
    map_put(lanes, key, l);
}

/* -1: the reply has no such field. */
static int64_t verdict_of(const struct generic_message *reply, enum raft_type asked)
{
    if (asked == RAFT_REQUEST_VOTE && reply->has & SAYS(GRANTED))
        return reply->value[SAYS_GRANTED];
    if (reply->has & SAYS(SUCCESS))
        return reply->value[SAYS_SUCCESS];
    return reply->has & SAYS(OUTCOME) ? reply->value[SAYS_OUTCOME] : -1;
}

static int64_t end_of(const struct generic_message *m)
{
    if (m->type == RAFT_INSTALL_SNAPSHOT)
        return m->value[SAYS_SNAPSHOT_INDEX];
    return m->value[SAYS_PREV_INDEX] + (int64_t)m->entries;
}

/* It may acknowledge entries up to this index of the program, which may count from 0. */
static void reply_doubt(struct generic_message *reply, int64_t end)
{
    reply->opaque_end = MAX(reply->opaque_end, MAX(0, end) + 1);
}

/* Evidence that a reply answers a request, from the weakest to the strongest. */
enum { FITS = 1, FITS_COUNT = 2, FITS_MATCH = 4, FITS_TERM = 8, FITS_ID = 16, FITS_CONNECTION = 32 };

static unsigned fit_of(const struct generic_message *request, const struct generic_message *reply)
{
    if (request->pair || reply->is_answer)
        return request->pair ? 0 : FITS | FITS_COUNT;
    const bool is_on_connection = request->connection == reply->connection || (request->parcel && reply->parcel);
    const bool is_vote = request->type == RAFT_REQUEST_VOTE;
    if (reply->type != RAFT_OTHER ? reply->type != request->reply_type : is_vote && !is_on_connection)
        return 0;
    if (reply->is_from_server && !request->is_from_server && !is_on_connection && reply->type == RAFT_OTHER)
        return 0;
    const bool has_id = reply->is_set & SAYS(CALL) && reply->value[SAYS_CALL] == request->value[SAYS_CALL];
    const bool is_yes = verdict_of(reply, request->type) > 0;
    const bool has_term = is_yes ? reply->term == request->term : reply->term >= request->term;
    const bool has_match = is_yes && reply->has & SAYS(MATCH) && reply->value[SAYS_MATCH] == end_of(request);
    return FITS | (request->seems_answered ? FITS_COUNT : 0) | (has_match ? FITS_MATCH : 0) |
           (has_term ? FITS_TERM : 0) | (has_id ? FITS_ID : 0) |
           (request->connection == reply->connection ? FITS_CONNECTION : 0);
}

/* The latest requests that were read before the reply was sent. */
static struct lane open_requests(const struct map *lanes, const struct generic_message *reply)
{
    const struct lane *l =
        reply->is_reply && reply->type && !reply->is_copy ? map_get(lanes, lane_key(reply, reply->is_answer)) : NULL;
    if (!l)
        return (struct lane){0};
    const size_t read = COUNT_BEFORE(i, l->count, l->request[i]->received.order < reply->sent.order);
    return (struct lane){l->request + read - MIN(read, OPEN_MOST), MIN(read, OPEN_MOST)};
}

/* Some requests get no reply. If each reply takes the latest open request, those are left over. */
static void answered_mark(struct lane open, const struct generic_message *reply)
{
    struct generic_message *best = NULL;
    for (size_t i = open.count; i-- > 0;) {
        if (!open.request[i]->seems_answered && fit_of(open.request[i], reply) > (best ? fit_of(best, reply) : 0))
            best = open.request[i];
    }
    if (best)
        best->seems_answered = true;
}

/* The others are answered in order. */
static void reply_pair(struct lane open, struct generic_message *reply)
{
    struct generic_message *best = NULL;
    for (size_t i = 0; i < open.count; i++) {
        if (fit_of(open.request[i], reply) > (best ? fit_of(best, reply) : 0))
            best = open.request[i];
    }
    if (!best)
        return;
    reply->is_success = verdict_of(reply, best->type) > 0;
    for (size_t i = 0; reply->is_success && open.request[i] != best; i++) {
        const struct generic_message *skipped = open.request[i];
        const bool is_rival =
            (fit_of(skipped, reply) | FITS_COUNT) == fit_of(best, reply) && end_of(skipped) != end_of(best);
        if (is_rival && skipped->received.at.time + BURST_NS > best->received.at.time)
            reply_doubt(reply, MAX(end_of(skipped), end_of(best)));
    }
    if (reply->is_damaged && best->type != RAFT_REQUEST_VOTE)
        reply_doubt(reply, end_of(best));
    best->pair = reply;
    reply->pair = best;
}

/* If replies are calls of their own, the answer to a call only says that it arrived. If replies have terms, a
 * "success" without one answers something else, such as a forwarded write. */
static void receipts_drop(struct generic *g)
{
    bool are_calls = false, have_terms = false;
    EACH_MESSAGE (m, g) {
        are_calls |= m->type == RAFT_REQUEST_VOTE_RESULT && m->call && !m->is_answer;
        have_terms |= m->type == RAFT_OTHER && m->is_reply && m->term;
        have_terms |= m->type == RAFT_APPEND_ENTRIES_RESULT;
    }
    EACH_MESSAGE (m, g) {
        if (!m->term && !m->is_damaged && (m->is_answer ? are_calls : have_terms && m->type == RAFT_OTHER))
            m->type = RAFT_NONE;
    }
}

/* Some programs answer a snapshot as they answer AppendEntries. */
static void reply_types_find(struct generic *g)
{
    enum raft_type of_snapshots = RAFT_APPEND_ENTRIES_RESULT;
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_INSTALL_SNAPSHOT_RESULT)
            of_snapshots = m->type;
    }
    EACH_MESSAGE (m, g)
        m->reply_type = m->type == RAFT_INSTALL_SNAPSHOT ? of_snapshots : m->type + 1;
}

/* A message that was not understood may be the missing reply to the latest requests. */
static void stranger_check(const struct map *lanes, struct generic_message *m)
{
    struct generic_message as_reply = *m;
    as_reply.is_reply = true;
    const struct lane open = open_requests(lanes, &as_reply);
    for (size_t i = 0; i < open.count; i++) {
        const struct generic_message *request = open.request[i];
        const bool is_near = request->received.at.time + BURST_NS > open.request[open.count - 1]->received.at.time;
        if (!is_near || request->pair || request->type == RAFT_REQUEST_VOTE)
            continue;
        reply_doubt(m, end_of(request));
        m->is_reply = true;
        m->term = m->term ?: request->term;
    }
}

static void replies_pair(struct generic *g)
{
    struct map lanes = {0};
    reply_types_find(g);
    EACH_MESSAGE (m, g) {
        if (!generic_is_request(m) || !m->received.order)
            continue;
        lane_add(&lanes, lane_key(m, false), m);
        if (m->call)
            lane_add(&lanes, lane_key(m, true), m);
    }
    EACH_MESSAGE (m, g)
        answered_mark(open_requests(&lanes, m), m);
    EACH_MESSAGE (m, g)
        reply_pair(open_requests(&lanes, m), m);
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_OTHER && !m->is_reply)
            stranger_check(&lanes, m);
    }
    for (size_t i = 0; i < lanes.capacity; i++) {
        if (lanes.slot[i].value)
            free(((struct lane *)lanes.slot[i].value)->request);
    }
    map_free(&lanes);
}

static bool is_nameless_vote(const struct generic_message *m)
{
    return m->is_reply && m->pair && m->pair->type == RAFT_REQUEST_VOTE && verdict_of(m, RAFT_REQUEST_VOTE) < 0;
}

/* A boolean of an unknown name grants a vote if it is true in most replies to the candidates that won. */
static void grants_learn(struct generic *g)
{
    struct map led = {0};
    uint64_t flags = 0;
    int64_t lead = 0;
    bool is_refuted = false;
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_APPEND_ENTRIES)
            map_put(&led, KEY((uintptr_t)m->sent.node, m->term), m);
    }
    EACH_MESSAGE (m, g) {
        if (!is_nameless_vote(m))
            continue;
        flags = flags ?: m->flags;
        is_refuted |= m->flags && (m->flags != flags || m->term > m->pair->term);
        if (map_get(&led, KEY((uintptr_t)m->received.node, m->pair->term)))
            lead += m->flags ? 1 : -1;
    }
    EACH_MESSAGE (m, g) {
        if (lead > 0 && !is_refuted && is_nameless_vote(m)) {
            m->has |= SAYS(GRANTED);
            m->value[SAYS_GRANTED] = m->is_success = m->flags != 0;
        }
    }
    map_fini(&led);
}

/* A refusal without the request's term may come from a node that has disregarded the request (section 6). Many
 * programs fill in the term of a reply before they adopt the request's, which does no harm. */
static void reply_finish(struct generic_message *m)
{
    const struct generic_message *request = m->pair;
    if (request->type == RAFT_INSTALL_SNAPSHOT && verdict_of(m, request->type) < 0)
        m->is_success = m->term == request->term;
    m->is_pre_vote = request->is_pre_vote;
    m->type = m->is_success || m->is_pre_vote || m->term >= request->term ? request->type + 1 : RAFT_OTHER;
    m->is_disregard = m->type == RAFT_OTHER && verdict_of(m, request->type) == 0;
    if (m->is_success && !m->is_pre_vote)
        m->term = MAX(m->term, request->term);
}

/* Its request was not decoded. A reply without a kind counts if it looks like an acknowledgement that was paired. */
static void unpaired_finish(struct generic *g, const struct map *acknowledgements, struct generic_message *m)
{
    const bool is_vote = m->type == RAFT_REQUEST_VOTE_RESULT;
    const bool has_kind = m->type != RAFT_OTHER || map_get(acknowledgements, KEY(m->form, m->has));
    const int64_t verdict = verdict_of(m, is_vote ? RAFT_REQUEST_VOTE : RAFT_APPEND_ENTRIES);
    const bool is_yes = m->type == RAFT_INSTALL_SNAPSHOT_RESULT ? verdict != 0 : verdict > 0;
    m->type = m->term > 0 ? RAFT_OTHER : RAFT_NONE;
    if (!m->type || !has_kind || !is_yes || m->received.node == &g->nobody)
        return;
    if (is_vote)
        g->doubts |= DOUBT_MEMBERS;
    else if (m->has & SAYS(MATCH))
        reply_doubt(m, m->value[SAYS_MATCH]);
    else
        m->opaque_end = OPAQUE_ANY_INDEX;
}

static void replies_check(struct generic *g)
{
    struct map acknowledgements = {0};
    bool has_verdict[RAFT_OTHER] = {false};
    bool has_appends = false;
    EACH_MESSAGE (m, g) {
        has_appends |= m->type == RAFT_APPEND_ENTRIES && m->entries;
        if (!m->is_reply || !m->pair)
            continue;
        has_verdict[m->pair->type] |= verdict_of(m, m->pair->type) >= 0;
        reply_finish(m);
        if (m->pair->type != RAFT_REQUEST_VOTE)
            map_put(&acknowledgements, KEY(m->form, m->has), m);
    }
    EACH_MESSAGE (m, g) {
        if (m->is_reply && m->type && !m->pair && !m->is_copy)
            unpaired_finish(g, &acknowledgements, m);
        if (!has_verdict[RAFT_REQUEST_VOTE] && m->type == RAFT_REQUEST_VOTE_RESULT)
            m->type = RAFT_OTHER;
    }
    if (!has_verdict[RAFT_REQUEST_VOTE])
        g->doubts |= has_verdict[RAFT_APPEND_ENTRIES] ? DOUBT_MEMBERS : DOUBT_EMPTY;
    if (has_appends && !has_verdict[RAFT_APPEND_ENTRIES])
        g->doubts |= DOUBT_REPLIES;
    map_fini(&acknowledgements);
}

/* ---- all steps ---- */

static int by_sending(const void *one, const void *other)
{
    const struct generic_message *a = one, *b = other;
    const uint64_t x = a->sent.order ?: a->received.order, y = b->sent.order ?: b->received.order;
    if (x != y)
        return x < y ? -1 : 1;
    if (a->end != b->end)
        return a->end < b->end ? -1 : 1;
    if (a->received.at.process != b->received.at.process)
        return a->received.at.process < b->received.at.process ? -1 : 1;
    return NUMBER_ORDER(a->received.order, b->received.order);
}

static void messages_sort(struct generic *g)
{
    if (g->messages)
        qsort(g->message, g->messages, sizeof *g->message, by_sending);
}

/* Removes the ends that generic_routes_find has left over, and marks duplicates. */
static void ends_remove(struct generic *g)
{
    size_t kept = 0;
    EACH_MESSAGE (m, g) {
        if (m->type || !m->parcel) {
            g->message[kept++] = *m;
        } else {
            free(m->entry);
            free(m->parcel);
        }
    }
    if (kept == g->messages)
        return;
    g->messages = kept;
    messages_sort(g);
    for (size_t i = 1; i < kept; i++) {
        struct generic_message *m = &g->message[i];
        const bool is_same_send = m->parcel && m->sent.order == m[-1].sent.order && m->end == m[-1].end;
        m->is_copy = is_same_send && m->received.at.process == m[-1].received.at.process;
    }
}

void generic_interpret(struct generic *g)
{
    messages_sort(g);
    generic_kinds_find(g);
    generic_routes_find(g);
    ends_remove(g);
    generic_nodes_find(g);
    heartbeats_check(g);
    pre_votes_find(g);
    receipts_drop(g);
    replies_pair(g);
    grants_learn(g);
    replies_check(g);
    generic_logs_check(g);
    generic_members_find(g);
    if (g->doubts & DOUBTS_OF_ALL)
        g->doubts &= DOUBTS_OF_ALL;
}

void generic_fini(struct generic *g)
{
    EACH_MESSAGE (m, g) {
        free(m->entry);
        free(m->parcel);
    }
    for (size_t i = 0; i < g->processes.capacity; i++) {
        struct generic_process *p = g->processes.slot[i].value;
        if (p) {
            free(p->listened);
            free(p->bound);
        }
    }
    free(g->message);
    map_free(&g->processes);
    map_free(&g->nodes);
    map_free(&g->entries);
    map_free(&g->meanings);
    map_free(&g->addresses);
    json_decref(g->kept_schema);
    json_decref(g->used_schema);
}
