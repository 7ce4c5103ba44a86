/* Calls that make, change and remove names: open(2), mkdir(2), unlink(2), rename(2), link(2), symlink(2). */
#include "simulate/jvm.h"
#include "simulate/pipe.h"
#include "simulate/proc.h"
#include "simulate/tree_internal.h"
#include "simulate/user.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "trace/numbers.h"
#include "util/alloc.h"

long inode_open(struct machine *m, struct task *t, struct inode *i, int64_t flags)
{
    bool directory = S_ISDIR(i->mode);
    if (flags & O_DIRECTORY && !directory)
        return -ENOTDIR;
    if (directory && (flags & O_ACCMODE) != O_RDONLY)
        return -EISDIR;
    if (S_ISSOCK(i->mode))
        return -ENXIO;
    if (i->proc && S_ISREG(i->mode))
        return proc_open(m, t, i, flags);
    if (flags & O_TRUNC && !directory && !i->device && !i->virtual)
        content_cut(m, i, 0);
    struct file *f = file_create(directory ? &file_directory : &file_regular, (uint32_t)flags, NULL);
    f->inode = i;
    i->opened++;
    durable_open(f, t->process);
    jvm_note_open(t->process, tree_host(i));
    return file_install(m, t->process, f, flags & O_CLOEXEC, 0);
}

static struct inode *file_make(struct machine *m, const struct process *p, struct walk *w, uint32_t mode)
{
    struct inode *i = inode_create(m, mode & ~(S_ISLNK(mode) ? 0 : p->umask));
    i->made_by = p->node;
    durable_name(m, p, w->directory, w->name, i, false);
    w->directory->modified = w->directory->change = tree_time(m);
    return i;
}

/* inode_open has other errors for these flags, which come first. */
static long open_check(struct machine *m, const struct inode *i, int64_t flags)
{
    const bool reads = (flags & O_ACCMODE) != O_WRONLY, writes = (flags & O_ACCMODE) != O_RDONLY || flags & O_TRUNC;
    const bool is_wrong_kind = S_ISDIR(i->mode) ? writes : flags & O_DIRECTORY;
    return flags & O_PATH || is_wrong_kind ? 0 : permissions_check(m, i, (reads ? R_OK : 0) | (writes ? W_OK : 0));
}

/* A simulated pipe has one file for each end. So the new descriptor shares O_NONBLOCK with the old one, unlike in Linux, and
 * cannot lead to the other end. Linux refuses sockets with ENXIO. */
static long stream_reopen(struct machine *m, struct task *t, struct file *f, int64_t flags)
{
    const bool has_direction = (flags & O_ACCMODE) == O_RDWR || (flags & O_ACCMODE) == (f->flags & O_ACCMODE);
    if (flags & O_DIRECTORY)
        return -ENOTDIR;
    if ((f->kind != &file_pipe && f->kind != &file_console) || !has_direction)
        return -ENXIO;
    f->references++;
    return file_install(m, t->process, f, flags & O_CLOEXEC, 0);
}

static long open_path(struct machine *m, struct task *t, int64_t at, const char *path, int64_t flags, int64_t mode)
{
    struct walk w;
    if (!path)
        return -EFAULT;
    if (descriptors_are_full(m, t->process))
        return -EMFILE;
    if (flags & O_PATH)
        flags &= O_PATH | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW;
    if ((flags & O_TMPFILE) == O_TMPFILE) {
        struct inode *i = inode_create(m, S_IFREG | ((uint32_t)mode & 07777 & ~t->process->umask));
        i->made_by = t->process->node;
        i->links = 0;
        return inode_open(m, t, i, flags & ~O_TMPFILE);
    }
    struct file *stream = stream_named(m, t->process, path);
    if (stream)
        return stream_reopen(m, t, stream, flags);
    struct inode *host_name = host_name_file(m, t->process, path);
    if (host_name)
        return inode_open(m, t, host_name, O_RDONLY | (flags & O_CLOEXEC));
    bool exclusive = (flags & (O_CREAT | O_EXCL)) == (O_CREAT | O_EXCL);
    long error = walk_from(m, t->process, at, path, !(flags & O_NOFOLLOW) && !exclusive, &w);
    if (error)
        return error;
    if (w.found && exclusive)
        return -EEXIST;
    if (w.found && S_ISLNK(w.found->mode) && !(flags & O_PATH))
        return -ELOOP;
    if (!w.found && !(flags & O_CREAT))
        return -ENOENT;
    if ((error = w.found ? open_check(m, w.found, flags) : permissions_check_name(m, &w)))
        return error;
    if (!w.found)
        w.found = file_make(m, t->process, &w, S_IFREG | ((uint32_t)mode & 07777));
    return inode_open(m, t, w.found, flags);
}

static long name_remove(struct machine *m, struct task *t, int64_t at, const char *path, bool directory)
{
    struct walk w;
    long error = path ? walk_from(m, t->process, at, path, false, &w) : -EFAULT;
    if (error)
        return error;
    if (!w.found)
        return -ENOENT;
    if (!w.name[0])
        return directory ? -EBUSY : -EISDIR;
    if (directory && w.directory == m->tree) /* proc, dev: something is mounted there */
        return -EBUSY;
    if ((error = permissions_check_name(m, &w)))
        return error;
    if (directory != !!S_ISDIR(w.found->mode))
        return directory ? -ENOTDIR : -EISDIR;
    if (directory && !directory_empty(m, w.found))
        return -ENOTEMPTY;
    struct inode *gone = w.found;
    durable_name(m, t->process, w.directory, w.name, NULL, false);
    w.directory->modified = w.directory->change = tree_time(m);
    if (directory)
        directory_remove(m, gone);
    else
        inode_unlink(gone);
    return 0;
}

void tree_forget(struct machine *m, const struct process *p, int64_t at, const char *path, size_t length)
{
    struct walk w;
    char text[PATH_MAX];
    if (!path || length >= sizeof text)
        return;
    memcpy(text, path, length);
    text[length] = 0;
    if (!walk_from(m, p, at, text, false, &w) && w.found && w.name[0])
        entry_set(w.directory, w.name, NULL);
    if (w.found && w.name[0] && !S_ISDIR(w.found->mode))
        inode_unlink(w.found);
}

static long name_make(struct machine *m, struct task *t, int64_t at, const char *path, uint32_t mode, const char *target)
{
    struct walk w;
    long error = path ? walk_from(m, t->process, at, path, false, &w) : -EFAULT;
    if (error)
        return error;
    if (w.found || !w.name[0])
        return -EEXIST;
    if ((error = permissions_check_name(m, &w)))
        return error;
    struct inode *i = file_make(m, t->process, &w, mode);
    if (target)
        i->target = xstrdup(target);
    return 0;
}

/* It takes three steps, so that no directory has two names while a power failure undoes them. */
static long names_exchange(struct machine *m, const struct process *p, const struct walk *a, const struct walk *b)
{
    durable_name(m, p, b->directory, b->name, NULL, true);
    durable_name(m, p, a->directory, a->name, b->found, true);
    durable_name(m, p, b->directory, b->name, a->found, false);
    a->directory->modified = b->directory->modified = a->found->change = b->found->change = tree_time(m);
    return 0;
}

static long name_move(struct machine *m, struct task *t, int64_t at, int64_t from, int64_t to_at, int64_t to, int64_t flags)
{
    struct walk a, b;
    const char *source = user_text(m, t, from, 0), *target = user_text(m, t, to, 1);
    if (!source || !target)
        return -EFAULT;
    long error = walk_from(m, t->process, at, source, false, &a);
    if (!error && !a.found)
        error = -ENOENT;
    if (!error)
        error = walk_from(m, t->process, to_at, target, false, &b);
    if (error)
        return error;
    if (!a.name[0] || !b.name[0])
        return -EBUSY;
    if (flags & RENAME_EXCHANGE && !b.found)
        return -EINVAL;
    if (b.found && flags & RENAME_NOREPLACE)
        return -EEXIST;
    if (b.found == a.found)
        return 0;
    if ((error = permissions_check_name(m, &a)) || (error = permissions_check_name(m, &b)))
        return error;
    if (flags & RENAME_EXCHANGE)
        return names_exchange(m, t->process, &a, &b);
    if (b.found && S_ISDIR(b.found->mode) && (!S_ISDIR(a.found->mode) || !directory_empty(m, b.found)))
        return S_ISDIR(a.found->mode) ? -ENOTEMPTY : -EISDIR;
    if (S_ISDIR(a.found->mode))
        directory_list(m, a.found); /* its names stay, whatever the host has at its new place */
    struct inode *replaced = b.found;
    if (replaced && S_ISREG(a.found->mode))
        durable_replace(a.found);
    durable_name(m, t->process, a.directory, a.name, NULL, true);
    durable_name(m, t->process, b.directory, b.name, a.found, false);
    a.directory->modified = b.directory->modified = a.found->change = tree_time(m);
    if (replaced && S_ISDIR(replaced->mode))
        directory_remove(m, replaced);
    else if (replaced)
        inode_unlink(replaced);
    return 0;
}

static long name_link(struct machine *m, struct task *t, int64_t at, int64_t from, int64_t to_at, int64_t to, int64_t flags)
{
    struct walk w;
    struct inode *i;
    const char *source = user_text(m, t, from, 0), *target = user_text(m, t, to, 1);
    if (!source || !target)
        return -EFAULT;
    long error = 0;
    if (!*source && flags & AT_EMPTY_PATH)
        error = file_of(t, at) && (i = file_of(t, at)->inode) ? 0 : -EBADF;
    else
        error = tree_find(m, t->process, at, source, flags & AT_SYMLINK_FOLLOW, &i);
    if (!error)
        error = walk_from(m, t->process, to_at, target, false, &w);
    if (error)
        return error;
    if (S_ISDIR(i->mode))
        return -EPERM;
    if (w.found || !w.name[0])
        return -EEXIST;
    if ((error = permissions_check_name(m, &w)))
        return error;
    i->links++;
    durable_name(m, t->process, w.directory, w.name, i, false);
    return 0;
}

static long link_read(struct machine *m, struct task *t, int64_t at, const char *path, int64_t to, int64_t size)
{
    struct inode *i;
    const long error = path ? tree_find(m, t->process, at, path, false, &i) : -EFAULT;
    if (error)
        return error;
    if (!S_ISLNK(i->mode))
        return -EINVAL;
    const char *target = i->target ? i->target : "";
    int64_t n = (int64_t)strlen(target) < size ? (int64_t)strlen(target) : size;
    return user_put(m, t, to, target, (size_t)n) ? n : -EFAULT;
}

long tree_bind(struct machine *m, const struct process *p, const char *path, void *socket)
{
    struct walk w;
    long error = walk_from(m, p, AT_FDCWD, path, false, &w);
    if (error)
        return error;
    if (w.found || !w.name[0])
        return -EADDRINUSE;
    if ((error = permissions_check_name(m, &w)))
        return error;
    file_make(m, p, &w, S_IFSOCK | 0777)->socket = socket;
    return 0;
}

void *tree_bound(struct machine *m, const struct process *p, const char *path, long *error)
{
    struct inode *i;
    *error = tree_find(m, p, AT_FDCWD, path, true, &i);
    if (!*error && i->owner == m->user) /* The simulator's own socket is open to all. */
        *error = permissions_check(m, i, W_OK);
    if (*error)
        return NULL;
    if (!i->socket)
        *error = -ECONNREFUSED;
    return i->socket;
}

static void unbind_below(struct inode *d, const void *socket)
{
    for (size_t k = 0; k < d->entries; k++) {
        struct inode *i = d->entry[k].inode;
        if (i && i->socket == socket)
            i->socket = NULL;
        if (i && S_ISDIR(i->mode))
            unbind_below(i, socket);
    }
}

void tree_socket_gone(struct machine *m, const void *socket)
{
    unbind_below(m->tree, socket);
}

#define TEXT(n, slot) user_text(m, t, a[n], slot)

long names_answer(struct machine *m, struct task *t, bool *mine)
{
    const int64_t *a = t->arg;
    switch (t->nr) {
    case SYS_open: return open_path(m, t, AT_FDCWD, TEXT(0, 0), a[1], a[2]);
    case SYS_openat: return open_path(m, t, a[0], TEXT(1, 0), a[2], a[3]);
    case MAIL_LINK: return tree_link(m, t, open_path(m, t, a[0], TEXT(1, 0), a[2], a[3]));
    case SYS_creat: return open_path(m, t, AT_FDCWD, TEXT(0, 0), O_CREAT | O_WRONLY | O_TRUNC, a[1]);
    case SYS_mkdir: return name_make(m, t, AT_FDCWD, TEXT(0, 0), S_IFDIR | ((uint32_t)a[1] & 07777), NULL);
    case SYS_mkdirat: return name_make(m, t, a[0], TEXT(1, 0), S_IFDIR | ((uint32_t)a[2] & 07777), NULL);
    case SYS_symlink: return name_make(m, t, AT_FDCWD, TEXT(1, 0), S_IFLNK | 0777, TEXT(0, 1));
    case SYS_symlinkat: return name_make(m, t, a[1], TEXT(2, 0), S_IFLNK | 0777, TEXT(0, 1));
    case SYS_unlink: return name_remove(m, t, AT_FDCWD, TEXT(0, 0), false);
    case SYS_rmdir: return name_remove(m, t, AT_FDCWD, TEXT(0, 0), true);
    case SYS_unlinkat: return name_remove(m, t, a[0], TEXT(1, 0), a[2] & AT_REMOVEDIR);
    case SYS_rename: return name_move(m, t, AT_FDCWD, a[0], AT_FDCWD, a[1], 0);
    case SYS_renameat: return name_move(m, t, a[0], a[1], a[2], a[3], 0);
    case SYS_renameat2: return name_move(m, t, a[0], a[1], a[2], a[3], a[4]);
    case SYS_link: return name_link(m, t, AT_FDCWD, a[0], AT_FDCWD, a[1], 0);
    case SYS_linkat: return name_link(m, t, a[0], a[1], a[2], a[3], a[4]);
    case SYS_readlink: return link_read(m, t, AT_FDCWD, TEXT(0, 0), a[1], a[2]);
    case SYS_readlinkat: return link_read(m, t, a[0], TEXT(1, 0), a[2], a[3]);
    }
    *mine = false;
    return -ENOSYS;
}
