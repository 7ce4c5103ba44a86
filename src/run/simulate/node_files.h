/* The files of one node, which the simulator knows without being told a data directory. Results are to be freed. */
#ifndef DRD_SIMULATE_NODE_FILES_H
#define DRD_SIMULATE_NODE_FILES_H

#include "simulate/compaction.h"

struct inode;
struct machine;

/* Visits the files that the run has touched in the order of their names, and a directory after its files. */
void files_visit(const struct machine *m, void (*visit)(void *context, struct inode *i, const char *path),
                 void *context);
/* The path without the words that have a digit: msgs/1.blk and msgs/2.blk are one family. */
char *file_family(const char *path);

/* A file or an empty directory that the node has made, and no other node has opened. NULL: there is none. */
char *node_file_made(struct machine *m, uint32_t node);
/* A file of the real machine that the node has changed. NULL: there is none. */
char *node_file_inherited(struct machine *m, uint32_t node);
struct file_look *node_files_look(struct machine *m, uint32_t node);

#endif
