#include "simulate/damage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "simulate/chance.h"
#include "simulate/node_files.h"
#include "simulate/start.h"
#include "simulate/tree_internal.h"
#include "util/alloc.h"
#include "util/text.h"

struct candidate {
    char *path;
    struct inode *inode;
    uint64_t size; /* Damage lies below this offset. */
};

struct candidates {
    const struct machine *machine;
    uint32_t node;
    const struct fault *fault;
    struct candidate *file;
    size_t count;
};

/* Logs are often preallocated with zeros, where damage would mean nothing. */
static uint64_t used_size(const struct inode *i)
{
    uint64_t size = 0;
    for (struct page_walk w = {.rest = {0, i->size}}; content_next_page(i, &w);) {
        uint64_t last = MIN(i->size, (w.number + 1) * FILE_PAGE);
        while (last > w.number * FILE_PAGE && !i->data[last - 1])
            last--;
        if (last > w.number * FILE_PAGE)
            size = last;
    }
    return size;
}

static uint64_t next_used(const struct inode *i, uint64_t from)
{
    for (struct page_walk w = {.rest = {from, i->size}}; content_next_page(i, &w);)
        for (uint64_t at = MAX(from, w.number * FILE_PAGE); at < (w.number + 1) * FILE_PAGE; at++)
            if (i->data[at])
                return at;
    return from;
}

/* Damage to a pid file would make a script signal the wrong process. */
static bool is_data_of_node(const struct candidates *all, const struct inode *i, const char *path)
{
    if (i->synced_by == all->node)
        return true;
    if (i->node != all->node)
        return false;
    return !text_ends(path, ".pid") && !start_has_output(all->machine, all->node, i);
}

static void candidate_add(void *context, struct inode *i, const char *path)
{
    struct candidates *all = context;
    if (!S_ISREG(i->mode))
        return;
    if (!i->loaded || !is_data_of_node(all, i, path) || !fault_damages_path(all->fault, path))
        return;
    const uint64_t size = used_size(i);
    if (size)
        *ARRAY_ADD(all->file, all->count) = (struct candidate){xstrdup(path), i, size};
}

static struct candidates candidates_collect(const struct machine *m, uint32_t node, const struct fault *f)
{
    struct candidates all = {.machine = m, .node = node, .fault = f};
    files_visit(m, candidate_add, &all);
    return all;
}

static void candidates_fini(struct candidates *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->file[i].path);
    free(all->file);
}

/* A log with many segments is hit as often as one small file of metadata. */
static const struct candidate *candidate_by_family(const struct candidates *all, struct chance *c)
{
    const struct candidate *best = NULL;
    uint64_t best_family = 0, best_file = 0;
    const uint64_t salt = chance_next(c);
    for (const struct candidate *file = all->file; file < all->file + all->count; file++) {
        char *family = file_family(file->path);
        const uint64_t family_rank = chance_of_text(salt, family), file_rank = chance_next(c);
        free(family);
        if (!best || family_rank > best_family || (family_rank == best_family && file_rank > best_file)) {
            best = file;
            best_family = family_rank;
            best_file = file_rank;
        }
    }
    return best;
}

/* Returns the offset. The seed chooses it unless the fault has one that lies in the file. */
static uint64_t file_damage(struct machine *m, uint32_t node, const struct candidate *file, const struct fault *f)
{
    struct inode *i = file->inode;
    struct chance c;
    chance_seeded(&c, (uint64_t)f->value,
                  STREAM_DAMAGED_PLACE); /* The place is the same with and without the file's name. */
    uint64_t at = next_used(i, chance_below(&c, file->size));
    if (f->has_offset && f->offset < file->size)
        at = f->offset;

    struct task *asking = m->asking;
    m->asking = NULL; /* No node makes this change, so no power failure undoes it. */
    durable_done(i);
    durable_note(m, node, i, (struct disk_effect){.kind = f->truncates ? DISK_TRUNCATED : DISK_FLIPPED, .from = at});
    if (f->truncates)
        content_cut(m, i, at);
    else
        i->data[at] ^= (uint8_t)(1u << chance_below(&c, 8));
    m->asking = asking;
    return at;
}

/* Wildcards replace what a plan cannot hold: blanks, special characters, and the beginning of a very long path. */
static void place_note(struct fault *f, const char *path, uint64_t offset)
{
    const size_t length = strlen(path);
    const bool is_cut = length >= sizeof f->file;
    snprintf(f->file, sizeof f->file, "%s%s", is_cut ? "*" : "", is_cut ? path + length + 2 - sizeof f->file : path);
    for (char *at = f->file + is_cut; *at; at++) {
        if ((unsigned char)*at <= ' ' || strchr("#*[\\", *at))
            *at = '?';
    }
    f->has_offset = true;
    f->offset = offset;
}

bool damage_do(struct machine *m, uint32_t node, struct fault *f, struct drd_error *e)
{
    struct candidates all = candidates_collect(m, node, f);
    if (!all.count)
        return error_set(e, DRD_EXIT_FATAL, "node %s has not written %s%s", m->node[node].name,
                         *f->file ? "a file named " : "any file", f->file);

    struct chance c;
    chance_seeded(&c, (uint64_t)f->value, STREAM_DAMAGED_FILE);
    const struct candidate *file = candidate_by_family(&all, &c);
    const uint64_t offset = file_damage(m, node, file, f);
    *f->how = '\0';
    place_note(f, file->path, offset);
    candidates_fini(&all);
    return true;
}

bool damage_has_file(const struct machine *m, uint32_t node, const struct fault *f)
{
    struct candidates all = candidates_collect(m, node, f);
    candidates_fini(&all);
    return all.count;
}

bool damage_admits(struct machine *m, uint32_t node)
{
    const struct fault any = {.kind = FAULT_DAMAGE};
    size_t stores = 0;
    size_t damaged = 0;
    for (uint32_t n = 1; n < m->nodes; n++) {
        stores += damage_has_file(m, n, &any) || m->node[n].disk.is_damaged;
        damaged += m->node[n].disk.is_damaged;
    }
    m->node[node].disk.is_damaged |= 2 * (damaged + 1) < stores;
    return m->node[node].disk.is_damaged;
}
