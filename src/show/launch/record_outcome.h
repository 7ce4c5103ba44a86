/* The outcome of a new run, for the options of drd record and drd simulate that keep only failures. A command that
 * exits with 0 has not passed yet: DRD checks its run as drd triage does. */
#ifndef DRD_LAUNCH_RECORD_OUTCOME_H
#define DRD_LAUNCH_RECORD_OUTCOME_H

#include "record/recorder.h"
#include "triage/triage.h"

struct record_outcome {
    enum run_outcome outcome;
    int status;       /* for drd: the command's own if that is not 0 */
    bool is_left_out; /* The run is unchecked, because its tests were skipped or not found. */
    char text[sizeof((struct triage_result *)NULL)->story]; /* what the check found or lacked; "": nothing */
};

/* `command_status` is the exit code that the recorder gave. */
void record_outcome_read(struct record_outcome *out, const char *run, int command_status);
/* One line on stderr, if the command exited with 0 and the run has not passed. */
void record_outcome_print(const struct record_outcome *o);

/* For `--keep failure`: checks the run, and deletes it unless drd triage would fail it. A pass goes to the store's
 * passing runs instead, if the run `is_in_store`. Changes `kept` and `exit_code` of the result. */
void record_outcome_apply(const char *run, bool is_in_store, struct recorder_result *result);

#endif
