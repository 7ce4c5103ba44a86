/* Makes one picture of each node from its state and the wire, as the stored join allows. The node keeps the id that it
 * has on the wire. */
#ifndef DRD_SOURCES_SOURCE_BLEND_H
#define DRD_SOURCES_SOURCE_BLEND_H

#include "sources/sample_log.h"
#include "sources/source_join.h"

struct blend;
struct blend *blend_open(struct store *s, struct join_result join, struct fact_sink to);
void blend_close(struct blend *b); /* accepts NULL */
void blend_see(struct blend *b, const struct raft_fact *fact);

#endif
