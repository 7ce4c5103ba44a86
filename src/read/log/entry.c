#include "log/entry.h"

#include <ctype.h>
#include <string.h>

#include "util/text.h"
#include "util/units.h"

#define ENTRY_TIME (250 * MILLISECOND) /* a logger writes all lines of an entry within this time */
#define REPORT_LONGEST 700             /* bytes that the later lines of a report may add */
#define CAUSED_BY "Caused by: "

/* "java.io.EOFException", "OSError: text" */
static bool is_exception(const char *line)
{
    const size_t length = strcspn(line, " :");
    const bool is_error = length > 5 && !strncmp(line + length - 5, "Error", 5);
    const bool is_named = is_error || (length > 9 && !strncmp(line + length - 9, "Exception", 9));
    return is_named && line[length] != ' ';
}

static bool is_erlang_banner(const char *line)
{
    return *line == '=' && strstr(line, " REPORT==== ");
}

/* The length of "2026-12-29 10:00:00.123456+00:00 [error] <0.223.0>", which RabbitMQ repeats on each line of an entry.
 */
static size_t erlang_prefix(const char *line)
{
    const char *pid = isdigit((unsigned char)*line) ? strstr(line, "] <0.") : NULL;
    const char *end = pid ? strchr(pid, '>') : NULL;
    return end ? (size_t)(end + 1 - line) : 0;
}

/* Runs of blanks become one blank. */
static void append(struct log_entry *e, const char *separator, const char *text)
{
    text += strspn(text, " \t|");
    if (!*text || e->length + strlen(separator) + 1 >= sizeof e->text)
        return;
    e->length = (size_t)(stpcpy(e->text + e->length, separator) - e->text);
    for (; *text && e->length + 1 < sizeof e->text; text++) {
        if (*text != ' ' || text[1] != ' ')
            e->text[e->length++] = *text;
    }
    e->text[e->length] = '\0';
}

static void report_append(struct log_entry *e, const char *text)
{
    if (e->length < e->head + REPORT_LONGEST)
        append(e, " ", text);
}

/* Java prints the root cause last. Python prints it first, and the exception that ended the call last. */
static void exception_append(struct log_entry *e, const char *text)
{
    const bool is_first = !e->cause;
    if (!is_first && memmem(e->text, e->cause, text, strlen(text)))
        return;
    if (!is_first)
        e->text[e->length = e->cause] = '\0';
    append(e, is_first && e->text[e->length - 1] == ':' ? " " : ": ", text);
    if (is_first)
        e->cause = e->length;
}

/* Returns whether the line belongs to the unfinished entry. */
static bool entry_continue(struct log_entry *e, const char *line, const struct problem *problem)
{
    const size_t prefix = erlang_prefix(line);
    if (prefix && !strncmp(line, e->text, prefix)) {
        report_append(e, line + prefix);
        return true;
    }
    const bool is_indented = isspace((unsigned char)*line);
    if (problem->is_log || is_erlang_banner(line) || *e->text == '{')
        return false;
    if (is_erlang_banner(e->text) && (*line || e->length == e->head)) {
        report_append(e, line);
        return true;
    }
    if (e->problem.level == PROBLEM_NONE)
        return false;

    const bool is_cause = text_starts(line, CAUSED_BY);
    if (is_cause || is_exception(line)) {
        exception_append(e, is_cause ? line + strlen(CAUSED_BY) : line);
        return true;
    }
    const bool is_value = text_starts(line, "  | ") || text_starts(line, "  error="); /* hclog */
    if (is_value || (is_indented && !e->cause && e->text[e->head - 1] == ':'))
        report_append(e, line);
    /* The rest is a stack trace, unless it reports a problem of its own. */
    const bool is_of_dump = problem->level == PROBLEM_NONE && e->problem.level == PROBLEM_FATAL;
    return is_indented || !*line || is_of_dump || text_starts(line, "Traceback ") ||
           text_starts(line, "During handling ");
}

/* "=CRASH REPORT==== 29-Dec-2026::10:00:00 === text" becomes a line with a level. */
static void banner_replace(struct log_entry *e)
{
    const bool is_error =
        text_starts(e->text, "=ERROR") || text_starts(e->text, "=CRASH") || text_starts(e->text, "=SUPERVISOR");
    const char *level = is_error ? "[error]" : text_starts(e->text, "=WARNING") ? "[warn]" : "[info]";
    memmove(e->text + strlen(level), e->text + e->head, e->length - e->head + 1);
    memcpy(e->text, level, strlen(level));
}

void log_entry_end(struct log_entry *e, struct complaints *all)
{
    if (!e->length)
        return;
    if (is_erlang_banner(e->text))
        banner_replace(e);
    if (e->length > e->head)
        problem_read(e->text, &e->problem);
    complaints_see(all, e->origin.source, e->text, &e->problem, e->origin.at, e->origin.is_of_shutdown);
    e->length = 0;
}

void log_entry_feed(struct log_entry *e, struct complaints *all, const char *line, const struct problem *problem,
                    struct log_entry_origin origin)
{
    const bool is_soon = origin.at.time <= e->origin.at.time + ENTRY_TIME;
    if (e->length && is_soon && entry_continue(e, line, problem))
        return;

    log_entry_end(e, all);
    const bool is_plain = !problem->is_log && problem->level == PROBLEM_NONE && !is_erlang_banner(line);
    if (is_plain && (origin.may_be_data || !strchr(problem->message, ' ')))
        return;
    if (strlen(line) >= sizeof e->text) {
        complaints_see(all, origin.source, line, problem, origin.at, origin.is_of_shutdown);
        return;
    }
    e->origin = origin;
    e->problem = *problem;
    e->length = e->head = (size_t)(stpcpy(e->text, line) - e->text);
    e->cause = is_exception(line) ? e->length : 0;
}
