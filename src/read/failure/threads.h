/* Exceptions that ended one thread of a process.
 *
 * Python, Java, Ruby and Erlang announce such an exception in a fixed format. Rust prints the same for a panic that is
 * caught, and any program may log a stack trace. These count only if the thread that wrote them then exited. */
#ifndef DRD_FAILURE_THREADS_H
#define DRD_FAILURE_THREADS_H

#include "failure/failure.h"

#define FAILURE_THREADS 32

enum thread_report {
    THREAD_LOGGED,   /* The program caught the exception, and printed its stack. */
    THREAD_PANICKED, /* Rust */
    THREAD_UNCAUGHT, /* The runtime says that it ended the thread. */
};

struct failure_thread {
    struct failure_item item;
    enum thread_report report;
    char name[64]; /* "": it was not printed */
    uint64_t time;
};

/* Leaves in f->thread only the threads that ended, the earliest first. Reads the output of a run that passed, if
 * failure_read has not. A run that cannot be read has none. */
void failure_threads_find(struct failure *f, const struct run *run);

#endif
