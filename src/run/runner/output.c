#include "runner/output.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "runner/gradle_whole.h"
#include "runner/internal.h"
#include "store/descriptors.h"
#include "trace/copied.h"
#include "trace/numbers.h"
#include "util/buffer.h"
#include "util/text.h"

#define LINE_MOST 512 /* bytes that are looked at */
#define TEXT_MOST (4u << 20)
#define PYTEST_NO_TESTS "5"

enum meaning {
    MEANS_NOTHING,
    MEANS_FAILED,     /* a test, or an attempt of it */
    MEANS_RAN,        /* a test ran */
    MEANS_NO_TESTS,   /* this program or package ran none */
    MEANS_CACHED,     /* go test printed an earlier result */
    MEANS_UP_TO_DATE, /* Gradle skipped a test task */
    MEANS_PASS,       /* the last line of a Go test program, with or without tests */
    MEANS_SUMMARY,    /* follows MEANS_NO_TESTS, and adds nothing */
    MEANS_SILENCE,
    MEANINGS
};

/* The first row that matches counts. Rows for failures must match only what a runner prints for a test that failed.
 * `word` is a part of the pattern that is quick to search for. */
static const struct {
    const char *word, *pattern;
    enum meaning meaning;
} rows[] = {
    /* Go */
    {"--- FAIL: ", "*--- FAIL: * (*s)*", MEANS_FAILED},
    {"=== FAIL: ", "=== FAIL: *", MEANS_FAILED},
    {"no tests to run", "testing: warning: no tests to run", MEANS_NO_TESTS},
    {"[no test", "*\t*\\[no test*]*", MEANS_NO_TESTS},
    {"(cached)", "ok *\t(cached)*", MEANS_CACHED},
    {"ok ", "ok *", MEANS_RAN},
    {"=== RUN ", "*=== RUN *", MEANS_RAN},
    {"PASS", "PASS", MEANS_PASS},
    /* Rust */
    {" ... FAILED", "test * ... FAILED", MEANS_FAILED},
    {"FLAKY ", "*FLAKY [0-9]*/[0-9]* \\[*", MEANS_FAILED},
    {"running 0 tests", "running 0 tests", MEANS_NO_TESTS},
    {"running ", "running [1-9]* test*", MEANS_RAN},
    {"test result: ", "test result: ok. 0 passed*", MEANS_SUMMARY},
    /* ctest */
    {"***", "*Test *#[0-9]*: *\\*\\*\\*[FTE]*", MEANS_FAILED},
    {"No tests were found", "No tests were found!!!", MEANS_NO_TESTS},
    {"% tests passed", "*", MEANS_RAN},
    /* pytest */
    {" rerun in ", "*[0-9] rerun in [0-9]*s*", MEANS_FAILED},
    {"FAILED ", "FAILED *.py::*", MEANS_FAILED},
    /* Surefire */
    {"Tests run: ", "*Tests run: *, Flakes: [1-9]*", MEANS_FAILED},
    {"<<< ", "*Time elapsed: *<<< [FE]*!", MEANS_FAILED},
    {"Tests run: ", "*Tests run: [1-9]*", MEANS_RAN},
    {"No tests to run.", "*] No tests to run.", MEANS_NO_TESTS},
    /* Gradle */
    {" FAILED", "[!> ]* > * FAILED", MEANS_FAILED},
    {":clean", "> Task *", MEANS_NOTHING},
    {":test UP-TO-DATE", "> Task *", MEANS_UP_TO_DATE},
    {":test FROM-CACHE", "> Task *", MEANS_UP_TO_DATE},
    {"Test UP-TO-DATE", "> Task *", MEANS_UP_TO_DATE},
    {"Test FROM-CACHE", "> Task *", MEANS_UP_TO_DATE},
    {"BUILD SUCCESSFUL", "BUILD SUCCESSFUL in *", MEANS_SUMMARY},
    {" actionable task", "[0-9]* actionable task*", MEANS_SUMMARY},
    {"onfiguration cache", "Con*onfiguration cache *", MEANS_SUMMARY},
    {"Configuration cache entry", "*", MEANS_SUMMARY},
    /* GoogleTest */
    {"[  FAILED  ] ", "\\[  FAILED  ] *", MEANS_FAILED},
    {"] Running 0 tests", "*", MEANS_NO_TESTS},
    {"] Running ", "\\[==========] Running [1-9]*", MEANS_RAN},
    {"] 0 tests", "\\[*] 0 tests*", MEANS_SUMMARY},
};

struct line {
    char text[LINE_MOST];
    size_t length;
    bool is_in_escape;
};

struct reading {
    size_t count[MEANINGS];
    struct buffer *text; /* receives the output in place of `count`; may be NULL */
    uint64_t events;
    enum meaning last;      /* of the current process, since it last waited for a child */
    bool has_other_ending;  /* the youngest process that printed did not end with a runner's line */
    bool has_parent_ending; /* a process printed something else after its last child had ended */
};

static enum meaning meaning_of(const char *line)
{
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (strstr(line, rows[i].word) && !fnmatch(rows[i].pattern, line, 0))
            return rows[i].meaning;
    return MEANS_NOTHING;
}

static void line_end(struct reading *r, struct line *line)
{
    if (!line->length)
        return;
    line->text[line->length] = '\0';
    line->length = 0;

    r->last = meaning_of(line->text);
    r->count[r->last]++;
}

/* Colors are left out. */
static void bytes_read(struct reading *r, struct line *line, struct trace_bytes printed)
{
    const unsigned char *data = printed.data;
    for (size_t i = 0; i < printed.length; i++) {
        if (data[i] == '\n' || data[i] == '\r') {
            line->is_in_escape = false;
            line_end(r, line);
        } else if (line->is_in_escape || data[i] == '\033') {
            line->is_in_escape = data[i] < '@' || data[i] == '[';
        } else if (line->length + 1 < sizeof line->text) {
            line->text[line->length++] = (char)data[i];
        }
    }
}

/* Of a very long output, the end is kept. */
static void bytes_keep(struct buffer *text, struct trace_bytes printed)
{
    if (text->length > TEXT_MOST) {
        memmove(text->data, text->data + text->length - TEXT_MOST / 2, TEXT_MOST / 2);
        text->length = TEXT_MOST / 2;
    }
    const size_t start = text->length;
    buffer_add(text, printed.data, printed.length);
    for (size_t i = start; i < text->length; i++)
        text->data[i] = text->data[i] ? text->data[i] : ' ';
}

static bool is_write(int32_t call)
{
    return call == SYS_write || call == SYS_writev;
}

/* 1 or 2 if the event writes to standard output or standard error; else 0. */
static int output_of(const struct descriptors *descriptors, const struct trace_event *event,
                     struct trace_bytes *printed)
{
    if (!is_write(event->call) || !event->input[1].data)
        return copied_output(event, printed);
    *printed = event->input[1];
    return descriptors_output(descriptors, descriptors_user(event), event->argument[0]);
}

static bool is_wait(int32_t call)
{
    return call == SYS_wait4 || call == SYS_waitid;
}

static bool is_of_interest(const void *context, int32_t call)
{
    (void)context;
    return is_write(call) || is_wait(call) || descriptors_wants(call);
}

static void process_read(struct reading *r, struct store *run, struct descriptors *descriptors, uint32_t process)
{
    struct line line[2] = {0};
    struct trace_event event;
    bool has_waited = false;
    r->last = MEANS_SILENCE;
    struct stream *st = stream_open(run, process, NULL);
    while (st && stream_next_wanted(st, &event, is_of_interest, NULL, NULL) == 1) {
        descriptors_see(descriptors, &event);
        struct trace_bytes printed = {0};
        const int output = output_of(descriptors, &event, &printed);
        if (output && r->text)
            bytes_keep(r->text, printed);
        else if (output)
            bytes_read(r, &line[output - 1], printed);
        if (is_wait(event.call) && event.complete && event.result >= 0) {
            has_waited = true;
            r->last = MEANS_SILENCE;
        }
    }
    stream_close(st);
    descriptors_see_end_of_stream(descriptors, process);

    if (r->last != MEANS_SILENCE)
        r->has_other_ending = r->last == MEANS_NOTHING;
    r->has_parent_ending = r->has_parent_ending || (has_waited && r->last == MEANS_NOTHING);
}

/* A test may start its own program again, to see it fail. Shells and the like do not run tests themselves. */
static bool is_copy_of_parent(const struct store_process *all, size_t count, const struct store_process *p)
{
    const struct store_process *parent = store_process_find(all, count, p->parent);
    return parent && p->exe && parent->exe && !strcmp(p->exe, parent->exe) && !text_ends(p->exe, "sh");
}

static struct reading run_read(struct store *run, struct buffer *text)
{
    struct reading r = {.text = text};
    struct store_process *process = NULL;
    size_t count = 0;
    if (!store_processes(run, &process, &count, NULL))
        return r;

    /* The output of a copy does not count, but its children inherit its descriptors. The text has it all, because
     * a TestMain may run the tests in a copy. */
    struct reading ignored = {0};
    struct descriptors *descriptors = descriptors_create(NULL);
    for (size_t i = 0; i < count; i++) {
        const bool is_copy = !text && is_copy_of_parent(process, count, &process[i]);
        process_read(is_copy ? &ignored : &r, run, descriptors, process[i].number);
        r.events += process[i].events;
    }
    descriptors_destroy(descriptors);
    store_processes_free(process, count);
    return r;
}

bool output_note_failed_test(struct store *run)
{
    return run_read(run, NULL).count[MEANS_FAILED] && store_fact_set(run, PASSED_WITH_FAILED_TEST, "1", NULL);
}

bool output_read(const char *run, struct run_output *out)
{
    char status[16] = "";
    char seed[TEXT_MAX];
    struct buffer text = {0};
    struct store *s = store_open(run, STORE_READ, NULL);
    const bool has_ended = s && store_fact(s, "exit_status", status, sizeof status);
    *out = (struct run_output){.status = (int)strtol(status, NULL, 10)};
    if (has_ended) {
        out->events = run_read(s, &text).events;
        out->is_simulated = store_fact(s, "seed", seed, sizeof seed);
        buffer_add(&text, "", 1);
        out->text = (char *)text.data;
    }
    store_close(s);
    return has_ended;
}

static const char *gradle_idle_text(char *const *command)
{
    if (runner_of(command))
        return "no test ran: Gradle found none, or the build skips its test tasks";
    return "Gradle ran no test inside the run: its tests were up to date, or a daemon ran them; pass the gradle "
           "command directly to drd, or add cleanTest and --no-daemon to it";
}

const char *output_gradle_warning(const char *run, char *const *command)
{
    struct store *s = store_open(run, STORE_READ, NULL);
    const enum gradle_tests tests = s ? gradle_tests_of(s) : GRADLE_NOT_ASKED;
    const bool has_skipped = tests == GRADLE_RAN_SOME && run_read(s, NULL).count[MEANS_UP_TO_DATE];
    store_close(s);
    if (has_skipped)
        return "Gradle skipped test tasks that were up to date; pass the gradle command directly to drd, or add "
               "cleanTest "
               "to it";
    return tests == GRADLE_RAN_NONE ? gradle_idle_text(command) : NULL;
}

bool output_check_tests_ran(const char *run, char *const *command, struct drd_error *e)
{
    char status[16] = "";
    struct reading r = {0};
    struct store *s = store_open(run, STORE_READ, NULL);
    const bool has_passed = s && store_fact(s, "exit_status", status, sizeof status) && !strcmp(status, "0");
    const bool is_idle_gradle = has_passed && gradle_tests_of(s) == GRADLE_RAN_NONE;
    if (has_passed)
        r = run_read(s, NULL);
    store_close(s);

    /* A script may go on with tests of its own, so for other commands the runner must have had the last word. */
    const struct runner *runner = runner_of(command);
    const bool has_empty = r.count[MEANS_NO_TESTS] || r.count[MEANS_CACHED];
    const bool has_run = r.count[MEANS_FAILED] || r.count[MEANS_RAN] || r.count[MEANS_PASS] > r.count[MEANS_NO_TESTS];
    const bool has_last_word = !r.has_other_ending && !r.has_parent_ending;
    const bool is_empty = has_empty && !has_run && (runner || has_last_word);
    if (is_idle_gradle && (runner || has_last_word))
        return error_set(e, DRD_EXIT_NOTHING, "%s", gradle_idle_text(command));
    if (is_empty && r.count[MEANS_CACHED])
        return error_set(e, DRD_EXIT_NOTHING,
                         "no test ran: go test answered from its cache; give drd the go test command itself");
    if (is_empty || (runner == &runner_pytest && !strcmp(status, PYTEST_NO_TESTS)))
        return error_set(e, DRD_EXIT_NOTHING, "no test ran: the command selects none; check its patterns");
    return true;
}
