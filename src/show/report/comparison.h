/* All that DRD knows about two runs. `drd diff` and the report of two runs only draw it. */
#ifndef DRD_REPORT_COMPARISON_H
#define DRD_REPORT_COMPARISON_H

#include "answer/run_end.h"
#include "diff/setup.h"
#include "diff/twins.h"
#include "report/election_race.h"

#define DIFF_TICK_NS 100000 /* of diff_event.time */

struct compared_run {
    struct run run;                /* set by the caller */
    struct conclusion *conclusion; /* likewise */
    struct step_names names;
    struct run_end end;
    struct diff_run events;
};

struct comparison {
    struct compared_run side[2];
    struct diff_setup setup;
    struct inputs *inputs; /* NULL: they were not compared */
    bool has_dropped_variables;
    bool ends_differ;

    bool has_raft; /* in at least one run */
    enum diff_problem problem;
    char problem_words[300];
    struct diff diff; /* empty if there is a problem */

    uint32_t unread; /* bits of the kinds of events that were left out, since DRD reads them in only one run */
    struct election_race race;
    struct twins twins;
    bool differ_by_chance; /* They are no twins, or a shift in timing explains their first step. */
    int ended_first;       /* Twins agree until this side fails or ends, and have no first step; -1: not so. */
};

void comparison_begin(struct comparison *c); /* reads the set-up, which needs no conclusions yet */
/* Reads the outcomes and the events of both runs. False: a run is damaged. */
bool comparison_read(struct comparison *c, struct drd_error *e);
bool comparison_make(struct comparison *c, struct diff_options options, struct drd_error *e);
/* Unless `is_whole`, it leaves out the variables that only describe another machine or job. */
void comparison_add_inputs(struct comparison *c, bool is_whole);
void comparison_fini(struct comparison *c);

bool comparison_differs(const struct comparison *c);
bool comparison_has_step(const struct comparison *c); /* a first step that is worth showing */
/* The side to look into: it failed, or broke a rule. B if both did, and -1 if neither did. */
int comparison_worse_side(const struct comparison *c);
/* The cluster to show of each run, as an index into raft_model.cluster; SIZE_MAX: none. */
void comparison_clusters(const struct comparison *c, size_t cluster[2]);
size_t compared_run_cluster(const struct compared_run *r, size_t node); /* of a node in diff_run.node */
size_t comparison_inputs_shown(const struct comparison *c);
const struct raft_break *compared_run_break(const struct compared_run *r); /* may be NULL */
uint64_t compared_run_since(const struct compared_run *r, uint64_t time);

/* comparison_words.c. Each text is to be freed, and may hold any character of the programs. NULL: there is nothing to
 * say. */
char *comparison_end_text(const struct comparison *c, int side);
char *comparison_behind_text(const struct comparison *c, int side); /* of the first node that lags only in this run */
char *comparison_rule_text(const struct comparison *c, int side);
char *comparison_setup_text(const struct comparison *c);
char *comparison_commit_text(const struct comparison *c);
char *comparison_plan_text(const struct comparison *c, int side);
char *comparison_input_text(const struct comparison *c, size_t index);
char *comparison_environment_text(const struct comparison *c);
char *comparison_raft_text(const struct comparison *c);
char *comparison_event_text(const struct comparison *c, int side); /* of twins.item */
char *comparison_sequel_text(const struct comparison *c, int side);
char *comparison_unread_text(const struct comparison *c);
char *comparison_inferred_text(const struct comparison *c);
char *comparison_timing_text(const struct comparison *c);
bool comparison_steps_read_alike(const struct comparison *c); /* They differ in what their words leave out. */

#endif
