#include "steps/step_cause.h"

#include "util/map.h"
#include "util/text.h"

/* A message that leaves later than this may come from a timer: libraries send heartbeats every 50 ms or more. */
#define PAUSE_NS UINT64_C(20000000)

#define HAS(changes, kind) (((changes) & STEP_CHANGE(RAFT_VIEW_##kind)) != 0)

bool step_is_answer(const struct step_message *request, enum raft_type type, uint64_t term, const char *to)
{
    if (*request->peer && *to && !text_is(request->peer, to))
        return false;
    switch (request->type) {
    case RAFT_REQUEST_VOTE: return type == RAFT_REQUEST_VOTE_RESULT;
    case RAFT_INSTALL_SNAPSHOT: return type == RAFT_INSTALL_SNAPSHOT_RESULT || type == RAFT_APPEND_ENTRIES_RESULT;
    case RAFT_APPEND_ENTRIES:
        return type == RAFT_APPEND_ENTRIES_RESULT || (step_is_heartbeat(request) && type == RAFT_OTHER && term);
    default: return false;
    }
}

bool step_is_heartbeat(const struct step_message *m)
{
    return m->commit_only || (!m->entries && text_is(m->name, "Heartbeat"));
}

uint64_t step_message_shape(const struct step_message *m)
{
    const uint64_t name = m->type >= RAFT_OTHER ? map_text_key(m->name) : 0;
    const uint64_t part[] = {m->type, name, m->success, m->commit_only, m->entries != 0};
    return map_key(part, sizeof part);
}

bool step_is_soon(const struct raft_step *step, const struct raft_fact *f)
{
    return f->time <= step->end.time + PAUSE_NS;
}

static bool starts_election(const struct step_message *m)
{
    return m->type == RAFT_TIMEOUT_NOW || (m->type == RAFT_REQUEST_VOTE_RESULT && m->pre_vote && m->success);
}

static bool is_acknowledgement(const struct step_message *m)
{
    return m->success && (m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT);
}

/* ---- messages ---- */

static bool has_sent_to(const struct raft_step *step, const char *peer)
{
    for (size_t i = 0; i < step->sents; i++) {
        if (text_is(step->sent[i].peer, peer))
            return true;
    }
    return false;
}

static bool continues_broadcast(const struct raft_step *step, const struct raft_message *m)
{
    if (!step->sents || (step->kind == STEP_MESSAGE && !step->changes))
        return false;
    const struct step_message *last = &step->sent[step->sents - 1];
    return last->type == m->type && last->term == m->term && last->commit_only == m->commit_only &&
           last->pre_vote == m->pre_vote;
}

static bool may_cause_replication(const struct raft_step *step, const struct raft_message *m, unsigned changes)
{
    const struct step_message *in = &step->received;
    const bool is_from_peer = in->type > RAFT_APPEND_ENTRIES && text_is(in->peer, m->to);
    if (HAS(step->changes, LEADER) || HAS(changes, LEADER))
        return in->type == RAFT_REQUEST_VOTE_RESULT || HAS(step->changes, LEADER);
    if (m->commit_only || HAS(changes, APPEND))
        return step->kind == STEP_REQUEST && !step->sents && !(m->commit_only && step->changes);
    if (HAS(step->changes, APPEND) || HAS(step->changes, COMMIT))
        return true;
    if (is_acknowledgement(in) && !m->entries && m->type == RAFT_APPEND_ENTRIES)
        return HAS(changes, COMMIT) || (is_from_peer && !m->queued);
    return is_from_peer && !(m->queued && in->type == RAFT_OTHER); /* Another thread sends such heartbeats. */
}

static bool may_cause_message(const struct raft_step *step, const struct raft_message *m, unsigned changes)
{
    const struct step_message *in = &step->received;
    if (m->type == RAFT_CLIENT_RESULT)
        return HAS(step->changes, COMMIT) || HAS(step->changes, APPLY);
    if (has_sent_to(step, m->to))
        return m->type == RAFT_REQUEST_VOTE && in->type == RAFT_TIMEOUT_NOW;
    if (continues_broadcast(step, m))
        return true;

    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        if (m->pre_vote)
            return false;
        return step->before.term < m->term && (starts_election(in) || (!in->type && step->after.term == m->term));
    case RAFT_APPEND_ENTRIES:
    case RAFT_INSTALL_SNAPSHOT: return may_cause_replication(step, m, changes);
    default: return !step->sents && !step->changes && step->kind == STEP_REQUEST && m->type == RAFT_OTHER;
    }
}

/* ---- changes of state ---- */

static bool may_cause_election_change(const struct raft_step *step, unsigned changes, const struct step_state *now)
{
    const struct step_message *in = &step->received;
    const bool has_raised_term = step->before.term < now->term && step->after.term == now->term;
    if (HAS(changes, LEADER))
        return in->type == RAFT_REQUEST_VOTE_RESULT || (HAS(step->changes, CANDIDATE) && !step->sents);
    if (HAS(changes, VOTE) && HAS(step->changes, VOTE)) /* A step shows only one vote. */
        return false;
    if (has_raised_term || (starts_election(in) && !step->changes))
        return true;
    if (step->kind != STEP_MESSAGE || in->term != now->term || (in->pre_vote && in->type == RAFT_REQUEST_VOTE))
        return false;
    if (HAS(changes, VOTE))
        return in->type == RAFT_REQUEST_VOTE && text_is(in->peer, now->vote);
    /* A leader that steps down in its own term has lost its quorum or its membership. */
    return now->term > step->after.term || step->after.role == RAFT_VIEW_IS_CANDIDATE;
}

static bool may_cause_append(const struct raft_step *step, const struct raft_fact *f, const struct step_state *now)
{
    /* A new leader may write its first entry before a message shows its role. */
    if (now->role == RAFT_VIEW_IS_CANDIDATE && step->received.type == RAFT_REQUEST_VOTE_RESULT)
        return step->received.success && f->entry.term == now->term;
    if (now->role != RAFT_VIEW_IS_LEADER)
        return step->kind == STEP_OTHER && !step->sents && step_is_soon(step, f);
    if (HAS(step->changes, LEADER))
        return !step->first_appended && (f->entry.type == 'n' || step_is_soon(step, f));
    return step->kind == STEP_REQUEST && !step->sents && !HAS(step->changes, COMMIT) && step_is_soon(step, f);
}

/* Probes and files show a change late, so the time does not matter if the message accounts for the change. */
static bool may_cause_change(const struct raft_step *step, const struct raft_fact *f, unsigned changes,
                             const struct step_state *now)
{
    const struct step_message *in = &step->received;
    const bool installs = in->type == RAFT_INSTALL_SNAPSHOT;
    const bool has_progress = HAS(step->changes, COMMIT) || HAS(step->changes, APPLY);
    const bool loses = HAS(changes, FOLLOWER) && HAS(step->changes, CANDIDATE) && step->after.term == now->term;
    const bool ends_election = HAS(changes, LEADER) || loses;
    switch (f->kind) {
    case RAFT_FACT_APPEND: return may_cause_append(step, f, now);
    case RAFT_FACT_TRUNCATE: return installs || (in->type == RAFT_APPEND_ENTRIES && !in->commit_only && !step->sents);
    case RAFT_FACT_SNAPSHOT:
        return installs ? in->prev_index == f->index : step->kind == STEP_OTHER && step_is_soon(step, f);
    case RAFT_FACT_CONFIGURATION: return step->changes && step_is_soon(step, f);
    case RAFT_FACT_COMMIT:
    case RAFT_FACT_APPLY:
        if (!HAS(changes, COMMIT))
            return has_progress && step_is_soon(step, f);
        if (in->type == RAFT_APPEND_ENTRIES)
            return in->commit >= now->commit;
        return installs || (is_acknowledgement(in) && in->match >= now->commit);
    default:
        if (f->is_sampled && ends_election && !in->type) /* Unread messages have arrived since the last sample. */
            return f->sequence == step->end.sequence;
        return may_cause_election_change(step, changes, now);
    }
}

bool step_may_cause(const struct raft_step *step, const struct raft_fact *f, unsigned changes,
                    const struct step_state *now)
{
    if (!f->message)
        return may_cause_change(step, f, changes, now);
    return step->sents < STEP_SENT_MAX && step_is_soon(step, f) && may_cause_message(step, f->message, changes);
}
