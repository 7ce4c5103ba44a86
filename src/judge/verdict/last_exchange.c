#include "verdict/last_exchange.h"

#include <stdlib.h>

#include "raft/stall.h"
#include "util/alloc.h"
#include "util/text.h"

#define PEERS_MOST 64
#define TRIES_LEAST 3 /* One request may be on its way, and a second may repair a loss. */

bool step_message_is_about_log(const struct step_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES)
        return !m->commit_only && (m->entries || m->prev_index);
    return m->type == RAFT_INSTALL_SNAPSHOT;
}

/* RAFT_NONE if the message is no request. */
static enum raft_type reply_type(const struct step_message *m)
{
    switch (m->type) {
    case RAFT_REQUEST_VOTE: return RAFT_REQUEST_VOTE_RESULT;
    case RAFT_APPEND_ENTRIES: return RAFT_APPEND_ENTRIES_RESULT;
    case RAFT_INSTALL_SNAPSHOT: return RAFT_INSTALL_SNAPSHOT_RESULT;
    default: return RAFT_NONE;
    }
}

static struct last_exchange *exchange_find(const struct last_exchanges *all, const char *peer)
{
    for (size_t i = 0; i < all->count; i++) {
        if (text_is(all->item[i].request.peer, peer))
            return &all->item[i];
    }
    return NULL;
}

static bool is_heartbeat(const struct step_message *m)
{
    return m->type == RAFT_APPEND_ENTRIES && !m->entries;
}

/* A candidate's term rises with each attempt, and a leader's log may grow. */
static bool is_same_request(const struct step_message *a, const struct step_message *b)
{
    return a->type == b->type && (a->type != RAFT_APPEND_ENTRIES || a->prev_index == b->prev_index);
}

static void request_see(struct last_exchanges *all, const struct step_message *m)
{
    struct last_exchange *x = exchange_find(all, m->peer);
    if (!x && all->count == PEERS_MOST)
        return;
    if (!x) {
        x = ARRAY_ADD(all->item, all->count);
        *x = (struct last_exchange){0};
    }
    x->sent = m->at.time;
    if (x->unanswered == 0)
        x->first_unanswered = m->at.time;
    x->unanswered++;

    const bool is_pending = x->attempts && step_message_is_about_log(&x->request);
    const bool says_less = !is_heartbeat(&x->request) || !step_message_is_about_log(m);
    if (is_pending && is_heartbeat(m) && says_less)
        return;
    if (!x->attempts || !is_same_request(&x->request, m)) {
        x->attempts = 0;
        x->first_attempt = m->at.time;
    }
    x->request = *m;
    x->attempts++;
}

static void receipt_see(struct last_exchanges *all, const struct step_message *m)
{
    struct last_exchange *x = exchange_find(all, m->peer);
    if (!x)
        return;
    x->unanswered = 0;

    /* Some Rafts acknowledge a snapshot as they acknowledge entries. */
    const bool is_ack = m->type == RAFT_APPEND_ENTRIES_RESULT && m->success;
    const bool is_for_earlier = is_ack && m->match < x->request.prev_index + x->request.entries;
    const bool is_reply = is_ack || m->type == reply_type(&x->request);
    if (!is_reply || (is_for_earlier && !m->match))
        return;
    x->reply = *m;
    if (m->success && !is_for_earlier)
        x->attempts = 0;
}

/* The requests of a node are void when it restarts, wins or loses its office, or follows a leader. */
static bool ends_exchanges(const struct raft_step *step)
{
    const bool did_lead = step->before.role == RAFT_VIEW_IS_LEADER;
    const bool leads = step->after.role == RAFT_VIEW_IS_LEADER;
    const bool hears_leader = step->received.type == RAFT_APPEND_ENTRIES && step->received.term >= step->after.term;
    return !step->before.is_known || did_lead != leads || (hears_leader && !leads);
}

void last_exchanges_see(struct last_exchanges *all, const struct raft_step *step)
{
    if (ends_exchanges(step))
        last_exchanges_fini(all);
    if (step->kind == STEP_MESSAGE)
        receipt_see(all, &step->received);

    const bool leads = step->after.role == RAFT_VIEW_IS_LEADER;
    for (const struct step_message *m = step->sent; m < step->sent + step->sents; m++) {
        const bool fits_role = leads != (m->type == RAFT_REQUEST_VOTE); /* A request may have waited in a queue. */
        if (reply_type(m) && *m->peer && fits_role)
            request_see(all, m);
    }
}

void last_exchanges_fini(struct last_exchanges *all)
{
    free(all->item);
    *all = (struct last_exchanges){0};
}

/* A burst of requests is on its way only briefly. But a test that ticks its nodes by hand takes no time. */
static bool has_lasted(uint64_t tries, uint64_t first, uint64_t time)
{
    return tries >= STALL_ROUNDS || (tries >= TRIES_LEAST && first + STALL_BRIEF <= time);
}

enum exchange_state last_exchange_state(const struct last_exchange *x, uint64_t time)
{
    if (has_lasted(x->unanswered, x->first_unanswered, time))
        return EXCHANGE_UNANSWERED;

    const bool is_refused = x->reply.type && !x->reply.success;
    const bool needs_success = is_refused || !is_heartbeat(&x->request);
    if (needs_success && has_lasted(x->attempts, x->first_attempt, time))
        return EXCHANGE_REPEATS;
    const uint64_t tried = needs_success && x->attempts ? x->request.at.time : x->sent;
    return tried + STALL_SHORTEST <= time ? EXCHANGE_ABANDONED : EXCHANGE_WORKS;
}
