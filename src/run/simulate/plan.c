#include "simulate/plan.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/fault.h"
#include "trace/java.h"
#include "util/alloc.h"
#include "util/args.h"
#include "util/digits.h"
#include "util/text.h"
#include "util/units.h"

#define STEPS_MOST 1000000u
#define MEMORY_LEAST (16 << 20)

static const char *const change_word[] = {
    [PLAN_TIMER] = "timer",
    [PLAN_DRAW] = "draw", [PLAN_DROP] = "drop", [PLAN_DELAY] = "delay", [PLAN_FAIL] = "fail", [PLAN_CRASH] = "crash",
    [PLAN_CLOCK] = "clock", [PLAN_READ] = "read", [PLAN_AFTER] = "after", [PLAN_FRESH] = "fresh",
};

static bool has_value(enum plan_kind kind)
{
    return kind == PLAN_TIMER || kind == PLAN_DRAW || kind == PLAN_DELAY || kind == PLAN_FAIL || kind == PLAN_CLOCK || kind == PLAN_FRESH;
}

/* ---- reading ---- */

static bool wrong(struct drd_error *e, const char *word, const char *want)
{
    return error_set(e, DRD_EXIT_USAGE, "%.64s: not %s", word ? word : "(nothing)", want);
}

/* Seconds with up to nine places, exact: "1.25" is 1250000000; or a time with its unit: "1250ms". */
static bool moment_read(const char *text, uint64_t *ns)
{
    uint64_t whole = 0, part = 0, unit = SECOND;
    const char *at = text;
    for (; isdigit((unsigned char)*at); at++)
        if ((whole = whole * 10 + (uint64_t)(*at - '0')) > UINT64_MAX / SECOND / 20)
            return false;
    if (at == text)
        return false;
    if (*at == '.')
        for (at++; isdigit((unsigned char)*at) && unit > 1; at++)
            part += (uint64_t)(*at - '0') * (unit /= 10);
    *ns = whole * SECOND + part;
    int64_t with_unit = 0;
    if (!isalpha((unsigned char)*at) && !(*at & 0x80))
        return !*at;
    return fault_duration(text, &with_unit) && with_unit >= 0 && (*ns = (uint64_t)with_unit, true);
}

static bool number_read(const char *text, int64_t *value)
{
    char *end;
    errno = 0;
    *value = *text == '-' ? strtoll(text, &end, 10) : (int64_t)strtoull(text, &end, 10);
    return end != text && !*end && !errno && !isspace((unsigned char)*text);
}

static bool event_read(const char *text, uint32_t *number, uint64_t *event)
{
    char *end;
    if (!isdigit((unsigned char)*text))
        return false;
    errno = 0;
    unsigned long process = strtoul(text, &end, 10);
    if (errno || process > UINT32_MAX || *end != '@' || !isdigit((unsigned char)end[1]))
        return false;
    *number = (uint32_t)process;
    *event = strtoull(end + 1, &end, 10);
    return !errno && !*end;
}

static char *word_next(char **rest)
{
    char *word;
    while ((word = strsep(rest, " \t\r")) && !*word)
        ;
    return word;
}

static bool read_fault(char *rest, struct plan_step *s, struct drd_error *e)
{
    const char *at = word_next(&rest), *words = rest ? rest + strspn(rest, " \t") : "";
    s->kind = PLAN_FAULT;
    if (!at || !moment_read(at, &s->at))
        return wrong(e, at, "a time in seconds");
    return fault_read(&s->fault, words, e);
}

/* Pairs of hexadecimal digits; none: the file is empty there. */
static bool read_bytes(const char *text, struct plan_step *s)
{
    size_t length = text ? strlen(text) : 0;
    if (length % 2 || length >= sizeof s->words || (text && strspn(text, "0123456789abcdef") != length))
        return false;
    snprintf(s->words, sizeof s->words, "%s", text ? text : "");
    return true;
}

size_t plan_bytes(const struct plan_step *s, uint8_t out[100])
{
    return hex_read(s->words, out, sizeof s->words / 2);
}

static bool read_change(char *rest, struct plan_step *s, struct drd_error *e)
{
    const char *event = word_next(&rest), *what, *value;
    if (!event || !event_read(event, &s->process, &s->event))
        return wrong(e, event, "an event, PROCESS@NUMBER");
    what = word_next(&rest);
    s->kind = PLAN_TIMER;
    while (what && s->kind <= PLAN_FRESH && strcmp(what, change_word[s->kind]))
        s->kind++;
    if (!what || s->kind > PLAN_FRESH || !s->process)
        return wrong(e, what, "a change; expected timer, draw, drop, delay, fail, crash, clock, read, after or fresh");
    value = word_next(&rest);
    if (s->kind == PLAN_AFTER) {
        uint64_t other;
        if (!value || !event_read(value, &s->other, &other) || !s->other || other > INT64_MAX)
            return wrong(e, value, "an event, PROCESS@NUMBER");
        s->value = (int64_t)other;
        value = word_next(&rest);
    }
    if (has_value(s->kind)) {
        if (!value || !number_read(value, &s->value))
            return wrong(e, value, "a number");
        if (s->kind == PLAN_FAIL && (s->value <= 0 || s->value > 4095))
            return wrong(e, value, "an error number");
        value = word_next(&rest);
    } else if (s->kind == PLAN_READ) {
        if (!read_bytes(value, s))
            return wrong(e, value, "up to 99 bytes in hexadecimal digits");
        value = word_next(&rest);
    }
    return !value || wrong(e, value, "expected here, at the end of the line");
}

/* Steps that are a moment, and what each of them has behind it, in this order. */
static const struct timed {
    const char *word;
    enum plan_kind kind;
    bool has_seed, may_name, has_end, has_process;
} timed[] = {
    {"fresh", PLAN_FRESH, .has_seed = true},
    {"strike", PLAN_STRIKE, .has_seed = true, .may_name = true},
    {"rest", PLAN_REST, .has_end = true, .has_process = true},
    {"calm", PLAN_CALM, .has_end = true},
    {"end", PLAN_END, .has_seed = false},
};
#define TIMED (sizeof timed / sizeof *timed)

static bool read_timed(const struct timed *t, char *rest, struct plan_step *s, struct drd_error *e)
{
    const char *word = word_next(&rest);
    uint64_t end;
    int64_t number;
    s->kind = t->kind;
    if (!word || !moment_read(word, &s->at))
        return wrong(e, word, "a time in seconds");
    word = word_next(&rest);
    if (t->has_seed) {
        if (!word || !number_read(word, &s->value))
            return wrong(e, word, "a seed");
        word = word_next(&rest);
    }
    if (t->may_name && word) {
        if (strlen(word) >= sizeof s->words)
            return wrong(e, word, "a node name");
        strcpy(s->words, word);
        word = word_next(&rest);
    }
    if (t->has_end) {
        if (!word || !moment_read(word, &end) || end < s->at || end > INT64_MAX)
            return wrong(e, word, "a later time in seconds");
        s->value = (int64_t)end;
        word = word_next(&rest);
    }
    if (t->has_process) {
        if (!word || !number_read(word, &number) || number < 1 || number > UINT32_MAX)
            return wrong(e, word, "a process number");
        s->process = (uint32_t)number;
        word = word_next(&rest);
    }
    return !word || wrong(e, word, "expected here, at the end of the line");
}

static bool read_holds(char *rest, struct plan_step *s, struct drd_error *e)
{
    const char *word = word_next(&rest);
    s->kind = PLAN_HOLDS;
    s->holds = SCHEDULE_SHORT;
    while (word && s->holds <= SCHEDULE_ONLY_LISTED && strcmp(word, schedule_kind_name(s->holds)))
        s->holds++;
    if (!word || s->holds > SCHEDULE_ONLY_LISTED)
        return wrong(e, word, "a kind of holds; expected short, long or listed");
    word = word_next(&rest);
    if (!word || !number_read(word, &s->value))
        return wrong(e, word, "a seed");
    word = word_next(&rest);
    return !word || wrong(e, word, "expected here, at the end of the line");
}

static bool count_read(const char *word, uint32_t *count, const char *want, struct drd_error *e)
{
    int64_t number;
    if (!word || !number_read(word, &number) || number < 0 || number > UINT32_MAX)
        return wrong(e, word, want);
    *count = (uint32_t)number;
    return true;
}

static bool read_hold(char *rest, struct plan_step *s, struct drd_error *e)
{
    struct schedule_hold *h = &s->hold;
    s->kind = PLAN_HOLD;
    if (!count_read(word_next(&rest), &h->process, "a process number", e))
        return false;
    const char *word = word_next(&rest);
    if (!word || strlen(word) >= SCHEDULE_PLACE)
        return wrong(e, word, "a place, such as FILE:LINE");
    strcpy(s->words, word);
    h->key = schedule_key(word);
    if (!count_read(word_next(&rest), &h->round, "a round number", e) ||
        !count_read(word_next(&rest), &h->visit, "a visit number", e) ||
        !count_read(word_next(&rest), &h->ns, "a time in nanoseconds", e))
        return false;
    word = word_next(&rest);
    if (word && !count_read(word, &h->fence, "a number of lines", e))
        return false;
    word = word_next(&rest);
    return !word || wrong(e, word, "expected here, at the end of the line");
}

/* "3", "3..5", "3.." or "every". */
static bool visits_read(const char *word, struct schedule_sleep *sleep)
{
    if (!strcmp(word, "every"))
        return true;
    if (!isdigit((unsigned char)*word))
        return false;

    char *end;
    const unsigned long long first = strtoull(word, &end, 10);
    unsigned long long last = first;
    if (!strncmp(end, "..", 2)) {
        end += 2;
        last = isdigit((unsigned char)*end) ? strtoull(end, &end, 10) : UINT32_MAX;
    }
    sleep->visit = (uint32_t)first;
    sleep->last = last > first ? (uint32_t)last : 0;
    return !*end && first && first <= last && last <= UINT32_MAX;
}

/* NULL: there are none. */
static const char *digits_end(const char *text)
{
    const size_t count = strspn(text, "0123456789");
    return count ? text + count : NULL;
}

static bool is_line(const char *place)
{
    const char *colon = strrchr(place, ':');
    const char *end = colon ? digits_end(colon + 1) : NULL;
    if (end && *end == '+' && java_is_place(place)) /* after a call of the line */
        end = digits_end(end + 1);
    return end && !*end && colon > place && *place != '/' && strlen(place) < SCHEDULE_PLACE;
}

/* "2" or "1,3". */
static bool nodes_read(const char *word, uint32_t *set, struct drd_error *e)
{
    for (const char *at = word; at && isdigit((unsigned char)*at);) {
        char *end;
        const unsigned long node = strtoul(at, &end, 10);
        if (!node || node >= INSIDE_NODES)
            break;
        *set |= 1u << node;
        if (!*end)
            return true;
        at = *end == ',' ? end + 1 : NULL;
    }
    return wrong(e, word, "a set of nodes; expected numbers from 1 to 31, such as 2 or 1,3");
}

static bool inside_fault_read(char **rest, struct inside_fault *f, struct drd_error *e)
{
    const char *word = word_next(rest);
    f->kind = INSIDE_STALL;
    while (word && f->kind < INSIDE_KINDS && strcmp(word, inside_kind_name(f->kind)) != 0)
        f->kind++;
    if (!word || f->kind == INSIDE_KINDS)
        return wrong(e, word, "a fault inside a process; expected stall, pause, cut, hold, drop, mute or lose");
    return (f->kind < INSIDE_PAUSE || nodes_read(word_next(rest), &f->from, e)) &&
           (f->kind < INSIDE_CUT || nodes_read(word_next(rest), &f->to, e));
}

/* `step` is sleep, longer or inside. */
static bool read_sleep(const char *step, char *rest, struct plan_step *s, struct drd_error *e)
{
    const char *word = word_next(&rest);
    if (!word || !is_line(word))
        return wrong(e, word, "a line; expected FILE:LINE, without an absolute path");
    *s = plan_sleep(word, 0, 0);
    s->sleep.is_timer = !strcmp(step, "longer");
    word = word_next(&rest);
    if (!word || !visits_read(word, &s->sleep))
        return wrong(e, word, "a visit; expected a number from 1, FIRST..LAST or every");
    word = word_next(&rest);
    if (!word || !moment_read(word, &s->sleep.ns) || !s->sleep.ns)
        return wrong(e, word, "a time in seconds above 0");
    if (!strcmp(step, "inside") && !inside_fault_read(&rest, &s->sleep.fault, e))
        return false;
    word = word_next(&rest);
    if (word && !count_read(word, &s->sleep.process, "a process number", e))
        return false;
    word = word_next(&rest);
    return !word || wrong(e, word, "expected here, at the end of the line");
}

/* The settings that have at most one value. */
enum setting_value { SETTING_SEED, SETTING_TIME, SETTING_WORD, SETTING_NAME, SETTING_SIZE, SETTING_FLAG };
static const struct setting {
    const char *word;
    enum plan_kind kind;
    enum setting_value value;
    const char *choice; /* SETTING_WORD: the only one */
} settings[] = {
    {"delays", PLAN_DELAYS, SETTING_SEED, NULL},     {"lines", PLAN_LINES, SETTING_WORD, "all"},
    {"schedule", PLAN_SCHEDULE, SETTING_SEED, NULL}, {"random", PLAN_RANDOM, SETTING_SEED, NULL},
    {"clock", PLAN_START, SETTING_TIME, NULL},       {"files", PLAN_FILES, SETTING_SEED, NULL},
    {"loops", PLAN_LOOPS, SETTING_WORD, "timed"},    {"limit", PLAN_LIMIT, SETTING_TIME, NULL},
    {"skews", PLAN_SKEWS, SETTING_SEED, NULL},       {"places", PLAN_PLACES, SETTING_WORD, "paths"},
    {"inside", PLAN_INSIDE, SETTING_SEED, NULL},     {"test", PLAN_TEST, SETTING_NAME, NULL},
    {"events", PLAN_EVENTS, SETTING_SEED, NULL},     {"memory", PLAN_MEMORY, SETTING_SIZE, NULL},
    {"counter", PLAN_COUNTER, SETTING_WORD, "timed"}, {"polls", PLAN_POLLS, SETTING_WORD, "brief"},
    {"workload", PLAN_WORKLOAD, SETTING_FLAG, NULL}, {"permissions", PLAN_PERMISSIONS, SETTING_FLAG, NULL},
    {"jvm", PLAN_JVM, SETTING_WORD, "timed"},        {"turns", PLAN_TURNS, SETTING_WORD, "ordered"},
    {"built", PLAN_BUILT, SETTING_WORD, "visible"},  {"settings", PLAN_SETTINGS, SETTING_WORD, "low"},
};
#define SETTINGS (sizeof settings / sizeof *settings)

static const struct setting *setting_named(const char *word)
{
    for (const struct setting *setting = settings; setting < settings + SETTINGS; setting++)
        if (!strcmp(word, setting->word))
            return setting;
    return NULL;
}

static bool read_setting(const struct setting *setting, char *rest, struct plan_step *s, struct drd_error *e)
{
    const char *word = setting->value == SETTING_FLAG ? NULL : word_next(&rest);
    s->kind = setting->kind;
    if (setting->value == SETTING_SIZE && !(word && args_size(word, (uint64_t *)&s->value) && s->value >= MEMORY_LEAST))
        return wrong(e, word, "a size of at least 16M, such as 512M or 3G");
    if (setting->value == SETTING_SEED && !(word && number_read(word, &s->value)))
        return wrong(e, word, s->kind == PLAN_EVENTS ? "a number of events" : "a seed");
    if (setting->value == SETTING_TIME && !(word && moment_read(word, (uint64_t *)&s->value)))
        return wrong(e, word, "a time in seconds");
    if (setting->value == SETTING_WORD && !(word && !strcmp(word, setting->choice))) {
        char expected[80];
        snprintf(expected, sizeof expected, "a choice of %s; expected %s", setting->word, setting->choice);
        return wrong(e, word, expected);
    }
    if (setting->value == SETTING_NAME && !(word && strlen(word) < sizeof s->words))
        return wrong(e, word, "the name of a test");
    if (setting->value == SETTING_NAME)
        strcpy(s->words, word);
    if (s->kind == PLAN_LIMIT && !s->value)
        return wrong(e, word, "a time in seconds above 0");

    word = word_next(&rest);
    if (s->kind == PLAN_PERMISSIONS && word) {
        if (!number_read(word, &s->value) || s->value < 1 || s->value >= UINT32_MAX)
            return wrong(e, word, "the id of an ordinary user, such as 1000");
        word = word_next(&rest);
    }
    if (s->kind == PLAN_RANDOM && word) {
        if (!moment_read(word, &s->at))
            return wrong(e, word, "a time in seconds");
        word = word_next(&rest);
    }
    return !word || wrong(e, word, "expected here, at the end of the line");
}

/* Releases up to 0.3.0 had five simulators. These lines chose one, or corrected one. */
static bool read_retired(struct plan *p, const char *name, char *rest, struct drd_error *e)
{
    static const char *const retired[] = {"simulator 0", "simulator 1", "simulator 2",       "simulator 3",
                                          "simulator 4", "syncs all",   "interfaces listed", NULL};
    const char *value = word_next(&rest);
    char line[80];
    snprintf(line, sizeof line, "%s %s", name, value ? value : "");
    p->is_of_earlier_release = true;
    return (text_is_any(line, retired) && !word_next(&rest)) ||
           error_set(e, DRD_EXIT_USAGE, "%s: DRD has only one simulator; delete this line", line);
}

static bool line_read(struct plan *p, char *line, struct drd_error *e)
{
    struct plan_step s = {0};
    const char *word = word_next(&line);
    if (!word || *word == '#')
        return true;
    if (text_is(word, "simulator") || text_is(word, "syncs") || text_is(word, "interfaces"))
        return read_retired(p, word, line, e);
    size_t kind = 0;
    while (kind < TIMED && strcmp(word, timed[kind].word))
        kind++;
    bool ok;
    if (!strcmp(word, "at"))
        ok = read_fault(line ? line : (char[1]){0}, &s, e);
    else if (!strcmp(word, "event"))
        ok = read_change(line, &s, e);
    else if (!strcmp(word, "holds"))
        ok = read_holds(line, &s, e);
    else if (!strcmp(word, "hold"))
        ok = read_hold(line, &s, e);
    else if (!strcmp(word, "sleep") || !strcmp(word, "longer") || (!strcmp(word, "inside") && line && strchr(line, ':')))
        ok = read_sleep(word, line, &s, e);
    else if (setting_named(word))
        ok = read_setting(setting_named(word), line, &s, e);
    else if (kind < TIMED)
        ok = read_timed(&timed[kind], line, &s, e);
    else
        ok = wrong(e, word, "a line of a plan; expected at, event, fresh, strike, rest, calm, holds, hold, sleep, longer, delays, "
                            "lines, schedule, random, clock, skews, files, loops, inside, events, test, workload, memory, "
                            "permissions, limit or end");
    return ok && plan_add(p, &s, e);
}

bool plan_read(struct plan *p, const char *text, struct drd_error *e)
{
    char *copy = xstrdup(text), *rest = copy, *line;
    unsigned number = 0;
    bool ok = true;
    *p = (struct plan){0};
    while (ok && (line = strsep(&rest, "\n"))) {
        number++;
        ok = line_read(p, line, e) || error_wrap(e, "line %u", number);
    }
    free(copy);
    if (!ok)
        plan_fini(p);
    return ok;
}

bool plan_add(struct plan *p, const struct plan_step *step, struct drd_error *e)
{
    if (p->count == STEPS_MOST)
        return error_set(e, DRD_EXIT_USAGE, "the plan has more than %u lines", STEPS_MOST);
    plan_append(p, step);
    return true;
}

void plan_append(struct plan *p, const struct plan_step *step)
{
    *ARRAY_ADD(p->step, p->count) = *step;
}

struct plan plan_without(const struct plan *p, bool (*is_left_out)(const struct plan_step *))
{
    struct plan copy = {0};
    for (size_t i = 0; i < p->count; i++)
        if (!is_left_out || !is_left_out(&p->step[i]))
            plan_append(&copy, &p->step[i]);
    return copy;
}

struct plan plan_copy(const struct plan *p)
{
    return plan_without(p, NULL);
}

size_t plan_count(const struct plan *p, bool (*counts)(const struct plan_step *))
{
    size_t count = 0;
    for (size_t i = 0; i < p->count; i++)
        count += counts(&p->step[i]);
    return count;
}

struct plan_step *plan_find(const struct plan *p, enum plan_kind kind)
{
    for (size_t i = p ? p->count : 0; i--;)
        if (p->step[i].kind == kind)
            return &p->step[i];
    return NULL;
}

void plan_set(struct plan *p, const struct plan_step *step)
{
    struct plan_step *old = plan_find(p, step->kind);
    if (old)
        *old = *step;
    else
        plan_append(p, step);
}

bool plan_has_faults(const struct plan *p)
{
    for (const struct plan_step *step = p->step; step < p->step + p->count; step++)
        if (!plan_is_hold(step) && !plan_is_setting(step) && step->kind != PLAN_FRESH && step->kind != PLAN_CALM)
            return true;
    return plan_has_inside(p);
}

bool plan_has_paths(const struct plan *p)
{
    for (size_t i = 0; p && i < p->count; i++) {
        const struct plan_step *s = &p->step[i];
        const bool has_place = s->kind == PLAN_HOLD || s->kind == PLAN_SLEEP;
        if (s->kind == PLAN_PLACES || (has_place && strchr(s->words, '/')))
            return true;
    }
    return false;
}

bool plan_has_inside(const struct plan *p)
{
    for (size_t i = 0; p && i < p->count; i++)
        if (p->step[i].kind == PLAN_INSIDE || (p->step[i].kind == PLAN_SLEEP && p->step[i].sleep.fault.kind))
            return true;
    return false;
}

struct plan_step plan_sleep(const char *place, uint32_t visit, uint64_t ns)
{
    struct plan_step s = {.kind = PLAN_SLEEP, .sleep = {.key = schedule_key(place), .visit = visit, .ns = ns}};
    snprintf(s.words, SCHEDULE_PLACE, "%s", place);
    return s;
}

struct plan_step plan_sleep_in(uint32_t process, const char *place, uint32_t visit, uint64_t ns)
{
    struct plan_step s = plan_sleep(place, visit, ns);
    s.sleep.process = process;
    return s;
}

struct plan_step plan_hold(const char *place, const struct schedule_hold *hold)
{
    struct plan_step s = {.kind = PLAN_HOLD, .hold = *hold};
    snprintf(s.words, SCHEDULE_PLACE, "%s", place);
    return s;
}

void plan_fini(struct plan *p)
{
    free(p->step);
    *p = (struct plan){0};
}

/* ---- delays ---- */

uint64_t plan_delay_ns(const struct plan_step *s)
{
    return s->kind == PLAN_HOLD ? s->hold.ns : s->sleep.ns;
}

void plan_delay_set(struct plan_step *s, uint64_t ns)
{
    if (s->kind == PLAN_HOLD)
        s->hold.ns = ns < UINT32_MAX ? (uint32_t)ns : UINT32_MAX;
    else
        s->sleep.ns = ns;
}

size_t plan_delays(const struct plan *p)
{
    return plan_count(p, plan_is_delay);
}

struct plan_step *plan_longest(const struct plan *p)
{
    struct plan_step *longest = NULL;
    for (size_t i = 0; i < p->count; i++)
        if (plan_is_delay(&p->step[i]) && (!longest || plan_delay_ns(&p->step[i]) > plan_delay_ns(longest)))
            longest = &p->step[i];
    return longest;
}

uint64_t plan_longest_ns(const struct plan *p)
{
    const struct plan_step *longest = plan_longest(p);
    return longest ? plan_delay_ns(longest) : 0;
}

void plan_delays_scale(struct plan *p, uint64_t ns)
{
    const uint64_t longest = plan_longest_ns(p);
    for (size_t i = 0; longest && i < p->count; i++) {
        if (!plan_is_delay(&p->step[i]))
            continue;
        const uint64_t share = (uint64_t)((unsigned __int128)plan_delay_ns(&p->step[i]) * ns / longest);
        plan_delay_set(&p->step[i], share ? share : 1); /* plan_read refuses a sleep of 0 ns. */
    }
}

/* ---- writing ---- */

static void moment_print(uint64_t ns, FILE *out)
{
    fprintf(out, " %" PRIu64 ".%09" PRIu64, (uint64_t)(ns / SECOND), (uint64_t)(ns % SECOND));
}

static void hold_print(const struct plan_step *s, FILE *out)
{
    const struct schedule_hold *h = &s->hold;
    fprintf(out, "hold %u %s %u %u %u", h->process, s->words, h->round, h->visit, h->ns);
    if (h->fence)
        fprintf(out, " %u", h->fence);
    fputc('\n', out);
}

static void nodes_print(uint32_t set, FILE *out)
{
    for (uint32_t left = set; left; left &= left - 1)
        fprintf(out, "%c%d", left == set ? ' ' : ',', __builtin_ctz(left));
}

static void sleep_print(const struct plan_step *s, FILE *out)
{
    const struct schedule_sleep *sleep = &s->sleep;
    const char *plain = sleep->is_timer ? "longer" : "sleep";
    fprintf(out, "%s %s ", sleep->fault.kind ? "inside" : plain, s->words);
    if (!sleep->visit)
        fputs("every", out);
    else if (sleep->last <= sleep->visit)
        fprintf(out, "%u", sleep->visit);
    else if (sleep->last == UINT32_MAX)
        fprintf(out, "%u..", sleep->visit);
    else
        fprintf(out, "%u..%u", sleep->visit, sleep->last);
    moment_print(sleep->ns, out);
    if (sleep->fault.kind)
        fprintf(out, " %s", inside_kind_name(sleep->fault.kind));
    nodes_print(sleep->fault.from, out);
    nodes_print(sleep->fault.to, out);
    if (sleep->process)
        fprintf(out, " %u", sleep->process);
    fputc('\n', out);
}

static void size_print(uint64_t bytes, FILE *out)
{
    static const char *const unit[] = {"", "K", "M", "G"};
    size_t at = 0;
    for (; at + 1 < sizeof unit / sizeof *unit && bytes % 1024 == 0; at++)
        bytes /= 1024;
    fprintf(out, " %" PRIu64 "%s", bytes, unit[at]);
}

static void setting_print(const struct plan_step *s, FILE *out)
{
    const struct setting *setting = settings;
    while (setting->kind != s->kind)
        setting++;

    fputs(setting->word, out);
    switch (setting->value) {
    case SETTING_SEED: fprintf(out, " %" PRIu64, (uint64_t)s->value); break;
    case SETTING_TIME: moment_print((uint64_t)s->value, out); break;
    case SETTING_WORD: fprintf(out, " %s", setting->choice); break;
    case SETTING_NAME: fprintf(out, " %s", s->words); break;
    case SETTING_SIZE: size_print((uint64_t)s->value, out); break;
    case SETTING_FLAG: break;
    }
    if (s->kind == PLAN_PERMISSIONS && s->value)
        fprintf(out, " %" PRId64, s->value);
    if (s->kind == PLAN_RANDOM && s->at)
        moment_print(s->at, out);
    fputc('\n', out);
}

static void step_print(const struct plan_step *s, FILE *out)
{
    char fault[FAULT_TEXT];
    if (s->kind == PLAN_FAULT)
        fputs("at", out), moment_print(s->at, out), fprintf(out, " %s\n", fault_text(&s->fault, fault, sizeof fault));
    else if (s->kind == PLAN_FRESH && plan_at_moment(s))
        fputs("fresh", out), moment_print(s->at, out), fprintf(out, " %" PRIu64 "\n", (uint64_t)s->value);
    else if (s->kind == PLAN_STRIKE)
        fputs("strike", out), moment_print(s->at, out), fprintf(out, " %" PRIu64 "%s%s\n", (uint64_t)s->value, *s->words ? " " : "", s->words);
    else if (s->kind == PLAN_REST)
        fputs("rest", out), moment_print(s->at, out), moment_print((uint64_t)s->value, out), fprintf(out, " %u\n", s->process);
    else if (s->kind == PLAN_CALM)
        fputs("calm", out), moment_print(s->at, out), moment_print((uint64_t)s->value, out), fputc('\n', out);
    else if (s->kind == PLAN_END)
        fputs("end", out), moment_print(s->at, out), fputc('\n', out);
    else if (s->kind == PLAN_HOLDS)
        fprintf(out, "holds %s %" PRIu64 "\n", schedule_kind_name(s->holds), (uint64_t)s->value);
    else if (s->kind == PLAN_HOLD)
        hold_print(s, out);
    else if (s->kind == PLAN_SLEEP)
        sleep_print(s, out);
    else if (plan_is_setting(s))
        setting_print(s, out);
    else if (s->kind == PLAN_READ)
        fprintf(out, "event %u@%" PRIu64 " read%s%s\n", s->process, s->event, *s->words ? " " : "", s->words);
    else if (s->kind == PLAN_AFTER)
        fprintf(out, "event %u@%" PRIu64 " after %u@%" PRId64 "\n", s->process, s->event, s->other, s->value);
    else if (!has_value(s->kind))
        fprintf(out, "event %u@%" PRIu64 " %s\n", s->process, s->event, change_word[s->kind]);
    else
        fprintf(out, "event %u@%" PRIu64 " %s %s%" PRId64 "\n", s->process, s->event, change_word[s->kind],
                s->kind == PLAN_TIMER && s->value >= 0 ? "+" : "", s->value);
}

char *plan_text(const struct plan *p)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; i < p->count; i++)
        step_print(&p->step[i], out);
    fclose(out);
    return text;
}

char *plan_line(const struct plan_step *s)
{
    char *line = plan_text(&(struct plan){.step = (struct plan_step *)(uintptr_t)s, .count = 1});
    line[strcspn(line, "\n")] = 0;
    return line;
}
