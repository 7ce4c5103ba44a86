#include "printed/watch_value.h"

#include <string.h>

#include "util/alloc.h"

#define CUT_LEAST 63 /* bytes that a hook keeps of a long text, before "#" and a hash */

static const char *mark_end(const char *mark)
{
    const char *end = strchrnul(mark, *WATCH_MARK_END);
    return end + (*end != '\0');
}

static bool is_empty(const char *mark, bool is_loose)
{
    return is_loose || mark[1] == *WATCH_MARK_END;
}

static bool is_cut_at(const char *text, const char *at)
{
    return *at == '#' && at - text >= CUT_LEAST && !at[1 + strspn(at + 1, "0123456789abcdef")];
}

/* As in a pattern for file names, a mark may stand for any text. After a mismatch, the latest such mark takes one more
 * character. */
bool watch_values_may_be_equal(const char *a, const char *b, bool is_loose)
{
    const char *at[2] = {a, b}, *retry[2] = {NULL, NULL};
    int absorbed = 0; /* the side whose text that mark takes */
    while (*at[0] || *at[1]) {
        const bool is_mark[2] = {*at[0] == *WATCH_MARK, *at[1] == *WATCH_MARK};
        if (is_mark[0] && is_mark[1]) {
            const size_t length = (size_t)(mark_end(at[0]) - at[0]);
            if (!is_empty(at[0], is_loose) && !is_empty(at[1], is_loose) && strncmp(at[0], at[1], length) != 0)
                return false;
            at[0] += length;
            at[1] = mark_end(at[1]);
        } else if (is_mark[0] || is_mark[1]) {
            absorbed = is_mark[0];
            at[!absorbed] = mark_end(at[!absorbed]);
            memcpy(retry, at, sizeof retry);
        } else if (*at[0] == *at[1]) {
            at[0]++;
            at[1]++;
        } else if (retry[0] && (is_cut_at(a, at[0]) || is_cut_at(b, at[1]))) {
            return true;
        } else if (retry[0] && *retry[absorbed]) {
            retry[absorbed]++;
            memcpy(at, retry, sizeof at);
        } else {
            return false;
        }
    }
    return true;
}

char *watch_value_plain(const char *text, bool is_loose)
{
    char *plain = xstrdup(text), *out = plain;
    while (*text) {
        if (*text == *WATCH_MARK && is_empty(text, is_loose)) {
            *out++ = '?';
            text = mark_end(text);
        } else if (*text == *WATCH_MARK || *text == *WATCH_MARK_END) {
            text++;
        } else {
            *out++ = *text++;
        }
    }
    *out = '\0';
    return plain;
}
