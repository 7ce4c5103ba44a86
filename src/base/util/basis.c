#include "util/basis.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "util/alloc.h"
#include "util/io_error.h"
#include "util/map.h"
#include "util/text.h"

#define FOUND '+'
#define MISSED '-'
#define INPUTS_END '.'

enum input_kind : char { INPUT_FILE = 'F', INPUT_FOLDER = 'D', INPUT_VARIABLE = 'V' };

struct note {
    uint64_t latest; /* the time at which it was last noted */
    uint64_t digest; /* of an input; for an aid, whether it was found */
    char kind;
    char *name, *ending;
};

struct notes {
    struct note **item;
    size_t count;
    struct map by_name;
};

static atomic_uint_least64_t time_now, latest_lack; /* The time counts the bases that have begun. */
static struct notes inputs, aids;
static unsigned depth;
static char **excluded;
static size_t exclusions;

/* A new note has no time yet. */
static struct note *note_get(struct notes *all, char kind, const char *name, const char *ending)
{
    const uint64_t key = map_pair_key(map_text_key(name), map_text_key(ending) + (uint64_t)kind);
    struct note *n = map_get(&all->by_name, key);
    if (n)
        return n;
    n = xmemdup(&(struct note){.kind = kind, .name = xstrdup(name), .ending = xstrdup(ending)}, sizeof *n);
    *ARRAY_ADD(all->item, all->count) = n;
    map_put(&all->by_name, key, n);
    return n;
}

struct basis basis_now(void)
{
    return (struct basis){++time_now};
}

struct basis basis_begin(void)
{
    if (!depth++)
        basis_exclude("/proc");
    return basis_now();
}

void basis_end(const struct basis *b)
{
    assert(depth && b->begin);
    if (--depth)
        return;
    for (size_t i = 0; i < inputs.count; i++) {
        free(inputs.item[i]->name);
        free(inputs.item[i]->ending);
    }
    map_free(&inputs.by_name);
    free((void *)inputs.item);
    inputs = (struct notes){};
    while (exclusions)
        free(excluded[--exclusions]);
    free((void *)excluded);
    excluded = NULL;
}

void basis_lack(void)
{
    latest_lack = time_now;
}

bool basis_is_complete(struct basis b)
{
    return latest_lack < b.begin && !io_error_is_pending();
}

/* ---- inputs ---- */

static uint64_t file_digest(const char *path)
{
    struct stat st;
    if (stat(path, &st))
        return 0;
    if (S_ISDIR(st.st_mode))
        return st.st_mode;

    /* The time of the last change of status also shows an edit that restored the time of modification. */
    const uint64_t part[] = {st.st_ino, (uint64_t)st.st_size, (uint64_t)st.st_ctim.tv_sec,
                             (uint64_t)st.st_ctim.tv_nsec};
    return map_key(part, sizeof part);
}

/* A sum does not depend on the order of the names. */
static uint64_t folder_digest(const char *path, const char *ending)
{
    uint64_t sum = 0;
    DIR *all = opendir(path);
    if (!all)
        return 0;
    for (const struct dirent *entry; (entry = readdir(all));) {
        if (text_ends(entry->d_name, ending))
            sum += map_text_key(entry->d_name);
    }
    closedir(all);
    return sum;
}

static uint64_t digest_of(char kind, const char *name, const char *ending)
{
    if (kind == INPUT_VARIABLE)
        return map_text_key(getenv(name) ?: "");
    return kind == INPUT_FOLDER ? folder_digest(name, ending) : file_digest(name);
}

static bool is_excluded(const char *path)
{
    for (size_t i = 0; i < exclusions; i++) {
        if (text_starts(path, excluded[i]))
            return true;
    }
    return false;
}

/* The first look counts. If the file changes while the command runs, the result is out of date at once. */
static void input_note(char kind, const char *name, const char *ending)
{
    if (!depth || is_excluded(name))
        return;
    const int number = errno;
    struct note *n = note_get(&inputs, kind, name, ending);
    if (!n->latest)
        n->digest = digest_of(kind, name, ending);
    n->latest = time_now;
    errno = number;
}

void basis_file(const char *path)
{
    input_note(INPUT_FILE, path, "");
}

void basis_folder(const char *path, const char *ending)
{
    input_note(INPUT_FOLDER, path, ending);
}

const char *basis_variable(const char *name)
{
    input_note(INPUT_VARIABLE, name, "");
    return getenv(name);
}

void basis_exclude(const char *directory)
{
    if (depth)
        *ARRAY_ADD(excluded, exclusions) = xasprintf("%s/", directory);
}

/* An input is "DIGEST KIND LENGTH NAME LENGTH ENDING\n". A path may hold any character, so it has a length. */
char *basis_text(struct basis b)
{
    char *text;
    size_t length;
    FILE *out = xopen_memstream(&text, &length);
    for (size_t i = 0; i < inputs.count; i++) {
        const struct note *n = inputs.item[i];
        if (n->latest >= b.begin)
            fprintf(out, "%" PRIx64 " %c %zu %s %zu %s\n", n->digest, n->kind, strlen(n->name), n->name,
                    strlen(n->ending), n->ending);
    }
    char *lines = basis_aids_text(b);
    fprintf(out, "%c%s", INPUTS_END, lines);
    free(lines);
    fclose(out);
    return text;
}

/* Takes "LENGTH WORD" and the character after it. The caller frees the word. NULL: the text is cut off. */
static char *word_take(const char **text)
{
    char *rest;
    const size_t length = strtoul(*text, &rest, 10);
    if (*rest++ != ' ' || strnlen(rest, length) < length || !rest[length])
        return NULL;
    *text = rest + length + 1;
    return xstrndup(rest, length);
}

/* Returns the text after the input, or NULL if the input has changed. A note too many does no harm. */
static const char *input_adopt(const char *text)
{
    char *after;
    const uint64_t digest = strtoull(text, &after, 16);
    if (after[0] != ' ' || !after[1])
        return NULL;

    const char kind = after[1];
    const char *rest = after + 2;
    char *name = word_take(&rest);
    char *ending = name ? word_take(&rest) : NULL;
    const bool is_same = ending && digest == digest_of(kind, name, ending);
    if (is_same)
        input_note(kind, name, ending);
    free(name);
    free(ending);
    return is_same ? rest : NULL;
}

bool basis_text_adopt(const char *text)
{
    while (text && *text != INPUTS_END)
        text = input_adopt(text);
    if (text)
        basis_aids_adopt(text + 1);
    return text != NULL;
}

/* ---- aids ---- */

void basis_aid(struct aid aid)
{
    if (strchr(aid.name, '\n'))
        return;
    struct note *n = note_get(&aids, aid.kind, aid.name, "");
    n->digest = aid.is_found && (n->digest || !n->latest); /* A stored result may have found what is missing now. */
    n->latest = time_now;
}

char *basis_aids_text(struct basis b)
{
    char *text;
    size_t length;
    bool has_missed = false;
    FILE *out = xopen_memstream(&text, &length);
    for (size_t i = 0; i < aids.count; i++) {
        const struct note *n = aids.item[i];
        if (n->latest < b.begin)
            continue;
        fprintf(out, "%c%c%s\n", n->digest ? FOUND : MISSED, n->kind, n->name);
        has_missed |= !n->digest;
    }
    fclose(out);
    if (!has_missed)
        *text = '\0';
    return text;
}

bool basis_aid_next(char **text, struct aid *out)
{
    const char *line = strsep(text, "\n");
    if (!line || !line[0] || !line[1])
        return false;
    *out = (struct aid){line[1], line[0] == FOUND, line + 2};
    return true;
}

void basis_aids_adopt(const char *text)
{
    char *copy = xstrdup(text);
    char *rest = copy;
    for (struct aid aid; basis_aid_next(&rest, &aid);)
        basis_aid(aid);
    free(copy);
}
