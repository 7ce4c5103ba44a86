/* The runner itself says how it starts each test program. DRD gives it a wrapper, a link to drd, which writes down the
 * directory, the arguments and the environment. So DRD need not know what a runner does with its flags and settings. */
#include "runner/internal.h"

#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "runner/build_sandbox.h"
#include "store/built.h"
#include "util/alloc.h"
#include "util/text.h"

/* The files beside the wrapper. A capture is a list of strings that end with a zero byte: the directory, the number of
 * arguments, the arguments and the environment. */
#define WRAPPER "drd-capture"
#define KEEP_LINK "keep" /* leads to the directory for the copies */
#define RUN_LINK "run"
#define CAPTURE_PREFIX "capture-"

#define LIST_SECONDS 300

/* ---- in the wrapper ---- */

bool runner_capture_is_called(const char *program)
{
    return text_ends(program, "/" WRAPPER);
}

static void strings_write(char *const *word, FILE *out)
{
    for (; *word; word++)
        fwrite(*word, 1, strlen(*word) + 1, out);
}

static bool capture_write(const char *scratch, char *const *command, struct drd_error *e)
{
    char path[PATH_MAX];
    char directory[PATH_MAX];
    size_t count = 0;
    while (command[count])
        count++;
    snprintf(path, sizeof path, "%.4000s/" CAPTURE_PREFIX "XXXXXX", scratch);
    const int fd = getcwd(directory, sizeof directory) ? mkstemp(path) : -1;
    FILE *out = fd < 0 ? NULL : fdopen(fd, "w");
    if (!out)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);

    fprintf(out, "%s%c%zu%c", directory, 0, count, 0);
    strings_write(command, out);
    strings_write(environ, out);
    return !fclose(out) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
}

int runner_capture_main(char **argv)
{
    static char copy[PATH_MAX];
    char scratch[PATH_MAX];
    char link[PATH_MAX];
    char built[PATH_MAX];
    struct drd_error e = {0};
    char **command = argv + 1;
    if (!*command)
        return DRD_EXIT_USAGE;

    snprintf(scratch, sizeof scratch, "%.*s", (int)(strlen(argv[0]) - strlen("/" WRAPPER)), argv[0]);
    snprintf(link, sizeof link, "%.4000s/" KEEP_LINK, scratch);
    const bool keeps = realpath(link, built) != NULL;
    if (keeps && !text_ends(command[0], ".test")) /* GOFLAGS gives the wrapper to `go run` too. */
        execv(command[0], command);
    if (keeps && built_keep(built, command[0], copy, &e))
        command[0] = copy;
    snprintf(link, sizeof link, "%.4000s/" RUN_LINK, scratch);
    if (!e.exit_code && capture_write(scratch, command, &e) && !access(link, F_OK)) {
        execv(command[0], command);
        error_set_errno(&e, DRD_EXIT_CANNOT, "cannot start %s", command[0]);
    }
    if (e.exit_code)
        dprintf(STDERR_FILENO, "drd: %s\n", e.message); /* The runner passes this on, and build_failed quotes it. */
    return e.exit_code;
}

/* ---- in the build ---- */

static bool link_make(const struct build *b, const char *name, const char *target, char path[PATH_MAX],
                      struct drd_error *e)
{
    snprintf(path, PATH_MAX, "%.4000s/%s", b->scratch, name);
    return !symlink(target, path) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", path);
}

bool capture_prepare(const struct build *b, enum capture_mode mode, char wrapper[PATH_MAX], struct drd_error *e)
{
    char target[PATH_MAX];
    const char *copies = build_sandbox_is_open() ? b->scratch : target;
    if (mode == CAPTURE_KEEP && !(built_directory(target, e) && link_make(b, KEEP_LINK, copies, wrapper, e)))
        return false;
    if (mode == CAPTURE_RUN && !link_make(b, RUN_LINK, ".", wrapper, e))
        return false;
    if (!realpath("/proc/self/exe", target))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot find the program file of drd");
    return link_make(b, WRAPPER, target, wrapper, e);
}

/* A confined wrapper cannot write to the store, so it has left its copy in the scratch directory. */
static void program_fetch(struct words *command)
{
    char built[PATH_MAX];
    char copy[PATH_MAX];
    if (!built_directory(built, NULL) || !built_keep(built, *command->word, copy, NULL))
        return;
    words_remove(command, 0);
    words_insert(command, 0, copy);
}

static void capture_read(const struct build *b, FILE *in, struct captures *all)
{
    struct capture c = {0};
    char *text = NULL;
    size_t size = 0;
    size_t arguments = 0;
    for (size_t i = 0; getdelim(&text, &size, '\0', in) > 0; i++) {
        if (i == 0)
            c.directory = xstrdup(text);
        else if (i == 1)
            arguments = strtoul(text, NULL, 10);
        else if (c.command.count < arguments)
            words_add(&c.command, text);
        else
            build_environment_add(b, &c.environment, text);
    }
    free(text);
    if (c.command.count && build_sandbox_is_open())
        program_fetch(&c.command);
    if (c.command.count) {
        *ARRAY_ADD(all->item, all->count) = c;
        return;
    }
    free(c.directory);
    words_fini(&c.environment);
}

static int by_place(const void *a, const void *b)
{
    const struct capture *x = a;
    const struct capture *y = b;
    const int order = strcmp(x->directory, y->directory);
    return order ? order : strcmp(x->command.word[0], y->command.word[0]);
}

void captures_read(const struct build *b, struct captures *all)
{
    glob_t found = {0};
    char *pattern = xasprintf("%s/" CAPTURE_PREFIX "*", b->scratch);
    *all = (struct captures){0};
    glob(pattern, 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        FILE *in = fopen(found.gl_pathv[i], "re");
        if (!in)
            continue;
        capture_read(b, in, all);
        fclose(in);
    }
    globfree(&found);
    free(pattern);
    if (all->count)
        qsort(all->item, all->count, sizeof *all->item, by_place);
}

void captures_fini(struct captures *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->item[i].directory);
        words_fini(&all->item[i].command);
        words_fini(&all->item[i].environment);
    }
    free(all->item);
    *all = (struct captures){0};
}

struct runner_test *capture_add_test(struct build *b, const struct capture *c, const char *suite, const char *name)
{
    struct runner_test *t = build_add(b, suite, name, c->directory);
    words_add_all(&t->environment, c->environment.word);
    return t;
}

bool capture_run(const struct build *b, const struct capture *c, char *const *command, struct native_result *r,
                 struct drd_error *e)
{
    const struct native_command run = {.word = command,
                                       .directory = c->directory,
                                       .environment = c->environment.word,
                                       .seconds = LIST_SECONDS,
                                       .stop = b->request->stop};
    if (!native_run(&run, r, e))
        return false;
    if (!run.stop || !*run.stop)
        return true;
    native_result_fini(r);
    return error_set(e, DRD_EXIT_CANNOT, "the build of the tests was interrupted");
}
