/* Log entries, as all adapters make them. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <xxhash.h>

#include "formats/fields.h"
#include "protocol/adapter.h"
#include "protocol/entry_names.h"
#include "util/alloc.h"
#include "util/text.h"

#define FIELDS_TEXT 4096 /* A table may show the end of a long command too. */
#define TEXT_LEAST 8     /* room for a little, and "..." */

static bool is_printable(uint8_t byte)
{
    return byte >= 0x20 && byte < 0x7f;
}

/* The letter that stands for a line end or a tab after a backslash, or 0. */
static char escape_of(uint8_t byte)
{
    return byte == '\n' ? 'n' : byte == '\r' ? 'r' : byte == '\t' ? 't' : '\0';
}

/* Only the bytes that could be shown count. A text begins with a printable one, since protobuf often begins with 0x0a.
 */
static bool begins_as_text(const uint8_t *p, size_t length, size_t room)
{
    for (size_t i = 0; i < MIN(length, room); i++) {
        if (!is_printable(p[i]) && !(i && escape_of(p[i])))
            return false;
    }
    return true;
}

/* Returns the number of characters. */
static size_t byte_show(uint8_t byte, bool is_text, char out[2])
{
    static const char digits[] = "0123456789abcdef";
    const char escape = escape_of(byte);
    if (is_text && !escape) {
        out[0] = (char)byte;
        return 1;
    }
    out[0] = is_text ? '\\' : digits[byte >> 4];
    out[1] = is_text ? escape : digits[byte & 15];
    return 2;
}

void entry_text(char *out, size_t size, const void *content, size_t length)
{
    if (size < TEXT_LEAST) {
        if (size)
            *out = '\0';
        return;
    }
    const uint8_t *p = content;
    while (length && !p[length - 1])
        length--; /* padding */
    const bool is_text = begins_as_text(p, length, size - 1);
    const size_t room = is_text ? size - 1 : (size - 1) / 2 * 2, dots = is_text ? 3 : 4; /* Hex goes by pairs. */
    size_t used = 0, dots_at = 0;
    for (size_t i = 0; i < length; i++) {
        char shown[2];
        const size_t width = byte_show(p[i], is_text, shown);
        if (used + width > room) {
            memcpy(out + dots_at, "...", sizeof "...");
            return;
        }
        memcpy(out + used, shown, width);
        used += width;
        if (used + dots <= room)
            dots_at = used;
    }
    out[used] = '\0';
}

void entry_end(struct raft_entry *entry, const void *content, size_t length)
{
    const uint8_t *p = content;
    *entry->end = '\0';
    if (!text_ends(entry->text, "..."))
        return;

    while (length && !p[length - 1])
        length--; /* padding */
    size_t kept = 0;
    while (kept < MIN(length, sizeof entry->end - 1) && is_printable(p[length - 1 - kept]))
        kept++;
    if (kept < sizeof entry->end - 1) /* It takes two digits for each byte. */
        kept = MIN(length, (sizeof entry->end - 1) / 2);
    entry_text(entry->end, sizeof entry->end, p + length - kept, kept);
}

void entry_content_undecoded(struct raft_entry *entry, char type, const void *content, size_t length)
{
    entry->type = type;
    entry->digest = XXH3_64bits_withSeed(content, length, (uint64_t)(uint8_t)type);
    entry_text(entry->text, sizeof entry->text, content, length);
    entry_end(entry, content, length);
    entry_names_see(entry->digest, content, length);
}

/* A command that is text stays as its author wrote it. Double quotes will enclose the whole command. */
void entry_content(struct raft_entry *entry, char type, const void *content, size_t length)
{
    char fields[FIELDS_TEXT];
    const size_t start = MIN(length, sizeof entry->text);
    entry_content_undecoded(entry, type, content, length);
    if (plain_prefix_length(content, start) == start || !fields_text(content, length, '\'', fields, sizeof fields))
        return;

    for (char *p = fields; *p; p++) /* entry_text would print a text with other bytes in hexadecimal. */
        *p = is_printable((uint8_t)*p) ? *p : '?';
    entry_text(entry->text, sizeof entry->text, fields, strlen(fields));
    entry_end(entry, fields, strlen(fields));
}

struct raft_entry *entries_make(uint64_t count)
{
    return count && count <= MESSAGE_ENTRIES_MAX ? xcalloc((size_t)count, sizeof(struct raft_entry)) : NULL;
}

struct raft_entry *message_entry(struct raft_message *m)
{
    struct raft_entry *all = (struct raft_entry *)m->entry;
    if (m->entries == MESSAGE_ENTRIES_MAX)
        return NULL;
    struct raft_entry *entry = ARRAY_ADD(all, m->entries);
    *entry = (struct raft_entry){0};
    m->entry = all;
    return entry;
}

void message_entries_free(struct raft_message *m)
{
    for (size_t i = 0; i < m->entries; i++)
        free((void *)m->entry[i].members);
    free((void *)m->entry);
    m->entry = NULL;
    m->entries = 0;
}
