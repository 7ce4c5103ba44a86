/* A pin gets the row of its fact's step, or else another row of its event, or else a row of its own. */
#include <string.h>
#include <sys/param.h>

#include "page/scene.h"
#include "util/text.h"

void scene_pins_begin(struct scene *s)
{
    for (size_t i = 0; i < s->pins->count; i++) {
        const struct step_at *at = &s->pins->item[i].at;
        map_put(&s->pinned_events, map_pair_key(at->process, at->sequence), s);
    }
}

static bool is_pinned(const struct scene *s, uint32_t process, uint64_t sequence)
{
    return map_get(&s->pinned_events, map_pair_key(process, sequence)) != NULL;
}

static bool waits_at(const struct pin *pin, uint32_t process, uint64_t sequence)
{
    const bool is_placed = pin->step || pin->serial;
    return !is_placed && pin->at.process == process && pin->at.sequence == sequence;
}

/* A history names only a node and an event, such as "n2@1178". That means the node's step there, if it has only one. */
static void writer_place(struct scene *s, struct pin *pin, int node, const struct step_at *owner)
{
    const char *name = step_node_name(&s->names, node);
    if (!text_starts(pin->name, name) || pin->name[strlen(name)] != '@')
        return;
    pin->has_several_steps |= pin->step && pin->step != owner->order;
    pin->step = pin->has_several_steps ? 0 : owner->order;
}

void scene_pins_see_fact(struct scene *s, const struct raft_observation *seen, const struct step_at *owner)
{
    const struct raft_fact *f = seen->fact;
    if (!owner || !is_pinned(s, f->process, f->sequence))
        return;
    for (struct pin *pin = s->pins->item; pin < s->pins->item + s->pins->count; pin++) {
        const bool is_its_fact = pin->at.order ? pin->at.order == seen->model->facts : pin->at.part == f->part;
        if (pin->at.process != f->process || pin->at.sequence != f->sequence)
            continue;
        if (pin->role == PIN_DETAIL && !pin->at.part)
            writer_place(s, pin, seen->node, owner);
        else if (is_its_fact && !pin->step)
            pin->step = owner->order;
    }
    map_put(&s->pinned_steps, owner->order, s);
}

const char *scene_pins_text(void *scene, const struct trace_event *event)
{
    const struct scene *s = scene;
    if (!is_pinned(s, event->process, event->sequence))
        return NULL;
    const struct pin *best = NULL;
    for (const struct pin *pin = s->pins->item; pin < s->pins->item + s->pins->count; pin++) {
        if (waits_at(pin, event->process, event->sequence) && (!best || !*best->text))
            best = pin;
    }
    return best ? best->text : NULL;
}

/* Several operations may end at one event. */
static bool is_other_operation(const struct operation *a, const struct operation *b)
{
    if (!a || !b)
        return false;
    return a->start != b->start || !text_is(a->client, b->client);
}

static bool is_row_of(const struct pin *pin, const struct log_item *item)
{
    if (item->step)
        return pin->step == item->at.order;
    if (item->kind == LOG_ITEM_START) /* The step of a start has no row if it shows no state. */
        return pin->at.process == item->at.process && pin->at.sequence == item->at.sequence;
    return waits_at(pin, item->at.process, item->at.sequence) && !is_other_operation(pin->op, item->op);
}

const struct operation *scene_pins_see_row(struct scene *s, struct scene_row *row, const struct log_item *item)
{
    const struct operation *op = NULL;
    if (item->step ? !map_get(&s->pinned_steps, row->at.order) : !is_pinned(s, row->at.process, row->at.sequence))
        return NULL;
    for (struct pin *pin = s->pins->item; pin < s->pins->item + s->pins->count; pin++) {
        if (!is_row_of(pin, item))
            continue;
        pin->serial = row->serial;
        pin->at.time = row->at.time;
        row->is_pinned = true;
        row->role = MAX(row->role, pin->role);
        if (pin->op)
            op = pin->op;
    }
    return op;
}
