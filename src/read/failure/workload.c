#include "failure/workload.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "failure/command.h"
#include "failure/printed.h"
#include "results/lines.h"
#include "store/redact.h"
#include "store/workload_index.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/units.h"

#define TIME_SLACK (20 * MILLISECOND) /* The time of an event may be this much too early. */

/* The lines of one process. */
struct reader {
    struct workload_log *log;
    uint32_t process;
    struct lines lines[3];
};

static bool is_action(const struct workload_line *line)
{
    return line->verb == WORKLOAD_ACTION || line->verb == WORKLOAD_DONE || line->verb == WORKLOAD_FAILED;
}

static void early_actions_drop(struct workload_log *log)
{
    size_t kept = 0;
    for (size_t i = 0; i < log->events; i++) {
        if (i >= log->events / 2 || !is_action(&log->event[i].line))
            log->event[kept++] = log->event[i];
    }
    log->events = kept;
}

static void line_see(void *context, const struct lines *lines, const char *text)
{
    struct reader *r = context;
    struct workload_event event = {.process = r->process, .sequence = lines->event, .time = lines->time};
    if (!workload_line_read(&event.line, text, strlen(text)))
        return;

    if (r->log->events == WORKLOAD_EVENTS_MOST)
        early_actions_drop(r->log);
    if (r->log->events == WORKLOAD_EVENTS_MOST)
        return;
    /* A cut may have split a character. */
    lines_clean(event.line.name);
    lines_clean(event.line.node);
    lines_clean(event.line.setting);
    lines_clean(event.line.text);
    *ARRAY_ADD(r->log->event, r->log->events) = event;
}

static bool is_of_interest(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_write || call == SYS_writev || call == SYS_read || descriptors_wants(call);
}

static bool reads_lines(const struct trace_event *event)
{
    if (event->call != SYS_read || event->argument[0] != 0 || !event->output[1].data)
        return false;
    return workload_line_may_occur(event->output[1].data, event->output[1].length);
}

/* `*may_relay` becomes true if the process has read such lines from its standard input, as tee does. */
static bool process_read(struct workload_log *log, struct store *s, uint32_t process, bool *may_relay,
                         struct drd_error *e)
{
    struct stream *st = stream_open(s, process, e);
    if (!st)
        return false;

    struct descriptors *descriptors = descriptors_create(NULL);
    struct reader *r = xcalloc(1, sizeof *r);
    r->log = log;
    r->process = process;
    struct trace_event event;
    int more;
    while ((more = stream_next_wanted(st, &event, is_of_interest, NULL, e)) == 1) {
        struct trace_bytes text;
        descriptors_see(descriptors, &event);
        *may_relay = *may_relay || reads_lines(&event);
        const int output = printed_text(descriptors, &event, &text);
        if (output)
            lines_feed(&r->lines[output], text.data, text.length, event.sequence, event.time, line_see, r);
    }
    lines_end(&r->lines[1], line_see, r);
    lines_end(&r->lines[2], line_see, r);
    free(r);
    descriptors_destroy(descriptors);
    stream_close(st);
    return more == 0;
}

static int event_compare(const void *one, const void *other)
{
    const struct workload_event *a = one, *b = other;
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    if (a->process != b->process)
        return a->process < b->process ? -1 : 1;
    return NUMBER_ORDER(a->sequence, b->sequence);
}

/* One write may hold several lines, whose order must stay. The events are almost sorted. */
static void events_sort(struct workload_log *log)
{
    for (size_t i = 1; i < log->events; i++) {
        size_t place = i;
        while (place && event_compare(&log->event[place - 1], &log->event[i]) > 0)
            place--;
        const struct workload_event event = log->event[i];
        memmove(&log->event[place + 1], &log->event[place], (i - place) * sizeof event);
        log->event[place] = event;
    }
}

static bool is_copy(const struct workload_event *a, const struct workload_event *b)
{
    const bool has_same_words = !strcmp(a->line.name, b->line.name) && !strcmp(a->line.text, b->line.text);
    return a->process != b->process && a->line.verb == b->line.verb && has_same_words;
}

static void relayed_drop(struct workload_log *log, uint32_t relay)
{
    size_t kept = 0;
    for (size_t i = 0; i < log->events; i++) {
        bool is_relayed = false;
        for (size_t k = kept; log->event[i].process == relay && k && !is_relayed; k--)
            is_relayed = is_copy(&log->event[k - 1], &log->event[i]);
        if (!is_relayed)
            log->event[kept++] = log->event[i];
    }
    log->events = kept;
}

/* After the command's exit, DRD stops the servers. A checker in the background may take that for a broken promise. The
 * simulator knows exactly what came first: it would have ended the run at an earlier line. */
static void late_promises_drop(struct workload_log *log, struct store *s, const struct store_process *command)
{
    const bool has_exited = command && command->end && command->status != -1 && WIFEXITED(command->status);
    if (!has_exited || !store_process_is_helper(command) || command->host)
        return;

    const bool is_simulated = store_fact(s, "seed", NULL, 0);
    size_t kept = 0;
    for (const struct workload_event *e = log->event; e < log->event + log->events; e++) {
        const bool is_late = is_simulated ? e->time + TIME_SLACK >= command->end : e->time > command->end + TIME_SLACK;
        if (e->line.verb != WORKLOAD_BROKEN || e->process == command->number || !is_late)
            log->event[kept++] = *e;
    }
    log->events = kept;
}

/* An event has the last time that its process knew, so a promise may seem to precede the fault that broke it. The
 * simulator has ended the run at that line, and knows when. */
static void broken_time_correct(struct workload_log *log, struct store *s, uint64_t begin)
{
    char ns[24];
    if (!log->broken || !store_fact(s, "world_end_ns", ns, sizeof ns))
        return;
    const uint64_t end = begin + strtoull(ns, NULL, 10);
    if (end > log->broken->time && end < log->broken->time + TIME_SLACK)
        log->event[log->broken - log->event].time = end;
}

static const struct workload_event *first_of(const struct workload_log *log, enum workload_verb verb)
{
    for (size_t i = 0; i < log->events; i++) {
        if (log->event[i].line.verb == verb)
            return &log->event[i];
    }
    return NULL;
}

bool workload_log_read(struct workload_log *log, const struct run *run, struct drd_error *e)
{
    /* A redacted run has lost its output. That does not mean that its set-up failed. */
    *log = (struct workload_log){.is_expected =
                                     store_fact(run->store, WORKLOAD_EXPECTED_FACT, NULL, 0) && !redact_is(run->store)};
    if (workload_index_is_empty(run->store))
        return true;

    bool *may_relay = xcalloc(run->processes + 1, sizeof *may_relay);
    bool good = true;
    for (size_t i = 0; good && i < run->processes; i++)
        good = !workload_index_has(run->store, run->process[i].number) ||
               process_read(log, run->store, run->process[i].number, &may_relay[i], e);
    events_sort(log);
    for (size_t i = 0; i < run->processes; i++) {
        if (may_relay[i])
            relayed_drop(log, run->process[i].number);
    }
    free(may_relay);
    if (!good) {
        workload_log_fini(log);
        return false;
    }

    late_promises_drop(log, run->store, failure_command(run, false, NULL));
    log->ready = first_of(log, WORKLOAD_READY);
    log->broken = first_of(log, WORKLOAD_BROKEN);
    log->unchecked = first_of(log, WORKLOAD_UNCHECKED);
    broken_time_correct(log, run->store, store_processes_begin(run->process, run->processes));
    return true;
}

void workload_log_fini(struct workload_log *log)
{
    free(log->event);
    *log = (struct workload_log){0};
}

bool workload_is_unchecked(const struct workload_log *log)
{
    return !log->broken && (log->unchecked || log->is_stopped || (log->is_expected && !log->ready));
}
