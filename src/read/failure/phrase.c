#include "failure/phrase.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "store/store.h"
#include "util/text.h"

struct phrase {
    const struct store_process *process;
    size_t processes;
    char *out;
    size_t size, used;
    bool after_number; /* nothing but blanks, commas and units came since the last N */
    char apart[4];     /* what did, its beginning: it is only written if no other number follows */
};

static bool is_one_of(const char *word, size_t length, const char *const *list)
{
    for (; *list; list++) {
        if (strlen(*list) == length && !strncasecmp(*list, word, length))
            return true;
    }
    return false;
}

static void put(struct phrase *p, const char *text, size_t length)
{
    for (size_t i = 0; i < length && p->used + 1 < p->size; i++)
        p->out[p->used++] = text[i];
}

/* What follows is no number: what stood between is written. */
static void leave_number(struct phrase *p)
{
    if (p->after_number)
        put(p, p->apart, strlen(p->apart));
    p->after_number = false;
    *p->apart = '\0';
}

/* --- words --- */

static bool is_word(char c)
{
    return c && (isalnum((unsigned char)c) || strchr("_#-./@~+%", c) || (c & 0x80));
}

static size_t word_length(const char *p)
{
    size_t length = 0;
    while (p[length] && is_word(p[length]))
        length++;
    while (length > 1 && strchr(".-", p[length - 1])) /* of the sentence */
        length--;
    return length;
}

static bool has_digit(const char *word, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (isdigit((unsigned char)word[i]))
            return true;
    }
    return false;
}

static bool is_node(const struct phrase *p, const char *word, size_t length)
{
    for (size_t i = 0; i < p->processes; i++) {
        const char *name = p->process[i].node;
        if (name && text_bytes_are(word, length, name))
            return true;
    }
    return false;
}

/* "3f9a0c", "0xc000123", "7f3a9c1e-88ab-...": an id, of which any run has another. */
static bool is_hexadecimal(const char *word, size_t length)
{
    size_t digits = 0;
    if (length > 2 && word[0] == '0' && (word[1] | 32) == 'x')
        return true;
    for (size_t i = 0; i < length; i++) {
        if (!isxdigit((unsigned char)word[i]) && word[i] != '-')
            return false;
        digits += word[i] != '-';
    }
    return digits >= 6;
}

static size_t digit_runs(const char *word, size_t length)
{
    size_t runs = 0;
    for (size_t i = 0; i < length; i++)
        runs += isdigit((unsigned char)word[i]) && (!i || !isdigit((unsigned char)word[i - 1]));
    return runs;
}

static bool is_unit(const char *word, size_t length)
{
    static const char *const units[] = {"ns", "us", "ms", "s",  "sec", "secs", "second", "seconds", "min", "h",
                                        "B",  "kB", "MB", "GB", "KiB", "MiB",  "GiB",    "bytes",   NULL};
    return is_one_of(word, length, units);
}

/* Of a date, if a number stands beside it: the word alone is "may", or a name. */
static bool is_calendar(const char *word, size_t length)
{
    static const char *const names[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul",  "Aug",
                                        "Sep", "Oct", "Nov", "Dec", "Mon", "Tue", "Wed",  "Thu",
                                        "Fri", "Sat", "Sun", "UTC", "GMT", "CET", "CEST", NULL};
    return isupper((unsigned char)*word) && is_one_of(word, length, names);
}

static bool number_follows(const char *behind)
{
    behind += strspn(behind, " ,");
    return isdigit((unsigned char)*behind) ||
           (is_calendar(behind, word_length(behind)) && isdigit((unsigned char)behind[word_length(behind) + 1]));
}

static void put_number(struct phrase *p)
{
    if (!p->after_number)
        put(p, "N", 1);
    p->after_number = true;
    *p->apart = '\0';
}

/* "int32" is intN and "node-3" node-N: what kind of thing it is stays. Letters behind digits, as in "pod-x7k2p", were
 * drawn by chance. */
static void put_numbered(struct phrase *p, const char *word, size_t length)
{
    leave_number(p);
    for (size_t i = 0, part; i < length; i += part + 1) {
        size_t letters = 0;
        for (part = 0; i + part < length && !strchr("-_.#@+%~", word[i + part]); part++)
            letters += part == letters && !isdigit((unsigned char)word[i + part]);
        size_t digits = letters;
        while (digits < part && isdigit((unsigned char)word[i + digits]))
            digits++;
        put(p, word + i, digits == part ? letters : 0);
        if (letters < part)
            put(p, "N", 1);
        if (i + part < length)
            put(p, word + i + part, 1);
    }
}

/* A file is known by its name wherever it lies, if it has one that people gave it: "wal.log", not "tmp.GRcoJd" or
 * "run-7". */
static void put_path(struct phrase *p, const char *word, size_t length)
{
    size_t base = length;
    while (base && word[base - 1] != '/')
        base--;
    const char *dot = memrchr(word + base, '.', length - base);
    size_t extension = dot ? (size_t)(word + length - dot - 1) : 0;
    bool is_name = dot && dot > word + base && extension && extension <= 5 && islower((unsigned char)dot[1]) &&
                   !has_digit(word + base, length - base);
    leave_number(p);
    put(p, "PATH", 4);
    if (is_name) {
        put(p, "/", 1);
        put(p, word + base, length - base);
    }
}

static void put_word(struct phrase *p, const char *word, size_t length)
{
    const char *slash = memchr(word, '/', length);
    bool is_path = slash && (slash == word || *word == '.' || *word == '~' ||
                             memchr(slash + 1, '/', length - (size_t)(slash + 1 - word)) || memchr(word, '.', length));
    bool is_date = is_calendar(word, length) && (p->after_number || number_follows(word + length));
    bool is_value = length == 1 && isupper((unsigned char)*word) && *word != 'I';
    if (is_path && !isdigit((unsigned char)*word)) {
        put_path(p, word, length);
    } else if (is_date || isdigit((unsigned char)*word) || is_value ||
               (has_digit(word, length) && is_hexadecimal(word, length)) || digit_runs(word, length) > 3 ||
               (strchr("-+", *word) && length > 1 && isdigit((unsigned char)word[1]))) {
        put_number(p);
    } else if (p->after_number && is_unit(word, length)) {
        *p->apart = '\0';
    } else if (has_digit(word, length)) {
        put_numbered(p, word, length);
    } else {
        leave_number(p);
        if (is_node(p, word, length))
            put(p, "NODE", 4);
        else
            put(p, word, length);
    }
}

/* --- what stands in quotes --- */

/* Length of the quoted text at p, with its quotes; a quote that is not closed is a character like others. */
static size_t quoted(const char *p)
{
    size_t i = 1;
    while (p[i] && p[i] != '"')
        i += p[i] == '\\' && p[i + 1] ? 2 : 1;
    return p[i] ? i + 1 : 1;
}

/* A sentence, the key of a JSON object and a plain word are the program's; anything else is a value. */
static bool is_own_text(const char *p, size_t length)
{
    size_t letters = 0;
    if (p[length] == ':' || memchr(p, ' ', length))
        return true;
    for (size_t i = 1; i + 1 < length; i++)
        letters += islower((unsigned char)p[i]) || p[i] == '_' || p[i] == '-';
    return letters >= 4 && letters + 2 == length;
}

/* One character that belongs to no word. */
static void put_mark(struct phrase *p, char mark)
{
    if (p->after_number && strchr(" ,:;", mark)) { /* "12:30:01, 5" is one number */
        size_t used = strlen(p->apart);
        bool fits = used + 1 < sizeof p->apart && !(mark == ' ' && used && p->apart[used - 1] == ' ');
        if (fits)
            memcpy(p->apart + used, (const char[]){mark, '\0'}, 2);
        return;
    }
    leave_number(p);
    if (mark != ' ' || !p->used || p->out[p->used - 1] != ' ')
        put(p, &mark, 1);
}

/* Up to `end`. Within quotes another quote is a character like others. */
static void take(struct phrase *p, const char *text, const char *end, bool is_quoted)
{
    while (text < end) {
        size_t length = *text == '"' && !is_quoted ? quoted(text) : 0;
        if (length > 1 && is_own_text(text, length)) {
            put_mark(p, '"');
            take(p, text + 1, text + length - 1, true);
            put_mark(p, '"');
        } else if (length > 1) {
            leave_number(p);
            put(p, "Q", 1);
        } else if (is_word(*text)) {
            length = word_length(text);
            put_word(p, text, length);
        } else {
            length = 1;
            put_mark(p, *text);
        }
        text += length;
    }
}

void phrase_make(const struct store_process *process, size_t processes, const char *text, char *out, size_t size)
{
    struct phrase p = {.process = process, .processes = processes, .out = out, .size = size};
    take(&p, text, text + strlen(text), false);
    while (p.used && out[p.used - 1] == ' ')
        p.used--;
    out[p.used] = '\0';
}

/* --- what a phrase says --- */

static bool holds_only(const char *phrase, const char *const *words)
{
    while (*phrase) {
        size_t length = 0;
        while (isalpha((unsigned char)phrase[length]) || phrase[length] == '\'')
            length++;
        if (length && !is_one_of(phrase, length, words))
            return false;
        phrase += length ? length : 1;
    }
    return true;
}

bool phrase_is_common(const char *phrase)
{
    static const char *const common[] = {
        "N",      "Q",         "PATH",   "NODE",    "expected", "actual",   "got",    "want",       "wanted",
        "have",   "received",  "found",  "value",   "values",   "of",       "the",    "to",         "be",
        "but",    "was",       "were",   "is",      "are",      "not",      "equal",  "equals",     "equality",
        "same",   "as",        "a",      "an",      "and",      "or",       "in",     "at",         "which",
        "assert", "assertion", "failed", "failure", "fail",     "error",    "errors", "should",     "true",
        "false",  "null",      "nil",    "none",    "left",     "right",    "with",   "difference", "different",
        "differ", "these",     "must",   "result",  "check",    "test",     "timed",  "timeout",    "time",
        "out",    "after",     "panic",  "running", "tests",    "exceeded", "x",      NULL};
    return holds_only(phrase, common);
}

bool phrase_is_timeout(const char *phrase)
{
    static const char *const words[] = {
        "timed out", "timeout", "time-out", "time out", "deadline exceeded", "deadline has elapsed", NULL};
    return text_mentions_any(phrase, words);
}
