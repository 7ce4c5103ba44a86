/* Counts what a run shows of Raft. A verdict of "none" is only as good as this evidence. */
#ifndef DRD_VERDICT_EVIDENCE_H
#define DRD_VERDICT_EVIDENCE_H

#include "protocol/transit.h"
#include "raft/read.h"

struct evidence {
    uint64_t messages;  /* of the types in the Raft paper, each once. raft_model.messages counts both ends. */
    uint64_t entries;   /* times a node showed an entry of its log */
    uint64_t applies;   /* times a node showed that it applied an index */
    uint64_t states;    /* those with a digest of the state machine */
    uint64_t responses; /* to clients */
    uint64_t writes;    /* of terms, votes and entries to files */

    char unchecked[280];   /* why marks were left out (DRD_MARK_UNCHECKED); may be "" */
    bool is_all_unchecked; /* The marks that were written are incomplete, too. */
};

/* The parts of Raft that a run shows. The rules about a missing part are not checked. */
enum raft_part {
    PART_NODES = 1 << 0,
    PART_LEADERS = 1 << 1,
    PART_VOTES = 1 << 2,
    PART_LOGS = 1 << 3,
    PART_COMMITS = 1 << 4,
    PARTS_ALL = (1 << 5) - 1,
};

/* Plain data, which workers pass on. */
struct raft_seen {
    unsigned parts;    /* enum raft_part */
    uint64_t causes;   /* a bit for the class of each broken rule that a run was reported for */
    uint64_t others;   /* the same for the other rules that were broken in such a run */
    char guessed[96];  /* the type whose fields were guessed, "raft.Raft"; "": there was no guess */
    char problem[280]; /* why a Raft that the program seems to have was not read, or not to its end; may be "" */
};

void raft_seen_add(struct raft_seen *all, const struct raft_seen *more);
/* "leaders, votes and logs". `last` is the word before the last part. */
const char *raft_parts_words(unsigned parts, const char *last, char *out, size_t size);

/* It begins as {0}. */
struct evidence_counter {
    struct evidence evidence;
    struct transit flying; /* the messages that were counted when they were sent */
};

struct raft_observer evidence_observer(struct evidence_counter *counter);
void evidence_finish(struct evidence_counter *counter);

#endif
