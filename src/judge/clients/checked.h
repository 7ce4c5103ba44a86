/* The histories that the Go tests of a run gave to porcupine, and the first operation of each that no order explains.
 * The run keeps the result of the replay. */
#ifndef DRD_CLIENTS_CHECKED_H
#define DRD_CLIENTS_CHECKED_H

#include "history/operations.h"
#include "verdict/conclusion.h"

#define UNEXPLAINED_TEXT 160
#define UNEXPLAINED_MEMBERS 4
#define NO_OPERATION SIZE_MAX

/* Whether the test would have failed if porcupine had accepted the history. The run stores these numbers. */
enum check_effect { EFFECT_UNTRIED, EFFECT_UNKNOWN, EFFECT_FAILS_TEST, EFFECT_NONE, EFFECTS };

struct unexplained {
    /* The check. */
    uint32_t process;
    uint64_t task;
    uint64_t checked;  /* ns: when it ended */
    size_t operations; /* that it had */
    enum check_effect effect;

    /* Indexes into the history. The last two may be NO_OPERATION. */
    size_t operation;
    size_t
        source; /* the last operation whose effect the answer shows; for another model, the last to change the state */
    size_t missed; /* a write that had returned before the read began, and whose effect the answer lacks */

    /* For a read, its value and that of the order which got furthest, from shortly before their first difference on.
     * Otherwise `got` is "", and `expected` is the model's whole state, or "" if no order began. */
    char got[UNEXPLAINED_TEXT], expected[UNEXPLAINED_TEXT];

    /* Where a graph finds the answer. */
    uint64_t asked, answered; /* events; 0: unknown */
    uint64_t asked_store;     /* Not 0: the request began with the store to this address, and not with that event. */
    uint64_t input, output;   /* the addresses in the two interfaces */
    uint64_t member[UNEXPLAINED_MEMBERS]; /* addresses of the parts of the output that may be wrong; the rest is 0 */
};

struct checked {
    struct operations history;
    struct unexplained *unexplained; /* one for each check that failed */
    size_t count;
    bool is_stored;
    const struct unexplained *subject; /* of checked_conclude: the test failed because of that check */
};

/* No tracer may be open, and the store must not be held. A run without porcupine has an empty result. */
bool checked_read(struct checked *out, const struct run *run, struct drd_error *e);
void checked_fini(struct checked *c);

/* Sets verdict.checked if the test failed because porcupine had rejected a history. */
void checked_conclude(struct conclusion *c, const struct run *run);
void checked_free(struct checked *c); /* accepts NULL */

/* ---- checked_make.c ---- */

struct checked_process;
bool checked_add(struct checked *out, const struct checked_process *p, struct drd_error *e);

/* ---- effect.c ---- */

/* Replays the test with the opposite result of the check. EFFECT_UNTRIED: the replay failed. */
enum check_effect check_effect_try(const struct checked_process *p, const struct unexplained *u,
                                   const struct moment *m);

#endif
