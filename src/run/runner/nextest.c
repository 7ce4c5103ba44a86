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

static void suite_add(struct build *b, const char *name, json_t *suite, const struct captures *all)
{
    const struct capture *c = capture_of(all, json_string_value(json_object_get(suite, "binary-path")));
    const char *test;
    json_t *facts;
    json_object_foreach(json_object_get(suite, "testcases"), test, facts)
    {
        const json_t *match = json_object_get(facts, "filter-match");
        const bool is_ignored = json_is_true(json_object_get(facts, "ignored"));
        /* nextest gives this reason before it applies the filters, so only a command without filters lists them. */
        const bool is_skipped = is_ignored && !strcmp(jr_text(match, "reason"), "ignored") && !*b->arguments;
        const bool is_selected = !strcmp(jr_text(match, "status"), "matches") || (is_skipped && !b->request->is_whole);
        if (!c || !is_selected || !build_wants(b, name, test))
            continue;

        struct runner_test *t = capture_add_test(b, c, name, test);
        struct words *command = &t->command;
        t->skipped = is_skipped ? xstrdup(CARGO_IGNORED) : NULL;
        words_add(command, c->command.word[0]);
        words_add(command, "--exact");
        words_add(command, test);
        words_add(command, "--nocapture");
        if (is_ignored && !is_skipped)
            words_add(command, "--ignored");
    }
}

static bool nextest_list(struct build *b, struct drd_error *e)
{
    if (!cargo_prepare(b, "--cargo-profile", CAPTURE_RUN, e))
        return false;

    struct words command = {0};
    struct native_result r;
    for (size_t i = 0; i + 1 < b->launcher.count; i++)
        words_add(&command, b->launcher.word[i]);
    words_add_all(&command, (char *[]){"list", "--message-format", "json", NULL});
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
    captures_read(b, &all);
    json_object_foreach(suites, name, suite) suite_add(b, name, suite, &all);
    captures_fini(&all);
    native_result_fini(&r);
    json_decref(list);
    return suites || error_set(e, DRD_EXIT_CANNOT, "cannot read the output of cargo nextest list; use cargo test");
}

const struct runner runner_nextest = {
    .name = "cargo nextest",
    .recognize = nextest_recognize,
    .list = nextest_list,
    .compiles = true,
    .error_marks = {"drd: ", "error[", "error: "},
};
