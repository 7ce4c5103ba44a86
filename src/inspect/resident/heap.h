/* The resident engine's malloc(3). Its memory is a memfd, so drd can read the results after the process has ended. */
#ifndef DRD_RESIDENT_HEAP_H
#define DRD_RESIDENT_HEAP_H

#include <stddef.h>

/* Returns the first bytes of the heap, at RESIDENT_HEAP. They are zero, and malloc never returns them. */
void *heap_begin(size_t reserved);

#endif
