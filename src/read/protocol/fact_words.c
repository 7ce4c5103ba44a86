#include "protocol/fact_words.h"

#include <inttypes.h>
#include <string.h>

#include "protocol/mark.h"
#include "sources/probed.h"
#include "util/text.h"

static void say_quoted(const char *text, struct sentence *out)
{
    char quoted[256];
    sentence_say(out, "{}", say_entry(text_quote(text, strlen(text), quoted, sizeof quoted)));
}

char *entry_words(char type, const char *text, uint64_t digest, char *out, size_t size)
{
    if (type == 'n')
        snprintf(out, size, "a no-op");
    else if (type == 'm')
        snprintf(out, size, "a configuration");
    else if (text[0])
        text_quote(text, strlen(text), out, size);
    else if (digest)
        snprintf(out, size, "entry %08" PRIx32, (uint32_t)(digest >> 32));
    else
        snprintf(out, size, "an entry");
    return out;
}

static void say_content(const struct raft_entry *e, enum fact_length length, struct sentence *out)
{
    char words[256];
    sentence_say(out, "{}", say_entry(entry_words(e->type, e->text, e->digest, words, sizeof words)));
    if (e->type == 'm' && e->members && length == FACT_FULL)
        sentence_say(out, " {}", say_text(e->members));
}

static void say_place(const struct raft_entry *e, enum fact_length length, struct sentence *out)
{
    say_content(e, length, out);
    sentence_say(out, length == FACT_FULL ? " at index {} (term {})" : " at {} (term {})", say_index(e->index),
                 say_term(e->term));
}

/* ---- messages ---- */

/* What each type says, by length. A form takes as many of the parts, in their order, as it has gaps. */
struct forms {
    const char *text[FACT_FULL + 1];
};

static void say_request_vote(const struct raft_message *m, enum fact_length length, struct sentence *out)
{
    static const struct forms forms = {{
        [FACT_LABEL] = "? t{}",
        [FACT_LINE] = " of term {}, log to {} (term {})",
        [FACT_FULL] = " (term {}): its log ends at index {} of term {}",
    }};
    sentence_say(out, forms.text[length], say_term(m->term), say_index(m->prev_index), say_term(m->prev_term));
}

static void say_result(const struct raft_message *m, enum fact_length length, struct sentence *out)
{
    static const struct forms granted[] = {{{" refused t{}", " refused, term {}", " (term {}): refused"}},
                                           {{" granted t{}", " granted, term {}", " (term {}): granted"}}};
    static const struct forms appended[] = {
        {{"refuses ({})", " refused, term {}, hint {}", " (term {}): refused, hint index {}"}},
        {{"has {}", " accepted, term {}, up to {}", " (term {}): has up to index {}"}}};
    static const struct forms installed[] = {{{" refused t{}", " refused, term {}", " (term {}): refused"}},
                                             {{" accepted t{}", " accepted, term {}", " (term {}): accepted"}}};
    const struct forms *forms = m->type == RAFT_REQUEST_VOTE_RESULT ? granted : installed;
    if (m->type == RAFT_APPEND_ENTRIES_RESULT)
        forms = appended;
    const bool is_term_told = forms != appended || length != FACT_LABEL;
    if (is_term_told)
        sentence_say(out, forms[m->success].text[length], say_term(m->term), say_index(m->match));
    else
        sentence_say(out, forms[m->success].text[length], say_index(m->match));
    if (forms == installed && m->success && m->match && length != FACT_LABEL)
        sentence_say(out, length == FACT_FULL ? ", has up to index {}" : ", up to {}", say_index(m->match));
}

static void say_entries(const struct raft_message *m, struct sentence *out)
{
    if (!m->entries)
        sentence_say(out, "no entry");
    else if (m->entries == 1)
        say_place(m->entry, FACT_FULL, out);
    else
        sentence_say(out, "{} entries, index {} to {}", say_number(m->entries), say_index(m->entry[0].index),
                     say_index(m->entry[m->entries - 1].index));
}

static void say_append_line(const struct raft_message *m, struct sentence *out)
{
    if (!m->entries)
        sentence_say(out, " of term {}, empty, after {} (term {}), commit {}", say_term(m->term),
                     say_index(m->prev_index), say_term(m->prev_term), say_index(m->commit));
    else
        sentence_say(out, " of term {}, {} {} after {} (term {}), commit {}: ", say_term(m->term),
                     say_number(m->entries), say_text(m->entries == 1 ? "entry" : "entries"), say_index(m->prev_index),
                     say_term(m->prev_term), say_index(m->commit));
    if (m->entries)
        say_content(m->entry, FACT_LINE, out);
    sentence_say(out, m->entries > 1 ? ", ..." : "");
}

static void say_append(const struct raft_message *m, enum fact_length length, struct sentence *out)
{
    if (m->diverges) {
        sentence_say(out, length == FACT_LABEL ? " t{}: t{} ends at {}" : " of term {}: term {} ends at index {}",
                     say_term(m->term), say_term(m->prev_term), say_index(m->match));
    } else if (length == FACT_LINE && m->commit_only) {
        sentence_say(out, " of term {}, commit {}", say_term(m->term), say_index(m->commit));
    } else if (length == FACT_LINE) {
        say_append_line(m, out);
    } else if (length == FACT_FULL) {
        sentence_say(out, " (term {}): after index {} of term {}, ", say_term(m->term), say_index(m->prev_index),
                     say_term(m->prev_term));
        say_entries(m, out);
        sentence_say(out, ", leaderCommit {}", say_index(m->commit));
    } else if (!m->entries) {
        sentence_say(out, " t{}, commit {}", say_term(m->term), say_index(m->commit));
    } else {
        sentence_say(out, m->entries > 1 ? " {}… " : " {} ", say_index(m->entry->index));
        say_content(m->entry, FACT_LABEL, out);
        sentence_say(out, " t{}", say_term(m->entry->term));
    }
}

static void say_snapshot(const struct raft_message *m, enum fact_length length, struct sentence *out)
{
    if (length == FACT_LABEL)
        sentence_say(out, " to {}", say_index(m->prev_index));
    else
        sentence_say(out,
                     length == FACT_LINE ? " of term {}, to {} (term {})" : " (term {}): up to index {} of term {}",
                     say_term(m->term), say_index(m->prev_index), say_term(m->prev_term));
}

/* The protocol's own word tells what is asked: "put". In full length it stands behind the type. */
static void say_client(const struct raft_message *m, enum fact_length length, struct sentence *out)
{
    const bool asks = m->type == RAFT_CLIENT_REQUEST, is_full = length == FACT_FULL;
    const bool has_command = m->entries && (asks || is_full);
    const char *joint = asks ? " " : " of ";
    if (is_full)
        joint = ": ";
    if (m->name[0] && !is_full)
        sentence_say(out, " {}", say_text(m->name));
    if (has_command || m->client.key[0])
        sentence_say(out, joint);
    if (has_command)
        say_content(m->entry, length, out);
    else if (m->client.key[0])
        say_quoted(m->client.key, out);
    if (!asks && m->match && length != FACT_LABEL && (m->success || !is_full))
        sentence_say(out, is_full ? ", done at index {}" : ", index {}", say_index(m->match));
}

/* What it is called before what it says. The full length has the names of the paper. */
static void say_type(const struct raft_message *m, enum fact_length length, struct sentence *out)
{
    static const struct forms forms[] = {
        [RAFT_REQUEST_VOTE] = {{"vote", "RequestVote"}},
        [RAFT_REQUEST_VOTE_RESULT] = {{"vote", "vote"}},
        [RAFT_APPEND_ENTRIES] = {{"append", "AppendEntries"}},
        [RAFT_APPEND_ENTRIES_RESULT] = {{"", "AppendEntries"}},
        [RAFT_INSTALL_SNAPSHOT] = {{"snapshot", "InstallSnapshot"}},
        [RAFT_INSTALL_SNAPSHOT_RESULT] = {{"snapshot", "InstallSnapshot"}},
        [RAFT_TIMEOUT_NOW] = {{"TimeoutNow", "TimeoutNow"}},
        [RAFT_CLIENT_REQUEST] = {{"client:", "a client asks"}},
        [RAFT_CLIENT_RESULT] = {{"to the client:", "the client is told"}},
    };
    const bool is_known = m->type < sizeof forms / sizeof *forms && forms[m->type].text[FACT_LINE];
    const bool is_heartbeat = m->type == RAFT_APPEND_ENTRIES && !m->entries && (length == FACT_LABEL || m->commit_only);
    const char *name = m->name[0] ? m->name : "message";
    if (is_known)
        name = length == FACT_FULL ? raft_type_name(m->type) : forms[m->type].text[length];
    if (is_heartbeat && length != FACT_FULL)
        name = "heartbeat";
    if (m->diverges)
        name = "diverging epoch";
    if (m->pre_vote && length == FACT_LABEL)
        sentence_say(out, "pre-");
    sentence_say(out, m->pre_vote && length != FACT_LABEL ? "{} (pre-vote)" : "{}", say_text(name));
    const bool is_client = m->type == RAFT_CLIENT_REQUEST || m->type == RAFT_CLIENT_RESULT;
    if (is_client && length == FACT_FULL && m->name[0])
        sentence_say(out, " ({})", say_text(m->name));
}

static void say_message(const struct raft_message *m, enum fact_length length, struct sentence *out)
{
    switch (m->type) {
    case RAFT_REQUEST_VOTE: say_request_vote(m, length, out); break;
    case RAFT_REQUEST_VOTE_RESULT:
    case RAFT_APPEND_ENTRIES_RESULT:
    case RAFT_INSTALL_SNAPSHOT_RESULT: say_result(m, length, out); break;
    case RAFT_APPEND_ENTRIES: say_append(m, length, out); break;
    case RAFT_INSTALL_SNAPSHOT: say_snapshot(m, length, out); break;
    case RAFT_CLIENT_REQUEST:
    case RAFT_CLIENT_RESULT: say_client(m, length, out); break;
    default: sentence_say(out, m->term && length != FACT_LABEL ? " of term {}" : "", say_term(m->term));
    }
}

/* ---- what a node knows, writes and states ---- */

/* How it is known, where that is not by a mark of the node. */
static void say_where(const struct raft_fact *f, struct sentence *out)
{
    if (f->loaded)
        sentence_say(out, ", read back");
    else if (f->durable)
        sentence_say(out, ", on stable storage");
    else if (f->written)
        sentence_say(out, ", written");
}

static void say_vote(const struct raft_fact *f, const char *peer, enum fact_length length, struct sentence *out)
{
    const struct said whom = *peer ? say_node(peer) : say_text("nobody");
    sentence_say(out, length == FACT_FULL ? "votedFor is {} in term {}" : "votes for {} in term {}", whom,
                 say_term(f->term));
}

static void say_apply(const struct raft_fact *f, enum fact_length length, struct sentence *out)
{
    static const struct forms one = {{"applies {}", "applies {} (term {})", "applies index {} (term {})"}};
    static const struct forms all = {{"applied to {}", "applied up to {}", "has applied up to index {}"}};
    static const struct forms restored = {
        {"restores {}", "restores a snapshot up to {}", "restores its state from a snapshot up to index {}"}};
    const struct forms *without_term = f->is_restored ? &restored : &all;
    sentence_say(out, (f->term ? &one : without_term)->text[length], say_index(f->index), say_term(f->term));
    if (f->term && f->entry.text[0] && length != FACT_LABEL) {
        sentence_say(out, ": ");
        say_content(&f->entry, length, out);
    }
}

static void say_members(const struct raft_fact *f, enum fact_length length, struct sentence *out)
{
    const struct said members = say_text(f->text ? f->text : "?");
    if (length == FACT_FULL)
        sentence_say(out, "from index {} on the members are {}", say_index(f->index), members);
    else
        sentence_say(out, "configuration: {}", members);
}

static void say_state(const struct raft_fact *f, const char *peer, enum fact_length length, struct sentence *out)
{
    static const char *const roles[] = {"is follower of term {}", "is candidate of term {}", "is leader of term {}",
                                        "is learner of term {}"};
    const bool is_full = length == FACT_FULL;
    const struct said term = say_term(f->term), index = say_index(f->index);
    switch (f->kind) {
    case RAFT_FACT_TERM: sentence_say(out, is_full ? "currentTerm is {}" : "is in term {}", term); break;
    case RAFT_FACT_VOTE: say_vote(f, peer, length, out); break;
    case RAFT_FACT_ROLE: sentence_say(out, roles[f->role & 3], term); break;
    case RAFT_FACT_APPEND:
        sentence_say(out, "appends ");
        say_place(&f->entry, length, out);
        break;
    case RAFT_FACT_TRUNCATE:
        sentence_say(out, is_full ? "deletes its log after index {}" : "deletes its log after {}", index);
        break;
    case RAFT_FACT_REWRITTEN: sentence_say(out, "switches to another log file after index {}", index); break;
    case RAFT_FACT_COMMIT: sentence_say(out, is_full ? "commitIndex is {}" : "commits up to {}", index); break;
    case RAFT_FACT_APPLY: say_apply(f, length, out); break;
    case RAFT_FACT_SNAPSHOT:
        sentence_say(out, is_full ? "has a snapshot up to index {} of term {}" : "has a snapshot up to {}", index,
                     term);
        break;
    case RAFT_FACT_CONFIGURATION: say_members(f, length, out); break;
    case RAFT_FACT_UNPRINTED:
        sentence_say(out, "does not print its log up to index {}", say_index(f->entry.index));
        return;
    case RAFT_FACT_COMMITTED:
        sentence_say(out, "has committed index {} of term {}", index, say_term(f->entry.term));
        return;
    case RAFT_FACT_LOG_END: sentence_say(out, "leads term {} with a log that ends at index {}", term, index); return;
    case RAFT_FACT_REFUSED:
    case RAFT_FACT_MISSING:
        sentence_say(out, f->kind == RAFT_FACT_REFUSED ? "fails to store index {}" : "lacks index {}", index);
        if (f->entry.index > f->index)
            sentence_say(out, " to {}", say_index(f->entry.index));
        return;
    default: return;
    }
    if (is_full)
        say_where(f, out);
}

/* ---- what happens to it ---- */

/* Of the recorder's own process it is what `drd fault` was asked to do. */
static void say_fault(const struct raft_fact *f, const char *peer, struct sentence *out)
{
    const struct said other = say_node(peer);
    if (!f->process) {
        sentence_say(out, "drd fault {}", say_text(f->text ? f->text : ""));
        for (char name[FAULT_NAME]; fault_next_name(&peer, name, sizeof name);)
            sentence_say(out, " {}", say_node(name));
        return;
    }
    switch (f->fault) {
    case FAULT_CUT: sentence_say(out, "is partitioned from {}", *peer ? other : say_text("others")); break;
    case FAULT_HEAL: sentence_say(out, *peer ? "is reconnected to {}" : "is reconnected", other); break;
    case FAULT_REFUSE: sentence_say(out, *peer ? "cannot connect to {}" : "cannot connect", other); break;
    default: sentence_say(out, *peer ? "fault {} {}" : "fault {}", say_text(f->text ? f->text : ""), other);
    }
}

static void say_incident(const struct raft_fact *f, const char *peer, enum fact_length length, struct sentence *out)
{
    const bool is_full = length == FACT_FULL;
    const char *text = f->text ? f->text : "";
    switch (f->kind) {
    case RAFT_FACT_NODE: sentence_say(out, "has the id {}", say_node(f->peer)); break;
    case RAFT_FACT_START: sentence_say(out, *text ? "starts: {}" : "starts", say_text(text)); break;
    case RAFT_FACT_STOP: sentence_say(out, fact_is_deletion(f) ? "deletes its Raft state" : "is shut down"); break;
    case RAFT_FACT_FAULT: say_fault(f, peer, out); break;
    case RAFT_FACT_WRITE_FAILED: sentence_say(out, is_full ? "a write failed: {}" : "fails: {}", say_text(text)); break;
    case RAFT_FACT_TEXT:
        if (fact_is_unchecked(f)) {
            sentence_say(out, "Raft is not checked from here on: {}", say_text(text));
            break;
        }
        sentence_say(out, is_full ? "states " : "says: {}", say_text(text));
        if (is_full)
            say_quoted(text, out);
        break;
    default: break;
    }
}

void fact_say(const struct raft_fact *f, const char *peer, enum fact_length length, struct sentence *out)
{
    const struct raft_message *m = f->message;
    const bool is_sent = f->kind == RAFT_FACT_SENT;
    if (!m) {
        say_state(f, peer, length, out);
        say_incident(f, peer, length, out);
        return;
    }
    if (length == FACT_FULL)
        sentence_say(out, is_sent ? "sends " : "receives ");
    say_type(m, length, out);
    if (length == FACT_FULL && *peer)
        sentence_say(out, is_sent ? " to {}" : " from {}", say_node(peer));
    say_message(m, length, out);
}

const char *fact_peer(const struct raft_fact *f)
{
    if (!f->message)
        return f->peer;
    return f->kind == RAFT_FACT_SENT ? f->message->to : f->message->from;
}
