/* Aimed runs: faults that are chosen by the roles and logs of the nodes.
 *
 * The simulator does not read Raft messages, but it is deterministic. So a run without faults shows openings, and
 * another run repeats it up to one of them and plays a tactic there. That run shows further openings. Aimed runs have
 * only the faults of their plan. */
#ifndef DRD_EXPLORE_AIM_H
#define DRD_EXPLORE_AIM_H

#include "explore/stall_targets.h"
#include "explore/tactic.h"

#define AIM_CALM "calm"   /* in place of a tactic's name: the run without faults */
#define AIM_STALL "stall" /* the same: a goroutine sleeps across an election */
#define AIM_TIMEOUTS 15
#define AIM_ROUND 12 /* runs of a workload: one calm run, two tactics, and new seeds */

/* An opening, and the run that showed it. */
struct aim_target {
    struct opening opening;
    uint64_t seed;
    char *plan;
    uint64_t ready; /* The model's period counts from this time. */
    bool is_spent;  /* A tactic that depends on the workload's schedule was played with this seed. */
};

struct aim {
    struct aim_target *target; /* the oldest first */
    size_t targets;
    uint64_t started[TACTICS], ended[TACTICS];
    uint64_t next_calm;             /* the search makes another calm run when it has started this many runs */
    uint64_t timeout[AIM_TIMEOUTS]; /* the latest election timeouts that runs showed */
    size_t timeouts;
    bool has_transfers; /* The workload transfers leadership. */
    bool may_stall;
    struct stall_targets stalls;
    uint64_t next_census; /* as `next_calm` */
};

struct aim_run {
    const char *tactic;
    uint64_t seed;
    char *plan;         /* the caller frees it */
    uint64_t after;     /* its own openings come after this time */
    uint64_t harm_rule; /* at which it is aimed (harm.h); 0: none */
};

/* Decides whether run `number` of the search, counted from 1, is an aimed run, and which. */
bool aim_next(struct aim *a, const struct model *model, uint64_t number, struct chance *chance, struct aim_run *run);
/* The same for a workload, which draws its actions from the seed: few runs are aimed, and each round has a new seed. */
bool aim_next_of_workload(struct aim *a, const struct model *model, uint64_t number, struct chance *chance,
                          struct aim_run *run);
/* Takes in a run that has ended. `tactic` is "" if it was not aimed. `plan` repeats it without a model; NULL: none
 * does. `ready` is when its workload said so, or 0. */
void aim_learn(struct aim *a, const struct model *model, const char *tactic, uint64_t seed, const char *plan,
               uint64_t ready, const struct opening *opening, size_t openings);
/* Returns the length in ns of the census that run `number` gets, or 0. `tactic` is NULL if the run is not aimed. */
uint64_t aim_start_census(struct aim *a, const struct model *model, uint64_t number, const char *tactic);
void aim_learn_census(struct aim *a, const struct call_census *census, uint64_t seed, const char *plan);
void aim_forget_targets(struct aim *a);
/* Notes that run `number` of this search was a calm run. */
void aim_note_calm(struct aim *a, uint64_t number);
void aim_learn_timeout(struct aim *a, uint64_t timeout);
void aim_fini(struct aim *a);

#endif
