/* The metadata directory of a recorded KRaft node: quorum-state, segments and snapshots.
 *
 * Kafka reads its segments all the time, to serve followers and to apply entries. So a batch is reported only the first
 * time that a process reads or writes it. */
#include <stdlib.h>
#include <string.h>

#include "protocol/adapters/kraft.h"
#include "util/map.h"
#include "util/alloc.h"
#include "util/text.h"

#define REPLICAS_MOST 256  /* The oldest is forgotten: its process has probably ended. */
#define SEGMENTS_MOST 1024 /* of a replica; likewise */
#define ENDS_MOST 8192     /* of a segment. A node truncates only recent entries. */

struct batch_end {
    uint64_t position, index;
};

struct segment {
    uint64_t previous; /* the index before its first entry */
    struct batch_end *end;
    size_t ends;
};

/* One log directory, as one process knows it. */
struct replica {
    uint64_t key;
    char id[RAFT_NODE_NAME];
    char voters[KRAFT_VOTERS_TEXT]; /* as last reported from quorum-state */
    uint64_t snapshot;              /* the latest one's index */
    bool has_snapshot_voters;
    bool has_election; /* It has read or written quorum-state. */
    bool has_started;  /* It has written quorum-state, which a node does once it has read its log. */
    struct segment *segment;
    size_t segments;
};

struct replicas {
    struct replica *item[REPLICAS_MOST];
    size_t added;
};

/* The start of a batch whose rest was not written yet. */
struct open_file {
    struct buffer held;
    uint64_t position;
};

static void replica_destroy(struct replica *r)
{
    for (size_t i = 0; r && i < r->segments; i++)
        free(r->segment[i].end);
    free(r ? r->segment : NULL);
    free(r);
}

void *kraft_files_create(void)
{
    return xcalloc(1, sizeof(struct replicas));
}

void kraft_files_destroy(void *state)
{
    struct replicas *all = state;
    for (size_t i = 0; i < REPLICAS_MOST; i++)
        replica_destroy(all->item[i]);
    free(all);
}

/* The length of the path before the metadata directory; 0 if the file is not in one. */
static size_t home_length(const char *path)
{
    static const char directory[] = "/" KRAFT_DIRECTORY "/";
    const size_t length = (size_t)(text_base_name(path) - path);
    return text_bytes_end(path, length, directory) ? length - strlen(directory) + 1 : 0;
}

static struct replica *replica_get(struct replicas *all, uint32_t process, const char *home, size_t length)
{
    const uint64_t key = map_key(home, length) + process;
    for (size_t i = 0; i < REPLICAS_MOST && all->item[i]; i++) {
        if (all->item[i]->key == key)
            return all->item[i];
    }

    struct replica **place = &all->item[all->added++ % REPLICAS_MOST];
    replica_destroy(*place);
    *place = xcalloc(1, sizeof **place);
    (*place)->key = key;
    return *place;
}

static struct replica *replica_of(void *state, const char *path, const struct flow_at *at)
{
    const size_t length = home_length(path);
    return length ? replica_get(state, at->process, path, length) : NULL;
}

static struct segment *segment_find(struct replica *r, uint64_t previous)
{
    for (size_t i = r->segments; i-- > 0;) {
        if (r->segment[i].previous == previous)
            return &r->segment[i];
    }
    return NULL;
}

static void segment_forget(struct replica *r, struct segment *s)
{
    free(s->end);
    r->segments--;
    memmove(s, s + 1, (size_t)(r->segment + r->segments - s) * sizeof *s);
}

static struct segment *segment_get(struct replica *r, uint64_t previous)
{
    struct segment *s = segment_find(r, previous);
    if (s)
        return s;
    if (r->segments == SEGMENTS_MOST)
        segment_forget(r, r->segment);

    s = ARRAY_ADD(r->segment, r->segments);
    *s = (struct segment){.previous = previous};
    return s;
}

static struct batch_end segment_end(const struct segment *s)
{
    return s->ends ? s->end[s->ends - 1] : (struct batch_end){0, s->previous};
}

/* --- contents --- */

/* A test may run several nodes in one JVM, so each fact names its node. */
static void file_fact(struct walk *w, const struct replica *r, struct raft_fact fact)
{
    memcpy(fact.self, r->id, sizeof fact.self);
    walk_file_fact(w, &fact);
}

static void voters_report(struct walk *w, const struct replica *r, uint64_t index, const char *voters)
{
    file_fact(w, r, (struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = index, .text = voters});
}

static void election_report(struct walk *w, struct replica *r, const struct flow_write *content)
{
    struct kraft_election election;
    if (content->offset || !kraft_election_parse(content->data, content->length, &election))
        return;

    r->has_election = true;
    if (*election.voters && strcmp(election.voters, r->voters) != 0) {
        memcpy(r->voters, election.voters, sizeof r->voters);
        /* Static voters come from the node's configuration file, so they count as read even if it writes them here. */
        struct raft_fact voters = {.kind = RAFT_FACT_CONFIGURATION, .text = election.voters, .loaded = true};
        memcpy(voters.self, r->id, sizeof voters.self);
        walk_fact(w, &adapter_kraft, &content->done, &voters);
    }
    file_fact(w, r, (struct raft_fact){.kind = RAFT_FACT_TERM, .term = election.term});
    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .term = election.term};
    memcpy(vote.peer, election.vote, sizeof vote.peer);
    if (*vote.peer)
        file_fact(w, r, vote);
}

static void batch_report(struct walk *w, const struct replica *r, const uint8_t *batch, size_t length)
{
    struct raft_message m = {0};
    kraft_batch_entries(batch, length, &m);
    for (size_t i = 0; i < m.entries; i++) {
        const struct raft_entry *e = &m.entry[i];
        file_fact(w, r, (struct raft_fact){.kind = RAFT_FACT_APPEND, .index = e->index, .term = e->term, .entry = *e});
        if (e->members)
            voters_report(w, r, e->index, e->members);
    }
    message_entries_free(&m);
}

/* Reports the new batches in bytes that start at `position`. Returns how many bytes at their end begin another batch.
 */
static size_t batches_report(struct walk *w, struct replica *r, struct segment *s, uint64_t position,
                             struct kraft_bytes bytes)
{
    while (bytes.length) {
        size_t length;
        const enum stored_damage damage = kraft_batch_check(bytes.data, bytes.length, &length);
        if (damage != STORED_SOUND)
            return damage == STORED_CUT ? bytes.length : 0;

        const uint8_t *batch = kraft_take(&bytes, length).data;
        position += length;
        if (position <= segment_end(s).position)
            continue;
        if (s->ends == ENDS_MOST) {
            s->ends = ENDS_MOST / 2;
            memmove(s->end, s->end + s->ends, s->ends * sizeof *s->end);
        }
        *ARRAY_ADD(s->end, s->ends) = (struct batch_end){position, kraft_batch_last(batch)};
        batch_report(w, r, batch, length);
    }
    return 0;
}

static void segment_write(struct walk *w, struct replica *r, struct segment *s, struct open_file *f,
                          const struct flow_write *write)
{
    if (write->offset != f->position + f->held.length || f->held.length > WAY_MESSAGE_MAX) {
        f->held.length = 0;
        f->position = write->offset;
    }
    while (s->ends && segment_end(s).position > f->position)
        s->ends--;

    buffer_add(&f->held, write->data, write->length);
    const size_t rest = batches_report(w, r, s, f->position, (struct kraft_bytes){f->held.data, f->held.length, false});
    f->position += f->held.length - rest;
    memmove(f->held.data, f->held.data + f->held.length - rest, rest);
    f->held.length = rest;
}

/* With dynamic voters, a snapshot starts with a batch of control records that lists them. */
static char *snapshot_voters(const struct flow_write *content)
{
    size_t length;
    if (content->offset || kraft_batch_check(content->data, content->length, &length) != STORED_SOUND)
        return NULL;

    struct raft_message m = {0};
    char *voters = NULL;
    kraft_batch_entries(content->data, length, &m);
    for (size_t i = 0; i < m.entries && !voters; i++)
        voters = m.entry[i].members ? xstrdup(m.entry[i].members) : NULL;
    message_entries_free(&m);
    return voters;
}

static void snapshot_read(struct walk *w, struct replica *r, struct raft_fact snapshot,
                          const struct flow_write *content)
{
    if (snapshot.index > r->snapshot) {
        r->snapshot = snapshot.index;
        r->has_snapshot_voters = false;
        file_fact(w, r, snapshot);
    }
    if (snapshot.index < r->snapshot || r->has_snapshot_voters)
        return;

    char *voters = snapshot_voters(content);
    r->has_snapshot_voters = voters != NULL;
    if (voters)
        voters_report(w, r, snapshot.index, voters);
    free(voters);
}

static bool is_identity(const char *path)
{
    return !strcmp(text_base_name(path), "meta.properties");
}

static bool is_election(const char *path)
{
    const char *name = text_base_name(path);
    return !strcmp(name, "quorum-state") || !strcmp(name, "quorum-state.tmp");
}

bool kraft_file_mine(const struct flow_write *content)
{
    const char *path = content->file->path;
    struct kraft_identity identity;
    if (is_identity(path))
        return kraft_identity_parse(content->data, content->length, &identity);

    uint64_t previous;
    struct raft_fact snapshot;
    return home_length(path) &&
           (is_election(path) || kraft_segment_name(path, &previous) || kraft_snapshot_name(path, &snapshot));
}

void *kraft_file_create(void *state, const char *path)
{
    (void)state, (void)path;
    return xcalloc(1, sizeof(struct open_file));
}

void kraft_file_destroy(void *file)
{
    struct open_file *f = file;
    free(f->held.data);
    free(f);
}

/* A node that finds no files reads nothing. That is reported as reading term 0 and an empty log. */
static void start_report(struct walk *w, struct replica *r, const struct flow_at *at)
{
    bool has_log = r->snapshot;
    for (size_t i = 0; i < r->segments; i++)
        has_log |= r->segment[i].ends > 0;

    struct raft_fact term = {.kind = RAFT_FACT_TERM, .loaded = true};
    struct raft_fact log = {.kind = RAFT_FACT_TRUNCATE, .loaded = true};
    memcpy(term.self, r->id, sizeof term.self);
    memcpy(log.self, r->id, sizeof log.self);
    if (*r->id && !r->has_election)
        walk_fact(w, &adapter_kraft, at, &term);
    if (*r->id && !has_log)
        walk_fact(w, &adapter_kraft, at, &log);
    r->has_started = true;
}

void kraft_file_write(void *state, struct walk *w, void *file, const struct flow_write *write)
{
    const char *path = write->file->path;
    struct replica *r = write->data && write->length ? replica_of(state, path, &write->done) : NULL;
    uint64_t previous;
    if (r && is_election(path) && !r->has_started)
        start_report(w, r, &write->done);
    if (r && is_election(path))
        election_report(w, r, write);
    else if (r && kraft_segment_name(path, &previous))
        segment_write(w, r, segment_get(r, previous), file, write);
}

/* Kafka reads a batch from its start. */
void kraft_file_read(void *state, struct walk *w, void *file, const struct flow_write *content)
{
    (void)file;
    const char *path = content->file->path;
    struct kraft_identity identity;
    if (is_identity(path) && kraft_identity_parse(content->data, content->length, &identity)) {
        struct replica *r = replica_get(state, content->done.process, path, (size_t)(text_base_name(path) - path));
        memcpy(r->id, identity.node, sizeof r->id);
        return;
    }

    struct replica *r = content->data && content->length ? replica_of(state, path, &content->done) : NULL;
    if (!r || !*r->id) /* A node reads meta.properties first. This is another program, such as a backup. */
        return;

    uint64_t previous;
    struct raft_fact snapshot;
    const struct kraft_bytes bytes = {content->data, content->length, false};
    if (is_election(path))
        election_report(w, r, content);
    else if (kraft_segment_name(path, &previous))
        batches_report(w, r, segment_get(r, previous), content->offset, bytes);
    else if (kraft_snapshot_name(path, &snapshot))
        snapshot_read(w, r, snapshot, content);
}

/* --- names and sizes --- */

static void change_report(struct walk *w, const struct replica *r, const struct flow_at *at, struct raft_fact fact)
{
    fact.written = true;
    memcpy(fact.self, r->id, sizeof fact.self);
    walk_fact(w, &adapter_kraft, at, &fact);
}

static struct segment *segment_of(void *state, const char *path, const struct flow_at *at, struct replica **r)
{
    uint64_t previous;
    *r = kraft_segment_name(path, &previous) ? replica_of(state, path, at) : NULL;
    return *r ? segment_find(*r, previous) : NULL;
}

void kraft_resized(void *state, struct walk *w, const char *path, uint64_t size, const struct flow_at *at)
{
    struct replica *r;
    struct segment *s = segment_of(state, path, at, &r);
    if (!s || size >= segment_end(s).position)
        return;

    while (s->ends && segment_end(s).position > size)
        s->ends--;
    if (segment_end(s).position == size)
        change_report(w, r, at, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = segment_end(s).index});
}

/* A node deletes segments below its snapshot to save space. If it deletes later entries, it truncates its log. */
void kraft_removed(void *state, struct walk *w, const char *path, const struct flow_at *at)
{
    struct replica *r;
    struct segment *s = segment_of(state, path, at, &r);
    if (!s)
        return;

    const uint64_t kept = s->previous > r->snapshot ? s->previous : r->snapshot;
    if (segment_end(s).index > kept)
        change_report(w, r, at, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = kept});
    segment_forget(r, s);
}

/* A snapshot is synced before it gets its name. A segment is deleted by renaming it. */
void kraft_renamed(void *state, struct walk *w, const char *from, const char *to, const struct flow_at *at)
{
    kraft_removed(state, w, from, at);
    struct raft_fact snapshot;
    struct replica *r = kraft_snapshot_name(to, &snapshot) ? replica_of(state, to, at) : NULL;
    if (!r || snapshot.index <= r->snapshot)
        return;

    r->snapshot = snapshot.index;
    r->has_snapshot_voters = false;
    snapshot.durable = true;
    change_report(w, r, at, snapshot);
}
