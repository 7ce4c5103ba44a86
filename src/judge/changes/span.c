#include "changes/span.h"

#include <assert.h>
#include <stdlib.h>

#include "checks/test_checks.h"
#include "program/test_names.h"
#include "raft/properties.h"
#include "source/files.h"
#include "source/syntax.h"
#include "tracer/tracer_stack.h"
#include "util/alloc.h"
#include "util/text.h"

/* ---- without a replay ---- */

static bool is_only_violation(const struct conclusion *c)
{
    return c->verdict.finding && !conclusion_is_red(c);
}

/* The event that completed the violation. */
static struct span_event violation_end(const struct raft_finding *f)
{
    const struct raft_witness *last = NULL;
    for (const struct raft_side *s = f->side; s < f->side + f->sides; s++) {
        if (s->witnesses && (!last || s->witness->order > last->order))
            last = s->witness;
    }
    return last ? (struct span_event){last->process, last->sequence} : (struct span_event){0};
}

/* When the failed test began, as far as the runner's output and the processes show that. */
static void begin_read(struct failed_span *span, const struct conclusion *c, const struct run *run)
{
    const struct store_process *own = store_process_find(run->process, run->processes, span->end.process);
    span->tests = test_checks_read(&c->verdict, run->store); /* Only a conclusion with an account has them. */
    span->test = test_checks_find(span->tests, span->item);
    if (span->tests && own && !span->test) {
        const struct suite_test *around = suite_test_at(&span->tests->suite, own->number, span->end.event);
        span->test = around && (suite_test_is_red(around) || is_only_violation(c)) ? around : NULL;
    }

    if (span->test) {
        span->begin = (struct span_event){span->test->runner, span->test->begin.event};
        span->is_one_test = true;
    } else if (own && store_process_is_helper(own) && (own->forked || (span->item && *span->item->test))) {
        span->begin = (struct span_event){own->number, 0};
        span->is_one_test = own->forked; /* as Check runs its tests */
    }
}

bool failed_span_excludes(const struct failed_span *span, uint32_t process)
{
    const struct suite_test *t = span->test ? suite_test_at(&span->tests->suite, process, 0) : NULL;
    const bool is_related = !t || suite_test_is_inside(t, span->test) || suite_test_is_inside(span->test, t);
    return !is_related && !suite_test_precedes(t, span->test);
}

/* A runner such as ctest knows only whole programs, which may have tests of their own. */
static bool knows_inner_test(const struct failed_span *span)
{
    return span->test ? suite_is_in_program(&span->tests->suite, span->end.process, span->test) : span->is_one_test;
}

/* What follows a node's crash is no more its cause than a tear-down is. */
static void end_read(struct failed_span *span, const struct conclusion *c, const struct moment *m)
{
    *span = (struct failed_span){.item = c->failure.items ? c->failure.item : NULL};
    span->crashed = c->crashed ? c->crashed->number : 0;
    if (m->at.process) {
        span->end = (struct span_event){m->at.process, m->at.sequence};
        span->has_late_end = m->source == MOMENT_UNKNOWN;
    } else if (c->crashed || c->failure.crash.process) {
        span->crashed = span->crashed ?: c->failure.crash.process;
        span->end = (struct span_event){span->crashed, TRACER_NO_EVENT};
    } else if (is_only_violation(c)) {
        span->item = NULL;
        span->end = violation_end(c->verdict.finding);
    }
}

/* ---- with a replay of the test's process ---- */

struct begun_test {
    struct test_scope scope;
    uint64_t event;
};

struct set_jump {
    struct tracer_visit visit;
    size_t depth; /* of the stack */
};

struct search {
    struct failed_span *span;
    const struct failure_item *item; /* the span's, or an empty one */
    const struct run *run;
    bool has_call; /* The span's event follows a call of Go or Rust that failed the test. */
    bool has_crashed;
    struct tests *tests;
    struct sites failing_call, set_jump, long_jump;
    struct unwinder *unwinder;

    struct begun_test *begun;
    size_t beguns;
    struct map jumps;              /* a set_jump, by the address of its buffer */
    struct tracer_visit test_jump; /* the latest call of setjmp by the tests' code, if the process crashes */
    struct test_scope failed;
};

static bool search_begin(void *context, struct session *s, struct program *p, const struct store_process *process,
                         struct drd_error *e)
{
    struct search *search = context;
    const struct failure_item *item = search->item;
    (void)e;
    search->tests = tests_create(s, p, search->run->store, NULL, process);
    if (search->has_call && p->go && item->kind == FAILURE_PANIC) {
        resolve_place(p, "gopanic(...)", "runtime", NULL, &search->failing_call);
    } else if (search->has_call && p->go) {
        resolve_place(p, "(*common).Fail(...)", "testing", NULL, &search->failing_call);
    } else if (search->has_call) {
        symbols_resolve(p, "panic_with_hook", &search->failing_call);
    } else if (!p->go && (!*item->file || syntax_is_c_file(item->file))) {
        symbols_resolve_libc(p, "__sigsetjmp", &search->set_jump);
        symbols_resolve_libc(p, "siglongjmp", &search->long_jump);
        symbols_resolve_libc(p, "__longjmp_chk", &search->long_jump);
    }
    session_add_all(s, &search->failing_call, false, &search->failing_call);
    session_add_all(s, &search->set_jump, false, &search->set_jump);
    session_add_all(s, &search->long_jump, false, &search->long_jump);
    session_until(s, search->span->end.event);
    return true;
}

static void search_end(void *context)
{
    struct search *search = context;
    unwinder_destroy(search->unwinder);
    tests_destroy(search->tests);
    sites_fini(&search->failing_call);
    sites_fini(&search->set_jump);
    sites_fini(&search->long_jump);
}

static struct stack_trace trace_read(struct search *search, const struct hit *h)
{
    struct stack_trace trace = {0};
    search->unwinder = search->unwinder ?: tracer_unwinder(h->machine.tracer);
    if (search->unwinder)
        unwinder_trace(search->unwinder, tracer_memory(h->machine.tracer), h->machine.stop->registers.value, &trace);
    return trace;
}

/* A harness may print the place in a form that DRD takes for a part of the message, or of the test's name. */
static bool failure_names_place(const struct failure_item *item, const struct replay_frame *f)
{
    char place[sizeof f->file + TEXT_MAX];
    snprintf(place, sizeof place, "%s:%u:", text_base_name(f->file), f->line);
    if (item->line)
        return f->line == item->line && text_is(text_base_name(f->file), text_base_name(item->file));
    return f->line && (strstr(item->test, place) || strstr(item->message, place));
}

/* A harness in C calls setjmp before a test, and a failed assertion jumps back there. The harness may print the failure
 * after the tear-down, or after all tests. */
static bool jump_fails_test(struct search *search, const struct hit *h, const struct set_jump *target)
{
    const struct failure_item *item = search->item;
    struct stack_trace left = trace_read(search, h);
    if (left.depth <= target->depth)
        return false;

    const struct stack_frame *frame;
    left.depth -= target->depth - 1;
    for (size_t i = unwinder_name(search->unwinder, &left, &frame); i-- > 0;) {
        if (failure_names_place(item, &frame[i].frame))
            return true;
    }
    return false;
}

/* The product may call setjmp too, as an interpreter does. */
static bool is_called_by_tests(struct search *search, struct stack_trace trace)
{
    const struct stack_frame *frame;
    if (trace.depth < 2)
        return false;
    const struct stack_trace caller = {.pc = {trace.pc[1]}, .depth = 1};
    return unwinder_name(search->unwinder, &caller, &frame) && name_is_of_tests(frame->frame.file, "");
}

static enum session_next jump_see(struct search *search, const void *cookie, const struct hit *h)
{
    const uint64_t buffer = h->machine.stop->registers.value[RDI];
    struct set_jump *target = map_get(&search->jumps, buffer);
    if (cookie == &search->set_jump) {
        if (!target)
            map_put(&search->jumps, buffer, target = xmalloc(sizeof *target));
        const struct stack_trace trace = trace_read(search, h);
        *target = (struct set_jump){h->visit, trace.depth};
        if (search->has_crashed && is_called_by_tests(search, trace))
            search->test_jump = h->visit;
        return SESSION_GO_ON;
    }
    if (!target || !target->depth || !jump_fails_test(search, h, target))
        return SESSION_GO_ON;

    search->span->last = h->visit;
    if (!knows_inner_test(search->span))
        search->span->first = target->visit;
    return SESSION_LEAVE;
}

/* Go may recover from earlier panics since the previous event. But a test's first error is its failure. */
static enum session_next search_hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct search *search = context;
    (void)e;
    if (tests_hit(search->tests, cookie, h)) {
        const struct test_scope *scope = tests_scope(search->tests, h);
        if (scope->run)
            *ARRAY_ADD(search->begun, search->beguns) = (struct begun_test){*scope, h->visit.event};
        return SESSION_GO_ON;
    }
    if (cookie != &search->failing_call)
        return jump_see(search, cookie, h);
    if (h->visit.event != search->span->end.event)
        return SESSION_GO_ON;

    search->span->last = h->visit;
    search->failed = *tests_scope(search->tests, h);
    return h->program->go && search->item->kind == FAILURE_PANIC ? SESSION_GO_ON : SESSION_LEAVE;
}

/* The test with the printed name; or else the test that made the failing call; or else the latest. */
static struct test_scope scope_choose(const struct search *search)
{
    const char *name = search->item->test;
    for (size_t i = search->beguns; i-- > 0 && !text_is(search->failed.name, name);) {
        if (text_is(search->begun[i].scope.name, name))
            return search->begun[i].scope;
    }
    const bool is_latest = !search->failed.run && *name && search->beguns;
    return is_latest ? search->begun[search->beguns - 1].scope : search->failed;
}

static void span_narrow(struct failed_span *span, const struct run *run, bool has_call, bool has_crashed)
{
    const struct store_process *p = store_process_find(run->process, run->processes, span->end.process);
    static const struct failure_item silence;
    assert(p);
    struct search search = {span, span->item ?: &silence, run, .has_call = has_call, .has_crashed = has_crashed};
    const struct session_client client = {&search,
                                          search_begin,
                                          search_hit,
                                          search_end,
                                          .counts_visits = true,
                                          .avoids_hooks = true,
                                          .question = "when the failed test began"};
    const struct probe_run replay = {run->store, run->process, run->processes, .is_implicit = true};
    if (session_run_one(&replay, p, &client, &(struct drd_error){0}))
        span->scope = scope_choose(&search);

    if (!knows_inner_test(span) && !span->scope.run && !span->first.number)
        span->first = search.test_jump;
    uint64_t first = span->first.event;
    for (size_t i = search.beguns; i-- > 0;) {
        if (search.begun[i].scope.run == span->scope.run)
            first = search.begun[i].event;
    }
    free(search.begun);
    map_free(&search.jumps);

    span->is_one_test |= span->scope.run || span->first.number;
    if (first)
        span->begin = (struct span_event){p->number, first - 1};
    if (span->last.number)
        span->end.event = span->last.event;
}

struct failed_span failed_span_find(const struct conclusion *c, const struct run *run)
{
    struct failed_span span;
    const struct moment m = c->moment.awaits_replay ? moment_find(run) : c->moment;
    end_read(&span, c, &m);
    begin_read(&span, c, run);
    const bool has_crashed = span.end.process == span.crashed || span.end.process == c->failure.crash.process;
    const bool may_have_harness = span.item ? !*span.item->file || source_is_native(span.item->file) : has_crashed;
    if (span.end.process && may_have_harness)
        span_narrow(&span, run, m.source == MOMENT_CALL, has_crashed);
    return span;
}

void failed_span_fini(struct failed_span *span)
{
    test_checks_free(span->tests);
}
