/* The statements of a probe file that report facts. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "probe/binding.h"
#include "probe/draft.h"
#include "probe/founders.h"
#include "probe/log_end.h"
#include "probe/origins.h"
#include "probe/statements.h"
#include "protocol/adapter.h"
#include "protocol/client.h"
#include "sources/facts.h"
#include "sources/probed.h"
#include "sources/sources.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"
#include "values/rust_value.h"

#define PEERS_MOST 256
#define UUID_LENGTH 36
#define UUID_SHOWN 8
#define UNKNOWN_CONTENT                                                                                                \
    "the content of entries: the debug information does not describe its type; name the type with `as`, or build "     \
    "with clang's -fstandalone-debug"

bool action_number(struct action *a, const struct expr *x, uint64_t *out)
{
    *out = 0;
    return !x || expr_number(x, a->hit->reader, &a->scope, out);
}

bool action_index(struct action *a, const struct expr *x, uint64_t *out)
{
    const bool is_read = action_number(a, x, out);
    *out = *out > INT64_MAX ? 0 : *out;
    return is_read;
}

/* A dry run executes the statement once, whatever its list and its condition say. */
static bool once(struct action *a, const struct statement *s, statement_fn fn, void *context)
{
    bool holds = true;
    if (s->condition && !expr_truth(s->condition, a->hit->reader, &a->scope, &holds))
        return false;
    return (!holds && a->hit->reader->read) || fn(a, s, context);
}

static bool loop(struct action *a, const struct statement *s, statement_fn fn, void *context)
{
    struct reader *r = a->hit->reader;
    struct value list;
    struct value_pair *pair = NULL;
    size_t count = 1;
    if (!expr_eval(s->list, r, &a->scope, &list) || !value_settle(r, list, &list))
        return false;
    if (list.type == &type_int) /* nil */
        return true;
    const bool is_map = list.type && list.type->kind == TYPE_MAP;
    if (r->read && (is_map ? !value_map_read(r, list, &pair, &count) : !value_length(r, list, &count)))
        return false;

    const size_t outer = a->locals;
    for (size_t i = 0; i < count && i < LIST_MOST; i++) {
        struct value_pair p = {value_number(r, &type_int, i), {0}};
        if (is_map)
            p = pair ? pair[i] : (struct value_pair){value_at(list.type->key, 0), value_at(list.type->element, 0)};
        else if (!value_element(r, list, (int64_t)i, &p.element))
            return false;
        action_local(a, s->key, p.key);
        action_local(a, s->element, p.element);
        const bool is_done = once(a, s, fn, context);
        a->locals = outer;
        if (!is_done)
            return false;
    }
    return true;
}

bool statement_each(struct action *a, const struct statement *s, statement_fn fn, void *context)
{
    if (a->disabled & probe_word_check(s->word))
        return true;
    const struct statement *outer = a->statement;
    a->statement = s;
    const bool is_done = s->list ? loop(a, s, fn, context) : once(a, s, fn, context);
    a->statement = outer;
    if (!is_done && !a->failed)
        a->failed = s;
    return is_done;
}

bool node_each(struct action *a, enum probe_word word, statement_fn fn, void *context)
{
    for (const struct statement *s = block_find(&a->file->node, word); s; s = s->next_alike) {
        if (!statement_each(a, s, fn, context))
            return false;
    }
    return true;
}

/* `is_known` is cleared if the text says nothing about the value. */
static bool text_read(struct reader *r, struct value v, const char **text, size_t *length, bool *is_known)
{
    struct buffer printed = {0};
    struct value held;
    v = rust_name_of(r, v);
    if (v.type && v.type->kind == TYPE_INTERFACE && value_deref(r, v, &held))
        v = held;
    v = value_uuid_as_text(r, v);
    if (!value_is_text(v) && !value_followed(r, v, &v))
        return false;
    if (value_is_text(v))
        return value_bytes(r, v, text, length);
    if (v.type) /* Another unit may have its fields. */
        type_defined(v.type);
    uint64_t wrapped;
    bool is_signed;
    if (v.type && !strncmp(v.type->name, "atomic.", 7) && value_integer(r, v, &wrapped, &is_signed))
        v = value_number(r, &type_int, wrapped);
    *is_known = value_text(r, v, LIST_MOST, &printed);
    *length = printed.length;
    char *copy = reader_allocate(r, *length);
    if (*length)
        memcpy(copy, printed.data, *length);
    *text = copy;
    free(printed.data);
    return true;
}

static bool content_read(struct action *a, const struct expr *x, const char **text, size_t *length)
{
    struct value v;
    return expr_eval(x, a->hit->reader, &a->scope, &v) && text_read(a->hit->reader, v, text, length, &(bool){true});
}

bool action_token(struct action *a, const struct expr *x, uint64_t *token, bool *is_text)
{
    struct reader *r = a->hit->reader;
    struct value v;
    const char *text;
    size_t length;
    if (!expr_eval(x, r, &a->scope, &v))
        return false;
    *is_text = value_is_text(v);
    if (!*is_text)
        return value_identity(r, v, token);
    if (!value_bytes(r, v, &text, &length))
        return false;
    *token = length ? map_key(text, length) : 0;
    return true;
}

void probe_id_name(const char *text, size_t length, char out[RAFT_NODE_NAME])
{
    const uint64_t large = length && !text[strspn(text, "0123456789")] ? strtoull(text, NULL, 10) : 0;
    if (large > UINT32_MAX && large < UINT64_MAX) { /* a hash, which etcd and its adapter write in hex */
        snprintf(out, RAFT_NODE_NAME, "%" PRIx64, large);
        return;
    }
    const bool is_uuid = length == UUID_LENGTH && text[UUID_SHOWN] == '-' && text[13] == '-';
    *out = 0;
    if (length)
        address_name(out, (const uint8_t *)text, is_uuid ? UUID_SHOWN : length);
    for (char *at = out; (at = strpbrk(at, " *|")) != NULL;) /* They separate members. */
        *at = '_';
}

static bool name_make(struct reader *r, struct value v, char out[RAFT_NODE_NAME])
{
    const char *text;
    size_t length;
    if (!text_read(r, v, &text, &length, &(bool){true}))
        return false;
    probe_id_name(text, length, out);
    return true;
}

/* Each sample names the same few ids and roles. */
bool action_name(struct action *a, const struct expr *x, char out[RAFT_NODE_NAME])
{
    struct reader *r = a->hit->reader;
    struct value v;
    uint64_t number;
    if (!expr_eval(x, r, &a->scope, &v))
        return false;
    const bool may_keep = r->read && !r->is_uncached && value_is_plain(v);
    if (!may_keep || !value_integer(r, v, &number, &(bool){false}))
        return name_make(r, v, out);

    struct number_name *known = &a->nodes->now->number_name[(number + 7 * v.type->serial) % NUMBER_NAMES];
    if (known->type != v.type || known->number != number) {
        if (!name_make(r, v, known->name))
            return false;
        known->type = v.type;
        known->number = number;
    }
    memcpy(out, known->name, RAFT_NODE_NAME);
    return true;
}

/* ---- facts ---- */

static void encode(struct action *a, struct raft_fact f)
{
    struct nodes *n = a->nodes;
    const size_t at = n->encoded.length;
    f.thread = a->hit->thread;
    facts_encode(&f, &n->encoded);
    *ARRAY_ADD(n->fact, n->facts) = (struct probed_fact){a->life, a->hit->event, at, .length = n->encoded.length - at};
    if (n->origins)
        origins_fact_add(n->origins, a, &f);
}

static unsigned node_flags(const struct action *a)
{
    const struct statement *snapshot = block_find(&a->file->node, WORD_snapshot);
    const bool reads_snapshots = snapshot && snapshot->value[1] && block_find(&a->file->node, WORD_log);
    return a->file->dialect | (reads_snapshots && !a->file->is_guessed ? PROBED_READS_SNAPSHOTS : 0);
}

void action_fact(struct action *a, struct raft_fact f)
{
    struct life *l = a->life;
    if (!a->hit->reader->read)
        return;
    /* Without the commit index before them, the applies of one commit would look like several commits. */
    if (a->mode == PROBE_APPLIES && f.kind != RAFT_FACT_COMMIT && !sources_adapter_lacks(&f, l->applied))
        return;
    if (a->is_at_call)
        draft_see(l, &f);
    f.is_sampled = a->is_at_call;
    if (f.kind == RAFT_FACT_APPEND && f.entry.type == 'm')
        l->configuration = f.entry.index;
    if (f.kind == RAFT_FACT_TRUNCATE && f.index < l->configuration)
        l->configuration = MIN(f.index, l->commit);
    if (!l->is_announced && a->mode == PROBE_ALL) {
        l->born = a->nodes->facts;
        encode(a, (struct raft_fact){.kind = RAFT_FACT_START, .text = ""});
        encode(a, (struct raft_fact){.kind = RAFT_FACT_NODE, .index = node_flags(a)});
    }
    const bool is_campaign = f.kind == RAFT_FACT_TERM || (f.kind == RAFT_FACT_VOTE && text_is(f.peer, l->id)) ||
                             (f.kind == RAFT_FACT_ROLE && (f.role == CANDIDATE || f.index == PROBED_ROLE_POLLS));
    if (!is_campaign || !l->is_announced) {
        l->campaign = 0;
        l->last = a->nodes->facts;
    } else if (!l->campaign) {
        l->campaign = a->nodes->facts;
    }
    if (!l->first_use && (l->term || f.kind == RAFT_FACT_APPEND))
        l->first_use = a->nodes->facts + 1;
    l->is_announced = true;
    encode(a, f);
}

/* A shutdown is no sign of life: a test may stop an old cluster after it has started the next one. */
void action_stop(struct action *a)
{
    struct life *l = a->life;
    l->stopped = l->stopped ?: a->nodes->facts + 1;
    if (l->is_announced && !l->is_stopped && a->mode == PROBE_ALL && a->hit->reader->read)
        encode(a, (struct raft_fact){.kind = RAFT_FACT_STOP});
    l->is_stopped = true;
}

static bool has_later_life(const struct action *a)
{
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.end; i-- > kin.first && a->nodes->life[i] != a->life;) {
        if (life_is_beside(a->life, a->nodes->life[i], a->life->id))
            return true;
    }
    return false;
}

void action_delete(struct action *a)
{
    struct life *l = a->life;
    if (!a->hit->reader->read || l->is_deleted)
        return;
    if (l->is_announced && a->mode == PROBE_ALL && !has_later_life(a))
        encode(a, (struct raft_fact){.kind = RAFT_FACT_STOP, .index = PROBED_DELETED});
    l->is_stopped = l->is_gone = l->is_deleted = true;
}

void life_peer_add(struct life *l, const char *id)
{
    for (size_t i = 0; i < l->peers; i++) {
        if (text_is(l->peer[i], id))
            return;
    }
    if (l->peers < PEERS_MOST)
        text_copy(id, *ARRAY_ADD(l->peer, l->peers), RAFT_NODE_NAME);
}

static struct raft_fact vote_fact(const char *candidate, uint64_t term)
{
    struct raft_fact f = {.kind = RAFT_FACT_VOTE, .term = term};
    text_copy(candidate, f.peer, sizeof f.peer);
    return f;
}

void action_vote(struct action *a, const char *candidate, uint64_t term)
{
    struct life *l = a->life;
    if (!term || !*candidate || (term == l->vote_term && text_is(l->vote, candidate)))
        return;
    text_copy(candidate, l->vote, sizeof l->vote);
    l->vote_term = term;
    l->stood = text_is(candidate, l->id) ? term : l->stood;
    l->first_vote = l->first_vote ? l->first_vote : a->nodes->facts + 1;
    if (a->is_at_call)
        founder_vote_see(a, candidate);
    action_fact(a, vote_fact(candidate, term));
}

void action_vote_clear(struct action *a, uint64_t term)
{
    struct life *l = a->life;
    if (!*l->vote || term != l->vote_term)
        return;
    *l->vote = 0;
    action_fact(a, vote_fact("", term));
}

static bool grant_report(struct action *a, const struct statement *s)
{
    char candidate[RAFT_NODE_NAME];
    uint64_t term;
    bool is_granted;
    if (!action_name(a, s->value[0], candidate) || !action_index(a, s->value[1], &term) ||
        !expr_truth(s->value[2], a->hit->reader, &a->scope, &is_granted))
        return false;
    if (!a->hit->reader->read || text_is(candidate, a->life->id))
        return true;

    struct life *l = a->life;
    a->nodes->has_vote_replies = true;
    if (is_granted && term < l->vote_term) /* The handler returns late. The next sample compares with the later vote. */
        action_fact(a, vote_fact(candidate, term));
    else if (is_granted)
        action_vote(a, candidate, term);
    return true;
}

static void log_fact_add(void *action, const struct raft_fact *f)
{
    action_fact(action, *f);
}

void action_truncate(struct action *a, uint64_t last)
{
    sample_log_truncate(&a->life->log, last, (struct fact_sink){log_fact_add, a});
}

void action_snapshot(struct action *a, uint64_t index, uint64_t term)
{
    sample_log_snapshot(&a->life->log, index, term, (struct fact_sink){log_fact_add, a});
}

/* A struct in an interface arrives as a map if it was sent as JSON, and would differ from the leader's. */
static bool is_decoded_json(struct reader *r, struct value v)
{
    if (!v.type || v.type->kind != TYPE_INTERFACE)
        return false;
    return value_deref(r, v, &v) && v.type && text_is(v.type->name, "map[string]interface {}");
}

bool action_content_read(struct action *a, const struct expr *x, bool is_membership, struct raft_entry *e)
{
    const char *text;
    size_t length;
    struct value v;
    if (!x) /* A witness keeps only the index and the term. */
        return true;
    if (!expr_eval(x, a->hit->reader, &a->scope, &v))
        return false;
    if (is_decoded_json(a->hit->reader, v))
        return true;
    bool is_known = true;
    if (!text_read(a->hit->reader, v, &text, &length, &is_known))
        return false;
    if (!is_known && !is_membership) { /* The same text for all commands would make them seem compared. */
        nodes_note(a->nodes, UNKNOWN_CONTENT);
        return true;
    }
    const char type = length ? 'c' : 'n';
    /* The probes of a Go process may run in the resident engine, which has no decoders. */
    (a->hit->program->go ? entry_content_undecoded : entry_content)(e, is_membership ? 'm' : type, text, length);
    if (*e->end && secret_may_be_in(text, length))
        *e->end = '\0';
    const char *sought = a->nodes->run->sought;
    if (sought && length && !strstr(e->text, sought) && memmem(text, length, sought, strlen(sought)))
        snprintf(e->text, sizeof e->text, "...%s", sought);
    if (is_membership || !length)
        text_copy(is_membership ? "configuration" : "no-op", e->text, sizeof e->text);
    if (is_membership && e->term == 1) /* Each server makes the first configuration by itself. */
        e->digest = 0;
    return true;
}

static bool entry_fill(struct action *a, const struct statement *s, void *context)
{
    struct raft_entry *e = context;
    uint64_t is_membership;
    *e = (struct raft_entry){.type = '?'};
    if (!action_index(a, s->value[0], &e->index) || !action_index(a, s->value[1], &e->term))
        return false;
    if (a->nodes->origins)
        origins_entry_add(a->nodes->origins, a, e);
    return action_number(a, s->value[3], &is_membership) && action_content_read(a, s->value[2], is_membership, e);
}

static uint64_t handed_key(const struct life *l, uint64_t index)
{
    return map_pair_key((uintptr_t)l, index);
}

/* This reports no fact, because only a sample knows the order of the node's changes. */
static bool handed_keep(struct action *a, const struct statement *s)
{
    struct map *handed = &a->nodes->now->handed;
    struct raft_entry e;
    if (!entry_fill(a, s, &e))
        return false;
    free(map_remove(handed, handed_key(a->life, e.index)));
    if (a->hit->reader->read)
        map_put(handed, handed_key(a->life, e.index), xmemdup(&e, sizeof e));
    return true;
}

static bool entry_evaluate(struct action *a, struct value element, uint64_t index, struct raft_entry *e)
{
    const size_t outer = a->locals;
    *e = (struct raft_entry){0};
    action_local(a, a->file->entry_element, element);
    action_local(a, a->file->entry_index, value_number(a->hit->reader, &type_int, index));
    const bool is_read = node_each(a, WORD_entry, entry_fill, e);
    a->locals = outer;
    return is_read;
}

bool action_entry_read(struct action *a, struct value element, uint64_t index, struct raft_entry *e)
{
    const bool is_read = entry_memo_read(a, entry_evaluate, element, index, e);
    const struct raft_entry *handed = map_get(&a->nodes->now->handed, handed_key(a->life, e->index));
    if (handed) {
        const uint64_t term = e->term ?: handed->term; /* The node votes and matches by the term that it keeps. */
        *e = *handed;
        e->term = term;
    }
    return is_read;
}

void action_append(struct action *a, const struct raft_entry *e)
{
    sample_log_append(&a->life->log, e, (struct fact_sink){log_fact_add, a});
}

void action_holds(struct action *a, uint64_t index, uint64_t term)
{
    action_append(a, &(struct raft_entry){index, term, .type = '?'});
}

static bool load_keep(struct action *a, const struct statement *s)
{
    struct life *l = a->life;
    struct raft_entry e;
    if (!entry_fill(a, s, &e))
        return false;
    if (a->hit->reader->read && !l->first_term)
        *ARRAY_ADD(l->loaded, l->loads) = e;
    return true;
}

/* Entries of which only the term is known. */
static bool holds_report(struct action *a, const struct statement *s)
{
    uint64_t first, last, term;
    if (!action_index(a, s->value[0], &first) || !action_index(a, s->value[1], &last) ||
        !action_index(a, s->value[2], &term))
        return false;
    for (uint64_t index = MAX(first, last > LIST_MOST ? last - LIST_MOST : 1); index <= last; index++)
        action_holds(a, index, term);
    return true;
}

static uint64_t last_known(const struct life *l)
{
    return l->log.entries ? l->log.entry[l->log.entries - 1].index : l->log.snapshot;
}

static void range_report(struct action *a, enum raft_fact_kind kind, uint64_t first, uint64_t last)
{
    if (first && first <= last)
        action_fact(a, (struct raft_fact){.kind = kind, .index = first, .entry = {.index = last, .type = '?'}});
}

/* The end of a log is news only if it lies before an entry that the node had, or that its leader counts on. */
static void end_report(struct action *a, uint64_t last)
{
    struct life *l = a->life;
    range_report(a, RAFT_FACT_MISSING, last + 1, MAX(l->log.entries ? last_known(l) : 0, l->expected));
    l->expected = 0;
    action_truncate(a, last);
}

/* The value is a list of entries, one entry, or nil. */
static bool entries_read(struct action *a, const struct expr *x, struct raft_entry **entry, size_t *count)
{
    struct reader *r = a->hit->reader;
    struct value list, element;
    *count = 0;
    if (!x || !expr_eval(x, r, &a->scope, &list))
        return !x;
    if (!list.type || list.type == &type_int)
        return true;
    const bool points_to_list =
        list.type->kind == TYPE_POINTER && type_ready(list.type->element)->kind == TYPE_SEQUENCE;
    if (points_to_list && !value_deref(r, list, &list))
        return false;
    const bool is_list = list.type->kind == TYPE_SEQUENCE || list.type->kind == TYPE_ARRAY;
    *count = 1;
    if (is_list && r->read && !value_length(r, list, count))
        return false;
    if (*count > LIST_MOST)
        return reader_fails(r, PROBLEM_UNREADABLE, NULL);
    *entry = reader_allocate(r, *count * sizeof **entry);
    for (size_t i = 0; i < *count; i++) {
        element = list;
        if ((is_list && !value_element(r, list, (int64_t)i, &element)) || !action_entry_read(a, element, 0, *entry + i))
            return false;
    }
    return true;
}

bool life_is_beside(const struct life *l, const struct life *other, const char *id)
{
    return other->process == l->process && text_is(other->id, id) && lives_are_related(l, other);
}

/* A test may hand a node an AppendEntries that it made up. That is certain if all peers are in this process, and none
 * of them has sent so high a term. */
static bool is_forged(const struct action *a, const struct raft_message *m)
{
    const struct life *l = a->life;
    uint64_t highest = 0;
    if (m->type != RAFT_APPEND_ENTRIES || m->term <= l->term || !probe_file_checks_messages(a->file))
        return false;
    const struct life_span kin = kin_span(&a->nodes->kin, l);
    for (size_t k = 0; k < l->peers; k++) {
        bool is_here = false;
        for (size_t i = kin.first; i < kin.end; i++) {
            const struct life *other = a->nodes->life[i];
            if (!life_is_beside(l, other, l->peer[k]))
                continue;
            is_here = true;
            highest = other->sent_term > highest ? other->sent_term : highest;
        }
        if (!is_here)
            return false;
    }
    const bool sees_senders = highest || (a->file->is_shipped && *m->from); /* A user's file may lack `send`. */
    return sees_senders && m->term > highest;
}

bool life_is_locked(struct action *a, const struct life *l)
{
    uint32_t mutex = 0;
    return l->lock && (!reader_read(a->hit->reader, l->lock, &mutex, sizeof mutex) || mutex & 1);
}

/* A node's first fact must be its state, which a message may precede. */
static bool is_announced(struct action *a)
{
    const bool may_sample = a->hit->reader->read && a->mode == PROBE_ALL && !a->life->is_announced;
    if (may_sample && !life_is_locked(a, a->life))
        action_sample(a);
    return a->life->is_announced && !a->life->is_gone;
}

static bool message_report(struct action *a, const struct statement *s)
{
    const bool is_sent = s->word == WORD_send;
    struct raft_message m = {.type = s->message->type, .pre_vote = s->message->is_pre_vote};
    struct raft_entry *entry = NULL;
    uint64_t part[PARTS];
    for (size_t i = PART_TERM; i < PART_ENTRIES; i++) {
        if (!action_index(a, s->value[i], &part[i]))
            return false;
    }
    char *peer = is_sent ? m.to : m.from;
    if (!action_name(a, s->value[PART_PEER], peer) || !entries_read(a, s->value[PART_ENTRIES], &entry, &m.entries))
        return false;

    if (s->value[PART_COUNT] && !s->value[PART_ENTRIES]) {
        m.entries = MIN(part[PART_COUNT], LIST_MOST);
        entry = reader_allocate(a->hit->reader, m.entries * sizeof *entry);
        for (size_t i = 0; i < m.entries; i++)
            entry[i] = (struct raft_entry){part[PART_INDEX] + 1 + i, .type = '?'};
    }

    const bool is_result = m.type == RAFT_APPEND_ENTRIES_RESULT || m.type == RAFT_INSTALL_SNAPSHOT_RESULT;
    text_copy(a->life->id, is_sent ? m.from : m.to, RAFT_NODE_NAME);
    text_copy(s->message->name, m.name, sizeof m.name);
    *(is_result ? &m.match : &m.prev_index) = part[PART_INDEX];
    m.commit_only = s->message->is_heartbeat;
    m.term = part[PART_TERM];
    m.prev_term = part[PART_LOG_TERM];
    m.commit = part[PART_COMMIT];
    m.success = part[PART_SUCCESS];
    m.asked = part[PART_ASKED];
    m.may_disregard = part[PART_IGNORABLE];
    m.queued = part[PART_QUEUED];
    m.entry = entry;
    if (!probe_file_checks_messages(a->file) && !is_announced(a))
        return true;
    if (*peer)
        life_peer_add(a->life, peer);
    if (!is_sent && m.type == RAFT_APPEND_ENTRIES && m.prev_index < (a->life->lowest_received ?: UINT64_MAX))
        a->life->lowest_received = m.prev_index + 1;
    if (!is_sent)
        a->life->expected = m.commit_only && m.term >= a->life->term ? m.commit : 0;
    if (is_sent && m.term > a->life->sent_term)
        a->life->sent_term = m.term;
    if (!is_sent && a->hit->reader->read && is_forged(a, &m)) {
        /* Raft assumes that nobody lies. What follows a forged message is no node's fault. */
        action_abandon(a, a->nodes->facts, "the test makes up a message");
        return true;
    }
    action_fact(
        a, (struct raft_fact){.kind = is_sent ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED, .term = m.term, .message = &m});
    return true;
}

static void request_report(struct action *a, const struct open_request *open, struct raft_message *m)
{
    const bool is_result = m->type == RAFT_CLIENT_RESULT;
    text_copy(open->is_read ? "read" : "write", m->name, sizeof m->name);
    snprintf(m->client.request, sizeof m->client.request, "%" PRIu64, open->number);
    m->client.read = open->is_read;
    if (!is_result)
        m->client.kind = open->is_read ? CLIENT_GET : CLIENT_PUT;
    action_fact(a, (struct raft_fact){.kind = is_result ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED, .message = m});
}

bool action_request(struct action *a, const struct statement *s, struct map *open)
{
    struct reader *r = a->hit->reader;
    const bool is_result = s->word == WORD_done;
    struct raft_message m = {.type = is_result ? RAFT_CLIENT_RESULT : RAFT_CLIENT_REQUEST, .success = is_result};
    const char *key = "";
    size_t length = 0;
    uint64_t address;
    bool is_text;
    if (!action_token(a, s->value[0], &address, &is_text))
        return false;
    if (is_result ? !action_index(a, s->value[1], &m.match)
                  : s->value[1] && !content_read(a, s->value[1], &key, &length))
        return false;
    if (!r->read)
        return true;

    address += is_text ? (uintptr_t)a->life : 0;
    if (is_text && !is_result && map_get(open, address)) /* The result may be that of the first attempt. */
        return true;
    struct open_request *earlier = map_remove(open, address);
    if (!is_result) {
        const struct open_request request = {a->life, ++a->nodes->requests, s->word == WORD_read};
        map_put(open, address, xmemdup(&request, sizeof request));
        client_key_set(&m.client, key, length);
        request_report(a, &request, &m);
    } else if (earlier && earlier->life == a->life) {
        request_report(a, earlier, &m);
    }
    free(earlier);
    return true;
}

bool action_report(struct action *a, const struct statement *s, void *context)
{
    char candidate[RAFT_NODE_NAME];
    struct raft_entry *entry;
    uint64_t first = 0, second = a->life->term;
    size_t count;
    (void)context;
    if (s->message)
        return message_report(a, s);
    if (s->word == WORD_grants)
        return grant_report(a, s);
    if (s->word == WORD_hands)
        return handed_keep(a, s);
    if (s->word == WORD_loads)
        return load_keep(a, s);
    if (s->word == WORD_holds)
        return holds_report(a, s);
    if (s->word == WORD_append) {
        const bool is_read = entries_read(a, s->value[0], &entry, &count);
        for (size_t i = 0; is_read && i < count; i++)
            action_append(a, &entry[i]);
        return is_read;
    }
    if (s->word == WORD_vote ? !action_name(a, s->value[0], candidate) : !action_index(a, s->value[0], &first))
        return false;
    if (s->value[1] && !action_index(a, s->value[1], &second))
        return false;

    if (s->word == WORD_vote && *candidate)
        action_vote(a, candidate, second);
    if (s->word == WORD_vote && !*candidate && !a->file->is_guessed)
        action_vote_clear(a, second);
    if (s->word == WORD_truncate)
        action_truncate(a, first);
    /* An inner store may have accepted some of them, and a retry of those shows nothing. But a sampled log is the one
     * in memory, which has the entries before the storage does. */
    if (s->word == WORD_refused)
        range_report(a, RAFT_FACT_REFUSED, a->nodes->now->calls ? first : MAX(first, last_known(a->life) + 1), second);
    if (s->word == WORD_lacks)
        range_report(a, RAFT_FACT_MISSING, first, first);
    if (s->word == WORD_ends)
        end_report(a, first);
    if (s->word == WORD_snapshot && first > a->life->log.snapshot)
        action_snapshot(a, first, s->value[1] ? second : log_committed_term(a, first));
    if (s->word == WORD_apply) {
        action_fact(a, (struct raft_fact){.kind = RAFT_FACT_APPLY,
                                          .index = first,
                                          .term = second,
                                          .entry = {.index = first, .term = second, .type = '?'}});
        a->life->applied = first;
    }
    return true;
}
