#include "log/compare.h"

#include <stdlib.h>
#include <string.h>

#include "log/entry.h"
#include "log/quote.h"
#include "util/alloc.h"

#define WHOLE (2 * (size_t)LOG_ENTRY_LONGEST)
#define COMPARED_MOST 16
#define GAP " ..."

/* The reasons to keep a word, the weakest first. */
enum need { NEED_NONE, NEED_PEER_DIFFERS, NEED_START_DIFFERS, NEED_MESSAGE };

struct word {
    const char *text;
    size_t length;
    enum need need;
    bool is_kept;
};

static size_t node_of(const struct complaints *all, const struct complaint *c)
{
    for (size_t i = 0; i < all->sources; i++) {
        if (all->source[i].number == c->source)
            return all->source[i].node_number;
    }
    return SIZE_MAX;
}

static bool has_word(const char *text, const struct word *w)
{
    const char *end = text + strlen(text);
    for (const char *p = text; (p = memmem(p, (size_t)(end - p), w->text, w->length)); p++) {
        if ((p == text || p[-1] == ' ') && (!p[w->length] || p[w->length] == ' '))
            return true;
    }
    return false;
}

/* Marks the words that the template lacks in another life. Returns whether there are any. */
static bool differences_mark(const struct complaints *all, const struct complaint *c, struct word *word, size_t words)
{
    char *text = xcalloc(WHOLE, 1);
    size_t compared[NEED_MESSAGE] = {0};
    bool has_any = false;
    for (const struct complaint *other = all->item; other < all->item + all->count; other++) {
        if (other->source == c->source || other->template.opening != c->template.opening || !other->lines)
            continue;
        const enum need need = node_of(all, other) == node_of(all, c) ? NEED_START_DIFFERS : NEED_PEER_DIFFERS;
        if (compared[need]++ >= COMPARED_MOST)
            continue;
        log_quote(other->line->raw, text, WHOLE);
        for (struct word *w = word; w < word + words; w++) {
            if (w->need < need && !has_word(text, w)) {
                w->need = need;
                has_any = true;
            }
        }
    }
    free(text);
    return has_any;
}

/* Keeps words by falling need while they fit, and then fills up from the beginning. */
static void words_choose(struct word *word, size_t words, size_t room)
{
    room -= strlen(GAP);
    for (int need = NEED_MESSAGE; need >= NEED_NONE; need--) {
        for (struct word *w = word; w < word + words; w++) {
            const bool opens_gap = w > word && !w[-1].is_kept;
            const size_t cost = w->length + 1 + (opens_gap ? strlen(GAP) : 0);
            if ((int)w->need != need || cost > room || (need == NEED_NONE && opens_gap))
                continue;
            w->is_kept = true;
            room -= cost;
        }
    }
}

static void words_join(const struct word *word, size_t words, char *out)
{
    char *end = out;
    for (const struct word *w = word; w < word + words; w++) {
        if (w->is_kept) {
            end = stpcpy(end, end > out ? " " : "");
            end = mempcpy(end, w->text, w->length);
        } else if (w > word && w[-1].is_kept) {
            end = stpcpy(end, GAP);
        }
    }
    *end = '\0';
}

/* False: nothing differs, or the line begins with one very long word. */
static bool differences_quote(const struct complaints *all, const struct complaint *c, const char *whole, char *out,
                              size_t size)
{
    struct word *word = NULL;
    size_t words = 0;
    const char *error = log_quote_error(whole);
    for (const char *p = whole; *(p += strspn(p, " ")); p += strcspn(p, " ")) {
        const size_t length = strcspn(p, " ");
        const bool is_beginning = (size_t)(p - whole) + length < size / 4;
        const bool is_error = error && p >= error && ((size_t)(p - error) < size / 6 || strlen(p) < size / 6);
        *ARRAY_ADD(word, words) = (struct word){p, length, is_beginning || is_error ? NEED_MESSAGE : NEED_NONE, false};
    }
    const bool differs = words && word->need == NEED_MESSAGE && differences_mark(all, c, word, words);
    if (differs) {
        words_choose(word, words, size - 1);
        words_join(word, words, out);
    }
    free(word);
    return differs;
}

void log_compare_quote(const struct complaints *all, const struct complaint *c, const char *line, char *out,
                       size_t size)
{
    char *whole = xcalloc(WHOLE, 1);
    log_quote(line, whole, WHOLE);
    if (strlen(whole) < size || !differences_quote(all, c, whole, out, size))
        log_quote(line, out, size);
    free(whole);
}

bool log_compare_nodes_differ(const struct complaints *all, const struct complaint *c, const char *line)
{
    char quote[COMPLAINT_TEXT];
    char text[COMPLAINT_TEXT];
    log_quote(line, quote, sizeof quote);
    for (const struct complaint *other = all->item; other < all->item + all->count; other++) {
        if (other->template.shape != c->template.shape || !other->lines || node_of(all, other) == node_of(all, c))
            continue;
        log_quote(other->line->raw, text, sizeof text);
        if (strcmp(text, quote) != 0)
            return true;
    }
    return false;
}
