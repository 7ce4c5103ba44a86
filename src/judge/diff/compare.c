#include "diff/diff.h"

#include <stdlib.h>
#include <string.h>

#include <sys/param.h>
#include <xxhash.h>

#include "diff/align.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

enum lane { LANE_LIFE, LANE_FAULT, LANE_ELECTION, LANE_TERM, LANE_LOG, LANE_COMMIT, LANE_APPLY, LANE_CLIENT, LANE_RESULT, LANE_SNAPSHOT,
            LANE_STATE, LANE_MEMBERS, LANE_MESSAGE };
#define CHANNELS 64
#define LANES (LANE_MESSAGE + 3 * CHANNELS)
#define RANK_STEP 256
#define ELECTIONS_MOST 65536 /* beyond, all of them matter */

static const uint8_t lane_of_kind[DIFF_KINDS] = {
    [DIFF_START] = LANE_LIFE, [DIFF_EXIT] = LANE_LIFE, [DIFF_FAULT] = LANE_FAULT, [DIFF_WRITE_FAILED] = LANE_LIFE,
    [DIFF_RECOVERED] = LANE_LIFE, [DIFF_TERM] = LANE_TERM, [DIFF_CANDIDATE] = LANE_ELECTION, [DIFF_VOTE] = LANE_ELECTION,
    [DIFF_REFUSAL] = LANE_ELECTION, [DIFF_LEADER] = LANE_ELECTION, [DIFF_FOLLOWER] = LANE_ELECTION, [DIFF_APPEND] = LANE_LOG,
    [DIFF_TRUNCATE] = LANE_LOG, [DIFF_SNAPSHOT] = LANE_SNAPSHOT, [DIFF_MEMBERS] = LANE_MEMBERS, [DIFF_COMMIT] = LANE_COMMIT, [DIFF_APPLY] = LANE_APPLY,
    [DIFF_REQUEST] = LANE_CLIENT, [DIFF_RESULT] = LANE_RESULT, [DIFF_ACK] = LANE_MESSAGE, [DIFF_SEND] = LANE_MESSAGE,
    [DIFF_MESSAGE] = LANE_MESSAGE,
};

static const char *const lane_titles[LANE_MESSAGE] = {
    [LANE_LIFE] = "processes", [LANE_FAULT] = "faults", [LANE_ELECTION] = "elections", [LANE_TERM] = "terms",
    [LANE_LOG] = "log",
    [LANE_COMMIT] = "commits", [LANE_APPLY] = "applies", [LANE_CLIENT] = "clients", [LANE_RESULT] = "answers to clients", [LANE_SNAPSHOT] = "snapshots",
    [LANE_STATE] = "state", [LANE_MEMBERS] = "configurations",
};

const struct diff_event *diff_event(const struct diff *d, int side, const struct diff_item *item)
{
    return &d->run[side]->event[item->event];
}

static void side_drop(const struct diff *d, int side)
{
    diff_run_drop(d->run[side]);
    spill_drop(&d->items[side]);
    spill_drop(&d->marks[side]);
    spill_drop(&d->ranks[side]);
}

void diff_drop(const struct diff *d)
{
    spill_drop(&d->gaps);
    side_drop(d, 0);
    side_drop(d, 1);
}

/* --- meaning --- */

uint64_t diff_peer_label(const struct diff *d, int side, uint16_t peer)
{
    if (peer == DIFF_NO_PEER)
        return 0;
    const bool has_name_in_a = side && d->back[peer] != ALIGN_NONE;
    return map_text_key(has_name_in_a ? d->run[0]->node[d->back[peer]].name : d->run[side]->node[peer].name);
}

/* The nodes of a configuration, in no order. */
static uint64_t members_label(const struct diff *d, int side, const struct diff_event *event)
{
    const struct diff_run *r = d->run[side];
    /* etcd bootstraps with one entry for each member, in the order of their random ids. */
    const bool only_counts = event->kind == DIFF_APPEND && event->term == 1;
    char id[RAFT_NODE_NAME];
    bool votes;
    uint64_t label = 0;
    for (const char *text = diff_run_text(r, event); members_next(&text, id, &votes);) {
        const size_t peer = diff_run_peer(r, event->node, id);
        const uint64_t name = peer < r->outside ? diff_peer_label(d, side, (uint16_t)peer) : map_text_key(id);
        label += only_counts ? 1 : map_pair_key(name, votes);
    }
    return label;
}

static uint64_t content_label(const struct diff *d, int side, const struct diff_event *event)
{
    if ((event->kind == DIFF_APPEND && event->type == 'm') || event->kind == DIFF_MEMBERS)
        return members_label(d, side, event);
    if (event->kind == DIFF_SNAPSHOT)
        return event->content + members_label(d, side, event);
    if (event->kind == DIFF_RECOVERED)
        return event->content + event->type;
    if (event->kind == DIFF_APPEND)
        return event->content;
    return event->content + map_text_key(diff_run_text(d->run[side], event));
}

static bool last_is_term(const struct diff_event *event)
{
    return event->kind == DIFF_MESSAGE && (event->type == RAFT_REQUEST_VOTE || event->type == RAFT_INSTALL_SNAPSHOT);
}

static bool is_range(const struct diff_event *event)
{
    return (event->kind == DIFF_COMMIT || event->kind == DIFF_APPLY) && event->last >= event->index;
}

uint64_t diff_meaning_of(const struct diff *d, int side, const struct diff_event *event, uint32_t step)
{
    unsigned fields = d->options.fields;
    uint64_t last = is_range(event) ? 0
                    : last_is_term(event) ? diff_term_label(d, side, event->last) : event->last;
    uint64_t part[] = {
        event->kind, event->flags, event->kind == DIFF_MESSAGE ? event->type : 0,
        fields & DIFF_FIELD_TERM ? 0 : diff_term_label(d, side, event->term),
        fields & DIFF_FIELD_INDEX || (event->kind == DIFF_MEMBERS && event->is_inferred) ? 0 : event->index + step,
        fields & (last_is_term(event) ? DIFF_FIELD_TERM : DIFF_FIELD_INDEX) ? 0 : last,
        fields & DIFF_FIELD_CONTENT ? 0 : content_label(d, side, event),
        fields & DIFF_FIELD_PEER ? 0 : diff_peer_label(d, side, event->peer),
    };
    return XXH3_64bits(part, sizeof part);
}

/* What an event is about, whatever came of it. */
static uint64_t subject(const struct diff *d, int side, const struct diff_item *item)
{
    const struct diff_event *event = diff_event(d, side, item);
    uint64_t part[4] = {lane_of_kind[event->kind], 0, 0, 0};
    switch (event->kind) {
    case DIFF_APPEND: case DIFF_COMMIT: case DIFF_APPLY: case DIFF_SNAPSHOT:
        part[1] = event->index + item->step;
        part[2] = event->kind;
        break;
    case DIFF_VOTE: case DIFF_REFUSAL:
        part[1] = diff_term_label(d, side, event->term);
        part[2] = diff_peer_label(d, side, event->peer);
        break;
    case DIFF_RESULT: case DIFF_REQUEST:
        part[1] = event->kind;
        break;
    case DIFF_FOLLOWER:
        part[1] = event->kind;
        break;
    case DIFF_MESSAGE:
        part[1] = event->type;
        part[2] = diff_term_label(d, side, event->term);
        break;
    default:
        part[1] = event->kind;
        part[2] = diff_peer_label(d, side, event->peer);
    }
    return XXH3_64bits(part, sizeof part);
}

bool diff_is_change(const struct diff *d, const struct diff_item *a, const struct diff_item *b)
{
    return subject(d, 0, a) == subject(d, 1, b);
}

/* --- what matters --- */

uint64_t diff_cluster_commit(const struct diff_run *r, size_t node)
{
    const struct raft_model *m = r->model;
    uint64_t commit = 0;
    for (size_t i = 0; node < r->outside && i < r->outside; i++) {
        if (m->node[i].cluster == m->node[node].cluster)
            commit = MAX(commit, r->node[i].commit);
    }
    return commit;
}

static bool ends_behind(const struct diff_run *r, size_t node)
{
    const struct diff_node *n = &r->node[node];
    const bool is_read = r->kinds >> DIFF_APPEND & 1 && n->raft;
    return is_read && MAX(n->last, n->commit) < diff_cluster_commit(r, node);
}

bool diff_is_only_behind(const struct diff *d, int side, size_t node)
{
    const size_t mate = (side ? d->back : d->pair)[node];
    const bool are_logs_compared = !(d->options.ignored >> DIFF_APPEND & 1) && mate != ALIGN_NONE;
    return are_logs_compared && d->run[!side]->node[mate].last > d->run[side]->node[node].last &&
           ends_behind(d->run[side], node) && !ends_behind(d->run[!side], mate);
}

static bool message_matters(const struct diff_event *event)
{
    if (!(event->flags & DIFF_SENT) || event->flags & DIFF_PRE_VOTE)
        return false;
    return (event->type == RAFT_REQUEST_VOTE && event->peer == DIFF_NO_PEER) || event->type == RAFT_TIMEOUT_NOW ||
           event->flags & DIFF_AHEAD || (event->type == RAFT_REQUEST_VOTE_RESULT && event->last);
}

enum part { PART_NONE, PART_FOLLOWED, PART_CHOSEN };

/* The node's part in the term of an event. A candidate for whom nobody votes has none: its timer fired, and fires again. */
static enum part part_of(const struct diff *d, int side, const struct diff_event *event)
{
    const struct raft_model *m = d->run[side]->model;
    const struct raft_node *n = &m->node[event->node];
    const struct raft_term *t = raft_cluster_term(&m->cluster[n->cluster], event->term);
    bool has_followed = t && t->leaders;
    for (size_t i = 0; t && i < t->leaders; i++) {
        if (!*t->leader[i].id && t->leader[i].witness.node == event->node)
            return PART_CHOSEN;
    }
    for (size_t i = 0; t && i < t->votes; i++) {
        const bool is_for_node = text_is(t->vote[i].candidate, n->id);
        if (t->vote[i].witness.node == event->node)
            has_followed = !is_for_node;
        else if (is_for_node)
            return PART_CHOSEN;
    }
    return has_followed ? PART_FOLLOWED : PART_NONE;
}

static bool had_part(const struct diff *d, int side, const struct diff_event *event)
{
    return event->flags & DIFF_BACK || part_of(d, side, event) != PART_NONE;
}

/* Whether the other side has in the same gap what this is about. */
static bool has_counterpart(const struct diff *d, const struct diff_lane *lane, const struct diff_gap *gap, int side,
                            size_t at)
{
    uint64_t what = subject(d, side, &lane->list[side].item[at]);
    for (size_t i = gap->from[!side]; i < gap->to[!side] && i - gap->from[!side] < 1000; i++) {
        if (subject(d, !side, &lane->list[!side].item[i]) == what)
            return true;
    }
    return false;
}

/* What a node does, as opposed to what reaches it. An answer depends on when its request arrived: twins.c compares those. */
static bool is_decision(const struct diff_event *event)
{
    const bool is_change = event->kind >= DIFF_TERM && event->kind <= DIFF_APPLY && event->type != DIFF_STATE;
    const bool is_request = event->type == RAFT_REQUEST_VOTE || event->type == RAFT_INSTALL_SNAPSHOT;
    return (is_change && event->kind != DIFF_REFUSAL) || (event->kind == DIFF_MESSAGE && event->flags & DIFF_SENT && is_request);
}

/* Without logs, a node seems to lack the entries of every snapshot. */
static bool is_received_snapshot(const struct diff_run *r, const struct diff_event *event)
{
    return event->is_received && !event->is_at_start && r->kinds >> DIFF_APPEND & 1;
}

/* The event brings an entry that the node's mate lacks at its end. */
static bool is_missed_by_laggard(const struct diff *d, const struct diff_lane *lane, int side,
                                 const struct diff_event *event)
{
    const size_t mate = lane->node[!side];
    const bool brings_entries = event->kind == DIFF_APPEND || event->kind == DIFF_SNAPSHOT;
    return brings_entries && mate != ALIGN_NONE && event->index > d->run[!side]->node[mate].last &&
           diff_is_only_behind(d, !side, mate);
}

bool diff_matters(const struct diff *d, const struct diff_lane *lane, const struct diff_gap *gap, int side, size_t at)
{
    const struct diff_event *event = diff_event(d, side, &lane->list[side].item[at]);
    if (d->options.are_twins && is_decision(event))
        return true;
    if (d->matched[side][lane->list[side].item[at].event] == DIFF_MOVED)
        return false;
    if (is_missed_by_laggard(d, lane, side, event))
        return true;
    if (event->is_inferred && !(event->flags & DIFF_BACK) && event->kind != DIFF_SNAPSHOT)
        return event->kind != DIFF_TERM && has_counterpart(d, lane, gap, side, at);
    switch (event->kind) {
    case DIFF_REFUSAL: case DIFF_REQUEST:
        return false;
    case DIFF_SNAPSHOT: /* When a node compacts its own log says little. */
        return is_received_snapshot(d->run[side], event) || has_counterpart(d, lane, gap, side, at);
    case DIFF_CANDIDATE:
        return part_of(d, side, event) == PART_CHOSEN;
    case DIFF_TERM:
        return had_part(d, side, event);
    case DIFF_FOLLOWER:
        return !has_counterpart(d, lane, gap, side, at);
    case DIFF_FAULT:
        return event->node == d->run[side]->outside;
    case DIFF_APPLY:
        return event->type != DIFF_STATE || has_counterpart(d, lane, gap, side, at);
    case DIFF_RESULT:
        return event->flags & DIFF_SUCCESS;
    case DIFF_MESSAGE:
        if (event->flags & DIFF_PRE_VOTE && event->flags & DIFF_SENT && event->type == RAFT_REQUEST_VOTE_RESULT)
            return has_counterpart(d, lane, gap, side, at); /* granted, and refused */
        if (event->type == RAFT_REQUEST_VOTE && event->peer == DIFF_NO_PEER && !(event->flags & DIFF_AHEAD))
            return part_of(d, side, event) == PART_CHOSEN;
        return message_matters(event);
    default:
        return true;
    }
}

static bool gap_matters(const struct diff *d, const struct diff_lane *lane, const struct diff_gap *gap)
{
    for (int side = 0; side < 2; side++) {
        for (size_t i = gap->from[side]; i < gap->to[side]; i++) {
            if (i % DIFF_ITEMS == 0)
                diff_drop(d);
            if (diff_matters(d, lane, gap, side, i))
                return true;
        }
    }
    return false;
}

static void gap_count(struct diff *d, const struct diff_lane *lane, const struct diff_gap *gap)
{
    struct diff_count *count = gap->matters ? &d->matter : &d->rest;
    size_t missing = gap->to[0] - gap->from[0], extra = gap->to[1] - gap->from[1], changed = 0;
    for (size_t i = gap->from[0], j = gap->from[1]; i < gap->to[0] && j < gap->to[1]; i++) {
        if (i % DIFF_ITEMS == 0)
            diff_drop(d);
        if (diff_is_change(d, &lane->list[0].item[i], &lane->list[1].item[j])) {
            changed++;
            j++;
        }
    }
    count->missing += missing - changed;
    count->extra += extra - changed;
    count->changed += changed;
}

/* --- lanes --- */

static size_t lane_of(const struct diff *d, int side, const struct diff_event *event)
{
    size_t lane = lane_of_kind[event->kind];
    if (lane == LANE_FAULT)
        return LANE_MESSAGE + 2 * CHANNELS + diff_peer_label(d, side, event->peer) % CHANNELS;
    if (lane == LANE_APPLY && event->type == DIFF_STATE)
        return LANE_STATE;
    if (lane != LANE_MESSAGE)
        return lane;
    return lane + 2 * (diff_peer_label(d, side, event->peer) % CHANNELS) + !!(event->flags & DIFF_SENT);
}

bool diff_event_is_wanted(const struct diff *d, const struct diff_run *r, const struct diff_event *event)
{
    const struct diff_node *n = &r->node[event->node];
    const int side = r != d->run[0];
    const size_t other = (side ? d->back : d->pair)[event->node];
    const struct diff_node *paired = other == ALIGN_NONE ? n : &d->run[!side]->node[other];
    bool named = d->options.nodes == 0;
    for (size_t i = 0; i < d->options.nodes; i++)
        named |= diff_node_is(n, d->options.node[i]) || diff_node_is(paired, d->options.node[i]);
    return n->raft && named && !(d->options.ignored >> event->kind & 1);
}

#define RANGE_MOST 200000 /* no node commits so much at once */

#define LANE_RANGES_MOST 4000000

/* Advances next[] of each node's each lane by its items, and writes them there unless `item` is NULL. */
static void items_place(const struct diff *d, int side, uint64_t *next, struct diff_item *item)
{
    const struct diff_run *r = d->run[side];
    uint64_t *used = xcalloc(r->nodes * LANES, sizeof *used);
    for (uint32_t i = 0; i < r->events; i++) {
        const struct diff_event *event = &r->event[i];
        if (i % DIFF_STRIDE == 0)
            side_drop(d, side);
        if (!diff_event_is_wanted(d, r, event))
            continue;
        const size_t place = event->node * LANES + lane_of(d, side, event);
        const bool is_expanded = is_range(event) && event->last - event->index < RANGE_MOST && used[place] < LANE_RANGES_MOST;
        const uint64_t steps = is_expanded ? event->last - event->index + 1 : 1;
        for (uint32_t step = 0; item && step < steps; step++)
            item[next[place] + step] = (struct diff_item){diff_meaning_of(d, side, event, step), i, step};
        next[place] += steps;
        used[place] += steps;
    }
    free(used);
}

/* Counts the items and then writes them, so that each lane is in one piece. Returns where each lane ends. */
static uint64_t *items_make(struct diff *d, int side)
{
    const size_t places = d->run[side]->nodes * LANES;
    uint64_t *next = xcalloc(places + 1, sizeof *next);
    items_place(d, side, next + 1, NULL);
    for (size_t i = 0; i < places; i++)
        next[i + 1] += next[i];
    spill_reserve(&d->items[side], (next[places] + 1) * sizeof(struct diff_item));
    items_place(d, side, next, d->items[side].base);
    return next;
}

static void gap_add(struct diff *d, struct diff_lane *lane, size_t x, size_t y, size_t end_x, size_t end_y)
{
    const bool has_both = end_x > x && end_y > y;
    d->has_long_gap |= has_both && MAX(end_x - x, end_y - y) > ALIGN_WINDOW;
    if (x == end_x && y == end_y)
        return;
    spill_reserve(&d->gaps, (d->gap_count + 1) * sizeof(struct diff_gap));
    struct diff_gap *gap = (struct diff_gap *)d->gaps.base + d->gap_count;
    *gap = (struct diff_gap){{x, y}, {end_x, end_y}, false};
    if (!lane->gaps++)
        lane->gap = gap;
    d->gap_count++;
    spill_pass(&d->gaps, sizeof *gap);
}

/* What the alignment of a lane goes by. */
struct aligning {
    struct diff *diff;
    struct diff_lane *lane;
    size_t from, other; /* behind the last match */
    size_t passed;
};

static uint64_t hash_at(void *context, int side, size_t at)
{
    const struct aligning *a = context;
    return a->lane->list[side].item[at].hash;
}

static void on_match(void *context, size_t x, size_t y)
{
    struct aligning *a = context;
    struct diff *d = a->diff;
    gap_add(d, a->lane, a->from, a->other, x, y);
    ((uint8_t *)d->marks[0].base)[a->lane->list[0].item[x].event] = DIFF_MATCHED;
    ((uint8_t *)d->marks[1].base)[a->lane->list[1].item[y].event] = DIFF_MATCHED;
    a->from = x + 1;
    a->other = y + 1;
    d->same++;
    if (++a->passed % DIFF_STRIDE == 0)
        diff_drop(d);
}

static void lane_align(struct diff *d, struct diff_lane *lane)
{
    struct aligning a = {d, lane, 0, 0, 0};
    const struct align_source source = {&a, {lane->list[0].count, lane->list[1].count}, hash_at, on_match};
    align_long(&source);
    gap_add(d, lane, a.from, a.other, lane->list[0].count, lane->list[1].count);
}

/* --- what changed places with what does not matter --- */

/* Of elections and terms. */
static bool matters_alone(const struct diff *d, int side, const struct diff_event *event)
{
    return event->kind == DIFF_VOTE || event->kind == DIFF_LEADER || (event->kind == DIFF_TERM && had_part(d, side, event)) ||
           (event->kind == DIFF_CANDIDATE && part_of(d, side, event) == PART_CHOSEN);
}

/* A node that hears from nobody counts through terms by its timer, and a vote comes in between by chance. These events
 * name their terms, so their order says nothing more. */
static void lane_moved(struct diff *d, const struct diff_lane *lane)
{
    struct map unmatched = {0}; /* A's marks, by the hash of their items */
    for (int side = 0; side < 2; side++) {
        for (size_t i = 0; i < lane->list[side].count && i < ELECTIONS_MOST; i++) {
            const struct diff_item *item = &lane->list[side].item[i];
            uint8_t *mark = &d->matched[side][item->event];
            if (*mark || !matters_alone(d, side, diff_event(d, side, item)))
                continue;
            uint8_t *in_a = map_remove(&unmatched, item->hash);
            if (!side)
                map_put(&unmatched, item->hash, mark);
            else if (in_a)
                *in_a = *mark = DIFF_MOVED;
        }
    }
    map_fini(&unmatched);
}

static void lane_title(const struct diff *d, struct diff_lane *lane, size_t number)
{
    int side = lane->node[0] == ALIGN_NONE;
    const struct diff_run *r = d->run[side];
    const char *node = diff_run_name(r, lane->node[side]);
    side = !lane->list[0].count;
    r = d->run[side];
    if (number < LANE_MESSAGE || number >= LANE_MESSAGE + 2 * CHANNELS) {
        snprintf(lane->title, sizeof lane->title, "%.40s, %s", node,
                 lane_titles[number < LANE_MESSAGE ? number : LANE_FAULT]);
        return;
    }
    const struct diff_event *event = diff_event(d, side, &lane->list[side].item[0]);
    snprintf(lane->title, sizeof lane->title, "%.30s, messages %s %.30s", node, event->flags & DIFF_SENT ? "to" : "from",
             event->peer == DIFF_NO_PEER ? "its peers" : diff_run_name(r, event->peer));
}

/* The items of one lane. */
static struct diff_list list_of(const struct diff *d, int side, const uint64_t *end, size_t node, size_t number)
{
    if (node == ALIGN_NONE)
        return (struct diff_list){NULL, 0};
    size_t place = node * LANES + number;
    uint64_t begin = place ? end[place - 1] : 0;
    return (struct diff_list){(struct diff_item *)d->items[side].base + begin, end[place] - begin};
}

/* Lane `number` of node `a` against that of node `b`; kept if they differ. */
static void lane_compare(struct diff *d, uint64_t *const end[2], size_t a, size_t b, size_t number)
{
    struct diff_lane lane = {.node = {a, b}};
    for (int side = 0; side < 2; side++)
        lane.list[side] = list_of(d, side, end[side], lane.node[side], number);
    lane_align(d, &lane);
    if (!d->options.are_twins && (number == LANE_ELECTION || number == LANE_TERM))
        lane_moved(d, &lane);
    if (!lane.gaps)
        return;
    lane_title(d, &lane, number);
    *ARRAY_ADD(d->lane, d->lanes) = lane;
}

static void lanes_compare(struct diff *d)
{
    uint64_t *const end[2] = {items_make(d, 0), items_make(d, 1)};
    for (size_t node = 0; node < d->run[0]->nodes + d->run[1]->nodes; node++) {
        size_t a = node < d->run[0]->nodes ? node : ALIGN_NONE;
        size_t b = a == ALIGN_NONE ? node - d->run[0]->nodes : d->pair[a];
        if (a == ALIGN_NONE && d->back[b] != ALIGN_NONE)
            continue;
        for (size_t lane = 0; lane < LANES; lane++)
            lane_compare(d, end, a, b, lane);
    }
    free(end[0]);
    free(end[1]);
}

/* --- ranks: how many matched events come before one. Comparable between the runs --- */

static void ranks_make(struct diff *d, int side)
{
    size_t events = d->run[side]->events;
    uint32_t count = 0;
    spill_reserve(&d->ranks[side], (events / RANK_STEP + 1) * sizeof *d->rank[side]);
    d->rank[side] = d->ranks[side].base;
    d->rank[side][0] = 0;
    for (size_t i = 0; i < events; i++) {
        if (i % RANK_STEP == 0)
            d->rank[side][i / RANK_STEP] = count;
        count += d->matched[side][i] == DIFF_MATCHED;
        spill_pass(&d->marks[side], 1);
    }
}

uint64_t diff_rank(const struct diff *d, int side, uint32_t event)
{
    uint64_t rank = d->rank[side][event / RANK_STEP];
    for (uint32_t i = event / RANK_STEP * RANK_STEP; i < event; i++)
        rank += d->matched[side][i] == DIFF_MATCHED;
    return rank;
}

static int by_rank(const void *a, const void *b)
{
    const struct diff_lane *x = a, *y = b;
    if (x->matters != y->matters)
        return x->matters ? -1 : 1;
    if (x->rank != y->rank)
        return x->rank < y->rank ? -1 : 1;
    return NUMBER_ORDER(x->since, y->since) ?: strcmp(x->title, y->title);
}

/* Where a lane stands among the others: where it begins to differ. */
static void lane_place(const struct diff *d, struct diff_lane *lane, int side, uint32_t event)
{
    uint64_t rank = diff_rank(d, side, event), since = diff_since(d, side, event);
    if (rank > lane->rank || (rank == lane->rank && since >= lane->since))
        return;
    lane->rank = rank;
    lane->since = since;
}

/* Which gaps matter, and the lanes in the order in which they begin to differ. */
static void lanes_judge(struct diff *d)
{
    for (size_t i = 0; i < d->lanes; i++) {
        struct diff_lane *lane = &d->lane[i];
        lane->rank = lane->since = UINT64_MAX;
        for (size_t g = 0; g < lane->gaps; g++) {
            struct diff_gap *gap = &lane->gap[g];
            if (g % DIFF_GAPS == 0)
                diff_drop(d);
            gap->matters = gap_matters(d, lane, gap);
            lane->matters |= gap->matters;
            gap_count(d, lane, gap);
            for (int side = 0; side < 2; side++) {
                if (gap->from[side] < gap->to[side] && (gap->matters || !lane->matters))
                    lane_place(d, lane, side, lane->list[side].item[gap->from[side]].event);
            }
        }
    }
    if (d->lanes)
        qsort(d->lane, d->lanes, sizeof *d->lane, by_rank);
}

/* --- all of it --- */

enum likeness { SAME_NAME, SAME_BUT_PROGRAM, SAME_BUT_ID, LIKENESSES };

/* A name such as "old.test#1/0" begins with the file name of a build, and may end with a random id. */
static bool are_alike(const struct diff_node *a, const struct diff_node *b, enum likeness likeness)
{
    const char *x = a->name + strcspn(a->name, "#/"), *y = b->name + strcspn(b->name, "#/");
    if (likeness == SAME_NAME || *x != '#')
        return text_is(a->name, b->name);
    if (likeness == SAME_BUT_PROGRAM)
        return text_is(x, y);
    const bool have_long_ids = strlen(a->self) >= DIFF_RANDOM_ID && strlen(b->self) >= DIFF_RANDOM_ID;
    return have_long_ids && a->group == b->group && !strncmp(x, y, strcspn(x, "/") + 1);
}

static size_t *unpaired_create(size_t nodes)
{
    size_t *pair = xcalloc(nodes, sizeof *pair);
    for (size_t i = 0; i < nodes; i++)
        pair[i] = ALIGN_NONE;
    return pair;
}

/* Nodes that are equally alike pair in their order. */
static void nodes_pair(struct diff *d, const struct diff_run *a, const struct diff_run *b)
{
    d->pair = unpaired_create(a->nodes);
    d->back = unpaired_create(b->nodes);
    for (enum likeness likeness = SAME_NAME; likeness < LIKENESSES; likeness++) {
        for (size_t i = 0; i <= a->outside; i++) {
            for (size_t j = 0; j <= b->outside && d->pair[i] == ALIGN_NONE; j++) {
                if (d->back[j] == ALIGN_NONE && are_alike(&a->node[i], &b->node[j], likeness)) {
                    d->pair[i] = j;
                    d->back[j] = i;
                }
            }
        }
    }
}

/* Two probe files, such as two guesses, may read different fields. What only one of them reads is no difference. */
static void unseen_ignore(struct diff_options *o, const struct diff_run *a, const struct diff_run *b)
{
    const uint32_t of_messages = 1u << DIFF_REFUSAL | 1u << DIFF_ACK | 1u << DIFF_SEND, of_log = 1u << DIFF_TRUNCATE;
    const uint32_t of_process = (1u << DIFF_TERM) - 1;
    const uint32_t unseen = (a->kinds ^ b->kinds) & ~(of_process | of_messages | of_log);
    o->ignored |= unseen | (unseen >> DIFF_MESSAGE & 1 ? of_messages : 0) | (unseen >> DIFF_APPEND & 1 ? of_log : 0);
    if (a->has_contents != b->has_contents)
        o->fields |= DIFF_FIELD_CONTENT;
}

void diff_init(struct diff *d, struct diff_run *a, struct diff_run *b, const struct diff_options *options)
{
    *d = (struct diff){.run = {a, b}, .options = *options, .items = {SPILL_INIT, SPILL_INIT}, .gaps = SPILL_INIT,
                       .marks = {SPILL_INIT, SPILL_INIT}, .ranks = {SPILL_INIT, SPILL_INIT}};
    for (int side = 0; side < 2; side++) {
        spill_reserve(&d->marks[side], d->run[side]->events + 1);
        d->matched[side] = d->marks[side].base;
    }
    nodes_pair(d, a, b);
    if (!options->are_twins)
        diff_terms_match(d);
    if (a->shows_logs != b->shows_logs && (a->kinds & b->kinds) >> DIFF_APPEND & 1) /* Messages show a log late, and in parts. */
        d->options.ignored |= 1u << DIFF_APPEND | 1u << DIFF_TRUNCATE | 1u << DIFF_COMMIT;
    if (a->probes != b->probes)
        unseen_ignore(&d->options, a, b);
    lanes_compare(d);
    ranks_make(d, 0);
    ranks_make(d, 1);
    lanes_judge(d);
    diff_first_find(d);
}

void diff_fini(struct diff *d)
{
    free(d->lane);
    spill_fini(&d->gaps);
    free(d->pair);
    free(d->back);
    for (int side = 0; side < 2; side++) {
        spill_fini(&d->items[side]);
        spill_fini(&d->marks[side]);
        spill_fini(&d->ranks[side]);
        free(d->terms[side].term);
    }
    *d = (struct diff){.lanes = 0};
}

static const char *protocol_of(const struct diff_run *r, size_t node)
{
    const char *protocol = r->model->cluster[r->model->node[node].cluster].protocol;
    return protocol ? protocol : "";
}

enum diff_problem diff_check(const struct diff_run *a, const struct diff_run *b, bool are_twins, char *words, size_t size)
{
    const bool in_a = diff_run_has_raft(a), in_b = diff_run_has_raft(b);
    if (!in_a || !in_b) {
        snprintf(words, size, "no Raft in %s: DRD recognized no Raft message, log file or instrumentation",
                 in_a ? "the second run" : in_b ? "the first run" : "both runs");
        return DIFF_NO_RAFT;
    }

    struct diff d;
    enum diff_problem problem = DIFF_NO_COMMON_NODE;
    text_copy("they have no node name in common", words, size);
    nodes_pair(&d, a, b);
    for (size_t i = 0; i < a->nodes && (problem == DIFF_NO_COMMON_NODE || problem == DIFF_COMPARABLE); i++) {
        if (i == a->outside || d.pair[i] >= b->outside || !a->node[i].raft)
            continue;
        const struct diff_node *x = &a->node[i], *y = &b->node[d.pair[i]];
        const char *first = protocol_of(a, i), *second = protocol_of(b, d.pair[i]);
        const bool is_other_build = are_twins || (!text_is(x->name, y->name) && text_is(first, second));
        problem = DIFF_COMPARABLE;
        if (!is_other_build && !text_is(x->program, y->program)) {
            snprintf(words, size, "different programs: %s runs %s in the first and %s in the second", x->name, x->program, y->program);
            problem = DIFF_OTHER_PROGRAMS;
        } else if (text_is(first, PROBED_PROTOCOL) != text_is(second, PROBED_PROTOCOL)) {
            snprintf(words, size, "probes read %s in only one run: build both programs with debug information", x->name);
            problem = DIFF_NO_RAFT;
        }
    }
    free(d.pair);
    free(d.back);
    return problem;
}
