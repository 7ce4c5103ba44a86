/* The question "listeners NODE" at the socket of `drd fault`, with which a workload finds a server's ports. The answer
 * is "ok", or "ok refused" if a connection of the node was refused, and then ",HOST PORT PEERS" for each listener. */
#include "simulate/socket_internal.h"

#include <netdb.h>

#include "simulate/fault.h"
#include "util/text.h"

#define QUESTION "listeners "
#define ROW_MOST 80

/* Connections that stay open count twice: Raft keeps its own, and a request to join does not. */
static unsigned peers_count(const struct machine *m, const struct socket *listener)
{
    unsigned count = listener->peer_connections;
    for (const struct socket *s = m->sockets; s; s = s->next) {
        const bool is_from_peer = s->node == listener->node && s->peer && s->peer->node;
        count += is_from_peer && socket_is_ip(s) && route_port(&s->local) == route_port(&listener->local);
    }
    return count;
}

bool listeners_serve(const struct machine *m, const char *line, char *answer, size_t size)
{
    if (!text_starts(line, QUESTION))
        return false;
    const uint32_t node = fault_node_find(m, line + strlen(QUESTION));
    size_t used = (size_t)snprintf(answer, size, "ok%s", node && m->node[node].was_refused ? " refused" : "");
    for (const struct socket *s = m->sockets; node && s && used + ROW_MOST < size; s = s->next) {
        char host[INET6_ADDRSTRLEN];
        const bool listens = s->node == node && s->state == SOCKET_LISTENING && socket_is_ip(s);
        if (listens &&
            !getnameinfo((const void *)&s->local, sizeof s->local, host, sizeof host, NULL, 0, NI_NUMERICHOST))
            used += (size_t)snprintf(answer + used, size - used, ",%s %u %u", host, route_port(&s->local),
                                     peers_count(m, s));
    }
    snprintf(answer + used, size - used, "\n");
    return true;
}
