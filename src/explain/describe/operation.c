/* The first operation of a client history that no order explains. */
#include <stdlib.h>
#include <string.h>

#include "clients/checked.h"
#include "describe/beside.h"
#include "history/operation_words.h"
#include "question/first_answer.h"
#include "screen/parts.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/names.h"

#define PART_COLUMNS 56 /* of a request or an answer in the title, which has two lines */

static const struct operation *operation_at(const struct verdict *v, size_t index)
{
    return index == NO_OPERATION ? NULL : &v->checked->history.item[index];
}

/* The line that made the answer. It may be NULL. */
static const struct why_row *serving_row(const struct verdict *v)
{
    const struct first_answer *a = v->first_answer;
    const bool is_known = a && a->question == OF_OPERATION && a->answer.rows && a->answer.row->role == WHY_RAN;
    return is_known ? a->answer.row : NULL;
}

/* Returns "" if the line ran for no node. */
static const char *serving_node(const struct verdict *v)
{
    const struct why_row *row = serving_row(v);
    for (size_t i = 0; row && i < v->model->nodes; i++) {
        const char *name = verdict_short_name(v, v->model->node[i].name);
        if (text_starts(row->step, name) && row->step[strlen(name)] == '@')
            return name;
    }
    return "";
}

/* `read k = "a" from n1` */
static const char *read_words(const struct verdict *v, char out[OPERATION_WORDS])
{
    const struct unexplained *u = v->checked->subject;
    const char *node = serving_node(v);
    char *key = operation_key_words(operation_at(v, u->operation));
    snprintf(out, OPERATION_WORDS, "%s%s%s%s%s", key, *key ? " = " : "", u->got, *node ? " from " : "", node);
    free(key);
    return out;
}

static void title_write(const struct verdict *v, char out[DIAGNOSTIC_TEXT])
{
    const struct unexplained *u = v->checked->subject;
    const struct operation *op = operation_at(v, u->operation);
    const struct operation *missed = operation_at(v, u->missed);
    char read[OPERATION_WORDS];
    char write[OPERATION_WORDS];
    if (missed) {
        snprintf(out, DIAGNOSTIC_TEXT, "%s read %s, after %s had returned", op->client, read_words(v, read),
                 operation_noun(missed, write));
    } else if (*u->got) {
        snprintf(out, DIAGNOSTIC_TEXT, "%s read %s, which no order of the writes gives", op->client,
                 read_words(v, read));
    } else {
        char *request = text_visible(op->request, strlen(op->request), PART_COLUMNS);
        char *answer = text_visible(op->answer, strlen(op->answer), PART_COLUMNS);
        snprintf(out, DIAGNOSTIC_TEXT, "no order explains that %s's %s returned %s", op->client, request, answer);
        free(request);
        free(answer);
    }
}

static const char *time_words(const struct verdict *v, uint64_t time, char out[TEXT_MAX])
{
    const uint64_t begin = store_processes_begin(v->process, v->processes);
    *out = '\0';
    if (time > begin)
        snprintf(out, TEXT_MAX, "%.3f s", (double)(time - begin) / SECOND);
    return out;
}

static struct diagnostic_fact *row_add(struct diagnostic *d, const struct verdict *v, const struct operation *op,
                                       enum diagnostic_need need, const char *words)
{
    char start[TEXT_MAX];
    char end[TEXT_MAX];
    time_words(v, op->end, end);
    return diagnostic_fact(d, FACT_OPERATION, need, time_words(v, op->start, start), "%s%s%s", words,
                           *end ? "; returns at " : "", end);
}

void operation_rows_add(struct diagnostic *d, const struct verdict *v)
{
    const struct unexplained *u = v->checked->subject;
    const struct operation *op = operation_at(v, u->operation);
    const struct operation *source = operation_at(v, u->source);
    const struct operation *missed = operation_at(v, u->missed);
    char words[2 * OPERATION_WORDS];
    if (source)
        row_add(d, v, source, missed ? NEED_USEFUL : NEED_IMPORTANT, operation_words(source, words));
    if (missed)
        row_add(d, v, missed, NEED_IMPORTANT, operation_words(missed, words));
    if (*u->got)
        snprintf(words, sizeof words, "%s gets %s", op->client, read_words(v, (char[OPERATION_WORDS]){0}));
    struct diagnostic_fact *row = row_add(d, v, op, NEED_LAST, *u->got ? words : operation_words(op, words));
    text_copy("impossible", row->mark, sizeof row->mark);
}

static void operation_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct verdict *v = x->verdict;
    const struct unexplained *u = v->checked->subject;
    const struct why_row *row = serving_row(v);
    title_write(v, d->title);
    d->evidence = CLAIM_SEEN;
    d->stop_label = *d->stop_event ? "stop at the answer" : NULL;
    if (row)
        why_row_describe(d, row, "the answer came from this line, at", false);
    if (*serving_node(v) && v->first_answer->answer.notes) /* The first says how far that node was. */
        diagnostic_note(d, NOTE_HARM, "%s", *v->first_answer->answer.note);
    if (*u->expected)
        diagnostic_note(d, NOTE_EVIDENCE, "porcupine found no order; the one that got furthest left %s %s",
                        *u->got ? "the value" : "the state", u->expected);
    else
        diagnostic_note(d, NOTE_EVIDENCE, "porcupine found no order, not even up to this first answer");
    diagnostic_add_failure(d, x);
}

const struct describer operation_describer = {
    .screen = operation_screen,
    .fills_screen = true,
    .may_need_delays = true,
};
