/* The part of triage's JUnit report that other reports use too. */
#ifndef DRD_TRIAGE_JUNIT_H
#define DRD_TRIAGE_JUNIT_H

#include "triage/triage.h"

/* Attaches the run file to the current test case, for GitLab and Jenkins, if it is below the job's directory. */
void triage_junit_attachment(const struct triage_run *run, FILE *out);

#endif
