/* The Java frames of a stopped HotSpot JVM, from its memory. A thread that has left Java has an anchor at its last Java
 * frame. The interpreter's frames are a chain. A compiled frame has a fixed size, and its code lists the methods that
 * are inlined at each call. The walk ends at the first frame that does not fit, so it reports no wrong caller. */
#include <stdio.h>
#include <string.h>

#include "replay/java_layout.h"
#include "replay/stack.h"
#include "util/text.h"

#define WORD 8
#define THREADS_MOST 65536
#define HEAPS_MOST 8
#define FRAMES_MOST 1024
#define INLINED_MOST 128
#define CALLS_MOST 65536 /* in one compiled method */
#define FREE_SEGMENT 0xff

/* Words from a frame pointer, as in src/hotspot/cpu/x86/frame_x86.hpp. */
enum { LINK = 0, RETURN = 1, CALLER_STACK = -1, METHOD = -3, CALL_WRAPPER = -6, BYTECODE = -8 };

struct walk {
    struct stack *stack;
    const struct hotspot *vm;
    uint64_t at[JAVA_SLOTS];
    uint64_t sp, fp, pc; /* of the current frame */
};

static uint64_t field_read(const struct walk *w, uint64_t object, enum java_slot field, size_t size)
{
    return hotspot_number(w->vm, object + w->at[field], size);
}

static uint64_t pointer_read(const struct walk *w, uint64_t object, enum java_slot field)
{
    return field_read(w, object, field, WORD);
}

static uint64_t word_read(const struct walk *w, uint64_t base, int64_t index)
{
    return hotspot_number(w->vm, base + (uint64_t)(index * WORD), WORD);
}

/* ---- methods and lines ---- */

/* UNSIGNED5, as in src/hotspot/share/utilities/unsigned5.hpp. Since JDK 20, each byte is 1 higher. */
static uint32_t packed_take(const struct walk *w, uint64_t *at)
{
    const uint32_t excess = field_read(w, 0, JAVA_RELEASE, 4) >= 20;
    uint32_t value = 0;
    for (unsigned i = 0; i < 5; i++) {
        const uint32_t byte = (uint32_t)hotspot_number(w->vm, (*at)++, 1);
        value += (byte - excess) << 6 * i;
        if (byte < 192)
            break;
    }
    return value;
}

static uint32_t packed_take_signed(const struct walk *w, uint64_t *at)
{
    const uint32_t value = packed_take(w, at);
    return value >> 1 ^ -(value & 1);
}

/* The table follows the bytecodes. Its entries are differences, and need not be in order. */
static unsigned line_find(const struct walk *w, uint64_t code, uint32_t wanted)
{
    if (!(field_read(w, code, JAVA_CODE_FLAGS, 1) & JAVA_HAS_LINES))
        return 0;

    uint64_t at = code + w->at[JAVA_CODE_HEAD] + field_read(w, code, JAVA_CODE_LENGTH, 2);
    uint32_t index = 0, line = 0, best_index = 0, best_line = 0;
    for (size_t left = UINT16_MAX, byte; left && (byte = hotspot_number(w->vm, at++, 1)); left--) {
        index += byte == 0xff ? packed_take_signed(w, &at) : (uint32_t)byte >> 3;
        line += byte == 0xff ? packed_take_signed(w, &at) : (uint32_t)byte & 7;
        if (index == wanted)
            return line;
        if (index < wanted && index >= best_index) {
            best_index = index;
            best_line = line;
        }
    }
    return best_line;
}

static void symbol_read(const struct walk *w, uint64_t symbol, char *out, size_t size)
{
    const size_t length = symbol ? field_read(w, symbol, JAVA_SYMBOL_LENGTH, 2) : 0;
    hotspot_text(w->vm, symbol + w->at[JAVA_SYMBOL_BODY], out, length < size ? length + 1 : size);
}

static void constant_read(const struct walk *w, uint64_t pool, uint64_t index, char *out, size_t size)
{
    symbol_read(w, index ? word_read(w, pool + w->at[JAVA_POOL_HEAD], (int64_t)index) : 0, out, size);
}

/* The JVM names the classes that it makes for lambdas by their address. Java's own stack traces leave them out too. */
static bool is_of_runtime(const char *class)
{
    char name[sizeof((struct replay_frame *)0)->file + sizeof ".method"];
    snprintf(name, sizeof name, "%s.method", class);
    for (char *slash = name; (slash = strchr(slash, '/'));)
        *slash = '.';
    return strstr(class, "+0x") || program_owner(NULL, NULL, name) == CODE_RUNTIME;
}

/* Adds the frame, unless it is the JDK's own. False: that is no place in a method. */
static bool method_add(struct walk *w, uint64_t method, uint64_t index)
{
    struct replay_frame f = {.object = FRAME_OF_JAVA};
    char class[sizeof f.file], name[sizeof f.function], file[sizeof f.file];
    const uint64_t code = pointer_read(w, method, JAVA_METHOD_CODE);
    const uint64_t pool = pointer_read(w, code, JAVA_CODE_POOL);
    const uint64_t length = field_read(w, code, JAVA_CODE_LENGTH, 2); /* A native method has no bytecodes. */
    symbol_read(w, pointer_read(w, pointer_read(w, pool, JAVA_POOL_CLASS), JAVA_CLASS_SYMBOL), class, sizeof class);
    constant_read(w, pool, field_read(w, code, JAVA_CODE_NAME, 2), name, sizeof name);
    if (!*class || !*name || (length && index >= length) || w->stack->frames == FRAMES_MAX)
        return false;
    if (!length || is_of_runtime(class))
        return true;

    const char *simple = text_base_name(class);
    constant_read(w, pool, field_read(w, pool, JAVA_POOL_FILE, 2), file, sizeof file);
    if (snprintf(f.function, sizeof f.function, "%s.%s", simple, name) < 0)
        return false;
    if (*file && snprintf(f.file, sizeof f.file, "%.*s%s", (int)(simple - class), class, file) < (int)sizeof f.file)
        f.line = line_find(w, code, (uint32_t)index);
    w->stack->frame[w->stack->frames++] = (struct stack_frame){.frame = f};
    return true;
}

/* ---- compiled code ---- */

/* Each byte of a heap's map says how many segments to go back towards the start of the block. 0: there is no code. */
static uint64_t blob_in_heap(const struct walk *w, uint64_t heap)
{
    const uint64_t low = pointer_read(w, heap + w->at[JAVA_HEAP_MEMORY], JAVA_SPACE_LOW);
    if (w->pc < low || w->pc >= pointer_read(w, heap + w->at[JAVA_HEAP_MEMORY], JAVA_SPACE_HIGH))
        return 0;

    const uint64_t map = pointer_read(w, heap + w->at[JAVA_HEAP_MAP], JAVA_SPACE_LOW);
    const unsigned shift = field_read(w, heap, JAVA_HEAP_SHIFT, 4) & 63;
    uint64_t segment = (w->pc - low) >> shift;
    for (uint64_t back; (back = hotspot_number(w->vm, map + segment, 1)); segment -= back) {
        if (back == FREE_SEGMENT || back > segment)
            return 0;
    }
    return low + (segment << shift) + w->at[JAVA_BLOCK_HEAD];
}

static uint64_t blob_find(const struct walk *w)
{
    const uint64_t heaps = pointer_read(w, 0, JAVA_HEAPS);
    const uint64_t count = field_read(w, heaps, JAVA_ARRAY_LENGTH, 4);
    uint64_t blob = 0;
    for (int i = 0; i < HEAPS_MOST && (uint64_t)i < count && !blob; i++)
        blob = blob_in_heap(w, word_read(w, pointer_read(w, heaps, JAVA_ARRAY_DATA), i));
    return blob;
}

/* The addresses of the parts of a compiled method. */
struct compiled {
    uint64_t code;
    uint64_t calls, calls_end; /* its PcDescs */
    uint64_t scopes;
    uint64_t methods;
    uint64_t deoptimizer;
};

/* The tables were inside the method's block until JDK 22. All is zero for a layout that is neither that nor the one of
 * JDK 25. */
static struct compiled compiled_read(const struct walk *w, uint64_t blob)
{
    const uint64_t calls = field_read(w, blob, JAVA_CALLS_OFFSET, 4);
    if (w->at[JAVA_INNER_SCOPES] != HOTSPOT_ABSENT)
        return (struct compiled){
            .code = pointer_read(w, blob, JAVA_INNER_CODE),
            .calls = blob + calls,
            .calls_end = blob + field_read(w, blob, JAVA_INNER_CALLS_END, 4),
            .scopes = pointer_read(w, blob, JAVA_INNER_SCOPES),
            .methods = blob + field_read(w, blob, JAVA_INNER_METHODS, 4),
            .deoptimizer = pointer_read(w, blob, JAVA_INNER_DEOPTIMIZER),
        };
    if (w->at[JAVA_OUTER_MUTABLE] == HOTSPOT_ABSENT)
        return (struct compiled){0};

    const uint64_t tables = pointer_read(w, blob, JAVA_OUTER_IMMUTABLE);
    const uint64_t scopes = tables + field_read(w, blob, JAVA_OUTER_SCOPES, 4);
    return (struct compiled){
        .code = blob + field_read(w, blob, JAVA_OUTER_CODE, 4),
        .calls = tables + calls,
        .calls_end = scopes,
        .scopes = scopes,
        .methods = pointer_read(w, blob, JAVA_OUTER_MUTABLE) + field_read(w, blob, JAVA_OUTER_RELOCATIONS, 4),
        .deoptimizer = blob + field_read(w, blob, JAVA_OUTER_DEOPTIMIZER, 4),
    };
}

/* The offset of the innermost scope at the frame's call; 0: there is none. If the JVM has discarded the code, the frame
 * returns to a handler, and holds the address that it had. */
static uint64_t scope_find(const struct walk *w, uint64_t blob, const struct compiled *c)
{
    const uint64_t saved = w->sp + field_read(w, blob, JAVA_SAVED_PC, 4);
    const uint64_t pc = w->pc == c->deoptimizer ? word_read(w, saved, 0) : w->pc;
    uint64_t call = c->calls;
    for (size_t left = CALLS_MOST; left && call < c->calls_end; left--, call += w->at[JAVA_CALL_SIZE]) {
        if (c->code + field_read(w, call, JAVA_CALL_OFFSET, 4) == pc)
            return field_read(w, call, JAVA_CALL_SCOPE, 4);
    }
    return 0;
}

/* A scope begins with the offset of its caller's scope, the number of its method from 1, and its bytecode's index plus
 * 1. The outermost scope must be the compiled method itself, or the tables were misread. */
static bool scopes_add(struct walk *w, uint64_t blob)
{
    const struct compiled c = compiled_read(w, blob);
    const size_t known = w->stack->frames;
    uint64_t method = 0;
    uint64_t scope = scope_find(w, blob, &c);
    for (size_t left = INLINED_MOST; scope && left; left--) {
        uint64_t at = c.scopes + scope;
        const uint64_t caller = packed_take(w, &at);
        method = word_read(w, c.methods, (int64_t)packed_take(w, &at) - 1);
        if (!method_add(w, method, packed_take(w, &at) - 1))
            break;
        scope = caller;
    }
    const bool is_whole = !scope && method && method == pointer_read(w, blob, JAVA_BLOB_METHOD);
    if (!is_whole)
        w->stack->frames = known;
    return is_whole;
}

/* ---- the walk: each step moves to the caller, and returns false if there is none ---- */

static bool anchor_step(struct walk *w, uint64_t anchor)
{
    w->sp = pointer_read(w, anchor, JAVA_ANCHOR_SP);
    w->fp = pointer_read(w, anchor, JAVA_ANCHOR_FP);
    w->pc = pointer_read(w, anchor, JAVA_ANCHOR_PC) ?: word_read(w, w->sp, -1);
    return w->sp != 0;
}

static bool interpreted_step(struct walk *w)
{
    const uint64_t method = word_read(w, w->fp, METHOD);
    const uint64_t bytecodes = pointer_read(w, method, JAVA_METHOD_CODE) + w->at[JAVA_CODE_HEAD];
    if (!method_add(w, method, word_read(w, w->fp, BYTECODE) - bytecodes))
        return false;
    w->sp = word_read(w, w->fp, CALLER_STACK);
    w->pc = word_read(w, w->fp, RETURN);
    w->fp = word_read(w, w->fp, LINK);
    return true;
}

static bool frame_step(struct walk *w)
{
    if (w->pc == pointer_read(w, 0, JAVA_CALL_RETURN)) /* Native code called Java here, as reflection does. */
        return anchor_step(w, word_read(w, w->fp, CALL_WRAPPER) + w->at[JAVA_WRAPPER_ANCHOR]);

    char kind[sizeof "native nmethod"];
    const uint64_t blob = blob_find(w);
    if (!blob)
        return false;
    hotspot_text(w->vm, pointer_read(w, blob, JAVA_BLOB_NAME), kind, sizeof kind);
    if (text_is(kind, "Interpreter"))
        return interpreted_step(w);

    /* The other kinds are the JVM's stubs, and its wrappers of native methods. */
    const int32_t words = (int32_t)field_read(w, blob, JAVA_BLOB_FRAME, 4);
    if (words <= 0 || (text_is(kind, "nmethod") && !scopes_add(w, blob)))
        return false;
    w->sp += (uint64_t)words * WORD;
    w->pc = word_read(w, w->sp, -1);
    w->fp = word_read(w, w->sp, -2);
    return true;
}

/* The JVM knows a thread by pthread_self(3), which is the thread pointer. */
static uint64_t thread_find(const struct walk *w, uint64_t pointer)
{
    const uint64_t list = pointer_read(w, 0, JAVA_THREADS);
    const uint64_t count = field_read(w, list, JAVA_LIST_LENGTH, 4);
    for (int i = 0; pointer && i < THREADS_MOST && (uint64_t)i < count; i++) {
        const uint64_t thread = word_read(w, pointer_read(w, list, JAVA_LIST_DATA), i);
        if (pointer_read(w, pointer_read(w, thread, JAVA_THREAD_OS), JAVA_OS_PTHREAD) == pointer)
            return thread;
    }
    return 0;
}

void stack_java(struct stack *s, const struct stack_process *p)
{
    const struct hotspot vm = {p->memory, s->java_fields, s->java_types};
    struct walk w = {s, .vm = &vm};
    const uint64_t thread = java_frames_layout(&vm, w.at) ? thread_find(&w, p->file->thread_pointer) : 0;
    bool goes_on = thread && anchor_step(&w, thread + w.at[JAVA_THREAD_ANCHOR]);
    for (size_t left = FRAMES_MOST; goes_on && left; left--)
        goes_on = frame_step(&w);
}
