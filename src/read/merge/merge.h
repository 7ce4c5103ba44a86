/* drd merge: one run from the recordings of several hosts.
 *
 *   survey.c   reads each recording once, for its connections that have only one end there
 *   match.c    finds the other ends, by addresses and bytes (traffic.h)
 *   clocks.c   places the recordings in time, by the rule that no byte is received before it is sent
 *   names.c    tells restarts from other hosts, and gives each process its number and name
 *   streams.c, faults.c, files.c, facts.c   write the merged run */
#ifndef DRD_MERGE_MERGE_H
#define DRD_MERGE_MERGE_H

#include "store/store.h"

#define MERGE_PEERS 8

struct merge_input {
    const char *path;
    const char *host; /* NULL: the host name in the run */
};

struct merge_options {
    const struct merge_input *input;
    size_t inputs;
    bool force;               /* place recordings without a connection to the others by their time of day */
    const volatile int *stop; /* nonzero: give up. May be NULL, as may the callbacks */
    void (*progress)(void *context, uint64_t done, uint64_t total);
    void (*warn)(void *context, const char *line);
    void *context;
};

/* Counts of TCP connections. */
struct merge_result {
    uint64_t matched;
    uint64_t translated;        /* matched, although the two ends saw different addresses */
    uint64_t ambiguous;         /* with several equally good other ends */
    uint64_t unrecorded;        /* carried bytes, and have no other end */
    char peer[MERGE_PEERS][64]; /* addresses that those were made to, and that belong to no recording */
    size_t peers;
};

/* `out` is a new, empty run. */
bool merge_runs(const struct merge_options *options, struct store *out, struct merge_result *result,
                struct drd_error *e);

/* Whether the text can be the name of a host: letters, digits, '.', '_' and '-'. */
bool merge_is_host_name(const char *text, size_t length);

#endif
