#include "util/utf16.h"

#include <stdlib.h>

static uint32_t unit_at(const uint8_t *p, bool is_big)
{
    return is_big ? (uint32_t)p[0] << 8 | p[1] : (uint32_t)p[1] << 8 | p[0];
}

size_t utf8_put(uint8_t *out, uint32_t c)
{
    size_t more = c < 0x80 ? 0 : c < 0x800 ? 1 : c < 0x10000 ? 2 : 3; /* bytes of six bits behind the first */
    static const uint8_t lead[] = {0, 0xc0, 0xe0, 0xf0};
    out[0] = (uint8_t)(lead[more] | (c >> 6 * more & (more < 3 ? 0x7f : 7)));
    for (size_t i = 1; i <= more; i++)
        out[i] = (uint8_t)(0x80 | (c >> 6 * (more - i) & 63));
    return more + 1;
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
        out += utf8_put((uint8_t *)out, code);
    }
    if (text)
        *out = '\0';
    return text;
}
