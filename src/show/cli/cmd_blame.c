/* drd blame: who proposed the entry at an index, and what became of it. */
#include "cli/cmd.h"

#include <inttypes.h>
#include <stdio.h>

#include "doc/draw.h"
#include "report/blame.h"
#include "steps/step_index.h"
#include "util/term.h"
#include "util/text.h"
#include "views/run_view.h"

static bool read_index(const char *text, uint64_t *index, struct drd_error *e)
{
    if (!text_decimal(text, index) || !*index)
        return error_set(e, DRD_EXIT_USAGE, "'%s' is not a log index: expected a number of at least 1", text);
    return true;
}

static void say(const struct cmd_context *c, const struct blame_report *report)
{
    struct json_writer j;
    if (c->json) {
        jw_init(&j, stdout);
        blame_json(report, &j);
        return;
    }
    struct verdict_style style = cmd_style(c);
    blame_print(report, &style, stdout);
}

static bool report(struct cmd_context *c, const struct run_view *v, const struct blame *b, struct step_index *steps)
{
    char id[REFS_ID + 1];
    struct blame_report r = {.blame = b, .begin = v->begin, .run = refs_name(v->path, id)};
    bool seen = false;
    r.names = (struct verdict){.model = b->model, .process = v->process, .processes = v->count, .steps = steps};
    r.names.has_short_names = !c->json;
    for (size_t i = 0; i < b->model->clusters; i++)
        seen |= blame_has(&r, i);
    if (seen)
        say(c, &r);
    else if (!b->model->nodes)
        error_set(&c->error, DRD_EXIT_NOTHING,
                  "no Raft in this run: DRD recognized no Raft message, log file or instrumentation");
    else
        error_set(&c->error, DRD_EXIT_NOTHING,
                  "no entry was seen at index %" PRIu64 " (the highest index is %" PRIu64 ")", b->index, b->last);
    return seen;
}

static int run_blame(struct cmd_context *c)
{
    struct run_view v;
    struct blame b;
    uint64_t index;
    if (!read_index(c->argv[c->argc - 1], &index, &c->error) || !run_view_open(&v, c->argc > 1 ? c->argv[0] : NULL, &c->error))
        return cmd_failed(c);
    struct step_index *steps = step_index_create();
    bool good = run_view_probe(&v, &c->error) &&
                blame_run(&b, v.run, index, step_index_observer(steps), &c->error);
    if (good) {
        good = report(c, &v, &b, steps);
        blame_fini(&b);
    }
    step_index_free(steps);
    run_view_close(&v);
    return good ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_blame = {
    .name = "blame",
    .summary = "show the history of one index of the Raft log",
    .positional = "[RUN] INDEX",
    .min = 1,
    .max = 2,
    .flags = CMD_PAGER | CMD_JSON | CMD_FOLDS | CMD_WAITS,
    .help = "For each entry seen at INDEX, prints the leader and client request that created\n"
            "it, the nodes that stored and acknowledged it, the majority that committed it,\n"
            "and the nodes that applied or lost it.\n"
            "\n"
            CMD_RUN_HELP
            "\n"
            "Exit status: 5 if no entry was seen at INDEX.\n",
    .run = run_blame,
};
