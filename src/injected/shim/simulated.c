/* The simulated world: the simulator answers (trace/mailbox.h), and the answer is recorded as the kernel's would be. */
#include "shim/holds.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/mman.h>
#include <sys/uio.h>

#include "shim/door.h"

struct mailbox *simulated OFTEN;
uint32_t simulated_outputs;
uint32_t simulated_parent OFTEN;

bool simulated_open(void)
{
    long fd = RAW(SYS_open, MAILBOX_SPOOL_DIR "/world", O_RDWR | O_CLOEXEC, 0);
    if (fd < 0)
        return false;
    long at = RAW(SYS_mmap, MAILBOX_BASE, sizeof(struct mailbox), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
    RAW(SYS_close, fd);
    if (at != (long)MAILBOX_BASE || ((struct mailbox *)MAILBOX_BASE)->magic != MAILBOX_MAGIC)
        return false;
    simulated = MAILBOX_BASE;
    long_way_set(LONG_WAY_NO_KERNEL);
    return true;
}

static struct mail *mail_here(void)
{
    return &simulated->mail[self.mail];
}

/* With the simulator the world is gone, and all that is in it: a child that it had not heard of when it ended is not on its
 * list of whom to kill. */
static void simulator_lives(void)
{
    if (RAW(SYS_kill, simulated->simulator, 0) == -ESRCH)
        RAW(SYS_exit_group, 128 + SIGKILL);
}

/* The simulator has the word until it says MAIL_RUNS. */
static void mail_wait(struct mail *m)
{
    static const struct timespec look = {1, 0};
    uint32_t state;
    while ((state = __atomic_load_n(&m->state, __ATOMIC_ACQUIRE)) != MAIL_RUNS)
        if (RAW(SYS_futex, &m->state, FUTEX_WAIT, state, &look, 0, 0) == -ETIMEDOUT)
            simulator_lives();
}

static enum gate_place paused_at; /* of the thread that ran last */

/* The simulator may switch threads at any question, also at one that the shim asks for itself after the record of a call.
 * Then the record says so: a replay must stop that thread in the same place, before the program goes on. */
HOT void simulated_turn(void)
{
    if (!simulated || stream.thread == self.number || shim_world != WORLD_LIVE)
        return;
    stream.thread = self.number;
    stream_put(TRACE_SWITCH, paused_at ? 2 : 1, (int64_t)self.number, (int64_t)paused_at - 1);
    paused_at = PLACE_BEFORE_CALL;
}

static void signal_take(struct mail *m, ucontext_t *frame)
{
    if (!m->signal)
        return;
    memcpy(&self.signal, m->info, sizeof self.signal);
    self.mask = m->blocked & ~self.blocked; /* what the program only believes to be blocked is not */
    m->signal = 0;
    self.pending |= PENDING_SIGNAL;
    (void)frame;
}

static HOT uint64_t mask_now(const ucontext_t *frame)
{
    uint64_t mask = 0;
    if (frame) {
        memcpy(&mask, &frame->uc_sigmask, sizeof mask);
        return mask | self.blocked;
    }
    if (!self.mask_known)
        RAW(SYS_rt_sigprocmask, SIG_BLOCK, 0, &self.mask_now, 8);
    self.mask_known = true;
    return self.mask_now | self.blocked;
}

/* ---- memory that goes with question and answer ---- */

static void mail_empty(struct mail *m)
{
    m->filled = m->given = m->pieces = 0;
}

/* If there is no room, or nothing at that address, the simulator looks for itself. */
static void give(struct mail *m, const void *from, size_t size)
{
    if (!from || !size || m->given == MAILBOX_PIECES || size > sizeof m->text - m->filled ||
        shim_copy(m->text + m->filled, from, size))
        return;
    m->piece[m->given++] = (struct mail_piece){(uintptr_t)from, (uint32_t)size, m->filled};
    m->filled += (uint32_t)size;
    m->pieces = m->given;
}

static void give_path(struct mail *m, long path)
{
    long n = path ? shim_string((const char *)path, sizeof m->text) : -1;
    if (n >= 0)
        give(m, (void *)path, (size_t)n + 1);
}

static void give_input(void *mail, const void *data, size_t size)
{
    give(mail, data, size);
}

/* What the simulator is sure to look at. */
static void call_give(struct mail *m, const struct call *call)
{
    const long *a = call->arg;
    mail_empty(m);
    switch (call->nr) {
    case SYS_poll: case SYS_ppoll: give(m, (void *)a[0], (size_t)(uint32_t)a[1] * sizeof(struct pollfd)); break;
    case SYS_accept: case SYS_accept4: case SYS_getsockname: case SYS_getpeername: give(m, (void *)a[2], 4); break;
    case SYS_getsockopt: give(m, (void *)a[4], 4); break;
    case SYS_recvfrom: give(m, (void *)a[5], 4); break;
    case SYS_readv: case SYS_writev: give(m, (void *)a[1], (size_t)(uint32_t)a[2] * sizeof(struct iovec)); break;
    case SYS_futex:
        give(m, (void *)a[0], 4);
        if ((a[1] & FUTEX_CMD_MASK) == FUTEX_WAIT || (a[1] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET)
            give(m, (void *)a[3], sizeof(struct timespec));
        return;
    }
    for (int i = 0; call->info && i < 6; i++)
        if (call->info->argument[i] == KIND_PATH)
            give_path(m, a[i]);
    if (call->info && call_shape(call->info)->data && call->nr != SYS_io_submit)
        inputs_each(call, give_input, m);
}

/* Also into memory that is not there: the simulator could not know, so the call has failed only now. */
static void answer_apply(struct mail *m)
{
    for (uint32_t i = m->given; i < m->pieces; i++)
        if (shim_copy((void *)m->piece[i].at, m->text + m->piece[i].where, m->piece[i].size))
            m->result = -EFAULT;
}

static HOT long mail_ask(struct mail *m, int64_t nr, const long arg[6], ucontext_t *frame)
{
    m->nr = nr;
    for (int i = 0; i < 6; i++)
        m->arg[i] = arg ? arg[i] : 0;
    m->blocked = mask_now(frame);
    m->event = stream.events;
    m->stream = stream.is_linking ? 0 : stream.process;
    if (process_vfork_child)
        m->child = (uint32_t)RAW(SYS_getpid);
    const bool has_run = nr != MAIL_BORN; /* else the stream may still be that of its parent */
    if (has_run)
        paused_at = self.place;
    __atomic_store_n(&m->state, MAIL_ASKS, __ATOMIC_RELEASE);
    RAW(SYS_futex, &m->state, FUTEX_WAKE, 1, 0, 0, 0);
    mail_wait(m);
    if (!self.kernel_tid)
        self.kernel_tid = (uint32_t)RAW(SYS_gettid);
    simulated->running_tid = self.kernel_tid;
    if (nr == SYS_futex)
        spin_futex_asked();
    else if (nr != MAIL_HOLD)
        spin_asked();
    if (has_run) {
        simulated_turn();
        paused_at = PLACE_BEFORE_CALL;
    }
    if (nr >= 0)
        answer_apply(m);
    signal_take(m, frame);
    return m->result;
}

/* Without pieces. */
static long mail_ask_plain(int64_t nr, const long arg[6])
{
    mail_empty(mail_here());
    return mail_ask(mail_here(), nr, arg, NULL);
}

long simulated_open_for_linker(const struct call *call)
{
    mail_empty(mail_here());
    give_path(mail_here(), call->arg[1]);
    return mail_ask(mail_here(), MAIL_LINK, call->arg, call->frame);
}

HOT struct lease *simulated_lease(void)
{
    return stream.is_linking || process_vfork_child ? NULL : &simulated->lease[self.mail];
}

HOT long simulated_call_with(const struct call *call, const long arg[6])
{
    call_give(mail_here(), call);
    return mail_ask(mail_here(), call->nr, arg, call->frame);
}

HOT long simulated_call(const struct call *call)
{
    long known;
    spin_called();
    if ((stream.is_linking && linker_file_answer(call, &known)) || lease_answers(call, &known))
        return known;
    return call->nr == SYS_sendfile ? sendfile_simulate(call) : simulated_call_with(call, call->arg);
}

long simulated_hold(uint64_t ns, bool is_spin, ucontext_t *frame)
{
    const long arg[6] = {(long)ns, is_spin, is_spin && frame, is_spin && !loader_has_go};
    if (!is_spin && lease_waits(ns))
        return 0;
    mail_empty(mail_here());
    return mail_ask(mail_here(), MAIL_HOLD, arg, frame);
}

long simulated_ask(int64_t nr, long a, long b, long c)
{
    const long arg[6] = {a, b, c};
    return mail_ask_plain(nr, arg);
}

/* At most this many bytes have become writable. */
static uint64_t allocation_size(const struct call *call, long result)
{
    static long heap_end;
    const long *a = call->arg, heap_end_before = heap_end;
    if (result < 0)
        return 0;
    switch (call->nr) {
    case SYS_mmap: case SYS_mprotect: case SYS_pkey_mprotect: return a[2] & PROT_WRITE ? (uint64_t)a[1] : 0;
    case SYS_mremap: return a[2] > a[1] ? (uint64_t)(a[2] - a[1]) : 0;
    case SYS_brk:
        heap_end = result;
        return heap_end_before && result > heap_end_before ? (uint64_t)(result - heap_end_before) : 0;
    default: return 0;
    }
}

void simulated_allocation(const struct call *call, long result)
{
    static uint64_t unreported;
    if (call->nr == SYS_mmap && call->arg[3] & MAP_FIXED && call->arg[3] & MAP_ANONYMOUS && !stream.is_linking)
        spin_heap_grows(allocation_size(call, result));
    if (!simulated->report_every || stream.is_linking || process_vfork_child)
        return;
    unreported += allocation_size(call, result);
    if (unreported < simulated->report_every)
        return;

    struct mail *m = mail_here();
    unreported = 0;
    m->nr = MAIL_ALLOCATED;
    m->stream = stream.process;
    __atomic_store_n(&m->state, MAIL_ASKS, __ATOMIC_RELEASE);
    RAW(SYS_futex, &m->state, FUTEX_WAKE, 1, 0, 0, 0);
    mail_wait(m);
}

long simulated_exec(long directory, const char *path, long flags, char *const *argv, char *const *env)
{
    const long arg[6] = {directory, (long)path, flags, (long)argv, (long)env};
    return mail_ask_plain(MAIL_EXEC, arg);
}

/* Signals that waited and that the thread no longer blocks: is one to be delivered now? */
bool simulated_signals(ucontext_t *frame)
{
    if (!simulated || process_vfork_child || !(simulated->process[self.home].pending & ~mask_now(frame)))
        return false;
    mail_empty(mail_here());
    mail_ask(mail_here(), MAIL_SIGNALS, NULL, frame);
    return self.pending & PENDING_SIGNAL;
}

/* A call of the shim's own on what belongs to the program: its descriptors, its directory. */
long program_call(long nr, long a, long b, long c, long d)
{
    const long arg[6] = {a, b, c, d};
    return simulated ? mail_ask_plain(nr, arg) : RAW(nr, a, b, c, d, 0, 0);
}

long program_socket_option(int fd, int name, void *value, uint32_t *length)
{
    const long arg[6] = {fd, SOL_SOCKET, name, (long)value, (long)length};
    return simulated ? mail_ask_plain(SYS_getsockopt, arg) : RAW(SYS_getsockopt, fd, SOL_SOCKET, name, value, length);
}

/* The simulator fills the buffer first, and may then let another thread run that fills it too. */
long program_read(int fd, void *buffer, size_t size, uint64_t offset)
{
    static unsigned reads;
    for (;;) {
        const unsigned own = ++reads;
        const long result = program_call(SYS_pread64, fd, (long)buffer, (long)size, (long)offset);
        if (reads == own)
            return result;
    }
}

uint32_t simulated_number(void)
{
    return mail_here()->number;
}

const char *simulated_text(void)
{
    return mail_here()->text;
}

void simulated_number_set(uint32_t number)
{
    mail_here()->number = number;
}

/* The first words of a program: which mail is ours, was decided before it started. */
void simulated_attach(void)
{
    const struct timespec pause = {0, 200000};
    uint32_t pid = (uint32_t)RAW(SYS_getpid);
    for (uint32_t back = 0;; back++) { /* it is one of the latest */
        uint32_t mails = __atomic_load_n(&simulated->mails, __ATOMIC_ACQUIRE);
        if (back >= mails) {
            simulator_lives();
            RAW(SYS_nanosleep, &pause, 0);
            back = UINT32_MAX;
            continue;
        }
        uint32_t i = (simulated->latest + mails - back) % mails;
        struct mail *m = &simulated->mail[i];
        if (__atomic_load_n(&m->state, __ATOMIC_ACQUIRE) == MAIL_EXPECTED && m->pid == pid) {
            self.mail = self.home = i;
            break;
        }
    }
    const char *node = environment_get(SPOOL_ENV_NODE);
    text_copy(mail_here()->text, sizeof mail_here()->text, node ? node : "");
    self.tid = (uint32_t)simulated_ask(MAIL_ATTACH, 0, 0, 0);
    simulated_outputs = mail_here()->number;
    simulated_parent = mail_here()->stream;
}

/* Its mail was claimed when the recording was gone through. */
void simulated_follow(void)
{
    for (uint32_t i = 0; i < simulated->mails; i++) {
        struct mail *m = &simulated->mail[i];
        if (__atomic_load_n(&m->state, __ATOMIC_ACQUIRE) != MAIL_EXPECTED || m->stream != stream.process || m->number != self.number)
            continue;
        self.home = (uint32_t)m->arg[0];
        simulated_dispositions();
        simulated_begin(i, false);
        simulated_turn(); /* its next record may need no question: a read of the clock, or a TRACE_ENTER */
        return;
    }
    stream_stop(SPOOL_REASON_SYSTEM, ESRCH); /* a thread that the recording does not know of */
}

/* A thread or a forked process, before any code of the program. */
void simulated_begin(uint32_t mail, bool process)
{
    self.mail = mail;
    if (process)
        self.home = mail;
    mail_here()->pid = (uint32_t)RAW(SYS_getpid);
    self.mask_known = false;
    simulated_ask(MAIL_BORN, 0, 0, 0);
}

/* The last words of a thread: said without a stack, see shim_thread_leave. */
void simulated_leave(uint32_t *word)
{
    struct mail *m = mail_here();
    m->nr = MAIL_THREAD_EXIT;
    m->arg[0] = (long)(uintptr_t)word;
    shim_thread_leave(&m->state, MAIL_ASKS);
}

void simulated_dispositions(void)
{
    uint64_t caught = 0, ignored = 0;
    if (!simulated || process_vfork_child)
        return;
    for (int signo = 1; signo <= 64; signo++) {
        void *handler = signal_actions[signo].handler;
        if (handler == SIG_IGN)
            ignored |= 1ull << (signo - 1);
        else if (handler != SIG_DFL)
            caught |= 1ull << (signo - 1);
    }
    simulated->process[self.home].caught = caught;
    simulated->process[self.home].ignored = ignored;
}

void simulated_registers_note(const ucontext_t *frame)
{
    registers_there(frame, simulated->registers);
    simulated->thread_pointer = (uintptr_t)thread_pointer();
    __atomic_store_n(&simulated->registers_are_there, 1, __ATOMIC_RELEASE);
}

/* The simulator asks a thread that does not ask where it is. It goes no further: this is the end of the world. */
void simulated_where(const ucontext_t *frame)
{
    simulated_registers_note(frame);
    for (;;)
        RAW(SYS_pause);
}

static uint64_t day_told(uint64_t now)
{
    for (uint64_t i = 0; i < simulated->clocks && i < MAILBOX_CLOCKS; i++) {
        struct mail_clock *c = &simulated->clock[i];
        if (c->stream == stream.process && c->event == stream.events) {
            c->met = 1;
            return (uint64_t)c->value;
        }
    }
    return now;
}

uint64_t simulated_clock_lead;

/* Every look at the clock takes a moment, so that a program that waits for time to pass sees it pass. */
HOT int simulated_clock(int clock, struct timespec *ts)
{
    simulated->now += simulated->tick;
    const struct mail_process *own = &simulated->process[self.home];
    bool realtime = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
    uint64_t now = simulated->now + (realtime ? simulated->epoch + (uint64_t)own->realtime : 0);
    if (realtime && simulated->clocks)
        now = day_told(now);
    if (simulated_clock_lead && clock == CLOCK_MONOTONIC) {
        now += simulated_clock_lead;
        simulated_clock_lead = 0;
    }
    ts->tv_sec = (time_t)(now / 1000000000u);
    ts->tv_nsec = (long)(now % 1000000000u);
    return 0;
}
