/* drd show: a run on one screen, or one of its events in full. */
#include "cli/cmd.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "replay/symbols.h"
#include "util/alloc.h"
#include "util/term.h"
#include "views/event_text.h"
#include "views/node_fields.h"
#include "views/node_names.h"
#include "views/show.h"
#include "views/step_moment.h"

static struct {
    bool all, frames, fields;
} options;

static const struct args_option rows[] = {
    { ARGS_FLAG, 'a', "all", NULL, "also list processes that are not named nodes", &options.all },
    { ARGS_FLAG, 'f', "frames", NULL, "replay to the step or event and print the stack", &options.frames },
    { ARGS_FLAG, 0, "fields", NULL, "replay to the step and print each node's own fields", &options.fields },
    { 0 },
};

/* The cluster at the event. A run that is damaged elsewhere has none, and its event is still printed. */
struct surroundings {
    struct step_view view;
    struct step_moment moment;
    struct node_fields fields;
    bool is_read;
};

static bool show_run(struct cmd_context *c, struct run_view *v)
{
    struct census *census = xmalloc(sizeof *census);
    bool ok = census_take(v, census, &c->error) &&
              (c->json ? show_json(c, v, census) : show_text(c, v, census, options.all));
    free(census);
    return ok;
}

static void print_event(struct cmd_context *c, const struct run_view *v, const struct store_process *p,
                        const struct trace_event *e, const struct show_frames *frames, const struct surroundings *around)
{
    const bool has_step = around->is_read && around->moment.has_step;
    char name[128];
    uint64_t ns = run_view_since(v, e->time);
    event_name(p, e->sequence, name, sizeof name);
    printf("%s%s%s  ", term_code(c->color, TERM_NAME), name, term_code(c->color, TERM_PLAIN));
    event_line(e, 0, stdout);
    if (has_step) {
        fputs("\n\nstep ", stdout);
        show_step_print(&around->moment, &around->view, c->color, stdout);
        show_cluster_print(&around->moment, &around->view, c->color);
        printf("\nevent %s", name);
    }
    printf("\n  %-16s %s, incarnation %" PRIu32 ": %s, process %" PRIu32 ", pid %d, thread %" PRIu32 "\n", "node", p->node,
           p->incarnation, p->exe ? p->exe : "?", p->number, p->pid, e->thread);
    printf("  %-16s %" PRIu64 ".%09" PRIu64 " s after the run began\n", "time", ns / 1000000000, ns % 1000000000);
    printf("  %-16s %s\n", "kind", trace_code_name(e->code));
    event_details(e, stdout);
    if (frames)
        show_frames_print(frames);
    if (around->is_read && !has_step)
        show_cluster_print(&around->moment, &around->view, c->color);
}

static void json_event(const struct run_view *v, const struct store_process *p, const struct trace_event *e,
                       const struct show_frames *frames, const struct surroundings *around)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.event/1");
    event_json(p, e, v->begin, &j);
    if (frames)
        show_frames_json(frames, &j);
    if (around->is_read)
        show_moment_json(&around->moment, &around->view, &j);
    if (options.fields)
        node_fields_json(&around->fields, &j);
    jw_end(&j);
}

static bool report_event(struct cmd_context *c, const struct run_view *v, const struct store_process *p, struct trace_event *e,
                      const struct surroundings *around)
{
    struct show_frames *frames = options.frames ? show_frames_read(v, p, e->sequence, &c->error) : NULL;
    if (options.frames && !frames)
        return false;
    struct symbols *symbols = symbols_create(v->store);
    e->process = p->number;
    symbols_name_callback(symbols, e);
    if (c->json)
        json_event(v, p, e, frames, around);
    else
        print_event(c, v, p, e, frames, around);
    symbols_destroy(symbols);
    free(frames);
    return true;
}

static bool show_event(struct cmd_context *c, struct run_view *v, uint32_t number, uint64_t sequence,
                       const struct surroundings *around)
{
    struct trace_event event;
    const struct store_process *p = run_view_process(v, number);
    struct stream *st = p ? stream_open(v->store, number, &c->error) : NULL;
    int found = st ? stream_seek(st, sequence, &c->error) : -1;
    if (found > 0)
        found = stream_next(st, &event, &c->error);
    if (found == 0)
        error_set(&c->error, DRD_EXIT_FATAL, "no such event: %s", v->event);
    bool said = found > 0 && report_event(c, v, p, &event, around);
    stream_close(st);
    return said;
}

/* Such a step is between two events, so no system call is printed. */
static void show_probed_step(const struct cmd_context *c, const struct surroundings *around)
{
    const struct step_moment *m = &around->moment;
    const struct step_view *v = &around->view;
    struct show_frames *frames = options.frames ? show_frames_of_step(m, v) : NULL;
    if (c->json) {
        struct json_writer j;
        jw_document(&j, stdout, "drd.event/1");
        step_event_json(v, m->node, &m->at, &j);
        if (frames)
            show_frames_json(frames, &j);
        show_moment_json(m, v, &j);
        if (options.fields)
            node_fields_json(&around->fields, &j);
        jw_end(&j);
    } else {
        show_step_print(m, v, c->color, stdout);
        show_cluster_print(m, v, c->color);
        if (frames) {
            putchar('\n');
            show_frames_print(frames);
        }
    }
    free(frames);
}

static bool show_named(struct cmd_context *c, struct run_view *v)
{
    struct step_at at;
    struct drd_error damage = {0};
    struct surroundings around = {0};
    named_step_prepare(v, v->event);
    const bool is_open = step_view_open(&around.view, v, c->json ? STEPS_AS_TEXT : STEPS_WITH_CAUSE, &damage);
    if (!named_step_resolve(v->store, is_open ? &around.view.names.model->short_names : NULL, v->event, &at, &c->error)) {
        step_view_close(&around.view);
        return false;
    }
    if (is_open && c->json) /* The user typed a name of the text, and JSON has other names. */
        short_names_use_former(&around.view.model->short_names);

    const bool needs_cluster = at.part || options.fields;
    struct drd_error *e = needs_cluster ? &c->error : &damage;
    if (!is_open)
        *e = damage;
    around.is_read = is_open && step_moment_read(&around.moment, &around.view, &at, e);
    bool ok = around.is_read || !needs_cluster;
    const bool is_probed_step = around.is_read && around.moment.is_probed;
    if (ok && options.fields && !at.part && around.moment.pending.order) {
        /* In the middle of a step, the fields are ahead of the cluster's state. They agree at its end. */
        const struct step_at pending = around.moment.pending;
        step_moment_fini(&around.moment);
        ok = step_moment_read(&around.moment, &around.view, &pending, e);
    }
    if (ok && options.fields) {
        struct why w = {v->store, .names = around.view.names};
        ok = node_fields_read(&around.fields, &w, &around.moment, c->argc > 1 ? c->argv[1] : NULL, e);
        why_fini(&w);
    }
    if (ok && is_probed_step)
        show_probed_step(c, &around);
    else if (ok)
        ok = show_event(c, v, at.process, at.sequence, &around);
    if (ok && options.fields && !c->json)
        node_fields_print(&around.fields, c->color);
    node_fields_fini(&around.fields);
    step_moment_fini(&around.moment);
    step_view_close(&around.view);
    return ok;
}

static int run_show(struct cmd_context *c)
{
    struct run_view v;
    if (c->argc > 1 && !options.fields) {
        error_set(&c->error, DRD_EXIT_USAGE, "unexpected argument '%s'; only --fields takes a field", c->argv[1]);
        return cmd_failed(c);
    }
    if (!run_view_open(&v, c->argc ? c->argv[0] : NULL, &c->error))
        return cmd_failed(c);
    bool ok = true;
    if ((options.frames || options.fields) && !*v.event)
        ok = error_set(&c->error, DRD_EXIT_USAGE, "--%s expects an event, as in RUN@n2@4711", options.frames ? "frames" : "fields");
    ok = ok && (*v.event ? show_named(c, &v) : run_view_index(&v, &c->error) && show_run(c, &v));
    run_view_close(&v);
    return ok ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_show = {
    .name = "show",
    .summary = "summarize a run, or print one step or event in full",
    .positional = "[RUN[@EVENT]] [FIELD]",
    .max = 2,
    .flags = CMD_PAGER | CMD_JSON | CMD_FOLDS | CMD_WAITS,
    .options = rows,
    .help = "For a run, prints its nodes and their restarts, its duration, counts of events\n"
            "and Raft messages, and anything that was not recorded. For a step of drd log,\n"
            "prints its messages and the state of every node. For an event, also prints all\n"
            "recorded data.\n"
            "\n"
            "FIELD chooses what --fields prints: a field such as peers[2], or a place and a\n"
            "variable as for drd probe, such as 'raft.c:80 r'.\n"
            "\n"
            "RUN is a file, a run id or its prefix, a tag, @ (the latest run, and the\n"
            "default) or @~1 (the run before it). Append an event as in 7f3a@n2@4711, or\n"
            "write n2@4711 for the latest run.\n",
    .run = run_show,
};
