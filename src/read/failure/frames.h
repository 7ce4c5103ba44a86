/* Lines of stack traces, of all languages. */
#ifndef DRD_FAILURE_FRAMES_H
#define DRD_FAILURE_FRAMES_H

#include <stdbool.h>

#include "results/match.h"

/* Is this line a frame, innermost first? `previous` is the line before it: Go and Rust put the function there. */
bool frame_read(const char *line, const char *previous, struct match *out);

/* How the frames of one run are classified, and whether a project's own checks are read (own_check.c). */
struct frame_owners {
    bool is_old;      /* as earlier releases did, to find the fingerprints that they gave */
    bool has_changed; /* They classified some frame differently. */
};
/* Not the program's own: of the language, its library, a package or a test framework. `function` may be absent. */
bool frame_is_library(struct frame_owners *owners, struct match_text file, struct match_text function);
bool frame_was_library(const char *file, const char *function);

#endif
