/* drd unpack: a pack as a run of .drd/, its files beside those of other packs. */
#include "cli/cmd.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "replay/root.h"
#include "store/pack.h"
#include "store/refs.h"
#include "util/json.h"
#include "util/text.h"

static struct {
    const char *files;
    bool force;
} options;

static const struct args_option rows[] = {
    { ARGS_STRING, 0, "files", "DIR", "only extract the packed files into the new directory DIR", &options.files },
    { ARGS_FLAG, 'f', "force", NULL, "replace the run if it exists", &options.force },
    { 0 },
};

static struct store *open_pack(const char *path, size_t *files, struct drd_error *e)
{
    struct pack_file *list;
    char redacted[8];
    struct store *s = store_open(path, STORE_READ, e);
    if (!s)
        return NULL;
    bool ok = pack_files(s, &list, files, e);
    if (ok)
        pack_files_free(list, *files);
    if (ok && !*files && !store_fact(s, "redacted", redacted, sizeof redacted))
        ok = error_set(e, DRD_EXIT_FATAL, "%s: not a pack; create one with drd pack", path);
    if (ok)
        return s;
    store_close(s);
    return NULL;
}

static bool choose(struct store *pack, struct refs_entry *run, struct drd_error *e)
{
    char name[NAME_MAX + 1] = "";
    bool taken;
    store_fact(pack, "packed_as", name, sizeof name);
    if (!refs_adopt(name, run, &taken, e))
        return false;
    return !taken || options.force || error_set(e, DRD_EXIT_FATAL, "%s: a run with this name exists; --force replaces it", run->id);
}

static void say(struct cmd_context *c, const struct refs_entry *run, size_t files, uint64_t objects)
{
    char size[TEXT_MAX];
    struct json_writer j;
    if (!c->json) {
        printf("%s  %zu files, %s of them new here; next: drd explain %s\n", run->id, files, text_size(objects, size, sizeof size),
               run->id);
        return;
    }
    jw_document(&j, stdout, "drd.unpack/1");
    jw_put_string(&j, "run", run->id);
    jw_put_string(&j, "file", run->path);
    jw_put_uint(&j, "files", files);
    jw_put_uint(&j, "new_bytes", objects);
    jw_end(&j);
}

static int run_unpack(struct cmd_context *c)
{
    size_t files = 0;
    uint64_t objects = 0;
    struct refs_entry run;
    struct store *pack = open_pack(c->argv[0], &files, &c->error);
    bool ok = pack != NULL;
    if (ok && options.files)
        ok = root_lay_out(options.files, pack, &c->error);
    else if (ok)
        ok = choose(pack, &run, &c->error) && pack_unpack(pack, run.path, &objects, &c->error);
    store_close(pack);
    if (!ok)
        return cmd_failed(c);
    if (!options.files)
        say(c, &run, files, objects);
    return DRD_EXIT_OK;
}

const struct drd_command cmd_unpack = {
    .name = "unpack",
    .summary = "add a pack to .drd/",
    .positional = "FILE",
    .min = 1,
    .max = 1,
    .flags = CMD_JSON | CMD_WAITS,
    .options = rows,
    .help = "Stores the run under its original id, and its programs and libraries in\n"
            ".drd/objects/, where all runs share them. Unpacking is optional: every command\n"
            "accepts a pack as it is.\n",
    .run = run_unpack,
};
