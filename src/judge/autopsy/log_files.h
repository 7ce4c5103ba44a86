/* The log files of one node, with those that were rotated or compressed. */
#ifndef DRD_AUTOPSY_LOG_FILES_H
#define DRD_AUTOPSY_LOG_FILES_H

#include "results/lines.h"

struct log_file {
    char *path;
    uint64_t series; /* equal for the rotated files of one log, also on other nodes */
    uint64_t first;  /* the time of its first line, see log_time_read; 0: it states none */
    bool is_text;
    size_t given; /* its place in the order in which the files were added */
};

/* All zeros is the empty list. */
struct log_files {
    struct log_file *item;
    size_t count;
    size_t left_out; /* by log_files_find, because there were too many */
};

void log_files_add(struct log_files *all, const char *path);
/* Adds the files that are named like logs in a data directory. */
void log_files_find(struct log_files *all, const char *root, const char *node);
/* Sorts each series by time, so that the oldest file comes first. */
void log_files_sort(struct log_files *all);
void log_files_fini(struct log_files *all);

/* Calls `each` for the lines of the file, and sets *is_cut if they are too many. False: the file cannot be read, and
 * errno says why. */
bool log_file_read(const char *path, lines_fn each, void *context, bool *is_cut);

/* The line that the server wrote, without what journald, Docker or Kubernetes put around it. It may be in `room`. Sets
 * *time as log_time_read does. */
const char *log_file_line(const char *line, char room[LINES_LONGEST + 1], uint64_t *time);

#endif
