#include "views/log_events.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>

#include "failure/printed.h"
#include "replay/symbols.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"
#include "views/event_text.h"
#include "views/event_words.h"
#include "views/log_facts.h"
#include "views/log_graph.h"

#define QUOTE 48

static bool node_selected(const struct log *l, const struct store_process *p)
{
    return !l->named.count || named_nodes_have(&l->named, p);
}

static bool kind_selected(const struct log *l, int32_t code)
{
    for (size_t i = 0; i < l->options->kinds.count; i++)
        if (!fnmatch(l->options->kinds.item[i], trace_code_name(code), 0))
            return true;
    return !l->options->kinds.count && (l->options->all || !event_is_noise(code));
}

static bool before_range(struct log *l, const struct trace_event *e)
{
    if (!l->started)
        l->started = !l->from.given || (l->from.is_event ? log_bound_is(&l->from, e) : e->time >= l->from.at.time);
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

static bool bytes_match(const struct log *l, const struct trace_bytes *part, size_t parts)
{
    for (size_t i = 0; i < parts; i++) {
        if (part[i].data && memmem(part[i].data, part[i].length, l->options->grep, strlen(l->options->grep)))
            return true;
    }
    return false;
}

/* The line shows only the first bytes of a payload. */
static bool event_matches(const struct log *l, const struct trace_event *e)
{
    return strstr(l->text, l->options->grep) || bytes_match(l, e->input, 6) || bytes_match(l, e->output, 6);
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
        if (!strstr(line, l->options->grep))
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
    if (!p || !node_selected(l, p) || (!kind_selected(l, e->code) && (l->options->kinds.count || !*meaning)))
        return;
    symbols_name_callback(l->symbols, e);
    if (l->options->grep || !l->c->json)
        make_line(l, p, e);
    if (l->options->grep || !l->c->json)
        add_meaning(l, meaning);
    if (l->options->grep && !event_matches(l, e))
        return;
    l->shown++;
    if (l->c->json) {
        print_json(l, p, e);
        return;
    }
    fputs(l->text, l->out);
    if (l->options->grep && (!*meaning || !strstr(meaning, l->options->grep)))
        print_found_lines(l, p, e);
    putc('\n', l->out);
}

static bool is_at(const struct log_bound *b, const struct step_at *at)
{
    return b->is_event && b->at.process == at->process && b->at.sequence == at->sequence;
}

void log_fact_print(void *context, int node, const struct step_at *at, const char *text)
{
    struct log *l = context;
    const bool is_early = is_at(&l->from, at) && at->part < l->from.at.part;
    const bool is_late = is_at(&l->to, at) && l->to.at.part && at->part > l->to.at.part;
    char name[STEP_NAME_SIZE];
    if (!l->started || is_early || is_late || l->options->kinds.count ||
        (l->options->grep && !strstr(text, l->options->grep)))
        return;
    if (!step_view_selects(&l->steps, l->named.item, l->named.count, at->process, node))
        return;
    l->shown++;
    log_row_begin(&l->style, step_name(&l->steps.names, node, at, name), run_view_since(&l->view, at->time), l->out);
    fprintf(l->out, "%s\n", text);
}

void log_event_print(void *context, const struct trace_event *event, FILE *out)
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

bool log_events_print(struct log *l)
{
    struct trace_event event;
    struct timeline *t = timeline_open(l->view.store, &l->c->error);
    int more = -1;
    while (t && (more = timeline_next(t, &event, &l->c->error)) > 0) {
        if (l->to.given && !l->to.is_event && event.time > l->to.at.time)
            break;
        log_event_print(l, &event, stdout);
        if (log_bound_is(&l->to, &event) || ferror(stdout))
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
    *stop = log_bound_is(&l->to, event);
    if (!in_range || !p || !node_selected(l, p) || (l->options->kinds.count && !kind_selected(l, event->code)))
        return GRAPH_SKIP;
    return l->options->all || l->options->kinds.count ? GRAPH_SHOW : GRAPH_MEANING;
}

bool log_events_draw(struct log *l)
{
    struct log_graph g = {.view = &l->view,
                          .color = l->c->color,
                          .ascii = l->options->ascii || !term_utf8(),
                          .nodes = &l->named,
                          .grep = l->options->grep,
                          .want = graph_want,
                          .context = l};
    bool good = log_graph(&g, stdout, &l->c->error);
    l->shown = g.shown;
    return good;
}
