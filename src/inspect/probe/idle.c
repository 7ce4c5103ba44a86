#include "probe/idle.h"

static bool statement_has_name(const struct statement *s, const char *name)
{
    for (size_t i = 0; i < PARTS; i++) {
        if (expr_has_name(s->value[i], name))
            return true;
    }
    return expr_has_name(s->list, name) || expr_has_name(s->condition, name);
}

static bool block_reads(const struct nodes *n, const struct probe_block *b, const char *name)
{
    for (const struct statement *s = b->statement; s < b->statement + b->statements; s++) {
        const bool runs = b == &n->now->file->node || s->word == WORD_of || statement_is_active(n, n->now->mode, s);
        if (runs && statement_has_name(s, name))
            return true;
    }
    return false;
}

static bool file_reads(const struct nodes *n, const char *name)
{
    const struct probe_file *f = n->now->file;
    for (size_t i = 0; i < f->places; i++) {
        if (block_reads(n, &f->place[i], name))
            return true;
    }
    return block_reads(n, &f->node, name);
}

static bool only_finds_nodes(const struct nodes *n, const struct bound_place *p)
{
    for (size_t i = 0; i < p->block->statements; i++) {
        const struct statement *s = &p->block->statement[i];
        if (statement_is_active(n, n->now->mode, s) && (s->word != WORD_let || file_reads(n, s->name)))
            return false;
    }
    return p->kind == PLACE_CODE || p->kind == PLACE_UNLOCK;
}

/* A new node then shows at a place of birth, and not at any hit. */
static bool knows_all_nodes(const struct nodes *n)
{
    for (size_t i = 0; i < n->lives; i++) {
        const struct life *l = n->life[i];
        if (l->may_return || (l->creator && !l->is_gone))
            return false;
    }
    return n->now->has_births && !n->now->nodes_move;
}

void idle_places_update(struct nodes *n, struct session *s)
{
    struct binding *b = n->now;
    if (!n->skips_idle_places || !(b->watch[0].life || b->watch[1].life) || knows_all_nodes(n) == b->has_idle_places)
        return;

    b->has_idle_places = !b->has_idle_places;
    for (struct bound_place *p = b->place; p < b->place + b->file->places; p++) {
        if (only_finds_nodes(n, p))
            session_switch(s, p, !b->has_idle_places);
    }
}
