/* The facts about a node that crashed, exited or made no progress: its last steps, its cluster and its last lines. They
 * claim no cause. */
#include <string.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "log/last_lines.h"
#include "log/quote.h"
#include "moment/last_steps.h"
#include "screen/diagnostic.h"
#include "screen/parts.h"
#include "stall/span.h"
#include "steps/step_words.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/verdict.h"

#define STEPS_SHOWN 8
#define LINES_SHOWN 3
#define AT_ONCE (100 * MILLISECOND)

struct row {
    const struct raft_step *step;
    uint64_t count;
    enum diagnostic_need need;
    char mark[DIAGNOSTIC_MARK];
};

struct screen {
    struct diagnostic *out;
    const struct verdict *v;
    const struct last_steps *all;
    struct step_names names;
    struct row row[STEPS_SHOWN];
    size_t rows;
};

/* ---- which steps ---- */

/* Rows stay in the order of their steps. Accepts NULL for `step`. */
static void row_add(struct screen *s, const struct raft_step *step, uint64_t count, enum diagnostic_need need,
                    const char *mark)
{
    if (!step || !step->at.process || s->rows == STEPS_SHOWN)
        return;
    struct row *r = s->row;
    while (r < s->row + s->rows && r->step->at.order < step->at.order)
        r++;
    if (r == s->row + s->rows || r->step->at.order != step->at.order) {
        memmove(r + 1, r, (size_t)(s->row + s->rows++ - r) * sizeof *r);
        *r = (struct row){step, count, need, ""};
    }
    text_appendf(r->mark, sizeof r->mark, "%s%s", *r->mark && *mark ? ", " : "", mark);
    r->count = count > r->count ? count : r->count;
}

/* The latest step of a rank before the order `end`; NULL if there is none. */
static const struct folded_step *kept_before(const struct node_steps *n, enum step_rank rank, uint64_t end)
{
    const struct folded_step *best = NULL;
    for (const struct folded_step *f = n->kept[rank]; f < n->kept[rank] + LAST_STEPS_PER_RANK; f++) {
        if (f->count && f->latest < end && (!best || f->latest > best->latest))
            best = f;
    }
    return best;
}

/* The latest step of each rank comes first. An idle step only shows that the node was still alive after the others. */
static void kept_add(struct screen *s, const struct node_steps *n)
{
    const struct folded_step *f[RANKS];
    enum step_rank latest = RANK_IDLE;
    for (enum step_rank rank = 0; rank < RANKS; rank++) {
        f[rank] = kept_before(n, rank, UINT64_MAX);
        if (f[rank] && (!f[latest] || f[rank]->latest > f[latest]->latest))
            latest = rank;
    }
    if (latest == RANK_IDLE && f[latest])
        row_add(s, &f[latest]->step, f[latest]->count, NEED_SPARE, "");

    for (size_t age = 0; age < LAST_STEPS_PER_RANK; age++) {
        const struct folded_step *rare = f[RANK_RARE];
        const struct folded_step *entries = age < 2 ? f[RANK_ENTRIES] : NULL;
        const enum diagnostic_need need = age ? NEED_SPARE : NEED_IMPORTANT;
        if (rare) {
            const bool is_key = !age && n->refusals && step_refuses_entries(&rare->step);
            const bool is_restart = rare->step.kind == STEP_START && rare->step.at.order > n->first;
            row_add(s, &rare->step, rare->count, is_key ? NEED_KEY : is_restart ? NEED_IMPORTANT : need, "");
            f[RANK_RARE] = kept_before(n, RANK_RARE, rare->latest);
        }
        if (entries) {
            row_add(s, &entries->step, entries->count, need, "");
            f[RANK_ENTRIES] = kept_before(n, RANK_ENTRIES, entries->latest);
        }
    }
}

static void rule_add(struct screen *s)
{
    const struct raft_break *b = s->v->cause.rule_break;
    if (verdict_is_about_rule(s->v) && !b->unrecorded)
        row_add(s, last_steps_find(s->all, &b->at), 1, NEED_KEY, raft_classes[b->class].id);
}

static void rows_describe(const struct screen *s)
{
    for (const struct row *r = s->row; r < s->row + s->rows; r++) {
        char name[STEP_NAME_SIZE], text[STEP_TEXT_SIZE];
        struct diagnostic_fact *f =
            diagnostic_fact(s->out, FACT_STEP, r->need, step_name(&s->names, r->step->node, &r->step->at, name), "%s",
                            step_text(&s->names, r->step, text));
        f->count = r->count;
        text_copy(r->mark, f->mark, sizeof f->mark);
    }
}

/* ---- the nodes ---- */

/* `in_hand` may be NULL. */
static void node_describe(struct screen *s, int node, const struct raft_step *in_hand)
{
    const struct node_steps *n = last_steps_of(s->all, node);
    if (!n)
        return;

    const int leader = last_steps_leader(s->all, node);
    const int sender = n->received.at.process ? step_peer_node(&s->names, &n->received, &n->received.received) : -1;
    const bool has_leader = leader >= 0 && leader != node;
    const int peer = has_leader && !in_hand ? leader : sender;
    rule_add(s);
    row_add(s, in_hand, 1, NEED_KEY, "then the crash");
    if (in_hand)
        row_add(s, &n->origin, 1, s->out->class ? NEED_USEFUL : NEED_KEY, "");
    kept_add(s, n);
    nodes_describe(s->out, s->v, &s->v->model->cluster[s->v->model->node[node].cluster], has_leader ? node : peer);
    rows_describe(s);
}

static void lines_describe(struct diagnostic *d, const struct incidents *incidents, const struct store_process *p)
{
    const struct last_line *line;
    const size_t count = incidents ? incidents_last_lines(incidents, p, incidents->end, LINES_SHOWN, &line) : 0;
    for (size_t i = 0; i < count; i++) {
        char text[INCIDENT_TEXT];
        last_line_quote(&line[i], text, sizeof text);
        log_quote_shorten(text, DIAGNOSTIC_COLUMNS + DIAGNOSTIC_COLUMNS / 2);
        diagnostic_fact(d, FACT_LINE, i + 1 == count ? NEED_USEFUL : NEED_SPARE, p->node, "%s", text);
    }
}

/* ---- which node ---- */

/* The node that had a process of its own, exited, and has made no step since. */
static int exited_node(const struct verdict *v)
{
    const struct exit_groups *exits = v->account->exits;
    for (size_t i = 0; exits && i < exits->count; i++) {
        const struct store_process *p = exits->item[i].last->process;
        for (int node = 0; (size_t)node < v->model->nodes; node++) {
            const struct node_steps *n = last_steps_of(v->last_steps, node);
            const bool is_over = n && (n->end.process == p->number || n->end.time <= p->end);
            if (is_over && text_is(raft_node_process_name(v->model, node, UINT64_MAX), p->node))
                return node;
        }
    }
    return -1;
}

/* The server that left the test's last request without an answer, unless it takes part in Raft. */
static const struct store_process *silent_server(const struct account *a)
{
    const struct store_process *p = NULL;
    for (size_t i = 0; a->answers && !a->answer->is_answered && i < a->incidents->servers; i++) {
        if (text_is(a->incidents->server[i].process->node, a->answer->node))
            p = a->incidents->server[i].process;
    }
    return p && last_steps_latest(a->verdict->last_steps, p->number) < 0 ? p : NULL;
}

/* A process may crash long after its last message, and for another reason. */
static const struct raft_step *crash_step(const struct verdict *v)
{
    const struct raft_step *step = last_steps_in_hand(v->last_steps, v->account->crash.process);
    return step && step->end.time + AT_ONCE >= v->account->crash.time ? step : NULL;
}

static bool is_of_failed_cluster(const struct verdict *v, int node)
{
    return node >= 0 && &v->model->cluster[v->model->node[node].cluster] == v->failed_cluster;
}

static void crash_describe(struct screen *s)
{
    const struct raft_step *in_hand = crash_step(s->v);
    const struct raft_break *b = s->v->cause.rule_break;
    int node = in_hand ? in_hand->node : exited_node(s->v);
    if (node < 0 && verdict_is_about_rule(s->v))
        node = b->at.node;
    if (node >= 0) {
        node_describe(s, node, in_hand);
        return;
    }

    node = stuck_node(s->v);
    if (node < 0)
        node = last_steps_latest(s->all, s->v->account->crash.process);
    if (is_of_failed_cluster(s->v, node))
        node_describe(s, node, NULL);
}

static void last_lines_describe(const struct screen *s)
{
    const struct account *a = s->v->account;
    const struct store_process *p = stuck_process(s->v) ?: silent_server(a);
    if (p && !(a->exits && exit_groups_have(a->exits, p)))
        lines_describe(s->out, a->incidents, p);
}

/* The rows of the stall have the steps that repeat, so these only fill the room that is left. */
void diagnostic_add_stuck_node(struct diagnostic *d, const struct verdict *v)
{
    struct screen s = {.out = d, .v = v, .all = v->last_steps, .names = {v->model, v->process, v->processes}};
    const int node = stuck_node(v);
    if (node >= 0 && &v->model->cluster[v->model->node[node].cluster] != stalled_cluster(v))
        return;
    if (last_steps_of(s.all, node))
        kept_add(&s, last_steps_of(s.all, node));

    const uint64_t from = stall_span_find(v).from;
    const size_t count = s.rows;
    s.rows = 0;
    for (size_t i = 0; i < count; i++) {
        struct row r = s.row[i];
        r.need = r.need > NEED_USEFUL ? NEED_USEFUL : r.need;
        if (r.count < EXCHANGE_TRIES && r.need > NEED_SPARE && r.step->end.time >= from)
            s.row[s.rows++] = r;
    }
    rows_describe(&s);
    last_lines_describe(&s);
}

/* No node stands out. If the failed check is in the nodes' own process, each gets its latest step that was not idle. */
static void cluster_describe(struct screen *s)
{
    const struct failure_item *failed = s->v->account->item;
    diagnostic_add_cluster(s->out, s->v);
    for (int i = 0; failed && s->out->facts && (size_t)i < s->v->model->nodes; i++) {
        const struct node_steps *n = last_steps_of(s->all, i);
        if (!n || !is_of_failed_cluster(s->v, i) || n->end.process != failed->process)
            continue;
        const struct folded_step *rare = kept_before(n, RANK_RARE, UINT64_MAX);
        const struct folded_step *entries = kept_before(n, RANK_ENTRIES, UINT64_MAX);
        const struct folded_step *f = !rare || (entries && entries->latest > rare->latest) ? entries : rare;
        if (f)
            row_add(s, &f->step, f->count, NEED_SPARE, "");
    }
    rows_describe(s);
}

void diagnostic_add_facts(struct diagnostic *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    if (!v->account->failed)
        return;

    struct screen s = {.out = d, .v = v, .all = v->last_steps, .names = {v->model, v->process, v->processes}};
    const bool lacks_cause = d->evidence == CLAIM_POSSIBLE && !verdict_violation(v) && !d->class;
    if (v->account->crash.process && (lacks_cause || verdict_is_about_rule(v)))
        crash_describe(&s);
    else if (lacks_cause && exited_node(v) >= 0)
        node_describe(&s, exited_node(v), NULL);
    if (!d->facts)
        cluster_describe(&s);
    if (d->facts)
        diagnostic_add_repeats(d, x);
    if (lacks_cause && !v->account->crash.process)
        last_lines_describe(&s);
}
