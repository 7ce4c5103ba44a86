#include "util/consulted.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

/* An entry is "DIGEST KIND LENGTH PATH LENGTH ENDING\n". A path may hold any character, so it has a length. */
#define KIND_FILE 'f'
#define KIND_FOLDER 'd'
#define LIST_END '.'

static struct {
    FILE *out; /* NULL: there is no list */
    char *text;
    size_t length;
    struct map noted;
    char **excluded;
    size_t exclusions;
} list;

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

static uint64_t digest_of(char kind, const char *path, const char *ending)
{
    return kind == KIND_FOLDER ? folder_digest(path, ending) : file_digest(path);
}

/* ---- making a list ---- */

void consulted_begin(void)
{
    assert(!list.out);
    list.out = xopen_memstream(&list.text, &list.length);
    consulted_exclude("/proc");
}

bool consulted_has_begun(void)
{
    return list.out != NULL;
}

char *consulted_text(void)
{
    assert(list.out);
    fflush(list.out);
    return xasprintf("%s%c", list.text, LIST_END);
}

void consulted_end(void)
{
    assert(list.out);
    fclose(list.out);
    free(list.text);
    for (size_t i = 0; i < list.exclusions; i++)
        free(list.excluded[i]);
    free((void *)list.excluded);
    map_fini(&list.noted);
    memset(&list, 0, sizeof list);
}

void consulted_exclude(const char *directory)
{
    if (list.out)
        *ARRAY_ADD(list.excluded, list.exclusions) = xasprintf("%s/", directory);
}

static bool is_excluded(const char *path)
{
    for (size_t i = 0; i < list.exclusions; i++) {
        if (text_starts(path, list.excluded[i]))
            return true;
    }
    return false;
}

/* The first look counts. If the file changes while the command runs, the list is out of date at once. */
static void note(char kind, const char *path, const char *ending)
{
    if (!list.out || is_excluded(path))
        return;
    const uint64_t key = map_pair_key(map_text_key(path), map_text_key(ending) + (uint64_t)kind);
    if (map_get(&list.noted, key))
        return;

    const int number = errno;
    map_put(&list.noted, key, &list);
    fprintf(list.out, "%" PRIx64 " %c %zu %s %zu %s\n", digest_of(kind, path, ending), kind, strlen(path), path,
            strlen(ending), ending);
    errno = number;
}

void consulted_file(const char *path)
{
    note(KIND_FILE, path, "");
}

void consulted_folder(const char *path, const char *ending)
{
    note(KIND_FOLDER, path, ending);
}

/* ---- checking a list ---- */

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

/* Returns the text after the entry, or NULL. */
static const char *entry_check(const char *text)
{
    char *after;
    const uint64_t digest = strtoull(text, &after, 16);
    if (after[0] != ' ' || !after[1])
        return NULL;

    const char kind = after[1];
    const char *rest = after + 2;
    char *path = word_take(&rest);
    char *ending = path ? word_take(&rest) : NULL;
    const bool is_same = ending && digest == digest_of(kind, path, ending);
    free(path);
    free(ending);
    return is_same ? rest : NULL;
}

const char *consulted_check(const char *text)
{
    while (text && *text != LIST_END)
        text = entry_check(text);
    return text ? text + 1 : NULL;
}
