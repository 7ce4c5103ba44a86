#include "patch/shelf.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/refs.h"
#include "util/file.h"
#include "util/text.h"

#define ENDING ".patch"

static bool directory_find(char out[PATH_MAX])
{
    char store[PATH_MAX];
    char real[PATH_MAX];
    if (refs_directory(store, NULL) < 1 || !realpath(store, real))
        return false;
    snprintf(out, PATH_MAX, "%.4000s/patches", real);
    return true;
}

bool shelf_path(const char *id, char out[PATH_MAX], struct drd_error *e)
{
    char directory[PATH_MAX];
    if (!directory_find(directory))
        return error_set(e, DRD_EXIT_CANNOT, "the store directory is gone");
    snprintf(out, PATH_MAX, "%.4020s/%.40s" ENDING, directory, id);
    return file_directory_make(directory) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", directory);
}

static bool is_orphan(const char *name, const struct refs_entry *run, size_t runs)
{
    if (strspn(name, "0123456789abcdef") != REFS_ID || strcmp(name + REFS_ID, ENDING) != 0)
        return false;
    for (size_t i = 0; i < runs; i++)
        if (text_starts(name, run[i].id))
            return false;
    return true;
}

uint64_t shelf_sweep(void)
{
    char directory[PATH_MAX];
    DIR *d = directory_find(directory) ? opendir(directory) : NULL;
    if (!d)
        return 0;

    struct refs_entry *run = NULL;
    size_t runs = 0;
    uint64_t bytes = 0;
    const bool is_listed = refs_list(&run, &runs, NULL);
    for (const struct dirent *entry; is_listed && (entry = readdir(d));) {
        struct stat st;
        if (!is_orphan(entry->d_name, run, runs) || fstatat(dirfd(d), entry->d_name, &st, 0))
            continue;
        bytes += unlinkat(dirfd(d), entry->d_name, 0) ? 0 : (uint64_t)st.st_size;
    }
    free(run);
    closedir(d);
    return bytes;
}
