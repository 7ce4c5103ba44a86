/* The panics of a Rust process, found with breakpoints in a replay. The test harness prints a panic only when its test
 * has ended, and never if the test hangs. */
#ifndef DRD_WAITS_PANICS_H
#define DRD_WAITS_PANICS_H

#include "tracer/tracer_stack.h"

#define PANIC_FRAMES 6

struct rust_panic {
    uint64_t event; /* the next one */
    uint64_t time;  /* ns */
    uint32_t thread, tid;
    char file[256]; /* the location in its message */
    unsigned line;
    char message[256];                       /* "" if it is no text */
    struct replay_frame frame[PANIC_FRAMES]; /* from the first one that is the program's own */
    size_t frames;
};

struct panics {
    struct rust_panic *item; /* in the order in which they happened; the caller frees it */
    size_t count;
};

/* What the run has stored. Without that, it replays the process if `may_replay` is set, and stores the result. There
 * are none if the process cannot be replayed, or is no Rust program with symbols. */
struct panics panics_read(const struct run *run, uint32_t process, bool may_replay);

/* Runs to the start of the first panic that `is_wanted` accepts, or else to the event `until`. That panic has no
 * message and no frames yet. The stop's reason is TRACER_HIT if there is one. */
const struct tracer_stop *panics_run_to(struct tracer *t, uint64_t until,
                                        bool (*is_wanted)(const void *context, const struct rust_panic *panic),
                                        const void *context, struct drd_error *e);

#endif
