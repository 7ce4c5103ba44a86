#include "catch/scratch.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <unistd.h>

#include "store/refs.h"
#include "util/temporary.h"

/* Workers may outlive a killed search for a moment. They would inherit a lock of flock(2), but not this one. */
static int lock_take(const char *directory, int flags)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/lock", directory);
    const int fd = open(path, O_RDWR | O_CLOEXEC | flags, 0600);
    if (fd < 0 || !lockf(fd, F_TLOCK, 0))
        return fd;
    close(fd);
    return -1;
}

int catch_scratch_create(char out[PATH_MAX], struct drd_error *e)
{
    char store[PATH_MAX];
    char path[PATH_MAX];
    struct refs_entry any;
    if (!refs_new(&any, e) || refs_directory(store, e) < 1) /* refs_new makes the store. */
        return -1;
    snprintf(path, sizeof path, "%.4000s/catch", store);
    if (!temporary_tree_create(path, out, e))
        return -1;

    const int lock = lock_take(out, O_CREAT);
    if (lock < 0) {
        error_set_errno(e, DRD_EXIT_CANNOT, "cannot lock %s", out);
        temporary_tree_remove(out);
    }
    return lock;
}

void catch_scratch_sweep(void)
{
    char store[PATH_MAX];
    DIR *d = refs_directory(store, NULL) > 0 ? opendir(store) : NULL;
    if (!d)
        return;
    for (const struct dirent *entry; (entry = readdir(d));) {
        char path[PATH_MAX];
        snprintf(path, sizeof path, "%.4000s/%.20s", store, entry->d_name);
        const int lock = fnmatch("catch-??????", entry->d_name, 0) ? -1 : lock_take(path, 0);
        if (lock < 0)
            continue;
        close(lock);
        temporary_tree_remove(path);
    }
    closedir(d);
}
