/* The state of a node in C or C++, in a graph. The words of a field are the memory that its probe read, so rings and
 * containers need no models. `node` is any origin of the node, and may be NULL. */
#ifndef DRD_WHY_STATE_WORDS_H
#define DRD_WHY_STATE_WORDS_H

#include "why/anchors.h"

#define FIELD_BIT(field) (1u << (field))

/* The origin with words that is nearest to a fact of the same node; or NULL. */
const struct origin *state_origin(const struct why_graph *g, const struct fact_anchor *f);
enum anchor_field state_field(enum raft_fact_kind kind); /* as origin_field, but also for members */

/* The fields whose words an operation accesses, as FIELD_BIT. */
unsigned state_accessed(const struct why_graph *g, const struct origin *node, uint32_t op);
/* The fields that a library has read just before an operation, as for `log.size()`. */
unsigned state_read_by_library(const struct why_graph *g, const struct origin *node, uint32_t op);
uint64_t state_entry_term(const struct why_graph *g, const struct origin *append); /* its address; 0: not known */

/* These return a store, or the call of the library that stored; or 0. */
uint32_t state_last_change(const struct why_graph *g, const struct origin *node, enum anchor_field field,
                           uint32_t before);
uint32_t state_last_store(const struct why_graph *g, const struct origin *node, enum anchor_field field,
                          uint32_t before);                                    /* also of the same value */
uint32_t state_change(const struct why_graph *g, const struct fact_anchor *f); /* that a sampled fact shows */

#endif
