#include "simulate/disk_wait.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include "simulate/encounter.h"
#include "simulate/files.h"
#include "simulate/machine.h"
#include "simulate/tree.h"
#include "simulate/user.h"
#include "trace/calls.h"
#include "trace/numbers.h"

static const struct file *disk_file(struct task *t, int64_t fd)
{
    const struct file *f = file_of(t, fd);
    return f && f->inode && tree_is_on_disk(f->inode) ? f : NULL;
}

/* A node's log counts as being on another disk, as a journal is. Otherwise every thread that logs would stop. */
static bool is_log(const struct file *f, int64_t fd)
{
    return (fd == STDOUT_FILENO || fd == STDERR_FILENO) && !(f->flags & O_DSYNC);
}

static const struct file *written_file(struct task *t)
{
    const int target = call_puts_to(t->nr);
    const struct file *f = target < 0 ? NULL : disk_file(t, t->arg[target]);
    return f && f->kind == &file_regular && !is_log(f, t->arg[target]) ? f : NULL;
}

static bool open_changes(struct machine *m, const struct task *t, int64_t address, int64_t flags)
{
    const char *path = flags & (O_CREAT | O_TRUNC) ? user_text(m, t, address, 0) : NULL;
    return path && strncmp(path, "/dev/", strlen("/dev/")) != 0 && strncmp(path, "/proc/", strlen("/proc/")) != 0;
}

/* These calls wait on a frozen file system, and so do syncs on a dead device. Reads come from the page cache. */
static bool needs_disk(struct machine *m, struct task *t)
{
    switch (t->nr) { /* clang-format off */
    case SYS_open: return open_changes(m, t, t->arg[0], t->arg[1]);
    case SYS_openat: return open_changes(m, t, t->arg[1], t->arg[2]);
    case SYS_creat: return open_changes(m, t, t->arg[0], O_CREAT);
    case SYS_msync: return t->arg[2] & MS_SYNC;
    case SYS_fsync: case SYS_fdatasync: case SYS_sync_file_range: case SYS_ftruncate: case SYS_fallocate: case SYS_fchmod:
        return disk_file(t, t->arg[0]);
    case SYS_sync: case SYS_syncfs: case SYS_io_submit: case SYS_truncate: case SYS_mkdir: case SYS_mkdirat: case SYS_rmdir:
    case SYS_rename: case SYS_renameat: case SYS_renameat2: case SYS_unlink: case SYS_unlinkat: case SYS_link: case SYS_linkat:
    case SYS_symlink: case SYS_symlinkat: case SYS_chmod: case SYS_fchmodat: case SYS_utimensat:
        return true;
    default: return written_file(t);
    } /* clang-format on */
}

/* During dynamic linking, the loader writes files in memory for ld.so (loader/functions.c). It does not ask twice. */
static bool is_of_loader(struct machine *m, const struct task *t)
{
    return t->nr == SYS_pwrite64 && !task_mail(m, t)->stream;
}

void disk_wait_until(struct machine *m, struct task *t, uint64_t time)
{
    t->sync_done = time;
    machine_due(m, time, NULL, NULL);
    disk_wait_blocks_signals(t, true);
}

bool disk_must_see_write(const struct machine *m, const struct task *t, const struct file *f)
{
    const uint32_t node = t->process->node;
    return m->node[node].disk.stalls || m->node[node].disk.error || m->node[node].disk.full || f->flags & O_DSYNC;
}

void disk_wait_blocks_signals(struct task *t, bool waits)
{
    t->has_mask = waits;
    t->waits_with = ~0ull;
}

/* The process gets the chance to record the call's beginning. The loader of a resumed recording may be too old. */
static long stall_answer(const struct machine *m, struct task *t)
{
    const bool is_first = !t->is_stalled && !m->options.follow;
    encounter_disk(m, t->process->node, FAULT_DISK_SLOW);
    t->is_stalled = true;
    disk_wait_blocks_signals(t, true);
    return is_first ? MAIL_STALLED : ANSWER_WAIT;
}

long disk_wait(struct machine *m, struct task *t)
{
    if (m->follow || m->settled || t->nr < 0)
        return 0;
    if (m->node[t->process->node].disk.stalls && needs_disk(m, t) && !is_of_loader(m, t))
        return stall_answer(m, t);

    if (t->is_stalled) {
        t->is_stalled = false;
        t->asked = machine_now(m); /* A sync takes its usual time from now on. */
        disk_wait_blocks_signals(t, false);
    }
    if (!t->sync_done)
        return 0;

    const bool waits = machine_now(m) < t->sync_done;
    disk_wait_blocks_signals(t, waits);
    return waits ? ANSWER_WAIT : 0;
}
