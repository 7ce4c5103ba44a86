/* How two runs were made: their seeds, builds and plans. inputs.h compares what their processes were given. */
#ifndef DRD_DIFF_SETUP_H
#define DRD_DIFF_SETUP_H

#include "diff/inputs.h"
#include "store/commit.h"

enum diff_builds { DIFF_BUILDS_UNKNOWN, DIFF_BUILDS_SAME, DIFF_BUILDS_DIFFER };

struct diff_setup {
    bool is_simulated[2];
    uint64_t seed[2];
    bool are_twins;   /* Both are simulated from one start with one seed, so they do not differ by chance. */
    bool is_renamed;  /* They would be twins, but a program has two names, and its name selects its random numbers. */
    bool is_reseeded; /* They would be twins, but only one plan changes the random numbers or the schedule. */
    bool is_resumed;  /* One resumes the other, which is a recording, or both resume the same recording. */

    char commit[2][COMMIT_SIZE]; /* "": not known */
    enum diff_builds builds;
    char *program[2]; /* the path of the first program, library or class file that differs; may be NULL */

    /* The lines that only this run's plan or fault model has, as a plan file has them. Settings count only for one
     * seed. */
    char **step[2];
    size_t steps[2];
};

void diff_setup_read(struct diff_setup *s, const struct inputs_run run[2]);
bool diff_setup_commits_differ(const struct diff_setup *s); /* Both are known. */
void diff_setup_fini(struct diff_setup *s);

#endif
