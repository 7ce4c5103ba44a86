/* drd report: a run, or two side by side, as one HTML file. */
#include "account/account.h"
#include "answer/answer.h"
#include "cli/cmd.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cache/cached_answer.h"
#include "views/here.h"
#include "outputs/output.h"
#include "code/code.h"
#include "conclude/conclude.h"
#include "promise/promise.h"
#include "promise/requests.h"
#include "question/first_question.h"
#include "page/html.h"
#include "report/diff_logs.h"
#include "store/passed.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/term.h"
#include "util/text.h"
#include "views/run_view.h"

static struct {
    const char *output;
    uint64_t max_size;
    bool no_source;
} options = {.max_size = REPORT_SIZE_DEFAULT};

static const struct args_option rows[] = {
    {ARGS_STRING, 'o', "output", "FILE", "write to FILE, or to stdout with - (default: the run's name plus .html)",
     &options.output},
    {ARGS_SIZE, 0, "max-size", "SIZE", "draw fewer events to stay under SIZE, at most 16M (default: 2M)",
     &options.max_size},
    {ARGS_FLAG, 0, "no-source", NULL, "do not replay the node to find the source line", &options.no_source},
    {0},
};

/* One run with what is drawn of it. */
struct side {
    struct run_view view;
    struct conclusion conclusion;
    struct explanation explanation;
    struct why_answer why;
    struct drd_error obstacle; /* why its subject does not replay here */
    char id[REFS_ID + 1];
};

static uint64_t events_of(const struct run_view *v)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < v->count; i++)
        sum += v->process[i].events;
    return sum;
}

static bool side_judge(struct side *s, struct drd_error *e)
{
    const struct run_view *v = &s->view;
    const struct conclusion_request request = {options.no_source ? FOR_ACCOUNT : FOR_ANSWER, .expects_steps = true};
    if (!explanation_read(&s->explanation, &s->conclusion, v->run, &request, e))
        return false;
    if (strcmp(s->conclusion.state, "recording") != 0) /* a page for every run, also where there is no Raft */
        return true;
    return error_set(e, DRD_EXIT_UNKNOWN, "%s is not finished: 'drd fsck --repair' finishes it", v->path);
}

/* A path may not exist where the page is read, so a file has only its base name. */
static const char *side_name(struct side *s)
{
    return text_base_name(refs_name(s->view.path, s->id));
}

/* The next recording replaces a kept pass, and the page must still name the same run then. That holds for the page's
 * own run, and for the pass with which it compares a failure. */
static void side_hold_passes(const struct side *s)
{
    char passing[PATH_MAX];
    char *command = store_fact_text(s->view.store, "command");
    passed_hold(s->view.path);
    if (passed_find(command, s->view.path, passing))
        passed_hold(passing);
    free(command);
}

/* The moment of the nodes' fields. A workload's own event would give the workload's fields. */
static void fields_moment_name(const struct side *s, const struct report_run *run, char out[STEP_NAME_SIZE])
{
    const struct promise *promise = run->verdict->promise;
    const struct pin *subject = pins_subject(&run->pins);
    const bool is_of_workload =
        subject && run->workload->events && subject->at.process == run->workload->event->process;
    text_copy(subject && !is_of_workload ? subject->name : "", out, STEP_NAME_SIZE);
    if (is_of_workload && promise && promise->requests && promise->requests->read.served.node) {
        const struct flow_at *answer = &promise->requests->read.served.exchange.answered;
        const struct store_process *node = run_view_process(&s->view, answer->process);
        if (node)
            event_name(node, answer->sequence, out, STEP_NAME_SIZE);
    }
}

static void change_pin(void *pins, const char *step, const char *words)
{
    pins_add_named(pins, PIN_DETAIL, step, words);
}

/* Finds all that the words of the page will name. */
static void side_ask(struct side *s, struct report_run *run)
{
    struct why w = {s->view.store, {s->conclusion.model, s->view.process, s->view.count}, .is_implicit = true};
    struct drd_error ignored = {0};
    const bool replays = !options.no_source && store_has(w.store, STORE_STREAMS);
    report_run_describe(run, &s->explanation);
    if (replays)
        first_question_answer(&w, &s->conclusion, questions_of_subject(run->verdict), &s->why, &ignored);
    pins_init(&run->pins, run->verdict, run->store, &run->screen, &s->why);
    if (replays) {
        char moment[STEP_NAME_SIZE];
        fields_moment_name(s, run, moment);
        const struct step_view steps = {&s->view, .names = w.names};
        page_fields_read(&run->fields, &w, &s->why, &steps, moment);
        page_fields_each_change(&run->fields, change_pin, &run->pins);
    }
    why_fini(&w);
}

static bool side_read(struct side *s, struct report_run *run, struct drd_error *e)
{
    if (!side_judge(s, e))
        return false;
    *run = (struct report_run){.verdict = &s->conclusion.verdict,
                               .name = side_name(s),
                               .store = s->view.store,
                               .workload = &s->conclusion.failure.workload,
                               .why = &s->why,
                               .recorded = events_of(&s->view),
                               .duration = s->view.end - s->view.begin};
    run->replays_subject = here_examine(&s->explanation, run->store, &s->obstacle);
    run->replays = here_replays_all(&s->view);
    run->resumes = run->replays && here_resumes(&s->view);
    if (run->verdict->outcome != RUN_FAILED && !run->verdict->autopsy)
        outcome_init(&run->outcome, run->verdict);
    side_ask(s, run);

    if (!run->verdict->autopsy)
        run->incidents = conclusion_incidents(&s->conclusion, s->view.run);
    return true;
}

/* Opens the code of each node's program once. */
static void followed_find(const struct run_view *v, struct report_run *run)
{
    struct map first = {0}; /* from a program to the element of its first process */
    run->is_followed = xcalloc(v->count, sizeof *run->is_followed);
    for (size_t i = 0; run->scene.rows && i < v->count; i++) {
        const struct store_process *p = &v->process[i];
        if (!scene_process_lanes(&run->scene, p->number))
            continue;
        const bool *known = map_get(&first, map_text_key(p->exe));
        run->is_followed[i] = known ? *known : code_can_follow(v->run, p->number);
        map_put(&first, map_text_key(p->exe), &run->is_followed[i]);
    }
    map_fini(&first);
}

static bool side_draw(struct side *s, struct report_run *run, size_t limit, struct drd_error *e)
{
    if (!scene_init(&run->scene, &s->view, &run->pins, run->incidents, limit, e))
        return false;
    if (run->scene.clients.count) /* The words can now name the operations' values. */
        report_run_describe(run, &s->explanation);
    followed_find(&s->view, run);
    return true;
}

static void side_fini(struct side *s, struct report_run *run)
{
    why_answer_fini(&s->why);
    scene_fini(&run->scene);
    page_fields_fini(&run->fields);
    pins_fini(&run->pins);
    doc_fini(&run->sections);
    outcome_fini(&run->outcome);
    free(run->is_followed);
    explanation_fini(&s->explanation);
    conclusion_fini(&s->conclusion);
}

/* --- the file --- */

/* "T07.html", "7f3a9c1.html", "T07-T08.html": in the current directory. */
static void name_output(struct side *side, size_t sides, char out[PATH_MAX])
{
    *out = '\0';
    for (size_t i = 0; i < sides; i++) {
        char passed[PATH_MAX];
        const bool is_passed = passed_latest(passed) && text_is(passed, side[i].view.path);
        const char *base = is_passed ? PASSED_NAME : side_name(&side[i]), *dot = strrchr(base, '.');
        int length = dot && dot > base && !strcmp(dot, ".drd") ? (int)(dot - base) : (int)strlen(base);
        text_appendf(out, PATH_MAX, "%s%.*s", i ? "-" : "", length, base);
    }
    text_appendf(out, PATH_MAX, ".html");
}

/* An answer is a line that ends the message about the file, and then the page. */
static char *answer_make(struct report *r, struct drd_error *e)
{
    char drawn[TEXT_MAX], seen[TEXT_MAX];
    char *page = report_html(r, e);
    if (!page)
        return NULL;

    uint64_t shown = 0, all = 0;
    for (size_t i = 0; i < r->runs; i++) {
        shown += r->run[i].scene.rows;
        all += r->run[i].scene.seen;
    }
    char *answer = all ? xasprintf(": showing %s of %s events\n%s", text_count(shown, drawn, sizeof drawn),
                                   text_count(all, seen, sizeof seen), page)
                       : xasprintf("\n%s", page);
    free(page);
    return answer;
}

static bool answer_write(const char *answer, const char *path, struct drd_error *e)
{
    const bool is_stdout = text_is(path, "-");
    const char *page = strchrnul(answer, '\n');
    page += *page != '\0';

    struct output o;
    bool good = output_open(&o, is_stdout ? NULL : path, 0666, e);
    if (good && (fputs(page, o.out) < 0 || fflush(o.out)))
        good = error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", is_stdout ? "to stdout" : path);
    good = output_close(&o, good, e);

    char size[TEXT_MAX];
    if (good && !is_stdout)
        printf("%s (%s)%.*s", path, text_size(strlen(page), size, sizeof size), (int)(page - answer), answer);
    return good;
}

/* --- two --- */

static void entry_pin(void *report, const struct diverged_entry *e)
{
    struct report *r = report;
    struct pin *pin = pins_add(&r->run[e->side].pins, PIN_COMPARED, &e->step, "holds the entry");
    if (pin)
        text_copy(e->step_name, pin->name, sizeof pin->name);
}

/* The page marks what `drd diff` marks. Runs that differ by chance have no first step. */
static void differences_pin(struct report *r)
{
    diverged_each(r->comparison, entry_pin, r);
    for (int side = 0; side < 2 && comparison_has_step(r->comparison); side++)
        pins_add(&r->run[side].pins, PIN_PARTING, &r->comparison->twins.step[side].at, "the runs diverge");
}

static bool sides_compare(struct side side[2], struct report *r, struct comparison *both, struct drd_error *e)
{
    for (int i = 0; i < 2; i++) {
        both->side[i].run = *side[i].view.run;
        both->side[i].conclusion = &side[i].conclusion;
    }
    comparison_begin(both);
    if (!comparison_read(both, e) || !comparison_make(both, (struct diff_options){0}, e))
        return false;
    comparison_add_inputs(both, false);
    r->comparison = both;
    r->diff = both->problem ? NULL : &both->diff;
    differences_pin(r);
    return true;
}

/* --- the command --- */

/* The caller frees the answer. */
static char *sides_read(struct side *side, size_t sides, struct drd_error *e)
{
    struct comparison both = {0};
    struct report *r = xcalloc(1, sizeof *r);
    r->runs = sides;
    r->max_size = options.max_size;

    bool good = true;
    for (size_t i = 0; good && i < sides; i++)
        good = side_read(&side[i], &r->run[i], e);
    if (good && sides == 2)
        good = sides_compare(side, r, &both, e);
    for (size_t i = 0; good && i < sides; i++)
        good = side_draw(&side[i], &r->run[i], SCENE_DRAWN / sides, e);
    char *answer = good ? answer_make(r, e) : NULL;

    comparison_fini(&both);
    for (size_t i = 0; i < sides; i++)
        side_fini(&side[i], &r->run[i]);
    free(r);
    return answer;
}

/* A page of two runs is not cached. */
static char *answer_get(struct side *side, size_t sides, struct drd_error *e)
{
    if (sides > 1)
        return sides_read(side, sides, e);

    [[gnu::cleanup(basis_end)]] const struct basis basis = basis_begin();
    char *text = xasprintf("report %" PRIu64 " %d%d%d%d %s", options.max_size, options.no_source, term_utf8(),
                           here_has_directory(side->view.store), here_has_command(side->view.store), side_name(side));
    char *answer = cached_answer_find(&side->view, text, &(int){0});
    if (!answer) {
        answer = sides_read(side, sides, e);
        if (answer)
            cached_answer_store(&side->view, text, basis, answer, DRD_EXIT_OK);
    }
    free(text);
    return answer;
}

static int run_report(struct cmd_context *c)
{
    struct side side[2] = {0};
    const size_t sides = c->argc > 1 ? 2 : 1;
    bool good = (options.max_size && options.max_size <= REPORT_SIZE_MOST) ||
                error_set(&c->error, DRD_EXIT_USAGE, "--max-size expects at most 16M");
    for (size_t i = 0; good && i < sides; i++)
        good = run_view_open(&side[i].view, c->argc ? c->argv[i] : NULL, &c->error);

    for (size_t i = 0; good && i < sides; i++)
        side_hold_passes(&side[i]);

    char path[PATH_MAX];
    if (good && !options.output)
        name_output(side, sides, path);
    char *answer = good ? answer_get(side, sides, &c->error) : NULL;
    good = answer && answer_write(answer, options.output ?: path, &c->error);
    free(answer);
    for (size_t i = 0; i < sides; i++)
        run_view_close(&side[i].view);
    return good ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_report = {
    .name = "report",
    .summary = "write an HTML page about a run, to attach to a bug report",
    .positional = "[RUN [OTHER]]",
    .max = 2,
    .flags = CMD_PROBES | CMD_WAITS,
    .options = rows,
    .help = "Writes one HTML file that needs no network and no DRD. One screen has the\n"
            "explanation, a timeline, the steps of drd log, and each node's state and log.\n"
            "With two runs, it shows both side by side, and opens where they diverge.\n"
            "\n" CMD_RUN_HELP "\n"
            "Exit status: 0 written, 2 the run is not finished, 128 no such run or the file\n"
            "cannot be written.\n",
    .run = run_report,
};
