/* Counts what a run shows of Raft. A verdict of "none" is only as good as this evidence. */
#ifndef DRD_CHECKS_EVIDENCE_H
#define DRD_CHECKS_EVIDENCE_H

#include "protocol/transit.h"
#include "raft/read.h"
#include "raft/sight.h"

enum sight_source { FROM_MESSAGES, FROM_FILES, FROM_MARKS, FROM_PROBES, FROM_LINES, SIGHT_SOURCES };
extern const char *const sight_source_ids[SIGHT_SOURCES];

struct node_fact {
    uint32_t process; /* 0: there is no such fact */
    uint64_t sequence, time;
};

/* What DRD saw of one node. All sets are bits of enum raft_sight. */
struct node_sight {
    unsigned all;
    unsigned from[SIGHT_SOURCES]; /* by the source that showed each kind of fact first */
    struct node_fact first, last; /* The last one showed something of Raft, if any did. */
};

struct evidence {
    uint64_t messages;  /* of the types in the Raft paper, each once. raft_model.messages counts both ends. */
    uint64_t entries;   /* times a node showed an entry of its log */
    uint64_t applies;   /* times a node showed that it applied an index */
    uint64_t states;    /* those with a digest of the state machine */
    uint64_t responses; /* to clients */
    uint64_t writes;    /* of terms, votes and entries to files */

    struct node_sight *node; /* owned; indexed like the model's nodes, of which the last ones may be missing */
    size_t nodes;
};

/* It begins as {0}. */
struct evidence_counter {
    struct evidence evidence;
    struct transit flying; /* the messages that were counted when they were sent */
    char unchecked[280];   /* why marks were left out (DRD_MARK_UNCHECKED); may be "" */
    bool is_all_unchecked; /* The marks that were written are incomplete, too. */
};

struct raft_observer evidence_observer(struct evidence_counter *counter);
/* Also frees the evidence, unless verdict_evidence has taken it. */
void evidence_finish(struct evidence_counter *counter);

#endif
