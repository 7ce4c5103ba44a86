/* What a thread may know of a socket without a question: trace/lease.h. */
#include "simulate/socket_internal.h"

#include <string.h>

/* What of this socket's stream is here, where nothing but bytes can be read. */
static void bytes_lease(const struct machine *m, const struct socket *s, struct lease_file *to, uint8_t *text,
                        size_t space)
{
    const struct chunk *c = s->first;
    bool ends = s->reset || s->no_read || s->error || s->end_arrives != NEVER || !s->peer;
    for (; c && c->arrives <= machine_now(m) && !c->rights; c = c->next) {
        const size_t left = c->size - c->taken, room = space - to->size, n = left < room ? left : room;
        memcpy(text + to->size, c->data + c->taken, n);
        to->size += (uint32_t)n;
        if (n < left)
            break;
    }
    to->use |= LEASE_READ | (file_blocks(s->file) ? 0 : LEASE_AGAIN) |
               (ends || (c && c->arrives <= machine_now(m)) ? 0 : LEASE_ALL);
}

/* What is sent takes its time to come to another process, and a drawn fault may follow it at once. */
static void room_lease(const struct machine *m, const struct socket *s, struct lease_file *to)
{
    const struct socket *peer = s->peer;
    if (!peer || peer->service || s->family == AF_UNIX || peer->owner_pid == s->owner_pid || s->no_write || s->reset ||
        s->error || m->model_messages || !stream_room(s))
        return;
    if (s->is_strict && (peer->no_read || !tcp_is_answered(m, s))) /* A send starts a timer, or draws a reset. */
        return;
    to->room = (uint32_t)stream_room(s);
    to->use |= LEASE_WRITE | LEASE_SEND;
}

void socket_lease(struct machine *m, const struct file *f, uint32_t wanted, struct lease_file *to, uint8_t *text,
                  size_t space)
{
    struct socket *s = f->state;
    connect_look(m, s);
    if (s->state == SOCKET_LISTENING && wanted & LEASE_ACCEPT && !file_blocks(f) && !connection_waits(m, s))
        to->use = LEASE_ACCEPT;
    if (s->state != SOCKET_CONNECTED || s->type != SOCK_STREAM)
        return;
    to->use = LEASE_SOCKET;
    if (wanted & LEASE_READ)
        bytes_lease(m, s, to, text, space);
    if (wanted & LEASE_WRITE)
        room_lease(m, s, to);
}
