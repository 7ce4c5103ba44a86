/* The first question about a stall goes to the node that did not do its part. The stall's reasons name that node. */
#include <stdlib.h>

#include "account/account.h"
#include "moment/last_steps.h"
#include "question/first_question.h"
#include "stall/span.h"
#include "util/alloc.h"
#include "util/text.h"
#include "why/ask.h"
#include "why/not.h"

#define UNLINKED "DRD did not see that this stall caused the failure."
#define EARLY_EVENTS 8000  /* A graph that ends here also covers the start of the stall. */
#define HANDLING_EVENTS 64 /* in which a node has handled a message that it read */

enum asking {
    ASK_FIELD,   /* Why did the field not change? */
    ASK_REQUEST, /* Why did it not send the request? */
    ASK_ANSWER,  /* Why did it not answer? */
    ASK_REFUSAL, /* Why did it refuse? */
    ASK_RETRY,   /* Why did it repeat a request that was rightly refused? */
    ASK_ORIGIN,  /* Why did the field change? */
    ASK_STAND,   /* Why did a pre-vote not lead to an election? */
};

enum party { NODE, PEER, LEADER };

/* What Raft's rules do not explain comes first. A lawful refusal is asked about only if nothing else is left. A second
 * row of a reason is asked if the first has no answer. */
static const struct stall_question {
    enum reason_kind reason;
    enum party party;
    enum asking asking;
    const char *word;
} questions[] = {
    {REASON_NOT_ANNOUNCED, NODE, ASK_FIELD, "commit"},
    {REASON_VOTES_UNUSED, NODE, ASK_FIELD, "role=leader"},
    {REASON_PRE_VOTES_UNUSED, NODE, ASK_STAND, "role=leader"},
    {REASON_VOTERS_UNKNOWN, NODE, ASK_FIELD, "role=leader"},
    {REASON_REFUSED, NODE, ASK_REFUSAL, NULL},
    {REASON_REJECTION_IGNORED, PEER, ASK_REQUEST, NULL},
    {REASON_IGNORED, NODE, ASK_ANSWER, NULL},
    {REASON_UNANSWERED, NODE, ASK_ANSWER, NULL},
    {REASON_REJECTED_TERM, LEADER, ASK_FIELD, "term"},
    {REASON_REJECTED_GAP, LEADER, ASK_RETRY, NULL},
    {REASON_REJECTED_CONFLICT, LEADER, ASK_RETRY, NULL},
    {REASON_NO_ENTRIES, PEER, ASK_REQUEST, "entries"},
    {REASON_REJECTIONS, NODE, ASK_REFUSAL, NULL},
    {REASON_SNAPSHOTS_REFUSED, NODE, ASK_FIELD, "snapshot"},
    {REASON_SNAPSHOTS_UNUSED, NODE, ASK_FIELD, "snapshot"},
    {REASON_SNAPSHOT_UNACKNOWLEDGED, NODE, ASK_FIELD, "snapshot"},
    {REASON_SNAPSHOTS, NODE, ASK_REQUEST, "entries"},
    {REASON_ENTRIES_UNACKNOWLEDGED, NODE, ASK_FIELD, "log"},
    {REASON_NOT_SENT, NODE, ASK_REQUEST, NULL},
    {REASON_HEARTBEATS_UNSENT, NODE, ASK_REQUEST, NULL},
    {REASON_REFUSED_LEASE, NODE, ASK_REFUSAL, NULL},
    {REASON_NO_CANDIDACY, NODE, ASK_FIELD, "role=candidate"},
    {REASON_NO_CANDIDACY, NODE, ASK_REQUEST, NULL},
    {REASON_REFUSED_TERM, PEER, ASK_FIELD, "term"},
    {REASON_REFUSED_NON_VOTER, NODE, ASK_REFUSAL, NULL},
    {REASON_REFUSED_VOTED, NODE, ASK_REFUSAL, NULL},
    {REASON_REFUSED_LOG, NODE, ASK_REFUSAL, NULL},
    {REASON_LOG_ENDS, NODE, ASK_FIELD, "log"},
    {REASON_UNFORCED, NODE, ASK_ORIGIN, "role"},
};

#define QUESTIONS (sizeof questions / sizeof *questions)

struct inquiry {
    struct why *why;
    const struct stall *stall;
    struct why_subject subject;
    uint64_t from; /* the event at which the stall began */
    int other;     /* the node at the other end, or -1 */
    enum raft_type request;
    const struct fact_anchor *refusal; /* NULL: the latest is meant */
    struct why_answer *answer;
    struct drd_error *error;
};

/* The question ends with the stall, before the test stops the node. */
static bool subject_set(struct inquiry *q, int node)
{
    const struct stall_period *p = &q->stall->period;
    const struct raft_process *process = node < 0 ? NULL : stall_node_process(q->why->names.model, node, p->to - 1);
    struct trace_event event;
    if (!process)
        return false;

    struct stream *stream = stream_open(q->why->store, process->number, NULL);
    q->subject = (struct why_subject){node, .process = process->number};
    q->from = 0;
    while (stream && stream_next(stream, &event, NULL) > 0 && event.time <= p->to) {
        q->subject.event = event.sequence + 1;
        q->from = event.time < p->from ? event.sequence : q->from;
    }
    stream_close(stream);
    return true;
}

/* The node's latest such message before the fact `before`, which may be NULL. A result must be a refusal. */
static const struct fact_anchor *message_find(const struct inquiry *q, enum raft_fact_kind kind, enum raft_type type,
                                              const struct fact_anchor *before)
{
    const struct fact_anchor *fact;
    for (size_t i = anchors_facts(q->why, q->subject.process, &fact); i--;) {
        const struct fact_anchor *f = &fact[i];
        const bool is_in_time = f->at.sequence <= q->subject.event && (!before || f->at.order < before->at.order);
        const bool is_between = f->node == q->subject.node && (q->other < 0 || f->peer == q->other);
        if (is_in_time && is_between && f->kind == kind && f->type == type && !f->value[ANCHOR_SUCCESS])
            return f;
    }
    return NULL;
}

/* No later line of its function names the field, so the stored value was no default. */
static bool is_last_assignment(const struct why_graph *g, uint32_t store)
{
    char name[FIELD_NAME];
    struct code *code = g->graph->code;
    const struct code_line *own = why_line_of(g, store);
    const struct code_function *f = own ? code_function_at(code, graph_insn(g->graph, store)->pc) : NULL;
    if (!f || !namer_location(g->namer, store, name, sizeof name) ||
        !line_assigns(code_text(code, own), field_member(name)))
        return false;

    for (uint64_t pc = f->from; pc < f->to; pc++) {
        const struct code_line *line;
        const bool is_later =
            code_lines_at(code, pc, &line) && (line->function != own->function || line->line > own->line);
        if (is_later && strstr(code_text(code, line), field_member(name)))
            return false;
    }
    return true;
}

static bool is_computed(const struct op *o)
{
    return o->kind == OP_COMPUTE || o->kind == OP_SELECT;
}

/* A refusal's flag is often a constant, and stands for its guard. If it is a default, the handler's last decision has
 * kept it. Returns 0 if the flag was computed. */
static uint32_t refusal_statement(struct why_graph *wg, const struct fact_anchor *f)
{
    const struct graph *g = wg->graph;
    const uint32_t source = value_source(g, anchors_label(wg, f, ANCHOR_SUCCESS, 0), false);
    if (is_computed(&g->op[source]))
        return 0;

    uint32_t frame = g->op[source].frame, first = source;
    const struct fact_anchor *fact;
    for (size_t i = anchors_list(wg, &fact); i--;) {
        const struct graph_moment *receipt = &fact[i].moment;
        if (fact[i].at.order == f->step.order && receipt->next > source && receipt->next < g->ops) {
            first = receipt->next;
            frame = g->op[first].kind == OP_ENTER ? first : g->op[first].frame;
        }
    }
    if (first == source && is_last_assignment(wg, source))
        return source;
    for (uint32_t op = f->moment.next; !g->op[source].value && op-- > first;)
        if (g->op[op].frame == frame && op_decides(wg, op) && !op_is_loop_condition(g, op))
            return op;
    return source;
}

static bool sent_ask(const struct inquiry *q, enum raft_type type, enum anchor_field field, const char *deed)
{
    char step[STEP_NAME_SIZE];
    const struct step_names *names = &q->why->names;
    const struct fact_anchor *f = q->refusal ?: message_find(q, RAFT_FACT_SENT, type, NULL);
    struct why_start start = {.is_unwanted = true};
    if (!f || !(f = anchors_find(q->why, &f->at, &start.graph, q->error)))
        return false;

    start.statement = field == ANCHOR_SUCCESS ? refusal_statement(start.graph, f) : 0;
    if (!start.statement)
        anchors_start(&start, f, field, 0, &(bool){false});
    else if (start.graph->graph->op[start.statement].flags & OP_STORES)
        start.value[start.values++] = start.statement;
    snprintf(q->answer->title, WHY_TEXT, "%s %s %s, last at %s.", step_node_name(names, f->node), deed,
             f->peer < 0 ? "a peer" : step_node_name(names, f->peer), step_name(names, f->node, &f->step, step));
    why_trail(&start, q->answer);
    return q->answer->rows > 0;
}

static bool omission_ask(const struct inquiry *q, const char *word, bool has_peer)
{
    has_peer &= q->other >= 0;
    const char *words[] = {word, "to", has_peer ? q->why->names.model->node[q->other].name : ""};
    return why_not_since(q->why, &q->subject, q->from, words, has_peer ? 3 : 1, q->answer, q->error);
}

/* Asks why the field that this operation loaded has kept its value. */
static bool field_ask(const struct inquiry *q, const struct why_graph *g, uint32_t load)
{
    struct why_subject subject = q->subject;
    subject.point = why_point_of(g->graph, load);
    return load && why_not_since(q->why, &subject, q->from, NULL, 0, q->answer, q->error) && q->answer->rows;
}

/* A reply may be made as a refusal, and become a grant later. Then a branch has skipped the grant. */
static bool grant_ask(const struct inquiry *q)
{
    struct why_graph *g;
    const struct fact_anchor *f = q->refusal ?: message_find(q, RAFT_FACT_SENT, q->request + 1, NULL);
    if (!f || !(f = anchors_find(q->why, &f->at, &g, q->error)))
        return false;

    const uint32_t label = anchors_label(g, f, ANCHOR_SUCCESS, 0);
    const uint32_t load = value_source(g->graph, label, true), source = value_source(g->graph, label, false);
    return !is_computed(&g->graph->op[source]) && load != source && field_ask(q, g, load) &&
           q->answer->row->role == WHY_TURNED_AWAY;
}

/* The leader's next index is the field from which the request has its index, and which is older than the last refusal.
 */
static bool retry_ask(const struct inquiry *q)
{
    struct why_graph *g;
    const struct fact_anchor *refusal = message_find(q, RAFT_FACT_RECEIVED, q->request + 1, NULL);
    const struct fact_anchor *f = refusal;
    do
        f = message_find(q, RAFT_FACT_SENT, q->request, f);
    while (f && !f->value[ANCHOR_INDEX]);
    if (!f || !why_graph_at(q->why, q->subject.process, q->subject.event, q->error) ||
        !(f = anchors_find(q->why, &f->at, &g, q->error)))
        return false;

    uint32_t field = 0;
    for (uint32_t op = LABEL_OP(anchors_label(g, f, ANCHOR_INDEX, 0)); op && !field;
         op = LABEL_OP(g->graph->op[op].input[0])) {
        const struct op *o = &g->graph->op[op];
        field =
            o->flags & OP_LOADS && op_accesses_field(g->graph, op) && o->value == f->value[ANCHOR_INDEX] + 1 ? op : 0;
    }
    return field_ask(q, g, field) && q->answer->row->times > 1;
}

/* If no node ever answered, DRD knows no code that would. The listing shows how far the request got. */
static bool step_ask(const struct inquiry *q)
{
    char step[STEP_NAME_SIZE];
    const struct fact_anchor *f = message_find(q, RAFT_FACT_RECEIVED, q->request, NULL);
    if (!f)
        return false;
    snprintf(q->answer->title, WHY_TEXT, "%s did not answer the %s of %s:", step_node_name(&q->why->names, f->node),
             raft_type_name(f->type), step_name(&q->why->names, f->node, &f->step, step));
    return ask_step(q->why, &(struct why_subject){f->node, f->at.process, f->at.sequence, .step = f->step}, q->answer,
                    q->error);
}

/* If DRD cannot follow the code that changes the role, the listing shows how far the last pre-vote got. */
static bool pre_vote_ask(const struct inquiry *q)
{
    char step[STEP_NAME_SIZE];
    const struct fact_anchor *fact;
    for (size_t i = anchors_facts(q->why, q->subject.process, &fact); i--;) {
        const struct fact_anchor *f = &fact[i];
        const bool is_grant =
            f->kind == RAFT_FACT_RECEIVED && f->type == RAFT_REQUEST_VOTE_RESULT && f->value[ANCHOR_SUCCESS];
        if (!is_grant || f->node != q->subject.node || f->at.sequence > q->subject.event)
            continue;
        snprintf(q->answer->title, WHY_TEXT,
                 "%s started no election after the pre-vote of %s:", step_node_name(&q->why->names, f->node),
                 step_name(&q->why->names, f->node, &f->step, step));
        return ask_step(q->why, &(struct why_subject){f->node, f->at.process, f->at.sequence, .step = f->step},
                        q->answer, q->error);
    }
    return false;
}

static bool origin_ask(const struct inquiry *q, const char *field)
{
    struct why_start start;
    if (!anchors_field_start(q->why, &q->subject, field, &start, q->answer->title, q->error))
        return false;
    why_trail(&start, q->answer);
    return true;
}

static bool question_ask(const struct inquiry *q, const struct stall_question *question)
{
    struct why_answer *a = q->answer;
    const struct fact_anchor *last =
        question->asking == ASK_RETRY ? message_find(q, RAFT_FACT_SENT, q->request, NULL) : NULL;
    if (last && !last->value[ANCHOR_INDEX] && !last->value[ANCHOR_LOG]) /* The leader sends only heartbeats. */
        return question_ask(q, &(struct stall_question){.asking = ASK_REQUEST, .word = "entries"});
    switch (question->asking) {
    case ASK_FIELD: return omission_ask(q, question->word, false);
    case ASK_STAND: return omission_ask(q, question->word, false) || pre_vote_ask(q);
    case ASK_ORIGIN: return origin_ask(q, question->word);
    case ASK_ANSWER: return omission_ask(q, raft_type_name(q->request + 1), true) || step_ask(q);
    case ASK_REFUSAL:
        if (grant_ask(q))
            return true;
        why_answer_fini(a);
        return sent_ask(q, q->request + 1, ANCHOR_SUCCESS,
                        q->request == RAFT_REQUEST_VOTE ? "refused its vote to" : "rejected AppendEntries from");
    case ASK_RETRY:
        if (retry_ask(q))
            return true;
        why_answer_fini(a);
        return sent_ask(q, q->request, ANCHOR_INDEX, "sent a prevLogIndex that does not match the log of");
    default:
        if (!omission_ask(q, question->word ?: raft_type_name(q->request), true))
            return false;
        if (!question->word || !a->rows || a->row->role != WHY_RAN)
            return true;
        why_answer_fini(a);
        return sent_ask(q, q->request, ANCHOR_LOG, "sent AppendEntries without entries to");
    }
}

static bool reason_ask(struct inquiry *q, const struct reason *r, const struct stall_question *question)
{
    char first[RAFT_NODE_NAME];
    snprintf(first, sizeof first, "%.*s", (int)strcspn(r->nodes ?: "", "\n"), r->nodes ?: "");
    const struct stall_period *p = &q->stall->period;
    const int node[] = {why_node_named(q->why, p->cluster, r->node ?: first),
                        why_node_named(q->why, p->cluster, r->peer), p->reign.leader};
    q->other = node[question->party == NODE ? PEER : NODE];
    if (!subject_set(q, node[question->party]))
        return false;

    /* What came long after an ignored refusal would only hide its step. */
    const struct fact_anchor *ignored =
        r->kind == REASON_REJECTION_IGNORED ? message_find(q, RAFT_FACT_RECEIVED, q->request + 1, NULL) : NULL;
    if (ignored && ignored->at.sequence + HANDLING_EVENTS < q->subject.event)
        q->subject.event = ignored->at.sequence + HANDLING_EVENTS;
    if (r->kind == REASON_REFUSED && r->at.process == q->subject.process) /* Later refusals may be lawful. */
        q->subject.event = r->at.sequence;
    if (r->kind == REASON_PRE_VOTES_UNUSED && r->at.process == q->subject.process) /* The last grant met the branch. */
        q->from = r->at.sequence - 1;
    /* An entry is counted when it is acknowledged, and perhaps never again. */
    if (r->kind == REASON_NOT_ANNOUNCED && q->from + EARLY_EVENTS < q->subject.event)
        q->subject.event = q->from + EARLY_EVENTS;
    if (question_ask(q, question))
        return true;
    why_answer_fini(q->answer);
    return false;
}

static const struct reason *reason_find(const struct stall *s, enum reason_kind kind)
{
    for (size_t i = 0; i < s->cause.count; i++)
        if (s->cause.item[i].kind == kind && !s->cause.item[i].is_hidden)
            return &s->cause.item[i];
    return NULL;
}

/* No branch is at fault if a majority is missing, or if a node is blocked. */
static bool is_outside_code(const struct stall *s)
{
    const bool is_cut_off =
        reason_find(s, REASON_MINORITY) || reason_find(s, REASON_ALONE) || reason_find(s, REASON_FEW_REACHED);
    return s->shape == SHAPE_DEADLOCK || s->is_injected || (is_cut_off && !reason_find(s, REASON_IGNORED));
}

/* No reason names a node. A candidate that got a vote came nearest; without messages, any candidate did. */
static bool candidate_ask(struct inquiry *q)
{
    const bool is_unread = reason_find(q->stall, REASON_UNREAD) || reason_find(q->stall, REASON_UNKNOWN);
    for (int node = 0; node < (int)q->why->names.model->nodes; node++) {
        const struct fact_anchor *fact;
        for (size_t i = subject_set(q, node) ? anchors_facts(q->why, q->subject.process, &fact) : 0; i--;) {
            const struct fact_anchor *f = &fact[i];
            const bool is_vote =
                f->kind == RAFT_FACT_RECEIVED && f->type == RAFT_REQUEST_VOTE_RESULT && f->value[ANCHOR_SUCCESS];
            if (f->node == node && f->at.sequence > q->from && (is_unread ? f->kind == RAFT_FACT_TERM : is_vote))
                return omission_ask(q, "role=leader", false);
        }
    }
    return false;
}

static bool stall_ask(struct inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    q->request = p->kind == STALL_NO_LEADER ? RAFT_REQUEST_VOTE : RAFT_APPEND_ENTRIES;
    for (size_t i = 0; i < QUESTIONS; i++) {
        const struct reason *r = reason_find(q->stall, questions[i].reason);
        if (!r)
            continue;
        const bool is_asked = reason_ask(q, r, &questions[i]);
        const bool has_other_form = i + 1 < QUESTIONS && questions[i + 1].reason == r->kind;
        if (!has_other_form || (is_asked && q->answer->rows))
            return is_asked;
        why_answer_fini(q->answer);
        *q->error = (struct drd_error){0};
    }
    if (p->kind == STALL_NO_COMMIT && reason_find(q->stall, REASON_UNKNOWN))
        return subject_set(q, p->reign.leader) && omission_ask(q, "commit", false);
    return p->kind == STALL_NO_LEADER && candidate_ask(q);
}

/* ---- A test that ticks its nodes by hand takes no time, so its stalls are counted in messages. ---- */

struct rounds {
    uint64_t log_end, commit;
    uint64_t requests;        /* that it received since its last commit, while the leader had further entries */
    uint64_t refusals, votes; /* that it sent and received since any node led */
    uint64_t vote_term;
    const struct fact_anchor *refusal; /* its latest in a term in which it had not voted */
};

/* Returns the last leader, or -1. */
static int rounds_count(const struct inquiry *q, struct rounds *all)
{
    const struct fact_anchor *f;
    const size_t count = anchors_facts(q->why, q->subject.process, &f);
    int leader = -1;
    for (const struct fact_anchor *end = count ? f + count : f; f < end && f->at.sequence <= q->subject.event; f++) {
        struct rounds *own = &all[f->node];
        const bool is_sent = f->kind == RAFT_FACT_SENT;
        if (f->kind == RAFT_FACT_APPEND || f->kind == RAFT_FACT_TRUNCATE) {
            own->log_end = f->value[ANCHOR_LOG];
        } else if (f->kind == RAFT_FACT_COMMIT && f->value[ANCHOR_COMMIT] > own->commit) {
            own->commit = f->value[ANCHOR_COMMIT];
            own->requests = 0;
        } else if (f->kind == RAFT_FACT_VOTE) {
            own->vote_term = f->value[ANCHOR_TERM];
        } else if (f->type == RAFT_REQUEST_VOTE_RESULT) {
            if (is_sent && !f->value[ANCHOR_SUCCESS] && f->value[ANCHOR_TERM] > own->vote_term)
                own->refusal = f;
            own->refusals += is_sent && !f->value[ANCHOR_SUCCESS];
            own->votes += !is_sent && f->value[ANCHOR_SUCCESS];
        } else if (f->type == RAFT_APPEND_ENTRIES && is_sent) {
            leader = f->node;
            for (size_t i = 0; i < q->why->names.model->nodes; i++)
                all[i].refusals = all[i].votes = 0;
        } else if (f->type == RAFT_APPEND_ENTRIES && leader >= 0) {
            own->requests += own->commit < all[leader].log_end;
        }
    }
    return leader;
}

static bool rounds_ask(struct inquiry *q, const struct rounds *all, int leader, int node)
{
    const int nodes = (int)q->why->names.model->nodes;
    q->subject.node = node;
    q->refusal = all[node].refusals >= STALL_ROUNDS ? all[node].refusal : NULL;
    q->request = RAFT_REQUEST_VOTE;
    if (all[node].votes >= STALL_ROUNDS)
        return omission_ask(q, "role=leader", false);
    if (all[node].refusals >= STALL_ROUNDS)
        return question_ask(q, &(struct stall_question){.asking = ASK_REFUSAL});
    if (node == leader || all[node].requests < STALL_ROUNDS)
        return false;
    if (all[node].commit < all[leader].commit && all[node].log_end >= all[leader].commit)
        return omission_ask(q, "commit", false);

    int holders = 0;
    for (int i = 0; i < nodes; i++)
        holders += all[i].log_end > all[leader].commit;
    q->subject.node = leader;
    q->request = RAFT_APPEND_ENTRIES;
    q->other = node;
    if (all[node].log_end < all[leader].log_end)
        return question_ask(q, &(struct stall_question){.asking = ASK_REQUEST, .word = "entries"});
    return 2 * holders > nodes && omission_ask(q, "commit", false);
}

/* An answer about the nodes begins with the failure, and says that it may not explain that failure. */
static void failure_mention(const struct conclusion *c, struct why_answer *a)
{
    const struct account *account = c->verdict.account;
    if (!account->failed)
        return;

    const struct failure_item *item = account->item;
    const char *who = item && *item->test ? item->test : "The command";
    char *title = xasprintf("%s failed. Before that: %s", who, a->title);
    text_copy(title, a->title, sizeof a->title);
    free(title);
    why_note(a, UNLINKED);
}

bool first_question_ticks(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e)
{
    const struct failure_item *item = first_question_item(c);
    if (!c->failure.failed || !item || w->is_brief || c->progress.clusters != 1)
        return false;

    const uint64_t event = c->moment.at.process == item->process ? c->moment.at.sequence : item->event;
    struct inquiry q = {w, .subject = {.process = item->process, .event = event}, .answer = a, .error = e};
    struct rounds *all = xcalloc(c->model->nodes + 1, sizeof *all);
    const int leader = rounds_count(&q, all);
    bool is_asked = false;
    for (int node = 0; node < (int)c->model->nodes && !is_asked && !e->exit_code; node++) {
        q.other = -1;
        is_asked = rounds_ask(&q, all, leader, node);
    }
    free(all);
    if (is_asked)
        failure_mention(c, a);
    return is_asked;
}

/* No reason says which of the two failed its part, so the leader is asked first. */
static bool behind_ask(struct inquiry *q, int leader, int member)
{
    q->request = RAFT_APPEND_ENTRIES;
    q->other = member;
    if (q->why->names.model->messages && subject_set(q, leader) &&
        question_ask(q, &(struct stall_question){.asking = ASK_REQUEST, .word = "entries"}))
        return true;
    why_answer_fini(q->answer);
    *q->error = (struct drd_error){0};
    return subject_set(q, member) && omission_ask(q, "log", false);
}

bool first_question_open_stall(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e)
{
    const struct stall_span span = stall_span_find(&c->verdict);
    const struct stall behind = {.period = {STALL_MEMBER, span.cluster, span.from, .to = span.to}};
    struct inquiry q = {w, span.stall ?: &behind, .answer = a, .error = e};
    bool is_asked = false;
    if (span.kind == SPAN_STALL)
        is_asked = !is_outside_code(span.stall) && stall_ask(&q);
    else if (span.kind == SPAN_BEHIND)
        is_asked = behind_ask(&q, last_steps_leader(c->verdict.last_steps, span.member), span.member);
    if (is_asked)
        failure_mention(c, a);
    return is_asked;
}

bool first_question_has_open_stall(struct why *w, const struct conclusion *c)
{
    const struct stall_span span = stall_span_find(&c->verdict);
    const struct node_steps *n = last_steps_of(c->verdict.last_steps, stuck_node(&c->verdict));
    bool has_question = span.kind == SPAN_BEHIND;
    for (size_t i = 0; span.stall && !is_outside_code(span.stall) && i < QUESTIONS; i++)
        has_question |= reason_find(span.stall, questions[i].reason) != NULL;
    return has_question && n && why_code(w, n->end.process, &(struct drd_error){0});
}

const struct stall *first_question_linked_stall(const struct verdict *v)
{
    const struct claim *claim = claims_find(&v->claims, CLAIM_STALL);
    return claim ? claim->stall : stalls_failure(v->stalls);
}

bool first_question_stall(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e)
{
    const struct stall *s = first_question_linked_stall(&c->verdict);
    if (!s)
        return false;

    struct inquiry q = {w, s, .answer = a, .error = e};
    const bool has_lasted = s->is_failure || s->period.is_open;
    if (has_lasted && !is_outside_code(s) && stall_ask(&q))
        return true;
    if (!s->is_failure || e->exit_code)
        return false;
    a->view = WHY_NOT;
    reasons_first_line(&s->headline, a->title, sizeof a->title);
    why_note(a, "DRD saw no node refuse its part, so it has no branch to show; drd explain reports what it saw.");
    return true;
}
