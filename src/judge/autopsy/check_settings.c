/* Compares the settings that a node logged at its failing starts with those of the start before them. */
#include "autopsy/node_logs.h"

#include <stdlib.h>
#include <string.h>

#include "log/quote.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define STARTUP (10 * SECOND)
#define LINE_LONGEST 4096
#define SETTINGS_MOST 512
#define CHANGES_SHOWN 6
#define KEY_SIGNS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"

struct setting {
    uint64_t id; /* of the line's template and the key */
    uint64_t digest;
    bool is_ambiguous; /* One start logged several values. */
    bool is_secret;
    char key[64], value[80];
};

struct settings {
    struct setting item[SETTINGS_MOST];
    size_t count;
};

static struct setting *setting_find(struct settings *all, uint64_t id)
{
    for (struct setting *s = all->item; s < all->item + all->count; s++) {
        if (s->id == id)
            return s;
    }
    return NULL;
}

/* These change by themselves, or have a finding of their own. */
static bool is_state(const char *key)
{
    static const char *const endings[] = {"index", "term", "pid",  "revision", "offset",      "time", "took",
                                          "free",  "sha",  "date", "version",  "initialized", "-id",  "_id"};
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        if (text_ends_caseless(key, endings[i]))
            return true;
    }
    return false;
}

static void setting_add(struct settings *all, uint64_t template, const char *key, const char *value)
{
    struct setting s = {.id = template ^ map_text_key(key), .digest = map_text_key(value)};
    struct setting *known = setting_find(all, s.id);
    if (known)
        known->is_ambiguous |= known->digest != s.digest;
    if (known || all->count == SETTINGS_MOST || is_state(key))
        return;

    s.is_secret = autopsy_may_be_secret(key) || autopsy_may_be_secret(value) || strchr(value, '@');
    text_copy(key, s.key, sizeof s.key);
    text_copy(value, s.value, sizeof s.value);
    if (strlen(value) >= sizeof s.value)
        memcpy(s.value + sizeof s.value - sizeof "...", "...", sizeof "...");
    all->item[all->count++] = s;
}

/* The next "key=" that follows a blank or a colon. NULL: there is none. */
static char *key_next(char *text)
{
    for (; (text = strpbrk(text, " :")); text++) {
        const size_t length = strspn(text + 1, KEY_SIGNS);
        if (length && text[1 + length] == '=')
            return text + 1;
    }
    return NULL;
}

/* Reads "starting a server key=value key=value", or "some key = value". It cuts the text into pieces. */
static void line_read(struct settings *all, char *text)
{
    static const char *const topics[] = {"start", "config",   "setting",     "option",
                                         "flag",  "argument", "environment", NULL};
    char *key = key_next(text);
    char *sign = strstr(text, " = ");
    if (sign && (!key || sign < key)) {
        *sign = '\0';
        const char *colon = strrchr(text, ':');
        if (!strpbrk(text, "0123456789") && !strstr(sign + 1, " = "))
            setting_add(all, 0, colon ? colon + 1 + strspn(colon + 1, " ") : text, sign + strlen(" = "));
        return;
    }
    if (!key)
        return;

    key[-1] = '\0';
    const uint64_t template = log_template_read(text).shape;
    for (char *next; key && text_mentions_any(text, topics); key = next) {
        char *value = strchr(key, '=');
        *value++ = '\0';
        next = key_next(value);
        if (next)
            next[-1] = '\0';
        setting_add(all, template, key, value);
    }
}

static struct settings *settings_read(const struct node_logs *logs, const struct node_life *life)
{
    struct settings *all = xcalloc(1, sizeof *all);
    char text[LINE_LONGEST];
    for (const struct complaint *c = logs->complaints.item; c < logs->complaints.item + logs->complaints.count; c++) {
        if (logs->life + c->source != life || !c->is_log || c->level >= PROBLEM_WARNING)
            continue;
        for (size_t i = 0; i < c->lines && c->line[i].at.time < life->first + STARTUP; i++) {
            log_quote(c->line[i].raw, text, sizeof text);
            line_read(all, text);
        }
    }
    return all;
}

static const char *say_change(struct autopsy *a, const struct setting *now, const struct setting *before)
{
    if (now->is_secret || before->is_secret)
        return say(a, "%s (not printed)", now->key);
    return say(a, "%s=%s (was %s)", now->key, *now->value ? now->value : "\"\"",
               *before->value ? before->value : "\"\"");
}

void check_settings(struct autopsy *a, const struct node_logs *logs, const struct node_life *first,
                    const struct node_life *latest)
{
    const struct node_life *good = first - 1;
    struct settings *now = settings_read(logs, latest);
    struct settings *onset = settings_read(logs, first);
    struct settings *before = settings_read(logs, good);
    const char *text = "";
    size_t count = 0;
    for (const struct setting *s = now->item; s < now->item + now->count; s++) {
        const struct setting *old = setting_find(before, s->id);
        const struct setting *same = setting_find(onset, s->id);
        const bool is_steady = same && same->digest == s->digest && !s->is_ambiguous;
        const bool has_changed = old && !old->is_ambiguous && old->digest != s->digest;
        if (is_steady && has_changed && count++ < CHANGES_SHOWN)
            text = say(a, "%s%s%s", text, *text ? ", " : "", say_change(a, s, old));
    }
    if (count && good->tails) {
        const struct complaint_place at = {good->tail->line->at.process, 0, good->first};
        finding_add(a, (struct finding){.kind = FINDING_SETTINGS_CHANGED, .node = latest->node},
                    "%s logged different settings at its failing %s than at its last good start%s: %s%s.",
                    a->disk[latest->node].name, first < latest ? "starts" : "start", say_log_time(a, logs, "at", &at),
                    text, count > CHANGES_SHOWN ? say(a, ", and %zu more", count - CHANGES_SHOWN) : "");
    }
    free(now);
    free(onset);
    free(before);
}
