#include "runner/typed.h"

#include <jansson.h>
#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/json.h"
#include "util/text.h"

bool typed_write(const char *run, char *const *command, const struct runner_test *test, struct drd_error *e)
{
    char directory[PATH_MAX];
    if (!getcwd(directory, sizeof directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot find the current directory");

    char *argv = jw_words_text(command);
    struct store *s = store_open(run, STORE_WRITE, e);
    const bool is_written = s && store_fact_set(s, "runner_argv", argv, e) &&
                            store_fact_set(s, "runner_directory", directory, e) &&
                            store_fact_set(s, "runner_suite", test ? test->suite : "", e) &&
                            store_fact_set(s, "runner_test", test ? test->name : "", e);
    store_close(s);
    free(argv);
    return is_written;
}

static bool is_default(const char *word)
{
    static const char defaults[] = "-test.paniconexit0 -test.timeout=10m0s -test.count=1 --junitxml=";
    return words_listed(defaults, word, strlen(word)) || text_starts(word, "-test.parallel=") ||
           text_starts(word, "-D");
}

bool typed_shorten(const char *run, char *const *program, struct drd_error *e)
{
    struct words shown = {0};
    words_add(&shown, text_base_name(*program));
    for (char *const *word = program + 1; *word; word++)
        if (!is_default(*word))
            words_add(&shown, *word);

    char *text = words_shell(shown.word);
    struct store *s = store_open(run, STORE_WRITE, e);
    const bool is_written = s && store_fact_set(s, "command", text, e);
    store_close(s);
    free(text);
    words_fini(&shown);
    return is_written;
}

bool typed_inherit(const char *run, const char *parent, struct drd_error *e)
{
    static const char *const fact[] = {"runner_argv", "runner_directory", "runner_suite", "runner_test"};
    struct store *from = store_open(parent, STORE_READ, e);
    const bool has_command = from && store_fact(from, fact[0], NULL, 0);
    struct store *to = has_command ? store_open(run, STORE_WRITE, e) : NULL;
    bool is_written = has_command ? to != NULL : from != NULL;
    for (size_t i = 0; to && is_written && i < sizeof fact / sizeof *fact; i++) {
        char *text = store_fact_text(from, fact[i]);
        is_written = store_fact_set(to, fact[i], text, e);
        free(text);
    }
    store_close(to);
    store_close(from);
    return is_written;
}

bool typed_read(struct typed_command *t, struct store *run)
{
    *t = (struct typed_command){.directory = store_fact_text(run, "runner_directory"),
                                .suite = store_fact_text(run, "runner_suite"),
                                .test = store_fact_text(run, "runner_test")};
    char *argv = store_fact_text(run, "runner_argv");
    json_t *list = json_loads(argv, 0, NULL);
    words_add_json(&t->command, list);
    json_decref(list);
    free(argv);
    return t->command.count > 0;
}

void typed_fini(struct typed_command *t)
{
    words_fini(&t->command);
    free(t->directory);
    free(t->suite);
    free(t->test);
    *t = (struct typed_command){0};
}
