/* Applies the policy of trace/schedule.h to this process: rounds, visits, budgets, and the holds that a plan lists.
 *
 * A replay finds a hold by counting arrivals at its instruction since the previous record. So breakpoints are set only
 * next to a record. They may be cleared at any time. */
#include "shim/holds.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>

#include "shim/door.h"
#include "shim/inside.h"

#define COUNTERS 4096
#define PROBES 16
#define TRAPS_EARLY 4096 /* in each of the first rounds; after so many, a line gets only its first visit */
#define TRAPS_LATER 512
#define ROUNDS_EARLY 3
#define ROUND_PER_SETUP 10
#define ROUNDS_AWAITED                                                                                                 \
    5                    /* A test program that has begun no test by then is probably a server that its test started.  \
                          */
#define SLEEP_COST 60000 /* ns by which a real sleep is longer than asked */
#define PARKED_MOST 64
#define POINTS_PER_TRAP 64 /* Signals are blocked meanwhile. */
#define SLICES 4
#define FENCE_LINES 1024
#define FENCE_DELAY 50000 /* ns by which a fenced thread outwaits the held one */

struct schedule *schedule;

/* A counter is free unless it has the current stamp. */
struct counter {
    uint64_t key, stamp;
    uint32_t count;
    bool is_done;
};
static struct counter *visits; /* COUNTERS of them. The loader has no room for these. */
static struct counter arrivals[COUNTERS] LARGE;

static struct {
    uint32_t process;
    const struct points_program *program; /* NULL until there are threads */
    uint64_t seed, fresh;
    uint64_t round_ends;
    uint32_t round, traps;
    uint64_t stamp; /* of this round; it differs from all that a parent process used */
    struct schedule_budget budget;
    bool awaits_test;
} now;

/* On one processor a goroutine is held by preempting it whenever it returns to its instruction, until its time is up.
 */
static struct parked {
    uintptr_t goroutine, at;
    uint64_t until, slice;
} parked[PARKED_MOST] LARGE;
static unsigned parked_count;

/* See schedule_hold.fence. */
static struct {
    uintptr_t owner; /* the held goroutine or thread; 0: no fence */
    uint64_t until;
    uint32_t most, lines;
    uint32_t key[FENCE_LINES];
} fence LARGE;

static struct counter *counter_raise(struct counter *table, uint64_t key, uint64_t stamp)
{
    for (unsigned i = 0; i < PROBES; i++) {
        struct counter *c = &table[((key * 0x9e3779b97f4a7c15u >> 40) + i) % COUNTERS];
        if (c->stamp != stamp)
            *c = (struct counter){.key = key, .stamp = stamp};
        if (c->key == key) {
            c->count++;
            return c;
        }
    }
    return NULL;
}

void holds_begin(void)
{
    /* A seed selects places by their lines or addresses, and all processes share one budget. So delays in DRD's own
     * client would give another run with each build of DRD. */
    if (simulated && text_equal(text_base_name(loader_program_path()), "drd_workload"))
        return;

    char path[600];
    char *end = path + sizeof path;
    text_append(text_append(path, end, environment_kept(SPOOL_ENV_DIR)), end, SCHEDULE_FILE);
    const long fd = reach_open(path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0)
        return;
    const long at =
        RAW(SYS_mmap, SCHEDULE_BASE, sizeof *schedule, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
    RAW(SYS_close, fd);
    visits =
        at == (long)SCHEDULE_BASE ? hold_memory(SCHEDULE_BASE - SCHEDULE_STEP / 4, COUNTERS * sizeof *visits) : NULL;
    if (!visits)
        return;
    schedule = (struct schedule *)SCHEDULE_BASE;
    long_way_set(LONG_WAY_HOLDS);
}

bool holds_are_made(void)
{
    return schedule && schedule->kind != SCHEDULE_ONLY_SLEEPS;
}

static bool may_hold(void)
{
    return shim_world == WORLD_LIVE && !stream.unkept && !stream.is_linking && !process_vfork_child &&
           !self.keeps_turn && !self.companion;
}

/* ---- rounds ---- */

static bool is_listed_now(const struct schedule_hold *h)
{
    return h->process == stream.process && h->round == now.round;
}

static bool is_selected(uint32_t key)
{
    return schedule_selects(now.seed, now.round, schedule_bucket(key), now.program ? now.program->points : 0);
}

static bool selected[SCHEDULE_BUCKETS] LARGE;

static void points_select(void)
{
    if (schedule->kind == SCHEDULE_ONLY_LISTED) {
        points_clear();
        for (uint32_t i = 0; i < schedule->listed; i++)
            if (is_listed_now(&schedule->hold[i]))
                points_set_key(schedule->hold[i].key);
    } else {
        for (uint32_t bucket = 0; bucket < SCHEDULE_BUCKETS; bucket++)
            selected[bucket] = schedule_selects(now.seed, now.round, bucket, now.program->points);
        points_set_buckets(selected);
    }
    points_set_locks();
}

/* Processes with threads are identified by name, since their numbers vary between recordings. */
static void round_begin(uint32_t round, uint64_t ends)
{
    const char *name = stream.slot->node ? stream.run->node[stream.slot->node] : stream.slot->name;
    now.fresh = simulated ? simulated->fresh : 0;
    now.seed = schedule_draw(schedule->seed ^ now.fresh, schedule_key(name), now.program ? 0 : stream.process);
    now.round = round;
    now.round_ends = ends;
    now.traps = 0;
    now.stamp++;
    parked_count = 0;
    fence.owner = 0;
    now.awaits_test &= round <= ROUNDS_AWAITED;
    if (!now.program || now.awaits_test) {
        points_clear();
        return;
    }

    /* In real time on a busy machine, setting the breakpoints of a large program could take the whole round. */
    const uint64_t began = hold_now();
    points_select();
    now.round_ends += ROUND_PER_SETUP * (hold_now() - began);
}

/* A short test ends within one round, so a plan's step `fresh` cannot wait for the next. Listed holds have no seed, and
 * their visits count from the beginning of the round. */
void holds_follow_seed(void)
{
    const bool is_drawn = holds_are_made() && schedule->kind != SCHEDULE_ONLY_LISTED && now.process == stream.process;
    if (is_drawn && simulated && simulated->fresh != now.fresh && may_hold())
        round_begin(now.round, now.round_ends);
}

static void program_load(void)
{
    now.program = points_load();
    now.awaits_test = schedule->has_all_lines && now.program->has_tests;
    for (uint32_t i = 0; i < schedule->listed; i++)
        schedule_report(&schedule->hold_state[i],
                        points_have(schedule->hold[i].key) ? SCHEDULE_PLACED : SCHEDULE_UNPLACED);
}

/* A process without threads is held only at calls: no other process sees what it does between them. */
static void round_check(bool has_threads)
{
    const uint64_t time = hold_now();
    if (now.process != stream.process) {
        now.process = stream.process;
        now.program = NULL;
        now.budget = (struct schedule_budget){0};
        round_begin(0, time + SCHEDULE_ROUND);
        sleeps_begin();
        if (schedule->has_timed_loops && loader_has_go)
            points_load();
        if (schedule->lowers && loader_has_go)
            lower_begin(points_load());
    }
    if (!holds_are_made())
        return;
    if (has_threads && !now.program) {
        program_load();
        round_begin(now.round + 1, hold_now() + SCHEDULE_ROUND);
    } else if (time >= now.round_ends) {
        const uint64_t passed = 1 + (time - now.round_ends) / SCHEDULE_ROUND;
        round_begin(now.round + (uint32_t)passed, now.round_ends + passed * SCHEDULE_ROUND);
    }
    holds_follow_seed();
}

/* ---- one visit ---- */

struct decision {
    uint64_t ns;
    uint32_t visit, fence;
    bool is_last;
};

static struct decision decide_by_list(uint32_t key, uint32_t visit)
{
    struct decision d = {.visit = visit, .is_last = true};
    for (const struct schedule_hold *h = schedule->hold; h < schedule->hold + schedule->listed; h++) {
        if (h->key != key || !is_listed_now(h))
            continue;
        if (h->visit == visit) {
            d.ns = h->ns;
            d.fence = h->fence;
        }
        d.is_last &= h->visit <= visit;
    }
    return d;
}

static uint64_t budget_take(uint64_t ns)
{
    const uint64_t time = hold_now();
    ns = schedule_allow(&now.budget, schedule_limit(schedule->kind, false), time, ns);
    ns = schedule_allow(&schedule->budget, schedule_limit(schedule->kind, true), time, ns);
    if (ns < SCHEDULE_SHORTEST / 2)
        return 0;
    const uint64_t cost = ns + (simulated ? MAILBOX_CALL_COST : SLEEP_COST);
    schedule_spend(&now.budget, time, cost);
    schedule_spend(&schedule->budget, time, cost);
    return ns;
}

static bool has_trapped_enough(void)
{
    return now.traps > (now.round <= ROUNDS_EARLY ? TRAPS_EARLY : TRAPS_LATER);
}

static struct decision decide(uint32_t key)
{
    const bool is_listed = schedule->kind == SCHEDULE_ONLY_LISTED;
    struct counter *c = is_listed || is_selected(key) ? counter_raise(visits, key, now.stamp) : NULL;
    if (!c || c->is_done)
        return (struct decision){.is_last = true};
    if (is_listed)
        return decide_by_list(key, c->count);

    const struct schedule_choice choice =
        schedule_choose(schedule->kind, now.seed, now.round, key, c->count, baton_threads + parked_count);
    c->is_done = choice.is_last || has_trapped_enough();
    return (struct decision){.ns = choice.ns ? budget_take(choice.ns) : 0, .visit = c->count, .is_last = c->is_done};
}

/* ---- calls ---- */

/* Go's own tools have no lines of their own. `go test` starts many of them. */
static bool is_go_tool(void)
{
    return now.program && now.program->is_go && !now.program->points;
}

static bool affects_others(long nr)
{
    const struct call_info *info = call_info(nr);
    const bool is_clock = nr == SYS_clock_gettime || nr == SYS_gettimeofday || nr == SYS_time;
    return info && info->disposition == CALL_RECORD && !is_clock;
}

void holds_before_call(const struct call *call)
{
    if (!may_hold())
        return;
    const bool starts_thread = call->nr == SYS_clone && call->arg[0] & CLONE_THREAD;
    round_check(starts_thread || loader_has_go);
    const bool has_lines = now.program && now.program->points;
    if (!holds_are_made() || now.awaits_test || !affects_others(call->nr) || is_go_tool())
        return;
    if (schedule->kind != SCHEDULE_ONLY_LISTED && !schedule_has_calls(now.seed, has_lines))
        return;

    const char *name = call_info(call->nr)->name;
    const struct decision d = decide(schedule_key(name));
    if (d.ns)
        hold_make(&(struct hold){.kind = HOLD_CHOSEN, .ns = d.ns, .place = name, .round = now.round, .visit = d.visit});
}

static bool has_processors(void)
{
    return loader_has_go && holds_are_made() && schedule_has_processors(schedule->seed) && !is_go_tool();
}

bool holds_answer(const struct call *call, long *result)
{
    const uint64_t mask = (1u << SCHEDULE_PROCESSORS) - 1;
    if (call->nr != SYS_sched_getaffinity || call->arg[0] || (size_t)call->arg[1] < sizeof mask || !has_processors())
        return false;
    *result = shim_copy((void *)call->arg[2], &mask, sizeof mask) ? -EFAULT : (long)sizeof mask;
    return true;
}

/* ---- breakpoints ---- */

static struct parked *parked_find(uintptr_t goroutine, uintptr_t at)
{
    for (struct parked *g = parked; g < parked + parked_count; g++)
        if (g->at == at && (!goroutine || g->goroutine == goroutine))
            return g;
    return NULL;
}

/* The goroutine has come back to its instruction. False: its hold is over. */
static bool parked_continue(struct parked *g, struct hold *h)
{
    const uint64_t time = hold_now();
    if (time >= g->until) {
        if (fence.owner == g->goroutine)
            fence.owner = 0;
        *g = parked[--parked_count];
        return false;
    }
    h->kind = HOLD_CONTINUED;
    h->ns = g->until - time < g->slice ? g->until - time : g->slice;
    return true;
}

static void fence_begin(uintptr_t owner, const struct decision *d)
{
    fence.owner = owner;
    fence.until = hold_now() + d->ns + FENCE_DELAY;
    fence.most = d->fence - 1 < FENCE_LINES ? d->fence - 1 : FENCE_LINES;
    fence.lines = 0;
    for (uint32_t bucket = 0; bucket < SCHEDULE_BUCKETS; bucket++)
        selected[bucket] = true;
    points_set_buckets(selected);
}

static bool fence_stops(uint32_t key)
{
    if (!fence.owner)
        return false;
    for (uint32_t i = 0; i < fence.lines; i++)
        if (fence.key[i] == key)
            return false;
    if (fence.lines == fence.most)
        return true;
    fence.key[fence.lines++] = key;
    return false;
}

/* Decides about a thread that has reached a point, and holds it. True: the frame enters a signal handler. */
static bool point_visit(const struct point *p, struct hold *h, bool *is_last)
{
    const bool can_preempt = p->is_line && now.program->go_preempt && !has_processors();
    const uintptr_t goroutine = can_preempt ? hold_goroutine(h->frame) : 0;
    struct parked *g = goroutine ? parked_find(goroutine, p->at) : NULL;
    h->go_preempt = goroutine ? now.program->go_preempt : 0;
    if (g)
        return parked_continue(g, h) && hold_make(h);

    struct decision d;
    if (fence_stops(p->key)) {
        h->kind = HOLD_FENCED;
        d = (struct decision){.ns = fence.until > hold_now() ? fence.until - hold_now() : FENCE_DELAY};
    } else {
        d = decide(p->key);
    }
    *is_last = p->is_line ? d.is_last : has_trapped_enough();
    if (!d.ns)
        return false;

    h->visit = d.visit;
    h->ns = d.ns;
    if (d.fence)
        fence_begin(goroutine ? goroutine : (uintptr_t)&self, &d);
    if (goroutine && parked_count < PARKED_MOST) {
        parked[parked_count++] = (struct parked){goroutine, p->at, hold_now() + d.ns, d.ns / SLICES + 1};
        return hold_make(h);
    }
    h->go_preempt = 0;
    const bool enters_handler = hold_make(h);
    if (d.fence)
        fence.owner = 0;
    return enters_handler;
}

static struct counter *arrival_count(uintptr_t at)
{
    return counter_raise(arrivals, at, (uint64_t)stream.process << 48 | stream.events);
}

/* Each test begins a round, which needs a record. Returns true then: the thread comes back to the point. */
static bool test_begins(struct hold *h)
{
    bool is_new = false;
    const uintptr_t function = points_test_begins(h->frame, &is_new);
    if (!function)
        return false;
    if (!is_new || !now.program || !schedule->has_all_lines) {
        sleeps_test_begins(h->frame, function);
        return false;
    }

    now.awaits_test = false;
    h->kind = HOLD_BEGIN;
    hold_make(h);
    round_begin(now.round + 1, hold_now() + SCHEDULE_ROUND);
    return true;
}

/* Returns true if the frame enters a signal handler. */
static bool point_hold(const struct point *p, struct hold *h)
{
    const uint64_t events = stream.events;
    const uint64_t stamp = now.stamp;
    bool is_last = false;
    now.traps++;
    if (point_visit(p, h, &is_last))
        return true;

    /* After a hold, a replay counts the thread's going on as an arrival. */
    if (stream.events != events && !arrival_count(p->at))
        point_release(p, POINT_FOR_ALL);
    if (stream.events != events)
        holds_follow_seed();
    if (is_last && stamp == now.stamp && !parked_find(0, p->at))
        point_release(p, POINT_FOR_HOLDS);
    return false;
}

/* Returns whether the thread goes on with its program, and nothing has happened. */
static bool point_meet(const struct point *p, ucontext_t *frame)
{
    const uint64_t events = stream.events;
    hold_arrive(frame, p->at);

    const bool is_wanted = may_hold() && now.process == stream.process && !self.depth;
    const struct counter *arrival = is_wanted ? arrival_count(p->at) : NULL;
    if (!arrival) {
        point_release(p, POINT_FOR_ALL);
        return false;
    }

    struct hold h = {.kind = HOLD_CHOSEN, .place = p->place, .round = now.round, .frame = frame};
    h.arrivals = arrival->count;
    if (*p->users & POINT_FOR_LOOPS && spin_collects(&h))
        return false;
    if (*p->users & POINT_FOR_TESTS && test_begins(&h))
        return false;
    if (*p->users & POINT_FOR_INSIDE && (lower_trapped(p, &h) || inside_trapped(p, &h)))
        return false;
    if (*p->users & POINT_FOR_LOG)
        visit_log_call(p, frame);
    const bool may_sleep = *p->users & POINT_FOR_SLEEPS && !(parked_count && parked_find(hold_goroutine(frame), p->at));
    if (may_sleep && sleeps_visit(p, &h))
        return false;
    if (*p->users & POINT_FOR_HOLDS && point_hold(p, &h))
        return false;
    point_pass(p, frame);
    return stream.events == events && !self.pending && !self.preemption.has_detour;
}

bool holds_trapped(ucontext_t *frame)
{
    struct point p;
    if (!point_find(frame, frame_pc(frame) - BREAKPOINT_BEHIND, &p))
        return false;
    for (int met = 1; point_meet(&p, frame) && met < POINTS_PER_TRAP && point_approach(frame, &p);)
        met++;
    return true;
}
