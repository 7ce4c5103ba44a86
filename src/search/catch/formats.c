/* What drd catch writes for programs and for CI systems. */
#include "catch/accepting.h"
#include "catch/catch.h"

#include <inttypes.h>
#include <stdlib.h>

#include "catch/target.h"
#include "doc/draw.h"
#include "doc/escape.h"
#include "triage/junit.h"
#include "triage/known.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/text.h"
#include "verdict/verdict.h"

#define MARKDOWN_FAILURES 100 /* of one screen each: GitHub takes 1 MiB for a step */
#define MARKDOWN_ROWS 500     /* of each outcome */

static struct triage_run triage_run_of(const struct catch_failure *f)
{
    struct triage_run run = {.result = f->result};
    text_copy(f->run.path, run.path, sizeof run.path);
    text_copy(f->run.id, run.name, sizeof run.name);
    return run;
}

/* ---- JSON ---- */

static void json_tally(struct json_writer *j, const char *key, const struct catch_tally *tally)
{
    jw_put_object(j, key);
    jw_put_uint(j, "runs", tally->runs);
    jw_put_uint(j, "passed", tally->passes);
    jw_put_uint(j, "processor_ns", (uint64_t)(tally->processor * 1e9));
    jw_end(j);
}

/* The best rank of the test's findings, and the run that failed only under DRD. */
static void json_rank(struct json_writer *j, const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    const char *suspect = NULL;
    unsigned rank = 0;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool is_of_test = f->test == test || t->repeats == 1 + (size_t)(f - c->failure);
        if (!is_of_test || f->stage != CATCH_DONE)
            continue;
        if (catch_is_finding(c, f) && (!rank || catch_rank(c, f) < rank))
            rank = catch_rank(c, f);
        if (catch_reason(c, f) == REASON_ONLY_UNDER_DRD)
            suspect = f->run.id;
    }
    if (rank)
        jw_put_uint(j, "rank", rank);
    if (suspect)
        jw_put_string(j, "simulator_run", suspect);
}

static void json_native_failures(struct json_writer *j, const struct catch_natives *natives)
{
    jw_put_array(j, "native_failures");
    for (size_t i = 0; i < natives->failed.kinds; i++) {
        jw_object(j);
        jw_put_text(j, "text", natives->failed.kind[i].symptom.text);
        jw_put_text(j, "place", natives->failed.kind[i].symptom.place);
        jw_put_string(j, "fingerprint", natives->failed.kind[i].symptom.fingerprint);
        jw_end(j);
    }
    jw_end(j);
}

static void json_seen(struct json_writer *j, const struct catch *c, size_t test)
{
    const struct catch_seen_list all = catch_seen_list(c, test);
    jw_put_array(j, "seen_failures");
    for (const struct catch_seen *seen = all.item; seen < all.item + all.count; seen++) {
        jw_object(j);
        jw_put_text(j, "text", seen->text);
        jw_put_text(j, "place", seen->place);
        jw_end(j);
    }
    jw_end(j);
    free(all.item);
}

static void json_test(struct json_writer *j, const struct catch *c, size_t index)
{
    const struct catch_test *t = &c->test[index];
    jw_object(j);
    jw_put_string(j, "name", t->runner->name);
    jw_put_text(j, "suite", t->runner->suite);
    jw_put_string(j, "outcome", catch_outcome_ids[catch_outcome(c, index)]);
    json_rank(j, c, index);
    json_tally(j, "simulated", &t->simulated);
    json_tally(j, "recorded", &t->recorded);
    json_tally(j, "overloaded", &t->overloaded);
    json_tally(j, "native", &t->native);
    jw_put_uint(j, "unchecked", catch_unchecked(t));
    jw_put_uint(j, "unprobed", 0); /* Scripts may read it. */
    json_native_failures(j, &t->natives);
    json_seen(j, c, index);
    target_json(c, index, j);
    jw_put_string(j, "note", t->error ?: t->note);
    jw_put_bool(j, "no_project_lines", t->project_lines == PROJECT_LINES_NONE);
    jw_put_string(j, "repeats", t->repeats ? c->failure[t->repeats - 1].result.fingerprint : NULL);
    if (catch_is_of_service(c))
        deeds_json(&t->deeds, j);
    jw_put_object(j, "raft");
    const unsigned parts = raft_reach_parts(&t->raft_seen.reach);
    jw_put_bool(j, "nodes", t->raft_seen.reach.nodes);
    jw_put_bool(j, "leaders", parts & SIGHT_ROLES);
    jw_put_bool(j, "votes", parts & SIGHT_VOTES);
    jw_put_bool(j, "logs", parts & SIGHT_LOG);
    jw_put_bool(j, "commands", parts & SIGHT_COMMANDS);
    jw_put_bool(j, "commits", parts & SIGHT_COMMITS);
    jw_put_text(j, "guessed", t->raft_seen.guessed);
    jw_put_text(j, "problem", t->raft_seen.problem);
    jw_end(j);
    jw_end(j);
}

static void json_match(struct json_writer *j, const struct catch *c, const struct catch_failure *f)
{
    if (target_match_id(c, f))
        jw_put_string(j, "reported", target_match_id(c, f));
}

static void json_known_lines(struct json_writer *j, const struct catch_failure *f)
{
    char line[CATCH_OTHER_LINES];
    char *own = known_line(&f->result);
    jw_put_array(j, "known_lines");
    jw_string(j, own);
    for (const char *rest = f->other_lines; triage_also(&rest, line, sizeof line);)
        jw_string(j, line);
    jw_end(j);
    free(own);
}

static void json_failure(struct json_writer *j, const struct catch *c, const struct catch_failure *f)
{
    char reproduce[2 * PATH_MAX];
    const struct triage_run run = triage_run_of(f);
    triage_reproduce(&run, reproduce, sizeof reproduce);
    jw_object(j);
    jw_put_string(j, "test", c->test[f->test].runner->name);
    jw_put_text(j, "suite", c->test[f->test].runner->suite);
    jw_put_string(j, "fingerprint", f->result.fingerprint);
    jw_put_string(j, "kind", triage_kinds[f->result.kind].id);
    jw_put_bool(j, "known", f->is_known);
    jw_put_bool(j, "worse", accepting_is_exceeded(c, f));
    json_known_lines(j, f);
    jw_put_uint(j, "rank", catch_rank(c, f));
    jw_put_bool(j, "counts", catch_counts(c, f));
    jw_put_bool(j, "test_passed", f->has_passed);
    jw_put_bool(j, "always", catch_is_constant(c, f));
    jw_put_bool(j, "simulator_only", catch_reason(c, f) == REASON_ONLY_UNDER_DRD);
    jw_put_string(j, "method", catch_is_recorded(f) ? "recorded" : "simulated");
    jw_put_uint(j, "number", f->number);
    jw_put_bool(j, "shrunk", f->is_shrunk);
    jw_put_string(j, "title", f->result.title);
    jw_put_text(j, "text", f->result.story);
    jw_put_text(j, "cause", f->result.cause);
    jw_put_text(j, "place", f->result.place);
    char *explanation = *f->diagnostic->title ? diagnostic_text(f->diagnostic) : xstrdup("");
    jw_put_string(j, "explanation", explanation);
    free(explanation);
    if (*f->diagnostic->title)
        diagnostic_json(f->diagnostic, j);
    json_match(j, c, f);
    patch_json(&f->patch, j);
    jw_put_string(j, "run", f->run.id);
    jw_put_string(j, "path", f->run.path);
    jw_put_uint(j, "bytes", f->bytes);
    jw_put_string(j, "reproduce", reproduce);
    jw_end(j);
}

static void json_failures(struct json_writer *j, const struct catch *c, bool are_warnings)
{
    jw_put_array(j, are_warnings ? "warnings" : "failures");
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool is_listed = f->stage == CATCH_DONE && !f->is_native && (f->is_known || catch_is_finding(c, f));
        if (is_listed && f->is_warning == are_warnings)
            json_failure(j, c, f);
    }
    jw_end(j);
}

static void json_finding(struct json_writer *j, const struct catch *c, const struct catch_failure *f)
{
    char *words = catch_finding_words(c, f);
    jw_object(j);
    jw_put_uint(j, "rank", catch_rank(c, f));
    jw_put_string(j, "reason", catch_reasons[catch_reason(c, f)].id);
    jw_put_bool(j, "counts", catch_counts(c, f));
    jw_put_string(j, "test", c->test[f->test].runner->name);
    jw_put_text(j, "suite", c->test[f->test].runner->suite);
    jw_put_string(j, "text", words);
    json_match(j, c, f);
    if (f->pause.count)
        jw_put_uint(j, "pause_ns", f->pause.ns);
    jw_put_text(j, "fingerprint", f->result.fingerprint);
    json_known_lines(j, f);
    jw_put_text(j, "run", f->run.id);
    jw_end(j);
    free(words);
}

static void json_findings(struct json_writer *j, const struct catch *c)
{
    const struct catch_failure **finding = catch_findings(c);
    jw_put_array(j, "findings");
    for (size_t i = 0; finding[i]; i++)
        json_finding(j, c, finding[i]);
    jw_end(j);
    free(finding);
}

void catch_json(const struct catch *c, FILE *out)
{
    struct json_writer j;
    jw_document(&j, out, "drd.catch/1");
    jw_put_int(&j, "exit", catch_exit(c));
    jw_put_uint(&j, "new", catch_new(c));
    jw_put_string(&j, "runner", c->runner);
    jw_put_bool(&j, "stopped", c->stopped_by);
    jw_put_uint(&j, "real_ns", (uint64_t)(c->seconds * 1e9));
    jw_put_bool(&j, "overload_forbidden", c->lacks_overload);
    json_findings(&j, c);
    json_failures(&j, c, false);
    json_failures(&j, c, true);
    jw_put_array(&j, "tests");
    for (size_t i = 0; i < c->tests; i++)
        json_test(&j, c, i);
    jw_end(&j);
    jw_end(&j);
}

/* ---- JUnit: a test case for each test. Only new failures turn a job red. ---- */

static char *failure_text(const struct catch *c, const struct catch_failure *f)
{
    static const struct verdict_style plain = {.strong = "", .bad = "", .warn = "", .faint = "", .plain = ""};
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    catch_text_failure(c, f, !f->is_known, &plain, out);
    fclose(out);
    return text;
}

static const char *skip_reason(const struct catch *c, size_t test)
{
    static const char *const reason[CATCH_OUTCOMES] = {[CATCH_KNOWN] = "known",
                                                       [CATCH_SIMULATOR_ONLY] = "fails only under DRD",
                                                       [CATCH_NOT_RUN] = "not run within the time limit"};
    const enum catch_outcome outcome = catch_outcome(c, test);
    if (c->test[test].error)
        return NULL;
    if (outcome == CATCH_PASSED && c->stopped_by)
        return "the search was interrupted";
    return outcome == CATCH_NOT_CHECKED || outcome == CATCH_SKIPPED ? c->test[test].note : reason[outcome];
}

static bool is_of_test(const struct catch *c, const struct catch_failure *f, size_t test)
{
    return f->test == test || c->test[test].repeats == 1 + (size_t)(f - c->failure);
}

static bool is_junit_failure(const struct catch *c, const struct catch_failure *f, size_t test)
{
    if (f->is_known)
        return f->test == test && accepting_is_exceeded(c, f);
    return is_of_test(c, f, test) && f->stage == CATCH_DONE && catch_counts(c, f);
}

static void junit_worse(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    const struct triage_run run = triage_run_of(f);
    char *rate = accepting_rate_text(c, f);
    char *text = xasprintf("The known failure %s has become more frequent: %s\n", f->result.fingerprint, rate);
    junit_failure(&run, text, out);
    free(text);
    free(rate);
}

static void junit_skip(const struct catch *c, size_t test, FILE *out)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->is_known && f->stage != CATCH_DROPPED && is_of_test(c, f, test) &&
            catch_outcome(c, test) == CATCH_KNOWN) {
            junit_known(&f->result, out);
            return;
        }
    }
    junit_element("skipped", NULL, skip_reason(c, test), NULL, out);
}

/* A finding that does not count is only output of its test. */
static void junit_finding(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    const struct triage_run run = triage_run_of(f);
    char *text = failure_text(c, f);
    char *words = catch_finding_words(c, f);
    if (!catch_counts(c, f))
        junit_element("system-err", NULL, NULL, text, out);
    else if (f->is_native)
        junit_element("failure", triage_kinds[f->result.kind].id, words, text, out);
    else
        junit_failure(&run, text, out);
    free(words);
    free(text);
}

static void junit_gaps(const struct catch_test *t, FILE *out)
{
    if (!catch_unchecked(t) || t->is_skipped)
        return;
    char *text = xasprintf("%" PRIu64 " of %" PRIu64 " runs could not be checked: %s", catch_unchecked(t),
                           catch_unchecked(t) + catch_runs(t), t->note ?: "no reason is known");
    junit_element("system-out", NULL, NULL, text, out);
    free(text);
}

static void junit_case(const struct catch *c, size_t test, FILE *out)
{
    const struct catch_test *t = &c->test[test];
    junit_case_begin(*t->runner->suite ? t->runner->suite : "drd", t->runner->name,
                     t->simulated.seconds + t->recorded.seconds, out);
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool is_own = f->test == test && f->stage == CATCH_DONE && catch_is_finding(c, f);
        if (f->is_known && is_junit_failure(c, f, test))
            junit_worse(c, f, out);
        else if (is_own || is_junit_failure(c, f, test))
            junit_finding(c, f, out);
    }
    if (skip_reason(c, test))
        junit_skip(c, test, out);
    if (t->error)
        junit_element("error", NULL, t->error, NULL, out);
    junit_gaps(t, out);
    fputs(JUNIT_CASE_END, out);
}

void catch_junit(const struct catch *c, FILE *out)
{
    size_t skipped = 0;
    size_t failed = 0;
    size_t errors = 0;
    for (size_t i = 0; i < c->tests; i++) {
        skipped += skip_reason(c, i) != NULL;
        errors += c->test[i].error != NULL;
        for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++)
            failed += is_junit_failure(c, f, i);
    }
    fputs(JUNIT_DECLARATION "<testsuites name=\"drd catch\">\n", out);
    fprintf(
        out,
        "<testsuite name=\"drd catch\" tests=\"%zu\" failures=\"%zu\" errors=\"%zu\" skipped=\"%zu\" time=\"%.3f\">\n",
        c->tests, failed, errors, skipped, c->seconds);
    for (size_t i = 0; i < c->tests; i++)
        junit_case(c, i, out);
    fputs(JUNIT_END, out);
}

/* ---- Markdown and annotations ---- */

static void markdown_failure(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    char *text = failure_text(c, f);
    fputs("### ", out);
    escape_markdown(c->test[f->test].runner->name, out);
    fprintf(out, " (%s)\n\n", f->is_warning ? "warning" : f->is_known ? "known" : "new");
    escape_block(text, out);
    free(text);
}

static void markdown_block(const struct catch *c, void (*print)(const struct catch *c, FILE *out), const char *heading,
                           FILE *out)
{
    char *text = NULL;
    size_t size;
    FILE *memory = xopen_memstream(&text, &size);
    print(c, memory);
    fclose(memory);
    if (size) {
        fputs(heading, out);
        escape_block(text, out);
        fputc('\n', out);
    }
    free(text);
}

static void table_print(const struct catch *c, FILE *out)
{
    catch_text_table(c, 0, out);
}

static void tests_print(const struct catch *c, FILE *out)
{
    catch_text_tests(c, 0, MARKDOWN_ROWS, out);
}

/* A page is read from the top, so the table comes first. */
void catch_markdown(const struct catch *c, FILE *out)
{
    const size_t fresh = catch_new(c);
    fprintf(out, "## drd catch: %zu new failure%s in %zu test%s\n\n", fresh, text_plural(fresh), c->tests,
            text_plural(c->tests));
    markdown_block(c, table_print, "", out);

    const struct catch_failure **finding = catch_findings(c);
    size_t count = 0;
    for (size_t i = 0; finding[i]; i++) {
        if (catch_has_lines(c, finding[i]) && count++ < MARKDOWN_FAILURES)
            markdown_failure(c, finding[i], out);
    }
    free(finding);
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->stage == CATCH_DONE && f->is_known && count++ < MARKDOWN_FAILURES)
            markdown_failure(c, f, out);
    }
    if (count > MARKDOWN_FAILURES)
        fprintf(out, "%zu more failures did not fit; drd catch --json lists all.\n\n", count - MARKDOWN_FAILURES);
    markdown_block(c, tests_print, count ? "### Other tests\n\n" : "", out);
}

static void github_native(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    char *text = failure_text(c, f);
    fputs("::error title=", out);
    escape_property(c->test[f->test].runner->name, out);
    fputs("::", out);
    escape_annotation(text, out);
    fputc('\n', out);
    free(text);
}

static void github_finding(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    const struct catch_test *t = &c->test[f->test];
    struct triage_run run = triage_run_of(f);
    struct triage_group group = {.least = &run, .runs = catch_runs(t) - t->simulated.passes - t->recorded.passes};
    if (f->is_native)
        github_native(c, f, out);
    else
        triage_github(&(struct triage){.runs = catch_runs(t), .group = &group, .groups = 1}, out);
}

void catch_github(const struct catch *c, FILE *out)
{
    const struct catch_failure **finding = catch_findings(c);
    size_t count = 0;
    for (size_t i = 0; finding[i]; i++) {
        if (catch_counts(c, finding[i]) && count++ < TRIAGE_ANNOTATIONS)
            github_finding(c, finding[i], out);
    }
    free(finding);
}
