#include "checkout/names.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

#define COMMIT_INTERVAL UINT64_C(5000000000) /* ns: of ext4's journal, as in the simulator */

static const struct filedata_range everything = {0, FILEDATA_END};
static const struct filedata_when at_once = {.is_durable = true};

static struct disk_name *name_find(const struct names *n, const char *path, size_t length)
{
    return map_get(&n->by_path, map_key(path, length));
}

static struct disk_name *name_make(struct names *n, const char *path)
{
    struct disk_name *name = name_find(n, path, strlen(path));
    if (name)
        return name;

    name = xcalloc(1, sizeof *name);
    name->path = xstrdup(path);
    map_put(&n->by_path, map_text_key(path), name);
    return name;
}

struct disk_file *names_file(const struct names *n, const char *path)
{
    const struct disk_name *name = name_find(n, path, strlen(path));
    return name ? name->file : NULL;
}

bool names_is_absent(const struct names *n, const char *path)
{
    const struct disk_name *name = name_find(n, path, strlen(path));
    if (name)
        return !name->file;

    const char *slash = strrchr(path, '/');
    const struct disk_name *parent = slash ? name_find(n, path, (size_t)(slash - path)) : NULL;
    return parent && parent->file && parent->file->is_new;
}

struct disk_file *names_new_file(struct names *n, bool is_new)
{
    struct disk_file *file = xcalloc(1, sizeof *file);
    file->is_new = is_new;
    file->next = n->files;
    n->files = file;
    if (!is_new)
        filedata_forget(&file->content, everything, at_once);
    return file;
}

static void name_assign(struct names *n, struct disk_name *name, struct disk_file *file)
{
    struct disk_file *before = name->file;
    name->file = file;
    if (n->changed && before != file)
        n->changed(n->context, name->path, before, file);
}

void names_observe(struct names *n, const char *path, struct disk_file *file)
{
    name_assign(n, name_make(n, path), file);
}

void names_set(struct names *n, const char *path, struct disk_file *file)
{
    struct disk_name *name = name_make(n, path);
    if (n->is_journaled)
        *ARRAY_ADD(n->journal, n->changes) = (struct name_change){name, name->file, n->now};
    name_assign(n, name, file);
}

static void children_move(struct names *n, const char *from, const char *to)
{
    const size_t length = strlen(from);
    struct disk_name **child = NULL;
    size_t children = 0;
    for (size_t i = 0; i < n->by_path.capacity; i++) {
        struct disk_name *name = n->by_path.slot[i].value;
        if (name && name->file && !strncmp(name->path, from, length) && name->path[length] == '/')
            *ARRAY_ADD(child, children) = name;
    }

    for (size_t i = 0; i < children; i++) {
        char *path = xasprintf("%s%s", to, child[i]->path + length);
        names_set(n, path, child[i]->file);
        names_set(n, child[i]->path, NULL);
        free(path);
    }
    free(child);
}

void names_move(struct names *n, const char *from, const char *to)
{
    struct disk_file *file = names_file(n, from);
    if (!file) {
        file = names_new_file(n, false);
        names_observe(n, from, file);
    }
    if (file->is_directory || !file->is_new)
        children_move(n, from, to);
    names_set(n, to, file);
    names_set(n, from, NULL);
}

void names_commit(struct names *n)
{
    n->changes = 0;
}

void names_drop_unsynced(struct names *n, bool may_survive)
{
    for (size_t i = n->changes; i-- > 0 && n->journal[i].time + COMMIT_INTERVAL >= n->now;) {
        struct disk_name *name = n->journal[i].name;
        if (!may_survive)
            name->file = n->journal[i].before;
        else if (name->file)
            filedata_forget(&name->file->content, everything, at_once);
    }
    n->changes = 0;
}

void names_fini(struct names *n)
{
    for (size_t i = 0; i < n->by_path.capacity; i++) {
        struct disk_name *name = n->by_path.slot[i].value;
        if (name)
            free(name->path);
        free(name);
    }
    while (n->files) {
        struct disk_file *file = n->files;
        n->files = file->next;
        filedata_fini(&file->content);
        free(file);
    }
    map_fini(&n->by_path);
    free(n->journal);
}
