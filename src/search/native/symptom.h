/* How a test failed, as its output tells it, and whether two outputs show the same failure. Plain data. */
#ifndef DRD_NATIVE_SYMPTOM_H
#define DRD_NATIVE_SYMPTOM_H

#include "runner/runner.h"

struct symptom {
    char place[300]; /* "x_test.go:12", or "" */
    char text[512];  /* the error message; may be "" */
    bool is_data_race, is_timeout;
};

enum symptom_match {
    MATCH_NONE,
    MATCH_UNSURE, /* The report cannot tell. */
    MATCH_MOVED,  /* the same check, at another line because the source has changed */
    MATCH_SAME,
};

/* Reads the output of a native run that failed. */
void symptom_read(const struct runner_test *t, int status, const char *output, struct symptom *out);
/* The same for a simulated or recorded run, without a replay. False: its command did not fail. */
bool symptom_of_run(const struct runner_test *t, const char *run, struct symptom *out);
/* False: the test is from no report, or the report has only its name. */
bool symptom_of_report(const struct runner_test *t, struct symptom *out);

enum symptom_match symptom_match(const struct symptom *reported, const struct symptom *seen);
bool symptom_is_same(const struct symptom *a, const struct symptom *b); /* Both are of this checkout. */
/* The line of this checkout at which the reported check is; NULL: it is not known. */
const char *symptom_check(const struct symptom *reported);

#endif
