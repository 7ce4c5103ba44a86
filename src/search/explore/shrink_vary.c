#include "explore/shrink_vary.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

#include "simulate/chance.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define AIM_MOST (SECOND / 4) /* A fault that follows a landmark later was not aimed at it. */
#define JITTER (SECOND / 5)

void landmarks_init(struct landmarks *l, const struct workload_log *log, uint64_t begin,
                    const struct explore_outcome *out)
{
    *l = (struct landmarks){0};
    for (const struct workload_event *e = log->event; e < log->event + log->events; e++) {
        if (e->line.verb != WORKLOAD_ACTION && e->line.verb != WORKLOAD_DONE)
            continue;
        struct landmark *m = ARRAY_ADD(l->mark, l->count);
        m->what = XXH3_64bits_withSeed(e->line.name, strlen(e->line.name), e->line.verb);
        m->time = e->time - begin;
        text_copy(e->line.node, m->node, sizeof m->node);
    }
    for (size_t i = 0; i < out->breaks; i++)
        *ARRAY_ADD(l->mark, l->count) = (struct landmark){.what = out->broken[i].what, .time = out->broken[i].time};
}

void landmarks_fini(struct landmarks *l)
{
    free(l->mark);
    *l = (struct landmarks){0};
}

/* ---- times ---- */

struct range {
    int64_t least, most;
};

static bool is_moved(const struct variation *v, const struct plan_step *step)
{
    return step->kind == PLAN_FAULT && step->at >= v->from;
}

/* A moved step does not overtake one that stays, so a repair still follows its fault. */
static struct range shifts_allowed(const struct variation *v, const struct units *u, uint64_t kept)
{
    uint64_t first = v->first;
    int64_t most = INT64_MAX;
    for (size_t i = 0; i < u->plan.count; i++) {
        const struct plan_step *step = &u->plan.step[i];
        if (u->owners[i] & kept && step->kind == PLAN_FAULT && !is_moved(v, step))
            first = MAX(first, step->at + 1);
    }
    for (size_t i = 0; i < u->count; i++)
        if (kept & unit_bit(i))
            most = MIN(most,
                       MIN((int64_t)(v->last_fault - unit_from(u, i)), (int64_t)(v->last_repair - unit_until(u, i))));
    return (struct range){MIN(0, (int64_t)(first - v->from)), MAX(0, most)};
}

static const struct landmark *target_find(const struct variation *v)
{
    const struct landmark *latest = NULL;
    for (const struct landmark *m = v->then->mark; m < v->then->mark + v->then->count; m++)
        if (m->time <= v->aimed && v->aimed - m->time <= AIM_MOST && (!latest || m->time >= latest->time))
            latest = m;
    return latest;
}

/* The landmark like `target` that is nearest to it, and farther than `beyond`. */
static const struct landmark *counterpart_find(const struct variation *v, const struct landmark *target,
                                               struct range allowed, int64_t beyond)
{
    const struct landmark *nearest = NULL;
    int64_t least = INT64_MAX;
    for (size_t i = 0; v->now && i < v->now->count; i++) {
        const struct landmark *m = &v->now->mark[i];
        const int64_t shift = (int64_t)(m->time - target->time);
        const bool fits = m->what == target->what && shift >= allowed.least && shift <= allowed.most;
        if (fits && llabs(shift) > beyond && llabs(shift) < least) {
            nearest = m;
            least = llabs(shift);
        }
    }
    return nearest;
}

/* Each attempt takes the next counterpart, as long as there is one. */
static const struct landmark *counterpart_choose(const struct variation *v, const struct landmark *target,
                                                 struct range allowed)
{
    const struct landmark *m = counterpart_find(v, target, allowed, -1);
    for (unsigned i = 0; m && i < v->attempt; i++)
        m = counterpart_find(v, target, allowed, llabs((int64_t)(m->time - target->time)));
    return m;
}

static int64_t jitter_draw(const struct variation *v, struct range allowed)
{
    struct chance c;
    chance_init(&c, v->attempt, v->aimed);
    const int64_t least = MAX(allowed.least, -(int64_t)JITTER);
    const int64_t most = MIN(allowed.most, (int64_t)JITTER);
    return v->attempt ? least + (int64_t)chance_below(&c, (uint64_t)(most - least + 1)) : 0;
}

/* ---- nodes ---- */

/* Another node may have the role that the victim had. Every other attempt keeps the victim. */
static const char *node_in_turn(const struct variation *v)
{
    for (size_t i = 0; i < v->nodes; i++)
        if (!strcmp(v->node[i], v->victim))
            return v->node[v->attempt % 2 ? (i + (v->attempt + 1) / 2) % v->nodes : i];
    return v->victim;
}

/* True: the fault has changed. */
static bool names_swap(struct fault *f, const char *a, const char *b)
{
    char names[FAULT_NAMES + FAULT_NODES * FAULT_NAME] = "";
    char name[FAULT_NAME];
    size_t used = 0;
    for (const char *rest = f->names; used < FAULT_NAMES && fault_next_name(&rest, name, sizeof name);) {
        const char *other = !strcmp(name, a) ? b : !strcmp(name, b) ? a : name;
        used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", used ? " " : "", other);
    }
    if (used >= FAULT_NAMES || !strcmp(f->names, names))
        return false;
    memcpy(f->names, names, used + 1);
    return true;
}

static bool is_node(const struct variation *v, const char *name)
{
    for (size_t i = 0; i < v->nodes; i++)
        if (!strcmp(v->node[i], name))
            return true;
    return false;
}

/* Names of nodes, segments and snapshots mostly have digits, so each word with a digit becomes a wildcard. */
static void file_widen(struct fault *f)
{
    char *to = f->file;
    for (const char *at = f->file; *at;) {
        size_t length = 1;
        while (isalnum((unsigned char)*at) && isalnum((unsigned char)at[length]))
            length++;
        if (strcspn(at, "0123456789") < length)
            *to++ = '*';
        else
            to = (char *)memmove(to, at, length) + length;
        at += length;
    }
    *to = '\0';
    *f->how = '\0';
}

struct moved variation_apply(const struct variation *v, const struct units *u, uint64_t kept, struct plan *steps)
{
    const struct range allowed = shifts_allowed(v, u, kept);
    const struct landmark *target = target_find(v);
    const struct landmark *counterpart = target ? counterpart_choose(v, target, allowed) : NULL;
    const int64_t shift = counterpart ? (int64_t)(counterpart->time - target->time) : jitter_draw(v, allowed);
    const bool follows_node = counterpart && is_node(v, target->node) && is_node(v, counterpart->node);
    const char *a = follows_node ? target->node : v->victim;
    const char *b = follows_node ? counterpart->node : node_in_turn(v);

    /* Nodes change in all faults or in none, since a repair must name the node of its fault. */
    const bool may_swap = v->attempt || unit_from(u, (size_t)__builtin_ctzll(kept)) >= v->from;
    for (struct plan_step *step = steps->step; step < steps->step + steps->count; step++) {
        const bool is_swapped = step->kind == PLAN_FAULT && may_swap && names_swap(&step->fault, a, b);
        const bool is_damage = step->kind == PLAN_FAULT && step->fault.kind == FAULT_DAMAGE;
        if (is_damage && (is_swapped || (v->are_files_renamed && is_moved(v, step))))
            file_widen(&step->fault);
        if (is_moved(v, step))
            step->at = (uint64_t)MAX(0, (int64_t)step->at + shift);
    }
    return (struct moved){shift, !follows_node && strcmp(a, b) != 0};
}
