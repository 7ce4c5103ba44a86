/* `drd fault cut` for datagrams. The sender drops them and reports success, as a network does that loses them. The
 * record is that of any other send, so a replay needs none of this. The simulator has its own cuts. */
#include "shim/descriptors.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>

struct address {
    union {
        struct sockaddr_in v4; /* Its family and port are at the same places as those of IPv6. */
        struct sockaddr_in6 v6;
        struct sockaddr_un local;
        uint8_t bytes[128]; /* A path of full length still ends with a zero. */
    };
    uint32_t length;
};

bool socket_is_datagram(int fd)
{
    int type = 0;
    uint32_t length = sizeof type;
    return !simulated && !program_socket_option(fd, SO_TYPE, &type, &length) && type == SOCK_DGRAM;
}

/* `nr` is getsockname or getpeername. The address has no family if that fails. */
static struct address address_ask(long nr, int fd)
{
    struct address a = {.bytes = {0}, .length = sizeof a.local};
    program_call(nr, fd, (long)a.bytes, (long)&a.length, 0);
    return a;
}

static bool is_ip(const struct address *a)
{
    return a->v4.sin_family == AF_INET || a->v4.sin_family == AF_INET6;
}

/* ---- who owns an address ---- */

/* FNV-1a. It is never 0. */
static uint64_t key_of(uint64_t seed, const void *data, size_t length)
{
    const uint64_t prime = 0x100000001b3;
    uint64_t key = (0xcbf29ce484222325 ^ seed) * prime;
    for (size_t i = 0; i < length; i++)
        key = (key ^ ((const uint8_t *)data)[i]) * prime;
    return key ?: 1;
}

/* Processes reach a socket's file by different paths. */
static uint64_t unix_key(const struct address *a)
{
    struct stat st;
    if (a->local.sun_family != AF_UNIX || a->length <= sizeof a->local.sun_family)
        return 0;
    if (!a->local.sun_path[0])
        return key_of(0, a->bytes, a->length);
    return RAW(SYS_newfstatat, AT_FDCWD, a->local.sun_path, &st, 0) ? 0
                                                                    : key_of(st.st_dev, &st.st_ino, sizeof st.st_ino);
}

/* Nodes may share a port at 127.0.0.2, 127.0.0.3 and so on. 0: the port alone stands for the address. */
static uint64_t ip_key(const struct address *a)
{
    const uint32_t host = a->v4.sin_family == AF_INET ? a->v4.sin_addr.s_addr : a->v6.sin6_addr.s6_addr32[3];
    const bool is_usual = !host || host == __builtin_bswap32(INADDR_LOOPBACK) || host == __builtin_bswap32(1);
    return is_usual ? 0 : key_of(a->v4.sin_port, &host, sizeof host);
}

/* NULL: the address has no owner, and gets none. */
static uint16_t *owner_place(const struct address *a, bool adds)
{
    struct spool_inboxes *all = &stream.run->inboxes;
    const uint64_t key = is_ip(a) ? ip_key(a) : unix_key(a);
    for (size_t i = 0; key && i < SPOOL_INBOXES; i++) {
        const size_t at = (key + i) % SPOOL_INBOXES;
        if (adds)
            __sync_bool_compare_and_swap(&all->key[at], 0, key);
        if (all->key[at] == key)
            return &all->by_key[at];
        if (!all->key[at])
            break;
    }
    return is_ip(a) && a->v4.sin_port ? &all->by_port[a->v4.sin_port] : NULL;
}

void datagrams_own(int fd)
{
    if (simulated)
        return;
    const struct address own = address_ask(SYS_getsockname, fd);
    if (own.local.sun_family != AF_UNIX && !socket_is_datagram(fd))
        return;
    if (!stream.run->has_inboxes && !room_take(&stream.run->inboxes, sizeof stream.run->inboxes))
        return;
    stream.run->has_inboxes = true;
    uint16_t *owner = owner_place(&own, true);
    if (owner)
        *owner = (uint16_t)stream.slot->node;
}

uint32_t unix_address_owner(const void *address, uint32_t length)
{
    struct address a = {.bytes = {0}, .length = length};
    if (!stream.run->has_inboxes || length > sizeof a.local)
        return 0;
    memcpy(a.bytes, address, length);
    const uint16_t *owner = is_ip(&a) ? NULL : owner_place(&a, false);
    return owner ? *owner : 0;
}

/* A socket gets its port at its first send, and the reply may be sent before that call returns. */
static void port_take(int fd)
{
    const struct address own = address_ask(SYS_getsockname, fd);
    if (is_ip(&own) && !own.v4.sin_port && !program_call(SYS_bind, fd, (long)own.bytes, own.length, 0))
        datagrams_own(fd);
}

/* ---- sends ---- */

/* Returns the length of the datagram if it would cross a cut, else -1. The kernel answers calls with bad pointers. */
static long dropped_length(int fd, const struct msghdr *m)
{
    struct address to = {.bytes = {0}, .length = m->msg_namelen};
    if (!m->msg_name || !m->msg_namelen)
        to = address_ask(SYS_getpeername, fd);
    else if (to.length > sizeof to.bytes || shim_copy(to.bytes, m->msg_name, to.length))
        return -1;
    const uint16_t *owner = owner_place(&to, false);
    if (!owner || !faults_separate(*owner) || m->msg_iovlen > UIO_MAXIOV)
        return -1;

    long length = 0;
    for (size_t i = 0; i < m->msg_iovlen; i++) {
        struct iovec piece;
        if (shim_copy(&piece, &m->msg_iov[i], sizeof piece) || piece.iov_len > INT32_MAX)
            return -1;
        length += (long)piece.iov_len;
    }
    return length;
}

/* Only some messages of a sendmmsg may cross the cut. The others must not wait, because this thread keeps the baton.
 * Returns how many were sent or dropped; -1: none, and the call is still to be made. */
static long several_send(const struct call *call)
{
    struct mmsghdr *all = (struct mmsghdr *)call->arg[1], one;
    const int fd = (int)call->arg[0];
    uint32_t done = 0;
    for (; done < (uint32_t)call->arg[2] && done < UIO_MAXIOV && !shim_copy(&one, &all[done], sizeof one); done++) {
        long length = dropped_length(fd, &one.msg_hdr);
        if (length < 0)
            length = RAW(SYS_sendmsg, fd, &one.msg_hdr, call->arg[3] | MSG_DONTWAIT);
        one.msg_len = (unsigned)length;
        if (length < 0 || shim_copy(&all[done].msg_len, &one.msg_len, sizeof one.msg_len))
            break;
    }
    return done ? (long)done : -1;
}

/* False: the call sends no single message. `only` gets the data of a call without a vector. */
static bool message_read(const struct call *call, struct iovec *only, struct msghdr *out)
{
    const long *a = call->arg;
    *only = (struct iovec){(void *)a[1], (size_t)a[2]};
    *out = (struct msghdr){.msg_iov = only, .msg_iovlen = 1};
    switch (call->nr) {
    case SYS_write: return true;
    case SYS_sendmsg: return !shim_copy(out, (const void *)a[1], sizeof *out);
    case SYS_writev:
        out->msg_iov = (struct iovec *)a[1];
        out->msg_iovlen = (size_t)a[2];
        return true;
    case SYS_sendto:
        out->msg_name = (void *)a[4];
        out->msg_namelen = (socklen_t)a[5];
        return true;
    default: return false;
    }
}

bool datagrams_drop(const struct call *call, long *result)
{
    const int fd = (int)call->arg[0];
    struct iovec only;
    struct msghdr message;
    if (!stream.run->has_inboxes || call_puts_to(call->nr) != 0 || !socket_is_datagram(fd))
        return false;
    port_take(fd);
    if (call->nr == SYS_sendmmsg)
        *result = several_send(call);
    else
        *result = message_read(call, &only, &message) ? dropped_length(fd, &message) : -1;
    return *result >= 0;
}
