#include "index/index.h"

#include <stdlib.h>
#include <string.h>

#include "generic/generic.h"
#include "index/index_tables.h"
#include "protocol/mark.h"
#include "simulate/plan.h"
#include "sources/plain_text.h"
#include "sources/sources.h"
#include "store/hosts.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "trace/request_mark.h"
#include "util/alloc.h"
#include "util/map.h"

#define PENDING_WRITES_MAX 16384 /* of one file, waiting for its fsync */
#define DRAW_BYTES_MAX 64
#define SAID_MAX 256 /* Raft messages in one message of a protocol */

struct pending_write {
    uint32_t process;
    uint64_t sequence, time, offset, length, number;
};

struct index_file {
    struct pending_write *write;
    size_t count, capacity;
};

/* When the last event of a thread was, and the one before the TRACE_TIME that it was, if so. */
struct thread_clock {
    uint64_t key, last, stamped;
};

struct index {
    sqlite3 *db;
    struct store *run;                  /* NULL: the events come from elsewhere */
    sqlite3_stmt *statement[INDEX_STATEMENTS];
    struct batch *batch[INDEX_BATCHES];
    struct walk *walk;
    struct map names, paths;            /* key of the text to its number */
    struct thread_clock *thread;
    struct map thread_number;           /* place in `thread`, plus one */
    size_t threads, threads_capacity, thread_at_hand;
    uint64_t begin;                     /* ns: when the run began */
    struct index_said said[SAID_MAX];   /* what the message at hand says, by the Raft messages in it */
    size_t saids;
    int64_t synced;                     /* path that the event at hand made durable; -1: none, or many */
    size_t synceds;
    struct map drops;                   /* the sends that the run's plan has dropped, by process and event */
    struct source_hint hint;
    bool has_tls;
    bool failed;
};

/* --- statements --- */

static struct batch *batch_of(const struct index *x, enum index_statement which)
{
    return x->batch[which - INDEX_STATEMENTS];
}

static bool index_step(struct index *x, enum index_statement which)
{
    if (which >= INDEX_STATEMENTS) {
        x->failed |= !batch_next(batch_of(x, which));
        return !x->failed;
    }
    sqlite3_stmt *s = x->statement[which];
    x->failed |= sqlite3_step(s) != SQLITE_DONE;
    sqlite3_reset(s);
    sqlite3_clear_bindings(s);
    return !x->failed;
}

static void bind(struct index *x, enum index_statement which, int column, uint64_t value)
{
    if (which >= INDEX_STATEMENTS)
        batch_number(batch_of(x, which), column, (int64_t)value);
    else
        sqlite3_bind_int64(x->statement[which], column, (sqlite3_int64)value);
}

static void bind_text(struct index *x, enum index_statement which, int column, const char *text, size_t length)
{
    if (which >= INDEX_STATEMENTS)
        batch_text(batch_of(x, which), column, text, length);
    else
        sqlite3_bind_text(x->statement[which], column, text, (int)length, SQLITE_TRANSIENT);
}

/* A moment in the microseconds that rows have. */
static int64_t since_begin(const struct index *x, uint64_t time)
{
    return (int64_t)(time - x->begin + 500) / 1000;
}

/* The first three columns of most rows: process, sequence, time. */
static void bind_event(struct index *x, enum index_statement which, const struct flow_at *at)
{
    bind(x, which, 1, at->process);
    bind(x, which, 2, at->sequence);
    bind(x, which, 3, (uint64_t)since_begin(x, at->time));
}

/* The number of a word or path, given out in order of appearance: the most frequent ones come first and are short. */
static int64_t index_number(struct map *m, uint64_t key, bool *is_new)
{
    uintptr_t known = (uintptr_t)map_get(m, key);
    *is_new = !known;
    if (known)
        return (int64_t)known - 1;
    int64_t number = (int64_t)m->count;
    map_put(m, key, (void *)(uintptr_t)(number + 1));
    return number;
}

/* `type`: what a message of this name is in Raft; "" for other words. */
static int64_t index_typed_name(struct index *x, const char *text, const char *type)
{
    bool is_new;
    uint64_t key = 3 * map_text_key(text) + map_text_key(type);
    int64_t number = index_number(&x->names, key, &is_new);
    if (!is_new || x->failed)
        return number;
    bind(x, INSERT_NAME, 1, (uint64_t)number);
    bind_text(x, INSERT_NAME, 2, text, strlen(text));
    if (*type)
        bind_text(x, INSERT_NAME, 3, type, strlen(type));
    index_step(x, INSERT_NAME);
    return number;
}

static int64_t index_name(struct index *x, const char *text)
{
    return index_typed_name(x, text, "");
}

static int64_t index_path(struct index *x, const char *path)
{
    bool is_new;
    int64_t number = index_number(&x->paths, map_text_key(path), &is_new);
    if (!is_new || x->failed)
        return number;
    bind(x, INSERT_PATH, 1, (uint64_t)number);
    bind_text(x, INSERT_PATH, 2, path, strlen(path));
    index_step(x, INSERT_PATH);
    return number;
}

/* --- connections and messages --- */

static struct index_link *link_of(struct flow_connection *c)
{
    void **user = walk_connection_user(c);
    if (!*user) {
        struct index_link *l = *user = xcalloc(1, sizeof *l);
        l->id = c->id;
    }
    return *user;
}

static void bind_moment(struct index *x, enum index_statement which, int column, uint64_t time)
{
    sqlite3_bind_double(x->statement[which], column, (double)since_begin(x, time) / 1e6);
}

static void on_opened(void *context, struct flow_connection *c, struct flow_end *end)
{
    struct index *x = context;
    struct index_link *l = link_of(c);
    char local[FLOW_ADDRESS_MAX + 16], peer[FLOW_ADDRESS_MAX + 16];
    enum index_statement put = end->side == FLOW_CONNECTED ? PUT_A : PUT_B;
    l->paired = c->paired;
    l->process[end->side] = end->opened.process;
    flow_address_text(&end->local, local, sizeof local);
    flow_address_text(&end->peer, peer, sizeof peer);
    bind(x, INSERT_CONNECTION, 1, c->id);
    index_step(x, INSERT_CONNECTION);
    bind(x, put, 1, c->id);
    bind(x, put, 2, end->opened.process);
    bind(x, put, 3, end->opened.sequence);
    bind_text(x, put, 4, local, strlen(local));
    bind_text(x, put, 5, peer, strlen(peer));
    bind_moment(x, put, 6, end->opened.time);
    index_step(x, put);
}

static bool is_dropped(const struct index *x, const struct flow_at *at)
{
    return x->drops.count && map_get(&x->drops, map_pair_key(at->process, at->sequence));
}

static void on_bytes(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                     const struct flow_at *at)
{
    struct index *x = context;
    x->has_tls |= plain_text_is_hello(end, way, data, length);
    if (way == FLOW_SENT && is_dropped(x, at)) {
        struct index_link *l = link_of(end->connection);
        l->dropped[end->side] += length;
        l->dropped_end[end->side] = end->offset[way] + length;
    }
}

static void on_closed(void *context, struct flow_end *end, const struct flow_at *at)
{
    struct index *x = context;
    struct index_link *l = link_of(end->connection);
    enum index_statement close = end->side == FLOW_CONNECTED ? CLOSE_A : CLOSE_B;
    bind(x, close, 1, end->connection->id);
    bind(x, close, 2, l->process[end->side]);
    if (at->process) { /* else it was still open at the end of the run, or its process was killed */
        bind(x, close, 3, at->sequence);
        bind_moment(x, close, 4, at->time);
    }
    index_step(x, close);
}

/* What a message says, in the words of the paper. -1: nothing of the kind. */
struct index_said index_said_of(const struct raft_message *m)
{
    struct index_said said = {.type = m->type, .term = m->term ? (int64_t)m->term : -1, .log_index = -1, .entries = -1,
                              .commit = -1, .success = -1};
    switch (m->type) {
    case RAFT_APPEND_ENTRIES:
        said.entries = (int64_t)m->entries;
        said.log_index = (int64_t)(m->entries && m->entry ? m->entry[m->entries - 1].index : m->prev_index + m->entries);
        said.commit = (int64_t)m->commit;
        break;
    case RAFT_REQUEST_VOTE: case RAFT_TIMEOUT_NOW: case RAFT_INSTALL_SNAPSHOT:
        said.log_index = (int64_t)m->prev_index;
        break;
    case RAFT_APPEND_ENTRIES_RESULT: case RAFT_CLIENT_RESULT:
        said.log_index = m->match ? (int64_t)m->match : -1;
        said.success = m->success;
        break;
    case RAFT_REQUEST_VOTE_RESULT: case RAFT_INSTALL_SNAPSHOT_RESULT:
        said.success = m->success;
        break;
    default:
        break;
    }
    return said;
}

static void on_fact(void *context, const struct raft_fact *fact)
{
    struct index *x = context;
    if (fact->kind == RAFT_FACT_FAULT) {
        const struct flow_at at = {fact->process, fact->sequence, fact->time, fact->thread};
        bind_event(x, INSERT_FAULT, &at);
        bind(x, INSERT_FAULT, 4, (uint64_t)index_name(x, fact->text));
        if (*fact->peer)
            bind_text(x, INSERT_FAULT, 5, fact->peer, strlen(fact->peer));
        index_step(x, INSERT_FAULT);
    }
    if (fact->message && x->saids < SAID_MAX && !fact_is_marked_message(fact)) /* A mark is on no connection. */
        x->said[x->saids++] = index_said_of(fact->message);
}

static void bind_known(struct index *x, int column, int64_t value)
{
    if (value >= 0)
        bind(x, INSERT_MESSAGE, column, (uint64_t)value);
}

static bool message_row(void *context, const struct index_link *link, const struct index_part *sent,
                        const struct index_part *received)
{
    struct index *x = context;
    const struct index_part *part = sent ? sent : received;
    if (received && !part->said.type && received->said.type) /* requests of clients are told by the node that gets them */
        part = received;
    bind(x, INSERT_MESSAGE, 1, link->id);
    if (sent) {
        bind(x, INSERT_MESSAGE, 2, sent->process);
        bind(x, INSERT_MESSAGE, 3, sent->sequence);
        bind(x, INSERT_MESSAGE, 6, (uint64_t)since_begin(x, sent->time));
    }
    if (received) {
        bind(x, INSERT_MESSAGE, 4, received->process);
        bind(x, INSERT_MESSAGE, 5, received->sequence);
        bind(x, INSERT_MESSAGE, 7, (uint64_t)(since_begin(x, received->time) - (sent ? since_begin(x, sent->time) : 0)));
    } else if (link->paired) { /* never read; who should have is known */
        bind(x, INSERT_MESSAGE, 4, link->process[link->process[0] == sent->process]);
    }
    bind(x, INSERT_MESSAGE, 8, part->length);
    bind(x, INSERT_MESSAGE, 9, (uint64_t)part->name);
    bind_known(x, 10, part->said.term);
    bind_known(x, 11, part->said.log_index);
    bind_known(x, 12, part->said.entries);
    bind_known(x, 13, part->said.commit);
    bind_known(x, 14, part->said.success);
    return index_step(x, INSERT_MESSAGE);
}

static bool part_add(struct index *x, struct index_link *l, enum flow_side side, enum flow_way way, const struct index_part *part)
{
    return way == FLOW_SENT ? index_link_sent(l, side, part, message_row, x)
                            : index_link_received(l, !side, part, message_row, x);
}

/* One message of a protocol may hold several of Raft: each is a row. They end one byte apart, so that the other end tells
 * them apart; the first has the length of all. */
static void on_message(void *context, struct flow_end *end, enum flow_way way, uint64_t end_offset, size_t length,
                       const char *name, const struct flow_at *at)
{
    static const struct index_said nothing = {.term = -1, .log_index = -1, .entries = -1, .commit = -1, .success = -1};
    struct index *x = context;
    struct index_link *l = link_of(end->connection);
    size_t count = x->saids && x->saids <= length ? x->saids : 1;
    l->process[end->side] = at->process; /* who accepts and who talks may be parent and child */
    const bool is_lost = way == FLOW_SENT && (is_dropped(x, at) || end_offset - length < l->dropped_end[end->side]);
    if (way == FLOW_SENT && !is_lost)
        end_offset -= l->dropped[end->side];
    for (size_t i = 0; i < count; i++) {
        const struct index_said *said = x->saids ? &x->said[i] : &nothing;
        const struct index_part part = {
            .end = end_offset - (count - 1 - i), .length = i ? 0 : length, .sequence = at->sequence, .time = at->time,
            .process = at->process, .name = index_typed_name(x, name, raft_type_name(said->type)), .said = *said,
        };
        x->failed |= is_lost ? !message_row(x, l, &part, NULL) : !part_add(x, l, end->side, way, &part);
    }
    x->saids = 0;
}

static void on_freed(void *context, struct flow_connection *c, void *user)
{
    struct index *x = context;
    (void)c;
    if (user)
        x->failed |= !index_link_finish(user, message_row, x);
    free(user);
}

/* --- files --- */

static struct index_file *file_of(struct flow_file *file)
{
    void **user = walk_file_user(file);
    if (!*user)
        *user = xcalloc(1, sizeof(struct index_file));
    return *user;
}

static void write_row(struct index *x, const char *path, const struct pending_write *p, const struct flow_at *synced)
{
    const struct flow_at at = {p->process, p->sequence, p->time, 0};
    bind_event(x, INSERT_WRITE, &at);
    bind(x, INSERT_WRITE, 4, (uint64_t)index_path(x, path));
    bind(x, INSERT_WRITE, 5, p->offset);
    bind(x, INSERT_WRITE, 6, p->length);
    bind(x, INSERT_WRITE, 7, synced->sequence - p->sequence);
    bind(x, INSERT_WRITE, 8, (uint64_t)(since_begin(x, synced->time) - since_begin(x, p->time)));
    index_step(x, INSERT_WRITE);
}

static void pending_push(struct index_file *f, const struct pending_write *p)
{
    if (f->count == PENDING_WRITES_MAX) { /* never synced, as logs for people are not: forget the oldest half */
        f->count = PENDING_WRITES_MAX / 2;
        memmove(f->write, f->write + f->count, f->count * sizeof *f->write);
    }
    ARRAY_GROW(f->write, f->count + 1, f->capacity);
    f->write[f->count++] = *p;
}

static void on_written(void *context, const struct flow_write *w)
{
    struct index *x = context;
    struct index_file *f = file_of(w->file);
    struct pending_write p = {w->done.process, w->begun.sequence, w->begun.time, w->offset, w->length, w->number};
    if (w->durable)
        write_row(x, w->file->path, &p, &w->done);
    else
        pending_push(f, &p);
}

static void on_synced(void *context, struct flow_file *file, uint64_t number, const struct flow_at *at)
{
    struct index *x = context;
    struct index_file *f = file->writes ? file_of(file) : NULL;
    size_t kept = 0;
    x->synced = x->synceds++ ? -1 : index_path(x, file->path);
    for (size_t i = 0; f && i < f->count; i++) {
        struct pending_write *p = &f->write[i];
        if (p->number > number || unsynced_write_is_lost(&file->unsynced, p->number))
            f->write[kept++] = *p;
        else if (p->process == at->process) /* sequence numbers of two processes cannot be told as a distance */
            write_row(x, file->path, p, at);
    }
    if (f)
        f->count = kept;
}

static void on_file_freed(void *context, struct flow_file *file)
{
    void **user = walk_file_user(file);
    struct index_file *f = *user;
    (void)context;
    if (!f)
        return;
    free(f->write);
    free(f);
    *user = NULL;
}

/* --- draws and timers --- */

static void draw_row(struct index *x, const struct flow_at *at, const char *source, struct trace_bytes bytes, int64_t value)
{
    bind_event(x, INSERT_DRAW, at);
    bind(x, INSERT_DRAW, 4, (uint64_t)index_name(x, source));
    if (bytes.data)
        batch_blob(batch_of(x, INSERT_DRAW), 5, bytes.data, bytes.length < DRAW_BYTES_MAX ? bytes.length : DRAW_BYTES_MAX);
    else
        bind(x, INSERT_DRAW, 5, (uint64_t)value);
    index_step(x, INSERT_DRAW);
}

static void timer_row(struct index *x, const struct flow_at *at, uint64_t deadline, const char *kind, bool expired)
{
    bind_event(x, INSERT_TIMER, at);
    bind(x, INSERT_TIMER, 4, (uint64_t)index_name(x, kind));
    bind(x, INSERT_TIMER, 5, (uint64_t)since_begin(x, deadline));
    bind(x, INSERT_TIMER, 6, expired);
    index_step(x, INSERT_TIMER);
}

static void on_file_read(void *context, const char *path, struct trace_bytes bytes, const struct flow_at *at)
{
    struct index *x = context;
    if (!strcmp(path, "timerfd"))
        timer_row(x, at, at->time, "timerfd", true);
    else if (!strcmp(path, "/dev/urandom") || !strcmp(path, "/dev/random"))
        draw_row(x, at, path, bytes, 0);
}

static void field_text(const struct trace_event *event, int i, char *out, size_t size)
{
    size_t length = event->field_bytes[i].data ? event->field_bytes[i].length : 0;
    length = length < size ? length : size - 1;
    if (length)
        memcpy(out, event->field_bytes[i].data, length);
    out[length] = '\0';
}

static void on_draw(struct index *x, const struct trace_event *event, const struct flow_at *at)
{
    char source[32];
    field_text(event, 0, source, sizeof source);
    draw_row(x, at, source, event->field_bytes[1], event->field[1]);
}

static void on_timer(struct index *x, const struct trace_event *event, const struct flow_at *at)
{
    char kind[128];
    field_text(event, 0, kind, 48);
    size_t n = strlen(kind);
    kind[n] = ' ';
    field_text(event, 3, kind + n + 1, sizeof kind - n - 1);
    if (!kind[n + 1])
        kind[n] = '\0';
    timer_row(x, at, at->time + (uint64_t)event->field[1], kind, false);
}

static void on_timerfd(struct index *x, const struct trace_event *event, const struct flow_at *at)
{
    struct trace_bytes spec = event->input[2]; /* struct itimerspec: interval, value */
    int64_t value[4];
    if (event->result != 0 || !spec.data || spec.length < sizeof value)
        return;
    memcpy(value, spec.data, sizeof value);
    uint64_t ns = (uint64_t)value[2] * 1000000000u + (uint64_t)value[3];
    const struct host *host = x->run ? host_of(x->run, at->process) : NULL;
    const uint64_t moment = host ? host_time(&host->clock, ns) : ns;
    if (ns)
        timer_row(x, at, event->argument[1] & 1 ? moment : at->time + ns, "timerfd", false);
}

static void on_mark(struct index *x, const struct trace_event *event, const struct flow_at *at)
{
    if (mark_is_of_request(event->field[0])) /* DRD's own client is no node that marks. */
        return;
    struct trace_bytes text = event->field_bytes[4];
    bind_event(x, INSERT_MARK, at);
    for (int i = 0; i < 4; i++)
        bind(x, INSERT_MARK, 4 + i, (uint64_t)event->field[i]);
    if (text.data && text.length)
        bind_text(x, INSERT_MARK, 8, (const char *)text.data, text.length);
    index_step(x, INSERT_MARK);
}

static void index_named(struct index *x, const struct trace_event *event, const struct flow_at *at)
{
    switch (event->code) {
    case TRACE_DRAW: on_draw(x, event, at); break;
    case TRACE_TIMER: on_timer(x, event, at); break;
    case TRACE_MARK: on_mark(x, event, at); break;
    case SYS_timerfd_settime: on_timerfd(x, event, at); break;
    case SYS_getrandom:
        if (event->result > 0)
            draw_row(x, at, "getrandom", event->output[0], 0);
        break;
    default:
        if (event->code >= 0 && trace_timed_out(event))
            timer_row(x, at, at->time, trace_code_name(event->code), true);
        break;
    }
}

/* --- how long a program waited for its disk --- */

static uint64_t thread_key(const struct flow_at *at)
{
    return (uint64_t)at->process << 32 | at->thread;
}

/* Made anew where the thread was not met before: its clock stands where the event is. */
static struct thread_clock *thread_clock(struct index *x, const struct flow_at *at)
{
    const uint64_t key = thread_key(at);
    if (x->thread_at_hand < x->threads && x->thread[x->thread_at_hand].key == key)
        return &x->thread[x->thread_at_hand];
    uintptr_t known = (uintptr_t)map_get(&x->thread_number, key);
    if (!known) {
        ARRAY_GROW(x->thread, x->threads + 1, x->threads_capacity);
        x->thread[x->threads++] = (struct thread_clock){key, at->time, at->time};
        known = x->threads;
        map_put(&x->thread_number, key, (void *)known);
    }
    x->thread_at_hand = known - 1;
    return &x->thread[x->thread_at_hand];
}

/* The recorder notes the time before and after these calls, both in front of the call's own record. */
static void sync_row(struct index *x, const struct trace_event *event, const struct flow_at *at)
{
    const uint64_t began = thread_clock(x, at)->stamped;
    bind_event(x, INSERT_SYNC, at);
    bind(x, INSERT_SYNC, 4, (uint64_t)(since_begin(x, at->time) - since_begin(x, began)));
    bind(x, INSERT_SYNC, 5, (uint64_t)index_name(x, trace_code_name(event->code)));
    if (x->synceds == 1)
        bind(x, INSERT_SYNC, 6, (uint64_t)x->synced);
    bind(x, INSERT_SYNC, 7, (uint64_t)event->result);
    index_step(x, INSERT_SYNC);
}

static void index_syncs(struct index *x, const struct trace_event *event, const struct flow_at *at)
{
    if (call_syncs(event->code) && event->complete)
        sync_row(x, event, at);
    x->synceds = 0;
    if (event->code == TRACE_SWITCH) /* its time is that of another thread */
        return;
    struct thread_clock *clock = thread_clock(x, at);
    clock->stamped = event->code == TRACE_TIME ? clock->last : at->time;
    clock->last = at->time;
}

/* --- the pass --- */

static bool index_error(struct index *x, struct drd_error *e)
{
    return error_set(e, DRD_EXIT_FATAL, "index the run: %s", sqlite3_errmsg(x->db));
}

/* When the first process began: from there on `drd log` counts, too. */
static uint64_t run_begin(sqlite3 *db)
{
    sqlite3_stmt *s = NULL;
    uint64_t begin = 0;
    if (sqlite3_prepare_v2(db, "SELECT min(start_time) FROM process", -1, &s, NULL) == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW)
        begin = (uint64_t)sqlite3_column_int64(s, 0);
    sqlite3_finalize(s);
    return begin;
}

struct index *index_create(sqlite3 *db, enum index_place place, struct drd_error *e)
{
    struct index *x = xcalloc(1, sizeof *x);
    const struct walk_listener listener = {
        .context = x, .fact = on_fact, .message = on_message, .opened = on_opened, .closed = on_closed, .freed = on_freed,
        .written = on_written, .synced = on_synced, .file_freed = on_file_freed, .file_read = on_file_read, .bytes = on_bytes,
        .hint = &x->hint,
    };
    x->db = db;
    x->begin = run_begin(db);
    x->walk = walk_create(&listener);
    if (index_tables_make(db, place) && index_tables_prepare(db, x->statement, x->batch))
        return x;
    index_error(x, e);
    index_destroy(x);
    return NULL;
}

bool index_event(struct index *x, const struct trace_event *event, struct drd_error *e)
{
    struct flow_at at = flow_at(event);
    if (walk_wants(event->code))
        walk_event(x->walk, event);
    x->saids = 0; /* A message in a datagram or a pipe has no connection, and so no row. */
    index_named(x, event, &at);
    index_syncs(x, event, &at);
    return !x->failed || index_error(x, e);
}

bool index_finish(struct index *x, struct drd_error *e)
{
    walk_destroy(x->walk);
    x->walk = NULL;
    for (int i = 0; i < INDEX_BATCHES && !x->failed; i++) /* SQLite tells the last error alone */
        x->failed = !batch_flush(x->batch[i]);
    return !x->failed || index_error(x, e);
}

void index_destroy(struct index *x)
{
    if (!x)
        return;
    walk_destroy(x->walk);
    for (int i = 0; i < INDEX_STATEMENTS; i++)
        sqlite3_finalize(x->statement[i]);
    for (int i = 0; i < INDEX_BATCHES; i++)
        batch_destroy(x->batch[i]);
    map_fini(&x->drops);
    map_fini(&x->names);
    map_fini(&x->paths);
    map_fini(&x->thread_number);
    free(x->thread);
    free(x);
}

static uint64_t events_total(struct store *s)
{
    const struct run *run = run_of(s, NULL);
    uint64_t total = 0;
    if (!run)
        return 0;
    for (size_t i = 0; i < run->processes; i++)
        total += run->process[i].events;
    return total;
}

static struct map drops_read(struct store *s)
{
    struct map drops = {0};
    struct plan plan = {0};
    char *text = store_fact_text(s, "plan");
    const bool is_read = plan_read(&plan, text, &(struct drd_error){0});
    for (size_t i = 0; is_read && i < plan.count; i++) {
        if (plan.step[i].kind == PLAN_DROP)
            map_put(&drops, map_pair_key(plan.step[i].process, plan.step[i].event), s);
    }
    plan_fini(&plan);
    free(text);
    return drops;
}

/* Earlier releases made wrong rows only after a drop, so all other runs keep their index. */
static const char *version_of(struct store *s)
{
    struct map drops = store_has(s, STORE_STREAMS) ? drops_read(s) : (struct map){0};
    const bool has_drops = drops.count > 0;
    map_fini(&drops);
    return has_drops ? INDEX_VERSION " drops" : INDEX_VERSION;
}

static bool index_run(struct store *s, struct index *x, void (*progress)(void *context, uint64_t done, uint64_t total),
                      void *context, struct drd_error *e)
{
    const uint64_t step = 1 << 16;
    x->run = s;
    x->drops = drops_read(s);
    walk_attach_traffic(x->walk, s);
    struct timeline *t = timeline_open(s, e);
    struct trace_event event;
    uint64_t done = 0, total = progress ? events_total(s) : 0;
    int more = t ? 1 : -1;
    while (more > 0 && (more = timeline_next(t, &event, e)) > 0) {
        if (!index_event(x, &event, e))
            more = -1;
        if (progress && ++done % step == 0)
            progress(context, done, total);
    }
    timeline_close(t);
    return more == 0 && index_finish(x, e);
}

bool protocol_index(struct store *s, void (*progress)(void *context, uint64_t done, uint64_t total), void *context,
                    struct drd_error *e)
{
    if (protocol_is_indexed(s) || !store_has(s, STORE_STREAMS)) /* a redacted run has no bytes to index */
        return true;
    if (!store_begin(s, e))
        return false;
    struct index *x = index_create(store_database(s), INDEX_IN_RUN, e);
    bool good = x && index_run(s, x, progress, context, e) &&
                store_fact_set(s, PLAIN_TEXT_SEEN_FACT, x->has_tls ? "1" : "0", e);
    const struct source_hint hint = x ? x->hint : (struct source_hint){0};
    index_destroy(x);
    if (good && store_fact_set(s, "index_version", version_of(s), e))
        return store_commit(s, e) && (!sources_derive(s, &hint) || protocol_index(s, progress, context, e));
    sqlite3_exec(store_database(s), "ROLLBACK", NULL, NULL, NULL);
    return false;
}

bool protocol_is_indexed(struct store *s)
{
    char version[16];
    return store_fact(s, "index_version", version, sizeof version) && !strcmp(version, version_of(s));
}

void protocol_index_kept(const char *path)
{
    struct store *s = store_open(path, STORE_WRITE, NULL);
    if (s)
        protocol_index(s, NULL, NULL, NULL);
    store_close(s);
}

bool protocol_index_session(struct store *s, void (*progress)(void *context, uint64_t done, uint64_t total), void *context,
                            struct drd_error *e)
{
    sqlite3 *db = store_database(s);
    if (protocol_is_indexed(s))
        return true;
    if (sqlite3_exec(db, "PRAGMA query_only=0", NULL, NULL, NULL) != SQLITE_OK)
        return error_set(e, DRD_EXIT_FATAL, "index the run: %s", sqlite3_errmsg(db));
    bool good;
    if (!store_has(s, STORE_STREAMS)) {
        good = index_tables_old(db) || error_set(e, DRD_EXIT_FATAL, "read the rows of the run: %s", sqlite3_errmsg(db));
    } else {
        struct index *x = index_create(db, INDEX_IN_SESSION, e);
        good = x && index_run(s, x, progress, context, e);
        index_destroy(x);
    }
    sqlite3_exec(db, "PRAGMA query_only=1", NULL, NULL, NULL);
    return good;
}
