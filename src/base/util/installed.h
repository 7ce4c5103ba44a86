/* Files that belong to drd and lie beside it, or where `make install` puts them. */
#ifndef DRD_UTIL_INSTALLED_H
#define DRD_UTIL_INSTALLED_H

#include <limits.h>
#include <stdbool.h>

#include "util/error.h"

/* The two agents for a JVM. A build without a JDK has neither, and a build without ASM lacks the second. */
#define INSTALLED_JVM_AGENT "libdrd_jvm.so"
#define INSTALLED_LINES_AGENT "drd_lines.jar"

/* Where `name` is; DRD_SHIM, which names one of them, says where all are. False: nowhere. */
bool installed_find(const char *name, char path[PATH_MAX]);

/* Was drd built for a processor on which it records, simulates and replays programs? Everywhere else it reads runs. */
bool installed_drives(struct drd_error *e);

#endif
