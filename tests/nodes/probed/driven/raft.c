#include "raft.h"

#include <stdio.h>
#include <stdlib.h>

struct raft_io_append {
    void *data;
};

struct appendFollower {
    struct raft *raft;
    int index;
    struct {
        int n_entries;
    } args;
};

void raft_set_snapshot_trailing(void)
{
}

int raft_start(struct raft *r)
{
    return r->id;
}

void raft_init(struct raft *r, int id)
{
    *r = (struct raft){id, .state = FOLLOWER, .match_index = {2, 2, 2},
                       .trail = {calloc(RECORDS, sizeof(struct record)), RECORDS}};
}

void raft_close(struct raft *r)
{
    free(r->trail.records);
}

static struct record *record_before(struct raft_trail *t, int place)
{
    return &t->records[(place + RECORDS - 1) % RECORDS];
}

static int trail_append(struct raft_trail *t, int term)
{
    const int index = 1 + (t->front == t->back ? t->offset : record_before(t, t->back)->index);
    if (t->front == t->back || record_before(t, t->back)->term != term)
        t->back = (t->back + 1) % RECORDS;
    *record_before(t, t->back) = (struct record){index, term};
    return index;
}

static void trail_compact(struct raft_trail *t, int index, int term)
{
    for (; t->front != t->back && t->records[t->front].index <= index; t->front = (t->front + 1) % RECORDS)
        t->records[t->front] = (struct record){0};
    t->offset = index;
    t->snapshot = (struct record){index, term};
}

/* This has a bug: it accepts any later term. */
static int previous_matches(struct raft_trail *t, int previous_term)
{
    if (record_before(t, t->back)->term > previous_term)
        return 0;
    return 1;
}

/* This has a bug: it also counts a node that lacks one entry. */
static int replicas_count(const struct raft *r, int index)
{
    int count = 0;
    for (int i = 0; i < 3; i++) {
        if (r->match_index[i] + 1 >= index)
            count++;
    }
    return count;
}

static void commit_advance(struct raft *r, int index)
{
    if (replicas_count(r, index) >= 2)
        r->commit_index = index;
}

/* This has a bug: a stored entry need not be committed. */
static void heartbeat_fill(const struct raft *r, struct raft_update *update)
{
    update->leader_commit = r->last_stored;
}

/* With OVERRUN this has a bug: it commits its whole log. */
static void commit_learn(struct raft *r, const struct raft_event *event)
{
    if (event->index >= r->commit_index)
        r->commit_index = event->type == OVERRUN ? r->last_stored : event->index;
}

/* A follower takes back an entry that it could not write. */
static void appendFollowerCb(struct raft_io_append *req, int status)
{
    const struct appendFollower *request = req->data;
    struct raft_trail *t = &request->raft->trail;
    if (status)
        fprintf(stderr, "cannot write\n");
    record_before(t, t->back)->index = request->index - 1;
}

void raft_append_fail(struct raft *r, int index, int status)
{
    struct appendFollower request = {r, index, {1}};
    appendFollowerCb(&(struct raft_io_append){&request}, status);
}

void raft_log_cut(struct raft *r, void (*store_cut)(struct raft_trail *))
{
    store_cut(&r->trail);
}

int raft_step(struct raft *r, struct raft_event *event, struct raft_update *update)
{
    r->update = update;
    update->flags = 0;
    switch (event->type) {
    case START:
        r->current_term = event->term;
        for (int i = 0; i < event->start.n_entries; i++)
            trail_append(&r->trail, event->start.entries[i].term);
        break;
    case ELECTION:
        r->current_term = event->term;
        r->voted_for = event->leader;
        r->state = r->id == event->leader ? LEADER : FOLLOWER;
        break;
    case APPEND:
        if (event->term && (r->state == LEADER || !previous_matches(&r->trail, event->term)))
            break;
        *update = (struct raft_update){HAS_ENTRIES, {trail_append(&r->trail, event->entry->term), 1, event->entry}};
        r->last_stored = update->entries.index;
        break;
    case RELABEL: /* This is a bug: the trail gets the node's term, and not the entry's. */
        *update = (struct raft_update){HAS_ENTRIES, {trail_append(&r->trail, r->current_term), 1, event->entry}};
        break;
    case COUNT: commit_advance(r, event->index); break;
    case HEARTBEAT: heartbeat_fill(r, update); break;
    case LEARN:
    case OVERRUN: commit_learn(r, event); break;
    case COMMIT: r->commit_index = event->index; break;
    case SNAPSHOT: trail_compact(&r->trail, event->index, event->term); break;
    }
    fprintf(stderr, "%d has stepped\n", r->id);
    r->update = NULL;
    return 0;
}
