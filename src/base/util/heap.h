/* A binary heap in an array of the caller: what `before` puts first of all is item 0. Inline, so that order and size of
 * the items are constants where it is used. */
#ifndef DRD_UTIL_HEAP_H
#define DRD_UTIL_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

typedef bool (*heap_before)(const void *a, const void *b);

/* The array has room for one item more. */
static inline __attribute__((always_inline)) void heap_push(void *heap, size_t *count, size_t size, const void *item,
                                                            heap_before before)
{
    char *items = heap;
    size_t at = (*count)++;
    for (size_t up; at && before(item, items + (up = (at - 1) / 2) * size); at = up)
        memcpy(items + at * size, items + up * size, size);
    memcpy(items + at * size, item, size);
}

/* Take out the first item. */
static inline __attribute__((always_inline)) void heap_pop(void *heap, size_t *count, size_t size, void *first,
                                                           heap_before before)
{
    char *items = heap;
    size_t left = --*count;
    const char *last = items + left * size;
    memcpy(first, items, size);
    size_t at = 0;
    for (size_t child; (child = 2 * at + 1) < left; at = child) {
        if (child + 1 < left && before(items + (child + 1) * size, items + child * size))
            child++;
        if (!before(items + child * size, last))
            break;
        memcpy(items + at * size, items + child * size, size);
    }
    if (left)
        memcpy(items + at * size, last, size);
}

#endif
