/* The record of checks: all that a verdict rests on. Every command takes its status and its words from this record and
 * from the outcome beside it. The model's clusters hold one more part, their basis (raft/basis.h). */
#ifndef DRD_CHECKS_RECORD_H
#define DRD_CHECKS_RECORD_H

#include "checks/evidence.h"
#include "checks/gaps.h"
#include "checks/seen.h"
#include "store/missing.h"

/* The probe file whose facts the model has. */
enum probe_origin {
    PROBES_NONE,
    PROBES_SHIPPED,
    PROBES_GUESSED,
    PROBES_OWN,
    PROBES_OWN_COPY, /* The project has no such file here, and the run has its text. */
};

struct check_record {
    struct evidence evidence;
    struct gaps gaps;
    struct missing_list missing; /* processes and calls that the recording lacks */
    enum completion completion;
    enum probe_origin probes;
    char guessed[96];       /* with PROBES_GUESSED: the type of the nodes, "raft.Raft" */
    bool is_watched;        /* The run was made with --watch-state. */
    bool has_compared_data; /* Replays compared the nodes' state machines. */
    bool has_unread_peers;  /* Servers of one program exchanged messages that could not be read. */
};

#endif
