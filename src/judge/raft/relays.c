/* A node's first message is its own. A proxy's first message is one that it has received. */
#include "raft/relays.h"

#include "protocol/mark.h"
#include "sources/probed.h"
#include "util/alloc.h"

#define RECEIVED_KEPT 8 /* A proxy may read from several connections before it writes. */

struct beginning {
    uint64_t received[RECEIVED_KEPT];
    size_t count;
    bool is_over;
};

static uint64_t message_key(const struct raft_message *m)
{
    const uint64_t parts[] = {m->type, m->term, m->prev_index, m->length, map_text_key(m->from)};
    return map_key(parts, sizeof parts);
}

void raft_relays_see(struct raft_relays *r, struct map *seen, const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    const bool has_files = fact->written || fact->loaded;
    const bool is_raft =
        m && m->type < RAFT_OTHER && *m->from && !fact_is_probed(fact) && !fact_is_marked_message(fact);
    if (!is_raft && !has_files)
        return;
    struct beginning *b = map_get(seen, fact->process);
    if (!b) {
        b = xcalloc(1, sizeof *b);
        map_put(seen, fact->process, b);
    }
    b->is_over |= has_files || fact->inside;
    if (b->is_over)
        return;

    if (fact->kind == RAFT_FACT_RECEIVED) {
        if (b->count < RECEIVED_KEPT)
            b->received[b->count++] = message_key(m);
        return;
    }
    b->is_over = true;
    for (size_t i = 0; i < b->count && r->count < RELAYS_MOST; i++) {
        if (b->received[i] == message_key(m)) {
            r->process[r->count++] = fact->process;
            return;
        }
    }
}

bool raft_relays_has(const struct raft_relays *r, uint32_t process)
{
    for (size_t i = 0; i < r->count; i++) {
        if (r->process[i] == process)
            return true;
    }
    return false;
}
