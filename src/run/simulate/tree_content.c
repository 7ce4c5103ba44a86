/* What files hold. The host's content is read where it is until the first change; what is mapped shared lives in a file beside the mailbox,
 * which processes and the machine both map. */
#include "simulate/disk.h"
#include "simulate/disk_wait.h"
#include "simulate/jvm.h"
#include "simulate/mappings.h"
#include "simulate/model_recovery.h"
#include "simulate/shared_file.h"
#include "simulate/steps.h"
#include "simulate/tree_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/uio.h>
#include <unistd.h>

#include "trace/installed_data.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define HEAP_MOST (256u << 20) /* A larger file is kept like a mapped one, because holes cost nothing there. */

static void shared_reserve(struct inode *i, uint64_t size)
{
    size_t capacity = (size + 4095) & ~4095ul;
    if (ftruncate(i->shared, (off_t)capacity) < 0)
        out_of_memory(capacity);
    void *at = i->capacity ? mremap(i->data, i->capacity, capacity, MREMAP_MAYMOVE)
                           : mmap(NULL, capacity, PROT_READ | PROT_WRITE, MAP_SHARED, i->shared, 0);
    if (at == MAP_FAILED)
        out_of_memory(capacity);
    i->data = at;
    i->capacity = capacity;
}

static bool shared_begin(struct machine *m, struct inode *i)
{
    char name[40];
    snprintf(name, sizeof name, MAPPED_NAME "%llu", (unsigned long long)i->number);
    int fd = shared_file_create(m->directory, name);
    if (fd < 0)
        return false;
    uint8_t *before = i->data;
    i->shared = fd;
    i->capacity = 0;
    i->data = NULL;
    shared_reserve(i, i->size ? i->size : 1);
    if (i->written)
        memcpy(i->data, before, i->written);
    free(before);
    return true;
}

static void content_reserve(struct machine *m, struct inode *i, uint64_t size)
{
    if (size <= i->capacity)
        return;
    if (!i->shared && size > HEAP_MOST)
        shared_begin(m, i);
    if (i->shared) {
        shared_reserve(i, size);
        return;
    }
    size_t capacity = i->capacity ? i->capacity : 4096;
    while (capacity < size)
        capacity *= 2;
    uint8_t *data = xcalloc(1, capacity); /* Pages that nobody writes cost nothing: etcd reserves 64 MB a segment. */
    if (i->written)
        memcpy(data, i->data, i->written);
    free(i->data);
    i->data = data;
    i->capacity = capacity;
}

/* The next part of a real file that is no hole. It is empty if there is none. */
static struct span data_find(int fd, uint64_t from, uint64_t size)
{
    const off_t data = lseek(fd, (off_t)from, SEEK_DATA);
    if (data < 0)
        return (struct span){errno == ENXIO ? size : from, size};
    const uint64_t hole = (uint64_t)lseek(fd, data, SEEK_HOLE);
    return (struct span){(uint64_t)data, MIN(hole, size)};
}

bool content_next_page(const struct inode *i, struct page_walk *w)
{
    const uint64_t end = MIN(w->rest.to, i->shared ? i->size : MIN(i->size, i->written));
    if (i->shared && w->rest.from >= w->data_end && w->rest.from < end) {
        const struct span data = data_find(i->shared, w->rest.from, end);
        w->rest.from = data.from;
        w->data_end = data.to;
    }
    if (w->rest.from >= end)
        return false;
    w->number = w->rest.from / FILE_PAGE;
    w->rest.from = (w->number + 1) * FILE_PAGE;
    return true;
}

void content_load(struct machine *m, struct inode *i)
{
    if (i->loaded)
        return;
    i->loaded = true;
    content_reserve(m, i, i->size);
    i->written = i->size;
    int fd = open(i->host, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    for (struct span data = data_find(fd, 0, i->size); data.from < data.to;) {
        const ssize_t n = pread(fd, i->data + data.from, data.to - data.from, (off_t)data.from);
        if (n <= 0)
            break;
        data = data_find(fd, data.from + (uint64_t)n, i->size);
    }
    close(fd);
}

static long content_read(struct task *t, struct inode *i, uint8_t *to, size_t size, uint64_t at)
{
    if (i->device == 1)
        return 0;
    if (i->device == 3) {
        for (size_t k = 0; k < size; k++)
            to[k] = (uint8_t)chance_next(&t->process->numbers);
        step_draw(t, to, size);
    }
    if (i->device == 2 || i->device == 4)
        memset(to, 0, size);
    if (i->device)
        return (long)size;
    if (at >= i->size)
        return 0;
    size = size < i->size - at ? size : i->size - at;
    if (i->virtual)
        memcpy(to, i->virtual + at, size);
    else if (i->loaded && !i->shared && at >= i->written)
        memset(to, 0, size);
    else if (i->shared) /* Reading a hole through the mapping would fill it. */
        return pread(i->shared, to, size, (off_t)at) < 0 ? -EIO : (long)size;
    else if (i->loaded)
        memcpy(to, i->data + at, size);
    else {
        int fd = open(i->host, O_RDONLY | O_CLOEXEC);
        ssize_t n = fd < 0 ? -1 : pread(fd, to, size, (off_t)at);
        if (fd >= 0)
            close(fd);
        return n < 0 ? -EIO : n;
    }
    return (long)size;
}

size_t tree_peek(struct inode *i, char *to, size_t size)
{
    long n = i->device ? 0 : content_read(NULL, i, (uint8_t *)to, size, 0);
    return n < 0 ? 0 : (size_t)n;
}

void content_hold(struct inode *i, uint64_t bytes)
{
    const uint64_t held = bytes < i->written ? bytes : i->written;
    *i->held_by_all += held - i->held;
    i->held = held;
}

/* Zeros after all data need no memory. Otherwise the logs of many trials would reach the plan's limit. */
static bool is_preallocation(const struct machine *m, const struct inode *i, const uint8_t *from, size_t size, uint64_t at)
{
    return jvm_asks(m) && !i->shared && at >= i->written && !from[0] && !memcmp(from, from + 1, size - 1);
}

long content_write(struct machine *m, struct inode *i, const uint8_t *from, size_t size, uint64_t at)
{
    if (i->device)
        return i->device == 4 ? -ENOSPC : (long)size;
    if (i->virtual)
        return -EACCES;
    if (!size)
        return 0;
    content_load(m, i);
    durable_write(m, i, at, size);
    content_reserve(m, i, at + size);
    space_allocate(&i->space, (struct span){at, at + size});
    if (!is_preallocation(m, i, from, size, at)) {
        memcpy(i->data + at, from, size);
        if (at + size > i->written)
            i->written = at + size;
        content_hold(i, i->held + size);
    }
    if (at + size > i->size)
        i->size = at + size;
    memory_limit_check_files(m);
    i->modified = i->change = tree_time(m);
    return (long)size;
}

void content_cut(struct machine *m, struct inode *i, uint64_t size)
{
    content_load(m, i);
    if (size < i->size)
        recovery_note_truncation(m, i);
    durable_resize(m, i, size);
    content_reserve(m, i, size);
    if (size <= i->size)
        space_release(&i->space, (struct span){size, FILE_SIZE_MOST});
    const uint64_t end = i->shared ? i->size : i->written;
    const int punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    if (size < end && (!i->shared || fallocate(i->shared, punch, (off_t)size, (off_t)(end - size))))
        memset(i->data + size, 0, end - size);
    if (size < end || m->touches_pages)
        i->written = size;
    content_hold(i, i->held);
    i->size = size;
    i->modified = i->change = tree_time(m);
}

static long regular_read(struct machine *m, struct task *t, struct file *f, uint8_t *to, size_t size, int64_t at)
{
    if (t)
        durable_read(m, f->inode, t->process);
    long n = content_read(t, f->inode, to, size, at < 0 ? f->place : (uint64_t)at);
    if (n > 0 && at < 0)
        f->place += (uint64_t)n;
    return n;
}

/* The flags of the file, with those that pwritev2 adds for one call. io_submit syncs when its operation ends. */
static uint32_t write_flags(const struct machine *m, const struct task *t, const struct file *f)
{
    if (!t)
        return f->flags;
    if (!tree_is_on_disk(f->inode) || (t->nr == SYS_io_submit && !m->follow))
        return f->flags & O_APPEND;
    const int64_t own = t->nr == SYS_pwritev2 ? t->arg[5] : 0;
    return f->flags | (own & RWF_APPEND ? O_APPEND : 0) | (own & (RWF_DSYNC | RWF_SYNC) ? O_DSYNC : 0);
}

static int write_error(const struct machine *m, const struct task *t, const struct inode *i, struct span span)
{
    if (i->device)
        return 0;
    if (span.to > FILE_SIZE_MOST)
        return EFBIG;
    return disk_refuses(m, t, space_lacks(&i->space, span));
}

static long regular_write(struct machine *m, struct task *t, struct file *f, const uint8_t *from, size_t size, int64_t at)
{
    const uint32_t flags = write_flags(m, t, f);
    const uint64_t place = flags & O_APPEND ? f->inode->size : at < 0 ? f->place : (uint64_t)at;
    const struct span span = {place, place + size};
    const int error = write_error(m, t, f->inode, span);
    if (error)
        return -error;

    /* The bytes appear only when the call returns, because that is when a replay shows them in a mapping. */
    const bool syncs = t && size && flags & O_SYNC;
    const bool can_wait = !m->follow && !m->settled;
    if (syncs && can_wait && !t->sync_done) {
        disk_wait_until(m, t, machine_now(m) + disk_time(m, t->process));
        durable_write_begin(m, f->inode, span, from, t->sync_done);
        return ANSWER_WAIT;
    }

    const long n = content_write(m, f->inode, from, size, place);
    if (n > 0 && at < 0)
        f->place = span.to;
    if (n > 0 && syncs)
        durable_sync(m, f->inode, t->process->node, span);
    return n;
}

bool tree_is_on_disk(const struct inode *i)
{
    return !i->device && !i->virtual;
}

/* A file that processes have mapped shows them at once what was written. */
void tree_lease(const struct machine *m, const struct task *t, const struct file *f, uint32_t wanted, struct lease_file *to)
{
    const struct inode *i = f->inode;
    if (!(wanted & LEASE_WRITE) || (f->flags & O_ACCMODE) == O_RDONLY || !tree_is_on_disk(i) || i->shared)
        return;
    if (disk_must_see_write(m, t, f))
        return;
    to->use = LEASE_WRITE;
    to->room = UINT32_MAX;
}

static uint32_t regular_poll(struct machine *m, struct file *f)
{
    (void)m, (void)f;
    return 1 | 4; /* POLLIN, POLLOUT */
}

static void regular_close(struct machine *m, struct file *f)
{
    (void)m;
    if (!--f->inode->opened && !f->inode->links)
        inode_free(f->inode);
}

const struct file_kind file_regular = {"file", regular_read, regular_write, regular_poll, regular_close};

const struct file_kind file_directory = {"directory", NULL, NULL, regular_poll, regular_close};

long memory_file(struct machine *m, struct task *t)
{
    struct inode *i = inode_create(m, S_IFREG | 0777);
    i->links = 0;
    return inode_open(m, t, i, O_RDWR | (t->arg[1] & 1 ? O_CLOEXEC : 0));
}

static void content_zero(struct machine *m, struct inode *i, struct span span)
{
    static const uint8_t zeros[FILE_PAGE];
    content_load(m, i);
    span.to = MIN(span.to, i->size);
    for (struct page_walk w = {.rest = span}; content_next_page(i, &w);) {
        const uint64_t from = MAX(span.from, w.number * FILE_PAGE), to = MIN(span.to, (w.number + 1) * FILE_PAGE);
        if (memcmp(i->data + from, zeros, to - from) != 0)
            content_write(m, i, zeros, to - from, from);
    }
}

long tree_fallocate(struct machine *m, struct file *f, int64_t mode, int64_t offset, int64_t length)
{
    struct inode *i = f->inode;
    const struct span span = {(uint64_t)offset, (uint64_t)offset + (uint64_t)length};
    const int zeroing = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE;
    if (offset < 0 || length <= 0)
        return -EINVAL;
    if (mode & ~(FALLOC_FL_KEEP_SIZE | zeroing))
        return -EOPNOTSUPP;
    const bool allocates = !(mode & FALLOC_FL_PUNCH_HOLE);
    const int error = disk_refuses(m, m->asking, allocates && space_lacks(&i->space, span));
    if (error)
        return -error;

    if (mode & zeroing)
        content_zero(m, i, span);
    if (!(mode & FALLOC_FL_KEEP_SIZE) && span.to > i->size)
        content_cut(m, i, span.to);
    if (allocates)
        space_allocate(&i->space, span);
    else
        space_release(&i->space, span);
    return 0;
}

/* What is mapped shared lives in a file beside the mailbox from then on, which processes and the machine both map. */
long content_share(struct machine *m, struct inode *i, char *path, size_t size)
{
    snprintf(path, size, MAILBOX_SPOOL_DIR "/" MAPPED_NAME "%llu", (unsigned long long)i->number);
    content_load(m, i);
    return i->shared || shared_begin(m, i) ? 0 : -ENODEV;
}

/* For mmap: the file of the host where it shows that one unchanged. */
long tree_map(struct machine *m, struct task *t)
{
    struct file *f = file_of(t, t->arg[0]);
    struct mail *mail = task_mail(m, t);
    if (!f || !f->inode || f->kind != &file_regular)
        return f ? -ENODEV : -EBADF;
    if ((f->flags & O_ACCMODE) == O_WRONLY)
        return -EACCES;
    durable_read(m, f->inode, t->process);
    mail->number = (f->flags & O_ACCMODE) == O_RDWR;
    const char *host = tree_host(f->inode);
    const bool is_installed = host && !mail->number && f->inode->size >= INSTALLED_DATA_LEAST &&
                              installed_data_has_path(host, t->process->program ? t->process->program : "");
    if (t->arg[1] && !is_installed) {
        const long error = content_share(m, f->inode, mail->text, sizeof mail->text);
        if (!error && mail->number) /* mprotect can make the mapping writable later. */
            durable_map(m, f->inode);
        return error;
    }
    if (host)
        snprintf(mail->text, sizeof mail->text, "%s", host);
    return host ? 0 : 1;
}

/* For ld.so, which goes on by itself with a file that is still the host's. */
long tree_link(struct machine *m, struct task *t, long fd)
{
    struct mail *mail = task_mail(m, t);
    struct mail_link *link = (struct mail_link *)mail->text;
    mail->number = 0;
    struct file *f = fd < 0 ? NULL : file_of(t, fd);
    const char *host = f && f->inode && f->kind == &file_regular ? tree_host(f->inode) : NULL;
    if (!host || strlen(host) >= sizeof link->host)
        return fd;
    struct stat is;
    _Static_assert(sizeof is == sizeof link->is, "struct stat has another size here");
    stat_file(f, &is);
    memcpy(link->is, &is, sizeof is);
    snprintf(link->host, sizeof link->host, "%s", host);
    mail->number = 1;
    descriptor_close(m, t->process, (int)fd);
    return fd;
}

long size_set(struct machine *m, struct inode *i, int64_t size, long error)
{
    if (!i)
        return error;
    if (!S_ISREG(i->mode) || size < 0)
        return -EINVAL;
    if ((uint64_t)size > FILE_SIZE_MOST)
        return -EFBIG;
    content_cut(m, i, (uint64_t)size);
    return 0;
}
