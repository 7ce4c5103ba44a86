#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "catch/repetition.h"
#include "cli/cmd.h"
#include "launch/keep_failure.h"
#include "launch/record_outcome.h"
#include "launch/record_series.h"
#include "launch/service_command.h"
#include "record/plain.h"
#include "record/recorder.h"
#include "runner/gradle_whole.h"
#include "runner/output.h"
#include "runner/runner.h"
#include "store/cpu.h"
#include "store/passed.h"
#include "trace/spool.h"
#include "util/text.h"
#include "util/workers.h"
#include "views/next.h"
#include "views/run_view.h"

#define RUNS_STANDARD 1000
#define NO_NUMBER INT64_MIN

static const char *output, *procfile, *until, *keep = "always";
static struct args_list nodes, only, masked;
static uint64_t max_size;
static int64_t timeout; /* ms */
static bool strict, no_pack, no_mask, chaos, all_cpu_features;
static int64_t seed = NO_NUMBER, runs = NO_NUMBER, jobs = NO_NUMBER;

static const struct args_option options[] = {
    {ARGS_STRING, 'o', "output", "FILE", "write the run to FILE (default: into .drd/, as @)", &output},
    {ARGS_FLAG, 0, "chaos", NULL, "delay threads at random lines, to make rare failures frequent", &chaos},
    {ARGS_INT, 0, "seed", "N", "with --chaos, repeat the delays of this seed", &seed},
    {ARGS_CHOICE, 0, "until", "failure", "repeat CMD until it fails", &until},
    {ARGS_INT, 0, "runs", "N", "repeat CMD N times (default with --until failure: 1000)", &runs},
    {ARGS_INT, 'j', "jobs", "N", "when repeating, run N at a time (default: 1)", &jobs},
    {ARGS_LIST, 0, "node", "NAME=CMD",
      "start this node, prefix its output, and stop it at the end (repeatable)", &nodes},
    {ARGS_STRING, 0, "procfile", "FILE", "read nodes from FILE, one \"name: command\" per line", &procfile},
    {ARGS_LIST, 0, "only", "GLOB", "record only matching programs or nodes (repeatable)", &only},
    {ARGS_CHOICE, 0, "keep", "always|failure",
      "with failure, make a failed run self-contained, and keep only the last passing run (default: always)", &keep},
    {ARGS_LIST, 0, "mask", "NAME", "mask this environment variable too, like those named TOKEN or SECRET (repeatable)", &masked},
    {ARGS_FLAG, 0, "no-mask", NULL, "store the real values of secret environment variables", &no_mask},
    {ARGS_FLAG, 0, "no-pack", NULL, "with --keep failure, do not store programs and libraries in a failed run", &no_pack},
    {ARGS_FLAG, 0, "all-cpu-features", NULL, "do not hide AVX-512 and other features that many processors lack", &all_cpu_features},
    {ARGS_SIZE, 0, "max-size", "BYTES", "stop recording when the run file reaches this size (K, M, G)", &max_size},
    {ARGS_FLAG, 0, "strict", NULL, "exit with 125 if something cannot be recorded", &strict},
    {ARGS_MILLISECONDS, 0, "timeout", "SECONDS",
      "stop CMD and all nodes after this time, and exit with 124", &timeout},
    {0},
};

static bool is_series(void)
{
    return until || runs != NO_NUMBER;
}

/* All of --only, a line each, as the shim reads them. */
static bool join_only(char *out, size_t size, struct drd_error *e)
{
    size_t used = 0;
    for (size_t i = 0; i < only.count; i++) {
        size_t length = strlen(only.item[i]);
        if (used + length + 2 > size)
            return error_set(e, DRD_EXIT_USAGE, "--only: the names are longer than %zu characters in total", size - 2);
        used += (size_t)snprintf(out + used, size - used, "%s%s", used ? "\n" : "", only.item[i]);
    }
    return true;
}

/* The options as the recorder wants them; `entry` holds the file's name. */
static bool read_options(struct cmd_context *c, struct recorder_options *o, struct refs_entry *entry)
{
    static char wanted[sizeof ((struct spool_run *)NULL)->only];
    if (!join_only(wanted, sizeof wanted, &c->error))
        return false;
    *o = (struct recorder_options){
        .carries = true,
        .only = wanted, .keep_failures_only = !strcmp(keep, "failure"), .max_size = max_size, .strict = strict,
        .masked = masked.item, .maskeds = masked.count, .keeps_secrets = no_mask,
        .command = c->argc ? c->argv : NULL, .is_supervisor = service_command() != NULL, .warn = cmd_warn_text,
    };
    if (timeout < 0 || timeout / 1000 > INT_MAX)
        return error_set(&c->error, DRD_EXIT_USAGE, "--timeout expects a number of seconds");
    o->timeout = (uint64_t)timeout;
    o->notes_failed_test = o->keep_failures_only || is_series() ? keep_failure_note : NULL;
    for (size_t i = 0; i < nodes.count; i++)
        if (!node_list_add(&o->nodes, nodes.item[i], '=', &c->error))
            return false;
    if (procfile && !procfile_read(&o->nodes, procfile, cmd_warn_text, &c->error))
        return false;
    if (!o->command && !o->nodes.count)
        return error_set(&c->error, DRD_EXIT_USAGE, "nothing to record: give a command after --, or --node or --procfile");
    if (!output && !refs_new(entry, &c->error))
        return false;
    o->output = output ? output : entry->path;
    return true;
}

static void print_end(const struct recorder_options *o, const struct recorder_result *result)
{
    char size[TEXT_MAX], events[TEXT_MAX], members[TEXT_MAX], id[REFS_ID + 1];
    const struct run_summary *s = &result->summary;
    const char *name = output ? refs_name(o->output, id) : "@";
    if (!s->complete)
        cmd_warn("the run is incomplete: %s", s->incomplete);
    else if (!s->processes)
        cmd_warn("no process was recorded; run drd doctor to check the installation");
    fprintf(stderr, "drd: recorded %s: %s, %s events, %s; ", o->output,
            text_members(s->nodes, s->helpers, members, sizeof members), text_count(s->events, events, sizeof events),
            text_size(result->file_size, size, sizeof size));
    next_print(name, stderr);
    aside_print(result, o->output);
}

/* Nothing can be recorded here, for want of space or locks: the command runs anyway. Returns only if drd is to fail. */
static void run_unrecorded(struct cmd_context *c, const struct recorder_options *o, bool cannot_write)
{
    char why[PATH_MAX + 200], store[PATH_MAX];
    const char *given = getenv("DRD_STORE");
    snprintf(store, sizeof store, "%s/new", given && *given ? given : ".");
    const char *path = o->output ? o->output : output ? output : store;
    bool is_machine = plain_is_needed(path, why, sizeof why);
    if (!is_machine && !cannot_write)
        return;
    if (!is_machine)
        snprintf(why, sizeof why, "%s", c->error.message);
    if (strict || !o->command || o->nodes.count) { /* without a recorder nobody starts the nodes */
        error_set(&c->error, DRD_EXIT_CANNOT, "nothing can be recorded: %s", why);
        return;
    }
    cmd_warn("nothing is recorded: %s", why);
    const int status = plain_run(o->command, o->timeout);
    if (status || !o->keep_failures_only)
        exit(status);
    error_set(&c->error, DRD_EXIT_CANNOT, "the command exited with 0, but DRD has no run to check: %s", why);
}

static bool series_options_fit(struct cmd_context *c)
{
    if (seed != NO_NUMBER && (!chaos || seed < 0))
        return error_set(&c->error, DRD_EXIT_USAGE, "--seed needs --chaos and a number of at least 0");
    if (runs != NO_NUMBER && runs < 1)
        return error_set(&c->error, DRD_EXIT_USAGE, "--runs expects a number of at least 1");
    if (jobs != NO_NUMBER && (jobs < 1 || !is_series()))
        return error_set(&c->error, DRD_EXIT_USAGE, "--jobs needs --runs or --until failure, and a number of at least 1");
    if (is_series() && !c->argc)
        return error_set(&c->error, DRD_EXIT_USAGE, "nothing to repeat: give a command after --");
    return true;
}

static uint64_t seed_choose(void)
{
    uint32_t random = 0;
    if (seed != NO_NUMBER)
        return (uint64_t)seed;
    return (getrandom(&random, sizeof random, 0) > 0 ? random : (uint32_t)getpid()) % 1000000;
}

static int run_series(struct cmd_context *c)
{
    struct refs_entry entry = {0};
    struct record_series series = {
        .is_in_store = !output, .until_failure = until != NULL, .packs = !strcmp(keep, "failure") && !no_pack,
        .has_chaos = chaos, .is_seed_given = seed != NO_NUMBER, .seed = seed_choose(),
        .runs = runs == NO_NUMBER ? RUNS_STANDARD : (uint64_t)runs, .jobs = 1,
    };
    if (jobs != NO_NUMBER)
        series.jobs = jobs < WORKERS_MOST ? (unsigned)jobs : WORKERS_MOST;
    const int status = read_options(c, &series.recorder, &entry) ? record_series_run(&series, &c->error) : 0;
    node_list_fini(&series.recorder.nodes);
    return c->error.exit_code ? cmd_failed(c) : status;
}

static int run_once(struct cmd_context *c)
{
    struct recorder_options o = {0};
    struct recorder_result result = {0};
    struct refs_entry entry = {0};
    bool ok = read_options(c, &o, &entry);
    if (chaos)
        o.holds = repetition_holds(seed_choose());
    else if (!o.keep_failures_only)
        o.sample = PASSED_SAMPLE_ALWAYS;
    else if (!output)
        o.sample = PASSED_SAMPLE_BY_RECEIPT;
    ok = ok && recorder_run(&o, &result, &c->error);
    if (ok && chaos)
        fprintf(stderr, "drd: threads were delayed (%s holds); repeat the same delays with --chaos --seed %llu\n",
                schedule_kind_name(o.holds.kind), (unsigned long long)o.holds.seed);
    if (!ok && c->error.exit_code != DRD_EXIT_USAGE && (int)c->error.exit_code != 127 && (int)c->error.exit_code != 126)
        run_unrecorded(c, &o, result.cannot_write);
    const char *warning = ok && !result.exit_code ? output_gradle_warning(o.output, c->argv) : NULL;
    if (warning)
        cmd_warn("%s", warning);
    if (ok && o.keep_failures_only)
        record_outcome_apply(o.output, !output, &result);
    if (ok && result.kept) {
        result.file_size = run_view_finish(o.output);
        if (o.keep_failures_only && !no_pack)
            result.file_size = keep_self_contained(o.output);
        print_end(&o, &result);
    }
    node_list_fini(&o.nodes);
    return ok ? result.exit_code : cmd_failed(c);
}

static int run(struct cmd_context *c)
{
    if (all_cpu_features)
        setenv(CPU_ENV_FEATURES, "all", 1);
    if (!service_command_prepare(c, NULL, false) || !series_options_fit(c))
        return cmd_failed(c);

    struct words command = {0};
    words_add_all(&command, c->argv);
    runner_parallel_export(c->argv);
    runner_symbols_export(c->argv);
    runner_go_parallel(&command);
    if (chaos || is_series())
        runner_go_flag_add("-count=1"); /* Otherwise go test skips a test that has passed before. */

    if (!gradle_command_prepare(&command, &c->error)) {
        words_fini(&command);
        return cmd_failed(c);
    }

    char **typed = c->argv;
    c->argv = command.word;
    const int status = is_series() ? run_series(c) : run_once(c);
    c->argv = typed;
    words_fini(&command);
    return status;
}

const struct drd_command cmd_record = {
    .name = "record",
    .summary = "record a command and every process that it starts",
    .positional = "[CMD [ARGUMENT...]]",
    .min = 0,
    .max = -1,
    .flags = CMD_COMMAND | CMD_DRIVES | CMD_PROBES,
    .options = options,
    .help = "Records CMD and exits with its status. With --keep failure, --runs or --until,\n"
            "DRD also checks each run in which CMD exits with 0. It keeps the runs that did\n"
            "not pass and one that did. It exits with 1 if a run failed, and with 125 if a\n"
            "run could not be checked.\n"
            "\n"
            "Set DRD_NODE in a process's environment to name it as a node. A process that\n"
            "starts later with the same name is a restart of that node. Other processes are\n"
            "named after their program, such as \"sh#1\".\n"
            "CMD may be a Procfile. With --put and --get, clients then run for some seconds.\n"
            "With --node or --procfile, CMD is optional; press Ctrl-C to stop.\n"
            "Inside CMD, use `drd fault` to partition and kill nodes.\n",
    .run = run,
};
