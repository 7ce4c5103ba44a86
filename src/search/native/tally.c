#include "native/tally.h"

#include "util/text.h"

static bool is_same_kind(const struct tally_kind *a, const struct tally_kind *b)
{
    if (match_is_sure(a->match) || match_is_sure(b->match))
        return match_is_sure(a->match) == match_is_sure(b->match);
    return a->match == b->match && text_is(a->symptom.place, b->symptom.place);
}

static void kind_add(struct tally *t, const struct tally_kind *more)
{
    struct tally_kind *least = t->kind;
    for (struct tally_kind *k = t->kind; k < t->kind + t->kinds; k++) {
        if (is_same_kind(k, more)) {
            k->runs += more->runs;
            return;
        }
        least = k->match <= least->match ? k : least;
    }
    if (t->kinds < TALLY_KINDS)
        t->kind[t->kinds++] = *more;
    else if (more->match > least->match)
        *least = *more;
}

void tally_count(struct tally *t, const struct symptom *seen, const struct symptom *reported)
{
    kind_add(t, &(struct tally_kind){*seen, reported ? symptom_match(reported, seen) : MATCH_NONE, 1});
}

void tally_join(struct tally *t, const struct tally *more)
{
    for (size_t i = 0; i < more->kinds; i++)
        kind_add(t, &more->kind[i]);
}

const struct tally_kind *tally_reported(const struct tally *t)
{
    for (const struct tally_kind *k = t->kind; k < t->kind + t->kinds; k++) {
        if (match_is_sure(k->match))
            return k;
    }
    return NULL;
}
