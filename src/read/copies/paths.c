/* The names of files: a copy ends with the last name of its file, and a power failure can undo changes of names. */
#include <stdlib.h>
#include <string.h>

#include "copies/tracker.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define SAME_REMOVAL UINT64_C(1000000000) /* ns between the removal of a file and that of its directory */

static bool is_below(const char *path, const char *directory)
{
    return path && text_is_below(path, directory);
}

static void path_set(struct tracked_file *f, const char *path)
{
    char *copy = xstrdup(path);
    free(f->path);
    f->path = copy;
}

/* The file has lost this name and has a hard link left. */
static void path_replace(const struct tracker *t, struct tracked_file *f, const char *lost)
{
    const struct map *all = &t->disk.names.by_path;
    for (size_t i = 0; i < all->capacity && !strcmp(f->path, lost); i++) {
        const struct disk_name *name = all->slot[i].value;
        if (name && name->file == f->disk)
            path_set(f, name->path);
    }
}

static void name_lose(struct tracker *t, struct tracked_file *f, const char *path, bool is_replaced)
{
    if (--f->names) {
        path_replace(t, f, path);
        return;
    }
    f->unnamed = t->now;
    f->unnamed_by = is_replaced ? COPY_REPLACED : COPY_REMOVED;
    if (t->is_undoing) {
        f->unnamed_by = COPY_NAME_UNDONE;
        f->fault = t->all->fault[t->all->faults - 1];
    } else if (t->event->result < 0) { /* A call did not find it. */
        f->unnamed_by = COPY_MISSING;
    }
    tracker_settle(t, f, f->unnamed_by);
}

static void directory_removed(struct tracker *t, const char *path)
{
    for (size_t i = 0; i < t->all->count; i++) {
        struct copy *c = &t->all->copy[i];
        const bool is_same_removal =
            c->end == COPY_REMOVED && c->ended.process == t->now.process && c->ended.time + SAME_REMOVAL >= t->now.time;
        if (is_same_removal && is_below(t->holder[i]->path, path)) {
            free(c->directory);
            c->directory = xstrdup(path);
        }
    }
}

void paths_changed(void *context, const char *path, struct disk_file *before, struct disk_file *now)
{
    struct tracker *t = context;
    const bool is_change = !t->is_undoing && t->event->result >= 0;
    if (is_change && t->is_of_node)
        *ARRAY_ADD(t->renaming, t->renamings) = (struct renaming){xstrdup(path), before, t->now};

    if (now) {
        struct tracked_file *f = tracker_file(now);
        f->names++;
        path_set(f, path);
        tracker_settle(t, f, COPY_KEPT);
    }
    if (before)
        name_lose(t, tracker_file(before), path, now != NULL);
    if (is_change && (t->event->code == SYS_rmdir || t->event->code == SYS_unlinkat))
        directory_removed(t, path);
}

static bool is_same_call(const struct renaming *a, const struct renaming *b)
{
    return a->at.process == b->at.process && a->at.sequence == b->at.sequence;
}

/* Undoes all that the node's latest call on this path did to names: a rename changes two or more. */
void paths_undo(struct tracker *t, const char *node, const char *path)
{
    size_t end = t->renamings;
    for (; end; end--) {
        const struct renaming *r = &t->renaming[end - 1];
        if (r->path && !strcmp(r->path, path) && !strcmp(r->at.process->node, node))
            break;
    }
    if (!end)
        return;

    const struct renaming call = t->renaming[end - 1];
    while (end < t->renamings && is_same_call(&t->renaming[end], &call))
        end++;
    t->is_undoing = true;
    for (; end && is_same_call(&t->renaming[end - 1], &call); end--) {
        struct renaming *r = &t->renaming[end - 1];
        if (r->path)
            names_observe(&t->disk.names, r->path, r->before);
        free(r->path);
        r->path = NULL;
    }
    t->is_undoing = false;
}

void paths_synced(struct tracker *t, const struct disk_file *directory)
{
    const char *path = ((const struct tracked_file *)directory->user)->path;
    if (!path || (directory->is_new && !directory->is_directory))
        return;
    for (const struct disk_file *file = t->disk.names.files; file; file = file->next) {
        struct tracked_file *f = file->user;
        const bool is_open = f && f->names && !f->name_synced.process;
        if (is_open && is_below(f->path, path) && !strchr(f->path + strlen(path) + 1, '/'))
            f->name_synced = t->now;
    }
}
