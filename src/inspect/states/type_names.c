/* Where a struct was declared. Its name alone does not say: any package may be called log, and any crate may have a
 * Sender. */
#include <dwarf.h>
#include <stdio.h>
#include <string.h>

#include "program/owner.h"
#include "states/walk.h"
#include "util/text.h"

/* Go's DWARF writes "container/list.List". The compiler's own types, such as "hchan<main.T>", have no package. */
static void go_name_split(const char *text, struct type_name *out)
{
    const char *dot = memrchr(text, '.', strcspn(text, "[< "));
    snprintf(out->package, sizeof out->package, "%.*s", dot ? (int)(dot - text) : 0, text);
    out->name = dot ? dot + 1 : text;
}

/* The children of a unit are in the order of their offsets, so the last one before a type contains it. */
static const char *outermost_namespace(Dwarf_Die *unit, Dwarf_Die *type)
{
    Dwarf_Die child;
    const char *name = NULL;
    for (int end = dwarf_child(unit, &child); !end && dwarf_dieoffset(&child) <= dwarf_dieoffset(type);
         end = dwarf_siblingof(&child, &child))
        name = dwarf_tag(&child) == DW_TAG_namespace ? dwarf_diename(&child) : NULL;
    return name ? name : "";
}

void type_name_read(const struct type *t, struct type_name *out)
{
    Dwarf_Die die = t->die, unit;
    *out = (struct type_name){.name = t->name};
    if (t->address) {
        out->is_go = true;
        go_name_split(t->name, out);
        if (!go_struct_package(&t->owner->go, t->address, out->package))
            *out->package = 0;
        return;
    }
    if (!die.addr || !dwarf_diecu(&die, &unit, NULL, NULL))
        return;

    out->is_go = dwarf_srclang(&unit) == DW_LANG_Go;
    if (out->is_go)
        go_name_split(t->name, out);
    else if (dwarf_srclang(&unit) == DW_LANG_Rust)
        text_copy(outermost_namespace(&unit, &die), out->package, sizeof out->package);
}

bool type_is_of_go_library(const struct type *t)
{
    struct type_name n;
    type_name_read(t, &n);
    return n.is_go && *n.package && owner_is_library(package_owner(t->owner->go.program, n.package));
}

void type_name_text(const struct type *t, char *out, size_t size)
{
    struct type_name n;
    type_name_read(t, &n);
    snprintf(out, size, "%s%s%s", n.package, !*n.package ? "" : n.is_go ? "." : "::", n.name);
}
