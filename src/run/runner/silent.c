#include "runner/silent.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "runner/internal.h"
#include "trace/numbers.h"
#include "trace/start.h"
#include "util/alloc.h"
#include "util/text.h"

struct silent_row {
    const char *interpreter; /* the beginning of its name */
    bool (*is_test_script)(const char *text);
    const char *summary; /* The runner writes these bytes after its last test. */
};

static bool has_line_with_start(const char *text, const char *start)
{
    for (const char *line = text; *line; line += strcspn(line, "\n")) {
        line += strspn(line, " \t\r\n");
        if (text_starts(line, start))
            return true;
    }
    return false;
}

static bool calls_unittest(const char *text)
{
    return has_line_with_start(text, "unittest.main(");
}

/* A script that only imports the module, for example for its mocks, gets no summary. */
static bool calls_node_test(const char *text)
{
    const bool has_test = has_line_with_start(text, "test(") || has_line_with_start(text, "it(");
    return has_test && strstr(text, "node:test");
}

static const struct silent_row python = {"python", calls_unittest, "Ran "};
/* The line of each test has a colon after this word. A child of node --test sends the same words to its parent. */
static const struct silent_row node = {"node", calls_node_test, "duration_ms "};

static void argument_add(void *arguments, const char *word)
{
    words_add(arguments, word);
}

/* With -qq, pytest prints no summary. */
static bool is_quiet_pytest(char *const *command)
{
    size_t quiet = 0;
    for (char *const *word = command; *word; word++)
        quiet += text_is(*word, "-q") || text_is(*word, "--quiet");
    const bool is_pytest = runner_of(command) == &runner_pytest || runner_of(command + 1) == &runner_pytest;
    return is_pytest && quiet == 1 && !words_have(command, "-qq") && !words_have(command, "--version");
}

/* The only word that is no option. A script with further words may do something else, such as run a node. */
static const char *script_find(char *const *argument)
{
    const char *script = NULL;
    for (; *argument; argument++) {
        if (text_starts(*argument, "--test-reporter") || (**argument != '-' && script))
            return NULL;
        if (**argument != '-')
            script = *argument;
    }
    return script;
}

static void start_see(struct silent_runner *s, const struct trace_event *start)
{
    trace_each_word(start, "argv", argument_add, &s->argument);
    if (s->argument.count < 2)
        return;

    char *const *word = s->argument.word;
    const char *program = text_base_name(word[0]);
    if (text_starts(program, node.interpreter))
        s->row = &node;
    else if (text_starts(program, python.interpreter))
        s->row = &python;
    else
        return;

    s->is_quiet_pytest = s->row == &python && is_quiet_pytest(word);
    s->is_runner = s->row == &python && text_is(words_value(word, "-m") ?: "", "unittest");
    s->script = s->is_runner ? NULL : script_find(word + 1);
}

static bool opens_script(const struct silent_runner *s, const struct trace_event *event)
{
    const struct trace_bytes path = event->input[event->call == SYS_openat];
    char *name = xstrndup(path.data ? (const char *)path.data : "", path.length);
    const bool is_script = text_is(text_base_name(name), text_base_name(s->script));
    free(name);
    return is_script;
}

static void script_see(struct silent_runner *s, const struct trace_event *event)
{
    const bool is_of_script = s->script_fd && event->argument[0] == s->script_fd;
    if (event->call == SYS_open || event->call == SYS_openat) {
        if (event->result > 0 && opens_script(s, event))
            s->script_fd = event->result;
    } else if (event->call == SYS_close && is_of_script) {
        s->script_fd = 0;
    } else if (event->call == SYS_read && is_of_script && event->output[1].data) {
        char *text = xstrndup((const char *)event->output[1].data, event->output[1].length);
        s->is_runner = s->row->is_test_script(text);
        free(text);
    }
}

void silent_runner_see(struct silent_runner *s, const struct trace_event *event)
{
    if (event->code == TRACE_START) {
        assert(!s->row);
        start_see(s, event);
    } else if (s->is_runner && (event->call == SYS_write || event->call == SYS_writev)) {
        const struct trace_bytes written = event->input[1];
        const char *summary = s->row->summary;
        s->has_summary |= written.data && memmem(written.data, written.length, summary, strlen(summary));
    } else if (s->script && !s->is_runner) {
        script_see(s, event);
    }
}

bool silent_runner_wants_reads(const struct silent_runner *s)
{
    return s->script_fd && !s->is_runner;
}

void silent_runner_fini(struct silent_runner *s)
{
    words_fini(&s->argument);
    *s = (struct silent_runner){0};
}
