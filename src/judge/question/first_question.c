#include "question/first_question.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "cause/safety.h"
#include "promise/promise.h"
#include "question/odd_answer.h"
#include "util/text.h"
#include "why/anchors.h"
#include "why/own_lines.h"

#define MESSAGE_MOST 110 /* The title has two lines. */

static bool is_in_function(const struct why_start *start, const struct replay_frame *place)
{
    const bool has_file = text_is(text_base_name(start->line->file), text_base_name(place->file));
    const bool is_go = code_program(start->graph->graph->code)->go != NULL;
    return has_file && (!is_go || text_ends(start->line->function, place->function));
}

/* A node's thread may have panicked long before the test did. Returns NULL if there was only one panic. */
static const struct account_panic *first_rust_panic(const struct conclusion *c)
{
    const struct account *a = c->verdict.account;
    return a && a->panics > 1 && a->panic->printed && a->panic->is_replayed ? a->panic : NULL;
}

/* Also gives the place that the message names. `*failed` becomes the first of several panics. */
static bool item_start(struct why *w, const struct conclusion *c, const struct failure_item **failed,
                       struct replay_frame *place, struct why_start *start, struct drd_error *e)
{
    const struct failure_item *item = *failed;
    const bool has_moment = c->moment.source == MOMENT_CALL && item == c->failure.item;
    uint32_t process = has_moment ? c->moment.at.process : item->process;
    uint64_t event = has_moment ? c->moment.at.sequence : item->event;
    const struct account_panic *first = item->panic ? first_rust_panic(c) : NULL;
    if (first) {
        item = *failed = &first->printed->item;
        process = first->process;
        event = first->replayed.event;
    }

    const struct failure_place *library = &item->stack.dependency;
    *place = replay_frame_at(library->function, library->file, library->line);
    if (place->line && why_failure_start(w, process, event, place, start, &(struct drd_error){0}))
        return true;
    *place = item->line ? replay_frame_at(item->function, item->file, item->line) : account_place(c->verdict.account);
    return why_failure_start(w, process, event, place, start, e);
}

bool first_question_check_start(struct why *w, const struct conclusion *c, struct why_start *out)
{
    const struct failure_item *item = first_question_item(c);
    struct replay_frame place;
    const bool has_line = item && (item->line || account_place(c->verdict.account).line);
    return has_line && !failure_is_go_timeout(item) && item_start(w, c, &item, &place, out, &(struct drd_error){0});
}

static bool item_answer(struct why *w, const struct conclusion *c, const struct failure_item *item,
                        struct why_answer *a, struct drd_error *e)
{
    struct replay_frame place;
    struct why_start start;
    if (!item_start(w, c, &item, &place, &start, e))
        return false;
    if (start.line && !start.is_check && !is_in_function(&start, &place)) /* That was a logger, or was deferred. */
        place = replay_frame_at("", start.line->file, start.line->line);

    char *message = text_visible(item->message, strlen(item->message), MESSAGE_MOST);
    snprintf(a->title, sizeof a->title, "%s:%u failed: %s", text_base_name(place.file), place.line, message);
    free(message);
    why_trail(&start, a);
    return true;
}

static bool end_answer(struct why *w, const struct store_process *p, int status, struct why_answer *a,
                       struct drd_error *e)
{
    char name[TEXT_MAX];
    struct why_start start;
    if (!why_failure_start(w, p->number, TRACER_NO_EVENT, NULL, &start, e))
        return false;
    if (WIFSIGNALED(status))
        snprintf(a->title, sizeof a->title, "%s died of %s", p->node, text_signal(WTERMSIG(status), name, sizeof name));
    else
        snprintf(a->title, sizeof a->title, "%s exited with status %d", p->node, WEXITSTATUS(status));
    why_trail(&start, a);
    return true;
}

/* In Rust, a test's own assertion is a panic too. It ran for no node, and a stall says more. */
static bool panic_answer(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e)
{
    static const enum question of_progress[] = {OF_STALL, OF_TICKS, OF_NOTHING};
    struct why_answer stall = {0};
    if (!item_answer(w, c, c->item, a, e))
        return false;
    struct why_graph *g =
        a->rows && c->failure.panics ? why_graph_at(w, a->row->point.process, a->row->point.event, e) : NULL;
    const bool is_of_test = g && anchors_node_of(g, why_point_find(g->graph, &a->row->point)) < 0;
    if (is_of_test && first_question_answer(w, c, of_progress, &stall, &(struct drd_error){0}) && stall.rows) {
        why_answer_fini(a);
        *a = stall;
    } else {
        why_answer_fini(&stall);
    }
    return true;
}

static bool first_question_crash(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e)
{
    const struct failure_item *item = c->item;
    if (item && item->line && (c->crashed || item->kind == FAILURE_PANIC || item->kind == FAILURE_ABORT))
        return !failure_is_go_timeout(item) && panic_answer(w, c, a, e);
    return c->crashed && end_answer(w, c->crashed, c->crash_status, a, e);
}

/* Several nodes may exit with one message. */
static bool is_panic_of(const struct failure_item *panic, const struct node_exit *x)
{
    return panic->process == x->process->number || (*x->message && strstr(panic->message, x->message));
}

static bool first_question_exit(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e)
{
    const struct exit_groups *exits = c->verdict.account->exits;
    const struct node_exit *first = c->failure.failed && exits && exits->count ? exits->item[0].first : NULL;
    if (!first)
        return false;

    /* Deferred functions run between a panic and the exit, so the stack trace is the better start. */
    const struct failure_item *panic = c->failure.outranked;
    const bool has_panic = panic && panic->line && is_panic_of(panic, first);
    if (has_panic && item_answer(w, c, panic, a, &(struct drd_error){0}))
        return true;
    return end_answer(w, first->process, first->status, a, e);
}

const struct failure_item *first_question_item(const struct conclusion *c)
{
    if (c->item)
        return c->item;
    return c->failure.items ? c->failure.item : NULL;
}

static bool first_question_check(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e)
{
    const struct failure_ending *end = c->failure.crash.process ? &c->failure.crash : &c->failure.command;
    const struct store_process *p = store_process_find(w->names.process, w->names.processes, end->process);
    const struct failure_item *item = first_question_item(c);
    if (!c->failure.failed || (item && failure_is_go_timeout(item)))
        return false;
    if (item && item->line)
        return item_answer(w, c, item, a, e);
    struct drd_error ignored = {0};
    const bool has_call = item && item == c->failure.item && c->moment.source == MOMENT_CALL;
    if (has_call && c->verdict.account->frames && item_answer(w, c, item, a, &ignored))
        return true;
    /* A command with further processes is mostly a script, and its shell is of no interest. */
    if (p && end->end == FAILURE_END_EXIT)
        return end_answer(w, p, W_EXITCODE(end->status, 0), a, w->names.processes > 1 ? &ignored : e);
    return p && c->failure.crash.process && end_answer(w, p, end->status, a, e);
}

static bool first_question_answers(struct why *w, const struct conclusion *c, struct why_answer *a)
{
    const struct failure_item *item = first_question_item(c);
    const struct odd_search search = {run_of(w->store, NULL), c->moment.at.time, item ? item->message : ""};
    struct odd_answer odd;
    if (!c->failure.failed || !odd_answer_find(&search, &odd))
        return false;

    w->is_wide = true; /* A test compares the nodes long after they have stored the value. */
    struct why_graph *g = why_graph_at(w, odd.byte.process, odd.byte.event, &(struct drd_error){0});
    if (!g)
        return false;

    char *text = text_visible(odd.text, strlen(odd.text), ODD_TEXT);
    char *other = text_visible(odd.other_text, strlen(odd.other_text), ODD_TEXT);
    snprintf(a->title, sizeof a->title, "%s answered \"%s\", but %s answered \"%s\"", odd.node, text, odd.other_node,
             other);
    free(text);
    free(other);

    const uint32_t label = links_written_label(g->graph, &odd.byte);
    const uint32_t writer = LABEL_OP(label) ?: own_writer_line(g, &odd.byte).op;
    if (writer)
        why_trail(&(struct why_start){g, {label}, 1, writer, why_line_of(g, writer), .is_asked = true}, a);
    return a->rows > 0;
}

void first_question_prepare(struct why *w, const struct conclusion *c)
{
    const bool has_event = c->moment.source == MOMENT_CALL || c->moment.source == MOMENT_MESSAGE;
    const struct account_panic *first = first_rust_panic(c);
    if (first)
        w->panic = (struct why_window){first->process, .until = first->replayed.event};
    else if (c->failure.panics && has_event)
        w->panic = (struct why_window){c->moment.at.process, .until = c->moment.at.sequence};
    else if (c->failure.panics == 1)
        w->panic = (struct why_window){c->failure.panic->item.process, .until = c->failure.panic->item.event};
}

struct verdict first_question_safety(const struct conclusion *c)
{
    return verdict_without_unlinked_rule(verdict_violation(&c->verdict) ?: &c->verdict);
}

bool first_question_ask(struct why *w, const struct conclusion *c, enum question question, struct why_answer *a,
                        struct drd_error *e)
{
    const struct verdict safety = first_question_safety(c);
    switch (question) {
    case OF_LOSS: return first_question_loss(w, &safety, a, e);
    case OF_RULE: return first_question_rule(w, &safety, a, e);
    case OF_CRASH: return first_question_crash(w, c, a, e);
    case OF_STALL: return first_question_stall(w, c, a, e);
    case OF_EXIT: return first_question_exit(w, c, a, e);
    case OF_TICKS: return first_question_ticks(w, c, a, e);
    case OF_CHECK: return first_question_check(w, c, a, e);
    case OF_OPEN_STALL: return first_question_open_stall(w, c, a, e);
    case OF_OPERATION: return first_question_operation(w, &c->verdict, a, e);
    case OF_PROMISE: return first_question_promise(w, &c->verdict, a, e);
    case OF_ANSWERS: return first_question_answers(w, c, a);
    case OF_NOTHING: break;
    }
    return false;
}

static const enum question no_questions[] = {OF_NOTHING};

/* A workload's own lines say nothing about the server. */
const enum question *questions_of_failure(const struct verdict *v)
{
    static const enum question of_progress[] = {OF_EXIT, OF_STALL, OF_NOTHING};
    static const enum question of_promise[] = {OF_PROMISE, OF_NOTHING};
    static const enum question of_command[] = {OF_CRASH, OF_EXIT,    OF_STALL,      OF_TICKS,
                                               OF_CHECK, OF_ANSWERS, OF_OPEN_STALL, OF_NOTHING};
    static const enum question of_history[] = {OF_OPERATION, OF_CHECK, OF_NOTHING};
    if (v->checked)
        return of_history;
    if (v->promise)
        return v->promise->is_about_progress ? of_progress : of_promise;
    return of_command;
}

const enum question *questions_of_subject(const struct verdict *v)
{
    static const enum question of_safety[] = {OF_LOSS, OF_RULE, OF_NOTHING};
    static const enum question of_rule_and_crash[] = {OF_LOSS, OF_RULE, OF_CRASH, OF_NOTHING};
    static const enum question of_race[] = {OF_CRASH, OF_CHECK, OF_NOTHING};
    switch (claims_cause_kind(&v->claims)) {
    case CLAIM_VIOLATION: return of_safety;
    case CLAIM_RULE: return v->cause.explains_crash ? of_rule_and_crash : of_safety;
    case CLAIM_RACE: return of_race;
    case CLAIM_DIFFERENCE: return v->promise ? questions_of_failure(v) : no_questions;
    case CLAIM_LEAK:
    case CLAIM_DEADLOCK:
    case CLAIM_UNCHECKED: return no_questions;
    default: return questions_of_failure(v);
    }
}

bool first_question_answer(struct why *w, const struct conclusion *c, const enum question *questions,
                           struct why_answer *a, struct drd_error *e)
{
    assert(c->verdict.account);
    struct drd_error first = {0};
    first_question_prepare(w, c);
    for (const enum question *question = questions; *question != OF_NOTHING && !a->rows; question++) {
        struct drd_error error = {0};
        struct why_answer next = {0};
        const bool is_answered = first_question_ask(w, c, *question, &next, &error);
        if (is_answered && (next.rows || (next.notes && !a->notes))) {
            why_answer_fini(a);
            *a = next;
        } else {
            why_answer_fini(&next);
        }
        first = first.exit_code ? first : error;
    }
    if (a->rows || a->notes)
        return true;
    if (first.exit_code)
        error_copy(e, &first);
    return false;
}
