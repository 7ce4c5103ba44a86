/* Several tests in one process of Rust's test harness. It starts them in the order of their names. */
#include "runner/group.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define NAMES_MOST (1u << 20) /* bytes; Linux usually allows twice that for all arguments */

static void selection_add(const struct group *g, const struct group_plan *p, struct words *to)
{
    words_take(to, xasprintf("--test-threads=%u", p->parallel ? p->parallel : 1));
    words_add(to, "--exact");
    for (size_t i = 0; i < p->others; i++)
        words_add(to, g->test[p->other[i]].name);
    if (p->subject != GROUP_NONE)
        words_add(to, g->test[p->subject].name);
}

static bool cargo_command(const struct group *g, const struct group_plan *p, const char *scratch,
                          struct group_command *out)
{
    (void)scratch;
    words_add_except(&out->word, g->command.word, "-q --quiet --nocapture --no-capture --show-output --fail-fast",
                     "--test-threads --format --color");
    words_add(&out->environment, "RUST_TEST_NOCAPTURE=0");
    selection_add(g, p, &out->word);
    size_t bytes = 0;
    for (size_t i = 0; i < out->word.count; i++)
        bytes += strlen(out->word.word[i]) + sizeof(char *);
    return bytes < NAMES_MOST;
}

/* The harness prints the output of the failed tests at its end, each below a heading. */
static char *section_copy(const char *output, const char *name)
{
    char *heading = xasprintf("\n---- %s stdout ----\n", name);
    const char *at = strstr(output, heading);
    free(heading);
    if (!at)
        return xstrdup("");
    const char *end = strstr(at + 1, "\n---- ") ?: strstr(at, "\nfailures:\n") ?: strchr(at, '\0');
    return xstrndup(at + 1, (size_t)(end - at - 1));
}

/* A result is "test NAME ... ok". With one thread, the harness prints its first part before the test starts. */
static void cargo_read(const struct group *g, const struct group_plan *p, const char *scratch,
                       const struct native_result *r, struct group_result *out)
{
    (void)scratch;
    char *text = xstrdup(r->output);
    size_t running = GROUP_NONE;
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) && strcmp(line, "failures:") != 0;) {
        char *dots = text_starts(line, "test ") ? strstr(line, " ... ") : NULL;
        if (dots) {
            char *name = line + strlen("test ");
            name[strcspn(name, " ")] = '\0';
            running = group_find(g, name);
            line = dots + strlen(" ... ");
        }
        const bool is_result = text_ends(line, "ok") || text_ends(line, "FAILED") || text_starts(line, "ignored");
        if (running == GROUP_NONE || !is_result)
            continue;
        if (p->parallel > 1 || out->ending == TEST_NOT_FOUND)
            out->test[running].relation = p->parallel > 1 ? GROUP_BESIDE : GROUP_BEFORE;
        if (running == p->subject)
            out->ending = text_ends(line, "ok") ? TEST_PASSED : text_ends(line, "FAILED") ? TEST_FAILED : TEST_SKIPPED;
        running = GROUP_NONE;
    }
    free(text);

    out->is_parallel = true;
    out->last_seconds = p->others > 1 ? 0 : r->seconds; /* The harness prints no times. */
    out->output = section_copy(r->output, p->subject == GROUP_NONE ? "" : g->test[p->subject].name);
    if (running != p->subject)
        out->blocker = running;
    else if (running != GROUP_NONE && r->is_stopped)
        out->ending = TEST_STOPPED;
}

const struct group_kind group_cargo = {
    .has_threads = true, .command = cargo_command, .read = cargo_read, .typed = selection_add};
