/* Lists the functions at which a probe file could find a node that is on the heap or on a stack. */
#include <dwarf.h>
#include <stdlib.h>

#include "guess/native_shape.h"
#include "util/alloc.h"
#include "util/text.h"

#define ENTRANCES_MOST 96 /* Each takes a search among all functions. */

struct search {
    struct shape *shape;
    struct catalog *catalog;
    const struct catalog_item *root;
    struct map seen; /* by the name of a function */
};

static struct type *declared_type(const struct search *s, Dwarf_Die *die)
{
    return type_ready(type_of_dwarf(&s->catalog->program->types, die));
}

static bool points_to_node(const struct search *s, struct type *t)
{
    struct type *target = t->kind == TYPE_POINTER ? catalog_struct(s->catalog, t->element) : NULL;
    return target && catalog_key(target) == catalog_key(s->root->type);
}

/* A function that takes a handle casts it to a local variable. The replay shows whether the handle is the node. */
static bool node_expression_find(const struct search *s, Dwarf_Die *function, struct entrance *out)
{
    const char *handle = NULL;
    Dwarf_Attribute attribute;
    Dwarf_Die child, origin;
    if (!dwarf_formref_die(dwarf_attr(function, DW_AT_abstract_origin, &attribute), &origin))
        origin = *function; /* An optimized copy may lack variables that its origin has. */
    for (int end = dwarf_child(&origin, &child); !end; end = dwarf_siblingof(&child, &child)) {
        const bool is_parameter = dwarf_tag(&child) == DW_TAG_formal_parameter;
        const char *name = is_parameter || dwarf_tag(&child) == DW_TAG_variable ? dwarf_diename(&child) : NULL;
        if (!name)
            continue;
        struct type *t = declared_type(s, &child);
        if (is_parameter && !handle && catalog_is_handle(s->catalog, t))
            handle = name;
        if (is_parameter && points_to_node(s, t))
            return snprintf(out->node, sizeof out->node, "%s", name) < LAYOUT_PATH;
        if (handle && points_to_node(s, t))
            return snprintf(out->node, sizeof out->node, "as(%s, \"%s\")", handle, s->root->name) < LAYOUT_PATH;
    }

    struct type *result = declared_type(s, function);
    out->is_after = true;
    text_copy("result", out->node, sizeof out->node);
    /* A smart pointer, which has a name, is not returned in a register. */
    return dwarf_tag(function) == DW_TAG_subprogram && !*result->name && points_to_node(s, result);
}

static void function_see(struct search *s, const char *name, Dwarf_Die *die)
{
    static const char *const ends[] = {"free", "destroy", "deinit", "cleanup", NULL};
    struct entrance e = {.is_end = *name == '~' || text_ends_any(name, ends) || text_starts_any(name, ends)};
    if (text_starts(name, "operator") || !node_expression_find(s, die, &e))
        return;

    /* A place finds the class in the mangled name, which a class in an anonymous namespace lacks. */
    const bool has_class = text_is(e.node, "this") && dwarf_hasattr_integrate(die, DW_AT_linkage_name);
    const int class = has_class ? (int)strcspn(s->root->name, "<") : 0;
    snprintf(e.function, sizeof e.function, "%.*s%s%.*s", class, s->root->name, class ? "::" : "",
             (int)strcspn(name, "<"), name);
    if (map_get(&s->seen, map_text_key(e.function)) || (s->shape->entrances >= ENTRANCES_MOST && !e.is_end))
        return;
    map_put(&s->seen, map_text_key(e.function), s);
    *ARRAY_ADD(s->shape->entrance, s->shape->entrances) = e;
}

/* Any function of the node's code tells its programs from the others. Another program may share a short name. */
static void package_offer(const struct search *s, const char *function)
{
    const bool is_plain = !strpbrk(function, "~<( ") && *function != '_' && !text_is(function, "main");
    if (strlen(function) > strlen(s->shape->package) && is_plain && symbols_file_of(s->catalog->program, function))
        text_copy(function, s->shape->package, sizeof s->shape->package);
}

static void functions_see(struct search *s, int tag)
{
    struct program *p = s->catalog->program;
    for (size_t i = 0, count = dwarf_functions_list(p); i < count; i++) {
        const struct dwarf_function *f = &p->function[i];
        Dwarf_Die die;
        if (!dwarf_die_addr_die(f->object->dwarf, f->address, &die) || dwarf_tag(&die) != tag)
            continue;
        if (!catalog_is_own(s->catalog, &die))
            continue;
        if (!s->shape->is_global)
            function_see(s, f->name, &die);
        else if (die.cu == s->root->unit && tag == DW_TAG_subprogram)
            package_offer(s, f->name);
    }
}

void shape_entrances_find(struct shape *shape, struct catalog *c, const struct catalog_item *root)
{
    struct search s = {shape, c, .root = root};
    functions_see(&s, DW_TAG_subprogram);
    functions_see(&s, DW_TAG_inlined_subroutine);
    for (size_t i = 0; i < shape->entrances; i++)
        package_offer(&s, shape->entrance[i].function);
    if (!*shape->package)
        text_copy("main", shape->package, sizeof shape->package);
    map_fini(&s.seen);
}
