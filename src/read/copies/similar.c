#include "copies/similar.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "copies/copies.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define FIXED_LEAST 3
#define PATH_PARTS 3

/* The length of the number at the start of `text`. Letters from a to f count only if a digit is among them. */
static size_t number_length(const uint8_t *text, size_t length)
{
    size_t n = 0;
    bool has_digit = false;
    for (; n < length && n < COPIES_VALUE_MOST && isxdigit(text[n]); n++)
        has_digit |= isdigit(text[n]) != 0;
    return has_digit ? n : 0;
}

static bool starts_similar(const uint8_t *value, size_t value_length, const uint8_t *data, size_t length)
{
    size_t fixed = 0;
    size_t at = 0;
    for (size_t i = 0; i < value_length;) {
        const size_t number = number_length(value + i, value_length - i);
        const size_t other = number ? number_length(data + at, length - at) : at < length && data[at] == value[i];
        if (!other)
            return false;
        fixed += !number;
        i += number ? number : 1;
        at += other;
    }
    return fixed >= FIXED_LEAST && at >= COPIES_VALUE_LEAST;
}

bool similar_is_in(const char *value, const uint8_t *data, size_t length)
{
    const uint8_t *text = (const uint8_t *)value;
    const size_t text_length = strlen(value);
    const size_t leading = number_length(text, text_length);
    if (leading == text_length)
        return false;

    /* The search is for the first fixed byte. A number before it needs only its last digit. */
    const size_t back = leading > 0;
    for (size_t at = back; at < length; at++) {
        const uint8_t *found = memchr(data + at, text[leading], length - at);
        if (!found)
            return false;
        at = (size_t)(found - data);
        size_t start = at;
        while (leading && start && at - start < leading && isxdigit(data[start - 1]))
            start--;
        if (starts_similar(text, text_length, data + start, length - start))
            return true;
    }
    return false;
}

/* Any other byte counts as a digit too, so nobody needs to know where the encoded text begins. */
static size_t digits_decode(const uint8_t *data, size_t length, unsigned width, uint8_t *out)
{
    const char *digits =
        width == 4 ? "0123456789abcdef" : "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    unsigned pending = 0, bits = 0;
    size_t count = 0;
    for (size_t i = 0; i < length; i++) {
        const char *digit = memchr(digits, width == 4 ? tolower(data[i]) : data[i], 1U << width);
        pending = pending << width | (digit ? (unsigned)(digit - digits) : 0);
        bits += width;
        if (bits >= 8) {
            bits -= 8;
            out[count++] = (uint8_t)(pending >> bits);
        }
    }
    return count;
}

static size_t numbers_decode(const uint8_t *data, size_t length, uint8_t *out)
{
    size_t count = 0;
    for (size_t i = 0; i < length; i++) {
        const size_t begin = i;
        for (out[count] = 0; i < length && isdigit(data[i]); i++)
            out[count] = (uint8_t)(10 * out[count] + data[i] - '0');
        count += i > begin;
    }
    return count;
}

static uint64_t plain_search(const char *value, const uint8_t *data, size_t length)
{
    if (memmem(data, length, value, strlen(value)))
        return SIMILAR_SAME;
    return similar_is_in(value, data, length) ? SIMILAR_OTHER : 0;
}

uint64_t similar_search(const char *value, const uint8_t *data, size_t length)
{
    if (length < COPIES_VALUE_LEAST)
        return 0;
    uint8_t *decoded = xmalloc(length);
    uint64_t found =
        plain_search(value, data, length) | plain_search(value, decoded, numbers_decode(data, length, decoded));
    for (size_t skipped = 0; skipped < 4; skipped++) {
        found |= plain_search(value, decoded, digits_decode(data + skipped, length - skipped, 6, decoded));
        found |= plain_search(value, decoded, digits_decode(data + skipped, length - skipped, 4, decoded));
    }
    free(decoded);
    return memcmp(data + length - 3, "...", 3) != 0 ? found : found | SIMILAR_CUT;
}

const char *similar_path_tail(const char *path)
{
    const char *tail = path + strlen(path);
    for (int parts = 0; tail > path; tail--) {
        if (tail[-1] == '/' && ++parts == PATH_PARTS)
            break;
    }
    return tail;
}

uint64_t similar_path_key(const char *path, const char *node)
{
    const char *end = path + strlen(path);
    uint64_t key = 0;
    for (const char *at = similar_path_tail(path); at < end;) {
        const size_t name = strlen(node);
        const bool is_name = name && text_starts(at, node) && at[name] == '/' && (at == path || at[-1] == '/');
        const size_t varying = is_name ? name : number_length((const uint8_t *)at, (size_t)(end - at));
        key = map_pair_key(key, varying ? 0 : (uint8_t)*at);
        at += varying ? varying : 1;
    }
    return key;
}
