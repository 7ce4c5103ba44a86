#include "fields/field_path.h"

#include <ctype.h>
#include <stdlib.h>

#include "source/words.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"

#define WRAPPERS_MOST 8
#define KEY_ELEMENTS 16

/* Returns the text after the step, or NULL. */
static const char *step_parse(struct field_step *s, const char *at)
{
    *s = (struct field_step){.is_key = *at == '[', .is_quoted = text_starts(at, "[\"")};
    const char *close = "";
    size_t length;
    if (s->is_key) {
        close = s->is_quoted ? "\"]" : "]";
        at += strlen(close);
        length = strstr(at, close) ? (size_t)(strstr(at, close) - at) : 0;
    } else {
        at += text_starts(at, "->") ? strlen("->") : *at == '.';
        length = expr_name_length(at) ?: strspn(at, "0123456789");
    }

    /* DWARF calls the fields of Rust's tuples __0 and so on. */
    const char *prefix = !s->is_key && isdigit((unsigned char)*at) ? "__" : "";
    const bool fits = snprintf(s->text, sizeof s->text, "%s%.*s", prefix, (int)length, at) < (int)sizeof s->text;
    return length && fits ? at + length + strlen(close) : NULL;
}

bool field_path_parse(struct field_path *out, const char *text)
{
    for (out->steps = 0; text && *text && out->steps < FIELD_PATH_STEPS; out->steps++)
        text = step_parse(&out->step[out->steps], text);
    return text && !*text && out->steps;
}

const char *field_path_text(const struct field_path *p, char out[FIELD_PATH_TEXT])
{
    *out = '\0';
    for (const struct field_step *s = p->step; s < p->step + p->steps; s++) {
        if (s->is_key)
            text_appendf(out, FIELD_PATH_TEXT, s->is_quoted ? "[\"%s\"]" : "[%s]", s->text);
        else
            text_appendf(out, FIELD_PATH_TEXT, "%s%s", *out ? "." : "", s->text);
    }
    return out;
}

bool field_path_has_key(const struct field_path *p)
{
    for (const struct field_step *s = p->step; s < p->step + p->steps; s++) {
        if (s->is_key)
            return true;
    }
    return false;
}

void field_path_drop_first(struct field_path *p)
{
    memmove(p->step, p->step + 1, --p->steps * sizeof *p->step);
}

bool field_path_is_named(const struct field_path *p, const char *line)
{
    for (const struct field_step *s = p->step; s < p->step + p->steps; s++) {
        if (!s->is_key && word_next(line, line, s->text))
            return true;
    }
    return false;
}

/* ---- values ---- */

static bool is_key(struct reader *r, struct value key, const char *wanted)
{
    const char *bytes;
    size_t length;
    key = value_unwrapped(key);
    if (value_is_text(key))
        return value_bytes(r, key, &bytes, &length) && length == strlen(wanted) && text_is(bytes, wanted);

    struct buffer text = {0};
    value_text(r, key, KEY_ELEMENTS, &text);
    const bool is_equal = text_bytes_are(text.data, text.length, wanted);
    free(text.data);
    return is_equal;
}

/* Entries move only when their number changes. */
static bool entry_follow(const char *key, struct reader *r, struct reader *plain, struct value *map)
{
    struct value_pair *pair;
    size_t count;
    if (!r->read) {
        *map = value_at(map->type->element, 0);
        return true;
    }
    if (!value_length(r, *map, &(uint64_t){0}) || !value_map_read(plain, *map, &pair, &count))
        return false;
    for (size_t i = 0; i < count; i++) {
        if (is_key(plain, pair[i].key, key)) {
            *map = pair[i].element;
            return true;
        }
    }
    return reader_fails(r, PROBLEM_RANGE, NULL);
}

static bool key_follow(const char *key, struct reader *r, struct reader *plain, struct value *v)
{
    const struct type *held = field_type_held(v->type);
    const bool is_collection = held->kind >= TYPE_ARRAY && held->kind <= TYPE_MAP;
    for (size_t i = 0; is_collection && v->type && i < WRAPPERS_MOST; i++) {
        if (!value_settle(r, value_content(*v), v))
            return false;
    }
    if (v->type && v->type->kind == TYPE_MAP)
        return entry_follow(key, r, plain, v);

    char *end;
    const int64_t index = strtoll(key, &end, 10);
    return *end ? reader_fails(r, PROBLEM_TYPE, v->type) : value_element(r, *v, index, v);
}

bool field_path_follow(const struct field_path *p, struct reader *r, struct reader *plain, struct value *v)
{
    for (const struct field_step *s = p->step; s < p->step + p->steps && v->type; s++) {
        if (s->is_key ? !key_follow(s->text, r, plain, v) : !value_field(r, *v, s->text, v))
            return false;
    }
    return true;
}

/* ---- types ---- */

static struct type *payload_of_option(const struct type *t)
{
    for (size_t i = 0; t->kind == TYPE_VARIANT && i < t->fields; i++) {
        const struct type *variant = type_ready(t->field[i].type);
        if (text_is(variant->name, "Some") && variant->fields)
            return variant->field->type;
    }
    return NULL;
}

struct type *field_type_held(struct type *t)
{
    for (size_t i = 0; i < WRAPPERS_MOST; i++) {
        t = value_content(value_at(type_defined(t), 0)).type;
        struct type *inner = t->kind == TYPE_POINTER ? t->element : payload_of_option(t);
        if (!inner)
            break;
        t = inner;
    }
    return type_ready(t);
}

/* A dry run cannot look into a variant or an interface, so the first field is checked here. */
static bool fits_type(const struct field_path *p, struct type *t, struct reader *dry)
{
    for (size_t i = 0; t->kind == TYPE_VARIANT && i < t->fields; i++) {
        if (fits_type(p, type_ready(t->field[i].type), dry))
            return true;
    }
    struct value v = value_at(t, 0);
    const bool has_first = p->step->is_key || type_field_find(t, p->step->text, &(uint64_t){0});
    return t->kind != TYPE_VARIANT && has_first && field_path_follow(p, dry, dry, &v);
}

static bool completes_at(struct field_path *p, struct type *t, unsigned depth, struct reader *dry)
{
    t = field_type_held(t);
    if (!depth)
        return fits_type(p, t, dry);

    for (size_t i = 0; t->kind == TYPE_STRUCT && i < t->fields; i++) {
        const struct type_field *f = &t->field[i];
        if (!completes_at(p, f->type, depth - 1, dry))
            continue;
        if (*f->name) {
            memmove(p->step + 1, p->step, p->steps++ * sizeof *p->step);
            *p->step = (struct field_step){0};
            text_copy(f->name, p->step->text, sizeof p->step->text);
        }
        return true;
    }
    return false;
}

bool field_path_complete(struct field_path *p, struct type *root, unsigned depth)
{
    struct reader *dry = xcalloc(1, sizeof *dry);
    bool is_found = !p->steps;
    dry->types = root->owner;
    for (unsigned i = 0; !is_found && i <= depth && p->steps + i <= FIELD_PATH_STEPS; i++)
        is_found = completes_at(p, root, i, dry);
    reader_reset(dry);
    free(dry);
    return is_found;
}
