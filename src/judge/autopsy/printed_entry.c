/* Finds the log entry whose bytes a fatal error prints. */
#include "autopsy/check.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/digits.h"
#include "util/map.h"

#define BYTES_LEAST 6

/* "0x3b, 0x86", "59 134", "59,134" or Java's "59, -122". Returns the number of bytes, and moves `text` past them. */
static size_t list_read(const char **text, int base, uint8_t *out)
{
    size_t count = 0;
    while (isxdigit((unsigned char)**text) || **text == '-') {
        char *end;
        const long value = strtol(*text, &end, strncmp(*text, "0x", 2) ? base : 16);
        if (end == *text || isalnum((unsigned char)*end) || value < INT8_MIN || value > UINT8_MAX)
            break;
        out[count++] = (uint8_t)value;
        *text = end + strspn(end, ", ");
    }
    return count;
}

static size_t decimal_read(const char **text, uint8_t *out)
{
    return list_read(text, 10, out);
}

static size_t spaced_hex_read(const char **text, uint8_t *out)
{
    return list_read(text, 16, out);
}

/* "3b86a9" */
static size_t joined_hex_read(const char **text, uint8_t *out)
{
    *text += strncmp(*text, "0x", 2) ? 0 : 2;
    const size_t count = hex_read(*text, out, SIZE_MAX);
    *text += 2 * count;
    return count;
}

static void digest_add(struct map *digests, const uint8_t *bytes, size_t length)
{
    struct raft_entry entry;
    entry_content(&entry, 'c', bytes, length);
    map_put(digests, entry.digest, digests);
}

/* A state machine may have removed the first byte, which holds the command's type. */
static void digests_find(struct map *digests, const char *text)
{
    static size_t (*const readers[])(const char **, uint8_t *) = {decimal_read, spaced_hex_read, joined_hex_read};
    uint8_t *bytes = xmalloc(strlen(text) + 1);
    for (size_t i = 0; i < sizeof readers / sizeof *readers; i++) {
        for (const char *p = text; *p;) {
            const char *from = p;
            const size_t count = readers[i](&p, bytes + 1);
            for (int type = 0; count >= BYTES_LEAST && type <= UINT8_MAX; type++) {
                *bytes = (uint8_t)type;
                digest_add(digests, bytes, count + 1);
            }
            if (count >= BYTES_LEAST)
                digest_add(digests, bytes + 1, count);
            while (p == from && isalnum((unsigned char)*p) && isalnum((unsigned char)p[1]))
                from = ++p;
            p += p == from;
        }
    }
    free(bytes);
}

const char *say_printed_entry(struct autopsy *a, struct disk *d, struct finding *f)
{
    struct map digests = {0};
    struct disk_entry entry, found = {0};
    uint64_t index = 0;
    size_t count = 0;
    digests_find(&digests, d->exit.errors ? d->exit.errors : "");
    for (uint64_t i = disk_next_index(d, 1); i && digests.count; i = disk_next_index(d, i + 1)) {
        if (disk_entry(d, i, &entry) && map_get(&digests, entry.digest) && (!count++ || index <= d->snapshot)) {
            found = entry;
            index = i;
        }
    }
    map_fini(&digests);
    if (!count)
        return "";

    f->first = f->last = index;
    return say(a, " The message prints the bytes of index %" PRIu64 " (term %" PRIu64 "), \"%.47s\"%s.", index,
               found.term, found.text, count > 1 ? ", and of other entries that are equal" : "");
}
