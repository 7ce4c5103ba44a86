#include "log/line.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "results/match.h"
#include "results/prefix.h"
#include "util/text.h"

#define LEVEL_WITHIN 120 /* bytes of a line in which its level stands */

static const struct {
    const char *word;
    enum log_level level;
} levels[] = {
    {"trace", LOG_HARMLESS}, {"trc", LOG_HARMLESS},     {"debug", LOG_HARMLESS},   {"dbg", LOG_HARMLESS},
    {"info", LOG_HARMLESS},  {"inf", LOG_HARMLESS},     {"notice", LOG_HARMLESS},  {"warn", LOG_HARMLESS},
    {"wrn", LOG_HARMLESS},   {"warning", LOG_HARMLESS}, {"verbose", LOG_HARMLESS}, {"error", LOG_ERROR},
    {"err", LOG_ERROR},      {"severe", LOG_ERROR},     {"fatal", LOG_FATAL},      {"ftl", LOG_FATAL},
    {"crit", LOG_FATAL},     {"critical", LOG_FATAL},   {"panic", LOG_FATAL},      {"dpanic", LOG_FATAL},
    {"alert", LOG_FATAL},    {"emerg", LOG_FATAL},      {"emergency", LOG_FATAL},  {"pnc", LOG_FATAL},
};

static enum log_level level_of(const char *word, size_t length)
{
    if (length == 2 && isdigit((unsigned char)word[0]) && word[1] == '0') /* pino and bunyan: 10 trace ... 60 fatal */
        return word[0] == '6' ? LOG_FATAL : word[0] == '5' ? LOG_ERROR : LOG_HARMLESS;
    for (size_t i = 0; i < sizeof levels / sizeof *levels; i++) {
        if (strlen(levels[i].word) == length && !strncasecmp(levels[i].word, word, length))
            return levels[i].level;
    }
    return LOG_NONE;
}

static bool is_warning(const char *word, size_t length)
{
    return length && (*word == 'w' || *word == 'W' || (length == 2 && *word == '4'));
}

/* ---- key and value: JSON and logfmt ---- */

/* The value of "key": in JSON, or of key= in logfmt, without quotes and with its escapes resolved as far as people need
 * it. */
static bool value_of(const char *line, const char *key, bool json, char *out, size_t size)
{
    char wanted[40];
    size_t used = 0;
    snprintf(wanted, sizeof wanted, json ? "\"%s\":" : "%s=", key);
    const char *p = line;
    while ((p = strstr(p, wanted)) && !json && p > line && p[-1] != ' ' && p[-1] != '\t')
        p++;
    if (!p)
        return false;
    p += strlen(wanted);
    p += strspn(p, " ");
    bool is_quoted = *p == '"';
    for (p += is_quoted; *p && used + 1 < size; p++) {
        if (is_quoted ? *p == '"' : strchr(json ? ",} " : " ", *p) != NULL)
            break;
        if (is_quoted && *p == '\\' && p[1])
            p++, out[used++] = *p == 'n' || *p == 't' ? ' ' : *p;
        else
            out[used++] = *p;
    }
    out[used] = '\0';
    return used > 0;
}

static bool first_value(const char *line, const char *const *keys, bool json, char *out, size_t size)
{
    for (; *keys; keys++) {
        if (value_of(line, *keys, json, out, size))
            return true;
    }
    return false;
}

static void read_caller(const char *caller, struct log_line *out)
{
    struct match m;
    if (!match_line("%F:%L", caller, &m))
        return;
    snprintf(out->file, sizeof out->file, "%.*s", (int)m.file.length, m.file.at);
    out->line = m.line;
}

static bool read_fields(const char *line, struct log_line *out)
{
    static const char *const level[] = {"level", "lvl", "severity", "levelname", "log.level", "@level", "L", NULL};
    static const char *const message[] = {"msg", "message", "@message", "event", "M", "fields", NULL};
    static const char *const error[] = {"error", "err", "exception", "cause", NULL};
    static const char *const caller[] = {"caller", "source", "C", "file", "@caller", NULL};
    const bool json = *line == '{';
    char word[256], why[256] = "";
    if (!first_value(line, level, json, word, sizeof word) || !(out->level = level_of(word, strlen(word))))
        return false;
    out->is_warning = is_warning(word, strlen(word));
    first_value(line, message, json, out->message, sizeof out->message);
    bool has_error = first_value(line, error, json, why, sizeof why);
    if (has_error && *why == '{') /* an object: its message */
        has_error = value_of(strstr(line, why), "message", json, why, sizeof why);
    has_error = has_error && !strstr(out->message, why);
    if (has_error)
        text_appendf(out->message, sizeof out->message, "%s%s", *out->message ? ": " : "", why);
    if (first_value(line, caller, json, word, sizeof word))
        read_caller(word, out);
    return true;
}

/* ---- a time, a level, and text ---- */

static bool is_edge(char c)
{
    return !text_is_in_word(c) && c != '/' && c != '-';
}

/* A level as a word of its own: upper case, in brackets, or with ':' or '=' behind it. Returns what follows it. */
static const char *find_level(const char *text, struct log_line *out)
{
    for (const char *p = text; *p && p - text < LEVEL_WITHIN; p++) {
        size_t length = 0;
        if ((p > text && !is_edge(p[-1])) || !isalpha((unsigned char)*p))
            continue;
        while (isalpha((unsigned char)p[length]))
            length++;
        bool is_marked =
            isupper((unsigned char)p[length - 1]) || (p > text && strchr("[<(|", p[-1])) || p[length] == ':';
        bool is_first = p == text;
        if (is_edge(p[length]) && (is_marked || is_first) && (out->level = level_of(p, length))) {
            out->is_warning = is_warning(p, length);
            return p + length;
        }
        p += length - 1;
    }
    return NULL;
}

/* What stands between level and text: brackets, dashes, "[main]", "kv.raft:". */
static const char *skip_names(const char *p)
{
    for (;;) {
        p += strspn(p, " \t]>)|:-");
        const char *end = *p == '[' ? strchr(p, ']') : NULL;
        if (!end || end - p > 80)
            return p;
        p = end + 1;
    }
}

static void take_text(const char *text, struct log_line *out)
{
    struct match m;
    if (out->level == LOG_HARMLESS && !out->reads_all)
        return;
    if (match_line("%N --- [%A] %W ~: {%A}", text, &m)) /* Spring Boot: process, thread, class */
        text = m.message.at;
    if (match_line("%W] {%A}", text, &m) || match_line("%W - {%A}", text, &m)) /* a module, a class */
        text = m.message.at;
    if (match_line("%F:%L: {%A}", text, &m) || match_line("%F:%L] {%A}", text, &m) ||
        match_line("%F:%L {%A}", text, &m)) {
        snprintf(out->file, sizeof out->file, "%.*s", (int)m.file.length, m.file.at);
        out->line = m.line;
        text = m.message.at;
    }
    snprintf(out->message, sizeof out->message, "%s", text);
}

/* glog and klog: "F1223 13:29:01.786227    4550 main.go:147] text" */
static bool read_glog(const char *line, struct log_line *out)
{
    struct match m;
    if (!*line || !strchr("IWEF", *line) || strspn(line + 1, "0123456789") != 4 ||
        !match_line("%W %W %N %F:%L] {%A}", line, &m))
        return false;
    out->level = *line == 'F' ? LOG_FATAL : *line == 'E' ? LOG_ERROR : LOG_HARMLESS;
    out->is_warning = *line == 'W';
    snprintf(out->file, sizeof out->file, "%.*s", (int)m.file.length, m.file.at);
    out->line = m.line;
    snprintf(out->message, sizeof out->message, "%s", m.message.at);
    return true;
}

/* "[error] text", "ERROR:root:text", "INFO kvd: text": no time, and the level comes first. */
static bool read_bare(const char *line, struct log_line *out)
{
    struct match m, place;
    size_t length = 0;
    const char *word = line + (*line == '[' || *line == '<');
    while (isalpha((unsigned char)word[length]))
        length++;
    const char after = word[length];
    enum log_level level = level_of(word, length);
    if (!level)
        return false;
    const char *text = NULL;
    if (word > line) {
        if (after == ']' || after == '>')
            text = word + length + 1 + strspn(word + length + 1, " ");
    } else if (after == ':') { /* Python's, and not "ERROR:log.c:12:f: assertion failed" of GLib */
        bool is_named = word[length + 1] != ' ' && match_line("%W:%W:{%A}", line, &m);
        if (is_named && !match_line("%W:%F:%L:%A", line, &place))
            text = m.message.at;
        else if (!strncmp(word, "SEVERE", length)) /* java.util.logging; who calls it so is no test runner */
            text = word + length + 1 + strspn(word + length + 1, " ");
    } else if (after == ' ' && isupper((unsigned char)*word) && isupper((unsigned char)word[1])) {
        if (match_line("%W %W: {%A}", line, &m) || match_line("%W %W:%F:%L {%A}", line, &m)) /* the second: pytest's */
            text = m.message.at;
    }
    if (!text)
        return false;
    out->level = level;
    out->is_warning = is_warning(word, length);
    take_text(text, out);
    return true;
}

/* "2026-12-23 10:11:12.013000 E | rafthttp: text": etcd before 3.4 */
static const char *capnslog_level(const char *letter, struct log_line *out)
{
    static const char letters[] = "TDINWEC";
    static const enum log_level of[] = {LOG_HARMLESS, LOG_HARMLESS, LOG_HARMLESS, LOG_HARMLESS,
                                        LOG_HARMLESS, LOG_ERROR,    LOG_FATAL};
    const char *at = strchr(letters, *letter);
    if (!at || !*at)
        return NULL;
    out->level = of[at - letters];
    out->is_warning = *letter == 'W';
    return letter + 4;
}

static enum log_level read_line(const char *line, bool reads_all, struct log_line *out)
{
    const char *inner = prefix_skip_time(line); /* CI puts a time in front of a log's own */
    if (inner && read_line(inner, reads_all, out) != LOG_NONE && out->level != LOG_UNKNOWN)
        return out->level;
    *out = (struct log_line){.level = LOG_NONE, .reads_all = reads_all};
    bool has_fields = *line == '{' || strstr(line, "level=") || strstr(line, "lvl=");
    if ((has_fields && read_fields(line, out)) || read_glog(line, out) || read_bare(line, out))
        return out->level;
    const char *start =
        *line == '[' && strstr(line, "] ") && !isdigit((unsigned char)line[1]) ? strstr(line, "] ") + 2 : line;
    const char *rest = prefix_time_end(start); /* "[n1] 2026/12/23 ...": Go's log.New has a prefix */
    if (!rest)
        return LOG_NONE;
    const char *text = rest[0] == ' ' && rest[1] && !strncmp(rest + 2, " | ", 3) ? capnslog_level(rest + 1, out) : NULL;
    if (!text)
        text = find_level(rest, out);
    bool is_go_panic = text && !strncmp(text, ": ", 2) && text - rest > 5 && !strncmp(text - 5, "panic", 5);
    if (!text || is_go_panic) { /* the runtime's own line, and no level */
        text = NULL;
        out->level = LOG_UNKNOWN;
    }
    take_text(skip_names(text ? text : rest), out);
    return out->level;
}

enum log_level log_read(const char *line, struct log_line *out)
{
    return read_line(line, false, out);
}

enum log_level log_read_all(const char *line, struct log_line *out)
{
    return read_line(line, true, out);
}
