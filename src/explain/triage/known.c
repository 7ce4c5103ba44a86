#include "triage/known.h"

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
    for (char *p = line; *p; p++) {
        size_t length = fingerprint_length(p);
        if (!length)
            continue;
        p[length] = '\0';
        return p;
    }
    return NULL;
}

bool known_read(struct known *k, const char *file, struct drd_error *e)
{
    *k = (struct known){.file = file, .text = textfile_read(file, DRD_EXIT_FATAL, e)};
    char *rest = k->text, *line;
    for (unsigned number = 1; k->text && (line = strsep(&rest, "\n")); number++) {
        line += strspn(line, " \t\r");
        char *word = *line == '#' ? NULL : find_fingerprint(line);
        if (word) {
            k->line = array_add(k->line, k->words, sizeof *k->line);
            k->line[k->words] = number;
            *ARRAY_ADD(k->word, k->words) = word;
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
    if (is_cause && !strncmp(word, "3:", 2) && !strncmp(fingerprint, "4:", 2))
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

char *known_warning(const struct known *k, const struct triage_result *r)
{
    if (!k || !k->file || known_has(k, r->fingerprint))
        return NULL;
    for (size_t i = 0; i < k->words; i++) {
        if (known_is_alias(k->word[i], r->weak_aliases))
            return xasprintf("%s:%u has an old fingerprint that can hide other failures. If it means this failure, "
                             "replace it with: %s  %s",
                             k->file, k->line[i], r->fingerprint, r->title);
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
