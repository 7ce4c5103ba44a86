/* How a run ended, in the few words that a comparison of two runs needs. */
#ifndef DRD_ANSWER_RUN_END_H
#define DRD_ANSWER_RUN_END_H

#include "verdict/conclusion.h"

enum run_end_kind {
    RUN_END_UNKNOWN, /* The run has no exit status: its recording was cut, or it was made from data directories. */
    RUN_END_PASSED,
    RUN_END_STOPPED, /* Its plan, its time limit or an operator ended it, and no failure was seen. */
    RUN_END_FAILED,  /* The command or a test failed, a node crashed or hung, or a property of Raft is violated. */
};

/* What tells two failures apart. Times, numbers and the names of programs do not. */
enum run_end_trait {
    RUN_END_STATUS,
    RUN_END_MESSAGES,
    RUN_END_CHECK,
    RUN_END_FUNCTION,
    RUN_END_FINDING,
    RUN_END_RULE, /* of Raft, whose break explains the failure */
    RUN_END_LINE, /* only within one build */
    RUN_END_TRAITS
};

/* Texts may hold any character of the recorded program. */
struct run_end {
    enum run_end_kind kind;
    char verb[96];                  /* follows the run's name: "passed", "failed", "panicked", "exited with status 3" */
    char place[160];                /* "raft.go:208"; may be "" */
    char message[400];              /* "TestRejoin: no leader was elected"; may be "" */
    uint64_t time;                  /* of the failure, as facts have it; 0: not known */
    uint64_t trait[RUN_END_TRAITS]; /* 0: not known, as the messages of a redacted run */
};

extern const char *const run_end_kind_names[]; /* for JSON */

void run_end_read(struct run_end *end, struct conclusion *c, const struct run *run);
/* Whether the outcomes are known to differ: only one run failed or was stopped, or they failed in different ways. */
bool run_ends_differ(const struct run_end *a, const struct run_end *b, bool is_same_build);

#endif
