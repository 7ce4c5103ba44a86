#include "workload/etcd/account.h"

bool account_is_complete(const struct account *a)
{
    return a->first + (int64_t)a->changes > a->current;
}

static bool has_change(const struct keys *change, int key, uint32_t value)
{
    return (change->set >> key & 1) && change->item[key].value == value;
}

static bool has_anywhere(const struct account *a, int key, uint32_t value)
{
    for (size_t i = 0; i < a->changes; i++)
        if (has_change(&a->change[i], key, value))
            return true;
    return false;
}

/* Prefers a write to a delete, since only a write can be found in files. */
static bool difference_find(const struct account *a, const struct mvcc *m, int64_t revision, struct lost_change *lost)
{
    const size_t index = (size_t)(revision - a->first);
    bool is_found = false;
    for (int key = 0; key < KEYS; key++) {
        const struct cell *c = mvcc_cell(m, revision, key);
        if (!c->is_changed || (index < a->changes && has_change(&a->change[index], key, c->item.value)))
            continue;
        if (!is_found || !lost->cell.item.value)
            *lost = (struct lost_change){revision, key, *c};
        is_found = true;
    }
    return is_found;
}

bool account_find_loss(const struct account *a, const struct mvcc *m, bool is_alone, struct lost_change *lost)
{
    int64_t revision = a->first;
    while (revision <= a->expected && !difference_find(a, m, revision, lost))
        revision++;
    if (revision > a->expected || !account_is_complete(a))
        return false;

    const uint32_t value = lost->cell.item.value;
    if (value && has_anywhere(a, lost->key, value))
        return false;
    if (is_alone)
        return true;
    const bool may_be_compacted = revision == a->first && a->first > FIRST_REVISION;
    /* A delete has no value by which to find it at another revision. Only a lower revision shows that it is lost. */
    return !may_be_compacted && (value || a->current < a->expected);
}
