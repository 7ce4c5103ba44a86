/* What each system call does to connections and files. One row per call at the end of this file. */
#include "flow/flow_internal.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>

#include "store/payloads.h"
#include "trace/numbers.h"
#include "util/alloc.h"

/* --- bytes through connections --- */

static void end_bytes(struct flow *f, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    if (!length || !flow_is_heard(f, end->connection, data, length))
        return;
    flow_end_settle(f, end, way, data, length);
    if (f->on.bytes && end->connection)
        f->on.bytes(f->on.context, end, way, data, length, at);
    end->offset[way] += length;
}

/* A blocking send: its bytes may arrive before it returns, so they count as sent from here on. */
void flow_send_begun(struct flow *f, struct process *p, struct begun *b, const struct flow_at *at)
{
    struct description *d = flow_description(p, b->argument[0]);
    struct trace_bytes data = b->input[1];
    bool is_plain = call_puts_to(b->call) == 0 && b->call != SYS_sendmmsg; /* which has several parts */
    if (!is_plain || !d || !d->end || !data.data)
        return;
    end_bytes(f, d->end, FLOW_SENT, data.data, data.length, at);
    b->sent = data.length;
}

static void end_sent(struct call *c, struct flow_end *end, struct trace_bytes data)
{
    size_t moved = c->result > 0 ? (size_t)c->result : 0;
    size_t before = c->begun ? c->begun->sent : 0;
    if (before && !flow_is_heard(c->flow, end->connection, NULL, 0))
        return;
    if (before > moved) {
        size_t excess = before - moved;
        excess = excess > end->offset[FLOW_SENT] ? (size_t)end->offset[FLOW_SENT] : excess;
        end->offset[FLOW_SENT] -= excess;
        if (c->flow->on.unsent)
            c->flow->on.unsent(c->flow->on.context, end, excess);
    } else if (!before && data.data) {
        end_bytes(c->flow, end, FLOW_SENT, data.data, call_moved(c, data.length), &c->at);
    }
}

static void on_write(struct call *c)
{
    struct description *d = call_description(c, 0);
    if (d && d->end)
        end_sent(c, d->end, c->input[1]);
    else if (d && d->file)
        flow_write_here(c, d, false);
}

static void on_sendto(struct call *c)
{
    struct description *d = call_description(c, 0);
    if (d && d->end)
        end_sent(c, d->end, c->input[1]);
}

/* The record of sendfile has the bytes after the offset. That of splice lacks them, as do older runs. */
static void on_sendfile(struct call *c)
{
    const bool is_splice = c->event->code == SYS_splice;
    struct description *out = call_description(c, is_splice ? 2 : 0);
    flow_on_copy(c);
    if (!out || !out->end || c->result <= 0)
        return;

    const bool has_bytes = !is_splice && c->output[2].length == sizeof(int64_t) + (uint64_t)c->result;
    const uint8_t *data = has_bytes ? c->output[2].data + sizeof(int64_t) : NULL;
    end_bytes(c->flow, out->end, FLOW_SENT, data, (size_t)c->result, &c->at);
}

static void on_sendmmsg(struct call *c)
{
    struct description *d = call_description(c, 0);
    const uint8_t *p = c->input[1].data, *end = p ? p + c->input[1].length : NULL;
    for (int64_t i = 0; d && d->end && i < c->result && end - p >= 4; i++) {
        uint32_t length = le32(p);
        if (length > (size_t)(end - p - 4))
            return;
        end_bytes(c->flow, d->end, FLOW_SENT, p + 4, length, &c->at);
        p += 4 + length;
    }
}

static void parcels_receive(struct call *c)
{
    flow_parcels_tell(c->flow, c->process, c->event, FLOW_RECEIVED);
}

static void on_read(struct call *c)
{
    struct description *d = call_description(c, 0);
    struct trace_bytes data = c->output[1];
    if (!d || c->result <= 0)
        return;
    if (!d->is_muted[FLOW_RECEIVED])
        parcels_receive(c);
    data.length = call_moved(c, data.length);
    if (d->end)
        end_bytes(c->flow, d->end, FLOW_RECEIVED, data.data, (size_t)c->result, &c->at);
    else if (d->file)
        flow_read_here(c, d, data);
    const char *path = d->file ? d->file->path : NULL;
    if (d->open.call == SYS_timerfd_create)
        path = "timerfd";
    if (!d->end && path && c->flow->on.file_read)
        c->flow->on.file_read(c->flow->on.context, path, data, &c->at);
}

static void on_recvfrom(struct call *c)
{
    if (!(c->argument[3] & MSG_PEEK))
        on_read(c);
}

static void on_recvmsg(struct call *c)
{
    struct description *d = call_description(c, 0);
    struct payload message = {0};
    parcels_receive(c);
    if (!d || !d->end || c->result <= 0 || c->argument[2] & MSG_PEEK)
        return;
    const bool is_whole = payload_next(c->event, &message) && message.data.length == (size_t)c->result;
    end_bytes(c->flow, d->end, FLOW_RECEIVED, is_whole ? message.data.data : NULL, (size_t)c->result, &c->at);
}

/* --- open files --- */

static void on_socketpair(struct call *c)
{
    struct trace_bytes out = c->output[3];
    if (c->result < 0 || !out.data || out.length < 8)
        return;
    struct description *end[2];
    for (size_t i = 0; i < 2; i++)
        end[i] = flow_description(c->process, (int32_t)le32(out.data + 4 * i));
    const bool is_pair = end[0] && end[1] && end[0] != end[1];
    for (size_t i = 0; is_pair && i < 2; i++)
        end[i]->channel[FLOW_SENT] = end[!i]->channel[FLOW_RECEIVED] = map_pair_key(end[0]->open.id, i);
    if (is_pair && !end[0]->open.is_datagram)
        flow_pair_create(c->flow, end, &c->at);
}

static void on_fcntl(struct call *c)
{
    struct description *d = call_description(c, 0);
    int64_t value = c->argument[2];
    switch (c->argument[1]) {
    case F_SETFL:
        if (d && c->result == 0)
            d->append = value & O_APPEND;
        break;
    case F_SETLK: /* The record does not tell a lock from an unlock. */
    case F_SETLKW:
    case F_OFD_SETLK:
    case F_OFD_SETLKW:
        if (d && c->result == 0)
            d->has_lock = true;
        break;
    default:
        break;
    }
}

static void on_flock(struct call *c)
{
    struct description *d = call_description(c, 0);
    if (d && c->result == 0)
        d->has_lock = !(c->argument[1] & LOCK_UN);
}

/* --- files and their names --- */

/* The path of a file that has no name yet: of its directory, and of no other file. */
static char *nameless_path(const struct call *c, char *directory)
{
    char *name =
        directory ? xasprintf("%s/#%u.%llu", directory, c->at.process, (unsigned long long)c->at.sequence) : NULL;
    free(directory);
    return name;
}

static void on_open(struct call *c)
{
    struct description *d = flow_description(c->process, c->result);
    if (!d)
        return;
    const bool at = c->event->code == SYS_openat || c->event->code == SYS_openat2;
    const bool is_nameless = (d->open.flags & TRACE_O_TMPFILE) == TRACE_O_TMPFILE;
    char *name = flow_path(c->process, at ? (int32_t)c->argument[0] : AT_FDCWD, c->input[at]);
    if (is_nameless)
        name = nameless_path(c, name);
    if (!name)
        return;

    d->file = flow_file_open(c->flow, name);
    d->file->nameless = is_nameless;
    if (c->flow->fifos.count && map_get(&c->flow->fifos, map_text_key(name)))
        d->channel[FLOW_SENT] = d->channel[FLOW_RECEIVED] = map_text_key(name);
    d->append = d->open.flags & O_APPEND;
    d->dsync = d->open.flags & O_DSYNC; /* a bit of O_SYNC, too */
    free(name);
    if (d->open.flags & O_TRUNC) {
        d->file->size = 0;
        unsynced_see_resize(&d->file->unsynced, 0);
        if (c->flow->on.resized)
            c->flow->on.resized(c->flow->on.context, d->file, 0, &c->at);
    }
}

static void on_lseek(struct call *c)
{
    struct description *d = call_description(c, 0);
    if (!d || !d->file || c->result < 0)
        return;
    d->offset = (uint64_t)c->result;
    if (c->argument[2] == SEEK_END && c->argument[1] == 0)
        d->file->size = d->offset;
}

static void on_rename(struct call *c)
{
    bool at = c->event->code != SYS_rename;
    char *from = flow_path(c->process, at ? (int32_t)c->argument[0] : AT_FDCWD, c->input[at ? 1 : 0]);
    char *to = flow_path(c->process, at ? (int32_t)c->argument[2] : AT_FDCWD, c->input[at ? 3 : 1]);
    if (from && c->result < 0) {
        flow_rename_failed(c, from);
    } else if (from && to && strcmp(from, to)) {
        flow_file_rename(c->flow, from, to);
        if (c->flow->on.renamed)
            c->flow->on.renamed(c->flow->on.context, from, to, &c->at);
    }
    free(from);
    free(to);
}

/* The open file that linkat gives a name: by its descriptor, or by the link to it in /proc (open(2), O_TMPFILE). NULL: it names a path. */
static struct flow_file *linked_file(const struct call *c)
{
    char path[64] = "";
    if (c->input[1].data)
        snprintf(path, sizeof path, "%.*s", (int)(c->input[1].length < sizeof path ? c->input[1].length : 0), (const char *)c->input[1].data);
    int fd = c->argument[4] & AT_EMPTY_PATH && !*path ? (int32_t)c->argument[0] : -1;
    if (c->argument[4] & AT_SYMLINK_FOLLOW && sscanf(path, "/proc/self/fd/%d", &fd) != 1)
        sscanf(path, "/proc/%*u/fd/%d", &fd);
    struct description *d = fd < 0 ? NULL : flow_description(c->process, fd);
    return d ? d->file : NULL;
}

/* A file without a name gets one when it is complete: to its readers that is as if it were renamed. */
static void on_linkat(struct call *c)
{
    struct flow_file *file = c->result == 0 ? linked_file(c) : NULL;
    char *to = file && file->nameless ? flow_path(c->process, (int32_t)c->argument[2], c->input[3]) : NULL;
    char *from = to ? xstrdup(file->path) : NULL;
    if (from) {
        file->nameless = false;
        flow_file_rename(c->flow, from, to);
        if (c->flow->on.renamed)
            c->flow->on.renamed(c->flow->on.context, from, to, &c->at);
    }
    free(from);
    free(to);
}

static void on_unlink(struct call *c)
{
    bool at = c->event->code == SYS_unlinkat;
    char *path = c->result ? NULL : flow_path(c->process, at ? (int32_t)c->argument[0] : AT_FDCWD, c->input[at ? 1 : 0]);
    if (!path)
        return;
    flow_file_forget(c->flow, path);
    if (c->flow->on.removed)
        c->flow->on.removed(c->flow->on.context, path, &c->at);
    free(path);
}

static void on_chdir(struct call *c)
{
    struct description *d = c->event->code == SYS_fchdir ? call_description(c, 0) : NULL;
    if (c->result != 0)
        return;
    char *path = c->event->code == SYS_chdir ? flow_path(c->process, AT_FDCWD, c->input[0])
                                             : d && d->file ? xstrdup(d->file->path) : NULL;
    free(c->process->cwd);
    c->process->cwd = path;
}

static void on_getdents(struct call *c)
{
    struct description *d = call_description(c, 0);
    if (d && d->file && c->result > 0 && c->flow->on.listed && c->output[1].data)
        c->flow->on.listed(c->flow->on.context, d->file->path, c->output[1], &c->at);
}

static const flow_call_fn handlers[CALL_MAX] = {
    [SYS_read] = on_read, [SYS_readv] = on_read, [SYS_recvfrom] = on_recvfrom, [SYS_recvmsg] = on_recvmsg,
    [SYS_write] = on_write, [SYS_writev] = on_write, [SYS_sendto] = on_sendto, [SYS_sendmsg] = on_sendto,
    [SYS_sendmmsg] = on_sendmmsg, [SYS_sendfile] = on_sendfile, [SYS_splice] = on_sendfile,
    [SYS_copy_file_range] = flow_on_copy, [SYS_recvmmsg] = parcels_receive,
    [SYS_bind] = flow_on_bind, [SYS_getsockname] = flow_on_bind, [SYS_mknod] = flow_on_mknod, [SYS_mknodat] = flow_on_mknod,
    [SYS_pwrite64] = flow_on_pwrite, [SYS_pwritev] = flow_on_pwrite, [SYS_pwritev2] = flow_on_pwrite,
    [SYS_pread64] = flow_on_pread, [SYS_preadv] = flow_on_pread, [SYS_preadv2] = flow_on_pread, [SYS_mmap] = flow_on_mmap,
    [SYS_socketpair] = on_socketpair, [SYS_flock] = on_flock, [SYS_fcntl] = on_fcntl,
    [SYS_open] = on_open, [SYS_openat] = on_open, [SYS_openat2] = on_open, [SYS_creat] = on_open,
    [SYS_lseek] = on_lseek, [SYS_fstat] = flow_on_stat, [SYS_newfstatat] = flow_on_stat, [SYS_statx] = flow_on_stat,
    [SYS_fsync] = flow_on_sync, [SYS_fdatasync] = flow_on_sync, [SYS_msync] = flow_on_msync,
    [SYS_sync] = flow_on_sync_all, [SYS_syncfs] = flow_on_sync_all, [SYS_ftruncate] = flow_on_ftruncate, [SYS_rename] = on_rename,
    [SYS_renameat] = on_rename, [SYS_renameat2] = on_rename, [SYS_linkat] = on_linkat, [SYS_unlink] = on_unlink, [SYS_unlinkat] = on_unlink,
    [SYS_chdir] = on_chdir, [SYS_fchdir] = on_chdir, [SYS_getdents64] = on_getdents,
    [SYS_io_submit] = flow_on_io_submit, [SYS_io_getevents] = flow_on_io_getevents,
    [SYS_io_pgetevents] = flow_on_io_getevents,
};

flow_call_fn flow_call_handler(int32_t call)
{
    return call >= 0 && call < CALL_MAX ? handlers[call] : NULL;
}
