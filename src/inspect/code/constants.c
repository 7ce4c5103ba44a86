#include "code/constants.h"

#include <dwarf.h>
#include <inttypes.h>
#include <stdlib.h>

#include "code/internal.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"

#define CONSTANT_LINES 2000 /* at the start of a file */

static void enumerator_add(struct type *t, const char *name, uint64_t value)
{
    *ARRAY_ADD(t->field, t->fields) = (struct type_field){xstrndup(name, expr_name_length(name)), .offset = value};
}

/* DWARF names a type with its import path, and Go's own descriptors with the name of its package. */
static bool is_of_package(const struct type *t, const char *path)
{
    char name[GO_NAME];
    go_package_name(path, name);
    const char *package = strchr(t->name, '/') ? path : name;
    return text_starts(t->name, package) && t->name[strlen(package)] == '.';
}

static void dwarf_constants_add(struct program *p, struct type *t)
{
    Dwarf_Die unit, die;
    Dwarf_Attribute attribute;
    Dwarf_Sword value;
    for (Dwarf_CU *cu = NULL; !dwarf_get_units(p->object->dwarf, cu, &cu, NULL, NULL, &unit, NULL);) {
        const char *package = dwarf_diename(&unit);
        if (!package || !is_of_package(t, package))
            continue;
        for (int end = dwarf_child(&unit, &die); !end; end = dwarf_siblingof(&die, &die)) {
            const char *name = dwarf_tag(&die) == DW_TAG_constant ? strrchr(dwarf_diename(&die) ?: "", '.') : NULL;
            if (name && text_ends(type_of_dwarf(&p->types, &die)->name, strrchr(t->name, '.')) &&
                !dwarf_formsdata(dwarf_attr(&die, DW_AT_const_value, &attribute), &value))
                enumerator_add(t, name + 1, (uint64_t)value);
        }
    }
}

/* Reads "A T = 3", and a block that begins with "A T = iota". */
static void file_constants_add(struct code *c, struct code_line line, struct type *t)
{
    uint64_t iota = 0;
    bool is_in_block = false, is_counting = false;
    for (line.line = 1; line.line < CONSTANT_LINES; line.line++) {
        const char *name = code_text(c, &line), *at = name + expr_name_length(name);
        if (*name == ')' || text_starts(name, "const (")) {
            is_in_block = *name == 'c';
            is_counting = false;
            iota = 0;
        } else if (is_in_block && at > name) {
            const bool is_repeat = !*at;
            const bool is_typed = expr_word(&at, strrchr(t->name, '.') + 1) && expr_word(&at, "=");
            char *end;
            const uint64_t value = strtoull(at, &end, 0);
            if (is_typed && end > at && !*end)
                enumerator_add(t, name, value);
            is_counting = is_repeat ? is_counting : is_typed && expr_word(&at, "iota") && !*at;
            if (is_counting && *name != '_')
                enumerator_add(t, name, iota);
            iota++;
        }
    }
}

/* Without DWARF, the constants are looked for in the file that has the type's method String. */
static void source_constants_add(struct code *c, struct type *t)
{
    const struct pclntab *table = &c->program->go->table;
    struct pclntab_function f;
    struct code_line line = {0};
    char method[GO_NAME];
    snprintf(method, sizeof method, "%s.String", strrchr(t->name, '.'));
    for (uint64_t i = 0; pclntab_function_at(table, i, &f); i++) {
        const char *name = pclntab_name(table, &f);
        if (!text_ends(name, method) || !(line.file = pclntab_line(table, &f, f.entry, &line.line)))
            continue;
        line.function = name;
        char *path = xstrndup(name, strlen(name) - strlen(method));
        if (is_of_package(t, path))
            file_constants_add(c, line, t);
        free(path);
    }
}

/* Go has no enums, but constants of a named type. */
static const struct type *enumerators_of(struct code *c, const struct type *t)
{
    if (!c->program->go || !strchr(t->name, '.'))
        return t;
    struct type *known = map_get(&c->enums, map_text_key(t->name));
    if (known)
        return known;
    map_put(&c->enums, map_text_key(t->name), known = type_make(&c->program->types, t->kind, t->name, t->size));
    program_read_dwarf(c->program);
    if (c->program->objects)
        dwarf_constants_add(c->program, known);
    if (!t->die.addr && !known->fields)
        source_constants_add(c, known);
    return known;
}

const char *constant_name(const struct type *t, uint64_t value, uint64_t size)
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

void integer_text(struct code *c, const struct type *t, uint64_t value, char *out, size_t size)
{
    value = low_bytes(value, t->size);
    const uint64_t sign = UINT64_C(1) << (8 * t->size - 1);
    const bool is_duration = text_is(t->name, "time.Duration");
    const char *name = is_duration ? NULL : constant_name(enumerators_of(c, t), value, t->size);
    if (name)
        text_copy(name, out, size);
    else if (is_duration && value < sign)
        text_duration(value, out, size);
    else if (t->kind == TYPE_INT)
        snprintf(out, size, "%" PRId64, (int64_t)((value ^ sign) - sign));
    else
        text_number(value, out, size);
}
