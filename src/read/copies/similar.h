/* Values and paths that differ only in their numbers. */
#ifndef DRD_COPIES_SIMILAR_H
#define DRD_COPIES_SIMILAR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Similar values show that a server stores plain bytes. Whether `data` holds `value` with any numbers, decimal or
 * hexadecimal, in place of its own: "val-3-17;" is similar to "val-12-9;". Always false for a value with too little
 * fixed text to be recognized. */
bool similar_is_in(const char *value, const uint8_t *data, size_t length);

/* Returns bits for what `data` holds: as plain bytes, in base64, in hexadecimal, or as a list of decimal numbers.
 * SIMILAR_CUT: it ends with "...", so the value may be in the rest. */
enum { SIMILAR_SAME = 1, SIMILAR_OTHER = 2, SIMILAR_CUT = 4, SIMILAR_BITS = 3 };
uint64_t similar_search(const char *value, const uint8_t *data, size_t length);

/* The last three parts of a path, which mostly tell a server's files apart. */
const char *similar_path_tail(const char *path);
/* Equal for the files that have the same job on several nodes, such as n1/wal/0007.log and n2/wal/000a.log. It is a
 * hint: the last parts of the path, without numbers and without the node's name. */
uint64_t similar_path_key(const char *path, const char *node);

#endif
