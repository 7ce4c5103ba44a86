#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/cmd.h"
#include "explore/again.h"
#include "explore/shrink.h"
#include "jvm/option.h"
#include "launch/keep_failure.h"
#include "launch/plan_file.h"
#include "launch/record_outcome.h"
#include "launch/server_command.h"
#include "launch/service_command.h"
#include "launch/simulate_foreign.h"
#include "launch/test_command.h"
#include "probe/fault_sites.h"
#include "runner/output.h"
#include "runner/typed.h"
#include "simulate/environment.h"
#include "simulate/plan_holds.h"
#include "simulate/simulate.h"
#include "store/origin.h"
#include "store/passed.h"
#include "store/states_option.h"
#include "util/alloc.h"
#include "util/text.h"
#include "views/next.h"
#include "views/node_names.h"
#include "views/run_view.h"

static const char *output, *keep = "always", *plan_file, *model_file, *like, *start_directory;
static const char *follow_run, *follow_event, *overlay, *visit_log, *again;
static bool faults, no_rows, no_pack, no_mask, no_loader, ends_if_crawling, names_servers;
static struct args_list masked, variables;
static int64_t seed, limit, patience, recovery, newest_file;

static const struct args_option options[] = {
    {ARGS_STRING, 'o', "output", "FILE", "write the run to FILE (default: into .drd/, as @)", &output},
    {ARGS_INT, 's', "seed", "N", "derive all randomness from this seed", &seed},
    {ARGS_STRING, 'p', "plan", "FILE", "read scheduled faults and overrides from FILE, which may be a simulated run", &plan_file},
    {ARGS_STRING, 0, "again", "RUN", "take the command, seed, plan and environment from this simulated run", &again},
    {ARGS_FLAG, 'f', "faults", NULL, "inject random faults, using the built-in model", &faults},
    {ARGS_STRING, 'm', "model", "FILE", "inject random faults, using the model in FILE", &model_file},
    {ARGS_SECONDS, 0, "limit", "SECONDS", "stop after this much simulated time", &limit},
    {ARGS_SECONDS, 0, "patience", "SECONDS",
      "let a program compute this long without a system call (default: 10)", &patience},
    {ARGS_SECONDS, 0, "recover-within", "SECONDS", "make explain and triage report a stall this long after the last fault", &recovery},
    {ARGS_CHOICE, 0, "keep", "always|failure",
      "with failure, make a failed run self-contained, and delete a passing run (default: always)", &keep},
    {ARGS_LIST, 0, "mask", "NAME", "mask this environment variable too, like those named TOKEN or SECRET (repeatable)", &masked},
    {ARGS_FLAG, 0, "no-mask", NULL, "store the real values of secret environment variables", &no_mask},
    {ARGS_FLAG, 0, "no-pack", NULL, "with --keep failure, do not store programs and libraries in a failed run", &no_pack},
    {0},
};

static const struct args_option hidden_options[] = {
    {ARGS_STRING, 0, "environment", "RUN", "give CMD the environment that it had in RUN", &like},
    {ARGS_STRING, 0, "directory", "DIR", "act as if typed in DIR, and in the PATH of --environment", &start_directory},
    {ARGS_STRING, 0, "overlay", "DIR", "let CMD see each file DIR/PATH in place of /PATH", &overlay},
    {ARGS_LIST, 0, "variable", "NAME[=VALUE]", "set or unset a variable for CMD alone (repeatable)", &variables},
    {ARGS_INT, 0, "newest-file", "NS", "hide the files that were made after this time, in ns since 1970", &newest_file},
    {ARGS_STRING, 0, "follow", "RUN", "resume from this recording instead of starting CMD", &follow_run},
    {ARGS_STRING, 0, "from", "EVENT", "with --follow, simulate from this event on", &follow_event},
    {ARGS_STRING, 0, "visit-log", "FILE", "list the visits of lines in FILE, which a search has prepared", &visit_log},
    {ARGS_FLAG, 0, "no-rows", NULL, "build the tables for drd sql later, when needed", &no_rows},
    {ARGS_FLAG, 0, "no-loader", NULL, "do not store the loader, so that only this build of DRD replays the run", &no_loader},
    {ARGS_FLAG, 0, "end-if-crawling", NULL, "end the run if threads wait in loops all the time", &ends_if_crawling},
    {ARGS_FLAG, 0, "name-servers", NULL, "name servers by their addresses, as --faults does", &names_servers},
    {0},
};

static bool plan_load(struct plan *plan, const char *path, struct drd_error *e)
{
    char file[PATH_MAX];
    struct store *run = refs_resolve(path, file, NULL) ? store_open(file, STORE_READ, NULL) : NULL;
    char *text = run && store_fact(run, "plan", NULL, 0) ? store_fact_text(run, "plan") : plan_file_text(path, e);
    const bool is_of_other_release = run && store_is_of_other_release(run);
    store_close(run);
    bool ok = text && (plan_read(plan, text, e) || error_wrap(e, "%s", plan_file_name(path)));
    if (ok && (is_of_other_release || plan->is_of_earlier_release))
        plan_file_note_release(plan_file_name(path));
    free(text);
    return ok;
}

static bool environment_load(char ***environment, const char *name, struct drd_error *e)
{
    char path[PATH_MAX];
    return refs_resolve(name, path, e) && (*environment = environment_of(path, e));
}

/* DRD's own process does not get these variables, since a run from elsewhere may have chosen them. */
static void variables_apply(struct words *out, char *const *environment)
{
    words_add_all(out, environment);
    for (size_t i = 0; i < variables.count; i++) {
        const char *variable = variables.item[i];
        const size_t length = strcspn(variable, "=");
        for (size_t at = out->count; at--;)
            if (!strncmp(out->word[at], variable, length) && out->word[at][length] == '=')
                words_remove(out, at);
        if (variable[length])
            words_add(out, variable);
    }
}

static bool output_choose(struct refs_entry *entry, struct drd_error *e)
{
    if (output)
        text_copy(output, entry->path, sizeof entry->path);
    return output || refs_new(entry, e);
}

/* The new run still belongs to the place where the user is, so that the next command finds it. */
static bool directory_enter(char run[PATH_MAX], struct drd_error *e)
{
    char here[PATH_MAX];
    if (*run != '/' && getcwd(here, sizeof here)) {
        char *absolute = xasprintf("%s/%s", here, run);
        text_copy(absolute, run, PATH_MAX);
        free(absolute);
    }
    return !chdir(start_directory) || error_set_errno(e, DRD_EXIT_FATAL, "cannot enter %s", start_directory);
}

static const char *search_path_of(char *const *environment)
{
    for (; environment && *environment; environment++)
        if (text_starts(*environment, "PATH="))
            return *environment + strlen("PATH=");
    return NULL;
}

/* A search confines its simulations itself, and gives --no-rows. */
static bool needs_sandbox(const char *parent)
{
    struct store *s = parent && !no_rows ? store_open(parent, STORE_READ, NULL) : NULL;
    const bool is_foreign = s && !origin_is_local(s);
    store_close(s);
    return is_foreign;
}

static bool simulate_here(struct recorder_options *o, const struct simulate_options *s,
                          struct recorder_result *result, struct drd_error *e)
{
    if (!needs_sandbox(o->parent))
        return simulate_run(o, s, result, e);
    return simulate_foreign_run(o, s, start_directory ? search_path_of(o->environment) : NULL, result, e);
}

/* "n1@4711", or "12@4711" with the number of a process. */
static bool follow_from(const char *run, uint32_t *process, uint64_t *event, struct drd_error *e)
{
    int end = 0;
    if (sscanf(follow_event, "%" SCNu32 "@%" SCNu64 "%n", process, event, &end) == 2 && !follow_event[end])
        return true;
    struct store *s = store_open(run, STORE_READ, e);
    bool ok = s && named_event_find(s, follow_event, process, event, e);
    store_close(s);
    return ok;
}

static bool follow_load(struct simulate_options *s, struct drd_error *e)
{
    uint32_t process = 0;
    uint64_t event = 0;
    char path[PATH_MAX];
    if (!refs_resolve(follow_run, path, e) || (follow_event && !follow_from(path, &process, &event, e)))
        return false;
    return (s->follow = follow_open(path, process, event, e)) != NULL;
}

static void print_end(const struct recorder_options *o, const struct recorder_result *result)
{
    char events[TEXT_MAX], members[TEXT_MAX];
    const struct run_summary *s = &result->summary;
    fprintf(stderr, "drd: seed %lld: %s: %s, %s events; ", (long long)seed, o->output,
            text_members(s->nodes, s->helpers, members, sizeof members), text_count(s->events, events, sizeof events));
    next_print(output ? output : "@", stderr);
    aside_print(result, o->output);
}

static bool arguments_fit(struct cmd_context *c)
{
    if (!follow_run && !c->argc)
        return error_set(&c->error, DRD_EXIT_USAGE, "no command to run: give one after --, or use --follow RUN");
    if (follow_run && c->argc)
        return error_set(&c->error, DRD_EXIT_USAGE, "--follow resumes the recorded command: it takes no command");
    if (follow_event && !follow_run)
        return error_set(&c->error, DRD_EXIT_USAGE, "--from needs --follow RUN");
    return true;
}

/* A runner's tests are simulated in the directory that it would give them. */
static bool simulate_in(const char *directory, struct recorder_options o, const struct simulate_options *s,
                        struct recorder_result *result, struct drd_error *e)
{
    char here[PATH_MAX], absolute[2 * PATH_MAX];
    if (!directory)
        return simulate_here(&o, s, result, e);
    if (!getcwd(here, sizeof here) || chdir(directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot enter %s", directory);

    snprintf(absolute, sizeof absolute, "%s/%s", *o.output == '/' ? "" : here, o.output + (*o.output == '/'));
    o.output = absolute;
    const bool is_run = simulate_here(&o, s, result, e);
    return (!chdir(here) || error_set_errno(e, DRD_EXIT_FATAL, "cannot enter %s", here)) && is_run;
}

/* Sets the options that repeat a run. They point into static storage. */
static bool again_load(struct cmd_context *c)
{
    static struct shrink_origin origin;
    static struct typed_command typed;
    char path[PATH_MAX];
    const bool has_own_choice = c->argc || service_command() || seed || plan_file || faults || model_file;
    if (has_own_choice)
        return error_set(&c->error, DRD_EXIT_USAGE, "--again takes no command, seed or faults; drd whatif changes a run");
    if (!refs_resolve(again, path, &c->error) || !again_facts_read(&origin, path, &c->error))
        return false;
    if (origin.is_recorded || origin.is_foreign) /* A stranger's command must not run unseen. */
        return error_set(&c->error, DRD_EXIT_CANNOT, "%s was not simulated here; use drd replay", again);

    struct store *s = store_open(path, STORE_READ, NULL);
    const bool is_built = s && typed_read(&typed, s) && !*typed.test; /* drd catch ran only one of its tests. */
    if (s && states_option_is_set(s))
        states_option_choose();
    store_close(s);
    for (c->argv = is_built ? typed.command.word : origin.command; c->argv[c->argc];)
        c->argc++;
    start_directory = is_built ? typed.directory : origin.directory;
    plan_file = like = origin.path;
    seed = (int64_t)origin.seed;
    recovery = recovery ? recovery : (int64_t)origin.recovery;
    limit = limit ? limit : (int64_t)origin.limit;
    return true;
}

static bool times_fit(struct drd_error *e)
{
    if (limit < 0 || patience < 0)
        return error_set(e, DRD_EXIT_USAGE, "%s: a time must not be negative", limit < 0 ? "--limit" : "--patience");
    return recovery >= 0 || error_set(e, DRD_EXIT_USAGE, "--recover-within must not be negative");
}

/* Makes the tables of a kept run, and stores its programs if they are needed later. */
static void kept_finish(const struct recorder_options *o, bool is_built)
{
    if (!no_rows)
        run_view_finish(o->output);
    /* drd gc deletes a built program unless a run in the store needs it. */
    const bool wants_programs = o->keep_failures_only || (is_built && output);
    if (wants_programs && !no_pack)
        keep_self_contained(o->output);
}

/* Keeps or deletes the run, and prints how it ended. Returns the exit status. */
static int simulation_finish(const struct recorder_options *o, bool is_built, struct recorder_result *result)
{
    if (result->kept && o->keep_failures_only)
        record_outcome_apply(o->output, false, result);
    if (result->kept)
        kept_finish(o, is_built);
    if (result->failure.exit_code)
        fprintf(stderr, "drd: %s\n", result->failure.message);
    if (result->kept)
        print_end(o, result);
    return result->exit_code;
}

static int run(struct cmd_context *c)
{
    struct refs_entry entry = {0};
    if (again && !again_load(c))
        return cmd_failed(c);
    if (start_directory && !(output_choose(&entry, &c->error) && directory_enter(entry.path, &c->error)))
        return cmd_failed(c);
    struct plan plan = {0};
    if ((plan_file && !plan_load(&plan, plan_file, &c->error)) || !service_command_prepare(c, model_file, true)) {
        plan_fini(&plan);
        return cmd_failed(c);
    }
    if (service_command() && faults)
        model_file = service_command()->model_path;

    struct recorder_options o = {.carries = !no_loader, .keep_failures_only = !strcmp(keep, "failure"),
                                 .masked = masked.item, .maskeds = masked.count, .keeps_secrets = no_mask,
                                 .command = c->argc ? c->argv : NULL, .warn = cmd_warn_text};
    struct recorder_result result;
    struct model model = model_default;
    char **environment = NULL;
    struct simulate_options s = {.seed = (uint64_t)seed, .plan = &plan, .model = faults || model_file ? &model : NULL,
                                 .find_sites = fault_sites_find, .find_settings = fault_settings_find,
                                 .ends_if_crawling = ends_if_crawling, .names_servers = names_servers,
                                 .time_limit = limit > 0 ? (uint64_t)limit * 1000000000u : 0,
                                 .recovery = recovery > 0 ? (uint64_t)recovery : 0,
                                 .patience = patience > 0 ? (uint64_t)patience * 1000000000u : 0};
    bool ok = arguments_fit(c) && times_fit(&c->error);
    ok = ok && (*entry.path || output_choose(&entry, &c->error));
    ok = ok && (!model_file || model_file_read(&model, model_file, &c->error));
    ok = ok && (!like || environment_load(&environment, like, &c->error));
    o.environment = environment;
    s.newest_file = (uint64_t)newest_file;
    s.visit_log = visit_log;
    char parent[PATH_MAX], replacements[PATH_MAX];
    if (ok && overlay && !(s.overlay = realpath(overlay, replacements)))
        ok = error_set_errno(&c->error, DRD_EXIT_FATAL, "cannot open %s", overlay);
    if (ok && (follow_run || like)) {
        ok = refs_resolve(follow_run ? follow_run : like, parent, &c->error);
        o.parent = parent;
    }
    if (start_directory && search_path_of(environment) && !needs_sandbox(o.parent))
        setenv("PATH", search_path_of(environment), 1);
    uint64_t ignored;
    if (ok && like && environment_ignored(parent, &ignored))
        o.ignored = &ignored;
    o.output = entry.path;
    if (!no_rows && !o.parent && !o.keep_failures_only) /* Searches give --no-rows. */
        o.sample = PASSED_SAMPLE_ALWAYS;
    o.notes_failed_test = o.keep_failures_only ? keep_failure_note : NULL;
    struct test_command test = {0};
    struct drd_error missing = {0};
    ok = ok && test_command_prepare(&test, c->argv, NULL, &c->error);
    if (ok && plan_find(&plan, PLAN_TEST))
        ok = runner_go_select(&test.words, plan_find(&plan, PLAN_TEST)->words, &c->error);
    if (ok && !like && !follow_run && plan_count(&plan, plan_step_is_java_sleep) && !jvm_lines_enable(test.words.word, &missing))
        cmd_warn_text(missing.message);
    o.command = test.words.word;
    struct words changed = {0};
    if (variables.count) {
        variables_apply(&changed, environment ? environment : environ);
        o.environment = changed.word;
    }
    ok = ok && (!follow_run || follow_load(&s, &c->error)) && simulate_in(test.directory, o, &s, &result, &c->error);
    if (ok && result.kept && test.directory)
        typed_write(o.output, c->argv, NULL, NULL);
    plan_fini(&plan);
    words_free(environment);
    words_fini(&changed);
    follow_close(s.follow);
    const int status = ok ? simulation_finish(&o, test.is_built, &result) : cmd_failed(c);
    test_command_fini(&test);
    return status;
}

const struct drd_command cmd_simulate = {
    .name = "simulate",
    .summary = "run a command with simulated time, network and disks",
    .positional = "[CMD [ARGUMENT...]]",
    .min = 0,
    .max = -1,
    .flags = CMD_COMMAND | CMD_DRIVES | CMD_PROBES,
    .options = options,
    .hidden = hidden_options,
    .help = "Runs CMD in the simulator and records it. Time, network, disks and random\n"
            "numbers are simulated, and one thread runs at a time. The same seed gives the\n"
            "same run.\n",
    .run = run,
};
