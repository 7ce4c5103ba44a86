/* The lines that the hooks of --watch-state write: docs/dev/watch.md. The first reading of a run collects them for the
 * guess. Each later reading turns them into the state lines that the nodes would have printed. */
#ifndef DRD_PRINTED_WATCH_H
#define DRD_PRINTED_WATCH_H

#include "printed/watch_guess.h"
#include "printed/watch_steps.h"

#define WATCH_FILE_FACT "watch_file" /* of the run: the chosen fields, as a probe file */

struct hook_problem {
    uint32_t process;
    char *text;
};

/* Set the first two members and the listener of `steps`, and leave the rest zero. */
struct watch {
    const struct store_process *process;
    size_t processes;
    struct watch_steps steps;

    struct watch_guess *guess;
    bool has_chosen;
    bool has_nodes;
    struct map loaded; /* the processes whose hook has written a line */
    json_t *stacks;    /* by the bytes that a line has for them */
    struct hook_problem *problem;
    size_t problems;
};

void watch_begin(struct watch *w, struct store *s);
void watch_fini(struct watch *w);

/* Returns false if the line is not a hook's. */
bool watch_see(struct watch *w, const struct output_line *out);
void watch_reading_end(struct watch *w);

/* Prints one line for each hook that had a problem, and for each program that did not load its hook. */
void watch_warnings_print(const struct watch *w, FILE *out);

#endif
