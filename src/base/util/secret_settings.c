/* Secrets among settings: in connection strings, JSON and headers, and in the files in which tools keep credentials.
 * One scanner reads all their formats, because it needs only a name, a joint and a value. */
#include "util/secret.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"
#define BLANKS " \t"
#define SPACES " \t\r\n"
#define PGPASS_FIELDS 4 /* before the password */

enum syntax {
    SYNTAX_VARIABLE, /* It may hold prose, so a colon needs a quoted name, and a blank ends a value. */
    SYNTAX_FILE,     /* INI, YAML, JSON, TOML, XML and properties */
    SYNTAX_NETRC,
    SYNTAX_PGPASS,
};

#define PATTERNS(...) ((const char *const[]){__VA_ARGS__, NULL})

static const struct credential_file {
    const char *prefix; /* of the variables that stand for its secrets */
    enum syntax syntax;
    const char *variable;        /* may name such a file */
    const char *const *patterns; /* for the base name; with a slash, for the path */
} files[] = {
    {"", SYNTAX_FILE, NULL, PATTERNS(".env", ".env.*", "*.env", ".envrc")},
    {"GIT_", SYNTAX_FILE, "GIT_CONFIG_GLOBAL=",
     PATTERNS("/config", "*git/config", "*.git/*/config", "config.worktree", "*gitconfig", "*git-credentials*",
              "*/git/credentials")},
    {"NETRC_", SYNTAX_NETRC, "NETRC=", PATTERNS("[._]netrc")},
    {"NPM_", SYNTAX_FILE, "NPM_CONFIG_USERCONFIG=", PATTERNS("*npmrc", ".yarnrc.yml")},
    {"PYPI_", SYNTAX_FILE, "PIP_CONFIG_FILE=", PATTERNS(".pypirc", "pip.conf")},
    {"DOCKER_", SYNTAX_FILE, "DOCKER_CONFIG=", PATTERNS("*/.docker/config.json", "*/containers/auth.json")},
    {"", SYNTAX_FILE, "AWS_SHARED_CREDENTIALS_FILE=", PATTERNS("*/.aws/credentials", "*/.aws/config")},
    {"CARGO_", SYNTAX_FILE, NULL, PATTERNS("credentials.toml", "*cargo/credentials")},
    {"KUBE_", SYNTAX_FILE, "KUBECONFIG=", PATTERNS("*/.kube/config", "*kubeconfig*")},
    {"PG", SYNTAX_PGPASS, "PGPASSFILE=", PATTERNS(".pgpass")},
    {"MYSQL_", SYNTAX_FILE, NULL, PATTERNS("*my.cnf")},
    {"MAVEN_", SYNTAX_FILE, NULL, PATTERNS("settings.xml")},
    {"GRADLE_", SYNTAX_FILE, NULL, PATTERNS("gradle.properties")},
};

struct scan {
    const char *prefix;
    enum syntax syntax;
    secret_variable_function *found;
    void *context;
};

static void report(const struct scan *s, const char *name, const char *value, size_t length, bool is_listed)
{
    char *variable = xasprintf("%s%s=%.*s", s->prefix, name + (*s->prefix && *name == '_'), (int)length, value);
    s->found(s->context, variable, is_listed);
    free(variable);
}

/* Returns where the value of the name that ends at `at` begins, or NULL. */
static const char *joint_skip(const struct scan *s, const char *at)
{
    if (s->syntax == SYNTAX_NETRC)
        return at + strspn(at, SPACES);
    if (*at == '>')
        return at + 1 + strspn(at + 1, SPACES);

    const size_t quotes = strspn(at, "\\\"'");
    at += quotes + strspn(at + quotes, BLANKS);
    const bool is_joint = *at == '=' || (*at == ':' && (quotes || s->syntax == SYNTAX_FILE));
    return is_joint ? at + 1 + strspn(at + 1, BLANKS) : NULL;
}

/* A password may contain a separator, so that ends a value only before a comment or another setting. */
static bool ends_value(const struct scan *s, const char *at)
{
    if (strchr("\r\n\"'`", *at) || text_starts(at, "</"))
        return true;
    if (strchr(BLANKS, *at) && s->syntax != SYNTAX_FILE)
        return true;
    if (!strchr(";,&" BLANKS, *at))
        return false;
    at += 1 + strspn(at + 1, BLANKS);
    return strchr("\r\n\"'#;", *at) || at[strspn(at, NAME_CHARACTERS " ")] == '=';
}

/* Returns the value without its quotes, to be freed. It is empty if it refers to a variable, or is a structure. */
static char *value_read(const struct scan *s, const char *at)
{
    const size_t escapes = strspn(at, "\\"); /* JSON within JSON */
    const char quote = at[escapes] == '"' || at[escapes] == '\'' ? at[escapes] : '\0';
    const char *value = quote ? at + escapes + 1 : at;
    const char *end = value;
    while (*end && (quote ? *end != (escapes ? '\\' : quote) : !ends_value(s, end)))
        end += quote == '"' && *end == '\\' && end[1] ? 2 : 1;
    const bool is_computed = quote != '\'' && (*value == '$' || memmem(value, (size_t)(end - value), "${", 2));
    const bool is_structure = !quote && strchr("[<", *value);
    return xstrndup(value, is_computed || is_structure ? 0 : (size_t)(end - value));
}

static void settings_see(const struct scan *s, const char *text)
{
    for (const char *at = text; (at = strpbrk(at, NAME_CHARACTERS));) {
        char *name = xstrndup(at, strspn(at, NAME_CHARACTERS));
        at += strlen(name);
        if (text_ends(name, "-data")) /* client-key-data in a kubeconfig */
            name[strlen(name) - strlen("-data")] = '\0';

        const char *start = joint_skip(s, at);
        char *value = start ? value_read(s, start) : NULL;
        const bool is_header = !strcasecmp(name, "authorization") && value && strchr(value, ' ');
        const bool is_declared = s->syntax != SYNTAX_VARIABLE || *at != '='; /* A mere token=... may be data. */
        if (value && !is_header && secret_is_credential(is_declared && text_is(name, "token") ? "TOKEN" : name, value))
            report(s, name, value, strlen(value), true);
        else if (value && !*s->prefix && s->syntax == SYNTAX_FILE) /* .env defines variables. */
            report(s, name, value, strlen(value), false);
        free(value);
        free(name);
    }
}

static void header_see(const struct scan *s, const char *text)
{
    static const char name[] = "authorization";
    for (const char *at = text; (at = strcasestr(at, name));) {
        at += strlen(name);
        const char *scheme = at + strspn(at, "\\\"':=" BLANKS);
        const char *gap = scheme + strspn(scheme, NAME_CHARACTERS);
        const char *value = gap + strspn(gap, BLANKS);
        const bool has_scheme = !strncasecmp(scheme, "basic ", strlen("basic ")) ||
                                !strncasecmp(scheme, "bearer ", strlen("bearer ")) ||
                                !strncasecmp(scheme, "token ", strlen("token "));
        if (has_scheme && strcspn(at, ":=") < (size_t)(scheme - at))
            report(s, "AUTHORIZATION", value, strspn(value, NAME_CHARACTERS "+/=~"), true);
    }
}

/* Go's driver for MySQL takes user:password@tcp(host)/database. */
static void data_source_see(const struct scan *s, const char *text)
{
    const char *end = strstr(text, "@tcp(");
    const char *colon = end ? memchr(text, ':', (size_t)(end - text)) : NULL;
    if (colon && !text_starts(colon, "://"))
        report(s, "PASSWORD", colon + 1, (size_t)(end - colon - 1), true);
}

void secrets_in_header(const char *text, secret_variable_function *found, void *context)
{
    header_see(&(struct scan){"", SYNTAX_VARIABLE, found, context}, text);
}

void secrets_in_settings(const char *text, secret_variable_function *found, void *context)
{
    const struct scan s = {"", SYNTAX_VARIABLE, found, context};
    settings_see(&s, text);
    header_see(&s, text);
    data_source_see(&s, text);
}

/* ---- files ---- */

const struct credential_file *credential_file_of(const char *path)
{
    char *slashed = xasprintf("/%s", path);
    const struct credential_file *found = NULL;
    for (const struct credential_file *f = files; !found && f < files + sizeof files / sizeof *files; f++) {
        for (const char *const *pattern = f->patterns; !found && *pattern; pattern++)
            found = fnmatch(*pattern, strchr(*pattern, '/') ? slashed : text_base_name(path), 0) ? NULL : f;
    }
    free(slashed);
    return found;
}

const struct credential_file *credential_file_named_by(const char *variable)
{
    for (const struct credential_file *f = files; f < files + sizeof files / sizeof *files; f++) {
        if (f->variable && text_starts(variable, f->variable))
            return f;
    }
    return NULL;
}

/* Each line is host:port:database:user:password. */
static void pgpass_see(const struct scan *s, const char *text)
{
    for (const char *at = text; *at; at += strspn(at, "\r\n")) {
        const char *end = at + strcspn(at, "\r\n");
        for (int fields = 0; at < end && fields < PGPASS_FIELDS; at++)
            fields += *at == ':' && (at == text || at[-1] != '\\');
        report(s, "PASSWORD", at, (size_t)(end - at), true);
        at = end;
    }
}

void secrets_in_file(const struct credential_file *kind, const char *text, secret_variable_function *found,
                     void *context)
{
    const struct scan s = {kind->prefix, kind->syntax, found, context};
    if (s.syntax == SYNTAX_PGPASS) {
        pgpass_see(&s, text);
        return;
    }

    settings_see(&s, text);
    header_see(&s, text);
    for (const char *separator = text; (separator = strstr(separator, "://")); separator++) {
        const char *url = separator;
        while (url > text && strchr(NAME_CHARACTERS, url[-1]))
            url--;
        report(&s, "URL", url, strcspn(url, SPACES "\"'<"), false);
    }
}
