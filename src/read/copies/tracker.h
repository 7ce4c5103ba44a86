/* What the files of this folder share while they read a run. */
#ifndef DRD_COPIES_TRACKER_H
#define DRD_COPIES_TRACKER_H

#include "checkout/rebuild.h"
#include "copies/copies.h"

/* One occurrence of the value in a file. */
struct place {
    uint64_t offset;
    uint64_t written, erased; /* numbers of writes, as a sync covers them */
    bool is_synced;
    bool is_lost; /* by a failed sync, as the latest sync that succeeded found it */
    /* An erased place is kept until a sync, because a power failure can bring its bytes back, also only some of them.
     */
    bool is_erased;
    bool differs[COPIES_VALUE_MOST];
};

struct tracked_file {
    struct disk_file *disk;
    char *path;
    unsigned names;
    struct copies_event name_synced;
    enum copy_end unnamed_by; /* how it lost its last name */
    struct copies_event unnamed;

    size_t copy; /* 1 + its index in the result; 0: it never held the value */
    struct place *place;
    size_t places;
    uint8_t tail[COPIES_VALUE_MOST]; /* the end of the latest write, where a split value may begin */
    size_t tail_length;
    uint64_t tail_end;

    struct copies_fault fault; /* the latest that changed it */
    uint64_t changed_from;     /* the first byte that it changed */
    uint64_t read;             /* ns: the latest read since that fault; 0: none */
    bool is_written;           /* since that fault */
};

/* A change of a name that a power failure can undo. */
struct renaming {
    char *path; /* NULL: it is undone */
    struct disk_file *before;
    struct copies_event at;
};

struct tracked_node {
    const char *name;
    bool sync_lies;
};

/* The latest bytes that a client got from a node. */
struct receipt {
    struct copies_event at;
    const char *node;
    struct copies_answer answer;
    uint64_t rival; /* the time of the latest receipt from another node */
};

struct tracker {
    struct copies *all;
    const struct copies_query *query;
    size_t length; /* of the value */
    const struct store_process *process;
    size_t processes;
    struct rebuild disk;

    const struct trace_event *event;
    struct copies_event now; /* that event, or the fault that is being applied */
    bool is_of_node;

    struct tracked_file **holder; /* the file of each copy */
    size_t holders;
    struct renaming *renaming; /* oldest first */
    size_t renamings;
    struct tracked_node *node;
    size_t nodes;
    size_t effects_applied;
    bool is_undoing;
    bool has_similar, has_unrecorded, has_unknown_fault;

    struct receipt of_client, of_helper, on_connection;
    const struct copies_answer *overtaken; /* The walk has shown the receive of `on_connection` before its sending. */
    struct map answers;                    /* struct copies_answer, by the id of a client's connection */
};

/* places.c: the content of files. The functions with a `context` are those of a rebuild_observer. */
struct tracked_file *tracker_file(struct disk_file *disk); /* made when new */
/* Notes the end or the return of the file's copy, if the latest change caused one. */
void tracker_settle(struct tracker *t, struct tracked_file *f, enum copy_end end);
void places_erase(struct tracker *t, struct tracked_file *f, struct filedata_range range, enum copy_end end);
void places_revert(struct tracker *t, struct tracked_file *f, struct filedata_range range);
void places_make_durable(struct tracked_file *f, uint64_t number);
void places_written(void *context, const struct rebuild_change *change);
void places_copied(void *context, const struct rebuild_change *change, struct disk_file *from, uint64_t offset);
void places_read(void *context, const struct rebuild_change *read);
void places_resized(void *context, struct disk_file *file, uint64_t size);
void places_synced(void *context, struct disk_file *file, uint64_t number, const struct unsynced_writes *unsynced);

/* paths.c: the names of files */
void paths_changed(void *context, const char *path, struct disk_file *before, struct disk_file *now);
void paths_undo(struct tracker *t, const char *node, const char *path);
void paths_synced(struct tracker *t, const struct disk_file *directory);

/* faults.c */
void tracker_see_fault(struct tracker *t, const struct trace_event *event);
void tracker_apply_effects(struct tracker *t, uint64_t before);
bool tracker_sync_lies(const struct tracker *t);

/* receipts.c: the acknowledgement */
void receipts_see(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length);
void receipts_finish(struct tracker *t);

#endif
