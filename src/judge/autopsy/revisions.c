/* Matches the revisions of two databases to log entries: did one of them apply entries twice, or skip them? */
#include "autopsy/check.h"

#include <sys/param.h>

#include "protocol/database.h"
#include "util/alloc.h"
#include "util/map.h"

#define WINDOW 100000 /* changes of each database, from the first that differs */

/* How often one key got one value. */
struct tally {
    uint64_t stored[2];
    uint64_t logged[2]; /* up to the applied index of each database */
    uint64_t index;     /* of the first such entry */
};

struct matching {
    struct disk *side[2];
    struct disk *log;
    struct map tallies;
    uint64_t index; /* of the current entry */
};

/* Consecutive changes of one database. */
struct stretch {
    uint64_t changes, first_revision, last_revision;
    uint64_t first, last; /* indexes */
    bool is_ambiguous;    /* Several entries make one of these changes. */
};

static struct tally *tally_of(const struct matching *m, uint64_t key, uint64_t value)
{
    return map_get(&m->tallies, map_pair_key(key, value));
}

/* Returns the position of the first change from this revision on. */
static uint64_t window_open(struct matching *m, struct disk *d, uint64_t revision)
{
    struct disk_change c;
    uint64_t first = 0;
    while (scratch_get(&d->changes, first, &c) && c.revision < revision)
        first++;
    for (uint64_t i = first; i < first + WINDOW && scratch_get(&d->changes, i, &c); i++) {
        if (!tally_of(m, c.key, c.value))
            map_put(&m->tallies, map_pair_key(c.key, c.value), xcalloc(1, sizeof(struct tally)));
    }
    return first;
}

static void logged_count(void *context, const struct database_change *c)
{
    struct matching *m = context;
    const uint64_t value = c->value ? map_key(c->value, c->value_length) : CLIENT_VALUE_ABSENT;
    struct tally *t = c->key ? tally_of(m, map_key(c->key, c->key_length), value) : NULL;
    if (!t)
        return;
    t->index = t->index ? t->index : m->index;
    for (size_t i = 0; i < 2; i++)
        t->logged[i] += m->index <= m->side[i]->applied;
}

/* The files also hold entries that were replaced later. */
static void entry_see(void *context, const struct raft_fact *f)
{
    struct matching *m = context;
    struct disk_entry final;
    if (f->kind != RAFT_FACT_APPEND || !f->database || f->entry.index <= m->index)
        return;
    if (!disk_entry(m->log, f->entry.index, &final) || final.term != f->entry.term)
        return;
    m->index = f->entry.index;
    f->database->each(f->database->content, logged_count, m);
}

/* A deletion may also come from a range or a lease, so its count proves nothing. */
static bool is_repeated(const struct tally *t, const struct disk_change *c)
{
    const bool is_surplus = t->logged[0] && t->stored[0] > t->logged[0] && t->stored[0] > t->stored[1];
    return c->value != CLIENT_VALUE_ABSENT && is_surplus && t->stored[1] <= t->logged[1];
}

static bool is_skipped(const struct tally *t, const struct disk_change *c)
{
    (void)c;
    return t->stored[0] < t->stored[1] && t->stored[1] <= t->logged[0];
}

static struct stretch stretch_find(const struct matching *m, struct disk *d, uint64_t position,
                                   bool (*belongs)(const struct tally *, const struct disk_change *))
{
    struct stretch s = {0};
    struct disk_change c;
    for (const struct tally *t; scratch_get(&d->changes, position + s.changes, &c); s.changes++) {
        t = tally_of(m, c.key, c.value);
        if (!t || !belongs(t, &c))
            break;
        s.first_revision = s.changes ? s.first_revision : c.revision;
        s.last_revision = c.revision;
        s.first = s.changes ? MIN(s.first, t->index) : t->index;
        s.last = MAX(s.last, t->index);
        s.is_ambiguous |= t->logged[0] > 1;
    }
    return s;
}

static const char *say_revisions(struct autopsy *a, const struct stretch *s)
{
    if (s->first_revision == s->last_revision)
        return say(a, "revision %" PRIu64, s->first_revision);
    return say(a, "revisions %" PRIu64 " to %" PRIu64, s->first_revision, s->last_revision);
}

static const char *say_source(struct autopsy *a, struct disk *log, const struct stretch *s, struct finding *f)
{
    struct disk_entry entry;
    if (s->is_ambiguous || !disk_entry(log, s->first, &entry))
        return "entries";
    f->first = s->first;
    f->last = s->last;
    return say(a, "%s (%s\"%.47s\")", say_indexes(a, s->first, s->last), s->first < s->last ? "from " : "", entry.text);
}

const char *say_shift(struct autopsy *a, struct disk *x, struct disk *y, struct finding *f)
{
    struct matching m = {.side = {x, y}, .log = x};
    const uint64_t position[2] = {window_open(&m, x, f->revision), window_open(&m, y, f->revision)};
    for (size_t side = 0; side < 2; side++) {
        struct disk_change c;
        for (uint64_t i = 0; scratch_get(&m.side[side]->changes, i, &c); i++) {
            struct tally *t = tally_of(&m, c.key, c.value);
            if (t)
                t->stored[side]++;
        }
    }
    disk_reread(m.log, STORED_LOG, entry_see, &m);
    const struct stretch repeated = stretch_find(&m, x, position[0], is_repeated);
    const struct stretch skipped = stretch_find(&m, y, position[1], is_skipped);
    map_free(&m.tallies);

    /* If the log's start is gone, a repetition on one node looks like a gap on the other. Then the majority decides. */
    const bool is_outvoted = __builtin_popcountll(f->others) > 1;
    if (repeated.changes && (x->first == 1 || is_outvoted))
        return say(a, " %s applied %s twice: its %s %s earlier writes.", x->name, say_source(a, x, &repeated, f),
                   say_revisions(a, &repeated),
                   repeated.first_revision < repeated.last_revision ? "repeat" : "repeats");
    if (skipped.changes && revisions_contradict(x, y))
        return say(a, " %s skipped %s, which %s applied as %s.", x->name, say_source(a, x, &skipped, f), y->name,
                   say_revisions(a, &skipped));
    return "";
}
