/* Has a replayed Go process apply probe files to itself, with the resident engine (src/inspect/resident). That saves
 * two context switches and several reads of its memory at each hit. */
#ifndef DRD_PROBE_RESIDENT_H
#define DRD_PROBE_RESIDENT_H

#include "probe/apply.h"
#include "probe/origins.h"
#include "probe/table.h"

struct resident_request {
    uint64_t events; /* of the process */
    uint32_t number; /* likewise */
    enum probe_mode mode;
    size_t files;
    bool fills_table;
    struct origins_wanted origins; /* Its `until` is 0 if none are. */
    size_t bytes_enough;           /* of the table */
    char text[]; /* the node, its program, `sought`, then the name and the text of each file; each ends with a zero */
};

/* It lies at the start of the engine's heap, and is complete after each hit. */
struct resident_result {
    struct nodes nodes;
    struct probe_file *file[FILES_MOST];
    struct table table;
    struct origins origins;
};

/* The `offer` of a session whose context is a struct nodes. */
enum session_offer resident_offer(void *nodes, struct tracer *t, const struct store_process *p, struct drd_error *e);

#endif
