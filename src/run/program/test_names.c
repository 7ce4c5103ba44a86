#include "program/test_names.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "program/helper.h"
#include "util/text.h"

/* "testutil", "rafttest", "RaftTests", "test_store" and "mock_disk" are of tests. "latest" and "attestation" are not.
 */
static bool word_is_of_tests(const char *word, size_t length)
{
    static const char *const others[] = {"latest", "attest", "fastest", "shortest", "greatest", "contest", NULL};
    static const char *const parts[] = {"test", "mock", "fake", "harness", "fixture", "munit", "catch2", NULL};
    static const char *const wholes[] = {"catch", "unity", "e2e", "spec", NULL};
    char text[NAME_MAX + 1];
    snprintf(text, sizeof text, "%.*s", (int)length, word);
    for (const char *const *other = others; *other; other++) {
        char *at = strcasestr(text, *other);
        if (at)
            memset(at, '-', strlen(*other));
    }
    /* "state" after a word that ends with "te", as in "writeState", spells "test" too. */
    for (char *at = text; (at = strcasestr(at, "test")); at++) {
        const bool begins_word = at == text || !isalpha((unsigned char)at[-1]) || isupper((unsigned char)*at);
        const bool ends_word = !islower((unsigned char)at[4 + (at[4] == 's')]) || text_starts(at + 4, "ing");
        if (at[2] != tolower((unsigned char)at[2]) ? islower((unsigned char)at[1]) : !begins_word && !ends_word)
            *at = '-';
    }
    return text_is_any(text, wholes) || text_mentions_any(text, parts);
}

bool folders_are_of_tests(const char *path)
{
    for (const char *slash; (slash = strchr(path, '/')); path = slash + 1)
        if (word_is_of_tests(path, (size_t)(slash - path)))
            return true;
    return false;
}

bool name_is_of_tests(const char *path, const char *function)
{
    const char *file = text_base_name(path);
    const char *folder = file - (file > path);
    while (folder > path && folder[-1] != '/')
        folder--;
    if (word_is_of_tests(file, strcspn(file, ".")) || folders_are_of_tests(folder))
        return true;

    const bool is_in_module = strstr(function, "::tests::") || strstr(function, "::test::");
    return is_in_module || helper_kind(path, function) == HELPER_MOCK;
}

bool function_is_test(const char *function, const char *test)
{
    if (!*test)
        return text_starts(function, "test_");

    /* "TestVote/late", "tests/test_a.py::test_vote[3]", "VoteTest.late()" and "late(VoteTest)" */
    const char *end = test + strcspn(test, strstr(test, "::") ? "[( " : "/[( ");
    const char *name = end;
    while (name > test && !strchr(".:#", name[-1]))
        name--;
    const size_t length = (size_t)(end - name);
    for (const char *at = function; length && (at = memmem(at, strlen(at), name, length)); at++) {
        const bool begins = at == function || strchr(".:$", at[-1]);
        if (begins && (!at[length] || strchr(".$", at[length]) || text_starts(at + length, "::{")))
            return true;
    }
    return false;
}
