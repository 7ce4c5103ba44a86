/* Who waits for whom in one process at one event. A replay finds the threads or goroutines and what they wait for.
 * Further replays with watchpoints find who took each lock, and where. The result is stored in the run. */
#ifndef DRD_WAITS_WAITS_H
#define DRD_WAITS_WAITS_H

#include "replay/allowance.h"
#include "replay/frames.h"

#define WAIT_FRAMES 4
#define WAIT_CALLERS 2
#define WAIT_LINKS 6
#define WATCHES_MOST 12

/* The numbers are stored in runs: add new kinds at the end. */
enum wait_kind {
    WAIT_RUNS, /* it does not wait */
    WAIT_OTHER,
    WAIT_SLEEP,
    WAIT_IO,
    WAIT_SELECT,
    WAIT_RECEIVE,
    WAIT_CONDITION,
    WAIT_GROUP,
    WAIT_JOIN,
    WAIT_SEND,
    WAIT_MUTEX,
    WAIT_READ_LOCK,
    WAIT_WRITE_LOCK,
    WAIT_KINDS
};

/* What the other thread did. These numbers are stored too. */
enum wait_role {
    ROLE_HOLDS,
    ROLE_READS,
    ROLE_WANTS_TO_WRITE,
    ROLE_IS_JOINED,
    ROLE_SENT,
    ROLE_RECEIVED,
    /* These could have woken a leaked goroutine. It does not depend on them, so they are in no deadlock. */
    ROLE_TRIED_TO_SEND,
    ROLE_TRIED_TO_RECEIVE,
    ROLE_SIGNALLED,
    WAIT_ROLES
};

/* These numbers are stored too. */
enum wait_unit {
    UNIT_THREAD,   /* or goroutine */
    UNIT_TASK,     /* of tokio */
    UNIT_BLOCK_ON, /* the future that the thread with this id runs */
    WAIT_UNITS
};

struct wait_link {
    uint64_t who; /* the number of a thread, or the id of a goroutine */
    enum wait_role role;
    bool has_ended;
    struct replay_frame frame;  /* where it did that; `object` is "" if that is not known */
    struct replay_frame caller; /* the first frame outside the system's headers, if `frame` is in one */
};

struct waiter {
    enum wait_unit unit;
    uint64_t id;
    char name[64];  /* of a Java thread; otherwise "" */
    uint64_t count; /* how many have this stack and wait; `id` is the first of them */
    enum wait_kind kind;
    bool is_timed;
    bool is_handed_over; /* Its lock has been unlocked by others than the holder, so the holder proves nothing. */
    uint64_t since;      /* the sequence of the event at which the wait or the computing began; 0: not known */
    uint64_t since_time; /* ns */
    bool is_at_least;    /* The wait began at `since` or earlier. */
    bool is_at_most;     /* Time may have passed after `since_time`, before the wait began. */
    struct replay_frame frame[WAIT_FRAMES]; /* from the first one that is the program's own */
    size_t frames;
    struct replay_frame caller[WAIT_CALLERS]; /* from the project's first frame on, if frame[0] is a library's */
    size_t callers;
    struct wait_link link[WAIT_LINKS];
    size_t links;
    enum { TEST_NONE, TEST_RUNS, TEST_AWAITS_OTHERS } test; /* in Go; these numbers are stored too */
    bool is_leaked;
    bool has_no_waker; /* of a leaked goroutine: nobody ever used the other end of its channels or condition */
    struct replay_frame started; /* of a leaked goroutine: its go statement */
};

struct waits {
    uint32_t process;
    uint64_t event;
    uint64_t time; /* ns; long after the event if the process did nothing more */
    bool is_go, is_rust;
    bool is_all_blocked;      /* Every thread waits for another thread, without a timeout. Not set for Go. */
    bool has_unwatched;       /* Its threads wait for more than WATCHES_MOST locks and channels. */
    bool is_leak;             /* The process reports leaked goroutines at the event. */
    const uint64_t *reported; /* only for waits_inspect: the ids in that report, if it has any */
    size_t reports;
    bool is_unsuspected;   /* only for waits_inspect: no timeout and no stall points to this process */
    struct waiter *waiter; /* those in the program's own code, and all holders */
    size_t waiters;
    char note[256]; /* why something is missing; "" if the result is complete */
};

/* The place of a link that people read. Fingerprints use link->frame. */
static inline const struct replay_frame *wait_link_place(const struct wait_link *link)
{
    return link->caller.line ? &link->caller : &link->frame;
}

static inline bool wait_is_for_lock(enum wait_kind kind)
{
    return kind >= WAIT_MUTEX;
}

/* What the run has stored for the process. False if there is nothing. */
bool waits_load(struct waits *w, struct store *s, uint32_t process);
/* Takes `w` with process, event, time and what is known of a leak. Replays the process up to the event,
 * and stores the result. If it cannot, there are no waiters and the note says why. False only if it was
 * interrupted or the run is damaged. */
bool waits_inspect(struct waits *w, const struct run *run, const struct allowance *allowance, struct drd_error *e);
/* Adds those that are in the program's own code or are waited for, and counts equal ones as one. */
void waits_fold(struct waits *w, const struct waiter *all, size_t count);
void waits_store(const struct waits *w, struct store *s);
bool waits_can_improve(struct store *s, uint32_t process); /* replay/improve.h */
void waits_fini(struct waits *w);
/* Copies what another run has stored, which is attached to this one's database as "source". */
bool waits_copy(struct store *s, struct drd_error *e);

/* The key "frames" of a stored JSON object. */
struct json_t;
struct json_writer;
void waits_frames_write(struct json_writer *j, const struct replay_frame *frame, size_t count);
size_t waits_frames_read(const struct json_t *object, struct replay_frame *frame, size_t most);

#endif
