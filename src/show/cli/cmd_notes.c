/* drd notes: words of people about a run, kept in it. */
#include "cli/cmd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/json.h"
#include "views/run_view.h"

#define NOTES_MAX 65536

static struct {
    const char *message;
    bool delete;
} options;

static const struct args_option rows[] = {
    { ARGS_STRING, 'm', "message", "TEXT", "add TEXT to the notes", &options.message },
    { ARGS_FLAG, 'd', "delete", NULL, "delete all notes", &options.delete },
    { 0 },
};

/* The notes as they are, then a blank line, then the new one. */
static bool add(struct store *s, char *notes, struct drd_error *e)
{
    size_t used = strlen(notes), more = strlen(options.message);
    if (!more)
        return error_set(e, DRD_EXIT_USAGE, "--message has no text");
    if (used + more + 2 >= NOTES_MAX)
        return error_set(e, DRD_EXIT_FATAL, "the notes are too long: the limit is %d bytes per run", NOTES_MAX - 1);
    snprintf(notes + used, NOTES_MAX - used, "%s%s", used ? "\n\n" : "", options.message);
    return store_fact_set(s, "notes", notes, e);
}

static void say(const struct cmd_context *c, const char *notes)
{
    struct json_writer j;
    if (!c->json) {
        if (*notes)
            printf("%s\n", notes);
        return;
    }
    jw_document(&j, stdout, "drd.notes/1");
    jw_put_text(&j, "notes", notes);
    jw_end(&j);
}

static bool work(struct cmd_context *c, struct store *s, char *notes)
{
    store_fact(s, "notes", notes, NOTES_MAX);
    if (options.delete)
        return store_fact_set(s, "notes", "", &c->error);
    if (options.message)
        return add(s, notes, &c->error);
    say(c, notes);
    return true;
}

static int run_notes(struct cmd_context *c)
{
    char path[PATH_MAX];
    if (options.message && options.delete) {
        error_set(&c->error, DRD_EXIT_USAGE, "--message cannot be used with --delete");
        return cmd_failed(c);
    }
    if (!refs_resolve(c->argc ? c->argv[0] : "@", path, &c->error))
        return cmd_failed(c);
    bool change = options.message || options.delete;
    struct store *s = store_open(path, change ? STORE_WRITE : STORE_READ, &c->error);
    char *notes = xcalloc(1, NOTES_MAX);
    bool good = s && work(c, s, notes);
    free(notes);
    store_close(s);
    return good ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_notes = {
    .name = "notes",
    .summary = "read or add notes that are stored in a run",
    .positional = "[RUN]",
    .max = 1,
    .flags = CMD_JSON,
    .options = rows,
    .help = "Prints the notes of a run, or adds a note with -m. Notes are stored in the run\n"
            "file.\n"
            "\n"
            CMD_RUN_HELP,
    .run = run_notes,
};
