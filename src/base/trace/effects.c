/* What a call does, where its arguments decide. What they do not decide stands in calls.def. Freestanding: the shim
 * uses it too. */
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <sys/ipc.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>

#include "trace/calls.h"
#include "trace/numbers.h"

static unsigned flags_of(int64_t nr)
{
    const struct call_info *info = call_info(nr);
    return info ? info->flags : 0;
}

static int futex_waits(int64_t operation)
{
    switch (operation & FUTEX_CMD_MASK) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET:
    case FUTEX_LOCK_PI:
    case FUTEX_LOCK_PI2:
    case FUTEX_WAIT_REQUEUE_PI: return 1;
    default: return 0;
    }
}

/* Does the call say itself that it waits for nothing? */
static int is_look(int64_t nr, const int64_t a[6])
{
    struct call_limit limit = call_limit(nr, a);
    if (limit.form == CALL_LIMIT_MS)
        return (int)a[limit.argument] == 0;
    switch (nr) {
    case SYS_recvmsg:
    case SYS_sendmsg: return (a[2] & MSG_DONTWAIT) != 0;
    case SYS_recvfrom:
    case SYS_recvmmsg:
    case SYS_sendto:
    case SYS_sendmmsg: return (a[3] & MSG_DONTWAIT) != 0;
    case SYS_futex: return !futex_waits(a[1]);
    case SYS_open: return (a[1] & O_NONBLOCK) != 0;
    case SYS_openat: return (a[2] & O_NONBLOCK) != 0;
    case SYS_fcntl: return (int)a[1] != F_SETLKW && (int)a[1] != F_OFD_SETLKW;
    case SYS_ioctl: return (uint32_t)a[1] != 0xc0502100u; /* SECCOMP_IOCTL_NOTIF_RECV */
    case SYS_flock: return (a[1] & 4 /* LOCK_NB */) != 0;
    case SYS_wait4: return (a[2] & WNOHANG) != 0;
    case SYS_waitid: return (a[3] & WNOHANG) != 0;
    case SYS_io_getevents:
    case SYS_io_pgetevents: return a[1] <= 0;
    case SYS_msgsnd: return (a[3] & IPC_NOWAIT) != 0;
    case SYS_msgrcv: return (a[4] & IPC_NOWAIT) != 0;
    default: return 0;
    }
}

enum call_wait call_waits(int64_t nr, const int64_t argument[6])
{
    unsigned flags = flags_of(nr);
    if (!(flags & CALL_BLOCKS) || is_look(nr, argument))
        return CALL_WAITS_NOT;
    return flags & CALL_ON_DESCRIPTOR ? CALL_WAITS_FOR_DESCRIPTOR : CALL_WAITS;
}

/* A moment is no length: clock_nanosleep(2) with TIMER_ABSTIME, futex(2) but for FUTEX_WAIT, and message queues. */
struct call_limit call_limit(int64_t nr, const int64_t a[6])
{
    unsigned flags = flags_of(nr);
    struct call_limit limit = {(enum call_limit_form)(flags >> 12 & 3), (int)(flags >> 8 & 7)};
    int is_moment = (nr == SYS_clock_nanosleep && a[1] & TIMER_ABSTIME) ||
                    (nr == SYS_futex && (a[1] & FUTEX_CMD_MASK) != FUTEX_WAIT) || nr == SYS_mq_timedsend ||
                    nr == SYS_mq_timedreceive;
    if (is_moment)
        limit.form = CALL_LIMIT_NONE;
    return limit;
}

int call_gets_from(int64_t nr, const int64_t a[6])
{
    if (!(flags_of(nr) & CALL_GETS))
        return -1;
    switch (nr) {
    case SYS_recvmsg: return a[2] & MSG_PEEK ? -1 : 0;
    case SYS_recvfrom:
    case SYS_recvmmsg: return a[3] & MSG_PEEK ? -1 : 0;
    case SYS_sendfile: return 1;
    case SYS_tee: return -1; /* they stay */
    default: return 0;
    }
}

int call_puts_to(int64_t nr)
{
    if (!(flags_of(nr) & CALL_PUTS))
        return -1;
    switch (nr) {
    case SYS_splice:
    case SYS_copy_file_range: return 2;
    case SYS_tee: return 1;
    default: return 0;
    }
}

int call_opens(int64_t nr, const int64_t a[6])
{
    if (nr == SYS_fcntl)
        return (int)a[1] == F_DUPFD || (int)a[1] == F_DUPFD_CLOEXEC;
    if (nr == SYS_signalfd || nr == SYS_signalfd4)
        return (int)a[0] < 0;
    return (flags_of(nr) & CALL_OPENS) != 0;
}

int call_syncs(int64_t nr)
{
    return (flags_of(nr) & CALL_SYNCS) != 0;
}

/* These are the errors of writeback in fsync(2). After others, such as EINTR, the pages are still dirty. */
int call_sync_loses(int error)
{
    return error == EIO || error == ENOSPC || error == EDQUOT;
}
