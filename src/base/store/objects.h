/* objects/ of the store directory: contents of packed files by their SHA-256, for all runs together: objects/ab/cdef... */
#ifndef DRD_STORE_OBJECTS_H
#define DRD_STORE_OBJECTS_H

#include <stdint.h>

#include "store/internal.h"

/* The content for a run in runs/ beside objects/; -1 if there is none. */
int objects_open(const char *run, const uint8_t *digest);
/* Puts one there. False: the run is in no store directory, or there is no room. */
bool objects_put(const char *run, const uint8_t *digest, const void *data, size_t size);

/* --- pack.c --- */

/* 1 there is such a table, 0 not, -1 error. */
int pack_is_table(struct store *s, const char *name, struct drd_error *e);

#endif
