/* A lost write: its steps from the request to the loss, and the cause that they show. */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "account/account.h"
#include "describe/beside.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "screen/diagnostic.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/incident_words.h"
#include "verdict/names.h"

#define COPIES_SHOWN 10
#define IN_FLIGHT (100 * MILLISECOND) /* A later fault does not explain why a request was not committed. */

struct story {
    struct diagnostic *out;
    const struct verdict *v;
    const struct lost_entry *x;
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
    snprintf(row.name, sizeof row.name, "%.3f s", (double)(time - s->x->loss->begin) / SECOND);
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

static void answer_add(struct story *s)
{
    const struct lost_entry *x = s->x;
    const struct copies_answer *a = &x->loss->copies.answer;
    if (!a->sent.process)
        return;

    char reach[DIAGNOSTIC_COLUMNS] = "no entry gets the value";
    unsigned followers = 0;
    for (size_t i = 0; x->first && i < x->seats; i++)
        followers += x->seat[i].was_reached && i != x->first->at.node;
    if (followers)
        snprintf(reach, sizeof reach, "the entry has reached %u follower%s", followers, followers == 1 ? "" : "s");
    else if (x->first)
        text_copy(x->voters > 1 ? "no follower has the entry" : "it is the only voter", reach, sizeof reach);
    row_add(s, a->sent.time, NEED_KEY, lost_entry_is_early(x) ? "too early" : "", "%s answers %s; %s",
            a->sent.process->node, *a->status ? a->status : "the client", reach);
    if (lost_entry_is_early(x))
        obstacles_add(s, a->sent.time);
}

static void node_add(struct story *s, int node)
{
    const struct lost_entry *x = s->x;
    const struct lost_seat *seat = &x->seat[node];
    const char *name = node_name(s->v, (size_t)node);
    const struct blame_event *held = lost_entry_event(x, BLAME_HELD, node);
    const struct blame_event *lost = lost_entry_event(x, BLAME_LOST, node);
    const struct blame_event *applied = lost_entry_event(x, BLAME_APPLIED, node);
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
    if (applied)
        row_add(s, applied->time, NEED_USEFUL, "", "%s applies it", name);
    if (seat->restored.process)
        row_add(s, seat->restored.time, NEED_KEY,
                x->kind == LOST_BY_RESTORE && node == x->restorer ? "the restore" : "",
                "%s %s snapshot of index %" PRIu64, name,
                seat->is_installed ? "installs the leader's" : "restarts from its", seat->snapshot);
}

void diagnostic_add_write(struct diagnostic *d, const struct verdict *v)
{
    const struct lost_entry *x = v->promise->entry;
    struct story s = {.out = d, .v = v, .x = x};
    if (x->first)
        row_add(&s, x->first->time, NEED_KEY, "", "%s appends the value at index %" PRIu64 " in term %" PRIu64,
                node_name(v, x->first->at.node), x->entry.index, x->entry.term);
    if (x->commit)
        row_add(&s, x->commit->time, NEED_IMPORTANT, "", "%s shows that it is committed",
                node_name(v, x->commit->at.node));
    answer_add(&s);
    for (int i = 0; x->first && (size_t)i < x->seats; i++)
        node_add(&s, i);
    if (x->next_time && !x->rival && x->commit)
        row_add(&s, x->next_time, NEED_IMPORTANT, "", "index %" PRIu64 " is committed, with the same key: %s",
                x->next.index, x->next.text);
    if (x->rival)
        row_add(&s, x->rival->time, NEED_KEY, "", "%s commits %s of term %" PRIu64 " at index %" PRIu64,
                node_name(v, x->rival->at.node), x->rival->variant->type == 'n' ? "a no-op" : "another entry",
                x->rival->variant->term, x->entry.index);
}

bool diagnostic_loss_title(const struct verdict *v, char *out, size_t size)
{
    const struct lost_entry *x = v->promise->entry;
    if (!x || x->kind == LOST_UNEXPLAINED)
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
             l->copies.count == 1 ? "" : "s", l->copies.count > COPIES_SHOWN ? "; --json lists all of them" : "");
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
