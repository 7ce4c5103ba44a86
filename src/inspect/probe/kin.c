#include "probe/kin.h"

#include <string.h>
#include <sys/param.h>

#include "probe/nodes.h"
#include "util/alloc.h"

#define FEW_LIVES 8 /* Looking at all of them is cheaper than the lookups. */

/* The sets of lives that lives_share_test tells apart. Each has a span for each cluster number and group name. */
enum set : uint8_t {
    SET_ALL,
    SET_OUTSIDE,  /* of any test */
    SET_PRINTED,  /* in a test that is known from its runner's output */
    SET_UNIT,     /* in one such test */
    SET_FOLLOWED, /* in a test that the replay has followed */
    SET_TOP,      /* in one such top-level test, in any process */
    SET_TEST,     /* in one such test or subtest */
    SET_BELOW,    /* in it, or in its subtests */
};

static uint64_t key_of(const struct life *l, enum set set, uint64_t which)
{
    const uint64_t part[] = {l->cluster, map_text_key(l->group_name), set, which};
    return map_key(part, sizeof part);
}

static uint64_t top_key(const struct life *l)
{
    return map_key(l->test.name, strcspn(l->test.name, "/"));
}

/* `length` cuts the name of the life's test to that of a parent. */
static uint64_t test_key(const struct life *l, size_t length)
{
    const uint64_t part[] = {(uintptr_t)l->process, l->test.run, map_key(l->test.name, length)};
    return map_key(part, sizeof part);
}

static struct life_span spans_join(struct life_span a, struct life_span b)
{
    if (!a.end || !b.end)
        return a.end ? a : b;
    return (struct life_span){MIN(a.first, b.first), MAX(a.end, b.end)};
}

static struct life_span span_get(const struct kin *k, const struct life *l, enum set set, uint64_t which)
{
    const struct life_span *span = map_get(&k->spans, key_of(l, set, which));
    return span ? *span : (struct life_span){};
}

static void span_extend(struct kin *k, uint64_t key, size_t place)
{
    struct life_span *span = map_get(&k->spans, key);
    if (!span) {
        span = xcalloc(1, sizeof *span);
        map_put(&k->spans, key, span);
    }
    *span = spans_join(*span, (struct life_span){place, place + 1});
}

void kin_add(struct kin *k, const struct life *l, size_t place)
{
    k->lives = MAX(k->lives, place + 1);
    span_extend(k, key_of(l, SET_ALL, 0), place);
    if (l->test.is_printed && l->test.unit) {
        span_extend(k, key_of(l, SET_PRINTED, 0), place);
        span_extend(k, key_of(l, SET_UNIT, l->test.unit), place);
        return;
    }
    if (l->test.is_printed || !l->test.run) {
        span_extend(k, key_of(l, SET_OUTSIDE, 0), place);
        return;
    }

    const size_t length = strlen(l->test.name);
    span_extend(k, key_of(l, SET_FOLLOWED, 0), place);
    span_extend(k, key_of(l, SET_TOP, top_key(l)), place);
    span_extend(k, key_of(l, SET_TOP, map_pair_key(top_key(l), (uintptr_t)l->process)), place);
    span_extend(k, key_of(l, SET_TEST, test_key(l, length)), place);
    for (size_t i = 0; i <= length; i++) {
        if (i == length || l->test.name[i] == '/')
            span_extend(k, key_of(l, SET_BELOW, test_key(l, i)), place);
    }
}

static struct life_span followed_span(const struct kin *k, const struct life *l)
{
    const struct life_span top = span_get(k, l, SET_TOP, top_key(l));
    const struct life_span own = span_get(k, l, SET_TOP, map_pair_key(top_key(l), (uintptr_t)l->process));
    if (top.first != own.first || top.end != own.end)
        return top;

    const size_t length = strlen(l->test.name);
    struct life_span span = span_get(k, l, SET_BELOW, test_key(l, length));
    for (size_t i = 0; i < length; i++) {
        if (l->test.name[i] == '/')
            span = spans_join(span, span_get(k, l, SET_TEST, test_key(l, i)));
    }
    return span;
}

struct life_span kin_span(const struct kin *k, const struct life *l)
{
    if (k->lives <= FEW_LIVES)
        return (struct life_span){0, k->lives};

    const struct life_span outside = span_get(k, l, SET_OUTSIDE, 0);
    if (l->test.is_printed && l->test.unit)
        return spans_join(spans_join(outside, span_get(k, l, SET_FOLLOWED, 0)), span_get(k, l, SET_UNIT, l->test.unit));
    if (l->test.is_printed || !l->test.run)
        return span_get(k, l, SET_ALL, 0);
    return spans_join(spans_join(outside, span_get(k, l, SET_PRINTED, 0)), followed_span(k, l));
}

void kin_fini(struct kin *k)
{
    map_free(&k->spans);
    k->lives = 0;
}
