/* The state that identifies a visit to a detour: the registers, some words of memory, and the top of the stack. */
#include "shim/preempt.h"

#include "shim/door.h"

#define RED_ZONE 128
#define STACK_COMPARED 8192
#define STACK_COMPARED_BLINDLY 1024 /* of a stack whose end is unknown */
#define STACK_LARGEST (8ul << 20)

uint64_t anchor_digest(const struct anchor *a, const struct visit *v)
{
    uint64_t lane[4] = {0}; /* Four chains run side by side. */
    for (int i = 0; i < VISIT_REGISTERS; i++) {
        lane[0] = digest_add(lane[0], v->vector[i]);
        lane[1] = digest_add(lane[1], v->vector[VISIT_REGISTERS + i]);
        lane[2] = digest_add(lane[2], v->general[i]);
    }
    for (int i = 0; i < a->words; i++)
        lane[3] = digest_add(lane[3], *(const volatile uint64_t *)a->address[i]);
    return digest_add(digest_add(digest_add(lane[0], lane[1]), lane[2]), lane[3]);
}

uint64_t anchor_key_value(uint64_t key, const struct visit *v)
{
    return key < VISIT_REGISTERS ? v->general[key] : *(const volatile uint64_t *)key;
}

static uint64_t stack_digest(const struct visit *v, size_t bytes)
{
    static uint64_t word[STACK_COMPARED / sizeof(uint64_t)] LARGE;
    if (bytes > sizeof word || shim_copy(word, (void *)(v->general[VISIT_STACK] - RED_ZONE), bytes))
        return 0;

    uint64_t digest = 0;
    for (size_t i = 0; i < bytes / sizeof *word; i++)
        digest = digest_add(digest, word[i]);
    return digest;
}

/* 0: it is unknown. A runtime.g begins with the bounds of its stack. */
static uint64_t stack_end(const struct visit *v)
{
    struct {
        uint64_t low, high;
    } goroutine;
    if (!loader_has_go)
        return self.stack_end;
    const bool is_read = !shim_copy(&goroutine, (void *)v->general[VISIT_GOROUTINE], sizeof goroutine);
    return is_read && goroutine.low <= v->general[VISIT_STACK] ? goroutine.high : 0;
}

/* The memory above a stack may differ in a replay, and so does the frame of a signal. */
static uint16_t stack_bytes(const struct visit *v)
{
    const uint64_t pointer = v->general[VISIT_STACK];
    uint64_t bytes = stack_end(v) - pointer;
    if (bytes > STACK_LARGEST)
        bytes = STACK_COMPARED_BLINDLY;
    if (bytes > self.handler_frame - pointer)
        bytes = self.handler_frame - pointer;
    if (bytes > STACK_COMPARED - RED_ZONE)
        bytes = STACK_COMPARED - RED_ZONE;

    uint8_t last;
    while (bytes && shim_copy(&last, (void *)(pointer + bytes - 1), sizeof last))
        bytes /= 2;

    /* The stack pointer is inside a frame in a restorer, and can be after a longjmp out of a handler. */
    if (loader_has_signal_frame(pointer - RED_ZONE, bytes + RED_ZONE))
        return 0;
    return (uint16_t)((bytes + RED_ZONE) & ~7ul);
}

void anchor_take(struct anchor *a, const struct visit *v, uint64_t key)
{
    a->digest = anchor_digest(a, v);
    a->key = key;
    a->key_hash = detour_hash(anchor_key_value(key, v));
    a->stack_bytes = stack_bytes(v);
    a->stack_digest = stack_digest(v, a->stack_bytes);
    a->repeats = 1;
}

bool anchor_matches(const struct anchor *a, const struct visit *v)
{
    return anchor_digest(a, v) == a->digest && stack_digest(v, a->stack_bytes) == a->stack_digest;
}

/* Once is enough: nothing is unmapped without a call. */
void anchor_check_words(struct anchor *a)
{
    uint64_t word;
    for (int i = a->words; i-- > 0;)
        if (shim_copy(&word, (void *)a->address[i], sizeof word))
            a->address[i] = a->address[--a->words];
}

/* A frame has gaps that the kernel does not write. Their bytes change now and then, and differ in a replay. */
bool anchor_drop_frame_words(struct anchor *a)
{
    const uint8_t before = a->words;
    for (int i = a->words; i-- > 0;)
        if (loader_has_signal_frame(a->address[i], sizeof(uint64_t)))
            a->address[i] = a->address[--a->words];
    return a->words != before;
}
