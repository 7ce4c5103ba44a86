/* Recognizes the processes of runners that may print nothing before their first test has ended. Their arguments or
 * their script show what they are. Such a process was cut off if it exits before it has printed its summary. */
#ifndef DRD_RUNNER_SILENT_H
#define DRD_RUNNER_SILENT_H

#include "runner/words.h"
#include "trace/reader.h"

/* It starts as zeros. */
struct silent_runner {
    const struct silent_row *row; /* NULL: the process is no interpreter that may run such tests */
    struct words argument;
    const char *script; /* in `argument`; NULL: it need not be read */
    int64_t script_fd;  /* 0: it is not open */
    bool is_runner;
    bool has_summary;
    bool is_quiet_pytest; /* results/rows.c knows its summary, so the fields above are not used. */
};

void silent_runner_see(struct silent_runner *s, const struct trace_event *event);
bool silent_runner_wants_reads(const struct silent_runner *s);
void silent_runner_fini(struct silent_runner *s);

#endif
