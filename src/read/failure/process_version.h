/* The version of the program that a recorded process ran, from the start of its stream. */
#ifndef DRD_FAILURE_PROCESS_VERSION_H
#define DRD_FAILURE_PROCESS_VERSION_H

#include "log/version_line.h"
#include "program/build_id.h"
#include "store/store.h"

/* The most telling first. */
enum version_source {
    VERSION_LOGGED,
    VERSION_SENT,   /* in a greeting or a header */
    VERSION_MODULE, /* Go's build information, if this machine has the recorded build */
    VERSION_JAR,    /* the name or the manifest of a jar, in the order in which they were opened */
    VERSION_BUILD,  /* The number is the start of the build id, or else of a digest. */
};

struct process_version {
    struct version_mark {
        enum version_source source;
        struct version version;
    } *mark; /* by source */
    size_t marks;
};

/* A run without streams gives no marks. */
void process_version_read(struct process_version *v, struct store *s, const struct store_process *p);
void process_version_fini(struct process_version *v);

/* The mark of `v` that has the source and the product of `like`. NULL: there is none. */
const struct version_mark *process_version_find(const struct process_version *v, const struct version_mark *like);
/* The most telling mark of `a` for which `b` has another number. NULL: no difference is known. */
const struct version_mark *process_version_difference(const struct process_version *a, const struct process_version *b);
/* Whether both are known to run the same version, wherever its file is. */
bool process_version_is_same(const struct process_version *a, const struct process_version *b);

#endif
