/* Search in halves, in an array that is in order. */
#ifndef DRD_UTIL_SEARCH_H
#define DRD_UTIL_SEARCH_H

#include <stddef.h>
#include <stdint.h>

/* -1, 0 or 1, for two numbers of any type. */
#define NUMBER_ORDER(a, b) (((a) > (b)) - ((a) < (b)))

static inline uint64_t number_distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

/* Compares two uint64_t for qsort. */
static inline int number_order(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a;
    const uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

/* How many of `count` items come before a place. `is_before` says it of the item with index `at`, a name that the
 * caller chooses; of the items behind the first for which it is false, it is false too. */
#define COUNT_BEFORE(at, count, is_before)                                                                             \
    ({                                                                                                                 \
        size_t search_low = 0, search_high = (count);                                                                  \
        while (search_low < search_high) {                                                                             \
            const size_t at = search_low + (search_high - search_low) / 2;                                             \
            if (is_before)                                                                                             \
                search_low = at + 1;                                                                                   \
            else                                                                                                       \
                search_high = at;                                                                                      \
        }                                                                                                              \
        search_low;                                                                                                    \
    })

#endif
