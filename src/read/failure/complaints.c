#include "failure/complaints.h"

#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "failure/lines.h"
#include "util/alloc.h"

#define COMPLAINTS_MOST 8192
#define REMARKS_MOST 4096
#define TEMPLATES_MOST 131072
#define TEMPLATE_WORDS 24
#define ENDING_WORDS 3
#define TEXT_LONGEST 1500
#define HARMLESS ((void *)UINTPTR_MAX) /* NOLINT(performance-no-int-to-ptr) */

/* ---- words ---- */

/* Every stall has these consequences, whatever its cause. */
static const char *const symptoms[] = {"no cluster leader",
                                       "no leader",
                                       "no known leader",
                                       "not the leader",
                                       "leader not",
                                       "leadership",
                                       "election",
                                       "connection refused",
                                       "connection reset",
                                       "broken pipe",
                                       "unexpected eof",
                                       "unexpectedly",
                                       "eof",
                                       "timed out",
                                       "timeout",
                                       "deadline exceeded",
                                       "canceled",
                                       "cancelled",
                                       "failed to contact",
                                       "closed",
                                       "took too long",
                                       "inactivity",
                                       "cannot open channel",
                                       "failed to dial",
                                       "error trying to connect",
                                       NULL};

static const char *const causes[] = {
    "mismatch",  "conflict",       "certificate",   "x509",         "tls:",       "handshake",    "invalid",
    "unknown",   "unsupported",    "incompatib",    "denied",       "permission", "not allowed",  "not permitted",
    "unauthor",  "authentication", "authorization", "forbidden",    "no space",   "exceed",       "too large",
    "too many",  "too big",        "too old",       "too new",      "corrupt",    "checksum",     "differ",
    "expect",    "duplicate",      "already",       "in use",       "not found",  "no such",      "not match",
    "not exist", "not part of",    "not in ",       "not a member", "wrong",      "illegal",      "decrypt",
    "encrypt",   "cookie",         "skew",          "drift",        "quota",      "alarm",        "been removed",
    "read-only", "out of ",        "resolve",       "misrouted",    "reject",     "refus",        "inconsisten",
    "malformed", "missing",        "must ",         "ignor",        "same ",      "insufficient", "not enough",
    NULL};

static const char *const doubts[] = {" not ", " no ", "n't ",    "waiting", "skip",
                                     "retry", "drop", "unreach", "lost",    NULL};

/* Blanks out each occurrence. Returns whether there was one. */
static bool strike(char *text, const char *const *phrases)
{
    bool has_any = false;
    for (; *phrases; phrases++) {
        for (char *p = text; (p = strstr(p, *phrases)); has_any = true)
            memset(p, ' ', strlen(*phrases));
    }
    return has_any;
}

/* Returns whether the words complain at all. */
static bool words_weigh(const char *message, struct complaint *c)
{
    char *text = xasprintf(" %s ", message);
    for (char *p = text; *p; p++)
        *p = (char)tolower((unsigned char)*p);

    const bool has_symptom = strike(text, symptoms);
    c->is_specific = strike(text, causes);
    c->is_symptom = has_symptom && !c->is_specific;
    const bool has_doubt = strike(text, doubts);
    free(text);
    return c->is_specific || has_doubt;
}

/* Hashes the words that have no digits and are no paths. */
static void template_read(const char *text, struct complaint *c)
{
    static const char separators[] = " \t\"'=,:;()[]{}";
    uint64_t word[TEMPLATE_WORDS];
    uint64_t last[ENDING_WORDS] = {0};
    size_t words = 0;
    while (*(text += strspn(text, separators))) {
        const size_t length = strcspn(text, separators);
        if (strcspn(text, "0123456789/") >= length) {
            memmove(last, last + 1, sizeof last - sizeof *last);
            last[ENDING_WORDS - 1] = map_key(text, length);
            if (words < TEMPLATE_WORDS)
                word[words++] = last[ENDING_WORDS - 1];
        }
        text += length;
    }
    c->shape = map_key(word, words * sizeof *word);
    c->ending = map_key(last, sizeof last);
}

/* ---- the text ---- */

static bool is_standard_field(const char *key)
{
    static const char *const keys[] = {"level",   "lvl",   "severity", "ts",     "time",   "timestamp", "msg",
                                       "message", "error", "err",      "caller", "logger", "module",    "stacktrace"};
    key += *key == '@';
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (!strcmp(key, keys[i]))
            return true;
    }
    return false;
}

/* A structured log has the addresses and ids in fields beside its message. */
static void put_fields(const char *line, FILE *out)
{
    json_t *object = json_loads(line, 0, NULL);
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        char *text = is_standard_field(key) ? NULL : json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
        if (text)
            fprintf(out, " %s=%s", key, json_is_string(value) ? json_string_value(value) : text);
        free(text);
    }
    json_decref(object);
}

static char *text_make(const char *line, const struct problem *problem)
{
    char *text = NULL;
    size_t length = 0;
    FILE *out = xopen_memstream(&text, &length);
    const char *in_line =
        strlen(problem->message) + 1 == sizeof problem->message ? strstr(line, problem->message) : NULL;
    fputs(in_line ? in_line : problem->message, out); /* the message was cut */
    if (*line == '{')
        put_fields(line, out);
    fclose(out);

    if (length > TEXT_LONGEST)
        memcpy(text + TEXT_LONGEST - 3, "...", 4);
    lines_clean(text);
    return text;
}

/* ---- the list ---- */

void complaints_see(struct complaints *all, uint32_t source, const char *line, const struct problem *problem,
                    struct complaint_place place)
{
    struct complaint c = {.source = source, .level = problem->level, .count = 1, .first = place, .last = place};
    if (!*problem->message || (!problem->level && !problem->is_log))
        return;

    template_read(problem->message, &c);
    const uint64_t parts[] = {c.shape, source, problem->level};
    const uint64_t key = map_key(parts, sizeof parts);
    void *known = map_get(&all->index, key);
    if (known && known != HARMLESS) {
        all->item[(uintptr_t)known - 1].count++;
        all->item[(uintptr_t)known - 1].last = place;
    }
    if (known || all->count == COMPLAINTS_MOST || (!c.level && all->index.count >= TEMPLATES_MOST))
        return;

    const bool complains = words_weigh(problem->message, &c);
    if (!c.level && (!complains || all->remarks++ >= REMARKS_MOST)) {
        map_put(&all->index, key, HARMLESS);
        return;
    }
    c.text = text_make(line, problem);
    *ARRAY_ADD(all->item, all->count) = c;
    map_put(&all->index, key, (void *)(uintptr_t)all->count); /* NOLINT(performance-no-int-to-ptr) */
}

void complaints_fini(struct complaints *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->item[i].text);
    free(all->item);
    map_fini(&all->index);
    *all = (struct complaints){0};
}

int complaint_weight(const struct complaint *c)
{
    static const int by_level[] = {
        [PROBLEM_NONE] = 5, [PROBLEM_SUSPECT] = 22, [PROBLEM_WARNING] = 30, [PROBLEM_ERROR] = 45, [PROBLEM_FATAL] = 70};
    int weight = by_level[c->level];
    if (c->count >= COMPLAINT_REPEATS)
        weight += 12;
    if (c->is_specific)
        weight += 35;
    return c->is_symptom ? weight - 20 : weight;
}
