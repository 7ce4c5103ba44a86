/* What descriptors.c (tables and processes) and descriptors_calls.c (system calls) share. */
#ifndef DRD_STORE_DESCRIPTORS_INTERNAL_H
#define DRD_STORE_DESCRIPTORS_INTERNAL_H

#include "store/descriptors.h"
#include "util/map.h"

#define DESCRIPTOR_LIMIT (1 << 20) /* Higher numbers are ignored. This is the kernel's default for fs.nr_open. */

struct descriptor {
    struct open_file *file; /* NULL: closed or unknown */
    bool closes_on_exec;
    uint8_t output; /* as descriptors_output returns it */
};

struct descriptor_table {
    struct descriptor *slot;
    int capacity;
};

struct descriptors {
    struct descriptors_reader reader;
    struct map processes;  /* by number */
    struct map heirs;      /* by parent and pid */
    struct map entered;    /* the flags (int64_t) of each openat2 that has not returned, by process and thread */
    uint64_t files, pipes; /* numbers given */
};

/* `event` may be NULL. The caller has the only reference. */
struct open_file *open_file_create(struct descriptors *all, enum open_kind kind, const struct trace_event *event,
                                   struct trace_bytes path);

static inline struct descriptor descriptor_table_get(const struct descriptor_table *table, int64_t fd)
{
    return table && fd >= 0 && fd < table->capacity ? table->slot[fd] : (struct descriptor){.file = NULL};
}

/* Closes what had that number, and takes over the reference in `descriptor`. */
void descriptor_table_put(struct descriptors *all, struct descriptor_table *table, int64_t fd,
                          struct descriptor descriptor);

void descriptors_see_call(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event);
void descriptors_see_connection(struct descriptors *all, struct descriptor_table *table,
                                const struct trace_event *event);
void descriptors_see_entry(struct descriptors *all, const struct trace_event *event);
/* The event is the parent's TRACE_FORK or TRACE_VFORK_END. */
void descriptors_see_clone(struct descriptors *all, struct descriptor_table *table, const struct trace_event *event);

#endif
