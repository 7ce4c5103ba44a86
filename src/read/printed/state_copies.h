/* A logger may write each line to several outputs, such as the terminal and a file. The copies may have different
 * formats, and one of them may come late. Only the first copy of a line counts. */
#ifndef DRD_PRINTED_STATE_COPIES_H
#define DRD_PRINTED_STATE_COPIES_H

#include "printed/state_line.h"
#include "util/map.h"

/* All zeros is ready for the first line. */
struct state_copies {
    struct map outputs; /* by process and output */
    struct map lines;   /* by process and content: the output that had the line first */
    struct map series;  /* by process and the content of an output's first line: how far such outputs have come */
};

/* Notes the next line of an output, and returns whether another output had it before. `line` is NULL if the line is
 * not usable. */
bool state_copies_see(struct state_copies *all, uint32_t process, uint64_t output, const struct state_line *line);
void state_copies_fini(struct state_copies *all); /* leaves all zeros */

#endif
