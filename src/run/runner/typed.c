#include "runner/typed.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "runner/internal.h"
#include "runner/jvm_flags.h"
#include "store/mask.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/secret.h"
#include "util/text.h"

bool typed_write(const char *run, char *const *command, const struct runner_test *test, struct drd_error *e)
{
    char directory[PATH_MAX];
    if (!getcwd(directory, sizeof directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot find the current directory");

    if (test) /* A runner may give a test secrets of its own. */
        secrets_note(test->environment.word);

    char *argv = jw_words_text(command);
    char *name = test ? go_narrowed_name(test) : xstrdup("");
    struct store *s = store_open(run, STORE_WRITE, e);
    const bool is_written =
        s && store_fact_set(s, "runner_argv", argv, e) && store_fact_set(s, "runner_directory", directory, e) &&
        store_fact_set(s, "runner_suite", test ? test->suite : "", e) && store_fact_set(s, "runner_test", name, e);
    store_close(s);
    free(name);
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
    struct words own = {0};
    jvm_own_flags(&own);
    words_add(&shown, text_base_name(*program));
    for (char *const *word = program + 1; *word; word++)
        if (!is_default(*word) && !words_have(own.word, *word))
            words_add(&shown, *word);

    char *text = words_shell(shown.word);
    struct store *s = store_open(run, STORE_WRITE, e);
    const bool is_written = s && store_fact_set(s, "command", text, e);
    store_close(s);
    free(text);
    words_fini(&shown);
    words_fini(&own);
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
    const bool was_revealed = mask_reveal(run, true); /* The command is going to run again. */
    *t = (struct typed_command){.directory = store_fact_text(run, "runner_directory"),
                                .suite = store_fact_text(run, "runner_suite"),
                                .test = store_fact_text(run, "runner_test")};
    char *argv = store_fact_text(run, "runner_argv");
    mask_reveal(run, was_revealed);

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

bool typed_is_service(char *const *command)
{
    const bool is_workload = command && *command && text_is(text_base_name(*command), "drd_workload");
    return is_workload && command[1] && text_is(command[1], "service") && command[2];
}

char *typed_service_text(char *const *command)
{
    char *const *procfile = command;
    while (procfile[1])
        procfile++;

    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    const bool is_script = text_is(procfile[-1], TYPED_SERVICE_SCRIPT);
    if (!is_script)
        text_shell(*procfile, out);
    for (char *const *word = command + 2; word < procfile - is_script; word++) {
        if (words_listed("--put --get --client --address --linearizable", *word, strlen(*word))) {
            fprintf(out, "%s%s", ftell(out) ? " " : "", *word);
        } else if (!text_starts(*word, "--for=") && !text_starts(*word, "--version=")) {
            fputc(' ', out);
            text_shell(*word, out);
        }
    }
    if (is_script)
        fprintf(out, " -- %s", *procfile);
    fclose(out);
    return text;
}

/* ---- masked secrets ---- */

void typed_restore(struct words *out, char *const *command)
{
    for (char *const *word = command; word && *word; word++)
        words_take(out, secret_restore(*word));
}

/* `candidates` are names of variables. */
static void placeholders_report(const char *command, const struct words *candidates, void (*warn)(const char *text))
{
    const char *placeholder = secret_placeholder_find(command);
    if (!placeholder)
        return;

    struct words names = {0};
    for (size_t i = 0; i < candidates->count; i++) {
        if (secret_is_masked_in(command, candidates->word[i]) && !words_have(names.word, candidates->word[i]))
            words_add(&names, candidates->word[i]);
    }
    char *list = names.count ? words_shell(names.word)
                             : xasprintf("the variable that %.*s stands for", SECRET_LEAST, placeholder);
    char *text = xasprintf("the command runs with a placeholder for a secret; set %s to use the real value", list);
    warn(text);
    free(text);
    free(list);
    words_fini(&names);
}

void typed_run_check_secrets(const char *run, void (*warn)(const char *text))
{
    struct store *s = store_open(run, STORE_READ, NULL);
    if (!s)
        return;

    mask_reveal(s, true);
    char *command = store_fact_text(s, store_fact(s, "runner_argv", NULL, 0) ? "runner_argv" : "command");
    char *list = store_fact_text(s, MASKED_FACT);
    struct words names = {0};
    for (char *rest, *line = strtok_r(list, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
        words_add(&names, line + strspn(line, "0123456789 "));
    placeholders_report(command, &names, warn);
    words_fini(&names);
    free(list);
    free(command);
    store_close(s);
}

static void name_add(void *names, const char *variable, bool is_listed)
{
    (void)is_listed;
    words_take(names, xstrndup(variable, strcspn(variable, "=")));
}

void typed_check_secrets(char *const *command, void (*warn)(const char *text))
{
    struct words restored = {0};
    struct words names = {0};
    typed_restore(&restored, command);
    secrets_in_command(restored.word, name_add, &names);
    char *text = words_shell(restored.word);
    placeholders_report(text, &names, warn);
    free(text);
    words_fini(&names);
    words_fini(&restored);
}
