/* HighwayHash with a result of 64 bits (Alakuijala, Cox and Wassenberg, 2016): the checksum in nats-server's files. */
#ifndef DRD_UTIL_HIGHWAY_HASH_H
#define DRD_UTIL_HIGHWAY_HASH_H

#include <stddef.h>
#include <stdint.h>

#define HIGHWAY_PACKET 32 /* also the size of a key */

struct highway_hash {
    uint64_t v0[4], v1[4], mul0[4], mul1[4];
    uint8_t rest[HIGHWAY_PACKET]; /* the bytes after the last whole packet */
    size_t rest_length;
};

void highway_hash_init(struct highway_hash *h, const uint8_t key[HIGHWAY_PACKET]);
void highway_hash_add(struct highway_hash *h, const uint8_t *data, size_t length);
uint64_t highway_hash_end(struct highway_hash *h);

#endif
