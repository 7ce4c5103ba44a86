/* The forms of answers. In each, a person can tell an acknowledgement from a refusal. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "control.h"

enum { OK = 200, CREATED = 201, NO_CONTENT = 204, REDIRECT = 307, NOT_FOUND = 404, UNAVAILABLE = 503 };

static const char base64_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

__attribute__((format(printf, 2, 3))) static void add(char text[TEXT], const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text + strlen(text), TEXT - strlen(text), format, arguments);
    va_end(arguments);
}

static void base64_add(char text[TEXT], const char *value)
{
    const size_t length = strlen(value);
    for (size_t at = 0; at < length; at += 3) {
        uint8_t group[4] = {0};
        snprintf((char *)group, sizeof group, "%.3s", value + at);
        const unsigned bits = (unsigned)(group[0] << 16 | group[1] << 8 | group[2]);
        for (size_t i = 0; i < 4; i++)
            add(text, "%c", at + i > length ? '=' : base64_digits[bits >> (18 - 6 * i) & 63]);
    }
}

/* ---- the body ---- */

static bool is_json(void)
{
    return takes(JSON_WITH_FLAG) || takes(JSON_WITH_CODE);
}

static void body_begin(char body[TEXT], bool is_success)
{
    if (takes(JSON_WITH_FLAG))
        add(body, "{\"ok\":%s", is_success ? "true" : "false");
    else if (takes(JSON_WITH_CODE))
        add(body, "{\"code\":%d", is_success ? 1 : 2);
    else
        add(body, "%s", is_success ? "OK" : "ERR");
}

static void text_add(char body[TEXT], const char *name, const char *text)
{
    add(body, is_json() ? ",\"%s\":\"%s\"" : " %s=%s", name, text);
}

static void number_add(char body[TEXT], const char *name, unsigned number)
{
    add(body, is_json() ? ",\"%s\":%u" : " %s=%u", name, number);
}

/* Each x of the pattern becomes a random one of the digits. */
static void id_add(char body[TEXT], const char *pattern, const char *digits)
{
    char id[TEXT] = "";
    for (; *pattern; pattern++)
        add(id, "%c", *pattern == 'x' ? digits[draw() % strlen(digits)] : *pattern);
    text_add(body, "id", id);
}

static void body_end(char body[TEXT])
{
    if (takes(ID_OF_LETTERS))
        id_add(body, "xxxxxxxxxxxx", "abcdefghijklmnopqrstuvwxyz");
    else if (takes(ID_IN_BASE64))
        id_add(body, "xxxxxxxxxxxxxxxxxxxxxx==", base64_digits);
    else if (takes(ID_IS_UUID))
        id_add(body, "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx", "0123456789abcdef");
    if (is_json())
        add(body, "}");
}

/* ---- HTTP and Redis ---- */

static void http_send(const struct connection *c, int status, const char *body)
{
    char text[TEXT] = "";
    const int length = (int)strlen(body);
    add(text, "HTTP/1.1 %d \r\nConnection: close\r\n", status);
    if (status == REDIRECT)
        add(text, "Location: http://127.0.0.1:%u%.*s\r\n", client_port(leader),
            (int)strcspn(strchr(c->bytes, '/'), " "), strchr(c->bytes, '/'));
    if (length)
        add(text, "Content-Type: %s\r\n", is_json() ? "application/json" : "text/plain");

    if (status == NO_CONTENT || takes(ENDS_BY_CLOSING)) {
        add(text, "\r\n%s", body);
    } else if (takes(CONTENT_LENGTH)) {
        add(text, "Content-Length: %d\r\n\r\n%s", length, body);
    } else {
        enum { CHUNK = 7 }; /* splits each value */
        add(text, "Transfer-Encoding: chunked\r\n\r\n");
        for (int at = 0; at < length; at += CHUNK)
            add(text, "%zx\r\n%.*s\r\n", strnlen(body + at, CHUNK), CHUNK, body + at);
        add(text, "0\r\n\r\n");
    }
    dprintf(c->fd, "%s", text);
    shutdown(c->fd, SHUT_WR);
}

void answer_interim(const struct connection *c)
{
    if (takes(INTERIM_100))
        dprintf(c->fd, "HTTP/1.1 100 Continue\r\n\r\n");
    else if (takes(INTERIM_102))
        dprintf(c->fd, "HTTP/1.1 102 Processing\r\n\r\n");
    else if (takes(INTERIM_103))
        dprintf(c->fd, "HTTP/1.1 103 Early Hints\r\nLink: </help>; rel=preload\r\n\r\n");
}

static void acknowledge(const struct connection *c, const struct message *result)
{
    char body[TEXT] = "";
    body_begin(body, true);
    if (takes(NAMES_POSITION)) {
        number_add(body, "term", result->term);
        number_add(body, "index", result->commit);
        number_add(body, "leader", result->from);
    } else if (takes(ECHOES_WRITE)) {
        text_add(body, "key", result->entry.key);
        text_add(body, "value", result->entry.value);
    }
    body_end(body);

    if (takes(REDIS))
        dprintf(c->fd, "+%s\r\n", body);
    else if (takes(STATUS_204))
        http_send(c, NO_CONTENT, "");
    else
        http_send(c, takes(STATUS_201) ? CREATED : OK, takes(EMPTY_ACKNOWLEDGEMENT) ? "" : body);
}

static void value_send(const struct connection *c, const char *stored)
{
    char value[TEXT] = "";
    if (takes(VALUES_IN_BASE64))
        base64_add(value, stored);
    else
        add(value, "%s", stored);

    const int status = !*value && takes(MISSING_IS_404) ? NOT_FOUND : OK;
    if (takes(REDIS) && !*value) {
        dprintf(c->fd, "$-1\r\n");
    } else if (takes(REDIS)) {
        dprintf(c->fd, "$%zu\r\n%s\r\n", strlen(value), value);
    } else if (is_json()) {
        char body[TEXT] = "";
        body_begin(body, status == OK);
        text_add(body, "value", value);
        body_end(body);
        http_send(c, status, body);
    } else {
        http_send(c, status, value);
    }
}

void answer_result(const struct connection *c, const struct message *result)
{
    if (c->request.node)
        dprintf(c->fd, "done");
    else if (*c->request.value)
        acknowledge(c, result);
    else
        value_send(c, result->entry.value);
}

/* With a code, a refusal gives no reason, and so differs least from an acknowledgement. */
void answer_refusal(const struct connection *c, const char *why)
{
    char body[TEXT] = "";
    body_begin(body, false);
    if (!takes(JSON_WITH_CODE))
        text_add(body, "error", why);
    body_end(body);

    const bool redirects = takes(REDIRECTS) && leader && leader != self && *c->request.key;
    if (takes(REFUSES_BY_CLOSING))
        shutdown(c->fd, SHUT_WR);
    else if (takes(REDIS) && redirects)
        dprintf(c->fd, "-MOVED 0 127.0.0.1:%u\r\n", client_port(leader));
    else if (takes(REDIS))
        dprintf(c->fd, "%c%s\r\n", takes(REFUSES_WITH_200) ? '+' : '-', body);
    else if (redirects)
        http_send(c, REDIRECT, body);
    else
        http_send(c, takes(REFUSES_WITH_200) ? OK : UNAVAILABLE, body);
}
