/* Which test of a test program runs at a hit. The tests of Go and Rust are followed in the replay. So are GoogleTest's,
 * if it prints no line for each test. All others are known from their runner's output (suite/suite.h). */
#ifndef DRD_PROBE_TESTS_H
#define DRD_PROBE_TESTS_H

#include "probe/session.h"
#include "suite/suite.h"

#define TEST_NAME 200

struct test_scope {
    uint32_t run; /* counts the top-level tests of a process, since a test may be repeated; 0: outside any test */
    char name[TEST_NAME]; /* "TestVote/three_nodes" */
    uint32_t unit;        /* the number of a test of the suite; 0: none. A server's is set when all have been read. */
    bool is_printed;      /* `run` and `name` are those of the unit. */
};

struct tests;

/* Adds the sites of the program's test harness, if it has one. `suite` is NULL for Go. */
struct tests *tests_create(struct session *s, struct program *p, struct store *store, const struct suite *suite,
                           const struct store_process *process);
void tests_destroy(struct tests *t); /* accepts NULL */
/* Returns false if the cookie belongs to another site. */
bool tests_hit(struct tests *t, const void *cookie, struct hit *h);
const struct test_scope *tests_scope(struct tests *t, const struct hit *h);

/* Whether two scopes of one process are the same, or one lies inside the other. */
bool test_scopes_nest(const struct test_scope *a, const struct test_scope *b);

#endif
