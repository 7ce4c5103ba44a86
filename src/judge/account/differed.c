#include "account/differed.h"

#include <string.h>

#include "reasons/incident_words.h"
#include "trace/numbers.h"
#include "util/text.h"

#define SLOWER 10            /* times ... */
#define SLOWER_BY 100000000u /* ... and ns by which a sync takes longer on a disk that is slower */

static void name_event(const struct observed *o, uint32_t process, uint64_t sequence, char *out, size_t size)
{
    const struct store_process *p = observed_process(o, process);
    *out = '\0';
    if (p)
        event_name(p, sequence, out, size);
}

/* ---- from outside ---- */

/* The same kind: the other run may have hit another node by chance. */
static bool is_alike(const struct incident *a, const struct incident *b)
{
    if (a->kind == INCIDENT_END && !a->signal && a->status != b->status)
        return false;
    return a->kind == b->kind && a->fault == b->fault && !a->signal == !b->signal;
}

/* A server that ended by itself, or that could not bind or write. */
static bool is_own_failure(const struct incident *i)
{
    if (i->kind == INCIDENT_CALL_FAILED)
        return i->is_server && i->call != SYS_connect && i->until == INCIDENT_NEVER;
    return i->kind == INCIDENT_END && !i->signal && i->process->parent;
}

/* When its clients were told something last: what came after that is the test's own cleaning up. */
static uint64_t last_answer(const struct observed *o)
{
    uint64_t last = 0;
    for (size_t i = 0; i < OBSERVED_EXCHANGES; i++) {
        const struct observed_exchange *x = &o->exchange[i];
        last = x->is_answered && x->arrived.time > last ? x->arrived.time : last;
    }
    return last ? last : o->until;
}

/* When the failing process last sent a request or got an answer. */
static uint64_t last_exchange(const struct observed *o)
{
    uint64_t last = 0;
    for (const struct observed_exchange *x = o->exchange; x < o->exchange + OBSERVED_EXCHANGES; x++) {
        const uint64_t time = x->is_answered ? x->arrived.time : x->asked.time;
        last = time > last ? time : last;
    }
    return last;
}

static size_t count_alike(const struct incidents *all, const struct incident *like, uint64_t until)
{
    size_t count = 0;
    for (const struct incident *i = all->item; i < all->item + all->count; i++)
        count +=
            i->at.time <= until && is_alike(i, like) && (i->kind != INCIDENT_CALL_FAILED || i->shape == like->shape);
    return count;
}

static bool has_node(const struct observed *o, const char *node)
{
    for (size_t i = 0; i < o->processes; i++) {
        if (!strcmp(o->process[i].node, node))
            return true;
    }
    return false;
}

/* A node that was there when it passed, and never began. */
void differed_missing(const struct observed *failed, const struct observed *passed, struct differed *out)
{
    for (size_t i = 0; i < passed->processes; i++) {
        const struct store_process *p = &passed->process[i];
        if (!p->number || store_process_is_helper(p) || has_node(failed, p->node))
            continue;
        snprintf(out->text, sizeof out->text, "%s was started only in the passing run", p->node);
        return;
    }
}

static void tell_sync(const struct observed *failed, const struct observed *passed, struct differed *out)
{
    const struct incident *slow = &failed->incidents->sync, *quick = &passed->incidents->sync;
    char one[TEXT_MAX], other[TEXT_MAX];
    if (slow->duration < quick->duration * SLOWER || slow->duration < quick->duration + SLOWER_BY || !quick->duration)
        return;
    snprintf(out->text, sizeof out->text, "%s waited %s for its disk (at most %s in the passing run)",
             slow->process->node, text_duration(slow->duration, one, sizeof one),
             text_duration(quick->duration, other, sizeof other));
    name_event(failed, slow->at.process, slow->at.sequence, out->event, sizeof out->event);
}

static void tell_incident(const struct observed *failed, const struct observed *passed,
                          bool (*is_wanted)(const struct incident *), struct differed *out)
{
    const struct incidents *all = failed->incidents;
    char words[INCIDENT_WORDS], before[TEXT_MAX];
    for (size_t n = 0; n < all->count && all->item[n].at.time <= failed->until; n++) {
        const struct incident *i = &all->item[n];
        /* Both runs may stop a server after their last request. Only an earlier fault needs an early counterpart. */
        const bool is_early_fault = incident_is_external(i) && i->at.time <= last_exchange(failed);
        const uint64_t until = is_early_fault ? last_answer(passed) : INCIDENT_NEVER;
        if (!is_wanted(i) || count_alike(all, i, failed->until) <= count_alike(passed->incidents, i, until))
            continue;
        incident_words(i, words, sizeof words);
        text_duration(failed->until - i->at.time, before, sizeof before);
        snprintf(out->text, sizeof out->text, "%s, %s before the failure (not in the passing run)", words, before);
        name_event(failed, i->at.process, i->at.sequence, out->event, sizeof out->event);
        return;
    }
}

void differed_outside(const struct observed *failed, const struct observed *passed, struct differed *out)
{
    tell_incident(failed, passed, incident_is_external, out);
}

void differed_inside(const struct observed *failed, const struct observed *passed, struct differed *out)
{
    tell_incident(failed, passed, is_own_failure, out);
    if (!*out->text)
        tell_sync(failed, passed, out);
}

/* ---- answers ---- */

static void words_of(const struct observed_exchange *x, char *question, char *answer, size_t size)
{
    observed_request_words(x->sent, x->sent_length, question, size);
    observed_answer_words(x->heard, x->heard_length, answer, size);
}

/* The latest answer to the same question by the same node; NULL: it was not asked. */
static const struct observed_exchange *find_same(const struct observed *o, const char *node,
                                                 const struct observed_exchange *like)
{
    char question[OBSERVED_WORDS], asked[OBSERVED_WORDS];
    observed_text(like->sent, like->sent_length, false, question, sizeof question);
    for (size_t i = 0; i < OBSERVED_EXCHANGES; i++) {
        const struct observed_exchange *x = &o->exchange[i];
        observed_text(x->sent, x->sent_length, false, asked, sizeof asked);
        const bool has_same_bytes = x->sent_length == like->sent_length && !memcmp(x->sent, like->sent, x->sent_length);
        const bool is_same = *question ? !strcmp(asked, question) : has_same_bytes;
        if (x->is_answered && is_same && !strcmp(observed_node(o, x->server), node))
            return x;
    }
    return NULL;
}

struct answered {
    const struct observed *run;
    const struct observed_exchange *x;
    uint64_t time;
};

static bool same_request(const struct observed_request *a, const struct observed_request *b)
{
    return *a->text || *b->text ? !strcmp(a->text, b->text) : a->key == b->key;
}

/* Had the node received the same by then? */
static bool had_request(const struct answered *a, const char *node, const struct observed_request *q)
{
    const struct observed *o = a->run;
    for (size_t i = 0; i < o->requests && o->request[i].at.time <= a->time; i++) {
        if (same_request(&o->request[i], q) && !strcmp(observed_node(o, o->request[i].server), node))
            return true;
    }
    return false;
}

static struct answered answered(const struct observed *o, const struct observed_exchange *x)
{
    return (struct answered){o, x, x->answered.process ? x->answered.time : x->arrived.time};
}

/* The first request that had reached the node in one run before it answered, and not in the other. */
static const struct observed_request *find_missing(const struct answered *has, const struct answered *lacks,
                                                   const char *node, const char *question)
{
    for (size_t i = 0; i < has->run->requests && has->run->request[i].at.time <= has->time; i++) {
        const struct observed_request *q = &has->run->request[i];
        bool is_other = *q->text && strcmp(q->text, question) != 0 && !strcmp(observed_node(has->run, q->server), node);
        if (is_other && !had_request(lacks, node, q))
            return q;
    }
    return NULL;
}

/* The latest of the requests that are no question: what decides which value stays. */
static const struct observed_request *find_latest(const struct answered *a, const char *node, const char *question)
{
    const struct observed_request *latest = NULL;
    for (size_t i = 0; i < a->run->requests && a->run->request[i].at.time <= a->time; i++) {
        const struct observed_request *q = &a->run->request[i];
        if (*q->text && strcmp(q->text, question) != 0 && !strcmp(observed_node(a->run, q->server), node))
            latest = q;
    }
    return latest;
}

static void tell_answer(const struct answered *here, const struct answered *there, const char *node,
                        const char *question, const char *words[2], struct differed *out)
{
    const struct observed_request *missing = find_missing(there, here, node, question);
    const struct observed_request *more = missing ? NULL : find_missing(here, there, node, question);
    const struct observed_request *last[2] = {find_latest(here, node, question), find_latest(there, node, question)};
    size_t used =
        (size_t)snprintf(out->text, sizeof out->text, "%s answered %.120s%s`%.120s` (`%.120s` in the passing run)",
                         node, question, *question ? " with " : "", words[0], words[1]);
    char *rest = out->text + used;
    const size_t room = sizeof out->text - used;
    if (missing)
        snprintf(rest, room, "; it had received `%.100s` only in the passing run", missing->text);
    else if (more)
        snprintf(rest, room, "; it had received `%.100s` only in this run", more->text);
    else if (last[0] && last[1] && !same_request(last[0], last[1]))
        snprintf(rest, room, "; its last request was `%.80s` (`%.80s` in the passing run)", last[0]->text,
                 last[1]->text);
    const struct flow_at *at = here->x->answered.process ? &here->x->answered : &here->x->arrived;
    name_event(here->run, at->process, at->sequence, out->event, sizeof out->event);
}

void differed_answers(const struct observed *failed, const struct observed *passed, const struct inputs *inputs,
                      struct differed *out)
{
    for (size_t i = OBSERVED_EXCHANGES; i-- > 0;) { /* the earliest first */
        const struct observed_exchange *x = &failed->exchange[i], *same;
        char question[OBSERVED_WORDS], answer[OBSERVED_WORDS], asked[OBSERVED_WORDS], other[OBSERVED_WORDS];
        const char *node = observed_node(failed, x->server);
        words_of(x, question, answer, sizeof question);
        if (!*node || !(same = find_same(passed, node, x)))
            continue;
        words_of(same, asked, other, sizeof asked);
        if (!x->is_answered && (x->sent_length || x->is_refused)) {
            snprintf(out->text, sizeof out->text, "%s did not answer %.120s (it answered `%.120s` in the passing run)",
                     node, *question ? question : "a request", other);
            return;
        }
        const struct observed_exchange *latest = find_same(failed, node, x);
        if (latest != x || inputs_same_output(inputs, answer, other))
            continue;
        const struct answered here = answered(failed, x), there = answered(passed, same);
        tell_answer(&here, &there, node, question, (const char *[2]){answer, other}, out);
        return;
    }
}
