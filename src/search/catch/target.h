/* The failure that a report shows for a test, and how far the search has come towards it. */
#ifndef DRD_CATCH_TARGET_H
#define DRD_CATCH_TARGET_H

#include "catch/catch.h"

struct catch_target {
    struct symptom symptom;
    bool has_symptom; /* Otherwise the report has only the test's name. */
    struct stress stress;
    unsigned stress_rounds;
    double stress_seconds; /* real time */
    bool is_stress_over;   /* The test cannot run that way. */
    struct order order;
    bool has_tried_order;
};

/* The best first. */
enum target_state {
    TARGET_MATCHED,
    TARGET_UNSURE, /* The test failed, and the report cannot tell whether CI saw the same. */
    TARGET_UNMATCHED,
};

struct catch_target *target_create(const struct runner_test *test); /* to be freed */
struct catch_target *target_of_symptom(const struct symptom *s);    /* likewise */
const struct symptom *target_symptom(const struct catch_test *t);   /* NULL: there is none */
enum symptom_match target_match(const struct catch_test *t, const struct symptom *seen);
/* False: the command of the run did not fail. */
bool target_run_read(const struct catch_test *t, const char *run, struct symptom *out);

/* The most important failure of the test that is the reported one; NULL: there is none. */
const struct catch_failure *target_failure(const struct catch *c, size_t test);
/* How the test failed so without DRD, alone or under stress; NULL: it did not. */
const struct tally_kind *target_native(const struct catch_test *t);
/* Whether the reported failure has a cause that a further search will hardly improve on. */
bool target_is_settled(const struct catch *c, size_t test);
enum target_state target_state(const struct catch *c, size_t test);
/* Whether the report shows that CI saw another failure. */
bool target_excludes(const struct catch *c, const struct catch_failure *f);

/* ---- target_text.c ---- */

void target_text(const struct catch *c, size_t test, FILE *out); /* labelled lines; may be none */
void target_json(const struct catch *c, size_t test, struct json_writer *j);
const char *target_match_id(const struct catch *c, const struct catch_failure *f); /* NULL: there is no report */
void target_order_print(const struct catch_test *t, FILE *out);                    /* of a failure that needs others */
const char *target_words(const struct catch *c, const struct catch_failure *f);    /* "as in CI"; may be NULL */
void symptom_print(const struct symptom *s, FILE *out);

#endif
