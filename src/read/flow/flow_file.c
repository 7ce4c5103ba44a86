#include "flow/flow_internal.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define CLOSED_MOST 1024 /* files */

const char *flow_path_local(const char *path)
{
    const char *slash = strchr(path, '/');
    return slash && slash > path && slash[-1] == ':' ? slash : path;
}

/* The files of the kernel hold no data of a node, and readers know them by their paths. */
static bool is_of_kernel(const char *path)
{
    const bool is_device = !strncmp(path, "/dev/", 5) && strncmp(path, "/dev/shm", 8) != 0;
    return is_device || !strncmp(path, "/proc/", 6) || !strncmp(path, "/sys/", 5);
}

/* Containers of one image all have their data at the same path. Takes `path`. */
static char *path_on_host(const struct process *p, char *path)
{
    if (!p->host || is_of_kernel(path))
        return path;
    char *named = xasprintf("%s:%s", p->host, path);
    free(path);
    return named;
}

static const char *path_base(const struct process *p, int64_t directory)
{
    struct description *d = directory == AT_FDCWD ? NULL : flow_description(p, directory);
    if (d && d->file)
        return d->file->path;
    return p->cwd ? p->cwd : "";
}

char *flow_path(const struct process *p, int64_t directory, struct trace_bytes path)
{
    size_t length = path.data ? strnlen((const char *)path.data, path.length) : 0;
    if (length > PATH_MAX)
        return NULL;
    const char *base = length && path.data[0] == '/' ? "" : flow_path_local(path_base(p, directory));
    size_t base_length = strlen(base);
    char *absolute = xmalloc(base_length + length + 3);
    absolute[0] = '/'; /* also when nothing is known of the working directory */
    memcpy(absolute + 1, base, base_length);
    absolute[1 + base_length] = '/';
    if (length)
        memcpy(absolute + base_length + 2, path.data, length);
    absolute[base_length + length + 2] = '\0';
    text_path_normalize(absolute);
    return path_on_host(p, absolute);
}

/* Another descriptor may sync what was written through a closed one, or repeat a sync that has failed. */
static void closed_keep(struct flow *f, struct flow_file *file)
{
    const bool has_writes = file->unsynced.dirty.count || file->unsynced.lost.count;
    if (file->named && has_writes && f->closed.count < CLOSED_MOST)
        map_put(&f->closed, map_text_key(file->path), xmemdup(&file->unsynced, sizeof file->unsynced));
    else
        unsynced_fini(&file->unsynced);
}

static void closed_free(struct unsynced_writes *closed)
{
    if (closed)
        unsynced_fini(closed);
    free(closed);
}

void flow_closed_fini(struct flow *f)
{
    for (size_t i = 0; i < f->closed.capacity; i++)
        closed_free(f->closed.slot[i].value);
    map_fini(&f->closed);
}

struct flow_file *flow_file_open(struct flow *f, const char *path)
{
    struct flow_file *file = map_get(&f->files, map_text_key(path));
    if (file)
        return file->references++, file;
    file = xcalloc(1, sizeof *file);
    *file = (struct flow_file){.path = xstrdup(path), .named = true, .references = 1};
    struct unsynced_writes *closed = map_remove(&f->closed, map_text_key(path));
    if (closed)
        file->unsynced = *closed;
    free(closed);
    map_put(&f->files, map_text_key(path), file);
    return file;
}

void flow_file_unref(struct flow *f, struct flow_file *file)
{
    if (!file || --file->references)
        return;
    if (file->named)
        map_remove(&f->files, map_text_key(file->path));
    if (f->on.file_freed)
        f->on.file_freed(f->on.context, file);
    closed_keep(f, file);
    free(file->path);
    free(file);
}

const struct unsynced_writes *flow_unsynced(const struct flow *f, const char *path)
{
    const struct flow_file *file = map_get(&f->files, map_text_key(path));
    return file ? &file->unsynced : map_get(&f->closed, map_text_key(path));
}

void flow_file_forget(struct flow *f, const char *path)
{
    struct flow_file *file = map_remove(&f->files, map_text_key(path));
    if (file)
        file->named = false;
    closed_free(map_remove(&f->closed, map_text_key(path)));
}

void flow_file_rename(struct flow *f, const char *from, const char *to)
{
    flow_file_forget(f, to);
    struct unsynced_writes *closed = map_remove(&f->closed, map_text_key(from));
    if (closed)
        map_put(&f->closed, map_text_key(to), closed);
    struct flow_file *file = map_remove(&f->files, map_text_key(from));
    if (!file)
        return;
    map_put(&f->files, map_text_key(to), file);
    char *path = xstrdup(to);
    free(file->path);
    file->path = path;
}
