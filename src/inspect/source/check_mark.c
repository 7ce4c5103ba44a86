#include "source/check_mark.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "failure/node_list.h"
#include "failure/test_source.h"
#include "program/owner.h"
#include "source/files.h"
#include "source/statement.h"
#include "store/derived.h"
#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

/* ---- text ---- */

/* A line with code. Its blanks and its comment do not count. */
struct code {
    uint64_t hash;
    size_t indent;
    bool is_brace;
    bool may_open_function;
};

static bool code_read(char *line, struct code *out)
{
    *out = (struct code){.indent = strspn(line, " \t")};
    line += out->indent;
    if (text_starts(line, "/*") || (*line == '*' && strchr(" /", line[1])))
        return false;

    const bool is_class = text_starts(line, "class ");
    bool is_quoted = false;
    size_t length = 0;
    for (const char *p = line; *p && (is_quoted || (*p != '#' && !text_starts(p, "//"))); p++) {
        is_quoted ^= *p == '"';
        if (!isspace((unsigned char)*p))
            line[length++] = *p;
    }
    line[length] = '\0';
    out->hash = XXH3_64bits(line, length);
    out->is_brace = text_is(line, "{");
    out->may_open_function = !is_class && strpbrk(line, "()");
    return length > 0;
}

/* The first line of the function around a line: the outermost enclosing line with parentheses. NULL: there is none. */
static const struct code *function_of(const struct code *first, const struct code *line)
{
    const struct code *function = NULL;
    size_t indent = line->indent;
    while (line > first) {
        line--;
        if (line->indent >= indent || line->is_brace)
            continue;
        indent = line->indent;
        function = line->may_open_function ? line : function;
    }
    return function;
}

/* A function may have one check many times. The mark covers as many lines above it as tell it from the others. */
static uint32_t mark_of(const struct code *first, const struct code *end, const struct code *line)
{
    const struct code *function = function_of(first, line);
    first = function ? function : first;
    ptrdiff_t above = 0;
    for (const struct code *other = first; other < end; other++) {
        if (function && other > line && other->indent <= function->indent)
            break;
        const ptrdiff_t room = other == line ? 0 : (other < line ? other : line) - first;
        ptrdiff_t same = 0;
        while (same < room && other[-same].hash == line[-same].hash)
            same++;
        above = same > above ? same : above;
    }

    uint64_t hash = function ? function->hash : 0;
    for (const struct code *c = line - above; c <= line; c++)
        hash = XXH3_64bits_withSeed(&c->hash, sizeof c->hash, hash);
    return (uint32_t)hash | 1;
}

uint32_t check_mark_former(const char *text, unsigned line)
{
    struct code *code = NULL;
    size_t count = 0;
    size_t through = 0;
    char *copy = xstrdup(text);
    char *rest = copy;
    for (unsigned number = 1; rest; number++) {
        struct code next;
        if (!code_read(strsep(&rest, "\n"), &next))
            continue;
        *ARRAY_ADD(code, count) = next;
        through = number == line ? count : through;
    }

    const uint32_t mark = through ? mark_of(code, code + count, &code[through - 1]) : 0;
    free(code);
    free(copy);
    return mark;
}

/* The length of the statement here if it seems only to print: one call, with a sentence or a name that says so; or 0.
 * A wrong guess only makes a mark cover other lines. */
static size_t log_length(const char *code, const char *text)
{
    static const char *const names[] = {"log", "print", "puts", "cout", "cerr", NULL};
    size_t head = 0;
    for (size_t word; (word = syntax_word_length(code + head));)
        head += word + strspn(code + head + word, ".:->!");
    size_t length = 0;
    if (head && code[head] == '(')
        length = syntax_closing(code, head);
    else if (head && text_starts(code + head, " << "))
        length = strcspn(code, ";");
    const size_t end = length + strcspn(code + length, "\n");
    if (!length || memchr(code, '{', end))
        return 0;

    char *name = xstrndup(code, head);
    bool prints = text_mentions_any(name, names);
    free(name);
    for (size_t i = head; i < end && !prints; i++)
        prints = text[i] == ' ' && text[i - 1] != code[i - 1];
    return prints ? end : 0;
}

/* Blanks those statements, except for the check itself and its copies. */
static void logs_blank(const char *code, char *text, const char *check)
{
    check += strspn(check, " \t");
    size_t own = strcspn(check, "\n");
    while (own && isspace((unsigned char)check[own - 1]))
        own--;
    for (size_t at = 0; code[at += strspn(code + at, " \t\n")]; at += strcspn(code + at, "\n")) {
        const size_t length = log_length(code + at, text + at);
        if (memmem(text + at, length, check, own))
            continue;
        for (const size_t end = at + length; at < end; at++)
            text[at] = text[at] == '\n' ? '\n' : ' ';
    }
}

uint32_t check_mark(const char *path, const char *text, unsigned line)
{
    char *plain = syntax_blank_comments(syntax_language_of(path), xstrdup(text));
    char *code = syntax_blank_prose(syntax_language_of(path), xstrdup(text));
    logs_blank(code, plain, source_line(plain, line) ?: "");
    const uint32_t mark = check_mark_former(plain, line);
    free(code);
    free(plain);
    return mark;
}

/* ---- runs ---- */

/* Go prints only the file's name, and `go test -c` puts the program beside that file. */
static bool file_find(struct store *s, const struct store_process *p, const struct failure_item *item,
                      char out[PATH_MAX])
{
    struct replay_frame place = replay_frame_at(item->function, item->file, item->line);
    if (p && failure_is_go_test(p) && !strchr(item->file, '/')) {
        char *path = xasprintf("%.*s%s", (int)(text_base_name(p->exe) - p->exe), p->exe, item->file);
        const struct replay_frame beside = replay_frame_at(item->function, path, item->line);
        free(path);
        if (source_find(s, item->process, &beside, out) == SOURCE_AS_RECORDED)
            return true;
    }
    return source_find(s, item->process, &place, out) == SOURCE_AS_RECORDED;
}

static void mark_read(const struct run *run, struct failure_item *item)
{
    char path[PATH_MAX];
    if (!file_find(run->store, store_process_find(run->process, run->processes, item->process), item, path))
        return;

    char *text = textfile_read(path, DRD_EXIT_CANNOT, NULL);
    const uint32_t former = text ? check_mark_former(text, item->line) : 0;
    item->mark = text ? check_mark(path, text, item->line) : 0;
    item->former_mark = former == item->mark ? 0 : former;
    free(text);
}

static uint32_t key_of(const struct failure_item *item, const char *test)
{
    const uint64_t place = XXH3_64bits_withSeed(item->file, strlen(item->file), item->line);
    return (uint32_t)XXH3_64bits_withSeed(test, strlen(test), place);
}

/* NULL after the last item that can get a fingerprint. */
static struct failure_item *item_at(const struct failure *f, size_t i)
{
    if (i < f->items)
        return &f->item[i];
    i -= f->items;
    if (i < f->furthers)
        return &f->further[i];
    i -= f->furthers;
    return i < f->mistakens ? &f->mistaken[i] : NULL;
}

static uint32_t stored_mark(const char *stored, const struct failure_item *item, char sign)
{
    char key[sizeof "01234567="];
    snprintf(key, sizeof key, "%08x%c", key_of(item, item->test), sign);
    if (!strstr(stored, key))
        snprintf(key, sizeof key, "%08x%c", key_of(item, ""), sign);
    const char *entry = strstr(stored, key);
    return entry ? (uint32_t)strtoul(entry + strlen(key), NULL, 16) : 0;
}

/* A helper may print several messages at one line, and only some of them need its mark. */
bool check_needs_mark(const struct store_process *process, size_t count, const struct failure_item *item)
{
    char phrase[PHRASE_MAX];
    node_list_phrase(process, count, item->message, phrase);
    return item->line && phrase_is_common(*item->whole ? item->whole : phrase) && !failure_is_go_timeout(item);
}

/* The fingerprint of such an item would have the name of its function. A test's own check keeps that name: tests
 * often have equal checks, and the test's name already says which one failed. */
bool check_needs_statement(const struct failure_item *item)
{
    if (!item->line || !*item->function || item->race || failure_is_go_timeout(item))
        return false;
    if (item->kind == FAILURE_ASSERTION && *item->test && code_is_of_test(item->file, item->function))
        return false;

    /* A recursion overflows its stack at any line. */
    size_t calls = 0;
    for (size_t i = 0; i < item->stack.frames; i++)
        calls += text_is(item->stack.frame[i].function, item->function);
    return calls < 2;
}

static void statement_take(struct store *s, const struct store_process *p, struct failure_item *item)
{
    const struct replay_frame place = replay_frame_at(item->function, item->file, item->line);
    if (p)
        item->statement = statement_read(s, p, &place);
}

bool check_marks_read(struct failure *f, const struct run *run)
{
    if (!f->items)
        return false;

    char *stored = store_fact_text(run->store, FAILURE_MARKS_FACT);
    const bool is_final =
        store_fact(run->store, FAILURE_MARKS_FACT, NULL, 0) || store_fact(run->store, FAILURE_GO_CALLS_FACT, NULL, 0);
    bool has_marks = false;
    struct failure_item *item;
    for (size_t i = 0; (item = item_at(f, i)); i++) {
        if (check_needs_mark(run->process, run->processes, item)) {
            item->mark = stored_mark(stored, item, '=');
            item->former_mark = stored_mark(stored, item, '~');
            if (!is_final)
                mark_read(run, item);
        }
        if (check_needs_statement(item)) {
            item->statement = (struct statement_mark){stored_mark(stored, item, '+'), stored_mark(stored, item, '#')};
            if (!is_final)
                statement_take(run->store, store_process_find(run->process, run->processes, item->process), item);
        }
        has_marks |= item->mark || item->statement.shape;
    }
    free(stored);
    return has_marks && !is_final;
}

static void marks_write(const struct failure_item *item, uint32_t key, FILE *out)
{
    if (item->mark)
        fprintf(out, "%08x=%08x ", key, item->mark);
    if (item->former_mark)
        fprintf(out, "%08x~%08x ", key, item->former_mark);
    if (item->statement.text)
        fprintf(out, "%08x+%08x ", key, item->statement.text);
    if (item->statement.shape)
        fprintf(out, "%08x#%08x ", key, item->statement.shape);
}

void check_marks_store(const struct failure *f, struct store *s)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    const struct failure_item *item;
    for (size_t i = 0; (item = item_at(f, i)); i++) {
        marks_write(item, key_of(item, item->test), out);
        marks_write(item, key_of(item, ""), out); /* for an alias, whose test may have another name */
    }
    fclose(out);
    derived_fact_store(s, FAILURE_MARKS_FACT, text);
    free(text);
}
