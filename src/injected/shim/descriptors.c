/* What the shim knows about descriptors: whether a call on one may wait, and who is at the other end of a connection, for
 * `drd fault cut`. Live world only: a replay needs neither. */
#include "shim/descriptors.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

/* Its first rows lie right behind all that is OFTEN: loader/hot.ld. */
struct descriptor descriptors[DESCRIPTORS] __attribute__((section(".bss.descriptors")));
static int highest; /* descriptor that ever was connected */

static uint16_t sharings = 1; /* forks, and descriptors sent to others */

uint32_t faults_seen OFTEN;

HOT bool descriptor_blocks(int fd)
{
    if (fd < 0 || fd >= DESCRIPTORS)
        return true;
    struct descriptor *d = &descriptors[fd];
    if (simulated)
        return true; /* whether it waits is the simulator's to say */
    const uint32_t modes = __atomic_load_n(&stream.run->modes, __ATOMIC_RELAXED);
    if (d->waits == WAITS_UNKNOWN || d->modes != modes) {
        struct stat st;
        long flags = RAW(SYS_fcntl, fd, F_GETFL, 0);
        bool file = !RAW(SYS_fstat, fd, &st) && (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode) || S_ISBLK(st.st_mode));
        d->modes = modes;
        d->is_file = file;
        d->waits = flags < 0 || flags & O_NONBLOCK || file ? WAITS_NEVER : WAITS_PERHAPS;
    }
    return d->waits == WAITS_PERHAPS;
}

static void forget(long fd)
{
    if (fd >= 0 && fd < DESCRIPTORS)
        descriptors[fd] = (struct descriptor){0};
}

void descriptors_made(long fd)
{
    forget(fd);
    if (fd >= 0 && fd < DESCRIPTORS)
        descriptors[fd].own = sharings;
}

/* O_NONBLOCK belongs to the open file, which others may have as well, here and in other processes: fcntl(2). */
static void mode_changed(long fd)
{
    if (fd < 0 || fd >= DESCRIPTORS)
        return;
    descriptors[fd].waits = WAITS_UNKNOWN;
    if (descriptors[fd].own != sharings)
        __atomic_fetch_add(&stream.run->modes, 1, __ATOMIC_SEQ_CST);
}

void descriptors_shared(void)
{
    sharings++;
}

static uint16_t port_of(const void *address)
{
    const struct sockaddr_in *in = address; /* sin_port and sin6_port stand at the same place */
    if (in->sin_family != AF_INET && in->sin_family != AF_INET6)
        return 0;
    return (uint16_t)(in->sin_port >> 8 | in->sin_port << 8);
}

static bool is_blocked(uint32_t from, uint32_t to)
{
    return from && to && from < SPOOL_NODES && to < SPOOL_NODES && stream.run->cut[from][to / 64] >> (to % 64) & 1;
}

bool faults_separate(uint32_t peer)
{
    return is_blocked(stream.slot->node, peer);
}

/* A connection needs both directions. */
static bool is_cut_from(uint32_t peer)
{
    return faults_separate(peer) || is_blocked(peer, stream.slot->node);
}

static bool is_cut(uint16_t port)
{
    return is_cut_from(stream.run->port_owner[port]);
}

static bool has_any_cut(void)
{
    for (uint32_t peer = 1; faults_seen && peer < SPOOL_NODES; peer++)
        if (is_cut_from(peer))
            return true;
    return false;
}

/* The kernel lets a peer accept before our connect returns, that is before port_owner says whose port it is: it still names who
 * had the port last. */
HOT void descriptors_connecting(const struct call *call, int change)
{
    if (call->nr == SYS_connect)
        __atomic_fetch_add(&stream.run->connecting, (uint32_t)change, __ATOMIC_SEQ_CST);
}

/* Cut, also when nobody is about to say that the port is his. A connect that hangs, or whose process was killed in it, must not
 * keep us here. */
static bool is_cut_for_good(uint16_t port)
{
    for (int turn = 0; turn < 1000 && is_cut(port) && __atomic_load_n(&stream.run->connecting, __ATOMIC_SEQ_CST); turn++)
        RAW(SYS_sched_yield);
    return is_cut(port);
}

static uint32_t peer_node(const struct descriptor *d)
{
    return d->connected == PEER_PORT ? stream.run->port_owner[d->peer] : d->peer;
}

static void fault_note(const char *what, int fd, uint32_t node)
{
    const char *peer = stream.run->node[node];
    uint8_t *p = stream_event(TRACE_FAULT, 3, 32 + SPOOL_NAME);
    if (p)
        stream_publish(put_text(pack_int(put_text(p, what), fd), peer));
}

static void cut(int fd)
{
    RAW(SYS_shutdown, fd, SHUT_RDWR);
    fault_note("cut", fd, peer_node(&descriptors[fd]));
    descriptors[fd].connected = PEER_NONE;
}

void faults_apply(void)
{
    __atomic_fetch_and(&self.pending, ~PENDING_KICK, __ATOMIC_SEQ_CST);
    faults_seen = __atomic_load_n(&stream.run->cut_generation, __ATOMIC_SEQ_CST);
    if (has_any_cut())
        long_way_set(LONG_WAY_CUT);
    else
        long_way_clear(LONG_WAY_CUT);
    for (int fd = 0; fd <= highest; fd++)
        if (descriptors[fd].connected && is_cut_from(peer_node(&descriptors[fd])))
            cut(fd);
    __atomic_store_n(&stream.slot->cut_seen, faults_seen, __ATOMIC_RELEASE);
}

/* A new connection across a cut is refused as if nobody listened. */
HOT long faults_refuse(const struct call *call)
{
    uint8_t address[128] = {0};
    size_t length = (size_t)call->arg[2];
    if (call->nr != SYS_connect || !faults_seen || length > sizeof address || shim_copy(address, (void *)call->arg[1], length))
        return 0;
    const uint16_t port = length < sizeof(struct sockaddr_in) ? 0 : port_of(address);
    const uint32_t peer = port ? stream.run->port_owner[port] : unix_address_owner(address, (uint32_t)length);
    if (!is_cut_from(peer) || socket_is_datagram((int)call->arg[0]))
        return 0;
    fault_note("refuse", (int)call->arg[0], peer);
    return -ECONNREFUSED;
}

static uint8_t *put_address(uint8_t *p, const void *address, uint32_t length)
{
    return put_bytes(p, address, length > 128 ? 0 : length);
}

/* Both ends' addresses, so that what one process sent can be found again where another received it. */
static void connection_event(int fd, int role, const void *peer, uint32_t peer_length)
{
    uint8_t local[128];
    uint32_t length = sizeof local;
    if (program_call(SYS_getsockname, fd, (long)local, (long)&length, 0))
        length = 0;
    if (length && port_of(local) && role != 1)
        stream.run->port_owner[port_of(local)] = (uint16_t)stream.slot->node;
    uint8_t *p = stream_event(TRACE_CONNECTION, 4, sizeof local + peer_length);
    if (p)
        stream_publish(put_address(put_address(pack_int(pack_int(p, fd), role), local, length), peer, peer_length));
}

/* The end of a Unix stream that connects has no address, but the kernel knows its process: unix(7). 0: no node. */
static uint16_t unix_peer_node(int fd)
{
    struct ucred peer = {0};
    uint32_t length = sizeof peer;
    if (simulated || !stream.slot->node || program_socket_option(fd, SO_PEERCRED, &peer, &length) || peer.pid <= 0)
        return 0;
    return (uint16_t)start_node_of((uint32_t)peer.pid);
}

static void connected_note(int fd, uint16_t port)
{
    const uint16_t peer = port ? port : unix_peer_node(fd);
    if (fd >= DESCRIPTORS || !peer)
        return;
    descriptors[fd].connected = port ? PEER_PORT : PEER_NODE;
    descriptors[fd].peer = peer;
    if (fd > highest)
        highest = fd;
    if (port ? is_cut_for_good(port) : is_cut_from(peer))
        cut(fd);
}

/* getpeername(2) fails once a connection is reset, although its data can still be read. SO_PEERNAME does not, but it
 * refuses a length beyond that of the address. */
static uint32_t former_peer(int fd, uint8_t *peer)
{
    static const uint32_t lengths[] = {sizeof(struct sockaddr_in6), sizeof(struct sockaddr_in)};
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        uint32_t length = lengths[i];
        if (!program_socket_option(fd, SO_PEERNAME, peer, &length))
            return length;
    }
    return 0;
}

static void accepted_note(int fd)
{
    uint8_t peer[128];
    uint32_t length = sizeof peer;
    descriptors_made(fd);
    if (program_call(SYS_getpeername, fd, (long)peer, (long)&length, 0))
        length = former_peer(fd, peer);
    connection_event(fd, 1, peer, length);
    connected_note(fd, length ? port_of(peer) : 0);
}

/* Then it is this machine: ip(7). */
static bool is_unspecified(const void *address)
{
    const struct sockaddr_in *in = address;
    const struct sockaddr_in6 *in6 = address;
    return (in->sin_family == AF_INET && !in->sin_addr.s_addr) ||
           (in->sin_family == AF_INET6 && !in6->sin6_addr.s6_addr32[2] && !in6->sin6_addr.s6_addr32[3]);
}

/* The peer of a connect under way is not known to getpeername yet: take it from the call. */
static void connecting_note(const struct call *call)
{
    uint8_t peer[128] = {0};
    uint32_t length = (uint32_t)call->arg[2], known = sizeof peer;
    int fd = (int)call->arg[0];
    if (length > sizeof peer || shim_copy(peer, (void *)call->arg[1], length))
        return;
    if (is_unspecified(peer) && !program_call(SYS_getpeername, fd, (long)peer, (long)&known, 0))
        length = known;
    connection_event(fd, 0, peer, length);
    if (socket_is_datagram(fd))
        datagrams_own(fd);
    else
        connected_note(fd, port_of(peer));
}

/* A datagram socket that was not bound has got a port by now. */
static void sent_note(int fd)
{
    if (fd < 0 || fd >= DESCRIPTORS || descriptors[fd].has_sent)
        return;
    descriptors[fd].has_sent = true;
    datagrams_own(fd);
}

static void copied_note(long from, long to)
{
    forget(to);
    if (from >= 0 && from < DESCRIPTORS && to >= 0 && to < DESCRIPTORS) {
        descriptors[from].own = 0;
        descriptors[to] = descriptors[from];
        descriptors[to].waits = WAITS_UNKNOWN;
        if (descriptors[to].connected && to > highest)
            highest = (int)to;
    }
}

/* SCM_RIGHTS, perhaps: unix(7). */
static bool message_has_control(const struct call *call)
{
    struct msghdr first; /* a struct mmsghdr begins with one */
    return !shim_copy(&first, (void *)call->arg[1], sizeof first) && first.msg_control && first.msg_controllen;
}

HOT void descriptors_note(const struct call *call, long result)
{
    const long *a = call->arg;
    if (process_vfork_child || shim_world != WORLD_LIVE)
        return; /* its descriptors are not ours */
    switch (call->nr) {
    case SYS_connect:
        if (result == 0 || result == -EINPROGRESS)
            connecting_note(call);
        return;
    case SYS_close:
        forget((int)a[0]);
        return;
    case SYS_close_range:
        for (unsigned fd = (unsigned)a[0]; fd <= (unsigned)a[1] && fd < DESCRIPTORS; fd++)
            forget(fd);
        return;
    case SYS_ioctl:
        if (a[1] == FIONBIO)
            mode_changed(a[0]);
        return;
    }
    if (result < 0)
        return;
    if (call_opens(call->nr, call->arg))
        descriptors_made(result);
    switch (call->nr) {
    case SYS_accept: case SYS_accept4:
        accepted_note((int)result);
        return;
    case SYS_bind:
        datagrams_own((int)a[0]);
        return;
    case SYS_sendto:
        if (a[4])
            sent_note((int)a[0]);
        return;
    case SYS_sendmsg: case SYS_sendmmsg:
        sent_note((int)a[0]);
        if (message_has_control(call))
            descriptors_shared();
        return;
    case SYS_listen:
        connection_event((int)a[0], 2, NULL, 0);
        return;
    case SYS_dup: case SYS_dup2: case SYS_dup3:
        copied_note((int)a[0], result);
        return;
    case SYS_fcntl:
        if (a[1] == F_DUPFD || a[1] == F_DUPFD_CLOEXEC)
            copied_note((int)a[0], result);
        else if (a[1] == F_SETFL)
            mode_changed(a[0]);
        return;
    case SYS_pipe: case SYS_pipe2:
        descriptors_made(((int *)a[0])[0]);
        descriptors_made(((int *)a[0])[1]);
        return;
    case SYS_socketpair:
        descriptors_made(((int *)a[3])[0]);
        descriptors_made(((int *)a[3])[1]);
        return;
    }
}
