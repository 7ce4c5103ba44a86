#include "protocol/generic.h"

#include <stdlib.h>
#include <sys/param.h>

#include "protocol/generic_parts.h"
#include "protocol/probed.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "util/text.h"

#define PREFERRED_FACT "generic_preferred" /* a digest of the probe file whose facts are not used */
#define HINT_BYTES 2048                    /* of a direction: room for a greeting and the headers of HTTP */

/* ---- hints ---- */

void generic_hint_bytes(struct generic_hint *h, uint64_t offset, const uint8_t *data, size_t length)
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

void generic_hint_call(struct generic_hint *h, const char *path)
{
    if (h->has_other || h->has_vote_call)
        return;
    h->has_vote_call = strcasestr(text_base_name(path), "vote") != NULL;
    h->has_words |= h->has_vote_call || strcasestr(path, "raft") || strcasestr(path, "append");
}

void generic_hint_fact(struct generic_hint *h, const struct raft_fact *f)
{
    if (h->has_other || protocol_is_generic(f->protocol))
        return;
    const bool is_raft = f->message ? f->message->type < RAFT_OTHER : f->kind < RAFT_FACT_START;
    /* etcd's adapter has no schema, and takes any four numbers in a call for its own message. */
    h->has_other = is_raft && !(h->has_vote_call && text_is(f->protocol, "etcd"));
}

/* ---- the run ---- */

bool generic_derive(struct store *s, const struct generic_hint *h)
{
    if (!h->has_words || h->has_other || derived_is_hidden(s) || store_is_unfinished(s))
        return false;
    return generic_read(s);
}

static void probes_digest(struct store *s, char out[TEXT_MAX])
{
    char *text = store_fact_text(s, OWN_PROBES_FACT);
    text_number(map_text_key(text), out, TEXT_MAX);
    free(text);
}

bool generic_is_used(struct store *s)
{
    char preferred[TEXT_MAX] = "", current[TEXT_MAX];
    unsigned doubts;
    if (!generic_doubts(s, &doubts) || doubts == DOUBT_EMPTY)
        return false;
    store_fact(s, PREFERRED_FACT, preferred, sizeof preferred);
    probes_digest(s, current);
    return !store_fact(s, PROBED_FACT, NULL, 0) || text_is(preferred, current);
}

bool generic_prefer(struct store *s)
{
    char current[TEXT_MAX];
    unsigned doubts;
    probes_digest(s, current);
    return generic_doubts(s, &doubts) && !(doubts & DOUBTS_OF_ALL) && generic_fact_store(s, PREFERRED_FACT, current);
}
