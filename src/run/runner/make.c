/* make, if its recipes do little else than `go test`. The wrapper reaches `go test` through GOFLAGS. A recipe that does
 * more may start a service that the tests need, or have checks of its own, so it stays one test. */
#include "runner/internal.h"

#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define DRY_RUN_SECONDS 60

/* These programs leave nothing running, and test nothing. */
static const char plain_programs[] = "[ cat cd cp echo exit export false gofmt grep ls mkdir mv printf rm sed set tee "
                                     "test touch true which";
static const char plain_go_commands[] = "build clean env fmt generate get install list mod test tool version vet";

struct recipes {
    bool tests_go, does_more;
};

static void command_see(struct recipes *r, char **word)
{
    while (*word && (strchr(*word, '=') || words_listed("env time if then else fi ! { }", *word, strlen(*word))))
        word++;
    if (!*word)
        return;

    const char *program = text_base_name(*word);
    const struct runner *runner = runner_of(word);
    const bool is_go = !strcmp(program, "go") && word[1] && words_listed(plain_go_commands, word[1], strlen(word[1]));
    const bool is_make = words_listed("make gmake", program, strlen(program)); /* It prints its recipes too. */
    if (runner == &runner_go || runner == &runner_gotestsum)
        r->tests_go = true;
    else if (!is_go && !is_make && !words_listed(plain_programs, program, strlen(program)))
        r->does_more = true;
}

/* Returns the end of the word. Quotes and substitutions belong to it. */
static const char *word_end(const char *at)
{
    int depth = 0;
    for (char quote = 0; *at; at++) {
        const bool is_redirection = *at == '>' && at[1] == '&';
        if ((*at == '\\' && at[1] && at[1] != '\n') || is_redirection)
            at++;
        else if (quote)
            quote = *at == quote ? '\0' : quote;
        else if (strchr("'\"`", *at))
            quote = *at;
        else if (*at == '(' && (depth || at[-1] == '$'))
            depth++;
        else if (*at == ')' && depth)
            depth--;
        else if (!depth && strchr(" \t\n;&|()\\", *at))
            break;
    }
    return at;
}

static struct recipes recipes_read(const char *at)
{
    struct recipes r = {0};
    struct words command = {0};
    for (bool is_over = false; !is_over;) {
        is_over = !*at;
        if (is_over || strchr("\n;&|()", *at)) {
            r.does_more = r.does_more || (*at == '&' && at[1] != '&');
            if (command.count)
                command_see(&r, command.word);
            words_fini(&command);
            at += text_starts(at, "&&") ? 2 : !is_over;
        } else if (*at == '#') {
            at += strcspn(at, "\n");
        } else if (*at == ' ' || *at == '\t' || (*at == '\\' && (!at[1] || at[1] == '\n'))) {
            at += text_starts(at, "\\\n") ? 2 : 1;
        } else {
            const char *end = word_end(at);
            words_take(&command, xstrndup(at, (size_t)(end - at)));
            at = end;
        }
    }
    return r;
}

bool make_is_program(char *const *command)
{
    const char *program = text_base_name(command[runner_env_length(command)]);
    return words_listed("make gmake", program, strlen(program));
}

bool make_runs_only_go_tests(const struct build *b, char *const *command)
{
    struct words dry = {0};
    struct native_result r;
    words_add_all(&dry, command);
    words_add_all(&dry, (char *[]){"--dry-run", "--no-print-directory", NULL});
    const struct native_command native = {
        .word = dry.word, .directory = b->directory, .seconds = DRY_RUN_SECONDS, .stop = b->request->stop};
    const bool is_read = native_run(&native, &r, NULL) && !r.status;
    /* A recipe that sets its own wrapper or GOFLAGS would run the tests. */
    const bool keeps_wrapper = is_read && !strstr(r.output, "-exec") && !strstr(r.output, "GOFLAGS=");
    const struct recipes recipes = keeps_wrapper ? recipes_read(r.output) : (struct recipes){0};
    native_result_fini(&r);
    words_fini(&dry);
    return recipes.tests_go && !recipes.does_more;
}

static bool make_list(struct build *b, struct drd_error *e)
{
    return go_tests_capture(b, b->request->command, e);
}

const struct runner runner_make = {
    .name = "make",
    .list = make_list,
    .fits_sandbox = true,
    .error_marks = {"drd: ", ".go:", "no Go files", "directory not found", "*** "},
};
