/* drd checkout: the files of a node, as they were at an event. */
#include "cli/cmd.h"

#include <stdio.h>

#include "checkout/checkout.h"
#include "util/json.h"
#include "util/text.h"
#include "views/node_names.h"
#include "views/run_view.h"

static struct {
    bool durable;
} options;

static const struct args_option rows[] = {
    {ARGS_FLAG, 0, "durable", NULL, "write only what a power failure would have left", &options.durable},
    {0},
};

static void print_file(const struct checkout_file *file)
{
    char size[TEXT_MAX];
    printf("%11s  ", text_size(file->size, size, sizeof size));
    text_plain(file->name, stdout);
    if (file->unsynced)
        printf("  (%s %s)", text_size(file->unsynced, size, sizeof size),
               options.durable ? "of writes lost" : "of writes not synced");
    putchar('\n');

    if (file->missing)
        printf("%13sincomplete: the recording does not show %s of it\n", "",
               text_size(file->missing, size, sizeof size));
    if (!file->has_size)
        printf("%13sperhaps incomplete: the recording does not show its size\n", "");
    if (file->is_mapped)
        printf("%13sincomplete: what was stored through a memory mapping is missing\n", "");
}

static void print_text(const struct checkout *result, const char *directory)
{
    printf("%zu file%s from ", result->files, text_plural(result->files));
    text_plain(result->root, stdout);
    printf(", in ");
    text_plain(directory, stdout);
    putchar('\n');
    for (size_t i = 0; i < result->files; i++)
        print_file(&result->file[i]);
}

static void print_json(const struct checkout *result, const char *event, const char *directory)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.checkout/1");
    jw_put_string(&j, "event", event);
    jw_put_bool(&j, "durable", options.durable);
    jw_put_string(&j, "root", result->root);
    jw_put_string(&j, "directory", directory);
    jw_put_array(&j, "files");
    for (const struct checkout_file *file = result->file; file < result->file + result->files; file++) {
        jw_object(&j);
        jw_put_string(&j, "name", file->name);
        jw_put_uint(&j, "size", file->size);
        jw_put_uint(&j, "unsynced", file->unsynced);
        jw_put_uint(&j, "missing", file->missing);
        jw_put_bool(&j, "complete", checkout_is_complete(file));
        jw_end(&j);
    }
    jw_end(&j);
    jw_end(&j);
}

static bool check_out(struct cmd_context *c, const struct run_view *v)
{
    struct checkout_request request = {.directory = c->argv[1], .is_durable = options.durable};
    if (!named_event_find(v->store, v->event, &request.process, &request.sequence, &c->error))
        return false;

    struct checkout result;
    const bool ok = checkout_write(v->store, &request, &result, &c->error);
    if (ok && c->json)
        print_json(&result, v->event, request.directory);
    else if (ok)
        print_text(&result, request.directory);
    checkout_fini(&result);
    return ok;
}

static int run_checkout(struct cmd_context *c)
{
    char run[PATH_MAX], event[PATH_MAX];
    if (!refs_split(c->argv[0], run, event, &c->error))
        return cmd_failed(c);
    if (!*event || !*c->argv[1]) {
        error_set(&c->error, DRD_EXIT_USAGE, "expected an event and a directory, as in: drd checkout n2@4711 files");
        return cmd_failed(c);
    }

    struct run_view v;
    if (!run_view_open(&v, c->argv[0], &c->error))
        return cmd_failed(c);
    const bool ok = check_out(c, &v);
    run_view_close(&v);
    return ok ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_checkout = {
    .name = "checkout",
    .summary = "write a node's files as they were at an event",
    .positional = "EVENT DIR",
    .min = 2,
    .max = 2,
    .flags = CMD_JSON | CMD_WAITS,
    .options = rows,
    .help = "Rebuilds the files of the event's node from the recording, and writes them into\n"
            "DIR, which must be new or empty. Open them with the database's own tools, or\n"
            "with drd autopsy.\n"
            "\n"
            "EVENT is n2@4711 in the latest run, or RUN@n2@4711.\n"
            "\n"
            "Exit status: 5 if the node had no file at that event.\n",
    .run = run_checkout,
};
