/* Whether this machine allows overload, which records isolated copies of a test on one processor. */
#ifndef DRD_CATCH_OVERLOAD_H
#define DRD_CATCH_OVERLOAD_H

#include <stdbool.h>

#define OVERLOAD_FORBIDDEN "this machine forbids the namespaces or mounts that isolate copies of a test"

bool overload_is_forbidden(void);

#endif
