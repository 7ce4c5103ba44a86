#include "native/tally.h"

#include "util/text.h"

static bool is_similar(const struct tally_kind *a, const struct tally_kind *b)
{
    if (match_is_sure(a->match) || match_is_sure(b->match))
        return match_is_sure(a->match) == match_is_sure(b->match);
    return a->match == b->match && text_is(a->symptom.place, b->symptom.place);
}

static void kind_add(struct tally *t, const struct tally_kind *more)
{
    struct tally_kind *least = t->kind;
    struct tally_kind *similar = NULL;
    for (struct tally_kind *k = t->kind; k < t->kind + t->kinds; k++) {
        const bool has_name = match_is_sure(k->match) || text_is(k->symptom.fingerprint, more->symptom.fingerprint);
        if (is_similar(k, more) && has_name) {
            k->runs += more->runs;
            return;
        }
        similar = is_similar(k, more) ? k : similar;
        least = k->match <= least->match ? k : least;
    }

    t->has_more |= t->kinds == TALLY_KINDS;
    if (t->kinds < TALLY_KINDS)
        t->kind[t->kinds++] = *more;
    else if (similar)
        similar->runs += more->runs;
    else if (more->match > least->match)
        *least = *more;
}

void tally_count(struct tally *t, const struct symptom *seen, const struct symptom *reported)
{
    kind_add(t, &(struct tally_kind){*seen, reported ? symptom_match(reported, seen) : MATCH_NONE, 1});
}

void tally_join(struct tally *t, const struct tally *more)
{
    t->has_more |= more->has_more;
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
