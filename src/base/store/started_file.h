/* The program and the libraries that a process had mapped when it started, as its first record lists them. */
#ifndef DRD_STORE_STARTED_FILE_H
#define DRD_STORE_STARTED_FILE_H

#include <limits.h>

#include "store/file_cache.h"
#include "trace/reader.h"
#include "trace/spool.h"

struct started_file {
    char path[PATH_MAX];
    char build_id[2 * SPOOL_BUILD_ID + 1]; /* hex; "" if it has none */
    uint64_t stamp;                        /* see trace/handed.h; 0 if the record has none */
};

/* The program has the index 0. False: the record lists no such file. */
bool started_file_read(const struct trace_event *start, size_t index, struct started_file *out);
/* Gives the key of the file, as file_cache_key gave it then. False: the run does not know which build it was. */
bool started_file_key(struct store *s, const struct started_file *file, char out[FILE_CACHE_KEY]);

#endif
