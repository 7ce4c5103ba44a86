#include "question/first_answer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "cause/decision.h"
#include "question/first_question.h"
#include "replay/improve.h"
#include "source/files.h"
#include "store/derived.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"
#include "why/not.h"

#define ANSWER_FACT "first_answer"
#define LINK_FACT "rule_link"

static void answer_store(const struct first_answer *a, struct store *s, const char *key)
{
    char *head = xasprintf("%s%d ", key, a->question);
    struct derived_json json;
    struct json_writer *j = derived_json_begin(&json, head);
    jw_object(j);
    why_answer_json(&a->answer, j);
    jw_end(j);
    derived_json_store(&json, s, ANSWER_FACT);
    free(head);
}

static bool is_asked(const struct verdict *v, enum question question)
{
    if (question == OF_STALL && !first_question_linked_stall(v))
        return false;

    const enum question *asked = questions_of_subject(v);
    while (*asked != question && *asked != OF_NOTHING)
        asked++;
    return *asked == question;
}

/* Earlier releases may have stored an answer about another subject. */
static bool answer_load(struct first_answer *a, const struct verdict *v, struct store *s, const char *key)
{
    char *text = store_fact_text(s, ANSWER_FACT), *json = NULL;
    if (text_starts(text, key))
        a->question = (enum question)strtoul(text + strlen(key), &json, 10);
    const bool is_read = json && is_asked(v, a->question) && why_answer_parse(&a->answer, json);
    free(text);
    return is_read;
}

static bool is_for_screen(enum question question)
{
    return question < OF_NOTHING || question == OF_OPERATION || question == OF_PROMISE;
}

/* False: a later command may get further. */
static bool answer_find(struct first_answer *a, struct why *w, const struct conclusion *c)
{
    struct drd_error e = {0};
    for (const enum question *q = questions_of_subject(&c->verdict); *q != OF_NOTHING && !e.exit_code; q++) {
        const bool is_in_script = *q == OF_RULE && verdict_is_in_script(verdict_violation(&c->verdict) ?: &c->verdict);
        if (!is_for_screen(*q) || is_in_script)
            continue;
        a->question = *q;
        if (first_question_ask(w, c, *q, &a->answer, &e))
            return true;
        why_answer_fini(&a->answer);
    }
    a->question = OF_NOTHING;
    return !e.exit_code && w->graphs;
}

/* The process in which the answer about a failed check or an exit starts, or 0. */
static uint32_t failed_process(const struct conclusion *c)
{
    const struct failure_item *item = first_question_item(c);
    const struct exit_groups *exits = c->verdict.account->exits;
    if (!c->failure.failed || (item && failure_is_go_timeout(item)))
        return 0;
    if (item && item->line)
        return item->process;
    return exits && exits->count ? exits->item[0].first->process->number : c->failure.crash.process;
}

/* drd why refuses a process whose code it cannot follow, such as a script. */
static bool can_follow_failure(const struct conclusion *c, struct why *w)
{
    const uint32_t process = failed_process(c);
    struct drd_error ignored = {0};
    return process && store_has(w->store, STORE_STREAMS) && why_code(w, process, &ignored);
}

void first_answer_conclude(struct conclusion *c, const struct run *run, struct why *w)
{
    struct verdict *v = &c->verdict;
    struct first_answer *a = xcalloc(1, sizeof *a);
    const struct verdict safety = first_question_safety(c);
    const struct raft_witness *at = decision_witness(&safety);
    /* Another probe file, or a longer recording, may give another question. */
    char *key = xasprintf("%s%" PRIu64 " %" PRIu64 " %d ", v->checked ? "history " : "", c->model->facts,
                          at ? at->order : 0, c->kind);
    const bool has_subject = c->model->nodes || v->checked || v->promise;
    const bool may_ask = has_subject && store_has(run->store, STORE_STREAMS);
    const bool can_improve = may_ask && result_can_improve(run->store, ANSWER_FACT, source_aid_is_here);
    const bool is_new = (can_improve || !answer_load(a, v, run->store, key)) && may_ask && answer_find(a, w, c);
    if (can_improve && !is_new)
        answer_load(a, v, run->store, key);
    if (is_new && (w->graphs || a->answer.rows)) /* A note that needed no replay is no reason to change the run. */
        answer_store(a, run->store, key);
    free(key);
    const bool has_answer = a->answer.rows || a->answer.notes;
    const bool offers_check = !has_answer && is_asked(v, OF_CHECK);
    const enum claim_kind cause = claims_cause_kind(&v->claims);
    if (offers_check || cause == CLAIM_VIOLATION || cause == CLAIM_DIFFERENCE) /* No other screen asks. */
        v->can_follow_failure = can_follow_failure(c, w);
    if (has_answer) {
        v->first_answer = a;
        return;
    }
    first_answer_free(a);
    const bool may_ask_stall = may_ask && is_asked(v, OF_OPEN_STALL) && !first_question_linked_stall(v);
    if (offers_check && v->can_follow_failure)
        v->first_answer = xmemdup(&(struct first_answer){.question = OF_CHECK}, sizeof *v->first_answer);
    else if (may_ask_stall && first_question_has_open_stall(w, c))
        v->first_answer = xmemdup(&(struct first_answer){.question = OF_OPEN_STALL}, sizeof *v->first_answer);
}

/* ---- from a broken rule to a failed check ---- */

static bool check_tests_decision(struct why *w, const struct conclusion *c)
{
    struct why_start decision, check;
    const struct rule_place place = first_question_rule_start(w, &c->verdict, &decision, &(struct drd_error){0});
    if (!place.op || place.kind != PLACE_OF_DECISION || !first_question_check_start(w, c, &check))
        return false;

    const struct graph *g = check.graph->graph;
    const struct why_point point = why_point_of(decision.graph->graph, place.op);
    const uint32_t write = point.process == g->process ? why_point_find(g, &point) : 0;
    uint32_t load[TESTED_MOST];
    for (size_t i = write ? fields_tested(g, check.statement, false, load) : 0; i--;) {
        if (LABEL_OP(g->op[load[i]].input[0]) == write)
            return true;
    }
    return false;
}

void first_answer_link_rule(struct conclusion *c, const struct run *run, struct why *w)
{
    struct verdict *v = &c->verdict;
    const struct raft_break *b = v->cause.rule_break;
    const bool is_aside = b && !v->finding && !v->promise && !v->has_inside_faults && !v->cause.explains_crash;
    const bool may_precede_check = is_aside && !b->is_lasting && !v->is_after_failure && !v->is_rule_apart;
    const uint32_t checker = c->moment.source == MOMENT_CALL ? c->moment.at.process : failed_process(c);
    if (!may_precede_check || !c->failure.failed || checker != b->at.process)
        return;

    char *key = xasprintf("%" PRIu64 " %" PRIu64 " %d ", c->model->facts, b->at.order, b->class);
    char *result = store_fact_text(run->store, LINK_FACT);
    if (!text_starts(result, key) && w && store_has(run->store, STORE_STREAMS)) {
        free(result);
        result = xasprintf("%s%d", key, check_tests_decision(w, c));
        if (w->graphs)
            derived_fact_store(run->store, LINK_FACT, result);
    }
    if (text_starts(result, key) && text_ends(result, "1") && v->cause.evidence == CLAIM_POSSIBLE)
        v->cause.evidence = CLAIM_SEEN;
    free(result);
    free(key);
}

void first_answer_free(struct first_answer *a)
{
    if (a)
        why_answer_fini(&a->answer);
    free(a);
}
