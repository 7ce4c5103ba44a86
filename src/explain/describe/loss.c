/* A lost write: its steps from the request to the read that missed it, and the cause that they show. */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "account/account.h"
#include "describe/beside.h"
#include "history/operation_words.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "promise/requests.h"
#include "reasons/incident_words.h"
#include "screen/diagnostic.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/names.h"

#define COPIES_SHOWN 10
#define IN_FLIGHT (100 * MILLISECOND) /* A later fault does not explain why a request was not committed. */

struct story {
    struct diagnostic *out;
    const struct verdict *v;
    const struct lost_entry *x;      /* may be NULL */
    uint64_t time[DIAGNOSTIC_FACTS]; /* of each row */
};

static const char *node_name(const struct verdict *v, size_t node)
{
    return verdict_short_name(v, v->model->node[node].name);
}

/* Rows stay in order of time. */
__attribute__((format(printf, 5, 6))) static void row_add(struct story *s, uint64_t time, enum diagnostic_need need,
                                                          const char *mark, const char *format, ...)
{
    struct diagnostic *d = s->out;
    struct diagnostic_fact row = {.kind = FACT_WRITE, .need = need, .count = 1};
    snprintf(row.name, sizeof row.name, "%.3f s",
             (double)(time - store_processes_begin(s->v->process, s->v->processes)) / SECOND);
    text_copy(mark, row.mark, sizeof row.mark);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(row.text, sizeof row.text, format, arguments);
    va_end(arguments);
    for (size_t i = 0; i < d->facts; i++) {
        if (i + 1 == DIAGNOSTIC_FACTS || (s->time[i] == time && text_is(d->fact[i].text, row.text)))
            return;
    }

    size_t at = d->facts++;
    for (; at && s->time[at - 1] > time; at--) {
        d->fact[at] = d->fact[at - 1];
        s->time[at] = s->time[at - 1];
    }
    d->fact[at] = row;
    s->time[at] = time;
}

static void fault_add(struct story *s, const struct incident *i)
{
    char text[INCIDENT_WORDS];
    if (!i)
        return;
    char node[FAULT_NAME];
    const char *others = i->text;
    const bool is_kill = i->kind == INCIDENT_FAULT && i->fault == FAULT_KILL;
    if (is_kill && fault_next_name(&others, node, sizeof node) && !*others) /* The usual words name a command. */
        snprintf(text, sizeof text, "%s is killed", node);
    else
        incident_words(i, text, sizeof text);
    row_add(s, i->at.time, NEED_IMPORTANT, "", "%s", text);
}

/* Adds the first time in this period that the node went down. */
static void down_add(struct story *s, const char *node, uint64_t from, uint64_t until)
{
    const struct incidents *all = s->v->account->incidents;
    for (const struct incident *i = all->item; i < all->item + all->count && i->at.time <= until; i++) {
        if (incident_is_down(i) && i->at.time >= from && incident_is_of(i, node)) {
            fault_add(s, i);
            return;
        }
    }
}

/* A fault on any node may have kept the request from the leader, or the entry from a majority. */
static void obstacles_add(struct story *s, uint64_t answered)
{
    for (int i = 0; (size_t)i < s->x->seats; i++) {
        const char *node = lost_entry_server(s->v->model, i);
        fault_add(s, incidents_trouble(s->v->account->incidents, node, answered));
        fault_add(s, incidents_trouble(s->v->account->incidents, node, answered + IN_FLIGHT));
    }
}

static const char *client_name(const struct operation *op)
{
    return *op->client ? op->client : "a client";
}

static void request_add(struct story *s, const struct operation *write)
{
    char words[OPERATION_WORDS];
    if (write->start)
        row_add(s, write->start, NEED_KEY, "", "%s", operation_request_words(write, words));
}

/* How safe the write was when it was answered. */
static void safety_say(struct sentence *out, const struct lost_entry *x, const struct loss *l)
{
    if (l && (!x || l->has_power_failure))
        loss_syncs_say(out, l);
    if (!x || !sentence_is_empty(out) || !l->copies.answer.sent.process)
        return;

    unsigned followers = 0;
    for (size_t i = 0; x->first && i < x->seats; i++)
        followers += x->seat[i].was_reached && i != x->first->at.node;
    if (followers)
        sentence_say(out, followers == 1 ? "the entry has reached {} follower" : "the entry has reached {} followers",
                     say_number(followers));
    else if (x->first)
        sentence_say(out, x->voters > 1 ? "no follower has the entry" : "it is the only voter");
    else
        sentence_say(out, "no entry gets the value");
}

static void answer_add(struct story *s, const struct promise_request *write)
{
    const struct operation *op = write->op;
    const uint64_t time = promise_request_end(write);
    const bool is_early = lost_entry_is_early(s->x);
    const char *node = write->served.node ?: op->node;
    if (op->outcome > OPERATION_REFUSED)
        return;
    if (!*node) {
        row_add(s, time, NEED_LAST, "", "the workload has its acknowledgement; DRD did not see from which node");
        return;
    }

    char text[SENTENCE_MAX], answer[SERVED_WORDS];
    struct sentence safety = {0};
    safety_say(&safety, s->x, s->v->promise->loss);
    sentence_text(&safety, text, sizeof text);
    served_answer_words(&write->served, answer);
    const char *verb = op->outcome == OPERATION_DONE ? "acknowledges it" : "does not acknowledge it";
    row_add(s, time, NEED_LAST, is_early ? "too early" : "", "%s %s%s%s%s", node, *answer ? "answers " : verb, answer,
            *text ? "; " : "", text);
    if (is_early)
        obstacles_add(s, time);
}

/* What the node had done with the entry by that time. "": DRD does not know the entry or the node. */
static const char *progress_words(const struct story *s, const char *server, uint64_t time)
{
    static const struct {
        enum blame_kind kind;
        const char *words;
    } latest_first[] = {
        {BLAME_APPLIED, "had applied it"}, {BLAME_COMMITTED, "had committed it"}, {BLAME_HELD, "had received it"}};
    int node = s->x && s->x->commit && !s->x->rival ? (int)s->x->seats - 1 : -1;
    while (node >= 0 &&
           (s->v->model->node[node].cluster != s->x->cluster || !text_is(lost_entry_server(s->v->model, node), server)))
        node--;
    if (node < 0 || s->x->seat[node].restored.process)
        return "";
    for (size_t i = 0; i < sizeof latest_first / sizeof *latest_first; i++) {
        const struct blame_event *e = lost_entry_event(s->x, latest_first[i].kind, node);
        if (e && e->time <= time)
            return latest_first[i].words;
    }
    return "had shown no copy of it";
}

static void read_add(struct story *s, const struct promise_request *read)
{
    const struct operation *op = read->op;
    const uint64_t time = promise_request_end(read);
    const bool is_subject = !lost_entry_is_early(s->x) && !(s->x && s->x->kind == LOST_BY_RESTORE);
    const char *progress = progress_words(s, op->node, time);
    char state[DIAGNOSTIC_COLUMNS] = "", words[SERVED_WORDS];
    served_answer_words(&read->served, words);
    const char *answer = *words ? words : op->answer;
    if (*progress)
        snprintf(state, sizeof state, "; %s %s", op->node, progress);
    else if (!is_subject)
        text_copy("; it lacks the value", state, sizeof state);
    row_add(s, time, NEED_LAST, is_subject ? "missed" : "", "%s gets %s from %s%s%s%s", client_name(op), op->key,
            op->node, *answer ? ": " : "", answer, state);
    if (is_subject)
        fault_add(s, incidents_trouble(s->v->account->incidents, op->node, time));
}

static void node_add(struct story *s, int node)
{
    const struct lost_entry *x = s->x;
    const struct lost_seat *seat = &x->seat[node];
    const char *name = node_name(s->v, (size_t)node);
    const struct blame_event *held = lost_entry_event(x, BLAME_HELD, node);
    const struct blame_event *lost = lost_entry_event(x, BLAME_LOST, node);
    if (x->rival || x->kind == LOST_UNCOMMITTED || x->kind == LOST_FROM_LOGS) {
        if (held)
            down_add(s, lost_entry_server(s->v->model, node), held->time,
                     x->rival ? x->rival->time : loss_time(x->loss));
        if (lost)
            row_add(s, lost->time, NEED_USEFUL, "", "%s's log no longer has the entry", name);
        return;
    }
    if (*x->node && !text_is(x->node, name))
        return;
    if (seat->restored.process)
        row_add(s, seat->restored.time, node == x->restorer ? NEED_LAST : NEED_IMPORTANT,
                x->kind == LOST_BY_RESTORE && node == x->restorer ? "the restore" : "",
                "%s %s snapshot of index %" PRIu64, name,
                seat->is_installed ? "installs the leader's" : "restarts from its", seat->snapshot);
}

static void entry_add(struct story *s)
{
    const struct lost_entry *x = s->x;
    row_add(s, x->first->time, NEED_KEY, "", "%s appends the value at index %" PRIu64 " in term %" PRIu64,
            node_name(s->v, x->first->at.node), x->entry.index, x->entry.term);
    if (x->commit)
        row_add(s, x->commit->time, NEED_IMPORTANT, "", "%s shows that it is committed",
                node_name(s->v, x->commit->at.node));
    for (int i = 0; (size_t)i < x->seats; i++)
        node_add(s, i);
    if (x->next_time && !x->rival && x->commit)
        row_add(s, x->next_time, NEED_IMPORTANT, "", "index %" PRIu64 " is committed, with the same key: %s",
                x->next.index, x->next.text);
    if (x->rival)
        row_add(s, x->rival->time, NEED_KEY, "", "%s commits %s of term %" PRIu64 " at index %" PRIu64,
                node_name(s->v, x->rival->at.node), x->rival->variant->type == 'n' ? "a no-op" : "another entry",
                x->rival->variant->term, x->entry.index);
}

void diagnostic_add_write(struct diagnostic *d, const struct verdict *v)
{
    const struct promise_requests *r = v->promise->requests;
    struct story s = {.out = d, .v = v, .x = v->promise->entry};
    if (r)
        request_add(&s, r->write.op);
    if (s.x && s.x->first)
        entry_add(&s);
    if (r)
        answer_add(&s, &r->write);
    if (r && r->read.op)
        read_add(&s, &r->read);
}

bool diagnostic_loss_title(const struct verdict *v, char *out, size_t size)
{
    const struct lost_entry *x = v->promise->entry;
    if (!x || x->kind == LOST_UNEXPLAINED || loss_value_is_cut(x->loss))
        return false;

    const struct loss *l = x->loss;
    const char *who = l->copies.answer.sent.process ? l->copies.answer.sent.process->node : "the service";
    const char *write = l->copies.answer.has_key ? l->key : l->value;
    if (x->kind == LOST_UNAPPENDED)
        snprintf(out, size, "%s acknowledged \"%s\" before it was committed, and no log shows it", who, write);
    else if (x->kind == LOST_UNCOMMITTED)
        snprintf(out, size, "%s acknowledged \"%s\" before it was committed, and it was lost", who, write);
    else if (x->kind == LOST_BY_RESTORE)
        snprintf(out, size, "%s restored a snapshot that should hold \"%s\", and then lacked it",
                 node_name(v, (size_t)x->restorer), write);
    else if (x->kind == LOST_UNSERVED)
        snprintf(out, size, "%s, although that write is committed", v->promise->headline);
    else if (x->kind == LOST_IN_RESTARTS)
        snprintf(out, size, "\"%s\" did not survive the nodes' restarts; DRD saw it in no file", write);
    else if (l->harmed && l->evidence == CLAIM_SEEN)
        snprintf(out, size, "%s destroyed \"%s\"%s", l->has_power_failure ? "a power failure" : "damage to a file",
                 write, l->has_power_failure ? ", which was not yet durable" : "");
    else
        snprintf(out, size, "another entry was committed in the place of \"%s\"", write);
    return true;
}

/* If only its files explain the loss, the promise stays the title. */
static void loss_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    if (diagnostic_loss_title(x->verdict, d->title, sizeof d->title))
        d->evidence = x->verdict->promise->entry->kind == LOST_UNSERVED ? CLAIM_POSSIBLE : CLAIM_SEEN;
}

void copies_section(struct doc *d, const struct loss *l)
{
    if (!l || !l->copies.count)
        return;

    char value[4 * COPIES_VALUE_MOST];
    doc_section(d, SECTION_COPIES);
    doc_line(d, "%s was in %zu file%s%s", text_quote(l->value, strlen(l->value), value, sizeof value), l->copies.count,
             text_plural(l->copies.count), l->copies.count > COPIES_SHOWN ? "; --json lists all of them" : "");
    for (size_t i = 0; i < l->copies.count; i++) {
        const struct copy *c = &l->copies.copy[i];
        const bool is_evidence = c == l->last || c == l->dropped || c == l->kept || c == l->harmed;
        if (i >= COPIES_SHOWN && !is_evidence)
            continue;

        char text[2 * SENTENCE_MAX];
        struct sentence storing = {0}, fate = {0};
        loss_storing_say(&storing, l, c);
        loss_fate_say(&fate, l, c);
        doc_line(d, "%s", sentence_text(&storing, text, sizeof text));
        doc_line(d, "%s", sentence_text(&fate, text, sizeof text))->indent = 2;
    }
}

const struct describer loss_describer = {
    .screen = loss_screen,
};
