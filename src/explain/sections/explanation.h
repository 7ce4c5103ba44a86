/* A verdict that is ready to be put into words. answer/answer.h makes one. The rows that name source lines are made
 * first, so that one set of replays reads the values for all of them. */
#ifndef DRD_SECTIONS_EXPLANATION_H
#define DRD_SECTIONS_EXPLANATION_H

#include "doc/doc.h"
#include "verdict/verdict.h"

/* The source of a frame in the verdict's hangs. */
struct wait_source {
    const struct replay_frame *place;
    const struct excerpt *excerpt; /* may be NULL */
};

struct explanation {
    const struct verdict *verdict;
    const struct account *account; /* of the verdict; NULL: only Raft is explained */
    struct doc failure;            /* the account as rows, which begin with FAILED */
    struct doc blocked;            /* deadlocks, blocked senders and leaks */
    struct doc waiting;
    struct wait_source *wait_source;
    size_t wait_sources;
    struct repeats *repeats; /* owned; may be NULL */
    bool is_redacted;

    /* The command sets the rest. */
    const char *run;      /* its name in a command line */
    const char *obstacle; /* why it does not replay on this machine; NULL or "": it does */
    bool never_here;      /* It would not replay as a pack either. */
    bool lacks_directory; /* The directory of its command is not on this machine, so drd shrink cannot rerun it. */
    bool lacks_command; /* The command is not found from the current directory either, where drd verify would run it. */
    bool is_short;      /* Warnings are only counted. Beside another subject, Raft's safety gets one line. */
    bool omits_break;   /* The title says who broke the rule, and CAUSE does not repeat that. */
};

#endif
