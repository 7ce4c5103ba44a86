#include "diff/secrets.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define SECRETS_MOST 256
#define VALUE_LEAST 4  /* Hiding each "1" would hide everything. */
#define PREFIX_LEAST 8 /* A quotation may have been cut in the middle of a value. */

void secrets_fini(struct secrets *s)
{
    for (size_t i = 0; i < s->count; i++)
        free(s->value[i]);
    free(s->value);
}

static void add(struct secrets *s, const char *value, size_t length)
{
    if (length < VALUE_LEAST || s->count == SECRETS_MOST)
        return;
    for (size_t i = 0; i < s->count; i++) {
        if (text_bytes_are(value, length, s->value[i]))
            return;
    }
    *ARRAY_ADD(s->value, s->count) = xstrndup(value, length);
}

/* AUTH_ENABLED=true and KEY_COUNT=1000 are not printed either, but their values are no reason to hide other settings.
 */
static bool is_plain_setting(const char *variable, const char *value)
{
    const bool is_small_number = strlen(value) < 6 && !value[strspn(value, "0123456789")];
    const bool is_boolean = !strcasecmp(value, "true") || !strcasecmp(value, "false");
    return is_small_number || is_boolean || !strncmp(variable, "XDG_", 4);
}

void secrets_see(struct secrets *s, const char *variable)
{
    const char *at = strchr(variable, '=');
    if (!at || !secret_is_setting(variable, (size_t)(at - variable)))
        return;
    if (is_plain_setting(variable, at + 1))
        return;
    while (*at++) { /* Quotations are single lines, so each line of a private key is a secret. */
        size_t length = strcspn(at, "\n");
        add(s, at, length);
        at += length;
    }
}

static size_t known_length(const struct secrets *s, const char *text)
{
    size_t longest = 0;
    for (size_t i = 0; i < s->count; i++) {
        size_t same = 0;
        while (text[same] && text[same] == s->value[i][same])
            same++;
        const bool is_cut = !text[same] || text[same] == '`' || !strncmp(text + same, "...", 3);
        if (same > longest && (!s->value[i][same] || (is_cut && same >= PREFIX_LEAST)))
            longest = same;
    }
    return longest;
}

static bool is_in_name(char c)
{
    return text_is_in_word(c) || c == '-';
}

/* The length of the value at `at`, if a secret name comes before it. */
static size_t named_length(const char *text, const char *at)
{
    static const char separators[] = "=: \t\n\"'";
    const char *end = at;
    if (strchr(separators, *at))
        return 0;
    while (end > text && strchr(separators, end[-1]))
        end--;
    const size_t gap = (size_t)(at - end);
    if (!gap)
        return 0;

    const char *name = end;
    while (name > text && is_in_name(name[-1]))
        name--;
    const bool is_assigned = (memchr(end, '=', gap) || memchr(end, ':', gap)) && !memchr(end, '\n', gap);
    const bool is_argument = *name == '-' && *at != '-';
    if (!(is_assigned || is_argument) || !secret_is_setting(name, (size_t)(end - name)))
        return 0;
    return strcspn(at, at[-1] == '"' ? "\"\n" : "\n");
}

/* "user:password" of "postgres://user:password@host" */
static size_t login_length(const char *text, const char *at)
{
    if (at - text < 3 || memcmp(at - 3, "://", 3) != 0)
        return 0;
    size_t length = strcspn(at, "@/ \n");
    return at[length] == '@' ? length : 0;
}

static char *hide(const struct secrets *s, const char *text, bool goes_by_names)
{
    char *hidden = NULL;
    size_t size = 0;
    FILE *out = xopen_memstream(&hidden, &size);
    for (const char *at = text; *at;) {
        size_t length = goes_by_names ? named_length(text, at) : 0;
        if (!length)
            length = login_length(text, at);
        const size_t known = known_length(s, at);
        if (known > length)
            length = known;

        if (length)
            fputs("***", out);
        else
            fputc(*at, out);
        at += length ? length : 1;
    }
    fclose(out);
    return hidden;
}

char *secrets_hide(const struct secrets *s, const char *text)
{
    return hide(s, text, true);
}

char *secrets_hide_known(const struct secrets *s, const char *text)
{
    return hide(s, text, false);
}
