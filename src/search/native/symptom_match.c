/* Whether two signs show the same failure. */
#include "native/symptom_internal.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

static enum symptom_match weaker(enum symptom_match a, enum symptom_match b)
{
    return a < b ? a : b;
}

static enum symptom_match stronger(enum symptom_match a, enum symptom_match b)
{
    return a > b ? a : b;
}

/* ---- places ---- */

static enum symptom_match site_match(const struct site *reported, const struct site *seen)
{
    if (!reported->line || !seen->line)
        return reported->line == seen->line ? MATCH_SAME : MATCH_UNSURE;
    if (!text_is(reported->file, seen->file))
        return reported->standing == STANDING_GONE ? MATCH_UNSURE : MATCH_NONE;
    if (*reported->function && *seen->function && !text_is(reported->function, seen->function))
        return MATCH_NONE;

    if (reported->line == seen->line)
        return MATCH_SAME;
    if (reported->standing == STANDING_CURRENT)
        return MATCH_NONE;
    return reported->standing == STANDING_MOVED && reported->now == seen->line ? MATCH_MOVED : MATCH_UNSURE;
}

/* Only some outputs have a stack, so a caller counts if both have one. */
static enum symptom_match sites_match(const struct sign *reported, const struct sign *seen)
{
    const enum symptom_match at = site_match(&reported->at, &seen->at);
    return reported->caller.line && seen->caller.line ? weaker(at, site_match(&reported->caller, &seen->caller)) : at;
}

/* ---- kinds ---- */

/* Either access may come first. Two races that share one access are often of the same variable. */
static enum symptom_match race_match(const struct sign *reported, const struct sign *seen)
{
    enum symptom_match best = MATCH_NONE;
    for (int is_swapped = 0; is_swapped < 2; is_swapped++) {
        const enum symptom_match one = site_match(&reported->at, is_swapped ? &seen->caller : &seen->at);
        const enum symptom_match other = site_match(&reported->caller, is_swapped ? &seen->at : &seen->caller);
        best = stronger(best, stronger(one, other) == MATCH_SAME ? stronger(weaker(one, other), MATCH_UNSURE)
                                                                 : weaker(one, other));
    }
    return best;
}

/* A test that polls is at another line of its loop in each dump. */
static enum symptom_match hang_match(const struct sign *reported, const struct sign *seen)
{
    const enum symptom_match match = sites_match(reported, seen);
    const struct site *a = reported->caller.line ? &reported->caller : &reported->at;
    const struct site *b = seen->caller.line ? &seen->caller : &seen->at;
    return match == MATCH_NONE ? weaker(site_match(a, b), MATCH_UNSURE) : match;
}

/* A leak has the functions that started its goroutines as its data. */
static enum symptom_match leak_match(const struct word_set *reported, const struct word_set *seen)
{
    const unsigned shared = word_set_shared(reported, seen);
    if (shared == reported->count && shared == seen->count)
        return MATCH_SAME;
    if (!shared)
        return reported->count && seen->count ? MATCH_NONE : MATCH_UNSURE;
    return shared == reported->count || shared == seen->count ? MATCH_SAME : MATCH_UNSURE;
}

/* Without a message, only a failed check says enough: any other exception at one line may have many causes. */
static enum symptom_match bare_match(const struct sign *reported, const struct sign *seen)
{
    const bool is_check = reported->is_assertion && seen->is_assertion && reported->at.standing == STANDING_CURRENT;
    return weaker(sites_match(reported, seen), is_check ? MATCH_SAME : MATCH_UNSURE);
}

static enum symptom_match content_match(const struct sign *reported, const struct sign *seen)
{
    if (reported->exception && seen->exception && reported->exception != seen->exception)
        return MATCH_NONE;
    if (reported->lacks_message)
        return bare_match(reported, seen);
    if (reported->kind != seen->kind)
        return MATCH_NONE;
    switch (reported->kind) {
    case SIGN_DATA_RACE: return race_match(reported, seen);
    case SIGN_HANG: return hang_match(reported, seen);
    case SIGN_LEAK: return leak_match(&reported->wording.data, &seen->wording.data);
    default: return weaker(sites_match(reported, seen), wording_match(&reported->wording, &seen->wording));
    }
}

/* ---- all ---- */

/* The names may differ in their numbers, and one subtest may be a part of the other. */
static bool are_same_subtest(const char *a, const char *b)
{
    static const char digits[] = "0123456789";
    for (;; a++, b++) {
        a += strspn(a, digits);
        b += strspn(b, digits);
        if (!*a || !*b)
            return strchr("/#", *a) && strchr("/#", *b);
        if (*a != *b)
            return false;
    }
}

static bool is_vague(const struct sign *s)
{
    if (s->kind == SIGN_LEAK)
        return !s->wording.data.count;
    return !s->at.line && !s->wording.prose.count;
}

enum symptom_match sign_match(const struct sign *reported, const struct sign *seen)
{
    const enum symptom_match match = content_match(reported, seen);
    if (match == MATCH_NONE) /* The real failure may be missing from an excerpt of a log. */
        return reported->trust == TRUST_ONLY_LOG && seen->trust != TRUST_ONLY_LOG ? MATCH_UNSURE : MATCH_NONE;

    const bool is_other_case = *reported->test && *seen->test && !are_same_subtest(reported->test, seen->test);
    const bool is_doubtful =
        reported->trust == TRUST_ALTERNATIVE || (reported->rival && reported->rival != seen->rival);
    return is_other_case || is_doubtful || is_vague(reported) ? MATCH_UNSURE : match;
}

bool sign_is_same(const struct sign *a, const struct sign *b)
{
    return content_match(a, b) == MATCH_SAME && a->rival == b->rival;
}

static struct sign sign_of_run(const struct symptom *s)
{
    if (!s->is_timeout || s->sign->kind == SIGN_HANG)
        return *s->sign;

    struct sign sign = {.kind = SIGN_HANG};
    const char *colon = strrchr(s->place, ':');
    char *file = xstrndup(s->place, colon ? (size_t)(colon - s->place) : 0);
    site_set(&sign.at, file, colon ? (unsigned)strtoul(colon + 1, NULL, 10) : 0, "");
    free(file);
    return sign;
}

enum symptom_match symptom_match(const struct symptom *reported, const struct symptom *seen)
{
    const struct sign sign = sign_of_run(seen);
    enum symptom_match best = MATCH_NONE;
    for (size_t i = 0; (seen->signs || seen->is_timeout) && i < reported->signs; i++)
        best = stronger(best, sign_match(&reported->sign[i], &sign));
    return seen->is_stopped ? weaker(best, MATCH_UNSURE) : best;
}

bool symptom_is_same(const struct symptom *a, const struct symptom *b)
{
    const struct sign one = sign_of_run(a);
    const struct sign other = sign_of_run(b);
    return sign_is_same(&one, &other);
}
