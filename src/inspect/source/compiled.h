/* The project's source files of recorded programs. A program may be gone, as after `go test`, so these functions read
 * DRD's copy of it. They skip the system's programs and libraries. */
#ifndef DRD_SOURCE_COMPILED_H
#define DRD_SOURCE_COMPILED_H

#include "program/build_id.h"
#include "store/store.h"

typedef void compiled_visit(void *context, const char *file); /* as in source_files_visit */

void compiled_object_visit(struct store *s, const char *path, const struct build_id *id, compiled_visit *visit,
                           void *context);
/* Of the program with which a process began, and of its libraries. It visits nothing for a forked process. */
void compiled_process_visit(struct store *s, uint32_t process, compiled_visit *visit, void *context);

#endif
