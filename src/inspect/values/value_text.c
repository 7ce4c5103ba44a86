/* Values and problems as text. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/mask.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/value.h"

#define DEPTH_MOST 5
#define BYTES_PER_ELEMENT 16 /* a string may have so many times `most` bytes */
#define OUTPUT_MOST (1u << 20)
#define NAME_MOST 64
#define SUGGESTED 3
#define LISTED 12

struct coverage {
    bool has_data, has_gap;
};

struct printer {
    struct coverage *coverage;
    struct reader *reader;
    size_t most;
    struct buffer *out;
    const struct printer *outer; /* that prints the pointer to `object` */
    struct value object;
};

static void print(const struct printer *p, struct value v, int depth);

static void put(const struct printer *p, const char *text)
{
    buffer_add(p->out, text, strlen(text));
}

static bool print_wide(const struct printer *p, struct value v)
{
    char text[48] = "", *digit = text + sizeof text - 1;
    unsigned __int128 number;
    if (!value_copy(p->reader, v, 0, &number, sizeof number))
        return false;
    const bool is_negative = v.type->kind == TYPE_INT && number >> 127;
    number = is_negative ? -number : number;
    do
        *--digit = (char)('0' + number % 10);
    while (number /= 10);
    put(p, is_negative ? "-" : "");
    put(p, digit);
    return true;
}

static bool print_number(const struct printer *p, struct value v)
{
    char text[48];
    uint64_t number;
    bool is_signed;
    if (v.type->size == 16)
        return print_wide(p, v);
    if (!value_integer(p->reader, v, &number, &is_signed))
        return false;
    for (size_t i = 0; i < v.type->fields; i++) {
        if (v.type->field[i].offset == number)
            return put(p, v.type->field[i].name), true;
    }
    if (v.type->kind == TYPE_BOOL)
        snprintf(text, sizeof text, "%s", number ? "true" : "false");
    else
        snprintf(text, sizeof text, is_signed ? "%" PRId64 : "%" PRIu64, number);
    put(p, text);
    return true;
}

static bool print_float(const struct printer *p, struct value v)
{
    char text[48];
    float narrow = 0;
    double wide = 0;
    if (v.type->size != 4 && v.type->size != 8)
        return reader_fails(p->reader, PROBLEM_TYPE, v.type);
    if (!value_copy(p->reader, v, 0, v.type->size == 4 ? (void *)&narrow : &wide, v.type->size))
        return false;
    snprintf(text, sizeof text, "%.*g", v.type->size == 4 ? 7 : 15, wide + narrow);
    put(p, text);
    return true;
}

static void print_quoted(const struct printer *p, const char *text, size_t length)
{
    const size_t shown = length / BYTES_PER_ELEMENT < p->most ? length : p->most * BYTES_PER_ELEMENT;
    put(p, "\"");
    for (size_t i = 0; i < shown; i++) {
        const unsigned char c = (unsigned char)text[i];
        char escaped[8];
        if (c < ' ' || c > '~')
            snprintf(escaped, sizeof escaped, "\\x%02x", c);
        else
            snprintf(escaped, sizeof escaped, "%s%c", c == '"' || c == '\\' ? "\\" : "", c);
        put(p, escaped);
    }
    put(p, shown < length ? "\"..." : "\"");
}

static bool print_string(const struct printer *p, struct value v)
{
    const char *text;
    size_t length;
    if (!value_bytes(p->reader, v, &text, &length))
        return false;
    print_quoted(p, text, length);
    return true;
}

/* An array of bytes is printed as numbers, which no mask would find. So it is printed as text if it holds a secret. */
static bool print_masked_array(const struct printer *p, struct value v)
{
    const size_t size = v.type->size < OUTPUT_MOST ? v.type->size : OUTPUT_MOST;
    if (!p->reader->store || v.type->kind != TYPE_ARRAY || !size || type_ready(v.type->element)->size != 1)
        return false;

    char *bytes = xmalloc(size);
    bool has_secret = false;
    if (value_copy(p->reader, v, 0, bytes, size)) {
        char *masked = xmemdup(bytes, size);
        mask_truncated(p->reader->store, masked, size);
        has_secret = memcmp(masked, bytes, size) != 0;
        if (has_secret)
            print_quoted(p, masked, size);
        free(masked);
    }
    free(bytes);
    return has_secret;
}

static bool print_list(const struct printer *p, struct value v, int depth)
{
    uint64_t length;
    struct value element;
    if (!value_length(p->reader, v, &length))
        return false;
    put(p, "[");
    for (uint64_t i = 0; i < length && i < p->most && p->out->length < OUTPUT_MOST; i++) {
        put(p, i ? " " : "");
        if (value_element(p->reader, v, (int64_t)i, &element))
            print(p, element, depth + 1);
    }
    put(p, length > p->most ? " ...]" : "]");
    return true;
}

static bool print_map(const struct printer *p, struct value v, int depth)
{
    struct value_pair *pair;
    size_t count;
    if (!value_map_read(p->reader, v, &pair, &count))
        return false;
    char **entry = xcalloc(count + 1, sizeof *entry);
    for (size_t i = 0; i < count; i++) {
        struct buffer text = {0};
        const struct printer own = {p->coverage, p->reader, p->most, &text, p, {0}};
        if (!v.type->is_set) {
            print(&own, pair[i].key, depth + 1);
            put(&own, ":");
        }
        print(&own, pair[i].element, depth + 1);
        buffer_add(&text, "", 1);
        entry[i] = (char *)text.data;
    }
    if (v.type->layout != MAP_RING)
        qsort(entry, count, sizeof *entry, text_version_order);
    put(p, v.type->is_set ? "[" : "map[");
    for (size_t i = 0; i < count; i++) {
        put(p, i && i < p->most ? " " : "");
        put(p, i < p->most ? entry[i] : "");
        free(entry[i]);
    }
    put(p, count > p->most ? " ...]" : "]");
    free(entry);
    return true;
}

/* The fields of base classes and anonymous members are listed with the struct's own. */
static void print_fields(const struct printer *p, struct value v, int depth, int bases, size_t *shown)
{
    for (size_t i = 0; i < v.type->fields; i++) {
        const struct type_field *f = &v.type->field[i];
        struct value part = value_part(v, f->type, f->offset);
        if (!part.type->size || !strncmp(f->name, "_vptr", 5) ||
            (f->bits && !value_field(p->reader, v, f->name, &part)))
            continue;
        if (!*f->name && part.type->kind == TYPE_STRUCT && bases < DEPTH_MOST) {
            print_fields(p, part, depth, bases + 1, shown);
            continue;
        }
        const bool has_name = *f->name && strcmp(v.type->field[0].name, "__0") != 0;
        put(p, (*shown)++ ? " " : "");
        put(p, has_name ? f->name : "");
        put(p, has_name ? ":" : "");
        print(p, part, depth + 1);
    }
}

static bool print_struct(const struct printer *p, struct value v, int depth)
{
    const bool is_tuple = v.type->fields && !strcmp(v.type->field[0].name, "__0");
    size_t shown = 0;
    put(p, is_tuple ? "(" : "{");
    print_fields(p, v, depth, 0, &shown);
    put(p, is_tuple ? ")" : "}");
    return true;
}

static bool is_being_printed(const struct printer *p, struct value v)
{
    while (p && (p->object.type != v.type || p->object.address != v.address || p->object.bytes || v.bytes))
        p = p->outer;
    return p != NULL;
}

static bool print_held(const struct printer *p, struct value v, int depth)
{
    struct value held;
    if (!value_deref(p->reader, v, &held))
        return p->reader->problem == PROBLEM_NIL && (put(p, "nil"), true);
    if (is_being_printed(p, held) || !strncmp(held.type->name, "hchan<", 6)) /* a cycle, or a channel of Go */
        return put(p, "..."), true;
    if (v.type->kind == TYPE_VARIANT)
        put(p, held.type->name);
    if (v.type->kind != TYPE_VARIANT || held.type->fields)
        print(&(struct printer){p->coverage, p->reader, p->most, p->out, p, held}, held,
              depth + (held.type->kind == TYPE_POINTER || v.type->kind == TYPE_INTERFACE));
    return true;
}

struct value value_content(struct value v)
{
    for (int level = 0; level < DEPTH_MOST && v.type->kind == TYPE_STRUCT; level++) {
        const char *atomic = strcasestr(v.type->name, "atomic");
        const struct type_field *last = v.type->fields ? &v.type->field[v.type->fields - 1] : NULL;
        if (atomic && !memchr(v.type->name, '<', (size_t)(atomic - v.type->name)))
            return value_unwrapped(v);
        if (!last || !last->is_embedded || !*last->name || !strchr(v.type->name, '<'))
            break;
        v = value_part(v, last->type, last->offset);
    }
    return v;
}

static bool data_count(const struct printer *p, bool is_printed)
{
    p->coverage->has_data |= is_printed;
    return is_printed;
}

static bool print_kind(const struct printer *p, struct value v, int depth)
{
    const enum type_kind kind = v.type->kind;
    p->coverage->has_gap |= kind == TYPE_OPAQUE || type_lacks_fields(v.type);
    if (value_is_text(v))
        return data_count(p, print_string(p, v));
    if (kind == TYPE_BOOL || kind == TYPE_INT || kind == TYPE_UINT)
        return data_count(p, print_number(p, v));
    if (kind == TYPE_FLOAT)
        return data_count(p, print_float(p, v));
    if (kind == TYPE_OPAQUE || depth >= DEPTH_MOST || p->out->length >= OUTPUT_MOST)
        return put(p, "..."), true;
    if (kind == TYPE_ARRAY || kind == TYPE_SEQUENCE)
        return print_masked_array(p, v) || print_list(p, v, depth);
    if (kind == TYPE_MAP)
        return print_map(p, v, depth);
    return kind == TYPE_STRUCT ? print_struct(p, v, depth) : print_held(p, v, depth);
}

static void print(const struct printer *p, struct value v, int depth)
{
    char problem[256];
    if (!v.type || !p->reader->read || print_kind(p, value_content(v), depth))
        return;
    problem_text(p->reader, problem, sizeof problem);
    p->coverage->has_gap = true;
    put(p, "<");
    put(p, problem);
    put(p, ">");
}

struct value value_uuid_as_text(struct reader *r, struct value v)
{
    static const uint8_t none[16];
    static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    uint8_t bytes[sizeof none];
    const bool is_uuid = v.type && v.type->address && v.type->kind == TYPE_ARRAY && v.type->size == sizeof none &&
                         v.type->count == sizeof none && text_ends(v.type->name, "ID");
    if (!is_uuid || !value_copy(r, v, 0, bytes, sizeof bytes))
        return v;
    if (!memcmp(bytes, none, sizeof none))
        return value_string(r, "", 0);

    char *text = memcpy(reader_allocate(r, sizeof form), form, sizeof form);
    for (size_t i = 0, digit = 0; text[i]; i++) {
        if (text[i] == '-')
            continue;
        text[i] = "0123456789abcdef"[bytes[digit / 2] >> (digit % 2 ? 0 : 4) & 15];
        digit++;
    }
    return value_string(r, text, sizeof form - 1);
}

bool value_text(struct reader *r, struct value v, size_t most, struct buffer *out)
{
    struct coverage coverage = {0};
    print(&(struct printer){&coverage, r, most, out, .object = v}, v, 0);
    return coverage.has_data || !coverage.has_gap;
}

/* ---- problems ---- */

void names_suggest(const char *wanted, const char *const *names, size_t count, char *out, size_t size)
{
    const char *chosen[SUGGESTED];
    size_t found = 0;
    const size_t farthest = strlen(wanted) > 1 ? strlen(wanted) / 3 + 1 : 0;
    size_t *distance = xcalloc(count + 1, sizeof *distance);
    for (size_t i = 0; i < count; i++)
        distance[i] = strlen(wanted) > 2 && strcasestr(names[i], wanted) ? farthest : text_distance(wanted, names[i]);
    for (size_t d = 0; d <= farthest; d++) {
        for (size_t i = 0; i < count && found < SUGGESTED; i++) {
            if (distance[i] == d && *names[i] && (!found || strcmp(chosen[found - 1], names[i]) != 0))
                chosen[found++] = names[i];
        }
    }
    free(distance);
    for (size_t i = 0; i < found; i++)
        text_appendf(out, size, "%s%s%s", i ? ", " : "; did you mean ", chosen[i], i + 1 == found ? "?" : "");
    for (size_t i = 0; !found && count <= LISTED && i < count; i++)
        text_appendf(out, size, "%s%s", i ? ", " : "; there are ", names[i]);
}

void type_field_names(struct type *t, const char ***names, size_t *count, int depth)
{
    for (size_t i = 0; t->kind == TYPE_STRUCT && depth < DEPTH_MOST && i < t->fields; i++) {
        if (*t->field[i].name && strncmp(t->field[i].name, "_vptr", 5) != 0)
            *ARRAY_ADD(*names, *count) = t->field[i].name;
        if (t->field[i].is_embedded)
            type_field_names(type_ready(t->field[i].type), names, count, depth + 1);
    }
}

void problem_text(const struct reader *r, char *out, size_t size)
{
    static const char *const words[] = {
        [PROBLEM_NONE] = "",
        [PROBLEM_OPTIMIZED] = "optimized out",
        [PROBLEM_NIL] = "nil pointer",
        [PROBLEM_UNREADABLE] = "unreadable memory",
        [PROBLEM_RANGE] = "no such element",
        [PROBLEM_DIVISION] = "division by zero",
    };
    const char *type = r->problem_type && *r->problem_type->name ? r->problem_type->name : "this type";
    const char **names = NULL;
    size_t count = 0;
    if (r->problem == PROBLEM_NAME) {
        snprintf(out, size, "no variable %s", r->problem_name);
    } else if (r->problem == PROBLEM_TYPE_NAME) {
        snprintf(out, size, "the debug information has no type %s", r->problem_name);
    } else if (r->problem == PROBLEM_NEVER) {
        snprintf(out, size, "the comparison is never true: %s has no such value", type);
        for (size_t i = 0; r->problem_type && i < r->problem_type->fields; i++)
            text_appendf(out, size, "%s%s", i ? ", " : "; it has ", r->problem_type->field[i].name);
    } else if (r->problem == PROBLEM_TYPE) {
        snprintf(out, size, "not possible with %s", type);
    } else if (r->problem == PROBLEM_FIELD && r->problem_type && r->problem_type->lacks_definition) {
        snprintf(out, size, "cannot find %s: the debug information does not list all fields of %s", r->problem_name,
                 type);
    } else if (r->problem == PROBLEM_FIELD && r->problem_type) {
        snprintf(out, size, "%s has no field %s", type, r->problem_name);
        type_field_names(r->problem_type, &names, &count, 0);
        names_suggest(r->problem_name, names, count, out, size);
        free(names);
    } else {
        snprintf(out, size, "%s", words[r->problem] ? words[r->problem] : "");
    }
}
