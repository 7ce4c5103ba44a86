/* Finds the point of an exact preemption in a replay. The detour is set right after the previous record. The stub waits
 * for the anchor, if there is one, and then counts. Under a tracer the shim builds the stub, and the tracer decides
 * when the jump is in place (tracer/tracer_detour.c). */
#include "shim/preempt.h"

#include "shim/holds.h"

#define ARGUMENT_PREEMPTION 6 /* replay_file.argument: the order of threads */

static struct {
    const uint8_t *record; /* NULL: nothing is sought */
    struct preemption_point point;
    struct whole_anchor whole;
    uintptr_t site;
    uint64_t arrivals, goal;
    uint64_t patience;
    unsigned flags;
    bool has_passed_anchor;
    volatile bool has_given_up;
    bool is_found;
    bool has_other_registers;
} sought;

static const uint8_t *timed_instead; /* an exact record for which there was no room for a stub */

/* The latest interruption that may explain a divergence. */
static struct {
    enum doubt { DOUBT_NONE, DOUBT_ROUGH, DOUBT_UNVERIFIED } kind;
    uint64_t event;
} doubt;

static bool is_exact_record(void)
{
    return trace_elements() > INTERRUPTED_FIELDS;
}

/* False: the point is damaged. */
static bool point_read(const uint8_t *point, size_t size)
{
    const struct anchor *a = &sought.point.anchor;
    if (!point)
        return false;
    memcpy(&sought.point, point, size < sizeof sought.point ? size : sizeof sought.point);
    const uint8_t length = sought.point.code.length;
    if (length < DETOUR_JUMP || length > sizeof sought.point.code.byte || a->words > ANCHOR_WORDS)
        return false;
    if (!a->first_visit)
        return true;

    const size_t pages_at = sizeof sought.point + anchor_approach_bytes(a);
    sought.whole.anchor = *a;
    sought.whole.approach = (const struct approach *)(point + sizeof sought.point);
    sought.whole.page = (const struct changed_page *)(point + pages_at);
    return size == pages_at + a->pages * sizeof(struct changed_page);
}

static void record_read(uint8_t *fields)
{
    uint64_t field[INTERRUPTED_POINT];
    for (int i = 0; i < INTERRUPTED_POINT; i++)
        field[i] = (uint64_t)trace_int(&fields);
    size_t size;
    const uint8_t *point = trace_blob(&fields, &size);

    memset(&sought, 0, sizeof sought);
    if (!point_read(point, size))
        trace_failed("the recording is damaged: expected a point of preemption", stream.events, size);

    sought.record = stream.at;
    sought.site = field[INTERRUPTED_PC];
    sought.arrivals = field[INTERRUPTED_ARRIVALS];
    sought.flags = (unsigned)field[INTERRUPTED_FLAGS];
    sought.patience = preemption_patience(field[INTERRUPTED_TIME]);
}

static void count_begin(void)
{
    sought.has_passed_anchor = true;
    sought.goal = detour_visits() + sought.arrivals;
    detour_filter(FILTER_NONE, 0, 0);
    detour_count_to(sought.goal);
}

/* `is_late`: some visits since the last record may have passed. */
static bool search_begin(bool is_for_tracer, bool is_late)
{
    struct anchor *a = &sought.whole.anchor;
    if (!detour_set(sought.site, &sought.point.code, is_for_tracer))
        return false;

    anchor_check_words(a);
    if (a->first_visit)
        anchor_seek_begin(&sought.whole, is_late ? 1 : a->first_visit);
    else
        count_begin();
    return true;
}

/* The return from a signal handler has no record, and must not restart the search. */
bool preempt_replay_expect(uint8_t *fields)
{
    if (!CAN_DETOUR || !is_exact_record() || stream.file->other_build)
        return false;
    if (sought.record == stream.at)
        return true;

    record_read(fields);
    const bool is_for_tracer = stream.file->wait_for_debugger && debugger_is_there();
    const bool has_code = is_for_tracer || detour_fits(sought.site, &sought.point.code);
    if (has_code && !search_begin(is_for_tracer, false)) {
        sought.record = NULL;
        timed_instead = stream.at;
        return false;
    }
    self.computes_since = processor_time();
    interrupt_after(has_code ? sought.patience : LOOK_AGAIN);
    return true;
}

bool preempt_replay_visit(const struct visit *v)
{
    if (sought.has_given_up)
        return true;
    if (!sought.has_passed_anchor) {
        if (!anchor_seek(&sought.whole, v))
            return false;
        count_begin();
    }
    if (detour_visits() != sought.goal)
        return false;

    sought.has_other_registers = !sought.whole.anchor.is_wait && visit_digest(v) != sought.point.registers;
    return true;
}

static void give_way(ucontext_t *frame)
{
    const bool yields = sought.flags & PREEMPTION_YIELDS;
    const bool holds = sought.flags & PREEMPTION_HOLDS;
    uint8_t *fields;
    /* Processors differ in the flags that an instruction leaves undefined, and Go's handler saves them on the stack. */
    if (!(sought.flags & PREEMPTION_PASSES))
        frame_set_flags(frame, sought.point.processor_flags);
    self.depth++;
    self.place = PLACE_BEFORE_CALL;
    trace_pass();

    const int next = trace_look(&fields);
    if (holds && next == TRACE_HOLD)
        hold_replay(frame);
    if (yields && next == TRACE_SWITCH)
        trace_switch();
    if (yields && (!next || shim_world != WORLD_TRACE)) /* The stream ends while the thread waits for its turn. */
        trace_peek();
    if (trace_signal_follows(0))
        signals_deliver(frame, 0);
    if (shim_world == WORLD_TRACE)
        interrupt_expect();
    self.depth--;
}

void preempt_replay_stop(ucontext_t *frame)
{
    sought.is_found = !sought.has_given_up;
    if (stream.events == stream.file->until) {
        detour_clear();
        trace_stop();
    }
    give_way(frame);
}

/* The tracer rings at the recorded point, and lets the clock say that the time is over. */
bool preempt_replay_look(ucontext_t *frame)
{
    if (sought.record != stream.at)
        return false;

    const uint64_t used = processor_time() - self.computes_since;
    if (!interrupt_is_possible(frame)) {
        if (used >= sought.patience && detour && !detour->is_found) { /* A tight loop is nearly always in the stub. */
            sought.has_given_up = true;
            detour_wake();
        }
        interrupt_after(LOOK_AGAIN);
    } else if (used >= sought.patience) {
        sought.is_found = detour && detour->is_found;
        give_way(frame);
    } else {
        /* The thread may generate that code itself, on its way to the point. */
        const bool is_set = detour || (detour_fits(sought.site, &sought.point.code) && search_begin(false, true));
        interrupt_after(is_set ? sought.patience - used : LOOK_AGAIN);
    }
    return true;
}

/* ---- checks and doubts ---- */

static bool was_sought_exactly(void)
{
    return CAN_DETOUR && is_exact_record() && !stream.file->other_build && timed_instead != stream.at;
}

/* From a wrong place, other threads would see other memory, and no later record need show that. A thread that only
 * passed its point has let nobody look. */
static void point_check(uint8_t *fields)
{
    if (sought.record != stream.at)
        record_read(fields);
    if (sought.flags & PREEMPTION_PASSES || (sought.is_found && !sought.has_other_registers))
        return;

    const char *got = "no round with the recorded state";
    if (sought.is_found)
        got = "a round with other registers";
    char expected[64];
    char *end = expected + sizeof expected;
    text_append_hex(text_append(expected, end, "a preemption at 0x"), end, sought.site, 12);
    trace_diverged(TRACE_INTERRUPTED, ARGUMENT_PREEMPTION,
                   "the thread did not reach the state in which it was preempted", expected, got);
}

/* A tracer changes the memory, and asks for no verification. */
static bool has_other_memory(void)
{
    const bool is_traced = stream.file->wait_for_debugger;
    return sought.flags & PREEMPTION_COMPARES && !is_traced && memory_digest() != sought.point.memory;
}

static enum doubt doubt_of(uint8_t *fields)
{
    if (was_sought_exactly())
        return sought.flags & PREEMPTION_UNVERIFIED || has_other_memory() ? DOUBT_UNVERIFIED : DOUBT_NONE;

    int64_t field[INTERRUPTED_ARRIVALS];
    for (int i = 0; i < INTERRUPTED_ARRIVALS; i++)
        field[i] = trace_int(&fields);
    const bool is_before_hold = trace_elements() == 1 + INTERRUPTED_FLAGS;
    if (is_before_hold) /* A loop that the simulator could neither count nor patch. */
        return field[INTERRUPTED_WAITS] ? DOUBT_ROUGH : DOUBT_NONE;
    return field[INTERRUPTED_STEPS] ? DOUBT_NONE : DOUBT_ROUGH;
}

void preempt_replay_passed(uint8_t *fields)
{
    if (was_sought_exactly())
        point_check(fields);

    const enum doubt kind = doubt_of(fields); /* The recorder took its digest with the detour in place. */
    detour_clear();
    if (kind) {
        doubt.kind = kind;
        doubt.event = stream.events;
        stream.file->inexact_preemptions++;
    }
    sought.record = NULL;
}

char *preempt_replay_doubt(char *at, char *end)
{
    static const char *const reason[] = {
        [DOUBT_ROUGH] = "which a replay finds only roughly",
        [DOUBT_UNVERIFIED] = "which the recorder could not verify as unique",
    };
    if (!doubt.kind)
        return at;
    at = text_append(at, end, "; likely cause: at event ");
    at = text_append_int(at, end, (int64_t)doubt.event);
    at = text_append(at, end, " a thread was preempted at a point ");
    return text_append(at, end, reason[doubt.kind]);
}
