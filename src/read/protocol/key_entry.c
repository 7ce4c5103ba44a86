#include "protocol/key_entry.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "protocol/database.h"
#include "util/map.h"
#include "util/search.h"

static int key_order(const struct key_entry_search *s, const uint8_t *other, size_t length)
{
    const int order = memcmp(s->key, other, MIN(s->key_length, length));
    return order ? order : NUMBER_ORDER(s->key_length, length);
}

static bool covers_key(const struct key_entry_search *s, const struct database_change *c)
{
    if (!c->range_end)
        return !key_order(s, c->key, c->key_length);
    const bool is_endless = c->range_end_length == 1 && !*c->range_end;
    return key_order(s, c->key, c->key_length) >= 0 &&
           (is_endless || key_order(s, c->range_end, c->range_end_length) < 0);
}

static void origin_forget(struct key_entry_search *s, int side)
{
    s->origin[side].entry.index = 0;
    s->is_ambiguous[side] = false;
}

/* Later deletions find nothing to delete, unless the first one depended on a condition. */
static void deletion_see(struct key_entry_search *s, int side, const struct database_change *c)
{
    const struct key_entry *origin = &s->origin[side];
    if (origin->entry.index) {
        s->is_ambiguous[side] |= s->is_conditional[side] && s->current->index > origin->entry.index;
        return;
    }
    s->origin[side] = (struct key_entry){*s->current, c->key ? KEY_DELETED : KEY_LEASE_REVOKED, !side};
    s->is_conditional[side] = c->is_conditional;
}

static void change_see(void *context, const struct database_change *c)
{
    struct key_entry_search *s = context;
    if (c->key && !covers_key(s, c))
        return;

    const uint64_t value = c->value ? map_key(c->value, c->value_length) : CLIENT_VALUE_ABSENT;
    for (int side = 0; side < 2; side++) {
        const struct key_state *other = &s->side[!side];
        if (value != s->side[side].value)
            continue;
        if (c->value) {
            s->origin[side] = (struct key_entry){*s->current, KEY_WRITTEN, !side};
            if (other->value == CLIENT_VALUE_ABSENT)
                origin_forget(s, !side);
        } else if (c->key || (c->lease && c->lease == other->lease)) {
            deletion_see(s, side, c);
        }
    }
}

void key_entry_see(struct key_entry_search *s, const struct raft_fact *f)
{
    if (f->kind != RAFT_FACT_APPEND || f->again)
        return;
    for (int side = 0; side < 2; side++) {
        const struct raft_entry *origin = &s->origin[side].entry;
        if (f->entry.index <= origin->index && f->entry.term > origin->term) /* It was not committed. */
            origin_forget(s, side);
    }

    s->current = &f->entry;
    if (f->database && f->entry.index <= s->applied)
        f->database->each(f->database->content, change_see, s);
    s->current = NULL;
}

struct key_entry key_entry_result(const struct key_entry_search *s)
{
    const struct key_entry none = {0};
    const uint64_t index[2] = {s->origin[0].entry.index, s->origin[1].entry.index};
    const int later = index[1] > index[0];
    if (s->side[0].value == s->side[1].value || index[0] == index[1] || s->is_ambiguous[0] || s->is_ambiguous[1])
        return none;

    /* The side that skipped a write gave its revision to the next one. */
    if (s->is_same_revision)
        return index[!later] ? s->origin[!later] : none;

    /* A version without an entry is older than the log only if its revision says so. Otherwise it may be corrupt. */
    const bool is_older = s->side[!later].revision < s->side[later].revision || s->origin[later].effect != KEY_WRITTEN;
    return index[!later] || is_older ? s->origin[later] : none;
}

const char *key_entry_words(const struct key_entry *found, const char *lacking_node, char out[KEY_ENTRY_WORDS])
{
    static const char *const effects[] = {[KEY_WRITTEN] = "writes that key",
                                          [KEY_DELETED] = "deletes that key",
                                          [KEY_LEASE_REVOKED] = "revokes the lease of that key"};
    snprintf(out, KEY_ENTRY_WORDS, "Index %" PRIu64 " (term %" PRIu64 "), \"%.47s\", %s, but %.64s lacks that change",
             found->entry.index, found->entry.term, found->entry.text, effects[found->effect], lacking_node);
    return out;
}
