#include "values/value.h"

#include <stdlib.h>
#include <string.h>

#include "store/mask.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/read_words.h"
#include "values/rust_value.h"

#define TEXT_MOST (16u << 20)
#define C_STRING_MOST 4096
#define OLD_STRING_HEADER 24 /* length, capacity and references: _Rep_base in libstdc++'s bits/cow_string.h */
#define CHAIN_MOST 16        /* pointers to pointers */

void reader_reset(struct reader *r)
{
    for (size_t i = 0; i < r->blocks; i++)
        free(r->block[i]);
    free(r->block);
    r->block = NULL;
    r->blocks = 0;
    r->scratch_used = 0;
    r->problem = PROBLEM_NONE;
    if (!r->is_in_process)
        memset(r->line_at, 0, sizeof r->line_at);
}

void *reader_allocate_block(struct reader *r, size_t size)
{
    void *block = xcalloc(size + 1, 1);
    *ARRAY_ADD(r->block, r->blocks) = block;
    return block;
}

bool reader_fails(struct reader *r, enum problem problem, struct type *type)
{
    r->problem = problem;
    r->problem_type = type;
    return false;
}

static bool lines_fetch(struct reader *r, uint64_t address, void *to, size_t size)
{
    const uint64_t start = address - address % READER_LINE;
    const size_t i = reader_line_of(start);
    if (!r->read || !size) {
        memset(to, 0, size);
        return true;
    }
    if (address < READER_NIL)
        return reader_fails(r, PROBLEM_NIL, NULL);
    if (size > READER_LINE - (address - start) || r->is_uncached)
        return r->read(r->context, address, to, size) == size || reader_fails(r, PROBLEM_UNREADABLE, NULL);

    if (r->line_at[i] != start)
        r->line_at[i] = r->read(r->context, start, r->line[i], READER_LINE) == READER_LINE ? start : 0;
    memcpy(to, r->line[i] + (address - start), size);
    return r->line_at[i] || reader_fails(r, PROBLEM_UNREADABLE, NULL);
}

bool reader_fetch(struct reader *r, uint64_t address, void *to, size_t size)
{
    const bool is_read = lines_fetch(r, address, to, size);
    if (is_read && r->words)
        read_words_add(r->words, address, to, size);
    return is_read;
}

struct value value_string(struct reader *r, const char *text, size_t length)
{
    const uint64_t words[2] = {(uintptr_t)text, length};
    return (struct value){&type_text, .bytes = memcpy(reader_allocate(r, 16), words, 16), .is_local = true};
}

static bool is_one_pointer(struct type *t)
{
    for (int i = 0; i < CHAIN_MOST && t->size == 8 && (t->kind == TYPE_STRUCT || t->kind == TYPE_ARRAY); i++)
        t = type_ready(t->fields ? t->field[t->fields - 1].type : t->element);
    return t->kind == TYPE_POINTER || t->kind == TYPE_MAP;
}

static bool interface_open(struct reader *r, struct value v, struct value *out)
{
    uint64_t word[2];
    if (!value_copy(r, v, 0, word, sizeof word))
        return false;
    if (!word[0])
        return reader_fails(r, PROBLEM_NIL, NULL);
    if (v.type->has_methods && !reader_word(r, word[0] + 8, &word[0]))
        return false;
    struct type *held = type_ready(type_of_go(r->types, word[0]));
    *out = is_one_pointer(held) ? value_number(r, held, word[1]) : value_at(held, word[1]);
    return true;
}

static bool variant_open(struct reader *r, struct value v, struct value *out)
{
    const struct type *t = v.type;
    const struct type_field *chosen = NULL;
    const uint64_t mask = t->count < 8 ? (UINT64_C(1) << 8 * t->count) - 1 : UINT64_MAX;
    uint64_t tag = 0;
    if (!value_copy(r, v, t->data_at, &tag, t->count < 8 ? t->count : 8))
        return false;
    for (size_t i = 0; i < t->fields; i++) {
        if (t->field[i].is_embedded ? !chosen : (t->field[i].offset & mask) == tag)
            chosen = &t->field[i];
    }
    if (chosen)
        *out = value_part(v, chosen->type, 0);
    return chosen || reader_fails(r, PROBLEM_UNREADABLE, NULL);
}

bool value_deref(struct reader *r, struct value v, struct value *out)
{
    uint64_t address;
    if (!v.type || (!r->read && (v.type->kind == TYPE_INTERFACE || v.type->kind == TYPE_VARIANT))) {
        *out = (struct value){0};
        return true;
    }
    if (v.type->kind == TYPE_INTERFACE)
        return interface_open(r, v, out);
    if (v.type->kind == TYPE_VARIANT)
        return variant_open(r, v, out);
    if (v.type->kind != TYPE_POINTER)
        return reader_fails(r, PROBLEM_TYPE, v.type);
    if (!value_copy(r, v, v.type->data_at, &address, 8))
        return false;
    *out = value_at(type_defined(v.type->element), address + v.type->length_at);
    return address || !r->read || reader_fails(r, PROBLEM_NIL, NULL);
}

bool value_settle(struct reader *r, struct value v, struct value *out)
{
    for (int i = 0; i < CHAIN_MOST && v.type; i++) {
        enum type_kind kind = v.type->kind;
        if (kind != TYPE_POINTER && kind != TYPE_INTERFACE && kind != TYPE_VARIANT)
            break;
        if (!value_deref(r, v, &v))
            return false;
        if (kind == TYPE_VARIANT && v.type && !strcmp(v.type->name, "None"))
            return reader_fails(r, PROBLEM_NIL, NULL);
        if (kind == TYPE_VARIANT && v.type && !strcmp(v.type->name, "Some") && v.type->fields)
            v = value_part(v, v.type->field[0].type, v.type->field[0].offset);
    }
    *out = v;
    return true;
}

static bool bits_read(struct reader *r, struct value v, const struct type_field *f, uint64_t offset, struct value *out)
{
    uint64_t word = 0;
    const unsigned end = f->bit + f->bits;
    if (end > 64 || !value_copy(r, v, offset, &word, (end + 7) / 8))
        return reader_fails(r, PROBLEM_UNREADABLE, NULL);
    word <<= 64 - end;
    if (type_ready(f->type)->kind == TYPE_INT)
        *out = value_number(r, &type_int, (uint64_t)((int64_t)word >> (64 - f->bits)));
    else
        *out = value_number(r, &type_uint, word >> (64 - f->bits));
    return true;
}

/* Source: the Itanium C++ ABI, 2.5. */
static bool virtual_base_find(struct reader *r, struct value v, const struct type_field *base, struct value *out)
{
    uint64_t vtable, offset;
    if (!value_copy(r, v, 0, &vtable, sizeof vtable) || !reader_word(r, vtable - base->virtual_at, &offset))
        return false;
    *out = value_part(v, base->type, offset);
    return true;
}

static bool field_read(struct reader *r, struct value v, const char *name, struct value *out, int depth)
{
    uint64_t offset;
    if (!value_settle(r, v, &v))
        return false;
    if (!v.type) {
        *out = v;
        return true;
    }
    const struct type_field *f =
        r->is_uncached ? type_field_find(v.type, name, &offset) : type_field_find_cached(v.type, name, &offset);
    if (f && f->bits)
        return bits_read(r, v, f, offset, out);
    if (f) {
        *out = value_part(v, f->type, offset);
        return true;
    }
    for (size_t i = 0; v.type->kind == TYPE_STRUCT && depth < 3 && i < v.type->fields; i++) {
        f = &v.type->field[i];
        const enum type_kind kind = f->is_embedded ? type_ready(f->type)->kind : TYPE_OPAQUE;
        const bool is_indirect = kind == TYPE_POINTER || (kind == TYPE_INTERFACE && r->read);
        const bool is_base = !*f->name;
        if (!is_indirect && !is_base)
            continue;
        struct value part = value_part(v, f->type, f->offset);
        if (f->virtual_at && !virtual_base_find(r, v, f, &part))
            return false;
        if (field_read(r, part, name, out, depth + 1))
            return true;
    }
    if (!depth && text_starts(v.type->name, "atomic<"))
        return field_read(r, value_unwrapped(v), name, out, depth + 1);
    r->problem_name = name;
    return reader_fails(r, PROBLEM_FIELD, v.type);
}

bool value_field(struct reader *r, struct value v, const char *name, struct value *out)
{
    return field_read(r, v, name, out, 0);
}

/* Whether field_read has no other place to look for a name that the struct lacks. */
static bool is_self_contained(const struct type *t)
{
    for (size_t i = 0; i < t->fields; i++) {
        if (t->field[i].is_embedded || !*t->field[i].name)
            return false;
    }
    return !text_starts(t->name, "atomic<");
}

static struct bound_field field_bind(struct type *t, const char *name)
{
    struct bound_field b = {.serial = t->serial};
    const bool is_pointer = t->kind == TYPE_POINTER;
    struct type *owner = is_pointer ? type_defined(t->element) : t;
    if (!t->serial || owner->kind != TYPE_STRUCT)
        return b;

    const struct type_field *f = type_field_find_cached(owner, name, &b.offset);
    if (f && !f->bits) {
        b.place = is_pointer ? FIELD_BEHIND_POINTER : FIELD_AT_OFFSET;
        b.offset += is_pointer ? t->length_at : 0;
        b.type = type_ready(f->type);
    } else if (!f && is_self_contained(owner)) {
        b.place = FIELD_LACKING;
        b.type = owner;
    }
    return b;
}

bool value_field_bind(struct reader *r, struct value v, const char *name, struct bound_field *b, struct value *out)
{
    if (!v.type || !r->read || r->is_uncached)
        return value_field(r, v, name, out);
    if (v.type->serial != b->serial)
        *b = field_bind(v.type, name);
    if (b->place != FIELD_LACKING)
        return value_field(r, v, name, out);

    if (!value_settle(r, v, &v))
        return false;
    r->problem_name = name;
    return reader_fails(r, PROBLEM_FIELD, b->type);
}

struct value value_struct_unwrapped(struct value v)
{
    for (int depth = 0; depth < CHAIN_MOST && v.type->kind == TYPE_STRUCT; depth++) {
        const struct type_field *only = NULL;
        for (size_t i = 0; i < v.type->fields; i++) {
            if (type_ready(v.type->field[i].type)->size == v.type->size)
                only = &v.type->field[i];
        }
        if (!only)
            break;
        v = value_part(v, only->type, only->offset);
    }
    return v;
}

bool value_wrapped_integer(struct reader *r, struct value v, uint64_t *number, bool *is_signed)
{
    *number = 0;
    *is_signed = false;
    if (!v.type)
        return true;
    v = value_unwrapped(v);
    if (v.type->kind == TYPE_VARIANT && !strncasecmp(v.type->name, "option", 6))
        return value_settle(r, v, &v) && value_integer(r, v, number, is_signed);
    const struct type *t = v.type;
    switch (t->kind) {
    case TYPE_POINTER:
    case TYPE_MAP:
    case TYPE_INTERFACE:
    case TYPE_SEQUENCE: return value_copy(r, v, t->data_at, number, 8);
    case TYPE_BOOL:
    case TYPE_UINT:
    case TYPE_INT: break;
    default: return reader_fails(r, PROBLEM_TYPE, v.type);
    }
    if (!value_copy(r, v, 0, number, t->size < 8 ? t->size : 8))
        return false;
    *is_signed = t->kind == TYPE_INT;
    uint64_t high = *is_signed && *number >> 63 ? UINT64_MAX : 0;
    const uint64_t extension = high;
    if (t->size == 16 && (!value_copy(r, v, 8, &high, 8) || high != extension)) /* Arithmetic has 64 bits. */
        return reader_fails(r, PROBLEM_TYPE, v.type);
    if (*is_signed && t->size && t->size < 8)
        *number = (uint64_t)((int64_t)(*number << (64 - 8 * t->size)) >> (64 - 8 * t->size));
    return true;
}

bool value_followed(struct reader *r, struct value v, struct value *out)
{
    *out = v;
    if (!v.type || v.type->kind != TYPE_POINTER)
        return true;
    struct type *target = type_ready(v.type->element);
    const bool is_number = target->kind == TYPE_BOOL || target->kind == TYPE_INT || target->kind == TYPE_UINT;
    if (!is_number || target->is_char || target->size > 8 || value_deref(r, v, out))
        return true;
    *out = value_number(r, target, 0);
    return r->problem == PROBLEM_NIL;
}

bool value_identity(struct reader *r, struct value v, uint64_t *address)
{
    *address = v.address;
    if (v.type && v.type->kind == TYPE_INTERFACE)
        return value_copy(r, v, 8, address, 8);
    if (v.type && (v.type->kind == TYPE_POINTER || v.type->kind == TYPE_MAP))
        return value_copy(r, v, v.type->data_at, address, 8);
    return true;
}

bool value_length(struct reader *r, struct value v, uint64_t *length)
{
    uint64_t start;
    *length = 0;
    if (!value_settle(r, v, &v))
        return false;
    if (!v.type)
        return true;
    if (v.type->kind == TYPE_ARRAY) {
        *length = v.type->count;
        return true;
    }
    if (type_is_deque(v.type))
        return value_deque_length(r, v, length);
    if (v.type->kind == TYPE_MAP && v.type->layout != MAP_OF_GO)
        return value_copy(r, v, v.type->length_at, length, 8);
    if (v.type->kind == TYPE_MAP) /* Both kinds of map begin with their count. */
        return value_copy(r, v, 0, &start, 8) && (!start || reader_word(r, start, length));
    if (v.type->kind != TYPE_SEQUENCE)
        return reader_fails(r, PROBLEM_TYPE, v.type);
    if (v.type->has_header)
        return value_copy(r, v, v.type->data_at, &start, 8) && reader_word(r, start - OLD_STRING_HEADER, length);
    if (!value_copy(r, v, v.type->length_at, length, 8))
        return false;
    if (!v.type->has_end)
        return true;
    const uint64_t size = type_defined(v.type->element)->size;
    if (!value_copy(r, v, v.type->data_at, &start, 8))
        return false;
    *length = size ? (*length - start) / size : 0;
    return true;
}

/* C indexes a pointer without knowing the length. */
static bool is_bare_pointer(struct value v)
{
    if (v.type->kind != TYPE_POINTER)
        return false;
    enum type_kind kind = type_ready(v.type->element)->kind;
    return kind != TYPE_SEQUENCE && kind != TYPE_ARRAY && kind != TYPE_MAP;
}

bool value_element(struct reader *r, struct value v, int64_t index, struct value *out)
{
    uint64_t length = UINT64_MAX, start;
    if (v.type && !is_bare_pointer(v) && (!value_settle(r, v, &v) || !value_length(r, v, &length)))
        return false;
    if (!v.type) {
        *out = v;
        return true;
    }
    if (v.type->kind == TYPE_MAP && v.type->layout == MAP_RING && v.type->is_rust)
        return rust_ring_element(r, v, index, out);
    if ((v.type->kind == TYPE_MAP && !type_is_deque(v.type)) || v.is_local)
        return reader_fails(r, PROBLEM_TYPE, v.type);
    uint64_t at = (uint64_t)index + (index < 0 && length != UINT64_MAX ? length : 0);
    if (!r->read)
        at = 0;
    else if (at >= length && length != UINT64_MAX)
        return reader_fails(r, PROBLEM_RANGE, NULL);
    if (type_is_deque(v.type))
        return value_deque_element(r, v, at, out);

    struct type *element = type_defined(v.type->element);
    if (v.type->kind == TYPE_ARRAY)
        *out = value_part(v, element, at * element->size);
    else if (value_copy(r, v, v.type->data_at, &start, 8))
        *out = value_at(element, start + at * element->size);
    else
        return false;
    return true;
}

/* A func value points to a closure, which begins with the address of the code. */
static bool function_name(struct reader *r, struct value v, const char **name)
{
    uint64_t closure, code;
    struct pclntab_function f;
    if (!value_copy(r, v, 0, &closure, sizeof closure) || (closure && !reader_word(r, closure, &code)))
        return false;
    const struct pclntab *table = &r->types->go.program->table;
    *name = closure && pclntab_find(table, code, &f) ? pclntab_name(table, &f) : "";
    return true;
}

static bool c_string_read(struct reader *r, uint64_t start, char *text, size_t *length)
{
    for (*length = 0; *length < C_STRING_MOST; ++*length) {
        if (!reader_read(r, start + *length, &text[*length], 1))
            return false;
        if (!text[*length])
            break;
    }
    return true;
}

static bool has_vtable(struct type *t)
{
    for (int depth = 0; depth < CHAIN_MOST && t->kind == TYPE_STRUCT && t->fields; depth++) {
        if (*t->field->name)
            return text_starts(t->field->name, "_vptr");
        t = type_defined(t->field->type);
    }
    return false;
}

/* The word before a vtable points to the type_info, which has a name such as "N2kv5StoreE". False without RTTI. */
static bool class_name(struct reader *r, struct value object, struct value *out)
{
    uint64_t vtable, info, name;
    char mangled[C_STRING_MOST + 1] = "";
    size_t length, own_length = 0;
    if (!value_copy(r, object, 0, &vtable, sizeof vtable) || !reader_word(r, vtable - 8, &info) ||
        !reader_word(r, info + 8, &name) || !c_string_read(r, name, mangled, &length))
        return false;

    char *own = mangled + strspn(mangled, "*NSt");
    while (own[own_length] >= '1' && own[own_length] <= '9') {
        own_length = strtoull(own + own_length, &own, 10);
        if (own_length > strlen(own))
            return false;
    }
    *out = value_string(r, memcpy(reader_allocate(r, own_length), own, own_length), own_length);
    return own_length != 0;
}

bool value_type_name(struct reader *r, struct value v, struct value *out)
{
    if (v.type && v.type->is_rust)
        return rust_type_name(r, v, out);
    const char *name = "";
    const bool is_function = v.type && r->types->go.program && v.type->kind == TYPE_POINTER && !v.type->element;
    if (is_function && !function_name(r, v, &name))
        return false;
    if (v.type && !is_function) {
        const bool is_open = value_deref(r, v, &v);
        if (!is_open && r->problem != PROBLEM_NIL)
            return false;
        if (is_open && v.type && has_vtable(v.type) && class_name(r, v, out))
            return true;
        name = is_open && v.type ? v.type->name : "";
    }

    const char *end = name + (text_ends(name, "-fm") ? strlen(name) - strlen("-fm") : strcspn(name, "["));
    const char *dot = memrchr(name, '.', (size_t)(end - name));
    name = dot ? dot + 1 : name;
    *out = value_string(r, name, (size_t)(end - name));
    return true;
}

/* sync.Mutex and sync.RWMutex begin with a word whose lowest bit says so. */
bool value_is_locked(struct reader *r, struct value mutex, struct value *out)
{
    uint32_t state = 0;
    if (!value_settle(r, mutex, &mutex))
        return false;
    if (mutex.type && (!r->types->go.program || !text_ends(mutex.type->name, "Mutex")))
        return reader_fails(r, PROBLEM_TYPE, mutex.type);
    if (mutex.type && !value_copy(r, mutex, 0, &state, sizeof state))
        return false;
    *out = value_number(r, &type_bool, state & 1);
    return true;
}

bool value_is_text(struct value v)
{
    const struct type *element = v.type && v.type->element ? type_ready(v.type->element) : NULL;
    if (!element || element->size != 1 || (element->kind != TYPE_UINT && element->kind != TYPE_INT))
        return false;
    if (v.type->kind == TYPE_POINTER || v.type->kind == TYPE_ARRAY)
        return element->is_char;
    return v.type->kind == TYPE_SEQUENCE;
}

bool value_bytes(struct reader *r, struct value v, const char **text, size_t *length)
{
    uint64_t start = 0, count = C_STRING_MOST;
    *text = "";
    *length = 0;
    if (!value_is_text(v))
        return !v.type || reader_fails(r, PROBLEM_TYPE, v.type);
    if (v.type->kind != TYPE_POINTER && !value_length(r, v, &count))
        return false;
    if (v.type->kind != TYPE_ARRAY && !value_copy(r, v, v.type->data_at, &start, 8))
        return false;

    *length = count < TEXT_MOST ? count : TEXT_MOST;
    char *copy = reader_allocate(r, *length);
    bool is_read = true;
    if (v.is_local)
        memcpy(copy, (const char *)(uintptr_t)start, *length);
    else if (v.type->kind == TYPE_POINTER)
        is_read = c_string_read(r, start, copy, length);
    else if (v.type->kind == TYPE_ARRAY)
        is_read = value_copy(r, v, 0, copy, *length);
    else
        is_read = reader_read(r, start, copy, *length);
    if (v.type->kind == TYPE_ARRAY)
        *length = strlen(copy);
    const bool may_be_cut = v.type->kind == TYPE_ARRAY || *length == C_STRING_MOST || *length == TEXT_MOST;
    if (r->store)
        (may_be_cut ? mask_truncated : mask_bytes)(r->store, copy, *length);
    *text = copy;
    return is_read;
}
