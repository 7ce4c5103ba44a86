#include "util/digits.h"

#include <ctype.h>
#include <nettle/base16.h>
#include <stdlib.h>

char *hex_write(const void *bytes, size_t length, char *out)
{
    base16_encode_update(out, length, bytes);
    out[2 * length] = '\0';
    return out + 2 * length;
}

void hex_print(const void *bytes, size_t length, FILE *out)
{
    for (const uint8_t *byte = bytes; length--; byte++)
        fprintf(out, "%02x", *byte);
}

size_t hex_read(const char *text, void *out, size_t size)
{
    size_t count = 0;
    for (; count < size && isxdigit((uint8_t)text[0]) && isxdigit((uint8_t)text[1]); text += 2)
        ((uint8_t *)out)[count++] = (uint8_t)strtoul((char[]){text[0], text[1], '\0'}, NULL, 16);
    return count;
}

char *base64_write(const void *bytes, size_t length, char *out)
{
    base64_encode_raw(out, length, bytes);
    out[BASE64_ENCODE_RAW_LENGTH(length)] = '\0';
    return out;
}
