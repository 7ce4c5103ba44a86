/* The first screen for a node that exited by itself, and that the test then missed. */
#ifndef DRD_EXPLAIN_DIAGNOSTIC_EXIT_H
#define DRD_EXPLAIN_DIAGNOSTIC_EXIT_H

#include "explain/diagnostic.h"

struct account;

/* Sets the title if there is such a node. */
void diagnostic_from_exit(struct diagnostic *d, const struct account *a);
/* Adds the lines of FILES as notes. */
void diagnostic_add_files(struct diagnostic *d, const struct account *a, enum diagnostic_note_kind kind);
/* Quotes the last lines of the first node that exited, as far as the screen has room. */
void diagnostic_add_last_lines(struct diagnostic *d, const struct account *a);

#endif
