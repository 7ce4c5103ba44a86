/* Frames of a Go program: the function at an address, its caller, and whose code it is. */
#include <string.h>
#include <unistd.h>

#include "program/go.h"

uint64_t go_word(int memory, uint64_t address)
{
    uint64_t word;
    return pread(memory, &word, sizeof word, (off_t)address) == sizeof word ? word : 0;
}

/* runtime.mcall leaves a goroutine for the scheduler, whose calls are not that goroutine's. */
static bool is_outermost(const struct go_program *g, const struct pclntab_function *f)
{
    const char *name = pclntab_name(&g->table, f);
    return pclntab_is_first(&g->table, f) || !strcmp(name, "runtime.mcall") || !strcmp(name, "runtime.goexit");
}

/* Where a function changes stacks, the frame pointer still leads back: to its caller if it has a frame itself, else to
 * the next. */
#ifdef __aarch64__
/* The return address lies at the lower end of a frame, and the frame pointer below it. */
static struct go_place place_behind(int memory, const struct go_place *at, bool changes, int32_t frame)
{
    const uint64_t low = changes ? at->base + 8 : at->stack, size = frame > 0 ? (uint32_t)frame : 0;
    if (!size && !changes)
        return (struct go_place){.pc = at->link, .stack = at->stack, .base = at->base};
    return (struct go_place){.pc = go_word(memory, low), .stack = low + size, .base = go_word(memory, low - 8)};
}
#else
static struct go_place place_behind(int memory, const struct go_place *at, bool changes, int32_t frame)
{
    const uint64_t back = changes ? at->base + 8 : at->stack + (uint32_t)frame;
    const uint64_t base = changes || frame ? go_word(memory, back - 8) : at->base;
    return (struct go_place){.pc = go_word(memory, back), .stack = back + 8, .base = base};
}
#endif

bool go_caller(const struct go_program *g, int memory, struct go_place *at)
{
    struct pclntab_function f;
    uint64_t pc = at->pc - !at->here;
    if (!pclntab_find(&g->table, pc, &f) || is_outermost(g, &f))
        return false;
    bool changes = pclntab_changes_stack(&g->table, &f);
    /* A sleep (shim/goroutine.h) forges such a frame. No call precedes its address, nor the address of its caller. */
    const bool is_sleep = !strcmp(pclntab_name(&g->table, &f), "runtime.debugCallV2");
    int32_t frame = pclntab_frame(&g->table, &f, is_sleep ? at->pc : pc);
    if (!changes && frame < 0)
        return false;
    *at = place_behind(memory, at, changes, frame);
    at->here = is_sleep;
    return pclntab_find(&g->table, at->pc - !at->here, &f);
}

bool go_scope(const struct go_program *g, uint64_t pc, struct go_scope *scope)
{
    struct pclntab_function f;
    *scope = (struct go_scope){0};
    if (!pclntab_find(&g->table, pc, &f))
        return false;
    scope->file = pclntab_line(&g->table, &f, pc, &scope->line);
    uint64_t call = pclntab_call(&g->table, &f, pc, g->trees);
    const uint8_t *record = call ? go_bytes(g, call, PCLNTAB_CALL) : NULL;
    if (record)
        scope->function = pclntab_called(&g->table, &f, record, &scope->caller);
    else
        scope->function = pclntab_name(&g->table, &f);
    return true;
}
