/* Finds the places that a replay reaches, but never for a node. Their lines report nothing, which looks like success.
 * One hit for a node clears a place, because a function may also serve other objects, or a node that has not started.
 */
#ifndef DRD_PROBE_STRAYS_H
#define DRD_PROBE_STRAYS_H

#include "probe/nodes.h"

/* A statement of this place needs a node. a->life is that node, or NULL. */
void strays_see(struct action *a, const struct probe_block *place, const struct statement *s);
/* Adds a note for each such place. `first` gets the first note, and stays empty if there is none. */
void strays_note(struct nodes *n, struct drd_error *first);

#endif
