/* For people at a terminal: what is new first. */
#include "doc/draw.h"
#include "doc/escape.h"
#include "sections/raft.h"
#include "triage/triage.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "doc/fold.h"
#include "triage/kind_title.h"
#include "triage/known.h"
#include "util/secret.h"
#include "util/text.h"
#include "verdict/verdict.h"

#define RUNS_SHOWN 3
#define TESTS_SHOWN 5

static void print_label(const char *label, FILE *out)
{
    fprintf(out, "   %-10s ", label);
}

static void print_row(const char *label, const char *value, FILE *out)
{
    if (!*value)
        return;
    print_label(label, out);
    escape_terminal(value, out);
    fputc('\n', out);
}

static void print_history_row(const char *label, const char *value, FILE *out)
{
    char upper[16] = "";
    for (size_t i = 0; label[i] && i + 1 < sizeof upper; i++)
        upper[i] = (char)toupper((unsigned char)label[i]);
    print_row(upper, value, out);
}

static void print_seen(const struct triage_group *g, FILE *out)
{
    char text[96];
    const char *first = g->run[0]->result.started, *last = g->run[g->runs - 1]->result.started;
    if (g->runs == 1 || !strcmp(first, last))
        snprintf(text, sizeof text, "%.19s", first);
    else
        snprintf(text, sizeof text, "%.19s to %.19s", first, last);
    print_row("SEEN", text, out);
}

static void print_runs(const struct triage_group *g, size_t most, FILE *out)
{
    size_t shown = 1;
    print_label("RUNS", out);
    escape_terminal(g->least->name, out);
    for (size_t i = 0; i < g->runs && shown < most; i++) {
        if (g->run[i] == g->least)
            continue;
        fputs(", ", out);
        escape_terminal(g->run[i]->name, out);
        shown++;
    }
    if (shown < g->runs)
        fprintf(out, ", %zu more", g->runs - shown);
    fputc('\n', out);
}

/* One failure may strike in many tests. */
static void print_tests(const struct triage_group *g, FILE *out)
{
    size_t tests = 0;
    for (size_t i = 0; i < g->runs; i++) {
        if (!triage_test_is_first(g, i))
            continue;
        if (!tests)
            print_label("TESTS", out);
        if (tests < TESTS_SHOWN) {
            fputs(tests ? ", " : "", out);
            escape_terminal(g->run[i]->result.test, out);
        }
        tests++;
    }
    if (tests > TESTS_SHOWN)
        fprintf(out, ", %zu more", tests - TESTS_SHOWN);
    if (tests)
        fputc('\n', out);
}

/* In the smallest run. */
static void print_also(const struct triage_result *r, FILE *out)
{
    char text[600];
    const char *rest = r->is_other ? "" : r->also; /* The run's first failure lists them. */
    for (const char *label = "ALSO"; triage_also(&rest, text, sizeof text); label = "") {
        print_label(label, out);
        escape_terminal(text, out);
        fputc('\n', out);
    }
}

static void print_what(const struct triage_group *g, FILE *out)
{
    const struct triage_result *r = &g->least->result;
    print_label("WHAT", out);
    if (!r->is_promise) /* Its title says what it is. */
        fprintf(out, "%s: ", triage_kind_title(r));
    escape_terminal(r->title, out);
    fputc('\n', out);
    print_row("RUN", r->shown.story, out);
    print_tests(g, out);
    print_also(r, out);
    if (r->is_other || r->kind == TRIAGE_POSSIBLE)
        print_row("NOTE", r->note, out);
    if (*r->shown.cause) {
        print_label("CAUSE", out);
        escape_terminal(r->shown.cause, out);
        if (*r->reference)
            fprintf(out, "  [%s]", r->reference);
        fputc('\n', out);
    }
    print_row("SOURCE", r->location, out);
    print_row("PROOF", triage_group_proof(g), out);
}

static void print_group(const struct triage *t, const struct triage_group *g, const struct verdict_style *style, FILE *out)
{
    static const struct {
        const char *state, *label;
    } label[] = {{"new", "NEW  "}, {"worse", "WORSE"}, {"known", "KNOWN"}, {"possible", "POSSIBLE"}, {"rule", "RULE "}};
    char share[64], line[2 * PATH_MAX];
    const char *state = triage_state(t, g);
    triage_share(t, g, share, sizeof share);
    for (size_t i = 0; i < sizeof label / sizeof *label; i++)
        if (!strcmp(label[i].state, state))
            fprintf(out, "%s%s%s  ", triage_is_failure(t, g) && !g->known ? style->bad : style->warn, label[i].label, style->plain);
    fprintf(out, "%s%s%s  %s%s\n", style->strong, g->least->result.fingerprint, style->plain, share,
            g->flaky ? ", flaky: the same test also passes" : "");
    print_what(g, out);
    print_seen(g, out);
    triage_history_put(t, g, print_history_row, out);
    print_runs(g, t->all_runs ? g->runs : RUNS_SHOWN, out);
    triage_reproduce_briefly(g->least, line, sizeof line);
    print_row("REPRODUCE", line, out);
    fputc('\n', out);
}

static void print_broken(const struct triage *t, const struct verdict_style *style, FILE *out)
{
    for (size_t i = 0; i < t->runs; i++) {
        const struct triage_run *r = &t->run[i];
        if (r->result.kind != TRIAGE_BROKEN)
            continue;
        fprintf(out, "%sNOT JUDGED%s  ", style->warn, style->plain);
        escape_terminal(r->name, out);
        fputs(": ", out);
        escape_terminal(r->result.note, out);
        fputc('\n', out);
    }
    if (t->count[TRIAGE_BROKEN])
        fputc('\n', out);
}

static void print_warnings(const struct triage *t, const struct verdict_style *style, FILE *out)
{
    for (size_t i = 0; i < t->groups; i++) {
        if (!t->group[i].warning)
            continue;
        fprintf(out, "%swarning:%s ", style->warn, style->plain);
        escape_terminal(t->group[i].warning, out);
        fputs("\n\n", out);
    }
}

static void print_unused(const struct triage *t, const struct verdict_style *style, FILE *out)
{
    for (size_t i = 0; i < t->unuseds; i++) {
        char *text = triage_unused_text(t, &t->unused[i]);
        fprintf(out, "%sUNUSED%s %s  ", style->warn, style->plain, t->unused[i].fingerprint);
        escape_terminal(text, out);
        fputs(i + 1 < t->unuseds ? "\n" : "\n\n", out);
        free(text);
    }
}

/* A job's log is all that somebody may have who wants to accept its failures. */
static void print_accepting(const struct triage *t, FILE *out)
{
    size_t count = 0;
    for (const struct triage_group *g = t->group; t->baseline && g < t->group + t->groups; g++) {
        const bool is_new = triage_is_failure(t, g) && !g->known && !g->rate.is_worse;
        if (!is_new && !triage_is_undecided(g))
            continue;
        if (!count++) {
            fputs("To accept a new failure, add its line to ", out);
            escape_terminal(t->baseline, out);
            fputs(":\n", out);
        }
        char *line = known_line(&g->least->result);
        fputs("   ", out);
        escape_terminal(line, out);
        fputc('\n', out);
        free(line);
    }
    if (count)
        fputc('\n', out);
}

/* Lines of the baseline to be replaced: an old one may stand for several failures, and hides what becomes known by it next. */
static void print_lines(const struct triage *t, FILE *out)
{
    if (t->lines)
        fprintf(out, "\nKnown fingerprints of the previous algorithm; replace the first with the second:\n");
    for (size_t i = 0; i < t->lines; i++) {
        const struct triage_line *line = &t->line[i];
        fprintf(out, "  %s  ->  %s", line->before, line->now);
        if (line->covered > 1)
            fprintf(out, "   it covered %zu failures: the earliest counts as known, the others are new", line->covered);
        fputc('\n', out);
        for (size_t g = 0; g < t->groups && line->covered > 1; g++) {
            const struct triage_group *group = &t->group[g];
            if (triage_covers(line, group) && strcmp(group->least->result.fingerprint, line->now) != 0)
                fprintf(out, "  %*s  new %s\n", (int)strlen(line->before), "", group->least->result.fingerprint);
        }
    }
}

static void print_sum(const struct triage *t, const struct verdict_style *style, FILE *out)
{
    size_t fresh = triage_new(t), failures = 0, worse = 0;
    for (size_t i = 0; i < t->groups; i++) {
        failures += triage_is_failure(t, &t->group[i]);
        worse += t->group[i].rate.is_worse;
    }
    fprintf(out, "%s%zu run%s, %zu failure%s, %zu new%s", triage_exit(t) ? style->bad : style->good, t->runs,
            text_plural(t->runs), failures, text_plural(failures), fresh - worse, style->plain);
    if (worse)
        fprintf(out, ", %s%zu worse%s", style->bad, worse, style->plain);
    if (run_outcome_count(t->count, RUN_UNCHECKED))
        fprintf(out, ", %zu unchecked", run_outcome_count(t->count, RUN_UNCHECKED));
    for (size_t k = 0, shown = 0; k < TRIAGE_KINDS; k++)
        if (t->count[k])
            fprintf(out, "%s%s %zu", shown++ ? ", " : "  (", triage_kinds[k].id, t->count[k]);
    fputs(")\n", out);
    if (t->unseen)
        fprintf(out, "%zu passed, but Raft was not fully checked: drd explain lists what was not seen\n", t->unseen);
    struct raft_seen of_passes = {0};
    for (const struct triage_run *r = t->run; r < t->run + t->runs; r++)
        if (run_outcome_of(r->result.kind) == RUN_PASSED)
            raft_seen_add(&of_passes, &r->result.raft_seen);
    if (of_passes.reach.nodes || *of_passes.problem)
        unseen_print(&of_passes, style->width, out);
    verdict_guess_print(&of_passes, style->width, out); /* For a failure, drd explain says so. */
    print_lines(t, out);
    if (t->other_algorithm)
        fprintf(out, "%zu known fingerprint%s by another version of the algorithm and cannot be compared\n",
                t->other_algorithm, t->other_algorithm == 1 ? " was made" : "s were made");
}

/* Scripts search a log for error messages, so this function leaves the rows whole that may quote one. */
void triage_text(const struct triage *t, const struct verdict_style *style, FILE *out)
{
    for (size_t i = 0; i < t->groups; i++) {
        const struct triage_result *r = &t->group[i].least->result;
        const bool quotes = (r->kind == TRIAGE_CHECK || r->kind == TRIAGE_CRASH) && !r->is_promise;
        FILE *rows = secret_stream(fold_open(out, quotes || !style->width ? SIZE_MAX : style->width));
        print_group(t, &t->group[i], style, rows);
        fclose(rows);
    }
    print_broken(t, style, out);
    print_warnings(t, style, out);
    print_unused(t, style, out);
    print_accepting(t, out);
    print_sum(t, style, out);
}
