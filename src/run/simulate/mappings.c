#include "simulate/mappings.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "simulate/tree_internal.h"

struct mapping {
    struct span addresses;
    uint64_t offset;
    uint64_t inode; /* 0: it is no simulated file */
};

static FILE *maps_open(const struct process *p)
{
    char path[40];
    snprintf(path, sizeof path, "/proc/%d/maps", (int)p->real);
    return fopen(path, "re");
}

static bool maps_next(FILE *maps, struct mapping *out)
{
    char line[PATH_MAX + 200];
    *out = (struct mapping){0};
    return maps && fgets(line, sizeof line, maps) &&
           sscanf(line, "%" SCNx64 "-%" SCNx64 " %*s %" SCNx64 " %*s %*s /memfd:" MAPPED_NAME "%" SCNu64,
                  &out->addresses.from, &out->addresses.to, &out->offset, &out->inode) >= 3;
}

bool mappings_have(const struct machine *m, const struct inode *i)
{
    bool is_found = false;
    for (const struct process *p = m->processes; p && !is_found; p = p->next) {
        FILE *maps = p->state == PROCESS_ALIVE ? maps_open(p) : NULL;
        for (struct mapping one; !is_found && maps_next(maps, &one);)
            is_found = one.inode == i->number;
        if (maps)
            fclose(maps);
    }
    return is_found;
}

static struct inode *inode_find(struct inode *below, uint64_t number)
{
    struct inode *found = below->number == number ? below : NULL;
    for (size_t k = 0; k < below->entries && !found; k++)
        if (below->entry[k].inode)
            found = inode_find(below->entry[k].inode, number);
    return found;
}

long mappings_sync(struct machine *m, const struct process *p, struct span addresses)
{
    const int error = m->node[p->node].disk.error;
    uint64_t mapped = 0;
    bool has_file = false;
    FILE *maps = m->follow ? NULL : maps_open(p);
    for (struct mapping one; maps_next(maps, &one) && one.addresses.from < addresses.to;) {
        const struct span part = {MAX(addresses.from, one.addresses.from), MIN(addresses.to, one.addresses.to)};
        if (part.from >= part.to)
            continue;
        mapped += part.to - part.from;
        struct inode *i = one.inode ? inode_find(m->tree, one.inode) : NULL;
        const uint64_t offset = one.offset + (part.from - one.addresses.from);
        has_file |= i != NULL;
        if (i && !error)
            durable_sync(m, i, p->node, (struct span){offset, offset + (part.to - part.from)});
    }
    if (maps)
        fclose(maps);

    /* The list may be unreadable, or be of another pid namespace. Syncing too much accuses nobody. */
    if (!mapped && !error)
        durable_sync_all(m, p->node);
    if (!mapped || (has_file && error))
        return -error;
    return mapped < addresses.to - addresses.from ? -ENOMEM : 0;
}
