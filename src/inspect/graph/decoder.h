/* Decodes instructions, also of code that never ran. drd_machine does the work. */
#ifndef DRD_GRAPH_DECODER_H
#define DRD_GRAPH_DECODER_H

#include <stddef.h>

#include "code/instruction.h"
#include "util/error.h"

struct decoder;
struct decoder *decoder_open(struct drd_error *e);
void decoder_close(struct decoder *d); /* accepts NULL */
/* Returns the instructions in the bytes at `pc`, to be freed. NULL if the decoder has failed. */
struct insn *decoder_read(struct decoder *d, uint64_t pc, const void *bytes, size_t size, size_t *count);

#endif
