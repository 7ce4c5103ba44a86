/* The address space of a process as its program may see it: proc_pid_maps(5).
 *
 * The loader chooses every address, so the kernel's list is nearly the same in each run. This file removes the rest:
 * DRD's own mappings, real inode numbers, and the places at which the kernel has split a mapping. */
#include "simulate/proc_text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/sysmacros.h>

#include "simulate/mappings.h"
#include "simulate/process.h"
#include "simulate/tree_internal.h"
#include "trace/address_plan.h"
#include "util/alloc.h"
#include "util/text.h"

/* The true figure depends on the page cache and on huge pages. An estimate from the mappings would count unused heaps
 * and stacks, and could raise a server's memory alarm. getrusage reports the same size. */
#define RESIDENT_BYTES (10u << 20)
#define NAME_COLUMN 73

struct region {
    struct span addresses;
    char access[5];
    uint64_t offset, inode; /* 0 unless it shows a file */
    char *name;
};

struct regions {
    struct region *region;
    size_t count;
};

/* The kernel puts the loader's first stack and the real vDSO at random addresses above the program's stack. */
static const struct span own_ranges[] = {{LOADER_PLACE, VDSO_PLACE},
                                         {SLOTS_PLACE, INTERPRETER_PLACE},
                                         {RUN_PLACE, IMAGES_BEGIN},
                                         {ARENA_END, RECORDING_END},
                                         {STACK_END, UINT64_MAX}};

/* The kernel may have joined a mapping of the program with a neighbour that is DRD's. */
static struct span program_part(struct span addresses)
{
    for (size_t i = 0; i < sizeof own_ranges / sizeof *own_ranges; i++) {
        const struct span own = own_ranges[i];
        if (own.from <= addresses.from && addresses.from < own.to)
            addresses.from = own.to;
        else if (addresses.from < own.from && own.from < addresses.to)
            addresses.to = own.from;
    }
    return addresses;
}

/* If the real stack has no limit, these are below the program. */
static bool is_of_kernel(const struct mapping *real)
{
    return text_starts(real->name, "[v") || text_is(real->name, "[uprobes]");
}

static const char *anonymous_name(struct span addresses)
{
    if (addresses.to == STACK_END)
        return "[stack]";
    if (addresses.from == VDSO_PLACE)
        return "[vdso]";
    return addresses.from >= BREAK_BEGIN && addresses.to <= BREAK_END ? "[heap]" : "";
}

/* Sets the name, inode and offset that the program knows. */
static void region_name(struct machine *m, const struct mapping *real, struct region *r)
{
    const char *name = real->name, *overlay = m->options.overlay;
    uint64_t simulated = real->inode;
    if (simulated || sscanf(name, "/memfd:" COPY_NAME "%" SCNu64, &simulated) == 1) {
        struct inode *file = inode_find(m->tree, simulated);
        name = file ? tree_path(m, file) : "/ (deleted)";
        r->inode = simulated;
    } else if (*name == '/') {
        name += overlay && text_is_below(name, overlay) ? strlen(overlay) : 0;
        r->inode = host_number(name);
    } else {
        name = anonymous_name(r->addresses);
    }
    r->name = xstrdup(name);
    r->offset = r->inode ? real->offset : 0;
}

static bool continues(const struct region *first, const struct region *second)
{
    const bool is_adjacent = first->addresses.to == second->addresses.from;
    const bool is_alike = text_is(first->access, second->access) && text_is(first->name, second->name);
    if (!is_adjacent || !is_alike || first->inode != second->inode)
        return false;
    return !first->inode || second->offset == first->offset + (first->addresses.to - first->addresses.from);
}

static void region_add(struct machine *m, struct regions *all, const struct mapping *real)
{
    struct region r = {.addresses = program_part(real->addresses)};
    if (r.addresses.from >= r.addresses.to || is_of_kernel(real))
        return;

    region_name(m, real, &r);
    const bool has_breakpoints = r.inode && text_is(real->access, "rwxp"); /* Holds leave their code writable. */
    text_copy(has_breakpoints ? "r-xp" : real->access, r.access, sizeof r.access);

    struct region *last = all->count ? &all->region[all->count - 1] : NULL;
    if (last && continues(last, &r)) {
        last->addresses.to = r.addresses.to;
        free(r.name);
    } else {
        *ARRAY_ADD(all->region, all->count) = r;
    }
}

static void regions_fini(struct regions *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->region[i].name);
    free(all->region);
}

/* The child of a vfork has the memory of its parent. */
static FILE *real_open(const struct proc_subject *s, const char *name)
{
    const struct task *first = process_thread(s->m, s->process, s->process->pid);
    const struct process *owner = first && first->vfork_parent ? first->vfork_parent->process : s->process;
    return s->process->state == PROCESS_ALIVE && !s->m->follow ? process_real_open(owner->real, name) : NULL;
}

/* The kernel knows the program's stack only if it has accepted PR_SET_MM_MAP from the loader. */
FILE *proc_real_open(const struct proc_subject *s, const char *name)
{
    bool knows_program = false;
    FILE *maps = real_open(s, "maps");
    for (struct mapping real; !knows_program && mappings_next(maps, &real);)
        knows_program = real.addresses.to == STACK_END && text_is(real.name, "[stack]");
    if (maps)
        fclose(maps);
    return knows_program ? real_open(s, name) : NULL;
}

static struct regions regions_read(const struct proc_subject *s)
{
    struct regions all = {0};
    FILE *maps = real_open(s, "maps");
    for (struct mapping real; mappings_next(maps, &real);)
        region_add(s->m, &all, &real);
    if (maps)
        fclose(maps);

    /* The real /proc may belong to another pid namespace, in which the number names another process. */
    if (all.count && all.region[all.count - 1].addresses.to != STACK_END) {
        regions_fini(&all);
        return (struct regions){0};
    }
    return all;
}

void proc_maps(const struct proc_subject *s, FILE *out)
{
    struct regions all = regions_read(s);
    for (size_t i = 0; i < all.count; i++) {
        const struct region *r = &all.region[i];
        const dev_t device = r->inode ? TREE_DEVICE : 0;
        const int width =
            fprintf(out, "%08" PRIx64 "-%08" PRIx64 " %s %08" PRIx64 " %02x:%02x %" PRIu64 " ", r->addresses.from,
                    r->addresses.to, r->access, r->offset, major(device), minor(device), r->inode);
        fprintf(out, "%*s%s\n", *r->name ? MAX(NAME_COLUMN - width, 1) : 0, "", r->name);
    }
    regions_fini(&all);
}

struct proc_memory proc_memory_of(const struct proc_subject *s)
{
    struct proc_memory memory = {0};
    struct regions all = regions_read(s);
    for (size_t i = 0; i < all.count; i++) {
        const struct region *r = &all.region[i];
        assert(r->addresses.from < r->addresses.to);
        const uint64_t bytes = r->addresses.to - r->addresses.from;
        memory.size += bytes;
        if (r->addresses.to == STACK_END)
            memory.stack += bytes;
        else if (strchr(r->access, 'w'))
            memory.data += strchr(r->access, 'p') ? bytes : 0;
        else if (strchr(r->access, 'x') && text_is(r->name, program_path(s->m, s->process)))
            memory.code += bytes;
        else if (strchr(r->access, 'x'))
            memory.libraries += bytes;
    }
    regions_fini(&all);
    memory.resident = MIN(memory.size, RESIDENT_BYTES);
    return memory;
}
