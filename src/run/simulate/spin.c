/* A thread that has its turn and never asks: it computes, for ever as far as anyone can tell. It is named, with the place where it is. */
#include "simulate/machine.h"
#include "simulate/process.h"
#include "simulate/spin.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "replay/frames.h"
#include "simulate/simulate.h"
#include "trace/spool.h"
#include "util/monotonic.h"
#include "util/text.h"

#define STILL_MOST (120 * SECOND) /* it does not even compute: something real holds it up, which a busy machine may do for a while */
#define ANSWER_TIME 2  /* s of ours until the shim has said where it is */

/* What the process has computed in all. 0: it is gone. */
static uint64_t computed(pid_t pid)
{
    clockid_t clock;
    return pid && !clock_getcpuclockid(pid, &clock) ? clock_ns(clock) : 0;
}

/* How many threads of the process want a processor. *last: one of them, or else the first thread. */
static unsigned runnable_threads(pid_t pid, pid_t *last)
{
    char path[64], line[512];
    unsigned count = 0;
    *last = pid;
    snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
    DIR *all = opendir(path);
    for (struct dirent *one; all && (one = readdir(all));) {
        char stat[400];
        if (one->d_name[0] == '.') /* ".." has a stat, too */
            continue;
        snprintf(stat, sizeof stat, "/proc/%d/task/%s/stat", (int)pid, one->d_name);
        FILE *in = fopen(stat, "re");
        const char *end = in && fgets(line, sizeof line, in) ? strrchr(line, ')') : NULL;
        if (end && end[1] && end[2] == 'R') {
            *last = (pid_t)atoi(one->d_name);
            count++;
        }
        if (in)
            fclose(in);
    }
    if (all)
        closedir(all);
    return count;
}

/* The thread that has the turn. The others wake once a second, to see whether the simulator lives: just when a patience of whole
 * seconds ends. */
static pid_t running_thread(pid_t pid)
{
    const uint64_t end = clock_ns(CLOCK_MONOTONIC) + ANSWER_TIME * SECOND;
    pid_t found;
    while (runnable_threads(pid, &found) > 1 && clock_ns(CLOCK_MONOTONIC) < end)
        nanosleep(&(struct timespec){0, 1000 * 1000}, NULL);
    return found;
}

static void innermost_place(const struct replay_frame *f, char *text, size_t size)
{
    if (*f->file && f->line)
        snprintf(text, size, ": in %.120s (%.120s:%u)", f->function, text_base_name(f->file), f->line);
    else if (*f->function)
        snprintf(text, size, ": in %s of %s", f->function, f->object);
    else
        snprintf(text, size, ": at %s+0x%llx", f->object, (unsigned long long)f->offset);
}

/* ": in FUNCTION (FILE:LINE)", "" if it cannot be told. In a library or an interpreter, the project's caller follows. */
static void where(struct machine *m, pid_t pid, char *text, size_t size)
{
    struct replay_frame frame[LOOP_FRAMES];
    *text = 0;
    m->box->registers_are_there = 0;
    if (!pid || tgkill(pid, running_thread(pid), SIGSYS))
        return;
    uint64_t end = clock_ns(CLOCK_MONOTONIC) + ANSWER_TIME * SECOND;
    while (!__atomic_load_n(&m->box->registers_are_there, __ATOMIC_ACQUIRE) && clock_ns(CLOCK_MONOTONIC) < end)
        nanosleep(&(struct timespec){0, 1000 * 1000}, NULL);
    if (!m->box->registers_are_there)
        return;
    if (!loop_frames_read(m, pid, false, frame))
        return;
    innermost_place(&frame[0], text, size);

    const struct replay_frame innermost = frame[0];
    const struct replay_frame *own = loop_frame_find(frame, loop_frames_read(m, pid, true, frame));
    const size_t length = strlen(text);
    if (own && !text_is(own->function, innermost.function))
        snprintf(text + length, size - length, SIMULATE_SPIN_CALLER "%.60s (%.60s:%u)", own->function,
                 text_base_name(own->file), own->line);
}

void process_called(const struct machine *m, const struct process *p, char *text, size_t size)
{
    if (p->node)
        snprintf(text, size, "node %.60s (%.16s, process %u)", m->node[p->node].name, p->name, p->pid);
    else
        snprintf(text, size, "%.16s (process %u)", p->name, p->pid);
}

/* ---- waiting in a loop: shim/spin.c ---- */

#define LOOK_FIRST ((uint64_t)SPIN_FIRST_LOOK)
#define LOOK_AGAIN (MILLISECOND / 2) /* once some thread has waited in a loop */
#define COMPUTES_LONG (SECOND / 2)
#define SPINS_MOST (60 * SECOND) /* simulated time; a loop that waits longer never ends */
#define MOVES_LEAST (100 * MILLISECOND) /* more than waiting threads compute in STILL_MOST */
#define CRAWL_WAITS 150
#define CRAWL_WINDOW (50 * MILLISECOND)
#define CRAWL_UNTIL (3 * SECOND)
#define LATE_WAITS_LEAST 128
#define WAIT_COST 300 /* The probes for one wait cost as much as so many system calls. */
#define MISSES_PER_DOUBLING 4
#define LOOP_WAITS_LEAST 16
#define SAMPLED_AFTER (4 * LOOK_FIRST) /* Most turns are shorter, and need not pay for opening the program. */
#define POLLS_ACROSS_READY (2 * SECOND)
#define POLLS_WITHOUT_READY (5 * SECOND) /* 1.3 million clock reads */
#define OVERDUE_MOST 100 /* for a JVM */
#define REGULAR_TIME (SECOND / 2) /* after the patience, for a few probes with SPIN_REGULAR */
#define STEP_COST 40000 /* ns of computing that justify one single step */

/* A JVM often computes for long, and seldom waits in a loop. So its probes come late and are short, except just after
 * one has found a loop. Where a loop is stopped does not depend on when the probe comes. */
#define JVM_PROBE_SOON MILLISECOND
#define JVM_PROBE_LATE (128 * MILLISECOND)
#define JVM_STEP_COST (8 * STEP_COST)

static uint64_t jvm_first_probe(const struct process *p)
{
    return p->early_probe ? p->early_probe : JVM_PROBE_LATE;
}

long spin_pause(const struct machine *m, const struct process *p, const struct spin *s)
{
    const bool has_computed_long = s->next_probe > LOOK_FIRST;
    if (p->is_jvm)
        return (long)(jvm_first_probe(p) < LOOK_FIRST ? jvm_first_probe(p) : LOOK_FIRST);
    if (!m->has_spun || has_computed_long)
        return LOOK_FIRST;

    /* A probe costs several times LOOK_AGAIN. Go's collector waits in a loop now and then, and mostly computes. */
    uint64_t pause = LOOK_AGAIN;
    for (unsigned left = m->probe_misses / MISSES_PER_DOUBLING; left && 2 * pause < LOOK_FIRST; left--)
        pause *= 2;
    return (long)pause;
}

/* Can anything still end a wait of this thread? */
static bool can_be_relieved(const struct machine *m, const struct task *t)
{
    if (t->spins_since && machine_now(m) - t->spins_since > SPINS_MOST)
        return false;
    for (const struct task *other = m->tasks; other; other = other->next)
        if (other != t && (other->state == TASK_READY || !t->spins_since)) /* it may not have been tried yet */
            return true;
    return m->dues || t->pending || t->process->pending;
}

static void probe_send(struct machine *m, const struct task *t, uint64_t computes, enum spin_rule rule, bool is_overdue)
{
    siginfo_t info = {.si_signo = SIGURG, .si_code = SI_QUEUE};
    info.si_value.sival_int = SPOOL_SPIN;
    m->box->spin_steps = (uint32_t)(256 + computes / (t->process->is_jvm ? JVM_STEP_COST : STEP_COST));
    m->box->spin_is_long = computes >= COMPUTES_LONG;
    m->box->spin_is_overdue = is_overdue;
    m->box->spin_rule = rule;
    m->box->spin_computes = computes;
    syscall(SYS_rt_tgsigqueueinfo, t->process->real, m->box->running_tid, SIGURG, &info);
}

static bool follows_paths(const struct task *t)
{
    return !t->process->is_jvm;
}

/* After how much computing a thread is made to yield wherever it is. The same seed may then give another run, so that is
 * the last resort. From then on the thread computes about as long as it waits. */
static uint64_t force_time(const struct task *t, uint64_t patience)
{
    if (!follows_paths(t))
        return t->overdue ? LOOK_FIRST : patience;
    if (!t->was_forced)
        return patience + REGULAR_TIME;
    return t->overdue ? (uint64_t)t->arg[0] : LOOK_FIRST;
}

/* A probe that may learn a path takes up to 0.1 s, so such probes become rarer while the thread computes. */
static enum spin_rule rule_next(const struct task *t, struct spin *s, uint64_t computes, uint64_t patience)
{
    if (!follows_paths(t))
        return SPIN_SHORT;
    if (computes >= patience)
        return SPIN_REGULAR;
    if (computes < s->next_path)
        return SPIN_KNOWN;
    s->next_path = 2 * computes;
    return SPIN_STEADY;
}

/* Asks a thread that computes whether it waits. True: it is made to yield in any case, and is not yet a failure. */
static bool probe(struct machine *m, struct task *t, struct spin *s, uint64_t computes, uint64_t patience)
{
    if (t->state != TASK_RUNNING || t->vfork_parent || !m->box->running_tid || !can_be_relieved(m, t))
        return false;
    const uint64_t due = force_time(t, patience);
    const uint64_t last = (due > patience ? due : patience) + SECOND;
    if (computes >= due && computes < last && (t->overdue < OVERDUE_MOST || follows_paths(t))) {
        probe_send(m, t, computes, follows_paths(t) ? SPIN_KNOWN : SPIN_SHORT, true);
        return true;
    }

    /* A loop that reads the clock yields by itself. Single steps would find nothing, and took a third of a polling test. */
    const uint64_t clock = __atomic_load_n(&m->box->now, __ATOMIC_RELAXED);
    const bool reads_clock = clock != s->clock && computes < LOOK_FIRST && !m->asks_for_waits;
    s->clock = clock;
    if (computes >= s->next_probe && !reads_clock) {
        struct process *p = t->process;
        const uint64_t gap_most = p->is_jvm ? 2 * JVM_PROBE_LATE : 4 * LOOK_FIRST;
        s->next_probe = computes + (computes < gap_most ? computes : gap_most);
        p->early_probe = 4 * p->early_probe < JVM_PROBE_LATE ? 4 * p->early_probe : 0;
        m->probe_misses++;
        probe_send(m, t, computes, rule_next(t, s, computes, patience), false);
    }
    return computes >= patience && computes < due;
}

/* The runtime's own loops end after a few short waits. Reading a stack costs as much as a dozen waits. */
static void probed_wait_count(struct machine *m, const struct task *t)
{
    m->has_spun = true;
    m->probe_misses = 0;
    if ((uint64_t)t->arg[0] < MILLISECOND)
        return;
    const uint64_t waits = ++m->loop.waits;
    m->loop.waited_at = machine_now(m);
    const bool has_registers = !t->process->is_jvm && m->box->registers_are_there;
    if (waits >= LOOP_WAITS_LEAST && !(waits & (waits - 1)) && has_registers)
        loop_line_read(m, t->process->real, m->loop.text);
}

static bool loop_has_waited(const struct machine *m)
{
    return *m->loop.text && machine_now(m) - m->loop.waited_at < SPIN_POLLS_GAP;
}

const char *spin_loop(const struct machine *m)
{
    if (!m->crawls && *m->computing.text)
        return m->computing.text;
    return loop_has_waited(m) ? m->loop.text : NULL;
}

/* A search that stops this run ends its processes at once, so the place is read in advance. That may take long in a large
 * program, so each time the thread must have computed twice as long. */
static void computing_name(struct machine *m, const struct task *t, struct spin *s, uint64_t computes)
{
    const bool can_be_sampled = t->state == TASK_RUNNING && !t->vfork_parent && m->box->running_tid && !m->options.follow;
    if (!can_be_sampled || t->process->is_jvm || *m->computing.text || computes < COMPUTES_LONG << m->computing.namings)
        return;

    if (s->is_sampled && __atomic_load_n(&m->box->registers_are_there, __ATOMIC_ACQUIRE)) {
        loop_line_read(m, t->process->real, m->computing.text);
        m->computing.namings++;
    } else if (!s->is_sampled || !can_be_relieved(m, t)) { /* Otherwise the probes bring samples. */
        m->box->registers_are_there = 0;
        s->is_sampled = true;
        probe_send(m, t, computes, SPIN_SAMPLE, false);
    }
}

/* A restart repeats the run so far, so late in a run the waits must have cost more than the rest. */
static bool crawls_late(const struct machine *m)
{
    return loop_has_waited(m) && m->loop.waits >= LATE_WAITS_LEAST && m->loop.waits * WAIT_COST > m->answered;
}

static void crawl_end(struct machine *m)
{
    m->crawls = true;
    error_set(&m->failure, DRD_EXIT_CANNOT, "threads wait in loops all the time, so the simulation would take too long");
}

/* One thread that waits for a while yields about once a millisecond. Most loops that never end show early in a test. */
static void crawl_count(struct machine *m)
{
    const uint64_t now = machine_now(m);
    if (now - m->crawl_began > CRAWL_WINDOW) {
        m->crawl_began = now;
        m->crawl_waits = 0;
    }
    m->crawl_waits++;
    const bool crawls_early = m->crawl_waits >= CRAWL_WAITS && now - m->beginning <= CRAWL_UNTIL;
    if ((crawls_early || crawls_late(m)) && !m->failure.exit_code)
        crawl_end(m);
}

/* A forced yield would depend on real time. So the run ends, and the search repeats it with a sleep in that loop. */
static bool select_ends_run(struct machine *m, const struct process *p, struct spin *s, uint64_t computes)
{
    if (!m->options.ends_if_crawling || p->is_jvm || computes < SAMPLED_AFTER)
        return false;
    select_sample_take(&s->select, m, p->real);
    if (computes < COMPUTES_LONG || !select_spins(&s->select))
        return false;

    text_copy(s->select.loop, m->loop.text, sizeof m->loop.text);
    m->loop.waited_at = machine_now(m);
    crawl_end(m);
    return true;
}

/* A loop that works must not be taken for one that polls, because `polls brief` would make it 64 times as long. Work
 * for the start ends before `DRD ready`, and work for a request begins after it. A loop that polls does neither. */
static void polls_count(struct machine *m, const struct task *t)
{
    struct process *p = t->process;
    const uint64_t now = machine_now(m), ready = m->workload.ready_at;
    if (!p->polls_since || t->asked > p->polled_until + SPIN_POLLS_GAP)
        p->polls_since = now;
    else if (now > t->asked + SPIN_POLLS_GAP) /* The node was paused, and that time does not count. */
        p->polls_since += now - p->polled_until;
    p->polled_until = now;

    const uint64_t length = now - p->polls_since;
    const bool polls = ready ? p->polls_since < ready && length >= POLLS_ACROSS_READY : length >= POLLS_WITHOUT_READY;
    if (!polls || m->box->polls_briefly || m->failure.exit_code)
        return;
    m->crawls = m->polls = true;
    error_set(&m->failure, DRD_EXIT_CANNOT, "node %s polls the clock; add `polls brief` to the plan",
              m->node[p->node].name);
}

long spin_hold_answer(struct machine *m, struct task *t)
{
    const bool is_spin = t->arg[1];
    if (is_spin && m->box->spin_is_overdue)
        t->overdue++;
    t->was_forced |= t->overdue > 0;
    m->box->spin_is_overdue = false;
    if (is_spin && !t->spins_since)
        t->spins_since = machine_now(m);
    if (t->arg[2] && !t->begun) /* A loop that reads the clock yields without a probe. */
        probed_wait_count(m, t);
    if (t->arg[2])
        t->process->early_probe = JVM_PROBE_SOON;
    if (is_spin && m->options.ends_if_crawling) {
        const bool reads_clock = !t->arg[2];
        const bool may_get_sleep = !t->arg[3]; /* Only a goroutine gets one. */
        if (!reads_clock && may_get_sleep) /* Only such a wait shows where a sleep would help. */
            crawl_count(m);
        else if (reads_clock && t->process->node)
            polls_count(m, t);
    }
    if (task_times_out(m, t, (uint64_t)t->arg[0])) {
        t->has_mask = false;
        return is_spin && !can_be_relieved(m, t);
    }
    /* No signal shortens a hold. */
    t->has_mask = !is_spin;
    t->waits_with = ~0ull;
    return ANSWER_WAIT;
}

/* A loop whose work grows too slowly for calibration.h, or not at all, is timed once the patience is over. */
static void computing_charge(struct machine *m, struct task *t, struct spin *s, uint64_t now, uint64_t patience)
{
    const uint64_t reads = __atomic_load_n(&m->box->clock_reads, __ATOMIC_RELAXED);
    if (now - s->computed >= patience && reads != s->reads) {
        t->calibration.is_timed = true;
        s->computed = now;
        s->reads = reads;
    }

    const uint64_t ns = calibration_advance(&t->calibration, reads, now - s->looked);
    s->looked = now;
    t->process->computed += ns;
    __atomic_fetch_add(&m->box->computed, ns, __ATOMIC_RELAXED);
}

bool spin_look(struct machine *m, struct task *t, struct spin *s, struct drd_error *e)
{
    const struct process *p = t->process;
    char place[320], who[96];
    uint64_t patience = m->options.patience ? m->options.patience : SPIN_PATIENCE, now = computed(p->real);
    if (!s->began || s->pid != p->real || now < s->computed) {
        const uint64_t first_probe = p->is_jvm ? jvm_first_probe(p) : (uint64_t)spin_pause(m, p, s) / 2;
        *s = (struct spin){.began = clock_ns(CLOCK_MONOTONIC), .computed = now, .pid = p->real, .next_probe = first_probe,
                           .moved = now, .looked = now, .reads = m->box->clock_reads, .next_path = COMPUTES_LONG};
    }
    if (now) {
        computing_charge(m, t, s, now, patience);
        computing_name(m, t, s, now - s->computed);
    }
    if (now >= s->moved + MOVES_LEAST) { /* On a busy machine it is slow, but it does not stand still. */
        s->began = clock_ns(CLOCK_MONOTONIC);
        s->moved = now;
    }
    if (now && select_ends_run(m, p, s, now - s->computed)) {
        *e = m->failure;
        return false;
    }
    if (now && probe(m, t, s, now - s->computed, patience))
        return true;
    bool spins = now && now - s->computed >= patience;
    if (!spins && clock_ns(CLOCK_MONOTONIC) - s->began < STILL_MOST + 2 * patience)
        return true;
    m->spins = true; /* The two messages below are part of a fingerprint: do not reword them. */
    where(m, p->real, place, sizeof place);
    process_called(m, p, who, sizeof who);
    if (!spins)
        return error_set(e, DRD_EXIT_CANNOT, "%s has stood still for %llu s of real time without a system call%s", who,
                         (unsigned long long)((STILL_MOST + 2 * patience) / SECOND), place);
    return error_set(e, DRD_EXIT_CANNOT, "%s has computed for %llu s without a system call: a node that only spins cannot be simulated%s",
                     who, (unsigned long long)(patience / SECOND), place);
}
