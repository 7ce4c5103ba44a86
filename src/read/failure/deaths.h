/* Whether the death of a process was planned, and whether it came too late to be the failure.
 *
 * Unlike SIGSEGV, SIGKILL and SIGPIPE also end many processes as planned. No event shows a fatal signal that a process
 * sends to itself. So the death is a crash if the run shows that neither the test nor DRD sent the signal. A failpoint
 * is the exception: the node sends itself SIGKILL, and the test restarts it. */
#ifndef DRD_FAILURE_DEATHS_H
#define DRD_FAILURE_DEATHS_H

#include "store/store.h"

struct endings;
struct failure;
struct said_failure;

/* The sets have a bit for each signal. */
struct death {
    uint64_t requested;                 /* Another process or a fault may have sent these while it lived. */
    uint64_t raised;                    /* It sent these to itself, before anybody asked it to stop. */
    const struct store_process *reaper; /* NULL: nobody waited for it before being told to stop. */
    uint64_t reaped_event, reaped_time;
    uint64_t asked;   /* ns: when another process first sent it a signal such as SIGTERM; 0: never */
    bool was_awaited; /* Its reaper was blocked in that wait. */
    bool listens, has_accepted;
    bool leads_group;        /* It has made a process group of its own. */
    bool is_in_killed_group; /* A member sent SIGKILL to the whole group, as timeout(1) does, and died in that call. */
    bool has_killed_group;   /* It was that member. */
    bool is_unsent;          /* It died of a signal that neither DRD nor a finished call of the test sent. */
    bool is_unplanned;       /* That death counts as a crash. */
    bool is_uncaught;        /* It exited after a panic or an uncaught exception. */
    bool
        has_given_up; /* That counts as a crash: the test failed, and had neither expected it nor restarted the node. */
    bool is_late;     /* It died after the test had failed, or in the cleanup. */
    int hidden_status; /* of a late or planned death, if the list of statuses has -1 for it; else 0 */
};

void deaths_see_connection(struct death *d, const struct trace_event *event);
void deaths_see_wait(const struct endings *n, size_t parent, size_t child, const struct trace_event *event);
/* The event sends the signal, and may have reached `target`. */
void deaths_see_signal(const struct endings *n, size_t sender, size_t target, uint64_t signal_bit,
                       const struct trace_event *event);
/* The sender died in a call that sent SIGKILL to its own process group. */
void deaths_see_group_kill(const struct endings *n, size_t sender);
/* Needs f->command, and fills in f->crash. */
void deaths_classify(const struct endings *n, struct store *s, struct failure *f);
/* Continues when the output has been read. What a node printed before a late death names no failure. */
void deaths_see_failures(const struct endings *n, struct failure *f, struct said_failure *found, size_t count);
/* It belongs to a node, or its events so far show that it listens. */
bool deaths_is_server(const struct endings *n, size_t which);
/* Whether a server exited after a panic or an uncaught exception. */
bool deaths_have_panic(const struct endings *n);
/* Counts none of these deaths as a crash. */
void deaths_excuse(const struct endings *n);

#endif
