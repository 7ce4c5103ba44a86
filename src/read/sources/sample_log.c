#include "sources/sample_log.h"

#include "util/alloc.h"
#include "util/search.h"

size_t sample_log_place(const struct sample_log *log, uint64_t index)
{
    return COUNT_BEFORE(i, log->entries, log->entry[i].index < index);
}

const struct known_entry *sample_log_entry(const struct sample_log *log, uint64_t index)
{
    const size_t at = sample_log_place(log, index);
    return at < log->entries && log->entry[at].index == index ? &log->entry[at] : NULL;
}

uint64_t sample_log_term(const struct sample_log *log, uint64_t index)
{
    const struct known_entry *held = sample_log_entry(log, index);
    return held ? held->term : 0;
}

void sample_log_truncate(struct sample_log *log, uint64_t last, struct fact_sink to)
{
    const size_t kept = sample_log_place(log, last + 1);
    if (kept < log->entries)
        to.fn(to.context, &(struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = last});
    log->entries = kept;
}

void sample_log_snapshot(struct sample_log *log, uint64_t index, uint64_t term, struct fact_sink to)
{
    if (index <= log->snapshot || !term)
        return;
    log->snapshot = index;
    if (sample_log_term(log, index) != term)
        log->entries = 0;
    const struct raft_entry last = {.index = index, .term = term, .type = '?'};
    to.fn(to.context, &(struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .index = index, .term = term, .entry = last});
}

void sample_log_append(struct sample_log *log, const struct raft_entry *e, struct fact_sink to)
{
    const struct known_entry *held = sample_log_entry(log, e->index);
    const bool is_held = held && held->term == e->term && (held->digest == e->digest || e->type == '?');
    if (!e->term || e->index <= log->snapshot || is_held)
        return;
    sample_log_truncate(log, e->index - 1, to);
    ARRAY_GROW(log->entry, log->entries + 1, log->room);
    log->entry[log->entries++] = (struct known_entry){e->index, e->term, e->digest};
    to.fn(to.context, &(struct raft_fact){.kind = RAFT_FACT_APPEND, .index = e->index, .term = e->term, .entry = *e});
}
