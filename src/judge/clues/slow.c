/* The slow request that a failure is about, and what its server did meanwhile. A long poll looks like a slow request,
 * so a duration alone is not enough. */
#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "account/account.h"
#include "clues/clue_search.h"
#include "log/digest.h"
#include "log/quote.h"
#include "raft/stall.h"
#include "reasons/activity_reasons.h"
#include "requests/latency.h"
#include "stall/link.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define SHORTEST (SECOND / 4)
#define FACTOR 20 /* times the median of its kind */
#define ANSWERED_LEAST 5
#define EARLIER_LEAST 3
#define RARE_SHARE 10 /* A kind in which more than one request of so many is slow is a long poll. */
#define START_UP (10 * SECOND)
#define NOTICE_MOST (2 * SECOND) /* from the end of a request to the failure that it causes */
#define MINOR_SHARE 10
#define UNUSUAL_MOST 3         /* requests of a kind, or 1 % of the slow request's kind */
#define LOG_SLACK (SECOND / 5) /* A server logs just before long work, and just after it. */
#define LOG_LINES 3

/* How the test's failure points to the request. */
enum slow_link { SLOW_UNLINKED, SLOW_BY_WORD, SLOW_BY_TIMEOUT, SLOW_BY_FIGURE };

struct slow_request {
    struct conclusion *conclusion;
    const struct run *run;
    const struct latency_kind *kind;
    struct latency_request request; /* It ends with its server, and at the failure. */
    uint64_t duration;
    const struct store_process *server;
    enum slow_link link;
};

/* ---- candidates ---- */

static bool is_slow(const struct latency_kind *kind, const struct latency_request *r)
{
    const uint64_t duration = latency_duration(r);
    const uint64_t factor = duration < SECOND ? FACTOR : FACTOR / 2;
    const bool is_typical = r->earlier >= EARLIER_LEAST && kind->answered >= ANSWERED_LEAST;
    return is_typical && duration >= SHORTEST && duration >= factor * latency_median(kind) &&
           (r->is_answered || r->earlier_unanswered * RARE_SHARE <= r->earlier);
}

static bool is_often_slow(const struct slow_request *s)
{
    const uint64_t slow = latency_count_above(s->kind, s->duration / 2);
    return slow > 1 && slow * RARE_SHARE > s->kind->answered;
}

static bool is_in_start_up(const struct slow_request *s)
{
    const struct conclusion *c = s->conclusion;
    for (const struct raft_process *p = c->model->process; p < c->model->process + c->model->processes; p++) {
        if (p->number != s->server->number || p->node < 0 || c->model->node[p->node].cluster >= c->progress.clusters)
            continue;
        const struct progress_cluster *cluster = &c->progress.cluster[c->model->node[p->node].cluster];
        if (cluster->reigns && cluster->reign[0].begin.time > s->request.from)
            return true;
    }
    return !s->request.is_warm && s->request.from < s->server->start + START_UP;
}

/* The stall has its own explanation, and every request waits in it. */
static bool is_in_stall(const struct slow_request *s)
{
    const struct stalls *all = s->conclusion->verdict.stalls;
    for (size_t i = 0; all && !all->is_brief && i < all->count; i++) {
        const struct stall_period *p = &all->item[i].period;
        const bool is_cause = all->item[i].link && all->item[i].evidence != CLAIM_POSSIBLE;
        const bool stops_all = p->kind != STALL_MEMBER && (p->is_open || is_cause);
        if (stops_all && p->from < s->request.until && (p->is_open || p->to > s->request.from))
            return true;
    }
    return false;
}

/* Nobody closes the connections of a process that is killed. */
static void end_with_server(struct slow_request *s)
{
    const struct incidents *all = conclusion_incidents(s->conclusion, s->run);
    const struct incident *end = incidents_end_of(all, s->server);
    uint64_t until = MIN(s->request.until, all->end);
    for (const struct incident *i = all->item; i < all->item + all->count; i++) {
        const bool is_fault = i->kind == INCIDENT_FAULT && i->at.time >= s->server->start;
        if (i == end || (is_fault && incident_is_down(i) && incident_is_of(i, s->server->node)))
            until = MIN(until, i->at.time);
    }
    s->request.until = until;
    s->duration = latency_duration(&s->request);
}

static bool candidate_make(struct slow_request *s, const struct latency_request *r)
{
    s->request = *r;
    s->duration = latency_duration(r);
    s->server = r->server ? store_process_find(s->run->process, s->run->processes, r->server) : NULL;
    if (!s->server || !is_slow(s->kind, r))
        return false;
    if (is_in_start_up(s) || is_in_stall(s) || (s->kind->form != LATENCY_HTTP && is_often_slow(s)))
        return false;
    if (!r->is_answered)
        end_with_server(s);
    return is_slow(s->kind, &s->request);
}

/* ---- the link to the failure ---- */

/* "took 1.23 s", "1230ms". The client measures a little more than the server. */
static bool names_duration(const char *message, uint64_t duration)
{
    for (const char *p = message; *p; p++) {
        if (!isdigit((unsigned char)*p) || (p > message && (isalnum((unsigned char)p[-1]) || p[-1] == '.')))
            continue;
        char *unit;
        const double number = strtod(p, &unit);
        unit += *unit == ' ';
        const bool is_ms = text_starts(unit, "ms") || text_starts(unit, "milli");
        const bool is_seconds = text_starts(unit, "sec") || (*unit == 's' && !isalpha((unsigned char)unit[1]));
        const double ratio = number * (double)(is_ms ? MILLISECOND : SECOND) / (double)duration;
        if ((is_ms || is_seconds) && ratio > 0.9 && ratio < 1.2)
            return true;
    }
    return false;
}

static enum slow_link link_find(const struct slow_request *s)
{
    static const char *const words[] = {"slow", "latency", " took ", "too long", NULL};
    const struct account *a = s->conclusion->verdict.account;
    const bool reports_slowness = text_mentions_any(a->item->message, words);
    const bool is_last = s->request.until + NOTICE_MOST >= conclusion_incidents(s->conclusion, s->run)->end;
    if (reports_slowness && names_duration(a->item->message, s->duration))
        return SLOW_BY_FIGURE;
    if (!s->request.is_answered && s->request.client && is_last && link_reports_wait(a->item->message))
        return SLOW_BY_TIMEOUT;
    return reports_slowness && s->kind->form != LATENCY_BINARY ? SLOW_BY_WORD : SLOW_UNLINKED;
}

/* ---- the explanation ---- */

static void request_add(const struct slow_request *s, struct reasons *out)
{
    const struct latency_request *r = &s->request;
    const bool is_text = s->kind->form != LATENCY_BINARY;
    const uint64_t slow = latency_count_above(s->kind, s->duration / 2);
    reasons_add(out, (struct reason){.kind = r->is_answered ? REASON_SLOW_ANSWER : REASON_SLOW_NO_ANSWER,
                                     .at = r->at,
                                     .node = s->server->node,
                                     .text = is_text ? r->text : NULL,
                                     .detail = r->address,
                                     .from = r->from,
                                     .duration = s->duration});
    if (r->is_failed)
        reasons_add(out, (struct reason){.kind = REASON_ANSWER_FAILED, .continues = true});
    if (!is_text && *r->text)
        reasons_add(out, (struct reason){.kind = REASON_REQUEST_WORD, .text = r->text, .continues = true});
    reasons_add(out, (struct reason){.kind = REASON_USUAL_DURATION,
                                     .count = s->kind->answered,
                                     .duration = latency_median(s->kind),
                                     .continues = true});
    if (slow > r->is_answered)
        reasons_add(out, (struct reason){.kind = REASON_ALSO_SLOW,
                                         .count = slow - r->is_answered,
                                         .duration = s->duration / 2,
                                         .continues = true});
}

/* The other request came first, and both ended together. */
static bool holds_up(const struct slow_request *s, const struct latency_request *r)
{
    const uint64_t slack = s->duration / 4;
    const bool came_first = r->from <= s->request.from + s->duration / MINOR_SHARE;
    const bool ends_early = r->until + slack < s->request.until;
    const bool ends_late = s->request.is_answered && r->until > s->request.until + slack;
    return r->is_answered && r->server == s->server->number && came_first && !ends_early && !ends_late;
}

/* Adds an unusual request of another client. Only HTTP is sure to answer each request. */
static bool other_request_add(const struct slow_request *s, struct reasons *out)
{
    const struct latencies *all = s->conclusion->latencies;
    for (size_t k = 0; k < all->kinds; k++) {
        const struct latency_kind *kind = all->kind[k];
        const uint64_t count = kind->answered + kind->unanswered;
        const bool is_of_client = kind->form == LATENCY_HTTP && !kind->is_of_peer && !kind->is_wait_by_name;
        if (!is_of_client || kind == s->kind || count > MAX(UNUSUAL_MOST, s->kind->answered / 100))
            continue;
        for (const struct latency_request *r = kind->longest; r < kind->longest + kind->kept; r++) {
            if (!holds_up(s, r))
                continue;
            const struct store_process *client =
                r->client ? store_process_find(s->run->process, s->run->processes, r->client) : NULL;
            reasons_add(out, (struct reason){.kind = REASON_OTHER_REQUEST,
                                             .at = r->at,
                                             .node = s->server->node,
                                             .peer = client ? client->node : NULL,
                                             .text = r->text,
                                             .from = r->from,
                                             .duration = latency_duration(r)});
            reasons_add(out, (struct reason){.kind = REASON_REQUEST_RARITY, .count = count, .continues = true});
            return true;
        }
    }
    return false;
}

static void log_lines_add(const struct slow_request *s, struct reasons *out)
{
    const char *node = s->server->node;
    const uint64_t from = s->request.from > LOG_SLACK ? s->request.from - LOG_SLACK : 1;
    const struct log_digest d =
        log_digest_make(s->conclusion->incidents->complaints, node, from, s->request.until + LOG_SLACK);
    for (const struct log_row *row = d.row; row < d.row + d.count; row++) {
        if (row->rank >= LOG_LINES || !row->is_shown)
            continue;
        char text[COMPLAINT_TEXT];
        const struct complaint_place *at = &row->line->at;
        log_quote(row->line->raw, text, sizeof text);
        reasons_add(out, (struct reason){.kind = REASON_SAID,
                                         .at = {at->process, at->sequence, at->time, 0},
                                         .nodes = reasons_names(out, &node, 1),
                                         .text = text,
                                         .from = at->time});
    }
    free(d.row);
}

/* The request with the best link to the failure, and the longest among those. Its link is SLOW_UNLINKED if none has
 * one. */
static struct slow_request request_choose(struct conclusion *c, const struct run *run)
{
    struct slow_request best = {.link = SLOW_UNLINKED};
    for (size_t k = 0; k < c->latencies->kinds; k++) {
        struct slow_request s = {.conclusion = c, .run = run, .kind = c->latencies->kind[k]};
        for (size_t i = 0; !s.kind->is_of_peer && !s.kind->is_wait_by_name && i < s.kind->kept; i++) {
            s.link = candidate_make(&s, &s.kind->longest[i]) ? link_find(&s) : SLOW_UNLINKED;
            if (s.link > best.link || (s.link == best.link && s.duration > best.duration))
                best = s;
        }
    }
    return best;
}

void clues_add_slow(struct conclusion *c, const struct run *run, struct clues *out)
{
    const struct verdict *v = &c->verdict;
    const bool has_message = v->account->failed && v->account->item && c->moment.source != MOMENT_UNKNOWN;
    const bool has_other_subject =
        c->crashed || v->promise || verdict_is_unplanned(v) || v->exhaustion || v->has_inside_faults;
    if (!c->latencies || !has_message || has_other_subject)
        return;
    const struct slow_request s = request_choose(c, run);
    if (s.link == SLOW_UNLINKED)
        return;

    struct reasons *section = &out->section[CLUE_SLOW];
    const struct activity_period period = {s.request.from, s.request.until, 0};
    request_add(&s, section);
    const bool has_activity = activity_follow(section, c->incidents, s.server->node, period, 0);
    const bool has_other_request = other_request_add(&s, section);
    log_lines_add(&s, section);
    out->is_slow_headline = s.link == SLOW_BY_FIGURE || has_activity || has_other_request;
}
