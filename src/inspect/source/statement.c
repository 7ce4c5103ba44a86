#include "source/statement.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

#include "failure/test_source.h"
#include "source/compiled.h"
#include "source/files.h"
#include "syntax/scan.h"
#include "util/text.h"

#define TOKENS_MOST 200 /* of a line; further ones do not count */

struct line_hashes {
    uint64_t text, shape; /* 0: the line has no code */
};

/* The tokens from `first` up to `end`. */
struct tokens {
    struct token {
        const char *start;
        size_t length;
        bool is_word;
    } item[TOKENS_MOST];
    size_t first, end;
};

static void tokens_read(struct tokens *t, enum syntax_language language, const char *line)
{
    const char *end = line + strcspn(line, "\n");
    t->first = t->end = 0;
    while (line < end && t->end < TOKENS_MOST) {
        const struct syntax_token token = syntax_token_at(language, line);
        const size_t length = MIN(token.length, (size_t)(end - line));
        assert(length);
        if (token.kind != SYNTAX_BLANK)
            t->item[t->end++] = (struct token){line, length, token.kind == SYNTAX_WORD};
        line += length;
    }
}

static bool token_is(const struct tokens *t, size_t i, const char *text)
{
    return i < t->end && text_bytes_are(t->item[i].start, t->item[i].length, text);
}

/* A short function may have its head on the line of its statement, as in `f() { g(); }`. */
static void head_drop(struct tokens *t)
{
    if (t->end == t->first || !token_is(t, t->end - 1, "}"))
        return;
    size_t depth = 0;
    for (size_t i = t->end; i-- > t->first;) {
        depth += token_is(t, i, "}");
        if (!token_is(t, i, "{") || --depth)
            continue;
        if (i + 2 < t->end) {
            t->first = i + 1;
            t->end--;
        }
        return;
    }
    t->end--; /* The block began on an earlier line. */
}

/* Whoever extracts `int term = log[i];` into a function writes `return log[i];`. Neither receiver can fail. */
static void receiver_drop(struct tokens *t)
{
    if (t->end > t->first + 1 && token_is(t, t->end - 1, ";"))
        t->end--;

    size_t i = t->first;
    if (!token_is(t, i, "return")) {
        while (i < t->end && (t->item[i].is_word || token_is(t, i, ",") || token_is(t, i, ":")))
            i++;
        if (!token_is(t, i, "=") || token_is(t, i + 1, "="))
            return;
    }
    if (i + 1 < t->end)
        t->first = i + 1;
}

/* The line's comments must be blank. */
static struct line_hashes line_hash(enum syntax_language language, const char *line)
{
    struct line_hashes h = {0};
    struct tokens t;
    tokens_read(&t, language, line);
    for (const struct token *k = t.item; k < t.item + t.end; k++)
        h.shape = XXH3_64bits_withSeed(k->start, k->is_word ? 0 : k->length, h.shape + 1);

    head_drop(&t);
    receiver_drop(&t);
    for (const struct token *k = t.item + t.first; k < t.item + t.end; k++)
        h.text = XXH3_64bits_withSeed(k->start, k->length, h.text);
    return h;
}

static unsigned lines_count(const char *path, uint64_t text)
{
    unsigned count = 0;
    char *code = source_code_read(path);
    for (char *rest = code, *line; (line = strsep(&rest, "\n"));)
        count += line_hash(syntax_language_of(path), line).text == text;
    free(code);
    return count;
}

/* A search for copies of a line in the other files of its program. */
struct copies {
    struct store *store;
    uint32_t process;
    const char *own; /* the path of the line's file */
    uint64_t text;
    bool has_own_file, has_copy;
};

static void file_see(void *context, const char *file)
{
    struct copies *k = context;
    const struct replay_frame place = replay_frame_at("", file, 1);
    char path[PATH_MAX];
    if (k->has_copy || source_find(k->store, k->process, &place, path) != SOURCE_AS_RECORDED)
        return;
    if (text_is(path, k->own))
        k->has_own_file = true;
    else
        k->has_copy = lines_count(path, k->text) > 0;
}

static uint32_t unique_text(struct store *s, const struct store_process *p, const char *path, uint64_t text)
{
    struct copies k = {s, p->number, path, text, .has_copy = lines_count(path, text) > 1};
    if (source_is_native(path))
        compiled_process_visit(s, p->number, file_see, &k);
    if (k.has_copy)
        return 0;

    /* Nothing lists the other files of a script, or of a program without symbols. So the file's name counts too. */
    const char *name = k.has_own_file ? "" : text_base_name(path);
    return (uint32_t)XXH3_64bits_withSeed(name, strlen(name), text) | 1;
}

/* A message has a file's name as the compiler got it, and the process may run in another directory. */
struct lookup {
    const char *printed;
    struct replay_frame place;
    bool is_found, is_ambiguous;
};

static void file_match(void *context, const char *file)
{
    struct lookup *l = context;
    if (!text_ends_path(file, l->printed))
        return;
    l->is_ambiguous |= l->is_found && !text_is(file, l->place.file);
    l->is_found = true;
    text_copy(file, l->place.file, sizeof l->place.file);
}

static bool file_find(struct store *s, const struct store_process *p, const struct replay_frame *place,
                      char path[PATH_MAX])
{
    struct lookup l = {place->file, *place, false, false};
    while (text_starts(l.printed, "./") || text_starts(l.printed, "../"))
        l.printed = strchr(l.printed, '/') + 1;
    if (*l.printed != '/' && source_is_native(l.printed))
        compiled_process_visit(s, p->number, file_match, &l);
    return !l.is_ambiguous && source_find(s, p->number, &l.place, path) == SOURCE_AS_RECORDED;
}

uint32_t statement_shape(const char *path, const char *text, unsigned line)
{
    const struct line_hashes h = line_hash(syntax_language_of(path), source_line(text, line) ?: "");
    return h.text ? (uint32_t)h.shape | 1 : 0;
}

struct statement_mark statement_read(struct store *s, const struct store_process *p, const struct replay_frame *place)
{
    char path[PATH_MAX];
    if (!place->line || !file_find(s, p, place, path))
        return (struct statement_mark){0};

    char *code = source_code_read(path);
    const char *line = code ? source_line(code, place->line) : NULL;
    const struct line_hashes h = line_hash(syntax_language_of(path), line ?: "");
    free(code);
    if (!h.text)
        return (struct statement_mark){0};
    return (struct statement_mark){unique_text(s, p, path, h.text), (uint32_t)h.shape | 1};
}
