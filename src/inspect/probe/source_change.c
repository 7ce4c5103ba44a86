/* The write that a probed fact shows. A first replay finds the hit that reports the fact, and the address of the field.
 * A second replay watches that field from the node's previous sample up to that hit. So the result does not depend on
 * events, of which a test without threads has almost none. */
#include <stdlib.h>
#include <string.h>

#include "probe/binding.h"
#include "probe/source.h"
#include "protocol/facts.h"
#include "tracer/inspector.h"
#include "util/alloc.h"

#define FIELD_WORDS 3 /* of a string, or of an Option */

/* The hit that reported the fact. */
struct report {
    struct tracer_visit visit;    /* If the hit is a return, this is the call. */
    struct tracer_visit previous; /* The write came after this visit. Its number is 0 if there is none. */
    uint64_t event;
    uint64_t returns_to; /* 0: the hit is no return */
    struct tracer_point word[TRACER_WATCHPOINTS];
    size_t words;
    size_t field_words; /* The word after these is the flag by which a reply grants a vote. */
};

/* ---- the first replay ---- */

struct finder {
    const struct probe_decision *wanted;
    const struct shown_fact *fact;
    struct nodes nodes;
    struct session_client inner;
    struct tracer_visit sampled; /* the node's latest sample */
    size_t equal_facts;
    struct report report;
};

static void sample_see(void *context, struct action *a)
{
    struct finder *f = context;
    if (source_is_node(f->wanted, a->life))
        f->sampled = a->hit->visit;
}

static void words_add(struct report *r, struct value v, size_t most)
{
    if (v.bytes || !v.type || !v.address)
        return;
    for (uint64_t at = v.address, end = at + v.type->size; at < end && most--;) {
        unsigned length = sizeof(uint64_t);
        while (length > end - at || at % length)
            length /= 2;
        r->word[r->words++] = (struct tracer_point){TRACER_WRITE, length, at};
        at += length;
    }
}

static const struct statement *field_statement(const struct probe_block *node, enum raft_fact_kind kind)
{
    switch (kind) {
    case RAFT_FACT_TERM: return block_find(node, WORD_term) ?: block_find(node, WORD_highest_term);
    case RAFT_FACT_VOTE: return block_find(node, WORD_vote);
    case RAFT_FACT_ROLE: return block_find(node, WORD_role);
    case RAFT_FACT_COMMIT: return block_find(node, WORD_commit);
    case RAFT_FACT_SNAPSHOT: return block_find(node, WORD_snapshot);
    case RAFT_FACT_APPEND:
    case RAFT_FACT_TRUNCATE: return block_find(node, WORD_log);
    default: return NULL;
    }
}

static void field_add(struct report *r, struct action *a, const struct statement *s)
{
    struct reader *reader = a->hit->reader;
    struct value v;
    if (!s || !expr_eval(expr_subject(s->value[0]), reader, &a->scope, &v))
        return;
    if (s->word != WORD_log)
        words_add(r, v, FIELD_WORDS);
    else if (value_settle(reader, v, &v) && v.type && v.type->kind == TYPE_SEQUENCE)
        words_add(r, value_part(v, &type_uint, v.type->length_at), 1);
}

static void grant_add(struct report *r, struct action *a, const struct probe_block *handler)
{
    const struct statement *grants = block_find(handler, WORD_grants), *vote = block_find(handler, WORD_vote);
    const struct expr *flag = grants ? grants->value[2] : vote ? vote->condition : NULL;
    struct value v;
    if (flag && expr_eval(flag, a->hit->reader, &a->scope, &v))
        words_add(r, v, 1);
}

static void report_take(struct finder *f, struct life *l, const struct bound_place *p, struct hit *h)
{
    struct report *r = &f->report;
    struct action a;
    action_init(&a, &f->nodes, h);
    a.life = l;
    r->visit = h->visit;
    r->event = h->machine.stop->event;
    if (h->is_after) {
        r->previous = h->visit;
        r->returns_to = h->machine.stop->registers.value[TRACER_PC];
    }
    field_add(r, &a, field_statement(&a.file->node, f->fact->kind));
    r->field_words = r->words;
    if (f->fact->kind == RAFT_FACT_VOTE && h->is_after)
        grant_add(r, &a, p->block);
}

static void key_take(void *key, const struct raft_fact *fact)
{
    *(uint64_t *)key = shown_fact_key(fact);
}

static bool has_wanted_key(const struct finder *f, const struct probed_fact *fact)
{
    uint64_t key = 0;
    if (fact->event != f->fact->event || !fact->length || !source_is_node(f->wanted, fact->life))
        return false;
    facts_decode(f->nodes.encoded.data + fact->at, fact->length, atoi(FACTS_VERSION), key_take, &key);
    return key == f->fact->key;
}

static enum session_next hit_see(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct finder *f = ((struct nodes *)context)->context;
    const size_t known = f->nodes.facts;
    if (h->event > f->fact->event)
        return SESSION_LEAVE;

    f->report.previous = f->sampled;
    const enum session_next next = f->inner.hit(context, cookie, h, e);
    for (size_t i = known; i < f->nodes.facts; i++) {
        if (has_wanted_key(f, &f->nodes.fact[i]) && ++f->equal_facts == f->fact->number) {
            report_take(f, f->nodes.fact[i].life, cookie, h);
            return SESSION_LEAVE;
        }
    }
    return next;
}

static struct report report_find(const struct nodes *like, const struct probe_decision *d,
                                 const struct shown_fact *fact)
{
    const struct probe_run *run = like->run;
    const struct store_process *p = store_process_find(run->process, run->processes, fact->process);
    if (!p)
        return (struct report){0};

    enum probe_mode *mode = xcalloc(run->processes, sizeof *mode);
    bool *wanted = xcalloc(run->processes, sizeof *wanted);
    mode[p - run->process] = PROBE_ALL;
    wanted[p - run->process] = true;
    struct finder f = {d, fact, .nodes = {run, like->file, like->files, mode, .sampled = sample_see, .context = &f}};
    struct session_client client = f.inner = nodes_client(&f.nodes);
    struct drd_error ignored = {0};
    client.hit = hit_see;
    client.counts_visits = true;
    session_run(run, wanted, &client, &ignored);
    nodes_fini(&f.nodes);
    free(wanted);
    free(mode);
    return f.report;
}

/* ---- the second replay ---- */

/* The latest place of the highest rank is the result. */
enum rank {
    RANK_NONE,
    RANK_REPORT,
    RANK_REWRITE, /* An entry was replaced, and the log has its old length. */
    RANK_GRANT,
    RANK_CHANGE,
    RANK_TRUNCATION, /* The append that follows a truncation is not the decision. */
};

/* The tag of a watchpoint is its index in report.word. */
enum { TAG_PLACE = TRACER_WATCHPOINTS };

struct watcher {
    const struct report *report;
    enum raft_fact_kind kind;
    struct inspector *in;
    struct visit_counter counter;
    uint64_t value[TRACER_WATCHPOINTS];
    bool has_begun, is_near, is_done;
    uint64_t caller; /* the task whose return is awaited */

    enum rank rank;
    struct tracer_visit visit;
    struct stack_trace trace;
};

static uint64_t word_read(const struct watcher *w, size_t i)
{
    uint64_t value = 0;
    tracer_read(w->in->tracer, w->report->word[i].address, &value, w->report->word[i].length);
    return value;
}

/* Every stop is slow, so a breakpoint is set only during the event in which it matters. */
static void points_set(struct watcher *w)
{
    const struct report *r = w->report;
    const bool awaits_report = w->is_near && !w->caller;
    const bool is_one_point = awaits_report && r->previous.pc == r->visit.pc;
    inspector_keep_points(w->in, 0);
    for (size_t i = 0; i < r->words; i++)
        inspector_point(w->in, r->word[i], i);
    if (!w->has_begun && !is_one_point)
        inspector_point(w->in, r->previous.point, TAG_PLACE);
    if (awaits_report)
        inspector_point(w->in, r->visit.point, TAG_PLACE);
    if (w->caller)
        inspector_point(w->in, (struct tracer_point){.address = r->returns_to}, TAG_PLACE);
}

/* Go's runtime copies a stack that grows, with the values on it. That is no decision. */
static void place_offer(struct watcher *w, enum rank rank, const struct tracer_visit *visit)
{
    if (rank == RANK_NONE || rank < w->rank || !inspector_task(w->in))
        return;
    w->rank = rank;
    w->visit = *visit;
    inspector_trace(w->in, visit->point.kind == TRACER_WRITE, &w->trace);
}

static enum rank write_rank(const struct watcher *w, size_t word, uint64_t before, uint64_t now)
{
    const bool is_log = w->kind == RAFT_FACT_APPEND || w->kind == RAFT_FACT_TRUNCATE;
    if (word >= w->report->field_words)
        return now ? RANK_GRANT : RANK_NONE;
    if (w->kind == RAFT_FACT_TRUNCATE && now < before)
        return RANK_TRUNCATION;
    if (now != before)
        return RANK_CHANGE;
    return is_log ? RANK_REWRITE : RANK_NONE;
}

static void write_see(struct watcher *w, size_t word)
{
    const struct tracer_visit visit = visit_count(&w->counter, w->report->word[word], w->in->stop);
    const uint64_t before = w->value[word];
    w->value[word] = word_read(w, word);
    if (w->has_begun)
        place_offer(w, write_rank(w, word, before, w->value[word]), &visit);
}

static void place_see(struct watcher *w)
{
    const struct report *r = w->report;
    const struct tracer_point point = {.address = inspector_pc(w->in)};
    const struct tracer_visit visit = visit_count(&w->counter, point, w->in->stop);
    const bool is_report = visits_are_equal(&visit, &r->visit);
    if (w->caller) {
        w->is_done = inspector_task(w->in) == w->caller;
        return;
    }
    if (!is_report && !visits_are_equal(&visit, &r->previous))
        return;

    w->has_begun = true;
    if (is_report) {
        place_offer(w, RANK_REPORT, &visit);
        w->caller = r->returns_to ? inspector_task(w->in) : 0;
        w->is_done = !w->caller || !r->words;
    }
    points_set(w);
}

static void hits_see(struct watcher *w)
{
    bool is_at_place = false;
    for (size_t i = 0; i < w->in->stop->hits; i++) {
        const size_t tag = inspector_hit_tag(w->in, i);
        is_at_place |= tag == TAG_PLACE;
        if (tag != TAG_PLACE)
            write_see(w, tag);
    }
    if (is_at_place)
        place_see(w);
}

static uint64_t event_before(const struct tracer_visit *visit)
{
    return visit->event ? visit->event - 1 : 0;
}

/* False: the replay did not come to the report, so a later write may be the right one. */
static bool writes_follow(struct watcher *w)
{
    const struct report *r = w->report;
    const uint64_t start = event_before(&r->previous);
    const uint64_t near = event_before(&r->visit);
    if (!inspector_goto(w->in, start))
        return false;

    w->has_begun = !r->previous.number;
    for (size_t i = 0; i < r->words; i++)
        w->value[i] = word_read(w, i);
    points_set(w);
    while (start < near && inspector_next_hit(w->in, near))
        hits_see(w);
    w->is_near = true;
    points_set(w);
    while (!w->is_done && !inspector_is_lost(w->in) && inspector_next_hit(w->in, r->event))
        hits_see(w);
    return w->is_done;
}

static void frames_take(struct watcher *w, struct stack *out)
{
    const struct stack_frame *f;
    const size_t frames = inspector_name(w->in, &w->trace, &f);
    out->frames = 0;
    for (size_t i = 0; i < frames && out->frames < FRAMES_MAX; i++) {
        if (out->frames ? !f[i].carries : stack_frame_is_own(&f[i]))
            out->frame[out->frames++] = (struct stack_frame){.frame = f[i].frame};
    }
}

void source_change(const struct nodes *n, const struct probe_decision *d, const struct shown_fact *fact,
                   struct stack *out, struct probe_stop *stop)
{
    const struct report report = report_find(n, d, fact);
    const struct tracer_options options = {
        fact->process, .is_implicit = true,
        .allowance = allowance_begin("the deciding line", n->run->process, n->run->processes)};
    struct drd_error ignored = {0};
    struct watcher w = {&report, .kind = fact->kind};
    if (report.visit.number)
        w.in = inspector_open(n->run->store, n->run->process, n->run->processes, &options, &ignored);
    if (w.in && writes_follow(&w) && w.rank) {
        frames_take(&w, out);
        stop->process = fact->process;
        stop->visit = w.visit;
        stop->place = fact->is_lost ? PROBE_AT_LOST_CHANGE : PROBE_AT_DECISION;
        if (w.rank == RANK_REPORT)
            stop->place = PROBE_NEAR_DECISION;
    }
    map_fini(&w.counter.hits);
    inspector_close(w.in);
}
