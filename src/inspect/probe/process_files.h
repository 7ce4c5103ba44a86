/* The program and the libraries of a recorded process, without a replay. */
#ifndef DRD_PROBE_PROCESS_FILES_H
#define DRD_PROBE_PROCESS_FILES_H

#include "values/resolve.h"

struct process_files {
    struct store *store;
    struct tracer_object *file;
    int *fd;
    size_t files, fds;
    bool lacks_file; /* The recorded build of one is gone. */
};

/* Includes the libraries that dlopen(3) loads before the event `until`. A Go program comes without its libraries.
 * NULL: the program is gone, or the process is a forked one. Otherwise close the program, and then the files. */
struct program *process_files_open(struct process_files *f, struct store *s, const struct store_process *p,
                                   uint64_t until);
void process_files_close(struct process_files *f);

/* Whether a forked process soon listens or waits for sockets, as a daemon does. A child that saves a snapshot does not.
 */
bool process_is_forked_server(struct store *s, const struct store_process *p, uint64_t until);

#endif
