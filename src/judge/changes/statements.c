#include "changes/statements.h"

#include <assert.h>
#include <stdlib.h>

#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define BLANKS " \t\r\f"

struct source {
    const struct file_table *table;
    bool is_go;
    struct source_line {
        const char *text; /* without comments, the content of literals, and blanks at its ends */
        size_t offset;
        int opened; /* braces that it opens, less those that it closes */
    } *line;        /* from 1 */
    size_t lines;
    struct extent {
        unsigned body, last; /* the lines of its braces */
    } *extent;               /* of each function in the table */
    void (*visit)(void *context, const struct changed_statement *s);
    void *context;
};

/* ---- lines and functions ---- */

static void lines_split(struct source *s, char *code)
{
    *ARRAY_ADD(s->line, s->lines) = (struct source_line){.text = ""};
    for (char *rest = code, *text; (text = strsep(&rest, "\n"));) {
        struct source_line line = {text + strspn(text, BLANKS), .offset = (size_t)(text - code)};
        text_trim_end(text, BLANKS);
        for (const char *c = text; *c; c++)
            line.opened += (*c == '{') - (*c == '}');
        *ARRAY_ADD(s->line, s->lines) = line;
    }
}

static unsigned line_at(const struct source *s, size_t offset)
{
    return (unsigned)COUNT_BEFORE(at, s->lines, s->line[at].offset <= offset) - 1;
}

/* Braces before the body belong to a type of Go, or to an initializer of a C++ constructor. */
static bool is_body(const struct source *s, const char *code, size_t closing)
{
    const char *after = code + closing + (code[closing] != '\0');
    after += strspn(after, s->is_go ? BLANKS : BLANKS "\n");
    return *after != '{' && *after != ',';
}

static struct extent extent_find(const struct source *s, const char *code, unsigned declared)
{
    if (declared >= s->lines)
        return (struct extent){0};
    size_t at = s->line[declared].offset;
    while (code[at += strcspn(code + at, "([{;")] && code[at] != ';') {
        const size_t closing = syntax_closing(code, at);
        if (code[at] == '{' && is_body(s, code, closing))
            return (struct extent){line_at(s, at), line_at(s, closing)};
        at = closing;
    }
    return (struct extent){line_at(s, at), line_at(s, at)};
}

/* The index of the innermost function that has the line, or SIZE_MAX. */
static size_t function_find(const struct source *s, unsigned line)
{
    size_t i = COUNT_BEFORE(at, s->table->functions, s->table->function[at].line <= line);
    while (i > 0 && s->extent[i - 1].last < line)
        i--;
    return i - 1;
}

/* ---- statements ---- */

static bool is_only_brackets(const char *text)
{
    return !text[strspn(text, BLANKS "{}()[];,")];
}

/* Code on its other side belongs to another case, or may not be compiled. */
static bool is_barrier(const char *text)
{
    const bool is_case = text_bytes_are(text, syntax_word_length(text), "case");
    return (*text == '#' && text[1] != '[') || is_case || text_starts(text, "default:");
}

static unsigned line_before(const struct source *s, unsigned line)
{
    assert(line > 0);
    while (--line && !*s->line[line].text)
        continue;
    return line;
}

/* Whether a statement of an earlier line goes on in this line. */
static bool is_continuation(const struct source *s, unsigned line)
{
    const char *before = s->line[line_before(s, line)].text;
    if (!*before || *before == '#')
        return false;
    const char last = before[strlen(before) - 1];
    if (s->is_go)
        return strchr(",([.=&|+-*/<>", last) && !text_ends(before, "++") && !text_ends(before, "--");
    return !strchr(";{}:", last);
}

/* The nearest line with code, from this line back to the start of its statement; or 0. */
static unsigned statement_code(const struct source *s, unsigned line)
{
    while (!file_table_has(s->table, line)) {
        const bool is_first_item = text_ends(s->line[line].text, ",") && line_before(s, line);
        if (!is_continuation(s, line) && !is_first_item)
            return 0;
        line = line_before(s, line);
    }
    return line;
}

/* The first statement with code in the block, from this line on; or 0. */
static unsigned statement_next(const struct source *s, unsigned line)
{
    for (int depth = 0; line < s->lines && depth >= 0; depth += s->line[line++].opened) {
        const char *text = s->line[line].text;
        if (depth)
            continue;
        if (*text == '}' || is_barrier(text))
            return 0;
        if (file_table_has(s->table, line))
            return line;
    }
    return 0;
}

/* The last statement with code in the block, before this line; or 0. */
static unsigned statement_previous(const struct source *s, unsigned line)
{
    for (int depth = 0; (line = line_before(s, line));) {
        const char *text = s->line[line].text;
        depth -= s->line[line].opened;
        if (depth < 0 || (!depth && (is_barrier(text) || (*text == '}' && text_ends(text, "{")))))
            return 0;
        const bool begins_statement = !depth && !is_continuation(s, line) && !text_starts(text, "else");
        if (begins_statement && file_table_has(s->table, line))
            return line;
    }
    return 0;
}

/* The statement that stands for the gap before this line; or 0. In an empty block, that is its condition. */
static unsigned gap_code(const struct source *s, unsigned line)
{
    const unsigned before = line_before(s, line);
    unsigned found = is_continuation(s, line) ? statement_code(s, before) : 0;
    found = found ?: statement_next(s, line);
    found = found ?: statement_previous(s, line);
    const bool is_empty_block = text_ends(s->line[before].text, "{") && *s->line[line].text == '}';
    return !found && is_empty_block ? statement_code(s, before) : found;
}

/* ---- hunks ---- */

static bool line_visit(const struct source *s, unsigned line)
{
    const size_t i = is_only_brackets(s->line[line].text) ? SIZE_MAX : function_find(s, line);
    const unsigned code = i == SIZE_MAX ? 0 : statement_code(s, line);
    if (!code || code < s->table->function[i].line)
        return false;
    s->visit(s->context, &(struct changed_statement){&s->table->function[i], line, 0, code});
    return true;
}

/* For a hunk without code: its lines were deleted, or are such as `break`, which need no instruction. */
static bool gap_visit(const struct source *s, const struct hunk *h)
{
    const struct line_range *now = &h->side[COMMIT_BAD];
    const size_t i = function_find(s, now->first);
    const unsigned code = i != SIZE_MAX && s->extent[i].body < now->first ? gap_code(s, now->first) : 0;
    if (!code || function_find(s, code) != i)
        return false;
    const unsigned deleted = now->count ? 0 : h->side[COMMIT_GOOD].first;
    s->visit(s->context, &(struct changed_statement){&s->table->function[i], now->first, deleted, code});
    return true;
}

static void hunk_visit(const struct source *s, struct hunk *h)
{
    const struct line_range *now = &h->side[COMMIT_BAD];
    if (!now->first || now->first >= s->lines)
        return;
    bool has_code = false;
    bool adds_only_brackets = !h->side[COMMIT_GOOD].count; /* They close what another hunk has opened. */
    for (unsigned line = now->first; line < now->first + now->count && line < s->lines; line++) {
        has_code |= line_visit(s, line);
        adds_only_brackets &= is_only_brackets(s->line[line].text);
    }
    h->has_code |= has_code || adds_only_brackets || gap_visit(s, h);
}

void changed_statements_visit(const struct file_table *t,
                              void (*visit)(void *context, const struct changed_statement *s), void *context)
{
    const enum syntax_language language = syntax_language_of(t->file->path);
    struct source s = {t, language == SYNTAX_GO, .visit = visit, .context = context};
    char *code = syntax_blank_prose(language, xstrdup(t->file->text));
    char *split = xstrdup(code);
    lines_split(&s, split);
    s.extent = xcalloc(t->functions + 1, sizeof *s.extent);
    for (size_t i = 0; i < t->functions; i++) {
        const bool is_copy = i && t->function[i].line == t->function[i - 1].line;
        s.extent[i] = is_copy ? s.extent[i - 1] : extent_find(&s, code, t->function[i].line);
    }

    for (size_t i = 0; i < t->file->hunks; i++)
        hunk_visit(&s, &t->file->hunk[i]);
    free(s.extent);
    free(s.line);
    free(split);
    free(code);
}
