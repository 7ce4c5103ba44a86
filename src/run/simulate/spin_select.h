/* A goroutine that spins in a select, as on a closed channel.
 *
 * Go shuffles the cases in each round, so the shim's single steps find no cycle. The simulator therefore samples where
 * the thread is. A sample does not stop the thread, so a run in which no such loop is found stays the same. */
#ifndef DRD_SIMULATE_SPIN_SELECT_H
#define DRD_SIMULATE_SPIN_SELECT_H

#include "simulate/machine.h"

/* The samples of one turn of a thread. It begins as {0}. */
struct select_samples {
    bool has_looked;           /* for the runtime's function */
    uint64_t entry, end;       /* of that function; 0: the program has none */
    unsigned all, inside;      /* samples */
    unsigned repeats;          /* of `loop`, in a row, among the samples inside */
    char loop[SPIN_LOOP_TEXT]; /* as SIMULATE_LOOP_FACT */
};

/* Takes the registers that the shim has noted for the latest probe, if there are any. */
void select_sample_take(struct select_samples *s, struct machine *m, pid_t pid);
/* Whether the samples show a loop that does little else than its select. */
bool select_spins(const struct select_samples *s);

#define LOOP_FRAMES 32 /* Unoptimized C++ and Rust have many frames of their libraries. */
struct replay_frame;
/* Reads up to LOOP_FRAMES frames of the stack of the shim's registers, and returns their number. */
size_t loop_frames_read(const struct machine *m, pid_t pid, bool has_python, struct replay_frame *frame);
/* The innermost frame that has a line of the project, or NULL. */
const struct replay_frame *loop_frame_find(const struct replay_frame *frame, size_t frames);
/* Writes the innermost line of the project in the stack of the shim's registers. Leaves `out` if there is no such line.
 */
void loop_line_read(const struct machine *m, pid_t pid, char out[SPIN_LOOP_TEXT]);

#endif
