/* Which code is followed: the project's, its Raft's, and what the user adds. */
#include <fnmatch.h>
#include <stdlib.h>

#include "code/internal.h"
#include "probe/file.h"
#include "program/owner.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/cxx_library.h"
#include "util/text.h"

/* The import path in a Go file's path begins at the last folder that is named like a host. Versions are left out. */
static void import_path_of(const char *path, char out[PATH_MAX])
{
    const char *start = path;
    for (const char *at = path; strchr(at, '/'); at = strchr(at, '/') + 1) {
        const size_t length = strcspn(at, "/@");
        if (at[length] == '@')
            break;
        if (*at != '.' && memchr(at, '.', length))
            start = at;
    }
    const int module = (int)strcspn(start, "@");
    snprintf(out, PATH_MAX, "%.*s%s", module, start, strchrnul(start + module, '/'));
}

/* A distribution builds Go without modules. The project is then the repository that has main.main. */
static const char *repository_find(struct code *c, const struct go_program *go)
{
    static const char *const with_accounts[] = {"github.com/", "gitlab.com/", "bitbucket.org/", "codeberg.org/", NULL};
    struct pclntab_function f;
    unsigned line;
    if (*go->main_module || *go->root || !pclntab_lookup(&go->table, "main.main", &f))
        return NULL;

    const char *path = pclntab_line(&go->table, &f, f.entry, &line);
    if (!path || *path == '.' || !strchr(path, '/'))
        return NULL;
    const char *end = path;
    for (int parts = text_starts_any(path, with_accounts) ? 3 : 2; parts && strchr(end, '/'); parts--)
        end = strchr(end, '/') + 1;
    return code_intern(c, path, (size_t)(end - path));
}

/* An internal package of Go stands for its module, and a path of Rust for its crate. */
static void packages_add(struct code *c, const struct probe_file *file)
{
    for (size_t i = 0; file && i < file->packages; i++) {
        const char *name = file->package[i];
        const char *internal = strstr(name, "/internal/");
        *ARRAY_ADD(c->package, c->packages) =
            code_intern(c, name, internal ? (size_t)(internal - name) : strcspn(name, ":"));
    }
}

void followed_prepare(struct code *c)
{
    struct own_probes own = {0};
    if (c->program->go)
        c->repository = repository_find(c, c->program->go);
    for (size_t i = 0; probe_file_shipped(i); i++)
        packages_add(c, probe_file_shipped(i));
    own_probes_find(c->store, &own);

    struct probe_file *file = own.text ? probe_file_parse(own.name, own.text, NULL) : NULL;
    packages_add(c, file);
    probe_file_free(file);
    free(own.text);
}

/* The debug files of a distribution have relative paths, which look like a project's. */
bool followed_image(const struct code *c, const struct code_image *image)
{
    static const char *const installed[] = {"/usr/lib/", "/usr/lib64/", "/lib/", "/lib64/", NULL};
    const char *name = text_base_name(image->path);
    if (text_starts(name, "libdrd_") || text_is(name, "drd_loader"))
        return false;
    const bool is_installed = text_starts_any(image->path, installed) || path_is_cxx_library(image->path);
    if (image == c->image || !is_installed)
        return true;
    return strstr(name, "raft") || (c->also && strstr(name, c->also));
}

/* A crate's folder has '-' where its name has '_', and ends with a version. */
static bool is_in_package(const char *library, const char *package)
{
    for (; *package; library++, package++)
        if (*library != *package && !(*library == '-' && *package == '_'))
            return false;
    return !*library || *library == '/' || *library == '-';
}

static bool is_of_raft(const struct code *c, const char *path)
{
    char folder[PATH_MAX];
    const bool is_go = text_ends(path, ".go");
    if (is_go)
        import_path_of(path, folder);
    else
        text_copy(path, folder, sizeof folder);

    char *end = strrchr(folder, '/');
    for (char *at = folder; !is_go && (at = strstr(at, "/src/")) != NULL; at++)
        end = at;
    if (end)
        *end = '\0';
    const char *library = is_go ? folder : text_base_name(folder);
    for (size_t i = 0; i < c->packages; i++)
        if (is_in_package(library, c->package[i]))
            return true;
    return strcasestr(library, "raft") != NULL;
}

/* Protobuf's compilers and Cargo's build scripts name their output in these ways. */
static bool is_generated(const char *path)
{
    return !fnmatch("*.pb[.-]*", text_base_name(path), 0) || !fnmatch("*/build/*/out/*.rs", path, 0);
}

static bool is_followed(const struct code *c, const char *directory, const char *path)
{
    if (c->also && strstr(path, c->also))
        return true;

    const enum code_owner owner =
        directory ? unit_owner(directory, path, NULL) : program_owner(c->program->go, path, NULL);
    if (owner == CODE_RUNTIME || owner == CODE_GENERATED || is_generated(path) || path_is_of_marks(path))
        return false;
    const bool is_outside = !directory && c->repository && !text_starts(path, c->repository);
    return (owner == CODE_PROJECT && !is_outside) || is_of_raft(c, path);
}

const char *followed_file(struct code *c, const char *directory, const char *path)
{
    if (!path)
        return NULL;

    const char **known = map_get(&c->files_seen, (uintptr_t)path);
    if (!known) {
        char whole[PATH_MAX];
        const bool is_relative = directory && *directory == '/' && *path != '/';
        snprintf(whole, sizeof whole, "%s%s%s", is_relative ? directory : "", is_relative ? "/" : "", path);
        if (*whole == '/')
            text_path_normalize(whole);
        known = xmalloc(sizeof *known);
        *known = is_followed(c, directory, whole) ? code_intern(c, whole, strlen(whole)) : NULL;
        map_put(&c->files_seen, (uintptr_t)path, known);
    }
    return *known;
}

/* A method that Rust derived is declared at an attribute, and not at a `fn`. Without the source, its trait decides. */
bool followed_function(struct code *c, const struct code_line *declaration)
{
    static const char *const derivable[] = {"core::clone::", "core::cmp::", "core::default::", "core::hash::", NULL};
    static const char *const encoding[] = {"core::fmt::", "serde::", "serde_core::", "prost::", "protobuf::", NULL};
    const char *as = strstr(declaration->function, " as ");
    if (strstr(declaration->function, "::_::")) /* Macros hide their code in `const _`. */
        return false;
    if (!as)
        return true;

    const char *trait = as + strlen(" as ");
    if (text_starts_any(trait, derivable))
        return strstr(code_text(c, declaration), "fn ") != NULL;
    return !text_starts_any(trait, encoding);
}

bool code_follows_file(struct code *c, const char *directory, const char *path)
{
    return followed_file(c, directory, path) != NULL;
}

bool code_follows_object(struct code *c, const struct debug_object *o)
{
    for (size_t i = 0; i < c->images; i++) {
        if (c->image[i].base == o->base)
            return followed_image(c, &c->image[i]);
    }
    return false;
}
