/* A node that exited by itself, and that the test then missed. */
#ifndef DRD_CONCLUDE_MISSED_EXIT_H
#define DRD_CONCLUDE_MISSED_EXIT_H

#include "account/account.h"
#include "account/exit_groups.h"
#include "verdict/claim.h"

/* It works like the functions of candidates.h. */
bool exit_claim(const struct verdict *v, struct claim *out);
/* Whether a node printed the error message, and not the test or another process. */
bool account_is_by_node(const struct account *a);
/* Whether the last write to its file failed, before the process started. */
bool exit_has_unrepaired_write(const struct node_exit *x);

#endif
