#include "checkout/rebuild.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "flow/flow_lookup.h"
#include "store/fault.h"
#include "trace/numbers.h"
#include "util/bytes.h"
#include "util/temporary.h"

#define STAT_MODE 24 /* offsets in struct stat of x86-64, and in struct statx */
#define STATX_MODE_AT 28

struct reader {
    struct rebuild *disk;
    struct names *names;
    struct flow *flow;
    const char *node;                        /* NULL: there is an observer */
    const struct rebuild_observer *observer; /* or NULL */
    const struct trace_event *event;
    bool is_of_node; /* the event */
    bool sync_lies;  /* by a fault */
    uint64_t writes; /* the number of the latest write */
};

static const struct filedata_range everything = {0, FILEDATA_END};
static const struct filedata_when at_once = {.is_durable = true};

/* Notes that the current event changes the file, and returns when that change is durable. */
static struct filedata_when change_begin(struct reader *r, struct disk_file *file, bool is_synced)
{
    file->is_changed |= r->is_of_node;
    return (struct filedata_when){!r->is_of_node || (is_synced && !r->sync_lies), r->writes};
}

static void tell_written(const struct reader *r, struct rebuild_change change)
{
    change.number = r->writes;
    if (r->observer && change.file)
        r->observer->written(r->observer->context, &change);
}

static void file_resize(struct reader *r, struct disk_file *file, uint64_t size)
{
    filedata_resize(&file->content, size, change_begin(r, file, false));
    if (r->observer)
        r->observer->resized(r->observer->context, file, size);
}

static void file_sync(const struct reader *r, struct disk_file *file, uint64_t number,
                      const struct unsynced_writes *unsynced)
{
    filedata_sync(&file->content, number, unsynced);
    if (r->observer)
        r->observer->synced(r->observer->context, file, number, unsynced);
}

/* ---- what the flow reports ---- */

static void on_written(void *context, const struct flow_write *w)
{
    struct reader *r = context;
    struct disk_file *file = w->file->user;
    const struct filedata_range range = {w->offset, w->offset + w->length};
    r->writes = w->number;
    if (file && w->data)
        filedata_write(&file->content, &r->disk->spill, range, w->data, change_begin(r, file, w->durable));
    else if (file)
        filedata_forget(&file->content, range, change_begin(r, file, w->durable));
    tell_written(r, (struct rebuild_change){file, range, w->data, .is_synced = w->durable});
}

static void on_copied(void *context, const struct flow_copy *copy)
{
    struct reader *r = context;
    struct disk_file *file = copy->to->user;
    struct disk_file *source = copy->from ? copy->from->user : NULL;
    if (!file)
        return;

    const struct filedata_when when = change_begin(r, file, false);
    const struct filedata_range range = {copy->from_offset, copy->from_offset + copy->length};
    const struct rebuild_change change = {file, {copy->to_offset, copy->to_offset + copy->length}, .number = r->writes};
    if (!source || source->is_mapped) {
        filedata_forget(&file->content, change.range, when);
        tell_written(r, change);
        return;
    }
    filedata_copy(&file->content, copy->to_offset, &source->content, range, when);
    if (r->observer)
        r->observer->copied(r->observer->context, &change, source, range.from);
}

static void on_read(void *context, const struct flow_read *read)
{
    struct reader *r = context;
    struct disk_file *file = read->file->user;
    struct filedata_range range = {read->offset, read->offset + read->length};
    if (file && r->observer)
        r->observer->read(r->observer->context, &(struct rebuild_change){file, range, .data = read->data});
    if (!file || !r->is_of_node)
        return;

    if (r->event->code == SYS_mmap && filedata_has_size(&file->content))
        range.to = MIN(range.to, file->content.shape.size);
    file->is_read = true;
    filedata_learn(&file->content, &r->disk->spill, range, read->data);
}

static void on_synced(void *context, struct flow_file *synced, uint64_t number, const struct flow_at *at)
{
    struct reader *r = context;
    struct disk_file *file = synced->user;
    (void)at;
    if (r->is_of_node && r->sync_lies)
        return;
    if (file)
        file_sync(r, file, number, &synced->unsynced);
    if (r->is_of_node)
        names_commit(r->names);
}

static void on_resized(void *context, struct flow_file *resized, uint64_t size, const struct flow_at *at)
{
    struct reader *r = context;
    struct disk_file *file = resized->user;
    (void)at;
    if (file && r->event->code == SYS_ftruncate) /* see_open has O_TRUNC */
        file_resize(r, file, size);
}

static void on_renamed(void *context, const char *from, const char *to, const struct flow_at *at)
{
    struct reader *r = context;
    struct disk_file *file = names_file(r->names, from);
    struct disk_file *replaced = names_file(r->names, to);
    (void)at;
    if (file && file == replaced) /* rename(2) does nothing to two links of one file. */
        return;

    names_move(r->names, from, to);
    names_file(r->names, to)->is_changed |= r->is_of_node;

    if (r->event->code == SYS_renameat2 && r->event->argument[4] & RENAME_EXCHANGE)
        names_set(r->names, from, replaced ? replaced : names_new_file(r->names, false));
    else if (file && replaced) /* ext4 writes the data of a file before the rename that replaces another. */
        file_sync(r, file, UINT64_MAX, flow_unsynced(r->flow, to));
}

static void on_removed(void *context, const char *path, const struct flow_at *at)
{
    struct reader *r = context;
    (void)at;
    names_set(r->names, path, NULL);
}

static void on_bytes(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                     const struct flow_at *at)
{
    const struct reader *r = context;
    (void)at;
    if (r->observer)
        r->observer->passed(r->observer->context, end, way, data, length);
}

/* ---- calls with a descriptor ---- */

static struct flow_file *open_file(const struct reader *r, int64_t descriptor)
{
    return flow_lookup(r->flow, r->event->process, descriptor).file;
}

static bool is_of_kernel(const char *path)
{
    const bool is_device = !strncmp(path, "/dev/", 5) && strncmp(path, "/dev/shm/", 9) != 0;
    return is_device || !strncmp(path, "/proc/", 6) || !strncmp(path, "/sys/", 5);
}

static void see_open(struct reader *r, int64_t flags)
{
    struct flow_file *opened = open_file(r, r->event->result);
    if (!opened || is_of_kernel(opened->path))
        return;

    struct disk_file *file = names_file(r->names, opened->path);
    const bool may_create = flags & O_CREAT || opened->nameless;
    const bool is_new = may_create && (flags & O_EXCL || opened->nameless || names_is_absent(r->names, opened->path));
    if (is_new) {
        file = names_new_file(r->names, true);
        file->is_changed = r->is_of_node;
        names_set(r->names, opened->path, file);
        file->is_special = opened->nameless;
    } else if (!file) {
        file = names_new_file(r->names, false);
        file->is_directory = flags & O_DIRECTORY;
        names_observe(r->names, opened->path, file);
    }

    if (flags & O_TRUNC && !is_new) {
        file_resize(r, file, 0);
        file->has_appends = false;
    }
    file->has_appends |= flags & O_APPEND && !filedata_has_size(&file->content);
    opened->user = file;
    opened->size = file->content.shape.size; /* The flow forgets a file's size at its last close. */
}

static void see_size(struct disk_file *file, uint64_t size)
{
    if (filedata_has_size(&file->content))
        return;
    if (file->has_appends && size != file->content.shape.size)
        filedata_forget(&file->content, everything, at_once);
    file->has_appends = false;

    /* What was appended without a sync is no part of the durable size. */
    const bool is_own_data = size == file->content.shape.size && filedata_unsynced(&file->content);
    if (is_own_data && !filedata_missing(&file->content))
        filedata_assume_empty(&file->content);
    else
        filedata_resize(&file->content, size, at_once);
}

static void see_stat(struct reader *r, struct trace_bytes answer, size_t mode_at)
{
    const struct flow_file *opened = open_file(r, r->event->argument[0]);
    struct disk_file *file = opened ? opened->user : NULL;
    const bool by_path = r->event->code != SYS_fstat && r->event->input[1].length;
    if (!file || by_path || !answer.data || answer.length < sizeof(struct stat))
        return;

    const uint16_t mode = le16(answer.data + mode_at);
    file->is_directory = S_ISDIR(mode);
    if (S_ISREG(mode))
        see_size(file, opened->size);
    else if (!S_ISDIR(mode))
        file->is_special = true;
}

static void see_fallocate(struct reader *r)
{
    struct flow_file *opened = open_file(r, r->event->argument[0]);
    struct disk_file *file = opened ? opened->user : NULL;
    if (!file)
        return;

    const int64_t mode = r->event->argument[1];
    const uint64_t from = (uint64_t)r->event->argument[2];
    const uint64_t to = from + (uint64_t)r->event->argument[3];
    const struct filedata_when when = change_begin(r, file, false);
    if (mode & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE))
        filedata_forget(&file->content, (struct filedata_range){from, FILEDATA_END}, when);
    if (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE))
        filedata_zero(&file->content, (struct filedata_range){from, MIN(to, file->content.shape.size)}, when);
    if (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE))
        tell_written(r, (struct rebuild_change){file, .range = {from, to}});

    const bool grows = !(mode & ~FALLOC_FL_ZERO_RANGE) && to > file->content.shape.size;
    if (grows && filedata_has_size(&file->content)) {
        filedata_resize(&file->content, to, when);
        opened->size = to;
    }
}

static void see_mmap(struct reader *r)
{
    const int64_t *argument = r->event->argument;
    const bool writes = argument[2] & PROT_WRITE && argument[3] & MAP_SHARED && !(argument[3] & MAP_ANONYMOUS);
    const struct flow_file *opened = writes ? open_file(r, argument[4]) : NULL;
    struct disk_file *file = opened ? opened->user : NULL;
    if (!file)
        return;
    file->is_mapped = true;
    file->is_changed |= r->is_of_node;
}

/* ---- calls with a path ---- */

/* The path in this argument, to be freed, or NULL. With `is_relative`, the argument before it is its directory. */
static char *path_at(const struct reader *r, int argument, bool is_relative)
{
    const int64_t directory = is_relative ? (int32_t)r->event->argument[argument - 1] : AT_FDCWD;
    return flow_lookup_path(r->flow, r->event->process, directory, r->event->input[argument]);
}

enum path_change { PATH_DIRECTORY, PATH_SPECIAL, PATH_REMOVED, PATH_MISSING, PATH_TRUNCATED };

static void see_path(struct reader *r, char *path, enum path_change change)
{
    struct disk_file *file = path ? names_file(r->names, path) : NULL;
    if (!path)
        return;

    if (change == PATH_MISSING) {
        names_observe(r->names, path, NULL);
    } else if (change == PATH_REMOVED) {
        names_set(r->names, path, NULL);
    } else if (change == PATH_TRUNCATED) {
        file = file ? file : names_new_file(r->names, false);
        names_observe(r->names, path, file);
        file_resize(r, file, (uint64_t)r->event->argument[1]);
    } else {
        file = names_new_file(r->names, true);
        file->is_directory = change == PATH_DIRECTORY;
        file->is_special = change == PATH_SPECIAL;
        file->is_changed = r->is_of_node;
        names_set(r->names, path, file);
    }
    free(path);
}

static void see_link(struct reader *r, char *from, char *to)
{
    struct disk_file *file = to ? names_file(r->names, to) : NULL;
    if (file) { /* The flow has reported that a nameless file got its name. */
        file->is_special = false;
    } else if (from && to) {
        file = names_file(r->names, from);
        file = file ? file : names_new_file(r->names, false);
        file->is_changed |= r->is_of_node;
        names_set(r->names, to, file);
    }
    free(from);
    free(to);
}

/* ---- events ---- */

static void see_missing(struct reader *r)
{
    switch (r->event->code) {
    case SYS_open:
    case SYS_stat:
    case SYS_lstat:
    case SYS_access:
    case SYS_unlink: see_path(r, path_at(r, 0, false), PATH_MISSING); break;
    case SYS_openat:
    case SYS_newfstatat:
    case SYS_statx:
    case SYS_faccessat:
    case SYS_unlinkat: see_path(r, path_at(r, 1, true), PATH_MISSING); break;
    default: break;
    }
}

static void see_success(struct reader *r)
{
    const struct trace_event *event = r->event;
    switch (event->code) {
    case SYS_open: see_open(r, event->argument[1]); break;
    case SYS_creat: see_open(r, O_CREAT | O_TRUNC); break;
    case SYS_openat: see_open(r, event->argument[2]); break;
    case SYS_openat2: see_open(r, event->input[2].length >= 8 ? (int64_t)le64(event->input[2].data) : 0); break;
    case SYS_fstat: see_stat(r, event->output[1], STAT_MODE); break;
    case SYS_newfstatat: see_stat(r, event->output[2], STAT_MODE); break;
    case SYS_statx: see_stat(r, event->output[4], STATX_MODE_AT); break;
    case SYS_fallocate: see_fallocate(r); break;
    case SYS_mmap: see_mmap(r); break;
    case SYS_mkdir: see_path(r, path_at(r, 0, false), PATH_DIRECTORY); break;
    case SYS_mkdirat: see_path(r, path_at(r, 1, true), PATH_DIRECTORY); break;
    case SYS_mknod: see_path(r, path_at(r, 0, false), PATH_SPECIAL); break;
    case SYS_mknodat: see_path(r, path_at(r, 1, true), PATH_SPECIAL); break;
    case SYS_symlink: see_path(r, path_at(r, 1, false), PATH_SPECIAL); break;
    case SYS_symlinkat: see_path(r, path_at(r, 2, true), PATH_SPECIAL); break;
    case SYS_rmdir: see_path(r, path_at(r, 0, false), PATH_REMOVED); break;
    case SYS_truncate: see_path(r, path_at(r, 0, false), PATH_TRUNCATED); break;
    case SYS_link: see_link(r, path_at(r, 0, false), path_at(r, 1, false)); break;
    case SYS_linkat: see_link(r, path_at(r, 1, true), path_at(r, 3, true)); break;
    default: break;
    }
}

/* The record names the file at most, so what the node reads afterwards has to show the damage. */
static void see_damage(struct reader *r, const struct fault *f)
{
    const struct map *all = &r->names->by_path;
    for (size_t i = 0; i < all->capacity; i++) {
        const struct disk_name *name = all->slot[i].value;
        const bool is_own = name && name->file && name->file->is_changed && !name->file->is_directory;
        if (is_own && fault_damages_path(f, name->path))
            filedata_forget(&name->file->content, everything, at_once);
    }
}

static void see_fault(struct reader *r)
{
    struct fault f;
    if (!r->node || !fault_of_event(&f, r->event, NULL) || !fault_has_name(f.names, r->node))
        return;
    if (f.kind == FAULT_CRASH)
        rebuild_lose_power(r->disk, true);
    if (f.kind == FAULT_DAMAGE)
        see_damage(r, &f);
    if (f.kind == FAULT_DISK && (f.disk == FAULT_DISK_LIE || f.disk == FAULT_DISK_WELL))
        r->sync_lies = f.disk == FAULT_DISK_LIE;
}

static void see_event(struct reader *r, const struct rebuild_moment *until)
{
    const struct trace_event *event = r->event;
    const struct store_process *p = until ? store_process_find(until->process, until->processes, event->process) : NULL;
    r->is_of_node = p && !strcmp(p->node, r->node);
    r->names->is_journaled = r->is_of_node;
    r->names->now = event->time;

    flow_event(r->flow, event);
    if (event->code == TRACE_FAULT)
        see_fault(r);
    else if (event->code >= 0 && event->complete && event->result >= 0)
        see_success(r);
    else if (event->code >= 0 && event->complete && event->result == -ENOENT)
        see_missing(r);
}

/* It has either `until` or an observer. */
static bool events_read(struct rebuild *d, struct store *s, const struct rebuild_moment *until,
                        const struct rebuild_observer *observer, struct drd_error *e)
{
    struct timeline *timeline = timeline_open(s, e);
    if (!timeline)
        return false;

    struct trace_event event;
    struct reader r = {
        .disk = d, .names = &d->names, .node = until ? until->of->node : NULL, .observer = observer, .event = &event};
    r.flow = d->flow = flow_create(&(struct flow_handler){.context = &r,
                                                          .bytes = on_bytes,
                                                          .written = on_written,
                                                          .copied = on_copied,
                                                          .read = on_read,
                                                          .synced = on_synced,
                                                          .resized = on_resized,
                                                          .renamed = on_renamed,
                                                          .removed = on_removed});
    int more = 0;
    while (!d->spill.error && (more = timeline_next(timeline, &event, e)) > 0) {
        if (observer && !observer->event(observer->context, &event))
            break;
        see_event(&r, until);
        if (until && event.process == until->of->number && event.sequence >= until->sequence)
            break;
    }
    flow_destroy(r.flow);
    d->flow = NULL;
    timeline_close(timeline);
    return more >= 0;
}

bool rebuild_read(struct rebuild *d, struct store *s, const struct rebuild_moment *until, struct drd_error *e)
{
    *d = (struct rebuild){.spill.descriptor = temporary_descriptor()};
    if (d->spill.descriptor < 0)
        d->spill.error = errno;
    if (!events_read(d, s, until, NULL, e))
        return false;
    return !d->spill.error ||
           error_set(e, DRD_EXIT_FATAL, "cannot write a temporary file in %s: %s; set TMPDIR to another directory",
                     temporary_directory(), strerror(d->spill.error));
}

bool rebuild_observe(struct rebuild *d, struct store *s, const struct rebuild_observer *observer, struct drd_error *e)
{
    *d = (struct rebuild){.names = {.changed = observer->named, .context = observer->context}, .spill.descriptor = -1};
    return events_read(d, s, NULL, observer, e);
}

void rebuild_lose_power(struct rebuild *d, bool may_survive)
{
    for (struct disk_file *file = d->names.files; file; file = file->next)
        filedata_drop_unsynced(&file->content, may_survive);
    names_drop_unsynced(&d->names, may_survive);
}

void rebuild_fini(struct rebuild *d)
{
    names_fini(&d->names);
    if (d->spill.descriptor >= 0)
        close(d->spill.descriptor);
}
