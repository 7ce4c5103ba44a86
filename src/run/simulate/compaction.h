/* Whether a node has compacted its log, by two looks at its files between which clients only added keys. A log and a
 * database then only grow. So a compaction is a file that shrinks or disappears, or a new, finished file of another
 * family than the log's segments. A snapshot inside a database does not show, and a database's own compaction does. */
#ifndef DRD_SIMULATE_COMPACTION_H
#define DRD_SIMULATE_COMPACTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct looked_file {
    uint64_t path, family; /* digests */
    uint64_t inode, size;
    bool is_open;
    bool is_log;  /* Its family grows with the writes. Set by file_look_advance. */
    bool is_busy; /* It has just changed, so it may be temporary, or half rewritten. */
};

struct file_look {
    uint64_t starts; /* of the node so far */
    struct looked_file *file;
    size_t files;
};

/* True for a compaction. A busy file of `now` gets its state from `before`, so that the next look judges it. */
bool file_look_advance(struct file_look *now, const struct file_look *before, size_t writes);
void file_look_free(struct file_look *l); /* accepts NULL */

#endif
