#include "util/highway_hash.h"

#include "util/bytes.h"

#define LANES 4

static uint64_t halves_swap(uint64_t value)
{
    return value << 32 | value >> 32;
}

void highway_hash_init(struct highway_hash *h, const uint8_t key[HIGHWAY_PACKET])
{
    *h = (struct highway_hash){
        .mul0 = {0xdbe6d5d5fe4cce2f, 0xa4093822299f31d0, 0x13198a2e03707344, 0x243f6a8885a308d3},
        .mul1 = {0x3bd39e10cb0ef593, 0xc0acf169b5f18a8c, 0xbe5466cf34e90c6c, 0x452821e638d01377},
    };
    for (size_t i = 0; i < LANES; i++) {
        h->v0[i] = h->mul0[i] ^ le64(key + 8 * i);
        h->v1[i] = h->mul1[i] ^ halves_swap(le64(key + 8 * i));
    }
}

/* The paper's "zipper merge" shuffles the bytes of each pair of lanes. */
static void shuffled_add(uint64_t to[LANES], const uint64_t from[LANES])
{
    static const uint8_t source[16] = {3, 12, 2, 5, 14, 1, 15, 0, 11, 4, 10, 13, 9, 6, 8, 7};
    const uint8_t *bytes = (const uint8_t *)from;
    uint8_t shuffled[HIGHWAY_PACKET];
#pragma GCC unroll 32
    for (size_t i = 0; i < HIGHWAY_PACKET; i++)
        shuffled[i] = bytes[(i & 16) + source[i & 15]];
    for (size_t i = 0; i < LANES; i++)
        to[i] += le64(shuffled + 8 * i);
}

static void packet_add(struct highway_hash *h, const uint8_t *packet)
{
    for (size_t i = 0; i < LANES; i++) {
        h->v1[i] += h->mul0[i] + le64(packet + 8 * i);
        h->mul0[i] ^= (uint32_t)h->v1[i] * (h->v0[i] >> 32);
        h->v0[i] += h->mul1[i];
        h->mul1[i] ^= (uint32_t)h->v0[i] * (h->v1[i] >> 32);
    }
    shuffled_add(h->v0, h->v1);
    shuffled_add(h->v1, h->v0);
}

void highway_hash_add(struct highway_hash *h, const uint8_t *data, size_t length)
{
    while (length) {
        const size_t room = HIGHWAY_PACKET - h->rest_length;
        const size_t taken = length < room ? length : room;
        memcpy(h->rest + h->rest_length, data, taken);
        h->rest_length = (h->rest_length + taken) % HIGHWAY_PACKET;
        if (!h->rest_length)
            packet_add(h, h->rest);
        data += taken;
        length -= taken;
    }
}

static uint64_t word_rotate(uint32_t word, size_t bits)
{
    return (uint32_t)(word << bits | word >> (32 - bits));
}

static void rest_add(struct highway_hash *h)
{
    const size_t length = h->rest_length;
    for (size_t i = 0; i < LANES; i++) {
        h->v0[i] += length << 32 | length;
        h->v1[i] = word_rotate((uint32_t)(h->v1[i] >> 32), length) << 32 | word_rotate((uint32_t)h->v1[i], length);
    }

    const size_t odd = length % 4;
    const uint8_t *tail = h->rest + length - odd;
    uint8_t packet[HIGHWAY_PACKET] = {0};
    memcpy(packet, h->rest, length - odd);
    if (length >= 16) {
        memcpy(packet + 28, h->rest + length - 4, 4);
    } else if (odd) {
        packet[16] = tail[0];
        packet[17] = tail[odd / 2];
        packet[18] = tail[odd - 1];
    }
    packet_add(h, packet);
}

uint64_t highway_hash_end(struct highway_hash *h)
{
    if (h->rest_length)
        rest_add(h);
    for (int round = 0; round < 4; round++) {
        uint64_t permuted[LANES];
        for (size_t i = 0; i < LANES; i++)
            permuted[i] = halves_swap(h->v0[(i + 2) % LANES]);
        packet_add(h, (const uint8_t *)permuted);
    }
    return h->v0[0] + h->v1[0] + h->mul0[0] + h->mul1[0];
}
