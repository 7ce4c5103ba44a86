/* Variables that make runners behave under a recording as they do natively. */
#include "runner/internal.h"

#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "runner/native.h"
#include "util/alloc.h"
#include "util/text.h"

#define GO_QUOTES_SINCE 21 /* Go 1.21 */
#define FILES_MOST 100000  /* that are looked at, for a command outside a project */

/* The variable hides what `go env -w` has stored. Returns that, to be freed, or NULL. */
static char *go_stored_flags(void)
{
    const char *file = getenv("GOENV");
    const char *config = getenv("XDG_CONFIG_HOME");
    const char *home = getenv("HOME");
    char path[PATH_MAX];
    char line[4096];
    char *flags = NULL;
    if (file && *file)
        snprintf(path, sizeof path, "%s", file);
    else if (config && *config)
        snprintf(path, sizeof path, "%s/go/env", config);
    else
        snprintf(path, sizeof path, "%s/.config/go/env", home ? home : "");

    FILE *in = fopen(path, "re");
    while (in && !flags && fgets(line, sizeof line, in))
        if (!strncmp(line, "GOFLAGS=", 8))
            flags = xstrndup(line + 8, strcspn(line + 8, "\r\n"));
    if (in)
        fclose(in);
    return flags;
}

char *variables_go_flags(const char *flag)
{
    const char *given = getenv("GOFLAGS");
    char *before = given && *given ? xstrdup(given) : go_stored_flags();
    char *flags = xasprintf("%s%s%s", flag, before ? " " : "", before ? before : "");
    free(before);
    return flags;
}

void runner_go_flag_add(const char *flag)
{
    char *flags = variables_go_flags(flag);
    setenv("GOFLAGS", flags, 1);
    free(flags);
}

/* Make and scripts start the runner of the project that they are in. */
static bool may_run_go(char *const *command)
{
    const struct runner *runner = runner_of(command);
    return runner ? runner == &runner_go || runner == &runner_gotestsum : !access("go.mod", F_OK);
}

/* Older versions refuse to run if GOFLAGS has quotes. */
bool variables_go_reads_quotes(const char *program)
{
    const char *go = strcmp(text_base_name(program), "go") ? "go" : program;
    const struct native_command version = {(char *const[]){(char *)go, "env", "-json=false", "GOVERSION", NULL},
                                           .seconds = 10};
    struct native_result r;
    const bool is_known = native_run(&version, &r, NULL) && !r.status && !strncmp(r.output, "go1.", 4);
    const bool is_new = is_known && strtol(r.output + 4, NULL, 10) >= GO_QUOTES_SINCE;
    native_result_fini(&r);
    return is_new;
}

/* A test program has been linked already. A debugger may link it again, and must then use the same flags. */
void runner_symbols_export(char *const *command)
{
    const char *ending = *command ? strrchr(*command, '.') : NULL;
    const bool is_linked = ending && !strcmp(ending, ".test");
    if (*command && !is_linked && may_run_go(command) && variables_go_reads_quotes(*command))
        runner_go_flag_add("'-ldflags=-s=false -w=false'");
}

static bool source_looks_for_parallel(const char *path)
{
    char *line = NULL;
    size_t size = 0;
    bool looks = false;
    FILE *in = fopen(path, "re");
    while (in && !looks && getline(&line, &size, in) > 0)
        looks = strstr(line, "/onsi/ginkgo") || strstr(line, "test.parallel");
    free(line);
    if (in)
        fclose(in);
    return looks;
}

/* GOFLAGS reaches every package, and no program exists yet. So the test files below the current directory show whether
 * one of them may refuse the flag. */
static bool sources_look_for_parallel(void)
{
    bool looks = false;
    size_t files = 0;
    FTS *tree = fts_open((char *[]){".", NULL}, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);
    for (FTSENT *file; tree && !looks && files++ < FILES_MOST && (file = fts_read(tree));) {
        const char *name = file->fts_name;
        const bool is_ignored = strchr("._", *name) || words_listed("vendor testdata node_modules", name, strlen(name));
        if (file->fts_info == FTS_D && file->fts_level && is_ignored)
            fts_set(tree, file, FTS_SKIP);
        looks = text_ends(name, "_test.go") && source_looks_for_parallel(file->fts_path);
    }
    if (tree)
        fts_close(tree);
    return looks;
}

/* What runner_parallel_export added. */
static char exported_go_flag[32];
static bool has_exported_threads;

void variables_of_user(struct words *environment)
{
    const char *flags = getenv("GOFLAGS");
    const char *own = flags && *exported_go_flag ? strstr(flags, exported_go_flag) : NULL;
    if (own)
        words_take(environment, xasprintf("GOFLAGS=%.*s%s", (int)(own - flags), flags, own + strlen(exported_go_flag)));
    if (has_exported_threads)
        words_add(environment, "RUST_TEST_THREADS");
}

void runner_parallel_export(char *const *command)
{
    const struct runner *runner = runner_of(command);
    const bool is_go = may_run_go(command);
    const bool is_cargo = runner ? runner == &runner_cargo : !access("Cargo.toml", F_OK);
    char text[32];
    snprintf(text, sizeof text, "-parallel=%u", runner_parallel());
    if (is_go && !getenv("GOMAXPROCS") && !sources_look_for_parallel()) {
        runner_go_flag_add(text);
        text_copy(text, exported_go_flag, sizeof exported_go_flag);
    }
    if (is_cargo && !getenv("RUST_TEST_THREADS"))
        has_exported_threads = !setenv("RUST_TEST_THREADS", strchr(text, '=') + 1, 1);
}
