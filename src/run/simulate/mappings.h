/* The simulated files that processes have mapped. The kernel makes the mappings, so proc_pid_maps(5) lists them. */
#ifndef DRD_SIMULATE_MAPPINGS_H
#define DRD_SIMULATE_MAPPINGS_H

#include <limits.h>
#include <stdio.h>

#include "simulate/durable.h"

#define MAPPED_NAME "tree_map." /* with the inode's number, names the memory of a file */
#define COPY_NAME "tree_copy."  /* likewise the copy that a private mapping shows, if the run has written the file */

/* One line of the kernel's list. */
struct mapping {
    struct span addresses;
    char access[5]; /* such as "r-xp" */
    uint64_t offset;
    uint64_t inode; /* 0: it is no simulated file */
    char name[PATH_MAX];
};

bool mappings_next(FILE *maps, struct mapping *out);                                   /* accepts NULL */
bool mappings_have(const struct machine *m, const struct inode *i);                    /* in any living process */
long mappings_sync(struct machine *m, const struct process *p, struct span addresses); /* msync(2) with MS_SYNC */

#endif
