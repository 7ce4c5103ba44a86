/* drd probe: values that are read in a replay. */
#include "cli/cmd.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "conclude/conclude.h"
#include "conclude/guessing.h"
#include "guess/guess.h"
#include "printed/state.h"
#include "printed/watch.h"
#include "probe/probe.h"
#include "replay/replay.h"
#include "sources/probed.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "store/watch_setting.h"
#include "util/alloc.h"
#include "util/interpreter.h"
#include "util/term.h"
#include "util/text.h"
#include "util/textfile.h"
#include "views/node_names.h"
#include "views/probe_print.h"
#include "watch/option.h"

static struct {
    struct args_list nodes;
    const char *from, *to, *file;
    int64_t limit, callers;
    bool csv, guess;
} options = {.limit = 1000};

static const struct args_option rows[] = {
    {ARGS_LIST, 'n', "node", "NAME", "probe only this node (repeatable)", &options.nodes},
    {ARGS_STRING, 0, "from", "WHEN", "start at an event (n2@4711) or a time in seconds", &options.from},
    {ARGS_STRING, 0, "to", "WHEN", "stop at an event or a time", &options.to},
    {ARGS_INT, 0, "limit", "N", "print at most N rows; 0 prints all (default: 1000)", &options.limit},
    {ARGS_INT, 0, "callers", "N", "also print the function and N of its callers", &options.callers},
    {ARGS_FLAG, 0, "csv", NULL, "print CSV", &options.csv},
    {ARGS_STRING, 0, "file", "FILE", "read Raft facts with a probe file, and store them in the run", &options.file},
    {ARGS_FLAG, 0, "guess", NULL, "print a guessed probe file for your own Raft, and use it", &options.guess},
    {0},
};

static struct progress bar = {.what = "probing"};

static void bar_step(uint64_t done, uint64_t total)
{
    progress_step(&bar, done, total);
}

static bool bound_parse(const struct run_view *v, const char *option, const char *text, struct probe_bound *out,
                        struct drd_error *e)
{
    double seconds;
    if (!text)
        return true;
    if (strchr(text, '@'))
        return named_event_find(v->store, text, &out->process, &out->sequence, e);
    if (!args_duration(text, &seconds) || seconds > 1e9)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects an event such as n2@4711 or seconds such as 12.5, not '%s'",
                         option, text);
    out->time = v->begin + (uint64_t)(seconds * 1e9);
    return true;
}

static bool ranges_choose(const struct run_view *v, uint64_t *first, uint64_t *end, struct drd_error *e)
{
    struct probe_bound from = {0}, to = {.time = UINT64_MAX};
    const bool is_bounded = options.from || options.to;
    if (!bound_parse(v, "from", options.from, &from, e) || !bound_parse(v, "to", options.to, &to, e) ||
        (is_bounded && !probe_range(v, from, to, first, end, e)))
        return false;

    bool *wanted = xcalloc(v->count + 1, sizeof *wanted);
    const bool are_known = named_nodes_to_processes(v->run, &options.nodes, wanted, e);
    for (size_t i = 0; i < v->count; i++) {
        const bool is_chosen = wanted[i] || !options.nodes.count;
        if (!is_chosen || !is_bounded)
            end[i] = is_chosen ? v->process[i].events : 0;
    }
    free(wanted);
    return are_known;
}

static bool rows_show(struct cmd_context *c, const struct run_view *v, const struct print_probe *probe, size_t probes)
{
    uint64_t *range = xcalloc(2 * v->count + 1, sizeof *range);
    struct rows *found = xcalloc(v->count + 1, sizeof *found);
    const struct probe_run run = {v->store, v->process, v->count, .progress = bar_step};
    const struct rows_request request = {
        probe, probes, range, range + v->count, (size_t)options.limit, (size_t)options.callers};
    struct probe_printing printing = {v, &request, found, options.csv ? PROBE_CSV : PROBE_TEXT, .color = c->color};
    if (c->json)
        printing.format = PROBE_JSON;

    bool is_shown = ranges_choose(v, range, range + v->count, &c->error) && rows_read(&run, &request, found, &c->error);
    progress_finish(&bar);
    is_shown = is_shown && probe_print(&printing, &c->error);
    bool misses_inlined = false;
    for (size_t i = 0; i < v->count; i++)
        misses_inlined |= found[i].misses_inlined;
    if (is_shown && misses_inlined)
        cmd_warn("`after` misses the calls that the compiler inlined; build with -gcflags=-l to see them");
    if (is_shown && !printing.printed)
        is_shown = error_set(&c->error, DRD_EXIT_NOTHING,
                             "no hits in the selected events, or the condition was never true; optimized code can skip "
                             "the start of a line, so also try its function");
    if (is_shown && printing.is_cut)
        cmd_warn("stopped after %zu rows; --limit 0 prints all", printing.printed);
    for (size_t i = 0; i < v->count; i++)
        rows_fini(&found[i], probe);
    free(found);
    free(range);
    return is_shown;
}

/* A probe has a blank, a colon or a parenthesis. A bare function name is a probe only if nothing follows it. */
static bool is_run(const char *word, int count)
{
    return count > 1 && (!strpbrk(word, " :(") || !access(word, F_OK));
}

static bool print_statements(struct cmd_context *c)
{
    const int skipped = is_run(c->argv[0], c->argc);
    const size_t probes = (size_t)(c->argc - skipped);
    struct print_probe *probe = xcalloc(probes, sizeof *probe);
    struct run_view v;
    bool is_done = true;
    for (size_t i = 0; is_done && i < probes; i++)
        is_done = print_probe_parse(&probe[i], c->argv[(size_t)skipped + i], &c->error);
    is_done = is_done && run_view_open(&v, skipped ? c->argv[0] : NULL, &c->error);
    if (is_done) {
        is_done = rows_show(c, &v, probe, probes);
        run_view_close(&v);
    }
    for (size_t i = 0; i < probes; i++)
        print_probe_fini(&probe[i]);
    free(probe);
    return is_done;
}

/* A guess or a probe file that fits no program may have been meant for a program that is missing. */
static void missing_program_blame(const struct probe_request *r, struct drd_error *e)
{
    if (e->exit_code != DRD_EXIT_NOTHING && e->exit_code != DRD_EXIT_CANNOT)
        return;

    for (size_t i = 0; i < r->processes; i++) {
        const struct store_process *p = &r->process[i];
        struct drd_error obstacle = {0};
        if (!p->number || store_process_is_helper(p))
            continue;
        if (!replay_is_possible(run_of(r->store, NULL), p->number, &obstacle) && obstacle.is_file_missing) {
            obstacle.exit_code = e->exit_code;
            error_copy(e, &obstacle);
            return;
        }
    }
}

static bool facts_read(struct probe_request *r, struct drd_error *e)
{
    struct probe_summary s = {0};
    char *text = options.guess ? guessing_shared_text(r->store) : textfile_read(options.file, DRD_EXIT_USAGE, e);
    if (own_probes_is_watched(text)) {
        free(text);
        return error_set(e, DRD_EXIT_USAGE, "%s: " WATCH_FILE_ADVICE, options.file);
    }
    const bool is_usable = text || (options.guess && probe_guess(r, 1, &text, e));
    r->name = options.guess ? OWN_PROBES_GUESS : options.file;
    r->text = text;
    r->keeps_origins = true;
    if (text && options.guess)
        fputs(text, stdout);
    bool is_read = is_usable && probe_apply(r, &s, e);
    if (!is_read && (!is_usable || !probe_has_file(r, PROBE_NEEDS_LINK, NULL)))
        missing_program_blame(r, e);
    if (is_read && derived_is_temporary(r->store))
        is_read = error_set(e, DRD_EXIT_CANNOT, "%s is not writable, or a replay failed, so it cannot keep the facts",
                            store_path(r->store));
    progress_finish(&bar);
    free(text);
    if (is_read && !s.nodes)
        return error_set(e, DRD_EXIT_NOTHING, "%s fits the program, but no node was seen", r->name);
    if (is_read && s.warning.exit_code)
        fprintf(stderr, "drd: warning: %s\n", s.warning.message);
    if (is_read)
        fprintf(stderr, "drd: stored %zu facts of %zu node%s in %zu cluster%s; next: drd explain\n", s.facts, s.nodes,
                text_plural(s.nodes), s.clusters, text_plural(s.clusters));
    return is_read;
}

/* Prints the fields that the hooks of --watch-state have read. False: they found no node. */
static bool watched_print(struct store *s)
{
    state_derive(s);
    if (!state_summary_load(s).is_watched)
        return false;
    char *file = store_fact_text(s, WATCH_FILE_FACT);
    for (char *rest = file, *line; (line = strsep(&rest, "\n")) && *line;) {
        text_plain(line, stdout);
        putchar('\n');
    }
    free(file);
    return true;
}

static bool has_watchable_process(const struct run_view *v)
{
    for (size_t i = 0; i < v->count; i++) {
        if (interpreter_is_watchable(v->process[i].exe))
            return true;
    }
    return false;
}

/* Python and Java have no guess from a replay. */
static void watch_advise(const struct run_view *v, struct drd_error *e)
{
    if (e->exit_code != DRD_EXIT_NOTHING || !has_watchable_process(v))
        return;
    const struct drd_error why = *e;
    *e = (struct drd_error){0};
    error_set(e, why.exit_code, "%s; %s", why.message,
              watch_setting_is_carried(v->store) ? "--watch-state found no node either, and drd explain says why"
                                                 : "for Python or Java, make a new run with --watch-state");
}

static bool file_apply(struct cmd_context *c)
{
    struct run_view v;
    if (!run_view_open(&v, c->argc ? c->argv[0] : NULL, &c->error))
        return false;
    const bool is_watched = options.guess && watch_setting_is_carried(v.store) && watched_print(v.store);
    const bool is_read =
        is_watched || facts_read(&(struct probe_request){v.store, v.process, v.count, .progress = bar_step}, &c->error);
    if (!is_read && options.guess)
        watch_advise(&v, &c->error);
    run_view_close(&v);
    return is_read;
}

static bool file_print(struct cmd_context *c)
{
    struct run_view v;
    if (!run_view_open(&v, c->argc ? c->argv[0] : NULL, &c->error))
        return false;
    bool is_printed = watch_setting_is_carried(v.store) && watched_print(v.store);
    if (!is_printed && conclusion_prepare(v.run, &c->error)) {
        char *text = probe_text_in_use(v.store), *name = store_fact_text(v.store, PROBED_FACT);
        is_printed =
            text || error_set(&c->error, DRD_EXIT_NOTHING, "this run uses no probe file; --guess prints a guessed one");
        if (text) {
            fputs(text, stdout);
            fprintf(stderr, "drd: this run uses %s\n", probed_is_guessed(v.store) ? "DRD's guess" : name);
        }
        free(text);
        free(name);
    }
    run_view_close(&v);
    return is_printed;
}

static bool has_probes(const struct cmd_context *c)
{
    const bool is_only_run =
        c->argc == 1 && !strchr(c->argv[0], ' ') && (strstr(c->argv[0], ".drd") || *c->argv[0] == '@');
    return c->argc && !is_only_run;
}

static bool usage_check(const struct cmd_context *c, struct drd_error *e)
{
    const bool has_row_options =
        options.csv || c->json || options.from || options.to || options.nodes.count || options.callers;
    if (options.file || options.guess)
        return (!has_row_options && c->argc <= 1 && !(options.file && options.guess)) ||
               error_set(e, DRD_EXIT_USAGE, "--%s takes only a run", options.file ? "file" : "guess");
    if (options.csv && c->json)
        return error_set(e, DRD_EXIT_USAGE, "--csv cannot be used with --json");
    if (options.limit < 0 || options.callers < 0)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects a number from 0 up", options.limit < 0 ? "limit" : "callers");
    return has_probes(c) || !has_row_options ||
           error_set(e, DRD_EXIT_USAGE, "expected a probe, such as 'raft.go:812 r.currentTerm'");
}

static int run_probe(struct cmd_context *c)
{
    if (!usage_check(c, &c->error))
        return cmd_failed(c);
    bool is_done;
    if (options.file || options.guess)
        is_done = file_apply(c);
    else
        is_done = has_probes(c) ? print_statements(c) : file_print(c);
    return is_done ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_probe = {
    .name = "probe",
    .summary = "print values from inside the recorded programs",
    .positional = "[RUN] [PROBE...]",
    .max = -1,
    .flags = CMD_JSON | CMD_DRIVES | CMD_WAITS,
    .options = rows,
    .help = "Replays the run and prints one row each time a node passes a line or calls a\n"
            "function. The programs are not changed or built again.\n"
            "\n"
            "  drd probe 'raft.go:812 r.currentTerm, args.Term if args.Term < r.currentTerm'\n"
            "  drd probe 'after (*Raft).persistVote term, candidate, result'\n"
            "\n"
            "Without a probe, prints the probe file with which DRD reads the run's nodes.\n"
            "Needs Go, or C, C++ or Rust with debug information, on x86-64.\n",
    .run = run_probe,
};
