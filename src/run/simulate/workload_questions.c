/* The questions that drd_workload asks at the socket of `drd fault`.
 *
 *   host NODE        makes the node a host; "ok ADDRESS", or "no" if the nodes share one host
 *   listeners NODE   "ok", or "ok refused" if a connection of the node was refused, and then ",HOST PORT PEERS" for
 *                    each listener
 *   status NODE      "ok STATUS" with the wait status of its last process, or "no" while it runs
 *   script begin, script idle, script hold: see start_script.h
 *   server N         "ok NAME STATUS COMMAND" for the script's server N, from 0, or "no". STATUS is -1 while it runs,
 *                    and COMMAND is empty if it cannot be restarted.
 *   polls            "ok" if the plan has `polls brief`, and otherwise "no" */
#include "simulate/socket_internal.h"

#include <netdb.h>
#include <stdlib.h>

#include "simulate/fault.h"
#include "simulate/start.h"
#include "simulate/start_script.h"
#include "util/text.h"

#define HOST "host "
#define LISTENERS "listeners "
#define STATUS "status "
#define SERVER "server "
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

/* IPv4 is preferred, because few clients can read an IPv6 address in HOST:PORT. */
static const char *listener_host(const struct machine *m, const struct socket *s, char out[INET6_ADDRSTRLEN])
{
    if (route_needs_host(m, s))
        return hosts_address(m, s->node);
    if (route_takes_all_ipv4(s))
        return "0.0.0.0";
    return getnameinfo((const void *)&s->local, sizeof s->local, out, INET6_ADDRSTRLEN, NULL, 0, NI_NUMERICHOST) ? "?"
                                                                                                                 : out;
}

static void listeners_answer(const struct machine *m, uint32_t node, char *answer, size_t size)
{
    size_t used = (size_t)snprintf(answer, size, "ok%s", node && m->node[node].was_refused ? " refused" : "");
    for (const struct socket *s = m->sockets; node && s && used + ROW_MOST < size; s = s->next) {
        char host[INET6_ADDRSTRLEN];
        const bool listens = s->node == node && s->state == SOCKET_LISTENING && socket_is_ip(s);
        if (listens)
            used += (size_t)snprintf(answer + used, size - used, ",%s %u %u", listener_host(m, s, host),
                                     route_port(&s->local), peers_count(m, s));
    }
    snprintf(answer + used, size - used, "\n");
}

static void host_answer(struct machine *m, const char *name, char *answer, size_t size)
{
    if (m->options.shares_host)
        text_copy("no\n", answer, size);
    else
        snprintf(answer, size, "ok %s\n", hosts_address(m, hosts_add(m, name)));
}

static void status_answer(const struct machine *m, uint32_t node, char *answer, size_t size)
{
    if (node && !fault_node_runs(m, node))
        snprintf(answer, size, "ok %d\n", m->node[node].status);
    else
        text_copy("no\n", answer, size);
}

static void server_answer(const struct machine *m, unsigned long place, char *answer, size_t size)
{
    const uint32_t withdrawn = m->servers.are_named ? 0 : m->servers.nodes;
    if (place >= MACHINE_NODES || 1 + withdrawn + place >= m->nodes) {
        text_copy("no\n", answer, size);
        return;
    }
    const uint32_t node = 1 + withdrawn + (uint32_t)place;
    snprintf(answer, size, "ok %s %d", m->node[node].name, fault_node_runs(m, node) ? -1 : m->node[node].status);
    for (char *const *word = start_words(m->node[node].first); word && *word; word++)
        text_appendf(answer, size, " %s", *word);
}

bool workload_question_serve(struct machine *m, const char *line, char *answer, size_t size)
{
    if (text_starts(line, LISTENERS))
        listeners_answer(m, fault_node_find(m, line + strlen(LISTENERS)), answer, size);
    else if (text_starts(line, HOST))
        host_answer(m, line + strlen(HOST), answer, size);
    else if (text_starts(line, STATUS))
        status_answer(m, fault_node_find(m, line + strlen(STATUS)), answer, size);
    else if (text_starts(line, SERVER))
        server_answer(m, strtoul(line + strlen(SERVER), NULL, 10), answer, size);
    else if (text_is(line, "script begin"))
        start_script_begin(m);
    else if (text_is(line, "script idle"))
        text_copy(start_script_is_idle(m) ? "ok\n" : "no\n", answer, size);
    else if (text_is(line, "script hold"))
        start_script_hold(m);
    else if (text_is(line, "polls"))
        text_copy(m->box->polls_briefly ? "ok\n" : "no\n", answer, size);
    else
        return false;
    return true;
}
