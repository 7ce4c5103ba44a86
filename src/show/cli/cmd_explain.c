/* drd explain: which property of Raft broke in a run, where, and why. */
#include "account/account.h"
#include "answer/answer.h"
#include "cli/cmd.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "answer/run_end.h"
#include "cache/cached_answer.h"
#include "conclude/aliases.h"
#include "conclude/conclude.h"
#include "conclude/states.h"
#include "doc/fold.h"
#include "promise/promise.h"
#include "proof/proof.h"
#include "prove/prove.h"
#include "runner/output.h"
#include "screen/diagnostic.h"
#include "sections/explanation.h"
#include "store/derived.h"
#include "store/fruitless.h"
#include "store/own_probes.h"
#include "store/passed.h"
#include "store/redact.h"
#include "triage/known.h"
#include "triage/triage.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/installed.h"
#include "util/monotonic.h"
#include "util/term.h"
#include "util/text.h"
#include "views/explain_lanes.h"
#include "views/here.h"
#include "views/proof_progress.h"
#include "views/run_view.h"

#define FINGERPRINT_DIGITS 6
#define FINGERPRINT_NAME 48

#define TIMES_STANDARD 5

static bool verbose, no_source, no_probes, no_passing, any_failure, ascii, bisect, prove_it;
static const char *lanes = "auto", *same, *known;
static int64_t times, jobs;
static volatile int stop;

static const struct args_option rows[] = {
    { ARGS_FLAG, 0, "bisect", NULL, "exit as git bisect run expects: 0 good, 1 bad, 125 cannot tell", &bisect },
    { ARGS_STRING, 0, "same", "WHAT",
      "with --bisect, count only this fingerprint, or this run's fingerprint, as bad; with --exit-code, exit with 1 if RUN ended as that run did", &same },
    { ARGS_FLAG, 0, "prove", NULL, "test the cause by simulating the run with one input changed at a time", &prove_it },
    { ARGS_INT, 0, "times", "K", "runs per change for --prove (default: 5)", &times },
    { ARGS_INT, 'j', "jobs", "N", "runs at a time for --prove (default: one per processor)", &jobs },
    { ARGS_FLAG, 0, "exit-code", NULL,
      "exit with 1 for any failure, including the command's, and otherwise with 0", &any_failure },
    { ARGS_STRING, 0, "known", "FILE", "ignore the differences in the nodes' data whose fingerprints are in FILE", &known },
    { ARGS_FLAG, 0, "no-passing", NULL, "do not compare with the last passing run", &no_passing },
    { ARGS_FLAG, 0, "no-source", NULL, "do not replay the node to find the source line", &no_source },
    { ARGS_FLAG, 0, "no-probes", NULL, "do not replay the nodes to read their Raft state or TLS keys", &no_probes },
    { ARGS_CHOICE, 0, "lanes", "auto|always|never",
      "draw the nodes beside the chain (default: auto, on terminals of 100 columns or more)", &lanes },
    { ARGS_FLAG, 'v', "verbose", NULL, "print all sections, all warnings in the logs, and what was checked of Raft", &verbose },
    { ARGS_FLAG, 0, "ascii", NULL, "draw lanes with ASCII characters", &ascii },
    { 0 },
};

static void print_json(const struct explanation *x, FILE *out)
{
    /* JSON is the same on every machine, whichever programs it has. */
    struct diagnostic screen;
    const bool has_screen = diagnostic_make(&screen, x, !x->is_redacted);
    struct json_writer j;
    jw_init(&j, out);
    explanation_json(x, has_screen ? &screen : NULL, &j);
}

static int verdict_exit(const struct verdict *verdict)
{
    static const int codes[] = {
        [VERDICT_NONE] = DRD_EXIT_OK, [VERDICT_VIOLATED] = DRD_EXIT_DIFFERS, [VERDICT_UNKNOWN] = DRD_EXIT_UNKNOWN,
    };
    return verdict->promise ? DRD_EXIT_DIFFERS : codes[verdict->status];
}

/* --exit-code: whatever failed. That includes a test under faults inside its process, which the gates excuse. */
static int failure_exit(const struct conclusion *c)
{
    if (c->verdict.outcome == RUN_UNCHECKED)
        return DRD_EXIT_UNKNOWN;
    return c->verdict.outcome == RUN_FAILED || c->failure.failed ? DRD_EXIT_DIFFERS : DRD_EXIT_OK;
}

/* A run that has been read and judged. */
struct judged {
    struct run_view v;
    struct conclusion conclusion;
    struct explanation explanation; /* only for an answer */
};

static void judged_fini(struct judged *j)
{
    explanation_fini(&j->explanation);
    conclusion_fini(&j->conclusion);
    run_view_close(&j->v);
}

/* Takes an open run, and closes it on failure. */
static bool judged_conclude(struct judged *j, const struct conclusion_request *request, struct drd_error *e)
{
    const struct run *run = j->v.run;
    bool good = !prove_it || run_view_index(&j->v, e);
    derived_hide(run->store, no_probes);
    if (!request)
        good = good && conclusion_read(&j->conclusion, run, NULL, e);
    else if (request->is_exhaustive) /* JSON is printed at once. */
        good = good && explanation_read(&j->explanation, &j->conclusion, run, request, e);
    else
        good = good && explanation_read_first(&j->explanation, &j->conclusion, run, request, e);
    if (!good)
        run_view_close(&j->v);
    return good;
}

/* On failure nothing needs to be closed. */
static bool judged_read(struct judged *j, const char *name, struct drd_error *e)
{
    *j = (struct judged){ 0 };
    return run_view_open(&j->v, name, e) && judged_conclude(j, NULL, e);
}

/* ---- the proof ---- */

static void stop_now(int signal)
{
    (void)signal;
    stop = 1;
}

static void show_progress(void *progress, const struct prove_status *status)
{
    proof_progress_show(progress, status, monotonic_ns());
}

/* Make the runs and keep what they say. With Ctrl-C it is what they said so far, and it is not kept. */
static bool judged_prove(struct judged *j, struct drd_error *e)
{
    struct prove_subject subject = { .run = j->v.run, .begin = j->v.begin,
                                     .end = j->v.end, .verdict = &j->conclusion.verdict };
    struct proof_progress progress;
    proof_progress_init(&progress, stderr, isatty(STDERR_FILENO), monotonic_ns());
    const struct prove_options o = { .path = j->v.path, .times = times ? (unsigned)times : TIMES_STANDARD, .jobs = (unsigned)jobs,
                                     .stop = &stop, .progress = show_progress, .context = &progress };
    struct sigaction now = { .sa_handler = stop_now }, before;
    sigaction(SIGINT, &now, &before);
    struct proof *p = prove(&subject, &o, e);
    sigaction(SIGINT, &before, NULL);
    proof_progress_fini(&progress);
    if (!p)
        return false;
    if (!p->stopped && !proof_keep(j->v.store, p))
        cmd_warn("the results are not saved in %s: it is not writable, a replay failed, or --probes is given", j->v.path);
    conclusion_add_proof(&j->conclusion, p);
    return true;
}

static bool prove_usage(struct drd_error *e)
{
    if ((times || jobs) && !prove_it)
        return error_set(e, DRD_EXIT_USAGE, "--%s requires --prove", times ? "times" : "jobs");
    if (prove_it && bisect)
        return error_set(e, DRD_EXIT_USAGE, "--prove cannot be used with --bisect");
    if (times < 0 || times > PROOF_TIMES)
        return error_set(e, DRD_EXIT_USAGE, "--times expects a number from 1 to %d", PROOF_TIMES);
    return (jobs >= 0 && jobs <= EXPLORE_JOBS) || error_set(e, DRD_EXIT_USAGE, "--jobs expects a number from 1 to %d", EXPLORE_JOBS);
}

/* ---- for git bisect run ---- */

/* "2:38bf10-T01", or without its algorithm. */
static bool is_fingerprint(const char *text)
{
    text += strspn(text, "0123456789") && text[strspn(text, "0123456789")] == ':' ? strspn(text, "0123456789") + 1 : 0;
    size_t digits = strspn(text, "0123456789abcdef");
    return digits == FINGERPRINT_DIGITS && text[digits] == '-' && text[digits + 1];
}

static void fingerprint_name(const struct verdict *v, char out[FINGERPRINT_NAME])
{
    struct verdict_fingerprint f;
    *out = 0;
    if (verdict_fingerprint(v, &f))
        snprintf(out, FINGERPRINT_NAME, "%d:%s", f.algorithm, f.value);
}

/* The fingerprint that is looked for: given, or that of a run. */
static bool wanted_fingerprint(char out[FINGERPRINT_NAME], struct drd_error *e)
{
    struct judged j;
    if (is_fingerprint(same)) {
        snprintf(out, FINGERPRINT_NAME, "%s", same);
        return true;
    }
    if (!judged_read(&j, same, e))
        return false;
    fingerprint_name(&j.conclusion.verdict, out);
    judged_fini(&j);
    return *out || error_set(e, DRD_EXIT_USAGE, "--same %s: no rule of Raft is broken in that run", same);
}

static bool is_same(const char *wanted, const char *found)
{
    return *found && strcmp(wanted, strchr(wanted, ':') ? found : found + strcspn(found, ":") + 1) == 0;
}

static int explain_exit(const struct conclusion *c)
{
    if (c->verdict.outcome == RUN_UNCHECKED && verdict_gap(&c->verdict, GAP_PROBE_REPLAY))
        return DRD_EXIT_CANNOT;
    return any_failure ? failure_exit(c) : verdict_exit(&c->verdict);
}

/* A failure other than the one that is looked for may hide it: that commit says nothing. */
static int bisect_exit(const struct conclusion *c, const char *wanted, const char *found)
{
    const struct verdict *v = &c->verdict;
    if (*wanted && is_same(wanted, found))
        return DRD_EXIT_DIFFERS;
    if (v->promise || v->status == VERDICT_VIOLATED || failure_exit(c) == DRD_EXIT_DIFFERS)
        return *wanted ? DRD_EXIT_CANNOT : DRD_EXIT_DIFFERS;
    return v->outcome == RUN_PASSED && v->status == VERDICT_NONE ? DRD_EXIT_OK : DRD_EXIT_CANNOT;
}

static void bisect_print(const struct verdict *v, int code, const char *found)
{
    fputs(code == DRD_EXIT_OK ? "good" : code == DRD_EXIT_DIFFERS ? "bad" : "cannot be checked", stdout);
    if (*found)
        printf("  fingerprint %s", found);
    if (v->promise) {
        fputs("  ", stdout);
        text_plain(v->promise->headline, stdout);
    } else if (v->finding) {
        fputs("  ", stdout);
        verdict_headline(v, v->finding, stdout);
    } else if (v->outcome == RUN_FAILED) {
        fputs("  the run failed; drd explain says how", stdout);
    } else if (v->outcome == RUN_UNCHECKED || v->status == VERDICT_UNKNOWN) {
        fputs("  the verdict is unknown; drd explain says what is missing", stdout);
    }
    putchar('\n');
}

static int run_bisect(struct cmd_context *c)
{
    struct judged j;
    char wanted[FINGERPRINT_NAME] = "", found[FINGERPRINT_NAME];
    if (same && !wanted_fingerprint(wanted, &c->error))
        return c->error.exit_code == DRD_EXIT_USAGE ? DRD_EXIT_USAGE : DRD_EXIT_FATAL; /* ends the search */
    if (!judged_read(&j, c->argc ? c->argv[0] : NULL, &c->error))
        return DRD_EXIT_CANNOT;
    fingerprint_name(&j.conclusion.verdict, found);
    if (*wanted && !is_same(wanted, found))
        aliases_find(&j.conclusion, j.v.run);
    if (*wanted && strstr(j.conclusion.aliases, wanted)) /* An earlier release gave the failure that name. */
        memcpy(wanted, found, sizeof wanted);
    int code = bisect_exit(&j.conclusion, wanted, found);
    bisect_print(&j.conclusion.verdict, code, found);
    judged_fini(&j);
    return code;
}

/* A run in which no test ran says nothing about its build. Later runs are judged with this run's probes. */
static bool end_read(struct run_end *end, const char *name, struct drd_error *e)
{
    struct judged j = {0};
    if (!judged_read(&j, name, e))
        return false;
    run_end_read(end, &j.conclusion, j.v.run);
    own_probes_inherit(j.v.store);
    const bool has_tests = output_check_tests_ran(j.v.path, (char *[]){"", NULL}, e);
    judged_fini(&j);
    return has_tests && (end->kind != RUN_END_UNKNOWN || error_set(e, DRD_EXIT_CANNOT, "the run's outcome is unknown"));
}

/* --exit-code --same: git looks for the first commit with this outcome, which may also be a pass. */
static int run_same_end(struct cmd_context *c)
{
    struct run_end wanted, found;
    if (!end_read(&wanted, same, &c->error))
        return DRD_EXIT_FATAL; /* ends the search */
    if (!end_read(&found, c->argc ? c->argv[0] : NULL, &c->error))
        return DRD_EXIT_CANNOT;

    const bool is_alike = !run_ends_differ(&wanted, &found, false);
    const bool may_hide = !is_alike && wanted.kind == found.kind;
    printf("%s: the run ", is_alike ? "the same outcome" : may_hide ? "another failure" : "another outcome");
    text_plain(found.verb, stdout);
    putchar('\n');
    return is_alike ? DRD_EXIT_DIFFERS : may_hide ? DRD_EXIT_CANNOT : DRD_EXIT_OK;
}

/* Such a run seldom has an id, and its path is long. */
static bool names_passing_run(const struct cmd_context *c)
{
    return c->argc && text_starts(c->argv[0], PASSED_NAME);
}

#define OPTIONS_TEXT 128

static void options_describe(const struct cmd_context *c, const struct run_view *v, char options[OPTIONS_TEXT])
{
    snprintf(options, OPTIONS_TEXT, "%d%d%d%d%d%d%d%d %s %d%d%d %d %zu %d%d %.20s", verbose, no_source, no_probes, no_passing,
             any_failure, ascii, c->json, c->color, lanes, own_probes_is_chosen(), term_screen(), term_utf8(),
             term_width(), verdict_width(), here_has_directory(v->store), here_has_command(v->store),
             names_passing_run(c) ? c->argv[0] : "");
}

/* The text of the answer. All of it is kept for the cache, and its parts go to stdout when they are ready. */
struct answer_text {
    FILE *out;
    char *text;
    size_t length, printed;
};

static void answer_flush(struct answer_text *a)
{
    fflush(a->out);
    fwrite(a->text + a->printed, 1, a->length - a->printed, stdout);
    fflush(stdout);
    a->printed = a->length;
}

/* A pager owns the terminal once it has text, so the progress line has ended. This line is no part of the answer. */
static void pager_wait_print(const struct verdict_style *style)
{
    if (!term_screen() || isatty(STDOUT_FILENO))
        return;
    printf("%sComparing the nodes' data...%s\n", style->faint, style->plain);
    fflush(stdout);
}

static void print_text(const struct cmd_context *c, struct judged *j, struct explanation x, struct answer_text *a)
{
    struct verdict_style style = cmd_style(c);
    style.width = verdict_width();
    struct explain_lanes drawing;
    bool has_lanes = !strcmp(lanes, "always") || (!strcmp(lanes, "auto") && term_screen() && term_width() >= EXPLAIN_LANES_WIDTH);
    if (has_lanes && explain_lanes_init(&drawing, x.verdict, (size_t)term_width(), c->color, ascii || !term_utf8()))
        style.lanes = &drawing.beside;

    struct drd_error obstacle = {0};
    const bool replays = here_examine(&x, j->v.store, &obstacle);
    x.is_short = !verbose;
    if (names_passing_run(c))
        x.run = c->argv[0];

    /* After a failure, only NOT SEEN has the problems of a probe file that the user has just named. */
    const bool is_brief = !verbose && term_screen() && (outcome_is_short(&x) || !own_probes_is_chosen());
    const bool is_unchecked = claims_cause_kind(&x.verdict->claims) == CLAIM_UNCHECKED && outcome_is_short(&x);
    struct diagnostic screen;
    const bool has_screen = !(is_brief && is_unchecked) && diagnostic_make(&screen, &x, replays);
    if (has_screen) {
        if (verbose) /* LOGS has the table. */
            screen.logs.columns = 0;
        diagnostic_print(&screen, &style, a->out);
        fputc('\n', a->out);
    }

    /* Comparing the nodes' data can take longer than all the rest, so the user reads the screen meanwhile. */
    if (!no_source && states_lead_is_due(&j->conclusion, j->v.run)) {
        struct diagnostic addition;
        const bool was_cut_short = verdict_gap(x.verdict, GAP_ANSWER_CUT_SHORT) != NULL;
        answer_flush(a);
        pager_wait_print(&style);
        explanation_add_lead(&j->conclusion, j->v.run);
        if (has_screen && diagnostic_make_addition(&addition, &x, replays, was_cut_short)) {
            diagnostic_print_addition(&addition, &style, a->out);
            fputc('\n', a->out);
        }
    }

    explanation_print(&x, has_screen ? &screen : NULL, is_brief, &style, a->out);
}

static void answer_print(const struct cmd_context *c, struct judged *j, struct answer_text *a)
{
    char id[REFS_ID + 1];
    struct explanation x = j->explanation;
    x.run = refs_name(j->v.path, id);
    a->out = xopen_memstream(&a->text, &a->length);
    if (c->json)
        print_json(&x, a->out);
    else
        print_text(c, j, x, a);
    answer_flush(a);
    fclose(a->out);
}

/* Prints the answer, caches it unless `options` is NULL, and closes the run. Returns the exit code. */
static int answer_find(struct cmd_context *c, struct judged *j, const char *options)
{
    [[gnu::cleanup(basis_end)]] const struct basis basis = basis_begin();
    const struct conclusion_request request = {no_source ? FOR_ACCOUNT : FOR_ANSWER, .omits_passing_run = no_passing,
                                               .is_exhaustive = c->json};
    if (!judged_conclude(j, &request, &c->error))
        return cmd_failed(c);
    if (prove_it && !judged_prove(j, &c->error)) {
        judged_fini(j);
        return cmd_failed(c);
    }

    struct answer_text answer = {0};
    answer_print(c, j, &answer);

    const int code = explain_exit(&j->conclusion);
    struct triage_result result;
    triage_judge_briefly(j->v.path, j->v.run, &j->conclusion, &result);
    if (!no_probes && !known) /* for drd ls */
        triage_cache_put_listed(j->v.store, basis, &result);
    if (options)
        cached_answer_store(&j->v, options, basis, answer.text, code);
    judged_fini(j);
    free(answer.text);
    return code;
}

static int run_explain(struct cmd_context *c)
{
    struct judged j = { 0 };
    if (same && !bisect && !any_failure) {
        error_set(&c->error, DRD_EXIT_USAGE, "--same requires --bisect");
        return cmd_failed(c);
    }
    if (!prove_usage(&c->error) || (prove_it && !installed_drives(&c->error)))
        return cmd_failed(c);
    if (bisect)
        return run_bisect(c);
    if (same)
        return run_same_end(c);
    if (!c->argc && !fruitless_check(&c->error))
        return cmd_failed(c);
    if (!run_view_open(&j.v, c->argc ? c->argv[0] : NULL, &c->error))
        return cmd_failed(c);

    int code;
    char options[OPTIONS_TEXT];
    options_describe(c, &j.v, options);
    const bool is_cacheable = !prove_it && !known;
    char *cached = is_cacheable ? cached_answer_find(&j.v, options, &code) : NULL;
    if (!cached)
        return answer_find(c, &j, is_cacheable ? options : NULL);
    fputs(cached, stdout);
    run_view_close(&j.v);
    free(cached);
    return code;
}

static bool is_in_baseline(const void *baseline, const char *fingerprint)
{
    return known_has(baseline, fingerprint);
}

static int run_with_baseline(struct cmd_context *c)
{
    struct known baseline = {0};
    if (known && !known_read(&baseline, known, &c->error))
        return cmd_failed(c);
    states_silence(is_in_baseline, &baseline);
    const int code = run_explain(c);
    states_silence(NULL, NULL);
    known_fini(&baseline);
    return code;
}

const struct drd_command cmd_explain = {
    .name = "explain",
    .summary = "say what failed in a run, and why",
    .positional = "[RUN]",
    .max = 1,
    .flags = CMD_PAGER | CMD_JSON | CMD_PROBES | CMD_WAITS,
    .options = rows,
    .help = "Prints what failed, why, at which source line, and the command that stops a\n"
            "debugger there. For a Raft cluster, also checks the properties and rules of\n"
            "Raft, and finds periods without progress.\n"
            "\n"
            CMD_RUN_HELP
            "\n"
            "Exit status: 0 no violation found, 1 violated or a promise is broken, 2 unknown.\n"
            "See also --exit-code and --bisect.\n",
    .run = run_with_baseline,
};
