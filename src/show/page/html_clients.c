/* Client operations on a time axis. Each is a bar in the lane of the node that served it, from request to result. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "raft/conflict.h"
#include "page/axis.h"
#include "page/html.h"
#include "util/text.h"

#define ROWS_MOST 4 /* of concurrent operations in one lane */
#define ROW_HEIGHT 30
#define BAR_HEIGHT 10
#define IN_WINDOW 8 /* operations, if there is no conflict */
#define WINDOW_GROWTH 8
#define SMALL_VALUE 1000000
#define VALUE_WORDS 48
#define OPERATION_WORDS 200

struct history_chart {
    struct axis axis;
    const struct scene *scene;
    const struct scene_operation *op;
    size_t ops;
    uint8_t row[SCENE_OPERATIONS]; /* within its lane */
    int rows[SCENE_LANES];
};

/* --- words --- */

/* Counts the different values that appear before this one. */
static size_t value_number(const struct history_chart *c, uint64_t value)
{
    uint64_t seen[3 * SCENE_OPERATIONS];
    size_t count = 0;
    for (const struct scene_operation *op = c->op; op < c->op + c->ops; op++) {
        const uint64_t values[] = {op->request.expected, op->request.value, op->result.value};
        for (size_t i = 0; i < 3; i++) {
            if (values[i] == value)
                return count + 1;
            bool is_new = values[i] && values[i] != CLIENT_VALUE_ABSENT;
            for (size_t n = 0; n < count && is_new; n++)
                is_new = seen[n] != values[i];
            if (is_new)
                seen[count++] = values[i];
        }
    }
    return count + 1;
}

/* A value whose text is not in the run is called v1, v2 and so on. A small digest is the value itself. */
static const char *value_words(const struct history_chart *c, uint64_t value, char out[VALUE_WORDS])
{
    if (!value || value == CLIENT_VALUE_ABSENT)
        return "nil";

    const char *text = scene_value_text(c->scene, value);
    if (text)
        snprintf(out, VALUE_WORDS, "\"%s\"", text);
    else if (value < SMALL_VALUE)
        snprintf(out, VALUE_WORDS, "%" PRIu64, value);
    else
        snprintf(out, VALUE_WORDS, "v%zu", value_number(c, value));
    return out;
}

/* The command at the index that a result names; "" unless the logs have exactly one. */
static const char *command_text(const struct scene *s, uint64_t index)
{
    const char *text = "";
    size_t found = 0;
    for (const struct scene_entry *e = s->log.entry; e < s->log.entry + s->log.entries; e++) {
        if (e->index == index && !found++)
            text = scene_text(s, e->text);
    }
    return found == 1 ? text : "";
}

static const char *outcome_words(const struct scene_operation *op)
{
    if (!op->is_answered)
        return " (no result)";
    if (op->result.outcome == CLIENT_REJECTED)
        return " (refused)";
    if (!op->is_done)
        return " (failed)";
    return op->result.outcome == CLIENT_UNCHANGED ? " (no change)" : "";
}

static const char *operation_words(const struct history_chart *c, const struct scene_operation *op,
                                   char out[OPERATION_WORDS])
{
    const struct client_operation *asked = &op->request;
    const uint64_t written = asked->value ? asked->value : op->result.value;
    const char *outcome = outcome_words(op);
    char value[VALUE_WORDS], old[VALUE_WORDS];

    if (!*asked->key && asked->kind == CLIENT_GET)
        snprintf(out, OPERATION_WORDS, "read%s", outcome);
    else if (!*asked->key)
        snprintf(out, OPERATION_WORDS, "write %s%s", command_text(c->scene, op->index), outcome);
    else if (asked->kind == CLIENT_GET && !*outcome)
        snprintf(out, OPERATION_WORDS, "get %s → %s", asked->key, value_words(c, op->result.value, value));
    else if (asked->kind == CLIENT_GET)
        snprintf(out, OPERATION_WORDS, "get %s%s", asked->key, outcome);
    else if (asked->kind == CLIENT_DELETE_RANGE)
        snprintf(out, OPERATION_WORDS, "delete from %s%s", asked->key, outcome);
    else if (asked->expected)
        snprintf(out, OPERATION_WORDS, "swap %s from %s to %s%s", asked->key, value_words(c, asked->expected, old),
                 value_words(c, written, value), outcome);
    else if (asked->kind == CLIENT_DELETE)
        snprintf(out, OPERATION_WORDS, "delete %s%s", asked->key, outcome);
    else if (written)
        snprintf(out, OPERATION_WORDS, "put %s = %s%s", asked->key, value_words(c, written, value), outcome);
    else
        snprintf(out, OPERATION_WORDS, "put %s%s", asked->key, outcome);
    return out;
}

static void title_words(const struct history_chart *c, const struct scene_operation *op, char *out, size_t size)
{
    char words[OPERATION_WORDS], event[RAFT_NODE_NAME + 64], took[TEXT_MAX] = "", position[40] = "";
    const struct raft_witness at = {.process = op->process, .sequence = op->sequence};
    verdict_event(c->scene->verdict, &at, event, sizeof event);
    if (op->is_answered)
        text_duration(op->to > op->from ? op->to - op->from : 0, took, sizeof took);
    if (op->result.revision)
        snprintf(position, sizeof position, " at revision %" PRIu64, op->result.revision);
    else if (op->index)
        snprintf(position, sizeof position, " at index %" PRIu64, op->index);
    snprintf(out, size, "%s%s%s%s (%s)", operation_words(c, op, words), position, *took ? ", took " : "", took, event);
}

/* --- the chart --- */

static uint64_t end_of(const struct scene_operation *op)
{
    return op->is_answered ? MAX(op->from, op->to) : UINT64_MAX;
}

/* An operation takes the first free row of its lane, or else the row that becomes free first. The two of a conflict
 * get rows of their own, so that no other bar or label touches them. */
static void assign_rows(struct history_chart *c)
{
    uint64_t busy[SCENE_LANES][ROWS_MOST] = {0};
    for (size_t i = 0; i < c->ops; i++) {
        const struct scene_operation *op = &c->op[i];
        uint64_t *until = busy[op->lane];
        int row = 0;
        if (op->side)
            continue;
        for (int n = 1; n < ROWS_MOST && until[row] > op->from; n++) {
            if (until[n] < until[row])
                row = n;
        }
        until[row] = MAX(until[row], end_of(op));
        c->row[i] = (uint8_t)row;
        c->rows[op->lane] = MAX(c->rows[op->lane], row + 1);
    }
    for (size_t i = 0; i < c->ops; i++) {
        if (c->op[i].side)
            c->row[i] = (uint8_t)c->rows[c->op[i].lane]++;
    }
}

static void choose_window(struct history_chart *c, bool has_conflict)
{
    uint64_t from = UINT64_MAX, to = 0;
    for (size_t i = 0; i < c->ops; i++) {
        const struct scene_operation *op = &c->op[i];
        if (has_conflict ? !op->side : i + IN_WINDOW < c->ops)
            continue;
        from = MIN(from, op->from);
        to = MAX(to, MAX(op->from, op->to));
    }

    /* The write whose value a stale read returned belongs to the picture. */
    for (const struct scene_operation *read = c->op; read < c->op + c->ops; read++) {
        const struct scene_operation *write = NULL;
        for (const struct scene_operation *op = c->op; read->side && read->result.value && op < read; op++)
            write = op->request.value == read->result.value ? op : write;
        if (write && write->from < from && from - write->from < WINDOW_GROWTH * (to - from))
            from = write->from;
    }
    axis_window(&c->axis, MIN(from, to), to);
}

static const char *class_of(const struct scene_operation *op)
{
    if (op->side)
        return "operation conflict";
    if (!op->is_answered || !op->is_done)
        return "operation open";
    return op->request.kind == CLIENT_GET ? "operation read" : "operation write";
}

static void put_operation(const struct history_chart *c, const struct scene_operation *op, int y)
{
    char words[OPERATION_WORDS], title[2 * OPERATION_WORDS];
    title_words(c, op, title, sizeof title);
    axis_span(&c->axis, class_of(op), op->from, end_of(op), y, BAR_HEIGHT, title);
    axis_label(&c->axis, op->side ? "stalltext" : "words", op->from, end_of(op), y - 4, operation_words(c, op, words),
               op->side);
}

static void put_chart(struct history_chart *c, const struct axis_size *size)
{
    int top[SCENE_LANES], y = 0;
    size_t columns = 0;
    for (size_t lane = 0; lane < c->scene->lanes; lane++) {
        top[lane] = y;
        y += c->rows[lane] ? c->rows[lane] * ROW_HEIGHT + BAR_HEIGHT : 0;
        columns = MAX(columns, c->rows[lane] ? strlen(c->scene->lane[lane].name) : 0);
    }

    c->axis.size = size;
    c->axis.bottom = y;
    axis_open(&c->axis, columns, "Client operations over time, with one lane per node");
    for (size_t lane = 0; lane < c->scene->lanes; lane++) {
        if (!c->rows[lane])
            continue;
        fprintf(c->axis.out, "<path class=\"guide\" d=\"M0 %dH%d\"/>", top[lane], size->width);
        axis_name(&c->axis, top[lane] + ROW_HEIGHT - BAR_HEIGHT / 2, c->scene->lane[lane].name);
    }
    for (size_t i = 0; i < c->ops; i++)
        put_operation(c, &c->op[i], top[c->op[i].lane] + (c->row[i] + 1) * ROW_HEIGHT - BAR_HEIGHT);
    axis_close(&c->axis);
}

static void put_pair(const struct report *r, size_t run, const struct history_chart *c, FILE *out)
{
    const struct client_conflict *conflict = scene_conflict(c->scene);
    char words[OPERATION_WORDS];
    fputs("<p>These results contradict each other:", out);
    for (const struct scene_operation *op = c->op; op < c->op + c->ops; op++) {
        if (!op->side)
            continue;
        fputs(" <span class=\"contradiction\"><code>", out);
        html_put(out, operation_words(c, op, words));
        fputs("</code> ", out);
        report_link(r, run, op->side == 1 ? &conflict->first.at : &conflict->second.at, out);
        fputs("</span>", out);
    }
    fputs("</p>\n", out);
}

static void put_operations(const struct report *r, size_t run, bool wants_conflict, FILE *out)
{
    const struct scene *s = &r->run[run].scene;
    const bool has_conflict = scene_conflict(s) != NULL;
    if (!s->clients.count || has_conflict != wants_conflict)
        return;

    struct history_chart c = {.axis = {.out = out, .begin = s->begin, .end = s->begin + r->run[run].duration},
                              .scene = s,
                              .op = s->clients.item,
                              .ops = s->clients.count};
    assign_rows(&c);
    choose_window(&c, has_conflict);
    if (has_conflict)
        put_pair(r, run, &c, out);
    fputs("<div class=\"axis\">\n", out);
    for (size_t i = 0; i < AXIS_SIZES; i++)
        put_chart(&c, &axis_sizes[i]);
    fputs("</div>\n<p class=\"hint\">A bar lasts from a request to its result, at the node that served it.", out);
    if (c.ops < s->clients.seen)
        fprintf(out, " Showing %zu of %" PRIu64 " operations: %s.", c.ops, s->clients.seen,
                has_conflict ? "those on this key, near the conflict" : "the last ones");
    fputs("</p>\n", out);
}

void report_conflict(const struct report *r, size_t run, FILE *out)
{
    put_operations(r, run, true, out);
}

void report_clients(const struct report *r, size_t run, FILE *out)
{
    put_operations(r, run, false, out);
}
