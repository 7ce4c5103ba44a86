/* Annotations of GitHub Actions: workflow commands on stdout, one a group, the first ten. */
#include "doc/escape.h"
#include "triage/triage.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "source/files.h"
#include "triage/kind_title.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"

#define PROCESSES_TRIED 64

static bool is_repository(const char *directory)
{
    char *git = xasprintf("%s/.git", directory);
    const bool has_git = file_is_directory(git); /* A submodule has a file there. */
    free(git);
    return has_git;
}

/* A step may run in any directory of the workspace, and the repository may be checked out in any too. Outside a job,
 * the current directory is the root. */
static bool root_find(char root[PATH_MAX])
{
    char workspace[PATH_MAX];
    const char *given = getenv("GITHUB_WORKSPACE");
    if (!getcwd(root, PATH_MAX))
        return false;
    if (given && realpath(given, workspace)) {
        while (text_is_below(root, workspace) && !is_repository(root))
            *strrchr(root, '/') = '\0';
    }
    return true;
}

/* Go prints only a file's base name, so the directory of a process decides: of the node that printed the failure, or
 * else of a process that failed. A test program starts after its runner. */
static bool processes_search(struct store *s, const char *node, const struct replay_frame *frame, char out[PATH_MAX])
{
    const struct store_process *process = NULL;
    size_t count = 0;
    bool is_found = false;
    store_processes(s, &process, &count, NULL);
    for (size_t i = count, tried = 0; i-- && !is_found && tried < PROCESSES_TRIED;) {
        if (node ? strcmp(process[i].node, node) != 0 : !process[i].status)
            continue;
        tried++;
        is_found = source_find(s, process[i].number, frame, out) != SOURCE_MISSING;
    }
    return is_found;
}

static bool recorded_find(struct store *s, const struct triage_result *r, const char *file, char out[PATH_MAX])
{
    struct replay_frame frame = {0};
    text_copy(file, frame.file, sizeof frame.file);
    text_copy(r->test, frame.function, sizeof frame.function);
    if (processes_search(s, r->node, &frame, out) || processes_search(s, NULL, &frame, out))
        return true;

    /* An annotation quotes nothing, so another version of the file will do. */
    char *directory = store_fact_text(s, "directory");
    char *recorded = *file == '/' ? xstrdup(file) : xasprintf("%s/%s", directory, file);
    const bool is_found = source_in_checkout(recorded, out);
    free(recorded);
    free(directory);
    return is_found;
}

/* GitHub shows an annotation in the diff only if its file is named from the root of the repository. */
static void put_place(const struct triage_run *run, FILE *out)
{
    char root[PATH_MAX];
    char found[PATH_MAX];
    char path[PATH_MAX];
    const char *place = run->result.place;
    const char *line = strrchr(place, ':');
    if (!line || !root_find(root))
        return;

    char *file = xstrndup(place, (size_t)(line - place));
    struct store *s = store_open(run->path, STORE_READ, NULL);
    const bool is_found = s && recorded_find(s, &run->result, file, found);
    const char *relative = realpath(is_found ? found : file, path) ? text_below(path, root) : NULL;
    store_close(s);
    free(file);
    if (!relative)
        return;

    fputs("file=", out);
    escape_property(relative, out);
    fprintf(out, ",line=%s,", line + 1);
}

static void put_history_row(const char *label, const char *text, FILE *out)
{
    fprintf(out, "%%0A%s: ", label);
    escape_annotation(text, out);
}

static void put_group(const struct triage *t, const struct triage_group *g, FILE *out)
{
    const struct triage_result *r = &g->least->result;
    char share[64], line[2 * PATH_MAX];
    bool fresh = triage_is_failure(t, g) && !g->known;
    triage_share(t, g, share, sizeof share);
    triage_reproduce(g->least, line, sizeof line);
    fprintf(out, "::%s ", fresh ? "error" : "warning");
    put_place(g->least, out);
    fputs("title=", out);
    escape_property(triage_kind_title(r), out);
    escape_property(": ", out);
    escape_property(r->title, out);
    fputs("::", out);
    escape_annotation(*r->shown.story ? r->shown.story : r->title, out);
    const char *rest = r->also;
    char other[600];
    while (triage_also(&rest, other, sizeof other)) {
        fputs("%0AAlso failed: ", out);
        escape_annotation(other, out);
    }
    if (*r->shown.cause) {
        fputs("%0ACause: ", out);
        escape_annotation(r->shown.cause, out);
    }
    triage_history_put(t, g, put_history_row, out);
    fprintf(out, "%%0A%s%s%%0A", share, g->flaky ? ", flaky" : "");
    escape_annotation(line, out);
    fputs("%0AFingerprint ", out);
    escape_annotation(r->fingerprint, out);
    if (g->warning) {
        fputs("%0A", out);
        escape_annotation(g->warning, out);
    }
    fputc('\n', out);
}

void triage_github(const struct triage *t, FILE *out)
{
    for (size_t i = 0; i < t->groups && i < TRIAGE_ANNOTATIONS; i++)
        put_group(t, &t->group[i], out);
}
