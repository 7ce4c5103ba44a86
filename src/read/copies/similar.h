/* Finds values of the same shape as a given one. They show that a server stores such values as plain bytes. */
#ifndef DRD_COPIES_SIMILAR_H
#define DRD_COPIES_SIMILAR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Whether `data` holds `value` with any numbers, decimal or hexadecimal, in place of its own: "val-3-17;" is similar to
 * "val-12-9;". Always false for a value with too little fixed text to be recognized. */
bool similar_is_in(const char *value, const uint8_t *data, size_t length);

#endif
