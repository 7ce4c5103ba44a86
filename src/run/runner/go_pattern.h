/* The patterns of `go test -run` and `-skip`. "A/x|B" has two alternatives: the subtests x of the tests A, and the
 * tests B. Brackets and parentheses protect a slash or a bar. */
#ifndef DRD_RUNNER_GO_PATTERN_H
#define DRD_RUNNER_GO_PATTERN_H

#include "runner/words.h"

struct go_pattern {
    struct words test;     /* of each alternative, the expression for top-level tests: "A", "B" */
    struct words subtests; /* the rest, with its slash: "/x", "" */
};

/* Neighbouring alternatives without subtests stay one expression. An empty pattern has one empty alternative. */
void go_pattern_split(struct go_pattern *p, const char *text);
void go_pattern_fini(struct go_pattern *p);

/* The pattern that selects these tests and subtests, to be freed. Go compiles each alternative again for each test, so
 * neighbours with the same parent share one. */
char *go_pattern_of_names(const struct words *names);

#endif
