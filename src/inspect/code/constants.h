/* The names that a program has for its numbers. */
#ifndef DRD_CODE_CONSTANTS_H
#define DRD_CODE_CONSTANTS_H

#include "code/code.h"

static inline uint64_t low_bytes(uint64_t value, uint64_t size)
{
    return size < 8 ? value & ((UINT64_C(1) << 8 * size) - 1) : value;
}

/* The only enumerator or variant with this value, or NULL. */
const char *constant_name(const struct type *t, uint64_t value, uint64_t size);
/* "StateLeader", "1.500 s" or "-1". The type has 1 to 8 bytes. */
void integer_text(struct code *c, const struct type *t, uint64_t value, char *out, size_t size);

#endif
