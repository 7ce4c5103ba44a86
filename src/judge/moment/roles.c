#include "moment/roles.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

const char *const role_names[4] = {"follower", "candidate", "leader", "learner"};

struct role_node {
    char name[RAFT_NODE_NAME];
    size_t last; /* its latest in `item`, + 1; 0: it has not spoken */
};

static struct role role_of(const struct roles *r, const struct raft_model *m, size_t i)
{
    const struct raft_node *n = &m->node[i];
    const bool leads = n->leading && n->leading >= n->term;
    const int stated = n->role_term ? n->role & 3 : 0;
    /* The model never lowers a commit index. A follower may lower one that is past the end of its log. */
    const bool is_doubtful = !leads && n->last && n->commit > n->last;
    return (struct role){r->time, n->term, is_doubtful ? 0 : n->commit, (uint32_t)i, (uint8_t)(leads ? 2 : stated)};
}

static void roles_see(void *context, const struct raft_observation *seen)
{
    struct roles *r = context;
    const struct raft_model *m = seen->model;
    if (seen->fact->time > r->time)
        r->time = seen->fact->time;
    while (r->nodes < m->nodes) {
        const char *name = m->node[r->nodes].name;
        struct role_node *n = ARRAY_ADD(r->node, r->nodes);
        *n = (struct role_node){.last = 0};
        memcpy(n->name, name, sizeof n->name);
    }
    if (seen->node < 0)
        return;
    for (size_t i = m->cluster[seen->cluster].first_node; i < m->cluster[seen->cluster].end_node; i++) {
        const struct role *before = r->node[i].last ? &r->item[r->node[i].last - 1] : NULL;
        const struct role now = role_of(r, m, i);
        const bool is_same =
            before && before->term == now.term && before->commit == now.commit && before->role == now.role;
        if (is_same || !m->node[i].speaks)
            continue;
        *ARRAY_ADD(r->item, r->count) = now;
        r->node[i].last = r->count;
    }
}

static void roles_reset(void *context, struct raft_model *model)
{
    (void)model;
    roles_fini(context);
}

struct raft_observer roles_observer(struct roles *r)
{
    return (struct raft_observer){r, roles_reset, roles_see};
}

const struct role *roles_find(const struct roles *r, const char *node, uint64_t time)
{
    for (size_t i = r->count; i-- > 0;) {
        if (r->item[i].time <= time && !strcmp(r->node[r->item[i].node].name, node))
            return &r->item[i];
    }
    return NULL;
}

void roles_fini(struct roles *r)
{
    free(r->item);
    free(r->node);
    *r = (struct roles){0};
}
