/* Compares the databases of the state machines, and finds the first key that differs. */
#include "autopsy/check.h"

#include <stdlib.h>
#include <sys/param.h>

#include "protocol/database.h"
#include "protocol/key_entry.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/search.h"

struct difference {
    bool is_found;
    struct disk_change change[2]; /* the first that differ; `key` is 0 for a side that has none there */
};

static int position_order(const struct disk_change *x, const struct disk_change *y)
{
    if (x->revision != y->revision)
        return x->revision < y->revision ? -1 : 1;
    return NUMBER_ORDER(x->step, y->step);
}

/* Whether `d` must hold a change that `other` has. */
static bool must_hold(const struct disk *d, const struct disk *other, const struct disk_change *change)
{
    if (!d->is_database_whole || change->revision > d->revision)
        return false;
    if (change->revision > d->compacted || !change->revision)
        return true;
    /* Versions of etcd differ in which deletions a compaction keeps. */
    const bool are_compacted_alike = d->compacted == other->compacted && !d->is_compacting && !other->is_compacting;
    return are_compacted_alike && change->value != CLIENT_VALUE_ABSENT;
}

static struct difference changes_compare(struct disk *x, struct disk *y)
{
    struct disk *const side[2] = {x, y};
    struct disk_change change[2];
    uint64_t next[2] = {0, 0};
    bool has[2];
    for (int order = 0;;) {
        if (order <= 0)
            has[0] = scratch_get(&x->changes, next[0]++, &change[0]);
        if (order >= 0)
            has[1] = scratch_get(&y->changes, next[1]++, &change[1]);
        if (!has[0] && !has[1])
            return (struct difference){0};

        order = has[0] && has[1] ? position_order(&change[0], &change[1]) : has[1] - has[0];
        const int only = order > 0;
        if (!order && (change[0].key != change[1].key || change[0].stored != change[1].stored))
            return (struct difference){true, {change[0], change[1]}};
        if (order && must_hold(side[!only], side[only], &change[only])) {
            struct difference d = {.is_found = true};
            d.change[only] = change[only];
            return d;
        }
    }
}

/* The same entries must make the same number of changes. */
bool revisions_contradict(const struct disk *x, const struct disk *y)
{
    const bool are_whole = x->is_database_whole && y->is_database_whole;
    return are_whole && x->revision < y->revision && x->applied >= y->applied;
}

static struct difference databases_compare(struct disk *x, struct disk *y)
{
    const bool have_history = x->revision && y->revision;
    const bool are_of_one_moment = x->applied == y->applied && x->is_database_whole && y->is_database_whole;
    if (!x->has_database || !y->has_database || (!have_history && !are_of_one_moment))
        return (struct difference){0};

    struct difference d = changes_compare(x, y);
    if (d.is_found || (!revisions_contradict(x, y) && !revisions_contradict(y, x)))
        return d;

    /* The database with fewer changes lacks the next one. */
    const int ahead = x->revision < y->revision;
    struct scratch *changes = ahead ? &y->changes : &x->changes;
    const uint64_t common = ahead ? x->revision : y->revision;
    d.is_found = true;
    for (uint64_t i = 0; d.change[ahead].revision <= common && scratch_get(changes, i, &d.change[ahead]); i++) {
    }
    return d;
}

/* --- the entry --- */

/* A disk_change has only the digest and the start of its key. */
struct whole_key {
    uint64_t digest;
    uint8_t *bytes;
    size_t length;
};

static void key_take(void *context, const struct database_change *change)
{
    struct whole_key *key = context;
    if (key->bytes || map_key(change->key, change->key_length) != key->digest)
        return;
    key->bytes = xmemdup(change->key, change->key_length);
    key->length = change->key_length;
}

static void database_see(void *key, const struct raft_fact *f)
{
    if (f->from_database && f->database)
        f->database->each(f->database->content, key_take, key);
}

static void log_see(void *search, const struct raft_fact *f)
{
    key_entry_see(search, f);
}

static struct key_entry entry_find(struct disk *const side[2], uint64_t digest, const struct disk_change version[2],
                                   bool is_same_revision)
{
    struct whole_key key = {.digest = digest};
    disk_reread(side[version[0].key != digest], STORED_DATABASE, database_see, &key);

    struct key_entry_search search = {.key = key.bytes, .key_length = key.length, .is_same_revision = is_same_revision};
    search.applied = MIN(side[0]->applied, side[1]->applied);
    for (size_t i = 0; i < 2; i++)
        search.side[i] = (struct key_state){version[i].revision, version[i].value, version[i].lease};
    if (key.bytes)
        disk_reread(side[side[1]->first < side[0]->first], STORED_LOG, log_see, &search);
    free(key.bytes);
    return key_entry_result(&search);
}

/* --- words --- */

static struct disk_change latest_version(struct disk *d, uint64_t key)
{
    struct disk_change change, latest = {.value = CLIENT_VALUE_ABSENT};
    for (uint64_t i = 0; scratch_get(&d->changes, i, &change); i++) {
        if (change.key == key)
            latest = change;
    }
    return latest;
}

static const char *say_version(struct autopsy *a, const struct disk *d, const struct disk_change *version)
{
    if (version->value == CLIENT_VALUE_ABSENT)
        return say(a, "%s does not have it", d->name);
    const char *revision = version->revision ? say(a, "revision %" PRIu64 ", ", version->revision) : "";
    return say(a, "%s has \"%.31s\" (%s%s at offset %" PRIu64 ")", d->name, version->value_text, revision,
               listing_name(&d->listing, d->database_file), version->offset);
}

/* A skipped write shifts the later ones, so the two sides may have changed different keys. Then the key whose value
 * still differs is the one that was skipped. */
static const char *say_key(struct autopsy *a, struct disk *x, struct disk *y, const struct difference *d,
                           bool is_shifted, struct finding *f)
{
    const struct disk_change *named = d->change[0].key ? &d->change[0] : &d->change[1];
    struct disk_change version[2] = {d->change[0], d->change[1]};
    if (!named->key)
        return "";
    for (int i = 0; i < 2 && (is_shifted || d->change[0].key != d->change[1].key); i++) {
        if (!d->change[i].key)
            continue;
        named = &d->change[i];
        version[0] = latest_version(x, named->key);
        version[1] = latest_version(y, named->key);
        if (version[0].value != version[1].value)
            break;
    }
    const bool is_only_shifted =
        version[0].value == version[1].value && (is_shifted || d->change[0].key != d->change[1].key);
    if (is_only_shifted)
        return "";

    char words[KEY_ENTRY_WORDS];
    struct disk *const side[2] = {x, y};
    const struct key_entry found =
        entry_find(side, named->key, version, !is_shifted && d->change[0].key == d->change[1].key);
    const char *entry = "";
    if (!f->first)
        f->first = f->last = found.entry.index;
    if (found.entry.index)
        entry = say(a, " %s.", key_entry_words(&found, side[found.lacking]->name, words));
    return say(a, " The first key that differs is \"%.95s\": %s, and %s.%s", named->key_text,
               say_version(a, x, &version[0]), say_version(a, y, &version[1]), entry);
}

static void difference_report(struct autopsy *a, size_t node, uint64_t others)
{
    const size_t other = (size_t)__builtin_ctzll(others);
    struct disk *x = &a->disk[node];
    struct disk *y = &a->disk[other];
    const struct difference d = databases_compare(x, y);
    struct finding f = {FINDING_DATABASES, node, others, .file = listing_name(&x->listing, x->database_file)};
    f.offset = d.change[0].offset;
    f.revision = d.change[d.change[0].key ? 0 : 1].revision;

    const char *counts = "";
    if (revisions_contradict(x, y) || revisions_contradict(y, x))
        counts = say(
            a, " %s has revision %" PRIu64 " at index %" PRIu64 ", and %s revision %" PRIu64 " at index %" PRIu64 ".",
            x->name, x->revision, x->applied, y->name, y->revision, y->applied);
    const struct log_pair *logs = &a->pair[node * a->disks + other];
    const bool logs_agree = logs->equal_commands && !logs->conflicts && !logs->differences;
    const char *start = f.revision ? say(a, " The histories diverge at revision %" PRIu64 ".", f.revision) : "";
    const char *shift = f.revision ? say_shift(a, x, y, &f) : "";
    if (f.revision && !*shift && others == NODE(other)) /* No majority shows which node is wrong. */
        shift = say_shift(a, y, x, &f);
    const char *key = say_key(a, x, y, &d, *shift, &f);
    finding_add(a, f, "The database of %s differs from %s%s.%s%s%s%s", x->name, say_nodes(a, others),
                logs_agree ? ", although the logs agree" : "", start, shift, counts, key);
}

void check_databases(struct autopsy *a)
{
    uint64_t at_odds[AUTOPSY_NODES_MAX] = {0};
    EACH_NODE (i, a->peers) {
        EACH_NODE (k, a->peers & (NODE(i) - 1)) {
            if (!databases_compare(&a->disk[i], &a->disk[k]).is_found)
                continue;
            at_odds[i] |= NODE(k);
            at_odds[k] |= NODE(i);
        }
    }
    size_t node;
    for (uint64_t others; (others = odd_node_take(a, at_odds, &node));)
        difference_report(a, node, others);
}
