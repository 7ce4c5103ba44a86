#include "stall/link.h"

#include <ctype.h>
#include <signal.h>
#include <string.h>

#include "cause/cause.h"
#include "moment/observed.h"
#include "stall/stall.h"
#include "store/derived.h"
#include "store/redact.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/conclusion.h"

#define POLLS_LEAST 3
#define LINKS_TEXT (STALLS_TOLD * 32)
#define NOTICE_MOST (2 * SECOND) /* from a request's failure to the test's: a pause between two attempts */

static const struct {
    const char *id, *words;
} links[] = {
    [LINK_TIMEOUT] = {"timeout", "the command was stopped or ran out of time during the stall"},
    [LINK_REQUEST] = {"request", "the test's last request failed during the stall"},
    [LINK_WAIT] = {"wait", "the test waited in vain during the stall"},
    [LINK_MESSAGE] = {"message", "the test's error message reports such trouble"},
    [LINK_REPEAT] = {"repeat", "the exchange was still repeating in the test's process when the test failed"},
    [LINK_EXIT] = {"exit", "the command exited without a message during the stall"},
};

const char *link_id(enum link_kind link)
{
    return links[link].id;
}

const char *link_description(enum link_kind link)
{
    return links[link].words;
}

/* ---- the error message ---- */

/* Whether a word of the text begins with one of these. "election" is not in "selection". */
static bool has_word(const char *text, const char *const *start)
{
    for (const char *p = text; *p; p++) {
        const bool begins_word = p == text || !isalpha((unsigned char)p[-1]) ||
                                 (islower((unsigned char)p[-1]) && isupper((unsigned char)*p));
        for (size_t i = 0; begins_word && start[i]; i++) {
            if (!strncasecmp(p, start[i], strlen(start[i])))
                return true;
        }
    }
    return false;
}

/* "in 10 s", "after 500ms" */
static bool has_time_limit(const char *text)
{
    static const char *const before[] = {" in ", " after ", " for "};
    static const char *const units[] = {"s", "ms", "sec", "secs", "second", "seconds", "minute", "minutes"};
    for (size_t b = 0; b < sizeof before / sizeof *before; b++) {
        for (const char *p = text; (p = strstr(p, before[b])); p++) {
            const char *number = p + strlen(before[b]);
            const char *unit = number + strspn(number, "0123456789. ");
            const size_t length = strspn(unit, "abcdefghijklmnopqrstuvwxyz");
            for (size_t u = 0; isdigit((unsigned char)*number) && u < sizeof units / sizeof *units; u++) {
                if (text_bytes_are(unit, length, units[u]))
                    return true;
            }
        }
    }
    return false;
}

bool link_reports_wait(const char *message)
{
    static const char *const words[] = {"within ",     "never ",      "waiting",   "waited",    "gave up",
                                        "stuck",       "unavailable", "no answer", "no respon", "not answer",
                                        "not respond", "not ready",   "in time",   "Elapsed(",  NULL};
    return phrase_is_timeout(message) || has_word(message, words) || has_time_limit(message);
}

static bool reports_lost_leader(const char *message)
{
    static const char *const words[] = {"leadership",  "not leader",     "not the leader", "NotLeader", "leader chang",
                                        "lost leader", "leader lost",    "election",       "re-elect",  "stepped down",
                                        "term chang",  "term has chang", "new term",       NULL};
    return has_word(message, words);
}

/* The message of the test; "" if it gave none. What a node logged last says nothing about what the test checked. */
static const char *message_of(const struct conclusion *c)
{
    const struct failure_item *item = c->failure.items ? &c->failure.item[0] : NULL;
    const bool is_of_test = item && (c->moment.source != MOMENT_END || item->process == c->failure.command.process);
    return is_of_test ? item->message : "";
}

/* ---- the test's requests ---- */

static bool is_failed(const struct observed_exchange *x)
{
    const bool is_server_error = text_starts(x->heard, "HTTP/1.") && text_starts(x->heard + strlen("HTTP/1.1"), " 5");
    const bool reports_trouble =
        phrase_is_timeout(x->heard) || reports_lost_leader(x->heard) || strcasestr(x->heard, "no leader");
    return x->is_refused || (x->is_answered ? is_server_error || reports_trouble : x->sent_length > 0);
}

/* Nodes inside the test's process are its clients too, so those requests show nothing. */
static bool is_request(const struct observed_exchange *x)
{
    return (x->is_refused || x->sent_length) && x->server != x->client;
}

static bool holds_nodes(const struct conclusion *c)
{
    for (size_t i = 0; i < c->model->processes; i++) {
        if (*c->model->process[i].self)
            return true;
    }
    return false;
}

static bool goes_to(const struct observed *o, const struct observed_exchange *x, const char *node)
{
    if (!node || !strcmp(observed_node(o, x->server), node))
        return true;
    return !x->server && incidents_listener(o->incidents, node, x->address, x->asked.time);
}

/* A stall shows some time after it began, so a request that was sent just before may have met it. */
static bool is_awaited(const struct observed *o, const struct observed_exchange *x, uint64_t from)
{
    const struct store_process *client = observed_process(o, x->client);
    const bool has_given_up = client && client->end && client->end + NOTICE_MOST < o->incidents->end;
    return !x->is_answered && !x->is_refused && !has_given_up && x->asked.time + NOTICE_MOST >= from;
}

/* `node` NULL: any node. */
static enum link_kind link_of_requests(struct conclusion *c, const struct run *run, const char *node, uint64_t from)
{
    const struct observed *o = holds_nodes(c) ? NULL : conclusion_requests(c, run, &c->moment.at);
    const struct observed_exchange *last = o ? &o->exchange[0] : NULL;
    if (!last || !is_request(last) || !goes_to(o, last, node))
        return LINK_NONE;

    const uint64_t time = last->is_answered ? last->arrived.time : last->asked.time;
    const bool is_recent = time >= from && time + NOTICE_MOST >= o->incidents->end;
    if (is_failed(last) && (is_recent || is_awaited(o, last, from)))
        return LINK_REQUEST;

    size_t polls = 0;
    for (const struct observed_exchange *x = o->exchange; x < o->exchange + OBSERVED_EXCHANGES; x++)
        polls += is_request(x) && x->asked.time >= from && x->heard_length == last->heard_length &&
                 !strcmp(x->sent, last->sent);
    return is_recent && polls >= POLLS_LEAST ? LINK_WAIT : LINK_NONE;
}

/* ---- redacted runs ---- */

void links_store(const struct conclusion *c, struct store *s)
{
    const struct stalls *all = c->verdict.stalls;
    char text[LINKS_TEXT] = "";
    if (!all || !conclusion_is_red(c) || !store_has(s, STORE_STREAMS))
        return;

    for (const struct stall *stall = all->item; stall < all->item + all->count; stall++) {
        text_appendf(text, sizeof text, "%s=%s ", stall_kind_id(stall), link_id(stall->link) ?: "none");
    }
    derived_fact_store(s, LINKS_FACT, text);
}

static enum link_kind link_of_stored(const char *stored, const struct stall *s)
{
    for (enum link_kind link = LINK_TIMEOUT; link <= LINK_EXIT; link++) {
        char word[32];
        snprintf(word, sizeof word, "%s=%s ", stall_kind_id(s), link_id(link));
        if (strstr(stored, word))
            return link;
    }
    return LINK_NONE;
}

/* ---- crashes ---- */

static bool is_check(const struct failure_item *item)
{
    return item->kind == FAILURE_ASSERTION || item->kind == FAILURE_RUNNER;
}

void link_crash(struct conclusion *c)
{
    struct verdict *v = &c->verdict;
    if (c->kind == CONCLUSION_CRASH && c->crashed && !v->finding && !v->exhaustion && !v->is_after_failure)
        cause_find_crash(&v->cause, c->model, c->crashed->number);
}

/* ---- all ---- */

/* An operator or a CI system that stops the command has given up waiting too. */
static bool has_timed_out(const struct conclusion *c)
{
    const struct failure_ending *command = &c->failure.command;
    if (command->end == FAILURE_END_SIGNAL)
        return command->status == SIGTERM || command->status == SIGINT || *c->world_end;
    return command->end == FAILURE_END_TIMEOUT || c->exit_status == CONCLUSION_TIMED_OUT || *c->world_end;
}

static bool is_last_loss(const struct conclusion *c, const struct stall_period *p)
{
    const struct progress_cluster *cluster = &c->progress.cluster[p->cluster];
    return p->kind == STALL_LEADER_LOST && p->next.term == cluster->reign[cluster->reigns - 1].term;
}

/* The cluster works as a whole, so only trouble with this member counts. */
static enum link_kind link_of_member(struct conclusion *c, const struct run *run, const struct stall *s)
{
    const char *node = s->period.member >= 0 ? raft_node_process_name(c->model, s->period.member, s->period.to) : NULL;
    return link_of_requests(c, run, node, s->period.from);
}

/* A test that ticks its nodes by hand waits without a clock. But it may just not have ticked a leader that is in
 * office, and a panic is no sign that it gave up. */
static bool is_driven_in_vain(const struct conclusion *c, const struct stall_period *p)
{
    const bool may_have_leader = p->kind == STALL_NO_LEADER && p->reign.term && p->reign_end == UINT64_MAX;
    const struct failure_item *item = c->failure.items ? c->failure.item : NULL;
    const bool repeats = p->loop.rounds && !p->is_ignored;
    return repeats && !may_have_leader && item && is_check(item) && p->loop.at.process == c->moment.at.process;
}

enum link_kind link_of_stall(struct conclusion *c, const struct run *run, const struct stall *s)
{
    const struct stall_period *p = &s->period;
    const char *message = message_of(c);
    const bool is_loss = p->kind == STALL_LEADER_LOST;
    char stored[LINKS_TEXT];
    if (!store_has(run->store, STORE_STREAMS) && store_fact(run->store, LINKS_FACT, stored, sizeof stored))
        return link_of_stored(stored, s);
    if (c->failure.stop == STOP_SERVERS)
        return LINK_TIMEOUT;
    if (c->moment.source == MOMENT_UNKNOWN)
        return LINK_NONE;
    if (is_loss ? p->next.term : !p->is_open) /* The cluster had recovered. */
        return is_last_loss(c, p) && reports_lost_leader(message) ? LINK_MESSAGE : LINK_NONE;

    if (has_timed_out(c) && c->moment.source != MOMENT_CALL)
        return LINK_TIMEOUT;
    if (is_loss && reports_lost_leader(message))
        return LINK_MESSAGE;
    if (link_reports_wait(message) || c->moment.wait == MOMENT_WAIT_YES)
        return LINK_WAIT;
    if (is_driven_in_vain(c, p))
        return LINK_REPEAT;

    const enum link_kind link =
        p->kind == STALL_MEMBER ? link_of_member(c, run, s) : link_of_requests(c, run, NULL, is_loss ? p->to : p->from);
    if (link)
        return link;

    c->asks_for_wait = true;
    const bool has_no_report = c->moment.source == MOMENT_END && !*message;
    return has_no_report && s->is_failure && !s->is_injected ? LINK_EXIT : LINK_NONE;
}

enum link_kind link_of_node(struct conclusion *c, const struct run *run, const char *node, uint64_t from)
{
    if (!conclusion_is_red(c))
        return LINK_ITSELF;
    return c->moment.source == MOMENT_UNKNOWN ? LINK_NONE : link_of_requests(c, run, node, from);
}
