/* ShiViz (https://bestchai.bitbucket.io/shiviz/): two lines an event, with a vector clock (Fidge, Mattern 1988).
 *
 * The first line of the file is the expression that reads it, the second the delimiter of executions, of which there is one.
 * What ShiViz demands: every host counts its own events from 1 on without a gap, its clock knows no host without events, and
 * the clock of a receive is not below that of its send. Each line here is one tick of its node. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "export/export.h"
#include "export/words.h"
#include "steps/view_nodes.h"
#include "util/clocks.h"
#include "util/text.h"

#define CAUSED_MAX 8
#define EXPRESSION "(?<host>\\S*) (?<clock>{.*}) (?<id>\\S*) (?<seconds>\\S*)\\n(?<event>.*)"

struct shiviz {
    const struct export_run *run;
    struct run_nodes nodes;
    struct raft_view view;
    struct clocks clocks;
    struct flow_at at; /* of the event at hand */
    char caused[CAUSED_MAX][FEED_TEXT]; /* what a message caused that is told before its receipt is */
    size_t causes;
    int receiver; /* of that message */
    FILE *out;
    uint64_t events;
};

static void put_clock(struct shiviz *s, const uint64_t *clock)
{
    const char *separator = "";
    putc('{', s->out);
    for (size_t i = 0; i < s->nodes.count; i++) {
        if (!clock[i])
            continue;
        fputs(separator, s->out);
        putc('"', s->out);
        for (const char *p = s->nodes.word[i]; *p; p++) /* printable ASCII */
            fprintf(s->out, *p == '"' || *p == '\\' ? "\\%c" : "%c", *p);
        fprintf(s->out, "\":%" PRIu64, clock[i]);
        separator = ", ";
    }
    putc('}', s->out);
}

/* One event of a node: a tick. Returns the node's clock, NULL if the process is nobody's. */
static const uint64_t *tick(struct shiviz *s, int node, const struct flow_at *at, const char *text)
{
    char id[RUN_NODES_EVENT], word[RUN_NODES_EVENT];
    if (node < 0)
        return NULL;
    const uint64_t *clock = clocks_tick(&s->clocks, (size_t)node);
    uint64_t ns = at->time > s->run->begin ? at->time - s->run->begin : 0;
    if (!s->events++)
        fputs(EXPRESSION "\n\n", s->out);
    fprintf(s->out, "%s ", s->nodes.word[node]);
    put_clock(s, clock);
    run_node_own_event(&s->nodes, node, at->process, at->sequence, id);
    fprintf(s->out, " %s %" PRIu64 ".%06" PRIu64 "\n%s\n", words_token(id, word, sizeof word), ns / 1000000000,
            ns / 1000 % 1000000, text);
    return clock;
}

static void on_event(void *context, const struct trace_event *event)
{
    struct shiviz *s = context;
    s->at = flow_at(event);
}

static void on_change(void *context, const struct raft_view_change *change)
{
    struct shiviz *s = context;
    char text[FEED_TEXT];
    if (change->kind == RAFT_VIEW_SPEAKS)
        return;
    words_change(change, text, sizeof text);
    if (change->fact->kind == RAFT_FACT_RECEIVED && s->causes < CAUSED_MAX) {
        s->receiver = (int)change->at;
        memcpy(s->caused[s->causes++], text, sizeof text);
    } else {
        tick(s, (int)change->at, &s->at, text);
    }
}

static void tell_caused(struct shiviz *s)
{
    for (size_t i = 0; i < s->causes; i++)
        tick(s, s->receiver, &s->at, s->caused[i]);
    s->causes = 0;
}

static void on_fact(void *context, const struct raft_fact *fact)
{
    struct shiviz *s = context;
    char text[FEED_TEXT];
    if (words_incident(fact, text, sizeof text))
        tick(s, view_node_of(&s->nodes, fact), &s->at, text);
    raft_view_fact(&s->view, fact);
}

static void message_line(struct shiviz *s, const struct feed_message *m, bool of_sender, char *out, size_t size)
{
    char text[FEED_TEXT], peer[FEED_TEXT];
    snprintf(out, size, "%s %s: %s", of_sender ? "receives from" : "sends to", words_peer(&s->nodes, m, of_sender, peer),
             words_feed(m, text, sizeof text));
}

static void on_sent(void *context, struct feed_message *m)
{
    struct shiviz *s = context;
    char text[2 * FEED_TEXT + 32];
    message_line(s, m, false, text, sizeof text);
    const uint64_t *clock = tick(s, m->from_node, &m->sent, text);
    m->user = clock ? clocks_copy(&s->clocks, clock) : NULL;
}

static void on_received(void *context, struct feed_message *m)
{
    struct shiviz *s = context;
    char text[2 * FEED_TEXT + 32];
    const int node = m->to_node;
    if (node >= 0)
        clocks_join(&s->clocks, clocks_of(&s->clocks, (size_t)node), m->user);
    message_line(s, m, true, text, sizeof text);
    tick(s, node, &m->received, text);
    tell_caused(s);
    free(m->user);
}

static void on_lost(void *context, struct feed_message *m)
{
    (void)context;
    free(m->user);
}

static void on_after(void *context, const struct trace_event *event)
{
    struct shiviz *s = context;
    const struct store_process *p = run_node_process(&s->nodes, event->process);
    struct flow_at at = flow_at(event);
    char text[64];
    tell_caused(s);
    if (!p || event->sequence + 1 != p->events || !p->end)
        return;
    text_end(p->status, text, sizeof text);
    tick(s, run_node_of(&s->nodes, at.process), &at, text);
}

static bool shiviz_write(const struct export_run *run, FILE *out, struct export_result *result, struct drd_error *e)
{
    struct shiviz s = {.run = run, .out = out};
    const struct feed_listener listener = {
        .context = &s, .out = out, .event = on_event, .fact = on_fact, .sent = on_sent,
        .received = on_received, .lost = on_lost,
        .after = on_after, .wants_probed = true,
    };
    view_nodes_init(&s.nodes, run_of(run->store, NULL));
    raft_view_init(&s.view, &s.nodes, on_change, &s);
    clocks_init(&s.clocks, s.nodes.count, s.nodes.count);
    bool good = feed_run(run->store, &s.nodes, &listener, e);
    result->events = s.events;
    clocks_fini(&s.clocks);
    raft_view_fini(&s.view);
    run_nodes_fini(&s.nodes);
    return good;
}

const struct export_format export_shiviz = {
    .name = "shiviz",
    .nothing = "this run has no events that can be exported",
    .write = shiviz_write,
};
