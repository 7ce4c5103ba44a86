/* What files.c and files_read.c know about a file. */
#ifndef DRD_INCIDENT_TRACKED_FILE_H
#define DRD_INCIDENT_TRACKED_FILE_H

#include "incident/collector.h"

/* A change to a file by a process that does not own it. */
struct change {
    enum incident_kind kind;
    const struct store_process *by; /* NULL: none */
    struct flow_at at;
    uint64_t size;
};

struct tracked_file {
    char *path;
    unsigned references;                /* the table, and each flow_file */
    const struct store_process *owner;  /* the last server that used it, else the last process */
    const struct store_process *reader; /* the last owner that read it */
    const struct store_process *writer;
    struct flow_at read, written;
    uint64_t size, unsynced, last_write;
    uint64_t settled_write;             /* the last write before the latest power failure */
    uint64_t growth, extent;            /* bytes that the run added to it; the end of what was written or allocated */
    const struct store_process *author; /* the last owner that wrote it */
    bool is_log, is_fifo, is_changed, is_removed, is_synced;
    struct change early;         /* made before a server used the file; reported when a server reads it */
    uint64_t digest, old_digest; /* of what was written since, and before, the file was last emptied */
    uint64_t counted;            /* the key of the last record that counted this file */

    /* For exits: see struct exit_file. */
    bool is_data, is_mapped, has_size, is_changed_by_other, is_replacement, is_written_since;
    uint64_t stop;
    struct flow_at first_write, failed_write;
    int error;
};

void tracked_file_release(struct tracked_file *f); /* accepts NULL */

/* files_read.c. A read of length 0 has met the end of the file. */
void tracked_file_see_read(struct collector *c, struct tracked_file *f, const struct flow_read *r);
/* A stat that succeeded, or a call that did not find its path. */
void files_see_lookup(struct collector *c, const struct store_process *p, const struct trace_event *event);

#endif
