/* A number as its type has it. */
#include "graph/namer_parts.h"
#include "util/text.h"

bool value_is_address(uint64_t value)
{
    const uint64_t lowest_program = 0x400000;
    return value >= lowest_program && value < UINT64_C(1) << 47;
}

bool value_words(struct namer *n, const struct slot *s, uint64_t value, char out[VALUE_SIZE])
{
    const uint64_t size = slot_size(s);
    struct type *t = s->is_length ? &type_uint : s->type;
    value = low_bytes(value, size);
    *out = '\0';
    if (!size || size > 8 || s->is_payload || s->is_alias || t->kind == TYPE_STRUCT)
        return false;
    if (t->kind == TYPE_INT || t->kind == TYPE_UINT)
        integer_text(n->g->code, t, value, out, VALUE_SIZE);
    else if (t->kind == TYPE_VARIANT)
        text_copy(constant_name(t, value, size) ?: "", out, VALUE_SIZE);
    else if (t->kind == TYPE_BOOL && value <= 1)
        text_copy(value ? "true" : "false", out, VALUE_SIZE);
    else if (t->kind >= TYPE_POINTER && !t->is_rust)
        snprintf(out, VALUE_SIZE, "%s%s", value ? "not " : "", n->program->go ? "nil" : "NULL");
    return *out != '\0';
}
