/* arch_prctl(2): where %gs leads to is the gate's affair, as %fs is the program's. */
#include "shim/shim.h"

#include <asm/prctl.h>

void thread_self_set(const void *slot)
{
    RAW(SYS_arch_prctl, ARCH_SET_GS, slot);
}

/* What it sets belongs to the thread, a replay's too. libc's start belongs to the recording, and sets %fs. */
long processor_call(const struct call *call)
{
    if (call->arg[0] == ARCH_SET_GS || call->arg[0] == ARCH_GET_GS)
        return -EPERM;
    return RAW(SYS_arch_prctl, call->arg[0], call->arg[1]);
}
