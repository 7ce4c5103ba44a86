/* What the files symptom*.c share. */
#ifndef DRD_NATIVE_SYMPTOM_INTERNAL_H
#define DRD_NATIVE_SYMPTOM_INTERNAL_H

#include "failure/failure.h"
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
void site_set(struct site *site, const char *path, unsigned line, const char *function);
bool site_is(const struct site *a, const struct site *b);

/* ---- symptom_go.c, symptom_go_stack.c, symptom_other.c: these add the signs of an output ---- */

/* `test` has the failed tests and subtests of a Go program. */
void go_signs_read(struct reading *r, const struct failed_test *const *test, size_t count);
/* A panic, a timeout or a deadlock. False: the output has none. */
bool go_crash_read(struct reading *r, const char *test, const char *output);
void go_race_read(struct reading *r, const char *output);
void go_leak_read(struct reading *r, const char *test, const char *message);
void other_signs_read(struct reading *r, const char *output);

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
