/* The file .env beside a Procfile: lines NAME=VALUE or NAME: VALUE, with quotes, comments and earlier variables as in a
 * shell. */
#include "record/procfile.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define BLANKS " \t"

/* Returns the end of the reference. One to an unset variable stays as it is, since passwords have dollar signs. */
static const char *variable_expand(const char *dollar, FILE *out)
{
    const bool has_braces = dollar[1] == '{';
    const char *start = dollar + 1 + has_braces;
    const size_t length = strspn(start, NAME_CHARACTERS);
    char *name = xstrndup(start, length);
    const char *value = !has_braces || start[length] == '}' ? getenv(name) : NULL;
    free(name);
    fputs(value ? value : "$", out);
    return value ? start + length + has_braces : dollar + 1;
}

static bool ends_unquoted(const char *at)
{
    const char *next = at + strspn(at, BLANKS);
    return !*next || *next == '\n' || (next > at && *next == '#');
}

/* As in foreman, a quote is part of the value if a later one ends the line: "{"a":1}". */
static bool is_closing(const char *quote)
{
    if (ends_unquoted(quote + 1))
        return true;
    for (const char *at = quote + 1; *at && *at != '\n'; at++) {
        if (*at == *quote && ends_unquoted(at + 1))
            return false;
    }
    return true;
}

static bool ends_value(const char *at, int quote)
{
    if (!quote)
        return ends_unquoted(at);
    return !*at || (*at == quote && is_closing(at));
}

/* Returns the end of the value, or NULL if its quote has none. */
static const char *value_read(const char *at, FILE *out)
{
    if (!ends_unquoted(at))
        at += strspn(at, BLANKS);
    const int quote = *at == '"' || *at == '\'' ? *at++ : 0;
    while (!ends_value(at, quote)) {
        if (*at == '$' && quote != '\'') {
            at = variable_expand(at, out);
        } else if (*at == '\\' && quote == '"' && at[1]) {
            fputc(at[1] == 'n' ? '\n' : at[1], out);
            at += 2;
        } else {
            fputc(*at++, out);
        }
    }
    return quote && !*at ? NULL : at;
}

/* Returns where the next line begins. A line of another form sets nothing, as in foreman. */
static const char *line_export(const char *at, struct drd_error *e)
{
    at += strspn(at, BLANKS "\n");
    const size_t keyword = strlen("export");
    if (text_starts(at, "export") && strspn(at + keyword, BLANKS))
        at += keyword + strspn(at + keyword, BLANKS);
    const size_t length = strspn(at, NAME_CHARACTERS);
    const char *equals = at + length + strspn(at + length, BLANKS);
    if (length && (*equals == '=' || *equals == ':')) {
        char *name = xstrndup(at, length);
        char *value = NULL;
        size_t size;
        FILE *out = xopen_memstream(&value, &size);
        at = value_read(equals + 1, out);
        fclose(out);
        if (at)
            setenv(name, value, 1);
        else
            error_set(e, DRD_EXIT_USAGE, "the value of %.64s lacks its closing quote", name);
        free(value);
        free(name);
    }
    return at ? at + strcspn(at, "\n") : NULL;
}

bool dotenv_export(const char *directory, struct drd_error *e)
{
    char path[PATH_MAX];
    struct stat st;
    snprintf(path, sizeof path, "%.4000s/.env", directory);
    if (stat(path, &st) || !S_ISREG(st.st_mode)) /* Python's virtual environments have this name too. */
        return true;

    char *text = textfile_read(path, DRD_EXIT_FATAL, e);
    if (!text)
        return false;
    const char *at = text;
    while (at && *at)
        at = line_export(at, e);
    const bool is_read = at != NULL;
    free(text);
    return is_read || error_wrap(e, "%s", path);
}
