#include "autopsy/disk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "autopsy/mapping.h"
#include "protocol/database.h"
#include "util/map.h"
#include "sources/walk.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/search.h"
#include "util/text.h"

#define INDEX_MAX (UINT64_C(1) << 62) /* No sum of two indexes overflows. */
#define CLOCK_TICK_NS 20000000

struct reading {
    struct disk *disk;
    struct disk_progress *progress;
    size_t file;
    struct mapping mapping;
    struct stored_file stored;
    uint64_t touched;   /* bytes of the file */
    size_t open_damage; /* The damages from this one on have no sound entry after them yet. */
};

/* --- the log --- */

static uint64_t log_end(const struct disk *d)
{
    return d->spans ? d->span[d->spans - 1].last : 0;
}

static const struct disk_span *span_from(const struct disk *d, uint64_t index)
{
    const size_t before = COUNT_BEFORE(i, d->spans, d->span[i].last < index);
    return before < d->spans ? &d->span[before] : NULL;
}

uint64_t disk_next_index(const struct disk *d, uint64_t index)
{
    const struct disk_span *span = span_from(d, index);
    if (!span)
        return 0;
    return span->first > index ? span->first : index;
}

bool disk_entry(struct disk *d, uint64_t index, struct disk_entry *entry)
{
    const struct disk_span *span = span_from(d, index);
    return span && span->first <= index && scratch_get(&d->entries, span->position + (index - span->first), entry);
}

/* An entry replaces all entries from its index on. */
static void entry_add(struct reading *r, const struct raft_entry *e)
{
    struct disk *d = r->disk;
    if (!e->index || e->index > INDEX_MAX)
        return;
    for (; r->open_damage < d->damages; r->open_damage++)
        d->damage[r->open_damage].after = e->index;

    const bool continues = d->spans && e->index == log_end(d) + 1;
    while (d->spans && d->span[d->spans - 1].first >= e->index)
        d->spans--;
    if (log_end(d) >= e->index)
        d->span[d->spans - 1].last = e->index - 1;
    while (e->index > d->snapshot_file && d->logged.count && d->logged.member[d->logged.count - 1].index >= e->index)
        d->logged.count--;
    if (continues)
        d->span[d->spans - 1].last++;
    else
        *ARRAY_ADD(d->span, d->spans) = (struct disk_span){e->index, e->index, d->entries.count};

    struct disk_entry entry = {e->term, e->digest, r->stored.offset, (uint32_t)r->file, e->type, ""};
    memcpy(entry.text, e->text, sizeof entry.text);
    scratch_add(&d->entries, &entry);
}

static void log_finish(struct disk *d)
{
    struct disk_entry entry;
    d->first = disk_next_index(d, 1);
    d->last = log_end(d) > d->snapshot ? log_end(d) : d->snapshot;
    d->last_term = d->snapshot_term;
    if (d->last > d->snapshot && disk_entry(d, d->last, &entry))
        d->last_term = entry.term;

    /* By Log Matching, the entries that lead up to the snapshot's last entry are committed. */
    d->trusted = d->snapshot + 1;
    if (disk_entry(d, d->snapshot, &entry) && entry.term == d->snapshot_term) {
        const struct disk_span *span = span_from(d, d->snapshot);
        while (span > d->span && span[-1].last + 1 == span->first)
            span--;
        d->trusted = span->first;
    }
}

uint64_t disk_committed(const struct disk *d)
{
    const uint64_t committed = d->commit > d->snapshot ? d->commit : d->snapshot;
    return d->applied > committed ? d->applied : committed;
}

/* --- other servers --- */

const struct disk_peer *disk_peer(const struct disk *d, const char *id)
{
    for (size_t i = 0; i < d->peers; i++) {
        if (!strcmp(d->peer[i].id, id))
            return &d->peer[i];
    }
    return NULL;
}

size_t disk_voters(const struct disk *d)
{
    size_t count = 0;
    for (size_t i = 0; i < d->peers; i++)
        count += d->peer[i].is_voter;
    return count;
}

/* A long history may name more servers than fit. Then the last place is reused. */
static struct disk_peer *peer_make(struct disk *d, const char *id)
{
    struct disk_peer *peer = (struct disk_peer *)disk_peer(d, id);
    if (peer)
        return peer;
    peer = d->peers < DISK_PEERS_MAX ? ARRAY_ADD(d->peer, d->peers) : &d->peer[d->peers - 1];
    *peer = (struct disk_peer){0};
    text_copy(id, peer->id, sizeof peer->id);
    return peer;
}

static void on_address(void *context, const char *address, const char *id)
{
    struct disk_peer *peer = peer_make(((struct reading *)context)->disk, id);
    text_copy(address, peer->address, sizeof peer->address);
}

static void on_member(void *context, const struct stored_member *member)
{
    const struct reading *r = context;
    struct disk *d = r->disk;
    struct disk_members *all = d->listing.file[r->file].part->role == STORED_DATABASE ? &d->stored : &d->logged;
    if (all->count < DISK_PEERS_MAX)
        *ARRAY_ADD(all->member, all->count) = *member;
}

/* Of a joint configuration, the new side counts. */
static void members_finish(struct disk *d)
{
    const char *bar = d->members ? strchr(d->members, '|') : NULL;
    char *text = xstrdup(d->members ? d->members : "");
    for (char *rest = text + (bar ? bar + 1 - d->members : 0), *id; (id = strsep(&rest, " "));) {
        char *star = strchrnul(id, '*');
        const bool is_voter = !*star;
        *star = '\0';
        if (!*id)
            continue;
        struct disk_peer *peer = peer_make(d, id);
        peer->is_member = true;
        peer->is_voter = is_voter;
    }
    free(text);

    char own[RAFT_NODE_NAME];
    text_copy(d->name, own, sizeof own);
    if (d->format->id_of_name && !disk_peer(d, own))
        d->format->id_of_name(d->name, own);
    const struct disk_peer *named = disk_peer(d, own);
    if (!*d->id && named && named->is_member)
        memcpy(d->id, own, sizeof d->id);
}

/* hashicorp/raft stores the candidate's address, and a crash may leave the previous candidate beside the new term. */
static void split_vote_finish(struct disk *d)
{
    for (size_t i = 0; i < d->peers; i++) {
        if (!d->peer[i].is_member || strcmp(d->peer[i].address, d->vote) != 0)
            continue;
        memcpy(d->vote, d->peer[i].id, sizeof d->vote);
        if (d->last_term >= d->vote_term)
            d->peer[i].candidate_term = d->vote_term;
        return;
    }
}

/* --- facts --- */

static void on_change(void *context, const struct database_change *c)
{
    struct reading *r = context;
    struct disk_change change = {.revision = c->revision, .step = c->step, .offset = r->stored.offset};
    change.key = map_key(c->key, c->key_length);
    change.value = c->value ? map_key(c->value, c->value_length) : CLIENT_VALUE_ABSENT;
    change.lease = c->lease;
    change.stored = map_key(c->stored, c->stored_length);
    entry_text(change.key_text, sizeof change.key_text, c->key, c->key_length);
    if (c->value)
        entry_text(change.value_text, sizeof change.value_text, c->value, c->value_length);
    scratch_add(&r->disk->changes, &change);
}

static void database_take(struct reading *r, const struct raft_fact *f)
{
    struct disk *d = r->disk;
    d->has_database = d->is_database_whole = true;
    d->database_file = r->file;
    d->applied = f->index;
    d->revision = f->revision;
    d->compacted = f->database->compacted;
    d->is_compacting = f->database->is_compacting;
    text_copy(f->database->version, d->data_version, sizeof d->data_version);
    f->database->each(f->database->content, on_change, r);
}

static void snapshot_take(struct reading *r, const struct raft_fact *f)
{
    struct disk *d = r->disk;
    if (d->listing.file[r->file].part->role == STORED_SNAPSHOT && f->index > d->snapshot_file) {
        d->snapshot_file = f->index;
        d->logged.count = 0;
    }
    if (f->index > d->snapshot) {
        d->snapshot = f->index;
        d->snapshot_term = f->term;
    }
}

static void vote_take(struct disk *d, const struct raft_fact *f)
{
    memcpy(d->vote, f->peer, sizeof d->vote);
    d->vote_term = f->term;
    d->is_vote_split = f->cast;
    if (!f->cast)
        peer_make(d, f->peer)->candidate_term = f->term;
}

static void members_take(struct disk *d, const struct raft_fact *f)
{
    /* The log may have replaced an uncommitted configuration, or hold one that is older than the snapshot's. */
    const bool was_replaced = d->members_index > d->snapshot && d->members_index > log_end(d);
    if (f->index < d->members_index && !was_replaced)
        return;
    free(d->members);
    d->members = xstrdup(f->text);
    d->members_index = f->index;
}

static void on_fact(void *context, const struct raft_fact *f)
{
    struct reading *r = context;
    struct disk *d = r->disk;
    if (f->index > INDEX_MAX)
        return;
    switch (f->kind) {
    case RAFT_FACT_NODE:
        memcpy(d->id, f->peer, sizeof d->id);
        text_copy(f->text ? f->text : "", d->cluster, sizeof d->cluster);
        break;
    case RAFT_FACT_TERM: d->term = f->term; break;
    case RAFT_FACT_VOTE: vote_take(d, f); break;
    case RAFT_FACT_ROLE: peer_make(d, f->peer)->leader_term = f->term; break;
    case RAFT_FACT_APPEND: entry_add(r, &f->entry); break;
    case RAFT_FACT_COMMIT: d->commit = f->index; break;
    case RAFT_FACT_APPLY: database_take(r, f); break;
    case RAFT_FACT_SNAPSHOT: snapshot_take(r, f); break;
    case RAFT_FACT_CONFIGURATION: members_take(d, f); break;
    default: break;
    }
}

/* --- files --- */

static void on_damage(void *context, size_t offset, enum stored_damage damage)
{
    struct reading *r = context;
    struct disk *d = r->disk;
    const struct disk_damage *latest = d->damages ? &d->damage[d->damages - 1] : NULL;
    if (latest && latest->file == r->file && latest->offset == offset)
        return;
    if (d->damages == DISK_DAMAGES_MAX)
        d->more_damages++;
    else
        *ARRAY_ADD(d->damage, d->damages) = (struct disk_damage){damage, r->file, offset, log_end(d), 0};
}

bool disk_is_damaged(const struct disk *d, enum stored_role role)
{
    for (size_t i = 0; i < d->damages; i++) {
        const enum stored_role its = d->listing.file[d->damage[i].file].part->role;
        const bool is_harmless = d->damage[i].damage == STORED_TORN || d->damage[i].damage == STORED_TAIL_CUT;
        if (!is_harmless && (its == STORED_OPEN_LOG ? STORED_LOG : its) == role)
            return true;
    }
    return false;
}

static void on_touch(void *context, size_t offset, size_t length)
{
    struct reading *r = context;
    const uint64_t before = r->touched;
    mapping_touch(&r->mapping, offset, length);
    r->touched += length / 2; /* Most bytes are touched once to be checked and once to be parsed. */
    if (r->progress->bar && before / STORED_PIECE != r->touched / STORED_PIECE && r->touched < r->mapping.size)
        progress_step(r->progress->bar, r->progress->done + r->touched, r->progress->total);
}

static bool file_read(struct reading *r, struct walk *w)
{
    struct disk *d = r->disk;
    const struct listed_file *f = &d->listing.file[r->file];
    if (!mapping_open(&r->mapping, f->path, true))
        return false;

    const size_t damages = d->damages;
    const struct mapping *m = &r->mapping;
    r->stored = (struct stored_file){f->path, m->data,  m->size,   m->used,    f->is_last, 0,
                                     r,       on_touch, on_damage, on_address, on_member};
    r->touched = 0;
    walk_stored_read(w, d->format->adapter, f->part->read, &r->stored);

    size_t fault;
    if (mapping_has_fault(&fault))
        on_damage(r, fault, STORED_IO_ERROR);
    const bool has_changed = mapping_has_changed(m); /* Then bolt may have reused pages that were still to be read. */
    if (f->part->role == STORED_DATABASE && (has_changed || d->damages > damages))
        d->is_database_whole = false;
    if (has_changed) {
        d->damages = damages;
        d->more_damages = 0;
        r->open_damage = r->open_damage < damages ? r->open_damage : damages;
    }
    mapping_close(&r->mapping);
    return true;
}

static bool files_read(struct reading *r, struct walk *w, struct drd_error *e)
{
    struct disk *d = r->disk;
    for (; r->file < d->listing.files; r->file++) {
        const struct listed_file *f = &d->listing.file[r->file];
        const char *name = listing_name(&d->listing, r->file);
        d->digest += map_key(name, d->listing.is_directory ? strlen(name) : 0) ^ f->head ^ f->size;
        d->has_incoming_database |= f->part->role == STORED_INCOMING;
        if (f->part->read && !file_read(r, w)) {
            if (errno != ENOENT)
                return error_set_errno(e, DRD_EXIT_FATAL, "%s", f->path);
            if (f->part->role == STORED_OPEN_LOG) /* The node has renamed it. Later entries cannot be numbered. */
                return true;
        }
        r->progress->done += f->size;
    }
    return true;
}

/* A write in the same tick of the kernel's clock would leave the file's time as it is. */
static void clock_tick_await(const struct listing *l)
{
    if (llabs((int64_t)clock_ns(CLOCK_REALTIME) - l->written) < CLOCK_TICK_NS)
        nanosleep(&(struct timespec){.tv_nsec = CLOCK_TICK_NS}, NULL);
}

static void contents_forget(struct disk *d)
{
    free(d->members);
    free(d->peer);
    free(d->stored.member);
    free(d->logged.member);
    free(d->span);
    free(d->damage);
    scratch_fini(&d->entries);
    scratch_fini(&d->changes);
    *d = (struct disk){.name = d->name, .home = d->home, .listing = d->listing, .format = d->listing.format};
    d->entries.item_size = sizeof(struct disk_entry);
    d->changes.item_size = sizeof(struct disk_change);
}

void disk_read(struct disk *d, struct disk_progress *progress)
{
    contents_forget(d);
    clock_tick_await(&d->listing);
    listing_fill(&d->listing);

    struct reading r = {.disk = d, .progress = progress};
    struct walk *w = walk_create(&(struct walk_listener){.context = &r, .fact = on_fact});
    const bool is_read = files_read(&r, w, &d->listing.error);
    walk_destroy(w);
    if (!is_read) {
        listing_give_up(&d->listing, true);
        contents_forget(d);
    }

    log_finish(d);
    members_finish(d);
    if (d->is_vote_split)
        split_vote_finish(d);
}

void disk_reread(const struct disk *d, enum stored_role role, raft_fact_fn fn, void *context)
{
    struct disk unused = {.listing = d->listing, .format = d->format}; /* It takes the damage and the addresses. */
    struct reading r = {.disk = &unused, .progress = &(struct disk_progress){0}};
    struct walk *w = walk_create(&(struct walk_listener){.context = context, .fact = fn});
    for (; r.file < d->listing.files; r.file++) {
        if (d->listing.file[r.file].part->role == role)
            file_read(&r, w);
    }
    walk_destroy(w);
    free(unused.damage);
    free(unused.peer);
    free(unused.stored.member);
    free(unused.logged.member);
}

void disk_fini(struct disk *d)
{
    contents_forget(d);
    listing_fini(&d->listing);
}
