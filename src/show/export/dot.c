/* The steps of the explanation as a graph: a column for each node, an edge where one step happens before another and none of
 * the others is between. */
#include <stdlib.h>
#include <string.h>

#include "export/export.h"
#include "export/order.h"
#include "export/words.h"
#include "sections/explanation.h"
#include "steps/view_nodes.h"
#include "verdict/verdict.h"

#define LINE 44 /* characters of a line in a box */

/* Text in a quoted string: lines of bounded length, left-aligned. */
static void put_label(FILE *out, const char *text)
{
    size_t column = 0;
    for (const char *word = text, *end; *word; word = end + (*end == ' ')) {
        end = word + strcspn(word, " ");
        if (column && column + (size_t)(end - word) + 1 > LINE) {
            fputs("\\l", out);
            column = 0;
        } else if (column) {
            putc(' ', out);
            column++;
        }
        column += (size_t)(end - word);
        for (const char *p = word; p < end; p++)
            fprintf(out, *p == '"' || *p == '\\' ? "\\%c" : "%c", *p);
    }
    fputs("\\l", out);
}

static void put_step(FILE *out, const struct verdict *v, size_t i)
{
    const struct chain_step *step = &v->cause.step[i];
    const struct raft_break *b = v->cause.rule_break;
    bool cause = b && b->at.process == step->at.process && b->at.sequence == step->at.sequence;
    bool last = v->finding && i + 1 == v->cause.steps;
    char event[RAFT_NODE_NAME + 32], text[SENTENCE_MAX];
    verdict_event(v, &step->at, event, sizeof event);
    fprintf(out, "    step%zu [label=\"%zu  ", i + 1, i + 1);
    put_label(out, words_clean(event));
    put_label(out, export_step(v, i, text, sizeof text));
    fprintf(out, "\"%s];\n", cause ? ", color=\"#b00020\", penwidth=2.5" : last ? ", color=\"#b00020\", style=dashed" : "");
}

static void put_columns(FILE *out, const struct verdict *v)
{
    for (size_t node = 0; node < v->model->nodes; node++) {
        char name[RAFT_NODE_NAME];
        bool shown = false;
        for (size_t i = 0; i < v->cause.steps; i++) {
            if (v->cause.step[i].at.node != node)
                continue;
            if (!shown) {
                snprintf(name, sizeof name, "%s", v->model->node[node].name);
                fprintf(out, "  subgraph cluster_%zu {\n    color=\"#cccccc\";\n    label=\"", node);
                put_label(out, words_clean(name));
                fputs("\";\n", out);
            }
            shown = true;
            put_step(out, v, i);
        }
        if (shown)
            fputs("  }\n", out);
    }
}

static void put_graph(FILE *out, const struct verdict *v, const struct order *o)
{
    char *headline = v->finding ? verdict_headline_text(v, v->finding) : NULL, broken[SENTENCE_MAX] = "";
    if (!headline && v->cause.rule_break)
        sentence_text(&v->cause.rule_break->says, broken, sizeof broken);
    fputs("digraph explanation {\n  graph [labelloc=t, fontname=\"Helvetica\", label=\"", out);
    put_label(out, words_clean(headline ? headline : broken));
    fputs("\"];\n  node [shape=box, fontname=\"Helvetica\", fontsize=10];\n  edge [arrowsize=0.7];\n", out);
    put_columns(out, v);
    for (size_t i = 0; i < o->count; i++)
        for (size_t j = 0; j < o->count; j++)
            if (o->direct[i][j])
                fprintf(out, "  step%zu -> step%zu%s;\n", i + 1, j + 1,
                        v->cause.step[i].at.node == v->cause.step[j].at.node ? "" : " [color=\"#1f5fbf\"]");
    fputs("}\n", out);
    free(headline);
}

static int step_node(const struct verdict *v, const struct run_nodes *nodes, const struct raft_witness *at)
{
    for (size_t node = nodes->outer; node < nodes->count && at->node < v->model->nodes; node++) {
        if (!strcmp(nodes->name[node], v->model->node[at->node].name))
            return (int)node;
    }
    return run_node_of(nodes, at->process);
}

static bool dot_write(const struct export_run *run, FILE *out, struct export_result *result, struct drd_error *e)
{
    const struct verdict *v = run->explanation->verdict;
    struct run_nodes nodes;
    struct order o = {.count = v->cause.steps};
    if (!v->cause.steps)
        return true;
    run_nodes_init(&nodes, run->process, run->processes);
    if (v->model->messages) /* Otherwise only the order of events in their process links the nodes inside it. */
        view_nodes_add(&nodes, v->model);
    for (size_t i = 0; i < o.count; i++) {
        o.node[i] = step_node(v, &nodes, &v->cause.step[i].at);
        o.process[i] = v->cause.step[i].at.process;
        o.sequence[i] = v->cause.step[i].at.sequence;
    }
    bool good = order_find(&o, run->store, &nodes, e);
    if (good)
        put_graph(out, v, &o);
    result->events = o.count;
    run_nodes_fini(&nodes);
    return good;
}

const struct export_format export_dot = {
    .name = "dot",
    .nothing = "drd explain found no steps that lead to a violation",
    .verdict = true,
    .write = dot_write,
};
