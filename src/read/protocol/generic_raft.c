/* Names are only hints. These steps pair replies with requests, learn how the program counts, and check that the
 * reading holds together. What fails a check is not given to the rules. */
#include "protocol/generic_parts.h"

#include <stdlib.h>
#include <sys/param.h>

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
        m->is_bare = m->type == RAFT_APPEND_ENTRIES && !m->entries && !(m->has & BIT(PREV_INDEX));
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
    if (asked == RAFT_REQUEST_VOTE && reply->has & BIT(GRANTED))
        return reply->value[MEANS_GRANTED];
    if (reply->has & BIT(SUCCESS))
        return reply->value[MEANS_SUCCESS];
    return reply->has & BIT(OUTCOME) ? reply->value[MEANS_OUTCOME] : -1;
}

static int64_t end_of(const struct generic_message *m)
{
    return m->value[MEANS_PREV_INDEX] + (int64_t)m->entries;
}

/* Evidence that a reply answers a request, from the weakest to the strongest. */
enum { FITS = 1, FITS_COUNT = 2, FITS_MATCH = 4, FITS_TERM = 8, FITS_ID = 16, FITS_CONNECTION = 32 };

static unsigned fit_of(const struct generic_message *request, const struct generic_message *reply)
{
    if (request->pair || reply->is_answer)
        return request->pair ? 0 : FITS | FITS_COUNT;
    const bool is_on_connection = request->connection == reply->connection;
    const bool is_vote = request->type == RAFT_REQUEST_VOTE;
    if (reply->type != RAFT_OTHER ? reply->type != request->type + 1 : is_vote && !is_on_connection)
        return 0;
    if (reply->is_from_server && !request->is_from_server && !is_on_connection && reply->type == RAFT_OTHER)
        return 0;
    const bool has_id = reply->is_set & BIT(CALL) && reply->value[MEANS_CALL] == request->value[MEANS_CALL];
    const bool is_yes = verdict_of(reply, request->type) > 0;
    const bool has_term = is_yes ? reply->term == request->term : reply->term >= request->term;
    const bool has_match = is_yes && reply->has & BIT(MATCH) && reply->value[MEANS_MATCH] == end_of(request);
    return FITS | (request->seems_answered ? FITS_COUNT : 0) | (has_match ? FITS_MATCH : 0) |
           (has_term ? FITS_TERM : 0) | (has_id ? FITS_ID : 0) | (is_on_connection ? FITS_CONNECTION : 0);
}

/* The latest requests that were read before the reply was sent. */
static struct lane open_requests(const struct map *lanes, const struct generic_message *reply)
{
    const struct lane *l = reply->is_reply && reply->type ? map_get(lanes, lane_key(reply, reply->is_answer)) : NULL;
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
static void reply_pair(struct generic *g, struct lane open, struct generic_message *reply)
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
            g->doubts |= DOUBT_REPLIES;
    }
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
        if (!m->term && (m->is_answer ? are_calls : have_terms && m->type == RAFT_OTHER))
            m->type = RAFT_NONE;
    }
}

static void replies_pair(struct generic *g)
{
    struct map lanes = {0};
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
        reply_pair(g, open_requests(&lanes, m), m);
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
            m->has |= BIT(GRANTED);
            m->value[MEANS_GRANTED] = m->is_success = m->flags != 0;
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
    if (m->is_success && !m->is_pre_vote)
        m->term = MAX(m->term, request->term);
}

static void replies_check(struct generic *g)
{
    bool has_verdict[RAFT_OTHER] = {false};
    bool has_appends = false;
    EACH_MESSAGE (m, g) {
        has_appends |= m->type == RAFT_APPEND_ENTRIES && m->entries;
        if (!m->is_reply || !m->type)
            continue;
        if (m->pair) {
            has_verdict[m->pair->type] |= verdict_of(m, m->pair->type) >= 0;
            reply_finish(m);
            continue;
        }
        if (m->type != RAFT_OTHER && m->term > 0 && verdict_of(m, m->type - 1) > 0)
            g->doubts |= m->type == RAFT_REQUEST_VOTE_RESULT ? DOUBT_MEMBERS : DOUBT_REPLIES;
        m->type = m->term > 0 ? RAFT_OTHER : RAFT_NONE;
    }
    EACH_MESSAGE (m, g) {
        if (!has_verdict[RAFT_REQUEST_VOTE] && m->type == RAFT_REQUEST_VOTE_RESULT)
            m->type = RAFT_OTHER;
    }
    if (!has_verdict[RAFT_REQUEST_VOTE])
        g->doubts |= has_verdict[RAFT_APPEND_ENTRIES] ? DOUBT_MEMBERS : DOUBT_EMPTY;
    if (has_appends && !has_verdict[RAFT_APPEND_ENTRIES])
        g->doubts |= DOUBT_REPLIES;
}

/* ---- indexes ---- */

/* How one field counts. */
struct scale {
    int64_t least;
    bool reaches_end; /* It has been the number of entries that were sent until then. */
};

static void scale_see(struct scale *s, int64_t value, int64_t end)
{
    s->least = MIN(s->least, value);
    s->reaches_end |= end && value >= end;
}

/* If the first entry has index 0, a field that begins at 0 may be a count, or an index with a careless start. */
static int64_t scale_apply(const struct scale *s, int64_t value, bool is_from_zero)
{
    const bool is_index = is_from_zero && (s->least < 0 || !s->reaches_end);
    return MAX(0, value + is_index);
}

static void position_read(struct generic_message *m)
{
    enum meaning index = m->type == RAFT_INSTALL_SNAPSHOT ? MEANS_SNAPSHOT_INDEX : MEANS_PREV_INDEX;
    if (m->type == RAFT_REQUEST_VOTE && m->has & BIT(LAST_INDEX))
        index = MEANS_LAST_INDEX;
    m->index = m->value[index];
    m->log_term = MAX(0, m->value[index + 1]);
}

static void indexes_count(struct generic *g)
{
    struct scale last = {0}, commit = {0};
    bool is_from_zero = false;
    int64_t end = 0;
    EACH_MESSAGE (m, g) {
        position_read(m);
        if (m->type == RAFT_APPEND_ENTRIES) {
            is_from_zero |= m->index < 0 && m->entries;
            end = MAX(end, m->entries ? end_of(m) + is_from_zero : 0);
            scale_see(&commit, m->value[MEANS_COMMIT], end);
        } else if (m->type == RAFT_REQUEST_VOTE) {
            scale_see(&last, m->index, end);
        }
    }
    g->doubts |= is_from_zero ? DOUBT_FROM_ZERO : 0;
    EACH_MESSAGE (m, g) {
        if (m->type == RAFT_REQUEST_VOTE)
            m->index = m->log_term ? scale_apply(&last, m->index, is_from_zero || last.least < 0) : 0;
        else
            m->index = MAX(0, m->index + is_from_zero);
        if (m->is_set & BIT(COMMIT) || commit.least < 0)
            m->commit = scale_apply(&commit, m->value[MEANS_COMMIT], is_from_zero);
        m->log_term = m->index ? m->log_term : 0;
        /* The fields of such a heartbeat were not filled in. */
        m->is_bare |= m->type == RAFT_APPEND_ENTRIES && !m->entries && !m->log_term && (m->index || m->commit);
    }
}

/* ---- logs ---- */

struct logs {
    struct map led;      /* by the life of a leader, its term and an index: the entry */
    struct map offered;  /* by a node, an index and its term */
    struct map contents; /* by an entry's term and digest */
    struct map placed;   /* by an index and its term */
    uint32_t has[RAFT_OTHER];
    int64_t offset; /* from the index that an entry names to its place */
    bool has_offset;
};

static uint64_t led_key(const struct generic_message *m, int64_t index)
{
    return KEY((uintptr_t)m->sent.node, m->sent.at.process, m->term, index);
}

/* A leader's log only grows. If its messages say otherwise, they may not mean what Figure 2 means. */
static unsigned entry_check(struct logs *l, struct generic_message *m, const struct generic_entry *e, int64_t index)
{
    const struct generic_entry *before = map_get(&l->led, led_key(m, index)) ?: e;
    const bool is_misplaced = e->index && l->has_offset && l->offset != index - e->index;
    const bool is_copy = e->term < m->term && map_get(&l->placed, KEY(index, e->term));
    if (e->term <= 0 || (is_copy && !map_get(&l->contents, KEY(e->term, e->digest))))
        return DOUBT_ENTRIES;
    if (before != e || is_misplaced)
        return DOUBT_CONTRADICTION;
    if (e->index) {
        l->has_offset = true;
        l->offset = index - e->index;
    }
    map_put(&l->led, led_key(m, index), (void *)e);
    map_put(&l->contents, KEY(e->term, e->digest), m);
    map_put(&l->placed, KEY(index, e->term), m);
    return 0;
}

static void offer_check(struct generic *g, struct logs *l, struct generic_message *m)
{
    const bool is_append = m->type == RAFT_APPEND_ENTRIES;
    const struct generic_entry *previous = map_get(&l->led, led_key(m, m->index));
    if (previous && previous->term != m->log_term)
        g->doubts |= DOUBT_CONTRADICTION;

    /* Many followers say yes to any heartbeat, and their leaders make nothing of that. */
    const bool was_offered = !m->index || map_get(&l->offered, KEY((uintptr_t)m->received.node, m->index, m->log_term));
    if (is_append && !m->entries && !was_offered && m->pair && m->pair->is_success) {
        m->is_bare = true;
        g->doubts |= DOUBT_HEARTBEATS;
    }
    for (size_t i = 0; i <= (is_append ? m->entries : 0); i++) {
        const int64_t index = m->index + (int64_t)i;
        const int64_t term = i ? m->entry[i - 1]->term : m->log_term;
        g->doubts |= i ? entry_check(l, m, m->entry[i - 1], index) : 0;
        map_put(&l->offered, KEY((uintptr_t)m->sent.node, index, term), m);
        if ((i || !is_append) && m->received.order && (!m->pair || m->pair->is_success))
            map_put(&l->offered, KEY((uintptr_t)m->received.node, index, term), m);
    }
}

static void logs_check(struct generic *g)
{
    struct logs l = {0};
    EACH_MESSAGE (m, g) {
        if (generic_is_request(m) && m->type != RAFT_REQUEST_VOTE && !m->is_bare)
            offer_check(g, &l, m);
    }
    /* A vote is judged by the end of the candidate's log, so that must be readable too. */
    EACH_MESSAGE (m, g) {
        if (generic_is_request(m))
            l.has[m->type] |= m->has;
    }
    const uint32_t previous = BIT(PREV_INDEX) | BIT(PREV_TERM), last = BIT(LAST_INDEX) | BIT(LAST_TERM);
    const uint32_t votes = l.has[RAFT_REQUEST_VOTE], appends = l.has[RAFT_APPEND_ENTRIES];
    const bool are_votes_whole = !votes || (votes & last) == last || (votes & previous) == previous;
    if (appends && (!are_votes_whole || (appends & previous) != previous))
        g->doubts |= DOUBT_ENTRIES;
    if (!l.placed.count && g->doubts & DOUBT_HEARTBEATS)
        g->doubts |= DOUBT_ENTRIES;
    if (g->doubts & DOUBT_ENTRIES) /* The contradiction is then DRD's own. */
        g->doubts &= ~(unsigned)DOUBT_CONTRADICTION;
    if (g->doubts & DOUBTS_OF_LOGS)
        g->doubts &= ~(unsigned)(DOUBT_HEARTBEATS | DOUBT_FROM_ZERO);
    map_fini(&l.led);
    map_fini(&l.offered);
    map_fini(&l.contents);
    map_fini(&l.placed);
}

static int by_sending(const void *one, const void *other)
{
    const struct generic_message *a = one, *b = other;
    if (a->sent.order != b->sent.order)
        return a->sent.order < b->sent.order ? -1 : 1;
    return (a->end > b->end) - (a->end < b->end);
}

void generic_interpret(struct generic *g)
{
    if (g->messages)
        qsort(g->message, g->messages, sizeof *g->message, by_sending);
    generic_kinds_find(g);
    generic_nodes_find(g);
    heartbeats_check(g);
    pre_votes_find(g);
    receipts_drop(g);
    replies_pair(g);
    grants_learn(g);
    replies_check(g);
    indexes_count(g);
    logs_check(g);
    generic_members_find(g);
    if (g->doubts & DOUBTS_OF_ALL)
        g->doubts &= DOUBTS_OF_ALL;
}

void generic_fini(struct generic *g)
{
    EACH_MESSAGE (m, g)
        free(m->entry);
    for (size_t i = 0; i < g->processes.capacity; i++) {
        if (g->processes.slot[i].value)
            free(((struct generic_process *)g->processes.slot[i].value)->listened);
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
