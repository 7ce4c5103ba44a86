/* drd autopsy: what the data directories of a cluster show, when nobody recorded it. */
#include "answer/answer.h"
#include "cli/cmd.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "autopsy/autopsy.h"
#include "autopsy/report.h"
#include "doc/doc.h"
#include "doc/draw.h"
#include "sections/explanation.h"
#include "store/refs.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/verdict.h"

static const char *output, *group;
static struct args_list log_words;

static const struct args_option rows[] = {
    {ARGS_STRING, 'o', "output", "FILE", "write the run to FILE (default: a new run in .drd/)", &output},
    {ARGS_STRING, 0, "group", "NAME", "examine only this Raft group of nats-server", &group},
    {ARGS_LIST, 0, "log", "NAME=FILE", "read the log of this node (default: *.log in its directory)", &log_words},
    {0},
};

struct inputs {
    struct autopsy_input item[AUTOPSY_NODES_MAX];
    char name[AUTOPSY_NODES_MAX][RAFT_NODE_NAME];
    size_t count;
};

/* A path without a name is named by its last part. */
static bool input_add(struct inputs *all, const char *word, struct drd_error *e)
{
    const char *equals = access(word, F_OK) ? strchr(word, '=') : NULL;
    const char *name = word;
    size_t length = equals ? (size_t)(equals - word) : strlen(word);
    while (!equals && length > 1 && word[length - 1] == '/')
        length--;
    const char *slash = equals ? NULL : memrchr(word, '/', length);
    if (slash) {
        name = slash + 1;
        length -= (size_t)(name - word);
    }

    char *own = all->name[all->count];
    if (!length || length >= RAFT_NODE_NAME || (equals && !equals[1]))
        return error_set(e, DRD_EXIT_USAGE, "'%s': expected NAME=PATH, with a name of 1 to %d characters", word,
                         RAFT_NODE_NAME - 1);
    memcpy(own, name, length);
    for (size_t i = 0; i < all->count; i++) {
        if (!strcmp(all->name[i], own))
            return error_set(e, DRD_EXIT_USAGE, "two nodes are named '%s'; give each a name, as in n1=PATH", own);
    }
    all->item[all->count++] = (struct autopsy_input){own, equals ? equals + 1 : word};
    return true;
}

/* Fills one item for each --log. */
static bool logs_name(const struct inputs *all, struct autopsy_input *logs, struct drd_error *e)
{
    for (size_t i = 0; i < log_words.count; i++) {
        const char *word = log_words.item[i];
        const size_t length = strcspn(word, "=");
        size_t n = 0;
        while (n < all->count && !text_bytes_are(word, length, all->name[n]))
            n++;
        if (n == all->count || !word[length] || !word[length + 1])
            return error_set(e, DRD_EXIT_USAGE, "--log '%s': expected NAME=FILE, with the name of a given node", word);
        logs[i] = (struct autopsy_input){all->name[n], word + length + 1};
    }
    return true;
}

/* Returns NULL if a file cannot be read. */
static struct autopsy *examine(const struct inputs *all, struct progress *progress, struct drd_error *e)
{
    struct autopsy_input *logs = xcalloc(log_words.count + 1, sizeof *logs);
    struct autopsy *a = NULL;
    if (logs_name(all, logs, e))
        a = autopsy_of_servers(all->item, all->count, group, progress, e);
    if (a && !autopsy_read_logs(a, logs, log_words.count, e)) {
        autopsy_destroy(a);
        a = NULL;
    }
    free(logs);
    return a;
}

static bool is_inside(const char *path, const char *directory)
{
    char inner[PATH_MAX], outer[PATH_MAX];
    if (!realpath(path, inner) || !realpath(directory, outer))
        return false;
    return text_is(inner, outer) || text_is_below(inner, outer);
}

static bool place_check(const struct inputs *all, struct drd_error *e)
{
    char place[PATH_MAX] = ".";
    if (output && text_base_name(output) != output)
        snprintf(place, sizeof place, "%.*s", (int)(text_base_name(output) - output), output);
    else if (!output && refs_directory(place, NULL) <= 0 && !getenv("DRD_STORE"))
        strcpy(place, ".");

    for (size_t i = 0; i < all->count; i++) {
        if (is_inside(place, all->item[i].path))
            return error_set(e, DRD_EXIT_USAGE, "the run would be written inside %s; choose another place with -o FILE",
                             all->item[i].path);
    }
    return true;
}

static struct autopsy_report *save(struct autopsy *a, const char *path, struct drd_error *e)
{
    struct store *run = store_create(path, e);
    struct autopsy_report *report = run && autopsy_save(a, run, e) ? autopsy_report_read(run, e) : NULL;
    store_close(run);
    if (run && !report)
        unlink(path);
    return report;
}

static void print(const struct cmd_context *c, const struct autopsy_report *report, const char *run)
{
    if (c->json) {
        struct json_writer j;
        jw_document(&j, stdout, "drd.autopsy/1");
        jw_put_string(&j, "run", run);
        jw_put_uint(&j, "problems", report->problems);
        autopsy_report_json(report, &j);
        jw_end(&j);
        return;
    }

    struct verdict_style style = cmd_style(c);
    style.width = term_screen() ? (size_t)term_width() : 0;
    const struct verdict verdict = {.autopsy = (struct autopsy_report *)report};
    struct doc d = explanation_document(&(struct explanation){&verdict, .is_short = true}, NULL);
    char name[PATH_MAX];
    doc_section(&d, SECTION_RUN);
    doc_say(&d, DOC_COMMAND, NULL, "%s (for drd explain, diff, blame, sql and report)",
            text_shell_word(run, name, sizeof name));
    doc_text(&d, &style, stdout);
    doc_fini(&d);
}

static int run_autopsy(struct cmd_context *c)
{
    struct inputs all = {0};
    for (int i = 0; i < c->argc; i++) {
        if (!input_add(&all, c->argv[i], &c->error))
            return cmd_failed(c);
    }
    if (!place_check(&all, &c->error))
        return cmd_failed(c);

    struct progress progress = {.what = "reading"};
    struct autopsy *a = examine(&all, &progress, &c->error);
    struct refs_entry fresh;
    const char *path = output ? output : fresh.path;
    struct autopsy_report *report = a && (output || refs_new(&fresh, &c->error)) ? save(a, path, &c->error) : NULL;
    progress_finish(&progress);
    const bool is_readable = a && autopsy_is_readable(a);
    autopsy_destroy(a);
    if (!report)
        return cmd_failed(c);

    char id[REFS_ID + 1];
    print(c, report, refs_name(path, id));
    const int code = report->problems ? DRD_EXIT_DIFFERS : DRD_EXIT_OK;
    autopsy_report_free(report);
    return is_readable ? code : DRD_EXIT_FATAL;
}

const struct drd_command cmd_autopsy = {
    .name = "autopsy",
    .summary = "examine the data directories of a cluster that nobody recorded",
    .positional = "[NAME=]PATH...",
    .min = 1,
    .max = AUTOPSY_NODES_MAX,
    .flags = CMD_JSON,
    .options = rows,
    .help = "Reads the data directory or file of each node, and compares them. Reports\n"
            "damaged files, diverged logs and databases, old copies, nodes of another\n"
            "cluster, and members that cannot form a majority. Never writes to a PATH.\n"
            "\n"
            "Reads etcd, hashicorp/raft (Consul, Nomad, Vault), ovsdb-server, libraft,\n"
            "dqlite, PySyncObj, Kafka's KRaft and nats-server. The result is a run for\n"
            "explain, diff, blame, sql and report. For other systems, it reads only the\n"
            "servers' logs, and compares the names and the text of the files.\n"
            "\n"
            "Exit status: 0 no problem, 1 problems, 128 a PATH is unreadable, or has\n"
            "neither data nor logs.\n",
    .run = run_autopsy,
};
