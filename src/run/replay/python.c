/* The Python frames of a stopped CPython, from its memory: _PyRuntime leads to the interpreters, these to their threads, a
 * thread to its chain of frames, and a frame to its code object, which has names and a table of lines. Offsets are those of
 * x86-64 in a build without Py_DEBUG, and replay/python_layout.c knows where the versions differ; each object is looked at
 * for its type before it is believed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replay/python_layout.h"
#include "replay/stack.h"
#include "util/bytes.h"
#include "util/text.h"

enum {
    OWNED_BY_GENERATOR = 1,
    OWNED_BY_NOBODY = 3, /* and above: FRAME_OWNED_BY_CSTACK, from 3.12 on. No function of the program */
    OBJECT_TYPE = 8, OBJECT_SIZE = 16,
    TEXT_STATE = 32,
    BYTES_DATA = 32,
};

#define CHAIN_MOST 4096       /* interpreters, threads, frames: a longer chain is a ring or memory that was misread */
#define LINES_MOST (1u << 20) /* bytes of a table */

struct python {
    const struct stack_process *process;
    const struct stack_python *symbol;
    struct python_layout at;
};

static uint64_t pointer_read(const struct python *py, uint64_t address)
{
    uint64_t word = 0;
    return address && stack_read(py->process, address, &word, sizeof word) ? word : 0;
}

/* ---- the table of lines: Objects/locations.md of CPython 3.11 ---- */

static unsigned take_varint(const uint8_t **p, const uint8_t *end)
{
    unsigned value = 0, shift = 0;
    while (*p < end && shift < 32) {
        uint8_t byte = *(*p)++;
        value |= (unsigned)(byte & 63) << shift;
        shift += 6;
        if (!(byte & 64))
            break;
    }
    return value;
}

static int64_t take_svarint(const uint8_t **p, const uint8_t *end)
{
    unsigned value = take_varint(p, end);
    return value & 1 ? -(int64_t)(value >> 1) : (int64_t)(value >> 1);
}

enum { CODE_ONE_LINE = 10, CODE_NO_COLUMN = 13, CODE_LONG = 14, CODE_NONE = 15 };

unsigned python_line(const uint8_t *table, size_t length, unsigned first, uint64_t unit)
{
    const uint8_t *p = table, *end = table + length;
    int64_t line = first;
    uint64_t at = 0;
    while (p < end) {
        uint8_t head = *p++;
        unsigned kind = head >> 3 & 15;
        at += (head & 7) + 1u;
        if (kind == CODE_LONG || kind == CODE_NO_COLUMN)
            line += take_svarint(&p, end);
        else if (kind >= CODE_ONE_LINE && kind < CODE_NO_COLUMN)
            line += kind - CODE_ONE_LINE;
        if (unit < at)
            return kind == CODE_NONE || line < 0 || line > INT32_MAX ? first : (unsigned)line;
        while (p < end && !(*p & 128)) /* columns; only the first byte of an entry has the top bit */
            p++;
    }
    return first;
}

/* ---- objects ---- */

/* A str, cut to fit. "" if it is none. */
static void text_read(const struct python *py, uint64_t address, char *out, size_t size)
{
    uint8_t head[TEXT_STATE + 8], data[1024];
    *out = 0;
    if (!address || !stack_read(py->process, address, head, sizeof head) || le64(head + OBJECT_TYPE) != py->symbol->unicode_type)
        return;
    uint32_t state = le32(head + TEXT_STATE), width = state >> 2 & 7;
    bool compact = state >> 5 & 1, ascii = state >> 6 & 1;
    uint64_t length = le64(head + OBJECT_SIZE);
    if (!compact || (width != 1 && width != 2 && width != 4))
        return;
    if (length > size - 1)
        length = size - 1;
    if (length > sizeof data / width)
        length = sizeof data / width;
    if (!stack_read(py->process, address + (ascii ? py->at.text_ascii : py->at.text_compact), data, length * width))
        return;
    size_t used = 0;
    for (size_t i = 0; i < length && used + 5 <= size; i++) {
        uint32_t c = 0;
        memcpy(&c, data + i * width, width);
        used += text_code_put(out + used, c);
    }
    out[used] = 0;
}

static unsigned line_read(const struct python *py, const uint8_t *code, uint64_t unit)
{
    uint8_t head[BYTES_DATA];
    uint64_t address = le64(code + py->at.code_lines);
    unsigned line = le32(code + py->at.code_first_line);
    if (!address || !stack_read(py->process, address, head, sizeof head) || le64(head + OBJECT_TYPE) != py->symbol->bytes_type ||
        le64(head + OBJECT_SIZE) > LINES_MOST)
        return line;
    size_t length = le64(head + OBJECT_SIZE);
    uint8_t *table = malloc(length + 1);
    if (table && stack_read(py->process, address + BYTES_DATA, table, length))
        line = python_line(table, length, line, unit);
    free(table);
    return line;
}

/* ---- frames ---- */

/* False if what is there is no frame. One that has not begun yet (_PyFrame_IsIncomplete) is passed over. */
static bool frame_read(struct stack *s, const struct python *py, const uint8_t *frame)
{
    uint8_t code[PYTHON_CODE];
    const struct python_layout *at = &py->at;
    const unsigned owner = frame[at->frame_owner];
    uint64_t address = le64(frame + at->frame_code) & ~7ull; /* from 3.14 on, the lowest bits say who counts it */
    if (owner >= OWNED_BY_NOBODY)
        return true;
    if (!stack_read(py->process, address, code, at->code_instructions) || le64(code + OBJECT_TYPE) != py->symbol->code_type)
        return false;
    int64_t unit = (int64_t)(le64(frame + at->frame_instruction) - address - at->code_instructions) / 2;
    if (owner != OWNED_BY_GENERATOR && unit < (int32_t)le32(code + at->code_first_traceable))
        return true;
    struct stack_frame *f = &s->frame[s->frames++];
    *f = (struct stack_frame){ .frame = { .line = line_read(py, code, unit < 0 ? 0 : (uint64_t)unit) } };
    text_read(py, le64(code + at->code_qualname), f->frame.function, sizeof f->frame.function);
    text_read(py, le64(code + at->code_file), f->frame.file, sizeof f->frame.file);
    snprintf(f->frame.object, sizeof f->frame.object, "%s", py->symbol->object);
    return true;
}

static void frames_read(struct stack *s, const struct python *py, uint64_t thread)
{
    uint64_t address = pointer_read(py, thread + py->at.thread_frame);
    if (py->at.has_cframe && address)
        address = pointer_read(py, address + py->at.cframe_frame);
    for (int i = 0; address && i < CHAIN_MOST && s->frames < FRAMES_MAX; i++) {
        uint8_t frame[PYTHON_FRAME];
        if (!stack_read(py->process, address, frame, sizeof frame) || !frame_read(s, py, frame))
            return;
        address = le64(frame + py->at.frame_previous);
    }
}

/* On x86-64 the thread pointer leads to libc's own record of the thread, on arm64 behind it. */
static bool is_thread(uint64_t id, uint64_t pointer)
{
#ifdef __aarch64__
    return pointer - id <= 4096;
#else
    return id == pointer;
#endif
}

/* The interpreter's record of the thread that stopped: it knows it by pthread_self(3). */
static uint64_t thread_find(const struct python *py)
{
    uint64_t interpreter = pointer_read(py, py->symbol->runtime + py->at.interpreters);
    for (int left = CHAIN_MOST; interpreter && left; interpreter = pointer_read(py, interpreter + py->at.interpreter_next)) {
        uint64_t thread = pointer_read(py, interpreter + py->at.interpreter_threads);
        for (; thread && left; thread = pointer_read(py, thread + py->at.thread_next), left--)
            if (is_thread(pointer_read(py, thread + py->at.thread_id), py->process->file->thread_pointer))
                return thread;
        left -= left > 0;
    }
    return 0;
}

void stack_python(struct stack *s, const struct stack_process *p, const struct stack_python *symbol)
{
    struct python py = {.process = p, .symbol = symbol};
    uint64_t says[PYTHON_SAYS] = {0};
    uint64_t version = pointer_read(&py, symbol->version) & 0xffffffff; /* came with 3.11 */
    bool is_known = symbol->code_type && symbol->unicode_type && symbol->bytes_type;
    if (version >> 16 > 0x030c && !stack_read(p, symbol->runtime, says, sizeof says))
        return;
    if (!is_known || !python_layout((uint16_t)(version >> 16), says, &py.at)) {
        snprintf(s->note, sizeof s->note, "frames of the interpreter: Python frames require CPython 3.11 to 3.15");
        return;
    }
    uint64_t thread = thread_find(&py);
    if (thread)
        frames_read(s, &py, thread);
}
