/* drd log: the events of a run as lines, in causal order. */
#include "cli/cmd.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/event_text.h"
#include "cli/log_facts.h"
#include "cli/log_graph.h"
#include "cli/node_names.h"
#include "cli/run_view.h"
#include "raft/view_nodes.h"
#include "replay/symbols.h"
#include "util/alloc.h"
#include "util/guard.h"
#include "util/term.h"

#define QUOTE 48

static struct {
    struct args_list nodes, kinds;
    const char *from, *to, *grep;
    bool all, graph, ascii;
} options;

static const struct args_option rows[] = {
    { ARGS_LIST, 'n', "node", "NAME", "show only this node (repeatable)", &options.nodes },
    { ARGS_LIST, 'k', "kind", "PATTERN",
      "show only this kind, such as recvfrom, 'send*' or signal (repeatable)", &options.kinds },
    { ARGS_STRING, 0, "from", "WHEN", "start at an event (n2@4711) or a time in seconds", &options.from },
    { ARGS_STRING, 0, "to", "WHEN", "stop after an event or at a time", &options.to },
    { ARGS_STRING, 'g', "grep", "TEXT", "show only events whose line or data contain TEXT", &options.grep },
    { ARGS_FLAG, 'a', "all", NULL, "include clock reads, time stamps and thread switches", &options.all },
    { ARGS_FLAG, 0, "graph", NULL, "draw a lane per node, and messages as arrows", &options.graph },
    { ARGS_FLAG, 0, "ascii", NULL, "draw the graph with ASCII characters", &options.ascii },
    { 0 },
};

/* One end of the range: an event, or a moment. */
struct bound {
    bool given, is_event;
    uint32_t process;
    uint64_t sequence;
    uint64_t time;
};

struct log {
    struct cmd_context *c;
    struct run_view view;
    struct symbols *symbols;
    struct log_facts *facts;
    struct named_node *named; /* for --graph: one for each --node */
    struct bound from, to;
    bool started;
    int width;           /* of the column of event names */
    uint64_t shown;
    FILE *line;          /* the line being made, in memory */
    char *text;
    size_t size;
};

static bool bound_parse(struct log *l, const char *option, const char *text, struct bound *out)
{
    struct drd_error *e = &l->c->error;
    if (!text)
        return true;
    out->given = true;
    if (strchr(text, '@')) {
        out->is_event = true;
        return named_event_find(l->view.store, text, &out->process, &out->sequence, e);
    }
    double seconds;
    if (!args_duration(text, &seconds) || seconds > 1e9)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects an event such as n2@4711 or seconds such as 12.5, not '%s'", option,
                         text);
    out->time = l->view.begin + (uint64_t)(seconds * 1e9);
    return true;
}

/* A graph can select the nodes inside a process, since they have lanes. Lines are the events of a whole process. */
static bool nodes_resolve(struct log *l)
{
    if (!options.graph)
        return named_nodes_to_processes(l->view.store, l->view.process, l->view.count, &options.nodes, &l->c->error);

    l->named = xcalloc(options.nodes.count + 1, sizeof *l->named);
    for (size_t i = 0; i < options.nodes.count; i++) {
        if (!named_node_find(l->view.store, options.nodes.item[i], &l->named[i], &l->c->error))
            return false;
        options.nodes.item[i] = l->named[i].node;
    }
    return true;
}

static bool check_filters(struct log *l)
{
    if (!nodes_resolve(l))
        return false;
    for (size_t i = 0; i < options.kinds.count; i++)
        if (!trace_code_exists(options.kinds.item[i]))
            return error_set(&l->c->error, DRD_EXIT_USAGE, "unknown event kind '%s' (docs/runs.md lists them)",
                             options.kinds.item[i]);
    return bound_parse(l, "from", options.from, &l->from) && bound_parse(l, "to", options.to, &l->to);
}

static bool node_selected(const struct log *l, const struct store_process *p)
{
    for (size_t i = 0; i < options.nodes.count; i++)
        if (!strcmp(l->named ? l->named[i].process : options.nodes.item[i], p->node))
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

static bool bound_is(const struct bound *b, const struct trace_event *e)
{
    return b->is_event && b->process == e->process && b->sequence == e->sequence;
}

static bool before_range(struct log *l, const struct trace_event *e)
{
    if (!l->started)
        l->started = !l->from.given || (l->from.is_event ? bound_is(&l->from, e) : e->time >= l->from.time);
    return !l->started;
}

/* Fill the memory stream with one terminated line. */
static void make_line(struct log *l, const struct store_process *p, const struct trace_event *e)
{
    char name[128];
    bool color = l->c->color;
    uint64_t ns = run_view_since(&l->view, e->time);
    event_name(p, e->sequence, name, sizeof name);
    rewind(l->line);
    fprintf(l->line, "%s%-*s%s %s%8" PRIu64 ".%03" PRIu64 " s%s  ", term_code(color, TERM_NAME), l->width, name,
            term_code(color, TERM_PLAIN), term_code(color, TERM_FAINT), ns / 1000000000, ns / 1000000 % 1000,
            term_code(color, TERM_PLAIN));
    if (e->thread)
        fprintf(l->line, "[%" PRIu32 "] ", e->thread);
    event_line(e, QUOTE, l->line);
    putc('\0', l->line);
    fflush(l->line);
}

static void print_json(struct log *l, const struct store_process *p, const struct trace_event *e)
{
    struct json_writer j;
    jw_init(&j, stdout);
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
    if (l->c->json)
        print_json(l, p, e);
    else
        puts(l->text);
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
        if (l->to.given && !l->to.is_event && event.time > l->to.time)
            break;
        const char *meaning = log_facts_event(l->facts, &event);
        if (!before_range(l, &event))
            show_event(l, &event, meaning);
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
    if (l->to.given && !l->to.is_event && event->time > l->to.time) {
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
    l.width = name_width(&l.view);
    l.symbols = symbols_create(l.view.store);
    l.facts = log_facts_create(l.view.store, l.view.process, l.view.count);
    bool ok = check_filters(&l) && (options.graph ? walk_graph(&l) : walk(&l));
    fclose(l.line);
    free(l.text);
    free(l.named);
    symbols_destroy(l.symbols);
    log_facts_destroy(l.facts);
    run_view_close(&l.view);
    return report(&l, ok);
}

const struct drd_command cmd_log = {
    .name = "log",
    .summary = "print the events of a run in causal order",
    .positional = "[RUN[@EVENT]]",
    .max = 1,
    .flags = CMD_PAGER | CMD_JSON,
    .options = rows,
    .help = "Prints one line per event: its name, the time since the start, and what\n"
            "happened. Causes come before their effects. Clock reads, time stamps and thread\n"
            "switches appear only with --all or --kind.\n"
            "\n"
            "RUN is a file, a run id or its prefix, a tag, @ (the latest run, and the\n"
            "default) or @~1 (the run before it). Append an event to start there: @@n2@4711.\n",
    .run = run_log,
};
