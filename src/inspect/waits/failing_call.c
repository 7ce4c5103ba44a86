#include "waits/failing_call.h"

#include <elfutils/libdwfl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "trace/java.h"
#include "trace/numbers.h"
#include "tracer/inspector.h"
#include "util/alloc.h"
#include "util/text.h"
#include "waits/java_dump.h"
#include "util/units.h"
#include "waits/java_throw.h"
#include "waits/panics.h"

#define POLLS_LEAST 3
#define POLLS_WITHIN (10 * SECOND)
#define GO_FAIL "testing.(*common).Fail"
#define GO_PANIC "runtime.gopanic"
#define PYTHON_UNWIND "PyTraceBack_Here" /* CPython calls it for each frame that an exception reaches. */

/* How well a stack fits the printed failure. The values add up. */
enum { FITS_TEST = 1, FITS_LINE = 2 };

/* The calls that fit best so far, in their order. */
struct candidates {
    struct failing_call *call;
    size_t count;
    unsigned fit;
};

/* ---- symbols ---- */

struct symbol_search {
    const char *file, *name;
    uint64_t address;
};

static int module_search(Dwfl_Module *module, void **mine, const char *file, Dwarf_Addr start, void *argument)
{
    struct symbol_search *search = argument;
    const int count = strstr(text_base_name(file), search->file) ? dwfl_module_getsymtab(module) : 0;
    (void)mine, (void)start;
    for (int i = 1; i < count && !search->address; i++) {
        GElf_Sym symbol;
        GElf_Addr address;
        const char *name = dwfl_module_getsym_info(module, i, &symbol, &address, NULL, NULL, NULL);
        if (name && symbol.st_shndx != SHN_UNDEF && !strncmp(name, search->name, strlen(search->name)) &&
            strchr("@", name[strlen(search->name)]))
            search->address = address;
    }
    return search->address ? DWARF_CB_ABORT : DWARF_CB_OK;
}

/* In a program or library whose name contains `file`. 0: there is none. */
static uint64_t symbol_find(struct inspector *in, const char *file, const char *name)
{
    struct symbol_search search = {file, name, 0};
    dwfl_getmodules(unwinder_dwfl(in->unwinder), module_search, &search, 0);
    return search.address;
}

/* ---- stacks ---- */

static bool is_failing_line(const struct failure_item *item, const struct replay_frame *f)
{
    return item->line && f->line == item->line && !strcmp(text_base_name(f->file), text_base_name(item->file));
}

static bool has_word(const char *text, const char *word, size_t length)
{
    for (const char *p = text; *p;) {
        const size_t own = strcspn(p, "./:[( ");
        if (own == length && !strncmp(p, word, length))
            return true;
        p += own + (p[own] != '\0');
    }
    return false;
}

/* "kv.TestPut.func1" is of "TestPut/large", and "Store.test_put" is of "test_kv.py::Store::test_put[3]". */
static bool is_of_test(const char *test, const char *function)
{
    for (const char *p = text_base_name(function); *p;) {
        const size_t length = strcspn(p, ".");
        if (!strncasecmp(p, "test", strlen("test")) && has_word(test, p, length))
            return true;
        p += length + (p[length] != '\0');
    }
    return false;
}

static unsigned fit_of(const struct failure_item *item, const struct stack_frame *frame, size_t frames)
{
    unsigned fit = 0;
    for (size_t i = 0; i < frames; i++) {
        fit |= is_failing_line(item, &frame[i].frame) ? FITS_LINE : 0;
        fit |= is_of_test(item->test, frame[i].frame.function) ? FITS_TEST : 0;
    }
    return fit;
}

static void candidate_add(struct candidates *all, const struct inspector *in, unsigned fit)
{
    if (fit < all->fit)
        return;
    if (fit > all->fit)
        all->count = 0;
    all->fit = fit;
    *ARRAY_ADD(all->call, all->count) = (struct failing_call){in->number, in->stop->event, inspector_task(in)};
}

/* ---- Go ---- */

static size_t failed_tests(const struct failing_test *t)
{
    size_t count = 0;
    for (size_t i = 0; i < t->failure->items; i++)
        count += t->failure->item[i].process == t->item->process && *t->failure->item[i].test;
    return count;
}

/* Error, Fatal and all assertion libraries end in Fail. A test may call it from a goroutine without any of its frames.
 * With -v the message comes just before the call. */
static struct failing_call go_fail_find(const struct failing_test *t, struct inspector *in, struct candidates *all)
{
    all->fit = failed_tests(t) > 1 ? FITS_TEST : 0;
    inspector_break(in, inspector_go_function(in, GO_FAIL));
    while (in->points && all->fit < FITS_LINE + FITS_TEST && inspector_next_hit(in, TRACER_NO_EVENT)) {
        const struct stack_frame *frame;
        const size_t frames = inspector_frames(in, false, &frame);
        candidate_add(all, in, fit_of(t->item, frame, frames));
    }
    return all->count ? all->call[0] : (struct failing_call){0};
}

/* Earlier panics at that line were recovered. The package testing panics again after the test's cleanup. */
static struct failing_call go_panic_find(const struct failing_test *t, struct inspector *in, struct candidates *all)
{
    inspector_break(in, inspector_go_function(in, GO_PANIC));
    while (in->points && inspector_next_hit(in, t->item->event)) {
        const struct stack_frame *frame;
        const size_t frames = inspector_frames(in, false, &frame);
        size_t own = frames > 0;
        while (own < frames && strcmp(frame[own].frame.function, GO_PANIC) != 0)
            own++;
        const unsigned fit = fit_of(t->item, frame, own);
        if (own == frames || (fit & FITS_LINE))
            candidate_add(all, in, fit);
    }
    return all->count ? all->call[all->count - 1] : (struct failing_call){0};
}

/* ---- Python ---- */

static size_t python_frames(struct inspector *in, uint64_t thread_pointer, const struct stack_frame **frame)
{
    return unwinder_python(in->unwinder, tracer_memory(in->tracer), thread_pointer, frame);
}

/* The other tests that fail at this line, and whose calls fit as well: the cases of a parametrized test. */
static size_t later_cases(const struct failing_test *t, unsigned fit)
{
    const size_t name = strcspn(t->item->test, "[(");
    size_t count = 0;
    for (const struct failure_item *other = t->item + 1; other < t->failure->item + t->failure->items; other++) {
        const bool is_same_line = other->line == t->item->line && !strcmp(other->file, t->item->file);
        const bool is_same_test = strcspn(other->test, "[(") == name && !strncmp(other->test, t->item->test, name);
        count += is_same_line && (is_same_test || !(fit & FITS_TEST));
    }
    return count;
}

/* A retry loop has caught the earlier exceptions of that line. */
static struct failing_call python_raise_find(const struct failing_test *t, struct inspector *in, struct candidates *all)
{
    inspector_break(in, symbol_find(in, "python", PYTHON_UNWIND));
    while (in->points && inspector_next_hit(in, t->item->event)) {
        const struct stack_frame *frame;
        const size_t frames = python_frames(in, in->stop->registers.thread_pointer, &frame);
        if (frames && is_failing_line(t->item, &frame->frame))
            candidate_add(all, in, fit_of(t->item, frame, frames));
    }
    const size_t later = later_cases(t, all->fit);
    if (!all->count || (later && all->count != later + 1)) /* Retries and cases cannot be told apart. */
        return (struct failing_call){0};
    return all->call[all->count - 1 - later];
}

/* ---- Rust ---- */

/* A panic in another thread does not end the test. A panic after the test's own comes from its cleanup. */
static const struct failure_panic *rust_ending_panic(const struct failing_test *t)
{
    const struct failure_panic *last = NULL;
    for (const struct failure_panic *p = NULL; (p = failure_next_panic(t->failure, t->item, p));) {
        if (!strcmp(p->thread, t->item->test) || !strcmp(p->thread, "main"))
            return p;
        last = p;
    }
    return last;
}

static bool rust_panic_find(const struct failing_test *t, struct failing_call *out)
{
    const struct failure_panic *printed = rust_ending_panic(t);
    struct panics found = panics_read(t->run, t->item->process, true);
    for (const struct rust_panic *p = found.item; printed && p < found.item + found.count && !out->event; p++) {
        if (failure_panic_is(printed, p->tid, p->file, p->line))
            *out = (struct failing_call){t->item->process, p->event, p->thread + 1};
    }
    free(found.item);
    return found.count > 0;
}

/* ---- the JVM ---- */

/* Maven and Gradle print the failures of a JVM that they have started. 0: there are several. */
static uint32_t java_test_process(const struct failing_test *t)
{
    uint32_t found = t->item->process;
    for (const struct store_process *p = t->run->process; p < t->run->process + t->run->processes; p++) {
        const struct store_process *above = p;
        while (above && above->number > t->item->process && above->parent < above->number)
            above = store_process_find(t->run->process, t->run->processes, above->parent);
        const bool is_child = above && above != p && above->number == t->item->process;
        if (!is_child || !java_is_program(p->exe) || !store_process_is_helper(p))
            continue;
        if (found != t->item->process)
            return 0;
        found = p->number;
    }
    return found;
}

static bool java_is_printed(const struct failure_item *item, const char *class)
{
    if (*class && has_word(item->message, class, strlen(class)))
        return true;
    const bool is_assertion = text_ends(class, "AssertionError") || text_ends(class, "AssertionFailedError") ||
                              text_ends(class, "ComparisonFailure");
    return is_assertion && item->kind == FAILURE_ASSERTION;
}

struct throws {
    const struct failing_test *test;
    struct failing_call call; /* the first exception that fits the printed failure */
    char class[JAVA_CLASS_NAME];
    size_t count; /* of those that fit */
};

static void throw_see(struct throws *all, const char *class, struct failing_call call)
{
    if (!java_is_printed(all->test->item, class) || all->count++)
        return;
    all->call = call;
    text_copy(class, all->class, sizeof all->class);
}

/* The class is all that tells exceptions apart. If the test has caught others of that class, the call is not known. */
static struct failing_call throw_choose(const struct throws *all)
{
    const struct failure *f = all->test->failure;
    size_t printed = 0;
    for (size_t i = 0; i < f->items; i++)
        printed += *f->item[i].test && java_is_printed(&f->item[i], all->class);
    return all->count <= printed ? all->call : (struct failing_call){0};
}

static bool is_prctl(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_prctl;
}

/* False: the JVM had no agent that notes its exceptions. */
static bool java_throw_read(const struct failing_test *t, uint32_t process, struct failing_call *out)
{
    const uint64_t end = process == t->item->process ? t->item->event : UINT64_MAX;
    struct throws all = {.test = t};
    struct trace_event event;
    struct stream *stream = stream_open(t->run->store, process, NULL);
    bool has_notes = false;
    while (stream && stream_next_wanted(stream, &event, is_prctl, NULL, NULL) > 0 && event.sequence < end) {
        const struct trace_bytes name = event.output[1];
        char class[JAVA_CLASS_NAME];
        if (event.code != SYS_prctl || event.argument[0] != JAVA_THROW_CALL || !name.data)
            continue;
        has_notes = true;
        snprintf(class, sizeof class, "%.*s", (int)MIN(name.length, sizeof class), (const char *)name.data);
        throw_see(&all, class, (struct failing_call){process, event.sequence, event.thread + 1});
    }
    stream_close(stream);
    *out = throw_choose(&all);
    return has_notes;
}

static struct failing_call java_throw_find(const struct failing_test *t, struct inspector *in)
{
    struct java_layout layout = {0};
    struct throws all = {.test = t};
    char class[JAVA_CLASS_NAME];
    const uint64_t table = symbol_find(in, "libjvm", HOTSPOT_FIELDS);
    inspector_break(in, symbol_find(in, "libjvm", JAVA_THROW_FUNCTION));
    while (in->points && inspector_next_hit(in, in->number == t->item->process ? t->item->event : TRACER_NO_EVENT)) {
        if (!layout.name && !java_layout_read(in, table, &layout))
            return (struct failing_call){0};
        java_thrown_class(in, &layout, class);
        throw_see(&all, class, (struct failing_call){in->number, in->stop->event, inspector_task(in)});
    }
    return throw_choose(&all);
}

/* ---- all ---- */

enum failing_language failing_language(const struct failing_test *t)
{
    const struct store_process *p = store_process_find(t->run->process, t->run->processes, t->item->process);
    if (t->item->panic)
        return FAILING_RUST;
    if (text_ends(t->item->file, ".py"))
        return FAILING_PYTHON;
    if (p && java_is_program(p->exe))
        return FAILING_JAVA;
    const bool has_go_name = !*t->item->file && text_starts(t->item->test, "Test");
    return text_ends(t->item->file, ".go") || has_go_name || (p && failure_is_go_test(p)) ? FAILING_GO : FAILING_OTHER;
}

static struct inspector *replay_open(const struct failing_test *t, uint32_t process)
{
    const struct tracer_options options = {
        .process = process,
        .is_implicit = true,
        .allowance = allowance_begin("when the test failed", t->run->process, t->run->processes)};
    struct drd_error ignored = {0};
    return inspector_open(t->run, &options, &ignored);
}

bool failing_call_find(const struct failing_test *t, struct failing_call *out)
{
    const enum failing_language language = failing_language(t);
    *out = (struct failing_call){0};
    if (language == FAILING_RUST)
        return rust_panic_find(t, out);

    const uint32_t process = language == FAILING_JAVA ? java_test_process(t) : t->item->process;
    if (language == FAILING_JAVA && process && java_throw_read(t, process, out))
        return true;

    struct inspector *in = process ? replay_open(t, process) : NULL;
    if (!in)
        return false;

    struct candidates all = {0};
    if (in->go)
        *out = t->item->kind == FAILURE_PANIC ? go_panic_find(t, in, &all) : go_fail_find(t, in, &all);
    else if (language == FAILING_PYTHON && inspector_knows_tasks(in))
        *out = python_raise_find(t, in, &all);
    else if (language == FAILING_JAVA && inspector_knows_tasks(in))
        *out = java_throw_find(t, in);
    const bool is_complete = !inspector_is_lost(in);
    free(all.call);
    inspector_close(in);
    return is_complete;
}

static struct stack_trace goroutine_trace(struct inspector *in, uint64_t task)
{
    struct stack_trace trace = {0};
    if (inspector_task(in) == task) {
        inspector_trace(in, false, &trace);
        return trace;
    }

    struct goroutine *g;
    for (size_t i = goroutines_read(&in->runtime, tracer_memory(in->tracer), &g); i-- > 0;) {
        if (g[i].id == task)
            stack_trace_go(in->go, tracer_memory(in->tracer), g[i].place, &trace);
    }
    free(g);
    return trace;
}

static size_t task_frames(struct inspector *in, uint64_t task, const struct stack_frame **frame)
{
    if (!in->go) {
        const struct tracer_thread *thread;
        for (size_t i = tracer_threads(in->tracer, &thread); i-- > 0;) {
            if (thread[i].number + 1 == task)
                return python_frames(in, thread[i].registers.thread_pointer, frame);
        }
        return 0;
    }
    const struct stack_trace trace = goroutine_trace(in, task);
    return inspector_name(in, &trace, frame);
}

/* Runs on to the task's failure. False: it did not come. */
static bool failure_trace(const struct failing_test *t, struct inspector *in, uint64_t task, struct stack_trace *out)
{
    if (!inspector_run_to(in, task, inspector_go_function(in, GO_FAIL), TRACER_NO_EVENT))
        return false;
    const struct stack_frame *frame;
    inspector_trace(in, false, out);
    const size_t frames = inspector_name(in, out, &frame);
    return fit_of(t->item, frame, frames) & FITS_LINE;
}

/* Whether the function that fails is now in a loop, as one that polls is. A test function goes on to other checks after
 * a loop, so there the failing line must precede the present one. */
static bool go_is_polling(const struct failing_test *t, struct inspector *in, uint64_t task)
{
    const uint64_t now = inspector_now(in);
    struct stack_trace waiting = goroutine_trace(in, task);
    struct stack_trace failed;
    if (!waiting.depth || !failure_trace(t, in, task, &failed))
        return false;

    uint64_t caller = 0;
    while (waiting.depth > 1 && failed.depth > 1 && waiting.pc[waiting.depth - 1] == failed.pc[failed.depth - 1]) {
        caller = waiting.pc[--waiting.depth];
        failed.depth--;
    }
    const uint64_t call = waiting.pc[waiting.depth - 1];
    const struct stack_frame *frame;
    size_t frames = inspector_frames_at(in, failed.pc[failed.depth - 1], &frame);
    if (!caller || waiting.depth < 2 || !(fit_of(t->item, frame, frames) & FITS_LINE))
        return false;
    frames = inspector_frames_at(in, call, &frame);
    const bool is_test_function = text_is(inspector_go_name(in, caller), "testing.tRunner");
    if (!frames || (is_test_function && frame[frames - 1].frame.line < t->item->line))
        return false;

    const uint64_t end = in->stop->event + 1;
    unsigned rounds = 0;
    const bool is_back = inspector_goto(in, inspector_event_at(in, now - MIN(now, POLLS_WITHIN)));
    inspector_break(in, call + 1);
    while (is_back && rounds < POLLS_LEAST && inspector_next_hit(in, end))
        rounds += inspector_task(in) == task;
    return rounds == POLLS_LEAST;
}

bool failing_line_was_running(const struct failing_test *t, uint64_t task, uint64_t time)
{
    const enum failing_language language = failing_language(t);
    struct inspector *in =
        language == FAILING_GO || language == FAILING_PYTHON ? replay_open(t, t->item->process) : NULL;
    if (!in)
        return false;

    const struct stack_frame *frame = NULL;
    inspector_read_times(in);
    const uint64_t next = time > in->begin ? inspector_event_at(in, time - in->begin) : 0;
    const bool is_there = next && inspector_knows_tasks(in) && inspector_goto(in, next - 1);
    const size_t frames = is_there ? task_frames(in, task, &frame) : 0;
    const bool was_running =
        fit_of(t->item, frame, frames) & FITS_LINE || (frames && in->go && go_is_polling(t, in, task));
    inspector_close(in);
    return was_running;
}

static bool is_unwinding_panic(struct inspector *in)
{
    const struct stack_frame *frame;
    for (size_t i = inspector_frames(in, false, &frame); i-- > 0;) {
        if (!strcmp(frame[i].frame.function, GO_PANIC))
            return true;
    }
    return false;
}

bool failing_go_test_was_over(const struct failing_test *t, uint32_t process, uint64_t event)
{
    struct inspector *in = replay_open(t, process);
    if (!in)
        return false;

    inspector_break(in, inspector_go_function(in, GO_FAIL));
    inspector_break(in, inspector_go_function(in, "testing.removeAll"));
    const bool was_over = in->points && inspector_next_hit(in, event) && !is_unwinding_panic(in);
    inspector_close(in);
    return was_over;
}
