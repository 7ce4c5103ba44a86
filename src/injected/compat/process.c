/* Processes: fork, vfork, posix_spawn, exec, exit. Sources: fork(2), vfork(2), clone(2), execve(2).
 *
 * fork: the child has a stream of its own that begins in the middle of the program; in a replay it is forked off again.
 * vfork, and clone with CLONE_VM and CLONE_VFORK as posix_spawn does it: the child runs in the parent's memory, so what
 * it does is part of the parent's stream; in a replay the parent's thread plays it, until it execs or exits. */
#include "compat/shim.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/prctl.h>

bool process_vfork_child;

static struct kernel_sigaction vfork_actions[65];
static ucontext_t vfork_frame;

static void vfork_begin(void)
{
    memcpy(vfork_actions, signal_actions, sizeof vfork_actions);
    process_vfork_child = true;
}

static void vfork_end(void)
{
    memcpy(signal_actions, vfork_actions, sizeof vfork_actions);
    process_vfork_child = false;
}

static void vfork_born(struct birth *birth)
{
    (void)birth;
    thread_arm();
}

/* A simulated process is a child of the simulator, which reaps it (CLONE_PARENT); whom it is a child of in its world is
 * the simulator's to say. clone(2). vfork: the child overwrites the stack on which the parent waits in the trap
 * handler: keep a copy of that part. */
static long vfork_live(struct birth *birth, uintptr_t stack)
{
    uint8_t *frames = tables->frames;
    uintptr_t save = (uintptr_t)__builtin_frame_address(0) - 1024; /* below all that is in use here */
    if (stack <= save || stack - save > sizeof tables->frames)
        return -ENOMEM; /* the trap came on another stack than the program's */
    memcpy(frames, (void *)save, stack - save);
    return shim_vfork(CLONE_VM | CLONE_VFORK | SIGCHLD | CLONE_PARENT, stack, birth, save, stack - save, frames);
}

static long spawn_live(struct call *call)
{
    static struct birth birth;
    const long *a = call->arg;
    bool own_stack = call->nr == SYS_clone && a[1];
    birth_registers(&birth, call->frame);
    birth.born = vfork_born;
    long asked = simulated_ask(MAIL_VFORK, CLONE_VM | CLONE_VFORK | SIGCHLD, 0, 0);
    stream_put(TRACE_VFORK_BEGIN, 0);
    vfork_begin();
    long pid = asked < 0   ? asked
               : own_stack ? shim_clone((unsigned long)a[0] | CLONE_PARENT, (uintptr_t)a[1], (void *)a[2], (void *)a[3],
                                        (unsigned long)a[4], &birth)
                           : vfork_live(&birth, frame_stack(call->frame));
    vfork_end();
    if (asked >= 0)
        pid = simulated_ask(MAIL_VFORKED, pid < 0 ? pid : 0, 0, 0);
    stream_put(TRACE_VFORK_END, 1, (int64_t)pid);
    return pid;
}

/* The parent's thread takes the child's part: same memory, the child's stack. */
static long spawn_trace(struct call *call)
{
    trace_done(trace_take(TRACE_VFORK_BEGIN));
    if (trace_peek() == TRACE_VFORK_END) {
        uint8_t *p = trace_take(TRACE_VFORK_END);
        long error = trace_int(&p);
        trace_done(p);
        return error;
    }
    vfork_frame = *call->frame;
    vfork_begin();
    if (call->nr == SYS_clone && call->arg[1])
        frame_set_stack(call->frame, (uintptr_t)call->arg[1]);
    frame_set_result(call->frame, 0);
    call->restored = true;
    return 0;
}

/* The child has execed or exited: back to where the parent waits. */
static long spawn_leave(struct call *call)
{
    uint8_t *p = trace_take(TRACE_VFORK_END);
    long pid = trace_int(&p);
    trace_done(p);
    vfork_end();
    memcpy(call->frame->uc_mcontext.gregs, vfork_frame.uc_mcontext.gregs, sizeof(gregset_t));
    call->frame->uc_sigmask = vfork_frame.uc_sigmask;
    call->frame->uc_stack = vfork_frame.uc_stack;
    frame_set_result(call->frame, pid);
    call->restored = true;
    return pid;
}

static void fork_words(const struct call *call, long flags, uint32_t tid)
{
    if (call->nr == SYS_clone && flags & CLONE_CHILD_SETTID && call->arg[3])
        *(uint32_t *)call->arg[3] = tid;
    self.tid = tid;
    self.clear_tid = call->nr == SYS_clone && flags & CLONE_CHILD_CLEARTID ? (uint32_t *)call->arg[3] : NULL;
}

static void born_forked(struct birth *birth)
{
    self.tid = birth->tid;
    simulated_begin(birth->mail, true);
    start_forked_live(birth->number, stream.process);
    self.clear_tid = birth->clear_tid;
    thread_arm();
}

/* The kernel's fork; with a stack of its own the child goes through the same door as a thread. */
static long fork_raw(struct call *call, long flags, uint32_t number, uint32_t pid)
{
    static struct birth birth;
    bool own_stack = call->nr == SYS_clone && call->arg[1];
    flags = (flags | CLONE_PARENT) & ~(long)(CLONE_CHILD_SETTID | CLONE_PARENT_SETTID);
    if (!own_stack)
        flags &= ~(long)CLONE_CHILD_CLEARTID; /* see thread_exit */
    if (!own_stack)
        return RAW(SYS_clone, flags, 0, call->nr == SYS_clone ? call->arg[2] : 0,
                   call->nr == SYS_clone ? call->arg[3] : 0, 0);
    birth_registers(&birth, call->frame);
    birth.born = born_forked;
    birth.number = number;
    birth.tid = pid;
    birth.mail = simulated_number();
    birth.clear_tid = flags & CLONE_CHILD_CLEARTID ? (uint32_t *)call->arg[3] : NULL;
    return shim_clone((unsigned long)flags, (uintptr_t)call->arg[1], (void *)call->arg[2], (void *)call->arg[3],
                      (unsigned long)call->arg[4], &birth);
}

static long fork_live(struct call *call, long flags)
{
    uint32_t number = start_claim_process(), parent = stream.process;
    if (!number)
        return -EAGAIN;
    long given = simulated_ask(MAIL_FORK, flags, 0, 0);
    uint32_t mail = simulated_number();
    long pid = given < 0 ? given : fork_raw(call, flags, number, (uint32_t)given);
    if (pid == 0) {
        self.tid = (uint32_t)given;
        simulated_begin(mail, true);
        start_forked_live(number, parent);
        fork_words(call, flags, (uint32_t)given);
        thread_arm();
        return 0;
    }
    if (pid > 0) {
        pid = given;
        if (call->nr == SYS_clone && flags & CLONE_PARENT_SETTID)
            *(uint32_t *)call->arg[2] = (uint32_t)pid;
    } else {
        stream.run->process[number].state = SPOOL_FREE;
    }
    stream_put(TRACE_FORK, 2, (int64_t)(pid < 0 ? 0 : number), (int64_t)pid);
    return pid;
}

static long fork_trace(struct call *call, long flags)
{
    uint8_t *p = trace_take(TRACE_FORK);
    uint32_t number = (uint32_t)trace_int(&p);
    long pid = trace_int(&p);
    trace_done(p);
    if (pid > 0 && call->nr == SYS_clone && flags & CLONE_PARENT_SETTID)
        *(uint32_t *)call->arg[2] = (uint32_t)pid;
    if (pid <= 0 || !number || (call->nr == SYS_clone && call->arg[1]))
        return pid;
    char path[600];
    trace_path(path, sizeof path, number, "");
    long fd = RAW(SYS_open, path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0)
        return pid; /* nobody wants to see this child */
    long real = RAW(SYS_clone, SIGCHLD | (stream.file->follow ? CLONE_PARENT : 0), 0, 0, 0, 0);
    if (real == 0) {
        if (!stream_trace_open((int)fd))
            RAW(SYS_exit_group, 125);
        start_forked_trace();
        RAW(SYS_close, fd);
        fork_words(call, flags, self.tid);
        thread_arm();
        return 0;
    }
    RAW(SYS_close, fd);
    if (real < 0)
        trace_failed("a process of the recording could not be forked", (uint64_t)pid, (uint64_t)real);
    return pid;
}

long process_fork(struct call *call)
{
    long flags = call->nr == SYS_clone   ? call->arg[0]
                 : call->nr == SYS_vfork ? CLONE_VM | CLONE_VFORK | SIGCHLD
                                         : SIGCHLD;
    if (flags & CLONE_THREAD)
        return thread_clone(call);
    if (flags & CLONE_VM && flags & CLONE_VFORK)
        return shim_world == WORLD_TRACE ? spawn_trace(call) : spawn_live(call);
    flags &= ~(long)CLONE_VM; /* shared memory without waiting is no longer made by any libc */
    return shim_world == WORLD_TRACE ? fork_trace(call, flags) : fork_live(call, flags);
}

/* ---- exec ---- */

static void exec_announce(const char *path, char *const *argv)
{
    long n, size = shim_string(path, 4096);
    uint32_t count = 0;
    size_t total = 64 + (size_t)(size < 0 ? 0 : size);
    for (; argv && argv[count] && count < 1000 && (n = shim_string(argv[count], 4096)) >= 0; count++)
        total += (size_t)n + PACK_MAX;
    uint8_t *p = size < 0 ? NULL : stream_event(TRACE_EXEC, 2, total);
    if (!p)
        return;
    p = pack_array_header(put_text(p, path), count);
    for (uint32_t i = 0; i < count; i++) {
        size_t length = (size_t)shim_string(argv[i], 4096);
        p = pack_str_header(p, (uint32_t)length);
        memcpy(p, argv[i], length);
        p += length;
    }
    stream_publish(p);
}

static char *text_behind(char *text)
{
    while (*text)
        text++;
    return text + 1;
}

/* A script that was made in the simulated world: its interpreter is started, as execve(2) says. The simulator has told
 * of it: the file, the first line's words, the script. NULL: too many words. */
static char *const *script_words(char *text, char *const *argv)
{
    char **word = tables->word;
    size_t at = 0;
    char *interpreter = text_behind(text), *argument = text_behind(interpreter);
    word[at++] = interpreter;
    if (*argument)
        word[at++] = argument;
    word[at++] = text_behind(argument);
    for (size_t i = 1; argv && argv[0] && argv[i]; i++) {
        if (at == WORDS_MOST - 1)
            return NULL;
        word[at++] = argv[i];
    }
    word[at] = NULL;
    return word;
}

/* The next program is started by DRD's own loader, as all are that begin in the simulated world (loader/start.c). */
static long loader_execute(const char *path, char *const *argv, char *const *env)
{
    static char loader[512 + 16], number[24];
    char **word = tables->loader_word, *end = loader + sizeof loader;
    size_t count = 0, directory = (size_t)(text_base_name(stream.run->shim) - stream.run->shim);
    long program = RAW(SYS_open, path, O_RDONLY, 0);
    if (program < 0)
        return program;
    memcpy(loader, stream.run->shim, directory);
    text_append(loader + directory, end, "drd_loader");
    text_append_int(number, number + sizeof number, program);
    word[0] = (char *)(uintptr_t)"drd_loader";
    word[1] = number;
    word[2] = (char *)(uintptr_t)path;
    for (; argv && argv[count] && count < WORDS_MOST; count++)
        word[count + 3] = argv[count];
    word[count + 3] = NULL;
    long error = count == WORDS_MOST ? -E2BIG : RAW(SYS_execve, loader, word, env);
    RAW(SYS_close, program);
    return error;
}

/* LD_PRELOAD without the shim of the recording, which stands first in it. */
static char *preload_next(char *entry)
{
    static char text[4096] = "LD_PRELOAD=";
    char *own = entry + strlen("LD_PRELOAD="), *other = own;
    while (*other && *other != ':' && *other != ' ')
        other++;
    text_copy(text + strlen("LD_PRELOAD="), sizeof text - strlen("LD_PRELOAD="), *other ? other + 1 : other);
    return text;
}

/* What names the recording names the world that the process is in now. */
static char *const *environment_next(char *const *env)
{
    static char spool[] = SPOOL_ENV_DIR "=" MAILBOX_SPOOL_DIR, control[] = SPOOL_ENV_CONTROL "=/run/drd/control";
    char **entry = tables->environment;
    size_t count = 0;
    for (; env && *env && count < WORDS_MOST; env++) {
        if (text_starts(*env, SPOOL_ENV_DIR "=") || text_starts(*env, SPOOL_ENV_CONTROL "="))
            continue;
        entry[count++] = text_starts(*env, "LD_PRELOAD=") ? preload_next(*env) : *env;
    }
    entry[count++] = spool;
    entry[count++] = control;
    entry[count] = NULL;
    return entry;
}

static long exec_live(struct call *call, long directory, const char *path, char *const *argv, char *const *env)
{
    static char file[MAILBOX_PATH];
    exec_announce(path, argv);
    simulated_number_set((uint32_t)RAW(SYS_getpid));
    env = environment_next(env);
    long error = simulated_exec(directory, path, call->nr == SYS_execve ? 0 : call->arg[4], argv, env);
    memcpy(file, simulated_text(), sizeof file);
    if (!error) {
        if (simulated_number())
            argv = script_words(file, argv);
        if (!process_vfork_child)
            __atomic_store_n(&stream.slot->state, SPOOL_EXECED, __ATOMIC_RELEASE);
        if (tsc_trapped) /* the setting would outlive this program: the next one's loader may read the counter */
            RAW(SYS_prctl, PR_SET_TSC, PR_TSC_ENABLE);
        error = argv ? loader_execute(file, argv, env) : -E2BIG;
        if (!process_vfork_child)
            __atomic_store_n(&stream.slot->state, SPOOL_RUNNING, __ATOMIC_RELEASE);
        if (tsc_trapped)
            RAW(SYS_prctl, PR_SET_TSC, PR_TSC_SIGSEGV);
        simulated_ask(MAIL_EXEC_FAILED, error, 0, 0);
    }
    stream_put(TRACE_EXEC_FAILED, 1, (int64_t)error);
    return error;
}

static long exec_trace(struct call *call)
{
    trace_done((uint8_t *)(uintptr_t)unpack_skip(unpack_skip(trace_take(TRACE_EXEC), stream.limit), stream.limit));
    int next = trace_peek(); /* ends the replay of this program if nothing follows */
    if (next == TRACE_EXEC_FAILED) {
        uint8_t *p = trace_take(TRACE_EXEC_FAILED);
        long error = trace_int(&p);
        trace_done(p);
        return error;
    }
    return spawn_leave(call);
}

long process_exec(struct call *call)
{
    const long *a = call->arg;
    bool at = call->nr == SYS_execveat;
    const char *path = (const char *)(at ? a[1] : a[0]);
    if (shim_string(path, 4096) < 0)
        return -EFAULT;
    if (shim_world == WORLD_TRACE)
        return exec_trace(call);
    return exec_live(call, at ? a[0] : AT_FDCWD, path, (char *const *)(at ? a[2] : a[1]),
                     (char *const *)(at ? a[3] : a[2]));
}

long process_exit(struct call *call)
{
    int status = (int)call->arg[0];
    if (process_vfork_child) {
        if (shim_world == WORLD_TRACE) {
            trace_call(call);
            return spawn_leave(call);
        }
        live_note(call, 0);
    } else if (shim_world == WORLD_TRACE) {
        uint8_t *p = trace_take(TRACE_END);
        if (trace_int(&p) != status)
            trace_diverged(SYS_exit_group, 0, "another exit status", "the recorded one", "another");
        trace_done(p);
        trace_finish(status);
    } else {
        stream_put(TRACE_END, 1, (int64_t)status);
        stream.slot->status = status;
        __atomic_store_n(&stream.slot->state, SPOOL_ENDED, __ATOMIC_RELEASE);
    }
    if (shim_world == WORLD_LIVE)
        simulated_ask(MAIL_EXIT, status, 0, 0);
    for (;;)
        RAW(SYS_exit_group, status);
}
