/* Calls that the recording answers in a replay, and that change the process itself: there they are made as well. */
#include "shim/shim.h"

#include <sys/prctl.h>
#include <sys/resource.h>

#include "shim/door.h"

/* The stack grows until the limit, and a program may see it end: getrlimit(2). Of other processes nothing is changed.
 */
static void limit_again(const struct call *call)
{
    bool is_own = call->nr == SYS_setrlimit || !call->arg[0] || (uint32_t)call->arg[0] == self.tid;
    int resource = (int)call->arg[call->nr == SYS_setrlimit ? 0 : 1];
    long limit = call->arg[call->nr == SYS_setrlimit ? 1 : 2];
    if (is_own && resource == RLIMIT_STACK && limit)
        RAW(SYS_setrlimit, RLIMIT_STACK, limit);
}

void call_again(const struct call *call, long result)
{
    const long *a = call->arg;
    if (result < 0)
        return;
    switch (call->nr) {
    case SYS_setrlimit:
    case SYS_prlimit64: limit_again(call); break;
    case SYS_mlock: /* madvise(2) stops at what is locked */
    case SYS_mlock2:
    case SYS_munlock:
    case SYS_mlockall:
    case SYS_munlockall: RAW(call->nr, a[0], a[1], a[2]); break;
    case SYS_modify_ldt:
        if (a[0] != 0 && a[0] != 2) /* which read */
            RAW(SYS_modify_ldt, a[0], a[1], a[2]);
        break;
    case SYS_prctl:
        if ((int)a[0] == PR_SET_TSC)
            tsc_set((int)a[1]);
        break;
    default: break;
    }
}

/* process_vm_writev(2): what other processes are given this way, no recording of theirs would know. */
long memory_written_by_number(struct call *call)
{
    const long *a = call->arg;
    const long own = RAW(SYS_getpid);
    if (shim_world == WORLD_TRACE) {
        long recorded = trace_call(call);
        if (recorded > 0)
            PROGRAM(SYS_process_vm_writev, own, a[1], a[2], a[3], a[4], a[5]);
        return recorded;
    }
    bool is_own = !simulated && (int)a[0] == (int)own;
    long result = is_own ? PROGRAM(SYS_process_vm_writev, a[0], a[1], a[2], a[3], a[4], a[5]) : -ENOSYS;
    live_note(call, result);
    return result;
}
