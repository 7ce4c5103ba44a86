#include "sources/source_blend.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "generic/generic.h"
#include "printed/state.h"
#include "sources/facts.h"
#include "sources/probed.h"
#include "sources/sources.h"
#include "store/derived.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/map.h"

#define MEMBER_SEPARATORS " |*"

struct blended {
    struct join_row row;
    uint64_t cluster;
    bool is_announced, has_sample;
    bool has_log, has_members;      /* in its state */
    struct sample_log held;         /* the entries in its state */
    uint64_t highest;               /* index that its state has had */
    bool have_files_diverged;       /* from its state, so that a new entry does not continue that log */
    struct sample_log durable;      /* the entries in its files */
    struct raft_entry *uncommitted; /* JOIN_LATE: the end of its log, from `committed` on */
    size_t entries, committed, room;
};

struct blend {
    struct join_result join;
    struct fact_sink to;
    bool lacks_files; /* The adapter has read none, and so has missed the first configuration. */
    struct map processes;
    struct map wire_ids; /* by cluster and the state's id */
};

static void row_add(struct blend *b, const struct derived_record *r)
{
    const struct join_row *stored = (const struct join_row *)r->data;
    struct blended *p = xcalloc(1, sizeof *p);
    memcpy(p->row.state_id, stored->state_id, sizeof stored->state_id - 1);
    memcpy(p->row.wire_id, stored->wire_id, sizeof stored->wire_id - 1);
    memcpy(p->row.wire_protocol, stored->wire_protocol, sizeof stored->wire_protocol - 1);
    p->cluster = r->position;
    p->has_log = r->channel != 0;
    map_put(&b->processes, r->process, p);
    map_put(&b->wire_ids, map_pair_key(p->cluster, map_text_key(p->row.state_id)), p->row.wire_id);
}

struct blend *blend_open(struct store *s, struct join_result join, struct fact_sink to)
{
    const struct run *run = run_of(s, NULL);
    struct derived_record r;
    if (!run)
        return NULL;

    struct blend *b = xmemdup(&(struct blend){.join = join, .to = to}, sizeof *b);
    b->lacks_files = store_fact(s, JOIN_ASKED_FACT, NULL, 0);
    struct derived *rows = derived_open(s, DERIVED_JOIN);
    for (size_t i = 0; rows && i < run->processes; i++) {
        if (derived_next(rows, run->process[i].number, 0, &r) > 0 && r.length == sizeof(struct join_row))
            row_add(b, &r);
    }
    derived_close(rows);
    return b;
}

void blend_close(struct blend *b)
{
    if (!b)
        return;
    for (size_t i = 0; i < b->processes.capacity; i++) {
        const struct blended *p = b->processes.slot[i].value;
        if (p) {
            free(p->held.entry);
            free(p->durable.entry);
            free(p->uncommitted);
        }
    }
    map_free(&b->processes);
    map_fini(&b->wire_ids);
    free(b);
}

static void pass(const struct blend *b, const struct raft_fact *fact)
{
    b->to.fn(b->to.context, fact);
}

/* ---- ids ---- */

/* NULL: no node shows its state under this id. */
static const char *wire_id(const struct blend *b, const struct blended *p, const char *id, size_t length)
{
    char text[RAFT_NODE_NAME];
    snprintf(text, sizeof text, "%.*s", (int)length, id);
    return map_get(&b->wire_ids, map_pair_key(p->cluster, map_text_key(text)));
}

/* A node's first fact gives its cluster a protocol, and with that a dialect. */
static void announce(const struct blend *b, struct blended *p, const struct raft_fact *first)
{
    struct raft_fact node = {RAFT_FACT_NODE, first->process, first->sequence, .thread = first->thread,
                             .time = first->time};
    node.protocol = b->join.state == SOURCE_PROBE ? PROBED_PROTOCOL : protocol_name(p->row.wire_protocol);
    if (b->join.mode == JOIN_SHOWN) {
        node.protocol = STATE_PROTOCOL;
        node.index = PROBED_DIALECT_STATED | 1u << PROBED_FLAG_unchecked_messages;
    }
    text_copy(p->row.wire_id, node.self, sizeof node.self);
    text_copy(p->row.wire_id, node.peer, sizeof node.peer);
    if (protocol_is_generic(p->row.wire_protocol)) /* That reader makes its ids up, so the state's id is the name. */
        text_copy(p->row.state_id, node.entry.text, sizeof node.entry.text);
    p->is_announced = true;
    pass(b, &node);
}

static void vote_pass(const struct blend *b, const struct blended *p, struct raft_fact *f)
{
    const char *candidate = *f->peer ? wire_id(b, p, f->peer, strlen(f->peer)) : "";
    if (!candidate) /* The reply shows that vote. */
        return;
    text_copy(candidate, f->peer, sizeof f->peer);
    pass(b, f);
}

/* An adapter reads each configuration with its index. The generic reader only infers one. */
static void members_pass(const struct blend *b, struct blended *p, struct raft_fact *f)
{
    const bool is_on_wire = !protocol_is_generic(p->row.wire_protocol) && !b->lacks_files;
    if (!f->text || (b->join.mode == JOIN_FULL && is_on_wire))
        return;
    struct buffer text = {0};
    const char *at = f->text;
    while (*at) {
        const size_t length = strcspn(at, MEMBER_SEPARATORS);
        if (!length) {
            buffer_add(&text, at++, 1);
            continue;
        }
        const char *id = wire_id(b, p, at, length);
        if (!id)
            break;
        buffer_add(&text, id, strlen(id));
        at += length;
    }
    buffer_add(&text, "", 1);
    f->text = (const char *)text.data;
    p->has_members = !*at;
    if (p->has_members)
        pass(b, f);
    free(text.data);
}

/* ---- files ---- */

static void ignore(void *context, const struct raft_fact *fact)
{
    (void)context, (void)fact;
}

static const struct fact_sink nowhere = {.fn = ignore};

/* A file lags behind the log in memory, or is ahead of the next sample. So a write that differs from the state does not
 * change the log. With `again`, it only says what is durable. */
static void file_log_pass(const struct blend *b, struct blended *p, struct raft_fact *f)
{
    if (f->kind == RAFT_FACT_TRUNCATE && !f->again)
        sample_log_truncate(&p->durable, f->index, nowhere);
    else if (f->kind == RAFT_FACT_APPEND && (f->durable || f->loaded))
        sample_log_append(&p->durable, &f->entry, nowhere);
    const bool is_new = f->entry.index > p->highest && !p->have_files_diverged;
    const bool agrees =
        f->kind == RAFT_FACT_APPEND && (is_new || sample_log_term(&p->held, f->entry.index) == f->entry.term);
    if (!f->again && p->has_sample && !f->loaded)
        f->again = p->have_files_diverged = !agrees;
    pass(b, f);
}

static void append_pass(const struct blend *b, struct blended *p, struct raft_fact *f)
{
    sample_log_append(&p->held, &f->entry, nowhere);
    p->highest = MAX(p->highest, f->entry.index);
    p->have_files_diverged = false;
    pass(b, f);
    if (!f->entry.term || sample_log_term(&p->durable, f->entry.index) != f->entry.term)
        return;
    f->again = f->durable = true;
    pass(b, f);
}

/* ---- state ---- */

static void uncommitted_cut(struct blended *p, uint64_t last)
{
    while (p->entries > p->committed && p->uncommitted[p->entries - 1].index > last)
        p->entries--;
    if (p->entries == p->committed)
        p->entries = p->committed = 0;
}

/* A committed entry is the same at any time, so it can be compared however late it is printed. */
static void late_state_see(const struct blend *b, struct blended *p, struct raft_fact *f)
{
    const uint64_t index = f->index;
    assert(p->committed <= p->entries);
    switch (f->kind) {
    case RAFT_FACT_APPEND:
        uncommitted_cut(p, index - 1);
        ARRAY_GROW(p->uncommitted, p->entries + 1, p->room);
        p->uncommitted[p->entries++] = f->entry;
        break;
    case RAFT_FACT_TRUNCATE: uncommitted_cut(p, index); break;
    case RAFT_FACT_UNPRINTED: uncommitted_cut(p, index - 1); break;
    case RAFT_FACT_SNAPSHOT:
        if (p->committed < p->entries && p->uncommitted[p->committed].index <= index)
            uncommitted_cut(p, 0);
        break;
    case RAFT_FACT_COMMIT:
        f->kind = RAFT_FACT_COMMITTED;
        while (p->committed < p->entries && p->uncommitted[p->committed].index <= index) {
            f->entry = p->uncommitted[p->committed++];
            f->index = f->entry.index;
            pass(b, f);
        }
        break;
    default: break;
    }
}

static void state_see(const struct blend *b, struct blended *p, struct raft_fact *f)
{
    f->is_sampled = true; /* Nothing says on which side of a send a mark was put either. */
    p->has_sample = true;
    switch (f->kind) {
    case RAFT_FACT_START: break; /* The node began with its process, perhaps several messages ago. */
    case RAFT_FACT_NODE:
        text_copy(p->row.wire_id, f->peer, sizeof f->peer);
        if (b->join.state == SOURCE_PROBE) /* It has the dialect of the probe file. */
            pass(b, f);
        break;
    case RAFT_FACT_VOTE: vote_pass(b, p, f); break;
    case RAFT_FACT_CONFIGURATION: members_pass(b, p, f); break;
    case RAFT_FACT_APPEND: append_pass(b, p, f); break;
    case RAFT_FACT_TRUNCATE:
        sample_log_truncate(&p->held, f->index, nowhere);
        pass(b, f);
        break;
    default: pass(b, f); break;
    }
}

static void wire_see(const struct blend *b, struct blended *p, struct raft_fact *f)
{
    const bool is_of_log = f->kind == RAFT_FACT_APPEND || f->kind == RAFT_FACT_TRUNCATE;
    if (b->join.mode == JOIN_SHOWN && !f->message)
        return;
    if (f->kind == RAFT_FACT_CONFIGURATION && p->has_members)
        return;
    if (is_of_log && b->join.mode == JOIN_FULL && p->has_log)
        file_log_pass(b, p, f);
    else
        pass(b, f);
}

/* No printed line shows the state machine or the clients, so marks may add those. */
static bool adds_to_lines(const struct blend *b, const struct raft_fact *f)
{
    return b->join.state == SOURCE_LINES && source_of(f) == SOURCE_MARKS && sources_adapter_lacks(f, 0);
}

void blend_see(struct blend *b, const struct raft_fact *fact)
{
    struct blended *p = map_get(&b->processes, fact->process);
    const enum source from = source_of(fact);
    const bool is_apart = b->join.mode <= JOIN_APART;
    const bool is_state = from == b->join.state;
    if (!p || from == SOURCE_RECORDER || fact->kind == RAFT_FACT_TEXT || (is_apart && is_state)) {
        pass(b, fact);
        return;
    }
    struct raft_fact f = *fact;
    if (is_apart) {
        *f.self = '\0';
        if (adds_to_lines(b, fact))
            pass(b, &f);
        return;
    }

    if (!p->is_announced)
        announce(b, p, fact);
    if (from == SOURCE_WIRE) {
        wire_see(b, p, &f);
        return;
    }
    text_copy(p->row.wire_id, f.self, sizeof f.self);
    if (is_state && b->join.mode == JOIN_LATE)
        late_state_see(b, p, &f);
    else if (is_state)
        state_see(b, p, &f);
    else if (adds_to_lines(b, fact))
        pass(b, &f);
}
