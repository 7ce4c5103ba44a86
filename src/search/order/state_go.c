/* The state of a Go test program. It stops where the first of the other tests begins, and where the subject begins. */
#include "order/state.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "order/go_globals.h"
#include "order/stops.h"
#include "program/go.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"

#define SETTINGS_MOST 16    /* changes of the environment that are tried */
#define VARIABLES_MOST 4096 /* of the environment */

enum { AT_FIRST, AT_SUBJECT, STOPS };

struct watch {
    struct inquiry *inquiry;
    uint64_t address[STOPS];
    struct go_globals globals; /* for the bias of the latest run */
    struct go_copy *copy;      /* of each global, at the first stop */

    const struct change *undone; /* NULL: the run lists the changes. */
    size_t undone_count;
    struct changes variables, settings;
    struct words environment; /* at the first stop */
    char directory[PATH_MAX];
};

/* ---- the program ---- */

/* "example.com/store.TestOpen", but not a method of that name. Go escapes the dots in the name of a package. */
static uint64_t test_address(const struct go_program *go, const char *test)
{
    struct pclntab_function f;
    for (uint64_t i = 0; pclntab_function_at(&go->table, i, &f); i++) {
        const char *dot = strchr(text_base_name(pclntab_name(&go->table, &f)), '.');
        unsigned line;
        if (dot && !strcmp(dot + 1, test) && text_ends(pclntab_line(&go->table, &f, f.entry, &line) ?: "", "_test.go"))
            return pclntab_body(&go->table, &f);
    }
    return 0;
}

static void program_forget(struct watch *w)
{
    for (size_t i = 0; i < w->globals.count; i++)
        go_copy_fini(&w->copy[i]);
    free(w->copy);
    go_globals_close(&w->globals);
}

static void program_load(struct watch *w, uint64_t bias)
{
    if (w->copy && w->globals.bias == bias)
        return;
    program_forget(w);
    go_globals_open(&w->globals, w->inquiry->group->command.word[0], bias);
    w->copy = xcalloc(w->globals.count + 1, sizeof *w->copy);
}

/* ---- the environment and the working directory ---- */

/* Go keeps the environment in a slice of its own, and leaves an empty string where a variable was removed. */
static void environment_read(const struct watch *w, const struct stopped *at, struct words *out)
{
    const uint64_t slice = w->globals.environment;
    const uint64_t strings = go_word(at->memory, slice);
    const uint64_t count = go_word(at->memory, slice + 8);
    for (uint64_t i = 0; slice && i < count && i < VARIABLES_MOST; i++) {
        const uint64_t length = go_word(at->memory, strings + 16 * i + 8) & 0xfffff;
        char *text = xcalloc(length + 1, 1);
        if (pread(at->memory, text, length, (off_t)go_word(at->memory, strings + 16 * i)) > 0 && strchr(text, '='))
            words_add(out, text);
        free(text);
    }
}

static void directory_read(const struct stopped *at, char out[PATH_MAX])
{
    char link[64];
    snprintf(link, sizeof link, "/proc/%d/cwd", at->pid);
    file_link_read(link, out, PATH_MAX);
}

static const char *variable_value(const struct words *environment, const char *name)
{
    for (size_t i = 0; i < environment->count; i++)
        if (text_starts(environment->word[i], name) && environment->word[i][strlen(name)] == '=')
            return environment->word[i] + strlen(name) + 1;
    return NULL;
}

static void settings_compare(struct watch *w, const struct stopped *at)
{
    char directory[PATH_MAX];
    struct words now = {0};
    environment_read(w, at, &now);
    for (size_t i = 0; i < now.count + w->environment.count; i++) {
        const bool is_new = i < now.count;
        const char *entry = is_new ? now.word[i] : w->environment.word[i - now.count];
        char *name = xstrndup(entry, strcspn(entry, "="));
        const char *after = variable_value(&now, name);
        if (is_new ? !words_have(w->environment.word, entry) : !after)
            changes_add(&w->settings, STATE_ENVIRONMENT, name, variable_value(&w->environment, name), after);
        free(name);
    }
    directory_read(at, directory);
    if (strcmp(directory, w->directory) != 0)
        changes_add(&w->settings, STATE_DIRECTORY, "", w->directory, directory);
    words_fini(&now);
}

/* A directory that a test has made does not exist in a run alone, so an empty one stands for it. */
static bool setting_prove(struct inquiry *q, const struct change *c)
{
    char *entry = c->after ? xasprintf("%s=%s", c->name, c->after) : xstrdup(c->name);
    struct attempt alone = {.is_experiment = true};
    char *const environment[] = {entry, NULL};
    const unsigned rounds = q->plan.rounds;
    sandbox_undo_all(&q->sandbox);
    if (c->kind == STATE_ENVIRONMENT)
        alone.environment = environment;
    else
        alone.directory = c->after && !access(c->after, X_OK) ? c->after : q->sandbox.temporary;
    q->plan.rounds = 0;
    const bool is_proved = state_prove_by_making(q, c, &alone);
    q->plan.rounds = rounds;
    free(entry);
    return is_proved;
}

/* ---- variables ---- */

/* Two variables may reach the same memory. The one that reaches less is nearer to the change. */
static int likelihood_order(const void *a, const void *b, void *context)
{
    const struct watch *w = context;
    const size_t one = ((const struct change *)a)->id;
    const size_t other = ((const struct change *)b)->id;
    if (w->globals.global[one].owner != w->globals.global[other].owner)
        return w->globals.global[one].owner < w->globals.global[other].owner ? -1 : 1;
    const size_t size[] = {w->copy[one].pieces.length, w->copy[other].pieces.length};
    return size[0] != size[1] ? (size[0] < size[1] ? -1 : 1) : one < other ? -1 : 1;
}

static void variables_compare(struct watch *w, const struct stopped *at)
{
    for (size_t i = 0; i < w->globals.count; i++) {
        struct go_copy now;
        if (!go_copy_differs(&w->copy[i], at->memory))
            continue;
        go_copy_take(&w->globals, i, at->memory, &now);
        changes_add(&w->variables, STATE_VARIABLE, text_base_name(w->globals.global[i].name), w->copy[i].text, now.text)
            ->id = i;
        go_copy_fini(&now);
    }
    if (w->variables.count)
        qsort_r(w->variables.change, w->variables.count, sizeof *w->variables.change, likelihood_order, w);
}

static void copy_renew(struct watch *w, size_t global, const struct stopped *at)
{
    go_copy_fini(&w->copy[global]);
    go_copy_take(&w->globals, global, at->memory, &w->copy[global]);
}

static void stop_visit(void *context, const struct stopped *at)
{
    struct watch *w = context;
    program_load(w, at->bias);
    for (size_t i = 0; i < w->undone_count; i++) {
        if (at->number == AT_FIRST)
            copy_renew(w, w->undone[i].id, at);
        else
            go_copy_restore(&w->copy[w->undone[i].id], at->memory);
    }
    if (w->undone)
        return;

    if (at->number == AT_SUBJECT) {
        variables_compare(w, at);
        settings_compare(w, at);
        return;
    }
    for (size_t i = 0; i < w->globals.count; i++)
        copy_renew(w, i, at);
    environment_read(w, at, &w->environment);
    directory_read(at, w->directory);
}

static enum answer watched_run(void *context, const struct change *undone, size_t count)
{
    struct watch *w = context;
    struct inquiry *q = w->inquiry;
    struct stops stops = {.address = w->address, .count = STOPS, .visit = stop_visit, .context = w};
    w->undone = undone;
    w->undone_count = count;
    /* The memory limit keeps a test that makes much garbage from filling the machine. */
    const struct attempt attempt = {.others = q->failing,
                                    .seconds = undone || q->is_hang ? 0 : 4 * q->failing_seconds + 10,
                                    .is_experiment = true,
                                    .environment = (char *[]){"GOGC=off", "GOMEMLIMIT=1GiB", NULL},
                                    .run = stops_run,
                                    .context = &stops};
    const enum answer answer = inquiry_attempt(q, &attempt);
    return stops.visits == STOPS ? answer : ANSWER_BLOCKED;
}

bool state_find_in_go(struct inquiry *q)
{
    const char *path = q->group->command.word[0];
    const char *first = q->group->test[q->failing.count ? *q->failing.test : q->plan.subject].name;
    struct go_program *go = go_open(path, 0);
    if (!go)
        return false;
    struct watch w = {.inquiry = q, .address = {test_address(go, first), test_address(go, q->test->name)}};
    go_close(go);

    const bool is_listed = w.address[AT_FIRST] && w.address[AT_SUBJECT] && watched_run(&w, NULL, 0) == ANSWER_FAILED;
    bool is_proved = is_listed && state_prove_by_undoing(q, &w.variables, watched_run, &w);
    for (size_t i = 0; is_listed && !is_proved && i < w.settings.count && i < SETTINGS_MOST; i++)
        is_proved = setting_prove(q, &w.settings.change[i]);
    program_forget(&w);
    changes_fini(&w.variables);
    changes_fini(&w.settings);
    words_fini(&w.environment);
    return is_proved;
}
