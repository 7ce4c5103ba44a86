/* Reads the variables of excerpts in a replay, with a breakpoint at the start of each line. */
#ifndef DRD_SOURCE_VALUES_H
#define DRD_SOURCE_VALUES_H

#include "source/excerpt.h"
#include "tracer/inspector.h"

/* The excerpts have their lines, and are of the inspector's process. One pass serves all of them. For a failure it also
 * finds the caller, the function and the file's whole path. It leaves the inspector without points. False if a signal
 * interrupted it. */
bool values_read(struct excerpt **x, size_t count, struct inspector *in);

#endif
