/* Why each finding matters, and in which order findings are shown. */
#include "catch/catch.h"

#include <stdlib.h>
#include <sys/param.h>

#include "catch/target.h"
#include "util/alloc.h"
#include "util/rates.h"
#include "util/text.h"

#define CONSTANT_LEAST 3 /* runs that must fail before "always" is said */
/* A user can repeat such a failure with some dozen native runs. */
#define FREQUENT_RATE 0.05

const struct catch_reason_row catch_reasons[REASONS] = {
    [REASON_VIOLATION] = {"violation", 1},
    [REASON_CRASH] = {"crash", 1},
    [REASON_DATA_RACE] = {"data_race", 1},
    [REASON_HANG] = {"hang", 1},
    [REASON_FAULTS] = {"faults", 1},
    [REASON_ORDER] = {"order", 2},
    [REASON_NATIVE] = {"native", 2},
    [REASON_TEST_DATA_RACE] = {"test_data_race", 3},
    [REASON_NO_PAUSE] = {"no_pause", 3},
    [REASON_SHORT_PAUSE] = {"short_pause", 3},
    [REASON_POSSIBLE] = {"possible_violation", 3},
    [REASON_RULE] = {"rule", CATCH_RANK_NOTE},
    [REASON_UNWEIGHED] = {"unknown_pause", CATCH_RANK_NOTE},
    [REASON_LONG_PAUSE] = {"long_pause", CATCH_RANK_NOTE},
    [REASON_ONLY_UNDER_DRD] = {"only_under_drd", CATCH_RANK_NOTE},
};

bool catch_is_constant(const struct catch *c, const struct catch_failure *f)
{
    const struct catch_test *t = &c->test[f->test];
    const bool has_passed = t->native.passes || t->recorded.passes || t->simulated.passes;
    return (f->result.red || f->is_native) && !has_passed && t->native.runs >= CONSTANT_LEAST;
}

static bool is_data_race(const struct catch_failure *f)
{
    return f->defect.kind == DEFECT_DATA_RACE || f->defect.kind == DEFECT_TEST_DATA_RACE;
}

/* A test may fail in several ways. A known failure must not hide another, so it needs the same output. A missed
 * deadline must not borrow the rank of another failure, so it needs the same line. For other failures it is enough that
 * nothing speaks against it. */
bool catch_is_like_native(const struct catch *c, const struct catch_failure *f, const struct tally_kind *kind)
{
    const struct catch_test *t = &c->test[f->test];
    const struct symptom *native = &kind->symptom;
    const char *place = *f->symptom.place ? f->symptom.place : f->result.place;
    if (f->is_warning || f->has_passed || f->needs_others || match_is_sure(f->match) != match_is_sure(kind->match))
        return false;
    if (match_is_sure(f->match))
        return true;

    const bool has_same_output = *native->fingerprint && text_is(f->symptom.fingerprint, native->fingerprint);
    const bool are_hangs = native->is_timeout && (f->result.kind == TRIAGE_HANG || f->defect.kind == DEFECT_HANG);
    if (f->is_native)
        return text_is(f->symptom.fingerprint, native->fingerprint);
    if (f->is_known)
        return has_same_output || are_hangs || known_outputs_have(&t->known_outputs, f->result.fingerprint, native);
    if (catch_lists_native(c, native) && !has_same_output)
        return false;

    if (!t->native.passes && (!catch_passes(t) || t->native.runs >= CATCH_NATIVE_RUNS)) /* It always fails. */
        return true;
    if (native->is_data_race || is_data_race(f))
        return native->is_data_race && is_data_race(f);
    if (are_hangs)
        return true;
    if (*place && *native->place)
        return text_is(text_base_name(place), text_base_name(native->place));

    const bool is_mild = f->pause.kind == PAUSE_NONE || f->pause.kind == PAUSE_SHORT;
    return (!*place && !*native->place) || is_mild || f->defect.kind != DEFECT_NONE || f->is_suspect;
}

uint64_t catch_native_runs(const struct catch *c, const struct catch_failure *f)
{
    const struct tally *failed = &c->test[f->test].natives.failed;
    uint64_t runs = 0;
    for (const struct tally_kind *k = failed->kind; k < failed->kind + failed->kinds; k++)
        runs += catch_is_like_native(c, f, k) ? k->runs : 0;
    return runs;
}

bool catch_fails_natively(const struct catch *c, const struct catch_failure *f)
{
    return catch_native_runs(c, f) > 0;
}

/* The model is that native runs fail independently, with one probability. Two failures in up to 7 runs are enough, and
 * three in up to 16. A single failure never is. */
bool catch_rate_is_high(uint64_t failed, uint64_t runs)
{
    return failed && rate_lower_bound((struct rate){(unsigned)runs, (unsigned)MIN(failed, runs)}) > FREQUENT_RATE;
}

bool catch_is_frequent(const struct catch *c, const struct catch_failure *f)
{
    const struct catch_test *t = &c->test[f->test];
    if (catch_is_constant(c, f) || t->natives.passes_in_order)
        return false;
    return catch_rate_is_high(catch_native_runs(c, f), t->native.runs);
}

static bool fails_under_stress(const struct catch_test *t, const struct catch_failure *f)
{
    const struct tally *failed = t->target ? &t->target->stress.failed : NULL;
    for (size_t i = 0; failed && i < failed->kinds; i++) {
        if (symptom_is_same(&failed->kind[i].symptom, &f->symptom))
            return true;
    }
    return false;
}

/* The race detector reports only what the program really did. And a wake-up can be lost in any order of threads that
 * the simulator chooses, since no difference between its world and the real one takes part. */
static bool is_only_under_drd(const struct catch *c, const struct catch_failure *f)
{
    /* A native run shows only the command's status, so it says nothing about a crash that the command tolerates,
     * or about a test that was cut off. */
    if ((f->result.kind == TRIAGE_CRASH || f->result.kind == TRIAGE_CHECK) && !f->result.red)
        return false;

    const struct catch_test *t = &c->test[f->test];
    const bool never_passes = t->native.passes && !t->simulated.passes && !t->recorded.passes;
    const bool is_own_fault = is_data_race(f) || (f->defect.is_lost_wakeup && !f->result.is_overcharged);
    return (f->is_suspect || never_passes) && !is_own_fault && !catch_fails_natively(c, f) && !fails_under_stress(t, f);
}

enum catch_reason catch_reason(const struct catch *c, const struct catch_failure *f)
{
    static const enum catch_reason of_defect[] = {[DEFECT_CRASH] = REASON_CRASH,
                                                  [DEFECT_DATA_RACE] = REASON_DATA_RACE,
                                                  [DEFECT_HANG] = REASON_HANG,
                                                  [DEFECT_TEST_DATA_RACE] = REASON_TEST_DATA_RACE};
    static const enum catch_reason of_pause[] = {[PAUSE_UNKNOWN] = REASON_UNWEIGHED,
                                                 [PAUSE_NONE] = REASON_NO_PAUSE,
                                                 [PAUSE_SHORT] = REASON_SHORT_PAUSE,
                                                 [PAUSE_LONG] = REASON_LONG_PAUSE};
    if (f->is_native)
        return f->needs_others ? REASON_ORDER : REASON_NATIVE;
    if (f->is_warning)
        return catch_is_possible(f) ? REASON_POSSIBLE : REASON_RULE;
    if (f->result.kind == TRIAGE_VIOLATION)
        return REASON_VIOLATION;
    if (is_only_under_drd(c, f))
        return REASON_ONLY_UNDER_DRD;

    const enum catch_reason own = f->defect.kind == DEFECT_NONE ? of_pause[f->pause.kind] : of_defect[f->defect.kind];
    if (own < REASON_FAULTS)
        return own;
    if (catch_fails_natively(c, f))
        return REASON_NATIVE;
    return catch_has_faults(c) ? REASON_FAULTS : own;
}

unsigned catch_rank(const struct catch *c, const struct catch_failure *f)
{
    return catch_reasons[catch_reason(c, f)].rank;
}

bool catch_may_be_stall(const struct catch *c, const struct catch_failure *f)
{
    const enum catch_reason reason = catch_reason(c, f);
    if (reason == REASON_ORDER)
        return !order_is_found(&c->test[f->test].target->order);
    return reason >= REASON_UNWEIGHED;
}

bool catch_is_possible(const struct catch_failure *f)
{
    return f->result.kind == TRIAGE_POSSIBLE;
}

bool catch_is_finding(const struct catch *c, const struct catch_failure *f)
{
    if (f->is_known || f->stage == CATCH_DROPPED)
        return false;
    return c->options.are_flaky || catch_reason(c, f) != REASON_ONLY_UNDER_DRD;
}

bool catch_counts(const struct catch *c, const struct catch_failure *f)
{
    if (!catch_is_finding(c, f) || catch_is_possible(f))
        return false;
    if (c->options.is_strict || c->options.are_flaky)
        return true;
    return catch_rank(c, f) < CATCH_RANK_NOTE;
}

static double native_rate(const struct catch_test *t)
{
    return t->native.runs ? 1 - (double)t->native.passes / (double)t->native.runs : 0;
}

bool catch_is_before(const struct catch *c, const struct catch_failure *a, const struct catch_failure *b)
{
    const enum catch_reason reason = catch_reason(c, a);
    const double rate = native_rate(&c->test[a->test]);
    if (match_is_sure(a->match) != match_is_sure(b->match))
        return match_is_sure(a->match);
    if (target_excludes(c, a) != target_excludes(c, b))
        return target_excludes(c, b);
    if (a->needs_others != b->needs_others && catch_may_be_stall(c, a->needs_others ? a : b))
        return b->needs_others;
    if (reason != catch_reason(c, b))
        return reason < catch_reason(c, b);
    if (reason == REASON_NATIVE && rate != native_rate(&c->test[b->test]))
        return rate > native_rate(&c->test[b->test]);
    const bool are_weighed = a->pause.kind != PAUSE_UNKNOWN && b->pause.kind != PAUSE_UNKNOWN;
    if (reason == REASON_NATIVE && (a->pause.kind == PAUSE_UNKNOWN) != (b->pause.kind == PAUSE_UNKNOWN))
        return b->pause.kind == PAUSE_UNKNOWN;
    if ((reason > REASON_NATIVE || (reason == REASON_NATIVE && are_weighed)) && a->pause.ns != b->pause.ns)
        return a->pause.ns < b->pause.ns;
    return a < b;
}

static bool may_be_top(const struct catch *c, const struct catch_failure *f)
{
    const bool is_ranked = f->stage >= CATCH_RANKED && !f->is_native;
    if ((target_excludes(c, f) || (f->is_warning && c->test[f->test].target)) && catch_rank(c, f) == CATCH_RANK_NOTE)
        return false;
    return is_ranked && catch_is_finding(c, f) && (f->is_warning || catch_counts(c, f));
}

/* One screen is enough for a fingerprint. But all tests that merely do not end have the same one. */
static bool is_repeat(const struct catch *c, const struct catch_failure *f)
{
    if (f->result.kind == TRIAGE_HANG && !f->result.is_deadlock)
        return false;
    for (const struct catch_failure *other = c->failure; other < c->failure + c->failures; other++) {
        const bool is_same = other != f && text_is(other->result.fingerprint, f->result.fingerprint) &&
                             (other->test != f->test || text_is(other->symptom.place, f->symptom.place));
        if (is_same && may_be_top(c, other) && (other->has_screen || (!f->has_screen && catch_is_before(c, other, f))))
            return true;
    }
    return false;
}

bool catch_is_top(const struct catch *c, const struct catch_failure *f)
{
    size_t better = 0;
    if (match_is_sure(f->match))
        return may_be_top(c, f) && target_failure(c, f->test) == f;
    if (!may_be_top(c, f) || is_repeat(c, f))
        return false;
    for (const struct catch_failure *other = c->failure; other < c->failure + c->failures; other++) {
        better += other != f && may_be_top(c, other) && catch_is_before(c, other, f) && !is_repeat(c, other);
        if (better == CATCH_SCREENS)
            return false;
    }
    return true;
}

static int by_importance(const void *left, const void *right, void *catch)
{
    const struct catch_failure *const *a = left;
    const struct catch_failure *const *b = right;
    return catch_is_before(catch, *b, *a) - catch_is_before(catch, *a, *b);
}

const struct catch_failure **catch_findings(const struct catch *c)
{
    const size_t size = sizeof(const struct catch_failure *);
    const struct catch_failure **all = xcalloc(c->failures + 1, size);
    size_t count = 0;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->stage == CATCH_DONE && catch_is_finding(c, f))
            all[count++] = f;
    }
    qsort_r(all, count, size, by_importance, (void *)c);
    return all;
}
