/* The tables of sockets in /proc/net, with the columns of Linux: proc_net(5). lsof, fuser, ss and netstat read them. */
#include "simulate/proc_text.h"

#include <assert.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

#include "simulate/socket_internal.h"

#define UNIX_ACCEPTS 0x10000 /* __SO_ACCEPTCON */
enum { UNIX_UNCONNECTED = 1, UNIX_CONNECTED = 3 };

/* The service is DRD's own. Each host has its own ports. */
static bool is_visible(const struct proc_subject *reader, const struct socket *s)
{
    if (s->service || s->is_dead || (!s->file && !s->listener))
        return false;
    const bool is_on_other_host = s->node != reader->process->node && hosts_have(reader->m, s->node);
    return !socket_is_ip(s) || !is_on_other_host || !hosts_private_port(reader->m, route_port(&s->local));
}

/* A connection that nobody has accepted has none. */
static uint64_t inode_of(const struct socket *s)
{
    return s->file ? s->file->number : 0;
}

/* Linux prints each word of an address as a number of the host, and an address of IPv4 in an IPv6 socket as mapped. */
static void address_print(const struct sockaddr_storage *address, int family, FILE *out)
{
    struct sockaddr_storage converted = *address;
    if (converted.ss_family)
        route_convert(&converted, family);

    uint32_t word[4];
    const size_t words = family == AF_INET ? 1 : 4;
    const void *bytes = &((const struct sockaddr_in6 *)&converted)->sin6_addr;
    if (family == AF_INET)
        bytes = &((const struct sockaddr_in *)&converted)->sin_addr;
    memcpy(word, bytes, words * sizeof *word);

    for (size_t i = 0; i < words; i++)
        fprintf(out, "%08X", word[i]);
    fprintf(out, ":%04X ", route_port(&converted));
}

static int state_of(const struct machine *m, const struct socket *s)
{
    if (s->type == SOCK_STREAM)
        return tcp_state(m, s);
    return s->state == SOCKET_CONNECTED ? TCP_ESTABLISHED : TCP_CLOSE;
}

static void table_print(const struct proc_subject *reader, int family, int type, FILE *out)
{
    assert(family == AF_INET || family == AF_INET6);
    const struct machine *m = reader->m;
    fputs(family == AF_INET ? "  sl  local_address rem_address   "
                            : "  sl  local_address                         remote_address                        ",
          out);
    fputs("st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode", out);
    fputs(type == SOCK_STREAM ? "\n" : " ref pointer drops\n", out);

    unsigned row = 0;
    for (const struct socket *s = m->sockets; s; s = s->next) {
        if (s->family != family || s->type != type || !is_visible(reader, s))
            continue;
        const int state = state_of(m, s);
        if (type == SOCK_STREAM ? state == TCP_CLOSE : !s->bound)
            continue;

        fprintf(out, "%4u: ", row++);
        address_print(&s->local, family, out);
        address_print(state == TCP_LISTEN ? &(struct sockaddr_storage){0} : &s->remote, family, out);
        const size_t received = state == TCP_LISTEN ? s->waits : socket_waiting(m, s);
        fprintf(out, "%02X %08zX:%08zX 00:00000000 00000000 %5u %8u %" PRIu64 " 1 0000000000000000 %s\n", state,
                s->tcp.unacknowledged, received, (unsigned)m->user, 0, inode_of(s),
                type == SOCK_STREAM ? "100 0 0 10 0" : "0");
    }
}

void proc_net_tcp(const struct proc_subject *s, FILE *out)
{
    table_print(s, AF_INET, SOCK_STREAM, out);
}

void proc_net_tcp6(const struct proc_subject *s, FILE *out)
{
    table_print(s, AF_INET6, SOCK_STREAM, out);
}

void proc_net_udp(const struct proc_subject *s, FILE *out)
{
    table_print(s, AF_INET, SOCK_DGRAM, out);
}

void proc_net_udp6(const struct proc_subject *s, FILE *out)
{
    table_print(s, AF_INET6, SOCK_DGRAM, out);
}

/* An abstract name begins with a zero byte, which Linux prints as @. */
static void path_print(const struct socket *s, FILE *out)
{
    const char *path = ((const struct sockaddr_un *)&s->local)->sun_path;
    const size_t before = offsetof(struct sockaddr_un, sun_path);
    const size_t size = s->local_size > before ? s->local_size - before : 0;
    const size_t length = *path ? strnlen(path, size) : size;
    if (length)
        fputc(' ', out);
    for (size_t i = 0; i < length; i++)
        fputc(path[i] ? path[i] : '@', out);
}

void proc_net_unix(const struct proc_subject *s, FILE *out)
{
    fputs("Num       RefCount Protocol Flags    Type St Inode Path\n", out);
    for (const struct socket *one = s->m->sockets; one; one = one->next) {
        if (one->family != AF_UNIX || !is_visible(s, one))
            continue;
        const unsigned flags = one->state == SOCKET_LISTENING ? UNIX_ACCEPTS : 0;
        const int state = one->state == SOCKET_CONNECTED ? UNIX_CONNECTED : UNIX_UNCONNECTED;
        fprintf(out, "0000000000000000: 00000002 00000000 %08X %04X %02X %5" PRIu64, flags, one->type, state,
                inode_of(one));
        path_print(one, out);
        fputc('\n', out);
    }
}
