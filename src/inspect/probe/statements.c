/* The statements of a probe file that report facts. A sample reports what differs from the previous sample. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "probe/log_end.h"
#include "probe/borrows.h"
#include "probe/probe.h"
#include "probe/rust_value.h"
#include "protocol/adapter.h"
#include "protocol/client.h"
#include "protocol/facts.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

enum { FOLLOWER, CANDIDATE, LEADER };

#define MISNUMBERED "the guess does not follow a snapshot; correct `log` and `snapshot` in the probe file"
#define LIST_MOST (1u << 20)
#define LONG_LIST 512
#define PEERS_MOST 256
#define UUID_LENGTH 36
#define UUID_SHOWN 8

void action_local(struct action *a, const char *name, struct value v)
{
    if (a->locals < sizeof a->local / sizeof *a->local)
        a->local[a->locals++] = (struct local){name, v};
}

static bool number(struct action *a, const struct expr *x, uint64_t *out)
{
    *out = 0;
    return !x || expr_number(x, a->hit->reader, &a->scope, out);
}

/* Implementations that count from 0 write -1 for "none". */
static bool index_read(struct action *a, const struct expr *x, uint64_t *out)
{
    const bool is_read = number(a, x, out);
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
        action_local(a, s->key ? s->key : "", p.key);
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
    const bool is_done = s->list ? loop(a, s, fn, context) : once(a, s, fn, context);
    if (!is_done && !a->failed)
        a->failed = s;
    return is_done;
}

bool node_each(struct action *a, enum probe_word word, statement_fn fn, void *context)
{
    for (size_t i = 0; i < a->file->node.statements; i++) {
        const struct statement *s = &a->file->node.statement[i];
        if (s->word == word && !statement_each(a, s, fn, context))
            return false;
    }
    return true;
}

static bool content_read(struct action *a, const struct expr *x, const char **text, size_t *length)
{
    struct reader *r = a->hit->reader;
    struct buffer printed = {0};
    struct value v, held;
    if (!expr_eval(x, r, &a->scope, &v))
        return false;
    v = rust_name_of(r, v);
    if (v.type && v.type->kind == TYPE_INTERFACE && value_deref(r, v, &held))
        v = held;
    v = value_uuid_as_text(r, v);
    if (!value_is_text(v) && !value_followed(r, v, &v))
        return false;
    if (value_is_text(v))
        return value_bytes(r, v, text, length);
    uint64_t wrapped;
    bool is_signed;
    if (v.type && !strncmp(v.type->name, "atomic.", 7) && value_integer(r, v, &wrapped, &is_signed))
        v = value_number(r, &type_int, wrapped);
    value_text(r, v, LIST_MOST, &printed);
    *length = printed.length;
    char *copy = reader_allocate(r, *length);
    if (*length)
        memcpy(copy, printed.data, *length);
    *text = copy;
    free(printed.data);
    return true;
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

bool action_name(struct action *a, const struct expr *x, char out[RAFT_NODE_NAME])
{
    const char *text;
    size_t length;
    if (!content_read(a, x, &text, &length))
        return false;
    probe_id_name(text, length, out);
    return true;
}

/* ---- facts ---- */

static void encode(struct action *a, struct raft_fact f)
{
    struct nodes *n = a->nodes;
    const size_t at = n->encoded.length;
    f.thread = a->hit->thread;
    facts_encode(&f, &n->encoded);
    *ARRAY_ADD(n->fact, n->facts) = (struct probed_fact){a->life, a->hit->event, at, n->encoded.length - at};
}

static void report(struct action *a, struct raft_fact f)
{
    struct life *l = a->life;
    const bool is_jump = f.kind == RAFT_FACT_SNAPSHOT && f.index > l->applied;
    const bool is_of_client = f.message && f.message->type >= RAFT_CLIENT_REQUEST;
    if (!a->hit->reader->read || a->mode == PROBE_DECISIONS)
        return;
    if (a->mode == PROBE_APPLIES && f.kind != RAFT_FACT_APPLY && !is_jump && !is_of_client)
        return;
    if (!l->is_announced && a->mode == PROBE_ALL) {
        l->born = a->nodes->facts;
        encode(a, (struct raft_fact){.kind = RAFT_FACT_START, .text = ""});
        encode(a, (struct raft_fact){.kind = RAFT_FACT_NODE, .index = a->file->dialect});
    }
    const bool is_campaign = f.kind == RAFT_FACT_TERM || (f.kind == RAFT_FACT_VOTE && text_is(f.peer, l->id)) ||
                             (f.kind == RAFT_FACT_ROLE && f.role == CANDIDATE);
    if (!is_campaign || !l->is_announced) {
        l->campaign = 0;
        l->last = a->nodes->facts;
    } else if (!l->campaign) {
        l->campaign = a->nodes->facts;
    }
    l->is_announced = true;
    encode(a, f);
}

/* A shutdown is no sign of life: a test may stop an old cluster after it has started the next one. */
void action_stop(struct action *a)
{
    struct life *l = a->life;
    if (l->is_announced && !l->is_stopped && a->mode == PROBE_ALL && a->hit->reader->read)
        encode(a, (struct raft_fact){.kind = RAFT_FACT_STOP});
    l->is_stopped = true;
}

static void peer_add(struct life *l, const char *id)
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

static void vote_report(struct action *a, const char *candidate, uint64_t term)
{
    struct life *l = a->life;
    if (!term || !*candidate || (term == l->vote_term && text_is(l->vote, candidate)))
        return;
    text_copy(candidate, l->vote, sizeof l->vote);
    l->vote_term = term;
    l->stood = text_is(candidate, l->id) ? term : l->stood;
    l->first_vote = l->first_vote ? l->first_vote : a->nodes->facts + 1;
    report(a, vote_fact(candidate, term));
}

static bool grant_report(struct action *a, const struct statement *s)
{
    char candidate[RAFT_NODE_NAME];
    uint64_t term;
    bool is_granted;
    if (!action_name(a, s->value[0], candidate) || !index_read(a, s->value[1], &term) ||
        !expr_truth(s->value[2], a->hit->reader, &a->scope, &is_granted))
        return false;
    if (!a->hit->reader->read || text_is(candidate, a->life->id))
        return true;

    struct life *l = a->life;
    a->nodes->has_vote_replies = true;
    if (is_granted && term < l->vote_term) /* The handler returns late. The next sample compares with the later vote. */
        report(a, vote_fact(candidate, term));
    else if (is_granted)
        vote_report(a, candidate, term);
    return true;
}

static size_t log_place(const struct life *l, uint64_t index)
{
    return COUNT_BEFORE(i, l->entries, l->log[i].index < index);
}

static void truncate_report(struct action *a, uint64_t last)
{
    struct life *l = a->life;
    const size_t kept = log_place(l, last + 1);
    if (kept < l->entries)
        report(a, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = last});
    l->entries = kept;
}

static void snapshot_report(struct action *a, uint64_t index, uint64_t term)
{
    struct life *l = a->life;
    const size_t at = log_place(l, index);
    if (index <= l->snapshot || !term)
        return;
    l->snapshot = index;
    if (at == l->entries || l->log[at].index != index || l->log[at].term != term)
        l->entries = 0;
    report(a, (struct raft_fact){.kind = RAFT_FACT_SNAPSHOT,
                                 .index = index,
                                 .term = term,
                                 .entry = {.index = index, .term = term, .type = '?'}});
}

/* A struct in an interface arrives as a map if it was sent as JSON, and would differ from the leader's. */
static bool is_decoded_json(struct action *a, const struct expr *x)
{
    struct value v;
    if (!expr_eval(x, a->hit->reader, &a->scope, &v) || !v.type || v.type->kind != TYPE_INTERFACE)
        return false;
    return value_deref(a->hit->reader, v, &v) && v.type && text_is(v.type->name, "map[string]interface {}");
}

static bool entry_fill(struct action *a, const struct statement *s, void *context)
{
    struct raft_entry *e = context;
    const char *text;
    size_t length;
    uint64_t is_membership;
    *e = (struct raft_entry){.type = '?'};
    if (!index_read(a, s->value[0], &e->index) || !index_read(a, s->value[1], &e->term))
        return false;
    if (!s->value[2] || is_decoded_json(a, s->value[2])) /* A witness keeps only the index and the term. */
        return true;
    if (!content_read(a, s->value[2], &text, &length) || !number(a, s->value[3], &is_membership))
        return false;
    const char type = length ? 'c' : 'n';
    entry_content(e, is_membership ? 'm' : type, text, length);
    if (is_membership || !length)
        text_copy(is_membership ? "configuration" : "no-op", e->text, sizeof e->text);
    if (is_membership && e->term == 1) /* Each server makes the first configuration by itself. */
        e->digest = 0;
    return true;
}

static bool entry_read(struct action *a, struct value element, uint64_t index, struct raft_entry *e)
{
    const size_t outer = a->locals;
    *e = (struct raft_entry){0};
    action_local(a, "e", element);
    action_local(a, "i", value_number(a->hit->reader, &type_int, index));
    const bool is_read = node_each(a, WORD_entry, entry_fill, e);
    a->locals = outer;
    return is_read;
}

static void append_report(struct action *a, const struct raft_entry *e)
{
    struct life *l = a->life;
    const size_t at = log_place(l, e->index);
    const bool is_held = at < l->entries && l->log[at].index == e->index;
    if (!e->term || e->index <= l->snapshot ||
        (is_held && l->log[at].term == e->term && (l->log[at].digest == e->digest || e->type == '?')))
        return;
    truncate_report(a, e->index - 1);
    ARRAY_GROW(l->log, l->entries + 1, l->room);
    l->log[l->entries++] = (struct known_entry){e->index, e->term, e->digest};
    report(a, (struct raft_fact){.kind = RAFT_FACT_APPEND, .index = e->index, .term = e->term, .entry = *e});
}

void action_holds(struct action *a, uint64_t index, uint64_t term)
{
    append_report(a, &(struct raft_entry){index, term, .type = '?'});
}

/* Entries of which only the term is known. */
static bool holds_report(struct action *a, const struct statement *s)
{
    uint64_t first, last, term;
    if (!index_read(a, s->value[0], &first) || !index_read(a, s->value[1], &last) || !index_read(a, s->value[2], &term))
        return false;
    for (uint64_t index = MAX(first, last > LIST_MOST ? last - LIST_MOST : 1); index <= last; index++)
        action_holds(a, index, term);
    return true;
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
        if ((is_list && !value_element(r, list, (int64_t)i, &element)) || !entry_read(a, element, 0, *entry + i))
            return false;
    }
    return true;
}

/* Whether `other` has this id, and is in the same process and group as `l`. */
static bool is_beside(const struct life *l, const struct life *other, const char *id)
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
    for (size_t k = 0; k < l->peers; k++) {
        bool is_here = false;
        for (size_t i = 0; i < a->nodes->lives; i++) {
            const struct life *other = a->nodes->life[i];
            if (!is_beside(l, other, l->peer[k]))
                continue;
            is_here = true;
            highest = other->sent_term > highest ? other->sent_term : highest;
        }
        if (!is_here)
            return false;
    }
    return highest && m->term > highest;
}

static bool is_locked(struct action *a, const struct life *l)
{
    uint32_t mutex = 0;
    return l->lock && (!reader_read(a->hit->reader, l->lock, &mutex, sizeof mutex) || mutex & 1);
}

/* A node's first fact must be its state, which a message may precede. */
static bool is_announced(struct action *a)
{
    const bool may_sample = a->hit->reader->read && a->mode == PROBE_ALL && !a->life->is_announced;
    if (may_sample && !is_locked(a, a->life))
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
        if (!index_read(a, s->value[i], &part[i]))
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
        peer_add(a->life, peer);
    if (is_sent)
        action_sent(a, &m);
    if (is_sent && m.term > a->life->sent_term)
        a->life->sent_term = m.term;
    if (!is_sent && a->hit->reader->read && is_forged(a, &m)) {
        /* Raft assumes that nobody lies. What follows a forged message is no node's fault. */
        action_abandon(a, a->nodes->facts, "the test makes up a message");
        return true;
    }
    report(a, (struct raft_fact){.kind = is_sent ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED, .term = m.term, .message = &m});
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
    report(a, (struct raft_fact){.kind = is_result ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED, .message = m});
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
    if (is_result ? !index_read(a, s->value[1], &m.match) : s->value[1] && !content_read(a, s->value[1], &key, &length))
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
    if (s->word == WORD_holds)
        return holds_report(a, s);
    if (s->word == WORD_append) {
        const bool is_read = entries_read(a, s->value[0], &entry, &count);
        for (size_t i = 0; is_read && i < count; i++)
            append_report(a, &entry[i]);
        return is_read;
    }
    if (s->word == WORD_vote ? !action_name(a, s->value[0], candidate) : !index_read(a, s->value[0], &first))
        return false;
    if (s->value[1] && !index_read(a, s->value[1], &second))
        return false;

    if (s->word == WORD_vote)
        vote_report(a, candidate, second);
    if (s->word == WORD_truncate)
        truncate_report(a, first);
    if (s->word == WORD_snapshot && first > a->life->snapshot)
        snapshot_report(a, first, s->value[1] ? second : log_committed_term(a, first));
    if (s->word == WORD_apply) {
        report(a, (struct raft_fact){.kind = RAFT_FACT_APPLY,
                                     .index = first,
                                     .term = second,
                                     .entry = {.index = first, .term = second, .type = '?'}});
        a->life->applied = first;
    }
    return true;
}

/* ---- samples ---- */

struct sample {
    uint64_t term, commit, since, vote_term, last, last_term;
    char vote[RAFT_NODE_NAME], role_text[RAFT_NODE_NAME];
    int role;
    struct value role_value;
    bool is_gone, stops;
    bool has_list; /* The condition of `log` holds. */
    size_t first_fact;
    char (
        *member)[RAFT_NODE_NAME + 2]; /* each after a digit, which sorts the old half of a joint configuration first */
    size_t members;
};

/* An enum has a name and a number, and a file may give either. Other roles are compared as they are printed. */
static bool role_matches(struct action *a, const struct sample *now, const struct expr *x, bool *is_match)
{
    char name[RAFT_NODE_NAME];
    const struct type *t = now->role_value.type ? value_unwrapped(now->role_value).type : &type_opaque;
    if (t->kind == TYPE_VARIANT || t->kind == TYPE_INT || t->kind == TYPE_UINT) {
        if (expr_equals(now->role_value, x, a->hit->reader, &a->scope, is_match))
            return true;
        if (a->hit->reader->problem != PROBLEM_TYPE || t->kind == TYPE_VARIANT)
            return false;
    }
    if (!action_name(a, x, name))
        return false;
    *is_match = text_is(name, now->role_text);
    return true;
}

/* The highest index counts. */
static bool last_fill(struct action *a, const struct statement *s, struct sample *now)
{
    uint64_t index;
    if (!index_read(a, s->value[0], &index))
        return false;
    if (index < now->last)
        return true;
    now->last = index;
    return index_read(a, s->value[1], &now->last_term);
}

static bool sample_fill(struct action *a, const struct statement *s, void *context)
{
    struct sample *now = context;
    char name[RAFT_NODE_NAME];
    uint64_t votes = 1, is_old;
    switch (s->word) {
    case WORD_gone: now->is_gone = true; return true;
    case WORD_stops: now->stops = true; return true;
    case WORD_term:
    case WORD_highest_term: return index_read(a, s->value[0], &now->term);
    case WORD_commit: return number(a, s->value[0], &now->commit);
    case WORD_last: return last_fill(a, s, now);
    case WORD_since: return index_read(a, s->value[0], &now->since);
    case WORD_vote: return action_name(a, s->value[0], now->vote) && index_read(a, s->value[1], &now->vote_term);
    case WORD_role:
        return expr_eval(s->value[0], a->hit->reader, &a->scope, &now->role_value) &&
               action_name(a, s->value[0], now->role_text);
    case WORD_members:
        if (!action_name(a, s->value[0], name) || (s->value[1] && !number(a, s->value[1], &votes)))
            return false;
        if (!number(a, s->value[2], &is_old))
            return false;
        snprintf(*ARRAY_ADD(now->member, now->members), sizeof *now->member, "%d%s%s", !is_old, name, votes ? "" : "*");
        peer_add(a->life, name);
        return true;
    default:
        for (size_t i = 0; i < s->values; i++) {
            bool is_match;
            if (!role_matches(a, now, s->value[i], &is_match))
                return false;
            if (is_match)
                now->role = s->word == WORD_leader ? LEADER : CANDIDATE;
        }
        return true;
    }
}

static const struct life *neighbour(const struct action *a, const char *id)
{
    for (size_t i = a->nodes->lives; i-- > 0;) {
        const struct life *other = a->nodes->life[i];
        if (is_beside(a->life, other, id))
            return other;
    }
    return NULL;
}

/* Without a lock, a sample may come after a node has adopted a term, and before it has reset its role and vote. */
static bool may_be_adopting(const struct action *a, const struct sample *now)
{
    const struct life *l = a->life;
    const bool has_old_role = now->role == (l->had_leader_value ? LEADER : CANDIDATE) && l->stood != now->term;
    const bool is_unguarded =
        a->file->is_guessed && !l->lock && (a->hit->is_after || a->is_aside || l->had_leader_value);
    if (!has_old_role || !is_unguarded || !a->hit->program->go || !text_is(l->vote, l->id))
        return false;
    for (size_t i = 0; i < a->nodes->lives; i++) {
        const struct life *other = a->nodes->life[i];
        if (other != l && other->term >= now->term && is_beside(l, other, other->id))
            return true;
    }
    return l->had_leader_value;
}

/* A field without a term of its own may still hold the vote of an earlier term, or may be set to the leader. */
static bool is_vote(const struct action *a, const struct sample *now)
{
    const struct life *l = a->life, *candidate = neighbour(a, now->vote);
    const bool is_unchanged = text_is(l->vote, now->vote) || text_is(l->vote_field, now->vote);
    if (candidate == l && may_be_adopting(a, now))
        return false;
    if (a->nodes->has_vote_replies && candidate != l) /* The field may be set although the reply refuses. */
        return false;
    if (a->nodes->has_vote_replies && l->stood == now->term) /* It may stay after a reply that granted another vote. */
        return false;
    if (candidate == l)
        return !is_unchanged || now->role != FOLLOWER || !*now->role_text;
    if (candidate && candidate->led == now->term)
        return false;
    const bool votes_again = candidate && candidate->stood == now->term && l->term < now->term;
    return !is_unchanged || (votes_again && now->role == FOLLOWER);
}

/* A leader may adopt a higher term a moment before it steps down. It does not lead that term. */
static void role_report(struct action *a, const struct sample *now, bool has_new_term)
{
    struct life *l = a->life;
    const bool is_stale_leader = now->role == LEADER && l->had_leader_value && l->led != now->term;
    const bool is_stale = is_stale_leader || now->role == CANDIDATE;
    const int role = is_stale && l->stood != now->term ? FOLLOWER : now->role;
    l->had_leader_value = now->role == LEADER;
    l->had_candidate_value = now->role == CANDIDATE;
    if (!now->term || ((role == l->role || l->is_stopped) && !has_new_term) || (a->disabled & CHECK_ROLES))
        return;
    l->role = role;
    l->led = role == LEADER ? now->term : l->led;
    report(a, (struct raft_fact){.kind = RAFT_FACT_ROLE, .term = now->term, .role = role});
}

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void members_report(struct action *a, struct sample *now)
{
    struct life *l = a->life;
    char *text = xmalloc(now->members * (sizeof *now->member + 1)), *end = text;
    const bool is_applied = !block_find(&a->file->node, WORD_since); /* It holds from when it is applied. */
    now->since = is_applied ? now->commit : now->since;
    qsort(now->member, now->members, sizeof *now->member, by_name);
    for (size_t i = 0; i < now->members; i++) {
        if (i && text_is(now->member[i], now->member[i - 1]))
            continue;
        if (i)
            *end++ = *now->member[i] == *now->member[i - 1] ? ' ' : '|';
        text_copy(now->member[i] + 1, end, sizeof *now->member);
        end += strlen(end);
    }
    if (!l->members || strcmp(l->members, text) != 0)
        report(a, (struct raft_fact){
                      .kind = RAFT_FACT_CONFIGURATION, .index = now->since, .text = text, .deferred = is_applied});
    free(l->members);
    l->members = text;
}

/* A guessed list may hold addresses where the nodes have names. */
static bool members_are_ids(const struct action *a, const struct sample *now)
{
    for (size_t i = 0; !a->life->members && i < now->members; i++) {
        const char *id = now->member[i] + 1;
        for (size_t k = 0; !text_is(id, a->life->id) && k < a->nodes->lives; k++) {
            if (text_is(a->nodes->life[k]->id, id))
                return true;
        }
    }
    return a->life->members != NULL;
}

/* A guessed file has many samples, and the members matter only for an election or a commit. */
static bool members_sample(struct action *a, struct sample *now, bool is_needed)
{
    const bool is_guessed = a->file->is_guessed && a->hit->reader->read;
    if (is_guessed && !is_needed)
        return true;
    if (!node_each(a, WORD_members, sample_fill, now)) /* The node may be changing a map. */
        return is_guessed;
    if (now->members && (!is_guessed || members_are_ids(a, now)))
        members_report(a, now);
    return true;
}

static bool is_restarted(const struct action *a)
{
    for (size_t i = 0; i < a->nodes->lives && a->nodes->life[i] != a->life; i++) {
        const struct life *earlier = a->nodes->life[i];
        if (earlier->entries && text_is(earlier->id, a->life->id) && lives_are_related(earlier, a->life))
            return true;
    }
    return false;
}

void action_log_ends(struct action *a, uint64_t last)
{
    if (!a->life->has_log_sample && is_restarted(a))
        report(a, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = last});
    a->life->has_log_sample = true;
    truncate_report(a, last);
}

/* The bytes of a log's list. */
struct raw_list {
    const uint8_t *bytes;
    uint64_t first, count;
};

/* A guess may have been made from runs without a snapshot. It then shows here that the guess counts wrongly: a node
 * drops the start of its list, and the end or the commit index seems to move. */
static bool is_misnumbered(const struct action *a, const struct raw_list *list, uint64_t commit)
{
    const struct life *l = a->life;
    const uint64_t had = l->raw_count;
    if (!a->file->is_guessed || list->count >= had)
        return false;

    const size_t size = l->raw_log.length / had;
    const uint8_t *old = l->raw_log.data, *last = list->bytes + (list->count ? list->count - 1 : 0) * size;
    const bool is_prefix = list->first == l->raw_first && list->count && !memcmp(old, list->bytes, list->count * size);
    const bool keeps_last = list->count && !is_prefix && !memcmp(old + (had - 1) * size, last, size);
    const bool stays_leader = l->role == LEADER && l->raw_led == l->term;
    if (stays_leader && list->first != l->raw_first && l->snapshot > commit)
        return true;
    if (list->first + list->count == l->raw_first + had)
        return commit < l->commit && l->commit - commit == list->first - l->raw_first;
    if (list->count <= 1 && list->first == l->raw_first && list->first + list->count <= l->commit)
        return !is_prefix || !block_find(&a->file->node, WORD_snapshot);
    return keeps_last || (stays_leader && !is_prefix && list->first + list->count < l->raw_first + had);
}

/* A guess may have found no field for the snapshot. The entries before the list are in one all the same, and it may
 * have replaced entries that the node had not committed. */
static void unseen_snapshot_report(struct action *a, const struct sample *now, uint64_t index)
{
    const struct life *l = a->life;
    if (!a->file->is_guessed || !a->hit->reader->read || l->is_gone || index <= l->snapshot || index > INT64_MAX)
        return;

    const uint64_t term = log_committed_term(a, index);
    const size_t uncommitted = log_place(l, MAX(l->commit, l->snapshot) + 1);
    const bool may_have_replaced = uncommitted < l->entries && l->log[uncommitted].index <= index;
    if (term)
        snapshot_report(a, index, term);
    else if (may_have_replaced && l->role != LEADER)
        action_abandon(a, now->first_fact, MISNUMBERED);
}

/* Most samples of a long log find nothing new. An entry that is overwritten in the middle shows at the next change. */
static bool is_long_and_idle(struct action *a, const struct sample *now, uint64_t first, uint64_t count,
                             struct value last)
{
    const struct life *l = a->life;
    const size_t size = last.type->size;
    const bool is_same = first == l->raw_first && count == l->raw_count && now->commit == l->commit;
    if (count < LONG_LIST || !is_same || now->first_fact != a->nodes->facts || l->raw_log.length != count * size)
        return false;
    uint8_t *bytes = reader_allocate(a->hit->reader, size);
    return value_copy(a->hit->reader, last, 0, bytes, size) &&
           !memcmp(bytes, l->raw_log.data + (count - 1) * size, size);
}

/* Reads the list in one piece, and looks only at the elements from the first one whose bytes differ. */
static bool log_sample(struct action *a, const struct statement *s, void *context)
{
    struct life *l = a->life;
    struct reader *r = a->hit->reader;
    struct value list, element = {0};
    struct raft_entry entry;
    uint64_t first, count;
    struct sample *now = context;
    now->has_list = true;
    if (!expr_eval(s->value[0], r, &a->scope, &list) || !value_length(r, list, &count) ||
        !index_read(a, s->value[1], &first) || ((count || !r->read) && !value_element(r, list, 0, &element)))
        return false;
    if (!r->read)
        return entry_read(a, element, 0, &entry);
    if (count && is_long_and_idle(a, now, first, count, list_element(r, list, element, count - 1)))
        return true;
    const size_t size = count ? element.type->size : 1;
    uint8_t *raw = count <= LIST_MOST ? reader_allocate(r, count * size) : NULL;
    if (!raw || !list_bytes_read(r, list, element, count, raw))
        return reader_fails(r, PROBLEM_UNREADABLE, NULL);
    if (is_misnumbered(a, &(struct raw_list){raw, first, count}, now->commit)) {
        action_abandon(a, now->first_fact, MISNUMBERED);
        return true;
    }

    if (!l->has_log_sample && is_restarted(a)) /* The rules compare this end with that of the previous life. */
        report(a, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = MAX(first + count, 1) - 1});
    l->has_log_sample = true;
    unseen_snapshot_report(a, now, first - 1);

    size_t same = 0;
    while (first == l->raw_first && same < count && (same + 1) * size <= l->raw_log.length &&
           !memcmp(raw + same * size, l->raw_log.data + same * size, size))
        same++;
    for (size_t i = same; i < count; i++) {
        if (!entry_read(a, list_element(r, list, element, i), first + i, &entry))
            return false;
        append_report(a, &entry);
    }
    if (first + count > l->snapshot)
        truncate_report(a, first + count - 1);
    l->raw_first = first;
    l->raw_count = count;
    l->raw_led = l->role == LEADER ? l->term : 0;
    l->raw_log.length = 0;
    if (count)
        buffer_add(&l->raw_log, raw, count * size);
    return true;
}

/* A node that has ended unseen may have been collected. Its memory then holds something else. */
static bool is_freed(struct action *a)
{
    const struct statement *id = block_find(&a->file->node, WORD_id);
    char name[RAFT_NODE_NAME];
    if (!id || !a->file->is_guessed || !a->hit->program->go)
        return false;
    return !action_name(a, id->value[0], name) || !text_is(name, a->life->id);
}

/* A follower may have changed its log since its last sample: under another lock, or before it waited on a condition.
 * The leader's commit would then seem to lack a majority. */
static bool followers_sample(struct action *a)
{
    const struct life *leader = a->life;
    for (size_t i = 0; a->hit->reader->read && i < a->nodes->lives; i++) {
        struct action other = *a;
        other.life = a->nodes->life[i];
        other.scope.context = &other;
        other.is_aside = true;
        const struct life *l = other.life;
        const bool leads = l == leader || (l->role == LEADER && l->term >= leader->term);
        if (l->process != leader->process || !l->is_announced || l->is_gone || leads || !lives_are_related(l, leader))
            continue;
        if (!is_locked(a, l) && borrows_allow_sample(a) && !is_freed(&other) && !action_sample(&other))
            return false;
    }
    return true;
}

/* In the order in which the changes can have happened. */
static bool changes_report(struct action *a, struct sample *now)
{
    struct life *l = a->life;
    if (block_find(&a->file->node, WORD_highest_term) && now->term < l->term)
        now->term = l->term;
    const bool has_new_term = now->term != l->term;
    const bool has_vote = *now->vote && (now->vote_term || is_vote(a, now));
    text_copy(now->vote, l->vote_field, sizeof l->vote_field);
    const bool is_first = !l->first_term;
    const uint64_t led = l->led;
    if (is_first && a->hit->reader->read && a->mode == PROBE_ALL)
        unseen_facts_drop(a, now->term, *now->vote || !block_find(&a->file->node, WORD_vote));
    l->first_term = l->first_term ? l->first_term : now->term + 1;
    l->term = now->term;
    if (has_new_term)
        report(a, (struct raft_fact){.kind = RAFT_FACT_TERM, .term = now->term});
    if (!l->is_announced && a->mode == PROBE_ALL)
        report(a, (struct raft_fact){.kind = RAFT_FACT_TERM, .term = 0});
    if (has_vote)
        vote_report(a, now->vote, now->vote_term ? now->vote_term : now->term);
    else if (!*now->vote && block_find(&a->file->node, WORD_vote))
        *l->vote = 0;
    const bool is_elected = now->role == LEADER && !l->had_leader_value;
    if (is_elected && a->file->is_guessed && !a->is_aside && !followers_sample(a)) /* for their votes */
        return false;
    role_report(a, now, has_new_term);
    if (!node_each(a, WORD_snapshot, action_report, NULL) || !node_each(a, WORD_log, log_sample, now))
        return false;
    if (!now->has_list && block_find(&a->file->node, WORD_log)) /* The list is empty, so it shows no index. */
        unseen_snapshot_report(a, now, now->commit);
    const bool has_last = block_find(&a->file->node, WORD_last) && a->hit->reader->read;
    if (has_last && (!log_end_report(a, now->last, now->last_term) || now->commit > now->last))
        now->commit = l->commit; /* It would commit entries that the log may no longer have. */
    const bool has_new_commit = now->commit != l->commit && now->commit <= INT64_MAX;
    if (!members_sample(a, now, has_new_term || has_new_commit))
        return false;
    if (has_new_commit && l->role == LEADER && (has_last || block_find(&a->file->node, WORD_log)) &&
        !followers_sample(a))
        return false;
    if (has_new_commit)
        report(a, (struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = now->commit});
    l->commit = now->commit <= INT64_MAX ? now->commit : 0;
    if (a->nodes->facts > now->first_fact)
        made_up_check(a, now->first_fact, is_first, l->led != led);
    if (a->nodes->sampled && a->hit->reader->read)
        a->nodes->sampled(a->nodes->context, a);
    return true;
}

/* A node that was shut down may clear its fields. */
static bool is_taken_apart(struct action *a, const struct sample *now)
{
    const struct life *l = a->life;
    const struct statement *log = block_find(&a->file->node, WORD_log);
    struct value list;
    uint64_t count = 0;
    if (!a->file->is_guessed || !l->is_stopped)
        return false;
    const bool has_lost_log = log && l->raw_log.length && expr_eval(log->value[0], a->hit->reader, &a->scope, &list) &&
                              value_length(a->hit->reader, list, &count) && !count;
    return has_lost_log || now->term < l->term || now->commit < l->commit;
}

bool action_sample(struct action *a)
{
    static const enum probe_word order[] = {WORD_gone,   WORD_stops, WORD_term,      WORD_highest_term,
                                            WORD_vote,   WORD_role,  WORD_candidate, WORD_leader,
                                            WORD_commit, WORD_since, WORD_last};
    /* The commit index stays if the condition of `commit` is false. */
    struct sample now = {.commit = a->life->commit, .first_fact = a->nodes->facts};
    bool is_read = true;
    for (size_t i = 0; is_read && i < sizeof order / sizeof *order; i++)
        is_read = node_each(a, order[i], sample_fill, &now);
    const bool is_guessed_end = is_read && a->file->is_guessed && a->hit->reader->read && (now.is_gone || now.stops);
    if (is_guessed_end && !a->life->is_announced) { /* It has not started yet. */
        free(now.member);
        return true;
    }
    a->life->may_return = is_guessed_end && now.is_gone;
    if (is_read && (now.is_gone || now.stops) && a->hit->reader->read)
        action_stop(a);
    a->life->is_gone = a->hit->reader->read && (now.is_gone || (is_read && is_taken_apart(a, &now)));
    is_read = is_read && (a->life->is_gone || changes_report(a, &now));
    free(now.member);
    return is_read;
}
