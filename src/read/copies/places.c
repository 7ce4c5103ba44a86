/* Where each file holds the value, as writes, copies, truncations and syncs change that. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "copies/similar.h"
#include "copies/tracker.h"
#include "flow/flow_lookup.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define REACTION UINT64_C(1000000000) /* ns from reading a bad file to dropping it */

struct tracked_file *tracker_file(struct disk_file *disk)
{
    if (!disk->user) {
        struct tracked_file *f = xcalloc(1, sizeof *f);
        f->disk = disk;
        disk->user = f;
    }
    return disk->user;
}

static struct copy *copy_of(const struct tracker *t, const struct tracked_file *f)
{
    return f->copy ? &t->all->copy[f->copy - 1] : NULL;
}

static bool holds_value(const struct tracked_file *f)
{
    for (size_t i = 0; i < f->places; i++) {
        if (!f->place[i].is_erased)
            return true;
    }
    return false;
}

/* A node also drops files as a matter of routine. A power failure often cuts a file after the value, which is harmless
 * unless it tears the record that holds the value. Recovery then truncates that record, which cannot have been synced.
 */
static bool follows_fault(const struct tracker *t, const struct tracked_file *f, const struct copy *c)
{
    const bool may_be_torn = f->changed_from < c->offset || (c->end == COPY_TRUNCATED && !c->synced.process);
    const bool may_matter = f->fault.path || (f->fault.kind && may_be_torn);
    const bool has_just_read = t->is_of_node && f->read && f->read + REACTION >= t->now.time;
    return may_matter && has_just_read && !f->is_written;
}

void tracker_settle(struct tracker *t, struct tracked_file *f, enum copy_end end)
{
    struct copy *c = copy_of(t, f);
    if (!c)
        return;

    if (f->names && holds_value(f)) {
        c->end = COPY_KEPT;
        c->ended = (struct copies_event){0};
        c->follows_fault = false;
        free(c->directory);
        c->directory = NULL;
    } else if (c->end == COPY_KEPT) {
        c->end = f->names ? end : f->unnamed_by;
        c->ended = f->names ? t->now : f->unnamed;
        c->fault = f->fault;
        c->follows_fault = follows_fault(t, f, c);
    }
}

static bool overlaps(const struct tracker *t, const struct place *p, struct filedata_range range)
{
    return p->offset < range.to && range.from < p->offset + t->length;
}

/* `data` has the new bytes of the range; NULL: they are not those of the value. */
static void place_change(const struct tracker *t, struct place *p, struct filedata_range range, const uint8_t *data)
{
    for (uint64_t at = MAX(p->offset, range.from); at < MIN(p->offset + t->length, range.to); at++)
        p->differs[at - p->offset] = !data || data[at - range.from] != (uint8_t)t->query->value[at - p->offset];
    p->is_erased = memchr(p->differs, true, t->length) != NULL;
}

/* Erases the places that the change contradicts. */
static void erase_changed(struct tracker *t, struct tracked_file *f, const struct rebuild_change *change)
{
    for (size_t i = f->places; i-- > 0;) {
        struct place *p = &f->place[i];
        if (!overlaps(t, p, change->range))
            continue;
        if (!p->is_erased)
            p->erased = change->number;
        place_change(t, p, change->range, change->data);
        if (p->is_erased && (!p->is_synced || change->is_synced))
            *p = f->place[--f->places];
    }
}

static void range_erase(struct tracker *t, struct tracked_file *f, const struct rebuild_change *change,
                        enum copy_end end)
{
    f->tail_length = 0;
    erase_changed(t, f, change);
    tracker_settle(t, f, end);
}

void places_erase(struct tracker *t, struct tracked_file *f, struct filedata_range range, enum copy_end end)
{
    range_erase(t, f, &(struct rebuild_change){.range = range, .is_synced = true}, end);
}

void places_revert(struct tracker *t, struct tracked_file *f, struct filedata_range range)
{
    for (size_t i = f->places; i-- > 0;) {
        struct place *p = &f->place[i];
        if (!overlaps(t, p, range))
            continue;
        if (p->is_synced) /* The synced content is what comes back. */
            place_change(t, p, (struct filedata_range){MAX(range.from, p->offset), range.to},
                         (const uint8_t *)t->query->value + (MAX(range.from, p->offset) - p->offset));
        else
            *p = f->place[--f->places];
    }
    f->tail_length = 0;
    tracker_settle(t, f, COPY_DISCARDED);
}

static struct copy *copy_begin(struct tracker *t, struct tracked_file *f, uint64_t offset)
{
    *ARRAY_ADD(t->holder, t->holders) = f;
    struct copy *c = ARRAY_ADD(t->all->copy, t->all->count);
    *c = (struct copy){.node = t->now.process->node,
                       .first_path = xstrdup(f->path ? f->path : ""),
                       .offset = offset,
                       .stored = t->now};
    f->copy = t->all->count;
    return c;
}

static void place_add(struct tracker *t, struct tracked_file *f, uint64_t offset, const struct rebuild_change *change,
                      bool is_found)
{
    struct copy *c = copy_of(t, f);
    for (size_t i = 0; i < f->places; i++) {
        if (f->place[i].offset == offset && !f->place[i].is_erased)
            return;
    }
    if (!c) {
        c = copy_begin(t, f, offset);
        c->is_found = is_found;
    }

    const bool is_synced = change->is_synced && !tracker_sync_lies(t);
    *ARRAY_ADD(f->place, f->places) = (struct place){offset, change->number, .is_synced = is_synced || is_found};
    c->latest = is_found ? c->latest : t->now;
    c->has_false_sync |= change->is_synced && !is_synced;
    if (is_synced && !c->synced.process)
        c->synced = t->now;
}

static void search(struct tracker *t, struct tracked_file *f, const uint8_t *data, size_t length, uint64_t offset,
                   const struct rebuild_change *change, bool is_found)
{
    const uint8_t *end = data + length;
    for (const uint8_t *at = data; (at = memmem(at, (size_t)(end - at), t->query->value, t->length)); at += t->length)
        place_add(t, f, offset + (uint64_t)(at - data), change, is_found);
}

/* Finds a value that began in earlier writes, and keeps the end of this write for the next. */
static void search_seam(struct tracker *t, struct tracked_file *f, const struct rebuild_change *change)
{
    const size_t length = change->range.to - change->range.from;
    const size_t before = f->tail_end == change->range.from ? f->tail_length : 0;
    const size_t head = MIN(length, t->length - 1);
    uint8_t seam[2 * COPIES_VALUE_MOST];
    memcpy(seam, f->tail, before);
    memcpy(seam + before, change->data, head);
    search(t, f, seam, before + head, change->range.from - before, change, false);

    f->tail_length = MIN(before + length, t->length - 1);
    f->tail_end = change->range.to;
    memcpy(f->tail, (length > head ? change->data + length : seam + before + head) - f->tail_length, f->tail_length);
}

/* A server may print a value in its log, which is no copy. */
static bool is_log(const struct tracker *t, const struct disk_file *file)
{
    const struct flow_file *log = flow_lookup(t->disk.flow, t->event->process, 2).file;
    return log && log->user == file;
}

void places_written(void *context, const struct rebuild_change *change)
{
    struct tracker *t = context;
    struct tracked_file *f = tracker_file(change->file);
    erase_changed(t, f, change);
    if (change->data && (f->copy || (t->is_of_node && !is_log(t, change->file)))) {
        const size_t length = change->range.to - change->range.from;
        search_seam(t, f, change);
        search(t, f, change->data, length, change->range.from, change, false);
        t->has_similar = t->has_similar || t->all->count || similar_is_in(t->query->value, change->data, length);
    } else {
        f->tail_length = 0;
    }
    t->has_unrecorded |= t->is_of_node && !change->data && t->event->code != SYS_fallocate;
    tracker_settle(t, f, COPY_OVERWRITTEN);
    f->is_written = true;
}

void places_copied(void *context, const struct rebuild_change *change, struct disk_file *from, uint64_t offset)
{
    struct tracker *t = context;
    struct tracked_file *f = tracker_file(change->file);
    const struct tracked_file *source = tracker_file(from);
    const uint64_t end = offset + (change->range.to - change->range.from);
    uint64_t *copied = NULL; /* The source may be the same file. */
    size_t count = 0;
    for (size_t i = 0; (t->is_of_node || f->copy) && i < source->places; i++) {
        const struct place *p = &source->place[i];
        if (!p->is_erased && p->offset >= offset && p->offset + t->length <= end)
            *ARRAY_ADD(copied, count) = change->range.from + (p->offset - offset);
    }

    f->tail_length = 0;
    erase_changed(t, f, change);
    for (size_t i = 0; i < count; i++)
        place_add(t, f, copied[i], change, false);
    free(copied);
    tracker_settle(t, f, COPY_OVERWRITTEN);
    f->is_written = true;
}

/* A read checks the places, and finds those that no recorded write explains. */
void places_read(void *context, const struct rebuild_change *read)
{
    struct tracker *t = context;
    struct tracked_file *f = tracker_file(read->file);
    if (!t->is_of_node)
        return;

    f->read = t->now.time;
    if (t->event->code != SYS_mmap)
        erase_changed(t, f, &(struct rebuild_change){.range = read->range, .data = read->data, .is_synced = true});
    /* The node's program and its configuration are not its data. */
    if (f->copy || read->file->is_new || read->file->is_mapped)
        search(t, f, read->data, read->range.to - read->range.from, read->range.from, read, true);
    tracker_settle(t, f, COPY_MISSING);
}

void places_resized(void *context, struct disk_file *file, uint64_t size)
{
    struct tracker *t = context;
    range_erase(t, tracker_file(file), &(struct rebuild_change){.range = {size, FILEDATA_END}}, COPY_TRUNCATED);
}

void places_make_durable(struct tracked_file *f, uint64_t number)
{
    for (size_t i = f->places; i-- > 0;) {
        struct place *p = &f->place[i];
        p->is_synced |= p->written <= number && !p->is_lost;
        if (p->is_erased && p->erased <= number)
            *p = f->place[--f->places];
    }
}

void places_synced(void *context, struct disk_file *file, uint64_t number, const struct unsynced_writes *unsynced)
{
    struct tracker *t = context;
    struct tracked_file *f = tracker_file(file);
    struct copy *c = copy_of(t, f);
    bool is_covered = false;
    for (struct place *p = f->place; p < f->place + f->places; p++) {
        p->is_lost = !p->is_synced && unsynced_range_is_lost(unsynced, p->offset, p->offset + t->length);
        is_covered |= !p->is_erased && !p->is_lost && p->written <= number;
        if (p->is_lost && c)
            c->has_failed_sync = true;
    }

    if (tracker_sync_lies(t)) {
        if (is_covered && !c->synced.process)
            c->has_false_sync = true;
        return;
    }
    if (is_covered && !c->synced.process)
        c->synced = t->now;
    places_make_durable(f, number);
    if (!f->places)
        paths_synced(t, file);
}
