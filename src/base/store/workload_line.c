#include "store/workload_line.h"

#include <stdlib.h>
#include <string.h>

#include "util/args.h"
#include "util/text.h"
#include "util/units.h"

#define LINE_MOST 2048
#define AGE_MOST 1e9 /* seconds; more would overflow */

static const char *const verb_word[WORKLOAD_VERBS] = {"ready", "action", "done", "failed", "broken", "unchecked"};

/* Ends the words at the first colon before a blank or the end, and returns what follows. */
static const char *text_split(char *words)
{
    for (char *colon = words; (colon = strchr(colon, ':')); colon++) {
        if (colon[1] && colon[1] != ' ')
            continue;
        *colon = '\0';
        return colon + 1 + strspn(colon + 1, " ");
    }
    return "";
}

static void field_read(struct workload_line *line, const char *key, const char *value)
{
    double seconds;
    if (text_is(key, "node")) {
        text_copy(value, line->node, sizeof line->node);
    } else if (text_is(key, "data")) {
        text_copy(value, line->data, sizeof line->data);
    } else if (text_is(key, "setting")) {
        text_copy(value, line->setting, sizeof line->setting);
    } else if (text_is(key, "count")) {
        line->count = (uint32_t)strtoul(value, NULL, 10);
    } else if (text_is(key, "age") && args_duration(value, &seconds) && seconds >= 0 && seconds < AGE_MOST) {
        line->has_age = true;
        line->age = (uint64_t)(seconds * SECOND);
    }
}

/* Words before the colon that are no fields form the name, so `DRD broken lost write` is understood too. */
static void name_extend(struct workload_line *line, const char *word)
{
    size_t length = strlen(line->name);
    if (length && length + 2 < sizeof line->name)
        line->name[length++] = ' ';
    text_copy(word, line->name + length, sizeof line->name - length);
}

bool workload_line_read(struct workload_line *line, const char *text, size_t length)
{
    const size_t prefix = strlen(WORKLOAD_PREFIX);
    if (length <= prefix || memcmp(text, WORKLOAD_PREFIX, prefix) != 0)
        return false;

    char copy[LINE_MOST];
    length = length - prefix < sizeof copy ? length - prefix : sizeof copy - 1;
    memcpy(copy, text + prefix, length);
    copy[length] = '\0';
    copy[strcspn(copy, "\r\n")] = '\0';

    *line = (struct workload_line){.count = 1};
    text_copy(text_split(copy), line->text, sizeof line->text);
    char *rest;
    char *word = strtok_r(copy, " \t", &rest);
    while (word && line->verb < WORKLOAD_VERBS && !text_is(word, verb_word[line->verb]))
        line->verb++;
    if (!word || line->verb == WORKLOAD_VERBS)
        return false;

    while ((word = strtok_r(NULL, " \t", &rest))) {
        char *equals = strchr(word, '=');
        if (equals) {
            *equals = '\0';
            field_read(line, word, equals + 1);
        } else {
            name_extend(line, word);
        }
    }
    if (line->verb == WORKLOAD_READY || line->verb == WORKLOAD_UNCHECKED)
        return !*line->name; /* "DRD ready to record" is a sentence about DRD. */
    if (line->verb == WORKLOAD_BROKEN && !*line->name)
        text_copy("promise", line->name, sizeof line->name);
    return *line->name;
}

static bool begins_with_verb(const char *text, size_t length)
{
    for (int verb = 0; verb < WORKLOAD_VERBS; verb++) {
        const size_t needed = strlen(verb_word[verb]);
        if (needed <= length && !memcmp(text, verb_word[verb], needed))
            return true;
    }
    return false;
}

bool workload_line_may_occur(const void *bytes, size_t length)
{
    const size_t prefix = strlen(WORKLOAD_PREFIX);
    const char *const end = (const char *)bytes + length;
    /* memchr is several times faster than memmem with so short a needle. */
    for (const char *p = bytes; p < end && (p = memchr(p, WORKLOAD_PREFIX[0], (size_t)(end - p))); p++) {
        const size_t left = (size_t)(end - p);
        if (left > prefix && !memcmp(p, WORKLOAD_PREFIX, prefix) && begins_with_verb(p + prefix, left - prefix))
            return true;
    }
    return false;
}
