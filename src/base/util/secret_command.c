/* Secrets in commands: assignments such as API_TOKEN=..., flags such as --password, and URLs. */
#include "util/secret.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"

#define UPPER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define NAME_CHARACTERS UPPER_CASE "abcdefghijklmnopqrstuvwxyz.-"
#define VALUE_ENDS " \t\r\n'\";&|"

struct scan {
    secret_variable_function *found;
    void *context;
    bool is_child;
};

struct noted {
    char *variable;
    bool is_listed;
};

static struct noted *noted;
static size_t noted_count;

/* ---- finding them ---- */

char *secret_variable_name(const char *name, size_t length)
{
    const size_t skipped = text_starts(name, "-D") ? 2 : strspn(name, "-");
    char *variable = xstrndup(name + skipped, length - skipped);
    for (char *at = variable; *at; at++)
        *at = isalnum((unsigned char)*at) ? (char)toupper((unsigned char)*at) : '_';
    return variable;
}

/* This is stricter than for variables, since a store's command has keys, and etcd's cluster token is a name. */
static bool is_secret_flag(const char *name)
{
    static const char *const endings[] = {"TOKEN",  "SECRET",  "PASSWORD",   "PASSWD",     "PASSPHRASE",
                                          "APIKEY", "API_KEY", "ACCESS_KEY", "SECRET_KEY", NULL};
    return text_ends_any(name, endings) && !text_ends(name, "CLUSTER_TOKEN");
}

static void value_report(const struct scan *s, const char *name, size_t length, bool is_assigned, const char *value)
{
    const size_t define = text_starts(name, "-D") ? 2 : 0;
    const bool is_variable = is_assigned && define + strspn(name + define, UPPER_CASE) == length;
    const bool is_path = *value == '/' || text_starts(value, "./") || text_starts(value, "../");
    const bool is_next_flag = !is_assigned && *value == '-';
    char *upper = secret_variable_name(name, length);
    if (s->is_child && *name != '-' && !is_variable) {
        char *variable = xasprintf("%.*s=%s", (int)length, name, value);
        if (is_secret_flag(upper) && !strpbrk(value, "()")) /* Source code has calls. */
            s->found(s->context, variable, false);
        free(variable);
    } else if (is_variable || (is_secret_flag(upper) && !is_path && !is_next_flag)) {
        char *variable = xasprintf("%s=%s", upper, value);
        s->found(s->context, variable, !is_variable);
        free(variable);
    }
    free(upper);
}

/* The value within a text that a shell or a tool splits. NULL if a shell computes it. */
static char *inner_value(const char *text)
{
    const bool is_quoted = *text == '\'' || *text == '"';
    const char *value = text + is_quoted;
    if (*text != '\'' && (*value == '$' || *value == '`'))
        return NULL;
    return xstrndup(value, strcspn(value, is_quoted ? (char[]){*text, '\0'} : VALUE_ENDS));
}

/* `next` is the following word, or NULL. In a script, even the first value ends at a blank. */
static void word_see(const struct scan *s, const char *word, const char *next, bool is_script)
{
    for (const char *name = word; (name = strpbrk(name, NAME_CHARACTERS));) {
        const size_t length = strspn(name, NAME_CHARACTERS);
        const char *after = name + length;
        const bool is_flag = *name == '-';
        char *value = NULL;
        if (*after == '=')
            value = name == word && !is_script ? xstrdup(after + 1) : inner_value(after + 1);
        else if (is_flag && *after == ' ')
            value = inner_value(after + strspn(after, " "));
        else if (is_flag && !*after && name == word && next)
            value = xstrdup(next);
        if (value)
            value_report(s, name, length, *after == '=', value);
        free(value);
        name = after;
    }
}

void secrets_in_arguments(const char *text, secret_variable_function *found, void *context)
{
    word_see(&(struct scan){found, context, false}, text, NULL, true);
}

static void command_see(const struct scan *s, char *const *command)
{
    for (size_t i = 0; command && command[i]; i++) {
        const bool is_script = i && *command[i - 1] == '-' && text_ends(command[i - 1], "c");
        word_see(s, command[i], command[i + 1], is_script);
        secrets_in_header(command[i], s->found, s->context);
        if (strstr(command[i], "://")) {
            char *variable = xasprintf("URL=%s", command[i]);
            s->found(s->context, variable, false);
            free(variable);
        }
    }
}

void secrets_in_command(char *const *command, secret_variable_function *found, void *context)
{
    command_see(&(struct scan){found, context, false}, command);
}

void secrets_in_child_command(char *const *command, secret_variable_function *found, void *context)
{
    command_see(&(struct scan){found, context, true}, command);
}

/* ---- those that this process was given ---- */

static void remember_real(void *has_secret, const struct secret *secret)
{
    if (!memcmp(secret->value, secret->placeholder, secret->length))
        return;
    secret_remember(secret);
    *(bool *)has_secret = true;
}

static void variable_note(void *context, const char *variable, bool is_listed)
{
    bool has_secret = false;
    (void)context;
    secrets_find(variable, strlen(variable), is_listed, remember_real, &has_secret);
    if (has_secret)
        *ARRAY_ADD(noted, noted_count) = (struct noted){xstrdup(variable), is_listed};
}

void secrets_note(char *const *command)
{
    secrets_in_command(command, variable_note, NULL);
}

void secrets_noted(secret_variable_function *found, void *context)
{
    for (size_t i = 0; i < noted_count; i++)
        found(context, noted[i].variable, noted[i].is_listed);
}

void secrets_export(void)
{
    for (size_t i = 0; i < noted_count; i++)
        putenv(noted[i].variable);
}

/* ---- putting them back ---- */

struct restoration {
    char *text;
    bool takes_any_length; /* A token may have been renewed. */
};

static void placeholders_replace(void *restoration, const struct secret *secret)
{
    struct restoration *r = restoration;
    if (memcmp(secret->placeholder, SECRET_PREFIX, strlen(SECRET_PREFIX)) != 0) { /* a URL with a short password */
        secret_replace(r->text, strlen(r->text), secret->placeholder, secret->value, secret->length);
        return;
    }

    size_t from = 0;
    for (const char *at; (at = memmem(r->text + from, strlen(r->text + from), secret->placeholder, SECRET_LEAST));) {
        const size_t before = (size_t)(at - r->text);
        const size_t length = SECRET_LEAST + strspn(at + SECRET_LEAST, "x");
        from = before + length;
        if (length != secret->length && !r->takes_any_length)
            continue;

        char *text = xasprintf("%.*s%.*s%s", (int)before, r->text, (int)secret->length, secret->value, at + length);
        free(r->text);
        r->text = text;
        from = before + secret->length;
    }
}

char *secret_restore(const char *text)
{
    struct restoration r = {.text = xstrdup(text)};
    for (char **variable = environ; variable && *variable; variable++) {
        r.takes_any_length = true;
        secrets_find(*variable, strlen(*variable), false, placeholders_replace, &r);
        r.takes_any_length = false;
        secrets_find(*variable, strlen(*variable), true, placeholders_replace, &r);
    }
    return r.text;
}
