#include "views/step_moment.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "cause/decision.h"
#include "generic/generic.h"
#include "protocol/fact_words.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/units.h"
#include "why/anchors.h"

/* The pass ends this many facts after the moment. The step has ended by then, and most of its messages have arrived. */
#define FACTS_AFTER 20000

#define CHANGE_EVENTS 2000 /* how long before its sample a write is searched */

/* A timer's step has no fact before its sample. It is short, except that it may sync a file. */
#define TIMER_STEP_MOST (10 * MILLISECOND)
#define STEP_MOST SECOND

/* The latest event of a process. */
struct advance {
    uint64_t number; /* among the events of all processes */
    uint64_t next_event;
};

struct search {
    struct step_moment *moment;
    const struct step_view *view;
    struct steps *steps;
    const struct raft_model *model; /* of this pass; NULL before its first fact */
    uint64_t order;
    bool is_reached;
    uint64_t reached;         /* the order at that time */
    uint64_t step_order;      /* of the first fact of the wanted step; 0: none */
    uint64_t cause_order;     /* likewise, of the step that broke the rule */
    struct step_at *finished; /* by node: its latest finished step */
    uint64_t events;
    struct map advances; /* by process */
    uint64_t *advanced;  /* by node: `events` at its latest node_advance */
    uint32_t parts;      /* of the event */
    bool awaits_sample;  /* The process has probes, and none of their facts has come since the moment. */
    bool has_ended;
};

/* Each search has steps of its own, since it finishes them where it ends. */
struct searches {
    struct search *item;
    size_t count;
};

static void log_take(struct search *s, size_t node)
{
    struct step_moment *m = s->moment;
    for (size_t row = 0; row < LOGS_ROWS && node < s->view->names.model->nodes; row++) {
        const struct raft_cell cell = raft_node_cell(&s->model->node[node], m->log_first + row);
        m->state[node].log[row] = logs_cell_of(&cell);
    }
}

/* The logs are shown around the end of the acting node's log, or else of the longest log. */
static void logs_take(struct search *s)
{
    struct step_moment *m = s->moment;
    uint64_t end = 0;
    for (size_t i = 0; i < s->model->nodes; i++) {
        if (m->node < 0 ? s->model->node[i].cluster == m->cluster : (size_t)m->node == i)
            end = MAX(end, s->model->node[i].last);
    }
    m->log_first = end > RAFT_GRID_BEFORE ? end - RAFT_GRID_BEFORE : 1;
    for (size_t i = 0; i < s->model->nodes; i++)
        log_take(s, i);
}

/* Takes in the events that the process of the node's step has had since the previous call. */
static void node_advance(struct search *s, size_t node)
{
    struct moment_node *n = &s->moment->state[node];
    const struct advance *latest = map_get(&s->advances, n->step.process);
    if (latest && latest->number > s->advanced[node])
        n->next_event = latest->next_event;
    s->advanced[node] = s->events;
}

static void states_take(struct search *s, uint64_t time)
{
    if (s->model)
        logs_take(s);
    s->moment->time = time;
    const struct raft_model *model = s->view->names.model;
    s->is_reached = true;
    s->reached = s->order;
    for (size_t i = 0; i < model->nodes; i++) {
        struct moment_node *n = &s->moment->state[i];
        const struct store_process *p = run_view_process(s->view->run, n->step.process);
        const bool has_ended = p && p->number != s->moment->at.process && p->end && p->end < time;
        node_advance(s, i);
        n->state = steps_state(s->steps, (int)i);
        n->is_down = n->state.is_stopped || has_ended;
    }
}

static void fact_take(struct search *s, const struct raft_observation *seen)
{
    struct step_moment *m = s->moment;
    const struct raft_fact *f = seen->fact;
    const struct step_at *owner = steps_owner(s->steps);
    struct sentence says;
    m->at = (struct step_at){f->process, f->part, f->thread, f->sequence, f->time, s->order};
    m->node = seen->node;
    m->is_probed = fact_is_probed(f);
    s->step_order = owner ? owner->order : 0;

    sentence_begin(&says);
    fact_say(f, step_id_name(&s->view->names, seen->node, fact_peer(f)), FACT_FULL, &says);
    sentence_text(&says, m->fact, sizeof m->fact);
    free(m->entries);
    m->entries = step_entries_of(f->message);
    states_take(s, f->time);
}

/* An event without a part names the system call, and probed facts come before that. */
static bool is_named(const struct search *s, const struct raft_fact *f)
{
    const uint32_t part = s->moment->at.part;
    const bool is_introduction = !f->message && protocol_is_generic(f->protocol); /* at the node's first message */
    if (!part)
        return !f->part && !is_introduction && steps_owner(s->steps);
    return f->part == part || (part == 1 && !f->part && f->message);
}

static void sample_see(struct search *s, const struct raft_fact *f, const struct step_at *owner)
{
    struct step_moment *m = s->moment;
    const bool is_next = s->is_reached && s->awaits_sample;
    s->awaits_sample = !s->is_reached;
    if (!is_next || s->step_order || !owner || f->message)
        return;
    const bool has_begun = owner->order <= s->reached;
    if (has_begun || f->time <= m->time + TIMER_STEP_MOST)
        m->pending = (struct step_at){f->process, f->part, f->thread, f->sequence, f->time, s->order};
}

static void fact_see(struct search *s, const struct raft_observation *seen)
{
    struct step_moment *m = s->moment;
    const struct raft_fact *f = seen->fact;
    const struct step_at *owner = steps_owner(s->steps);
    const bool is_at_event = f->process == m->at.process && f->sequence == m->at.sequence;
    s->model = seen->model;
    s->order = seen->model->facts;
    if (owner && owner->order == s->step_order) /* The acting node is shown as it is after its step. */
        log_take(s, (size_t)seen->node);
    if (s->view->cause && s->view->cause->at.order == s->order && steps_around(s->steps, seen))
        s->cause_order = steps_around(s->steps, seen)->order;
    if (is_at_event) {
        m->messages += f->message && !fact_is_probed(f);
        s->parts = fact_is_probed(f) ? f->part : m->messages;
    }
    if (f->process == m->at.process && fact_is_probed(f))
        sample_see(s, f, owner);
    if (s->is_reached)
        return;

    if (owner && (size_t)seen->node < s->view->names.model->nodes && owner->order == s->order) {
        node_advance(s, (size_t)seen->node);
        m->state[seen->node].step = *owner;
    }
    if (seen->node >= 0 && (f->process == m->at.process || m->cluster == SIZE_MAX || owner))
        m->cluster = seen->cluster;
    if (is_at_event && is_named(s, f))
        fact_take(s, seen);
}

static void process_advance(struct search *s, const struct trace_event *event)
{
    struct advance *latest = map_get(&s->advances, event->process);
    if (!latest) {
        latest = xmalloc(sizeof *latest);
        map_put(&s->advances, event->process, latest);
    }
    *latest = (struct advance){++s->events, event->sequence + 1};
}

/* False: the search has ended. */
static bool event_see(struct search *s, const struct trace_event *event)
{
    if (!s->is_reached && event->process == s->moment->at.process && event->sequence == s->moment->at.sequence)
        states_take(s, event->time);
    if (!s->is_reached) {
        process_advance(s, event);
        return true;
    }
    if (s->step_order)
        return s->order < s->reached + FACTS_AFTER;
    return s->awaits_sample && event->time <= s->moment->time + STEP_MOST;
}

static void step_see(void *context, const struct raft_step *step)
{
    struct search *s = context;
    struct step_moment *m = s->moment;
    if ((size_t)step->node >= s->view->names.model->nodes)
        return;
    if (m->has_step && step->node == m->node && !m->next.process)
        m->next = step->at;
    for (size_t i = 0; m->has_step && i < m->step.sents; i++) {
        if (step->sender >= 0 && step->sent_at.order == m->step.sent[i].at.order)
            m->arrival[i] = (struct moment_arrival){step->node, step->at};
    }
    if (step->at.order == s->step_order) {
        m->has_step = true;
        m->step = *step;
        m->previous = s->finished[step->node];
        m->state[step->node].step = step->at;
        if (step->end.order > m->at.order)
            m->state[step->node].state = step->after;
        m->state[step->node].is_down |= step->after.is_stopped;
    }
    s->finished[step->node] = step->at;
}

/* ---- one pass for all searches ---- */

static void searches_reset(void *context, struct raft_model *model)
{
    const struct searches *all = context;
    for (struct search *s = all->item; s < all->item + all->count; s++)
        steps_observer(s->steps).reset(s->steps, model);
}

static void searches_see(void *context, const struct raft_observation *seen)
{
    const struct searches *all = context;
    for (struct search *s = all->item; s < all->item + all->count; s++) {
        if (s->has_ended)
            continue;
        steps_observer(s->steps).see(s->steps, seen);
        fact_see(s, seen);
    }
}

static void searches_arrival(void *context, const struct flow_at *at, uint32_t sender)
{
    const struct searches *all = context;
    for (struct search *s = all->item; s < all->item + all->count; s++) {
        const struct raft_tap tap = steps_tap(s->steps);
        if (!s->has_ended)
            tap.arrival(tap.context, at, sender);
    }
}

static bool searches_event(void *context, const struct trace_event *event)
{
    const struct searches *all = context;
    bool goes_on = false;
    for (struct search *s = all->item; s < all->item + all->count; s++) {
        if (s->has_ended)
            continue;
        const struct raft_tap tap = steps_tap(s->steps);
        tap.event(tap.context, event);
        s->has_ended = !event_see(s, event);
        goes_on |= !s->has_ended;
    }
    return goes_on;
}

static void search_init(struct search *s, struct step_moment *m, const struct step_view *v, const struct step_at *named)
{
    const size_t nodes = v->names.model->nodes;
    *m = (struct step_moment){*named, .node = -1, .cluster = SIZE_MAX, .state = xcalloc(nodes + 1, sizeof *m->state)};
    *s = (struct search){m, v, steps_create(step_see, s), .finished = xcalloc(nodes + 1, sizeof *s->finished),
                         .advanced = xcalloc(nodes + 1, sizeof *s->advanced)};
}

static bool searches_run(struct searches *all, const struct step_view *v, struct drd_error *e)
{
    const struct raft_observer observer = {all, searches_reset, searches_see};
    struct raft_reading reading = {v->run->run, &observer, 1, .skip_rules = true};
    reading.like = v->names.model;
    reading.event = searches_event;
    reading.event_context = all;
    reading.tap = (struct raft_tap){all, .arrival = searches_arrival};

    const bool needs_pass = all->count && v->names.model->nodes;
    struct raft_model *model = needs_pass ? raft_read(&reading, e) : NULL;
    const bool is_read = model || !needs_pass;
    for (struct search *s = all->item; s < all->item + all->count; s++) {
        steps_finish(s->steps);
        steps_destroy(s->steps);
        for (size_t i = 0; !s->is_reached && i < v->names.model->nodes; i++)
            node_advance(s, i);
        free(s->finished);
        free(s->advanced);
        map_free(&s->advances);
        s->moment->is_cause = s->step_order && s->step_order == s->cause_order;
    }
    raft_model_destroy(model);
    return is_read;
}

static bool lacks_part(const struct step_moment *m, const struct step_at *named)
{
    return named->part && !m->at.order;
}

bool step_moment_read(struct step_moment *m, const struct step_view *v, const struct step_at *named,
                      struct drd_error *e)
{
    struct search s;
    search_init(&s, m, v, named);
    const bool is_read = searches_run(&(struct searches){&s, 1}, v, e);
    if (!is_read || !lacks_part(m, named))
        return is_read;

    char name[STEP_NAME_SIZE];
    return error_set(e, DRD_EXIT_FATAL,
                     "no such step: %s; that event has %" PRIu32 " parts, and drd log lists the steps",
                     step_name(&v->names, -1, named, name), s.parts);
}

void step_moments_read(struct step_moment *m, bool *is_found, size_t count, const struct step_view *v,
                       const struct step_at *named)
{
    struct searches all = {xcalloc(count + 1, sizeof *all.item), count};
    for (size_t i = 0; i < count; i++)
        search_init(&all.item[i], &m[i], v, &named[i]);
    const bool is_read = searches_run(&all, v, NULL);
    for (size_t i = 0; i < count; i++)
        is_found[i] = is_read && !lacks_part(&m[i], &named[i]);
    free(all.item);
}

void step_moment_fini(struct step_moment *m)
{
    free(m->state);
    free(m->entries);
    m->state = NULL;
    m->entries = NULL;
}

size_t step_moment_frames(const struct step_moment *m, const struct step_view *v, struct replay_frame *out,
                          struct tracer_visit *visit)
{
    struct why w = {v->run->store, v->names, .events = CHANGE_EVENTS, .is_implicit = true};
    struct drd_error ignored = {0};
    struct why_start start = {0};
    bool is_made;
    const struct fact_anchor *f = anchors_find(&w, &m->at, &start.graph, &ignored);
    const uint32_t op = f ? anchors_start(&start, f, origin_field(f->kind), 0, &is_made) : 0;
    const size_t frames = op ? decision_frames(start.graph, op, out, visit) : 0;
    why_fini(&w);
    return frames;
}
