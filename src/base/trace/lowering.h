/* The settings of a Go library that the plan step `settings low` lowers, so that a short run takes snapshots. A probe
 * file names them (probe/fault_sites.c), the shim changes them (shim/lower.c), and the run keeps what the shim found
 * (store/lowered.h). */
#ifndef DRD_TRACE_LOWERING_H
#define DRD_TRACE_LOWERING_H

#include "trace/inside.h"

#define LOWERING_PROGRAMS 16
#define LOWERING_SETTINGS 8

enum lowering_result { LOWERING_NONE, LOWERING_RAISED, LOWERING_DONE }; /* A later one replaces an earlier one. */

struct lowering_setting {
    char name[48];
    struct inside_path path;
    uint64_t usual, low; /* the library's default, and the new value */
    bool is_time;        /* Its values are ns. */
    uint8_t result;      /* enum lowering_result */
    uint64_t found;      /* the program's own value, if there is a result */
};

/* The settings of one program. */
struct lowering {
    uint32_t object;  /* an index into schedule.object */
    uint32_t address; /* in the file: the entry of the function that takes the settings */
    uint32_t settings;
    struct lowering_setting setting[LOWERING_SETTINGS];
};

#endif
