#include "cli/cmd.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "launch/service_command.h"
#include "cache/verdicts.h"
#include "doc/fold.h"
#include "explore/simulator.h"
#include "jvm/option.h"
#include "probe/probe.h"
#include "replay/allowance.h"
#include "replay/confine.h"
#include "store/own_probes.h"
#include "store/states_option.h"
#include "util/guard.h"
#include "util/installed.h"
#include "util/secret.h"
#include "util/term.h"
#include "util/text.h"
#include "util/wait_line.h"
#include "util/version.h"
#include "verdict/verdict.h"
#include "watch/option.h"

/* What the common options set; there is one command in one program. */
static struct {
    bool help, version, json, no_pager, jvm, states, all;
    const char *color, *probes, *jvm_probes;
    bool watch_state;
} common = { .color = "auto" };

const struct args_option cmd_common_options[] = {
    { ARGS_FLAG, 'h', "help", NULL, "print this help", &common.help },
    { ARGS_CHOICE, 0, "color", "auto|always|never", "use colors (default: auto, which respects NO_COLOR and FORCE_COLOR)", &common.color },
    { 0 },
};
const struct args_option cmd_json_options[] = {
    { ARGS_FLAG, 0, "json", NULL, "print JSON (docs/scripts.md)", &common.json },
    { 0 },
};
const struct args_option cmd_pager_options[] = {
    { ARGS_FLAG, 0, "no-pager", NULL, "do not start a pager", &common.no_pager },
    { 0 },
};

static const struct args_option probes_options[] = {
    { ARGS_STRING, 0, "probes", "FILE", "check your own Raft with this probe file (default: drd.probes in the project)", &common.probes },
    { ARGS_FLAG, 0, "states", NULL, "compare the data of the nodes, and count a difference as a failure", &common.states },
    { 0 },
};

static const struct args_option hook_options[] = {
    { ARGS_FLAG, 0, "watch-state", NULL, "read the state of your own Raft in Python or Java, with a hook", &common.watch_state },
    { ARGS_FLAG, 0, "jvm", NULL, "check SOFAJRaft and Ratis, with an agent in each JVM", &common.jvm },
    { ARGS_STRING, 0, "jvm-probes", "FILE", "like --jvm, with your own probe file", &common.jvm_probes },
    { 0 },
};

const struct drd_command *cmd_find(const char *name)
{
    for (size_t i = 0; i < cmd_count; i++)
        if (!strcmp(cmd_table[i]->name, name))
            return cmd_table[i];
    return NULL;
}

/* These commands make runs from the user's command. */
static bool makes_runs(const struct drd_command *command)
{
    return (command->flags & CMD_COMMAND) && (command->flags & CMD_PROBES);
}

void cmd_options(const struct drd_command *command, const struct args_option *tables[ARGS_TABLES + 1])
{
    if (command->options)
        *tables++ = command->options;
    if (makes_runs(command))
        *tables++ = service_options;
    if (command->flags & CMD_PROBES)
        *tables++ = probes_options;
    if (makes_runs(command))
        *tables++ = hook_options;
    if (command->flags & CMD_JSON)
        *tables++ = cmd_json_options;
    if (command->flags & CMD_PAGER)
        *tables++ = cmd_pager_options;
    *tables++ = cmd_common_options;
    if (command->hidden)
        *tables++ = command->hidden;
    *tables = NULL;
}

int cmd_failed(struct cmd_context *c)
{
    return c->error.exit_code ? c->error.exit_code : DRD_EXIT_FATAL;
}

static volatile int stop;

static void stop_now(int signal)
{
    stop = signal;
}

const volatile int *cmd_catch_stop(void)
{
    const struct sigaction act = {.sa_handler = stop_now};
    sigaction(SIGINT, &act, NULL);
    sigaction(SIGTERM, &act, NULL);
    return &stop;
}

static int unknown_command(const char *name)
{
    const char *nearest = NULL;
    size_t best = 3; /* two slips at most */
    for (size_t i = 0; i < cmd_count; i++) {
        size_t d = text_distance(name, cmd_table[i]->name);
        if (d < best && d < strlen(name)) {
            best = d;
            nearest = cmd_table[i]->name;
        }
    }
    fputs("drd: '", stderr);
    text_plain(name, stderr);
    fputs("' is not a drd command", stderr);
    if (nearest)
        fprintf(stderr, "; did you mean '%s'?\n", nearest);
    else
        fprintf(stderr, "; 'drd help --all' lists them\n");
    return DRD_EXIT_USAGE;
}

static void print_overview(FILE *out)
{
    const struct cmd_group *group = cmd_groups;
    fputs("drd: a deterministic replay debugger for Raft clusters\n\nusage: drd COMMAND [OPTION]... [ARGUMENT]...\n", out);
    bool is_shown = false;
    size_t hidden = 0;
    for (size_t i = 0; i < cmd_count; i++) {
        if (group->first == cmd_table[i]) {
            is_shown = common.all || !group->is_hidden;
            if (is_shown)
                fprintf(out, "\n%s\n", group->title);
            group++;
        }
        if (is_shown)
            fprintf(out, "  %-10s %s\n", cmd_table[i]->name, cmd_table[i]->summary);
        hidden += !is_shown;
    }
    fputs("\nRun 'drd COMMAND --help' for details. docs/scripts.md lists the exit codes.\n", out);
    if (hidden)
        fprintf(out, "'drd help --all' lists %zu more commands.\n", hidden);
}

static void print_help(const struct drd_command *command)
{
    printf("drd %s: %s\n\nusage: drd %s [OPTION]...%s%s\n\n%s\n", command->name, command->summary, command->name,
           *command->positional ? " " : "", command->positional, command->help);
    const struct args_option *tables[ARGS_TABLES + 1];
    cmd_options(command, tables);
    for (size_t i = 0; tables[i] && tables[i] != command->hidden; i++)
        args_help(tables[i], stdout);
    if (command->hidden && common.all) {
        puts("\nOther names of options, and options that DRD passes to its own reruns:");
        args_help(command->hidden, stdout);
    }
}

static const char missing_advice[] =
    "\n"
    "A replay runs the recorded programs again, so it needs that file.\n"
    "drd log, show and sql still work on this run. drd explain, blame and report\n"
    "use what the run holds, but cannot add source lines or probes' values to it.\n"
    "\n"
    "To get a run that replays, do one of these:\n"
    "  - Record your own run on this machine: drd record -- COMMAND\n"
    "  - Ask for a pack from the machine that recorded this run: drd pack RUN\n"
    "  - Put the same build of the file back at that path.\n";

/* The error as one line, whatever stands in it. */
static void print_error(const struct drd_error *e)
{
    if (!*e->message)
        return;
    fputs("drd: ", stderr);
    text_plain(e->message, stderr);
    putc('\n', stderr);
}

static int usage_error(const struct drd_command *command, const struct drd_error *e)
{
    fprintf(stderr, "drd %s: ", command->name);
    text_plain(e->message, stderr);
    fprintf(stderr, " (see 'drd %s --help')\n", command->name);
    return DRD_EXIT_USAGE;
}

static bool count_matches(const struct cmd_context *c, struct drd_error *e)
{
    const struct drd_command *command = c->command;
    if (c->argc < command->min)
        return error_set(e, DRD_EXIT_USAGE, "too few arguments; expected %s", command->positional);
    if (command->max >= 0 && c->argc > command->max)
        return error_set(e, DRD_EXIT_USAGE, "unexpected argument '%s'", c->argv[command->max]);
    return true;
}

/* A hook reads its file while the program runs, and a replay reads any other file. */
static bool probe_file_check(struct drd_error *e)
{
    struct own_probes own;
    own_probes_find_watched(&own);
    const bool is_watched = own.text != NULL;
    free(own.text);
    if (is_watched && !common.watch_state)
        return error_set(e, DRD_EXIT_USAGE, "%s: " WATCH_FILE_ADVICE, common.probes);
    if (!is_watched && common.watch_state)
        return error_set(e, DRD_EXIT_USAGE, "%s: a file for --watch-state must begin with the line " OWN_PROBES_WATCHED,
                         common.probes);
    if (is_watched)
        return true;

    own_probes_find(NULL, &own);
    const bool is_right = probe_text_check(common.probes, own.text, e);
    free(own.text);
    return is_right;
}

/* A mistake in the file shows before any run is made. */
static bool probes_choose(const struct drd_command *command, struct drd_error *e)
{
    if ((common.jvm || common.jvm_probes) && !jvm_agent_enable(common.jvm_probes, e))
        return false;
    if (common.states)
        states_option_choose();
    if (common.probes && !(own_probes_choose(common.probes, e) && probe_file_check(e)))
        return false;
    if (!common.probes && (command->flags & CMD_PROBES) && !own_probes_check_project(e))
        return false;
    return !common.watch_state || watch_enable(NULL, e);
}

/* A search of a plain JVM delays its lines, if DRD has the agent. A test runner adds the agent itself. */
static void java_lines_choose(const struct cmd_context *c)
{
    const bool searches = text_is(c->command->name, "explore") || text_is(c->command->name, "catch");
    if (searches && c->argc && text_is(text_base_name(c->argv[0]), "java"))
        jvm_lines_enable(c->argv, &(struct drd_error){0});
}

static int run(struct cmd_context *c)
{
    c->json = common.json;
    if ((c->command->flags & CMD_PAGER) && !common.json && !common.no_pager)
        pager_start();
    c->color = term_color(stdout, common.color);
    if (c->command->flags & CMD_WAITS)
        wait_line_start(c->command->name);
    if ((c->command->flags & CMD_FOLDS) && !c->json && verdict_width())
        stdout = fold_open(stdout, verdict_width()); /* Secrets are masked first, while they are whole. */
    guard_standard(c->color);
    secret_filter_standard();
    if (c->json)
        guard_pass_data();
    bool can_run = !(c->command->flags & CMD_DRIVES) || installed_drives(&c->error);
    can_run = can_run && allowance_variable_check(&c->error) && probes_choose(c->command, &c->error);
    if (can_run)
        java_lines_choose(c);
    int code = can_run ? c->command->run(c) : cmd_failed(c);
    if (!c->error.exit_code)
        verdicts_keep(stop || tracer_interruption());
    wait_line_stop();
    if (tracer_interruption()) { /* Most analyses go on without the result of their replay. */
        code = 128 + tracer_interruption();
        error_set(&c->error, (enum drd_exit)code, "interrupted by SIG%s", sigabbrev_np(tracer_interruption()));
    }
    print_error(&c->error);
    if (c->error.is_file_missing)
        fputs(missing_advice, stderr);
    return code;
}

static int run_command(const struct drd_command *command, int argc, char **argv)
{
    struct cmd_context c = { .command = command, .argc = argc, .argv = argv };
    const struct args_option *tables[ARGS_TABLES + 1];
    cmd_options(command, tables);
    for (int i = argc; --i > 0;) /* before the parser reorders the words */
        c.dashed = strcmp(argv[i], "--") ? c.dashed : argc - 1 - i;
    if (!args_parse(tables, command->flags & CMD_COMMAND, &c.argc, &c.argv, &c.error))
        return usage_error(command, &c.error);
    if (makes_runs(command) && !service_command_parse(&c, tables))
        return usage_error(command, &c.error);
    c.dashed = c.dashed < c.argc ? c.dashed : c.argc; /* "--" may have been the value of an option */
    if (common.help) {
        print_help(command);
        return DRD_EXIT_OK;
    }
    secrets_note(command->flags & CMD_COMMAND ? c.argv : c.argv + c.argc - c.dashed);
    if (!count_matches(&c, &c.error))
        return usage_error(command, &c.error);
    return run(&c);
}

/* A full disk shows when stdout is flushed, once for every command. */
static int flush_output(int code)
{
    const bool failed = fflush(stdout) || ferror(stdout);
    const int error = guard_output_error() ?: errno;
    if (failed && error != EPIPE) {
        fprintf(stderr, "drd: cannot write to stdout: %s\n", strerror(error));
        code = DRD_EXIT_FATAL;
    }
    secret_flush_standard();
    pager_finish();
    return code;
}

static int dispatch(int argc, char **argv)
{
    const char *name = argc > 1 ? argv[1] : "help";
    if (!strcmp(name, "--help") || !strcmp(name, "-h"))
        name = "help";
    if (!strcmp(name, "--version") || !strcmp(name, "-V")) {
        printf("drd %s\n", version_full());
        return DRD_EXIT_OK;
    }
    if (*name == '-') {
        guard_standard(false);
        fprintf(stderr, "drd: unknown option '%s'; 'drd help' lists the commands\n", name);
        return DRD_EXIT_USAGE;
    }
    const struct drd_command *command = cmd_find(name);
    if (!command)
        return unknown_command(name);
    return argc > 1 ? run_command(command, argc - 1, argv + 1) : run_command(command, 1, (char *[]){ "help", NULL });
}

/* Runs in a process that a search has forked. Its output is already set up, and so are its probes. */
static int simulate_forked(int argc, char **argv)
{
    struct cmd_context c = { .command = cmd_find(argv[0]), .argc = argc, .argv = argv };
    const struct args_option *tables[ARGS_TABLES + 1];
    cmd_options(c.command, tables);
    int code = args_parse(tables, true, &c.argc, &c.argv, &c.error) ? c.command->run(&c) : cmd_failed(&c);
    print_error(&c.error);
    fflush(stderr);
    secret_flush_standard();
    return code;
}

int cmd_main(int argc, char **argv)
{
    explore_simulate_by(simulate_forked);
    confine_warn_by(cmd_warn_text);
    return flush_output(dispatch(argc, argv));
}

static int run_help(struct cmd_context *c)
{
    if (!c->argc) {
        print_overview(stdout);
        return DRD_EXIT_OK;
    }
    const struct drd_command *command = cmd_find(c->argv[0]);
    if (!command)
        return unknown_command(c->argv[0]);
    print_help(command);
    return DRD_EXIT_OK;
}

static const struct args_option help_options[] = {
    { ARGS_FLAG, 'a', "all", NULL, "also list the hidden commands, or the hidden options of COMMAND", &common.all },
    { 0 },
};

const struct drd_command cmd_help = {
    .name = "help",
    .summary = "list the commands, or describe one",
    .positional = "[COMMAND]",
    .max = 1,
    .flags = CMD_PAGER,
    .options = help_options,
    .help = "Lists the main commands. With COMMAND, prints the same as 'drd COMMAND --help'.\n",
    .run = run_help,
};
