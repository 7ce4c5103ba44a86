#include "protocol/entry_names.h"

#include <string.h>
#include <sys/param.h>

#include "util/text.h"

#define SEARCHED_MOST 16384 /* bytes of one entry */

static _Thread_local struct entry_names *watched;

static bool is_in_word(char c)
{
    return text_is_in_word(c) || c == '-';
}

void entry_words_each(const char *bytes, size_t length, entry_word_fn each, void *context)
{
    for (size_t i = 0; i < length; i++) {
        const size_t begin = i;
        while (i < length && is_in_word(bytes[i]))
            i++;
        const bool is_member_name = i + 1 < length && bytes[i] == '"' && bytes[i + 1] == ':';
        if (i > begin && !is_member_name)
            each(context, bytes + begin, i - begin);
    }
}

static uint64_t names_in(const struct entry_names *all, const char *bytes, size_t length)
{
    return length ? all->search(all->value, (const uint8_t *)bytes, length) : 0;
}

void entry_names_watch(struct entry_names *all)
{
    watched = all;
}

void entry_names_see(uint64_t digest, const void *content, size_t length)
{
    const size_t place = digest % ENTRY_NAMES_RECENT;
    if (!watched || watched->recent[place].digest == digest)
        return;
    watched->recent[place].digest = digest;
    watched->recent[place].names = names_in(watched, content, MIN(length, SEARCHED_MOST));
}

uint64_t entry_names_of(const struct entry_names *all, const struct raft_entry *entry)
{
    const size_t place = entry->digest % ENTRY_NAMES_RECENT;
    if (entry->digest && all->recent[place].digest == entry->digest)
        return all->recent[place].names;
    return names_in(all, entry->text, strlen(entry->text));
}
