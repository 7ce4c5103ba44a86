/* Makes one picture of each node from its state and the wire, as the stored join allows. The node keeps the id that it
 * has on the wire. */
#ifndef DRD_PROTOCOL_SOURCE_BLEND_H
#define DRD_PROTOCOL_SOURCE_BLEND_H

#include "protocol/sample_log.h"
#include "protocol/source_join.h"

struct blend;
struct blend *blend_open(struct store *s, struct join_result join, struct fact_sink to);
void blend_close(struct blend *b); /* accepts NULL */
void blend_see(struct blend *b, const struct raft_fact *fact);

#endif
