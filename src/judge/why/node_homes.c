#include "why/node_homes.h"

#include <dwarf.h>
#include <stdlib.h>
#include <sys/param.h>

#include "raft/identity.h"
#include "util/alloc.h"
#include "util/map_index.h"
#include "why/anchors_parts.h"

bool field_choice_parse(struct field_choice *out, const char *text, struct drd_error *e)
{
    *out = (struct field_choice){0};
    if (!text || field_path_parse(&out->path, text))
        return true;
    return strchr(text, ' ') && print_probe_parse(&out->probe, text, e);
}

void field_choice_fini(struct field_choice *c)
{
    print_probe_fini(&c->probe);
}

bool why_scope_set(struct field_scope *out, struct why *w, uint32_t process, uint64_t until, struct drd_error *e)
{
    const struct step_names *n = &w->names;
    const struct store_process *p = store_process_find(n->process, n->processes, process);
    if (!p)
        return error_set(e, DRD_EXIT_CANNOT, "the process was not recorded");
    const struct probe_run run = {w->store, n->process, n->processes, .is_implicit = w->is_implicit};
    *out = (struct field_scope){run, process, why_code(w, process, e), MIN(until, p->events), w->budget};
    return out->code != NULL;
}

/* ---- the nodes of a probe file ---- */

static struct type *node_type(struct program *p, const struct origin *o)
{
    if (p->go)
        return o->node_type ? type_ready(type_of_go(&p->types, o->node_type)) : NULL;

    program_read_dwarf(p);
    for (size_t i = 0; i < p->objects; i++) {
        Dwarf_Die die;
        if (dwarf_offdie(p->object[i].dwarf, o->node_type, &die) && (uint64_t)dwarf_bytesize(&die) == o->node_size)
            return type_ready(type_of_die(&p->types, die));
    }
    return NULL;
}

/* One process may have thousands of nodes. */
struct lookup {
    struct map lives; /* the index of a life's first anchor */
    struct map homes; /* the index of a member's latest home */
    const struct fact_anchor *fact;
    struct fact_range {
        size_t first, end;
    } *facts; /* by node */
};

static struct lookup lookup_make(struct why *w, const struct anchors *a, uint32_t process)
{
    struct lookup l = {.facts = xcalloc(w->names.model->nodes + 1, sizeof *l.facts)};
    for (size_t i = 0; i < a->count; i++) {
        if (a->item[i].origin)
            map_add_index(&l.lives, a->item[i].origin->life, i);
    }
    for (size_t i = 0, count = anchors_facts(w, process, &l.fact); i < count; i++) {
        if (l.fact[i].node >= 0)
            range_include(&l.facts[l.fact[i].node].first, &l.facts[l.fact[i].node].end, i);
    }
    return l;
}

static void lookup_fini(struct lookup *l)
{
    map_fini(&l->lives);
    map_fini(&l->homes);
    free(l->facts);
}

static bool are_one_member(const struct why *w, int one, int other)
{
    return w->names.model->node[one].member == w->names.model->node[other].member;
}

/* The node's latest fact before the home ends shows that it was still there. */
static void last_sight_set(const struct lookup *l, struct home *home)
{
    const struct fact_range range = l->facts[home->node];
    for (size_t i = range.first; i < range.end && l->fact[i].at.sequence < home->until; i++) {
        if (l->fact[i].node == home->node && l->fact[i].kind != RAFT_FACT_STOP)
            home->last = MAX(home->last, l->fact[i].at.sequence);
    }
}

/* A constructor runs before the node's first fact, so a home begins where the one before it was last seen. */
static void home_add(struct node_homes *out, const struct why *w, struct lookup *l, struct home home, bool has_moved)
{
    const size_t member = w->names.model->node[home.node].member;
    const size_t previous = map_get_index(&l->homes, member);
    struct home *before = previous == MAP_NO_INDEX ? NULL : &out->homes.home[previous];
    map_put_index(&l->homes, member, out->homes.count);
    home.object = out->homes.count;
    if (before) {
        before->until = home.first;
        last_sight_set(l, before);
        home.object = has_moved ? before->object : home.object;
        home.from = before->last ? before->last - 1 : 0;
        if (before->address == home.address)
            home.from = before->until = before->last;
    }
    *ARRAY_ADD(out->homes.home, out->homes.count) = home;
}

static void probed_homes_add(struct node_homes *out, struct why *w, const struct anchors *a, int wanted)
{
    if (!a->origins.count)
        return;

    [[gnu::cleanup(lookup_fini)]] struct lookup lookup = lookup_make(w, a, out->scope.process);
    struct map addresses = {0}; /* by life */
    for (size_t i = 0; i < a->origins.count; i++) {
        const struct origin *o = &a->origins.item[i];
        const uint64_t known = (uintptr_t)map_get(&addresses, o->life);
        if (!o->node_address || known == o->node_address)
            continue;

        map_put(&addresses, o->life, (void *)(uintptr_t)o->node_address);
        const size_t anchor = map_get_index(&lookup.lives, o->life);
        struct home home = {node_type(code_program(out->scope.code), o),
                            o->node_address,
                            o->event,
                            o->event,
                            .until = out->scope.until,
                            .node = anchor == MAP_NO_INDEX ? -1 : a->item[anchor].node};
        if (!home.type || home.node < 0 || (wanted >= 0 && !are_one_member(w, wanted, home.node)))
            continue;
        home_globals_gather(&home, &out->scope);
        home_add(out, w, &lookup, home, known != 0);
    }
    map_fini(&addresses);
    for (size_t i = 0; i < out->homes.count; i++)
        last_sight_set(&lookup, &out->homes.home[i]);
}

/* A whole test may run between two events. A step is over when a probe sees the next one, of any node. Later origins
 * are dropped. */
static struct tracer_visit step_end_cut(struct anchors *a, const struct step_at *step)
{
    const struct origin *last = NULL;
    const struct origin *next = NULL;
    for (size_t i = 0; step->order && i < a->count; i++) {
        const struct fact_anchor *f = &a->item[i];
        if (!f->origin || !f->origin->visit.number || f->source != ANCHOR_OF_PROBE || !f->step.order)
            continue;
        if (f->step.order == step->order) {
            last = f->origin;
            next = NULL;
        } else if (last && !next) {
            next = f->origin;
        }
    }
    if (!next)
        return (struct tracer_visit){0};

    /* Only a message's arrival is seen before the step's changes. */
    const struct origin *end = next->kind == RAFT_FACT_RECEIVED && !next->is_return ? next : last;
    a->origins.count = (size_t)(end - a->origins.item) + 1;
    return end->visit;
}

/* The result lasts until why_fini, because all fields of a moment need the same replay. NULL: the budget has refused.
 */
static const struct anchors *home_anchors_get(struct why *w, const struct field_scope *s, bool has_step)
{
    struct graph_request r = {run_of(w->store, NULL), s->process, .is_implicit = w->is_implicit};
    r.until = s->until;
    r.from = has_step ? s->until : s->until + 1;
    const uint64_t window[] = {r.number, r.from, r.until};
    const uint64_t key = map_key(window, sizeof window);
    if (!map_get(&w->home_anchors, key) && field_budget_spend_search(s))
        map_put(&w->home_anchors, key, anchors_prepare(w, &r));
    return map_get(&w->home_anchors, key);
}

/* ---- all ways ---- */

static int node_at(const struct homes *probed, uint64_t address, int only_node)
{
    for (size_t i = 0; i < probed->count; i++) {
        if (address - probed->home[i].address < probed->home[i].type->size)
            return probed->home[i].node;
    }
    return only_node;
}

bool node_homes_find(struct node_homes *out, struct why *w, const struct why_subject *subject,
                     const struct field_choice *choice, struct drd_error *e)
{
    *out = (struct node_homes){0};
    if (!why_scope_set(&out->scope, w, subject->process, subject->event, e))
        return false;
    const struct anchors *all = home_anchors_get(w, &out->scope, subject->step.order != 0);
    if (!all)
        return false;

    struct anchors until_step = *all;
    const int only_node = all->only_node;
    out->end = step_end_cut(&until_step, &subject->step);
    probed_homes_add(out, w, &until_step, subject->node);
    if (!choice->probe.place && out->homes.count && homes_path_set(&out->homes, out->homes.home->type, &choice->path))
        return true;

    struct homes probed = out->homes;
    const bool shares_process = subject->node >= 0 && only_node < 0;
    /* A node in C or C++ may keep a part of its state in other variables. */
    const bool has_other_homes =
        !probed.count || (only_node >= 0 && !code_program(out->scope.code)->go && !probed.home->type->is_rust);
    bool is_found = false;
    out->homes = (struct homes){0};
    if (choice->probe.place)
        is_found = homes_at_place(&out->homes, &out->scope, &choice->probe, e);
    else if (has_other_homes && !shares_process)
        is_found = homes_with_field(&out->homes, &out->scope, &choice->path, only_node < 0 ? HOMES_MOST : 1, e);

    size_t kept = 0;
    for (size_t i = 0; is_found && i < out->homes.count; i++) {
        struct home home = out->homes.home[i];
        home.node = node_at(&probed, home.address, only_node);
        if (home.node >= 0 || !shares_process)
            out->homes.home[kept++] = home;
    }
    out->homes.count = kept;
    homes_fini(&probed);
    if (!kept)
        homes_fini(&out->homes);
    return kept > 0;
}
