/* `delivers`, `restores` and `restored`: what a node hands to its state machine, as apply facts. */
#ifndef DRD_PROBE_DELIVERIES_H
#define DRD_PROBE_DELIVERIES_H

#include "probe/binding.h"

static inline bool block_delivers(const struct probe_block *block)
{
    return block_find(block, WORD_delivers) || block_find(block, WORD_restores) || block_find(block, WORD_restored);
}

bool delivery_see(struct action *a, const struct statement *s);
/* The life at hand has been sampled. */
void deliveries_flush(struct action *a);
/* The task's select has returned, and has chosen this case. Takes back what its other cases offered. */
void deliveries_settle(struct action *a, size_t choice);

#endif
