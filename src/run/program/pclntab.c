#include "program/pclntab.h"

#include <string.h>

#include "util/bytes.h"
#include "util/text.h"

enum { HEADER_MINIMUM = 6, HEADER_POINTER = 7, HEADER_WORDS = 8 }; /* the smallest instruction; the size of a pointer */

/* struct _func, after the entry. */
enum {
    FUNCTION_NAME = 0,
    FUNCTION_FRAMES = 12,
    FUNCTION_FILES = 16,
    FUNCTION_LINES = 20,
    FUNCTION_TABLES = 24,
    FUNCTION_UNIT = 28,
};
enum { TAIL_FLAGS = 1, TAIL_DATA = 3, TAIL_SIZE = 4 }; /* from funcID on */
enum { FLAG_FIRST = 1, FLAG_CHANGES_STACK = 2 };       /* funcFlag_TOPFRAME, funcFlag_SPWRITE, since 1.17 */
enum { COPIES_MOST = 256 };                            /* inlined copies of one line in one function */

static const struct format {
    uint32_t magic;
    uint8_t index_half; /* An entry of the index has two halves: the function's address, and its record. */
    uint8_t tail;       /* the offset of funcID */
    uint8_t data_calls; /* FUNCDATA_InlTree */
    uint8_t call_size, call_name;
} formats[] = {
    [PCLNTAB_1_13] = {0xfffffffb, 8, 28, 4, 20, 12},
    [PCLNTAB_1_16] = {0xfffffffa, 8, 32, 3, 20, 12},
    [PCLNTAB_1_18] = {0xfffffff0, 4, 32, 3, 20, 12},
    [PCLNTAB_1_20] = {0xfffffff1, 4, 36, 3, 16, 4},
};

/* A number of 1, 4 or 8 bytes; 0 where the table has ended. */
static uint64_t number_at(const struct pclntab *t, uint64_t offset, size_t width)
{
    if (offset > t->size || t->size - offset < width)
        return 0;
    const uint8_t *at = t->bytes + offset;
    if (width == 1)
        return *at;
    return width == 4 ? le32(at) : le64(at);
}

static const char *text_at(const struct pclntab *t, uint64_t offset)
{
    bool whole = offset < t->size && memchr(t->bytes + offset, 0, t->size - offset);
    return whole ? (const char *)t->bytes + offset : "";
}

/* ---- the header ---- */

static bool version_read(struct pclntab *t)
{
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if (number_at(t, 0, 4) == formats[i].magic) {
            t->version = (enum pclntab_version)i;
            t->shortest = (unsigned)number_at(t, HEADER_MINIMUM, 1);
            return (t->shortest == 1 || t->shortest == 4) && number_at(t, HEADER_POINTER, 1) == 8;
        }
    return false;
}

static size_t index_half(const struct pclntab *t)
{
    return formats[t->version].index_half;
}

/* Before Go 1.16 the index follows the header, and every offset counts from the start of the table. */
static bool open_1_13(struct pclntab *t)
{
    t->index = HEADER_WORDS + 8;
    if (!t->functions || t->functions >= t->size / 16)
        return false;
    t->units = number_at(t, t->index + 16 * t->functions + 8, 4);
    return t->units && t->units < t->size;
}

bool pclntab_open(struct pclntab *t, const uint8_t *bytes, size_t size)
{
    *t = (struct pclntab){.bytes = bytes, .size = size};
    if (!version_read(t))
        return false;
    uint64_t word = HEADER_WORDS, *const part[] = {&t->names, &t->units, &t->files, &t->values, &t->index};
    t->functions = number_at(t, word, 8);
    if (t->version == PCLNTAB_1_13)
        return open_1_13(t);
    word += 16; /* past the number of files */
    if (t->version != PCLNTAB_1_16) {
        t->text = number_at(t, word, 8);
        word += 8;
    }
    for (size_t i = 0; i < sizeof part / sizeof *part; i++, word += 8)
        if (!(*part[i] = number_at(t, word, 8)) || *part[i] > size)
            return false;
    return t->functions && t->functions < (size - t->index) / (2 * index_half(t));
}

/* ---- functions ---- */

static uint64_t entry_at(const struct pclntab *t, uint64_t i)
{
    return t->text + number_at(t, t->index + i * 2 * index_half(t), index_half(t));
}

bool pclntab_function_at(const struct pclntab *t, uint64_t i, struct pclntab_function *f)
{
    if (i >= t->functions)
        return false;

    uint64_t half = index_half(t);
    uint64_t records = t->version == PCLNTAB_1_13 ? 0 : t->index;
    uint64_t record = number_at(t, t->index + (2 * i + 1) * half, half);
    *f = (struct pclntab_function){
        .entry = entry_at(t, i), .end = entry_at(t, i + 1), .record = records + record + half};
    return record < t->size - records;
}

bool pclntab_find(const struct pclntab *t, uint64_t pc, struct pclntab_function *f)
{
    uint64_t low = 0, high = t->functions;
    while (high - low > 1) {
        uint64_t middle = low + (high - low) / 2;
        *(entry_at(t, middle) <= pc ? &low : &high) = middle;
    }
    return pclntab_function_at(t, low, f) && pc >= f->entry && pc < f->end;
}

static uint32_t field(const struct pclntab *t, const struct pclntab_function *f, uint64_t offset)
{
    return (uint32_t)number_at(t, f->record + offset, 4);
}

static uint64_t tail(const struct pclntab *t, const struct pclntab_function *f)
{
    return f->record + formats[t->version].tail;
}

const char *pclntab_name(const struct pclntab *t, const struct pclntab_function *f)
{
    return text_at(t, t->names + field(t, f, FUNCTION_NAME));
}

bool pclntab_lookup(const struct pclntab *t, const char *name, struct pclntab_function *f)
{
    bool is_found = false;
    for (uint64_t i = 0; i < t->functions; i++) {
        struct pclntab_function each;
        if (!pclntab_function_at(t, i, &each) || strcmp(pclntab_name(t, &each), name) != 0)
            continue;

        unsigned line;
        const char *file = pclntab_line(t, &each, each.entry, &line);
        *f = each;
        is_found = true;
        if (file && strcmp(file, "<autogenerated>") != 0)
            break;
    }
    return is_found;
}

bool pclntab_is_first(const struct pclntab *t, const struct pclntab_function *f)
{
    return number_at(t, tail(t, f) + TAIL_FLAGS, 1) & FLAG_FIRST;
}

bool pclntab_changes_stack(const struct pclntab *t, const struct pclntab_function *f)
{
    return number_at(t, tail(t, f) + TAIL_FLAGS, 1) & FLAG_CHANGES_STACK;
}

/* ---- values that change along a function ---- */

static uint32_t take_varint(const struct pclntab *t, uint64_t *at)
{
    uint32_t value = 0;
    for (unsigned shift = 0; shift < 32; shift += 7) {
        uint32_t byte = (uint32_t)number_at(t, (*at)++, 1);
        value |= (byte & 127) << shift;
        if (!(byte & 128))
            break;
    }
    return value;
}

static struct pclntab_values values_begin(const struct pclntab *t, const struct pclntab_function *f, uint32_t table)
{
    return (struct pclntab_values){.at = table ? t->values + table : t->size, .end = f->entry, .value = -1};
}

/* A table is pairs: the change of the value, and the length of code for which it holds. A change of 0 ends the table,
 * except in the first pair. */
static bool values_next(const struct pclntab *t, struct pclntab_values *v)
{
    if (v->at >= t->size)
        return false;

    uint32_t change = take_varint(t, &v->at);
    if (!change && v->has_begun) {
        v->at = t->size;
        return false;
    }
    v->has_begun = true;
    v->value = (int32_t)((uint32_t)v->value + (-(change & 1) ^ change >> 1));
    v->end += (uint64_t)take_varint(t, &v->at) * t->shortest;
    return true;
}

/* Advances to the value that holds at `pc`. */
static bool values_seek(const struct pclntab *t, struct pclntab_values *v, uint64_t pc)
{
    while (v->end <= pc)
        if (!values_next(t, v))
            return false;
    return true;
}

static int32_t value_at(const struct pclntab *t, const struct pclntab_function *f, uint32_t table, uint64_t pc)
{
    struct pclntab_values v = values_begin(t, f, table);
    return values_seek(t, &v, pc) ? v.value : -1;
}

struct pclntab_values pclntab_table(const struct pclntab *t, const struct pclntab_function *f, enum pclntab_table which)
{
    const bool is_there = field(t, f, FUNCTION_TABLES) > which;
    return values_begin(t, f,
                        is_there ? (uint32_t)number_at(t, tail(t, f) + TAIL_SIZE + sizeof(uint32_t) * which, 4) : 0);
}

int32_t pclntab_value(const struct pclntab *t, struct pclntab_values *v, uint64_t pc)
{
    return values_seek(t, v, pc) ? v->value : -1;
}

int32_t pclntab_frame(const struct pclntab *t, const struct pclntab_function *f, uint64_t pc)
{
    return value_at(t, f, field(t, f, FUNCTION_FRAMES), pc);
}

uint64_t pclntab_body(const struct pclntab *t, const struct pclntab_function *f)
{
    struct pclntab_values v = values_begin(t, f, field(t, f, FUNCTION_FRAMES));
    for (uint64_t start = f->entry; values_next(t, &v); start = v.end)
        if (v.value > 0)
            return start;
    return f->entry; /* A function without a frame has no stack check. */
}

static const char *file_name(const struct pclntab *t, const struct pclntab_function *f, int32_t file)
{
    uint64_t unit = t->version == PCLNTAB_1_13 ? 0 : field(t, f, FUNCTION_UNIT);
    return text_at(t, t->files + number_at(t, t->units + 4 * (unit + (uint32_t)file), 4));
}

const char *pclntab_line(const struct pclntab *t, const struct pclntab_function *f, uint64_t pc, unsigned *line)
{
    int32_t file = value_at(t, f, field(t, f, FUNCTION_FILES), pc);
    int32_t number = value_at(t, f, field(t, f, FUNCTION_LINES), pc);
    if (file < 0 || number <= 0)
        return NULL;
    *line = (unsigned)number;
    return file_name(t, f, file);
}

struct pclntab_lines pclntab_lines(const struct pclntab *t, const struct pclntab_function *f)
{
    return (struct pclntab_lines){.end = f->entry,
                                  .function = *f,
                                  .files = values_begin(t, f, field(t, f, FUNCTION_FILES)),
                                  .lines = values_begin(t, f, field(t, f, FUNCTION_LINES))};
}

bool pclntab_lines_next(const struct pclntab *t, struct pclntab_lines *l)
{
    do {
        l->start = l->end;
        if (!values_seek(t, &l->files, l->start) || !values_seek(t, &l->lines, l->start))
            return false;
        l->end = l->files.end < l->lines.end ? l->files.end : l->lines.end;
    } while (l->files.value < 0 || l->lines.value <= 0);

    l->file = file_name(t, &l->function, l->files.value);
    l->line = (unsigned)l->lines.value;
    return true;
}

/* ---- inlined calls ---- */

/* The number of the innermost inlined call at an address; -1 outside all of them. */
static int32_t call_at(const struct pclntab *t, const struct pclntab_function *f, uint64_t pc)
{
    struct pclntab_values calls = pclntab_table(t, f, PCLNTAB_CALLS);
    return pclntab_value(t, &calls, pc);
}

uint64_t pclntab_tree(const struct pclntab *t, const struct pclntab_function *f, uint64_t trees)
{
    uint64_t data = tail(t, f) + TAIL_SIZE + 4 * (uint64_t)field(t, f, FUNCTION_TABLES);
    uint64_t index = formats[t->version].data_calls;
    if (number_at(t, tail(t, f) + TAIL_DATA, 1) <= index)
        return 0;

    if (t->version < PCLNTAB_1_18) { /* aligned pointers */
        uint64_t pointer = number_at(t, (data + 7) / 8 * 8 + 8 * index, 8);
        return pointer ? trees + pointer : 0;
    }
    uint64_t offset = number_at(t, data + 4 * index, 4);
    return trees && offset != UINT32_MAX ? trees + offset : 0;
}

uint32_t pclntab_calls(const struct pclntab *t, const struct pclntab_function *f)
{
    int32_t last = -1;
    for (struct pclntab_values v = pclntab_table(t, f, PCLNTAB_CALLS); values_next(t, &v);)
        last = v.value > last ? v.value : last;
    return (uint32_t)last + 1;
}

uint64_t pclntab_call_number(const struct pclntab *t, uint64_t tree, uint32_t number)
{
    return tree + (uint64_t)formats[t->version].call_size * number;
}

uint64_t pclntab_call(const struct pclntab *t, const struct pclntab_function *f, uint64_t pc, uint64_t trees)
{
    uint64_t tree = pclntab_tree(t, f, trees);
    int32_t call = tree ? call_at(t, f, pc) : -1;
    return call < 0 ? 0 : pclntab_call_number(t, tree, (uint32_t)call);
}

const char *pclntab_called(const struct pclntab *t, const struct pclntab_function *f,
                           const uint8_t record[PCLNTAB_CALL], uint64_t *pc)
{
    uint32_t name, caller;
    size_t at = formats[t->version].call_name;
    memcpy(&name, record + at, sizeof name);
    memcpy(&caller, record + at + 4, sizeof caller);
    *pc = f->entry + caller;
    return text_at(t, t->names + name);
}

/* ---- addresses of a line ---- */

/* Adds a copy to those that were seen. False if it is among them. */
static bool copy_add(int32_t copy[COPIES_MOST], size_t *copies, int32_t call)
{
    for (size_t i = 0; i < *copies; i++)
        if (copy[i] == call)
            return false;
    if (*copies == COPIES_MOST)
        return false;
    copy[(*copies)++] = call;
    return true;
}

size_t pclntab_addresses(const struct pclntab *t, const char *file, unsigned line, uint64_t *address, size_t most)
{
    size_t found = 0;
    for (uint64_t i = 0; i < t->functions; i++) {
        struct pclntab_function f;
        int32_t copy[COPIES_MOST];
        size_t copies = 0;
        if (!pclntab_function_at(t, i, &f))
            continue;

        for (struct pclntab_lines l = pclntab_lines(t, &f); pclntab_lines_next(t, &l);) {
            if (l.line != line || !text_ends_path(l.file, file) || !copy_add(copy, &copies, call_at(t, &f, l.start)))
                continue;
            if (found < most)
                address[found] = l.start == f.entry ? pclntab_body(t, &f) : l.start;
            found++;
        }
    }
    return found;
}
