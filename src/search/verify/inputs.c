#include "verify/inputs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "flow/flow_lookup.h"
#include "store/mask.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/file.h"
#include "util/secret.h"
#include "util/temporary.h"
#include "util/text.h"

/* Offsets in the answer of a call. Runs of all processors have the struct stat of x86-64. */
struct stat_layout {
    size_t mode, size, modified;
};
static const struct stat_layout of_stat = {24, 48, 88};
static const struct stat_layout of_statx = {28, 40, 112};

struct reader {
    struct inputs *all;
    struct flow *flow;
    const struct trace_event *event;
    bool is_wanted;      /* the event's process */
    struct map executed; /* the input of each process's latest execve */
    bool lacks_secrets;  /* Some bytes may be placeholders. */
};

const struct input *inputs_find(const struct inputs *all, const char *path)
{
    return map_get(&all->by_path, map_text_key(path));
}

static struct input *input_make(struct inputs *all, const char *path)
{
    struct input *file = map_get(&all->by_path, map_text_key(path));
    if (file)
        return file;

    file = xcalloc(1, sizeof *file);
    file->path = xstrdup(path);
    filedata_forget(&file->content, (struct filedata_range){0, FILEDATA_END},
                    (struct filedata_when){.is_durable = true});
    map_put(&all->by_path, map_text_key(path), file);
    *ARRAY_ADD(all->item, all->count) = file;
    return file;
}

/* The run has created a file of O_TMPFILE, although no call names its path. */
static struct input *opened_make(struct inputs *all, const struct flow_file *opened)
{
    struct input *file = input_make(all, opened->path);
    file->is_output |= opened->nameless;
    return file;
}

/* ---- what the flow reports ---- */

static void on_read(void *context, const struct flow_read *read)
{
    struct reader *r = context;
    struct input *file = r->is_wanted ? opened_make(r->all, read->file) : NULL;
    if (!file || file->is_output)
        return;
    if (r->lacks_secrets && memmem(read->data, read->length, SECRET_PREFIX, strlen(SECRET_PREFIX))) {
        file->has_unseen_reads = true;
        return;
    }

    struct filedata_range range = {read->offset, read->offset + read->length};
    if (file->has_size) /* A mapping ends with a whole page. */
        range.to = MIN(range.to, file->size);
    filedata_learn(&file->content, &r->all->spill, range, read->data);
}

static void on_listed(void *context, const char *directory, struct trace_bytes dirents, const struct flow_at *at)
{
    struct reader *r = context;
    const size_t name_at = offsetof(struct dirent64, d_name);
    (void)at;
    for (size_t i = 0, length; r->is_wanted && i + name_at < dirents.length; i += length) {
        length = le16(dirents.data + i + offsetof(struct dirent64, d_reclen));
        if (length <= name_at || length > dirents.length - i)
            return;
        char *path = xasprintf("%s/%.*s", directory, (int)(length - name_at), dirents.data + i + name_at);
        text_path_normalize(path);
        input_make(r->all, path)->was_found = true;
        free(path);
    }
}

/* ---- calls ---- */

static bool changes_paths(const struct trace_event *event)
{
    const int64_t writing = O_WRONLY | O_RDWR | O_CREAT | O_TRUNC;
    switch (event->code) {
    case SYS_open: return event->argument[1] & writing;
    case SYS_openat: return event->argument[2] & writing;
    case SYS_openat2: return event->input[2].length >= sizeof(uint64_t) && le64(event->input[2].data) & writing;
    case SYS_creat:
    case SYS_truncate:
    case SYS_mkdir:
    case SYS_mkdirat:
    case SYS_mknod:
    case SYS_mknodat:
    case SYS_rename:
    case SYS_renameat:
    case SYS_renameat2:
    case SYS_link:
    case SYS_linkat:
    case SYS_symlink:
    case SYS_symlinkat:
    case SYS_unlink:
    case SYS_unlinkat:
    case SYS_rmdir: return true;
    default: return false;
    }
}

/* A link leaves its target as it is. O_TMPFILE names only the directory of a new file. */
static bool is_left_alone(const struct trace_event *event, int argument)
{
    switch (event->code) {
    case SYS_link:
    case SYS_symlink:
    case SYS_symlinkat: return argument == 0;
    case SYS_linkat: return argument == 1;
    case SYS_open: return (event->argument[1] & O_TMPFILE) == O_TMPFILE;
    case SYS_openat: return (event->argument[2] & O_TMPFILE) == O_TMPFILE;
    default: return false;
    }
}

static void stat_see(struct input *file, struct trace_bytes answer, const struct stat_layout *at)
{
    if (!answer.data || answer.length < at->modified + 2 * sizeof(uint64_t) || file->mode)
        return;
    const uint32_t mode = le16(answer.data + at->mode);
    if (S_ISLNK(mode))
        return;

    file->mode = mode;
    file->modified.tv_sec = (time_t)le64(answer.data + at->modified);
    file->modified.tv_nsec = le32(answer.data + at->modified + sizeof(uint64_t));
    file->size = le64(answer.data + at->size);
    file->has_size = S_ISREG(mode);
}

static void answer_see(struct input *file, const struct trace_event *event)
{
    file->was_found = true;
    if (event->code == SYS_stat || event->code == SYS_lstat || event->code == SYS_fstat)
        stat_see(file, event->output[1], &of_stat);
    else if (event->code == SYS_newfstatat)
        stat_see(file, event->output[2], &of_stat);
    else if (event->code == SYS_statx)
        stat_see(file, event->output[4], &of_statx);
}

/* An empty path stands for the descriptor before it. */
static char *path_at(const struct reader *r, const struct call_info *info, int argument)
{
    const struct trace_event *event = r->event;
    const bool has_directory = argument && KIND_OF(info->argument[argument - 1]) == KIND_FD;
    const int64_t directory = has_directory ? (int32_t)event->argument[argument - 1] : AT_FDCWD;
    if (directory != AT_FDCWD && !event->input[argument].length) {
        const struct flow_file *file = flow_lookup(r->flow, event->process, directory).file;
        return file && !file->nameless ? xstrdup(file->path) : NULL;
    }
    return flow_lookup_path(r->flow, event->process, directory, event->input[argument]);
}

static void paths_see(struct reader *r, const struct call_info *info)
{
    const struct trace_event *event = r->event;
    const bool is_change = changes_paths(event);
    const bool is_denied = event->result == -EACCES && !is_change;
    if (event->result < 0 && event->result != -ENOENT && !is_denied) /* `mkdir -p` tries each parent too. */
        return;

    for (int i = 0; i < (int)(sizeof info->argument / sizeof *info->argument); i++) {
        const bool counts = KIND_OF(info->argument[i]) == KIND_PATH && !is_left_alone(event, i);
        char *path = counts && (is_change || r->is_wanted) ? path_at(r, info, i) : NULL;
        if (!path)
            continue;

        struct input *file = input_make(r->all, path);
        file->was_created |= is_change && event->result >= 0;
        if (is_change)
            file->is_output = true;
        else if (is_denied)
            file->was_denied = true;
        else if (event->result < 0)
            file->was_missed = true;
        else
            answer_see(file, event);
        free(path);
    }
}

/* An execve has a record of its own, and a second one if it fails. */
static void exec_see(struct reader *r)
{
    const struct trace_event *event = r->event;
    struct input *last = map_get(&r->executed, event->process);
    if (event->code == TRACE_EXEC_FAILED && last)
        last->failed_execs++;
    if (event->code != TRACE_EXEC)
        return;

    char *path = flow_lookup_path(r->flow, event->process, AT_FDCWD, event->field_bytes[0]);
    if (path) {
        last = input_make(r->all, path);
        last->execs++;
        map_put(&r->executed, event->process, last);
    }
    free(path);
}

static struct input *input_of(struct reader *r, int argument, uint64_t *offset)
{
    const struct flow_target target = flow_lookup(r->flow, r->event->process, r->event->argument[argument]);
    if (offset)
        *offset = target.offset;
    return target.file ? opened_make(r->all, target.file) : NULL;
}

/* The argument with a descriptor whose bytes the call used, but did not record; else -1. */
static int unseen_source(const struct trace_event *event)
{
    switch (event->code) {
    case SYS_copy_file_range:
    case SYS_splice: return 0;
    case SYS_sendfile: return 1;
    case SYS_mmap: return event->argument[3] & MAP_ANONYMOUS || event->output[0].length ? -1 : 4;
    default: return -1;
    }
}

static void descriptor_see(struct reader *r)
{
    const struct trace_event *event = r->event;
    struct input *file;
    uint64_t offset;
    if (event->code == SYS_fstat && (file = input_of(r, 0, NULL))) {
        answer_see(file, event);
    } else if (event->code == SYS_getdents64 && !event->result && (file = input_of(r, 0, NULL))) {
        file->is_listed = true;
    } else if (event->code == SYS_read && !event->result && (file = input_of(r, 0, &offset))) {
        const bool is_at_end = !file->mode && offset == file->content.shape.size;
        file->size = is_at_end ? offset : file->size;
        file->has_size |= is_at_end;
    } else if (unseen_source(event) >= 0 && (file = input_of(r, unseen_source(event), NULL))) {
        file->has_unseen_reads = true;
    }
}

/* ---- the run ---- */

static bool descends_from(const struct store_process *all, size_t count, uint32_t number, uint32_t root)
{
    const struct store_process *p = store_process_find(all, count, number);
    while (p && p->number > root && p->parent < p->number)
        p = store_process_find(all, count, p->parent);
    return p && p->number == root;
}

static bool events_read(struct inputs *all, struct store *s, uint32_t root, struct drd_error *e)
{
    char names[TEXT_MAX];
    struct trace_event event;
    const struct store_process *process = NULL;
    size_t processes = 0;
    struct reader r = {.all = all, .event = &event, .lacks_secrets = mask_missing(s, names, sizeof names)};
    struct timeline *timeline = store_processes(s, &process, &processes, e) ? timeline_open(s, e) : NULL;
    int more = -1;
    r.flow = flow_create(&(struct flow_handler){.context = &r, .read = on_read, .listed = on_listed});
    while (timeline && (more = timeline_next(timeline, &event, e)) > 0) {
        const struct call_info *info = event.complete ? call_info(event.code) : NULL;
        r.is_wanted = !root || descends_from(process, processes, event.process, root);
        if (info) /* The flow would have followed a chdir(2) already. */
            paths_see(&r, info);
        if (info && r.is_wanted && event.result >= 0)
            descriptor_see(&r);
        if (r.is_wanted)
            exec_see(&r);
        flow_event(r.flow, &event);
    }
    map_fini(&r.executed);
    flow_destroy(r.flow);
    timeline_close(timeline);
    return more == 0;
}

bool inputs_read(struct inputs *all, const char *run, uint32_t root, struct drd_error *e)
{
    *all = (struct inputs){.spill.descriptor = temporary_descriptor()};
    if (all->spill.descriptor < 0)
        all->spill.error = errno;

    struct store *s = store_open(run, STORE_READ, e);
    if (s)
        mask_reveal(s, true);
    const bool is_read = s && events_read(all, s, root, e);
    store_close(s);
    if (is_read && all->spill.error)
        return error_set(e, DRD_EXIT_FATAL, "cannot write a temporary file in %s: %s; set TMPDIR to another directory",
                         temporary_directory(), strerror(all->spill.error));
    return is_read;
}

void inputs_fini(struct inputs *all)
{
    for (size_t i = 0; i < all->count; i++) {
        filedata_fini(&all->item[i]->content);
        free(all->item[i]->path);
    }
    free(all->item);
    map_free(&all->by_path);
    if (all->spill.descriptor >= 0)
        close(all->spill.descriptor);
}

bool inputs_is_output(const struct inputs *all, const char *path)
{
    for (size_t length = strlen(path); length > 0; length--) {
        const bool ends_name = !path[length] || path[length] == '/';
        const struct input *above = ends_name ? map_get(&all->by_path, map_key(path, length)) : NULL;
        if (above && above->is_output)
            return true;
    }
    return false;
}

bool inputs_has_output_below(const struct inputs *all, const char *directory)
{
    for (size_t i = 0; i < all->count; i++)
        if (all->item[i]->is_output && text_is_below(all->item[i]->path, directory))
            return true;
    return false;
}

const char *inputs_missed_name(const struct inputs *all, char *const *name)
{
    for (; *name; name++) {
        bool was_missed = false;
        bool was_found = false;
        for (size_t i = 0; i < all->count; i++) {
            const struct input *file = all->item[i];
            if (S_ISDIR(file->mode) || !text_is(text_base_name(file->path), *name))
                continue;
            was_missed |= file->was_missed || file->was_denied || file->failed_execs;
            was_found |= file->was_found || file->is_output || file->execs > file->failed_execs;
        }
        if (was_missed && !was_found)
            return *name;
    }
    return NULL;
}

bool inputs_bytes(const struct inputs *all, const struct input *file, uint64_t offset, void *out, size_t length)
{
    size_t copied = 0; /* No byte is in two changes, because a read fills only gaps. */
    for (const struct filedata_change *c = file->content.change; c < file->content.change + file->content.changes;
         c++) {
        const uint64_t from = MAX(c->range.from, offset);
        const uint64_t to = MIN(c->range.to, offset + length);
        if (c->kind != FILEDATA_DATA || from >= to)
            continue;
        if (file_read_at(all->spill.descriptor, (uint8_t *)out + (from - offset), to - from,
                         c->spilled + (from - c->range.from)))
            copied += to - from;
    }
    return copied == length;
}
