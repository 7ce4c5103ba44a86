/* When the test failed. Nothing after that moment is a cause of the failure. See docs/stalls.md. */
#ifndef DRD_MOMENT_MOMENT_H
#define DRD_MOMENT_MOMENT_H

#include "failure/failure.h"
#include "flow/flow.h"
#include "util/json.h"

#define MOMENT_FACT "moment" /* It holds only numbers. */

enum moment_source {
    MOMENT_NONE,    /* Nothing failed. */
    MOMENT_CALL,    /* A replay found the call: t.Fatal, a failed assertion, a panic. */
    MOMENT_MESSAGE, /* The test printed its failure at once. */
    MOMENT_END,     /* The command exited, crashed or timed out, and no test reported a failure before. */
    MOMENT_UNKNOWN, /* The test's runner prints failures after the cleanup, and no replay has found the call. */
};

/* Whether the line that failed had been running for some time, as a wait or a slow request does. */
enum moment_wait { MOMENT_WAIT_UNASKED, MOMENT_WAIT_NO, MOMENT_WAIT_YES };

struct moment {
    enum moment_source source;
    /* The first event that is no longer before the failure, and the time of the failure. MOMENT_UNKNOWN: the message,
     * which may be much later. Not set for MOMENT_NONE and MOMENT_END. */
    struct flow_at at;
    uint64_t task; /* MOMENT_CALL: the goroutine's id, or the thread's number plus 1 */
    enum moment_wait wait;
    bool awaits_replay; /* moment_seek may find the call. */
};

/* A failed run. All of it is borrowed. */
struct moment_run {
    const struct run *run;
    const struct failure *failure;
};

/* What is known without a replay. It is about failure->item[0]. */
struct moment moment_load(const struct moment_run *run);
/* The moment as earlier releases took it, from the message alone. */
struct moment moment_of_message(const struct moment_run *run);
/* These replay the test, so no tracer may be open and the store must not be held. True: the run now stores more. */
bool moment_seek(const struct moment_run *run, const struct moment *m);
bool moment_seek_wait(const struct moment_run *run, const struct moment *m);
/* Reads the failure, and replays the test unless the run has the result. For callers without a conclusion. */
struct moment moment_find(const struct run *run);

static inline bool moment_is_known(const struct moment *m)
{
    return m->source != MOMENT_NONE && m->source != MOMENT_UNKNOWN;
}

/* Whether this event is known to have come after the failure. */
bool moment_precedes(const struct moment *m, struct store *s, uint32_t process, uint64_t event);
/* The key "moment" of an open object. */
void moment_json(const struct moment *m, const struct store_process *process, size_t processes, struct json_writer *j);

#endif
