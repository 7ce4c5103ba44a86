/* Numbers as they lie in bytes, in either order and at any address. */
#ifndef DRD_UTIL_BYTES_H
#define DRD_UTIL_BYTES_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

static inline uint16_t le16(const uint8_t *p)
{
    return (uint16_t)(p[0] | p[1] << 8);
}

static inline uint32_t le32(const uint8_t *p)
{
    uint32_t v;
    memcpy(&v, p, sizeof v); /* this machine's order */
    return v;
}

static inline uint64_t le64(const uint8_t *p)
{
    uint64_t v;
    memcpy(&v, p, sizeof v);
    return v;
}

static inline uint32_t be32(const uint8_t *p)
{
    return __builtin_bswap32(le32(p));
}

static inline uint64_t be64(const uint8_t *p)
{
    return __builtin_bswap64(le64(p));
}

/* Big endian, of any size up to eight bytes. */
static inline uint64_t be_number(const uint8_t *p, size_t size)
{
    uint64_t value = 0;
    for (size_t i = 0; i < size; i++)
        value = value << 8 | p[i];
    return value;
}

#endif
