/* Guesses an instruction that a thread runs outside its innermost loop, for example after it has released a lock. A
 * wrong guess costs only time, as long as it is the start of an instruction. */
#include "shim/preempt.h"

#include <sys/mman.h>

#include "trace/instruction.h"

#define STACK_WORDS 128 /* that may be return addresses */
#define WALK_MOST 32    /* instructions */
#define CONTEXT 128     /* bytes before an instruction that show where it starts */
#define CALL_LEAST 2    /* bytes */
#define CALL_MOST 7

struct callers {
    uint64_t word[STACK_WORDS];
    size_t words;
    uintptr_t chosen;
    uint64_t candidates;
};

static uint64_t draw(uint64_t count)
{
    static uint64_t luck;
    luck = digest_add(luck, 1);
    return (luck >> 32) % count;
}

static bool is_call(const uint8_t *code, const struct instruction *i)
{
    const bool is_indirect = i->opcode == 0xff && i->length && (code[i->modrm_at] >> 3 & 7) == 2;
    return i->flow == FLOW_CALL || is_indirect;
}

static bool follows_call(uintptr_t at)
{
    uint8_t code[CALL_MOST + INSTRUCTION_MOST] = {0};
    if (shim_copy(code, (void *)(at - CALL_MOST), CALL_MOST))
        return false;
    for (size_t length = CALL_LEAST; length <= CALL_MOST; length++) {
        const uint8_t *start = code + CALL_MOST - length;
        const struct instruction i = instruction_read(start);
        if (i.length == length && is_call(start, &i))
            return true;
    }
    return false;
}

static void callers_consider(const struct map_line *m, void *context)
{
    struct callers *c = context;
    for (size_t i = 0; m->protection & PROT_EXEC && i < c->words; i++)
        if (c->word[i] >= m->from && c->word[i] < m->to && follows_call(c->word[i]) && !draw(++c->candidates))
            c->chosen = c->word[i];
}

/* The walk cannot follow a return, so it sometimes starts in a caller. 0: none was found. */
static uintptr_t caller_draw(const ucontext_t *frame)
{
    struct callers c = {.words = STACK_WORDS >> draw(5)}; /* The nearest callers are the likeliest to return. */
    if (shim_copy(c.word, (void *)frame_stack(frame), c.words * sizeof *c.word))
        return 0;
    maps_each(callers_consider, &c);
    return c.chosen;
}

/* A call need not return, so data or padding may follow it. */
static bool is_instruction(uintptr_t at)
{
    uint8_t code[CONTEXT + INSTRUCTION_MOST];
    return !shim_copy(code, (void *)(at - CONTEXT), sizeof code) && instruction_starts_at(code, code + CONTEXT);
}

uintptr_t elsewhere_guess(const ucontext_t *frame)
{
    uintptr_t pc = draw(2) ? frame_pc(frame) : caller_draw(frame);
    for (uint64_t left = draw(WALK_MOST); left; left--) {
        uint8_t code[INSTRUCTION_MOST];
        if (shim_copy(code, (void *)pc, sizeof code))
            return 0;
        const struct instruction i = instruction_read(code);
        if (i.flow == FLOW_UNKNOWN && !is_call(code, &i))
            return 0;
        const bool is_taken = i.flow == FLOW_JUMP || (i.flow == FLOW_BRANCH && draw(2));
        pc += i.length + (is_taken ? (uintptr_t)i.distance : 0);
    }
    return is_instruction(pc) ? pc : 0;
}
