/* A client's connection. Debian's libnats has no static library and needs OpenSSL, so the archive cannot use it. */
#include "workload/nats/wire.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"

#define ANSWERS 1 /* the subscription for requests with one answer */

void nats_link_init(struct nats_link *l, int nodes, struct chance *c)
{
    *l = (struct nats_link){.nodes = nodes};
    chance_init(&l->chance, chance_next(c), 0);
}

void nats_link_close(struct nats_link *l)
{
    if (l->serial)
        close(l->fd);
    l->serial = 0;
}

__attribute__((format(printf, 3, 4))) static bool say(struct nats_link *l, struct drd_error *e, const char *format, ...)
{
    char *text;
    va_list arguments;
    va_start(arguments, format);
    const int size = vasprintf(&text, format, arguments);
    va_end(arguments);
    if (size < 0)
        out_of_memory(0);
    const bool is_sent = tcp_send(l->fd, text, (size_t)size, workload_now() + NATS_PATIENCE, e);
    free(text);
    if (!is_sent)
        nats_link_close(l);
    return is_sent;
}

static bool link_open(struct nats_link *l, struct drd_error *e)
{
    static uint64_t connections;
    if (l->serial)
        return true;
    const int first = (int)chance_below(&l->chance, (uint64_t)l->nodes);
    l->fd = -1;
    for (int i = 0; i < l->nodes && l->fd < 0; i++)
        l->fd = tcp_connect((uint16_t)(NATS_CLIENT_PORT + 1 + (first + i) % l->nodes), workload_now() + SECOND, e);
    if (l->fd < 0)
        return false;
    l->serial = ++connections;
    l->subscription = ANSWERS;
    l->input.length = l->consumed = 0;
    return say(l, e,
               "CONNECT {\"verbose\":false,\"protocol\":1,\"headers\":true,\"no_responders\":true%s}\r\n"
               "SUB _INBOX.%" PRIu64 ".* %d\r\n",
               l->is_admin ? ",\"user\":\"admin\",\"pass\":\"admin\"" : "", l->serial, ANSWERS);
}

static bool input_await(struct nats_link *l, uint64_t deadline, struct drd_error *e)
{
    char piece[16384];
    const long received = tcp_receive(l->fd, piece, sizeof piece, deadline, e);
    if (received < 0)
        nats_link_close(l);
    if (received <= 0)
        return false;
    if (l->consumed == l->input.length)
        l->input.length = l->consumed = 0;
    buffer_add(&l->input, piece, (size_t)received);
    return true;
}

/* Skips the messages of other subscriptions. */
static bool message_await(struct nats_link *l, uint64_t subscription, uint64_t deadline, struct nats_frame *f,
                          struct drd_error *e)
{
    for (;;) {
        const size_t unread = l->input.length - l->consumed;
        const long length = unread ? nats_frame_read(f, (const char *)l->input.data + l->consumed, unread) : 0;
        if (!length) {
            if (!input_await(l, deadline, e))
                return false;
            continue;
        }
        if (length < 0 || f->verb == NATS_ERROR) {
            nats_link_close(l);
            return length < 0 ? error_set(e, DRD_EXIT_CANNOT, "the server sent a malformed message")
                              : error_set(e, DRD_EXIT_CANNOT, "the server reports %.*s", (int)f->size, f->payload);
        }
        l->consumed += (size_t)length;
        if (f->verb == NATS_PING && !say(l, e, "PONG\r\n"))
            return false;
        if (f->verb == NATS_MESSAGE && f->subscription == subscription)
            return true;
    }
}

bool nats_request(struct nats_link *l, const char *subject, const char *headers, const char *payload,
                  struct nats_frame *answer, struct drd_error *e)
{
    answer->status = 0;
    if (!link_open(l, e))
        return false;
    char inbox[64];
    snprintf(inbox, sizeof inbox, "_INBOX.%" PRIu64 ".%" PRIu64, l->serial, ++l->request);
    const size_t size = strlen(payload), headers_size = strlen("NATS/1.0\r\n\r\n") + strlen(headers);
    const bool is_sent = *headers ? say(l, e, "HPUB %s %s %zu %zu\r\nNATS/1.0\r\n%s\r\n%s\r\n", subject, inbox,
                                        headers_size, headers_size + size, headers, payload)
                                  : say(l, e, "PUB %s %s %zu\r\n%s\r\n", subject, inbox, size, payload);
    const uint64_t deadline = workload_now() + NATS_PATIENCE;
    while (is_sent && message_await(l, ANSWERS, deadline, answer, e)) {
        if (!text_is(answer->subject, inbox))
            continue;
        if (answer->status == 503)
            return error_set(e, DRD_EXIT_CANNOT, "no responders");
        return !answer->status || error_set(e, DRD_EXIT_CANNOT, "status %d", answer->status);
    }
    answer->status = 0;
    nats_link_close(l);
    return false;
}

bool nats_request_many(struct nats_link *l, const char *subject, const char *payload, struct drd_error *e)
{
    if (!link_open(l, e))
        return false;
    char inbox[64], cancel[40] = "";
    if (l->subscription != ANSWERS)
        snprintf(cancel, sizeof cancel, "UNSUB %" PRIu64 "\r\n", l->subscription);
    snprintf(inbox, sizeof inbox, "_INBOX.many.%" PRIu64 ".%" PRIu64, l->serial, ++l->subscription);
    return say(l, e, "%sSUB %s %" PRIu64 "\r\nPUB %s %s %zu\r\n%s\r\n", cancel, inbox, l->subscription, subject, inbox,
               strlen(payload), payload);
}

bool nats_next(struct nats_link *l, uint64_t deadline, struct nats_frame *f, struct drd_error *e)
{
    return message_await(l, l->subscription, deadline, f, e);
}
