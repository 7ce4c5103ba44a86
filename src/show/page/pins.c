#include "page/pins.h"

#include <assert.h>
#include <stdlib.h>

#include "account/account.h"
#include "cause/cause.h"
#include "clients/checked.h"
#include "conclude/reproduce.h"
#include "describe/beside.h"
#include "history/operation_words.h"
#include "promise/promise.h"
#include "promise/requests.h"
#include "raft/grade.h"
#include "steps/step_index.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"
#include "views/node_names.h"
#include "why/answer.h"

struct pin *pins_add(struct pins *all, enum pin_role role, const struct step_at *at, const char *text)
{
    const struct verdict *v = all->verdict;
    const struct store_process *p = store_process_find(v->process, v->processes, at->process);
    if (!p)
        return NULL;

    struct pin *pin = ARRAY_ADD(all->item, all->count);
    *pin = (struct pin){role, *at, .text = xstrdup(text)};
    event_name(p, at->sequence, pin->name, sizeof pin->name);
    return pin;
}

struct pin *pins_add_named(struct pins *all, enum pin_role role, const char *name, const char *text)
{
    for (size_t i = 0; role == PIN_DETAIL && i < all->count; i++) {
        if (text_is(all->item[i].name, name)) /* A detail needs only a row, and the name has one. */
            return &all->item[i];
    }

    struct drd_error ignored = {0}; /* The name may be that of a node, or a time. */
    struct step_at at;
    if (!named_step_resolve(all->store, &all->verdict->model->short_names, name, &at, &ignored))
        return NULL;

    struct pin *pin = pins_add(all, role, &at, text);
    if (pin)
        text_copy(name, pin->name, sizeof pin->name);
    return pin;
}

static void witness_pin(struct pins *all, enum pin_role role, const struct raft_witness *w, const char *text,
                        unsigned number)
{
    const struct step_at at = {w->process, w->part, .sequence = w->sequence, .order = w->order};
    struct pin *pin = pins_add(all, role, &at, text);
    if (!pin)
        return;
    struct pin alias = *pin;
    verdict_step_name(all->verdict, w, pin->name, sizeof pin->name);
    pin->number = number;
    if (!step_index_find(all->verdict->steps, w, &pin->at) || w->part || text_is(alias.name, pin->name))
        return;

    /* JSON and replays have the name of the event. A link with that name leads to the same row. */
    alias.role = PIN_NAMED;
    alias.at = pin->at;
    alias.text = xstrdup(text);
    *ARRAY_ADD(all->item, all->count) = alias;
}

const struct verdict *pins_violation(const struct verdict *v)
{
    if (verdict_is_about_finding(v))
        return v;
    return claims_cause_kind(&v->claims) == CLAIM_VIOLATION ? verdict_violation(v) : NULL;
}

/* A step of the chain may name other events, such as the random number behind a timer. */
static void sentence_pin(struct pins *all, const struct sentence *says)
{
    for (size_t i = 0; i < says->parts; i++) {
        char number[24];
        size_t length;
        if (says->part[i].kind != SENTENCE_EVENT)
            continue;
        const char *words = sentence_words(says, i, number, &length);
        char *name = xstrndup(words, length);
        pins_add_named(all, PIN_DETAIL, name, "");
        free(name);
    }
}

static void chain_pin(struct pins *all)
{
    const struct verdict *v = pins_violation(all->verdict) ?: all->verdict;
    const bool is_subject = pins_violation(all->verdict) != NULL;
    const bool is_own_cause = v != all->verdict && v->cause.rule_break && v->cause.evidence != CLAIM_POSSIBLE;
    const bool has_cause = is_own_cause || verdict_is_about_rule(all->verdict);
    if (!is_subject && !has_cause)
        return;

    char text[SENTENCE_MAX];
    for (unsigned i = 0; i < v->cause.steps; i++) {
        const struct chain_step *step = &v->cause.step[i];
        const struct sentence says = verdict_short_sentence(v, &step->says);
        witness_pin(all, PIN_NAMED, &step->at, sentence_text(&says, text, sizeof text), is_subject ? i + 1 : 0);
        sentence_pin(all, &step->says);
    }
    for (size_t i = 0; is_subject && i < v->finding->sides; i++) {
        if (v->finding->side[i].witnesses)
            witness_pin(all, PIN_VIOLATION, v->finding->side[i].witness, "shows the violation", 0);
    }
    if (has_cause)
        witness_pin(all, PIN_CAUSE, &v->cause.rule_break->at, "breaks the rule", 0);
}

static void operation_pin(struct pins *all, enum pin_role role, const struct operation *op, const struct flow_at *at)
{
    char text[OPERATION_WORDS];
    if (!at->process)
        return;
    struct pin *pin =
        pins_add(all, role, &(struct step_at){at->process, .sequence = at->sequence}, operation_words(op, text));
    if (pin)
        pin->op = op;
}

static void request_pin(struct pins *all, enum pin_role role, const struct promise_request *r)
{
    if (r->op)
        operation_pin(all, role, r->op, r->op->ended.process ? &r->op->ended : &r->served.exchange.answered);
}

static void operations_pin(struct pins *all)
{
    const struct verdict *v = all->verdict;
    if (v->promise && v->promise->requests) {
        request_pin(all, PIN_MISSED, &v->promise->requests->write);
        request_pin(all, PIN_IMPOSSIBLE, &v->promise->requests->read);
    }
    if (v->checked && v->checked->subject) {
        const struct unexplained *u = v->checked->subject;
        const struct operation *op = v->checked->history.item;
        if (u->missed != NO_OPERATION)
            operation_pin(all, PIN_MISSED, &op[u->missed], &op[u->missed].ended);
        operation_pin(all, PIN_IMPOSSIBLE, &op[u->operation], &op[u->operation].ended);
    }
}

static void key_events_pin(struct pins *all)
{
    const struct account *a = all->verdict->account;
    if (!a || pins_violation(all->verdict))
        return;
    for (unsigned i = 0; i < a->timeline.rows; i++) {
        const struct key_event *row = &a->timeline.row[i];
        struct pin *pin = pins_add_named(all, PIN_NAMED, row->event, row->text);
        if (pin)
            pin->number = i + 1;
    }
}

static void why_pin(struct pins *all, const struct why_answer *why)
{
    const struct verdict *v = all->verdict;
    for (size_t i = 0; i < why->rows; i++) {
        const struct why_row *row = &why->row[i];
        char *text = xasprintf("has run %s:%u", text_base_name(row->place.file), row->place.line);
        const struct store_process *p = store_process_find(v->process, v->processes, row->point.process);
        if (p && p->events && row->point.event >= p->events) {
            /* The lines just before a crash are named after an event that never came, or that begins the restart. */
            struct pin *pin = pins_add(all, PIN_NAMED, &(struct step_at){p->number, .sequence = p->events - 1}, text);
            text_copy(row->step, pin->name, sizeof pin->name);
        } else {
            pins_add_named(all, PIN_NAMED, row->step, text);
        }
        free(text);
    }
}

/* The place at which the page's replay command stops. A violation and a broken rule have their own pins. */
static void stop_pin(struct pins *all, const struct diagnostic *screen)
{
    const struct verdict *v = all->verdict;
    if (v->account && v->account->failed && failure_has_message(v))
        pins_add_named(all, PIN_FAILURE, v->account->event, "the failure is reported");
    if (!pins_violation(v) && !verdict_is_about_rule(v))
        pins_add_named(all, PIN_STOP, *screen->stop_event ? screen->stop_event : reproduce_event(v),
                       "the replay stops here");
}

void pins_init(struct pins *all, const struct verdict *v, struct store *store, const struct diagnostic *screen,
               const struct why_answer *why)
{
    *all = (struct pins){v, .store = store};
    operations_pin(all);
    chain_pin(all);
    key_events_pin(all);
    why_pin(all, why);
    for (const struct diagnostic_fact *f = screen->fact; f < screen->fact + screen->facts; f++) {
        if (f->kind == FACT_STEP)
            pins_add_named(all, PIN_NAMED, f->name, f->text);
    }
    stop_pin(all, screen);
}

void pins_fini(struct pins *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->item[i].text);
    free(all->item);
}

const char *pin_tag(const struct verdict *v, enum pin_role role)
{
    const struct verdict *own = pins_violation(v) ?: v;
    const struct raft_break *cause = own->cause.rule_break;
    switch (role) {
    case PIN_MISSED: return "missed";
    case PIN_FAILURE: return "failure";
    case PIN_IMPOSSIBLE: return "impossible";
    case PIN_COMPARED: return "compared entry";
    case PIN_PARTING: return "first difference";
    case PIN_VIOLATION:
        assert(own->finding);
        return raft_finding_grade(own->model, own->finding) == GRADE_SEEN ? "violation" : "possible violation";
    case PIN_CAUSE:
        assert(cause);
        return raft_break_grade(own->model, cause) == GRADE_SEEN ? "cause" : "possible cause";
    default: return NULL;
    }
}

const struct pin *pins_subject(const struct pins *all)
{
    const struct pin *best = NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct pin *pin = &all->item[i];
        if (!best || pin->role > best->role || (pin->role == best->role && pin->at.order >= best->at.order))
            best = pin;
    }
    return best;
}
