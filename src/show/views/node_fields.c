#include "views/node_fields.h"

#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"
#include "why/anchors.h"
#include "why/node_homes.h"

struct survey {
    struct why *why;
    const struct step_moment *moment;
    struct field_choice choice;
    struct node_fields *out;
};

static bool is_running(const struct survey *s, int node)
{
    const struct moment_node *state = &s->moment->state[node];
    return s->why->names.model->node[node].cluster == s->moment->cluster && state->step.process && !state->is_down;
}

/* A probe file has found each incarnation of a node, and only the latest counts. */
static void homes_choose(const struct survey *s, struct homes *all)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++) {
        const int node = all->home[i].node;
        if (node >= 0 && !is_running(s, node))
            continue;
        bool is_replaced = false;
        for (size_t later = i + 1; !*all->name && later < all->count; later++)
            is_replaced |= all->home[later].node == node;
        if (node < 0 || !is_replaced)
            all->home[kept++] = all->home[i];
    }
    all->count = kept;
}

static void outline_name_set(const struct survey *s, const struct node_homes *n, const struct home *home,
                             struct field_outline *o)
{
    const struct step_names *names = &s->why->names;
    const char *owner = home->node >= 0 ? step_node_name(names, home->node)
                                        : store_process_find(names->process, names->processes, n->scope.process)->node;
    size_t namesakes = 0;
    for (size_t i = 0; i < n->homes.count; i++)
        namesakes += n->homes.home[i].node == home->node;
    if (namesakes == 1)
        text_copy(owner, o->name, sizeof o->name);
    else if (home->node < 0)
        snprintf(o->name, sizeof o->name, "object %zu", home->object + 1);
    else
        snprintf(o->name, sizeof o->name, "%s, object %zu", owner, home->object + 1);
}

static bool process_read(struct survey *s, const struct why_subject *subject, struct drd_error *e)
{
    struct node_fields *out = s->out;
    struct node_homes n;
    const size_t first = out->nodes;
    if (!node_homes_find(&n, s->why, subject, &s->choice, e))
        return !e->exit_code;

    out->name = out->name ?: homes_field_name(&n.homes);
    homes_choose(s, &n.homes);
    for (size_t i = 0; i < n.homes.count; i++) {
        *ARRAY_ADD(out->node, out->nodes) =
            (struct field_outline){.node = n.homes.home[i].node, n.scope.process, n.scope.until};
        outline_name_set(s, &n, &n.homes.home[i], &out->node[first + i]);
    }
    const bool is_read = !n.homes.count || field_outlines_read(out->node + first, &n.scope, &n.homes, &n.end, e);
    homes_fini(&n.homes);
    return is_read;
}

/* NULL: the process has none. */
static const struct moment_node *running_node_in(const struct survey *s, uint32_t process)
{
    for (int node = 0; node < (int)s->why->names.model->nodes; node++) {
        if (is_running(s, node) && s->moment->state[node].step.process == process)
            return &s->moment->state[node];
    }
    return NULL;
}

static bool processes_read(struct survey *s, struct drd_error *e)
{
    const struct step_moment *m = s->moment;
    const struct step_names *names = &s->why->names;
    struct why_subject own = {-1, m->at.process, .event = m->at.sequence};
    if (m->has_step) { /* A node acts on a message after the call that read it. */
        own.step = m->step.at;
        own.event = m->step.end.sequence + !m->is_probed;
    }

    uint32_t *running = NULL;
    size_t count = 0;
    for (const struct store_process *p = names->process; p < names->process + names->processes; p++) {
        if (running_node_in(s, p->number))
            *ARRAY_ADD(running, count) = p->number;
    }
    anchors_facts_prepare(s->why, running, count);

    bool is_read = count || process_read(s, &own, e);
    for (size_t i = 0; is_read && i < count; i++) {
        const struct moment_node *n = running_node_in(s, running[i]);
        /* Times would not do: many events can have the same time. */
        const struct why_subject other = {-1, running[i], .event = MAX(n->next_event, n->step.sequence)};
        is_read = process_read(s, running[i] == own.process ? &own : &other, e);
    }
    free(running);
    return is_read;
}

static void unread_nodes_list(const struct survey *s)
{
    struct node_fields *out = s->out;
    for (int node = 0; !s->choice.probe.place && node < (int)s->why->names.model->nodes; node++) {
        const char *name = step_node_name(&s->why->names, node);
        size_t i = 0;
        while (i < out->nodes && !text_is(out->node[i].name, name))
            i++;
        if (i == out->nodes && is_running(s, node))
            *ARRAY_ADD(out->unread, out->unreads) = xstrdup(name);
    }
}

static int by_name(const void *a, const void *b)
{
    return strverscmp(((const struct field_outline *)a)->name, ((const struct field_outline *)b)->name);
}

bool node_fields_read(struct node_fields *out, struct why *w, const struct step_moment *m, const char *choice,
                      struct drd_error *e)
{
    struct survey s = {w, m, .out = out};
    *out = (struct node_fields){0};
    const bool is_parsed = field_choice_parse(&s.choice, choice, e);
    const bool is_read = is_parsed && processes_read(&s, e) && out->nodes;
    if (is_read) {
        qsort(out->node, out->nodes, sizeof *out->node, by_name);
        unread_nodes_list(&s);
    } else if (!e->exit_code) {
        error_set(e, is_parsed ? DRD_EXIT_NOTHING : DRD_EXIT_USAGE,
                  "DRD did not find %s up to this event; name a place and a variable, as in --fields 'raft.c:80 r'",
                  choice ?: "the struct of a node");
    }
    field_choice_fini(&s.choice);
    return is_read;
}

void node_fields_fini(struct node_fields *f)
{
    for (size_t i = 0; i < f->nodes; i++)
        field_outline_fini(&f->node[i]);
    for (size_t i = 0; i < f->unreads; i++)
        free(f->unread[i]);
    free(f->unread);
    free(f->node);
    free(f->name);
}
