/* HTTP/1 (RFC 9112). The bytes need no zero at their end, and may be cut off anywhere. */
#ifndef DRD_FORMATS_HTTP_H
#define DRD_FORMATS_HTTP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buffer.h"

/* ---- the first line; these accept NULL ---- */

/* The length of "GET /path" at the start of the bytes. 0: they begin no HTTP request. */
size_t http_target_length(const uint8_t *data, size_t length);
/* 404 for "HTTP/1.1 404" at the start of the bytes. 0: they begin no answer, or a digit is missing. */
int http_status(const void *bytes, size_t length);

/* ---- heads ---- */

/* Includes the empty line. 0: the head has no end yet. */
size_t http_head_length(const void *bytes, size_t length);
/* The same, but lines may lack the carriage return. Clients accept that, but such bytes may be another protocol. */
size_t http_loose_head_length(const void *bytes, size_t length);

/* Copies the value of the first header of that name, in any case, and cuts it to fit. False: there is none, and the
 * value is "". */
bool http_header_copy(const void *head, size_t length, const char *name, char *out, size_t size);
bool http_has_header(const void *head, size_t length, const char *name);
size_t http_content_length(const void *head, size_t length, size_t otherwise);
bool http_is_chunked(const void *head, size_t length);

/* ---- chunks ---- */

/* The line before a chunk's content, such as "3f;name=value\r\n". */
struct http_chunk_line {
    size_t length; /* 0: it has no end yet */
    size_t digits; /* at its start */
    size_t size;   /* of the content; at most SIZE_MAX */
};

struct http_chunk_line http_chunk_line_read(const void *bytes, size_t length);

/* Offsets in a chunked body. */
struct http_chunks {
    size_t content_end; /* after the last byte that was joined */
    size_t trailers;    /* after the line of the chunk without content; 0: the body is cut off or damaged */
};

/* Adds the content of the whole chunks to `body`. */
struct http_chunks http_chunks_join(const void *bytes, size_t length, struct buffer *body);

#endif
