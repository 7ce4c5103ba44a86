#include "explore/recurrence.h"

#include <string.h>

#include "explain/conclusion.h"
#include "triage/known.h"
#include "util/text.h"

/* shrink_origin_read gives a failed test the name of a rule that a node broke meanwhile. */
static bool is_of_test_alone(const struct shrink_origin *from)
{
    const struct triage_result *r = &from->result;
    const bool is_endless =
        r->kind == TRIAGE_HANG && text_ends(r->fingerprint, "-WORLD"); /* and no stall explains it */
    const bool is_by_test = r->kind == TRIAGE_CHECK || r->kind == TRIAGE_CRASH || r->is_deadlock || is_endless;
    return is_by_test && !r->needs_probes && !strstr(r->fingerprint, "-T") && !plan_has_faults(&from->plan) &&
           !plan_has_inside(&from->plan);
}

/* The fingerprint that the origin has without probed facts is one of its aliases. */
static bool has_name(const struct shrink_origin *from, const char *fingerprint)
{
    return *fingerprint &&
           (!strcmp(fingerprint, from->result.fingerprint) || known_is_alias(fingerprint, from->result.aliases));
}

/* A timeout may have the same words with a deadlock as without one. */
static bool is_familiar(void *context, const char *fingerprint, bool is_overdue)
{
    const struct shrink_origin *from = context;
    (void)is_overdue;
    return !from->result.is_deadlock && has_name(from, fingerprint);
}

void recurrence_prepare(struct explore_setting *setting, const struct shrink_origin *from)
{
    setting->checks = from->result.needs_probes ? CONCLUSION_READS : 0;
    if (!is_of_test_alone(from))
        return;
    setting->checks = CONCLUSION_UNPROBED;
    setting->is_familiar = is_familiar;
    setting->context = (void *)(uintptr_t)from;
}

bool recurrence_is(const struct shrink_origin *from, const struct triage_result *r)
{
    const bool is_alike = r->is_deadlock == from->result.is_deadlock && has_name(from, r->fingerprint);
    return shrink_is_same(from, r) || (is_of_test_alone(from) && is_alike);
}
