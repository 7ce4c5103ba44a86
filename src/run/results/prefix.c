#include "results/prefix.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <jansson.h>

#include "results/lines.h"

#define LAYERS 4 /* a collector may pass on what another has collected */

static const char *skip_number(const char *p, size_t digits)
{
    size_t length = strspn(p, "0123456789");
    return length == digits ? p + length : NULL;
}

const char *prefix_time_end(const char *p)
{
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    char month[4] = {0};
    const char *clock = p + (*p == '[' || *p == '(');
    bool is_date =
        strspn(clock, "0123456789") == 4 && clock[4] && strchr("-/.", clock[4]) && isdigit((unsigned char)clock[5]);
    if (is_date) {
        clock += strspn(clock, "0123456789-/.");
        if (*clock != 'T' && *clock != ' ' && *clock != '_')
            return NULL;
        clock++;
    } else if (strlen(clock) >= 15 && memcpy(month, clock, 3) && strstr(months, month) && clock[3] == ' ') {
        clock += 4 + strspn(clock + 4, " 0123456789");
        clock -= 2;
        while (clock > p && isdigit((unsigned char)clock[-1]))
            clock--;
    }
    const char *rest = skip_number(clock, 2);
    if (!rest || *rest != ':' || !(rest = skip_number(rest + 1, 2)) || *rest != ':' || !skip_number(rest + 1, 2))
        return NULL;
    rest += 3;
    rest += strspn(rest, "0123456789.,Z+:-");
    return rest;
}

const char *prefix_skip_time(const char *line)
{
    const char *rest = prefix_time_end(line);
    if (rest && *line == '[' && *rest == ']')
        rest++;
    if (!rest || (*rest && *rest != ' '))
        return NULL;
    return rest + (*rest == ' ');
}

static void take_name(char *name, size_t size, const char *from, size_t length)
{
    snprintf(name, size, "%.*s", (int)length, from);
}

/* Behind a word of letters, digits and some signs; NULL: there is none. */
static const char *skip_word(const char *p, const char *signs)
{
    const char *start = p;
    while (isalnum((unsigned char)*p) || (*p && strchr(signs, *p)))
        p++;
    return p > start ? p : NULL;
}

/* "2: text", as ctest -V writes; "node1  | text" and "10:02:03 web.1 | text" of docker compose and foreman. */
static const char *skip_service(const char *line, char *name, size_t size)
{
    const char *p = line;
    size_t digits = strspn(p, "0123456789");
    if (digits && digits < 6 && p[digits] == ':' && p[digits + 1] == ' ') {
        take_name(name, size, line, digits);
        return p + digits + 2;
    }
    if (digits == 2 && p[2] == ':' && strlen(p) > 9 && p[8] == ' ')
        p += 9;
    const char *end =
        isalpha((unsigned char)*p) ? skip_word(p, "._-") : NULL; /* a letter alone is a level of etcd's logs */
    const char *rest = end ? end + strspn(end, " ") : NULL;
    bool is_named = end && end - p > 1 && (size_t)(end - p) < size && *rest == '|' && (!rest[1] || rest[1] == ' ');
    if (!is_named || !strcmp(rest, "| FAIL |")) /* a verdict of Robot Framework */
        return NULL;
    take_name(name, size, p, (size_t)(end - p));
    return rest + 1 + (rest[1] == ' ');
}

/* "[pod/kv-0/kv] text": kubectl logs --prefix */
static const char *skip_pod(const char *line, char *name, size_t size)
{
    const char *end = strncmp(line, "[pod/", 5) ? NULL : strchr(line, ']');
    if (!end || (end[1] && end[1] != ' '))
        return NULL;
    take_name(name, size, line + 5, (size_t)(end - line - 5));
    return end + 1 + (end[1] == ' ');
}

/* "<3>text": how programs tell systemd their level, and syslog with a time behind it. "<3> expected but was" is none.
 */
static const char *skip_priority(const char *line)
{
    size_t digits = *line == '<' ? strspn(line + 1, "0123456789") : 0;
    if (!digits || digits > 3 || line[1 + digits] != '>')
        return NULL;
    const char *rest = line + digits + 2;
    if (digits > 1 || line[1] > '7')
        return prefix_skip_time(rest) || !strncmp(rest, "1 ", 2) ? rest : NULL;
    bool is_text = !*rest || (rest[0] == ' ' && rest[1] != ' ');
    return is_text ? NULL : rest;
}

/* The times that journalctl writes beside the usual ones: "[ 1234.567890] ", "Thu 2026-12-24 10:00:01 UTC ". */
static const char *skip_time(const char *line)
{
    const char *rest = prefix_skip_time(line);
    if (rest)
        return rest;
    const char *end = *line == '[' ? skip_word(line + 1 + strspn(line + 1, " "), ".") : NULL;
    if (end && *end == ']' && isdigit((unsigned char)end[-1]) && end[1] == ' ')
        return end + 2;
    bool has_day =
        isupper((unsigned char)*line) && strlen(line) > 4 && line[3] == ' ' && isdigit((unsigned char)line[4]);
    rest = has_day ? prefix_skip_time(line + 4) : NULL;
    end = rest ? skip_word(rest, "+-") : NULL; /* the zone */
    return end && *end == ' ' ? end + 1 : NULL;
}

/* "host kv[4112]: text", behind the time. */
static const char *skip_tag(const char *p, char *name, size_t size)
{
    const char *host = skip_word(p, "._-");
    const char *tag = host && *host == ' ' ? host + 1 : NULL;
    const char *end = tag ? skip_word(tag, "._-/@()+") : NULL;
    size_t digits = end && *end == '[' ? strspn(end + 1, "0123456789") : 0;
    if (!digits || end[digits + 1] != ']' || end[digits + 2] != ':')
        return NULL;
    end += digits + 3;
    if (*end && *end != ' ')
        return NULL;
    take_name(name, size, tag, (size_t)(end - 1 - tag));
    return end + (*end == ' ');
}

/* RFC 5424, behind the priority: "1 2026-12-24T10:00:01.123Z host kv 4112 - - text" */
static const char *skip_syslog(const char *line, char *name, size_t size)
{
    const char *p = strncmp(line, "1 ", 2) ? NULL : prefix_skip_time(line + 2);
    const char *program = NULL;
    for (int word = 0; p && word < 4; word++) {
        if (word == 1)
            program = p;
        p += strcspn(p, " ");
        p = *p ? p + 1 : NULL;
    }
    if (!p)
        return NULL;
    take_name(name, size, program, strcspn(program, " "));
    const char *end = *p == '[' ? strchr(p, ']') : *p == '-' ? p : NULL;
    return end ? end + 1 + (end[1] == ' ') : p;
}

/* "stderr F text" of the files of Kubernetes, "01O text" of GitLab, behind the time. */
static const char *skip_stream(const char *p)
{
    bool is_file = !strncmp(p, "stdout ", 7) || !strncmp(p, "stderr ", 7);
    if (is_file && (p[7] == 'F' || p[7] == 'P') && (!p[8] || p[8] == ' '))
        return p + 8 + (p[8] == ' ');
    bool is_gitlab = isxdigit((unsigned char)p[0]) && isxdigit((unsigned char)p[1]) && (p[2] == 'O' || p[2] == 'E');
    return is_gitlab && (!p[3] || p[3] == ' ' || p[3] == '+') ? p + 3 + (p[3] != '\0') : NULL;
}

static const char *skip_writer(const char *line, char *name, size_t size)
{
    const char *rest = skip_service(line, name, size);
    return rest ? rest : skip_pod(line, name, size);
}

static const char *skip_one(const char *line, char *name, size_t size)
{
    const char *rest = skip_writer(line, name, size);
    if (rest)
        return rest;
    const char *priority = skip_priority(line);
    if (priority) {
        rest = skip_syslog(priority, name, size);
        return rest ? rest : priority;
    }
    const char *behind = skip_time(line);
    if (!behind)
        return NULL;
    rest = skip_stream(behind);
    if (!rest)
        rest = skip_tag(behind, name, size);
    return rest ? rest : skip_writer(behind, name, size); /* the time is of the CI system */
}

const char *prefix_skip(const char *line, char *name, size_t size)
{
    *name = '\0';
    if (!isalnum((unsigned char)*line) && !strchr("[<(", *line)) /* most lines have none */
        return line;
    for (int layer = 0; layer < LAYERS; layer++) {
        const char *rest = skip_one(line, name, size);
        if (!rest)
            break;
        line = rest;
    }
    return line;
}

const char *prefix_bracket(const char *line, char *name, size_t size)
{
    static const char *const verdicts[] = {"ok",   "pass",    "passed", "fail", "failed",
                                           "skip", "skipped", "run",    "done", "exception"};
    const char *end = *line == '[' && isalnum((unsigned char)line[1]) ? skip_word(line + 1, "._-#") : NULL;
    if (!end || *end != ']' || (end[1] && end[1] != ' '))
        return NULL;
    take_name(name, size, line + 1, (size_t)(end - line - 1));
    for (size_t i = 0; i < sizeof verdicts / sizeof *verdicts; i++) {
        if (!strcasecmp(name, verdicts[i]))
            return NULL;
    }
    return end + 1 + (end[1] == ' ');
}

const char *prefix_unwrap(const char *line, char *out, size_t out_size, char *name, size_t size)
{
    static const struct {
        const char *mark, *text, *name;
    } known[] = {{"\"Action\":", "Output", "Test"},
                 {"\"MESSAGE\"", "MESSAGE", "SYSLOG_IDENTIFIER"},
                 {"\"log\":", "log", "container_name"}};
    size_t i = 0;
    if (strncmp(line, "{\"", 2) != 0)
        return NULL;
    while (i < sizeof known / sizeof *known && !strstr(line, known[i].mark))
        i++;
    if (i == sizeof known / sizeof *known)
        return NULL;
    json_t *whole = json_loads(line, 0, NULL);
    const char *text = json_string_value(json_object_get(whole, known[i].text));
    const char *writer = json_string_value(json_object_get(whole, known[i].name));
    bool is_event = text || json_string_value(json_object_get(whole, "Action"));
    snprintf(out, out_size, "%.*s", text ? (int)strcspn(text, "\n") : 0, text ? text : "");
    snprintf(name, size, "%s", writer ? writer : "");
    json_decref(whole);
    lines_clean(out);
    return is_event ? out : NULL;
}
