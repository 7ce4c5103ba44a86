#include "values/rust_functions.h"

#include <dwarf.h>

#include "program/owner.h"
#include "program/scopes.h"

#define DEPTH_MOST 64

struct walk {
    void (*see)(void *context, const struct rust_function *f);
    void *context;
    const struct debug_object *object;
    const char *directory;
    struct map owners; /* by the address of a file's name: 1 + its enum code_owner */
};

static bool is_own(struct walk *w, Dwarf_Die *function)
{
    const char *file = dwarf_decl_file(function);
    if (file && !map_get(&w->owners, (uintptr_t)file))
        map_put(&w->owners, (uintptr_t)file, (void *)(uintptr_t)(1 + unit_owner(w->directory, file, NULL)));
    return file && (uintptr_t)map_get(&w->owners, (uintptr_t)file) == 1 + CODE_PROJECT;
}

static void scope_walk(struct walk *w, Dwarf_Die *scope, int depth)
{
    Dwarf_Die child;
    Dwarf_Addr entry;
    for (int end = dwarf_child(scope, &child); !end && depth < DEPTH_MOST; end = dwarf_siblingof(&child, &child)) {
        const int tag = dwarf_tag(&child);
        if (tag == DW_TAG_namespace || tag == DW_TAG_structure_type)
            scope_walk(w, &child, depth + 1);
        if (tag == DW_TAG_subprogram && !dwarf_lowpc(&child, &entry) && entry && dwarf_diename(&child))
            w->see(w->context, &(struct rust_function){w->object, child, dwarf_diename(&child), is_own(w, &child)});
    }
}

/* Most units of a program are those of its libraries, and only their first entries are read. */
void rust_functions_each(struct program *p, void (*see)(void *context, const struct rust_function *f), void *context)
{
    struct walk w = {see, .context = context};
    Dwarf_Die unit, body;
    program_read_dwarf(p);
    for (w.object = p->object; w.object < p->object + p->objects; w.object++) {
        for (Dwarf_CU *cu = NULL; !dwarf_get_units(w.object->dwarf, cu, &cu, NULL, NULL, &unit, NULL);) {
            if (!scopes_body(&unit, &body) || dwarf_srclang(&body) != DW_LANG_Rust)
                continue;
            w.directory = scopes_directory(&unit);
            if (unit_owner(w.directory, dwarf_diename(&body), NULL) == CODE_PROJECT)
                scope_walk(&w, &body, 0);
        }
    }
    map_fini(&w.owners);
}

size_t rust_parameters(struct program *p, const struct rust_function *f, struct rust_parameter out[RUST_PARAMETERS])
{
    Dwarf_Die function = f->die, child;
    size_t count = 0;
    for (int end = dwarf_child(&function, &child); !end && count < RUST_PARAMETERS;
         end = dwarf_siblingof(&child, &child)) {
        if (dwarf_tag(&child) == DW_TAG_formal_parameter)
            out[count++] =
                (struct rust_parameter){child.addr, type_of_dwarf(&p->types, &child), dwarf_is_in_frame(&child)};
    }
    return count;
}
