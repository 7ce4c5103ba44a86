#include "diff/logs_part.h"

#include "diff/align.h"
#include "util/map.h"

#define TICK_NS 100000 /* of diff_event.time */

/* As in diff_entries_are_equal, bytes that a whole text does not show are no difference between two runs. */
static uint64_t entry_key(const struct diff *d, int side, size_t node, const struct diff_event *entry)
{
    const bool has_command = !(d->options.fields & DIFF_FIELD_CONTENT) && entry->type != 'm';
    const uint64_t part[] = {node, entry->index, d->options.fields & DIFF_FIELD_TERM ? 0 : entry->term,
                             map_text_key(has_command ? diff_run_text(d->run[side], entry) : ""),
                             has_command && diff_text_is_cut(d->run[side], entry) ? entry->content : 0};
    return map_key(part, sizeof part);
}

/* The entries that were later deleted or overwritten. They are few, and the logs have all others. */
static struct map lost_entries_collect(const struct diff *d, int side)
{
    struct diff_run *r = d->run[side];
    struct map lost = {0};
    for (size_t i = 0; i < r->events; i++) {
        struct diff_event *event = &r->event[i];
        if (i % DIFF_STRIDE == 0)
            diff_drop(d);
        if (event->kind == DIFF_APPEND && diff_run_entry(r, event->node, event->index) != event)
            map_put(&lost, entry_key(d, side, event->node, event), event);
    }
    return lost;
}

static size_t mate_of(const struct diff *d, int side, size_t node)
{
    return side ? d->back[node] : d->pair[node];
}

static bool mate_lacks(const struct diff *d, int side, const struct diff_event *entry, const struct map *lost)
{
    struct diff_run *other = d->run[!side];
    const size_t mate = mate_of(d, side, entry->node);
    const uint64_t key = entry_key(d, side, mate, entry);
    if (mate == ALIGN_NONE || map_get(lost, key))
        return false;

    const struct diff_event *held = diff_run_entry(other, mate, entry->index);
    if (!held) /* Within its log, the entry came in a snapshot, or was not seen. */
        return entry->index > other->node[mate].last;
    const bool is_only_unread = held->term == entry->term && (!held->text || !entry->text);
    if (is_only_unread || diff_entries_are_equal(d->run[side], entry, other, held))
        return false;
    return entry_key(d, !side, mate, held) != key;
}

/* `b` may be NULL. */
static bool is_before(const struct diff_event *a, const struct diff_event *b)
{
    if (!b)
        return true;
    return a->index != b->index ? a->index < b->index : a->time < b->time;
}

/* An entry that comes after the other run's end is an effect of that end. */
static const struct diff_event *own_entry_find(const struct diff *d, int side, uint64_t other_end)
{
    const struct diff_run *r = d->run[side];
    struct map lost = lost_entries_collect(d, !side);
    const struct diff_event *found = NULL;
    for (size_t i = 0; i < r->events; i++) {
        const struct diff_event *event = &r->event[i];
        if (i % DIFF_STRIDE == 0)
            diff_drop(d);
        if (event->kind != DIFF_APPEND || event->time > other_end / TICK_NS)
            continue;
        if (is_before(event, found) && diff_event_is_wanted(d, r, event) && mate_lacks(d, side, event, &lost))
            found = event;
    }
    map_fini(&lost);
    return found;
}

struct logs_part logs_part_find(const struct diff *d, const uint64_t end[2])
{
    const struct diff_event *own[2] = {own_entry_find(d, 0, end[1]), own_entry_find(d, 1, end[0])};
    const int side = own[1] && is_before(own[1], own[0]);
    if (!own[side])
        return (struct logs_part){0};

    struct logs_part part = {own[side]->index, .side = side};
    part.node[side] = own[side]->node;
    part.node[!side] = mate_of(d, side, own[side]->node);
    part.entry[side] = own[side];
    part.entry[!side] = diff_run_entry(d->run[!side], part.node[!side], part.index);
    return part;
}
