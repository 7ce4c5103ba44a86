/* drd explore --server: the shipped workload and fault model for a server's program. */
#ifndef DRD_LAUNCH_SERVER_COMMAND_H
#define DRD_LAUNCH_SERVER_COMMAND_H

#include <limits.h>
#include <stdint.h>

#include "runner/words.h"
#include "util/error.h"

#define SERVER_PROFILES "process|power|damage"

struct server_request {
    const char *program; /* a path, or a name in PATH */
    const char *profile; /* one of SERVER_PROFILES; NULL: the first */
    int64_t nodes;       /* 0: each run chooses */
    char *const *flags;  /* for each server; ends with NULL */
};

struct server_command {
    struct words words; /* to be finished by the caller in any case */
    char model[PATH_MAX];
};

bool server_command_make(struct server_command *c, const struct server_request *r, struct drd_error *e);
bool server_part_find(const char *name, char path[PATH_MAX], struct drd_error *e); /* the workload, or a model */

#endif
