/* The Go program of a process that runs now. */
#ifndef DRD_REPLAY_LIVE_GO_H
#define DRD_REPLAY_LIVE_GO_H

#include "program/go.h"

/* Opens the program at the addresses that it has in the process. NULL: the process has no Go program. */
struct go_program *live_go_open(uint32_t pid);

#endif
