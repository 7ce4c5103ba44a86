/* How a test failed, as its output tells it, and whether two outputs show the same failure. Plain data. */
#ifndef DRD_NATIVE_SYMPTOM_H
#define DRD_NATIVE_SYMPTOM_H

#include <stdint.h>

#include "failure/site.h"
#include "runner/runner.h"

#define SYMPTOM_SIGNS 6
#define SYMPTOM_HANG "it did not end"
#define SYMPTOM_FINGERPRINT 40 /* bytes */
#define WORD_SET_MOST 48

enum symptom_match {
    MATCH_NONE,
    MATCH_UNSURE, /* The report cannot tell. */
    MATCH_MOVED,  /* the same check, at another line because the source has changed */
    MATCH_SAME,
};

struct word_set {
    uint32_t hash[WORD_SET_MOST];
    unsigned count;
    unsigned added;    /* words, with repetitions */
    uint32_t sequence; /* a hash of those, in their order */
};

/* A message without its numbers, addresses, paths and ids. */
struct wording {
    struct word_set prose;
    struct word_set data; /* words in values: in quotes, in brackets, and in the lines of a diff */
};

enum sign_kind { SIGN_CHECK, SIGN_CRASH, SIGN_DATA_RACE, SIGN_HANG, SIGN_LEAK };

enum sign_trust {
    TRUST_FULL,
    TRUST_ONLY_LOG,    /* The output has nothing better than this line of a log. */
    TRUST_ALTERNATIVE, /* Another line of the same test is more likely its failure. */
};

/* The first failure of one test or subtest. */
struct sign {
    enum sign_kind kind;
    enum sign_trust trust;
    char test[256];     /* of Go; may be "" */
    struct site at;     /* of a data race: one access ... */
    struct site caller; /* ... and the other. Otherwise the other end of the stack in the project, if it has two. */
    char text[512];
    struct wording wording;
    uint32_t exception; /* a hash of the class of a Java exception; 0: not known */
    bool is_assertion;  /* That class is of a failed check. */
    bool lacks_message; /* The report has only that class and the line. */
    uint32_t rival;     /* a hash of another message of the test that may be its failure instead; 0: there is none */
};

struct symptom {
    char place[300]; /* of the first sign: "x_test.go:12", or "" */
    char text[512];  /* its error message; may be "" */
    bool is_data_race;
    bool is_timeout; /* For a hang that the output does not show, the caller sets this and `place`. */
    bool is_stopped; /* SIGQUIT ended the test, which may only have been slow. It then matches at most as UNSURE. */

    struct sign sign[SYMPTOM_SIGNS]; /* A run has one. A report has one for each way in which the test failed. */
    size_t signs;
    char check[160]; /* see symptom_check */

    char fingerprint[SYMPTOM_FINGERPRINT]; /* of the output, and not of a run; "" for a report */
    char aliases[4 * SYMPTOM_FINGERPRINT]; /* that a run with this output may have instead, with blanks between */
};

/* Reads the output of a native run that failed. If subtests failed in several ways, the reported way is preferred. */
void symptom_read(const struct runner_test *t, int status, const char *output, struct symptom *out);
/* The same for a simulated or recorded run, without a replay. False: its command did not fail. */
bool symptom_of_run(const struct runner_test *t, const char *run, struct symptom *out);
/* For a native run that had to be killed, with SIGQUIT if it is a Go test. */
void symptom_read_hang(const struct runner_test *t, const char *output, struct symptom *out);
/* False: the test is from no report, or the report has only its name. */
bool symptom_of_report(const struct runner_test *t, struct symptom *out);

enum symptom_match symptom_match(const struct symptom *reported, const struct symptom *seen);
bool symptom_is_same(const struct symptom *a, const struct symptom *b); /* Both are of this checkout. */
bool symptom_has_hang(const struct symptom *reported);
/* The line of this checkout at which the reported check is; NULL: it is not known. */
const char *symptom_check(const struct symptom *reported);

#endif
