/* The sleeps that may stand for a simulated delay. A native run visits the line in another order, and the simulator
 * counts the visits of all the line's code together. */
#ifndef DRD_PATCH_VARIANTS_H
#define DRD_PATCH_VARIANTS_H

#include "patch/go_edit.h"

#define VARIANTS_MOST 32

struct variant_origin {
    unsigned kinds;  /* of the line's sites */
    uint32_t visit;  /* 0: not known */
    bool is_inside;  /* The delay seems to be in a function literal, or in the wrapper of `go` or `defer`. */
    bool is_in_call; /* The delay was in a function that the line calls. */
    uint64_t ns;     /* the delay of the run */
    uint64_t needed; /* ns: the shortest that failed; 0: not known */
};

/* The likeliest and narrowest come first. None sleeps at every visit, which would also fail a corrected test. */
size_t variants_list(const struct variant_origin *from, struct variant out[VARIANTS_MOST]);

#endif
