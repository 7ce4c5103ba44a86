/* A suite of testify or a large table is one top-level test with hundreds of subtests. If a report names the subtests
 * that failed, a search of only those makes many more runs. */
#include "runner/internal.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "runner/go_pattern.h"
#include "util/alloc.h"
#include "util/text.h"

#define QUICK_SECONDS 1.0 /* A test this quick stays whole, since its subtests may build on each other. */
#define GAIN 3.0          /* The whole test must take so many times as long as the subtests. */
#define WHOLE_SECONDS 5.0 /* at most, to find that out */
#define NARROW_SECONDS 20.0
#define BUILD_SECONDS 30.0 /* for all tests; the rest stay whole */
#define NAMES_MOST 159     /* bytes, which a saved case has room for */

/* A parent fails with its subtest, so only the innermost names count. */
static void failed_subtests_list(const struct runner_test *t, struct words *names)
{
    for (size_t i = 0; i < t->reports; i++) {
        const char *name = t->report[i]->name;
        bool is_wanted = text_is_below(name, t->name) && !strchr(name, ' ') && !words_have(names->word, name);
        for (size_t k = 0; is_wanted && k < t->reports; k++)
            is_wanted = !text_is_below(t->report[k]->name, name);
        if (is_wanted)
            words_add(names, name);
    }
}

/* The index of the word that selects the test, or 0 if the user's pattern selects subtests too. */
static size_t selection_find(const struct runner_test *t)
{
    for (size_t i = 1; i < t->command.count; i++)
        if (text_starts(t->command.word[i], "-test.run="))
            return strchr(t->command.word[i], '/') ? 0 : i;
    return 0;
}

/* A test that is stopped does not clean up, so its temporary files go where the build's do. */
static struct native_result trial_run(struct build *b, const struct runner_test *t, const char *selection,
                                      double seconds)
{
    struct words command = {0};
    struct words environment = {0};
    struct native_result r;
    words_add_all(&command, (char *[]){t->command.word[0], "-test.v=true", "-test.count=1", (char *)selection, NULL});
    words_add_except(&command, t->command.word + 1, "-test.v -test.count -test.run", "");
    words_add_all(&environment, t->environment.word);
    words_take(&environment, xasprintf("TMPDIR=%s", b->scratch));
    const struct native_command native = {.word = command.word,
                                          .directory = t->directory,
                                          .environment = environment.word,
                                          .seconds = seconds,
                                          .signal = SIGKILL,
                                          .grace = QUICK_SECONDS,
                                          .is_merged = true,
                                          .stop = b->request->stop};
    native_run(&native, &r, NULL);
    b->narrowing_seconds += r.seconds;
    words_fini(&command);
    words_fini(&environment);
    return r;
}

static bool outlasts(struct build *b, const struct runner_test *t, const char *selection, double seconds)
{
    struct native_result r = trial_run(b, t, selection, seconds);
    const bool is_stopped = r.is_stopped;
    native_result_fini(&r);
    return is_stopped;
}

/* Returns the time of a run in which all these subtests passed, or 0. They are flaky, so they get a second try. */
static double passing_seconds(struct build *b, const struct runner_test *t, const char *selection,
                              const struct words *names)
{
    struct native_result r = trial_run(b, t, selection, NARROW_SECONDS);
    if (r.status && !r.is_stopped) {
        native_result_fini(&r);
        r = trial_run(b, t, selection, NARROW_SECONDS);
    }
    double seconds = r.output && !r.status ? r.seconds : 0;
    for (size_t i = 0; seconds > 0 && i < names->count; i++) {
        char *line = xasprintf("--- PASS: %s (", names->word[i]);
        seconds = strstr(r.output, line) ? seconds : 0;
        free(line);
    }
    native_result_fini(&r);
    return seconds;
}

static bool pays(struct build *b, const struct runner_test *t, const char *whole, const char *narrow,
                 const struct words *names)
{
    if (b->narrowing_seconds > BUILD_SECONDS || !outlasts(b, t, whole, QUICK_SECONDS))
        return false;
    const double least = GAIN * passing_seconds(b, t, narrow, names);
    if (least <= QUICK_SECONDS)
        return least > 0;
    return outlasts(b, t, whole, least < WHOLE_SECONDS ? least : WHOLE_SECONDS);
}

char *go_narrowed_name(const struct runner_test *t)
{
    char *text = xstrdup(t->name);
    for (size_t i = 0; i < t->subtests.count; i++) {
        char *longer = xasprintf("%s %s", text, t->subtests.word[i]);
        free(text);
        text = longer;
    }
    return text;
}

/* A request with such a name repeats a run, so it must get the same subtests whatever their speed is now. */
static bool narrowed_name_read(const struct runner_test *t, struct words *names)
{
    char *text = xstrdup(t->reports == 1 ? t->report[0]->name : "");
    char *rest = text;
    const bool starts_with_test = !strcmp(strsep(&rest, " "), t->name);
    for (char *name; starts_with_test && (name = strsep(&rest, " ")) && text_is_below(name, t->name);)
        words_add(names, name);
    free(text);
    return names->count > 0;
}

void go_test_narrow(struct build *b, struct runner_test *t)
{
    const size_t at = selection_find(t);
    const bool is_repeated = narrowed_name_read(t, &t->subtests);
    if (!is_repeated)
        failed_subtests_list(t, &t->subtests);

    char *pattern = go_pattern_of_names(&t->subtests);
    char *narrow = xasprintf("-test.run=%s", pattern);
    char *name = go_narrowed_name(t);
    const bool is_possible = at && t->subtests.count && strlen(name) <= NAMES_MOST;
    if (is_possible && (is_repeated || pays(b, t, t->command.word[at], narrow, &t->subtests))) {
        words_remove(&t->command, at);
        words_insert(&t->command, at, narrow);
    } else {
        words_fini(&t->subtests);
    }
    free(name);
    free(narrow);
    free(pattern);
}
