/* The generic adapter's messages in datagrams and pipes (struct flow_parcel).
 *
 * No offset joins the two ends of such a message: it may be lost or duplicated, a FIFO has many writers, and a router
 * may rewrite it. So each end is decoded by itself, and generic_routes.c joins the ends by their content. */
#ifndef DRD_GENERIC_GENERIC_PARCELS_H
#define DRD_GENERIC_GENERIC_PARCELS_H

#include "flow/flow.h"
#include "util/map.h"

struct generic;
struct source_hint;

struct generic_parcels {
    struct map spouts;
    size_t held[2]; /* bytes of datagrams, and of pipes */
};

/* False: later parcels of that open file and way cannot add to the hint. */
bool generic_hint_parcel(struct source_hint *h, const struct flow_parcel *parcel);

void generic_parcel_keep(struct generic *g, struct generic_parcels *all, const struct flow_parcel *parcel,
                         uint64_t order);
/* Adds a message with one passage for each end, after the messages of connections. Frees the parcels. */
void generic_parcels_decode(struct generic *g, struct generic_parcels *all);

#endif
