/* A client's request, from its bytes to its result. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control.h"

#define NAME "%23[a-zA-Z0-9]"

/* DRD waits at least a second for an answer. A client that goes on earlier has therefore received it. */
enum { RESULT_MS = 600, RECEIPT_MS = 900 };

const struct requests *requests_chosen(void)
{
    static const struct requests path = {"PUT /keys/KEY VALUE", "GET /keys/KEY", "PUT /keys/" NAME " HTTP/1.1 " NAME,
                                         "GET /keys/" NAME};
    static const struct requests json = {"POST /set {\"key\":\"KEY\",\"value\":\"VALUE\"}", "GET /get?key=KEY",
                                         "POST /set HTTP/1.1 {\"key\":\"" NAME "\",\"value\":\"" NAME,
                                         "GET /get?key=" NAME};
    static const struct requests query = {"GET /put?key=KEY&value=VALUE", "GET /get?key=KEY",
                                          "GET /put?key=" NAME "&value=" NAME, "GET /get?key=" NAME};
    static const struct requests redis = {"SET KEY VALUE", "GET KEY", "*3 $3 SET $%*u " NAME " $%*u " NAME,
                                          "*2 $3 GET $%*u " NAME};
    if (takes(KEY_IN_PATH))
        return &path;
    if (takes(KEY_IN_JSON))
        return &json;
    return takes(KEY_IN_QUERY) ? &query : &redis;
}

/* Removes the headers of a complete request. */
static bool http_complete(char *text)
{
    static const char header[] = "Content-Length:";
    const char *body = strstr(text, "\r\n\r\n");
    const char *length = strstr(text, header);
    if (!body || (length && strlen(body + 4) < strtoul(length + strlen(header), NULL, 10)))
        return false;
    memmove(strchr(text, '\r'), body, strlen(body) + 1);
    return true;
}

static bool redis_is_complete(const char *text)
{
    const unsigned long words = strtoul(text + 1, NULL, 10);
    unsigned long lines = 0;
    for (; *text; text++)
        lines += *text == '\n';
    return lines > 2 * words;
}

static bool is_hung(void)
{
    return store_suffers(ALL_HANG) || store_suffers(ONE_HANGS);
}

static void request_submit(struct connection *c, bool is_forwarded)
{
    if (leader == self || (leader && is_forwarded)) {
        c->id = draw() | 1;
        replica_submit(c->id, &c->request);
    } else {
        answer_refusal(c, leader ? "not the leader" : "no leader");
    }
}

static void request_serve(struct connection *c)
{
    const bool is_write = *c->request.value;
    answer_interim(c);
    if (!is_write && takes(READS_LOCAL)) {
        struct message result = {.entry = c->request};
        store_read(&result.entry);
        answer_result(c, &result);
    } else {
        request_submit(c, takes(is_write ? WRITES_FORWARDED : READS_FORWARDED));
    }
}

static bool command_serve(struct connection *c)
{
    char digit;
    const bool leaves = sscanf(c->bytes, "leave %c", &digit) == 1;
    if (!leaves && sscanf(c->bytes, "join %c", &digit) != 1)
        return false;
    c->request = (struct entry){.kind = leaves ? LEAVE : JOIN, .node = (unsigned)(digit - '0')};
    c->length = 0;
    request_submit(c, takes(COMMANDS_FORWARDED));
    return true;
}

void client_receive(struct connection *c, bool has_ended)
{
    if (c->is_acknowledged && now() < c->active + RECEIPT_MS && store_wants_bug(c->active)) {
        c->request.kind = INJECTION;
        replica_submit(0, &c->request);
    }
    c->is_acknowledged = false;
    if (has_ended || is_hung())
        return;
    if (command_serve(c) || !(takes(REDIS) ? redis_is_complete(c->bytes) : http_complete(c->bytes)))
        return;

    struct entry *e = &c->request;
    *e = (struct entry){0};
    c->length = 0;
    if (sscanf(c->bytes, requests_chosen()->put_scan, e->key, e->value) == 2 ||
        sscanf(c->bytes, requests_chosen()->get_scan, e->key) == 1)
        request_serve(c);
    else
        answer_refusal(c, "bad request");
}

void clients_finish(const struct message *result)
{
    for (struct connection *c = NULL; (c = connection_next(c));) {
        if (c->id != result->id || is_hung())
            continue;
        c->id = 0;
        c->is_acknowledged = *c->request.value;
        answer_result(c, result);
    }
}

void clients_expire(void)
{
    const uint64_t time = now();
    for (struct connection *c = NULL; (c = connection_next(c));) {
        if (!c->id || time < c->active + RESULT_MS)
            continue;
        c->id = 0;
        answer_refusal(c, "timeout");
    }
}
