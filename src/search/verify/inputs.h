/* The files and directories that a run used, as far as its system calls show them. */
#ifndef DRD_VERIFY_INPUTS_H
#define DRD_VERIFY_INPUTS_H

#include <time.h>

#include "checkout/filedata.h"
#include "store/store.h"
#include "util/map.h"

struct input {
    char *path;       /* absolute, with the symbolic links that the process used */
    bool is_output;   /* The run wrote, created or removed it. */
    bool was_created; /* A call changed it with success, so its directory existed. */
    bool was_found;   /* by any call, or in a listing */
    bool was_missed;  /* A call did not find it. */
    bool was_denied;  /* A call lacked the permission. */
    bool is_listed;   /* The run read all names of this directory. */
    unsigned execs, failed_execs;

    uint32_t mode; /* 0: the run did not ask for it, nor for `modified` */
    struct timespec modified;
    bool has_size;
    uint64_t size;

    struct filedata content; /* the bytes that were read */
    bool has_unseen_reads;   /* The run used bytes that it does not hold, for example in copy_file_range(2). */
};

struct inputs {
    struct input **item; /* in the order of their first use */
    size_t count;
    struct map by_path;
    struct filedata_spill spill;
};

/* Takes the reads of the process `root` and its descendants, or of all processes if `root` is 0. The outputs are those
 * of all processes. Call inputs_fini in any case. */
bool inputs_read(struct inputs *all, const char *run, uint32_t root, struct drd_error *e);
void inputs_fini(struct inputs *all);

const struct input *inputs_find(const struct inputs *all, const char *path); /* NULL: the run did not use it */
/* Whether the run changed this path, or created or removed a directory above it. */
bool inputs_is_output(const struct inputs *all, const char *path);
bool inputs_has_output_below(const struct inputs *all, const char *directory);
/* The first of the base names that the run looked for and found nowhere, or NULL. */
const char *inputs_missed_name(const struct inputs *all, char *const *name);
/* Copies bytes that the run read. False: it did not read them all. */
bool inputs_bytes(const struct inputs *all, const struct input *file, uint64_t offset, void *out, size_t length);

#endif
