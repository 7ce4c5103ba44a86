/* Compares two runs of any program by what their processes were given: arguments, environment, files, seeds, answers
 * and random numbers. Values that differ in every run count as equal (noise.h), and secrets are never quoted
 * (secrets.h). */
#ifndef DRD_DIFF_INPUTS_H
#define DRD_DIFF_INPUTS_H

#include "store/store.h"

#define INPUTS_MOST 4096 /* of each type; the first ones are kept */
#define INPUTS_QUOTED 128
#define INPUTS_TEXT 640

struct inputs_run {
    const struct run *run;
    uint32_t last_process; /* Inputs after this event are left out: they cannot have caused it. 0: none are. */
    uint64_t last_sequence;
};

/* From the likeliest cause of a failure to the least likely. */
enum inputs_rank {
    INPUTS_SETTING,     /* a server's arguments and variables, a text file, a seed, a variable that a script names */
    INPUTS_GENERATED,   /* a file that the test wrote for a server */
    INPUTS_PRESENCE,    /* a file that only one run found */
    INPUTS_ENVIRONMENT, /* any other variable */
    INPUTS_INDIRECT, /* arguments of other processes, binary files, leftovers, secrets, and inputs that had no effect */
    INPUTS_ANSWER,
    INPUTS_RANDOM,
    INPUTS_RUNTIME, /* random bytes that a language runtime draws at its start */
};

enum inputs_kind {
    INPUTS_STARTED_WITH, /* value: arguments or NAME=VALUE; "": that run had nothing in their place */
    INPUTS_READ,         /* name: the file; value: the line, or "" */
    INPUTS_FOUND,        /* name: a file that the second run found and the first did not */
    INPUTS_NOT_FOUND,    /* the reverse */
    INPUTS_SEEDED,
    INPUTS_RECEIVED,
    INPUTS_DREW,
};

struct inputs_difference {
    enum inputs_rank rank;
    enum inputs_kind kind;
    char process[64]; /* in the second run */
    char name[INPUTS_QUOTED];
    char value[2][INPUTS_QUOTED]; /* equal if the difference is secret or binary */
    char event[2][96];            /* "": that run has no such event */
    bool is_place;                /* a variable of the whole run that names directories, such as HOME or PATH */
};

struct inputs;

/* The runs must outlive the result. NULL: a run is damaged. */
struct inputs *inputs_create(const struct inputs_run run[2], struct drd_error *e);
void inputs_destroy(struct inputs *in);       /* accepts NULL */
bool inputs_are_cut(const struct inputs *in); /* by INPUTS_MOST; accepts NULL */

/* A variable that nothing names is a suspect only if the runs are otherwise alike. This removes those variables if the
 * code differs, or if another home or search path shows another machine or job. Returns whether it removed any. */
bool inputs_drop_surroundings(struct inputs *in, bool has_other_code);

/* The differences by rank, and by causal order within a rank. NULL: there are no more. */
const struct inputs_difference *inputs_difference(const struct inputs *in, size_t index);
/* "n1 read `limit=2` from app.conf (`limit=3` in the passing run)". `name` is what to call each run; name[1] may be
 * NULL. */
void inputs_text(const struct inputs_difference *d, const char *const name[2], char *out, size_t size);

/* For other comparisons of the same runs: whether two outputs are equal but for noise, and a text without its secrets.
 */
bool inputs_same_output(const struct inputs *in, const char *a, const char *b);
void inputs_hide_secrets(const struct inputs *in, char *text, size_t size);

bool inputs_are_recorded(const struct inputs_run run[2]); /* Neither run is redacted. */

#endif
