/* What the files of src/run/replay share about one replay. */
#ifndef DRD_REPLAY_SESSION_H
#define DRD_REPLAY_SESSION_H

#include <signal.h>
#include <unistd.h>
#include <time.h>

#include "replay/manifest.h"
#include "replay/plan.h"
#include "replay/replay.h"
#include "replay/root.h"
#include "replay/silence.h"
#include "replay/stage.h"
#include "util/monotonic.h"

/* A started group. */
struct slot {
    const struct replay_plan_group *group; /* NULL: free */
    pid_t leader;                   /* also the number of its process group */
    uint64_t events;                /* consumed by all members when last looked at */
    struct silence silence;
    bool hung;
};

struct replay {
    struct store *store;
    const struct store_process *process;
    size_t count;
    struct replay_options options;
    struct replay_plan plan;
    struct stage stage;
    bool by_loader;                /* as all processes of a run, or none */
    struct root root;              /* once a file was missed here, and the run or this machine has kept it */
    bool is_kept;                  /* all that is missed is in the files that were kept for all runs */
    char **library;                /* files that staged processes map after their start */
    struct build_id *library_id;
    size_t libraries;
    char **data_file; /* those of them that are no programs, and were found to have the recorded contents */
    size_t data_files;
    struct replay_result *result;  /* by index, as all below */
    struct replay_file **header;   /* NULL where not staged */
    int *wait_status;              /* -1: not seen to end */
    uint64_t done_events;          /* of groups that have ended */
    uint64_t echoed;               /* the latest of theirs */
    struct slot *slot;
    size_t slots, next_group;
    sigset_t taken, old_mask;       /* blocked and waited for between session_begin and session_end */
    struct sigaction old_child;
    bool has_begun;
};

/* The replayed process reports its own pid. It must not be able to point drd or gdb at another process. */
static inline bool session_owns(const struct replay *r, uint32_t pid)
{
    const pid_t group = pid ? getpgid((pid_t)pid) : -1;
    for (size_t i = 0; i < r->slots; i++) {
        if (r->slot[i].group && r->slot[i].leader == group)
            return true;
    }
    return false;
}

/* Whole events: the one that a killed process was in the middle of cannot be replayed. */
static inline uint64_t replayable(const struct store_process *p)
{
    return p->events - (p->draft && p->events ? 1 : 0);
}

/* For the tracer, in place of replay_run. session_stage makes the first group that of the first slot, and stages it. */
bool session_begin(struct replay *r, struct drd_error *e);
bool session_stage(struct replay *r, struct drd_error *e);
void session_end(struct replay *r); /* also if session_begin failed */
/* session_begin and session_end call these. A session whose processes are all stopped may release the signals for a while. */
void session_take_signals(struct replay *r);
void session_release_signals(struct replay *r);
/* The group of the first slot has ended early: `e` gets the reason. Returns false. */
bool session_explain_start(struct replay *r, struct drd_error *e);

/* check.c: the first record of a stream, and all of them against this machine. */
bool session_manifest(struct replay *r, size_t index, struct manifest *m, struct drd_error *e);
bool session_check(struct replay *r, struct drd_error *e);
void session_notice(struct replay *r, const char *line);
/* Something is not here as it was recorded. True if the run is a pack and its files are in place from now on; else `missing`
 * may say why they could not be. */
bool session_pack(struct replay *r, struct drd_error *missing);
/* The directory that the files of the processes are below; NULL: "/". */
const char *session_root(const struct replay *r);

/* Puts a file that was mapped after the start in place. Fails if it is neither here nor kept. */
bool session_library(struct replay *r, const char *path, const struct build_id *recorded, struct drd_error *e);

/* scan.c: all libraries that the staged stream of a process says were mapped later, and the last fork that leads to a process
 * of the plan: an ancestor that nobody asked for may stop after it (*fork_end: sequence of the event behind it, or 0). */
bool session_scan(struct replay *r, size_t index, uint64_t *fork_end, struct drd_error *e);
/* Checks the same files, without staging the stream. */
bool session_scan_stored(struct replay *r, size_t index, struct drd_error *e);

/* Start the program of a group whose members are staged. */
bool session_launch(struct replay *r, struct slot *slot, struct drd_error *e);

uint64_t session_processor_time(const struct replay *r); /* ns, of the processes that run now */
/* Updates slot->events. True: the group has made no progress for `patience` ns (replay/silence.h). */
bool session_slot_hangs(const struct replay *r, struct slot *slot, uint64_t patience);

#endif
