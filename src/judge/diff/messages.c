/* A message is an event only if it says something that its sender's state does not. */
#include "diff/gather.h"

#include <stdio.h>
#include <sys/param.h>

/* Returns NULL for a retry: the same message again, with the same peer. */
static struct diff_event *message_emit(const struct gather *at, enum diff_kind kind, uint16_t peer, unsigned flags)
{
    const struct raft_message *m = at->fact->message;
    const bool is_sent = at->fact->kind == RAFT_FACT_SENT;
    const uint64_t meaning[] = {m->type, m->term, m->prev_index, m->prev_term, m->match, m->success, m->pre_vote};
    if (!gather_update(at, is_sent ? TOPIC_SENT : TOPIC_RECEIVED, peer, map_key(meaning, sizeof meaning)))
        return NULL;

    /* The index that a result repeats from its request depends on batching. */
    struct diff_event *event =
        gather_emit(at, kind, m->term, m->type == RAFT_APPEND_ENTRIES_RESULT ? 0 : m->prev_index);
    flags |= (is_sent ? DIFF_SENT : 0) | (m->success ? DIFF_SUCCESS : 0) | (m->pre_vote ? DIFF_PRE_VOTE : 0);
    event->flags = (uint8_t)flags;
    event->type = (uint8_t)m->type;
    event->peer = peer;
    event->last = m->type == RAFT_REQUEST_VOTE || m->type == RAFT_INSTALL_SNAPSHOT ? m->prev_term : m->match;
    return event;
}

/* DIFF_AHEAD if the node's files lack the message's term, or the entry at `index`. */
static unsigned ahead_flag(const struct gather *at, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(at->member, index);
    const bool is_synced = index <= at->node->synced_snapshot || (slot ? slot->durable : index <= at->member->last);
    const bool lacks_term = at->node->synced_term && at->fact->message->term > at->node->synced_term;
    return lacks_term || (at->member->disk && !is_synced) ? DIFF_AHEAD : 0;
}

static void vote_result_sent(const struct gather *at, const struct raft_message *m, uint16_t peer)
{
    const uint64_t term = m->asked ? m->asked : m->term;
    const bool lacks_vote = m->success && at->member->disk && at->node->synced_vote != term;
    struct diff_event *event = message_emit(at, m->success || m->pre_vote ? DIFF_MESSAGE : DIFF_REFUSAL, peer, 0);
    if (!event)
        return;
    event->term = term;
    event->last = m->term < term; /* It carries an older term. */
    if (!m->pre_vote && (lacks_vote || ahead_flag(at, 0)))
        event->flags |= DIFF_AHEAD;
}

static void append_sent(const struct gather *at, const struct raft_message *m, uint16_t peer,
                        const struct raft_letter *acked)
{
    const bool was_acked = !m->commit_only && acked->term == m->term && m->prev_index < acked->index;
    bool is_odd = was_acked || gather_conflicts(at, &(struct raft_entry){m->prev_index, .term = m->prev_term});
    for (size_t i = 0; i < m->entries; i++)
        is_odd |= gather_conflicts(at, &m->entry[i]);
    struct diff_event *event = is_odd ? message_emit(at, DIFF_SEND, peer, was_acked ? DIFF_BACK : 0) : NULL;
    if (!event)
        return;
    event->last = m->prev_index + m->entries;
    event->content = m->entries ? gather_content(at->fact->protocol, &m->entry[m->entries - 1]) : m->prev_term;
}

static void append_result_sent(const struct gather *at, const struct raft_message *m, uint16_t peer,
                               const struct raft_letter *asked)
{
    const struct diff_event *previous = gather_appended(at, asked->index);
    const bool matches = previous && !previous->is_inferred && previous->term == asked->log_term;
    const bool is_beyond = m->term == asked->term && m->match > at->node->life.offered;
    const unsigned flags = ahead_flag(at, m->match) | (is_beyond ? DIFF_BEYOND : 0);
    if (!m->success)
        message_emit(at, matches && asked->term >= at->after.term ? DIFF_ACK : DIFF_MESSAGE, peer, 0);
    else if (flags)
        message_emit(at, DIFF_ACK, peer, flags);
}

static void message_sent(const struct gather *at, const struct raft_message *m, uint16_t peer)
{
    static const struct raft_exchange none;
    const struct raft_exchange *found = book_find(&at->member->book, m->to), *x = found ? found : &none;
    const bool has_installed = m->type == RAFT_INSTALL_SNAPSHOT_RESULT && m->success && x->append_got.snapshot;
    if (m->type == RAFT_REQUEST_VOTE && !m->pre_vote) /* This stands for the campaign, whoever is asked. */
        message_emit(at, DIFF_MESSAGE, DIFF_NO_PEER, ahead_flag(at, m->prev_index));
    switch (m->type) {
    case RAFT_REQUEST_VOTE_RESULT: vote_result_sent(at, m, peer); break;
    case RAFT_APPEND_ENTRIES: append_sent(at, m, peer, &x->acknowledged); break;
    case RAFT_APPEND_ENTRIES_RESULT: append_result_sent(at, m, peer, &at->member->book.heard); break;
    default: message_emit(at, DIFF_MESSAGE, peer, has_installed ? ahead_flag(at, x->append_got.index) : 0);
    }
}

static void trigger_set(const struct gather *at, uint16_t peer)
{
    struct diff_event *next = &at->node->life.next;
    next->trigger = at->fact->sequence;
    next->trigger_part = at->fact->part;
    next->trigger_term = at->fact->message->term;
    next->trigger_type = (uint8_t)at->fact->message->type;
    next->trigger_peer = peer;
}

static void message_received(const struct gather *at, const struct raft_message *m, uint16_t peer)
{
    struct diff_life *life = &at->node->life;
    const bool is_append = m->type == RAFT_APPEND_ENTRIES;
    const bool is_ack = m->type == RAFT_APPEND_ENTRIES_RESULT && m->success;
    trigger_set(at, peer);
    if (is_append && m->term > life->leader_term) {
        struct diff_event *event = gather_emit(at, DIFF_MESSAGE, m->term, 0);
        event->type = RAFT_APPEND_ENTRIES;
        event->peer = peer;
        life->leader_term = m->term;
        life->offered = 0;
    }
    if (is_append || m->type == RAFT_INSTALL_SNAPSHOT)
        life->offered = MAX(life->offered, m->prev_index + (is_append ? m->entries : 0));
    if (!is_append && !is_ack)
        message_emit(at, DIFF_MESSAGE, peer, 0);
}

static void client_see(const struct gather *at, const struct raft_message *m)
{
    const bool is_result = m->type == RAFT_CLIENT_RESULT;
    char words[128];
    snprintf(words, sizeof words, "%s%s%s", m->name, *m->client.key ? " " : "",
             m->entries && *m->entry->text ? m->entry->text : m->client.key);
    struct diff_event *event = gather_emit(at, is_result ? DIFF_RESULT : DIFF_REQUEST, 0, is_result ? m->match : 0);
    gather_text(at, event, words);
    event->content = m->client.value || !m->entries ? m->client.value : gather_content(at->fact->protocol, m->entry);
    event->type = (uint8_t)m->type;
    event->flags = (m->success ? DIFF_SUCCESS : 0) | (m->client.read ? DIFF_READ : 0) | (is_result ? DIFF_SENT : 0);
    if (!is_result && at->fact->kind == RAFT_FACT_RECEIVED)
        trigger_set(at, DIFF_NO_PEER);
}

void gather_message(const struct gather *at)
{
    const struct raft_message *m = at->fact->message;
    if (m->type == RAFT_NONE || m->type == RAFT_OTHER)
        return;
    if (m->type >= RAFT_CLIENT_REQUEST)
        client_see(at, m);
    else if (at->fact->kind == RAFT_FACT_RECEIVED)
        message_received(at, m, gather_peer(at, m->from));
    else if (!at->node->has_loose_messages || m->type == RAFT_REQUEST_VOTE_RESULT)
        message_sent(at, m, gather_peer(at, m->to));
}
