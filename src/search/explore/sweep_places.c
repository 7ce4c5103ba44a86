#include "explore/sweep_places.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/map.h"
#include "util/search.h"
#include "util/text.h"

#define CHECKS_MOST 4      /* executions of the check that are aimed at: the first, and the last ones */
#define TASKS_MOST 3       /* of the threads that run one line */
#define FEW_LINES 400      /* A run with no more lines is swept at all of them. */
#define PROLOGUE_LINES 2   /* A function's first line runs before its frame exists. */
#define SILENCE_MOST 50000 /* visits of others, after which a thread that does not wait has ended */
#define NEAR 16            /* places before the check that count as about equally near */
#define OTHER_WEIGHT 3     /* of a visit that is not the last */
#define AFTER_WEIGHT 20    /* of a visit after the check */

/* Why a sleep at a visit may matter. Its value is the weight of the visit's distance from the check. */
enum reason {
    REASON_NONE,
    REASON_WAKE_UP = 1, /* The thread has just begun, woken another or been woken, or it runs a line of the test. */
    REASON_RELEASE = 2,
    REASON_ANY = 8,
};

struct line {
    unsigned number;
    bool is_of_test, is_in_check_file, follows_wake_up;
    uint32_t period, tasks; /* The period in which so many threads were chosen here. */
    size_t other;           /* 1 + the index of the visit that is chosen besides the last ones */
};

struct candidate {
    size_t visit;
    uint64_t cost;
    uint32_t rank, group;
};

struct choice {
    const struct visit_log *log;
    size_t begin, end; /* visits since the test began */
    struct line *line;
    uint8_t *reason; /* by visit */
    /* Each period ends after an execution of the check. One more follows, up to `end`. */
    size_t period_end[CHECKS_MOST], periods;
    struct candidate *candidate;
    size_t candidates;
};

static struct line *line_of(const struct choice *c, size_t visit)
{
    return &c->line[c->log->visit[visit].line];
}

static uint64_t task_of(const struct choice *c, size_t visit)
{
    const struct logged_visit *v = &c->log->visit[visit];
    return (uint64_t)c->log->line[v->line].process << 32 | v->task;
}

/* Splits "FILE:LINE", and returns the line. */
static unsigned place_split(const char *place, size_t size, char file[SCHEDULE_PLACE])
{
    const char *colon = memrchr(place, ':', strnlen(place, size));
    const char *slash = colon ? memrchr(place, '/', (size_t)(colon - place)) : NULL;
    const char *name = slash ? slash + 1 : place;
    snprintf(file, SCHEDULE_PLACE, "%.*s", colon ? (int)(colon - name) : 0, name);
    return colon ? (unsigned)strtoul(colon + 1, NULL, 10) : 0;
}

static void lines_read(struct choice *c, size_t lines, const char *check_file)
{
    c->line = xcalloc(lines + 1, sizeof *c->line);
    for (size_t i = 0; i < lines; i++) {
        char file[SCHEDULE_PLACE];
        c->line[i].number = place_split(c->log->line[i].place, SCHEDULE_PLACE, file);
        c->line[i].is_of_test = text_ends(file, "_test.go");
        c->line[i].is_in_check_file = !strcmp(file, check_file);
    }

    /* The program could have written over the log. */
    while (c->end < MIN(c->log->visits, VISIT_LOG_VISITS) && c->log->visit[c->end].line < lines)
        c->end++;
    while (c->begin < c->end && !(c->log->visit[c->begin].flags & VISIT_IN_TEST))
        c->begin++;
    c->begin = c->begin == c->end ? 0 : c->begin;
}

/* ---- where the check is ---- */

/* The line that reports a failure does not run in a passing test. Its condition is the nearest line above that does. */
static unsigned condition_find(const struct choice *c, unsigned check)
{
    unsigned nearest = 0;
    for (size_t i = c->begin; i < c->end; i++)
        if (line_of(c, i)->is_in_check_file && line_of(c, i)->number <= check)
            nearest = MAX(nearest, line_of(c, i)->number);
    return nearest;
}

/* A condition may call or wait. It is decided when its thread comes to a line below the check, or returns. */
static size_t condition_end(const struct choice *c, size_t visit, unsigned check)
{
    const uint32_t depth = c->log->visit[visit].depth;
    size_t last = visit;
    for (size_t i = visit + 1; i < c->end; i++) {
        if (i - last > SILENCE_MOST && !(c->log->visit[last].flags & VISIT_WAITS))
            break;
        if (task_of(c, i) != task_of(c, visit))
            continue;
        const struct line *l = line_of(c, i);
        const bool is_below = c->log->visit[i].depth == depth && l->is_in_check_file && l->number > check;
        if (is_below || c->log->visit[i].depth < depth)
            return i;
        last = i;
    }
    return c->log->visit[last].flags & VISIT_WAITS ? c->end : last + 1;
}

static void period_add(struct choice *c, size_t end)
{
    if (c->periods == CHECKS_MOST)
        memmove(&c->period_end[1], &c->period_end[2], (--c->periods - 1) * sizeof *c->period_end);
    c->period_end[c->periods++] = end;
}

static void periods_of_check(struct choice *c, unsigned check)
{
    const unsigned condition = condition_find(c, check);
    for (size_t i = c->begin; condition && i < c->end; i++) {
        if (!line_of(c, i)->is_in_check_file || line_of(c, i)->number != condition)
            continue;
        const size_t end = condition_end(c, i, check);
        period_add(c, end);
        i = end - 1;
    }
}

struct test_task {
    size_t lines;   /* of test files, which it was the first to run */
    uint32_t depth; /* of its outermost function in these files */
    size_t end;     /* after the last new line of that function */
};

/* Deferred calls and cleanups follow the test's last new line, and seldom check anything. A suite may call the test
 * from another goroutine than Go's, so the test is known by its many lines. */
static void period_of_test(struct choice *c)
{
    struct map tasks = {0};
    size_t most = 0;
    size_t end = 0;
    for (size_t i = c->begin; i < c->end; i++) {
        const struct logged_visit *v = &c->log->visit[i];
        if (!line_of(c, i)->is_of_test || v->number != 1)
            continue;
        struct test_task *t = map_get(&tasks, task_of(c, i));
        if (!t)
            map_put(&tasks, task_of(c, i), t = xcalloc(1, sizeof *t));
        t->lines++;
        if (t->lines <= PROLOGUE_LINES || v->depth <= t->depth)
            *t = (struct test_task){t->lines, v->depth, i + 1};
        most = MAX(most, t->lines);
        if (2 * t->lines >= most)
            end = MAX(end, t->end);
    }
    map_free(&tasks);
    period_add(c, end ? end : c->end);
}

/* ---- which visits ---- */

static enum reason reason_after(unsigned flags)
{
    if (flags & (VISIT_WAKES | VISIT_WAITS))
        return REASON_WAKE_UP;
    return flags & VISIT_RELEASES ? REASON_RELEASE : REASON_NONE;
}

/* If a thread cannot sleep at a visit, the reason passes to its next one. */
static void reasons_find(struct choice *c)
{
    const uintptr_t seen = 1u << 8; /* A map has no value 0. */
    struct map pending = {0};       /* by task: the flags since it last could sleep */
    c->reason = xcalloc(c->end + 1, 1);
    for (size_t i = 0; i < c->end; i++) {
        const struct logged_visit *v = &c->log->visit[i];
        const uint64_t task = task_of(c, i);
        uintptr_t flags = (uintptr_t)map_get(&pending, task);
        if (!i || task_of(c, i - 1) != task || line_of(c, i)->is_of_test)
            flags |= VISIT_WAITS;
        if (v->flags & VISIT_CAN_SLEEP) {
            const enum reason reason = reason_after((unsigned)flags);
            c->reason[i] = reason || c->log->lines > FEW_LINES ? reason : REASON_ANY;
            line_of(c, i)->follows_wake_up |= reason == REASON_WAKE_UP;
            flags = 0;
        }
        map_put(&pending, task, (void *)(flags | v->flags | seen));
    }
    map_fini(&pending);
}

static void others_choose(struct choice *c, uint64_t luck)
{
    for (size_t i = c->begin; i < c->period_end[c->periods - 1]; i++) {
        struct line *l = line_of(c, i);
        if (c->reason[i] && (!l->other || (luck && schedule_draw(luck, i + 1, 0) < schedule_draw(luck, l->other, 0))))
            l->other = i + 1;
    }
}

/* Whether a release wakes anybody depends on the schedule. If it has done so once, it counts as a wake-up. */
static unsigned weight_of(const struct choice *c, size_t visit)
{
    const bool may_wake = c->reason[visit] == REASON_RELEASE && line_of(c, visit)->follows_wake_up;
    return may_wake ? REASON_WAKE_UP : c->reason[visit];
}

/* Goes back from the end of a period, so it meets each thread's last visit of a line first. */
static void period_choose(struct choice *c, uint32_t period)
{
    const bool is_after = period == c->periods;
    const size_t begin = period ? c->period_end[period - 1] : c->begin;
    struct map chosen = {0};
    uint64_t distance = NEAR;
    for (size_t i = is_after ? c->end : c->period_end[period]; i-- > begin;) {
        struct line *l = line_of(c, i);
        if (!c->reason[i])
            continue;
        l->tasks = l->period == period ? l->tasks : 0;
        l->period = period;

        const uint64_t key = map_pair_key(task_of(c, i), c->log->visit[i].line);
        const bool is_last = l->tasks < TASKS_MOST && !map_get(&chosen, key);
        if (!is_last && l->other != i + 1)
            continue;
        if (is_last)
            map_put(&chosen, key, l);
        const uint64_t weight = (uint64_t)weight_of(c, i) * (is_last ? ++l->tasks : OTHER_WEIGHT);
        const uint64_t cost = weight * (is_after ? AFTER_WEIGHT * distance : distance);
        *ARRAY_ADD(c->candidate, c->candidates) = (struct candidate){.visit = i, .cost = cost};
        distance += weight == 1 || is_after;
    }
    map_fini(&chosen);
}

/* ---- groups ---- */

static int by_cost(const void *left, const void *right)
{
    const struct candidate *a = left;
    const struct candidate *b = right;
    if (a->cost != b->cost)
        return a->cost < b->cost ? -1 : 1;
    return NUMBER_ORDER(b->visit, a->visit);
}

static int by_group(const void *left, const void *right)
{
    const struct candidate *a = left;
    const struct candidate *b = right;
    return a->group != b->group ? NUMBER_ORDER(a->group, b->group) : by_cost(left, right);
}

/* A sleep changes the run for the later ones of its group. So groups of another size try other things. */
static void groups_make(struct choice *c, unsigned most)
{
    struct map open = {0}; /* by task: the size of its latest group, in `size` */
    uint8_t size[SWEEP_PLACES_MOST] = {0};
    uint32_t groups = 0;
    qsort(c->candidate, c->candidates, sizeof *c->candidate, by_cost);
    c->candidates = MIN(c->candidates, SWEEP_PLACES_MOST);
    for (uint32_t i = 0; i < c->candidates; i++) {
        const uint64_t task = task_of(c, c->candidate[i].visit);
        uint8_t *group = map_get(&open, task);
        if (!group || *group == most)
            map_put(&open, task, group = &size[groups++]);
        ++*group;
        c->candidate[i].rank = i;
        c->candidate[i].group = (uint32_t)(group - size);
    }
    qsort(c->candidate, c->candidates, sizeof *c->candidate, by_group);
    map_fini(&open);
}

void sweep_places_choose(struct sweep_places *out, const struct visit_log *log, const char *check, uint64_t luck)
{
    struct choice c = {.log = log};
    char check_file[SCHEDULE_PLACE];
    const unsigned check_line = place_split(check, strlen(check), check_file);
    lines_read(&c, MIN(log->lines, VISIT_LOG_LINES), check_file);
    periods_of_check(&c, check_line);
    if (!c.periods)
        period_of_test(&c);
    reasons_find(&c);
    others_choose(&c, luck);
    for (uint32_t period = 0; period <= c.periods; period++)
        period_choose(&c, period);
    if (c.candidates)
        groups_make(&c, SWEEP_GROUP - (unsigned)(luck % (SWEEP_GROUP - 2)));

    *out = (struct sweep_places){0};
    for (const struct candidate *from = c.candidate; out->count < c.candidates; from++) {
        const struct logged_visit *v = &log->visit[from->visit];
        struct sweep_place *p = ARRAY_ADD(out->place, out->count);
        *p = (struct sweep_place){"", log->line[v->line].process, v->number, from->rank, from->group};
        snprintf(p->name, sizeof p->name, "%.*s", SCHEDULE_PLACE - 1, log->line[v->line].place);
    }
    free(c.candidate);
    free(c.reason);
    free(c.line);
}
