#include "log/problem.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "log/line.h"
#include "log/words.h"
#include "results/match.h"
#include "results/prefix.h"
#include "util/text.h"

#define DIGITS "0123456789"
#define LEVEL_WITHIN 5 /* words */
#define FAREWELL_LONGEST 48
#define COUNT(list) (sizeof(list) / sizeof *(list))

/* Informational lines mention timeouts and limits all the time, so they need one of these words. */
static bool names_failure(const char *text)
{
    static const char *const words[] = {"error:",    "failed",    "failure",  "refused", "cannot ",
                                        "can't ",    "unable to", "mismatch", "corrupt", "could not",
                                        "timed out", "denied",    "rejected", NULL};
    return text_mentions_any(text, words);
}

/* What stands before the time: Consul indents its lines, NATS writes "[4711] ", and etcd's library writes "raft". */
static const char *skip_prefix(const char *line)
{
    const char *text = line + strspn(line, " ");
    const size_t digits = *text == '[' ? strspn(text + 1, DIGITS) : 0;
    if (digits && !strncmp(text + 1 + digits, "] ", 2))
        return text + digits + 3;

    text += strspn(text, "abcdefghijklmnopqrstuvwxyz");
    return prefix_skip_time(text) ? text : line;
}

/* Redis: "4711:M 25 Dec 2026 10:00:00.123 # text", where '#' marks a warning. */
static bool read_redis(const char *line, struct problem *out)
{
    struct match m;
    if (!isdigit((unsigned char)*line) || !match_line("%N:%W %N %W %N %W {%A}", line, &m) || m.message.length < 3)
        return false;
    if (!strchr(".-*#", *m.message.at) || m.message.at[1] != ' ')
        return false;

    out->is_log = true;
    out->level = *m.message.at == '#' ? PROBLEM_WARNING : PROBLEM_NONE;
    snprintf(out->message, sizeof out->message, "%s", m.message.at + 2);
    return true;
}

/* "java.io.IOException: text", "OSError: text" */
static bool is_exception(const char *text)
{
    const size_t name = strcspn(text, " :");
    const bool is_error = name > 5 && !strncmp(text + name - 5, "Error", 5);
    return text[name] == ':' && (is_error || (name >= 9 && !strncmp(text + name - 9, "Exception", 9)));
}

/* What programs and runtimes print without a logger, mostly when they give up. */
static enum problem_level level_of_plain(const char *text)
{
    static const char *const fatal[] = {"panic: ",
                                        "fatal error: ",
                                        "fatal: ",
                                        "error: ",
                                        "error starting",
                                        "terminate called",
                                        "Exception in thread \"main\""};
    for (size_t i = 0; i < COUNT(fatal); i++) {
        if (!strncasecmp(text, fatal[i], strlen(fatal[i])))
            return PROBLEM_FATAL;
    }
    if (log_begins_go_dump(text))
        return PROBLEM_FATAL;
    if (strstr(text, "' panicked at ") || (strstr(text, ": Assertion ") && strstr(text, " failed")))
        return PROBLEM_FATAL;
    if (is_exception(text) || !strncasecmp(text, "error ", 6) || strstr(text, ": error: "))
        return PROBLEM_ERROR;
    if (!strncasecmp(text, "warning: ", 9))
        return PROBLEM_WARNING;

    const bool is_sentence = strchr(text, ' ') && !strstr(text, "(0x") && !strstr(text, "({0x");
    return is_sentence && log_sounds_wrong(text) && !log_is_tally(text) ? PROBLEM_SUSPECT : PROBLEM_NONE;
}

/* An indented line belongs to a stack trace or a usage text, except for a line of a Go test. */
static void read_plain(const char *line, struct problem *out)
{
    static const char *const prefixes[] = {"==> ", "Caused by: "};
    struct match m;
    if (isspace((unsigned char)*line)) {
        if (!match_line(" %F:%L: {%A}", line, &m) || m.file.length < 3 ||
            strncmp(m.file.at + m.file.length - 3, ".go", 3) != 0)
            return;
        line = m.message.at;
    }
    if (!strncmp(line, "--- ", 4) || !strncmp(line, "=== ", 4)) /* the test runner's own lines */
        return;

    for (size_t i = 0; i < COUNT(prefixes); i++) {
        if (!strncmp(line, prefixes[i], strlen(prefixes[i])))
            line += strlen(prefixes[i]);
    }
    out->level = level_of_plain(line);
    if (!strncasecmp(line, "error: ", 7) && line[7])
        line += 7;
    snprintf(out->message, sizeof out->message, "%s", line);
}

/* Formats without a known time have a level in capitals among their first words: "[main] WARN org.a.Server - text". */
static bool read_untimed(const char *line, struct log_line *log)
{
    static const char *const levels[] = {"TRACE", "DEBUG", "INFO", "WARN", "WARNING", "ERROR", "FATAL", "CRITICAL"};
    char timed[sizeof log->message + 16];
    const char *word = line;
    for (int n = 0; n < LEVEL_WITHIN && *word && !isspace((unsigned char)*line); n++) {
        const size_t length = strcspn(word, " []|");
        for (size_t i = 0; i < COUNT(levels); i++) {
            if (strlen(levels[i]) != length || strncmp(word, levels[i], length) != 0)
                continue;
            snprintf(timed, sizeof timed, "00:00:00 %.*s", (int)sizeof log->message, word);
            return log_read_all(timed, log) != LOG_NONE;
        }
        word += length + strspn(word + length, " []|");
    }
    return false;
}

static enum problem_level level_of_log(const struct log_line *log)
{
    switch (log->level) {
    case LOG_FATAL: return PROBLEM_FATAL;
    case LOG_ERROR: return PROBLEM_ERROR;
    case LOG_UNKNOWN: return level_of_plain(log->message);
    default: break;
    }
    if (log->is_warning)
        return PROBLEM_WARNING;
    return names_failure(log->message) ? PROBLEM_SUSPECT : PROBLEM_NONE;
}

void problem_read(const char *line, struct problem *out)
{
    struct log_line log;
    out->level = PROBLEM_NONE;
    out->is_log = false;
    out->message[0] = '\0';
    if (!*line || read_redis(line, out))
        return;

    if (log_read_all(skip_prefix(line), &log) == LOG_NONE && !read_untimed(line, &log)) {
        read_plain(line, out);
        return;
    }
    out->is_log = true;
    out->level = log.message[0] ? level_of_log(&log) : PROBLEM_NONE;
    memcpy(out->message, log.message, sizeof out->message);
}

bool problem_is_farewell(const char *message)
{
    static const char *const words[] = {"exit",        "shutting down", "shutdown", "aborting",
                                        "terminating", "stopping",      NULL};
    return strlen(message) < FAREWELL_LONGEST && !strchr(message, ':') && text_mentions_any(message, words);
}
