/* For LD_PRELOAD: makes one file call of a process and its forks fail, as a broken or full disk would.
 * The file $FAIL_STATE holds a struct state. Programs that the process executes are not affected. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

static struct state {
    uint64_t failing; /* the number of the call that fails, from 1 */
    uint64_t calls;
    char what[400];
} *state;

__attribute__((constructor)) static void begin(void)
{
    const int fd = open(getenv("FAIL_STATE") ?: "", O_RDWR);
    state = mmap(NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    unsetenv("LD_PRELOAD");
    unsetenv("FAIL_STATE");
}

static bool path_fails(const char *call, const char *path, int error)
{
    const bool is_virtual = !strncmp(path, "/proc/", 6) || !strncmp(path, "/sys/", 5) || !strcmp(path, "/dev/null");
    if (!state || is_virtual || __atomic_add_fetch(&state->calls, 1, __ATOMIC_RELAXED) != state->failing)
        return false;
    snprintf(state->what, sizeof state->what, "%s %s", call, path);
    errno = error;
    return true;
}

static bool descriptor_fails(const char *call, int fd, int error)
{
    char link[32];
    char path[300] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && *path == '/' && path_fails(call, path, error);
}

/* All these functions take at most four integers or pointers. */
#define FAIL(name, condition, failure)                                                                                 \
    long failing_##name(long a, long b, long c, long d) __asm__(#name);                                                \
    long failing_##name(long a, long b, long c, long d)                                                                \
    {                                                                                                                  \
        long (*real)(long, long, long, long) = dlsym(RTLD_NEXT, #name);                                                \
        return (condition) ? (failure) : real(a, b, c, d);                                                             \
    }
#define BY_PATH(name, error, failure) FAIL(name, path_fails(#name, (const char *)a, error), failure)
#define BY_DESCRIPTOR(name, error) FAIL(name, descriptor_fails(#name, (int)a, error), -1)

BY_PATH(open, EIO, -1)
BY_PATH(open64, EIO, -1)
BY_PATH(fopen, EMFILE, 0)
BY_PATH(opendir, EIO, 0)
BY_PATH(stat, EIO, -1)
BY_PATH(access, EIO, -1)
BY_PATH(mkdir, ENOSPC, -1)
BY_PATH(mkdtemp, ENOSPC, 0)
BY_PATH(mkostemp, ENOSPC, -1)
BY_PATH(rename, EIO, -1)
FAIL(openat, path_fails("openat", (const char *)b, EIO), -1)
BY_DESCRIPTOR(read, EIO)
BY_DESCRIPTOR(pread, EIO)
BY_DESCRIPTOR(pread64, EIO)
BY_DESCRIPTOR(write, ENOSPC)
BY_DESCRIPTOR(pwrite, ENOSPC)
BY_DESCRIPTOR(pwrite64, ENOSPC)
BY_DESCRIPTOR(ftruncate, ENOSPC)
BY_DESCRIPTOR(fdatasync, EIO)
