/* The checker that takes the log as its witness. The writes are sorted by position. Then each operation, in the order
 * of the calls, gets the first place in the log that explains it and is not before any finished operation.
 *
 * Place 2n is the state after change n. Place 2n + 1 is that state after the value has expired. Change 0 stands for the
 * initial value. A write without a position is called loose. */
#include <stdlib.h>

#include "history/history.h"
#include "util/map.h"
#include "util/alloc.h"

#define NO_PLACE SIZE_MAX

struct change {
    uint64_t position, value;
    const struct history_op *op; /* the write, or an operation that saw its revision */
    bool is_inferred;            /* `op` only saw it */
    bool may_expire;
};

struct log {
    const struct history *history;
    struct change *change;
    size_t changes;
    const struct history_op **by_answer;
    size_t *place;    /* of each operation, in the current sweep */
    struct map loose; /* by value: the first loose write that can leave it */
    const struct history_op *first_loose;
    bool needs_search;           /* a loose write was answered, or has a condition that its revision would hide */
    const struct change *shared; /* a write that has the position of the change before it */
};

enum mode {
    MODE_STRICT,    /* Loose writes never took effect. If all fits, the places are a linearization. */
    MODE_POSITIONS, /* Values are ignored. A misfit is a violation even if writes were not observed. */
    MODE_LENIENT,   /* Loose writes explain whatever they can. A misfit is a violation. */
};

struct sweep {
    struct log *log;
    enum mode mode;
    uint64_t *steps;
    uint64_t initial; /* MODE_STRICT fixes the initial value when it is first observed */
    size_t floor;     /* the highest place of a finished operation */
    const struct history_op *floor_op;
    bool has_disorder; /* a write is before the floor */
    struct history_result result;
};

/* --- the log --- */

static int change_compare(const void *a, const void *b)
{
    const struct change *x = a;
    const struct change *y = b;
    if (x->position != y->position)
        return history_compare(x->position, y->position);
    if (x->is_inferred != y->is_inferred)
        return x->is_inferred - y->is_inferred;
    if (!x->value != !y->value) /* A known value says more. */
        return !x->value - !y->value;
    return history_compare(x->op->answer, y->op->answer);
}

static int answer_compare(const void *a, const void *b)
{
    const struct history_op *const *x = a;
    const struct history_op *const *y = b;
    return history_compare((*x)->answer, (*y)->answer);
}

static void loose_add(struct log *log, const struct history_op *op)
{
    if (!log->first_loose)
        log->first_loose = op;
    if (!map_get(&log->loose, op->wrote))
        map_put(&log->loose, op->wrote, (void *)op);
    if (op->may_expire && !map_get(&log->loose, CLIENT_VALUE_ABSENT))
        map_put(&log->loose, CLIENT_VALUE_ABSENT, (void *)op);
    log->needs_search |= history_is_answered(op) || (op->saw && log->history->has_revisions);
}

static void change_add(struct log *log, struct change change)
{
    *ARRAY_ADD(log->change, log->changes) = change;
}

/* An operation that names the revision of what it saw proves a write there, observed or not. */
static void changes_collect(struct log *log)
{
    change_add(log, (struct change){0});
    for (size_t i = 0; i < log->history->ops; i++) {
        const struct history_op *op = &log->history->op[i];
        bool is_write = op->kind == HISTORY_WRITE;
        if (is_write && op->position)
            change_add(log, (struct change){op->position, op->wrote, op, false, op->may_expire});
        else if (is_write)
            loose_add(log, op);

        if (op->saw_position && op->kind != HISTORY_MISMATCH && history_is_answered(op))
            change_add(log, (struct change){op->saw_position, op->saw, op, true, is_write || op->may_expire});
    }
}

static void log_init(struct log *log, const struct history *h)
{
    *log = (struct log){.history = h};
    changes_collect(log);
    qsort(log->change + 1, log->changes - 1, sizeof *log->change, change_compare);

    size_t kept = 1;
    for (size_t i = 1; i < log->changes; i++) {
        bool is_repeated = log->change[i].position == log->change[kept - 1].position;
        if (is_repeated && log->change[i].is_inferred)
            continue;
        if (is_repeated && !log->shared)
            log->shared = &log->change[kept];
        log->change[kept++] = log->change[i];
    }
    log->changes = kept;

    log->place = xcalloc(h->ops, sizeof *log->place);
    log->by_answer = xcalloc(h->ops, sizeof *log->by_answer);
    for (size_t i = 0; i < h->ops; i++)
        log->by_answer[i] = &h->op[i];
    qsort(log->by_answer, h->ops, sizeof *log->by_answer, answer_compare);
}

static void log_fini(struct log *log)
{
    free(log->change);
    free(log->place);
    free(log->by_answer);
    map_fini(&log->loose);
}

/* The place of the last change at or before a position. */
static size_t place_at(const struct log *log, uint64_t position)
{
    size_t low = 0;
    size_t high = log->changes;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (log->change[middle].position <= position)
            low = middle;
        else
            high = middle;
    }
    return 2 * low;
}

static bool is_called_by(const struct history_op *write, uint64_t time)
{
    return write && write->call <= time;
}

/* --- one operation --- */

static bool loose_explains(const struct sweep *s, const struct history_op *op)
{
    const struct log *log = s->log;
    if (s->mode == MODE_STRICT)
        return false;
    if (op->kind == HISTORY_MISMATCH)
        return is_called_by(log->first_loose, op->answer);
    if (op->saw_position)
        return false;
    return is_called_by(map_get(&log->loose, op->saw), op->answer) ||
           is_called_by(map_get(&log->loose, CLIENT_VALUE_UNKNOWN), op->answer);
}

/* A value did not expire if the next write found it. */
static bool can_expire(const struct sweep *s, size_t change)
{
    if (!s->log->change[change].may_expire)
        return false;
    if (change + 1 == s->log->changes || s->log->change[change + 1].is_inferred)
        return true;

    const struct history_op *next = s->log->change[change + 1].op;
    bool found_value = next->saw_position || (next->saw && next->saw != CLIENT_VALUE_ABSENT);
    return !found_value || loose_explains(s, next);
}

static void initial_fix(struct sweep *s, const struct history_op *op)
{
    if (s->mode != MODE_STRICT || s->initial || !op->saw)
        return;
    if (op->kind != HISTORY_MISMATCH)
        s->initial = op->saw;
    else
        s->initial = op->saw == CLIENT_VALUE_ABSENT ? ~CLIENT_VALUE_ABSENT : CLIENT_VALUE_ABSENT;
}

static bool fits(struct sweep *s, const struct history_op *op, size_t place)
{
    struct change state = s->log->change[place / 2];
    if (place % 2 && !can_expire(s, place / 2))
        return false;
    if (place % 2)
        state = (struct change){.value = CLIENT_VALUE_ABSENT};
    if (!place) {
        initial_fix(s, op);
        state.value = s->initial;
    }

    bool is_open = !op->saw || !state.value;
    bool position_differs = op->saw_position && op->saw_position != state.position;
    if (op->kind != HISTORY_MISMATCH)
        return !position_differs && (is_open || op->saw == state.value);
    return op->saw_position ? position_differs : is_open || op->saw != state.value;
}

/* The first place from `first` to `last` that explains what the operation saw. */
static size_t place_find(struct sweep *s, const struct history_op *op, size_t first, size_t last)
{
    if (s->mode == MODE_POSITIONS ? !op->saw_position || op->kind == HISTORY_MISMATCH : loose_explains(s, op))
        return first;

    for (size_t place = first; place <= last && history_step(s->steps); place++) {
        const struct change *change = &s->log->change[place / 2];
        if (place > first && change->op && !change->is_inferred && change->op->call > op->answer)
            break;
        if (fits(s, op, place))
            return place;
    }
    return NO_PLACE;
}

/* Keeps the misfit that was answered first. `place` is the state that the operation should have seen. */
static void misfit(struct sweep *s, const struct history_op *op, size_t place)
{
    if (s->result.second && s->result.second->answer <= op->answer)
        return;
    const struct change *change = &s->log->change[place / 2];
    const struct history_op *first = place == s->floor && s->floor_op ? s->floor_op : change->op;
    s->result = (struct history_result){HISTORY_VIOLATED, first, op, .position = change->position};
}

/* A read of an old state does no harm if the value is the same as in the new state. */
static bool is_behind_floor(const struct sweep *s, const struct history_op *op)
{
    if (op->kind != HISTORY_READ)
        return false;
    if (op->saw_position)
        return place_at(s->log, op->saw_position) < s->floor;

    const struct change *due = &s->log->change[s->floor / 2];
    if (!op->position || op->position >= due->position)
        return false;
    bool has_same_value = op->saw == due->value || (s->floor_op->kind == HISTORY_READ && op->saw == s->floor_op->saw);
    return !op->saw || !has_same_value;
}

static size_t observation_place(struct sweep *s, const struct history_op *op)
{
    if (is_behind_floor(s, op)) {
        misfit(s, op, s->floor);
        return s->floor;
    }

    bool names_write = op->kind == HISTORY_READ && op->saw_position;
    size_t named = place_at(s->log, names_write ? op->saw_position : op->position);
    size_t first = named > s->floor ? named : s->floor;
    bool is_exact = s->log->history->has_revisions && (op->position || names_write);
    size_t place = place_find(s, op, first, is_exact ? first | 1 : 2 * s->log->changes - 1);
    if (place != NO_PLACE)
        return place;
    misfit(s, op, first);
    return first;
}

static size_t write_place(struct sweep *s, const struct history_op *op)
{
    if (!op->position)
        return s->floor;

    size_t place = place_at(s->log, op->position);
    if (place <= s->floor) {
        s->has_disorder = true;
        if (s->log->history->has_revisions)
            misfit(s, op, s->floor);
        return s->floor;
    }

    size_t before = place - 2 > s->floor ? place - 2 : s->floor;
    bool has_condition = op->saw || op->saw_position;
    if (has_condition && place_find(s, op, before, place - 1) == NO_PLACE)
        misfit(s, op, before);
    return place;
}

/* --- all operations --- */

/* The write itself is a better witness of a state than a read of it. */
static void floor_raise(struct sweep *s, const struct history_op *op)
{
    size_t place = s->log->place[op - s->log->history->op];
    bool is_its_write = op == s->log->change[place / 2].op && op->kind == HISTORY_WRITE && place % 2 == 0;
    bool is_first_read = !s->floor_op && op->kind == HISTORY_READ;
    if (place > s->floor || (place == s->floor && (is_its_write || is_first_read))) {
        s->floor = place;
        s->floor_op = op;
    }
}

static struct sweep sweep_run(struct log *log, enum mode mode, uint64_t *steps)
{
    const struct history *h = log->history;
    struct sweep s = {.log = log, .mode = mode, .steps = steps, .result.answer = HISTORY_VALID};
    size_t finished = 0;
    for (size_t i = 0; i < h->ops; i++) {
        const struct history_op *op = &h->op[i];
        while (log->by_answer[finished]->answer < op->call)
            floor_raise(&s, log->by_answer[finished++]);
        if (s.result.second && s.result.second->answer < op->call)
            break;
        log->place[i] = op->kind == HISTORY_WRITE ? write_place(&s, op) : observation_place(&s, op);
    }

    bool lacks_witness = s.result.second && (!s.result.first || s.result.first == s.result.second);
    if (!*steps || lacks_witness)
        s.result = (struct history_result){.answer = HISTORY_UNKNOWN};
    return s;
}

/* Two writes of a key cannot have one revision, except for two deletes in one transaction. */
static struct history_result shared_revision(const struct log *log)
{
    const struct change *second = log->shared;
    const struct change *first = second - 1;
    bool both_delete = first->value == CLIENT_VALUE_ABSENT && second->value == CLIENT_VALUE_ABSENT;
    if (!log->history->has_revisions || both_delete)
        return (struct history_result){.answer = HISTORY_UNKNOWN};

    bool is_in_order = first->op->answer < second->op->answer;
    return (struct history_result){HISTORY_VIOLATED, is_in_order ? first->op : second->op,
                                   is_in_order ? second->op : first->op, .position = first->position};
}

/* The violation that was answered first, if either is one. */
static struct history_result earlier_violation(struct history_result a, struct history_result b)
{
    if (a.answer != HISTORY_VIOLATED)
        return b.answer == HISTORY_VIOLATED ? b : (struct history_result){.answer = HISTORY_UNKNOWN};
    return b.answer == HISTORY_VIOLATED && b.second->answer < a.second->answer ? b : a;
}

static bool shows_other_writes(const struct log *log)
{
    if (map_get(&log->loose, CLIENT_VALUE_UNKNOWN))
        return false;
    for (size_t i = 1; i < log->changes; i++) {
        const struct change *change = &log->change[i];
        bool may_be_loose = change->value ? map_get(&log->loose, change->value) != NULL : log->first_loose != NULL;
        if (change->is_inferred && !may_be_loose)
            return true;
    }
    return false;
}

static struct history_result log_check(struct log *log, uint64_t *steps)
{
    if (!log->needs_search && !log->shared) {
        struct sweep strict = sweep_run(log, MODE_STRICT, steps);
        if (strict.result.answer == HISTORY_VALID && !strict.has_disorder)
            return strict.result;
    }

    struct sweep positions = sweep_run(log, MODE_POSITIONS, steps);
    struct history_result other = {.answer = HISTORY_UNKNOWN};
    if (log->shared)
        other = shared_revision(log);
    else if (!positions.has_disorder && !log->history->lacks_writes)
        other = sweep_run(log, MODE_LENIENT, steps).result;
    return earlier_violation(positions.result, other);
}

struct history_result history_check_log(const struct history *h, uint64_t *steps)
{
    struct log log;
    log_init(&log, h);
    struct history_result result = log_check(&log, steps);
    result.shows_other_writes = result.answer == HISTORY_UNKNOWN && shows_other_writes(&log);
    log_fini(&log);
    return result;
}
