#include "source/test_code.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "program/helper.h"
#include "source/files.h"
#include "util/text.h"

/* ---- names ---- */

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
    for (const char *const *whole = wholes; *whole; whole++)
        if (!strcmp(text, *whole))
            return true;
    return text_mentions_any(text, parts);
}

static bool folders_are_of_tests(const char *path)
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

/* The folders above the working directory say nothing: the whole project may be in one that is called "tests". */
static const char *path_below(const char *path, const char *directory)
{
    const char *rest = path;
    for (size_t i = 0; path[i] && path[i] == (directory[i] ? directory[i] : '/'); i++) {
        rest = path[i] == '/' ? path + i + 1 : rest;
        if (!directory[i])
            break;
    }
    return rest;
}

/* ---- Go ---- */

static bool go_imports_testing(const char *path)
{
    FILE *in = fopen(path, "re");
    char *line = NULL;
    size_t room = 0;
    bool imports = false;
    while (in && !imports && getline(&line, &room, in) > 0 && !text_starts(line, "func ")) {
        const bool is_comment = text_starts(line + strspn(line, " \t"), "//");
        imports = !is_comment && (strstr(line, "\"testing\"") || strstr(line, "/go-testing-interface\""));
    }
    free(line);
    if (in)
        fclose(in);
    return imports;
}

/* ---- Rust ---- */

/* #[test], #[tokio::test(...)], #[cfg(test)] and #[cfg(any(test, ...))] */
static bool is_test_attribute(const char *text)
{
    if (text_starts(text, "#[cfg(") || text_starts(text, "#![cfg("))
        return (strstr(text, "(test") || strstr(text, " test")) && !strstr(text, "not(");
    const size_t name = strcspn(text, "(]");
    return text_starts(text, "#[") && name >= strlen("#[test") && text_starts(text + name - strlen("test"), "test");
}

/* Whether an item with such an attribute covers the line, or is the declaration `module`, which may be NULL. The item
 * ends at the first line with its own indentation that closes it. */
static bool rust_marks(const char *path, unsigned wanted, const char *module)
{
    FILE *in = fopen(path, "re");
    char *line = NULL;
    size_t room = 0;
    size_t indent = 0;
    bool is_inside = false;
    bool is_marked = false;
    for (unsigned number = 1; in && !is_marked && getline(&line, &room, in) > 0; number++) {
        const size_t own = strspn(line, " \t");
        const char *text = line + own;
        line[strcspn(line, "\r\n")] = '\0';
        if (!is_inside && is_test_attribute(text)) {
            is_inside = true;
            indent = own;
            is_marked = text[1] == '!';
        }
        is_marked |= is_inside && (number == wanted || (module && strstr(text, module)));
        if (own == indent && (text_ends(text, "}") || text_ends(text, ";") || text_ends(text, ",")))
            is_inside = false;
    }
    free(line);
    if (in)
        fclose(in);
    return is_marked;
}

/* The module a/b.rs or a/b/mod.rs is declared in a.rs, a/mod.rs, a/lib.rs or a/main.rs. It shortens `path`. */
static bool rust_module_is_marked(char *path)
{
    static const char *const parents[] = {".rs", "/mod.rs", "/lib.rs", "/main.rs"};
    path[strlen(path) - strlen(text_ends(path, "/mod.rs") ? "/mod.rs" : ".rs")] = '\0';
    for (char *slash; !text_ends(path, "/src") && (slash = strrchr(path, '/'));) {
        char module[NAME_MAX + sizeof "mod ;"];
        snprintf(module, sizeof module, "mod %s;", slash + 1);
        *slash = '\0';
        for (size_t i = 0; i < sizeof parents / sizeof *parents; i++) {
            char parent[PATH_MAX + sizeof "/main.rs"];
            snprintf(parent, sizeof parent, "%s%s", path, parents[i]);
            if (rust_marks(parent, 0, module))
                return true;
        }
    }
    return false;
}

/* ---- all ---- */

bool source_is_of_tests(struct store *s, uint32_t process, const struct replay_frame *place)
{
    char path[PATH_MAX];
    source_directory(s, process, path);
    if (name_is_of_tests(place->file, place->function) || folders_are_of_tests(path_below(place->file, path)))
        return true;

    const bool is_go = text_ends(place->file, ".go");
    if (!(is_go || text_ends(place->file, ".rs")) || !source_find(s, process, place, path))
        return false;
    return is_go ? go_imports_testing(path) : rust_marks(path, place->line, NULL) || rust_module_is_marked(path);
}
