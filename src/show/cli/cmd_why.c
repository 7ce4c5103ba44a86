/* drd why: asks a replay why something happened, and why it did not. */
#include <stdlib.h>
#include <wordexp.h>

#include "account/account.h"
#include "answer/answer.h"
#include "cache/why_last.h"
#include "cli/cmd.h"
#include "conclude/conclude.h"
#include "gdb/gdb_answers.h"
#include "question/first_question.h"
#include "sections/account.h"
#include "source/files.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"
#include "views/why_subject.h"
#include "why/ask.h"
#include "why/history.h"

#define ROW_DIGITS 4

static struct {
    bool all, gdb, failure;
    const char *gdb_args, *into;
    int64_t events;
} options;

static const struct args_option rows[] = {
    {ARGS_FLAG, 0, "all", NULL, "print more than a screen, and unfold calls", &options.all},
    {ARGS_FLAG, 0, "failure", NULL, "start at the test's own failure, not at a violation", &options.failure},
    {ARGS_INT, 0, "events", "N", "follow values back for N events (default: as needed)", &options.events},
    {ARGS_STRING, 0, "into", "PATH", "also show the lines of files whose path contains PATH", &options.into},
    {ARGS_FLAG, 0, "gdb", NULL, "stop gdb at ROW", &options.gdb},
    {ARGS_STRING, 0, "gdb-args", "WORDS", "pass more arguments to gdb", &options.gdb_args},
    {0},
};

struct job {
    struct run_view run;
    char name[PATH_MAX];     /* of the run, as it was given; "" for the latest */
    const char *const *word; /* the rest of the question; it ends with NULL */
    struct step_view view;
    struct why why;
    struct why_last last;
    struct why_answer answer;
};

static bool is_row(const char *word)
{
    return word && *word && strlen(word) <= ROW_DIGITS && !word[strspn(word, "0123456789")];
}

static bool word_take(struct job *job, const char *word)
{
    const bool is_next = *job->word && text_is(*job->word, word);
    job->word += is_next;
    return is_next;
}

/* The run is optional. A short word is a node or a row, even if the id of a run begins with it. */
static bool job_open(struct job *job, struct drd_error *e)
{
    const char *first = *job->word ?: "";
    struct drd_error ignored = {0};
    char event[PATH_MAX];
    const bool is_certain = strchr(first, '@') || text_ends(first, ".drd");
    const bool is_possible = strlen(first) > 2 && !is_row(first);
    if (!(is_certain || is_possible) || !run_view_open(&job->run, first, is_certain ? e : &ignored))
        return !is_certain && run_view_open(&job->run, NULL, e);

    job->word++;
    refs_split(first, job->name, event, &ignored);
    if (text_is(job->name, "@"))
        *job->name = '\0';
    return true;
}

/* ---- subjects ---- */

/* A test's cleanup is not what the user asks about. */
static void subject_limit(const struct job *job, struct why_subject *s)
{
    const struct moment m = moment_find(job->run.run);
    s->process = s->process ?: m.at.process;
    if (m.source == MOMENT_CALL && m.at.process == s->process)
        s->event = m.at.sequence;
}

static bool node_subject(struct job *job, struct why_subject *out, struct drd_error *e)
{
    const char *name = *job->word ?: "";
    *out = (struct why_subject){subject_node_find(&job->why, name), .event = TRACER_NO_EVENT};
    for (size_t i = 0; i < job->run.count; i++)
        out->process = text_is(job->run.process[i].node, name) ? job->run.process[i].number : out->process;
    if (out->node >= 0)
        out->process = job->view.names.model->node[out->node].process;
    const bool is_named = out->process != 0;
    job->word += is_named;
    if (!is_named && *name && job->word[1])
        return named_node_find(job->run.store, name, &(struct named_node){0}, e);

    if (job->run.count == 1)
        out->process = job->run.process[0].number;
    subject_limit(job, out);
    subject_namesake_choose(&job->why, out, &job->answer);
    return out->process ||
           error_set(e, DRD_EXIT_USAGE, "name a node or a step before '%s', as in drd why n1 commit", name);
}

/* ---- rows ---- */

/* A node may be called h1 too, but more words follow it. */
static bool row_is_next(const struct job *job)
{
    const char *word = *job->word;
    if (!word || *word != 'h' || !is_row(word + 1))
        return is_row(word);
    for (size_t i = 0; job->word[1] && i < job->run.count; i++) {
        if (text_is(job->run.process[i].node, word))
            return false;
    }
    return !job->word[1] || subject_node_find(&job->why, word) < 0;
}

static const struct why_row *history_row_take(struct job *job, struct drd_error *e)
{
    const size_t number = strtoul(*job->word++ + 1, NULL, 10);
    const struct why_history *h = &job->last.answer.history;
    if (!number || number > h->rows) {
        error_set(e, DRD_EXIT_FATAL, "no row h%zu in the previous answer; ask about a field first", number);
        return NULL;
    }

    struct why_graph *g;
    const uint32_t op = history_row_find(&job->why, &h->row[number - 1], &g, e);
    if (!op && !e->exit_code)
        error_set(e, DRD_EXIT_UNKNOWN, "DRD cannot follow the code of row h%zu; for a library, try --into PATH",
                  number);
    return op ? why_row_add(&job->last.answer, g, WHY_RAN, op, NULL) : NULL;
}

static const struct why_row *row_take(struct job *job, struct drd_error *e)
{
    if (!options.into && *job->last.also)
        job->why.also = job->last.also;
    if (**job->word == 'h')
        return history_row_take(job, e);

    const size_t number = strtoul(*job->word++, NULL, 10);
    const struct why_answer *last = &job->last.answer;
    if (!last->rows)
        error_set(e, DRD_EXIT_FATAL, "no row %zu: this run has no previous answer; run drd why first", number);
    else if (!number || number > last->rows)
        error_set(e, DRD_EXIT_FATAL, "no row %zu: the previous answer has rows 1 to %zu", number, last->rows);
    else if (!last->row[number - 1].point.process)
        error_set(e, DRD_EXIT_NOTHING, "row %zu did not run; ask 'drd why not' about its line", number);
    else
        return &last->row[number - 1];
    return NULL;
}

/* ---- questions ---- */

static size_t words_left(const struct job *job)
{
    size_t count = 0;
    while (job->word[count])
        count++;
    return count;
}

static bool row_question_answer(struct job *job, enum why_view view, struct drd_error *e)
{
    const struct why_row *row = row_take(job, e);
    struct why_subject subject;
    if (!row)
        return false;
    if (view != WHY_NOT && words_left(job) > (view == WHY_TRAIL))
        return error_set(e, DRD_EXIT_USAGE, "too many words after the row; see drd why --help");
    if (view != WHY_NOT)
        return ask_row(&job->why, row, *job->word, view, &job->answer, e);

    subject = (struct why_subject){subject_node_of_step(&job->why, row->step, row->point.process), row->point.process,
                                   row->point.event, .point = row->point};
    return why_not(&job->why, &subject, job->word, words_left(job), &job->answer, e);
}

static bool names_read(struct job *job, struct drd_error *e)
{
    if (!step_view_open(&job->view, &job->run, STEPS_AS_TEXT, e))
        return false;
    job->why.names = job->view.names;
    return true;
}

static bool question_answer(struct job *job, struct drd_error *e)
{
    enum why_view view = word_take(job, "not") ? WHY_NOT : WHY_TRAIL;
    if (view != WHY_NOT && word_take(job, "step"))
        view = WHY_LISTING;
    if (!names_read(job, e))
        return false;
    if (row_is_next(job))
        return row_question_answer(job, view, e);

    struct why_subject subject;
    const char *step = job->run.event;
    if (!*step && *job->word && strchr(*job->word, '@'))
        step = *job->word++;
    if (*step)
        named_step_prepare(&job->run, step);
    if (*step ? !subject_of_step(&job->why, &job->view, step, &subject, &job->answer, e)
              : !node_subject(job, &subject, e))
        return false;

    const size_t words = words_left(job);
    if (view == WHY_NOT && words)
        return why_not(&job->why, &subject, job->word, words, &job->answer, e);
    if (view != WHY_NOT && *step && !words)
        return ask_step(&job->why, &subject, &job->answer, e);
    if (words != 1)
        return error_set(e, DRD_EXIT_USAGE, "expected one field, function or FILE:LINE; see drd why --help");
    return ask_word(&job->why, &subject, *job->word, &job->answer, e);
}

/* Names the subject for which DRD has no answer. `reason` may hold no error. */
static void no_line_report(const struct explanation *x, const struct drd_error *reason, struct drd_error *e)
{
    const char *advice = "ask about a step of drd log, or see drd why --help";
    struct diagnostic screen;
    bool has_subject = diagnostic_make(&screen, x, false) || x->verdict->claims.failure != CLAIM_NONE;
    if (options.failure) {
        has_subject = x->account->failed;
        account_title(x->account, screen.title, sizeof screen.title);
    }
    if (!has_subject) {
        error_set(e, DRD_EXIT_NOTHING, "%s in this run; %s", options.failure ? "no test failed" : "nothing failed",
                  advice);
        return;
    }

    char *title = text_visible(screen.title, strlen(screen.title), DIAGNOSTIC_COLUMNS);
    error_set(e, reason->exit_code ?: DRD_EXIT_NOTHING, "DRD found no line for \"%s\"; %s", title,
              reason->exit_code ? reason->message : advice);
    e->is_file_missing = reason->is_file_missing;
    free(title);
}

static bool first_answer(struct job *job, struct drd_error *e)
{
    const struct run *run = job->run.run;
    struct conclusion *c = xmalloc(sizeof *c);
    struct explanation x;
    const struct conclusion_request request = {FOR_ACCOUNT, .expects_steps = true, .omits_passing_run = true};
    if (!explanation_read(&x, c, run, &request, e)) {
        free(c);
        return false;
    }
    x.run = job->name;
    job->view.conclusion = c;
    job->why.names.model = c->model;
    job->why.windows = 0;

    if (options.failure && c->verdict.finding && !c->verdict.stalls) /* A violation makes the conclusion skip them. */
        c->verdict.stalls = stalls_find(c, run, false);

    struct account *account = c->verdict.account;
    if (c->moment.source == MOMENT_CALL && account->item && !account_place(account).line) /* Only a replay shows it. */
        account_find_source(account, c, run, true);

    struct drd_error reason = {0};
    const enum question *questions =
        options.failure ? questions_of_failure(&c->verdict) : questions_of_subject(&c->verdict);
    const bool has_answer = first_question_answer(&job->why, c, questions, &job->answer, &reason);
    if (!has_answer)
        no_line_report(&x, &reason, e);
    explanation_fini(&x);
    return has_answer;
}

static bool row_debug(struct job *job, struct drd_error *e)
{
    static char *none[] = {NULL};
    if (words_left(job) != 1 || !row_is_next(job))
        return error_set(e, DRD_EXIT_USAGE, "--gdb expects a row of the previous answer, as in drd why 2 --gdb");
    const struct why_row *row = is_row(*job->word) || names_read(job, e) ? row_take(job, e) : NULL;
    wordexp_t words = {0};
    if (!row)
        return false;
    if (options.gdb_args && wordexp(options.gdb_args, &words, WRDE_NOCMD))
        return error_set(e, DRD_EXIT_USAGE, "--gdb-args cannot be split into words");

    const struct why_point *p = &row->point;
    struct debugger_decision stop = {{{.address = p->pc}, p->pc, p->event, p->visit}, .place = row->place};
    snprintf(stop.text, sizeof stop.text, "%s runs %s:%u", row->step, text_base_name(row->place.file), row->place.line);
    struct gdb_answers *answers = gdb_answers_create(job->run.run, p->process);
    const struct debugger_options debugger = {
        .client = DEBUGGER_GDB,
        .words = words.we_wordv ?: none,
        .process = p->process,
        .event = p->event,
        .decision = &stop,
        .notice = cmd_warn_line,
        .answer = gdb_answers_give,
        .context = answers,
    };
    const bool is_done = debugger_run(job->run.run, &debugger, e);
    gdb_answers_destroy(answers);
    wordfree(&words);
    return is_done;
}

static void next_print(const struct job *job)
{
    char name[PATH_MAX] = "";
    if (*job->name)
        text_shell_word(job->name, name, sizeof name);
    printf("\nnext: drd why %s%sROW | step ROW | not ROW | ROW --gdb%s\n", name, *name ? " " : "",
           job->answer.is_cut && !options.all ? "; --all prints more" : "");
}

static void doubt_note(struct job *job)
{
    char doubt[SOURCE_DOUBT];
    for (const struct why_row *r = job->answer.row; r < job->answer.row + job->answer.rows; r++) {
        if (source_doubt(job->run.store, r->point.process, &r->place, doubt)) {
            why_note(&job->answer, "%s.", doubt);
            return;
        }
    }
}

static void answer_print(const struct cmd_context *c, struct job *job)
{
    doubt_note(job);
    const bool has_rows =
        (job->answer.rows || job->answer.history.rows) && why_last_store(&job->last, &job->why, &job->answer);
    if (c->json) {
        struct json_writer j;
        jw_document(&j, stdout, "drd.why/1");
        why_answer_json(&job->answer, &j);
        jw_end(&j);
        return;
    }
    why_answer_print(&job->answer, stdout, c->color);
    if (has_rows)
        next_print(job);
}

static int run_why(struct cmd_context *c)
{
    struct job job = {.word = (const char *const *)c->argv};
    bool ok = options.events >= 0 || error_set(&c->error, DRD_EXIT_USAGE, "--events must be positive");
    if (!ok || !job_open(&job, &c->error))
        return cmd_failed(c);

    job.why = (struct why){job.run.store,
                           {NULL, job.run.process, job.run.count},
                           options.into,
                           .events = (uint64_t)options.events,
                           .shows_all = options.all};
    why_last_load(&job.last, &job.why);
    if (options.events)
        job.why.windows = 0;
    const bool has_question = *job.word || *job.run.event;
    if (options.failure && has_question) {
        ok = error_set(&c->error, DRD_EXIT_USAGE, "--failure takes no question; see drd why --help");
    } else if (options.gdb) {
        ok = row_debug(&job, &c->error);
    } else {
        ok = has_question ? question_answer(&job, &c->error) : first_answer(&job, &c->error);
        if (ok)
            answer_print(c, &job);
    }
    why_answer_fini(&job.answer);
    why_fini(&job.why);
    why_last_fini(&job.last);
    step_view_close(&job.view);
    run_view_close(&job.run);
    return ok ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_why = {
    .name = "why",
    .summary = "show the lines that a failure, a value or a stall depended on",
    .positional = "[RUN] [QUESTION...]",
    .max = -1,
    .flags = CMD_JSON | CMD_PROBES | CMD_DRIVES | CMD_WAITS,
    .options = rows,
    .help = "Follows a replay of Go, C, C++ or Rust. Without a question, it starts at the\n"
            "subject of drd explain. Questions:\n"
            "\n"
            "  ROW [NAME]          where did the values of this row come from?\n"
            "  WHO FILE:LINE       the same for the last execution of a line\n"
            "  WHO FIELD           each change of a field, and who read its last value\n"
            "  'PLACE VARIABLE'    the same for a variable, named as for drd probe\n"
            "  STEP                which lines did this step run?\n"
            "  step ROW            the same for the row's function, or its folded call\n"
            "  WHO FUNCTION        the same for the last call of a function\n"
            "  not WHO WHAT        which branches turned away from it? WHAT is FIELD,\n"
            "                      FIELD=VALUE, MESSAGE [to PEER], FILE:LINE or FUNCTION\n"
            "  not ROW [WHAT]      the same for the field that the row tested\n"
            "\n"
            "ROW is 2 or h2, from the previous answer. WHO is a node, or a step of drd log.\n"
            "\n"
            "Exit status: 0 answered, 2 DRD could not tell, 5 nothing matches the question,\n"
            "125 the program cannot be followed.\n",
    .run = run_why,
};
