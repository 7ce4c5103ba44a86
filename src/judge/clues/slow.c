/* Chooses the slow request. A long poll looks like one, so a duration alone is seldom enough. */
#include "clues/slow.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "account/account.h"
#include "raft/stall.h"
#include "stall/link.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define CANDIDATES 4
#define SHORTEST (SECOND / 4)
#define SHORTEST_UNLINKED (SECOND / 2) /* A busy machine causes shorter delays in healthy runs. */
#define SHORTEST_UNEXPLAINED SECOND
#define FACTOR 20 /* times the median of its kind */
#define ANSWERED_LEAST 5
#define EARLIER_LEAST 3
#define RARE_SHARE 10 /* A kind in which more than one request of so many is slow is a long poll. */
#define START_UP (10 * SECOND)
#define NOTICE_MOST (2 * SECOND) /* from the end of a request to the failure that it causes */

/* How the test's failure points to the request. */
enum slow_link { SLOW_UNLINKED, SLOW_BY_WORD, SLOW_BY_TIMEOUT, SLOW_BY_FIGURE };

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
    const struct progress_cluster *cluster = s->cluster;
    if (cluster && cluster->reigns && cluster->reign[0].begin.time > s->request.from)
        return true;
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
        const bool is_past_loss = p->kind == STALL_LEADER_LOST && all->has_no_test; /* Its period is the reign. */
        if (stops_all && (is_past_loss ? p->to : p->from) < s->request.until && (p->is_open || p->to > s->request.from))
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
    s->cluster = slow_cluster_of(s->conclusion, r->server);
    if (is_in_start_up(s) || is_in_stall(s) || (s->kind->form != LATENCY_HTTP && is_often_slow(s)))
        return false;
    if (!r->is_answered)
        end_with_server(s);
    return is_slow(s->kind, &s->request);
}

static int longest_first(const void *a, const void *b)
{
    const struct slow_request *x = a, *y = b;
    return (x->duration < y->duration) - (x->duration > y->duration);
}

/* Returns their number. The caller frees *out. */
static size_t candidates_find(struct conclusion *c, const struct conclusion_run *run, struct slow_request **out)
{
    size_t count = 0;
    for (size_t k = 0; k < c->latencies->kinds; k++) {
        struct slow_request s = {.conclusion = c, .run = run, .kind = c->latencies->kind[k]};
        for (size_t i = 0; !s.kind->is_of_peer && !s.kind->is_wait_by_name && i < s.kind->kept; i++) {
            if (candidate_make(&s, &s.kind->longest[i]))
                *ARRAY_ADD(*out, count) = s;
        }
    }
    if (count)
        qsort(*out, count, sizeof **out, longest_first);
    return MIN(count, CANDIDATES);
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
    const struct conclusion *c = s->conclusion;
    const struct account *a = c->verdict.account;
    if (!a->failed || !a->item || c->crashed || c->moment.source == MOMENT_UNKNOWN)
        return SLOW_UNLINKED;

    const bool reports_slowness = text_mentions_any(a->item->message, words);
    const bool is_last = s->request.until + NOTICE_MOST >= c->incidents->end;
    if (reports_slowness && names_duration(a->item->message, s->duration))
        return SLOW_BY_FIGURE;
    if (!s->request.is_answered && s->request.client && is_last && link_reports_wait(a->item->message))
        return SLOW_BY_TIMEOUT;
    return reports_slowness ? SLOW_BY_WORD : SLOW_UNLINKED;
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

/* Before `simulator 4`, a wait may have no time stamp, so an idle period may look like part of a request. */
static bool is_plainly_slow(const struct slow_request *s)
{
    const struct latency_request *r = &s->request;
    return s->kind->form == LATENCY_HTTP && r->is_answered && s->duration >= SHORTEST_UNEXPLAINED &&
           !r->may_be_released && !is_often_slow(s) && !store_fact(s->run->store, "seed", NULL, 0);
}

/* The test expects a slow request if it has stopped a node or injected a fault. */
static bool is_expected(const struct slow_request *s)
{
    const struct incidents *all = s->conclusion->incidents;
    for (const struct incident *i = all->item; i < all->item + all->count && i->at.time < s->request.until; i++) {
        const uint64_t until = incident_is_down(i) ? i->at.time + START_UP : i->until;
        if (i->kind != INCIDENT_START && i->kind <= INCIDENT_FAULT && incident_is_external(i) &&
            until > s->request.from)
            return true;
    }
    return false;
}

/* Adds all but Raft and the log lines. Returns the rank of the request; 0: it may be a long poll. */
static int describe(const struct slow_request *s, struct reasons *out, bool *is_headline)
{
    request_add(s, out);
    const size_t first = out->count;
    const bool has_work = slow_add_work(s, out);
    const bool has_other_request = slow_add_other_request(s, out);
    const bool is_held_up = has_work || has_other_request || slow_waits_for_raft(s);
    if (!is_held_up && out->count == first)
        reasons_add(out, (struct reason){.kind = REASON_NOTHING_MEANWHILE, .node = s->server->node});

    /* An error that the server's work does not explain is a symptom of other trouble. */
    const enum slow_link link = link_find(s);
    if (s->conclusion->verdict.account->failed)
        *is_headline = link == SLOW_BY_FIGURE || (link && is_held_up);
    else
        *is_headline = !is_expected(s) && (has_work || !s->request.is_failed);

    const bool is_named = link > SLOW_BY_WORD || (link && s->kind->form != LATENCY_BINARY);
    const bool is_long = link || has_other_request || s->duration >= SHORTEST_UNLINKED;
    return is_named || (is_held_up && is_long) || is_plainly_slow(s) ? 1 + is_held_up + 2 * (int)link : 0;
}

/* One pass serves both, unless the incidents have been read already. */
static struct work_period *work_read(struct slow_request *candidate, size_t count)
{
    struct conclusion *c = candidate->conclusion;
    const struct conclusion_run *run = candidate->run;
    struct work_period *work = xcalloc(count, sizeof *work);
    for (size_t i = 0; i < count; i++) {
        work[i].from = candidate[i].request.from;
        work[i].until = candidate[i].request.until;
        candidate[i].work = &work[i];
    }
    struct incidents *all =
        incidents_read_work(run->store, run->process, run->processes, c->moment.at.process ? &c->moment.at : NULL, work,
                            count, conclusion_listen(c, run));
    if (c->incidents)
        incidents_free(all);
    else
        c->incidents = all;
    conclusion_incidents(c, run); /* A damaged run has none. */
    return work;
}

void slow_explain(struct conclusion *c, const struct conclusion_run *run, struct clues *out)
{
    const struct verdict *v = &c->verdict;
    struct slow_request *candidate = NULL;
    const bool has_other_subject = v->promise || verdict_is_unplanned(v) || v->exhaustion || v->has_inside_faults;
    const size_t count = c->latencies && !has_other_subject ? candidates_find(c, run, &candidate) : 0;
    struct work_period *work = count ? work_read(candidate, count) : NULL;

    struct reasons *section = &out->section[CLUE_SLOW];
    const struct slow_request *best = NULL;
    int best_rank = 0;
    for (const struct slow_request *s = candidate; s && s < candidate + count; s++) {
        bool is_headline;
        const int rank = describe(s, section, &is_headline);
        reasons_fini(section);
        if (rank > best_rank) {
            best = s;
            best_rank = rank;
        }
    }
    if (best) {
        describe(best, section, &out->is_slow_headline);
        slow_add_log_lines(best, section);
        slow_add_raft(best, section);
    }
    free(work);
    free(candidate);
}
