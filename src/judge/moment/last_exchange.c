#include "moment/last_exchange.h"

#include <assert.h>
#include <stdlib.h>

#include "raft/stall.h"
#include "steps/step_cause.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define EXCHANGES_MOST 256

bool step_message_is_about_log(const struct step_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES)
        return !m->commit_only && (m->entries || m->prev_index);
    return m->type == RAFT_INSTALL_SNAPSHOT;
}

bool last_exchange_is_heartbeat(const struct last_exchange *x)
{
    return x->request.type == RAFT_APPEND_ENTRIES && !x->request.entries;
}

static bool is_request(const struct step_message *m)
{
    return m->type == RAFT_REQUEST_VOTE || m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT;
}

/* Some leaders send heartbeats without an index beside empty AppendEntries. */
static uint64_t shape_of(const struct step_message *m)
{
    return map_pair_key(step_message_shape(m), step_message_is_about_log(m) + 2 * m->pre_vote);
}

static struct last_exchange *exchange_find(const struct last_exchanges *all, const char *peer, uint64_t shape)
{
    for (struct last_exchange *x = all->item; x < all->item + all->count; x++) {
        if (x->shape == shape && text_is(x->request.peer, peer))
            return x;
    }
    return NULL;
}

static void series_add(struct exchange_series *series, const struct step_message *m)
{
    if (series->count++ == 0)
        series->first = m->at;
}

static void series_restart(struct last_exchange *x)
{
    x->sent = x->accepted = x->refused = (struct exchange_series){0};
    x->is_varied = x->has_succeeded = false;
}

static void request_see(struct last_exchanges *all, const struct step_message *m)
{
    const uint64_t shape = shape_of(m);
    struct last_exchange *x = exchange_find(all, m->peer, shape);
    if (!x && all->count == EXCHANGES_MOST)
        return;
    if (!x) {
        x = ARRAY_ADD(all->item, all->count);
        *x = (struct last_exchange){.shape = shape, .request = *m};
    }
    const struct step_message *before = &x->request;
    x->is_varied |= m->term != before->term || m->prev_index != before->prev_index || m->entries != before->entries;
    if (x->has_succeeded && m->prev_index != before->prev_index)
        series_restart(x);
    x->request = *m;
    series_add(&x->sent, m);
    series_add(&x->unanswered, m);
}

void last_exchanges_see_read(struct last_exchanges *all, const char *peer, const struct step_message *request)
{
    struct last_exchange *x = is_request(request) ? exchange_find(all, peer, shape_of(request)) : NULL;
    if (!x)
        return;
    x->read = request->at.order;
    x->reads++;
}

/* A reply names no request, so it counts for the latest one that it fits. NULL: there is none. */
static struct last_exchange *exchange_of_reply(const struct last_exchanges *all, const char *peer,
                                               const struct step_message *reply)
{
    struct last_exchange *best = NULL;
    for (struct last_exchange *x = all->item; x < all->item + all->count; x++) {
        if (!step_is_answer(&x->request, reply->type, reply->term, peer))
            continue;
        const bool is_read_later = best && x->read > best->read;
        const bool is_sent_later = best && x->read == best->read && x->request.at.order > best->request.at.order;
        if (!best || is_read_later || is_sent_later)
            best = x;
    }
    return best;
}

void last_exchanges_see_reply(struct last_exchanges *all, const char *peer, const struct step_message *reply,
                              uint64_t log)
{
    struct last_exchange *x = exchange_of_reply(all, peer, reply);
    if (!x)
        return;

    if (log != x->peer_log && x->request.type != RAFT_REQUEST_VOTE) {
        series_restart(x);
        series_add(&x->sent, &x->request);
        x->has_succeeded = true;
    }
    x->peer_log = log;
    x->reply = *reply;
    x->reply.success |= reply->type == RAFT_OTHER; /* The answer to a heartbeat has no flag. */
    x->unanswered.count = x->reads = 0;
    x->unheard++;
    if (x->accepted.count + x->refused.count < x->sent.count)
        series_add(x->reply.success ? &x->accepted : &x->refused, reply);
}

static void receipt_see(struct last_exchanges *all, const struct raft_step *step)
{
    const struct step_message *m = &step->received;
    if (step->sender < 0) /* The peer's own steps are not seen. */
        last_exchanges_see_reply(all, m->peer, m, m->success ? m->match : 0);

    for (struct last_exchange *x = all->item; x < all->item + all->count; x++) {
        if (!text_is(x->request.peer, m->peer))
            continue;
        x->heard = m->at.order;
        x->unheard = 0;
        /* A follower may acknowledge entries late, after it has read a heartbeat. Some never answer a heartbeat. */
        const bool covers = m->success && x->request.entries && m->match >= x->request.prev_index + x->request.entries;
        if (covers || last_exchange_is_heartbeat(x))
            x->unanswered.count = x->reads = 0;
    }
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
    if (step->kind == STEP_MESSAGE && *step->received.peer)
        receipt_see(all, step);

    const bool leads = step->after.role == RAFT_VIEW_IS_LEADER;
    for (const struct step_message *m = step->sent; m < step->sent + step->sents; m++) {
        const bool fits_role = leads != (m->type == RAFT_REQUEST_VOTE); /* A request may have waited in a queue. */
        const bool is_extension = m->type == RAFT_OTHER && !step_is_answer(&step->received, m->type, m->term, m->peer);
        if (*m->peer && ((is_request(m) && fits_role) || is_extension))
            request_see(all, m);
    }
}

void last_exchanges_fini(struct last_exchanges *all)
{
    free(all->item);
    *all = (struct last_exchanges){0};
}

/* A burst of requests is on its way only briefly. But a test that ticks its nodes by hand takes no time. */
static bool has_lasted(const struct exchange_series *s, uint64_t time)
{
    return s->count >= STALL_ROUNDS || (s->count >= EXCHANGE_TRIES && s->first.time + STALL_BRIEF <= time);
}

enum exchange_state last_exchange_state(const struct last_exchange *x, uint64_t appended, uint64_t time)
{
    assert(x->sent.count >= x->accepted.count + x->refused.count);
    const bool is_vote = x->request.type == RAFT_REQUEST_VOTE;
    const bool is_outdated = !is_vote && appended > x->request.at.order && x->heard > x->request.at.order;
    if (is_outdated || x->request.type == RAFT_OTHER)
        return EXCHANGE_WORKS;
    if (has_lasted(&x->unanswered, time))
        return EXCHANGE_UNANSWERED;

    const bool repeats_success = !last_exchange_is_heartbeat(x) && has_lasted(&x->accepted, time);
    const bool repeats_refusal = !x->reply.success && has_lasted(&x->refused, time);
    if (repeats_success || repeats_refusal || x->unheard >= STALL_ROUNDS || (is_vote && has_lasted(&x->sent, time)))
        return EXCHANGE_REPEATS;

    const bool is_open = is_vote || x->unanswered.count || (x->reply.type && !x->reply.success);
    return is_open && x->request.at.time + STALL_SHORTEST <= time ? EXCHANGE_ABANDONED : EXCHANGE_WORKS;
}
