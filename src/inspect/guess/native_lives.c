/* Decides which objects were nodes, from when until when, and at which function a probe file finds them. */
#include <stdlib.h>

#include "guess/native_survey.h"
#include "util/alloc.h"

#define FREED_ROWS 3 /* A process ends soon after it has freed its node. */

static bool may_be_term(int64_t term)
{
    return term >= -1 && term < TERM_MOST;
}

/* The term in a message's buffer falls as often as it rises. A bug lowers the node's own term only now and then. */
static bool behaves_like_term(const struct watched *w, const struct layout_field *f)
{
    size_t rises = 0;
    size_t falls = 0;
    for (size_t i = 0; i < w->objects; i++) {
        const struct object *o = w->object[i];
        for (size_t k = 1; k < o->rows; k++) {
            const int64_t before = row_value(w, o->row[k - 1], f);
            const int64_t now = row_value(w, o->row[k], f);
            if (!may_be_term(before) || !may_be_term(now))
                continue;
            rises += now > before;
            falls += now < before && k + FREED_ROWS < o->rows;
        }
    }
    return 2 * rises > 3 * falls;
}

static int64_t best_value(const struct watched *w, const struct object *o, size_t row, enum meaning m)
{
    return row_value(w, o->row[row], layout_find(&w->shape->layout, m));
}

static bool keeps_id(const struct watched *w, const struct object *o, size_t row)
{
    return best_value(w, o, row - 1, MEANS_ID) == best_value(w, o, row, MEANS_ID);
}

/* Before its set-up and after its end, a node's memory holds anything. */
static void life_bound(const struct watched *w, struct object *o)
{
    bool has_term = false;
    for (size_t k = 0; k < o->rows; k++) {
        const int64_t term = best_value(w, o, k, MEANS_TERM);
        const bool has_new_id = k > o->from && !keeps_id(w, o, k);
        const bool is_freed = (has_new_id || term <= 0) && k + FREED_ROWS >= o->rows;
        if (has_term && (!may_be_term(term) || is_freed))
            break;
        if (!may_be_term(term))
            o->from = k + 1;
        else if (has_new_id && !has_term)
            o->from = k;
        has_term |= k > o->from && term > 0;
        o->until = k + 1;
    }
    if (!has_term)
        o->from = o->until = 0;
}

static bool is_node(const struct object *o)
{
    return o->until > o->from;
}

static bool share_process(const struct object *a, const struct object *b)
{
    return a->run == b->run && a->process == b->process;
}

/* Peers and connections point to their node, and so reach its term. */
static bool shares_term(const struct watched *w, const struct object *o)
{
    for (size_t i = 0; w->object[i] != o; i++) {
        const struct object *other = w->object[i];
        const bool is_beside = share_process(o, other) && other->address != o->address;
        if (is_beside && o->term_address && other->term_address == o->term_address)
            return true;
    }
    return false;
}

bool lives_find(struct watched *w)
{
    struct layout *l = &w->shape->layout;
    for (struct layout_field *f = l->field; f < l->field + l->fields; f++) {
        if (f->cost[MEANS_TERM] && !behaves_like_term(w, f))
            f->cost[MEANS_TERM] = 0;
    }

    bool has_node = false;
    for (size_t i = 0; i < w->objects; i++) {
        if (w->object[i]->is_read_again)
            continue;
        life_bound(w, w->object[i]);
        if (shares_term(w, w->object[i]))
            return false;
        has_node |= is_node(w->object[i]);
    }
    return has_node && (!w->is_stepped || steps_show_one_cluster(w));
}

/* ---- places ---- */

/* What speaks against an entrance, the worst first. The best one comes after the node is set up, and before it acts. */
enum flaw {
    FLAW_OTHER_OBJECTS, /* in a node's process: a copy, or a wrong cast */
    FLAW_MISSED_NODES,  /* or found after their first term */
    FLAW_CLIENTS,       /* objects in other processes */
    FLAW_BEFORE_SET_UP,
    FLAW_CALLED_OFTEN,
    FLAW_EARLY, /* other entrances that come later, and may load the node's state */
    FLAWS
};

static bool process_has_node(const struct watched *w, const struct object *o)
{
    for (size_t i = 0; i < w->objects; i++) {
        if (is_node(w->object[i]) && share_process(o, w->object[i]))
            return true;
    }
    return false;
}

static bool finds_in_time(const struct watched *w, const struct object *o, size_t entrance)
{
    static const enum meaning state[] = {MEANS_TERM, MEANS_COMMIT};
    const struct entrance_use *use = &o->use[entrance];
    if (!use->calls || use->rows >= o->until)
        return false;
    for (size_t i = 0; use->order && use->rows > o->from && i < sizeof state / sizeof *state; i++) {
        if (best_value(w, o, use->rows, state[i]) != best_value(w, o, o->from, state[i]))
            return false;
    }
    return true;
}

/* Returns whether the entrance finds a node that is not found yet. */
static bool flaws_count(const struct watched *w, size_t entrance, const bool *is_found, size_t flaw[FLAWS])
{
    bool is_of_use = false;
    for (size_t i = 0; i < w->objects; i++) {
        const struct object *o = w->object[i];
        const struct entrance_use *use = &o->use[entrance];
        if (!is_node(o)) {
            flaw[process_has_node(w, o) ? FLAW_OTHER_OBJECTS : FLAW_CLIENTS] += use->calls && !o->is_read_again;
        } else if (!is_found[i]) {
            is_of_use |= use->calls != 0;
            flaw[FLAW_MISSED_NODES] += !use->calls + !finds_in_time(w, o, entrance);
            flaw[FLAW_BEFORE_SET_UP] += use->rows < o->from;
            flaw[FLAW_CALLED_OFTEN] += use->calls > 1 || use->rows > o->from;
            flaw[FLAW_EARLY] += o->uses - use->order;
        }
    }
    return is_of_use;
}

static bool has_fewer_flaws(const size_t one[FLAWS], const size_t other[FLAWS])
{
    int i = 0;
    while (i + 1 < FLAWS && one[i] == other[i])
        i++;
    return one[i] < other[i];
}

static const struct entrance *birth_choose(const struct watched *w, const bool *is_found)
{
    const struct entrance *best = NULL;
    size_t least[FLAWS] = {0};
    for (size_t i = 0; i < w->shape->entrances; i++) {
        size_t flaw[FLAWS] = {0};
        if (w->shape->entrance[i].is_end || !flaws_count(w, i, is_found, flaw))
            continue;
        if (!best || has_fewer_flaws(flaw, least)) {
            best = &w->shape->entrance[i];
            memcpy(least, flaw, sizeof least);
        }
    }
    return best;
}

/* A function of C may free only a part, such as the log, so the replay must confirm its name. */
static bool ends_nodes(const struct watched *w, size_t entrance)
{
    bool has_ended = strchr(w->shape->entrance[entrance].function, '~') != NULL;
    for (size_t i = 0; i < w->objects; i++) {
        const struct object *o = w->object[i];
        if (!is_node(o) || !o->use[entrance].calls)
            continue;
        if (o->use[entrance].rows + FREED_ROWS < o->until)
            return false;
        has_ended = true;
    }
    return has_ended;
}

static void steps_write(const struct watched *w, FILE *out)
{
    fputs("# The nodes share a thread, so they are also read whenever one of them begins a step.\n", out);
    for (size_t i = 0; i < w->shape->entrances; i++) {
        const struct entrance *e = &w->shape->entrance[i];
        if (entrance_is_step(w, i))
            fprintf(out, "at %s\n    of %s\n    born %s\n", e->function, e->node, e->node);
    }
}

char *lives_places_write(const struct watched *w)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    bool *is_found = xcalloc(w->objects, sizeof *is_found);
    fputs("\n# The state is read at each send, write, sync and wait.\n", out);
    if (w->is_stepped)
        steps_write(w, out);
    for (const struct entrance *e; !w->is_stepped && (e = birth_choose(w, is_found)) != NULL;) {
        fprintf(out, "%s %s\n    born %s\n", e->is_after ? "after" : "at", e->function, e->node);
        for (size_t i = 0; i < w->objects; i++)
            is_found[i] |= w->object[i]->use[e - w->shape->entrance].calls != 0;
    }
    for (size_t i = 0; i < w->shape->entrances; i++) {
        const struct entrance *e = &w->shape->entrance[i];
        if (e->is_end && !e->is_after && ends_nodes(w, i))
            fprintf(out, "optional at %s\n    gone\n", e->function);
    }
    free(is_found);
    fclose(out);
    return text;
}
