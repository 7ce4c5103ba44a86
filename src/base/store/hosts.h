/* The recordings that a merged run was made from: table `host` in docs/dev/trace-format.md.
 *
 * Each recording has its own pids, addresses and clock. Recordings with the same name are successive lives of one host,
 * such as a restarted container, and share their files. */
#ifndef DRD_STORE_HOSTS_H
#define DRD_STORE_HOSTS_H

#include "store/store.h"

#define HOST_NAME 64
#define HOSTS_MOST 1000
#define HOST_DRIFT_MOST 5000000 /* parts per billion */
#define HOST_ERROR_UNKNOWN (-1)
#define HOST_COMMAND_FACT "command_process" /* the process whose end decides the exit status; 1 if missing */

/* Converts a host's CLOCK_MONOTONIC to the time of the run. All zeros changes nothing. */
struct host_clock {
    uint64_t origin; /* the host's time at which its recording began */
    int64_t shift;   /* ns to add at `origin` */
    int64_t drift;   /* ns more to add for each second after `origin` */
};

static inline uint64_t host_time(const struct host_clock *clock, uint64_t local)
{
    const uint64_t shifted = local + (uint64_t)clock->shift;
    if (!clock->drift)
        return shifted;
    return shifted + (uint64_t)((__int128)(int64_t)(local - clock->origin) * clock->drift / 1000000000);
}

struct host {
    char name[HOST_NAME];
    char file[256];         /* base name of the run that was merged */
    uint32_t first_process; /* its processes end before the first process of the next host */
    struct host_clock clock;
    int64_t monotonic_offset; /* ns by which its CLOCK_MONOTONIC is ahead of that of the first host */
    int64_t wall_offset;      /* the same for its time of day */
    int64_t error;            /* ns by which both offsets can be wrong, or HOST_ERROR_UNKNOWN */
    uint64_t connections;     /* to other recordings */
    bool keeps_secrets;       /* its streams hold real values: store/mask.h */
    uint32_t tree;            /* not 0: its packed files conflict with those of another host, and are below HOST_TREE */
};

#define HOST_TREES "/.hosts/"
#define HOST_TREE HOST_TREES "%u"

/* The list belongs to the store. A run that was not merged has no hosts. store_process.host counts them from 1. */
bool hosts_read(struct store *s, const struct host **list, size_t *count, struct drd_error *e);
bool hosts_write(struct store *s, const struct host *list, size_t count, struct drd_error *e);
bool hosts_copy(struct store *from, struct store *to, struct drd_error *e);

/* The number of the host that a process ran on. 0 for the recorder, and if there are no hosts. */
uint32_t hosts_number_of(const struct host *list, size_t count, uint32_t process);
/* NULL if the run was not merged, and for the recorder. */
const struct host *host_of(struct store *s, uint32_t process);
bool hosts_are_merged(struct store *s);

#endif
