#include "diff/noise.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"

#define DIGITS "0123456789"
#define HEX DIGITS "abcdefABCDEF"
#define ALNUM DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define IN_PATH ALNUM "._-+/"
#define NAME_MOST 255
#define SECONDS_NEAR (2 * UINT64_C(86400))
#define PID_LEAST 300 /* A smaller number is more often a setting than a pid. */

/* A position in a text. */
struct scan {
    const struct noise *noise;
    const char *begin, *at;
    enum noise_level level;
    bool ports_vary;
};

void noise_fini(struct noise *n)
{
    for (int i = 0; i < 2; i++) {
        map_fini(&n->run[i].names);
        map_fini(&n->run[i].given);
        map_fini(&n->run[i].pids);
        map_fini(&n->run[i].chosen_ports);
        map_fini(&n->run[i].assigned_ports);
        free(n->run[i].directory);
        free(n->run[i].build);
    }
}

bool noise_is_variable(const char *name)
{
    static const char patterns[] =
        "DRD_* PWD OLDPWD _ SHLVL TMPDIR LD_PRELOAD LINES COLUMNS HOSTNAME RANDOM SSH_* XDG_* DBUS_* TMUX* STY "
        "WINDOWID "
        "TERM_SESSION_ID ITERM_* VSCODE_* GNOME_TERMINAL_* GPG_TTY INVOCATION_ID JOURNAL_* SYSTEMD_EXEC_PID GITHUB_* "
        "RUNNER_* "
        "ACTIONS_* CI_* GITLAB_* BUILDKITE_* CIRCLE_* TRAVIS_* DRONE_* JENKINS_* HUDSON_* BUILD_ID BUILD_NUMBER "
        "BUILD_TAG "
        "BUILD_URL *_DISPLAY_NAME *_DISPLAY_URL EXECUTOR_NUMBER GIT_*COMMIT *RUN_ID *JOB_ID PYTEST_CURRENT_TEST";
    char pattern[32];
    for (const char *p = patterns; *p; p += strspn(p, " ")) {
        size_t length = strcspn(p, " ");
        snprintf(pattern, sizeof pattern, "%.*s", (int)length, p);
        if (!fnmatch(pattern, name, 0))
            return true;
        p += length;
    }
    return false;
}

char *noise_variable_as_given(const char *entry)
{
    static const struct {
        const char *name, *added; /* `added` NULL: DRD replaces the value */
    } own[] = {{"GOFLAGS=", "-count=1"},
               {"ASAN_OPTIONS=", "detect_leaks=0"},
               {"LSAN_OPTIONS=", "detect_leaks=0"},
               {"OPENSSL_ia32cap=", NULL}};
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
        const char *value = text_after(entry, own[i].name);
        if (!value)
            continue;
        if (!own[i].added)
            return NULL;

        const size_t length = strlen(own[i].added);
        while (!strncmp(value, own[i].added, length) && strchr(" :", value[length]))
            value += length + (value[length] != '\0');
        static const char *const go_flags[] = {"-parallel=", "'-ldflags=-s=false", "-w=false'", NULL};
        while (text_starts_any(value, go_flags)) { /* DRD adds these to GOFLAGS too. */
            value += strcspn(value, " ");
            value += *value != '\0';
        }
        return *value ? xasprintf("%s%s", own[i].name, value) : NULL;
    }
    return xstrdup(entry);
}

static bool is_alnum(char c)
{
    return isalnum((unsigned char)c);
}

/* As strspn, but a very long word costs no more than a name. */
static size_t span(const char *text, const char *accepted)
{
    size_t length = 0;
    while (length < NAME_MOST && text[length] && strchr(accepted, text[length]))
        length++;
    return length;
}

void noise_see_given(struct noise_run *run, const char *text)
{
    while (*text) {
        const size_t length = span(text, ALNUM);
        if (length >= 4)
            set_add(&run->given, map_key(text, length));
        text += length ? length : 1;
    }
}

static char before(const struct scan *s, size_t distance)
{
    return (char)((size_t)(s->at - s->begin) >= distance ? *(s->at - distance) : '\0');
}

/* Whether the word before the value ends with `key`: "port" in `--port 80`, `PORT=80` and `"http_port": 80`. */
static bool has_key(const struct scan *s, const char *key)
{
    const size_t length = strlen(key);
    const char *end = s->at;
    while (end > s->begin && s->at - end < 8 && strchr("=: \t\n\"'", end[-1]))
        end--;
    if (end == s->at || (size_t)(end - s->begin) < length || strncasecmp(end - length, key, length) != 0)
        return false;

    const char *word = end - length;
    bool is_camel_case = isupper((unsigned char)*word) && word > s->begin && islower((unsigned char)word[-1]);
    return word == s->begin || !is_alnum(word[-1]) || is_camel_case;
}

static bool is_in_one(const struct map *a, const struct map *b, uint64_t value)
{
    return !map_get(a, value) != !map_get(b, value);
}

static bool leads_to(const char *path, const char *file)
{
    return text_starts(file, path) && strchr("/", file[strlen(path)]);
}

/* ---- Each of these returns the length of the value at s->at, or 0. ---- */

static size_t directory_length(const struct scan *s)
{
    const char *a = s->noise->run[0].directory, *b = s->noise->run[1].directory;
    size_t longest = 0;
    if (*s->at != '/' || !a || !b || !strcmp(a, b))
        return 0;
    for (int i = 0; i < 2; i++) {
        const char *directory = s->noise->run[i].directory;
        size_t length = strlen(directory);
        if (length > longest && length > 1 && !strncmp(s->at, directory, length) && !is_alnum(s->at[length]))
            longest = length;
    }
    return longest;
}

/* The path of one twin's build, or of a folder that holds only that build. */
static size_t build_length(const struct scan *s)
{
    const struct noise_run *run = s->noise->run;
    const bool begins_word = s->at == s->begin || !strchr(IN_PATH, s->at[-1]);
    const size_t length = run[0].build && begins_word ? span(s->at, IN_PATH) : 0;
    bool is_build = false;
    for (int i = 0; i < 2 && length && run[i].directory; i++) {
        char *path = xasprintf("%s/%.*s", *s->at == '/' ? "" : run[i].directory, (int)length, s->at);
        text_path_normalize(path);
        is_build |= leads_to(path, run[i].build) && !leads_to(path, run[!i].build);
        free(path);
    }
    return is_build ? length : 0;
}

/* /tmp/cluster.MLIxto, as from the template cluster.XXXXXX. */
static size_t template_length(const struct scan *s)
{
    const size_t length = span(s->at, ALNUM "._-");
    if (s->at - s->begin < 5 || strncmp(s->at - 5, "/tmp/", 5) != 0 || length < 8 || s->at[length - 7] != '.')
        return 0;
    const char *suffix = s->at + length - 6;
    return span(suffix, ALNUM) == 6 && span(suffix, "abcdefghijklmnopqrstuvwxyz") < 6 ? length : 0;
}

static size_t name_length(const struct scan *s)
{
    const struct noise_run *run = s->noise->run;
    for (size_t length = span(s->at, ALNUM "._-"); length; length--) {
        if (!is_alnum(s->at[length]) && is_in_one(&run[0].names, &run[1].names, map_key(s->at, length)))
            return length;
    }

    /* mktemp(1) and Python's tempfile may have run before the recording began. */
    if (!strncmp(s->at, "tmp.", 4) && span(s->at + 4, ALNUM) == 10)
        return 14;
    return before(s, 1) == '/' && !strncmp(s->at, "tmp", 3) && span(s->at, ALNUM "_") == 11 ? 11 : 0;
}

/* In a form, 9 is a digit, x a hexadecimal digit and a is a letter. */
static size_t form_length(const char *text, const char *form)
{
    size_t i = 0;
    for (; form[i]; i++) {
        const unsigned char c = (unsigned char)text[i];
        bool fits = (form[i] == '9' && isdigit(c)) || (form[i] == 'x' && isxdigit(c)) || (form[i] == 'a' && isalpha(c));
        if (!fits && text[i] != form[i])
            return 0;
    }
    return isdigit((unsigned char)text[i]) ? 0 : i;
}

static size_t fraction_length(const char *text)
{
    return *text == '.' && isdigit((unsigned char)text[1]) ? 1 + span(text + 1, DIGITS) : 0;
}

static size_t time_length(const struct scan *s)
{
    static const char *const forms[] = {"9999-99-99T99:99:99", "9999-99-99_99-99-99", "9999-99-99-99-99-99",
                                        "9999-99-99",          "9999/99/99",          "99:99:99",
                                        "99999999-999999",     "99999999_999999",     "99999999T999999",
                                        "aaa, 99 aaa 9999",    "aaa aaa 99 99:99:99", "aaa aaa  9 99:99:99"};
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        size_t length = form_length(s->at, forms[i]);
        if (length)
            return length + fraction_length(s->at + length);
    }
    return 0;
}

/* Random text changes between digits, small letters and capitals far more often than a name does. */
static bool looks_random(const char *text, size_t length)
{
    size_t changes = 0;
    for (size_t i = 1; i < length; i++) {
        const unsigned char a = (unsigned char)text[i - 1], b = (unsigned char)text[i];
        changes += !isdigit(a) != !isdigit(b) || (islower(a) && isupper(b));
    }
    return length >= 16 && changes * 4 >= length;
}

static size_t id_length(const struct scan *s)
{
    const size_t uuid = form_length(s->at, "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx");
    const size_t word = span(s->at, ALNUM);
    if (uuid || !word)
        return uuid;
    if (has_key(s, "token") || has_key(s, "nonce") || has_key(s, "bearer"))
        return span(s->at, ALNUM "._-+/=");

    bool is_hex = word >= 8 && span(s->at, HEX) == word && span(s->at, DIGITS) < word;
    if (is_hex)
        return word;
    const size_t base64 = span(s->at, ALNUM "+/");
    if (base64 >= 22 && s->at[base64] == '=' && (base64 + span(s->at + base64, "=")) % 4 == 0 &&
        looks_random(s->at, base64))
        return base64;
    return looks_random(s->at, word) ? word : 0;
}

/* Seconds, milliseconds, microseconds or nanoseconds since 1970, near the time of a run. */
static bool is_timestamp(const struct noise *n, uint64_t value)
{
    for (; value > SECONDS_NEAR; value /= 1000) {
        for (int i = 0; i < 2; i++) {
            if (value + SECONDS_NEAR > n->run[i].began && value < n->run[i].began + SECONDS_NEAR)
                return true;
        }
    }
    return false;
}

static bool is_port(const struct scan *s, uint64_t value)
{
    const struct noise_run *run = s->noise->run;
    if (value < 1024 || value > UINT16_MAX)
        return false;
    if (map_get(&run[0].assigned_ports, value) || map_get(&run[1].assigned_ports, value))
        return true;
    bool is_bound = map_get(&run[0].chosen_ports, value) || map_get(&run[1].chosen_ports, value);
    return s->ports_vary && (is_bound || before(s, 1) == ':' || has_key(s, "port"));
}

static bool is_pid(const struct scan *s, uint64_t value)
{
    const struct noise_run *run = s->noise->run;
    return has_key(s, "pid") || (value >= PID_LEAST && is_in_one(&run[0].pids, &run[1].pids, value));
}

/* "job-18234", "run18234", "id=18234" */
static bool is_serial_number(const struct scan *s, size_t digits)
{
    const bool is_joined = before(s, 1) && strchr("-_.", before(s, 1));
    const char last = before(s, is_joined ? 2 : 1);
    const bool is_option = !is_joined && before(s, 2) == '-'; /* -n5000 */
    const bool is_suffix = isalpha((unsigned char)last) && !is_option && !is_alnum(s->at[digits]);
    return digits >= 4 && (is_suffix || has_key(s, "id"));
}

static size_t number_length(const struct scan *s)
{
    const size_t digits = span(s->at, DIGITS), fraction = fraction_length(s->at + digits);
    if (!digits)
        return 0;

    const bool is_address = fraction && (before(s, 1) == '.' || s->at[digits + fraction] == '.');
    if (s->level == NOISE_OUTPUT && (digits >= 4 || (fraction > 2 && !is_address)))
        return digits + fraction;

    const uint64_t value = strtoull(s->at, NULL, 10);
    const bool is_measured = fraction > 6; /* Nobody chooses six decimal places. */
    if (digits >= 14 || is_measured || is_timestamp(s->noise, value))
        return digits + fraction;
    return is_port(s, value) || is_pid(s, value) || is_serial_number(s, digits) ? digits : 0;
}

/* People choose round numbers and powers of two. */
static bool is_arbitrary_number(const char *text)
{
    const uint64_t value = strtoull(text, NULL, 10);
    return value % 50 != 0 && value % 256 != 0;
}

/* "OaGNXacr" or "x7k2p9", but not "FastMode" or "sha256". */
static bool is_arbitrary_word(const char *text, size_t length)
{
    size_t oddities = 0;
    for (size_t i = 1; i < length; i++) {
        const unsigned char a = (unsigned char)text[i - 1], b = (unsigned char)text[i];
        const bool is_lone_capital = isupper(b) && !islower((unsigned char)text[i + 1]);
        oddities += !isdigit(a) != !isdigit(b) || (is_lone_capital && islower(a)) ||
                    (i > 1 && isupper((unsigned char)text[i - 2]) && isupper(a) && islower(b));
    }
    return length >= 6 && oddities >= (length < 10 && !strpbrk(text, DIGITS) ? 1 : 2);
}

/* A short value that the run computed, as with $RANDOM: it looks arbitrary, and none of the run's inputs contains it.
 */
static size_t computed_length(const struct scan *s)
{
    const struct noise_run *run = s->noise->run;
    const size_t length = span(s->at, ALNUM);
    if (length < 4 || s->level != NOISE_SETTING || !run[0].given.count)
        return 0;

    char word[NAME_MOST + 1];
    memcpy(word, s->at, length);
    word[length] = '\0';
    const bool is_number = span(word, DIGITS) == length;
    const bool may_be_port = before(s, 1) == ':' || has_key(s, "port");
    if (is_number ? may_be_port || !is_arbitrary_number(word) : !is_arbitrary_word(word, length))
        return 0;

    const uint64_t hash = map_key(word, length);
    return map_get(&run[0].given, hash) || map_get(&run[1].given, hash) ? 0 : length;
}

static size_t value_length(const struct scan *s)
{
    static size_t (*const finders[])(const struct scan *) = {build_length,    directory_length, name_length,
                                                             template_length, time_length,      id_length,
                                                             number_length,   computed_length};
    if (is_alnum(before(s, 1)))
        return isdigit((unsigned char)before(s, 1)) ? 0 : number_length(s);
    if (has_key(s, "seed")) /* A seed is meant to differ, and decides what the program does. */
        return 0;
    for (size_t i = 0; i < sizeof finders / sizeof *finders; i++) {
        size_t length = finders[i](s);
        if (length)
            return length;
    }
    return 0;
}

/* If a test keeps most of its ports, then a port that changed is a real difference. */
static bool ports_vary(const struct noise *n)
{
    const struct map *a = &n->run[0].chosen_ports, *b = &n->run[1].chosen_ports;
    size_t common = 0;
    for (size_t i = 0; i < a->capacity; i++)
        common += a->slot[i].value && map_get(b, a->slot[i].key);
    return 2 * common < MIN(a->count, b->count);
}

char *noise_mask(const struct noise *n, const char *text, enum noise_level level)
{
    struct scan s = {.noise = n, .begin = text, .at = text, .level = level, .ports_vary = ports_vary(n)};
    char *masked = xmalloc(strlen(text) + 1);
    size_t used = 0;
    while (*s.at) {
        size_t length = value_length(&s);
        bool is_noise = length && !memchr(s.at, '\n', length);
        masked[used++] = (char)(is_noise ? '*' : *s.at);
        s.at += is_noise ? length : 1;
    }
    masked[used] = '\0';
    return masked;
}
