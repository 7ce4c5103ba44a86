#include "printed/state_places.h"

#include <stdlib.h>

#include "util/alloc.h"

#define STACK_MOST 16384 /* bytes that are kept of a stack */

static struct state_place entry_place(const struct state_line *line, uint64_t index)
{
    const uint64_t offset = index - (uint64_t)line->first;
    return line->entry_place && offset < line->entries ? line->entry_place[offset] : (struct state_place){0};
}

/* False: a fact of this kind is no change of a field. */
static bool written_place(const struct state_line *line, const struct raft_fact *f, struct state_place *out)
{
    switch (f->kind) {
    case RAFT_FACT_TERM: *out = line->place[STATE_TERM]; return true;
    case RAFT_FACT_VOTE: *out = line->place[STATE_VOTE]; return true;
    case RAFT_FACT_ROLE: *out = line->place[STATE_ROLE]; return true;
    case RAFT_FACT_COMMIT: *out = line->place[STATE_COMMIT]; return true;
    case RAFT_FACT_SNAPSHOT: *out = line->place[STATE_SNAPSHOT]; return true;
    case RAFT_FACT_APPEND: *out = entry_place(line, f->index); return true;
    case RAFT_FACT_TRUNCATE: *out = line->cut.stack ? line->cut : entry_place(line, f->index + 1); return true;
    default: return false;
    }
}

void state_places_add(struct state_places *all, const struct flow_at *at, const struct state_line *line,
                      const struct raft_fact *fact)
{
    struct state_place place;
    if (!(line->is_watched || line->stack) || !written_place(line, fact, &place))
        return;
    if (!line->is_watched)
        place = (struct state_place){at->sequence, line->stack};

    const struct state_change change = {.shown = at->sequence,
                                        .made = place.sequence,
                                        .term = fact->term,
                                        .index = fact->index,
                                        .node = map_text_key(fact->self),
                                        .stack = place.stack ? map_text_key(place.stack) : 0,
                                        .kind = fact->kind,
                                        .role = (uint16_t)fact->role,
                                        .is_write = line->is_watched};
    struct buffer bytes = {0};
    buffer_add(&bytes, &change, sizeof change);
    const uint64_t key = map_pair_key(at->process, change.stack);
    if (place.stack && !map_get(&all->stored, key)) {
        buffer_add(&bytes, place.stack, strnlen(place.stack, STACK_MOST));
        map_put(&all->stored, key, all);
    }
    *ARRAY_ADD(all->record, all->records) =
        (struct derived_record){at->process, at->sequence, .data = bytes.data, .length = bytes.length};
}

void state_places_fini(struct state_places *all)
{
    for (size_t i = 0; i < all->records; i++)
        free((void *)all->record[i].data);
    free(all->record);
    map_fini(&all->stored);
}

struct state_changes state_changes_load(struct store *s, uint32_t process)
{
    struct state_changes all = {0};
    struct derived_record r;
    struct derived *records = derived_open(s, DERIVED_PLACE);
    while (records && derived_next(records, process, UINT64_MAX, &r) > 0 && r.length >= sizeof *all.item) {
        struct state_change *change = ARRAY_ADD(all.item, all.count);
        memcpy(change, r.data, sizeof *change);
        const char *text = (const char *)r.data + sizeof *change;
        if (r.length > sizeof *change && !map_get(&all.stacks, change->stack))
            map_put(&all.stacks, change->stack, xstrndup(text, r.length - sizeof *change));
    }
    derived_close(records);
    return all;
}

void state_changes_fini(struct state_changes *all)
{
    free(all->item);
    map_free(&all->stacks);
}
