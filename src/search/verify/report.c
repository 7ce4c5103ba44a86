/* The result of drd verify, for people. */
#include "verify/verify.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "doc/fold.h"
#include "util/term.h"
#include "util/text.h"
#include "verify/baseline.h"

#define SHOWN_MOST 3

const char *const verify_verdict_ids[VERIFY_VERDICTS] = {
    [VERIFY_CURED] = "cured", [VERIFY_FAILS] = "fails", [VERIFY_UNKNOWN] = "unknown", [VERIFY_ERROR] = "error"};

size_t verify_count(const struct verify_result *r, size_t count, enum verify_verdict verdict)
{
    size_t found = 0;
    for (size_t i = 0; i < count; i++)
        found += r[i].verdict == verdict;
    return found;
}

int verify_exit(const struct verify_result *r, size_t count)
{
    if (verify_count(r, count, VERIFY_FAILS))
        return DRD_EXIT_DIFFERS;
    if (verify_count(r, count, VERIFY_ERROR))
        return DRD_EXIT_CANNOT;
    return verify_count(r, count, VERIFY_UNKNOWN) ? DRD_EXIT_UNKNOWN : DRD_EXIT_OK;
}

const char *verify_title(const struct verify_result *r)
{
    if (*r->subject.test)
        return r->subject.test;
    return *r->subject.failure.title ? r->subject.failure.title : r->name;
}

/* "5 s", "1.2 ms": the delays have two digits. */
static const char *delay_text(uint64_t ns, char out[TEXT_MAX])
{
    static const char *const units[] = {"ns", "us", "ms", "s"};
    double value = (double)ns;
    size_t unit = 0;
    for (; value >= 999.5 && unit < 3; unit++)
        value /= 1000;
    snprintf(out, TEXT_MAX, "%.*g %s", value < 999.5 ? 3 : 6, value, units[unit]);
    return out;
}

/* Go's names begin with the path of their package, and those of methods with their type. */
static const char *function_short(const char *function)
{
    const char *dot = strrchr(function, '.');
    return dot && dot[1] && dot[1] != ']' ? dot + 1 : function;
}

static const struct place_move *move_find(const struct verify_result *r, const struct plan_step *step)
{
    for (size_t i = 0; step && i < r->moves; i++)
        if (anchor_is_line_of(r->move[i].to, step->words))
            return &r->move[i];
    return NULL;
}

static void counts_write(const struct verify_result *r, const struct verify_case *old, char out[VERIFY_COUNTS])
{
    char before[40] = "not measured";
    char unchecked[40] = "";
    if (old->runs)
        snprintf(before, sizeof before, "failed %u of %u", old->failed, old->runs);
    if (r->unchecked)
        snprintf(unchecked, sizeof unchecked, ", and %u unchecked", r->unchecked);
    snprintf(out, VERIFY_COUNTS, "before: %s   now: failed %u of %u%s", before, r->failed, r->runs, unchecked);
}

/* The result gets the old build's figures only after a batch. */
void verify_counts(const struct verify_result *r, char out[VERIFY_COUNTS])
{
    counts_write(r, r->baseline ? baseline_case(r->baseline) : &r->subject, out);
}

static void counts_print(const struct verify_result *r, const char *counts, FILE *out)
{
    const bool fits =
        !verdict_width() || text_columns(verify_title(r)) + strlen("   ") + strlen(counts) <= verdict_width();
    fprintf(out, "%s   %s\n", fits ? "" : "\n", counts);
}

void verify_print_interrupted(const struct verify_result *r, FILE *out)
{
    char counts[VERIFY_COUNTS];
    verify_counts(r, counts);
    text_plain(verify_title(r), out);
    counts_print(r, counts, out);
}

unsigned verify_remaining_percent(const struct verify_result *r)
{
    const double percent = 100 * rate_upper_bound((struct rate){r->passes + r->unchecked, r->unchecked});
    const unsigned whole = (unsigned)percent;
    return whole + (whole < percent);
}

unsigned verify_whole_passes(const struct verify_result *r)
{
    assert(r->shortened <= r->passes);
    return r->passes - r->shortened;
}

uint64_t verify_shortened_ns(const struct verify_result *r)
{
    const struct plan_step *end = plan_find(&r->subject.plan, PLAN_END);
    return end && r->shortened ? end->at : 0;
}

static void remaining_rate_print(const struct verify_result *r, FILE *out)
{
    char text[TEXT_MAX];
    fprintf(out, "           A failure rate of up to %u%% may remain", verify_remaining_percent(r));
    if (r->shortened)
        fprintf(out, " in the first %s\n          ", delay_text(verify_shortened_ns(r), text));
    fputs(" (95% confidence).\n", out);
}

static void passes_print(const struct verify_result *r, FILE *out)
{
    char text[TEXT_MAX];
    if (r->shortened)
        fprintf(out, "PASSES     %u shortened to %s of simulated time, and %u whole\n", r->shortened,
                delay_text(verify_shortened_ns(r), text), verify_whole_passes(r));
}

static void survival_print(const struct verify_result *r, FILE *out)
{
    const struct plan_step *step = plan_longest(&r->subject.plan);
    const struct place_move *move = move_find(r, step);
    char text[TEXT_MAX];
    if (!r->survives || !step)
        return;

    fprintf(out, "It now survives a delay of %s %s ", delay_text(r->survives, text), move ? "in" : "at");
    text_plain(move ? function_short(move->function) : step->words, out);
    if (r->subject.survived)
        fprintf(out, ". Before: %s.\n", delay_text(r->subject.survived, text));
    else
        fputs(r->subject.runs ? ". Before: not even the shortest.\n" : ".\n", out);
}

static void place_print(const struct verify_result *r, const struct plan_step *step, FILE *out)
{
    const struct place_move *move = move_find(r, step);
    char text[TEXT_MAX];
    delay_text(plan_delay_ns(step), text);
    if (step->kind == PLAN_SLEEP && step->sleep.fault.kind)
        fprintf(out, "FAULT      %s for %s at ", inside_kind_name(step->sleep.fault.kind), text);
    else
        fprintf(out, "DELAY      %s at ", text);
    text_plain(step->words, out);
    if (move && strcmp(move->from, move->to) != 0) {
        fputs(", moved from ", out);
        text_plain(move->from, out);
    }
    fputc('\n', out);
}

static void conditions_print(const struct verify_result *r, FILE *out)
{
    const struct plan *p = &r->subject.plan;
    size_t shown = 0;
    size_t faults = 0;
    for (size_t i = 0; i < p->count; i++) {
        faults += p->step[i].kind == PLAN_FAULT;
        if (r->doubt != DOUBT_GONE && plan_is_delay(&p->step[i]) && shown++ < SHOWN_MOST)
            place_print(r, &p->step[i], out);
    }
    if (shown > SHOWN_MOST)
        fprintf(out, "           and %zu more\n", shown - SHOWN_MOST);
    if (faults)
        fprintf(out, "FAULTS     %zu, at the times that they had in the failing run\n", faults);
    if (r->subject.variation == VARY_SCHEDULE)
        fputs("SEEDS      The runs differ only in their schedule: new seeds seldom failed.\n", out);
}

static void files_print(const char *before, const struct words *files, FILE *out)
{
    if (!files->count)
        return;
    fputs(before, out);
    for (size_t i = 0; i < files->count && i < SHOWN_MOST; i++) {
        fputs(i ? ", " : " ", out);
        text_plain(files->word[i], out);
    }
    if (files->count > SHOWN_MOST)
        fprintf(out, " and %zu more", files->count - SHOWN_MOST);
    fputc('\n', out);
}

static void old_files_print(const struct verify_result *r, FILE *out)
{
    const struct old_files *files = baseline_files(r->baseline);
    if (r->subject.runs)
        files_print("FILES      The old build ran without the changes to", &files->restored, out);
    if (r->verdict != VERIFY_FAILS)
        files_print("NOTE       DRD cannot restore the old", &files->lost, out);
}

static void gone_print(const struct verify_result *r, FILE *out)
{
    const struct place_move *gone = NULL;
    for (size_t i = 0; i < r->moves && !gone; i++)
        gone = *r->move[i].to ? NULL : &r->move[i];
    if (!gone) {
        fputs("The new build cannot be delayed at that line.\n", out);
        return;
    }

    fputs("The delayed line is gone: ", out);
    text_plain(gone->from, out);
    if (*gone->function) {
        fputs(" in ", out);
        text_plain(function_short(gone->function), out);
    }
    fputs(".\n", out);
}

static void doubt_print(const struct verify_result *r, FILE *out)
{
    fputs("NOTE       ", out);
    switch (r->doubt) {
    case DOUBT_GONE: gone_print(r, out); break;
    case DOUBT_UNREACHED:
        fprintf(out, "The %s is no longer reached (in %u of %u runs).\n",
                plan_delays(&r->subject.plan) ? "delayed line" : "moment of a fault", r->runs - r->reached, r->runs);
        break;
    case DOUBT_RARE: fputs("The old build failed too seldom for a comparison.\n", out); break;
    case DOUBT_NO_OLD_BUILD:
        fputs("The old build did not fail again in the simulator. If its files\n"
              "           have changed, run drd verify --save before the next change.\n",
              out);
        break;
    default: fputs("Most runs ended in another failure.\n", out); break;
    }
}

/* A test may pass only because a variable is missing. */
static void environment_print(const struct words *changed, FILE *out)
{
    fputs("NOTE       The failed run had another value of ", out);
    for (size_t i = 0; i < changed->count && i < SHOWN_MOST; i++) {
        fputs(i ? ", " : "", out);
        text_plain(changed->word[i], out);
    }
    fputs(changed->count > SHOWN_MOST ? " and other variables.\n" : ".\n", out);
}

static void example_print(const struct verify_example *x, FILE *out)
{
    fputs("           ", out);
    text_plain(*x->shown ? x->shown : x->failure.title, out);
    fputc('\n', out);
    if (*x->run)
        fprintf(out, "           next: drd shrink %s && drd explain\n", x->run);
}

/* "x_test.go:12: the message". `title` stands in for a missing message, and `now` is the place in the new build. */
static void site_print(const struct verify_site *site, const char *now, const char *title, FILE *out)
{
    text_plain(site->place, out);
    if (*now && !text_ends_path(now, site->place)) {
        fputs(" (now ", out);
        text_plain(now, out);
        fputc(')', out);
    }
    fputs(*site->place ? ": " : "", out);
    text_plain(*site->message ? site->message : title, out);
    fputc('\n', out);
}

static void old_site_print(const struct verify_result *r, FILE *out)
{
    site_print(&r->site, r->site_now, r->subject.failure.title, out);
}

static void remaining_print(const struct verify_remains *remains, FILE *out)
{
    const struct verify_example *x = &remains->example;
    const struct pause *pause = &remains->pause;
    char text[TEXT_MAX];
    fputs("ALSO       The test is still flaky. It has another failure:\n           ", out);
    site_print(&x->site, "", x->failure.title, out);
    if (pause->count) {
        fprintf(out, "           It fails after a pause of %s at ", delay_text(pause->longest, text));
        text_plain(pause->place, out);
        fputs(pause->count > 1 ? ", among others.\n" : ".\n", out);
    } else {
        fputs("           It fails without any pause.\n", out);
    }
    fprintf(out, "           next: drd shrink %s && drd explain\n", x->run);
}

static void none_remaining_print(const struct verify_remains *remains, FILE *out)
{
    char text[TEXT_MAX];
    if (!remains->runs) {
        fputs("           DRD did not search for other failures of the test.\n", out);
        return;
    }

    if (remains->unweighed)
        fprintf(out, "           A search of %u runs found %u more failure%s, but not the pause needed.\n",
                remains->runs, remains->unweighed, text_plural(remains->unweighed));
    else
        fprintf(out, "           A search of %u runs found no other %s.\n", remains->runs,
                remains->stalls ? "flaky check" : "failure");
    if (remains->stalls)
        fprintf(out, "           It left out %u failure%s after a pause of more than %s.\n", remains->stalls,
                text_plural(remains->stalls), delay_text(PAUSE_SHORT_MOST, text));
}

static void other_print(const struct verify_result *r, FILE *out)
{
    const struct verify_example *remaining = &r->remains.example;
    const bool is_shown = text_is(r->other.failure.fingerprint, remaining->failure.fingerprint) &&
                          text_is(r->other.site.place, remaining->site.place);
    if (!*r->other.failure.fingerprint || is_shown)
        return;
    if (r->others)
        fprintf(out, "ALSO       %u run%s failed in another way%s:\n", r->others, text_plural(r->others),
                case_gap_of(&r->subject) == CASE_GAP_EVENTS ? "" : ", as with the old build");
    else
        fputs("ALSO       A run with other conditions failed in another way:\n", out);
    example_print(&r->other, out);
}

static void harmless_print(const struct verify_result *r, FILE *out)
{
    if (!*r->harmless.failure.fingerprint)
        return;
    fputs("ALSO       A node breaks another rule, without harm:\n", out);
    example_print(&r->harmless, out);
}

static void failure_print(const struct verify_result *r, FILE *out)
{
    static const char *const ways[STAGES] = {
        [STAGE_REPEAT] = "",
        [STAGE_VISIT] = " if the delay is at another visit of the line",
        [STAGE_CLOCK] = " if it starts at another fraction of a second",
        [STAGE_SEED] = " with a new seed",
        [STAGE_SEARCH] = " in a fresh search",
    };
    const bool is_same = verify_is_old_failure(r, &r->failure.failure, &r->failure.site);
    const enum triage_kind kind = r->failure.failure.kind;
    const char *what = "The test still fails";
    if (r->failure.has_test_passed && kind == TRIAGE_VIOLATION)
        what = "The test passes, but Raft is still violated";
    else if (r->failure.has_test_passed && (kind == TRIAGE_RULE || kind == TRIAGE_FAULT_RULE))
        what = "The test passes, but a node still breaks a rule";
    else if (kind == TRIAGE_POSSIBLE)
        what = "The violation is still possible";
    else if (kind == TRIAGE_FAULT_RULE)
        what = "A node still breaks a rule";
    fprintf(out, "%s%s%s:\n", what, ways[r->stage], is_same ? "" : ", in another way");
    example_print(&r->failure, out);
    if (is_same)
        return;
    fputs("           The old failure was ", out);
    old_site_print(r, out);
}

static void cured_print(const struct verify_result *r, FILE *out)
{
    const enum situation_kind kind = r->cure.broken ? SITUATION_NONE : r->subject.need.situation.kind;
    if (kind && case_failure_is_of_rule(&r->subject.failure))
        site_print(&(struct verify_site){0}, "", r->subject.failure.title, out);
    else
        old_site_print(r, out);
    if (kind)
        fprintf(out, "           The situation came up in %u of %u runs, and %s each time.\n", r->cure.met,
                r->cure.runs, situation_rows[kind].answer);
    fprintf(out, "           The failure did not recur in %u runs", r->runs - r->blind + r->searched);
    if (r->runs && r->searched)
        fprintf(out, " (%u of them a fresh search)", r->searched);
    if (r->nearby)
        fprintf(out, ", nor in %u with nearby plans", r->nearby);
    fputs(".\n", out);
    remaining_rate_print(r, out);
    if (!kind)
        fputs("           This shows only that the test now passes.\n", out);
}

static void unmet_print(const struct verify_result *r, FILE *out)
{
    const struct verify_cure *cure = &r->cure;
    const enum situation_kind kind = r->subject.need.situation.kind;
    const bool may_be_unseen = kind && r->doubt == DOUBT_UNMET && !cure->has_messages;
    const unsigned broken = cure->broken + cure->harmless;
    fputs("The test passes, but ", out);
    if (!kind)
        fputs("DRD cannot recognize the situation of this bug", out);
    else if (r->doubt == DOUBT_BROKEN)
        fprintf(out, "a node may still have broken the rule in %u run%s", broken, text_plural(broken));
    else if (cure->met)
        fprintf(out, "the situation came up in only %u of %u runs", cure->met, cure->runs);
    else if (cure->near)
        fputs("no node had to decide in the state of the failure", out);
    else
        fputs(situation_rows[kind].absent, out);
    fprintf(out, ".\n           The change may only have %s.",
            r->doubt == DOUBT_BROKEN ? "hidden the harm" : "removed the trigger");
    if (*cure->unchanged) {
        fputc(' ', out);
        text_plain(cure->unchanged, out);
        fputs(" is unchanged.", out);
    }
    fputc('\n', out);
    if (may_be_unseen)
        fputs("           DRD read no messages, and a refusal may leave no trace in the state.\n", out);
    if (r->searched)
        fprintf(out, "           DRD also searched %u other runs for the %s.\n", r->searched,
                kind ? "situation" : "bug");
}

static void gap_print(const struct verify_result *r, FILE *out)
{
    static const char *const gaps[CASE_GAPS] = {
        [CASE_GAP_EVENTS] = "It names events by their numbers, which may now be other calls",
        [CASE_GAP_DRAWN] = "A seed chooses its delays or faults, and may now choose others",
        [CASE_GAP_SITUATION] = "It does not say in which situation the node broke the rule",
        [CASE_GAP_RANDOM] = "Its failure needed the random numbers of one seed",
        [CASE_GAP_TRIGGER] = "It has no fault or delay that DRD could see take effect",
    };
    const enum case_gap gap = case_gap_of(&r->subject);
    assert(gap);
    fprintf(out, "The case is from another release, so passing runs show no cure.\n           %s.\n", gaps[gap]);
}

static void renewal_print(const struct verify_result *r, FILE *out)
{
    fputs("NEXT       To save the case again, undo the fix. If the first command then\n"
          "           says FAILS, run the second. Otherwise search for the failure again.\n"
          "             drd verify ",
          out);
    text_shell(r->name, out);
    fputs("\n             drd verify @ --save ", out);
    text_shell(r->name, out);
    fputc('\n', out);
}

static void verdict_print(const struct verify_result *r, bool color, FILE *out)
{
    static const struct {
        const char *label;
        enum term_role role;
    } rows[VERIFY_VERDICTS] = {[VERIFY_CURED] = {"CURED", TERM_GOOD},
                               [VERIFY_FAILS] = {"FAILS", TERM_BAD},
                               [VERIFY_UNKNOWN] = {"UNKNOWN", TERM_WARN},
                               [VERIFY_ERROR] = {"ERROR", TERM_BAD}};
    fprintf(out, "%s%-10s%s ", term_code(color, rows[r->verdict].role), rows[r->verdict].label,
            term_code(color, TERM_PLAIN));
    switch (r->verdict) {
    case VERIFY_CURED: cured_print(r, out); break;
    case VERIFY_FAILS: failure_print(r, out); break;
    case VERIFY_UNKNOWN:
        if (baseline_lacks_files(r->baseline))
            fputs("The old build did not fail again, so passing runs show no cure.\n"
                  "           Undo the change, run drd verify --save FILE, redo the change,\n"
                  "           and run drd verify FILE.\n",
                  out);
        else if (r->doubt == DOUBT_RELEASE)
            gap_print(r, out);
        else if (r->doubt == DOUBT_UNCHECKED)
            fputs("The unchecked runs may be those that would have failed.\n", out);
        else if (verify_doubt_is_of_rule(r->doubt))
            unmet_print(r, out);
        else if (r->doubt == DOUBT_BLIND)
            fputs("DRD could not have seen the failure in these runs.\n", out);
        else
            fprintf(out, "A fresh search did not find the failure in %u runs.\n", r->searched);
        break;
    default:
        text_plain(r->error.message, out);
        fputc('\n', out);
        break;
    }
}

void verify_print(const struct verify_result *r, bool color, FILE *out)
{
    fputs(term_code(color, TERM_STRONG), out);
    text_plain(verify_title(r), out);
    fputs(term_code(color, TERM_PLAIN), out);
    if (r->verdict == VERIFY_ERROR) {
        fputc('\n', out);
        verdict_print(r, color, out);
        return;
    }

    char counts[VERIFY_COUNTS];
    counts_write(r, &r->subject, counts);
    counts_print(r, counts, out);
    conditions_print(r, out);
    if (r->baseline)
        old_files_print(r, out);
    passes_print(r, out);
    if (r->unchecked) {
        fprintf(out, "UNCHECKED  %u run%s: ", r->unchecked, text_plural(r->unchecked));
        text_plain(r->why_unchecked, out);
        fputc('\n', out);
    }
    if (r->blind && !r->failed) {
        fprintf(out, "NOT SEEN   %u run%s: ", r->blind, r->blind == 1 ? " does not count" : "s do not count");
        text_plain(r->why_blind, out);
        fputc('\n', out);
    }
    const bool is_in_verdict = verify_doubt_is_of_rule(r->doubt) || r->doubt == DOUBT_RELEASE;
    const bool is_doubt_relevant = r->doubt == DOUBT_GONE || (r->doubt && !r->failed && !is_in_verdict);
    if (is_doubt_relevant && !verify_doubt_hides(r->doubt) && !baseline_lacks_files(r->baseline))
        doubt_print(r, out);
    if (r->verdict != VERIFY_FAILS && r->environment.count)
        environment_print(&r->environment, out);
    verdict_print(r, color, out);
    if (*r->remains.example.failure.fingerprint)
        remaining_print(&r->remains, out);
    else if (r->verdict == VERIFY_CURED)
        none_remaining_print(&r->remains, out);
    other_print(r, out);
    harmless_print(r, out);
    if (r->verdict == VERIFY_UNKNOWN && r->subject.is_of_other_release)
        renewal_print(r, out);
}

static void own_print(const struct verify_result *r, FILE *out)
{
    fputs("OLD        ", out);
    if (r->own == VERIFY_FAILS)
        fputs("The old failure recurred too.\n", out);
    else if (r->own == VERIFY_CURED)
        fprintf(out, "The old failure is cured: %u runs got past its check.\n", r->passes);
    else
        fprintf(out, "The old failure did not recur, but a cure is not shown: %u run%s got past its check.\n",
                r->passes, text_plural(r->passes));
    if (r->own == VERIFY_CURED)
        remaining_rate_print(r, out);
}

void verify_print_rest(const struct verify_result *r, FILE *out)
{
    if (r->verdict == VERIFY_ERROR)
        return;
    if (r->verdict == VERIFY_FAILS && !verify_is_old_failure(r, &r->failure.failure, &r->failure.site))
        own_print(r, out);
    survival_print(r, out);
}

void verify_print_sum(const struct verify_result *r, size_t count, FILE *out)
{
    const size_t failing = verify_count(r, count, VERIFY_FAILS);
    const size_t errors = verify_count(r, count, VERIFY_ERROR);
    fprintf(out, "%zu case%s: %zu cured, %zu failing, %zu unknown", count, text_plural(count),
            verify_count(r, count, VERIFY_CURED), failing, verify_count(r, count, VERIFY_UNKNOWN));
    if (errors)
        fprintf(out, ", %zu could not be run", errors);
    unsigned unchecked = 0;
    for (size_t i = 0; i < count; i++)
        unchecked += r[i].unchecked;
    if (unchecked)
        fprintf(out, "; %u unchecked run%s", unchecked, text_plural(unchecked));
    fputc('\n', out);
}
