#include "trace/start.h"

#include <stdlib.h>

#include "util/alloc.h"

void trace_each_word(const struct trace_event *start, const char *key, void (*each)(void *context, const char *word),
                     void *context)
{
    struct unpack u;
    if (!trace_map_find(start->field_bytes[0], key, &u) || u.type != UNPACK_ARRAY || !u.data)
        return;

    const uint8_t *end = u.data + u.length;
    const uint8_t *p = unpack_next(u.data, end, &u);
    for (uint32_t left = u.count; p && left && (p = unpack_next(p, end, &u)) && u.type == UNPACK_STR; left--) {
        char *word = xstrndup((const char *)u.data, u.length);
        each(context, word);
        free(word);
    }
}
