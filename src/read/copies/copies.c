/* The pass over a run. */
#include "copies/copies.h"

#include <stdlib.h>
#include <string.h>

#include "copies/tracker.h"
#include "store/redact.h"
#include "util/alloc.h"

/* An event has the time of its stream's latest time record. So an earlier event of another process can seem later. */
#define TIME_LAG UINT64_C(1000000) /* ns */

static bool on_event(void *context, const struct trace_event *event)
{
    struct tracker *t = context;
    if (event->time > t->query->reported + TIME_LAG)
        return false;

    tracker_apply_effects(t, event->time);
    if (event->code == TRACE_FAULT && event->field[1] < 0)
        tracker_see_fault(t, event);
    if (!t->now.process || t->now.process->number != event->process) {
        t->now.process = store_process_find(t->process, t->processes, event->process);
        t->is_of_node = t->now.process && !store_process_is_helper(t->now.process);
    }
    t->now.sequence = event->sequence;
    t->now.time = event->time;
    t->event = event;
    return true;
}

static enum copies_doubt doubt_of(const struct tracker *t)
{
    for (const struct disk_file *file = t->disk.names.files; file; file = file->next) {
        const struct tracked_file *f = file->user;
        if (file->is_mapped && f && f->names)
            return COPIES_MAPPED;
    }
    if (t->has_unrecorded)
        return COPIES_UNRECORDED;
    return t->has_similar || t->all->count ? COPIES_NO_DOUBT : COPIES_NOT_PLAIN;
}

static void copies_finish(struct tracker *t)
{
    for (size_t i = 0; i < t->all->count; i++) {
        const struct tracked_file *f = t->holder[i];
        struct copy *c = &t->all->copy[i];
        c->path = xstrdup(f->path ? f->path : "");
        c->name_synced = f->name_synced;
        c->is_mapped = f->disk->is_mapped;
        if (c->end == COPY_KEPT)
            c->fault = f->fault;
    }
    receipts_finish(t);
    t->all->doubt = doubt_of(t);
}

static void tracker_fini(struct tracker *t)
{
    for (struct disk_file *file = t->disk.names.files; file; file = file->next) {
        struct tracked_file *f = file->user;
        if (f) {
            free(f->path);
            free(f->place);
        }
        free(f);
    }
    for (size_t i = 0; i < t->renamings; i++)
        free(t->renaming[i].path);
    free(t->renaming);
    free(t->holder);
    free(t->node);
    map_free(&t->answers);
    rebuild_fini(&t->disk);
}

bool copies_read(struct copies *all, const struct run *run, const struct copies_query *query, struct drd_error *e)
{
    struct tracker t = {.all = all, .query = query, .process = run->process, .processes = run->processes};
    t.length = strnlen(query->value, COPIES_VALUE_MOST);
    *all = (struct copies){.doubt = t.length < COPIES_VALUE_LEAST ? COPIES_TOO_SHORT : COPIES_NO_CONTENT};
    if (t.length < COPIES_VALUE_LEAST || redact_is(run->store))
        return true;

    disk_effects_load(&all->effects, run->store);

    const struct rebuild_observer observer = {.context = &t,
                                              .event = on_event,
                                              .written = places_written,
                                              .copied = places_copied,
                                              .read = places_read,
                                              .resized = places_resized,
                                              .synced = places_synced,
                                              .named = paths_changed,
                                              .passed = receipts_see};
    const bool ok = rebuild_observe(&t.disk, run->store, &observer, e);
    copies_finish(&t);
    tracker_fini(&t);
    if (t.has_unknown_fault) {
        copies_fini(all);
        all->doubt = COPIES_NO_CONTENT;
    }
    return ok;
}

void copies_fini(struct copies *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->copy[i].path);
        free(all->copy[i].first_path);
        free(all->copy[i].directory);
    }
    free(all->copy);
    free(all->fault);
    disk_effects_fini(&all->effects);
    *all = (struct copies){0};
}
