#include "runner/gradle_whole.h"

#include <stdlib.h>
#include <string.h>

#include "runner/jvm.h"
#include "runner/jvm_texts.h"
#include "store/built.h"
#include "trace/reader.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/textfile.h"

bool gradle_may_run(char *const *command)
{
    const struct runner *runner = runner_of(command);
    return runner ? runner == &runner_gradle : runner_has_project_file(&runner_gradle);
}

/* The run names the script, and may be repeated. So the store keeps it. */
static bool script_keep(char out[PATH_MAX], struct drd_error *e)
{
    char scratch[PATH_MAX];
    char built[PATH_MAX];
    if (!built_directory(built, e) || !temporary_tree_create("drd-gradle", scratch, e))
        return false;
    char *path = xasprintf("%s/rerun.gradle", scratch);
    const bool is_kept =
        (textfile_write(path, jvm_text_gradle_rerun) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path)) &&
        built_keep(built, path, out, e);
    free(path);
    temporary_tree_remove(scratch);
    return is_kept;
}

static void options_export(void)
{
    static const char own[] = "-Dorg.gradle.daemon=false -Dorg.gradle.caching=false";
    const char *before = getenv("GRADLE_OPTS");
    char *options = xasprintf("%s %s", before ? before : "", own);
    if (!before || !strstr(before, own))
        setenv("GRADLE_OPTS", options, 1);
    free(options);
}

bool gradle_command_prepare(struct words *command, struct drd_error *e)
{
    char script[PATH_MAX];
    if (!command->count || !gradle_may_run(command->word))
        return true;
    if (!runner_of(command->word)) {
        options_export();
        return true;
    }
    if (!script_keep(script, e))
        return false;
    char *flag = xasprintf("--init-script=%s", script);
    const bool is_prepared = words_have(command->word, flag);
    free(flag);
    if (is_prepared)
        return true;

    struct words launcher = {0};
    struct words changed = {0};
    while (launcher.count <= runner_env_length(command->word))
        words_add(&launcher, command->word[launcher.count]);
    gradle_command_make(&changed, launcher.word, script, command->word + launcher.count);
    words_fini(&launcher);
    words_fini(command);
    *command = changed;
    return true;
}

static bool is_test_task(const char *word)
{
    const char *colon = strrchr(word, ':');
    const char *name = colon ? colon + 1 : word;
    return words_listed("test check build", name, strlen(name)) ||
           (text_ends(name, "Test") && !text_starts(name, "clean") && !strpbrk(name, "-.*"));
}

static bool asks_for_tests(char *const *java)
{
    bool is_client = false;
    bool asks = false;
    for (; java && *java; java++) {
        if (words_option(java, "", "-x --exclude-task") && is_client)
            return false; /* The tests may be left out on purpose. */
        asks = asks || (is_client && is_test_task(*java));
        is_client = is_client || text_starts(*java, "-Dorg.gradle.appname=");
    }
    return asks;
}

static void arguments_read(struct store *run, uint32_t process, struct words *out)
{
    struct trace_event event;
    struct unpack u;
    struct stream *st = stream_open(run, process, NULL);
    if (st && stream_next(st, &event, NULL) == 1 && event.code == TRACE_START &&
        trace_map_find(event.field_bytes[0], "argv", &u) && u.type == UNPACK_ARRAY && u.data) {
        const uint8_t *end = u.data + u.length;
        const uint8_t *at = unpack_next(u.data, end, &u);
        for (uint32_t left = u.count; at && left && (at = unpack_next(at, end, &u)) && u.type == UNPACK_STR; left--)
            words_take(out, xstrndup((const char *)u.data, u.length));
    }
    stream_close(st);
}

enum gradle_tests gradle_tests_of(struct store *run)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    bool is_asked = false;
    bool has_worker = false;
    store_processes(run, &process, &count, NULL);
    for (size_t i = 0; i < count && !(is_asked && has_worker); i++) {
        struct words command = {0};
        if (!process[i].forked && text_is(text_base_name(process[i].exe), "java"))
            arguments_read(run, process[i].number, &command);
        is_asked = is_asked || asks_for_tests(command.word);
        has_worker = has_worker || (command.count && strstr(command.word[command.count - 1], "Gradle Test Executor"));
        words_fini(&command);
    }
    return !is_asked ? GRADLE_NOT_ASKED : has_worker ? GRADLE_RAN_SOME : GRADLE_RAN_NONE;
}
