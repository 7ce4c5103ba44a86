/* What takes time on a disk: fsync(2) and its kin, and kernel asynchronous I/O, io_submit(2). */
#include "simulate/answer.h"
#include "simulate/disk.h"
#include "simulate/disk_wait.h"
#include "simulate/encounter.h"
#include "simulate/machine.h"
#include "simulate/mappings.h"
#include "simulate/tree.h"
#include "simulate/user.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/uio.h>

#include "store/fault_stall.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/map.h"

#define SYNC_LEAST (500 * 1000ull)
#define SYNC_SPREAD (2 * MILLISECOND)

uint64_t disk_time(const struct machine *m, struct process *p)
{
    if (m->node[p->node].disk.slow)
        encounter_disk(m, p->node, FAULT_DISK_SLOW);
    return SYNC_LEAST + chance_below(&p->disk, SYNC_SPREAD) + m->node[p->node].disk.slow;
}

int disk_refuses(const struct machine *m, const struct task *t, bool grows)
{
    const struct process *p = t ? t->process : NULL;
    if (!p || !p->node)
        return 0;
    const int error = m->node[p->node].disk.error;
    if (!error && !(grows && m->node[p->node].disk.full))
        return 0;
    encounter_disk(m, p->node, error ? FAULT_DISK_FAIL : FAULT_DISK_FULL);
    return error ? error : ENOSPC;
}

void disk_set(struct machine *m, uint32_t node, enum fault_disk how, int64_t value)
{
    const bool well = how == FAULT_DISK_WELL;
    if (how == FAULT_DISK_SLOW || well) {
        m->node[node].disk.stalls = !well && value == FAULT_STALL_DELAY;
        m->node[node].disk.slow = well || m->node[node].disk.stalls ? 0 : (uint64_t)value;
    }
    if (how == FAULT_DISK_FAIL || well)
        m->node[node].disk.error = well ? 0 : (int)value;
    if (how == FAULT_DISK_FULL || well)
        m->node[node].disk.full = !well;
    if (how == FAULT_DISK_LIE || well)
        m->node[node].disk.lies = !well;
}

static bool takes_its_time(struct machine *m, struct task *t)
{
    if (m->follow)
        return false;
    const bool waits = !task_times_out(m, t, t->deadline == NEVER ? disk_time(m, t->process) : 0);
    disk_wait_blocks_signals(t, waits);
    return waits;
}

static long sync_file(struct machine *m, struct task *t)
{
    struct file *f = file_of(t, t->arg[0]);
    if (!f)
        return -EBADF;
    if (!f->inode)
        return -EINVAL;
    const bool is_durable = t->nr != SYS_sync_file_range; /* That call flushes neither metadata nor the disk's cache. */
    if (is_durable && (m->follow || t->deadline == NEVER))
        t->sync = durable_sync_begin(m, f->inode, t->process->node, WHOLE_FILE);
    if (takes_its_time(m, t))
        return ANSWER_WAIT;
    const int error = disk_refuses(m, t, false);
    if (!is_durable)
        return -error;
    if (error) {
        durable_sync_fail(f, t->process, t->sync, error);
        return -error;
    }
    durable_sync_end(m, f->inode, t->process->node, t->sync);
    return -durable_sync_error(f, t->process);
}

void disk_call_fails(struct machine *m, struct task *t, int error)
{
    struct file *f = t->nr == SYS_fsync || t->nr == SYS_fdatasync ? file_of(t, t->arg[0]) : NULL;
    if (f && f->inode)
        durable_sync_fail(f, t->process, (struct sync){0}, error);
    else if (t->nr == SYS_syncfs)
        durable_sync_all_fail(m, t->process, error);
}

static long sync_all(struct machine *m, struct task *t)
{
    if (takes_its_time(m, t))
        return ANSWER_WAIT;
    const int error = t->nr == SYS_syncfs ? disk_refuses(m, t, false) : 0;
    if (error)
        durable_sync_all_fail(m, t->process, error);
    else
        durable_sync_all(m, t->process->node);
    return -error;
}

static long sync_mapping(struct machine *m, struct task *t)
{
    const struct span addresses = {(uint64_t)t->arg[0], (uint64_t)t->arg[0] + (uint64_t)t->arg[1]};
    if (!(t->arg[2] & MS_SYNC) || !t->arg[1])
        return 0;
    return takes_its_time(m, t) ? ANSWER_WAIT : mappings_sync(m, t->process, addresses);
}

/* ---- asynchronous ---- */

struct operation {
    struct operation *next;
    uint64_t context, at;
    uint32_t node;
    struct inode *sync; /* durable when it is done, NULL none */
    struct sync begun;
    struct io_event event;
    struct file *tells; /* eventfd, NULL none */
};

static struct operation *operations; /* under way or done and not fetched; in the order in which they are done */
static uint64_t contexts;
static struct map destroyed; /* contexts, by context_key */

/* A context's number is the address of its ring, see shim/rings.c: nothing else lies there. */
#define RINGS_PLACE 0x7eba00000000ull

static void operation_done(struct machine *m, void *what)
{
    struct operation *o = what;
    uint64_t one = 1;
    if (o->sync) {
        durable_sync_end(m, o->sync, o->node, o->begun);
        tree_let_go(m, o->sync);
        o->sync = NULL;
    }
    if (!o->tells)
        return;
    o->tells->kind->write(m, NULL, o->tells, (const uint8_t *)&one, 8, -1);
    file_release(m, o->tells);
    o->tells = NULL;
}

static long operation_sync(struct machine *m, struct task *t, struct file *f)
{
    const int error = disk_refuses(m, t, false);
    if (!error)
        return -durable_sync_error(f, t->process);
    durable_sync_fail(f, t->process, (struct sync){0}, error);
    return -error;
}

static long operation_run(struct machine *m, struct task *t, const struct iocb *c)
{
    struct iovec part[64], *v = part;
    size_t parts = 1, size = 0, at = 0;
    struct file *f = file_of(t, (int32_t)c->aio_fildes);
    bool many = c->aio_lio_opcode == IOCB_CMD_PWRITEV || c->aio_lio_opcode == IOCB_CMD_PREADV;
    bool write = c->aio_lio_opcode == IOCB_CMD_PWRITEV || c->aio_lio_opcode == IOCB_CMD_PWRITE;
    if (!f || !f->inode)
        return -EBADF;
    if (c->aio_lio_opcode == IOCB_CMD_FSYNC || c->aio_lio_opcode == IOCB_CMD_FDSYNC)
        return operation_sync(m, t, f);
    part[0] = (struct iovec){(void *)(uintptr_t)c->aio_buf, c->aio_nbytes};
    if (many) {
        parts = c->aio_nbytes < 64 ? c->aio_nbytes : 64;
        if (!user_get(m, t, part, (int64_t)c->aio_buf, parts * sizeof *part))
            return -EFAULT;
    }
    for (size_t i = 0; i < parts; i++)
        size += v[i].iov_len;
    uint8_t *data = machine_scratch(m, size + 1);
    if (!write) {
        long n = f->kind->read(m, t, f, data, size, c->aio_offset);
        for (size_t i = 0; i < parts && n > 0 && at < (size_t)n; at += v[i++].iov_len)
            user_put(m, t, (int64_t)(uintptr_t)v[i].iov_base, data + at, v[i].iov_len < (size_t)n - at ? v[i].iov_len : (size_t)n - at);
        return n;
    }
    for (size_t i = 0; i < parts; at += v[i++].iov_len)
        if (!user_get(m, t, data + at, (int64_t)(uintptr_t)v[i].iov_base, v[i].iov_len))
            return -EFAULT;
    return f->kind->write(m, t, f, data, size, c->aio_offset);
}

static void operation_put(struct machine *m, struct operation *o)
{
    struct operation **at = &operations;
    while (*at && (*at)->at <= o->at)
        at = &(*at)->next;
    o->next = *at;
    *at = o;
    machine_due(m, o->at, operation_done, o);
}

static struct operation *operation_make(struct machine *m, struct process *p, uint64_t context, const struct io_event *event)
{
    struct operation *o = xcalloc(1, sizeof *o);
    *o = (struct operation){.context = context, .node = p->node, .at = machine_now(m) + disk_time(m, p), .event = *event};
    return o;
}

/* What it wrote has been written, as durable as it was to be; that it is done has not been told. */
void disk_under_way(struct machine *m, struct process *p, uint64_t context, const struct io_event *event)
{
    struct operation *o = operation_make(m, p, context, event);
    struct iocb c;
    struct iovec mine = {&c, sizeof c}, theirs = {(void *)(uintptr_t)event->obj, sizeof c};
    bool read = process_vm_readv(p->real, &mine, 1, &theirs, 1, 0) == sizeof c;
    if (read && c.aio_flags & IOCB_FLAG_RESFD && (o->tells = descriptor_file(p->descriptors, c.aio_resfd)))
        o->tells->references++;
    operation_put(m, o);
}

static void operation_queue(struct machine *m, struct task *t, const struct iocb *c, int64_t address, long result)
{
    const struct io_event event = {.data = c->aio_data, .obj = (uint64_t)address, .res = result};
    struct operation *o = operation_make(m, t->process, (uint64_t)t->arg[0], &event);
    struct file *f = file_of(t, (int32_t)c->aio_fildes);
    bool syncs = c->aio_lio_opcode == IOCB_CMD_FSYNC || c->aio_lio_opcode == IOCB_CMD_FDSYNC;
    if (f && result >= 0 && (syncs || f->flags & (O_DSYNC | O_SYNC) || c->aio_rw_flags & (RWF_DSYNC | RWF_SYNC))) {
        const struct span written = {(uint64_t)c->aio_offset, (uint64_t)c->aio_offset + (uint64_t)result};
        tree_hold(o->sync = f->inode);
        o->begun = durable_sync_begin(m, f->inode, o->node, syncs || f->flags & O_APPEND ? WHOLE_FILE : written);
    }
    if (c->aio_flags & IOCB_FLAG_RESFD && (o->tells = file_of(t, (int32_t)c->aio_resfd)))
        o->tells->references++;
    operation_put(m, o);
}

/* io_submit(2) refuses what it cannot begin. What the disk refuses, the completion tells. */
static bool is_refused(long result)
{
    return result == -EBADF || result == -EFAULT || result == -EINVAL || result == -EOPNOTSUPP;
}

static long submit(struct machine *m, struct task *t)
{
    long done = 0;
    for (; done < t->arg[1]; done++) {
        int64_t address;
        struct iocb c;
        if (!user_get(m, t, &address, t->arg[2] + done * 8, 8) || !user_get(m, t, &c, address, sizeof c))
            return done ? done : -EFAULT;
        long result = operation_run(m, t, &c);
        if (is_refused(result))
            return done ? done : result;
        operation_queue(m, t, &c, address, result);
    }
    return done;
}

static long fetch(struct machine *m, struct task *t)
{
    struct io_event event[128];
    long found = 0, most = t->arg[2] < 128 ? t->arg[2] : 128;
    uint64_t after;
    if (!user_span(m, t, t->arg[4], &after))
        return -EFAULT;
    for (struct operation *o = operations; o && found < most; o = o->next)
        if (o->context == (uint64_t)t->arg[0] && o->at <= machine_now(m))
            event[found++] = o->event;
    if (found < t->arg[1] && !task_times_out(m, t, after))
        return ANSWER_WAIT;
    long left = found;
    for (struct operation **at = &operations; *at && left;) {
        struct operation *o = *at;
        if (o->context == (uint64_t)t->arg[0] && o->at <= machine_now(m)) {
            *at = o->next;
            machine_forget(m, o);
            if (o->tells || o->sync)
                operation_done(m, o);
            free(o);
            left--;
        } else {
            at = &o->next;
        }
    }
    return user_put(m, t, t->arg[3], event, (size_t)found * sizeof *event) ? found : -EFAULT;
}

/* In a resumed recording, two processes may have contexts with one number. */
static uint64_t context_key(const struct task *t)
{
    return map_pair_key((uint64_t)t->process->real, (uint64_t)t->arg[0]);
}

/* A thread that waits in io_getevents asks again, and gets EINVAL too. */
static bool is_destroyed(const struct task *t)
{
    return map_get(&destroyed, context_key(t)) != NULL;
}

static long context_end(struct machine *m, struct task *t)
{
    map_put(&destroyed, context_key(t), &destroyed);
    for (struct operation **at = &operations; *at;) {
        struct operation *o = *at;
        if (o->context != (uint64_t)t->arg[0]) {
            at = &o->next;
            continue;
        }
        *at = o->next;
        machine_forget(m, o);
        operation_done(m, o); /* Linux cannot cancel a file's operation, and waits for it. */
        if (o->sync)
            tree_let_go(m, o->sync);
        if (o->tells)
            file_release(m, o->tells);
        free(o);
    }
    return 0;
}

long disk_answer(struct machine *m, struct task *t, bool *mine)
{
    uint64_t context;
    switch (t->nr) {
    case SYS_fsync: case SYS_fdatasync: case SYS_sync_file_range: return sync_file(m, t);
    case SYS_sync: case SYS_syncfs: return sync_all(m, t);
    case SYS_msync: return sync_mapping(m, t);
    case SYS_io_setup:
        context = RINGS_PLACE + 4096 * contexts++;
        return user_put(m, t, t->arg[1], &context, 8) ? 0 : -EFAULT;
    case SYS_io_destroy: return is_destroyed(t) ? -EINVAL : context_end(m, t);
    case SYS_io_submit: return is_destroyed(t) ? -EINVAL : submit(m, t);
    case SYS_io_getevents: case SYS_io_pgetevents: return is_destroyed(t) ? -EINVAL : fetch(m, t);
    case SYS_io_cancel: return -EINVAL;
    case SYS_perf_event_open: return -ENOENT; /* no counters here */
    }
    *mine = false;
    return -ENOSYS;
}
