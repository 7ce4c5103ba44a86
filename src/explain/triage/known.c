#include "triage/known.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "triage/triage.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

#define HASH_DIGITS 6
#define BLANKS " \t\r"
#define RATE_KEY "rate="
#define RATE_RUNS_MOST 10000 /* The exact test overflows at about 16,000 runs. */
#define PERCENT_RUNS 1000
/* As for drd verify: the probability that a failure is called worse although its rate has not changed. */
#define WORSE_LEVEL 0.01

/* The length of the fingerprint at `p`, "4:fe1902-T07"; 0: there is none. */
static size_t fingerprint_length(const char *p)
{
    size_t number = strspn(p, "0123456789"), length = number + 1 + HASH_DIGITS;
    if (!number || p[number] != ':' || strspn(p + number + 1, "0123456789abcdefABCDEF") != HASH_DIGITS ||
        p[length] != '-' || !isalnum((unsigned char)p[length + 1]))
        return 0;
    for (length++; isalnum((unsigned char)p[length]);)
        length++;
    return length;
}

/* People copy whole lines: "- 4:fe1902-T07", "NEW    4:fe1902-T07  2 of 9 runs". NULL: there is none in it. */
static char *find_fingerprint(char *line)
{
    while (*line && !fingerprint_length(line))
        line++;
    return *line ? line : NULL;
}

/* The fingerprint after " or "; NULL if the text begins otherwise. */
static char *find_second(char *rest)
{
    rest += strspn(rest, BLANKS);
    if (strncasecmp(rest, "or", 2) != 0)
        return NULL;
    rest += 2 + strspn(rest + 2, BLANKS);
    return fingerprint_length(rest) ? rest : NULL;
}

/* Reads "10/60" or "17%". */
static bool rate_parse(const char *text, struct rate *out)
{
    char *end;
    const double count = isdigit((unsigned char)*text) ? strtod(text, &end) : -1;
    if (count < 0 || (*end != '%' && *end != '/'))
        return false;
    if (*end == '%' && count <= 100) {
        *out = (struct rate){PERCENT_RUNS, (unsigned)(count * PERCENT_RUNS / 100 + 0.5)};
        return true;
    }

    const unsigned long runs = isdigit((unsigned char)end[1]) ? strtoul(end + 1, &end, 10) : 0;
    const bool is_in_range = runs && runs <= RATE_RUNS_MOST && count <= (double)runs;
    if (!is_in_range || count != (unsigned)count || !strchr(BLANKS "#", *end))
        return false;
    *out = (struct rate){(unsigned)runs, (unsigned)count};
    return true;
}

static struct rate rate_find(const char *rest, const char *file, unsigned number)
{
    struct rate accepted = {0};
    for (; *(rest += strspn(rest, BLANKS)) && *rest != '#'; rest += strcspn(rest, BLANKS)) {
        if (strncasecmp(rest, RATE_KEY, strlen(RATE_KEY)) != 0)
            continue;
        if (!rate_parse(rest + strlen(RATE_KEY), &accepted))
            fprintf(stderr,
                    "drd: %s:%u: expected rate=10/60 with up to %d runs, or rate=17%%: the line accepts any rate\n",
                    file, number, RATE_RUNS_MOST);
        break;
    }
    return accepted;
}

static void word_add(struct known *k, char *word, const struct known_note *line)
{
    word[fingerprint_length(word)] = '\0';
    k->line = array_add(k->line, k->words, sizeof *k->line);
    k->line[k->words] = *line;
    *ARRAY_ADD(k->word, k->words) = word;
}

/* `word` is the line's first fingerprint. */
static void line_add(struct known *k, char *word, unsigned number)
{
    char *second = find_second(word + fingerprint_length(word));
    const char *rest = second ? second + fingerprint_length(second) : word + fingerprint_length(word);
    const struct known_note line = {number, rate_find(rest, k->file, number), rest + (*rest != '\0')};
    word_add(k, word, &line);
    if (second)
        word_add(k, second, &line);
}

bool known_read(struct known *k, const char *file, struct drd_error *e)
{
    *k = (struct known){.file = file, .text = textfile_read(file, DRD_EXIT_FATAL, e)};
    char *rest = k->text, *line;
    for (unsigned number = 1; k->text && (line = strsep(&rest, "\n")); number++) {
        line += strspn(line, BLANKS);
        char *word = *line == '#' ? NULL : find_fingerprint(line);
        if (word) {
            line_add(k, word, number);
        } else if (*line && *line != '#' && !k->unread++) {
            fprintf(stderr, "drd: %s:%u: expected a fingerprint such as 4:fe1902-T07: the line is skipped\n", file,
                    number);
        }
    }
    return k->text != NULL;
}

void known_fini(struct known *k)
{
    free(k->word);
    free(k->line);
    free(k->text);
    *k = (struct known){0};
}

bool known_is(const char *word, const char *fingerprint)
{
    const char *class = strrchr(fingerprint, '-');
    bool is_cause = class && class[1] == 'T' && strcmp(class, "-T00") != 0;
    if (is_cause && text_starts(word, "3:") && text_starts(fingerprint, "4:"))
        return !strcasecmp(word + 2, fingerprint + 2);
    return !strcasecmp(word, fingerprint);
}

bool known_has(const struct known *k, const char *fingerprint)
{
    for (size_t i = 0; i < k->words; i++)
        if (known_is(k->word[i], fingerprint))
            return true;
    return false;
}

bool known_is_alias(const char *word, const char *aliases)
{
    char alias[64];
    for (int length; sscanf(aliases, "%63s%n", alias, &length) == 1; aliases += length) {
        if (known_is(word, alias))
            return true;
    }
    return false;
}

static bool known_has_alias(const struct known *k, const char *aliases)
{
    for (size_t i = 0; i < k->words; i++) {
        if (known_is_alias(k->word[i], aliases))
            return true;
    }
    return false;
}

bool known_covers(const struct known *k, const char *fingerprint, const char *aliases)
{
    return k && (known_has(k, fingerprint) || known_has_alias(k, aliases));
}

const struct known_note *known_rate_line(const struct known *k, const struct triage_result *r)
{
    for (size_t i = 0; k && k->file && i < k->words; i++) {
        const bool matches = known_is(k->word[i], r->fingerprint) || known_is_alias(k->word[i], r->aliases);
        if (matches && k->line[i].accepted.runs)
            return &k->line[i];
    }
    return NULL;
}

bool known_is_exceeded(const struct known_note *line, struct rate seen, size_t tests)
{
    const struct rate accepted = line->accepted;
    assert(accepted.runs && tests);
    const bool is_higher = (uint64_t)seen.failed * accepted.runs > (uint64_t)accepted.failed * seen.runs;
    return is_higher && rates_p_value((struct rates){.with = seen, .without = accepted}) < WORSE_LEVEL / (double)tests;
}

char *known_line(const struct triage_result *r)
{
    return xasprintf("%s%s%s  %s", r->fingerprint, *r->second ? " or " : "", r->second, r->title);
}

static bool is_similar(const char *word, const struct known_note *line, const struct triage_result *r)
{
    const char *class = strchr(r->fingerprint, '-');
    if (!class || strcasecmp(strchr(word, '-'), class) != 0)
        return false;
    const bool has_same_symptom = *r->symptom && !strncasecmp(word, r->symptom, strlen(r->symptom));
    return has_same_symptom || (*r->title && strstr(line->comment, r->title));
}

char *known_similar(const struct known *k, const struct triage_result *r)
{
    for (size_t i = 0; k && k->file && i < k->words; i++) {
        if (is_similar(k->word[i], &k->line[i], r))
            return xasprintf("%s:%u (%s) has the same symptom, but may be another bug", k->file, k->line[i].number,
                             k->word[i]);
    }
    return NULL;
}

char *known_warning(const struct known *k, const struct triage_result *r)
{
    if (!k || !k->file || known_has(k, r->fingerprint) || known_has(k, r->second))
        return NULL;
    for (size_t i = 0; i < k->words; i++) {
        if (!known_is_alias(k->word[i], r->weak_aliases))
            continue;
        char *better = known_line(r);
        char *warning = xasprintf("%s:%u has an old fingerprint that can hide other failures. If it means this "
                                  "failure, replace it with: %s",
                                  k->file, k->line[i].number, better);
        free(better);
        return warning;
    }
    return NULL;
}

void known_warn(const struct known *k, const struct triage_result *r)
{
    char *own = known_warning(k, r);
    char *all = xasprintf("%s\n%s", own ?: "", r->other_warnings);
    for (char *rest = all, *warning; (warning = strsep(&rest, "\n"));) {
        if (!*warning)
            continue;
        fputs("drd: warning: ", stderr);
        text_plain(warning, stderr);
        fputc('\n', stderr);
    }
    free(all);
    free(own);
}
