/* Data directories that nobody recorded: which files a system keeps, and how an adapter reads one of them whole.
 *
 * These readers use the same parsers as file_read. In addition they verify everything that can be verified, report
 * damage, and resume after it. Their facts go to walk_file_fact. One walk reads one node. */
#ifndef DRD_PROTOCOL_STORED_H
#define DRD_PROTOCOL_STORED_H

#include "protocol/adapter.h"

enum stored_damage {
    STORED_SOUND,
    STORED_TORN,     /* The last write is incomplete, as a crash leaves it. It was never acknowledged. */
    STORED_UNREAD,   /* The content is too large, or in the program's own format. It may be sound. */
    STORED_TAIL_CUT, /* The file ends inside a record, and the format does not say how much is missing. */
    STORED_CUT,      /* The file ends too early. */
    STORED_CHECKSUM,
    STORED_MALFORMED,
    STORED_ZEROS, /* in place of a record */
    STORED_PAGE,
    STORED_SEQUENCE, /* The file does not continue the file before it. */
    STORED_IO_ERROR,
    STORED_DAMAGES
};

/* A removed member's id can never join again. An absent member has left no record. */
enum stored_status { STORED_ABSENT = 1, STORED_REMOVED = 2, STORED_LEARNER = 4, STORED_VOTER = 8 };

/* A member as a database stores it, or as a snapshot or a log entry makes it. */
struct stored_member {
    char id[RAFT_NODE_NAME];
    uint64_t index;  /* of the snapshot or the entry */
    unsigned status; /* enum stored_status. If the server may have refused the entry, each possible bit is set. */
    bool keeps_urls; /* The entry does not change them. */
    char urls[256];  /* with commas between them; "": unknown */
};

struct stored_file {
    const char *path;
    const uint8_t *data; /* all of it; a running node may change it */
    size_t size;
    size_t used;   /* only zeros follow */
    bool is_last;  /* No later file matches its pattern. */
    size_t offset; /* of the record that the current fact comes from */

    void *context;
    /* These bytes are read next. The caller may drop other pages from memory. */
    void (*touch)(void *context, size_t offset, size_t length);
    void (*damage)(void *context, size_t offset, enum stored_damage damage);
    void (*address)(void *context, const char *address, const char *id);
    void (*member)(void *context, const struct stored_member *member);
};

/* --- formats --- */

enum stored_role {
    STORED_STATE, /* id, term, vote or commit index */
    STORED_DATABASE,
    STORED_INCOMING, /* a database that arrived with a snapshot and is not installed yet */
    STORED_SNAPSHOT,
    STORED_LOG,
    STORED_OPEN_LOG, /* Its entries have no indexes: they follow those of the file before it. */
};

typedef void (*stored_read_fn)(void *state, struct walk *w, struct stored_file *file);

struct stored_part {
    /* For glob(3), relative to the anchor's directory. A leading "@" stands for the anchor's name. Matches are read in
     * the order of strverscmp(3). */
    const char *pattern;
    enum stored_role role;
    stored_read_fn read; /* NULL: only its presence matters */
    /* Optional. `is_only`: the directory is known to hold one node. */
    bool (*accepts)(const struct stored_file *file, const char *anchor, bool is_only);
};

struct stored_format {
    const char *system; /* for people */
    const struct protocol_adapter *adapter;
    /* Whether this file shows that a node's data is here. */
    bool (*is_anchor)(const struct stored_file *file);
    /* In reading order, closed by {0}. Whatever refers to the log is read before it, since the node may be running. */
    const struct stored_part *parts;
    /* Optional, for servers with several Raft groups: patterns of one file in each group's directory, relative to the
     * server's directory and closed by NULL. `main_group` names the directory of the group that manages the others. */
    const char *const *groups;
    const char *main_group;
    /* Optional: the id that follows from a server's name. */
    void (*id_of_name)(const char *name, char out[RAFT_NODE_NAME]);
    bool is_fallback;         /* It has no log, and is used only if no other format fits. */
    bool has_checksums;       /* on log entries */
    bool has_terms;           /* The current term is stored. */
    bool has_exact_id;        /* A stored id is always the one in the configuration. */
    bool has_snapshots;       /* A compacted log always has its snapshot beside it. */
    bool log_names_snapshots; /* A snapshot has a record in the log, and the node needs its file too. */
    bool leader_writes_first; /* A leader stores an entry before it sends it. */
};

#define STORED_FORMATS(_)                                                                                              \
    _(etcd) _(etcd_database) _(boltdb) _(raft_wal) _(ovsdb) _(libraft) _(pysyncobj) _(kraft) _(nats)
#define STORED_FORMAT_DECLARED(name) extern const struct stored_format stored_##name;
STORED_FORMATS(STORED_FORMAT_DECLARED)

/* walk.c */
void walk_stored_read(struct walk *w, const struct protocol_adapter *a, stored_read_fn read, struct stored_file *file);
bool walk_is_stored(const struct walk *w); /* during walk_stored_read */
void walk_stored_member(struct walk *w, const struct stored_member *member);

/* --- for readers --- */

#define STORED_PIECE (1u << 20) /* Long ranges are touched in pieces of this size. */

/* Touches a record, and makes it the source of the next facts. */
void stored_at(struct stored_file *f, size_t offset, size_t length);
void stored_report(struct stored_file *f, size_t offset, enum stored_damage damage);
/* The offset of the first byte from `offset` on that is not zero; the size if there is none. */
size_t stored_skip_zeros(struct stored_file *f, size_t offset);
bool stored_is_named(const struct stored_file *f, const char *pattern); /* its base name, by fnmatch(3) */
/* Reports the node's id: the rest of the line that starts with `prefix`. */
void stored_id_read(struct walk *w, const struct stored_file *f, const char *prefix);

/* A sequence of records. */
struct stored_records {
    void *context;
    size_t alignment;
    /* Sets `length` if the record states a plausible one, also if the record is damaged. */
    enum stored_damage (*check)(void *context, size_t offset, size_t *length);
    void (*take)(void *context, size_t offset, size_t length);
};

/* The first damage that no sound record follows. */
struct stored_tail {
    enum stored_damage damage; /* STORED_SOUND: the records reach the end, or only zeros follow them */
    size_t offset, length;
};

/* Takes all sound records from `offset` to `end`, and reports the damage between them. */
struct stored_tail stored_records_read(struct stored_file *f, size_t offset, size_t end,
                                       const struct stored_records *r);
/* Whether the tail is an incomplete write into preallocated zeros: its last `unwritten` bytes and all that follows are
 * zero. */
bool stored_tail_is_torn(struct stored_file *f, const struct stored_tail *tail, size_t unwritten);
/* Takes all sound records of a file that grows at its end, and reports all damage, that of its tail too. */
void stored_appended_read(struct stored_file *f, const struct stored_records *r);

#endif
