/* The account of a failure for programs: docs/schemas/explain.schema.json. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "account/account.h"
#include "account/diagnosis.h"
#include "account/exit_groups.h"
#include "answer/answer.h"
#include "conclude/failed_tests.h"
#include "describe/beside.h"
#include "util/alloc.h"
#include "verdict/conclusion.h"
#include "verdict/verdict.h"

/* Without words the stack alone says where it was. */
static void take_frame(struct failure_item *item, const struct account *a)
{
    if (!a->frames || !a->frame[0].line)
        return;
    snprintf(item->file, sizeof item->file, "%s", a->frame[0].file);
    snprintf(item->function, sizeof item->function, "%s", a->frame[0].function);
    item->line = a->frame[0].line;
}

static void put_item(struct json_writer *j, const struct failure_item *item)
{
    char place[300] = "";
    if (item->line)
        snprintf(place, sizeof place, "%s:%u", item->file, item->line);
    jw_put_text(j, "test", item->test);
    jw_put_text(j, "message", item->message);
    jw_put_text(j, "place", place);
    jw_put_text(j, "function", item->function);
    jw_put_string(j, "kind", failure_kind_names[item->kind]);
}

static void put_own_failure(struct json_writer *j, const struct verdict *v, const struct failure_item *item)
{
    for (size_t i = 0; i < v->others; i++) {
        const struct failed_test *t = &v->other[i];
        if (t->item != item)
            continue;
        char name[FINGERPRINT_NAMES];
        snprintf(name, sizeof name, "%d:%s", t->fingerprint.algorithm, t->fingerprint.value);
        jw_put_string(j, "fingerprint", name);
        jw_put_text(j, "event", t->event);
    }
}

static void put_end(struct json_writer *j, const struct failure *f)
{
    static const char *const ends[] = {[FAILURE_END_UNKNOWN] = "unknown",
                                       [FAILURE_END_EXIT] = "exit",
                                       [FAILURE_END_SIGNAL] = "signal",
                                       [FAILURE_END_TIMEOUT] = "time-out"};
    jw_put_string(j, "end", ends[f->command.end]);
    jw_put_int(j, "status", f->command.status);
    jw_put_uint(j, "duration_ns", f->duration);
}

static void put_crash(struct json_writer *j, const struct account *a)
{
    char place[300] = "";
    const struct replay_frame *f = a->is_at_site ? a->frame : &a->site->place;
    if (f->line)
        snprintf(place, sizeof place, "%s:%u", f->file, f->line);
    jw_put_object(j, "crash");
    jw_put_string(j, "node", store_process_find(a->verdict->process, a->verdict->processes, a->site->process)->node);
    jw_put_text(j, "function", f->function);
    jw_put_text(j, "place", place);
    jw_put_string(j, "object", f->object);
    jw_put_uint(j, "offset", f->offset);
    jw_put_text(j, "message", a->site->message);
    jw_end(j);
}

static void put_answers(struct json_writer *j, const struct account *a)
{
    jw_put_array(j, "asked");
    for (size_t i = 0; i < a->answers; i++) {
        const struct account_answer *answer = &a->answer[i];
        jw_object(j);
        jw_put_text(j, "node", answer->node);
        jw_put_text(j, "state", answer->state);
        jw_put_text(j, "request", answer->request);
        jw_put_text(j, "answer", answer->answer);
        jw_put_text(j, "event", answer->event);
        jw_put_uint(j, "before_ns", answer->before);
        jw_end(j);
    }
    jw_end(j);
}

static void put_passing(struct json_writer *j, const struct account_passing *p)
{
    jw_key(j, "passing");
    if (!p->run[0]) {
        jw_null(j);
        return;
    }
    jw_object(j);
    jw_put_string(j, "run", p->run);
    jw_put_text(j, "text", p->text);
    jw_put_text(j, "event", p->event);
    jw_put_bool(j, "before_failure", p->is_before);
    jw_end(j);
}

void account_json(const struct explanation *x, struct json_writer *j)
{
    const struct account *a = x->account;
    struct failure_item none = {.line = 0};
    if (!a || !a->failed) {
        jw_null(j);
        return;
    }
    take_frame(&none, a);
    jw_object(j);
    put_item(j, a->item ? a->item : &none);
    jw_put_text(j, "event", a->event);
    jw_put_text(j, "command", a->command);
    put_end(j, a->failure);
    if (a->site)
        put_crash(j, a);
    moment_json(&a->verdict->moment, a->verdict->process, a->verdict->processes, j);
    jw_put_array(j, "others");
    const struct failure *f = a->failure;
    for (size_t i = 0; i < f->items + f->furthers; i++) {
        const struct failure_item *item = i < f->items ? &f->item[i] : &f->further[i - f->items];
        if (item == a->item || (i == 0 && a->item == &a->reason))
            continue;
        jw_object(j);
        put_item(j, item);
        put_own_failure(j, a->verdict, item);
        jw_end(j);
    }
    jw_end(j);
    account_race_json(a, j);
    if (a->exits && a->exits->count)
        exit_groups_json(a->exits, &(struct run){.process = a->verdict->process, .processes = a->verdict->processes},
                         j);
    put_answers(j, a);
    put_passing(j, &a->passing);
    jw_key(j, "timeline");
    key_events_json(&a->timeline, j);
    holds_json(&a->holds, j);
    if (a->diagnosis) {
        jw_key(j, "diagnosis");
        diagnosis_json(a->diagnosis, j);
    }
    jw_put_array(j, "text");
    for (size_t i = 0; i < x->failure.rows; i++) {
        const struct doc_row *row = &x->failure.row[i];
        if (!*row->text)
            continue;
        char *text = xasprintf("%*s%s", (int)row->indent, "", row->text);
        jw_string(j, text);
        free(text);
    }
    jw_end(j);
    jw_end(j);
}
