/* What the files of one node hold. */
#ifndef DRD_AUTOPSY_DISK_H
#define DRD_AUTOPSY_DISK_H

#include "autopsy/listing.h"
#include "autopsy/scratch.h"
#include "autopsy/server_log.h"
#include "util/term.h"

#define DISK_DAMAGES_MAX 100
#define DISK_PEERS_MAX 256

struct disk_entry {
    uint64_t term, digest;
    uint64_t offset;
    uint32_t file; /* in the listing */
    char type;
    char text[48];
};

/* Entries with consecutive indexes, from `position` on in the scratch file. */
struct disk_span {
    uint64_t first, last, position;
};

/* One version of a key in the database. */
struct disk_change {
    uint64_t revision, step;
    uint64_t key, value, stored; /* digests; `value` is CLIENT_VALUE_ABSENT for a deletion */
    uint64_t offset, lease;
    char key_text[96], value_text[32];
};

struct disk_damage {
    enum stored_damage damage;
    size_t file;
    uint64_t offset;
    uint64_t before, after; /* in a log: the indexes of the sound entries around it; 0: none */
};

/* Another server, or this one. */
struct disk_peer {
    char id[RAFT_NODE_NAME];
    char address[128];
    uint64_t candidate_term; /* the latest term in which this node voted for it */
    uint64_t leader_term;    /* the latest term in which this node saw it lead */
    bool is_member;          /* of the latest configuration */
    bool is_voter;
};

struct disk_members {
    struct stored_member *member;
    size_t count; /* DISK_PEERS_MAX: some may be missing */
};

/* The fatal error with which a node's log ends. The autopsy owns the texts. */
struct disk_exit {
    const char *message; /* NULL: there is none */
    const char *errors;  /* its whole line, and the errors that follow it */
    const char *file, *place;
    uint64_t shape;
    size_t count; /* of consecutive starts that ended with it */
    bool is_reported;
};

struct disk {
    const char *name;
    const char *home; /* the directory that may hold its logs */
    struct listing listing;
    const struct stored_format *format;
    bool is_running; /* Its files changed during the autopsy. */

    char id[RAFT_NODE_NAME], cluster[RAFT_NODE_NAME];
    uint64_t term;
    char vote[RAFT_NODE_NAME]; /* an id */
    uint64_t vote_term;
    bool is_vote_split; /* Its term and its candidate are written one after the other. */

    char *members; /* as in RAFT_FACT_CONFIGURATION; NULL: unknown */
    uint64_t members_index;
    struct disk_peer *peer;
    size_t peers;

    uint64_t snapshot, snapshot_term;
    uint64_t snapshot_file; /* the highest index in a snapshot's own file */
    uint64_t commit;        /* as stored */
    struct scratch entries;
    struct disk_span *span;
    size_t spans;
    uint64_t first, last, last_term; /* of the log; `last` is at least `snapshot` */
    uint64_t trusted;                /* Entries before this index may be uncommitted leftovers below a snapshot. */

    bool has_database, is_database_whole, has_incoming_database, is_compacting;
    size_t database_file;
    uint64_t applied, revision, compacted;
    char data_version[24]; /* of the program, by the database; "" if it states none */
    struct scratch changes;
    struct disk_members stored; /* in the database */
    struct disk_members logged; /* by the latest snapshot file, and then by each later change in the log */

    struct disk_damage *damage;
    size_t damages;
    uint64_t more_damages;
    uint64_t digest; /* of names, sizes and starts of its files */

    struct server_log log; /* autopsy_read_logs fills it */
    struct disk_exit exit;
};

struct disk_progress {
    struct progress *bar; /* may be NULL */
    uint64_t done, total;
};

/* Lists the files again and reads them. If a file cannot be opened, the listing gives up its format. */
void disk_read(struct disk *d, struct disk_progress *progress);
/* Reads the files with this role once more, and gives their facts to `fn`. */
void disk_reread(const struct disk *d, enum stored_role role, raft_fact_fn fn, void *context);
void disk_fini(struct disk *d);

bool disk_entry(struct disk *d, uint64_t index, struct disk_entry *entry);
/* The lowest index from `index` on that the log holds; 0: none. */
uint64_t disk_next_index(const struct disk *d, uint64_t index);
uint64_t disk_committed(const struct disk *d);                           /* as far as its files show */
size_t disk_voters(const struct disk *d);                                /* 0: unknown */
const struct disk_peer *disk_peer(const struct disk *d, const char *id); /* NULL: unknown */
bool disk_is_damaged(const struct disk *d, enum stored_role role);       /* STORED_LOG includes STORED_OPEN_LOG */

#endif
