/* Finds the point of an exact preemption in a replay. The detour is set right after the previous record. The stub waits
 * for the anchor, if there is one, and then counts. Under a tracer the shim builds the stub, and the tracer decides
 * when the jump is in place (tracer/tracer_detour.c). */
#include "shim/preempt.h"

static struct {
    const uint8_t *record; /* NULL: nothing is sought */
    struct preemption_point point;
    uintptr_t site;
    uint64_t arrivals, goal;
    uint64_t patience;
    unsigned flags;
    bool is_found;
} sought;

/* The interruption that most likely explains a divergence. */
static struct {
    enum doubt { DOUBT_NONE, DOUBT_TIMED, DOUBT_UNVERIFIED, DOUBT_MISSED } kind;
    uint64_t event;
    bool is_final; /* The replay has gone astray, so later records say nothing. */
} doubt;

static bool is_exact_record(void)
{
    return trace_elements() > INTERRUPTED_FIELDS;
}

static void record_read(uint8_t *fields)
{
    uint64_t field[INTERRUPTED_POINT];
    for (int i = 0; i < INTERRUPTED_POINT; i++)
        field[i] = (uint64_t)trace_int(&fields);
    size_t size;
    const uint8_t *point = trace_blob(&fields, &size);

    memset(&sought, 0, sizeof sought);
    if (point && size <= sizeof sought.point)
        memcpy(&sought.point, point, size);
    const uint8_t length = sought.point.code.length;
    if (length < DETOUR_JUMP || length > sizeof sought.point.code.byte || sought.point.anchor.words > ANCHOR_WORDS)
        trace_failed("the recording is damaged: expected a point of preemption", stream.events, size);

    sought.record = stream.at;
    sought.site = field[INTERRUPTED_PC];
    sought.arrivals = field[INTERRUPTED_ARRIVALS];
    sought.flags = (unsigned)field[INTERRUPTED_FLAGS];
    sought.patience = preemption_patience(field[INTERRUPTED_TIME]);
}

static void count_begin(void)
{
    sought.goal = detour_visits() + sought.arrivals;
    detour_filter(FILTER_NONE, 0, 0);
    detour_count_to(sought.goal);
}

static bool search_begin(bool is_for_tracer)
{
    struct anchor *a = &sought.point.anchor;
    if (!detour_set(sought.site, &sought.point.code, is_for_tracer))
        return false;

    anchor_check_words(a);
    if (a->repeats)
        detour_filter(FILTER_EQUAL, a->key, a->key_hash);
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
    if (has_code && !search_begin(is_for_tracer)) {
        sought.record = NULL;
        return false;
    }
    self.computes_since = processor_time();
    interrupt_after(has_code ? sought.patience : LOOK_AGAIN);
    return true;
}

bool preempt_replay_visit(const struct visit *v)
{
    struct anchor *a = &sought.point.anchor;
    if (a->repeats) {
        if (!anchor_matches(a, v) || --a->repeats)
            return false;
        count_begin();
    }
    return detour_visits() == sought.goal;
}

/* Processors differ in the flags that an instruction leaves undefined, and Go's handler saves them on the stack. */
static void signal_deliver(ucontext_t *frame, bool is_found, uint32_t processor_flags)
{
    if (is_found)
        frame_set_flags(frame, processor_flags);
    signals_deliver(frame, 0);
}

static void give_way(ucontext_t *frame)
{
    const bool yields = sought.flags & PREEMPTION_YIELDS;
    const bool is_found = sought.is_found;
    const uint32_t processor_flags = sought.point.processor_flags;
    uint8_t *fields;
    self.depth++;
    self.place = PLACE_BEFORE_CALL;
    trace_pass();

    const int next = trace_look(&fields);
    if (yields && next == TRACE_SWITCH)
        trace_switch();
    if (yields && (!next || shim_world != WORLD_TRACE)) /* The stream ends while the thread waits for its turn. */
        trace_peek();
    if (trace_signal_follows(0))
        signal_deliver(frame, is_found, processor_flags);
    if (shim_world == WORLD_TRACE)
        interrupt_expect();
    self.depth--;
}

void preempt_replay_stop(ucontext_t *frame)
{
    sought.is_found = true;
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
        interrupt_after(LOOK_AGAIN);
    } else if (used >= sought.patience) {
        sought.is_found = detour && detour->is_found;
        give_way(frame);
    } else {
        /* The thread may generate that code itself, on its way to the point. */
        const bool is_set = detour || (detour_fits(sought.site, &sought.point.code) && search_begin(false));
        interrupt_after(is_set ? sought.patience - used : LOOK_AGAIN);
    }
    return true;
}

/* ---- doubts ---- */

static enum doubt doubt_of(uint8_t *fields)
{
    if (is_exact_record() && sought.record == stream.at) {
        if (!sought.is_found)
            return DOUBT_MISSED;
        return sought.flags & PREEMPTION_UNVERIFIED ? DOUBT_UNVERIFIED : DOUBT_NONE;
    }

    for (int i = 0; i < INTERRUPTED_STEPS; i++)
        trace_int(&fields);
    const bool is_before_hold = trace_elements() == 1 + INTERRUPTED_FLAGS;
    return is_before_hold || trace_int(&fields) ? DOUBT_NONE : DOUBT_TIMED;
}

/* A point is usually missed because an earlier one was found too early. So an earlier doubt stays. */
void preempt_replay_passed(uint8_t *fields)
{
    const enum doubt kind = doubt_of(fields);
    if (kind && !doubt.is_final && (kind != DOUBT_MISSED || !doubt.kind)) {
        doubt.kind = kind;
        doubt.event = stream.events;
    }
    doubt.is_final |= kind == DOUBT_MISSED;
    sought.record = NULL;
    detour_clear();
}

char *preempt_replay_doubt(char *at, char *end)
{
    static const char *const reason[] = {
        [DOUBT_TIMED] = "which a replay finds only roughly",
        [DOUBT_UNVERIFIED] = "which the recorder could not verify as unique",
        [DOUBT_MISSED] = "which this replay did not reach",
    };
    if (!doubt.kind)
        return at;
    at = text_append(at, end, "; likely cause: at event ");
    at = text_append_int(at, end, (int64_t)doubt.event);
    at = text_append(at, end, " a thread was preempted at a point ");
    return text_append(at, end, reason[doubt.kind]);
}
