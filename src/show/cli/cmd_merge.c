/* drd merge: one run from the recordings of several hosts. */
#include "cli/cmd.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "merge/merge.h"
#include "record/recorder.h"
#include "record/repair.h"
#include "store/origin.h"
#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"
#include "views/host_table.h"
#include "views/next.h"

static struct {
    const char *output;
    bool force;
} options;

static const struct args_option rows[] = {
    {ARGS_STRING, 'o', "output", "FILE", "write the run to FILE (default: into .drd/, as @)", &options.output},
    {ARGS_FLAG, 'f', "force", NULL, "also merge runs that share no connection with the others", &options.force},
    {0},
};

/* "RUN" or "HOST=RUN". The caller frees both texts. */
static bool input_read(const char *word, struct merge_input *input, struct drd_error *e)
{
    char path[PATH_MAX];
    const size_t length = strcspn(word, "=");
    const bool has_host = word[length] && merge_is_host_name(word, length) && access(word, F_OK) != 0;
    if (!refs_resolve(has_host ? word + length + 1 : word, path, e) || !run_view_snapshot(path, e))
        return false;
    *input = (struct merge_input){xstrdup(path), has_host ? xstrndup(word, length) : NULL};
    return true;
}

/* A run from elsewhere is not repaired: its spool is not here, and a repair without the spool is final. */
static bool unfinished_handle(const char *path, struct drd_error *e)
{
    char spool[PATH_MAX] = "";
    struct store *s = store_open(path, STORE_READ, e);
    if (!s)
        return false;
    const bool is_unfinished = store_is_unfinished(s);
    const bool has_spool = origin_is_local(s) && store_fact(s, "spool", spool, sizeof spool) && !access(spool, F_OK);
    store_close(s);
    if (!is_unfinished)
        return true;

    struct repair_report report;
    cmd_warn("%s: its recorder was killed; %s", path,
             has_spool ? "recovering its buffered events" : "merging only the events that are in the file");
    return !has_spool || record_repair(path, &report, e);
}

/* The run gets its name only when it is whole. */
static bool run_make(const struct merge_input *input, size_t inputs, const char *path, struct merge_result *result,
                     struct drd_error *e)
{
    struct progress progress = {.what = "merging"};
    const struct merge_options how = {input,           inputs,        options.force, cmd_catch_stop(),
                                      progress_report, cmd_warn_line, &progress};
    char *part = xasprintf("%s.part-%d", path, (int)getpid());
    struct store *out = store_create(part, e);
    bool ok = out && merge_runs(&how, out, result, e);
    progress_finish(&progress);
    store_close(out);

    static struct recorder_result moved;
    ok = ok && store_step_aside(path, moved.aside, e) &&
         (!rename(part, path) || error_set_errno(e, DRD_EXIT_FATAL, "%s", path));
    if (ok)
        aside_print(&moved, path);
    else
        unlink(part);
    free(part);
    return ok;
}

static void print_connections(uint64_t count, const char *rest)
{
    char text[TEXT_MAX];
    printf("%s connection%s %s", text_count(count, text, sizeof text), text_plural(count), rest);
}

static void print_text(const struct run_view *v, const struct merge_result *r, bool color)
{
    char text[TEXT_MAX];
    host_table_print(v, color);
    putchar('\n');
    print_connections(r->matched, "matched");
    if (r->translated)
        printf(", %s through address translation", text_count(r->translated, text, sizeof text));
    puts(".");
    if (r->ambiguous)
        print_connections(r->ambiguous, "left unmatched, because several others have the same bytes.\n");
    if (!r->unrecorded)
        return;

    print_connections(r->unrecorded, "with unrecorded peers");
    for (size_t i = 0; i < r->peers; i++)
        printf("%s%s", i ? ", " : ", such as ", r->peer[i]);
    puts(".");
}

static void print_json(const struct run_view *v, const struct merge_result *r)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.merge/1");
    jw_put_string(&j, "file", v->path);
    host_table_json(v, &j);
    jw_put_uint(&j, "matched", r->matched);
    jw_put_uint(&j, "translated", r->translated);
    jw_put_uint(&j, "ambiguous", r->ambiguous);
    jw_put_uint(&j, "unrecorded", r->unrecorded);
    jw_put_array(&j, "unrecorded_peers");
    for (size_t i = 0; i < r->peers; i++)
        jw_string(&j, r->peer[i]);
    jw_end(&j);
    jw_end(&j);
}

static bool report(struct cmd_context *c, const char *path, const struct merge_result *result)
{
    struct run_view v = {.store = store_open(path, STORE_READ, &c->error)};
    text_copy(path, v.path, sizeof v.path);
    const bool ok = v.store && store_processes(v.store, &v.process, &v.count, &c->error);
    if (ok && c->json) {
        print_json(&v, result);
    } else if (ok) {
        print_text(&v, result, c->color);
        fflush(stdout);
        fprintf(stderr, "drd: merged %d runs; ", c->argc);
        next_print(options.output ? path : "@", stderr);
    }
    run_view_close(&v);
    return ok;
}

static int run_merge(struct cmd_context *c)
{
    const size_t count = (size_t)c->argc;
    struct merge_input *input = xcalloc(count, sizeof *input);
    struct refs_entry entry;
    struct merge_result result;
    bool ok = true;
    for (size_t i = 0; ok && i < count; i++)
        ok = input_read(c->argv[i], &input[i], &c->error) && unfinished_handle(input[i].path, &c->error);

    const char *path = options.output ? options.output : entry.path;
    ok = ok && (options.output || refs_new(&entry, &c->error)) && run_make(input, count, path, &result, &c->error) &&
         report(c, path, &result);
    for (size_t i = 0; i < count; i++) {
        free((void *)input[i].path);
        free((void *)input[i].host);
    }
    free(input);
    return ok ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_merge = {
    .name = "merge",
    .summary = "make one run from the recordings of several hosts",
    .positional = "[HOST=]RUN [HOST=]RUN...",
    .min = 2,
    .max = -1,
    .flags = CMD_JSON | CMD_FOLDS,
    .options = rows,
    .help = "Joins the runs that were recorded on several hosts or in several containers.\n"
            "Connections are matched by their addresses and bytes, also through address\n"
            "translation. Messages give the order of events and the offsets of the clocks.\n"
            "\n"
            "HOST= names the host of a run. Runs with the same HOST are restarts of it.\n",
    .run = run_merge,
};
