#include "crash/report.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

/* Whether the text is __FILE__, or __FILE__ ":" and a line number. */
static bool is_source_file(const char *text)
{
    static const char *const suffixes[] = {".c", ".cc", ".cpp", ".cxx", ".h", ".hh", ".hpp", ".hxx", NULL};
    char path[CALL_TEXT];
    snprintf(path, sizeof path, "%.*s", (int)strcspn(text, ":"), text);
    return !strchr(text, ' ') && text_ends_any(path, suffixes);
}

static bool has_word(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (isalnum((unsigned char)text[i]))
            return true;
    }
    return false;
}

/* The length of printf's conversion at `at`, of a placeholder "{}", or of a line end; otherwise 0. */
static size_t gap_length(const char *at)
{
    if (text_starts(at, "{}"))
        return strlen("{}");
    if (*at != '%')
        return *at && iscntrl((unsigned char)*at);
    const size_t length = 1 + strspn(at + 1, "0123456789.*#-+hlzjt");
    return isalpha((unsigned char)at[length]) ? length + 1 : 0;
}

static void longest_literal(const char *text, char out[CALL_TEXT])
{
    *out = '\0';
    while (*text) {
        size_t length = 0;
        while (text[length] && !gap_length(text + length))
            length++;
        if (length > strlen(out) && has_word(text, length))
            snprintf(out, CALL_TEXT, "%.*s", (int)length, text);
        text += length + gap_length(text + length);
    }
}

/* A condition may be as short as "p", which must not match a part of a word. */
static const char *words_find(const char *line, const char *words)
{
    const size_t length = strlen(words);
    for (const char *at = line; length && (at = strstr(at, words)); at++) {
        const bool begins_inside = at > line && isalnum((unsigned char)at[-1]) && isalnum((unsigned char)*at);
        const bool ends_inside = isalnum((unsigned char)at[length - 1]) && isalnum((unsigned char)at[length]);
        if (strchr(words, ' ') || (!begins_inside && !ends_inside))
            return at;
    }
    return NULL;
}

static const struct printed_line *line_with(const struct last_output *output, const char *words)
{
    for (size_t i = output->lines; i-- > 0;) {
        if (words_find(output->line[i].text, words))
            return &output->line[i];
    }
    return NULL;
}

static void line_choose(struct crash_report *r, const struct last_output *output, const char *file)
{
    size_t most = 0;
    for (size_t i = 0; i < output->lines; i++) {
        const char *text = output->line[i].text;
        const char *start = text + strlen(text);
        size_t matched = words_find(text, file) ? strlen(file) : 0;
        for (const struct call_text *t = r->text; t < r->text + r->texts; t++) {
            const char *at = words_find(text, t->text);
            matched += at ? strlen(t->text) : 0;
            start = at && at < start ? at : start;
        }
        if (matched > most) {
            most = matched;
            r->line = &output->line[i];
            r->start = start;
        }
    }
}

static bool has_line_number(const struct call_site *call, unsigned line)
{
    for (size_t i = 0; line && i < call->numbers; i++) {
        if (call->number[i] == line)
            return true;
    }
    return false;
}

static int by_text(const void *a, const void *b)
{
    return strcmp(((const struct call_text *)a)->text, ((const struct call_text *)b)->text);
}

void crash_report_read(struct crash_report *out, const struct call_site *call, const struct replay_frame *frame,
                       const struct last_output *output)
{
    *out = (struct crash_report){0};
    const char *file = "";
    for (const struct call_text *t = call->text; t < call->text + call->texts; t++) {
        if (is_source_file(t->text)) {
            file = *file ? file : text_base_name(t->text);
            out->passes_location |= t->is_argument;
            continue;
        }
        struct call_text literal = *t;
        longest_literal(t->text, literal.text);
        if (line_with(output, literal.text)) {
            out->text[out->texts++] = literal;
            out->has_argument |= t->is_argument;
        }
    }
    out->passes_location |= call->texts && call->text[0].is_argument && has_line_number(call, frame->line);
    qsort(out->text, out->texts, sizeof *out->text, by_text);
    line_choose(out, output, file);

    /* Earlier constants may belong to other code, unless they were printed. */
    const bool has_printed_location = line_with(output, file) || (out->texts && has_line_number(call, frame->line));
    out->has_location = out->passes_location || has_printed_location;
}

const struct printed_line *crash_report_naming(const struct replay_frame *frame, const struct last_output *output)
{
    char place[sizeof frame->file + 16];
    snprintf(place, sizeof place, "%s:%u", text_base_name(frame->file), frame->line);
    return frame->line ? line_with(output, place) : NULL;
}
