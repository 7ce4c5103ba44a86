#include "store/datagrams.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "store/writes.h"
#include "util/alloc.h"
#include "util/map.h"

#define BUCKETS 512
#define BUCKET_SLOTS 16 /* One content goes to each node of a cluster. The slot that was added first is dropped. */

struct datagram {
    uint64_t content, inbox;
    uint64_t under_way; /* copies */
};

/* A receiver with a small buffer gets only the start. */
static uint64_t content_of(struct trace_bytes data)
{
    return map_key(data.data, MIN(data.length, WRITE_HEAD));
}

static struct datagram *bucket_of(const struct datagrams *all, uint64_t content)
{
    return all->slot + content % BUCKETS * BUCKET_SLOTS;
}

void datagrams_send(struct datagrams *all, uint64_t inbox, struct trace_bytes data)
{
    if (!all->slot)
        all->slot = xcalloc(BUCKETS, BUCKET_SLOTS * sizeof *all->slot);
    const uint64_t content = content_of(data);
    struct datagram *bucket = bucket_of(all, content);
    for (size_t i = 0; i < BUCKET_SLOTS; i++) {
        if (bucket[i].content == content && bucket[i].inbox == inbox) {
            bucket[i].under_way++;
            return;
        }
    }
    memmove(bucket + 1, bucket, (BUCKET_SLOTS - 1) * sizeof *bucket);
    *bucket = (struct datagram){content, inbox, 1};
}

/* Prefers a datagram that is under way. */
static struct datagram *datagram_find(const struct datagrams *all, uint64_t inbox, struct trace_bytes data)
{
    const uint64_t content = content_of(data);
    struct datagram *found = NULL;
    for (size_t i = 0; all->slot && i < BUCKET_SLOTS && !(found && found->under_way); i++) {
        struct datagram *d = bucket_of(all, content) + i;
        const bool may_arrive = d->inbox == inbox || !d->inbox || !inbox;
        if (d->content == content && may_arrive)
            found = d;
    }
    return found;
}

void datagrams_receive(struct datagrams *all, uint64_t inbox, struct trace_bytes data)
{
    struct datagram *d = datagram_find(all, inbox, data);
    if (d && d->under_way)
        d->under_way--;
}

enum datagram_state datagrams_state(const struct datagrams *all, uint64_t inbox, struct trace_bytes data)
{
    const struct datagram *d = datagram_find(all, inbox, data);
    if (!d)
        return DATAGRAM_UNSENT;
    return d->under_way ? DATAGRAM_UNDER_WAY : DATAGRAM_RECEIVED;
}

void datagrams_fini(struct datagrams *all)
{
    free(all->slot);
}
