/* Where the `faults` section of a probe file applies in a Go program (trace/inside.h). */
#ifndef DRD_PROBE_FAULT_SITES_H
#define DRD_PROBE_FAULT_SITES_H

#include "trace/inside.h"

/* Tries the user's probe file, and then the shipped ones. False: none has a section that fits the program. */
bool fault_sites_find(const char *program, struct inside_sites *out);

#endif
