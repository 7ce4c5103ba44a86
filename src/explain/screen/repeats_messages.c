/* The exchanges of Raft messages that repeat or have gone silent, in words. Each has a row for the request, and a row
 * for the replies. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "moment/last_steps.h"
#include "screen/parts.h"
#include "screen/repeats.h"
#include "stall/span.h"
#include "steps/step_words.h"
#include "util/alloc.h"
#include "util/text.h"

struct pair {
    int node, peer; /* `peer` may be -1 */
    const struct last_exchange *exchange;
    const char *peer_name;
    enum exchange_state state;
    enum diagnostic_need need;
    bool has_ceased, is_shown;
};

struct choice {
    const struct verdict *v;
    struct step_names names;
    struct stall_span span;
    bool has_stalled;
    uint64_t end; /* ns */
    struct pair *pair;
    size_t pairs;
};

/* ---- which exchanges ---- */

static const struct exchange_series *series_of(const struct pair *p)
{
    return p->state == EXCHANGE_UNANSWERED ? &p->exchange->unanswered : &p->exchange->sent;
}

/* The node has missed several of its usual intervals. */
static bool has_ceased(const struct choice *c, const struct last_exchange *x)
{
    const struct exchange_series *sent = &x->sent;
    const uint64_t last = x->request.at.time;
    const uint64_t interval = sent->count > 1 ? (last - MIN(sent->first.time, last)) / (sent->count - 1) : 0;
    return last + MAX(STALL_SHORTEST, EXCHANGE_TRIES * interval) <= c->end;
}

/* A leader that sends nothing at all to a member has abandoned it, even if its last request succeeded. */
static bool is_last_before_silence(const struct choice *c, const struct node_steps *n, const struct last_exchange *x)
{
    for (const struct last_exchange *y = n->exchanges.item; y < n->exchanges.item + n->exchanges.count; y++) {
        if (y->request.at.order > x->request.at.order && text_is(y->request.peer, x->request.peer))
            return false;
    }
    return x->request.at.time + STALL_SHORTEST <= c->end;
}

/* An exchange that works shows what a stalled member still gets, and what it got last. Returns false for all others. */
static bool need_find(const struct choice *c, struct pair *p)
{
    const bool is_with_member = c->span.member >= 0 && (p->node == c->span.member || p->peer == c->span.member);
    if (p->exchange->request.type == RAFT_OTHER) {
        p->need = is_with_member ? NEED_KEY : NEED_USEFUL;
        return c->has_stalled && series_of(p)->count >= STALL_ROUNDS && !p->has_ceased;
    }
    if (p->state == EXCHANGE_WORKS && !is_with_member) {
        p->need = NEED_USEFUL;
        const bool is_heartbeat = last_exchange_is_heartbeat(p->exchange) && series_of(p)->count >= STALL_ROUNDS;
        return c->has_stalled && c->span.member < 0 && is_heartbeat && !p->has_ceased;
    }

    const bool is_beside_member = c->span.member >= 0 && !is_with_member;
    const struct node_steps *peer = last_steps_of(c->v->last_steps, p->peer);
    const bool is_peer_down = peer && node_is_down(c->v, peer); /* The table says so. */
    p->need = is_beside_member || is_peer_down ? NEED_USEFUL : NEED_KEY;
    const bool is_routine = p->state == EXCHANGE_WORKS && p->exchange->request.type != RAFT_INSTALL_SNAPSHOT;
    if (p->need == NEED_KEY && is_routine && p->has_ceased)
        p->need = NEED_USEFUL;
    return true;
}

/* Pre-votes that lead to elections have done their part. */
static bool has_led_to_vote(const struct node_steps *n, const struct last_exchange *x)
{
    for (const struct last_exchange *y = n->exchanges.item; y < n->exchanges.item + n->exchanges.count; y++) {
        const bool is_vote = y->request.type == RAFT_REQUEST_VOTE && !y->request.pre_vote;
        if (x->request.pre_vote && is_vote && y->request.term + 1 >= x->request.term && y->sent.count >= EXCHANGE_TRIES)
            return true;
    }
    return false;
}

static void pairs_add(struct choice *c, int node)
{
    const struct node_steps *n = last_steps_of(c->v->last_steps, node);
    assert(node >= 0 && n);
    if (node_is_down(c->v, n) && n->end.time + STALL_SHORTEST <= c->end)
        return;

    for (const struct last_exchange *x = n->exchanges.item; x < n->exchanges.item + n->exchanges.count; x++) {
        struct pair p = {node, step_id_node(&c->names, node, x->request.peer), .exchange = x};
        const struct node_steps *peer = last_steps_of(c->v->last_steps, p.peer);
        p.state = last_exchange_state(x, peer ? peer->appended : 0, c->end);
        if (p.state == EXCHANGE_WORKS && is_last_before_silence(c, n, x))
            p.state = EXCHANGE_ABANDONED;
        const bool is_removed = n->members && !members_lists(n->members, x->request.peer);
        const bool is_over = (is_removed && p.state == EXCHANGE_ABANDONED && (x->reply.success || !x->reply.type)) ||
                             has_led_to_vote(n, x);
        p.peer_name = step_id_name(&c->names, node, x->request.peer);
        p.has_ceased = has_ceased(c, x);
        if (!is_over && need_find(c, &p))
            *ARRAY_ADD(c->pair, c->pairs) = p;
    }
}

/* Lower comes first. A request that is granted and still repeats is stranger than one that is refused. */
static int order_of(const struct pair *p)
{
    enum { GRANTED_IN_VAIN, GOES_ON, HAS_CEASED, WORKS };
    if (p->state == EXCHANGE_WORKS && p->exchange->request.type != RAFT_OTHER)
        return WORKS;
    if (p->has_ceased)
        return HAS_CEASED;
    return p->state == EXCHANGE_REPEATS && p->exchange->reply.success ? GRANTED_IN_VAIN : GOES_ON;
}

static int most_telling_first(const void *a, const void *b)
{
    const struct pair *x = a, *y = b;
    if (x->need != y->need)
        return x->need < y->need ? 1 : -1;
    if (order_of(x) != order_of(y))
        return order_of(x) - order_of(y);
    if (x->node != y->node)
        return x->node - y->node;
    return strverscmp(x->peer_name, y->peer_name) ?: (x->exchange < y->exchange ? -1 : 1);
}

/* ---- words ---- */

/* The same request to several peers shares its rows. */
static bool shares_row(const struct pair *p, const struct pair *other)
{
    const struct step_message *a = &p->exchange->request, *b = &other->exchange->request;
    const bool is_equal = a->term == b->term && a->prev_index == b->prev_index && a->entries == b->entries;
    return !other->is_shown && other->node == p->node && other->exchange->shape == p->exchange->shape && is_equal &&
           series_of(other)->count == series_of(p)->count;
}

static void tally_put(const char *verb, uint64_t count, uint64_t sent, FILE *out)
{
    char text[TEXT_MAX];
    if (count == sent)
        fprintf(out, " %s %s", verb, sent == 1 ? "it" : "all");
    else
        fprintf(out, " %s %s", verb, text_count(count, text, sizeof text));
}

static void replies_put(const struct pair *p, FILE *out)
{
    const struct last_exchange *x = p->exchange;
    const bool is_vote = x->request.type == RAFT_REQUEST_VOTE;
    if (p->state == EXCHANGE_UNANSWERED || !(x->accepted.count + x->refused.count)) {
        fprintf(out, x->reads ? "%s" : "no reply of %s was seen", p->peer_name);
        if (x->reads) {
            tally_put("read", MIN(x->reads, series_of(p)->count), series_of(p)->count, out);
            fputs(", and no reply was seen", out);
        }
        return;
    }

    fputs(p->peer_name, out);
    if (x->accepted.count)
        tally_put(is_vote ? "granted" : "accepted", x->accepted.count, x->sent.count, out);
    if (x->refused.count)
        tally_put(x->accepted.count ? "and refused" : "refused", x->refused.count, x->sent.count, out);
    if (x->reply.type == RAFT_APPEND_ENTRIES_RESULT && (x->reply.match || !x->reply.success))
        fprintf(out, " (%s %" PRIu64 ")", x->reply.success ? "ack of" : "hint", x->reply.match);
    if (is_vote && x->reply.term && x->reply.term != x->request.term)
        fprintf(out, " (in term %" PRIu64 ")", x->reply.term);
    if (x->unheard >= EXCHANGE_TRIES)
        fprintf(out, ", but its last %" PRIu64 " replies did not arrive", x->unheard);
}

/* The heading has the start of the stall, so a row gives only the times that differ from it. */
static void request_put(const struct choice *c, const struct pair *p, FILE *out)
{
    char text[STEP_TEXT_SIZE], span[REASON_WORD];
    const struct last_exchange *x = p->exchange;
    const struct exchange_series *series = series_of(p);
    const bool is_varied = x->is_varied && series->count > 1;
    fprintf(out, " %s%s", is_varied ? "requests such as " : "", step_message_text(&x->request, text));
    if (p->state == EXCHANGE_ABANDONED || p->has_ceased)
        fprintf(out, ", last %s ago", reason_duration_text(c->end - MIN(x->request.at.time, c->end), span));
    else if (series->count > 1 && series->first.time + STALL_SHORTEST / 2 < c->span.from)
        fprintf(out, " for %s", reason_duration_text(c->end - series->first.time, span));
}

static struct flow_at event_of(const struct exchange_series *s)
{
    const bool is_own_event = s->count && !s->first.part;
    return (struct flow_at){is_own_event ? s->first.process : 0, .sequence = s->first.sequence};
}

static void pair_describe(struct repeats *out, const struct choice *c, struct pair *p)
{
    char *request = NULL, *replies = NULL;
    size_t sizes[2];
    FILE *asked = xopen_memstream(&request, &sizes[0]), *answered = xopen_memstream(&replies, &sizes[1]);
    size_t peers = 0;
    for (struct pair *other = p; other < c->pair + c->pairs; other++) {
        if (!shares_row(p, other))
            continue;
        other->is_shown = true;
        fprintf(asked, "%s%s", peers ? ", " : "", other->peer_name);
        fputs(peers++ ? "; " : "", answered);
        replies_put(other, answered);
    }
    request_put(c, p, asked);
    fclose(asked);
    fclose(answered);

    assert(peers && out->rows + 2 <= REPEAT_ROWS);
    const char *name = step_node_name(&c->names, p->node);
    repeat_row_add(out, name, p->need, series_of(p)->count, "sent %s", request)->at = event_of(series_of(p));
    const struct last_exchange *x = p->exchange;
    struct repeat_row *row = x->request.type == RAFT_OTHER ? NULL : repeat_row_add(out, "", p->need, 1, "%s", replies);
    if (row && peers == 1 && p->state == EXCHANGE_REPEATS)
        row->at = event_of(x->reply.success ? &x->accepted : &x->refused);
    free(request);
    free(replies);
}

void repeats_of_messages(struct repeats *out, const struct verdict *v)
{
    if (!v->last_steps)
        return;
    struct choice c = {
        v, {v->model, v->process, v->processes}, stall_span_find(v), verdict_has_stalled(v), .end = nodes_end(v)};
    const struct raft_cluster *cluster = stalled_cluster(v);
    for (size_t i = 0; cluster && i < v->model->nodes; i++) {
        if (node_is_listed(v, i, cluster))
            pairs_add(&c, (int)i);
    }
    if (c.pairs)
        qsort(c.pair, c.pairs, sizeof *c.pair, most_telling_first);
    for (struct pair *p = c.pair; p < c.pair + c.pairs; p++) {
        if (!p->is_shown && out->rows + 2 <= REPEAT_ROWS)
            pair_describe(out, &c, p);
        out->left_out += !p->is_shown;
    }
    free(c.pair);
}
