/* Which thread takes a signal. The kernel gives one that is sent to the process to the main thread, if that wants it
 * (complete_signal in kernel/signal.c). But until that thread has woken, another one takes it whose mask changes, and
 * the end of each trapped call sets the mask: sigreturn(2). A main thread that waits for SIGTERM would wait on. */
#include "shim/shim.h"

#include <fcntl.h>

#include "shim/door.h"

/* Who passes a signal on may not claim that the kernel or kill(2) sent it: rt_sigqueueinfo(2). The codes of those, 0
 * and more, travel as PASSED and less. */
#define PASSED (-1000)
#define CODE_MOST SI_KERNEL

#define STANDARD_SIGNALS 31 /* proc_pid_stat(5) shows no others */
#define FIELD_BLOCKED 32

/* "4711 (any name) S 1 ..." */
static bool main_thread_wants(long pid, int signo)
{
    char path[64], stat[1024], *end = path + sizeof path;
    text_append(text_append_int(text_append(path, end, "/proc/thread-self/../"), end, pid), end, "/stat");
    long fd = reach_open(path, O_RDONLY | O_CLOEXEC, 0);
    long length = fd < 0 ? 0 : RAW(SYS_read, fd, stat, sizeof stat - 1);
    if (fd >= 0)
        RAW(SYS_close, fd);
    if (length <= 0)
        return false;
    stat[length] = 0;
    const char *p = stat + length;
    while (p > stat && *p != ')')
        p--;
    const char state = p[0] && p[1] ? p[2] : 0;
    for (int field = 2; *p && field < FIELD_BLOCKED; p++)
        field += *p == ' ';
    uint64_t blocked = 0;
    for (; *p >= '0' && *p <= '9'; p++)
        blocked = blocked * 10 + (uint64_t)(*p - '0');
    const struct thread *first = loader_thread_of((uint32_t)pid);
    if (first && signals_are_held_back(blocked)) /* It is in a handler of the shim's, or has a signal waiting. */
        blocked = first->program_mask;
    const bool has_ended = !state || state == 'Z' || state == 'X';
    return !has_ended && !(blocked >> (signo - 1) & 1);
}

static bool others_fork;

void recipient_forks(void)
{
    others_fork |= RAW(SYS_gettid) != RAW(SYS_getpid);
}

/* The end of a child is told to the thread that has forked. */
static bool is_for_main(const siginfo_t *info)
{
    if (info->si_signo == SIGCHLD && info->si_code >= CLD_EXITED && info->si_code <= CLD_CONTINUED)
        return !others_fork;
    return info->si_code == SI_USER || info->si_code == SI_KERNEL || info->si_code == SI_QUEUE;
}

bool recipient_pass_on(const siginfo_t *info)
{
    const long pid = RAW(SYS_getpid);
    const bool may_pass = info->si_signo <= STANDARD_SIGNALS && is_for_main(info) && !self.companion;
    if (!may_pass || RAW(SYS_gettid) == pid || !main_thread_wants(pid, info->si_signo))
        return false;
    siginfo_t passed = *info;
    if (info->si_code >= 0)
        passed.si_code = PASSED - info->si_code;
    return RAW(SYS_rt_tgsigqueueinfo, pid, pid, info->si_signo, &passed) == 0;
}

void recipient_restore(siginfo_t *info)
{
    if (info->si_code <= PASSED && info->si_code >= PASSED - CODE_MOST)
        info->si_code = PASSED - info->si_code;
}
