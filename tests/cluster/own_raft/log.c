/* The log as an array. shaped/log.c has the other shapes. */
#include <assert.h>
#include <string.h>

#include "node.h"

int log_base(const struct log *log)
{
    return log->snapshot_index;
}

int log_last(const struct log *log)
{
    return log->snapshot_index + log->count;
}

int log_term(const struct log *log, int index)
{
    return index == log_base(log) ? log->snapshot_term : log_entry(log, index).term;
}

struct entry log_entry(const struct log *log, int index)
{
    assert(index > log_base(log) && index <= log_last(log));
    return log->entries[index - log_base(log) - 1];
}

void log_append(struct log *log, struct entry entry)
{
    assert(log->count < LOG_MOST);
    log->entries[log->count++] = entry;
}

void log_truncate(struct log *log, int last_kept)
{
    assert(last_kept >= log_base(log) && last_kept <= log_last(log));
    log->count = last_kept - log_base(log);
}

void log_compact(struct log *log, int index, int term)
{
    assert(index > log_base(log));
    const bool matches = index <= log_last(log) && log_term(log, index) == term;
    const int kept = matches ? log_last(log) - index : 0;
    memmove(log->entries, log->entries + log->count - kept, kept * sizeof *log->entries);
    log->count = kept;
    log->snapshot_index = index;
    log->snapshot_term = term;
}
