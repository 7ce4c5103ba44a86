/* How `drd log` selects and folds a step. */
#ifndef DRD_VIEWS_LOG_KINDS_H
#define DRD_VIEWS_LOG_KINDS_H

#include "diff/run.h"
#include "steps/steps.h"

#define LOG_KIND(name) (1u << DIFF_##name)
#define LOG_KIND_STEP (1u << DIFF_KINDS)         /* every step has it */
#define LOG_KIND_OUTPUT (1u << (DIFF_KINDS + 1)) /* a printed line */

unsigned log_kinds_named(const char *pattern);
unsigned log_kinds_of(const struct raft_step *step);
/* As in struct log_row. It is 0 for a landmark. */
uint64_t log_shape_of(const struct raft_step *step);
/* Whether the step only takes an answer in, so that the row of its sender says all. */
bool log_is_plain_receipt(const struct raft_step *step);

/* diff_kind_names, for the help of drd log and drd diff */
#define LOG_KINDS_HELP                                                                                                 \
    "  start, exit, fault, write-failed, recovered, term, candidate, vote, refusal,\n"                                 \
    "  leader, follower, append, truncate, snapshot, members, commit, apply,\n"                                        \
    "  request, result, ack, send, message\n"

#endif
