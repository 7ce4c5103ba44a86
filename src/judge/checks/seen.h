/* The part of a record of checks that workers pass on, and that searches add up over their runs. It is plain data. */
#ifndef DRD_CHECKS_SEEN_H
#define DRD_CHECKS_SEEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "raft/sight.h"
#include "raft/situation.h"

/* What every gate makes of a run. A run without a failure has passed only if no gap has EFFECT_UNCHECKS. */
enum run_outcome { RUN_PASSED, RUN_FAILED, RUN_UNCHECKED, RUN_OUTCOMES };
extern const char *const run_outcome_ids[RUN_OUTCOMES];

/* Whether the test ran to its end (conclude/completion.h). */
enum completion {
    COMPLETION_ASSUMED, /* Only the exit status and the output say so. */
    COMPLETION_SEEN,    /* in a replay */
    COMPLETION_SKIPPED,
    COMPLETION_NOT_RUN,
    COMPLETION_CUT_OFF,
    COMPLETIONS
};

/* Which skips are found. Go prints none without -test.v, so they cost a replay. SKIPS_ALL also replays with that
 * flag, to see that one test has run. */
enum skip_search { SKIPS_PRINTED, SKIPS_UNPRINTED, SKIPS_ALL };

/* The test's own runner accepts such a run, so the gates do too. They only do not count it as a pass. */
static inline bool completion_is_left_out(enum completion completion)
{
    return completion == COMPLETION_SKIPPED || completion == COMPLETION_NOT_RUN;
}

/* How far the checks of a run reached: what DRD read, and how much work the clusters did. */
struct raft_reach {
    unsigned sight;    /* enum raft_sight, of any node */
    unsigned nodes;    /* members of clusters */
    unsigned logs;     /* those whose log was seen, and not only inferred */
    unsigned led;      /* clusters that had a leader */
    uint64_t index;    /* the highest at which a node committed a known entry */
    bool has_compared; /* Two nodes committed one index. */
    bool is_doubtful;  /* A violation is possible, so the run covers no need. */
    uint8_t unused[2]; /* The cache of triage stores every byte, and an initializer leaves padding undefined. */
    struct situation situation;   /* of a need: a cure must meet it in some of its runs */
    struct situations situations; /* of a run */
};

/* The parts of Raft that the summaries name. */
#define PARTS_COMPARED (SIGHT_ROLES | SIGHT_VOTES | SIGHT_LOG)
#define PARTS_ALL (PARTS_COMPARED | SIGHT_COMMITS)

struct raft_seen {
    struct raft_reach reach;
    struct raft_reach need; /* A run that reaches less could not have shown this run's failure of Raft. */
    uint64_t causes;        /* a bit for the class of each broken rule that a run was reported for */
    uint64_t others;        /* the same for the other rules that were broken in such a run */
    bool has_unfit_file;    /* The project's own probe file does not fit the program; `problem` says why. */
    char open[280];         /* why the verdict on the nodes that were read is unknown; may be "" */
    bool is_watched;        /* The runs were made with --watch-state. */
    char guessed[96];       /* the type whose fields were guessed, "raft.Raft"; "": there was no guess */
    char test[64];          /* the Go test whose cluster has the violation or the broken rule; may be "" */
    char problem[280];      /* why a Raft that the program seems to have was not read, or not to its end; may be "" */
};

void raft_seen_add(struct raft_seen *all, const struct raft_seen *more);

/* The sight without the roles if nobody led, and without the commits if no known entry was committed. */
unsigned raft_reach_parts(const struct raft_reach *reach);
/* Lowers each part of `need` that `reach` does not have. If `reach` is a need too, its states are as good. */
void raft_reach_lower(struct raft_reach *need, const struct raft_reach *reach);
bool raft_reach_covers(const struct raft_reach *reach, const struct raft_reach *need);
/* Names the first part of `need` that is missing: "DRD saw no Raft node". */
void raft_reach_lack_words(const struct raft_reach *reach, const struct raft_reach *need, char *out, size_t size);

/* Takes one bit of enum raft_sight. Saved cases and JSON hold the id. */
const char *sight_id(unsigned bit);
unsigned sight_of_id(const char *id); /* 0: there is no such id */
#define SIGHT_WORDS 200
/* "leaders, votes and logs". `last` is the word before the last part. */
const char *sight_words(unsigned sight, const char *last, char out[SIGHT_WORDS]);

#endif
