/* What drd catch prints for people. */
#include "catch/job.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "explain/explain.h"
#include "explain/fold.h"
#include "util/alloc.h"
#include "util/text.h"

#define TESTS_SHOWN 10 /* of each outcome that is no failure */

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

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

/* The suite is left out if all tests are in one. */
static void name_print(const struct catch *c, size_t test, FILE *out)
{
    const struct runner_test *t = c->test[test].runner;
    bool has_other_suite = false;
    for (size_t i = 0; i < c->tests && !has_other_suite; i++)
        has_other_suite = strcmp(c->test[i].runner->suite, t->suite) != 0;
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
    fprintf(out, "%s test%s", text_count(c->tests, count, sizeof count), plural(c->tests));
    if (o->shards)
        fprintf(out, " in shard %u of %u", o->shard_index + 1, o->shards);
    fputs(", up to ", out);
    if (o->seconds)
        seconds_print((double)o->seconds, out);
    else
        fprintf(out, "%s run%s%s", text_count(o->runs, count, sizeof count), plural(o->runs),
                c->tests > 1 ? " each" : "");
    fputc('\n', out);
}

char *catch_headline(const struct catch *c, const struct catch_failure *f)
{
    const struct catch_test *t = &c->test[f->test];
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    name_print(c, f->test, out);
    if (f->is_constant) {
        fprintf(out, ", every time: also in %" PRIu64 " of %" PRIu64 " native runs, without DRD", t->native.runs,
                t->native.runs);
    } else if (f->is_suspect) {
        fprintf(out, ", in all %" PRIu64 " simulated runs and in no other: the simulator may be the cause",
                t->simulated.runs);
    } else if (f->result.kind != TRIAGE_VIOLATION && t->native.passes && !t->simulated.passes && !t->recorded.passes) {
        fprintf(out, ", in every run under DRD (%" PRIu64 "), but not natively: DRD may be the cause", catch_runs(t));
    } else {
        fprintf(out, ", in run %" PRIu64 " (%s", f->number, f->is_recorded ? "recorded, " : "");
        seconds_print(f->seconds, out);
        fputs(f->has_passed ? "); the test's own checks passed" : ")", out);
    }
    fclose(out);
    return text;
}

void catch_text_failure(const struct catch *c, const struct catch_failure *f, const struct verdict_style *style,
                        FILE *out)
{
    char size[TEXT_MAX];
    char *headline = catch_headline(c, f);
    const char *label = f->is_warning ? "WARNING" : f->is_known ? "KNOWN" : "FAILED";
    const char *color = f->is_warning || f->is_known ? style->warn : style->bad;
    char *first = xasprintf("%s%-10s%s %s\n", color, label, style->plain, headline);
    char *last =
        xasprintf("%s%-10s%s %s (%s), fingerprint %s; for more, run drd explain %s\n\n", style->strong, "KEPT",
                  style->plain, f->run.id, text_size(f->bytes, size, sizeof size), f->result.fingerprint, f->run.id);
    const size_t width = style->width ? style->width : SIZE_MAX;
    verdict_fold(first, width, out);
    if (!f->is_known && *f->diagnostic->title)
        diagnostic_print(f->diagnostic, style, out);
    verdict_fold(last, width, out);
    free(last);
    free(first);
    free(headline);
}

static void suspect_print(const struct catch *c, size_t test, FILE *out)
{
    const struct catch_test *t = &c->test[test];
    const uint64_t others = t->recorded.runs + t->native.passes;
    fprintf(out, " failed in all %" PRIu64 " simulated runs, but passed %" PRIu64 " run%s outside the simulator",
            t->simulated.runs, others, plural(others));
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->test == test && f->is_suspect) {
            fprintf(out, "\n%-10s ", "");
            text_plain(f->result.title, out);
            return;
        }
    }
}

static size_t tests_print(const struct catch *c, enum catch_outcome outcome, const char *label, FILE *out)
{
    size_t count = 0;
    for (size_t i = 0; i < c->tests; i++) {
        if (catch_outcome(c, i) != outcome || count++ >= TESTS_SHOWN)
            continue;
        fprintf(out, "%-10s ", label);
        name_print(c, i, out);
        if (outcome == CATCH_SIMULATOR_ONLY) {
            suspect_print(c, i, out);
        } else {
            fputs(": ", out);
            text_plain(c->test[i].note, out);
        }
        fputc('\n', out);
    }
    if (count > TESTS_SHOWN)
        fprintf(out, "%-10s and %zu more; --json lists all\n", "", count - TESTS_SHOWN);
    return count;
}

static void passed_print(const struct catch *c, bool has_others, FILE *out)
{
    size_t count = 0;
    size_t only_recorded = 0;
    size_t undelayed = 0;
    uint64_t fewest = UINT64_MAX;
    uint64_t most = 0;
    for (size_t i = 0; i < c->tests; i++) {
        const uint64_t runs = catch_runs(&c->test[i]);
        if (catch_outcome(c, i) != CATCH_PASSED || c->test[i].lacks_cluster)
            continue;
        count++;
        only_recorded += !c->test[i].simulated.runs;
        undelayed += c->test[i].project_lines == PROJECT_LINES_NONE;
        fewest = runs < fewest ? runs : fewest;
        most = runs > most ? runs : most;
    }
    if (!count)
        return;

    char number[TEXT_MAX];
    fprintf(out, "%s %stest%s %s in ", text_count(count, number, sizeof number), has_others ? "other " : "",
            plural(count), catch_has_faults(c) ? "showed no new bug under faults" : "did not fail");
    if (fewest < most)
        fprintf(out, "%s to ", text_count(fewest, number, sizeof number));
    fprintf(out, "%s run%s%s.", text_count(most, number, sizeof number), plural(most), count > 1 ? " each" : "");
    if (only_recorded == count)
        fputs(" All runs were recorded, not simulated.", out);
    else if (only_recorded)
        fprintf(out, " %zu of them %s recorded, not simulated.", only_recorded, only_recorded == 1 ? "was" : "were");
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
        fprintf(out, "%s test%s got no faults: DRD found no cluster that it can strike (docs/faults-inside.md).\n",
                text_count(count, number, sizeof number), plural(count));
}

static void repeats_print(const struct catch *c, FILE *out)
{
    for (size_t i = 0; i < c->tests; i++) {
        const struct catch_failure *f = c->test[i].repeats ? &c->failure[c->test[i].repeats - 1] : NULL;
        if (!f)
            continue;
        fprintf(out, "%-10s ", f->is_known ? "KNOWN" : "FAILED");
        name_print(c, i, out);
        fputs(", like ", out);
        name_print(c, f->test, out);
        fprintf(out, " (%s)\n", f->result.fingerprint);
    }
}

/* A run is reported for its first bug. If every run has that one, it would hide the others. */
static void hidden_print(const struct catch *c, size_t width, FILE *out)
{
    uint64_t told = 0;
    for (size_t i = 0; i < c->tests; i++)
        told |= c->test[i].raft_seen.causes;
    for (size_t i = 0; i < c->tests; i++) {
        for (uint64_t rest = c->test[i].raft_seen.others & ~told; rest; rest &= rest - 1) {
            const struct raft_class_row *class = &raft_classes[__builtin_ctzll(rest)];
            char *text = NULL;
            size_t size;
            FILE *line = xopen_memstream(&text, &size);
            fprintf(line, "%-10s %s [%s] in ", "ALSO SEEN", class->title, class->id);
            name_print(c, i, line);
            fputs(". Each such run had another bug too; fix that one first.\n", line);
            fclose(line);
            verdict_fold(text, width ? width : SIZE_MAX, out);
            free(text);
        }
        told |= c->test[i].raft_seen.others;
    }
}

/* Says which parts of Raft were checked, so that "did not fail" promises no more than that. */
static void raft_print(const struct catch *c, size_t width, FILE *out)
{
    struct raft_seen all = {0};
    size_t ran = 0;
    size_t with_nodes = 0;
    for (const struct catch_test *t = c->test; t < c->test + c->tests; t++) {
        raft_seen_add(&all, &t->raft_seen);
        ran += catch_runs(t) > 0;
        with_nodes += (t->raft_seen.parts & PART_NODES) != 0;
    }
    if (!ran || (!with_nodes && (catch_has_faults(c) || (!*all.problem && catch_failed(c)))))
        return;

    char words[2 * TEXT_MAX];
    const unsigned seen = all.parts & ~(unsigned)PART_NODES;
    if (!with_nodes) {
        char *text = xasprintf("DRD found no Raft node%s, so it checked no rule of Raft%s%s.",
                               ran < c->tests ? " in the runs that ended" : "", *all.problem ? ": " : "", all.problem);
        fold_sentence(text, width, out);
        free(text);
        return;
    }
    fprintf(out, "DRD checked Raft's %s in %zu", seen ? raft_parts_words(seen, "and", words, sizeof words) : "terms",
            with_nodes);
    if (with_nodes < ran)
        fprintf(out, " of %zu", ran);
    fprintf(out, " test%s.\n", plural(ran));
    if (with_nodes < ran)
        fputs("It found no node in the others; --json names them.\n", out);
    if (all.parts != PARTS_ALL)
        fprintf(out, "It saw no %s, so it did not check those.\n",
                raft_parts_words(PARTS_ALL & ~all.parts, "or", words, sizeof words));
    verdict_guess_print(&all, width, out);
}

void catch_text_end(const struct catch *c, size_t width, FILE *out)
{
    repeats_print(c, out);
    if (!catch_has_faults(c))
        hidden_print(c, width, out);
    tests_print(c, CATCH_SIMULATOR_ONLY, "SIMULATOR", out);
    const size_t unchecked = tests_print(c, CATCH_NOT_CHECKED, "UNCHECKED", out);
    passed_print(c, catch_failed(c) || unchecked, out);
    raft_print(c, width, out);
    clusterless_print(c, out);

    size_t left = 0;
    char number[TEXT_MAX];
    for (size_t i = 0; i < c->tests; i++)
        left += catch_outcome(c, i) == CATCH_NOT_RUN;
    if (left)
        fprintf(out, "%s test%s did not run%s\n", text_count(left, number, sizeof number), plural(left),
                c->stopped_by ? "." : ": the time was over. Raise --for, or select fewer tests.");
    if (c->stopped_by)
        fputs("The search was interrupted.\n", out);
    else if (!left && !catch_failed(c) && c->tests && catch_exit(c) == DRD_EXIT_OK)
        fprintf(out, "To search further, raise %s.\n", catch_is_out_of_time(c) ? "--for" : "--runs");
}
