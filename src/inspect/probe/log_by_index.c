#include "probe/log_by_index.h"

#include <assert.h>
#include <sys/param.h>

#include "probe/origins.h"
#include "probe/released.h"
#include "probe/statements.h"

#define LEAD_EVENTS 4000 /* within which even an idle node has a sample */
#define TAIL_MOST 16     /* uncommitted entries that each sample of a longer log reads again */

static bool element_find(struct action *a, const struct indexed_log *log, uint64_t index, struct value *element)
{
    *element = value_number(a->hit->reader, &type_int, index - log->first);
    if (a->nodes->origins) /* Its room is for the entries of one message. */
        a->nodes->origins->entry_bytes = 0;
    return !log->list.type || value_element(a->hit->reader, log->list, (int64_t)(index - log->first), element);
}

static bool is_known(const struct life *l, const struct raft_entry *e)
{
    const size_t at = sample_log_place(&l->log, e->index);
    if (at == l->log.entries)
        return false;
    const struct known_entry *held = &l->log.entry[at];
    return held->index == e->index && held->term == e->term && held->digest == e->digest;
}

static bool entry_fetch(struct action *a, const struct indexed_log *log, uint64_t index, struct raft_entry *e)
{
    struct value element;
    return element_find(a, log, index, &element) && released_entry_read(a, element, index, e);
}

/* An entry's origins cost as much as the entry. Most entries are known, make no fact, and so need no origins. */
static bool entry_read(struct action *a, const struct indexed_log *log, uint64_t index, struct raft_entry *e)
{
    struct origins *origins = a->nodes->origins;
    if (origins)
        origins->entry_bytes = 0;
    a->nodes->origins = NULL;
    const bool is_read = entry_fetch(a, log, index, e);
    a->nodes->origins = origins;
    return is_read && (!origins || is_known(a->life, e) || entry_fetch(a, log, index, e));
}

/* A correct node changes only the end of its log. A bug may rewrite any entry, which shows at the latest when that
 * entry is committed, or at the next whole reading. */
static uint64_t first_doubtful(struct action *a, const struct indexed_log *log)
{
    struct life *l = a->life;
    const uint64_t known_end = MIN(l->raw_first + l->raw_count, log->first + log->count);
    l->partial_samples += log->count != l->raw_count || log->commit != l->commit;
    const bool is_due = l->partial_samples > log->count / 2 || log->first < l->raw_first;
    if (is_due || known_end <= log->first + SHORT_LOG || a->hit->reader->is_uncached) {
        l->partial_samples = 0;
        return log->first;
    }
    return MIN(known_end - 1, MAX(l->commit + 1, known_end - TAIL_MOST));
}

/* Lowers `from` to a newly committed entry that has changed, and then to the start of the changed entries. */
static bool change_find(struct action *a, const struct indexed_log *log, uint64_t *from, struct raft_entry *e)
{
    const struct life *l = a->life;
    for (uint64_t i = MAX(l->commit + 1, log->first); i <= log->commit && i < *from; i++) {
        if (!entry_read(a, log, i, e))
            return false;
        if (!is_known(l, e))
            *from = i;
    }
    for (; entry_read(a, log, *from, e); --*from) {
        if (*from <= MAX(log->first, MAX(l->log.snapshot, 1)) || is_known(l, e))
            return true;
    }
    return false;
}

/* After a snapshot, element 0 may only stand for the snapshot's last entry, and have lost its content. That entry is
 * committed, but a restarted node may not know that yet. */
static bool may_have_placeholder(const struct action *a, const struct indexed_log *log)
{
    const bool lacks_snapshot = a->file->is_guessed && !block_find(&a->file->node, WORD_snapshot);
    return lacks_snapshot && log->first > 1 && log->commit + 1 != log->first;
}

static bool changes_report(struct action *a, const struct indexed_log *log)
{
    struct life *l = a->life;
    const uint64_t end = log->first + log->count;
    struct raft_entry e;
    if (log->count > l->raw_count + LIST_MOST)
        return reader_fails(a->hit->reader, PROBLEM_UNREADABLE, NULL);

    uint64_t from = MAX(first_doubtful(a, log), 1); /* Index 0 is a placeholder, and may be a null pointer. */
    if (from < end && !change_find(a, log, &from, &e))
        return false;
    assert(from >= log->first);
    for (uint64_t i = from; i < end; i++) {
        if (i > from && !entry_read(a, log, i, &e))
            return false;
        if (i == log->first && may_have_placeholder(a, log))
            e = (struct raft_entry){e.index, e.term, .type = '?'};
        released_append(a, &e);
    }
    if (end > l->log.snapshot)
        action_truncate(a, end - 1);
    l->raw_first = log->first;
    l->raw_count = log->count;
    return true;
}

/* A replay that is made only for origins discards the facts before its window. So it reads the log first shortly before
 * that, and those entries get no origins. */
bool log_by_index_report(struct action *a, const struct indexed_log *log)
{
    struct life *l = a->life;
    struct origins *origins = a->nodes->origins;
    if (!a->hit->reader->read)
        return entry_read(a, log, log->first, &(struct raft_entry){0});

    const bool had_skipped = l->has_skipped_log;
    const bool is_early = origins && !origins->wanted.last_events && a->hit->event + LEAD_EVENTS < origins->wanted.from;
    l->has_skipped_log = is_early && log->count < l->raw_count + LIST_MOST / 2;
    if (l->has_skipped_log)
        return true;

    a->nodes->origins = had_skipped ? NULL : origins;
    const bool is_read = changes_report(a, log);
    a->nodes->origins = origins;
    return is_read;
}

bool log_by_index_is_shifted(struct action *a, const struct indexed_log *log)
{
    const struct life *l = a->life;
    const uint64_t end = log->first + log->count;
    struct value element;
    struct raft_entry last;
    if (log->first != l->raw_first || log->count >= l->raw_count || !l->log.entries)
        return false;
    if (end <= 1)
        return log->commit > 0;

    const struct known_entry *old = &l->log.entry[l->log.entries - 1];
    if (!element_find(a, log, end - 1, &element) || !action_entry_read(a, element, end - 1, &last) ||
        is_known(l, &last))
        return false;
    return last.term == old->term && last.digest == old->digest;
}
