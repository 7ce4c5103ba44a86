/* drd verify: whether a change cured a failure. */
#include "cli/cmd.h"

#include <ctype.h>
#include <errno.h>
#include <fts.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cache/verdicts.h"
#include "explore/explore.h"
#include "explore/lost_check.h"
#include "jvm/option.h"
#include "launch/plan_file.h"
#include "launch/service_command.h"
#include "outputs/output.h"
#include "replay/confine.h"
#include "runner/typed.h"
#include "store/origin.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/monotonic.h"
#include "util/processors.h"
#include "util/temporary.h"
#include "util/term.h"
#include "util/text.h"
#include "verify/verify.h"

static const char *save, *junit;
static int64_t runs = -1, jobs = -1, delay_ms = -1;

static const struct args_option options[] = {
    {ARGS_STRING, 's', "save", "FILE", "save the case as FILE, or as TEST.verify if FILE is a directory", &save},
    {ARGS_INT, 'n', "runs", "N", "run each build N times (default: until the result is known)", &runs},
    {ARGS_MILLISECONDS, 'd', "delay", "DURATION", "require the test to survive this delay (default: 100ms or more)",
     &delay_ms},
    {ARGS_STRING, 0, "junit", "FILE", "write JUnit XML, for GitLab and Jenkins", &junit},
    {ARGS_INT, 'j', "jobs", "N", "run N at a time (default: one per processor)", &jobs},
    {0},
};

struct session {
    struct cmd_context *context;
    struct verify_options options;
    struct progress bar;
    char status[2 * VERIFY_COUNTS]; /* the bar's text */
    char *const *command;           /* NULL: that of each case */
    struct words input;             /* a run, or saved cases */
    bool is_run, is_many;
    struct verify_result *result;
    size_t results;
    char scratch[PATH_MAX];
};

static void progress_show(void *context, const char *stage, uint64_t done, uint64_t total)
{
    struct session *s = context;
    const struct verify_result *r = &s->result[s->results - 1];
    char counts[VERIFY_COUNTS];
    verify_counts(r, counts);
    snprintf(s->status, sizeof s->status, "%s (%s)", stage, counts);
    s->bar.what = s->status;
    s->bar.has_lines = true;
    progress_step(&s->bar, done, total);
}

static void verdict_show(void *context, const struct verify_result *r)
{
    struct session *s = context;
    if (s->context->json)
        return;
    progress_finish(&s->bar);
    verify_print(r, s->context->color, stdout);
    fflush(stdout);
}

/* ---- the arguments ---- */

static bool options_read(struct session *s, struct drd_error *e)
{
    if (runs != -1 && (runs < 1 || runs > CASE_RUNS_MOST))
        return error_set(e, DRD_EXIT_USAGE, "--runs expects a number from 1 to %d", CASE_RUNS_MOST);
    if (jobs != -1 && jobs < 1)
        return error_set(e, DRD_EXIT_USAGE, "--jobs expects a number of at least 1");
    if (delay_ms != -1 && (delay_ms < 1 || (uint64_t)delay_ms > CASE_DELAY_MOST / 1000000))
        return error_set(e, DRD_EXIT_USAGE, "--delay expects a time from 1ms to 1h");

    const int64_t wanted = jobs > 0 ? jobs : processors_usable();
    s->options = (struct verify_options){.jobs = (unsigned)(wanted < EXPLORE_JOBS ? wanted : EXPLORE_JOBS),
                                         .runs = runs > 0 ? (unsigned)runs : 0,
                                         .delay = delay_ms > 0 ? (uint64_t)delay_ms * 1000000 : 0,
                                         .is_saving = save != NULL,
                                         .scratch = s->scratch,
                                         .stop = cmd_catch_stop(),
                                         .progress = progress_show,
                                         .settled = verdict_show,
                                         .context = s};
    return true;
}

static int by_name(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static bool directory_read(struct words *files, char *directory, struct drd_error *e)
{
    const size_t before = files->count;
    FTS *walk = fts_open((char *[]){directory, NULL}, FTS_COMFOLLOW | FTS_PHYSICAL | FTS_NOCHDIR, by_name);
    bool is_good = walk || error_set_errno(e, DRD_EXIT_FATAL, "cannot read %s", directory);
    for (FTSENT *f; is_good && (f = fts_read(walk));) {
        const bool is_hidden = f->fts_level > 0 && *f->fts_name == '.';
        errno = f->fts_errno;
        if (is_hidden)
            fts_set(walk, f, FTS_SKIP);
        else if (f->fts_info == FTS_DNR || f->fts_info == FTS_ERR)
            is_good = error_set_errno(e, DRD_EXIT_FATAL, "cannot read %s", f->fts_path);
        else if (f->fts_info != FTS_D && f->fts_info != FTS_DP && text_ends(f->fts_name, CASE_SUFFIX))
            words_add(files, f->fts_path);
    }
    if (walk)
        fts_close(walk);
    return is_good &&
           (files->count > before ||
            error_set(e, DRD_EXIT_NOTHING, "%s has no *" CASE_SUFFIX " files; write them with --save", directory));
}

static bool inputs_read(struct session *s, struct drd_error *e)
{
    const struct cmd_context *c = s->context;
    const int names = c->argc - c->dashed;
    s->command = c->dashed ? c->argv + names : NULL;
    for (int i = 0; i < names; i++) {
        const bool has_many = file_is_directory(c->argv[i]);
        const bool is_saved = text_ends(c->argv[i], CASE_SUFFIX) || case_is_file(c->argv[i]);
        if (has_many && !directory_read(&s->input, c->argv[i], e))
            return false;
        if (!has_many)
            words_add(&s->input, c->argv[i]);
        s->is_run |= !has_many && !is_saved;
        s->is_many |= has_many || names > 1;
    }
    if (!names) {
        words_add(&s->input, "@");
        s->is_run = true;
    }

    if (s->command && text_starts(text_base_name(*s->command), "Procfile"))
        return error_set(e, DRD_EXIT_USAGE, "the run has its Procfile and requests; rebuild, and give no command");
    if (s->is_run && s->is_many)
        return error_set(e, DRD_EXIT_USAGE, "expected one run, or saved cases; put -- before a command");
    if (save && s->is_many)
        return error_set(e, DRD_EXIT_USAGE, "--save writes one case: give it one run or one file");
    return true;
}

/* The directory is in the store, so that a run can be moved from it. */
static bool scratch_make(struct session *s, struct drd_error *e)
{
    struct refs_entry entry;
    return refs_new(&entry, e) && temporary_tree_create_locked(entry.path, s->scratch, e);
}

/* ---- --save ---- */

static char *save_path(const struct verify_case *c)
{
    if (!file_is_directory(save) && !text_ends(save, "/"))
        return xstrdup(save);

    const char *colon = strchr(c->failure.fingerprint, ':');
    char *name = xstrdup(colon ? colon + 1 : c->failure.fingerprint);
    if (*c->test) {
        free(name);
        name = xstrdup(c->test);
    }
    for (char *at = name; *at; at++)
        if (!isalnum((unsigned char)*at) && *at != '-')
            *at = '_';
    mkdir(save, 0777);
    char *path = xasprintf("%s%s%s" CASE_SUFFIX, save, text_ends(save, "/") ? "" : "/", name);
    free(name);
    return path;
}

/* Another failure of the same test must not replace a case silently. */
static bool may_replace(const char *path, const struct verify_case *c, struct drd_error *e)
{
    struct verify_case old;
    if (access(path, F_OK))
        return true;
    const bool is_same = case_load(&old, path, NULL) && case_is_same(&old, &c->failure);
    case_fini(&old);
    return is_same ||
           error_set(e, DRD_EXIT_FATAL, "%s exists and is not a case of this failure; choose another name", path);
}

static bool case_save(const struct verify_result *r, struct drd_error *e)
{
    const struct verify_case *c = &r->subject;
    struct output file;
    char *path = save_path(c);
    bool is_saved = may_replace(path, c, e);
    if (is_saved) {
        is_saved = output_open(&file, path, 0666, e) && case_print_for(c, path, file.out, e);
        is_saved = output_close(&file, is_saved, e) && is_saved;
    }
    if (is_saved && !r->is_foreign)
        origin_text_note(path);
    if (is_saved) {
        fputs("drd: saved ", stderr);
        text_plain(path, stderr);
        fputs(r->is_foreign ? "; its command comes from elsewhere, so read it before you add it to git\n" : "\n",
              stderr);
    }
    if (is_saved && plan_count(&c->plan, plan_names_event))
        cmd_warn("the failure needs the case's lines `event`, so another release of DRD cannot show a cure with it");
    free(path);
    return is_saved;
}

/* ---- the cases ---- */

static bool subject_read(struct session *s, struct verify_result *r)
{
    char path[PATH_MAX];
    struct verify_case *c = &r->subject;
    if (s->is_run)
        return refs_resolve(r->name, path, &r->error) && verify_baseline(r, path, &s->options, &r->error);
    if (!case_load(c, r->name, &r->error))
        return false;
    if (c->is_of_other_release)
        plan_file_note_release(r->name);
    r->is_foreign = !s->command && !case_is_own(r->name);
    if (r->is_foreign)
        confine_warn_if_lacking();
    if (!s->command)
        typed_check_secrets(c->command.word, cmd_warn_text);

    /* The figures of the old build hold for a longer delay too. */
    if (s->options.delay && s->options.delay < plan_longest_ns(&c->plan))
        c->runs = c->failed = 0;
    if (s->options.delay)
        plan_delays_scale(&c->plan, s->options.delay);
    return true;
}

static void environment_restore(const struct words *before)
{
    clearenv();
    for (size_t i = 0; i < before->count; i++) {
        char *value = before->word[i];
        char *name = xstrndup(value, strcspn(value, "="));
        setenv(name, value[strlen(name)] ? value + strlen(name) + 1 : "", 0);
        free(name);
    }
}

/* A foreign command chooses its Procfile, and so the .env beside it. Those variables must not choose code for DRD. The
 * options of a JVM stay, because DRD adds its agents to them. */
static void variables_withdraw(struct verify_result *r, const struct words *before)
{
    struct words kept = {0};
    for (char **variable = environ; variable && *variable; variable++) {
        if (text_starts(*variable, JVM_VARIABLE "="))
            words_add(&kept, *variable);
        else if (!words_have(before->word, *variable))
            words_add(&r->variables, *variable);
    }
    words_add_all(&kept, before->word);
    environment_restore(&kept);
    words_fini(&kept);
}

/* A service's variables must not reach the next case. */
static bool new_build_check(struct session *s, struct verify_result *r)
{
    struct words before = {0};
    words_add_all(&before, environ);
    bool is_good = service_command_renew(&r->subject.command, r->subject.directory, r->is_foreign, &r->error);
    if (r->is_foreign)
        variables_withdraw(r, &before);
    is_good = is_good && verify_check(r, &s->options, &r->error);
    environment_restore(&before);
    words_fini(&before);
    return is_good;
}

/* The job's own command needs the job's folder, also if the user types it at the top of the checkout. */
static bool repeats_command(const struct verify_result *r, char *const *command)
{
    char *typed = words_shell(command);
    char *own = words_shell(r->subject.command.word);
    const bool is_same = r->has_moved && text_is(typed, own);
    free(own);
    free(typed);
    return is_same;
}

static bool result_make(struct session *s, struct verify_result *r)
{
    lost_check_watch();
    if (!subject_read(s, r))
        return false;
    if (s->command && !repeats_command(r, s->command)) {
        words_fini(&r->subject.command);
        words_add_all(&r->subject.command, s->command);
        *r->subject.directory = 0;
    }
    if (s->command)
        r->is_foreign = false;
    const bool is_checked = new_build_check(s, r);
    return lost_check_is_absent(&r->error) && is_checked;
}

/* One of many cases that cannot be run is a result. */
static bool cases_run(struct session *s, struct drd_error *e)
{
    for (size_t i = 0; i < s->input.count; i++) {
        struct verify_result *r = ARRAY_ADD(s->result, s->results);
        const double begun = monotonic_seconds();
        *r = (struct verify_result){.name = xstrdup(s->input.word[i])};
        verdicts_add_run(s->is_run ? r->name : "");
        const bool is_made = result_make(s, r);
        verdicts_add_run(r->failure.run);
        verdicts_add_run(r->other.run);
        verdicts_add_run(r->remains.example.run);
        r->seconds = monotonic_seconds() - begun;
        progress_finish(&s->bar);
        if (!is_made)
            r->verdict = VERIFY_ERROR;
        if (!is_made && *s->options.stop)
            verify_print_interrupted(r, s->context->json ? stderr : stdout);
        if (!is_made && (!s->is_many || *s->options.stop)) {
            *e = r->error;
            return false;
        }
        if (s->context->json)
            continue;

        if (!is_made)
            verify_print(r, s->context->color, stdout);
        verify_print_rest(r, stdout);
        if (s->is_many)
            putchar('\n');
        fflush(stdout);
    }
    return true;
}

static bool junit_write(const struct session *s, struct drd_error *e)
{
    struct output file;
    const bool is_open = output_open(&file, junit, 0666, e);
    if (is_open)
        verify_junit(s->result, s->results, file.out);
    return output_close(&file, is_open, e) && is_open;
}

/* A typing error in a path must not show only after all runs. */
static bool can_write(const char *path, struct drd_error *e)
{
    if (!path)
        return true;
    char *copy = xstrdup(path);
    const bool is_writable = !access(path, W_OK) || (errno == ENOENT && !access(dirname(copy), W_OK));
    free(copy);
    return is_writable || error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", path);
}

static bool session_run(struct session *s, struct drd_error *e)
{
    char path[PATH_MAX];
    if (!options_read(s, e) || !inputs_read(s, e) || !can_write(save, e) || !can_write(junit, e))
        return false;
    if (s->is_run && !refs_resolve(s->input.word[0], path, e))
        return false;
    if (s->is_run)
        typed_run_check_secrets(path, cmd_warn_text);
    if (!scratch_make(s, e))
        return false;

    if (!cases_run(s, e)) {
        if (junit && !*s->options.stop)
            junit_write(s, NULL);
        return false;
    }
    if (s->context->json)
        verify_json(s->result, s->results, stdout);
    else if (s->is_many)
        verify_print_sum(s->result, s->results, stdout);
    return (!junit || junit_write(s, e)) && (!save || case_save(s->result, e));
}

static int run_verify(struct cmd_context *c)
{
    struct session s = {.context = c};
    const int code = session_run(&s, &c->error) ? verify_exit(s.result, s.results) : cmd_failed(c);
    if (*s.scratch)
        temporary_tree_remove(s.scratch);
    for (size_t i = 0; i < s.results; i++)
        verify_result_fini(&s.result[i]);
    free(s.result);
    words_fini(&s.input);
    return code;
}

const struct drd_command cmd_verify = {
    .name = "verify",
    .summary = "check whether a change cured a failure",
    .positional = "[RUN | FILE... | DIR] [-- CMD [ARGUMENT...]]",
    .max = -1,
    .flags = CMD_JSON | CMD_DRIVES | CMD_PROBES | CMD_FOLDS,
    .options = options,
    .help = "Simulates CMD with the faults of RUN and new seeds, and with the failure's delay\n"
            "lengthened if it needs one. The build that failed in RUN is simulated as often\n"
            "as the comparison needs. CMD may be a test runner such as go test. Without CMD,\n"
            "runs the command of RUN. FILE is a case that --save wrote, and DIR stands for\n"
            "all *.verify files below it.\n"
            "\n"
            "If the failure of RUN needed a delay, a short search looks for another failure\n"
            "of the test. Such a failure is reported, and does not change the exit status.\n"
            "\n"
            "Exit status: 0 cured, 1 the test still fails, 2 unknown, 5 RUN did not fail or\n"
            "DIR has no cases, 125 a case cannot be built, simulated or checked.\n",
    .run = run_verify,
};
