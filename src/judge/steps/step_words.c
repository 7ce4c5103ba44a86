#include "steps/step_words.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>

#include "drd/drd.h"
#include "protocol/fact_words.h"
#include "steps/step_cause.h"
#include "util/text.h"
#include "util/units.h"

#define HAS(step, kind) (((step)->changes & STEP_CHANGE(RAFT_VIEW_##kind)) != 0)
#define QUOTE_SIZE 40

const char *const step_role_names[] = {"follower", "candidate", "leader", "non-voter"};
const char *const step_kind_names[] = {"message", "request", "timer", "start", "stop", "other"};

/* A format that begins with "; " or ", " loses that at the start of the text. */
__attribute__((format(printf, 2, 3))) static void add(char out[STEP_TEXT_SIZE], const char *format, ...)
{
    const size_t used = strlen(out);
    const bool has_joint = *format == ';' || *format == ',';
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(out + used, STEP_TEXT_SIZE - used, has_joint && !used ? format + 2 : format, arguments);
    va_end(arguments);
}

static void range_add(char *out, uint64_t first, uint64_t last)
{
    add(out, " %" PRIu64, first);
    if (last > first)
        add(out, "-%" PRIu64, last);
}

/* ---- names ---- */

const char *step_node_name(const struct step_names *n, int node)
{
    if ((size_t)node >= n->model->nodes)
        return "?";
    return short_names_of(&n->model->short_names, n->model->node[node].name);
}

int step_id_node(const struct step_names *n, int node, const char *id)
{
    if ((size_t)node >= n->model->nodes)
        return -1;
    return raft_cluster_peer_node(&n->model->cluster[n->model->node[node].cluster], id);
}

const char *step_id_name(const struct step_names *n, int node, const char *id)
{
    const int named = step_id_node(n, node, id);
    return named < 0 ? id : step_node_name(n, named);
}

int step_peer_node(const struct step_names *n, const struct raft_step *step, const struct step_message *m)
{
    const bool is_with_sender = m == &step->received || step_is_answer(&step->received, m->type, m->term, m->peer);
    return is_with_sender && step->sender >= 0 ? step->sender : step_id_node(n, step->node, m->peer);
}

const char *step_peer_name(const struct step_names *n, const struct raft_step *step, const struct step_message *m)
{
    if (m->type >= RAFT_CLIENT_REQUEST)
        return "a client";
    const int peer = step_peer_node(n, step, m);
    if (peer >= 0)
        return step_node_name(n, peer);
    return *m->peer ? m->peer : "a peer";
}

const char *step_name(const struct step_names *n, int node, const struct step_at *at, char out[STEP_NAME_SIZE])
{
    const struct store_process *p = store_process_find(n->process, n->processes, at->process);
    const char *owner = (size_t)node < n->model->nodes ? n->model->node[node].name : "";
    if (p)
        short_names_event(&n->model->short_names, owner, p, at->sequence, out, STEP_NAME_SIZE);
    else
        snprintf(out, STEP_NAME_SIZE, "?@%" PRIu64, at->sequence);
    const size_t length = strlen(out);
    if (at->part)
        snprintf(out + length, STEP_NAME_SIZE - length, ".%" PRIu32, at->part);
    return out;
}

const char *step_role_text(const struct step_state *state)
{
    const bool is_passive = state->is_non_voter && state->role == RAFT_VIEW_IS_FOLLOWER;
    if (state->is_pre_candidate)
        return "pre-candidate";
    return step_role_names[is_passive ? DRD_LEARNER : state->role];
}

/* ---- messages ---- */

bool step_type_is_raft(const char *type)
{
    for (int known = RAFT_NONE + 1; type && known < RAFT_OTHER; known++) {
        if (text_is(type, raft_type_name(known)))
            return true;
    }
    return false;
}

static void append_entries_add(char *out, const struct step_message *m)
{
    if (m->commit_only) {
        add(out, "heartbeat");
        if (m->commit)
            add(out, " (commit %" PRIu64 ")", m->commit);
        return;
    }
    add(out, m->entries || m->is_uncounted ? "AppendEntries" : "empty AppendEntries");
    if (m->entries)
        range_add(out, m->prev_index + 1, m->prev_index + m->entries);
    add(out, " after %" PRIu64 " (term %" PRIu64 ")", m->prev_index, m->prev_term);
}

static void result_add(char *out, const struct step_message *m)
{
    if (m->type == RAFT_REQUEST_VOTE_RESULT)
        add(out, "%s%svote", m->success ? "" : "refusal of ", m->pre_vote ? "pre-" : "");
    else if (m->type == RAFT_INSTALL_SNAPSHOT_RESULT)
        add(out, "%s of snapshot", m->success ? "ack" : "refusal");
    else if (m->success)
        add(out, "ack of %" PRIu64, m->match);
    else
        add(out, "refusal (hint %" PRIu64 ")", m->match);
}

static void client_message_add(char *out, const struct step_message *m)
{
    char quoted[QUOTE_SIZE];
    if (m->type == RAFT_CLIENT_REQUEST)
        add(out, "%s", *m->name ? m->name : "request");
    else
        add(out, "%s%s", m->success ? "success" : "answer", *m->text ? " for" : "");
    if (*m->text)
        add(out, " %s", text_quote(m->text, strlen(m->text), quoted, sizeof quoted));
}

const char *step_message_text(const struct step_message *m, char out[STEP_TEXT_SIZE])
{
    *out = '\0';
    switch (m->type) {
    case RAFT_REQUEST_VOTE: add(out, "%s for term %" PRIu64, m->pre_vote ? "PreVote" : "RequestVote", m->term); break;
    case RAFT_APPEND_ENTRIES: append_entries_add(out, m); break;
    case RAFT_INSTALL_SNAPSHOT:
        add(out, "InstallSnapshot up to %" PRIu64 " (term %" PRIu64 ")", m->prev_index, m->prev_term);
        break;
    case RAFT_REQUEST_VOTE_RESULT:
    case RAFT_APPEND_ENTRIES_RESULT:
    case RAFT_INSTALL_SNAPSHOT_RESULT: result_add(out, m); break;
    case RAFT_TIMEOUT_NOW: add(out, "TimeoutNow"); break;
    case RAFT_CLIENT_REQUEST:
    case RAFT_CLIENT_RESULT: client_message_add(out, m); break;
    default: add(out, "%s", *m->name ? m->name : "a message");
    }
    return out;
}

static void answer_add(char *out, const struct step_message *m)
{
    if (m->type == RAFT_OTHER)
        add(out, "; answers");
    else if (m->type == RAFT_REQUEST_VOTE_RESULT)
        add(out, m->success ? "; grants it" : "; refuses");
    else if (m->type == RAFT_INSTALL_SNAPSHOT_RESULT)
        add(out, m->success ? "; acks it" : "; refuses");
    else if (m->success)
        add(out, "; acks %" PRIu64, m->match);
    else
        add(out, "; refuses (hint %" PRIu64 ")", m->match);
}

/* Equal messages to several peers are said once. */
static void sent_add(char *out, const struct step_names *n, const struct raft_step *step)
{
    char text[STEP_TEXT_SIZE], previous[STEP_TEXT_SIZE] = "";
    for (const struct step_message *m = step->sent; m < step->sent + step->sents; m++) {
        if (step_is_answer(&step->received, m->type, m->term, m->peer)) {
            answer_add(out, m);
            *previous = '\0';
        } else if (text_is(step_message_text(m, text), previous)) {
            add(out, ", %s", step_peer_name(n, step, m));
        } else {
            add(out, "; sends %s to %s", text, step_peer_name(n, step, m));
            text_copy(text, previous, sizeof previous);
        }
    }
}

/* ---- changes ---- */

static void election_add(char *out, const struct step_names *n, const struct raft_step *step)
{
    const struct step_state *s = &step->after;
    if (HAS(step, LEADER))
        add(out, "; leads term %" PRIu64, s->term);
    else if (HAS(step, CANDIDATE))
        add(out, "; is %scandidate in term %" PRIu64, s->is_pre_candidate ? "pre-" : "", s->term);
    else if (HAS(step, FOLLOWER) && step->before.role != RAFT_VIEW_IS_FOLLOWER)
        add(out, "; steps down in term %" PRIu64, s->term);
    else if (HAS(step, FOLLOWER) && !HAS(step, VOTE))
        add(out, "; %s term %" PRIu64, step->before.term ? "adopts" : "is in", s->term);
    if (HAS(step, VOTE) && *s->vote && !HAS(step, CANDIDATE) && !HAS(step, LEADER))
        add(out, "; votes for %s in term %" PRIu64, step_id_name(n, step->node, s->vote), s->term);
}

const char *step_members_text(const struct step_names *n, int node, const char *members, char out[STEP_TEXT_SIZE])
{
    text_copy(*members ? "" : "none", out, STEP_TEXT_SIZE);
    for (const char *at = members; *at;) {
        char id[RAFT_NODE_NAME];
        const int length = (int)strcspn(at, " *|");
        const int gap = (int)strspn(at + length, " *|");
        snprintf(id, sizeof id, "%.*s", length, at);
        add(out, "%s%.*s", step_id_name(n, node, id), gap, at + length);
        at += length + gap;
    }
    return out;
}

static void changes_add(char *out, const struct step_names *n, const struct raft_step *step)
{
    const struct raft_entry *e = &step->entry;
    const bool is_author = step->after.role == RAFT_VIEW_IS_LEADER;
    const struct step_message *in = &step->received;
    const bool may_commit =
        step->kind == STEP_MESSAGE && (is_author ? in->success && in->match : in->type != RAFT_OTHER);
    char words[QUOTE_SIZE], members[STEP_TEXT_SIZE];
    election_add(out, n, step);
    if (HAS(step, SNAPSHOT))
        add(out, "; has a snapshot up to %" PRIu64, step->after.snapshot);
    if (step->refused)
        add(out, "; fails to store %" PRIu64, step->refused);
    if (step->missing)
        add(out, "; lacks index %" PRIu64, step->missing);
    if (HAS(step, TRUNCATE))
        add(out, "; deletes its log after %" PRIu64, step->kept);
    if (HAS(step, APPEND)) {
        add(out, "; appends");
        if (is_author && step->first_appended == step->last_appended)
            add(out, " %s at", entry_words(e->type, e->text, e->digest, words, sizeof words));
        range_add(out, step->first_appended, step->last_appended);
    }
    if ((HAS(step, TRUNCATE) || HAS(step, APPEND)) && step->after.is_log_inferred)
        add(out, " (inferred)");
    if (step_only_repeats_members(step))
        add(out, "; has the known members");
    if (*step->members)
        add(out, "; has members %s", step_members_text(n, step->node, step->members, members));
    if (HAS(step, MEMBERS) && step->before.is_non_voter != step->after.is_non_voter)
        add(out, "; %s a %s", step->before.term ? "becomes" : "is", step_role_text(&step->after));
    if (HAS(step, COMMIT)) /* Without a message as its cause, the step only shows an earlier commit. */
        add(out, "; %s %" PRIu64, may_commit ? "commits" : "has committed", step->after.commit);
    if (HAS(step, APPLY))
        add(out, "; applies %" PRIu64, step->after.applied);
}

const char *step_changes_text(const struct step_names *n, const struct raft_step *step, char out[STEP_TEXT_SIZE])
{
    *out = '\0';
    changes_add(out, n, step);
    return out;
}

const char *step_text(const struct step_names *n, const struct raft_step *step, char out[STEP_TEXT_SIZE])
{
    const struct step_message *in = &step->received;
    char text[STEP_TEXT_SIZE];
    *out = '\0';
    if (step->kind == STEP_START && (step->after.term || step->after.last))
        add(out, step->after.term ? "starts as %s" : "starts; %s", step_state_text(&step->after, text));
    else if (step->kind == STEP_START || step->kind == STEP_STOP)
        add(out, step->kind == STEP_START ? "starts" : "is shut down");
    if (in->type)
        add(out, "gets %s from %s", step_message_text(in, text), step_peer_name(n, step, in));
    if (in->type > RAFT_REQUEST_VOTE && in->term && in->term < step->before.term && !in->pre_vote)
        add(out, ", sent in term %" PRIu64, in->term);
    changes_add(out, n, step);
    sent_add(out, n, step);
    return out;
}

/* ---- timers ---- */

const char *step_event_name(const struct step_names *n, const struct raft_step *step, uint64_t sequence,
                            char out[STEP_NAME_SIZE])
{
    return step_name(n, step->node, &(struct step_at){step->at.process, .sequence = sequence}, out);
}

/* A program asks for a little less than its timeout if it subtracts two readings of the clock. */
static uint64_t length_in_ms(const struct step_timer *t)
{
    return (t->setting.length + MILLISECOND / 2) / MILLISECOND;
}

static void since_add(char *out, uint64_t duration, enum step_restart restart)
{
    static const char *const words[] = {[STEP_RESTART_START] = "it started",
                                        [STEP_RESTART_LEADER] = "it last heard from a leader",
                                        [STEP_RESTART_VOTE] = "it voted",
                                        [STEP_RESTART_ELECTION] = "its last election",
                                        [STEP_RESTART_STEP_DOWN] = "it stepped down",
                                        [STEP_RESTART_ELECTED] = "it was elected"};
    assert(restart > STEP_RESTART_NONE && restart < STEP_RESTARTS);
    add(out, " %" PRIu64 " ms after %s", duration / MILLISECOND, words[restart]);
}

static const char *timer_verb(const struct step_timer *t)
{
    if (t->kind == STEP_TIMER_OVERTAKEN)
        return "still waits";
    if (t->kind == STEP_TIMER_LEADER)
        return "a timer fires";
    return t->has_timed_out ? "times out" : "starts an election";
}

const char *step_timer_short_text(const struct step_timer *t, char out[STEP_TEXT_SIZE])
{
    *out = '\0';
    if (t->setting.left) {
        add(out, "has %" PRIu64 " of %" PRIu64 " ms left", t->setting.left / MILLISECOND, length_in_ms(t));
    } else if (t->setting.length) {
        add(out, "%s after %" PRIu64 " ms", timer_verb(t), length_in_ms(t));
    } else if (t->restart && t->restart != STEP_RESTART_LEADER) {
        add(out, "%s", timer_verb(t));
        since_add(out, t->waited, t->restart);
    } else if (t->silence) {
        add(out, "%s", timer_verb(t));
        since_add(out, t->silence, STEP_RESTART_LEADER);
    } else if (t->has_timed_out) {
        add(out, "%s", timer_verb(t));
    }
    return out;
}

const char *step_timer_text(const struct step_names *n, const struct raft_step *step, char out[STEP_TEXT_SIZE])
{
    const struct step_timer *t = &step->timer;
    char name[STEP_NAME_SIZE];
    if (!*step_timer_short_text(t, out))
        return out;
    if (t->setting.length) {
        add(out, " (set at %s", step_event_name(n, step, t->setting.set, name));
        if (t->setting.drawn)
            add(out, ", drawn at %s", step_event_name(n, step, t->setting.drawn, name));
        add(out, ")");
        return out;
    }
    if (t->silence && t->restart && t->restart != STEP_RESTART_LEADER) {
        add(out, " and");
        since_add(out, t->silence, STEP_RESTART_LEADER);
    }
    if (t->last_draw)
        add(out, " (last random number at %s)", step_event_name(n, step, t->last_draw, name));
    return out;
}

const char *step_story_text(const struct step_names *n, const struct raft_step *step, char out[STEP_TEXT_SIZE])
{
    char text[STEP_TEXT_SIZE];
    if (!step_has_timer(step))
        return step_text(n, step, out);
    step_timer_text(n, step, out);
    add(out, "; %s", step_text(n, step, text));
    return out;
}

/* ---- states ---- */

void step_log_end_text(const struct step_state *state, char *out, size_t size)
{
    const char *sign = state->is_log_inferred ? "~" : "";
    if (state->last_term)
        snprintf(out, size, "%s%" PRIu64 " (term %" PRIu64 ")", sign, state->last, state->last_term);
    else
        snprintf(out, size, "%s%" PRIu64, sign, state->last);
}

const char *step_state_text(const struct step_state *state, char out[STEP_TEXT_SIZE])
{
    *out = '\0';
    if (state->term || state->is_stopped) /* A role belongs to a term. */
        add(out, "%s", state->is_stopped ? "shut down" : step_role_text(state));
    if (state->term)
        add(out, ", term %" PRIu64, state->term);
    if (state->last)
        add(out, ", log ends at %" PRIu64, state->last);
    if (state->last && state->last_term)
        add(out, " (term %" PRIu64 "%s)", state->last_term, state->is_log_inferred ? ", inferred" : "");
    else if (state->last && state->is_log_inferred)
        add(out, " (inferred)");
    if (state->commit)
        add(out, ", commit %" PRIu64, state->commit);
    if (state->snapshot)
        add(out, ", snapshot %" PRIu64, state->snapshot);
    if (!*out)
        add(out, "no term or log seen");
    return out;
}
