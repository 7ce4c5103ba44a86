#include "store/causal.h"

#include <stdlib.h>
#include <string.h>

#include "store/connection.h"
#include "store/descriptors.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define BUCKETS 4096 /* connections open at one time are hundreds */
#define LEFT_MOST 4096

/* One direction of a TCP connection. */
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
    unsigned unclear; /* sends whose result is not known yet: anything may arrive */
};

/* An open file, which is an end of a TCP connection if it has ways. */
struct end {
    struct open_file file;
    struct way *out, *in;
    bool unclear; /* counted in out->unclear */
};

struct causal {
    struct way *way[BUCKETS];
    struct descriptors *descriptors;
    /* Ways that nobody has open, with bytes that were sent and not received: the receiver may come to its own end of the connection
     * later, by the times of its stream. The latest; NULL: none. */
    struct way *left[LEFT_MOST];
    size_t lefts;
};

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

/* ---- ends ---- */

/* NULL: the descriptor is no end of a connection. */
static struct end *end_find(const struct causal *c, const struct trace_event *event, int64_t fd)
{
    struct end *end = (struct end *)descriptors_get(c->descriptors, descriptors_user(event), fd);
    return end && end->out ? end : NULL;
}

static void end_close(void *context, struct open_file *file)
{
    struct end *end = (struct end *)file;
    if (!end->out)
        return;

    if (end->unclear)
        end->out->unclear--;
    if (end->unclear && end->out->is_link) /* The sender was killed in a send: nobody must wait for those bytes. */
        end->out->sent = INT64_MAX;
    end->out->senders--;
    way_leave(context, end->out);
    way_leave(context, end->in);
    end->out = end->in = NULL;
    end->unclear = false;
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
    struct end *end = (struct end *)descriptors_get(c->descriptors, descriptors_user(event), event->field[CONNECTION_FD]);
    if (!key || !end)
        return;

    const uint64_t out = key ^ (role != CONNECTION_CONNECTED);
    end_close(c, &end->file); /* A datagram socket can connect again. */
    end->out = way_use(c, out, true);
    end->in = way_use(c, out ^ 1, false);
    end->in->expected = (uint64_t)event->field[CONNECTION_EXPECTED];
    end->out->is_link = event->field[CONNECTION_LINK] != 0;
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
    const struct end *end = end_find(c, event, source);
    if (!end || end->in->unclear || end->in->unseen || end->in->received + moved <= end->in->sent)
        return CAUSAL_READY;
    const bool has_sender_left = end->in->is_link && !end->in->senders;
    if (end->in->received + moved <= end->in->expected && !has_sender_left)
        return CAUSAL_CERTAIN;
    return end->in->senders ? CAUSAL_EXPECTED : CAUSAL_UNKNOWN;
}

static void apply_send(struct causal *c, const struct trace_event *event, int64_t target)
{
    struct end *end = end_find(c, event, target);
    if (!end)
        return;
    end->out->sent += bytes_moved(event);
    if (end->unclear == !event->complete)
        return;
    end->unclear = !event->complete;
    if (end->unclear)
        end->out->unclear++;
    else
        end->out->unclear--;
}

static void apply_receive(struct causal *c, const struct trace_event *event, int64_t source)
{
    struct end *end = end_find(c, event, source);
    if (!end)
        return;
    end->in->received += bytes_moved(event);
    if (end->in->sent >= end->in->received)
        return;
    end->in->sent = end->in->received; /* sent by somebody unseen; what comes next is counted from here */
    end->in->unseen = !end->in->senders;
}

void causal_apply(struct causal *c, const struct trace_event *event)
{
    descriptors_see(c->descriptors, event);
    if (event->code == TRACE_CONNECTION)
        apply_connection(c, event);
    if (event->call < 0)
        return;

    const int64_t target = target_of(event), source = event->complete && event->result > 0 ? source_of(event) : -1;
    if (target >= 0)
        apply_send(c, event, target);
    if (source >= 0)
        apply_receive(c, event, source);
}
