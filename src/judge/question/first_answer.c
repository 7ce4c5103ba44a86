#include "question/first_answer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "cause/decision.h"
#include "question/first_question.h"
#include "replay/stack.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"

#define ANSWER_FACT "first_answer"

static bool fact_write(struct store *s, const void *text)
{
    return store_fact_set(s, ANSWER_FACT, text, NULL);
}

static void answer_store(const struct first_answer *a, struct store *s, const char *key)
{
    char *text = NULL;
    size_t size;
    struct json_writer j;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out, "%s%d ", key, a->question);
    jw_init(&j, out);
    jw_object(&j);
    why_answer_json(&a->answer, &j);
    jw_end(&j);
    fclose(out);
    kept_change(s, fact_write, text);
    free(text);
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
            return !tracer_any_failed();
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

void first_answer_conclude(struct conclusion *c, const struct conclusion_run *run, struct why *w)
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
    const bool is_new = !answer_load(a, v, run->store, key) && may_ask && answer_find(a, w, c);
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
    if (offers_check && v->can_follow_failure)
        v->first_answer = xmemdup(&(struct first_answer){.question = OF_CHECK}, sizeof *v->first_answer);
}

void first_answer_free(struct first_answer *a)
{
    if (a)
        why_answer_fini(&a->answer);
    free(a);
}
