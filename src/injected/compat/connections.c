/* Who is at the other end of a connection that is made in the simulated world: both ends' addresses, so that what one
 * process sent can be found again where another received it. */
#include "compat/shim.h"

#include <netinet/in.h>
#include <sys/socket.h>

enum role { ROLE_CONNECTED, ROLE_ACCEPTED, ROLE_LISTENING };

static uint16_t port_of(const void *address)
{
    const struct sockaddr_in *in = address; /* sin_port and sin6_port stand at the same place */
    if (in->sin_family != AF_INET && in->sin_family != AF_INET6)
        return 0;
    return (uint16_t)(in->sin_port >> 8 | in->sin_port << 8);
}

static uint8_t *put_address(uint8_t *p, const void *address, uint32_t length)
{
    return put_bytes(p, address, length > 128 ? 0 : length);
}

static void connection_note(int fd, enum role role, const void *peer, uint32_t peer_length)
{
    uint8_t local[128];
    uint32_t length = sizeof local;
    if (program_call(SYS_getsockname, fd, (long)local, (long)&length, 0))
        length = 0;
    if (length && port_of(local) && role != ROLE_ACCEPTED)
        stream.run->port_owner[port_of(local)] = (uint16_t)stream.slot->node;
    uint8_t *p = pack_int(pack_int(stream_event(TRACE_CONNECTION, 4, sizeof local + peer_length), fd), role);
    stream_publish(put_address(put_address(p, local, length), peer, peer_length));
}

static void accepted_note(int fd)
{
    uint8_t peer[128];
    uint32_t length = sizeof peer;
    if (program_call(SYS_getpeername, fd, (long)peer, (long)&length, 0))
        length = 0;
    connection_note(fd, ROLE_ACCEPTED, peer, length);
}

/* The peer of a connect under way is not known to getpeername yet: take it from the call. */
static void connecting_note(const struct call *call)
{
    uint8_t peer[128] = {0};
    uint32_t length = (uint32_t)call->arg[2];
    if (length <= sizeof peer && !shim_copy(peer, (void *)call->arg[1], length))
        connection_note((int)call->arg[0], ROLE_CONNECTED, peer, length);
}

void connections_note(const struct call *call, long result)
{
    if (process_vfork_child) /* its descriptors are not ours */
        return;
    if (call->nr == SYS_connect && (result == 0 || result == -EINPROGRESS))
        connecting_note(call);
    else if ((call->nr == SYS_accept || call->nr == SYS_accept4) && result >= 0)
        accepted_note((int)result);
    else if (call->nr == SYS_listen && result >= 0)
        connection_note((int)call->arg[0], ROLE_LISTENING, NULL, 0);
}
