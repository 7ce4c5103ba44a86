/* Steps of a plan: faults with what undoes them, then each by itself, then the nodes they name. */
#include "explore/shrinker.h"

#include <stdlib.h>
#include <string.h>

#include "store/fault.h"
#include "util/alloc.h"
#include "util/text.h"

bool step_is_fault(const struct plan_step *step)
{
    return step->kind == PLAN_FAULT;
}

/* ---- elements ---- */

/* Which element a step belongs to; NO_ELEMENT: it stays. */
#define NO_ELEMENT SIZE_MAX

static void build(struct selection *x, const bool *kept, struct plan *out)
{
    const size_t *element = x->data;
    for (size_t i = 0; i < x->base.count; i++)
        if (element[i] == NO_ELEMENT || kept[element[i]])
            plan_append(out, &x->base.step[i]);
}

static void select_elements(struct shrinker *s, size_t *element, size_t count)
{
    struct selection x = {.s = s, .count = count, .build = build, .data = element};
    s->goal = GOAL_STEPS;
    selection_run(&x);
}

void shrink_steps(struct shrinker *s, bool (*of)(const struct plan_step *))
{
    size_t *element = xcalloc(s->best.count + 1, sizeof *element), count = 0;
    for (size_t i = 0; i < s->best.count; i++)
        element[i] = of(&s->best.step[i]) ? count++ : NO_ELEMENT;
    select_elements(s, element, count);
    free(element);
}

/* ---- a fault and its end ---- */

static bool is_disk_well(const struct fault *f)
{
    return f->kind == FAULT_DISK && f->disk == FAULT_DISK_WELL;
}

static bool same_nodes(const struct fault *a, const struct fault *b)
{
    return !strcmp(a->names, b->names);
}

/* Is `end` what undoes `begin`? */
bool shrink_undoes(const struct fault *end, const struct fault *begin)
{
    switch (end->kind) {
    case FAULT_HEAL:
        return (begin->kind == FAULT_CUT || begin->kind == FAULT_CUT_ONE_WAY) && (!end->nodes || same_nodes(end, begin));
    case FAULT_RESTART: return (begin->kind == FAULT_KILL || begin->kind == FAULT_CRASH) && same_nodes(end, begin);
    case FAULT_RESUME: return begin->kind == FAULT_PAUSE && same_nodes(end, begin);
    case FAULT_DISK: return is_disk_well(end) && begin->kind == FAULT_DISK && !is_disk_well(begin) && same_nodes(end, begin);
    default: return false;
    }
}

/* An end goes with the latest fault before it that it undoes and that has none yet. Both are one element. */
static size_t pair(const struct plan *p, size_t *element)
{
    bool *ended = xcalloc(p->count + 1, sizeof *ended);
    size_t count = 0;
    for (size_t i = 0; i < p->count; i++) {
        element[i] = NO_ELEMENT;
        if (!step_is_fault(&p->step[i]))
            continue;
        for (size_t j = i; j-- > 0 && element[i] == NO_ELEMENT;) {
            if (element[j] == NO_ELEMENT || ended[j] || !shrink_undoes(&p->step[i].fault, &p->step[j].fault) ||
                p->step[j].at > p->step[i].at)
                continue;
            element[i] = element[j];
            ended[j] = ended[i] = true;
        }
        if (element[i] == NO_ELEMENT)
            element[i] = count++;
    }
    free(ended);
    return count;
}

/* ---- the nodes of a fault ---- */

/* "kill n1 n2 n3" without the nth name; a cut of two is no cut without one of them. */
static bool name_drop(struct plan_step *step, int nth)
{
    struct fault *f = &step->fault, shorter = *f;
    const char *rest = f->names;
    char name[FAULT_NAME];
    if (!step_is_fault(step) || nth >= f->nodes)
        return false;
    const bool of_links =
        f->kind == FAULT_CUT || f->kind == FAULT_HEAL || f->kind == FAULT_CUT_ONE_WAY || f->kind == FAULT_RESET;
    if (f->nodes <= (of_links ? 2 : 1))
        return false;
    *shorter.names = '\0';
    for (int i = 0; fault_next_name(&rest, name, sizeof name); i++) {
        if (i != nth)
            text_appendf(shorter.names, sizeof shorter.names, "%s%s", *shorter.names ? " " : "", name);
    }
    shorter.nodes--;
    *f = shorter;
    return true;
}

static bool names_drop_one(struct shrinker *s)
{
    struct trial trial[DDMIN_CANDIDATES] = {0};
    size_t count = 0;
    for (size_t i = 0; i < s->best.count; i++) {
        struct plan_step shorter = s->best.step[i];
        for (int nth = 0; count < DDMIN_CANDIDATES && name_drop(&shorter, nth); nth++) {
            for (size_t k = 0; k < s->best.count; k++)
                plan_append(&trial[count].plan, k == i ? &shorter : &s->best.step[k]);
            count++;
            shorter = s->best.step[i];
        }
    }
    return trials_run(s, trial, count) < count;
}

void shrink_faults(struct shrinker *s)
{
    size_t *element = xcalloc(s->best.count + 1, sizeof *element);
    select_elements(s, element, pair(&s->best, element));
    free(element);
}

void shrink_singly(struct shrinker *s)
{
    shrink_steps(s, step_is_fault);
    while (!shrinker_over(s) && names_drop_one(s)) {
    }
}
