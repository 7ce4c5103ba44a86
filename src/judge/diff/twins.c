#include "diff/twins.h"

#include <stdlib.h>
#include <sys/param.h>

#include "steps/step_cause.h"
#include "util/alloc.h"
#include "util/search.h"

#define KEY(...) map_key((const uint64_t[]){__VA_ARGS__}, sizeof((const uint64_t[]){__VA_ARGS__}))

/* The other twin may have a trait of the last compared steps a little later. */
#define STEPS_READ (TWINS_STEPS_MAX + TWINS_STEPS_MAX / 10)
#define AT_ONCE_NS 1000000 /* Times are printed in milliseconds. */

/* Steps are numbered from 1 in each run, and 0 is none. */
struct trait {
    uint32_t first[2]; /* the first step that has it */
    uint64_t order;    /* of the fact that first shows it */
    enum twins_grade grade;
    const struct trait *situation; /* If there is one, the trait counts only if both twins come into it. */
};

struct place {
    uint64_t time, order;
    uint64_t node, input; /* keys; the second has the state and the message, or else the kinds of change, or is 0 */
    const struct diff_item *item;
    bool is_delivery; /* of a message whose sending was seen */
    uint32_t mate;    /* the other twin's step that first has the same situation */
    uint32_t rank;    /* how many earlier steps have a mate; this compares across the twins, whose clocks may drift */
    enum twins_grade grade;
};

/* Steps overlap, so a difference counts from the fact that shows it, and not from the start of its step. */
struct choice {
    int side;
    uint32_t step;
    uint64_t order;
};

struct side {
    struct choice first[TWINS_GRADES]; /* with at least this grade */
    uint64_t *receipts;                /* by node: how many different messages it has received */
    struct place *place;               /* by step */
    size_t places;
    struct map items; /* from the order of a step to its first diff_item that matters */
};

struct search {
    struct twins *result;
    const struct twin *run;
    const struct diff *diff;
    struct side side[2];
    struct map traits;

    int reading; /* a side */
    uint32_t number, wanted;
    uint64_t wanted_node;
};

/* ---- traits ---- */

static const struct trait *trait_add(struct search *s, enum twins_grade grade, uint64_t key,
                                     const struct trait *situation, const struct step_at *at)
{
    key = KEY(grade, key, s->side[s->reading].place[s->number].node, (uintptr_t)situation);
    struct trait *t = map_get(&s->traits, key);
    if (!t) {
        t = xmemdup(&(struct trait){.order = at->order, .grade = grade, .situation = situation}, sizeof *t);
        map_put(&s->traits, key, t);
    }
    if (!t->first[s->reading])
        t->first[s->reading] = s->number;
    return t;
}

static uint64_t node_key(const struct search *s, int node)
{
    return node < 0 ? 0 : diff_peer_label(s->diff, s->reading, (uint16_t)node);
}

static uint64_t state_key(const struct step_state *state)
{
    return KEY(state->role, state->term, *state->vote != '\0', state->last, state->last_term, state->commit);
}

static uint64_t message_key(const struct search *s, const struct raft_step *step, const struct step_message *m)
{
    const int peer = step_peer_node(&s->run[s->reading].names, step, m);
    return KEY(m == &step->received, node_key(s, peer), m->type, m->term, m->prev_index, m->prev_term, m->commit,
               m->match, m->entries, m->success, m->pre_vote, m->commit_only);
}

/* The lanes compare clients' requests and results. Other messages have no fields that DRD reads. */
static bool is_compared(const struct step_message *m)
{
    return m->type != RAFT_NONE && m->type < RAFT_OTHER;
}

static void receipt_traits_add(struct search *s, const struct raft_step *step, uint64_t answer, uint64_t result)
{
    const struct step_message *in = &step->received;
    const uint64_t message = message_key(s, step, in);
    const bool is_request = in->type == RAFT_REQUEST_VOTE || in->type == RAFT_APPEND_ENTRIES;
    uint64_t *receipts = &s->side[s->reading].receipts[step->node];
    /* If the sending was seen, only that can be news. Whether a message arrives may depend on timing. */
    const struct trait *receipt = trait_add(s, step->sender < 0 ? TWINS_NEWS : TWINS_EQUAL, message, NULL, &in->at);
    const bool is_new = receipt->first[s->reading] == s->number;
    *receipts += is_new;

    /* A node counts votes and acknowledgements, which its state does not show. */
    const uint64_t counted = is_request || !is_new ? 0 : *receipts;
    const struct trait *situation =
        trait_add(s, TWINS_ORDER, KEY(state_key(&step->before), message, counted), NULL, &in->at);
    trait_add(s, TWINS_NEWS, KEY(result, answer), situation, &step->end);
    if (is_request && answer)
        trait_add(s, TWINS_FIRM, KEY(answer, step->after.term, step->after.role), situation, &step->end);
}

/* Without a message, timing and batching decide most changes, but not what a node loads or commits. */
static void change_traits_add(struct search *s, const struct raft_step *step, uint64_t change)
{
    trait_add(s, TWINS_ORDER, change, NULL, &step->end);
    if (step->kind == STEP_START || step->after.commit != step->before.commit)
        trait_add(s, TWINS_NEWS, change, NULL, &step->end);
}

static void traits_add(struct search *s, const struct raft_step *step)
{
    const uint64_t before = state_key(&step->before), after = state_key(&step->after);
    uint64_t answer = 0;
    for (const struct step_message *m = step->sent; m < step->sent + step->sents; m++) {
        if (!is_compared(m))
            continue;
        const uint64_t message = message_key(s, step, m);
        if (step_is_answer(&step->received, m->type, m->term, m->peer))
            answer += message;
        else
            trait_add(s, TWINS_NEWS, message, NULL, &m->at);
    }
    if (is_compared(&step->received))
        receipt_traits_add(s, step, answer, KEY(after, step->refused, step->missing));
    else if (before != after)
        change_traits_add(s, step, KEY(before, after));
}

/* ---- reading ---- */

static void difference_add(struct side *side, enum twins_grade grade, struct choice c)
{
    side->place[c.step].grade = MAX(side->place[c.step].grade, grade);
    for (struct choice *first = side->first; c.step <= TWINS_STEPS_MAX && first <= side->first + grade; first++) {
        if (!first->step || c.order < first->order)
            *first = c;
    }
}

static void step_add(void *context, const struct raft_step *step)
{
    struct search *s = context;
    struct side *side = &s->side[s->reading];
    const struct diff *d = s->diff;
    if (++s->number > STEPS_READ)
        return;

    const struct diff_item *item = map_get(&side->items, step->at.order);
    const uint64_t cause = step->received.type ? message_key(s, step, &step->received) : step->changes;
    const uint64_t input = cause ? KEY(state_key(&step->before), cause) : 0;
    *ARRAY_ADD(side->place, side->places) = (struct place){
        step->at.time, step->at.order, node_key(s, step->node), input, item, .is_delivery = step->sender >= 0};
    if (item)
        difference_add(side, TWINS_FIRM,
                       (struct choice){s->reading, s->number, diff_event(d, s->reading, item)->order});
    /* Only the lanes can leave out a kind or a field. */
    const bool is_narrowed = d->options.ignored || d->options.fields || d->options.nodes;
    const bool are_read_alike = d->run[0]->probes == d->run[1]->probes || !d->run[0]->messages == !d->run[1]->messages;
    if (!is_narrowed && are_read_alike)
        traits_add(s, step);
}

static void step_take(void *context, const struct raft_step *step)
{
    struct search *s = context;
    const bool is_other = s->reading != s->result->side && node_key(s, step->node) == s->wanted_node;
    if (++s->number == s->wanted)
        s->result->step[s->reading] = *step;
    if (is_other)
        s->result->state = step->after;
}

static bool side_read(struct search *s, int side, step_fn fn, struct drd_error *e)
{
    s->reading = side;
    s->number = 0;
    struct steps *steps = steps_create(fn, s);
    const bool is_read = diff_run_pass(s->diff->run[side], s->run[side].store, steps_observer(steps), e);
    steps_finish(steps);
    steps_destroy(steps);
    s->result->steps[side] = s->number;
    return is_read;
}

static void gap_item_add(struct search *s, int side, const struct diff_lane *lane, const struct diff_gap *gap)
{
    const struct diff *d = s->diff;
    for (size_t i = gap->from[side] + diff_hidden_changes(d, lane, gap); gap->matters && i < gap->to[side]; i++) {
        struct diff_item *item = &lane->list[side].item[i];
        const uint64_t step = diff_event(d, side, item)->step;
        if (!step || !diff_matters(d, lane, gap, side, i))
            continue;
        const struct diff_item *known = map_get(&s->side[side].items, step);
        if (!known || item->event < known->event)
            map_put(&s->side[side].items, step, item);
        return;
    }
}

static void side_init(struct search *s, int side)
{
    s->side[side].receipts = xcalloc(s->run[side].names.model->nodes + 1, sizeof(uint64_t));
    *ARRAY_ADD(s->side[side].place, s->side[side].places) = (struct place){0};
    for (size_t i = 0; i < s->diff->lanes; i++) {
        for (size_t g = 0; g < s->diff->lane[i].gaps; g++)
            gap_item_add(s, side, &s->diff->lane[i], &s->diff->lane[i].gap[g]);
    }
}

/* ---- the choice ---- */

static bool is_shared(const struct trait *t)
{
    return t->first[0] && t->first[1];
}

static void places_grade(struct search *s, int side)
{
    struct place *place = s->side[side].place;
    for (size_t i = 0; i < s->traits.capacity; i++) {
        const struct trait *t = s->traits.slot[i].value;
        if (!t || !t->first[side] || (t->situation && !is_shared(t->situation)))
            continue;
        if (!is_shared(t))
            difference_add(&s->side[side], t->grade, (struct choice){side, t->first[side], t->order});
        else if (t->grade == TWINS_ORDER)
            place[t->first[side]].mate = t->first[!side];
    }
    for (size_t i = 2; i < s->side[side].places; i++)
        place[i].rank = place[i - 1].rank + (place[i - 1].mate != 0);
}

static const struct place *place_of(const struct search *s, struct choice c)
{
    return &s->side[c.side].place[c.step];
}

/* The last step up to this one that has a mate. */
static const struct place *anchor_of(const struct search *s, struct choice c)
{
    while (c.step && !place_of(s, c)->mate)
        c.step--;
    return c.step ? place_of(s, c) : NULL;
}

static uint64_t other_time(const struct search *s, struct choice c)
{
    const struct place *anchor = anchor_of(s, c);
    return place_of(s, c)->time + (anchor ? s->side[!c.side].place[anchor->mate].time - anchor->time : 0);
}

/* The latest step that had begun when the difference showed. */
static struct choice moment_of(const struct search *s, struct choice c)
{
    const struct side *side = &s->side[c.side];
    c.step = (uint32_t)COUNT_BEFORE(i, side->places, side->place[i].order <= c.order) - 1;
    return c;
}

static struct choice first_find(const struct search *s, enum twins_grade least)
{
    const struct choice c[2] = {s->side[0].first[least], s->side[1].first[least]};
    if (!c[0].step || !c[1].step)
        return c[!c[0].step];
    const struct place *a = place_of(s, moment_of(s, c[0])), *b = place_of(s, moment_of(s, c[1]));
    return c[a->rank != b->rank ? b->rank < a->rank : b->time <= other_time(s, moment_of(s, c[0]))];
}

/* Once the order of steps differs, batches and commits differ with it. Only events and answers still mean something. */
static struct choice step_choose(const struct search *s, struct twins *t)
{
    const struct choice any = first_find(s, TWINS_ORDER), news = first_find(s, TWINS_NEWS);
    const struct choice firm = first_find(s, TWINS_FIRM);
    const bool is_arrival =
        place_of(s, any)->is_delivery && !place_of(s, any)->mate && any.order == place_of(s, any)->order;
    const bool has_drifted = llabs((int64_t)(other_time(s, news) - place_of(s, news)->time)) >= AT_ONCE_NS;
    const bool is_mistimed = has_drifted && place_of(s, news)->grade == TWINS_NEWS && !place_of(s, news)->is_delivery;
    const bool is_in_step =
        news.step && !is_arrival && !is_mistimed && place_of(s, news)->rank <= place_of(s, moment_of(s, any))->rank;
    if (!is_in_step && !firm.step) {
        t->grade = any.step ? TWINS_ORDER : TWINS_EQUAL;
        return any;
    }

    const struct choice c = is_in_step ? news : firm;
    const uint64_t since = any.side == c.side ? place_of(s, any)->time : other_time(s, any);
    t->grade = place_of(s, c)->grade;
    t->is_reordered = !is_in_step;
    t->reordered = place_of(s, c)->time - MIN(since, place_of(s, c)->time);
    return c;
}

/* The step of the same node in the other twin: in the same situation; else what it does instead; else its next. */
static uint32_t counterpart_find(const struct search *s, struct choice c, struct twins *t)
{
    const struct place *own = place_of(s, c), *anchor = anchor_of(s, c);
    const struct side *other = &s->side[!c.side];
    uint32_t next = 0, instead = 0;
    for (uint32_t i = anchor ? anchor->mate + 1 : 1; !own->mate && i < other->places; i++) {
        const struct place *p = &other->place[i];
        if (p->node != own->node || p->time + AT_ONCE_NS < t->other_time)
            continue;
        const bool has_same_input = own->input && p->input == own->input;
        const bool is_news = p->rank == own->rank && p->grade >= (p->is_delivery ? TWINS_NEWS : TWINS_ORDER);
        if (p->time <= t->other_time + AT_ONCE_NS && (has_same_input || is_news)) {
            const bool is_better = !instead || (has_same_input && is_news && !other->place[instead].grade);
            instead = is_better ? i : instead;
        }
        if (!next && (p->time >= t->other_time || p->mate))
            next = i;
    }
    instead = own->mate ?: instead;
    t->is_paired = instead != 0;
    t->has_same_input = t->step[c.side].received.type && own->input == other->place[instead].input;
    t->item[c.side] = own->item;
    t->item[!c.side] = other->place[instead].item;
    return instead ?: next;
}

static void delay_find(const struct search *s, struct twins *t)
{
    for (const struct place *p = s->side[0].place + 1; p < s->side[0].place + s->side[0].places; p++) {
        const int64_t delay = p->mate ? (int64_t)(s->side[1].place[p->mate].time - p->time) : 0;
        if (llabs(delay) >= AT_ONCE_NS && llabs(delay) > llabs(t->delay))
            t->delay = delay;
    }
}

static bool search_run(struct search *s, struct twins *t, struct drd_error *e)
{
    if (!side_read(s, 0, step_add, e) || !side_read(s, 1, step_add, e))
        return false;
    places_grade(s, 0);
    places_grade(s, 1);
    delay_find(s, t);
    const struct choice c = step_choose(s, t);
    if (!c.step)
        return true;

    t->side = c.side;
    t->other_time = other_time(s, c);
    s->wanted_node = place_of(s, c)->node;
    s->wanted = c.step;
    if (!side_read(s, c.side, step_take, e))
        return false;
    s->wanted = counterpart_find(s, c, t);
    return side_read(s, !c.side, step_take, e);
}

bool twins_compare(struct twins *t, const struct twin run[2], const struct diff *d, struct drd_error *e)
{
    struct search s = {t, run, .diff = d};
    *t = (struct twins){0};
    for (int side = 0; side < 2; side++)
        side_init(&s, side);

    const bool is_read = search_run(&s, t, e);
    for (struct side *side = s.side; side < s.side + 2; side++) {
        map_fini(&side->items);
        free(side->receipts);
        free(side->place);
    }
    map_free(&s.traits);
    return is_read;
}
