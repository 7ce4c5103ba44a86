#include "explain/observed.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

#include "flow/flow_lookup.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#define REQUESTS_MOST 20000
#define OPEN 256   /* connections on which a request may go on */
#define SERVERS 64 /* addresses on which nodes have answered */

/* What only the reading needs. */
struct reading {
    struct observed *o;
    struct {
        uint64_t connection;
        size_t request; /* + 1; 0: none goes on */
    } open[OPEN];
    struct {
        char address[FLOW_ADDRESS_MAX];
        uint32_t process;
    } server[SERVERS];
    size_t servers;
};

/* ---- words ---- */

static bool is_http(const char *text)
{
    return !strncmp(text, "HTTP/", 5) || strstr(text, " HTTP/1.");
}

/* One line with single blanks, "..." where it is cut. */
static void put_line(const char *text, size_t length, char *out, size_t size)
{
    size_t used = strlen(out);
    for (size_t i = 0; i < length && used + 4 < size; i++) {
        bool is_space = isspace((unsigned char)text[i]);
        if (!is_space || (used && out[used - 1] != ' '))
            out[used++] = is_space ? ' ' : text[i];
        if (used + 4 >= size && i + 1 < length)
            used += (size_t)snprintf(out + used, size - used, "...");
    }
    while (used && out[used - 1] == ' ')
        used--;
    out[used] = '\0';
}

/* A chunked body starts with the size of its first chunk, which is not part of the content. */
static void put_body(const char *head, const char *body, char *out, size_t size)
{
    const char *encoding = strcasestr(head, "\r\nTransfer-Encoding: chunked");
    const char *chunk = encoding && encoding < body ? strstr(body, "\r\n") : NULL;
    if (chunk)
        put_line(chunk + 2, strnlen(chunk + 2, strtoul(body, NULL, 16)), out, size);
    else
        put_line(body, strlen(body), out, size);
}

void observed_text(const char *text, size_t length, bool is_answer, char *out, size_t size)
{
    size_t printable = 0;
    const char *body = strstr(text, "\r\n\r\n");
    *out = '\0';
    if (is_http(text) && is_answer) {
        const char *status = strchr(text, ' ');
        if (status && strncmp(status, " 200", 4) != 0)
            snprintf(out, size, "%.*s ", (int)strcspn(status + 1, "\r\n"), status + 1);
        if (body)
            put_body(text, body + 4, out, size);
        if (!*out && status) /* the body was not read */
            snprintf(out, size, "%.*s", (int)strcspn(status + 1, "\r\n"), status + 1);
        return;
    }
    const char *version = strstr(text, " HTTP/1.");
    if (version) {
        put_line(text, (size_t)(version - text), out, size);
        return;
    }
    for (const char *p = text; *p; p++)
        printable += (unsigned char)*p >= ' ' || isspace((unsigned char)*p);
    if (strlen(text) == length && printable == length)
        put_line(text, length, out, size);
}

const struct store_process *observed_process(const struct observed *o, uint32_t number)
{
    return number ? store_process_find(o->process, o->processes, number) : NULL; /* 0 is the recorder */
}

const char *observed_node(const struct observed *o, uint32_t number)
{
    const struct store_process *p = number ? observed_process(o, number) : NULL;
    return p ? p->node : "";
}

/* ---- what clients are told ---- */

static struct observed_exchange *find_exchange(struct observed *o, uint64_t connection, uint32_t client)
{
    struct observed_exchange *oldest = &o->exchange[0];
    for (size_t i = 0; i < OBSERVED_EXCHANGES; i++) {
        struct observed_exchange *x = &o->exchange[i];
        if (connection && x->connection == connection)
            return x;
        if (x->asked.time < oldest->asked.time)
            oldest = x;
    }
    *oldest = (struct observed_exchange){.connection = connection, .client = client};
    return oldest;
}

static void append(char *to, size_t *used, const uint8_t *data, size_t length)
{
    size_t room = OBSERVED_HEARD - *used;
    length = length < room ? length : room;
    if (data)
        memcpy(to + *used, data, length);
    *used += data ? length : 0;
    to[*used] = '\0';
}

/* Nodes are clients of each other: whoever has a name and is not the one that failed does not ask for the test. */
static bool is_client(const struct observed *o, uint32_t process)
{
    const struct store_process *p = observed_process(o, process);
    if (p && p->exe && !strcmp(text_base_name(p->exe), "drd")) /* drd fault talks to the recorder */
        return false;
    return process == o->client || (p && store_process_is_helper(p));
}

/* Who has answered at this address before. 0: nobody. */
static uint32_t find_server(const struct reading *r, const struct flow_address *address)
{
    char text[FLOW_ADDRESS_MAX];
    flow_address_text(address, text, sizeof text);
    for (size_t i = 0; i < r->servers; i++) {
        if (!strcmp(r->server[i].address, text))
            return r->server[i].process;
    }
    return 0;
}

static void forget_refused(struct reading *r, const struct flow_end *end);

static void see_client(struct reading *r, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                       const struct flow_at *at)
{
    struct observed_exchange *x = find_exchange(r->o, end->connection->id, end->opened.process);
    const struct flow_end *server = end->connection->end[FLOW_ACCEPTED];
    if (server)
        x->server = server->opened.process;
    else if (!x->server)
        x->server = find_server(r, &end->peer);
    if (!x->server && !x->address[0])
        flow_address_text(&end->peer, x->address, sizeof x->address);
    if (way == FLOW_SENT) {
        if (x->is_answered || !x->sent_length) {
            x->sent_length = x->heard_length = 0;
            x->is_answered = false;
            x->asked = *at;
            x->request_offset = end->offset[FLOW_SENT];
            x->answer_offset = UINT64_MAX;
        }
        append(x->sent, &x->sent_length, data, length);
        return;
    }

    /* Bytes that the server sent before it read the request, such as a greeting, are no answer to it. */
    const bool is_ordered = server && x->sent_length && x->answer_offset > end->offset[FLOW_RECEIVED];
    const uint64_t early = is_ordered ? x->answer_offset - end->offset[FLOW_RECEIVED] : 0;
    if (early >= length)
        return;
    data = data ? data + early : NULL;
    length -= early;
    append(x->heard, &x->heard_length, data, length);
    x->is_answered = true;
    x->arrived = *at;
    forget_refused(r, end);
}

/* ---- what nodes are asked ---- */

/* Of HTTP what is asked for and the body: what stands between has times and ports in it. */
static void describe_request(struct observed_request *q, const char *text, size_t length)
{
    char plain[OBSERVED_HEARD + 1];
    const char *body = strstr(text, "\r\n\r\n");
    observed_text(text, length, false, q->text, sizeof q->text);
    if (is_http(text) && *q->text) {
        size_t used = strlen(q->text);
        if (body && body[4] && used + 8 < sizeof q->text) {
            memcpy(q->text + used, ": ", 3);
            put_line(body + 4, strlen(body + 4), q->text, sizeof q->text);
        }
        snprintf(plain, sizeof plain, "%s", q->text);
        length = strlen(plain);
        text = plain;
    }
    q->key = XXH3_64bits(text, length);
}

static void see_server(struct reading *r, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                       const struct flow_at *at)
{
    struct observed *o = r->o;
    const uint64_t id = end->connection->id;
    for (struct observed_exchange *x = o->exchange; x < o->exchange + OBSERVED_EXCHANGES; x++) {
        if (x->connection != id)
            continue;
        if (way == FLOW_SENT)
            x->answered = *at;
        else if (x->answer_offset == UINT64_MAX && end->offset[FLOW_RECEIVED] + length > x->request_offset)
            x->answer_offset = end->offset[FLOW_SENT];
    }
    bool is_open = r->open[id % OPEN].connection == id && r->open[id % OPEN].request;
    if (way == FLOW_SENT || !data || !length || o->requests == REQUESTS_MOST) {
        r->open[id % OPEN].request = 0;
        return;
    }
    if (!is_open) {
        *ARRAY_ADD(o->request, o->requests) = (struct observed_request){.server = end->opened.process, .at = *at};
        r->open[id % OPEN].connection = id;
        r->open[id % OPEN].request = o->requests;
    }
    struct observed_request *q = &o->request[r->open[id % OPEN].request - 1];
    char text[OBSERVED_HEARD + 1];
    size_t used = length < OBSERVED_HEARD ? length : OBSERVED_HEARD;
    memcpy(text, data, used);
    text[used] = '\0';
    if (!is_open) {
        describe_request(q, text, used);
        return;
    }
    size_t known = strlen(q->text); /* a body that comes by itself */
    if (known && known + 8 < sizeof q->text) {
        memcpy(q->text + known, ": ", 3);
        put_line(text, used, q->text, sizeof q->text);
    }
    q->key ^= XXH3_64bits(text, used);
}

static void see_bytes(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    struct reading *r = context;
    if (!end->connection)
        return;
    if (end->side == FLOW_ACCEPTED)
        see_server(r, end, way, data, length, at);
    else if (is_client(r->o, end->opened.process))
        see_client(r, end, way, data, length, at);
}

static void see_opened(void *context, struct flow_connection *c, struct flow_end *end)
{
    struct reading *r = context;
    char address[FLOW_ADDRESS_MAX];
    if (end->side != FLOW_ACCEPTED)
        return;
    for (size_t i = 0; i < OBSERVED_EXCHANGES; i++) { /* it was asked before it had accepted */
        if (r->o->exchange[i].connection == c->id)
            r->o->exchange[i].server = end->opened.process;
    }
    flow_address_text(&end->local, address, sizeof address);
    for (size_t i = 0; i < r->servers; i++) {
        if (!strcmp(r->server[i].address, address)) {
            r->server[i].process = end->opened.process;
            return;
        }
    }
    if (r->servers == SERVERS)
        return;
    memcpy(r->server[r->servers].address, address, sizeof address);
    r->server[r->servers++].process = end->opened.process;
}

static void see_closed(void *context, struct flow_end *end, const struct flow_at *at)
{
    struct reading *r = context;
    const struct flow_end *server = end->connection ? end->connection->end[FLOW_ACCEPTED] : NULL;
    if (!end->connection || end->side != FLOW_CONNECTED || (server && server->closed))
        return;
    for (struct observed_exchange *x = r->o->exchange; x < r->o->exchange + OBSERVED_EXCHANGES; x++)
        if (x->connection == end->connection->id)
            x->abandoned = at->time;
}

/* ---- connections that came to nothing ---- */

static void refused(struct reading *r, const struct flow_address *to, const struct trace_event *event)
{
    char address[FLOW_ADDRESS_MAX];
    struct observed_exchange *x = NULL;
    flow_address_text(to, address, sizeof address);
    for (size_t i = 0; i < OBSERVED_EXCHANGES && !x; i++) { /* who waits for a server asks again and again */
        if (r->o->exchange[i].is_refused && !strncmp(r->o->exchange[i].address, address, sizeof x->address - 1))
            x = &r->o->exchange[i];
    }
    if (!x)
        x = find_exchange(r->o, 0, event->process);
    x->server = find_server(r, to);
    x->is_refused = true;
    x->asked = flow_at(event);
    snprintf(x->address, sizeof x->address, "%.63s", address);
}

/* It answers after all. */
static void forget_refused(struct reading *r, const struct flow_end *end)
{
    char address[FLOW_ADDRESS_MAX];
    flow_address_text(&end->peer, address, sizeof address);
    for (size_t i = 0; i < OBSERVED_EXCHANGES; i++) {
        struct observed_exchange *x = &r->o->exchange[i];
        if (x->is_refused && !strncmp(x->address, address, sizeof x->address - 1))
            *x = (struct observed_exchange){.connection = 0};
    }
}

static void see_connect(struct reading *r, const struct flow *flow, const struct trace_event *event)
{
    const struct trace_bytes address = flow_lookup_input(flow, event, 1);
    if (event->result != -ECONNREFUSED || !address.data || address.length > FLOW_ADDRESS_MAX)
        return;

    struct flow_address to = {.length = (uint8_t)address.length};
    memcpy(to.bytes, address.data, address.length);
    refused(r, &to, event);
}

/* A connect that did not wait has its result in the option SO_ERROR. */
static void see_option(struct reading *r, const struct flow *flow, const struct trace_event *event)
{
    const struct flow_end *end = flow_lookup(flow, event->process, event->argument[0]).end;
    if (end && event->output[3].length == sizeof(int32_t) && le32(event->output[3].data) == ECONNREFUSED)
        refused(r, &end->peer, event);
}

/* ---- reading ---- */

static void see_event(struct reading *r, struct flow *flow, const struct trace_event *event)
{
    if (event->code == SYS_connect && is_client(r->o, event->process))
        see_connect(r, flow, event);
    if (event->code == SYS_getsockopt && is_client(r->o, event->process))
        see_option(r, flow, event);
    if (flow_wants(event->code))
        flow_event(flow, event);
}

static int latest_first(const void *a, const void *b)
{
    const struct observed_exchange *x = a, *y = b;
    uint64_t one = x->is_answered ? x->arrived.time : x->asked.time;
    uint64_t other = y->is_answered ? y->arrived.time : y->asked.time;
    return one < other ? 1 : one > other ? -1 : 0;
}

static bool read_all(struct reading *r, uint64_t sequence)
{
    const struct flow_handler handler = {.context = r, .bytes = see_bytes, .opened = see_opened, .closed = see_closed};
    struct flow *flow = flow_create(&handler);
    struct timeline *t = timeline_open(r->o->store, NULL);
    struct trace_event event;
    int more = t ? 0 : -1;
    while (t && (more = timeline_next(t, &event, NULL)) == 1) {
        r->o->until = event.time;
        if (r->o->client && event.process == r->o->client && event.sequence >= sequence) {
            r->o->thread = event.thread;
            break;
        }
        see_event(r, flow, &event);
    }
    timeline_close(t);
    flow_destroy(flow);
    return more >= 0;
}

struct observed *observed_read(struct store *s, const struct store_process *process, size_t processes, uint32_t client,
                               uint64_t sequence)
{
    struct observed *o = xcalloc(1, sizeof *o);
    struct reading *r = xcalloc(1, sizeof *r);
    *o = (struct observed){.store = s, .process = process, .processes = processes, .client = client};
    r->o = o;
    bool good = read_all(r, sequence);
    free(r);
    if (!good) {
        observed_free(o);
        return NULL;
    }
    qsort(o->exchange, OBSERVED_EXCHANGES, sizeof *o->exchange, latest_first);
    return o;
}

void observed_free(struct observed *o)
{
    if (!o)
        return;
    free(o->request);
    free(o);
}
