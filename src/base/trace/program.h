/* Can this program be recorded? The shim asks before it starts one, the recorder as well. */
#ifndef DRD_TRACE_PROGRAM_H
#define DRD_TRACE_PROGRAM_H

#include <stdbool.h>
#include <stdint.h>

#include "trace/spool.h"

/* What the loader has room for: program headers, and bytes of the path of ld.so. */
#define PROGRAM_HEADERS 64
#define PROGRAM_INTERPRETER 512

/* A system call, as the kernel answers it: -errno for an error. The shim has no libc to ask. */
typedef long kernel_call(long nr, long a, long b, long c, long d);

/* SPOOL_REASON_NONE: it can. Else why the program at `path` (or the interpreter of the script there) is left alone.
 * What cannot be read is taken to be fine: execve(2) will say what is wrong with it. */
enum spool_reason program_refuses(kernel_call *call, long directory, const char *path);

/* Is this a program that the loader can map, or a script that leads to one? Else it is left to execve(2), which can
 * still tell its caller what is wrong. */
bool program_starts(kernel_call *call, long directory, const char *path);

#endif
