/* Turns changes of a node's state into events. A mark, a file and a message may all show one change: the first counts.
 * The model's numbers never fall, so a term or an index that goes back is taken from its fact. */
#include "diff/gather.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "sources/probed.h"
#include "util/text.h"

#define HEX "0123456789abcdef"
#define RANGE_MOST 100000 /* A longer jump of an index skips entries that were not seen. */

/* ---- content ---- */

static bool has_uuid(const char *text)
{
    for (const char *dash = strchr(text, '-'); dash; dash = strchr(dash + 1, '-')) {
        if (dash - text >= 8 && strspn(dash - 8, HEX "ABCDEF-") > 18 && dash[5] == '-' && dash[10] == '-')
            return true;
    }
    return false;
}

/* Hashes a text without its ids and ports, or without any hexadecimal digit. */
static uint64_t hash_without_ids(const char *text, bool drops_all)
{
    uint64_t hash = 1;
    for (const char *at = text; *at;) {
        const size_t hex = strspn(at, HEX), digits = strspn(at, "0123456789");
        const bool is_member_id = hex >= 14 && hex <= 16 && digits < hex;
        const bool is_port = at > text && at[-1] == ':' && digits >= 4;
        const bool is_dropped = drops_all ? isxdigit((unsigned char)*at) : is_member_id || is_port;
        for (const char *end = at + MAX(hex, 1); at < end; at++)
            hash = is_dropped ? hash : (hash ^ (unsigned char)*at) * 0x100000001b3u;
    }
    return hash;
}

uint64_t gather_content(const char *protocol, const struct raft_entry *entry)
{
    if (entry->type == 'n')
        return 1;
    if (has_uuid(entry->text) || text_is(protocol, "ovsdb"))
        return hash_without_ids(entry->text, true);
    /* etcd puts a request id into each entry, and makes it from the clock. The text of the entry leaves it out. */
    if (text_is(protocol, "etcd") && *entry->text)
        return hash_without_ids(entry->text, false);
    const bool is_nodes_own_digest = text_is(protocol, "mark") && entry->type == '?' && !*entry->text;
    return is_nodes_own_digest ? 0 : entry->digest;
}

/* A file's digest is better than a mark's. A configuration is its members, since its bytes hold their addresses. */
static void content_set(const struct gather *at, struct diff_event *event, const struct raft_variant *v)
{
    const struct raft_members *known = members_at(&at->member->book, v->index);
    const bool is_known =
        known && known->index == v->index && (v->index > at->node->commit || !fact_is_probed(at->fact));
    const char *members = is_known ? known->text : at->fact->entry.members;
    const bool takes_second = v->second_digest && at->member->disk && text_is(v->protocol, "mark");
    const char *protocol = takes_second ? v->second_protocol : v->protocol;
    struct raft_entry entry = {.digest = takes_second ? v->second_digest : v->digest, .type = v->type};
    memcpy(entry.text, v->text, sizeof entry.text);
    event->content = gather_content(protocol ? protocol : at->fact->protocol, &entry);
    event->type = !v->type || (v->type == 'm' && !members) ? '?' : (uint8_t)v->type;
    gather_text(at, event, event->type == 'm' ? members : v->text);
    at->run->has_contents |= v->digest != 0;
}

/* ---- elections ---- */

static void term_see(const struct gather *at, uint64_t term)
{
    if (term == at->node->term)
        return;
    struct diff_event *event = gather_emit(at, DIFF_TERM, term, 0);
    event->flags = term < at->node->term ? DIFF_BACK : 0;
    event->is_inferred = at->fact->kind != RAFT_FACT_TERM;
    at->node->term = term;
}

static void election_see(const struct gather *at)
{
    static const enum diff_kind roles[] = {DIFF_FOLLOWER, DIFF_CANDIDATE, DIFF_LEADER};
    const struct step_state *s = &at->after;
    const bool is_new_term = s->term != at->before.term;
    if (at->fact->kind == RAFT_FACT_TERM)
        term_see(at, at->fact->term);
    else if (is_new_term)
        term_see(at, s->term);

    /* A candidate shows its next term before its vote, and looks like a follower in between. */
    const bool follows = s->role == RAFT_VIEW_IS_FOLLOWER;
    const bool shows_role = !follows || at->fact->kind == RAFT_FACT_ROLE;
    if (shows_role && gather_update(at, TOPIC_ROLE, 0, follows ? 0 : map_pair_key(s->term, s->role)))
        gather_emit(at, roles[s->role], s->term, 0);

    const uint16_t peer = gather_peer(at, is_new_term || !text_is(s->vote, at->before.vote) ? s->vote : "");
    if (peer != DIFF_NO_PEER && peer != at->node->member)
        gather_emit(at, DIFF_VOTE, s->term, 0)->peer = peer;
}

/* ---- the log ---- */

struct diff_event *gather_appended(const struct gather *at, uint64_t index)
{
    const struct diff_event *event = diff_run_entry(at->run, (size_t)(at->node - at->run->node), index);
    return event ? &at->run->event[event - at->run->event] : NULL;
}

bool gather_conflicts(const struct gather *at, const struct raft_entry *shown)
{
    const struct raft_slot *slot = raft_node_slot(at->member, shown->index);
    const struct diff_event *event = gather_appended(at, shown->index);
    if (!event || event->term != shown->term)
        return event != NULL;

    const uint32_t digest = gather_entry(at, shown->index)->digest;
    if (!digest || !shown->digest || event->type == 'm')
        return false;
    if (slot)
        return digest != (uint32_t)slot->variant->digest;
    return at->member->disk && event->content != gather_content(at->fact->protocol, shown); /* It was compacted. */
}

static bool is_unsent(const struct gather *at, const struct raft_variant *v)
{
    /* The only member of a cluster sends no messages, so it is not seen to lead. */
    const bool may_lead =
        at->after.role != RAFT_VIEW_IS_FOLLOWER || at->member->book.candidate.term == MAX(at->after.term, v->term);
    const bool is_follower = !may_lead && at->run->outside > 1;
    const bool is_bootstrap = v->index == 1 || (v->type == 'm' && v->term == 1);
    /* Probes and marks may show a log without the messages that filled it. */
    const bool has_messages = at->run->messages && !at->node->has_loose_messages && !at->fact->message;
    return is_follower && !is_bootstrap && has_messages && v->index > at->node->life.offered;
}

static void entry_see(const struct gather *at, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(at->member, index);
    if (!slot)
        return;

    const struct raft_variant *v = slot->variant;
    struct diff_event *event = gather_appended(at, index);
    if (!event || gather_conflicts(at, &(struct raft_entry){index, v->term, .digest = v->digest})) {
        const unsigned flags = (event ? DIFF_BACK : 0) | (is_unsent(at, v) ? DIFF_BEYOND : 0);
        at->node->last = event ? index : MAX(index, at->node->last);
        event = gather_emit(at, DIFF_APPEND, v->term, index);
        event->flags = (uint8_t)flags;
        event->is_inferred = at->fact->message != NULL;
        event->is_unseen = !raft_witness_seen(&slot->witness);
        *gather_entry(at, index) = (struct diff_entry){(uint32_t)at->run->events, (uint32_t)v->digest};
    }
    if (event->type != 'm')
        content_set(at, event, v);
}

static void truncate_see(const struct gather *at, uint64_t last, uint8_t flags)
{
    struct diff_node *n = at->node;
    const bool was_marked = at->fact->written && n->life.cut == last + 1;
    if (last >= n->last)
        return;
    n->life.cut = text_is(at->fact->protocol, "mark") ? last + 1 : 0;
    if (was_marked)
        return;

    struct diff_event *event = gather_emit(at, DIFF_TRUNCATE, 0, last);
    event->last = n->last;
    event->flags = flags;
    event->is_inferred = event->is_unseen = at->fact->message != NULL;
    n->last = last;
}

/* Another file is the log now. It may hold less, and without the snapshot before it nothing is left. */
static void rewrite_see(const struct gather *at)
{
    const struct raft_fact *f = at->fact;
    if (f->index > at->node->synced_snapshot)
        gather_emit(at, DIFF_TRUNCATE, 0, f->index)->flags = DIFF_AHEAD;
    if (f->index || f->entry.index)
        truncate_see(at, MAX(f->index, f->entry.index), DIFF_BEYOND);
}

static void snapshot_see(const struct gather *at, uint64_t index, uint64_t term)
{
    struct diff_node *n = at->node;
    if (index <= n->base)
        return;
    const struct diff_event *held = diff_run_entry(at->run, (size_t)(n - at->run->node), index);
    const bool lacks_entry = held ? term && held->term != term : index > n->last;
    struct diff_event *event = gather_emit(at, DIFF_SNAPSHOT, term, index);
    event->content = at->fact->entry.digest;
    event->is_received = lacks_entry && index > n->commit;
    n->base = index;
    const bool drops_log = at->after.last < at->before.last && !at->member->disk; /* A file shows that itself. */
    n->last = MAX(drops_log ? at->after.last : n->last, index);
    n->commit = MAX(n->commit, index);
    n->applied = MAX(n->applied, index);
}

static void configuration_see(const struct gather *at)
{
    const struct raft_fact *f = at->fact;
    struct diff_node *n = at->node;
    struct diff_event *event = at->run->events ? &at->run->event[at->run->events - 1] : NULL;
    const bool is_same_write = event && f->written && event->process == f->process && event->sequence == f->sequence;
    const bool lacks_entry = f->index < n->members || (f->index > n->members && f->index <= n->base);
    if (is_same_write && event->kind == DIFF_SNAPSHOT) {
        gather_text(at, event, f->text);
        return;
    }
    if (lacks_entry && !text_is(f->protocol, "mark"))
        return;

    n->members = f->index;
    event = lacks_entry ? gather_emit(at, DIFF_MEMBERS, 0, f->index) : gather_appended(at, f->index);
    if (!event || !f->text)
        return;
    /* Probes see a configuration when the node adopts it. If it does that as it applies, the index is a later one. */
    const struct raft_slot *slot = raft_node_slot(at->member, f->index);
    const bool is_new_entry = slot && slot->variant->type == 'm' && f->index > n->commit;
    if (fact_is_probed(f) && !is_new_entry) {
        event = gather_emit(at, DIFF_MEMBERS, 0, f->index);
        event->is_inferred = true;
    }
    event->type = 'm';
    gather_text(at, event, f->text);
    if (!event->again && event->process == f->process)
        event->again = (uint32_t)(f->sequence - event->sequence);
}

/* ---- commits and applies ---- */

static uint64_t entry_term(const struct gather *at, uint64_t index)
{
    const struct diff_event *entry = gather_appended(at, index);
    return entry ? entry->term : 0;
}

/* Each term gets an event, because index and term say which entries were committed. */
static void commit_see(const struct gather *at, uint64_t index)
{
    struct diff_node *n = at->node;
    const bool is_reported = at->fact->kind == RAFT_FACT_COMMIT;
    const bool goes_back = is_reported && index < n->commit && !at->fact->written && !at->fact->durable;
    while (goes_back ? n->commit != index : n->commit < index) {
        const uint64_t first = goes_back ? index : n->commit + 1;
        struct diff_event *event = gather_emit(at, DIFF_COMMIT, entry_term(at, first), first);
        n->commit = index - first > RANGE_MOST ? index : first;
        while (n->commit < index && entry_term(at, n->commit + 1) == event->term)
            n->commit++;
        event->last = n->commit;
        event->flags = goes_back ? DIFF_BACK : 0;
        event->is_inferred = !is_reported && at->after.role != RAFT_VIEW_IS_LEADER;
    }
}

/* A fact without a term reports how far the node is. When it does that differs by chance. */
static void apply_see(const struct gather *at)
{
    const struct raft_fact *f = at->fact;
    if (at->after.commit > at->before.commit && !at->run->reports_commits) /* No later message shows it as new. */
        commit_see(at, at->after.commit);
    const bool shows_state = !f->term && f->entry.digest;
    if (shows_state && gather_update(at, TOPIC_STATE, 0, map_pair_key(f->index, f->entry.digest))) {
        struct diff_event *state = gather_emit(at, DIFF_APPLY, 0, f->index);
        state->last = f->index;
        state->content = f->entry.digest;
        state->type = DIFF_STATE;
    }
    if (!f->term && f->index <= at->node->applied)
        return;

    struct diff_event *event = gather_emit(at, DIFF_APPLY, f->term, f->term ? f->index : at->node->applied + 1);
    event->content = f->term ? f->entry.digest : 0;
    event->flags = f->index <= at->node->applied ? DIFF_BACK : 0;
    event->last = at->node->applied = f->index;
}

/* ---- files ---- */

static void sync_see(struct diff_node *n, const struct raft_fact *f)
{
    if (f->kind == RAFT_FACT_TERM)
        n->synced_term = f->term;
    else if (f->kind == RAFT_FACT_VOTE)
        n->synced_vote = f->term;
    else if (f->kind == RAFT_FACT_SNAPSHOT)
        n->synced_snapshot = MAX(n->synced_snapshot, f->index);
}

static void load_see(const struct gather *at)
{
    const struct raft_fact *f = at->fact;
    struct diff_life *life = &at->node->life;
    const uint64_t content = f->entry.type == 'm' ? 0 : gather_content(f->protocol, &f->entry);
    life->has_loaded = true;
    if (f->kind == RAFT_FACT_SNAPSHOT) {
        gather_emit(at, DIFF_RECOVERED, f->term, f->index)->type = DIFF_STATE;
        life->loaded_last = MAX(life->loaded_last, f->index);
    }
    if (f->kind == RAFT_FACT_APPEND)
        life->loaded_hash += map_pair_key(map_pair_key(f->index, f->term), content);
    if (f->kind == RAFT_FACT_APPEND || f->kind == RAFT_FACT_TRUNCATE)
        life->loaded_last = f->index;
}

static void recovery_emit(const struct gather *at)
{
    struct diff_node *n = at->node;
    const uint64_t last = n->life.loaded_last;
    struct diff_event *event = gather_emit(at, DIFF_RECOVERED, at->before.term, last);
    event->peer = gather_peer(at, at->before.vote);
    event->content = n->life.loaded_hash;
    n->term = at->before.term;
    n->last = last ? last : n->last;
}

/* ---- a fact ---- */

/* Only messages show this node's log. */
static void log_infer(const struct gather *at)
{
    const struct raft_slot *base = raft_node_slot(at->member, at->after.snapshot);
    if (base && at->after.snapshot != at->before.snapshot)
        snapshot_see(at, at->after.snapshot, base->variant->term);
    if (at->member->answers.denied_at == at->run->facts) /* Nothing was deleted: the inference was wrong. */
        at->node->last = MIN(at->node->last, at->member->last);
    else if (at->after.last < at->before.last)
        truncate_see(at, at->after.last, 0);
    for (uint64_t index = MAX(at->before.last, at->member->base); index < at->after.last;)
        entry_see(at, ++index);
}

static void message_see(const struct gather *at)
{
    const struct raft_message *m = at->fact->message;
    const bool leads = at->after.role == RAFT_VIEW_IS_LEADER;
    const bool shows_log = at->run->model->node[at->node - at->run->node].own_log;
    const bool sends_entries = leads && at->fact->kind == RAFT_FACT_SENT && m->type == RAFT_APPEND_ENTRIES;
    /* A message may show the content of an entry that was only marked. */
    for (size_t i = 0; sends_entries && i < m->entries; i++) {
        if (!shows_log || (gather_appended(at, m->entry[i].index) && !gather_conflicts(at, &m->entry[i])))
            entry_see(at, m->entry[i].index);
    }
    if (!shows_log)
        log_infer(at);
    if (at->after.commit > at->before.commit && (leads || !at->run->reports_commits))
        commit_see(at, at->after.commit);
    gather_message(at);
}

static void change_see(const struct gather *at)
{
    const struct raft_fact *f = at->fact;
    election_see(at);
    switch (f->kind) {
    case RAFT_FACT_SENT:
    case RAFT_FACT_RECEIVED: message_see(at); break;
    case RAFT_FACT_APPEND: entry_see(at, f->entry.index); break;
    case RAFT_FACT_TRUNCATE: truncate_see(at, f->index, 0); break;
    case RAFT_FACT_MISSING: at->node->last = MIN(at->node->last, at->after.last); break;
    case RAFT_FACT_REWRITTEN: rewrite_see(at); break;
    case RAFT_FACT_SNAPSHOT: snapshot_see(at, f->index, f->term); break;
    case RAFT_FACT_CONFIGURATION: configuration_see(at); break;
    case RAFT_FACT_COMMIT: commit_see(at, f->index); break;
    case RAFT_FACT_APPLY: apply_see(at); break;
    case RAFT_FACT_WRITE_FAILED: gather_text(at, gather_emit(at, DIFF_WRITE_FAILED, 0, 0), f->text); break;
    default: break;
    }
}

void gather_fact(const struct gather *at)
{
    const struct raft_fact *f = at->fact;
    struct diff_life *life = &at->node->life;
    /* Marks may come between the reads at a start. Later, a node reads its files only to send them. */
    const bool acts = !f->loaded && (f->message || f->written || f->kind == RAFT_FACT_ROLE);
    const bool recovers = f->loaded && !life->has_acted;
    if (acts && life->has_loaded && !life->has_acted)
        recovery_emit(at);
    life->has_acted |= acts;
    at->node->raft |= f->kind < RAFT_FACT_NODE || f->kind == RAFT_FACT_WRITE_FAILED;

    if (f->durable || recovers)
        sync_see(at->node, f);
    if (recovers)
        load_see(at);
    else if (!f->again && !f->loaded)
        change_see(at);
}
