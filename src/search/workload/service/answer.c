#include "workload/service/request.h"

#include <stdlib.h>
#include <sys/param.h>

#include "formats/http.h"
#include "util/alloc.h"
#include "util/digits.h"
#include "util/text.h"

enum { HTTP_OK = 200, HTTP_ACCEPTED = 202, HTTP_NO_CONTENT = 204, HTTP_REDIRECT = 300 };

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

/* NULL: the last chunk is missing. */
static char *chunks_text(const char *chunks)
{
    struct buffer body = {0};
    const bool is_whole = http_chunks_join(chunks, strlen(chunks), &body).trailers != 0;
    char *text = is_whole ? answer_text(body.data, body.length) : NULL;
    free(body.data);
    return text;
}

void answer_drop_interim(struct buffer *bytes)
{
    while (http_status(bytes->data, bytes->length) / 100 == 1) {
        const size_t head = http_loose_head_length(bytes->data, bytes->length);
        if (!head)
            return;
        bytes->length -= head;
        memmove(bytes->data, bytes->data + head, bytes->length);
    }
}

/* This function and the next set the text only if the answer is complete. */
static void http_parse(struct answer *a, const char *text, bool has_ended)
{
    const size_t head = http_loose_head_length(text, strlen(text));
    if (!head)
        return;

    const char *body = text + head;
    a->status = http_status(text, head);
    a->kind = a->status >= HTTP_OK && a->status < HTTP_REDIRECT ? ANSWER_GIVEN : ANSWER_REFUSED;
    const bool has_size = a->status == HTTP_NO_CONTENT || http_has_header(text, head, "Content-Length");
    const size_t size = a->status == HTTP_NO_CONTENT ? 0 : http_content_length(text, head, strlen(body));
    if (!has_size && http_has_header(text, head, "Transfer-Encoding"))
        a->text = chunks_text(body);
    else if (has_size ? strlen(body) >= size : has_ended)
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
    char encoded[TEXT_MAX];
    const size_t groups = MIN(strlen(value) / 3, (sizeof encoded - 1) / 4); /* of three bytes, which need no padding */
    base64_write(value, 3 * groups, encoded);
    return a->kind == ANSWER_GIVEN && (strstr(a->text, value) || strstr(a->text, encoded));
}

/* Status 202 says that the work is not done yet, so it promises nothing. */
bool answer_may_acknowledge(const struct answer *a)
{
    return a->kind == ANSWER_GIVEN && a->status != HTTP_ACCEPTED;
}
