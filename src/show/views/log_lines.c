#include "views/log_lines.h"

#include <stdlib.h>
#include <string.h>

#include "failure/printed.h"
#include "log/problem.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/state_marker.h"

#define LINE_MAX_BYTES 65536 /* A longer line goes on in another row. */
#define FIRST_LINE_BYTES 512

struct begun_line {
    struct flow_at at;
    struct buffer text;
};

struct written_file {
    struct open_file file;
    bool is_log;
    uint8_t tries;
};

#define LOG_TRIES 16 /* writes, after which a file without a log line is data */

void log_lines_init(struct log_lines *l, log_line_fn fn, void *context)
{
    const struct descriptors_reader reader = {.size = sizeof(struct written_file)};
    *l = (struct log_lines){fn, context, .descriptors = descriptors_create(&reader)};
}

/* Removes colors and the carriage return at the end. */
static void line_report(const struct log_lines *l, struct begun_line *line)
{
    const size_t length = line->text.length;
    buffer_add(&line->text, "", 1);
    char *text = (char *)line->text.data, *to = text;
    for (const char *at = text; at < text + length; at++) {
        const char *end = at[0] == '\033' && at[1] == '[' ? at + 2 + strspn(at + 2, "0123456789;") : NULL;
        if (end && *end == 'm')
            at = end;
        else if (*at != '\r' || at + 1 < text + length)
            *to++ = (char)(*at && *at != '\t' ? *at : ' ');
    }
    *to = '\0';
    if (*text && !line_is_state(text))
        l->fn(l->context, &line->at, text);
    line->text.length = 0;
}

static void text_add(struct log_lines *l, const struct trace_event *event, uint64_t stream, struct trace_bytes text)
{
    const uint64_t key = map_pair_key(event->process, stream);
    struct begun_line *line = map_remove(&l->begun, key) ?: xcalloc(1, sizeof *line);
    line->at = flow_at(event);
    for (const uint8_t *at = text.data, *end = at + text.length; at < end;) {
        const uint8_t *newline = memchr(at, '\n', (size_t)(end - at));
        buffer_add(&line->text, at, (size_t)((newline ? newline : end) - at));
        if (newline || line->text.length >= LINE_MAX_BYTES)
            line_report(l, line);
        at = newline ? newline + 1 : end;
    }
    if (line->text.length) {
        map_put(&l->begun, key, line);
        return;
    }
    free(line->text.data);
    free(line);
}

/* A file is a log from its first line that has the form of a log line. */
static bool log_file_check(struct written_file *f, struct trace_bytes text)
{
    if (f->is_log || f->tries == LOG_TRIES || f->file.kind != OPEN_FILE || !strcmp(f->file.path, "/dev/null"))
        return f->is_log;

    struct problem problem;
    char *line = xstrndup((const char *)text.data, text.length < FIRST_LINE_BYTES ? text.length : FIRST_LINE_BYTES);
    line[strcspn(line, "\n")] = '\0';
    problem_read(line, &problem);
    free(line);
    f->tries++;
    return f->is_log = problem.is_log;
}

void log_lines_see(struct log_lines *l, const struct trace_event *event, bool is_node)
{
    struct trace_bytes text;
    if (descriptors_wants(event->code))
        descriptors_see(l->descriptors, event);

    const bool is_write = (event->call == SYS_write || event->call == SYS_writev) && event->input[1].data;
    struct open_file *file =
        is_write ? descriptors_get(l->descriptors, descriptors_user(event), event->argument[0]) : NULL;
    const int output = printed_text(l->descriptors, event, &text);
    const bool is_data = output == 1 && !is_node && file && file->kind == OPEN_PIPE;
    if (output && !is_data)
        text_add(l, event, (uint64_t)output, text);
    const bool is_written = file && (!event->complete || event->result > 0);
    if (!output && is_written && is_node && log_file_check((struct written_file *)file, event->input[1]))
        text_add(l, event, 2 + file->id, event->input[1]);
}

void log_lines_end(struct log_lines *l, uint32_t process)
{
    for (size_t i = 0; l->begun.count && i < l->begun.capacity; i++) {
        struct begun_line *line = l->begun.slot[i].value;
        if (line && line->at.process == process)
            line_report(l, line);
    }
}

void log_lines_fini(struct log_lines *l)
{
    for (size_t i = 0; i < l->begun.capacity; i++) {
        struct begun_line *line = l->begun.slot[i].value;
        if (line) {
            line_report(l, line);
            free(line->text.data);
        }
    }
    map_free(&l->begun);
    descriptors_destroy(l->descriptors);
}
