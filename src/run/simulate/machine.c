#include "simulate/answer.h"
#include "simulate/fault.h"
#include "simulate/inside.h"
#include "simulate/lease.h"
#include "simulate/machine.h"
#include "simulate/model_recovery.h"
#include "simulate/pipe.h"
#include "simulate/process.h"
#include "simulate/settings.h"
#include "simulate/shared_file.h"
#include "simulate/signals.h"
#include "simulate/socket.h"
#include "simulate/spin.h"
#include "simulate/start.h"
#include "simulate/steps.h"
#include "simulate/sysv.h"
#include "simulate/tree.h"
#include "simulate/waits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#include "trace/numbers.h"
#include "trace/slow.h"
#include "trace/spool.h"
#include "util/alloc.h"
#include "util/heap.h"
#include "util/text.h"
#include "util/word.h"

#define CLOCK_COST 100      /* ns that a look at the clock takes */
#define EPOCH 1700000000000000000ull /* 2023-11-14: the world begins here */
#define ENDING_TIME (5 * SECOND)     /* for processes that outlive the first one */

/* ---- what is due ---- */

static bool due_before(const void *left, const void *right)
{
    const struct due *a = left, *b = right;
    return a->time != b->time ? a->time < b->time : a->order < b->order;
}

void machine_due(struct machine *m, uint64_t time, void (*happen)(struct machine *, void *), void *what)
{
    if (time == NEVER)
        return;
    const struct due due = {time, m->due_order++, happen, what};
    ARRAY_GROW(m->due, m->dues + 1, m->due_capacity);
    heap_push(m->due, &m->dues, sizeof due, &due, due_before);
}

void machine_forget(struct machine *m, void *what)
{
    for (size_t i = 0; i < m->dues; i++)
        if (m->due[i].what == what && m->due[i].happen)
            m->due[i].happen = NULL, m->due[i].what = NULL;
}

/* All that is due by now. */
void machine_due_now(struct machine *m)
{
    while (m->dues && m->due[0].time <= m->box->now) {
        struct due first;
        heap_pop(m->due, &m->dues, sizeof first, &first, due_before);
        m->is_alone &= !first.happen && first.time <= m->granted_at;
        if (first.happen)
            first.happen(m, first.what);
    }
}

/* ---- mail ---- */

struct mail *task_mail(struct machine *m, const struct task *t)
{
    return &m->box->mail[t->mail];
}

static bool real_alive(struct process *p)
{
    siginfo_t info = {0};
    if (p->died || (waitid(P_PID, (id_t)p->real, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0 && info.si_pid))
        return false;
    return kill(p->real, 0) == 0;
}

static bool mail_asks(struct machine *m, const struct task *t)
{
    const struct mail *mail = task_mail(m, t);
    return __atomic_load_n(&mail->state, __ATOMIC_ACQUIRE) == MAIL_ASKS && mail->nr != MAIL_ALLOCATED;
}

/* Lets a thread go on that has reported an allocation. False: the memory limit is reached. */
static bool memory_admit(struct machine *m, const struct task *t, struct drd_error *e)
{
    struct mail *mail = task_mail(m, t);
    const bool reports = __atomic_load_n(&mail->state, __ATOMIC_ACQUIRE) == MAIL_ASKS && mail->nr == MAIL_ALLOCATED;
    if (!memory_limit_allows(m, t, reports)) {
        *e = m->failure;
        return false;
    }
    if (reports) {
        __atomic_store_n(&mail->state, MAIL_RUNS, __ATOMIC_RELEASE);
        word_wake(&mail->state);
    }
    return true;
}

/* Waits up to `pause` real ns for the thread's question, and watches its memory. False: the memory limit is reached. */
static bool mail_wait(struct machine *m, const struct task *t, long pause, struct drd_error *e)
{
    struct mail *mail = task_mail(m, t);
    const uint64_t end = uv_hrtime() + (uint64_t)pause;
    for (long left = pause; left > 0; left = (long)(end - uv_hrtime())) {
        const uint32_t state = __atomic_load_n(&mail->state, __ATOMIC_ACQUIRE);
        if (state != MAIL_ASKS)
            word_wait(&mail->state, state, &(struct timespec){0, memory_limit_pause(t->process, left)});
        if (mail_asks(m, t))
            break;
        if (!memory_admit(m, t, e))
            return false;
    }
    return true;
}

/* An execve that the kernel would not do: the thread that tried says so. */
static bool exec_is_refused(struct machine *m, const struct task *t)
{
    return t->was && mail_asks(m, t->was) && task_mail(m, t->was)->nr == MAIL_EXEC_FAILED;
}

void machine_stop(struct machine *m)
{
    __atomic_store_n(&m->stopped, true, __ATOMIC_RELEASE);
}

static bool stopped(const struct machine *m)
{
    return __atomic_load_n(&m->stopped, __ATOMIC_ACQUIRE);
}

/* The thread has its turn: until it asks. False: it is gone, or it never does, or the world was stopped. */
static bool mail_await(struct machine *m, struct task *t, struct drd_error *e)
{
    struct process *p = t->process;
    struct spin spin = {0};
    uint32_t waits = 0;
    while (!mail_asks(m, t)) {
        if (!mail_wait(m, t, t->was ? 1000 * 1000 : spin_pause(m, p, &spin), e))
            return false;
        if (mail_asks(m, t) || exec_is_refused(m, t))
            break;
        if (stopped(m) || (p->real && !real_alive(p) && !mail_asks(m, t)))
            return false;
        const uint32_t ended = m->box->waits.sleeps * LEASE_BURST + m->box->waits.instants;
        if (ended != waits) /* It makes calls, and answers them itself. */
            spin = (struct spin){0};
        waits = ended;
        if (!spin_look(m, t, &spin, e))
            return false;
    }
    return memory_admit(m, t, e);
}

static bool mail_is_used(const struct machine *m, uint32_t at)
{
    for (const struct task *t = m->tasks; t; t = t->next)
        if (t->mail == at || t->process->home == at)
            return true;
    return false;
}

/* The answer to an exit stays in its mail, because the process may not have read it yet. */
static bool mail_is_free(const struct machine *m, uint32_t at)
{
    const struct mail *mail = &m->box->mail[at];
    if (at >= m->box->mails)
        return true;
    if (mail_is_used(m, at))
        return false;

    siginfo_t ended = {0};
    return mail->state == MAIL_FREE || waitid(P_PID, mail->pid, &ended, WEXITED | WNOHANG | WNOWAIT | __WALL) || ended.si_pid;
}

bool machine_find_mail(struct machine *m)
{
    for (uint32_t i = 0; i < MAILBOX_THREADS; i++, m->next_mail++)
        if (mail_is_free(m, m->next_mail % MAILBOX_THREADS))
            return true;
    if (!m->failure.exit_code)
        error_set(&m->failure, DRD_EXIT_CANNOT, "cannot simulate more than %d threads at once; use fewer threads", MAILBOX_THREADS);
    return false;
}

static uint32_t mail_claim(struct machine *m)
{
    if (!machine_find_mail(m))
        return 0;

    const uint32_t at = m->next_mail++ % MAILBOX_THREADS;
    memset(&m->box->mail[at], 0, offsetof(struct mail, info));
    m->box->lease[at].calls = m->box->lease[at].left = 0;
    m->box->mail[at].state = MAIL_EXPECTED;
    m->box->latest = at;
    if (at >= m->box->mails)
        __atomic_store_n(&m->box->mails, at + 1, __ATOMIC_RELEASE);
    m->box->process[at] = (struct mail_process){0};
    return at;
}

/* ---- threads ---- */

struct task *machine_task(struct machine *m, struct process *p, enum task_state state)
{
    struct task *t = xcalloc(1, sizeof *t), **at = &m->tasks;
    t->process = p;
    t->state = state;
    t->mail = mail_claim(m);
    t->deadline = NEVER;
    while (*at)
        at = &(*at)->next;
    return *at = t;
}

void task_destroy(struct machine *m, struct task *t)
{
    struct task **at = &m->tasks;
    while (*at && *at != t)
        at = &(*at)->next;
    if (*at)
        *at = t->next;
    if (m->running == t)
        m->running = NULL;
    if (m->first == t)
        m->first = NULL;
    if (m->asking == t)
        m->asking = NULL;
    if (m->workload.breaker == t)
        m->workload.breaker = NULL;
    signals_thread_gone(t->process, t);
    if (t->was)
        t->was->becomes = NULL;
    if (t->becomes)
        t->becomes->was = NULL;
    free(t->entered);
    free(t);
}

struct process *machine_process(struct machine *m, uint32_t pid)
{
    for (struct process *p = m->processes; p; p = p->next)
        if (p->pid == pid && p->state != PROCESS_GONE)
            return p;
    return NULL;
}

uint8_t *machine_scratch(struct machine *m, size_t size)
{
    if (size > m->scratch_size) {
        free(m->scratch);
        m->scratch = xmalloc(size);
        m->scratch_size = size;
    }
    return m->scratch;
}

bool task_times_out(struct machine *m, struct task *t, uint64_t after)
{
    if (t->deadline == NEVER && after != NEVER) {
        after = step_timer(t, after);
        t->deadline = t->asked + after < after ? NEVER : t->asked + after;
        machine_due(m, t->deadline, NULL, NULL);
    }
    return m->box->now >= t->deadline;
}

/* ---- turns ---- */

static void mail_answer(struct machine *m, struct task *t, long result)
{
    struct mail *mail = task_mail(m, t);
    siginfo_t info;
    int signo = process_take_signal(m, t, &info);
    if (signo < 0)
        return; /* the process is no more */
    step_answered(m, t);
    mail->result = result;
    mail->signal = signo;
    if (signo)
        memcpy(mail->info, &info, sizeof mail->info);
    t->state = TASK_RUNNING;
    t->has_mask = false;
    lease_grant(m, t);
    __atomic_store_n(&mail->state, MAIL_RUNS, __ATOMIC_RELEASE);
    word_wake(&mail->state);
}

/* The question of a thread that asks: what it is. */
static void task_take(struct machine *m, struct task *t)
{
    const struct mail *mail = task_mail(m, t);
    lease_settle(m, t);
    if (m->workload.breaker == t)
        m->workload.breaker = NULL;
    t->nr = mail->nr;
    memcpy(t->arg, mail->arg, sizeof t->arg);
    t->blocked = mail->blocked;
    t->deadline = NEVER;
    t->begun = t->woken = t->has_mask = t->hands_over = false;
    t->word = t->word_shared = t->file_done = t->sync_done = 0;
    t->done = 0;
    m->answered++;
    m->box->computed = 0;
    *m->computing.text = 0;
    if (t->nr != MAIL_HOLD)
        t->spins_since = t->overdue = 0;
    /* What ld.so does takes no time, and so the world's course does not depend on how much that is. */
    const bool is_linking = !mail->stream && mail->nr != MAIL_ATTACH;
    if (!is_linking) {
        m->burst++;
        m->box->now += MAILBOX_CALL_COST;
    }
    if (t->nr != MAIL_BORN) {
        t->asked = t->began ? t->began : m->box->now;
        t->began = 0;
    }
    steps_take(m, t);
    inside_update(m, mail->event);
    machine_due_now(m);
}

/* Can this waiting thread go on? Then it has an answer. */
static bool task_try(struct machine *m, struct task *t)
{
    struct process *p = t->process;
    uint64_t caught = m->box->process[p->home].caught;
    long result = answer(m, t);
    if (t->state != TASK_WAITING)
        return true; /* it waits for the child of its vfork */
    uint64_t waiting = result == ANSWER_WAIT ? signals_for(m, t) : 0;
    if (waiting) {
        if (waiting & caught)
            result = t->done ? (long)t->done : -EINTR;
        else
            process_take_signal(m, t, &(siginfo_t){0}); /* ignored, or the end of the process */
        if (p->state != PROCESS_ALIVE)
            return true;
    }
    if (result == ANSWER_WAIT)
        return false;
    t->result = result;
    t->state = TASK_READY;
    return true;
}

/* A random choice would depend on how many choices came before, and so on whether a JVM had to load classes. */
static struct task *turn_in_order(struct machine *m)
{
    struct task *first = NULL;
    size_t count = 0;
    for (struct task *t = m->tasks; t; t = t->next) {
        if (t->state != TASK_READY || fault_is_paused(m, t->process))
            continue;
        t->queued = t->queued ? t->queued : ++m->queued;
        first = first && first->queued < t->queued ? first : t;
        count++;
    }
    m->is_alone = count == 1;
    if (first)
        first->queued = 0;
    return first;
}

/* Most threads of a large process wait for a futex. This is what task_try would find, at a fraction of its cost. */
static bool stays_asleep(const struct machine *m, const struct task *t)
{
    return t->word && !t->woken && m->box->now < t->deadline && !t->steps && !(t->pending | t->process->pending);
}

/* Which thread goes on: by chance, among those that can. */
static struct task *turn_choose(struct machine *m)
{
    for (;;) {
        struct task *ready = NULL;
        uint64_t count = 0;
        bool again = false;
        for (struct task *t = m->tasks; t; t = again ? NULL : t->next) { /* A signal may have freed the task. */
            if (t->state != TASK_WAITING || stays_asleep(m, t) || fault_is_paused(m, t->process))
                continue;
            size_t done = t->done;
            if (task_try(m, t) || t->done != done)
                again = true; /* others may have lost or won by it: the list may be another */
        }
        if (again)
            continue;
        m->is_alone = false;
        if (m->first && m->first->state == TASK_READY) {
            ready = m->first;
            m->first = NULL;
            return ready;
        }
        for (struct task *t = m->tasks; t; t = t->next)
            if (t->goes_first && t->state == TASK_READY && !fault_is_paused(m, t->process)) {
                t->goes_first = false;
                t->queued = 0;
                return t;
            }
        if (m->orders_turns)
            return turn_in_order(m);
        for (struct task *t = m->tasks; t; t = t->next)
            if (t->state == TASK_READY && !fault_is_paused(m, t->process) && chance_below(&m->turns, ++count) == 0)
                ready = t;
        m->is_alone = count == 1;
        return ready;
    }
}

static bool anybody_lives(const struct machine *m)
{
    for (const struct process *p = m->processes; p; p = p->next)
        if (p->state == PROCESS_ALIVE)
            return true;
    return false;
}

/* The first process has ended: the others are asked to, and then made to. */
static void ending_step(struct machine *m)
{
    if (!m->root || m->root->state == PROCESS_ALIVE)
        return;
    siginfo_t info = {.si_signo = SIGTERM, .si_code = SI_USER};
    if (!m->ending_at) {
        m->ending_at = m->box->now + ENDING_TIME;
        machine_due(m, m->ending_at, NULL, NULL);
        for (struct process *p = m->processes; p; p = p->next)
            if (p->state == PROCESS_ALIVE)
                process_signal(m, p, &info);
    } else if (m->box->now >= m->ending_at) {
        for (struct process *p = m->processes; p; p = p->next)
            if (p->state == PROCESS_ALIVE)
                process_end(m, p, SIGKILL);
    }
}

static bool limit_is_over(const struct machine *m, struct drd_error *e)
{
    return m->options.time_limit && m->box->now - m->beginning >= m->options.time_limit &&
           !error_set(e, DRD_EXIT_TIMEOUT, "the limit of %.3f s of simulated time was reached",
                      (double)m->options.time_limit / (double)SECOND);
}

static bool clock_step(struct machine *m, struct drd_error *e)
{
    m->waits = !m->dues;
    if (m->waits)
        return error_set(e, DRD_EXIT_CANNOT, "all processes are blocked forever at %.3f s of simulated time",
                         (double)(m->box->now - m->beginning) / (double)SECOND);
    if (m->due[0].time > m->box->now) {
        m->box->now = m->due[0].time;
        m->busy_turns = 0;
    }
    machine_due_now(m);
    return true;
}

/* The thread runs and asks, and goes on while it is answered at once. */
static bool turn_take(struct machine *m, struct task *t, struct drd_error *e)
{
    struct process *p = t->process;
    m->burst = 0;
    m->running = t;
    waits_note_turn(m, t);
    mail_answer(m, t, t->result);
    while (m->running == t && p->state == PROCESS_ALIVE && t->state == TASK_RUNNING) {
        if (!mail_await(m, t, e)) {
            if (e->exit_code)
                return false;
            if (!stopped(m)) {
                lease_settle(m, t);
                process_real_gone(m, p);
            }
            return true;
        }
        task_take(m, t);
        if (m->running != t || workload_output_ends_run(&m->workload))
            return true; /* a fault that was due ended it */
        long result = answer(m, t);
        if (m->running != t || m->memory.is_reached)
            return true;
        t->begun = true;
        if (p->state != PROCESS_ALIVE || t->state != TASK_RUNNING)
            return true; /* it has ended, become another program, or waits for its child */
        if (result == ANSWER_WAIT) {
            t->state = TASK_WAITING;
            waits_note_wait(m, t, t->nr == MAIL_HOLD && t->arg[1]);
            return true;
        }
        t->result = result;
        waits_note_answer(m, t, result);
        /* The next turn begins with a wait for the new thread, which its parent starts only after this answer. */
        const bool starts_thread = t->nr == MAIL_CLONE || t->nr == MAIL_FORK;
        if (m->burst > BURST_MOST && !starts_thread && m->workload.breaker != t) {
            t->state = TASK_READY;
            waits_note_burst(m, t);
            return true;
        }
        if (t->hands_over && m->workload.breaker != t) {
            t->state = TASK_READY;
            return true;
        }
        mail_answer(m, t, result);
    }
    return true;
}

/* A thread or program that was just started asks its first question before anything else happens. */
static bool births_await(struct machine *m, struct drd_error *e)
{
    for (struct task *t = m->tasks, *next; t; t = next) {
        next = t->next;
        if (t->state != TASK_STARTING || t->becomes)
            continue;
        if (!mail_await(m, t, e)) {
            if (e->exit_code)
                return false;
            if (!stopped(m))
                process_real_gone(m, t->process);
            return true; /* the list may be another */
        }
        if (exec_is_refused(m, t))
            t = t->was;
        struct process *p = t->process;
        task_take(m, t);
        if (p->state != PROCESS_ALIVE)
            return births_await(m, e);
        long result = answer(m, t);
        if (p->state != PROCESS_ALIVE)
            return births_await(m, e);
        if (m->failure.exit_code)
            return true;
        t->result = result;
        if (t->state == TASK_STARTING) /* A vfork is repeated if its child was killed before it began. */
            t->state = result == ANSWER_WAIT ? TASK_WAITING : TASK_READY;
        return births_await(m, e); /* the list may be another */
    }
    return true;
}

/* Real processes that were forked and have not said so yet: at the end of the world they must be known, to be ended. */
static void births_settle(struct machine *m)
{
    const struct timespec pause = {0, 1000 * 1000};
    for (struct task *t = m->tasks; t; t = t->next) {
        if (t->state != TASK_STARTING || t->process->real)
            continue;
        for (int looks = 0; looks < 500 && !mail_asks(m, t); looks++)
            nanosleep(&pause, NULL);
        if (mail_asks(m, t))
            t->process->real = (pid_t)task_mail(m, t)->pid;
    }
}

/* A script may start thousands of processes, and a waiting parent searches the list at every turn. */
static void processes_prune(struct machine *m)
{
    for (struct process **at = &m->processes; *at;) {
        struct process *p = *at;
        if (p->state != PROCESS_GONE) {
            at = &p->next;
            continue;
        }
        *at = p->next;
        p->next = m->gone;
        m->gone = p;
    }
}

static void broken_report(const struct workload_line *line, struct drd_error *e)
{
    char *text = xasprintf("%s%s%s", line->name, *line->text ? ": " : "", line->text);
    char *visible = text_visible(text, strlen(text), sizeof line->text);
    *e = (struct drd_error){0};
    error_set(e, DRD_EXIT_DIFFERS, "the workload reported a broken promise: %s", visible);
    free(visible);
    free(text);
}

bool machine_run(struct machine *m, struct drd_error *e)
{
    while (anybody_lives(m) && !m->cut_short && !stopped(m) && !workload_output_ends_run(&m->workload)) {
        if (!births_await(m, e) || stopped(m)) /* a stop leaves a new thread waiting, which is no deadlock */
            break;
        if (restart_next(m))
            continue;
        ending_step(m);
        processes_prune(m);
        struct task *t = turn_choose(m);
        bool ok = t ? turn_take(m, t, e) : !anybody_lives(m) || clock_step(m, e);
        if (!ok || m->failure.exit_code || (anybody_lives(m) && (limit_is_over(m, e) || settings_is_overdue(m, e))))
            break;
    }
    births_settle(m);
    for (struct process *p = m->processes; p; p = p->next)
        if (p->state == PROCESS_ALIVE)
            process_end(m, p, SIGKILL);
    steps_end(m);
    if (!e->exit_code)
        *e = m->failure;
    if (m->workload.is_broken)
        broken_report(&m->workload.broken, e);
    return !e->exit_code;
}

/* ---- beginning and end ---- */

static bool box_create(struct machine *m, int directory, struct drd_error *e)
{
    const int fd = m->box_file = shared_file_create(directory, "world");
    if (fd < 0 || ftruncate(fd, sizeof *m->box) < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot allocate the simulator's shared memory");
    m->box = mmap(NULL, sizeof *m->box, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (m->box == MAP_FAILED)
        return m->box = NULL, error_set_errno(e, DRD_EXIT_CANNOT, "cannot allocate the simulator's shared memory");
    m->box->abi = MAILBOX_ABI;
    m->box->now = m->beginning = BEGINNING;
    m->box->epoch = EPOCH;
    m->box->tick = CLOCK_COST;
    m->box->simulator = getpid();
    m->box->magic = MAILBOX_MAGIC;
    return true;
}

struct machine *machine_create(const struct machine_options *options, int spool_directory, struct drd_error *e)
{
    struct machine *m = xcalloc(1, sizeof *m);
    m->options = *options;
    m->directory = spool_directory;
    m->box_file = -1;
    m->next_pid = 100;
    m->next_port = 32768;
    m->wanted[0] = m->wanted[1] = -1;
    m->seed = options->seed;
    m->asks_for_waits = slow_is_chosen(getenv(SLOW_VARIABLE), "waits");
    m->touches_pages = slow_is_chosen(getenv(SLOW_VARIABLE), "pages");
    m->network = model_default.network;
    chance_seeded(&m->turns, options->seed, STREAM_TURNS);
    m->tree = tree_create(m);
    if (m->tree && box_create(m, spool_directory, e) && socket_serve(m, SPOOL_WORLD SPOOL_CONTROL)) {
        permissions_begin(m);
        memory_limit_begin(m);
        return m;
    }
    machine_destroy(m);
    return NULL;
}

bool machine_start(struct machine *m, pid_t pid, const char *program, const char *directory, struct drd_error *e)
{
    struct process *p = process_create(m, NULL);
    struct task *t = machine_task(m, p, TASK_STARTING);
    p->real = pid;
    p->home = t->mail;
    t->tid = p->pid;
    process_program(p, program);
    for (int fd = 0; fd < 3; fd++)
        file_install(m, p, console_create(fd, fd ? O_WRONLY : O_RDONLY), false, fd);
    if (tree_find(m, p, AT_FDCWD, directory, true, &p->directory))
        return error_set(e, DRD_EXIT_CANNOT, "%s: not found", directory);
    if (!m->root) {
        m->root = p;
        steps_begin(m);
        servers_begin(m);
    }
    /* The process runs already, and asks as soon as it sees its pid. So this is the last write to its mail. */
    __atomic_store_n(&task_mail(m, t)->pid, (uint32_t)pid, __ATOMIC_RELEASE);
    return true;
}

static void processes_destroy(struct machine *m, struct process *first)
{
    for (struct process *p = first, *next; p; p = next) {
        next = p->next;
        start_destroy(m, p->start);
        if (p->descriptors)
            descriptors_close(m, p);
        signals_fini(p);
        free(p->program);
        free(p->timers);
        workload_output_forget(p);
        free(p);
    }
}

void machine_destroy(struct machine *m)
{
    if (!m)
        return;
    for (uint32_t i = 0; i < MACHINE_NODES; i++) {
        start_destroy(m, m->node[i].start);
        start_destroy(m, m->node[i].first);
    }
    while (m->tasks)
        task_destroy(m, m->tasks);
    processes_destroy(m, m->processes);
    processes_destroy(m, m->gone);
    sockets_end(m);
    free(m->servers.stream);
    free(m->hosts.port);
    sysv_fini(m);
    tree_destroy(m);
    if (m->box)
        munmap(m->box, sizeof *m->box);
    if (m->box_file >= 0)
        close(m->box_file);
    for (size_t i = 0; i < m->drawns; i++)
        free(m->drawn[i]);
    free(m->drawn);
    recovery_fini(m);
    free(m->step);
    operator_fini(m);
    free(m->ordinal);
    free(m->due);
    free(m->scratch);
    free(m);
}
