/* The loop that lets the process run, and decides at each stop whether the caller has to know.
 *
 * An arrival is a stop at which a thread is about to execute an instruction of the program. Only arrivals and events
 * are reported. The gate is never stepped through: its exits get breakpoints when the next arrival matters. If the gate
 * is not known, all code counts as the program's. */
#include <string.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include "tracer/tracee.h"
#include "util/basis.h"

#define PATIENCE_AT_END 300000000 /* ns of the processor after the last record of a process that was killed */
#define COST_EVERY 16             /* steps between two measurements of t->stop_cost */

struct motion {
    struct tracer *t;
    const struct goal *goal;
    struct drd_error *error;
    uint64_t until; /* the goal's event, or the end */
    uint64_t sure;  /* where the shim certainly stops, not after `until` */
    bool has_failed;
    bool wants_event; /* any event, soon: for a checkpoint or a pause */
    bool is_pausing;  /* at that event */
    bool must_stop;   /* at the next arrival, with `forced_reason` */
    enum tracer_reason forced_reason;
    uint64_t tick;
    uint64_t events, moved_processor; /* the last progress */
    struct silence silence;
    uint64_t step_began; /* processor time, if this step is measured */
};

/* The functions that handle a stop return true if the run is over. */
static bool finish(struct motion *r, enum tracer_reason reason)
{
    r->t->reason = reason;
    return true;
}

static bool is_timed(const struct tracer *t)
{
    return t->search.is_by_time && t->search.phase != SEARCH_EXPECTED;
}

static bool is_in_drd(const struct tracer *t, uint64_t pc)
{
    return gate_has_code(&t->gate, pc) || detour_has_code(t, pc);
}

/* 0 asks the shim for any event. But it stops at a hold only if `until` is exactly that event (shim/hold.c), so after
 * the sure stop, 0 would let it pass the goal and give the turn to another thread. */
static void until_set(const struct motion *r)
{
    struct tracer *t = r->t;
    const bool is_before_sure_stop = tracee_events(t) < r->sure;
    uint64_t until = is_before_sure_stop ? r->sure : r->until;
    if ((r->wants_event && is_before_sure_stop) || is_timed(t))
        until = 0;
    __atomic_store_n(&t->file->until, until, __ATOMIC_RELEASE);
}

static void target_clear(struct tracer *t)
{
    if (t->target)
        site_use(t, t->target, SITE_TARGET, false);
    t->target = 0;
}

static void target_set(struct tracer *t, uint64_t address)
{
    if (t->target == address)
        return;
    target_clear(t);
    site_use(t, t->target = address, SITE_TARGET, true);
}

/* ---- resuming ---- */

static bool search_steps(const struct motion *r)
{
    return search_needs_steps(r->t) && !(r->goal->holds_time && r->t->search.is_by_time);
}

static bool wants_each_instruction(const struct motion *r)
{
    return r->goal->steps || r->must_stop || r->t->is_any_due || search_steps(r);
}

static void exits_set(const struct motion *r)
{
    struct tracer *t = r->t;
    if (!t->gate.is_known)
        return;
    const bool may_overshoot = r->sure != r->until && tracee_events(t) >= r->sure;
    if (t->gate.entry)
        site_use(t, t->gate.entry, SITE_ENTRY, r->goal->gate);
    if (t->gate.begin_entry && t->gate.begin_exit) {
        site_use(t, t->gate.begin_entry, SITE_ENTRY, r->goal->gate);
        site_use(t, t->gate.begin_exit, SITE_EXIT, r->goal->gate);
    }
    const bool are_wanted = wants_each_instruction(r) || r->goal->enters || r->goal->gate || may_overshoot ||
                            t->search.phase == SEARCH_EXPECTED;
    if (are_wanted == (site_find(t, t->gate.exit[0]) != NULL))
        return;
    for (size_t i = 0; i < GATE_EXITS; i++)
        site_use(t, t->gate.exit[i], SITE_EXIT, are_wanted);
}

/* A breakpoint that only stands in for the detour's jump does not count. */
static bool site_is_foreign(const struct tracer *t, uint64_t address)
{
    const struct site *site = site_find(t, address);
    return site && (t->search.phase != SEARCH_DETOURS || site->uses != SITE_SEARCH);
}

static void resume(struct motion *r, struct task *task)
{
    struct tracer *t = r->t;
    const bool is_followed = task->place != TASK_IN_GATE && (task->is_leaving || wants_each_instruction(r));
    const bool is_at_breakpoint = task->has_arrived && site_is_foreign(t, task->registers.word[CPU_PC]);
    detour_prepare(t, task, !task->signal && (task->is_stepping || is_at_breakpoint || is_followed));
    const struct site *site = task->has_arrived ? site_find(t, task->registers.word[CPU_PC]) : NULL;
    const bool steps = !task->signal && (task->is_stepping || site || is_followed);
    if (site)
        site_lift_once(t, site);
    if (steps && is_timed(t) && t->stops % COST_EVERY < 2)
        r->step_began = tracee_processor_time(t);

    int request = task->reports_result ? PTRACE_SYSCALL : PTRACE_CONT;
    if (steps)
        request = PTRACE_SINGLESTEP;
    else
        task->place = TASK_IN_GATE;
    task->has_arrived &= steps;
    task_resume(t, task, request);
}

static void resume_all(struct motion *r)
{
    struct tracer *t = r->t;
    exits_set(r);
    for (size_t i = 0; i < t->tasks; i++) {
        if (!t->task[i].is_running && !t->task[i].has_status)
            resume(r, &t->task[i]);
    }
}

/* ---- events ---- */

static void here_is_event(struct tracer *t)
{
    position_set(&t->here, tracee_events(t), true);
    t->is_adrift = false;
}

static bool is_end(const struct tracer *t, uint64_t until)
{
    return tracee_events(t) >= t->index.end && (until > t->index.end || until >= t->index.records);
}

/* The process stands at an event, in the shim or where its thread is about to give way. */
static bool at_event(struct motion *r)
{
    struct tracer *t = r->t;
    const uint64_t events = tracee_events(t);
    if (r->wants_event && checkpoint_is_due(t))
        checkpoint_take(t, false);
    r->wants_event = false;

    if (events >= r->until)
        return finish(r, is_end(t, r->goal->until) ? TRACER_END : TRACER_AT_EVENT);
    if (r->is_pausing)
        return finish(r, TRACER_PAUSED);

    struct task *task = task_find(t, t->current);
    if (t->search.phase == SEARCH_FOUND && task) {
        search_end(t);
        until_set(r);
        exits_set(r);
        gate_give_way(t, task);
    } else {
        until_set(r);
    }
    return false;
}

/* No other pass can find this place by t->here. */
static bool at_gate(struct motion *r, struct task *task)
{
    struct tracer *t = r->t;
    t->current = task->pid;
    task->is_leaving = false;
    position_set(&t->here, tracee_events(t), false);
    t->is_adrift = true;
    return finish(r, TRACER_STEPPED);
}

static bool at_interruption(struct motion *r)
{
    if (r->goal->gate == GATE_IN) /* The thread gives way in the next move. */
        return at_gate(r, task_find(r->t, r->t->current));
    here_is_event(r->t);
    search_settle(r->t, INTERRUPTION_GAVE_WAY);
    return at_event(r);
}

static bool at_stop_here(struct motion *r, struct task *task)
{
    struct tracer *t = r->t;
    const uint32_t state = __atomic_load_n(&t->file->state, __ATOMIC_ACQUIRE);
    t->current = task->pid;
    task->place = t->gate.is_known ? TASK_IN_GATE : TASK_IN_PROGRAM;
    here_is_event(t);
    if (state != REPLAY_STOPPED) {
        search_end(t);
        t->is_over = true;
        return finish(r, state == REPLAY_FINISHED || state == REPLAY_FAULT ? TRACER_END : TRACER_DIVERGED);
    }

    if (t->search.phase != SEARCH_NONE && t->search.phase != SEARCH_EXPECTED)
        search_settle(t, INTERRUPTION_REACHED_CALL);
    return at_event(r);
}

/* ---- arrivals ---- */

/* A hit that another pass can count; NULL: there is none. */
static const struct armed *countable_hit(const struct tracer *t)
{
    for (size_t i = t->armeds; i-- > 0;) {
        if (t->armed[i].is_hit && (t->armed[i].point.kind == TRACER_BREAK || !t->armed[i].is_by_shim))
            return &t->armed[i];
    }
    return NULL;
}

/* The shim wrote while it consumed a record, so this arrival begins a stretch. */
static bool has_hit_by_record(const struct tracer *t)
{
    for (size_t i = 0; i < t->armeds; i++) {
        if (t->armed[i].is_hit && t->armed[i].is_by_shim && t->armed[i].shim_event < tracee_events(t))
            return true;
    }
    return false;
}

static void here_advance(const struct motion *r, bool is_new_stretch, bool is_entry)
{
    struct tracer *t = r->t;
    const struct armed *hit = countable_hit(t);
    if (is_new_stretch) {
        position_set(&t->here, tracee_events(t), false);
        t->is_adrift = false;
        if (is_entry || has_hit_by_record(t))
            return;
        t->here.counts_start = hit && hit->point.kind == TRACER_BREAK;
    }

    t->is_adrift |= !r->goal->steps && !hit;
    if (!t->is_adrift)
        position_add(&t->here, r->goal->steps ? NULL : &hit->point, 1);
}

static bool arrive(struct motion *r, struct task *task, bool has_stepped)
{
    struct tracer *t = r->t;
    const uint64_t events = tracee_events(t);
    const bool is_new_stretch = t->here.is_event || t->here.event != events;
    const bool has_left_gate = task->is_leaving;
    t->current = task->pid;
    task->is_leaving = false;
    target_clear(t);

    /* A thread that gives way here arrives again when it resumes, and breakpoints are reported then. */
    const bool may_give_way = !t->search.is_by_time || (!r->goal->holds_time && !has_left_gate);
    const bool gives_way = may_give_way && search_arrive(t, task, has_stepped);
    const bool is_hit = points_arrive(t, task->registers.word[CPU_PC], !gives_way);
    if (gives_way && !is_hit)
        return at_interruption(r);
    if (has_left_gate && r->goal->gate == GATE_OUT)
        return at_gate(r, task);

    const bool has_overshot = events > r->until;
    const bool is_entry = is_new_stretch && (r->goal->steps || r->goal->enters || has_overshot);
    if (r->goal->visit && t->search.count == r->goal->visit) /* The caller knows this position. */
        return finish(r, TRACER_STEPPED);
    if (!is_hit && !is_entry && !r->goal->steps && !r->must_stop)
        return false;

    here_advance(r, is_new_stretch, is_entry);
    t->is_over = r->must_stop && r->forced_reason == TRACER_END && !is_hit;
    if (is_hit)
        return finish(r, TRACER_HIT);
    if (r->must_stop)
        return finish(r, r->forced_reason);
    return finish(r, has_overshot ? TRACER_AT_EVENT : TRACER_STEPPED);
}

/* The task has stopped at a trap of ours, anywhere. */
static bool at_place(struct motion *r, struct task *task, bool has_stepped)
{
    struct tracer *t = r->t;
    const bool is_in_shim = is_in_drd(t, task->registers.word[CPU_PC]);
    if (is_in_shim && gate_has_stack(&task->registers)) {
        task->place = TASK_IN_GATE;
        task->is_leaving = task->has_arrived = false;
        return false;
    }

    if (task->is_leaving && t->search.phase == SEARCH_EXPECTED) {
        search_begin(t);
        until_set(r);
        has_stepped = false;
    }
    task->place = is_in_shim ? TASK_AT_BORDER : TASK_IN_PROGRAM;
    task->has_arrived = !is_in_shim;
    if (!is_in_shim)
        return arrive(r, task, has_stepped);
    search_note_call(t);
    return task->is_leaving && r->goal->gate == GATE_OUT && at_gate(r, task);
}

/* A string instruction counts as one, although the processor traps between its rounds. */
static bool in_repetition(struct motion *r, struct task *task, unsigned length)
{
    struct tracer *t = r->t;
    const uint64_t pc = task->registers.word[CPU_PC];
    t->current = task->pid;
    if (t->search.phase == SEARCH_COUNTS) {
        task->has_arrived = true;
        return search_arrive(t, task, true) && at_interruption(r);
    }

    const struct site *site = site_find(t, pc);
    if (site)
        site_lift_once(t, site);
    target_set(t, pc + length);
    task->place = TASK_IN_GATE;
    return false;
}

/* ---- stops ---- */

static void deliver(struct motion *r, struct task *task, int signo, bool was_stepping)
{
    struct tracer *t = r->t;
    if (t->search.phase == SEARCH_COUNTS && signo == SIGSYS) /* The call came first. */
        search_end(t);
    if (was_stepping && r->goal->steps && !t->gate.is_known) { /* The step ends when the shim's handler returns. */
        task_get(task->pid, &task->registers);
        target_set(t, task->registers.word[CPU_PC]);
    }
    task->signal = signo;
    task->place = TASK_IN_GATE;
    task->is_leaving = false;
}

static bool at_breakpoint(struct motion *r, struct task *task, const struct site *site)
{
    struct tracer *t = r->t;
    task->registers.word[CPU_PC] = site->address;
    if (site->uses & SITE_ENTRY) {
        gate_pass_entry(t, task);
        return r->goal->gate == GATE_IN && at_gate(r, task);
    }

    task_set(task->pid, &task->registers);
    task->has_arrived = true;
    if (site->uses & SITE_STOP)
        return at_stop_here(r, task);
    if (!(site->uses & SITE_EXIT))
        return at_place(r, task, false);

    task->is_leaving = true;
    if (gate_pass_exit(&t->gate, task))
        return at_place(r, task, false);
    task->steps_itself = gate_returns_stepping(t, task);
    return false;
}

static void cost_note(struct motion *r)
{
    struct tracer *t = r->t;
    const uint64_t cost = tracee_processor_time(t) - r->step_began;
    t->stop_cost = t->stop_cost ? (7 * t->stop_cost + cost) / 8 : cost;
}

static bool at_trap(struct motion *r, struct task *task, bool was_stepping, uint64_t lifted)
{
    struct tracer *t = r->t;
    const uint64_t pc_before = task->registers.word[CPU_PC];
    const bool stepped_itself = was_stepping && cpu_steps_itself(&task->registers);
    siginfo_t info = {0};
    ptrace(PTRACE_GETSIGINFO, task->pid, 0, &info);
    task_get(task->pid, &task->registers);
    const uint64_t pc = task->registers.word[CPU_PC];

    if (info.si_code == CPU_BREAKPOINT_CODE) {
        const struct site *site = site_find(t, pc - CPU_BREAKPOINT_BEHIND);
        if (site && site->address != lifted)
            return at_breakpoint(r, task, site);
        deliver(r, task, SIGTRAP, was_stepping);
        return false;
    }

    if (was_stepping && r->step_began)
        cost_note(r);
    if (task->steps_itself) /* The kernel takes the flag that sigreturn restored for its own, and would clear it. */
        cpu_keep_stepping(task);
    task->steps_itself = false;
    const bool is_in_shim = is_in_drd(t, pc);
    const bool is_watched = points_collect(t, task, is_in_shim);
    if (info.si_code <= 0 || (info.si_code == TRAP_TRACE && (!was_stepping || stepped_itself))) {
        deliver(r, task, SIGTRAP, was_stepping);
        return false;
    }
    if (!was_stepping && !is_watched)
        return false;

    const bool has_not_moved = pc == pc_before && (was_stepping || t->target);
    const unsigned length = is_in_shim || task->is_leaving ? 0 : cpu_repeats(t, task, has_not_moved);
    return length ? in_repetition(r, task, length) : at_place(r, task, was_stepping);
}

static bool at_shim_call(struct motion *r, struct task *task)
{
    struct tracer *t = r->t;
    uint64_t detour = 0;
    const enum gate_call call = gate_answer_call(task, &detour);
    task->reports_result = call == GATE_MAPS_CODE;
    if (call != GATE_SETS_TIMER)
        return false;

    search_expect(t, task, detour);
    const bool sees_stretch = t->armeds || r->goal->steps || r->goal->enters || r->goal->gate || t->is_changed;
    const bool stops_before = tracee_events(t) > r->until;
    struct checkpoint *pinned = sees_stretch || stops_before ? NULL : checkpoint_pinned(t, tracee_events(t));
    return pinned && checkpoint_restore(t, pinned) && at_event(r);
}

static bool at_stop(struct motion *r, struct task *task, int status)
{
    struct tracer *t = r->t;
    const int event = status >> 16;
    if (event)
        return event == PTRACE_EVENT_SECCOMP && at_shim_call(r, task);

    const bool was_stepping = task->is_stepping;
    const uint64_t lifted = t->lifted;
    sites_replant(t);
    task->is_stepping = task->has_arrived = false;
    if (t->search.record && t->search.record->event != tracee_events(t))
        search_end(t);

    bool is_over = false;
    const enum detour_stop in_detour = detour_stopped(t, task, WSTOPSIG(status));
    if (in_detour != DETOUR_UNRELATED) {
        is_over = in_detour == DETOUR_TRAPPED && at_place(r, task, false);
    } else if (WSTOPSIG(status) == SIGTRAP) {
        is_over = at_trap(r, task, was_stepping, lifted);
    } else if (WSTOPSIG(status) == (SIGTRAP | 0x80)) {
        task->reports_result = false;
        sites_refresh(t);
    } else {
        deliver(r, task, WSTOPSIG(status), was_stepping);
    }
    r->step_began = 0;
    if (!is_over && r->goal->gate == GATE_IN && task->pid == t->current && task->signal) {
        task_get(task->pid, &task->registers);
        return at_gate(r, task);
    }
    return is_over;
}

/* ---- time ---- */

/* If the thread that has the turn is running the program, its next step becomes an arrival. */
static bool catch_thread(struct motion *r)
{
    struct tracer *t = r->t;
    tasks_halt(t);
    const uint32_t turn = stream_index_turn(&t->index, tracee_events(t));
    for (size_t i = 0; i < t->tasks; i++) {
        struct task *task = &t->task[i];
        if (task->thread == TASK_UNKNOWN || t->index.thread[task->thread].number != turn)
            continue;
        if (task->is_running || task->has_status || task->is_stepping || task->signal)
            return false;

        task_get(task->pid, &task->registers);
        if (gate_has_code(&t->gate, task->registers.word[CPU_PC]) || !detour_catch(t, task))
            return false;
        task->place = TASK_IN_PROGRAM;
        return true;
    }
    return false;
}

static void wake_search(struct motion *r)
{
    struct search *s = &r->t->search;
    if (!catch_thread(r)) {
        s->wake = monotonic_ns() + TRACER_TICK / 100;
        return;
    }
    if (s->phase == SEARCH_WATCHES)
        site_use(r->t, s->record->pc, SITE_SEARCH, false);
    s->phase = SEARCH_WAKES;
}

static void force_stop(struct motion *r, enum tracer_reason reason)
{
    r->must_stop = catch_thread(r);
    r->forced_reason = reason;
}

static bool fail(struct motion *r, enum drd_exit code, const char *what)
{
    char event[128];
    event_name(r->t->process, tracee_events(r->t), event, sizeof event);
    r->has_failed = r->t->was_stopped = true;
    basis_lack();
    error_set(r->error, code, "the replay %s at %s", what, event);
    return true;
}

static bool check_progress(struct motion *r)
{
    struct tracer *t = r->t;
    const uint64_t events = tracee_events(t);
    if (allowance_is_spent(&t->options.allowance, tracee_processor_time(t)))
        return fail(r, DRD_EXIT_CANNOT, "took too long, and was stopped");
    if (events != r->events || !r->moved_processor) {
        r->events = events;
        r->moved_processor = tracee_processor_time(t);
        return false;
    }

    const uint64_t patience = (t->options.patience ? t->options.patience : TRACER_PATIENCE) * 1000000000ull;
    const bool is_hung = silence_is_hang(&r->silence, events, patience, &t->pid, 1);
    const bool was_killed = events >= t->index.records && !trace_is_crash(t->process->status);
    const uint64_t used = tracee_processor_time(t) - r->moved_processor;
    const bool has_missed = t->search.phase == SEARCH_DETOURS && used > preemption_patience(t->search.record->time);
    if (was_killed && (is_hung || used > PATIENCE_AT_END))
        force_stop(r, TRACER_END);
    else if (is_hung && (t->search.phase == SEARCH_NONE || has_missed))
        return fail(r, DRD_EXIT_CANNOT, "hangs");
    return false;
}

static bool at_tick(struct motion *r, uint64_t now)
{
    struct tracer *t = r->t;
    const struct tracer_options *o = &t->options;
    r->tick = now + TRACER_TICK;
    tasks_take_signal(t, 0);
    const int signo = t->signal_taken;
    t->signal_taken = 0;
    if (signo && (signo != SIGINT || !o->wants_pause)) {
        r->has_failed = t->was_stopped = true;
        error_set(r->error, (enum drd_exit)(128 + signo), "interrupted by SIG%s", sigabbrev_np(signo));
        return true;
    }

    if (o->progress)
        o->progress(o->context, tracee_events(t));
    if (r->is_pausing) /* No event has come since the last tick. */
        force_stop(r, TRACER_PAUSED);
    r->is_pausing |= signo || (o->wants_pause && o->wants_pause(o->context));
    r->wants_event |= r->is_pausing || checkpoint_is_due(t);
    if (r->wants_event)
        until_set(r);
    return check_progress(r);
}

/* ---- the loop ---- */

static bool is_there_already(struct motion *r)
{
    struct tracer *t = r->t;
    if (t->is_over)
        return true;
    if (t->search.phase == SEARCH_FOUND && !t->here.is_event)
        return at_interruption(r);
    if (t->here.is_event)
        return at_event(r);
    if (tracee_events(t) > r->until)
        return finish(r, TRACER_AT_EVENT);
    until_set(r);
    return false;
}

static void emulate(struct motion *r)
{
    struct tracer *t = r->t;
    struct task *task = task_find(t, t->current);
    const bool is_at_site = task && !task->is_running && task->has_arrived && task->place == TASK_IN_PROGRAM &&
                            !task->is_stepping && site_find(t, task->registers.word[CPU_PC]);
    if (!is_at_site || t->watches || wants_each_instruction(r) || cpu_steps_itself(&task->registers))
        return;
    if (cpu_emulate(t, task))
        task->has_arrived = false; /* A breakpoint at the next instruction traps by itself. */
}

static bool run_once(struct motion *r)
{
    struct tracer *t = r->t;
    const uint64_t wake = r->goal->holds_time ? UINT64_MAX : search_deadline(t);
    int status;
    emulate(r);
    resume_all(r);
    struct task *task = tasks_await(t, wake < r->tick ? wake : r->tick, &status);
    if (task && at_stop(r, task, status))
        return true;
    if (t->is_dead)
        return fail(r, DRD_EXIT_CANNOT, "died");

    const uint64_t now = monotonic_ns();
    if (!task && now >= wake)
        wake_search(r);
    return (now >= r->tick || t->signal_taken) && at_tick(r, now);
}

bool tracee_run(struct tracer *t, const struct goal *goal, struct drd_error *e)
{
    const uint64_t until = goal->until < t->index.end ? goal->until : t->index.end;
    struct motion r = {.t = t, .goal = goal, .error = e, .until = until, .sure = until};
    if (t->gate.is_known)
        r.sure = stream_index_sure_stop(&t->index, until);
    r.tick = t->next_tick;
    r.is_pausing = r.wants_event = t->is_pausing;
    r.wants_event |= checkpoint_is_due(t);
    if (t->is_dead)
        return !fail(&r, DRD_EXIT_CANNOT, "died");
    if (t->search.phase == SEARCH_DETOURS && t->search.pause != goal->visit) {
        t->search.pause = goal->visit;
        detour_pause_at(t, goal->visit);
    }

    for (bool is_over = is_there_already(&r); !is_over;)
        is_over = run_once(&r);
    t->next_tick = r.tick;
    t->is_pausing = r.is_pausing && t->reason != TRACER_PAUSED;
    t->is_dead |= r.has_failed;
    if (r.has_failed || (t->reason == TRACER_DIVERGED && !t->is_changed))
        basis_lack();
    return !r.has_failed;
}
