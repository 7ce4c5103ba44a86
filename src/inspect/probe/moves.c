#include "probe/moves.h"

#include <stdlib.h>
#include <string.h>

#include "sources/facts.h"
#include "util/alloc.h"
#include "util/text.h"

/* A message to such an address could be for either server. The model then sees that it cannot count majorities. */
static bool shares_address(const struct nodes *n, const struct life *l)
{
    for (size_t i = 0; i < n->lives; i++) {
        const struct life *other = n->life[i];
        if (other->group == l->group && text_is(other->id, l->id) && !text_is(other->name, l->name))
            return true;
    }
    return false;
}

bool moves_find(struct nodes *n)
{
    [[gnu::cleanup(map_fini)]] struct map firsts = {}; /* by group and name */
    bool has_moves = false;
    for (size_t i = 0; i < n->lives; i++) {
        struct life *l = n->life[i];
        const uint64_t key = map_pair_key(l->group, map_text_key(l->name));
        if (!map_get(&firsts, key))
            map_put(&firsts, key, l);
        const struct life *first = l->group && *l->name ? map_get(&firsts, key) : l;
        if (text_is(first->id, l->id) || !life_has_ended_before(first, l))
            continue;
        if (!shares_address(n, l) && !shares_address(n, first))
            l->moved_from = first;
        has_moves |= l->moved_from != NULL;
    }
    return has_moves;
}

static void id_replace(const struct nodes *n, uint32_t group, char id[RAFT_NODE_NAME])
{
    for (size_t i = 0; i < n->lives; i++) {
        const struct life *l = n->life[i];
        if (l->moved_from && l->group == group && text_is(l->id, id)) {
            text_copy(l->moved_from->id, id, RAFT_NODE_NAME);
            return;
        }
    }
}

static char *members_replace(const struct nodes *n, uint32_t group, const char *members)
{
    struct buffer out = {0};
    for (const char *at = members; *at;) {
        char id[RAFT_NODE_NAME];
        const size_t length = strcspn(at, " *|");
        const size_t gap = strspn(at + length, " *|");
        snprintf(id, sizeof id, "%.*s", (int)length, at);
        id_replace(n, group, id);
        buffer_add(&out, id, strlen(id));
        buffer_add(&out, at + length, gap);
        at += length + gap;
    }
    buffer_add(&out, "", 1);
    return (char *)out.data;
}

void moves_encode(const struct nodes *n, uint32_t group, struct raft_fact fact, struct buffer *out)
{
    struct raft_message message;
    id_replace(n, group, fact.self);
    id_replace(n, group, fact.peer);
    if (fact.message) {
        message = *fact.message;
        id_replace(n, group, message.from);
        id_replace(n, group, message.to);
        fact.message = &message;
    }
    char *members = fact.kind == RAFT_FACT_CONFIGURATION && fact.text ? members_replace(n, group, fact.text) : NULL;
    fact.text = members ?: fact.text;
    facts_encode(&fact, out);
    free(members);
}
