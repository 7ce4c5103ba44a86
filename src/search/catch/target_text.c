/* Says for each test of a report whether it failed as it did in CI. */
#include "catch/target.h"

#include <inttypes.h>

#include "util/json.h"
#include "util/text.h"

void symptom_print(const struct symptom *s, FILE *out)
{
    text_plain(s->place, out);
    fputs(*s->place ? ": " : "", out);
    text_plain(*s->text ? s->text : "it printed no reason", out);
}

static void symptom_line(const char *before, const struct symptom *s, FILE *out)
{
    fprintf(out, "%-10s %s", "", before);
    symptom_print(s, out);
    fputc('\n', out);
}

void target_order_print(const struct catch_test *t, FILE *out)
{
    if (order_is_found(&t->target->order))
        order_headline(&t->target->order, out);
    else
        fputs("fails rarely, with other tests in its process", out);
}

static void matched_print(const struct catch *c, size_t test, FILE *out)
{
    const struct catch_failure *f = target_failure(c, test);
    if (!f)
        return;
    if (f->match == MATCH_MOVED) {
        fprintf(out, "%-10s The source has changed since, and that check is now at ", "");
        text_plain(f->symptom.place, out);
        fputs(".\n", out);
    }
    if (catch_reason(c, f) == REASON_ONLY_UNDER_DRD)
        fprintf(out, "%-10s DRD itself may be the cause here, so CI may have had another.\n", "");
    else if (f->pause.kind == PAUSE_LONG && catch_may_be_stall(c, f))
        fprintf(out, "%-10s DRD found no shorter pause that fails it. CI may have had another cause.\n", "");
}

static void unmatched_print(const struct catch_test *t, FILE *out)
{
    fprintf(out, "%-10s DRD made %" PRIu64 " run%s, and %" PRIu64 " native run%s.\n", "", catch_runs(t),
            text_plural(catch_runs(t)), t->native.runs, text_plural(t->native.runs));
}

static void subtests_print(const struct words *subtests, FILE *out)
{
    if (!subtests->count)
        return;
    fprintf(out, "%-10s The whole test is slow, so DRD searched only ", "");
    text_plain(subtests->word[0], out);
    if (subtests->count > 1)
        fprintf(out, " and %zu more", subtests->count - 1);
    fputs(".\n", out);
}

static uint64_t runs_that_match(const struct tally *failed, enum symptom_match least)
{
    uint64_t runs = 0;
    for (const struct tally_kind *k = failed->kind; k < failed->kind + failed->kinds; k++)
        runs += k->match >= least ? k->runs : 0;
    return runs;
}

static void stress_print(const struct catch_test *t, FILE *out)
{
    const struct stress *s = &t->target->stress;
    const uint64_t failed = s->runs - s->passes;
    const uint64_t same = runs_that_match(&s->failed, MATCH_MOVED);
    const uint64_t unsure = runs_that_match(&s->failed, MATCH_UNSURE) - same;
    if (!s->runs)
        return;

    fprintf(out, "%-10s Under stress without DRD%s, %" PRIu64 " of %" PRIu64 " run%s failed", "",
            s->is_shared ? " (one copy beside a load)" : "", target_symptom(t) ? same : failed, s->runs,
            text_plural(s->runs));
    if (target_symptom(t))
        fputs(" as in CI", out);
    if (unsure)
        fprintf(out, ", %" PRIu64 " perhaps so", unsure);
    if (target_symptom(t) && failed > same + unsure)
        fprintf(out, ", and %" PRIu64 " differently", failed - same - unsure);
    fputs(failed > same ? ". Overload may be the only cause of:\n" : ".\n", out);
    for (const struct tally_kind *k = s->failed.kind; k < s->failed.kind + s->failed.kinds; k++) {
        if (!match_is_sure(k->match))
            symptom_line("- ", &k->symptom, out);
    }
}

void target_text(const struct catch *c, size_t test, FILE *out)
{
    static const struct {
        const char *label, *words;
    } says[] = {[TARGET_MATCHED] = {"MATCHED", "failed as it did in CI:"},
                [TARGET_UNSURE] = {"UNSURE", "failed, but DRD cannot tell whether CI saw the same failure:"},
                [TARGET_UNMATCHED] = {"UNMATCHED", "did not fail as it did in CI:"}};
    const struct catch_test *t = &c->test[test];
    if (!t->target || t->is_skipped || (!catch_runs(t) && !t->native.runs))
        return;

    const enum target_state state = target_state(c, test);
    fprintf(out, "%-10s ", says[state].label);
    catch_text_name(c, test, out);
    if (c->options.logged) {
        fprintf(out, " had %s failure with this line of the log:\n", state == TARGET_MATCHED ? "a" : "no");
        symptom_line("", c->options.logged, out);
        return;
    }
    fprintf(out, " %s\n", state == TARGET_UNMATCHED && !target_symptom(t) ? "did not fail." : says[state].words);
    if (target_symptom(t))
        symptom_line(state == TARGET_UNSURE ? "CI had " : "", target_symptom(t), out);
    else
        fprintf(out, "%-10s The report has no error message for this test.\n", "");
    if (state == TARGET_MATCHED)
        matched_print(c, test, out);
    else if (state == TARGET_UNMATCHED)
        unmatched_print(t, out);
    subtests_print(&t->runner->subtests, out);
    stress_print(t, out);
    if (state != TARGET_MATCHED && !order_is_found(&t->target->order) && t->target->order.kind != ORDER_UNCONFIRMED)
        order_print(&t->target->order, out);
}

const char *target_match_id(const struct catch *c, const struct catch_failure *f)
{
    if (!c->test[f->test].target)
        return NULL;
    if (match_is_sure(f->match))
        return "same";
    return target_excludes(c, f) || f->has_passed ? "other" : "unsure";
}

void target_json(const struct catch *c, size_t test, struct json_writer *j)
{
    static const char *const state_ids[] = {
        [TARGET_MATCHED] = "matched", [TARGET_UNSURE] = "unsure", [TARGET_UNMATCHED] = "unmatched"};
    const struct catch_target *target = c->test[test].target;
    if (!target)
        return;

    const struct tally_kind *reported = tally_reported(&target->stress.failed);
    jw_put_object(j, "reported");
    jw_put_string(j, "state", state_ids[target_state(c, test)]);
    jw_put_text(j, "place", target->has_symptom ? target->symptom.place : "");
    jw_put_text(j, "text", target->has_symptom ? target->symptom.text : "");
    jw_put_object(j, "stress");
    jw_put_uint(j, "runs", target->stress.runs);
    jw_put_uint(j, "passed", target->stress.passes);
    jw_put_uint(j, "matched", reported ? reported->runs : 0);
    jw_put_bool(j, "isolated", target->stress.runs && !target->stress.is_shared);
    jw_end(j);
    if (target->has_tried_order)
        order_json(&target->order, j);
    jw_end(j);
}

const char *target_words(const struct catch *c, const struct catch_failure *f)
{
    if (!target_symptom(&c->test[f->test]) || (f->has_passed && f->match == MATCH_NONE))
        return NULL;
    if (c->options.logged)
        return match_is_sure(f->match) ? "as in the log" : "not as in the log";
    return match_is_sure(f->match) ? "as in CI" : f->match == MATCH_UNSURE ? "perhaps as in CI" : "not as in CI";
}
