/* A replay with hooks. The tracer detaches, so the shim finds its holds and preemptions by itself, as in a plain
 * replay. At a hit the process posts its registers in the mailbox, and waits on a futex(2) until drd has read its
 * memory.
 *
 * Whatever goes wrong, ptrace takes over at the latest hit. So ptrace alone reports divergences. */
#include <assert.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tracer/hooks.h"
#include "tracer/queue.h"
#include "trace/slow.h"
#include "tracer/stretch.h"
#include "util/alloc.h"

#define FLAG_TRAP UINT64_C(0x100)
#define FIRST_ARGUMENT 5     /* rdi, as DWARF numbers it */
#define LOOK_FOR_END 5000000 /* ns; the end of the process wakes no futex */

/* A place that is found by processor time would move with the cost of the hooks. */
bool hooks_suit(const struct tracer *t)
{
    if (!t->options.uses_hooks || !stubs_are_built() || slow_is_chosen(getenv(SLOW_VARIABLE), "hooks"))
        return false;
    for (size_t i = 0; i < t->index.interruptions; i++) {
        const struct interruption *r = &t->index.interruption[i];
        if (!r->is_exact && !r->steps && !r->arrivals)
            return false;
    }
    return manifest_by_loader(&t->manifest);
}

void hooks_destroy(struct hooks *h)
{
    if (!h)
        return;
    if (h->mailbox)
        munmap(h->mailbox, sizeof *h->mailbox);
    if (h->heap >= 0)
        close(h->heap);
    free(h->site);
    free(h->code);
    free(h->added_at);
    free(h);
}

/* ---- from ptrace to hooks, and back ---- */

static struct hook_mailbox *mailbox_create(const char *path)
{
    const size_t size = sizeof(struct hook_mailbox);
    const int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return NULL;
    void *mailbox =
        posix_fallocate(fd, 0, size) ? MAP_FAILED : mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    return mailbox == MAP_FAILED ? NULL : mailbox;
}

static bool detach(struct tracer *t)
{
    char path[sizeof t->replay->stage.path + 32];
    const bool is_interrupted = stream_index_interruption(&t->index, tracee_events(t)); /* The shim counts on ptrace. */
    if (!t->gate.is_known || t->is_over || t->tasks != 1 || is_interrupted)
        return false;

    stage_file(&t->replay->stage, t->process->number, ".hooks", path, sizeof path);
    t->hooks->mailbox = mailbox_create(path);
    sites_erase(t, t->memory);
    t->sites = 0;
    t->file->wait_for_debugger = false;
    return t->hooks->mailbox && stubs_install(t, path);
}

bool hooks_begin(struct tracer *t, struct drd_error *e)
{
    t->hooks = xcalloc(1, sizeof *t->hooks);
    t->hooks->heap = -1;
    return detach(t) || hooks_leave(t, e);
}

/* Points were only ever added, so the same hits come again. */
static bool hits_repeat(struct tracer *t, const struct hooks *h, struct drd_error *e)
{
    const struct goal goal = {.until = TRACER_NO_EVENT};
    size_t points = 0;
    for (uint64_t hit = 0; hit < h->hits; hit++) {
        const size_t armed = points;
        while (points < h->points && h->added_at[points] <= hit)
            points++;
        if ((points != armed && !points_arm(t, t->point, points, NULL, 0, e)) || !tracee_run(t, &goal, e))
            return false;
        if (t->reason != TRACER_HIT)
            return false;
    }
    const struct task *task = task_find(t, t->current);
    return !h->hits || (task && tracee_events(t) == h->event && task->registers.word[CPU_PC] == h->pc);
}

bool hooks_leave(struct tracer *t, struct drd_error *e)
{
    struct hooks *h = t->hooks;
    struct drd_error why = {0};
    t->hooks = NULL;
    t->awaits_hooks = false;
    const bool is_there = tracee_start(t, &why) && hits_repeat(t, h, &why);
    hooks_destroy(h);
    t->is_dead |= !is_there;
    if (why.exit_code)
        return error_copy(e, &why);
    return is_there || error_set(e, DRD_EXIT_CANNOT, "two replays of the process differ");
}

/* ---- points ---- */

bool hooks_set_points(struct tracer *t, const struct tracer_point *points, size_t count)
{
    struct hooks *h = t->hooks;
    if (count < h->points)
        return false;
    for (size_t i = 0; i < count; i++) {
        const bool is_set = i < h->points
                                ? point_equals(&points[i], &t->point[i])
                                : points[i].kind == TRACER_BREAK && stubs_plant(t, points[i].address, points, count);
        if (!is_set)
            return false;
    }

    if (!h->points && !h->hits)
        stubs_plant_spares(t, points, count);

    ARRAY_GROW(h->added_at, count, h->point_room);
    for (; h->points < count; h->points++) {
        struct hook_slot *slot = hook_slot_find(h->mailbox, points[h->points].address);
        slot->is_muted = slot->is_spare = false;
        h->added_at[h->points] = h->hits;
    }
    return true;
}

static size_t sharers_count(const struct tracer *t, uint64_t address)
{
    size_t sharers = 0;
    for (size_t i = 0; i < t->points; i++)
        sharers += t->point[i].address == address;
    return sharers;
}

void hooks_mute(struct tracer *t, uint64_t address, bool is_muted)
{
    hook_slot_find(t->hooks->mailbox, address)->is_muted = is_muted && sharers_count(t, address) == 1;
}

/* False: the hooks cannot read the number of the current event. */
static bool events_share(struct tracer *t)
{
    struct hooks *h = t->hooks;
    if (!h)
        return false;
    h->mailbox->events = h->events = h->events ?: hooks_events_address(t);
    return h->events != 0;
}

void tracer_mute_until(struct tracer *t, uint64_t address, uint64_t event)
{
    if (events_share(t) && sharers_count(t, address) == 1)
        hook_slot_find(t->hooks->mailbox, address)->muted_until = event;
}

void tracer_queue_set(struct tracer *t, uint64_t address, bool may_queue)
{
    if (!slow_is_chosen(getenv(SLOW_VARIABLE), "reads") && events_share(t))
        hook_slot_find(t->hooks->mailbox, address)->may_queue = may_queue;
}

void tracer_queue_allow(struct tracer *t, uint64_t address)
{
    if (sharers_count(t, address) == 1)
        tracer_queue_set(t, address, true);
}

void tracer_queue_by_object(struct tracer *t, uint64_t address, struct hook_object object)
{
    if (t->hooks)
        hook_slot_find(t->hooks->mailbox, address)->object = object;
}

void tracer_queue_calls(struct tracer *t, const uint64_t set[HOOK_CALLS])
{
    if (t->hooks)
        memcpy(t->hooks->mailbox->known_call, set, sizeof t->hooks->mailbox->known_call);
}

void tracer_queue_while(struct tracer *t, const struct hook_word *words, size_t count)
{
    struct hooks *h = t->hooks;
    if (!h)
        return;
    assert(count <= HOOK_WORDS && !h->taken);
    h->mailbox->has_words = words != NULL;
    h->mailbox->words = count;
    if (words)
        memcpy(h->mailbox->word, words, count * sizeof *words);
}

bool tracer_hit_was_queued(const struct tracer *t)
{
    return t->hooks && t->hooks->taken;
}

/* ---- stops ---- */

static void stop_begin(struct tracer *t, enum tracer_reason reason, uint64_t event)
{
    const uint32_t thread = stream_index_turn(&t->index, event);
    t->reason = reason;
    t->stop = (struct tracer_stop){.reason = reason, .event = event, .thread = thread, .hit = t->hit, .what = ""};
    for (size_t i = t->index.threads; i-- > 0 && !t->stop.tid;) {
        if (t->index.thread[i].number == thread && t->index.thread[i].started <= event)
            t->stop.tid = t->index.thread[i].tid;
    }
}

static void hit_begin(struct tracer *t, uint64_t pc, uint64_t event)
{
    ARRAY_GROW(t->hit, t->points, t->hit_room);
    stop_begin(t, TRACER_HIT, event);
    t->stop.registers.value[TRACER_PC] = pc;
    for (size_t i = 0; i < t->points; i++) {
        if (t->point[i].address == pc)
            t->hit[t->stop.hits++] = i;
    }
}

static void hit_take(struct tracer *t)
{
    struct hooks *h = t->hooks;
    const struct hook_frame *f = &h->frame;
    h->frame = h->mailbox->frame;
    h->prefetch.made = h->prefetch.count;
    h->pc = h->mailbox->site;
    h->hits += 1 + h->mailbox->muted_hits;
    h->mailbox->muted_hits = 0;

    hit_begin(t, h->pc, tracee_events(t));
    h->event = t->stop.event;
    hook_registers_export(f, h->pc, t->stop.registers.value);
    t->stop.registers.flags = f->flags & ~FLAG_TRAP;
}

static enum hooks_outcome end_take(struct tracer *t, uint64_t until)
{
    const uint32_t state = __atomic_load_n(&t->file->state, __ATOMIC_ACQUIRE);
    const bool is_complete = tracee_events(t) >= t->index.end && state != REPLAY_DIVERGED && state != REPLAY_FAILED;
    const bool is_at_event = tracee_events(t) > until || state == REPLAY_STOPPED;
    if (!is_at_event && !is_complete && state != REPLAY_FINISHED)
        return HOOKS_GAVE_UP;
    stop_begin(t, is_at_event ? TRACER_AT_EVENT : TRACER_END, tracee_events(t));
    t->is_over = true;
    return HOOKS_STOPPED;
}

/* The process stays a zombie, so that its id and that of its group are not given away. */
static bool has_ended(const struct tracer *t)
{
    siginfo_t info = {0};
    if (waitid(P_PID, (id_t)t->pid, &info, WEXITED | WNOHANG | WNOWAIT))
        return kill(t->pid, 0) != 0; /* Its parent is replayed too, and is still running. */
    return info.si_pid != 0;
}

static void process_resume(struct tracer *t)
{
    struct hook_mailbox *m = t->hooks->mailbox;
    prefetch_request(t->hooks);
    if (t->tasks) {
        ptrace(PTRACE_DETACH, t->pid, 0, 0);
        t->tasks = 0;
        return;
    }
    if (hook_turn_give(m, HOOK_PROCESS_RUNS))
        syscall(SYS_futex, &m->turn, FUTEX_WAKE, 1, NULL, NULL, 0);
}

static bool hit_await(struct hook_mailbox *m)
{
    const struct timespec timeout = {.tv_nsec = LOOK_FOR_END};
    if (!hook_turn_await(m, HOOK_DRD_READS, true))
        syscall(SYS_futex, &m->turn, FUTEX_WAIT, HOOK_PROCESS_RUNS, &timeout, NULL, 0);
    return hook_turn_await(m, HOOK_DRD_READS, false);
}

/* A process that was killed while it computed never ends by itself. */
static bool is_stuck(const struct tracer *t, struct silence *silence)
{
    const unsigned patience = t->options.patience ? t->options.patience : TRACER_PATIENCE;
    const uint64_t events = tracee_events(t);
    return silence_is_hang(silence, events, (events >= t->index.records ? 1 : patience) * UINT64_C(1000000000), &t->pid,
                           1);
}

static bool tick(struct tracer *t, uint64_t now, struct drd_error *e)
{
    t->next_tick = now + TRACER_TICK;
    if (t->options.progress)
        t->options.progress(t->options.context, tracee_events(t));
    return tracer_check_signals(t, e);
}

enum hooks_outcome hooks_await(struct tracer *t, uint64_t until, struct drd_error *e)
{
    if (t->is_over)
        return HOOKS_STOPPED;
    struct silence silence = {0};
    const uint64_t began = monotonic_ns();
    if (began >= t->next_tick && !tick(t, began, e))
        return HOOKS_FAILED;
    __atomic_store_n(&t->file->until, until, __ATOMIC_RELEASE);
    process_resume(t);

    while (!hit_await(t->hooks->mailbox)) {
        const uint64_t now = monotonic_ns();
        if (has_ended(t))
            return end_take(t, until);
        if (now >= t->next_tick && !tick(t, now, e))
            return HOOKS_FAILED;
        if (is_stuck(t, &silence))
            return HOOKS_GAVE_UP;
    }
    return tracee_events(t) > until ? end_take(t, until) : HOOKS_CALLED;
}

enum hooks_outcome hooks_continue(struct tracer *t, uint64_t until, struct drd_error *e)
{
    struct hooks *h = t->hooks;
    if (!h->taken) {
        const enum hooks_outcome outcome = hooks_await(t, until, e);
        const uint64_t queued = __atomic_exchange_n(&h->mailbox->queued, 0, __ATOMIC_RELAXED);
        h->queued = MIN(queued, HOOK_QUEUE);
        h->has_ended = outcome == HOOKS_STOPPED;
        if (outcome != HOOKS_CALLED && !(h->has_ended && h->queued))
            return outcome;
    }
    if (h->taken < h->queued && h->mailbox->queue[h->taken].event <= until) {
        const struct hook_queued_hit hit = h->mailbox->queue[h->taken++];
        hit_begin(t, hit.site, hit.event);
        t->stop.registers.value[FIRST_ARGUMENT] = hit.rdi;
        return HOOKS_STOPPED;
    }

    h->taken = 0;
    if (h->has_ended)
        return end_take(t, until);
    hit_take(t);
    return HOOKS_STOPPED;
}
