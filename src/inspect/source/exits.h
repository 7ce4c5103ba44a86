/* The guards before a line that would have left its block early: an `if` with a break, continue, return, goto or
 * throw, and Rust's `let ... else` and `?`. Brackets decide, so the indentation does not matter. */
#ifndef DRD_SOURCE_EXITS_H
#define DRD_SOURCE_EXITS_H

#include "replay/frames.h"

struct exit_guard {
    unsigned first, last; /* the lines of its condition */
    const char *word;     /* with which it leaves, such as "break"; NULL if the line `last` shows that */
};

/* Finds the guards from the line `from` on, the nearest first. `text` is the whole file. Returns their number. */
size_t exit_guards_find(const char *text, const struct replay_frame *place, unsigned from, struct exit_guard *out,
                        size_t most);

#endif
