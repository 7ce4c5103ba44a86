#include "protocol/pairing.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

#define COPIES 8

/* The ids of equal messages that are on their way, the oldest first. */
struct copies {
    uint64_t id[COPIES];
    size_t count;
};

static uint64_t content_key(const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    const uint64_t part[] = {f->group,
                             map_text_key(m->from),
                             map_text_key(m->to),
                             m->type,
                             m->pre_vote,
                             m->success,
                             m->term,
                             m->prev_index,
                             m->match,
                             m->commit,
                             m->entries};
    return map_key(part, sizeof part);
}

/* The latest of equal messages is taken, since the earlier ones may be lost. */
uint64_t pairing_add(struct pairing *p, const struct raft_fact *f, uint64_t first_id)
{
    const uint64_t key = content_key(f);
    struct copies *c = transit_take(&p->flying, key);
    uint64_t id = 0;
    if (f->kind == RAFT_FACT_SENT) {
        c = c ? c : xcalloc(1, sizeof *c);
        if (c->count == COPIES)
            memmove(c->id, c->id + 1, --c->count * sizeof *c->id);
        id = c->id[c->count++] = first_id + p->messages++;
    } else if (c) {
        id = c->id[--c->count];
    }
    if (c && c->count)
        transit_put(&p->flying, key, c);
    else
        free(c);
    return id;
}

void pairing_fini(struct pairing *p)
{
    transit_fini(&p->flying);
}
