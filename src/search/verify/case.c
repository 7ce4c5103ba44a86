#include "verify/case.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

/* If a change has no effect, the chance that all of N failures fall on the old build is about 2^-N. */
#define FAILURES_ENOUGH 8

const char *const case_variation_names[VARIATIONS] = {[VARY_SEED] = "seed", [VARY_SCHEDULE] = "schedule"};

void case_fini(struct verify_case *c)
{
    words_fini(&c->command);
    plan_fini(&c->plan);
    free(c->other);
    free(c->anchor);
    *c = (struct verify_case){0};
}

struct case_failure case_failure_make(enum triage_kind kind, const char *fingerprint, const char *title)
{
    struct case_failure f = {.kind = kind};
    text_copy(fingerprint, f.fingerprint, sizeof f.fingerprint);
    text_copy(title, f.title, sizeof f.title);
    return f;
}

/* A fingerprint may contain a line number, so an equal title counts too. */
static bool failures_match(const struct case_failure *a, const struct case_failure *b)
{
    return *a->fingerprint && (!strcmp(a->fingerprint, b->fingerprint) || !strcmp(a->title, b->title));
}

/* Without a test's name, fingerprint and title contain the program's name, which the new build may not have. */
bool case_is_same(const struct verify_case *c, const struct case_failure *f)
{
    const bool are_unnamed_checks = !*c->test && c->failure.kind == TRIAGE_CHECK && f->kind == TRIAGE_CHECK;
    return are_unnamed_checks || failures_match(f, &c->failure);
}

bool case_is_other(const struct verify_case *c, const struct case_failure *f)
{
    for (size_t i = 0; i < c->others; i++)
        if (failures_match(f, &c->other[i]))
            return true;
    return false;
}

bool case_is_reliable(const struct verify_case *c)
{
    return c->failed >= FAILURES_ENOUGH || (c->failed > 1 && 2 * c->failed > c->runs);
}

static uint64_t delay_of(const struct plan_step *s)
{
    return s->kind == PLAN_SLEEP ? s->sleep.ns : s->hold.ns;
}

size_t case_delays(const struct plan *p)
{
    size_t count = 0;
    for (size_t i = 0; i < p->count; i++)
        count += plan_is_delay(&p->step[i]);
    return count;
}

struct plan_step *case_main_step(const struct plan *p)
{
    struct plan_step *longest = NULL;
    for (size_t i = 0; i < p->count; i++)
        if (plan_is_delay(&p->step[i]) && (!longest || delay_of(&p->step[i]) > delay_of(longest)))
            longest = &p->step[i];
    return longest;
}

uint64_t case_main_delay(const struct plan *p)
{
    const struct plan_step *longest = case_main_step(p);
    return longest ? delay_of(longest) : 0;
}

void case_delays_scale(struct plan *p, uint64_t ns)
{
    const uint64_t longest = case_main_delay(p);
    for (size_t i = 0; longest && i < p->count; i++) {
        struct plan_step *step = &p->step[i];
        if (!plan_is_delay(step))
            continue;

        uint64_t share = (uint64_t)((unsigned __int128)delay_of(step) * ns / longest);
        share += !share;
        if (step->kind == PLAN_SLEEP)
            step->sleep.ns = share;
        else
            step->hold.ns = share < UINT32_MAX ? (uint32_t)share : UINT32_MAX;
    }
}

void case_delays_remove(struct plan *p)
{
    size_t kept = 0;
    for (size_t i = 0; i < p->count; i++)
        if (!plan_is_delay(&p->step[i]))
            p->step[kept++] = p->step[i];
    p->count = kept;
}

struct plan case_plan_copy(const struct plan *p)
{
    struct plan copy = {0};
    for (size_t i = 0; i < p->count; i++)
        *ARRAY_ADD(copy.step, copy.count) = p->step[i];
    return copy;
}
