/* The history of one value in the files of a run: who wrote it where, when it was synced, and what ended each copy.
 *
 * One pass over the system calls finds the value's bytes, so no file format needs to be known. The result is data, and
 * holds only what was seen. promise/loss.h concludes from it. */
#ifndef DRD_COPIES_COPIES_H
#define DRD_COPIES_COPIES_H

#include "store/disk_effects.h"
#include "store/store.h"

#define COPIES_VALUE_LEAST DISK_EFFECTS_GAP /* bytes; a shorter value turns up by chance */
#define COPIES_VALUE_MOST 128

struct copies_event {
    const struct store_process *process; /* NULL: it did not happen, or it is a fault, which has only a time */
    uint64_t sequence, time;
};

enum copies_fault_kind { COPIES_NO_FAULT, COPIES_KILL, COPIES_POWER_FAILURE, COPIES_FLIP, COPIES_TRUNCATION };

struct copies_fault {
    enum copies_fault_kind kind;
    uint64_t time;
    const char *node;
    const char *path; /* of damage; else NULL */
    uint64_t offset;  /* of damage */
};

enum copy_end {
    COPY_KEPT,        /* It is still in the file. */
    COPY_DISCARDED,   /* by a power failure */
    COPY_NAME_UNDONE, /* A power failure undid the creation of its file. */
    COPY_DAMAGED,     /* Damage hit the value's own bytes. */
    COPY_TRUNCATED,   /* This one and the next three are calls of a process. */
    COPY_OVERWRITTEN,
    COPY_REMOVED,
    COPY_REPLACED, /* Another file was renamed to its name. */
    COPY_MISSING,  /* A read showed other bytes in its place, and nothing recorded explains that. */
    COPY_ENDS,
};

/* The value in one file. The file may hold it in several places, and the copy ends with the last of them. */
struct copy {
    const char *node;
    char *path;                              /* the file's last name */
    char *first_path;                        /* its name when it got the value */
    uint64_t offset;                         /* of the first place */
    struct copies_event stored;              /* the first write */
    struct copies_event latest;              /* the last write that added a place */
    bool is_found;                           /* `stored` is a read: the recording shows no write. */
    struct copies_event synced, name_synced; /* the first sync of the value, and of the file's directory */
    bool has_false_sync;                     /* A sync returned while a fault made the disk lie. */
    bool has_failed_sync;                    /* A sync failed, and a later one succeeded without writing the value. */
    bool is_mapped;                          /* Stores through a shared mapping may have changed the file unseen. */
    bool is_retired;                         /* An operator has since replaced its node by a new member. */

    enum copy_end end;
    struct copies_event ended;
    char *directory; /* COPY_REMOVED: the highest directory that was removed with the file; may be NULL */

    /* The fault that ended the copy. Else the latest one that had changed its file; COPIES_NO_FAULT: none had. */
    struct copies_fault fault;
    /* The node ended the copy right after a read of the file, and had not written to the file since the fault. */
    bool follows_fault;
};

/* Why the lack of a copy may mean nothing. */
enum copies_doubt {
    COPIES_NO_DOUBT,
    COPIES_TOO_SHORT,  /* Nothing was searched. */
    COPIES_NO_CONTENT, /* The run is redacted, or does not say what its faults did to files. */
    COPIES_MAPPED,     /* A node could write to a file through a shared mapping. */
    COPIES_UNRECORDED, /* A node wrote bytes that the recording lacks. */
    COPIES_NOT_PLAIN,  /* No file got this value or a similar one, so they may be compressed or encrypted. */
    COPIES_DOUBTS,
};

struct copies_query {
    const char *value;
    uint32_t client;       /* the process that reports the loss */
    uint64_t reported;     /* ns; the reading stops after this time */
    uint64_t acknowledged; /* ns; 0: unknown */
    const char *key;       /* a word that may name the write; "": none */
};

/* What a node sent last on a client's connection. */
struct copies_answer {
    struct copies_event sent;
    struct copies_event asked; /* the client's first sending of the value */
    char status[4];            /* of HTTP; else "" */
    bool has_key;              /* The client has sent it on this connection. */
    bool is_awaited;           /* No status has followed the value yet. */
};

struct copies {
    struct copy *copy; /* in order of `stored` */
    size_t count;
    struct copies_fault *fault; /* all kills, power failures and damage, in order of time */
    size_t faults;
    struct copies_event acknowledgement; /* the client's receive */
    const char *acknowledger;            /* the node that sent it; NULL: unknown */
    struct copies_answer answer;         /* the last success of HTTP for the value; else the sending of that receive */
    enum copies_doubt doubt;
    struct disk_effects effects; /* owns the paths of faults */
};

/* `process` is the list of store_processes, and must outlive the result. Call copies_fini whatever the result is. */
bool copies_read(struct copies *all, const struct run *run, const struct copies_query *query, struct drd_error *e);
void copies_fini(struct copies *all);

#endif
