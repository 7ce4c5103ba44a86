/* Records that the spool tells by what differs from an earlier one (SPOOL_REPEATED in trace/spool.h), made whole for
 * the run. */
#ifndef DRD_RECORD_REPEATED_H
#define DRD_RECORD_REPEATED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "record/spool.h"
#include "util/buffer.h"
#include "util/error.h"

/* All zeros: none yet. One for each stream. */
struct repeated {
    struct buffer bytes; /* of the last one that was made whole, from its second byte on */
    struct buffer next;  /* room for the one after it */
    uint64_t at;         /* where it begins in the stream */
};

bool repeated_is(const uint8_t *p, const uint8_t *end);

/* Appends to `out` the whole of the record at `p`, which stands at `at` in the stream. Returns what follows it; NULL:
 * it does not end before `end`, or makes no sense. */
const uint8_t *repeated_whole(struct repeated *r, const struct spool *s, uint32_t process, uint64_t at,
                              const uint8_t *p, const uint8_t *end, struct buffer *out);
void repeated_fini(struct repeated *r);

#endif
