#include "program/source_files.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include "program/go.h"
#include "program/owner.h"
#include "program/scopes.h"
#include "util/text.h"

struct visitor {
    void (*visit)(void *context, const char *file);
    void *context;
};

static void go_visit(const struct go_program *go, struct visitor v)
{
    const struct pclntab *t = &go->table;
    if (t->version < PCLNTAB_1_16 || t->files > t->values || t->values > t->size)
        return;
    const char *end = (const char *)t->bytes + t->values;
    for (const char *file = (const char *)t->bytes + t->files; memchr(file, 0, (size_t)(end - file));) {
        if (*file && !owner_is_library(program_owner(go, file, NULL)))
            v.visit(v.context, file);
        file += strlen(file) + 1;
    }
}

/* libdw decodes all rows of a unit to list its files, so the units of libraries are skipped. */
static void unit_visit(Dwarf_Die *unit, struct visitor v)
{
    const char *directory = scopes_directory(unit);
    Dwarf_Files *files;
    size_t count;
    if (owner_is_library(unit_owner(directory, dwarf_diename(unit), NULL)) || dwarf_getsrcfiles(unit, &files, &count))
        return;

    for (size_t i = 0; i < count; i++) {
        char path[PATH_MAX];
        const char *file = dwarf_filesrc(files, i, NULL, NULL);
        if (!file || owner_is_library(unit_owner(directory, file, NULL)))
            continue;
        const bool joins = *file != '/' && directory && *directory == '/';
        snprintf(path, sizeof path, "%s%s%s", joins ? directory : "", joins ? "/" : "", file);
        v.visit(v.context, path);
    }
}

void source_files_visit(const char *program, void (*visit)(void *context, const char *file), void *context)
{
    const struct visitor v = {visit, context};
    struct go_program *go = go_open(program, 0);
    if (go) {
        go_visit(go, v);
        go_close(go);
        return;
    }

    const int fd = open(program, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    Dwarf *dwarf = dwarf_begin(fd, DWARF_C_READ);
    Dwarf_Die unit;
    for (Dwarf_CU *at = NULL; dwarf && !dwarf_get_units(dwarf, at, &at, NULL, NULL, &unit, NULL);)
        unit_visit(&unit, v);
    dwarf_end(dwarf);
    close(fd);
}
