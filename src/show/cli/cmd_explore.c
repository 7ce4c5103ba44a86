/* drd explore: simulated runs until one fails. */
#include "cli/cmd.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cache/verdicts.h"
#include "doc/escape.h"
#include "explore/passing.h"
#include "explore/search_plan.h"
#include "explore/shard.h"
#include "launch/duration.h"
#include "launch/keep_failure.h"
#include "launch/plan_file.h"
#include "launch/server_command.h"
#include "launch/service_command.h"
#include "launch/test_command.h"
#include "outputs/ci_output.h"
#include "runner/output.h"
#include "runner/typed.h"
#include "store/fruitless.h"
#include "util/alloc.h"
#include "util/processors.h"
#include "util/term.h"
#include "util/text.h"
#include "views/explore_result.h"

#define RUNS_STANDARD 1000
#define RECOVERY_STANDARD 30 /* seconds: two elections with the longest default timeouts, those of Consul */

static const char *known, *seeds, *duration, *keep, *model, *until, *shard, *output, *merge;
static const char *holds;
static struct server_request server;
static bool faults, resume;
static int64_t jobs, runs, first, limit, recovery = RECOVERY_STANDARD;

static const struct args_option options[] = {
    {ARGS_STRING, 0, "server", "PROGRAM", "test the promises of this etcd or nats-server", &server.program},
    {ARGS_CHOICE, 0, "profile", SERVER_PROFILES, "with --server, the kind of faults (default: process)", &server.profile},
    {ARGS_INT, 0, "nodes", "N", "with --server, start N nodes (default: 1, 3 or 5)", &server.nodes},
    {ARGS_STRING, 's', "seeds", "FROM..TO", "run exactly these seeds, and aim no faults", &seeds},
    {ARGS_INT, 'n', "runs", "N", "stop after N runs (default: 1000, unless --seeds or --for is given)", &runs},
    {ARGS_STRING, 't', "for", "DURATION", "stop after this time, such as 90s, 10min or 2h", &duration},
    {ARGS_STRING, 'u', "until", "WHAT",
      "stop at the first failure, violation, or cause of one class such as T07", &until},
    {ARGS_INT, 0, "first", "SEED", "start with this seed (default: 1)", &first},
    {ARGS_INT, 'j', "jobs", "N", "run N at a time (default: one per processor)", &jobs},
    {ARGS_OPTIONAL_CHOICE, 0, "chaos", "mixed|none|short|long|delays",
      "delay threads at random lines (default: mixed; delays with --seeds or --server)", &holds},
    {ARGS_FLAG, 'f', "faults", NULL, "inject random faults, using the built-in model", &faults},
    {ARGS_STRING, 'm', "model", "FILE", "inject random faults, using the model in FILE", &model},
    {ARGS_SECONDS, 0, "recover-within", "SECONDS", "fail if the cluster stalls this long after the last fault; 0: never (default: 30)", &recovery},
    {ARGS_SECONDS, 0, "limit", "SECONDS", "count a run as a hang after this much simulated time (default: far more than a passing run needs)", &limit},
    {ARGS_STRING, 0, "known", "FILE", "ignore the fingerprints in FILE, one per line", &known},
    {ARGS_CHOICE, 0, "keep", "always|failure",
      "keep all runs, or a few runs of each failure (default: failure)", &keep},
    {ARGS_FLAG, 'r', "resume", NULL, "continue the last search with this command and model", &resume},
    {ARGS_STRING, 0, "shard", "I/N", "do share I of N of the search, and write its result into the directory of -o", &shard},
    {ARGS_STRING, 'o', "output", "DIR", "with --shard, the directory for the results of all shards", &output},
    {ARGS_STRING, 0, "merge", "DIR", "print the joint result of the shards in DIR", &merge},
    {0},
};

static bool seeds_read(struct search_options *o, struct drd_error *e)
{
    char *end, *last;
    if (!seeds)
        return true;
    o->has_range = true;
    o->from = strtoull(seeds, &end, 10);
    if (end == seeds || strncmp(end, "..", 2) || !end[2])
        return error_set(e, DRD_EXIT_USAGE, "--seeds %s: expected FROM..TO", seeds);
    o->to = strtoull(end + 2, &last, 10);
    if (*last || *seeds == '-' || end[2] == '-' || o->to < o->from || o->to > INT64_MAX)
        return error_set(e, DRD_EXIT_USAGE, "--seeds %s: expected FROM..TO", seeds);
    return true;
}

static bool shard_read(struct search_options *o, struct drd_error *e)
{
    if (!shard)
        return !output || error_set(e, DRD_EXIT_USAGE, "--output needs --shard I/N");

    if (!ci_shard_read(shard, &o->shard_index, &o->shards, e))
        return false;
    if (!output)
        return error_set(e, DRD_EXIT_USAGE, "--shard needs -o DIR, the directory for the results of all shards");
    if (resume)
        return error_set(e, DRD_EXIT_USAGE, "--resume cannot be used with --shard: run the shard again instead");
    return true;
}

static bool until_read(struct search_options *o, struct drd_error *e)
{
    bool class = until && (until[0] == 'T' || until[0] == 'L') && strlen(until) == 3 && strspn(until + 1, "0123456789") == 2;
    if (until && !class && strcmp(until, "failure") && strcmp(until, "violation"))
        return error_set(e, DRD_EXIT_USAGE, "--until %.64s: expected failure, violation or a bug class such as T07", until);
    o->until = !until ? TRIAGE_HEALTHY : strcmp(until, "failure") ? TRIAGE_VIOLATION : TRIAGE_FAULT_RULE;
    if (class && until[0] == 'L')
        o->until = TRIAGE_HANG;
    o->until_class = class ? until : NULL;
    return true;
}

/* A wrong word in it is told now, and not by each run. */
static bool model_look(struct search_options *o, struct drd_error *e)
{
    static struct model m;
    m = model_default;
    if (model && access(model, R_OK))
        return error_set_errno(e, DRD_EXIT_FATAL, "cannot read %s", model);
    if (model && !model_file_read(&m, model, e))
        return false;
    o->setting.strikes = m.until;
    o->model = o->setting.faults ? &m : NULL;
    return true;
}

static bool options_read(struct search_options *o, struct drd_error *e)
{
    if (!*o->setting.command)
        return error_set(e, DRD_EXIT_USAGE, "no command to run: give one after --, or use --server PROGRAM or --merge DIR");
    if (jobs < 0 || runs < 0 || first < 0)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects a number of at least 1", jobs < 0 ? "jobs" : runs < 0 ? "runs" : "first");
    if (recovery < 0 || limit < 0)
        return error_set(e, DRD_EXIT_USAGE, "--%s must not be negative", limit < 0 ? "limit" : "recover-within");
    o->limit = (uint64_t)limit;
    o->setting.recovery = (uint64_t)recovery;
    if (!seeds_read(o, e) || (duration && !duration_read(duration, &o->seconds, e)))
        return false;
    if (seeds && first)
        return error_set(e, DRD_EXIT_USAGE, "--first cannot be used with --seeds, which sets the first seed");
    if (seeds && runs)
        return error_set(e, DRD_EXIT_USAGE, "--runs cannot be used with --seeds, which sets the number of runs");
    if (!until_read(o, e) || !shard_read(o, e))
        return false;
    o->runs = runs ? (uint64_t)runs : duration || seeds ? 0 : RUNS_STANDARD;
    o->batches_until = o->runs ? o->runs : UINT64_MAX;
    o->first = (uint64_t)first;
    /* Holds make a run of etcd or nats-server cost two to four times as much. */
    o->holds = seeds || o->is_shipped ? "delays" : "mixed";
    if (holds)
        o->holds = holds;
    o->jobs = jobs ? (unsigned)(jobs < EXPLORE_JOBS ? jobs : EXPLORE_JOBS) : processors_usable();
    return model_look(o, e);
}

/* ---- while it runs ---- */

struct watch {
    struct search *search;
    char *const *typed;
    struct progress bar;
    char words[160];
    uint64_t announced; /* runs whose new failures were printed */
};

/* A search of a workload may take an hour, and its user can stop it at the first find. */
static void failures_announce(struct watch *w)
{
    const struct search *s = w->search;
    for (size_t i = 0; i < s->groups; i++) {
        const struct search_case *c = &s->group[i].first;
        const bool is_new = c->number > w->announced && c->number > s->resumed;
        if (!is_new || !triage_kinds[c->kind].failure || s->group[i].known)
            continue;
        progress_finish(&w->bar);
        fprintf(stderr, "drd: run %" PRIu64 " failed: ", c->number);
        escape_terminal(c->shown.story, stderr);
        fputc('\n', stderr);
    }
    w->announced = s->done;
}

static void show_progress(void *context)
{
    struct watch *w = context;
    const struct search *s = w->search;
    const struct search_options *o = &s->options;
    uint64_t total = search_planned_runs(o);
    size_t found = search_failures(s);
    if (s->has_workload)
        failures_announce(w);
    snprintf(w->words, sizeof w->words, "%" PRIu64 " runs, %.2f simulated hours, %zu failure%s", s->done,
             (double)s->world / 3.6e12, found, text_plural(found));
    w->bar.what = w->words;
    if (total != UINT64_MAX)
        progress_step(&w->bar, s->done, total);
    else
        progress_step(&w->bar, (uint64_t)(s->real * 1000), o->seconds * 1000);
}

static bool check_first_run(void *context, const char *run, struct drd_error *e)
{
    const struct watch *w = context;
    return output_check_tests_ran(run, w->typed, e);
}

/* ---- the end ---- */

static bool is_kept(const struct search *s, const char *path)
{
    char id[REFS_ID + 1];
    const char *name = refs_name(path, id);
    for (size_t i = 0; i < s->groups; i++)
        for (size_t k = 0; k < s->group[i].kept; k++)
            if (text_is(s->group[i].run[k], name))
                return true;
    return false;
}

static void store_note(const struct search *s)
{
    char path[PATH_MAX];
    if (!s->groups && !s->options.keep_all && !s->has_error)
        fruitless_note();
    for (size_t i = 0; s->options.typed && i < s->groups; i++)
        for (size_t k = 0; k < s->group[i].kept; k++)
            if (refs_resolve(s->group[i].run[k], path, NULL))
                typed_write(path, s->options.typed, NULL, NULL);

    /* A search that ended at its first failure may have had no chance to pass. */
    const bool has_failed = refs_resolve("@", path, NULL) && is_kept(s, path);
    passing_choose(s->directory, has_failed ? path : NULL, search_has_found(s) || (s->count[TRIAGE_RULE] && search_failures(s)));
}

static int print_merged(const struct cmd_context *c, const struct merged *m)
{
    int code = search_exit(&m->search);
    if (shard && !m->search.done)
        code = DRD_EXIT_OK; /* The other shards left it nothing to do. */
    if (shard && code == DRD_EXIT_CANNOT && search_struck_nothing(&m->search) && !m->search.has_error)
        code = DRD_EXIT_OK; /* Other shards may have had faults: --merge decides. */
    if (m->missing_count && code == DRD_EXIT_OK)
        code = DRD_EXIT_CANNOT;

    if (c->json) {
        explore_result_json(&m->search, m, code);
        return code;
    }
    explore_result_print(c, &m->search, m);
    return code;
}

static int run_merge(struct cmd_context *c, const struct known *baseline)
{
    const bool has_limits = seeds || runs || duration || until || first || jobs || limit || recovery != RECOVERY_STANDARD;
    const bool has_settings = faults || model || holds || keep || resume || shard || output;
    const bool has_command = c->argc || server.program || server.profile || server.nodes;
    if (has_command || has_limits || has_settings) {
        error_set(&c->error, DRD_EXIT_USAGE, "--merge takes no command, and no options except --known and --json");
        return cmd_failed(c);
    }

    struct merged m;
    int code = merged_read_all(&m, merge, baseline, &c->error) ? print_merged(c, &m) : cmd_failed(c);
    merged_fini(&m);
    return code;
}

static int run_shard(struct cmd_context *c, const struct search_options *o, struct watch *w)
{
    struct merged m = {0};
    bool good = shard_run(w->search, o, output, keep_self_contained, &c->error);
    progress_finish(&w->bar);
    good = good && merged_read_one(&m, output, o->shard_index + 1, o->known, &c->error);
    int code = good ? print_merged(c, &m) : cmd_failed(c);
    merged_fini(&m);
    return code;
}

static int run_whole(struct cmd_context *c, const struct search_options *o, struct watch *w)
{
    struct search *s = w->search;
    bool good = search_open(s, o, &c->error) && search_run(s, &c->error);
    progress_finish(&w->bar);
    if (good)
        store_note(s);
    if (c->json && good) {
        explore_result_json(s, NULL, search_exit(s));
    } else if (good || s->groups) {
        explore_result_print(c, s, NULL);
    }
    int code = good ? search_exit(s) : cmd_failed(c);
    search_close(s);
    return code;
}

/* With --seeds, a program's command stays as it is, so that each run is that of drd simulate. */
static bool command_prepare(struct test_command *test, struct words *tests, struct search_options *o, struct drd_error *e)
{
    static char model_path[PATH_MAX];
    if (!test_command_prepare(test, o->setting.command, o->stop, e))
        return false;
    if (!seeds)
        runner_go_parallel(&test->words);
    if (test->directory)
        o->typed = o->setting.command;
    if (test->directory && model && realpath(model, model_path))
        o->setting.model = model_path;
    o->setting.command = test->words.word;
    o->setting.directory = test->directory;
    o->is_go_test = o->setting.faults && runner_is_go_test(test->words.word);
    if (o->is_go_test && !seeds && runner_go_list(test->words.word, test->directory, tests) && tests->count > 1)
        o->tests = tests->word;
    return true;
}

static bool server_prepare(struct server_command *command, struct search_options *o, struct drd_error *e)
{
    if (!server.program && (server.profile || server.nodes))
        return error_set(e, DRD_EXIT_USAGE, "--%s needs --server PROGRAM", server.profile ? "profile" : "nodes");
    if (!server.program)
        return true;

    server.flags = o->setting.command;
    if (!server_command_make(command, &server, e))
        return false;
    if (!model)
        model = command->model;
    o->setting.command = command->words.word;
    o->setting.model = model;
    o->setting.faults = o->has_workload = o->is_shipped = true;
    return true;
}

static int run_search(struct cmd_context *c, const struct known *baseline)
{
    struct search s = {0};
    struct watch w = {.search = &s, .typed = c->argv};
    struct search_options o = {
        .setting = {.command = c->argv, .model = model, .faults = faults || model},
        .keep_all = keep && !strcmp(keep, "always"),
        .known = baseline,
        .resume = resume,
        .stop = cmd_catch_stop(),
        .accept = check_first_run,
        .kept = verdicts_add_result,
        .progress = show_progress,
        .context = &w};
    if (service_command()) {
        service_command_aim(&o);
        o.has_service_model = !model;
        model = o.setting.model;
    }
    o.keeps_passing = !shard && !o.keep_all;
    struct test_command test = {0};
    struct words tests = {0};
    struct server_command workload = {0};
    int code;
    if (!server_prepare(&workload, &o, &c->error) || !options_read(&o, &c->error) ||
        !command_prepare(&test, &tests, &o, &c->error))
        code = cmd_failed(c);
    else
        code = shard ? run_shard(c, &o, &w) : run_whole(c, &o, &w);
    words_fini(&workload.words);
    words_fini(&tests);
    test_command_fini(&test);
    return code;
}

static int run_explore(struct cmd_context *c)
{
    struct known file = {0};
    const struct known *baseline = known ? &file : NULL;
    int code;
    if (!service_command_prepare(c, model, true) || (known && !known_read(&file, known, &c->error)))
        code = cmd_failed(c);
    else
        code = merge ? run_merge(c, baseline) : run_search(c, baseline);
    known_fini(&file);
    return code;
}

const struct drd_command cmd_explore = {
    .name = "explore",
    .summary = "simulate a command with many seeds and group the failures",
    .positional = "[CMD [ARGUMENT...]]",
    .min = 0,
    .max = -1,
    .flags = CMD_COMMAND | CMD_JSON | CMD_DRIVES | CMD_PROBES | CMD_FOLDS,
    .options = options,
    .help = "Simulates CMD many times and explains each run. Most early runs with faults\n"
            "aim them by the nodes' roles and logs. Ctrl-C stops the search and prints the\n"
            "results so far; --resume continues it.\n"
            "\n"
            "With --server, DRD starts a cluster of that program, and runs clients and an\n"
            "operator against it. The words after -- are flags for each server.\n"
            "For any other service, CMD may be a Procfile, as for drd catch.\n"
            "\n"
            "With --faults, the tests of a Go test program take turns, and nodes that share\n"
            "its process get faults too. The tests' own checks then do not count.\n"
            "\n"
            "To use many machines, run --shard 1/N to N/N with the same options and command,\n"
            "then --merge. A shard may be killed or repeated: every run counts once.\n"
            "\n"
            "Exit status: 0 no failure, 1 failures found, 5 no test ran, 125 no run could be\n"
            "checked, a check had an error, no fault hit a node, or a shard is missing.\n",
    .run = run_explore,
};
