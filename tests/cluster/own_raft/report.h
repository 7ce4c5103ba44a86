/* A node reports its state to the test, and, if the settings say so, to DRD. */
#ifndef OWN_RAFT_REPORT_H
#define OWN_RAFT_REPORT_H

#include "node.h"

void report_state(const struct node *n, enum occasion occasion);
/* Prints the line `DRD state`. */
void print_state(const struct node *n, enum occasion occasion);

#endif
