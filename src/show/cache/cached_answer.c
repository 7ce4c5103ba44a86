#include "cache/cached_answer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "account/account.h"
#include "store/mask.h"
#include "store/origin.h"
#include "store/passed.h"
#include "store/result_cache.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"

#define EVENTS_LEAST 50000 /* A shorter run is read again in about a tenth of a second. */
#define SYMBOL_SERVERS "DEBUGINFOD_URLS"

static bool is_worth_caching(const struct run_view *v)
{
    uint64_t events = 0;
    for (size_t i = 0; i < v->count; i++)
        events += v->process[i].events;
    return events >= EVENTS_LEAST && !store_is_unfinished(v->store) && !slow_is_chosen(getenv(SLOW_VARIABLE), "answer");
}

/* An answer names the run, and offers commands for this directory. The caller frees the question. */
static char *question_make(const struct run_view *v, const char *options)
{
    char path[PATH_MAX];
    char *question = NULL;
    size_t length;
    FILE *out = xopen_memstream(&question, &length);
    fprintf(out, "%s\n%s\n%s\n", options, v->path, getcwd(path, sizeof path) ?: "");
    for (char **variable = environ; *variable; variable++) {
        if (text_starts(*variable, "DRD_") || text_starts(*variable, SYMBOL_SERVERS "="))
            fprintf(out, "%s\n", *variable);
    }
    mask_missing(v->store, path, sizeof path);
    fprintf(out, "%d %s\n", origin_is_local(v->store), path);

    /* The passing run is a run too, so its content counts. */
    char command[sizeof((struct account *)NULL)->command];
    const bool has_passing =
        store_fact(v->store, "command", command, sizeof command) && passed_find(command, store_path(v->store), path);
    struct store *passing = has_passing ? store_open(path, STORE_READ, &(struct drd_error){}) : NULL;
    if (passing) {
        const struct result_key key = result_key_of(result_cache_directory(), passing);
        fprintf(out, "%s %" PRIx64 "\n", path, key.subject[0]);
    }
    store_close(passing);
    fclose(out);
    return question;
}

/* An entry is the exit code in one byte, and the text. */
char *cached_answer_find(const struct run_view *v, const char *options, int *exit_code)
{
    if (!is_worth_caching(v))
        return NULL;

    struct buffer entry;
    const struct result_key key = result_key_of(result_cache_directory(), v->store);
    char *question = question_make(v, options);
    const bool is_found = result_cache_get(&key, question, &entry) && entry.length;
    char *text = is_found ? xstrdup((const char *)entry.data + 1) : NULL;
    if (is_found)
        *exit_code = *entry.data;
    free(entry.data);
    free(question);
    return text;
}

void cached_answer_store(const struct run_view *v, const char *options, struct basis basis, const char *text,
                         int exit_code)
{
    if (!is_worth_caching(v))
        return;

    for (size_t i = 0; i < v->count; i++)
        basis_file(v->process[i].exe);
    const struct result_key key = result_key_of(result_cache_directory(), v->store);
    char *question = question_make(v, options);
    char *entry = xasprintf("%c%s", exit_code, text);
    secret_hide(entry + 1, strlen(text));
    result_cache_put(&key, question, basis, entry, 1 + strlen(text));
    free(entry);
    free(question);
}
