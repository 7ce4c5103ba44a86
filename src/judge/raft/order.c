#include "raft/order.h"

#include <assert.h>
#include <stdlib.h>

#include "drd/drd.h"
#include "flow/flow.h"
#include "raft/rule.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"

#define RECORDED_LAG_NS 2000000 /* the shim's STAMP_INTERVAL */
#define SIMULATED_LAG_NS 50000  /* the same, from 0.3.0 on */
#define LATE_LINE_NS 50000000   /* A node may show its step after it has sent the message: see WATCH_STEP_NS. */

enum news { NEWS_OF_TERM, NEWS_OF_ENTRY, NEWS_KINDS };

/* How the nodes of one cluster learned of new terms, or of new entries. */
struct spread {
    uint64_t latest, since; /* the highest term or index, and when a node first showed it */
    size_t with_bytes, without_bytes;
};

struct suspect {
    struct raft_break *rule_break;
    uint64_t time; /* 0: its event has not come yet */
    bool is_close; /* A later fact of another process may have come first. */
};

struct survey {
    const struct raft_reading *reading;
    const struct raft_model *model;
    uint64_t lag;
    struct map arrivals; /* by process: when it last got bytes from another recorded process */
    struct spread (*spread)[NEWS_KINDS];
    struct suspect *suspect;
    size_t suspects;
};

static bool counts_copies(const struct raft_break *b)
{
    return b->class == RAFT_T07 || b->class == RAFT_T09;
}

/* Some programs set their vote to the leader, and that is no vote. */
static bool precedes_leader(const struct raft_break *b)
{
    return b->class == RAFT_T01 || b->class == RAFT_T04;
}

/* These rules say that other nodes had not done something yet. The rest hold in any order. */
static bool needs_order(const struct raft_break *b)
{
    return b->class == RAFT_T02 || counts_copies(b) || precedes_leader(b);
}

static void arrival_see(void *survey, const struct flow_at *at, uint32_t sender)
{
    if (sender != at->process && at->time)
        map_put(&((struct survey *)survey)->arrivals, at->process, (void *)(uintptr_t)at->time);
}

static void spread_see(struct survey *s, struct spread *spread, const struct raft_fact *f, uint64_t value,
                       bool is_taken)
{
    if (value > spread->latest) {
        spread->latest = value;
        spread->since = f->time;
    }
    if (!is_taken || value < spread->latest)
        return;
    const uint64_t arrival = (uintptr_t)map_get(&s->arrivals, f->process);
    if (arrival && arrival + LATE_LINE_NS >= spread->since)
        spread->with_bytes++;
    else
        spread->without_bytes++;
}

static uint32_t host_of(const struct survey *s, uint32_t process)
{
    const struct store_process *p = store_process_find(s->reading->run->process, s->reading->run->processes, process);
    return p ? p->host : 0;
}

static void suspect_see(const struct survey *s, struct suspect *x, const struct raft_observation *seen)
{
    const struct raft_break *b = x->rule_break;
    const struct raft_fact *f = seen->fact;
    if (f->process == b->at.process && f->sequence == b->at.sequence)
        x->time = f->time;
    if (!x->time || x->is_close || f->process == b->at.process || seen->cluster != b->cluster)
        return;
    if (precedes_leader(b) && !(f->kind == RAFT_FACT_ROLE && f->role == DRD_LEADER && f->term == b->term))
        return;
    x->is_close = f->time <= x->time + s->lag || host_of(s, f->process) != host_of(s, b->at.process);
}

static void fact_see(void *survey, const struct raft_observation *seen)
{
    struct survey *s = survey;
    const struct raft_fact *f = seen->fact;
    if (seen->node < 0 || seen->cluster >= s->model->clusters || f->loaded || f->again)
        return;
    for (size_t i = 0; i < s->suspects; i++)
        suspect_see(s, &s->suspect[i], seen);

    const struct raft_node *n = &seen->model->node[seen->node];
    struct spread *spread = s->spread[seen->cluster];
    const bool follows = f->kind == RAFT_FACT_ROLE && f->role == DRD_FOLLOWER;
    if (f->kind == RAFT_FACT_VOTE || f->kind == RAFT_FACT_ROLE)
        spread_see(s, &spread[NEWS_OF_TERM], f, f->term, follows || (*f->peer && !text_is(f->peer, n->id)));
    else if (f->kind == RAFT_FACT_APPEND)
        spread_see(s, &spread[NEWS_OF_ENTRY], f, f->entry.index, n->leading != f->entry.term);
}

static void suspect_judge(const struct survey *s, const struct suspect *x)
{
    struct raft_break *b = x->rule_break;
    assert(b->cluster < s->model->clusters);
    const struct spread *spread = &s->spread[b->cluster][counts_copies(b) ? NEWS_OF_ENTRY : NEWS_OF_TERM];
    if (!x->is_close || spread->without_bytes <= spread->with_bytes)
        return;
    b->harmless = true;
    break_likely(b, DOUBT_ORDER,
                 "the nodes do not talk through recorded sockets or pipes, so the order of their steps is inexact: "
                 "a simulated run would show it");
}

void raft_order_check(const struct raft_reading *reading, struct raft_model *m)
{
    if (m->messages ||
        !store_has(reading->run->store, STORE_STREAMS)) /* A rule about messages needs only its own node. */
        return;
    const bool has_fine_times = store_fact(reading->run->store, STORE_TIMED_SLEEPS_FACT, NULL, 0);
    struct survey s = {reading, m, .lag = has_fine_times ? SIMULATED_LAG_NS : RECORDED_LAG_NS};
    for (struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        if (needs_order(b) && !b->harmless)
            *ARRAY_ADD(s.suspect, s.suspects) = (struct suspect){.rule_break = b};
    }
    if (!s.suspects)
        return;

    s.spread = xcalloc(m->clusters, sizeof *s.spread);
    const struct raft_observer observer = {&s, .see = fact_see};
    const struct raft_reading again = {
        reading->run,       &observer, 1,
        .skip_rules = true, .like = m, .tap = {&s, .arrival = arrival_see, .has_pipes = true}};
    raft_model_destroy(raft_read(&again, NULL));
    for (size_t i = 0; i < s.suspects; i++)
        suspect_judge(&s, &s.suspect[i]);
    map_fini(&s.arrivals);
    free(s.spread);
    free(s.suspect);
}
