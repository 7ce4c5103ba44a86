#include "page/scene.h"

#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

#include "stall/stall.h"
#include "steps/step_words.h"
#include "util/alloc.h"
#include "util/search.h"

const char *const scene_kind_names[SCENE_KINDS] = {
    [SCENE_NOTE] = "note", [SCENE_DISK] = "disk", [SCENE_REFUSED] = "refused", [SCENE_RECEIVE] = "receive",
    [SCENE_SEND] = "send", [SCENE_WRITE] = "write", [SCENE_DRAW] = "draw", [SCENE_TIMER] = "timer",
    [SCENE_CONFIGURATION] = "configuration", [SCENE_COMMIT] = "commit", [SCENE_APPLY] = "apply", [SCENE_APPEND] = "append",
    [SCENE_SNAPSHOT] = "snapshot", [SCENE_TERM] = "term", [SCENE_VOTE] = "vote", [SCENE_FOLLOWER] = "follower",
    [SCENE_CANDIDATE] = "candidate", [SCENE_TRUNCATE] = "truncate", [SCENE_LEADER] = "leader", [SCENE_HEAL] = "heal",
    [SCENE_CUT] = "cut", [SCENE_START] = "start", [SCENE_END] = "end", [SCENE_CRASH] = "crash", [SCENE_FAILED] = "failed",
    [SCENE_FAULT] = "fault",
};

const char *const scene_group_names[SCENE_GROUPS] = {
    [SCENE_ELECTIONS] = "Elections", [SCENE_ENTRIES] = "Entries", [SCENE_HEARTBEATS] = "Heartbeats",
    [SCENE_CLIENTS] = "Clients", [SCENE_FILES] = "Disk", [SCENE_TIMERS] = "Timers", [SCENE_FAULTS] = "Faults",
    [SCENE_NOTES] = "Other",
};

/* --- storage --- */

uint32_t scene_keep(struct scene *s, const char *text)
{
    size_t length = strlen(text) + 1;
    uint64_t key = map_key(text, length - 1);
    uintptr_t known = (uintptr_t)map_get(&s->texts, key);
    if (length == 1)
        return 0;
    if (known && !strcmp(s->text + known, text))
        return (uint32_t)known;
    ARRAY_GROW(s->text, s->text_size + length + 1, s->text_capacity);
    if (!s->text_size)
        s->text[s->text_size++] = '\0';
    uintptr_t place = s->text_size;
    memcpy(s->text + place, text, length);
    s->text_size += length;
    map_put(&s->texts, key, (void *)place);
    return (uint32_t)place;
}

const char *scene_text(const struct scene *s, uint32_t text)
{
    return s->text ? s->text + text : "";
}

uint32_t scene_event_add(struct scene *s, const struct scene_event *event)
{
    ARRAY_GROW(s->event, s->events + 1, s->event_capacity);
    s->event[s->events] = *event;
    return (uint32_t)s->events++;
}

/* --- where to look --- */

static int by_value(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

static void anchor_add(struct scene *s, uint64_t order)
{
    if (order)
        s->anchor[s->anchors++] = order;
}

#define BREAKS_ANCHORED 16

static void anchors_find(struct scene *s, const struct verdict *v)
{
    const struct raft_model *m = v->model;
    s->anchor = xcalloc(CHAIN_STEPS + RAFT_SIDES * RAFT_SIDE_WITNESSES + BREAKS_ANCHORED + m->findings + 2,
                       sizeof *s->anchor);
    for (size_t i = 0; i < v->cause.steps; i++)
        anchor_add(s, v->cause.step[i].at.order);
    for (size_t i = 0; v->finding && i < v->finding->sides; i++) {
        for (size_t w = 0; w < v->finding->side[i].witnesses; w++)
            anchor_add(s, v->finding->side[i].witness[w].order);
    }
    for (size_t i = 0; i < m->findings; i++)
        anchor_add(s, m->finding[i].order);
    for (size_t i = 0; i < m->breaks && i < BREAKS_ANCHORED; i++)
        anchor_add(s, m->rule_break[i].at.order);
    anchor_add(s, s->harm_order);
    if (!s->anchors)
        anchor_add(s, m->facts ? m->facts : 1);
    qsort(s->anchor, s->anchors, sizeof *s->anchor, by_value);
}

/* Facts at most `near` away from an anchor. */
static uint64_t covered(const struct scene *s, uint64_t near, uint64_t facts)
{
    uint64_t sum = 0, end = 0;
    for (size_t i = 0; i < s->anchors; i++) {
        uint64_t from = s->anchor[i] > near ? s->anchor[i] - near : 1, to = s->anchor[i] + near < facts ? s->anchor[i] + near
            : facts;
        from = from > end ? from : end + 1;
        if (to >= from) {
            sum += to - from + 1;
            end = to;
        }
    }
    return sum;
}

static uint64_t near_find(const struct scene *s, uint64_t facts)
{
    uint64_t low = 0, high = facts;
    while (low < high) {
        uint64_t middle = low + (high - low + 1) / 2;
        if (covered(s, middle, facts) <= SCENE_NEAR)
            low = middle;
        else
            high = middle - 1;
    }
    return low;
}

/* Of facts from one to another to the nearest anchor. */
static uint64_t distance(const struct scene *s, uint64_t order, uint64_t end)
{
    size_t low = COUNT_BEFORE(i, s->anchors, s->anchor[i] < order);
    if (low < s->anchors && s->anchor[low] <= end)
        return 0;
    uint64_t above = low < s->anchors ? s->anchor[low] - end : UINT64_MAX;
    uint64_t below = low ? order - s->anchor[low - 1] : UINT64_MAX;
    return above < below ? above : below;
}

/* --- lanes --- */

static int lane_order(const void *a, const void *b)
{
    const struct scene_lane *x = a, *y = b;
    return strcmp(x->name, y->name);
}

/* The cluster in which something went wrong. Raft groups share their processes, so only one of them is ever drawn: without
 * a failure, the one that committed most. SIZE_MAX: all clusters are drawn. */
static size_t cluster_drawn(const struct verdict *v)
{
    const struct raft_model *m = v->model;
    const struct stall *stall = stalls_failure(v->stalls);
    size_t busiest = SIZE_MAX;
    if (v->finding)
        return v->finding->cluster;
    if (!stall && !v->cause.rule_break && v->stalls && v->stalls->count)
        stall = &v->stalls->item[0];
    for (size_t i = 0; i < m->clusters; i++) {
        if (m->cluster[i].named_group && (busiest == SIZE_MAX || m->cluster[i].committed > m->cluster[busiest].committed))
            busiest = i;
    }
    if (busiest != SIZE_MAX && stall)
        return stall->period.cluster;
    return busiest != SIZE_MAX && v->cause.rule_break ? v->cause.rule_break->cluster : busiest;
}

bool scene_wants(const struct scene *s, size_t node)
{
    const size_t cluster = cluster_drawn(s->verdict);
    return verdict_member(s->verdict, node) && (cluster == SIZE_MAX || s->verdict->model->node[node].cluster == cluster);
}

/* Other charts find a node by the name of its process, so only a node that shares its process gets a short name. */
static void lane_name(const struct scene *s, struct scene_lane *l, size_t node)
{
    const struct raft_model *m = s->verdict->model;
    const struct store_process *p = store_process_find(s->process, s->processes, m->node[node].process);
    const bool is_inner = p && raft_shared_is(&m->shared, p->number);
    const char *name = m->node[node].name;
    snprintf(l->name, sizeof l->name, "%s", is_inner ? short_names_of(&m->short_names, name) : name);
    l->host = is_inner ? p->node : NULL;
}

static void lanes_init(struct scene *s)
{
    const struct raft_model *m = s->verdict->model;
    for (size_t i = 0; i < m->nodes && s->lanes < SCENE_LANES; i++) {
        if (!scene_wants(s, i))
            continue;
        struct scene_lane *l = &s->lane[s->lanes++];
        *l = (struct scene_lane){.node = (int)i, .last_state = SCENE_NONE, .last_event = SCENE_NONE};
        lane_name(s, l, i);
        snprintf(l->id, sizeof l->id, "%s", m->node[i].id);
    }
    qsort(s->lane, s->lanes, sizeof s->lane[0], lane_order);
}

uint8_t scene_lane_of(const struct scene *s, int node)
{
    for (size_t i = 0; node >= 0 && i < s->lanes; i++) {
        if (s->lane[i].node == node)
            return (uint8_t)i;
    }
    return SCENE_OUTSIDE;
}

/* A process with several nodes has a part for each. A part that has a lane stands for the whole. */
static const struct raft_process *process_of(const struct scene *s, uint32_t number)
{
    const struct raft_model *m = s->verdict->model;
    const struct raft_process *first = NULL;
    for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
        if (p->number == number && scene_lane_of(s, p->node) != SCENE_OUTSIDE)
            return p;
        if (p->number == number && !first)
            first = p;
    }
    return first;
}

#define NO_LANE 254 /* a process that shows nothing that is drawn */

static uint8_t client_lane(struct scene *s, const char *name)
{
    for (size_t i = 0; i < s->lanes; i++) {
        if (s->lane[i].node < 0 && !strcmp(s->lane[i].name, name))
            return (uint8_t)i;
    }
    if (s->lanes == SCENE_LANES)
        return NO_LANE;
    struct scene_lane *l = &s->lane[s->lanes];
    *l = (struct scene_lane){.node = -1, .last_state = SCENE_NONE, .last_event = SCENE_NONE};
    snprintf(l->name, sizeof l->name, "%s", name);
    return (uint8_t)s->lanes++;
}

/* Of a process that is no node: drd fault, or a client, which is seen by what it asks. */
static uint8_t lane_elsewhere(struct scene *s, const struct raft_process *p, const struct raft_fact *f)
{
    if (p && p->node >= 0)
        return NO_LANE;
    if (f->kind == RAFT_FACT_FAULT)
        return SCENE_OUTSIDE;
    if (!p || !f->message || (f->message->type != RAFT_CLIENT_REQUEST && f->message->type != RAFT_CLIENT_RESULT))
        return NO_LANE;
    return client_lane(s, p->name);
}

static uint8_t lane_find(struct scene_walk *w, const struct raft_fact *f)
{
    const struct raft_model *m = w->scene->verdict->model;
    if (f->group || (*f->self && raft_shared_is(&m->shared, f->process))) {
        const uint8_t own = scene_lane_of(w->scene, raft_model_node(m, f));
        return own == SCENE_OUTSIDE ? NO_LANE : own;
    }

    uintptr_t known = (uintptr_t)map_get(&w->lane_of, f->process);
    if (known)
        return (uint8_t)(known - 1);
    const struct raft_process *p = process_of(w->scene, f->process);
    uint8_t lane = p ? scene_lane_of(w->scene, p->node) : SCENE_OUTSIDE;
    if (lane == SCENE_OUTSIDE)
        lane = lane_elsewhere(w->scene, p, f);
    if (lane != NO_LANE)
        map_put(&w->lane_of, f->process, (void *)(uintptr_t)(lane + 1));
    return lane;
}

/* --- states --- */

static void state_take(struct scene_walk *w, struct scene_lane *lane, struct scene_event *event)
{
    struct scene *s = w->scene;
    if (lane->node < 0 || (size_t)lane->node >= w->model->nodes)
        return;
    const struct raft_node *n = &w->model->node[lane->node];
    struct scene_state now;
    memset(&now, 0, sizeof now);
    const struct step_state shown = steps_state(w->steps, lane->node);
    now = (struct scene_state){.role = shown.term ? (int)shown.role : -1, .term = shown.term, .commit = n->commit,
                               .applied = n->applied, .last = n->last, .snapshot = n->snapshot, .incarnation = n->incarnation};
    if (n->role > SCENE_ROLE_LEADER && n->role_term == shown.term) /* a learner */
        now.role = n->role;
    snprintf(now.vote, sizeof now.vote, "%s", scene_peer(w, shown.vote));
    const struct scene_state *last = lane->last_state != SCENE_NONE ? &s->state[lane->last_state] : NULL;
    bool same = last && last->role == now.role && last->term == now.term && last->commit == now.commit &&
                last->applied == now.applied && last->last == now.last && last->snapshot == now.snapshot &&
                last->incarnation == now.incarnation && !strcmp(last->vote, now.vote);
    if (!same) {
        ARRAY_GROW(s->state, s->states + 1, s->state_capacity);
        s->state[s->states] = now;
        lane->last_state = (uint32_t)s->states++;
    }
    event->state = lane->last_state;
}

/* --- the walk --- */

#define WORDS 400

/* A file and a mark may say the same of one event. */
static bool is_told(struct scene_walk *w, const char *words)
{
    const uint64_t digest = XXH3_64bits(words, strlen(words));
    for (size_t i = 0; i < w->tolds; i++) {
        if (w->told[i] == digest)
            return true;
    }
    if (w->tolds < SCENE_TOLD)
        w->told[w->tolds++] = digest;
    return false;
}

/* Words of the weightiest fact first. */
static void event_words(struct scene_walk *w, struct scene_event *event, const struct raft_fact *f, bool first)
{
    char words[WORDS], both[2 * WORDS];
    const char *before = scene_text(w->scene, event->text);
    scene_words(w, f, words, sizeof words);
    if (!words[0] || is_told(w, words))
        return;
    const char *front = first ? words : before, *behind = first ? before : words;
    int length = snprintf(both, sizeof both, "%s%s%s", front, *before ? "; " : "", behind);
    if (length >= WORDS)
        both[WORDS - 1] = '\0';
    event->text = scene_keep(w->scene, both);
}

static void event_make(struct scene_walk *w, const struct raft_fact *f, uint8_t lane, const struct scene_look *look)
{
    struct scene *s = w->scene;
    const struct scene_event event = {
        .order = w->order, .last = w->order, .sequence = f->sequence, .time = f->time, .process = f->process, .lane = lane, .kind = look->kind,
        .group = look->group, .state = SCENE_NONE, .place = SCENE_NONE, .rank = 1, .part = f->part,
        .tick = lane < SCENE_LANES ? s->lane[lane].tick : 0,
    };
    w->current = scene_event_add(s, &event);
    if (lane < SCENE_LANES)
        s->lane[lane].last_event = w->current;
}

static bool wanted(const struct scene_walk *w, const struct scene_look *look)
{
    const struct scene *s = w->scene;
    if (s->events >= SCENE_STORED)
        return false;
    return distance(s, w->order, w->order) <= s->near || (look->rare && s->events < SCENE_STORED - 2 * SCENE_NEAR);
}

/* One cut ends several connections: the first says it. */
static bool said_already(const struct scene *s, const struct scene_event *event, uint8_t lane, uint32_t before)
{
    return lane < SCENE_LANES && event->kind == SCENE_CUT && before != SCENE_NONE && s->event[before].text == event->text;
}

static void event_take(struct scene_walk *w, const struct raft_fact *f, uint8_t lane, const struct scene_look *look)
{
    struct scene *s = w->scene;
    uint32_t before = lane < SCENE_LANES ? s->lane[lane].last_event : SCENE_NONE;
    bool begins = w->current == SCENE_NONE;
    if (begins && wanted(w, look))
        event_make(w, f, lane, look);
    if (w->current == SCENE_NONE)
        return;
    struct scene_event *event = &s->event[w->current];
    event->last = w->order;
    if (w->step && !event->step) {
        event->step = w->step;
        event->part = f->part;
        map_put(&s->step_texts, w->step, (void *)1);
    }
    event_words(w, event, f, look->kind > event->kind);
    if (look->kind > event->kind) {
        event->kind = look->kind;
        event->group = look->group;
    }
    if (begins && said_already(s, event, lane, before))
        event->group = SCENE_NOTES;
}

/* The events that show the violation: what happened before one of them is its past. */
static bool shows_violation(const struct scene_walk *w)
{
    const struct verdict *v = w->scene->verdict;
    for (size_t i = 0; v->finding && i < v->finding->sides; i++) {
        if (v->finding->side[i].witnesses && v->finding->side[i].witness[0].order == w->order)
            return true;
    }
    return !v->finding && v->cause.rule_break && v->cause.rule_break->at.order == w->order;
}

static void violation_step(struct scene_walk *w, uint8_t lane)
{
    if (lane >= SCENE_LANES || !shows_violation(w))
        return;
    w->violated = true;
    clocks_join(&w->clocks, w->past, clocks_of(&w->clocks, lane));
}

static void event_begin(struct scene_walk *w, const struct raft_fact *f, uint8_t lane)
{
    w->last_process = f->process;
    w->last_sequence = f->sequence;
    w->lane = lane;
    w->current = SCENE_NONE;
    w->tolds = 0;
    w->step = 0;
    w->scene->seen++;
    if (lane < SCENE_LANES)
        w->scene->lane[lane].tick = clocks_tick(&w->clocks, lane)[lane];
}

static void walk_begin(void *context, struct raft_model *model)
{
    struct scene_walk *w = context;
    w->model = model;
}

static void step(void *context, const struct raft_observation *seen)
{
    struct scene_walk *w = context;
    struct scene *s = w->scene;
    const struct raft_fact *f = seen->fact;
    w->order = w->model->facts;
    uint8_t lane = lane_find(w, f);
    if (lane == NO_LANE)
        return;
    const struct step_at *owner = steps_owner(w->steps);
    const bool is_other_step = f->part && owner && w->step && owner->order != w->step;
    if (f->process != w->last_process || f->sequence != w->last_sequence || lane != w->lane || !s->seen || is_other_step)
        event_begin(w, f, lane);
    if (owner)
        w->step = owner->order;
    struct scene_look look = scene_look(w, f, lane < SCENE_LANES ? &s->lane[lane] : NULL);
    event_take(w, f, lane, &look);
    if (f->message && lane < SCENE_LANES)
        scene_message_passes(w, f, lane, &look);
    if (w->current != SCENE_NONE && lane < SCENE_LANES)
        state_take(w, &s->lane[lane], &s->event[w->current]);
    if (lane < SCENE_LANES) {
        scene_log_step(w, f, lane);
        scene_clients_step(w, f, lane);
    }
    violation_step(w, lane);
}

static void step_keep(void *context, const struct raft_step *step)
{
    struct scene *s = context;
    const struct step_names names = {s->verdict->model, s->process, s->processes};
    char name[STEP_NAME_SIZE], text[STEP_TEXT_SIZE], row[STEP_NAME_SIZE + STEP_TEXT_SIZE];
    if (!map_get(&s->step_texts, step->at.order))
        return;
    snprintf(row, sizeof row, "%s %s", step_name(&names, step->node, &step->at, name), step_text(&names, step, text));
    map_put(&s->step_texts, step->at.order, (void *)((uintptr_t)scene_keep(s, row) + 1));
}

static void cone_find(struct scene_walk *w)
{
    struct scene *s = w->scene;
    for (size_t i = 0; i < s->events; i++) {
        struct scene_event *e = &s->event[i];
        e->cone = !w->violated || e->lane == SCENE_OUTSIDE || e->tick <= w->past[e->lane];
    }
}

static void walk_init(struct scene_walk *w, struct scene *s)
{
    *w = (struct scene_walk){.scene = s, .current = SCENE_NONE, .steps = steps_create(step_keep, s),
                             .has_past = s->verdict->finding || s->verdict->cause.rule_break};
    clocks_init(&w->clocks, SCENE_LANES, SCENE_LANES);
    scene_log_init(s);
}

static void walk_fini(struct scene_walk *w)
{
    raft_model_destroy(w->model);
    steps_destroy(w->steps);
    scene_messages_fini(w);
    map_fini(&w->lane_of);
    clocks_fini(&w->clocks);
}

/* --- in their order --- */

static int by_order(const void *a, const void *b, void *context)
{
    const struct scene_event *event = context, *x = &event[*(const uint32_t *)a], *y = &event[*(const uint32_t *)b];
    if (x->order != y->order)
        return x->order < y->order ? -1 : 1;
    if (x->rank != y->rank)
        return x->rank < y->rank ? -1 : 1;
    return (x->sequence > y->sequence) - (x->sequence < y->sequence);
}

static uint32_t moved(const uint32_t *place, uint32_t event)
{
    return event == SCENE_NONE ? SCENE_NONE : place[event];
}

/* What inputs.c added stands behind the facts: bring all into one order. */
static void events_sort(struct scene *s)
{
    uint32_t *order = xcalloc(s->events, sizeof *order), *place = xcalloc(s->events, sizeof *place);
    struct scene_event *sorted = xcalloc(s->events, sizeof *sorted);
    for (uint32_t i = 0; i < s->events; i++)
        order[i] = i;
    qsort_r(order, s->events, sizeof *order, by_order, s->event);
    for (uint32_t i = 0; i < s->events; i++) {
        sorted[i] = s->event[order[i]];
        place[order[i]] = i;
    }
    for (size_t i = 0; i < s->messages; i++) {
        s->message[i].from = moved(place, s->message[i].from);
        s->message[i].to = moved(place, s->message[i].to);
    }
    free(order);
    free(place);
    free(s->event);
    s->event = sorted;
    s->event_capacity = s->events;
}

/* Between those that were added, a lane's state is what it was before. */
static void states_fill(struct scene *s)
{
    uint32_t last[SCENE_LANES];
    for (size_t i = 0; i < SCENE_LANES; i++)
        last[i] = SCENE_NONE;
    for (size_t i = 0; i < s->events; i++) {
        struct scene_event *e = &s->event[i];
        if (e->lane >= SCENE_LANES)
            continue;
        if (e->state == SCENE_NONE)
            e->state = last[e->lane];
        last[e->lane] = e->state;
    }
}

/* --- what is drawn --- */

static uint64_t cost_of(const struct scene *s, const struct scene_event *e)
{
    uint64_t cost = 16 * distance(s, e->order, e->last);
    if (e->kind >= SCENE_TERM || e->group == SCENE_TIMERS)
        cost /= 16;
    else if (e->group == SCENE_HEARTBEATS || e->kind == SCENE_REFUSED || e->group == SCENE_FILES)
        cost *= 4;
    return e->cone ? cost : 3 * cost;
}

/* Both ends of an arrow, or none. */
static void costs_join(struct scene *s)
{
    for (size_t i = 0; i < s->messages; i++) {
        const struct scene_message *m = &s->message[i];
        if (m->from == SCENE_NONE || m->to == SCENE_NONE)
            continue;
        struct scene_event *from = &s->event[m->from], *to = &s->event[m->to];
        from->cost = to->cost = from->cost < to->cost ? from->cost : to->cost;
    }
}

/* Events that cost less than what is returned are as many as may be drawn, or fewer. */
static uint64_t costs_cut(const struct scene *s, size_t limit)
{
    uint64_t *cost = xmalloc((s->events + 1) * sizeof *cost), cut;
    for (size_t i = 0; i < s->events; i++)
        cost[i] = s->event[i].cost;
    qsort(cost, s->events, sizeof *cost, by_value);
    cut = s->events > limit ? cost[limit] : UINT64_MAX;
    free(cost);
    return cut;
}

/* The drawn events by process and sequence. */
static int by_name(const void *a, const void *b, void *context)
{
    const struct scene_event *event = context, *x = &event[*(const uint32_t *)a], *y = &event[*(const uint32_t *)b];
    if (x->process != y->process)
        return x->process < y->process ? -1 : 1;
    return (x->sequence > y->sequence) - (x->sequence < y->sequence);
}

static void names_make(struct scene *s)
{
    size_t count = 0;
    free(s->by_name);
    s->by_name = xmalloc((s->drawn + 1) * sizeof *s->by_name);
    for (uint32_t i = 0; i < s->events; i++) {
        if (s->event[i].place != SCENE_NONE)
            s->by_name[count++] = i;
    }
    qsort_r(s->by_name, count, sizeof *s->by_name, by_name, s->event);
}

void scene_select(struct scene *s, size_t limit)
{
    for (size_t i = 0; i < s->events; i++)
        s->event[i].cost = cost_of(s, &s->event[i]);
    costs_join(s);
    uint64_t cut = costs_cut(s, limit);
    s->drawn = s->in_cone = 0;
    for (size_t i = 0; i < s->events; i++) {
        struct scene_event *e = &s->event[i];
        bool drawn = e->cost < cut || (cut == 0 && s->drawn < limit);
        e->place = drawn ? (uint32_t)s->drawn++ : SCENE_NONE;
        s->in_cone += drawn && e->cone;
    }
    names_make(s);
}

static bool is_up_to(const struct scene_event *e, uint32_t process, uint64_t sequence)
{
    return e->process < process || (e->process == process && e->sequence <= sequence);
}

uint32_t scene_find(const struct scene *s, uint32_t process, uint64_t sequence)
{
    size_t count = COUNT_BEFORE(i, s->by_name ? s->drawn : 0, is_up_to(&s->event[s->by_name[i]], process, sequence));
    return count && s->event[s->by_name[count - 1]].process == process ? s->by_name[count - 1] : SCENE_NONE;
}

uint32_t scene_find_witness(const struct scene *s, const struct raft_witness *w)
{
    size_t i = COUNT_BEFORE(k, s->by_name ? s->drawn : 0, is_up_to(&s->event[s->by_name[k]], w->process, w->sequence));
    while (i-- > 0) {
        const struct scene_event *e = &s->event[s->by_name[i]];
        if (e->process != w->process || e->sequence != w->sequence)
            break;
        if (e->order <= w->order && w->order <= e->last)
            return s->by_name[i];
    }
    return scene_find(s, w->process, w->sequence);
}

/* --- all of it --- */

bool scene_init(struct scene *s, const struct verdict *v, struct store *store, const struct store_process *process,
                size_t processes, uint64_t begin, size_t limit, struct drd_error *e)
{
    struct scene_walk w = {.scene = NULL};
    *s = (struct scene){.verdict = v, .process = process, .processes = processes, .begin = begin};
    scene_harm_find(s, store);
    anchors_find(s, v);
    s->near = near_find(s, v->model->facts);
    lanes_init(s);
    walk_init(&w, s);
    const struct raft_observer observer[] = {steps_observer(w.steps), {&w, walk_begin, step}};
    const struct raft_reading reading = {store, process, processes, observer, 2, .skip_rules = true, .like = v->model};
    w.model = raft_read(&reading, e);
    bool good = w.model != NULL;
    if (good) {
        steps_finish(w.steps);
        scene_messages_finish(&w);
        scene_log_finish(s);
        cone_find(&w);
        good = scene_inputs(s, store, e);
    }
    walk_fini(&w);
    if (good) {
        events_sort(s);
        states_fill(s);
        scene_select(s, limit);
    }
    return good;
}

void scene_fini(struct scene *s)
{
    free(s->anchor);
    free(s->clients.item);
    free(s->by_name);
    free(s->event);
    free(s->message);
    free(s->state);
    free(s->text);
    free(s->log.cell);
    free(s->log.change);
    free(s->log.entry);
    free(s->log.variant);
    map_fini(&s->log.numbers);
    map_fini(&s->texts);
    map_fini(&s->step_texts);
    *s = (struct scene){.lanes = 0};
}
