/* Whether an operation belongs to its line. A compiler gives a nearby line to spills, reloads and constants, and moves
 * loads out of branches that never run. A row for such a line would be false. */
#ifndef DRD_WHY_PLACEMENT_H
#define DRD_WHY_PLACEMENT_H

#include "why/lines.h"

/* Whether the line's text has a name for the value. True if the source is missing. */
bool placement_names(struct why_graph *g, uint32_t op, const struct code_line *line);
/* `use` is a later operation that depended on it, or 0. */
bool placement_holds(struct why_graph *g, enum why_role role, uint32_t op, const struct code_line *line, uint32_t use);

#endif
