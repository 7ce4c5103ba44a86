/* The console output of Maven's Surefire and of Gradle. A heading names each failed test, and its exception follows. */
#include "runner/failed.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "runner/failed_margin.h"
#include "runner/plain_lines.h"
#include "util/alloc.h"
#include "util/text.h"

#define PARTS_MOST 16

struct reader {
    struct failed_tests *failed;
    char class[512]; /* whose results Surefire is printing */
    struct margin margin;
    struct buffer section;
    bool is_open, is_of_gradle; /* the section of the last test in `failed` */
};

static void section_end(struct reader *r)
{
    if (r->is_open)
        failed_output_set(r->failed, &r->failed->test[r->failed->count - 1], &r->section, NULL);
    r->is_open = false;
    r->section.length = 0;
}

static void section_begin(struct reader *r, const char *class, const char *name, bool is_of_gradle)
{
    section_end(r);
    failed_add(r->failed, class, name);
    r->is_open = true;
    r->is_of_gradle = is_of_gradle;
}

/* What a CI system puts before each line: a job's name with a tab, and a time, perhaps in brackets. */
static const char *margin_end(const char *line)
{
    const char *tab = strrchr(line, '\t');
    const char *start = tab ? tab + 1 : line;
    const size_t time = strspn(start, "0123456789-:.TZ+[]");
    return time >= strlen("12:00:00") && start[time] == ' ' && memchr(start, ':', time) ? start + time + 1 : start;
}

/* ---- Surefire ---- */

static const char *tag_find(const char *line)
{
    static const char *const tags[] = {"[ERROR] ", "[WARNING] ", "[INFO] "};
    for (size_t i = 0; i < sizeof tags / sizeof *tags; i++)
        if (strstr(line, tags[i]))
            return strstr(line, tags[i]);
    return NULL;
}

static bool is_class_name(const char *text)
{
    const char *dot = strrchr(text, '.');
    return !strpbrk(text, " ,[({") && isupper((unsigned char)(dot ? dot[1] : *text));
}

/* The title is "shop.LogTest.append(int)[2]", "append[2](shop.LogTest)", "append(int)[2]" or "shop.LogTest". */
static void title_read(struct reader *r, char *title)
{
    char *bracket = text_ends(title, ")") ? strrchr(title, '(') : NULL;
    char *inside = bracket ? xstrndup(bracket + 1, strlen(bracket) - 2) : xstrdup("");
    char *dot = memrchr(title, '.', strcspn(title, "[({ "));
    const size_t known = strlen(r->class);
    if (known && text_is(title, r->class)) {
        section_begin(r, title, "", false);
    } else if (known && text_starts(title, r->class) && title[known] == '.') {
        section_begin(r, r->class, title + known + 1, false);
    } else if (!dot && is_class_name(inside) && (strchr(inside, '.') || text_is(inside, r->class))) {
        *bracket = '\0';
        section_begin(r, inside, title, false);
    } else if (dot && is_class_name(title)) {
        section_begin(r, title, "", false);
    } else if (dot) {
        *dot = '\0';
        section_begin(r, title, dot + 1, false);
    } else {
        section_begin(r, r->class, title, false);
    }
    free(inside);
}

static bool surefire_line_read(struct reader *r, const char *line)
{
    const char *elapsed = strstr(line, " Time elapsed: ");
    if (!elapsed)
        return false;
    if (strstr(line, "Tests run: ")) {
        const char *in = strstr(elapsed, "- in ");
        section_end(r);
        text_copy(in ? in + strlen("- in ") : "", r->class, sizeof r->class);
        return true;
    }
    if (!text_ends(line, "<<< FAILURE!") && !text_ends(line, "<<< ERROR!"))
        return false;

    const char *tag = tag_find(line);
    const bool has_tag = tag && tag < elapsed;
    const char *start = has_tag ? strchr(tag, ' ') + 1 : margin_end(line);
    while (elapsed > start && strchr(" -", elapsed[-1]))
        elapsed--;
    if (start >= elapsed)
        return false;
    margin_learn(&r->margin, line, has_tag ? tag : start);
    char *title = xstrndup(start, (size_t)(elapsed - start));
    title_read(r, title);
    free(title);
    return true;
}

/* ---- Gradle ---- */

static bool is_call(const char *part)
{
    const size_t name = strcspn(part, "([ ");
    return name && part[name] == '(' && text_ends(part, ")");
}

/* The path is "LogTest > append(int) > [2] 7". Tasks and suites may come first, and Gradle may leave the class out if
 * the name has it: "shop.LogTest.append". */
static bool path_read(struct reader *r, char *path)
{
    char *part[PARTS_MOST];
    size_t count = 0;
    for (char *at = path; at && count < PARTS_MOST;) {
        char *next = strstr(at, " > ");
        if (next)
            *next = '\0';
        if (*at && *at != '[' && !text_starts(at, "Gradle "))
            part[count++] = at;
        at = next ? next + strlen(" > ") : NULL;
    }
    if (!count)
        return false;

    size_t method = count - 1;
    for (size_t i = count - 1; i > 0; i--)
        method = is_call(part[i]) ? i : method;
    char *dot = memrchr(part[method], '.', strcspn(part[method], "[( "));
    if (dot && !is_class_name(part[method])) {
        *dot = '\0';
        section_begin(r, part[method], dot + 1, true);
    } else {
        section_begin(r, part[method ? method - 1 : 0], method ? part[method] : "", true);
    }
    return true;
}

static bool gradle_line_read(struct reader *r, const char *line)
{
    if (!text_ends(line, " FAILED") || !strstr(line, " > ") || strstr(line, "> Task "))
        return false;
    const char *start = margin_end(line);
    if (strlen(start) <= strlen(" FAILED") || *start == ' ')
        return false;

    margin_learn(&r->margin, line, start);
    char *path = xstrndup(start, strlen(start) - strlen(" FAILED"));
    const bool is_heading = path_read(r, path);
    free(path);
    return is_heading;
}

/* ---- both ---- */

static void line_read(struct reader *r, const char *line)
{
    if (surefire_line_read(r, line) || gradle_line_read(r, line))
        return;
    const char *text = margin_skip(&r->margin, line);
    const bool is_over =
        r->is_of_gradle ? *text && *text != ' ' : tag_find(text) == text || text_starts(text, "Results");
    if (is_over)
        section_end(r);
    if (r->is_open) {
        failed_output_add(&r->section, text, strlen(text));
        failed_output_add(&r->section, "\n", 1);
    }
}

enum failed_build failed_parse_jvm(struct failed_tests *f, const struct plain_lines *l)
{
    struct reader r = {.failed = f};
    bool has_passed = false;
    bool has_failed = false;
    for (size_t i = 0; i < l->count; i++) {
        const char *line = l->line[i];
        line_read(&r, line);
        has_passed = has_passed || text_ends(line, "] BUILD SUCCESS") || strstr(line, "BUILD SUCCESSFUL in ");
        has_failed = has_failed || text_ends(line, "] BUILD FAILURE") || strstr(line, "BUILD FAILED in ") ||
                     strstr(line, "There were failing tests") || strstr(line, "There are test failures");
    }
    section_end(&r);
    free(r.section.data);
    return has_failed ? FAILED_BUILD_FAILED : has_passed ? FAILED_BUILD_PASSED : FAILED_BUILD_UNKNOWN;
}
