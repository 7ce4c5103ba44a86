#include "source/jvm_files.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "util/basis.h"
#include "util/file.h"
#include "util/text.h"

#define MODULE_DEPTH 4 /* folders between the root and a module */
#define SOURCE_DEPTH 2 /* between src and the package, as in main/java */
#define FOLDERS_MOST 5000

struct lookup {
    char file[PATH_MAX]; /* com/example/Foo.java */
    char *out;
    unsigned found, folders;
};

void jvm_source_name(const struct replay_frame *place, char out[PATH_MAX])
{
    char package[sizeof place->function];
    text_copy(strchr(place->file, '/') ? "" : text_base_name(place->function), package, sizeof package);
    for (int names = 0; names < 2; names++)
        *(strrchr(package, '.') ?: package) = '\0';
    for (char *dot = package; (dot = strchr(dot, '.'));)
        *dot = '/';
    snprintf(out, PATH_MAX, "%s%s%s", package, *package ? "/" : "", place->file);
}

/* Calls `visit` for the folders in a folder. It follows no link. */
static void folders_visit(struct lookup *l, const char *folder, unsigned depth,
                          void (*visit)(struct lookup *l, const char *folder, unsigned depth))
{
    if (!depth || l->folders++ >= FOLDERS_MOST)
        return;
    basis_folder(folder, "");
    DIR *all = opendir(folder);
    for (const struct dirent *entry; all && (entry = readdir(all));) {
        char path[PATH_MAX];
        struct stat status;
        if (*entry->d_name != '.' && snprintf(path, sizeof path, "%s/%s", folder, entry->d_name) < PATH_MAX &&
            !lstat(path, &status) && S_ISDIR(status.st_mode))
            visit(l, path, depth - 1);
    }
    if (all)
        closedir(all);
}

/* Only a whole source set counts, since the end of a package's name could be another package. */
static void sources_visit(struct lookup *l, const char *folder, unsigned depth)
{
    char path[PATH_MAX];
    folders_visit(l, folder, depth, sources_visit);
    if (depth || text_ends(folder, "/resources") || snprintf(path, sizeof path, "%s/%s", folder, l->file) >= PATH_MAX)
        return;
    basis_file(path);
    if (file_is_regular(path) && !l->found++)
        text_copy(path, l->out, PATH_MAX);
}

static void modules_visit(struct lookup *l, const char *folder, unsigned depth)
{
    const char *name = text_base_name(folder);
    if (text_is(name, "src"))
        sources_visit(l, folder, SOURCE_DEPTH);
    else if (!text_is(name, "target") && !text_is(name, "build") && !text_is(name, "node_modules"))
        folders_visit(l, folder, depth, modules_visit);
}

bool jvm_source_find(const char *module, const char *root, const struct replay_frame *place, char out[PATH_MAX])
{
    struct lookup l = {.out = out};
    jvm_source_name(place, l.file);
    if (strstr(l.file, "..") || *l.file == '/')
        return false;

    folders_visit(&l, module, 1, modules_visit);
    if (!l.found)
        folders_visit(&l, root, MODULE_DEPTH + 1, modules_visit);
    return l.found == 1;
}
