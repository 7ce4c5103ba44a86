#include "fields/sample.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "code/constants.h"
#include "states/image.h"
#include "util/alloc.h"
#include "util/text.h"

#define WORD sizeof(uint64_t)
#define KEYS_MOST 256 /* All are read again at each change. */
#define NESTING_MOST 8
#define BYTE_WORDS 6 /* With the pointer and the length of their text, they take two replays. */

struct sampler {
    struct code *code;
    struct tracer *tracer;
    struct field_sample *sample;
    struct value root;
    struct reader noting, plain; /* The first adds what it reads to the sample's words. */
    uint64_t method_table;       /* of the latest interface; it never changes */
    uint64_t byte_word[BYTE_WORDS];
    size_t byte_words;
};

static void word_add(struct field_sample *s, uint64_t address, uint64_t size)
{
    struct tracer_point word = {TRACER_WRITE, WORD, address};
    while (word.length > 1 && (word.length > size || address % word.length))
        word.length /= 2;
    for (size_t i = 0; i < s->words; i++) {
        if (s->word[i].address == address)
            return;
    }
    if (s->words < SAMPLE_WORDS)
        s->word[s->words++] = word;
    else
        s->has_too_many_words = true;
}

/* The struct is watched before its memory is mapped, and new memory holds zeros. */
static size_t plain_read(void *context, uint64_t address, void *to, size_t size)
{
    const struct sampler *s = context;
    const size_t count = tracer_read(s->tracer, address, to, size);
    const bool is_in_root = address < s->root.address + s->root.type->size && s->root.address < address + size;
    if (count || !is_in_root)
        return count;
    memset(to, 0, size);
    return size;
}

static size_t noting_read(void *context, uint64_t address, void *to, size_t size)
{
    struct sampler *s = context;
    const size_t count = plain_read(s, address, to, size);
    if (count < size || address == s->method_table + WORD)
        return count;

    for (size_t at = 0; at < size; at += WORD)
        word_add(s->sample, address + at, size - at);
    if (size == 2 * WORD)
        memcpy(&s->method_table, to, WORD);
    return count;
}

struct sampler *sampler_create(struct code *code, struct tracer *t, struct store *store)
{
    struct sampler *s = xcalloc(1, sizeof *s);
    s->code = code;
    s->tracer = t;
    s->plain = (struct reader){&code_program(code)->types, plain_read, s, .store = store};
    s->noting = (struct reader){s->plain.types, noting_read, s, store, .is_uncached = true};
    return s;
}

void sampler_destroy(struct sampler *s)
{
    reader_reset(&s->noting);
    reader_reset(&s->plain);
    free(s);
}

/* ---- values ---- */

static void text_append(char out[SAMPLE_TEXT], const char *text)
{
    const size_t used = strlen(out);
    text_copy(text, out + used, SAMPLE_TEXT - used);
    if (used + strlen(text) >= SAMPLE_TEXT)
        memcpy(out + SAMPLE_TEXT - sizeof "...", "...", sizeof "...");
}

static void digest_add(struct sampler *s, uint64_t more)
{
    s->sample->digest = map_pair_key(s->sample->digest, more);
}

static void plain_write(struct sampler *s, struct reader *r, struct value v, char out[SAMPLE_TEXT])
{
    const bool is_integer = (v.type->kind == TYPE_INT || v.type->kind == TYPE_UINT) && v.type->size <= WORD;
    char name[SAMPLE_TEXT];
    struct buffer text = {0};
    uint64_t number;
    if (is_integer && v.type->size && value_integer(r, v, &number, &(bool){false})) {
        integer_text(s->code, v.type, number, name, sizeof name);
        text_append(out, name);
        return;
    }
    value_text(r, v, SAMPLE_ELEMENTS, &text);
    buffer_add(&text, "", 1);
    text_append(out, (const char *)text.data);
    free(text.data);
}

static bool byte_word_add(struct sampler *s, uint64_t address)
{
    if (s->byte_words == BYTE_WORDS) {
        s->sample->omits_bytes = true;
        return false;
    }
    s->byte_word[s->byte_words++] = address;
    return true;
}

/* Both ends come first. An allocator writes to the first word of released memory, and an append to the last word. */
static void bytes_note(struct sampler *s, uint64_t start, size_t length)
{
    assert(length);
    const uint64_t first = start / WORD * WORD;
    const uint64_t last = (start + length - 1) / WORD * WORD;
    byte_word_add(s, first);
    if (last > first)
        byte_word_add(s, last);
    for (uint64_t at = first + WORD; at < last; at += WORD) {
        if (!byte_word_add(s, at))
            return;
    }
}

/* A text changes with its pointer or its length, or in place. */
static void string_write(struct sampler *s, struct value v, char out[SAMPLE_TEXT])
{
    const char *text;
    size_t length;
    uint64_t start = 0;
    if (v.type->kind == TYPE_SEQUENCE)
        value_length(&s->noting, v, &(uint64_t){0});
    if (v.type->kind != TYPE_ARRAY)
        value_copy(&s->noting, v, v.type->data_at, &start, WORD);
    const bool is_read = value_bytes(&s->plain, v, &text, &length);
    if (is_read)
        digest_add(s, map_key(text, length));

    const bool is_go_string = code_program(s->code)->go && v.type->size == type_text.size;
    const bool can_change = start && !is_go_string && !code_is_constant(s->code, start);
    const size_t with_terminator = length + (v.type->kind == TYPE_POINTER);
    if (is_read && can_change && with_terminator)
        bytes_note(s, start, with_terminator);
    s->sample->omits_bytes |= v.type->kind == TYPE_ARRAY && length > SAMPLE_ELEMENTS * WORD;
    for (size_t at = 0; v.type->kind == TYPE_ARRAY && at <= length && at < SAMPLE_ELEMENTS * WORD; at += WORD)
        word_add(s->sample, v.address + at, WORD);
    if (v.type->kind == TYPE_ARRAY)
        word_add(s->sample, v.address + length, 1);
    if (v.type->kind == TYPE_POINTER && !start)
        text_append(out, "nil");
    else
        plain_write(s, &s->plain, v, out);
}

static void value_write(struct sampler *s, struct value v, unsigned depth, char out[SAMPLE_TEXT]);

static void struct_write(struct sampler *s, struct value v, unsigned depth, char out[SAMPLE_TEXT])
{
    const bool is_tuple = v.type->fields && text_is(v.type->field->name, "__0");
    const char *separator = "";
    text_append(out, is_tuple ? "(" : "{");
    for (size_t i = 0; i < v.type->fields; i++) {
        const struct type_field *f = &v.type->field[i];
        struct value part = value_part(v, f->type, f->offset);
        if (!part.type->size || (f->bits && !value_field(&s->noting, v, f->name, &part)))
            continue;
        text_append(out, separator);
        separator = " ";
        if (!is_tuple && *f->name) {
            text_append(out, f->name);
            text_append(out, ":");
        }
        value_write(s, part, depth + 1, out);
    }
    text_append(out, is_tuple ? ")" : "}");
}

/* What a pointer leads to has a history of its own. The value in an interface or a variant is part of the field. */
static void held_write(struct sampler *s, struct value v, unsigned depth, char out[SAMPLE_TEXT])
{
    struct value held;
    if (!value_deref(&s->noting, v, &held)) {
        text_append(out, s->noting.problem == PROBLEM_NIL ? "nil" : "<unreadable>");
    } else if (v.type->kind == TYPE_VARIANT) {
        text_append(out, held.type->name);
        if (held.type->fields)
            struct_write(s, held, depth, out);
    } else if (v.type->kind == TYPE_INTERFACE && held.type->kind != TYPE_POINTER) {
        plain_write(s, &s->plain, held, out);
    } else {
        value_identity(&s->plain, v, &held.address);
        digest_add(s, held.address);
        text_append(out, "not nil");
    }
}

static bool has_watched_elements(struct sampler *s, struct value v, uint64_t length, unsigned depth)
{
    const struct value element = value_unwrapped(value_at(v.type->element, 0));
    const bool is_number = element.type->kind >= TYPE_BOOL && element.type->kind <= TYPE_FLOAT;
    const bool has_none = (v.type->is_set && v.type->layout != MAP_RING) || !element.type->size;
    const bool is_watched = (is_number || value_is_text(element)) && length <= SAMPLE_ELEMENTS && !depth;
    s->sample->omits_elements |= !is_watched && !has_none && length;
    return is_watched && !has_none;
}

static int by_key(const void *a, const void *b)
{
    return strverscmp(((const struct sample_entry *)a)->key, ((const struct sample_entry *)b)->key);
}

static void entries_read(struct sampler *s, struct value map, bool with_elements)
{
    struct field_sample *out = s->sample;
    struct value_pair *pair;
    size_t count;
    if (!value_map_read(&s->plain, map, &pair, &count))
        return;

    out->entry = xcalloc(count + 1, sizeof *out->entry);
    for (; out->entries < count; out->entries++) {
        struct sample_entry *entry = &out->entry[out->entries];
        plain_write(s, &s->plain, value_unwrapped(pair[out->entries].key), entry->key);
        if (with_elements)
            value_write(s, pair[out->entries].element, 1, entry->element);
    }
    qsort(out->entry, count, sizeof *out->entry, by_key);
}

static void collection_write(struct sampler *s, struct value v, unsigned depth, char out[SAMPLE_TEXT])
{
    char size[TEXT_MAX];
    uint64_t length = 0;
    value_length(&s->noting, v, &length);
    const bool has_keys = v.type->kind == TYPE_MAP && v.type->layout != MAP_RING;
    const bool is_watched = has_watched_elements(s, v, length, depth);
    if (has_keys && !depth && length <= KEYS_MOST)
        entries_read(s, v, is_watched);
    if (has_keys || !is_watched) {
        snprintf(size, sizeof size, "{%" PRIu64 " element%s}", length, text_plural(length));
        text_append(out, size);
        return;
    }

    struct value element;
    text_append(out, "[");
    for (uint64_t i = 0; i < length && value_element(&s->noting, v, (int64_t)i, &element); i++) {
        text_append(out, i ? " " : "");
        value_write(s, element, depth + 1, out);
    }
    text_append(out, "]");
}

static void value_write(struct sampler *s, struct value v, unsigned depth, char out[SAMPLE_TEXT])
{
    char text[SAMPLE_TEXT] = "";
    v = value_content(v);
    const enum type_kind kind = v.type->kind;
    if (depth == NESTING_MOST)
        text_append(text, "...");
    else if (value_is_text(v))
        string_write(s, v, text);
    else if (text_is(v.type->name, "time.Time"))
        item_text(&(struct item){.shape = ITEM_TIME, .number = image_time(&s->noting, v)}, NULL, NULL, text,
                  sizeof text);
    else if (kind == TYPE_STRUCT)
        struct_write(s, v, depth, text);
    else if (kind == TYPE_POINTER || kind == TYPE_INTERFACE || kind == TYPE_VARIANT)
        held_write(s, v, depth, text);
    else if (kind == TYPE_ARRAY || kind == TYPE_SEQUENCE || kind == TYPE_MAP)
        collection_write(s, v, depth, text);
    else
        plain_write(s, &s->noting, v, text);
    digest_add(s, map_text_key(text));
    text_append(out, text);
}

static bool has_elements(struct value v)
{
    const enum type_kind kind = v.type->kind;
    return value_is_text(v) || kind == TYPE_ARRAY || kind == TYPE_SEQUENCE || kind == TYPE_MAP;
}

void field_sample_take(struct field_sample *out, struct sampler *s, struct value root, const struct field_path *path)
{
    *out = (struct field_sample){0};
    s->sample = out;
    s->root = root;
    s->byte_words = 0;
    reader_reset(&s->noting);
    reader_reset(&s->plain);
    out->exists = field_path_follow(path, &s->noting, &s->plain, &root) &&
                  (!root.type->size || value_copy(&s->plain, root, 0, &(uint8_t){0}, 1));
    out->own_word = out->words;
    if (out->exists)
        value_write(s, root, 0, out->text);
    if (out->own_word == out->words && out->words)
        out->own_word--;
    if (out->exists && out->words == out->own_word + 1)
        out->is_one_word = !has_elements(value_unwrapped(value_content(root)));

    out->byte_word = out->words;
    for (size_t i = 0; i < s->byte_words; i++) {
        if (out->words < SAMPLE_WORDS)
            word_add(out, s->byte_word[i], WORD);
        else
            out->omits_bytes = true;
    }
}

void field_sample_fini(struct field_sample *s)
{
    free(s->entry);
    *s = (struct field_sample){0};
}

/* ---- differences ---- */

static const struct sample_entry *entry_find(const struct field_sample *s, const struct sample_entry *entry)
{
    return s->entries ? bsearch(entry, s->entry, s->entries, sizeof *entry, by_key) : NULL;
}

static void missing_keys_write(const struct field_sample *has, const struct field_sample *lacks, const char *sign,
                               char out[SAMPLE_TEXT])
{
    bool is_first = true;
    for (size_t i = 0; i < has->entries; i++) {
        if (entry_find(lacks, &has->entry[i]))
            continue;
        if (is_first) {
            text_append(out, *out ? ", " : "");
            text_append(out, sign);
        }
        is_first = false;
        text_append(out, " ");
        text_append(out, has->entry[i].key);
        if (*sign == '+' && *has->entry[i].element) {
            text_append(out, ":");
            text_append(out, has->entry[i].element);
        }
    }
}

static void changed_elements_write(const struct field_sample *old, const struct field_sample *now,
                                   char out[SAMPLE_TEXT])
{
    for (const struct sample_entry *entry = now->entry; entry < now->entry + now->entries; entry++) {
        const struct sample_entry *before = entry_find(old, entry);
        const bool are_read = before && *before->element && *entry->element;
        if (!are_read || text_is(before->element, entry->element))
            continue;
        char *text = xasprintf("%s[%s] = %s", *out ? ", " : "", entry->key, entry->element);
        text_append(out, text);
        free(text);
    }
}

bool field_samples_differ(const struct field_sample *old, const struct field_sample *now, char out[SAMPLE_TEXT])
{
    *out = '\0';
    if (now->entry && (old->entry || (!old->exists && now->entries))) {
        missing_keys_write(old, now, "-", out);
        missing_keys_write(now, old, "+", out);
        changed_elements_write(old, now, out);
    } else if (!now->exists) {
        text_append(out, old->exists ? "is gone" : "");
    } else if (!old->exists || old->digest != now->digest) {
        text_append(out, "= ");
        text_append(out, now->text);
    }
    return *out;
}
