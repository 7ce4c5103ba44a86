/* drd log: the story of a run, or its events, in causal order. */
#include "cli/cmd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "doc/fold.h"
#include "replay/symbols.h"
#include "sources/probed.h"
#include "steps/view_nodes.h"
#include "store/descriptors.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"
#include "views/event_text.h"
#include "views/log_events.h"
#include "views/log_facts.h"
#include "views/log_kinds.h"
#include "views/node_names.h"
#include "views/run_view.h"

#define WIDE 160 /* columns in which few rows wrap */

static struct log_options options;

static const struct args_option rows[] = {
    {ARGS_LIST, 'n', "node", "NAME", "show only this node (repeatable)", &options.nodes},
    {ARGS_LIST, 'k', "kind", "PATTERN", "show only this kind, such as leader, step or 'send*' (repeatable)",
     &options.kinds},
    {ARGS_STRING, 0, "from", "WHEN", "start at an event (n2@4711) or a time in seconds", &options.from},
    {ARGS_STRING, 0, "to", "WHEN", "stop after an event or at a time", &options.to},
    {ARGS_STRING, 'g', "grep", "TEXT", "show only events whose line or data contain TEXT", &options.grep},
    {ARGS_FLAG, 'a', "all", NULL, "print every event, such as system calls", &options.all},
    {ARGS_FLAG, 0, "graph", NULL, "draw a lane per node, and messages as arrows", &options.graph},
    {ARGS_FLAG, 0, "ascii", NULL, "draw the graph with ASCII characters", &options.ascii},
    {0},
};

static bool bound_parse(struct log *l, const char *option, const char *text, struct log_bound *out)
{
    struct drd_error *e = &l->c->error;
    if (!text)
        return true;
    out->given = true;
    if (strchr(text, '@')) {
        out->is_event = true;
        return named_step_resolve(l->view.store, l->named.known, text, &out->at, e);
    }
    double seconds;
    if (!args_duration(text, &seconds) || seconds > 1e9)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects an event such as n2@4711 or seconds such as 12.5, not '%s'",
                         option, text);
    out->at.time = l->view.begin + (uint64_t)(seconds * 1e9);
    return true;
}

static bool nodes_resolve(struct log *l)
{
    for (size_t i = 0; i < options.nodes.count; i++) {
        if (!named_nodes_add(l->view.store, options.nodes.item[i], &l->named, &l->c->error))
            return false;
    }
    return true;
}

/* A pattern that matches a kind of event selects only events. A word for both, such as "truncate", selects both, except
 * in JSON and in a graph. */
static bool kind_parse(struct log *l, const char *pattern)
{
    const bool is_of_events = trace_code_exists(pattern);
    const bool selects_only_events = l->c->json || options.graph || strpbrk(pattern, "*?[");
    const unsigned kinds = is_of_events && selects_only_events ? 0 : log_kinds_named(pattern);
    l->has_event_kinds |= is_of_events;
    l->step_kinds |= kinds;
    if (kinds && options.graph)
        return error_set(&l->c->error, DRD_EXIT_USAGE, "--kind %s selects steps; leave out --graph", pattern);
    return is_of_events || kinds ||
           error_set(&l->c->error, DRD_EXIT_USAGE, "unknown event kind '%s' (see 'drd log --help')", pattern);
}

static bool check_filters(struct log *l)
{
    if (!nodes_resolve(l))
        return false;
    for (size_t i = 0; i < options.kinds.count; i++)
        if (!kind_parse(l, options.kinds.item[i]))
            return false;
    return bound_parse(l, "from", options.from, &l->from) && bound_parse(l, "to", options.to, &l->to);
}

/* Names are at most this wide: node, '@', and the digits of the largest number. */
static int name_width(const struct run_view *v, bool with_helpers)
{
    int width = 0;
    for (size_t i = 0; i < v->count; i++) {
        char name[128];
        event_name(&v->process[i], v->process[i].event_base + v->process[i].events, name, sizeof name);
        const bool counts = with_helpers || !v->process[i].parent || !store_process_is_helper(&v->process[i]);
        if (counts && (int)strlen(name) > width)
            width = (int)strlen(name);
    }
    return width;
}

static bool steps_open(struct log *l, enum step_view_use use)
{
    if (l->steps.run)
        return true;
    if (!step_view_open(&l->steps, &l->view, use, &l->c->error))
        return false;
    const int longest = step_view_name_width(&l->steps);
    const bool has_only_steps = !options.all && !options.grep && !options.graph && !l->has_event_kinds;
    if (longest > l->style.width || (longest && l->style.is_narrow && has_only_steps))
        l->style.width = longest;
    return true;
}

static bool events_begin(struct log *l)
{
    const bool needs_probes = !l->c->json && view_is_one_process(l->view.process, l->view.count);
    if (needs_probes && !run_view_probe(&l->view, &l->c->error))
        return false;
    const bool has_probed_rows = !l->c->json && probed_has_nodes(l->view.run);
    if (has_probed_rows && !steps_open(l, STEPS_AS_TEXT))
        return false;
    l->facts = log_facts_create(l->view.run);
    if (has_probed_rows)
        log_facts_split(l->facts, &l->steps.names, log_fact_print, l);
    for (size_t i = 0; i < l->named.count; i++)
        if (!text_is(l->named.item[i].node, l->named.item[i].process))
            cmd_warn("%s shares the process %s with other nodes; the events of all of them are selected",
                     l->named.item[i].node, l->named.item[i].process);
    return true;
}

static bool tell_story(struct log *l)
{
    if (!steps_open(l, l->c->json ? STEPS_AS_DATA : STEPS_WITH_CAUSE) || (l->has_event_kinds && !events_begin(l)))
        return false;
    const struct log_story story = {
        &l->steps, l->style, l->c->json,    l->named.item, l->named.count,
        l->from,   l->to,    l->step_kinds, options.grep,  l->has_event_kinds ? log_event_print : NULL,
        l};
    return log_story_print(&story, &l->shown, &l->c->error);
}

/* Without other options, the output is the story. Its model then gives the names that the filters use. */
static bool names_take_from_story(struct log *l)
{
    const bool is_story = !l->c->json && !options.graph && !options.all && !options.grep && !options.kinds.count;
    if (!is_story)
        return true;

    const char *const bound[] = {options.from, options.to};
    for (size_t i = 0; i < sizeof bound / sizeof *bound; i++) {
        if (bound[i] && strchr(bound[i], '@'))
            named_step_prepare(&l->view, bound[i]);
    }
    for (size_t i = 0; i < options.nodes.count; i++)
        named_step_prepare(&l->view, options.nodes.item[i]);
    if (!steps_open(l, STEPS_WITH_CAUSE))
        return false;
    l->named.known = &l->steps.names.model->short_names;
    return true;
}

static bool print_log(struct log *l)
{
    /* The facts of a redacted run are stored apart from its events, so their rows cannot be merged. */
    const bool can_merge = !l->has_event_kinds || !store_has(l->view.store, STORE_FACTS);
    const bool wants_events = options.all || l->c->json || options.kinds.count;
    if (options.graph)
        return log_events_draw(l);
    if (l->step_kinds ? can_merge : !wants_events && !options.grep)
        return tell_story(l);
    if (!events_begin(l) || !log_events_print(l))
        return false;
    return l->shown || wants_events ||
           tell_story(l); /* The text may be from a step, or from a line of several writes. */
}

static int report(struct log *l, bool ok)
{
    if (!ok)
        return cmd_failed(l->c);
    if (!l->shown) {
        error_set(&l->c->error, DRD_EXIT_NOTHING, "no event matches");
        return cmd_failed(l->c);
    }
    return DRD_EXIT_OK;
}

/* The user may have given a node in place of the run. */
static int open_failed(struct cmd_context *c)
{
    struct run_view latest;
    struct named_node node;
    struct drd_error ignored = {0};
    if (!c->argc || refs_resolve(*c->argv, latest.path, NULL) || !run_view_open(&latest, NULL, &ignored))
        return cmd_failed(c);
    if (named_node_find(latest.store, *c->argv, &node, &ignored))
        error_set(&c->error, DRD_EXIT_FATAL, "no such run: %s; for that node, use 'drd log --node %s'", *c->argv,
                  *c->argv);
    run_view_close(&latest);
    return cmd_failed(c);
}

static int run_log(struct cmd_context *c)
{
    struct log l = {&options, .c = c};
    if (options.graph && c->json) {
        error_set(&c->error, DRD_EXIT_USAGE, "--graph cannot be used with --json");
        return cmd_failed(c);
    }
    if (!run_view_open(&l.view, c->argc ? c->argv[0] : NULL, &c->error))
        return open_failed(c);
    if (*l.view.event && !options.from)
        options.from = l.view.event;
    run_view_decrypt(&l.view);
    const bool needs_probes = options.graph && view_is_one_process(l.view.process, l.view.count);
    if (needs_probes && !run_view_probe(&l.view, &c->error)) {
        run_view_close(&l.view);
        return cmd_failed(c);
    }
    l.line = xopen_memstream(&l.text, &l.size);
    l.style = (struct log_style){name_width(&l.view, options.all || options.grep || options.kinds.count), c->color,
                                 verdict_width() && verdict_width() < WIDE};
    l.descriptors = descriptors_create(NULL);
    l.symbols = symbols_create(l.view.store);
    bool ok = names_take_from_story(&l) && check_filters(&l) && print_log(&l);
    fclose(l.line);
    free(l.text);
    free(l.named.item);
    symbols_destroy(l.symbols);
    log_facts_destroy(l.facts);
    descriptors_destroy(l.descriptors);
    step_view_close(&l.steps);
    run_view_close(&l.view);
    return report(&l, ok);
}

const struct drd_command cmd_log = {
    .name = "log",
    .summary = "print what the cluster did, step by step",
    .positional = "[RUN[@EVENT]]",
    .max = 1,
    .flags = CMD_PAGER | CMD_JSON | CMD_FOLDS | CMD_WAITS,
    .options = rows,
    .help = "Prints the Raft steps of the nodes, their starts and exits, faults, and lines\n"
            "that they printed. Causes come before their effects, and repeats fold into one\n"
            "row. --all, --json, --grep and --kind reach every event, such as system calls.\n"
            "\n"
            "RUN is a file, a run id or its prefix, a tag, @ (the latest run, and the\n"
            "default) or @~1 (the run before it). Append an event to start there: @@n2@4711.\n"
            "\n"
            "Kinds of rows: step, output,\n" LOG_KINDS_HELP "Kinds of events: a system call, or\n"
            "  start, end, fork, vfork-begin, vfork-end, exec, exec-failed, signal, switch,\n"
            "  thread-start, thread-exit, hold, resume, enter (a blocking call began),\n"
            "  interrupted, connection, clock, time, tsc, timer, draw (a random number),\n"
            "  mark, fault, unhandled, incomplete; for memory: image, content, mapped, common\n",
    .run = run_log,
};
