/* What an event is called. Terms as in the Raft paper. */
#include <inttypes.h>
#include <string.h>

#include "diff/diff.h"
#include "protocol/fact_words.h"
#include "util/text.h"

static void quote(const char *text, char *out, size_t size)
{
    text_quote(text, strlen(text), out, size);
}

static void content_words(const struct diff_run *r, const struct diff_event *event, char *out, size_t size)
{
    char members[128];
    entry_words(event->type, diff_run_text(r, event), event->content, out, size);
    if (event->type == 'm') {
        quote(diff_run_text(r, event), members, sizeof members);
        snprintf(out, size, "the configuration %s", members);
    }
}

/* Of those that have no words of their own below. */
static const char *message_name(uint8_t type)
{
    switch (type) {
    case RAFT_INSTALL_SNAPSHOT_RESULT: return "a result of InstallSnapshot";
    case RAFT_TIMEOUT_NOW: return "TimeoutNow";
    case RAFT_CLIENT_REQUEST: return "a client's request";
    default: return "a message";
    }
}

static void message_words(const struct diff_run *r, const struct diff_event *event, char *out, size_t size)
{
    const char *peer = diff_run_name(r, event->peer), *way = event->flags & DIFF_SENT ? "sends" : "receives";
    const char *toward = event->flags & DIFF_SENT ? "to" : "from", *pre = event->flags & DIFF_PRE_VOTE ? " (pre-vote)" : "";
    const char *disk = event->flags & DIFF_AHEAD ? " before syncing it to disk" : "";
    switch (event->type) {
    case RAFT_REQUEST_VOTE:
        if (event->peer == DIFF_NO_PEER) {
            snprintf(out, size, "asks for votes in term %" PRIu64 ", log to index %" PRIu64 " of term %" PRIu64 "%s",
                     event->term,
                     event->index, event->last, disk);
            break;
        }
        snprintf(out, size, "%s RequestVote%s of term %" PRIu64 " %s %s, log to index %" PRIu64 " of term %" PRIu64 "%s",
                 way, pre,
                 event->term, toward, peer, event->index, event->last, disk);
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        snprintf(out, size, "%s %s%s in term %" PRIu64 " %s %s%s%s", way, event->flags & DIFF_SUCCESS ?
                 "a vote" : "a refused vote", pre,
                 event->term, toward, peer, event->flags & DIFF_SENT && event->last ? ", of an older term" : "", disk);
        break;
    case RAFT_APPEND_ENTRIES:
        snprintf(out, size, "accepts %s as leader of term %" PRIu64, peer, event->term);
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        snprintf(out, size, "%s a refusal of AppendEntries %s %s, term %" PRIu64, way, toward, peer, event->term);
        break;
    case RAFT_INSTALL_SNAPSHOT:
        snprintf(out, size, "%s a snapshot %s %s, to index %" PRIu64 " of term %" PRIu64, way, toward, peer, event->index,
                 event->last);
        break;
    default:
        snprintf(out, size, "%s %s %s %s, term %" PRIu64 "%s", way, message_name(event->type), toward, peer, event->term,
                 disk);
    }
}

static void range(uint64_t from, uint64_t to, char *out, size_t size)
{
    if (from == to)
        snprintf(out, size, "index %" PRIu64, from);
    else
        snprintf(out, size, "index %" PRIu64 " to %" PRIu64, from, to);
}

static void recovered_words(const struct diff_run *r, const struct diff_event *event, char *out, size_t size)
{
    char vote[RAFT_NODE_NAME + 32] = "";
    if (event->type == DIFF_STATE) {
        snprintf(out, size, "loads its snapshot up to index %" PRIu64 " of term %" PRIu64, event->index, event->term);
        return;
    }
    if (event->peer != DIFF_NO_PEER)
        snprintf(vote, sizeof vote, ", vote for %s", diff_run_name(r, event->peer));
    snprintf(out, size, "loads from disk: term %" PRIu64 "%s, log to index %" PRIu64, event->term, vote, event->index);
}

static void apply_words(const struct diff_event *event, const char *where, char *out, size_t size)
{
    const char *again = event->flags & DIFF_BACK ? " again" : "";
    if (event->type == DIFF_STATE)
        snprintf(out, size, "has applied up to %s: state %08" PRIx32, where, (uint32_t)(event->content >> 32));
    else if (event->content)
        snprintf(out, size, "applies %s%s (state %08" PRIx32 ")", where, again, (uint32_t)(event->content >> 32));
    else
        snprintf(out, size, "applies %s%s", where, again);
}

static void raft_words(const struct diff_run *r, const struct diff_event *event, const char *where, char *out, size_t size)
{
    char entry[160];
    const char *peer = diff_run_name(r, event->peer);
    switch (event->kind) {
    case DIFF_TERM:
        snprintf(out, size, "%s term %" PRIu64, event->flags & DIFF_BACK ? "goes back to" : "is in", event->term);
        break;
    case DIFF_CANDIDATE: snprintf(out, size, "becomes candidate of term %" PRIu64, event->term); break;
    case DIFF_LEADER: snprintf(out, size, "leads term %" PRIu64, event->term); break;
    case DIFF_FOLLOWER: snprintf(out, size, "becomes follower in term %" PRIu64, event->term); break;
    case DIFF_VOTE:
        snprintf(out, size, "%s for %s in term %" PRIu64, event->is_at_start ? "starts with its vote" : "votes", peer, event->term);
        break;
    case DIFF_REFUSAL:
        snprintf(out, size, "refuses its vote to %s in term %" PRIu64 "%s", peer, event->term,
                 event->last ? ", and answers with an older term" : "");
        break;
    case DIFF_APPEND:
        content_words(r, event, entry, sizeof entry);
        snprintf(out, size, "%s %s at %s (term %" PRIu64 ")%s", event->flags & DIFF_BACK ? "overwrites an entry with" : "appends", entry,
                 where, event->term, event->flags & DIFF_BEYOND ? ", which no leader had sent" : "");
        break;
    case DIFF_MEMBERS:
        quote(diff_run_text(r, event), entry, sizeof entry);
        snprintf(out, size, "has the configuration of index %" PRIu64 ": %s", event->index, entry);
        break;
    case DIFF_TRUNCATE:
        if (event->flags & DIFF_AHEAD) {
            snprintf(out, size, "drops its log up to index %" PRIu64 " before the snapshot is on disk",
                     event->index);
            break;
        }
        snprintf(out, size, "%s index %" PRIu64 ", from %" PRIu64,
                 event->flags & DIFF_BEYOND ? "replaces its log with a log that ends at" : "truncates its log to", event->index,
                 event->last);
        break;
    case DIFF_SNAPSHOT:
        quote(diff_run_text(r, event), entry, sizeof entry);
        snprintf(out, size, "has a snapshot to %s of term %" PRIu64 "%s%s", where, event->term,
                 event->text ? ", configuration " : "", event->text ? entry : "");
        break;
    case DIFF_COMMIT:
        snprintf(out, size, "%s %s", event->flags & DIFF_BACK ? "lowers its commit index to" : "commits", where);
        break;
    case DIFF_APPLY: apply_words(event, where, out, size); break;
    case DIFF_ACK:
        if (!(event->flags & DIFF_SUCCESS)) {
            snprintf(out, size, "refuses AppendEntries of %s, term %" PRIu64 ", although they match its log", peer, event->term);
            break;
        }
        snprintf(out, size, "acknowledges to %s up to index %" PRIu64 "%s%s", peer, event->last,
                 event->flags & DIFF_AHEAD ? " before syncing it to disk" : "",
                 event->flags & DIFF_BEYOND ? ", more than it was sent" : "");
        break;
    default:
        snprintf(out, size, "sends %s AppendEntries after index %" PRIu64 ", to %" PRIu64 ", that %s", peer, event->index,
                 event->last,
                 event->flags & DIFF_BACK ? "the peer had already acknowledged" : "are not in its own log");
    }
}

static void client_words(const struct diff_run *r, const struct diff_event *event, char *out, size_t size)
{
    char text[160];
    quote(diff_run_text(r, event), text, sizeof text);
    if (event->kind == DIFF_REQUEST)
        snprintf(out, size, "receives a client request: %s", text);
    else if (event->index)
        snprintf(out, size, "answers a client: %s, index %" PRIu64, text, event->index);
    else
        snprintf(out, size, "answers a client: %s%s", text, event->content ? ", with a value" : "");
}

void diff_words(const struct diff_run *r, const struct diff_event *event, uint32_t first, uint32_t last, char *out,
                size_t size)
{
    char where[64];
    range(event->index + first, event->index + last, where, sizeof where);
    switch (event->kind) {
    case DIFF_START: snprintf(out, size, "%s, incarnation %" PRIu64, event->index > 1 ? "restarts" : "starts", event->index); break;
    case DIFF_EXIT: text_end((int)event->index, out, size); break;
    case DIFF_FAULT:
        snprintf(out, size, "%s: %s%s%s", event->node == r->outside ? "drd fault" : "fault", diff_run_text(r, event),
                 event->peer == DIFF_NO_PEER ? "" : " ", diff_run_name(r, event->peer));
        break;
    case DIFF_WRITE_FAILED: snprintf(out, size, "a write fails: %s", diff_run_text(r, event)); break;
    case DIFF_RECOVERED: recovered_words(r, event, out, size); break;
    case DIFF_REQUEST: case DIFF_RESULT: client_words(r, event, out, size); break;
    case DIFF_MESSAGE: message_words(r, event, out, size); break;
    default: raft_words(r, event, where, out, size);
    }
    if (event->is_unseen)
        text_appendf(out, size, " (inferred)");
}

/* What tells two events apart whose words are equal. */
static void distinction(const struct diff *d, int side, char *out, size_t size)
{
    const struct diff_event *own = d->first.event[side], *other = d->first.event[!side];
    if (own->content != other->content)
        snprintf(out, size, ", content hash %016" PRIx64, own->content);
    else if (diff_term_label(d, side, own->term) != diff_term_label(d, !side, other->term))
        snprintf(out, size, "%s", side ? ", after different elections" : "");
    else if (own->last != other->last)
        snprintf(out, size, ", up to index %" PRIu64, own->last);
    else
        snprintf(out, size, "%s", side ? ", in a different order" : "");
}

void diff_first_words(const struct diff *d, int side, char *out, size_t size)
{
    const struct diff_first *first = &d->first;
    char words[2][256] = {"no such event was seen", "no such event was seen"}, more[64] = "";
    for (int i = 0; i < 2; i++) {
        if (first->event[i])
            diff_words(d->run[i], first->event[i], first->step[i], first->step[i], words[i], sizeof words[i]);
    }
    if (first->event[0] && first->event[1] && !strcmp(words[0], words[1]))
        distinction(d, side, more, sizeof more);
    snprintf(out, size, "%s%s", words[side], more);
}
