/* Between durable.c, which has the content of files, and durable_journal.c. */
#ifndef DRD_SIMULATE_DURABLE_INTERNAL_H
#define DRD_SIMULATE_DURABLE_INTERNAL_H

#include "simulate/tree_internal.h"

/* To undo a change of size, cut the file to `common` bytes, and extend it to `size` with the pages of `tail`. */
struct resize {
    struct inode *inode;
    uint64_t epoch, common, size;
    struct file_pages tail;
};

void file_pages_fini(struct file_pages *p);
void resize_undo(struct machine *m, const struct resize *r);
void write_interrupt(struct machine *m, uint32_t node, struct inode *i, struct span span, const uint8_t *bytes);

void journal_add_resize(struct machine *m, struct resize r); /* takes the tail */
void journal_add_append(struct machine *m, struct inode *i);
/* A later change of these bytes must not be overwritten by a write that was under way. */
void journal_overtake_writes(struct machine *m, const struct inode *i, struct span span);
void journal_commit(struct machine *m, uint32_t node);
void journal_crash(struct machine *m, uint32_t node, struct chance *c);

#endif
