/* gotestsum runs `go test` with the words after "--". Its own flags only format, report and retry. */
#include "runner/internal.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

static const char valued_flags[] = "-f --format --format-icons --hide-summary --jsonfile --jsonfile-timing-events "
                                   "--junitfile --junitfile-project-name --junitfile-testcase-classname "
                                   "--junitfile-testsuite-name --max-fails --packages --post-run-command "
                                   "--rerun-fails-max-failures --rerun-fails-report";

/* "gotestsum", "go tool gotestsum" and "go run gotest.tools/gotestsum@VERSION". */
static size_t gotestsum_recognize(char *const *command)
{
    size_t length = 1;
    const char *program = text_base_name(command[0]);
    if (!strcmp(program, "go") && command[1] && command[2] &&
        words_listed("tool run", command[1], strlen(command[1]))) {
        program = text_base_name(command[2]);
        length = 3;
    }
    const bool is_gotestsum = words_listed("gotestsum", program, strcspn(program, "@"));
    return is_gotestsum && !words_have(command, "--raw-command") ? length : 0;
}

static void packages_add(struct words *to, const char *list)
{
    char *copy = xstrdup(list);
    for (char *rest = copy, *package; (package = strsep(&rest, " "));)
        if (*package)
            words_add(to, package);
    free(copy);
}

static bool gotestsum_list(struct build *b, struct drd_error *e)
{
    char *const *word = b->arguments;
    while (*word && **word == '-' && strcmp(*word, "--") != 0)
        word += words_option(word, "", valued_flags) == 2 ? 2 : 1;
    word += *word && !strcmp(*word, "--");

    struct words arguments = {0};
    const char *packages = words_value(b->arguments, "--packages");
    packages = packages ? packages : getenv("TEST_DIRECTORY");
    if (packages || !*word)
        packages_add(&arguments, packages ? packages : "./...");
    words_add_all(&arguments, word);

    /* The launcher may start with env. */
    struct words go = {0};
    for (char **w = b->launcher.word; !gotestsum_recognize(w); w++)
        words_add(&go, *w);
    words_add(&go, "go");
    const bool is_good = go_tests_list(b, go.word, arguments.count ? arguments.word : word, e);
    words_fini(&go);
    words_fini(&arguments);
    return is_good;
}

const struct runner runner_gotestsum = {
    .name = "gotestsum",
    .recognize = gotestsum_recognize,
    .list = gotestsum_list,
    .compiles = true,
    .fits_sandbox = true,
    .error_marks = {"drd: ", ".go:", "no Go files", "directory not found"},
};
