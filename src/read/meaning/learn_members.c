/* Learns which collection lists the members. A list of votes or of open connections differs between the nodes, or
 * changes after the first election. */
#include <assert.h>

#include "meaning/samples.h"

static const int64_t *ids_of(const struct samples *s, const struct sample *x, const struct layout_field *f)
{
    static const int64_t none = MISSING;
    return map_get(s->lists, (uint64_t)of(s, x, f)) ?: &none;
}

/* The same for every order of the members, and whether or not the node lists itself. 0: it lists no other node. */
static uint64_t digest_of(const struct learning *l, const struct sample *x, const struct layout_field *f)
{
    const int64_t own = of(l->s, x, l->out->id);
    uint64_t others = 0;
    for (const int64_t *id = ids_of(l->s, x, f); *id != MISSING; id++)
        others += *id == own ? 0 : map_key(id, sizeof *id);
    return others ? others + map_key(&own, sizeof own) : 0;
}

static bool are_members(const struct learning *l, const struct layout_field *f)
{
    const struct samples *s = l->s;
    struct map latest = {0};  /* by life */
    struct map digests = {0}; /* by id */
    bool has_elected = false, do_agree = true;
    assert(f->kind == FIELD_IDS);
    EACH_SAMPLE (s, x) {
        has_elected |= is_leading(l, x);
        do_agree &= !(has_elected && rise_of(s, x, f) && of(s, x->previous, f) != MISSING);
        map_put(&latest, (uintptr_t)x->first, (void *)x);
    }
    EACH_SAMPLE (s, x) {
        if (map_get(&latest, (uintptr_t)x->first) == x && digest_of(l, x, f))
            map_put(&digests, (uint64_t)of(s, x, l->out->id), (void *)(uintptr_t)digest_of(l, x, f));
    }
    EACH_SAMPLE (s, x) {
        if (map_get(&latest, (uintptr_t)x->first) != x)
            continue;
        for (const int64_t *id = ids_of(s, x, f); *id != MISSING; id++)
            do_agree &= (uintptr_t)map_get(&digests, (uint64_t)*id) == digest_of(l, x, f);
    }
    do_agree &= digests.count > 0;
    map_fini(&latest);
    map_fini(&digests);
    return do_agree;
}

void members_learn(const struct learning *l)
{
    struct learned *out = l->out;
    for (const struct layout_field *f = NULL;
         out->id && !out->members && (f = layout_next(l->s->layout, MEANS_MEMBERS, f));)
        out->members = are_members(l, f) ? f : NULL;
}
