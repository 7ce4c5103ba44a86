/* The file .env beside a Procfile: lines NAME=VALUE or NAME: VALUE, with quotes, comments and earlier variables as in a
 * shell. */
#include "record/procfile.h"

#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"
#include "util/textfile.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define BLANKS " \t"
#define NESTING_MOST 32 /* of braces, each of which is a recursive call */

/* ---- references to variables ---- */

/* ${NAME:-WORD} and the other forms with a word, as in a POSIX shell. */
struct choice {
    char sign;      /* - = + ? */
    bool has_colon; /* An empty variable counts as unset. */
    const char *word, *end;
};

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* `at` follows the name. False: the text has another form, or its brace is not closed on this line. */
static bool choice_read(const char *at, struct choice *c)
{
    c->has_colon = *at == ':';
    c->sign = at[c->has_colon];
    if (!c->sign || !strchr("-=+?", c->sign))
        return false;

    c->word = at + c->has_colon + 1;
    unsigned depth = 1;
    for (c->end = c->word; *c->end && *c->end != '\n' && depth <= NESTING_MOST; c->end++) {
        if (*c->end == '{')
            depth++;
        else if (*c->end == '}' && --depth == 0)
            return true;
    }
    return false;
}

static const char *variable_expand(const char *dollar, FILE *out, struct drd_error *e);

/* Returns the word's value, to be freed, or NULL after an error. */
static char *word_expand(const struct choice *c, struct drd_error *e)
{
    const bool is_quoted = c->end - c->word >= 2 && is_quote(*c->word) && c->end[-1] == *c->word;
    const bool is_literal = is_quoted && *c->word == '\'';
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    const char *at = c->word + is_quoted;
    while (at && at < c->end - is_quoted) {
        if (*at == '$' && !is_literal)
            at = variable_expand(at, out, e);
        else
            fputc(*at++, out);
    }
    fclose(out);
    if (at)
        return text;
    free(text);
    return NULL;
}

static bool choice_expand(const char *name, const struct choice *c, FILE *out, struct drd_error *e)
{
    const char *value = getenv(name);
    const bool is_set = value && (*value || !c->has_colon);
    const bool takes_word = c->sign == '+' ? is_set : !is_set;
    if (!takes_word) {
        fputs(is_set ? value : "", out);
        return true;
    }
    if (c->sign == '?') /* The word is not expanded, because a variable in it may be a secret. */
        return error_set(e, DRD_EXIT_USAGE, "%.64s needs a value%s%.*s", name, c->end > c->word ? ": " : "",
                         (int)(c->end - c->word), c->word);

    char *word = word_expand(c, e);
    if (!word)
        return false;
    fputs(word, out);
    if (c->sign == '=')
        setenv(name, word, 1);
    free(word);
    return true;
}

/* Returns the end of the reference, or NULL after an error. A plain reference to an unset variable stays as it is,
 * since passwords have dollar signs. */
static const char *variable_expand(const char *dollar, FILE *out, struct drd_error *e)
{
    const bool has_braces = dollar[1] == '{';
    const char *start = dollar + 1 + has_braces;
    const size_t length = strspn(start, NAME_CHARACTERS);
    char *name = xstrndup(start, length);
    struct choice choice;
    const char *end;
    if (has_braces && length && choice_read(start + length, &choice)) {
        end = choice_expand(name, &choice, out, e) ? choice.end + 1 : NULL;
    } else {
        const char *value = !has_braces || start[length] == '}' ? getenv(name) : NULL;
        fputs(value ? value : "$", out);
        end = value ? start + length + has_braces : dollar + 1;
    }
    free(name);
    return end;
}

/* ---- lines ---- */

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

/* Returns the end of the value, or NULL after an error. */
static const char *value_read(const char *name, const char *at, FILE *out, struct drd_error *e)
{
    if (!ends_unquoted(at))
        at += strspn(at, BLANKS);
    const int quote = is_quote(*at) ? *at++ : 0;
    while (at && !ends_value(at, quote)) {
        if (*at == '$' && quote != '\'') {
            at = variable_expand(at, out, e);
        } else if (*at == '\\' && quote == '"' && at[1]) {
            fputc(at[1] == 'n' ? '\n' : at[1], out);
            at += 2;
        } else {
            fputc(*at++, out);
        }
    }
    if (at && quote && !*at) {
        error_set(e, DRD_EXIT_USAGE, "the value of %.64s lacks its closing quote", name);
        return NULL;
    }
    return at;
}

/* A sentence may have a colon too. Its stray quote must not swallow the following lines, so the next such quote must be
 * on the same line, or end a later line. */
static bool is_prose(const char *colon)
{
    const char *opening = colon + 1 + strspn(colon + 1, BLANKS);
    if (!is_quote(*opening))
        return false;
    const char *next = opening + 1;
    while (*next && *next != *opening)
        next += *opening == '"' && *next == '\\' && next[1] ? 2 : 1;
    return !*next || (next > strchrnul(opening, '\n') && !ends_unquoted(next + 1));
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
    const bool assigns = *equals == '=' || (*equals == ':' && !is_prose(equals));
    if (length && assigns) {
        char *name = xstrndup(at, length);
        char *value = NULL;
        size_t size;
        FILE *out = xopen_memstream(&value, &size);
        at = value_read(name, equals + 1, out, e);
        fclose(out);
        if (at)
            setenv(name, value, 1);
        free(value);
        free(name);
    }
    return at ? at + strcspn(at, "\n") : NULL;
}

/* ---- the file ---- */

static char **environment_copy(void)
{
    char **copy = NULL;
    size_t count = 0;
    for (char **variable = environ; variable && *variable; variable++)
        *ARRAY_ADD(copy, count) = xstrdup(*variable);
    *ARRAY_ADD(copy, count) = NULL;
    return copy;
}

/* The warning has no values, because any of them may be a secret. */
static void overrides_report(char *const *before, const char *path, void (*warn)(const char *text))
{
    for (; *before; before++) {
        const char *equals = strchrnul(*before, '=');
        char *name = xstrndup(*before, (size_t)(equals - *before));
        const char *value = *equals ? getenv(name) : NULL;
        if (value && !text_is(value, equals + 1)) {
            char *text = xasprintf("%s overrides the shell's %s; to keep the shell's value, write %s=${%s:-DEFAULT}",
                                   path, name, name, name);
            warn(text);
            free(text);
        }
        free(name);
    }
}

bool dotenv_export(const char *directory, void (*warn)(const char *text), struct drd_error *e)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/.env", directory);
    if (!file_is_regular(path)) /* Python's virtual environments have this name too. */
        return true;

    char *text = textfile_read(path, DRD_EXIT_FATAL, e);
    if (!text)
        return false;
    char **before = environment_copy();
    const char *at = text;
    while (at && *at)
        at = line_export(at, e);
    const bool is_read = at != NULL;
    if (is_read)
        overrides_report(before, path, warn);
    words_free(before);
    free(text);
    return is_read || error_wrap(e, "%s", path);
}
