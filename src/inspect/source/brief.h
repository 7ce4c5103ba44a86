/* A value in a few words, to stand beside a line of source. */
#ifndef DRD_SOURCE_BRIEF_H
#define DRD_SOURCE_BRIEF_H

#include "source/excerpt.h"
#include "values/value.h"

/* Fills in `out->text` for `out->name`. False if the value cannot be read, or says nothing in so little room: a lock, a
 * function, a large struct. Secrets are masked. */
bool brief_write(struct reader *r, struct value v, struct excerpt_value *out);

#endif
