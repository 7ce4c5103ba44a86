/* The code that a run loaded: programs, libraries, class files, jars and Python modules. All of it is known from the
 * run alone, since the next build overwrites the files. */
#ifndef DRD_REPLAY_LOADED_H
#define DRD_REPLAY_LOADED_H

#include "store/store.h"
#include "util/map.h"

struct loaded_code {
    char *path;
    uint64_t digest; /* of the file, or of one part that was read */
    uint64_t role;   /* Another build of the file has the same role. A file may have several. 0: none */
};

struct loaded {
    struct loaded_code *code; /* in the order of the processes */
    size_t count;
    struct map digests;
    struct map names; /* by role: the name under which each node started its first program of the project */
    bool is_partial;  /* The content of some file is not known. */
};

void loaded_read(struct loaded *l, const struct run *run);
void loaded_fini(struct loaded *l);

#endif
