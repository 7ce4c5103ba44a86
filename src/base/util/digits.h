/* Bytes as hexadecimal digits, and in base64. None of these allocates memory. */
#ifndef DRD_UTIL_DIGITS_H
#define DRD_UTIL_DIGITS_H

#include <stddef.h>
#include <stdio.h>

#include <nettle/base64.h>

/* Writes 2 * length digits in lower case, and a zero. Returns the address of that zero. */
char *hex_write(const void *bytes, size_t length, char *out);
void hex_print(const void *bytes, size_t length, FILE *out);
/* Decodes the pairs of digits at the start of the text, in either case. Returns the number of bytes, at most `size`. */
size_t hex_read(const char *text, void *out, size_t size);

/* `out` needs BASE64_ENCODE_RAW_LENGTH(length) bytes, and one for the zero. Returns `out`. */
char *base64_write(const void *bytes, size_t length, char *out);

#endif
