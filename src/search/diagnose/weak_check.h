/* A short search for a further failure of a test that is known to be flaky. The failure counts only if it needs no
 * pause or a short one: a long pause fails any test that has a deadline. drd shrink and drd verify both use it. */
#ifndef DRD_DIAGNOSE_WEAK_CHECK_H
#define DRD_DIAGNOSE_WEAK_CHECK_H

#include "diagnose/hunt.h"
#include "diagnose/pause.h"

struct weak_check_options {
    struct hunt hunt;   /* without `shorter_than` and `see`; its context is also that of `is_known` */
    const char *test;   /* Failures of other tests are ignored. May be "". */
    unsigned weighings; /* at most so many failures are reduced to their pauses */
    bool (*is_known)(void *context, const struct triage_result *failure); /* may be NULL */
};

struct weak_check {
    bool is_found;
    struct triage_result failure;
    struct pause pause; /* PAUSE_NONE or PAUSE_SHORT */
    char run[PATH_MAX]; /* the reduced run, in the scratch directory; the caller moves or deletes it */
    unsigned runs;      /* of the search, without the reductions */
    unsigned stalls;    /* failures that needed a long pause */
    unsigned unweighed; /* failures whose pause is not known */
};

bool weak_check_find(const struct weak_check_options *o, struct weak_check *out, struct drd_error *e);

#endif
