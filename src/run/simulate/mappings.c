#include "simulate/mappings.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "simulate/process.h"
#include "simulate/tree_internal.h"

bool mappings_next(FILE *maps, struct mapping *out)
{
    char line[PATH_MAX + 200];
    int name = 0;
    if (!maps || !fgets(line, sizeof line, maps))
        return false;
    if (sscanf(line, "%" SCNx64 "-%" SCNx64 " %4s %" SCNx64 " %*s %*s %n", &out->addresses.from, &out->addresses.to,
               out->access, &out->offset, &name) != 4)
        return false;

    snprintf(out->name, sizeof out->name, "%.*s", (int)strcspn(line + name, "\n"), line + name);
    if (sscanf(out->name, "/memfd:" MAPPED_NAME "%" SCNu64, &out->inode) != 1)
        out->inode = 0;
    return true;
}

bool mappings_have(const struct machine *m, const struct inode *i)
{
    bool is_found = false;
    for (const struct process *p = m->processes; p && !is_found; p = p->next) {
        FILE *maps = p->state == PROCESS_ALIVE ? process_real_open(p->real, "maps") : NULL;
        for (struct mapping one; !is_found && mappings_next(maps, &one);)
            is_found = one.inode == i->number;
        if (maps)
            fclose(maps);
    }
    return is_found;
}

long mappings_sync(struct machine *m, const struct process *p, struct span addresses)
{
    const int error = m->node[p->node].disk.error;
    uint64_t mapped = 0;
    bool has_file = false;
    FILE *maps = m->follow ? NULL : process_real_open(p->real, "maps");
    for (struct mapping one; mappings_next(maps, &one) && one.addresses.from < addresses.to;) {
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
