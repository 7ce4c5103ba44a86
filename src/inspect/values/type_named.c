/* Finds a type of C or C++ by its name, for a cast. */
#include <dwarf.h>

#include "program/scopes.h"
#include "util/text.h"
#include "values/resolve.h"

#define DEPTH_MOST 16

/* A program describes only the base types that it uses, and compilers spell them differently. */
static struct type *integer_named(struct types *all, const char *name)
{
    static const struct {
        const char *name, *fixed_name;
        enum type_kind kind;
        uint64_t size;
    } rows[] = {
        {"signed char", "int8_t", TYPE_INT, 1}, {"unsigned char", "uint8_t", TYPE_UINT, 1},
        {"short", "int16_t", TYPE_INT, 2},      {"unsigned short", "uint16_t", TYPE_UINT, 2},
        {"int", "int32_t", TYPE_INT, 4},        {"unsigned int", "uint32_t", TYPE_UINT, 4},
        {"long", "int64_t", TYPE_INT, 8},       {"unsigned long", "uint64_t", TYPE_UINT, 8},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if (text_is(name, rows[i].name) || text_is(name, rows[i].fixed_name))
            return type_make(all, rows[i].kind, name, rows[i].size);
    }
    return NULL;
}

static bool is_class(int tag)
{
    return tag == DW_TAG_structure_type || tag == DW_TAG_class_type || tag == DW_TAG_union_type;
}

/* The name may leave out namespaces and enclosing classes, except those of the standard library: its `_Node` or
 * `value_type` is not the program's, and it is most of each unit. */
static struct type *scope_search(struct types *all, Dwarf_Die *scope, const char *wanted, int depth)
{
    Dwarf_Die child;
    struct type *found = NULL;
    for (int end = dwarf_child(scope, &child); !end; end = dwarf_siblingof(&child, &child)) {
        const int tag = dwarf_tag(&child);
        const bool is_scope = is_class(tag) || tag == DW_TAG_namespace;
        const bool is_simple = tag == DW_TAG_typedef || tag == DW_TAG_base_type || tag == DW_TAG_enumeration_type;
        if (!is_scope && !is_simple)
            continue;
        const char *name = dwarf_diename(&child) ?: "";
        if (tag != DW_TAG_namespace && text_is(name, wanted) && !dwarf_hasattr(&child, DW_AT_declaration))
            return tag == DW_TAG_typedef ? type_of_dwarf(all, &child) : type_of_die(all, child);
        if (!is_scope || found || depth == DEPTH_MOST)
            continue;

        if (text_starts(wanted, name) && text_starts(wanted + strlen(name), "::"))
            found = scope_search(all, &child, wanted + strlen(name) + strlen("::"), depth + 1);
        else if (!text_is(name, "std"))
            found = scope_search(all, &child, wanted, depth + 1);
    }
    return found;
}

static struct type *units_search(struct types *all, Dwarf *dwarf, const char *name)
{
    Dwarf_Die unit, body;
    struct type *found = NULL;
    for (Dwarf_CU *cu = NULL; dwarf && !found && !dwarf_get_units(dwarf, cu, &cu, NULL, NULL, &unit, NULL);)
        found = scopes_body(&unit, &body) ? scope_search(all, &body, name, 0) : NULL;
    return found;
}

static struct type *type_named(struct types *all, const char *name)
{
    struct program *p = all->program;
    struct type *found = integer_named(all, name);
    if (found || !p || !*name)
        return found;

    if (text_starts(name, "struct ") || text_starts(name, "class "))
        name = strchr(name, ' ') + 1;
    program_read_dwarf(p);
    for (size_t i = 0; !found && i < p->objects; i++) {
        Dwarf *dwarf = p->object[i].dwarf;
        found = units_search(all, dwarf, name) ?: units_search(all, dwarf_getalt(dwarf), name); /* dwz(1) */
    }
    return found;
}

struct type *type_pointer_named(struct types *all, const char *name)
{
    const uint64_t key = map_pair_key(TYPE_POINTER, map_text_key(name));
    struct type *pointer = map_get(&all->known, key);
    if (!pointer) {
        struct type *target = type_named(all, name);
        pointer = target ? type_pointer_to(all, target) : &type_opaque;
        map_put(&all->known, key, pointer);
    }
    return pointer == &type_opaque ? NULL : pointer;
}
