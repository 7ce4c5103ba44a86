/* Several nodes in one process, or one node in several Raft groups, as probes report them. Two runs are compared by the
 * names of their nodes, so a name must hold nothing that is random. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "diff/gather.h"
#include "raft/model.h"
#include "util/alloc.h"
#include "util/text.h"

#define NODES_MOST 1024
#define RANDOM_DIGITS 8    /* of a UUID, or of a hash */
#define RANDOM_PORTS 32768 /* Linux chooses ports from here on. */

static bool is_inside(const struct diff_node *n, size_t host)
{
    return *n->self && n->host == host;
}

size_t inner_node(struct diff_run *r, size_t host, const struct raft_fact *fact)
{
    size_t i = 0;
    while (i < r->nodes &&
           !(is_inside(&r->node[i], host) && r->node[i].group == fact->group && text_is(r->node[i].self, fact->self)))
        i++;
    if (i < r->nodes)
        return i;

    if (!*r->node[host].self) {
        i = host;
    } else if (r->nodes < r->processes + NODES_MOST) {
        r->node = xrealloc(r->node, ++r->nodes * sizeof *r->node);
        run_node_init(&r->node[i], r->node[host].name, r->node[host].program);
    } else {
        return SIZE_MAX;
    }
    r->node[i].host = host;
    r->node[i].group = fact->group;
    text_copy(fact->self, r->node[i].self, sizeof r->node[i].self);
    return i;
}

static bool is_random(const char *id)
{
    const char *port = strrchr(id, ':');
    const size_t digits = strspn(id, "0123456789abcdef");
    return (digits >= RANDOM_DIGITS && !id[digits]) || (port && strtoul(port + 1, NULL, 10) >= RANDOM_PORTS);
}

/* "n1", "test#1/a", or "test#1/#2" for the second node with a random id. Later groups add "/g2", and so on.
 * Returns how many nodes of its group share the process. */
static size_t name_extend(struct diff_run *r, size_t node)
{
    struct diff_node *n = &r->node[node];
    char inner[RAFT_NODE_NAME] = "", group[16] = "", name[3 * RAFT_NODE_NAME];
    size_t neighbours = 0, place = 0;
    for (size_t i = 0; i < r->nodes; i++) {
        const bool is_neighbour = is_inside(&r->node[i], n->host) && r->node[i].group == n->group;
        neighbours += is_neighbour;
        place += is_neighbour && i <= node;
    }

    if (neighbours > 1 && is_random(n->self))
        snprintf(inner, sizeof inner, "/#%zu", place);
    else if (neighbours > 1)
        snprintf(inner, sizeof inner, "/%.24s", n->self);
    if (n->group > 1)
        snprintf(group, sizeof group, "/g%u", (unsigned)n->group);
    snprintf(name, sizeof name, "%.30s%s%s", n->name, inner, group);
    if (*inner || *group)
        text_copy(name, n->name, sizeof n->name);
    return neighbours;
}

bool diff_node_is(const struct diff_node *n, const char *name)
{
    const size_t length = strlen(name);
    return !strncmp(n->name, name, length) && (!n->name[length] || (*n->self && n->name[length] == '/'));
}

/* The end of a shared process is no event of the node that happened to start first. */
static void exits_disown(struct diff_run *r, size_t host)
{
    for (size_t i = 0; i < r->events; i++) {
        if (i % DIFF_STRIDE == 0)
            diff_run_drop(r);
        if (r->event[i].node == host && r->event[i].kind == DIFF_EXIT)
            r->event[i].node = (uint16_t)r->outside;
    }
}

void inner_finish(struct diff_run *r)
{
    for (size_t i = 0; i < r->nodes; i++) {
        const size_t neighbours = *r->node[i].self ? name_extend(r, i) : 0;
        if (neighbours > 1 && r->node[i].host == i)
            exits_disown(r, i);
    }
}

static bool is_member(const struct diff_run *r, size_t node, const struct raft_process *p)
{
    const struct diff_node *n = &r->node[node];
    if (p->node < 0 || p->number > r->highest)
        return false;
    if (!*n->self)
        return r->node_of[p->number] == node && !*p->self;
    return r->node_of[p->number] == n->host && p->named_group == n->group && (!*p->self || text_is(p->self, n->self));
}

void diff_run_shorten(struct diff_run *r, const struct raft_model *m)
{
    for (size_t i = 0; i < r->nodes; i++) {
        for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
            const char *name = is_member(r, i, p) ? m->node[p->node].name : NULL;
            const char *short_name = name ? short_names_of(&m->short_names, name) : NULL;
            if (name)
                r->node[i].member = p->node;
            if (short_name != name)
                text_copy(short_name, r->node[i].short_name, sizeof r->node[i].short_name);
        }
    }
}
