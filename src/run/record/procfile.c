#include "record/procfile.h"

#include <ctype.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "trace/spool.h"
#include "util/text.h"
#include "util/textfile.h"

#define PORT_FIRST 5000
#define PORT_STEP 100
#define WARNINGS_MOST 5

void node_list_fini(struct node_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        free(l->item[i].name);
        free(l->item[i].command);
    }
    free(l->item);
    *l = (struct node_list){NULL, 0};
}

/* Names end up in event names (n2@4711), shell words and file names. */
static bool name_is_good(const char *name, size_t length)
{
    if (!length || length >= SPOOL_NAME)
        return false;
    for (size_t i = 0; i < length; i++)
        if (!isalnum((unsigned char)name[i]) && !strchr("_-.", name[i]))
            return false;
    return true;
}

static bool name_is_taken(const struct node_list *l, const char *name, size_t length)
{
    for (size_t i = 0; i < l->count; i++)
        if (strlen(l->item[i].name) == length && !memcmp(l->item[i].name, name, length))
            return true;
    return false;
}

/* Returns the command, and the length of the name before it. NULL: the text has another form. */
static const char *command_find(const char *text, char separator, size_t *length)
{
    const char *at = strchr(text, separator);
    const char *command = at ? at + 1 + strspn(at + 1, " \t") : "";
    *length = at ? (size_t)(at - text) : 0;
    while (*length && isblank((unsigned char)text[*length - 1]))
        --*length;
    return *command && name_is_good(text, *length) ? command : NULL;
}

bool node_list_add(struct node_list *l, const char *text, char separator, struct drd_error *e)
{
    size_t length;
    const char *command = command_find(text, separator, &length);
    if (!command)
        return error_set(e, DRD_EXIT_USAGE,
                         "%.60s: invalid node; expected NAME%c%sCOMMAND, where NAME has only letters, digits and _ - .",
                         text, separator, separator == ':' ? " " : "");
    if (name_is_taken(l, text, length))
        return error_set(e, DRD_EXIT_USAGE, "%.*s: duplicate node name", (int)length, text);
    if (l->count + 1 >= SPOOL_NODES)
        return error_set(e, DRD_EXIT_USAGE, "more than %d nodes", SPOOL_NODES - 1);
    struct recorder_node *item = realloc(l->item, (l->count + 1) * sizeof *item);
    if (!item)
        return error_set(e, DRD_EXIT_CANNOT, "out of memory");
    l->item = item;
    item[l->count] = (struct recorder_node){.name = strndup(text, length), .command = strdup(command)};
    return (item[l->count].name && item[l->count++].command) || error_set(e, DRD_EXIT_CANNOT, "out of memory");
}

/* Without `warn`, a line of another form is an error. */
static bool lines_read(struct node_list *l, const char *path, void (*warn)(const char *text), struct drd_error *e)
{
    char *text = textfile_read(path, DRD_EXIT_FATAL, e), *rest = text, *line;
    size_t number = 0, skipped = 0, before = l->count;
    bool ok = text != NULL;
    while (ok && (line = strsep(&rest, "\n"))) {
        number++;
        for (size_t n = strlen(line); n && isspace((unsigned char)line[n - 1]); n--)
            line[n - 1] = 0;
        line += strspn(line, " \t");
        if (!*line || *line == '#')
            continue;
        if (warn && !command_find(line, ':', &(size_t){0})) {
            char warning[PATH_MAX];
            snprintf(warning, sizeof warning, "%s, line %zu is skipped: expected NAME: COMMAND", path, number);
            if (++skipped <= WARNINGS_MOST)
                warn(warning);
            continue;
        }
        ok = node_list_add(l, line, ':', e) || error_wrap(e, "%s, line %zu", path, number);
    }
    if (ok && l->count == before)
        ok = error_set(e, DRD_EXIT_USAGE, "%s: defines no node; expected lines such as \"name: command\"", path);
    free(text);
    return ok;
}

bool command_builds(const char *command, bool any)
{
    static const char *const runner[] = {"go run ", "cargo run", "mvn ", "./mvnw ", "gradle ", "./gradlew ", NULL};
    static const char *const compiler[] = {"go run", "go build", "go install", "cargo build", "mvnw ", "gradlew ",
                                           "javac ", "cc ", "gcc ", "c++ ", "g++ ", NULL};
    return text_starts_any(command, runner) || (any && text_starts_any(command, compiler));
}

static void warning_ignore(const char *text)
{
    (void)text;
}

static bool has_program(const char *directory, const char *command)
{
    char path[PATH_MAX];
    const int length = snprintf(path, sizeof path, "%s/%.*s", directory, (int)strcspn(command, " \t"), command);
    return length < PATH_MAX && !access(path, X_OK);
}

/* foreman runs the lines in the Procfile's directory, and goreman in the current one. */
static void directory_choose(struct procfile *p, const char *path)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof copy, "%s", path);
    const char *own = dirname(copy);
    const char *first = p->lines.item->command;
    snprintf(p->directory, sizeof p->directory, "%s", has_program(".", first) && !has_program(own, first) ? "." : own);
}

bool procfile_open(struct procfile *p, const char *path, void (*warn)(const char *text), struct drd_error *e)
{
    if (!lines_read(&p->lines, path, warn ? warn : warning_ignore, e))
        return false;
    if (p->lines.count > PROCFILE_NODES)
        return error_set(e, DRD_EXIT_USAGE, "%s: a service may have at most %d lines", path, PROCFILE_NODES);
    if (p->lines.count == 1 && !strcmp(p->lines.item->name, PROCFILE_RELEASE))
        return error_set(e, DRD_EXIT_USAGE, "%s: has only a release line; add a line for each node", path);

    directory_choose(p, path);
    return true;
}

long procfile_port(const struct procfile *p, const struct recorder_node *line)
{
    const char *given = getenv("PORT");
    const long first = given ? strtol(given, NULL, 10) : 0;
    return (first > 0 && first <= UINT16_MAX ? first : PORT_FIRST) + PORT_STEP * (line - p->lines.item);
}

bool procfile_read(struct node_list *l, const char *path, void (*warn)(const char *text), struct drd_error *e)
{
    const size_t first = l->count;
    if (!lines_read(l, path, NULL, e))
        return false;

    struct procfile p = {.lines = {l->item + first, l->count - first}};
    directory_choose(&p, path);
    if (!dotenv_export(p.directory, warn, e)) /* It may set the first port. */
        return false;
    for (size_t i = 0; i < p.lines.count; i++)
        p.lines.item[i].port = procfile_port(&p, &p.lines.item[i]);
    return true;
}
