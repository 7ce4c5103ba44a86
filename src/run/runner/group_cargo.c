/* Several tests in one process of Rust's test harness. It starts them in the order of their names. */
#include "runner/group.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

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

static void cargo_read(const struct group *g, const struct group_plan *p, const char *scratch,
                       const struct native_result *r, struct group_result *out)
{
    (void)scratch;
    struct results all;
    struct buffer output = {0};
    size_t running = GROUP_NONE;
    results_parse_program(&all, r->output);
    for (size_t i = 0; i < all.program[BY_CARGO]->tests; i++) {
        const struct result *t = all.program[BY_CARGO]->test[i];
        const size_t index = group_find(g, t->name);
        running = t->ended ? GROUP_NONE : index;
        if (index == GROUP_NONE || !t->ended)
            continue;
        if (p->parallel > 1 || out->ending == TEST_NOT_FOUND)
            out->test[index].relation = p->parallel > 1 ? GROUP_BESIDE : GROUP_BEFORE;
        if (index == p->subject) {
            out->ending = t->ending;
            output = t->output;
        }
    }
    out->output = xstrndup(output.length ? (const char *)output.data : "", output.length);
    results_fini(&all);

    out->is_parallel = true;
    out->last_seconds = p->others > 1 ? 0 : r->seconds; /* The harness prints no times. */
    if (running != p->subject)
        out->blocker = running;
    else if (running != GROUP_NONE && r->is_stopped)
        out->ending = TEST_STOPPED;
}

const struct group_kind group_cargo = {.command = cargo_command, .read = cargo_read, .typed = selection_add};
