/* The checker that searches for a linearization: depth first (Wing and Gong, 1993), with a memory of the configurations
 * that were tried (Lowe, 2017). A configuration is the set of placed operations and the state of the key. */
#include <stdlib.h>

#include "history/history.h"
#include "util/map.h"
#include "util/alloc.h"

#define TRIED_MOST (1u << 21) /* configurations; the search continues without remembering more */
#define NO_OP UINT32_MAX
#define UNWRITTEN (~CLIENT_VALUE_ABSENT) /* stands for any initial value that no operation names */

struct state {
    uint64_t value;
    bool may_expire;
};

/* The kinds of moves, in the order in which they are tried. */
enum phase {
    PHASE_FORCED,   /* an operation that fits and changes nothing: it loses nothing by being placed at once */
    PHASE_ANSWERED, /* any other answered operation */
    PHASE_DIRECT,   /* an unanswered write that an answered operation needs */
    PHASE_INDIRECT, /* one that only an unanswered compare-and-swap needs */
    PHASES
};

/* A configuration on the current path, and the move from it that is being tried. */
struct frame {
    struct state state;
    uint64_t placed;   /* a hash of the set */
    uint64_t deadline; /* the first answer among the operations that are left */
    uint32_t due;      /* the operation with that answer */
    uint32_t witness;  /* the last placed operation that wrote or read a value */
    uint32_t move;
    enum phase phase;
};

/* The operations that are left are in two lists, in the order of their calls. */
struct search {
    const struct history_op *op;
    uint32_t answered, unanswered; /* the heads of the lists */
    uint32_t *next, *previous;
    struct frame *frame;
    struct map tried;
    uint64_t *steps;
    struct frame furthest;
};

/* --- the key --- */

static bool accepts(const struct history_op *op, uint64_t value)
{
    return !op->saw || !value || (op->saw == value) == (op->kind != HISTORY_MISMATCH);
}

/* False: the operation is impossible in this state. */
static bool apply(const struct history_op *op, struct state *state)
{
    if (!accepts(op, state->value)) {
        if (!state->may_expire || !accepts(op, CLIENT_VALUE_ABSENT))
            return false;
        *state = (struct state){CLIENT_VALUE_ABSENT, false};
    }
    if (op->kind == HISTORY_WRITE)
        *state = (struct state){op->wrote, op->may_expire};
    return true;
}

/* --- the lists --- */

static void list_remove(struct search *s, uint32_t i)
{
    s->next[s->previous[i]] = s->next[i];
    s->previous[s->next[i]] = s->previous[i];
}

static void list_restore(struct search *s, uint32_t i)
{
    s->next[s->previous[i]] = i;
    s->previous[s->next[i]] = i;
}

static void list_append(struct search *s, uint32_t head, uint32_t i)
{
    s->previous[i] = s->previous[head];
    s->next[i] = head;
    list_restore(s, i);
}

/* Whether `i` is an operation that may be placed next. Later ones in its list may not if it may not. */
static bool is_candidate(struct search *s, const struct frame *f, uint32_t i)
{
    return i < s->answered && s->op[i].call <= f->deadline && history_step(s->steps);
}

/* An unanswered write matters only if some operation could observe it. */
static void lists_fill(struct search *s, const struct history *h)
{
    struct map seen = {0};
    bool has_mismatch = false;
    for (size_t i = 0; i < h->ops; i++) {
        has_mismatch |= h->op[i].kind == HISTORY_MISMATCH;
        map_put(&seen, h->op[i].saw, s);
    }

    s->next[s->answered] = s->previous[s->answered] = s->answered;
    s->next[s->unanswered] = s->previous[s->unanswered] = s->unanswered;
    for (uint32_t i = 0; i < h->ops; i++) {
        const struct history_op *op = &h->op[i];
        bool may_be_seen = has_mismatch || !op->wrote || op->may_expire || map_get(&seen, op->wrote);
        if (history_is_answered(op))
            list_append(s, s->answered, i);
        else if (may_be_seen)
            list_append(s, s->unanswered, i);
    }
    map_fini(&seen);
}

/* --- moves --- */

static void frame_begin(struct search *s, struct frame *f)
{
    f->deadline = HISTORY_NEVER;
    f->move = NO_OP;
    f->phase = PHASE_FORCED;
    for (uint32_t i = s->next[s->answered]; is_candidate(s, f, i); i = s->next[i]) {
        if (s->op[i].answer < f->deadline) {
            f->deadline = s->op[i].answer;
            f->due = i;
        }
    }
    if (f->deadline >= s->furthest.deadline)
        s->furthest = *f;
}

static bool enables_one(struct search *s, const struct frame *f, uint32_t head, struct state after)
{
    for (uint32_t i = s->next[head]; is_candidate(s, f, i); i = s->next[i]) {
        struct state now = f->state;
        struct state then = after;
        if (!apply(&s->op[i], &now) && apply(&s->op[i], &then))
            return true;
    }
    return false;
}

static bool has_earlier_twin(struct search *s, const struct frame *f, uint32_t write)
{
    const struct history_op *op = &s->op[write];
    for (uint32_t i = s->next[s->unanswered]; i != write && is_candidate(s, f, i); i = s->next[i]) {
        if (s->op[i].saw == op->saw && s->op[i].wrote == op->wrote && s->op[i].may_expire == op->may_expire)
            return true;
    }
    return false;
}

/* An unanswered write can always wait until the next operation needs it. */
static bool is_move(struct search *s, const struct frame *f, uint32_t i)
{
    const struct history_op *op = &s->op[i];
    struct state after = f->state;
    if (f->phase == PHASE_FORCED)
        return op->kind != HISTORY_WRITE && accepts(op, f->state.value);
    if (!apply(op, &after))
        return false;
    if (f->phase == PHASE_ANSWERED)
        return true;

    bool is_direct = enables_one(s, f, s->answered, after);
    if (is_direct != (f->phase == PHASE_DIRECT) || has_earlier_twin(s, f, i))
        return false;
    return is_direct || enables_one(s, f, s->unanswered, after);
}

/* False: all moves from this frame have been tried. */
static bool move_choose(struct search *s, struct frame *f)
{
    if (f->phase == PHASE_FORCED && f->move != NO_OP)
        return false;

    for (; f->phase < PHASES; f->phase++, f->move = NO_OP) {
        uint32_t head = f->phase <= PHASE_ANSWERED ? s->answered : s->unanswered;
        for (uint32_t i = s->next[f->move == NO_OP ? head : f->move]; is_candidate(s, f, i); i = s->next[i]) {
            if (is_move(s, f, i)) {
                f->move = i;
                return true;
            }
        }
    }
    return false;
}

/* Fills in the frame after the move. False: that configuration has been tried. */
static bool move_make(struct search *s, const struct frame *f, struct frame *after)
{
    const struct history_op *op = &s->op[f->move];
    *after = *f;
    apply(op, &after->state);
    after->placed ^= map_pair_key(f->move, 0);
    if (op->kind == HISTORY_WRITE || (op->kind == HISTORY_READ && op->saw))
        after->witness = f->move;

    uint64_t configuration = map_pair_key(after->placed + after->state.may_expire, after->state.value);
    if (map_get(&s->tried, configuration))
        return false;
    if (s->tried.count < TRIED_MOST)
        map_put(&s->tried, configuration, s);
    return true;
}

/* If it finds no linearization and has steps left, the lists are as before. */
static bool search_from(struct search *s, uint64_t initial)
{
    struct frame *f = s->frame;
    *f = (struct frame){.state.value = initial, .witness = NO_OP};
    frame_begin(s, f);
    while (*s->steps && s->next[s->answered] != s->answered) {
        if (!move_choose(s, f)) {
            if (f == s->frame)
                return false;
            f--;
            list_restore(s, f->move);
        } else if (move_make(s, f, f + 1)) {
            list_remove(s, f->move);
            frame_begin(s, ++f);
        }
    }
    return *s->steps != 0;
}

/* The initial value is one that an early operation names, or it does not matter. */
static bool search_all(struct search *s, const struct history *h)
{
    struct map initials = {0};
    bool is_found = false;
    uint64_t fixed_at = HISTORY_NEVER;
    for (size_t i = 0; i < h->ops && h->op[i].call <= fixed_at && !is_found; i++) {
        const struct history_op *op = &h->op[i];
        if (op->kind == HISTORY_MISMATCH)
            continue;
        if ((op->saw || op->kind == HISTORY_WRITE) && op->answer < fixed_at)
            fixed_at = op->answer;
        if (op->saw && !map_get(&initials, op->saw)) {
            map_put(&initials, op->saw, s);
            is_found = search_from(s, op->saw);
        }
    }
    map_fini(&initials);
    return is_found || search_from(s, UNWRITTEN);
}

/* If nothing was placed, the contradiction is with a failed compare-and-swap that ruled out the initial value. */
static const struct history_op *witness_of(const struct search *s, const struct history *h)
{
    if (s->furthest.witness != NO_OP)
        return &h->op[s->furthest.witness];

    const struct history_op *due = &h->op[s->furthest.due];
    const struct history_op *other = due == h->op ? due + 1 : h->op;
    for (size_t i = 0; i < h->ops && h->op[i].call <= due->answer; i++) {
        if (&h->op[i] != due && h->op[i].saw == due->saw && h->op[i].kind != due->kind)
            other = &h->op[i];
    }
    return other;
}

struct history_result history_check_search(const struct history *h, uint64_t *steps)
{
    struct history_result result = {.answer = HISTORY_UNKNOWN};
    if (h->ops >= NO_OP - 2)
        return result;

    struct search s = {.op = h->op, .answered = (uint32_t)h->ops, .unanswered = (uint32_t)h->ops + 1, .steps = steps};
    s.next = xcalloc(h->ops + 2, sizeof *s.next);
    s.previous = xcalloc(h->ops + 2, sizeof *s.previous);
    s.frame = xcalloc(h->ops + 2, sizeof *s.frame);
    lists_fill(&s, h);

    if (search_all(&s, h))
        result.answer = HISTORY_VALID;
    else if (*steps)
        result = (struct history_result){HISTORY_VIOLATED, witness_of(&s, h), &h->op[s.furthest.due], .position = 0};

    map_fini(&s.tried);
    free(s.frame);
    free(s.previous);
    free(s.next);
    return result;
}
