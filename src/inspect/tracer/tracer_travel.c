/* Going back: return to an earlier checkpoint, and run forwards to a position. To find the previous hit or instruction,
 * a first pass counts what comes before it. */
#include <stdlib.h>

#include "tracer/tracee.h"
#include "util/alloc.h"

#define WINDOW_FIRST 8 /* events that are searched first; each further window is larger */
#define WINDOW_GROWTH 4
#define STEPS_FEW 300     /* are simply stepped; before more, a nearer position is looked for */
#define STEPS_MOST 300000 /* from there */
#define FRAME_MOST 65536  /* bytes between the stack pointer and a frame pointer */
#define DWARF_FRAME_POINTER 6

/* The functions of this file return false when the move is over early: by an error, a pause or a divergence. */
struct trip {
    struct tracer *t;
    struct drd_error *error;
    bool has_failed;

    /* The search for the last hit, or for the last stretch of a thread */
    bool sees_points;
    uint64_t *count; /* hits of each point in the stretch `counted` */
    uint64_t counted;
    bool sees_entries;
    size_t thread;
    bool is_found;
    bool is_after_write; /* `found` is after the instruction that triggered a watchpoint */
    size_t point;
    struct position found;
};

static bool fail(struct trip *trip)
{
    trip->has_failed = true;
    return false;
}

static bool lost(struct trip *trip)
{
    char event[128];
    event_name(trip->t->process, tracee_events(trip->t), event, sizeof event);
    error_set(trip->error, DRD_EXIT_CANNOT, "cannot return to that position: near %s the replay took a different path",
              event);
    return fail(trip);
}

static bool run(struct trip *trip, const struct goal *goal)
{
    struct tracer *t = trip->t;
    if (!tracee_run(t, goal, trip->error))
        return fail(trip);
    return t->reason != TRACER_PAUSED && t->reason != TRACER_DIVERGED;
}

static bool arm(struct trip *trip, const struct tracer_point *extra, size_t extras)
{
    struct tracer *t = trip->t;
    return points_arm(t, t->point, trip->sees_points ? t->points : 0, extra, extras, trip->error) || fail(trip);
}

static bool is_in_program(const struct tracer *t)
{
    return !t->here.is_event && !t->is_over;
}

static uint64_t current_pc(struct tracer *t)
{
    return task_find(t, t->current)->registers.word[CPU_PC];
}

/* ---- noting what a pass meets ---- */

static void note_found(struct trip *trip, size_t point, uint64_t event, bool is_event)
{
    trip->is_found = true;
    trip->is_after_write = false;
    trip->point = point;
    position_set(&trip->found, event, is_event);
}

/* A write by the shim is placed at the event that made it. */
static void note_shim_write(struct trip *trip, size_t i)
{
    const uint64_t events = tracee_events(trip->t), during = trip->t->armed[i].shim_event;
    note_found(trip, i, stream_index_sure_stop(&trip->t->index, during < events ? during : events - 1), true);
}

static void note_hit(struct trip *trip, size_t i)
{
    struct tracer *t = trip->t;
    const struct tracer_point *point = &t->point[i];
    if (trip->counted != tracee_events(t)) {
        trip->counted = tracee_events(t);
        for (size_t k = 0; k < t->points; k++)
            trip->count[k] = 0;
    }
    note_found(trip, i, tracee_events(t), false);
    trip->is_after_write = point->kind != TRACER_BREAK;
    trip->found.counts_start = point->kind == TRACER_BREAK;
    position_add(&trip->found, point, ++trip->count[i]);
}

/* Watchpoints come first: their instruction was before this one. A breakpoint at the destination is not before it. */
static void note(struct trip *trip, bool is_destination)
{
    struct tracer *t = trip->t;
    const bool is_arrival = is_in_program(t);
    if (trip->sees_entries && is_arrival && !is_destination && task_find(t, t->current)->thread == trip->thread)
        note_found(trip, 0, t->here.event, false);

    for (size_t i = 0; trip->sees_points && i < t->points; i++) {
        const struct armed *a = &t->armed[i];
        const bool has_triggered = a->point.kind != TRACER_BREAK && (is_arrival ? a->is_hit : a->is_due);
        if (has_triggered && a->is_by_shim)
            note_shim_write(trip, i);
        else if (has_triggered && is_arrival)
            note_hit(trip, i);
    }
    for (size_t i = 0; trip->sees_points && is_arrival && !is_destination && i < t->points; i++) {
        if (t->armed[i].point.kind == TRACER_BREAK && t->armed[i].is_hit)
            note_hit(trip, i);
    }
}

/* ---- forwards to a position ---- */

static bool advance_to_event(struct trip *trip, uint64_t event)
{
    struct tracer *t = trip->t;
    const struct goal goal = {.until = event, .enters = trip->sees_entries};
    do {
        if (!run(trip, &goal))
            return false;
        note(trip, false);
    } while (t->reason == TRACER_HIT || t->reason == TRACER_STEPPED);
    return true;
}

static bool advance_to_stretch(struct trip *trip, uint64_t event, bool is_destination)
{
    struct tracer *t = trip->t;
    const struct goal goal = {.until = event, .enters = true};
    if (!advance_to_event(trip, stream_index_sure_stop(&t->index, event - 1)))
        return false;
    while (tracee_events(t) < event && !t->is_over && t->reason != TRACER_END) {
        if (!run(trip, &goal))
            return false;
        note(trip, is_destination && tracee_events(t) == event);
    }
    return (is_in_program(t) && t->here.event == event) || lost(trip);
}

/* The detour's stub counts visits thousands of times faster than a breakpoint does. */
static bool is_counted_by_detour(const struct tracer *t, const struct leg *leg)
{
    const bool is_breakpoint = !leg->is_steps && leg->point.kind == TRACER_BREAK;
    return is_breakpoint && t->search.phase == SEARCH_DETOURS && leg->point.address == t->search.record->pc;
}

static bool advance_visits(struct trip *trip, const struct leg *leg, uint64_t visits)
{
    struct tracer *t = trip->t;
    const struct goal goal = {.until = t->here.event, .holds_time = true, .visit = detour_visits(t) + visits};
    struct position goal_position = {0};
    position_copy(&goal_position, &t->here);
    position_add(&goal_position, &leg->point, visits);

    bool ok = arm(trip, NULL, 0);
    while (ok && t->search.count != goal.visit) {
        ok = run(trip, &goal) && ((is_in_program(t) && t->here.event == goal.until) || lost(trip));
        if (ok)
            note(trip, false);
    }
    if (ok)
        position_copy(&t->here, &goal_position);
    position_fini(&goal_position);
    return ok;
}

static bool advance_leg(struct trip *trip, const struct leg *leg, uint64_t left, bool is_last)
{
    struct tracer *t = trip->t;
    const struct goal goal = {.until = t->here.event, .steps = leg->is_steps, .holds_time = true};
    if (left > 1 && is_counted_by_detour(t, leg)) {
        if (!advance_visits(trip, leg, left - 1))
            return false;
        left = 1;
    }
    if (left && !arm(trip, &leg->point, !leg->is_steps))
        return false;
    while (left) {
        if (!run(trip, &goal))
            return false;
        if (!is_in_program(t) || t->here.event != goal.until)
            return lost(trip);
        const struct armed *own = leg->is_steps ? NULL : &t->armed[t->armeds - 1];
        left -= !own || (own->is_hit && !own->is_by_shim);
        note(trip, is_last && !left);
    }
    return true;
}

/* t->here must lead to `to`. */
static bool advance(struct trip *trip, const struct position *to)
{
    struct tracer *t = trip->t;
    if (!arm(trip, NULL, 0))
        return false;
    if (to->is_event)
        return advance_to_event(trip, to->event);
    if (t->here.event < to->event && !advance_to_stretch(trip, to->event, !to->legs))
        return false;

    size_t i = t->here.legs ? t->here.legs - 1 : 0;
    uint64_t done = t->here.legs ? t->here.leg[i].count : to->counts_start && to->leg[0].point.address == current_pc(t);
    for (; i < to->legs; i++, done = 0) {
        if (!advance_leg(trip, &to->leg[i], to->leg[i].count - done, i + 1 == to->legs))
            return false;
    }
    position_copy(&t->here, to);
    return true;
}

/* Goes to the nearest place from which `to` can be reached. */
static bool rewind_for(struct trip *trip, const struct position *to)
{
    struct tracer *t = trip->t;
    struct checkpoint *c = checkpoint_nearest(t, to);
    const bool is_usable = !t->is_dead && !t->is_over && !t->is_changed && !t->is_adrift;
    const bool is_nearer = !c || position_leads_to(checkpoint_position(c), &t->here);
    if (is_usable && is_nearer && position_leads_to(&t->here, to))
        return true;
    return (c && checkpoint_restore(t, c)) || tracee_start(t, trip->error) || fail(trip);
}

/* Leaves checkpoints shortly before the destination, since the next move is likely to go a little further back. The
 * widest margin is for a graph of `drd why`, which is built up to that many events before a failure. */
static bool seek(struct trip *trip, const struct position *to)
{
    static const uint64_t margins[] = {40000, 2048, 64};
    struct tracer *t = trip->t;
    struct trip quiet = {.t = t, .error = trip->error};
    if (!position_leads_to(&t->begin, to))
        to = &t->begin;

    const bool may_go_back = t->options.goes_back || t->may_be_kept;
    bool ok = rewind_for(&quiet, to) && arm(&quiet, NULL, 0);
    for (size_t i = 0; ok && may_go_back && i < sizeof margins / sizeof *margins; i++) {
        const uint64_t event = to->event < t->index.end ? to->event : t->index.end;
        if (t->here.event + 4 * margins[i] > event)
            continue;
        ok = advance_to_event(&quiet, stream_index_sure_stop(&t->index, event - margins[i]));
        if (ok)
            checkpoint_take(t, false);
    }
    ok = ok && advance(&quiet, to);
    trip->has_failed |= quiet.has_failed;
    return ok;
}

bool travel_to(struct tracer *t, const struct position *to, struct drd_error *e)
{
    struct trip trip = {.t = t, .error = e};
    if (seek(&trip, to) && (!to->is_event || position_leads_to(to, &t->begin)))
        t->reason = to->is_event && to->event ? TRACER_AT_EVENT : TRACER_STEPPED;
    if (!trip.has_failed && !position_leads_to(&t->begin, to))
        t->reason = TRACER_BEGIN;
    return !trip.has_failed;
}

/* ---- searching backwards ---- */

static bool scan_window(struct trip *trip, const struct position *from, const struct position *to)
{
    struct tracer *t = trip->t;
    if (!seek(trip, from) || !arm(trip, NULL, 0))
        return false;
    trip->counted = TRACER_NO_EVENT;
    if (is_in_program(t)) {
        const bool is_destination = t->here.event == to->event && !to->is_event && !to->legs;
        points_arrive(t, current_pc(t), true);
        note(trip, is_destination);
    }
    return advance(trip, to);
}

/* Windows grow, so that a point that is hit often costs little. */
static bool scan_back(struct trip *trip, const struct position *origin)
{
    struct tracer *t = trip->t;
    struct position from = {0}, to = {0};
    bool ok = true;
    position_copy(&to, origin);
    for (uint64_t width = origin->legs ? 0 : WINDOW_FIRST; ok && !trip->is_found;) {
        if (position_leads_to(&to, &t->begin))
            break;
        if (!width)
            position_set(&from, to.event, false);
        else if (to.event > t->begin.event + width)
            position_set(&from, stream_index_sure_stop(&t->index, to.event - width), true);
        else
            position_copy(&from, &t->begin);

        ok = scan_window(trip, &from, &to);
        /* A first leg that counts the start may end there, and then that hit is the origin itself. */
        trip->is_found &= !(trip->found.legs && !trip->is_after_write && position_leads_to(origin, &trip->found));
        position_copy(&to, &from);
        width = width ? width * WINDOW_GROWTH : WINDOW_FIRST;
    }
    position_fini(&from);
    position_fini(&to);
    return ok;
}

/* ---- one instruction back ---- */

/* What ends a walk through a stretch: the next hit of a point, or with NULL the end of the stretch. */
static bool has_reached(const struct tracer *t, const struct position *p, const struct tracer_point *target)
{
    if (!is_in_program(t) || t->here.event != p->event)
        return true;
    return target && t->armed[t->armeds - 1].is_hit && !t->armed[t->armeds - 1].is_by_shim;
}

/* Steps from `p` to the target. If it is reached, `p` becomes the position one instruction before it. */
static bool step_up_to(struct trip *trip, struct position *p, const struct tracer_point *target, uint64_t most,
                       bool *is_reached)
{
    struct tracer *t = trip->t;
    const struct goal goal = {.until = p->event, .steps = true, .holds_time = target != NULL};
    if (!seek(trip, p))
        return false;
    checkpoint_take(t, false);
    if (!arm(trip, target, target != NULL))
        return false;

    uint64_t steps = 0;
    for (*is_reached = false; !*is_reached && steps < most; steps += !*is_reached) {
        if (!run(trip, &goal))
            return false;
        *is_reached = has_reached(t, p, target);
    }
    if (*is_reached || most == STEPS_MOST)
        position_add(p, NULL, steps);
    return true;
}

/* Moves `p` closer to the target. The last call or return before it touched the top of the stack, the function's
 * prologue saved the frame pointer, and a loop has been at the same instruction before. */
static bool close_in(struct trip *trip, struct position *p, const struct tracer_point *target,
                     const struct tracer_registers *there)
{
    struct tracer *t = trip->t;
    const uint64_t sp = there->value[TRACER_SP] & ~7ull, frame = there->value[DWARF_FRAME_POINTER];
    const struct goal goal = {.until = p->event, .holds_time = target != NULL};
    struct tracer_point near[5] = {{TRACER_ACCESS, 8, sp}, {TRACER_ACCESS, 8, sp - 8}};
    uint64_t count[5] = {0};
    size_t nears = 2, last = SIZE_MAX;
    if (frame - sp < FRAME_MOST && frame % 8 == 0 && frame != sp)
        near[nears++] = (struct tracer_point){TRACER_WRITE, 8, frame};
    if (target) { /* At the end of a stretch the pc may not be that of an instruction. */
        near[nears++] = (struct tracer_point){TRACER_BREAK, 0, there->value[TRACER_PC]};
        near[nears] = *target;
    }

    if (!seek(trip, p) || !arm(trip, near, nears + (target != NULL)))
        return false;
    for (;;) {
        if (!run(trip, &goal))
            return false;
        if (has_reached(t, p, target))
            break;
        for (size_t i = 0; i < nears; i++) {
            if (t->armed[i].is_hit && !t->armed[i].is_by_shim)
                count[last = i]++;
        }
    }
    if (last != SIZE_MAX)
        position_add(p, &near[last], count[last]);
    return true;
}

static bool walk_up_to(struct trip *trip, struct position *p, const struct tracer_point *target,
                       const struct tracer_registers *there)
{
    bool is_reached;
    if (!step_up_to(trip, p, target, STEPS_FEW, &is_reached))
        return false;
    if (!is_reached && !(close_in(trip, p, target, there) && step_up_to(trip, p, target, STEPS_MOST, &is_reached)))
        return false;
    if (!is_reached)
        trip->t->inexact_event = p->event;
    return true;
}

static bool is_by_time(const struct tracer *t, uint64_t stretch)
{
    const struct interruption *record = stream_index_interruption(&t->index, stretch);
    return record && record->outcome == INTERRUPTION_GAVE_WAY;
}

/* Moves `p` from the start of its stretch to the last visit before an exact preemption, if the stretch ends in one. */
static void to_last_visit(const struct tracer *t, struct position *p)
{
    const struct interruption *record = stream_index_interruption(&t->index, p->event);
    if (!record || !record->is_exact || record->visits < 2)
        return;
    position_add(p, &(struct tracer_point){TRACER_BREAK, 0, record->pc}, record->visits - 1);
    p->counts_start = true;
}

/* Makes `p` the last instruction that the thread executed before the stretch or event of `p`. */
static bool to_previous_stretch(struct trip *trip, struct position *p, size_t thread,
                                const struct tracer_registers *there)
{
    struct tracer *t = trip->t;
    struct trip search = {.t = t, .error = trip->error, .sees_entries = true, .thread = thread};
    const uint64_t turn_end = stream_index_last_turn(&t->index, t->index.thread[thread].number, p->event);
    if (turn_end < p->event)
        position_set(p, turn_end, true);

    bool ok = scan_back(&search, p);
    trip->has_failed |= search.has_failed;
    trip->is_found = search.is_found;
    if (ok && search.is_found) {
        position_copy(p, &search.found);
        to_last_visit(t, p);
        if (is_by_time(t, p->event)) /* Its last instruction cannot be found again, so this stays at its first. */
            t->inexact_event = p->event;
        else
            ok = walk_up_to(trip, p, NULL, there);
    }
    position_fini(&search.found);
    return ok;
}

/* A first leg that counts the start says nothing of whether it has moved. */
static bool resolve_start(struct trip *trip, struct position *p)
{
    struct position start = {.event = p->event};
    if (!p->counts_start || p->legs != 1 || p->leg[0].count != 1)
        return true;
    if (!seek(trip, &start))
        return false;
    p->legs = current_pc(trip->t) != p->leg[0].point.address;
    p->counts_start = false;
    return true;
}

/* Makes `p` the position one instruction of the thread earlier. trip->is_found is false if there is none. */
static bool to_previous(struct trip *trip, struct position *p, size_t thread, bool is_current,
                        const struct tracer_registers *there)
{
    trip->is_found = true;
    if (is_current && !resolve_start(trip, p))
        return false;
    if (!is_current || !p->legs) {
        position_set(p, p->event, p->is_event);
        return to_previous_stretch(trip, p, thread, there);
    }

    const struct leg last = p->leg[p->legs - 1];
    if (!--p->leg[p->legs - 1].count)
        p->legs--;
    return last.is_steps || walk_up_to(trip, p, &last.point, there);
}

static bool land(struct trip *trip, const struct position *p, enum tracer_reason reason)
{
    struct tracer *t = trip->t;
    if (!seek(trip, trip->is_found ? p : &t->begin))
        return false;
    if (is_in_program(t) && is_by_time(t, t->here.event))
        t->inexact_event = t->here.event;
    t->reason = trip->is_found ? reason : TRACER_BEGIN;
    return true;
}

/* From an unknown place, all that can be done is to return to the last known one. */
static bool leave_unknown_place(struct trip *trip, struct position *origin)
{
    position_copy(origin, &trip->t->here);
    if (!trip->t->is_adrift)
        return false;
    trip->t->inexact_event = origin->event;
    trip->is_found = true;
    return true;
}

bool travel_step_back(struct tracer *t, const struct tracer_thread *thread, struct drd_error *e)
{
    struct trip trip = {.t = t, .error = e};
    struct position p = {0};
    size_t i = t->index.threads - 1;
    while (i && t->index.thread[i].number != thread->number)
        i--;

    if (leave_unknown_place(&trip, &p) || to_previous(&trip, &p, i, thread->is_running, &thread->registers))
        land(&trip, &p, TRACER_STEPPED);
    position_fini(&p);
    return !trip.has_failed;
}

static bool undo_write(struct trip *trip)
{
    struct tracer *t = trip->t;
    struct tracer_registers there;
    if (!seek(trip, &trip->found))
        return false;
    const struct task *task = task_find(t, t->current);
    cpu_export(task->pid, &task->registers, &there);
    return to_previous(trip, &trip->found, task->thread, true, &there);
}

bool travel_to_last_hit(struct tracer *t, struct drd_error *e)
{
    struct trip trip = {.t = t, .error = e, .sees_points = true, .count = xcalloc(t->points + 1, sizeof *trip.count)};
    struct position origin = {0};
    position_copy(&origin, &t->here);
    if (t->is_adrift)
        t->inexact_event = origin.event;

    bool ok = !t->points || scan_back(&trip, &origin);
    trip.sees_points = false;
    ok = ok && (!trip.is_found || !trip.is_after_write || undo_write(&trip));
    ok = ok && land(&trip, &trip.found, TRACER_HIT);
    trip.sees_points = true;
    if (ok && t->reason == TRACER_HIT && arm(&trip, NULL, 0)) {
        for (size_t i = 0; i < t->points; i++)
            t->armed[i].is_hit = point_equals(&t->point[i], &t->point[trip.point]);
    }
    position_fini(&origin);
    position_fini(&trip.found);
    free(trip.count);
    return !trip.has_failed;
}
