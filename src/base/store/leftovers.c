#include "store/leftovers.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/refs.h"
#include "util/alloc.h"
#include "util/temporary.h"

/* The name ends with the id of its writer. */
static bool has_lost_writer(const char *path)
{
    const long pid = strtol(strstr(strrchr(path, '/'), ".part-") + strlen(".part-"), NULL, 10);
    return kill((pid_t)pid, 0) && errno == ESRCH;
}

static const struct leftover {
    const char *folder, *pattern;
    bool (*is_unused)(const char *path); /* NULL: always */
} leftovers[] = {
    {"runs", "*.drd-??????", temporary_tree_is_abandoned},
    {"runs", "*.part-[1-9]*", has_lost_writer},
    {"twins", "*.run-??????", temporary_tree_is_abandoned},
    {"twins", "*.run", NULL},
    {".", "batch-*.run", NULL},
};

static void folder_sweep(const char *store, const struct leftover *kind)
{
    char *folder = xasprintf("%s/%s", store, kind->folder);
    DIR *d = opendir(folder);
    for (const struct dirent *entry; d && (entry = readdir(d));) {
        char *path = xasprintf("%s/%s", folder, entry->d_name);
        if (!fnmatch(kind->pattern, entry->d_name, 0) && (!kind->is_unused || kind->is_unused(path)))
            temporary_tree_remove(path);
        free(path);
    }
    if (d)
        closedir(d);
    free(folder);
}

void leftovers_sweep(void)
{
    char store[PATH_MAX];
    if (refs_directory(store, NULL) < 1)
        return;
    for (size_t i = 0; i < sizeof leftovers / sizeof *leftovers; i++)
        folder_sweep(store, &leftovers[i]);
}
