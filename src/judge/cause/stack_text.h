/* A stack as a runtime prints it: Python's traceback, or a trace of Java, JavaScript, Go and the like. */
#ifndef DRD_CAUSE_STACK_TEXT_H
#define DRD_CAUSE_STACK_TEXT_H

#include "replay/frames.h"

/* Returns the number of frames, innermost first. It skips all lines that are no frames. */
size_t stack_text_read(const char *text, struct replay_frame *out, size_t most);

#endif
