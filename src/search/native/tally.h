/* The different failures of a test's runs without DRD, and how often each happened. Plain data. */
#ifndef DRD_NATIVE_TALLY_H
#define DRD_NATIVE_TALLY_H

#include <stdint.h>

#include "native/symptom.h"

#define TALLY_KINDS 4

struct tally_kind {
    struct symptom symptom;   /* of the first such run */
    enum symptom_match match; /* with the reported failure */
    uint64_t runs;
};

struct tally {
    struct tally_kind kind[TALLY_KINDS];
    size_t kinds;
    bool has_more; /* A failure had a fingerprint for which there was no room. */
};

static inline bool match_is_sure(enum symptom_match match)
{
    return match >= MATCH_MOVED;
}

/* `reported` may be NULL. If there are too many kinds, those that match it least are left out. */
void tally_count(struct tally *t, const struct symptom *seen, const struct symptom *reported);
void tally_join(struct tally *t, const struct tally *more);
const struct tally_kind *tally_reported(const struct tally *t); /* NULL: no run failed as the report says */

#endif
