/* The rules about clients: T21 for reads, and T23 for a command that was sent again. This file also reports the conflicts
 * that the history check found (raft/conflict.h), since their cause depends on what the nodes knew at the time. */
#include <stdlib.h>
#include <string.h>

#include "raft/conflict.h"
#include "raft/rules/families.h"
#include "raft/rules/replies.h"
#include "sources/probed.h"
#include "util/alloc.h"

#define READS_OPEN 256 /* not answered yet; the oldest is forgotten, and not judged */

/* A read that a node has taken and not answered. */
struct read {
    char key[48];
    uint64_t request; /* hash */
    uint16_t node;
    bool via_leader;
    struct raft_letter asked;

    uint64_t round;               /* of the node's first request for a read index since it was asked; 0: none */
    uint64_t read_index;          /* the answer to that request; 0: none */
    struct raft_witness given_at; /* where the leader sent it */
};

/* A command that is to be applied once. */
struct once {
    uint64_t name;           /* hash; 0: none */
    uint64_t command;        /* digest of its entry, 0 unknown */
    const char *protocol;    /* that gave it */
    uint64_t value, index;   /* of the first answer; value 0: none yet */
    struct raft_witness at;    /* of the first answer */
    struct raft_witness again; /* the last time it was asked for after that */
};

/* By name and by command, a few places for each; a new one takes the place of the oldest there, of which nothing is said. */
#define ONCE_SETS 1024
#define ONCE_WAYS 4

/* How far the state machine of a node is, and its state's digest, 0 if that is not known. */
struct machine {
    uint64_t index, state;
    uint64_t revision; /* of its database; 0 if none was seen */
};

struct clients {
    struct each machine;        /* struct machine */
    struct once *once;          /* ONCE_SETS of ONCE_WAYS, the latest first */
    uint64_t *command;          /* the same of the digests of their entries */
    struct replies replies;
    struct read *read;
    size_t reads;
    bool still;                 /* an entry left the digest of the state as it was: it is not of the index as well */
};

static uint64_t hash(const char *text)
{
    uint64_t h = 14695981039346656037u; /* FNV-1a */
    while (*text)
        h = (h ^ (unsigned char)*text++) * 1099511628211u;
    return h;
}

/* --- commands that are to be applied once (T23) --- */

static struct once *once_find(const struct clients *c, uint64_t name)
{
    for (size_t i = 0; c->once && i < ONCE_WAYS; i++) {
        struct once *o = &c->once[name % ONCE_SETS * ONCE_WAYS + i];
        if (o->name == name)
            return o;
    }
    return NULL;
}

static struct once *once_make(struct clients *c, uint64_t name)
{
    struct once *found = once_find(c, name);
    if (found)
        return found;
    if (!c->once)
        c->once = xcalloc(ONCE_SETS * ONCE_WAYS, sizeof *c->once);
    struct once *set = &c->once[name % ONCE_SETS * ONCE_WAYS];
    memmove(set + 1, set, (ONCE_WAYS - 1) * sizeof *set);
    set[0] = (struct once){.name = name};
    return set;
}

static bool command_known(const struct clients *c, uint64_t digest)
{
    const uint64_t *set = c->command ? &c->command[digest % ONCE_SETS * ONCE_WAYS] : NULL;
    for (size_t i = 0; set && digest && i < ONCE_WAYS; i++) {
        if (set[i] == digest)
            return true;
    }
    return false;
}

static void command_keep(struct clients *c, uint64_t digest)
{
    if (!digest || command_known(c, digest))
        return;
    if (!c->command)
        c->command = xcalloc(ONCE_SETS * ONCE_WAYS, sizeof *c->command);
    uint64_t *set = &c->command[digest % ONCE_SETS * ONCE_WAYS];
    memmove(set + 1, set, (ONCE_WAYS - 1) * sizeof *set);
    set[0] = digest;
}

static void once_open(struct step *s, struct clients *c, const struct raft_message *m)
{
    struct once *o = m->client.once[0] ? once_make(c, hash(m->client.once)) : NULL;
    if (!o || !m->entries || !m->entry[0].digest)
        return;
    if (o->value)
        o->again = step_witness(s, RAFT_HOW_HEARD, true);
    o->command = m->entry[0].digest;
    o->protocol = s->fact->protocol;
    command_keep(c, o->command);
}

/* `certain`: both indexes hold the command. */
static void twice_finding(struct step *s, const struct raft_witness *first, uint64_t earlier, uint64_t index, bool certain)
{
    enum raft_how how = s->fact->kind == RAFT_FACT_APPLY ? RAFT_HOW_APPLIED : RAFT_HOW_ANSWERED;
    struct raft_change change = {.kind = RAFT_CHANGE_TWICE, .cluster = s->node->cluster, .other = *first, .before = earlier,
                                 .witness = step_witness(s, how, true), .now = index};
    change.witness.inferred = !certain;
    raft_properties_check(s->model, &change);
}

/* What stands at an index of the log of the node, or was committed there if its log begins later. NULL: not known. */
static const struct raft_variant *entry_at(struct step *s, uint64_t index)
{
    const struct raft_slot *slot = index ? raft_node_slot(s->node, index) : NULL;
    const struct raft_variant *v = NULL;
    if (slot)
        return slot->variant;
    if (index && index <= s->node->snapshot)
        v = raft_cluster_entries(s->cluster, index);
    while (v && v->committed.how == RAFT_HOW_NONE)
        v = v->next;
    return v;
}

enum answer { NO, YES, UNKNOWN };

/* Whether the command stands at this index. Digests of two adapters cannot be compared. */
static enum answer stands_at(struct step *s, const struct once *o, uint64_t index)
{
    const struct raft_variant *v = o->command ? entry_at(s, index) : NULL;
    if (!v)
        return UNKNOWN;
    if (raft_variant_shows(v, o->command, o->protocol))
        return YES;
    bool told = (v->digest && v->protocol && strcmp(v->protocol, o->protocol) == 0) ||
                (v->second_digest && v->second_protocol && strcmp(v->second_protocol, o->protocol) == 0);
    return told ? NO : UNKNOWN;
}

/* Two answers to one command. If the log has it twice, it was applied twice; if the first entry was lost, or both answers
 * are of one entry, something else is behind it, which other rules see. */
static void answered_otherwise(struct step *s, const struct once *o, const struct raft_message *m)
{
    enum answer first = stands_at(s, o, o->index), second = stands_at(s, o, m->match);
    bool certain = first == YES && second == YES;
    if (first == NO || second == NO || (o->index && o->index == m->match))
        return;
    struct raft_break *open = break_open(s, RAFT_T23, RAFT_SPOILS_STATE, "once");
    if (open && open->index == m->match && certain)
        open->doubts = 0; /* what the state alone did not say */
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, s->node->term, m->match, "once");
    break_text(b, "once",
               "{} applied a retried client command again: the second answer is different",
               say_subject(s->node->name));
    break_reason(b, &o->at, "answers the command for the first time");
    break_reason(b, &o->again, "is sent the command again");
    if (!certain)
        break_likely(b, SIGHT_LOG,
                     "its log was not seen, so it may have lost the first copy of the command; its log on disk, or "
                     "instrumentation, would show it");
    twice_finding(s, &o->at, o->index, m->match, certain);
}

static void once_close(struct step *s, struct clients *c, const struct raft_message *m)
{
    struct once *o = m->client.once[0] && m->success && m->client.value ? once_make(c, hash(m->client.once)) : NULL;
    if (!o)
        return;
    if (o->value && o->value != m->client.value)
        answered_otherwise(s, o, m);
    if (o->value)
        return;
    o->value = m->client.value;
    o->index = m->match;
    o->at = step_witness(s, RAFT_HOW_ANSWERED, true);
}

/* What applying an entry did to the state, where each apply was stated. */
static bool had_effect(struct step *s, const struct raft_variant *v)
{
    const struct raft_variant *before = raft_cluster_entries(s->cluster, v->index - 1);
    while (before && before->applied.how == RAFT_HOW_NONE)
        before = before->next;
    return v->applied.how != RAFT_HOW_NONE && v->state && before && before->state && before->state != v->state;
}

/* The state changed at a repetition of a command that had changed it before. */
static void check_effect(struct step *s, const struct clients *c)
{
    uint64_t index = s->fact->entry.index;
    const struct raft_variant *v = applied_entry(s);
    if (!v || !c->still || !(command_known(c, v->digest) || command_known(c, v->second_digest)))
        return;
    uint64_t earlier = applied_before(s, v);
    const struct raft_variant *w = earlier ? entry_at(s, earlier) : NULL;
    if (!w || !raft_variant_shows(w, v->digest, v->protocol) || !had_effect(s, w))
        return;
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, v->term, index, "once");
    break_text(b, "once", "{} applied index {}, a repetition of index {}, and its state changed again",
               say_subject(s->node->name), say_index(index), say_index(earlier));
    if (b)
        break_reason(b, &w->applied, "applies index {}: its state becomes {}", say_index(earlier),
                     say_digest(w->state));
    break_likely(b, SIGHT_CLIENTS,
                 "the change may only be in its client session data; its answers to clients would show it");
    twice_finding(s, &w->applied, earlier, index, true);
}

static void machine_applies(struct step *s, struct clients *c)
{
    struct machine *m = each_of(s, &c->machine, sizeof *m);
    const struct raft_entry *e = &s->fact->entry;
    if (m && s->fact->from_database)
        m->revision = s->fact->revision;
    if (!m || !e->term || !e->index)
        return;
    if (m->index + 1 == e->index && m->state && e->digest) {
        if (m->state == e->digest)
            c->still = true;
        else
            check_effect(s, c);
    }
    *m = (struct machine){e->index, e->digest, m->revision};
}

/* --- reads (T21) --- */

static void read_open(struct step *s, struct clients *c, const struct raft_message *m)
{
    if (!c->read)
        c->read = xmalloc(READS_OPEN * sizeof *c->read);
    if (c->reads == READS_OPEN) {
        raft_model_bound(s->model, READS_OPEN, "unanswered reads");
        memmove(c->read, c->read + 1, --c->reads * sizeof *c->read);
    }
    struct read *r = &c->read[c->reads++];
    *r = (struct read){.node = (uint16_t)(s->node - s->model->node), .via_leader = m->client.via_leader, .asked = s->node->book.trigger};
    r->asked.at = step_witness(s, RAFT_HOW_HEARD, true);
    r->asked.time = s->fact->time;
    r->request = hash(m->client.request);
    memcpy(r->key, m->client.key, sizeof r->key);
}

/* A request for a read index and its answer are RAFT_OTHER and share a `round`. The answer has the index in `match`. */
static void read_index_sent(struct step *s, struct clients *c, const struct raft_message *m)
{
    for (size_t i = 0; i < c->reads; i++) {
        struct read *r = &c->read[i];
        if (!r->via_leader)
            continue;
        if (!m->match && !r->round && &s->model->node[r->node] == s->node)
            r->round = m->round;
        if (m->match && r->round == m->round && !r->read_index) {
            r->read_index = m->match;
            r->given_at = step_witness(s, RAFT_HOW_SENT, true);
        }
    }
}

/* The node asked for the index after the missed write had completed, so the index must cover that write. Returns true if
 * it does not: the stale read is then the fault of the leader that gave it. */
static bool check_read_index(struct step *s, const struct read *r, const struct conflict_side *missed)
{
    if (!r->read_index || missed->request.read || r->read_index > missed->log_begin)
        return false;

    struct step of = *s;
    of.node = &s->model->node[r->given_at.node];
    struct raft_break *b = break_add(&of, RAFT_T21, RAFT_SPOILS_READ, of.node->leading, 0, s->node->id);
    break_text(b, "read-index", "{} gave {} read index {}, although a later write of \"{}\" had been acknowledged",
               say_subject(of.node->name), say_node(s->node->name), say_index(r->read_index),
               say_text(missed->request.key));
    break_reason(b, &r->asked.at, "is asked to read \"{}\"", say_text(r->key));
    if (b)
        b->at = r->given_at;
    return true;
}

/* Where the command of a write that is to be done once was committed again. 0: nowhere. */
static uint64_t committed_again(struct step *s, const struct once *o, const struct conflict_side *w)
{
    if (!o || !w->index || stands_at(s, o, w->index) != YES)
        return 0;
    for (uint64_t i = w->index + 1; i <= s->node->last && i - w->index < REPEATS_LOOKED_AT; i++) {
        const struct raft_slot *slot = raft_node_slot(s->node, i);
        if (slot && slot->committed.how != RAFT_HOW_NONE && raft_variant_shows(slot->variant, o->command, o->protocol))
            return i;
    }
    return 0;
}

/* A confirmed read is of the latest state. If that is not what the only write left, which was repeated, the repetition was
 * done. */
static bool read_shows_repetition(struct step *s, const struct clients *c, const struct conflict_side *due)
{
    const struct once *o = due->request.once[0] ? once_find(c, hash(due->request.once)) : NULL;
    uint64_t again = committed_again(s, o, due);
    if (!again)
        return false;
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, s->node->term, again, "once");
    break_text(b, "once",
               "{} applied index {}, a repetition of index {}, and it took effect: a read returns a different value "
               "than the client was told",
               say_subject(s->node->name), say_index(again), say_index(due->index));
    break_reason(b, &due->at, "answers the command for the first time");
    break_reason(b, &o->again, "is sent the command again");
    break_likely(
        b, SIGHT_STATES,
        "something other than the repetition may have corrupted the state; instrumenting the state would show it");
    twice_finding(s, &due->at, due->index, again, true);
    return true;
}

/* Whether the node may answer: it leads, has committed an entry of its term, and heard from a majority since it was
 * asked. A follower may have asked its leader, and a node with marks may hold a lease. Only a stale result proves that
 * they did not: `missed` is then the operation that it missed, and otherwise NULL. */
static bool check_read(struct step *s, const struct clients *c, const struct read *r,
                       const struct conflict_side *missed)
{
    bool stale = missed != NULL;
    struct raft_node *n = s->node;
    bool leads = node_leads(n);
    bool is_stated = !strcmp(s->fact->protocol, "mark") || fact_is_probed(s->fact);
    bool may_use_lease = is_stated && (*r->key || !step_dialect(s)->verifies_leader);
    if (!stale && (r->via_leader || !leads || !n->book.exchanges || may_use_lease))
        return true;

    const struct raft_members *members = members_at(&n->book, n->last);
    bool majority = members && replies_confirm(s, &c->replies, members, r->asked.at.order);
    if (leads && majority && leader_committed_own(s))
        return true;

    struct miscount wrong = {0};
    if (leads && members && !majority)
        wrong = replies_miscount(s, &c->replies, members, r->asked.at.order);
    if (is_stated && wrong.reply) {
        miscount_report(s, &wrong, &r->asked, stale);
        return false;
    }
    if (is_stated && !stale) /* A reply that arrived just before the read may have been handled after it. */
        return true;

    struct raft_break *b = break_add(s, RAFT_T21, RAFT_SPOILS_READ, n->leading, 0, "");
    struct sentence read = {0};
    if (*r->key)
        sentence_say(&read, "a read of \"{}\"", say_text(r->key));
    else
        sentence_say(&read, "a read");
    if (!leads && r->read_index)
        break_text(b, "follower", "{} answered a read of \"{}\" before it had applied its read index {}",
                   say_subject(n->name), say_text(r->key), say_index(r->read_index));
    else if (!leads)
        break_text(b, "follower", "{} answered {} without being leader", say_subject(n->name), say_sentence(&read));
    else if (!majority)
        break_text(b, "unconfirmed",
                   "{}, leader of term {}, answered {} without having heard from a majority since it was asked",
                   say_subject(n->name), say_term(n->leading), say_sentence(&read));
    else
        break_text(b, "own-term", "{}, leader of term {}, answered {} before an entry of its term was committed",
                   say_subject(n->name), say_term(n->leading), say_sentence(&read));
    if (*r->key)
        break_reason(b, &r->asked.at, "is asked to read \"{}\"", say_text(r->key));
    else
        break_reason(b, &r->asked.at, "is asked for a read");
    miscount_reasons(s, &wrong, b);
    if (!stale && !members)
        break_likely(b, SIGHT_MEMBERS, "the members of the cluster were not seen, so the majority is not known");
    if (stale && r->read_index && r->read_index < missed->log_end)
        break_likely(b, SIGHT_CLIENTS,
                     "the index of the missed write is not known; the read index from {} may have been too low",
                     say_node(s->model->node[r->given_at.node].name));
    return false;
}

/* --- conflicts --- */

/* Results that name their index are checked in commit.c. An adapter that sets `via_leader` sees the Raft messages too,
 * so the commit would have been seen. */
static bool is_premature(struct step *s, const struct conflict_side *side)
{
    bool is_write = !side->request.read && side->result.outcome == CLIENT_DONE;
    if (!is_write || side->index || !side->request.via_leader || !s->node->book.exchanges)
        return false;
    if (s->cluster->committed > side->log_begin)
        return false;
    if (node_leads(s->node))
        return members_at(&s->node->book, s->node->last) && !leader_committed(s, side->log_begin + 1);
    return true;
}

static void premature_report(struct step *s, const struct conflict_side *side, const struct raft_witness *asked)
{
    struct raft_break *b = break_add(s, RAFT_T09, RAFT_SPOILS_READ, s->node->term, side->log_begin + 1, "");
    break_text(b, "acknowledged", "{} acknowledged a write of \"{}\" before any entry after index {} was committed",
               say_subject(s->node->name), say_text(side->request.key), say_index(side->log_begin));
    break_reason(b, asked, "is asked to write \"{}\"", say_text(side->request.key));
    if (!node_leads(s->node))
        break_likely(b, SIGHT_COMMITS,
                     "it did not lead, and the leader may have committed more than the recording shows");
}

static void side_capture(struct step *s, struct conflict_side *side)
{
    const struct raft_message *m = s->fact->message;
    if (side->call == s->model->facts) {
        side->request = m->client;
        side->at = step_witness(s, RAFT_HOW_ASKED, true);
        side->term = node_leads(s->node) ? s->node->leading : 0;
        side->log_begin = side->term ? s->node->last : s->cluster->committed;
    }
    if (side->answer == s->model->facts) {
        const struct raft_witness asked = side->at;
        side->result = m->client;
        side->index = m->match;
        side->log_end = s->node->last > s->cluster->committed ? s->node->last : s->cluster->committed;
        side->at = step_witness(s, side->request.kind == CLIENT_GET ? RAFT_HOW_READ : RAFT_HOW_ANSWERED, true);
        side->is_premature = is_premature(s, side);
        if (side->is_premature)
            premature_report(s, side, &asked);
    }
}

static bool has_finding(const struct raft_model *m, size_t cluster, enum raft_property property, uint64_t up_to)
{
    for (size_t i = 0; i < m->findings; i++) {
        const struct raft_finding *f = &m->finding[i];
        if (f->cluster == cluster && f->property == property && f->index <= up_to)
            return true;
    }
    return false;
}

/* The first index that the write can have was committed with an entry of a later term. */
static bool is_superseded(struct step *s, const struct conflict_side *write)
{
    const struct raft_variant *v = write->term ? raft_cluster_entries(s->cluster, write->log_begin + 1) : NULL;
    while (v && (v->committed.how == RAFT_HOW_NONE || v->term <= write->term))
        v = v->next;
    return v != NULL;
}

/* No way of reading finds a write after the committed logs have diverged at or before it. A node that is a cluster by
 * itself has nobody to ask: it has lost the write if it lacks it after a restart. */
static bool is_write_gone(struct step *s, const struct client_conflict *conflict)
{
    uint64_t up_to = conflict->index ? conflict->index : UINT64_MAX;
    if (has_finding(s->model, s->node->cluster, RAFT_STATE_MACHINE_SAFETY, up_to) ||
        has_finding(s->model, s->node->cluster, RAFT_LEADER_COMPLETENESS, up_to))
        return true;

    if (conflict->first.is_premature && is_superseded(s, &conflict->first))
        return true;

    const struct raft_witness *first = &conflict->first.at;
    bool has_restarted = first->node == conflict->second.at.node && first->process != conflict->second.at.process;
    return has_restarted && node_is_alone(s->node);
}

/* The read found the write, with another value or, in databases that differ, under another revision. */
static bool sees_same_write(const struct step *s, const struct conflict_side *first, const struct conflict_side *read)
{
    uint64_t revision = first->request.read ? first->result.modified : first->result.revision;
    uint64_t value = first->request.read ? first->result.value : first->request.value;
    if (revision && read->result.modified == revision)
        return true;
    return read->result.value == value && has_finding(s->model, s->node->cluster, RAFT_STATE_DETERMINISM, UINT64_MAX);
}

static enum conflict_kind conflict_classify(struct step *s, const struct client_conflict *conflict)
{
    const struct conflict_side *first = &conflict->first;
    const struct conflict_side *second = &conflict->second;
    bool is_in_sequence = first->answer && first->answer < second->call;
    bool is_acknowledged_write = !first->request.read && first->result.outcome == CLIENT_DONE;
    if (is_in_sequence && is_acknowledged_write && is_write_gone(s, conflict))
        return CONFLICT_LOST_WRITE;
    return is_in_sequence && second->request.read && !sees_same_write(s, first, second) ? CONFLICT_STALE_READ : CONFLICT_OTHER;
}

/* Returns the conflict that this fact completes, or NULL. */
static struct client_conflict *conflicts_see(struct step *s)
{
    struct client_conflict *completed = NULL;
    for (size_t i = 0; i < s->model->conflicts; i++) {
        struct client_conflict *conflict = &s->model->conflict[i];
        side_capture(s, &conflict->first);
        side_capture(s, &conflict->second);

        uint64_t first_end = conflict->first.answer ? conflict->first.answer : conflict->first.call;
        uint64_t end = first_end > conflict->second.answer ? first_end : conflict->second.answer;
        bool has_both = conflict->first.at.how != RAFT_HOW_NONE && conflict->second.at.how != RAFT_HOW_NONE;
        if (end == s->model->facts && has_both)
            completed = conflict;
    }
    if (completed)
        completed->kind = conflict_classify(s, completed);
    return completed;
}

static void conflict_report(struct step *s, const struct client_conflict *conflict)
{
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_CONFLICT,
                                                          .cluster = s->node->cluster,
                                                          .witness = step_witness(s, RAFT_HOW_ANSWERED, true),
                                                          .conflict = conflict});
}

/* The node had committed the write that its read missed. Either it did not wait until the write was applied (T21), or
 * its state machine dropped the write (T23). Both are noted, and stale_causes_settle keeps the one that fits. */
static void note_unapplied(struct step *s, struct clients *c, const struct read *r, const struct client_conflict *conflict)
{
    const struct machine *machine = each_of(s, &c->machine, sizeof *machine);
    uint64_t committed = conflict->first.log_end;
    if (!r->via_leader || !machine->revision || !committed || s->node->commit < committed)
        return;

    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_READ, s->node->term, committed, "");
    break_text(b, "unapplied", "{} did not apply a write of \"{}\" that it had committed: its commit index is {}",
               say_subject(s->node->name), say_text(r->key), say_index(s->node->commit));
    break_reason(b, &r->asked.at, "is asked to read \"{}\"", say_text(r->key));
    break_likely(b, SIGHT_APPLIES,
                 "its database never reached that write, but the run may have ended too early; then the read did "
                 "not wait for the state machine");
}

static bool is_unapplied(const struct raft_break *b)
{
    return b->class == RAFT_T23 && b->spoils == RAFT_SPOILS_READ;
}

/* Whether the database of the node went on to reach the write that its read at `b` had missed. */
static bool has_caught_up(const struct raft_model *m, const struct clients *c, const struct raft_break *b)
{
    const struct machine *machine = each_at(&c->machine, b->at.node);
    for (size_t i = 0; i < m->conflicts && machine; i++) {
        const struct client_operation *shown = &m->conflict[i].first.result;
        if (m->conflict[i].second.answer == b->at.order)
            return machine->revision >= (shown->modified ? shown->modified : shown->revision);
    }
    return false;
}

/* If states differ, that explains the reads, and neither break stays. */
static bool stale_cause_stays(const struct raft_model *m, const struct clients *c, const struct raft_break *b)
{
    bool has_rival = b->class == RAFT_T21 && b > m->rule_break && is_unapplied(b - 1) && b[-1].at.order == b->at.order;
    if (!has_rival && !is_unapplied(b))
        return true;
    if (has_finding(m, b->cluster, RAFT_STATE_DETERMINISM, UINT64_MAX))
        return false;
    return has_caught_up(m, c, b) == has_rival;
}

static void stale_causes_settle(struct raft_model *m, void *state)
{
    bool *stays = xcalloc(m->breaks + 1, sizeof *stays);
    for (size_t i = 0; i < m->breaks; i++)
        stays[i] = stale_cause_stays(m, state, &m->rule_break[i]);

    size_t kept = 0;
    for (size_t i = 0; i < m->breaks; i++) {
        if (stays[i])
            m->rule_break[kept++] = m->rule_break[i];
    }
    m->breaks = kept;
    free(stays);
}

/* The place of the read that this is the answer to; c->reads: none. */
static size_t read_find(const struct step *s, const struct clients *c, const struct raft_message *m)
{
    uint64_t request = hash(m->client.request);
    size_t i = 0;
    while (i < c->reads && (c->read[i].node != (uint16_t)(s->node - s->model->node) || c->read[i].request != request))
        i++;
    return i;
}

/* A write that is gone, or was acknowledged too early, proves nothing about the read. Revisions of databases that differ
 * cannot be compared. */
static bool is_reader_at_fault(struct step *s, const struct read *r, const struct client_conflict *conflict)
{
    if (conflict->kind != CONFLICT_STALE_READ || conflict->first.is_premature || is_write_gone(s, conflict))
        return false;
    return !r->via_leader || !has_finding(s->model, s->node->cluster, RAFT_STATE_DETERMINISM, UINT64_MAX);
}

/* False: the conflict was reported as something else. */
static bool read_close(struct step *s, struct clients *c, size_t place, const struct client_conflict *conflict)
{
    struct read r = c->read[place];
    memmove(&c->read[place], &c->read[place + 1], (--c->reads - place) * sizeof *c->read);
    if (!s->fact->message->success)
        return true;

    bool stale = conflict && is_reader_at_fault(s, &r, conflict);
    if (stale && check_read_index(s, &r, &conflict->first))
        return true;
    if (stale)
        note_unapplied(s, c, &r, conflict);
    bool confirmed = check_read(s, c, &r, stale ? &conflict->first : NULL);
    return !(stale && confirmed && read_shows_repetition(s, c, &conflict->first));
}

static void client(struct step *s, struct clients *c)
{
    const struct raft_message *m = s->fact->message;
    bool asks = m->type == RAFT_CLIENT_REQUEST;
    bool at_server = s->fact->kind == (asks ? RAFT_FACT_RECEIVED : RAFT_FACT_SENT);
    if (!at_server || !m->client.request[0])
        return;

    const struct client_conflict *conflict = conflicts_see(s);
    size_t read = asks ? c->reads : read_find(s, c, m); /* A mark of a result does not say what was asked. */
    if (asks && m->client.read)
        read_open(s, c, m);
    else if (asks)
        once_open(s, c, m);
    else if (read < c->reads)
        conflict = read_close(s, c, read, conflict) ? conflict : NULL;
    else if (!m->client.read)
        once_close(s, c, m);

    if (conflict)
        conflict_report(s, conflict);
}

/* --- the facts --- */

/* The state begins anew at the snapshot: one that was taken of it leaves it as it is. */
static void machine_snapshot(struct step *s, struct clients *c)
{
    struct machine *m = each_of(s, &c->machine, sizeof *m);
    if (m && s->fact->index > m->index)
        *m = (struct machine){s->fact->index, s->fact->entry.digest, m->revision};
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    bool message = f->kind == RAFT_FACT_SENT || f->kind == RAFT_FACT_RECEIVED;
    if (message && (f->message->type == RAFT_CLIENT_REQUEST || f->message->type == RAFT_CLIENT_RESULT))
        client(s, state);
    else if (message)
        replies_see(s, &((struct clients *)state)->replies);
    if (f->kind == RAFT_FACT_SENT && f->message->type == RAFT_OTHER && f->message->round)
        read_index_sent(s, state, f->message);
    if (f->kind == RAFT_FACT_SNAPSHOT && !f->again)
        machine_snapshot(s, state);
    if (f->kind == RAFT_FACT_APPLY)
        machine_applies(s, state);
}

static void fini(void *state)
{
    struct clients *c = state;
    free(c->once);
    free(c->command);
    free(c->read);
    replies_fini(&c->replies);
}

const struct raft_rules rules_clients = {
    .size = sizeof(struct clients), .each = sizeof(struct machine), .forgets = true, .before = before,
    .finish = stale_causes_settle, .fini = fini,
};
