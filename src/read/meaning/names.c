#include "meaning/names.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

#include "util/map.h"

#define KNOWN_SLOTS 65536
#define GRADE_BITS UINT64_C(3)

static const struct row {
    unsigned subject; /* a meaning, or MEANINGS_ALL plus a saying */
    enum grade grade;
    const char *pattern;
} rows[] = {
#define FIELD(meaning, grade, pattern) {MEANS_##meaning, GRADE_##grade, pattern},
#define MESSAGE(saying, grade, pattern) {MEANINGS_ALL + SAYS_##saying, GRADE_##grade, pattern},
#include "meaning/names.def"
};

void name_simplify(const char *name, char out[SIMPLE_NAME])
{
    size_t length = 0;
    if (name[0] == 'm' && (name[1] == '_' || isupper((unsigned char)name[1])))
        name++;
    for (; *name && length + 1 < SIMPLE_NAME; name++) {
        if (isalnum((unsigned char)*name))
            out[length++] = (char)tolower((unsigned char)*name);
    }
    out[length] = 0;
}

static bool fits(const char *name, const char *pattern)
{
    if (!*pattern)
        return !*name;

    const char *end = strchrnul(pattern, ' ');
    const char *rest = *end ? end + 1 : end;
    if (*pattern == '*')
        return fits(name, rest) || (*name && fits(name + 1, pattern));

    const bool is_optional = *pattern == '[';
    assert(is_optional == (end[-1] == ']'));
    for (const char *word = pattern + is_optional; word < end - is_optional;) {
        const size_t length = strcspn(word, "|] ");
        if (*word == *name && !strncmp(name, word, length) && fits(name + length, rest))
            return true;
        word += length + 1;
    }
    return is_optional && fits(name, rest);
}

/* The same names come again in every struct that reaches theirs. A slot has a key and its grade in one word, so threads
 * can share the slots. */
static enum grade grade_find(const char *name, unsigned subject)
{
    static _Atomic uint64_t known[KNOWN_SLOTS];
    const uint64_t hash = map_pair_key(map_text_key(name), subject);
    _Atomic uint64_t *slot = &known[hash % KNOWN_SLOTS];
    const uint64_t key = hash & ~GRADE_BITS, stored = *slot;
    if ((stored & ~GRADE_BITS) == key)
        return (enum grade)(stored & GRADE_BITS);

    char simple[SIMPLE_NAME];
    name_simplify(name, simple);
    const struct row *row = rows, *end = rows + sizeof rows / sizeof *rows;
    while (row < end && !(row->subject == subject && fits(simple, row->pattern)))
        row++;
    const enum grade grade = row < end ? row->grade : GRADE_NEVER;
    *slot = key | grade;
    return grade;
}

enum grade name_grade(const char *name, enum meaning m)
{
    assert(m < MEANINGS_ALL && m != MEANINGS);
    return grade_find(name, m);
}

bool name_is_usual(const char *name, enum meaning m)
{
    return name_grade(name, m) == GRADE_USUAL;
}

bool name_suggests(const char *name, enum meaning m)
{
    return name_grade(name, m) != GRADE_NEVER;
}

enum grade name_says(const char *name, uint32_t sayings)
{
    enum grade best = GRADE_NEVER;
    for (enum saying saying = 0; saying < SAYINGS; saying++) {
        const enum grade grade = sayings >> saying & 1 ? grade_find(name, MEANINGS_ALL + saying) : GRADE_NEVER;
        best = grade < best ? grade : best;
    }
    return best;
}
