/* Sandboxes that a program builds for itself: seccomp(2), landlock(7). What the program does they judge as ever; what
 * the shim does beside that they must not meet.
 *
 * The kernel gets the program's filter behind a few instructions that let the shim's own calls through (RAW, in
 * shim.h). All others are made as the program made them. So the filter holds for this process, and for all that it
 * starts or becomes, recorded or not. */
#include "shim/shim.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/landlock.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/stat.h>

/* SECCOMP_RET_KILL_THREAD would take a thread away that has the baton. It traps instead, with this as its data, and the
 * shim ends it. */
#define ENDS_THREAD 0xd4d1

bool sandbox_is_there OFTEN;
bool sandbox_traps OFTEN;
static bool filter_asks; /* somebody else, who may be a thread of this process: seccomp_unotify(2) */

/* ---- filters ---- */

static bool sets_filter(const struct call *call)
{
    return (call->nr == SYS_seccomp && call->arg[0] == SECCOMP_SET_MODE_FILTER) ||
           (call->nr == SYS_prctl && call->arg[0] == PR_SET_SECCOMP && call->arg[1] == SECCOMP_MODE_FILTER);
}

static bool sets_strict(const struct call *call)
{
    return (call->nr == SYS_seccomp && call->arg[0] == SECCOMP_SET_MODE_STRICT && !call->arg[1] && !call->arg[2]) ||
           (call->nr == SYS_prctl && call->arg[0] == PR_SET_SECCOMP && call->arg[1] == SECCOMP_MODE_STRICT);
}

/* Lets rt_sigreturn and the shim's own calls through. What follows begins as a filter does, with nothing in its
 * accumulator. */
static const struct sock_filter before_filter[] = {
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, MACHINE_AUDIT, 0, 7),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, NATIVE(SYS_rt_sigreturn), 4, 0),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[5]) + 4),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, OWN_CALL >> 32, 2, 0),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[3]) + 4),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, OWN_CALL >> 32, 0, 1),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    BPF_STMT(BPF_LD | BPF_IMM, 0),
};
#define BEFORE (sizeof before_filter / sizeof *before_filter)

static bool may_trap(const struct sock_filter *f)
{
    if (BPF_CLASS(f->code) != BPF_RET)
        return false;
    uint32_t action = f->k & SECCOMP_RET_ACTION_FULL;
    return f->code != (BPF_RET | BPF_K) || action == SECCOMP_RET_TRAP || action == SECCOMP_RET_KILL_THREAD;
}

static long filter_install(const struct call *call)
{
    static struct sock_filter filter[BEFORE + BPF_MAXINSNS] LARGE;
    const long *a = call->arg;
    struct sock_fprog given;
    bool is_readable = !shim_copy(&given, (const void *)a[2], sizeof given) && given.len && given.len <= BPF_MAXINSNS &&
                       !shim_copy(filter + BEFORE, given.filter, given.len * sizeof *filter);
    if (!is_readable) /* the kernel knows which error it is */
        return PROGRAM(call->nr, a[0], a[1], a[2], a[3], a[4], a[5]);
    if (given.len + BEFORE > BPF_MAXINSNS) { /* it would end what the shim does: the program goes on alone */
        stream_stop(SPOOL_REASON_SYSTEM, E2BIG);
        return PROGRAM(call->nr, a[0], a[1], a[2], a[3], a[4], a[5]);
    }
    memcpy(filter, before_filter, sizeof before_filter);
    for (unsigned i = BEFORE; i < BEFORE + given.len; i++)
        if (filter[i].code == (BPF_RET | BPF_K) && (filter[i].k & SECCOMP_RET_ACTION_FULL) == SECCOMP_RET_KILL_THREAD)
            filter[i].k = SECCOMP_RET_TRAP | ENDS_THREAD;
    struct sock_fprog own = {.len = (unsigned short)(BEFORE + given.len), .filter = filter};
    return PROGRAM(call->nr, a[0], a[1], &own, a[3], a[4], a[5]);
}

/* ---- landlock ---- */

/* One right at a time: a ruleset takes only those that it forbids elsewhere. */
static void allow(int rules, const char *path, uint64_t rights)
{
    long fd = reach_open(path, O_PATH | O_CLOEXEC, 0);
    if (fd < 0)
        return;
    for (uint64_t right = 1; right <= rights; right <<= 1) {
        struct landlock_path_beneath_attr rule = {.allowed_access = right, .parent_fd = (int)fd};
        if (rights & right)
            RAW(SYS_landlock_add_rule, rules, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
    }
    RAW(SYS_close, fd);
}

static void allow_spool(int rules)
{
    const uint64_t reads = LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_EXECUTE;
    const uint64_t truncates = 1u << 14; /* LANDLOCK_ACCESS_FS_TRUNCATE, Linux 6.2 */
    char loader[sizeof stream.run->shim + 16], *end = loader + sizeof loader;
    allow(rules, environment_kept(SPOOL_ENV_DIR),
          LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_MAKE_REG |
              LANDLOCK_ACCESS_FS_REMOVE_FILE | truncates);
    allow(rules, stream.run->shim, reads);
    text_copy(loader, sizeof loader, stream.run->shim);
    text_append(loader + (text_base_name(loader) - loader), end, "drd_loader");
    allow(rules, loader, reads);
}

/* ---- in the gate ---- */

bool sandbox_answers(const struct call *call, long *result)
{
    if (sets_filter(call)) {
        *result = filter_install(call);
        return true;
    }
    if (sets_strict(call)) { /* it would forbid nearly all that the shim does: see sandbox_enforces */
        *result = sandbox_is_there ? -EINVAL : 0;
        return true;
    }
    if (call->nr == SYS_landlock_restrict_self && !stream.unkept)
        allow_spool((int)call->arg[0]);
    return false;
}

HOT void sandbox_entered(const struct call *call, long result)
{
    struct sock_fprog given;
    struct sock_filter one;
    if (result < 0 || (call->nr != SYS_seccomp && call->nr != SYS_prctl))
        return;
    if (sets_strict(call)) {
        self.is_strict = true;
        long_way_set(LONG_WAY_SANDBOX);
    }
    if (!sets_filter(call) || shim_copy(&given, (const void *)call->arg[2], sizeof given))
        return;
    sandbox_is_there = true;
    long_way_set(LONG_WAY_SANDBOX);
    filter_asks |= call->nr == SYS_seccomp && call->arg[1] & SECCOMP_FILTER_FLAG_NEW_LISTENER;
    for (unsigned i = 0; i < given.len && !sandbox_traps; i++)
        sandbox_traps = !shim_copy(&one, given.filter + i, sizeof one) && may_trap(&one);
    if (shim_world == WORLD_LIVE)
        stream.slot->sandbox = sandbox_kind();
}

uint32_t sandbox_kind(void)
{
    return sandbox_traps ? SPOOL_SANDBOX_TRAPS : sandbox_is_there ? SPOOL_SANDBOX_FILTER : SPOOL_SANDBOX_NONE;
}

HOT bool sandbox_makes_wait(void)
{
    return filter_asks;
}

void sandbox_inherited(uint32_t kind)
{
    sandbox_is_there = kind != SPOOL_SANDBOX_NONE;
    sandbox_traps = kind == SPOOL_SANDBOX_TRAPS;
    if (sandbox_is_there)
        long_way_set(LONG_WAY_SANDBOX);
}

static void end_thread(int signo)
{
    const struct kernel_sigaction standard = {SIG_DFL, 0x04000000 /* SA_RESTORER */, shim_restorer, 0};
    struct call end = {.nr = -1};
    if (baton_threads > 1)
        thread_exit(&end);
    RAW(SYS_rt_sigaction, signo, &standard, 0, 8);
    for (;;)
        thread_kill(signo);
}

void sandbox_enforces(const struct call *call)
{
    if (call->nr == SYS_read || call->nr == SYS_write || call->nr == SYS_exit || call->nr == SYS_rt_sigreturn)
        return;
    end_thread(SIGKILL);
}

/* A replay: did the call that was just answered end the thread? */
void sandbox_ends(void)
{
    uint8_t *p;
    if (!sandbox_is_there || trace_look(&p) != TRACE_THREAD_EXIT || trace_int(&p) != TRACE_THREAD_ENDED)
        return;
    struct call end = {.nr = -1};
    thread_exit(&end);
}

/* From the handler of SIGSYS: the program's filter has trapped a call that was made for the program. */
bool sandbox_trapped(const siginfo_t *info, ucontext_t *frame)
{
    uintptr_t pc = frame_pc(frame);
    if (info->si_code != SYS_SECCOMP || pc < (uintptr_t)shim_gate_begin || pc >= (uintptr_t)shim_gate_end)
        return false;
    self.is_refused = true;
    self.refused_data = (uint16_t)info->si_errno;
    frame_set_result(frame, -ENOSYS);
    return true;
}

/* The call is over, and has its record. */
void sandbox_tells(const struct call *call, ucontext_t *frame)
{
    siginfo_t info = {.si_signo = SIGSYS, .si_code = SYS_SECCOMP, .si_errno = self.refused_data};
    self.is_refused = false;
    if (self.refused_data == ENDS_THREAD || !signals_are_heard(SIGSYS))
        end_thread(SIGSYS);
    info.si_call_addr = (void *)frame_pc(frame);
    info.si_syscall = (int)native_number(call->nr);
    info.si_arch = MACHINE_AUDIT;
    signals_deliver_now(&info, frame);
}

/* Calls that the gate answers by itself, or makes in a way of its own. */
bool sandbox_is_asked(long nr)
{
    switch (nr) {
    case SYS_mmap:
    case SYS_munmap:
    case SYS_mprotect:
    case SYS_madvise:
    case SYS_pkey_mprotect:
    case SYS_mremap:
    case SYS_brk:
    case SYS_rt_sigaction:
    case SYS_rt_sigprocmask:
    case SYS_sigaltstack: return true;
    default: return false;
    }
}

/* What does the filter say of such a call? It is made in a form that does nothing. 0: nothing. */
long sandbox_refuses(const struct call *call)
{
    const long *a = call->arg;
    long result;
    switch (call->nr) {
    case SYS_mmap: result = PROGRAM(SYS_mmap, a[0], 0, a[2], a[3], a[4], a[5]); break;
    case SYS_munmap: result = PROGRAM(SYS_munmap, a[0], 0); break;
    case SYS_mprotect:
    case SYS_madvise:
    case SYS_pkey_mprotect: result = PROGRAM(call->nr, a[0], 0, a[2], a[3]); break;
    case SYS_mremap: result = PROGRAM(SYS_mremap, a[0], a[1], 0, a[3], a[4]); break;
    case SYS_brk: result = PROGRAM(SYS_brk, 0); break;
    case SYS_rt_sigaction:
    case SYS_rt_sigprocmask: result = PROGRAM(call->nr, a[0], 0, 0, a[3]); break;
    case SYS_sigaltstack: result = PROGRAM(SYS_sigaltstack, 0, 0); break;
    default: return 0;
    }
    bool is_refused = result < 0 && result > -4096 && result != -EINVAL && result != -EBADF && result != -ENOMEM;
    return self.is_refused || is_refused ? result : 0;
}
