/* The nodes of a cluster at the failure, and the last exchange of each pair that has gone silent or repeats. These are
 * facts, and claim no cause. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/account.h"
#include "incident/incident.h"
#include "raft/stall.h"
#include "screen/parts.h"
#include "steps/step_words.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/last_steps.h"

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
    uint64_t end; /* ns: the failure, or the start of a teardown before it */
    struct member *member;
    size_t members;
};

/* ---- which nodes ---- */

/* The process that reported the failure may hold nodes, and they ran until then. */
static bool has_ended(const struct table *t, uint32_t process)
{
    const struct account *a = t->v->account;
    const struct store_process *p = store_process_find(t->v->process, t->v->processes, process);
    if (!a->incidents || !p || account_is_failed_test(a, p))
        return false;
    if (p == a->node && p->has_ended_early && !store_process_is_helper(p))
        return true;
    if (store_process_is_helper(p) && p->status == 0) /* Only servers have incidents. */
        return p->end < t->end;

    const struct incident *trouble = incidents_trouble(a->incidents, p->node, t->end);
    return trouble && incident_is_down(trouble);
}

static int by_name(const void *a, const void *b)
{
    return strverscmp(((const struct member *)a)->name, ((const struct member *)b)->name);
}

static bool has_later_incarnation(const struct table *t, size_t node)
{
    const struct raft_model *m = t->v->model;
    for (size_t i = node + 1; i < m->nodes; i++) {
        if (m->node[i].member == m->node[node].member && last_steps_of(t->v->last_steps, (int)i))
            return true;
    }
    return false;
}

static void members_list(struct table *t, size_t cluster)
{
    for (size_t i = 0; i < t->v->model->nodes; i++) {
        const struct node_steps *n = last_steps_of(t->v->last_steps, (int)i);
        if (!n || t->v->model->node[i].cluster != cluster || !verdict_member(t->v, i) || has_later_incarnation(t, i))
            continue;
        const bool is_down = n->state.is_stopped || has_ended(t, n->end.process);
        *ARRAY_ADD(t->member, t->members) = (struct member){(int)i, step_node_name(&t->names, (int)i), n, is_down};
    }
    if (t->members)
        qsort(t->member, t->members, sizeof *t->member, by_name);
}

/* ---- the table ---- */

static void cells_fill(const struct table *t, const struct member *m, char cell[NODE_COLUMNS][DIAGNOSTIC_CELL])
{
    const struct step_state *s = &m->steps->state;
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
    struct step_state state = m->steps->state;
    state.is_stopped = m->is_down;
    struct diagnostic_fact *f =
        diagnostic_fact(d, FACT_STATE, row_need(t, m), m->name, "%s", step_state_text(&state, text));
    cells_fill(t, m, f->cell);
}

/* ---- the pairs ---- */

/* A message that was not the last thing before the failure gets its age. */
static void message_put(const struct table *t, const struct step_message *m, FILE *out)
{
    char text[STEP_TEXT_SIZE];
    fputs(step_message_text(m, text), out);
    if (m->at.time + STALL_SHORTEST <= t->end)
        fprintf(out, ", %.1f s ago", (double)(t->end - m->at.time) / 1e9);
}

static void exchange_put(const struct table *t, const struct last_exchange *x, FILE *out)
{
    char count[TEXT_MAX];
    const enum exchange_state state = last_exchange_state(x, t->end);
    message_put(t, &x->request, out);
    if (state == EXCHANGE_REPEATS)
        fprintf(out, " (try %s)", text_count(x->attempts, count, sizeof count));
    if (x->sent > x->request.at.time)
        fputs(", then heartbeats", out);

    if (state == EXCHANGE_UNANSWERED) {
        fprintf(out, "; no reply seen to %s requests", text_count(x->unanswered, count, sizeof count));
    } else if (x->reply.type) {
        fputs("; last got ", out);
        message_put(t, &x->reply, out);
    } else {
        fputs("; no reply seen", out);
    }
}

static void exchange_describe(const struct table *t, const struct member *m, const struct last_exchange *x)
{
    struct diagnostic *d = t->out;
    if (diagnostic_fact_count(d, FACT_PROGRESS) == DIAGNOSTIC_PAIRS) {
        d->left_out[FACT_PROGRESS]++;
        return;
    }

    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    exchange_put(t, x, out);
    fclose(out);
    const enum diagnostic_need need = last_exchange_state(x, t->end) == EXCHANGE_WORKS ? NEED_USEFUL : NEED_KEY;
    diagnostic_fact(d, FACT_PROGRESS, need, m->name, "last sent %s %s",
                    step_id_name(&t->names, m->node, x->request.peer), text);
    free(text);
}

/* The table explains why a node that is down sends nothing, and why a leader sends nothing to a removed member. */
static bool is_troubled(const struct table *t, const struct member *m, const struct last_exchange *x)
{
    const enum exchange_state state = last_exchange_state(x, t->end);
    if (m->is_down && m->steps->end.time + STALL_SHORTEST <= t->end)
        return false;
    if (state != EXCHANGE_ABANDONED)
        return state != EXCHANGE_WORKS;
    return !m->steps->members || members_has(m->steps->members, x->request.peer);
}

static void exchanges_describe(const struct table *t, bool of_leaders)
{
    for (const struct member *m = t->member; m < t->member + t->members; m++) {
        if ((m->steps->state.role == RAFT_VIEW_IS_LEADER) != of_leaders)
            continue;
        for (size_t i = 0; i < m->steps->exchanges.count; i++) {
            const struct last_exchange *x = &m->steps->exchanges.item[i];
            const bool is_with_focus = t->focus >= 0 && text_is(t->v->model->node[t->focus].id, x->request.peer);
            if (is_troubled(t, m, x) || (of_leaders && is_with_focus))
                exchange_describe(t, m, x);
        }
    }
}

/* ---- both ---- */

void nodes_describe(struct diagnostic *d, const struct verdict *v, size_t cluster, int focus)
{
    struct table t = {d, v, {v->model, v->process, v->processes}, focus, .end = last_steps_end(v->last_steps)};
    if (v->account->incidents)
        t.end = MIN(t.end, v->account->incidents->end);
    members_list(&t, cluster);
    if (!t.members)
        return;

    if (v->model->cluster[cluster].named_group)
        text_copy(v->model->cluster[cluster].id, d->group, sizeof d->group);
    for (size_t i = 0; i < t.members; i++)
        row_describe(&t, &t.member[i]);
    exchanges_describe(&t, true); /* A full screen keeps the first pairs. */
    exchanges_describe(&t, false);
    free(t.member);
}

/* The table of a violation's logs takes the place of this table. */
void diagnostic_add_cluster(struct diagnostic *d, const struct verdict *v)
{
    const bool has_cluster = v->failed_cluster && v->last_steps;
    if (has_cluster && d->evidence == CLAIM_POSSIBLE && !d->logs.columns)
        nodes_describe(d, v, (size_t)(v->failed_cluster - v->model->cluster), -1);
}
