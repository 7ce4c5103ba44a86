/* Compares the logs, entry by entry. Logs may differ in uncommitted entries; everything else must agree. */
#include "autopsy/check.h"

#include "util/search.h"

/* The lowest index from `index` on that both logs hold; 0: none. */
static uint64_t next_common(const struct disk *x, const struct disk *y, uint64_t index)
{
    for (;;) {
        const uint64_t in_x = disk_next_index(x, index);
        index = in_x ? disk_next_index(y, in_x) : 0;
        if (!index || index == in_x)
            return index;
    }
}

/* By Log Matching, logs that agree at an index agree before it. Only leftovers below a snapshot may still differ. */
static void agreement_note(struct log_pair *p, const struct disk *x, const struct disk *y)
{
    if (p->first_difference > x->snapshot && p->first_difference > y->snapshot) {
        p->first_conflict = p->conflicts ? p->first_conflict : p->first_difference;
        p->conflicts += p->differences;
    }
    p->differences = p->first_difference = 0;
}

/* A snapshot shows the term of one committed entry. */
static void snapshot_compare(struct log_pair *p, const struct disk *x, struct disk *y)
{
    struct disk_entry entry = {.term = y->snapshot_term};
    const bool has_term =
        x->snapshot == y->snapshot || (x->snapshot >= y->trusted && disk_entry(y, x->snapshot, &entry));
    if (x->snapshot && has_term && entry.term != x->snapshot_term && !p->differences) {
        p->differences = 1;
        p->first_difference = x->snapshot;
    }
}

static struct log_pair pair_compare(struct disk *x, struct disk *y)
{
    struct log_pair p = {0};
    struct disk_entry one, other;
    for (uint64_t i = next_common(x, y, 1); i; i = next_common(x, y, i + 1)) {
        if (!disk_entry(x, i, &one) || !disk_entry(y, i, &other))
            break;
        if (one.term != other.term) {
            if (i >= x->trusted && i >= y->trusted && !p.differences++)
                p.first_difference = i;
        } else if (one.digest != other.digest && one.digest && other.digest) {
            p.first_conflict = p.conflicts++ ? p.first_conflict : i;
        } else {
            p.equal_commands += one.type == 'c';
            agreement_note(&p, x, y);
        }
    }
    snapshot_compare(&p, x, y);
    snapshot_compare(&p, y, x);
    return p;
}

void logs_compare(struct autopsy *a)
{
    for (size_t i = 0; i < a->disks; i++) {
        for (size_t k = 0; k < i; k++)
            a->pair[i * a->disks + k] = a->pair[k * a->disks + i] = pair_compare(&a->disk[i], &a->disk[k]);
    }
}

/* --- findings --- */

/* Every leader after the term of `x` must hold what `x` has committed, and so must whoever has entries from it. */
static bool overwrites_committed(const struct disk *x, const struct disk *y, uint64_t index)
{
    const bool has_later_leader = x->term && y->last_term > x->term && !disk_is_damaged(x, STORED_LOG);
    return index <= disk_committed(x) && (index <= disk_committed(y) || has_later_leader);
}

/* The first index at which two logs differ in a way that Raft excludes; 0: none. */
static uint64_t violation_index(const struct autopsy *a, size_t i, size_t k)
{
    const struct log_pair *p = &a->pair[i * a->disks + k];
    const uint64_t index = p->first_difference;
    if (p->conflicts)
        return p->first_conflict;
    const bool is_committed =
        overwrites_committed(&a->disk[i], &a->disk[k], index) || overwrites_committed(&a->disk[k], &a->disk[i], index);
    return is_committed ? index : 0;
}

static const char *say_entry_at(struct autopsy *a, struct disk *d, uint64_t index)
{
    struct disk_entry entry;
    if (!disk_entry(d, index, &entry))
        return say(a, "%s has a snapshot (term %" PRIu64 ")", d->name, d->snapshot_term);
    return say(a, "%s has \"%.47s\" (term %" PRIu64 ") in %s at offset %" PRIu64, d->name, entry.text, entry.term,
               listing_name(&d->listing, entry.file), entry.offset);
}

static const char *divergence_reason(const struct autopsy *a, size_t node, size_t other)
{
    const struct log_pair *p = &a->pair[node * a->disks + other];
    if (!p->conflicts)
        return "A committed entry was replaced.";
    if (p->conflicts == 1 && !a->disk[node].format->has_checksums)
        return "This format has no checksums, so a flipped bit is the likely cause.";
    return "Raft does not allow this: a term had two leaders, a file was changed or deleted, or these are two "
           "clusters.";
}

static void divergence_report(struct autopsy *a, size_t node, uint64_t others)
{
    const size_t other = (size_t)__builtin_ctzll(others);
    struct disk *d = &a->disk[node];
    struct finding f = {.kind = FINDING_DIVERGED, .node = node, .others = others};
    struct disk_entry entry;
    f.first = f.last = violation_index(a, node, other);
    if (disk_entry(d, f.first, &entry)) {
        f.file = listing_name(&d->listing, entry.file);
        f.offset = entry.offset;
    }
    a->explained |= NODE(node);
    finding_add(a, f, "The log of %s differs from %s at index %" PRIu64 ". %s. %s. %s", d->name, say_nodes(a, others),
                f.first, say_entry_at(a, d, f.first), say_entry_at(a, &a->disk[other], f.first),
                divergence_reason(a, node, other));
}

/* The order in which Raft's elections compare logs (section 5.4.1). */
static int log_order(const struct disk *x, const struct disk *y)
{
    if (x->last_term != y->last_term)
        return x->last_term < y->last_term ? -1 : 1;
    return NUMBER_ORDER(x->last, y->last);
}

static uint64_t best_of(const struct autopsy *a, uint64_t set)
{
    uint64_t best = 0;
    EACH_NODE (i, set) {
        const int order = best ? log_order(&a->disk[i], &a->disk[__builtin_ctzll(best)]) : 1;
        if (order >= 0 && a->disk[i].last)
            best = (order ? 0 : best) | NODE(i);
    }
    return best;
}

void check_logs(struct autopsy *a)
{
    const uint64_t nodes = nodes_with_logs(a);
    uint64_t at_odds[AUTOPSY_NODES_MAX] = {0};
    EACH_NODE (i, nodes) {
        EACH_NODE (k, nodes & ~NODE(i))
            at_odds[i] |= violation_index(a, i, k) ? NODE(k) : 0;
    }
    size_t node;
    for (uint64_t others; (others = odd_node_take(a, at_odds, &node));)
        divergence_report(a, node, others);

    a->best = best_of(a, nodes);
    if (a->best & ~a->explained)
        a->best &= ~a->explained;
}

uint64_t best_sound_logs(const struct autopsy *a)
{
    uint64_t sound = nodes_with_logs(a);
    for (const struct finding *f = a->finding; f < a->finding + a->findings; f++) {
        if (f->kind == FINDING_DAMAGED || f->kind == FINDING_INCOMPLETE || f->kind == FINDING_SKEWED)
            sound &= ~NODE(f->node);
    }
    return a->best & sound ? a->best & sound : best_of(a, sound);
}
