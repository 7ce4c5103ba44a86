/* Where the sections `faults` and `lowers` of a probe file apply in a Go program. */
#ifndef DRD_PROBE_FAULT_SITES_H
#define DRD_PROBE_FAULT_SITES_H

#include "trace/inside.h"
#include "trace/lowering.h"

/* These try the user's probe file, and then the shipped ones. False: none has a section that fits the program. */
bool fault_sites_find(const char *program, struct inside_sites *out);
bool fault_settings_find(const char *program, struct lowering *out);

#endif
