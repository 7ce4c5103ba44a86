/* What drd catch prints for people about its tests and failures. */
#include "catch/job.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "catch/accepting.h"
#include "catch/overload.h"
#include "catch/target.h"
#include "doc/draw.h"
#include "doc/fold.h"
#include "runner/group.h"
#include "sections/raft.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/verdict.h"

static void seconds_print(double seconds, FILE *out)
{
    const uint64_t whole = (uint64_t)(seconds + 0.5);
    if (seconds < 0.95)
        fprintf(out, "%.1f s", seconds < 0.1 ? 0.1 : seconds);
    else if (whole < 60 || (whole < 600 && whole % 60))
        fprintf(out, "%" PRIu64 " s", whole);
    else
        fprintf(out, "%" PRIu64 " min", (whole + 30) / 60);
}

/* The suite is left out if all tests are in one. The name of a Java test has its class already. */
void catch_text_name(const struct catch *c, size_t test, FILE *out)
{
    const struct runner_test *t = c->test[test].runner;
    bool has_other_suite = false;
    for (size_t i = 0; i < c->tests && !has_other_suite; i++)
        has_other_suite = strcmp(c->test[i].runner->suite, t->suite) != 0 &&
                          (!t->is_jvm || text_is(c->test[i].runner->name, t->name));
    text_plain(t->name, out);
    if (has_other_suite && *t->suite && !strstr(t->name, t->suite)) {
        fputs(" of ", out);
        text_plain(t->suite, out);
    }
}

void catch_text_start(const struct catch *c, FILE *out)
{
    char count[TEXT_MAX];
    const struct catch_options *o = &c->options;
    if (!c->tests) {
        fputs("No test failed in the report.\n", out);
        return;
    }
    if (catch_is_of_service(c))
        fputs("1 service under faults", out);
    else
        fprintf(out, "%s test%s", text_count(c->tests, count, sizeof count), text_plural(c->tests));
    if (o->shards)
        fprintf(out, " in shard %u of %u", o->shard_index + 1, o->shards);
    fputs(", up to ", out);
    if (o->seconds)
        seconds_print((double)o->seconds, out);
    else
        fprintf(out, "%s run%s%s", text_count(o->runs, count, sizeof count), text_plural(o->runs),
                c->tests > 1 ? " each" : "");
    fputc('\n', out);
    if (o->logged) { /* A user can then stop at once if DRD has chosen the wrong line. */
        fputs("Looking for: ", out);
        symptom_print(o->logged, out);
        fputc('\n', out);
    }
}

/* ---- a failure ---- */

static void headline_print(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    const struct catch_test *t = &c->test[f->test];
    catch_text_name(c, f->test, out);
    if (target_words(c, f))
        fprintf(out, ", %s", target_words(c, f));

    if (f->needs_others) {
        fputs(": it ", out);
        target_order_print(t, out);
    } else if (f->is_native) {
        fputs(", in ", out);
        catch_text_rate(c, f, out);
    } else if (catch_is_constant(c, f)) {
        fprintf(out, ", every time: also in %" PRIu64 " of %" PRIu64 " native runs, without DRD", t->native.runs,
                t->native.runs);
    } else if (f->is_suspect && !catch_fails_natively(c, f)) {
        fprintf(out, ", in all %" PRIu64 " simulated runs and in no other: the simulator may be the cause",
                t->simulated.runs);
    } else if (catch_reason(c, f) == REASON_ONLY_UNDER_DRD) {
        fprintf(out, ", in every run under DRD (%" PRIu64 "), but not natively: DRD may be the cause", catch_runs(t));
    } else {
        static const char *const ways[CATCH_WAYS] = {
            [WAY_SIMULATED] = "", [WAY_RECORDED] = "recorded, ", [WAY_OVERLOADED] = "recorded under overload, "};
        fprintf(out, ", in run %" PRIu64 " (%s", f->number, ways[f->way]);
        seconds_print(f->seconds, out);
        fputs(f->has_passed ? "); the test's own checks passed" : ")", out);
        if (catch_fails_natively(c, f)) {
            fputs(", and in ", out);
            catch_text_rate(c, f, out);
        }
    }
}

static void natives_print(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    const struct catch_test *t = &c->test[f->test];
    if (f->needs_others) {
        order_print(&t->target->order, out);
        return;
    }
    const uint64_t runs = catch_runs(t) + t->overloaded.runs;
    fprintf(out, "%-10s DRD did not get this failure in its %" PRIu64 " run%s.\n", "", runs, text_plural(runs));
}

/* Prints text that was written to memory, in rows of `width`. */
struct folded {
    char *text;
    size_t size;
    FILE *out;
};

static void folded_begin(struct folded *f)
{
    f->out = xopen_memstream(&f->text, &f->size);
}

static void folded_end(struct folded *f, size_t width, FILE *out)
{
    fclose(f->out);
    verdict_fold(f->text, width ? width : SIZE_MAX, out);
    free(f->text);
}

static bool may_need_others(const struct catch *c, size_t test)
{
    const struct runner_test *t = c->test[test].runner;
    return !c->test[test].target && (t->group ? group_find(t->group, t->name) != 0 : t->is_jvm && c->tests > 1);
}

bool catch_has_lines(const struct catch *c, const struct catch_failure *f)
{
    return f->is_known || f->is_warning || (catch_counts(c, f) && !target_excludes(c, f)) ||
           catch_rank(c, f) < CATCH_RANK_NOTE;
}

void catch_text_failure(const struct catch *c, const struct catch_failure *f, bool has_screen,
                        const struct verdict_style *style, FILE *out)
{
    const bool is_failure = catch_counts(c, f) || (catch_is_finding(c, f) && catch_rank(c, f) < CATCH_RANK_NOTE);
    const char *failed = target_excludes(c, f) && !f->has_passed ? "OTHER" : "FAILED";
    const char *warning = catch_is_possible(f) ? "POSSIBLE" : "WARNING";
    const char *label = is_failure ? failed : "NOTE";
    if (f->is_known || f->is_warning)
        label = f->is_known ? "KNOWN" : warning;
    struct folded first;
    folded_begin(&first);
    fprintf(first.out, "%s%-10s%s ", is_failure ? style->bad : style->warn, label, style->plain);
    headline_print(c, f, first.out);
    fputc('\n', first.out);
    if (!has_screen || !*f->diagnostic->title) {
        const struct catch_seen seen = catch_seen_of(f);
        fprintf(first.out, "%-10s ", "");
        catch_seen_print(&seen, first.out);
    }
    if (catch_is_constant(c, f) && may_need_others(c, f->test))
        fprintf(first.out, "%-10s DRD ran this test alone. If it passes in its suite, it needs another test.\n", "");
    if (f->is_native)
        natives_print(c, f, first.out);
    folded_end(&first, style->width, out);
    if (has_screen && *f->diagnostic->title)
        diagnostic_print(f->diagnostic, style, out);

    char size[TEXT_MAX];
    struct folded last;
    folded_begin(&last);
    patch_print(&f->patch, last.out);
    if (!f->is_native) {
        fprintf(last.out, "%s%-10s%s %s", style->strong, "KEPT", style->plain, f->run.id);
        fprintf(last.out, " (%s)", f->bytes ? text_size(f->bytes, size, sizeof size) : "as found");
        fprintf(last.out, ", fingerprint %s; for more, run drd explain %s\n", f->result.fingerprint, f->run.id);
    }
    if (f->is_native)
        fprintf(last.out, "%-10s no run, fingerprint %s\n", "", f->result.fingerprint);
    accepting_lines_print(c, f, last.out);
    fputc('\n', last.out);
    folded_end(&last, style->width, out);
}

/* ---- a row for each other test ---- */

static void natives_passed_print(const struct catch_test *t, FILE *out)
{
    if (t->native.passes)
        fprintf(out, "; %" PRIu64 " native run%s passed", t->native.passes, text_plural(t->native.passes));
    else if (t->natives.overruns && !catch_passes(t))
        fprintf(out, "; a native run had not ended after %.0f s", t->natives.overrun.end.seconds);
}

static void suspect_print(const struct catch *c, size_t test, FILE *out)
{
    const struct catch_test *t = &c->test[test];
    const struct catch_failure *f = c->failure;
    while (f->test != test || f->stage == CATCH_DROPPED || catch_reason(c, f) != REASON_ONLY_UNDER_DRD)
        f++;
    if (catch_is_recorded(f))
        fprintf(out, " failed in all %" PRIu64 " runs under DRD", catch_runs(t));
    else if (t->simulated.passes)
        fputs(" failed in the simulator, where its work takes longer", out);
    else
        fprintf(out, " failed in all %" PRIu64 " simulated runs", t->simulated.runs);
    fprintf(out, ", but passed %" PRIu64 " of %" PRIu64 " native runs", t->native.passes, t->native.runs);
    if (t->recorded.passes)
        fprintf(out, " and %" PRIu64 " recording%s", t->recorded.passes, text_plural(t->recorded.passes));
    if (t->native.runs + t->recorded.passes < CATCH_NATIVE_RUNS)
        fputs(". That is too few to blame DRD", out);
    if (f->stage == CATCH_DONE)
        fprintf(out, "\n%-10s for more, run drd explain %s", "", f->run.id);
}

/* A failed trial is no finding by itself, because earlier trials in its JVM may be to blame. */
static uint64_t unrepeated_trials(const struct catch_test *t)
{
    return t->trials.batches ? t->simulated.runs - t->simulated.passes : 0;
}

static void unrepeated_print(const struct catch_test *t, FILE *out)
{
    const uint64_t count = catch_runs(t) - catch_passes(t);
    if (unrepeated_trials(t))
        fprintf(out, "; %" PRIu64 " trial%s failed, but DRD could not repeat that", count, text_plural(count));
    else if (count)
        fprintf(out, "; %" PRIu64 " run%s failed without a new finding", count, text_plural(count));
}

static void unchecked_print(const struct catch_test *t, FILE *out)
{
    const uint64_t count = catch_unchecked(t);
    if (!count || !t->note || !*t->note)
        return;
    fprintf(out, "; %" PRIu64 " run%s could not be checked: ", count, text_plural(count));
    text_plain(t->note, out);
}

static void row_print(const struct catch *c, size_t test, enum catch_outcome outcome, FILE *out)
{
    const struct catch_test *t = &c->test[test];
    char number[TEXT_MAX];
    catch_text_name(c, test, out);
    if (outcome == CATCH_SIMULATOR_ONLY) {
        suspect_print(c, test, out);
    } else if (outcome == CATCH_PASSED) {
        const uint64_t runs = catch_passes(t);
        fprintf(out, " %s %s run%s", c->stopped_by ? "after" : "in", text_count(runs, number, sizeof number),
                text_plural(runs));
        if (t->native.passes)
            fprintf(out, ", and %" PRIu64 " without DRD", t->native.passes);
        unrepeated_print(t, out);
        if (!catch_is_of_service(c))
            unchecked_print(t, out);
    } else if (outcome == CATCH_NOT_RUN) {
        fputs(t->native.passes || t->natives.overruns ? " under DRD" : "", out);
        natives_passed_print(t, out);
    } else {
        fputs(": ", out);
        text_plain(t->error ?: t->note, out);
        natives_passed_print(t, out);
    }
    fputc('\n', out);
}

/* Returns how many tests have the outcome. */
static size_t rows_print(const struct catch *c, enum catch_outcome outcome, const char *label, size_t rows, FILE *out)
{
    size_t count = 0;
    for (size_t i = 0; i < c->tests; i++) {
        const bool has_error = outcome == CATCH_NOT_CHECKED && c->test[i].error; /* perhaps beside a failure */
        if ((catch_outcome(c, i) != outcome && !has_error) || count++ >= rows)
            continue;
        fprintf(out, "%-10s ", label);
        row_print(c, i, outcome, out);
    }
    if (count > rows)
        fprintf(out, "%-10s and %zu more; --json lists all\n", "", count - rows);
    return count;
}

/* ---- the summary ---- */

static void passed_print(const struct catch *c, bool has_others, FILE *out)
{
    size_t count = 0;
    size_t only_recorded = 0;
    size_t undelayed = 0;
    size_t doubtful = 0;
    uint64_t fewest = UINT64_MAX;
    uint64_t most = 0;
    for (size_t i = 0; i < c->tests; i++) {
        const uint64_t runs = catch_passes(&c->test[i]);
        if (catch_outcome(c, i) != CATCH_PASSED || c->test[i].lacks_cluster)
            continue;
        count++;
        doubtful += unrepeated_trials(&c->test[i]) > 0;
        only_recorded += !c->test[i].simulated.runs;
        undelayed += c->test[i].project_lines == PROJECT_LINES_NONE;
        fewest = runs < fewest ? runs : fewest;
        most = runs > most ? runs : most;
    }
    if (!count)
        return;

    char number[TEXT_MAX];
    fprintf(out, "%s %stest%s %s in ", text_count(count, number, sizeof number), has_others ? "other " : "",
            text_plural(count), catch_has_faults(c) ? "showed no new bug under faults" : "did not fail");
    if (fewest < most)
        fprintf(out, "%s to ", text_count(fewest, number, sizeof number));
    fprintf(out, "%s run%s%s.", text_count(most, number, sizeof number), text_plural(most), count > 1 ? " each" : "");
    if (only_recorded == count)
        fputs(" All runs were recorded, not simulated.", out);
    else if (only_recorded)
        fprintf(out, " %zu of them %s recorded, not simulated.", only_recorded, only_recorded == 1 ? "was" : "were");
    if (doubtful)
        fprintf(out, " Other trials of %zu test%s failed, but DRD could not repeat that.", doubtful,
                text_plural(doubtful));
    fputc('\n', out);
    if (!undelayed)
        return;

    fputs("DRD could delay no line of the project", out);
    if (undelayed < count)
        fprintf(out, " in %zu of these tests", undelayed);
    fputs(", so it can miss races between threads.\n" PROJECT_LINES_ADVICE "\n", out);
}

static void clusterless_print(const struct catch *c, FILE *out)
{
    char number[TEXT_MAX];
    size_t count = 0;
    for (size_t i = 0; i < c->tests; i++)
        count += c->test[i].lacks_cluster && catch_outcome(c, i) == CATCH_PASSED;
    if (count)
        fprintf(out, "%s test%s got no faults: DRD found no cluster that it can strike (docs/faults.md).\n",
                text_count(count, number, sizeof number), text_plural(count));
}

static void repeats_print(const struct catch *c, FILE *out)
{
    for (size_t i = 0; i < c->tests; i++) {
        const struct catch_failure *f = c->test[i].repeats ? &c->failure[c->test[i].repeats - 1] : NULL;
        if (!f)
            continue;
        const char *label = catch_is_possible(f) ? "POSSIBLE" : "FAILED";
        fprintf(out, "%-10s ", f->is_known ? "KNOWN" : label);
        catch_text_name(c, i, out);
        fputs(", like ", out);
        catch_text_name(c, f->test, out);
        fprintf(out, " (%s)\n", f->result.fingerprint);
    }
}

/* The failures that have no lines of their own. */
static void seen_print(const struct catch *c, FILE *out)
{
    for (size_t i = 0; i < c->tests; i++) {
        const struct catch_seen_list all = catch_seen_list(c, i);
        for (const struct catch_seen *seen = all.item; seen < all.item + all.count; seen++) {
            if (seen->has_lines)
                continue;
            fprintf(out, "%-10s ", "ALSO SEEN");
            catch_text_name(c, i, out);
            fputs(": ", out);
            catch_seen_print(seen, out);
        }
        free(all.item);
    }
}

/* A run is reported for its first bug. If every run has that one, it would hide the others. */
static void hidden_print(const struct catch *c, FILE *out)
{
    uint64_t told = 0;
    for (size_t i = 0; i < c->tests; i++)
        told |= c->test[i].raft_seen.causes;
    for (size_t i = 0; i < c->tests; i++) {
        for (uint64_t rest = c->test[i].raft_seen.others & ~told; rest; rest &= rest - 1) {
            const struct raft_class_row *class = &raft_classes[__builtin_ctzll(rest)];
            fprintf(out, "%-10s %s [%s] in ", "ALSO SEEN", class->title, class->id);
            catch_text_name(c, i, out);
            fputs(". Each such run had another bug too; fix that one first.\n", out);
        }
        told |= c->test[i].raft_seen.others;
    }
}

/* Says which parts of Raft were checked, so that "did not fail" promises no more than that. */
static void raft_print(const struct catch *c, FILE *out)
{
    struct raft_seen all = {0};
    size_t ran = 0;
    size_t with_nodes = 0;
    size_t given_up = 0;
    for (const struct catch_test *t = c->test; t < c->test + c->tests; t++) {
        raft_seen_add(&all, &t->raft_seen);
        ran += catch_runs(t) > 0;
        with_nodes += t->raft_seen.reach.nodes != 0;
        given_up += *t->raft_seen.problem != '\0';
    }
    const bool expects_raft = !catch_has_faults(c) || catch_is_of_service(c);
    if (!ran || (!with_nodes && (!expects_raft || (!*all.problem && catch_failed(c)))))
        return;

    char words[SIGHT_WORDS];
    const unsigned seen = raft_reach_parts(&all.reach) & PARTS_ALL;
    if (!with_nodes) {
        fold_printf(out, 0, "DRD found no Raft node%s, so it checked no rule of Raft%s%s.",
                    ran < c->tests ? " in the runs that ended" : "", *all.problem ? ": " : "", all.problem);
        return;
    }
    fprintf(out, "DRD checked Raft's %s", seen ? sight_words(seen, "and", words) : "terms");
    if (with_nodes < ran)
        fprintf(out, " in %zu of %zu tests", with_nodes, ran);
    else if (!catch_is_of_service(c))
        fprintf(out, " in %zu test%s", ran, text_plural(ran));
    fputs(".\n", out);
    if (with_nodes < ran)
        fputs("It found no node in the others; --json names them.\n", out);
    unseen_print(&all, 0, out);
    for (const struct catch_test *t = c->test; t < c->test + c->tests && given_up; t++) {
        if (!*t->raft_seen.problem || !t->runner->is_jvm || t->raft_seen.reach.nodes)
            continue;
        fprintf(out, "DRD did not check Raft to the end in %zu test%s: ", given_up, text_plural(given_up));
        text_plain(t->raft_seen.problem, out);
        fputs(".\n", out);
        break;
    }
    verdict_guess_print(&all, 0, out);
}

static void count_print(size_t count, const char *one, const char *several, FILE *out)
{
    char number[TEXT_MAX];
    if (count)
        fprintf(out, "%s test%s %s\n", text_count(count, number, sizeof number), text_plural(count),
                count == 1 ? one : several);
}

static void service_print(const struct catch *c, FILE *out)
{
    const struct catch_test *t = c->test;
    const uint64_t unchecked = t->searched - t->simulated.runs;
    if (t->polls_briefly)
        fputs(SEARCH_POLLS_NOTE "\n", out);
    if (catch_outcome(c, 0) == CATCH_NOT_CHECKED && catch_runs(t))
        fprintf(out, "%" PRIu64 " of %" PRIu64 " runs could not be checked.\n", unchecked, t->searched);
    if (catch_outcome(c, 0) == CATCH_NOT_CHECKED || !catch_runs(t))
        return;
    deeds_print(&t->deeds, 0, out);
    if (unchecked && t->note) {
        fprintf(out, "%" PRIu64 " more run%s could not be checked: ", unchecked, text_plural(unchecked));
        text_plain(t->note, out);
        fputc('\n', out);
    }
}

/* The other tests have a line of the summary already. */
static void unchecked_sum_print(const struct catch *c, FILE *out)
{
    uint64_t runs = 0;
    for (size_t i = 0; i < c->tests; i++) {
        const enum catch_outcome outcome = catch_outcome(c, i);
        runs += outcome == CATCH_SKIPPED || outcome == CATCH_NOT_CHECKED ? 0 : catch_unchecked(&c->test[i]);
    }
    if (runs && !catch_is_of_service(c))
        fprintf(out, "%" PRIu64 " more run%s could not be checked.\n", runs, text_plural(runs));
}

/* Several tests usually share a loop. */
static void busy_loops_print(const struct catch *c, FILE *out)
{
    for (const struct catch_test *t = c->test; t < c->test + c->tests; t++) {
        const struct catch_test *first = c->test;
        while (!text_is(first->busy_loop, t->busy_loop))
            first++;
        if (first == t)
            busy_loop_print(t->busy_loop, out);
    }
}

static void summary_print(const struct catch *c, const size_t count[CATCH_OUTCOMES], FILE *out)
{
    const char *unreached =
        c->stopped_by ? "did not run." : "did not run: the time was over. Raise --for, or select fewer tests.";
    if (catch_is_of_service(c))
        service_print(c, out);
    else
        passed_print(c, count[CATCH_PASSED] < c->tests, out);
    unchecked_sum_print(c, out);
    count_print(count[CATCH_SKIPPED], "was skipped.", "were skipped.", out);
    count_print(count[CATCH_NOT_CHECKED], "could not be checked.", "could not be checked.", out);
    count_print(count[CATCH_NOT_RUN], unreached, unreached, out);
    raft_print(c, out);
    busy_loops_print(c, out);
    clusterless_print(c, out);
    if (c->lacks_overload)
        fputs("DRD made no runs under overload: " OVERLOAD_FORBIDDEN ". Run drd doctor.\n", out);
    if (c->stopped_by)
        fputs("The search was interrupted.\n", out);
    else if (!count[CATCH_NOT_RUN] && count[CATCH_PASSED] && catch_exit(c) == DRD_EXIT_OK && !catch_failed(c))
        fprintf(out, "To search further, raise %s.\n", catch_is_out_of_time(c) ? "--for" : "--runs");
}

void catch_text_tests(const struct catch *c, size_t width, size_t rows, FILE *out)
{
    const struct {
        enum catch_outcome outcome;
        const char *label;
    } kinds[] = {{CATCH_PASSED, c->stopped_by ? "STOPPED" : "PASSED"},
                 {CATCH_SKIPPED, "SKIPPED"},
                 {CATCH_NOT_RUN, "NOT RUN"},
                 {CATCH_NOT_CHECKED, "UNCHECKED"},
                 {CATCH_SIMULATOR_ONLY, "SIMULATOR"}};
    size_t count[CATCH_OUTCOMES] = {0};
    struct folded labelled;
    folded_begin(&labelled);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        count[kinds[i].outcome] = rows_print(c, kinds[i].outcome, kinds[i].label, rows, labelled.out);
    repeats_print(c, labelled.out);
    accepting_rates_print(c, labelled.out);
    seen_print(c, labelled.out);
    if (!catch_has_faults(c))
        hidden_print(c, labelled.out);
    folded_end(&labelled, width, out);

    struct folded summary;
    folded_begin(&summary);
    summary_print(c, count, summary.out);
    fclose(summary.out);
    for (char *rest = summary.text, *line; (line = strsep(&rest, "\n")) && rest;)
        fold_sentence(line, width, out);
    free(summary.text);

    struct folded targets;
    folded_begin(&targets);
    for (size_t i = 0; i < c->tests; i++)
        target_text(c, i, targets.out);
    folded_end(&targets, width, out);
}
