/* The port at which each node gets its requests. A failure makes the client look again, because a
 * node may open a port late, or have others after a restart. A client's request may crash the reader of Raft's
 * messages, so a port that peers use is not tried while the node may still open another. */
#include "workload/service/service.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define LOOK (250 * MILLISECOND)
#define DIGITS "0123456789"

static bool requests_use_port(const struct service *s)
{
    return s->put_kind < REQUEST_COMMAND || s->get_kind < REQUEST_COMMAND || service_names(s, s->put, "PORT") ||
           service_names(s, s->get, "PORT");
}

/* Whether the line runs the program of the other. Digits do not count, as in ./n1.sh and ./n2.sh. */
static bool shares_program(const struct node *n, const struct node *other)
{
    const char *word = other->line->command;
    while (word[strcspn(word, "= ")] == '=' && strchr(word, ' '))
        word = strchr(word, ' ') + 1;
    char *path = xstrndup(word, strcspn(word, " "));
    char *name = (char *)text_base_name(path);
    name[strcspn(name, DIGITS)] = '\0';
    const bool shares = strstr(n->line->command, name);
    free(path);
    return shares;
}

static bool differ_only_in_digits(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, DIGITS);
        b += strspn(b, DIGITS);
        if (*a != *b || !*a)
            return *a == *b;
    }
}

/* A database beside the service has a port, but is another program. A worker has no port, and other arguments. */
bool node_may_serve(const struct node *n)
{
    const struct node *server = n->service->opening->put->node;
    if (n->is_named)
        return n->target.number;
    if (n->has_listened)
        return shares_program(n, server);
    return n->pid && differ_only_in_digits(n->line->command, server->line->command);
}

bool target_may_open_later(const struct node *n)
{
    const struct service *s = n->service;
    if (!n->ports || n->port->peers < n->port[n->ports - 1].peers || !requests_use_port(s))
        return false;
    for (const struct node *other = s->node; other < s->node + s->nodes; other++) {
        if (other->ports > n->ports && shares_program(n, other))
            return true;
    }
    return n->ports == 1 && n->port->peers && !n->port->is_favoured;
}

/* ---- what has worked ---- */

static const struct port *port_find(const struct node *n, unsigned number)
{
    for (const struct port *p = n->port; p < n->port + n->ports; p++) {
        if (p->number == number)
            return p;
    }
    return NULL;
}

static bool has_peers(const struct node *n)
{
    for (const struct port *p = n->port; p < n->port + n->ports; p++) {
        if (p->peers)
            return true;
    }
    return false;
}

/* A node may connect to its peers only for the first election. */
void peers_await(struct service *s)
{
    const uint64_t deadline = workload_now() + FIRST_ELECTION;
    while (requests_use_port(s) && workload_now() < deadline) {
        size_t undecided = 0;
        ports_rank(s);
        for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
            if (has_peers(n))
                return;
            const bool is_decided = n->is_named || !n->ports || (n->ports == 1 && n->port->is_favoured);
            undecided += !is_decided;
        }
        if (undecided < 2)
            return;
        workload_sleep(LOOK);
    }
}

static bool has_most_peers(const struct node *n, const struct port *p)
{
    for (const struct port *other = n->port; other < n->port + n->ports; other++) {
        if (other->peers > p->peers)
            return false;
    }
    return p->peers;
}

static struct layout layout_of(const struct node *n, const struct port *served)
{
    const struct port *listed = port_find(n, served->number);
    struct layout l = {.served = *served, .ports = n->ports, .is_shared = listed && has_most_peers(n, listed)};
    l.has_peer_port = has_peers(n) && !l.is_shared;
    for (size_t i = 0; i < n->ports; i++)
        l.number[i] = n->port[i].number;
    return l;
}

/* The served port's place in ascending order. */
static size_t layout_place(const struct layout *l)
{
    size_t place = 0;
    for (size_t i = 0; i < l->ports && place + 1 < l->ports; i++)
        place += l->number[i] < l->served.number;
    return place;
}

/* A command fails alike at a wrong port and at a node that refuses. */
void target_note(const struct exchange *x)
{
    struct node *n = x->node;
    const bool is_served = x->shown || (x->kind == OPERATION_PUT && x->outcome == OPERATION_DONE);
    if (is_served && x->port.number != n->layout.served.number)
        n->layout = layout_of(n, &x->port);
    n->was_reached |= n->service->opening && !n->search.is_running && x->answer.kind != ANSWER_UNSENT;
    n->is_reader |= x->shown && n->is_late && n->service->readers > 1;

    const bool is_of_socket = exchange_kind(x) < REQUEST_COMMAND;
    const bool is_known_refusal =
        is_of_socket && x->answer.kind >= ANSWER_REFUSED && x->port.number == n->layout.served.number;
    n->search.is_needed = !is_served && !is_known_refusal;
}

/* ---- the user's choice ---- */

/* A port alone means the node's own listener. The loopback may lead to another host's. */
static void named_host_find(struct node *n)
{
    const struct service *s = n->service;
    if (!*n->host || !text_is(n->target.host, "127.0.0.1"))
        return;
    ports_read(n);
    const struct port *own = port_find(n, n->target.number);
    bool needs_host = own && text_is(own->host, n->host);
    for (const struct node *other = s->node; !own && other < s->node + s->nodes; other++)
        needs_host |= port_find(other, n->target.number) && shares_program(n, other);
    if (needs_host)
        text_copy(n->host, n->target.host, sizeof n->target.host);
}

void targets_name(struct service *s, const struct args_list *addresses)
{
    struct drd_error e = {0};
    struct procfile_address address[PROCFILE_NODES] = {0};
    if (!procfile_addresses_read(&s->procfile, addresses, address, &e))
        workload_unchecked("%s", e.message);
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        const struct procfile_address *a = &address[n->line - s->procfile.lines.item];
        n->is_named = a->is_named;
        n->target.number = a->port;
        text_copy(a->host, n->target.host, sizeof n->target.host);
        for (const struct node *other = s->node; other < s->node + s->nodes; other++) {
            if (other->line == a->line && *other->host)
                text_copy(other->host, n->target.host, sizeof n->target.host);
        }
    }
}

/* Such a command would reach one node in the name of all. */
static void host_demand(const struct service *s, const char *request, enum request_kind kind)
{
    const bool names_host = service_names(s, request, "HOST") || service_names(s, request, "NODE");
    if (kind < REQUEST_COMMAND || names_host || !service_names(s, request, "PORT"))
        return;
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        for (const struct node *other = s->node; *n->host && other < n; other++) {
            if (text_is(n->target.host, n->host) && n->target.number == other->target.number)
                workload_unchecked("%s and %s both have port %u, so write HOST:PORT in the client's command",
                                   other->line->name, n->line->name, n->target.number);
        }
    }
}

/* ---- the search ---- */

/* A port that the node had beside its served port is for something else. */
static bool may_try(const struct node *n, const struct port *p)
{
    for (size_t i = 0; i < n->layout.ports; i++) {
        if (n->layout.number[i] == p->number)
            return false;
    }
    return !has_most_peers(n, p) || n->service->layout.is_shared;
}

static bool port_try(struct node *n, const struct port *p, struct port *answering)
{
    n->target = *p;
    const struct exchange *x = service_get(n, n->service->opening);
    if (!answering->number && x->answer.kind >= ANSWER_REFUSED)
        *answering = *p;
    return x->shown;
}

/* Reads at each port until one shows a value. Otherwise the first that answers becomes the target. */
static void ports_try(struct node *n, const struct port *likeliest, bool tries_others)
{
    struct port answering = {0};
    if (likeliest && port_try(n, likeliest, &answering))
        return;
    for (const struct port *p = n->port; tries_others && p < n->port + n->ports; p++) {
        if (p != likeliest && may_try(n, p) && port_try(n, p, &answering))
            return;
    }
    n->target = !answering.number && likeliest ? *likeliest : answering;
}

/* Whether the ports differ from those of the last look. */
static bool ports_change(struct node *n)
{
    unsigned number[PORTS_MOST] = {0};
    for (size_t i = 0; i < n->ports; i++)
        number[i] = n->port[i].number;
    const uint64_t before = n->search.ports;
    n->search.ports = map_key(number, sizeof number);
    return n->search.ports != before;
}

/* A node with the usual number of ports has them in the usual order. Another port is tried if the port for peers is
 * known, or if the node needs none and has had enough time to open more. */
static void target_search(struct node *n)
{
    const bool is_new = ports_change(n);
    const bool is_overdue = !is_new && workload_now() >= n->search.since + LATE_PORT;
    if (is_new || is_overdue)
        n->search.since = workload_now();
    const struct port *served = port_find(n, n->layout.served.number);
    if (served)
        n->target = *served;
    if (served || (!is_new && !is_overdue))
        return;

    const struct layout *usual = n->layout.ports ? &n->layout : &n->service->layout;
    const struct port *likeliest = n->ports == usual->ports ? &n->port[layout_place(usual)] : NULL;
    const bool may_be_for_peers = n->service->layout.has_peer_port && shares_program(n, n->service->opening->put->node);
    const bool has_waited = is_overdue && !may_be_for_peers;
    if (likeliest && may_try(n, likeliest))
        ports_try(n, likeliest, is_overdue && has_peers(n) && n->service->readers > 1);
    else
        ports_try(n, NULL, has_waited || has_peers(n) || n->ports > usual->ports);
}

void target_renew(struct node *n)
{
    if (n->is_named)
        named_host_find(n);
    const bool is_needed = n->search.is_needed || !n->target.number;
    const bool may_search = n->service->opening && !n->is_named;
    if (!may_search || n->search.is_running || !is_needed)
        return;
    ports_read(n);
    n->search.is_running = true;
    if (n->ports && requests_use_port(n->service))
        target_search(n);
    else if (n->ports && !n->target.number)
        n->target = *n->port;
    n->search.is_running = false;
}

void targets_find(struct service *s)
{
    s->layout = layout_of(s->opening->put->node, &s->opening->put->port);
    s->opening->put->node->layout = s->layout;
    for (struct node *n = s->node; n < s->node + s->nodes; n++)
        n->search.is_needed = true;

    const uint64_t deadline = workload_now() + LATE_PORT + 2 * LOOK;
    for (bool waits = true; waits && workload_now() < deadline;) {
        waits = false;
        for (struct node *n = s->node; n < s->node + s->nodes; n++) {
            target_renew(n);
            waits |= node_may_serve(n) && !n->target.number;
        }
        if (waits)
            workload_sleep(LOOK);
    }
    host_demand(s, s->put, s->put_kind);
    host_demand(s, s->get, s->get_kind);
}
