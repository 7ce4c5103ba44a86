/* A process that another one traces goes on without the recording. Its tracer has to see the signals, calls and
 * registers of the program, and not those of the gate: so what the loader has changed in the process is undone, and the
 * kernel is told what the program believes it was told. What the tracer does and learns is recorded in its own stream.
 * ptrace(2). */
#include "loader/loader.h"
#include "shim/holds.h"

#include <fcntl.h>
#include <linux/futex.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>

extern const char __executable_start[];

static struct part {
    uintptr_t from, to;
    int protection;
} parts[16]; /* of the loader's file, in memory */

struct file {
    uint64_t inode;
    unsigned parts;
};

static void part_take(const struct map_line *line, void *context)
{
    struct file *own = context;
    if (line->from == (uintptr_t)__executable_start) /* the lowest of them */
        own->inode = line->inode;
    if (own->inode && line->inode == own->inode && own->parts < sizeof parts / sizeof *parts)
        parts[own->parts++] = (struct part){line->from, line->to, line->protection};
}

/* The same bytes at the same place, but not of the file: this very function goes on in them. */
static void part_copy(const struct part *p)
{
    const size_t size = p->to - p->from;
    const long copy = RAW(SYS_mmap, 0, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (has_failed(copy))
        return;
    memcpy((void *)copy, (const void *)p->from, size);
    RAW(SYS_mprotect, copy, size, p->protection);
    RAW(SYS_mremap, copy, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, p->from);
}

/* What the kernel knows of the process's memory: fields 26 to 51 of proc_pid_stat(5). */
static bool memory_known(struct prctl_mm_map *map)
{
    char text[1024];
    uint64_t field[52] = {0};
    const long fd = reach_open("/proc/self/stat", O_RDONLY | O_CLOEXEC, 0);
    long n = fd < 0 ? 0 : RAW(SYS_read, fd, text, sizeof text - 1);
    if (fd >= 0)
        RAW(SYS_close, fd);
    text[n > 0 ? n : 0] = 0;
    while (n > 0 && text[n - 1] != ')') /* the name may hold anything */
        n--;
    int i = 2;
    for (const char *p = text + (n > 0 ? n : 0); *p && i < 52; p++) {
        if (*p == ' ')
            i++;
        else if (*p >= '0' && *p <= '9' && i < 52)
            field[i] = field[i] * 10 + (uint64_t)(*p - '0');
    }
    *map = (struct prctl_mm_map){
        .start_code = field[26],
        .end_code = field[27],
        .start_stack = field[28],
        .start_data = field[45],
        .end_data = field[46],
        .arg_start = field[48],
        .arg_end = field[49],
        .env_start = field[50],
        .env_end = field[51],
        .exe_fd = (uint32_t)-1,
    };
    return field[51];
}

/* The kernel's break is that of the loader's own file, and so is /proc/self/exe, which a program executes to start
 * itself again. Everybody may move the break. The other name takes CAP_CHECKPOINT_RESTORE, and that nothing of the old
 * file is mapped: PR_SET_MM_MAP of prctl(2). */
static void memory_give(void)
{
    const struct call ask = {.nr = SYS_brk};
    struct prctl_mm_map map;
    struct file own = {0};
    if (!memory_known(&map))
        return;
    map.start_brk = BREAK_BEGIN;
    map.brk = (uint64_t)loader_place(&ask);
    RAW(SYS_prctl, PR_SET_MM, PR_SET_MM_MAP, &map, sizeof map);
    const long fd = reach_open(loader_program_path(), O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0)
        return;
    map.exe_fd = (uint32_t)fd;
    if (RAW(SYS_prctl, PR_SET_MM, PR_SET_MM_MAP, &map, sizeof map) == -EBUSY) {
        maps_each(part_take, &own);
        for (unsigned i = 0; i < own.parts; i++)
            part_copy(&parts[i]);
        RAW(SYS_prctl, PR_SET_MM, PR_SET_MM_MAP, &map, sizeof map);
    } else {
        RAW(SYS_dup3, fd, EXECUTABLE_FD, 0);
    }
    RAW(SYS_close, fd);
}

static void thread_give(ucontext_t *frame)
{
    interrupt_end();
    if (self.clear_tid)
        RAW(SYS_set_tid_address, self.clear_tid);
    if (self.robust)
        RAW(SYS_set_robust_list, self.robust, sizeof *self.robust);
    frame->uc_stack = *loader_signal_stack(); /* rt_sigreturn sets it */
}

bool loader_can_go_native(void)
{
    return shim_world == WORLD_LIVE && !simulated && !seccomp_chosen && !sandbox_is_there && baton_threads == 1 &&
           !process_vfork_child && !stream.unkept && self.armed;
}

static __attribute__((noreturn)) void go_native(ucontext_t *frame)
{
    signals_give(frame);
    points_clear();
    sites_restore();
    memory_give();
    thread_give(frame);
    if (common_any)
        common_leave();
    if (tracee_asks)
        RAW(SYS_ptrace, PTRACE_TRACEME, 0, 0, 0);
    RAW(SYS_prctl, PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_OFF, 0, 0, 0);
    stream_stop(SPOOL_REASON_TRACED, 0);
    shim_world = WORLD_NONE; /* function_mark asks for it before it asks `self` */
    thread_self_set(NULL);   /* from here on `self` is nobody */
    shim_sigreturn((uintptr_t)frame);
}

/* The call is made by the program itself, without the gate. */
static __attribute__((noreturn)) void call_native(struct call *call)
{
    loader_call_undo(call);
    go_native(call->frame);
}

/* As children make them between fork and exec: until then a tracer has nothing to see. */
static bool sets_up(long nr)
{
    switch (nr) {
    case SYS_access:
    case SYS_arch_prctl:
    case SYS_brk:
    case SYS_chdir:
    case SYS_close:
    case SYS_close_range:
    case SYS_dup:
    case SYS_dup2:
    case SYS_dup3:
    case SYS_execve:
    case SYS_execveat:
    case SYS_exit:
    case SYS_exit_group:
    case SYS_faccessat:
    case SYS_fchdir:
    case SYS_fcntl:
    case SYS_fstat:
    case SYS_getcwd:
    case SYS_getpgrp:
    case SYS_getpid:
    case SYS_getppid:
    case SYS_getrlimit:
    case SYS_gettid:
    case SYS_ioctl:
    case SYS_madvise:
    case SYS_mmap:
    case SYS_mprotect:
    case SYS_munmap:
    case SYS_newfstatat:
    case SYS_open:
    case SYS_openat:
    case SYS_personality:
    case SYS_prctl:
    case SYS_prlimit64:
    case SYS_readlink:
    case SYS_rt_sigaction:
    case SYS_rt_sigprocmask:
    case SYS_setgid:
    case SYS_setgroups:
    case SYS_setpgid:
    case SYS_setresgid:
    case SYS_setresuid:
    case SYS_setrlimit:
    case SYS_setsid:
    case SYS_setuid:
    case SYS_sigaltstack:
    case SYS_stat:
    case SYS_umask: return true;
    default: return false;
    }
}

/* Does the call stop this very process? */
static bool stops_itself(const struct call *call)
{
    const long *a = call->arg;
    const long pid = RAW(SYS_getpid);
    if (call->nr == SYS_kill || call->nr == SYS_tkill)
        return a[0] == pid && a[1] == SIGSTOP;
    return call->nr == SYS_tgkill && a[0] == pid && a[2] == SIGSTOP;
}

static bool can_leave(void)
{
    if (loader_can_go_native())
        return true;
    stream.slot->traced = SPOOL_TRACED_NEVER;
    tracee_is_wanted = false;
    return false;
}

void tracee_before(struct call *call)
{
    if ((tracee_is_wanted || !sets_up(call->nr)) && can_leave())
        call_native(call);
}

void tracee_behind(ucontext_t *frame)
{
    if (!loader_has(frame_pc(frame)) && can_leave())
        go_native(frame);
}

/* The tracer hears of it first. */
void tracee_faults(int signo, const siginfo_t *info, ucontext_t *frame)
{
    if (!loader_can_go_native())
        return;
    if (signo == SIGTRAP && info->si_code == SI_KERNEL) /* int3 is behind it */
        frame_set_pc(frame, frame_pc(frame) - BREAKPOINT_BEHIND);
    go_native(frame);
}

void tracee_stops(struct call *call)
{
    if (!stops_itself(call) || !can_leave())
        return;
    stream.slot->traced = SPOOL_TRACED_STOPS;
    call_native(call);
}
