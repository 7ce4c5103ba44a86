/* A summary of the bytes that passed one end of a connection in one direction, in bounded memory.
 *
 * The bytes are divided into at most TRAFFIC_SEGMENTS segments, whose size is a power of two. Each has a digest and a
 * time. Segments depend on offsets alone, so sender and receiver can be compared however their calls cut the bytes. */
#ifndef DRD_MERGE_TRAFFIC_H
#define DRD_MERGE_TRAFFIC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TRAFFIC_SEGMENTS 64
#define TRAFFIC_HEAD 32
#define TRAFFIC_DIFFERS (-1)

struct traffic_segment {
    uint64_t digest;
    uint64_t time; /* of its first byte, on the host's clock; 0: unknown */
    bool is_unknown;
};

/* All zeros is no traffic. */
struct traffic {
    uint64_t length;
    struct traffic_segment *segment;
    uint8_t *block; /* the bytes that are in no digest yet */
    uint8_t segments, doublings, head_length;
    uint8_t head[TRAFFIC_HEAD];
};

/* `data` NULL: the content is unknown. */
void traffic_add(struct traffic *t, const uint8_t *data, size_t length, uint64_t time);
/* The last `length` bytes were not sent after all. */
void traffic_take_back(struct traffic *t, size_t length);
/* Gives this time to the latest segments that have none. */
void traffic_stamp(struct traffic *t, uint64_t time);
/* No more bytes follow. The functions below need this. */
void traffic_finish(struct traffic *t);
void traffic_fini(struct traffic *t);

/* How many bytes are known to be equal, or TRAFFIC_DIFFERS. One of the two may be shorter. */
int64_t traffic_compare(const struct traffic *a, const struct traffic *b);
uint64_t traffic_digest(const struct traffic *t); /* of all bytes and their number */

struct traffic_delivery {
    uint64_t sent, received;
};
/* The times of the bytes for which both ends have one. Returns their number. */
size_t traffic_deliveries(const struct traffic *sent, const struct traffic *received,
                          struct traffic_delivery out[TRAFFIC_SEGMENTS]);

#endif
