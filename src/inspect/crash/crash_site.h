/* The place at which a program in C or C++ crashed, from the stack of its replay.
 *
 * The top of that stack only reports the crash: abort(), a signal handler, or the function that an assertion macro
 * calls. Such a function can have any name, or none. But its caller passes it constants, such as the condition and the
 * file, and the process then prints them. */
#ifndef DRD_CRASH_CRASH_SITE_H
#define DRD_CRASH_CRASH_SITE_H

#include "failure/statement.h"
#include "replay/frames.h"

struct crash_site {
    uint32_t process; /* 0: there is none */
    uint64_t event;   /* replay_frames has the stack at this event. */
    struct replay_frame place;
    bool is_fault;     /* The processor stopped the program there. */
    bool is_assertion; /* The code there reported its own file or line. */
    char message[400]; /* the line that it printed; may be empty */
    uint64_t message_event;
    struct statement_mark statement; /* at `place` */
    char identity[600];              /* what tells it from other crashes: functions and constants, or else addresses */
};

/* False if no replay has looked at this process yet. */
bool crash_site_load(struct crash_site *out, struct store *s, uint32_t process);
bool crash_site_is_due(struct store *s, uint32_t process); /* None is stored, or a better one can be found now. */
/* Replays the process, and stores the result in the run. Returns whether crash_site_load gives a site now. An exit has
 * a site only after a fault or an assertion. `status` is as waitpid(2) gives it. */
bool crash_site_seek(const struct run *run, const struct store_process *p, int status);

/* ---- placing.c ---- */

struct crash_handler {
    size_t frames;   /* at the top of the stack; 0: no handler of a crash is running */
    bool is_in_libc; /* The signal arrived there. */
    bool is_of_abort;
};
struct crash_handler crash_handler_find(struct store *s, uint32_t process, uint64_t event,
                                        const struct replay_frame *frame, size_t frames);

struct last_output;
struct stack;
/* False if the stack shows no crash in C or C++. */
bool crash_site_place(struct crash_site *out, const struct stack *stack, const struct last_output *output, int status);

#endif
