/* Sleeps: those that a plan lists, and those that the seed of its `delays` step chooses (trace/delay.h).
 *
 * Both count the visits of a line in the same way, from the start of the process. So a run's delays can be replaced by
 * a list. A breakpoint is set before its line first runs, and is never set again once it is cleared. */
#include "shim/holds.h"

#include "shim/inside.h"
#include "trace/delay.h"

#define LINES 16384
#define PASSAGES 8192
#define LOGGED_GROWTH 16 /* of both tables, when all lines are counted */
#define PROBES 32
#define TESTS 8
#define G_SAVED_STACK 56 /* offset of runtime.g.sched.sp */
#define TEST_VISITS 64   /* after which a line of the test is no longer watched */
#define STEP_VISITS 3    /* of a line that count as steps of the test. Later ones are probably polling. */

struct line {
    uint32_t key, visits;  /* no visits: free */
    uint32_t step, recent; /* the test's step at the last visit, and the visits since that step */
    uint32_t test, in_test;
    uint32_t logged; /* for visit_log_add */
};

/* A line has several points. This is the last one that a thread or goroutine has passed. */
struct passage {
    uintptr_t thread, at;
    uint32_t key;
    bool has_slept; /* It is about to come back to the point. */
};

/* A goroutine that sleeps. */
struct nap {
    uintptr_t goroutine, at; /* 0: free */
    uint32_t key, visit;
    uint64_t progress; /* of the test, when the length was last decided */
    uint64_t slept, length, most;
    char place[SCHEDULE_PLACE];
};

/* The loader has no room for these. NULL: this process has no sleeps. */
static struct tables {
    struct nap nap[GOROUTINES_ASLEEP];
    struct line line[LINES * LOGGED_GROWTH];
    struct passage passage[PASSAGES * LOGGED_GROWTH];
} *tables;

static struct {
    const struct points_program *program;
    struct delay_policy policy;
    uintptr_t test[TESTS]; /* the goroutines of the latest tests and subtests */
    uint32_t tests, threads;
    uint32_t step;   /* how often a test has come to a new line */
    uint32_t focus;  /* the line of the test at which delays begin */
    bool is_open;    /* they have begun */
    bool has_inside; /* faults inside the process */
    bool is_logged;
} state;

/* ---- the lines that are watched ---- */

bool sleep_is_mine(const struct schedule_sleep *s)
{
    return !s->process || s->process == stream.process;
}

/* The last visit of a line at which the plan lists a sleep; 0: none. */
static uint32_t listed_until(uint32_t key)
{
    uint32_t until = 0;
    for (const struct schedule_sleep *s = schedule->sleep; s < schedule->sleep + schedule->sleeps; s++)
        if (s->key == key && sleep_is_mine(s) && schedule_last_visit(s) > until)
            until = schedule_last_visit(s);
    return until;
}

static bool is_listed(const struct schedule_point *p)
{
    return p->flags & POINT_BEGINS && listed_until(p->key);
}

static bool is_counted(const struct schedule_point *p)
{
    return p->flags & POINT_BEGINS;
}

static bool is_watched(const struct schedule_point *p)
{
    return p->flags & POINT_BEGINS && !(p->flags & POINT_IN_TEST);
}

static bool is_watched_in_test(const struct schedule_point *p)
{
    return p->flags & POINT_BEGINS &&
           (p->flags & POINT_TEST_LINE || delay_watches(&state.policy, schedule_bucket(p->key)));
}

static void delays_begin(void)
{
    const struct points_program *program = state.program;
    const char *name = stream.slot->node ? stream.run->node[stream.slot->node] : "";
    const uint64_t seed = *name ? schedule_draw(schedule->delay_seed, schedule_key(name), 0) : schedule->delay_seed;
    state.policy = delay_policy(seed, program->lines, program->has_tests);
    state.is_open = !program->has_tests;
    for (uint32_t bucket = 0; bucket < SCHEDULE_BUCKETS; bucket++)
        if (delay_watches(&state.policy, bucket))
            points_watch(bucket, is_watched);
}

void sleeps_begin(void)
{
    if (!schedule->sleeps && !schedule->has_delays && !schedule->inside.is_wanted && !*schedule->visit_log)
        return;
    tables = hold_memory(SCHEDULE_BASE, sizeof *tables); /* A forked child counts afresh. */
    if (!tables)
        return;

    state.program = points_load();
    for (uint32_t i = 0; i < schedule->sleeps; i++) {
        const uint32_t key = schedule->sleep[i].key;
        schedule_report(&schedule->sleep_state[i], points_have(key) ? SCHEDULE_PLACED : SCHEDULE_UNPLACED);
        points_watch(schedule_bucket(key), is_listed);
    }
    if (schedule->has_delays)
        delays_begin();
    state.has_inside = inside_begin(state.program);
    state.is_logged = visit_log_begin(state.program);
    for (uint32_t bucket = 0; state.is_logged && bucket < SCHEDULE_BUCKETS; bucket++)
        points_watch(bucket, is_counted);
}

/* Half of the subtests get no delays, so that the allowance lasts for later ones. */
void sleeps_test_begins(const ucontext_t *frame, uintptr_t function)
{
    if (!schedule->has_delays || !tables)
        return;
    const uint64_t luck = schedule_draw(state.policy.seed, 9, state.tests);
    const struct points_test test = points_watch_test(function, is_watched_in_test, luck >> 1);
    state.test[state.tests++ % TESTS] = hold_goroutine(frame);
    state.focus = test.is_subtest && luck & 1 ? UINT32_MAX : test.line;
    state.is_open = !state.policy.has_focus;
}

/* ---- visits ---- */

static struct line *line_find(uint32_t key)
{
    for (unsigned i = 0; i < PROBES; i++) {
        const uint32_t index =
            state.is_logged ? (key + i) % (LINES * LOGGED_GROWTH) : ((key * 0x9e3779b1u >> 16) + i) % LINES;
        struct line *l = &tables->line[index];
        if (!l->visits)
            l->key = key;
        if (l->key == key)
            return l;
    }
    return NULL;
}

static struct passage *passage_of(uintptr_t thread, uint32_t key)
{
    const uint64_t hash = (thread ^ key) * 0x9e3779b97f4a7c15u >> 40;
    return &tables->passage[state.is_logged ? hash % (PASSAGES * LOGGED_GROWTH) : hash % PASSAGES];
}

/* A thread that moves forward within a line is still on the same visit. */
static bool is_new_visit(const struct point *p, uintptr_t thread)
{
    struct passage *last = passage_of(thread, p->key);
    const bool is_known = last->thread == thread && last->key == p->key;
    const bool goes_on = is_known && (last->has_slept || (!(p->flags & POINT_FIRST) && p->at > last->at));
    *last = (struct passage){thread, p->at, p->key, false};
    return !goes_on;
}

/* The passage of a line without a key holds the thread's number. */
static uint64_t thread_number(uintptr_t thread)
{
    struct passage *own = passage_of(thread, 0);
    if (own->thread != thread || own->key)
        *own = (struct passage){.thread = thread, .at = ++state.threads};
    return own->at;
}

static bool is_test(uintptr_t thread)
{
    for (unsigned i = 0; i < TESTS; i++)
        if (state.test[i] == thread)
            return true;
    return false;
}

static void visit_count(struct line *l, const struct point *p, uintptr_t thread)
{
    l->visits++;
    l->in_test = l->test == state.tests ? l->in_test + 1 : 1;
    l->test = state.tests;
    state.step += p->flags & POINT_TEST_LINE && l->in_test <= STEP_VISITS && is_test(thread);
    l->recent = l->step == state.step ? l->recent + 1 : 1;
    l->step = state.step;
}

static bool is_needed(const struct line *l, const struct point *p)
{
    const bool is_test_line = p->flags & POINT_TEST_LINE;
    const uint32_t most = is_test_line ? TEST_VISITS : state.policy.visits_most;
    if (state.is_logged && visit_log_wants(l->visits))
        return true;
    if (state.has_inside && l->visits < choice_last_visit(p->key))
        return true;
    return l->visits < listed_until(p->key) || (schedule->has_delays && l->visits < most);
}

/* ---- how long ---- */

struct length {
    uint64_t ns;   /* 0: no sleep */
    uint64_t most; /* > ns: the sleep may grow */
};

static bool is_due(const struct schedule_sleep *s, uint32_t key, uint32_t visit)
{
    return s->key == key && sleep_is_mine(s) && visit >= s->visit && visit <= schedule_last_visit(s);
}

static struct length listed_length(uint32_t key, uint32_t visit)
{
    struct length length = {0};
    for (uint32_t i = 0; i < schedule->sleeps; i++) {
        const struct schedule_sleep *s = &schedule->sleep[i];
        if (s->fault.kind || !is_due(s, key, visit))
            continue;
        *(s->is_timer ? &simulated_clock_lead : &length.ns) += s->ns;
        schedule_report(&schedule->sleep_state[i], SCHEDULE_HAPPENED);
    }
    return length;
}

static bool is_chosen(const struct line *l, const struct point *p, uintptr_t thread)
{
    const struct delay_policy *policy = &state.policy;
    const bool is_test_line = p->flags & POINT_TEST_LINE;
    state.is_open |= state.tests && is_test_line && p->line >= state.focus;
    state.policy.fresh = simulated ? simulated->fresh : 0;
    if (!state.is_open)
        return false;
    if (policy->style == DELAY_TEST)
        return is_test_line && l->in_test <= STEP_VISITS && delay_strikes_test(policy, p->key, l->visits);
    if ((policy->spares_test && is_test(thread)) || (policy->is_exclusive && goroutine_stop()))
        return false;
    return l->visits <= policy->visits_most && delay_watches(policy, schedule_bucket(p->key)) &&
           delay_strikes(policy, p->key, l->visits, l->recent, thread_number(thread));
}

static struct length chosen_length(const struct line *l)
{
    const uint64_t most = delay_length(&state.policy, l->key, l->visits);
    if (state.policy.style != DELAY_GROWING)
        return (struct length){.ns = delay_take(&schedule->delay_budget, hold_now(), most, DELAY_LEAST)};

    const uint64_t first = delay_first_length(&state.policy, l->key, l->visits);
    return (struct length){delay_take(&schedule->delay_budget, hold_now(), first, first), most};
}

/* Changes when a test takes a step, or has moved on to another wait within one. */
static uint64_t test_progress(void)
{
    uint64_t progress = state.step;
    for (unsigned i = 0; i < TESTS && i < state.tests; i++) {
        uint64_t stack = 0;
        shim_copy(&stack, (void *)(state.test[i] + G_SAVED_STACK), sizeof stack);
        progress = progress * 31 + stack;
    }
    return progress;
}

static void nap_grow(struct nap *n)
{
    if (n->most <= n->slept || n->progress == test_progress())
        return;
    const uint64_t end = delay_slice_end(n->slept);
    n->length += delay_take(&schedule->delay_budget, hold_now(), (end < n->most ? end : n->most) - n->slept, 1);
    n->progress = test_progress();
    if (n->length < end)
        n->most = n->length;
}

/* ---- sleeping ---- */

static struct nap *nap_find(uintptr_t goroutine)
{
    for (unsigned i = 0; tables && i < GOROUTINES_ASLEEP; i++)
        if (tables->nap[i].goroutine == goroutine)
            return &tables->nap[i];
    return NULL;
}

static void nap_begin(const struct point *p, struct hold *h, struct length length)
{
    struct nap *n = nap_find(0);
    *n =
        (struct nap){hold_goroutine(h->frame), p->at, p->key, h->visit, test_progress(), 0, length.ns, length.most, ""};
    text_copy(n->place, sizeof n->place, p->place);
    h->move = state.program->leaving;
    point_set(h->move.stop);
    hold_make(h);
}

static bool can_leave_at(const ucontext_t *frame)
{
    return state.program->leaving.stop && goroutine_can_leave(frame, state.program->go_locks);
}

bool sleeps_now(const struct point *p, struct hold *h)
{
    if (!can_leave_at(h->frame))
        return false;
    nap_begin(p, h, (struct length){.ns = h->ns});
    return true;
}

/* Returns the length of the fault inside the process that begins at this visit, or 0. */
static uint64_t fault_find(const struct point *p, struct hold *h, bool can_leave)
{
    for (uint32_t i = 0; i < schedule->sleeps; i++) {
        const struct schedule_sleep *s = &schedule->sleep[i];
        if (!s->fault.kind || !is_due(s, p->key, h->visit) || (s->fault.kind == INSIDE_STALL && !can_leave))
            continue;
        schedule_report(&schedule->sleep_state[i], SCHEDULE_HAPPENED);
        h->fault = s->fault;
        return s->ns;
    }
    return can_leave && schedule->inside.has_seed ? inside_choose(p, hold_goroutine(h->frame), h->visit, &h->fault) : 0;
}

static bool fault_begin(const struct point *p, struct hold h, uintptr_t goroutine, bool can_leave)
{
    h.ns = fault_find(p, &h, can_leave);
    if (!h.ns)
        return false;

    h.kind = HOLD_FAULT;
    h.round = inside_node_of(goroutine);
    if (h.fault.kind == INSIDE_STALL) {
        nap_begin(p, &h, (struct length){.ns = h.ns});
    } else {
        hold_make(&h);
        *passage_of(goroutine, p->key) = (struct passage){goroutine, p->at, p->key, true};
    }
    inside_fault_begins(&h.fault, h.ns);
    return true;
}

bool sleeps_visit(const struct point *p, const struct hold *arrival)
{
    const uintptr_t goroutine = state.program->is_go ? hold_goroutine(arrival->frame) : 0;
    const uintptr_t thread = goroutine ? goroutine : 1 + self.number;
    struct line *l = line_find(p->key);
    if (!l || !is_needed(l, p)) {
        point_release(p, POINT_FOR_SLEEPS);
        return false;
    }
    if (!is_new_visit(p, thread)) {
        if (state.is_logged)
            visit_log_pass(p, arrival->frame);
        return false;
    }
    visit_count(l, p, thread);

    /* A goroutine that cannot leave its processor would stop the whole process. Only a plan may ask for that. */
    const bool can_leave = goroutine && p->flags & POINT_SAFE && can_leave_at(arrival->frame);
    struct hold h = *arrival;
    h.visit = l->visits;
    if (state.is_logged)
        visit_log_add(p, &h, can_leave, &l->logged);
    if (state.has_inside && goroutine && fault_begin(p, h, goroutine, can_leave))
        return true;

    struct length length = listed_length(p->key, l->visits);
    if (!length.ns && schedule->has_delays && (can_leave || !state.program->is_go) && is_chosen(l, p, thread))
        length = chosen_length(l);
    if (!length.ns)
        return false;

    h.kind = HOLD_SLEEP;
    h.round = 0;
    h.ns = length.ns;
    if (can_leave) {
        nap_begin(p, &h, length);
        return true;
    }
    hold_make(&h);
    *passage_of(thread, p->key) = (struct passage){thread, p->at, p->key, true};
    return true;
}

bool sleeps_trapped(ucontext_t *frame)
{
    const uintptr_t stop = goroutine_stop();
    if (!stop || frame_pc(frame) - BREAKPOINT_BEHIND != stop || shim_world == WORLD_TRACE)
        return false;
    hold_arrive(frame, stop);

    /* A goroutine that fell asleep in a resumed recording has no nap, and wakes at once. */
    struct nap *n = nap_find(hold_goroutine(frame));
    struct hold h = {
        .kind = HOLD_ASLEEP, .place = n ? n->place : "", .visit = n ? n->visit : 0, .frame = frame, .arrivals = 1};
    if (n && n->slept == n->length)
        nap_grow(n);
    if (n && n->slept < n->length) {
        const uint64_t end = delay_slice_end(n->slept);
        h.ns = (end < n->length ? end : n->length) - n->slept;
        n->slept += h.ns;
        hold_make(&h);
        return true;
    }

    h.move = goroutine_wake(frame);
    if (n)
        n->most = 0;
    if (n && h.move.kind == GOROUTINE_GOES_ON) {
        if (n->key) /* A channel operation is no line. */
            *passage_of(n->goroutine, n->key) = (struct passage){n->goroutine, n->at, n->key, true};
        n->goroutine = 0;
    }
    hold_make(&h);
    return true;
}

void sleeps_follow(void)
{
    if (goroutine_stop())
        point_set(goroutine_stop());
}
