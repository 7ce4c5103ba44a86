/* The first election that different nodes win in two runs, with the timers that competed in it. */
#ifndef DRD_REPORT_ELECTION_RACE_H
#define DRD_REPORT_ELECTION_RACE_H

#include "steps/step_words.h"

struct election_race {
    size_t number; /* 1 for the cluster's first leader; 0: the leaders agree, or no timer was seen */
    struct race_side {
        int leader; /* in raft_model.node */
        uint64_t term;
        struct raft_step *step; /* for each node, the step in which it timed out or was overtaken; the earliest first */
        size_t steps;
    } side[2];
};

struct comparison;
/* Fills comparison.race, and the timers of the first step of twins. False: a run is damaged. */
bool election_race_read(struct comparison *c, struct drd_error *e);
void election_race_fini(struct election_race *race);

/* Each text is to be freed. */
char *election_race_title(const struct election_race *race);
/* "A: n2 leads term 3" in row 0, and then "n2@412 times out after 173 ms" for each step. Later rows are "". */
char *election_race_cell(const struct comparison *c, int side, size_t row);
size_t election_race_rows(const struct election_race *race);

#endif
