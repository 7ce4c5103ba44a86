#include "record/sweep.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "record/repair.h"
#include "record/spool.h"

/* A recorder, and every process that it records, has the file `run` open for writing, or mapped from such a descriptor,
 * for as long as it lives. The kernel grants a read lease to nobody meanwhile: fcntl(2). So no process number is asked
 * for, which another container may have given to somebody else. A file system without leases keeps its spools. */
static bool is_used(int run)
{
    struct sigaction ignore = {.sa_handler = SIG_IGN}, before;
    sigaction(SIGIO, &ignore, &before); /* who opens it now breaks the lease, and we would be told */
    bool is_free = !fcntl(run, F_SETLEASE, F_RDLCK);
    if (is_free)
        fcntl(run, F_SETLEASE, F_UNLCK);
    sigaction(SIGIO, &before, NULL);
    return !is_free;
}

struct left {
    char directory[400];
    uint32_t format; /* SPOOL_ABI of its time */
    char run[sizeof((struct spool_run *)0)->run_file];
};

/* The beginning of struct spool_run is the same in every format. `magic` is written last. */
static bool head_read(int fd, struct left *left)
{
    uint64_t magic;
    return pread(fd, &magic, sizeof magic, 0) == sizeof magic && magic == SPOOL_MAGIC &&
           pread(fd, &left->format, sizeof left->format, offsetof(struct spool_run, abi)) == sizeof left->format &&
           pread(fd, left->run, sizeof left->run, offsetof(struct spool_run, run_file)) == sizeof left->run &&
           memchr(left->run, 0, sizeof left->run);
}

/* Was it a spool of this user, and has everybody left it? */
static bool is_left(struct left *left)
{
    char path[PATH_MAX];
    struct stat st;
    snprintf(path, sizeof path, "%s/run", left->directory);
    if (lstat(left->directory, &st) || !S_ISDIR(st.st_mode) || st.st_uid != geteuid())
        return false;
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    bool is_spool = fd >= 0 && !fstat(fd, &st) && S_ISREG(st.st_mode) && head_read(fd, left);
    bool is_over = is_spool && !flock(fd, LOCK_EX | LOCK_NB) && !is_used(fd);
    if (fd >= 0)
        close(fd);
    return is_over;
}

/* True if nothing is lost with the spool. */
static bool finish_run_of(const struct sweep *sweep, const struct left *left)
{
    struct repair_report report;
    struct drd_error ignored = {0};
    if (access(left->run, F_OK))
        return errno == ENOENT || errno == ENOTDIR;
    if (left->format != SPOOL_ABI)
        return sweep->takes_other_formats;
    return record_repair(left->run, &report, &ignored);
}

static void take(struct sweep *sweep, struct left *left)
{
    if (!is_left(left) || (sweep->except && !strcmp(sweep->except, left->run)))
        return;
    uint64_t bytes = spool_bytes(left->directory);
    if (!finish_run_of(sweep, left))
        return;
    spool_remove_directory(left->directory);
    sweep->removed++;
    sweep->bytes += bytes;
}

void sweep_directory(struct sweep *sweep, const char *directory)
{
    struct left left;
    DIR *dir = opendir(directory);
    struct dirent *entry;
    while (dir && (entry = readdir(dir))) {
        int n = snprintf(left.directory, sizeof left.directory, "%s/%s", directory, entry->d_name);
        if (!strncmp(entry->d_name, SPOOL_PREFIX, strlen(SPOOL_PREFIX)) &&
            strlen(entry->d_name) == strlen(SPOOL_PREFIX) + 6 && n < (int)sizeof left.directory)
            take(sweep, &left);
    }
    if (dir)
        closedir(dir);
}

void sweep_all(struct sweep *sweep)
{
    const char *base = getenv("DRD_SPOOL_BASE"), *temporary = getenv("TMPDIR");
    if (base && *base) {
        sweep_directory(sweep, base);
        return;
    }
    sweep_directory(sweep, "/dev/shm");
    if (temporary && *temporary == '/')
        sweep_directory(sweep, temporary);
}
