/* drd export: a run in the format of another tool. */
#include "answer/answer.h"
#include "cli/cmd.h"

#include <string.h>
#include <unistd.h>

#include "conclude/conclude.h"
#include "export/export.h"
#include "outputs/output.h"
#include "util/text.h"
#include "views/run_view.h"

static const char *format_name, *output;
static bool no_source;

static const char formats[] =
#define FORMAT(name, help) "|" #name
#include "export/formats.def"
#undef FORMAT
    ;

static const char help[] =
    "Writes the run in one of these formats:\n\n"
#define FORMAT(name, help) "  " help "\n"
#include "export/formats.def"
    "\nRUN is a file, a run id or its prefix, a tag, @ (the latest run, and the\n"
    "default) or @~1 (the run before it).\n\n"
    "Exit status: 5 if the run has nothing that the format can show.\n";

static const struct args_option rows[] = {
    { ARGS_CHOICE, 'f', "format", formats + 1, "choose the format (required)", &format_name },
    { ARGS_STRING, 'o', "output", "FILE", "write to FILE (default: stdout)", &output },
    { ARGS_FLAG, 0, "no-source", NULL, "do not replay the node to find the source line (dot, markdown)", &no_source },
    { 0 },
};

static bool write_run(const struct export_format *format, const struct export_run *run, struct drd_error *e)
{
    struct export_result result = { 0 };
    struct output o;
    const char *path = output && strcmp(output, "-") ? output : NULL;
    if (!path && format->binary && isatty(STDOUT_FILENO))
        return error_set(e, DRD_EXIT_USAGE, "%s is binary and stdout is a terminal: give it a file with --output FILE", format->name);
    bool good = output_open(&o, path, 0600, e) && format->write(run, o.out, &result, e); /* as runs are: payloads are in it */
    if (good && !result.events && !ferror(o.out))
        good = error_set(e, DRD_EXIT_NOTHING, "nothing to export: %s", format->nothing);
    good = output_close(&o, good, e);
    if (good && *result.note)
        cmd_warn("%s", result.note);
    return good;
}

static bool write_explained(const struct export_format *format, struct export_run *run, struct drd_error *e)
{
    struct conclusion c;
    struct explanation x;
    const struct conclusion_request request = {.purpose = no_source ? FOR_ACCOUNT : FOR_ANSWER};
    if (!explanation_read(&x, &c, run_of(run->store, NULL), &request, e))
        return false;
    x.run = run->name;
    run->explanation = &x;
    bool good = write_run(format, run, e);
    explanation_fini(&x);
    conclusion_fini(&c);
    return good;
}

static int run_export(struct cmd_context *c)
{
    char id[REFS_ID + 1];
    struct run_view v;
    const struct export_format *format = format_name ? export_find(format_name) : NULL;
    if (!format) {
        error_set(&c->error, DRD_EXIT_USAGE, "no format given; --format takes %s (see 'drd export --help')",
                  rows[0].argument);
        return cmd_failed(c);
    }
    if (!run_view_open(&v, c->argc ? c->argv[0] : NULL, &c->error))
        return cmd_failed(c);
    struct export_run run = { .store = v.store, .process = v.process, .processes = v.count, .begin = v.begin,
                              .name = text_base_name(refs_name(v.path, id)) };
    bool good = format->verdict ? write_explained(format, &run, &c->error)
                                : run_view_probe(&v, &c->error) && write_run(format, &run, &c->error);
    run_view_close(&v);
    return good ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_export = {
    .name = "export",
    .summary = "convert a run to the format of another tool",
    .positional = "[RUN]",
    .max = 1,
    .flags = CMD_WAITS,
    .options = rows,
    .help = help,
    .run = run_export,
};
