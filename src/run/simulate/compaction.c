#include "simulate/compaction.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/map.h"

#define SHRINK_LEAST 64 /* bytes. A file with a term and a vote varies by less. */

struct look_index {
    struct map by_path, by_inode;
};

static struct look_index index_make(const struct file_look *l)
{
    struct look_index x = {0};
    for (size_t i = 0; i < l->files; i++) {
        map_put(&x.by_path, l->file[i].path, &l->file[i]);
        map_put(&x.by_inode, l->file[i].inode, &l->file[i]);
    }
    return x;
}

static void index_fini(struct look_index *x)
{
    map_fini(&x->by_path);
    map_fini(&x->by_inode);
}

/* A file may have been renamed, or replaced. */
static const struct looked_file *counterpart_find(const struct look_index *x, const struct looked_file *f)
{
    return map_get(&x->by_inode, f->inode) ?: map_get(&x->by_path, f->path);
}

/* A preallocated segment is truncated when it is closed. */
static bool has_lost_bytes(const struct looked_file *old, const struct looked_file *now)
{
    if (old->is_busy || !old->size)
        return false;
    if (!now)
        return true;
    const bool is_sealed = old->is_open && !now->is_open;
    return !now->is_busy && !is_sealed && now->size + SHRINK_LEAST <= old->size;
}

struct family_look {
    bool is_log;
    size_t finished; /* new files */
};

static struct family_look *family_of(struct map *families, const struct looked_file *f)
{
    if (!map_get(families, f->family))
        map_put(families, f->family, xcalloc(1, sizeof(struct family_look)));
    return map_get(families, f->family);
}

/* Marks the files of logs. Returns whether another family has a new, finished file. */
static bool families_sort(struct file_look *now, const struct look_index *before, size_t writes)
{
    struct map families = {0};
    for (size_t i = 0; i < now->files; i++) {
        const struct looked_file *f = &now->file[i];
        const struct looked_file *old = counterpart_find(before, f);
        struct family_look *family = family_of(&families, f);
        const bool is_new = !old || !old->size;
        const bool was_in_use = !is_new && (old->is_log || old->is_open || f->size > old->size);
        family->finished += is_new && f->size && !f->is_busy;
        family->is_log |= was_in_use || (f->is_open && !f->is_busy);
        family->is_log |= 2 * family->finished >= writes; /* Some stores have a file for each entry or key. */
    }

    bool has_snapshot = false;
    for (size_t i = 0; i < now->files; i++) {
        const struct family_look *family = family_of(&families, &now->file[i]);
        now->file[i].is_log = family->is_log;
        has_snapshot |= family->finished && !family->is_log;
    }
    map_free(&families);
    return has_snapshot;
}

static void busy_files_defer(struct file_look *now, const struct look_index *before)
{
    for (size_t i = 0; i < now->files; i++) {
        struct looked_file *f = &now->file[i];
        if (!f->is_busy)
            continue;
        const struct looked_file *old = counterpart_find(before, f);
        f->size = old ? old->size : 0;
        f->is_open = old && old->is_open;
        f->is_busy = !old || old->is_busy;
    }
}

bool file_look_advance(struct file_look *now, const struct file_look *before, size_t writes)
{
    if (now->starts != before->starts) /* Recovery rewrites files too. */
        return false;
    struct look_index earlier = index_make(before);
    struct look_index later = index_make(now);

    bool is_compacted = families_sort(now, &earlier, writes);
    for (size_t i = 0; i < before->files; i++)
        is_compacted |= has_lost_bytes(&before->file[i], counterpart_find(&later, &before->file[i]));

    busy_files_defer(now, &earlier);
    index_fini(&earlier);
    index_fini(&later);
    return is_compacted;
}

void file_look_free(struct file_look *l)
{
    if (l)
        free(l->file);
    free(l);
}
