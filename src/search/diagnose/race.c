/* Finds two accesses to the same memory whose order the failure depends on. One task is followed instruction by
 * instruction. Then watchpoints show what other tasks did with its memory while it slept. */
#include "diagnose/session.h"

#include <string.h>
#include <sys/param.h>

#include "diagnose/accesses.h"
#include "util/text.h"

#define INSTRUCTIONS 6000
#define WATCHED_MOST 48
#define HITS_MOST 200      /* in one pass */
#define LINES_BEFORE 3     /* of the delayed task, in which a value that it read can become stale */
#define EVENTS_BEFORE 2000 /* in which these lines are looked for */
#define NUMBER_MOST 100000
#define FOLLOWED_TIME (3 * MILLISECOND)

/* The period in which a task slept. */
struct pause {
    uint64_t task, address;
    uint64_t first_event, last_event;
    uint64_t begins, ends;
    uint64_t watched_until; /* an event: the end of the pause, or the failure if that comes first */
    uint64_t failing_call;  /* Watching also ends at this address; 0: none. */
};

/* What another task did with one of the accesses. */
struct meeting {
    const struct access *access;
    struct diagnosis_stack stack;
    uint64_t task, time, event;
    uint64_t before, after; /* the value when watching began, and after the use */
};

struct watch {
    const struct access *access[WATCHED_MOST]; /* the likeliest first */
    size_t count;
    enum tracer_point_kind kind;
    uint64_t from;           /* Earlier hits do not count. */
    uint64_t preferred_task; /* 0: none */
};

/* Leaves the task at the end of its pause. */
static bool pause_find(struct review *review, const struct plan_step *step, struct pause *p)
{
    const struct run_hold *hold = review_hold_of(review, step);
    if (!hold || !inspector_goto(review->in, hold->event))
        return false;
    *p = (struct pause){.task = inspector_task(review->in),
                        .address = inspector_pc(review->in),
                        .first_event = hold->event,
                        .begins = hold->time};
    do {
        if (!inspector_run_to(review->in, p->task, p->address, review->in->events - 1))
            return false;
    } while (inspector_now(review->in) < hold->time + hold->ns);
    p->last_event = p->watched_until = review->in->stop->event;
    p->ends = inspector_now(review->in);
    return true;
}

/* Whether the program's innermost call is to a function that has one of these names in its own. */
static bool is_in_any(struct inspector *in, const struct stack_trace *trace, const char *const *names)
{
    const struct stack_frame *frame;
    const size_t frames = inspector_name(in, trace, &frame);
    for (size_t i = 0; i < frames && !stack_frame_is_own(&frame[i]); i++)
        if (text_has_any(frame[i].frame.function, names))
            return true;
    return false;
}

/* A lock changes all the time, and says nothing about the data. */
static bool is_in_lock(struct inspector *in, const struct stack_trace *trace)
{
    static const char *const names[] = {"sync.(*Mutex)", "sync.(*RWMutex)", "sync.(*Pool)",   "sys::sync",
                                        "sys::locks",    "::Mutex",         "::RwLock",       "::poison",
                                        "::Arc<",        "::Arc::",         "::Arc as ",      "pthread_",
                                        "_Sp_counted",   "runtime.lock",    "runtime.unlock", NULL};
    return is_in_any(in, trace, names);
}

/* A send or a receive reads the state of its channel, but the goroutine keeps nothing of that. */
static bool is_in_channel(struct inspector *in, const struct stack_trace *trace)
{
    static const char *const names[] = {"runtime.chansend", "runtime.chanrecv", "runtime.select", NULL};
    return is_in_any(in, trace, names);
}

/* What a dependency's own goroutine does with its own data is seldom the answer. */
static bool has_users_frame(const struct diagnosis_stack *stack)
{
    for (size_t i = 0; i < stack->frames; i++)
        if (!stack->frame[i].is_dependency)
            return true;
    return false;
}

static void watch_add(struct watch *w, struct inspector *in, const struct access *a)
{
    if (w->count < WATCHED_MOST && !is_in_lock(in, &a->first))
        w->access[w->count++] = a;
}

/* The reads whose value was different when the pause began, or when it ended. The inspector is at that moment. */
static void changed_reads_add(struct watch *w, struct inspector *in, const struct accesses *all)
{
    w->kind = TRACER_WRITE;
    for (const struct access *a = all->access; a < all->access + all->count; a++)
        if (a->is_read && access_value(a, in) != a->before)
            watch_add(w, in, a);
}

/* Runs through the pause once, and notes the first use of each access by another task. */
static void watch_pass(struct review *review, const struct pause *p, const struct watch *w, size_t first,
                       struct meeting met[TRACER_WATCHPOINTS])
{
    const size_t count = MIN(TRACER_WATCHPOINTS, w->count - first);
    uint64_t value[TRACER_WATCHPOINTS];
    const uint64_t event = MAX(p->first_event, w->from ? inspector_event_at(review->in, w->from) - 1 : 0);
    if (event >= p->watched_until || !inspector_goto(review->in, event))
        return;
    for (size_t i = 0; i < count; i++) {
        inspector_point(review->in, access_watchpoint(w->access[first + i], w->kind), i);
        value[i] = access_value(w->access[first + i], review->in);
    }

    const struct tracer_stop *stop = review->in->stop;
    const size_t failure = inspector_break(review->in, p->failing_call);
    for (int hits = 0; hits < HITS_MOST && inspector_next_hit(review->in, p->watched_until); hits++) {
        const bool is_failure = p->failing_call && inspector_has_hit(review->in, failure);
        if (is_failure && stop->event >= p->watched_until)
            break;
        if (is_failure)
            continue;

        const uint64_t task = inspector_task(review->in);
        struct stack_trace trace;
        for (size_t hit = 0; task && task != p->task && hit < stop->hits; hit++) {
            const size_t i = inspector_hit_tag(review->in, hit);
            const struct access *a = w->access[first + i];
            struct meeting *m = &met[i];
            const bool is_better = !m->access || (task == w->preferred_task && m->task != task);
            if (!is_better || (w->kind == TRACER_WRITE && access_value(a, review->in) == value[i]))
                continue;
            inspector_trace(review->in, true, &trace);
            struct meeting found = {.access = a, .task = task, .time = inspector_now(review->in), .event = stop->event};
            found.before = value[i];
            found.after = access_value(a, review->in);
            if (!is_in_lock(review->in, &trace) && review_name(review, &trace, task, &found.stack) &&
                has_users_frame(&found.stack))
                *m = found;
        }
    }
    inspector_keep_points(review->in, 0);
}

static bool meeting_find(struct review *review, const struct pause *p, const struct watch *w, struct meeting *out)
{
    out->access = NULL;
    for (size_t first = 0; first < w->count; first += TRACER_WATCHPOINTS) {
        struct meeting met[TRACER_WATCHPOINTS] = {0};
        watch_pass(review, p, w, first, met);
        for (const struct meeting *m = met; m < met + TRACER_WATCHPOINTS; m++) {
            const bool is_preferred = m->access && (!w->preferred_task || m->task == w->preferred_task);
            if (is_preferred || !out->access)
                *out = *m;
            if (is_preferred)
                return true;
        }
    }
    return out->access != NULL;
}

/* Larger values are mostly addresses, times or parts of strings. */
static void change_note(struct diagnosis_race *race, uint64_t before, uint64_t after)
{
    if (before > NUMBER_MOST || after > NUMBER_MOST)
        return;
    race->before = (uint32_t)before;
    race->after = (uint32_t)after;
}

/* Reads the values of the line in which a task used the memory, just before the event. */
static void access_values(struct review *review, enum excerpt_role role, const struct diagnosis_stack *stack,
                          struct tracer_point use, uint64_t event)
{
    review_values(review, role, stack, (struct excerpt_visit){.task = stack->task, .event = event, .anchor = use});
}

/* ---- what the test read too early ---- */

/* The passing run is followed as long as it is in lines that the failing run also had. */
static bool leaves_failing_lines(const void *context, uint64_t address)
{
    const struct session *s = context;
    const struct line *line = lines_at(&s->subject.lines, address);
    const struct diagnosis_frame *failed = &s->test.stack.test;
    const bool is_in_test = line && line->address == address && !strcmp(line->file, failed->file);
    const bool is_near = is_in_test && line->number > failed->line && line->number <= failed->line + 10;
    return is_near && failed->line >= s->wait->frame.line;
}

static uint64_t delayed_task(const struct session *s, struct review *review)
{
    const bool is_here = s->result.delays && s->result.delay[0].process == review->in->number;
    const struct run_hold *hold = is_here ? review_hold_of(review, &s->base.step[s->delay_step[0]]) : NULL;
    return hold && inspector_goto(review->in, hold->event) ? inspector_task(review->in) : 0;
}

/* The read was found in the run that passed, but only the run that failed has the wrong value. */
static void early_values_read(struct session *s, struct tracer_point read)
{
    struct review review;
    if (!review_open(&review, &s->subject, s->base_path, s->test.process))
        return;
    review_values(
        &review, EXCERPT_EARLY, &s->result.race.early,
        (struct excerpt_visit){
            .task = s->subject.test_task, .event = s->test.event, .anchor = read, .anchor_from = s->wait->event});
    variable_name(s, &s->result.race);
    review_close(&review);
}

/* A wait directly before a later line has not helped. So a read in such a line is too early only if the wait had to
 * stay outside of a lock. Otherwise the wait has changed something else, and the read only shows the result. */
static bool is_read_at_wait(struct session *s, struct review *review)
{
    const struct diagnosis *d = &s->result;
    if (diagnosis_is_same_line(diagnosis_reading_line(d), &s->wait->frame))
        return true;

    const struct replay_frame place = diagnosis_place(&s->wait->frame);
    const struct excerpt *x = excerpts_want(&s->subject.excerpts, EXCERPT_WAIT, &place, NULL);
    excerpts_complete_with(&s->subject.excerpts, review->in);
    return text_mentions_any(excerpt_text(x), (const char *const[]){"lock", NULL});
}

/* In the run that passed with a wait, the value changes during the wait. */
static bool early_read_find(struct session *s)
{
    const struct plan_step sleep = test_step_sleep(&s->test, s->wait, s->result.wait.ns);
    struct review review;
    struct pause pause;
    struct accesses reads = {0};
    struct meeting write = {0};
    if (!review_open(&review, &s->subject, s->kept[KEPT_PASSING], s->test.process))
        return false;

    struct watch watch = {.from = s->delay_ends, .preferred_task = delayed_task(s, &review)};
    if (pause_find(&review, &sleep, &pause)) {
        const struct accesses_limit limit = {INSTRUCTIONS, review.in->events - 1, pause.ends + FOLLOWED_TIME,
                                             leaves_failing_lines, s};
        accesses_follow(&reads, &review, &limit);
    }
    if (reads.count && inspector_goto(review.in, pause.first_event))
        changed_reads_add(&watch, review.in, &reads);

    struct diagnosis_race race = {.kind = RACE_READ_TOO_EARLY, .evidence = CLAIM_POSSIBLE};
    struct tracer_point read = {0};
    if (meeting_find(&review, &pause, &watch, &write) &&
        review_name(&review, &write.access->first, pause.task, &race.early)) {
        read = access_watchpoint(write.access, TRACER_ACCESS);
        race.late = write.stack;
        race.is_update = write.access->change.depth > 0;
        race.gap_ns = write.time - pause.begins;
        change_note(&race, write.before, write.after);
        const struct diagnosis_race order = s->result.race;
        s->result.race = race;
        if (is_read_at_wait(s, &review))
            s->result.race.evidence =
                diagnosis_wait_evidence(&s->result.wait) == CLAIM_PROVED ? CLAIM_SEEN : CLAIM_POSSIBLE;
        else if (order.kind)
            s->result.race = order;
    }
    if (s->result.race.kind == RACE_READ_TOO_EARLY)
        access_values(&review, EXCERPT_LATE, &race.late, access_watchpoint(write.access, TRACER_WRITE), write.event);
    accesses_fini(&reads);
    review_close(&review);
    if (s->result.race.kind == RACE_READ_TOO_EARLY)
        early_values_read(s, read);
    return s->result.race.kind != RACE_NONE;
}

/* ---- what happened during the delay ---- */

static enum claim_evidence order_evidence(const struct session *s)
{
    return diagnosis_delay_evidence(&s->result, 0) == CLAIM_PROVED ? CLAIM_SEEN : CLAIM_POSSIBLE;
}

/* A write after the failure is one that the test missed. But a read after the failure has no part in it. */
static void late_access_find(struct session *s, struct review *review, const struct pause *p, bool ends_in_time)
{
    const struct accesses_limit limit = {
        .instructions = INSTRUCTIONS, .event = review->in->events - 1, .time = p->ends + FOLLOWED_TIME};
    struct accesses all;
    accesses_follow(&all, review, &limit);

    /* If a wait helps, the other access comes after the line of that wait. */
    struct watch writes = {.kind = TRACER_ACCESS, .from = s->wait ? s->wait->time : 0};
    struct watch reads = {.from = writes.from};
    for (const struct access *a = all.access; a < all.access + all.count; a++)
        if (a->change.depth && a->after != a->before && !a->is_private)
            watch_add(&writes, review->in, a);
    if (ends_in_time && inspector_goto(review->in, p->first_event))
        changed_reads_add(&reads, review->in, &all);

    struct meeting write;
    struct meeting read;
    meeting_find(review, p, &writes, &write);
    meeting_find(review, p, &reads, &read);
    const bool is_write = write.access && (!read.access || write.access <= read.access || s->wait);
    const struct meeting *m = is_write ? &write : &read;
    struct diagnosis_race race = {.kind = is_write ? RACE_LATE_WRITE : RACE_LATE_READ, .early = m->stack};
    if (m->access && review_name(review, is_write ? &m->access->change : &m->access->first, p->task, &race.late)) {
        race.evidence = order_evidence(s);
        race.gap_ns = m->access->time - m->time;
        change_note(&race, is_write ? m->access->before : m->before, is_write ? m->access->after : m->after);
        s->result.race = race;
        access_values(review, EXCERPT_EARLY, &race.early,
                      access_watchpoint(m->access, is_write ? writes.kind : reads.kind), m->event);
        access_values(review, EXCERPT_LATE, &race.late,
                      access_watchpoint(m->access, is_write ? TRACER_WRITE : TRACER_ACCESS),
                      is_write ? m->access->change_event : m->access->event);
        variable_name(s, &s->result.race);
    }
    accesses_fini(&all);
}

/* Goes back by a few lines of the delayed function. */
static bool lines_back(struct review *review, const struct pause *p)
{
    const struct line *line;
    const size_t lines = review_function_lines(review, p->address, &line);
    size_t bookmark[LINES_BEFORE + 1];
    size_t hits = 0;
    for (size_t i = 0; i < lines; i++)
        if (line[i].is_first)
            inspector_break(review->in, line[i].address);

    const uint64_t first = p->first_event > EVENTS_BEFORE ? p->first_event - EVENTS_BEFORE : 0;
    const bool is_before = inspector_goto(review->in, first);
    for (int all = 0; is_before && all < 10 * HITS_MOST && inspector_next_hit(review->in, p->first_event); all++)
        if (inspector_task(review->in) == p->task)
            bookmark[hits++ % (LINES_BEFORE + 1)] = tracer_bookmark(review->in->tracer);
    inspector_keep_points(review->in, 0);

    const bool has_arrived = review->in->stop->event == p->first_event;
    const size_t oldest = hits > LINES_BEFORE ? hits % (LINES_BEFORE + 1) : 0;
    return hits && has_arrived && inspector_return(review->in, bookmark[oldest]);
}

/* The delayed task had read a value, and went on with it although it had changed. */
static void stale_read_find(struct session *s, struct review *review, const struct pause *p)
{
    const struct accesses_limit limit = {.instructions = INSTRUCTIONS, .event = p->first_event, .time = UINT64_MAX};
    struct accesses all = {0};
    struct watch watch = {.kind = TRACER_WRITE, .from = s->wait ? s->wait->time : 0};
    if (lines_back(review, p))
        accesses_follow(&all, review, &limit);
    const bool is_complete = all.count && review->in->stop->event >= p->first_event;
    if (is_complete && inspector_goto(review->in, p->last_event - 1))
        for (const struct access *a = all.access + all.count; a-- > all.access;) {
            const bool is_recent_read = a->is_read && !a->change.depth && a->time + FOLLOWED_TIME / 10 >= p->begins;
            if (is_recent_read && access_value(a, review->in) != a->before && !is_in_channel(review->in, &a->first))
                watch_add(&watch, review->in, a);
        }

    struct meeting write;
    struct diagnosis_race race = {.kind = RACE_STALE_READ, .evidence = order_evidence(s)};
    if (meeting_find(review, p, &watch, &write) && review_name(review, &write.access->first, p->task, &race.early)) {
        race.late = write.stack;
        race.gap_ns = write.time - p->begins;
        change_note(&race, write.before, write.after);
        s->result.stale = race;
        access_values(review, EXCERPT_STALE, &race.early, access_watchpoint(write.access, TRACER_ACCESS),
                      write.access->event);
        access_values(review, EXCERPT_CHANGE, &race.late, access_watchpoint(write.access, TRACER_WRITE), write.event);
        variable_name(s, &s->result.stale);
    }
    accesses_fini(&all);
}

/* False if the delay does not end in this run. `wait` is the step before which the run has a wait; NULL: none. */
static bool order_find_in(struct session *s, const char *path, const struct test_step *wait)
{
    struct review review;
    struct pause pause;
    if (!review_open(&review, &s->subject, path, s->result.delay[0].process))
        return false;

    const bool has_ended = pause_find(&review, &s->base.step[s->delay_step[0]], &pause);
    if (has_ended) {
        const bool is_tests_process = review.in->number == s->test.process;
        const uint64_t failure = wait && is_tests_process ? wait->event : test_failure_event(&s->test, &review);
        const bool ends_in_time = pause.last_event <= failure;
        pause.watched_until = MIN(pause.last_event, failure);
        pause.failing_call = is_tests_process ? s->test.failing_call : 0;
        late_access_find(s, &review, &pause, ends_in_time);
        if (ends_in_time)
            stale_read_find(s, &review, &pause);
    }
    review_close(&review);
    return has_ended;
}

/* A test that fails during the delay cleans up and ends its process. In the run in which it waits before it fails, the
 * delayed task goes on undisturbed. */
static bool order_find(struct session *s, bool outlived_delay)
{
    if (!s->result.delays || !s->result.delay[0].stack.frames)
        return false;

    const bool prefers_wait = s->vain_wait && !outlived_delay && !s->has_hung;
    const bool is_done = prefers_wait && order_find_in(s, s->kept[KEPT_FAILING], s->vain_wait);
    if (!is_done && !order_find_in(s, s->base_path, NULL) && s->vain_wait && !prefers_wait)
        order_find_in(s, s->kept[KEPT_FAILING], s->vain_wait);
    return s->result.race.kind || s->result.stale.kind;
}

static void race_search(struct session *s)
{
    /* If the result never comes or an update was lost, the line of the wait is an action, not a check. */
    const bool outlived_delay = s->delay_ends && s->test.time >= s->delay_ends && !s->has_hung;
    if (outlived_delay && order_find(s, true) && (s->result.never.ns || s->result.stale.kind))
        return;
    if (s->wait && early_read_find(s))
        return;
    if (!outlived_delay)
        order_find(s, false);
}

/* A search that the time limit has cut short may have missed the access that matters, and found another. */
void race_find(struct session *s)
{
    race_search(s);
    if (session_is_over(s))
        s->result.race = s->result.stale = (struct diagnosis_race){0};
}
