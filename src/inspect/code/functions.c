/* The functions of a process, from Go's table, from symbols, and from the PLT. */
#include <fnmatch.h>

#include "code/internal.h"
#include "program/cxx.h"
#include "program/rust.h"
#include "trace/instruction.h"
#include "util/alloc.h"
#include "util/search.h"

#define PLT_ENTRY_LEAST 8 /* bytes */

/* The code of these does not show that they never return: they switch stacks, or Go's compiler does not know it. */
static bool is_known_to_end(const char *symbol)
{
    static const char *const patterns[] = {
        "runtime.@(gopanic|goPanic*|panic[A-BD-Za-z]*|throw|fatal|Goexit)",
        "os.Exit",
        "log.?([(][*]Logger[)].)@(Fatal|Panic)?(f|ln)",
        "testing.(\\*common).@(Fatal|Fatalf|FailNow|Skip|Skipf|SkipNow)",
        "_Unwind_Resume",
        "__cxa_?(re)throw",
        "abort",
    };
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (*symbol == *patterns[i] && !fnmatch(patterns[i], symbol, FNM_EXTMATCH))
            return true;
    return false;
}

/* Whether the code has a way out. A followed loop counts as one, since the call of a server's main loop is no failure.
 */
static bool may_return(struct code *c, const struct code_function *f)
{
    for (uint64_t pc = f->from; pc < f->to;) {
        uint8_t code[INSTRUCTION_MOST] = {0};
        const size_t size = code_read(c, pc, code, sizeof code);
        const struct instruction i = instruction_read(code);
        const bool is_computed_jump = i.opcode == 0xff && i.modrm_at && (code[i.modrm_at] & 0x30) == 0x20;
        if (!size || !i.length || i.opcode == 0xc3 || i.opcode == 0xc2 || is_computed_jump)
            return true;

        pc += i.length;
        const uint64_t target = pc + (uint64_t)i.distance;
        const bool jumps = i.flow == FLOW_JUMP || i.flow == FLOW_BRANCH;
        const bool loops = f->is_followed && target > f->from && target < pc;
        if (jumps && (loops || target < f->from || target >= f->to))
            return true;
    }
    return false;
}

static const struct code_function *function_ready(struct code *c, struct image_function *known, bool is_go)
{
    struct code_function *f = &known->function;
    if (!known->is_ready) {
        known->is_ready = true;
        f->is_followed = lines_any_followed(c, f);
        /* Go's runtime also leaves functions by switching goroutines. */
        f->never_returns = is_known_to_end(f->symbol) || ((f->is_followed || !is_go) && !may_return(c, f));
    }
    return f;
}

static struct image_function *extra_function(struct code *c, uint64_t from, uint64_t to, const char *symbol)
{
    struct image_function *f = map_get(&c->extra_functions, from);
    if (!f) {
        f = xmalloc(sizeof *f);
        *f = (struct image_function){.function = {.from = from, .to = to, .symbol = symbol}};
        map_put(&c->extra_functions, from, f);
    }
    return f;
}

static const struct code_function *go_function(struct code *c, const struct pclntab_function *f)
{
    return function_ready(c, extra_function(c, f->entry, f->end, pclntab_name(&c->program->go->table, f)), true);
}

static size_t functions_up_to(const struct code_image *image, uint64_t pc)
{
    return COUNT_BEFORE(at, image->functions, image->function[at].function.from <= pc);
}

static const struct code_function *symbol_function(struct code *c, uint64_t pc)
{
    struct code_image *image = images_at(c, pc);
    const size_t i = image ? functions_up_to(image, pc) : 0;
    return i && pc < image->function[i - 1].function.to ? function_ready(c, &image->function[i - 1], false) : NULL;
}

const struct code_function *code_function_at(struct code *c, uint64_t pc)
{
    struct pclntab_function entry;
    if (c->program->go && pclntab_find(&c->program->go->table, pc, &entry))
        return go_function(c, &entry);

    const struct code_function *f = symbol_function(c, pc);
    const char *import = f ? NULL : images_import(c, pc);
    if (!import)
        return f;

    struct code_function *stub = &extra_function(c, pc, pc + PLT_ENTRY_LEAST, import)->function;
    const struct code_function *callee = symbol_function(c, code_callee(c, pc));
    stub->never_returns = callee && callee->never_returns;
    return stub;
}

/* The lowest start of a function above an address, or UINT64_MAX. */
static uint64_t start_after(struct code *c, uint64_t address)
{
    const struct pclntab *table = c->program->go ? &c->program->go->table : NULL;
    struct pclntab_function f;
    uint64_t start = UINT64_MAX;
    if (table && pclntab_find(table, address, &f) && f.end > address)
        return f.end;
    if (table && pclntab_function_at(table, 0, &f) && f.entry > address)
        start = f.entry;

    for (size_t i = 0; i < c->images; i++) {
        const struct code_image *image = &c->image[i];
        const size_t next = functions_up_to(image, address);
        if (next < image->functions && image->function[next].function.from < start && followed_image(c, image))
            start = image->function[next].function.from;
    }
    return start;
}

const struct code_function *code_followed_after(struct code *c, uint64_t address)
{
    while ((address = start_after(c, address)) != UINT64_MAX) {
        const struct code_function *f = code_function_at(c, address);
        if (f && f->is_followed && f->from == address)
            return f;
    }
    return NULL;
}

const char *code_function_name(struct code *c, uint64_t pc)
{
    char name[1024];
    struct pclntab_function entry;
    const struct code_function *f = code_function_at(c, pc);
    if (!f)
        return "";

    const char *known = map_get(&c->names, f->from);
    if (known)
        return known;
    if (c->program->go && pclntab_find(&c->program->go->table, pc, &entry))
        known = code_intern(c, f->symbol, strlen(f->symbol));
    else if (rust_name(f->symbol, name, sizeof name) || cxx_name(f->symbol, name, sizeof name))
        known = code_intern(c, name, strlen(name));
    else /* GCC names its copies "append.part.0" and "append.isra.0". */
        known = code_intern(c, f->symbol, strcspn(f->symbol, "."));
    map_put(&c->names, f->from, (void *)(uintptr_t)known);
    return known;
}
