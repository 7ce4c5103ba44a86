/* Test runners that retry. A test that passed on a retry did not fail the command, so its failed attempts are dropped.
 */
#include "failure/internal.h"

#include <string.h>

#include "util/text.h"

#define WEIGHT_CHECK 65 /* From here on, words report a failed check even without the name of a test. */

static void add_name(struct retried_names *list, const struct match *m)
{
    if (m->test.at && list->count < RETRIED_MOST)
        found_text(list->name[list->count++], sizeof *list->name, m->test.at, m->test.length);
}

static bool has_name(const struct retried_names *list, const char *test)
{
    for (size_t i = 0; i < list->count; i++) {
        if (failure_same_test(list->name[i], test) || failure_is_subtest(list->name[i], test) ||
            failure_is_subtest(test, list->name[i]))
            return true;
    }
    return false;
}

/* CTest starts a test again right after it failed. Its own process wrote words that name no test. */
static void see_start(struct said *w, const struct voice *v)
{
    struct retried *r = &w->retried;
    if (strcmp(r->started, v->test) != 0) {
        memcpy(r->started, v->test, sizeof r->started);
        r->first_start = w->from.time;
    }
    r->last_start = w->from.time;
}

static void see_pass(struct said *w, const struct match *m)
{
    struct retried *r = &w->retried;
    const size_t index = r->passed.count;
    add_name(&r->passed, m);
    if (index < r->passed.count && !strcmp(r->passed.name[index], r->started)) {
        r->attempts[index].from = r->first_start;
        r->attempts[index].until = r->last_start;
    }
}

/* With `ctest --repeat until-fail`, the last attempt is the one that failed. */
static void see_failure(struct retried *r, const struct match *m)
{
    for (size_t i = 0; m->test.at && i < r->passed.count; i++) {
        char *name = r->passed.name[i];
        if (text_bytes_are(m->test.at, m->test.length, name)) {
            *name = '\0';
            r->attempts[i].until = 0;
        }
    }
}

static void mark_final(struct said *w, const struct match *m)
{
    for (struct said_failure *f = w->found; f < w->found + w->founds; f++) {
        const char end = f->item.test[m->test.length < sizeof f->item.test ? m->test.length : 0];
        const bool is_of_test = !strncmp(f->item.test, m->test.at, m->test.length) && (!end || end == '/');
        const bool may_pass = is_of_test && end && go_line_is_doubtful(w, f); /* A subtest's own result follows. */
        w->go.has_changed |= may_pass;
        w->go.had_choice |= may_pass;
        f->is_final |= !may_pass && is_of_test && f->item.process == w->from.process;
    }
}

void retried_see(struct said *w, const struct voice *v, unsigned action, const struct match *m)
{
    struct retried *r = &w->retried;
    if (action & DO_START)
        see_start(w, v);
    if (action & DO_RETRIED)
        see_pass(w, m);
    if (action & DO_FAIL)
        see_failure(r, m);
    if (action & DO_FINAL)
        mark_final(w, m);
    if ((action & DO_RERUN) && m->line > r->rerun) {
        r->rerun = m->line;
        r->failed_again.count = 0;
    }
    if ((action & DO_RERUN) && m->line == r->rerun)
        add_name(&r->failed_again, m);
}

static bool has_passed(const struct retried *r, const struct said_failure *f)
{
    if (!f->item.test[0]) {
        for (size_t i = 0; i < r->passed.count; i++) {
            if (f->time >= r->attempts[i].from && f->time < r->attempts[i].until)
                return true;
        }
        return false;
    }
    /* gotestsum lists each failed attempt and no success: a test passed if it is missing from the last round. */
    const bool knows_last_round = r->rerun && r->failed_again.count < RETRIED_MOST;
    return has_name(&r->passed, f->item.test) || (knows_last_round && !has_name(&r->failed_again, f->item.test));
}

void retried_drop(struct said *w)
{
    bool has_other_failure = false;
    for (const struct said_failure *f = w->found; f < w->found + w->founds; f++) {
        const bool is_failure = f->weight && (f->item.test[0] || f->weight >= WEIGHT_CHECK);
        has_other_failure |= is_failure && !has_passed(&w->retried, f);
    }
    if (!has_other_failure) /* Some runners can be told to fail if a test needed a retry. */
        return;
    for (struct said_failure *f = w->found; f < w->found + w->founds; f++) {
        if (f->weight && has_passed(&w->retried, f))
            found_forget(w, f);
    }
}
