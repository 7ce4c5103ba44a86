#include "printed/state_output.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "printed/state_line.h"
#include "store/descriptors.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define BUFFER_UNIT 512 /* divides the size of every buffer of stdio, Java, Go and Rust */
#define ANY_THREAD UINT32_MAX
#define PREFIX_MOST 16384 /* bytes that are kept of a line without the marker */

struct unfinished {
    struct buffer text;
    bool has_marker, is_cut;
};

struct reading {
    struct output_listener on;
    struct descriptors *descriptors;
    struct map unfinished; /* by stream and thread */
    struct map entered;    /* the bytes of a write that has not returned, by process and thread */
    struct map printing;   /* the streams that have had a state line */
    struct map files;      /* the names of the files that have had one */
    struct map senders;    /* the processes that have sent something since their latest line */
};

/* The bytes of one call. */
struct piece {
    struct output_line line;
    uint64_t stream;
    const struct open_file *file; /* NULL: unknown */
    const char *data;
    size_t length;
    size_t lines; /* that it has ended so far */
};

static bool is_write(int32_t call)
{
    return call == SYS_write || call == SYS_writev || call == SYS_pwrite64 || call == SYS_pwritev;
}

static bool is_read(int32_t call)
{
    return call == SYS_read || call == SYS_readv || call == SYS_pread64 || call == SYS_recvfrom;
}

static const char *marker_in(const void *data, size_t length)
{
    return length ? memmem(data, length, STATE_MARKER, STATE_MARKER_LENGTH) : NULL;
}

bool state_output_is_in(const struct trace_event *event)
{
    return is_write(event->call) && event->input[1].data && marker_in(event->input[1].data, event->input[1].length);
}

/* Paths are relative to the directory of each process. */
static uint64_t name_key(const struct open_file *file)
{
    return map_text_key(text_base_name(file->path));
}

static bool is_kind(const struct open_file *file, enum open_kind kind)
{
    return file && file->kind == kind;
}

/* ---- lines ---- */

static void line_end(struct reading *r, struct piece *p, struct unfinished *u)
{
    struct output_line line = p->line;
    line.text = (const char *)u->text.data;
    line.length = u->text.length;
    line.is_cut = u->is_cut;
    line.is_buffered = p->lines && map_get(&r->senders, line.at.process);
    if (u->has_marker && state_line_find(line.text, line.length)) {
        p->lines++;
        r->on.line(r->on.context, &line);
    }
    u->text.length = 0;
    u->has_marker = u->is_cut = false;
}

/* The logger's prefix is kept, because it shows whether the marker is in a string. */
static void line_extend(struct unfinished *u, const char *data, size_t length)
{
    if (!length || u->is_cut)
        return;
    const size_t searched = u->text.length - MIN(u->text.length, STATE_MARKER_LENGTH);
    buffer_add(&u->text, data, length);
    u->has_marker = u->has_marker || marker_in(u->text.data + searched, u->text.length - searched);
    u->is_cut = u->has_marker && u->text.length > STATE_LINE_MOST;
    if (!u->has_marker && u->text.length > PREFIX_MOST) {
        memmove(u->text.data, u->text.data + u->text.length - STATE_MARKER_LENGTH, STATE_MARKER_LENGTH);
        u->text.length = STATE_MARKER_LENGTH;
    }
}

static void unfinished_free(struct unfinished *u)
{
    if (u)
        free(u->text.data);
    free(u);
}

/* A thread may write its line in pieces, between those of other threads. Any thread may continue a full buffer. */
static void piece_split(struct reading *r, struct piece *p)
{
    const uint64_t shared = map_pair_key(p->stream, ANY_THREAD);
    const uint64_t own = map_pair_key(p->stream, p->line.at.thread);
    struct unfinished *u = map_remove(&r->unfinished, own) ?: map_remove(&r->unfinished, shared);
    if (!u)
        u = xcalloc(1, sizeof *u);
    if (u->has_marker && marker_in(p->data, MIN(p->length, STATE_MARKER_LENGTH))) {
        u->is_cut = true;
        line_end(r, p, u);
    }

    const char *at = p->data, *end = at + p->length;
    for (const char *newline = memchr(at, '\n', p->length); newline;) {
        line_extend(u, at, (size_t)(newline - at));
        at = newline + 1;
        newline = memchr(at, '\n', (size_t)(end - at));
        p->line.next = at;
        p->line.next_length = newline ? (size_t)(newline - at) : 0;
        line_end(r, p, u);
    }
    line_extend(u, at, (size_t)(end - at));
    if (!u->text.length) {
        unfinished_free(u);
        return;
    }
    const uint64_t key = p->line.is_read || p->length % BUFFER_UNIT == 0 ? shared : own;
    unfinished_free(map_get(&r->unfinished, key));
    map_put(&r->unfinished, key, u);
}

/* ---- calls ---- */

static struct piece piece_of(const struct reading *r, const struct trace_event *event, struct trace_bytes bytes)
{
    struct piece p = {.line = {.at = flow_at(event), .is_read = is_read(event->call)}};
    p.file = descriptors_get(r->descriptors, descriptors_user(event), event->argument[0]);
    p.line.output = is_kind(p.file, OPEN_FILE) ? name_key(p.file) : (uint64_t)event->argument[0];
    const uint64_t parts[] = {event->process, p.line.output, (uint64_t)event->argument[0], p.line.is_read};
    p.stream = map_key(parts, sizeof parts);
    p.data = (const char *)bytes.data;
    p.length = bytes.data && event->result > 0 ? MIN(bytes.length, (size_t)event->result) : 0;
    return p;
}

static int output_of(const struct reading *r, const struct trace_event *event)
{
    return descriptors_output(r->descriptors, descriptors_user(event), event->argument[0]);
}

static void write_see(struct reading *r, const struct trace_event *event, struct trace_bytes bytes)
{
    struct piece p = piece_of(r, event, bytes);
    if (!p.length || (is_kind(p.file, OPEN_SOCKET) && !output_of(r, event)))
        return;
    piece_split(r, &p);
    if (!p.lines)
        return;
    map_remove(&r->senders, event->process);
    map_put(&r->printing, p.stream, r);
    if (is_kind(p.file, OPEN_FILE))
        map_put(&r->files, name_key(p.file), r);
}

/* A script or a source file may have such a line too, but no node has written it there. */
static void read_see(struct reading *r, const struct trace_event *event)
{
    struct piece p = piece_of(r, event, event->output[1]);
    const bool is_other_file = is_kind(p.file, OPEN_FILE) && !map_get(&r->files, name_key(p.file));
    if (p.length && !is_other_file)
        piece_split(r, &p);
}

/* Some nodes send their messages on standard output. */
static void send_see(struct reading *r, const struct trace_event *event)
{
    const struct piece p = piece_of(r, event, event->input[1]);
    const bool is_log = output_of(r, event) == STDERR_FILENO || map_get(&r->printing, p.stream);
    const bool is_channel = is_kind(p.file, OPEN_SOCKET) || is_kind(p.file, OPEN_PIPE);
    if (is_log || !is_channel)
        return;
    map_put(&r->senders, event->process, r);
    if (r->on.sent)
        r->on.sent(r->on.context, event->process);
}

/* Standard output is left out, because a node may print in the middle of a step. So is a futex, on which a thread
 * also waits for a lock, or for Python's turn. */
static void call_report(const struct reading *r, const struct trace_event *event)
{
    const struct flow_at at = flow_at(event);
    const bool is_call = event->call >= 0 && event->call != SYS_futex;
    const bool has_timeout = is_call && call_limit(event->call, event->argument).form != CALL_LIMIT_NONE;
    if (has_timeout || event->call == SYS_clock_nanosleep || event->code == TRACE_END) {
        r->on.called(r->on.context, &at, OUTPUT_WAITS);
        return;
    }
    const bool does_send = is_call && call_puts_to(event->call) == 0;
    const bool does_receive = is_call && call_gets_from(event->call, event->argument) == 0;
    if (!does_send && !does_receive)
        return;

    const struct open_file *file = descriptors_get(r->descriptors, descriptors_user(event), event->argument[0]);
    if ((is_kind(file, OPEN_SOCKET) || is_kind(file, OPEN_PIPE)) && !output_of(r, event))
        r->on.called(r->on.context, &at, does_send ? OUTPUT_SENDS : OUTPUT_RECEIVES);
}

/* A write that may block is two events: the first has its bytes, and the second says how many were written. */
static void write_follow(struct reading *r, const struct trace_event *event)
{
    const uint64_t thread = map_pair_key(event->process, event->thread);
    struct unfinished *entered = map_remove(&r->entered, thread);
    const struct trace_bytes own = event->input[1];
    if (event->complete && own.data) {
        write_see(r, event, own);
    } else if (event->complete && entered) {
        write_see(r, event, (struct trace_bytes){entered->text.data, entered->text.length});
    } else if (own.data && own.length) {
        struct unfinished *copy = xcalloc(1, sizeof *copy);
        buffer_add(&copy->text, own.data, own.length);
        map_put(&r->entered, thread, copy);
    }
    unfinished_free(entered);
}

static void event_see(struct reading *r, const struct trace_event *event)
{
    if (descriptors_wants(event->code))
        descriptors_see(r->descriptors, event);
    if (is_write(event->call))
        write_follow(r, event);
    else if (is_read(event->call) && event->complete)
        read_see(r, event);
    if (r->on.called)
        call_report(r, event);
    if (event->call >= 0 && call_puts_to(event->call) == 0)
        send_see(r, event);
}

static void texts_free(struct map *all)
{
    for (size_t i = 0; i < all->capacity; i++)
        unfinished_free(all->slot[i].value);
    map_fini(all);
}

/* A line without its newline is left out. Its process was killed, and the line would show too short a log. */
bool state_output_read(struct store *s, const struct output_listener *listener)
{
    struct reading r = {.on = *listener, .descriptors = descriptors_create(NULL)};
    struct trace_event event;
    struct timeline *t = timeline_open(s, NULL);
    int more = t ? 1 : -1;
    while (more > 0 && (more = timeline_next(t, &event, NULL)) > 0)
        event_see(&r, &event);

    timeline_close(t);
    descriptors_destroy(r.descriptors);
    texts_free(&r.unfinished);
    texts_free(&r.entered);
    map_fini(&r.printing);
    map_fini(&r.files);
    map_fini(&r.senders);
    return more == 0;
}
