/* Members of a parsed JSON object. A member that is missing, or of another type, reads as empty. */
#ifndef DRD_UTIL_JSON_READ_H
#define DRD_UTIL_JSON_READ_H

#include <jansson.h>
#include <stdlib.h>

#include "util/text.h"

static inline const char *jr_text(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key)) ?: "";
}

static inline void jr_text_copy(const json_t *object, const char *key, char *out, size_t size)
{
    text_copy(jr_text(object, key), out, size);
}

static inline uint64_t jr_uint(const json_t *object, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(object, key));
}

/* For DRD's own documents, which write a large number as a string. */
static inline uint64_t jr_wide_uint(const json_t *object, const char *key)
{
    const char *digits = json_string_value(json_object_get(object, key));
    return digits ? strtoull(digits, NULL, 10) : jr_uint(object, key);
}

static inline bool jr_bool(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    return json_is_true(value);
}

#endif
