/* Files that are taken for runs: what CI, git and people make of one. */
#ifndef DRD_STORE_FOREIGN_H
#define DRD_STORE_FOREIGN_H

#include <stddef.h>

/* What a file is by its first bytes, and what to do, to be put behind "not a DRD run"; "" if that is not known. */
const char *foreign_hint(const void *head, size_t length);

#endif
