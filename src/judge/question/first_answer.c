#include "question/first_answer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "cause/decision.h"
#include "cause/safety.h"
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

static bool answer_load(struct first_answer *a, struct store *s, const char *key)
{
    char *text = store_fact_text(s, ANSWER_FACT), *json = NULL;
    if (text_starts(text, key))
        a->question = (enum question)strtoul(text + strlen(key), &json, 10);
    const bool is_read = json && why_answer_parse(&a->answer, json);
    free(text);
    return is_read;
}

/* False: a later command may get further. */
static bool answer_find(struct first_answer *a, struct why *w, const struct conclusion *c)
{
    static typeof(&first_question_rule)
        const ask[QUESTIONS] = {first_question_loss, first_question_rule, first_question_crash, first_question_stall};
    struct drd_error e = {0};
    for (a->question = 0; a->question < QUESTIONS && !e.exit_code; a->question++) {
        w->events = a->question == OF_STALL ? 0 : w->events; /* A stall needs several timeouts. */
        if (ask[a->question](w, c, &a->answer, &e))
            return !tracer_any_failed();
        why_answer_fini(&a->answer);
    }
    return !e.exit_code && w->graphs;
}

/* A failed check and an exit have an answer if their process has followed code. */
void first_answer_offer(struct conclusion *c, const struct conclusion_run *run)
{
    struct verdict *v = &c->verdict;
    const struct failure_item *item = c->item ?: c->failure.item;
    const struct exit_groups *exits = v->account->exits;
    if (v->first_answer || decision_witness(v) || !c->failure.failed || (item && failure_is_go_timeout(item)))
        return;

    uint32_t process = exits && exits->count ? exits->item[0].first->process->number : c->failure.crash.process;
    process = item && item->line ? item->process : process;
    if (!process || !store_has(run->store, STORE_STREAMS))
        return;

    struct drd_error ignored = {0};
    struct code *code = code_open(run->store, run->process, run->processes, process, NULL, &ignored);
    if (code)
        v->first_answer = xmemdup(&(struct first_answer){.question = OF_FAILURE}, sizeof *v->first_answer);
    code_close(code);
}

bool first_answer_conclude(struct conclusion *c, const struct conclusion_run *run, struct drd_error *e)
{
    struct verdict *v = &c->verdict;
    struct why w = decision_why(v, run->store);
    struct first_answer *a = xcalloc(1, sizeof *a);
    const struct raft_witness *at = decision_witness(v);
    /* Another probe file, or a longer recording, may give another question. */
    char *key = xasprintf("%" PRIu64 " %" PRIu64 " %d ", c->model->facts, at ? at->order : 0, c->kind);
    first_question_prepare(&w, c);
    const bool is_read = verdict_source(v, run->store, &w, e);
    const bool may_ask = is_read && c->model->nodes && store_has(run->store, STORE_STREAMS);
    if (!answer_load(a, run->store, key) && may_ask && answer_find(a, &w, c))
        answer_store(a, run->store, key);
    if (a->answer.rows || a->answer.notes)
        v->first_answer = a;
    else
        first_answer_free(a);
    why_fini(&w);
    free(key);
    return is_read;
}

void first_answer_free(struct first_answer *a)
{
    if (a)
        why_answer_fini(&a->answer);
    free(a);
}
