/* The steps of fingerprint.c that aliases.h repeats with other rules. */
#ifndef DRD_FINGERPRINT_NAMING_H
#define DRD_FINGERPRINT_NAMING_H

#include "fingerprint/fingerprint.h"

struct stall;

typedef const struct raft_break *(*rule_fn)(const struct raft_model *m, bool harmful);

/* A crash or a failed check that gets a name. */
struct subject {
    const struct conclusion *c;
    const struct run *run;
    const struct failure_item *item; /* NULL: there is no message */
    const char *command;             /* if the run has no store */
    rule_fn rule;                    /* NULL: the broken rules are no part of the name */
    bool has_timed_out;              /* somebody ended the command */
    bool is_first_version;           /* of this algorithm, which used the whole command line and the cut message */
    bool is_earlier_version;         /* the first or second, which used line numbers, and no test for Go's timeout */
    bool lacks_place;                /* Only the symptom is named. */
    bool has_former_mark;            /* Comments and logs counted for the mark of a check. */
};

typedef void (*name_fn)(const struct subject *n, struct verdict_fingerprint *out);

void fingerprint_check_by(struct conclusion *c, const struct run *run, rule_fn rule);
void fingerprint_stall_by(struct conclusion *c, const struct run *run, const struct stall *s, rule_fn rule);
bool fingerprint_is_stayed_leader(const struct raft_break *b);

#endif
