/* drd explore --shard and --merge: one search, divided among processes that share only files (explore/part.h). */
#ifndef DRD_EXPLORE_SHARD_H
#define DRD_EXPLORE_SHARD_H

#include "explore/part.h"

/* ---- shard.c ---- */

/* Runs the share that `options` names, unless `directory` has its part already. Afterwards the part is there. `pack`
 * makes a kept run self-contained. `s` is the search while it runs, and is closed on return. */
bool shard_run(struct search *s, const struct search_options *options, const char *directory,
               uint64_t (*pack)(const char *run), struct drd_error *e);

/* ---- shard_resume.c ---- */

/* Copies the finished runs of this shard's longest earlier attempt into the search, which must be empty, and adds the
 * builds of that attempt to `head`. Attempts of another search or build are ignored. */
bool shard_resume(struct search *s, const char *directory, json_t *head, struct drd_error *e);

/* ---- shard_merge.c ---- */

/* A search that was read from parts. */
struct merged {
    struct search search;
    struct parts parts;
    char **command;
    unsigned shards;
    unsigned *missing; /* indexes of the shards without a part */
    size_t missing_count;
};

/* Reads all parts, and copies their plans and kept runs into the store. Without `known`, the failures that the shards
 * knew stay known. */
bool merged_read_all(struct merged *m, const char *directory, const struct known *known, struct drd_error *e);
/* Reads the part of one shard, and leaves the store alone. */
bool merged_read_one(struct merged *m, const char *directory, unsigned index, const struct known *known,
                     struct drd_error *e);
void merged_fini(struct merged *m);

#endif
