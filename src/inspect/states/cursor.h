/* Replays one process from moment to moment. A driver knows where a library's state machines are. */
#ifndef DRD_STATES_CURSOR_H
#define DRD_STATES_CURSOR_H

#include "states/check.h"
#include "tracer/inspector.h"

#define CURSOR_ROOTS 8

struct cursor {
    struct check *check;
    const struct store_process *process;
    struct inspector *in; /* Move it and write to it only through the cursor, which keeps copies of its memory. */
    bool has_failed;      /* The latest move failed, or the time is over. */
    struct binary *binary;
    struct reader reader;
    struct page *page;
    uint64_t age;
    struct replica **replica; /* those that have begun */
    size_t replicas;
    uint64_t hit_event; /* of the latest hit */
    size_t hits;        /* since the latest waypoint */
    /* Sees each hit before the drivers do. May be NULL. */
    void (*observe)(void *context, struct cursor *c);
    void *context;
};

enum snapshot_end { SNAPSHOT_FAILED, SNAPSHOT_RETURNED, SNAPSHOT_REFUSED };
struct injection;

struct driver {
    bool (*fits)(const struct probe_file *file, struct program *p);
    void (*bind)(struct cursor *c);
    /* Returns the replica whose `now.next` has just come, or NULL. */
    struct replica *(*hit)(struct cursor *c);
    size_t (*roots)(struct cursor *c, const struct replica *r, struct image_root root[CURSOR_ROOTS]);
    /* Whether there is a snapshot function. Without one, all that the roots reach is state. */
    bool (*has_snapshot)(const struct replica *r);
    enum snapshot_end (*snapshot)(struct injection *call, const struct replica *r);
    /* Takes a snapshot and restores it. May be NULL. */
    bool (*restore)(struct injection *call, const struct replica *r);
};
extern const struct driver driver_hashicorp, driver_file;
void driver_file_forget(struct check *c);

/* NULL if the process does not replay; that is then a gap of the report. */
struct cursor *cursor_open(struct check *check, const struct store_process *process, bool goes_back);
void cursor_close(struct cursor *c); /* accepts NULL */
bool cursor_move(struct cursor *c);  /* to the next hit */
/* Runs to the next moment, and returns its replica; NULL at the end. */
struct replica *cursor_advance(struct cursor *c);
bool cursor_seek(struct cursor *c, const struct replica *r, size_t moment);
/* Runs until the replica is inside an apply. */
bool cursor_seek_apply(struct cursor *c, const struct replica *r);
bool cursor_return(struct cursor *c, size_t bookmark);
/* NULL if the state is too large; that is then a gap. */
struct image *cursor_image(struct cursor *c, struct replica *r);

/* waypoints.c. The first replay calls this at each hit, before the driver sees it. */
void waypoint_note(struct cursor *c);
/* Runs without a stop to the last waypoint before an event, if there is one ahead and nobody observes the hits. */
void waypoint_skip(struct cursor *c, uint64_t event);
void waypoints_free(struct check *check);
bool cursor_goto(struct cursor *c, uint64_t event); /* forwards; removes all points */

/* files.c: image_take, with the files of the node as they are now. */
struct image *cursor_image_with_files(struct cursor *c, const struct image_root *root, size_t roots);

/* Watches the aligned bytes around an address, and returns the index of the point. */
size_t cursor_watchpoint(struct cursor *c, enum tracer_point_kind kind, uint64_t address, unsigned length);
void cursor_write(struct cursor *c, uint64_t address, const void *from, size_t size);
/* The innermost line that is the application's. With `is_after`, the instruction before the stop counts. */
bool cursor_line(struct cursor *c, bool is_after, struct states_line *out);

/* trial.c. The item at the end of a path, or the pointer to it if only that has an address. */
const struct item *item_watchable(const struct item *root, const struct path *path);
size_t cursor_watch(struct cursor *c, enum tracer_point_kind kind, const struct item *item);
/* Changes a number, or empties a collection. False for other items. */
bool cursor_alter(struct cursor *c, const struct item *item);

/* For drivers. A later replay gets the replicas of the first one again. */
struct replica *cursor_replica_begin(struct cursor *c, const struct driver *driver, uint64_t object);
void replica_entry_add(struct cursor *c, struct replica *r, struct applied_entry entry);

/* ---- injection.c: calls a function of the program, without an event ---- */

struct injection {
    struct cursor *cursor;
    uint64_t task, returns_to;
    size_t watchpoints;
    bool is_read[TRACER_WATCHPOINTS];
    uint64_t digest, bytes; /* of what was written */
    struct buffer *output;  /* gets those bytes; may be NULL */
    size_t consumed;        /* of them, by the stub of a Read */
    uint64_t read;          /* the entry of that Read; 0: none */
    bool has_panicked;
    struct stub_point *stub;
    size_t stubs;
};

/* The cursor's points must be the watchpoints, if any. */
void injection_init(struct injection *call, struct cursor *c);
void injection_fini(struct injection *call);
/* Makes a method of a nil receiver return zeros. A `Write` succeeds, and its bytes count as output. */
void injection_stub(struct injection *call, uint64_t entry, unsigned arguments, unsigned results);
/* Makes this Read of a nil receiver return `output`. */
void injection_reader(struct injection *call, uint64_t entry);
bool injection_call(struct injection *call, uint64_t entry, const uint64_t *argument, size_t arguments);

/* An itab of this interface; one whose first method has a name that begins with `method`. 0 if there is none. */
uint64_t cursor_itab(struct cursor *c, const char *interface, const char *method);
uint64_t cursor_method(struct cursor *c, uint64_t itab, unsigned i); /* Methods are sorted by name. */

#endif
