/* Which parts of Raft a run has exercised. A search reports those that no run reached, since its workload lacks them.
 */
#ifndef DRD_EXPLORE_REACH_H
#define DRD_EXPLORE_REACH_H

#include <stddef.h>
#include <stdint.h>

/* Journals hold these numbers. */
enum reach_goal {
    REACH_UNKNOWN = 1,  /* The run is from an older journal, so nothing can be called missing. */
    REACH_ENTRIES = 2,  /* Entries were seen. Without them, neither conflicts nor members are. */
    REACH_MESSAGES = 4, /* the same for messages */
    REACH_NEW_LEADER = 8,
    REACH_SNAPSHOT = 16,
    REACH_CONFLICT = 32,
    REACH_MEMBERSHIP = 64,
    REACH_TRANSFER = 128,
    REACH_ALL_MESSAGES = 256, /* Snapshots and transfers would have been seen. */
};

#define REACH_GROUPS 16
#define REACH_ROWS 5

struct reach {
    unsigned goals;
    struct reach_group {
        uint64_t index, term;   /* of the latest entry */
        uint64_t first_command; /* its index */
        uint64_t members;       /* digest of the latest configuration */
        uint64_t leader_term;
    } group[REACH_GROUPS];
};

struct reach_row {
    unsigned goal, needs;
    const char *id, *words;
};

struct raft_fact;
void reach_see(struct reach *r, const struct raft_fact *fact);
/* Lists what these goals lack although it would have been seen. Returns how many. */
size_t reach_missing(unsigned goals, const struct reach_row *out[REACH_ROWS]);

#endif
