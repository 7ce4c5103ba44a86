#include "formats/http.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "util/text.h"

/* Includes the '\n'. 0: the line has no end yet. */
static size_t line_length(const char *text, size_t length)
{
    const char *end = length ? memchr(text, '\n', length) : NULL;
    return end ? (size_t)(end + 1 - text) : 0;
}

/* ---- the first line ---- */

size_t http_target_length(const uint8_t *data, size_t length)
{
    size_t end = 0;
    while (data && end < MIN(length, strlen("PROPFIND")) && isupper(data[end]))
        end++;
    if (end < strlen("GET") || end + 2 > length || memcmp(data + end, " /", 2) != 0)
        return 0;
    for (end++; end < length && isgraph(data[end]) && data[end] != '?';)
        end++;
    return end;
}

int http_status(const void *bytes, size_t length)
{
    const char *text = bytes;
    size_t at = strlen("HTTP/");
    if (!text || length < at || memcmp(text, "HTTP/", at) != 0)
        return 0;
    while (at < length && isgraph((unsigned char)text[at]))
        at++;
    while (at < length && text[at] == ' ')
        at++;

    int status = 0;
    for (const size_t end = at + strlen("200"); at < end; at++) {
        if (at == length || !isdigit((unsigned char)text[at]))
            return 0;
        status = 10 * status + text[at] - '0';
    }
    return status;
}

/* ---- heads ---- */

size_t http_head_length(const void *bytes, size_t length)
{
    const char *blank = length ? memmem(bytes, length, "\r\n\r\n", 4) : NULL;
    return blank ? (size_t)(blank + 4 - (const char *)bytes) : 0;
}

size_t http_loose_head_length(const void *bytes, size_t length)
{
    const char *text = bytes;
    for (size_t at = 0, line; (line = line_length(text + at, length - at)); at += line) {
        if (text[at] == '\r' || text[at] == '\n')
            return at + line;
    }
    return 0;
}

/* The offset after the name and what follows it, in the first header that begins so. 0: there is none. */
static size_t header_find(const char *head, size_t length, const char *name, const char *follows)
{
    const size_t named = strlen(name), wanted = named + strlen(follows);
    for (size_t at = 0, line; (line = line_length(head + at, length - at));) {
        at += line;
        if (length - at >= wanted && !strncasecmp(head + at, name, named) &&
            !strncasecmp(head + at + named, follows, wanted - named))
            return at + wanted;
    }
    return 0;
}

bool http_header_copy(const void *head, size_t length, const char *name, char *out, size_t size)
{
    const char *text = head;
    size_t at = header_find(text, length, name, ":");
    *out = '\0';
    if (!at)
        return false;

    while (at < length && isblank((unsigned char)text[at]))
        at++;
    size_t end = at;
    while (end < length && text[end] != '\r' && text[end] != '\n')
        end++;
    *(char *)mempcpy(out, text + at, MIN(end - at, size - 1)) = '\0';
    return true;
}

bool http_has_header(const void *head, size_t length, const char *name)
{
    return header_find(head, length, name, ":") != 0;
}

size_t http_content_length(const void *head, size_t length, size_t otherwise)
{
    char value[TEXT_MAX];
    const bool is_stated = http_header_copy(head, length, "Content-Length", value, sizeof value);
    return is_stated ? strtoull(value, NULL, 10) : otherwise;
}

bool http_is_chunked(const void *head, size_t length)
{
    return header_find(head, length, "Transfer-Encoding", ": chunked") != 0;
}

/* ---- chunks ---- */

struct http_chunk_line http_chunk_line_read(const void *bytes, size_t length)
{
    const char *text = bytes;
    struct http_chunk_line line = {.length = line_length(text, length)};
    while (line.digits < line.length && isxdigit((unsigned char)text[line.digits]))
        line.digits++;
    if (line.digits) /* The end of the line stops this. */
        line.size = strtoull(text, NULL, 16);
    return line;
}

struct http_chunks http_chunks_join(const void *bytes, size_t length, struct buffer *body)
{
    const char *text = bytes;
    struct http_chunks chunks = {0};
    for (size_t at = 0;;) {
        const struct http_chunk_line line = http_chunk_line_read(text + at, length - at);
        at += line.length;
        if (!line.digits || line.size > length - at)
            return chunks;
        if (!line.size) {
            chunks.trailers = at;
            return chunks;
        }
        buffer_add(body, text + at, line.size);
        at += line.size;
        chunks.content_end = at;
        at += line_length(text + at, length - at);
    }
}
