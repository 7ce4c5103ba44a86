#include "moment/moment.h"

#include <inttypes.h>
#include <stdlib.h>

#include "replay/improve.h"
#include "store/derived.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "util/text.h"
#include "util/units.h"
#include "waits/failing_call.h"

#define WAIT_SHORTEST (SECOND / 2)

/* The numbers of the stored fact. */
enum {
    STORED_VERSION,
    STORED_WRITER,
    STORED_PRINTED,
    STORED_PROCESS,
    STORED_EVENT,
    STORED_TIME,
    STORED_TASK,
    STORED_WAIT,
    STORED
};
#define VERSION 2

static const struct failure_item *item_of(const struct moment_run *run)
{
    return run->failure->items ? &run->failure->item[0] : NULL;
}

static struct failing_test test_of(const struct moment_run *run)
{
    return (struct failing_test){run->run, run->failure, item_of(run)};
}

/* ---- without a replay ---- */

/* NULL unless a test may have written the item. A node's own error does not end the test. */
static const struct store_process *writer_of(const struct moment_run *run, const struct failure_item *item)
{
    const struct store_process *p =
        item ? store_process_find(run->run->process, run->run->processes, item->process) : NULL;
    return p && store_process_is_helper(p) ? p : NULL;
}

/* A line that is merely the last one of some program is no report. A test that hung has only the event of its start. */
static bool is_report(const struct failure_item *item)
{
    return *item->message && (*item->test || item->kind == FAILURE_ASSERTION || item->kind == FAILURE_RUNNER);
}

struct moment moment_of_message(const struct moment_run *run)
{
    const struct failure_item *item = item_of(run);
    const bool is_promise = item && item->kind == FAILURE_PROMISE;
    if (!is_promise && (!writer_of(run, item) || !is_report(item)))
        return (struct moment){.source = MOMENT_END};

    struct flow_at at = {.process = item->process, .sequence = item->event};
    if (!stream_time(run->run->store, at.process, at.sequence, &at.time, NULL))
        return (struct moment){.source = MOMENT_END};
    return (struct moment){.source = MOMENT_MESSAGE, .at = at};
}

/* The runners of these languages collect a test's failure, and print it after the cleanup. Those of C and C++ do not.
 */
static bool is_printed_late(const struct failure_item *item)
{
    static const char *const endings[] = {".go",  ".py", ".rs",  ".java", ".kt", ".scala", ".groovy", ".js",
                                          ".mjs", ".ts", ".cjs", ".rb",   ".ex", ".exs",   ".php",    NULL};
    return text_ends_any(item->file, endings) && *item->test;
}

/* Deferred calls and `finally` blocks run before a panic or an exception is printed, also outside a test runner. */
static bool has_call(const struct moment_run *run, const struct failure_item *item)
{
    const struct store_process *p = writer_of(run, item);
    if (!p || item->kind == FAILURE_PROMISE || item->kind == FAILURE_SANITIZER ||
        text_starts(item->message, "test timed out"))
        return false;

    const struct failing_test test = test_of(run);
    const enum failing_language language = failing_language(&test);
    const bool has_hung = !*item->message && run->failure->command.end != FAILURE_END_EXIT;
    if (*item->test)
        return language != FAILING_OTHER && !has_hung;
    const bool is_test_program = p->number == run->failure->command.process || failure_is_go_test(p);
    return is_test_program && item->line && (language == FAILING_PYTHON || item->kind == FAILURE_PANIC);
}

/* A redacted run has lost the message that the fact is about. */
static bool stored_read(const struct moment_run *run, uint64_t number[STORED])
{
    char text[STORED * 21] = "";
    char *rest = text;
    store_fact(run->run->store, MOMENT_FACT, text, sizeof text);
    for (size_t i = 0; i < STORED; i++)
        number[i] = strtoull(rest, &rest, 10);

    const struct failure_item *item = item_of(run);
    const bool is_its = item && number[STORED_WRITER] == item->process && number[STORED_PRINTED] == item->event;
    return number[STORED_VERSION] == VERSION && (is_its || !store_has(run->run->store, STORE_STREAMS));
}

struct moment moment_load(const struct moment_run *run)
{
    const struct failure_item *item = item_of(run);
    struct moment m = moment_of_message(run);
    uint64_t number[STORED];
    const bool is_stored = stored_read(run, number);
    if (is_stored && number[STORED_EVENT]) {
        m.source = MOMENT_CALL;
        m.at = (struct flow_at){(uint32_t)number[STORED_PROCESS], number[STORED_EVENT], number[STORED_TIME], 0};
        m.task = number[STORED_TASK];
        m.wait = (enum moment_wait)number[STORED_WAIT];
        return m;
    }

    const bool may_have_call = has_call(run, item);
    const bool is_due = !is_stored || result_can_improve(run->run->store, MOMENT_FACT, NULL);
    m.awaits_replay = may_have_call && is_due && store_has(run->run->store, STORE_STREAMS);
    if (m.source != MOMENT_MESSAGE)
        return m;

    /* Go prints a timeout, a data race and a fatal error of its runtime at once. */
    const bool is_by_go_runtime = text_ends(item->file, ".go") && item->kind != FAILURE_ASSERTION &&
                                  item->kind != FAILURE_RUNNER && !m.awaits_replay;
    if (is_printed_late(item) && item->kind != FAILURE_SANITIZER && !is_by_go_runtime)
        m.source = MOMENT_UNKNOWN;
    return m;
}

/* ---- with a replay ---- */

/* The time just before an event. If a sleep has the time at which it began, only the next later time shows when it
 * ended. */
static uint64_t time_before(struct store *s, uint32_t process, uint64_t sequence)
{
    struct trace_event event;
    struct stream *st = stream_open(s, process, NULL);
    uint64_t time = 0;
    const bool is_end_unknown = !store_times_sleeps(s);
    bool has_slept = false;
    while (st && stream_next(st, &event, NULL) == 1) {
        if (event.sequence >= sequence && (!has_slept || event.time > time)) {
            time = has_slept ? event.time - 1 : time;
            break;
        }
        has_slept &= event.time <= time;
        has_slept |= is_end_unknown && (event.code == SYS_clock_nanosleep || event.code == SYS_nanosleep);
        time = event.time > time ? event.time : time;
    }
    stream_close(st);
    return time;
}

static bool moment_store(const struct moment_run *run, const struct moment *m)
{
    char text[STORED * 21];
    snprintf(text, sizeof text, "%d %u %" PRIu64 " %u %" PRIu64 " %" PRIu64 " %" PRIu64 " %d", VERSION,
             item_of(run)->process, item_of(run)->event, m->at.process, m->at.sequence, m->at.time, m->task, m->wait);

    /* The caller reads the run again, and would replay forever if the fact did not come back. */
    uint64_t number[STORED];
    return derived_store(run->run->store, &(struct derived_result){MOMENT_FACT, .fact = {{MOMENT_FACT, text}}}, NULL) &&
           stored_read(run, number) && number[STORED_WAIT] == m->wait &&
           !result_can_improve(run->run->store, MOMENT_FACT, NULL);
}

bool moment_seek(const struct moment_run *run, const struct moment *m)
{
    const struct failing_test test = test_of(run);
    struct failing_call call;
    if (!m->awaits_replay || !failing_call_find(&test, &call))
        return false;

    const uint64_t time = call.event ? time_before(run->run->store, call.process, call.event) : 0;
    return moment_store(run, &(struct moment){.at = {call.process, call.event, time, 0}, .task = call.task});
}

bool moment_seek_wait(const struct moment_run *run, const struct moment *m)
{
    if (m->source != MOMENT_CALL || m->wait || !store_has(run->run->store, STORE_STREAMS))
        return false;

    const struct failing_test test = test_of(run);
    struct moment asked = *m;
    asked.wait =
        failing_line_was_running(&test, m->task, m->at.time - WAIT_SHORTEST) ? MOMENT_WAIT_YES : MOMENT_WAIT_NO;
    return moment_store(run, &asked);
}

struct moment moment_find(const struct run *run)
{
    struct failure failure;
    struct moment m = {.source = MOMENT_NONE};
    if (!failure_read(&failure, run, NULL))
        return m;

    const struct moment_run failed = {run, &failure};
    if (failure.failed)
        m = moment_load(&failed);
    if (moment_seek(&failed, &m))
        m = moment_load(&failed);
    failure_fini(&failure);
    return m;
}

/* ---- questions ---- */

bool moment_precedes(const struct moment *m, struct store *s, uint32_t process, uint64_t event)
{
    uint64_t time;
    if (!m->at.process)
        return false;
    /* A probed fact has the number of the next event, and may lie on either side of a call with that number. */
    if (process == m->at.process)
        return event > m->at.sequence;
    return stream_time(s, process, event, &time, NULL) && time > m->at.time;
}

void moment_json(const struct moment *m, const struct store_process *process, size_t processes, struct json_writer *j)
{
    static const char *const sources[] = {[MOMENT_NONE] = "end",
                                          [MOMENT_CALL] = "call",
                                          [MOMENT_MESSAGE] = "message",
                                          [MOMENT_END] = "end",
                                          [MOMENT_UNKNOWN] = "unknown"};
    const bool has_event = m->source == MOMENT_CALL || m->source == MOMENT_MESSAGE;
    const struct store_process *p = has_event ? store_process_find(process, processes, m->at.process) : NULL;
    jw_put_object(j, "moment");
    jw_put_string(j, "source", sources[m->source]);
    if (p) {
        char event[96];
        const uint64_t begin = store_processes_begin(process, processes);
        event_name(p, m->at.sequence, event, sizeof event);
        jw_put_string(j, "event", event);
        jw_put_uint(j, "time_ns", m->at.time > begin ? m->at.time - begin : 0);
    }
    jw_end(j);
}
