/* Which client a Unix socket has accepted. Clients have no addresses, and the recorded times do not show which of two
 * connected first. So the two ends are matched by the first bytes that each has sent and received. */
#include "simulate/follow_greeting.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "simulate/files.h"
#include "simulate/follow_internal.h"
#include "store/connection.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/search.h"

#define GREETING_MOST 1024 /* bytes in each direction */

enum direction { TO_SERVER, TO_CLIENT, DIRECTIONS };

struct greeting {
    uint64_t event; /* its TRACE_CONNECTION */
    int64_t fd;
    bool is_server;
    struct buffer bytes[DIRECTIONS];
};

/* ---- scanning ---- */

static struct greeting *open_find(const struct greetings *all, int64_t fd)
{
    return fd >= 0 && (size_t)fd < all->descriptors && all->open[fd] ? &all->greeting[all->open[fd] - 1] : NULL;
}

static void connection_scan(struct greetings *all, const struct trace_event *event)
{
    const int64_t fd = event->field[CONNECTION_FD];
    const struct trace_bytes local = event->field_bytes[CONNECTION_LOCAL];
    sa_family_t family = AF_UNSPEC;
    if (local.length >= sizeof family)
        memcpy(&family, local.data, sizeof family);
    if (family != AF_UNIX || event->field[CONNECTION_ROLE] > CONNECTION_ACCEPTED || fd < 0 || fd >= DESCRIPTORS_MOST)
        return;

    while (all->descriptors <= (size_t)fd)
        *ARRAY_ADD(all->open, all->descriptors) = 0;
    *ARRAY_ADD(all->greeting, all->count) = (struct greeting){
        .event = event->sequence, .fd = fd, .is_server = event->field[CONNECTION_ROLE] == CONNECTION_ACCEPTED};
    all->open[fd] = all->count;
}

static void bytes_add(struct buffer *to, struct trace_bytes data, int64_t transferred)
{
    const size_t room = GREETING_MOST - to->length;
    const size_t length = MIN(MIN(data.length, room), (size_t)MAX(transferred, 0));
    if (data.data && length)
        buffer_add(to, data.data, length);
}

void greetings_scan(struct greetings *all, const struct trace_event *event)
{
    if (event->code == TRACE_CONNECTION)
        connection_scan(all, event);
    struct greeting *g = event->call >= 0 ? open_find(all, event->argument[0]) : NULL;
    if (!g)
        return;

    switch (event->call) {
    case SYS_close: all->open[g->fd] = 0; break;
    case SYS_read:
    case SYS_readv:
    case SYS_recvfrom:
    case SYS_recvmsg:
        if (event->code == event->call && !call_only_looked(event))
            bytes_add(&g->bytes[g->is_server ? TO_SERVER : TO_CLIENT], call_data_read(event), event->result);
        break;
    case SYS_write:
    case SYS_writev:
    case SYS_sendto:
    case SYS_sendmsg: /* A call that may wait has its data in a TRACE_ENTER, before its result is known. */
        bytes_add(&g->bytes[g->is_server ? TO_CLIENT : TO_SERVER], event->input[1],
                  event->code == TRACE_ENTER ? GREETING_MOST : event->result);
        break;
    default: break;
    }
}

void greetings_fini(struct greetings *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->greeting[i].bytes[TO_SERVER].data);
        free(all->greeting[i].bytes[TO_CLIENT].data);
    }
    free(all->greeting);
    free(all->open);
}

/* ---- matching ---- */

const struct greeting *greeting_find(const struct greetings *all, uint64_t event, int64_t fd)
{
    const size_t at = COUNT_BEFORE(i, all->count, all->greeting[i].event < event);
    return at < all->count && all->greeting[at].fd == fd ? &all->greeting[at] : NULL;
}

/* One end may not have read all that the other has sent. */
enum greeting_match greetings_match(const struct greeting *client, const struct greeting *server)
{
    if (!client || !server)
        return GREETINGS_MAY_MATCH;

    assert(server->is_server);
    bool are_equal = true;
    for (int way = 0; way < DIRECTIONS; way++) {
        const struct buffer *a = &client->bytes[way];
        const struct buffer *b = &server->bytes[way];
        const size_t common = MIN(a->length, b->length);
        if (common && memcmp(a->data, b->data, common) != 0)
            return GREETINGS_DIFFER;
        are_equal &= a->length == b->length;
    }
    return are_equal ? GREETINGS_ARE_EQUAL : GREETINGS_MAY_MATCH;
}
