#include "source/brief.h"

#include <inttypes.h>
#include <stdlib.h>

#include "util/secret_value.h"
#include "util/text.h"
#include "values/value.h"

#define BRIEF sizeof((struct excerpt_value *)0)->text
#define COLLECTION_WIDTH 44
#define STRUCT_WIDTH 40
#define ELEMENTS_MOST 8
#define FIELDS_MOST 12 /* A few fields of a larger struct would be an arbitrary choice. */
#define LEAVES_MOST 8
#define DEPTH_MOST 6
#define STRING_WIDTH 48

static bool write_value(struct reader *r, struct value v, bool is_field, char out[BRIEF]);

/* The fields of these types are their library's business. */
static bool is_private(const struct type *t)
{
    static const char *const types[] = {"sync.",  "internal/", "testing.", "context.", "time.T", "os.",     "net.",
                                        "bufio.", "reflect.",  "runtime.", "pthread_", "_IO_",   "Condvar", NULL};
    static const char *const fields[] = {"__data", "__size", "_M_", NULL};
    return text_starts_any(t->name, types) ||
           (t->kind == TYPE_STRUCT && t->fields && text_starts_any(t->field->name, fields));
}

static bool is_atomic(const struct type *t)
{
    const char *word = t->kind == TYPE_STRUCT ? strcasestr(t->name, "atomic") : NULL;
    return word && !memchr(t->name, '<', (size_t)(word - t->name));
}

static bool is_scalar(struct value v)
{
    return (v.type->kind >= TYPE_BOOL && v.type->kind <= TYPE_FLOAT) || value_is_text(v);
}

/* How many numbers and strings a value of this type prints. More than LEAVES_MOST if there is no small limit. */
static size_t leaves_count(struct type *t, int depth)
{
    t = type_ready(t);
    if (!t->size || is_scalar((struct value){.type = t}))
        return t->size != 0;
    if (depth == DEPTH_MOST || is_private(t) || (t->kind != TYPE_STRUCT && t->kind != TYPE_VARIANT))
        return LEAVES_MOST + 1;

    size_t count = 0;
    for (size_t i = 0; i < t->fields && count <= LEAVES_MOST; i++) {
        const size_t own = leaves_count(t->field[i].type, depth + 1);
        if (t->kind == TYPE_STRUCT)
            count += own;
        else if (own > count)
            count = own;
    }
    return count;
}

/* As a probe prints it. False if that is wider than `width`, or has a part that could not be read. */
static bool write_whole(struct reader *r, struct value v, size_t width, char out[BRIEF])
{
    struct buffer text = {0};
    r->problem = PROBLEM_NONE;
    value_text(r, v, ELEMENTS_MOST, &text);
    buffer_add(&text, "", 1);
    const bool is_read = r->problem == PROBLEM_NONE || r->problem == PROBLEM_NIL;
    const bool is_good = is_read && text.length > 1 && text.length <= width;
    if (is_good)
        text_copy((const char *)text.data, out, BRIEF);
    free(text.data);
    return is_good;
}

static bool write_string(struct reader *r, struct value v, char out[BRIEF])
{
    const char *text;
    size_t length;
    if (!value_bytes(r, v, &text, &length))
        return false;
    secret_text_hide((char *)text, length); /* It is the reader's copy. */
    text_quote(text, length, out, STRING_WIDTH);
    return true;
}

static bool write_duration(struct reader *r, struct value v, char out[BRIEF])
{
    int64_t ns;
    if (!value_copy(r, v, 0, &ns, sizeof ns))
        return false;
    *out = '-';
    text_duration(ns < 0 ? -(uint64_t)ns : (uint64_t)ns, out + (ns < 0), BRIEF - 1);
    return true;
}

static bool write_collection(struct reader *r, struct value v, char out[BRIEF])
{
    uint64_t length;
    if (!value_length(r, v, &length) || length > UINT32_MAX)
        return false;
    const bool has_small_key = !v.type->key || leaves_count(v.type->key, 0) <= LEAVES_MOST;
    const bool is_small = length <= ELEMENTS_MOST && has_small_key && leaves_count(v.type->element, 0) <= LEAVES_MOST;
    if ((length && !is_small) || !write_whole(r, v, COLLECTION_WIDTH, out))
        snprintf(out, BRIEF, "(len %" PRIu64 ")", length);
    return true;
}

static bool write_channel(struct reader *r, struct value v, char out[BRIEF])
{
    uint64_t length;
    uint64_t capacity;
    uint64_t is_closed;
    if (!value_field_number(r, v, "qcount", &length) || !value_field_number(r, v, "dataqsiz", &capacity) ||
        !value_field_number(r, v, "closed", &is_closed))
        return false;
    if (capacity)
        snprintf(out, BRIEF, "(%slen %" PRIu64 ", cap %" PRIu64 ")", is_closed ? "closed, " : "", length, capacity);
    else
        snprintf(out, BRIEF, is_closed ? "(closed)" : "(unbuffered)");
    return true;
}

/* Its numbers, strings and collections, as far as they fit. "..." stands for the rest. */
static bool write_struct(struct reader *r, struct value v, char out[BRIEF])
{
    size_t used = 0;
    bool is_whole = true;
    for (size_t i = 0; i < v.type->fields && v.type->fields <= FIELDS_MOST; i++) {
        const struct type_field *f = &v.type->field[i];
        struct value part;
        char text[BRIEF];
        const bool is_shown = *f->name && value_field(r, v, f->name, &part) && write_value(r, part, true, text) &&
                              used + strlen(f->name) + strlen(text) + sizeof " : ...}" < STRUCT_WIDTH;
        if (is_shown)
            used += (size_t)snprintf(out + used, BRIEF - used, "%s%s:%s", used ? " " : "{", f->name, text);
        is_whole &= is_shown || !type_ready(f->type)->size;
    }
    snprintf(out + used, BRIEF - used, is_whole ? "}" : " ...}");
    return used > 0;
}

/* The message of the errors that errors.New and fmt.Errorf make. */
static bool write_error(struct reader *r, struct value v, char out[BRIEF])
{
    const bool is_error = !strcmp(v.type->name, "errors.errorString") || !strcmp(v.type->name, "fmt.wrapError");
    return is_error && v.type->fields && value_field(r, v, v.type->field->name, &v) && write_string(r, v, out);
}

static bool write_target(struct reader *r, struct value v, bool is_field, char out[BRIEF])
{
    for (int depth = 0; depth < DEPTH_MOST && !value_is_text(v); depth++) {
        if (v.type->kind != TYPE_POINTER && v.type->kind != TYPE_INTERFACE)
            break;
        if (!value_deref(r, v, &v)) {
            snprintf(out, BRIEF, r->types->go.program ? "nil" : "NULL");
            return r->problem == PROBLEM_NIL && !is_field;
        }
    }
    if (v.type->kind == TYPE_POINTER && !value_is_text(v))
        return false;
    return v.type->kind != TYPE_INTERFACE && write_value(r, v, is_field, out);
}

static bool write_value(struct reader *r, struct value v, bool is_field, char out[BRIEF])
{
    const enum type_kind kind = v.type->kind;
    uint64_t address = 1;
    if (is_private(v.type) || kind == TYPE_OPAQUE)
        return false;
    if (value_is_text(v) && (kind != TYPE_POINTER || (value_identity(r, v, &address) && address)))
        return write_string(r, v, out);
    if (!address)
        return snprintf(out, BRIEF, "NULL") > 0;
    if (!strcmp(v.type->name, "time.Duration"))
        return write_duration(r, v, out);
    if (is_scalar(v) || is_atomic(v.type))
        return write_whole(r, v, BRIEF, out);
    if (kind == TYPE_POINTER || kind == TYPE_INTERFACE)
        return write_target(r, v, is_field, out);
    if (kind == TYPE_ARRAY || kind == TYPE_SEQUENCE || kind == TYPE_MAP)
        return write_collection(r, v, out);
    if (!strncmp(v.type->name, "hchan<", 6))
        return !is_field && write_channel(r, v, out);
    if (write_error(r, v, out))
        return true;

    /* Rust's Option, tuples, cells and locks have short forms of their own. */
    const bool is_generic = kind == TYPE_VARIANT || strchr(v.type->name, '<') || *v.type->name == '(';
    if (is_generic && v.type->size <= 128)
        return write_whole(r, v, COLLECTION_WIDTH, out);
    return !is_field && !is_generic && write_struct(r, v, out);
}

bool brief_write(struct reader *r, struct value v, struct excerpt_value *out)
{
    if (!v.type || !write_value(r, v, false, out->text))
        return false;
    secret_value_hide(out->name, out->text, sizeof out->text);
    return true;
}
