#include "answer/answer.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "cause/decision.h"
#include "conclude/conclude.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "hang/hang.h"
#include "promise/promise.h"
#include "screen/repeats.h"
#include "sections/account.h"
#include "sections/waits.h"
#include "source/syntax.h"
#include "store/redact.h"
#include "util/io_error.h"
#include "util/text.h"

/* ---- the places to read ---- */

/* The values of its variables are not read: only those that differ are shown. */
static void difference_want(struct verdict *v)
{
    const struct states_difference *d = v->states->shown[0];
    const struct states_line *line = d->inputs ? &d->input->at : &states_culprit(d)->write;
    const struct replay_frame place = replay_frame_at(line->function, line->file, line->line);
    const struct excerpt_visit visit = {.process = states_culprit(d)->process};
    struct excerpt *x = excerpts_want(&v->excerpts, EXCERPT_CAUSE, &place, &visit);
    if (x)
        x->has_replayed = true;
    v->states->excerpt = x;
}

/* Returns the excerpt of the cause, or NULL. */
static struct excerpt *cause_want(struct excerpts *all, struct verdict *v)
{
    if (!v->frames)
        return NULL;

    const struct excerpt_visit at_event = {.process = decision_witness(v)->process, .event = v->acting};
    const struct excerpt_visit visit = v->visit.process ? v->visit : at_event;
    struct excerpt *x = excerpts_want(all, EXCERPT_CAUSE, &v->frame[verdict_frame_first(v)], &visit);
    v->excerpt = x;
    if (decision_second_place(v))
        v->detail.excerpt = excerpts_want(all, EXCERPT_CALLER, decision_second_place(v), NULL);
    return x;
}

/* Whether the caller is to be shown depends on the lines of the cause. It is read with them, to save a replay. */
static struct excerpt *cause_caller_want(struct verdict *v, const struct excerpt *cause)
{
    const struct replay_frame *caller = cause ? decision_caller(v) : NULL;
    return caller ? excerpts_want(&v->excerpts, EXCERPT_CAUSE, caller, &cause->visit) : NULL;
}

/* A function such as becomeFollower writes without a condition. Then its caller has made the decision. */
static void cause_caller_settle(struct excerpt *cause, struct excerpt *caller)
{
    bool has_condition = false;
    for (size_t i = 0; i < cause->lines; i++)
        has_condition |= syntax_is_condition(cause->line[i].text);
    caller->is_wanted = !has_condition && caller->lines;
    if (caller->is_wanted) {
        cause->caller = caller->place;
        cause->called_by = caller;
    }
}

/* Only the replay finds the caller of a failure. Returns whether its lines are missing. */
static bool callers_want(struct excerpts *all)
{
    bool is_missing = false;
    for (size_t i = 0; i < all->count; i++) {
        struct excerpt *x = all->item[i];
        if (!x->is_wanted || !x->lines || x->role != EXCERPT_FAILURE)
            continue;
        x->called_by = excerpts_want(all, EXCERPT_CALLER, &x->caller, NULL);
        is_missing |= x->called_by && !x->called_by->lines;
    }
    return is_missing;
}

static bool shows_line(const struct excerpt *x, const struct replay_frame *place)
{
    if (!x || strcmp(text_base_name(x->place.file), text_base_name(place->file)) != 0)
        return false;
    for (size_t i = 0; i < x->lines; i++)
        if (x->line[i].number == place->line)
            return true;
    return false;
}

/* A line that only gives context is shown once. */
static void repeats_drop(struct doc *d)
{
    for (size_t i = 0; i < d->rows; i++) {
        const struct excerpt *x = d->row[i].excerpt;
        for (size_t k = 0; x && (x->role == EXCERPT_CALLER || x->role == EXCERPT_WAIT) && k < i; k++) {
            const struct excerpt *earlier = d->row[k].excerpt;
            if (earlier && (shows_line(earlier, &x->place) || shows_line(earlier->called_by, &x->place)))
                d->row[i].excerpt = NULL;
        }
    }
}

/* ---- the rows that name places ---- */

static void failure_rows_make(struct explanation *x, const struct run *run)
{
    const struct account *a = x->account;
    const struct verdict *v = x->verdict;
    struct doc *d = &x->failure;
    if (!a->incidents) /* Nothing failed, or the command printed no error message beside a violation. */
        return;

    failed_section(d, a, run);
    failure_source_section(d, a);
    race_section(d, a);
    if (!account_has_cause(a))
        files_section(d, a, run);
    panics_section(d, a, run);
    if (a->diagnosis)
        diagnosis_tell_cause(x, a->diagnosis);
    holds_section(d, a);
    if (a->diagnosis)
        diagnosis_tell_delays(x, a->diagnosis);
    asked_section(d, a);
    passing_section(d, a);
    if (v->promise)
        copies_section(d, v->promise->loss);
}

static void wait_rows_make(struct explanation *x)
{
    const struct hangs *all = x->verdict->hangs;
    if (!all)
        return;

    deadlock_sections(&x->blocked, x);
    for (size_t i = 0; all->forsaken && i < all->count; i++)
        blocked_section(&x->blocked, x, &all->item[i]);
    for (size_t i = 0; i < all->count; i++)
        leaked_section(&x->blocked, x, &all->item[i]);
    for (size_t i = 0; i < all->count; i++)
        waiting_section(&x->waiting, x, &all->item[i]);
}

/* JSON lists the places in the order in which this function asks for them. */
static void places_read(struct explanation *x, struct verdict *v, const struct run *run, bool may_read)
{
    failure_rows_make(x, run);
    const bool has_difference = v->states && v->states->count;
    if (has_difference && may_read)
        difference_want(v);
    struct excerpt *cause = cause_want(&v->excerpts, v);
    struct excerpt *caller = cause_caller_want(v, cause);
    if (v->other_violation)
        cause_want(&v->excerpts, v->other_violation);
    wait_rows_make(x);

    if (may_read)
        excerpts_complete(&v->excerpts, run);
    if (caller)
        cause_caller_settle(cause, caller);
    if (callers_want(&v->excerpts) && may_read)
        excerpts_complete(&v->excerpts, run);
    repeats_drop(&x->failure);
}

static void cuts_read(struct verdict *v)
{
    struct drd_error why;
    if (io_error_check(&why)) {
        conclusion_cuts_note(v);
        return;
    }
    gaps_remove(&v->record.gaps, GAP_ANSWER_CUT_SHORT);
    verdict_gap_add(v, GAP_ANSWER_CUT_SHORT, "this answer is incomplete: %s", why.message);
}

enum lead_time : uint8_t { LEAD_AT_ONCE, LEAD_LATER };

static bool read_with(struct explanation *x, struct conclusion *c, const struct run *run,
                      const struct conclusion_request *request, enum lead_time lead, struct drd_error *e)
{
    assert(request->purpose >= FOR_ACCOUNT);
    if (!conclusion_read(c, run, request, e))
        return false;

    struct verdict *v = &c->verdict;
    const bool has_replays = request->purpose >= FOR_STACKS;
    if (has_replays && (lead == LEAD_AT_ONCE || !states_lead_is_due(c, run)))
        states_lead_add(c, run);
    *x = (struct explanation){.verdict = v, .account = v->account, .is_redacted = redact_is(run->store)};
    /* After the memory limit, a replay would need that memory again. */
    places_read(x, v, run, has_replays && !v->exhaustion);
    repeats_read(x, run, has_replays && !v->exhaustion);
    cuts_read(v);
    return true;
}

bool explanation_read(struct explanation *x, struct conclusion *c, const struct run *run,
                      const struct conclusion_request *request, struct drd_error *e)
{
    return read_with(x, c, run, request, LEAD_AT_ONCE, e);
}

bool explanation_read_first(struct explanation *x, struct conclusion *c, const struct run *run,
                            const struct conclusion_request *request, struct drd_error *e)
{
    return read_with(x, c, run, request, LEAD_LATER, e);
}

void explanation_add_lead(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    states_lead_add(c, run);
    assert(!states_are_verdict(v));
    if (v->states && v->states->count && !v->exhaustion) {
        difference_want(v);
        excerpts_complete(&v->excerpts, run);
    }
    cuts_read(v);
}

void explanation_fini(struct explanation *x)
{
    doc_fini(&x->failure);
    doc_fini(&x->blocked);
    doc_fini(&x->waiting);
    free(x->wait_source);
    free(x->repeats);
    *x = (struct explanation){0};
}
