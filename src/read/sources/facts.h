/* Facts kept in a run: what a walk told, where the bytes that showed it are no longer there (drd pack --redact).
 *
 * Table fact_block: id, length, data: facts one after another, msgpack integers and strings in the order of facts.c, compressed with
 * zstd. They come back in the order in which they were told. */
#ifndef DRD_SOURCES_FACTS_H
#define DRD_SOURCES_FACTS_H

#include "protocol/protocol.h"

#define FACTS_VERSION "3" /* fact "redacted" of a run: the form of its blocks. Version 2 is still read. */
#define FACTS_ORDER "facts_order" /* "bytes": the blocks have the order that bytes between processes tell. Without it: of the clocks */

struct facts_writer;
/* Makes the table. Inside a transaction. */
struct facts_writer *facts_writer_create(struct store *s, struct drd_error *e);
bool facts_writer_add(struct facts_writer *w, const struct raft_fact *fact);
/* The last block. False if any of it failed. */
bool facts_writer_end(struct facts_writer *w, struct drd_error *e);
void facts_writer_destroy(struct facts_writer *w); /* accepts NULL */

/* Hand every kept fact to `fn`. False on a damaged run, or one of another version. */
bool facts_walk(struct store *s, raft_fact_fn fn, void *context, struct drd_error *e);

/* One fact in the form of these blocks, for derived records. `version` is the FACTS_VERSION that wrote it. */
struct buffer;
void facts_encode(const struct raft_fact *fact, struct buffer *out);
bool facts_begin_with(const void *data, size_t length, enum raft_fact_kind kind);
bool facts_decode(const void *data, size_t length, int version, raft_fact_fn fn, void *context);

/* walk.c: the name of an adapter, as long as the program runs; "" if there is none of that name. */
const char *protocol_name(const char *name);

#endif
