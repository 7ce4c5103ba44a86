/* What x86-64 has and arm64 has not, or not yet. */
#include "shim/shim.h"

/* arch_prctl(2) is a call of x86-64 alone. */
long processor_call(const struct call *call)
{
    (void)call;
    return -ENOSYS;
}

/* Protection keys, pkeys(7): the kernel is one that has none. It gives them out since 6.12, on processors that have
 * them. */
bool keys_are_used;

void keys_enter(const ucontext_t *frame)
{
    (void)frame;
}

long keys_call(struct call *call)
{
    if (shim_world == WORLD_TRACE)
        return trace_call(call);
    live_note(call, -ENOSYS);
    return -ENOSYS;
}
