#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <wordexp.h>

#include "cli/cmd.h"
#include "gdb/gdb_answers.h"
#include "gdb/replay_decision.h"
#include "store/machine.h"
#include "store/mask.h"
#include "store/refs.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/term.h"
#include "util/text.h"
#include "views/node_names.h"
#include "views/replay_print.h"
#include "views/run_view.h"

static struct {
    struct args_list nodes;
    const char *until, *gdb_args, *dlv_args, *listen;
    int64_t jobs, timeout;
    bool gdb, dlv, serve, echo, force, verbose;
} option;

static const struct args_option options[] = {
    { ARGS_LIST, 'n', "node", "NODE", "replay only this node, including restarts (repeatable)", &option.nodes },
    { ARGS_STRING, 'u', "until", "EVENT", "stop the event's node just before the event", &option.until },
    { ARGS_FLAG, 'g', "gdb", NULL, "start gdb at that event, or at the start of the node", &option.gdb },
    { ARGS_STRING, 0, "gdb-args", "WORDS", "pass more arguments to gdb", &option.gdb_args },
    { ARGS_FLAG, 0, "dlv", NULL, "start delve instead of gdb", &option.dlv },
    { ARGS_STRING, 0, "dlv-args", "WORDS", "pass more arguments to delve", &option.dlv_args },
    { ARGS_FLAG, 0, "serve", NULL, "offer the GDB remote protocol to another debugger", &option.serve },
    { ARGS_STRING, 0, "listen", "ADDRESS", "serve on a loopback port, a socket's path, or - for a pipe", &option.listen },
    { ARGS_INT, 'j', "jobs", "N", "replay N programs at a time (default: processors + 1)", &option.jobs },
    { ARGS_SECONDS, 0, "timeout", "SECONDS",
      "treat a program as hung after this long without progress (default: 30)", &option.timeout },
    { ARGS_FLAG, 0, "echo", NULL, "show the nodes' stdout and stderr", &option.echo },
    { ARGS_FLAG, 0, "force", NULL, "continue if a program or library has changed", &option.force },
    { ARGS_FLAG, 'v', "verbose", NULL, "print one line per process", &option.verbose },
    { 0 },
};

/* One replay as this command knows it. */
struct job {
    const struct run *run;
    bool *wanted;
    struct replay_options replay;
    struct progress progress;
    uint64_t total; /* events */
    wordexp_t words; /* of --gdb-args */
    struct gdb_answers *answers;
    struct step_at until;
};

static bool debugs(void)
{
    return option.gdb || option.dlv || option.serve || option.listen;
}

static bool want_node(struct job *job, const char *node, struct drd_error *e)
{
    struct named_nodes named = {0};
    if (!named_nodes_add(job->run->store, node, &named, e))
        return error_wrap(e, "%s", store_path(job->run->store));
    for (size_t i = 0; i < job->run->processes; i++)
        job->wanted[i] |= named_nodes_have(&named, &job->run->process[i]);
    free(named.item);
    return true;
}

static bool want_event(struct job *job, const char *event, struct drd_error *e)
{
    if (!named_step_find(job->run->store, event, &job->until, e))
        return false;
    job->replay.until_process = job->until.process;
    job->replay.until = job->until.sequence;
    for (size_t i = 0; i < job->run->processes; i++)
        job->wanted[i] |= job->run->process[i].number == job->replay.until_process;
    return true;
}

/* gdb without an event: at the first thing the one wanted process does. */
static bool want_start(struct job *job, struct drd_error *e)
{
    size_t found = 0;
    for (size_t i = 0; i < job->run->processes; i++)
        if (job->wanted[i] && job->run->process[i].events && ++found)
            job->replay.until_process = job->run->process[i].number;
    job->replay.until = 1; /* 0 is the record of the start itself */
    return found == 1 || error_set(e, DRD_EXIT_USAGE, "a debugger needs one process: name an event with --until, as in RUN:n1@317");
}

static bool choose(struct job *job, const char *event, struct drd_error *e)
{
    job->wanted = xcalloc(job->run->processes, sizeof *job->wanted);
    bool all = !option.nodes.count && !*event;
    for (size_t i = 0; i < job->run->processes; i++)
        job->wanted[i] = all;
    for (size_t i = 0; i < option.nodes.count; i++)
        if (!want_node(job, option.nodes.item[i], e))
            return false;
    if (*event && !want_event(job, event, e))
        return false;
    if (debugs() && *event)
        for (size_t i = 0; i < job->run->processes; i++)
            job->wanted[i] = job->run->process[i].number == job->replay.until_process;
    return !debugs() || *event || want_start(job, e);
}

static void show_progress(void *context, uint64_t events)
{
    struct job *job = context;
    progress_step(&job->progress, events, job->total);
}

static void show_listening(void *context, const char *address, const char *program)
{
    (void)context;
    fprintf(stderr, "drd: listening on %s; the program is ", address);
    text_plain(program, stderr);
    fputc('\n', stderr);
}

static void answer(void *context, struct debugger *d, const char *request, FILE *out)
{
    gdb_answers_give(((struct job *)context)->answers, d, request, out);
}

static bool debug(struct job *job, bool has_event, struct drd_error *e)
{
    static char *none[] = { NULL };
    const char *words = option.dlv ? option.dlv_args : option.gdb_args;
    if ((option.gdb || option.dlv) && (option.serve || option.listen))
        return error_set(e, DRD_EXIT_USAGE, "--serve cannot be combined with --gdb or --dlv");
    if (words && wordexp(words, &job->words, WRDE_NOCMD))
        return error_set(e, DRD_EXIT_USAGE, "--%s-args cannot be split into words", option.dlv ? "dlv" : "gdb");
    struct debugger_options debugger = {
        .client = option.gdb ? DEBUGGER_GDB : DEBUGGER_SERVER, .words = job->words.we_wordv ? job->words.we_wordv : none,
        .address = option.listen ? option.listen : "0", .process = job->replay.until_process, .event = job->replay.until,
        .echo = option.echo, .force = option.force, .patience = (unsigned)option.timeout,
        .notice = cmd_warn_line, .listening = show_listening, .answer = answer, .context = job,
    };
    if (option.dlv) /* also after --gdb, so that it can be added to a command that drd explain printed */
        debugger.client = DEBUGGER_DELVE;
    struct debugger_decision decision;
    const struct run_view view = {.store = job->run->store, .run = job->run, .process = job->run->process,
                                  .count = job->run->processes};
    if (has_event)
        replay_decision_aim(job->run, &job->until, &debugger, &decision);
    else if (!option.nodes.count)
        replay_decision_suggest(job->run, debugger.process);
    if (job->until.part && !debugger.decision && !replay_step_aim(&view, &job->until, &debugger, &decision, e))
        return false;
    job->answers = gdb_answers_create(job->run, debugger.process);
    return debugger_run(job->run, &debugger, e);
}

static bool prepare(struct job *job, const char *path, const char *event, struct drd_error *e)
{
    if (option.jobs < 0 || option.jobs > 1024 || option.timeout < 0 || option.timeout > 86400)
        return error_set(e, DRD_EXIT_USAGE, "--jobs must be from 1 to 1024, and --timeout from 1 to 86400");
    job->run = run_view_snapshot(path, e) ? run_open(path, e) : NULL;
    if (!job->run || !choose(job, event, e))
        return false;
    if (!job->run->processes)
        return error_set(e, DRD_EXIT_NOTHING, "%s: no process was recorded", path);
    for (size_t i = 0; i < job->run->processes; i++)
        job->total += job->wanted[i] && job->run->process[i].number ? job->run->process[i].events : 0;
    char word[PATH_MAX];
    if (!job->total && !machine_runs(job->run->store, e))
        return error_wrap(e, "%s", path);
    if (!job->total)
        return error_set(e, DRD_EXIT_NOTHING,
                         "%s: no events to replay; if its recorder was killed, run drd fsck --repair %s", path,
                         text_shell_word(path, word, sizeof word));
    job->replay.wanted = job->wanted;
    job->replay.echo = option.echo;
    job->replay.force = option.force;
    job->replay.jobs = (unsigned)option.jobs;
    job->replay.patience = (unsigned)option.timeout;
    job->replay.progress = show_progress;
    job->replay.notice = cmd_warn_line;
    job->replay.context = job;
    job->progress.what = "replaying";
    return true;
}

static void warn_of_masked(struct store *s)
{
    char names[256];
    if (!mask_missing(s, names, sizeof names))
        return;
    fflush(stdout);
    cmd_warn("the replay may depend on masked variables (%s); set them to their recorded values and replay again", names);
}

static bool drive(struct job *job, struct cmd_context *c, const char *path, int *code)
{
    char id[REFS_ID + 1], unrecorded[1024] = "";
    struct replay *r = replay_create(job->run, &job->replay, &c->error);
    uint64_t start = monotonic_ns();
    bool ok = r && replay_run(r, &c->error);
    progress_finish(&job->progress);
    store_fact(job->run->store, "unrecorded", unrecorded, sizeof unrecorded);
    struct replay_print print = {
        .process = job->run->process, .count = job->run->processes, .replay = r, .run = refs_name(path, id),
        .duration = monotonic_ns() - start, .verbose = option.verbose, .unrecorded = unrecorded,
    };
    if (ok && option.echo && replay_echo_is_open(r))
        putchar('\n');
    if (ok)
        (c->json ? replay_print_json : replay_print_text)(&print);
    *code = ok ? replay_verdict(r) : DRD_EXIT_OK;
    if (!ok || (*code != DRD_EXIT_OK && *code != DRD_EXIT_UNKNOWN))
        warn_of_masked(job->run->store);
    replay_destroy(r);
    return ok;
}

static void job_fini(struct job *job)
{
    free(job->wanted);
    gdb_answers_destroy(job->answers);
    if (job->words.we_wordv)
        wordfree(&job->words);
    run_close(&job->run);
}

/* RUN:n1 is RUN with --node n1, RUN:n1@317 is RUN@n1@317. */
static const char *take_node(const char *word, char plain[PATH_MAX])
{
    static const char *node;
    const char *colon = refs_node_colon(word);
    if (!colon || strlen(word) + 2 > PATH_MAX)
        return word;
    bool event = strchr(colon, '@');
    snprintf(plain, PATH_MAX, "%.*s%s%s", colon == word ? 1 : (int)(colon - word), colon == word ? "@" : word, event ? "@" : "",
             event ? colon + 1 : "");
    if (!event) {
        node = colon + 1;
        option.nodes = (struct args_list){ &node, 1 };
    }
    return plain;
}

static int run(struct cmd_context *c)
{
    char name[PATH_MAX], path[PATH_MAX], event[PATH_MAX], plain[PATH_MAX];
    struct job job = { 0 };
    int code = DRD_EXIT_OK;
    if (!refs_split(c->argc ? take_node(c->argv[0], plain) : "@", name, event, &c->error) || !refs_resolve(name, path, &c->error))
        return cmd_failed(c);
    if (option.until)
        snprintf(event, sizeof event, "%s", option.until);
    bool ok = prepare(&job, path, event, &c->error) && (debugs() ? debug(&job, *event, &c->error) : drive(&job, c, path, &code));
    job_fini(&job);
    return ok ? code : cmd_failed(c);
}

const struct drd_command cmd_replay = {
    .name = "replay",
    .summary = "replay a run, and check it or debug it",
    .positional = "[RUN[:NODE][@EVENT]]",
    .max = 1,
    .flags = CMD_JSON | CMD_DRIVES,
    .options = options,
    .help = "Starts each process again and gives it the recorded inputs. The process uses no\n"
            "real socket, file or clock. DRD compares everything that it sends and writes\n"
            "with the recording, and stops at the first difference.\n"
            "\n"
            "If the event is that of a node's wrong decision, a debugger stops at the line\n"
            "that drd explain shows.\n"
            "\n"
            "In gdb: drd-event, drd-next [KIND], drd-back [KIND], drd-goto EVENT,\n"
            "drd-message, drd-chain, drd-watch, drd-finish. reverse-continue, reverse-next\n"
            "and watchpoints work too.\n"
            "\n"
            "Exit status: 0 identical, 1 diverged, 2 not verified because a preemption was\n"
            "inexact, 125 cannot be replayed, 128 no such run, node or event.\n",
    .run = run,
};
