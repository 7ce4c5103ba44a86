/* The two claims behind every finding: these nodes are one cluster, and they run Raft. */
#ifndef DRD_RAFT_BASIS_H
#define DRD_RAFT_BASIS_H

#include <stddef.h>

/* Why DRD takes some nodes for one cluster. */
enum raft_unity {
    UNITY_ASSUMED,   /* Nothing tells them apart. */
    UNITY_DECLARED,  /* They name their group, or each other as members. */
    UNITY_MESSAGES,  /* They exchange messages. */
    UNITY_BEHAVIOUR, /* They vote for each other, or hold each other's entries. */
    UNITIES
};

/* Why DRD takes a cluster's protocol for Raft. */
enum raft_likeness {
    LIKENESS_DECLARED,    /* by a library's format, marks, state lines, or a probe file that was not guessed */
    LIKENESS_CONFIRMED,   /* Names suggested it, and the nodes behaved as only Raft's nodes do. */
    LIKENESS_UNCONFIRMED, /* Only names suggest it. */
    LIKENESS_KINDS
};

struct raft_basis {
    enum raft_unity unity;
    enum raft_likeness likeness;
};

#endif
