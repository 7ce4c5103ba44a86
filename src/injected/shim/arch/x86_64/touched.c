/* Lists the words of memory that the single steps of one round of a loop read or write. */
#include "shim/preempt.h"

#include "shim/door.h"
#include "shim/emulate.h"
#include "trace/instruction.h"

#define PAGES_MOST 128
#define PREFIX_FS 0x64
#define PREFIX_VEX_LONG 0xc4
#define PREFIX_EVEX 0x62
#define OPCODE_LEA 0x8d
#define OPCODE_NOP (SECOND_MAP + 0x1f)

static struct changed_page touched[PAGES_MOST] LARGE;
static uint32_t pages; /* More than PAGES_MOST: some were left out. */

void touched_begin(void)
{
    pages = 0;
}

static void word_note(uintptr_t at)
{
    uint64_t word;
    at &= ~(sizeof word - 1);
    if (pages > PAGES_MOST || loader_owns(at) || shim_copy(&word, (void *)at, sizeof word))
        return;

    const uintptr_t address = at & ~(PAGE_BYTES - 1);
    struct changed_page *p = touched;
    while (p < touched + pages && p->address != address)
        p++;
    if (p == touched + pages) {
        if (++pages > PAGES_MOST)
            return;
        *p = (struct changed_page){.address = address};
    }

    const size_t index = (at - address) / sizeof word;
    p->is_changed[index / 8] |= (uint8_t)(1u << index % 8);
}

/* The long prefixes of vector instructions have the bits of a REX prefix, inverted. */
static uint8_t rex_of(const uint8_t *code, const struct instruction *i)
{
    if (i->opcode == PREFIX_VEX_LONG || i->opcode == PREFIX_EVEX)
        return (uint8_t)~code[i->opcode_at + 1] >> 5;
    return i->opcode_at && (code[i->opcode_at - 1] & 0xf0) == 0x40 ? code[i->opcode_at - 1] : 0;
}

static uintptr_t segment_base(const uint8_t *code, const struct instruction *i)
{
    for (size_t at = 0; at < i->opcode_at; at++)
        if (code[at] == PREFIX_FS)
            return (uintptr_t)thread_pointer();
    return 0;
}

void touched_note(ucontext_t *frame)
{
    uint8_t code[2 * INSTRUCTION_MOST] = {0};
    shim_copy(code, (void *)frame_pc(frame), INSTRUCTION_MOST);
    const struct instruction i = instruction_read(code);

    word_note(frame_stack(frame));
    if (instruction_is_string(&i)) {
        word_note((uintptr_t)frame->uc_mcontext.gregs[REG_RSI]);
        word_note((uintptr_t)frame->uc_mcontext.gregs[REG_RDI]);
    }
    if (!i.modrm_at || code[i.modrm_at] >> 6 == 3 || i.opcode == OPCODE_LEA || i.opcode == OPCODE_NOP)
        return;

    const uintptr_t base = i.distance_at ? frame_pc(frame) + i.length : segment_base(code, &i);
    word_note(base + emulate_operand_address(frame, code + i.modrm_at, rex_of(code, &i)));
}

const struct changed_page *touched_list(uint32_t *count)
{
    *count = pages;
    return pages <= PAGES_MOST ? touched : NULL;
}
