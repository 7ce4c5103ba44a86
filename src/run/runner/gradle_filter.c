/* Gradle's patterns for tests: "com.example.LogTest.append", "LogTest", "*Log*.app*". */
#include "runner/jvm.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

/* A pattern that begins with a capital is about the simple name. */
static const char *name_for(const char *pattern, const char *class)
{
    const char *dot = strrchr(class, '.');
    return dot && isupper((unsigned char)*pattern) ? dot + 1 : class;
}

/* DRD runs a method with all its parameters, so those of the pattern do not count. */
static bool pattern_matches(const char *pattern, const char *class, const char *method)
{
    char *plain = xstrndup(pattern, strcspn(pattern, "[("));
    char *name = xasprintf("%s.%s", name_for(pattern, class), method);
    bool matches = !fnmatch(plain, name, FNM_NOESCAPE);
    for (char *end = name + strlen(name_for(pattern, class)); end && !matches; end = strrchr(name, '$')) {
        *end = '\0'; /* The name of a class also selects its nested classes. */
        matches = !fnmatch(plain, name, FNM_NOESCAPE);
    }
    free(name);
    free(plain);
    return matches;
}

static bool pattern_may_match(const char *pattern, const char *class)
{
    const char *name = name_for(pattern, class);
    const size_t fixed = strcspn(pattern, "*");
    const size_t outer = strcspn(name, "$");
    return !strncmp(pattern, name, fixed < outer ? fixed : outer);
}

/* `fallback` is the result if there is no pattern. */
static bool any_matches(const struct words *settings, const char *key, const char *class, const char *method,
                        bool fallback)
{
    for (size_t i = 0; i < settings->count; i++) {
        const char *pattern = text_after(settings->word[i], key);
        if (!pattern)
            continue;
        const bool excludes_some_cases = text_is(key, "excluded=") && strchr(pattern, '[');
        if (method ? !excludes_some_cases && pattern_matches(pattern, class, method)
                   : pattern_may_match(pattern, class))
            return true;
        fallback = false;
    }
    return fallback;
}

bool gradle_selects(const struct words *settings, const char *class, const char *method)
{
    return any_matches(settings, "requested=", class, method, true) &&
           any_matches(settings, "included=", class, method, true) &&
           !(method && any_matches(settings, "excluded=", class, method, false));
}
