/* Finds the source of a JVM's frame in a project of Maven or Gradle: MODULE/src/SET/LANGUAGE/PACKAGE/FILE. */
#ifndef DRD_SOURCE_JVM_FILES_H
#define DRD_SOURCE_JVM_FILES_H

#include <limits.h>

#include "replay/frames.h"

/* Looks in `module`, and then in all modules below `root`. False if several of those have the file. The frame's file
 * has the package's folders, or else its function has the package. */
bool jvm_source_find(const char *module, const char *root, const struct replay_frame *place, char out[PATH_MAX]);
/* The file below its source set, such as com/example/Foo.java. */
void jvm_source_name(const struct replay_frame *place, char out[PATH_MAX]);

#endif
