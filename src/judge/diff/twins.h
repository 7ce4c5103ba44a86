/* The first step in which twins differ. Twins are two simulated runs with one seed.
 *
 * A harmless change may reorder, repeat or regroup steps. So steps are not paired one by one. Each step has a few
 * traits, such as "n1, in this state, gets this message", and it differs if the other twin never has one of them.
 *
 * One more system call can decide a race, and all later steps with it. So a difference counts only with evidence
 * against timing: the twins kept the same time until then, or one node reacts differently to the same input. */
#ifndef DRD_DIFF_TWINS_H
#define DRD_DIFF_TWINS_H

#include "diff/sight.h"
#include "steps/step_words.h"

#define TWINS_STEPS_MAX 500000 /* of each run, because their traits stay in memory */

#define TWINS_SEQUELS_MAX 2

struct twin {
    struct store *store;
    struct step_names names;
};

/* What only one twin has, from the weakest difference to the strongest. */
enum twins_grade {
    TWINS_EQUAL,
    TWINS_ORDER, /* a message in this state of the node */
    TWINS_NEWS,  /* a message that it sends; or this next state, after the same message in the same state */
    TWINS_FIRM,  /* this answer to the same request in the same state; or an event that matters to the lanes */
    TWINS_GRADES
};

struct twins {
    enum twins_grade grade;
    int side;                 /* that has the step */
    struct raft_step step[2]; /* The other side has what its node did instead, or next. at.process is 0: nothing. */
    struct step_state state;  /* of that node after its last step */
    uint64_t other_time;      /* the moment of the step, on the other side's clock */
    uint64_t reordered;       /* how many ns earlier the order of steps first differed */
    bool is_reordered;
    bool may_be_timing;  /* The step is the first that differs, and no step has evidence against timing. */
    bool has_clock;      /* The nodes wait between some steps. Otherwise time only counts system calls. */
    bool is_after_other; /* The other twin has taken its last step. */
    bool is_last[2];     /* The run has no later step. */
    enum sight_overlap compared;
    /* What the node changes right after each step, without an input. The same handler may have done it. */
    struct raft_step sequel[2][TWINS_SEQUELS_MAX];
    size_t sequels[2];
    bool has_same_input;             /* in the same state */
    bool is_paired;                  /* The other step takes its place, and is not just the next. */
    const struct diff_item *item[2]; /* the first event of each step that differs in the lanes; may be NULL */
    uint64_t steps[2];
    int64_t delay; /* ns: the most by which B takes a step later than A, or earlier if negative */
};

struct twins_setting {
    bool is_narrowed;   /* The user left out nodes, kinds or fields. */
    bool has_same_plan; /* Otherwise timing is the change itself. */
};

/* `d` pairs the nodes, and its options apply. False: a run is damaged. */
bool twins_compare(struct twins *t, const struct twin run[2], const struct diff *d, struct twins_setting setting,
                   struct drd_error *e);

#endif
