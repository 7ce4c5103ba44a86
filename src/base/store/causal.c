#include "store/causal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "store/connection.h"
#include "store/datagrams.h"
#include "store/descriptors.h"
#include "store/payloads.h"
#include "store/writes.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/map.h"

#define BUCKETS 4096 /* connections open at one time are hundreds */
#define LEFT_MOST 4096
#define RIVALS_MOST 16 /* clients that connect to a unix socket within the error of the stamps */

enum way_kind {
    WAY_TCP,
    WAY_LOCAL, /* a pipe, a FIFO or a unix socket: each write is read once, and there may be several writers */
};

/* One direction of a connection, or a pipe. */
struct way {
    struct way *next;
    uint64_t key; /* of the connection; the lowest bit differs between its two ways */
    uint64_t sent, received;
    uint64_t expected; /* bytes that a process of another host is known to send in all */
    bool is_link;      /* between hosts, and its sender has come to its end of it */
    unsigned users;   /* sockets */
    unsigned senders; /* those of them that send this way */
    bool unseen;      /* bytes arrived that nobody sent: the sender is not recorded */
    bool is_left;     /* in causal.left */
    unsigned unclear; /* sends whose result is not known yet: their bytes may arrive */
    uint64_t offered; /* by such a send, if it is the only one and its size is known; else 0 */
    enum way_kind kind;
    struct writes writes;
    bool is_only_counted; /* `writes` is not kept: this is TCP, or some content was not seen */
};

/* An open file. Either way may be NULL. */
struct end {
    struct open_file file;
    struct way *out, *in;
    bool unclear;          /* counted in out->unclear */
    uint64_t unclear_size; /* the bytes of that send on a local way; TCP has them in out->offered */
    struct write_part part;
    uint64_t peer;             /* the connection_end_key of its other end; 0: it is no connection */
    uint64_t listener, number; /* of an accepted unix socket, until its first bytes; else 0 */
    uint64_t inbox, aim;       /* of a datagram socket: the keys of its own address and its peer's; 0: unknown */
    uint64_t matched, strange; /* its receives with and without a recorded send */
};

/* The clients of a unix socket have no addresses, but they are accepted in the order in which they connect. */
struct listener {
    uint64_t ends[2]; /* by enum connection_role */
    bool has_listened;
};

struct causal {
    struct way *way[BUCKETS];
    struct descriptors *descriptors;
    /* Ways that nobody has open, with bytes that were sent and not received: the receiver may come to its own end of the connection
     * later, by the times of its stream. The latest; NULL: none. */
    struct way *left[LEFT_MOST];
    size_t lefts;
    bool has_faults; /* They may duplicate datagrams. */
    struct datagrams datagrams;
    struct map inboxes;   /* the keys that datagram sockets were bound to */
    struct map listeners; /* by connection_key */
    struct map fifos;     /* the keys of those that the run has made */
};

/* ---- ways ---- */

static struct way **way_place(struct causal *c, uint64_t key)
{
    struct way **at = &c->way[key % BUCKETS];
    while (*at && (*at)->key != key)
        at = &(*at)->next;
    return at;
}

static const struct way *way_find(const struct causal *c, uint64_t key)
{
    return *way_place((struct causal *)c, key);
}

static struct way *way_use(struct causal *c, uint64_t key, enum way_kind kind, bool sends)
{
    struct way **at = way_place(c, key);
    if (!*at) {
        *at = xmalloc(sizeof **at);
        **at = (struct way){.key = key, .kind = kind, .is_only_counted = kind == WAY_TCP};
    }
    if (!(*at)->users && sends && kind == WAY_TCP) /* another connection between the same ports */
        (*at)->sent = (*at)->received = 0;
    (*at)->users++;
    if (sends) {
        (*at)->senders++;
        (*at)->unseen &= kind != WAY_TCP;
    }
    return *at;
}

static void way_free(struct causal *c, struct way *way)
{
    struct way **at = way_place(c, way->key);
    *at = way->next;
    writes_fini(&way->writes);
    free(way);
}

static void way_leave(struct causal *c, struct way *way)
{
    if (--way->users || way->is_left)
        return;
    if (way->sent <= way->received || way->unseen) {
        way_free(c, way);
        return;
    }
    struct way **place = &c->left[c->lefts++ % LEFT_MOST], *before = *place;
    *place = way;
    way->is_left = true;
    if (!before)
        return;
    before->is_left = false;
    if (!before->users)
        way_free(c, before);
}

static void way_forget_writes(struct way *way)
{
    way->is_only_counted = true;
    writes_fini(&way->writes);
}

/* ---- ends ---- */

static struct end *end_find(const struct causal *c, const struct trace_event *event, int64_t fd)
{
    return (struct end *)descriptors_get(c->descriptors, descriptors_user(event), fd);
}

static void end_close_out(struct causal *c, struct end *end)
{
    if (!end->out)
        return;

    if (end->unclear) {
        end->out->unclear--;
        end->out->sent += end->out->offered + end->unclear_size;
        end->out->offered = 0;
    }
    if (end->unclear && end->out->is_link) /* The sender was killed in a send: nobody must wait for those bytes. */
        end->out->sent = INT64_MAX;
    end->out->senders--;
    way_leave(c, end->out);
    end->out = NULL;
    end->unclear = false;
}

static void end_close(void *context, struct open_file *file)
{
    struct end *end = (struct end *)file;
    end_close_out(context, end);
    if (end->in)
        way_leave(context, end->in);
    end->in = NULL;
    end->listener = end->peer = 0;
}

/* A key of 0 leaves that way out. */
static void end_open(struct causal *c, struct end *end, enum way_kind kind, uint64_t out, uint64_t in)
{
    end_close(c, &end->file);
    end->out = out ? way_use(c, out, kind, true) : NULL;
    end->in = in ? way_use(c, in, kind, false) : NULL;
}

struct causal *causal_create(void)
{
    struct causal *c = xcalloc(1, sizeof *c);
    c->descriptors = descriptors_create(&(struct descriptors_reader){sizeof(struct end), c, end_close});
    return c;
}

void causal_forget(struct causal *c, uint32_t process)
{
    descriptors_see_end_of_stream(c->descriptors, process);
}

bool causal_is_born(const struct causal *c, uint32_t child, uint32_t parent, int64_t pid)
{
    return descriptors_is_born(c->descriptors, child, parent, pid);
}

void causal_destroy(struct causal *c)
{
    if (!c)
        return;
    descriptors_destroy(c->descriptors);
    for (unsigned i = 0; i < LEFT_MOST; i++)
        if (c->left[i])
            way_free(c, c->left[i]);
    map_free(&c->listeners);
    map_fini(&c->fifos);
    map_fini(&c->inboxes);
    datagrams_fini(&c->datagrams);
    free(c);
}

/* ---- datagrams ---- */

/* A socket pair has ways, like a pipe. */
static inline bool has_datagrams(const struct end *end)
{
    return end && end->file.is_datagram && !end->in && end->file.family != AF_NETLINK;
}

static void datagram_bind(struct causal *c, struct end *end, struct trace_bytes address)
{
    if (!has_datagrams(end))
        return;
    end->inbox = connection_inbox_key(address);
    map_put(&c->inboxes, end->inbox, c);
}

/* An address that nobody has bound may be another spelling of a path. */
static void datagram_send(struct causal *c, const struct end *end, const struct trace_event *event)
{
    for (struct payload p = {0}; payload_next(event, &p);) {
        const uint64_t inbox = p.peer.length ? connection_inbox_key(p.peer) : end->aim;
        datagrams_send(&c->datagrams, map_get(&c->inboxes, inbox) ? inbox : 0, p.data);
    }
}

static enum causal_answer datagram_ask(const struct causal *c, const struct end *end, const struct trace_event *event)
{
    if (!c->inboxes.count || end->strange > end->matched) /* Its senders are not recorded. */
        return CAUSAL_READY;
    for (struct payload p = {0}; payload_next(event, &p);) {
        const enum datagram_state state = datagrams_state(&c->datagrams, end->inbox, p.data);
        if (state == DATAGRAM_UNSENT)
            return end->matched && !end->strange ? CAUSAL_EXPECTED : CAUSAL_UNKNOWN;
        if (state == DATAGRAM_RECEIVED && !c->has_faults) /* A datagram may equal an earlier one. */
            return CAUSAL_UNKNOWN;
    }
    return CAUSAL_READY;
}

static void datagram_receive(struct causal *c, struct end *end, const struct trace_event *event)
{
    for (struct payload p = {0}; payload_next(event, &p);) {
        if (datagrams_state(&c->datagrams, end->inbox, p.data) == DATAGRAM_UNSENT)
            end->strange++;
        else
            end->matched++;
        datagrams_receive(&c->datagrams, end->inbox, p.data);
    }
}

/* ---- how ends find each other ---- */

static void apply_unix_connection(struct causal *c, struct end *end, uint64_t key, int64_t role)
{
    struct listener *l = map_get(&c->listeners, key);
    if (!l) {
        l = xcalloc(1, sizeof *l);
        map_put(&c->listeners, key, l);
    }
    if (role == CONNECTION_LISTENING) {
        if (l->has_listened) /* The clients that waited for the previous listener are gone. */
            l->ends[CONNECTION_ACCEPTED] = l->ends[CONNECTION_CONNECTED];
        l->has_listened = true;
        return;
    }

    const bool is_accepted = role != CONNECTION_CONNECTED;
    end->number = l->ends[is_accepted]++;
    const uint64_t out = map_pair_key(key, end->number) ^ is_accepted;
    end_open(c, end, WAY_LOCAL, out, out ^ 1);
    end->listener = is_accepted ? key : 0;
}

/* The stamps may have put two connects in the wrong order. Returns the way of the client that sent these first bytes,
 * if it is not the expected client; else NULL. */
static const struct way *rival_find(const struct causal *c, const struct end *end, struct trace_bytes data)
{
    for (uint64_t i = 0; end->listener && data.data && i <= 2 * RIVALS_MOST; i++) {
        const uint64_t number = i % 2 ? end->number - (i + 1) / 2 : end->number + i / 2;
        const struct way *way = way_find(c, map_pair_key(end->listener, number));
        if (way && !way->received && writes_hold(&way->writes, &end->part, data))
            return i ? way : NULL;
    }
    return NULL;
}

static void apply_connection(struct causal *c, const struct trace_event *event)
{
    uint8_t address[CONNECTION_ADDRESS];
    const int64_t role = event->field[CONNECTION_ROLE];
    const uint64_t key = connection_key(event);
    struct end *end = end_find(c, event, event->field[CONNECTION_FD]);
    if (!key || !end)
        return;

    if (end->file.is_datagram) {
        datagram_bind(c, end, event->field_bytes[CONNECTION_LOCAL]);
        end->aim = connection_inbox_key(event->field_bytes[CONNECTION_PEER]);
    } else if (!connection_address(event->field_bytes[CONNECTION_LOCAL], address)) {
        apply_unix_connection(c, end, key, role);
    } else if (role != CONNECTION_LISTENING && end->file.connected_at == event->sequence) { /* not a repeated connect */
        const uint64_t out = key ^ (role != CONNECTION_CONNECTED);
        end_close(c, &end->file);
        end->out = way_use(c, out, WAY_TCP, true);
        end->in = way_use(c, out ^ 1, WAY_TCP, false);
        end->in->expected = (uint64_t)event->field[CONNECTION_EXPECTED];
        end->out->is_link = event->field[CONNECTION_LINK] != 0;
    }
    if (end->in && role != CONNECTION_LISTENING)
        end->peer = connection_end_key(key, role == CONNECTION_CONNECTED ? CONNECTION_ACCEPTED : CONNECTION_CONNECTED);
}

static uint32_t number_at(struct trace_bytes bytes, size_t at)
{
    uint32_t number = 0;
    if (at + sizeof number <= bytes.length)
        memcpy(&number, bytes.data + at, sizeof number);
    return number;
}

static void apply_pair(struct causal *c, const struct trace_event *event, struct trace_bytes numbers)
{
    struct end *first = end_find(c, event, number_at(numbers, 0));
    struct end *second = end_find(c, event, number_at(numbers, sizeof(uint32_t)));
    if (!first || !second || first == second)
        return;

    const uint64_t forth = map_pair_key(first->file.id, second->file.id);
    const uint64_t back = first->file.pipe ? 0 : forth ^ 1;
    end_open(c, first, WAY_LOCAL, back, forth);
    end_open(c, second, WAY_LOCAL, forth, back);
}

/* Processes reach a FIFO by different paths, so only its base name counts. FIFOs of one name share a way. */
static uint64_t fifo_key(const char *path, size_t length)
{
    const char *slash = memrchr(path, '/', length);
    const char *name = slash ? slash + 1 : path;
    return map_key(name, strnlen(name, length - (size_t)(name - path)));
}

static void apply_mknod(struct causal *c, struct trace_bytes path, int64_t mode)
{
    if (path.data && S_ISFIFO(mode))
        map_put(&c->fifos, fifo_key((const char *)path.data, path.length), c);
}

static void apply_open(struct causal *c, struct end *end)
{
    if (!end || !c->fifos.count)
        return;
    const uint64_t key = fifo_key(end->file.path, strlen(end->file.path));
    const int64_t access = end->file.flags & O_ACCMODE;
    if (map_get(&c->fifos, key))
        end_open(c, end, WAY_LOCAL, access == O_RDONLY ? 0 : key, access == O_WRONLY ? 0 : key);
}

static void apply_opening(struct causal *c, const struct trace_event *event)
{
    switch (event->code) {
    case SYS_pipe:
    case SYS_pipe2: apply_pair(c, event, event->output[0]); break;
    case SYS_socketpair: apply_pair(c, event, event->output[3]); break;
    case SYS_bind: datagram_bind(c, end_find(c, event, event->argument[0]), event->input[1]); break;
    case SYS_getsockname: datagram_bind(c, end_find(c, event, event->argument[0]), event->output[1]); break;
    case SYS_mknod: apply_mknod(c, event->input[0], event->argument[1]); break;
    case SYS_mknodat: apply_mknod(c, event->input[1], event->argument[2]); break;
    case SYS_open:
    case SYS_openat:
    case SYS_openat2: apply_open(c, end_find(c, event, event->result)); break;
    default: break;
    }
}

/* ---- bytes ---- */

/* A call of several messages at a time returns how many: see SPECIAL_MMSG_IN, SPECIAL_MMSG_OUT. */
static uint64_t messages_moved(const struct trace_event *event)
{
    const struct trace_bytes out = event->output[1];
    uint64_t total = 0;
    size_t at = 0;
    for (int64_t i = 0; i < event->result && at < out.length; i++) {
        uint32_t length = number_at(out, at);
        total += length;
        at += 4;
        if (event->call == SYS_recvmmsg)
            at += 12ul + number_at(out, at) + number_at(out, at + 4) + length;
    }
    return total;
}

/* How many bytes a call moved. */
static inline uint64_t bytes_moved(const struct trace_event *event)
{
    if (!event->complete || event->result <= 0)
        return 0;
    const bool is_several = event->call == SYS_sendmmsg || event->call == SYS_recvmmsg;
    return is_several ? messages_moved(event) : (uint64_t)event->result;
}

/* The descriptor that a call takes bytes from, or gives some to; -1: none. */
static int64_t source_of(const struct trace_event *event)
{
    int index = call_gets_from(event->call, event->argument);
    return index < 0 ? -1 : event->argument[index];
}

static int64_t target_of(const struct trace_event *event)
{
    int index = call_puts_to(event->call);
    return index < 0 ? -1 : event->argument[index];
}

/* The record of recvmsg has the data at its end. `data` is NULL if the record does not have it in one piece. */
static struct trace_bytes bytes_received(const struct trace_event *event)
{
    const struct trace_bytes out = event->output[1];
    const size_t length = (size_t)event->result;
    const bool is_plain = event->call != SYS_recvmmsg && call_puts_to(event->call) < 0;
    if (!is_plain || !out.data || out.length < length)
        return (struct trace_bytes){.data = NULL};
    return (struct trace_bytes){out.data + out.length - length, length};
}

static enum causal_answer ask_by_content(const struct causal *c, const struct end *end, const struct trace_event *event)
{
    const struct way *in = end->in;
    const struct trace_bytes data = bytes_received(event);
    if (rival_find(c, end, data)) /* The expected client may yet send the same. */
        return in->sent ? CAUSAL_READY : CAUSAL_UNKNOWN;

    if (in->received + bytes_moved(event) > in->sent)
        return in->senders || in->sent ? CAUSAL_EXPECTED : CAUSAL_UNKNOWN;
    if (in->is_only_counted || !data.data || writes_hold(&in->writes, &end->part, data))
        return CAUSAL_READY;
    return in->sent ? CAUSAL_EXPECTED : CAUSAL_UNKNOWN;
}

/* The bytes of a send that has not returned may arrive. But a pipe may have other writers too. */
static enum causal_answer ask_during_send(const struct end *end, const struct trace_event *event)
{
    const struct trace_bytes data = bytes_received(event);
    const bool can_tell = !end->in->is_only_counted && !end->listener && data.data;
    return can_tell && !writes_hold(&end->in->writes, &end->part, data) ? CAUSAL_UNKNOWN : CAUSAL_READY;
}

enum causal_answer causal_ask(const struct causal *c, const struct trace_event *event)
{
    const uint64_t moved = bytes_moved(event);
    const int64_t source = moved ? source_of(event) : -1; /* most reads find nothing */
    if (source < 0)
        return CAUSAL_READY;
    const struct end *end = end_find(c, event, source);
    if (has_datagrams(end))
        return datagram_ask(c, end, event);
    if (!end || !end->in || end->in->unseen)
        return CAUSAL_READY;
    if (end->in->unclear && !end->in->offered)
        return ask_during_send(end, event);
    if (end->in->kind != WAY_TCP)
        return ask_by_content(c, end, event);
    if (end->in->received + moved <= end->in->sent + end->in->offered)
        return CAUSAL_READY;
    const bool has_sender_left = end->in->is_link && !end->in->senders;
    if (end->in->received + moved <= end->in->expected && !has_sender_left)
        return CAUSAL_CERTAIN;
    return end->in->senders ? CAUSAL_EXPECTED : CAUSAL_UNKNOWN;
}

uint64_t causal_sender(const struct causal *c, const struct trace_event *event)
{
    const int64_t source = source_of(event);
    const struct end *end = source < 0 ? NULL : end_find(c, event, source);
    return end ? end->peer : 0;
}

/* A call that blocks has its data in the record of its start. */
static void write_keep(struct end *end, const struct trace_event *event)
{
    struct way *out = end->out;
    const struct trace_bytes given = event->input[1];
    const size_t length = event->complete ? bytes_moved(event) : given.length;
    const bool is_plain = event->call != SYS_sendmmsg && source_of(event) < 0;
    if (out->is_only_counted || !length || ((end->unclear || is_plain) && !given.data))
        return;

    if (!is_plain || given.length < length) {
        way_forget_writes(out);
        return;
    }
    const bool has_all = writes_add(&out->writes, (struct trace_bytes){given.data, length});
    if (!has_all)
        way_forget_writes(out);
}

static void apply_send(struct causal *c, const struct trace_event *event, int64_t target)
{
    struct end *end = end_find(c, event, target);
    if (has_datagrams(end))
        datagram_send(c, end, event);
    if (!end || !end->out)
        return;
    end->listener = 0;
    write_keep(end, event);
    end->out->sent += bytes_moved(event);
    const bool is_sized = end->out->kind == WAY_TCP && (event->call == SYS_write || event->call == SYS_sendto);
    end->out->offered = is_sized && !event->complete && !end->out->unclear ? event->input[1].length : 0;
    end->unclear_size = end->out->kind == WAY_LOCAL && !event->complete ? event->input[1].length : 0;
    if (end->unclear == !event->complete)
        return;
    end->unclear = !event->complete;
    if (end->unclear)
        end->out->unclear++;
    else
        end->out->unclear--;
}

static void write_take(struct end *end, struct trace_bytes data)
{
    struct way *in = end->in;
    if (in->is_only_counted)
        return;
    const bool is_found = writes_take(&in->writes, &end->part, data);
    if (end->file.is_datagram)
        end->part.length = 0;
    if (!is_found || !data.data)
        way_forget_writes(in);
}

static void apply_receive(struct causal *c, const struct trace_event *event, int64_t source)
{
    struct end *end = end_find(c, event, source);
    if (has_datagrams(end))
        datagram_receive(c, end, event);
    if (!end || !end->in)
        return;
    const struct trace_bytes data = bytes_received(event);
    const struct way *rival = rival_find(c, end, data);
    if (rival)
        end_open(c, end, WAY_LOCAL, rival->key ^ 1, rival->key);
    end->listener = 0;

    struct way *in = end->in;
    if (!in)
        return;
    write_take(end, data);
    in->received += bytes_moved(event);
    if (in->sent + in->offered >= in->received || (in->kind != WAY_TCP && in->unclear))
        return;
    in->sent = in->received; /* sent by somebody unseen; what comes next is counted from here */
    in->unseen = !in->senders || in->kind == WAY_LOCAL;
}

void causal_apply(struct causal *c, const struct trace_event *event)
{
    descriptors_see(c->descriptors, event);
    c->has_faults |= event->code == TRACE_FAULT;
    if (event->code == TRACE_CONNECTION)
        apply_connection(c, event);
    if (event->call < 0)
        return;
    const bool finds_fifo = event->result == -EEXIST && (event->code == SYS_mknod || event->code == SYS_mknodat);
    if (event->complete && (event->result >= 0 || finds_fifo))
        apply_opening(c, event);

    const int64_t target = target_of(event), source = event->complete && event->result > 0 ? source_of(event) : -1;
    if (target >= 0)
        apply_send(c, event, target);
    if (source >= 0)
        apply_receive(c, event, source);
}
