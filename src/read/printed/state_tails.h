/* Decides whether a logger has added something after a line's log.
 *
 * One line cannot show that: "log=1:set x=1" may be the command "set" and a field, or a command without its quotes.
 * But a logger adds its fields to every line of an output, also where the end of the log is certain.
 *
 * A logger may also add an affix without a blank, as in "[log=1:a]". DRD does not guess where such a command ends. */
#ifndef DRD_PRINTED_STATE_TAILS_H
#define DRD_PRINTED_STATE_TAILS_H

#include "printed/state_line.h"
#include "util/map.h"

/* All zeros is ready for the first line. */
struct state_tails {
    struct map names;   /* by state_tail.name: where such a tail was seen */
    struct map bare;    /* the outputs that have a line whose log has no tail */
    struct map ends;    /* by output and id: the last entry of the latest line, if it was bare */
    struct map affixed; /* outputs */
};

/* The line is one that state_line_read has accepted, or has an affix. `output` identifies the process and its output.
 */
void state_tails_see(struct state_tails *all, uint64_t output, const struct state_line *line);
/* Call these two after all lines of the run were seen. */
bool state_tails_are_fields(const struct state_tails *all, uint64_t output, const struct state_line *line);
bool state_tails_spoil_end(const struct state_tails *all, uint64_t output, const struct state_line *line);
void state_tails_fini(struct state_tails *all);

#endif
