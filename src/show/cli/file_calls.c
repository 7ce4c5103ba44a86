/* Notes the machine's errors in all file calls of the program drd (util/io_error.h). The linker sends those calls here:
 * see WATCHED_CALLS in ../CMakeLists.txt. Calls in shared libraries do not come here; store/page.c watches SQLite. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "util/basis.h"
#include "util/io_error.h"

/* Any other error says something about the file, and the caller decides what that means. */
static bool is_machine_error(void)
{
    switch (errno) {
    case EIO:
    case ENOSPC:
    case EDQUOT:
    case EMFILE:
    case ENFILE:
    case ENOMEM:
    case ESTALE: return true;
    default: return false;
    }
}

static void path_failed(const char *verb, const char *path)
{
    if (is_machine_error())
        io_error_note(verb, path);
}

/* EIO is an ordinary answer of a terminal, of /proc/PID/mem and of some files in /sys. */
static bool is_stored_file(int fd)
{
    struct stat st;
    struct statfs system;
    if (fstatat(fd, "", &st, AT_EMPTY_PATH) || fstatfs(fd, &system))
        return true;
    return S_ISREG(st.st_mode) && system.f_type != PROC_SUPER_MAGIC && system.f_type != SYSFS_MAGIC;
}

static void descriptor_failed(const char *verb, int fd)
{
    if (!is_machine_error())
        return;

    const int number = errno;
    char link[32];
    char path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    const bool has_path = readlink(link, path, sizeof path - 1) > 0;
    const bool is_stored = is_stored_file(fd);
    errno = number;
    if (is_stored)
        io_error_note(verb, has_path ? path : "a file");
}

/* Most callers go on without the mapping or the process. */
static void room_failed(void)
{
    if (errno == ENOMEM || errno == EAGAIN)
        basis_lack();
}

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types and lists. */
#define DECLARE(name)                                                                                                  \
    __typeof__(name) real_##name __asm__("__real_" #name);                                                             \
    __typeof__(name) watched_##name __asm__("__wrap_" #name)

#define WATCH(type, name, parameters, arguments, failure, note)                                                        \
    DECLARE(name);                                                                                                     \
    type watched_##name parameters                                                                                     \
    {                                                                                                                  \
        type result = real_##name arguments;                                                                           \
        if (result == failure)                                                                                         \
            note;                                                                                                      \
        return result;                                                                                                 \
    }
/* NOLINTEND(bugprone-macro-parentheses) */

WATCH(FILE *, fopen, (const char *path, const char *mode), (path, mode), NULL, path_failed("open", path))
WATCH(DIR *, opendir, (const char *path), (path), NULL, path_failed("open", path))
WATCH(int, access, (const char *path, int mode), (path, mode), -1, path_failed("find", path))
WATCH(int, stat, (const char *path, struct stat *st), (path, st), -1, path_failed("find", path))
WATCH(int, lstat, (const char *path, struct stat *st), (path, st), -1, path_failed("find", path))
WATCH(char *, realpath, (const char *path, char *out), (path, out), NULL, path_failed("find", path))
WATCH(int, mkdir, (const char *path, mode_t mode), (path, mode), -1, path_failed("create", path))
WATCH(char *, mkdtemp, (char *path), (path), NULL, path_failed("create", path))
WATCH(int, fstat, (int fd, struct stat *st), (fd, st), -1, descriptor_failed("read", fd))
WATCH(ssize_t, read, (int fd, void *out, size_t size), (fd, out, size), -1, descriptor_failed("read", fd))
WATCH(ssize_t, pread, (int fd, void *out, size_t size, off_t at), (fd, out, size, at), -1,
      descriptor_failed("read", fd))
WATCH(ssize_t, write, (int fd, const void *data, size_t size), (fd, data, size), -1, descriptor_failed("write", fd))
WATCH(ssize_t, pwrite, (int fd, const void *data, size_t size, off_t at), (fd, data, size, at), -1,
      descriptor_failed("write", fd))
WATCH(int, ftruncate, (int fd, off_t size), (fd, size), -1, descriptor_failed("write", fd))
WATCH(void *, mmap, (void *at, size_t size, int rights, int flags, int fd, off_t offset),
      (at, size, rights, flags, fd, offset), MAP_FAILED, room_failed())
WATCH(pid_t, fork, (void), (), -1, room_failed())

DECLARE(open);

int watched_open(const char *path, int flags, ...)
{
    va_list rest;
    va_start(rest, flags);
    const bool has_mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE;
    const int fd = real_open(path, flags, has_mode ? va_arg(rest, mode_t) : 0);
    va_end(rest);
    if (fd < 0)
        path_failed("open", path);
    return fd;
}
