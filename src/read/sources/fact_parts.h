/* Numbers the facts of one event, so that each has a name: "n3@412.17". A whole test may run between two events, and
 * one read may bring several messages. */
#ifndef DRD_SOURCES_FACT_PARTS_H
#define DRD_SOURCES_FACT_PARTS_H

#include "sources/probed.h"

struct fact_parts {
    uint32_t process, count;
    uint64_t sequence;
};

/* Sets the part of the next fact. Facts that probes add to an adapter's are not counted, so they change no name. */
static inline void fact_part_set(struct fact_parts *parts, struct raft_fact *f)
{
    const bool is_probed = fact_is_probed(f);
    f->part = 0;
    if (!is_probed && !f->message)
        return;

    if (parts->process != f->process || parts->sequence != f->sequence)
        *parts = (struct fact_parts){.process = f->process, .sequence = f->sequence};
    if (++parts->count > 1 || is_probed)
        f->part = parts->count;
}

#endif
