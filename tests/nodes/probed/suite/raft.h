/* A node that acts out the steps of Raft without messages. With PRINTS set, it also prints each state. */
#ifndef SUITE_RAFT_H
#define SUITE_RAFT_H

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum role { FOLLOWER, CANDIDATE, LEADER };

struct entry {
    int term, command;
};

struct raft {
    int id, current_term, voted_for, count;
    struct entry log[16];
    int commit_index;
    enum role role;
};

static void pause_at(const struct raft *r)
{
    if (getenv("PRINTS")) {
        printf("DRD state id=%d term=%d role=%s commit=%d log=", r->id, r->current_term,
               r->role == LEADER ? "leader" : "follower", r->commit_index);
        for (int i = 0; i < r->count; i++)
            printf("%d:%d ", r->log[i].term, r->log[i].command);
        puts("");
        fflush(stdout);
    }
    usleep(1000);
}

__attribute__((noinline)) void raft_begin(struct raft *r);
void raft_begin(struct raft *r)
{
    pause_at(r);
}

static void raft_vote(struct raft *r, int term, int leader)
{
    r->current_term = term;
    r->voted_for = leader;
    r->role = FOLLOWER;
    pause_at(r);
}

static void raft_lead(struct raft *r)
{
    r->role = r->voted_for == r->id ? LEADER : FOLLOWER;
    pause_at(r);
}

static void raft_append(struct raft *r, int command)
{
    r->log[r->count++] = (struct entry){r->current_term, command};
    pause_at(r);
}

static void raft_commit(struct raft *r)
{
    r->commit_index = r->count;
    pause_at(r);
}

#endif
