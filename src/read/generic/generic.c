#include "generic/generic.h"

#include <sys/param.h>

#include "util/text.h"

#define HINT_BYTES 2048 /* of a direction: room for a greeting and the headers of HTTP */

void generic_hint_bytes(struct source_hint *h, uint64_t offset, const uint8_t *data, size_t length)
{
    static const char *const beside_term[] = {"vote", "candidate", "prev", "entries", NULL};
    if (h->has_other || h->has_words || !data || offset >= HINT_BYTES)
        return;
    char text[HINT_BYTES + 1];
    length = MIN(length, HINT_BYTES);
    for (size_t i = 0; i < length; i++)
        text[i] = (char)(data[i] ?: ' ');
    text[length] = '\0';
    const bool has_json_in_base64 = strstr(text, "\"eyJ");
    h->has_words = has_json_in_base64 || (strcasestr(text, "term") && text_mentions_any(text, beside_term));
}

void generic_hint_call(struct source_hint *h, const char *path)
{
    if (h->has_other || h->has_vote_call)
        return;
    h->has_vote_call = strcasestr(text_base_name(path), "vote") != NULL;
    h->has_words |= h->has_vote_call || strcasestr(path, "raft") || strcasestr(path, "append");
}
