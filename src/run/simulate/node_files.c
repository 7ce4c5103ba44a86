#include "simulate/node_files.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "simulate/files.h"
#include "simulate/start.h"
#include "simulate/tree_internal.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/monotonic.h"

#define BUSY (10 * MILLISECOND) /* several syncs */

struct file_search {
    struct machine *machine;
    uint32_t node;
    char *found;
    struct file_look *look;
    struct map open; /* by inode number */
};

static void directory_visit(const struct inode *directory, const char *path,
                            void (*visit)(void *context, struct inode *i, const char *path), void *context)
{
    for (const struct entry *e = directory->entry; e < directory->entry + directory->entries; e++) {
        if (!e->inode)
            continue;
        char *below = xasprintf("%s/%s", path, e->name);
        if (S_ISDIR(e->inode->mode))
            directory_visit(e->inode, below, visit, context);
        visit(context, e->inode, below);
        free(below);
    }
}

void files_visit(const struct machine *m, void (*visit)(void *context, struct inode *i, const char *path),
                 void *context)
{
    directory_visit(m->tree, "", visit, context);
}

char *file_family(const char *path)
{
    char *family = xstrdup(path);
    char *to = family;
    for (const char *at = path; *at;) {
        size_t length = 1;
        while (isalnum((unsigned char)*at) && isalnum((unsigned char)at[length]))
            length++;
        if (strcspn(at, "0123456789") >= length)
            to = mempcpy(to, at, length);
        at += length;
    }
    *to = '\0';
    return family;
}

static void made_visit(void *context, struct inode *i, const char *path)
{
    struct file_search *s = context;
    const bool is_own = i->made_by == s->node && !i->has_several_nodes;
    if (s->found || !is_own || start_has_output(s->machine, s->node, i))
        return;
    if (!S_ISDIR(i->mode) || directory_empty(s->machine, i))
        s->found = xstrdup(path);
}

char *node_file_made(struct machine *m, uint32_t node)
{
    struct file_search s = {.machine = m, .node = node};
    files_visit(m, made_visit, &s);
    return s.found;
}

static bool is_data(const struct file_search *s, const struct inode *i)
{
    return S_ISREG(i->mode) && i->node == s->node && !start_has_output(s->machine, s->node, i);
}

static void inherited_visit(void *context, struct inode *i, const char *path)
{
    struct file_search *s = context;
    if (!s->found && i->host && is_data(s, i))
        s->found = xstrdup(path);
}

char *node_file_inherited(struct machine *m, uint32_t node)
{
    struct file_search s = {.machine = m, .node = node};
    files_visit(m, inherited_visit, &s);
    return s.found;
}

/* A file that the nodes share stays in the list, and is never judged. Otherwise it would seem to have been deleted. */
static void look_visit(void *context, struct inode *i, const char *path)
{
    struct file_search *s = context;
    if (!is_data(s, i) && !i->has_several_nodes)
        return;
    char *family = file_family(path);
    *ARRAY_ADD(s->look->file, s->look->files) = (struct looked_file){
        .path = map_text_key(path),
        .family = map_text_key(family),
        .inode = i->number,
        .size = i->size,
        .is_open = map_get(&s->open, i->number) || i->unsynced.is_watched,
        .is_busy = i->has_several_nodes || timespec_ns(tree_time(s->machine)) < timespec_ns(i->modified) + BUSY,
    };
    free(family);
}

static void open_files_add(struct map *open, const struct descriptors *all)
{
    for (int fd = 0; fd < all->count; fd++) {
        struct file *f = all->at[fd].file;
        if (f && f->kind == &file_regular && (f->flags & O_ACCMODE) != O_RDONLY)
            map_put(open, f->inode->number, f);
    }
}

struct file_look *node_files_look(struct machine *m, uint32_t node)
{
    struct file_search s = {.machine = m, .node = node, .look = xcalloc(1, sizeof *s.look)};
    s.look->starts = m->node[node].operated.restarts;
    for (const struct process *p = m->processes; p; p = p->next) {
        if (p->node == node && p->state == PROCESS_ALIVE)
            open_files_add(&s.open, p->descriptors);
    }
    files_visit(m, look_visit, &s);
    map_fini(&s.open);
    return s.look;
}
