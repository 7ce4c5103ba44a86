#include "store/started_file.h"

#include <assert.h>
#include <stdio.h>

#include "util/digits.h"

/* Finds an item of an array of the record. It ends before `*end`. */
static const uint8_t *item_find(const struct trace_event *start, const char *key, size_t index, const uint8_t **end)
{
    struct unpack all;
    if (!trace_map_find(start->field_bytes[0], key, &all) || all.type != UNPACK_ARRAY || !all.data)
        return NULL;
    *end = all.data + all.length;
    const uint8_t *at = unpack_next(all.data, *end, &all);
    for (size_t i = 0; at && i < index; i++)
        at = unpack_skip(at, *end);
    return index < all.count ? at : NULL;
}

bool started_file_read(const struct trace_event *start, size_t index, struct started_file *out)
{
    assert(start->code == TRACE_START);
    const uint8_t *end = NULL;
    struct unpack object, path, address, id, stamp;
    struct unpack *const part[] = {&object, &path, &address, &id};
    const uint8_t *at = item_find(start, "objects", index, &end);
    for (size_t i = 0; at && i < sizeof part / sizeof *part; i++)
        at = unpack_next(at, end, part[i]);
    if (!at || id.type != UNPACK_BIN || id.length > SPOOL_BUILD_ID)
        return false;
    if (!index) /* Old runs list the program without a path. */
        trace_map_find(start->field_bytes[0], "program", &path);
    if (path.type != UNPACK_STR)
        return false;

    snprintf(out->path, sizeof out->path, "%.*s", (int)path.length, path.length ? (const char *)path.data : "");
    hex_write(id.data, id.length, out->build_id);
    at = item_find(start, "stamps", index, &end);
    out->stamp = at && unpack_next(at, end, &stamp) && stamp.type == UNPACK_INT ? (uint64_t)stamp.value : 0;
    return true;
}

bool started_file_key(struct store *s, const struct started_file *file, char out[FILE_CACHE_KEY])
{
    if (!*file->build_id)
        return file_cache_noted(s, file->path, file->stamp, out);
    snprintf(out, FILE_CACHE_KEY, "%s", file->build_id);
    return true;
}
