#include "workload/service/request.h"

#include <ctype.h>
#include <limits.h>

#include "record/launch.h"
#include "util/alloc.h"
#include "util/text.h"

#define BLANKS " \t"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LETTERS CAPITALS "abcdefghijklmnopqrstuvwxyz"
#define SCHEME "http://"

static const char *word_after(const char *word)
{
    word += strcspn(word, BLANKS);
    return word + strspn(word, BLANKS);
}

static bool is_method(const char *word)
{
    static const char *const method[] = {"GET", "PUT", "POST", "PATCH"};
    for (size_t i = 0; i < sizeof method / sizeof *method; i++) {
        if (!strcasecmp(word, method[i]))
            return true;
    }
    return false;
}

/* Capitals decide first, because Perl installs programs that are called GET and POST. */
enum request_kind request_kind_of(const char *request)
{
    request += strspn(request, BLANKS);
    char first[NAME_MAX];
    snprintf(first, sizeof first, "%.*s", (int)strcspn(request, BLANKS), request);
    const char *second = word_after(request);
    if (is_method(first) && (*second == '/' || text_starts(second, SCHEME)))
        return REQUEST_HTTP;
    if (!first[strspn(first, CAPITALS ".")])
        return REQUEST_REDIS;
    const bool is_for_shell = first[strspn(first, LETTERS ".")] || strpbrk(request, "|&;");
    return is_for_shell || launch_find_program(first, (char[PATH_MAX]){0}, NULL) ? REQUEST_COMMAND : REQUEST_REDIS;
}

/* As in VALUES, X-API-KEY and NODE_ENV=test. The escape %3D is no name. */
static bool is_part_of_name(const char *start, const char *at, size_t length)
{
    const size_t before = (size_t)(at - start);
    const size_t joint = before && strchr("-_", at[-1]);
    const bool follows_escape = before >= 3 && at[-3] == '%';
    const bool follows_name = before > joint && isupper((unsigned char)*(at - joint - 1)) && !follows_escape;
    const bool is_assigned = (!before || at[-1] == ' ') && at[strspn(at, CAPITALS "_0123456789")] == '=';
    const bool is_variable = is_assigned || (before && at[-1] == '$');
    return follows_name || isupper((unsigned char)at[length + (is_variable && at[length] == '_')]);
}

/* The length of PORT, $PORT or ${PORT} at this place, or 0. */
static size_t placeholder_length(const char *start, const char *at, const char *name)
{
    const size_t length = strlen(name);
    if (text_starts(at, "${"))
        return text_starts(at + 2, name) && at[2 + length] == '}' ? length + 3 : 0;
    const size_t dollar = *at == '$';
    return text_starts(at + dollar, name) && !is_part_of_name(start, at + dollar, length) ? dollar + length : 0;
}

bool request_names(const char *request, const char *placeholder)
{
    for (const char *at = request; *at; at++) {
        if (placeholder_length(request, at, placeholder))
            return true;
    }
    return false;
}

char *request_fill(const char *request, const struct request_words *with)
{
    const char *const word[][2] = {
        {"KEY", with->key}, {"VALUE", with->value}, {"HOST", with->host}, {"PORT", with->port}, {"NODE", with->node}};
    struct buffer out = {0};
    for (const char *at = request + strspn(request, BLANKS); *at;) {
        size_t length = 0;
        for (size_t i = 0; !length && i < sizeof word / sizeof *word; i++) {
            length = placeholder_length(request, at, word[i][0]);
            if (length)
                buffer_add(&out, word[i][1], strlen(word[i][1]));
        }
        if (length)
            request = at + length; /* KEY-VALUE has two placeholders. */
        else
            buffer_add(&out, at, ++length);
        at += length;
    }
    buffer_add(&out, "", 1);
    return (char *)out.data;
}

static const char *content_type(const char *body)
{
    if (strchr("{[\"", *body))
        return "application/json";
    return strchr(body, '=') ? "application/x-www-form-urlencoded" : "text/plain";
}

/* Of a whole URL only the path counts, since each node gets the request. */
static void http_encode(const char *filled, const struct request_words *with, FILE *out)
{
    const char *path = word_after(filled);
    const char *body = word_after(path);
    if (text_starts(path, SCHEME))
        path += strlen(SCHEME) + strcspn(path + strlen(SCHEME), "/?" BLANKS);
    for (const char *at = filled; !strchr(BLANKS, *at); at++)
        fputc(toupper((unsigned char)*at), out);
    fprintf(out, " %s%.*s HTTP/1.1\r\n", *path == '/' ? "" : "/", (int)strcspn(path, BLANKS), path);
    fprintf(out, strchr(with->host, ':') ? "Host: [%s]:%s\r\n" : "Host: %s:%s\r\n", with->host, with->port);
    if (*body)
        fprintf(out, "Content-Type: %s\r\n", content_type(body));
    fprintf(out, "Accept: */*\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n%s", strlen(body), body);
}

/* Returns the number of words. Quotes join words, as in redis-cli. `out` may be NULL. */
static size_t redis_words(const char *at, FILE *out)
{
    size_t count = 0;
    for (; *at; count++) {
        const char *closing = strchr("\"'", *at) ? strchr(at + 1, *at) : NULL;
        const char *word = closing ? at + 1 : at;
        const int length = (int)(closing ? (size_t)(closing - word) : strcspn(at, BLANKS));
        if (out)
            fprintf(out, "$%d\r\n%.*s\r\n", length, length, word);
        at = word_after(word + length);
    }
    return count;
}

char *request_encode(enum request_kind kind, const char *filled, const struct request_words *with)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    if (kind == REQUEST_HTTP) {
        http_encode(filled, with, out);
    } else {
        fprintf(out, "*%zu\r\n", redis_words(filled, NULL));
        redis_words(filled, out);
    }
    fclose(out);
    return text;
}
