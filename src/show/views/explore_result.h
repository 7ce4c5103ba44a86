/* What drd explore prints at its end. `m` is NULL for a search without shards. */
#ifndef DRD_VIEWS_EXPLORE_RESULT_H
#define DRD_VIEWS_EXPLORE_RESULT_H

#include "views/context.h"
#include "explore/shard.h"

void explore_result_print(const struct cmd_context *c, const struct search *s, const struct merged *m);
void explore_result_json(const struct search *s, const struct merged *m, int code);

#endif
