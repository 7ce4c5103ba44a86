/* Openings: moments of a run at which a fault can be aimed, with the nodes in their roles.
 *
 * An opening divides the nodes into three sides. LEAD and PIVOT together are a bare majority, and so are PIVOT and
 * REST. All that Raft promises across a change of leader then depends on the pivot. */
#ifndef DRD_EXPLORE_OPENING_H
#define DRD_EXPLORE_OPENING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OPENINGS_MOST 32  /* of one run */
#define OPENING_NAMES 128 /* bytes for the names of one side */

enum opening_side {
    SIDE_LEAD,  /* the leader or candidate, the learners, and enough voters to be one short of a majority */
    SIDE_PIVOT, /* one voter */
    SIDE_REST,
    SIDES
};

/* What is true at an opening. Exactly one of OPENING_KINDS is set. Journals hold these numbers. */
enum opening_trait {
    OPENING_ENTRY = 1,           /* the pivot is the first to receive a new entry */
    OPENING_VOTE = 2,            /* the pivot receives the first RequestVote that is granted in a term */
    OPENING_REPAIR = 4,          /* the pivot replaces conflicting entries, or receives a snapshot */
    OPENING_CALM = 8,            /* the run has had no fault */
    OPENING_REST_CONFLICTS = 16, /* a log of the rest conflicts with the leader's */
    OPENING_REST_LONGER = 32,    /* that log is longer than the pivot's */
    OPENING_OLD_ENTRY = 64,      /* the entry is of an earlier term, and the rest has an entry of a later term */
    OPENING_REST_RIVALS = 128,   /* a follower in the rest could win the pivot's vote in the same term */
    OPENING_LONG_TAIL = 256,     /* the rest, or a pivot that is repaired, has many entries that the other side lacks */
    OPENING_LEAD_ERRS = 512,     /* the leader breaks a rule of Raft */
    OPENING_PIVOT_ERRS = 1024,   /* the pivot breaks a rule of Raft */
};

#define OPENING_KINDS (OPENING_ENTRY | OPENING_VOTE | OPENING_REPAIR | OPENING_LEAD_ERRS | OPENING_PIVOT_ERRS)

struct opening {
    uint64_t time; /* ns since the run began */
    unsigned traits;
    char side[SIDES][OPENING_NAMES]; /* node names, with blanks between */
};

struct openings {
    struct opening opening[OPENINGS_MOST];
    size_t count;
    uint64_t election_timeout; /* ns from a leader's last message to the next election; 0: not seen */
};

struct raft_fact;
struct store_process;
struct opening_finder;

/* Fills `out` with the first few openings of each kind after the time `after`. */
struct opening_finder *opening_finder_create(struct openings *out, uint64_t after);
void opening_finder_destroy(struct opening_finder *f);
void opening_finder_begin(struct opening_finder *f, const struct store_process *process, size_t count);
void opening_finder_see(struct opening_finder *f, const struct raft_fact *fact);
/* After the last fact: the node that led at this time since the run began, or was about to win. NULL: none. */
const char *opening_finder_leader(const struct opening_finder *f, uint64_t time);
/* After the last fact: when another node first replaced a leader after this time. 0: never. */
uint64_t opening_finder_leader_change(const struct opening_finder *f, uint64_t after);
/* After the last fact: the process broke a rule at the fact with this index. */
void opening_finder_see_break(struct opening_finder *f, uint32_t process, uint64_t order);

#endif
