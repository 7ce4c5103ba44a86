#include "values/read_words.h"

#include <assert.h>
#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"

#define WORD sizeof(uint64_t)

/* NULL: there is no room. */
static struct hook_word *word_get(struct read_words *all, uint64_t address)
{
    uint16_t *place = &all->recent[address / WORD % HOOK_WORDS];
    if (*place < all->count && all->word[*place].address == address)
        return &all->word[*place];
    if (all->count == HOOK_WORDS)
        return NULL;
    *place = (uint16_t)all->count++;
    all->word[*place] = (struct hook_word){.address = address};
    return &all->word[*place];
}

void read_words_add(struct read_words *all, uint64_t address, const void *bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        const size_t offset = (address + done) % WORD, length = MIN(WORD - offset, size - done);
        struct hook_word *w = word_get(all, address + done - offset);
        if (!w) {
            all->is_incomplete = true;
            return;
        }
        if (length == WORD) {
            memcpy(&w->value, (const uint8_t *)bytes + done, WORD);
            w->mask = UINT64_MAX;
        } else {
            memcpy((uint8_t *)&w->value + offset, (const uint8_t *)bytes + done, length);
            w->mask |= ((UINT64_C(1) << CHAR_BIT * length) - 1) << CHAR_BIT * offset;
        }
        done += length;
    }
}

void read_words_merge(struct read_words *all, const struct hook_word *word, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct hook_word *w = word_get(all, word[i].address);
        if (!w) {
            all->is_incomplete = true;
            return;
        }
        w->value |= word[i].value;
        w->mask |= word[i].mask;
    }
}

bool read_words_hold(struct reader *r, const struct hook_word *word, size_t count)
{
    struct read_words *collector = r->words;
    const struct hook_word *w = word;
    uint64_t now;
    r->words = NULL;
    while (w < word + count && reader_word(r, w->address, &now) && (now & w->mask) == w->value)
        w++;
    r->words = collector;
    return w == word + count;
}

struct read_words *read_words_begin(struct reader *r, struct read_words *own)
{
    struct read_words *outer = r->words;
    assert(outer && outer != own);
    own->count = 0;
    own->is_incomplete = false;
    r->words = own;
    return outer;
}

void read_words_end(struct reader *r, struct read_words *outer, struct kept_words *kept)
{
    const struct read_words *own = r->words;
    r->words = outer;
    read_words_merge(outer, own->word, own->count);
    outer->is_incomplete |= own->is_incomplete;

    kept->count = own->is_incomplete ? 0 : own->count;
    ARRAY_GROW(kept->word, kept->count, kept->room);
    if (kept->count)
        memcpy(kept->word, own->word, kept->count * sizeof *kept->word);
}

bool kept_words_reuse(const struct kept_words *kept, struct reader *r)
{
    if (!kept->count || r->is_uncached || !read_words_hold(r, kept->word, kept->count))
        return false;
    read_words_merge(r->words, kept->word, kept->count);
    return true;
}
