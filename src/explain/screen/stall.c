/* The facts about a run that stopped making progress: when progress ended, and what each party has done since. A party
 * either repeats itself or waits. */
#include <assert.h>
#include <inttypes.h>

#include "account/account.h"
#include "moment/last_steps.h"
#include "promise/promise.h"
#include "screen/parts.h"
#include "screen/repeats.h"
#include "stall/span.h"
#include "steps/step_words.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/names.h"

#define ONSET_SLACK (50 * MILLISECOND) /* Times are shown in tenths of a second. */

const struct raft_cluster *stalled_cluster(const struct verdict *v)
{
    const struct stall_span span = stall_span_find(v);
    const bool is_subject = span.stall && span.stall->evidence != CLAIM_POSSIBLE;
    return is_subject ? &v->model->cluster[span.cluster] : v->failed_cluster;
}

/* The span of another test's cluster is no part of this failure. */
static struct stall_span own_span(const struct verdict *v)
{
    const struct stall_span span = stall_span_find(v);
    const bool is_own = span.kind && &v->model->cluster[span.cluster] == stalled_cluster(v);
    return is_own ? span : (struct stall_span){SPAN_NONE, .member = -1};
}

/* Any other cause is the subject of its screen, and has its own facts. */
static bool may_be_stall(const struct verdict *v)
{
    switch (claims_cause_kind(&v->claims)) {
    case CLAIM_STALL:
    case CLAIM_OUTAGE: return true;
    case CLAIM_NONE:
    case CLAIM_CLUE:
    case CLAIM_SLOW: return v->account->failed && v->claims.failure != CLAIM_CRASH && !v->account->crash.process;
    default: return false;
    }
}

bool verdict_has_stalled(const struct verdict *v)
{
    if (!may_be_stall(v) || v->checked)
        return false;
    const enum span_kind kind = own_span(v).kind;
    if (v->promise)
        return v->promise->is_about_progress || (kind == SPAN_STALL && !*v->promise->line->data);
    return kind >= SPAN_STILL || (v->hangs && (v->hangs->is_stall || v->hangs->stalleds));
}

/* ---- when progress ended ---- */

static void progress_words(const struct step_progress *p, char *out, size_t size)
{
    if (p->kind == STEP_START || p->kind == STEP_STOP)
        text_copy(p->kind == STEP_START ? "started" : "was shut down", out, size);
    else if (p->changes & STEP_CHANGE(RAFT_VIEW_SNAPSHOT))
        snprintf(out, size, "had a snapshot up to %" PRIu64, p->after.snapshot);
    else if (p->changes & STEP_CHANGE(RAFT_VIEW_LEADER))
        snprintf(out, size, "won term %" PRIu64, p->after.term);
    else if (p->changes & STEP_CHANGE(RAFT_VIEW_APPEND))
        snprintf(out, size, "appended index %" PRIu64, p->after.last);
    else
        snprintf(out, size, "knew that index %" PRIu64 " is committed", p->after.commit);
}

/* The node whose last progress was the last at the start of the span; -1 if no step was at that time. */
static int onset_node(const struct verdict *v, const struct stall_span *span)
{
    int best = -1;
    for (int i = 0; (size_t)i < v->model->nodes; i++) {
        const struct node_steps *n = last_steps_of(v->last_steps, i);
        if (!n || v->model->node[i].cluster != span->cluster)
            continue;
        const struct step_at *at = &n->progress.at;
        if (at->time > span->from + ONSET_SLACK || at->time + ONSET_SLACK < span->from)
            continue;
        if (i == span->member)
            return i;
        if (best < 0 || at->order > last_steps_of(v->last_steps, best)->progress.at.order)
            best = i;
    }
    return best;
}

static void heading_make(struct diagnostic *d, const struct explanation *x, const struct stall_span *span)
{
    const struct verdict *v = x->verdict;
    const uint64_t begin = store_processes_begin(v->process, v->processes);
    const uint64_t from = span->kind ? span->from : x->repeats->from;
    char time[REASON_WORD], words[DIAGNOSTIC_CELL];
    if (!from) {
        text_copy("At the failure", d->since, sizeof d->since);
        return;
    }

    reason_duration_text(from > begin ? from - begin : 0, time);
    const int node = span->kind ? onset_node(v, span) : -1;
    if (node < 0) {
        snprintf(d->since, sizeof d->since, "Since %s%s", time,
                 span->kind ? "" : ", when the last new bytes were sent");
        return;
    }
    progress_words(&last_steps_of(v->last_steps, node)->progress, words, sizeof words);
    const char *name = step_node_name(&(struct step_names){.model = v->model}, node);
    if (span->to - span->from < ONSET_SLACK) /* A test that ticks its nodes by hand takes no time. */
        snprintf(d->since, sizeof d->since, "Since %s %s", name, words);
    else
        snprintf(d->since, sizeof d->since, "Since %s, when %s %s", time, name, words);
}

/* ---- the subject ---- */

const char *stall_headline(const struct verdict *v, const struct stall *s, char out[REASON_TEXT])
{
    struct reasons renamed;
    verdict_short_reasons(v, &s->headline, &renamed);
    reasons_first_line(&renamed, out, REASON_TEXT);
    reasons_fini(&renamed);

    const struct stall_period *p = &s->period;
    const struct node_steps *leader = p->kind == STALL_MEMBER ? last_steps_of(v->last_steps, p->reign.leader) : NULL;
    if (leader && leader->state.snapshot > p->held)
        text_appendf(out, REASON_TEXT, " The leader has a snapshot up to %" PRIu64 ".", leader->state.snapshot);
    return out;
}

static void behind_describe(struct diagnostic *d, const struct verdict *v, int member)
{
    assert(member >= 0 && last_steps_of(v->last_steps, member));
    const struct step_names names = {.model = v->model};
    const int leader = last_steps_leader(v->last_steps, member);
    const struct step_state *own = &last_steps_of(v->last_steps, member)->state;
    const struct step_state *ahead = leader >= 0 ? &last_steps_of(v->last_steps, leader)->state : own;
    char text[STEP_TEXT_SIZE];
    if (own->last && own->last < ahead->last)
        diagnostic_note(d, NOTE_HARM, "%s stayed behind at index %" PRIu64 ". %s is the %s.",
                        step_node_name(&names, member), own->last, step_node_name(&names, leader),
                        step_state_text(ahead, text));
}

/* Nothing links the stall to the failure, so the test keeps the title. The reasons are facts all the same. */
static void unlinked_describe(struct diagnostic *d, const struct verdict *v, const struct stall *s)
{
    char headline[REASON_TEXT];
    struct reasons renamed;
    diagnostic_note(d, NOTE_HARM, "At the end: %s", stall_headline(v, s, headline));
    verdict_short_reasons(v, &s->cause, &renamed);
    for (struct reason_line line = {0}; reasons_next_line(&renamed, &line);) {
        const struct reason *r = &renamed.item[line.first];
        if (!reason_is_context(r) && !reason_is_lawful(r))
            diagnostic_note(d, NOTE_EVIDENCE, "%s", line.text);
    }
    reasons_fini(&renamed);
}

/* The facts need the room of the source lines, and the failure is only where the test gave up. */
static void failure_places_demote(struct diagnostic *d, size_t first)
{
    for (size_t i = first; i < d->places; i++) {
        d->place[i].is_test |= !d->place[i].is_context;
        d->place[i].is_context = true;
    }
}

void diagnostic_add_repeats(struct diagnostic *d, const struct explanation *x)
{
    const struct repeats *all = x->repeats;
    for (size_t i = 0; all && i < all->rows; i++) {
        const struct repeat_row *row = &all->row[i];
        const bool is_first = (i == 0 || (i == 1 && !*row->name)) && row->need == NEED_KEY && *d->since;
        struct diagnostic_fact *f =
            diagnostic_fact(d, FACT_PROGRESS, is_first ? NEED_LAST : row->need, row->name, "%s", row->text);
        f->count = row->count;
        diagnostic_fact_place(f, row->frame, row->frames);
    }
    d->left_out[FACT_PROGRESS] += all ? all->left_out : 0;
}

void diagnostic_add_stall(struct diagnostic *d, const struct explanation *x, size_t first_failure_place)
{
    const struct verdict *v = x->verdict;
    const struct stall_span span = own_span(v);
    if (x->repeats)
        heading_make(d, x, &span);
    if (span.kind == SPAN_BEHIND)
        behind_describe(d, v, span.member);
    else if (span.stall && !claims_find(&v->claims, CLAIM_STALL) && !claims_find(&v->claims, CLAIM_OUTAGE))
        unlinked_describe(d, v, span.stall);

    if (stalled_cluster(v) && v->last_steps)
        nodes_describe(d, v, stalled_cluster(v), span.member);
    failure_places_demote(d, first_failure_place);
    diagnostic_add_repeats(d, x);
    diagnostic_add_waits(d, x);
    diagnostic_add_stuck_node(d, v);
}
