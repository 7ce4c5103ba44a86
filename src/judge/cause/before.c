/* Happens-before (Lamport 1978) between the breaks of rules and the events of a violation, by vector clocks.
 *
 * Needed only when there is something to choose from, so it is a walk of its own: it keeps a clock a node, the clocks of
 * messages on their way, and those of the events asked about. */
#include <stdlib.h>
#include <string.h>

#include "cause/cause.h"
#include "protocol/protocol.h"
#include "protocol/transit.h"
#include "raft/marked.h"
#include "sources/walk.h"
#include "util/alloc.h"
#include "util/clocks.h"

struct event_clock {
    uint32_t process;
    uint64_t sequence;
    uint64_t *clock; /* of its node when it happened; NULL: the walk did not come by */
    size_t node;
};

struct before {
    const struct raft_model *model;
    struct clocks clocks;  /* of facts. One for each node, which goes on from one of its processes to the next, and behind them one
                              for each process that is no node */
    struct transit flying; /* to the clock of the sender */
    struct map asked;      /* process and sequence to struct event_clock */
    struct event_clock *event;
    size_t events;
    bool *sends; /* by node: one of its messages was seen */
    size_t *column; /* by node: its place in a clock. All nodes without a break that is asked about share 0. */
};

static uint64_t event_key(uint32_t process, uint64_t sequence)
{
    return (sequence << 16 ^ process) * 0x9e3779b97f4a7c15u + 1;
}

static void before_ask(struct before *b, const struct raft_witness *w)
{
    uint64_t key = event_key(w->process, w->sequence);
    if (w->how == RAFT_HOW_NONE || map_get(&b->asked, key))
        return;
    struct event_clock *e = &b->event[b->events++];
    *e = (struct event_clock){.process = w->process, .sequence = w->sequence, .node = w->node};
    map_put(&b->asked, key, e);
}

static const struct event_clock *before_find(const struct before *b, const struct raft_witness *w)
{
    const struct event_clock *e = map_get(&b->asked, event_key(w->process, w->sequence));
    return e && e->clock && e->process == w->process && e->sequence == w->sequence ? e : NULL;
}

/* What is known in a process; NULL: the process is none of the run's. */
static uint64_t *clock_of(const struct before *b, uint32_t process)
{
    for (size_t i = 0; i < b->model->processes; i++) {
        const struct raft_process *p = &b->model->process[i];
        size_t row = p->node >= 0 ? (size_t)p->node : b->model->nodes + i;
        if (p->number == process)
            return clocks_of(&b->clocks, row);
    }
    return NULL;
}

static void message_passes(struct before *b, const struct raft_fact *f, uint64_t *clock)
{
    if (!f->message->id)
        return;
    if (f->kind == RAFT_FACT_SENT) {
        transit_put(&b->flying, f->message->id, clocks_copy(&b->clocks, clock));
        return;
    }
    uint64_t *sent = transit_take(&b->flying, f->message->id);
    clocks_join(&b->clocks, clock, sent);
    free(sent);
}

static void step(void *context, const struct raft_fact *f)
{
    struct before *b = context;
    int node = raft_model_node(b->model, f);
    if (node < 0)
        return;
    uint64_t *clock = clocks_of(&b->clocks, (size_t)node);
    clock[b->column[node]]++;
    if (f->kind == RAFT_FACT_SENT || f->kind == RAFT_FACT_RECEIVED)
        message_passes(b, f, clock);
    b->sends[node] |= f->kind == RAFT_FACT_SENT;
    struct event_clock *e = map_get(&b->asked, event_key(f->process, f->sequence));
    if (!e || e->process != f->process || e->sequence != f->sequence)
        return;
    free(e->clock); /* several facts of one event: the last knows most */
    e->clock = clocks_copy(&b->clocks, clock);
}

/* --- bytes that no adapter reads: they order events as well --- */

/* One connection: what each side knew when it sent last. */
struct line {
    uint64_t *sent[2]; /* by the side that spoke */
    bool is_read[2];   /* an adapter reads what it says: its messages tell more exactly what was known */
};

static struct line *line_of(struct flow_connection *c)
{
    void **user = c ? walk_connection_user(c) : NULL;
    if (user && !*user)
        *user = xcalloc(1, sizeof(struct line));
    return user ? *user : NULL;
}

static void bytes_pass(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                       const struct flow_at *at)
{
    struct before *b = context;
    struct line *line = line_of(end->connection);
    uint64_t *clock = clock_of(b, at->process);
    int speaker = way == FLOW_SENT ? (int)end->side : !end->side;
    (void)data;
    (void)length;
    if (!line || !clock || line->is_read[speaker])
        return;
    if (way == FLOW_RECEIVED) {
        clocks_join(&b->clocks, clock, line->sent[speaker]);
        return;
    }
    free(line->sent[speaker]);
    line->sent[speaker] = clocks_copy(&b->clocks, clock);
}

static void message_read(void *context, struct flow_end *end, enum flow_way way, uint64_t end_offset, size_t length,
                         const char *name, const struct flow_at *at)
{
    (void)context;
    struct line *line = strcmp(name, "data") ? line_of(end->connection) : NULL;
    (void)end_offset;
    (void)length;
    (void)at;
    if (line)
        line->is_read[way == FLOW_SENT ? (int)end->side : !end->side] = true;
}

static void line_free(void *context, struct flow_connection *c, void *user)
{
    struct line *line = user;
    (void)context;
    (void)c;
    if (line) {
        free(line->sent[0]);
        free(line->sent[1]);
    }
    free(line);
}

/* --- all --- */

static void before_init(struct before *b, const struct raft_model *m, const struct raft_finding *f)
{
    *b = (struct before){.model = m};
    size_t columns = 1;
    b->column = xcalloc(m->nodes, sizeof *b->column);
    for (size_t i = 0; i < m->breaks; i++) {
        if (m->rule_break[i].cluster == f->cluster && !b->column[m->rule_break[i].at.node])
            b->column[m->rule_break[i].at.node] = columns++;
    }
    clocks_init(&b->clocks, m->nodes + m->processes, columns);
    b->sends = xcalloc(m->nodes, sizeof *b->sends);
    b->event = xcalloc(m->breaks + RAFT_SIDES * RAFT_SIDE_WITNESSES, sizeof *b->event);
    for (size_t i = 0; i < m->breaks; i++)
        before_ask(b, &m->rule_break[i].at);
    for (size_t i = 0; i < f->sides; i++) {
        for (size_t w = 0; w < f->side[i].witnesses; w++)
            before_ask(b, &f->side[i].witness[w]);
    }
}

static void before_fini(struct before *b)
{
    for (size_t i = 0; i < b->events; i++)
        free(b->event[i].clock);
    transit_fini(&b->flying);
    map_fini(&b->asked);
    clocks_fini(&b->clocks);
    free(b->event);
    free(b->sends);
    free(b->column);
}

/* Nodes in one process can talk through memory, where no message is seen. */
static bool may_reach_unseen(const struct before *b, const struct event_clock *cause, const struct event_clock *effect)
{
    return !b->sends[cause->node] && cause->process == effect->process && cause->sequence <= effect->sequence;
}

/* What is not known to be apart counts as before: a run without message ids chooses by order alone. */
static bool is_traced(const struct before *b, const struct raft_witness *at, const struct raft_finding *f)
{
    const struct event_clock *cause = before_find(b, at);
    const size_t column = cause ? b->column[cause->node] : 0;
    for (size_t i = 0; i < f->sides; i++) {
        for (size_t w = 0; w < f->side[i].witnesses; w++) {
            const struct event_clock *effect = before_find(b, &f->side[i].witness[w]);
            if (!cause || !effect || effect->clock[column] >= cause->clock[column] ||
                may_reach_unseen(b, cause, effect))
                return true;
        }
    }
    return f->sides == 0;
}

/* No other node learned anything from this one through a connection. It may use pipes, datagrams or a proxy. */
static bool talks_unseen(const struct before *b, size_t node)
{
    for (size_t i = 0; i < b->model->nodes; i++) {
        if (i != node && clocks_of(&b->clocks, i)[b->column[node]])
            return false;
    }
    return !raft_model_uses_messages(b->model) || b->model->relays.count;
}

bool cause_order(struct store *s, const struct raft_model *m, const struct raft_finding *f, bool *traced, bool *precedes,
                 struct drd_error *e)
{
    struct before b;
    before_init(&b, m, f);
    const struct walk_listener listener = {.context = &b, .fact = step, .bytes = bytes_pass, .message = message_read, .freed = line_free};
    bool good = protocol_walk_all(s, &listener, e);
    for (size_t i = 0; good && i < m->breaks; i++) {
        if (m->rule_break[i].cluster != f->cluster) /* It cannot be the cause. */
            continue;
        traced[i] = is_traced(&b, &m->rule_break[i].at, f);
        precedes[i] = traced[i] || talks_unseen(&b, m->rule_break[i].at.node);
    }
    before_fini(&b);
    return good;
}
