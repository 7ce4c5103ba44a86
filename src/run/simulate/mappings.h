/* The simulated files that processes have mapped. The kernel makes the mappings, so proc_pid_maps(5) lists them. */
#ifndef DRD_SIMULATE_MAPPINGS_H
#define DRD_SIMULATE_MAPPINGS_H

#include "simulate/durable.h"

#define MAPPED_NAME "tree_map." /* with the inode's number, names the memory of a file */

bool mappings_have(const struct machine *m, const struct inode *i);                    /* in any living process */
long mappings_sync(struct machine *m, const struct process *p, struct span addresses); /* msync(2) with MS_SYNC */

#endif
