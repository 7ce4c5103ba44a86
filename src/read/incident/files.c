/* The files of servers: who else changed them, and what was not synced at a power failure. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "incident/tracked_file.h"
#include "store/workload_index.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define FILES_MOST 65536
#define CONFIGURATION_LONGEST 65536 /* bytes */

bool files_is_system(const char *path)
{
    static const char *const directories[] = {"/proc", "/sys", "/dev", "/usr/lib", "/usr/share", "/lib", "/etc"};
    path = flow_path_local(path);
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
        if (text_is_below(path, directories[i]))
            return !text_is_below(path, "/dev/shm");
    }
    return false;
}

void tracked_file_release(struct tracked_file *f)
{
    if (!f || --f->references)
        return;
    free(f->path);
    free(f);
}

/* NULL: the file is not tracked. */
static struct tracked_file *track_path(struct collector *c, const char *path)
{
    struct tracked_file *f = map_get(&c->files, map_text_key(path));
    if (f || files_is_system(path))
        return f;
    if (c->files.count >= FILES_MOST) {
        c->left_out++;
        return NULL;
    }

    f = xmalloc(sizeof *f);
    *f = (struct tracked_file){.path = xstrdup(path), .references = 1};
    map_put(&c->files, map_text_key(path), f);
    return f;
}

static struct tracked_file *track(struct collector *c, struct flow_file *file)
{
    if (file->user || !file->named)
        return file->user;

    struct tracked_file *f = track_path(c, file->path);
    if (f)
        f->references++;
    file->user = f;
    return f;
}

const char *files_path(const struct flow_file *file)
{
    const struct tracked_file *f = file->user;
    return f ? f->path : file->path;
}

bool files_is_fifo(const struct collector *c, const struct flow_file *file)
{
    const struct tracked_file *f = map_get(&c->files, map_text_key(file->path));
    return f && f->is_fifo;
}

bool files_is_data(const struct collector *c, uint64_t key)
{
    const struct tracked_file *f = map_get(&c->files, key);
    return f && (f->is_log || (f->author && collector_state(c, f->author)->listens));
}

bool files_is_log(const struct flow_file *file)
{
    const struct tracked_file *f = file->user;
    return f && f->is_log;
}

void files_mark_log(struct collector *c, struct flow_file *file)
{
    struct tracked_file *f = track(c, file);
    if (f)
        f->is_log = true;
}

/* Shortens `common` to the directory that also holds `path`. */
static void widen(char *common, const char *path)
{
    while (strcmp(common, path) != 0 && !text_is_below(path, common) && strrchr(common, '/'))
        *strrchr(common, '/') = '\0';
}

/* ---- changes by other processes ---- */

/* Servers that have no name differ in each incarnation, so the same program counts as the same owner. */
static bool is_foreign(const struct collector *c, const struct tracked_file *f, const struct store_process *p)
{
    if (!p || !collector_is_server(c, f->owner) || !store_process_is_helper(p) || f->owner == p)
        return false;
    const bool is_same_program = p->exe && f->owner->exe && !strcmp(p->exe, f->owner->exe);
    return !(is_same_program && store_process_is_helper(f->owner));
}

static void report(struct collector *c, struct tracked_file *f, const struct change *change)
{
    const uint64_t key = records_key(c, change->kind, f->owner, change->by->number);
    const uint64_t once = map_pair_key(key, change->at.time / MILLISECONDS(1000));
    if (f->is_log || (f->counted == once && change->kind != INCIDENT_FILE_TRUNCATED))
        return;
    f->counted = once;
    f->is_changed_by_other = true;

    struct incident *i = records_fold(c, change->kind, f->owner, key, &change->at);
    i->other = change->by;
    i->bytes = change->size;
    if (i->count == 1)
        snprintf(i->text, sizeof i->text, "%s", f->path);
    widen(i->text, f->path);
}

/* Returns whether the process is, or has become, the owner. */
static bool see_change(struct collector *c, struct tracked_file *f, enum incident_kind kind, const struct flow_at *at)
{
    const struct store_process *p = collector_process(c, at->process);
    f->is_changed = true;
    if (!is_foreign(c, f, p)) {
        f->owner = p;
        return true;
    }
    report(c, f, &(struct change){kind, p, *at, f->size});
    return false;
}

static void note_early(struct collector *c, struct tracked_file *f, enum incident_kind kind, const struct flow_at *at)
{
    if (!f->writer && !collector_is_server(c, f->owner))
        f->early = (struct change){kind, f->owner, *at, f->size};
}

static void see_growth(struct tracked_file *f, uint64_t end, uint64_t length)
{
    if (!f || end <= f->extent)
        return;
    f->growth += MIN(length, end - f->extent);
    f->extent = end;
}

static void see_truncate(struct collector *c, struct tracked_file *f, uint64_t size, const struct flow_at *at)
{
    const bool is_new = f->is_removed || (f->is_changed && !f->size);
    f->size = size;
    if (!is_new && see_change(c, f, INCIDENT_FILE_TRUNCATED, at))
        note_early(c, f, INCIDENT_FILE_TRUNCATED, at);
}

static void on_resized(void *context, struct flow_file *file, uint64_t size, const struct flow_at *at)
{
    struct collector *c = context;
    struct tracked_file *f = track(c, file);
    if (!f)
        return;
    if (!size)
        f->unsynced = 0;
    f->growth = MIN(f->growth, size);
    f->extent = MIN(f->extent, size);
    if (c->event->call == SYS_ftruncate) {
        see_truncate(c, f, size, at);
        return;
    }
    f->size = 0;
    f->error = 0; /* The file is written again from its start. */
    f->failed_write = (struct flow_at){0};
    f->is_removed = false;
    f->writer = collector_process(c, at->process);
    if (!f->early.by)
        f->old_digest = f->digest;
    f->digest = 0;

    /* A test often writes the same configuration before each start. The server's next read shows if it changed. */
    if (!collector_is_server(c, f->author) && is_foreign(c, f, f->writer)) {
        f->is_changed = true;
        f->early = (struct change){INCIDENT_FILE_REPLACED, f->writer, *at, 0};
        return;
    }
    see_change(c, f, INCIDENT_FILE_REPLACED, at);
}

static void on_written(void *context, const struct flow_write *w)
{
    struct collector *c = context;
    const struct store_process *p = collector_process(c, w->done.process);
    struct tracked_file *f = p && !w->read_only ? track(c, w->file) : NULL;
    if (!f)
        return;

    if (w->durable) {
        const uint64_t duration = w->done.time > w->begun.time ? w->done.time - w->begun.time : 0;
        disk_see_sync(c, p, f->path, duration, &w->done);
    }
    if (!f->author && w->file->size > w->offset + w->length) /* It overwrites a file that is older than the run. */
        f->extent = MAX(f->extent, w->file->size);
    const bool was_empty = f->is_removed || (f->is_changed && !f->size);
    f->size = w->file->size;
    f->is_written_since = true;
    see_growth(f, w->offset + w->length, w->length);
    if (w->data && w->offset < CONFIGURATION_LONGEST && !collector_is_server(c, p))
        f->digest = map_pair_key(f->digest, map_key(w->data, w->length));
    if (f->early.by == p && f->early.kind == INCIDENT_FILE_TRUNCATED) /* it creates the file */
        f->early.by = NULL;

    /* A shell empties the file, which was reported, and the program that it starts writes the content. */
    const bool is_reported = was_empty && !f->is_removed && is_foreign(c, f, p);
    const enum incident_kind kind = was_empty ? INCIDENT_FILE_REPLACED : INCIDENT_FILE_OVERWRITTEN;
    if (f->writer != p && !is_reported && see_change(c, f, kind, &w->done) && w->offset)
        note_early(c, f, INCIDENT_FILE_OVERWRITTEN, &w->done);
    f->is_removed = false;
    f->writer = p;
    if (f->owner != p)
        return;
    if (f->author && f->author->incarnation < p->incarnation)
        collector_state(c, p)->life->reads_old_files = true;
    f->author = p;
    if (!f->first_write.process)
        f->first_write = w->done;
    f->is_synced |= w->durable;
    if (w->durable)
        return;
    f->unsynced += w->length;
    f->last_write = w->number;
    f->written = w->done;
}

static void on_read(void *context, const struct flow_read *r)
{
    struct collector *c = context;
    const struct store_process *p = collector_process(c, r->at.process);
    struct tracked_file *f = p ? track(c, r->file) : NULL;
    if (p && r->length)
        settings_see_read(c, p, r);
    if (!f || is_foreign(c, f, p))
        return;

    tracked_file_see_read(c, f, r);
    if (f->author && f->author->incarnation < p->incarnation)
        collector_state(c, p)->life->reads_old_files = true;
    f->owner = p;
    if (f->early.by && f->early.by != p && collector_is_server(c, p)) {
        const bool is_same = f->digest && f->digest == f->old_digest && f->size <= CONFIGURATION_LONGEST;
        if (f->early.kind != INCIDENT_FILE_REPLACED || !is_same)
            report(c, f, &f->early);
        f->early.by = NULL;
    }
}

/* A file that another process removed stays in the table: a new file at its path replaces it. */
static void on_removed(void *context, const char *path, const struct flow_at *at)
{
    struct collector *c = context;
    struct tracked_file *f = map_get(&c->files, map_text_key(path));
    if (!f || f->is_removed)
        return;

    f->unsynced = 0;
    f->is_removed = true;
    f->writer = NULL;
    /* The operator deletes the files on behalf of a member that has left, so they explain no failure. */
    const bool is_retired = c->is_replacing && workload_is_own_process(collector_process(c, at->process));
    const bool is_by_owner = is_retired || see_change(c, f, INCIDENT_FILE_REMOVED, at);
    f->is_changed_by_other = false; /* A later file at this path has a history of its own. */
    f->first_write = f->failed_write = (struct flow_at){0};
    f->error = 0;
    if (is_by_owner)
        tracked_file_release(map_remove(&c->files, map_text_key(path)));
}

static void move(struct collector *c, struct tracked_file *f, const char *to, const struct flow_at *at)
{
    const struct store_process *p = collector_process(c, at->process);
    if (is_foreign(c, f, p)) {
        on_removed(c, f->path, at);
        f = NULL;
    }
    struct tracked_file *old = map_get(&c->files, map_text_key(to));
    if (old && is_foreign(c, old, p)) {
        old->is_removed = false;
        see_change(c, old, INCIDENT_FILE_REPLACED, at);
        return;
    }
    if (!f)
        return;

    tracked_file_release(map_remove(&c->files, map_text_key(to)));
    map_remove(&c->files, map_text_key(f->path));
    free(f->path);
    f->path = xstrdup(to);
    map_put(&c->files, map_text_key(to), f);
}

static void move_directory(struct collector *c, const char *from, const char *to, const struct flow_at *at)
{
    const struct store_process *p = collector_process(c, at->process);
    char **inside = NULL;
    size_t count = 0;
    for (size_t i = 0; i < c->files.capacity; i++) {
        struct tracked_file *f = c->files.slot[i].value;
        if (f && text_is_below(f->path, from))
            *ARRAY_ADD(inside, count) = xstrdup(f->path);
        else if (f && (text_is_below(f->path, to) || !strcmp(f->path, to)) && is_foreign(c, f, p))
            see_change(c, f, INCIDENT_FILE_REPLACED, at);
    }
    for (size_t i = 0; i < count; i++) {
        char *path = xasprintf("%s%s", to, inside[i] + strlen(from));
        struct tracked_file *f = map_get(&c->files, map_text_key(inside[i]));
        if (f)
            move(c, f, path, at);
        free(path);
        free(inside[i]);
    }
    free(inside);
}

static void on_renamed(void *context, const char *from, const char *to, const struct flow_at *at)
{
    struct collector *c = context;
    struct tracked_file *f = map_get(&c->files, map_text_key(from));
    if (f)
        move(c, f, to, at);
    else
        move_directory(c, from, to, at);
}

/* ---- failed writes ---- */

static void failure_set(struct tracked_file *f, int error, bool is_replacement, const struct flow_at *at)
{
    if (!f || (f->error && !f->is_written_since))
        return;
    f->error = error;
    f->failed_write = *at;
    f->is_replacement = is_replacement;
    f->is_written_since = false;
}

/* A server replaces a file by renaming a temporary file, and gives up before the rename if it cannot write that. */
static struct tracked_file *replaced_by(const struct collector *c, const char *path)
{
    static const char *const suffixes[] = {".tmp", ".temp", ".new", ".part", ".partial", ".next", "-tmp", "_tmp", "~"};
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        if (!text_ends(path, suffixes[i]))
            continue;
        char *target = xstrndup(path, strlen(path) - strlen(suffixes[i]));
        struct tracked_file *f = map_get(&c->files, map_text_key(target));
        free(target);
        return f;
    }
    return NULL;
}

static void note_failure(struct collector *c, struct flow_file *file, int64_t result, const struct flow_at *at)
{
    struct tracked_file *f = file && result < 0 && incident_is_disk_error((int)-result) ? track(c, file) : NULL;
    if (!f)
        return;
    failure_set(f, (int)-result, false, at);
    failure_set(replaced_by(c, f->path), (int)-result, true, at);
}

static void on_failed(void *context, const struct flow_failure *failure)
{
    disk_see_failure(context, failure);
    note_failure(context, failure->file, failure->result, &failure->at);
}

/* ---- syncs ---- */

static void on_synced(void *context, struct flow_file *file, uint64_t number, const struct flow_at *at)
{
    struct collector *c = context;
    struct tracked_file *f = file->user;
    const struct store_process *p = collector_process(c, at->process);
    if (!f || !p || !f->author)
        return;

    f->is_synced = true;
    collector_state(c, p)->life->syncs_new_files = true;
    if (number >= f->last_write && !faults_of_disk(c, p, FAULT_DISK_LIE))
        f->unsynced = unsynced_lost_bytes(&file->unsynced, f->settled_write);
}

bool files_see_restart(struct collector *c, struct life *life)
{
    size_t kept = 0, removed = 0;
    for (size_t i = 0; i < c->files.capacity; i++) {
        struct tracked_file *f = c->files.slot[i].value;
        if (!f || !f->author || f->is_log || strcmp(f->author->node, life->first->node) != 0)
            continue;
        life->has_old_files |= f->is_synced && !f->is_removed;
        kept += !f->is_removed;
        removed += f->is_removed;
        if (f->is_removed)
            f->author = NULL;
    }
    return removed && !kept;
}

void files_lose_power(struct collector *c, const char *node, const struct flow_at *at)
{
    struct incident *i = NULL;
    for (size_t n = 0; n < c->files.capacity; n++) {
        struct tracked_file *f = c->files.slot[n].value;
        if (!f || !f->unsynced || f->is_log || !f->owner || strcmp(f->owner->node, node) != 0)
            continue;

        if (!i) {
            i = records_add(c, INCIDENT_FILE_UNSYNCED, f->owner, at);
            i->count = 0;
            i->syncs = collector_state(c, f->owner)->life->syncs;
            snprintf(i->text, sizeof i->text, "%s", f->path);
        }
        const bool is_later = f->written.time > i->last.time ||
                              (f->written.time == i->last.time && f->written.sequence > i->last.sequence);
        if (!i->count++ || is_later) {
            const size_t length = strlen(f->path);
            i->last = f->written;
            snprintf(i->detail, sizeof i->detail, "%s",
                     f->path + (length < sizeof i->detail ? 0 : length + 1 - sizeof i->detail));
        }
        widen(i->text, f->path);
        i->bytes += f->unsynced;
        f->settled_write = f->last_write;
        f->unsynced = 0;
    }
}

static void see_mknod(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const bool has_directory = event->code == SYS_mknodat;
    const int64_t directory = has_directory ? (int32_t)event->argument[0] : AT_FDCWD;
    char *path = flow_lookup_path(c->flow, p->number, directory, event->input[has_directory]);
    struct tracked_file *f = path ? track_path(c, path) : NULL;
    if (f)
        f->is_fifo = f->is_log = S_ISFIFO(event->argument[1 + has_directory]);
    free(path);
}

/* The flow reports only reads that return bytes. An empty file has none. */
static void see_end_of_file(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const struct flow_target target = flow_lookup(c->flow, p->number, event->argument[0]);
    const uint64_t offset = event->call == SYS_read ? target.offset : (uint64_t)event->argument[3];
    if (target.file && !offset)
        on_read(c, &(struct flow_read){.file = target.file, .read_only = true, .at = flow_at(event)});
    else if (target.file && target.file->user && event->call == SYS_read)
        ((struct tracked_file *)target.file->user)->has_size = true;
}

/* Calls on files that the flow does not report. */
void files_see(struct collector *c, const struct store_process *p, const struct trace_event *event)
{
    const struct flow_at at = flow_at(event);
    const bool is_stat = event->code == SYS_stat || event->code == SYS_newfstatat || event->code == SYS_statx;
    const bool is_read = event->call == SYS_read || event->call == SYS_pread64;
    if (is_read && event->complete && event->result == 0) {
        see_end_of_file(c, p, event);
    } else if (event->code >= 0 && (event->result == -ENOENT || (is_stat && event->result == 0))) {
        files_see_lookup(c, p, event);
    } else if (event->code == SYS_fallocate) {
        struct flow_file *file = flow_lookup(c->flow, p->number, event->argument[0]).file;
        const uint64_t length = (uint64_t)event->argument[3];
        note_failure(c, file, event->result, &at);
        if (file && event->complete && !event->result && !(event->argument[1] & ~FALLOC_FL_KEEP_SIZE))
            see_growth(track(c, file), (uint64_t)event->argument[2] + length, length);
    } else if (event->code == SYS_truncate && event->result == 0) {
        char *path = flow_lookup_path(c->flow, p->number, AT_FDCWD, event->input[0]);
        struct tracked_file *f = path ? track_path(c, path) : NULL;
        if (f)
            see_truncate(c, f, (uint64_t)event->argument[1], &at);
        free(path);
    } else if ((event->code == SYS_mknod || event->code == SYS_mknodat) && event->result == 0) {
        see_mknod(c, p, event);
    } else if (event->code == SYS_copy_file_range && event->result > 0) {
        struct flow_file *file = flow_lookup(c->flow, p->number, event->argument[2]).file;
        struct tracked_file *f = file ? track(c, file) : NULL;
        if (f)
            see_change(c, f, INCIDENT_FILE_REPLACED, &at);
    } else if ((event->code == SYS_sync || event->code == SYS_syncfs) && !faults_of_disk(c, p, FAULT_DISK_LIE)) {
        for (size_t i = 0; i < c->files.capacity; i++) {
            struct tracked_file *f = c->files.slot[i].value;
            if (f)
                f->unsynced = 0;
        }
    }
}

static void on_file_freed(void *context, struct flow_file *file)
{
    (void)context;
    tracked_file_release(file->user);
}

void files_attach(struct flow_handler *handler)
{
    handler->written = on_written;
    handler->synced = on_synced;
    handler->read = on_read;
    handler->failed = on_failed;
    handler->resized = on_resized;
    handler->renamed = on_renamed;
    handler->removed = on_removed;
    handler->file_freed = on_file_freed;
}

void files_finish(struct collector *c)
{
    for (size_t i = 0; i < c->processes; i++) {
        tracked_file_release(c->state[i].last_read);
        free(c->state[i].missing);
    }
    for (size_t i = 0; i < c->files.capacity; i++)
        tracked_file_release(c->files.slot[i].value);
    map_fini(&c->files);
}
