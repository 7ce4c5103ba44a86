/* A file in memory, for reading only. It may be huge, on a failing disk, or in use by a running node.
 *
 * Only one mapping may be open at a time: a handler of SIGBUS replaces its unreadable pages by zeros. */
#ifndef DRD_AUTOPSY_MAPPING_H
#define DRD_AUTOPSY_MAPPING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MAPPING_WINDOWS 8

struct mapping {
    const uint8_t *data;
    size_t size;
    size_t used; /* only holes follow */
    int fd;
    bool is_copy;
    uint64_t head; /* digest of the first bytes, where bolt and PySyncObj commit each change */
    struct mapping_window {
        size_t from, to;
    } window[MAPPING_WINDOWS]; /* the ranges that may be resident, the latest first */
};

/* With `wants_copy`, a small file is copied, so that it cannot change while it is parsed. False: see errno. */
bool mapping_open(struct mapping *m, const char *path, bool wants_copy);
void mapping_close(struct mapping *m);

/* Announces a read. Pages that were announced long ago leave memory. */
void mapping_touch(struct mapping *m, size_t offset, size_t length);
/* Whether the start of the file has changed under the reader. */
bool mapping_has_changed(const struct mapping *m);
/* Whether a page could not be read, and the offset of the first. */
bool mapping_has_fault(size_t *offset);
/* mapping.head of a file as it is now; 0 if it cannot be read. */
uint64_t mapping_head(const char *path);

#endif
