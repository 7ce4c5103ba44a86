/* Several tests of a Go program in one process. They run in the order of the source, or of a seed. A seed shuffles all
 * tests of the program before -test.run selects some, so fewer tests keep their order. */
#include "runner/group.h"

#include <stdlib.h>
#include <string.h>

#include "runner/go_pattern.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/text.h"

#define ARGUMENT_MOST 131000 /* Linux refuses an argument of 128 KiB. */

/* ---- the command ---- */

static bool *chosen_make(const struct group *g, const struct group_plan *p)
{
    bool *is_chosen = xcalloc(g->count, sizeof *is_chosen);
    for (size_t i = 0; i < p->others; i++)
        is_chosen[p->other[i]] = true;
    if (p->subject != GROUP_NONE)
        is_chosen[p->subject] = true;
    return is_chosen;
}

static char *pattern_make(const struct group *g, const struct group_plan *p)
{
    bool *is_chosen = chosen_make(g, p);
    const bool is_narrowed = p->subject != GROUP_NONE && p->subtests && p->subtests->count;
    struct words names = {0};
    char *filtered;
    size_t size;
    FILE *out = xopen_memstream(&filtered, &size);
    for (size_t i = 0; i < g->count; i++) {
        const struct group_test *t = &g->test[i];
        if (!is_chosen[i] || (i == p->subject && is_narrowed))
            continue;
        if (!*t->selector)
            words_add(&names, t->name);
        for (const char *at = t->selector; *at; at += strcspn(at, "\n") + 1)
            fprintf(out, "|^%s$%.*s", t->name, (int)strcspn(at, "\n"), at);
    }
    fclose(out);
    words_add_all(&names, is_narrowed ? p->subtests->word : NULL);

    char *whole = go_pattern_of_names(&names);
    char *pattern = xasprintf("%s%s", whole, filtered + (*filtered && !*whole));
    free(whole);
    free(filtered);
    free(is_chosen);
    words_fini(&names);
    return pattern;
}

/* The flag that skips the tests that are not chosen, and those that the user skips. */
static char *skip_flag_make(const struct group *g, const struct group_plan *p)
{
    bool *is_chosen = chosen_make(g, p);
    struct words names = {0};
    for (size_t i = 0; i < g->count; i++)
        if (!is_chosen[i])
            words_add(&names, g->test[i].name);
    const char *skipped = words_value(g->command.word, "-test.skip") ?: "";
    char *pattern = go_pattern_of_names(&names);
    char *flag = xasprintf("-test.skip=%s%s%s", pattern, *pattern && *skipped ? "|" : "", skipped);
    free(pattern);
    free(is_chosen);
    words_fini(&names);
    return flag;
}

/* `prefix` is "-test." for the program, and "-" for the go command. */
static void flags_add(const struct group_plan *p, const char *prefix, struct words *to)
{
    words_take(to, xasprintf("%scount=%u", prefix, p->rounds ? p->rounds : 1));
    if (*p->seed)
        words_take(to, xasprintf("%sshuffle=%s", prefix, p->seed));
    if (p->parallel)
        words_take(to, xasprintf("%sparallel=%u", prefix, p->parallel));
}

/* A list that is too long becomes the user's own pattern, without the tests that are not chosen. */
static char *selection_make(const struct group *g, const struct group_plan *p)
{
    char *pattern = pattern_make(g, p);
    char *flag = strlen(pattern) < ARGUMENT_MOST ? xasprintf("-test.run=%s", pattern) : skip_flag_make(g, p);
    free(pattern);
    return flag;
}

static bool go_command(const struct group *g, const struct group_plan *p, const char *scratch,
                       struct group_command *out)
{
    (void)scratch;
    char *selection = selection_make(g, p);
    char *replaced = xasprintf("%.*s -test.v -test.failfast -test.count -test.shuffle%s", (int)strcspn(selection, "="),
                               selection, p->parallel ? " -test.parallel" : "");
    const bool fits = strlen(selection) <= ARGUMENT_MOST;
    words_add_all(&out->word, (char *[]){g->command.word[0], "-test.v=true", NULL});
    words_take(&out->word, selection);
    flags_add(p, "-test.", &out->word);
    words_add_except(&out->word, g->command.word + 1, replaced, "");
    free(replaced);
    return fits;
}

static void go_typed(const struct group *g, const struct group_plan *p, struct words *selection)
{
    words_add(selection, "-run");
    words_take(selection, pattern_make(g, p));
    flags_add(p, "-", selection);
}

/* ---- subtests ---- */

static bool is_within(const char *name, const char *ancestor, size_t length)
{
    return !strncmp(name, ancestor, length) && (!name[length] || name[length] == '/');
}

/* A sibling's parent contains a wanted subtest, and the sibling contains none. */
static bool is_sibling(const char *name, const struct words *subtests)
{
    const char *slash = strrchr(name, '/');
    bool shares_parent = false;
    for (size_t i = 0; slash && i < subtests->count; i++) {
        const char *wanted = subtests->word[i];
        if (is_within(wanted, name, strlen(name)) || is_within(name, wanted, strlen(wanted)))
            return false;
        shares_parent = shares_parent || is_within(wanted, name, (size_t)(slash - name));
    }
    return shares_parent;
}

void group_siblings_add(struct group *g, const struct words *subtests, const char *output)
{
    struct results all;
    results_parse_program(&all, output);
    for (size_t i = 0; i < all.program[BY_GO]->tests; i++) {
        const char *name = all.program[BY_GO]->test[i]->name;
        if (is_sibling(name, subtests) && group_find(g, name) == GROUP_NONE)
            group_add(g, name, "", NULL);
    }
    results_fini(&all);
}

/* ---- the output of -test.v ---- */

struct reading {
    const struct group *group;
    const char *name; /* of the subject; "": there is none */
    struct group_result *result;
    const struct result *subject; /* its first failed round, or else its last round */
    const struct result *blocker;
    size_t last_began; /* the line at which the subject last began */
    unsigned passes;
    struct buffer output;
};

static void subject_see(struct reading *r, const struct result *t)
{
    if (text_is(t->name, r->name)) {
        r->passes += t->ending == TEST_PASSED;
        r->last_began = t->began ? t->began : r->last_began;
        if (!r->subject || r->subject->ending != TEST_FAILED) {
            r->subject = t;
            r->output.length = 0;
        }
    }
    if (t->output.length && is_within(t->name, r->name, strlen(r->name)))
        buffer_add(&r->output, t->output.data, t->output.length);
}

/* The test that crashed comes first, then one that was running, and then the latest. */
static bool blocks_more(const struct result *a, const struct result *b)
{
    if (a->has_crashed != b->has_crashed)
        return a->has_crashed;
    if ((a->ending == TEST_STOPPED) != (b->ending == TEST_STOPPED))
        return a->ending == TEST_STOPPED;
    return a->began > b->began;
}

static void member_see(struct reading *r, const struct result *t)
{
    const size_t index = group_find(r->group, t->name);
    if (index == GROUP_NONE)
        return;

    /* Parallel tests run after all sequential tests, so they affect a sequential subject only in its next round. */
    const bool is_subtest = strchr(t->name, '/');
    struct group_outcome *outcome = &r->result->test[index];
    if (t->is_parallel && (is_subtest || r->result->is_parallel))
        outcome->relation = GROUP_BESIDE;
    else if (t->is_parallel || is_subtest || t->began <= r->last_began)
        outcome->relation = GROUP_BEFORE;
    if (is_subtest)
        return;

    if (t->ended)
        r->result->last_seconds -= t->is_parallel ? 0 : t->seconds;
    if (!r->blocker || blocks_more(t, r->blocker))
        r->blocker = t;
}

static enum test_ending ending_of(const struct reading *r, const struct group_plan *p, bool is_stopped)
{
    if (!r->subject || (r->subject->ending == TEST_PASSED && r->passes < p->rounds))
        return TEST_NOT_FOUND;
    if (r->subject->ending != TEST_STOPPED || is_stopped)
        return r->subject->ending;
    const bool has_other_crashed = r->blocker && r->blocker->has_crashed && !r->subject->has_crashed;
    return has_other_crashed ? TEST_NOT_FOUND : TEST_FAILED;
}

static void go_read(const struct group *g, const struct group_plan *p, const char *scratch,
                    const struct native_result *native, struct group_result *out)
{
    (void)scratch;
    struct results all;
    struct reading r = {.group = g, .name = p->subject == GROUP_NONE ? "" : g->test[p->subject].name, .result = out};
    results_parse_program(&all, native->output);
    const struct results_program *program = all.program[BY_GO];
    for (size_t i = 0; i < program->tests; i++)
        subject_see(&r, program->test[i]);
    if (r.subject && r.subject->has_crashed)
        buffer_add(&r.output, program->crash.data, program->crash.length);
    buffer_add(&r.output, "", 1);
    out->output = (char *)r.output.data;

    out->is_parallel = r.subject && r.subject->is_parallel;
    out->last_seconds = native->seconds;
    for (size_t i = 0; i < program->tests; i++)
        member_see(&r, program->test[i]);
    out->ending = ending_of(&r, p, native->is_stopped);
    if (out->ending == TEST_NOT_FOUND && r.blocker && !text_is(r.blocker->name, r.name))
        out->blocker = group_find(g, r.blocker->name);
    results_fini(&all);
}

const struct group_kind group_go = {.command = go_command, .read = go_read, .typed = go_typed};
