/* Finds the lines of a test in C or C++ that set a node's state by hand. The rules assume that Raft made each state, so
 * the checks of that cluster end there.
 *
 * A sample shows that a field has changed, but not who changed it. So the replay stops at each store of the test's own
 * code. If the store goes into a node, the node is sampled before and after it. Those stops are slow, so DRD makes them
 * only in a second replay, of the processes that have a finding. */
#ifndef DRD_PROBE_TEST_WRITES_H
#define DRD_PROBE_TEST_WRITES_H

#include "probe/binding.h"

bool test_writes_are_possible(struct program *p); /* It has a function that may be of a test. */

struct test_writes *test_writes_create(void);
void test_writes_destroy(struct test_writes *w); /* accepts NULL */
/* Call this after each hit of another site. Adds the sites, with n->now->test_writes as their cookie, once the process
 * has a node. */
void test_writes_watch(struct nodes *n, struct hit *h);
bool test_writes_are_ruled_out(const struct test_writes *w); /* The process has a node, and no test of that node. */
void test_writes_hit(struct nodes *n, struct hit *h);

#endif
