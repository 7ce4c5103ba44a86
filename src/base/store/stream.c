/* The stream of one process, read back record by record. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/hosts.h"
#include "store/internal.h"
#include "trace/slow.h"
#include "util/file.h"

struct stream {
    struct store *store;
    uint32_t process;
    struct trace_state state;
    struct chunk_row row;    /* of the current chunk */
    struct buffer chunk;     /* decompressed, payloads still references */
    struct buffer record;    /* one record with its payloads */
    const uint8_t *p, *end;  /* what is left of the chunk */
    uint64_t chunk_end;      /* sequence number after its last record */
    enum mask_way masking;
    struct host_clock clock; /* applied to the times of events; `state` keeps those of the host */
    const uint8_t *plain_end; /* No record of the chunk that ends before it needs expanding or masking. */
    bool is_masked;          /* the chunk holds a secret or a placeholder */
    bool is_restored;        /* `chunk` has real values, so other readers must not get it */
    bool copies_all;         /* DRD_SLOW: no record is decoded in place */
    bool is_once;            /* nobody will read it again */
};

struct stream *stream_open(struct store *s, uint32_t process, struct drd_error *e)
{
    struct stream *st = calloc(1, sizeof *st);
    if (!st)
        return error_set(e, DRD_EXIT_FATAL, "out of memory"), NULL;
    st->store = s;
    st->process = process;
    st->masking = mask_way(s, false);
    const struct host *host = host_of(s, process);
    if (host)
        st->clock = host->clock;
    return st;
}

void stream_close(struct stream *st)
{
    if (!st)
        return;
    if (st->is_restored)
        free(st->chunk.data);
    else
        recent_keep(&st->store->recent, &st->row, &st->chunk);
    free(st->record.data);
    free(st);
}

static bool stream_damaged(struct stream *st, const char *how, struct drd_error *e)
{
    return error_set(e, DRD_EXIT_FATAL, "%s: damaged: process %u, event %llu: %s", st->store->path, st->process,
                     (unsigned long long)st->state.sequence, how);
}

/* Load another chunk. The one before is kept for the next who reads it, or leaves its room to this one. As chunk_load. */
static int load_other(struct stream *st, uint64_t sequence, bool before, struct drd_error *e)
{
    struct chunk_row row;
    struct buffer next = {0};
    const bool is_kept = !st->is_once && !st->is_restored && recent_has_room(st->store->recent, st->chunk.capacity);
    int found = chunk_load(st->store, st->process, sequence, before, &row, is_kept ? &next : &st->chunk, e);
    if (found != 1)
        free(next.data);
    if (found < 0 && !is_kept) { /* a part of the other one may be in it */
        free(st->chunk.data);
        st->chunk = (struct buffer){0};
        st->p = st->end = NULL;
    }
    if (found != 1)
        return found;
    if (is_kept) {
        recent_keep(&st->store->recent, &st->row, &st->chunk);
        st->chunk = next;
    }
    st->row = row;
    st->is_restored = st->masking == MASK_RESTORE && mask_pieces(st->store->mask, MASK_RESTORE, &st->chunk);
    return 1;
}

/* Other bytes may look like a reference too. Their record is then copied in vain. */
static const uint8_t *reference_find(const uint8_t *p, const uint8_t *end)
{
    static const uint8_t head[] = {0xc7, PAYLOAD_REF, TRACE_EXT_PAYLOAD};
    for (; p < end && (p = memchr(p, *head, (size_t)(end - p))) != NULL; p++)
        if ((size_t)(end - p) >= sizeof head && !memcmp(p, head, sizeof head))
            return p;
    return end;
}

static void plain_end_find(struct stream *st)
{
    if (st->is_masked || st->copies_all)
        st->plain_end = st->p;
    else
        st->plain_end = st->row.raw != st->row.length ? reference_find(st->p, st->end) : st->end;
}

/* Make the chunk with or before (`before`), or from this sequence number on, the current one. As chunk_load. */
static int load(struct stream *st, uint64_t sequence, bool before, struct drd_error *e)
{
    const bool is_here = st->chunk.data && chunk_is(&st->row, st->process, sequence, before);
    int found = is_here ? 1 : load_other(st, sequence, before, e);
    if (found != 1)
        return found;
    st->state = st->row.state;
    st->chunk_end = st->row.state.sequence + st->row.records;
    st->is_masked = mask_occurs(st->store->mask, st->masking, st->chunk.data, st->chunk.length);
    st->copies_all = slow_is_chosen(getenv(SLOW_VARIABLE), "records");
    st->p = st->chunk.data;
    st->end = st->p + st->chunk.length;
    plain_end_find(st);
    return 1;
}

/* Have an unread record at st->p. 1: there is one, 0: end of the stream, -1: error. */
static int advance(struct stream *st, struct drd_error *e)
{
    while (st->p == st->end) {
        uint64_t expected = st->state.sequence;
        if (st->chunk.data && expected != st->chunk_end)
            return stream_damaged(st, "a chunk has fewer records than its header says", e) - 1;
        int found = load(st, expected, false, e);
        if (found != 1)
            return found;
        if (st->state.sequence != expected) {
            st->state.sequence = expected;
            return stream_damaged(st, "a chunk is missing", e) - 1;
        }
        if (st->chunk_end <= expected)
            return stream_damaged(st, "an empty chunk", e) - 1;
    }
    return 1;
}

/* Copy the record that ends at `end` with references replaced by what they stand for. */
static bool expand(struct stream *st, const uint8_t *p, const uint8_t *end, struct drd_error *e)
{
    const uint8_t *pending = p;
    st->record.length = 0;
    while (p < end) {
        struct unpack u = {.ext = 0};
        const uint8_t *next = unpack_next(p, end, &u);
        if (next && u.type == UNPACK_EXT) {
            if (u.ext != TRACE_EXT_PAYLOAD || u.length != PAYLOAD_REF)
                return stream_damaged(st, "unknown kind of reference", e);
            if (!buffer_append(&st->record, pending, (size_t)(p - pending), e) ||
                !payload_append(st->store, u.data, &st->record, e))
                return false;
            pending = next;
        }
        p = next;
    }
    return buffer_append(&st->record, pending, (size_t)(end - pending), e);
}

/* The next record with its payloads as start and end. False: error. */
static bool whole_record(struct stream *st, const uint8_t **start, const uint8_t **end, struct drd_error *e)
{
    *start = st->p;
    *end = unpack_skip(st->p, st->end);
    if (!*end)
        return stream_damaged(st, "not a record", e);
    st->p = *end;
    if (*end <= st->plain_end)
        return true;
    plain_end_find(st);
    if (!expand(st, *start, *end, e))
        return false;
    mask_apply(st->store->mask, st->masking, st->record.data, st->record.length);
    *start = st->record.data;
    *end = st->record.data + st->record.length;
    return true;
}

static inline int deliver(const struct stream *st, struct trace_event *event)
{
    event->process = st->process;
    event->time = host_time(&st->clock, event->time);
    return 1;
}

int stream_next(struct stream *st, struct trace_event *event, struct drd_error *e)
{
    int ready = advance(st, e);
    if (ready != 1)
        return ready;
    const uint8_t *start, *end = st->p < st->plain_end ? trace_decode(st->p, st->plain_end, &st->state, event) : NULL;
    if (end) {
        st->p = end;
        return deliver(st, event);
    }
    if (!whole_record(st, &start, &end, e)) {
        st->p = st->end;
        return -1;
    }
    if (trace_decode(start, end, &st->state, event) != end)
        return stream_damaged(st, "not a record", e) - 1;
    return deliver(st, event);
}

int stream_next_wanted(struct stream *st, struct trace_event *event, trace_wants wants, const void *context,
                       struct drd_error *e)
{
    for (;;) {
        int ready = advance(st, e);
        if (ready != 1)
            return ready;
        const uint8_t *next = trace_pass(st->p, st->end, &st->state, wants, context);
        if (!next)
            return stream_next(st, event, e);
        st->p = next;
    }
}

int stream_seek(struct stream *st, uint64_t sequence, struct drd_error *e)
{
    struct trace_event event;
    if (sequence > INT64_MAX)
        return 0;
    bool here = st->p < st->end && st->state.sequence <= sequence && sequence < st->chunk_end;
    int found = here ? 1 : load(st, sequence, true, e);
    if (found != 1 || sequence >= st->chunk_end)
        return found < 0 ? -1 : 0;
    while (st->state.sequence < sequence) {
        int more = stream_next(st, &event, e);
        if (more != 1)
            return more;
    }
    return 1;
}

bool stream_time(struct store *s, uint32_t process, uint64_t sequence, uint64_t *time, struct drd_error *e)
{
    struct trace_event event;
    struct stream *st = stream_open(s, process, e);
    int found = st ? stream_seek(st, sequence, e) : -1;
    if (found > 0)
        found = stream_next(st, &event, e);
    *time = found > 0 ? event.time : 0;
    stream_close(st);
    return found > 0 || (found == 0 && error_set(e, DRD_EXIT_FATAL, "no such event"));
}

const struct trace_state *stream_state(const struct stream *st)
{
    return &st->state;
}

static bool write_all(int fd, const uint8_t *p, size_t length, struct drd_error *e)
{
    return file_write_all(fd, p, length) || error_set_errno(e, DRD_EXIT_FATAL, "cannot write the recording");
}

/* Write the rest of the current chunk. Without references its bytes are the stream. */
static bool copy_chunk(struct stream *st, int fd, uint64_t *total, struct buffer *out, struct drd_error *e)
{
    const uint8_t *start = st->p, *end = st->end;
    if (st->plain_end == st->end) {
        st->p = st->end;
        *total += (uint64_t)(end - start);
        return write_all(fd, start, (size_t)(end - start), e);
    }
    out->length = 0;
    while (st->p < st->end) {
        if (!whole_record(st, &start, &end, e) || !buffer_append(out, start, (size_t)(end - start), e))
            return false;
        if (out->length >= (1u << 18) || st->p == st->end) {
            if (!write_all(fd, out->data, out->length, e))
                return false;
            *total += out->length;
            out->length = 0;
        }
    }
    return true;
}

bool stream_copy(struct store *s, uint32_t process, int fd, uint64_t *bytes, struct drd_error *e)
{
    struct stream *st = stream_open(s, process, e);
    struct buffer out = {NULL, 0, 0};
    uint64_t total = 0;
    int more = -1;
    if (st)
        st->is_once = true;
    while (st && (more = advance(st, e)) == 1) {
        if (!copy_chunk(st, fd, &total, &out, e)) {
            more = -1;
            break;
        }
        st->state.sequence = st->chunk_end; /* the records were not decoded */
    }
    stream_close(st);
    free(out.data);
    if (more == 0 && bytes)
        *bytes = total;
    return more == 0;
}
