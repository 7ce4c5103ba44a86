/* 3.11 and 3.12 as Include/internal/pycore_{runtime,interp,frame}.h and Include/cpython/{pystate,code,unicodeobject}.h
 * lay them out. Since 3.13 the interpreter says it of itself, in a table that tools may read (pycore_debug_offsets.h):
 * what releases of one version move is right then, too. Only where what stands in that table changes from version to
 * version. */
#include "replay/python_layout.h"

#include <assert.h>
#include <string.h>

/* Of a code object: an int, and a pointer behind it, stand before the instructions. */
#define FIRST_TRACEABLE 16

static const struct python_layout fixed[] = {
    {.version = 0x030b,
     .interpreters = 40,
     .interpreter_next = 0,
     .interpreter_threads = 16,
     .thread_next = 8,
     .thread_id = 152,
     .thread_frame = 56,
     .has_cframe = true,
     .cframe_frame = 8,
     .frame_code = 32,
     .frame_previous = 48,
     .frame_instruction = 56,
     .frame_owner = 69,
     .code_file = 112,
     .code_qualname = 128,
     .code_lines = 136,
     .code_first_line = 72,
     .code_first_traceable = 168,
     .code_instructions = 184,
     .text_ascii = 48,
     .text_compact = 72},
    {.version = 0x030c,
     .interpreters = 40,
     .interpreter_next = 0,
     .interpreter_threads = 72,
     .thread_next = 8,
     .thread_id = 136,
     .thread_frame = 56,
     .has_cframe = true,
     .cframe_frame = 0,
     .frame_code = 0,
     .frame_previous = 8,
     .frame_instruction = 56,
     .frame_owner = 70,
     .code_file = 112,
     .code_qualname = 128,
     .code_lines = 136,
     .code_first_line = 68,
     .code_first_traceable = 176,
     .code_instructions = 192,
     .text_ascii = 40,
     .text_compact = 56},
};

/* In words: where each group of the interpreter's own table begins, with the size of what it describes.
 * `thread_id` is a position within the thread's group. */
static const struct {
    uint16_t version;
    uint8_t interpreter, thread, thread_id, frame, code;
} tables[] = {{0x030d, 6, 19, 5, 28, 34}, {0x030e, 6, 22, 5, 31, 39}, {0x030f, 6, 22, 8, 39, 47}};

static struct python_layout take_table(const uint64_t *says, size_t which)
{
    assert(tables[which].code + 9 < PYTHON_SAYS);
    const uint64_t *interpreter = says + tables[which].interpreter, *thread = says + tables[which].thread;
    const uint64_t *frame = says + tables[which].frame, *code = says + tables[which].code;
    return (struct python_layout){
        .version = tables[which].version,
        .interpreters = says[5],
        .interpreter_next = interpreter[2],
        .interpreter_threads = interpreter[3],
        .thread_next = thread[2],
        .thread_frame = thread[4],
        .thread_id = thread[tables[which].thread_id],
        .frame_previous = frame[1],
        .frame_code = frame[2],
        .frame_instruction = frame[3],
        .frame_owner = frame[5],
        .code_file = code[1],
        .code_qualname = code[3],
        .code_lines = code[4],
        .code_first_line = code[5],
        .code_first_traceable = code[9] - FIRST_TRACEABLE,
        .code_instructions = code[9],
        .text_ascii = 40,
        .text_compact = 56,
    };
}

/* Whoever reads frames and code has room for so much. */
static bool fits(const struct python_layout *l)
{
    const uint64_t in_frame[] = {l->frame_code, l->frame_previous, l->frame_instruction, l->frame_owner};
    const uint64_t in_code[] = {l->code_file, l->code_qualname, l->code_lines, l->code_first_line};
    for (size_t i = 0; i < 4; i++) {
        if (in_frame[i] > PYTHON_FRAME - 8 || in_code[i] > PYTHON_CODE - 8)
            return false;
    }
    return l->code_instructions <= PYTHON_CODE && l->code_instructions >= FIRST_TRACEABLE;
}

bool python_layout(uint16_t version, const uint64_t says[PYTHON_SAYS], struct python_layout *out)
{
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++) {
        if (fixed[i].version == version)
            return *out = fixed[i], true;
    }
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        if (tables[i].version != version || memcmp(says, "xdebugpy", 8) != 0 || says[1] >> 16 != version || says[2])
            continue;
        *out = take_table(says, i);
        return fits(out);
    }
    return false;
}
