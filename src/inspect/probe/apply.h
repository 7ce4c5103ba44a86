/* The files and programs of a request. */
#ifndef DRD_PROBE_APPLY_H
#define DRD_PROBE_APPLY_H

#include "probe/nodes.h"
#include "probe/probe.h"

#define FILES_MOST 16
#define ENGINE_VERSION 11 /* Raise it when the same file gives other facts. */

/* Returns how many files there are; 0 after an error. */
size_t probe_files_load(const struct probe_request *r, struct probe_file *file[FILES_MOST], struct drd_error *e);
void probe_files_free(struct probe_file *file[FILES_MOST]);
/* Calls `fn` once for each program of the run, and sets `wanted` for the processes of those that it accepts. */
bool probe_programs_each(const struct probe_request *r, bool (*fn)(void *context, struct program *p), void *context,
                         bool *wanted);
/* Also sets `wanted` for the servers and the tests that a wanted process forks. */
void probe_forks_want(const struct probe_request *r, bool *wanted);
/* The file's package as the program names it, also in a vendor folder; to be freed. NULL: the program lacks it. */
char *probe_package_linked(const struct probe_file *f, struct program *p);
/* The file's package if one of the programs links it, or "". */
void probe_package_find(const struct probe_request *r, const struct probe_file *f, char name[RAFT_NODE_NAME]);

#endif
