/* The policy of a plan's step `inside SEED`: where faults begin, of which kind, and for how long.
 *
 * Faults begin at lines of the library, and more often at lines that run rarely. So an election or a snapshot gets more
 * of them than the heartbeats do. Times are multiples of the election timeout. */
#include "shim/inside.h"

#include "trace/delay.h"

#define LINES 4096
#define PROBES 32
#define WATCHED 400 /* lines; a test runs about a third of them */
#define VISITS_USUAL 256
#define VISITS_MOST 8192 /* for one line in eight, so that faults also begin late in a steady cluster */
#define ROUND_TIMEOUTS 4
#define FAULT_TIMEOUTS 100 /* after inside_view.began_at; then the cluster is left to recover */
#define RARE_VISITS 4
#define LINGERS_MOST 3
#define LINE_FAULTS_MOST 4
#define SERIES_TIMEOUTS 8 /* within which the next shutdown belongs to the same teardown */
#define ONE_IN_COMMON 4   /* how much less often a fault begins at a line that also ran in the round before */
#define ONE_IN_IDLE 4     /* the same between a workload's actions */
#define ACTION_PARTS 4    /* An action counts as recent for this part of a timeout. */

#define SLEEPS (1u << INSIDE_STALL | 1u << INSIDE_PAUSE)

enum draw { DRAW_POLICY = 16, DRAW_WATCH, DRAW_VISITS };

struct line {
    uint32_t key;    /* 0: free */
    uint32_t round;  /* of its latest visit, from 1 */
    uint32_t recent; /* visits in that round */
    uint8_t faults;  /* that began here; each makes the next less likely */
    bool is_common, lingers;
};
static struct line *lines;

static struct {
    uint32_t one_in;        /* rare lines begins a fault */
    uint32_t one_in_others; /* how much less often it does so on a node that is not the leader */
    uint32_t at_a_time;     /* faults */
    uint32_t kinds;         /* a bit for each */
    uint32_t calm;          /* before the first fault, in eighths of a timeout */
    uint32_t rest;          /* timeouts for which the cluster may be left alone after a fault */
    uint64_t resumes_at;    /* after such a rest */
    uint32_t quota, left;   /* faults. Without a limit, they would keep the test from its next step. */
    uint64_t began_at;
    bool has_sequels, sees_leaders;
    uint64_t sequel_from, sequel_until; /* when the next one may begin */
    uint32_t lingers;
    uint64_t lingers_until;
} policy;

static uint64_t below(uint64_t *luck, uint64_t limit)
{
    return splitmix_next(luck) % limit;
}

/* ---- the lines that are watched ---- */

size_t choice_memory(void)
{
    return LINES * sizeof *lines;
}

static struct line *line_find(uint32_t key, bool may_add)
{
    for (unsigned i = 0; i < PROBES; i++) {
        struct line *l = &lines[((key * 0x9e3779b1u >> 16) + i) % LINES];
        if (!l->key && may_add)
            l->key = key;
        if (l->key == key)
            return l;
        if (!l->key)
            break;
    }
    return NULL;
}

static bool is_watched(const struct schedule_point *p)
{
    return p->flags & POINT_BEGINS && line_find(p->key, false);
}

static void line_watch(uint32_t key, bool lingers)
{
    struct line *l = line_find(key, true);
    if (!l)
        return;
    l->lingers |= lingers;
    points_watch(schedule_bucket(key), is_watched);
}

/* Watches one line in `share`, or none if that is 0. Returns how many lines there are. */
static uint32_t ranges_watch(const struct inside_sites *sites, uint32_t share)
{
    uint32_t count = 0;
    for (const struct inside_range *r = sites->range; r < sites->range + sites->ranges; r++) {
        const struct schedule_point *end;
        for (const struct schedule_point *p = points_from(r->start, &end); p < end && p->address < r->end; p++) {
            if (!(p->flags & POINT_FIRST) || !(p->flags & POINT_SAFE))
                continue;
            count++;
            if (share && schedule_draw(schedule->inside.seed, DRAW_WATCH, p->key) % share == 0)
                line_watch(p->key, false);
        }
    }
    return count;
}

/* Each seed leaves out some kinds, since faults of one kind can keep another from having an effect. Stalls get
 * most, since each line makes a different one. */
static void policy_draw(void)
{
    uint64_t luck = schedule_draw(schedule->inside.seed, DRAW_POLICY, 0);
    policy = (__typeof__(policy)){0};
    policy.one_in = 4u << below(&luck, 4);
    policy.one_in_others = 1u << below(&luck, 5);
    policy.quota = 4u << below(&luck, 3);
    policy.at_a_time = below(&luck, 2) ? 1 : 2 + (uint32_t)below(&luck, 2);
    const uint64_t bits = splitmix_next(&luck);
    const uint32_t some = (uint32_t)(bits | bits >> 32); /* three kinds in four */
    const uint32_t families[] = {1u << INSIDE_STALL, SLEEPS, some & ~SLEEPS, some, some | SLEEPS};
    policy.kinds = families[below(&luck, sizeof families / sizeof *families)];
    /* A test may take a fraction of a timeout, or dozens. Faults in every setup would keep it from its real work. */
    const uint32_t calm_least = 1u << below(&luck, 7);
    policy.calm = below(&luck, 5) < 2 ? 0 : calm_least + (uint32_t)below(&luck, calm_least);
    policy.has_sequels = below(&luck, 3);
    policy.rest = below(&luck, 2) ? 0 : 8;
}

void choice_begin(const struct inside_view *view, void *memory)
{
    const struct inside_sites *sites = view->sites;
    lines = memory;
    policy_draw();
    const uint32_t count = ranges_watch(sites, 0);
    ranges_watch(sites, 1 + count / WATCHED);
    if (count < WATCHED) /* A small library needs as many faults as a large one. */
        policy.one_in = 1 + policy.one_in * count / WATCHED;
    for (const struct inside_site *s = sites->site; s < sites->site + sites->sites; s++) {
        policy.sees_leaders |= s->role == INSIDE_LEADS;
        const struct schedule_point *end;
        const struct schedule_point *p = s->role == INSIDE_LINGERS ? points_from(s->address, &end) : NULL;
        if (p && p < end)
            line_watch(p->key, true);
    }
}

uint32_t choice_last_visit(uint32_t key)
{
    if (!lines || !line_find(key, false))
        return 0;
    return schedule_draw(schedule->inside.seed, DRAW_VISITS, key) % 8 ? VISITS_USUAL : VISITS_MOST;
}

/* ---- one fault ---- */

/* A random member of the set; 0 if it is empty. */
static uint32_t node_draw(uint64_t *luck, uint32_t set)
{
    uint32_t chosen = 0;
    uint64_t count = 0;
    for (uint32_t bit = 2; bit; bit <<= 1)
        if (set & bit && below(luck, ++count) == 0)
            chosen = bit;
    return chosen;
}

static enum inside_kind kind_draw(uint64_t *luck, const struct inside_view *view)
{
    uint32_t possible = SLEEPS;
    if (view->has_sockets)
        possible |= 1u << INSIDE_CUT | 1u << INSIDE_HOLD;
    if (view->has_sends)
        possible |= 1u << INSIDE_DROP | 1u << INSIDE_MUTE | 1u << INSIDE_LOSE;

    const uint32_t allowed = possible & policy.kinds ? possible & policy.kinds : possible;
    return (enum inside_kind)__builtin_ctz(node_draw(luck, allowed));
}

/* The victim is often the node that runs the line. In a large cluster it may have company. */
static struct inside_fault fault_draw(uint64_t *luck, const struct inside_view *view, enum inside_kind kind,
                                      uint8_t node)
{
    const uint32_t present = view->recent & (view->recent - 1) ? view->recent : view->nodes;
    if (kind == INSIDE_STALL)
        return (struct inside_fault){kind, 0, 0};

    const uint8_t victim = below(luck, 4) ? node : view->leader;
    uint32_t few = victim && below(luck, 2) ? 1u << victim : node_draw(luck, present);
    const uint32_t second = node_draw(luck, present & ~few);
    const uint32_t third = node_draw(luck, present & ~few & ~second);
    if (present & ~few & ~second & ~third && !below(luck, 4))
        few |= third;
    if (kind == INSIDE_PAUSE)
        return (struct inside_fault){kind, few, 0};

    const uint32_t others = below(luck, 4) ? view->nodes & ~few : second;
    const bool is_inbound = (kind == INSIDE_HOLD || kind == INSIDE_MUTE) && below(luck, 2);
    return (struct inside_fault){kind, is_inbound ? others : few, is_inbound ? few : others};
}

/* Half a timeout to eight, in whole microseconds. An election takes about two. */
static uint64_t length_draw(uint64_t *luck, uint64_t timeout)
{
    static const uint8_t halves[] = {1, 2, 4, 4, 4, 8};
    const uint64_t least = timeout / 2 * halves[below(luck, sizeof halves)];
    return (least + below(luck, least)) / 1000 * 1000;
}

/* A test ends soon after its last check, or at once if a check fails. The cluster lives on while the test waits here.
 */
static uint64_t linger(const struct inside_view *view, uint64_t *luck, struct inside_fault *fault)
{
    const bool is_next_of_series =
        policy.lingers && hold_now() < policy.lingers_until + SERIES_TIMEOUTS * view->timeout;
    if (policy.lingers == LINGERS_MOST || is_next_of_series)
        return 0;

    const uint64_t ns = (policy.left ? 8 + below(luck, 8) : 6) * view->timeout / 1000 * 1000;
    policy.lingers++;
    policy.lingers_until = hold_now() + ns;
    *fault = (struct inside_fault){INSIDE_STALL, 0, 0};
    return ns;
}

static void visit_count(struct line *l, const struct inside_view *view)
{
    const uint32_t round = 1 + (uint32_t)(hold_now() / (ROUND_TIMEOUTS * view->timeout));
    if (l->round != round) {
        l->is_common = l->round + 1 == round;
        l->round = round;
        l->recent = 0;
    }
    l->recent++;
}

static bool has_room(const struct inside_view *view)
{
    const uint64_t now = hold_now();
    const uint32_t lingering = now < policy.lingers_until;
    const bool is_calm = now < view->began_at + policy.calm * view->timeout / 8 || now < policy.resumes_at;
    return !is_calm && policy.left && view->active < policy.at_a_time + lingering;
}

/* Each line makes a different stall, so lines get equal shares however often they run. The other faults depend more on
 * the moment than on the line, and must keep coming in a steady cluster. */
static uint64_t line_odds(const struct line *l, enum inside_kind kind, uint32_t visit)
{
    if (kind == INSIDE_STALL && visit > RARE_VISITS)
        return (uint64_t)visit * delay_log2(visit) / 2;
    return (uint64_t)l->recent * (l->is_common && kind != INSIDE_STALL ? ONE_IN_COMMON : 1);
}

/* A fault of a leader causes an election, and one of a new leader leaves entries that no majority has. */
static uint64_t node_odds(const struct inside_view *view, uint8_t node)
{
    if (!policy.sees_leaders)
        return 1;
    if (!node || node != view->leader)
        return policy.one_in_others;
    return hold_now() < view->leads_since + view->timeout ? 1 : 2;
}

/* Lines that run right after the start of a workload's action are mostly those of the action. */
static uint64_t action_odds(const struct inside_view *view)
{
    const uint64_t action_at = schedule->inside.action_at;
    return action_at && hold_now() > action_at + view->timeout / ACTION_PARTS ? ONE_IN_IDLE : 1;
}

/* A node that comes back has an old log. Its leader would soon repair that, so a sequel takes the leader away first. */
static void sequel_plan(const struct inside_view *view, uint64_t *luck, const struct inside_fault *fault, uint64_t ns)
{
    if (!policy.has_sequels || fault->kind == INSIDE_STALL || below(luck, 3) == 0)
        return;
    policy.sequel_until = hold_now() + ns;
    policy.sequel_from = policy.sequel_until - below(luck, ns < view->timeout ? ns : view->timeout);
}

static uint64_t sequel_make(const struct inside_view *view, uint64_t *luck, struct inside_fault *fault)
{
    const uint32_t leader = 1u << view->leader;
    const uint64_t ns = 2 * view->timeout / 1000 * 1000 + length_draw(luck, view->timeout);
    *fault = (struct inside_fault){view->has_sends ? INSIDE_DROP : INSIDE_HOLD, leader, view->nodes & ~leader};
    if (!view->has_sends && !view->has_sockets)
        *fault = (struct inside_fault){INSIDE_PAUSE, leader, 0};

    policy.sequel_until = 0;
    policy.left -= policy.left > 0;
    if (policy.left && below(luck, 2))
        sequel_plan(view, luck, fault, ns);
    return ns;
}

uint64_t choice_make(const struct inside_view *view, const struct point *p, uint8_t node, uint32_t visit,
                     struct inside_fault *fault)
{
    struct line *l = line_find(p->key, false);
    const bool is_cluster = view->nodes & (view->nodes - 1);
    if (!l || !is_cluster || !view->timeout || hold_now() > view->began_at + FAULT_TIMEOUTS * view->timeout)
        return 0;
    if (policy.began_at != view->began_at) { /* A new node may be the start of another cluster. */
        policy.began_at = view->began_at;
        policy.left = policy.quota;
    }

    uint64_t luck = schedule_draw(schedule->inside.seed ^ simulated->fresh, (uint64_t)1 << 32 | p->key, visit);
    if (l->lingers)
        return node ? 0 : linger(view, &luck, fault);
    visit_count(l, view);
    if (view->leader && hold_now() >= policy.sequel_from && hold_now() < policy.sequel_until)
        return sequel_make(view, &luck, fault);

    const enum inside_kind kind = kind_draw(&luck, view);
    const uint64_t moment_odds = node_odds(view, node) * action_odds(view);
    const uint64_t odds = policy.one_in * line_odds(l, kind, visit) * moment_odds << 2 * l->faults;
    if (!has_room(view) || below(&luck, odds))
        return 0;

    /* A library may redial thousands of times during a cut, which makes the run slow. */
    const uint64_t ns = length_draw(&luck, kind == INSIDE_CUT ? view->timeout / 2 : view->timeout);
    *fault = fault_draw(&luck, view, kind, node);
    l->faults += l->faults < LINE_FAULTS_MOST;
    policy.left--;
    if (policy.rest && view->active + 1 >= policy.at_a_time && below(&luck, 2))
        policy.resumes_at = hold_now() + ns + below(&luck, policy.rest * view->timeout);
    if (hold_now() >= policy.sequel_until)
        sequel_plan(view, &luck, fault, ns);
    return ns;
}
