#include "workload/service/request.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"

enum { HTTP_CONTINUE = 100, HTTP_OK = 200, HTTP_ACCEPTED = 202, HTTP_NO_CONTENT = 204, HTTP_REDIRECT = 300 };

char *answer_text(const void *bytes, size_t size)
{
    char *text = xcalloc(size + 1, 1);
    for (size_t i = 0; i < size; i++)
        text[i] = (char)(((const char *)bytes)[i] ? ((const char *)bytes)[i] : ' ');
    return text;
}

/* NULL: the line has no end yet. */
static const char *line_after(const char *at)
{
    const char *end = strchr(at, '\n');
    return end ? end + 1 : NULL;
}

/* Skips a counted string and the line's end after it. NULL: it is incomplete. */
static const char *counted_skip(const char *at, size_t size)
{
    return at && strnlen(at, size) == size ? line_after(at + size) : NULL;
}

static char *chunks_join(const char *at)
{
    struct buffer body = {0};
    while (at && line_after(at)) {
        const size_t size = strtoul(at, NULL, 16);
        const char *data = line_after(at);
        if (!size) {
            buffer_add(&body, "", 1);
            return (char *)body.data;
        }
        at = counted_skip(data, size);
        if (at)
            buffer_add(&body, data, size);
    }
    free(body.data);
    return NULL;
}

static const char *header_find(const char *head, const char *body, const char *name)
{
    const char *at = strcasestr(head, name);
    return at && at < body ? at + strlen(name) : NULL;
}

/* NULL: the head has no end yet. */
static const char *body_find(const char *text)
{
    while (text && *text != '\r' && *text != '\n')
        text = line_after(text);
    return text ? line_after(text) : NULL;
}

static int status_read(const char *text)
{
    return (int)strtol(text + strcspn(text, " "), NULL, 10);
}

void answer_drop_interim(struct buffer *bytes)
{
    char *text = answer_text(bytes->data, bytes->length);
    const char *at = text;
    while (text_starts(at, "HTTP/") && body_find(at) && status_read(at) >= HTTP_CONTINUE && status_read(at) < HTTP_OK)
        at = body_find(at);
    bytes->length -= (size_t)(at - text);
    if (at > text)
        memmove(bytes->data, bytes->data + (at - text), bytes->length);
    free(text);
}

/* This function and the next set the text only if the answer is complete. */
static void http_parse(struct answer *a, const char *text, bool has_ended)
{
    const char *body = body_find(text);
    if (!body)
        return;

    a->status = status_read(text);
    a->kind = a->status >= HTTP_OK && a->status < HTTP_REDIRECT ? ANSWER_GIVEN : ANSWER_REFUSED;
    const char *length = a->status == HTTP_NO_CONTENT ? "0" : header_find(text, body, "\nContent-Length:");
    const size_t size = length ? strtoul(length, NULL, 10) : strlen(body);
    if (!length && header_find(text, body, "\nTransfer-Encoding:"))
        a->text = chunks_join(body);
    else if (length ? strlen(body) >= size : has_ended)
        a->text = xstrndup(body, size);
}

static void redis_parse(struct answer *a, const char *text)
{
    const char *at = text;
    for (long values = 1; at && values; values--) {
        const char type = *at;
        const long number = type ? strtol(at + 1, NULL, 10) : 0;
        at = line_after(at);
        if (type == '$' && number >= 0)
            at = counted_skip(at, (size_t)number);
        else if (type == '*' && number > 0)
            values += MIN(number, INT_MAX);
    }
    a->status = (unsigned char)*text;
    a->kind = *text == '-' ? ANSWER_REFUSED : ANSWER_GIVEN;
    a->text = at ? xstrndup(text, (size_t)(at - text)) : NULL;
}

bool answer_parse(struct answer *a, enum request_kind kind, const struct buffer *bytes, bool has_ended)
{
    char *text = answer_text(bytes->data, bytes->length);
    const bool is_foreign = kind == REQUEST_HTTP ? strncmp(text, "HTTP/", MIN(bytes->length, strlen("HTTP/"))) != 0
                                                 : !strchr("+-:$*_", *text);
    *a = (struct answer){0};
    if (is_foreign)
        *a = (struct answer){.kind = ANSWER_NONE, .text = xasprintf("an answer in another protocol: %s", text)};
    else if (kind == REQUEST_HTTP)
        http_parse(a, text, has_ended);
    else
        redis_parse(a, text);
    if (!a->text && has_ended)
        *a = (struct answer){.kind = ANSWER_NONE, .text = xstrdup("the connection ended without an answer")};
    free(text);
    return a->text != NULL;
}

/* JSON has no type for bytes, so many services return a value in base64. */
bool answer_shows(const struct answer *a, const char *value)
{
    static const char digit[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    char encoded[TEXT_MAX] = "";
    for (size_t i = 0; i < MIN(strlen(value) / 3 * 4, sizeof encoded - 1); i++) {
        const uint8_t *group = (const uint8_t *)value + i / 4 * 3;
        encoded[i] = digit[(group[0] << 16 | group[1] << 8 | group[2]) >> (18 - i % 4 * 6) & 63];
    }
    return a->kind == ANSWER_GIVEN && (strstr(a->text, value) || strstr(a->text, encoded));
}

/* Status 202 says that the work is not done yet, so it promises nothing. */
bool answer_may_acknowledge(const struct answer *a)
{
    return a->kind == ANSWER_GIVEN && a->status != HTTP_ACCEPTED;
}
