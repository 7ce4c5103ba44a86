/* drd show STEP: what came in, what changed and what went out; and the state of every node. */
#include <inttypes.h>

#include "doc/fold.h"
#include "util/term.h"
#include "util/text.h"
#include "verdict/names.h"
#include "views/step_fields.h"
#include "views/step_moment.h"
#include "views/text_table.h"

#define LABEL "  %-8s "

static void line_print(void *out, const char *line)
{
    fprintf(out, LABEL "%s\n", "", line);
}

/* `other` is the other end of the message, at `other_node`. */
static void message_print(const struct step_moment *m, const struct step_names *n, const struct step_message *message,
                          int other_node, const struct step_at *other, FILE *out)
{
    const bool is_in = message == &m->step.received;
    char name[STEP_NAME_SIZE];
    fprintf(out, LABEL "%s %s %s", is_in ? "in" : "out", step_message_type(message), is_in ? "from" : "to",
            step_peer_name(n, &m->step, message));
    if (message->at.order != m->step.at.order)
        fprintf(out, " at %s", step_name(n, m->node, &message->at, name));
    if (other->process)
        fprintf(out, ", %s at %s", is_in ? "sent" : "received", step_name(n, other_node, other, name));
    fputc('\n', out);
    step_message_lines(message, message->at.order == m->at.order ? m->entries : NULL, line_print, out);
}

static void state_print(const struct step_names *n, const struct raft_step *step, const char *label,
                        const struct step_state *state, FILE *out)
{
    char text[STEP_TEXT_SIZE];
    fprintf(out, LABEL "%s", label, step_state_text(state, text));
    if (step->changes & STEP_CHANGE(RAFT_VIEW_VOTE) && *state->vote)
        fprintf(out, ", voted for %s", step_id_name(n, step->node, state->vote));
    fputc('\n', out);
}

static void cause_print(const struct step_view *v, FILE *out)
{
    const struct sentence says = verdict_short_sentence(&v->conclusion->verdict, &v->cause->says);
    char text[SENTENCE_MAX];
    fprintf(out, LABEL "%s\n", raft_classes[v->cause->class].id, sentence_text(&says, text, sizeof text));
}

void show_step_print(const struct step_moment *m, const struct step_view *v, bool color, FILE *out)
{
    const struct step_names *n = &v->names;
    const struct raft_step *step = &m->step;
    const struct step_at *at = m->has_step ? &step->at : &m->at;
    char name[STEP_NAME_SIZE], text[STEP_TEXT_SIZE];
    fprintf(out, "%s%s%s  %s\n", term_code(color, TERM_NAME), step_name(n, m->node, at, name),
            term_code(color, TERM_PLAIN), m->has_step ? step_story_text(n, step, text) : m->fact);
    fprintf(out, LABEL "%.6f s\n", "time", (double)run_view_since(v->run, at->time) / 1e9);
    if (!m->has_step)
        return;

    if (step->received.type)
        message_print(m, n, &step->received, step->sender, &step->sent_in, out);
    if (step->changes) {
        state_print(n, step, "before", &step->before, out);
        state_print(n, step, "after", &step->after, out);
    }
    for (size_t i = 0; i < step->sents; i++)
        message_print(m, n, &step->sent[i], m->arrival[i].node, &m->arrival[i].at, out);
    if (m->is_cause)
        cause_print(v, out);
    if (m->previous.process)
        fprintf(out, LABEL "%s\n", "previous", step_name(n, m->node, &m->previous, name));
    if (m->next.process)
        fprintf(out, LABEL "%s\n", "next", step_name(n, m->node, &m->next, name));
    if (m->messages > 1)
        fprintf(out, LABEL "the event has %" PRIu32 " messages; add .1 to .%" PRIu32 " to its number\n", "note",
                m->messages, m->messages);
}

/* ---- every node ---- */

static bool is_listed(const struct step_moment *m, const struct raft_model *model, size_t node)
{
    const bool is_seen = m->state[node].state.is_known || m->state[node].step.process;
    return model->node[node].cluster == m->cluster && model->node[node].speaks && is_seen;
}

/* The listed node whose name follows that of `node`, or -1. Begin with -1. */
static int node_next(const struct step_moment *m, const struct step_names *n, int node)
{
    int next = -1;
    for (int i = 0; (size_t)i < n->model->nodes; i++) {
        if (!is_listed(m, n->model, (size_t)i))
            continue;
        const char *name = step_node_name(n, i);
        const bool is_later = node < 0 || strverscmp(name, step_node_name(n, node)) > 0;
        const int order = next < 0 ? -1 : strverscmp(name, step_node_name(n, next));
        const bool is_newer_incarnation = !order && m->state[i].step.order > m->state[next].step.order;
        if (is_later && (order < 0 || is_newer_incarnation))
            next = i;
    }
    return next;
}

static void text_put(struct text_table *t, const char *text)
{
    text_table_put(t, *text ? text : "-", false);
}

static void number_put(struct text_table *t, uint64_t value)
{
    char text[TEXT_MAX] = "-";
    if (value)
        text_number(value, text, sizeof text);
    text_table_put(t, text, true);
}

static void node_put(struct text_table *t, const struct step_names *n, int node, const struct moment_node *now)
{
    const struct step_state *s = &now->state;
    const char *role = s->term ? step_role_text(s) : "";
    char text[STEP_NAME_SIZE] = "";
    text_put(t, step_node_name(n, node));
    text_put(t, now->is_down ? "stopped" : role);
    number_put(t, s->term);
    text_put(t, step_id_name(n, node, s->vote));
    if (s->last)
        step_log_end_text(s, text, sizeof text);
    text_put(t, text);
    number_put(t, s->commit);
    number_put(t, s->applied);
    number_put(t, s->snapshot);
    text_put(t, now->step.process ? step_name(n, node, &now->step, text) : "");
}

static void logs_print(const struct step_moment *m, const struct step_names *n)
{
    struct logs_table t = {m->log_first, .rows = LOGS_ROWS};
    bool has_entry = false;
    for (int node = node_next(m, n, -1); node >= 0; node = node_next(m, n, node)) {
        struct logs_column log = {.is_stopped = m->state[node].is_down};
        for (size_t row = 0; row < LOGS_ROWS; row++) {
            log.cell[row] = m->state[node].log[row];
            has_entry |= log.cell[row].term != 0;
        }
        logs_table_add(&t, step_node_name(n, node), &log);
    }
    if (!has_entry)
        return;

    struct logs_pen pen = {verdict_width() ?: LOGS_WIDTH, .out = stdout};
    putchar('\n');
    logs_table_draw(&pen, &t);
    logs_legend_draw(&pen);
}

void show_cluster_print(const struct step_moment *m, const struct step_view *v, bool color)
{
    static const char *const headings[] = {"node",   "role",    "term",     "vote", "log end",
                                           "commit", "applied", "snapshot", "step"};
    const size_t columns = sizeof headings / sizeof *headings;
    int node = node_next(m, &v->names, -1);
    if (node < 0)
        return;

    putchar('\n');
    struct text_table *t = text_table_create(columns, 0, color, stdout);
    text_table_fit(t, verdict_width());
    for (size_t i = 0; i < columns; i++)
        text_put(t, headings[i]);
    bool has_inferred = false;
    for (; node >= 0; node = node_next(m, &v->names, node)) {
        node_put(t, &v->names, node, &m->state[node]);
        has_inferred |= m->state[node].state.last && m->state[node].state.is_log_inferred;
    }
    text_table_finish(t);
    if (has_inferred)
        puts("~ inferred");
    logs_print(m, &v->names);
}

void show_moment_json(const struct step_moment *m, const struct step_view *v, struct json_writer *j)
{
    if (m->has_step)
        step_json(v, &m->step, j);
    int node = node_next(m, &v->names, -1);
    if (node < 0)
        return;

    jw_put_array(j, "cluster");
    for (; node >= 0; node = node_next(m, &v->names, node)) {
        jw_object(j);
        jw_put_string(j, "node", step_node_name(&v->names, node));
        jw_put_bool(j, "down", m->state[node].is_down);
        step_state_json(v, node, &m->state[node].state, j);
        jw_end(j);
    }
    jw_end(j);
}
