#include "runner/harness.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "replay/object.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"

#define LIST_SECONDS 60
#define LIBTOOL_MARK " - temporary wrapper script for "

static const struct harness *const harnesses[] = {&harness_munit, &harness_gtest};

/* ---- which harness ---- */

/* libtool puts a script in the place of a program that needs the project's shared libraries. The script names the
 * program in its first comment, and passes all arguments on. */
static void libtool_wrapper_follow(char path[PATH_MAX])
{
    char head[512];
    file_head_read(path, head, sizeof head);
    const char *mark = text_starts(head, "#!") ? strstr(head, LIBTOOL_MARK) : NULL;
    if (!mark)
        return;
    const char *program = mark + strlen(LIBTOOL_MARK);
    const size_t folder = (size_t)(text_base_name(path) - path);
    snprintf(path + folder, PATH_MAX - folder, "%.*s", (int)strcspn(program, "\n"), program);
}

const struct harness *harness_of(char *const *command, const char *directory)
{
    const char *program = command[runner_env_length(command)];
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.2000s/%.2000s", *program == '/' ? "" : directory, program);
    if (!strchr(program, '/') || !file_is_regular(path))
        return NULL;
    libtool_wrapper_follow(path);
    if (!file_is_regular(path))
        return NULL;

    const struct harness *found = NULL;
    struct object *object = object_open_file(path, &(struct build_id){0});
    for (size_t i = 0; !found && i < sizeof harnesses / sizeof(const struct harness *); i++)
        found = harnesses[i]->is_in(object) ? harnesses[i] : NULL;
    object_close(object);
    return found;
}

/* ---- its tests ---- */

struct program {
    struct runner_test whole;
    const struct harness *harness;
    char *const *arguments; /* of whole.command */
    struct words names;
};

static void head_add(struct words *command, const struct program *p)
{
    for (char *const *word = p->whole.command.word; word < p->arguments; word++)
        words_add(command, *word);
}

static bool names_list(const struct build *b, struct program *p)
{
    struct words command = {0};
    struct native_result r;
    head_add(&command, p);
    p->harness->listing_add(&command, p->arguments);
    const struct native_command listing = {.word = command.word,
                                           .directory = p->whole.directory,
                                           .environment = p->whole.environment.word,
                                           .seconds = LIST_SECONDS,
                                           .stop = b->request->stop};
    const bool has_run = native_run(&listing, &r, NULL) && !r.status && !r.is_stopped;
    const bool is_listed = has_run && p->harness->names_read(r.output, &p->names);
    native_result_fini(&r);
    words_fini(&command);
    return is_listed;
}

static void test_add(struct build *b, const struct program *p, const char *name)
{
    struct runner_test *t = build_add(b, p->whole.name, name, p->whole.directory);
    t->seconds = p->whole.seconds;
    t->skip_status = p->whole.skip_status;
    words_add_all(&t->environment, p->whole.environment.word);
    words_add_all(&t->skip_patterns, p->whole.skip_patterns.word);
    head_add(&t->command, p);
    p->harness->select(t, p->arguments, &p->names);
}

/* A failed test of munit may have its parameters after its name: "log/Truncate n=5". */
static bool is_test_wanted(const struct build *b, const char *suite, const char *name)
{
    bool is_wanted = build_wants_dotted(b, name) || build_wants(b, suite, name);
    for (size_t i = 0; i < b->failed.count; i++) {
        const struct failed_test *t = &b->failed.test[i];
        if (text_starts(t->name, name) && t->name[strlen(name)] == ' ' && failed_is_of_suite(t, suite)) {
            build_mark(b, i, true);
            is_wanted = true;
        }
    }
    return is_wanted;
}

static struct runner_test *last_of(const struct build *b)
{
    assert(b->tests->count);
    return &b->tests->test[b->tests->count - 1];
}

static char *const *arguments_of(const struct runner_test *t)
{
    return t->command.word + runner_env_length(t->command.word) + 1;
}

/* Replaces the last test, which is a whole program, by the wanted tests of that program. They get its name as their
 * suite. False: the test stays, because the program does not list its tests. */
static bool split(struct build *b, const struct harness *harness)
{
    struct program p = {.whole = *last_of(b), .harness = harness, .arguments = arguments_of(last_of(b))};
    const bool is_listed = names_list(b, &p);
    b->tests->count -= is_listed;
    for (size_t i = 0; is_listed && i < p.names.count; i++) {
        const char *name = p.names.word[i];
        const bool is_selected = !harness->is_selected || harness->is_selected(p.arguments, name);
        if (is_selected && is_test_wanted(b, p.whole.name, name))
            test_add(b, &p, name);
    }
    if (is_listed)
        runner_test_fini(&p.whole);
    words_fini(&p.names);
    return is_listed;
}

void harness_settle(struct build *b, bool is_wanted)
{
    const struct runner_test *t = last_of(b);
    if (b->request->failed && is_wanted) /* The report has the failure of the whole program. */
        return;

    const struct harness *harness = harness_of(t->command.word, t->directory);
    const bool has_several = harness && !(harness->selects_one && harness->selects_one(arguments_of(t)));
    if (has_several && split(b, harness))
        return;
    if (!is_wanted)
        runner_test_fini(&b->tests->test[--b->tests->count]);
}

bool harness_program_list(struct build *b, struct drd_error *e)
{
    (void)e;
    char *const *command = b->request->command;
    words_add_all(&build_add(b, "", "", b->directory)->command, command);
    const struct harness *harness = harness_of(command, b->directory);
    if (!harness || !split(b, harness)) {
        runner_tests_fini(b->tests);
        b->runner = NULL;
    }
    return true;
}
