#include "crash/last_output.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "trace/numbers.h"
#include "util/alloc.h"

/* Redis's crash report has about 250 events and 400 lines. */
#define EVENTS_MOST 20000
#define LINES_MOST 20000

static struct stream *tail_open(struct store *s, const struct store_process *p)
{
    struct stream *st = stream_open(s, p->number, NULL);
    if (st && p->events > EVENTS_MOST)
        stream_seek(st, p->events - EVENTS_MOST, NULL);
    return st;
}

/* A crash handler also reads files, joins threads and sleeps, so those calls do not count. */
static bool waits_for_input(const struct trace_event *event)
{
    switch (event->call) {
    case SYS_poll:
    case SYS_ppoll:
    case SYS_select:
    case SYS_pselect6:
    case SYS_epoll_wait:
    case SYS_epoll_pwait:
    case SYS_accept:
    case SYS_accept4:
    case SYS_recvfrom:
    case SYS_recvmsg: return true;
    default: return false;
    }
}

static bool ends_process(const struct trace_event *event, const struct store_process *p, int status)
{
    int64_t pid, signal;
    if (WIFEXITED(status))
        return event->code == TRACE_END;
    if (event->call == SYS_tkill) /* musl's raise() */
        return event->argument[1] == WTERMSIG(status);
    return trace_signals(event, &pid, &signal) && pid == p->pid && signal == WTERMSIG(status);
}

/* Returns the thread that ended the process. Other threads may still have run after its call. */
static uint32_t end_find(struct last_output *output, struct store *s, const struct store_process *p, int status)
{
    struct trace_event event;
    struct stream *st = tail_open(s, p);
    uint32_t thread = 0;
    output->event = p->events;
    while (st && stream_next(st, &event, NULL) == 1) {
        if (ends_process(&event, p, status))
            output->event = event.sequence;
        else if (event.thread == thread && waits_for_input(&event)) /* It has survived its signal. */
            output->event = p->events;
        if (output->event >= event.sequence)
            thread = event.thread;
    }
    stream_close(st);
    return thread;
}

struct line_reader {
    struct last_output *output;
    size_t room;
    size_t length; /* of the unfinished line */
    int64_t fd;    /* likewise */
};

static void line_begin(struct line_reader *r, uint64_t event)
{
    struct last_output *output = r->output;
    if (output->lines == LINES_MOST) {
        output->lines = LINES_MOST / 2;
        memcpy(output->line, output->line + output->lines, output->lines * sizeof *output->line);
    }
    ARRAY_GROW(output->line, output->lines + 1, r->room);
    output->line[output->lines++] = (struct printed_line){.event = event};
}

static void lines_add(struct line_reader *r, const struct trace_event *event)
{
    const struct trace_bytes data = event->input[1];
    if (!data.data || memchr(data.data, '\0', data.length))
        return;
    if (r->fd != event->argument[0])
        r->length = 0;
    r->fd = event->argument[0];

    for (size_t i = 0; i < data.length; i++) {
        if (data.data[i] == '\n') {
            r->length = 0;
            continue;
        }
        if (!r->length)
            line_begin(r, event->sequence);
        if (r->length + 1 < LAST_OUTPUT_LINE)
            r->output->line[r->output->lines - 1].text[r->length++] = (char)(data.data[i] < ' ' ? ' ' : data.data[i]);
    }
}

void last_output_read(struct last_output *out, struct store *s, const struct store_process *p, int status)
{
    *out = (struct last_output){0};
    const uint32_t thread = end_find(out, s, p, status);

    struct line_reader reader = {.output = out};
    struct trace_event event;
    struct stream *st = tail_open(s, p);
    while (st && stream_next(st, &event, NULL) == 1) {
        if (event.thread == thread && waits_for_input(&event))
            out->lines = reader.length = 0;
        else if (event.call == SYS_write || event.call == SYS_writev)
            lines_add(&reader, &event);
    }
    stream_close(st);
}

void last_output_fini(struct last_output *output)
{
    free(output->line);
    *output = (struct last_output){0};
}
