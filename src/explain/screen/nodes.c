/* The table of a cluster's nodes at the failure. These are facts, and claim no cause. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/account.h"
#include "incident/incident.h"
#include "moment/last_steps.h"
#include "screen/parts.h"
#include "steps/step_words.h"
#include "util/alloc.h"
#include "util/text.h"

#define UNSEEN "-"

const char *const node_column_names[NODE_COLUMNS] = {"node", "role", "term", "vote", "log end", "commit", "members"};

struct member {
    int node;
    const char *name;
    const struct node_steps *steps;
    bool is_down;
};

struct table {
    struct diagnostic *out;
    const struct verdict *v;
    struct step_names names;
    int focus;
    struct member *member;
    size_t members;
};

/* ---- which nodes ---- */

uint64_t nodes_end(const struct verdict *v)
{
    const uint64_t end = last_steps_end(v->last_steps);
    return v->account->incidents ? MIN(end, v->account->incidents->end) : end;
}

/* The process that reported the failure may hold nodes, and they ran until then. */
bool node_is_down(const struct verdict *v, const struct node_steps *n)
{
    const struct account *a = v->account;
    const struct store_process *p = store_process_find(v->process, v->processes, n->end.process);
    if (n->state.is_stopped)
        return true;
    if (!a->incidents || !p || account_is_failed_test(a, p))
        return false;
    if (p == a->node && p->has_ended_early && !store_process_is_helper(p))
        return true;
    if (store_process_is_helper(p) && p->status == 0) /* Only servers have incidents. */
        return p->end < nodes_end(v);

    const struct incident *trouble = incidents_trouble(a->incidents, p->node, nodes_end(v));
    return trouble && incident_is_down(trouble);
}

static int by_name(const void *a, const void *b)
{
    return strverscmp(((const struct member *)a)->name, ((const struct member *)b)->name);
}

bool node_is_listed(const struct verdict *v, size_t node, const struct raft_cluster *cluster)
{
    const struct raft_model *m = v->model;
    if (&m->cluster[m->node[node].cluster] != cluster || !last_steps_of(v->last_steps, (int)node))
        return false;
    for (size_t later = node + 1; later < m->nodes; later++) {
        if (m->node[later].member == m->node[node].member && last_steps_of(v->last_steps, (int)later))
            return false;
    }
    return verdict_member(v, node);
}

static void members_list(struct table *t, const struct raft_cluster *cluster)
{
    for (int i = 0; (size_t)i < t->v->model->nodes; i++) {
        const struct node_steps *n = last_steps_of(t->v->last_steps, i);
        if (node_is_listed(t->v, (size_t)i, cluster))
            *ARRAY_ADD(t->member, t->members) =
                (struct member){i, step_node_name(&t->names, i), n, node_is_down(t->v, n)};
    }
    if (t->members)
        qsort(t->member, t->members, sizeof *t->member, by_name);
}

/* ---- the table ---- */

/* A follower has exchanges only if it has asked for votes since it last heard from a leader. */
static struct step_state state_of(const struct member *m)
{
    struct step_state state = m->steps->state;
    const struct last_exchanges *asked = &m->steps->exchanges;
    for (size_t i = 0; i < asked->count && state.role == RAFT_VIEW_IS_FOLLOWER; i++)
        state.is_pre_candidate |= asked->item[i].request.pre_vote && asked->item[i].request.term > state.term;
    state.is_stopped = m->is_down;
    return state;
}

static void cells_fill(const struct table *t, const struct member *m, char cell[NODE_COLUMNS][DIAGNOSTIC_CELL])
{
    const struct step_state state = state_of(m), *s = &state;
    for (size_t i = 0; i < NODE_COLUMNS; i++)
        text_copy(UNSEEN, cell[i], DIAGNOSTIC_CELL);

    text_copy(m->name, cell[COLUMN_NODE], DIAGNOSTIC_CELL);
    if (m->is_down || s->term)
        text_copy(m->is_down ? "stopped" : step_role_text(s), cell[COLUMN_ROLE], DIAGNOSTIC_CELL);
    if (s->term)
        text_number(s->term, cell[COLUMN_TERM], DIAGNOSTIC_CELL);
    if (*s->vote)
        text_copy(step_id_name(&t->names, m->node, s->vote), cell[COLUMN_VOTE], DIAGNOSTIC_CELL);
    if (s->last)
        step_log_end_text(s, cell[COLUMN_LOG], DIAGNOSTIC_CELL);
    t->out->has_inferred_end |= s->last && s->is_log_inferred;
    if (s->commit)
        text_number(s->commit, cell[COLUMN_COMMIT], DIAGNOSTIC_CELL);
    if (!m->steps->members)
        return;

    char members[STEP_TEXT_SIZE];
    step_members_text(&t->names, m->node, m->steps->members, members);
    char *shortened = text_visible(members, strlen(members), DIAGNOSTIC_COLUMNS);
    text_copy(shortened, cell[COLUMN_MEMBERS], DIAGNOSTIC_CELL);
    free(shortened);
}

/* Beside a cause, the node in question and its leader matter most. */
static enum diagnostic_need row_need(const struct table *t, const struct member *m)
{
    const bool leads = !m->is_down && m->steps->state.role == RAFT_VIEW_IS_LEADER;
    if (*t->out->since)
        return t->focus < 0 || m->node == t->focus || leads ? NEED_KEY : NEED_USEFUL;
    if (t->out->evidence == CLAIM_POSSIBLE)
        return NEED_LAST;
    return m->node == t->focus || leads ? NEED_KEY : NEED_USEFUL;
}

static void row_describe(const struct table *t, const struct member *m)
{
    struct diagnostic *d = t->out;
    if (diagnostic_fact_count(d, FACT_STATE) == DIAGNOSTIC_NODES) {
        d->left_out[FACT_STATE]++;
        return;
    }

    char text[STEP_TEXT_SIZE];
    const struct step_state state = state_of(m);
    struct diagnostic_fact *f =
        diagnostic_fact(d, FACT_STATE, row_need(t, m), m->name, "%s", step_state_text(&state, text));
    cells_fill(t, m, f->cell);
}

void nodes_describe(struct diagnostic *d, const struct verdict *v, const struct raft_cluster *cluster, int focus)
{
    struct table t = {d, v, {v->model, v->process, v->processes}, .focus = focus};
    members_list(&t, cluster);
    if (t.members && cluster->named_group)
        text_copy(cluster->id, d->group, sizeof d->group);
    for (size_t i = 0; i < t.members; i++)
        row_describe(&t, &t.member[i]);
    free(t.member);
}

/* The table of a violation's logs takes the place of this table. */
void diagnostic_add_cluster(struct diagnostic *d, const struct verdict *v)
{
    const bool has_cluster = v->failed_cluster && v->last_steps;
    if (has_cluster && d->evidence == CLAIM_POSSIBLE && !d->logs.columns)
        nodes_describe(d, v, v->failed_cluster, -1);
}
