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
    static const char marker[] = "=== RUN   ";
    for (const char *at = output; (at = strstr(at, marker));) {
        at += strlen(marker);
        char *name = xstrndup(at, strcspn(at, " \r\n"));
        if (is_sibling(name, subtests) && group_find(g, name) == GROUP_NONE)
            group_add(g, name, "", NULL);
        free(name);
    }
}

/* ---- the output of -test.v ---- */

enum state { UNSEEN, RUNNING, PAUSED, ENDED };

struct reading {
    const struct group *group;
    size_t subject;
    struct group_result *result;
    enum state *state;
    size_t speaker; /* the test that the latest marker named */
    size_t latest;  /* the test that began or continued last */
    unsigned passes;
    bool has_failed, is_skipped, is_in_race, has_crashed, owns_crash;
    double sequential_seconds; /* of the tests that have ended */
    struct buffer output;
};

/* The top-level test that follows the marker in this line. A test may have left its last line open before it. */
static size_t marker_read(const struct reading *r, const char *line, const char *marker, bool *is_top)
{
    const char *at = strstr(line, marker);
    if (!at)
        return GROUP_NONE;
    at += strlen(marker);
    at += strspn(at, " ");
    const size_t length = strcspn(at, "/ ");
    char *name = xstrndup(at, length);
    const size_t test = group_find(r->group, name);
    free(name);
    *is_top = at[length] != '/';
    return test;
}

static void start_note(struct reading *r, size_t test)
{
    r->state[test] = RUNNING;
    r->latest = test;
    if (test == r->subject && !r->has_failed)
        r->output.length = 0; /* It passed in the round before. */
    if (test != r->subject)
        return;
    for (size_t i = 0; i < r->group->count; i++)
        if (r->state[i] != UNSEEN && !r->result->test[i].relation)
            r->result->test[i].relation = GROUP_BEFORE;
}

static void end_note(struct reading *r, size_t test, const char *line)
{
    const char *time = strrchr(line, '(');
    struct group_outcome *outcome = &r->result->test[test];
    r->state[test] = ENDED;
    outcome->seconds = time ? strtod(time + 1, NULL) : 0;
    r->sequential_seconds += outcome->relation == GROUP_BESIDE ? 0 : outcome->seconds;
    if (test != r->subject)
        return;
    r->passes += strstr(line, "--- PASS: ") != NULL;
    r->has_failed = r->has_failed || strstr(line, "--- FAIL: ");
    r->is_skipped = r->is_skipped || strstr(line, "--- SKIP: ");
}

static void markers_read(struct reading *r, const char *line)
{
    enum { RUN, PAUSE, CONT, NAME };
    static const char *const markers[] = {
        [RUN] = "=== RUN ", [PAUSE] = "=== PAUSE ", [CONT] = "=== CONT ", [NAME] = "=== NAME ",
        "--- PASS: ",       "--- FAIL: ",           "--- SKIP: "};
    for (size_t m = 0; m < sizeof markers / sizeof *markers; m++) {
        bool is_top = false;
        const size_t test = marker_read(r, line, markers[m], &is_top);
        if (test == GROUP_NONE)
            continue;
        r->speaker = test;
        const size_t sibling = is_top || m > PAUSE ? GROUP_NONE : group_find(r->group, strrchr(line, ' ') + 1);
        if (sibling != GROUP_NONE)
            r->result->test[sibling].relation = m == PAUSE ? GROUP_BESIDE : GROUP_BEFORE;
        if (!is_top || m == NAME)
            return;
        if (m == RUN || m == CONT) {
            const size_t kept = r->output.length;
            start_note(r, test);
            r->output.length = m == CONT ? kept : r->output.length;
        } else if (m == PAUSE) {
            r->state[test] = PAUSED;
            r->result->test[test].relation = GROUP_BESIDE;
        } else {
            end_note(r, test, line);
        }
        return;
    }
}

static bool is_subject_running(const struct reading *r)
{
    return r->subject != GROUP_NONE && r->state[r->subject] == RUNNING;
}

/* A test that panics is reported as failed just before the panic. Any other crash hits the tests that are running. */
static void crash_note(struct reading *r, const char *line)
{
    const bool follows_result = r->speaker != GROUP_NONE && r->state[r->speaker] == ENDED;
    const bool is_reported = follows_result && strstr(line, "[recovered");
    r->has_crashed = true;
    r->owns_crash = is_reported ? r->speaker == r->subject : is_subject_running(r);
    if (is_reported)
        r->latest = r->speaker;
}

static void line_read(struct reading *r, const char *line)
{
    static const char *const crashes[] = {"panic: ", "fatal error: ", "SIGQUIT: quit", NULL};
    if (!r->has_crashed && text_starts_any(line, crashes))
        crash_note(r, line);
    if (strstr(line, "=== RUN ")) /* A test has only printed such words. */
        r->has_crashed = false;
    if (!r->has_crashed)
        markers_read(r, line);

    r->is_in_race = r->is_in_race || (!strcmp(line, "WARNING: DATA RACE") && is_subject_running(r));
    if (r->has_crashed ? r->owns_crash : r->speaker == r->subject || r->is_in_race) {
        buffer_add(&r->output, line, strlen(line));
        buffer_add(&r->output, "\n", 1);
    }
    r->is_in_race = r->is_in_race && !text_starts(line, "==========");
}

static size_t blocker_find(const struct reading *r)
{
    if (r->latest != GROUP_NONE && (r->state[r->latest] == RUNNING || r->has_crashed))
        return r->latest;
    for (size_t i = 0; i < r->group->count; i++)
        if (r->state[i] == RUNNING)
            return i;
    return r->latest;
}

static enum test_ending ending_of(const struct reading *r, const struct group_plan *p, bool is_stopped)
{
    if (r->has_failed)
        return TEST_FAILED;
    if (is_subject_running(r) && is_stopped)
        return TEST_STOPPED;
    if (is_subject_running(r) && (!r->has_crashed || r->owns_crash))
        return TEST_FAILED;
    if (r->is_skipped)
        return TEST_SKIPPED;
    return r->passes && r->passes >= p->rounds ? TEST_PASSED : TEST_NOT_FOUND;
}

static void go_read(const struct group *g, const struct group_plan *p, const char *scratch,
                    const struct native_result *native, struct group_result *out)
{
    (void)scratch;
    struct reading r = {.group = g,
                        .subject = p->subject,
                        .result = out,
                        .state = xcalloc(g->count, sizeof *r.state),
                        .speaker = GROUP_NONE,
                        .latest = GROUP_NONE};
    char *text = xstrdup(native->output);
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));)
        line_read(&r, line);
    buffer_add(&r.output, "", 1);
    out->output = (char *)r.output.data;
    out->ending = ending_of(&r, p, native->is_stopped);
    out->last_seconds = native->seconds - r.sequential_seconds;
    if (out->ending == TEST_NOT_FOUND && blocker_find(&r) != p->subject)
        out->blocker = blocker_find(&r);

    /* Parallel tests run after all sequential tests, so they affect a sequential subject only in its next round. */
    out->is_parallel = p->subject != GROUP_NONE && out->test[p->subject].relation == GROUP_BESIDE;
    for (size_t i = 0; !out->is_parallel && i < g->count; i++)
        if (out->test[i].relation == GROUP_BESIDE && !strchr(g->test[i].name, '/'))
            out->test[i].relation = GROUP_BEFORE;
    free(r.state);
    free(text);
}

const struct group_kind group_go = {.has_threads = true, .command = go_command, .read = go_read, .typed = go_typed};
