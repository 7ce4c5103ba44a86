#include "patch/go_recipe.h"

#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/secret.h"
#include "util/text.h"

#define GRACE_SECONDS 2
#define FILES_PACKAGE "command-line-arguments" /* Go's name for the package of `go test x_test.go` */

/* The flags that change what is built. */
static const char plain_flags[] = "asan linkshared msan race trimpath";
static const char valued_flags[] = "asmflags buildmode compiler gccgoflags gcflags installsuffix ldflags mod modfile "
                                   "overlay pgo pkgdir tags toolexec";

char *path_from(const char *directory, const char *path)
{
    char *from = xasprintf("%s%s", directory, text_ends(directory, "/") ? "" : "/");
    char *to = xasprintf("%s/", path);
    size_t shared = 0;
    for (size_t i = 0; from[i] && from[i] == to[i]; i++)
        shared = from[i] == '/' ? i + 1 : shared;

    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (const char *at = from + shared; *at; at++)
        fputs(*at == '/' ? "../" : "", out);
    fputs(from[shared] || to[shared] ? to + shared : "./", out);
    fclose(out);
    text[size - 1] = '\0';
    free(from);
    free(to);
    return text;
}

/* ---- running go ---- */

/* Go begins the errors of a package with "# NAME". */
static bool failure_tell(char *errors, struct drd_error *e)
{
    secret_hide(errors, strlen(errors));
    const char *line = *errors == '#' && strchr(errors, '\n') ? strchr(errors, '\n') + 1 : errors;
    return error_set(e, DRD_EXIT_CANNOT, "the patched test does not build: %.*s", (int)MIN(strcspn(line, "\n"), 240),
                     line);
}

bool go_recipe_run(const struct go_recipe *r, char *const *command, char **output, struct drd_error *e)
{
    const double left = r->deadline - monotonic_seconds();
    const struct native_command native = {.word = command,
                                          .directory = r->directory,
                                          .seconds = r->deadline ? MAX(left, 0.001) : 0,
                                          .grace = GRACE_SECONDS,
                                          .stop = r->stop};
    struct native_result result;
    if (!native_run(&native, &result, e))
        return false;

    const bool is_good = !result.is_stopped && !result.status;
    if (result.is_stopped)
        error_set(e, DRD_EXIT_TIMEOUT, "the build was stopped");
    else if (!is_good)
        failure_tell(result.errors, e);
    else if (output)
        *output = xstrdup(result.output);
    native_result_fini(&result);
    return is_good;
}

void go_recipe_words(const struct go_recipe *r, char *const *subcommand, struct words *out)
{
    words_add_all(out, r->go.word);
    words_add_all(out, subcommand);
    words_add_all(out, r->flags.word);
    words_add_all(out, r->package.word);
}

void go_recipe_test_words(const struct go_recipe *r, const struct runner_test *t, struct words *out)
{
    static char *const defaults[] = {"-test.paniconexit0", "-test.timeout=10m0s", "-test.count=1", NULL};
    struct words others = {0};
    go_recipe_words(r, (char *[]){"test", "-count=1", NULL}, out);
    for (char **word = t->command.word + 1; *word; word++) {
        if (words_have(defaults, *word) || words_have(t->own_flags.word, *word))
            continue;
        if (text_starts(*word, "-test.") && strchr(*word, '=') && !others.count)
            words_take(out, xasprintf("-%s", *word + strlen("-test.")));
        else
            words_add(&others, *word);
    }
    if (others.count)
        words_add(out, "-args");
    words_add_all(out, others.word);
    words_fini(&others);
}

/* ---- the flags ---- */

/* Returns how many words it has read. */
static size_t flag_read(struct go_recipe *r, char *const *word)
{
    const char *name = *word + strspn(*word, "-");
    const size_t length = strcspn(name, "=");
    const char *value = name[length] ? name + length + 1 : word[1];
    const bool is_directory = words_listed("C", name, length);
    if (words_listed(plain_flags, name, length))
        words_take(&r->flags, xasprintf("-%.*s", (int)(text_ends(name, "=true") ? length : strlen(name)), name));
    if (!value || !(is_directory || words_listed(valued_flags, name, length)))
        return 1;

    if (!is_directory)
        words_take(&r->flags, xasprintf("-%.*s=%s", (int)length, name, value));
    else if (!realpath(value, r->directory))
        *r->directory = '\0';
    return name[length] ? 1 : 2;
}

static void typed_read(struct go_recipe *r, char *const *word, bool takes_files)
{
    while (*word && !words_listed("-args --args", *word, strlen(*word))) {
        if (takes_files && **word != '-' && text_ends(*word, ".go"))
            words_add(&r->package, *word);
        word += **word == '-' ? flag_read(r, word) : 1;
    }
}

/* A value with blanks is quoted. */
static void setting_read(struct go_recipe *r, char *setting)
{
    char *quote = strstr(setting, "=\"");
    if (quote && text_ends(quote + 2, "\"")) {
        memmove(quote + 1, quote + 2, strlen(quote + 1));
        quote[strlen(quote) - 1] = '\0';
    }
    if (*setting == '-' && !words_have((char *[]){"-buildmode=exe", "-compiler=gc", NULL}, setting))
        flag_read(r, (char *[]){setting, NULL});
}

static bool program_read(struct go_recipe *r, const struct runner_test *t, const char *test_file, struct drd_error *e)
{
    char *output = NULL;
    text_copy(t->directory, r->directory, sizeof r->directory);
    if (!go_recipe_run(r, (char *[]){"go", "version", "-m", t->command.word[0], NULL}, &output, e))
        return false;

    for (char *rest = output, *line; (line = strsep(&rest, "\n"));) {
        if (text_starts(line, "\tbuild\t"))
            setting_read(r, line + strlen("\tbuild\t"));
        if (*t->suite || !text_starts(line, "\tpath\t") || !text_ends(line, ".test"))
            continue;
        line[strlen(line) - strlen(".test")] = '\0';
        line += strlen("\tpath\t");
        words_add(&r->package, text_is(line, FILES_PACKAGE) ? test_file : line);
    }
    free(output);
    return true;
}

/* ---- all ---- */

/* Takes a leading "env NAME=value", and the name of go. */
static void launcher_read(struct go_recipe *r, char *const *word)
{
    if (text_is(text_base_name(*word), "env")) {
        do
            words_add(&r->go, *word++);
        while (word[1] && strchr(*word, '='));
    }
    const char *name = text_base_name(*word);
    words_add(&r->go, words_listed("go gotip", name, strlen(name)) || text_starts(name, "go1.") ? *word : "go");
}

static void package_name(struct go_recipe *r, const struct runner_test *t)
{
    char *path = path_from(r->directory, t->directory);
    if (text_starts(path, "..") && *t->suite)
        words_add(&r->package, t->suite);
    else
        words_take(&r->package, xasprintf("%s%s", text_is(path, ".") ? "" : "./", path));
    free(path);
}

bool go_recipe_read(struct go_recipe *r, const struct runner_test *t, char *const *command, const char *test_file,
                    struct drd_error *e)
{
    if (!realpath(".", r->directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot reach the current directory");
    launcher_read(r, command);
    if (runner_compiles(command))
        typed_read(r, command, !*t->suite || text_is(t->suite, FILES_PACKAGE));
    else if (!program_read(r, t, test_file, e))
        return false;

    if (!r->package.count)
        package_name(r, t);
    if (r->flags.count && words_value(r->flags.word, "-overlay"))
        return error_set(e, DRD_EXIT_CANNOT, "the command has its own -overlay, which DRD needs to test a patch");
    return true;
}

void go_recipe_fini(struct go_recipe *r)
{
    words_fini(&r->go);
    words_fini(&r->flags);
    words_fini(&r->package);
}
