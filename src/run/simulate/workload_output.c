#include "simulate/workload_output.h"

#include <stdlib.h>
#include <string.h>

#include "simulate/host_trial.h"
#include "simulate/machine.h"
#include "simulate/model_draw.h"
#include "simulate/pipe.h"
#include "simulate/tree.h"
#include "util/alloc.h"
#include "util/text.h"

#define LINE_KEPT 1024
#define RELAYED_MOST 4096

struct partial_line {
    size_t length;
    char text[LINE_KEPT];
};

/* Each process has its own, so another process's unfinished line cannot hide a workload's line. */
struct process_lines {
    struct partial_line output[2], input;
    struct workload_line *relayed; /* read by the process, and not printed by it yet */
    size_t relayeds;
};

static struct process_lines *lines_of(struct process *p)
{
    if (!p->lines)
        p->lines = xcalloc(1, sizeof *p->lines);
    return p->lines;
}

void workload_output_forget(struct process *p)
{
    if (p->lines)
        free(p->lines->relayed);
    free(p->lines);
    p->lines = NULL;
}

/* Advances `at` past the next workload line. False: the bytes complete no further one. */
static bool line_next(struct partial_line *partial, const uint8_t **at, const uint8_t *end, struct workload_line *line)
{
    while (*at < end) {
        const uint8_t *newline = memchr(*at, '\n', (size_t)(end - *at));
        const size_t size = (size_t)((newline ? newline : end) - *at);
        const size_t room = sizeof partial->text - partial->length;
        const size_t kept = size < room ? size : room;
        memcpy(partial->text + partial->length, *at, kept);
        partial->length += kept;
        if (!newline)
            return false;

        const size_t length = partial->length;
        partial->length = 0;
        *at = newline + 1;
        if (workload_line_read(line, partial->text, length))
            return true;
    }
    return false;
}

/* Only these lines would do harm if they counted twice. */
static bool is_about_action(const struct workload_line *line)
{
    return line->verb == WORKLOAD_ACTION || line->verb == WORKLOAD_DONE || line->verb == WORKLOAD_FAILED;
}

/* True if the process has read this line before, as tee does. Each read excuses one write. */
static bool relayed_take(struct process_lines *lines, const struct workload_line *line)
{
    for (size_t i = 0; i < lines->relayeds; i++) {
        struct workload_line *read = &lines->relayed[i];
        if (read->verb == line->verb && text_is(read->name, line->name) && text_is(read->node, line->node)) {
            *read = lines->relayed[--lines->relayeds];
            return true;
        }
    }
    return false;
}

static void line_apply(struct machine *m, struct task *t, const struct workload_line *line)
{
    struct workload_output *w = &m->workload;
    if (line->verb == WORKLOAD_READY && !w->ready_at) {
        w->ready_at = machine_now(m);
        if (!m->follow)
            model_ready(m);
        if (m->options.host_trial) {
            m->options.host_trial->is_ready = true;
            m->cut_short = true;
        }
    }
    if (m->follow || w->is_broken)
        return;

    if (line->verb == WORKLOAD_ACTION)
        w->action_at = machine_now(m);
    if (is_about_action(line))
        model_aim_line(m, line);
    if (line->verb == WORKLOAD_BROKEN) {
        w->is_broken = true;
        w->broken = *line;
        w->breaker = t;
    }
}

void workload_output_written(struct machine *m, struct task *t, const uint8_t *bytes, size_t size)
{
    /* After the command's end the simulator stops the servers, and a checker that still runs would blame them. */
    const bool has_command_ended = m->root && m->root->state != PROCESS_ALIVE;
    if (!workload_output_is_watched(t->arg[0]) || has_command_ended)
        return;

    struct process_lines *lines = lines_of(t->process);
    struct workload_line line;
    for (const uint8_t *at = bytes; line_next(&lines->output[(int32_t)t->arg[0] - 1], &at, bytes + size, &line);) {
        m->workload.is_redirected |= file_of(t, t->arg[0])->kind != &file_console;
        if (!relayed_take(lines, &line))
            line_apply(m, t, &line);
    }
}

void workload_output_read(struct machine *m, const struct task *t, const uint8_t *bytes, size_t size)
{
    const struct file_kind *kind = file_of(t, t->arg[0])->kind;
    if (!m->workload.is_redirected || (kind != &file_pipe && kind != &file_regular))
        return;

    struct process_lines *lines = lines_of(t->process);
    struct workload_line line;
    for (const uint8_t *at = bytes; line_next(&lines->input, &at, bytes + size, &line);) {
        if (is_about_action(&line) && lines->relayeds < RELAYED_MOST)
            *ARRAY_ADD(lines->relayed, lines->relayeds) = line;
    }
}
