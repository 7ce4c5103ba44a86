#include "replay/linker_cache.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replay/root.h"

#define CACHE "/etc/ld.so.cache"
#define MAGIC                                                                                                          \
    "glibc-ld.so.cache1.1" /* and then no entries: ld.so looks into the directories itself. glibc's                    \
                              sysdeps/generic/dl-cache.h */
#define LONGEST (16 << 20)

static int64_t pages(int64_t bytes)
{
    return (bytes + 4095) / 4096;
}

/* A longer one is the present one with zeros behind it. */
static bool content_write(int to, int64_t now, int64_t wanted)
{
    char block[65536];
    ssize_t n;
    if (now > wanted)
        return write(to, MAGIC, sizeof MAGIC - 1) > 0 && !ftruncate(to, wanted);
    int from = open(CACHE, O_RDONLY | O_CLOEXEC);
    bool ok = from >= 0;
    while (ok && (n = read(from, block, sizeof block)) > 0)
        ok = write(to, block, (size_t)n) == n;
    if (from >= 0)
        close(from);
    return ok && !ftruncate(to, wanted);
}

bool linker_cache_make(const char *path, int64_t bytes)
{
    struct stat is, there;
    if (bytes <= 0 || bytes > LONGEST || stat(CACHE, &is) ||
        (!stat(path, &there) && pages(there.st_size) == pages(bytes)))
        return false;
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    bool is_made = fd >= 0 && content_write(fd, is.st_size, bytes);
    if (fd >= 0)
        close(fd);
    return is_made;
}

void linker_cache_fit(int64_t bytes, const char *directory)
{
    struct stat st;
    char path[PATH_MAX];
    if (bytes <= 0 || stat(CACHE, &st) || pages(st.st_size) == pages(bytes))
        return;
    snprintf(path, sizeof path, "%s/ld.so.cache.%d", directory, (int)getpid());
    if (linker_cache_make(path, bytes) && root_mounts_own())
        (void)!mount(path, CACHE, NULL, MS_BIND, NULL);
}
