/* The request line of HTTP/1. */
#ifndef DRD_FORMATS_HTTP_H
#define DRD_FORMATS_HTTP_H

#include <stddef.h>
#include <stdint.h>

/* The length of "GET /path" at the start of the bytes. 0: they begin no HTTP request. */
size_t http_target_length(const uint8_t *data, size_t length);

#endif
