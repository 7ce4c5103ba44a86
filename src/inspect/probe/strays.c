#include "probe/strays.h"

#include <assert.h>

enum { HIT_FOR_NODE = 1, HIT_FOR_NOBODY = 2 };

static bool has_living_node(const struct action *a)
{
    for (size_t i = a->nodes->lives; i-- > 0 && a->nodes->life[i]->process == a->hit->process;) {
        if (!a->nodes->life[i]->is_gone)
            return true;
    }
    return false;
}

void strays_see(struct action *a, const struct probe_block *place, const struct statement *s)
{
    const struct probe_file *f = a->file;
    assert(place >= f->place && place < f->place + f->places);
    const size_t number = (size_t)(place - f->place);
    /* A node may pass several places that end it, and belongs only to the first. */
    const bool is_end = s->word == WORD_gone || s->word == WORD_stops || s->word == WORD_deleted;
    if (number >= PLACES_WATCHED || is_end)
        return;

    uint8_t *hits = &a->nodes->place_hits[number];
    if (a->life)
        *hits |= HIT_FOR_NODE;
    else if (!*hits && has_living_node(a))
        *hits = HIT_FOR_NOBODY;
}

void strays_note(struct nodes *n, struct drd_error *first)
{
    const struct probe_file *f = n->applied;
    for (size_t i = 0; i < f->places && i < PLACES_WATCHED; i++) {
        if (n->place_hits[i] != HIT_FOR_NOBODY)
            continue;
        struct drd_error note = {0};
        error_set(&note, DRD_EXIT_NOTHING, "%s:%u: %.100s was reached, but belongs to no node; name its node with `of`",
                  f->name, f->place[i].line, f->place[i].form[0]);
        nodes_note(n, "%s", note.message);
        if (!first->exit_code)
            *first = note;
    }
}
