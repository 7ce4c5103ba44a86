/* Tactics: short sequences of faults that start at an opening and name sides, not nodes. Each tests a duty that Raft
 * gives a node, such as keeping what it acknowledged. A correct cluster survives all of them. */
#ifndef DRD_EXPLORE_TACTIC_H
#define DRD_EXPLORE_TACTIC_H

#include "explore/census.h"
#include "explore/opening.h"
#include "simulate/chance.h"
#include "simulate/model.h"

#define TACTICS 32
#define TACTIC_MOVES 16
#define TACTIC_LONG 400 /* a wait that is shortened if the model has no time for it */
#define TACTIC_EARLY_NS                                                                                                \
    2000000               /* An event has the time that its process last knew, which may be this much too early. */
#define SIDE_ALLIES SIDES /* in a move that strikes nodes: SIDE_LEAD without the leader */

enum move_kind {
    MOVE_REPAIR, /* ends the tactic and all faults */
    MOVE_LINK,   /* only `side` and `other` reach each other */
    MOVE_LINK_ALL,
    MOVE_DELIVER, /* waits until the message of the opening has arrived */
    MOVE_CUT,
    MOVE_HOLD,  /* messages from `side` to `other` wait until the two are linked again */
    MOVE_RESET, /* the connections between `side` and `other`, several times */
    MOVE_CRASH,
    MOVE_RESTART,
    MOVE_PAUSE,
    MOVE_RESUME,
    MOVE_SLOW_DISK,
    MOVE_FAIL_DISK,
    MOVE_MEND_DISK,
};

struct move {
    unsigned wait; /* before the move, in sixteenths of the election timeout */
    enum move_kind kind;
    enum opening_side side, other;
    unsigned sync; /* how long a slow disk syncs, in the unit of `wait` */
};

struct tactic {
    const char *name;
    unsigned traits; /* that its opening must have */
    struct move move[TACTIC_MOVES];
};

/* The most productive come first. */
extern const struct tactic tactics[TACTICS];

/* Whether the model has all the tactic's faults, and still injects faults when the last of them is due. */
bool tactic_fits(const struct tactic *t, const struct opening *o, const struct model *model, uint64_t timeout);

/* Whether the power fails after the message of the opening was delivered. */
bool tactic_loses_answer(const struct tactic *t);

/* Whether a disk is slow for TACTIC_LONG, so that the leader's work piles up. */
bool tactic_piles_up(const struct tactic *t);

/* Returns the plan of a run with the model's network and no faults. */
char *tactic_calm_plan(const struct model *model);
/* Returns a plan that follows the plan `before` up to the opening, and then plays the tactic. NULL if `before` is
 * invalid. */
char *tactic_plan(const struct tactic *t, const struct opening *o, const char *before, const struct model *model,
                  uint64_t timeout, struct chance *chance);

/* Returns a plan that follows `before` up to the time, then kills the node or cuts its power, and repairs all faults.
 * NULL if `before` is invalid, or if the model ends no node. */
char *tactic_strike_plan(const char *node, uint64_t time, bool prefers_kill, const char *before,
                         const struct model *model, struct chance *chance);

/* Whether the model has partitions, and time for an election after the call. */
bool tactic_stall_fits(const struct census_call *call, const struct model *model, uint64_t timeout);
/* Returns a plan that follows `before` up to the call. Its goroutine then sleeps while the leader is partitioned and
 * replaced, and until its node has heard of that. `is_brief`: the run ends soon after. NULL if `before` is invalid. */
char *tactic_stall_plan(const struct census_call *call, const char *before, uint64_t timeout, bool is_brief);

#endif
