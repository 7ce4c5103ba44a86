/* Tells a vote from a count of votes, by its values. With the ids 1, 2 and 3, both have the same values.
 *
 * A vote comes to name a node that stands. A count rises by one on the candidate itself, and so comes to name nodes
 * that do not stand. A second vote in a term also names a candidate, so that bug does not hide the field. */
#ifndef DRD_MEANING_VOTE_TRIAL_H
#define DRD_MEANING_VOTE_TRIAL_H

#include "util/map.h"

#define VOTE_NO_VALUE (-1)

/* One node at one moment. A string is given as its key. */
struct vote_sample {
    uint64_t cluster;
    int64_t id, term, vote;
    bool has_candidacy; /* Its role is known to be candidate or leader. */
};

/* All zeros is ready for the first sample. */
struct vote_trial {
    struct map nodes;   /* by cluster and id */
    struct map highest; /* the term, by cluster */
    int64_t none;       /* the field's first value */
    size_t votes, counts;
};

/* The samples of a cluster must come in the order of time. */
void vote_trial_see(struct vote_trial *t, const struct vote_sample *now);
/* Frees the trial's memory, and returns whether the field has behaved like a count. */
bool vote_trial_finish(struct vote_trial *t);

#endif
