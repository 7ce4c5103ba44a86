/* Records whose zeros the spool only counts (SPOOL_ZEROS in trace/spool.h), made whole for the run. */
#ifndef DRD_RECORD_ZEROS_H
#define DRD_RECORD_ZEROS_H

#include <stdbool.h>
#include <stdint.h>

#include "util/buffer.h"

bool zeros_is(const uint8_t *p, const uint8_t *end);
/* Appends the whole record to `out`, and returns what follows it. NULL: it does not end before `end`, or is invalid. */
const uint8_t *zeros_whole(const uint8_t *p, const uint8_t *end, struct buffer *out);

#endif
