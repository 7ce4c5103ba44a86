/* What the servers did and logged while a request waited. */
#include <stdlib.h>
#include <sys/param.h>

#include "clues/slow.h"
#include "log/digest.h"
#include "log/quote.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/activity_reasons.h"

#define BULK_LEAST (UINT64_C(1) << 20) /* bytes */
#define BULK_FACTOR 4                  /* times the rate of the process before the request */
#define MINOR_SHARE 10                 /* A smaller part of the duration is not worth a line. */
#define UNUSUAL_MOST 3                 /* requests of a kind, or 1 % of the slow request's kind */
#define TRIGGER_MOST SECOND            /* from a quick request to the work that it starts */
#define LOG_SLACK (SECOND / 5)         /* A server logs just before long work, and just after it. */
#define LOG_LINES 3
#define PEERS_MOST 2

#define HOLDING_STATES (ACTIVITY(PAUSED) | ACTIVITY(CANNOT_WRITE) | ACTIVITY(BLOCKED))

static uint64_t overlap(const struct slow_request *s, uint64_t from, uint64_t until)
{
    from = MAX(from, s->request.from);
    until = MIN(until, s->request.until);
    return until > from ? until - from : 0;
}

static bool ends_with_request(const struct slow_request *s, uint64_t until)
{
    const uint64_t slack = s->duration / 4;
    return until + slack >= s->request.until && (!s->request.is_answered || until <= s->request.until + slack);
}

/* ---- files ---- */

struct file_sum {
    const struct work_file *largest; /* NULL: there is none */
    uint64_t amount, files;
    uint64_t from, until;
};

static struct file_sum files_sum(const struct slow_request *s, const char *node, enum work_kind kind)
{
    struct file_sum sum = {.from = UINT64_MAX};
    for (const struct work_file *f = s->work->file; f < s->work->file + s->work->files; f++) {
        if (f->kind == kind && text_is(f->process->node, node) && (!sum.largest || f->amount > sum.largest->amount))
            sum.largest = f;
    }
    for (const struct work_file *f = s->work->file; sum.largest && f < s->work->file + s->work->files; f++) {
        if (f->kind != kind || f->process != sum.largest->process)
            continue;
        sum.amount += f->amount;
        sum.files++;
        if (f->amount >= sum.largest->amount / MINOR_SHARE) { /* The request's own small write ends the period. */
            sum.from = MIN(sum.from, f->first.time);
            sum.until = MAX(sum.until, f->last.time);
        }
    }
    return sum;
}

static bool is_bulk(const struct slow_request *s, const struct file_sum *sum)
{
    if (!sum->largest || sum->amount < BULK_LEAST)
        return false;
    const double age = (double)(s->request.from - MIN(s->request.from, sum->largest->process->start));
    return (double)sum->amount * age >= BULK_FACTOR * (double)sum->largest->before * (double)s->duration;
}

static void files_add(const struct file_sum *sum, struct reasons *out)
{
    static const enum reason_kind kinds[] = {
        [WORK_WRITTEN] = REASON_FILE_WRITTEN, [WORK_READ] = REASON_FILE_READ, [WORK_SYNCED] = REASON_FILE_SYNCED};
    const struct work_file *f = sum->largest;
    const bool is_time = f->kind == WORK_SYNCED;
    const uint64_t rest = sum->amount - f->amount;
    reasons_add(out, (struct reason){.kind = kinds[f->kind],
                                     .at = f->first,
                                     .node = f->process->node,
                                     .text = f->path,
                                     .detail = text_base_name(f->new_path),
                                     .count = f->calls,
                                     .total = is_time ? 0 : f->amount,
                                     .duration = is_time ? f->amount : 0});
    if (rest > f->amount / MINOR_SHARE)
        reasons_add(out, (struct reason){.kind = REASON_MORE_FILES,
                                         .count = sum->files - 1,
                                         .total = is_time ? 0 : rest,
                                         .duration = is_time ? rest : 0,
                                         .continues = true});
}

/* A server that syncs for other clients all the time is not held up by that. */
static bool syncs_as_usual(const struct slow_request *s, const struct file_sum *sum)
{
    const struct work_file *f = sum->largest;
    return f->amount / f->calls < s->duration / MINOR_SHARE && f->amount / f->calls < latency_median(s->kind);
}

/* Returns whether files kept the node busy. A peer gets lines only then. */
static bool add_files(const struct slow_request *s, const char *node, struct reasons *out)
{
    const struct file_sum synced = files_sum(s, node, WORK_SYNCED);
    const struct file_sum moved[] = {files_sum(s, node, WORK_WRITTEN), files_sum(s, node, WORK_READ)};
    const bool has_syncs = synced.amount >= s->duration / MINOR_SHARE && !syncs_as_usual(s, &synced);
    uint64_t busy = has_syncs ? synced.amount : 0;
    for (size_t i = 0; i < 2; i++)
        busy += is_bulk(s, &moved[i]) ? overlap(s, moved[i].from, moved[i].until) : 0;
    const bool is_busy = busy >= s->duration / 2;
    if (!is_busy && !text_is(node, s->server->node))
        return false;

    for (size_t i = 0; i < 2; i++) {
        if (is_bulk(s, &moved[i]))
            files_add(&moved[i], out);
    }
    if (has_syncs) {
        files_add(&synced, out);
        activity_add_disk_fault(out, s->conclusion->incidents, node, synced.largest->first.time);
    }
    return is_busy;
}

/* ---- calls ---- */

/* Returns whether a state of the node covered the request. */
static bool add_activity(const struct slow_request *s, const char *node, unsigned states, struct reasons *out)
{
    const struct incidents *all = s->conclusion->incidents;
    const struct activity_period period = {s->request.from, s->request.until, 0};
    const struct activity a = activity_find(all, node, period, states);
    const bool has_end = a.state == ACTIVITY_PAUSED || (a.state && a.incident->kind == INCIDENT_BLOCKED);
    if (!a.state || (has_end && !ends_with_request(s, a.incident->until)))
        return false;

    activity_add(out, all, &a);
    if (activity_holder(&a))
        activity_follow(out, all, activity_holder(&a)->node, period, out->count);
    return true;
}

/* A server may compute several times for one request. A long poll overlaps such work too, but does not begin it. */
static bool add_computations(const struct slow_request *s, const char *node, struct reasons *out)
{
    const struct incidents *all = s->conclusion->incidents;
    const struct incident *first = NULL;
    uint64_t count = 0, total = 0;
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_BLOCKED, node));) {
        if (i->call >= 0 || !i->duration || i->until <= s->request.from || i->until > s->request.until)
            continue;
        first = first ? first : i;
        count++;
        total += i->until - i->at.time;
    }
    if (!first || MINOR_SHARE * total < s->duration)
        return false;
    const uint64_t distance = MAX(first->at.time, s->request.from) - MIN(first->at.time, s->request.from);
    if (10 * distance > first->until - first->at.time)
        return false;

    activity_add(out, all, &(struct activity){ACTIVITY_COMPUTING, node, first});
    if (count > 1)
        reasons_add(out,
                    (struct reason){.kind = REASON_COMPUTED_AGAIN, .node = node, .count = count, .duration = total});
    return true;
}

/* A busy machine does this to any request, also to a long poll. */
static void add_stillness(const struct slow_request *s, struct reasons *out)
{
    const struct incidents *all = s->conclusion->incidents;
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_STILL, s->server->node));) {
        if (overlap(s, i->at.time, i->until) < s->duration / 2)
            continue;
        reasons_add(out, (struct reason){.kind = REASON_STOOD_STILL,
                                         .at = i->at,
                                         .node = s->server->node,
                                         .from = i->at.time,
                                         .duration = MIN(i->until, all->end) - i->at.time});
        return;
    }
}

/* ---- other requests ---- */

static const char *node_of(const struct slow_request *s, uint32_t number)
{
    const struct store_process *p = number ? store_process_find(s->run->process, s->run->processes, number) : NULL;
    return p ? p->node : NULL;
}

static const char *text_of(const struct latency_kind *kind, const struct latency_request *r)
{
    return kind->form == LATENCY_BINARY ? NULL : r->text;
}

/* The server's own request to another server, sent after the slow request arrived. */
static bool add_awaited(const struct slow_request *s, struct reasons *out)
{
    const struct latencies *all = s->conclusion->latencies;
    for (size_t k = 0; k < all->kinds; k++) {
        const struct latency_kind *kind = all->kind[k];
        const bool is_usually_quick = kind->answered < UNUSUAL_MOST || latency_median(kind) < s->duration / MINOR_SHARE;
        for (const struct latency_request *r = kind->longest; r < kind->longest + kind->kept; r++) {
            const bool is_inside = r->from + LOG_SLACK >= s->request.from && ends_with_request(s, r->until) &&
                                   overlap(s, r->from, r->until) >= s->duration / 2;
            const bool expects_answer =
                kind->form == LATENCY_HTTP || (r->earlier >= UNUSUAL_MOST && !r->earlier_unanswered);
            if (r->client != s->server->number || !is_inside || !is_usually_quick || !expects_answer ||
                kind->is_wait_by_name)
                continue;
            reasons_add(out, (struct reason){.kind = REASON_AWAITED,
                                             .at = r->at,
                                             .node = s->server->node,
                                             .peer = node_of(s, r->server),
                                             .text = text_of(kind, r),
                                             .detail = r->address,
                                             .duration = overlap(s, r->from, r->until)});
            return true;
        }
    }
    return false;
}

/* The other request came first, and both ended together. */
static bool holds_up(const struct slow_request *s, const struct latency_request *r)
{
    return r->is_answered && r->from <= s->request.from + s->duration / MINOR_SHARE && ends_with_request(s, r->until);
}

/* Bytes that DRD cannot quote say nothing, unless they took long. */
static bool may_trigger(const struct slow_request *s, const struct latency_kind *kind, const struct latency_request *r)
{
    const bool is_just_before = r->from <= s->request.from && r->until + TRIGGER_MOST >= s->request.from;
    const bool stands_out = kind->answered * MINOR_SHARE <= s->kind->answered;
    return kind->form != LATENCY_BINARY && r->is_answered && is_just_before && stands_out;
}

bool slow_add_other_request(const struct slow_request *s, struct reasons *out)
{
    const struct latencies *all = s->conclusion->latencies;
    const struct latency_kind *best_kind = NULL;
    const struct latency_request *best = NULL;
    for (size_t k = 0; k < all->kinds; k++) {
        const struct latency_kind *kind = all->kind[k];
        const bool is_unusual = kind->answered + kind->unanswered <= MAX(UNUSUAL_MOST, s->kind->answered / 100);
        if (!is_unusual || kind->is_of_peer || kind->is_wait_by_name || kind == s->kind)
            continue;
        for (const struct latency_request *r = kind->longest; r < kind->longest + kind->kept; r++) {
            const bool fits = r->server == s->server->number && (holds_up(s, r) || may_trigger(s, kind, r));
            if (fits && (!best || latency_duration(r) > latency_duration(best))) {
                best = r;
                best_kind = kind;
            }
        }
    }
    if (!best)
        return false;

    reasons_add(out, (struct reason){.kind = REASON_OTHER_REQUEST,
                                     .at = best->at,
                                     .node = s->server->node,
                                     .peer = node_of(s, best->client),
                                     .text = text_of(best_kind, best),
                                     .from = best->from,
                                     .duration = MAX(latency_duration(best), MILLISECOND)});
    reasons_add(out, (struct reason){.kind = REASON_REQUEST_RARITY,
                                     .count = best_kind->answered + best_kind->unanswered,
                                     .continues = true});
    return best_kind->form == LATENCY_HTTP && holds_up(s, best);
}

/* ---- all ---- */

/* Returns whether a node that runs the same program was held up. */
static bool add_peers(const struct slow_request *s, struct reasons *out)
{
    const struct incidents *all = s->conclusion->incidents;
    size_t held = 0;
    for (const struct incident_server *v = all->server; v < all->server + all->servers && held < PEERS_MOST; v++) {
        const char *node = v->process->node;
        const bool is_latest = !v->process->end || v->process->end >= s->request.from;
        if (v->listens && is_latest && v->start < s->request.from && !text_is(node, s->server->node))
            held += add_files(s, node, out) || add_activity(s, node, HOLDING_STATES, out);
    }
    return held > 0;
}

bool slow_add_work(const struct slow_request *s, struct reasons *out)
{
    const char *node = s->server->node;
    const bool has_files = add_files(s, node, out);
    if (add_activity(s, node, has_files ? HOLDING_STATES : HOLDING_STATES | ACTIVITY(COMPUTING), out) || has_files)
        return true;

    if (add_computations(s, node, out))
        return true;

    const bool has_awaited = add_awaited(s, out);
    if (add_peers(s, out) || has_awaited)
        return true;
    add_stillness(s, out);
    return false;
}

void slow_add_log_lines(const struct slow_request *s, struct reasons *out)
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
