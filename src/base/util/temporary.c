#include "util/temporary.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#define OPEN_DIRECTORIES 16

const char *temporary_directory(void)
{
    const char *chosen = getenv("TMPDIR");
    if (chosen && chosen[0] == '/')
        return chosen;

    const char *usual[] = {"/var/tmp", "/tmp", "/dev/shm", getenv("HOME")};
    for (size_t i = 0; i < sizeof usual / sizeof *usual; i++)
        if (usual[i] && usual[i][0] == '/' && access(usual[i], W_OK | X_OK) == 0)
            return usual[i];
    return usual[0];
}

int temporary_descriptor(void)
{
    const char *directory = temporary_directory();
    int fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0)
        return fd;

    /* NFS and some overlays have no O_TMPFILE. */
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/drd.XXXXXX", directory) >= (int)sizeof path)
        return -1;
    fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0)
        unlink(path);
    return fd;
}

FILE *temporary_file(void)
{
    int fd = temporary_descriptor();
    FILE *file = fd < 0 ? NULL : fdopen(fd, "w+");
    if (fd >= 0 && !file)
        close(fd);
    return file;
}

bool temporary_tree_create(const char *prefix, char out[PATH_MAX], struct drd_error *e)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s-XXXXXX", prefix);
    if (mkdtemp(path) && realpath(path, out))
        return true;
    *out = '\0';
    return error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", path);
}

static int tree_lock(const char *directory)
{
    const int fd = open(directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || !flock(fd, LOCK_EX | LOCK_NB))
        return fd;
    close(fd);
    return -1;
}

bool temporary_tree_create_locked(const char *prefix, char out[PATH_MAX], struct drd_error *e)
{
    if (!temporary_tree_create(prefix, out, e))
        return false;
    tree_lock(out); /* On a file system without locks, no directory counts as abandoned. */
    return true;
}

bool temporary_tree_is_abandoned(const char *directory)
{
    const int fd = tree_lock(directory);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

static int entry_remove(const char *path, const struct stat *st, int kind, struct FTW *walk)
{
    (void)st, (void)kind, (void)walk;
    remove(path);
    return 0;
}

void temporary_tree_remove(const char *directory)
{
    nftw(directory, entry_remove, OPEN_DIRECTORIES, FTW_DEPTH | FTW_PHYS);
}
