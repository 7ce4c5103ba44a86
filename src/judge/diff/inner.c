/* Several nodes in one process, or one node in several Raft groups, as probes report them. Two runs are compared by the
 * names of their nodes, so a name must hold nothing that is random. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "diff/gather.h"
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

/* "n1", "test#1/a", or "test#1/#2" for the second node with a random id. Later groups add "/g2", and so on. */
static void name_extend(struct diff_run *r, size_t node)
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
}

bool diff_node_is(const struct diff_node *n, const char *name)
{
    const size_t length = strlen(name);
    return !strncmp(n->name, name, length) && (!n->name[length] || (*n->self && n->name[length] == '/'));
}

void inner_name_all(struct diff_run *r)
{
    for (size_t i = 0; i < r->nodes; i++) {
        if (*r->node[i].self)
            name_extend(r, i);
    }
}
