/* A line in which a node prints its state is data for printed/state.h. No reader of logs takes it for a message. */
#ifndef DRD_UTIL_STATE_MARKER_H
#define DRD_UTIL_STATE_MARKER_H

#include <stdbool.h>
#include <string.h>

#define STATE_MARKER "DRD state"
#define STATE_MARKER_LENGTH (sizeof STATE_MARKER - 1)

static inline bool line_is_state(const char *line)
{
    const char *marker = strstr(line, STATE_MARKER);
    return marker && strpbrk(marker, "={");
}

#endif
