/* State lines that never reached the run, because Rust's test harness kept them. */
#ifndef DRD_CONCLUDE_CAPTURED_LINES_H
#define DRD_CONCLUDE_CAPTURED_LINES_H

#include "store/store.h"
#include "verdict/verdict.h"

/* Adds a gap if no source has shown a log, and a program of the run would have printed such lines. */
void captured_lines_note(struct verdict *v, struct store *s);

#endif
