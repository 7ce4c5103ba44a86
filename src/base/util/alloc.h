/* Memory, or the end. Where none is left, a line says so and the program ends with DRD_EXIT_FATAL: nobody carries the
 * failure upwards, and nobody tests a path that never runs.
 *
 * Not for src/injected/shim, src/injected/loader and src/run/record, nor for what these call: there the command that is
 * recorded goes on. */
#ifndef DRD_UTIL_ALLOC_H
#define DRD_UTIL_ALLOC_H

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

void *xmalloc(size_t size) __attribute__((malloc, returns_nonnull));
void *xcalloc(size_t count, size_t size) __attribute__((malloc, returns_nonnull));
void *xrealloc(void *old, size_t size) __attribute__((returns_nonnull));
void *xmemdup(const void *from, size_t size) __attribute__((malloc, returns_nonnull));
char *xstrdup(const char *text) __attribute__((malloc, returns_nonnull));
char *xstrndup(const char *text, size_t most) __attribute__((malloc, returns_nonnull));
char *xasprintf(const char *format, ...) __attribute__((malloc, returns_nonnull, format(printf, 1, 2)));
char *xvasprintf(const char *format, va_list arguments) __attribute__((malloc, returns_nonnull, format(printf, 1, 0)));

/* open_memstream(3): `text` is complete, and the caller's to free, after fclose(3). */
FILE *xopen_memstream(char **text, size_t *size) __attribute__((returns_nonnull));

/* What xmalloc does where there is none, for those who call something else that allocates. */
void out_of_memory(size_t size) __attribute__((noreturn, cold));

/* Room for `wanted` items in all. `capacity`, any unsigned integer, is how many there is room for; it grows at least by
 * half. */
#define ARRAY_GROW(array, wanted, capacity)                                                                            \
    do {                                                                                                               \
        if ((wanted) > (capacity)) {                                                                                   \
            size_t array_room = array_room_for((wanted), (capacity));                                                  \
            (array) = array_resize((array), array_room, sizeof *(array));                                              \
            (capacity) = array_room;                                                                                   \
        }                                                                                                              \
    } while (0)

/* The next item of an array that has no capacity beside its count: a pointer to it, and the count is one more. Such an
 * array has room for the next power of two, so nothing else may allocate it. */
#define ARRAY_ADD(array, count) ((array) = array_add((array), (count), sizeof *(array)), &(array)[(count)++])

size_t array_room_for(size_t wanted, size_t capacity);
void *array_resize(void *array, size_t count, size_t size) __attribute__((returns_nonnull));
void *array_add(void *array, size_t count, size_t size) __attribute__((returns_nonnull));

#endif
