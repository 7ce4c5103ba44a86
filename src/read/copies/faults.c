/* What faults do to the copies. The simulator has stored their effects, so nothing is guessed. */
#include <string.h>

#include "copies/tracker.h"
#include "store/fault.h"
#include "util/alloc.h"

static struct tracked_node *node_find(const struct tracker *t, const char *name)
{
    for (size_t i = 0; i < t->nodes; i++) {
        if (!strcmp(t->node[i].name, name))
            return &t->node[i];
    }
    return NULL;
}

bool tracker_sync_lies(const struct tracker *t)
{
    const struct tracked_node *node = t->is_of_node ? node_find(t, t->now.process->node) : NULL;
    return node && node->sync_lies;
}

/* NULL: no process has this name. */
static struct tracked_node *node_make(struct tracker *t, const char *name)
{
    for (size_t i = 0; i < t->processes && !node_find(t, name); i++) {
        if (!strcmp(t->process[i].node, name))
            *ARRAY_ADD(t->node, t->nodes) = (struct tracked_node){.name = t->process[i].node};
    }
    return node_find(t, name);
}

void tracker_see_fault(struct tracker *t, const struct trace_event *event)
{
    struct fault f;
    if (!fault_of_event(&f, event, NULL))
        return;
    if (f.kind == FAULT_RESTART) /* It may have the same time as the fault before it. */
        tracker_apply_effects(t, event->time + 1);
    t->has_unknown_fault |= (f.kind == FAULT_CRASH || f.kind == FAULT_DAMAGE) && !t->all->effects.count;
    for (size_t i = 0; f.kind == FAULT_RENEW && i < t->all->count; i++)
        t->all->copy[i].is_retired |= fault_has_name(f.names, t->all->copy[i].node);

    const char *names = f.names;
    for (char name[FAULT_NAME]; fault_next_name(&names, name, sizeof name);) {
        struct tracked_node *node = node_make(t, name);
        if (node && f.kind == FAULT_KILL)
            *ARRAY_ADD(t->all->fault, t->all->faults) =
                (struct copies_fault){.kind = COPIES_KILL, .time = event->time, .node = node->name};
        if (node && f.kind == FAULT_DISK && (f.disk == FAULT_DISK_LIE || f.disk == FAULT_DISK_WELL))
            node->sync_lies = f.disk == FAULT_DISK_LIE;
    }
}

static void fault_add(struct tracker *t, enum copies_fault_kind kind, const struct disk_effect *d)
{
    *ARRAY_ADD(t->all->fault, t->all->faults) =
        (struct copies_fault){kind, d->time, d->node, kind == COPIES_POWER_FAILURE ? NULL : d->path, d->from};
}

static void file_change(struct tracker *t, struct disk_file *file, const struct disk_effect *d)
{
    struct tracked_file *f = tracker_file(file);
    if (!f->fault.kind || f->fault.time != d->time || d->from < f->changed_from)
        f->changed_from = d->from;
    f->fault = t->all->fault[t->all->faults - 1];
    f->read = 0;
    f->is_written = false;

    const bool is_damage = d->kind == DISK_FLIPPED || d->kind == DISK_TRUNCATED;
    if (is_damage)
        places_make_durable(f, UINT64_MAX);
    if (d->kind == DISK_REVERTED) {
        places_revert(t, f, (struct filedata_range){d->from, d->to});
    } else if (d->kind == DISK_FLIPPED) {
        places_erase(t, f, (struct filedata_range){d->from, d->from + 1}, COPY_DAMAGED);
    } else {
        filedata_resize(&file->content, d->from, (struct filedata_when){.is_durable = true});
        places_erase(t, f, (struct filedata_range){d->from, FILEDATA_END}, is_damage ? COPY_DAMAGED : COPY_DISCARDED);
    }
}

static bool begins_fault(const struct disk_effect *d)
{
    return d->kind == DISK_POWER_FAILED || d->kind == DISK_FLIPPED || d->kind == DISK_TRUNCATED;
}

static void effect_apply(struct tracker *t, const struct disk_effect *d)
{
    static const enum copies_fault_kind kinds[DISK_EFFECT_KINDS] = {
        [DISK_POWER_FAILED] = COPIES_POWER_FAILURE, [DISK_FLIPPED] = COPIES_FLIP, [DISK_TRUNCATED] = COPIES_TRUNCATION};
    if (begins_fault(d))
        fault_add(t, kinds[d->kind], d);
    if (!t->all->faults)
        return;

    struct disk_file *file = names_file(&t->disk.names, d->path);
    if (d->kind == DISK_NAME_UNDONE)
        paths_undo(t, d->node, d->path);
    else if (file)
        file_change(t, file, d);
}

/* What a power failure has left is on the disk. */
static void power_failure_end(struct tracker *t, const char *node)
{
    for (size_t i = 0; i < t->all->count; i++) {
        if (!strcmp(t->all->copy[i].node, node))
            places_make_durable(t->holder[i], UINT64_MAX);
    }
}

void tracker_apply_effects(struct tracker *t, uint64_t before)
{
    const struct disk_effects *all = &t->all->effects;
    while (t->effects_applied < all->count && all->item[t->effects_applied].time < before) {
        const struct disk_effect *d = &all->item[t->effects_applied++];
        t->now = (struct copies_event){.time = d->time};
        t->is_of_node = false;
        effect_apply(t, d);

        const bool is_last = t->effects_applied == all->count || begins_fault(d + 1);
        if (is_last && d->kind != DISK_FLIPPED && d->kind != DISK_TRUNCATED)
            power_failure_end(t, d->node);
    }
}
