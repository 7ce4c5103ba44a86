#include "source/check_mark.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "failure/node_list.h"
#include "source/files.h"
#include "store/derived.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

#define ENTRY_SIZE sizeof "01234567=01234567 "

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

uint32_t check_mark(const char *text, unsigned line)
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

static uint32_t mark_read(struct store *s, const struct store_process *process, size_t count,
                          const struct failure_item *item)
{
    char phrase[PHRASE_MAX];
    char path[PATH_MAX];
    node_list_phrase(process, count, item->message, phrase);
    if (!item->line || !phrase_is_common(*item->whole ? item->whole : phrase) || failure_is_go_timeout(item))
        return 0;
    if (!file_find(s, store_process_find(process, count, item->process), item, path))
        return 0;

    char *text = textfile_read(path, DRD_EXIT_CANNOT, NULL);
    const uint32_t mark = text ? check_mark(text, item->line) : 0;
    free(text);
    return mark;
}

static uint32_t key_of(const struct failure_item *item)
{
    const uint64_t place = XXH3_64bits_withSeed(item->file, strlen(item->file), item->line);
    return (uint32_t)XXH3_64bits_withSeed(item->test, strlen(item->test), place);
}

bool check_marks_read(struct failure *f, struct store *s, const struct store_process *process, size_t count)
{
    if (!f->items)
        return false;

    char stored[FAILURE_ITEMS * ENTRY_SIZE] = "";
    const bool is_final =
        store_fact(s, FAILURE_MARKS_FACT, stored, sizeof stored) || store_fact(s, FAILURE_GO_CALLS_FACT, NULL, 0);
    bool has_marks = false;
    for (struct failure_item *item = f->item; item < f->item + f->items; item++) {
        char key[ENTRY_SIZE];
        snprintf(key, sizeof key, "%08x=", key_of(item));
        const char *entry = strstr(stored, key);
        if (entry)
            item->mark = (uint32_t)strtoul(entry + strlen(key), NULL, 16);
        else if (!is_final)
            item->mark = mark_read(s, process, count, item);
        has_marks |= item->mark != 0;
    }
    return has_marks && !is_final;
}

void check_marks_store(const struct failure *f, struct store *s)
{
    char text[FAILURE_ITEMS * ENTRY_SIZE] = "";
    for (const struct failure_item *item = f->item; item < f->item + f->items; item++) {
        if (item->mark)
            snprintf(text + strlen(text), ENTRY_SIZE, "%08x=%08x ", key_of(item), item->mark);
    }
    derived_replace(s, DERIVED_NONE, NULL, 0, FAILURE_MARKS_FACT, text, NULL);
}
