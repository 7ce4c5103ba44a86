#include "store/causal.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "store/connection.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define BUCKETS 4096 /* connections and descriptors open at one time are hundreds */
#define LEFT_MOST 4096

/* One direction of a TCP connection. */
struct way {
    struct way *next;
    uint64_t key; /* of the connection; the lowest bit differs between its two ways */
    uint64_t sent, received;
    uint64_t expected; /* bytes that a process of another host is known to send in all */
    bool is_link;      /* between hosts, and its sender has come to its end of it */
    unsigned users;   /* descriptors */
    unsigned senders; /* those of them that send this way */
    bool unseen;      /* bytes arrived that nobody sent: the sender is not recorded */
    bool is_left;     /* in causal.left */
    unsigned unclear; /* sends whose result is not known yet: anything may arrive */
};

struct descriptor {
    struct descriptor *next;
    uint32_t process;
    int64_t fd;
    struct way *out, *in;
    bool unclear; /* counted in out->unclear */
};

struct causal {
    struct way *way[BUCKETS];
    struct descriptor *descriptor[BUCKETS];
    /* Ways that nobody has open, with bytes that were sent and not received: the receiver may come to its own end of the connection
     * later, by the times of its stream. The latest; NULL: none. */
    struct way *left[LEFT_MOST];
    size_t lefts;
};

struct causal *causal_create(void)
{
    return xcalloc(1, sizeof(struct causal));
}

/* ---- ways ---- */

static struct way **way_place(struct causal *c, uint64_t key)
{
    struct way **at = &c->way[key % BUCKETS];
    while (*at && (*at)->key != key)
        at = &(*at)->next;
    return at;
}

static struct way *way_use(struct causal *c, uint64_t key, bool sends)
{
    struct way **at = way_place(c, key);
    if (!*at) {
        *at = xcalloc(1, sizeof **at);
        (*at)->key = key;
    }
    if (!(*at)->users && sends) /* another connection between the same ports */
        (*at)->sent = (*at)->received = 0;
    (*at)->users++;
    if (sends) {
        (*at)->senders++;
        (*at)->unseen = false;
    }
    return *at;
}

static void way_free(struct causal *c, struct way *way)
{
    struct way **at = way_place(c, way->key);
    *at = way->next;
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

/* ---- descriptors ---- */

static struct descriptor **descriptor_place(const struct causal *c, uint32_t process, int64_t fd)
{
    const uint64_t key[2] = {process, (uint64_t)fd};
    struct descriptor **at = (struct descriptor **)(uintptr_t)&c->descriptor[XXH3_64bits(key, sizeof key) % BUCKETS];
    while (*at && ((*at)->process != process || (*at)->fd != fd))
        at = &(*at)->next;
    return at;
}

static void descriptor_remove(struct causal *c, struct descriptor **at)
{
    struct descriptor *d = *at;
    *at = d->next;
    if (d->unclear)
        d->out->unclear--;
    if (d->unclear && d->out->is_link) /* The sender was killed in a send: nobody must wait for those bytes. */
        d->out->sent = INT64_MAX;
    d->out->senders--;
    way_leave(c, d->out);
    way_leave(c, d->in);
    free(d);
}

static void descriptor_drop(struct causal *c, uint32_t process, int64_t fd)
{
    struct descriptor **at = descriptor_place(c, process, fd);
    if (*at)
        descriptor_remove(c, at);
}

static struct descriptor *descriptor_add(struct causal *c, uint32_t process, int64_t fd, uint64_t out)
{
    descriptor_drop(c, process, fd);
    struct descriptor *d = xmalloc(sizeof *d);
    *d = (struct descriptor){.process = process, .fd = fd, .out = way_use(c, out, true), .in = way_use(c, out ^ 1, false)};
    struct descriptor **at = descriptor_place(c, process, fd);
    d->next = *at;
    *at = d;
    return d;
}

static void descriptor_copy(struct causal *c, uint32_t process, int64_t from, int64_t to)
{
    const struct descriptor *d = *descriptor_place(c, process, from);
    if (from == to)
        return;
    if (!d) {
        descriptor_drop(c, process, to);
        return;
    }
    descriptor_add(c, process, to, d->out->key);
}

void causal_forget(struct causal *c, uint32_t process)
{
    for (unsigned i = 0; i < BUCKETS; i++)
        for (struct descriptor **at = &c->descriptor[i]; *at;)
            if ((*at)->process == process)
                descriptor_remove(c, at);
            else
                at = &(*at)->next;
}

void causal_inherit(struct causal *c, uint32_t child, uint32_t parent)
{
    /* What is added lands behind, under another process number: it is passed over. */
    for (unsigned i = 0; i < BUCKETS; i++)
        for (const struct descriptor *d = c->descriptor[i], *next; d; d = next) {
            next = d->next;
            if (d->process == parent)
                descriptor_add(c, child, d->fd, d->out->key);
        }
}

void causal_destroy(struct causal *c)
{
    if (!c)
        return;
    for (unsigned i = 0; i < BUCKETS; i++)
        while (c->descriptor[i])
            descriptor_remove(c, &c->descriptor[i]);
    for (unsigned i = 0; i < LEFT_MOST; i++)
        if (c->left[i])
            way_free(c, c->left[i]);
    free(c);
}

/* ---- events ---- */

static void apply_connection(struct causal *c, const struct trace_event *event)
{
    uint8_t address[CONNECTION_ADDRESS];
    const int64_t role = event->field[CONNECTION_ROLE];
    if (role == CONNECTION_LISTENING || !connection_address(event->field_bytes[CONNECTION_LOCAL], address))
        return;
    const uint64_t key = connection_key(event);
    if (!key)
        return;

    const struct descriptor *d = descriptor_add(c, event->process, event->field[CONNECTION_FD], key ^ (role != CONNECTION_CONNECTED));
    d->in->expected = (uint64_t)event->field[CONNECTION_EXPECTED];
    d->out->is_link = event->field[CONNECTION_LINK] != 0;
}

static uint32_t number_at(struct trace_bytes bytes, size_t at)
{
    uint32_t number = 0;
    if (at + sizeof number <= bytes.length)
        memcpy(&number, bytes.data + at, sizeof number);
    return number;
}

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

enum causal_answer causal_ask(const struct causal *c, const struct trace_event *event)
{
    const uint64_t moved = bytes_moved(event);
    const int64_t source = moved ? source_of(event) : -1; /* most reads find nothing */
    if (source < 0)
        return CAUSAL_READY;
    const struct descriptor *d = *descriptor_place(c, event->process, source);
    if (!d || d->in->unclear || d->in->unseen || d->in->received + moved <= d->in->sent)
        return CAUSAL_READY;
    const bool has_sender_left = d->in->is_link && !d->in->senders;
    if (d->in->received + moved <= d->in->expected && !has_sender_left)
        return CAUSAL_CERTAIN;
    return d->in->senders ? CAUSAL_EXPECTED : CAUSAL_UNKNOWN;
}

static void apply_send(struct causal *c, const struct trace_event *event, int64_t target)
{
    struct descriptor *d = *descriptor_place(c, event->process, target);
    if (!d)
        return;
    d->out->sent += bytes_moved(event);
    if (d->unclear == !event->complete)
        return;
    d->unclear = !event->complete;
    if (d->unclear)
        d->out->unclear++;
    else
        d->out->unclear--;
}

static void apply_receive(struct causal *c, const struct trace_event *event, int64_t source)
{
    struct descriptor *d = *descriptor_place(c, event->process, source);
    if (!d)
        return;
    d->in->received += bytes_moved(event);
    if (d->in->sent >= d->in->received)
        return;
    d->in->sent = d->in->received; /* sent by somebody unseen; what comes next is counted from here */
    d->in->unseen = !d->in->senders;
}

/* A new descriptor: what had its number is closed, seen or not. A program closes at exec what it was not to inherit, and no
 * event says so. */
static void apply_open(struct causal *c, const struct trace_event *event)
{
    int pair[2];
    if (call_opens(event->call, event->argument))
        descriptor_drop(c, event->process, event->result);
    switch (event->call) {
    case SYS_pipe: case SYS_pipe2: case SYS_socketpair: {
        struct trace_bytes out = event->output[event->call == SYS_socketpair ? 3 : 0];
        if (out.length < sizeof pair)
            break;
        memcpy(pair, out.data, sizeof pair);
        descriptor_drop(c, event->process, pair[0]);
        descriptor_drop(c, event->process, pair[1]);
        break;
    }
    default:
        break;
    }
}

static bool is_copy(const struct trace_event *event)
{
    return event->call == SYS_dup || event->call == SYS_dup2 || event->call == SYS_dup3 ||
           (event->call == SYS_fcntl && call_opens(SYS_fcntl, event->argument));
}

void causal_apply(struct causal *c, const struct trace_event *event)
{
    if (event->code == TRACE_CONNECTION) {
        apply_connection(c, event);
        return;
    }
    if (event->call < 0)
        return;
    if (event->complete && event->result >= 0 && is_copy(event)) {
        descriptor_copy(c, event->process, event->argument[0], event->result);
        return;
    }
    const int64_t target = target_of(event), source = event->complete && event->result > 0 ? source_of(event) : -1;
    if (target >= 0)
        apply_send(c, event, target);
    if (source >= 0)
        apply_receive(c, event, source);
    if (event->call == SYS_close && event->complete)
        descriptor_drop(c, event->process, event->argument[0]);
    else if (event->complete && event->result >= 0)
        apply_open(c, event);
}
