/* KRaft: the log directory of a controller or broker that nobody recorded. */
#include <string.h>

#include "protocol/adapters/kraft.h"

#define SEGMENT_NAME "[0-9]*[0-9].log"

struct batches {
    struct walk *walk;
    struct stored_file *file;
    size_t next;         /* the offset after the latest sound batch */
    uint64_t last, term; /* of its last entry */
    uint64_t snapshot;   /* the file is the snapshot with this index */
    bool has_footer;
};

static void voters_report(struct walk *w, uint64_t index, const char *voters)
{
    walk_file_fact(w, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = index, .text = voters});
}

static void identity_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    struct kraft_identity identity;
    if (!kraft_identity_parse(f->data, f->size, &identity)) {
        stored_report(f, 0, STORED_MALFORMED);
        return;
    }

    struct raft_fact fact = {.kind = RAFT_FACT_NODE, .text = identity.cluster};
    memcpy(fact.peer, identity.node, sizeof fact.peer);
    walk_file_fact(w, &fact);
}

static void election_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    struct kraft_election election;
    if (!kraft_election_parse(f->data, f->size, &election)) {
        stored_report(f, 0, f->size ? STORED_MALFORMED : STORED_CUT);
        return;
    }

    walk_file_fact(w, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = election.term});
    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .term = election.term};
    struct raft_fact leader = {.kind = RAFT_FACT_ROLE, .term = election.term, .role = 2};
    memcpy(vote.peer, election.vote, sizeof vote.peer);
    memcpy(leader.peer, election.leader, sizeof leader.peer);
    if (*vote.peer)
        walk_file_fact(w, &vote);
    if (*leader.peer)
        walk_file_fact(w, &leader);
    if (*election.voters)
        voters_report(w, 0, election.voters);
}

static enum stored_damage batch_check(void *context, size_t offset, size_t *length)
{
    struct batches *b = context;
    const uint8_t *batch = b->file->data + offset;
    const enum stored_damage damage = kraft_batch_check(batch, b->file->size - offset, length);
    if (damage != STORED_SOUND)
        return damage;

    /* The checksum does not cover the offset and the epoch. */
    const uint64_t previous = kraft_batch_previous(batch);
    const bool is_in_place = offset == b->next ? previous == b->last : previous >= b->last;
    return is_in_place && kraft_batch_term(batch) >= b->term ? STORED_SOUND : STORED_MALFORMED;
}

static void batch_parse(struct batches *b, size_t offset, size_t length, struct raft_message *m)
{
    const uint8_t *batch = b->file->data + offset;
    if (!kraft_batch_entries(batch, length, m))
        stored_report(b->file, offset, m->entries == MESSAGE_ENTRIES_MAX ? STORED_UNREAD : STORED_MALFORMED);
    b->next = offset + length;
    b->last = kraft_batch_last(batch);
    b->term = kraft_batch_term(batch);
}

static void segment_take(void *context, size_t offset, size_t length)
{
    struct batches *b = context;
    struct raft_message m = {0};
    batch_parse(b, offset, length, &m);
    for (size_t i = 0; i < m.entries; i++) {
        const struct raft_entry *e = &m.entry[i];
        walk_file_fact(b->walk,
                       &(struct raft_fact){.kind = RAFT_FACT_APPEND, .index = e->index, .term = e->term, .entry = *e});
        if (e->members)
            voters_report(b->walk, e->index, e->members);
    }
    message_entries_free(&m);
}

static void segment_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    struct batches b = {.walk = w, .file = f};
    if (!kraft_segment_name(f->path, &b.last))
        return;

    const struct stored_records records = {&b, 1, batch_check, segment_take};
    stored_appended_read(f, &records);
}

static void snapshot_take(void *context, size_t offset, size_t length)
{
    struct batches *b = context;
    struct raft_message m = {0};
    batch_parse(b, offset, length, &m);
    for (size_t i = 0; i < m.entries; i++) {
        b->has_footer = !strcmp(m.entry[i].text, KRAFT_FOOTER);
        if (m.entry[i].members)
            voters_report(b->walk, b->snapshot, m.entry[i].members);
    }
    message_entries_free(&m);
}

static void snapshot_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    struct raft_fact snapshot;
    if (!kraft_snapshot_name(f->path, &snapshot))
        return;

    struct batches b = {.walk = w, .file = f, .snapshot = snapshot.index};
    const struct stored_records records = {&b, 1, batch_check, snapshot_take};
    struct stored_tail tail = stored_records_read(f, 0, f->size, &records);
    if (tail.damage == STORED_SOUND && !b.has_footer)
        tail = (struct stored_tail){STORED_CUT, b.next, 0};
    stored_report(f, tail.offset, tail.damage);
    if (tail.damage == STORED_SOUND && snapshot.index)
        walk_file_fact(w, &snapshot);
}

/* A broker's partitions have segments of the same format, so those count only in the metadata directory. */
static bool is_anchor(const struct stored_file *f)
{
    uint64_t previous;
    struct raft_fact snapshot;
    const bool is_in_metadata = strstr(f->path, "/" KRAFT_DIRECTORY "/") != NULL;
    return stored_is_named(f, "quorum-state") || kraft_snapshot_name(f->path, &snapshot) ||
           (is_in_metadata && kraft_segment_name(f->path, &previous));
}

static const struct stored_part parts[] = {
    {"../meta.properties", STORED_STATE, identity_read, NULL},
    {"quorum-state", STORED_STATE, election_read, NULL},
    {"[0-9]*-*[0-9].checkpoint", STORED_SNAPSHOT, snapshot_read, NULL},
    {SEGMENT_NAME, STORED_LOG, segment_read, NULL},
    {0},
};

const struct stored_format stored_kraft = {
    .system = "Kafka",
    .adapter = &adapter_kraft,
    .is_anchor = is_anchor,
    .parts = parts,
    .has_checksums = true,
    .has_terms = true,
    .has_exact_id = true,
    .has_snapshots = true,
};
