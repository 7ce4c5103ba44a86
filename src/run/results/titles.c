/* Splits the title under which a runner prints a test into a suite and a name, as its JUnit report has them. */
#include "results/internal.h"

#include <ctype.h>
#include <stdlib.h>

#include "util/text.h"

#define BLANKS " \t"
#define PARTS_MOST 16

/* Ends the text after its first word, and returns the next word. */
static char *word_cut(char *text)
{
    char *end = text + strcspn(text, BLANKS);
    char *next = end + strspn(end, BLANKS);
    *end = '\0';
    return next;
}

/* The last dot before the parameters, or NULL. */
static char *dot_find(char *text)
{
    return memrchr(text, '.', strcspn(text, "[({ "));
}

static struct title dot_split(char *text, char *dot)
{
    *dot = '\0';
    return (struct title){.suite = text, .name = dot + 1};
}

/* "TestVote/late (0.01s)" */
static struct title go_split(char *text)
{
    const char *time = word_cut(text);
    return (struct title){.name = text, .seconds = *time == '(' ? strtod(time + 1, NULL) : 0};
}

/* "PACKAGE TEST (0.1s)". The package is relative to the module, and the test is missing if none failed. */
static struct title gotestsum_split(char *text)
{
    char *name = word_cut(text);
    word_cut(name);
    return (struct title){.suite = text_is(text, ".") ? "" : text, .name = *name == '(' ? "" : name};
}

static struct title cargo_split(char *text)
{
    static const char note[] = " - should panic";
    if (text_ends(text, note))
        text[strlen(text) - strlen(note)] = '\0';
    return (struct title){.name = text};
}

/* ---- pytest ---- */

size_t results_without_subtest(struct match_text heading)
{
    const char *text = heading.at;
    size_t length = 0;
    for (int depth = 0; length < heading.length && (depth || text[length] != ' '); length++)
        depth += (text[length] == '[') - (text[length] == ']');
    const bool has_subtest =
        length + 1 < heading.length && strchr("[(", text[length + 1]) && strchr("])", text[heading.length - 1]);
    return has_subtest ? length : heading.length;
}

/* "____ Class.test[1] ____", or "____ ERROR at setup of test ____" */
static struct title heading_split(char *text)
{
    char *name = text + strspn(text, "_");
    text_trim_end(name, "_");
    if (*name != ' ' || !text_ends(name + 1, " "))
        return (struct title){0};

    text_trim_end(++name, " ");
    char *phase_end = text_starts(name, "ERROR at ") ? strstr(name, " of ") : NULL;
    name = phase_end ? phase_end + strlen(" of ") : name;
    name[results_without_subtest((struct match_text){name, strlen(name)})] = '\0';
    char *dot = dot_find(name);
    struct title title = dot ? dot_split(name, dot) : (struct title){.suite = "", .name = name};
    title.lacks_module = true;
    return title;
}

/* The suite of "tests/test_a.py::Class::test[1]" is "tests.test_a.Class". */
static struct title pytest_split(char *text)
{
    char *extension = memmem(text, strcspn(text, " "), ".py::", strlen(".py::"));
    if (!extension)
        return heading_split(text);

    memmove(extension, extension + strlen(".py"), strlen(extension + strlen(".py")) + 1);
    const char *name = (char *)memrchr(extension, ':', strcspn(extension, "[")) + 1;
    char *to = text;
    for (const char *at = text; at < name - strlen("::"); at++) {
        if (*at != ':' || at[1] != ':')
            *to++ = strchr("/\\:", *at) ? '.' : *at;
    }
    *to = '\0';
    return (struct title){.suite = text, .name = name};
}

/* ---- Java ---- */

static bool is_class_name(const char *text)
{
    const char *dot = strrchr(text, '.');
    return !strpbrk(text, " ,[({") && isupper((unsigned char)(dot ? dot[1] : *text));
}

/* "shop.LogTest.append(int)[2]", "append[2](shop.LogTest)", "append(int)[2]" or "shop.LogTest" */
static struct title maven_split(char *text, const char *class)
{
    text_trim_end(text, " -");
    if (*class && text_starts(text, class) && text[strlen(class)] == '.')
        return dot_split(text, text + strlen(class));
    char *dot = dot_find(text);
    if (text_is(text, class) || (dot && is_class_name(text)))
        return (struct title){.suite = text, .name = ""};
    if (dot)
        return dot_split(text, dot);

    char *bracket = text_ends(text, ")") ? strrchr(text, '(') : NULL;
    const char *inside = bracket ? bracket + 1 : "";
    const bool is_known = text_starts(inside, class) && text_is(inside + strlen(class), ")");
    if (!bracket || !is_class_name(inside) || !(is_known || strchr(inside, '.')))
        return (struct title){.suite = class, .name = text};
    text_trim_end(text, ")");
    *bracket = '\0';
    return (struct title){.suite = inside, .name = text};
}

static bool is_call(const char *part)
{
    const size_t name = strcspn(part, "([ ");
    return name && part[name] == '(' && text_ends(part, ")");
}

/* "LogTest > append(int) > [2] 7". Tasks and suites may come first, and Gradle may leave the class out if the name has
 * it: "shop.LogTest.append". */
static struct title gradle_split(char *text)
{
    char *part[PARTS_MOST];
    size_t count = 0;
    for (char *at = text; at && count < PARTS_MOST;) {
        char *next = strstr(at, " > ");
        if (next)
            *next = '\0';
        if (*at && *at != '[' && !text_starts(at, "Gradle "))
            part[count++] = at;
        at = next ? next + strlen(" > ") : NULL;
    }
    if (!count)
        return (struct title){0};

    size_t method = count - 1;
    for (size_t i = count - 1; i > 0; i--)
        method = is_call(part[i]) ? i : method;
    char *dot = dot_find(part[method]);
    if (dot && !is_class_name(part[method]))
        return dot_split(part[method], dot);
    return (struct title){.suite = part[method ? method - 1 : 0], .name = method ? part[method] : ""};
}

struct title title_split(enum results_runner runner, char *text, const char *class)
{
    switch (runner) {
    case BY_GOTESTSUM: return gotestsum_split(text);
    case BY_PYTEST: return pytest_split(text);
    case BY_CARGO: return cargo_split(text);
    case BY_MAVEN: return maven_split(text, class);
    case BY_GRADLE: return gradle_split(text);
    default: return go_split(text);
    }
}
