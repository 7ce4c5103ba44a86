/* drd pack: a run that replays where nothing of it is installed. */
#include "cli/cmd.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launch/keep_failure.h"
#include "outputs/pack_redact.h"
#include "replay/packing.h"
#include "store/pack.h"
#include "store/redact.h"
#include "store/refs.h"
#include "util/json.h"
#include "util/text.h"
#include "views/run_view.h"
#include "views/show.h"

static struct {
    const char *output;
    bool redact, no_symbols, force;
} options;

static const struct args_option rows[] = {
    { ARGS_STRING, 'o', "output", "FILE",
      "write to FILE (default: RUN.pack.drd, or RUN.redacted.drd with --redact)", &options.output },
    { ARGS_FLAG, 'r', "redact", NULL,
      "replace contents with digests; the result can be explained but not replayed", &options.redact },
    { ARGS_FLAG, 0, "no-symbols", NULL, "leave out debug symbols", &options.no_symbols },
    { ARGS_FLAG, 'f', "force", NULL, "skip missing or changed files, and overwrite FILE", &options.force },
    { 0 },
};

/* The pack while it is made: under another name beside it, so that what has its name is whole. */
static char unfinished[4][PATH_MAX + 32]; /* with what SQLite has beside it; and a copy of the run to work on, likewise */

static void remove_unfinished(void)
{
    for (size_t i = 0; i < sizeof unfinished / sizeof *unfinished; i++)
        unlink(unfinished[i]);
}

static void interrupted(int signo)
{
    remove_unfinished();
    signal(signo, SIG_DFL);
    raise(signo);
}

static void watch_signals(void)
{
    static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT };
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        if (signal(signals[i], interrupted) == SIG_IGN)
            signal(signals[i], SIG_IGN);
}

/* "7f3a9c1.pack.drd" or "run.pack.drd" */
static bool choose_output(const char *run, char out[PATH_MAX], struct drd_error *e)
{
    char id[REFS_ID + 1];
    const char *name = text_base_name(refs_name(run, id));
    size_t length = strlen(name);
    if (length > 4 && !strcasecmp(name + length - 4, ".drd"))
        length -= 4;
    if (options.output)
        snprintf(out, PATH_MAX, "%s", options.output);
    else
        snprintf(out, PATH_MAX, options.redact ? "%.*s.redacted.drd" : "%.*s.pack.drd", (int)length, name);
    if (!options.force && !access(out, F_OK))
        return error_set(e, DRD_EXIT_FATAL, "%s: exists; --force replaces it", out);
    static const char *const suffix[] = { "part", "part", "copy", "copy" };
    for (size_t i = 0; i < sizeof unfinished / sizeof *unfinished; i++)
        snprintf(unfinished[i], sizeof *unfinished, "%.4000s.%s-%d%s", out, suffix[i], (int)getpid(), i % 2 ? "-journal" : "");
    return true;
}

static void left_out(void *context, const char *line)
{
    (void)context;
    cmd_warn("left out: %s", line);
}

static bool check_run(struct store *run, struct drd_error *e)
{
    if (store_is_autopsy(run))
        return error_set(e, DRD_EXIT_FATAL, "%s: it was made from data directories, so it needs no pack and cannot be redacted",
                         store_path(run));
    if (redact_is(run))
        return error_set(e, DRD_EXIT_FATAL, "%s: it is already redacted, so it cannot be replayed and needs no pack",
                         store_path(run));
    return !store_is_unfinished(run) || error_set(e, DRD_EXIT_FATAL, "%s: unfinished: its recorder was killed; `drd fsck --repair` "
                                                   "finishes the run", store_path(run));
}

/* What the run was called in its store, so that it is called so again when it is unpacked. */
static bool note_name(struct store *pack, const char *run, struct drd_error *e)
{
    char id[REFS_ID + 1];
    return refs_name(run, id) != id || store_fact_set(pack, "packed_as", text_base_name(run), e);
}

static bool fill(struct store *run, struct store *pack, const char *path, struct packing_totals *totals, struct drd_error *e)
{
    const struct packing_options how = { .symbols = !options.no_symbols, .force = options.force, .notice = left_out };
    return store_begin(pack, e) && packing_fill(run, pack, &how, totals, e) && note_name(pack, path, e) && store_commit(pack, e);
}

static bool put_in_place(const char *out, struct drd_error *e)
{
    int fd = open(unfinished[0], O_RDONLY | O_CLOEXEC);
    bool ok = fd >= 0 && !fsync(fd) && !rename(unfinished[0], out);
    if (!ok)
        error_set_errno(e, DRD_EXIT_FATAL, "%s", out);
    if (fd >= 0)
        close(fd);
    return ok;
}

static void say(const char *out, const char *run, const struct packing_totals *t)
{
    char whole[TEXT_MAX], before[TEXT_MAX], bytes[TEXT_MAX], stored[TEXT_MAX];
    text_size(show_file_size(out), whole, sizeof whole);
    text_size(show_file_size(run), before, sizeof before);
    text_size(t->bytes, bytes, sizeof bytes);
    text_size(t->stored, stored, sizeof stored);
    printf("%s  %s: the run, %s, ", out, whole, before);
    if (options.redact) {
        puts("without its contents");
        return;
    }
    printf("and %zu files, %s of %s", t->files, stored, bytes);
    if (t->symbols)
        printf(", %zu of them symbols", t->symbols);
    if (t->left_out)
        printf("; %zu left out", t->left_out);
    putchar('\n');
}

static void say_json(const char *out, const char *run, const struct packing_totals *t)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.pack/1");
    jw_put_string(&j, "file", out);
    jw_put_uint(&j, "bytes", show_file_size(out));
    jw_put_string(&j, "run", run);
    jw_put_uint(&j, "run_bytes", show_file_size(run));
    jw_put_bool(&j, "redacted", options.redact);
    jw_put_uint(&j, "files", t->files);
    jw_put_uint(&j, "symbols", t->symbols);
    jw_put_uint(&j, "left_out", t->left_out);
    jw_put_uint(&j, "files_bytes", t->bytes);
    jw_put_uint(&j, "stored_bytes", t->stored);
    jw_end(&j);
}

static bool make(struct store *run, const char *path, const char *out, struct packing_totals *totals, struct drd_error *e)
{
    bool ok;
    *totals = (struct packing_totals){ 0 };
    if (options.redact) {
        ok = pack_redact(run, unfinished[2], unfinished[0], e);
    } else {
        struct store *pack = pack_copy(run, unfinished[0], e);
        ok = pack && fill(run, pack, path, totals, e);
        if (ok)
            pack_withheld_report(pack, cmd_warn_text);
        store_close(pack);
    }
    ok = ok && put_in_place(out, e);
    remove_unfinished();
    return ok;
}

/* The original is decrypted, because the replay of a copy gets no masked secrets. */
static void decrypt(struct store *run)
{
    const struct run_view v = {.run = run_of(run, NULL)};
    if (v.run)
        run_view_decrypt(&v);
}

/* The other machine may have no source, so a failed run gets the lines that its explanation shows. */
static void keep_source(struct store *run)
{
    char status[16] = "0";
    struct drd_error ignored = {0};
    store_fact(run, "exit_status", status, sizeof status);
    if (strcmp(status, "0") != 0 && !options.redact)
        keep_stacks(run, NULL, &ignored);
}

static int run_pack(struct cmd_context *c)
{
    char path[PATH_MAX], out[PATH_MAX];
    struct packing_totals totals;
    if (!refs_resolve(c->argc ? c->argv[0] : "@", path, &c->error) || !run_view_snapshot(path, &c->error))
        return cmd_failed(c);
    struct store *run = store_open(path, STORE_READ, &c->error);
    bool ok = run && check_run(run, &c->error) && choose_output(path, out, &c->error);
    if (ok) {
        decrypt(run);
        keep_source(run);
        watch_signals();
        ok = make(run, path, out, &totals, &c->error);
    }
    store_close(run);
    if (!ok)
        return cmd_failed(c);
    (c->json ? say_json : say)(out, path, &totals);
    if (options.redact)
        cmd_warn("%s holds digests instead of contents; node and program names, addresses, sizes and times are unchanged", out);
    else
        cmd_warn("%s holds all that the nodes sent, read and wrote, their arguments and environment, including "
                 "secrets", out);
    return DRD_EXIT_OK;
}

const struct drd_command cmd_pack = {
    .name = "pack",
    .summary = "bundle a run with its programs, for another machine",
    .positional = "[RUN]",
    .max = 1,
    .flags = CMD_JSON | CMD_WAITS,
    .options = rows,
    .help = "Writes a run file that also holds the programs, libraries and debug symbols of\n"
            "its processes. Every command accepts a pack, so you can replay it on a machine\n"
            "that has none of them.\n"
            "\n"
            CMD_RUN_HELP,
    .run = run_pack,
};
