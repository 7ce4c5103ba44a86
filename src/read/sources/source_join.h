/* Finds out whether the nodes' state and the wire can be used together. Nodes are matched by their process, and entries
 * by index and term. That takes a pass over the run, so the run stores the result. */
#ifndef DRD_SOURCES_SOURCE_JOIN_H
#define DRD_SOURCES_SOURCE_JOIN_H

#include "protocol/protocol.h"

#define JOIN_FACT "source_join" /* of the run: its join_result */
/* Of the run: an adapter has read no files, so probes have read the whole state for a join. */
#define JOIN_ASKED_FACT "source_join_asked"

/* The numbers of both enums are stored. */
enum source {
    SOURCE_WIRE, /* an adapter or the generic reader: messages and files */
    SOURCE_MARKS,
    SOURCE_PROBE,
    SOURCE_LINES,
    SOURCE_RECORDER, /* starts and faults */
    SOURCE_COUNT
};

enum join_mode {
    JOIN_UNTRIED,
    JOIN_APART, /* The nodes do not match, or there is no wire. */
    JOIN_SHOWN, /* The nodes match, but the entries do not. No rule checks the messages. */
    JOIN_LATE,  /* The state lags behind the messages. Only its committed entries are used. */
    JOIN_FULL,
};

struct join_result {
    enum join_mode mode;
    enum source state; /* the source of the nodes' state; SOURCE_WIRE: there is none */
};

/* The data of a DERIVED_JOIN record, for each process that has such state. Its `position` is the number of its cluster,
 * because clusters may use the same ids. Its `channel` is 1 if the state has the log. */
struct join_row {
    char state_id[RAFT_NODE_NAME], wire_id[RAFT_NODE_NAME];
    char wire_protocol[16];
};

enum source source_of(const struct raft_fact *f);

static inline bool fact_is_raft_message(const struct raft_fact *f)
{
    return f->message && f->message->type != RAFT_NONE && f->message->type < RAFT_OTHER;
}

/* `digest` identifies the sources. The result for other sources counts as untried. */
void join_derive(struct store *s, uint64_t digest);
struct join_result join_result_load(struct store *s, uint64_t digest);

#endif
