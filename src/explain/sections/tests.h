/* The tests of a suite, each with its result and with what DRD checked of its Raft. */
#ifndef DRD_SECTIONS_TESTS_H
#define DRD_SECTIONS_TESTS_H

#include "checks/test_checks.h"
#include "doc/doc.h"

#define TESTS_SHOWN 12 /* where the table is not the subject */

/* A table, if the run has several tests. If they are more than `most`, it has only those that need the most attention.
 */
void tests_table(struct doc *d, const struct verdict *v, size_t most);
void tests_section(struct doc *d, const struct verdict *v, size_t most);
/* "12 passed, 1 failed; logs compared in 9, not read: 4". The result is to be freed. */
char *tests_summary(const struct test_checks *all);
const char *test_result_words(const struct suite_test *t);       /* "passed", "did not end" */
void tests_json(const struct verdict *v, struct json_writer *j); /* the members "tests" and "unnamed_tests" */

#endif
