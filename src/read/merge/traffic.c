#include "merge/traffic.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

#include "util/alloc.h"

/* A segment's digest is the sum of those of its blocks, so two segments can be joined without their bytes. */
#define BLOCK_BITS 6
#define BLOCK (1u << BLOCK_BITS)

static unsigned segment_bits(const struct traffic *t)
{
    return BLOCK_BITS + t->doublings;
}

/* The segment with this index, if segments had 2^bits bytes. That is not less than they have. */
static struct traffic_segment segment_joined(const struct traffic *t, size_t index, unsigned bits)
{
    const unsigned more = bits - segment_bits(t);
    const uint64_t first = (uint64_t)index << more;
    const uint64_t end = MIN(first + (UINT64_C(1) << more), t->segments);
    struct traffic_segment joined = {.time = first < end ? t->segment[first].time : 0};
    for (uint64_t i = first; i < end; i++) {
        joined.digest += t->segment[i].digest;
        joined.is_unknown |= t->segment[i].is_unknown;
    }
    return joined;
}

static void segments_double(struct traffic *t)
{
    for (size_t i = 0; i < TRAFFIC_SEGMENTS / 2; i++)
        t->segment[i] = segment_joined(t, i, segment_bits(t) + 1);
    t->segments = TRAFFIC_SEGMENTS / 2;
    t->doublings++;
}

static struct traffic_segment *segment_of_next_byte(struct traffic *t, uint64_t time)
{
    if (t->length >> segment_bits(t) == TRAFFIC_SEGMENTS)
        segments_double(t);
    const size_t index = t->length >> segment_bits(t);
    if (index == t->segments)
        *ARRAY_ADD(t->segment, t->segments) = (struct traffic_segment){.time = time};
    return &t->segment[index];
}

/* Takes bytes up to the end of the current block. Returns their number. */
static size_t block_add(struct traffic *t, struct traffic_segment *segment, const uint8_t *data, size_t length)
{
    const size_t used = t->length % BLOCK;
    const size_t taken = MIN(length, BLOCK - used);
    if (!t->block)
        t->block = xcalloc(1, BLOCK);
    memcpy(t->block + used, data, taken);
    if (used + taken == BLOCK)
        segment->digest += XXH3_64bits_withSeed(t->block, BLOCK, t->length >> BLOCK_BITS);
    return taken;
}

void traffic_add(struct traffic *t, const uint8_t *data, size_t length, uint64_t time)
{
    if (data && t->head_length == t->length) {
        const size_t taken = MIN(length, TRAFFIC_HEAD - t->head_length);
        memcpy(t->head + t->head_length, data, taken);
        t->head_length += (uint8_t)taken;
    }

    for (size_t done = 0, taken; done < length; done += taken) {
        struct traffic_segment *segment = segment_of_next_byte(t, time);
        const uint64_t size = UINT64_C(1) << segment_bits(t);
        segment->is_unknown |= !data;
        taken = data ? block_add(t, segment, data + done, length - done) : MIN(length - done, size - t->length % size);
        t->length += taken;
    }
}

void traffic_take_back(struct traffic *t, size_t length)
{
    t->length -= MIN(length, t->length);
    t->head_length = (uint8_t)MIN(t->head_length, t->length);
    for (size_t i = t->length >> segment_bits(t); i < t->segments; i++)
        t->segment[i].is_unknown = true;
}

void traffic_stamp(struct traffic *t, uint64_t time)
{
    for (size_t i = t->segments; i-- > 0 && !t->segment[i].time;)
        t->segment[i].time = time;
}

void traffic_finish(struct traffic *t)
{
    const size_t rest = t->length % BLOCK;
    if (rest && t->block)
        t->segment[t->length >> segment_bits(t)].digest +=
            XXH3_64bits_withSeed(t->block, rest, t->length >> BLOCK_BITS);
    free(t->block);
    t->block = NULL;
}

void traffic_fini(struct traffic *t)
{
    free(t->segment);
    free(t->block);
    *t = (struct traffic){0};
}

static unsigned common_bits(const struct traffic *a, const struct traffic *b)
{
    return segment_bits(a->doublings > b->doublings ? a : b);
}

int64_t traffic_compare(const struct traffic *a, const struct traffic *b)
{
    const uint64_t head = MIN(a->head_length, b->head_length);
    if (memcmp(a->head, b->head, head) != 0)
        return TRAFFIC_DIFFERS;

    const unsigned bits = common_bits(a, b);
    const uint64_t size = UINT64_C(1) << bits;
    const uint64_t common = a->length == b->length ? a->length : MIN(a->length, b->length) / size * size;
    uint64_t equal = 0;
    for (size_t i = 0; i < TRAFFIC_SEGMENTS && i * size < common; i++) {
        const struct traffic_segment x = segment_joined(a, i, bits);
        const struct traffic_segment y = segment_joined(b, i, bits);
        if (x.is_unknown || y.is_unknown)
            continue;
        if (x.digest != y.digest)
            return TRAFFIC_DIFFERS;
        equal += MIN(size, common - i * size);
    }
    return (int64_t)(equal > head ? equal : head);
}

uint64_t traffic_digest(const struct traffic *t)
{
    uint64_t sum = t->length;
    for (size_t i = 0; i < t->segments; i++)
        sum += t->segment[i].digest;
    return sum;
}

size_t traffic_deliveries(const struct traffic *sent, const struct traffic *received,
                          struct traffic_delivery out[TRAFFIC_SEGMENTS])
{
    const unsigned bits = common_bits(sent, received);
    const uint64_t common = MIN(sent->length, received->length);
    size_t count = 0;
    for (uint64_t i = 0; i < TRAFFIC_SEGMENTS && i << bits < common; i++) {
        out[count].sent = segment_joined(sent, i, bits).time;
        out[count].received = segment_joined(received, i, bits).time;
        count += out[count].sent && out[count].received;
    }
    return count;
}
