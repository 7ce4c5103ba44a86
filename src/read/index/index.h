/* The rows that people query, derived from the streams: index_tables.c has the tables. */
#ifndef DRD_INDEX_INDEX_H
#define DRD_INDEX_INDEX_H

#include <sqlite3.h>

#include "index/index_tables.h"
#include "sources/walk.h"

/* Raised when the rows of an older index would be wrong or incomplete: they are made again. */
#define INDEX_VERSION "7"

struct index;
struct index *index_create(sqlite3 *db, enum index_place place, struct drd_error *e); /* drops and makes the tables */
void index_destroy(struct index *x);
/* Events in causal order, then the end. */
bool index_event(struct index *x, const struct trace_event *event, struct drd_error *e);
bool index_finish(struct index *x, struct drd_error *e);

/* --- index_link.c: messages of one connection, sends and receives put together --- */

struct index_said { /* -1: the message says nothing of it */
    enum raft_type type;
    int64_t term, log_index, entries, commit, success;
};
struct index_said index_said_of(const struct raft_message *m);

struct index_part { /* the end of a message in a direction, or of what one call received */
    uint64_t end, length, sequence, time;
    uint32_t process;
    int64_t name;
    struct index_said said;
};

struct index_queue {
    struct index_part *part;
    size_t head, count, capacity;
};

struct index_link {
    uint64_t id;
    struct { struct index_queue sent, received; uint64_t matched; } way[2]; /* by the side that sends */
    uint64_t dropped[2];     /* likewise: the bytes that a plan has dropped, by which the reader's offsets lag */
    uint64_t dropped_end[2]; /* the sender's offset after the last of them */
    uint32_t process[2];
    bool paired;
};

/* A row is ready: `received` NULL: never was; `sent` NULL: sender not recorded. Returns false on failure. */
typedef bool (*index_row_fn)(void *context, const struct index_link *link, const struct index_part *sent,
                             const struct index_part *received);
bool index_link_sent(struct index_link *l, int side, const struct index_part *part, index_row_fn fn, void *context);
bool index_link_received(struct index_link *l, int side, const struct index_part *part, index_row_fn fn, void *context);
bool index_link_finish(struct index_link *l, index_row_fn fn, void *context); /* and release */

#endif
