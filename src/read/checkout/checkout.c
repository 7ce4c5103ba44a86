#include "checkout/checkout.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "checkout/rebuild.h"
#include "flow/flow.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/file.h"

/* A name that belongs to the node. */
struct entry {
    const char *path; /* without a host */
    const struct disk_file *file;
};

struct selection {
    struct entry *entry; /* in order of their paths */
    size_t count;
    size_t root; /* the length of their common directory, with its slash */
};

/* ---- which files ---- */

static size_t directory_length(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? (size_t)(slash - path) + 1 : 0;
}

static void entry_add(struct selection *s, const struct disk_name *name)
{
    const char *path = flow_path_local(name->path);
    if (*path == '/' && path[1])
        *ARRAY_ADD(s->entry, s->count) = (struct entry){path, name->file};
}

static void root_find(struct selection *s)
{
    s->root = s->count ? directory_length(s->entry[0].path) : 0;
    for (size_t i = 1; i < s->count; i++) {
        while (strncmp(s->entry[0].path, s->entry[i].path, s->root) != 0) {
            do
                s->root--;
            while (s->entry[0].path[s->root - 1] != '/');
        }
    }
}

static int entry_compare(const void *a, const void *b)
{
    return strcmp(((const struct entry *)a)->path, ((const struct entry *)b)->path);
}

/* Files that the node only read count if they are among its own, as a snapshot from before the run is. */
static bool is_beside_own(const struct selection *s, size_t own, const struct disk_name *name)
{
    const char *path = flow_path_local(name->path);
    for (size_t i = 0; i < own; i++) {
        const size_t length = directory_length(s->entry[i].path);
        if (length > 1 && !strncmp(path, s->entry[i].path, length))
            return true;
    }
    return false;
}

static void files_select(struct selection *s, const struct names *names)
{
    const struct map *all = &names->by_path;
    for (size_t i = 0; i < all->capacity; i++) {
        const struct disk_name *name = all->slot[i].value;
        const struct disk_file *file = name ? name->file : NULL;
        if (file && file->is_changed && !file->is_special && !file->is_directory)
            entry_add(s, name);
    }
    root_find(s);

    const size_t own = s->count;
    for (size_t i = 0; i < all->capacity; i++) {
        const struct disk_name *name = all->slot[i].value;
        const struct disk_file *file = name ? name->file : NULL;
        if (!file || file->is_special)
            continue;
        const bool is_wanted = file->is_directory ? file->is_changed : file->is_read && !file->is_changed;
        if (is_wanted && is_beside_own(s, own, name))
            entry_add(s, name);
    }
    if (s->count)
        qsort(s->entry, s->count, sizeof *s->entry, entry_compare);
}

/* ---- output ---- */

static bool directory_check(const char *path, struct drd_error *e)
{
    DIR *directory = opendir(path);
    if (!directory && errno == ENOENT)
        return true;
    if (!directory)
        return error_set(e, DRD_EXIT_FATAL, "cannot use %s: %s; name a new directory", path, strerror(errno));

    bool is_empty = true;
    for (const struct dirent *entry; is_empty && (entry = readdir(directory));)
        is_empty = !strcmp(entry->d_name, ".") || !strcmp(entry->d_name, "..");
    closedir(directory);
    return is_empty || error_set(e, DRD_EXIT_FATAL, "%s is not empty; name a new directory", path);
}

/* The flow's paths have no "..", and no symbolic link is made, so nothing is written outside the directory. */
static bool entry_write(const struct rebuild *disk, const struct disk_file *file, char *path)
{
    file_parents_make(path);
    if (file->is_directory)
        return file_directory_make(path);

    const int descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (descriptor < 0)
        return false;
    if (filedata_save(&file->content, &disk->spill, descriptor))
        return !close(descriptor);

    const int error = errno;
    close(descriptor);
    errno = error;
    return false;
}

static bool selection_write(const struct selection *s, const struct rebuild *disk, const char *directory,
                            struct checkout *out, struct drd_error *e)
{
    bool ok = true;
    out->root = xstrndup(s->entry[0].path, s->root > 1 ? s->root - 1 : 1);
    for (const struct entry *entry = s->entry; ok && entry < s->entry + s->count; entry++) {
        const struct filedata *content = &entry->file->content;
        char *path = xasprintf("%s/%s", directory, entry->path + s->root);
        ok = entry_write(disk, entry->file, path) ||
             error_set(e, DRD_EXIT_FATAL, "cannot write %s: %s", path, strerror(errno));
        free(path);
        if (entry->file->is_directory)
            continue;
        *ARRAY_ADD(out->file, out->files) = (struct checkout_file){.name = xstrdup(entry->path + s->root),
                                                                   .size = content->shape.size,
                                                                   .unsynced = entry->file->unsynced,
                                                                   .missing = filedata_missing(content),
                                                                   .has_size = filedata_has_size(content),
                                                                   .is_mapped = entry->file->is_mapped};
    }
    return ok;
}

static bool disk_write(struct rebuild *disk, const struct checkout_request *request, const char *node,
                       struct checkout *out, struct drd_error *e)
{
    for (struct disk_file *file = disk->names.files; file; file = file->next)
        file->unsynced = filedata_unsynced(&file->content);
    if (request->is_durable)
        rebuild_lose_power(disk, false);

    struct selection selection = {0};
    files_select(&selection, &disk->names);
    if (!selection.count)
        return error_set(e, DRD_EXIT_NOTHING, "%s had %s no file at this event; try a later event", node,
                         request->is_durable ? "synced" : "written");

    const bool ok = selection_write(&selection, disk, request->directory, out, e);
    free(selection.entry);
    return ok;
}

bool checkout_write(struct store *s, const struct checkout_request *request, struct checkout *out, struct drd_error *e)
{
    *out = (struct checkout){0};
    if (!store_has(s, STORE_STREAMS))
        return error_set(e, DRD_EXIT_FATAL, "this run holds no data of files; use the original recording");

    const struct store_process *process = NULL;
    struct rebuild_moment until = {.sequence = request->sequence};
    if (!directory_check(request->directory, e) || !store_processes(s, &process, &until.processes, e))
        return false;
    until.process = process;
    until.of = store_process_find(process, until.processes, request->process);

    struct rebuild disk = {.spill.descriptor = -1};
    const bool ok = until.of ? rebuild_read(&disk, s, &until, e) && disk_write(&disk, request, until.of->node, out, e)
                             : error_set(e, DRD_EXIT_FATAL, "the run has no process %u", request->process);
    rebuild_fini(&disk);
    return ok;
}

bool checkout_is_complete(const struct checkout_file *file)
{
    return file->has_size && !file->missing && !file->is_mapped;
}

void checkout_fini(struct checkout *c)
{
    for (size_t i = 0; i < c->files; i++)
        free(c->file[i].name);
    free(c->file);
    free(c->root);
}
