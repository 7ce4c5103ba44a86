#include "values/read_words.h"

#include <string.h>
#include <sys/param.h>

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
        memcpy((uint8_t *)&w->value + offset, (const uint8_t *)bytes + done, length);
        memset((uint8_t *)&w->mask + offset, UINT8_MAX, length);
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
