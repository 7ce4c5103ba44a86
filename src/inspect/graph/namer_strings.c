/* The strings of Go. A graph has their two words, and the program's file has the text of a constant. */
#include "graph/namer_parts.h"
#include "util/text.h"

static bool is_string_word(struct namer *n, uint32_t op, struct slot *out)
{
    return slot_of_access(n, op, out) && out->type->kind == TYPE_SEQUENCE && out->type->size == type_text.size;
}

uint32_t namer_string_of(struct namer *n, uint32_t op)
{
    const struct graph *g = n->g;
    struct slot slot;
    if (!n->program->go || !(g->op[op].flags & OP_LOADS))
        return 0;
    if (is_string_word(n, op, &slot))
        return op;

    uint32_t pointer = LABEL_OP(g->op[op].base);
    while (g->op[pointer].kind == OP_MOVE && !(g->op[pointer].flags & OP_LOADS))
        pointer = LABEL_OP(g->op[pointer].input[0]);
    return is_string_word(n, pointer, &slot) ? pointer : 0;
}

/* False: the latest access does not show the whole word. */
static bool word_find(const struct graph *g, uint32_t op, uint64_t address, uint64_t *out)
{
    for (; op; op--) {
        const struct op *o = &g->op[op];
        if ((o->flags & (OP_LOADS | OP_STORES) || o->kind == OP_COPY) && address - o->address < o->size) {
            *out = o->value;
            return o->address == address && o->size == sizeof *out;
        }
    }
    return false;
}

bool string_words(struct namer *n, uint32_t load, uint32_t now, char out[VALUE_SIZE])
{
    struct slot slot;
    uint64_t start, length;
    char text[VALUE_SIZE];
    if (!is_string_word(n, load, &slot))
        return false;

    const uint64_t address = n->g->op[load].address - (slot.is_length ? slot.type->length_at : 0);
    if (!word_find(n->g, now, address + slot.type->length_at, &length) || !word_find(n->g, now, address, &start))
        return false;
    length = length < sizeof text ? length : sizeof text;
    if (length && (!code_is_constant(n->g->code, start) || code_read(n->g->code, start, text, length) != length))
        return false;
    text_quote(text, length, out, VALUE_SIZE);
    return true;
}
