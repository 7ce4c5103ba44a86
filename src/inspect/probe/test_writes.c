#include "probe/test_writes.h"

#include <assert.h>
#include <dwarf.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "probe/call_samples.h"
#include "program/owner.h"
#include "program/scopes.h"
#include "trace/operand.h"
#include "tracer/queue.h"
#include "tracer/tracer_stack.h"
#include "util/alloc.h"
#include "util/text.h"

/* A store that misses all nodes so often is taken for a loop's counter or the like. A stop costs about 20 us. */
#define MISSES_MOST 500
#define STACK_WORDS 8192 /* that are searched for the functions which already run */

struct test_function {
    const struct debug_object *object;
    Dwarf_Die die;
    uint64_t from, to; /* All of its code lies between these addresses. */
    bool is_watched;
};

struct stop {
    struct site site; /* comes first, so that a hit's site is its stop */
    enum { STOP_ENTRY, STOP_STORE, STOP_STORED } kind;
    struct test_function *function;
    uint8_t code[OPERAND_CODE];
    unsigned misses;
    bool has_next; /* A STOP_STORED follows it. */
};

struct test_writes {
    char subject[PATH_MAX]; /* the file that declares the node's type; "" if the node is a set of globals */
    bool has_begun;
    struct test_function *function;
    size_t functions;
    struct stop **stop;
    size_t stops;
    struct map threads;        /* whose stacks were searched */
    struct unwinder *unwinder; /* made at its first use */

    struct life *written; /* by the store that is being executed; else NULL */
    const struct stop *store;
};

struct test_writes *test_writes_create(void)
{
    return xcalloc(1, sizeof(struct test_writes));
}

void test_writes_destroy(struct test_writes *w)
{
    if (!w)
        return;
    for (size_t i = 0; i < w->stops; i++)
        free(w->stop[i]);
    free(w->stop);
    free(w->function);
    map_fini(&w->threads);
    unwinder_destroy(w->unwinder);
    free(w);
}

/* ---- the test's code ---- */

static void path_complete(Dwarf_Die *die, const char *file, char out[PATH_MAX])
{
    Dwarf_Die unit;
    const bool is_relative = file && *file != '/' && dwarf_diecu(die, &unit, NULL, NULL);
    const char *directory = is_relative ? scopes_directory(&unit) : NULL;
    snprintf(out, PATH_MAX, "%s%s%s", directory ?: "", directory ? "/" : "", file ?: "");
    text_path_normalize(out);
}

/* May return NULL. */
static Dwarf_Line *line_find(struct test_function *f, uint64_t address)
{
    Dwarf_Die unit;
    const bool is_c = dwarf_diecu(&f->die, &unit, NULL, NULL) && dwarf_srclang(&unit) != DW_LANG_Rust;
    return is_c ? dwarf_getsrc_die(&unit, address - f->object->base) : NULL;
}

static bool is_of_test(struct test_function *f, uint64_t address, const char *subject)
{
    char path[PATH_MAX];
    Dwarf_Line *line = line_find(f, address);
    if (!line)
        return false;
    path_complete(&f->die, dwarf_linesrc(line, NULL, NULL), path);
    return code_tests_file(path, subject);
}

/* Returns the entry of the program's function with this number; 0 if it is inlined, or is not of a test. */
static uint64_t function_get(const struct program *p, size_t number, const char *subject, struct test_function *f)
{
    Dwarf_Addr base, entry, end;
    *f = (struct test_function){.object = p->function[number].object};
    if (!dwarf_die_addr_die(f->object->dwarf, p->function[number].address, &f->die))
        return 0;
    if (dwarf_tag(&f->die) != DW_TAG_subprogram || dwarf_ranges(&f->die, 0, &base, &entry, &end) <= 0)
        return 0;
    return is_of_test(f, entry + f->object->base, subject) ? entry + f->object->base : 0;
}

bool test_writes_are_possible(struct program *p)
{
    struct test_function f;
    if (p->go)
        return false;
    program_read_dwarf(p);
    for (size_t i = 0; i < dwarf_functions_list(p); i++) {
        if (function_get(p, i, "", &f))
            return true;
    }
    return false;
}

/* ---- stops ---- */

static void stop_add(struct test_writes *w, struct hit *h, uint64_t address, struct stop stop)
{
    stop.site = (struct site){address, .base_register = REPLAY_REGISTERS, .object = stop.function->object,
                              .function = stop.function->die};
    struct stop *kept = *ARRAY_ADD(w->stop, w->stops) = xmemdup(&stop, sizeof stop);
    session_add(h->session, &kept->site, false, w);
}

/* A library's function may be inlined into the test's, so each store's own line decides. */
static void stores_add(struct test_writes *w, struct hit *h, struct test_function *f, uint64_t from, uint64_t to)
{
    static const uint64_t no_registers[X86_REGISTERS];
    struct stop stop = {.kind = STOP_STORE, .function = f};
    for (uint64_t at = from, length = 1; at < to && length; at += length) {
        struct operand operand;
        if (!tracer_read(h->machine.tracer, at, stop.code, sizeof stop.code))
            return;
        length = instruction_read(stop.code).length;
        const bool is_store = length && operand_find(stop.code, no_registers, &operand) && operand.is_written;
        if (is_store && is_of_test(f, at, w->subject))
            stop_add(w, h, at, stop);
    }
}

/* A suite has thousands of stores, and one test executes few. So a function gets its stops when it runs. */
static void function_watch(struct test_writes *w, struct hit *h, struct test_function *f)
{
    Dwarf_Addr base, from, to;
    for (ptrdiff_t at = 0; !f->is_watched && (at = dwarf_ranges(&f->die, at, &base, &from, &to)) > 0;)
        stores_add(w, h, f, from + f->object->base, to + f->object->base);
    f->is_watched = true;
}

static void bounds_find(struct test_function *f)
{
    Dwarf_Addr base, from, to;
    f->from = UINT64_MAX;
    for (ptrdiff_t at = 0; (at = dwarf_ranges(&f->die, at, &base, &from, &to)) > 0;) {
        f->from = MIN(f->from, from + f->object->base);
        f->to = MAX(f->to, to + f->object->base);
    }
}

static void entries_add(struct test_writes *w, struct hit *h, const struct life *l)
{
    const size_t count = dwarf_functions_list(h->program);
    if (l->type->kind == TYPE_STRUCT && l->type->die.addr)
        path_complete(&l->type->die, scopes_declaration_file(&l->type->die), w->subject);
    w->has_begun = true;
    w->function = xcalloc(count + 1, sizeof *w->function);
    /* Without a subject, the Raft's own code may be in a folder of tests too. */
    for (size_t i = 0; *w->subject && i < count; i++) {
        struct test_function *f = &w->function[w->functions];
        const uint64_t entry = function_get(h->program, i, w->subject, f);
        if (!entry)
            continue;
        bounds_find(f);
        stop_add(w, h, entry, (struct stop){.kind = STOP_ENTRY, .function = f});
        w->functions++;
    }
}

/* May return NULL. */
static struct test_function *function_at(const struct test_writes *w, uint64_t address)
{
    for (struct test_function *f = w->function; f < w->function + w->functions; f++) {
        if (address >= f->from && address < f->to && dwarf_haspc(&f->die, address - f->object->base) > 0)
            return f;
    }
    return NULL;
}

static void function_at_watch(struct test_writes *w, struct hit *h, uint64_t address)
{
    struct test_function *f = function_at(w, address);
    if (f)
        function_watch(w, h, f);
}

/* Any word of the stack may be a return address. A wrong one only adds stops. */
static void running_watch(struct test_writes *w, struct hit *h)
{
    const uint64_t *registers = h->machine.stop->registers.value;
    uint64_t *word = xcalloc(STACK_WORDS, sizeof *word);
    const size_t count =
        tracer_read(h->machine.tracer, registers[RSP], word, STACK_WORDS * sizeof *word) / sizeof *word;
    map_put(&w->threads, h->task, w);
    function_at_watch(w, h, registers[RIP]);
    for (size_t i = 0; i < count; i++) {
        if (word[i] > UINT16_MAX)
            function_at_watch(w, h, word[i]);
    }
    free(word);
}

/* ---- hits ---- */

/* Whether the project's other code has called the test's code. */
static bool is_in_callback(struct test_writes *w, const struct hit *h)
{
    struct stack_trace trace = {0};
    w->unwinder = w->unwinder ?: tracer_unwinder(h->machine.tracer);
    if (w->unwinder)
        unwinder_trace(w->unwinder, tracer_memory(h->machine.tracer), h->machine.stop->registers.value, &trace);

    for (size_t i = 1; i < trace.depth; i++) {
        const struct stack_frame *frame;
        const size_t count = unwinder_name(w->unwinder, &(struct stack_trace){{trace.pc[i]}, .depth = 1}, &frame);
        const bool is_of_project = count && frame[count - 1].owner == CODE_PROJECT && frame[count - 1].frame.line;
        if (is_of_project && !function_at(w, trace.pc[i]))
            return true;
    }
    return false;
}

/* Without `address`, any node of the process will do. A node that has no sample yet is still being set up or loaded. */
static struct life *life_at(const struct nodes *n, const struct hit *h, const uint64_t *address)
{
    struct life *any = NULL;
    for (size_t i = n->lives; i-- > 0 && n->life[i]->process == h->process;) {
        struct life *l = n->life[i];
        if (l->is_gone || !l->type || (address && !l->is_announced))
            continue;
        if (!address || *address - l->address < l->type->size)
            return l;
        any = l;
    }
    /* A log lies outside its node. An automatic sample reads all nodes, so it need not know whose log that is. */
    if (!any || !n->now->calls || !call_samples_have_read(n, *address))
        return NULL;
    return is_in_callback(n->now->test_writes, h) ? NULL : any; /* A test may provide the storage. */
}

/* Returns whether the sample shows a change. */
static bool node_sample(struct action *a)
{
    const size_t facts = a->nodes->facts;
    if (a->nodes->now->calls) {
        tracer_queue_while(a->hit->machine.tracer, NULL, 0);
        call_samples_at_place(a, false);
    } else {
        action_sample(a);
    }
    return a->nodes->facts > facts;
}

static bool is_site(void *wanted, const struct site *site, const void *cookie)
{
    (void)cookie;
    return site == wanted;
}

static void write_begin(struct action *a, struct stop *stop)
{
    struct test_writes *w = a->nodes->now->test_writes;
    struct operand operand;
    const bool has_operand = operand_find(stop->code, a->hit->machine.stop->registers.value, &operand);
    a->life = has_operand ? life_at(a->nodes, a->hit, &operand.address) : NULL;
    if (!a->life) {
        if (++stop->misses == MISSES_MOST)
            session_remove(a->hit->session, is_site, &stop->site);
        return;
    }

    stop->misses = 0;
    node_sample(a);
    w->written = a->life;
    w->store = stop;
    if (!stop->has_next)
        stop_add(w, a->hit, stop->site.address + instruction_read(stop->code).length,
                 (struct stop){.kind = STOP_STORED, .function = stop->function});
    stop->has_next = true;
}

static void write_end(struct action *a)
{
    struct nodes *n = a->nodes;
    struct test_writes *w = n->now->test_writes;
    const size_t first_fact = n->facts;
    a->life = w->written;
    w->written = NULL;
    if (a->life->is_gone || !node_sample(a))
        return;

    char reason[200];
    int number = 0;
    Dwarf_Line *line = line_find(w->store->function, w->store->site.address);
    assert(line); /* The store was chosen by its line. */
    dwarf_lineno(line, &number);
    snprintf(reason, sizeof reason, "%.100s:%d sets a node's state by hand",
             text_base_name(dwarf_linesrc(line, NULL, NULL)), number);
    a->life = n->fact[first_fact].life;
    action_abandon(a, first_fact, reason);
    n->has_test_writes = true;
}

void test_writes_watch(struct nodes *n, struct hit *h)
{
    struct test_writes *w = n->now->test_writes;
    if (tracer_hit_was_queued(h->machine.tracer))
        return;
    const struct life *first = w->has_begun ? NULL : life_at(n, h, NULL);
    if (first)
        entries_add(w, h, first);
    if (w->has_begun && !map_get(&w->threads, h->task))
        running_watch(w, h);
}

bool test_writes_are_ruled_out(const struct test_writes *w)
{
    return w->has_begun && !w->functions;
}

void test_writes_hit(struct nodes *n, struct hit *h)
{
    struct test_writes *w = n->now->test_writes;
    struct stop *stop = (struct stop *)h->site;
    struct action a;
    action_init(&a, n, h);
    if (w->written)
        write_end(&a);
    if (stop->kind == STOP_STORE)
        write_begin(&a, stop);
    if (stop->kind == STOP_ENTRY) {
        function_watch(w, h, stop->function);
        session_remove(h->session, is_site, &stop->site);
    }
}
