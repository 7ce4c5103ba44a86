#include "source/test_code.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "program/test_names.h"
#include "source/files.h"
#include "util/text.h"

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
    char *code = source_code_read(path);
    bool imports = false;
    for (char *rest = code, *line; !imports && (line = strsep(&rest, "\n")) && !text_starts(line, "func ");)
        imports = strstr(line, "\"testing\"") || strstr(line, "/go-testing-interface\"");
    free(code);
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
    char *code = source_code_read(path);
    char *rest = code;
    size_t indent = 0;
    bool is_inside = false;
    bool is_marked = false;
    for (unsigned number = 1; rest && !is_marked; number++) {
        char *line = strsep(&rest, "\n");
        const size_t own = strspn(line, " \t");
        const char *text = line + own;
        text_trim_end(line + own, " ");
        if (!is_inside && is_test_attribute(text)) {
            is_inside = true;
            indent = own;
            is_marked = text[1] == '!';
        }
        is_marked |= is_inside && (number == wanted || (module && strstr(text, module)));
        if (own == indent && (text_ends(text, "}") || text_ends(text, ";") || text_ends(text, ",")))
            is_inside = false;
    }
    free(code);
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

    if (!source_find(s, process, place, path))
        return false;
    if (text_ends(path, ".go"))
        return go_imports_testing(path);
    if (text_ends(path, ".rs"))
        return rust_marks(path, place->line, NULL) || rust_module_is_marked(path);
    return strstr(path, "/src/test/java/") != NULL; /* A Java frame has no folders. */
}
