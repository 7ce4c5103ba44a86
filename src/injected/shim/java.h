/* java.c: the call of the Java agent */
#ifndef DRD_SHIM_JAVA_H
#define DRD_SHIM_JAVA_H

#include "shim/shim.h"
#include "trace/java.h"

#pragma GCC visibility push(hidden)

static inline bool java_is_call(const struct call *call)
{
    return call->nr == SYS_prctl && ((int)call->arg[0] == JAVA_CALL || (int)call->arg[0] == JAVA_THROW_CALL);
}

void java_before_call(const struct call *call);          /* A sleep happens here, before the call's record. */
bool java_answer(const struct call *call, long *result); /* false: the simulator answers */

#pragma GCC visibility pop

#endif
