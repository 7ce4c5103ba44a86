#include "sources/walk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sources/facts.h"
#include "generic/generic.h"
#include "generic/generic_parcels.h"
#include "protocol/http2.h"
#include "util/map.h"
#include "sources/probed.h"
#include "sources/sources.h"
#include "printed/state.h"
#include "printed/state_output.h"
#include "protocol/stored.h"
#include "protocol/way.h"
#include "store/derived.h"
#include "store/host_table.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"

#define ADDRESSES_MAX 4096     /* known addresses of nodes: they come out of hostile bytes */
#define PENDING_FACTS_MAX 32768 /* of one file, waiting for its fsync: the oldest are given up */
#define READERS_MAX 8           /* of one file */
#define PROGRAMS_MAX 65536      /* processes whose names are remembered for their children */

static const struct protocol_adapter generic = {.name = GENERIC_PROTOCOL};

#define LISTED(name) &adapter_##name,
static const struct protocol_adapter *const protocol_adapters[] = {PROTOCOL_ADAPTERS(LISTED) NULL};
#define ADAPTERS (sizeof protocol_adapters / sizeof *protocol_adapters - 1)

struct name {
    char text[RAFT_NODE_NAME];
    bool has_changed, has_peer; /* of a node: see walk_is_lone */
};

struct connection_state {
    struct way way[2][2]; /* by side and direction */
    bool is_generic;      /* Its messages come from derived records. */
    uint64_t told[2][2];  /* the end of the last one of those */
    void *user;
};

struct pending_fact {
    uint64_t number; /* of the write that shows it */
    uint32_t process;
    struct raft_fact fact;
    char *text;
};

/* One opening of a file, by one process, that reads. */
struct reader {
    struct reader *next;
    uint32_t process;
    uint64_t opened;
    void *file; /* the adapter's */
};

struct file_state {
    const struct protocol_adapter *adapter; /* NULL: nobody's */
    void *file;                             /* the adapter's, of what is written */
    struct reader *reader;
    struct pending_fact *pending;
    size_t count, capacity;
    void *user;
};

struct walk {
    struct walk_listener on;
    struct flow *flow;
    struct sources *sources;
    struct derived *plain_text; /* sources/plain_text.h; may be NULL */
    struct derived *generic;    /* generic/generic.h; may be NULL */
    bool is_damaged;            /* one of these two is */
    struct host_table hosts;
    void *state[ADAPTERS];
    struct map nodes;     /* process number to struct name */
    struct map clusters;  /* process number to struct name */
    struct map addresses; /* key of the address to struct name */
    struct map programs;  /* process number to struct name */
    const struct flow_write *content; /* during file_write and file_read */
    struct file_state *content_state;
    bool loading;                     /* it is file_read */
    struct stored_file *stored;       /* during walk_stored_read */
};

static void *adapter_state(void *context, const struct protocol_adapter *a)
{
    struct walk *w = context;
    for (size_t i = 0; i < ADAPTERS; i++)
        if (protocol_adapters[i] == a)
            return w->state[i];
    return NULL;
}

void *walk_state(struct walk *w, const struct protocol_adapter *a)
{
    return adapter_state(w, a);
}

/* --- facts --- */

void walk_fact(struct walk *w, const struct protocol_adapter *a, const struct flow_at *at, struct raft_fact *fact)
{
    fact->process = at->process;
    fact->thread = at->thread;
    fact->sequence = at->sequence;
    fact->time = at->time;
    fact->protocol = a->name;
    sources_see_fact(w->sources, fact);
}

static void name_put(struct map *m, uint64_t key, const char *text)
{
    struct name *n = map_get(m, key);
    if (!n) {
        n = xcalloc(1, sizeof *n);
        map_put(m, key, n);
    }
    text_copy(text, n->text, sizeof n->text);
}

static const char *name_get(const struct map *m, uint64_t key)
{
    const struct name *n = map_get(m, key);
    return n ? n->text : "";
}

void walk_member(struct walk *w, const struct protocol_adapter *a, const struct flow_at *at, const char *id,
                 const char *cluster)
{
    bool is_new_cluster = *cluster && strcmp(name_get(&w->clusters, at->process), cluster) != 0;
    if (!is_new_cluster && !strcmp(name_get(&w->nodes, at->process), id))
        return;

    struct name *known = map_get(&w->nodes, at->process);
    if (known && strcmp(known->text, id) != 0)
        known->has_changed = true;
    name_put(&w->nodes, at->process, id);
    name_put(&w->clusters, at->process, cluster);
    struct raft_fact fact = {.kind = RAFT_FACT_NODE, .text = *cluster ? name_get(&w->clusters, at->process) : NULL};
    snprintf(fact.peer, sizeof fact.peer, "%s", id);
    memcpy(fact.self, fact.peer, sizeof fact.self);
    walk_fact(w, a, at, &fact);
}

void walk_node(struct walk *w, const struct protocol_adapter *a, const struct flow_at *at, const char *id)
{
    walk_member(w, a, at, id, "");
}

void walk_address(struct walk *w, const char *address, const char *id)
{
    if (w->stored)
        w->stored->address(w->stored->context, address, id);
    uint64_t key = map_text_key(address);
    if (w->addresses.count < ADDRESSES_MAX || map_get(&w->addresses, key))
        name_put(&w->addresses, key, id);
}

void walk_stored_member(struct walk *w, const struct stored_member *member)
{
    if (w->stored)
        w->stored->member(w->stored->context, member);
}

const struct host_table *walk_hosts(const struct walk *w)
{
    return &w->hosts;
}

bool walk_is_lone(const struct walk *w, uint32_t process)
{
    const struct name *node = map_get(&w->nodes, process);
    return node && node->has_peer && !node->has_changed;
}

/* The id of the node at this end of a connection, by what it said there of itself, or by the address at which others reach it: its process
 * may hold other nodes, too. "": not known. */
static const char *own_name(const struct walk *w, struct flow_end *end)
{
    const struct connection_state *cs = end->connection ? end->connection->user : NULL;
    char address[FLOW_ADDRESS_MAX + 16] = "";
    if (cs && *cs->way[end->side][FLOW_SENT].sender)
        return cs->way[end->side][FLOW_SENT].sender;
    if (end->side != FLOW_ACCEPTED)
        return "";
    if (!end->local_key) {
        flow_address_text(&end->local, address, sizeof address);
        end->local_key = map_text_key(address);
    }
    return name_get(&w->addresses, end->local_key);
}

/* Who is at the other end: by the address that was connected to, else by what the other end's process said of itself. */
static const char *peer_name(const struct walk *w, struct flow_end *end)
{
    char address[FLOW_ADDRESS_MAX + 16] = "";
    if (!end->peer_key) { /* once a connection, not once a message */
        if (end->side == FLOW_CONNECTED)
            flow_address_text(&end->peer, address, sizeof address);
        end->peer_key = map_text_key(address);
    }
    const char *name = name_get(&w->addresses, end->peer_key);
    struct flow_end *other = end->connection ? end->connection->end[!end->side] : NULL;
    if (*name || !other)
        return name;
    if (other->opened.process == end->opened.process) /* which holds several nodes */
        return own_name(w, other);
    return name_get(&w->nodes, other->opened.process);
}

/* The same at both ends, whichever was seen first: both have one connection as soon as a byte passed. */
static uint64_t message_id(const struct way *way)
{
    const struct flow_connection *c = way->end ? way->end->connection : NULL;
    if (!c)
        return 0;
    enum flow_side sender = way->direction == FLOW_SENT ? way->end->side : !way->end->side;
    const uint64_t parts[] = {c->id, sender, way->end_offset, way->told_of};
    return map_key(parts, sizeof parts);
}

/* Whether a process speaks with itself there. */
static bool is_inside(const struct flow_end *end, const struct flow_at *at)
{
    const struct flow_end *other = end->connection ? end->connection->end[!end->side] : NULL;
    return other && other->opened.process == at->process && end->opened.process == at->process;
}

static bool is_between_processes(const struct flow_end *end)
{
    const struct flow_end *other = end->connection ? end->connection->end[!end->side] : NULL;
    return other && other->opened.process != end->opened.process;
}

/* It may have been made some time before: the first goes out when the connection is there, and one that goes out piece by piece when there is
 * room for it. Those behind it wait as well. */
static bool has_waited(struct way *way, const struct raft_message *m, const struct flow_at *at)
{
    const bool is_append = m->type == RAFT_APPEND_ENTRIES, is_first = is_append ? !way->appended : !way->has_rpc;
    way->appended |= is_append;
    way->has_rpc = true;
    return is_first || way->begun != at->sequence;
}

const char *walk_peer(struct walk *w, const struct way *way)
{
    if (*way->sender && way->direction != FLOW_SENT)
        return way->sender;
    return way->end ? peer_name(w, way->end) : "";
}

void walk_message(struct walk *w, struct way *way, const struct flow_at *at, struct raft_message *m, size_t length)
{
    bool sent = way->direction == FLOW_SENT;
    struct name *node = map_get(&w->nodes, at->process);
    const char *own = node ? node->text : "";
    const char *other = walk_peer(w, way);
    struct raft_fact fact = {.kind = sent ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED, .term = m->term, .message = m};
    const char *self = sent ? m->from : m->to; /* where the message itself says it */
    if (!*self && way->end)
        self = own_name(w, way->end);
    text_copy(self, fact.self, sizeof fact.self);
    fact.inside = way->end && !way->relayed && m->type < RAFT_OTHER && is_inside(way->end, at);
    if (fact.inside && *fact.self)
        own = fact.self;
    if (!*m->from)
        text_copy(sent ? (*way->sender ? way->sender : own) : other, m->from, sizeof m->from);
    if (!*m->to)
        text_copy(sent ? other : own, m->to, sizeof m->to);
    if (fact.inside && way->adapter->calls_itself && (!*m->to || !strcmp(m->from, m->to))) {
        m->type = RAFT_OTHER;
        fact.inside = false;
    }
    if (node && !node->has_peer && !fact.inside && m->type < RAFT_OTHER && way->end)
        node->has_peer = is_between_processes(way->end);
    /* A server reaches itself if it dials a peer at a loopback address. That makes it no second node. */
    fact.inside = fact.inside && !walk_is_lone(w, at->process);
    if (sent && way->end && m->type < RAFT_OTHER && has_waited(way, m, at))
        m->queued = true;
    m->length = length;
    m->id = message_id(way);
    way->told_of++;
    walk_fact(w, way->adapter, at, &fact);
}

bool walk_call(struct walk *w, struct way *way, struct http2_call *call, const uint8_t *bytes, size_t length,
               const struct flow_at *at, char name[32])
{
    const struct protocol_adapter *carrier = way->adapter;
    bool known = false;
    if (w->on.call && way->end)
        w->on.call(w->on.context, way, call, bytes, length, at);
    for (size_t i = 0; i < ADAPTERS && !known; i++) {
        if (!protocol_adapters[i]->call)
            continue;
        way->adapter = protocol_adapters[i]; /* whose facts they are */
        known = protocol_adapters[i]->call(w->state[i], w, way, call, bytes, length, at, name);
    }
    way->adapter = carrier;
    if (!known && w->on.hint)
        generic_hint_call(w->on.hint, call->path);
    return known;
}

/* --- files --- */

/* Let go of the oldest `n`. */
static void facts_forget(struct file_state *fs, size_t n)
{
    for (size_t i = 0; i < n; i++)
        free(fs->pending[i].text);
    fs->count -= n;
    if (n)
        memmove(fs->pending, fs->pending + n, fs->count * sizeof *fs->pending);
}

/* What was told when it was written is on stable storage now: all of it up to this write. What another process wrote, the one before this
 * one, may be gone with its power: what is there is what this one reads. */
static void facts_again(struct walk *w, const struct flow_file *file, uint64_t number, const struct flow_at *at)
{
    struct file_state *fs = file->user;
    size_t kept = 0;
    for (size_t n = 0; n < fs->count; n++) {
        struct pending_fact *p = &fs->pending[n];
        if (p->number > number || unsynced_write_is_lost(&file->unsynced, p->number)) {
            fs->pending[kept++] = *p;
            continue;
        }
        p->fact.written = false;
        p->fact.again = p->fact.durable = true;
        p->fact.text = p->text;
        if (p->process == at->process)
            walk_fact(w, fs->adapter, at, &p->fact);
        free(p->text);
    }
    fs->count = kept;
}

/* Keep a fact until its file is synced. */
static void fact_pend(struct walk *w, struct file_state *fs, const struct raft_fact *fact)
{
    if (fs->count >= PENDING_FACTS_MAX)
        facts_forget(fs, fs->count / 2); /* a file that nobody syncs */
    char *text = fact->text ? xstrdup(fact->text) : NULL;
    ARRAY_GROW(fs->pending, fs->count + 1, fs->capacity);
    fs->pending[fs->count] = (struct pending_fact){w->content->number, w->content->done.process, *fact, text};
    fs->pending[fs->count].fact.database = NULL;
    fs->pending[fs->count++].fact.entry.members = NULL;
}

void walk_file_fact(struct walk *w, const struct raft_fact *shown)
{
    struct raft_fact fact = *shown;
    struct file_state *fs = w->content_state;
    fact.loaded = w->loading;
    fact.written = !w->loading;
    fact.durable = !w->loading && w->content->durable;
    walk_fact(w, fs->adapter, &w->content->done, &fact);
    if (fact.written && !fact.durable)
        fact_pend(w, fs, &fact);
}

static struct file_state *file_state(struct flow_file *file)
{
    if (!file->user)
        file->user = xcalloc(1, sizeof(struct file_state));
    return file->user;
}

/* Whose file is it, by what is written to it or read from it? */
static const struct protocol_adapter *file_adapter(const struct flow_write *content)
{
    for (size_t i = 0; i < ADAPTERS; i++)
        if (protocol_adapters[i]->file_mine && protocol_adapters[i]->file_mine(content))
            return protocol_adapters[i];
    return NULL;
}

static void *adapter_file(struct walk *w, const struct protocol_adapter *a, const struct flow_file *file)
{
    return a->file_create(adapter_state(w, a), file->path);
}

void walk_file_write(struct walk *w, const struct flow_write *write)
{
    struct file_state *fs = file_state(write->file);
    if (!fs->adapter)
        fs->adapter = file_adapter(write);
    if (fs->adapter && !fs->file)
        fs->file = adapter_file(w, fs->adapter, write->file);
    if (fs->file) {
        w->content = write;
        w->content_state = fs;
        fs->adapter->file_write(adapter_state(w, fs->adapter), w, fs->file, write);
        if (write->durable)
            facts_again(w, write->file, write->number, &write->done);
    }
    if (w->on.written)
        w->on.written(w->on.context, write);
}

static void on_written(void *context, const struct flow_write *write)
{
    walk_file_write(context, write);
}

static void reader_free(const struct protocol_adapter *a, struct reader *r)
{
    if (r->file)
        a->file_destroy(r->file);
    free(r);
}

/* Every opening of a file by a process reads on its own. The one that read last stands first; the oldest goes. */
static struct reader *reader_of(struct walk *w, struct file_state *fs, const struct flow_read *read)
{
    struct reader **link = &fs->reader, *r;
    unsigned n = 0;
    while ((r = *link) && (r->process != read->at.process || r->opened != read->opened)) {
        if (++n == READERS_MAX && !r->next) {
            *link = NULL;
            reader_free(fs->adapter, r);
            break;
        }
        link = &r->next;
    }
    if ((r = *link)) {
        *link = r->next;
    } else {
        r = xcalloc(1, sizeof *r);
        r->process = read->at.process;
        r->opened = read->opened;
        r->file = adapter_file(w, fs->adapter, read->file);
    }
    r->next = fs->reader;
    fs->reader = r;
    return r;
}

void walk_file_read(struct walk *w, const struct flow_read *read)
{
    const struct flow_write content = {.file = read->file, .offset = read->offset, .data = read->data,
                                       .length = read->length, .begun = read->at, .done = read->at,
                                       .read_only = read->read_only};
    struct file_state *fs = read->file->user;
    const struct protocol_adapter *a = fs && fs->adapter ? fs->adapter : file_adapter(&content);
    if (!a || !a->file_read)
        return;
    fs = file_state(read->file);
    fs->adapter = a;
    struct reader *r = reader_of(w, fs, read);
    w->content = &content;
    w->content_state = fs;
    w->loading = true;
    a->file_read(adapter_state(w, a), w, r->file, &content);
    w->loading = false;
}

void walk_stored_read(struct walk *w, const struct protocol_adapter *a, stored_read_fn read, struct stored_file *file)
{
    const struct flow_write content = {0};
    struct file_state fs = {.adapter = a};
    w->content = &content;
    w->content_state = &fs;
    w->loading = true;
    w->stored = file;
    read(adapter_state(w, a), w, file);
    w->content = NULL;
    w->content_state = NULL;
    w->loading = false;
    w->stored = NULL;
}

bool walk_is_stored(const struct walk *w)
{
    return w->stored != NULL;
}

static void on_read(void *context, const struct flow_read *read)
{
    walk_file_read(context, read);
}

/* "write s1.db: 10 of 4096 bytes", "fsync s1.db: EIO". */
static void failure_text(const struct flow_failure *failure, char *out, size_t size)
{
    const struct call_info *call = call_info(failure->call);
    const char *error = failure->result < 0 ? strerrorname_np((int)-failure->result) : NULL;
    int used = snprintf(out, size, "%s %s: ", call ? call->name : "?", text_base_name(failure->path));
    if (used < 0 || (size_t)used >= size)
        return;
    if (failure->result >= 0)
        snprintf(out + used, size - (size_t)used, "%lld of %zu bytes", (long long)failure->result, failure->wanted);
    else if (error)
        snprintf(out + used, size - (size_t)used, "%s", error);
    else
        snprintf(out + used, size - (size_t)used, "error %lld", (long long)-failure->result);
}

/* A file that was never written to is known by its name or by what should have been written. */
static void on_failed(void *context, const struct flow_failure *failure)
{
    struct walk *w = context;
    char text[512];
    struct flow_file unopened = {.path = (char *)failure->path}, *file = failure->file ? failure->file : &unopened;
    const struct flow_write wanted = {.file = file, .offset = failure->offset, .data = failure->data,
                                      .length = failure->length};
    const struct file_state *fs = file->user;
    const struct protocol_adapter *a = fs && fs->adapter ? fs->adapter : file_adapter(&wanted);
    if (!a)
        return;
    failure_text(failure, text, sizeof text);
    struct raft_fact fact = {.kind = RAFT_FACT_WRITE_FAILED, .text = text};
    walk_fact(w, a, &failure->at, &fact);
}

static void on_synced(void *context, struct flow_file *file, uint64_t number, const struct flow_at *at)
{
    struct walk *w = context;
    struct file_state *fs = file->user;
    if (fs && fs->count)
        facts_again(w, file, number, at);
    if (w->on.synced)
        w->on.synced(w->on.context, file, number, at);
}

static void on_file_freed(void *context, struct flow_file *file)
{
    struct walk *w = context;
    struct file_state *fs = file->user;
    if (!fs)
        return;
    if (w->on.file_freed)
        w->on.file_freed(w->on.context, file);
    if (fs->file)
        fs->adapter->file_destroy(fs->file);
    for (struct reader *r = fs->reader, *next; r; r = next) {
        next = r->next;
        reader_free(fs->adapter, r);
    }
    facts_forget(fs, fs->count);
    free(fs->pending);
    free(fs);
    file->user = NULL;
}

void walk_test_file_free(struct walk *w, struct flow_file *file)
{
    on_file_freed(w, file);
}

static void on_resized(void *context, struct flow_file *file, uint64_t size, const struct flow_at *at)
{
    struct walk *w = context;
    for (size_t i = 0; i < ADAPTERS; i++)
        if (protocol_adapters[i]->resized)
            protocol_adapters[i]->resized(w->state[i], w, file->path, size, at);
}

void walk_test_resized(struct walk *w, const char *path, uint64_t size, const struct flow_at *at)
{
    struct flow_file file = {.path = (char *)path};
    on_resized(w, &file, size, at);
}

static void on_renamed(void *context, const char *from, const char *to, const struct flow_at *at)
{
    struct walk *w = context;
    for (size_t i = 0; i < ADAPTERS; i++)
        if (protocol_adapters[i]->renamed)
            protocol_adapters[i]->renamed(w->state[i], w, from, to, at);
}

void walk_test_renamed(struct walk *w, const char *from, const char *to, const struct flow_at *at)
{
    on_renamed(w, from, to, at);
}

static void on_removed(void *context, const char *path, const struct flow_at *at)
{
    struct walk *w = context;
    for (size_t i = 0; i < ADAPTERS; i++)
        if (protocol_adapters[i]->removed)
            protocol_adapters[i]->removed(w->state[i], w, path, at);
}

void walk_test_removed(struct walk *w, const char *path, const struct flow_at *at)
{
    on_removed(w, path, at);
}

static void on_listed(void *context, const char *directory, struct trace_bytes dirents, const struct flow_at *at)
{
    struct walk *w = context;
    for (size_t i = 0; i < ADAPTERS; i++)
        if (protocol_adapters[i]->listed)
            protocol_adapters[i]->listed(w->state[i], w, directory, dirents, at);
}

static void on_file_read(void *context, const char *path, struct trace_bytes bytes, const struct flow_at *at)
{
    struct walk *w = context;
    if (w->on.file_read)
        w->on.file_read(w->on.context, path, bytes, at);
}

void **walk_file_user(struct flow_file *file)
{
    return &file_state(file)->user;
}

/* --- connections --- */

#define SPEAKS_MIN 8 /* shorter ones wake a thread, or may begin anything */

/* Whether an adapter knows them, or may when more has come. */
static bool on_speaks(void *context, const uint8_t *data, size_t length)
{
    (void)context;
    for (size_t i = 0; i < ADAPTERS && length >= SPEAKS_MIN; i++)
        if (protocol_adapters[i]->probe && protocol_adapters[i]->probe(data, length) != 0)
            return true;
    return false;
}

static void on_opened(void *context, struct flow_connection *c, struct flow_end *end)
{
    struct walk *w = context;
    if (!c->user)
        c->user = xcalloc(1, sizeof(struct connection_state));
    struct connection_state *cs = c->user;
    for (int i = 0; i < 2; i++) {
        cs->way[end->side][i].end = end;
        cs->way[end->side][i].direction = i;
        cs->way[end->side][i].other = &cs->way[end->side][!i];
    }
    if (w->on.opened)
        w->on.opened(w->on.context, c, end);
}

static void tell_message(void *context, struct way *way, uint64_t end_offset, size_t length, const char *name,
                         const struct flow_at *at)
{
    struct walk *w = context;
    const struct connection_state *cs = w->generic && way->end ? way->end->connection->user : NULL;
    if (w->on.message && way->end && !(cs && cs->is_generic))
        w->on.message(w->on.context, way->end, way->direction, end_offset, length, name, at);
}

void walk_frame(struct walk *w, const struct way *way, const struct http2_frame *frame, const struct flow_at *at)
{
    if (w->on.frame && way->end)
        w->on.frame(w->on.context, way->end, way->direction, frame, at);
}

void walk_way_bytes(struct walk *w, struct way *way, const uint8_t *data, size_t length, const struct flow_at *at)
{
    struct way_input in = {w, w, protocol_adapters, at, adapter_state, tell_message, 0};
    way_bytes(&in, way, data, length);
}

/* A walk may leave out events, so records of earlier events are skipped. */
static bool record_find(struct walk *w, struct derived *records, const struct flow_at *at, struct derived_record *out)
{
    int found = 0;
    while (records && (found = derived_next(records, at->process, at->sequence, out)) > 0) {
        if (out->sequence == at->sequence)
            return true;
    }
    w->is_damaged |= found < 0;
    return false;
}

struct generic_place {
    struct walk *walk;
    const struct way *way; /* NULL: a parcel */
    const struct flow_at *at;
    struct derived_record record;
};

static void generic_fact_tell(void *context, const struct raft_fact *stored)
{
    const struct generic_place *p = context;
    struct raft_fact fact = *stored;
    walk_fact(p->walk, &generic, p->at, &fact);
    if (!fact.message || !p->walk->on.message || !p->way)
        return;
    struct flow_end *end = p->way->end;
    struct connection_state *cs = end->connection->user;
    uint64_t *told = &cs->told[end->side][p->way->direction];
    const uint64_t length = p->record.position > *told ? p->record.position - *told : 1;
    *told += length;
    p->walk->on.message(p->walk->on.context, end, p->way->direction, *told, length, fact.message->name, p->at);
}

static void generic_tell(struct walk *w, const struct way *way, const struct flow_at *at)
{
    struct generic_place p = {w, way, .at = at};
    while (record_find(w, w->generic, at, &p.record)) {
        if (p.record.channel == GENERIC_CLAIM && way)
            ((struct connection_state *)way->end->connection->user)->is_generic = true;
        else if (p.record.channel == GENERIC_CONTENT) /* for those who search entries: protocol/entry_names.h */
            entry_content(&(struct raft_entry){0}, 'c', p.record.data, p.record.length);
        else if (!facts_decode(p.record.data, p.record.length, *FACTS_VERSION - '0', generic_fact_tell, &p))
            w->is_damaged = true;
    }
}

static bool on_parcel(void *context, const struct flow_parcel *parcel)
{
    struct walk *w = context;
    bool is_wanted = w->on.parcel && w->on.parcel(w->on.context, parcel);
    if (w->on.hint)
        is_wanted |= generic_hint_parcel(w->on.hint, parcel);
    if (w->generic)
        generic_tell(w, NULL, &parcel->at);
    return is_wanted || w->generic;
}

static void content_pass(struct walk *w, struct way *way, const uint8_t *data, size_t length, const struct flow_at *at)
{
    if (!length)
        return;
    if (w->on.content)
        w->on.content(w->on.context, way->end, way->direction, way->total, data, length, at);
    if (w->on.hint && way->direction == FLOW_SENT)
        generic_hint_bytes(w->on.hint, way->total, data, length);
    if (w->generic)
        generic_tell(w, way, at);
    walk_way_bytes(w, way, data, length, at);
}

static void on_bytes(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                     const struct flow_at *at)
{
    struct walk *w = context;
    struct connection_state *cs = end->connection->user;
    if (w->on.bytes)
        w->on.bytes(w->on.context, end, way, data, length, at);
    if (!cs)
        return;

    struct way *to = &cs->way[end->side][way];
    struct derived_record plain;
    if (!record_find(w, w->plain_text, at, &plain)) {
        content_pass(w, to, data, length, at);
        return;
    }
    to->is_decrypted = true;
    content_pass(w, to, plain.data, plain.length, at);
    content_pass(w, to, NULL, plain.channel, at);
}

static void on_unsent(void *context, struct flow_end *end, size_t length)
{
    struct walk *w = context;
    struct connection_state *cs = end->connection->user;
    if (cs && !cs->way[end->side][FLOW_SENT].is_decrypted) /* TLS goes on with the same record, or not at all */
        way_unsent(&cs->way[end->side][FLOW_SENT], length);
    if (w->on.unsent)
        w->on.unsent(w->on.context, end);
}

static void on_closed(void *context, struct flow_end *end, const struct flow_at *at)
{
    struct walk *w = context;
    if (w->on.closed)
        w->on.closed(w->on.context, end, at);
}

static void on_freed(void *context, struct flow_connection *c)
{
    struct walk *w = context;
    struct connection_state *cs = c->user;
    if (!cs)
        return;
    struct way_input in = {w, w, protocol_adapters, NULL, adapter_state, tell_message, 0};
    for (int i = 0; i < 4; i++)
        way_end(&in, &cs->way[i / 2][i % 2]);
    if (w->on.freed)
        w->on.freed(w->on.context, c, cs->user);
    for (int i = 0; i < 4; i++)
        way_fini(&cs->way[i / 2][i % 2]);
    free(cs);
    c->user = NULL;
}

void **walk_connection_user(struct flow_connection *c)
{
    struct connection_state *cs = c->user;
    return cs ? &cs->user : NULL;
}

struct way *walk_test_way(struct walk *w, enum flow_way direction)
{
    struct way *way = xcalloc(1, sizeof *way);
    (void)w;
    way->direction = direction;
    return way;
}

void walk_test_way_free(struct way *way)
{
    if (way)
        way_fini(way);
    free(way);
}

/* --- processes and faults --- */

static const struct protocol_adapter process = {.name = "process"};

/* A forked child is the program that its parent is. */
static void on_start(struct walk *w, const struct trace_event *event, const struct flow_at *at)
{
    struct trace_bytes map = event->field_bytes[0];
    struct unpack path, parent;
    struct raft_fact fact = {.kind = RAFT_FACT_START, .text = ""};
    char program[4096] = "";
    if (trace_map_find(map, "exe", &path) && path.type == UNPACK_STR)
        snprintf(program, sizeof program, "%.*s", (int)(path.length < sizeof program ? path.length : sizeof program),
                 (const char *)path.data);
    else if (trace_map_find(map, "parent", &parent) && parent.type == UNPACK_INT)
        snprintf(program, sizeof program, "%s", name_get(&w->programs, (uint32_t)parent.value));
    if (w->programs.count < PROGRAMS_MAX)
        name_put(&w->programs, at->process, text_base_name(program));
    fact.text = text_base_name(program);
    walk_fact(w, &process, at, &fact);
}

static void on_fault(struct walk *w, const struct trace_event *event, const struct flow_at *at)
{
    struct trace_bytes what = event->field_bytes[0], peer = event->field_bytes[2];
    char text[64];
    struct raft_fact fact = {.kind = RAFT_FACT_FAULT, .text = text, .fault = FAULT_KINDS};
    snprintf(text, sizeof text, "%.*s", (int)(what.length < sizeof text ? what.length : sizeof text),
             what.data ? (const char *)what.data : "");
    fact.fault = fault_kind_of(text, strlen(text));
    snprintf(fact.peer, sizeof fact.peer, "%.*s", (int)(peer.length < sizeof fact.peer ? peer.length : sizeof fact.peer),
             peer.data ? (const char *)peer.data : "");
    walk_fact(w, &process, at, &fact);
}

/* --- the walk --- */

bool walk_wants(int32_t code)
{
    return code == TRACE_MARK || code == TRACE_FAULT || flow_wants(code);
}

void walk_event(struct walk *w, const struct trace_event *event)
{
    struct flow_at at = flow_at(event);
    for (size_t i = 0; i < ADAPTERS && event->code == TRACE_MARK; i++)
        if (protocol_adapters[i]->mark)
            protocol_adapters[i]->mark(w->state[i], w, event, &at);
    if (event->code == TRACE_START)
        on_start(w, event, &at);
    else if (event->code == TRACE_FAULT)
        on_fault(w, event, &at);
    if (w->on.hint && !w->on.hint->has_lines)
        w->on.hint->has_lines = state_output_is_in(event);
    flow_event(w->flow, event);
}

static void attach(struct walk *w, struct store *s, enum sources_scope scope)
{
    host_table_read(&w->hosts, s);
    w->plain_text = derived_open(s, DERIVED_PLAIN_TEXT);
    w->generic = sources_attach(w->sources, s, scope) ? derived_open(s, DERIVED_GENERIC) : NULL;
}

void walk_attach_traffic(struct walk *w, struct store *s)
{
    attach(w, s, SOURCES_TRAFFIC);
}

void walk_attach(struct walk *w, struct store *s)
{
    attach(w, s, w->on.wants_all_sources ? SOURCES_ALL : SOURCES_CHOSEN);
}

bool walk_step(struct walk *w, const struct trace_event *event)
{
    if (!sources_see_event(w->sources, event))
        return false;
    if (walk_wants(event->code))
        walk_event(w, event);
    return !w->is_damaged;
}

struct walk *walk_create(const struct walk_listener *listener)
{
    struct walk *w = xcalloc(1, sizeof *w);
    const struct flow_handler handler = {
        .context = w, .speaks = on_speaks, .opened = on_opened, .bytes = on_bytes, .unsent = on_unsent, .closed = on_closed, .freed = on_freed,
        .written = on_written, .synced = on_synced, .resized = on_resized, .renamed = on_renamed, .removed = on_removed, .listed = on_listed,
        .file_freed = on_file_freed, .file_read = on_file_read,
        .read = on_read, .failed = on_failed, .parcel = on_parcel,
    };
    w->on = *listener;
    w->sources = sources_create((struct fact_sink){listener->fact, listener->context}, listener->hint);
    w->flow = flow_create(&handler);
    for (size_t i = 0; i < ADAPTERS; i++)
        if (protocol_adapters[i]->create)
            w->state[i] = protocol_adapters[i]->create();
    return w;
}

void walk_destroy(struct walk *w)
{
    if (!w)
        return;
    flow_destroy(w->flow);
    sources_destroy(w->sources);
    derived_close(w->plain_text);
    derived_close(w->generic);
    for (size_t i = 0; i < ADAPTERS; i++)
        if (protocol_adapters[i]->destroy)
            protocol_adapters[i]->destroy(w->state[i]);
    map_free(&w->nodes);
    map_free(&w->clusters);
    map_free(&w->addresses);
    map_free(&w->programs);
    free(w);
}

/* --- protocol.h --- */

const char *protocol_name(const char *name)
{
    for (size_t i = 0; i < ADAPTERS; i++)
        if (!strcmp(protocol_adapters[i]->name, name))
            return protocol_adapters[i]->name;
    if (!strcmp(name, PROBED_PROTOCOL))
        return PROBED_PROTOCOL;
    if (!strcmp(name, STATE_PROTOCOL))
        return STATE_PROTOCOL;
    if (protocol_is_generic(name))
        return generic.name;
    return strcmp(process.name, name) ? "" : process.name;
}

bool protocol_walk(struct store *s, raft_fact_fn fn, void *context, struct drd_error *e)
{
    const struct walk_listener listener = {.context = context, .fact = fn};
    return protocol_walk_all(s, &listener, e);
}

bool protocol_walk_all(struct store *s, const struct walk_listener *listener, struct drd_error *e)
{
    if (store_has(s, STORE_FACTS))
        return facts_walk(s, listener->fact, listener->context, e);
    struct trace_event event;
    struct walk *w = walk_create(listener);
    struct timeline *t = timeline_open(s, e);
    int more = t ? 1 : -1;
    walk_attach(w, s);
    while (more > 0 && (more = timeline_next(t, &event, e)) > 0)
        if (!walk_step(w, &event))
            more = error_set(e, DRD_EXIT_FATAL, "%s: damaged: its probed facts or plain text cannot be read", store_path(s)) - 1;
        else if (listener->event && !listener->event(listener->context, &event))
            more = 0;
    timeline_close(t);
    walk_destroy(w);
    return more == 0;
}
