/* The descriptors of a process. Sources: dup(2), getrlimit(2). */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "simulate/files.h"
#include "simulate/machine.h"
#include "simulate/user.h"
#include "util/alloc.h"

#define DESCRIPTORS_FIRST 64
/* Both limits of a new process, as on GitHub's runners. Go raises a lower soft limit to the hard one, and no further.
 */
#define OPEN_USUALLY 65536

struct descriptors *descriptors_create_empty(void)
{
    struct descriptors d = {xcalloc(DESCRIPTORS_FIRST, sizeof *d.at), DESCRIPTORS_FIRST,
                            .limit = {OPEN_USUALLY, OPEN_USUALLY}};
    return xmemdup(&d, sizeof d);
}

struct descriptors *descriptors_copy(const struct descriptors *d)
{
    struct descriptors *copy = xmemdup(d, sizeof *d);
    copy->at = xmemdup(d->at, (size_t)d->count * sizeof *d->at);
    for (int fd = 0; fd < d->count; fd++) {
        if (copy->at[fd].file)
            copy->at[fd].file->references++;
    }
    return copy;
}

/* Any user may raise the hard limit, since that of the user's own machine may be higher than ours. */
long descriptors_limit_set(struct descriptors *d, struct rlimit limit)
{
    if (limit.rlim_cur > limit.rlim_max)
        return -EINVAL;
    if (limit.rlim_max > DESCRIPTORS_MOST)
        return -EPERM;
    d->limit = limit;
    return 0;
}

struct file *descriptor_file(const struct descriptors *d, int64_t fd)
{
    return (int32_t)fd >= 0 && (int32_t)fd < d->count ? d->at[(int32_t)fd].file : NULL;
}

struct file *file_of(const struct task *t, int64_t fd)
{
    return descriptor_file(t->process->descriptors, fd);
}

/* A recording that is resumed had the limit of its own machine. */
bool descriptor_is_allowed(const struct machine *m, const struct process *p, int fd)
{
    return fd >= 0 && (rlim_t)fd < (m->follow ? DESCRIPTORS_MOST : p->descriptors->limit.rlim_cur);
}

void descriptor_close(struct machine *m, struct process *p, int fd)
{
    struct descriptors *d = p->descriptors;
    struct file *f = descriptor_file(d, fd);
    if (!f)
        return;
    d->at[fd].file = NULL;
    d->lowest_free = MIN(d->lowest_free, fd);
    if (f->inode)
        lock_closed(p, f);
    file_release(m, f);
}

void descriptor_replace(struct machine *m, struct process *p, int fd, struct descriptor with)
{
    struct descriptors *d = p->descriptors;
    assert(fd >= 0 && fd < DESCRIPTORS_MOST && with.file);
    descriptor_close(m, p, fd);
    for (; d->count <= fd; d->count *= 2) {
        d->at = array_resize(d->at, 2 * (size_t)d->count, sizeof *d->at);
        memset(d->at + d->count, 0, (size_t)d->count * sizeof *d->at);
    }
    d->at[fd] = with;
    while (descriptor_file(d, d->lowest_free))
        d->lowest_free++;
}

static int free_descriptor(const struct descriptors *d, int from)
{
    int fd = MAX(from, d->lowest_free);
    while (descriptor_file(d, fd))
        fd++;
    return fd;
}

long file_install(struct machine *m, struct process *p, struct file *f, bool close_on_exec, int from)
{
    assert(from >= 0);
    int fd = free_descriptor(p->descriptors, from);
    if (m->follow && m->wanted[0] >= 0) { /* as it was recorded */
        fd = m->wanted[0];
        m->wanted[0] = m->wanted[1];
        m->wanted[1] = -1;
    }
    if (!descriptor_is_allowed(m, p, fd)) {
        file_release(m, f);
        return -EMFILE;
    }
    descriptor_replace(m, p, fd, (struct descriptor){f, close_on_exec});
    return fd;
}

long file_install_pair(struct machine *m, struct task *t, struct file *first, struct file *second, bool close_on_exec,
                       int64_t address)
{
    int fd[2];
    fd[0] = (int)file_install(m, t->process, first, close_on_exec, 0);
    if (fd[0] < 0) {
        file_release(m, second);
        return fd[0];
    }
    fd[1] = (int)file_install(m, t->process, second, close_on_exec, 0);
    if (fd[1] < 0) {
        descriptor_close(m, t->process, fd[0]);
        return fd[1];
    }
    return user_put(m, t, address, fd, sizeof fd) ? 0 : -EFAULT;
}

bool descriptors_are_full(const struct machine *m, const struct process *p)
{
    return !descriptor_is_allowed(m, p, free_descriptor(p->descriptors, 0));
}

void descriptors_close(struct machine *m, struct process *p)
{
    for (int fd = 0; fd < p->descriptors->count; fd++)
        descriptor_close(m, p, fd);
    free(p->descriptors->at);
    free(p->descriptors);
    p->descriptors = NULL;
}

void descriptors_exec(struct machine *m, struct process *p)
{
    for (int fd = 0; fd < p->descriptors->count; fd++) {
        if (p->descriptors->at[fd].close_on_exec)
            descriptor_close(m, p, fd);
    }
}
