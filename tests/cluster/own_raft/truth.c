/* This file is compiled without debug information, or DRD might take the truth for the node. */
#include <string.h>
#include <unistd.h>

#include "common.h"

static struct truth now, told;

void truth_begin(int node, int term, int role, int commit, int snapshot_index, int snapshot_term)
{
    now = (struct truth){.node = node, .term = term, .role = role, .commit = commit};
    now.pid = told.pid ?: getpid();
    now.snapshot_term = snapshot_term;
    now.first = snapshot_index + 1;
}

void truth_add(struct entry entry)
{
    now.entries[now.count++] = entry;
}

void truth_tell(void)
{
    if (memcmp(&now, &told, sizeof now))
        must(write(TRUTH_FD, &now, sizeof now) == sizeof now, "write");
    told = now;
}
