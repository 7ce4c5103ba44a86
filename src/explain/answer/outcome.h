/* What the terminal and the report say about a run in which nothing failed. All of it comes from the record of checks.
 *
 *     passed: no property of Raft was violated in what DRD checked
 *     compared:     leaders, votes, logs and 3 commits of n1, n2 and n3
 *     not checked:  state machines, clients' reads and writes, durability */
#ifndef DRD_ANSWER_OUTCOME_H
#define DRD_ANSWER_OUTCOME_H

#include "verdict/verdict.h"

enum outcome_tone { OUTCOME_PLAIN, OUTCOME_GOOD, OUTCOME_WARNS };

struct outcome {
    const struct verdict *verdict;
    struct outcome_row {
        enum outcome_tone tone;
        const char *label;
        char *text; /* may hold any character of the recorded program */
    } *row;         /* The first is the title. */
    size_t rows;
};

void outcome_init(struct outcome *o, const struct verdict *v);
void outcome_fini(struct outcome *o); /* accepts all zeros */
bool outcome_is_unchecked(const struct verdict *v);

#endif
