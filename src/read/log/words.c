#include "log/words.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define TEMPLATE_WORDS 24
#define OPENING_WORDS 4
#define TALLY_WORD 16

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
                                       "refused=",
                                       "failed to heartbeat",
                                       "tcp streaming connection",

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

static const char *const damages[] = {
    "corrupt",      "damaged",      "orphan",           " torn ",      "checksum mismatch",
    "crc mismatch", "bad checksum", "invalid checksum", "data loss",   "lost data",
    "data lost",    "was lost",     "were lost",        "inconsisten", NULL};

static const char *const leaders[] = {"elected leader", "leader elected", "became leader", "election won",
                                      "is leader",      "new leader",     "leader state",  NULL};

static const char *const signals[] = {"sigterm",
                                      "sigint",
                                      "signal=terminated",
                                      "signal=interrupt",
                                      "caught signal: terminated",
                                      "caught signal: interrupt",
                                      "signal 15",
                                      "terminated signal",
                                      "interrupt signal",
                                      "signal; shutting down",
                                      NULL};

static const char *const stops[] = {"shutting down", "initiating shutdown", "shutdown triggered", NULL};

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

struct log_words log_words_read(const char *message)
{
    char *text = xasprintf(" %s ", message);
    for (char *p = text; *p; p++)
        *p = (char)tolower((unsigned char)*p);

    struct log_words words = {.names_leader = text_mentions_any(text, leaders),
                              .is_signal = text_mentions_any(text, signals)};
    words.is_stop = words.is_signal || text_mentions_any(text, stops);
    words.is_damage = text_mentions_any(text, damages);
    const bool has_symptom = strike(text, symptoms);
    words.is_symptom = has_symptom && !text_mentions_any(text, causes);
    free(text);
    return words;
}

/* Moves `text` to its next word that has no digit and is no path. Returns its length, or 0 at the end. */
static size_t word_find(const char **text)
{
    static const char separators[] = " \t\"'=,:;()[]{}";
    while (*(*text += strspn(*text, separators))) {
        const size_t length = strcspn(*text, separators);
        if (strcspn(*text, "0123456789/") >= length)
            return length;
        *text += length;
    }
    return 0;
}

static size_t length_without_punctuation(const char *word, size_t length)
{
    while (length && ispunct((unsigned char)word[length - 1]))
        length--;
    return length;
}

/* Moves `text` past the word. False: it lacks the word. */
static bool word_skip(const char **text, const char *word, size_t length)
{
    for (size_t whole; (whole = word_find(text));) {
        const bool is_same = length_without_punctuation(*text, whole) == length && !memcmp(*text, word, length);
        *text += whole;
        if (is_same)
            return true;
    }
    return false;
}

bool log_has_words(const char *line, const char *message)
{
    for (size_t whole; (whole = word_find(&message)); message += whole) {
        const size_t length = length_without_punctuation(message, whole);
        if (length && !word_skip(&line, message, length))
            return false;
    }
    return true;
}

struct log_template log_template_read(const char *text)
{
    uint64_t word[TEMPLATE_WORDS];
    size_t words = 0;
    for (size_t length; words < TEMPLATE_WORDS && (length = word_find(&text)); text += length)
        word[words++] = map_key(text, length);
    return (struct log_template){.shape = map_key(word, words * sizeof *word),
                                 .opening = map_key(word, MIN(words, OPENING_WORDS) * sizeof *word)};
}

bool log_sounds_wrong(const char *text)
{
    static const char *const words[] = {
        "want",      "expect",     " got",   "fail",       "error",    " not ",     "n't ",      "timeout", "timed out",
        "mismatch",  "unexpected", "should", "must ",      "lost ",    "missing",   "invalid",   "cannot",  "unable",
        "refused",   "exceeded",   "too ",   "!=",         "differ",   "wrong",     "killed",    "no such", "no space",
        "no leader", "never ",     "violat", "stale",      "denied",   "already",   "corrupt",   "illegal", "abort",
        "overflow",  "unknown",    "broken", "impossible", "conflict", "not found", "undefined", NULL};
    return text_mentions_any(text, words);
}

/* All its words are those of sums: "67% tests passed, 1 tests failed out of 3". */
bool log_is_tally(const char *text)
{
    static const char words[] =
        " a all and are assertion assertions been case cases check checks completed done error errors example examples "
        "expected fail failed failing fails failure failures file files finished following had has ignored in is m min "
        "ms no of ok "
        "on out pass passed passes passing pending properties property ran result results run s sec seconds skip "
        "skipped "
        "some spec specs success successes suite suites summary target targets task tasks test tests testsuite the "
        "there "
        "time timeout todo took total unexpected unsuccessful was were with xfail ";
    size_t counted = 0;
    while (*text) {
        char word[TALLY_WORD + 3] = " ";
        size_t length = 0;
        if (!isalpha((unsigned char)*text)) {
            if (*text & 0x80 || strchr("\"'`=/<>{}", *text))
                return false; /* something is quoted, or named */
            text++;
            continue;
        }
        while (isalpha((unsigned char)text[length]))
            length++;
        if (length > TALLY_WORD)
            return false;
        for (size_t i = 0; i < length; i++)
            word[1 + i] = (char)tolower((unsigned char)text[i]);
        word[1 + length] = ' ';
        if (!strstr(words, word))
            return false;
        text += length;
        counted++;
    }
    return counted > 0;
}

bool log_begins_go_dump(const char *line)
{
    static const char *const headings[] = {"SIGABRT: abort",
                                           "SIGSEGV: segmentation violation",
                                           "SIGBUS: bus error",
                                           "SIGFPE: floating-point exception",
                                           "SIGILL: illegal instruction",
                                           "SIGTRAP: trace trap",
                                           "SIGSYS: bad system call",
                                           "SIGQUIT: quit",
                                           NULL};
    return *line == 'S' && text_starts_any(line, headings);
}
