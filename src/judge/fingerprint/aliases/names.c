/* Failures named again, with the words, places, rules and stalls that earlier releases used. */
#include <stdlib.h>

#include "cause/cause.h"
#include "fingerprint/aliases.h"
#include "incident/incident.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"

void fingerprint_alias_versions(name_fn name, struct subject n, const struct verdict_fingerprint *own, char *aliases)
{
    const struct raft_model *m = n.c->model;
    const bool has_later_rule = n.rule && (fingerprint_old_rule(m, true) != n.rule(m, true) ||
                                           fingerprint_old_rule(m, false) != n.rule(m, false));
    struct verdict_fingerprint alias;
    n.has_former_mark = true;
    name(&n, &alias);
    fingerprint_aliases_join(own, aliases, &alias, "");
    n.is_earlier_version = true;
    name(&n, &alias);
    fingerprint_aliases_join(own, aliases, &alias, "");
    n.is_first_version = true;
    for (int i = 0; i <= has_later_rule; i++) {
        name(&n, &alias);
        fingerprint_aliases_join(own, aliases, &alias, "");
        n.rule = fingerprint_old_rule;
    }
}

/* The name of a logged line stands for any error that follows it. */
void fingerprint_alias_mistaken(name_fn name, struct subject n, const struct verdict_fingerprint *own, char *aliases,
                                char *weak)
{
    const struct failure *f = &n.c->failure;
    const struct failure_item *item = n.item;
    for (size_t i = 0; item && i < f->mistakens; i++) {
        struct verdict_fingerprint old;
        char older[FINGERPRINT_ALIASES] = "";
        n.item = &f->mistaken[i];
        if (failure_first_of_test(f, n.item) != item)
            continue;
        name(&n, &old);
        fingerprint_alias_versions(name, n, &old, older);
        fingerprint_aliases_join(own, aliases, &old, older);
        fingerprint_aliases_join(own, weak, &old, older);
    }
}

void fingerprint_alias_kill_notice(name_fn name, struct subject n, struct conclusion *c)
{
    if (!c->failure.kill_notice)
        return;

    struct verdict_fingerprint by_notice;
    n.item = c->failure.kill_notice;
    name(&n, &by_notice);
    fingerprint_alias_versions(name, n, &by_notice, c->aliases);
    fingerprint_alias_add(c, &by_notice);
}

/* Earlier releases took a node in a restart loop for a running one, and so gave the stall another class. */
static void running_loop_alias_add(struct conclusion *c, const struct run *run)
{
    const struct incidents *all = conclusion_incidents(c, run);
    struct incidents seen = *all;
    seen.item = xcalloc(all->count + 1, sizeof *seen.item);
    seen.count = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (!all->item[i].is_supervised)
            seen.item[seen.count++] = all->item[i];
    }

    struct conclusion former = *c;
    former.incidents = &seen;
    struct stalls *stalls = seen.count < all->count ? stalls_find(&former, run, false) : NULL;
    if (stalls_failure(stalls)) {
        fingerprint_stall_by(&former, run, stalls_failure(stalls), cause_rule);
        fingerprint_alias_add(c, &former.verdict.fingerprint);
    }
    stalls_free(stalls);
    free(seen.item);
}

void fingerprint_alias_stall(struct conclusion *c, const struct run *run)
{
    if (conclusion_is_red(c))
        fingerprint_check_by(c, run, fingerprint_old_rule);
    else
        fingerprint_raft(&c->verdict, &c->verdict.fingerprint);
    fingerprint_alias_add(c, &c->verdict.fingerprint);
    if (*c->world_end)
        return;

    running_loop_alias_add(c, run);
    if (fingerprint_ungraded_rule(c->model, false) != cause_rule(c->model, false)) {
        fingerprint_stall_by(c, run, stalls_failure(c->verdict.stalls), fingerprint_ungraded_rule);
        fingerprint_alias_add(c, &c->verdict.fingerprint);
    }
}

void fingerprint_alias_violation(struct conclusion *c, const struct run *run)
{
    struct verdict_fingerprint alias;
    if (fingerprint_raft_alias(&c->verdict, &alias))
        fingerprint_alias_add(c, &alias);
    if (fingerprint_is_stayed_leader(c->verdict.cause.rule_break) &&
        fingerprint_raft_by(&c->verdict, c->verdict.cause.rule_break, &alias))
        fingerprint_alias_add(c, &alias);
    if (fingerprint_passed_over_alias(&c->verdict, &alias))
        fingerprint_alias_add(c, &alias);
    if (conclusion_is_red(c) && fingerprint_has_only_later_findings(c->model)) {
        fingerprint_check_by(c, run, fingerprint_old_rule);
        fingerprint_alias_add(c, &c->verdict.fingerprint);
    }
}

void fingerprint_alias_check(struct conclusion *c, const struct run *run)
{
    if (fingerprint_ungraded_rule(c->model, true) == cause_rule(c->model, true))
        return;

    struct conclusion former = *c;
    fingerprint_check_by(&former, run, fingerprint_ungraded_rule);
    fingerprint_alias_add(c, &former.verdict.fingerprint);
}

/* Earlier releases did not see what a store accepts and returns, nor a stall in which no time passes. */
void fingerprint_alias_fewer_checks(struct conclusion *c, const struct run *run, fingerprint_namer *name)
{
    struct raft_model model = *c->model;
    model.rule_break = NULL;
    model.breaks = 0;
    for (size_t i = 0; i < c->model->breaks; i++) {
        if (!text_starts(c->model->rule_break[i].shape, "store-"))
            *ARRAY_ADD(model.rule_break, model.breaks) = c->model->rule_break[i];
    }

    const struct stall *stall = name == fingerprint_stall ? stalls_failure(c->verdict.stalls) : NULL;
    const bool is_timeless = stall && stall->period.is_timeless;
    if (is_timeless || model.breaks < c->model->breaks) {
        struct conclusion former = *c;
        former.verdict.model = former.model = &model;
        cause_find(&former.verdict.cause, &model, former.verdict.finding, NULL);
        if (is_timeless)
            fingerprint_check(&former, run);
        else
            name(&former, run);
        fingerprint_aliases_join(&c->verdict.fingerprint, c->aliases, &former.verdict.fingerprint, former.aliases);
    }
    free(model.rule_break);
}
