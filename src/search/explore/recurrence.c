#include "explore/recurrence.h"

#include <string.h>

#include "triage/known.h"
#include "util/text.h"
#include "verdict/conclusion.h"

static bool places_differ(const char *a, const char *b)
{
    return *a && *b && strcmp(text_base_name(a), text_base_name(b)) != 0;
}

bool recurrence_is_at_same_place(const struct triage_result *a, const struct triage_result *b)
{
    if (a->is_data_race) /* Either access may be the one that is reported. */
        return true;
    if (a->is_cut_off)
        return !places_differ(a->waits_at, b->waits_at);
    return !places_differ(a->place, b->place);
}

/* shrink_origin_read gives a failed test the name of a rule that a node broke meanwhile. */
static bool is_named_by_rule(const struct triage_result *r)
{
    return strstr(r->fingerprint, "-T") && !strstr(r->fingerprint, "-T00");
}

/* Under faults, a bug of Raft is the same whichever check notices it. */
static bool keeps_place(const struct shrink_origin *from, const struct triage_result *r)
{
    const bool is_of_raft = triage_has_violation(from->result.kind) || is_named_by_rule(&from->result) ||
                            (from->result.kind == TRIAGE_HANG && !from->result.is_cut_off);
    const bool has_faults = plan_has_faults(&from->plan) || plan_has_inside(&from->plan);
    return (is_of_raft && has_faults) || recurrence_is_at_same_place(&from->result, r);
}

/* The recorder, the simulator and the test's runner each end a hang in other words, and so with another fingerprint. */
static bool is_same_hang(const struct triage_result *a, const struct triage_result *b)
{
    if (!a->is_cut_off || !b->is_cut_off || (a->is_deadlock && b->is_deadlock))
        return false;
    return *a->waits_at && !strcmp(a->waits_at, b->waits_at);
}

/* The same program prints the same line, also if its source has been edited since, or is not on this machine. */
static bool is_same_check(const struct triage_result *a, const struct triage_result *b)
{
    const bool is_alike = a->kind == b->kind && !*a->rule_event == !*b->rule_event && text_is(a->title, b->title);
    return (a->is_by_source || b->is_by_source) && is_alike && text_is(a->place, b->place);
}

bool shrink_is_same(const struct shrink_origin *from, const struct triage_result *r)
{
    const char *wanted = from->result.fingerprint;
    const char *rule = strchr(r->before, ':');
    const bool has_rule = rule && is_named_by_rule(&from->result) && text_ends(wanted, rule);
    if (from->is_recorded && is_same_hang(&from->result, r))
        return true;
    if (!is_named_by_rule(&from->result) && is_same_check(&from->result, r))
        return true;
    return (has_rule || !strcmp(r->fingerprint, wanted)) && keeps_place(from, r);
}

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
bool recurrence_has_name(const struct shrink_origin *from, const char *fingerprint)
{
    return *fingerprint &&
           (!strcmp(fingerprint, from->result.fingerprint) || known_is_alias(fingerprint, from->result.aliases));
}

/* A timeout may have the same words with a deadlock as without one. */
static bool is_familiar(void *context, const char *fingerprint, bool is_overdue)
{
    const struct shrink_origin *from = context;
    (void)is_overdue;
    return !from->result.is_deadlock && recurrence_has_name(from, fingerprint);
}

void recurrence_prepare(struct explore_setting *setting, const struct shrink_origin *from)
{
    setting->probing = from->result.needs_probes ? PROBING_FOR_READS : PROBING_IF_NEEDED;
    if (!is_of_test_alone(from))
        return;
    setting->probing = PROBING_NEVER;
    setting->is_familiar = is_familiar;
    setting->context = (void *)(uintptr_t)from;
}

bool recurrence_is(const struct shrink_origin *from, const struct triage_result *r)
{
    const bool is_alike = r->is_deadlock == from->result.is_deadlock && recurrence_has_name(from, r->fingerprint);
    return shrink_is_same(from, r) || (is_of_test_alone(from) && is_alike && keeps_place(from, r));
}
