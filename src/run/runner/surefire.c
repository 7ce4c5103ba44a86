#include "runner/surefire.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

static char *unescape(const char *text)
{
    static const char letters[] = "tnrf";
    char *plain = NULL;
    size_t size;
    FILE *out = xopen_memstream(&plain, &size);
    while (*text && *text != '\n' && *text != '\r') {
        char bytes[4];
        uint32_t code;
        const size_t escaped = text_code_unescape(text, &code);
        if (escaped) {
            fwrite(bytes, 1, text_code_put(bytes, code), out);
            text += escaped;
        } else if (*text == '\\' && text[1]) {
            const char *letter = strchr(letters, text[1]);
            fputc(letter ? "\t\n\r\f"[letter - letters] : text[1], out);
            text += 2;
        } else {
            fputc(*text++, out);
        }
    }
    fclose(out);
    return plain;
}

void surefire_properties_read(struct words *properties, FILE *in)
{
    char *line = NULL;
    size_t size = 0;
    while (getline(&line, &size, in) > 0)
        if (*line != '#' && strchr(line, '='))
            words_take(properties, unescape(line));
    free(line);
}

const char *surefire_property(const struct words *properties, const char *key)
{
    const size_t length = strlen(key);
    for (size_t i = 0; i < properties->count; i++)
        if (!strncmp(properties->word[i], key, length) && properties->word[i][length] == '=')
            return properties->word[i] + length + 1;
    return "";
}

void surefire_property_list(struct words *values, const struct words *properties, const char *key)
{
    for (size_t i = 0;; i++) {
        char numbered[128];
        snprintf(numbered, sizeof numbered, "%s.%zu", key, i);
        if (!*surefire_property(properties, numbered))
            snprintf(numbered, sizeof numbered, "%s%zu", key, i);
        const char *value = surefire_property(properties, numbered);
        if (!*value)
            return;
        words_add(values, value);
    }
}

/* A pattern may be a name, or a path with slashes and ".java". It selects nested classes too. */
static bool class_matches(char *pattern, const char *class)
{
    if (text_ends(pattern, ".java") || text_ends(pattern, ".class") || text_ends(pattern, ".*"))
        *strrchr(pattern, '.') = '\0';
    pattern += text_starts(pattern, "**/") ? strlen("**/") : 0;
    for (char *slash = pattern; (slash = strchr(slash, '/'));)
        *slash = '.';

    char *outer = xstrndup(class, strcspn(class, "$"));
    char *in_package = xasprintf("*.%s", pattern);
    const bool matches = !*pattern || !fnmatch(pattern, class, 0) || !fnmatch(in_package, class, 0) ||
                         !fnmatch(pattern, outer, 0) || !fnmatch(in_package, outer, 0);
    free(in_package);
    free(outer);
    return matches;
}

static bool pattern_matches(char *pattern, const char *class, const char *method)
{
    char *methods = pattern;
    if (!class_matches(strsep(&methods, "#"), class))
        return false;
    if (!methods)
        return true;
    for (char *one; (one = strsep(&methods, "+"));) {
        one[strcspn(one, "[(")] = '\0';
        if (!fnmatch(one, method, 0))
            return true;
    }
    return false;
}

bool surefire_selects(const char *patterns, const char *class, const char *method)
{
    bool has_inclusion = false;
    bool is_included = strstr(patterns, "%regex[") != NULL;
    bool is_excluded = false;
    char *copy = xstrdup(patterns);
    for (char *rest = copy, *pattern; (pattern = strsep(&rest, ", "));) {
        if (*pattern == '!') {
            is_excluded = is_excluded || pattern_matches(pattern + 1, class, method);
        } else if (*pattern) {
            has_inclusion = true;
            is_included = is_included || pattern_matches(pattern, class, method);
        }
    }
    free(copy);
    return (is_included || !has_inclusion) && !is_excluded;
}
