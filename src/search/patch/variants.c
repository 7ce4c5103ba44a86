#include "patch/variants.h"

#include <string.h>
#include <sys/param.h>

#include "util/units.h"

#define LEAST_MS 20
#define WINDOW 3       /* visits on each side */
#define LONG_MS 150    /* outlasts the native work that takes no time in the simulator */
#define ANCHORS_MOST 4 /* pairs of sites and a visit */

#define INNER (SITE_BIT(SITE_ENTRY) | SITE_BIT(SITE_STARTED) | SITE_BIT(SITE_DEFERRED))

struct list {
    struct variant *variant;
    size_t count;
};

static void variant_add(struct list *l, struct variant v)
{
    for (size_t i = 0; i < l->count; i++)
        if (!memcmp(&l->variant[i], &v, sizeof v))
            return;
    if (v.kinds && v.first && l->count < VARIANTS_MOST)
        l->variant[l->count++] = v;
}

static void anchor_add(struct list *l, unsigned kinds, uint32_t visit)
{
    if (l->count < ANCHORS_MOST)
        variant_add(l, (struct variant){.kinds = kinds, .first = visit, .last = visit});
}

static void anchors_list(const struct variant_origin *from, struct list *l)
{
    const uint32_t visit = MAX(from->visit, 1);
    const uint32_t half = (visit + 1) / 2; /* if each pass has two visits */
    const unsigned before = from->kinds & (SITE_BIT(SITE_BEFORE) | SITE_BIT(SITE_ELSE_IF));
    const unsigned inner = from->kinds & INNER;
    const unsigned body = from->kinds & SITE_BIT(SITE_BODY);
    const unsigned round = from->kinds & SITE_BIT(SITE_ROUND);
    const unsigned exit = from->kinds & SITE_BIT(SITE_EXIT);

    if (from->is_in_call) {
        anchor_add(l, visit > 1 ? before | round : before, visit);
        anchor_add(l, from->kinds & (SITE_BIT(SITE_AFTER) | SITE_BIT(SITE_RETURN)), visit);
        anchor_add(l, body | exit, visit);
        anchor_add(l, inner, half);
    } else if (body) {
        /* The header of a loop runs before the loop, and after each round. */
        anchor_add(l, visit > 1 ? before | round : before, visit);
        anchor_add(l, body, visit);
        anchor_add(l, body, round ? visit - 1 : half);
        anchor_add(l, round ? body : before, half);
    } else if (before && inner) {
        /* A function is made before it runs: once, or once for each call. */
        const bool is_inside = from->is_inside && from->visit != 1;
        anchor_add(l, is_inside ? inner : before, half);
        anchor_add(l, before | inner, from->visit > 1 ? visit : 0);
        anchor_add(l, is_inside ? before : inner, half);
        anchor_add(l, inner, visit - 1);
    } else {
        const unsigned own = exit ? exit : before | inner | round;
        anchor_add(l, own, visit);
        anchor_add(l, before, visit);
        anchor_add(l, own, half);
    }
}

static uint32_t ms_of(uint64_t ns)
{
    return (uint32_t)MAX((ns + MILLISECOND - 1) / MILLISECOND, LEAST_MS);
}

size_t variants_list(const struct variant_origin *from, struct variant out[VARIANTS_MOST])
{
    const uint32_t usual = ms_of(from->needed ? 2 * from->needed : from->ns);
    const uint32_t longer = MAX(2 * usual, LONG_MS);
    const struct {
        int first, last; /* from the anchor's visit */
        uint32_t ms;
    } changes[] = {
        {0, 0, usual},  {0, 0, ms_of(from->ns)},  {1, 1, usual}, {-1, -1, usual},           {0, 0, longer},
        {-1, 1, usual}, {-WINDOW, WINDOW, usual}, {2, 2, usual}, {-WINDOW, WINDOW, longer},
    };
    struct variant anchor[VARIANTS_MOST];
    struct list anchors = {.variant = anchor};
    struct list all = {.variant = out};
    anchors_list(from, &anchors);
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        for (const struct variant *a = anchor; a < anchor + anchors.count; a++) {
            const int64_t last = (int64_t)a->last + changes[i].last;
            const int64_t first = MIN(MAX((int64_t)a->first + changes[i].first, 1), last);
            variant_add(&all, (struct variant){a->kinds, (uint32_t)first, (uint32_t)last, changes[i].ms});
        }
    }
    return all.count;
}
