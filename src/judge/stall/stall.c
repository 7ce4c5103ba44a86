/* Chooses the stalls that are worth reporting, and reads the run again for their evidence. */
#include "stall/stall.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "simulate/simulate.h"
#include "sources/probed.h"
#include "stall/stall_inquiry.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define EXAMINED_MOST 12
#define LOSSES_EXAMINED 3
#define PAST_EXAMINED 2
#define LONG_AGO (5 * PROGRESS_SECOND)
#define RESTART_SLACK (5 * PROGRESS_SECOND)    /* around a start or a stop, in which an election is expected */
#define RESTART_LONGEST (15 * PROGRESS_SECOND) /* A longer outage is no normal part of a restart. */

/* A period whose cause is looked for. */
struct suspect {
    struct stall stall;
    struct stall_evidence evidence;
    bool is_confirmed;
};

struct search {
    struct conclusion *conclusion;
    const struct run *run;
    struct stalls *out;
    struct stall_periods periods;
    struct suspect *suspect;
    size_t suspects;
    bool wants_past; /* also the lost leaders that are too old to be a cause */
    bool is_sorted;  /* The suspects are in the order of their importance. */
};

static uint64_t length_of(const struct stall_period *p)
{
    return p->to - p->from;
}

/* ---- the part of a period in which nothing changed from outside ---- */

static bool is_change(const struct stall_inquiry *q, const struct incident *i)
{
    const struct stall_period *p = &q->stall->period;
    if (i->kind > INCIDENT_FAULT)
        return false;
    if (i->kind == INCIDENT_FAULT && (p->kind != STALL_MEMBER || !*i->text))
        return true;

    for (int n = 0; (size_t)n < q->model->nodes; n++) {
        const bool matters = p->kind != STALL_MEMBER || n == p->member || n == p->reign.leader;
        if (matters && stall_model_node(q, n)->cluster == p->cluster &&
            incident_is_of(i, raft_node_process_name(q->model, (int)n, i->at.time)))
            return true;
    }
    return false;
}

static uint64_t change_before(const struct stall_inquiry *q, uint64_t time)
{
    uint64_t latest = q->stall->period.from;
    for (size_t n = 0; n < q->incidents->count; n++) {
        const struct incident *i = &q->incidents->item[n];
        const uint64_t change = i->until < time ? i->until : i->at.time;
        if (change < time && change > latest && is_change(q, i))
            latest = change;
    }
    return latest;
}

/* What still held at the end explains a stall best. If that part is short, the longest part is taken. */
static struct stall_window steady_window(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    struct stall_window best = {change_before(q, p->to), p->to};
    if (best.to - best.from >= STALL_LASTING || p->is_quiet || p->kind == STALL_MEMBER)
        return best;

    for (uint64_t to = best.from; to > p->from;) {
        const uint64_t from = change_before(q, to);
        if (to - from > best.to - best.from)
            best = (struct stall_window){from, to};
        to = from;
    }
    return best;
}

/* A leader inside a test program has no process that ends. When it is shut down, it closes its listening socket. */
static void period_cut_at_shutdown(const struct stall_inquiry *q)
{
    struct stall_period *p = &q->stall->period;
    if (p->kind != STALL_NO_COMMIT || !p->is_open || length_of(p) >= STALL_LASTING)
        return;
    const uint64_t closed = stall_listener_closed(q, stall_model_node(q, p->reign.leader)->id, p->to);
    if (closed)
        p->to = MAX(p->from, closed);
}

void stall_evidence_prepare(const struct stall_inquiry *q, struct stall_evidence *e)
{
    period_cut_at_shutdown(q);
    stall_ending_narrow(q);
    const struct stall_period *p = &q->stall->period;
    const bool is_loss = p->kind == STALL_LEADER_LOST || p->kind == STALL_UNSTABLE;
    struct stall_window w = is_loss ? (struct stall_window){p->reign.begin.time, p->reign_end} : steady_window(q);
    if (!is_loss && !p->is_open && w.to == p->to) /* leave out the messages that ended the stall */
        w.to -= (w.to - w.from) / 10;
    *e = (struct stall_evidence){.cluster = p->cluster, .from = w.from, .to = w.to, .reign = p->reign};
}

/* A short time without a leader may be only the last of many. */
static void add_last_ending(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    if (p->leader_is_down || p->follows_restart)
        return;
    if (length_of(p) >= STALL_LASTING || !stall_add_disruptor(q))
        stall_add_ending(q);
}

bool stall_explain(const struct stall_inquiry *q)
{
    /* A series of faults that is over has no single cause, and the timeline shows it better. */
    struct stall *s = q->stall;
    const bool is_past = !s->period.is_open && !s->is_failure && s->period.kind <= STALL_NO_COMMIT;
    if (is_past && 2 * (q->evidence->to - q->evidence->from) < length_of(&s->period))
        return false;

    struct stall_window silence = stall_evidence_window(q);
    struct stall_outcome outcome;
    switch (s->period.kind) {
    case STALL_NO_LEADER: outcome = stall_explain_no_leader(q); break;
    case STALL_NO_COMMIT: outcome = stall_explain_no_commit(q); break;
    case STALL_MEMBER: outcome = stall_explain_member(q); break;
    default: outcome = stall_explain_loss(q, &silence); break;
    }
    if (!outcome.is_stall)
        return false;

    s->class = outcome.class;
    s->shape = outcome.class ? outcome.shape : SHAPE_NONE;
    s->is_injected = outcome.is_injected;
    if (s->period.kind == STALL_NO_LEADER)
        add_last_ending(q);
    stall_follow(q, silence);
    return true;
}

/* A leader that is not seen may still work, and a new term or two may be its own. */
bool stall_is_unfounded(const struct stall *s, const struct raft_model *m)
{
    const struct stall_period *p = &s->period;
    const bool has_lost_leader = p->leader_is_down || p->reign.is_end_stated;
    const bool is_shown = s->class || has_lost_leader || p->elections.count >= STALL_ELECTIONS;
    return p->kind == STALL_NO_LEADER && !m->messages && !is_shown;
}

bool stall_may_be_deadlock(const struct stall *s)
{
    switch (s->class) {
    case RAFT_L02:
    case RAFT_L03:
    case RAFT_L13:
    case RAFT_L14:
    case RAFT_L15:
    case RAFT_L16: return false;
    default: break;
    }
    switch (s->shape) {
    case SHAPE_ADDRESS:
    case SHAPE_BIND:
    case SHAPE_FORMER_ID:
    case SHAPE_NO_NODE:
    case SHAPE_OTHER_CLUSTER:
    case SHAPE_WRITE: return false;
    default: return !s->is_injected;
    }
}

void stall_add_deadlock(struct stall *s, const char *node, const char *title)
{
    for (struct reason *r = s->cause.item; r < s->cause.item + s->cause.count; r++)
        r->is_hidden |= r->kind == REASON_NEW_PROGRAM;
    reasons_add(&s->cause, (struct reason){.kind = REASON_DEADLOCK, .node = node, .text = title});
    reasons_move(&s->cause, s->cause.count - 1, 0);
    s->class = RAFT_L17;
    s->shape = reasons_shape(&s->cause, 0);
}

void stall_fini(struct stall *s)
{
    reasons_fini(&s->headline);
    reasons_fini(&s->cause);
}

/* ---- examining ---- */

static struct stall stall_of(const struct search *s, const struct stall_period *p)
{
    struct stall stall = {.period = *p, .link = LINK_ITSELF, .evidence = CLAIM_SEEN};
    reasons_init(&stall.headline, s->run->process, s->run->processes, s->out->begin);
    reasons_init(&stall.cause, s->run->process, s->run->processes, s->out->begin);
    return stall;
}

static struct stall_inquiry inquiry_of(const struct search *s, struct stall *stall,
                                       const struct stall_evidence *evidence)
{
    return (struct stall_inquiry){s->conclusion->model,
                                  s->run->process,
                                  s->run->processes,
                                  &s->conclusion->progress,
                                  s->conclusion->incidents,
                                  evidence,
                                  stall,
                                  s->conclusion->former.has_late_moment};
}

static bool is_outage(const struct stall_period *p)
{
    return p->is_open && !p->is_quiet && p->kind != STALL_MEMBER;
}

/* A server may have many groups that are only idle. They must not displace the one that is stuck. */
static struct suspect *suspect_place(struct search *s, const struct stall_period *p)
{
    if (s->suspects < EXAMINED_MOST)
        return ARRAY_ADD(s->suspect, s->suspects);
    for (size_t i = s->suspects; is_outage(p) && i-- > 0;) {
        if (!is_outage(&s->suspect[i].stall.period))
            return &s->suspect[i];
    }
    return NULL;
}

static struct suspect *suspect_add(struct search *s, const struct stall_period *p, bool is_failure)
{
    struct suspect *suspect = suspect_place(s, p);
    if (!suspect)
        return NULL;
    *suspect = (struct suspect){.stall = stall_of(s, p)};
    suspect->stall.is_failure = is_failure;
    const struct stall_inquiry q = inquiry_of(s, &suspect->stall, NULL);
    stall_evidence_prepare(&q, &suspect->evidence);
    return suspect;
}

static void suspects_examine(struct search *s)
{
    struct raft_observer observer[EXAMINED_MOST];
    const struct raft_reading reading = {s->run, observer, s->suspects, .skip_rules = true,
                                         .like = s->conclusion->model};
    for (size_t i = 0; i < s->suspects; i++)
        observer[i] = stall_evidence_observer(&s->suspect[i].evidence);

    struct raft_model *again = s->suspects ? raft_read(&reading, NULL) : NULL;
    for (size_t i = 0; again && i < s->suspects; i++) {
        const struct stall_inquiry q = inquiry_of(s, &s->suspect[i].stall, &s->suspect[i].evidence);
        s->suspect[i].is_confirmed = stall_explain(&q);
        s->conclusion->has_unlinked_stall |= q.stall->is_idle_transfer;
    }
    raft_model_destroy(again);
}

/* ---- a run that failed ---- */

/* Signals show the start of a teardown earlier than the ends of the processes do. */
static void periods_cut_at_teardown(struct search *s)
{
    struct conclusion *c = s->conclusion;
    const struct incidents *incidents = conclusion_incidents(c, s->run);
    if (!incidents->has_teardown)
        return;
    free(s->periods.period);
    stall_periods_find(&s->periods, &c->progress, c->model, MIN(incidents->end, MIN(c->progress.until, c->end)));
}

/* A leader that commits nothing may be idle. Only its system calls show that it waits for its disk. */
static void periods_add_disks(struct search *s, uint64_t shortest)
{
    struct conclusion *c = s->conclusion;
    for (size_t i = 0; i < c->progress.clusters; i++) {
        if (!c->progress.cluster[i].members)
            continue;
        uint64_t end = stall_cluster_end(&c->progress, c->model, i, MIN(c->progress.until, c->end));
        bool is_stuck = false;
        for (const struct stall_period *p = s->periods.period; p < s->periods.period + s->periods.count; p++)
            is_stuck |= p->cluster == i && p->is_open && !p->is_quiet;
        if (is_stuck || !stall_leader_is_idle(&c->progress.cluster[i], end, shortest))
            continue;

        end = MIN(end, conclusion_incidents(c, s->run)->end);
        const struct stall_inquiry q = inquiry_of(s, NULL, NULL);
        struct stall_period p;
        if (stall_disk_period(&q, i, end, &p))
            *ARRAY_ADD(s->periods.period, s->periods.count) = p;
    }
}

/* Probes name a cluster after its test. A subtest may use the cluster of its parent, and the other way round. */
static bool is_of_failed_test(const struct conclusion *c, const struct raft_cluster *cluster)
{
    const size_t length = strlen(cluster->id);
    for (size_t i = 0; length && i < c->failure.items; i++) {
        const char *test = c->failure.item[i].test;
        const size_t shorter = MIN(length, strlen(test));
        const char *longer = shorter == length ? test : cluster->id;
        const bool ends_there = !longer[shorter] || longer[shorter] == '/' || length == sizeof cluster->id - 1;
        if (shorter && !strncmp(test, cluster->id, shorter) && ends_there)
            return true;
    }
    return false;
}

/* A test program may run many clusters. The failure belongs to those of the failed test, or else to the last ones. */
static bool is_recent(const struct search *s, const struct stall_period *p)
{
    const struct conclusion *c = s->conclusion;
    for (size_t i = 0; i < c->model->clusters && !is_of_failed_test(c, &c->model->cluster[p->cluster]); i++) {
        if (is_of_failed_test(c, &c->model->cluster[i]))
            return false;
    }

    const uint64_t end = MIN(c->progress.until, c->end);
    const uint64_t own_end = stall_cluster_end(&c->progress, c->model, p->cluster, end);
    for (size_t i = 0; i < c->progress.clusters; i++) {
        const bool is_rival =
            is_of_failed_test(c, &c->model->cluster[i]) == is_of_failed_test(c, &c->model->cluster[p->cluster]);
        if (is_rival && c->progress.cluster[i].first > own_end && c->progress.cluster[i].reigns)
            return false;
    }
    return true;
}

static bool is_lasting(const struct stall_period *p)
{
    return length_of(p) >= STALL_LASTING || p->elections.count >= STALL_ELECTIONS || p->kind == STALL_UNSTABLE;
}

/* An election that ended long before the failure is not its cause. */
static bool is_long_ago(const struct search *s, const struct stall_period *p)
{
    const struct conclusion *c = s->conclusion;
    return p->kind == STALL_LEADER_LOST && p->next.term &&
           p->next.begin.time + LONG_AGO < MIN(c->progress.until, c->end);
}

/* Only the last transfer is examined, so that transfers displace no other loss. A workload asks for its transfers. */
static bool is_routine_loss(const struct search *s, const struct stall_period *p)
{
    const struct progress_cluster *cluster = &s->conclusion->progress.cluster[p->cluster];
    const bool is_last = !p->next.term || p->next.term == cluster->reign[cluster->reigns - 1].term;
    if (p->reign.is_transferred)
        return !is_last || s->conclusion->verdict.promise;
    return p->leader_is_down && p->next.term; /* That is what a failover test intends. */
}

/* The test may compare the leader or the term only at its end. */
static bool is_complained_of(const struct search *s, const struct stall_period *p)
{
    return link_of_stall(s->conclusion, s->run, &(struct stall){.period = *p}) == LINK_MESSAGE;
}

static void suspect_failure(struct search *s)
{
    const struct conclusion *c = s->conclusion;
    const bool ran_out_of_time =
        c->failure.command.end == FAILURE_END_TIMEOUT || c->exit_status == CONCLUSION_TIMED_OUT;
    size_t losses = 0;
    size_t past = 0;
    for (size_t i = s->periods.count; i-- > 0;) {
        const struct stall_period *p = &s->periods.period[i];
        if (p->is_open && is_recent(s, p))
            suspect_add(s, p, ran_out_of_time || is_lasting(p) || p->kind == STALL_MEMBER || p->loop.rounds);
    }

    for (size_t i = s->periods.count; i-- > 0;) {
        const struct stall_period *p = &s->periods.period[i];
        if (p->is_open || !is_recent(s, p) || (is_long_ago(s, p) && !s->wants_past && !is_complained_of(s, p)))
            continue;
        if (p->kind == STALL_LEADER_LOST && !is_routine_loss(s, p) && losses++ < LOSSES_EXAMINED)
            suspect_add(s, p, false);
        else if (p->kind != STALL_LEADER_LOST && (p->kind == STALL_NO_COMMIT || is_lasting(p)) &&
                 past++ < PAST_EXAMINED)
            suspect_add(s, p, false);
    }
}

/* Servers that were stopped did not fail, unless their cluster was stuck. An election may be under way by chance. */
static void suspect_stop(struct search *s)
{
    for (size_t i = s->periods.count; i-- > 0;) {
        const struct stall_period *p = &s->periods.period[i];
        if (p->is_open && is_recent(s, p) && is_lasting(p))
            suspect_add(s, p, true);
    }
}

/* The leader may have been asked to step down, and DRD does not see that. */
static bool is_unforced(const struct stall *stall)
{
    const bool is_unexplained = stall->period.kind == STALL_LEADER_LOST && !stall->class;
    return is_unexplained && stall->cause.count && stall->cause.item[0].kind == REASON_UNFORCED;
}

static void stall_link(struct search *s, struct stall *stall)
{
    struct conclusion *c = s->conclusion;
    if (c->former.has_late_moment)
        return;
    stall->link = link_of_stall(c, s->run, stall);
    if (stall->link && !is_unforced(stall) && !is_long_ago(s, &stall->period))
        return;
    c->has_unlinked_stall |= stall->is_failure;
    stall->evidence = CLAIM_POSSIBLE;
    stall->is_failure = false;
}

static void suspects_link(struct search *s)
{
    for (struct suspect *x = s->suspect; x < s->suspect + s->suspects; x++) {
        if (!x->is_confirmed)
            continue;
        stall_link(s, &x->stall);
        const bool is_handover = is_unforced(&x->stall) && x->stall.period.next.term;
        /* Tests of an own Raft cut their network all the time, and a guess does not see that. */
        const bool is_guessed = verdict_is_guessed(&s->conclusion->verdict);
        x->is_confirmed =
            x->stall.link || !(is_handover || is_guessed || stall_is_unfounded(&x->stall, s->conclusion->model));
    }
}

/* Lower is more important. A node that founded its own cluster has no leader there, but that is not the news. */
static unsigned rank_of_kind(const struct stall *stall)
{
    if (stall->is_failure && stall->period.is_timeless)
        return STALL_KINDS;
    if (stall->is_failure)
        return stall->class == RAFT_L13 ? 0 : 1 + stall->period.kind;
    if (stall->period.is_open && stall->period.kind != STALL_MEMBER)
        return 1 + STALL_KINDS;
    if (!stall->class || stall->class == RAFT_L16)
        return 4 + STALL_KINDS;
    return 2 + STALL_KINDS + stall->is_injected;
}

static unsigned rank_of(const struct search *s, const struct stall *stall)
{
    if (s->is_sorted)
        return 0;
    const unsigned doubts = (stall->evidence == CLAIM_POSSIBLE) + is_long_ago(s, &stall->period);
    return rank_of_kind(stall) + doubts * (5 + STALL_KINDS);
}

static bool stops_named_group(const struct raft_model *m, const struct stall_period *p)
{
    return m->cluster[p->cluster].named_group && p->is_open && p->kind != STALL_MEMBER;
}

/* A stall that explains the failure stands alone, but for other members that are left behind, and other groups that are
 * stuck. */
static bool adds_to(const struct search *s, const struct stall *stall)
{
    for (size_t i = 0; i < s->out->count; i++) {
        const struct stall *before = &s->out->item[i];
        if (stall->period.cluster != before->period.cluster && stops_named_group(s->conclusion->model, &stall->period))
            continue;
        const bool is_other_member = stall->period.kind == STALL_MEMBER && before->period.kind == STALL_MEMBER &&
                                     stall->period.member != before->period.member && stall->period.member >= 0 &&
                                     before->period.member >= 0;
        if (before->is_failure && !(stall->is_failure && is_other_member))
            return false;
        if (stall->period.kind == before->period.kind && !is_other_member)
            return false;
        if (before->period.kind == STALL_NO_LEADER && stall->period.leader_is_down)
            return false;
    }
    return true;
}

static void suspects_report(struct search *s)
{
    for (;;) {
        struct suspect *best = NULL;
        for (struct suspect *x = s->suspect; x < s->suspect + s->suspects; x++) {
            if (x->is_confirmed && (!best || rank_of(s, &x->stall) < rank_of(s, &best->stall)))
                best = x;
        }
        if (!best || s->out->count == STALLS_TOLD)
            return;
        best->is_confirmed = false;
        if (!adds_to(s, &best->stall))
            continue;
        s->out->item[s->out->count++] = best->stall;
        best->stall = (struct stall){0}; /* its reasons have moved */
    }
}

static void report_split(struct search *s)
{
    struct conclusion *c = s->conclusion;
    if (s->out->count || c->progress.clusters < 2)
        return;
    const uint64_t end = MIN(conclusion_incidents(c, s->run)->end, MIN(c->progress.until, c->end));
    s->out->item[0] = stall_of(s, &(struct stall_period){0});
    const struct stall_inquiry q = inquiry_of(s, &s->out->item[0], NULL);
    if (stall_explain_split(&q, end))
        stall_link(s, &s->out->item[s->out->count++]);
}

/* ---- a run that passed ---- */

static bool has_fault_in_force(const struct incidents *incidents, uint64_t time)
{
    for (size_t n = 0; n < incidents->count; n++) {
        const struct incident *i = &incidents->item[n];
        const bool slows =
            i->fault == FAULT_DISK || i->fault == FAULT_LOSE || i->fault == FAULT_DELAY || i->fault == FAULT_LATE;
        if (i->kind == INCIDENT_FAULT && slows && i->at.time <= time && i->until > time)
            return true;
    }
    return false;
}

static bool may_miss_recovery(const struct search *s, const struct stall_period *p)
{
    const uint64_t last_commit = s->conclusion->progress.cluster[p->cluster].commit_time;
    if (p->kind == STALL_UNSTABLE && p->to < last_commit + s->out->recovery)
        return false;
    return s->out->recovery && !p->is_quiet && p->kind != STALL_LEADER_LOST && length_of(p) >= s->out->recovery;
}

static void suspect_recovery(struct search *s)
{
    bool has_any = false;
    for (size_t i = 0; i < s->periods.count; i++)
        has_any |= may_miss_recovery(s, &s->periods.period[i]);
    if (!has_any)
        return;

    periods_cut_at_teardown(s);
    for (size_t i = 0; i < s->periods.count; i++) {
        struct stall stall = {.period = s->periods.period[i]};
        const struct stall_inquiry q = inquiry_of(s, &stall, NULL);
        if (!may_miss_recovery(s, &stall.period))
            continue;
        const uint64_t healed = change_before(&q, stall.period.to);
        if (stall.period.to - healed >= s->out->recovery && !has_fault_in_force(q.incidents, healed))
            suspect_add(s, &stall.period, true);
    }

    suspects_examine(s);
    for (struct suspect *x = s->suspect; x < s->suspect + s->suspects; x++) {
        const bool is_loop = x->stall.class == RAFT_L14 || x->stall.class == RAFT_L15;
        x->is_confirmed &= !x->stall.is_injected && (x->stall.period.kind != STALL_MEMBER || is_loop);
        x->stall.is_failure = true;
    }
    suspects_report(s);
}

static int by_length(const void *a, const void *b)
{
    const uint64_t x = length_of(a);
    const uint64_t y = length_of(b);
    return NUMBER_ORDER(y, x);
}

/* The longest stalls, without their causes: a healthy run is not read twice. */
static void report_briefly(struct search *s)
{
    s->out->is_brief = true;
    if (s->periods.count)
        qsort(s->periods.period, s->periods.count, sizeof *s->periods.period, by_length);
    for (size_t i = 0; i < s->periods.count; i++) {
        const struct stall_period *p = &s->periods.period[i];
        if (p->kind > STALL_NO_COMMIT || p->is_quiet || length_of(p) < STALL_LASTING)
            continue;
        if (s->out->count == STALLS_TOLD) {
            s->out->more++;
            continue;
        }
        struct stall *stall = &s->out->item[s->out->count++];
        *stall = stall_of(s, p);
        const struct stall_inquiry q = inquiry_of(s, stall, NULL);
        stall_add_period(&q);
    }
}

/* ---- all ---- */

static uint64_t recovery_read(struct store *store)
{
    char seconds[24] = "";
    store_fact(store, SIMULATE_RECOVERY_FACT, seconds, sizeof seconds);
    return MIN(strtoull(seconds, NULL, 10), UINT32_MAX) * PROGRESS_SECOND;
}

/* The same processes are members of many groups, so their names do not tell which group is stuck. */
static void groups_name(struct stalls *all, const struct raft_model *m)
{
    for (struct stall *s = all->item; s < all->item + all->count; s++) {
        const struct raft_cluster *cluster = &m->cluster[s->period.cluster];
        if (cluster->named_group && *cluster->id)
            reasons_add(&s->headline, (struct reason){.kind = REASON_GROUP, .text = cluster->id, .continues = true});
    }
}

static void report_simulation(struct stalls *all, const struct conclusion *c)
{
    while (all->count > (all->is_brief ? 0 : STALLS_TOLD - 1))
        stall_fini(&all->item[--all->count]);
    all->is_brief = false;
    memmove(all->item + 1, all->item, all->count++ * sizeof *all->item);
    all->item[0] = (struct stall){.period = {.kind = STALL_SIMULATION, .from = c->end, .to = c->end, .is_open = true},
                                  .is_failure = true,
                                  .link = LINK_ITSELF,
                                  .evidence = CLAIM_SEEN};
    reasons_add(&all->item[0].headline, (struct reason){.kind = REASON_SIMULATION_ENDED, .text = c->world_end});
}

static void suspects_clear(struct search *s)
{
    for (size_t i = 0; i < s->suspects; i++) {
        stall_evidence_fini(&s->suspect[i].evidence);
        stall_fini(&s->suspect[i].stall);
    }
    free(s->suspect);
    s->suspect = NULL;
    s->suspects = 0;
}

/* Returns s->out, or NULL if it is empty. */
static struct stalls *search_end(struct search *s)
{
    suspects_clear(s);
    free(s->periods.period);
    if (s->out->count)
        return s->out;
    free(s->out);
    return NULL;
}

struct stalls *stalls_find(struct conclusion *c, const struct run *run, bool wants_past)
{
    /* The part of the run that is missing may be the progress. */
    if (!conclusion_is_complete(c) && !conclusion_is_live(c) && !*c->world_end)
        return NULL;

    const bool is_stopped = c->failure.stop == STOP_SERVERS;
    struct search s = {.conclusion = c, .run = run, .out = xcalloc(1, sizeof *s.out), .wants_past = wants_past};
    s.out->begin = store_processes_begin(run->process, run->processes);
    stall_periods_find(&s.periods, &c->progress, c->model, MIN(c->progress.until, c->end));
    if (conclusion_is_red(c) || is_stopped) {
        if (s.periods.count)
            periods_cut_at_teardown(&s);
        periods_add_disks(&s, is_stopped ? STALL_LASTING : STALL_SHORTEST);
        (is_stopped ? suspect_stop : suspect_failure)(&s);
        suspects_examine(&s);
        suspects_link(&s);
        suspects_report(&s);
    } else if (s.periods.count) {
        s.out->recovery = recovery_read(run->store);
        suspect_recovery(&s);
    }
    if (conclusion_is_red(c) || is_stopped)
        report_split(&s);
    if (s.periods.count && !conclusion_is_red(c) && !s.out->count)
        report_briefly(&s);
    groups_name(s.out, c->model);
    if (*c->world_end)
        report_simulation(s.out, c);
    return search_end(&s);
}

static bool is_stuck_at_end(const struct search *s, const struct stall_period *p, bool has_test)
{
    const struct conclusion *c = s->conclusion;
    if (!p->is_open || length_of(p) < STALL_LASTING || !is_recent(s, p))
        return false;
    if (p->kind == STALL_MEMBER) /* A violation leaves members behind, and says more than that. */
        return !has_test && !c->verdict.finding;

    if (p->kind == STALL_UNSTABLE && has_test && c->verdict.finding) /* Tests provoke violations by changing leaders. */
        return false;

    /* A hook shows that leaders were lost, but not the partitions that a script has made for that. */
    const bool is_only_watched = c->verdict.record.is_watched && !c->model->messages;
    if (p->kind == STALL_UNSTABLE && is_only_watched && !conclusion_is_red(c))
        return false;

    /* A test with probed nodes may have cut a network of its own, which DRD does not see. */
    const char *protocol = c->model->cluster[p->cluster].protocol;
    const bool is_probed = protocol && text_is(protocol, PROBED_PROTOCOL);
    return !has_test || conclusion_is_red(c) || (!p->is_quiet && !is_probed);
}

/* ---- trouble that is over, in a run without a test ---- */

/* When the cluster did not work. The period of a lost leader is its reign. */
static struct stall_window outage_of(const struct stall_period *p)
{
    if (p->kind == STALL_LEADER_LOST)
        return (struct stall_window){p->to, MAX(p->to, p->next.begin.time)};
    return (struct stall_window){p->from, p->to};
}

static int by_outage(const void *a, const void *b)
{
    const struct stall_window x = outage_of(a);
    const struct stall_window y = outage_of(b);
    return NUMBER_ORDER(y.to - y.from, x.to - x.from);
}

/* After a stop signal, a leader may step down long before it exits. A crash is no restart. */
static bool is_part_of_restart(const struct search *s, const struct stall_period *p)
{
    struct conclusion *c = s->conclusion;
    const struct stall_window w = outage_of(p);
    if (w.to - w.from >= RESTART_LONGEST)
        return false;

    const struct incidents *all = conclusion_incidents(c, s->run);
    for (const struct incident *i = all->item; i < all->item + all->count; i++) {
        const bool is_stop = i->kind == INCIDENT_END && (i->was_told_to_stop || i->signal);
        const bool is_leader =
            p->reign.leader >= 0 && incident_is_of(i, raft_node_process_name(c->model, p->reign.leader, i->at.time));
        const uint64_t latest = w.from + (is_stop && is_leader ? RESTART_LONGEST : 0);
        if ((is_stop || i->kind == INCIDENT_START) && i->at.time + RESTART_SLACK >= w.from && i->at.time <= latest)
            return true;
    }
    return false;
}

static bool is_past_trouble(const struct search *s, const struct stall_period *p)
{
    if (p->is_open || p->is_quiet || !p->reign.term)
        return false;
    const bool is_loss = p->kind == STALL_LEADER_LOST && !p->leader_is_down && !p->reign.is_transferred;
    const bool is_stall = p->kind == STALL_NO_COMMIT || (p->kind == STALL_NO_LEADER && is_lasting(p));
    return (is_loss || is_stall) && !is_part_of_restart(s, p);
}

/* The operator had a reason to record, and no test names it. The longest outage comes first. */
static void report_past(struct search *s)
{
    suspects_clear(s);
    s->is_sorted = true;
    qsort(s->periods.period, s->periods.count, sizeof *s->periods.period, by_outage);
    for (size_t i = 0; i < s->periods.count && s->suspects < EXAMINED_MOST; i++) {
        if (is_past_trouble(s, &s->periods.period[i]))
            suspect_add(s, &s->periods.period[i], false);
    }
    suspects_examine(s);
    for (struct suspect *x = s->suspect; x < s->suspect + s->suspects; x++)
        x->is_confirmed &= !is_unforced(&x->stall);
    suspects_report(s);
}

/* Servers in production do not fail: somebody stops them. A test that passed has intended the faults that it injected.
 */
void stalls_explain_end(struct conclusion *c, const struct run *run)
{
    struct stalls *brief = c->verdict.stalls;
    const bool is_merged = run->processes && run->process[run->processes - 1].host;
    const bool is_red = conclusion_is_red(c);
    const bool is_stopped = c->failure.stop == STOP_SERVERS;
    const bool has_test = !is_merged && !conclusion_is_live(c) && !(is_stopped && c->verdict.finding);
    const bool is_known = conclusion_is_complete(c) || conclusion_is_live(c);
    if (!is_known || (brief && !brief->is_brief))
        return;
    if (c->verdict.finding ? c->verdict.has_inside_faults || c->verdict.exhaustion : is_red)
        return;

    struct search s = {.conclusion = c, .run = run, .out = xcalloc(1, sizeof *s.out)};
    s.out->begin = store_processes_begin(run->process, run->processes);
    stall_periods_find(&s.periods, &c->progress, c->model, MIN(c->progress.until, c->end));
    if (is_red && s.periods.count)
        periods_cut_at_teardown(&s);
    if (!has_test || is_red)
        periods_add_disks(&s, STALL_LASTING);
    for (const struct stall_period *p = s.periods.period; p < s.periods.period + s.periods.count; p++) {
        if (!is_stuck_at_end(&s, p, has_test))
            continue;
        conclusion_incidents(c, run);
        suspect_add(&s, p, false);
    }
    suspects_examine(&s);
    for (struct suspect *x = s.suspect; x < s.suspect + s.suspects; x++)
        x->is_confirmed &= !has_test || is_red || !x->stall.is_injected;
    if (is_red)
        suspects_link(&s);
    suspects_report(&s);
    const bool looks_back = (!has_test || is_stopped) && !c->verdict.finding && !s.out->count && s.periods.count;
    if (looks_back)
        report_past(&s);
    s.out->has_no_test = !has_test || looks_back;
    groups_name(s.out, c->model);

    struct stalls *explained = search_end(&s);
    if (!explained)
        return;
    stalls_free(brief);
    c->verdict.stalls = explained;
}

void stalls_free(struct stalls *all)
{
    for (size_t i = 0; all && i < all->count; i++)
        stall_fini(&all->item[i]);
    free(all);
}

const struct stall *stalls_failure(const struct stalls *all)
{
    return all && all->count && all->item[0].is_failure ? &all->item[0] : NULL;
}

const char *stall_kind_id(const struct stall *s)
{
    static const char *const ids[STALL_KINDS] = {
        [STALL_NO_LEADER] = "no_leader", [STALL_NO_COMMIT] = "no_commit",     [STALL_UNSTABLE] = "unstable",
        [STALL_MEMBER] = "member",       [STALL_LEADER_LOST] = "leader_lost", [STALL_SIMULATION] = "simulation",
    };
    return ids[s->period.kind];
}
