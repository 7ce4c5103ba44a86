/* The last answers that the failed check got, from which node, and the state of that node. */
#include "account/account.h"

#include <inttypes.h>
#include <string.h>

#include "moment/observed.h"
#include "reasons/incident_words.h"
#include "trace/spool.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define ANSWER_WORDS 100
#define LINE_SHORTEST 16 /* a shorter last line belongs to the line before it */
#define STARTING_NS 1000000000u
#define PATIENT_NS 50000000u /* a client that gave a request less time did not wait for its answer */
#define RECENT_NS 1000000000u
#define OLD_NS 60000000000u /* an answer that is a minute old is not what the check had looked at */

/* Returns whether the node was down. */
static bool describe_state(const struct incidents *all, const char *node, uint64_t time, char *out, size_t size)
{
    char since[TEXT_MAX];
    const struct incident *trouble = incidents_trouble(all, node, time);
    if (trouble) {
        incident_state_words(trouble, node, out, size);
        return incident_is_down(trouble);
    }
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_START, node));) {
        if (i->process->incarnation > 1 && i->at.time <= time && time - i->at.time < STARTING_NS)
            snprintf(out, size, "restarted %s earlier", text_duration(time - i->at.time, since, sizeof since));
    }
    return false;
}

/* A line-based protocol may open with a greeting or a login. If the text is too long to quote, its last line is the
 * request or the answer. The quote starts at an "error" key that it would otherwise miss. */
static void quote_message(const char *text, size_t length, bool is_answer, char *out, size_t size)
{
    const bool is_http = !strncmp(text, "HTTP/", 5) || strstr(text, " HTTP/1.");
    const char *last = text, *end = text + length;
    while (end > text && (end[-1] == '\n' || end[-1] == '\r'))
        end--;
    for (const char *p = text; !is_http && length >= size / 2 && p + LINE_SHORTEST < end; p++) {
        if (*p == '\n')
            last = p + 1;
    }
    const char *error = is_http ? NULL : strstr(last, "\"error\":");
    if (error && length - (size_t)(last - text) >= size)
        last = error;
    observed_text(text, length, is_answer, out, size);
    const char *from = *out ? last : text;
    (is_answer ? observed_answer_words : observed_request_words)(from, (size_t)(text + length - from), out, size);
}

/* A server that hangs may never accept the connection. Its listening socket still names it. */
static const struct store_process *find_server(const struct observed *o, const struct observed_exchange *x)
{
    const struct store_process *server = observed_process(o, x->server);
    for (const struct incident *i = NULL; !x->server && (i = incidents_next(o->incidents, i, INCIDENT_LISTEN, NULL));) {
        if (i->at.time <= x->asked.time && i->until > x->asked.time && !strcmp(i->text, x->address))
            server = i->process;
    }
    return server;
}

static void tell(struct account *a, const struct observed *o, const struct observed_exchange *x)
{
    struct account_answer *answer = &a->answer[a->answers++];
    const struct store_process *server = find_server(o, x), *client = observed_process(o, x->client);
    const struct flow_at *at = x->is_answered ? &x->arrived : &x->asked;
    bool is_seen = x->is_answered && server && x->answered.process == x->server;
    answer->is_answered = x->is_answered;
    answer->is_refused = x->is_refused;
    quote_message(x->sent, x->sent_length, false, answer->request, sizeof answer->request);
    if (x->is_answered)
        quote_message(x->heard, x->heard_length, true, answer->answer, ANSWER_WORDS);
    if (x->is_answered && !answer->answer[0]) /* It has only white space. */
        text_size(x->heard_length, answer->answer, sizeof answer->answer);
    if (server || !x->is_refused)
        snprintf(answer->node, sizeof answer->node, "%s", server ? server->node : "a process that was not recorded");
    else
        text_copy(x->address, answer->node, sizeof answer->node);
    if (is_seen || client)
        event_name(is_seen ? server : client, is_seen ? x->answered.sequence : at->sequence, answer->event,
                   sizeof answer->event);
    answer->before = o->until > at->time ? o->until - at->time : 0;
    const uint64_t when = x->is_answered ? observed_time(x) : o->until;
    const bool is_down =
        server && describe_state(o->incidents, server->node, when, answer->state, sizeof answer->state);
    if (x->is_answered && is_down) /* it cannot have been: times of processes are coarse */
        answer->state[0] = '\0';
}

/* What the node was when it answered. */
static void add_state(struct account_answer *answer, const struct conclusion *c, const struct observed_exchange *x)
{
    const uint64_t time = x->answered.process ? x->answered.time : observed_time(x);
    const struct role *r = roles_find(&c->roles, answer->node, time);
    char commit[60] = "", state[sizeof answer->state];
    if (!r || x->is_refused) /* a node that refuses connections has no role any more */
        return;
    if (r->commit)
        snprintf(commit, sizeof commit, ", commit index %" PRIu64, r->commit);
    snprintf(state, sizeof state, "%s of term %" PRIu64 "%s%s%.80s", role_names[r->role], r->term, commit,
             answer->state[0] ? ", " : "", answer->state);
    memcpy(answer->state, state, sizeof state);
}

/* A test that polls gets the same answer many times, or none until the last time. `a` is the later one. */
static bool is_repeat(const struct account_answer *a, const struct account_answer *b)
{
    const bool is_retried = a->is_answered && !b->is_answered;
    const bool has_same_answer = a->is_answered == b->is_answered && !strcmp(a->answer, b->answer);
    return a->request[0] && !strcmp(a->node, b->node) && !strcmp(a->request, b->request) &&
           (is_retried || has_same_answer);
}

/* The check failed because it got no answer. */
static bool complains_of_silence(const struct failure_item *item)
{
    static const char *const words[] = {"no answer", "no response", "no reply",    "not respond", "connection",
                                        "refused",   "EOF",         "broken pipe", "unreachable", NULL};
    return phrase_is_timeout(item->message) || text_mentions_any(item->message, words);
}

/* The thread that failed had sent it, and still had the connection. A goroutine has no thread of its own. */
static bool is_of_failed_thread(const struct observed *o, const struct observed_exchange *x)
{
    const struct store_process *client = x->client == o->client ? observed_process(o, x->client) : NULL;
    const bool is_wanted = x->is_answered || !x->abandoned;
    return client && !failure_is_go_test(client) && x->asked.thread == o->thread && is_wanted;
}

/* Peers send each other the same verbs, and libraries keep their connections alive. */
static bool is_chatter(const struct observed_exchange *x)
{
    const size_t verb = strspn(x->sent, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    const bool is_keep_alive = !strncasecmp(x->heard, "PING", 4) || !strncasecmp(x->heard, "PONG", 4);
    return is_keep_alive || (verb > 1 && !strncmp(x->sent, x->heard, verb + 1));
}

/* A test that holds its cluster shares a process with the nodes, whose messages to each other look like its requests.
 */
static bool is_of_check_in_process(const struct account *a, const struct observed *o, const struct observed_exchange *x)
{
    char words[OBSERVED_WORDS];
    const bool is_own_thread = is_of_failed_thread(o, x);
    if (x->is_refused)
        return complains_of_silence(a->item);
    if (!x->is_answered) {
        observed_text(x->sent, x->sent_length, false, words, sizeof words);
        return *words && (is_own_thread || (complains_of_silence(a->item) && x->asked.time + PATIENT_NS <= o->until));
    }

    observed_text(x->heard, x->heard_length, true, words, sizeof words);
    const bool is_recent = x->arrived.time + RECENT_NS > o->until && !is_chatter(x);
    return *words && x->sent_length && (is_recent || is_own_thread || strstr(a->item->message, words));
}

static bool is_of_check(const struct account *a, const struct observed *o, const struct observed_exchange *x)
{
    const struct store_process *server = find_server(o, x);
    const bool holds_nodes = incidents_next(o->incidents, NULL, INCIDENT_LISTEN, observed_node(o, x->client));
    if (server ? server->number == x->client : x->is_refused && holds_nodes && !is_of_failed_thread(o, x))
        return is_of_check_in_process(a, o, x);
    if (x->is_answered || x->is_refused || is_of_failed_thread(o, x) || complains_of_silence(a->item))
        return true;

    const bool has_waited = x->asked.time + PATIENT_NS <= (x->abandoned ? x->abandoned : o->until);
    return has_waited || (server && incidents_trouble(o->incidents, server->node, o->until));
}

void account_ask(struct account *a, const struct conclusion *c, const struct observed *o)
{
    const struct observed_exchange *x = o->exchange;
    for (size_t i = 0; i < OBSERVED_EXCHANGES && a->answers < ACCOUNT_ANSWERS; i++) {
        bool is_one = x[i].is_answered || x[i].is_refused || x[i].sent_length;
        if (!is_one || observed_time(&x[i]) + OLD_NS <= o->until)
            break;
        if (text_ends(x[i].address, SPOOL_WORLD SPOOL_CONTROL) || !is_of_check(a, o, &x[i]))
            continue;
        tell(a, o, &x[i]);
        struct account_answer *answer = &a->answer[a->answers - 1];
        add_state(answer, c, &x[i]);
        if (a->answers > 1 && is_repeat(answer - 1, answer))
            a->answer[--a->answers] = (struct account_answer){.before = 0};
    }
}
