#include "node.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

struct saved {
    int term, vote;
    int base, base_term, count;
    struct entry entries[LOG_MOST];
};

static int state_file;

/* One write is atomic here, because the test kills processes but never cuts the power. */
void node_save(const struct node *n)
{
    struct saved saved = {.term = n->current_term, .vote = n->voted_for, .base = log_base(&n->log)};
    saved.base_term = log_term(&n->log, saved.base);
    for (int i = saved.base + 1; i <= log_last(&n->log); i++)
        saved.entries[saved.count++] = log_entry(&n->log, i);
    must(pwrite(state_file, &saved, sizeof saved, 0) == sizeof saved, "pwrite");
    must(!fsync(state_file), "fsync");
}

void node_load(struct node *n, int number)
{
    char path[32];
    snprintf(path, sizeof path, "node%d.data", number);
    state_file = open(path, O_RDWR | O_CREAT, 0600);
    must(state_file >= 0, path);

    struct saved saved = {.vote = NOBODY};
    must(read(state_file, &saved, sizeof saved) >= 0, path);
    if (setting_is("bug", "forgotten-vote"))
        saved.vote = NOBODY;
    if (setting_is("bug", "lost-log"))
        saved.count = 0;

    n->self = number;
    n->current_term = saved.term;
    n->voted_for = saved.vote;
    if (saved.base)
        log_compact(&n->log, saved.base, saved.base_term);
    for (int i = 0; i < saved.count; i++)
        log_append(&n->log, saved.entries[i]);
    n->commit_index = saved.base;
}

void node_tell_truth(const struct node *n)
{
    const int base = log_base(&n->log);
    truth_begin(n->self, n->current_term, n->role, n->commit_index, base, log_term(&n->log, base));
    for (int i = base + 1; i <= log_last(&n->log); i++)
        truth_add(log_entry(&n->log, i));
    truth_tell();
}
