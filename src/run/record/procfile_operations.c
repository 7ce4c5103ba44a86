#include "record/procfile_operations.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

#define BLANKS " \t"

/* NULL: a quote or a parenthesis has no end. */
static const char *value_skip(const char *at)
{
    char quote = 0;
    unsigned depth = 0;
    for (; *at; at++) {
        if (*at == '\\' && quote != '\'' && at[1])
            at++;
        else if (*at == quote)
            quote = 0;
        else if (quote)
            continue;
        else if (strchr("'\"`", *at))
            quote = *at;
        else if (*at == '(')
            depth++;
        else if (*at == ')' && depth)
            depth--;
        else if (!depth && strchr(BLANKS ";&|<>", *at))
            break;
    }
    return quote || depth ? NULL : at;
}

const char *procfile_assignment_skip(const char *text)
{
    const char *at = text;
    while (isalnum((unsigned char)*at) || *at == '_')
        at++;
    const bool has_name = at > text && !isdigit((unsigned char)*text);
    at = has_name && *at == '=' ? value_skip(at + 1) : NULL;
    if (!at)
        return NULL;
    at += strspn(at, BLANKS);
    return *at == '#' ? at + strlen(at) : at;
}

static bool has_only_assignments(const char *text)
{
    while (text && *text)
        text = procfile_assignment_skip(text);
    return text != NULL;
}

static struct recorder_node *line_find(const struct node_list *lines, const char *name)
{
    for (size_t i = 0; i < lines->count; i++) {
        if (text_is(lines->item[i].name, name))
            return &lines->item[i];
    }
    return NULL;
}

static char *line_take(struct node_list *lines, struct recorder_node *line)
{
    char *command = line->command;
    free(line->name);
    lines->count--;
    memmove(line, line + 1, (size_t)(lines->item + lines->count - line) * sizeof *line);
    return command;
}

struct procfile_operations procfile_operations_take(struct node_list *lines)
{
    struct procfile_operations o = {0};
    if (line_find(lines, "leave") && line_find(lines, "join")) {
        o.leave = line_take(lines, line_find(lines, "leave"));
        o.join = line_take(lines, line_find(lines, "join"));
    }
    struct recorder_node *upgrade = line_find(lines, "upgrade");
    if (upgrade && has_only_assignments(upgrade->command))
        o.upgrade = line_take(lines, upgrade);
    return o;
}
