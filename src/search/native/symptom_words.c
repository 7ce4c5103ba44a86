/* Whether two error messages say the same. A message has prose, which must agree, and values, which may differ. */
#include "native/symptom_internal.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "log/line.h"
#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/text.h"

#define LINE_MOST 2048
#define PROSE_LINES 12 /* below a heading */
#define LINES_MOST 400
#define IS_VERDICT 1u /* the lowest bit of a word's hash */

/* One of these words tells two errors apart, where another single word may be the name of something. */
static const char verdicts[] = "aborted broken busy canceled cancelled closed corrupt deadline deadlineexceeded denied "
                               "eof exceeded exhausted exists false found internal invalid lost nil none null refused "
                               "reset shutdown stopped timed timeout true unauthorized unavailable unreachable";

/* ---- sets ---- */

static uint32_t word_hash(const char *word, size_t length)
{
    char lower[32] = "";
    uint32_t hash = 2166136261u;
    for (size_t i = 0; i < length; i++) {
        const char c = (char)tolower((unsigned char)word[i]);
        hash = (hash ^ (unsigned char)c) * 16777619u;
        lower[i % sizeof lower] = c;
    }
    return hash << 1 | (length < sizeof lower && words_listed(verdicts, lower, length) ? IS_VERDICT : 0);
}

static bool set_has(const struct word_set *set, uint32_t hash)
{
    for (unsigned i = 0; i < set->count; i++)
        if (set->hash[i] == hash)
            return true;
    return false;
}

void word_set_add(struct word_set *set, const char *word, size_t length)
{
    const uint32_t hash = word_hash(word, length);
    set->added++;
    set->sequence = set->sequence * 16777619u + hash;
    if (set->count < WORD_SET_MOST && !set_has(set, hash))
        set->hash[set->count++] = hash;
}

unsigned word_set_shared(const struct word_set *a, const struct word_set *b)
{
    unsigned shared = 0;
    for (unsigned i = 0; i < a->count; i++)
        shared += set_has(b, a->hash[i]);
    return shared;
}

/* "is leader, want follower" is the opposite of "is follower, want leader". A longer list only repeats words. */
static bool is_reordered(const struct word_set *a, const struct word_set *b)
{
    if (a->count != b->count || word_set_shared(a, b) != a->count)
        return false;
    return a->added == b->added ? a->sequence != b->sequence
                                : memcmp(a->hash, b->hash, a->count * sizeof *a->hash) != 0;
}

static bool has_own_verdict(const struct word_set *set, const struct word_set *other)
{
    for (unsigned i = 0; i < set->count; i++)
        if (set->hash[i] & IS_VERDICT && !set_has(other, set->hash[i]))
            return true;
    return false;
}

/* ---- words ---- */

/* Letters that were drawn at random lack vowels, or change their case more often than an identifier does. */
static bool looks_random(const char *word, size_t length)
{
    size_t consonants = 0, longest = 0, humps = 0, upper = 0;
    for (size_t i = 0; i < length; i++) {
        const bool is_hump = i && isupper((unsigned char)word[i]) && islower((unsigned char)word[i - 1]);
        consonants = strchr("aeiouyAEIOUY", word[i]) ? 0 : is_hump ? 1 : consonants + 1;
        longest = consonants > longest ? consonants : longest;
        humps += is_hump;
        upper += isupper((unsigned char)word[i]) != 0;
    }
    const bool is_hexadecimal = length >= 7 && strspn(word, "abcdef") >= length;
    const bool has_mixed_case = humps >= 2 && (humps * 4 >= length || upper * 5 >= length * 2);
    return is_hexadecimal || longest >= 6 || (length >= 5 && longest == length) || (length >= 6 && has_mixed_case);
}

static size_t letters_length(const char *text)
{
    size_t length = 0;
    while (isalpha((unsigned char)text[length]))
        length++;
    return length;
}

/* phrase_make keeps the letters of "node-3" and "aXb9". A name with a digit or a random part is an id as a whole. */
static void ids_replace(char *line)
{
    for (char *at = line; *at;) {
        size_t length = 0;
        bool is_id = false;
        while (text_is_in_word(at[length]) || (length && strchr("-.+", at[length]) && at[length] && at[length + 1] &&
                                               text_is_in_word(at[length + 1]))) {
            const size_t letters = letters_length(at + length);
            is_id = is_id || isdigit((unsigned char)at[length]) || looks_random(at + length, letters);
            length += letters ? letters : 1;
        }
        if (is_id)
            memset(at, '0', length);
        at += length ? length : 1;
    }
}

/* The letters among quoted binary data are no words. */
static void bytes_replace(char *line)
{
    for (char *start = line; (start = strchr(start, '"'));) {
        char *end = start + 1;
        while (*end && *end != '"')
            end += *end == '\\' && end[1] ? 2 : 1;
        if (memmem(start, (size_t)(end - start), "\\x", 2))
            memset(start + 1, '0', (size_t)(end - start - 1));
        start = end + (*end != '\0');
    }
}

struct scan {
    const char *source;
    size_t source_size;
    struct wording *out;
    unsigned depth; /* of brackets */
};

/* A word of a value counts only if the test's source has it. Other words may be generated. */
static void word_take(struct scan *s, const char *word, size_t length, bool is_data)
{
    if (length < 2 || (length == 4 && !memcmp(word, "PATH", 4)))
        return;
    if (!is_data)
        word_set_add(&s->out->prose, word, length);
    else if (word_hash(word, length) & IS_VERDICT ||
             (s->source && syntax_has_word(s->source, s->source_size, word, length)))
        word_set_add(&s->out->data, word, length);
}

/* The end of the one word that is quoted at `at`, or NULL. A quoted sentence is usually an error, and so prose. */
static const char *quoted_word_end(const char *line, const char *at)
{
    if (!strchr("\"'", *at) || (at > line && isalpha((unsigned char)at[-1]) && at[-1] != 'b'))
        return NULL;
    const char *end = at + 1 + strcspn(at + 1, (char[]){*at, ' ', '\0'});
    return *end == *at ? end : NULL;
}

static void line_take(struct scan *s, const char *text, size_t length, bool is_data)
{
    char line[LINE_MOST];
    char phrase[LINE_MOST];
    snprintf(line, sizeof line, "%.*s", (int)(length < sizeof line ? length : sizeof line - 1), text);
    bytes_replace(line);
    ids_replace(line);
    for (char *quote = line; (quote = strchr(quote, '"'));) /* phrase_make would drop a word in double quotes. */
        *quote = '\'';
    phrase_make(NULL, 0, line, phrase, sizeof phrase);

    const char *quoted = NULL;
    for (const char *at = phrase; *at;) {
        const size_t letters = letters_length(at);
        if (!quoted || at > quoted)
            quoted = quoted_word_end(phrase, at);
        s->depth += strchr("[{", *at) != NULL;
        s->depth -= s->depth && strchr("]}", *at);
        word_take(s, at, letters, is_data || s->depth || quoted);
        at += letters ? letters : 1;
    }
}

/* ---- lines ---- */

static bool is_changed_line(const char *line)
{
    return *line && strchr("-+", *line) && line[1] != *line && !isdigit((unsigned char)line[1]);
}

static bool has_diff(const char *lines)
{
    for (; *lines; lines = text_next_line(lines))
        if (is_changed_line(lines))
            return true;
    return false;
}

/* What follows such a line differs in every run. */
static bool begins_dump(const char *line, size_t length)
{
    static const char *const starts[] = {"goroutine ", "stack:", "Stack:", "Stack trace", "Panic stack", NULL};
    struct log_line log;
    char *copy = xstrndup(line, length < LINE_MOST ? length : LINE_MOST);
    const bool is_dump = text_starts_any(copy, starts) || log_read(copy, &log) != LOG_NONE;
    free(copy);
    return is_dump;
}

/* The lines of `message` have no indentation. */
void wording_make(const char *message, const char *source, struct wording *out)
{
    struct scan s = {source, source ? strlen(source) : 0, out, 0};
    *out = (struct wording){0};
    line_take(&s, message, strcspn(message, "\n"), false);

    const char *line = text_next_line(message);
    const bool is_diff = has_diff(line);
    for (unsigned i = 0; *line && i < LINES_MOST; i++, line = text_next_line(line)) {
        const size_t length = strcspn(line, "\n");
        if (begins_dump(line, length))
            return;
        if (is_diff ? is_changed_line(line) : i < PROSE_LINES)
            line_take(&s, line, length, is_diff);
    }
}

uint32_t wording_hash(const char *message)
{
    struct wording w;
    uint32_t hash = 0;
    wording_make(message, NULL, &w);
    for (unsigned i = 0; i < w.prose.count; i++)
        hash += w.prose.hash[i];
    return hash | 1;
}

enum symptom_match wording_match(const struct wording *reported, const struct wording *seen)
{
    const struct word_set *a = &reported->prose;
    const struct word_set *b = &seen->prose;
    const unsigned shared = word_set_shared(a, b);
    if (shared == a->count && shared == b->count) {
        if (is_reordered(a, b) || is_reordered(&reported->data, &seen->data))
            return MATCH_UNSURE;
        /* A list may be longer in one run. Values that exclude each other may be of two calls of one helper. */
        const unsigned data = word_set_shared(&reported->data, &seen->data);
        return data == reported->data.count || data == seen->data.count ? MATCH_SAME : MATCH_UNSURE;
    }

    /* A pasted message may be cut, and one word may be a generated name. */
    const bool is_part = shared == a->count || shared == b->count;
    const bool has_other_word = shared + 1 == a->count && shared + 1 == b->count;
    if (is_part || (has_other_word && !has_own_verdict(a, b) && !has_own_verdict(b, a)))
        return MATCH_UNSURE;
    return MATCH_NONE;
}
