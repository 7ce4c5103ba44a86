/* The state that identifies a visit to a detour: the registers, the top of the stack, and words of memory. */
#include "shim/preempt.h"

#include "shim/door.h"

#define RED_ZONE 128
#define PAIR_BYTES 16ul
#define STACK_COMPARED 8192
#define STACK_COMPARED_BLINDLY 1024 /* of a stack whose end is unknown */
#define STACK_LARGEST (8ul << 20)
#define WAIT_SEEK_SHARE 16 /* A replay passes the beginning of a wait by this fraction of the visits, at most. */

static uint64_t copy[STACK_COMPARED / sizeof(uint64_t)] LARGE;

static uint64_t general_digest(const struct visit *v, uint64_t seed)
{
    uint64_t lane[2] = {seed}; /* Two chains run side by side. */
    for (int i = 0; i < VISIT_REGISTERS; i += 2) {
        lane[0] = digest_add(lane[0], v->general[i]);
        lane[1] = digest_add(lane[1], v->general[i + 1]);
    }
    return digest_add(lane[0], lane[1]);
}

uint64_t visit_digest(const struct visit *v)
{
    return general_digest(v, vectors_digest());
}

/* A number may have two words, of which one rarely changes. The fraction of a long double recurs with each doubling. */
static const volatile uint64_t *pair_at(uint64_t word)
{
    return (const volatile uint64_t *)(word & ~(PAIR_BYTES - 1));
}

/* Vector registers and the stack may keep parts of a masked secret for long. A wait needs neither. */
uint64_t anchor_digest(const struct anchor *a, const struct visit *v)
{
    if (a->is_wait)
        return general_digest(v, 0);

    uint64_t digest = 0;
    for (int i = 0; i < a->words; i++)
        digest = digest_add(digest_add(digest, pair_at(a->address[i])[0]), pair_at(a->address[i])[1]);
    return digest_add(digest, visit_digest(v));
}

uint64_t anchor_key_value(uint64_t key, const struct visit *v)
{
    return key < VISIT_REGISTERS ? v->general[key] : *(const volatile uint64_t *)key;
}

static uint64_t stack_digest(const struct visit *v, size_t bytes)
{
    if (bytes > sizeof copy || shim_copy(copy, (void *)(v->general[VISIT_STACK] - RED_ZONE), bytes))
        return 0;

    uint64_t digest = 0;
    for (size_t i = 0; i < bytes / sizeof *copy; i++)
        digest = digest_add(digest, copy[i]);
    return digest;
}

static uint64_t pages_digest(const struct whole_anchor *w)
{
    uint64_t digest = 0;
    for (const struct changed_page *p = w->page; p < w->page + w->anchor.pages; p++) {
        if (shim_copy(copy, (void *)p->address, PAGE_BYTES))
            return 0;
        for (size_t i = 0; i < PAGE_WORDS; i++)
            if (p->is_changed[i / 8] >> i % 8 & 1)
                digest = digest_add(digest, copy[i]);
    }
    return digest;
}

/* 0: it is unknown. A runtime.g begins with the bounds of its stack. */
static uint64_t stack_end(const struct visit *v)
{
    struct {
        uint64_t low, high;
    } goroutine;
    if (!loader_has_go)
        return self.stack_end;
    const bool is_read = !shim_copy(&goroutine, (void *)v->general[VISIT_GOROUTINE], sizeof goroutine);
    return is_read && goroutine.low <= v->general[VISIT_STACK] ? goroutine.high : 0;
}

/* The memory above a stack may differ in a replay, and so does the frame of a signal. */
static uint16_t stack_bytes(const struct visit *v)
{
    const uint64_t pointer = v->general[VISIT_STACK];
    uint64_t bytes = stack_end(v) - pointer;
    if (bytes > STACK_LARGEST)
        bytes = STACK_COMPARED_BLINDLY;
    if (bytes > self.handler_frame - pointer)
        bytes = self.handler_frame - pointer;
    if (bytes > STACK_COMPARED - RED_ZONE)
        bytes = STACK_COMPARED - RED_ZONE;

    uint8_t last;
    while (bytes && shim_copy(&last, (void *)(pointer + bytes - 1), sizeof last))
        bytes /= 2;

    /* The stack pointer is inside a frame in a restorer, and can be after a longjmp out of a handler. */
    if (loader_has_signal_frame(pointer - RED_ZONE, bytes + RED_ZONE))
        return 0;
    return (uint16_t)((bytes + RED_ZONE) & ~7ul);
}

void anchor_take(struct whole_anchor *w, const struct visit *v, uint64_t key)
{
    struct anchor *a = &w->anchor;
    a->digest = anchor_digest(a, v);
    a->key = key;
    a->key_hash = detour_hash(anchor_key_value(key, v));
    a->stack_bytes = a->is_wait ? 0 : stack_bytes(v);
    a->stack_digest = stack_digest(v, a->stack_bytes);
    a->pages_digest = pages_digest(w);
}

static bool has_same_memory(const struct whole_anchor *w, const struct visit *v)
{
    const struct anchor *a = &w->anchor;
    return stack_digest(v, a->stack_bytes) == a->stack_digest && pages_digest(w) == a->pages_digest;
}

bool anchor_matches(const struct whole_anchor *w, const struct visit *v)
{
    return anchor_digest(&w->anchor, v) == w->anchor.digest && has_same_memory(w, v);
}

uint64_t anchor_round_digest(const struct whole_anchor *w, const struct visit *v)
{
    uint64_t digest = visit_digest(v);
    for (const struct changed_page *p = w->page; p < w->page + w->anchor.pages; p++)
        if (!shim_copy(copy, (void *)p->address, PAGE_BYTES))
            digest = digest_add(digest, page_digest(copy));
    return digest;
}

/* ---- seeking ---- */

void anchor_seek_begin(struct whole_anchor *w, uint64_t first_visit)
{
    w->next_visit = first_visit;
    w->close_until = 0;
    detour_filter(FILTER_NONE, 0, 0);
    detour_count_to(first_visit);
}

static bool approach_has(const struct approach *approach, uint64_t digest)
{
    for (size_t i = 0; i < ANCHOR_APPROACH; i++)
        if (approach->digest[i] == approach_digest(digest))
            return true;
    return false;
}

/* The loop may have worked before it began to wait. A replay cannot stop too late in a wait, so it examines two visits
 * in a row at growing distances. */
static bool wait_seek(struct whole_anchor *w, const struct visit *v, uint64_t visit)
{
    const bool matches = anchor_matches(w, v);
    const uint64_t round = matches ? anchor_round_digest(w, v) : 0;
    const bool is_second = visit == w->close_until;
    if (matches && is_second && round == w->round)
        return true;

    w->round = round;
    w->close_until = matches && !is_second ? visit + 1 : 0;
    w->next_visit = w->close_until ? w->close_until : visit + 1 + visit / WAIT_SEEK_SHARE;
    detour_count_to(w->next_visit);
    return false;
}

/* A reported visit takes a hundred times as long as a short loop. So the stub reports only visits with the anchor's
 * key. A loop that counts in x87 or vector registers has no key. Then one visit in ANCHOR_APPROACH is examined, until
 * one of them is among the visits that lead to the anchor. */
bool anchor_seek(struct whole_anchor *w, const struct visit *v)
{
    const struct anchor *a = &w->anchor;
    const uint64_t visit = detour_visits();
    if (visit < w->next_visit) /* A look or a tracer has asked for this report. */
        return false;
    if (a->is_wait)
        return wait_seek(w, v, visit);

    if (!a->has_approach) {
        if (visit == w->next_visit)
            detour_filter(FILTER_EQUAL, a->key, a->key_hash);
        return anchor_matches(w, v);
    }

    const uint64_t digest = anchor_digest(a, v);
    if (approach_has(w->approach, digest))
        w->close_until = visit + ANCHOR_APPROACH;
    w->next_visit = visit + (visit < w->close_until ? 1 : ANCHOR_APPROACH);
    detour_count_to(w->next_visit);
    return digest == a->digest && has_same_memory(w, v);
}

/* ---- words ---- */

/* Once is enough: nothing is unmapped without a call. */
void anchor_check_words(struct anchor *a)
{
    uint64_t word;
    for (int i = a->words; i-- > 0;)
        if (shim_copy(&word, (void *)a->address[i], sizeof word))
            a->address[i] = a->address[--a->words];
}

bool anchor_drop_unsure_words(struct anchor *a)
{
    const uint8_t before = a->words;
    for (int i = a->words; i-- > 0;)
        if (memory_may_differ((uintptr_t)pair_at(a->address[i]), PAIR_BYTES))
            a->address[i] = a->address[--a->words];
    return a->words != before;
}
