/* drd diff: two runs, or the logs of two nodes, compared by what they mean for Raft. */
#include "cli/cmd.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conclude/conclude.h"
#include "store/live.h"
#include "store/passed.h"
#include "util/term.h"
#include "util/text.h"
#include "util/version.h"
#include "views/diff_changes.h"
#include "cli/diff_runs.h"
#include "views/diff_screen.h"
#include "cli/diff_with.h"
#include "views/log_kinds.h"
#include "views/node_names.h"
#include "views/run_view.h"

#define SCREEN 60 /* lines */

static struct {
    bool stat, verbose;
    const char *with;
    int64_t context;
    struct args_list nodes, kinds, ignored;
} options = {.context = -1};

static const struct args_option rows[] = {
    {ARGS_FLAG, 0, "stat", NULL, "count the differences by node and kind", &options.stat},
    {ARGS_INT, 'U', "unified", "N", "show all differences, with N lines of context", &options.context},
    {ARGS_LIST, 'n', "node", "NAME", "compare only this node (repeatable)", &options.nodes},
    {ARGS_LIST, 'k', "kind", "KIND", "compare only this kind of event (repeatable)", &options.kinds},
    {ARGS_LIST, 0, "ignore", "KIND|FIELD", "ignore a kind, or term, index, content or peer", &options.ignored},
    {ARGS_STRING, 'w', "with", "BINARY", "repeat a run with another build of its program or of a shared library",
     &options.with},
    {ARGS_FLAG, 'v', "verbose", NULL, "list all changed functions that ran", &options.verbose},
    {0},
};

/* One side: a run, and perhaps one node of it. */
struct side {
    struct run_view view;
    struct diff_run *run;
    struct conclusion conclusion;
    char node[RAFT_NODE_NAME]; /* "" the whole run */
    char id[REFS_ID + 1];
    char command[128], started[64], version[VERSION_SIZE], state[32];
};

static void fact(const struct side *s, const char *key, char *out, size_t size)
{
    if (!store_fact(s->view.store, key, out, size))
        *out = '\0';
}

/* RUN:NODE in two, unless there is a file of that name. */
static void split_node(const char *word, char run[PATH_MAX], char node[RAFT_NODE_NAME])
{
    const char *colon = refs_node_colon(word);
    *node = '\0';
    snprintf(run, PATH_MAX, "%s", word);
    if (!colon || strlen(colon) > RAFT_NODE_NAME)
        return;
    snprintf(run, PATH_MAX, "%.*s", (int)(colon - word), word);
    snprintf(node, RAFT_NODE_NAME, "%s", colon + 1);
    if (!*run)
        snprintf(run, PATH_MAX, "@");
}

static bool check_state(struct side *s, struct drd_error *e)
{
    if (strcmp(s->state, "recording") == 0)
        return error_set(e, DRD_EXIT_CANNOT,
                         "%s is not finished: wait for the recording to end, or run 'drd fsck --repair'", s->view.path);
    if (strcmp(s->state, "complete") != 0 && !live_is_copied(s->view.path))
        cmd_warn("%s is incomplete: recording stopped while processes were still running", s->view.path);
    return true;
}

static bool side_open(struct side *s, const char *word, struct drd_error *e)
{
    char run[PATH_MAX];
    split_node(word, run, s->node);
    if (!run_view_open(&s->view, run, e))
        return false;
    fact(s, "command", s->command, sizeof s->command);
    fact(s, "started", s->started, sizeof s->started);
    fact(s, "drd_version", s->version, sizeof s->version);
    fact(s, "state", s->state, sizeof s->state);
    return check_state(s, e);
}

static bool sides_read(struct side side[2], struct comparison *both, bool is_json, struct drd_error *e)
{
    for (int i = 0; i < 2; i++) {
        struct compared_run *r = &both->side[i];
        r->run = *side[i].view.run;
        r->conclusion = &side[i].conclusion;
        side[i].run = &r->events;
    }
    comparison_begin(both);
    const struct conclusion_effort effort = {.probing =
                                                 both->setup.are_twins ? PROBING_FOR_APPLIES : PROBING_FOR_READS};
    const struct conclusion_request request = {FOR_STATUS, &effort, .expects_steps = true};
    for (int i = 0; i < 2; i++) {
        if (!conclusion_read(&side[i].conclusion, &both->side[i].run, &request, e))
            return error_wrap(e, "%s", side[i].view.path);
    }
    const bool is_read = comparison_read(both, e);
    side[0].run->has_long_names = side[1].run->has_long_names = is_json;
    return is_read;
}

static void side_close(struct side *s)
{
    conclusion_fini(&s->conclusion);
    run_view_close(&s->view);
}

/* --- options --- */

static int kind_of(const char *word)
{
    for (int i = 0; i < DIFF_KINDS; i++) {
        if (!strcmp(diff_kind_names[i], word))
            return i;
    }
    return -1;
}

static bool fields_of(const char *word, unsigned *fields)
{
    static const char *const names[] = {"term", "index", "content", "peer"};
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++) {
        if (!strcmp(names[i], word)) {
            *fields |= 1u << i;
            return true;
        }
    }
    return false;
}

static bool check_options(struct diff_options *o, struct drd_error *e)
{
    uint32_t wanted = 0;
    *o = (struct diff_options){.node = options.nodes.item, .nodes = options.nodes.count};
    for (size_t i = 0; i < options.kinds.count; i++) {
        int kind = kind_of(options.kinds.item[i]);
        if (kind < 0)
            return error_set(e, DRD_EXIT_USAGE, "unknown event kind '%s' (see 'drd diff --help')",
                             options.kinds.item[i]);
        wanted |= 1u << kind;
    }
    o->ignored = wanted ? ~wanted : 0;
    for (size_t i = 0; i < options.ignored.count; i++) {
        int kind = kind_of(options.ignored.item[i]);
        bool field = fields_of(options.ignored.item[i], &o->fields);
        if (kind < 0 && !field)
            return error_set(e, DRD_EXIT_USAGE, "unknown event kind or field '%s' (see 'drd diff --help')",
                             options.ignored.item[i]);
        if (kind >= 0)
            o->ignored |= 1u << kind;
    }
    if (options.context < -1 || options.context > 1000000)
        return error_set(e, DRD_EXIT_USAGE, "-U needs a number of events, not %" PRId64, options.context);
    return true;
}

/* What diff calls a node. It has names of its own for nodes whose ids are random. NULL: there is no such node. */
static const char *node_resolve(const struct side *s, const char *name, struct drd_error *e)
{
    struct named_node named;
    if (diff_run_node(s->run, name) <= s->run->outside)
        return name;
    if (!named_node_resolve(s->view.store, &s->conclusion.model->short_names, name, &named, e))
        return NULL;

    for (const struct diff_node *n = s->run->node; *named.id && n < s->run->node + s->run->nodes; n++) {
        const bool is_same = text_is(n->self, named.id) || text_is(named.node, named.process);
        const bool is_life = n->member >= 0 && raft_node_has_name(s->run->model, (size_t)n->member, named.process);
        if (is_same && (is_life || diff_node_is(n, named.process)))
            return n->name;
    }
    if (!*named.id)
        return name;
    error_set(e, DRD_EXIT_USAGE, "diff cannot tell %s from the other nodes of %s: compare the whole runs", name,
              named.process);
    return NULL;
}

static bool nodes_resolve(struct side side[2], struct drd_error *e)
{
    for (struct side *s = side; s < side + 2 && *s->node; s++) {
        const char *name = node_resolve(s, s->node, e);
        if (!name)
            return false;
        if (name != s->node)
            text_copy(name, s->node, sizeof s->node);
    }
    for (size_t i = 0; i < options.nodes.count; i++) {
        struct drd_error first = {0};
        const char *name = node_resolve(&side[0], options.nodes.item[i], &first);
        options.nodes.item[i] = name ? name : node_resolve(&side[1], options.nodes.item[i], e);
        if (!options.nodes.item[i])
            return false;
    }
    return true;
}

/* --- output --- */

static struct diff_style style_of(const struct cmd_context *c)
{
    return (struct diff_style){
        .strong = term_code(c->color, TERM_STRONG),
        .bad = term_code(c->color, TERM_BAD),
        .good = term_code(c->color, TERM_GOOD),
        .warn = term_code(c->color, TERM_WARN),
        .faint = term_code(c->color, TERM_FAINT),
        .plain = term_code(c->color, TERM_PLAIN),
    };
}

static void name_side(struct side *s, struct diff_name *out)
{
    *out = (struct diff_name){
        .run = refs_name(s->view.path, s->id),
        .command = s->command,
        .started = s->started,
        .version = s->version,
        .state = s->state,
    };
}

static size_t functions_shown(const struct json_writer *j)
{
    return j || options.verbose ? SIZE_MAX : CHANGES_SHOWN;
}

/* False unless one run has a failure that the other lacks, and the builds may differ. */
static bool changes_between(struct changed_code *out, const struct comparison *both, const struct json_writer *j)
{
    const int bad = comparison_worse_side(both);
    const struct diff_setup *setup = &both->setup;
    const bool has_new_failure = bad >= 0 && both->side[bad].end.kind == RUN_END_FAILED && both->ends_differ;
    if (!has_new_failure || !*setup->commit[0] || !*setup->commit[1] || setup->builds == DIFF_BUILDS_SAME)
        return false;

    const struct compared_run *r = &both->side[bad];
    changed_code_read(out, &(struct changes_request){setup->commit[!bad], both->side[!bad].run.store, &r->run,
                                                     r->conclusion, functions_shown(j)});
    return true;
}

static void print(struct cmd_context *c, struct side side[2], struct comparison *both, struct json_writer *j)
{
    struct diff_view v = {
        .diff = &both->diff,
        .style = style_of(c),
        .context = options.context < 0 ? 1 : (size_t)options.context,
        .lines = options.context < 0 ? SCREEN : 0,
        .inputs = both->inputs,
        .inputs_shown = comparison_inputs_shown(both),
    };
    struct diff_screen s = {both, &v, .color = c->color, .is_verbose = options.verbose};
    struct changed_code changes = {0};
    if ((j || !options.stat) && changes_between(&changes, both, j))
        s.changes = &changes;
    char passed[PATH_MAX];
    for (int i = 0; i < 2; i++) {
        const struct compared_run *r = &both->side[i];
        s.steps[i] = (struct step_view){&side[i].view, r->names, compared_run_break(r), .conclusion = r->conclusion};
        name_side(&side[i], &v.name[i]);
        if (!j && passed_latest(passed) && text_is(passed, side[i].view.path))
            v.name[i].run = PASSED_NAME;
    }

    if (j) {
        diff_screen_json(&s, j);
    } else if (options.stat) {
        if (both->ends_differ)
            diff_screen_print_ends(&s, stdout);
        diff_print_stat(&v, stdout);
    } else if (!both->has_raft || !text_is(side[0].view.path, side[1].view.path)) {
        diff_screen_print(&s);
    }
    changed_code_fini(&changes);
}

static int compare_runs(struct cmd_context *c, struct side side[2], struct comparison *both, struct json_writer *j)
{
    const bool is_text = !j && !options.stat;
    const bool compares_inputs = is_text && !both->has_raft;
    if (both->problem && !both->ends_differ && !compares_inputs && !options.with) {
        error_set(&c->error, both->problem == DIFF_NO_RAFT ? DRD_EXIT_UNKNOWN : DRD_EXIT_CANNOT,
                  "cannot compare these runs: %s", both->problem_words);
        return cmd_failed(c);
    }
    if (is_text)
        comparison_add_inputs(both, options.context >= 0);
    print(c, side, both, j);
    return comparison_differs(both) ? DRD_EXIT_DIFFERS : DRD_EXIT_OK;
}

static bool has_inner_nodes(const struct side *s)
{
    for (size_t i = 0; i < s->run->outside; i++) {
        if (diff_node_is(&s->run->node[i], s->node))
            return true;
    }
    return false;
}

/* No output would mean that the logs are equal. */
static void unseen_print(const struct diff_column column[2])
{
    const char *unseen[2];
    size_t count = 0;
    bool has_entries = false;
    for (const struct diff_column *c = column; c < column + 2; c++) {
        if (diff_run_infers_log(c->run, c->node))
            unseen[count++] = diff_run_name(c->run, c->node);
        has_entries |= c->run->node[c->node].last != 0;
    }
    if (!count) {
        const uint64_t indexes = diff_logs_unseen(column);
        if (indexes)
            printf("DRD found no difference, but did not see %" PRIu64 " of the entries.\n", indexes);
        return;
    }

    if (count == 1)
        printf("DRD did not see the log of %s, so the logs may differ.\n", unseen[0]);
    else
        printf("DRD did not see the logs of %s and %s, so they may differ.\n", unseen[0], unseen[1]);
    if (has_entries)
        puts("It found no difference in what it inferred from messages.");
    puts("A node can print its log: see \"Check your own Raft\" in docs/own-raft.md.");
}

/* RUN:n1 RUN:n2: two logs side by side. */
static int compare_logs(struct cmd_context *c, struct side side[2])
{
    struct diff_style style = style_of(c);
    if (text_is(side[0].view.path, side[1].view.path)) /* Within one run, entries are compared exactly. */
        side[1].run = side[0].run;
    struct diff_column column[2] = {
        {side[0].run, diff_run_node(side[0].run, side[0].node), 0},
        {side[1].run, diff_run_node(side[1].run, side[1].node), 1},
    };
    for (int i = 0; i < 2; i++) {
        const bool is_node = column[i].node < side[i].run->nodes;
        if (!is_node && has_inner_nodes(&side[i])) {
            error_set(&c->error, DRD_EXIT_USAGE, "%s holds several Raft nodes: compare the whole runs", side[i].node);
            return cmd_failed(c);
        }
        if (!is_node || !side[i].run->node[column[i].node].raft) {
            error_set(&c->error, DRD_EXIT_UNKNOWN,
                      "no Raft at %s: DRD recognized no Raft message, log file or instrumentation", side[i].node);
            return cmd_failed(c);
        }
    }
    uint64_t differ = diff_logs(column, options.context < 0 ? SCREEN - 2 : SIZE_MAX,
                                options.context < 0 ? 3 : (size_t)options.context, &style, stdout);
    if (!differ)
        unseen_print(column);
    return differ ? DRD_EXIT_DIFFERS : DRD_EXIT_OK;
}

static bool check_words(struct cmd_context *c, const struct side side[2])
{
    if (!*side[0].node != !*side[1].node)
        return error_set(&c->error, DRD_EXIT_USAGE, "name a node in both arguments (RUN:n1 RUN:n2) or in neither");
    if (*side[0].node && (c->json || options.stat))
        return error_set(&c->error, DRD_EXIT_USAGE,
                         "--json and --stat are for two runs, not for the logs of two nodes");
    return true;
}

int diff_runs(struct cmd_context *c, const char *a, const char *b, struct json_writer *j)
{
    struct side side[2] = {0};
    struct comparison both = {0};
    struct diff_options o;
    struct drd_error *e = &c->error;
    const bool is_open = check_options(&o, e) && side_open(&side[0], a, e) && side_open(&side[1], b, e);
    const bool is_read =
        is_open && check_words(c, side) && sides_read(side, &both, j != NULL, e) && nodes_resolve(side, e);
    int code;
    if (is_read && *side[0].node)
        code = compare_logs(c, side);
    else if (is_read && comparison_make(&both, o, e))
        code = compare_runs(c, side, &both, j);
    else
        code = cmd_failed(c);
    comparison_fini(&both);
    side_close(&side[0]);
    side_close(&side[1]);
    return code;
}

static bool has_event_options(void)
{
    return options.stat || options.context >= 0 || options.nodes.count || options.kinds.count || options.ignored.count;
}

/* --- a commit and a run --- */

/* The id of a run has seven digits too, and comes first. */
static bool is_commit(const char *word)
{
    char path[PATH_MAX];
    return git_is_hash(word) && !refs_resolve(word, path, &(struct drd_error){0});
}

/* Probes can take minutes in a suite, so they only look for a violation in a run whose tests have passed. */
static bool failure_conclude(struct conclusion *c, const struct run *run, struct drd_error *e)
{
    static const struct conclusion_effort attempts[] = {{.probing = PROBING_NEVER}, {.probing = PROBING_FOR_READS}};
    for (size_t i = 0; i < sizeof attempts / sizeof *attempts; i++) {
        struct run_end end;
        if (!conclusion_read(c, run, &(struct conclusion_request){.effort = &attempts[i]}, e))
            return false;
        run_end_read(&end, c, run);
        if (end.kind == RUN_END_FAILED)
            return true;
        conclusion_fini(c);
        *c = (struct conclusion){0};
    }
    return error_set(e, DRD_EXIT_CANNOT, "the run has no failure; compare a commit with a run that failed");
}

static bool changes_since(struct changed_code *out, const char *commit, struct side *s, const struct json_writer *j,
                          struct drd_error *e)
{
    const struct run run = *s->view.run;
    char own[COMMIT_SIZE];
    if (*s->node || has_event_options())
        return error_set(e, DRD_EXIT_USAGE, "a commit and a run cannot be compared by nodes or events");
    if (!commit_of_run(run.store, own))
        return error_set(e, DRD_EXIT_CANNOT, "%s names no commit; record it in a git checkout", s->view.path);
    if (!failure_conclude(&s->conclusion, &run, e))
        return error_wrap(e, "%s", s->view.path);

    changed_code_read(out, &(struct changes_request){commit, NULL, &run, &s->conclusion, functions_shown(j)});
    char *problem = changes_problem_text(out);
    if (problem)
        error_set(e, DRD_EXIT_CANNOT, "%s", problem);
    else if (changes_have_one_commit(out))
        error_set(e, DRD_EXIT_CANNOT, "%s ran at commit %s; name a commit without the failure", s->view.path, commit);
    free(problem);
    return !e->exit_code;
}

static int diff_commit(struct cmd_context *c, const char *commit, const char *run, struct json_writer *j)
{
    struct side side = {0};
    struct changed_code changes = {0};
    const bool is_read = side_open(&side, run, &c->error) && changes_since(&changes, commit, &side, j, &c->error);
    if (is_read && j)
        changes_json(&changes, j);
    else if (is_read)
        changes_print(&changes, options.verbose, stdout);
    else if (side.view.store && strlen(commit) == REFS_ID)
        error_wrap(&c->error, "no run has the id %s, so DRD took it for a commit", commit);
    changed_code_fini(&changes);
    side_close(&side);
    return is_read ? DRD_EXIT_DIFFERS : cmd_failed(c);
}

/* --- the command --- */

static bool check_count(struct cmd_context *c)
{
    if (options.with && has_event_options())
        return error_set(&c->error, DRD_EXIT_USAGE, "--with cannot be used with any option except --json");
    if (c->argc == (options.with ? 1 : 2))
        return true;
    return error_set(&c->error, DRD_EXIT_USAGE,
                     options.with ? "--with BINARY takes one run, RUN or RUN:NODE"
                                  : "expected two runs, A B (see 'drd diff --help')");
}

static int run_with(struct cmd_context *c)
{
    char run[PATH_MAX], node[RAFT_NODE_NAME];
    split_node(c->argv[0], run, node);
    return diff_with(c, options.with, run, node);
}

static int run_diff(struct cmd_context *c)
{
    if (!check_count(c))
        return cmd_failed(c);
    if (options.with)
        return run_with(c);

    struct json_writer j;
    jw_init(&j, stdout);
    for (int i = 0; i < 2; i++) {
        if (is_commit(c->argv[i]) && !is_commit(c->argv[!i]))
            return diff_commit(c, c->argv[i], c->argv[!i], c->json ? &j : NULL);
    }
    return diff_runs(c, c->argv[0], c->argv[1], c->json ? &j : NULL);
}

const struct drd_command cmd_diff = {
    .name = "diff",
    .summary = "compare two runs and show where they diverge",
    .positional = "A B | COMMIT RUN | --with BINARY RUN",
    .min = 1,
    .max = 2,
    .flags = CMD_PAGER | CMD_JSON | CMD_WAITS,
    .options = rows,
    .help = "Says how each run ended, at which index its committed entries first differ,\n"
            "and whether builds, seeds, plans or inputs differ.\n"
            "For twins, which are simulated with one seed, shows the first step of Raft that\n"
            "differs. For other runs, shows their leaders, commits and logs side by side.\n"
            "For runs of two commits, lists the changed functions that ran in the failed\n"
            "test. The hash of a commit can stand for the run that passed.\n"
            "\n"
            "A and B are runs: a file, a prefix of a run id, @ (the latest), @~1 or @passed.\n"
            "RUN:n1 RUN:n2 shows the logs of two nodes side by side.\n"
            "--with BINARY RUN makes the twin of a simulated run with another build, or\n"
            "replays a recording with it. RUN:NODE replaces the program of one node.\n"
            "\n"
            "Kinds, for --kind and --ignore:\n" LOG_KINDS_HELP
            "An ack acknowledges entries that are not on disk or were not sent. A send has\n"
            "entries that are not in the sender's log.\n"
            "\n"
            "Exit status: 0 same, 1 different, 2 Raft is missing where it is needed,\n"
            "125 the runs cannot be compared.\n",
    .run = run_diff,
};
