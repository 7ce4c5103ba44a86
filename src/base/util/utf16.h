/* Text as Windows writes it. */
#ifndef DRD_UTIL_UTF16_H
#define DRD_UTIL_UTF16_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* As UTF-8, to be freed; NULL: out of memory. Half a character alone becomes U+FFFD. */
char *utf16_text(const uint8_t *p, size_t length, bool is_big);
/* Writes one character as up to four bytes, and returns their number. */
size_t utf8_put(uint8_t *out, uint32_t c);

#endif
