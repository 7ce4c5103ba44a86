/* The test cases of the JUnit reports of drd triage, drd catch and drd verify. These functions escape all texts. */
#ifndef DRD_TRIAGE_JUNIT_H
#define DRD_TRIAGE_JUNIT_H

#include "triage/triage.h"

#define JUNIT_DECLARATION "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
#define JUNIT_END "</testsuite>\n</testsuites>\n"
#define JUNIT_CASE_END "</testcase>\n"
#define JUNIT_UNTIMED (-1.0)

void junit_case_begin(const char *class, const char *name, double seconds, FILE *out);
/* Writes an element of the current case, such as "skipped". `type`, `message` and `text` may be NULL. */
void junit_element(const char *element, const char *type, const char *message, const char *text, FILE *out);
/* Writes the failure of a run, and attaches the run file if it is below the job's directory. */
void junit_failure(const struct triage_run *run, const char *text, FILE *out);
/* Marks the current case as skipped for a known failure. */
void junit_known(const struct triage_result *r, FILE *out);

#endif
