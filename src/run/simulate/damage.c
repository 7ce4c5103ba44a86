#include "simulate/damage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "simulate/chance.h"
#include "simulate/tree_internal.h"
#include "util/alloc.h"

struct synced_file {
    const char *name;
    struct inode *inode;
};

struct synced_files {
    struct synced_file *file;
    size_t count;
};

/* Of the synced part. Logs are often preallocated with zeros, where damage would mean nothing. */
static uint64_t used_size(const struct inode *i)
{
    uint64_t size = i->shared || i->size < i->written ? i->size : i->written;
    if (i->dirty && i->durable_size < size)
        size = i->durable_size;
    while (size && !i->data[size - 1])
        size--;
    return size;
}

/* `name` is "" for any. Directories are visited in the order of their names, so a seed always means the same file. */
static void files_collect(const struct inode *directory, uint32_t node, const char *name, struct synced_files *out)
{
    for (const struct entry *e = directory->entry; e < directory->entry + directory->entries; e++) {
        struct inode *i = e->inode;
        if (i && S_ISDIR(i->mode))
            files_collect(i, node, name, out);
        const bool is_synced = i && S_ISREG(i->mode) && i->loaded && i->synced_by == node;
        if (is_synced && (!*name || !strcmp(name, e->name)) && used_size(i))
            *ARRAY_ADD(out->file, out->count) = (struct synced_file){e->name, i};
    }
}

static void file_damage(struct machine *m, struct inode *i, bool truncates, struct chance *c)
{
    struct task *asking = m->asking;
    uint64_t at = chance_below(c, used_size(i));
    while (!i->data[at])
        at++;

    m->asking = NULL; /* No node makes this change, so no power failure undoes it. */
    durable_done(i);
    durable_note(m, i->synced_by, i,
                 (struct disk_effect){.kind = truncates ? DISK_TRUNCATED : DISK_FLIPPED, .from = at});
    if (truncates)
        content_cut(m, i, at);
    else
        i->data[at] ^= (uint8_t)(1u << chance_below(c, 8));
    m->asking = asking;
}

/* A name that does not fit the fault's text is left out. */
static void name_note(struct fault *f, const char *name)
{
    const char *how = f->truncates ? "truncate" : "flip";
    const size_t length = (size_t)snprintf(f->how, sizeof f->how, "%s %" PRId64 " %s", how, f->value, name);
    if (length >= sizeof f->how || name[strcspn(name, " \t\r\n#")])
        *f->how = '\0';
}

bool damage_do(struct machine *m, uint32_t node, struct fault *f, struct drd_error *e)
{
    const char *name = fault_damaged_file(f);
    struct synced_files all = {0};
    files_collect(m->tree, node, name, &all);
    if (!all.count)
        return error_set(e, DRD_EXIT_FATAL, "node %s has not synced %s%s", m->node[node].name,
                         *name ? "a file named " : "any file", name);

    struct chance c;
    chance_init(&c, (uint64_t)f->value, 0x64);
    const struct synced_file *file = &all.file[chance_below(&c, all.count)];
    chance_init(&c, (uint64_t)f->value, 0x65); /* The place is the same with and without the file's name. */
    file_damage(m, file->inode, f->truncates, &c);
    name_note(f, file->name);
    free(all.file);
    return true;
}

bool damage_admits(struct machine *m, uint32_t node)
{
    size_t stores = 0;
    size_t damaged = 0;
    for (uint32_t n = 1; n < m->nodes; n++) {
        struct synced_files all = {0};
        files_collect(m->tree, n, "", &all);
        free(all.file);
        stores += all.count || m->node[n].disk.is_damaged;
        damaged += m->node[n].disk.is_damaged;
    }
    m->node[node].disk.is_damaged |= 2 * (damaged + 1) < stores;
    return m->node[node].disk.is_damaged;
}
