/* Files that belong to drd and lie beside it, or where `make install` puts them. */
#ifndef DRD_UTIL_INSTALLED_H
#define DRD_UTIL_INSTALLED_H

#include <limits.h>
#include <stdbool.h>

#include "util/error.h"

/* The agents for a JVM. A build without a JDK has none, and a build without ASM lacks the jars. */
#define INSTALLED_JVM_AGENT "libdrd_jvm.so"
#define INSTALLED_LINES_AGENT "drd_lines.jar"
#define INSTALLED_WATCH_AGENT "drd_watch.jar"

/* Where `name` is; DRD_SHIM, which names one of them, says where all are. False: nowhere. */
bool installed_find(const char *name, char path[PATH_MAX]);

/* Was drd built for a processor on which it records, simulates and replays programs? Everywhere else it reads runs. */
bool installed_drives(struct drd_error *e);

#endif
