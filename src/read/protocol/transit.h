/* Messages on their way, by their ids. Many are never received (whose receiver is not recorded, who was killed): of those the
 * longest ago are forgotten, so that a run of any length takes the same memory and the last messages are always known. */
#ifndef DRD_PROTOCOL_TRANSIT_H
#define DRD_PROTOCOL_TRANSIT_H

#include "util/map.h"

#define TRANSIT_LEAST 65536 /* the last so many are known: more than a network holds */

struct transit {
    struct map young, old; /* message id to a value from malloc */
};

void transit_put(struct transit *t, uint64_t id, void *value); /* takes the value */
void *transit_take(struct transit *t, uint64_t id);            /* the value, the caller's now; NULL: not known */
void transit_fini(struct transit *t);

#endif
