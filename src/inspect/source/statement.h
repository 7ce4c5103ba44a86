/* The statement at which a program failed. A function's name does not identify it: statements move between functions,
 * and one function can fail at several statements. */
#ifndef DRD_SOURCE_STATEMENT_H
#define DRD_SOURCE_STATEMENT_H

#include "failure/statement.h"
#include "replay/frames.h"

/* Reads the line of `place` in the source as process `p` ran it. All 0 if that source is not on this machine. */
struct statement_mark statement_read(struct store *s, const struct store_process *p, const struct replay_frame *place);
/* Only the shape, which needs no run. `text` has blanks in place of comments. 0: the line has no code. */
uint32_t statement_shape(const char *path, const char *text, unsigned line);

#endif
