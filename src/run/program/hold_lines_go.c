/* The lines of a Go program, its tests, and what the shim needs to know of its runtime. */
#include "program/hold_listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "program/go_types.h"
#include "program/hold_lines.h"
#include "trace/instruction.h"
#include "trace/visit_log.h"
#include "util/alloc.h"
#include "util/text.h"

#define REGISTERS_SAVED (16 * 8) /* bytes of a sleeping goroutine's frame */
#define FRAME_MOST 192

/* One stretch of a function's code. */
struct stretch {
    uint32_t point; /* its index */
    unsigned line;
    int32_t call; /* the inlined call that it is in; -1: none */
    bool is_shuffle;
};

struct function_listing {
    struct stretch *stretch;
    size_t stretches, capacity;
};

/* ---- instructions ---- */

static bool is_readable(const struct listing *l, uint64_t at)
{
    return at >= l->low && at < l->high - LISTING_REACH;
}

static size_t reloads_skip(const uint8_t *code, size_t size)
{
    for (size_t at = 0; at < size;) {
        const struct simple_instruction in = simple_decode(code + at);
        if (!in.reloads)
            return at;
        at += in.length;
    }
    return 0;
}

/* The length of an instruction that only prepares registers, pads or jumps; 0 for others. A nop of one byte is not
 * among them: it marks an inlined call, which may be all that its line does. */
static size_t shuffle_length(const uint8_t *code)
{
    const size_t prefix = code[0] == 0x41;
    if (code[0] == 0xeb || (code[0] == 0x66 && code[1] == 0x90))
        return 2;
    if (code[0] == 0xe9 || (code[prefix] & 0xf8) == 0xb8)
        return 5 + prefix;

    /* movzx and the longer nops have the operands of a mov, after one more byte. */
    const size_t escape = (code[0] & 0xf0) == 0x40 || code[0] == 0x66;
    const bool is_nop = code[escape] == 0x0f && code[escape + 1] == 0x1f;
    if (is_nop || (code[escape] == 0x0f && code[escape + 1] == 0xb6)) {
        const uint8_t mov[INSTRUCTION_MOST] = {0x8b, code[escape + 2], code[escape + 3]};
        const struct simple_instruction in = simple_decode(mov);
        return is_nop || in.shuffles ? escape + 1 + in.length : 0;
    }
    const struct simple_instruction in = simple_decode(code);
    return in.shuffles ? in.length : 0;
}

struct go_stretch go_stretch_read(const uint8_t *code, size_t size)
{
    struct go_stretch s = {reloads_skip(code, size), .is_shuffle = true};
    for (size_t at = s.begin, length; s.is_shuffle && at < size; at += length) {
        length = shuffle_length(code + at);
        s.is_shuffle = length > 0;
    }
    return s;
}

static struct go_stretch stretch_read(const struct listing *l, uint64_t start, uint64_t end)
{
    if (!is_readable(l, start))
        return (struct go_stretch){.is_shuffle = true};
    return go_stretch_read(l->code + (start - l->low), MIN(end, l->high - LISTING_REACH) - start);
}

/* Go may preempt a goroutine at a safe point. The instruction that begins a stack check or a write barrier is not
 * marked as one, but nothing has happened yet there. */
static bool is_safe(const struct listing *l, const struct pclntab_function *f, int32_t safety, uint64_t at)
{
    const bool asks_for_barrier = is_readable(l, at) && !memcmp(l->code + (at - l->low), "\x83\x3d", 2);
    return safety == -1 || at == f->entry || asks_for_barrier;
}

/* Whether the code has `lock xadd`, or `xchg` with memory. Go inlines Unlock and atomic stores as these. */
static bool releases(const struct listing *l, uint64_t at, uint64_t end)
{
    if (at >= end || !is_readable(l, at) || !is_readable(l, end))
        return false;
    const uint8_t *code = l->code + (at - l->low);
    const uint8_t *stop = code + (end - at);
    const uint8_t *hint = code; /* Decoding all of a program would take much longer than this search. */
    while (hint < stop && *hint != 0xf0 && (*hint & 0xfe) != 0x86)
        hint++;

    for (size_t length = 1; hint < stop && code < stop && length; code += length) {
        const bool is_locked = *code == 0xf0;
        const uint8_t *opcode = code + is_locked + ((code[is_locked] & 0xf0) == 0x40);
        if (is_locked ? opcode[0] == 0x0f && opcode[1] == 0xc1 : (opcode[0] & 0xfe) == 0x86 && opcode[1] < 0xc0)
            return true;
        length = instruction_read(code).length;
    }
    return false;
}

/* ---- functions ---- */

static int by_line(const void *left, const void *right)
{
    const struct stretch *a = left;
    const struct stretch *b = right;
    if (a->line != b->line)
        return a->line < b->line ? -1 : 1;
    if (a->call != b->call)
        return a->call < b->call ? -1 : 1;
    if (a->is_shuffle != b->is_shuffle)
        return a->is_shuffle ? 1 : -1;
    return (a->point > b->point) - (a->point < b->point);
}

/* Each inlined copy of a line has its own first point. */
static void beginnings_mark(struct listing *l, struct function_listing *fl)
{
    if (fl->stretches)
        qsort(fl->stretch, fl->stretches, sizeof *fl->stretch, by_line);
    for (const struct stretch *s = fl->stretch; s < fl->stretch + fl->stretches; s++) {
        if (s == fl->stretch || s->line != s[-1].line || s->call != s[-1].call)
            l->point[s->point].flags |= POINT_FIRST | POINT_BEGINS;
        else if (!s->is_shuffle)
            l->point[s->point].flags |= POINT_BEGINS;
    }
}

/* Visits are counted only at beginnings, so the nearest one before a release stands for it. */
static void releases_move(struct listing *l, size_t first)
{
    for (size_t i = l->points; i-- > first + 1;)
        if ((l->point[i].flags & (POINT_RELEASES | POINT_BEGINS)) == POINT_RELEASES)
            l->point[i - 1].flags |= POINT_RELEASES;
}

/* Returns the key of the test that a function is, or is a function literal of; 0 for other functions. */
static uint32_t test_key(const char *name, const char *file, bool *is_literal)
{
    const char *slash = strrchr(name, '/');
    const char *own = strchr(slash ? slash : name, '.');
    if (!text_ends(file, "_test.go") || !own || !text_starts(own, ".Test"))
        return 0;

    char test[256];
    const size_t size = 1 + strcspn(own + 1, ".-");
    snprintf(test, sizeof test, "%.*s", (int)size, own);
    *is_literal = own[size] != 0;
    return strcmp(test, ".TestMain") != 0 ? schedule_key(test) | 1 : 0;
}

static void function_list(struct listing *l, const struct pclntab *t, const struct pclntab_function *f,
                          struct function_listing *fl)
{
    unsigned line;
    const char *home = pclntab_line(t, f, f->entry, &line);
    if (!home || listing_is_of_go(l, home))
        return;

    struct schedule_test test = {.entry = (uint32_t)f->entry, .first = (uint32_t)l->points};
    bool is_literal = false;
    test.key = test_key(pclntab_name(t, f), home, &is_literal);
    struct pclntab_values safety = pclntab_table(t, f, PCLNTAB_SAFETY);
    struct pclntab_values calls = pclntab_table(t, f, PCLNTAB_CALLS);
    fl->stretches = 0;
    for (struct pclntab_lines row = pclntab_lines(t, f); pclntab_lines_next(t, &row);) {
        const struct go_stretch code = stretch_read(l, row.start, row.end);
        const uint64_t at = row.start + code.begin;
        struct schedule_point *p = listing_add(l, at, row.file, row.line);
        if (l->points > test.first && releases(l, row.start, row.end))
            l->point[l->points - 1].flags |= POINT_RELEASES;
        if (!p)
            continue;

        const int32_t call = pclntab_value(t, &calls, at);
        p->flags |= is_safe(l, f, pclntab_value(t, &safety, at), at) ? POINT_SAFE : 0;
        if (test.key)
            p->flags |= POINT_IN_TEST | (call < 0 ? POINT_TEST_LINE : 0);
        ARRAY_GROW(fl->stretch, fl->stretches + 1, fl->capacity);
        fl->stretch[fl->stretches++] = (struct stretch){(uint32_t)l->points - 1, row.line, call, code.is_shuffle};
    }
    beginnings_mark(l, fl);
    releases_move(l, test.first);

    test.end = (uint32_t)l->points;
    test.is_literal = is_literal;
    if (test.key)
        *ARRAY_ADD(l->test, l->tests) = test;
}

/* ---- the runtime ---- */

static uint32_t field_offset(const struct go_types *types, const char *type_name, const char *name)
{
    struct go_field field;
    const uint64_t type = go_struct_find(types, type_name, 0);
    return type && go_field_find(types, type, name, &field) ? (uint32_t)field.offset : 0;
}

/* See shim/goroutine.h. Go links entersyscallblock only into programs that use it, as all tests do. After entersyscall
 * the processor stays idle until the runtime's monitor takes it away. */
static void sleep_find(struct schedule_go *go, const struct pclntab *t)
{
    struct pclntab_function enter;
    struct pclntab_function exit;
    struct pclntab_function debug;
    const bool can_enter =
        pclntab_lookup(t, "runtime.entersyscallblock", &enter) || pclntab_lookup(t, "runtime.entersyscall", &enter);
    if (!can_enter || !pclntab_lookup(t, "runtime.exitsyscall", &exit) ||
        !pclntab_lookup(t, "runtime.debugCallV2", &debug))
        return;

    uint64_t stop = debug.entry;
    while (stop < debug.end && pclntab_frame(t, &debug, stop) < REGISTERS_SAVED)
        stop++;
    const int32_t frame = pclntab_frame(t, &debug, stop);
    if (frame < REGISTERS_SAVED || frame > FRAME_MOST)
        return;
    go->enter = (uint32_t)enter.entry;
    go->exit = (uint32_t)exit.entry;
    go->stop = (uint32_t)stop;
    go->frame_size = (uint32_t)frame;
}

static void effects_find(struct schedule_go *go, const struct pclntab *t)
{
    static const struct {
        const char *function;
        enum visit_flag flag;
    } known[] = {
        {"runtime.ready", VISIT_WAKES},
        {"runtime.newproc", VISIT_WAKES},
        {"internal/poll.(*FD).Write", VISIT_WAKES},
        {"internal/poll.(*FD).Writev", VISIT_WAKES},
        {"internal/poll.(*FD).Close", VISIT_WAKES},
        {"runtime.gopark", VISIT_WAITS},
        {"runtime.chansend", VISIT_RELEASES},
        {"runtime.closechan", VISIT_RELEASES},
        {"runtime.selectgo", VISIT_RELEASES},
        {"sync.(*Mutex).Unlock", VISIT_RELEASES},
        {"sync.(*RWMutex).Unlock", VISIT_RELEASES},
        {"sync.(*RWMutex).RUnlock", VISIT_RELEASES},
        {"sync.(*WaitGroup).Add", VISIT_RELEASES},
        {"sync/atomic.(*Value).Store", VISIT_RELEASES},
        {"sync/atomic.StorePointer", VISIT_RELEASES},
        {"context.(*cancelCtx).cancel", VISIT_RELEASES},
    };
    _Static_assert(sizeof known / sizeof *known <= SCHEDULE_EFFECTS, "each function needs an entry");
    struct pclntab_function f;
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (pclntab_lookup(t, known[i].function, &f))
            go->effect[i] = (struct schedule_effect){(uint32_t)pclntab_body(t, &f), known[i].flag};
}

static void runtime_read(struct listing *l, const struct go_program *g)
{
    struct schedule_go *go = &l->head->go;
    struct go_types types;
    struct pclntab_function f;
    /* The register convention that keeps the goroutine in r14 came with this function, in Go 1.17. */
    if (!pclntab_lookup(&g->table, "runtime.spillArgs", &f) && g->table.version < PCLNTAB_1_18)
        return;
    if (!go_types_init(&types, g))
        return;

    go->preempt = field_offset(&types, "runtime.g", "preempt");
    go->locks = field_offset(&types, "runtime.m", "locks");
    go->id = field_offset(&types, "runtime.g", "goid");
    effects_find(go, &g->table);
    if (go->locks)
        sleep_find(go, &g->table);
    if (pclntab_lookup(&g->table, "runtime.gcStart", &f))
        go->collector = (uint32_t)pclntab_body(&g->table, &f);
    if (l->tests && pclntab_lookup(&g->table, "testing.tRunner", &f))
        go->runner = (uint32_t)pclntab_body(&g->table, &f);
}

void listing_read_go(struct listing *l, const struct go_program *g)
{
    const struct pclntab *t = &g->table;
    struct function_listing fl = {0};
    struct pclntab_function f;
    l->go = g;

    for (uint64_t i = 0; pclntab_function_at(t, i, &f); i++)
        function_list(l, t, &f, &fl);
    free(fl.stretch);
    l->head->is_go = true;
    if (l->points)
        runtime_read(l, g);
}
