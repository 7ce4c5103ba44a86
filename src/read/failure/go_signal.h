/* The dump that a Go program prints when it gets a fatal signal. */
#ifndef DRD_FAILURE_GO_SIGNAL_H
#define DRD_FAILURE_GO_SIGNAL_H

#include <stdbool.h>

struct said;
struct voice;

/* Returns whether the line belongs to the heading of a dump. */
bool go_signal_read(struct said *w, struct voice *v, const char *line);

#endif
