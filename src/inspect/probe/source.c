/* The stack at which a node made a decision: a probe file says where to stop, and which fields to watch. If it does
 * not, source_change.c finds the write that a probed fact shows. Without a file, watch.c guesses. The stack is kept in
 * the run's table of frames, under a negative event number. */
#include "probe/source.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "probe/apply.h"
#include "protocol/probed.h"
#include "store/own_probes.h"
#include "store/redact.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/text.h"

_Static_assert((int)PROBE_APPLIED == (int)DECISION_APPLY, "both enums have the same order");

struct search {
    const struct probe_decision *wanted;
    const struct life *life; /* of the stack that was found */
    struct stack *stack;
    struct probe_stop stop;
    uint64_t previous;  /* the value of the previous decision */
    uint64_t shrunk_at; /* the event, plus 1, before which the log's length last fell */
    bool has_file;
    bool wants_only_fact;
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

static bool is_library(const struct replay_frame *f)
{
    const enum code_owner owner = program_owner(NULL, f->file, f->function);
    return owner == CODE_RUNTIME || owner == CODE_SYSTEM || text_starts(f->object, "libstdc++");
}

void source_library_frames_drop(struct stack *s)
{
    size_t first = 0;
    while (first < s->frames && is_library(&s->frame[first].frame))
        first++;
    s->frames -= first;
    memmove(s->frame, s->frame + first, s->frames * sizeof *s->frame);
}

bool source_is_node(const struct probe_decision *d, const struct life *l)
{
    const char *name = life_cluster_name(l);
    /* A cluster has the name of the test that made its first node, and another node may come from a subtest. */
    const bool is_in_cluster =
        *l->group_name ? text_is(d->group_name, name) : !strncmp(d->group_name, name, strlen(d->group_name));
    return (!*d->id || text_is(d->id, l->id)) && (!*d->group_name || is_in_cluster);
}

static bool is_watched(void *context, const struct life *l)
{
    return source_is_node(((const struct search *)context)->wanted, l);
}

static void hit_take(struct search *s, const struct hit *h)
{
    source_stack_take(s->stack, h);
    source_library_frames_drop(s->stack);
    s->stop = (struct probe_stop){.process = h->process->number, .visit = h->visit};
    if (h->is_after)
        s->stop.returns_to = h->machine.stop->registers.value[RIP];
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
        hit_take(s, h);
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
            hit_take(s, h);
        return !is_answer;
    }
    if (h->event > s->wanted->event)
        return false;
    const bool is_same =
        m->type == w->type && m->term == w->term && m->success == w->success && m->entries == w->entries;
    if (is_same && (m->prev_index == w->prev_index || !m->prev_index) && (m->match == w->match || !m->success))
        hit_take(s, h);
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

/* Whether the file says where to find decisions of this kind. Those of libraries may also leave that to a message. */
static bool names_decision(const struct probe_file *f, const struct probe_decision *d)
{
    for (const struct probe_block *b = f->place; b < f->place + f->places && !d->has_only_message; b++) {
        for (const struct statement *s = b->statement; s < b->statement + b->statements; s++) {
            if ((s->word == WORD_decides || s->word == WORD_watch) && (int)s->decision == (int)d->kind)
                return true;
        }
    }
    return f->is_shipped;
}

static void nodes_replay(struct nodes *n, const struct store_process *p, struct search *s)
{
    struct drd_error ignored = {0};
    struct session_client client = nodes_client(n);
    enum probe_mode *mode = xcalloc(n->run->processes, sizeof *mode);
    bool *wanted = xcalloc(n->run->processes, sizeof *wanted);
    wanted[p - n->run->process] = true;
    mode[p - n->run->process] = PROBE_DECISIONS;
    n->mode = mode;
    client.counts_visits = true;
    session_run(n->run, wanted, &client, &ignored);
    s->has_file |= n->applied != NULL;
    nodes_fini(n);
    free(wanted);
    free(mode);
}

/* `files` has only the run and the files. */
static void file_search(const struct nodes *files, const struct store_process *p, struct search *s)
{
    const struct probe_decision *d = s->wanted;
    struct store *store = files->run->store;
    const struct shown_fact fact = *d->id ? shown_fact_find(store, d) : (struct shown_fact){0};
    const bool is_state = fact.process && fact.kind != RAFT_FACT_SENT && fact.kind != RAFT_FACT_RECEIVED;
    const bool begins_with_fact = is_state && (fact.is_lost || !names_decision(files->file[0], d));
    /* Many messages leave between two events, so only the fact tells which of them was wrong. */
    const bool is_wrong_message =
        fact.sends_entries && (d->has_only_message || d->kind == PROBE_CHANGED_LOG) && files->file[0]->is_shipped;
    if (begins_with_fact || is_wrong_message || s->wants_only_fact)
        source_change(files, d, &fact, s->stack, &s->stop);
    if (is_wrong_message)
        s->stop.place = PROBE_AT_DECISION;
    if (s->wants_only_fact)
        return;

    struct nodes deciding = *files;
    deciding.decided = decided;
    deciding.skips_idle_places = !slow_is_chosen(getenv(SLOW_VARIABLE), "idle");
    deciding.watched = (enum decision)d->kind;
    if (!s->stack->frames && !d->has_only_message)
        nodes_replay(&deciding, p, s);

    struct drd_error ignored = {0};
    struct nodes sending = *files;
    sending.sent = sent;
    const bool may_be_sent = !s->stack->frames && (!fact.process || names_decision(files->file[0], d));
    if (may_be_sent && protocol_walk(store, message_see, s, &ignored) && s->message.type &&
        s->message.type <= RAFT_OTHER)
        nodes_replay(&sending, p, s);

    if (!s->stack->frames && fact.process && !begins_with_fact)
        source_change(files, d, &fact, s->stack, &s->stop);
    s->has_file |= fact.process != 0;
}

static void replay_for(const struct probe_request *r, struct search *s)
{
    const struct probe_decision *d = s->wanted;
    const struct store_process *p = store_process_find(r->process, r->processes, d->process);
    if (!p || !store_has(r->store, STORE_STREAMS))
        return;

    struct probe_file *file[FILES_MOST];
    char *text = store_fact_text(r->store, OWN_PROBES_FACT);
    const struct probe_request own = {r->store, p, 1, "the probe file", .text = *text ? text : NULL};
    const struct probe_run run = {r->store, r->process, r->processes, true, r->progress};
    const struct nodes n = {&run, file, probe_files_load(&own, file, NULL), .is_watched = is_watched, .context = s};
    char applied[64] = "";
    store_fact(r->store, PROBED_FACT, applied, sizeof applied);
    for (size_t i = 1; i < n.files; i++) { /* The program may have a second library that it does not use. */
        if (text_is(file[i]->name, applied)) {
            struct probe_file *first = file[0];
            file[0] = file[i];
            file[i] = first;
        }
    }
    if (n.files && probe_has_file(&own, PROBE_NEEDS_NODES, NULL)) {
        file_search(&n, p, s);
    } else if (d->is_in_memory && !d->has_only_message && !has_stack_at_event(r->store, d)) {
        source_watch(r, d, s->stack);
        s->stop.process = s->stack->frames ? d->process : 0;
        s->stop.visit = (struct tracer_visit){.point.address = s->stack->hit_address, .event = s->stack->hit_event};
    }
    probe_files_free(file);
    free(text);
}

static struct search search_begin(const struct probe_request *r, const struct probe_decision *d)
{
    struct search s = {d, .stack = xcalloc(1, sizeof *s.stack)};
    s.stack->store = r->store;
    s.stack->number = d->process;
    return s;
}

static size_t search_end(struct search *s, struct replay_frame *out, struct probe_stop *stop)
{
    const size_t frames = s->stack->frames;
    for (size_t i = 0; i < frames; i++)
        out[i] = s->stack->frame[i].frame;
    *stop = s->stop;
    stop->is_final = s->has_file && (s->message.type || *s->wanted->id);
    free(s->stack);
    return frames;
}

static uint64_t event_key(const struct probe_decision *d)
{
    return ~(d->event * DECISIONS + d->kind);
}

/* Probed nodes make many decisions between two events, so the event alone is no key for their stacks. */
static uint64_t kept_key(const struct probe_decision *d, enum probe_place place)
{
    const uint64_t part[] = {d->event, d->order, d->kind, d->loss, d->value, map_text_key(d->id), place};
    return *d->id ? map_key(part, sizeof part) | UINT64_C(1) << 63 : event_key(d);
}

#define STOP_FACT "decision_stop"

static bool stop_write(struct store *store, const void *search)
{
    const struct search *s = search;
    const struct tracer_visit *v = &s->stop.visit;
    char *text = xasprintf("%" PRIx64 " %x %x %x %x %" PRIx64 " %" PRIx64 " %" PRIx64 " %zx %" PRIx64,
                           s->stack->sequence, s->wanted->process, s->stop.process, v->point.kind, v->point.length,
                           v->point.address, v->pc, v->event, v->number, s->stop.returns_to);
    const bool is_written = store_fact_set(store, STOP_FACT, text, NULL);
    free(text);
    return is_written;
}

/* The run has the visit of the latest stack that was stored. */
static void stop_read(struct search *s)
{
    char text[256] = "";
    char *at = text;
    uint64_t n[10];
    store_fact(s->stack->store, STOP_FACT, text, sizeof text);
    for (size_t i = 0; i < sizeof n / sizeof *n; i++)
        n[i] = strtoull(at, &at, 16);
    if (n[0] != s->stack->sequence || n[1] != s->wanted->process || n[3] > TRACER_ACCESS || n[4] > sizeof(uint64_t))
        return;
    s->stop.process = (uint32_t)n[2];
    s->stop.visit = (struct tracer_visit){{(enum tracer_point_kind)n[3], (unsigned)n[4], n[5]}, n[6], n[7], n[8]};
    s->stop.returns_to = n[9];
}

static bool kept_find(struct search *s)
{
    for (enum probe_place place = 0; place < PROBE_PLACES; place++) {
        s->stack->sequence = kept_key(s->wanted, place);
        if (kept_read(s->stack)) {
            s->stop.place = place;
            stop_read(s);
            return true;
        }
    }
    return false;
}

size_t probe_decision_frames(const struct probe_request *r, const struct probe_decision *d, struct replay_frame *out,
                             struct probe_stop *stop)
{
    struct search s = search_begin(r, d);
    if (kept_find(&s))
        return search_end(&s, out, stop);

    replay_for(r, &s);
    if (s.stack->frames) {
        s.stack->sequence = kept_key(d, s.stop.place);
        kept_write(s.stack);
        kept_change(r->store, stop_write, &s);
    } else { /* Earlier releases kept every stack under this key, and the program may be gone. */
        s.stack->sequence = event_key(d);
        s.stop = (struct probe_stop){0};
        kept_read(s.stack);
    }
    return search_end(&s, out, stop);
}

size_t probe_decision_visit(const struct probe_request *r, const struct probe_decision *d, struct replay_frame *out,
                            struct probe_stop *stop)
{
    struct search s = search_begin(r, d);
    if (!kept_find(&s) || !s.stop.visit.number) {
        free(s.stack);
        s = search_begin(r, d);
        replay_for(r, &s);
    }
    return search_end(&s, out, stop);
}

size_t probe_fact_frames(const struct probe_request *r, const struct probe_decision *d, struct replay_frame *out,
                         struct probe_stop *stop)
{
    struct search s = search_begin(r, d);
    s.wants_only_fact = true;
    replay_for(r, &s);
    return search_end(&s, out, stop);
}
