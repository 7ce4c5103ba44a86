/* msgpack-c for bytes that nobody vouches for: it makes room only for values that are there. */
#ifndef DRD_UTIL_MP_H
#define DRD_UTIL_MP_H

#include <msgpack.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Values that a message may consist of: a thousand entries have less than 20,000. Unpacked, each takes 48 bytes at
 * most. */
#define MP_VALUES_MAX (1u << 20)

/* How far `values` values, one behind the other, were passed. */
struct mp_scan {
    size_t at;
    uint32_t missing; /* values still to come */
    uint32_t seen;
};

enum mp_answer { MP_MORE, MP_WHOLE, MP_FOREIGN };

/* Go on behind what was passed, as far as there are bytes. */
enum mp_answer mp_scan(struct mp_scan *scan, const uint8_t *bytes, size_t length);
/* What stands there; the zone holds it. NULL: it makes no sense. `used` is raised by its length. */
const msgpack_object *mp_read(msgpack_zone *zone, const uint8_t *bytes, size_t length, size_t *used);
const msgpack_object *mp_get(const msgpack_object *map, const char *key); /* NULL: no map, or no such key */
uint64_t mp_number(const msgpack_object *map, const char *key);           /* 0: no such number */
bool mp_true(const msgpack_object *map, const char *key);
/* Strings and bytes are one to the older specification. False: it is neither. */
bool mp_bytes(const msgpack_object *value, const uint8_t **bytes, size_t *length);

#endif
