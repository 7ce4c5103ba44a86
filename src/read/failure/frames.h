/* Lines of stack traces, of all languages. */
#ifndef DRD_FAILURE_FRAMES_H
#define DRD_FAILURE_FRAMES_H

#include <stdbool.h>

#include "failure/match.h"

/* Is this line a frame, innermost first? `previous` is the line before it: Go and Rust put the function there. */
bool frame_read(const char *line, const char *previous, struct match *out);
/* Not the program's own: of the language, its library, a package or a test framework. */
bool frame_is_library(const char *file, size_t length, const char *function, size_t function_length);

#endif
