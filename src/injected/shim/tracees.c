/* Programs that trace others with ptrace(2), both of them recorded: the tracer. A traced process stops at every signal,
 * and at calls if its tracer wants that: it would show the gate. So it leaves the gate (loader/native.c), and its
 * recording ends there. The tracer's calls are recorded like all others, and are all that its replay needs. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/ptrace.h>

#include "shim/door.h"

bool tracee_asks OFTEN;
volatile bool tracee_is_wanted OFTEN;

#define TRIES 100000 /* of 2 us and more */

static struct tracee {
    uint32_t pid, slot;
} unnamed[64]; /* which may execute another program; slot 0: that is known, or does not matter */

static size_t process_text(uint32_t pid, const char *name, char *text, size_t size)
{
    char path[40], *end = path + sizeof path;
    text_append(text_append(text_append_int(text_append(path, end, "/proc/"), end, pid), end, "/"), end, name);
    long fd = reach_open(path, O_RDONLY | O_CLOEXEC, 0), n = fd < 0 ? 0 : RAW(SYS_read, fd, text, size - 1);
    if (fd >= 0)
        RAW(SYS_close, fd);
    text[n > 0 ? n : 0] = 0;
    return n > 0 ? (size_t)n : 0;
}

/* proc_pid_stat(5): "4711 (name) T ..." */
static bool is_stopped(uint32_t pid)
{
    char text[256];
    size_t n = process_text(pid, "stat", text, sizeof text);
    while (n > 0 && text[n - 1] != ')') /* the name may hold anything */
        n--;
    return n > 0 && text[n + 1] == 'T';
}

/* As a rule it takes some microseconds. */
static void pause_briefly(void)
{
    static uint32_t pauses;
    const struct timespec pause = {0, 100000};
    if (++pauses % 64)
        RAW(SYS_sched_yield);
    else
        RAW(SYS_nanosleep, &pause, 0);
}

/* A process that had stopped does so again, where the tracer finds it. */
static void stop_again(uint32_t pid, const struct spool_process *slot)
{
    if (slot->traced != SPOOL_TRACED_STOPS)
        RAW(SYS_kill, pid, SIGSTOP);
    for (int i = 0; i < TRIES && !is_stopped(pid); i++)
        pause_briefly();
}

/* Asks the process to leave the gate, and waits until it has. */
static void tracee_leaves(uint32_t pid, struct spool_process *slot)
{
    siginfo_t ask = {.si_signo = SIGURG, .si_code = SI_QUEUE};
    const bool has_stopped = is_stopped(pid);
    ask.si_pid = (pid_t)RAW(SYS_getpid);
    ask.si_value.sival_int = SPOOL_TRACED;
    if (RAW(SYS_rt_sigqueueinfo, pid, SIGURG, &ask))
        return;
    if (has_stopped)
        RAW(SYS_kill, pid, SIGCONT);
    for (int i = 0; i < TRIES && slot->state == SPOOL_RUNNING && slot->traced != SPOOL_TRACED_NEVER; i++)
        pause_briefly();
    if (has_stopped)
        stop_again(pid, slot);
}

static struct tracee forked; /* the latest */

void tracer_forked(uint32_t pid, uint32_t number)
{
    forked = (struct tracee){pid, number};
}

/* A child that was forked a moment ago, and has not reported yet, leaves before it does anything else: its tracer would
 * find it so. */
static void forked_leaves(uint32_t pid)
{
    struct spool_process *slot = &stream.run->process[forked.slot];
    if (forked.pid != pid || !forked.slot)
        return;
    __atomic_store_n(&slot->traced, SPOOL_TRACED_SOON, __ATOMIC_SEQ_CST);
    const bool is_early = __atomic_load_n(&slot->state, __ATOMIC_SEQ_CST) < SPOOL_RUNNING;
    if (!is_early)
        slot->traced = SPOOL_TRACED_NOT;
    for (int i = 0; i < TRIES && is_early && slot->state <= SPOOL_RUNNING && slot->traced != SPOOL_TRACED_NEVER; i++)
        pause_briefly();
}

static uint32_t slot_of(uint32_t pid)
{
    const struct spool_run *run = stream.run;
    const uint64_t here = start_pid_namespace();
    uint32_t last = run->next_process < SPOOL_PROCESSES ? run->next_process : SPOOL_PROCESSES;
    for (uint32_t i = last; i-- > 1;) {
        const struct spool_process *slot = &run->process[i];
        if (slot->pid == pid && slot->pid_namespace == here && slot->state == SPOOL_RUNNING)
            return i;
    }
    return 0;
}

bool tracer_begins(const struct call *call)
{
    const long request = call->arg[0];
    const bool attaches = request == PTRACE_ATTACH || request == PTRACE_SEIZE;
    if (request == PTRACE_TRACEME || attaches)
        __atomic_store_n(&stream.run->tracing, 1, __ATOMIC_RELAXED);
    /* Who has called vfork waits for its child, and could not let it go on: that child is traced from its exec on,
     * where it would stop first without DRD as well. Others are, too, if they do nothing else before. */
    if (request == PTRACE_TRACEME && (process_vfork_child || loader_can_go_native())) {
        tracee_asks = true;
        long_way_set(LONG_WAY_TRACEE);
    }
    const uint32_t pid = (uint32_t)call->arg[1];
    if (attaches && !stream.unkept)
        forked_leaves(pid);
    const uint32_t number = attaches && !stream.unkept ? slot_of(pid) : 0;
    if (number && number != stream.process)
        tracee_leaves(pid, &stream.run->process[number]);
    if (request == PTRACE_ATTACH) { /* which stops it where it is: it is about to be out of the gate */
        const struct timespec pause = {0, 50000};
        RAW(SYS_nanosleep, &pause, 0);
    }
    return tracee_asks;
}

/* What is known of a process that has stopped; NULL: no room. */
static struct tracee *tracee_of(uint32_t pid)
{
    const struct spool_run *run = stream.run;
    const uint32_t last = run->next_process < SPOOL_PROCESSES ? run->next_process : SPOOL_PROCESSES;
    struct tracee *free = NULL;
    for (size_t i = 0; i < sizeof unnamed / sizeof *unnamed; i++) {
        if (unnamed[i].pid == pid)
            return &unnamed[i];
        if (!unnamed[i].pid && !free)
            free = &unnamed[i];
    }
    if (!free)
        return NULL;
    *free = (struct tracee){.pid = pid}; /* it may have asked for it: PTRACE_TRACEME */
    for (uint32_t i = last; i-- > 1 && !free->slot;)
        if (run->process[i].pid == pid && run->process[i].reason == SPOOL_REASON_TRACED &&
            run->process[i].state == SPOOL_INCOMPLETE)
            free->slot = i;
    return free;
}

/* Whoever reads the report wants to know which programs are missing: a traced process that has executed one stops
 * there. */
void tracer_waited(const struct call *call, long result)
{
    int status;
    char name[SPOOL_NAME];
    const bool has_stopped = call->nr == SYS_wait4 && result > 0 && call->arg[1] &&
                             !shim_copy(&status, (const void *)call->arg[1], sizeof status) &&
                             (status & 0xff7f) == (SIGTRAP << 8 | 0x7f);
    struct tracee *t = has_stopped ? tracee_of((uint32_t)result) : NULL;
    if (!t || !t->slot)
        return;
    const struct spool_process *slot = &stream.run->process[t->slot];
    size_t n = process_text((uint32_t)result, "comm", name, sizeof name);
    if (!n || slot->state != SPOOL_INCOMPLETE)
        return;
    name[n - 1] = 0; /* the end of the line */
    if (text_starts(slot->name, name))
        return;
    t->slot = 0; /* it has been told */
    expected_report(name, slot->node, SPOOL_REASON_TRACED);
}
