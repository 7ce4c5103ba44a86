/* From a byte that a process read to the call that wrote it, over sockets and files. */
#ifndef DRD_WHY_LINKS_H
#define DRD_WHY_LINKS_H

#include "graph/graph.h"

struct byte_origin {
    const char *path; /* of the file that was read; NULL for a socket */
    uint32_t process; /* 0: the write is not known */
    uint64_t event;
    uint64_t offset; /* in the data of that call */
};

struct links *links_read(struct store *s);
void links_free(struct links *l); /* accepts NULL */
/* False: the input came from something else, such as a pipe. */
bool links_origin(const struct links *l, uint32_t process, const struct op *input, struct byte_origin *out);
uint32_t links_written_label(const struct graph *g, const struct byte_origin *origin); /* 0: not known */

#endif
