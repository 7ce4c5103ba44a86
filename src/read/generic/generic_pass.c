/* The generic adapter's pass: collects the trees that processes sent, each with the events that sent and read it. */
#include "generic/generic_parts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "formats/schema.h"
#include "generic/generic_parcels.h"
#include "protocol/http2.h"
#include "sources/walk.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

struct piece {
    uint64_t end;
    struct passage passage;
};

/* Bytes that were sent, and that the reader never got although it got later ones. Only a plan's `drop` does that. */
struct gap {
    uint64_t start, end;
};

/* What one side of a connection says. */
struct speech {
    struct buffer bytes;
    struct piece *piece[2]; /* by enum flow_way */
    size_t pieces[2];
    struct gap *gap; /* by the sender's offsets, in order */
    size_t gaps;
    uint64_t dropped; /* the bytes of all gaps, by which the reader's offsets lag */
    size_t *message;  /* places in generic.message */
    size_t messages;
    bool is_http2;
};

struct pass {
    struct generic *g;
    const struct store_process *process;
    size_t processes;
    struct map schemas;     /* by the path of a program or a directory */
    struct map directories; /* by process */
    struct speech *speech;  /* at hand */
    struct generic_parcels parcels;
    uint64_t order;
    size_t held;
};

static struct speech *speech_of(struct flow_end *end, enum flow_way way)
{
    void **both = walk_connection_user(end->connection);
    if (!*both)
        *both = xcalloc(2, sizeof(struct speech));
    return (struct speech *)*both + (way == FLOW_SENT ? end->side : !end->side);
}

static bool was_sent_at(const struct speech *s, uint64_t offset, const uint8_t *data, size_t length)
{
    return offset + length <= s->bytes.length && !memcmp(s->bytes.data + offset, data, length);
}

/* Notes a gap if a read differs from what was sent at this offset, and agrees once whole sends are skipped. Without
 * the gap, each later read would be taken for an earlier message. */
static void gap_find(struct speech *s, uint64_t offset, const uint8_t *data, size_t length)
{
    if (offset + length > s->bytes.length || was_sent_at(s, offset, data, length))
        return;
    uint64_t differs = offset;
    while (s->bytes.data[differs] == data[differs - offset])
        differs++;

    const struct piece *sent = s->piece[FLOW_SENT];
    const size_t first = COUNT_BEFORE(i, s->pieces[FLOW_SENT], sent[i].end <= differs);
    const uint64_t start = first ? sent[first - 1].end : 0;
    const uint64_t from = MAX(start, offset);
    assert(from <= differs);
    for (size_t last = first; last < s->pieces[FLOW_SENT]; last++) {
        const uint64_t size = sent[last].end - start;
        if (was_sent_at(s, from + size, data + (from - offset), length - (from - offset))) {
            *ARRAY_ADD(s->gap, s->gaps) = (struct gap){start, sent[last].end};
            s->dropped += size;
            return;
        }
    }
}

static void on_content(void *context, struct flow_end *end, enum flow_way way, uint64_t offset, const uint8_t *data,
                       size_t length, const struct flow_at *at)
{
    struct pass *p = context;
    if (end->connection->nameless) /* These bytes come as parcels too. */
        return;
    struct speech *s = speech_of(end, way);
    /* The rest of a write that failed may be written again, or another message may take its place. */
    if (way == FLOW_SENT && data && offset < s->bytes.length)
        memcpy(s->bytes.data + offset, data, MIN(length, s->bytes.length - offset));
    for (size_t i = s->pieces[way]; i-- > 0 && s->piece[way][i].end > offset;)
        s->piece[way][i].end = offset;
    *ARRAY_ADD(s->piece[way], s->pieces[way]) = (struct piece){offset + length, {*at, .order = ++p->order}};
    generic_process(p->g, at->process)->is_server |= end->side == FLOW_ACCEPTED;
    if (way == FLOW_RECEIVED && data && !s->is_http2) {
        gap_find(s, offset + s->dropped, data, length);
        offset += s->dropped;
    }
    if (!data || s->is_http2 || offset > s->bytes.length || offset + length <= s->bytes.length)
        return;
    const size_t known = s->bytes.length - offset;
    buffer_add(&s->bytes, data + known, length - known);
    p->held += length - known;
}

static bool on_parcel(void *context, const struct flow_parcel *parcel)
{
    struct pass *p = context;
    generic_parcel_keep(p->g, &p->parcels, parcel, ++p->order);
    return true;
}

static void on_frame(void *context, struct flow_end *end, enum flow_way way, const struct http2_frame *frame,
                     const struct flow_at *at)
{
    (void)context, (void)frame, (void)at;
    speech_of(end, way)->is_http2 = true;
}

static void on_tree(void *context, const struct tree_message *t)
{
    struct pass *p = context;
    if (generic_add(p->g, t))
        *ARRAY_ADD(p->speech->message, p->speech->messages) = p->g->messages - 1;
}

static json_t *schema_of(struct pass *p, const char *path, void (*add)(json_t *, const char *))
{
    if (!path || !*path)
        return NULL;
    if (!map_get(&p->schemas, map_text_key(path))) {
        json_t *schema = json_object();
        add(schema, path);
        map_put(&p->schemas, map_text_key(path), schema);
    }
    return map_get(&p->schemas, map_text_key(path));
}

/* The run's own schema comes first. Then the source that is nearest to what ran. */
static json_t *call_decode(struct pass *p, const struct http2_call *call, uint32_t number, const uint8_t *data,
                           size_t length)
{
    const struct store_process *process = store_process_find(p->process, p->processes, number);
    const char *source[] = {process ? process->exe : NULL, map_get(&p->directories, number),
                            map_get(&p->directories, 0)};
    struct schema_call c = {p->g->kept_schema, p->g->used_schema, call->path, call->answer};
    json_t *tree = schema_decode(&c, data, length);
    for (size_t i = 0; !tree && i < sizeof source / sizeof *source; i++) {
        c.schema = schema_of(p, source[i], i ? schema_add_project : schema_add_program);
        tree = schema_decode(&c, data, length);
    }
    return tree;
}

static void on_call(void *context, const struct way *way, const struct http2_call *call, const uint8_t *data,
                    size_t length, const struct flow_at *at)
{
    struct pass *p = context;
    p->speech = speech_of(way->end, way->direction);
    if (way->direction == FLOW_RECEIVED && p->speech->pieces[FLOW_SENT])
        return;
    struct tree_message t = {call_decode(p, call, at->process, data, length), way->end_offset, .call = call->stream,
                             call->answer};
    text_copy(text_base_name(call->path), t.label, sizeof t.label);
    if (t.tree)
        on_tree(p, &t);
    else if (length && generic_is_rpc_name(p->g, t.label))
        p->g->doubts |= DOUBT_SCHEMA;
    json_decref(t.tree);
}

/* One port of this host has several addresses. */
const char *generic_address(struct generic *g, const struct flow_address *a)
{
    static const char *const local[] = {"127.0.0.1:", "0.0.0.0:", "[::1]:", "[::]:", NULL};
    char text[FLOW_ADDRESS_MAX + 16];
    flow_address_text(a, text, sizeof text);
    const char *port = strrchr(text, ':');
    const char *name = port && text_starts_any(text, local) ? port + 1 : text;
    if (port && text_is(port, ":0"))
        name = "";
    if (!map_get(&g->addresses, map_text_key(name)))
        map_put(&g->addresses, map_text_key(name), xstrdup(name));
    return map_get(&g->addresses, map_text_key(name));
}

static struct passage passage_of(const struct speech *s, enum flow_way way, uint64_t offset, const struct flow_end *end)
{
    const size_t at = COUNT_BEFORE(i, s->pieces[way], s->piece[way][i].end < offset);
    return at < s->pieces[way] ? s->piece[way][at].passage
                               : (struct passage){.at.process = end ? end->opened.process : 0};
}

/* The reader's offset for the end of a message. It is beyond all reads if the message was dropped. */
static uint64_t offset_received(const struct speech *s, uint64_t end)
{
    uint64_t dropped = 0;
    for (size_t i = 0; i < s->gaps && s->gap[i].start < end; i++) {
        if (end <= s->gap[i].end)
            return UINT64_MAX;
        dropped += s->gap[i].end - s->gap[i].start;
    }
    assert(dropped <= end);
    return end - dropped;
}

static void on_freed(void *context, struct flow_connection *c, void *both)
{
    struct pass *p = context;
    if (!both)
        return;
    const struct passage asked = passage_of((struct speech *)both + FLOW_CONNECTED, FLOW_SENT, 0, NULL);
    const struct passage greeted = passage_of((struct speech *)both + FLOW_ACCEPTED, FLOW_SENT, 0, NULL);
    for (int side = 0; side < 2; side++) {
        struct speech *s = p->speech = (struct speech *)both + side;
        if (!s->is_http2)
            trees_find(s->bytes.data, s->bytes.length, on_tree, p);
        for (size_t i = 0; i < s->messages; i++) {
            struct generic_message *m = &p->g->message[s->message[i]];
            m->sent = passage_of(s, FLOW_SENT, m->end, c->end[side]);
            m->received = passage_of(s, FLOW_RECEIVED, offset_received(s, m->end), c->end[!side]);
            m->opened = greeted.order && greeted.order < asked.order ? greeted : asked;
            m->connection = c->id;
            m->is_from_server = side == FLOW_ACCEPTED;
            m->server = generic_address(p->g, c->end[FLOW_CONNECTED] ? &c->end[FLOW_CONNECTED]->peer
                                                                     : &c->end[FLOW_ACCEPTED]->local);
        }
        p->held -= s->bytes.length;
        free(s->bytes.data);
        free(s->piece[FLOW_SENT]);
        free(s->piece[FLOW_RECEIVED]);
        free(s->gap);
        free(s->message);
    }
    free(both);
}

static void bind_see(struct generic *g, const struct trace_event *event)
{
    struct generic_process *process = generic_process(g, event->process);
    struct flow_address bound = {.length = (uint8_t)MIN(event->input[1].length, FLOW_ADDRESS_MAX)};
    memcpy(bound.bytes, event->input[1].data, bound.length);
    const char *address = generic_address(g, &bound);
    process->has_bound = true;
    if (*address)
        *ARRAY_ADD(process->bound, process->bounds) = address;
}

static bool on_event(void *context, const struct trace_event *event)
{
    struct pass *p = context;
    struct unpack cwd;
    if (event->code == SYS_listen && !event->result) {
        struct generic_process *process = generic_process(p->g, event->process);
        *ARRAY_ADD(process->listened, process->listens) = p->order;
        process->is_server = true;
    } else if (event->code == SYS_bind && !event->result && event->input[1].data) {
        bind_see(p->g, event);
    } else if (event->code == TRACE_START && trace_map_find(event->field_bytes[0], "cwd", &cwd) &&
               cwd.type == UNPACK_STR) {
        free(map_get(&p->directories, event->process));
        map_put(&p->directories, event->process, xstrndup((const char *)cwd.data, cwd.length));
    }
    p->g->doubts |= p->held > GENERIC_HELD_MOST ? DOUBT_BYTES : 0;
    return p->held <= GENERIC_HELD_MOST;
}

bool generic_collect(struct generic *g, const struct run *run)
{
    struct pass p = {g, run->process, .processes = run->processes};
    const struct walk_listener listener = {.context = &p,
                                           .content = on_content,
                                           .frame = on_frame,
                                           .call = on_call,
                                           .freed = on_freed,
                                           .event = on_event,
                                           .parcel = on_parcel};
    map_put(&p.directories, 0, store_fact_text(run->store, "directory"));
    for (size_t i = 0; i < run->processes; i++) {
        generic_process(g, run->process[i].number)->parent = run->process[i].parent;
        if (!store_process_is_helper(&run->process[i]))
            generic_process(g, run->process[i].number)->name = run->process[i].node;
    }
    const bool is_read = protocol_walk_all(run->store, &listener, NULL);
    generic_parcels_decode(g, &p.parcels);
    for (size_t i = 0; i < p.schemas.capacity; i++)
        json_decref(p.schemas.slot[i].value);
    map_fini(&p.schemas);
    map_free(&p.directories);
    return is_read;
}
