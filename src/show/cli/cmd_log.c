/* drd log: the story of a run, or its events, in causal order. */
#include "cli/cmd.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/event_text.h"
#include "cli/event_words.h"
#include "cli/log_facts.h"
#include "cli/log_graph.h"
#include "cli/log_kinds.h"
#include "cli/log_story.h"
#include "cli/node_names.h"
#include "cli/run_view.h"
#include "failure/printed.h"
#include "protocol/probed.h"
#include "raft/view_nodes.h"
#include "replay/symbols.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/guard.h"
#include "util/term.h"
#include "util/text.h"

#define QUOTE 48

static struct {
    struct args_list nodes, kinds;
    const char *from, *to, *grep;
    bool all, graph, ascii;
} options;

static const struct args_option rows[] = {
    { ARGS_LIST, 'n', "node", "NAME", "show only this node (repeatable)", &options.nodes },
    { ARGS_LIST, 'k', "kind", "PATTERN",
      "show only this kind, such as leader, step or 'send*' (repeatable)", &options.kinds },
    { ARGS_STRING, 0, "from", "WHEN", "start at an event (n2@4711) or a time in seconds", &options.from },
    { ARGS_STRING, 0, "to", "WHEN", "stop after an event or at a time", &options.to },
    { ARGS_STRING, 'g', "grep", "TEXT", "show only events whose line or data contain TEXT", &options.grep },
    { ARGS_FLAG, 'a', "all", NULL, "print every event, such as system calls", &options.all },
    { ARGS_FLAG, 0, "graph", NULL, "draw a lane per node, and messages as arrows", &options.graph },
    { ARGS_FLAG, 0, "ascii", NULL, "draw the graph with ASCII characters", &options.ascii },
    { 0 },
};

struct log {
    struct cmd_context *c;
    struct run_view view;
    struct symbols *symbols;
    struct log_facts *facts;
    struct named_node *named; /* one for each --node */
    struct step_view steps;   /* not open unless it is needed */
    struct descriptors *descriptors;
    unsigned step_kinds;      /* cli/log_kinds.h */
    bool has_event_kinds;
    struct log_bound from, to;
    bool started;
    struct log_style style;
    FILE *out;
    uint64_t shown;
    FILE *line;          /* the line being made, in memory */
    char *text;
    size_t size;
};

static bool bound_parse(struct log *l, const char *option, const char *text, struct log_bound *out)
{
    struct drd_error *e = &l->c->error;
    if (!text)
        return true;
    out->given = true;
    if (strchr(text, '@')) {
        out->is_event = true;
        return named_step_find(l->view.store, text, &out->at, e);
    }
    double seconds;
    if (!args_duration(text, &seconds) || seconds > 1e9)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects an event such as n2@4711 or seconds such as 12.5, not '%s'", option,
                         text);
    out->at.time = l->view.begin + (uint64_t)(seconds * 1e9);
    return true;
}

static bool nodes_resolve(struct log *l)
{
    l->named = xcalloc(options.nodes.count + 1, sizeof *l->named);
    for (size_t i = 0; i < options.nodes.count; i++) {
        if (!named_node_find(l->view.store, options.nodes.item[i], &l->named[i], &l->c->error))
            return false;
        options.nodes.item[i] = l->named[i].node;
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
           error_set(&l->c->error, DRD_EXIT_USAGE, "unknown event kind '%s' (docs/runs.md lists them)", pattern);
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

static bool node_selected(const struct log *l, const struct store_process *p)
{
    for (size_t i = 0; i < options.nodes.count; i++)
        if (!strcmp(l->named[i].process, p->node))
            return true;
    return !options.nodes.count;
}

/* Without --kind and --all: what says little about a node and is most of its events. */
static bool is_noise(int32_t code)
{
    return code == TRACE_CLOCK || code == TRACE_TIME || code == TRACE_SWITCH || code == TRACE_TSC;
}

static bool kind_selected(int32_t code)
{
    for (size_t i = 0; i < options.kinds.count; i++)
        if (!fnmatch(options.kinds.item[i], trace_code_name(code), 0))
            return true;
    return !options.kinds.count && (options.all || !is_noise(code));
}

static bool bound_is(const struct log_bound *b, const struct trace_event *e)
{
    return b->is_event && b->at.process == e->process && b->at.sequence == e->sequence;
}

static bool before_range(struct log *l, const struct trace_event *e)
{
    if (!l->started)
        l->started = !l->from.given || (l->from.is_event ? bound_is(&l->from, e) : e->time >= l->from.at.time);
    return !l->started;
}

/* Fill the memory stream with one terminated line. */
static void make_line(struct log *l, const struct store_process *p, const struct trace_event *e)
{
    char name[128];
    struct trace_bytes printed;
    const bool is_whole = !l->c->json && printed_text(l->descriptors, e, &printed);
    event_name(p, e->sequence, name, sizeof name);
    rewind(l->line);
    log_row_begin(&l->style, name, run_view_since(&l->view, e->time), l->line);
    if (e->thread)
        fprintf(l->line, "[%" PRIu32 "] ", e->thread);
    event_line(e, is_whole ? WORDS_QUOTE : QUOTE, l->line);
    putc('\0', l->line);
    fflush(l->line);
}

static void print_json(struct log *l, const struct store_process *p, const struct trace_event *e)
{
    struct json_writer j;
    jw_init(&j, l->out);
    jw_object(&j);
    event_json(p, e, l->view.begin, &j);
    jw_end(&j);
}

/* What it means behind what it was. The line is closed by a zero: that goes first. */
static void add_meaning(struct log *l, const char *meaning)
{
    if (!*meaning)
        return;
    fseek(l->line, -1, SEEK_CUR);
    fprintf(l->line, "  %s%s%s", term_code(l->c->color, TERM_STRONG), meaning, term_code(l->c->color, TERM_PLAIN));
    putc('\0', l->line);
    fflush(l->line);
}

static bool bytes_match(const struct trace_bytes *part, size_t parts)
{
    for (size_t i = 0; i < parts; i++) {
        if (part[i].data && memmem(part[i].data, part[i].length, options.grep, strlen(options.grep)))
            return true;
    }
    return false;
}

/* The line shows only the first bytes of a payload. */
static bool event_matches(const struct log *l, const struct trace_event *e)
{
    return strstr(l->text, options.grep) || bytes_match(e->input, 6) || bytes_match(e->output, 6);
}

/* The row of a long write has only its start, so the lines that --grep has found follow it. */
static void print_found_lines(const struct log *l, const struct store_process *p, const struct trace_event *e)
{
    char name[128], quoted[WORDS_QUOTE];
    struct trace_bytes text = e->input[1];
    const bool is_printed = printed_text(l->descriptors, e, &text);
    const struct open_file *file = descriptors_get(l->descriptors, descriptors_user(e), e->argument[0]);
    const bool is_to_file = e->call == SYS_write && file && file->kind == OPEN_FILE && text.data;
    if ((!is_printed && !is_to_file) || memchr(text.data, 0, text.length))
        return;
    if (text_ends(text_quote(text.data, text.length, quoted, sizeof quoted), "\"") && strstr(l->text, quoted))
        return;

    size_t found = 0;
    char *lines = xstrndup((const char *)text.data, text.length);
    event_name(p, e->sequence, name, sizeof name);
    for (char *rest = lines, *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (!strstr(line, options.grep))
            continue;
        fputs(found ? "\n" : "  ", l->out);
        if (found++)
            log_row_begin(&l->style, name, run_view_since(&l->view, e->time), l->out);
        fprintf(l->out, "| %s", line);
    }
    free(lines);
}

static void show_event(struct log *l, struct trace_event *e, const char *meaning)
{
    const struct store_process *p = run_view_process(&l->view, e->process);
    if (!p || !node_selected(l, p) || (!kind_selected(e->code) && (options.kinds.count || !*meaning)))
        return;
    symbols_name_callback(l->symbols, e);
    if (options.grep || !l->c->json)
        make_line(l, p, e);
    if (options.grep || !l->c->json)
        add_meaning(l, meaning);
    if (options.grep && !event_matches(l, e))
        return;
    l->shown++;
    if (l->c->json) {
        print_json(l, p, e);
        return;
    }
    fputs(l->text, l->out);
    if (options.grep && (!*meaning || !strstr(meaning, options.grep)))
        print_found_lines(l, p, e);
    putc('\n', l->out);
}

static bool is_at(const struct log_bound *b, const struct step_at *at)
{
    return b->is_event && b->at.process == at->process && b->at.sequence == at->sequence;
}

static void show_probed_fact(void *context, int node, const struct step_at *at, const char *text)
{
    struct log *l = context;
    const bool is_early = is_at(&l->from, at) && at->part < l->from.at.part;
    const bool is_late = is_at(&l->to, at) && l->to.at.part && at->part > l->to.at.part;
    char name[STEP_NAME_SIZE];
    if (!l->started || is_early || is_late || options.kinds.count || (options.grep && !strstr(text, options.grep)))
        return;
    if (!step_view_selects(&l->steps, l->named, options.nodes.count, at->process, node))
        return;
    l->shown++;
    log_row_begin(&l->style, step_name(&l->steps.names, node, at, name), run_view_since(&l->view, at->time), l->out);
    fprintf(l->out, "%s\n", text);
}

/* Needs every event. */
static void take_event(void *context, const struct trace_event *event, FILE *out)
{
    struct log *l = context;
    const bool is_in_range = !before_range(l, event);
    struct trace_event named = *event;
    l->out = out;
    if (descriptors_wants(event->code))
        descriptors_see(l->descriptors, event);
    const char *meaning = log_facts_event(l->facts, event);
    if (is_in_range)
        show_event(l, &named, meaning);
}

/* Names are at most this wide: node, '@', and the digits of the largest number. */
static int name_width(const struct run_view *v)
{
    int width = 0;
    for (size_t i = 0; i < v->count; i++) {
        char name[128];
        event_name(&v->process[i], v->process[i].event_base + v->process[i].events, name, sizeof name);
        if ((int)strlen(name) > width)
            width = (int)strlen(name);
    }
    return width;
}

static bool walk(struct log *l)
{
    struct trace_event event;
    struct timeline *t = timeline_open(l->view.store, &l->c->error);
    int more = -1;
    while (t && (more = timeline_next(t, &event, &l->c->error)) > 0) {
        if (l->to.given && !l->to.is_event && event.time > l->to.at.time)
            break;
        take_event(l, &event, stdout);
        if (bound_is(&l->to, &event) || ferror(stdout))
            break;
    }
    timeline_close(t);
    return more >= 0;
}

/* Without --kind and --all a graph shows what has a meaning in Raft's terms. */
static enum graph_want graph_want(void *context, const struct trace_event *event, bool *stop)
{
    struct log *l = context;
    const struct store_process *p = run_view_process(&l->view, event->process);
    if (l->to.given && !l->to.is_event && event->time > l->to.at.time) {
        *stop = true;
        return GRAPH_SKIP;
    }
    bool in_range = !before_range(l, event);
    *stop = bound_is(&l->to, event);
    if (!in_range || !p || !node_selected(l, p) || (options.kinds.count && !kind_selected(event->code)))
        return GRAPH_SKIP;
    return options.all || options.kinds.count ? GRAPH_SHOW : GRAPH_MEANING;
}

static bool walk_graph(struct log *l)
{
    struct log_graph g = { .view = &l->view, .color = l->c->color, .ascii = options.ascii || !term_utf8(), .nodes = &options.nodes,
                           .grep = options.grep, .want = graph_want, .context = l };
    bool good = log_graph(&g, stdout, &l->c->error);
    l->shown = g.shown;
    return good;
}

static bool steps_open(struct log *l, bool wants_cause)
{
    if (l->steps.run)
        return true;
    if (!step_view_open(&l->steps, &l->view, wants_cause, &l->c->error))
        return false;
    const int longest = step_view_name_width(&l->steps);
    l->style.width = longest > l->style.width ? longest : l->style.width;
    return true;
}

static bool events_begin(struct log *l)
{
    if (!l->c->json && view_is_one_process(l->view.process, l->view.count))
        run_view_probe(&l->view);
    const bool has_probed_rows = !l->c->json && probed_has_nodes(l->view.store, l->view.process, l->view.count);
    if (has_probed_rows && !steps_open(l, false))
        return false;
    l->facts = log_facts_create(l->view.store, l->view.process, l->view.count);
    if (has_probed_rows)
        log_facts_split(l->facts, &l->steps.names, show_probed_fact, l);
    for (size_t i = 0; i < options.nodes.count; i++)
        if (!text_is(l->named[i].node, l->named[i].process))
            cmd_warn("%s shares the process %s with other nodes; the events of all of them are selected",
                     l->named[i].node, l->named[i].process);
    return true;
}

static bool tell_story(struct log *l)
{
    if (!steps_open(l, !l->c->json) || (l->has_event_kinds && !events_begin(l)))
        return false;
    const struct log_story story = {&l->steps, l->style, l->c->json, l->named, options.nodes.count, l->from, l->to,
                                    l->step_kinds, options.grep, l->has_event_kinds ? take_event : NULL, l};
    return log_story_print(&story, &l->shown, &l->c->error);
}

static bool print_log(struct log *l)
{
    /* The facts of a redacted run are stored apart from its events, so their rows cannot be merged. */
    const bool can_merge = !l->has_event_kinds || !store_has(l->view.store, STORE_FACTS);
    const bool wants_events = options.all || l->c->json || options.kinds.count;
    if (options.graph)
        return walk_graph(l);
    if (l->step_kinds ? can_merge : !wants_events && !options.grep)
        return tell_story(l);
    if (!events_begin(l) || !walk(l))
        return false;
    return l->shown || wants_events || tell_story(l); /* The text may be from a step, or from a line of several writes. */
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

static int run_log(struct cmd_context *c)
{
    struct log l = { .c = c };
    if (options.graph && c->json) {
        error_set(&c->error, DRD_EXIT_USAGE, "--graph cannot be used with --json");
        return cmd_failed(c);
    }
    if (!c->json)
        guard_text(c->color);
    if (!run_view_open(&l.view, c->argc ? c->argv[0] : NULL, &c->error))
        return cmd_failed(c);
    if (*l.view.event && !options.from)
        options.from = l.view.event;
    run_view_decrypt(&l.view);
    if (options.graph && view_is_one_process(l.view.process, l.view.count))
        run_view_probe(&l.view);
    l.line = xopen_memstream(&l.text, &l.size);
    l.style = (struct log_style){name_width(&l.view), c->color};
    l.descriptors = descriptors_create(NULL);
    l.symbols = symbols_create(l.view.store);
    bool ok = check_filters(&l) && print_log(&l);
    fclose(l.line);
    free(l.text);
    free(l.named);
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
    .flags = CMD_PAGER | CMD_JSON,
    .options = rows,
    .help = "Prints the Raft steps of the nodes, their starts and exits, faults, and lines\n"
            "that they printed. Causes come before their effects, and repeats fold into one\n"
            "row. --all, --json, --grep and --kind reach every event, such as system calls.\n"
            "\n"
            "RUN is a file, a run id or its prefix, a tag, @ (the latest run, and the\n"
            "default) or @~1 (the run before it). Append an event to start there: @@n2@4711.\n",
    .run = run_log,
};
