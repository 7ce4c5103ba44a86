/* What the files symptom*.c share. */
#ifndef DRD_NATIVE_SYMPTOM_INTERNAL_H
#define DRD_NATIVE_SYMPTOM_INTERNAL_H

#include "failure/passage.h"
#include "failure/test_source.h"
#include "native/symptom.h"

/* One output, or all that the reports have of one test. */
struct reading {
    const struct runner_test *test;
    struct sources sources;
    bool is_report;    /* Its lines may be stale. */
    unsigned searches; /* for lines that may have moved */
    struct symptom *out;
};

/* ---- symptom.c ---- */

/* Skips a sign that is known already. Signs for which there is no room are dropped. */
void reading_add(struct reading *r, const struct sign *sign);

/* ---- symptom_go.c, symptom_other.c: these add the signs of an output ---- */

/* `test` has the failed tests and subtests of a Go program. */
void go_signs_read(struct reading *r, const struct failed_test *const *test, size_t count);
/* The first panic, timeout or deadlock, whichever test it is of. */
void go_crash_read(struct reading *r, const char *test, const char *output);
void other_signs_read(struct reading *r, const char *output);

/* ---- symptom_stack.c: the signs that stacks give ---- */

#define GO_RACE_HEADING "WARNING: DATA RACE"

/* `text` is the first line of a panic, a timeout, a deadlock or a leak, and `p` has its goroutines. */
bool go_crash_is_hang(const char *text);
void go_crash_add(struct reading *r, const char *test, const char *text, const struct passage *p);
void go_leak_add(struct reading *r, const char *test, const char *text, const struct passage *p);
void go_races_add(struct reading *r, const struct failure *f);
/* The innermost frame of the test's class, and then the test method. Build tools cut stacks in different ways, but all
 * keep those frames. */
struct failure_stack java_stack_of(const struct runner_test *t, const struct passage *exception);

/* ---- symptom_name.c ---- */

/* Sets the fingerprint for the first sign. `output` is NULL if the test has hung. */
void symptom_name(struct reading *r, int status, const char *output);

/* ---- symptom_words.c ---- */

/* `source` is the text of the file that has the check, or NULL. */
void wording_make(const char *message, const char *source, struct wording *out);
enum symptom_match wording_match(const struct wording *reported, const struct wording *seen);
uint32_t wording_hash(const char *message); /* never 0 */
void word_set_add(struct word_set *set, const char *word, size_t length);
unsigned word_set_shared(const struct word_set *a, const struct word_set *b);

/* ---- symptom_match.c ---- */

enum symptom_match sign_match(const struct sign *reported, const struct sign *seen);
bool sign_is_same(const struct sign *a, const struct sign *b);

#endif
