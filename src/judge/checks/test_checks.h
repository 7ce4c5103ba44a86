/* Each test of a suite, with the clusters that it ran and what DRD checked in them. */
#ifndef DRD_CHECKS_TEST_CHECKS_H
#define DRD_CHECKS_TEST_CHECKS_H

#include "failure/failure.h"
#include "suite/suite.h"
#include "verdict/verdict.h"

/* How much of a test's Raft was checked. */
enum test_reach {
    REACH_NO_NODE,
    REACH_SHARED,  /* It began no cluster, but that of an earlier test was active. */
    REACH_NO_LOGS, /* It has one node, or the logs of its nodes are not known. */
    REACH_LOGS,    /* Two nodes showed their logs. They may have committed nothing. */
    TEST_REACHES
};

struct test_check {
    const struct suite_test *test;
    enum test_reach reach;
    size_t clusters, nodes;
    uint64_t compared;                   /* commits, as raft_cluster counts them */
    const struct raft_finding *finding;  /* the first of the worst grade; may be NULL */
    const struct raft_break *rule_break; /* the first that was seen; may be NULL */
    char *unread;                        /* owned: why DRD did not read it, or not to its end; may be NULL */
};

struct test_checks {
    struct suite suite;       /* borrowed from the run */
    struct test_check *check; /* in the order of the suite */
    struct cluster_use {
        const struct suite_test *test; /* in which the cluster began; NULL: none */
        const struct suite_test *last; /* that had begun at its last fact, of the same runner */
    } *use;                            /* by the model's clusters */
    size_t units, red_units;
};

/* NULL if the run shows no tests. */
struct test_checks *test_checks_read(const struct verdict *v, struct store *run);
void test_checks_free(struct test_checks *all); /* accepts NULL */

/* These accept NULL for `all`. */
bool test_checks_are_several(const struct test_checks *all);
/* The test that printed the item or that it names, if that test is red. Otherwise NULL. */
const struct suite_test *test_checks_find(const struct test_checks *all, const struct failure_item *item);
/* Whether the cluster is known to belong only to other tests than the item's. Without an item, or if the item's test is
 * not known: only to tests that did not fail, although some test did. */
bool test_checks_exclude(const struct test_checks *all, size_t cluster, const struct failure_item *item);

#endif
