/* Calls on files and directories. Sources: open(2), lseek(2), chmod(2), utimensat(2), chdir(2). */
#include "simulate/answer.h"
#include "simulate/mappings.h"
#include "simulate/tree_internal.h"
#include "simulate/user.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "trace/numbers.h"

/* Badger maps an empty file of 2 GB, and the shim reads all that is no hole. Every page of zeros counts as a hole,
 * because the real holes depend on the kernel. Returns the size if no data follows. */
static uint64_t data_seek(const struct inode *i, uint64_t from)
{
    if (!i->shared)
        return from;
    for (struct page_walk w = {.rest = {from, i->size}}; content_next_page(i, &w);) {
        const uint64_t at = w.number * FILE_PAGE;
        if (i->data[at] || memcmp(i->data + at, i->data + at + 1, MIN(FILE_PAGE, i->size - at) - 1) != 0)
            return MAX(at, from);
    }
    return i->size;
}

static long tree_seek(struct task *t)
{
    struct file *f = file_of(t, t->arg[0]);
    if (!f)
        return -EBADF;
    if (!f->inode)
        return -ESPIPE;
    int64_t base = t->arg[2] == SEEK_CUR ? (int64_t)f->place : t->arg[2] == SEEK_END ? (int64_t)f->inode->size : 0;
    if (t->arg[2] > SEEK_END) {
        if ((uint64_t)t->arg[1] >= f->inode->size)
            return -ENXIO;
        const bool seeks_data = t->arg[2] == SEEK_DATA;
        const uint64_t place = seeks_data ? data_seek(f->inode, (uint64_t)t->arg[1]) : f->inode->size;
        if (seeks_data && place == f->inode->size)
            return -ENXIO;
        f->state = NULL;
        return t->arg[2] > SEEK_HOLE ? -EINVAL : (long)(f->place = place);
    }
    f->state = NULL; /* tree_list */
    if (base + t->arg[1] < 0)
        return -EINVAL;
    return (long)(f->place = (uint64_t)(base + t->arg[1]));
}

static struct inode *inode_of(struct machine *m, struct task *t, int64_t path, long *error)
{
    struct inode *i = NULL;
    const char *text = user_text(m, t, path, 0);
    *error = text ? tree_find(m, t->process, AT_FDCWD, text, true, &i) : -EFAULT;
    return *error ? NULL : i;
}

static struct inode *inode_at(struct machine *m, struct task *t, int64_t at, int64_t path, int64_t flags, long *error)
{
    struct inode *i = NULL;
    const char *text = path ? user_text(m, t, path, 0) : "";
    struct file *f = file_of(t, at);
    if (text && !*text) {
        *error = f && f->inode ? 0 : -EBADF;
        return *error ? NULL : f->inode;
    }
    *error = text ? tree_find(m, t->process, at, text, !(flags & AT_SYMLINK_NOFOLLOW), &i) : -EFAULT;
    return *error ? NULL : i;
}

static struct inode *inode_of_file(struct task *t, long *error)
{
    struct file *f = file_of(t, t->arg[0]);
    *error = !f ? -EBADF : !f->inode ? -EINVAL : 0;
    return *error ? NULL : f->inode;
}

static long access_of(struct machine *m, struct task *t, int64_t at, int64_t path, int64_t mode)
{
    struct inode *i;
    const char *text = user_text(m, t, path, 0);
    const bool is_of_link = t->nr == SYS_faccessat2 && t->arg[3] & AT_SYMLINK_NOFOLLOW;
    if (text && stream_named(m, t->process, text))
        return mode & X_OK ? -EACCES : 0;
    long error = text ? tree_find(m, t->process, at, text, !is_of_link, &i) : -EFAULT;
    if (error)
        return error;
    return mode & X_OK && !S_ISDIR(i->mode) && !(i->mode & 0111) ? -EACCES : m->user ? permissions_check(m, i, (int)mode & 7) : 0;
}

static long times_set(struct machine *m, struct task *t)
{
    long error;
    struct timespec ts[2] = {tree_time(m), tree_time(m)};
    struct inode *i = inode_at(m, t, t->arg[0], t->arg[1], t->arg[3], &error);
    if (!i)
        return error;
    struct timespec given[2];
    if (t->arg[2] && !user_get(m, t, given, t->arg[2], sizeof given))
        return -EFAULT;
    if (permissions_check_owner(m, i) && (error = t->arg[2] ? -EPERM : permissions_check(m, i, W_OK)))
        return error;
    for (int k = 0; k < 2 && t->arg[2]; k++)
        ts[k] = given[k].tv_nsec == UTIME_NOW ? ts[k] : given[k].tv_nsec == UTIME_OMIT ? (k ? i->modified : i->access) : given[k];
    i->access = ts[0];
    i->modified = ts[1];
    i->change = tree_time(m);
    return 0;
}

static long directory_change(struct machine *m, struct task *t, struct inode *i, long error)
{
    if (!i)
        return error;
    if (!S_ISDIR(i->mode))
        return -ENOTDIR;
    if (permissions_check(m, i, X_OK))
        return -EACCES;
    t->process->directory = i;
    return 0;
}

static long directory_where(struct machine *m, struct task *t)
{
    if (t->process->directory && !t->process->directory->links)
        return -ENOENT;
    const char *path = tree_path(m, t->process->directory);
    size_t n = strlen(path) + 1;
    if ((uint64_t)t->arg[1] < n)
        return -ERANGE;
    return user_put(m, t, t->arg[0], path, n) ? (long)n : -EFAULT;
}

static long mode_set(struct machine *m, struct inode *i, int64_t mode, long error)
{
    if (!i)
        return error;
    if (permissions_check_owner(m, i))
        return -EPERM;
    i->mode = (i->mode & S_IFMT) | ((uint32_t)mode & 07777);
    i->change = tree_time(m);
    return 0;
}

/* Owners never change. An ordinary user cannot give a file away. */
static long owner_set(const struct machine *m, int64_t owner, int64_t group)
{
    const bool keeps_owner = (int32_t)owner == -1 || (uint32_t)owner == m->user;
    const bool keeps_group = (int32_t)group == -1 || (uint32_t)group == m->user;
    return !m->user || (keeps_owner && keeps_group) ? 0 : -EPERM;
}

static long truncate_path(struct machine *m, struct task *t)
{
    long error;
    struct inode *i = inode_of(m, t, t->arg[0], &error);
    return i && permissions_check(m, i, W_OK) ? -EACCES : size_set(m, i, t->arg[1], error);
}

/* The name of the shim's copy tells proc_maps.c which file a mapping shows. */
static long map_answer(struct machine *m, struct task *t)
{
    struct mail *mail = task_mail(m, t);
    const long way = tree_map(m, t);
    const bool is_copied = way == 1;
    if (is_copied)
        snprintf(mail->text, sizeof mail->text, COPY_NAME "%" PRIu64, file_of(t, t->arg[0])->inode->number);
    return way;
}

long tree_answer(struct machine *m, struct task *t, bool *mine)
{
    const int64_t *a = t->arg;
    struct stat st;
    struct inode *i;
    struct file *f;
    long error = names_answer(m, t, mine);
    if (*mine)
        return error;
    *mine = true;
    switch (t->nr) {
    case SYS_stat: return stat_put(m, t, a[1], stat_of(m, t, AT_FDCWD, a[0], 0, &st), &st);
    case SYS_lstat: return stat_put(m, t, a[1], stat_of(m, t, AT_FDCWD, a[0], AT_SYMLINK_NOFOLLOW, &st), &st);
    case SYS_newfstatat: return stat_put(m, t, a[2], stat_of(m, t, a[0], a[1], a[3], &st), &st);
    case SYS_fstat: return (f = file_of(t, a[0])) ? (stat_file(f, &st), stat_put(m, t, a[1], 0, &st)) : -EBADF;
    case SYS_statx: return statx_of(m, t);
    case SYS_getdents64: return tree_list(m, t);
    case SYS_lseek: return tree_seek(t);
    case SYS_access: return access_of(m, t, AT_FDCWD, a[0], a[1]);
    case SYS_faccessat: case SYS_faccessat2: return access_of(m, t, a[0], a[1], a[2]);
    case SYS_chmod: i = inode_of(m, t, a[0], &error); return mode_set(m, i, a[1], error);
    case SYS_fchmod: i = inode_of_file(t, &error); return error == -EINVAL ? 0 : mode_set(m, i, a[1], error);
    case SYS_fchmodat: i = inode_at(m, t, a[0], a[1], 0, &error); return mode_set(m, i, a[2], error);
    case SYS_chown: case SYS_lchown: case SYS_fchown: return owner_set(m, a[1], a[2]);
    case SYS_fchownat: return owner_set(m, a[2], a[3]);
    case SYS_truncate: return truncate_path(m, t);
    case SYS_ftruncate: i = inode_of_file(t, &error); return size_set(m, i, a[1], error);
    case SYS_fallocate: f = file_of(t, a[0]); return !f || !f->inode ? -EBADF : tree_fallocate(m, f, a[1], a[2], a[3]);
    case SYS_utimensat: return times_set(m, t);
    case SYS_chdir: i = inode_of(m, t, a[0], &error); return directory_change(m, t, i, error);
    case SYS_fchdir: i = inode_of_file(t, &error); return directory_change(m, t, i, error);
    case SYS_getcwd: return directory_where(m, t);
    case SYS_statfs: case SYS_fstatfs: return file_system(m, t, a[1]);
    case SYS_memfd_create: return memory_file(m, t);
    case SYS_getxattr: case SYS_lgetxattr: case SYS_fgetxattr: case SYS_setxattr: case SYS_lsetxattr: case SYS_fsetxattr:
    case SYS_listxattr: case SYS_llistxattr: case SYS_flistxattr: return -EOPNOTSUPP;
    case SYS_fadvise64: case SYS_readahead: return 0;
    case MAIL_MAP: return map_answer(m, t);
    }
    *mine = false;
    return -ENOSYS;
}
