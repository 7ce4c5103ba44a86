/* What the first screen shows of the first answer of `drd why`. */
#include <sys/param.h>

#include "cause/decision.h"
#include "question/first_answer.h"
#include "screen/parts.h"
#include "util/text.h"

#define DECISION_ROWS 2   /* A later condition of a trail decided only that the code ran. */
#define TURN_DEPTH_MOST 2 /* A branch that is further from the missing step mostly belongs to other work. */

void why_row_describe(struct diagnostic *d, const struct why_row *row, const char *label, bool is_context)
{
    struct excerpt x = {.line = {{.number = row->place.line}}, .lines = *row->text != '\0'};
    text_copy(row->text, x.line->text, sizeof x.line->text);
    for (size_t i = 0; i < row->values.count && x.line->values < EXCERPT_VALUES; i++) {
        const struct named_value *from = &row->values.value[i];
        struct excerpt_value *to = &x.line->value[x.line->values];
        text_copy(from->name, to->name, sizeof to->name);
        text_copy(from->text, to->text, sizeof to->text);
        x.line->values += *from->name && !from->is_stored; /* This screen has the values from before each line. */
    }
    const size_t known = d->places;
    struct diagnostic_place *p =
        diagnostic_place(d, &row->place, &x, "%s %s%s%s", label, row->step, *row->remark ? "; " : "", row->remark);
    if (d->places > known)
        p->is_context = is_context;
}

static bool shows_function(const struct diagnostic *d, const struct replay_frame *place)
{
    for (size_t i = 0; i < d->places; i++) {
        if (text_is(d->place[i].frame.function, place->function))
            return true;
    }
    return diagnostic_line(d, place) != NULL;
}

void first_answer_describe(struct diagnostic *d, const struct verdict *v)
{
    if (!v->first_answer)
        return;

    const enum question question = v->first_answer->question;
    const struct why_answer *a = &v->first_answer->answer;
    const struct verdict *safety = verdict_violation(v) ?: v;
    const bool is_rule_shown = safety->cause.rule_break && d->class == safety->cause.rule_break->class;
    /* With the state of a node in C or C++, the decision has chosen its own second line. */
    const bool is_complete = safety->detail.is_native && (safety->detail.relation || decision_is_probed(safety));
    /* A read's place is before the wrong reply, so its trail only shows how the request arrived. */
    const bool wants_row = is_rule_shown && safety->visit.process && !is_complete && safety->place != PLACE_OF_READ;
    const bool has_start = question == OF_CRASH || (question == OF_RULE && wants_row);
    const struct why_row *row = a->row;
    if (question == OF_STALL && a->view == WHY_NOT && a->rows && row->depth > TURN_DEPTH_MOST)
        return;
    if (question == OF_LOSS && is_rule_shown && a->notes) {
        diagnostic_note(d, NOTE_HARM, "%s", a->note[0]);
    } else if (question == OF_PROMISE && a->rows) {
        why_row_describe(d, row, "this line ran at", false);
    } else if (a->rows && (question != OF_RULE || is_rule_shown) && row->role == WHY_TURNED_AWAY) {
        why_row_describe(d, row, "turned away at this line, last at", false);
    } else if (a->rows && question == OF_STALL && a->view == WHY_NOT && *row->remark) {
        why_row_describe(d, row, "this line last ran at", false);
    } else if (a->rows && question == OF_STALL && a->view == WHY_TRAIL) {
        const struct why_row *end = row + MIN(a->rows, DECISION_ROWS);
        while (row < end && row->role != WHY_TESTED && row->role != WHY_GUARDED)
            row++;
        if (row < end)
            why_row_describe(d, row, "the message depended on this line, at", false);
    } else if (a->rows && a->view == WHY_TRAIL && has_start) {
        while (row < a->row + a->rows && (row->role == WHY_PASSED || shows_function(d, &row->place)))
            row++;
        if (row < a->row + a->rows)
            why_row_describe(d, row,
                             question == OF_CRASH ? "the failure depended on this line, at"
                                                  : "the decision depended on this line, at",
                             true);
    }
}

bool first_answer_is_offered(const struct diagnostic *d, const struct verdict *v)
{
    const struct first_answer *a = v->first_answer;
    if (a && a->question == OF_CHECK)
        return d->evidence == CLAIM_POSSIBLE || v->checked || *d->since;
    return a && (a->answer.rows || a->question == OF_LOSS || a->question == OF_OPEN_STALL);
}
