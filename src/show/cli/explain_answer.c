#include "cli/explain_answer.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "account/account.h"
#include "store/live.h"
#include "store/passed.h"
#include "trace/slow.h"
#include "tracer/tracer.h"
#include "triage/triage.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"
#include "verdict/verdict.h"

#define EVENTS_LEAST 50000 /* A shorter run is read again in about a tenth of a second. */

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

char *explain_question(const struct run_view *v, const char *options)
{
    if (!is_worth_caching(v))
        return NULL;

    char path[PATH_MAX];
    char *question = NULL;
    size_t length;
    FILE *out = xopen_memstream(&question, &length);
    fprintf(out, "%s\n%s\n", options, getcwd(path, sizeof path) ?: "");
    for (char **variable = environ; *variable; variable++) {
        if (text_starts(*variable, "DRD_"))
            fprintf(out, "%s\n", *variable);
    }
    for (size_t i = 0; i < v->count; i++)
        file_describe(v->process[i].exe, out);

    char command[sizeof((struct account *)NULL)->command];
    if (store_fact(v->store, "command", command, sizeof command) && passed_find(command, store_path(v->store), path))
        file_describe(path, out);
    fclose(out);
    return question;
}

static bool is_excerpt_final(const struct excerpt *x)
{
    return !x->is_wanted || (x->lines && !x->is_from_checkout);
}

bool explain_answer_is_final(const struct verdict *v)
{
    for (size_t i = 0; i < v->excerpts.count; i++) {
        if (!is_excerpt_final(v->excerpts.item[i]))
            return false;
    }
    return !*v->cut_short && !v->unchecked && !*v->frames_note && !tracer_any_failed();
}

/* The cached text begins with one digit, the exit code. */
bool explain_answer_print(const char *path, const char *question, int *exit_code)
{
    char *text = triage_cache_get_text(path, question);
    const bool is_cached = text && *text;
    if (is_cached) {
        *exit_code = *text - '0';
        fputs(text + 1, stdout);
    }
    free(text);
    return is_cached;
}

void explain_answer_store(const char *path, const char *question, const char *text, int exit_code)
{
    char *entry = xasprintf("%c%s", '0' + exit_code, text);
    secret_hide(entry + 1, strlen(text));
    triage_cache_put_text(path, question, entry);
    free(entry);
}
