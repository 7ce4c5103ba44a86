/* The first step in which twins differ. Twins are two simulated runs with one seed.
 *
 * A harmless change may reorder, repeat or regroup steps. So steps are not paired one by one. Each step has a few
 * traits, such as "n1, in this state, gets this message", and it differs if the other twin never has one of them. */
#ifndef DRD_DIFF_TWINS_H
#define DRD_DIFF_TWINS_H

#include "diff/diff.h"
#include "steps/step_words.h"

#define TWINS_STEPS_MAX 500000 /* of each run; equal twins of that length take about 250 MB */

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
    bool has_same_input;             /* in the same state */
    bool is_paired;                  /* The other step takes its place, and is not just the next. */
    const struct diff_item *item[2]; /* the first event of each step that differs in the lanes; may be NULL */
    uint64_t steps[2];
    int64_t delay; /* ns: the most by which B takes a step later than A, or earlier if negative */
};

/* `d` pairs the nodes, and its options apply. False: a run is damaged. */
bool twins_compare(struct twins *t, const struct twin run[2], const struct diff *d, struct drd_error *e);

#endif
