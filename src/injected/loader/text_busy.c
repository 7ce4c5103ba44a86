/* The file of a running program cannot be opened for writing: ETXTBSY of open(2). The kernel sees to that for what it
 * has executed, here the loader. `cp -f new server` counts on being refused, and then makes another file; let in, it
 * would change the instructions of a node that runs. */
#include "loader/loader.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shim/door.h"

uint64_t loader_program_inode;

void text_busy_begin(long program)
{
    struct stat st;
    loader_program_inode = RAW(SYS_fstat, program, &st) ? 0 : st.st_ino;
}

/* A slot does not know that its process was killed. */
__attribute__((noinline)) static bool process_runs(uint32_t pid, const struct stat *file)
{
    char link[40], *end = link + sizeof link, path[EXE_PATH];
    struct stat st;
    text_append(text_append_int(text_append(link, end, "/proc/"), end, pid), end, "/exe");
    if (RAW(SYS_newfstatat, AT_FDCWD, loader_meant(AT_FDCWD, link, path), &st, 0))
        return false;
    return st.st_dev == file->st_dev && st.st_ino == file->st_ino;
}

static bool anybody_runs(const struct stat *file)
{
    const struct spool_run *run = stream.run;
    const uint32_t last = run->next_process < SPOOL_PROCESSES ? run->next_process : SPOOL_PROCESSES;
    for (uint32_t i = last; i-- > 1;) {
        const struct spool_process *slot = &run->process[i];
        const bool may_run = slot->state == SPOOL_RUNNING || slot->state == SPOOL_INCOMPLETE;
        if (may_run && slot->program_inode == file->st_ino && process_runs(slot->pid, file))
            return true;
    }
    return false;
}

static bool is_busy(long directory, long path, long flags)
{
    struct stat st;
    const bool writes = (flags & O_ACCMODE) != O_RDONLY || flags & O_TRUNC;
    const bool opens_no_old_file = flags & (O_PATH | O_DIRECTORY) || (flags & O_CREAT && flags & O_EXCL);
    if (!writes || opens_no_old_file)
        return false;
    if (RAW(SYS_newfstatat, directory, path, &st, flags & O_NOFOLLOW ? AT_SYMLINK_NOFOLLOW : 0))
        return false;
    const bool is_program = S_ISREG(st.st_mode) && st.st_mode & 0111;
    return is_program && anybody_runs(&st) && !RAW(SYS_faccessat, directory, path, W_OK); /* EACCES comes first */
}

bool text_is_busy(const struct call *call)
{
    const long *a = call->arg;
    long flags; /* the first word of struct open_how */
    switch (call->nr) {
    case SYS_creat:
    case SYS_truncate: return is_busy(AT_FDCWD, a[0], O_WRONLY);
    case SYS_open: return is_busy(AT_FDCWD, a[0], a[1]);
    case SYS_openat: return is_busy(a[0], a[1], a[2]);
    case SYS_openat2: return !shim_copy(&flags, (const void *)a[2], sizeof flags) && is_busy(a[0], a[1], flags);
    default: return false;
    }
}
