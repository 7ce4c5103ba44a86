/* Gets origins from the run, or else from a replay whose result the run then keeps. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "probe/moves.h"
#include "probe/origins_stored.h"
#include "probe/resident.h"
#include "sources/probed.h"
#include "store/mask.h"
#include "store/own_probes.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/text.h"

void origins_fini(struct origins *o)
{
    free(o->item);
    free(o->byte);
    free(o->noting);
    *o = (struct origins){.wanted = o->wanted};
}

/* ---- the probe files ---- */

struct run_files {
    struct probe_request own; /* without processes */
    char *text;
    char applied[64]; /* the name of the file that gave the run's facts, or "" */
    struct probe_file *all[FILES_MOST];
    size_t first, count; /* of those that are used */
};

static void files_init(struct run_files *f, struct store *s)
{
    *f = (struct run_files){.text = store_fact_text(s, OWN_PROBES_FACT)};
    f->own = (struct probe_request){s, .name = "the probe file", .text = *f->text ? f->text : NULL};
    f->count = probe_files_load(&f->own, f->all, NULL);
    store_fact(s, PROBED_FACT, f->applied, sizeof f->applied);
    for (size_t i = 1; i < f->count; i++) { /* The program may have a second library that it does not use. */
        if (text_is(f->all[i]->name, f->applied)) {
            f->first = i;
            f->count = 1;
        }
    }
}

static void files_fini(struct run_files *f)
{
    probe_files_free(f->all);
    free(f->text);
}

static bool files_fit(const struct run_files *f, const struct store_process *p)
{
    struct probe_request r = f->own;
    r.process = p;
    r.processes = 1;
    return f->count && ((p->forked && *f->applied) || probe_has_file(&r, PROBE_NEEDS_NODES, NULL));
}

/* An unfinished run may still grow, so the maker also names the length of the process. */
static void span_init(struct origins_span *span, const struct run_files *f, const struct store_process *p)
{
    uint64_t digest = map_pair_key(p->events, p->bytes);
    for (size_t i = 0; i < f->count; i++)
        digest = map_pair_key(digest, f->all[f->first + i]->digest);
    *span = (struct origins_span){.process = p};
    snprintf(span->maker, sizeof span->maker, "%d:%d:%016" PRIx64, ORIGINS_VERSION, ENGINE_VERSION, digest);
}

/* ---- copying ---- */

static bool has_previous_words(const struct origins *to, const struct origin_byte *word, size_t words)
{
    const struct origin *previous = to->count ? &to->item[to->count - 1] : NULL;
    return previous && words && previous->words == words &&
           !memcmp(to->byte + previous->first_word, word, words * sizeof *word);
}

/* A replay reads no entries before the wanted events. */
static void origin_copy(struct origins *to, const struct origins *from, struct origin o, bool has_entries)
{
    const size_t first_byte = to->bytes;
    for (size_t i = o.first_byte; i < o.first_byte + o.bytes; i++) {
        if (has_entries || from->byte[i].field < ANCHOR_ENTRY_TERM)
            *ARRAY_ADD(to->byte, to->bytes) = from->byte[i];
    }
    o.first_byte = first_byte;
    o.bytes = to->bytes - first_byte;

    const struct origin_byte *word = o.words ? from->byte + o.first_word : NULL;
    if (has_previous_words(to, word, o.words)) {
        o.first_word = to->item[to->count - 1].first_word;
    } else {
        o.first_word = to->bytes;
        for (size_t i = 0; i < o.words; i++)
            *ARRAY_ADD(to->byte, to->bytes) = word[i];
    }
    *ARRAY_ADD(to->item, to->count) = o;
}

/* Takes the origins of the span's process from a finished replay. Their lives get numbers, and their nodes final ids.
 */
static void span_fill(struct origins_span *span, const struct nodes *n)
{
    struct map numbers = {0}; /* by life, from 1 */
    for (size_t i = 0; i < n->origins->count; i++) {
        struct origin o = n->origins->item[i];
        const struct life *life = (const struct life *)(uintptr_t)o.life;
        if (life->process != span->process)
            continue;
        if (!map_get(&numbers, o.life))
            map_put(&numbers, o.life, (void *)(numbers.count + 1));
        o.life = (uintptr_t)map_get(&numbers, o.life);
        o.self = map_text_key((life->moved_from ?: life)->id);
        origin_copy(&span->origins, n->origins, o, true);
    }
    map_fini(&numbers);
}

/* ---- storing ---- */

/* An origin has addresses, and numbers and hashes of its fact, in which no mask could find a secret. Probes mask each
 * text when they read it, but a number such as a node's id may equal a secret too. */
static bool has_secret(const struct nodes *n)
{
    if (!n->encoded.length || !mask_has_values(n->run->store))
        return false;
    void *masked = xmemdup(n->encoded.data, n->encoded.length);
    mask_bytes(n->run->store, masked, n->encoded.length);
    bool has = memcmp(masked, n->encoded.data, n->encoded.length) != 0;
    free(masked);
    for (size_t i = 0; i < n->lives && !has; i++) {
        char id[RAFT_NODE_NAME];
        text_copy(n->life[i]->id, id, sizeof id);
        mask_text(n->run->store, id);
        has = !text_is(id, n->life[i]->id);
    }
    return has;
}

void origins_keep(const struct nodes *n)
{
    const struct probe_run *run = n->run;
    const uint64_t last_events = n->origins->wanted.last_events;
    const bool may_persist = !has_secret(n);
    struct run_files files;
    assert(last_events);
    files_init(&files, run->store);
    for (size_t i = 0; i < n->lives; i++) {
        const struct store_process *p = n->life[i]->process;
        if (i && n->life[i - 1]->process == p)
            continue;
        struct origins_span span;
        span_init(&span, &files, p);
        span.from = p->events - MIN(p->events, last_events);
        span.until = p->events;
        span_fill(&span, n);
        if (span.origins.count)
            origins_stored_write(run->store, &span, may_persist);
        origins_fini(&span.origins);
    }
    files_fini(&files);
}

/* ---- replaying ---- */

struct reading {
    struct probe_run run;
    struct run_files files;
    struct origins_span span;
    bool is_whole;    /* Its replay reached the end of the span. */
    bool may_persist; /* It has no secret. */
};

static void span_replay(struct reading *r)
{
    struct drd_error ignored = {0};
    enum probe_mode *mode = xcalloc(r->run.processes, sizeof *mode);
    struct origins replayed = {.wanted = {r->span.from, .until = r->span.until}};
    struct nodes n = {&r->run, r->files.all + r->files.first, r->files.count, mode, .origins = &replayed};
    struct session_client client = nodes_client(&n);
    client.offer = resident_offer;
    r->is_whole = session_run_one(&r->run, r->span.process, &client, &ignored);

    origins_prune(&n);
    succession_mark(&n);
    clusters_assign(n.life, n.lives);
    moves_find(&n);
    span_fill(&r->span, &n);
    r->may_persist = !has_secret(&n);
    origins_fini(&replayed);
    nodes_fini(&n);
    free(mode);
}

static bool lacks_number(const struct origin *o, uint64_t from, uint64_t until)
{
    return !o->visit.number && o->since_call.hits && o->visit.event >= from && o->event <= until;
}

static bool has_uncounted_return(const struct origins *all, uint64_t from, uint64_t until)
{
    for (size_t i = 0; i < all->count; i++) {
        if (lacks_number(&all->item[i], from, until))
            return true;
    }
    return false;
}

/* This replay needs no probes, and stops only around the first return to each address. */
static bool returns_count(struct reading *r)
{
    struct origins_span *span = &r->span;
    struct origin *const end = span->origins.item + span->origins.count;
    const struct tracer_options options = {span->process->number, .is_implicit = r->run.is_implicit};
    struct drd_error ignored = {0};
    struct tracer *t = tracer_open(run_of(r->run.store, NULL), &options, &ignored);
    bool is_replayed = t != NULL;
    for (struct origin *o = span->origins.item; is_replayed && o < end; o++) {
        if (!lacks_number(o, span->from, span->until))
            continue;
        is_replayed = tracer_visit_number(t, &o->visit, &o->since_call, &ignored);
        for (struct origin *later = o + 1; later < end && later->visit.event == o->visit.event; later++) {
            if (later->visit.pc != o->visit.pc || !later->since_call.hits)
                continue;
            later->visit.number = o->visit.number ? o->visit.number - o->since_call.hits + later->since_call.hits : 0;
            later->since_call.hits = 0;
        }
    }
    tracer_close(t);
    return is_replayed;
}

/* Later questions are mostly about nearby events. To go on for at most as many events again doubles the cost at most,
 * so an early failure of a long run stays cheap. */
static void span_widen(struct origins_span *span)
{
    span->from -= MIN(span->from, ORIGINS_SPAN);
    span->until = MIN(span->until + MIN(span->until, ORIGINS_SPAN), span->process->events);
}

/* The span covers the two events afterwards, unless no file fits or the replay fails. */
static void span_get(struct reading *r, uint64_t from, uint64_t until)
{
    struct origins_span *span = &r->span;
    const bool stores = !slow_is_chosen(getenv(SLOW_VARIABLE), "origins");
    span->until = MIN(until, span->process->events);
    span->from = from > until ? INT64_MAX : from; /* Each span has the lasting origins from the start. */
    const bool was_stored = stores && origins_stored_read(r->run.store, span);
    if (was_stored) {
        r->is_whole = true;
        r->may_persist = span->is_in_file;
    } else {
        if (!files_fit(&r->files, span->process))
            return;
        span->from = from;
        if (stores)
            span_widen(span);
        span_replay(r);
    }

    const bool needs_count = !span->has_counted_returns && has_uncounted_return(&span->origins, from, until);
    if (needs_count)
        span->has_counted_returns = returns_count(r);
    const bool is_new = needs_count ? span->has_counted_returns : !was_stored;
    /* Another machine may find origins where this one lacks the debug information. */
    if (stores && r->is_whole && is_new)
        origins_stored_write(r->run.store, span, span->origins.count && r->may_persist);
}

void origins_read(struct origins *out, const struct probe_request *r, uint32_t process, uint64_t from, uint64_t until)
{
    const struct store_process *p = store_process_find(r->process, r->processes, process);
    if (!p)
        return;

    struct reading reading = {.run = {r->store, r->process, r->processes, r->is_implicit, .progress = r->progress}};
    files_init(&reading.files, r->store);
    span_init(&reading.span, &reading.files, p);
    span_get(&reading, from, until);

    const struct origins *all = &reading.span.origins;
    for (size_t i = 0; i < all->count && all->item[i].event <= until; i++) {
        const struct origin *o = &all->item[i];
        if (o->event >= from || o->is_lasting)
            origin_copy(out, all, *o, o->event >= from);
    }
    origins_fini(&reading.span.origins);
    files_fini(&reading.files);
}
