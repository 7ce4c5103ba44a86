#include "runner/output.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "results/lines.h"
#include "runner/gradle_whole.h"
#include "runner/internal.h"
#include "runner/silent.h"
#include "store/descriptors.h"
#include "trace/copied.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/text.h"

#define TEXT_MOST (4u << 20)
#define ENDS_TESTS (SHOWS_CLOSING | SHOWS_COMPLETE | SHOWS_TROUBLE)
#define PYTEST_NO_TESTS "5"

struct reading {
    struct results_tally tally;
    struct buffer *text; /* receives the output in place of `tally`; may be NULL */
    uint64_t events;
    bool has_printed;       /* the current process, since it last waited for a child */
    bool has_other_ending;  /* the youngest process that printed did not end with a runner's line */
    bool has_parent_ending; /* a process printed something else after its last child had ended */
    bool skips_nodes;
    bool is_open;    /* The current process has begun its tests, and has not reported their end. */
    bool has_opened; /* It has been open at some time. */
    bool is_filter;  /* It read its standard input before it printed, so it may pass on a part of a runner's lines. */
    bool is_cut_off; /* A process exited with 0 while it was open. */
    struct silent_runner silent; /* of the current process */
};

static void line_see(void *context, const struct lines *lines, const char *line)
{
    (void)lines;
    struct reading *r = context;
    if (*line) {
        results_tally_line(&r->tally, line);
        r->has_printed = true;
        r->has_opened |= r->is_open;
        r->is_open = (r->is_open || r->tally.last & SHOWS_OPENING) && !(r->tally.last & ENDS_TESTS);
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
    const struct reading *r = context;
    if (call == SYS_read)
        return r->skips_nodes && ((!r->has_printed && !r->is_filter) || silent_runner_wants_reads(&r->silent));
    return is_write(call) || is_wait(call) || descriptors_wants(call);
}

static void process_read(struct reading *r, struct store *run, struct descriptors *descriptors, uint32_t process)
{
    struct lines lines[2] = {0};
    struct trace_event event;
    bool has_waited = false;
    r->has_printed = r->is_open = r->has_opened = r->is_filter = false;
    silent_runner_fini(&r->silent);
    struct stream *st = stream_open(run, process, NULL);
    while (st && stream_next_wanted(st, &event, is_of_interest, r, NULL) == 1) {
        r->is_filter |= event.code == SYS_read && event.argument[0] == STDIN_FILENO && event.result > 0;
        descriptors_see(descriptors, &event);
        silent_runner_see(&r->silent, &event);
        r->is_open |= event.code == TRACE_START && r->silent.is_quiet_pytest;
        struct trace_bytes printed = {0};
        const int output = output_of(descriptors, &event, &printed);
        if (output && r->text)
            bytes_keep(r->text, printed);
        else if (output)
            lines_feed(&lines[output - 1], printed.data, printed.length, 0, 0, line_see, r);
        if (is_wait(event.call) && event.complete && event.result >= 0) {
            has_waited = true;
            r->has_printed = false;
        }
    }
    stream_close(st);
    descriptors_see_end_of_stream(descriptors, process);

    if (!r->has_printed)
        return;
    r->has_other_ending = !(r->tally.last & (SHOWS_LEFT_OUT | SHOWS_CACHED | SHOWS_UP_TO_DATE | SHOWS_VERDICT));
    r->has_parent_ending |= has_waited && r->has_other_ending;
}

/* A test may start its own program again, to see it fail. Shells and the like do not run tests themselves. */
static bool is_copy_of_parent(const struct store_process *all, size_t count, const struct store_process *p)
{
    const struct store_process *parent = store_process_find(all, count, p->parent);
    return parent && p->exe && parent->exe && !strcmp(p->exe, parent->exe) && !text_ends(p->exe, "sh");
}

static struct reading run_read(struct store *run, struct reading r)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    if (!store_processes(run, &process, &count, NULL))
        return r;

    /* The output of a copy does not count, but its children inherit its descriptors. The text has it all, because
     * a TestMain may run the tests in a copy. */
    struct reading ignored = {.skips_nodes = r.skips_nodes};
    struct descriptors *descriptors = descriptors_create(NULL);
    bool *is_in_test = xcalloc(count + 1, sizeof *is_in_test); /* It is a runner, or a descendant of one. */
    for (size_t i = 0; i < count; i++) {
        const struct store_process *p = &process[i];
        if (r.skips_nodes && !store_process_is_helper(p))
            continue;
        const bool is_copy = !r.text && is_copy_of_parent(process, count, p);
        struct reading *own = is_copy ? &ignored : &r;
        process_read(own, run, descriptors, p->number);

        const struct store_process *parent = store_process_find(process, count, p->parent);
        const bool is_started_by_test = parent && is_in_test[parent - process];
        const bool lacks_summary = own->silent.is_runner && !own->silent.has_summary && !is_started_by_test;
        const bool lacks_closing = !is_copy && r.is_open && !r.is_filter;
        is_in_test[i] = is_started_by_test || own->silent.is_runner || own->has_opened || own->is_open;
        r.is_cut_off |= p->status == 0 && (lacks_summary || lacks_closing);
        r.events += p->events;
    }
    free(is_in_test);
    silent_runner_fini(&ignored.silent);
    silent_runner_fini(&r.silent);
    descriptors_destroy(descriptors);
    return r;
}

bool output_note_failed_test(struct store *run)
{
    return run_read(run, (struct reading){0}).tally.shows & SHOWS_FAILED &&
           store_fact_set(run, PASSED_WITH_FAILED_TEST, "1", NULL);
}

struct output_tests output_tests_read(struct store *run)
{
    const struct reading r = run_read(run, (struct reading){.skips_nodes = true});
    const unsigned shows = r.tally.shows;
    struct output_tests out = {TEST_PASSED, r.tally.verdicts, !r.has_other_ending && !r.has_parent_ending,
                               shows & SHOWS_NAMES};
    if (r.is_cut_off || shows & SHOWS_ABANDONED)
        out.ending = TEST_STOPPED;
    else if (!out.has_last_word || shows & (SHOWS_RAN | SHOWS_FAILED))
        return out;
    else if (shows & SHOWS_SKIPPED && r.tally.verdicts <= r.tally.empty_programs + 1)
        out.ending = TEST_SKIPPED;
    else if (shows & SHOWS_NO_TESTS && !(shows & SHOWS_BEGAN) && r.tally.verdicts <= r.tally.empty_programs)
        out.ending = TEST_NOT_FOUND;
    return out;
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
        out->events = run_read(s, (struct reading){.text = &text}).events;
        out->is_simulated = store_fact(s, "seed", seed, sizeof seed);
        buffer_add(&text, "", 1);
        out->text = (char *)text.data;
    }
    store_close(s);
    return has_ended;
}

/* 0 if the test is known to have passed. */
static size_t skips_read(const char *run, const char *test)
{
    struct run_output output;
    struct results all;
    if (!output_read(run, &output))
        return 0;
    results_parse(&all, output.text, strlen(output.text));
    const size_t skips = results_find(&all, test, TEST_PASSED) ? 0 : all.tally.skips;
    results_fini(&all);
    free(output.text);
    return skips;
}

bool output_may_skip(const char *run, const char *earlier, const char *test)
{
    const size_t skips = skips_read(run, test);
    return skips && skips > skips_read(earlier, test);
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
    const bool has_skipped =
        tests == GRADLE_RAN_SOME && run_read(s, (struct reading){0}).tally.shows & SHOWS_UP_TO_DATE;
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
        r = run_read(s, (struct reading){0});
    store_close(s);

    /* A script may go on with tests of its own, so for other commands the runner must have had the last word. */
    const struct runner *runner = runner_of(command);
    const bool has_empty = r.tally.shows & (SHOWS_NO_TESTS | SHOWS_CACHED);
    const bool has_run =
        r.tally.shows & (SHOWS_FAILED | SHOWS_BEGAN | SHOWS_RAN) || r.tally.verdicts > r.tally.empty_programs;
    const bool has_last_word = !r.has_other_ending && !r.has_parent_ending;
    const bool is_empty = has_empty && !has_run && (runner || has_last_word);
    if (is_idle_gradle && (runner || has_last_word))
        return error_set(e, DRD_EXIT_NOTHING, "%s", gradle_idle_text(command));
    if (is_empty && r.tally.shows & SHOWS_CACHED)
        return error_set(e, DRD_EXIT_NOTHING,
                         "no test ran: go test answered from its cache; give drd the go test command itself");
    if (is_empty || (runner == &runner_pytest && !strcmp(status, PYTEST_NO_TESTS)))
        return error_set(e, DRD_EXIT_NOTHING, "no test ran: the command selects none; check its patterns");
    return true;
}
