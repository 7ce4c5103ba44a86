/* Preempts a thread that makes no call, at a point that a replay finds exactly.
 *
 * A signal cannot stop the thread where it comes, since nobody counted the instructions before. It only looks, and
 * sets a detour on an instruction ahead. The thread stops at a later visit to that site. The record has the number of
 * visits since an anchor (anchor_search.c).
 *
 * A preempted thread will probably compute on. So it keeps its site for a while, and gets the detour back after each
 * record. The visits are then counted from that record, and need no anchor.
 *
 * The simulator preempts only a thread that spin.c has chosen, and spin_stop.c chooses its sites. */
#include "shim/preempt.h"

#include "shim/holds.h"

#include "shim/door.h"
#include "shim/spin_probe.h"

#define WAIT_LOOPS 16
#define MISSES_MOST 16 /* useless sites while the preemption is overdue */
#define CREDIT 256     /* A record spends 1 of it, or SET_COST if the detour has to be set again. */
#define SET_COST 8
#define TURNS_AT_SITE 128
#define TURNS_AT_SITE_STARVING 2

/* ns of the processor */
#define TURN_LEAST 2000000u    /* The baton goes by the clock, which on a busy machine leaves a thread less. */
#define QUIET_LEAST 400000u    /* without a record, before a thread gets a detour */
#define OVERDUE_MOST 50000000u /* Others have waited so long that an unverified anchor will do. */
#define OVERDUE_LEAST 20000000u
#define OVERDUE_QUIET 15000000u /* After a PREEMPTION_PASSES, a verification is short again. */
#define COLD_MOST 12000000u
#define COLD_UNVISITED 900000u
#define COLD_COUNTED 3000000u
#define PASSING_GAIN 2000000u /* by which a PREEMPTION_PASSES must shorten the unobserved time */
#define LOOK_EVERY 1000000u
#define PAUSE_LEAST 1250000u
#define SIMULATED_SNAPSHOT_AFTER 80000000u /* The simulator stops no loop that works for the first half second. */

struct site {
    uintptr_t at;
    struct detour_code code;
};

/* Of the detour. It belongs to the thread that has the baton. */
static struct {
    uint64_t events;        /* stream.events; the count is void after any other record */
    uint64_t visits;        /* at the last look */
    uint64_t visited_after; /* processor time before the last visit */
    uint64_t visited_by;    /* and after it */
    uint64_t registers;     /* visit_digest, where the thread stops */
    bool needs_anchor;
    bool is_searching; /* A timer brings the next look after LOOK_EVERY. */
    volatile bool is_looked_at;
    volatile enum urgency urgency;
} watch;

static struct site wait_loop[WAIT_LOOPS];
static unsigned wait_loops;
static uint64_t debt; /* ns */

bool preempt_is_asked(void)
{
    return simulated && self.preemption.asked_at && self.preemption.asked_at == stream.events;
}

static bool can_write_points(void)
{
    const bool is_recorded = shim_world == WORLD_LIVE && !stream.unkept && !stream.is_linking;
    return CAN_DETOUR && is_recorded && !process_vfork_child && !self.companion;
}

bool preempt_is_possible(void)
{
    return can_write_points() && (!simulated || preempt_is_asked());
}

static const struct site *wait_loop_near(uintptr_t pc)
{
    for (const struct site *s = wait_loop; s < wait_loop + WAIT_LOOPS; s++)
        if (s->at && is_same_loop(pc, s->at) && detour_fits(s->at, &s->code))
            return s;
    return NULL;
}

/* ---- the detour ---- */

static bool has_detour(void)
{
    return self.preemption.has_detour;
}

static void detour_remove(void)
{
    if (!has_detour())
        return;
    self.preemption.has_detour = false;
    __atomic_signal_fence(__ATOMIC_SEQ_CST);
    detour_clear();
}

static bool watch_begin(uintptr_t site, const struct detour_code *code, bool needs_anchor)
{
    if (!has_detour() && !detour_set(site, code, false))
        return false;

    detour->left = 0;
    memset(&watch, 0, sizeof watch);
    watch.events = stream.events;
    watch.needs_anchor = needs_anchor;
    self.long_way |= LONG_WAY_DETOUR;
    __atomic_signal_fence(__ATOMIC_SEQ_CST);
    self.preemption.has_detour = true;
    return true;
}

void preempt_release(void)
{
    if (!(self.long_way & LONG_WAY_DETOUR))
        return;
    anchor_search_end();
    detour_remove();
}

void preempt_cancel(void)
{
    preempt_release();
    self.preemption.credit = 0;
    self.preemption.asked_at = 0;
    self.long_way &= ~LONG_WAY_DETOUR;
}

void preempt_drop_site(void)
{
    detour_remove();
    self.preemption.credit = 0;
    self.preemption.misses += watch.urgency == OVERDUE;
}

void preempt_avoid(uintptr_t at)
{
    if (has_detour() && at - detour->site < detour->code.length)
        preempt_drop_site();
}

void preempt_enter(bool keeps_detour)
{
    self.preemption.entered_at = stream.events;
    if (!keeps_detour)
        preempt_release();
}

void preempt_leave(void)
{
    struct thread_preemption *p = &self.preemption;
    if (p->entered_at == stream.events) /* A replay does not notice a call without a record. */
        return;

    p->entered_at = stream.events;
    anchor_search_end();
    if (watch.needs_anchor)
        detour_remove();
    const uint32_t cost = has_detour() ? 1 : SET_COST;
    const bool may_count = p->credit >= cost && preempt_is_possible() && !interrupt_steps_due();
    if (may_count && (has_detour() || detour_fits(p->site, &p->code)) && watch_begin(p->site, &p->code, false))
        p->credit -= cost;
    else
        preempt_cancel();
}

/* ---- the record ---- */

static uint8_t *put_part(uint8_t *p, const void *part, size_t bytes)
{
    if (bytes)
        memcpy(p, part, bytes);
    return p + bytes;
}

/* The other fields are for a replay that cannot use a detour: see interrupt_timed.c. */
static void point_write(const ucontext_t *frame, uint64_t now, unsigned flags)
{
    struct preemption_point point = {.code = detour->code};
    size_t point_bytes = offsetof(struct preemption_point, anchor);
    uint64_t arrivals = detour_visits();
    if (watch.needs_anchor) {
        point.anchor = anchor_found.whole.anchor;
        point_bytes = sizeof point;
        arrivals -= anchor_found.visit;
    }

    const uint64_t time = now - self.preemption.quiet_since;
    if (watch.needs_anchor && !anchor_search_is_verified()) {
        const bool compares = memory_digest_is_affordable(time);
        point.memory = compares ? memory_digest() : 0;
        flags |= compares ? PREEMPTION_COMPARES : PREEMPTION_UNVERIFIED;
    }

    const bool waits = watch.needs_anchor && anchor_found.waits;
    uint64_t registers = 0;
    if (frame) {
        registers = waits ? frame_registers(frame) : frame_kept(frame);
        point.processor_flags = frame_flags(frame);
        point.registers = watch.registers;
    }

    const size_t pages_bytes = point.anchor.pages * sizeof(struct changed_page);
    const size_t size = point_bytes + anchor_approach_bytes(&point.anchor) + pages_bytes;
    const uint64_t field[] = {time, waits, detour->site, registers, 0, arrivals, flags};
    uint8_t *p = stream_event(TRACE_INTERRUPTED, INTERRUPTED_FIELDS, size);
    if (!p)
        return;
    for (size_t i = 0; i < sizeof field / sizeof *field; i++)
        p = pack_int(p, (int64_t)field[i]);
    p = put_part(pack_bin_header(p, (uint32_t)size), &point, point_bytes);
    p = put_part(p, anchor_found.whole.approach, anchor_approach_bytes(&point.anchor));
    stream_publish(put_part(p, anchor_found.whole.page, pages_bytes));
}

/* ---- looks ---- */

/* The thread's last record is at most this old. */
static uint64_t record_age(void)
{
    if (simulated)
        return simulated->spin_computes + SPIN_FIRST_LOOK;
    return monotonic_now() - (stream.time > stream.clock ? stream.time : stream.clock);
}

/* The thread's last record is younger than the last look, and than the last known time. */
static void quiet_note(uint64_t now)
{
    struct thread_preemption *p = &self.preemption;
    if (p->quiet_events != stream.events) {
        const uint64_t since_known = record_age();
        p->quiet_since = since_known < now - p->looked_at ? now - since_known : p->looked_at;
        p->quiet_events = stream.events;
        p->first_looked_at = now;
        p->wanted_at = 0;
        p->misses = 0;
    }

    const bool has_had_turn = self.spins || now - p->quiet_since >= TURN_LEAST;
    const bool should_yield = simulated ? preempt_is_asked() : has_had_turn && baton_is_asked() && baton_may_yield();
    if (!p->wanted_at && (should_yield || self.pending & PENDING_SIGNAL))
        p->wanted_at = now;
}

static uint64_t waited(uint64_t now)
{
    return self.preemption.wanted_at ? now - self.preemption.wanted_at : 0;
}

static bool is_overdue(uint64_t now)
{
    const uint64_t longest = debt < OVERDUE_MOST - OVERDUE_LEAST ? OVERDUE_MOST - debt : OVERDUE_LEAST;
    return waited(now) >= longest && now - self.preemption.quiet_since >= OVERDUE_QUIET;
}

/* A waiting thread may need several turns, each behind another thread that computes. So a long wait shortens the next
 * ones, until prompt turns have paid for it. */
static void debt_note(uint64_t now)
{
    const uint64_t paid = watch.needs_anchor ? 0 : LOOK_EVERY;
    debt = debt > paid ? debt - paid : 0;
    debt += watch.needs_anchor && waited(now) > OVERDUE_LEAST ? waited(now) - OVERDUE_LEAST : 0;
    if (debt > OVERDUE_MOST)
        debt = OVERDUE_MOST;
}

/* A virtual machine's pauses count as processor time. The search sees no visit during a pause, so that time must not
 * count as observed. A look that is much later than its timer shows such a pause. */
static void pause_note(uint64_t now)
{
    const uint64_t since_look = now - self.preemption.looked_at;
    if (watch.is_searching && since_look > PAUSE_LEAST)
        self.preemption.paused += since_look - LOOK_EVERY;
}

/* This may have interrupted preempt_visit, so it leaves the work to the next visit. */
static void watch_update(uint64_t now)
{
    pause_note(now);
    const uint64_t visits = detour_visits();
    if (visits != watch.visits && watch.visits && now - watch.visited_by > self.preemption.site_gap)
        self.preemption.site_gap = now - watch.visited_by;
    if (visits != watch.visits || !watch.visited_by) {
        watch.visited_after = self.preemption.looked_at;
        watch.visited_by = now;
    }
    watch.visits = visits;
    if (self.preemption.wanted_at)
        watch.urgency = is_overdue(now) ? OVERDUE : WANTED;
    watch.is_looked_at = true;
    detour_wake();
}

static bool is_cold(uintptr_t pc, uint64_t now)
{
    const uint64_t unvisited = now - watch.visited_by;
    if (unvisited && !is_same_loop(pc, detour->site) && wait_loop_near(pc))
        return true;
    if (unvisited < self.preemption.site_gap * 3 / 2 && unvisited < COLD_MOST && watch.visits)
        return false;
    if (watch.needs_anchor)
        return unvisited > anchor_search_patience();
    return unvisited > (watch.visits > 1 ? COLD_COUNTED : COLD_UNVISITED);
}

/* The thread has left this code. Its last visit is still a point that a replay can find, and the next anchor has to be
 * unique only from there on. Holds count their own arrivals since the last record, so they forbid a late record. */
static void site_leave(uint64_t now)
{
    struct thread_preemption *p = &self.preemption;
    const bool has_anchor = anchor_search_is_verified() && !anchor_found.waits;
    const bool is_known = watch.visits && (!watch.needs_anchor || has_anchor);
    if (is_known && !schedule && !simulated && watch.visited_after > p->quiet_since + PASSING_GAIN) {
        point_write(NULL, now, PREEMPTION_PASSES);
        anchor_search_end();
        p->quiet_events = stream.events;
        p->quiet_since = watch.visited_after;
    }
    self.spins = false;
    preempt_drop_site();
}

static void site_choose(const ucontext_t *frame, uint64_t now)
{
    struct thread_preemption *p = &self.preemption;
    const struct site *known = p->wait_loop_tried_at != stream.events ? wait_loop_near(frame_pc(frame)) : NULL;
    if (!known && now - p->first_looked_at < QUIET_LEAST)
        return;

    struct site site;
    if (known) {
        site = *known;
        p->wait_loop_tried_at = stream.events;
    } else {
        site.at = detour_find(frame, &site.code);
    }
    if (!site.at || !watch_begin(site.at, &site.code, true)) {
        p->misses += is_overdue(now);
        return;
    }
    p->site_gap = 0;
    anchor_search_begin(now - p->quiet_since, known);
    watch_update(now);
}

/* Returns the new time. The program does not run meanwhile, so its own times move on by as much. */
static uint64_t snapshot_consider(uint64_t now)
{
    const uint64_t cost = anchor_search_look(now - self.preemption.quiet_since, waited(now));
    self.preemption.quiet_since += cost;
    watch.visited_after += cost;
    watch.visited_by += cost;
    return now + cost;
}

/* A loop that cannot be patched and only waits goes straight to interrupt_timed.c. */
static bool has_given_up(const ucontext_t *frame)
{
    return self.preemption.misses >= MISSES_MOST || (self.spins && is_same_loop(frame_pc(frame), self.seen_pc));
}

/* A detour slows a short loop down, and most threads without siblings get no signal while they compute. */
static bool should_count(void)
{
    if (self.preemption.wanted_at)
        return true;
    return baton_threads > 1 && !anchor_search_should_wait();
}

bool preempt_look(ucontext_t *frame)
{
    if (!preempt_is_possible())
        return has_detour();

    uint64_t now = processor_time();
    const bool is_in_program = interrupt_is_possible(frame) && !frame_is_stepping(frame);
    if (is_in_program || has_detour())
        quiet_note(now);
    if (has_detour())
        watch_update(now);

    if (is_in_program) {
        if (interrupt_steps_due()) /* They were planned at a read of the counter, and never began. */
            interrupt_steps_end(frame);
        if (has_detour() && is_cold(frame_pc(frame), now))
            site_leave(now);
        if (!has_detour() && has_given_up(frame)) {
            preempt_cancel();
            if (simulated)
                stop_preempted(frame, false);
            return simulated;
        }
        if (!has_detour() || watch.needs_anchor)
            now = snapshot_consider(now);
        if (!has_detour() && should_count())
            site_choose(frame, now);
    }
    if (self.preemption.quiet_events == stream.events)
        self.preemption.looked_at = now;

    watch.is_searching = has_detour() && watch.needs_anchor && !anchor_search_is_over();
    if (watch.is_searching || simulated || self.pending & PENDING_SIGNAL)
        interrupt_after(has_detour() ? LOOK_EVERY : QUIET_LEAST);
    return true;
}

/* ---- in the simulator ---- */

void preempt_observe(void)
{
    if (!can_write_points())
        return;

    uint64_t now = processor_time();
    quiet_note(now);
    if (now - self.preemption.quiet_since >= SIMULATED_SNAPSHOT_AFTER)
        now = snapshot_consider(now);
    self.preemption.looked_at = now;
}

bool preempt_ask(uintptr_t site, const struct detour_code *code)
{
    if (!can_write_points())
        return false;

    const uint64_t now = processor_time();
    self.preemption.asked_at = stream.events;
    self.long_way |= LONG_WAY_DETOUR;
    quiet_note(now);
    self.preemption.looked_at = now;
    if (site && watch_begin(site, code, true)) {
        self.preemption.site_gap = 0;
        anchor_search_begin(now - self.preemption.quiet_since, true);
        anchor_search_try_touched();
    } else if (site) {
        preempt_cancel();
        return false;
    }
    if (has_detour())
        watch_update(now);
    interrupt_after(LOOK_EVERY);
    return true;
}

void preempt_count(uintptr_t site, const struct detour_code *code, uint64_t visits)
{
    if (can_write_points() && watch_begin(site, code, false))
        detour->left = -visits;
}

static void simulated_stop(ucontext_t *frame)
{
    self.depth++;
    interrupt_after(0);
    point_write(frame, processor_time(), PREEMPTION_HOLDS);
    preempt_cancel();
    self.depth--;
    stop_preempted(frame, true);
}

/* ---- stopping ---- */

bool preempt_visit(const struct visit *v)
{
    const bool is_after_look = watch.is_looked_at;
    if (is_after_look)
        watch.is_looked_at = false;
    if (is_after_look && watch.needs_anchor) /* In a tight loop, nearly all looks find the stub running. */
        snapshot_consider(processor_time());

    const enum urgency urgency = watch.urgency;
    const bool stops = watch.needs_anchor ? anchor_search_visit(v, is_after_look, urgency) : urgency != NOT_WANTED;
    if (stops)
        watch.registers = visit_digest(v);
    return stops;
}

/* Only a short loop is sure to do the same the next time. An interpreter's loop is not. */
static void wait_note(void)
{
    self.preemption.waits_at_site = anchor_found.waits;
    self.spins = anchor_found.waits && detour_is_in_short_loop();
    for (const struct site *s = wait_loop; s < wait_loop + WAIT_LOOPS; s++)
        if (s->at == detour->site)
            return;
    if (self.spins)
        wait_loop[wait_loops++ % WAIT_LOOPS] = (struct site){detour->site, detour->code};
}

/* The site may be where the thread holds a lock that another thread polls for. So it does not stay there forever. If
 * the thread never comes to the new site, the next look chooses another. */
static void site_vary(const ucontext_t *frame)
{
    struct thread_preemption *p = &self.preemption;
    const bool may_starve_others = !p->waits_at_site && baton_has_seen_starving();
    if (++p->turns_at_site < (may_starve_others ? TURNS_AT_SITE_STARVING : TURNS_AT_SITE) || self.spins)
        return;

    p->turns_at_site = 0;
    p->waits_at_site = false;
    p->site = detour_find_elsewhere(frame, &p->code);
    if (!p->site)
        p->credit = 0;
}

/* A signal that comes while other threads run is delivered at this same point. */
void preempt_stop(ucontext_t *frame)
{
    struct thread_preemption *p = &self.preemption;
    if (watch.events != stream.events || !preempt_is_possible()) {
        preempt_cancel();
        return;
    }
    if (simulated) {
        simulated_stop(frame);
        return;
    }

    self.depth++;
    const uint64_t now = processor_time();
    const bool yields = baton_is_asked() && baton_may_yield();
    if (watch.needs_anchor) {
        interrupt_after(0);
        wait_note();
    }
    p->site = detour->site;
    p->code = detour->code;
    p->credit = CREDIT;
    p->looked_at = now;
    debt_note(now);
    preempt_enter(true);
    point_write(frame, now, yields ? PREEMPTION_YIELDS : 0);

    if (yields) {
        if (p->waits_at_site)
            baton_note_starving();
        baton_yield();
        common_go_on();
        site_vary(frame);
    }
    if (self.pending & PENDING_SIGNAL)
        signals_deliver(frame, 0);
    interrupt_leave();
}
