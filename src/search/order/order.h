/* Finds the tests that make another test fail, by running before it or beside it in its process. All runs are native.
 */
#ifndef DRD_ORDER_ORDER_H
#define DRD_ORDER_ORDER_H

#include <stdint.h>
#include <stdio.h>

#include "native/symptom.h"
#include "util/json.h"

#define ORDER_NAMES 8
#define ORDER_NAME 300

struct order_options {
    const struct symptom *target; /* NULL: any failure of the test */
    uint64_t seconds;
    const char *scratch;      /* an existing directory; NULL: the usual one for temporary files */
    const volatile int *stop; /* may be NULL */
};

enum order_kind {
    ORDER_UNTRIED,     /* `reason` says why; "" if there is nothing to say */
    ORDER_NONE,        /* It did not fail with all its candidates. */
    ORDER_UNFINISHED,  /* It did not fail, but only `tried` of the candidates ran, or they ran in parts. */
    ORDER_ALONE,       /* It showed the failure alone, too. */
    ORDER_UNCONFIRMED, /* It failed with other tests, too rarely to blame them. */
    ORDER_AFTER,
    ORDER_BESIDE,
    ORDER_REPEATED, /* It fails when it runs a second time in one process. */
    ORDER_IMPORT,   /* It fails if the files of the named tests are imported. */
};

enum order_state_kind { STATE_UNKNOWN, STATE_VARIABLE, STATE_ENVIRONMENT, STATE_DIRECTORY, STATE_FILE };

/* What the named tests leave behind. An experiment has shown that it decides whether the test fails. */
struct order_state {
    enum order_state_kind kind;
    char name[ORDER_NAME];
    char before[120], after[120]; /* its values; "" if they are not known */
    bool is_undone; /* The experiment undid the change. Otherwise it made the change without the named tests. */
};

struct order_count {
    unsigned runs, failures;
};

/* Plain data. All zeros is ORDER_UNTRIED. */
struct order {
    enum order_kind kind;
    char reason[200];
    struct symptom symptom; /* if the test failed */

    unsigned other_failures; /* runs with other tests in which it failed differently, though it passed alone */
    char other_place[ORDER_NAME];

    size_t candidates, tried;
    size_t set_aside; /* candidates that crashed or took too long */
    char first_set_aside[ORDER_NAME];

    size_t tests;                       /* with which it fails */
    char name[ORDER_NAMES][ORDER_NAME]; /* the first of them */
    bool is_minimal;                    /* False: the time ended before the others could be left out. */
    struct order_count with, alone;
    bool shares_files;  /* The runs saw the files that earlier runs had left outside TMPDIR. */
    char command[2048]; /* for a shell; "" if it is too long */
    struct order_state state;
};

void order_search(const struct runner_test *t, const struct order_options *o, struct order *out);
bool order_is_found(const struct order *o);

/* ---- text.c ---- */

void order_headline(const struct order *o, FILE *out);         /* "fails after TestOpen", without a newline */
void order_print(const struct order *o, FILE *out);            /* whole lines with a heading, or nothing */
void order_json(const struct order *o, struct json_writer *j); /* the member "order" of an open object */

#endif
