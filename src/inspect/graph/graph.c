/* Makes a graph. The machine executes each stretch first, then the replay does, and their results are compared. */
#include "graph/graph.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "graph/effects.h"
#include "graph/image.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/units.h"

#define WORTH_CACHING (SECOND / 8) /* Like the next, this is processor time. */
#define HALF_DUE (10 * SECOND)     /* If half of the events take longer, the graph begins again, and later. */
#define EVENTS_LEAST 500           /* that it then covers */
#define PAUSES_MOST 128            /* of one stretch: 500 million instructions, or about 15 s */
#define LOOK_EVERY (SECOND / 10)
#define REGISTER_R11 11

struct making {
    const struct graph_request *request;
    struct drd_error *error;
    struct allowance allowance;
    struct machine_link machine;
    struct effects effects;
    struct stretch stretch;
    struct wire_result result; /* a copy, which the machine cannot change */
    struct graph draft;
    struct graph_gap *gap;
    uint32_t *tap_order;
    uint64_t began, next_look;
    uint64_t later_from; /* not 0: it was too slow */
};

static uint32_t ring_size(const struct graph_request *r)
{
    return MIN(r->most_ops ?: WIRE_OPS, WIRE_OPS);
}

/* ---- taps ---- */

static struct wire_tap tap_export(const struct graph_tap *tap)
{
    return (struct wire_tap){
        .pc = tap->pc, .address = tap->address, .event = tap->event, .visit = tap->visit, .reg = tap->reg};
}

static int tap_order(const void *a, const void *b, void *context)
{
    const struct graph_tap *tap = context;
    const struct wire_tap x = tap_export(&tap[*(const uint32_t *)a]), y = tap_export(&tap[*(const uint32_t *)b]);
    return wire_tap_order(&x, &y);
}

/* If there are too many, the last ones count. */
static void taps_send(struct making *m)
{
    const struct graph_request *r = m->request;
    const size_t count = m->machine.wire->taps = MIN(r->taps, WIRE_TAPS);
    m->tap_order = xcalloc(count + 1, sizeof *m->tap_order);
    for (size_t i = 0; i < count; i++)
        m->tap_order[i] = r->taps - count + i;
    qsort_r(m->tap_order, count, sizeof *m->tap_order, tap_order, (void *)r->tap);
    for (size_t i = 0; i < count; i++)
        m->machine.wire->tap[i] = tap_export(&r->tap[m->tap_order[i]]);
}

static struct graph_tap *taps_receive(const struct making *m)
{
    const struct graph_request *r = m->request;
    struct graph_tap *tap = xcalloc(r->taps + 1, sizeof *tap);
    for (size_t i = 0; i < r->taps; i++)
        memcpy(&tap[i], &r->tap[i], offsetof(struct graph_tap, at));
    for (size_t i = 0, gap = 0; i < MIN(r->taps, WIRE_TAPS); i++) {
        const struct wire_tap *answer = &m->machine.wire->tap[i];
        struct graph_tap *to = &tap[m->tap_order[i]];
        while (gap < m->draft.gaps && m->gap[gap].event < to->event)
            gap++;
        if (gap < m->draft.gaps && m->gap[gap].event == to->event)
            continue;
        to->at = (struct graph_moment){answer->next, answer->control};
        to->label = answer->label;
    }
    return tap;
}

/* ---- limits ---- */

static uint64_t time_of_children(const struct making *m)
{
    return allowance_used_by(m->machine.pid) + allowance_used_by(tracer_pid(m->machine.tracer));
}

static uint64_t time_used(const struct making *m)
{
    return allowance_used_by(getpid()) + time_of_children(m);
}

static bool may_go_on(struct making *m)
{
    if (monotonic_ns() < m->next_look)
        return true;
    m->next_look = monotonic_ns() + LOOK_EVERY;
    const uint64_t done = m->stretch.event - MIN(m->draft.from, m->stretch.event),
                   left = m->draft.until - m->stretch.event;
    if (m->request->progress)
        m->request->progress(done, done + left);
    if (allowance_is_spent(&m->allowance, time_of_children(m)))
        return error_set(m->error, DRD_EXIT_CANNOT,
                         "the replay took too long; " ALLOWANCE_VARIABLE " sets the limit in seconds");
    if (left > MAX(done, EVENTS_LEAST) && time_used(m) > m->began + HALF_DUE)
        m->later_from = m->draft.until - MAX(done, EVENTS_LEAST);
    return tracer_check_signals(m->machine.tracer, m->error) && !m->later_from;
}

/* ---- stretches ---- */

static bool order_give(struct making *m, enum wire_word order)
{
    const bool ok = machine_order(&m->machine, order, m->error);
    m->result = m->machine.wire->result;
    return ok;
}

/* A process that was killed in a loop has a last stretch without an end. */
static unsigned pauses_most(const struct making *m)
{
    const struct store_process *p =
        store_process_find(m->request->run->process, m->request->run->processes, m->request->number);
    return m->stretch.event >= p->events && !trace_is_crash(p->status) ? 1 : PAUSES_MOST;
}

/* If the stretch is too long, the machine stays in its middle, and it becomes a gap. */
static bool machine_run(struct making *m)
{
    m->machine.wire->stretch = m->stretch;
    for (unsigned pauses = 0; may_go_on(m) && order_give(m, pauses ? WIRE_GO_ON : WIRE_RUN); pauses++) {
        if (m->result.end != END_PAUSE || pauses == pauses_most(m))
            return true;
    }
    return false;
}

/* A call may trap in the one and jump in the other, which changes r11 and the pc. */
static bool registers_agree(const struct wire_result *r, struct stretch_registers real)
{
    if (r->end == END_CALL) {
        real.value[REGISTER_R11] = r->registers.value[REGISTER_R11];
        real.pc = r->registers.pc;
    }
    return r->end != END_PAUSE && !memcmp(&real, &r->registers, sizeof real);
}

static bool memory_agrees(const struct making *m)
{
    const struct wire *w = m->machine.wire;
    uint8_t real[WIRE_PAGE];
    for (size_t i = 0; i < MIN(m->result.written, WIRE_PAGES); i++) {
        const uint8_t *copy = w->page[w->written[i].page % WIRE_PAGES];
        if (!tracer_load(m->machine.tracer, w->written[i].address, real, sizeof real) ||
            memcmp(real, copy, sizeof real) != 0) {
            return false;
        }
    }
    return true;
}

static bool gap_add(struct making *m)
{
    if (!order_give(m, WIRE_FORGET))
        return false;
    *ARRAY_ADD(m->gap, m->draft.gaps) = (struct graph_gap){m->stretch.event, m->result.registers.pc, m->result.next};
    return true;
}

static enum stretch_outcome stretch_follow(struct making *m)
{
    struct stretch_registers real;
    if (!effects_reach(&m->effects, &m->stretch, m->error) || !machine_run(m))
        return STRETCH_FAILED;
    const enum stretch_outcome outcome = tracer_stretch_end(m->machine.tracer, &real, m->error);
    if (outcome == STRETCH_FAILED)
        return outcome;
    if (outcome == STRETCH_OVER || !registers_agree(&m->result, real) || !memory_agrees(m))
        return gap_add(m) ? outcome : STRETCH_FAILED;

    m->draft.fault = m->result.fault ?: m->draft.fault;
    if (m->result.end == END_CALL && !effects_call(&m->effects, &m->stretch, &m->result, m->error))
        return STRETCH_FAILED;
    return outcome;
}

static bool stretches_follow(struct making *m)
{
    struct tracer *t = m->machine.tracer;
    enum stretch_outcome outcome = tracer_stretch_first(t, m->draft.from, m->draft.until, &m->stretch, m->error);
    if (outcome != STRETCH_REACHED || !effects_open(&m->effects, &m->machine, m->request, &m->stretch, m->error))
        return outcome == STRETCH_OVER;

    m->began = time_used(m);
    while (outcome == STRETCH_REACHED && m->stretch.event <= m->draft.until) {
        outcome = stretch_follow(m);
        if (outcome == STRETCH_REACHED)
            outcome = tracer_stretch_next(t, &m->stretch, m->error);
    }
    if (outcome == STRETCH_OVER) /* The last call gets its event. */
        m->stretch.event = TRACER_NO_EVENT;
    return outcome != STRETCH_FAILED && effects_reach(&m->effects, &m->stretch, m->error);
}

/* ---- the whole ---- */

static bool making_open(struct making *m)
{
    const struct graph_request *r = m->request;
    const struct tracer_options options = {
        .process = r->number, .is_implicit = r->is_implicit, .stops_often = true, .allowance = m->allowance};
    m->machine.code = r->code;
    m->machine.tracer = tracer_open(r->run, &options, m->error);
    if (!m->machine.tracer || !machine_open(&m->machine, m->error))
        return false;

    struct wire *w = m->machine.wire;
    w->is_go = code_program(r->code)->go;
    w->ring = ring_size(r);
    w->result = m->result = (struct wire_result){.oldest = 1, .next = 1};
    taps_send(m);
    return true;
}

static struct graph *making_finish(struct making *m)
{
    struct wire *w = m->machine.wire;
    machine_end(&m->machine);
    struct graph_tap *tap = taps_receive(m);
    struct graph *d = &m->draft;
    d->insn = w->insn;
    d->insns = MIN(m->result.insns, WIRE_INSNS - 1) + 1;
    d->tap = tap;
    d->call = m->effects.call;
    d->calls = m->effects.calls;
    d->written = m->effects.written;
    d->written_bytes = m->effects.written_bytes;
    d->gap = m->gap;
    d->executed = m->result.executed;
    struct graph *g =
        graph_image_build(d, &(struct op_ring){w->op, ring_size(m->request), m->result.oldest, m->result.next});
    free(tap);
    if (!g)
        error_set(m->error, DRD_EXIT_CANNOT, "drd_machine returned an invalid graph");
    return g;
}

static struct graph *making_try(struct making *m)
{
    const uint64_t began = allowance_used_by(getpid());
    struct graph *g = NULL;
    if (making_open(m) && stretches_follow(m)) {
        const bool was_slow = time_used(m) > began + WORTH_CACHING || m->draft.from > m->request->from;
        g = making_finish(m);
        if (g && was_slow)
            graph_cache_put(m->request, g);
    }
    effects_close(&m->effects);
    machine_close(&m->machine);
    tracer_close(m->machine.tracer);
    free(m->gap);
    free(m->tap_order);
    return g;
}

struct graph *graph_make(const struct graph_request *r, struct drd_error *e)
{
    const struct store_process *p = store_process_find(r->run->process, r->run->processes, r->number);
    const uint64_t until = MIN(r->until, p ? p->events : 0);
    const struct allowance allowance = allowance_begin("the deciding line", r->run->process, r->run->processes);
    struct graph *g = graph_cache_get(r);
    for (uint64_t from = MIN(r->from, until); !g;) {
        struct making m = {.request = r, .error = e, .allowance = allowance};
        m.draft = (struct graph){.code = r->code, .process = r->number, .from = from, .until = until, .taps = r->taps};
        g = making_try(&m);
        if (!m.later_from)
            break;
        from = m.later_from;
    }
    return g;
}
