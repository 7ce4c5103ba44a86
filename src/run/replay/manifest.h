/* What a process was when it was recorded, from the first record of its stream, and whether this machine still has it.
 *
 * A replay runs the same instructions at the same addresses, so program, libraries and shim must be the very builds that
 * were recorded. That is checked before anything is started: a mismatch found in the middle of a replay reads like a
 * failure of the node. */
#ifndef DRD_REPLAY_MANIFEST_H
#define DRD_REPLAY_MANIFEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "program/build_id.h"
#include "trace/cpuid.h"
#include "util/error.h"

struct manifest_object {
    char *path;
    int64_t base;
    struct build_id id;
};

/* Strings are owned by the struct and never NULL after manifest_parse, except where said. */
struct manifest {
    char *gate;     /* "loader": DRD's own started it. Else a shim did, by LD_PRELOAD: compat.h */
    char *exe;      /* what execve was given (AT_EXECFN): it stands on the stack */
    char *program;  /* the file behind it */
    char *cwd;
    char **argv;    /* closed by NULL */
    char **env;     /* closed by NULL */
    int64_t stack_limit; /* bytes, -1: unlimited */
    int64_t linker_cache; /* bytes of /etc/ld.so.cache, 0: unknown */
    int64_t sandbox;      /* enum spool_sandbox, -1: not told */
    struct manifest_object *object;
    size_t objects;
    char *shim;     /* what takes the place of the one that recorded the program (compat.h); NULL: the loader did */
    char *loader;   /* the same, where that was DRD's loader; there it is never NULL */
    uint8_t *auxv;  /* NULL if not recorded */
    size_t auxv_length;
    struct cpuid_table *cpuid; /* NULL if not recorded */
    bool is_kept;   /* `program` is a copy of what is gone */
    const char *root; /* the directory that its files are below, not owned; NULL: "/" */
};

/* Parse the record of TRACE_START of a process started by exec. */
bool manifest_parse(struct manifest *m, const uint8_t *record, size_t length, struct drd_error *e);
void manifest_fini(struct manifest *m);

/* Did DRD's own loader start it? */
bool manifest_by_loader(const struct manifest *m);

/* Did the first release record it, by LD_PRELOAD? See compat.h. */
bool manifest_is_compat(const struct manifest *m);

/* An entry of the recorded auxiliary vector. */
bool manifest_auxv(const struct manifest *m, uint64_t type, uint64_t *value);

/* Start another build in place of the program. */
void manifest_other_build(struct manifest *m, const char *path);
/* Do all files have their recorded build-ids? */
bool manifest_check_files(const struct manifest *m, struct drd_error *e);
/* All but the program itself, and the shim. */
bool manifest_check_libraries(const struct manifest *m, struct drd_error *e);
/* Is one mapped later (TRACE_IMAGE) the recorded one? `root` as above. */
bool manifest_check_image(const char *root, const char *path, const struct build_id *recorded, struct drd_error *e);
/* Can this machine have the recorded addresses at all? */
bool manifest_check_machine(const struct manifest *m, struct drd_error *e);
/* May the replay go differently on this processor? Writes one line and returns true if so. */
bool manifest_cpu_differs(const struct manifest *m, char *out, size_t size);

#endif
