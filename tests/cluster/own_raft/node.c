#include "node.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct saved {
    int term, vote;
    struct log log;
};

static int state_file;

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

/* One write is atomic here, because the test kills processes but never cuts the power. */
void node_save(const struct node *n)
{
    const struct saved saved = {n->current_term, n->voted_for, n->log};
    must(pwrite(state_file, &saved, sizeof saved, 0) == sizeof saved, "pwrite");
    must(!fsync(state_file), "fsync");
}

void node_load(struct node *n, int self)
{
    char path[32];
    snprintf(path, sizeof path, "node%d.data", self);
    state_file = open(path, O_RDWR | O_CREAT, 0600);
    must(state_file >= 0, path);

    struct saved saved = {.vote = NOBODY};
    must(read(state_file, &saved, sizeof saved) >= 0, path);
    if (setting_is("bug", "forgotten-vote"))
        saved.vote = NOBODY;
    if (setting_is("bug", "lost-log"))
        saved.log.count = 0;
    *n = (struct node){.self = self, .current_term = saved.term, .voted_for = saved.vote, .log = saved.log};
    n->commit_index = log_base(&n->log);
}
