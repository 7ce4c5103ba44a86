/* The stack at which a node made a decision: a probe file says where to stop, and which fields to watch; without one,
 * watch.c guesses. The stack is kept in the run's table of frames, under a negative event number. */
#include "probe/source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "probe/apply.h"
#include "protocol/probed.h"
#include "store/own_probes.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"

_Static_assert((int)PROBE_APPLIED == (int)DECISION_APPLY, "both enums have the same order");

struct search {
    const struct probe_decision *wanted;
    const struct life *life; /* of the stack that was found */
    struct stack *stack;
    uint64_t previous;  /* the value of the previous decision */
    uint64_t shrunk_at; /* the event, plus 1, before which the log's length last fell */
    bool has_file;
    uint64_t facts;              /* seen so far in the walk */
    struct raft_message message; /* that the event shows; its type is RAFT_NONE if there is none */
    bool is_answered;            /* The node received that message. */
};

static void frame_add(struct stack *s, const struct go_scope *scope, const struct hit *h, uint64_t pc)
{
    const enum code_owner owner = program_owner(h->program->go, scope->file, scope->function);
    const bool is_lock = owner == CODE_RUNTIME && text_starts(scope->function, "sync");
    if (s->frames == FRAMES_MAX || function_carries_calls(owner, scope->function) || is_lock)
        return;
    struct replay_frame *f = &s->frame[s->frames++].frame;
    *f = (struct replay_frame){.line = scope->line, .offset = pc - h->program->go->bias};
    text_copy(scope->function, f->function, sizeof f->function);
    text_copy(scope->file ? scope->file : "", f->file, sizeof f->file);
    text_copy(text_base_name(h->process->exe), f->object, sizeof f->object);
}

/* A watchpoint and a return both stop after the instruction that matters. */
void source_stack_take(struct stack *s, const struct hit *h)
{
    const uint64_t *registers = h->machine.stop->registers.value;
    const struct go_program *go = h->program->go;
    struct go_place at = {registers[RIP], registers[RSP], registers[RBP], .here = h->site && !h->is_after};
    struct go_scope scope;
    s->frames = 0;
    s->hit_address = registers[RIP];
    s->hit_event = h->machine.stop->event;
    if (!go) {
        struct replay_file *file = xmemdup(tracer_file(h->machine.tracer), sizeof *file);
        struct replay_frame *frame = xcalloc(FRAMES_MAX, sizeof *frame);
        memcpy(file->registers, registers, sizeof file->registers);
        file->registers[RIP] -= !at.here;
        file->pid = (uint32_t)tracer_pid(h->machine.tracer);
        replay_frames_live(file, frame, FRAMES_MAX, &s->frames, s->note);
        for (size_t i = 0; i < s->frames; i++)
            s->frame[i].frame = frame[i];
        free(frame);
        free(file);
        return;
    }
    for (int depth = 0; depth < FRAMES_MAX; depth++) {
        uint64_t pc = at.pc - !at.here;
        for (int inlined = 0; pc && inlined < FRAMES_MAX && go_scope(go, pc, &scope); inlined++, pc = scope.caller)
            frame_add(s, &scope, h, pc);
        if (!go_caller(go, tracer_memory(h->machine.tracer), &at))
            break;
    }
}

static bool is_watched(void *context, const struct life *l)
{
    const struct probe_decision *d = ((const struct search *)context)->wanted;
    const char *name = life_cluster_name(l);
    /* A cluster has the name of the test that made its first node, and another node may come from a subtest. */
    const bool is_in_cluster =
        *l->group_name ? text_is(d->group_name, name) : !strncmp(d->group_name, name, strlen(d->group_name));
    return (!*d->id || text_is(d->id, l->id)) && (!*d->group_name || is_in_cluster);
}

static bool is_match(const struct probe_decision *d, const struct life *l, uint64_t value, uint64_t previous)
{
    if (d->is_lowered)
        return value == d->value && previous > value && previous <= INT64_MAX;
    switch (d->kind) {
    case PROBE_VOTED: return value == d->value && (!*d->candidate || !*l->vote || text_is(d->candidate, l->vote));
    case PROBE_LED: return value == d->value;
    case PROBE_COMMITTED: return value >= d->value && value <= INT64_MAX;
    case PROBE_APPLIED: return value + 1 == d->value;
    default: return true;
    }
}

/* A log changes after the message that asks for it, and before anything shows the change. For the other decisions the
 * first match in a life is the one: a later one only repeats it. */
static bool decided(void *context, struct life *l, enum decision kind, uint64_t value, struct hit *h)
{
    struct search *s = context;
    const struct probe_decision *d = s->wanted;
    const bool is_log = kind == DECISION_LOG;
    const bool is_past = h->event > d->event || (is_log && d->is_request && h->event == d->event);
    const uint64_t previous = s->previous;
    s->previous = value;
    if (is_past && s->life)
        return false;
    if (!is_match(d, l, value, previous) || (is_log && d->is_request && !is_past))
        return true;
    const bool is_length = is_log && !h->site;
    if (is_length && s->shrunk_at == h->event + 1) /* The append after a truncation is not the decision. */
        return !is_past;
    s->shrunk_at = is_length && value < previous ? h->event + 1 : 0;
    const bool takes_latest = is_log || kind == DECISION_READ || d->is_lowered;
    if (l != s->life || takes_latest || (kind == DECISION_VOTE && !*d->candidate && !h->site))
        source_stack_take(s->stack, h);
    s->life = l;
    return !is_past;
}

/* An event may show several facts. */
static void message_see(void *context, const struct raft_fact *f)
{
    struct search *s = context;
    const struct probe_decision *d = s->wanted;
    s->facts++;
    if (f->process != d->process || f->sequence != d->event || !f->message || (*d->id && s->facts != d->order))
        return;
    if (s->message.type && s->facts > d->order)
        return;
    s->message = *f->message;
    s->is_answered = f->kind == RAFT_FACT_RECEIVED;
}

/* A transport sends a message some time after the library has made it, and answers leave after their requests arrive.
 * Each request's type precedes that of its result. */
static bool sent(void *context, const struct raft_message *m, struct hit *h)
{
    struct search *s = context;
    const struct raft_message *w = &s->message;
    if (s->is_answered) {
        const bool is_answer = h->event >= s->wanted->event && m->type == w->type + 1 && w->type % 2;
        if (is_answer)
            source_stack_take(s->stack, h);
        return !is_answer;
    }
    if (h->event > s->wanted->event)
        return false;
    const bool is_same =
        m->type == w->type && m->term == w->term && m->success == w->success && m->entries == w->entries;
    if (is_same && (m->prev_index == w->prev_index || !m->prev_index) && (m->match == w->match || !m->success))
        source_stack_take(s->stack, h);
    return true;
}

/* A run keeps the SOURCE that it was given before, unless there are debug symbols now. */
static bool has_stack_at_event(struct store *store, const struct probe_decision *d)
{
    struct stack *s = xcalloc(1, sizeof *s);
    s->store = store;
    s->number = d->process;
    s->sequence = d->event;
    const bool has_one = kept_read(s) && !s->improvable;
    free(s);
    return has_one;
}

static void replay_for(const struct probe_request *r, struct search *s)
{
    struct probe_file *file[FILES_MOST];
    const struct store_process *p = store_process_find(r->process, r->processes, s->wanted->process);
    char *text = store_fact_text(r->store, OWN_PROBES_FACT);
    const struct probe_request own = {r->store, p, 1, "the probe file", .text = *text ? text : NULL};
    const struct probe_run run = {r->store, r->process, r->processes, true, r->progress};
    enum probe_mode *mode = xcalloc(r->processes + 1, sizeof *mode);
    bool *wanted = xcalloc(r->processes + 1, sizeof *wanted);
    struct nodes n = {&run, file, probe_files_load(&own, file, NULL), mode, decided, is_watched, .context = s};
    n.watched = (enum decision)s->wanted->kind;
    char applied[64] = "";
    store_fact(r->store, PROBED_FACT, applied, sizeof applied);
    for (size_t i = 1; i < n.files; i++) { /* The program may have a second library that it does not use. */
        if (text_is(file[i]->name, applied)) {
            struct probe_file *first = file[0];
            file[0] = file[i];
            file[i] = first;
        }
    }
    const bool has_file = p && n.files && probe_has_file(&own, PROBE_NEEDS_NODES, NULL);
    if (p && !has_file && s->wanted->is_in_memory && !s->wanted->has_only_message &&
        !has_stack_at_event(r->store, s->wanted))
        source_watch(r, s->wanted, s->stack);
    struct drd_error ignored = {0};
    struct nodes again = {&run, file, n.files, mode, .is_watched = is_watched, .sent = sent, .context = s};
    if (has_file) {
        wanted[p - r->process] = true;
        mode[p - r->process] = PROBE_DECISIONS;
    }
    if (has_file && !s->wanted->has_only_message)
        nodes_read(&n, wanted, &ignored);
    if (has_file && !s->stack->frames && protocol_walk(r->store, message_see, s, &ignored) && s->message.type &&
        s->message.type <= RAFT_OTHER)
        nodes_read(&again, wanted, &ignored);
    s->has_file = n.applied || again.applied;
    nodes_fini(&again);
    nodes_fini(&n);
    probe_files_free(file);
    free(wanted);
    free(mode);
    free(text);
}

size_t probe_decision_frames(const struct probe_request *r, const struct probe_decision *d, struct replay_frame *out,
                             struct probe_stop *stop)
{
    struct search s = {d, .stack = xcalloc(1, sizeof *s.stack)};
    s.stack->store = r->store;
    s.stack->number = d->process;
    s.stack->sequence = ~(d->event * DECISIONS + d->kind);
    if (!kept_read(s.stack) && store_has(r->store, STORE_STREAMS)) {
        replay_for(r, &s);
        if (s.stack->frames)
            kept_write(s.stack);
    }
    const size_t frames = s.stack->frames;
    for (size_t i = 0; i < frames; i++)
        out[i] = s.stack->frame[i].frame;
    *stop = (struct probe_stop){s.stack->hit_address, s.stack->hit_event, s.has_file && (s.message.type || *d->id)};
    free(s.stack);
    return frames;
}
