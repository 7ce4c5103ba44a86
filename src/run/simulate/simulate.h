/* drd simulate: one run in the simulated world, recorded as any other. */
#ifndef DRD_SIMULATE_SIMULATE_H
#define DRD_SIMULATE_SIMULATE_H

#include "record/recorder.h"
#include "simulate/follow.h"
#include "simulate/model.h"
#include "simulate/plan.h"

/* How a world came to an end that no command and no plan had ended. The run has it as facts: "world_end", one of these
 * names, and "world_end_text", the same for people. */
enum simulate_end {
    SIMULATE_GOES_ON,
    SIMULATE_WAITS, /* every process waits for ever */
    SIMULATE_SPINS, /* a thread computes, or stands still, without a system call */
    SIMULATE_UNFIT, /* a program was started that cannot be simulated: nothing can be said of its run */
    SIMULATE_FAILS, /* anything else, as the time limit */
    SIMULATE_LIMIT, /* the command ran past the plan's limit: a hang */
    SIMULATE_UNPLACED, /* no program has the line of a hold or sleep: the run is not the one that the plan describes */
    SIMULATE_CRAWLS, /* with `ends_if_crawling`: threads wait in loops all the time */
    SIMULATE_BROKEN, /* the workload printed `DRD broken` */
    SIMULATE_MEMORY, /* the plan's memory limit was reached: SIMULATE_MEMORY_FACT */
    SIMULATE_ENDS
};
extern const char *const simulate_end_names[SIMULATE_ENDS];

#define SIMULATE_FIRST "/.first/" /* In an overlay, this directory may replace the command's own program, by its base name. */
#define SIMULATE_UNSTRUCK_FACT "unstruck" /* Faults were asked for, and none hit a node. */
#define SIMULATE_RECOVERY_FACT "recover_within" /* simulate_options.recovery, for the commands that judge the run */
#define SIMULATE_UNMET_FACT "plan_unmet" /* the first fault, sleep or change of an event that had no effect */
#define SIMULATE_MODEL_FACT "model_digest" /* of the model that added its faults to the fact "plan" */
#define SIMULATE_GIVEN_FACT "plan_given"   /* the plan without those faults */
#define SIMULATE_RESUMED_FACT "follow_ns"  /* the recording's clock at the moment from which the run resumed it */
/* How long the simulation lasted. The last event of a program that never reads the clock may have a much earlier time. */
#define SIMULATE_ELAPSED_FACT "world_ns"
/* The run has this fact if most of its time was charged for work. A busy program may need much less natively. */
#define SIMULATE_CHARGED_FACT "charged_ns"
/* With SIMULATE_SPINS, the message may end with this and the project's frame. Earlier releases lack that part, so the
 * fingerprint omits it. */
#define SIMULATE_SPIN_CALLER ", called from "
#define SIMULATE_POLLS_FACT "node_polls" /* With SIMULATE_CRAWLS: the loop was a node's, and read the clock. */
/* "FILE:LINE FUNCTION" of a loop in which a thread waited when the run crawled or was stopped. */
#define SIMULATE_LOOP_FACT "busy_loop"
/* "PROCESS ALLOCATED LIMIT": the number of the process that reached the limit, and two sizes in bytes. The process is 0 if the
 * simulated files reached it. */
#define SIMULATE_MEMORY_FACT "memory_reached"

struct simulate_options {
    uint64_t seed;
    struct plan *plan;         /* NULL: none. Its steps are marked as they come to pass; what --faults draws is added to it */
    const struct model *model; /* faults are drawn from it too, NULL: none */
    struct follow *follow;     /* a recording that the world goes on from; NULL: it begins anew */
    uint64_t time_limit;       /* ns of the world, 0: none. Beyond it the run ends, result->exit_code is DRD_EXIT_TIMEOUT */
    bool ends_if_crawling;
    bool names_servers; /* even without a model: servers.h */
    uint64_t patience;         /* ns of processor time that a thread may take without a system call, 0: ten seconds */
    uint64_t recovery;         /* seconds in which the cluster must commit again after its faults; 0: not checked */
    const char *overlay;       /* absolute; a file or a link OVERLAY/PATH takes the place of PATH, and a FIFO hides it. NULL: none */
    uint64_t newest_file;      /* ns since 1970; real files that were made later do not exist. 0: all do */
    const char *visit_log;     /* as in struct schedule_options. The plan must have a step such as `loops timed`. */
    struct host_trial *host_trial; /* NULL, or it is filled, and the run ends as soon as its workload is ready */
    bool (*find_sites)(const char *program, struct inside_sites *out); /* for faults inside a process; may be NULL */
    bool (*find_settings)(const char *program, struct lowering *out); /* for `settings low`; may be NULL */
};

/* Runs options->command in that world. options->world is set here. As recorder_run. What the run follows from stands in it as facts:
 * "seed", "argv" (JSON), "directory", "plan". */
bool simulate_run(struct recorder_options *options, const struct simulate_options *simulate, struct recorder_result *result,
                  struct drd_error *e);

#endif
