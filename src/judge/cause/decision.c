#include "cause/decision.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "cause/rule_question.h"
#include "probe/probe.h"
#include "program/owner.h"
#include "replay/stack.h"
#include "source/files.h"
#include "sources/probed.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"
#include "why/anchors.h"
#include "why/lines.h"

#define OLD_KINDS 6 /* of decisions, in the keys of earlier releases */
#define OLD_LOSSES 4
#define OLD_PLACES 3

static bool is_probed_cluster(const struct verdict *v, size_t cluster)
{
    const char *protocol = v->model->cluster[cluster].protocol;
    return protocol && text_is(protocol, PROBED_PROTOCOL);
}

bool decision_is_probed(const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    if (b)
        return !b->unrecorded && is_probed_cluster(v, b->cluster);
    return v->finding && is_probed_cluster(v, v->finding->cluster) && decision_witness(v);
}

const struct raft_witness *decision_witness(const struct verdict *v)
{
    const struct raft_witness *last = NULL;
    if (v->cause.rule_break)
        return &v->cause.rule_break->at;
    for (size_t i = 0; v->finding && i < v->finding->sides; i++) {
        const struct raft_side *side = &v->finding->side[i];
        for (const struct raft_witness *w = side->witness; w < side->witness + side->witnesses; w++) {
            const bool completes_it = w->order <= v->finding->order && (!last || w->order > last->order);
            if (completes_it && w->how != RAFT_HOW_NONE && w->node < v->model->nodes)
                last = w;
        }
    }
    return last;
}

char *decision_sentence(const struct verdict *v)
{
    char says[SENTENCE_MAX];
    if (!v->cause.rule_break)
        return verdict_short_headline(v, v->finding);
    const struct sentence renamed = verdict_short_sentence(v, &v->cause.rule_break->says);
    return xstrdup(sentence_text(&renamed, says, sizeof says));
}

/* The libraries with a probe file decide in one thread and send in another, so the stack of a send shows nothing. */
static bool is_send_of_library(const struct verdict *v, struct store *s, const struct raft_witness *at)
{
    const struct probe_request own = {s, store_process_find(v->process, v->processes, at->process), .processes = 1};
    uint64_t acting;
    enum replay_site site;
    return own.process && replay_frames_acting(s, at->process, at->sequence, &acting, NULL) &&
           replay_site_of(s, at->process, acting, &site, NULL) && site == SITE_SOCKET_WRITE &&
           probe_has_file(&own, PROBE_NEEDS_NODES, NULL);
}

/* ---- the statement ---- */

struct why decision_why(const struct verdict *v, struct store *s)
{
    return (struct why){s, {v->model, v->process, v->processes}, .is_implicit = true, .is_brief = true};
}

static struct tracer_visit visit_of(const struct why_graph *g, uint32_t op)
{
    const struct why_point p = why_point_of(g->graph, op);
    return (struct tracer_visit){{.address = p.pc}, p.pc, p.event, p.visit};
}

size_t decision_frames(const struct why_graph *g, uint32_t op, struct replay_frame *out, struct tracer_visit *visit)
{
    const struct program *program = code_program(g->graph->code);
    const size_t frames = why_frames(g, op, out, FRAMES_MAX);
    struct calls calls;
    calls_at(g->graph, op, &calls);
    for (size_t i = 0; i < frames; i++) {
        const uint64_t pc = graph_insn(g->graph, calls.level[calls.depth - 1 - i].op)->pc;
        const struct tracer_object *file = program->file;
        for (size_t k = 1; k < program->files; k++)
            file = pc - program->file[k].base < pc - file->base ? &program->file[k] : file;
        text_copy(text_base_name(file->path), out[i].object, sizeof out[i].object);
        out[i].offset = pc - file->base;
    }
    *visit = visit_of(g, op);
    return frames;
}

static bool is_lost_change(const struct raft_break *b, const struct fact_anchor *f)
{
    if (b->class == RAFT_T15 && text_is(b->shape, "term"))
        return f->kind == RAFT_FACT_TERM && f->value[ANCHOR_TERM] > b->term;
    if (b->class == RAFT_T15 && text_is(b->shape, "vote"))
        return f->kind == RAFT_FACT_VOTE && f->value[ANCHOR_TERM] == b->term;
    const bool is_shorter = text_is(b->shape, "stated") || text_is(b->shape, "shorter") || text_is(b->shape, "leads");
    return b->class == RAFT_T14 && is_shorter && f->kind == RAFT_FACT_APPEND && f->value[ANCHOR_LOG] == b->index;
}

/* A restart only shows that an earlier change was not saved. The break's reasons name the process that made it. */
static const struct fact_anchor *lost_change_find(struct why *w, const struct raft_break *b)
{
    const struct fact_anchor *all, *lost = NULL, *latest = NULL;
    for (size_t k = 0; k <= b->reasons && (b->class == RAFT_T14 || b->class == RAFT_T15); k++) {
        const size_t count = anchors_facts(w, k < b->reasons ? b->reason[k].at.process : b->at.process, &all);
        for (size_t i = 0; i < count && all[i].at.order < b->at.order; i++) {
            if (all[i].node == b->at.node && is_lost_change(b, &all[i]))
                latest = &all[i];
            if (all[i].node == b->at.node && all[i].kind == RAFT_FACT_START && latest &&
                latest->at.order < all[i].at.order)
                lost = latest;
        }
    }
    return lost;
}

static void visit_set(struct verdict *v, uint32_t process, struct tracer_visit at)
{
    v->visit = (struct excerpt_visit){process, .event = at.event, {.address = at.pc}, at.number, at.pc};
}

static struct rule_place lost_change_place(struct why_start *start, const struct fact_anchor *lost, uint32_t restarted)
{
    if (lost->origin && lost->origin->words && lost->origin->is_sampled)
        return native_loss_place(start, lost, restarted);
    bool is_made = false;
    const uint32_t op = anchors_start(start, lost, origin_field(lost->kind), 0, &is_made);
    return (struct rule_place){op, .kind = is_made ? PLACE_OF_LOST_CHANGE : PLACE_NEAR_DECISION};
}

/* Moves the innermost frames out of the stack. If there are too many, those just above the write are left out. */
static void callees_split(struct verdict *v, size_t callees)
{
    struct decision_detail *d = &v->detail;
    assert(callees < v->frames);
    d->callees = MIN(callees, DECISION_CALLEES);
    for (size_t i = 0; i < d->callees; i++)
        d->callee[i] = v->frame[i + 1 < d->callees ? callees - 1 - i : 0];
    v->frames -= callees;
    memmove(v->frame, v->frame + callees, v->frames * sizeof *v->frame);
}

/* A statement that only shows the result says less than the stack of the system call, if the fact has one. In C and C++
 * it is an encoder or the point of a sample. */
static bool statement_find(struct verdict *v, struct why *w)
{
    const struct raft_break *b = v->cause.rule_break;
    const struct fact_anchor *lost = b && decision_is_probed(v) ? lost_change_find(w, b) : NULL;
    struct drd_error ignored = {0};
    struct why_start start = {0};
    struct tracer_visit visit;
    lost = lost ? anchors_find(w, &lost->at, &start.graph, &ignored) : NULL;
    const struct rule_place place =
        lost ? lost_change_place(&start, lost, b->at.process) : first_question_rule_start(w, v, &start, &ignored);
    const bool accepts_near = decision_is_probed(v) && !place.is_native;
    v->detail = (struct decision_detail){.is_native = place.is_native};
    if (!place.op || (place.kind == PLACE_NEAR_DECISION && !accepts_near))
        return false;
    const size_t frames = decision_frames(start.graph, place.op, v->frame, &visit);
    if (frames <= place.callees)
        return false;

    v->frames = frames;
    v->place = place.kind;
    callees_split(v, place.callees);
    v->detail.relation = place.relation;
    if (place.relation)
        v->detail.related =
            replay_frame_at(place.related.line->function, place.related.line->file, place.related.line->line);
    visit_set(v, start.graph->graph->process, place.callees ? visit_of(start.graph, start.statement) : visit);
    return true;
}

/* ---- The run keeps the stack under a negative event number. Its note has the visit. ---- */

static uint64_t stack_key(const uint64_t *part, size_t size)
{
    return map_key(part, size) | UINT64_C(1) << 63;
}

/* The callees and the related line follow the stack. */
static void stack_store(const struct verdict *v, struct stack *s)
{
    const struct decision_detail *d = &v->detail;
    const size_t room = FRAMES_MAX - d->callees - (d->relation != RELATED_NOTHING);
    for (s->frames = 0; s->frames < MIN(v->frames, room); s->frames++)
        s->frame[s->frames].frame = v->frame[s->frames];
    for (size_t i = 0; i < d->callees; i++)
        s->frame[s->frames++].frame = d->callee[i];
    if (d->relation)
        s->frame[s->frames++].frame = d->related;
    snprintf(s->note, sizeof s->note, "%x %x %" PRIx64 " %" PRIx64 " %zx %x %zx %x", v->place, v->visit.process,
             v->visit.anchor_pc, v->visit.event, v->visit.anchor_number, d->is_native, d->callees, d->relation);
    kept_write(s);
}

static bool stack_load(struct verdict *v, struct stack *s, uint64_t key)
{
    s->sequence = key;
    kept_read(s);
    for (v->frames = 0; v->frames < s->frames; v->frames++)
        v->frame[v->frames] = s->frame[v->frames].frame;
    return v->frames > 0;
}

static void note_parse(struct verdict *v, char *note)
{
    uint64_t n[8];
    for (size_t i = 0; i < sizeof n / sizeof *n; i++)
        n[i] = strtoull(note, &note, 16);
    v->place = (enum decision_place)(n[0] % DECISION_PLACES);
    visit_set(v, (uint32_t)n[1], (struct tracer_visit){.pc = n[2], n[3], n[4]});

    struct decision_detail *d = &v->detail;
    *d = (struct decision_detail){n[5] != 0, .callees = n[6], (enum decision_relation)(n[7] % DECISION_RELATIONS)};
    if (d->callees > DECISION_CALLEES || d->callees + (d->relation != RELATED_NOTHING) >= v->frames)
        *d = (struct decision_detail){0};
    if (d->relation)
        d->related = v->frame[--v->frames];
    v->frames -= d->callees;
    memcpy(d->callee, v->frame + v->frames, d->callees * sizeof *d->callee);
}

/* Earlier releases had other keys, and the program of such a run may be gone. */
static void old_stack_load(struct verdict *v, struct stack *s, const struct raft_witness *at)
{
    const struct raft_break *b = v->cause.rule_break;
    const uint64_t value = !b ? 0 : b->spoils == RAFT_SPOILS_ELECTION ? b->term : b->index;
    const uint64_t id = decision_is_probed(v) ? map_text_key(v->model->node[at->node].id) : 0;
    for (unsigned kind = 0; kind < OLD_KINDS && !v->frames; kind++) {
        for (unsigned i = 0; id && i < OLD_LOSSES * OLD_PLACES && !v->frames; i++) {
            const uint64_t part[] = {at->sequence, at->order, kind, i % OLD_LOSSES, value, id, i / OLD_LOSSES};
            if (stack_load(v, s, stack_key(part, sizeof part)))
                v->place = i / OLD_LOSSES;
        }
        if (!v->frames)
            stack_load(v, s, ~(at->sequence * OLD_KINDS + kind));
    }
}

/* A run keeps the SOURCE that it was given before, unless there are debug symbols now. */
static bool has_stack_at_event(struct stack *s, uint64_t event)
{
    s->sequence = event;
    const bool has_one = kept_read(s) && !s->improvable;
    s->frames = 0;
    return has_one;
}

bool decision_source(struct verdict *v, struct store *s, struct why *w)
{
    const struct raft_break *b = v->cause.rule_break;
    const struct raft_witness *at = decision_witness(v);
    if (!b && !decision_is_probed(v))
        return false;

    const uint64_t part[] = {at->sequence, at->order, b ? b->class : RAFT_T00};
    struct why own = decision_why(v, s);
    struct stack *stack = xcalloc(1, sizeof *stack);
    stack->store = s;
    stack->number = at->process;
    const bool is_final = decision_is_probed(v) || is_send_of_library(v, s, at);
    const bool may_ask = store_has(s, STORE_STREAMS) && (is_final || !has_stack_at_event(stack, at->sequence));
    stack->sequence = stack_key(part, sizeof part);
    const bool is_stored = kept_read(stack);
    const bool is_due = !is_stored || kept_can_improve(stack, source_aid_is_here);
    stack->frames = 0;
    if (is_due && may_ask && statement_find(v, w ?: &own))
        stack_store(v, stack);
    else if (stack_load(v, stack, stack->sequence))
        note_parse(v, stack->note);
    else
        old_stack_load(v, stack, at);
    why_fini(&own);
    free(stack);
    v->acting = at->sequence;
    v->site = SITE_OTHER;
    return v->frames > 0 || is_final;
}

const struct replay_frame *decision_caller(const struct verdict *v)
{
    const size_t next = verdict_frame_first(v) + 1;
    const bool is_watched = v->has_reported_stack && !v->is_print_stack; /* Its place may be in a setter. */
    const bool is_probed = decision_is_probed(v) && v->place != PLACE_NEAR_DECISION;
    if (!(is_watched || is_probed) || v->detail.is_native || next >= v->frames)
        return NULL;
    const struct replay_frame *f = &v->frame[next];
    const enum code_owner owner = program_owner(NULL, f->file, f->function);
    const bool is_recursion = f->line == f[-1].line && text_is(f->file, f[-1].file);
    return (owner == CODE_PROJECT || owner == CODE_DEPENDENCY) && !is_recursion ? f : NULL;
}

const struct replay_frame *decision_second_place(const struct verdict *v)
{
    const struct decision_detail *d = &v->detail;
    if (d->relation)
        return &d->related;
    return d->callees ? &d->callee[d->callees - 1] : NULL;
}

const char *decision_second_words(const struct verdict *v)
{
    static const char *const words[DECISION_RELATIONS] = {
        [RELATED_HELPER] = "the decision used the result of this function",
        [RELATED_VOTE] = "the node had already voted in this term, and changed its vote here",
        [RELATED_RESTART] = "after the restart, the node set that field here",
        [RELATED_THREAD] = "another thread had changed the term here, but not yet the role",
    };
    static const char *const of_callee[DECISION_PLACES] = {[PLACE_OF_TEST] = "the test",
                                                           [PLACE_OF_MESSAGE] = "the value"};
    return words[v->detail.relation] ?: of_callee[v->place] ?: "the write";
}

const char *decision_place_words(enum decision_place place)
{
    static const char *const words[DECISION_PLACES] = {
        [PLACE_OF_LOST_CHANGE] = "the node lost this change at its restart",
        [PLACE_NEAR_DECISION] = "DRD saw the decision here; the bug may be in another line",
        [PLACE_OF_TEST] = "the node tested the message here; the test may be wrong or incomplete",
        [PLACE_OF_RESET] = "after the restart, this line overwrote what the node had loaded",
        [PLACE_OF_OTHER_WRITE] = "the nearest write of this field; the bug may be a missing write",
        [PLACE_OF_MESSAGE] = "the message got its value here",
        [PLACE_OF_READ] = "the node began to confirm the read here",
    };
    return words[place];
}
