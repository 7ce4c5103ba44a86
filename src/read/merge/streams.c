/* Copies the streams of a recording. Events keep their numbers, and all that a replay gives to a program stays as it
 * is. Only the records change that name a process, a node or a connection. */
#include <netinet/in.h>
#include <stdlib.h>

#include "merge/records.h"
#include "merge/state.h"
#include "util/map.h"

#define CHUNK (512u << 10) /* bytes of stream, as a recorder stores them */

struct copy {
    struct merge *merge;
    struct recording *recording;
    struct store *in, *out;
    struct map dialed; /* for each listening address, the linked end with the most bytes */
    size_t next_end;

    struct buffer chunk;
    uint64_t records;
    struct trace_state state; /* before the first of them */
};

/* ---- process numbers ---- */

static int64_t renumbered(const struct copy *c, int64_t process)
{
    return merge_process_number(c->recording, (uint32_t)process);
}

/* The records were decoded before, so they are well formed. Element 0 is the code. */
static const uint8_t *element_find(const uint8_t *record, const uint8_t *end, unsigned element)
{
    struct unpack header;
    const uint8_t *p = unpack_next(record, end, &header);
    while (element--)
        p = unpack_skip(p, end);
    return p;
}

static void put_renumbered(struct copy *c, const struct trace_event *event, unsigned field)
{
    const uint8_t *end = event->raw.data + event->raw.length;
    const uint8_t *at = field < event->fields ? element_find(event->raw.data, end, 1 + field) : end;
    record_add_range(&c->chunk, event->raw.data, at);
    if (at == end)
        return;
    record_add_int(&c->chunk, renumbered(c, event->field[field]));
    record_add_range(&c->chunk, unpack_skip(at, end), end);
}

/* The records of what ld.so did are an array behind the facts of TRACE_START. */
static void put_linking(struct copy *c, const uint8_t *p, const uint8_t *end)
{
    struct unpack header;
    struct trace_state state = {0};
    struct trace_event event;
    const uint8_t *next = p < end ? unpack_next(p, end, &header) : NULL;
    if (next && header.type == UNPACK_ARRAY) {
        record_add_range(&c->chunk, p, next);
        for (p = next; header.count-- && (next = trace_decode(p, end, &state, &event)); p = next) {
            if (event.code == TRACE_SHOWN_BEFORE)
                put_renumbered(c, &event, 0);
            else
                record_add_range(&c->chunk, p, next);
        }
    }
    record_add_range(&c->chunk, p, end);
}

static void put_start(struct copy *c, const struct trace_event *event)
{
    static const char parent[] = "parent";
    const uint8_t *end = event->raw.data + event->raw.length;
    const uint8_t *facts = event->fields ? element_find(event->raw.data, end, 1) : NULL;
    struct unpack map, key, value;
    const uint8_t *p = facts ? unpack_next(facts, end, &map) : NULL;
    if (!p || map.type != UNPACK_MAP) {
        record_add_range(&c->chunk, event->raw.data, end);
        return;
    }

    record_add_range(&c->chunk, event->raw.data, facts);
    record_add_map(&c->chunk, map.count + 1);
    for (uint32_t i = 0; i < map.count; i++) {
        const uint8_t *after_key = unpack_skip(p, end);
        const uint8_t *next = unpack_skip(after_key, end);
        const bool is_number = unpack_next(after_key, end, &value) && value.type == UNPACK_INT;
        const bool is_parent = unpack_next(p, end, &key) && key.type == UNPACK_STR && key.length == strlen(parent) &&
                               !memcmp(key.data, parent, key.length);
        record_add_range(&c->chunk, p, is_parent && is_number ? after_key : next);
        if (is_parent && is_number)
            record_add_int(&c->chunk, renumbered(c, value.value));
        p = next;
    }
    record_add_text(&c->chunk, "host");
    record_add_text(&c->chunk, c->recording->host.name);
    put_linking(c, p, end);
}

/* ---- connections ---- */

static void dialed_collect(struct copy *c)
{
    for (size_t i = 0; i < c->recording->end_count; i++) {
        struct merge_end *end = c->recording->ends[i];
        const uint64_t key = map_key(end->server, CONNECTION_ADDRESS);
        const struct merge_end *known = map_get(&c->dialed, key);
        if (end->peer && !end->is_client && (!known || merge_end_bytes(end) > merge_end_bytes(known)))
            map_put(&c->dialed, key, end);
    }
}

/* An unrecorded client is taken to have dialed the same address as the recorded ones. */
static void put_dialed(struct copy *c, const struct merge_end *end)
{
    const struct merge_end *linked = NULL;
    if (end && !end->is_client)
        linked = end->peer ? end : map_get(&c->dialed, map_key(end->server, CONNECTION_ADDRESS));
    if (!linked || !memcmp(linked->peer->server, end->server, CONNECTION_ADDRESS)) {
        record_add_bytes(&c->chunk, NULL, 0);
        return;
    }

    struct sockaddr_in6 address = {.sin6_family = AF_INET6};
    memcpy(&address.sin6_addr, linked->peer->server, sizeof address.sin6_addr);
    memcpy(&address.sin6_port, linked->peer->server + sizeof address.sin6_addr, sizeof address.sin6_port);
    record_add_bytes(&c->chunk, &address, sizeof address);
}

/* NULL: both ends are in this recording, or it is no TCP connection. */
static const struct merge_end *end_take(struct copy *c, const struct trace_event *event)
{
    const struct recording *r = c->recording;
    const struct merge_end *end = c->next_end < r->end_count ? r->ends[c->next_end] : NULL;
    if (!end || end->process != event->process || end->sequence != event->sequence)
        return NULL;
    c->next_end++;
    return end;
}

static void put_connection(struct copy *c, const struct trace_event *event)
{
    const struct merge_end *end = end_take(c, event);
    const struct merge_end *peer = end ? end->peer : NULL;
    record_add_array(&c->chunk, 1 + CONNECTION_FIELDS);
    record_add_int(&c->chunk, TRACE_CONNECTION);
    record_add_int(&c->chunk, event->field[CONNECTION_FD]);
    record_add_int(&c->chunk, event->field[CONNECTION_ROLE]);
    for (int i = CONNECTION_LOCAL; i <= CONNECTION_PEER; i++)
        record_add_bytes(&c->chunk, event->field_bytes[i].data, event->field_bytes[i].length);
    record_add_int(&c->chunk, c->recording->number);
    record_add_int(&c->chunk, peer ? (int64_t)end->link : 0);
    record_add_int(&c->chunk, peer ? (int64_t)peer->traffic[FLOW_SENT].length : 0);
    put_dialed(c, end);
}

/* ---- streams ---- */

/* The last field of a fault is the node at the other end of the connection that it broke. */
static void put_fault(struct copy *c, const struct trace_event *event)
{
    const uint8_t *end = event->raw.data + event->raw.length;
    const struct trace_bytes node = event->field_bytes[2];
    const char *name = node.data ? names_node(c->recording, (const char *)node.data, node.length) : NULL;
    const uint8_t *at = name ? element_find(event->raw.data, end, 3) : end;
    record_add_range(&c->chunk, event->raw.data, at);
    if (!name)
        return;
    record_add_text(&c->chunk, name);
    record_add_range(&c->chunk, unpack_skip(at, end), end);
}

static void put_event(struct copy *c, const struct trace_event *event)
{
    switch (event->code) {
    case TRACE_START: put_start(c, event); break;
    case TRACE_FORK: put_renumbered(c, event, 0); break;
    case TRACE_COMMON: put_renumbered(c, event, 1); break;
    case TRACE_CONNECTION: put_connection(c, event); break;
    case TRACE_FAULT: put_fault(c, event); break;
    default: buffer_add(&c->chunk, event->raw.data, event->raw.length);
    }
}

static bool chunk_flush(struct copy *c, uint32_t process, const struct stream *from, struct drd_error *e)
{
    const bool ok =
        !c->records || store_chunk_append(c->out, process, &c->state, c->chunk.data, c->chunk.length, c->records, e);
    c->chunk.length = 0;
    c->records = 0;
    c->state = *stream_state(from);
    return ok;
}

static bool stream_write(struct copy *c, const struct store_process *p, struct store_process *row, struct drd_error *e)
{
    struct trace_event event;
    struct stream *from = stream_open(c->in, p->number, e);
    int more = from ? 1 : -1;
    size_t length = 0;
    c->state = (struct trace_state){0};
    row->bytes = 0;
    while (more > 0 && (more = stream_next(from, &event, e)) > 0) {
        const size_t before = c->chunk.length;
        put_event(c, &event);
        length = c->chunk.length - before;
        row->bytes += length;
        c->records++;
        if (!merge_step(c->merge, e) || (c->chunk.length >= CHUNK && !chunk_flush(c, row->number, from, e)))
            more = -1;
    }
    row->draft = p->draft ? length : 0; /* it is the last record */

    const bool ok = more == 0 && chunk_flush(c, row->number, from, e) && store_process_put(c->out, row, e);
    stream_close(from);
    return ok;
}

bool streams_write(struct merge *m, struct recording *r, struct store *in, struct store *out, struct drd_error *e)
{
    struct copy c = {.merge = m, .recording = r, .in = in, .out = out};
    bool ok = true;
    dialed_collect(&c);
    for (size_t i = 0; ok && i < r->processes; i++)
        ok = !r->process[i].number || stream_write(&c, &r->process[i], &r->merged[i], e);
    map_fini(&c.dialed);
    free(c.chunk.data);
    return ok;
}
