/* Copies the value of a Go interface out of a replay. */
#include <stdlib.h>

#include "clients/porcupine.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/value.h"

#define DEPTH_MOST 4
#define MEMBERS_MOST 32
#define ELEMENTS_SHOWN 8 /* A string shows 16 bytes for each. */

static char *text_of(struct reader *r, struct value v)
{
    struct buffer text = {0};
    value_text(r, v, ELEMENTS_SHOWN, &text);
    buffer_add(&text, "", 1);
    return (char *)text.data;
}

static void member_add(struct boxed *b, struct reader *r, struct value v, const char *name)
{
    struct member *m = ARRAY_ADD(b->member, b->members);
    const char *bytes;
    size_t length;
    uint64_t number;
    *m = (struct member){.name = xstrdup(name), .address = v.address};
    m->is_string = v.type->kind == TYPE_SEQUENCE && value_is_text(v) && value_bytes(r, v, &bytes, &length);
    if (m->is_string) {
        m->address += v.type->length_at;
        m->is_zero = !length;
        /* A zero byte would end the text. */
        m->text = memchr(bytes, 0, length) ? text_visible(bytes, length, 0) : xstrndup(bytes, length);
        return;
    }
    m->text = text_of(r, v);
    m->is_zero = value_integer(r, v, &number, &(bool){false}) && !number;
}

static void members_add(struct boxed *b, struct reader *r, struct value v, const char *name, int depth)
{
    struct value held;
    const bool is_link = v.type->kind == TYPE_POINTER || v.type->kind == TYPE_INTERFACE;
    if (b->members == MEMBERS_MOST || !v.type->size)
        return;
    if (is_link && depth < DEPTH_MOST && value_deref(r, v, &held)) {
        members_add(b, r, held, name, depth + 1);
        return;
    }
    if (v.type->kind != TYPE_STRUCT || depth == DEPTH_MOST) {
        member_add(b, r, v, name);
        return;
    }
    for (const struct type_field *f = v.type->field; f < v.type->field + v.type->fields; f++) {
        char *path = xasprintf("%s%s%s", name, *name ? "." : "", f->name);
        members_add(b, r, value_part(v, f->type, f->offset), path, depth + 1);
        free(path);
    }
}

void boxed_read(struct boxed *out, struct reader *r, const struct value *interface)
{
    struct value held;
    *out = (struct boxed){.text = text_of(r, *interface)};
    if (value_copy(r, *interface, sizeof(uint64_t), &out->address, sizeof out->address) &&
        value_deref(r, *interface, &held))
        members_add(out, r, held, "", 0);
}

void boxed_fini(struct boxed *b)
{
    for (size_t i = 0; i < b->members; i++) {
        free(b->member[i].name);
        free(b->member[i].text);
    }
    free(b->member);
    free(b->text);
    *b = (struct boxed){0};
}

const struct member *boxed_member(const struct boxed *b, const char *name)
{
    for (size_t i = 0; name && i < b->members; i++) {
        if (text_is(b->member[i].name, name))
            return &b->member[i];
    }
    return NULL;
}
