/* How well DRD saw a violation or a broken rule. Each finding lists the facts that it only inferred, as its doubts, and
 * raft_grade makes the grade from that list. Every status and every screen takes the grade from there. */
#ifndef DRD_RAFT_GRADE_H
#define DRD_RAFT_GRADE_H

#include <stddef.h>

#include "raft/sight.h"

/* The best first. */
enum raft_grade {
    GRADE_SEEN,      /* DRD saw each fact of the definition at the node itself: in its memory, files or messages. */
    GRADE_POSSIBLE,  /* One of those facts is inferred. */
    GRADE_UNFOUNDED, /* The nodes may not be one cluster of a Raft. Users read "possible", and it sets no status. */
};

/* A doubt is a bit of enum raft_sight, for a kind of facts that was inferred, or one of these. */
enum raft_doubt {
    DOUBT_NODE = 1 << SIGHTS,          /* The node is not recorded, and only its peers show what it did. */
    DOUBT_GUESS = 1 << (SIGHTS + 1),   /* The meaning of a field is guessed. */
    DOUBT_TIMEOUT = 1 << (SIGHTS + 2), /* It depends on the election timeout, which DRD did not see at work. */
    DOUBT_ORDER = 1 << (SIGHTS + 3),   /* It depends on the order of two nodes' steps, which is inexact. */
    DOUBT_RAFT = 1 << (SIGHTS + 4),    /* Only names suggest that the program is a Raft. */
    DOUBT_CLUSTER = 1 << (SIGHTS + 5), /* The nodes may belong to several clusters. */
    DOUBT_NAME = 1 << (SIGHTS + 6),    /* Two running nodes had one name, so they count as two lives of one node. */
};

struct raft_break;
struct raft_finding;
struct raft_model;

enum raft_grade raft_grade(unsigned doubts);

/* These need a finished model. */
unsigned raft_finding_doubts(const struct raft_model *m, const struct raft_finding *f);
unsigned raft_break_doubts(const struct raft_model *m, const struct raft_break *b);
enum raft_grade raft_finding_grade(const struct raft_model *m, const struct raft_finding *f);
enum raft_grade raft_break_grade(const struct raft_model *m, const struct raft_break *b);

/* For raft_model_finish: looks for a name that two running nodes had. */
void raft_names_check(struct raft_model *m);
/* Removes the broken rules that are unfounded. The model's likeness must be set. */
void raft_unfounded_drop(struct raft_model *m);

#endif
