/* A number as its type has it. */
#include <dwarf.h>
#include <inttypes.h>
#include <stdlib.h>

#include "graph/namer_parts.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"

#define CONSTANT_LINES 2000 /* at the start of a file */

bool value_is_address(uint64_t value)
{
    const uint64_t lowest_program = 0x400000;
    return value >= lowest_program && value < UINT64_C(1) << 47;
}

static void enumerator_add(struct type *t, const char *name, uint64_t value)
{
    *ARRAY_ADD(t->field, t->fields) = (struct type_field){xstrndup(name, expr_name_length(name)), .offset = value};
}

static void dwarf_constants_add(struct program *p, struct type *t)
{
    Dwarf_Die unit, die;
    Dwarf_Attribute attribute;
    Dwarf_Sword value;
    for (Dwarf_CU *cu = NULL; !dwarf_get_units(p->object->dwarf, cu, &cu, NULL, NULL, &unit, NULL);) {
        const char *package = dwarf_diename(&unit);
        if (!package || !text_starts(t->name, package))
            continue;
        for (int end = dwarf_child(&unit, &die); !end; end = dwarf_siblingof(&die, &die)) {
            const char *name = dwarf_tag(&die) == DW_TAG_constant ? strrchr(dwarf_diename(&die) ?: "", '.') : NULL;
            if (name && text_is(type_of_dwarf(&p->types, &die)->name, t->name) &&
                !dwarf_formsdata(dwarf_attr(&die, DW_AT_const_value, &attribute), &value))
                enumerator_add(t, name + 1, (uint64_t)value);
        }
    }
}

static bool is_line_end(const char *at)
{
    return !*at || text_starts(at + strspn(at, " "), "//");
}

/* Reads "A T = 3", and a block that begins with "A T = iota". */
static void file_constants_add(struct code *c, struct code_line line, struct type *t)
{
    uint64_t iota = 0;
    bool is_in_block = false, is_counting = false;
    for (line.line = 1; line.line < CONSTANT_LINES; line.line++) {
        const char *name = code_text(c, &line), *at = name + expr_name_length(name);
        if (*name == ')' || text_starts(name, "const (") || text_starts(name, "/*")) {
            is_in_block = *name == 'c';
            is_counting = false;
            iota = 0;
        } else if (is_in_block && at > name) {
            const bool is_repeat = is_line_end(at);
            const bool is_typed = expr_word(&at, strrchr(t->name, '.') + 1) && expr_word(&at, "=");
            char *end;
            const uint64_t value = strtoull(at, &end, 0);
            if (is_typed && end > at && is_line_end(end))
                enumerator_add(t, name, value);
            is_counting = is_repeat ? is_counting : is_typed && expr_word(&at, "iota") && is_line_end(at);
            if (is_counting && *name != '_')
                enumerator_add(t, name, iota);
            iota++;
        }
    }
}

/* Without DWARF, the constants are looked for in the file that has the type's method String. */
static void source_constants_add(struct namer *n, struct type *t)
{
    const struct pclntab *table = &n->program->go->table;
    struct pclntab_function f;
    struct code_line line = {0};
    char method[GO_NAME], package[GO_NAME];
    snprintf(method, sizeof method, "%s.String", strrchr(t->name, '.'));
    for (uint64_t i = 0; pclntab_function_at(table, i, &f); i++) {
        const char *name = pclntab_name(table, &f);
        if (!text_ends(name, method) || !(line.file = pclntab_line(table, &f, f.entry, &line.line)))
            continue;
        line.function = name;
        char *path = xstrndup(name, strlen(name) - strlen(method));
        go_package_name(path, package);
        free(path);
        if (text_starts(t->name, package) && t->name[strlen(package)] == '.')
            file_constants_add(n->g->code, line, t);
    }
}

/* Go has no enums, but constants of a named type. */
static const struct type *enumerators_of(struct namer *n, const struct type *t)
{
    if (!n->program->go || !strchr(t->name, '.'))
        return t;
    struct type *known = map_get(&n->enums, map_text_key(t->name));
    if (known)
        return known;
    map_put(&n->enums, map_text_key(t->name), known = type_make(&n->program->types, t->kind, t->name, t->size));
    if (t->die.addr)
        dwarf_constants_add(n->program, known);
    else
        source_constants_add(n, known);
    return known;
}

/* The only enumerator or variant with this value, or NULL. */
static const char *case_name(const struct type *t, uint64_t value, uint64_t size)
{
    const char *found = NULL, *other = NULL;
    for (size_t i = 0; i < t->fields; i++) {
        const bool is_equal = low_bytes(t->field[i].offset, size) == value;
        if (t->field[i].is_embedded)
            other = t->field[i].name;
        else if (is_equal && found)
            return NULL;
        else if (is_equal)
            found = t->field[i].name;
    }
    return found ? found : other;
}

static void integer_words(struct namer *n, const struct type *t, uint64_t value, char out[VALUE_SIZE])
{
    const uint64_t sign = UINT64_C(1) << (8 * t->size - 1);
    const bool is_duration = text_is(t->name, "time.Duration");
    const char *name = is_duration ? NULL : case_name(enumerators_of(n, t), value, t->size);
    if (name)
        text_copy(name, out, VALUE_SIZE);
    else if (is_duration && value < sign)
        text_duration(value, out, VALUE_SIZE);
    else if (t->kind == TYPE_INT)
        snprintf(out, VALUE_SIZE, "%" PRId64, (int64_t)((value ^ sign) - sign));
    else
        text_number(value, out, VALUE_SIZE);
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
        integer_words(n, t, value, out);
    else if (t->kind == TYPE_VARIANT)
        text_copy(case_name(t, value, size) ?: "", out, VALUE_SIZE);
    else if (t->kind == TYPE_BOOL && value <= 1)
        text_copy(value ? "true" : "false", out, VALUE_SIZE);
    else if (t->kind >= TYPE_POINTER && !t->is_rust)
        snprintf(out, VALUE_SIZE, "%s%s", value ? "not " : "", n->program->go ? "nil" : "NULL");
    return *out != '\0';
}
