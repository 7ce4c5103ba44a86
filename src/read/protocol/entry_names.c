#include "protocol/entry_names.h"

#include <ctype.h>
#include <endian.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "protocol/adapter.h"
#include "util/text.h"

#define NAME_SHORTEST 3
#define ID_SHORTEST 12
#define HEX_LONGEST 16
#define DECIMAL_LONGEST 20
#define UUID_LENGTH 36
#define SEARCHED_MOST 16384 /* bytes of one entry */

static _Thread_local struct entry_names *watched;

static bool is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '-';
}

static size_t span(const char *word, size_t length, const char *set)
{
    size_t count = 0;
    while (count < length && word[count] && strchr(set, word[count]))
        count++;
    return count;
}

/* 0: the word is no long number. */
static int number_base(const char *word, size_t length)
{
    if (length < ID_SHORTEST)
        return 0;
    if (length <= DECIMAL_LONGEST && span(word, length, "0123456789") == length)
        return 10;
    return length <= HEX_LONGEST && span(word, length, "0123456789abcdef") == length ? 16 : 0;
}

bool entry_name_is_id(const char *word, size_t length)
{
    return number_base(word, length) || (length == UUID_LENGTH && span(word, length, "0123456789abcdef-") == length);
}

uint64_t entry_names_add(struct entry_names *all, const char *word, size_t length)
{
    if (length < NAME_SHORTEST || length >= ENTRY_NAME_SIZE)
        return 0;

    struct entry_name name = {0};
    memcpy(name.text, word, length);
    const int base = number_base(word, length);
    name.number = base ? strtoull(name.text, NULL, base) : 0;
    for (size_t i = 0; i < all->count; i++) {
        if (text_is(all->name[i].text, name.text) || (name.number && all->name[i].number == name.number))
            return UINT64_C(1) << i;
    }
    if (all->count == ENTRY_NAMES)
        return 0;
    all->name[all->count] = name;
    return UINT64_C(1) << all->count++;
}

/* ---- words ---- */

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

/* ---- searching ---- */

/* In protobuf, the length before a text and the tag after it may look like letters. */
static bool has_word(const char *bytes, size_t length, const char *word)
{
    const size_t size = strlen(word);
    const char *end = bytes + length;
    for (const char *p = bytes; (p = memmem(p, (size_t)(end - p), word, size)); p++) {
        const bool is_counted = p > bytes && (unsigned char)p[-1] == size;
        const bool is_member_name = p + size + 1 < end && p[size] == '"' && p[size + 1] == ':';
        const bool is_whole = (p == bytes || !is_in_word(p[-1])) && (p + size == end || !is_in_word(p[size]));
        if (is_counted || (is_whole && (!is_member_name || entry_name_is_id(word, size))))
            return true;
    }
    return false;
}

static bool has_number(const char *bytes, size_t length, uint64_t number)
{
    const uint64_t fixed[] = {htole64(number), htobe64(number)};
    uint8_t varint[10];
    size_t size = 0;
    for (uint64_t rest = number; rest; rest >>= 7)
        varint[size++] = (uint8_t)((rest & 0x7f) | (rest > 0x7f ? 0x80 : 0));

    char decimal[TEXT_MAX], hex[TEXT_MAX];
    text_number(number, decimal, sizeof decimal);
    snprintf(hex, sizeof hex, "%" PRIx64, number);
    return memmem(bytes, length, varint, size) || memmem(bytes, length, &fixed[0], sizeof *fixed) ||
           memmem(bytes, length, &fixed[1], sizeof *fixed) || has_word(bytes, length, decimal) ||
           memmem(bytes, length, hex, strlen(hex));
}

static uint64_t names_in(const struct entry_names *all, const char *bytes, size_t length)
{
    if (all->search)
        return length ? all->search(all->value, (const uint8_t *)bytes, length) : 0;

    uint64_t found = 0;
    for (size_t i = 0; length && i < all->count; i++) {
        const struct entry_name *n = &all->name[i];
        /* A small number with leading zeros would be found in any bytes. */
        if (n->number > UINT32_MAX ? has_number(bytes, length, n->number) : has_word(bytes, length, n->text))
            found |= UINT64_C(1) << i;
    }
    return found;
}

/* ---- entries ---- */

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

void entry_names_see_proposal(char type, const void *content, size_t length)
{
    struct raft_entry entry = {0};
    if (!watched || watched->proposals == ENTRY_NAMES_PROPOSALS)
        return;
    entry_content(&entry, type, content, length);
    if (entry_names_of(watched, &entry))
        watched->proposal[watched->proposals++] = entry.digest;
}

uint64_t entry_names_of(const struct entry_names *all, const struct raft_entry *entry)
{
    const size_t place = entry->digest % ENTRY_NAMES_RECENT;
    if (entry->digest && all->recent[place].digest == entry->digest)
        return all->recent[place].names;
    return names_in(all, entry->text, strlen(entry->text));
}
