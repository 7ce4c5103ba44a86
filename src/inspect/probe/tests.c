#include "probe/tests.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "program/rust.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#define CALL 0xe8
#define SHIM_SIZE 96 /* bytes of the function through which Rust calls a test */

enum hook { HOOK_GO_TEST, HOOK_GO_SUBTEST_ENDED, HOOK_GO_PARALLEL, HOOK_GOROUTINE, HOOK_NATIVE_TEST, HOOKS };

struct test {
    struct test_scope scope;
    uint32_t thread; /* outside Go: where and when it began */
    uint64_t event;
};

struct thread_origin {
    uint32_t parent;
    uint64_t event;
};

struct tests {
    struct store *store;
    const struct store_process *process;
    const struct suite *suite; /* NULL unless the process runs some of its tests */
    struct test_scope printed; /* the latest that was asked for */
    struct sites hook[HOOKS];
    struct test **test;
    size_t count;
    uint32_t runs;

    struct map by_address; /* of a testing.T */
    struct map by_task;    /* filled once tests run in parallel */
    struct test *current;  /* the latest that began or went on */
    bool are_parallel;

    bool has_read_threads;
    struct map origin; /* by thread */
};

static void hook_set(struct tests *t, struct session *s, enum hook hook, bool is_after)
{
    session_add_all(s, &t->hook[hook], is_after, &t->hook[hook]);
}

struct tests *tests_create(struct session *s, struct program *p, struct store *store, const struct suite *suite,
                           const struct store_process *process)
{
    struct tests *t = xcalloc(1, sizeof *t);
    t->store = store;
    t->process = process;
    if (suite && suite_has_program(suite, process->number)) {
        t->suite = suite;
    } else if (p->go) {
        resolve_place(p, "tRunner(t *T, f pointer)", "testing", NULL, &t->hook[HOOK_GO_TEST]);
        resolve_place(p, "(*T).Run(t *T, ...)", "testing", NULL, &t->hook[HOOK_GO_SUBTEST_ENDED]);
        resolve_place(p, "(*T).Parallel(t *T)", "testing", NULL, &t->hook[HOOK_GO_PARALLEL]);
    } else {
        symbols_resolve(p, "4test28__rust_begin_short_backtrace", &t->hook[HOOK_NATIVE_TEST]);
        symbols_resolve(p, "4test28___rust_begin_short_backtrace", &t->hook[HOOK_NATIVE_TEST]);
        symbols_resolve(p, "_ZN7testing8TestInfo3RunEv", &t->hook[HOOK_NATIVE_TEST]);
    }
    for (enum hook hook = 0; hook < HOOKS; hook++)
        hook_set(t, s, hook, hook == HOOK_GO_SUBTEST_ENDED);
    return t;
}

void tests_destroy(struct tests *t)
{
    if (!t)
        return;
    for (size_t i = 0; i < HOOKS; i++)
        sites_fini(&t->hook[i]);
    for (size_t i = 0; i < t->count; i++)
        free(t->test[i]);
    free(t->test);
    map_fini(&t->by_address);
    map_fini(&t->by_task);
    map_free(&t->origin);
    free(t);
}

static struct test *test_add(struct tests *t, const struct hit *h)
{
    struct test *test = *ARRAY_ADD(t->test, t->count) = xcalloc(1, sizeof *test);
    test->thread = h->thread;
    test->event = h->event;
    return test;
}

/* ---- Go ---- */

static uint64_t variable_address(struct hit *h, const char *name)
{
    struct value v;
    uint64_t address;
    return hit_find(h, h->reader, name, &v) && value_identity(h->reader, v, &address) ? address : 0;
}

static void task_enter(struct tests *t, uint64_t task, struct test *test)
{
    if (test && t->are_parallel)
        map_put(&t->by_task, task, test);
    else
        map_remove(&t->by_task, task);
}

static void go_test_begin(struct tests *t, struct hit *h)
{
    struct value self, field;
    const char *name;
    size_t length;
    uint64_t parent;
    if (!hit_find(h, h->reader, "t", &self) || !value_field(h->reader, self, "name", &field) ||
        !value_bytes(h->reader, field, &name, &length) || !value_field(h->reader, self, "parent", &field) ||
        !value_identity(h->reader, field, &parent))
        return;

    const struct test *outer = map_get(&t->by_address, parent);
    struct test *test = test_add(t, h);
    text_copy(name, test->scope.name, sizeof test->scope.name);
    if (length >= sizeof test->scope.name) /* Long names may differ only at their ends. */
        snprintf(test->scope.name + sizeof test->scope.name - 12, 12, "#%u", (unsigned)t->count);
    if (length)
        test->scope.run = outer && outer->scope.run ? outer->scope.run : ++t->runs;
    map_put(&t->by_address, variable_address(h, "t"), test);
}

/* While one test runs at a time, every goroutine works for it. After that, a goroutine belongs to the test of the
 * goroutine that started it. Following those costs two stops each, so it begins only now. */
static void parallel_begin(struct tests *t, struct hit *h)
{
    if (t->are_parallel)
        return;
    t->are_parallel = true;
    resolve_place(h->program, "newproc1(f pointer, parent pointer, ...) (child pointer)", "runtime", NULL,
                  &t->hook[HOOK_GOROUTINE]);
    hook_set(t, h->session, HOOK_GOROUTINE, true);
}

/* ---- Rust and C++ ---- */

/* "kv::tests::vote::{{closure}}" is the test "tests::vote". */
static void rust_name_write(const char *symbol, char out[TEST_NAME])
{
    char name[2 * TEST_NAME];
    const char *closure = rust_name(symbol, name, sizeof name) ? strstr(name, "::{{closure}}") : NULL;
    const char *path = closure ? strstr(name, "::") + strlen("::") : NULL;
    if (closure && path < closure)
        snprintf(out, TEST_NAME, "%.*s", (int)(closure - path), path);
}

/* The harness gets the address of a shim, which calls a closure inside the test function. */
static void rust_name_find(struct hit *h, uint64_t shim, char out[TEST_NAME])
{
    uint8_t code[SHIM_SIZE];
    if (!symbol_at(h->program, shim) || !reader_read(h->reader, shim, code, sizeof code))
        return;
    for (size_t at = 0; at + 5 <= sizeof code && !*out; at++) {
        const uint64_t target = shim + at + 5 + (uint64_t)(int64_t)(int32_t)le32(code + at + 1);
        const char *called = code[at] == CALL ? symbol_at(h->program, target) : NULL;
        if (called)
            rust_name_write(called, out);
    }
}

static void native_test_begin(struct tests *t, struct hit *h)
{
    struct test_scope *scope = &test_add(t, h)->scope;
    scope->run = ++t->runs;
    rust_name_find(h, h->machine.stop->registers.value[RSI], scope->name);
    if (!*scope->name)
        snprintf(scope->name, sizeof scope->name, "test %u", scope->run);
}

/* A new thread may report its id before the call that made it has returned. */
static void threads_read(struct tests *t)
{
    struct stream *stream = stream_open(t->store, t->process->number, NULL);
    struct map made = {0}, started = {0}; /* by thread id: the origin; the thread's number, plus 1 */
    struct trace_event e;
    t->has_read_threads = true;
    while (stream && stream_next(stream, &e, NULL) > 0) {
        const bool is_clone = (e.call == SYS_clone || e.call == SYS_clone3) && e.complete && e.result > 0;
        if (!is_clone && e.code != TRACE_THREAD_START)
            continue;

        const uint64_t tid = (uint64_t)(is_clone ? e.result : e.field[1]);
        if (is_clone) {
            free(map_remove(&made, tid));
            map_put(&made, tid, xmemdup(&(struct thread_origin){e.thread, e.sequence}, sizeof(struct thread_origin)));
        } else {
            map_put(&started, tid, (void *)(uintptr_t)(e.field[0] + 1));
        }
        if (map_get(&made, tid) && map_get(&started, tid)) {
            const uint64_t thread = (uintptr_t)map_remove(&started, tid) - 1;
            free(map_remove(&t->origin, thread));
            map_put(&t->origin, thread, map_remove(&made, tid));
        }
    }
    map_free(&made);
    map_fini(&started);
    stream_close(stream);
}

/* A thread belongs to the test that it runs, or else to the test that started it. */
static const struct test *thread_test(struct tests *t, uint32_t thread, uint64_t event)
{
    for (;;) {
        for (size_t i = t->count; i-- > 0;) {
            if (t->test[i]->thread == thread && t->test[i]->event <= event)
                return t->test[i];
        }
        if (!t->has_read_threads)
            threads_read(t);
        const struct thread_origin *origin = map_get(&t->origin, thread);
        if (!origin || origin->parent >= thread)
            return NULL;
        thread = origin->parent;
        event = origin->event;
    }
}

/* ---- all ---- */

bool tests_hit(struct tests *t, const void *cookie, struct hit *h)
{
    enum hook hook = 0;
    while (hook < HOOKS && cookie != &t->hook[hook])
        hook++;
    if (hook == HOOKS)
        return false;

    if (hook == HOOK_NATIVE_TEST) {
        native_test_begin(t, h);
    } else if (hook == HOOK_GOROUTINE) {
        task_enter(t, variable_address(h, "child"), map_get(&t->by_task, variable_address(h, "parent")));
    } else {
        if (hook == HOOK_GO_TEST)
            go_test_begin(t, h);
        if (hook == HOOK_GO_PARALLEL)
            parallel_begin(t, h);
        t->current = map_get(&t->by_address, variable_address(h, "t"));
        task_enter(t, h->task, t->current);
    }
    return true;
}

static const struct test_scope *printed_scope(struct tests *t, const struct hit *h)
{
    const struct suite_test *test = suite_test_at(t->suite, t->process->number, h->event);
    if (!test || !suite_is_in_program(t->suite, t->process->number, test))
        return NULL;
    if (t->printed.unit != test->number) {
        t->printed = (struct test_scope){.run = test->number, .unit = test->number, .is_printed = true};
        text_copy(test->name, t->printed.name, sizeof t->printed.name);
    }
    return &t->printed;
}

const struct test_scope *tests_scope(struct tests *t, const struct hit *h)
{
    static const struct test_scope outside = {0};
    if (t && t->suite)
        return printed_scope(t, h) ?: &outside;
    if (!t || !t->count)
        return &outside;
    const struct test *test = h->program->go ? map_get(&t->by_task, h->task) : thread_test(t, h->thread, h->event);
    if (!test)
        test = t->current;
    return test ? &test->scope : &outside;
}

bool test_scopes_nest(const struct test_scope *a, const struct test_scope *b)
{
    if (!a->run || !b->run)
        return true;
    size_t same = 0;
    while (a->name[same] && a->name[same] == b->name[same])
        same++;
    const char rest[2] = {a->name[same], b->name[same]};
    return a->run == b->run && (!rest[0] || !rest[1]) && (!(rest[0] | rest[1]) || (rest[0] | rest[1]) == '/');
}
