#include "catch/target.h"

#include "util/alloc.h"
#include "util/text.h"

struct catch_target *target_create(const struct runner_test *test)
{
    struct catch_target *target = xcalloc(1, sizeof *target);
    target->has_symptom = symptom_of_report(test, &target->symptom);
    return target;
}

struct catch_target *target_of_symptom(const struct symptom *s)
{
    struct catch_target *target = xcalloc(1, sizeof *target);
    target->symptom = *s;
    target->has_symptom = true;
    return target;
}

const struct symptom *target_symptom(const struct catch_test *t)
{
    return t->target && t->target->has_symptom ? &t->target->symptom : NULL;
}

enum symptom_match target_match(const struct catch_test *t, const struct symptom *seen)
{
    return target_symptom(t) ? symptom_match(target_symptom(t), seen) : MATCH_NONE;
}

/* A test that DRD cuts off prints nothing. Only a replay tells where it waits, which matters only if CI saw a hang. */
bool target_run_read(const struct catch_test *t, const char *run, struct symptom *out)
{
    const bool has_failed = symptom_of_run(t->runner, run, out);
    const bool wants_hang = target_symptom(t) && symptom_has_hang(target_symptom(t));
    if (!wants_hang || (has_failed && *out->place))
        return has_failed;

    struct triage_result result;
    triage_judge_watch(run, &(struct triage_watch){0}, &result);
    if (!result.is_cut_off)
        return has_failed;
    *out = (struct symptom){.text = SYMPTOM_HANG, .is_timeout = true};
    text_copy(text_base_name(result.waits_at), out->place, sizeof out->place);
    return true;
}

const struct catch_failure *target_failure(const struct catch *c, size_t test)
{
    const struct catch_failure *best = NULL;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool is_reported = f->test == test && f->stage != CATCH_DROPPED && match_is_sure(f->match);
        if (is_reported && (!best || catch_is_before(c, f, best)))
            best = f;
    }
    return best;
}

const struct tally_kind *target_native(const struct catch_test *t)
{
    const struct tally_kind *alone = tally_reported(&t->natives.failed);
    return alone || !t->target ? alone : tally_reported(&t->target->stress.failed);
}

bool target_is_settled(const struct catch *c, size_t test)
{
    const struct catch_target *target = c->test[test].target;
    const struct catch_failure *f = target_failure(c, test);
    if (target && order_is_found(&target->order))
        return true;
    return f && f->stage >= CATCH_RANKED && (f->is_known || !catch_may_be_stall(c, f));
}

enum target_state target_state(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    if (target_failure(c, test) || target_native(t))
        return TARGET_MATCHED;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->test == test && f->stage != CATCH_DROPPED && !f->has_passed && !target_excludes(c, f))
            return TARGET_UNSURE;
    }
    return TARGET_UNMATCHED;
}

bool target_excludes(const struct catch *c, const struct catch_failure *f)
{
    return target_symptom(&c->test[f->test]) && f->match == MATCH_NONE;
}
