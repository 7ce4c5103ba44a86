/* Terms differ by chance: an election more, and all later terms are higher. Terms of the same leader, in the same order, are
 * the same; one without a leader is as far from the last that had one. But only if that makes more of them equal than have the
 * same number: where another node won an election, the terms are as they are. */
#include <stdlib.h>

#include "diff/align.h"
#include "diff/diff.h"
#include "util/alloc.h"
#include "util/search.h"

#define TERMS_MOST 65536 /* with a leader; beyond, terms are compared as they are */

struct led {
    uint64_t term, leader; /* leader: label of the lowest node that led it, for the alignment */
};

static int by_term(const void *a, const void *b)
{
    const struct led *x = a, *y = b;
    return NUMBER_ORDER(x->term, y->term) ?: NUMBER_ORDER(x->leader, y->leader);
}

/* The terms that were led and by whom, ascending; a term with two leaders twice. */
static struct led *leds(const struct diff *d, int side, size_t *count)
{
    const struct diff_run *r = d->run[side];
    struct led *led = xmalloc(TERMS_MOST * sizeof *led);
    *count = 0;
    for (size_t i = 0; i < r->events && *count < TERMS_MOST; i++) {
        const struct diff_event *event = &r->event[i];
        if (i % DIFF_STRIDE == 0)
            diff_run_drop(r);
        if (event->kind == DIFF_LEADER)
            led[(*count)++] = (struct led){event->term, diff_peer_label(d, side, event->node)};
    }
    qsort(led, *count, sizeof *led, by_term);
    return led;
}

/* Terms that both have: each is a reason to compare them as they are, whether the same node led or another was elected. */
static size_t terms_common(const struct led *a, size_t n, const struct led *b, size_t m)
{
    size_t common = 0;
    for (size_t i = 0, j = 0; i < n && j < m;) {
        uint64_t term = a[i].term;
        if (term != b[j].term) {
            *(term < b[j].term ? &i : &j) += 1;
            continue;
        }
        common++;
        while (i < n && a[i].term == term)
            i++;
        while (j < m && b[j].term == term)
            j++;
    }
    return common;
}

static void terms_set(struct diff_terms *t, const struct led *led, size_t count)
{
    t->term = xcalloc(count, sizeof *t->term);
    for (size_t i = 0; i < count; i++)
        t->term[i] = led[i].term;
}

/* Both sides keep the terms that were matched. A's term is the label of both. */
static void terms_label(struct diff *d, const size_t *match, size_t n)
{
    struct diff_terms *a = &d->terms[0], *b = &d->terms[1];
    size_t kept = 0;
    for (size_t i = 0; i < n; i++) {
        size_t j = match[i];
        if (j == ALIGN_NONE || (kept && (a->term[kept - 1] == a->term[i] || b->term[kept - 1] == b->term[j])))
            continue;
        a->term[kept] = a->term[i];
        b->term[kept] = b->term[j];
        kept++;
    }
    a->count = b->count = kept;
}

static void leaders_align(struct diff *d, const struct led *a, size_t n, const struct led *b, size_t m)
{
    uint64_t *x = xcalloc(n, sizeof *x), *y = xcalloc(m, sizeof *y);
    size_t *match = xcalloc(n, sizeof *match);
    terms_set(&d->terms[0], a, n);
    terms_set(&d->terms[1], b, m);
    for (size_t i = 0; i < n; i++)
        x[i] = a[i].leader;
    for (size_t i = 0; i < m; i++)
        y[i] = b[i].leader;
    align(x, n, y, m, match);
    terms_label(d, match, n);
    free(x);
    free(y);
    free(match);
}

void diff_terms_match(struct diff *d)
{
    size_t n, m;
    struct led *a = leds(d, 0, &n), *b = leds(d, 1, &m);
    if (n < TERMS_MOST && m < TERMS_MOST)
        leaders_align(d, a, n, b, m);
    if (d->terms[0].count <= terms_common(a, n, b, m))
        d->terms[0].count = d->terms[1].count = 0;
    free(a);
    free(b);
}

uint64_t diff_term_label(const struct diff *d, int side, uint64_t term)
{
    const struct diff_terms *t = &d->terms[side];
    size_t count = COUNT_BEFORE(i, t->count, t->term[i] <= term);
    return count ? d->terms[0].term[count - 1] + ((term - t->term[count - 1]) << 32) : term;
}
