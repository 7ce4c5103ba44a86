/* Whether a run shows a failure that has not been found yet. */
#include "catch/job.h"

#include "catch/target.h"
#include "catch/target_log.h"
#include "util/text.h"

#define WEIGHINGS_MOST 3 /* of one failure of a test */
#define WEIGHINGS_REPORTED 5

/* A fingerprint has the message but no line. So two checks may share one, and one check may have many. */
static bool is_same_failure(const struct catch *c, const struct catch_failure *f, size_t test,
                            const struct triage_result *run, const struct job_result *seen)
{
    const bool has_fingerprint =
        text_is(f->result.fingerprint, run->fingerprint) || (*f->found_as && text_is(f->found_as, run->fingerprint));
    if (f->is_suspect || (f->is_warning && run->kind < f->result.kind))
        return false;
    if (match_is_sure(seen->match))
        return f->test == test && match_is_sure(f->match);
    /* Many tests show the same bug of the Raft. */
    if (catch_has_faults(c) || triage_is_of_raft(run->kind))
        return has_fingerprint;
    if (f->test != test || f->match != seen->match)
        return false;

    if (f->symptom.is_timeout && seen->symptom.is_timeout && *f->symptom.place && !f->is_known)
        return text_is(f->symptom.place, seen->symptom.place); /* Go's limit or DRD's may end one hang. */

    const bool are_checks = run->kind == TRIAGE_CHECK && f->result.kind == TRIAGE_CHECK && !f->is_known;
    if (!are_checks || !*f->symptom.place || !*seen->symptom.place)
        return has_fingerprint;
    return text_is(f->symptom.place, seen->symptom.place) && f->symptom.is_data_race == seen->symptom.is_data_race;
}

/* One message can have two causes. So a run is news if the failure has needed a much longer pause so far. */
static bool is_outdone(const struct catch *c, const struct catch_failure *f, uint64_t longest)
{
    if (f->is_known || f->is_warning || catch_has_faults(c) || !catch_may_be_stall(c, f))
        return false;
    const bool is_mild = f->stage < CATCH_RANKED && f->pause.longest <= PAUSE_SHORT_MOST;
    if (is_mild || catch_reason(c, f) == REASON_ONLY_UNDER_DRD)
        return false;
    return longest <= PAUSE_SHORT_MOST || (match_is_sure(f->match) && longest <= f->pause.longest / 2);
}

/* NULL: the run shows something new. */
static const struct catch_failure *same_failure(const struct catch *c, size_t test, const struct triage_result *run,
                                                const struct job_result *seen)
{
    const size_t most = match_is_sure(seen->match) ? WEIGHINGS_REPORTED : WEIGHINGS_MOST;
    size_t outdone = 0;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (is_same_failure(c, f, test, run, seen) && (!is_outdone(c, f, seen->longest) || ++outdone == most))
            return f;
    }
    return NULL;
}

bool novelty_check(const struct catch *c, size_t test, const struct triage_result *run, struct job_result *out)
{
    const struct catch_failure *same = same_failure(c, test, run, out);
    const bool is_repeat = same && same->test != test && run->kind <= same->result.kind;
    if (is_repeat && triage_has_violation(run->kind) && !catch_has_faults(c)) {
        out->repeats = 1 + (size_t)(same - c->failure);
        out->is_repeat_red |= run->red && !same->is_known && !same->is_warning;
    }
    return !same && (triage_kinds[run->kind].failure || triage_is_of_raft(run->kind));
}

bool novelty_read(const struct catch *c, size_t test, const char *path, const struct triage_result *run,
                  struct job_result *out)
{
    const struct catch_test *t = &c->test[test];
    const bool has_failed = triage_kinds[run->kind].failure && target_run_read(t, path, &out->symptom);
    if (!has_failed)
        out->symptom = (struct symptom){0};
    if (known_covers(c->options.search.known, run->fingerprint, run->aliases))
        known_outputs_add(&out->known_outputs, run->fingerprint, out->symptom.fingerprint);
    out->match = has_failed && !catch_has_faults(c) ? target_match(t, &out->symptom) : MATCH_NONE;
    if (c->options.logged && triage_kinds[run->kind].failure)
        out->match = target_log_match(c->options.logged, path, run->red);

    /* The pauses are read only if they decide, or if the run is kept. */
    out->longest = 0;
    const struct catch_failure *without_pause = same_failure(c, test, run, out);
    out->longest = UINT64_MAX;
    if (!without_pause || same_failure(c, test, run, out) != without_pause) {
        struct pause pause;
        pause_read(&pause, path);
        out->longest = pause.longest;
    }
    return novelty_check(c, test, run, out);
}
