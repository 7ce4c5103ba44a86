/* Processes: fork, vfork, posix_spawn, exec, exit. Sources: fork(2), vfork(2), clone(2), execve(2).
 *
 * fork: the child has a stream of its own that begins in the middle of the program; in a replay it is forked off again.
 * vfork, and clone with CLONE_VM and CLONE_VFORK as posix_spawn does it: the child runs in the parent's memory, so what it
 * does is part of the parent's stream; in a replay the parent's thread plays it, until it execs or exits. */
#include "shim/shim.h"

#include <fcntl.h>
#include <linux/futex.h>
#include <linux/sched.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>

#include "shim/door.h"

static struct kernel_sigaction vfork_actions[65] LARGE;
static ucontext_t vfork_frame LARGE;
static struct call vfork_call;

/* The child has the parent's memory, and so the state of its thread: what it makes of that is not the parent's. */
static struct thread vfork_thread;

static void vfork_begin(const struct call *call)
{
    memcpy(vfork_actions, signal_actions, sizeof vfork_actions);
    vfork_thread = self;
    vfork_call = *call;
    outputs_vfork_begin();
}

static void vfork_end(void)
{
    memcpy(signal_actions, vfork_actions, sizeof vfork_actions);
    __atomic_store_n(&self.pending, vfork_thread.pending, __ATOMIC_SEQ_CST);
    self.signal = vfork_thread.signal;
    self.mask = vfork_thread.mask;
    self.blocked = vfork_thread.blocked;
    self.is_refused = false;
    outputs_vfork_end();
    tracee_asks = false;
}

/* Does the call name a word for the child's number, or for a descriptor of it? clone(2). */
static int32_t *parent_word(const struct call *call)
{
    bool has_word = call->nr == SYS_clone && call->arg[0] & (CLONE_PARENT_SETTID | CLONE_PIDFD);
    return has_word ? (int32_t *)call->arg[2] : NULL;
}

/* What the kernel wrote there goes into the record: TRACE_FORK, TRACE_VFORK_END. */
static void note_birth(enum trace_code code, const struct call *call, int64_t number, int64_t pid)
{
    int32_t word = 0;
    const int32_t *at = pid > 0 ? parent_word(call) : NULL;
    if (at)
        shim_copy(&word, at, sizeof word);
    if (at && call->arg[0] & CLONE_PIDFD)
        descriptors_made(word);
    if (code == TRACE_FORK)
        stream_put(code, at ? 3 : 2, number, pid, (int64_t)word);
    else
        stream_put(code, at ? 2 : 1, pid, (int64_t)word);
}

static void word_restore(const struct call *call, uint8_t **fields, bool is_there, long pid)
{
    int32_t word = is_there ? (int32_t)trace_int(fields) : (int32_t)pid; /* runs of before have none */
    int32_t *at = pid > 0 ? parent_word(call) : NULL;
    if (at && (is_there || call->arg[0] & CLONE_PARENT_SETTID))
        shim_copy(at, &word, sizeof word);
}

static uint64_t vfork_mask;

/* What a child changes of its parent's state is put back when it has gone. So there is one child at a time, whichever threads
 * call: where one waits, the other threads run. */
static volatile uint32_t vfork_lives;

static void vfork_await(void)
{
    const struct timespec moment = {0, 1000000};
    while (vfork_lives) {
        baton_release();
        RAW(SYS_futex, &vfork_lives, FUTEX_WAIT_PRIVATE, 1, &moment, 0, 0);
        baton_acquire();
    }
}

static void vfork_born(struct birth *birth)
{
    thread_begun(birth);
    start_child();
    self.long_way |= LONG_WAY_VFORK;
    /* A signal that came on the way into vfork is the parent's, and so is the mask that holds further signals back. */
    const uint64_t mask = self.pending & PENDING_SIGNAL ? self.mask : vfork_mask;
    self.pending = 0;
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &mask, 0, 8);
    thread_arm();
}

/* A simulated process is a child of the simulator, which reaps it; whom it is a child of in its world is the simulator's to
 * say. clone(2). */
static unsigned long parent_flag(void)
{
    return simulated ? CLONE_PARENT : 0;
}

static long spawn_live(struct call *call)
{
    static struct birth birth;
    const long *a = call->arg;
    bool own_stack = call->nr == SYS_clone && a[1];
    const uint32_t outer = process_vfork_child; /* this is one, and starts another */
    if (!simulated && !outer)
        vfork_await();
    vfork_lives = 1;
    long asked = simulated ? simulated_ask(MAIL_VFORK, CLONE_VM | CLONE_VFORK | SIGCHLD, 0, 0) : 0;
    birth_registers(&birth, call->frame);
    birth.born = vfork_born;
    birth.slot = loader_thread_new(true); /* the parent waits on its own */
    birth.gate_stack = loader_thread_stack(birth.slot);
    const uint64_t all = ~0ull;
    stream_put(TRACE_VFORK_BEGIN, 0);
    /* A signal of the parent's comes when the child has ended, and the state of the thread is the parent's again: vfork(2). */
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &all, &vfork_mask, 8);
    vfork_begin(call);
    const unsigned long flags = call->nr == SYS_clone ? (unsigned long)a[0] : CLONE_VM | CLONE_VFORK | SIGCHLD;
    const uintptr_t stack = own_stack ? (uintptr_t)a[1] : frame_stack(call->frame);
    long pid = asked < 0 ? asked : thread_begin(flags | parent_flag(), stack, call, &birth);
    vfork_end();
    vfork_lives = outer;
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &vfork_mask, 0, 8);
    loader_thread_end(birth.slot);
    if (simulated && asked >= 0)
        pid = simulated_ask(MAIL_VFORKED, pid < 0 ? pid : 0, pid, 0);
    note_birth(TRACE_VFORK_END, call, 0, pid);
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
    vfork_begin(call);
    self.long_way |= LONG_WAY_VFORK;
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
    const bool has_word = trace_elements() > 2;
    long pid = trace_int(&p);
    word_restore(&vfork_call, &p, has_word, pid);
    trace_done(p);
    vfork_end();
    self.long_way &= ~LONG_WAY_VFORK;
    frame_copy_registers(call->frame, &vfork_frame);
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

/* It has a copy of its parent's memory, and is alone in it. */
static void fork_begun(void)
{
    loader_forked();
    start_child();
    self.long_way &= ~LONG_WAY_VFORK;
    vfork_lives = 0;
}

/* Of this child nothing is kept, as of its parent, or because the run has no number left for it. */
static void fork_unkept(void)
{
    stream_unkept();
    shim_world = WORLD_LIVE;
    self.pending = 0;
    self.tid = (uint32_t)RAW(SYS_gettid);
    baton_init();
}

static void born_forked(struct birth *birth)
{
    if (simulated && shim_world == WORLD_LIVE) {
        self.tid = birth->tid;
        simulated_begin(birth->mail, true);
    }
    fork_begun();
    if (shim_world == WORLD_LIVE && !start_forked_live(birth->number, stream.process))
        fork_unkept();
    self.clear_tid = birth->clear_tid;
    thread_arm();
}

/* The kernel's fork; with a stack of its own the child goes through the same door as a thread. */
static long fork_raw(struct call *call, long flags, uint32_t number, uint32_t pid)
{
    static struct birth birth;
    bool own_stack = call->nr == SYS_clone && call->arg[1];
    flags |= (long)parent_flag();
    if (simulated)
        flags &= ~(long)(CLONE_CHILD_SETTID | CLONE_PARENT_SETTID);
    if (!own_stack)
        flags &= ~(long)CLONE_CHILD_CLEARTID; /* see thread_exit */
    if (!own_stack)
        return PROGRAM(SYS_clone, flags, 0, call->nr == SYS_clone ? call->arg[2] : 0, call->nr == SYS_clone ? call->arg[3] : 0, 0);
    birth_registers(&birth, call->frame);
    birth.born = born_forked;
    birth.number = number;
    birth.tid = pid;
    birth.mail = simulated ? simulated_number() : 0;
    birth.gate_stack = loader_thread_stack(NULL);
    birth.clear_tid = flags & CLONE_CHILD_CLEARTID ? (uint32_t *)call->arg[3] : NULL;
    return shim_clone((unsigned long)flags, (uintptr_t)call->arg[1], (void *)call->arg[2], (void *)call->arg[3],
                      (unsigned long)call->arg[4], &birth);
}

static long fork_live(struct call *call, long flags)
{
    uint32_t number = stream.unkept ? 0 : room_claim_process(), parent = stream.process;
    descriptors_shared();
    long given = simulated ? simulated_ask(MAIL_FORK, flags, 0, 0) : 0;
    uint32_t mail = simulated ? simulated_number() : 0;
    if (common_any && number)
        common_forks(number);
    long pid = given < 0 ? given : fork_raw(call, flags, number, (uint32_t)given);
    if (given > 0 && pid < 0)
        simulated_ask(MAIL_UNBORN, given, pid, 0);
    if (common_any && number && pid < 0)
        common_users(-1, number);
    if (pid == 0) {
        fork_begun();
        if (simulated) {
            self.tid = (uint32_t)given;
            simulated_begin(mail, true);
        }
        if (number && start_forked_live(number, parent)) {
            fork_words(call, flags, simulated ? (uint32_t)given : (uint32_t)RAW(SYS_gettid));
            thread_arm();
            common_go_on();
        } else {
            fork_unkept();
            fork_words(call, flags, (uint32_t)RAW(SYS_gettid));
            thread_arm();
        }
        return 0;
    }
    if (simulated && pid > 0) {
        pid = given;
        if (call->nr == SYS_clone && flags & CLONE_PARENT_SETTID)
            *(uint32_t *)call->arg[2] = (uint32_t)pid;
    }
    if (pid < 0 && number)
        stream.run->process[number].state = SPOOL_FREE;
    if (pid > 0)
        tracer_forked((uint32_t)pid, number);
    note_birth(TRACE_FORK, call, pid < 0 ? 0 : number, pid);
    return pid;
}

static long fork_trace(struct call *call, long flags)
{
    uint8_t *p = trace_take(TRACE_FORK);
    const bool has_word = trace_elements() > 3;
    uint32_t number = (uint32_t)trace_int(&p);
    long pid = trace_int(&p);
    int32_t *const word_at = parent_word(call), word = 0;
    const bool has_old = word_at && !shim_copy(&word, word_at, sizeof word);
    word_restore(call, &p, has_word, pid);
    trace_done(p);
    if (pid <= 0 || !number)
        return pid;
    char path[600];
    trace_path(path, sizeof path, number, "");
    long fd = RAW(SYS_open, path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0)
        return pid; /* nobody wants to see this child */
    struct object_fork objects;
    objects_fork(&objects);
    long real = RAW(SYS_clone, SIGCHLD | (stream.file->follow ? CLONE_PARENT : 0), 0, 0, 0, 0);
    objects_forked(&objects, real == 0);
    if (real == 0) {
        self.long_way &= ~LONG_WAY_VFORK;
        if (!stream_trace_open((int)fd) || !start_forked_trace(number))
            RAW(SYS_exit_group, 125);
        RAW(SYS_close, fd);
        if (has_old) /* the number of the child is in its parent's memory alone */
            shim_copy(word_at, &word, sizeof word);
        fork_words(call, flags, self.tid);
        thread_arm();
        if (call->nr == SYS_clone && call->arg[1])
            frame_set_stack(call->frame, (uintptr_t)call->arg[1]);
        return 0;
    }
    RAW(SYS_close, fd);
    if (real < 0)
        trace_failed("cannot fork a recorded process", (uint64_t)pid, (uint64_t)real);
    return pid;
}

long process_fork(struct call *call)
{
    long flags = call->nr == SYS_clone ? call->arg[0] : call->nr == SYS_vfork ? CLONE_VM | CLONE_VFORK | SIGCHLD : SIGCHLD;
    bool is_companion = flags & CLONE_VM && !(flags & CLONE_VFORK) && call->arg[1];
    if (flags & CLONE_THREAD || is_companion)
        return thread_clone(call);
    recipient_forks();
    if (flags & CLONE_VM) { /* whoever shares its memory with a process that goes on as well waits for it here */
        if (call->nr == SYS_clone)
            call->arg[0] |= CLONE_VFORK;
        return shim_world == WORLD_TRACE ? spawn_trace(call) : spawn_live(call);
    }
    return shim_world == WORLD_TRACE ? fork_trace(call, flags) : fork_live(call, flags);
}

/* clone3(2) that makes a process with memory of its own, said as clone(2) says it. For all else, threads too, libc and others have
 * clone(2) where there is no clone3. */
static bool is_plain_fork(struct call *call)
{
    const unsigned long refused = CLONE_VM | CLONE_THREAD | CLONE_SETTLS | CSIGNAL;
    const size_t size = (size_t)call->arg[1];
    struct clone_args a = {0};
    if (size < CLONE_ARGS_SIZE_VER0 || size > sizeof a || shim_copy(&a, (const void *)call->arg[0], size))
        return false;
    bool has_one_word = !(a.flags & CLONE_PIDFD) || !(a.flags & CLONE_PARENT_SETTID);
    if (a.flags >> 32 || a.flags & refused || a.exit_signal > CSIGNAL || a.set_tid || a.set_tid_size || !has_one_word)
        return false;
    const uint64_t word = a.flags & CLONE_PIDFD ? a.pidfd : a.parent_tid;
    const uint64_t stack = a.stack ? a.stack + a.stack_size : 0;
    call->nr = SYS_clone;
    call->info = call_info(SYS_clone);
    const long said[6] = {(long)(a.flags | a.exit_signal), (long)stack, (long)word, (long)a.child_tid, 0, 0};
    memcpy(call->arg, said, sizeof said);
    return true;
}

long process_clone3(struct call *call)
{
    if (is_plain_fork(call))
        return process_fork(call);
    if (shim_world == WORLD_TRACE)
        return trace_call(call);
    live_note(call, -ENOSYS);
    return -ENOSYS;
}

long ask_kernel(long nr, long a, long b, long c, long d)
{
    return native_call(nr, a, b, c, d, 0, OWN_CALL);
}

enum spool_reason process_refuses(long directory, const char *path)
{
    return program_refuses(ask_kernel, directory, path);
}

#define WORD_LONGEST (32 * 4096) /* MAX_ARG_STRLEN: the kernel takes no longer ones */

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

/* A script that was made in the simulated world: its interpreter is started, as execve(2) says. The simulator has told of it: the file,
 * the first line's words, the script. NULL: too many words. */
static char *const *script_words(char *text, char *const *argv)
{
    static char *word[4100] LARGE;
    size_t at = 0;
    char *interpreter = text_behind(text), *argument = text_behind(interpreter);
    word[at++] = interpreter;
    if (*argument)
        word[at++] = argument;
    word[at++] = text_behind(argument);
    for (size_t i = 1; argv && argv[0] && argv[i]; i++) {
        if (at == sizeof word / sizeof *word - 1)
            return NULL;
        word[at++] = argv[i];
    }
    word[at] = NULL;
    return word;
}

/* Can all of a list of words be read? NULL is an empty one. execve(2). */
static bool list_is_readable(char *const *list)
{
    const char *word;
    for (; list && !shim_copy(&word, list, sizeof word); list++)
        if (!word || shim_string(word, WORD_LONGEST) < 0)
            return !word;
    return !list;
}

/* With lists that lead nowhere: which error it is, the kernel knows. */
static long exec_bad(const struct call *call, long directory, const char *path, char *const *argv, char *const *env)
{
    exec_announce(path, NULL);
    long error = simulated                 ? -EFAULT
                 : call->nr == SYS_execve ? PROGRAM(SYS_execve, path, argv, env)
                                          : PROGRAM(SYS_execveat, directory, path, argv, env, call->arg[4]);
    stream_put(TRACE_EXEC_FAILED, 1, (int64_t)error);
    return error;
}

/* Does a recorded program trace this one? proc_pid_status(5) tells of any tracer, and one of the whole recording counts for nothing. */
static bool is_traced(void)
{
    return !simulated && (tracee_asks || (stream.run->tracing && debugger_is_there()));
}

/* An exec that fails leaves the child as it is. */
static void trace_begin(long directory, const char *path)
{
    if (tracee_asks && !RAW(SYS_faccessat, directory, path, 1 /* X_OK */))
        RAW(SYS_ptrace, PTRACE_TRACEME, 0, 0, 0);
}

static long exec_live(struct call *call, long directory, const char *path, char *const *argv, char *const *env)
{
    static char file[MAILBOX_PATH] LARGE;
    enum spool_reason reason;
    if (!list_is_readable(argv) || !list_is_readable(env))
        return exec_bad(call, directory, path, argv, env);
    if (simulated) {
        exec_announce(path, argv);
        simulated_number_set((uint32_t)RAW(SYS_getpid));
        env = environment_next(env, true);
        long refused = simulated_exec(directory, path, call->nr == SYS_execve ? 0 : call->arg[4], argv, env);
        memcpy(file, simulated_text(), sizeof file);
        if (!refused && simulated_number() && !(argv = script_words(file, argv))) {
            refused = -E2BIG;
            simulated_ask(MAIL_EXEC_FAILED, refused, 0, 0);
        }
        reason = refused ? SPOOL_REASON_NONE : process_refuses(AT_FDCWD, file);
        if (reason) {
            expected_report(text_base_name(file), start_claim_node(environment_find(env, SPOOL_ENV_NODE)), reason);
            simulated_ask(MAIL_EXEC_FAILED, -ENOEXEC, 0, 0);
            refused = -ENOEXEC;
        }
        if (refused) {
            stream_put(TRACE_EXEC_FAILED, 1, (int64_t)refused);
            return refused;
        }
        path = file;
    }
    long flags = call->nr == SYS_execve || simulated ? 0 : call->arg[4];
    if (simulated)
        directory = AT_FDCWD;
    reason = is_traced() ? SPOOL_REASON_TRACED : process_refuses(directory, path);
    uint32_t expected = simulated ? 0 : expected_announce(path, argv, env, reason);
    if (!simulated)
        exec_announce(path, argv);
    const bool is_alone = !process_vfork_child && !self.companion; /* else others go on with this stream */
    if (is_alone)
        __atomic_store_n(&stream.slot->state, SPOOL_EXECED, __ATOMIC_RELEASE);
    if (!simulated && reason != SPOOL_REASON_TRACED)
        env = environment_next(env, !reason);
    if (tsc_trapped) /* the setting would outlive this program: the next one's loader may read the counter */
        RAW(SYS_prctl, PR_SET_TSC, PR_TSC_ENABLE);
    bool has_common = common_any && is_alone;
    if (has_common) {
        common_leave();
        common_users(-1, stream.process);
    }
    signals_before_exec();
    trace_begin(directory, path);
    if (self.companion)
        baton_release();
    long error = program_execute(!reason, directory, path, flags, argv, env);
    if (self.companion)
        baton_acquire();
    signals_exec_failed();
    expected_failed(expected);
    if (has_common)
        common_users(1, stream.process);
    if (is_alone) {
        __atomic_store_n(&stream.slot->state, SPOOL_RUNNING, __ATOMIC_RELEASE);
        start_obey_kill(stream.slot, stream.process); /* The recorder sends no signal to a process that has execed. */
    }
    if (tsc_trapped)
        RAW(SYS_prctl, PR_SET_TSC, PR_TSC_SIGSEGV);
    if (simulated)
        simulated_ask(MAIL_EXEC_FAILED, error, 0, 0);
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
    return exec_live(call, at ? a[0] : AT_FDCWD, path, (char *const *)(at ? a[2] : a[1]), (char *const *)(at ? a[3] : a[2]));
}

long process_exit(struct call *call)
{
    int status = (int)call->arg[0];
    if (self.companion)
        return thread_exit(call);
    if (process_vfork_child) {
        if (shim_world == WORLD_TRACE) {
            trace_call(call);
            return spawn_leave(call);
        }
        live_note(call, 0);
    } else if (shim_world == WORLD_TRACE) {
        uint8_t *p = trace_take(TRACE_END);
        if (trace_int(&p) != status)
            trace_diverged(SYS_exit_group, 0, "a different exit status", "the recorded one", "another");
        trace_done(p);
        trace_finish(status);
    } else if (shim_world == WORLD_LIVE) {
        stream_put(TRACE_END, 1, (int64_t)status);
        if (common_any) {
            common_leave();
            common_users(-1, stream.process);
        }
        stream.slot->status = status;
        __atomic_store_n(&stream.slot->state, SPOOL_ENDED, __ATOMIC_RELEASE);
    }
    if (simulated && shim_world == WORLD_LIVE)
        simulated_ask(MAIL_EXIT, status, 0, 0);
    PROGRAM(SYS_exit_group, status);
    for (;;) /* a filter of its own let nothing happen */
        RAW(SYS_exit_group, status);
}
