/* The errors with which Linux refuses a file call before it changes anything, in the kernel's order.
 * tests/cli/simulate/simulate_files.sh compares them with the kernel. */
#include "simulate/answer.h"
#include "simulate/tree_internal.h"
#include "simulate/user.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "trace/numbers.h"
#include "util/text.h"

/* ---- names ---- */

/* The last name of a path. A link there is not followed, even before a slash. */
struct last_name {
    struct walk walk;
    long error; /* of the way to its directory */
    bool has_slash, is_directory;
    int dots; /* 1 for ".", 2 for ".." */
};

static struct last_name last_name_find(struct machine *m, struct task *t, int64_t at, int64_t address)
{
    char path[PATH_MAX];
    const char *text = user_text(m, t, address, 0);
    struct last_name n = {.error = -EFAULT};
    if (!text)
        return n;

    text_copy(text, path, sizeof path);
    for (size_t length = strlen(path); length > 1 && path[length - 1] == '/'; n.has_slash = true)
        path[--length] = '\0';
    n.error = walk_from(m, t->process, at, path, false, &n.walk);
    n.is_directory = !n.error && n.walk.found && S_ISDIR(n.walk.found->mode);
    n.dots = *n.walk.name ? 0 : text_ends(path, "..") ? 2 : text_ends(path, ".");
    return n;
}

static long create_error(struct machine *m, struct task *t, int64_t at, int64_t path, bool is_directory)
{
    const struct last_name n = last_name_find(m, t, at, path);
    if (n.error || n.walk.found)
        return n.error ? n.error : -EEXIST;
    if (!n.walk.directory->links || (n.has_slash && !is_directory))
        return -ENOENT;
    return is_directory && m->node[t->process->node].disk.full ? -ENOSPC : 0;
}

static long symlink_error(struct machine *m, struct task *t, int64_t at, int64_t path)
{
    const char *target = user_text(m, t, t->arg[0], 0);
    return !target ? -EFAULT : !*target ? -ENOENT : create_error(m, t, at, path, false);
}

/* The arguments are those of linkat. */
static long link_error(struct machine *m, struct task *t, const int64_t *a)
{
    struct inode *i;
    const char *source = user_text(m, t, a[1], 0);
    if (!source)
        return -EFAULT;
    const bool is_descriptor = !*source && a[4] & AT_EMPTY_PATH;
    const long error = is_descriptor ? 0 : tree_find(m, t->process, a[0], source, a[4] & AT_SYMLINK_FOLLOW, &i);
    return error ? error : create_error(m, t, a[2], a[3], false);
}

static long remove_error(struct machine *m, struct task *t, int64_t at, int64_t path, bool is_rmdir)
{
    const struct last_name n = last_name_find(m, t, at, path);
    if (n.error || !n.walk.found)
        return n.error;
    if (is_rmdir && n.dots)
        return n.dots == 1 ? -EINVAL : -ENOTEMPTY;
    return n.has_slash && !n.is_directory ? -ENOTDIR : 0;
}

static bool is_within(const struct inode *d, const struct inode *ancestor)
{
    while (d != ancestor && d->parent && d->parent != d)
        d = d->parent;
    return d == ancestor;
}

/* The arguments are those of renameat. */
static long rename_error(struct machine *m, struct task *t, const int64_t *a, uint32_t flags)
{
    const bool exchanges = flags == RENAME_EXCHANGE, keeps_target = flags == RENAME_NOREPLACE;
    if (flags && !exchanges && !keeps_target)
        return -EINVAL;
    const struct last_name from = last_name_find(m, t, a[0], a[1]), to = last_name_find(m, t, a[2], a[3]);
    if (from.error || to.error)
        return from.error ? from.error : to.error;
    if (!*from.walk.name || !*to.walk.name)
        return *from.walk.name && keeps_target ? -EEXIST : -EBUSY;
    if (!from.walk.found || !to.walk.directory->links || (exchanges && !to.walk.found))
        return -ENOENT;
    if (keeps_target && to.walk.found)
        return -EEXIST;
    if (is_within(to.walk.directory, from.walk.found))
        return -EINVAL;
    if (is_within(from.walk.directory, to.walk.found))
        return exchanges ? -EINVAL : -ENOTEMPTY;

    const bool target_is_directory = exchanges ? to.is_directory : from.is_directory;
    if ((from.has_slash && !from.is_directory) || (to.has_slash && !target_is_directory))
        return -ENOTDIR;
    return target_is_directory && to.walk.found && !to.is_directory ? -ENOTDIR : 0;
}

static long temporary_error(struct machine *m, struct task *t, int64_t at, const char *path, int64_t flags)
{
    struct inode *d;
    const long error = flags & O_ACCMODE ? tree_find(m, t->process, at, path, true, &d) : -EINVAL;
    return error ? error : S_ISDIR(d->mode) ? permissions_check(m, d, W_OK | X_OK) : -ENOTDIR;
}

static long open_error(struct machine *m, struct task *t, int64_t at, int64_t address, int64_t flags)
{
    const bool is_temporary = (flags & O_TMPFILE) == O_TMPFILE;
    if (flags & O_PATH || !(is_temporary || flags & (O_CREAT | O_TRUNC | O_NOFOLLOW)))
        return 0;
    struct last_name n = last_name_find(m, t, at, address);
    const char *path = user_text(m, t, address, 0);
    if (path && is_temporary)
        return temporary_error(m, t, at, path, flags);
    if (!path || n.error) /* It may be one of the files in /proc that open makes up. */
        return 0;
    if (flags & O_CREAT && n.has_slash && !n.dots)
        return -EISDIR;
    if (flags & O_CREAT && flags & O_EXCL && n.walk.found)
        return -EEXIST;

    if (walk_from(m, t->process, at, path, !(flags & O_NOFOLLOW), &n.walk))
        return 0;
    if (!n.walk.found)
        return n.walk.directory->links ? 0 : -ENOENT;
    if (S_ISDIR(n.walk.found->mode))
        return flags & (O_CREAT | O_TRUNC) ? -EISDIR : 0;
    return flags & O_DIRECTORY ? -ENOTDIR : 0;
}

static long lookup_error(struct machine *m, struct task *t, int64_t at, int64_t address, int64_t flags)
{
    struct inode *i;
    const char *path = user_text(m, t, address, 0);
    if (!path)
        return -EFAULT;
    if (!*path && flags & AT_EMPTY_PATH)
        return 0;
    const long error = tree_find(m, t->process, at, path, !(flags & AT_SYMLINK_NOFOLLOW), &i);
    return !error && t->nr == SYS_truncate && S_ISDIR(i->mode) ? -EISDIR : error;
}

static long name_error(struct machine *m, struct task *t)
{
    const int64_t *a = t->arg;
    switch (t->nr) {
    case SYS_open: return open_error(m, t, AT_FDCWD, a[0], a[1]);
    case SYS_openat: return open_error(m, t, a[0], a[1], a[2]);
    case SYS_creat: return open_error(m, t, AT_FDCWD, a[0], O_CREAT);
    case SYS_mkdir: return create_error(m, t, AT_FDCWD, a[0], true);
    case SYS_mkdirat: return create_error(m, t, a[0], a[1], true);
    case SYS_symlink: return symlink_error(m, t, AT_FDCWD, a[1]);
    case SYS_symlinkat: return symlink_error(m, t, a[1], a[2]);
    case SYS_link: return link_error(m, t, (const int64_t[]){AT_FDCWD, a[0], AT_FDCWD, a[1], 0});
    case SYS_linkat: return link_error(m, t, a);
    case SYS_unlink: return remove_error(m, t, AT_FDCWD, a[0], false);
    case SYS_rmdir: return remove_error(m, t, AT_FDCWD, a[0], true);
    case SYS_unlinkat: return remove_error(m, t, a[0], a[1], a[2] & AT_REMOVEDIR);
    case SYS_rename: return rename_error(m, t, (const int64_t[]){AT_FDCWD, a[0], AT_FDCWD, a[1]}, 0);
    case SYS_renameat: return rename_error(m, t, a, 0);
    case SYS_renameat2: return rename_error(m, t, a, (uint32_t)a[4]);
    case SYS_readlink: return (int)a[2] <= 0 ? -EINVAL : 0;
    case SYS_readlinkat: return (int)a[3] <= 0 ? -EINVAL : 0;
    case SYS_truncate: return a[1] < 0 ? -EINVAL : lookup_error(m, t, AT_FDCWD, a[0], 0);
    case SYS_statfs:
    case SYS_chown: return lookup_error(m, t, AT_FDCWD, a[0], 0);
    case SYS_lchown: return lookup_error(m, t, AT_FDCWD, a[0], AT_SYMLINK_NOFOLLOW);
    case SYS_fchownat: return lookup_error(m, t, a[0], a[1], a[4]);
    case SYS_fchmodat: return lookup_error(m, t, a[0], a[1], 0);
    default: return 0;
    }
}

/* ---- descriptors ---- */

/* NULL also for O_PATH, which only names a file. */
static const struct file *opened(const struct task *t, int64_t fd)
{
    const struct file *f = file_of(t, fd);
    return f && !(f->inode && f->flags & O_PATH) ? f : NULL;
}

static bool is_writable(const struct file *f)
{
    return (f->flags & O_ACCMODE) != O_RDONLY;
}

static long fallocate_error(const struct file *f, int mode, int64_t offset, int64_t length)
{
    if (!f)
        return -EBADF;
    if (offset < 0 || length <= 0)
        return -EINVAL;
    if (mode & ~(FALLOC_FL_KEEP_SIZE | FALLOC_FL_ZERO_RANGE) && mode != (FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE))
        return -EOPNOTSUPP;
    if (!is_writable(f))
        return -EBADF;
    if (!f->inode || !tree_is_on_disk(f->inode))
        return f->inode ? -ENODEV : -ESPIPE;
    return (uint64_t)offset + (uint64_t)length > FILE_SIZE_MOST ? -EFBIG : 0;
}

static long sendfile_error(const struct file *out, const struct file *in)
{
    if (!in || !out || (in->flags & O_ACCMODE) == O_WRONLY || !is_writable(out))
        return -EBADF;
    return in->kind == &file_directory || (out->inode && out->flags & O_APPEND) ? -EINVAL : 0;
}

static long copy_error(const struct file *in, const struct file *out)
{
    if (!in || !out)
        return -EBADF;
    return in->kind == &file_directory || out->kind == &file_directory ? -EISDIR : 0;
}

static long msync_error(int64_t address, int flags)
{
    const int mode = flags & ~MS_INVALIDATE;
    return (uint64_t)address % FILE_PAGE || (mode && mode != MS_ASYNC && mode != MS_SYNC) ? -EINVAL : 0;
}

static long descriptor_error(const struct task *t)
{
    const int64_t *a = t->arg;
    const struct file *f = opened(t, a[0]);
    switch (t->nr) {
    case SYS_read:
    case SYS_readv:
    case SYS_preadv2:
    case SYS_ioctl:
    case SYS_flock:
    case SYS_fchmod:
    case SYS_fchown:
    case SYS_syncfs:
    case MAIL_MAP: return f ? 0 : -EBADF;
    case SYS_pread64:
    case SYS_preadv:
    case SYS_pwrite64:
    case SYS_pwritev: return a[3] < 0 ? -EINVAL : !f ? -EBADF : f->inode ? 0 : -ESPIPE;
    case SYS_fcntl: return !f && a[1] == F_SETFL ? -EBADF : 0;
    case SYS_lseek: return !f ? -EBADF : (uint32_t)a[2] > SEEK_HOLE ? -EINVAL : 0;
    case SYS_getdents64: return !f ? -EBADF : f->kind == &file_directory && !f->inode->links ? -ENOENT : 0;
    case SYS_ftruncate: return a[1] < 0 ? -EINVAL : !f ? -EBADF : is_writable(f) ? 0 : -EINVAL;
    case SYS_fallocate: return fallocate_error(f, (int)a[1], a[2], a[3]);
    case SYS_fsync:
    case SYS_fdatasync: return !f ? -EBADF : f->inode && tree_is_on_disk(f->inode) ? 0 : -EINVAL;
    case SYS_sync_file_range: return !f ? -EBADF : a[1] < 0 || a[2] < 0 ? -EINVAL : 0;
    case SYS_sendfile: return sendfile_error(f, opened(t, a[1]));
    case SYS_copy_file_range: return copy_error(f, opened(t, a[2]));
    case SYS_msync: return msync_error(a[0], (int)a[2]);
    default: return 0;
    }
}

long file_errors_answer(struct machine *m, struct task *t, bool *mine)
{
    long error = 0;
    if (!m->follow) { /* The kernel has checked a recorded call. */
        error = descriptor_error(t);
        error = error ? error : name_error(m, t);
    }
    *mine = error != 0;
    return error;
}
