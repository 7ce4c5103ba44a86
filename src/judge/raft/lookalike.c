#include "raft/lookalike.h"

#include <inttypes.h>
#include <string.h>

#include "protocol/fact_words.h"
#include "util/text.h"

#define START_KEPT 16 /* characters before an end; with more, the two could overlap */

static bool is_cut(const struct raft_variant *v)
{
    return v->type != 'm' && strstr(v->text, "...");
}

/* Terms tell other entries apart. A whole text then says all, even if it leaves out a request's id. */
static bool needs_distinction(const struct raft_variant *a, const struct raft_variant *b)
{
    if (a == b || a->type != b->type || (a->term != b->term && !is_cut(a)))
        return false;
    return !raft_variant_is(a, &(struct raft_entry){.digest = b->digest}, b->protocol) ||
           !raft_variant_is(a, &(struct raft_entry){.digest = b->second_digest}, b->second_protocol);
}

static bool differ_only_in_ends(const struct raft_variant *a, const struct raft_variant *b)
{
    const bool have_ends = is_cut(a) && *a->end && *b->end;
    return have_ends && text_is(a->text, b->text) && !text_is(a->end, b->end);
}

static bool look_alike(const struct raft_variant *a, const struct raft_variant *b)
{
    char one[LOOKALIKE_TEXT], other[LOOKALIKE_TEXT];
    const bool shows_no_text = a->type == 'n' || a->type == 'm';
    return shows_no_text || text_is(lookalike_text(a, one), lookalike_text(b, other));
}

void lookalikes_mark(struct raft_variant *first)
{
    for (struct raft_variant *v = first; v; v = v->next) {
        for (const struct raft_variant *other = first; other; other = other->next)
            v->shows_end |= needs_distinction(v, other) && differ_only_in_ends(v, other);
    }
    for (struct raft_variant *v = first; v; v = v->next) {
        for (const struct raft_variant *other = first; other; other = other->next)
            v->shows_digest |= needs_distinction(v, other) && look_alike(v, other);
    }
}

char *lookalike_text(const struct raft_variant *v, char out[LOOKALIKE_TEXT])
{
    if (v->shows_end)
        snprintf(out, LOOKALIKE_TEXT, "%.*s...%s", START_KEPT, v->text, v->end);
    else
        text_copy(v->text, out, LOOKALIKE_TEXT);
    return out;
}

char *lookalike_words(const struct raft_variant *v, char *out, size_t size)
{
    char text[LOOKALIKE_TEXT];
    const size_t used = strlen(entry_words(v->type, lookalike_text(v, text), v->digest, out, size));
    const bool is_named_by_digest = !*text && v->type != 'n' && v->type != 'm';
    if (v->shows_digest && !is_named_by_digest)
        snprintf(out + used, size - used, " #%08" PRIx32, (uint32_t)(v->digest >> 32));
    return out;
}
