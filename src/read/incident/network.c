/* Listening sockets, failed binds and connects, connections, and HTTP error responses. */
#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "formats/http.h"
#include "incident/collector.h"
#include "results/lines.h"
#include "store/connection.h"
#include "trace/numbers.h"
#include "trace/sizes.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define HTTP_LOOKED_AT 2048
#define TARGET_MOST 95

struct connection {
    uint64_t key; /* of its INCIDENT_CONNECTED; 0: not counted yet */
    uint64_t early_bytes;
    bool is_lost;
    bool has_poll_error;
};

static struct connection *connection_of(struct flow_connection *connection)
{
    if (!connection->user)
        connection->user = xcalloc(1, sizeof(struct connection));
    return connection->user;
}

static const struct store_process *owner_of(const struct collector *c, const struct flow_end *end)
{
    return end ? collector_process(c, end->opened.process) : NULL;
}

/* ---- addresses ---- */

void network_address_text(struct trace_bytes bytes, char out[FLOW_ADDRESS_MAX])
{
    struct flow_address address = {.length = 0};
    if (bytes.data && bytes.length <= FLOW_ADDRESS_MAX) {
        address.length = (uint8_t)bytes.length;
        memcpy(address.bytes, bytes.data, bytes.length);
    }
    flow_address_text(&address, out, FLOW_ADDRESS_MAX);
}

/* ":2380". NULL: a unix socket. */
static const char *port_of(const char *address)
{
    return isdigit((unsigned char)*address) || *address == '[' ? strrchr(address, ':') : NULL;
}

static bool is_wildcard(const char *address)
{
    return !strncmp(address, "0.0.0.0:", 8) || !strncmp(address, "[::]:", 5);
}

static bool is_loopback(const char *address)
{
    return !strncmp(address, "127.", 4) || !strncmp(address, "[::1]", 5);
}

static bool overlap(const char *a, const char *b)
{
    const char *port_a = port_of(a), *port_b = port_of(b);
    if (port_a && port_b && (is_wildcard(a) || is_wildcard(b)))
        return !strcmp(port_a, port_b);
    return !strcmp(a, b);
}

/* ---- sockets ---- */

/* The sockets, newest first. NULL: there are no more. */
static struct bound_socket *socket_at(struct collector *c, uint64_t age)
{
    return age < c->sockets && age < COLLECTOR_SOCKETS ? &c->socket[(c->sockets - 1 - age) % COLLECTOR_SOCKETS] : NULL;
}

static struct bound_socket *add_socket(struct collector *c, const struct store_process *p, int64_t descriptor,
                                       const char *address)
{
    struct bound_socket *s = &c->socket[c->sockets++ % COLLECTOR_SOCKETS];
    *s = (struct bound_socket){.process = p, .id = flow_lookup(c->flow, p->number, descriptor).id};
    snprintf(s->address, sizeof s->address, "%s", address);
    return s;
}

static const struct store_process *find_holder(struct collector *c, uint32_t host, const char *address, uint64_t time)
{
    const struct bound_socket *s;
    for (uint64_t age = 0; (s = socket_at(c, age)); age++) {
        const bool is_bound = !s->is_closed && s->process->host == host && overlap(s->address, address);
        if (is_bound && !collector_is_gone(c, s->process, time))
            return s->process;
    }
    return NULL;
}

static void see_listen(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    char address[FLOW_ADDRESS_MAX];
    const struct flow_at at = flow_at(event);
    network_address_text(event->field_bytes[2], address);
    collector_state(c, p)->life->listens = true;
    collector_state(c, p)->listens = true;

    struct bound_socket *s = add_socket(c, p, event->field[0], address);
    s->key = records_key(c, INCIDENT_LISTEN, p, map_text_key(address));
    records_close(c, s->key, at.time);
    struct incident *i = records_fold(c, INCIDENT_LISTEN, p, s->key, &at);
    snprintf(i->text, sizeof i->text, "%s", address);
}

static void see_close(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const uint64_t id = flow_lookup(c->flow, p->number, event->argument[0]).id;
    if (!id || flow_has_copy(c->flow, event, event->argument[0]))
        return;

    struct bound_socket *s;
    for (uint64_t age = 0; (s = socket_at(c, age)); age++) {
        if (s->process != p || s->id != id || s->is_closed)
            continue;
        s->is_closed = true;
        struct incident *i = records_find(c, s->key);
        if (i)
            i->until = event->time;
    }
}

/* ---- calls that failed ---- */

static uint64_t failure_key(const struct collector *c, const struct store_process *p, int call, const char *address)
{
    return records_key(c, INCIDENT_CALL_FAILED, p, map_pair_key((uint64_t)call, map_text_key(address)));
}

static struct incident *add_failure(struct collector *c, const struct store_process *p, int call, int error,
                                    const char *address)
{
    const struct flow_at at = flow_at(c->event);
    const uint64_t key = failure_key(c, p, call, address);
    const struct incident *open = records_find(c, key);
    if (open && open->error != error)
        records_close(c, key, at.time);

    struct incident *i = records_fold(c, INCIDENT_CALL_FAILED, p, key, &at);
    i->call = call;
    i->error = error;
    i->shape = map_pair_key((uint64_t)call, (uint64_t)error);
    snprintf(i->text, sizeof i->text, "%s", address);
    return i;
}

static void see_bind(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    char address[FLOW_ADDRESS_MAX];
    network_address_text(event->input[1], address);
    const char *port = port_of(address);
    if (!*address || (port && !strcmp(port, ":0"))) /* runtimes probe for IPv6 this way */
        return;

    if (event->result == 0) {
        add_socket(c, p, event->argument[0], address);
        records_close(c, failure_key(c, p, SYS_bind, address), event->time);
        return;
    }
    struct incident *i = add_failure(c, p, SYS_bind, (int)-event->result, address);
    if (i->error == EADDRINUSE && !i->other)
        i->other = find_holder(c, p->host, address, event->time);
}

static void see_refusal(struct collector *c, const struct store_process *p, int error, const char *address)
{
    /* Fingerprints depend on a client's last request, and count only the refusals that it asked for. */
    const struct flow_at at = flow_at(c->event);
    if (error == ECONNREFUSED && (c->event->call == SYS_connect || c->event->call == SYS_getsockopt))
        exchanges_see_refusal(&c->exchanges, address, &at);
    if (!collector_is_server(c, p) && p->start > c->teardown.begin)
        teardown_cancel(c);
    if (*address)
        add_failure(c, p, SYS_connect, error, address);
}

static void see_connect(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    char address[FLOW_ADDRESS_MAX];
    const int error = event->result < 0 ? (int)-event->result : 0;
    const bool is_pending = error == EINPROGRESS || error == EALREADY || error == EINTR || error == EAGAIN;
    if (!error || is_pending || error == EISCONN || flow_lookup(c->flow, p->number, event->argument[0]).is_datagram)
        return;

    network_address_text(event->input[1], address);
    see_refusal(c, p, error, address);
}

/* ---- connections ---- */

static void see_lost(struct collector *c, const struct store_process *p, struct flow_end *end, int error)
{
    const struct store_process *peer = owner_of(c, end->connection->end[!end->side]);
    struct connection *connection = connection_of(end->connection);
    if (connection->is_lost || !collector_is_server(c, peer) || peer == p)
        return;
    connection->is_lost = true;

    const struct flow_at at = flow_at(c->event);
    const uint64_t key = records_key(c, INCIDENT_CONNECTION_LOST, p, collector_state(c, peer)->life->first->number);
    struct incident *i = records_fold(c, INCIDENT_CONNECTION_LOST, p, key, &at);
    if (i->count == 1) {
        i->other = peer;
        i->error = error;
    }
}

/* A connect that does not block reports its error later: through SO_ERROR, or in the first read or write. */
static void see_socket_error(struct collector *c, const struct store_process *p, int64_t descriptor, int error)
{
    char address[FLOW_ADDRESS_MAX];
    struct flow_end *end = flow_lookup(c->flow, p->number, descriptor).end;
    if (!end || !end->connection || end->connection->nameless)
        return;

    const bool is_unused = !end->connection->paired && end->side == FLOW_CONNECTED && !end->offset[FLOW_RECEIVED];
    const bool is_refusal = error != ECONNRESET && error != EPIPE;
    if (!is_unused || !is_refusal) {
        see_lost(c, p, end, error);
    } else if (!connection_of(end->connection)->is_lost) {
        connection_of(end->connection)->is_lost = true;
        flow_address_text(&end->peer, address, sizeof address);
        see_refusal(c, p, error, address);
    }
}

static bool is_socket_error(int64_t error)
{
    return error == ECONNREFUSED || error == ECONNRESET || error == EPIPE || error == ETIMEDOUT ||
           error == EHOSTUNREACH || error == ENETUNREACH;
}

static void see_option(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    int32_t error;
    if (event->argument[1] != SOL_SOCKET || event->argument[2] != SO_ERROR || event->output[3].length != sizeof error)
        return;
    memcpy(&error, event->output[3].data, sizeof error);
    if (is_socket_error(error))
        see_socket_error(c, p, event->argument[0], error);
}

/* The end of a connection that was never accepted and never used. NULL: the descriptor is something else. */
static struct flow_end *pending_end(struct collector *c, const struct store_process *p, int64_t descriptor)
{
    struct flow_end *end = flow_lookup(c->flow, p->number, descriptor).end;
    if (!end || !end->connection || end->connection->nameless || end->connection->paired)
        return NULL;
    return end->side == FLOW_CONNECTED && !end->offset[FLOW_SENT] && !end->offset[FLOW_RECEIVED] ? end : NULL;
}

static void see_poll_error(struct collector *c, const struct store_process *p, int descriptor)
{
    struct flow_end *end = pending_end(c, p, descriptor);
    if (end)
        connection_of(end->connection)->has_poll_error = true;
}

static void see_poll(struct collector *c, const struct store_process *p, struct trace_bytes ready)
{
    struct pollfd one;
    for (size_t at = 0; at + sizeof one <= ready.length; at += sizeof one) {
        memcpy(&one, ready.data + at, sizeof one);
        if (one.revents & POLLERR)
            see_poll_error(c, p, one.fd);
    }
}

/* Many programs keep the descriptor in epoll's data. Other data names no pending connection. */
static void see_epoll(struct collector *c, const struct store_process *p, struct trace_bytes ready)
{
    for (size_t at = 0; at + EPOLL_EVENT_BYTES <= ready.length; at += EPOLL_EVENT_BYTES) {
        uint32_t events;
        int32_t descriptor;
        memcpy(&events, ready.data + at, sizeof events);
        memcpy(&descriptor, ready.data + at + EPOLL_EVENT_BYTES - sizeof(epoll_data_t), sizeof descriptor);
        if (events & EPOLLERR)
            see_poll_error(c, p, descriptor);
    }
}

/* PySyncObj closes a socket on POLLERR and never asks for the error. On the loopback, that error is a refusal. */
static void see_abandoned(struct collector *c, const struct store_process *p, int64_t descriptor)
{
    char address[FLOW_ADDRESS_MAX];
    struct flow_end *end = pending_end(c, p, descriptor);
    if (!end || !connection_of(end->connection)->has_poll_error)
        return;
    flow_address_text(&end->peer, address, sizeof address);
    if (is_loopback(address))
        see_socket_error(c, p, descriptor, ECONNREFUSED);
}

/* The end of a stream is normal, unless the peer has died. */
static void see_end_of_stream(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    struct flow_end *end = flow_lookup(c->flow, p->number, event->argument[0]).end;
    if (!end || !end->connection || end->connection->nameless)
        return;
    const struct store_process *peer = owner_of(c, end->connection->end[!end->side]);
    if (peer && collector_is_gone(c, peer, event->time))
        see_lost(c, p, end, 0);
}

static void see_cut(struct collector *c, const struct store_process *p, int64_t descriptor)
{
    struct flow_end *end = flow_lookup(c->flow, p->number, descriptor).end;
    if (end && end->connection)
        see_lost(c, p, end, 0);
}

static void see_call(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const bool gets = call_gets_from(event->call, event->argument) == 0;
    if (event->call == SYS_close)
        see_abandoned(c, p, event->argument[0]);

    if (event->call == SYS_poll || event->call == SYS_ppoll)
        see_poll(c, p, event->output[0]);
    else if (event->call == SYS_epoll_wait || event->call == SYS_epoll_pwait)
        see_epoll(c, p, event->output[1]);
    else if (event->call == SYS_bind)
        see_bind(c, p, event);
    else if (event->call == SYS_connect)
        see_connect(c, p, event);
    else if (event->call == SYS_getsockopt)
        see_option(c, p, event);
    else if (event->call == SYS_close && collector_is_server(c, p))
        see_close(c, p, event);
    else if (event->result < 0 && is_socket_error(-event->result) && (gets || call_puts_to(event->call) == 0))
        see_socket_error(c, p, event->argument[0], (int)-event->result);
    else if (gets && event->result == 0)
        see_end_of_stream(c, p, event);
}

void network_see(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    if (event->code == TRACE_CONNECTION && event->field[1] == CONNECTION_LISTENING)
        see_listen(c, p, event);
    else if (event->code == TRACE_FAULT)
        see_cut(c, p, event->field[1]);
    else if (event->code >= 0 && event->complete)
        see_call(c, p, event);
}

static void on_opened(void *context, struct flow_connection *pair, struct flow_end *end)
{
    struct collector *c = context;
    char address[FLOW_ADDRESS_MAX];
    const struct store_process *client = owner_of(c, pair->end[FLOW_CONNECTED]);
    const struct store_process *server = owner_of(c, pair->end[FLOW_ACCEPTED]);
    exchanges_see_open(&c->exchanges, end);
    if (!client || !server)
        return;

    flow_address_text(&pair->end[FLOW_CONNECTED]->peer, address, sizeof address);
    collector_state(c, server)->life->accepts = true;
    collector_state(c, server)->life->accepts_others |= client != server;
    records_close(c, failure_key(c, client, SYS_connect, address), end->opened.time);

    struct connection *connection = connection_of(pair);
    connection->key = records_key(c, INCIDENT_CONNECTED, client, map_pair_key(server->number, map_text_key(address)));
    struct incident *i =
        records_fold(c, INCIDENT_CONNECTED, client, connection->key, &pair->end[FLOW_CONNECTED]->opened);
    i->other = server;
    i->bytes += connection->early_bytes;
    snprintf(i->text, sizeof i->text, "%s", address);
}

/* ---- HTTP ---- */

/* The first line of the body if it is short text, else the reason phrase. */
static void response_text(const char *response, char *out, size_t size)
{
    const size_t head = http_head_length(response, strlen(response));
    const char *text = head ? response + head : "";
    const struct http_chunk_line chunk = http_chunk_line_read(text, strlen(text));
    if (chunk.digits && text_starts(text + chunk.digits, "\r\n"))
        text += chunk.length;
    if (!isgraph((unsigned char)*text) || *text == '<')
        text = response + strlen("HTTP/1.1 400 ");
    static const char key[] = "{\"error\":\"";
    const bool has_key = !strncmp(text, key, strlen(key));
    text += has_key ? strlen(key) : 0;
    snprintf(out, size, "%.*s", (int)strcspn(text, has_key ? "\"\r\n" : "\r\n"), text);
    lines_clean(out);
}

static void see_response(struct collector *c, struct flow_end *end, const struct buffer *request, const uint8_t *data,
                         size_t length, const struct flow_at *at)
{
    char response[HTTP_LOOKED_AT];
    const int status = http_status(data, length);
    if (status < 400 || status > 599)
        return;
    snprintf(response, sizeof response, "%.*s", (int)(length < sizeof response ? length : sizeof response - 1),
             (const char *)data);
    if (strlen(response) < 14)
        return;

    const struct store_process *server = owner_of(c, end);
    const struct store_process *client = owner_of(c, end->connection->end[FLOW_CONNECTED]);
    const uint64_t key = records_key(c, INCIDENT_HTTP_ERROR, server, records_key(c, 0, client, (uint64_t)status));
    struct incident *i = records_fold(c, INCIDENT_HTTP_ERROR, server, key, at);
    if (i->count > 1)
        return;
    i->other = client;
    i->status = status;
    i->shape = (uint64_t)status;
    response_text(response, i->text, sizeof i->text);
    const size_t target = http_target_length(request->data, MIN(request->length, TARGET_MOST));
    snprintf(i->detail, sizeof i->detail, "%.*s", (int)target, target ? (const char *)request->data : "");
}

static void on_bytes(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                     const struct flow_at *at)
{
    struct collector *c = context;
    struct connection *connection = connection_of(end->connection);
    const struct exchange *x = exchanges_see_bytes(&c->exchanges, end, way, data, length, at);
    if (way != FLOW_SENT)
        return;

    struct incident *i = connection->key ? records_find(c, connection->key) : NULL;
    *(i ? &i->bytes : &connection->early_bytes) += length;

    const struct store_process *p = owner_of(c, end);
    if (p && data && end->side == FLOW_ACCEPTED)
        see_response(c, end, &x->request, data, length, at);
    else if (p && store_process_is_helper(p) && !collector_state(c, p)->life->accepts)
        teardown_cancel(c);
}

static void on_closed(void *context, struct flow_end *end, const struct flow_at *at)
{
    exchanges_see_close(&((struct collector *)context)->exchanges, end, at);
}

static void on_freed(void *context, struct flow_connection *connection)
{
    exchanges_see_free(&((struct collector *)context)->exchanges, connection);
    free(connection->user);
}

void network_attach(struct flow_handler *handler)
{
    handler->opened = on_opened;
    handler->bytes = on_bytes;
    handler->closed = on_closed;
    handler->freed = on_freed;
}

/* ---- the end of the pass ---- */

static bool is_local(const char *address)
{
    return !port_of(address) || is_loopback(address);
}

/* A server that accepted a connection to the address of the failed connect, at any time. NULL: there is none. */
static const struct store_process *find_acceptor(const struct collector *c, const struct incident *failure)
{
    const struct incident *i;
    for (size_t n = 0; (i = records_at(c, INCIDENT_CONNECTED, n)); n++) {
        const bool is_same_host = i->process->host == failure->process->host;
        if (!strcmp(i->text, failure->text) && (is_same_host || !is_local(i->text)))
            return i->other;
    }
    return NULL;
}

/* All hosts of a merged run may listen at 0.0.0.0:2380, so a port alone names none of them. */
static bool is_meant(const struct incident *listen, const struct incident *failure,
                     const struct store_process *acceptor)
{
    if (acceptor)
        return !strcmp(listen->process->node, acceptor->node);
    if (failure->process->host && !is_local(failure->text))
        return !strcmp(listen->text, failure->text);
    return listen->process->host == failure->process->host && overlap(listen->text, failure->text);
}

/* The simulated host that a connect was for. A host's own listener hides those of the others. False: any. */
static bool host_find(const struct collector *c, const struct host_table *hosts, const struct incident *failure,
                      char node[SPOOL_NAME])
{
    if (!*hosts->text || !is_loopback(failure->text))
        return host_table_node(hosts, failure->text, node);
    snprintf(node, SPOOL_NAME, "%s", failure->process->node);
    const struct incident *i;
    for (size_t n = 0; (i = records_at(c, INCIDENT_LISTEN, n)); n++) {
        if (incident_is_of(i, node) && overlap(i->text, failure->text))
            return true;
    }
    return false;
}

/* The last server that listened at the address before the connect failed, else the first that did later. A test that
 * only probed for a free port does not count. */
static const struct store_process *find_listener(const struct collector *c, const struct host_table *hosts,
                                                 const struct incident *failure)
{
    char node[SPOOL_NAME];
    const bool has_host = host_find(c, hosts, failure, node);
    const struct store_process *acceptor = failure->process->host ? find_acceptor(c, failure) : NULL;
    const struct incident *i, *found = NULL;
    for (size_t n = 0; (i = records_at(c, INCIDENT_LISTEN, n)); n++) {
        if (has_host && !incident_is_of(i, node))
            continue;
        const bool is_probe = store_process_is_helper(i->process) && i->until - i->at.time < CLOCK_SLACK;
        if (!is_probe && is_meant(i, failure, acceptor) && (!found || i->at.time <= failure->at.time))
            found = i;
    }
    return found ? found->process : NULL;
}

static uint64_t end_of_life(const struct collector *c, const struct incident *listen)
{
    const struct life *life = collector_state(c, listen->process)->life;
    const struct incident *i;
    for (size_t n = 0; (i = records_at(c, INCIDENT_END, n)); n++) {
        if (i->process == life->main)
            return i->last.time;
    }
    for (size_t n = 0; life->is_faulted && (i = records_at(c, INCIDENT_FAULT, n)); n++) {
        if (incident_is_down(i) && i->at.time >= listen->at.time && incident_is_of(i, life->first->node))
            return i->at.time;
    }
    return INCIDENT_NEVER;
}

void network_finish(struct collector *c, const struct host_table *hosts)
{
    struct incident *i;
    for (size_t n = 0; (i = records_at(c, INCIDENT_CALL_FAILED, n)); n++) {
        if (i->call != SYS_connect)
            continue;
        i->other = find_listener(c, hosts, i);
        if (!i->other && !port_of(i->text)) /* libc looks for nscd and syslog in every process */
            i->count = 0;
    }
    for (size_t n = 0; (i = records_at(c, INCIDENT_LISTEN, n)); n++) {
        if (i->until == INCIDENT_NEVER)
            i->until = end_of_life(c, i);
    }
}
