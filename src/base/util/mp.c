#include "util/mp.h"

#include <string.h>

#include "util/bytes.h"

/* One value: its bytes without what it holds, and how many values it holds. (msgpack specification, "Formats") */
struct mp_head {
    uint64_t length, holds;
};

/* Strings, bytes and extensions: the length stands in `size` bytes behind the first. */
static bool head_of_bytes(const uint8_t *p, size_t left, unsigned size, unsigned more, struct mp_head *head)
{
    if (left < 1 + size)
        return false;
    head->length = 1 + size + more + be_number(p + 1, size);
    return true;
}

static bool head_of_container(const uint8_t *p, size_t left, unsigned size, unsigned each, struct mp_head *head)
{
    if (left < 1 + size)
        return false;
    head->length = 1 + size;
    head->holds = each * be_number(p + 1, size);
    return true;
}

/* False: more bytes are needed to say so. A length of 0: there is no such value. */
static bool head_read(const uint8_t *p, size_t left, struct mp_head *head)
{
    static const uint8_t numbers[] = {4, 8, 1, 2, 4, 8, 1, 2, 4, 8}; /* ca..cf, d0..d3: bytes behind the first */
    uint8_t byte = *p;
    *head = (struct mp_head){.length = 1};
    if (byte <= 0x7f || byte >= 0xe0 || byte == 0xc0 || byte == 0xc2 || byte == 0xc3)
        return true;
    if (byte <= 0x8f)
        return head->holds = 2 * (byte & 15u), true;
    if (byte <= 0x9f)
        return head->holds = byte & 15u, true;
    if (byte <= 0xbf)
        return head->length += byte & 31u, true;
    if (byte >= 0xc4 && byte <= 0xc6)
        return head_of_bytes(p, left, 1u << (byte - 0xc4), 0, head);
    if (byte >= 0xc7 && byte <= 0xc9)
        return head_of_bytes(p, left, 1u << (byte - 0xc7), 1, head);
    if (byte >= 0xca && byte <= 0xd3)
        return head->length += numbers[byte - 0xca], true;
    if (byte >= 0xd4 && byte <= 0xd8)
        return head->length += 1 + (1u << (byte - 0xd4)), true;
    if (byte >= 0xd9 && byte <= 0xdb)
        return head_of_bytes(p, left, 1u << (byte - 0xd9), 0, head);
    if (byte >= 0xdc)
        return head_of_container(p, left, byte & 1 ? 4 : 2, byte >= 0xde ? 2 : 1, head);
    head->length = 0;
    return true;
}

/* The values are counted, not their depth: what is missing is known at each place without a stack. */
enum mp_answer mp_scan(struct mp_scan *scan, const uint8_t *bytes, size_t length)
{
    while (scan->missing) {
        struct mp_head head;
        if (scan->at >= length || !head_read(bytes + scan->at, length - scan->at, &head))
            return MP_MORE;
        bool foreign = !head.length || head.holds > MP_VALUES_MAX || scan->seen > MP_VALUES_MAX - head.holds;
        if (foreign || head.length > UINT32_MAX)
            return MP_FOREIGN;
        if (head.length > length - scan->at)
            return MP_MORE;
        scan->at += (size_t)head.length;
        scan->missing += (uint32_t)head.holds - 1;
        scan->seen += (uint32_t)head.holds;
    }
    return MP_WHOLE;
}

const msgpack_object *mp_read(msgpack_zone *zone, const uint8_t *bytes, size_t length, size_t *used)
{
    struct mp_scan scan = {.missing = 1}; /* so that msgpack-c makes room only for what is there */
    msgpack_object *object = msgpack_zone_malloc(zone, sizeof *object);
    size_t at = 0;
    if (!object || mp_scan(&scan, bytes, length) != MP_WHOLE)
        return NULL;
    msgpack_unpack_return answer = msgpack_unpack((const char *)bytes, scan.at, &at, zone, object);
    if (answer != MSGPACK_UNPACK_SUCCESS && answer != MSGPACK_UNPACK_EXTRA_BYTES)
        return NULL;
    *used += scan.at;
    return object;
}

bool mp_bytes(const msgpack_object *value, const uint8_t **bytes, size_t *length)
{
    bool string = value && value->type == MSGPACK_OBJECT_STR, binary = value && value->type == MSGPACK_OBJECT_BIN;
    *bytes = (const uint8_t *)(string ? value->via.str.ptr : binary ? value->via.bin.ptr : "");
    *length = string ? value->via.str.size : binary ? value->via.bin.size : 0;
    if (!*bytes) /* msgpack-c gives an empty string no address. */
        *bytes = (const uint8_t *)"";
    return string || binary;
}

const msgpack_object *mp_get(const msgpack_object *map, const char *key)
{
    size_t wanted = strlen(key), length;
    const uint8_t *bytes;
    if (!map || map->type != MSGPACK_OBJECT_MAP)
        return NULL;
    for (uint32_t i = 0; i < map->via.map.size; i++) {
        const msgpack_object_kv *pair = &map->via.map.ptr[i];
        if (mp_bytes(&pair->key, &bytes, &length) && length == wanted && !memcmp(bytes, key, length))
            return &pair->val;
    }
    return NULL;
}

uint64_t mp_number(const msgpack_object *map, const char *key)
{
    const msgpack_object *value = mp_get(map, key);
    return value && value->type == MSGPACK_OBJECT_POSITIVE_INTEGER ? value->via.u64 : 0;
}

bool mp_true(const msgpack_object *map, const char *key)
{
    const msgpack_object *value = mp_get(map, key);
    return value && value->type == MSGPACK_OBJECT_BOOLEAN && value->via.boolean;
}
