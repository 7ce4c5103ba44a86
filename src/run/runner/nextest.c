/* cargo nextest run. `cargo nextest list` takes the same filters, and starts each program as a run would. */
#include "runner/internal.h"

#include <jansson.h>
#include <string.h>

#include "util/alloc.h"
#include "util/json_read.h"
#include "util/text.h"

/* `list` does not know these options of `run`. */
static const char run_flags[] = "--fail-fast --ff --no-fail-fast --nff --no-capture --nocapture --no-run "
                                "--hide-progress-bar --no-output-indent --no-input-handler";
static const char run_valued[] = "-j --jobs --test-threads --retries --flaky-result --max-fail --no-tests "
                                 "--failure-output --success-output --status-level --final-status-level "
                                 "--message-format --message-format-version --show-progress --max-progress-running "
                                 "--stress-count --stress-duration --color";

static size_t nextest_recognize(char *const *command)
{
    const bool is_direct = !strcmp(text_base_name(command[0]), "cargo-nextest") && command[1];
    size_t at = is_direct ? 2 : cargo_subcommand(command, "nextest");
    while (at && command[at] && *command[at] == '-')
        at += words_option(command + at, "", "--color --config-file --manifest-path --profile -P") == 2 ? 2 : 1;
    return at && command[at] && words_listed("run r", command[at], strlen(command[at])) ? at + 1 : 0;
}

static const struct capture *capture_of(const struct captures *all, const char *program)
{
    for (size_t i = 0; program && i < all->count; i++)
        if (!strcmp(all->item[i].command.word[0], program))
            return &all->item[i];
    return NULL;
}

static void suite_add(struct build *b, const char *name, json_t *suite, const struct captures *all, bool are_skipped)
{
    const struct capture *c = capture_of(all, json_string_value(json_object_get(suite, "binary-path")));
    const char *test;
    json_t *facts;
    json_object_foreach(json_object_get(suite, "testcases"), test, facts)
    {
        const bool is_selected = !strcmp(jr_text(json_object_get(facts, "filter-match"), "status"), "matches");
        if (!c || !is_selected || !build_wants(b, name, test))
            continue;

        struct runner_test *t = capture_add_test(b, c, name, test);
        words_add_all(&t->command, (char *[]){c->command.word[0], "--exact", (char *)test, "--nocapture", NULL});
        if (are_skipped)
            t->skipped = xstrdup(CARGO_IGNORED);
        else if (jr_bool(facts, "ignored"))
            words_add(&t->command, "--ignored");
    }
}

/* With `are_skipped`, this adds the ignored tests that pass the filters. */
static bool tests_add(struct build *b, bool are_skipped, bool *has_ignored, struct drd_error *e)
{
    struct words command = {0};
    struct native_result r;
    for (size_t i = 0; i + 1 < b->launcher.count; i++)
        words_add(&command, b->launcher.word[i]);
    words_add_all(&command, (char *[]){"list", "--message-format", "json", NULL});
    if (are_skipped)
        words_add(&command, "--run-ignored=ignored-only");
    words_add_except(&command, b->arguments, run_flags, run_valued);
    const bool is_built = build_step(b, command.word, &r, e);
    words_fini(&command);
    if (!is_built)
        return false;

    json_t *list = json_loads(r.output, 0, NULL);
    json_t *suites = json_object_get(list, "rust-suites");
    struct captures all;
    const char *name;
    json_t *suite;
    *has_ignored = strstr(r.output, "\"ignored\":true") != NULL;
    captures_read(b, &all);
    json_object_foreach(suites, name, suite) suite_add(b, name, suite, &all, are_skipped);
    captures_fini(&all);
    native_result_fini(&r);
    json_decref(list);
    return suites || error_set(e, DRD_EXIT_CANNOT, "cannot read the output of cargo nextest list; use cargo test");
}

static bool nextest_list(struct build *b, struct drd_error *e)
{
    bool has_ignored;
    if (!cargo_prepare(b, "--cargo-profile", CAPTURE_RUN, e) || !tests_add(b, false, &has_ignored, e))
        return false;
    const bool runs_ignored = words_value(b->arguments, "--run-ignored") || words_have(b->arguments, "--ignored") ||
                              words_have(b->arguments, "--include-ignored");
    return !has_ignored || runs_ignored || b->request->is_whole || tests_add(b, true, &has_ignored, e);
}

const struct runner runner_nextest = {
    .name = "cargo nextest",
    .recognize = nextest_recognize,
    .list = nextest_list,
    .compiles = true,
    .error_marks = {"drd: ", "error[", "error: "},
};
