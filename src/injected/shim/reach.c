/* The files of the recording and of /proc, from wherever the process is. Whoever gets another root directory or other
 * mounts keeps descriptors of them beforehand, high up, where no program counts on a free one; the programs that it
 * becomes inherit them. To the program they are not there. chroot(2), mount_namespaces(7). */
#include "shim/shim.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/resource.h>

#include "shim/door.h"

enum { KEPT_SPOOL, KEPT_PROC, KEPT_LOADER, KEPT };
#define HIGH 1001

static long first; /* of the descriptors that are kept; 0: none, the paths lead there */

void reach_inherited(long descriptor)
{
    first = descriptor;
}

long reach_kept(void)
{
    return first;
}

long reach_loader(void)
{
    return first ? first + KEPT_LOADER : -1;
}

static long number_choose(void)
{
    struct rlimit limit;
    if (RAW(SYS_prlimit64, 0, RLIMIT_NOFILE, 0, &limit) || limit.rlim_cur > HIGH + KEPT)
        return HIGH;
    return limit.rlim_cur > 2 * KEPT ? (long)limit.rlim_cur - KEPT : 0;
}

/* False: one of the numbers is taken, or the file cannot be opened. */
static bool keep(long number, const char *path, long flags)
{
    long fd = RAW(SYS_open, path, flags | O_CLOEXEC, 0);
    long kept = fd < 0 ? fd : RAW(SYS_fcntl, fd, F_DUPFD, number);
    if (fd >= 0)
        RAW(SYS_close, fd);
    if (kept >= 0 && kept != number)
        RAW(SYS_close, kept);
    return kept == number;
}

static void keep_all(void)
{
    long number = number_choose();
    const char *const path[KEPT] = {environment_kept(SPOOL_ENV_DIR), "/proc", program_loader()};
    for (long i = 0; number && i < KEPT; i++) {
        if (path[i] && keep(number + i, path[i], O_PATH))
            continue;
        while (i--)
            RAW(SYS_close, number + i);
        return;
    }
    first = number;
}

/* Before a call after which paths may lead elsewhere. */
void reach_before(const struct call *call)
{
    bool leaves = call->nr == SYS_chroot || call->nr == SYS_pivot_root || call->nr == SYS_mount ||
                  call->nr == SYS_move_mount || call->nr == SYS_setns ||
                  (call->nr == SYS_unshare && call->arg[0] & CLONE_NEWNS);
    if (leaves && !first && !simulated)
        keep_all();
}

const char *reach(const char *path, long *at)
{
    const char *spool = first ? environment_kept(SPOOL_ENV_DIR) : NULL;
    *at = AT_FDCWD;
    if (!spool)
        return path;
    if (text_starts(path, "/proc/")) {
        *at = first + KEPT_PROC;
        return path + 6;
    }
    const size_t length = strlen(spool);
    if (!text_starts(path, spool) || (path[length] && path[length] != '/'))
        return path;
    *at = first + KEPT_SPOOL;
    return path[length] ? path + length + 1 : ".";
}

long reach_open(const char *path, long flags, long mode)
{
    long at;
    path = reach(path, &at);
    return RAW(SYS_openat, at, path, flags, mode);
}

long reach_stat(const char *path, struct stat *st)
{
    long at;
    path = reach(path, &at);
    return RAW(SYS_newfstatat, at, path, st, 0);
}

long reach_readlink(const char *path, char *to, size_t size)
{
    long at;
    path = reach(path, &at);
    return RAW(SYS_readlinkat, at, path, to, size);
}

/* For calls that take no descriptor beside a path: the path counts from the working directory meanwhile. */
long reach_enter(const char **path)
{
    long at, before = -1;
    *path = reach(*path, &at);
    if (at == AT_FDCWD)
        return -1;
    before = RAW(SYS_open, ".", O_PATH | O_CLOEXEC, 0);
    RAW(SYS_fchdir, at);
    return before;
}

void reach_leave(long before)
{
    if (before < 0)
        return;
    RAW(SYS_fchdir, before);
    RAW(SYS_close, before);
}

/* ---- what the program does with their numbers ---- */

static bool is_kept(long fd)
{
    return (int)fd >= first && (int)fd < first + KEPT;
}

static long close_range_around(const long *a)
{
    const uint64_t from = (uint32_t)a[0], to = (uint32_t)a[1], begin = (uint64_t)first, end = (uint64_t)first + KEPT;
    if (to < begin || from >= end || from > to)
        return PROGRAM(SYS_close_range, a[0], a[1], a[2]);
    long result = from < begin ? PROGRAM(SYS_close_range, from, begin - 1, a[2]) : 0;
    return result || to < end ? result : PROGRAM(SYS_close_range, end, to, a[2]);
}

bool reach_hides(const struct call *call, long *result)
{
    const long *a = call->arg;
    if (!first)
        return false;
    if (call->nr == SYS_close_range) {
        *result = close_range_around(a);
        return true;
    }
    bool names_one = (call->nr == SYS_close || call->nr == SYS_fcntl || call->nr == SYS_dup || call->nr == SYS_dup2 ||
                      call->nr == SYS_dup3) &&
                     is_kept(a[0]);
    bool takes_one = (call->nr == SYS_dup2 || call->nr == SYS_dup3) && is_kept(a[1]);
    if (takes_one && !names_one) { /* their numbers are the program's: it is recorded up to here */
        first = 0;
        return false;
    }
    *result = -EBADF;
    return names_one;
}
