/* The structures are those of Go's src/runtime/runtime2.go and chan.go. */
#include "tracer/goroutines.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/bytes.h"

#define G_BYTES 1024 /* of runtime.g, at most */
#define GOROUTINES_MOST (1u << 20)
#define VARIABLES_MOST (1u << 28)
#define NULL_PAGES 65536
#define SEMAPHORE_WORDS 64 /* of a parked stack, which hold the frame of semacquire1 */
#define QUEUE_MOST 4096
#define RACE_WORDS 256 /* that the race detector's frames take, at most */
#define RBP 6
#define R12 12
#define R14 14

/* A sync.Cond is {Locker, notifyList}, and a notifyList is {wait, notify uint32, lock, head, tail}. */
enum { COND_NOTIFY = 20, COND_HEAD = 32 };

enum { G_RUNNABLE = 1, G_RUNNING, G_SYSCALL, G_WAITING, G_COPYSTACK = 8, G_PREEMPTED, G_LEAKED, G_SCAN = 0x1000 };

/* ---- offsets ---- */

static bool offset_find(const struct go_runtime *r, uint64_t type, const char *name, uint64_t *offset)
{
    struct go_field field;
    bool is_found = go_field_find(&r->types, type, name, &field) && field.offset <= G_BYTES - 8;
    *offset = is_found ? field.offset : 0;
    return is_found;
}

static bool g_offsets_find(struct go_runtime *r)
{
    struct go_field sched;
    struct go_type type;
    uint64_t g = go_struct_find(&r->types, "runtime.g", 0);
    if (!go_type_read(&r->types, g, &type) || type.size > G_BYTES || !go_field_find(&r->types, g, "sched", &sched))
        return false;

    const char *const name[] = {"sp", "pc", "g", "bp"};
    uint64_t *const offset[] = {&r->g.sp, &r->g.pc, &r->g.self, &r->g.bp};
    for (size_t i = 0; i < sizeof name / sizeof *name; i++) {
        if (!offset_find(r, sched.type, name[i], offset[i]) || sched.offset > G_BYTES - 8 - *offset[i])
            return false;
        *offset[i] += sched.offset;
    }
    r->g.size = type.size;
    offset_find(r, g, "gopc", &r->g.started);
    offset_find(r, g, "trackingSeq", &r->g.runs);
    return offset_find(r, g, "atomicstatus", &r->g.status) && offset_find(r, g, "goid", &r->g.id) &&
           offset_find(r, g, "waiting", &r->g.waiting);
}

bool go_runtime_init(struct go_runtime *r, const struct go_program *g)
{
    *r = (struct go_runtime){0};
    if (!go_types_init(&r->types, g) || !g_offsets_find(r))
        return false;

    uint64_t sudog = go_struct_find(&r->types, "runtime.sudog", 0);
    uint64_t channel = go_struct_find(&r->types, "runtime.hchan", 0);
    return offset_find(r, sudog, "elem", &r->sudog.element) && offset_find(r, sudog, "c", &r->sudog.channel) &&
           offset_find(r, sudog, "next", &r->sudog.next) && offset_find(r, sudog, "waitlink", &r->sudog.wait_link) &&
           offset_find(r, channel, "lock", &r->channel.lock) && offset_find(r, channel, "sendq", &r->channel.senders) &&
           offset_find(r, channel, "recvq", &r->channel.receivers) &&
           offset_find(r, channel, "elemtype", &r->channel.element_type);
}

/* ---- goroutines ---- */

static bool memory_read(int memory, uint64_t address, void *to, size_t size)
{
    return pread(memory, to, size, (off_t)address) == (ssize_t)size;
}

static bool goroutine_read(const struct go_runtime *r, int memory, uint64_t address, struct goroutine *out)
{
    uint8_t g[G_BYTES] = {0};
    if (!memory_read(memory, address, g, r->g.size) || le64(g + r->g.self) != address)
        return false;

    *out = (struct goroutine){.address = address,
                              .id = le64(g + r->g.id),
                              .place = {.pc = le64(g + r->g.pc), .stack = le64(g + r->g.sp), .base = le64(g + r->g.bp)},
                              .stack_low = le64(g),
                              .stack_high = le64(g + 8),
                              .waiting = le64(g + r->g.waiting),
                              .started = r->g.started ? le64(g + r->g.started) : 0,
                              .runs = r->g.runs ? g[r->g.runs] : 0};
    switch ((uint32_t)le64(g + r->g.status) & ~(uint32_t)G_SCAN) {
    case G_RUNNABLE:
    case G_PREEMPTED: out->state = GOROUTINE_RUNNABLE; return true;
    case G_RUNNING:
    case G_COPYSTACK: out->state = GOROUTINE_RUNNING; return true;
    case G_SYSCALL: out->state = GOROUTINE_IN_CALL; return true;
    case G_WAITING:
    case G_LEAKED: out->state = GOROUTINE_WAITING; return true;
    default: return false;
    }
}

static bool points_to_goroutine(const struct go_runtime *r, int memory, uint64_t pointer)
{
    uint64_t g = go_word(memory, pointer);
    return g > NULL_PAGES && go_word(memory, g + r->g.self) == g;
}

/* runtime.allgs is the longest slice of goroutines among the global variables. */
static uint64_t all_find(const struct go_runtime *r, int memory)
{
    uint64_t found = 0, longest = 0;
    for (size_t k = 0; k < 2; k++) {
        const struct go_range range = r->types.program->variables[k];
        uint64_t *word = range.size < VARIABLES_MOST ? xmalloc(range.size + 1) : NULL;
        size_t words = word && memory_read(memory, range.start, word, range.size) ? range.size / 8 : 0;
        for (size_t i = 0; i + 2 < words; i++) {
            uint64_t length = word[i + 1];
            bool is_slice = word[i] > NULL_PAGES && length <= word[i + 2] && word[i + 2] <= GOROUTINES_MOST;
            if (is_slice && length > longest && points_to_goroutine(r, memory, word[i]) &&
                points_to_goroutine(r, memory, word[i] + 8 * (length - 1))) {
                found = range.start + 8 * i;
                longest = length;
            }
        }
        free(word);
    }
    return found;
}

size_t goroutines_read(struct go_runtime *r, int memory, struct goroutine **out)
{
    *out = NULL;
    if (!r->all)
        r->all = all_find(r, memory);
    uint64_t length = r->all ? go_word(memory, r->all + 8) : 0;
    if (!length || length > GOROUTINES_MOST)
        return 0;

    size_t count = 0;
    uint64_t *address = xmalloc(length * sizeof *address);
    bool is_read = memory_read(memory, go_word(memory, r->all), address, length * sizeof *address);
    for (uint64_t i = 0; is_read && i < length; i++) {
        struct goroutine g;
        if (goroutine_read(r, memory, address[i], &g))
            *ARRAY_ADD(*out, count) = g;
    }
    free(address);
    return count;
}

static bool is_in_stack(const struct goroutine *g, uint64_t address)
{
    return address >= g->stack_low && address < g->stack_high;
}

/* Whether `sp` is the goroutine's stack pointer in a call of the race detector's atomic operations. */
static bool race_call_is_at(const struct go_runtime *r, int memory, struct goroutine *g, uint64_t sp)
{
    struct go_scope scope;
    const uint64_t pc = is_in_stack(g, sp) ? go_word(memory, sp) : 0;
    if (!pc || !go_scope(r->types.program, pc - 1, &scope))
        return false;

    g->place = (struct go_place){.pc = pc, .stack = sp + 8};
    return !strncmp(scope.function, "sync/atomic.", 12) || strstr(scope.function, "racecallatomic");
}

/* With -race, C code performs atomic operations on the thread's own stack. runtime.racecall keeps the goroutine's stack
 * pointer in r12 (src/runtime/race_amd64.s), which the C code may have pushed. */
static bool race_call_find(const struct go_runtime *r, int memory, const uint64_t *registers, struct goroutine *g)
{
    uint64_t word[RACE_WORDS];
    if (race_call_is_at(r, memory, g, registers[R12]))
        return true;

    const ssize_t bytes = pread(memory, word, sizeof word, (off_t)registers[TRACER_SP]);
    size_t top = 0;
    for (struct go_scope scope; (ssize_t)(8 * top) < bytes; top++)
        if (go_scope(r->types.program, word[top] - 1, &scope) && strstr(scope.function, "racecall"))
            break;
    while (top-- > 0)
        if (race_call_is_at(r, memory, g, word[top]))
            return true;
    return false;
}

bool goroutine_of_thread(const struct go_runtime *r, int memory, const struct tracer_registers *registers,
                         struct goroutine *out)
{
    /* Before Go 1.17, and in C code, the goroutine is only in thread-local storage. */
    const uint64_t *value = registers->value;
    const uint64_t candidate[] = {value[R14], go_word(memory, registers->thread_pointer - 8)};
    for (size_t i = 0; i < 2; i++) {
        if (!goroutine_read(r, memory, candidate[i], out) || !out->id)
            continue;
        out->place = (struct go_place){.pc = value[TRACER_PC], .stack = value[TRACER_SP], .base = value[RBP]};
        if (is_in_stack(out, value[TRACER_SP]) || race_call_find(r, memory, value, out))
            return true;
    }
    return false;
}

/* ---- what they wait for ---- */

/* Only the stack points to the sudog. A sudog begins with its goroutine, and has an element only while it is in use. */
uint64_t goroutine_semaphore(const struct go_runtime *r, int memory, const struct goroutine *g)
{
    for (uint64_t i = 0; i < SEMAPHORE_WORDS && g->place.stack + 8 * i < g->stack_high; i++) {
        uint64_t sudog = go_word(memory, g->place.stack + 8 * i);
        if (sudog < NULL_PAGES || is_in_stack(g, sudog) || go_word(memory, sudog) != g->address)
            continue;

        uint64_t semaphore = go_word(memory, sudog + r->sudog.element);
        if (semaphore > NULL_PAGES && semaphore % 4 == 0)
            return semaphore;
    }
    return 0;
}

/* The frame of Wait has the Cond, whose list has the goroutine's sudog. */
uint64_t goroutine_condition(const struct go_runtime *r, int memory, const struct goroutine *g)
{
    for (uint64_t i = 0; i < SEMAPHORE_WORDS && g->place.stack + 8 * i < g->stack_high; i++) {
        const uint64_t cond = go_word(memory, g->place.stack + 8 * i);
        if (cond < NULL_PAGES || cond % 8 || is_in_stack(g, cond))
            continue;

        /* A Cond notes its own address, to detect copies. */
        const uint64_t checker = cond + COND_HEAD + 16;
        uint64_t sudog = go_word(memory, checker) == checker ? go_word(memory, cond + COND_HEAD) : 0;
        for (int k = 0; sudog && k < QUEUE_MOST; k++, sudog = go_word(memory, sudog + r->sudog.next))
            if (go_word(memory, sudog) == g->address)
                return cond + COND_NOTIFY;
    }
    return 0;
}

static bool is_sender(const struct go_runtime *r, int memory, uint64_t channel, uint64_t sudog)
{
    uint64_t queued = go_word(memory, channel + r->channel.senders);
    for (int i = 0; queued && queued != sudog && i < QUEUE_MOST; i++)
        queued = go_word(memory, queued + r->sudog.next);
    return queued != 0;
}

size_t goroutine_channels(const struct go_runtime *r, int memory, const struct goroutine *g,
                          struct goroutine_channel *out, size_t most)
{
    size_t count = 0;
    for (uint64_t sudog = g->waiting; sudog && count < most; sudog = go_word(memory, sudog + r->sudog.wait_link)) {
        uint64_t channel = go_word(memory, sudog + r->sudog.channel);
        if (!channel)
            break;

        struct go_type element;
        bool is_typed = go_type_read(&r->types, go_word(memory, channel + r->channel.element_type), &element);
        bool is_send = is_sender(r, memory, channel, sudog);
        out[count++] =
            (struct goroutine_channel){.lock = channel + r->channel.lock,
                                       .queue = channel + (is_send ? r->channel.senders : r->channel.receivers),
                                       .is_send = is_send,
                                       .is_timer = is_typed && !strcmp(element.name, "time.Time")};
    }
    return count;
}
