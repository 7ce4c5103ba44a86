#include "cli/cached_answer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "account/account.h"
#include "replay/attempts.h"
#include "replay/replay.h"
#include "store/live.h"
#include "store/mask.h"
#include "store/origin.h"
#include "store/passed.h"
#include "trace/slow.h"
#include "tracer/tracer.h"
#include "triage/triage.h"
#include "util/alloc.h"
#include "util/consulted.h"
#include "util/secret.h"
#include "util/text.h"
#include "verdict/verdict.h"

#define EVENTS_LEAST 50000 /* A shorter run is read again in about a tenth of a second. */
#define SYMBOL_SERVERS "DEBUGINFOD_URLS"

/* ---- questions ---- */

static void file_describe(const char *path, FILE *out)
{
    struct stat st;
    if (path && !stat(path, &st))
        fprintf(out, "%s %ld %ld.%ld\n", path, (long)st.st_size, (long)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
}

static bool is_worth_caching(const struct run_view *v)
{
    uint64_t events = 0;
    for (size_t i = 0; i < v->count; i++)
        events += v->process[i].events;
    if (store_is_unfinished(v->store) || store_fact(v->store, LIVE_COPY_FACT, NULL, 0))
        return false;
    return events >= EVENTS_LEAST && !slow_is_chosen(getenv(SLOW_VARIABLE), "answer");
}

char *cached_answer_question(const struct run_view *v, const char *options)
{
    if (!is_worth_caching(v))
        return NULL;

    char path[PATH_MAX];
    char *question = NULL;
    size_t length;
    FILE *out = xopen_memstream(&question, &length);
    fprintf(out, "%s\n%s\n", options, getcwd(path, sizeof path) ?: "");
    for (char **variable = environ; *variable; variable++) {
        if (text_starts(*variable, "DRD_") || text_starts(*variable, SYMBOL_SERVERS "="))
            fprintf(out, "%s\n", *variable);
    }
    mask_missing(v->store, path, sizeof path);
    fprintf(out, "%d %s\n", origin_is_local(v->store), path);
    for (size_t i = 0; i < v->count; i++)
        file_describe(v->process[i].exe, out);

    char command[sizeof((struct account *)NULL)->command];
    if (store_fact(v->store, "command", command, sizeof command) && passed_find(command, store_path(v->store), path))
        file_describe(path, out);
    fclose(out);
    return question;
}

/* ---- answers ---- */

/* A replay that has started and failed may succeed the next time. */
static bool lacks_replay(const struct verdict *v)
{
    return verdict_has_error(v) || (*v->frames_note && !v->frames) || tracer_any_failed();
}

bool cached_answer_is_final(const struct verdict *v, bool has_obstacle)
{
    const bool may_get_symbols = *v->frames_note && getenv(SYMBOL_SERVERS); /* No file shows what a server has. */
    if (verdict_gap(v, GAP_ANSWER_CUT_SHORT) || tracer_interruption() || may_get_symbols)
        return false;
    return attempts_only_refused() || (!has_obstacle && !lacks_replay(v));
}

/* A refusal may have a reason that no file shows, such as a full disk. Asking again costs little. */
static bool is_still_refused(const struct run_view *v, uint32_t process)
{
    return !replay_is_possible(v->store, v->process, v->count, process, &(struct drd_error){0});
}

/* An entry has the list of consulted files, a line with the exit code and the refused process or 0, and the text. */
char *cached_answer_find(const struct run_view *v, const char *question, int *exit_code)
{
    char *entry = triage_cache_get_text(v->path, question);
    const char *head = entry ? consulted_check(entry) : NULL;
    char *text = NULL;
    if (head) {
        char *rest;
        *exit_code = (int)strtol(head, &rest, 10);
        const uint32_t refused = (uint32_t)strtoul(rest, &rest, 10);
        if (*rest == '\n' && (!refused || is_still_refused(v, refused)))
            text = xstrdup(rest + 1);
    }
    free(entry);
    return text;
}

void cached_answer_store(const char *path, const char *question, const char *files, const char *text, int exit_code)
{
    char *entry = xasprintf("%s%d %" PRIu32 "\n%s", files, exit_code, attempts_only_refused(), text);
    secret_hide(entry, strlen(entry));
    if (text_starts(entry, files)) /* A path with a masked secret could not be checked. */
        triage_cache_put_text(path, question, entry);
    free(entry);
}
