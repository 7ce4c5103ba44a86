#include "util/utf16.h"

#include <stdlib.h>

static uint32_t unit_at(const uint8_t *p, bool is_big)
{
    return is_big ? (uint32_t)p[0] << 8 | p[1] : (uint32_t)p[1] << 8 | p[0];
}

static char *put_code(char *out, uint32_t code)
{
    static const uint8_t lead[] = {0, 0, 0xc0, 0xe0, 0xf0};
    int bytes = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    for (int i = bytes - 1; i > 0; i--, code >>= 6)
        out[i] = (char)(0x80 | (code & 0x3f));
    out[0] = (char)(lead[bytes] | code);
    return out + bytes;
}

char *utf16_text(const uint8_t *p, size_t length, bool is_big)
{
    char *text = malloc(length / 2 * 3 + 1);
    char *out = text;
    for (size_t i = 0; text && i + 1 < length; i += 2) {
        uint32_t code = unit_at(p + i, is_big);
        bool is_first_half = code >= 0xd800 && code < 0xdc00 && i + 3 < length;
        uint32_t second = is_first_half ? unit_at(p + i + 2, is_big) : 0;
        if (second >= 0xdc00 && second < 0xe000) {
            code = 0x10000 + ((code - 0xd800) << 10) + (second - 0xdc00);
            i += 2;
        } else if (code >= 0xd800 && code < 0xe000) {
            code = 0xfffd; /* a half alone */
        }
        out = put_code(out, code);
    }
    if (text)
        *out = '\0';
    return text;
}
