/* The one link that DRD accepts between a violation and a failed test: the test has seen the disputed entry itself. */
#ifndef DRD_CONCLUDE_QUOTATION_H
#define DRD_CONCLUDE_QUOTATION_H

#include "raft/model.h"

/* Whether an error message has two values of one violation: its index, and the command of a disputed entry. */
bool message_quotes_violation(const char *message, const struct raft_model *m);

#endif
